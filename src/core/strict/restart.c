// Creates the first state of a partition, and a new one after the old one is lost.
//
//   restart-1  A partition refuses if all members have promised and no state has a majority, or if a replica has
//       a write beyond that state. It also refuses if no replica has all settled writes and exchanges cannot help.
//   restart-2  A first state is created only if every member has promised, and none has a state or knows an
//       agreed dot. No pattern may ever have been strict, no store salvaged and no row corrupt. Numbers would otherwise be used
//       twice. All members get that state, so that they remember it if the owners lose their disks.
//       A member that is decommissioned and stopped does not count, unless a surviving voter still names it as one.
//   restart-3  A refusing partition restarts by itself if no pattern is strict, or if every store is in memory.
//       Otherwise the operator must accept the loss.
//       All replicas must first have the same writes.
//   restart-4  The new state keeps the pending writes that the replicas lack. Its last number is above every
//       known number, and by the time also above those of lost stores. This node's clock closes the gaps, and exchanges spread that.
//   restart-5  The gaps are closed only when the new state is chosen. A rival's state can have lower numbers, and its
//       writes would count as deleted.
//   restart-6  The state is marked until all replicas have closed the gaps, and serves no command meanwhile. Any owner
//       that adopts it continues the restart, without the operator.
//
// Owns: nothing.
#include "core/strict/term.h"

// Release 0.5.0 counted 2^24 numbers per second. Rounding that up also exceeds its random part.
enum { NUMBERS_PER_MS = (1 << 24) / 1000 + 1, GAP_BITS = 32, RANDOM_SHIFT = 16 };

bool gr_restart_is_automatic(const struct gr_node *node)
{
    return node->config.is_volatile || !gr_patterns_have(&node->patterns, GR_PATTERN_STRICT, NULL);
}

// restart-2. A former owner drops its replica only when it is no voter any more (upkeep-3).
bool gr_restart_has_left(const struct gr_node *node, uint16_t member, uint32_t partition)
{
    const struct gr_member *about = &node->ring->member[member];
    return about->gone ||
           (about->out && member != node->config.self && !gr_reach_is_reachable(node, member) &&
               node->holding[member].ring == node->ring_digest &&
               !gr_holder_says(node, member, partition));
}

void gr_restart_set_refusing(struct gr_node *node, uint32_t partition, bool is_refusing)
{
    struct gr_strict_partition *at = gr_strict_of(node, partition);
    at->accepts_loss &= is_refusing;
    if (at->is_refusing == is_refusing)
        return;
    at->is_refusing = is_refusing;
    node->stats.strict_refusing += is_refusing ? 1 : -1U;
    gr_upkeep_wake(node, 0);
    if (is_refusing && !gr_restart_is_automatic(node))
        gr_node_emit(node,
            &(struct gr_effect){.type = GR_EFFECT_LOG,
                .partition = partition,
                .text =
                    "strict keys and conditional commands are refused, because a majority of the voters' "
                    "disks or all copies of a write are lost"});
}

bool gr_node_is_refusing(const struct gr_node *node, uint32_t partition)
{
    gr_assert(partition < node->ring->partitions);
    return node->strict != NULL && node->strict->partition[partition].is_refusing;
}

bool gr_node_lacks_voters(const struct gr_node *node)
{
    for (uint32_t p = 0; node->strict != NULL && p < node->ring->partitions; p++)
        if (node->strict->partition[p].row.state.sequence == 0 && gr_holder_owns(node, p))
            return true;
    return false;
}

// The member whose writes differ from this node's and that has the most of them, or -1.
static int find_source(const struct gr_node *node, struct gr_term *term)
{
    uint64_t own = gr_elector_of(node, term, node->config.self)->vote.replica.digest;
    int best = -1;
    for (uint16_t m = 0; m < term->elector_count; m++) {
        const struct gr_replica_summary *replica = &term->elector[m].vote.replica;
        if (replica->exists && replica->digest != own &&
            (best < 0 || replica->base > term->elector[best].vote.replica.base))
            best = m;
    }
    return best;
}

bool gr_restart_want_exchange(struct gr_node *node, struct gr_term *term)
{
    struct gr_strict_partition *at = gr_strict_of(node, term->partition);
    int source = find_source(node, term);
    if (source < 0 || !gr_holder_has(node, term->partition))
        return source >= 0;
    node->strict->exchanges += !at->wants_exchange;
    at->wants_exchange = true;
    at->source = (uint16_t)source;
    gr_unverified_hurry(node, term->partition);
    gr_node_call_for(node, GR_TIMER_SCHEDULE);
    return true;
}

// Every member that may have data of the partition has answered, and none expects more.
static bool are_replicas_final(const struct gr_node *node, struct gr_term *term)
{
    for (uint16_t m = 0; m < node->ring->member_count; m++) {
        const struct gr_elector *elector = gr_elector_of(node, term, m);
        bool matters = elector->is_asked ||
                       (!node->ring->member[m].gone && gr_holder_says(node, m, term->partition));
        if (matters && !gr_restart_has_left(node, m, term->partition) &&
            (!elector->has_answered || elector->has_refused || elector->vote.replica.is_lacking))
            return false;
    }
    return true;
}

// restart-1.
bool gr_restart_are_lost(const struct gr_node *node, struct gr_term *term, uint64_t settled)
{
    struct gr_replica_summary own = gr_elector_of(node, term, node->config.self)->vote.replica;
    return own.exists && own.base < settled && are_replicas_final(node, term) &&
           find_source(node, term) < 0;
}

