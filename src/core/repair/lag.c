// Measures the replication lag of each partition that this node owns.
//
// A replica is complete up to a time t if it has everything that any holder of the partition had at
// t. Its lag is now - t, on its own clock. Partition clocks say what has arrived, so coordinators,
// relays and lost messages need no rule. test/model/staleness.py is the executable specification.
//
//   lag-1  Every lag_interval this node polls all other owners and holders of its partitions for
//       their clocks. Once its own clock includes a peer's, dots behind gaps too, that peer is
//       confirmed up to the time of the poll. A partition is complete up to the earliest time of
//       its peers. A quorum would not do: a write can be acknowledged with one owner's vote.
//   lag-2  Flush watermarks have no dot, so a peer is confirmed only if it has the same ones.
//   lag-3  Polls count only when every member has reported under this ring what it holds, and a peer
//       answers only under the same ring. No holder can then be overlooked (transfer-6). If a member that
//       is down has not reported, polls serve only to end the marks of missed-2.
//   lag-4  A restart and a new ring make the lag unknown, and only later polls count. It is also
//       unknown before the first scrub, and until corruption is repaired, which restores what was
//       confirmed (damage-3). The host's clock must continue while the machine is suspended.
//   lag-5  A clock that is not included yet is kept, until it is or the peer has lost part of it.
//       After two intervals an anti-entropy exchange fetches what is missing, if this node has
//       served a bounded read. It waits for hints as a comparison does (compare-6). A new link
//       restarts the two intervals, because its hints have not begun to arrive.
//
//   POLL -equal hash, or included clock-> confirmed
//     '-other clock-> pending -included-> confirmed
//                       '-two intervals-> exchange
//
// Owns: one pair for each partition and peer, with at most one clock. Limits: a reply has at most
// INTERVALS_MAX intervals of clocks. The lag of a partition that does not fit keeps growing.
#include "core/repair/repair.h"

#include "base/hash.h"

enum {
    INTERVALS_MAX = 1 << 16,
    LOOKS = 4, // at pending clocks, per interval
};

// What this node knows of one peer's replica of one partition.
struct gr_lag_pair {
    uint16_t partition, peer;
    struct gr_instant confirmed; // 0: never
    struct gr_instant polled;    // when the pending clock was asked for; 0: there is none
    struct gr_instant fetched;   // when an exchange for it began, or the link changed
    struct gr_clock clock;       // owned
    uint64_t floor_hash;
};

static struct gr_lag *lag_of(const struct gr_node *node)
{
    return &node->repair->lag;
}

static bool is_tracked(const struct gr_node *node)
{
    return gr_holder_ring(node) != 0;
}

// ---- pairs -----------------------------------------------------------------------------------

static const struct gr_lag_pair *end_of(const struct gr_lag *lag)
{
    return lag->pair_count == 0 ? lag->pair : lag->pair + lag->pair_count;
}

static void drop_pending(struct gr_lag_pair *pair)
{
    gr_clock_deinit(&pair->clock);
    pair->polled = (struct gr_instant){0};
}

static void free_pairs(struct gr_lag *lag)
{
    for (uint32_t i = 0; i < lag->pair_count; i++)
        drop_pending(&lag->pair[i]);
    lag->pair = gr_hook_memory(lag->pair, 0);
    lag->pair_count = 0;
}

static bool is_peer(const struct gr_node *node, uint32_t partition, uint16_t member)
{
    return member != node->config.self &&
           (gr_ring_position(node->ring, partition, member) >= 0 ||
               (gr_holder_says(node, member, partition) && GR_RULE(node, LAG_OWNERS_ONLY)));
}

static uint32_t order_of(const struct gr_lag_pair *pair)
{
    return (uint32_t)pair->partition << 16 | pair->peer;
}

