// Detects peers that have a link but do not answer, so that commands avoid them (§4.5, §4.8.3).
//
// A node pings a healthy peer only while something depends on it and it has been quiet for a tenth
// of failover_timeout. An idle, healthy cluster therefore sends no pings, and a busy one sends few.
//
//   reach-1  A peer is silent once it has answered nothing for failover_timeout after a ping, or
//       twice as long if it is at another site. Time during which this node did not run does not
//       count (node-6). A busy cluster extends the limit (health-8). Any answer ends the silence.
//   reach-2  Only answers count as signs of life. A peer that sends requests may not receive any.
//   reach-3  A command is sent only to a peer that has answered recently. Otherwise it waits for
//       the answer to a ping, so that it can still go to another node. A peer at another site is
//       trusted until a ping is overdue, because a round trip to it is expensive.
//   reach-4  A draining node pings each peer until that peer confirms the notice. Messages arrive
//       in order, so no new command follows the confirmation. A result needs a further confirmation, so that it has arrived before this node stops. A PONG names its PING.
//   reach-5  While a client waits, a fallback node replaces an owner only if that owner is
//       unreachable, has refused, or has not answered for failover_timeout. Otherwise a read quorum
//       and a write quorum could miss each other in a cluster that is merely busy. Quorums by site
//       keep the hedge delay, because a site may have no spare owner.
//   reach-6  A PONG with PROGRESS_ID is a progress report, and counts as activity (call-1). Other PONGs
//       do not, because a node with a stalled store still answers pings.
//   reach-7  A peer that has been silent is pinged twice per failover_timeout even while it answers.
//       On a link with a longer round trip, each pause in the pings would return as another silence
//       and interrupt the commands in flight. This probation ends with the link, or when the peer has
//       been neither silent nor needed for PROBATION_TIMEOUTS times failover_timeout. These pings do
//       not count for reach-1, so they cause no additional failovers.
//
// Owns: node->reach_timer, and the fields of struct gr_peer that name this file.
#include "core/inside.h"

enum { QUIET_PARTS = 10, PROBATION_TIMEOUTS = 20, PROGRESS_ID = 1 };

static struct gr_span quiet_span(const struct gr_node *node)
{
    return (struct gr_span){node->config.failover_timeout.ns / QUIET_PARTS + 1};
}

static void look_by(struct gr_node *node, struct gr_instant at)
{
    if (node->reach_timer.place == 0 || at.ns < node->reach_timer.at.ns)
        gr_timer_set(&node->timers, &node->reach_timer, at);
}

void gr_reach_soon(struct gr_node *node)
{
    look_by(node, node->now);
}

// reach-7.
static bool is_on_probation(const struct gr_node *node, const struct gr_peer *peer)
{
    return node->now.ns < peer->probation_ends.ns;
}

static void renew_probation(const struct gr_node *node, struct gr_peer *peer)
{
    gr_assert(peer->silent || is_on_probation(node, peer)); // only a silence begins it
    peer->probation_ends.ns = node->now.ns + PROBATION_TIMEOUTS * node->config.failover_timeout.ns;
}

static struct gr_instant next_ping(const struct gr_node *node, const struct gr_peer *peer)
{
    struct gr_instant regular = {peer->last_ping.ns + node->config.failover_timeout.ns / 2 + 1};
    if (peer->pinging) // a ping can be lost, so it is repeated
        return peer->silent ? regular : gr_instant_after(peer->last_ping, quiet_span(node));
    struct gr_instant at = is_on_probation(node, peer) ? regular : GR_NEVER;
    if (peer->watchers > 0)
        at.ns = GR_MIN(at.ns, peer->alive.ns + quiet_span(node).ns);
    return at;
}

static void send_ping(struct gr_node *node, uint16_t member, bool needs_answer)
{
    struct gr_peer *peer = &node->peer[member];
    struct gr_message message = {
        .type = GR_MSG_PING, .ping.draining = node->config.service == GR_SERVICE_DRAINING};
    if (!gr_node_send(node, member, &message))
        return;
    if (!peer->pinging)
        peer->pinged = node->now;
    peer->pinging |= needs_answer;
    peer->last_ping = node->now;
    look_by(node, next_ping(node, peer));
}

static void ping(struct gr_node *node, uint16_t member)
{
    send_ping(node, member, true);
}

static bool is_quiet(const struct gr_node *node, const struct gr_peer *peer)
{
    return gr_instant_reached(node->now, gr_instant_after(peer->alive, quiet_span(node)));
}

void gr_reach_suspect(struct gr_node *node, uint16_t member)
{
    if (member != node->config.self && !node->peer[member].pinging)
        ping(node, member);
}

bool gr_reach_is_fresh(struct gr_node *node, uint16_t member)
{
    gr_assert(gr_reach_is_reachable(node, member));
    const struct gr_peer *peer = &node->peer[member];
    if (member == node->config.self || !is_quiet(node, peer))
        return true;
    if (peer->far) // reach-3
        return !peer->pinging || node->now.ns - peer->pinged.ns < node->config.failover_timeout.ns;
    if (!peer->pinging)
        ping(node, member);
    return false;
}

void gr_reach_watch(struct gr_node *node, uint16_t member, bool watches)
{
    struct gr_peer *peer = &node->peer[member];
    if (member == node->config.self)
        return;
    gr_assert(watches || peer->watchers > 0);
    peer->watchers = watches ? peer->watchers + 1 : peer->watchers - 1;
    if (is_on_probation(node, peer))
        renew_probation(node, peer);
    if (watches)
        look_by(node, gr_instant_after(node->now, quiet_span(node)));
}