uint64_t gr_restart_highest(const struct gr_term *term)
{
    uint64_t highest = 0;
    for (uint16_t m = 0; m < term->elector_count; m++)
        if (term->elector[m].has_promised)
            highest = GR_MAX(highest, term->elector[m].vote.replica.highest);
    return highest;
}

// restart-3.
static bool may_restart(struct gr_node *node, const struct gr_term *term)
{
    bool is_volatile = true;
    for (uint16_t m = 0; m < term->elector_count; m++)
        is_volatile &= !term->elector[m].has_promised || term->elector[m].vote.is_volatile;
    return is_volatile || !gr_patterns_have(&node->patterns, GR_PATTERN_STRICT, NULL) ||
           gr_strict_of(node, term->partition)->accepts_loss ||
           !GR_RULE(node, STRICT_RESTARTS_UNASKED);
}

// restart-4.
static void close_gaps(
    struct gr_node *node, const struct gr_term *term, const struct gr_strict_state *state)
{
    struct gr_partition *p = &node->partition[term->partition];
    uint64_t first = 1;
    for (uint32_t i = 0; i <= state->pending_count; i++) {
        uint64_t end = i < state->pending_count ? state->pending[i].number : state->last + 1;
        if (first < end)
            gr_clock_add_interval(&p->clock, GR_STRICT_ACTOR, (struct gr_interval){first, end - 1});
        first = end + 1;
    }
    p->hashed = false;
    p->doubtful = true; // absence-1
    gr_leftover_moved(p, GR_STRICT_ACTOR);
    const struct gr_clock_row *row = gr_clock_row(&p->clock, GR_STRICT_ACTOR);
    struct gr_store_write write = gr_holder_row(node, term->partition, &row, row != NULL);
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_WRITE, .write = &write});
}

// restart-4. The time is above the numbers that lost stores may have used, because it advances faster than writes do.
// The result is ahead of the time only if the known numbers are, and then by at most nine minutes more. A later restart
// that knows less could otherwise choose lower numbers, which the contexts of remaining records and hints would cover.
// The time or the random part separates two restarts from the same remains.
static uint64_t unused_number(const struct gr_node *node, const struct gr_term *term)
{
    uint64_t known = GR_MAX(term->state.last, gr_restart_highest(term));
    uint64_t by_time = (uint64_t)GR_MIN(node->wall.ms, (int64_t)UINT32_MAX * 1000) * NUMBERS_PER_MS;
    if (by_time > known)
        return by_time;
    return known + (UINT64_C(1) << GAP_BITS) + ((term->id & UINT16_MAX) << RANDOM_SHIFT);
}

// restart-4.
static void skip_numbers(struct gr_node *node, struct gr_term *term)
{
    struct gr_strict_state *state = &term->state;
    struct gr_strict_write *pending = (struct gr_strict_write *)state->pending;
    uint32_t kept = 0;
    for (uint32_t i = 0; i < state->pending_count; i++)
        if (!gr_clock_has(&node->partition[term->partition].clock,
                &(struct gr_dot){GR_STRICT_ACTOR, pending[i].number}))
            pending[kept++] = pending[i];
    state->pending_count = kept;
    state->last = unused_number(node, term);
    if (gr_node_uses_terms(node)) // commits-4: records may be lost
        state->forgotten = GR_MAX(state->forgotten, gr_node_hybrid(node, 0));
    state->is_restarting = true;
    term->has_gaps = true;
}

// restart-5.
bool gr_restart_finish(struct gr_node *node, struct gr_term *term, struct gr_strict_state state)
{
    term->has_gaps = false;
    if (node->store != GR_OK || !gr_holder_owns(node, term->partition) ||
        !gr_election_is_fit(node, term->partition, GR_USE_STRICT, 0))
        return false;
    close_gaps(node, term, &state);
    return true;
}

// restart-3.
static bool is_ready(struct gr_node *node, struct gr_term *term)
{
    return node->store == GR_OK && !gr_restart_want_exchange(node, term) &&
           are_replicas_final(node, term) && gr_holder_owns(node, term->partition) &&
           gr_election_is_fit(node, term->partition, GR_USE_STRICT, 0);
}

// restart-6. The last number is in a gap.
enum gr_err gr_restart_continue(struct gr_node *node, struct gr_term *term)
{
    if (!is_ready(node, term))
        return GR_ERR_NOT_COORDINATOR;
    term->has_gaps = term->state.is_restarting =
        gr_elector_of(node, term, node->config.self)->vote.replica.highest < term->state.last;
    return GR_OK;
}

enum gr_err gr_restart_make_state(struct gr_node *node, struct gr_term *term)
{
    struct gr_strict_state *state = &term->state;
    struct gr_voter_set owners;
    if (!gr_electors_owners(node, term, &owners) || state->ring > node->ring->version)
        return GR_ERR_STRICT_QUORUM;
    bool is_first = state->sequence == 0 && gr_patterns_horizon(&node->patterns) == 0 &&
                    gr_restart_highest(term) == 0 &&
                    term->epoch.number < GR_EPOCH_SALVAGED; // restart-2
    if (!is_first) {
        gr_restart_set_refusing(node, term->partition, true);
        if (!may_restart(node, term))
            return GR_ERR_STRICT_LOST;
        if (!is_ready(node, term))
            return GR_ERR_NOT_COORDINATOR;
        skip_numbers(node, term);
        gr_node_emit(node,
            &(struct gr_effect){.type = GR_EFFECT_LOG,
                .partition = term->partition,
                .text =
                    "a majority of the voters or an agreed write was lost; conditional commands are served again, from the remaining copies"});
    }
    state->voters = owners;
    state->next.count = 0;
    state->ring = node->ring->version;
    return GR_OK;
}
