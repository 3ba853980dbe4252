// Tracks leftover contexts, which records must store while the partition clock has a gap (§4.4).
//
// A record that is written while the clock has a gap keeps part of its context, and a deleted key
// remains as a tombstone. Once the clock's base has advanced past the gap, the sweep
// (repair/sweep.c) strips the context and removes the tombstone. For each actor, a partition
// records the lowest counter that a leftover context waits for. This avoids useless sweeps: while a
// replica is being rebuilt, every key has a leftover context and none can be stripped yet.
//
//   leftover-1  If a write extends a key's context without reading all elements, a sweep follows. It removes
//       the dots that those elements repeat (folder-2). Equal replicas would otherwise have unequal hashes.
//   leftover-2  A context waits for each of its actors, because the gap of one can be permanent. A replica that
//       got the write later has not stored the entries of the others, and would have another hash.
//
// Owns: p->awaited. Limits: one entry per actor.
#include "core/replica/replica.h"

static void await_dot(struct gr_partition *p, const struct gr_dot *wait)
{
    for (uint32_t i = 0; i < p->awaited_count; i++) {
        if (gr_actor_compare(p->awaited[i].actor, wait->actor) != 0)
            continue;
        p->awaited[i].counter = GR_MIN(p->awaited[i].counter, wait->counter);
        return;
    }
    gr_assert(p->awaited_count <= p->awaited_capacity);
    if (p->awaited_count == p->awaited_capacity) {
        p->awaited_capacity = GR_MAX(p->awaited_capacity * 2, 4);
        p->awaited = gr_hook_memory(p->awaited, p->awaited_capacity * sizeof *p->awaited);
    }
    p->awaited[p->awaited_count++] = *wait;
}

// leftover-2. The dots of the cloud are sorted.
static void await(struct gr_partition *p, const struct gr_context *left)
{
    for (uint32_t i = 0; i < left->vv_count + left->cloud_count; i++) {
        const struct gr_dot *dot =
            i < left->vv_count ? &left->vv[i] : &left->cloud[i - left->vv_count];
        if (i <= left->vv_count || gr_actor_compare(dot[-1].actor, dot->actor) != 0)
            await_dot(p, dot);
    }
}

void gr_leftover_await(struct gr_partition *p, const struct gr_record *stored)
{
    if (!gr_context_empty(&stored->context))
        await(p, &stored->context);
    for (uint32_t i = 0; i < gr_record_elements(stored); i++)
        if (!gr_context_empty(&stored->folder->element[i].record.context))
            await(p, &stored->folder->element[i].record.context);
}

void gr_leftover_soon(struct gr_node *node, struct gr_partition *p)
{
    p->strippable = true;
    gr_cleanup_wake(node, GR_CLEANUP_SWEEP);
}

// leftover-1.
void gr_leftover_note_context(struct gr_node *node, struct gr_partition *p,
    const struct gr_record *before, const struct gr_record *after)
{
    if (gr_record_is_part(after) && after->folder->rest.contexts > 0 &&
        !gr_context_includes(&before->context, &after->context))
        gr_leftover_soon(node, p);
}

bool gr_leftover_strips(const struct gr_node *node, uint32_t partition)
{
    gr_assert(partition < node->ring->partitions);
    const struct gr_cleanup *sweep = &node->cleanup[GR_CLEANUP_SWEEP];
    bool now = sweep->is_open && sweep->scan.partition == partition;
    return (now || node->partition[partition].strippable) && !node->low_space; // sweep-2
}

void gr_leftover_moved(struct gr_partition *p, struct gr_actor actor)
{
    for (uint32_t i = 0; i < p->awaited_count; i++)
        if (gr_actor_compare(p->awaited[i].actor, actor) == 0)
            p->strippable |= gr_clock_base(&p->clock, actor) >= p->awaited[i].counter;
}
