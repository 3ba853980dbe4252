// A term: this node has its writes chosen, and confirms its reads, until another node takes over.
//
// There are no leases and no heartbeats. A term without commands sends nothing and does not end.
//
//   term-1  The term first has the adopted state chosen under its own epoch, and settles that state's pending writes.
//   term-2  One round is in flight at a time, and waiting writes share the next. A round that fails ends the term.
//       The outcome of its writes is then unknown.
//   term-3  A reply waits for a round that began after its read, and until the writes that it has made or can have
//       seen are settled. A round without a new state touches no disk.
//   term-4  Commands read only this node's replica. It must have all settled writes and the horizon of the
//       patterns, and must be verified. That is checked at every read, because corruption resets clocks.
//   term-5  A settled write leaves the state with the next proposal, or after TRIM_MS.
//   term-6  The coordinator yields if it cannot serve, or to a bid once its term is old enough. It takes no new
//       commands, and ends the term when those that have begun and their locks have ended.
//   term-7  The voters follow the ring in two proposals: old and new together, then the new alone. The ids come
//       from the promises of all new owners under that ring, because a node can leave and return with a new row. The
//       voters never follow an older ring. A former voter is sent the final state only after it is chosen.
//   term-8  After this node may have missed an election (missed-1), it confirms its epoch before it proposes.
//       Its commands can then still be refused.
//   term-9  The term ends if no write settles for two times write_timeout. While it reaches a majority it waits PATIENCE
//       timeouts, which are longer for wide writes (wide_write-3).
//
//   POLLS -> PREPARES -> RECOVERS -> SERVES -> ended
//
// Owns: the terms. Limits: one for each partition.
#include "core/strict/term.h"
#include "core/data/draft.h"

enum {
    TRIM_MS = 2000,
    TRIM_AT_ONCE_BYTES = 16 << 10,
    PREFERRED_AFTER_MS = 10000,
    YIELD_LOOK_MS = 2,
    PATIENCE = 5,
    UPKEEP_PAUSE_MS = 5
};

static void start_wait(struct gr_list *list, struct gr_strict_wait *wait)
{
    wait->list = list;
    gr_list_append(list, &wait->link);
}

static const struct gr_strict_wait *wait_of(const struct gr_list_node *link)
{
    return GR_CONTAINER(link, const struct gr_strict_wait, link);
}

// ---- beginning and end -------------------------------------------------------------------------

struct gr_term *gr_term_begin(
    struct gr_node *node, uint32_t partition, const struct gr_candidacy *candidacy, bool is_upkeep)
{
    struct gr_strict_partition *at = gr_strict_of(node, partition);
    gr_assert(at->term == NULL);
    struct gr_term *term = at->term = gr_hook_memory(NULL, sizeof *term);
    *term = (struct gr_term){.timer.kind = GR_TIMER_TERM,
        .id = gr_strict_new_id(node),
        .partition = partition,
        .candidacy = *candidacy,
        .is_upkeep = is_upkeep};
    node->strict->upkeep_terms += is_upkeep;
    gr_term_wake(node, term, 0);
    return term;
}

static void end_upkeep(struct gr_node *node, struct gr_term *term)
{
    if (!term->is_upkeep)
        return;
    term->is_upkeep = false;
    node->strict->upkeep_terms--;
    gr_upkeep_wake(node, UPKEEP_PAUSE_MS);
}

// term-2.
void gr_term_end(struct gr_node *node, struct gr_term *term, enum gr_err err)
{
    gr_strict_of(node, term->partition)->term = NULL;
    end_upkeep(node, term);
    gr_timer_stop(&node->timers, &term->timer);
    while (node->sink != NULL && term->writers.first != NULL) {
        bool is_proposed = wait_of(term->writers.first)->last <= term->state.last &&
                           GR_RULE(node, STRICT_PROPOSAL_REPEATED);
        gr_strict_wait_end(node, &term->writers, is_proposed ? GR_ERR_STRICT_UNKNOWN : err);
    }
    while (node->sink != NULL && term->readers.first != NULL)
        gr_strict_wait_end(node, &term->readers, err);
    while (node->sink != NULL && term->entering.first != NULL)
        gr_strict_wait_end(node, &term->entering, err);
    gr_delivery_abandon(node, term);
    gr_arena_deinit(&term->arena);
    gr_hook_memory(term->elector, 0);
    gr_hook_memory(term, 0);
}

