// Gives a starting node what its simulated disk holds.
#include "sim/world.h"
#include "wire/disk/disk.h"

struct load {
    struct gr_node *node;
    struct gr_arena *arena;
};

static bool load_clock(void *host, struct gr_bytes key, struct gr_bytes value)
{
    struct load *load = host;
    uint32_t partition;
    struct gr_clock_row row;
    enum gr_err err = gr_disk_read_clock(key, value, load->arena, &partition, &row);
    gr_assert(err == GR_OK);
    if (row.base > 0)
        gr_node_load_clock(load->node, partition, row.actor, (struct gr_interval){1, row.base});
    for (uint32_t i = 0; i < row.interval_count; i++)
        gr_node_load_clock(load->node, partition, row.actor, row.interval[i]);
    return true;
}

static bool load_partition(void *host, struct gr_bytes key, struct gr_bytes value)
{
    struct load *load = host;
    uint32_t partition;
    struct gr_disk_partition row;
    enum gr_err err = gr_disk_read_partition(key, value, &partition, &row);
    gr_assert(err == GR_OK);
    gr_node_load_partition(load->node, partition, row.count, row.sum);
    return true;
}

static bool load_leftover(void *host, struct gr_bytes key, struct gr_bytes value)
{
    struct load *load = host;
    (void)value;
    uint32_t partition;
    struct gr_key at;
    enum gr_err err = gr_disk_read_leftover(key, &partition, &at);
    gr_assert(err == GR_OK);
    gr_node_load_leftover(load->node, partition);
    return true;
}

static bool load_owed(void *host, struct gr_bytes key, struct gr_bytes value)
{
    struct load *load = host;
    uint32_t partition;
    struct gr_clock owed;
    enum gr_err err = gr_disk_read_owed(key, value, load->arena, &partition, &owed);
    gr_assert(err == GR_OK);
    (key.data[0] == GR_DISK_STAGED ? gr_node_load_staged : gr_node_load_owed)(
        load->node, partition, &owed);
    return true;
}

static bool load_floor(void *host, struct gr_bytes key, struct gr_bytes value)
{
    struct load *load = host;
    struct gr_floor floor;
    enum gr_err err = gr_disk_read_floor(key, value, load->arena, &floor);
    gr_assert(err == GR_OK);
    gr_node_load_floor(load->node, &floor);
    return true;
}

static bool load_residue(void *host, struct gr_bytes key, struct gr_bytes value)
{
    struct gr_residue residue;
    enum gr_err err = gr_disk_read_residue(key, value, &residue);
    gr_assert(err == GR_OK);
    gr_node_load_residue(((struct load *)host)->node, residue);
    return true;
}

static bool load_hint(void *host, struct gr_bytes key, struct gr_bytes value)
{
    struct load *load = host;
    struct gr_hint hint;
    enum gr_err err = gr_disk_read_hint(key, value, load->arena, &hint);
    gr_assert(err == GR_OK);
    gr_node_load_hint(load->node, &hint);
    return true;
}

static bool load_holds(void *arg, struct gr_bytes key, struct gr_bytes value)
{
    struct load *load = arg;
    struct gr_holds holds;
    enum gr_err err = gr_disk_read_holds(key, value, load->arena, &holds);
    gr_assert(err == GR_OK);
    gr_node_load_holds(load->node, &holds);
    return true;
}

static bool load_pending(void *host, struct gr_bytes key, struct gr_bytes value)
{
    struct load *load = host;
    struct gr_pending_row write;
    enum gr_err err = gr_disk_read_pending(key, value, load->arena, &write);
    gr_assert(err == GR_OK);
    gr_node_load_pending(load->node, &write);
    return true;
}

static bool load_garbage(void *host, struct gr_bytes key, struct gr_bytes value)
{
    (void)key, (void)value;
    gr_node_load_garbage(((struct load *)host)->node);
    return false;
}

static bool load_voter(void *host, struct gr_bytes key, struct gr_bytes value)
{
    struct load *load = host;
    uint32_t partition;
    struct gr_voter_row row;
    bool is_sound = gr_disk_read_voter(key, value, load->arena, &partition, &row) == GR_OK;
    gr_node_load_voter(load->node, partition, is_sound ? &row : NULL);
    return true;
}

