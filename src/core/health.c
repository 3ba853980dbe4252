// Judges which members are slow, so that requests avoid them as they avoid dead ones (§4.8.3).
//
// A check is a message that queues behind all other traffic of its link. Its answer has the time that the peer's
// store currently takes. A demoted member still gets writes, and is asked when a quorum needs it.
//
//   health-1  While any member is suspected or demoted, this node checks it in rounds, together with some others.
//       A late answer or a slow operation of the own store raises the suspicion. So does a check that names the
//       member as late. A healthy cluster sends nothing.
//   health-2  A link is late if its round trip exceeds its shortest one by much more than those of comparable peers
//       do. A store is late if it takes much longer than theirs. Without another peer, nothing is late. Distance,
//       an overload of this node and a cluster that is slow everywhere therefore demote nobody.
//   health-3  A member is demoted when it has been late for DEMOTE_MS. Time counts only while it shows signs of
//       life, so one pause or one expensive command is not enough.
//   health-4  It returns when it has been punctual, by stricter limits, for twice as long as it was late. That takes
//       at least twice HOLD_MS, and longer after each relapse.
//   health-5  A demoted peer whose checks are late by failover_timeout is overdue. Nothing waits for it unless a
//       quorum needs it. It is told so, and then gives up its claims.
//   health-6  While a check is that late, the peer is backlogged. It is not sent writes that have their quorum without
//       it. Hints or anti-entropy bring them later, and its link stays usable.
//   health-7  The route to another site can become longer. While a peer there is demoted, its shortest round trip
//       is that of the last REROUTE_MS.
//   health-8  While comparable peers have recently answered checks late, a peer gets up to twice failover_timeout more
//       before it is silent (reach-1). A cluster that is busy everywhere therefore gives up fewer commands in flight. A
//       check that is late by failover_timeout shows a pause, so neither it nor those behind it count.
//
// Owns: node->health, and the struct gr_health of each peer. Limits: a round costs O(members), and checks the
// suspects and up to twice REFERENCES others.
#include "core/inside.h"

enum {
    ROUND_MS = 100, // on average
    REFERENCES = 8, // at this node's site, and at other sites
    LINK_FLOOR_MS = 20,
    FACTOR = 4,
    DEMOTE_MS = 1500,
    ALIVE_MS = 1000,
    HOLD_MS = 5000,
    RELAPSES_MAX = 2,
    RELAPSE_MS = 120000,
    OVERDUE_MS = 2000,
    REROUTE_MS = 30000,
    PEAK_MS = 20000, // a peak counts for one or two such periods
    VOTES_MAX = 8,
};

static int64_t since_ns(const struct gr_node *node, struct gr_instant at)
{
    return node->now.ns - at.ns;
}

static bool is_within(const struct gr_node *node, struct gr_instant at, int64_t ms)
{
    return at.ns != 0 && since_ns(node, at) < gr_span_ms(ms).ns;
}

// ---- measurements ------------------------------------------------------------------------------

// A store that has failed refuses its work at once, and is reported as failed.
static int64_t own_store_ns(const struct gr_node *node)
{
    const struct gr_stopwatch *watch[] = {
        &node->health.read, &node->health.apply, &node->health.sync};
    int64_t ns = 0;
    for (size_t i = 0; i < GR_COUNT(watch); i++)
        ns = GR_MAX(ns, gr_stopwatch_read(node, watch[i]).ns);
    return node->store == GR_OK || node->store == GR_ERR_STALLED ? ns : 0;
}

static int64_t store_ns(const struct gr_node *node, uint16_t member)
{
    return member == node->config.self ? own_store_ns(node) : node->peer[member].health.store.ns;
}

static int64_t unanswered_ns(const struct gr_node *node, const struct gr_health *health)
{
    return health->awaited.ns == 0 ? 0 : since_ns(node, health->awaited) - health->shortest.ns;
}

// By how much the round trip exceeds the shortest one.
static int64_t link_ns(const struct gr_node *node, uint16_t member)
{
    const struct gr_health *health = &node->peer[member].health;
    int64_t ns = GR_MAX(health->round_trip.ns - health->shortest.ns, unanswered_ns(node, health));
    return GR_MAX(ns, 0);
}

// A link can be slow from its first answer on. No distance explains a round trip that makes a peer silent (reach-1).
static void note_shortest(struct gr_node *node, uint16_t member, struct gr_span took)
{
    struct gr_peer *peer = &node->peer[member];
    int64_t most_ns = (peer->far ? 2 : 1) * node->config.failover_timeout.ns;
    if (peer->health.shortest.ns == 0 || took.ns < peer->health.shortest.ns)
        peer->health.shortest.ns = GR_MIN(GR_MAX(took.ns, 1), most_ns);
}