// term-1.
static void adopt(struct gr_node *node, struct gr_term *term)
{
    struct gr_strict_state *state = &term->state;
    for (uint32_t i = 0; i < state->pending_count && GR_RULE(node, STRICT_PENDING_DROPPED); i++)
        gr_delivery_add(node, term, &state->pending[i], false, NULL);
    term->last = state->last;
    term->chosen = term->settled = gr_strict_state_settled(state);
    state->pending = NULL;
    state->pending_count = 0;
    state->epoch = term->epoch;
    state->sequence = 0;
    gr_arena_deinit(&term->arena);
    term->began = node->now;
    node->stats.strict_epochs++;
}

// ---- yielding (term-6) -------------------------------------------------------------------------

// term-4.
static bool is_fit(struct gr_node *node, const struct gr_term *term)
{
    const struct gr_voter_row *row = &gr_strict_of(node, term->partition)->row;
    return gr_election_is_fit(node, term->partition, term->settled) &&
           term->damages == node->partition[term->partition].damages &&
           gr_epoch_compare(row->promised, term->epoch) <= 0 && !term->is_opposed;
}

static void yield(struct gr_node *node, struct gr_term *term, uint16_t successor)
{
    if (term->yields && term->successor != node->config.self)
        return;
    if (!term->yields)
        term->yields_until.ns = node->now.ns + node->config.write_timeout.ns / 2;
    term->yields = true;
    term->successor = successor;
    gr_term_wake(node, term, 0);
}

void gr_term_step_down(struct gr_node *node, struct gr_term *term)
{
    if (term->stage == GR_TERM_SERVES && !term->is_upkeep)
        yield(node, term, node->config.self);
}

static bool has_commands(const struct gr_node *node, const struct gr_term *term)
{
    return term->readers.count + term->writers.count + term->entering.count > 0 ||
           node->partition[term->partition].coordination.strict_locks > 0;
}

// The status of the answer to a poll.
static enum gr_err judge_bid(
    struct gr_node *node, struct gr_term *term, uint16_t peer, enum gr_bid bid)
{
    if (term == NULL || term->stage == GR_TERM_POLLS)
        return GR_OK;
    if (term->stage != GR_TERM_SERVES || term->is_upkeep)
        return term->is_upkeep ? GR_ERR_KEY_LOCKED : GR_ERR_NOT_COORDINATOR;
    int64_t age_ns = node->now.ns - term->began.ns;
    bool is_able = is_fit(node, term) && node->config.service == GR_SERVICE_READY &&
                   node->store == GR_OK && !node->low_space;
    if (!is_able || term->yields ||
        (bid == GR_BID_NEEDED && age_ns >= node->config.failover_timeout.ns) ||
        (bid == GR_BID_PREFERRED && age_ns >= gr_span_ms(PREFERRED_AFTER_MS).ns))
        yield(node, term, peer);
    if (!term->yields || term->successor != peer)
        return GR_ERR_NOT_COORDINATOR;
    if (has_commands(node, term) || term->writes.count > 0)
        return GR_ERR_KEY_LOCKED;
    gr_term_end(node, term, GR_ERR_NOT_COORDINATOR);
    return GR_OK;
}

static void send_vote(struct gr_node *node, uint16_t member, const struct gr_message *vote)
{
    struct gr_message message = *vote;
    (void)gr_node_send(node, member, &message);
}

void gr_term_on_ballot(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    const struct gr_ballot *ballot = message->ballot.request;
    struct gr_term *term = gr_strict_of(node, message->ballot.partition)->term;
    enum gr_err status =
        ballot->kind == GR_BALLOT_POLL ? judge_bid(node, term, peer, ballot->bid) : GR_OK;
    gr_voter_vote(node, peer, message, status, send_vote);
}

// ---- rounds ------------------------------------------------------------------------------------

static bool has_accepted(const struct gr_node *node, const struct gr_term *term, uint16_t member,
    const struct gr_voter_id *voter)
{
    (void)node;
    return term->elector[member].round == term->round &&
           term->elector[member].vote.row == voter->row;
}

