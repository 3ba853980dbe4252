// Comparing, round by round: which partitions need more than a
// look (§4.7).
//
// Most of the time replicas are equal, and the cheapest proof of it is one number: a hash over the
// clocks of all partitions that two nodes share. Where it differs, writes are usually on their way,
// so the difference is given time; then the peer is asked whether its clock has seen what ours had
// seen when we looked. Only where it has not, an exchange begins. Each node asks in its own
// direction: what the peer has and we have not is the peer's to ask.
//
//   compare-1  A probe that finds equal clocks costs a few dozen bytes each way, and nothing else.
//   compare-2  A partition that was not passed over in this run, or is damaged, covers nothing
//       (scrub-1, damage-1).
//   compare-3  Each peer has its own round, so none waits for another peer's grace period.
//   compare-4  Known work does not wait. After a new link, a new ring or a report of held partitions,
//       the pause before the round and its grace period are PAUSE_MS_MIN. The same holds after a round
//       that has left partitions open. The pause doubles with each round that makes no progress, up
//       to exchange_interval.
//   compare-5  While a horizon waits for it (horizon-5) a round is begun at once, and has HURRY_MS
//       at most: a member that restarts every ten seconds begins another view each time.
//   compare-6  A round waits while this node sends or receives hints, for at most HINT_INTERVALS exchange
//       intervals. Exchanges would deliver the same writes again, and read whole leaves to find them.
//
//   rest -timer-> PROBE -PROBED-> grace -timer-> COVER -COVERED-> ... -> work: exchanges -> rest
//     ^------- equal ------'                        '-- all covered --> rest
//
// Source: §4.7. Owns: clock copies of PARTITIONS_MAX partitions per peer. Bounds: those,
// COPIES_BYTES_MAX bytes of them, COVER_MAX in one message.
#include "core/repair/repair.h"

#include "base/hash.h"

enum { PARTITIONS_MAX = 1024, COPIES_BYTES_MAX = 8 << 20, COVER_MAX = 256, HURRY_MS = 1000 };
enum { PAUSE_MS_MIN = 100, HINT_INTERVALS = 3 };

// ---- hashes --------------------------------------------------------------------------------

// The hashes of all partitions that both have, in order, in scratch memory.
static uint32_t shared_hashes(
    struct gr_node *node, uint16_t peer, uint64_t **ret_hash, uint16_t **ret_partition)
{
    uint64_t *hash = gr_arena_array(&node->scratch, uint64_t, node->ring->partitions);
    uint16_t *partition = gr_arena_array(&node->scratch, uint16_t, node->ring->partitions);
    uint32_t count = 0;
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        if (!gr_holder_shares(node, peer, p))
            continue;
        partition[count] = (uint16_t)p;
        hash[count++] = gr_board_hash(node, p);
    }
    *ret_hash = hash;
    *ret_partition = partition;
    return count;
}

// ---- the round -----------------------------------------------------------------------------

static void forget(struct gr_compare *round)
{
    gr_assert(round->at <= round->count && round->kept <= round->count);
    for (uint32_t i = 0; i < round->count; i++)
        gr_clock_deinit(&round->clock[i]);
    gr_hook_memory(round->clock, 0);
    gr_hook_memory(round->partition, 0);
    round->clock = NULL;
    round->partition = NULL;
    round->count = round->at = round->kept = round->asked = round->waited_ms = 0;
}

static struct gr_compare *round_of(const struct gr_node *node, uint16_t peer)
{
    return &node->repair->partner[peer]->round;
}

static void wait(struct gr_node *node, struct gr_compare *round, enum gr_compare_state state,
    struct gr_span span)
{
    round->state = state;
    gr_timer_set(&node->timers, &round->timer, gr_instant_after(node->now, span));
}

// compare-5. Not if an owner is away: it would wait for him all the same.
static int64_t hurry(const struct gr_node *node, struct gr_span span)
{
    bool hurries = gr_horizon_waits(node);
    for (uint16_t m = 0; m < node->ring->member_count && hurries; m++)
        hurries = node->ring->member[m].out || m == node->config.self || node->peer[m].up;
    return hurries ? GR_MIN(span.ns, gr_span_ms(HURRY_MS).ns) : span.ns;
}

// compare-4, compare-5.
static struct gr_span shortened(
    const struct gr_node *node, const struct gr_compare *round, struct gr_span span)
{
    int64_t ns = hurry(node, span);
    bool is_hurried = round->pause.ns > 0;
    return (struct gr_span){is_hurried ? GR_MIN(ns, round->pause.ns) : ns};
}

