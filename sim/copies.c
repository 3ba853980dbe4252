// Reads what all disks together have of a key, and finds out what a fault takes from them.
//
// A counter or collection keeps no dot for each write, so its oracles cannot follow a write through
// the partition clocks as oracle_losses.c does. They compare the merged state of all disks before and
// after each fault instead. Only a write that this fault removed is excused.
//
//   copies-1  A write is lost if a fault takes it from the last replica, or from the last node. A hint
//       cannot stand in for the last replica, because it may have been delivered already. The excuse
//       ends when a replica has the write again. A flush is such a write.
//   copies-2  With `durability = commit`, a crash excuses nothing.
//   copies-3  A replica whose row was removed or altered claims only what its record says. Its clock
//       would claim that everything missing there was deleted.
//   copies-4  A removed node can fetch data again before it learns of its removal. It is no replica, because no
//       member fetches from it. A node with an outdated ring can deliver a hint to it, which loses that copy.
//   copies-5  A store without a list of its partitions, as after a salvage, is a replica only of those that
//       the node owns. Other nodes store flush watermarks too, but no replica fetches them.
#include "base/hash.h"
#include "core/data/floor.h"
#include "sim/world.h"

enum { FLOORS_MAX = 2 * SIM_NODES_MAX }; // of a partition: the bucket's and that of FLUSHALL

struct reading {
    const struct gr_key *key;
    uint32_t partition;
    struct gr_arena *arena;
    struct gr_clock clock; // of one node
    bool held, dropping;   // likewise
    struct gr_record hints;
    uint64_t digest;
    struct gr_floors floors, replica_floors;
};

static uint64_t digest_of(const struct gr_record *copy)
{
    uint64_t digest = gr_folder_census(copy).digest;
    for (uint32_t i = 0; i < copy->count; i++)
        digest += gr_hash64(copy->sibling[i].value, copy->sibling[i].origin.time);
    for (uint32_t i = 0; i < copy->context.vv_count; i++) // a delete leaves nothing else
        digest += copy->context.vv[i].counter;
    return digest;
}

static bool on_holds(void *host, struct gr_bytes row_key, struct gr_bytes value)
{
    struct reading *reading = host;
    struct gr_holds holds;
    enum gr_err err = gr_disk_read_holds(row_key, value, reading->arena, &holds);
    gr_assert(err == GR_OK);
    reading->held = holds.held[reading->partition / 64] >> (reading->partition % 64) & 1;
    reading->dropping = holds.dropping[reading->partition / 64] >> (reading->partition % 64) & 1;
    return true;
}

static bool on_clock(void *host, struct gr_bytes row_key, struct gr_bytes value)
{
    struct reading *reading = host;
    uint32_t partition;
    struct gr_clock_row row;
    enum gr_err err = gr_disk_read_clock(row_key, value, reading->arena, &partition, &row);
    gr_assert(err == GR_OK);
    if (row.base > 0)
        gr_clock_add_interval(&reading->clock, row.actor, (struct gr_interval){1, row.base});
    return true;
}

static bool on_hint(void *host, struct gr_bytes row_key, struct gr_bytes value)
{
    struct reading *reading = host;
    struct gr_hint hint;
    enum gr_err err = gr_disk_read_hint(row_key, value, reading->arena, &hint);
    gr_assert(err == GR_OK);
    if (gr_key_equal(&hint.key, reading->key)) {
        reading->hints = gr_record_merge(reading->arena, &reading->hints, &hint.record);
        reading->digest += digest_of(&hint.record) + 1;
    }
    return true;
}

static bool on_floor(void *host, struct gr_bytes row_key, struct gr_bytes value)
{
    struct reading *reading = host;
    struct gr_floor floor;
    enum gr_err err = gr_disk_read_floor(row_key, value, reading->arena, &floor);
    gr_assert(err == GR_OK && reading->floors.count < FLOORS_MAX);
    if (floor.partition == reading->partition)
        reading->floors.floor[reading->floors.count++] = floor;
    if (floor.partition == reading->partition && reading->held)
        reading->replica_floors.floor[reading->replica_floors.count++] = floor;
    return floor.partition <= reading->partition;
}

static void walk(struct sim_disk *disk, enum gr_disk_kind kind, struct reading *reading,
    bool (*row)(void *host, struct gr_bytes key, struct gr_bytes value))
{
    sim_disk_walk(disk, gr_disk_range_kind(reading->arena, kind), reading->arena, row, reading);
}