// Pairs are sorted by partition and peer. Those that remain keep their state.
static void update_pairs(struct gr_node *node)
{
    struct gr_lag *lag = lag_of(node);
    struct gr_lag_pair *pair = NULL;
    uint32_t count = 0, capacity = 0, old = 0;
    for (uint32_t i = 0; i < lag->partition_count; i++) {
        uint16_t p = lag->partition[i];
        for (uint16_t m = 0; m < node->ring->member_count && gr_holder_owns(node, p); m++) {
            if (!is_peer(node, p, m))
                continue;
            if (count == capacity) {
                capacity = 2 * capacity + lag->partition_count;
                pair = gr_hook_memory(pair, capacity * sizeof *pair);
            }
            pair[count] = (struct gr_lag_pair){.partition = p, .peer = m};
            while (old < lag->pair_count && order_of(&lag->pair[old]) < order_of(&pair[count]))
                old++;
            if (old < lag->pair_count && order_of(&lag->pair[old]) == order_of(&pair[count])) {
                pair[count] = lag->pair[old];
                lag->pair[old].clock = (struct gr_clock){0};
            }
            count++;
        }
    }
    free_pairs(lag);
    lag->pair = pair;
    lag->pair_count = count;
    lag->holders_changed = false;
}

// Under one ring, a node comes to have no other partitions than these.
static void list_partitions(struct gr_node *node)
{
    struct gr_lag *lag = lag_of(node);
    if (lag->partition != NULL)
        return;
    lag->partition = gr_hook_memory(NULL, node->ring->partitions * sizeof *lag->partition);
    lag->partition_count = 0;
    for (uint32_t p = 0; p < node->ring->partitions; p++)
        if (gr_holder_owns(node, p) || node->partition[p].held)
            lag->partition[lag->partition_count++] = (uint16_t)p;
    lag->holders_changed = true;
}

// ---- confirming ------------------------------------------------------------------------------

// lag-1, lag-2.
static bool includes(const struct gr_node *node, uint32_t partition, const struct gr_clock *clock,
    uint64_t floor_hash)
{
    const struct gr_partition *p = &node->partition[partition];
    if (floor_hash != 0 && floor_hash != p->floor_hash)
        return false;
    if (GR_RULE(node, LAG_OVER_GAPS))
        return gr_clock_includes(&p->clock, clock);
    bool all = true;
    for (const struct gr_clock_row *row = clock->row; row < clock->row + clock->count; row++) {
        uint32_t count = row->interval_count;
        struct gr_dot last = {row->actor, count > 0 ? row->interval[count - 1].last : row->base};
        all &= gr_clock_has(&p->clock, &last);
    }
    return all;
}

static void confirm(const struct gr_node *node, struct gr_lag_pair *pair, struct gr_instant polled)
{
    gr_assert(polled.ns <= node->now.ns);
    if (!GR_RULE(node, LAG_FROM_REPLY))
        polled = node->now;
    pair->confirmed.ns = GR_MAX(pair->confirmed.ns, polled.ns);
    if (pair->polled.ns <= polled.ns)
        drop_pending(pair);
}

static void look_at_pending(const struct gr_node *node, struct gr_lag_pair *pair)
{
    if (pair->polled.ns != 0 && includes(node, pair->partition, &pair->clock, pair->floor_hash))
        confirm(node, pair, pair->polled);
}

// lag-1, lag-4.
static void advance(struct gr_node *node)
{
    const struct gr_lag *lag = lag_of(node);
    const struct gr_lag_pair *pair = lag->pair, *end = end_of(lag);
    for (uint32_t i = 0; i < lag->partition_count; i++) {
        struct gr_partition *p = &node->partition[lag->partition[i]];
        int64_t earliest = lag->polled.ns, latest = 0, reachable = earliest;
        for (; pair != end && pair->partition == lag->partition[i]; pair++) {
            earliest = GR_MIN(earliest, pair->confirmed.ns);
            latest = GR_MAX(latest, pair->confirmed.ns);
            if (gr_health_is_awaited(node, pair->peer))
                reachable = GR_MIN(reachable, pair->confirmed.ns);
        }
        p->caught_up.ns = GR_MAX(p->caught_up.ns, reachable); // missed-2
        int64_t complete = GR_RULE(node, LAG_QUORUM) ? earliest : latest;
        if (complete > lag->since.ns && gr_holder_owns(node, lag->partition[i]))
            p->complete.ns = GR_MAX(p->complete.ns, complete);
    }
    gr_assert(pair == end);
}