static void set_behind(struct gr_node *node, struct gr_compare *round, uint32_t behind)
{
    gr_assert(node->stats.behind >= round->behind);
    node->stats.behind += behind - round->behind;
    round->behind = behind;
}

// compare-4.
static void rest(struct gr_node *node, struct gr_compare *round)
{
    gr_assert(node->config.exchange_interval.ns > 0 && node->peer[round->peer].up);
    forget(round);
    if (round->repeats ||
        (round->open > 0 && (round->was_open == 0 || round->open < round->was_open)))
        round->pause = gr_span_ms(PAUSE_MS_MIN);
    else if (round->open == 0 || (round->pause.ns *= 2) >= node->config.exchange_interval.ns)
        round->pause.ns = 0;
    // Progress is measured against the best round, so a number that only fluctuates is none.
    bool restarts = round->repeats || round->was_open == 0;
    round->was_open = restarts ? round->open : GR_MIN(round->was_open, round->open);
    int64_t ns = shortened(node, round, node->config.exchange_interval).ns;
    // Nodes that start together do not ask together.
    ns = ns / 2 + (int64_t)gr_random_below(&node->random, (uint64_t)ns + 1);
    if (round->pause.ns == 0) // the interval includes the grace period
        ns = GR_MAX(ns - (node->now.ns - round->began.ns), 0);
    wait(node, round, GR_COMPARE_REST, (struct gr_span){ns});
}

static void probe(struct gr_node *node, struct gr_compare *round)
{
    gr_assert(round->state == GR_COMPARE_REST);
    gr_assert(round->count == 0);
    uint64_t *hash;
    uint16_t *partition;
    round->began = node->now;
    round->repeats = false;
    round->open = shared_hashes(node, round->peer, &hash, &partition);
    if (round->open == 0) {
        set_behind(node, round, 0);
        rest(node, round);
        return;
    }
    struct gr_message message = {.type = GR_MSG_PROBE,
        .id = round->id = gr_node_id(node),
        .probe = {.pruning = {.view = node->horizon.view, .done = node->horizon.done},
            .hash = gr_hash64(gr_bytes(hash, round->open * sizeof *hash), 0)}};
    (void)gr_node_send(node, round->peer, &message);
    wait(node, round, GR_COMPARE_PROBE, node->config.write_timeout);
}

// Asks about the next partitions, or goes on to those that are behind.
static void cover(struct gr_node *node, struct gr_compare *round)
{
    gr_assert(round->state == GR_COMPARE_GRACE || round->state == GR_COMPARE_COVER);
    gr_assert(round->kept <= round->at && round->at <= round->count);
    round->asked = GR_MIN(round->count - round->at, (uint32_t)COVER_MAX);
    if (round->asked == 0) {
        set_behind(node, round, round->kept);
        if (round->kept == 0) {
            gr_probe(&node->probes, GR_PROBE_COVER_ALL);
            rest(node, round);
            return;
        }
        round->state = GR_COMPARE_WORK;
        round->at = 0;
        gr_timer_stop(&node->timers, &round->timer);
        gr_schedule_at(node, node->now);
        return;
    }
    struct gr_message message = {.type = GR_MSG_COVER,
        .id = round->id,
        .cover = {.pruning = {.view = round->view, .done = round->done},
            .partition_list = round->partition + round->at,
            .partition_count = round->asked,
            .clock_list = round->clock + round->at}};
    (void)gr_node_send(node, round->peer, &message);
    wait(node, round, GR_COMPARE_COVER, node->config.write_timeout);
}

// WORK: takes a partition that is behind and whose exchange may start.
static bool take_behind(struct gr_node *node, struct gr_compare *round, uint32_t *ret_partition)
{
    gr_assert(round->at < round->kept && round->kept <= round->count);
    for (uint32_t i = round->at; i < round->kept; i++) {
        if (!gr_flow_may_start(node, round->peer, round->partition[i]))
            continue;
        *ret_partition = round->partition[i];
        round->partition[i] = round->partition[round->at++];
        if (round->at == round->kept)
            rest(node, round);
        return true;
    }
    return false;
}

bool gr_compare_next(struct gr_node *node, uint16_t *ret_peer, uint32_t *ret_partition)
{
    uint16_t members = node->ring->member_count;
    for (uint16_t i = 1; i <= members; i++) {
        struct gr_compare *round =
            round_of(node, (uint16_t)((node->repair->compared + i) % members));
        if (round->state == GR_COMPARE_WORK && gr_flow_has_slot(node, round->peer) &&
            take_behind(node, round, ret_partition)) {
            *ret_peer = node->repair->compared = round->peer;
            return true;
        }
    }
    return false;
}