// health-2. Jitter grows with the distance.
static int64_t link_floor_ns(const struct gr_health *health)
{
    return gr_span_ms(LINK_FLOOR_MS).ns + health->shortest.ns;
}

void gr_health_note_answer(struct gr_node *node, uint16_t member, struct gr_span took)
{
    struct gr_health *health = &node->peer[member].health;
    note_shortest(node, member, took);
    if (took.ns - health->shortest.ns > link_floor_ns(health))
        gr_health_suspect(node, member);
}

// ---- checks (health-1) -------------------------------------------------------------------------

static uint32_t own_store_us(const struct gr_node *node)
{
    return (uint32_t)GR_MIN(own_store_ns(node) / 1000, UINT32_MAX);
}

static void check(struct gr_node *node, uint16_t member, const uint64_t *late, uint32_t late_count)
{
    struct gr_health *health = &node->peer[member].health;
    struct gr_message message = {.type = GR_MSG_CHECK,
        .id = (uint64_t)node->now.ns,
        .check = {.is_demoted = health->slowness != GR_SLOW_NONE,
            .is_overdue = health->is_overdue,
            .late_list = late,
            .late_count = late_count}};
    if (!gr_node_send(node, member, &message))
        return;
    if (health->awaited.ns == 0)
        health->awaited = node->now;
    health->checked = node->now;
}

// health-7.
static void follow_route(struct gr_node *node, uint16_t member)
{
    struct gr_health *health = &node->peer[member].health;
    bool follows = node->peer[member].far && health->slowness != GR_SLOW_NONE;
    if (follows && is_within(node, health->window, REROUTE_MS)) {
        health->window_shortest.ns = GR_MIN(health->window_shortest.ns, health->round_trip.ns);
        return;
    }
    if (follows && health->window.ns != 0) {
        health->shortest.ns = 0;
        note_shortest(node, member, health->window_shortest);
    }
    health->window = follows ? node->now : (struct gr_instant){0};
    health->window_shortest = health->round_trip;
}

// health-8.
static int64_t recent_peak_ns(const struct gr_node *node, const struct gr_health *health)
{
    if (is_within(node, health->peak_period, PEAK_MS))
        return GR_MAX(health->peak.ns, health->earlier_peak.ns);
    return is_within(node, health->peak_period, 2 * (int64_t)PEAK_MS) ? health->peak.ns : 0;
}

static void note_peak(struct gr_node *node, struct gr_health *health, struct gr_instant sent)
{
    int64_t ns = health->round_trip.ns - health->shortest.ns;
    if (ns >= node->config.failover_timeout.ns)
        health->resumed = node->now;
    if (sent.ns < health->resumed.ns)
        return;
    if (!is_within(node, health->peak_period, PEAK_MS)) {
        health->earlier_peak.ns = recent_peak_ns(node, health);
        health->peak.ns = 0;
        health->peak_period = node->now;
    }
    health->peak.ns = GR_MAX(health->peak.ns, ns);
}

// An answer also stands for earlier checks, which may have been lost.
static void on_checked(struct gr_node *node, uint16_t member, const struct gr_message *message)
{
    struct gr_health *health = &node->peer[member].health;
    struct gr_instant sent = {(int64_t)message->id};
    if (sent.ns < node->peer[member].linked.ns || sent.ns > health->checked.ns)
        return;
    int64_t next_ns = GR_MIN(sent.ns + gr_span_ms(ROUND_MS).ns, health->checked.ns);
    bool is_last = sent.ns == health->checked.ns || health->awaited.ns == 0;
    health->awaited.ns = is_last ? 0 : GR_MAX(health->awaited.ns, next_ns);
    health->answered = node->now;
    health->round_trip.ns = since_ns(node, sent);
    health->store.ns = 1000 * (int64_t)message->checked.store_us;
    follow_route(node, member);
    note_shortest(node, member, health->round_trip);
    note_peak(node, health, sent);
}

void gr_health_on_message(struct gr_node *node, uint16_t member, const struct gr_message *message)
{
    if (message->type == GR_MSG_CHECKED) {
        on_checked(node, member, message);
        return;
    }
    gr_assert(message->type == GR_MSG_CHECK);
    struct gr_message answer = {
        .type = GR_MSG_CHECKED, .id = message->id, .checked.store_us = own_store_us(node)};
    node->peer[member].health.demotes_us = message->check.is_demoted;
    for (uint32_t i = 0; i < message->check.late_count; i++) {
        int late = gr_ring_find(node->ring, message->check.late_list[i]);
        if (late >= 0 && late != node->config.self)
            gr_health_suspect(node, (uint16_t)late);
    }
    if (own_store_ns(node) > gr_span_ms(GR_STORE_FLOOR_MS).ns)
        gr_health_suspect(node, node->config.self);
    (void)gr_node_send(node, member, &answer);
}

