// The flush watermarks ("floors") that this node knows, for all partitions (data/floor.c).
//
//   floors-1  Data below a watermark is never returned, merged or stored again. This applies to
//       replicas, and to a coordinator that merges their replies.
//   floors-2  A watermark has no dot, so it is attached to every message that could show data as
//       deleted. Key states and scan pages carry it, unless their filled context already implies
//       it. All anti-entropy comparisons include it. The receiver records the watermark before it
//       processes the rest of the message.
//   floors-3  Until a partition has been purged (`swept`, repair/clear.c), an element summary may
//       count elements that are below a watermark. Keys are read whole during that time, unless they
//       are paged (steps-3).
//   floors-4  A clock does not learn the dot of an element from repair (pages-5). After corruption on all
//       replicas no clock has that dot. Such dots are therefore kept for flushes, like those of hints.
//   floors-5  A node starts no flush of a named bucket without a watermark while a partition has watermarks of
//       GR_FLOOR_BUCKETS_MAX named buckets. Watermarks from other nodes are always accepted.
//   floors-6  Collecting a watermark does not change the flush digest of its bucket or of all buckets, because
//       a backup compares them to detect a flush. Its hash stays in the residue of the bucket's slot.
//
// Owns: the watermarks of each partition, and its `tray` (the dots of the hints stored for it).
// Limits: per partition, one clock for each flushed database, and for each flushed named bucket until
// survey.c collects it; GR_RESIDUE_SLOTS residues.
#include "core/replica/replica.h"

#include <string.h>

#include "base/hash.h"

#define PURGE_UNCONFIRMED UINT64_MAX // as `purged_in`

struct gr_floor *gr_floors_find(struct gr_node *node, const struct gr_floor *like)
{
    if (like->partition >= node->ring->partitions)
        return NULL;
    struct gr_floors *floors = &node->partition[like->partition].floors;
    for (uint32_t i = 0; i < floors->count; i++)
        if (gr_bytes_equal(floors->floor[i].bucket, like->bucket))
            return &floors->floor[i];
    return NULL;
}

static struct gr_floor *own_floor(struct gr_node *node, const struct gr_floor *like)
{
    struct gr_floors *floors = &node->partition[like->partition].floors;
    struct gr_floor *found = gr_floors_find(node, like);
    if (found != NULL)
        return found;
    uint8_t *name = gr_hook_memory(NULL, like->bucket.size + 1);
    if (like->bucket.size > 0)
        memcpy(name, like->bucket.data, like->bucket.size);
    floors->floor = gr_hook_memory(floors->floor, (floors->count + 1) * sizeof *floors->floor);
    floors->floor[floors->count] = (struct gr_floor){
        .partition = like->partition, .bucket = gr_bytes(name, like->bucket.size)};
    node->floor_count++;
    node->stats.named_floors += gr_floor_is_named(like);
    return &floors->floor[floors->count++];
}

// No copy of this store so far has a higher horizon in the partition.
static uint64_t current_round(const struct gr_node *node, const struct gr_partition *p)
{
    return GR_MAX(node->horizon.called, gr_clock_horizon(&p->clock));
}

static void start_purge(struct gr_node *node, struct gr_partition *p)
{
    node->stats.uncleared += !p->unswept;
    p->unswept = p->floor_rose = true;
    gr_cleanup_wake(node, GR_CLEANUP_CLEAR);
}

static void rise(struct gr_node *node, struct gr_floor *own, const struct gr_clock *to, bool swept)
{
    struct gr_partition *p = &node->partition[own->partition];
    struct gr_floors one = {own, 1};
    p->floor_hash -= own->below.count > 0 ? gr_floor_hash(&one) : 0;
    gr_clock_join(&own->below, to); // floor-1
    p->floor_hash += gr_floor_hash(&one);
    own->swept = swept;
    own->is_surveyed = false;
    own->purged_in = swept ? current_round(node, p) : PURGE_UNCONFIRMED;
    p->hashed = false;
    if (!swept)
        start_purge(node, p);
}

void gr_node_load_floor(struct gr_node *node, const struct gr_floor *floor)
{
    gr_assert(floor->partition < node->ring->partitions && floor->below.count > 0);
    struct gr_floor *own = own_floor(node, floor);
    rise(node, own, &floor->below, floor->swept);
    own->purged_in = PURGE_UNCONFIRMED; // survey-5
}