void gr_compare_on_exchange(struct gr_node *node, const struct gr_exchange *x, enum gr_err err)
{
    struct gr_compare *round = round_of(node, x->peer);
    const struct gr_pair *pair = gr_board_pair(node, x->partition, x->peer);
    if (err == GR_OK && round->behind > 0 && pair != NULL && pair->there == GR_REPAIR_BEHIND)
        set_behind(node, round, round->behind - 1);
}

// compare-6. A few hints are not worth the wait.
bool gr_compare_awaits_hints(const struct gr_node *node, struct gr_span waited)
{
    bool has_hints = node->now.ns < node->hints_arrive_until.ns;
    for (uint32_t i = 0; i < node->owed_count; i++) {
        const struct gr_owed *owed = node->owed[i];
        has_hints |= owed->count > node->config.index_page_rows / 16 && owed->place >= 0 &&
                     gr_node_peer_up(node, (uint16_t)owed->place);
    }
    return has_hints && node->stats.damaged == 0 &&
           waited.ns < HINT_INTERVALS * node->config.exchange_interval.ns;
}

void gr_compare_timer(struct gr_node *node, struct gr_compare *round)
{
    gr_assert(round->state != GR_COMPARE_WORK);
    bool is_idle = round->state == GR_COMPARE_REST || round->state == GR_COMPARE_GRACE;
    if (is_idle && gr_compare_awaits_hints(node, gr_span_ms(round->waited_ms))) {
        round->waited_ms += PAUSE_MS_MIN;
        wait(node, round, round->state, gr_span_ms(PAUSE_MS_MIN));
    } else if (round->state == GR_COMPARE_REST)
        probe(node, round);
    else if (round->state == GR_COMPARE_GRACE)
        cover(node, round);
    else
        rest(node, round); // no answer: the next round asks again
}

void gr_compare_hurry(struct gr_node *node, uint16_t peer)
{
    struct gr_compare *round = round_of(node, peer);
    if (node->config.exchange_interval.ns == 0 || !node->peer[peer].up)
        return;
    round->pause = gr_span_ms(PAUSE_MS_MIN);
    round->repeats = true;
    round->was_open = 0;
    struct gr_span span = shortened(node, round, node->config.exchange_interval);
    bool is_idle = round->state == GR_COMPARE_REST || round->state == GR_COMPARE_GRACE;
    if (is_idle && (round->timer.place == 0 || node->now.ns + span.ns < round->timer.at.ns))
        wait(node, round, round->state, span);
}

void gr_compare_soon(struct gr_node *node)
{
    for (uint16_t m = 0; m < node->ring->member_count; m++) {
        gr_compare_hurry(node, m);
        struct gr_compare *round = round_of(node, m);
        if (round->state == GR_COMPARE_REST && round->timer.place != 0)
            gr_timer_set(&node->timers, &round->timer, node->now);
    }
}

void gr_compare_on_writable(struct gr_node *node)
{
    gr_board_forget(node);
    for (uint16_t m = 0; m < node->ring->member_count; m++) {
        round_of(node, m)->is_peer_outdated = true;
        gr_compare_hurry(node, m);
    }
}

void gr_compare_stop(struct gr_node *node, uint16_t peer)
{
    struct gr_compare *round = round_of(node, peer);
    forget(round);
    set_behind(node, round, 0);
    round->state = GR_COMPARE_REST;
    gr_timer_stop(&node->timers, &round->timer);
}

void gr_compare_on_link(struct gr_node *node, uint16_t peer)
{
    gr_compare_stop(node, peer);
    gr_compare_hurry(node, peer);
}

void gr_compare_on_ring(struct gr_node *node)
{
    for (uint16_t m = 0; m < node->ring->member_count; m++)
        gr_compare_on_link(node, m);
}

static size_t bytes_of(const struct gr_clock *clock)
{
    size_t bytes = clock->count * sizeof *clock->row;
    for (uint32_t i = 0; i < clock->count; i++)
        bytes += clock->row[i].interval_count * sizeof *clock->row[i].interval;
    return bytes;
}

static void equal(
    struct gr_node *node, uint32_t partition, uint16_t peer, struct gr_pruning pruning)
{
    gr_board_equal(node, partition, peer);
    gr_horizon_met(node, partition, peer, pruning.view, pruning.done);
}