void gr_health_on_link(struct gr_node *node, uint16_t member)
{
    node->peer[member].health = (struct gr_health){0};
}

// ---- the judgment ------------------------------------------------------------------------------

// The lower medians of the peers that a member is compared with.
struct norm {
    bool exists;
    int64_t link_ns, store_ns;
};

static int64_t median_of(int64_t *value, int count)
{
    for (int i = 1; i < count; i++)
        for (int k = i; k > 0 && value[k - 1] > value[k]; k--) {
            int64_t larger = value[k - 1];
            value[k - 1] = value[k];
            value[k] = larger;
        }
    return value[(count - 1) / 2];
}

// It was checked in the previous round.
static bool is_measured(const struct gr_node *node, uint16_t member)
{
    return node->peer[member].health.checked.ns == node->health.round.ns &&
           node->health.round.ns != 0;
}

static struct norm norm_of(const struct gr_node *node, uint16_t member, bool of_all_sites)
{
    int64_t link[2 * REFERENCES], store[2 * REFERENCES];
    uint16_t members = node->ring->member_count;
    int count = 0;
    for (uint16_t i = 1; i < members && count < 2 * REFERENCES; i++) {
        uint16_t other = (uint16_t)((member + i) % members);
        if (!is_measured(node, other) ||
            (!of_all_sites && node->peer[other].far != node->peer[member].far))
            continue;
        link[count] = link_ns(node, other);
        store[count++] = store_ns(node, other);
    }
    if (count == 0)
        return (struct norm){.exists = count > 0};
    return (struct norm){true, median_of(link, count), median_of(store, count)};
}

// health-2, health-4.
static enum gr_slowness find_lateness(const struct gr_node *node, uint16_t member)
{
    const struct gr_health *health = &node->peer[member].health;
    struct norm norm = norm_of(node, member, false);
    if (!norm.exists)
        norm = norm_of(node, member, true);
    int64_t strictness = health->slowness != GR_SLOW_NONE ? 2 : 1;
    int64_t link = strictness * link_ns(node, member), store = strictness * store_ns(node, member);
    bool is_link_late = link > link_floor_ns(health) + FACTOR * norm.link_ns;
    bool is_store_late = store > gr_span_ms(GR_STORE_FLOOR_MS).ns + FACTOR * norm.store_ns;
    if (!norm.exists || !(is_link_late || is_store_late))
        return GR_SLOW_NONE;
    // A slow disk can also delay the event loop.
    return is_store_late && (!is_link_late || store > 2 * link) ? GR_SLOW_DISK : GR_SLOW_LINK;
}

// health-3.
static bool shows_life(const struct gr_node *node, uint16_t member)
{
    const struct gr_peer *peer = &node->peer[member];
    return member == node->config.self || is_within(node, peer->alive, ALIVE_MS) ||
           is_within(node, peer->health.answered, ALIVE_MS);
}

static int64_t hold_ns(const struct gr_health *health)
{
    return gr_span_ms(HOLD_MS).ns << health->relapses;
}

static void demote(struct gr_node *node, struct gr_health *health)
{
    gr_probe(&node->probes, GR_PROBE_MEMBER_DEMOTED);
    health->relapses = is_within(node, health->returned, RELAPSE_MS)
                           ? (uint8_t)GR_MIN(health->relapses + 1, RELAPSES_MAX)
                           : 0;
    health->score.ns = hold_ns(health);
}

// health-3, health-4, health-5.
static void judge(struct gr_node *node, uint16_t member, int64_t elapsed_ns)
{
    struct gr_health *health = &node->peer[member].health;
    enum gr_slowness late = find_lateness(node, member);
    bool is_demoted = health->slowness != GR_SLOW_NONE;
    if (late == GR_SLOW_NONE) {
        health->score.ns = GR_MAX(health->score.ns - elapsed_ns / 2, 0);
    } else if (shows_life(node, member)) {
        int votes = health->store_votes + (late == GR_SLOW_DISK ? 1 : -1);
        health->store_votes = (int8_t)GR_MIN(GR_MAX(votes, -VOTES_MAX), VOTES_MAX);
        health->score.ns += elapsed_ns;
    }
    if (is_demoted && health->score.ns == 0) {
        is_demoted = false;
        health->returned = node->now;
        gr_health_suspect(node, member); // the next checks tell it
    } else if (is_demoted) {
        health->score.ns = GR_MIN(health->score.ns, hold_ns(health));
    } else if (health->score.ns >= gr_span_ms(DEMOTE_MS).ns) {
        is_demoted = true;
        demote(node, health);
    }
    health->slowness = !is_demoted               ? GR_SLOW_NONE
                       : health->store_votes > 0 ? GR_SLOW_DISK
                                                 : GR_SLOW_LINK;
    if (late != GR_SLOW_NONE && link_ns(node, member) > node->config.failover_timeout.ns)
        health->overdue_until = gr_instant_after(node->now, gr_span_ms(OVERDUE_MS));
    health->is_overdue = is_demoted && !gr_instant_reached(node->now, health->overdue_until);
    gr_assert(health->score.ns > 0 || !is_demoted);
    gr_assert(member != node->config.self || (!health->is_overdue && late != GR_SLOW_LINK));
}