// lag-5.
static void take_clock(struct gr_node *node, struct gr_lag_pair *pair, struct gr_instant polled,
    const struct gr_clock *clock, uint64_t floor_hash)
{
    look_at_pending(node, pair);
    if (includes(node, pair->partition, clock, floor_hash)) {
        confirm(node, pair, polled);
        return;
    }
    if (pair->polled.ns != 0 && pair->floor_hash == floor_hash &&
        gr_clock_includes(clock, &pair->clock))
        return;
    gr_probe(&node->probes, GR_PROBE_LAG_PENDING);
    drop_pending(pair);
    pair->polled = polled;
    pair->clock = gr_clock_copy(clock);
    pair->floor_hash = floor_hash;
}

static void on_polled(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    const struct gr_msg_polled *answer = &message->polled;
    struct gr_lag *lag = lag_of(node);
    if (message->id == 0 || message->id > (uint64_t)lag->polled.ns)
        return;
    struct gr_instant polled = {(int64_t)message->id};
    if (!GR_RULE(node, LAG_LATE_REPLY))
        polled = lag->polled;
    uint32_t at = 0;
    for (struct gr_lag_pair *pair = lag->pair; pair != end_of(lag); pair++) {
        if (pair->peer != peer)
            continue;
        while (at < answer->partition_count && answer->partition_list[at] < pair->partition)
            at++;
        if (answer->is_equal)
            confirm(node, pair, polled);
        else if (at < answer->partition_count && answer->partition_list[at] == pair->partition)
            take_clock(node, pair, polled, &answer->clock_list[at], answer->floor_hash_list[at]);
    }
    advance(node);
}

// ---- polling ---------------------------------------------------------------------------------

static uint64_t hash_of(struct gr_node *node, uint16_t partition)
{
    return gr_hash64(gr_bytes(&partition, sizeof partition), gr_board_hash(node, partition));
}

// The id of a poll is its time, so a reply counts however late it arrives.
static void poll_peers(struct gr_node *node)
{
    struct gr_lag *lag = lag_of(node);
    list_partitions(node);
    if (lag->holders_changed)
        update_pairs(node);
    uint16_t members = node->ring->member_count;
    uint64_t *hash = gr_arena_take_zero(&node->scratch, members * sizeof *hash);
    bool *shares = gr_arena_take_zero(&node->scratch, members * sizeof *shares);
    for (const struct gr_lag_pair *pair = lag->pair; pair != end_of(lag); pair++) {
        hash[pair->peer] += hash_of(node, pair->partition);
        shares[pair->peer] = true;
    }
    lag->polled = node->now;
    node->missed.since.ns -= node->missed.since.ns == node->now.ns; // this poll follows it
    for (uint16_t m = 0; m < members; m++) {
        if (!shares[m])
            continue;
        struct gr_message poll = {.type = GR_MSG_POLL,
            .id = (uint64_t)node->now.ns,
            .poll = {.ring = node->ring_digest, .hash = hash[m]}};
        (void)gr_node_send(node, m, &poll);
    }
}

static uint32_t intervals_of(const struct gr_clock *clock)
{
    uint32_t count = clock->count;
    for (uint32_t i = 0; i < clock->count; i++)
        count += clock->row[i].interval_count;
    return count;
}

