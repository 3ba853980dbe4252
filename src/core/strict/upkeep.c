// Starts the terms that no command asks for, and takes the events that concern all partitions.
//
//   upkeep-1  A node starts a term if it owns a partition without a state, if the voters in its row are not the
//       owners, if its row has had pending writes for PENDING_MS, or if the partition refuses or restarts. It must reach
//       all owners, and for a first state all members.
//   upkeep-2  Each owner waits STAGGER_MS longer than the one before, because one term is enough.
//   upkeep-3  A former owner keeps its replica, and so stays in the cluster, while its row names it as a voter.
//
// Owns: the timer of node->strict. Limits: TERMS_MAX such terms at a time.
#include "core/strict/term.h"

enum { TERMS_MAX = 64, LOOK_MS = 200, STAGGER_MS = 1000, RETRY_MS = 1000, PENDING_MS = 10000 };

static bool is_voter(const struct gr_node *node, const struct gr_voter_row *row)
{
    const struct gr_voter_id *own =
        gr_strict_state_find(&row->state, node->ring->member[node->config.self].id);
    return own != NULL && own->row == row->id;
}

// upkeep-1. The partition's voters have yet to follow the ring, as far as this node is concerned.
static bool needs_voters(const struct gr_node *node, uint32_t partition)
{
    const struct gr_ring *ring = node->ring;
    const struct gr_voter_row *row = &node->strict->partition[partition].row;
    const struct gr_strict_state *state = &row->state;
    if (state->ring > ring->version)
        return false;
    if (!gr_holder_owns(node, partition))
        return is_voter(node, row);
    if (state->sequence == 0)
        return gr_node_uses_terms(node) || gr_patterns_horizon(&node->patterns) > 0 ||
               gr_patterns_have(&node->patterns, GR_PATTERN_CLOSED, NULL);
    bool differs = !is_voter(node, row) || state->is_restarting || state->next.count > 0 ||
                   state->voters.count != ring->n;
    for (uint8_t i = 0; i < ring->n && !differs; i++)
        differs = gr_strict_state_find(
                      state, ring->member[gr_ring_owners(ring, partition)[i]].id) == NULL;
    return differs;
}

bool gr_upkeep_needs_member(const struct gr_node *node, uint32_t partition)
{
    return node->strict != NULL && !node->strict->partition[partition].is_refusing &&
           is_voter(node, &node->strict->partition[partition].row);
}

uint32_t gr_upkeep_count_changes(const struct gr_node *node)
{
    uint32_t count = 0;
    for (uint32_t p = 0; node->strict != NULL && p < node->ring->partitions; p++)
        count += needs_voters(node, p);
    return count;
}

bool gr_upkeep_owners_hold(const struct gr_node *node, uint32_t partition)
{
    for (uint8_t i = 0; i < node->ring->n; i++)
        if (!gr_holder_says(node, gr_ring_owners(node->ring, partition)[i], partition))
            return false;
    return true;
}

static bool reaches_owners(const struct gr_node *node, uint32_t partition)
{
    bool is_first =
        node->ring->before == NULL && node->strict->partition[partition].row.state.sequence == 0;
    for (uint16_t m = 0; m < node->ring->member_count && is_first; m++)
        if (!gr_restart_has_left(node, m, partition) && !gr_reach_is_reachable(node, m))
            return false;
    for (uint8_t i = 0; i < node->ring->n; i++)
        if (!gr_reach_is_reachable(node, gr_ring_owners(node->ring, partition)[i]))
            return false;
    return true;
}

// upkeep-1, upkeep-2. True: the partition must be looked at again.
static bool look_at(struct gr_node *node, uint32_t partition)
{
    struct gr_strict_partition *at = &node->strict->partition[partition];
    if (at->is_corrupt && node->store == GR_OK)
        gr_voter_forget(node, partition);
    bool has_pending = at->row.state.pending_count > 0;
    bool is_stuck = has_pending && node->now.ns - at->accepted.ns >= gr_span_ms(PENDING_MS).ns;
    if (!is_stuck && !at->is_refusing && !needs_voters(node, partition)) {
        at->due.ns = 0;
        return has_pending;
    }
    const struct gr_strict_state *state = &at->row.state;
    bool only_follows = !is_stuck && !at->is_refusing &&
                        (state->sequence > 0 || !node->partition[partition].held) &&
                        !state->is_restarting && state->next.count == 0;
    if (only_follows && !gr_upkeep_owners_hold(node, partition)) { // term-7
        at->due.ns = 0;
        return true;
    }
    int position = gr_ring_position(node->ring, partition, node->config.self);
    if (at->due.ns == 0)
        at->due = gr_instant_after(
            node->now, gr_span_ms((int64_t)STAGGER_MS * (position < 0 ? node->ring->n : position)));
    if (!gr_instant_reached(node->now, at->due) || node->strict->upkeep_terms >= TERMS_MAX ||
        node->store != GR_OK || node->config.service == GR_SERVICE_DRAINING ||
        !reaches_owners(node, partition))
        return true;
    if (at->term != NULL) {
        gr_term_step_down(node, at->term); // A new epoch collects new promises.
        return true;
    }
    at->due = gr_instant_after(
        node->now, gr_span_ms(RETRY_MS + (int64_t)gr_random_below(&node->random, RETRY_MS)));
    (void)gr_term_begin(node, partition, &(struct gr_candidacy){.use = GR_USE_STRICT}, true);
    return true;
}