void gr_floors_purge_loaded(struct gr_node *node)
{
    for (struct gr_partition *p = node->partition; p < node->partition + node->ring->partitions;
        p++)
        for (uint32_t i = 0; i < p->floors.count && !p->unswept; i++)
            if (p->floors.floor[i].purged_in == PURGE_UNCONFIRMED &&
                gr_floor_is_named(&p->floors.floor[i]))
                start_purge(node, p);
}

static void emit(struct gr_node *node, struct gr_floors floors, bool sync)
{
    gr_assert(node->store == GR_OK && floors.count > 0);
    struct gr_store_write write = {.number = ++node->writes, .floors = floors, .sync = sync};
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_WRITE, .write = &write});
}

void gr_floors_raise(struct gr_node *node, const struct gr_floors *floors, bool sync)
{
    struct gr_floors changed = {gr_arena_array(&node->scratch, struct gr_floor, floors->count), 0};
    for (const struct gr_floor *to = floors->floor; to < floors->floor + floors->count; to++) {
        if (to->partition >= node->ring->partitions || to->below.count == 0)
            continue;
        const struct gr_partition *p = &node->partition[to->partition];
        struct gr_floor *own = own_floor(node, to);
        if (!gr_clock_includes(&own->below, &to->below))
            rise(node, own, &to->below,
                gr_sum_equal(p->sum, (struct gr_sum){0}) && p->damage == NULL);
        else if (!own->unwritten)
            continue;
        own->purged_in = GR_MAX(own->purged_in, current_round(node, p)); // it is written only now
        own->unwritten = node->store != GR_OK;
        changed.floor[changed.count++] = *to;
    }
    for (uint32_t i = 0; i < changed.count; i++) // only now: a peer may have named one twice
        changed.floor[i] = *own_floor(node, &changed.floor[i]);
    if (changed.count > 0 && node->store == GR_OK)
        emit(node, changed, sync);
}

// floors-5.
bool gr_node_may_flush(const struct gr_node *node, struct gr_bytes bucket)
{
    if (!gr_floor_is_named(&(struct gr_floor){.bucket = bucket}))
        return true;
    bool is_full = false;
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        const struct gr_floors *floors = &node->partition[p].floors;
        uint32_t named = 0;
        for (uint32_t i = 0; i < floors->count; i++) {
            if (gr_bytes_equal(floors->floor[i].bucket, bucket))
                return true;
            named += gr_floor_is_named(&floors->floor[i]);
        }
        is_full |= named >= GR_FLOOR_BUCKETS_MAX;
    }
    return !is_full;
}

void gr_floors_swept(struct gr_node *node, uint32_t partition)
{
    struct gr_partition *p = &node->partition[partition];
    gr_assert(p->unswept && node->stats.uncleared > 0);
    p->unswept = false;
    node->stats.uncleared--;
    for (struct gr_floor *own = p->floors.floor; own < p->floors.floor + p->floors.count; own++) {
        own->swept = true;
        if (own->purged_in == PURGE_UNCONFIRMED)
            own->purged_in = current_round(node, p);
    }
    if (p->floors.count > 0) // The purge of survey-5 can outlast them.
        emit(node, p->floors, false);
}

// ---- collected watermarks (floors-6) -----------------------------------------------------------

static uint16_t slot_of(struct gr_bytes bucket)
{
    return (uint16_t)(gr_hash64(bucket, 0) % GR_RESIDUE_SLOTS);
}

static uint64_t weight_of(uint32_t partition)
{
    return 2 * partition + 1;
}

static uint64_t *residue_at(struct gr_node *node, uint16_t slot)
{
    gr_assert(slot < GR_RESIDUE_SLOTS);
    size_t bytes = GR_RESIDUE_SLOTS * sizeof *node->residue;
    if (node->residue == NULL)
        node->residue = memset(gr_hook_memory(NULL, bytes), 0, bytes);
    return &node->residue[slot];
}

void gr_node_load_residue(struct gr_node *node, struct gr_residue residue)
{
    *residue_at(node, residue.slot) = residue.sum;
}

static void free_floor(struct gr_floor *own)
{
    gr_clock_deinit(&own->below);
    gr_hook_memory((void *)own->bucket.data, 0);
}