// The reply lists the partitions that it vouches for. A corrupt one has forgotten its clock.
static void answer_poll(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    struct gr_lag *lag = lag_of(node);
    if (message->poll.ring != node->ring_digest) // lag-3
        return;
    list_partitions(node);
    uint16_t *partition = gr_arena_array(&node->scratch, uint16_t, lag->partition_count);
    uint32_t count = 0;
    uint64_t hash = 0;
    for (uint32_t i = 0; i < lag->partition_count; i++) {
        uint16_t p = lag->partition[i];
        if (gr_ring_position(node->ring, p, peer) < 0 || node->partition[p].damage != NULL ||
            node->partition[p].dropping || (!node->partition[p].held && !gr_holder_owns(node, p)))
            continue;
        partition[count++] = p;
        hash += hash_of(node, p);
    }
    struct gr_message reply = {
        .type = GR_MSG_POLLED, .id = message->id, .polled.is_equal = hash == message->poll.hash};
    count = reply.polled.is_equal ? 0 : count;
    struct gr_clock *clock = gr_arena_array(&node->scratch, struct gr_clock, count);
    uint64_t *floor_hash = gr_arena_array(&node->scratch, uint64_t, count);
    uint32_t kept = 0, room = INTERVALS_MAX + count * node->ring->n;
    for (uint32_t i = 0; i < count; i++) {
        const struct gr_partition *p = &node->partition[partition[i]];
        uint32_t size = intervals_of(&p->clock);
        if (size > room)
            continue;
        room -= size;
        partition[kept] = partition[i];
        floor_hash[kept] = p->floor_hash;
        clock[kept++] = p->clock;
    }
    reply.polled.partition_list = partition;
    reply.polled.clock_list = clock;
    reply.polled.floor_hash_list = floor_hash;
    reply.polled.partition_count = kept;
    (void)gr_node_send(node, peer, &reply);
}

void gr_lag_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    if (message->type == GR_MSG_POLL)
        answer_poll(node, peer, message);
    else
        on_polled(node, peer, message);
}

// ---- fetching (lag-5) ------------------------------------------------------------------------

static bool is_overdue(const struct gr_node *node, const struct gr_lag_pair *pair)
{
    int64_t since = GR_MAX(pair->polled.ns, pair->fetched.ns);
    return pair->polled.ns != 0 && node->now.ns - since >= 2 * node->config.lag_interval.ns &&
           node->serves_bounded && node->peer[pair->peer].up &&
           node->partition[pair->partition].held && gr_holder_ready(node, pair->partition);
}

static bool next_exchange(struct gr_node *node, uint16_t *ret_peer, uint32_t *ret_partition)
{
    struct gr_lag *lag = lag_of(node);
    bool waits = false;
    for (uint32_t i = 0; i < lag->pair_count && lag->overdue && node->store == GR_OK; i++) {
        lag->next = (lag->next + 1) % lag->pair_count;
        struct gr_lag_pair *pair = &lag->pair[lag->next];
        if (!is_overdue(node, pair))
            continue;
        if (gr_exchange_of(node, pair->partition) != NULL || !gr_flow_has_slot(node, pair->peer)) {
            waits = true;
            continue;
        }
        if (!gr_flow_may_start(node, pair->peer, pair->partition))
            return false; // Most pairs have the same class. The next search continues from here.
        look_at_pending(node, pair);
        if (pair->polled.ns == 0)
            continue;
        pair->fetched = node->now;
        gr_probe(&node->probes, GR_PROBE_LAG_FETCHED);
        *ret_peer = pair->peer;
        *ret_partition = pair->partition;
        return true;
    }
    lag->overdue = waits;
    return false;
}

// ---- events ----------------------------------------------------------------------------------

void gr_lag_timer(struct gr_node *node)
{
    struct gr_lag *lag = lag_of(node);
    struct gr_span interval = node->config.lag_interval, rest = {interval.ns / LOOKS};
    if (!is_tracked(node))
        return;
    bool is_any_overdue = false;
    for (struct gr_lag_pair *pair = lag->pair; pair != end_of(lag); pair++) {
        look_at_pending(node, pair);
        is_any_overdue |= is_overdue(node, pair);
    }
    lag->waited.ns = is_any_overdue ? lag->waited.ns + rest.ns : 0;
    lag->overdue = is_any_overdue && !gr_compare_awaits_hints(node, lag->waited);
    if (lag->overdue && node->config.exchange_interval.ns > 0)
        gr_schedule_at(node, node->now);
    int unreported = gr_holder_unreported(node); // lag-3
    if (gr_instant_reached(node->now, lag->poll_at) &&
        (unreported < 0 || node->peer[unreported].is_down)) {
        if (unreported >= 0)
            lag->since = node->now;
        lag->poll_at = gr_instant_after(node->now, interval);
        poll_peers(node);
    }
    advance(node);
    gr_timer_set(&node->timers, &lag->timer, gr_instant_after(node->now, rest));
}

