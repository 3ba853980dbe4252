// The floors that a node knows, of all partitions (data/floor.c).
//
//   floors-1  What is below a floor is not shown, not merged and not stored again: by a replica, nor by the node
//       that merges what replicas say.
//   floors-2  A floor has no dot. It travels with whatever says that something is gone: with states and pages,
//       unless their fill says the same, and with all that replicas compare. Who hears of one keeps it, before
//       he looks at the rest.
//   floors-3  Until its partition is swept (repair/clear.c) a census may count elements that are below a floor:
//       keys are read whole.
//
// Owns: floors and tray of each partition. Bounds: a clock for each bucket that was ever flushed.
#include "core/replica/replica.h"

#include <string.h>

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
    gr_clock_join(&own->below, to); // floor-1
    own->swept = swept;
    p->hashed = false;
    if (swept)
        return;
    node->stats.uncleared += !p->unswept;
    p->unswept = true;
    node->clear.again |= node->clear.partition == own->partition;
    node->clear.timer.kind = GR_TIMER_CLEAR;
    gr_timer_set(&node->timers, &node->clear.timer, node->now);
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

void gr_floors_tray_empty(struct gr_node *node)
{
    for (uint32_t p = 0; p < node->ring->partitions && node->trayed; p++)
        gr_clock_deinit(&node->partition[p].tray);
    node->trayed = false;
}

void gr_floors_deinit(struct gr_node *node)
{
    gr_timer_stop(&node->timers, &node->clear.timer);
    gr_floors_tray_empty(node);
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        struct gr_floors *floors = &node->partition[p].floors;
        for (uint32_t i = 0; i < floors->count; i++) {
            gr_clock_deinit(&floors->floor[i].below);
            gr_hook_memory((void *)floors->floor[i].bucket.data, 0);
        }
        gr_hook_memory(floors->floor, 0);
    }
}