void gr_reach_alive(struct gr_node *node, uint16_t member)
{
    struct gr_peer *peer = &node->peer[member];
    peer->alive = node->now;
    if (peer->silent || (peer->watchers > 0 && is_on_probation(node, peer)))
        renew_probation(node, peer);
    if (!peer->pinging)
        return;
    peer->returned |= peer->silent;
    peer->pinging = peer->silent = false;
    gr_reach_soon(node); // commands may wait for this peer
}

struct gr_instant gr_reach_fallback_at(const struct gr_node *node, uint16_t owner,
    struct gr_instant asked, struct gr_instant hedge, struct gr_instant deadline)
{
    if (node->now.ns < hedge.ns || node->peer[owner].silent || !GR_RULE(node, FALLBACK_EARLY))
        return hedge;
    // The fallback node needs time too.
    int64_t wait = GR_MIN(node->config.failover_timeout.ns, (deadline.ns - asked.ns) / 2);
    return (struct gr_instant){GR_MAX(hedge.ns, asked.ns + wait)};
}

void gr_reach_on_link(struct gr_node *node, uint16_t member, bool up, uint64_t run)
{
    struct gr_peer *peer = &node->peer[member];
    peer->pinging = peer->silent = false;
    peer->linked = peer->alive = peer->probation_ends = node->now;
    if (up && run != peer->run)
        peer->draining = peer->told = false;
    if (peer->watchers > 0 || node->unsent.count > 0 || node->config.service == GR_SERVICE_DRAINING)
        gr_reach_soon(node);
}

void gr_reach_on_message(struct gr_node *node, uint16_t member, const struct gr_message *message)
{
    struct gr_peer *peer = &node->peer[member];
    if (message->type == GR_MSG_PONG) {
        peer->told |= message->pong.confirms_draining && message->id > peer->last_result;
        if (!message->pong.confirms_draining && message->id == PROGRESS_ID) // reach-6
            peer->heard = node->now;
        gr_reach_alive(node, member);
        return;
    }
    gr_assert(message->type == GR_MSG_PING);
    peer->draining |= message->ping.draining;
    struct gr_message pong = {.type = GR_MSG_PONG,
        .id = message->ping.draining ? message->sequence : 0,
        .pong.confirms_draining = message->ping.draining};
    (void)gr_node_send(node, member, &pong);
}

void gr_reach_report_progress(struct gr_node *node, uint16_t member, struct gr_span interval)
{
    struct gr_peer *peer = &node->peer[member];
    if (member == node->config.self || !gr_instant_reached(node->now, peer->tell_at))
        return;
    peer->tell_at = gr_instant_after(node->now, interval);
    (void)gr_node_send(node, member, &(struct gr_message){.type = GR_MSG_PONG, .id = PROGRESS_ID});
}

void gr_reach_on_result_sent(struct gr_node *node, uint16_t member)
{
    struct gr_peer *peer = &node->peer[member];
    peer->told = false; // reach-4
    peer->last_result = peer->sequence;
    gr_reach_soon(node);
}

// reach-4.
static bool is_untold(const struct gr_node *node, uint16_t member)
{
    return node->config.service == GR_SERVICE_DRAINING && member != node->config.self &&
           gr_reach_is_reachable(node, member) && !node->peer[member].told &&
           GR_RULE(node, DRAIN_UNTOLD);
}

bool gr_reach_all_told(const struct gr_node *node)
{
    for (uint16_t m = 0; m < node->ring->member_count; m++)
        if (is_untold(node, m))
            return false;
    return true;
}

// reach-1.
static bool is_overdue(const struct gr_node *node, uint16_t member, struct gr_instant asked)
{
    int64_t limit_ns = (node->peer[member].far ? 2 : 1) * node->config.failover_timeout.ns;
    int64_t over_ns = node->now.ns - GR_MAX(asked.ns, node->back.ns) - limit_ns;
    return over_ns >= 0 && over_ns >= gr_health_grace(node, member).ns;
}

bool gr_reach_is_slow(const struct gr_node *node, uint16_t member, struct gr_instant asked)
{
    const struct gr_peer *peer = &node->peer[member];
    return is_on_probation(node, peer) && is_overdue(node, member, asked);
}

enum gr_reach_change gr_reach_look(struct gr_node *node, uint16_t member)
{
    struct gr_peer *peer = &node->peer[member];
    if (member == node->config.self || !peer->up)
        return GR_REACH_SAME;
    gr_assert(peer->pinging || !peer->silent);
    enum gr_reach_change change = peer->returned ? GR_REACH_BACK : GR_REACH_SAME;
    peer->returned = false;
    if (!peer->silent && peer->pinging && is_overdue(node, member, peer->pinged)) {
        gr_probe(&node->probes, GR_PROBE_PEER_SILENT);
        gr_health_suspect(node, member);
        peer->silent = true;
        change = GR_REACH_SILENT;
    }
    struct gr_instant due = next_ping(node, peer);
    if (!peer->pinging && is_untold(node, member))
        ping(node, member);
    else if (gr_instant_reached(node->now, due))
        send_ping(node, member, peer->watchers > 0 && is_quiet(node, peer));
    else if (due.ns != GR_NEVER.ns)
        look_by(node, due);
    return change;
}