static bool may_accept(const struct gr_node *node, const struct gr_term *term, uint16_t member,
    const struct gr_voter_id *voter)
{
    const struct gr_elector *elector = &term->elector[member];
    return elector->round == term->round
               ? has_accepted(node, term, member, voter)
               : gr_reach_is_reachable(node, member) && !elector->has_refused;
}

static void send_round(struct gr_node *node, struct gr_term *term, bool is_repeated)
{
    struct gr_strict_state state = term->proposes ? gr_delivery_state(node, term) : term->state;
    struct gr_ballot ballot = {.kind = term->proposes ? GR_BALLOT_PROPOSE : GR_BALLOT_CONFIRM,
        .epoch = term->epoch,
        .state = term->proposes ? &state : NULL};
    for (uint16_t m = 0; m < node->ring->member_count; m++) {
        if (gr_strict_state_find(&state, node->ring->member[m].id) == NULL ||
            gr_elector_of(node, term, m)->round == term->round)
            continue;
        term->elector[m].has_refused = false;
        gr_elector_ask(node, term, m, term->round, &ballot);
        if (is_repeated && m != node->config.self)
            gr_reach_suspect(node, m);
    }
    int64_t pause_ns =
        GR_MAX(gr_span_ms(GR_STRICT_RESEND_MS).ns, node->now.ns - term->round_began.ns);
    term->resend_at.ns = node->now.ns + GR_MIN(pause_ns, node->config.write_timeout.ns / 4);
}

static bool is_same_set(const struct gr_voter_set *a, const struct gr_voter_set *b)
{
    uint8_t shared = 0;
    for (uint8_t i = 0; i < a->count; i++)
        for (uint8_t k = 0; k < b->count; k++)
            shared +=
                a->voter[i].member == b->voter[k].member && a->voter[i].row == b->voter[k].row;
    return shared == a->count && shared == b->count;
}

// term-7. The present state is chosen. True: it has new voters.
static bool change_voters(struct gr_node *node, struct gr_term *term)
{
    struct gr_strict_state *state = &term->state;
    struct gr_voter_set owners;
    if (state->next.count > 0) {
        state->voters = state->next;
        state->next.count = 0;
        return true;
    }
    if (term->ring != node->ring_digest)
        return false;
    if (state->ring > node->ring->version || !gr_electors_owners(node, term, &owners) ||
        is_same_set(&state->voters, &owners))
        return false;
    state->next = owners;
    state->ring = node->ring->version;
    return true;
}

// term-5.
static bool trims(struct gr_node *node, struct gr_term *term)
{
    if (term->trimmed == term->settled || term->writes.count > 0 || term->yields)
        return false;
    struct gr_instant at = gr_instant_after(term->advanced, gr_span_ms(TRIM_MS));
    if (term->is_upkeep || term->proposed_weight > TRIM_AT_ONCE_BYTES ||
        gr_instant_reached(node->now, at))
        return true;
    gr_strict_wake_at(node, &term->timer, at.ns);
    return false;
}

static bool is_reachable(const struct gr_node *node, const struct gr_term *term, uint16_t member,
    const struct gr_voter_id *voter)
{
    (void)term, (void)voter;
    return gr_reach_is_reachable(node, member);
}

// term-8.
static bool is_in_doubt(const struct gr_node *node, struct gr_term *term)
{
    return (term->confirmed_marks != node->missed.marks ||
            !gr_electors_have_majority(node, term, &term->state, is_reachable));
}

// Begins a round if one is needed.
static void begin_round(struct gr_node *node, struct gr_term *term)
{
    struct gr_strict_state *state = &term->state;
    bool has_writes = term->last > state->last;
    bool is_doubtful = has_writes && is_in_doubt(node, term);
    term->proposes =
        state->sequence == 0 ||
        (!is_doubtful && (change_voters(node, term) || has_writes || trims(node, term)));
    if (!term->proposes && !has_writes &&
        (term->readers.last == NULL || wait_of(term->readers.last)->round <= term->rounds))
        return;
    if (term->proposes) {
        state->sequence++;
        state->last = term->last;
        term->trimmed = term->settled;
        term->proposed_weight = term->weight;
    }
    term->round = gr_node_id(node);
    term->rounds++;
    term->round_began = node->now;
    term->round_marks = node->missed.marks;
    send_round(node, term, false);
}

