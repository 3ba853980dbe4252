// Delays a write that could proceed, while a better placed node may still answer (§4.6).
//
//   put_spread-1  A write waits for copies on W hosts, if the nodes that it was sent to can provide them, or
//       the next fallback node of a seat without a vote. In a quorum by site it waits only for nodes at those sites.
//   put_spread-2  A write waits for W owners, or for all reachable ones, even if fallback nodes have completed W
//       (missed-4). Every read quorum then has the write, also before the hints are delivered. While an owner
//       restarts in an orderly way, this applies to all writes.
//   put_spread-3  The wait lasts for failover_timeout at most, and never causes a refusal.
//   put_spread-4  A node that is no owner assigns the dot of a plain write only once it may replace
//       every owner that it has asked (reach-5). Such a write replaces nothing, so a cluster that is
//       merely busy would otherwise create siblings.
//
// Owns: nothing. The put belongs to put.c.
#include "core/request/sloppy_send.h"

struct hosts {
    uint16_t head[GR_ASKED_MAX + 1];
    uint8_t count;
};

static void add_host(const struct gr_node *node, struct hosts *hosts, uint16_t member)
{
    uint16_t head = node->ring->member[member].host_head;
    for (uint8_t i = 0; i < hosts->count; i++)
        if (hosts->head[i] == head)
            return;
    hosts->head[hosts->count++] = head;
}

static bool can_serve(
    const struct gr_node *node, const struct gr_put *put, uint16_t member, uint8_t position)
{
    return gr_reach_is_reachable(node, member) && (gr_need_positions(&put->need) >> position & 1) &&
           (!put->need.by_site || gr_ring_same_site(node->ring, member, put->list.voter[position]));
}

static bool is_expected(
    const struct gr_node *node, const struct gr_put *put, const struct gr_asked *asked)
{
    return !asked->answered && !asked->is_stalled &&
           can_serve(node, put, asked->member, asked->position);
}

// The node that is asked next if the seat gets no vote in time, or -1.
static int next_fallback(struct gr_node *node, struct gr_put *put, uint8_t position)
{
    struct gr_fallbacks walk = put->seat[position].walk;
    if (put->quorum.vote[position] != GR_VOTE_NONE || put->seat[position].closed ||
        position == put->own)
        return -1;
    for (;;) {
        int next = gr_site_next_fallback(
            node, put->partition, put->list.voter[position], &walk, !gr_sloppy_has_own(put));
        if (next < 0 || (gr_sloppy_find(put, (uint16_t)next) == NULL &&
                            can_serve(node, put, (uint16_t)next, position)))
            return next;
    }
}

static bool expects_own(const struct gr_put *put)
{
    return put->own < put->list.n && put->quorum.vote[put->own] == GR_VOTE_NONE;
}

// put_spread-1. The hosts that have a copy; with `or_will`, also those where one is expected.
static uint8_t count_hosts(struct gr_node *node, struct gr_put *put, bool or_will)
{
    struct hosts hosts = {.count = 0};
    if (put->own < put->list.n && (or_will || !expects_own(put)))
        add_host(node, &hosts, node->config.self);
    for (const struct gr_asked *asked = put->asked; asked < put->asked + put->asked_count; asked++)
        if (asked->applied || asked->durable || (or_will && is_expected(node, put, asked)))
            add_host(node, &hosts, asked->member);
    for (uint8_t i = 0; i < put->list.n && or_will; i++) {
        int next = next_fallback(node, put, i);
        if (next >= 0)
            add_host(node, &hosts, (uint16_t)next);
    }
    return hosts.count;
}

// put_spread-2. Until when the write waits for another owner, or 0.
static struct gr_instant owner_awaited_until(
    const struct gr_node *node, const struct gr_put *put, uint8_t wanted)
{
    if (put->quorum.primary >= wanted)
        return (struct gr_instant){0};
    bool restarts = false, is_coming = expects_own(put);
    for (uint8_t i = 0; i < put->list.n; i++)
        restarts |= node->peer[put->list.voter[i]].draining;
    for (const struct gr_asked *asked = put->asked; asked < put->asked + put->asked_count; asked++)
        is_coming |= asked->member == put->list.voter[asked->position] &&
                     (put->list.held >> asked->position & 1) && is_expected(node, put, asked);
    if (!is_coming || !(restarts || GR_RULE(node, OWNER_UNAWAITED)))
        return (struct gr_instant){0};
    return restarts ? GR_NEVER : put->call.asker.waits_until;
}

// put_spread-3. False: the time is over.
static bool wait_longer(struct gr_node *node, struct gr_put *put, struct gr_instant until)
{
    if (gr_instant_reached(node->now, until))
        return false;
    if (put->spread_until.ns == 0)
        put->spread_until.ns =
            GR_MIN(node->now.ns + node->config.failover_timeout.ns, put->call.deadline.ns);
    until.ns = GR_MIN(until.ns, put->spread_until.ns);
    if (gr_instant_reached(node->now, until))
        return false;
    if (until.ns < put->call.timer.at.ns)
        gr_timer_set(&node->timers, &put->call.timer, until);
    return true;
}

bool gr_spread_waits(struct gr_node *node, struct gr_put *put)
{
    gr_assert(!put->answered);
    if (!node->ring->shares_hosts && put->quorum.primary == put->quorum.yes)
        return false;
    uint8_t wanted = gr_need_total(&put->need);
    uint8_t hosts = node->ring->shares_hosts ? count_hosts(node, put, false) : wanted;
    bool awaits_host =
        hosts < wanted && count_hosts(node, put, true) > hosts && GR_RULE(node, ONE_HOST);
    if (wait_longer(node, put, awaits_host ? GR_NEVER : owner_awaited_until(node, put, wanted)))
        return true;
    node->stats.writes_on_few_hosts += hosts < wanted;
    return false;
}

// put_spread-4.
bool gr_spread_waits_for_dot(struct gr_node *node, struct gr_put *put)
{
    gr_assert(put->state == GR_PUT_WAITING);
    if (!put->write.plain || put->need.by_site)
        return false;
    bool waits = false;
    for (uint8_t i = 0; i < put->list.n; i++) {
        if (!(put->awaited >> i & 1))
            continue;
        uint16_t owner = put->list.voter[i];
        struct gr_instant at =
            gr_reach_fallback_at(node, owner, put->sent_at, node->now, put->call.deadline);
        if (gr_instant_reached(node->now, at))
            continue;
        gr_reach_suspect(node, owner);
        gr_timer_set(&node->timers, &put->call.timer, at);
        waits = true;
    }
    return waits;
}