static bool is_suspected(const struct gr_node *node, uint16_t member)
{
    const struct gr_health *health = &node->peer[member].health;
    return gr_node_peer_up(node, member) &&
           (health->score.ns > 0 || !gr_instant_reached(node->now, health->suspected_until));
}

// health-1.
static void send_checks(struct gr_node *node)
{
    uint16_t members = node->ring->member_count;
    int references[2] = {0};
    uint64_t late[REFERENCES];
    uint32_t late_count = 0;
    for (uint16_t member = 0; member < members && late_count < REFERENCES; member++)
        if (node->peer[member].health.score.ns > 0)
            late[late_count++] = node->ring->member[member].id;
    for (uint16_t i = 1; i < members; i++) {
        uint16_t member = (uint16_t)((node->config.self + i) % members);
        const struct gr_peer *peer = &node->peer[member];
        if (peer->up && (is_suspected(node, member) || references[peer->far]++ < REFERENCES))
            check(node, member, late, late_count);
    }
}

bool gr_health_timer(struct gr_node *node)
{
    int64_t elapsed_ns = GR_MIN(since_ns(node, node->health.round), 2 * gr_span_ms(ROUND_MS).ns);
    bool has_suspects = false, has_returned = false;
    for (uint16_t member = 0; member < node->ring->member_count; member++) {
        struct gr_health *health = &node->peer[member].health;
        bool was_overdue = health->is_overdue;
        if (member == node->config.self || is_measured(node, member))
            judge(node, member, elapsed_ns);
        has_returned |= was_overdue && !health->is_overdue;
        has_suspects |= is_suspected(node, member);
    }
    node->health.round = has_suspects ? node->now : (struct gr_instant){0};
    if (!has_suspects)
        return has_returned;
    send_checks(node);
    // A fixed interval could always meet a periodic pause in the same phase.
    int64_t round_ns = gr_span_ms(ROUND_MS).ns;
    int64_t ns = round_ns / 2 + (int64_t)gr_random_below(&node->random, (uint64_t)round_ns);
    gr_timer_set(&node->timers, &node->health.timer, (struct gr_instant){node->now.ns + ns});
    return has_returned;
}

// ---- what follows from it ----------------------------------------------------------------------

struct gr_span gr_health_grace(const struct gr_node *node, uint16_t member)
{
    int64_t late[2 * REFERENCES];
    int count = 0;
    for (uint16_t other = 0; other < node->ring->member_count && count < 2 * REFERENCES; other++) {
        const struct gr_health *health = &node->peer[other].health;
        int64_t peak_ns = recent_peak_ns(node, health);
        if (other != member && node->peer[other].far == node->peer[member].far &&
            is_within(node, health->peak_period, 2 * (int64_t)PEAK_MS))
            late[count++] = peak_ns > link_floor_ns(health) ? peak_ns : 0;
    }
    int64_t ns = count > 0 ? FACTOR * median_of(late, count) : 0;
    gr_assert(ns >= 0);
    return (struct gr_span){GR_MIN(ns, 2 * node->config.failover_timeout.ns)};
}

bool gr_health_is_backlogged(const struct gr_node *node, uint16_t member)
{
    const struct gr_health *health = &node->peer[member].health;
    return health->is_overdue && unanswered_ns(node, health) > node->config.failover_timeout.ns;
}

int gr_health_rank(const struct gr_node *node, uint16_t member)
{
    return gr_health_is_demoted(node, member) + 2 * !gr_health_is_awaited(node, member);
}

enum gr_slowness gr_node_slowness(const struct gr_node *node, uint16_t member)
{
    gr_assert(member < node->ring->member_count);
    return node->peer[member].health.slowness;
}

bool gr_node_is_demoted_by(const struct gr_node *node, uint16_t peer)
{
    gr_assert(peer < node->ring->member_count);
    return node->peer[peer].health.demotes_us;
}

bool gr_node_is_outperformed(const struct gr_node *node)
{
    uint16_t self = node->config.self;
    for (uint16_t m = 0; m < node->ring->member_count && gr_health_is_demoted(node, self); m++) {
        const struct gr_peer *peer = &node->peer[m];
        if (!peer->far && !peer->draining && gr_health_rank(node, m) == 0 &&
            !node->ring->member[m].out)
            return true;
    }
    return false;
}