// term-2.
static enum gr_err watch_round(struct gr_node *node, struct gr_term *term)
{
    if (gr_electors_have_majority(node, term, &term->state, has_accepted)) {
        node->stats.strict_writes +=
            term->stage == GR_TERM_SERVES ? term->state.last - term->chosen : 0;
        term->round = 0;
        term->rounds_done = term->rounds;
        term->confirmed_marks = term->round_marks;
        term->chosen = term->state.last;
        return GR_OK;
    }
    if (node->now.ns - term->round_began.ns >= node->config.write_timeout.ns + term->work.ns ||
        !gr_electors_have_majority(node, term, &term->state, may_accept))
        return term->is_opposed ? GR_ERR_NOT_COORDINATOR : GR_ERR_STRICT_QUORUM;
    if (gr_instant_reached(node->now, term->resend_at))
        send_round(node, term, true);
    return GR_OK;
}

// term-7. The state is chosen, and has no pending writes.
static void tell_others(struct gr_node *node, struct gr_term *term)
{
    struct gr_ballot ballot = {
        .kind = GR_BALLOT_PROPOSE, .epoch = term->epoch, .state = &term->state};
    for (uint16_t m = 0; m < term->elector_count; m++) {
        struct gr_elector *elector = &term->elector[m];
        bool cares = elector->has_state || m == node->config.self;
        if (!elector->has_promised || !cares || elector->is_told ||
            gr_strict_state_find(&term->state, node->ring->member[m].id) != NULL)
            continue;
        elector->is_told = true;
        gr_elector_ask(node, term, m, 0, &ballot);
    }
}

// ---- leading -----------------------------------------------------------------------------------

// term-3.
static void reply(struct gr_node *node, struct gr_term *term, struct gr_list *waits)
{
    while (waits->first != NULL && wait_of(waits->first)->round <= term->rounds_done &&
           wait_of(waits->first)->last <= term->settled)
        gr_strict_wait_end(node, waits, GR_OK);
}

// term-1.
static void begin_serving(struct gr_node *node, struct gr_term *term)
{
    term->stage = GR_TERM_SERVES;
    term->began = node->now;
    term->damages = node->partition[term->partition].damages;
    gr_restart_set_refusing(node, term->partition, false);
}

struct gr_span gr_term_patience(const struct gr_node *node, const struct gr_term *term)
{
    return (struct gr_span){PATIENCE * (node->config.write_timeout.ns + term->work.ns)};
}

// term-9.
static bool is_stuck(const struct gr_node *node, struct gr_term *term)
{
    int64_t waited_ns = node->now.ns - term->advanced.ns;
    return waited_ns >= 2 * node->config.write_timeout.ns &&
           (waited_ns >= gr_term_patience(node, term).ns ||
               !gr_electors_have_majority(node, term, &term->state, is_reachable));
}

static enum gr_err lead(struct gr_node *node, struct gr_term *term)
{
    enum gr_err err = term->round != 0 ? watch_round(node, term) : GR_OK;
    if (err != GR_OK)
        return err;
    if (term->has_gaps && term->rounds_done > 0 &&
        !gr_restart_finish(node, term, gr_delivery_state(node, term)))
        return GR_ERR_NOT_COORDINATOR;
    gr_delivery_go_on(node, term);
    reply(node, term, &term->writers);
    reply(node, term, &term->readers);
    gr_delivery_retire(node, term);
    if (term->stage == GR_TERM_RECOVERS && term->rounds_done > 0 && term->writes.count == 0) {
        if (term->state.is_restarting) // restart-6
            return GR_ERR_NOT_COORDINATOR;
        begin_serving(node, term);
    }
    for (uint32_t left = term->entering.count;
        term->stage == GR_TERM_SERVES && left > 0 && term->entering.first != NULL; left--)
        gr_strict_wait_end(node, &term->entering, GR_OK);
    if (term->round == 0)
        begin_round(node, term);
    if (term->round != 0)
        gr_strict_wake_at(node, &term->timer, term->resend_at.ns);
    if (term->writes.count > 0 && is_stuck(node, term))
        return GR_ERR_STRICT_QUORUM;
    bool is_idle = term->round == 0 && term->writes.count == 0;
    if (is_idle && term->trimmed == term->state.last) {
        tell_others(node, term);
        if (term->is_upkeep)
            return GR_ERR_NOT_COORDINATOR;
    }
    if (!term->yields)
        return GR_OK;
    gr_term_wake(node, term, YIELD_LOOK_MS);
    bool is_over = gr_instant_reached(node->now, term->yields_until);
    return is_idle && (is_over || !has_commands(node, term)) ? GR_ERR_NOT_COORDINATOR : GR_OK;
}