void sim_disk_load(struct sim_disk *disk, struct gr_node *node)
{
    struct gr_arena arena = {0};
    struct load load = {.node = node, .arena = &arena};
    sim_disk_walk(disk, gr_disk_range_kind(&arena, GR_DISK_CLOCK), &arena, load_clock, &load);
    sim_disk_walk(
        disk, gr_disk_range_kind(&arena, GR_DISK_PARTITION), &arena, load_partition, &load);
    sim_disk_walk(disk, gr_disk_range_kind(&arena, GR_DISK_HOLDS), &arena, load_holds, &load);
    sim_disk_walk(disk, gr_disk_range_kind(&arena, GR_DISK_LEFTOVER), &arena, load_leftover, &load);
    sim_disk_walk(disk, gr_disk_range_kind(&arena, GR_DISK_OWED), &arena, load_owed, &load);
    sim_disk_walk(disk, gr_disk_range_kind(&arena, GR_DISK_STAGED), &arena, load_owed, &load);
    sim_disk_walk(disk, gr_disk_range_kind(&arena, GR_DISK_FLOOR), &arena, load_floor, &load);
    sim_disk_walk(disk, gr_disk_range_kind(&arena, GR_DISK_RESIDUE), &arena, load_residue, &load);
    sim_disk_walk(disk, gr_disk_range_kind(&arena, GR_DISK_HINT), &arena, load_hint, &load);
    sim_disk_walk(disk, gr_disk_range_kind(&arena, GR_DISK_PENDING), &arena, load_pending, &load);
    sim_disk_walk(disk, gr_disk_range_kind(&arena, GR_DISK_GARBAGE), &arena, load_garbage, &load);
    sim_disk_walk(disk, gr_disk_range_kind(&arena, GR_DISK_VOTER), &arena, load_voter, &load);
    gr_arena_deinit(&arena);
}

// ---- voter rows --------------------------------------------------------------------------------

struct voter {
    struct gr_arena *arena;
    uint32_t partition;
    struct gr_voter_row row;
    struct gr_bytes key, value; // empty until it is found
};

static bool on_voter(void *host, struct gr_bytes key, struct gr_bytes value)
{
    struct voter *voter = host;
    uint32_t partition;
    if (gr_disk_read_voter(key, value, voter->arena, &partition, &voter->row) != GR_OK ||
        partition != voter->partition)
        return true;
    voter->key = key;
    voter->value = value;
    return false;
}

static struct voter find_voter(struct sim_disk *disk, uint32_t partition, struct gr_arena *arena)
{
    struct voter voter = {.arena = arena, .partition = partition};
    sim_disk_walk(disk, gr_disk_range_kind(arena, GR_DISK_VOTER), arena, on_voter, &voter);
    return voter;
}

bool sim_disk_read_voter(
    struct sim_disk *disk, uint32_t partition, struct gr_arena *arena, struct gr_voter_row *ret)
{
    struct voter voter = find_voter(disk, partition, arena);
    if (voter.key.size > 0)
        *ret = voter.row;
    return voter.key.size > 0;
}

bool sim_disk_rot_voter(struct sim_disk *disk, uint32_t partition, uint64_t draw)
{
    struct gr_arena arena = {0};
    struct voter voter = find_voter(disk, partition, &arena);
    if (voter.key.size > 0) {
        uint64_t number;
        ((uint8_t *)voter.value.data)[draw % voter.value.size] ^= (uint8_t)(1U << (draw >> 32) % 8);
        gr_store_batch_put(disk->batch, voter.key, voter.value);
        enum gr_err err = gr_store_apply(disk->store, disk->batch, &number);
        gr_assert(err == GR_OK);
        gr_store_batch_clear(disk->batch);
    }
    gr_arena_deinit(&arena);
    return voter.key.size > 0;
}

// ---- staged copies -----------------------------------------------------------------------------

struct clocks {
    struct gr_arena *arena;
    uint32_t partition;
    struct gr_clock own, staged;
};

static bool on_staged(void *host, struct gr_bytes key, struct gr_bytes value)
{
    struct clocks *clocks = host;
    uint32_t partition;
    struct gr_clock staged;
    if (gr_disk_read_owed(key, value, clocks->arena, &partition, &staged) == GR_OK &&
        partition == clocks->partition)
        clocks->staged = staged;
    return true;
}

static bool on_clock(void *host, struct gr_bytes key, struct gr_bytes value)
{
    struct clocks *clocks = host;
    uint32_t partition;
    struct gr_clock_row row;
    if (gr_disk_read_clock(key, value, clocks->arena, &partition, &row) == GR_OK)
        gr_clock_join(&clocks->own, &(struct gr_clock){.row = &row, .count = 1});
    return true;
}

enum gr_err sim_disk_read_visible(struct sim_disk *disk, uint32_t partition,
    const struct gr_key *key, struct gr_arena *arena, struct gr_record *ret)
{
    enum gr_err err = sim_disk_read(disk, key, arena, ret);
    struct clocks clocks = {.arena = arena, .partition = partition};
    if (err == GR_OK)
        sim_disk_walk(disk, gr_disk_range_kind(arena, GR_DISK_STAGED), arena, on_staged, &clocks);
    if (clocks.staged.count == 0)
        return err;
    sim_disk_walk(disk, gr_disk_range_clock(arena, partition), arena, on_clock, &clocks);
    if (gr_staged_is_copy(ret, &clocks.own, &clocks.staged, NULL)) {
        *ret = GR_RECORD_NOTHING;
        err = GR_ERR_NOT_FOUND;
    }
    gr_clock_deinit(&clocks.own);
    return err;
}
