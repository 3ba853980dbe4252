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
//
// Owns: the watermarks of each partition, and its `tray` (the dots of the hints stored for it).
// Limits: per partition, one clock for each bucket that was ever flushed.
#include "core/replica/replica.h"

#include <string.h>

#include "core/data/bucket.h"

static struct gr_floor *own_floor(struct gr_node *node, const struct gr_floor *like)
{
    struct gr_floors *floors = &node->partition[like->partition].floors;
    for (uint32_t i = 0; i < floors->count; i++)
        if (gr_bytes_equal(floors->floor[i].bucket, like->bucket))
            return &floors->floor[i];
    uint8_t *name = gr_hook_memory(NULL, like->bucket.size + 1);
    if (like->bucket.size > 0)
        memcpy(name, like->bucket.data, like->bucket.size);
    floors->floor = gr_hook_memory(floors->floor, (floors->count + 1) * sizeof *floors->floor);
    floors->floor[floors->count] = (struct gr_floor){
        .partition = like->partition, .bucket = gr_bytes(name, like->bucket.size)};
    node->floored = true;
    return &floors->floor[floors->count++];
}

static void rise(struct gr_node *node, struct gr_floor *own, const struct gr_clock *to, bool swept)
{
    struct gr_partition *p = &node->partition[own->partition];
    struct gr_floors one = {own, 1};
    p->floor_hash -= own->below.count > 0 ? gr_floor_hash(&one) : 0;
    gr_clock_join(&own->below, to); // floor-1
    p->floor_hash += gr_floor_hash(&one);
    own->swept = swept;
    p->hashed = false;
    if (swept)
        return;
    node->stats.uncleared += !p->unswept;
    p->unswept = p->floor_rose = true;
    gr_cleanup_wake(node, GR_CLEANUP_CLEAR);
}

void gr_node_load_floor(struct gr_node *node, const struct gr_floor *floor)
{
    gr_assert(floor->partition < node->ring->partitions && floor->below.count > 0);
    rise(node, own_floor(node, floor), &floor->below, floor->swept);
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
    if (bucket.size == 0 || gr_bucket_database(bucket) != GR_DATABASE_NAMED)
        return true;
    bool is_full = false;
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        const struct gr_floors *floors = &node->partition[p].floors;
        uint32_t named = 0;
        for (uint32_t i = 0; i < floors->count; i++) {
            struct gr_bytes name = floors->floor[i].bucket;
            if (gr_bytes_equal(name, bucket))
                return true;
            named += name.size > 0 && gr_bucket_database(name) == GR_DATABASE_NAMED;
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
    for (uint32_t i = 0; i < p->floors.count; i++)
        p->floors.floor[i].swept = true;
    emit(node, p->floors, false);
}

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
        for (uint32_t i = 0; i < floors->count; i++) {
            gr_clock_deinit(&floors->floor[i].below);
            gr_hook_memory((void *)floors->floor[i].bucket.data, 0);
        }
        gr_hook_memory(floors->floor, 0);
    }
}