// Returns the new residue of its slot.
static struct gr_residue remove_floor(struct gr_node *node, struct gr_floor *own)
{
    gr_assert(gr_floor_is_named(own) && own->swept);
    struct gr_partition *p = &node->partition[own->partition];
    uint64_t hash = gr_floor_hash(&(struct gr_floors){own, 1});
    uint16_t slot = slot_of(own->bucket);
    *residue_at(node, slot) += hash * weight_of(own->partition);
    p->floor_hash -= hash;
    p->hashed = false;
    free_floor(own);
    *own = p->floors.floor[--p->floors.count];
    p->floors.floor = gr_hook_memory(p->floors.floor, p->floors.count * sizeof *own);
    node->floor_count--;
    node->stats.named_floors--;
    gr_probe(&node->probes, GR_PROBE_FLOOR_COLLECTED);
    return (struct gr_residue){slot, node->residue[slot]};
}

void gr_floors_remove(struct gr_node *node, const struct gr_floors *floors)
{
    gr_assert(node->store == GR_OK);
    struct gr_floors gone = {gr_arena_array(&node->scratch, struct gr_floor, floors->count), 0};
    struct gr_residue *residue = gr_arena_array(&node->scratch, struct gr_residue, floors->count);
    for (const struct gr_floor *at = floors->floor; at < floors->floor + floors->count; at++) {
        gone.floor[gone.count] = (struct gr_floor){
            .partition = at->partition, .bucket = gr_arena_copy(&node->scratch, at->bucket)};
        struct gr_floor *own = gr_floors_find(node, at);
        if (own != NULL) // A peer may have named it twice.
            residue[gone.count++] = remove_floor(node, own);
    }
    struct gr_store_write write = {.number = ++node->writes, .floors = gone, .residue = residue};
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_WRITE, .write = &write});
}

uint64_t gr_node_flush_digest(const struct gr_node *node, struct gr_bytes bucket)
{
    uint64_t digest = 0;
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        const struct gr_partition *at = &node->partition[p];
        digest += (bucket.size > 0 ? gr_floor_key_hash(&at->floors, bucket) : at->floor_hash) *
                  weight_of(p);
    }
    if (node->residue == NULL)
        return digest;
    if (gr_floor_is_named(&(struct gr_floor){.bucket = bucket}))
        return digest + node->residue[slot_of(bucket)];
    for (uint32_t slot = 0; slot < GR_RESIDUE_SLOTS && bucket.size == 0; slot++)
        digest += node->residue[slot];
    return digest;
}

// ---- dots that no partition clock has ----------------------------------------------------------

void gr_floors_tray(struct gr_node *node, const struct gr_hint *hint)
{
    struct gr_clock *tray = &node->partition[gr_ring_partition(node->ring, hint->key.slot)].tray;
    (void)gr_clock_add(tray, &hint->dot);
    for (struct gr_siblings all = {.of = &hint->record}; gr_siblings_next(&all);)
        (void)gr_clock_add(tray, &all.at->dot);
    node->trayed = true;
}

void gr_floors_note_unlearned(struct gr_partition *p, const struct gr_record *stored)
{
    for (uint32_t i = 0, count = gr_record_elements(stored); i < count; i++) {
        const struct gr_record *row = &stored->folder->element[i].record;
        for (uint32_t k = 0; !gr_context_empty(&row->context) && k < row->count; k++)
            if (!gr_clock_has(&p->clock, &row->sibling[k].dot))
                (void)gr_clock_add(&p->unlearned, &row->sibling[k].dot);
    }
}

void gr_floors_tray_empty(struct gr_node *node)
{
    for (uint32_t p = 0; p < node->ring->partitions && node->trayed; p++)
        gr_clock_deinit(&node->partition[p].tray);
    node->trayed = false;
}

void gr_floors_deinit(struct gr_node *node)
{
    gr_floors_tray_empty(node);
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        struct gr_floors *floors = &node->partition[p].floors;
        gr_clock_deinit(&node->partition[p].unlearned);
        for (uint32_t i = 0; i < floors->count; i++)
            free_floor(&floors->floor[i]);
        gr_hook_memory(floors->floor, 0);
    }
    gr_hook_memory(node->residue, 0);
}