void gr_lag_soon(struct gr_node *node)
{
    struct gr_lag *lag = lag_of(node);
    struct gr_instant at = {GR_MAX(node->now.ns, lag->hurry_at.ns)};
    if (at.ns >= lag->poll_at.ns)
        return;
    lag->hurry_at = gr_instant_after(at, (struct gr_span){node->config.lag_interval.ns / 2});
    lag->poll_at = at;
    if (at.ns < lag->timer.at.ns)
        gr_timer_set(&node->timers, &lag->timer, at);
}

void gr_lag_on_link(struct gr_node *node, uint16_t peer)
{
    struct gr_lag *lag = lag_of(node);
    for (struct gr_lag_pair *pair = lag->pair; pair != end_of(lag); pair++)
        if (pair->peer == peer)
            pair->fetched = node->now;
    // Owners that begin with the same partitions would refuse each other (serve-4).
    if (node->serves_bounded)
        lag->next = (uint32_t)gr_random_below(&node->random, (uint64_t)lag->pair_count + 1);
}

void gr_lag_on_holds(struct gr_node *node)
{
    lag_of(node)->holders_changed = true;
}

void gr_lag_restart(struct gr_node *node)
{
    struct gr_lag *lag = lag_of(node);
    free_pairs(lag);
    lag->partition = gr_hook_memory(lag->partition, 0);
    lag->partition_count = 0;
    lag->polled = lag->poll_at = (struct gr_instant){0};
    for (uint32_t p = 0; p < node->ring->partitions; p++)
        node->partition[p].complete = (struct gr_instant){0};
    lag->since = node->now;
    gr_missed_mark(node);
    lag->timer.kind = GR_TIMER_LAG;
    if (is_tracked(node))
        gr_timer_set(&node->timers, &lag->timer, node->now);
}

void gr_lag_init(struct gr_node *node)
{
    gr_lag_restart(node);
    gr_schedule_add_source(node, next_exchange);
}

void gr_lag_deinit(struct gr_node *node)
{
    struct gr_lag *lag = lag_of(node);
    gr_timer_stop(&node->timers, &lag->timer);
    free_pairs(lag);
    gr_hook_memory(lag->partition, 0);
}

// ---- looking ---------------------------------------------------------------------------------

// The peer that has been confirmed least recently. This node if it cannot vouch for its own replica.
static uint16_t awaited_for(const struct gr_node *node, uint32_t partition)
{
    const struct gr_lag *lag = lag_of(node);
    const struct gr_lag_pair *worst = NULL;
    int unreported = gr_holder_unreported(node);
    if (unreported >= 0)
        return (uint16_t)unreported;
    for (const struct gr_lag_pair *pair = lag->pair; pair != end_of(lag); pair++)
        if (pair->partition == partition &&
            (worst == NULL || pair->confirmed.ns < worst->confirmed.ns))
            worst = pair;
    return worst != NULL && gr_replica_is_sound(node, partition) ? worst->peer : node->config.self;
}

struct gr_lag_view gr_node_lag(const struct gr_node *node, struct gr_instant now)
{
    struct gr_lag_view view = {.tracked = is_tracked(node), .awaits = GR_AWAITS_NOBODY};
    int64_t worst = INT64_MAX;
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        if (!gr_holder_owns(node, p))
            continue;
        struct gr_instant complete = gr_node_complete(node, p);
        view.known += complete.ns != 0;
        view.unknown += complete.ns == 0;
        if (complete.ns != 0)
            view.lag.ns = GR_MAX(view.lag.ns, now.ns - complete.ns);
        view.partition = complete.ns < worst ? p : view.partition;
        worst = GR_MIN(worst, complete.ns);
    }
    if (view.tracked && (view.unknown > 0 || view.lag.ns > 2 * node->config.lag_interval.ns))
        view.awaits = awaited_for(node, view.partition);
    return view;
}

struct gr_instant gr_node_complete(const struct gr_node *node, uint32_t partition)
{
    return gr_replica_complete(node, partition);
}