// coordinator-3. No request waits for these elections.
void gr_upkeep_bid_timer(struct gr_node *node)
{
    bool is_able =
        node->config.service == GR_SERVICE_READY && node->store == GR_OK && !node->low_space;
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        struct gr_coordination *own = &node->partition[p].coordination;
        if (!own->wants_bid)
            continue;
        own->wants_bid = false;
        struct gr_preference list = gr_holder_list(node, p);
        struct gr_candidacy candidacy = {.use = GR_USE_ORDINARY,
            .avoided = gr_election_avoided(node, &list),
            .is_preferred = own->is_preferred};
        const struct gr_strict_partition *at = gr_strict_of(node, p);
        if (is_able && at->term == NULL &&
            gr_election_is_fit(node, p, GR_USE_ORDINARY, gr_strict_state_settled(&at->row.state)))
            (void)gr_term_begin(node, p, &candidacy, false);
    }
}

void gr_upkeep_timer(struct gr_node *node)
{
    bool has_more = !node->begun;
    if (!has_more) {
        for (uint32_t p = 0; p < node->ring->partitions; p++)
            has_more |= look_at(node, p);
        gr_closing_look(node);
    }
    if (has_more)
        gr_upkeep_wake(node, LOOK_MS);
    if (node->strict->exchanges > 0)
        gr_node_call_for(node, GR_TIMER_SCHEDULE);
}

void gr_upkeep_soon(struct gr_node *node)
{
    if (gr_node_uses_terms(node))
        (void)gr_strict_of(node, 0);
    if (node->strict != NULL)
        gr_upkeep_wake(node, 0);
}

// election-2. A term of strict keys has not waited for commands under claims.
void gr_upkeep_on_switchover(struct gr_node *node)
{
    node->switched_at.ns = GR_MAX(node->now.ns, 1);
    gr_upkeep_soon(node);
    for (uint32_t p = 0; p < node->ring->partitions; p++)
        if (node->strict->partition[p].term != NULL)
            gr_term_step_down(node, node->strict->partition[p].term);
}

bool gr_upkeep_next_exchange(struct gr_node *node,
    bool (*may_start)(struct gr_node *node, uint16_t peer, uint32_t partition), uint16_t *ret_peer,
    uint32_t *ret_partition)
{
    struct gr_strict *strict = node->strict;
    for (uint32_t p = 0; strict != NULL && strict->exchanges > 0 && p < node->ring->partitions;
        p++) {
        struct gr_strict_partition *at = &strict->partition[p];
        if (!at->wants_exchange)
            continue;
        bool is_possible =
            node->store == GR_OK && node->peer[at->source].up && gr_holder_ready(node, p);
        if (is_possible && !may_start(node, at->source, p))
            continue;
        at->wants_exchange = false;
        strict->exchanges--;
        *ret_peer = at->source;
        *ret_partition = p;
        if (is_possible)
            return true;
    }
    return false;
}

// ---- events ------------------------------------------------------------------------------------

// voter-3.
void gr_upkeep_on_old_copy(struct gr_node *node)
{
    for (uint32_t p = 0; node->strict != NULL && p < node->ring->partitions; p++)
        gr_voter_forget(node, p);
    gr_upkeep_soon(node);
}

void gr_upkeep_on_loss(struct gr_node *node)
{
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        if (node->partition[p].has_lost_records &&
            gr_patterns_have(&node->patterns, GR_PATTERN_STRICT, NULL)) {
            gr_voter_forget(node, p);
            gr_upkeep_soon(node);
        }
        node->partition[p].has_lost_records = false;
    }
}

// restart-3.
static void accept_loss(struct gr_node *node)
{
    for (uint32_t p = 0; node->strict != NULL && p < node->ring->partitions; p++) {
        struct gr_strict_partition *at = &node->strict->partition[p];
        if (at->is_refusing && !at->accepts_loss)
            at->due.ns = 0;
        at->accepts_loss = at->is_refusing;
    }
    gr_upkeep_soon(node);
}

void gr_upkeep_on_accept_loss(struct gr_node *node)
{
    struct gr_ballot ballot = {.kind = GR_BALLOT_ACCEPT_LOSS};
    for (uint16_t m = 0; m < node->ring->member_count; m++)
        if (m != node->config.self)
            (void)gr_node_send(
                node, m, &(struct gr_message){.type = GR_MSG_BALLOT, .ballot.request = &ballot});
    accept_loss(node);
}

void gr_upkeep_on_ballot(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    if (message->ballot.request->kind == GR_BALLOT_ACCEPT_LOSS)
        accept_loss(node);
    else if (message->ballot.partition < node->ring->partitions)
        gr_term_on_ballot(node, peer, message);
}

void gr_strict_deinit(struct gr_node *node)
{
    if (node->strict == NULL)
        return;
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        const struct gr_strict_partition *at = &node->strict->partition[p];
        if (at->term != NULL)
            gr_term_end(node, at->term, GR_ERR_NOT_COORDINATOR);
        if (at->site_term != NULL)
            gr_term_end(node, at->site_term, GR_ERR_NOT_COORDINATOR);
    }
    gr_voter_deinit(node);
}
