// What the store held, told to a node before its first step.
//
// Owns nothing: see node.c.
#include "core/handover/handover.h"

void gr_node_load_clock(
    struct gr_node *node, uint32_t partition, struct gr_actor actor, struct gr_interval interval)
{
    gr_assert(partition < node->ring->partitions);
    gr_assert(!node->begun);
    struct gr_partition *p = &node->partition[partition];
    gr_clock_add_interval(&p->clock, actor, interval);
    // Only the canary same-actor loads dots of the actor that this run goes on with.
    if (gr_actor_compare(actor, node->config.actor) == 0)
        p->counter = GR_MAX(p->counter, interval.last);
}

void gr_node_load_partition(
    struct gr_node *node, uint32_t partition, int64_t count, struct gr_sum sum)
{
    gr_assert(partition < node->ring->partitions);
    gr_assert(!node->begun);
    node->partition[partition].count = count;
    node->partition[partition].sum = sum;
}

void gr_node_load_owed(struct gr_node *node, uint32_t partition, const struct gr_clock *owed)
{
    gr_assert(partition < node->ring->partitions);
    gr_assert(!node->begun);
    gr_damage_load(node, partition, owed);
}

void gr_node_load_staged(struct gr_node *node, uint32_t partition, const struct gr_clock *staged)
{
    gr_assert(partition < node->ring->partitions);
    gr_assert(!node->begun);
    gr_clock_join(&node->partition[partition].staged, staged);
}

void gr_node_load_leftover(struct gr_node *node, uint32_t partition)
{
    gr_assert(partition < node->ring->partitions);
    gr_assert(!node->begun);
    node->partition[partition].strippable = true;
}

void gr_node_load_holds(struct gr_node *node, const struct gr_holds *holds)
{
    gr_assert(!node->begun);
    for (uint32_t p = 0; p < node->ring->partitions && p / 64 < holds->words; p++) {
        node->partition[p].held = holds->held[p / 64] >> (p % 64) & 1;
        node->partition[p].dropping = holds->dropping[p / 64] >> (p % 64) & 1;
        gr_assert(!node->partition[p].held || !node->partition[p].dropping);
        node->partition[p].passed = node->partition[p].held && !gr_holder_owns(node, p);
        bool parting = holds->parting != NULL && (holds->parting[p / 64] >> (p % 64) & 1);
        node->partition[p].slept = parting && gr_holder_owns(node, p); // holder-5
    }
}

void gr_node_load_hint(struct gr_node *node, const struct gr_hint *hint)
{
    gr_assert(!node->begun);
    struct gr_owed *debt = gr_hint_owed(node, hint->owner);
    size_t bytes = gr_hint_bytes(hint);
    if (debt->count++ == 0 || hint->since.ms < debt->oldest.ms)
        debt->oldest = hint->since;
    debt->bytes += bytes;
    gr_hint_loaded(node, hint);
    debt->misaddressed = debt->whole = true; // who owns what may have changed meanwhile
    node->hint_bytes += bytes;
}

void gr_node_load_pending(struct gr_node *node, const struct gr_pending_row *row)
{
    gr_assert(!node->begun);
    gr_pending_write_load(node, row);
}

void gr_node_load_garbage(struct gr_node *node)
{
    gr_assert(!node->begun);
    gr_cleanup_wake(node, GR_CLEANUP_GARBAGE);
}