// Of the partitions shared here, those that the peer named with another hash move to the front.
// What it did not name it does not share: it goes by another ring, or by what others told it.
static uint32_t take_hashes(struct gr_node *node, struct gr_compare *round,
    const struct gr_message *message, uint64_t *hash, uint16_t *partition, uint32_t count)
{
    uint32_t kept = 0, at = 0;
    for (uint32_t i = 0; i < count; i++) {
        gr_assert(i == 0 || partition[i - 1] < partition[i]);
        while (at < message->probed.partition_count &&
               message->probed.partition_list[at] < partition[i])
            at++;
        if (at == message->probed.partition_count ||
            message->probed.partition_list[at] != partition[i])
            continue;
        uint64_t theirs = message->probed.hash_list[at];
        if (theirs == hash[i]) {
            equal(node, partition[i], round->peer, message->probed.pruning);
            round->open--;
            continue;
        }
        gr_board_differs(node, partition[i], round->peer, theirs);
        partition[kept++] = partition[i];
    }
    return kept;
}

// The peer's hashes: copies the clocks of the partitions that differ, as they are now.
static void on_probed(
    struct gr_node *node, struct gr_compare *round, const struct gr_message *message)
{
    gr_assert(round->state == GR_COMPARE_PROBE);
    uint64_t *hash;
    uint16_t *partition;
    uint32_t count = shared_hashes(node, round->peer, &hash, &partition);
    round->open = count;
    gr_flow_on_answer(node, round->peer, round->began);
    if (message->probed.partition_count == 0)
        gr_probe(&node->probes, GR_PROBE_PROBE_EQUAL);
    for (uint32_t i = 0; i < count && message->probed.partition_count == 0; i++)
        equal(node, partition[i], round->peer, message->probed.pruning);
    if (message->probed.partition_count == 0) {
        round->open = 0;
        set_behind(node, round, 0);
        rest(node, round);
        return;
    }
    count = take_hashes(node, round, message, hash, partition, count);
    uint32_t max = GR_MIN(count, (uint32_t)PARTITIONS_MAX);
    gr_assert(round->count == 0 && round->clock == NULL);
    round->view = node->horizon.view; // of the moment of the copies
    round->done = node->horizon.done;
    round->partition = gr_hook_memory(NULL, max * sizeof *round->partition);
    round->clock = gr_hook_memory(NULL, max * sizeof *round->clock);
    size_t bytes = 0;
    // Not always from the first on: with more differences than fit, all get their turn.
    uint32_t from = count > 0 ? (uint32_t)gr_random_below(&node->random, count) : 0;
    for (uint32_t i = 0; i < count && round->count < max && bytes < COPIES_BYTES_MAX; i++) {
        uint32_t at = (from + i) % count;
        if (!gr_holder_ready(node, partition[at]))
            continue;
        round->partition[round->count] = partition[at];
        round->clock[round->count] = gr_clock_copy(&node->partition[partition[at]].clock);
        bytes += bytes_of(&round->clock[round->count++]);
    }
    if (count == 0)
        set_behind(node, round, 0);
    if (round->count == 0)
        rest(node, round);
    else
        wait(node, round, GR_COMPARE_GRACE, shortened(node, round, node->config.exchange_grace));
}

// Of the partitions asked about, those that the peer names are behind: they move to the front.
static void on_covered(
    struct gr_node *node, struct gr_compare *round, const struct gr_message *message)
{
    gr_assert(round->state == GR_COMPARE_COVER);
    gr_assert(round->at + round->asked <= round->count);
    for (uint32_t i = 0; i < round->asked; i++, round->at++) {
        bool behind = false;
        for (uint32_t k = 0; k < message->covered.partition_count && !behind; k++)
            behind = message->covered.partition_list[k] == round->partition[round->at];
        gr_board_there(node, round->partition[round->at], round->peer, !behind);
        // What is owed is asked of everyone who has not given it, whoever is behind.
        uint16_t partition = round->partition[round->at];
        bool is_owed = gr_damage_wants(node, partition, round->peer);
        // A new owner fetches the partition itself, and copying is cheaper than offering.
        bool fetches = round->pause.ns > 0 && !gr_holder_says(node, round->peer, partition);
        round->open -= !behind && !is_owed;
        if (is_owed || (behind && !fetches))
            round->partition[round->kept++] = partition;
    }
    cover(node, round);
}

// ---- the side that is asked ------------------------------------------------------------------