void gr_term_timer(struct gr_node *node, struct gr_timer *timer)
{
    struct gr_term *term = GR_CONTAINER(timer, struct gr_term, timer);
    enum gr_err err = GR_OK;
    if (term->stage <= GR_TERM_PREPARES) {
        err = gr_election_go_on(node, term);
        if (term->stage == GR_TERM_RECOVERS)
            adopt(node, term);
    }
    if (term->stage >= GR_TERM_RECOVERS)
        err = lead(node, term);
    if (err != GR_OK)
        gr_term_end(node, term, err);
}

// ---- commands ----------------------------------------------------------------------------------

struct gr_term *gr_term_serving(struct gr_node *node, uint32_t partition, bool has_locks)
{
    struct gr_term *term = gr_strict_of(node, partition)->term;
    if (term == NULL || term->stage != GR_TERM_SERVES)
        return NULL;
    if (!is_fit(node, term)) {
        gr_term_step_down(node, term);
        return NULL;
    }
    end_upkeep(node, term); // It stays for the commands.
    bool admits =
        !term->yields || (has_locks && !gr_instant_reached(node->now, term->yields_until));
    return admits ? term : NULL;
}

enum gr_err gr_term_enter(struct gr_node *node, uint32_t partition,
    const struct gr_candidacy *candidacy, struct gr_strict_wait *wait)
{
    const struct gr_strict_partition *at = gr_strict_of(node, partition);
    struct gr_term *term = at->term;
    if (term != NULL && term->stage == GR_TERM_SERVES)
        return GR_ERR_NOT_COORDINATOR;
    if (candidacy->is_urgent)
        gr_unverified_hurry(node, partition); // election-5
    else if (!gr_election_is_fit(node, partition, gr_strict_state_settled(&at->row.state)))
        return GR_ERR_NOT_COORDINATOR;
    if (term == NULL)
        term = gr_term_begin(node, partition, candidacy, false);
    term->candidacy.avoided |= candidacy->avoided;
    term->candidacy.insists |= candidacy->insists;
    term->candidacy.is_urgent |= candidacy->is_urgent;
    start_wait(&term->entering, wait);
    return GR_OK;
}

uint64_t gr_term_id(const struct gr_term *term)
{
    return term->id;
}

struct gr_dot gr_term_chosen(const struct gr_term *term)
{
    return (struct gr_dot){GR_STRICT_ACTOR, term->chosen};
}

bool gr_strict_fits(size_t weight)
{
    enum { FRAMING_BYTES = 64 << 10 }; // so that a value of the largest size fits
    return weight <= GR_STRICT_COMMIT_BYTES_MAX + FRAMING_BYTES;
}

enum gr_err gr_term_admits(const struct gr_term *term, size_t weight)
{
    if (!gr_strict_fits(weight))
        return GR_ERR_LIMIT_STRICT;
    return term->weight + weight > GR_STRICT_PENDING_BYTES_MAX ? GR_ERR_BUSY : GR_OK;
}

uint64_t gr_term_write(struct gr_node *node, struct gr_term *term, const struct gr_key *key,
    const struct gr_record *draft, const struct gr_asker *later)
{
    gr_assert(term->stage == GR_TERM_SERVES);
    struct gr_dot dot = {GR_STRICT_ACTOR, ++term->last};
    struct gr_strict_write write = {
        dot.counter, *key, gr_draft_seal(&node->scratch, draft, &dot, NULL, 0)};
    gr_delivery_add(node, term, &write, true, later);
    gr_term_wake(node, term, 0);
    return dot.counter;
}

// term-3. A write's own round confirms its read.
void gr_term_await(
    struct gr_node *node, struct gr_term *term, struct gr_strict_wait *wait, bool writes)
{
    gr_assert(term->stage == GR_TERM_SERVES);
    wait->round = writes ? 0 : term->rounds + 1;
    wait->last = writes ? term->last : term->chosen;
    start_wait(writes ? &term->writers : &term->readers, wait);
    gr_term_wake(node, term, 0);
}