static void add_replica(
    struct sim_disk *disk, bool ruined, struct reading *reading, struct sim_copies *copies)
{
    struct gr_arena *arena = reading->arena;
    struct gr_record state = GR_RECORD_NOTHING;
    reading->dropping = false;
    walk(disk, GR_DISK_HOLDS, reading, on_holds);
    if (reading->dropping) // drop-1
        return;
    if (sim_disk_read_visible(disk, reading->partition, reading->key, arena, &state) ==
        GR_ERR_CORRUPT) {
        copies->unreadable = true;
        return;
    }
    if (!ruined) { // copies-3
        sim_disk_walk(
            disk, gr_disk_range_clock(arena, reading->partition), arena, on_clock, reading);
        state = gr_record_fill(arena, &state, &reading->clock);
        gr_clock_deinit(&reading->clock);
    }
    reading->digest += digest_of(&state);
    copies->replicas = gr_record_merge(arena, &copies->replicas, &state);
}

void sim_copies_check_collected(struct sim *sim, int n, const struct gr_floors *gone)
{
    struct sim_disk *disk = &sim->node[n].disk;
    struct gr_arena arena = {0};
    for (uint32_t i = 0; i < gone->count * SIM_TYPED_KEYS; i++) {
        const struct gr_key *key = &sim->typed.key[i % SIM_TYPED_KEYS];
        struct reading reading = {.partition = gone->floor[i / SIM_TYPED_KEYS].partition,
            .arena = &arena,
            .floors.floor = gr_arena_array(&arena, struct gr_floor, FLOORS_MAX)};
        struct gr_record stored = GR_RECORD_NOTHING;
        if (key->key.size == 0 || gr_ring_partition(&sim->ring, key->slot) != reading.partition ||
            sim_disk_read(disk, key, &arena, &stored) != GR_OK)
            continue;
        walk(disk, GR_DISK_FLOOR, &reading, on_floor);
        if (gr_floor_hits(&reading.floors, key->bucket, &stored))
            sim_oracle_fail(&sim->oracle, "node %d collects a watermark above one of its rows", n);
    }
    gr_arena_deinit(&arena);
}

struct sim_copies sim_copies_read(
    struct sim *sim, const struct gr_key *key, unsigned ruined, struct gr_arena *arena)
{
    struct sim_copies copies = {0};
    struct reading reading = {.key = key,
        .partition = gr_ring_partition(&sim->ring, key->slot),
        .arena = arena,
        .floors.floor = gr_arena_array(arena, struct gr_floor, FLOORS_MAX),
        .replica_floors.floor = gr_arena_array(arena, struct gr_floor, FLOORS_MAX)};
    for (int n = 0; n < sim->node_count; n++) {
        struct sim_disk *disk = &sim->node[n].disk;
        reading.held =
            gr_ring_position(&sim->ring, reading.partition, (uint16_t)n) >= 0;       // copies-5
        if (!sim->node[n].was_removed || (sim->rings[sim->latest].members >> n & 1)) // copies-4
            add_replica(disk, ruined >> n & 1, &reading, &copies);
        walk(disk, GR_DISK_HINT, &reading, on_hint);
        walk(disk, GR_DISK_FLOOR, &reading, on_floor);
    }
    copies.digest = reading.digest;
    copies.all = gr_record_merge(arena, &copies.replicas, &reading.hints);
    copies.all = gr_floor_cut(arena, &reading.floors, key->bucket, &copies.all);
    copies.replicas = gr_floor_cut(arena, &reading.replica_floors, key->bucket, &copies.replicas);
    return copies;
}

void sim_loss_begin(struct sim *sim, enum sim_verdict excuse, struct sim_loss *ret)
{
    *ret = (struct sim_loss){.excuse = excuse};
    if (excuse == SIM_EXCUSED_CRASH && sim_durability(sim) == GR_DURABILITY_COMMIT) // copies-2
        return;
    ret->watched = true;
    if (sim->typed.on)
        sim_typed_loss_begin(sim, ret);
    if (sim->scenario != SIM_SCENARIO_NONE)
        sim_transactions_loss_begin(sim, ret);
}

void sim_loss_end(struct sim *sim, struct sim_loss *loss)
{
    if (loss->watched && sim->typed.on)
        sim_typed_loss_end(sim, loss);
    if (loss->watched && sim->scenario != SIM_SCENARIO_NONE)
        sim_transactions_loss_end(sim, loss);
    gr_arena_deinit(&loss->arena);
}