static void answer_probe(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    uint64_t *hash;
    uint16_t *partition;
    uint32_t count = shared_hashes(node, peer, &hash, &partition);
    bool same = gr_hash64(gr_bytes(hash, count * sizeof *hash), 0) == message->probe.hash;
    uint64_t done = gr_horizon_shut(node, message->probe.pruning.view, message->probe.pruning.done);
    round_of(node, peer)->is_peer_outdated = false;
    for (uint32_t i = 0; i < count && same; i++)
        equal(node, partition[i], peer, message->probe.pruning);
    struct gr_message probed = {.type = GR_MSG_PROBED,
        .id = message->id,
        .probed = {.pruning = {.view = node->horizon.view, .done = done},
            .partition_list = partition,
            .partition_count = same ? 0 : count,
            .hash_list = hash}};
    (void)gr_node_send(node, peer, &probed);
}

// What this node has seen of it, it has for good, and it answers for it (leave-3).
static bool answers_for(const struct gr_node *node, uint32_t partition)
{
    return gr_holder_owns(node, partition) && node->partition[partition].held &&
           node->partition[partition].damage == NULL && node->store == GR_OK;
}

static void on_stored(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    gr_assert(op->kind == GR_KEYOP_COVERED && op->index < node->ring->partitions);
    gr_assert(durable);       // for good
    (void)err, (void)durable; // it has no write of its own that could fail
    uint16_t partition = (uint16_t)op->index;
    struct gr_message covered = {.type = GR_MSG_COVERED,
        .id = op->peer_call,
        .covered = {
            .partition_list = &partition, .partition_count = answers_for(node, partition) ? 0 : 1}};
    (void)gr_node_send(node, op->peer, &covered);
}

static const struct gr_keyop_to to_peer = {.stored = on_stored};

// What covers one partition is said once it is durable.
static void answer_durably(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    gr_assert(message->cover.partition_count == 1);
    struct gr_keyop *op = gr_keyop_new(node, GR_KEYOP_COVERED, &(struct gr_key){.slot = 0}, 0);
    if (op == NULL)
        return; // it is asked again
    node->memory += op->arena.bytes;
    op->to = &to_peer;
    op->peer = peer;
    op->peer_call = message->id;
    op->index = message->cover.partition_list[0];
    op->durable = true;
    op->write_number = node->writes;
    gr_keyop_wait(node, op);
}

static void answer_cover(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    const struct gr_msg_cover *cover = &message->cover;
    uint16_t *behind = gr_arena_array(&node->scratch, uint16_t, cover->partition_count);
    uint32_t count = 0;
    bool one = cover->partition_count == 1; // for good only one at a time is answered
    for (uint32_t i = 0; i < cover->partition_count; i++) {
        uint16_t p = cover->partition_list[i];
        bool covers = p < node->ring->partitions && gr_holder_ready(node, p) &&
                      (!cover->must_hold || (one && answers_for(node, p))) &&
                      gr_clock_includes(&node->partition[p].clock, &cover->clock_list[i]);
        if (!covers)
            behind[count++] = p;
        if (p >= node->ring->partitions || !gr_holder_has(node, p))
            continue;
        bool lacks =
            !covers && !gr_clock_includes(&node->partition[p].clock, &cover->clock_list[i]);
        if (lacks && gr_unverified(node, p))
            node->partition[p].is_behind = true;
        if (lacks || (gr_holder_ready(node, p) && !round_of(node, peer)->is_peer_outdated))
            gr_board_here(node, p, peer, covers,
                gr_clock_hash(&cover->clock_list[i]) + node->partition[p].floor_hash);
        if (covers)
            gr_horizon_met(node, p, peer, cover->pruning.view, cover->pruning.done);
    }
    if (cover->must_hold && one && count == 0) {
        answer_durably(node, peer, message);
        return;
    }
    struct gr_message covered = {.type = GR_MSG_COVERED,
        .id = message->id,
        .covered = {.partition_list = behind, .partition_count = count}};
    (void)gr_node_send(node, peer, &covered);
}

void gr_compare_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    struct gr_compare *round = round_of(node, peer);
    bool mine = message->id == round->id;
    if (message->type == GR_MSG_PROBE)
        answer_probe(node, peer, message);
    else if (message->type == GR_MSG_COVER)
        answer_cover(node, peer, message);
    else if (message->type == GR_MSG_PROBED && mine && round->state == GR_COMPARE_PROBE)
        on_probed(node, round, message);
    else if (message->type == GR_MSG_COVERED && mine && round->state == GR_COMPARE_COVER)
        on_covered(node, round, message);
}
