// Knows when this node may have missed writes, so that requests do not rely on it alone (§4.6).
//
// Fallback nodes can complete a write that few owners have. R owners without it would then outvote the others.
//
//   missed-1  An owner marks its answers after its start, a ring change or a pause of failover_timeout, and after any
//       member has become unreachable or has returned. The orderly stop of a peer does not count. A new
//       coordinator marks them too (coordinator-6).
//   missed-2  The mark of a partition ends when the failure detector reports all unreachable members as
//       down, and a later poll has confirmed each reachable owner (lag-1). That poll is sent at once, because
//       marked reads would otherwise wait for a node that has just started.
//   missed-3  A read waits for the other reachable owners if its coordinator, or all its owners, have marked their answers.
//   missed-4  That wait, that of put_spread-2 and the read for a marked coordinator (put_dot-2) apply where R + W > N,
//       except to bounded reads and quorums by site. The waits end failover_timeout after the request arrived. They
//       never cause a refusal.
//
// Owns: node->missed.
#include "core/inside.h"

static bool is_cut_off(const struct gr_node *node, uint16_t member)
{
    const struct gr_peer *peer = &node->peer[member];
    return !gr_reach_is_reachable(node, member) && !peer->is_down && !peer->draining &&
           !node->ring->member[member].gone;
}

void gr_missed_mark(struct gr_node *node)
{
    node->missed.since = node->now;
    node->missed.marks++;
    node->missed.has_cut_link = false;
    for (uint16_t m = 0; m < node->ring->member_count; m++)
        node->missed.has_cut_link |= is_cut_off(node, m);
    if (!node->missed.has_cut_link)
        gr_node_call_for(node, GR_TIMER_LAG);
}

void gr_missed_on_unreachable(struct gr_node *node, uint16_t member)
{
    gr_assert(!gr_reach_is_reachable(node, member));
    if (!node->peer[member].draining)
        gr_missed_mark(node);
}

void gr_missed_on_detector(struct gr_node *node, uint16_t member, bool is_down)
{
    gr_assert(member < node->ring->member_count && member != node->config.self);
    bool was_cut_off = is_cut_off(node, member);
    node->peer[member].is_down = is_down;
    if (is_cut_off(node, member) != was_cut_off)
        gr_missed_mark(node);
}

// Without polls a mark would never end.
bool gr_node_may_have_missed(const struct gr_node *node, uint32_t partition)
{
    const struct gr_partition *p = &node->partition[partition];
    int64_t since_ns = GR_MAX(node->missed.since.ns, p->coordination.marked_until.ns);
    return (node->missed.has_cut_link || p->caught_up.ns <= since_ns) &&
           node->config.lag_interval.ns > 0;
}

struct gr_instant gr_missed_waits_until(
    const struct gr_node *node, const struct gr_request *request, struct gr_instant arrived)
{
    bool overlaps = !gr_quorum_by_site(request->r) && !gr_quorum_by_site(request->w) &&
                    request->r + request->w > node->ring->n && node->ring->n > 1;
    struct gr_span wait = node->config.failover_timeout;
    if (request->timeout.ns > 0)
        wait.ns = GR_MIN(wait.ns, request->timeout.ns / 2);
    return overlaps ? gr_instant_after(arrived, wait) : (struct gr_instant){0};
}
