// Selects the nodes from which an owner must fetch a partition that it does not hold yet (§4.9).
//
//   source-1  The source is the node that votes for the owner's preference-list position. If that
//       position has no voter, every other holder is a source. If one of these sources may have
//       missed writes (holder-6), every other owner is a source too, because an owner that has
//       cleared its `held` flag still has its data (holder-5). If no holder is left, every other
//       member is a source, because a node that was an owner for a while has the writes of that
//       period.
//   source-2  A transfer from a source counts only if the source reported, at the start of the
//       exchange, that it is not missing data itself (damage-3). The exception is an owner that
//       does not hold the partition either: whatever it has is enough. Otherwise two such owners
//       would wait for each other.
//   source-3  A transfer counts only if this node has been an owner ever since its exchange began,
//       because it misses the writes of any other time.
//
// Owns: p->given (the sources that are done), while the partition is not held.
#include "core/placement/holder.h"

// It is to be held here, and is not.
bool gr_source_is_wanted(const struct gr_node *node, uint32_t partition)
{
    gr_assert(partition < node->ring->partitions);
    const struct gr_partition *p = &node->partition[partition];
    return !p->held && !p->dropping && gr_holder_owns(node, partition);
}

static bool was_given(const struct gr_partition *p, uint16_t member)
{
    gr_assert((p->given != NULL) == (p->given_count > 0));
    for (uint16_t i = 0; i < p->given_count; i++)
        if (p->given[i] == member)
            return true;
    return false;
}

void gr_source_forget(struct gr_partition *p)
{
    gr_hook_memory(p->given, 0);
    p->given = NULL;
    p->given_count = 0;
    p->given_passed = false;
    p->ownership++;
}

// Others than those who hold it are to give what they have.
static bool wants_all(const struct gr_node *node, uint32_t partition)
{
    return node->partition[partition].given_passed || !gr_holder_any(node, partition);
}

// It held nothing when this ring came, and has claimed only empty partitions since. Or it holds nothing
// in the founding ring. In a later ring such a member may have the writes of an unfinished transfer.
static bool is_bare(const struct gr_node *node, uint16_t member)
{
    const struct gr_holding *holding = &node->holding[member];
    bool any = false;
    for (uint32_t w = 0; holding->bits != NULL && w < (node->ring->partitions + 63) / 64; w++)
        any |= holding->bits[w] != 0;
    gr_assert(member != node->config.self);
    return (!any && node->ring->version == 1) || holding->bare_in == node->ring->version;
}

// A member behind `after` that has yet to give, among those who hold the partition, or among the
// others who may have some of it; -1 if there is none. Who holds nothing at all has nothing.
static int next_giver(const struct gr_node *node, uint32_t partition, int after, bool holds)
{
    const struct gr_partition *p = &node->partition[partition];
    gr_assert(!p->held && !p->dropping); // source-1
    bool all = !gr_holder_any(node, partition);
    for (int m = after + 1; m < node->ring->member_count; m++) {
        if (m == node->config.self || was_given(p, (uint16_t)m))
            continue;
        bool may = gr_holder_says(node, (uint16_t)m, partition) == holds &&
                   (holds || ((all || gr_ring_position(node->ring, partition, (uint16_t)m) >= 0) &&
                                 !is_bare(node, (uint16_t)m)));
        if (may)
            return m;
    }
    return -1;
}

// source-1: a member that has yet to give, from `after` on (-1: from the first); -1 if there is
// none.
int gr_source_next(const struct gr_node *node, uint32_t partition, int after)
{
    const struct gr_partition *p = &node->partition[partition];
    struct gr_preference list = gr_holder_list(node, partition);
    int own = gr_preference_position(&list, node->config.self);
    gr_assert(own >= 0); // it is asked of what this node owns alone
    if (list.held >> own & 1) {
        if (!was_given(p, list.voter[own]))
            return after < 0 ? list.voter[own] : -1;
        if (!p->given_passed)
            return -1;
    }
    // Who does not hold it comes last: while others are to give, they let nobody else in.
    bool holds = !wants_all(node, partition) || next_giver(node, partition, -1, true) >= 0;
    return next_giver(node, partition, after, holds);
}

bool gr_source_is_left(const struct gr_node *node, uint32_t partition)
{
    return next_giver(node, partition, -1, false) >= 0;
}

bool gr_source_lacks(const struct gr_node *node, uint32_t partition)
{
    return gr_source_is_wanted(node, partition) && gr_source_next(node, partition, -1) >= 0;
}

bool gr_source_is_anothers(const struct gr_node *node, uint32_t partition, uint16_t peer)
{
    gr_assert(peer != node->config.self);
    bool up = false;
    if (!gr_source_is_wanted(node, partition))
        return false;
    for (int m = gr_source_next(node, partition, -1); m >= 0;
        m = gr_source_next(node, partition, m)) {
        if (m == peer)
            return false;
        up |= node->peer[m].up && gr_holder_says(node, (uint16_t)m, partition);
    }
    return up;
}

void gr_source_gave(
    struct gr_node *node, uint32_t partition, uint16_t peer, bool lacking, bool passed)
{
    gr_assert(peer != node->config.self);
    struct gr_partition *p = &node->partition[partition];
    bool enough =
        !lacking || (wants_all(node, partition) && !gr_holder_says(node, peer, partition));
    if (!gr_source_is_wanted(node, partition) || !enough || was_given(p, peer))
        return;
    p->given_passed |= passed;
    gr_assert(p->given_count < node->ring->member_count); // each once
    p->given = gr_hook_memory(p->given, (p->given_count + 1) * sizeof *p->given);
    p->given[p->given_count++] = peer; // source-2
    p->tried_at = (struct gr_instant){0};
    gr_node_call_for(node, GR_TIMER_TRANSFER);
}
