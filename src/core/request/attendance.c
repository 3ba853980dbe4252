// Decides whether enough nodes are reachable for a write to begin (§4.6).
//
// A write that cannot reach its quorum is rejected before any replica stores it.
//
// Owns: nothing.
#include "core/request/coordinate.h"

// Nodes that must be up for a write to be possible.
uint8_t gr_put_needed(const struct gr_write *write, const struct gr_need *need)
{
    return GR_MAX(GR_MAX(gr_need_total(need), write->pw), write->dw);
}

static uint8_t owners_up(struct gr_node *node, const struct gr_preference *list)
{
    uint8_t up = 0;
    for (uint8_t i = 0; i < list->n; i++)
        up += gr_node_peer_up(node, list->voter[i]);
    return up;
}

static bool is_voter_up(struct gr_node *node, const struct gr_preference *list)
{
    for (uint8_t i = 0; i < list->n; i++)
        if (list->held >> i & 1 && gr_node_peer_up(node, list->voter[i]))
            return true;
    return false;
}

// How many positions someone could vote for: with those who could stand in for the owners.
static uint8_t seats_up(
    struct gr_node *node, uint32_t partition, const struct gr_preference *list, uint8_t owners)
{
    uint8_t up = owners;
    int at = -1;
    for (uint8_t i = 0; i < list->n; i++) // an owner that does not hold yet votes for its voter
        up += !gr_node_peer_up(node, list->voter[i]) && gr_node_peer_up(node, list->member[i]);
    for (uint8_t i = 0; i < list->n && up < list->n; i++) // or else elsewhere (votes-3)
        up += list->voter[i] != list->member[i] && gr_node_peer_up(node, list->voter[i]) &&
              gr_node_peer_up(node, list->member[i]);
    while (up < list->n && (at = gr_node_next_fallback(node, partition, at, true)) >= 0)
        up++;
    gr_assert(up <= list->n);
    return up;
}

struct gr_attendance gr_put_attendance(struct gr_node *node, uint32_t partition,
    const struct gr_preference *list, const struct gr_write *write, const struct gr_need *need)
{
    uint8_t owners = owners_up(node, list), up = seats_up(node, partition, list, owners);
    bool enough = up >= gr_put_needed(write, need) && owners >= write->pw &&
                  (is_voter_up(node, list) || !gr_holder_write_needs_voter(node, list, write->w));
    if (!need->by_site) // also `local` in a site without replicas (site-2)
        return (struct gr_attendance){up, owners, enough};
    uint8_t there = gr_site_up(node, partition, list, need);
    gr_assert(there <= gr_need_total(need));
    return (struct gr_attendance){there, owners, enough && there == gr_need_total(need)};
}

bool gr_put_is_possible(struct gr_node *node, const struct gr_asker *asker, uint32_t partition,
    const struct gr_preference *list, const struct gr_write *write, struct gr_result *ret)
{
    struct gr_need need = gr_site_need(node->ring, list, write->w, gr_asker_member(node, asker));
    struct gr_attendance there = gr_put_attendance(node, partition, list, write, &need);
    if (there.enough)
        return true;
    *ret = (struct gr_result){.outcome = GR_REJECTED,
        .err = gr_put_needed(write, &need) > list->n ? gr_node_refuses_quorum(node, GR_ERR_QUORUM)
                                                     : GR_ERR_QUORUM,
        .acks = there.up,
        .primaries = there.owners,
        .needed = gr_put_needed(write, &need),
        .now = node->wall};
    return false;
}
