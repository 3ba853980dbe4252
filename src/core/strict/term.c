// A term: this node has its writes chosen, and confirms its reads, until another node takes over.
//
// There are no leases and no heartbeats. A term without commands sends nothing and does not end.
//
//   term-1  The term first has the adopted state chosen under its own epoch, and settles that state's pending writes.
//   term-2  One round is in flight at a time, and waiting writes share the next. A round that fails ends the term.
//       The outcome of its writes is then unknown.
//   term-3  A reply waits for a round that began after its read, and until the writes that it has made or can have
//       seen are settled. A round without a new state touches no disk. Answers with the term's stamp replace the
//       round: those of a majority to a read, or with up to three voters, a majority's acknowledgements of a write.
//   term-4  The replicas that a command reads must together have all settled writes. For a strict key that is only
//       this node's, which must also be verified and have the horizon of the patterns. That is checked at every
//       read, because corruption resets clocks.
//   term-5  A settled write or a dropped record leaves the state with the next proposal, or after GR_STRICT_TRIM_MS.
//   term-6  The coordinator yields if it cannot serve, if a voter has promised a later epoch, or to a bid once its
//       term is old enough. A mere preference does not count while it has locks. It takes no new commands, and ends
//       the term when those that have begun and their locks have ended. It waits for locks at most for half of
//       write_timeout, and for puts failover_timeout longer.
//   term-7  The voters follow the ring in two proposals: old and new together, then the new alone. The ids come
//       from the promises of all new owners under that ring, because a node can leave and return with a new row. The
//       owners must hold the partition, so a member without a replica is no voter (restart-2). The voters never follow an older ring. A former voter is sent the final state only after it is chosen.
//   term-8  After this node may have missed an election (missed-1), it confirms its epoch before it proposes.
//       So does a command whose read has met another stamp. The commands can then still be refused.
//   term-9  The term ends if no write settles for two times write_timeout. While it reaches a majority it waits PATIENCE
//       timeouts, which are longer for wide writes (wide_write-3).
//
//   POLLS -> PREPARES -> RECOVERS -> SERVES -> ended
//
// Owns: the terms. Limits: one for each partition.
#include "core/strict/term.h"
#include "core/data/draft.h"

enum {
    TRIM_AT_ONCE_BYTES = 16 << 10,
    PREFERRED_AFTER_MS = 10000,
    YIELD_LOOK_MS = 2,
    PATIENCE = 5,
    UPKEEP_PAUSE_MS = 5,
    REFRESH_MS = 1000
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

static struct gr_term **slot_of(struct gr_node *node, uint32_t partition, enum gr_term_use use)
{
    struct gr_strict_partition *at = gr_strict_of(node, partition);
    return use == GR_USE_SITE ? &at->site_term : &at->term;
}

struct gr_term *gr_term_begin(
    struct gr_node *node, uint32_t partition, const struct gr_candidacy *candidacy, bool is_upkeep)
{
    struct gr_term **slot = slot_of(node, partition, candidacy->use);
    gr_assert(*slot == NULL);
    struct gr_term *term = *slot = gr_hook_memory(NULL, sizeof *term);
    *term = (struct gr_term){.timer.kind = GR_TIMER_TERM,
        .id = gr_strict_new_id(node),
        .partition = partition,
        .candidacy = *candidacy,
        .use = GR_MIN(candidacy->use, GR_USE_ORDINARY),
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
    struct gr_coordination *at = &node->partition[term->partition].coordination;
    *slot_of(node, term->partition, term->use) = NULL;
    if (term->use != GR_USE_SITE && term->stage != GR_TERM_SERVES &&
        err != GR_ERR_NOT_COORDINATOR) {
        at->failed = node->now;
        at->failed_marks = node->missed.marks;
    }
    end_upkeep(node, term);
    gr_timer_stop(&node->timers, &term->timer);
    while (node->sink != NULL && term->writers.first != NULL) {
        bool is_proposed = wait_of(term->writers.first)->last <= term->state.last &&
                           GR_RULE(node, STRICT_PROPOSAL_REPEATED);
        gr_strict_wait_end(node, &term->writers, is_proposed ? GR_ERR_STRICT_UNKNOWN : err);
    }
    while (node->sink != NULL && term->readers.first != NULL)
        gr_strict_wait_end(node, &term->readers, err);
    while (node->sink != NULL && term->holders.first != NULL)
        gr_strict_wait_end(node, &term->holders, err);
    while (node->sink != NULL && term->entering.first != NULL)
        gr_strict_wait_end(node, &term->entering, err);
    gr_delivery_abandon(node, term);
    gr_commits_abandon(node, term);
    gr_arena_deinit(&term->arena);
    gr_hook_memory(term->elector, 0);
    gr_hook_memory(term, 0);
}

// term-1.
static void adopt(struct gr_node *node, struct gr_term *term)
{
    struct gr_strict_state *state = &term->state;
    for (uint32_t i = 0; i < state->pending_count && GR_RULE(node, STRICT_PENDING_DROPPED); i++)
        gr_delivery_add(node, term, &state->pending[i], NULL);
    gr_commits_adopt(node, term);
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
static bool is_fit(const struct gr_node *node, const struct gr_term *term, enum gr_term_use use)
{
    const struct gr_voter_row *row = &node->strict->partition[term->partition].row;
    return gr_election_is_fit(
               node, term->partition, use, use == GR_USE_STRICT ? term->settled : 0) &&
           term->damages == node->partition[term->partition].damages &&
           (use == GR_USE_SITE || gr_epoch_compare(row->promised, term->epoch) <= 0);
}

static bool is_reachable(const struct gr_node *node, const struct gr_term *term, uint16_t member,
    const struct gr_voter_id *voter)
{
    (void)term, (void)voter;
    return gr_reach_is_reachable(node, member);
}

bool gr_term_reaches_majority(const struct gr_node *node, struct gr_term *term)
{
    return term->use == GR_USE_SITE ||
           gr_electors_have_majority(node, term, &term->state, is_reachable);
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

void gr_term_on_return(struct gr_node *node, uint16_t member)
{
    for (uint32_t p = 0; node->strict != NULL && p < node->ring->partitions; p++)
        if (node->strict->partition[p].site_term != NULL && !node->peer[member].far)
            gr_term_step_down(node, node->strict->partition[p].site_term);
}

static bool has_commands(const struct gr_node *node, const struct gr_term *term)
{
    return term->readers.count + term->writers.count + term->holders.count + term->entering.count >
               0 ||
           node->partition[term->partition].coordination.term_locks > 0;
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
    bool is_able = is_fit(node, term, term->use) && !term->is_opposed &&
                   gr_term_reaches_majority(node, term) &&
                   node->config.service == GR_SERVICE_READY && node->store == GR_OK &&
                   !node->low_space;
    if (!is_able || term->yields ||
        (bid == GR_BID_NEEDED && age_ns >= node->config.failover_timeout.ns) ||
        (bid == GR_BID_PREFERRED && age_ns >= gr_span_ms(PREFERRED_AFTER_MS).ns &&
            node->partition[term->partition].coordination.term_locks == 0))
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

// election-2.
static bool uses_claims(const struct gr_node *node, uint32_t partition)
{
    const struct gr_coordination *own = &node->partition[partition].coordination;
    return !gr_node_uses_terms(node) || own->tasks.count > 0 || own->locks > own->term_locks;
}

static enum gr_err judge_poll(struct gr_node *node, uint16_t peer, const struct gr_msg_ballot *poll)
{
    bool is_site = poll->request->kind == GR_BALLOT_SITE_POLL;
    if (poll->request->ends_claims && uses_claims(node, poll->partition))
        return GR_ERR_KEY_LOCKED;
    enum gr_err err = is_site ? gr_election_judge_site(node, peer, poll) : GR_OK;
    struct gr_term *term = *slot_of(node, poll->partition, is_site ? GR_USE_SITE : GR_USE_ORDINARY);
    return err != GR_OK ? err : judge_bid(node, term, peer, poll->request->bid);
}

void gr_term_on_ballot(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    enum gr_ballot_kind kind = message->ballot.request->kind;
    bool is_poll = kind == GR_BALLOT_POLL || kind == GR_BALLOT_SITE_POLL;
    gr_voter_vote(
        node, peer, message, is_poll ? judge_poll(node, peer, &message->ballot) : GR_OK, send_vote);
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
    term->resend_at.ns = node->now.ns + GR_MIN(pause_ns, node->config.write_timeout.ns / 4) +
                         (term->proposes ? term->work.ns : 0);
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
    if (state->ring > node->ring->version || !gr_upkeep_owners_hold(node, term->partition) ||
        !gr_electors_owners(node, term, &owners) || is_same_set(&state->voters, &owners))
        return false;
    state->next = owners;
    state->ring = node->ring->version;
    return true;
}

// term-5.
static bool trims(struct gr_node *node, struct gr_term *term)
{
    if ((term->trimmed == term->settled && !term->has_dropped) || term->writes.count > 0 ||
        term->yields)
        return false;
    struct gr_instant at = gr_instant_after(term->advanced, gr_span_ms(GR_STRICT_TRIM_MS));
    if (term->is_upkeep || term->proposed_weight > TRIM_AT_ONCE_BYTES ||
        gr_instant_reached(node->now, at))
        return true;
    gr_strict_wake_at(node, &term->timer, at.ns);
    return false;
}

// term-8.
static bool is_in_doubt(const struct gr_node *node, struct gr_term *term)
{
    return term->confirmed_marks != node->missed.marks || !gr_term_reaches_majority(node, term);
}

// Begins a round if one is needed.
static void begin_round(struct gr_node *node, struct gr_term *term)
{
    struct gr_strict_state *state = &term->state;
    bool has_writes = term->last > state->last;
    bool is_doubtful = has_writes && is_in_doubt(node, term);
    term->proposes =
        state->sequence == 0 || (!is_doubtful && (change_voters(node, term) || has_writes ||
                                                     term->wants_proposal || trims(node, term)));
    if (!term->proposes && !has_writes &&
        (term->readers.last == NULL || wait_of(term->readers.last)->round <= term->rounds))
        return;
    if (term->proposes) {
        state->sequence++;
        term->wants_proposal = term->has_dropped = false;
        term->stamp = gr_voter_stamp(term->epoch, state);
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
        term->chosen_sequence = term->state.sequence;
        term->confirmed_marks = term->round_marks;
        term->chosen = term->state.last;
        return GR_OK;
    }
    if (node->now.ns - GR_MAX(term->round_began.ns, node->resumed_at.ns) >=
            node->config.write_timeout.ns + term->work.ns ||
        !gr_electors_have_majority(node, term, &term->state, may_accept))
        return term->is_opposed ? GR_ERR_NOT_COORDINATOR : GR_ERR_STRICT_QUORUM;
    if (gr_instant_reached(node->now, term->resend_at))
        send_round(node, term, true);
    return GR_OK;
}

// term-7, restart-2. The state is chosen, and has no pending writes. It is sent without its commits (election-1).
static void tell_others(struct gr_node *node, struct gr_term *term)
{
    struct gr_ballot ballot = {
        .kind = GR_BALLOT_PROPOSE, .epoch = term->epoch, .state = &term->state};

    for (uint16_t m = 0; m < term->elector_count; m++) {
        struct gr_elector *elector = &term->elector[m];
        if (!elector->has_promised || elector->is_told ||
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
           wait_of(waits->first)->sequence <= term->chosen_sequence &&
           wait_of(waits->first)->last <= term->settled)
        gr_strict_wait_end(node, waits, GR_OK);
}

// term-1.
static void begin_serving(struct gr_node *node, struct gr_term *term)
{
    term->stage = GR_TERM_SERVES;
    term->began = node->now;
    term->damages = node->partition[term->partition].damages;
    if (term->use != GR_USE_SITE)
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
           (waited_ns >= gr_term_patience(node, term).ns || !gr_term_reaches_majority(node, term));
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
    if (term->commits.count > 0)
        gr_commits_go_on(node, term);
    if (term->stage == GR_TERM_RECOVERS && term->rounds_done > 0 && term->writes.count == 0) {
        if (term->state.is_restarting) // restart-6
            return GR_ERR_NOT_COORDINATOR;
        begin_serving(node, term);
    }
    for (uint32_t left = term->entering.count;
        term->stage == GR_TERM_SERVES && left > 0 && term->entering.first != NULL; left--)
        gr_strict_wait_end(node, &term->entering, GR_OK);
    if (term->round == 0 && term->use != GR_USE_SITE)
        begin_round(node, term);
    if (term->round != 0)
        gr_strict_wake_at(node, &term->timer, term->resend_at.ns);
    if (term->writes.count > 0 && is_stuck(node, term))
        return GR_ERR_STRICT_QUORUM;
    bool is_over = gr_term_is_over(node, term);
    bool are_puts_late =
        is_over && node->now.ns - term->yields_until.ns >= node->config.failover_timeout.ns;
    while (are_puts_late && term->holders.first != NULL) // execute_reply-3
        gr_strict_wait_end(node, &term->holders, GR_ERR_STRICT_QUORUM);
    bool is_idle = term->round == 0 && term->writes.count + term->holders.count == 0;
    if (is_idle && term->trimmed == term->state.last) {
        tell_others(node, term);
        if (term->is_upkeep)
            return GR_ERR_NOT_COORDINATOR;
    }
    if (!term->yields)
        return GR_OK;
    gr_term_wake(node, term, YIELD_LOOK_MS);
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
        else if (term->stage == GR_TERM_SERVES)
            begin_serving(node, term);
    }
    if (term->stage >= GR_TERM_RECOVERS)
        err = lead(node, term);
    if (err != GR_OK)
        gr_term_end(node, term, err);
}

// ---- commands ----------------------------------------------------------------------------------

struct gr_term *gr_term_serving(
    struct gr_node *node, uint32_t partition, enum gr_term_use use, bool has_locks)
{
    struct gr_term *term = *slot_of(node, partition, use);
    if (term == NULL || term->stage != GR_TERM_SERVES)
        return NULL;
    term->use = GR_MAX(term->use, use);
    if (!is_fit(node, term, use)) {
        // It goes on serving ordinary keys until a fit owner bids.
        if (use != GR_USE_STRICT || !gr_node_uses_terms(node) ||
            !is_fit(node, term, GR_USE_ORDINARY))
            gr_term_step_down(node, term);
        return NULL;
    }
    end_upkeep(node, term); // It stays for the commands.
    if (term->is_opposed)
        gr_term_step_down(node, term);
    bool admits = !term->yields || (has_locks && !gr_term_is_over(node, term));
    return admits ? term : NULL;
}

bool gr_term_is_yielding(struct gr_node *node, uint32_t partition, enum gr_term_use use)
{
    const struct gr_term *term = *slot_of(node, partition, use);
    return term != NULL && term->yields && !gr_term_is_over(node, term);
}

// Another election would find no majority either, and would only delay the merged commands.
static bool has_just_failed(const struct gr_node *node, uint32_t partition)
{
    const struct gr_coordination *at = &node->partition[partition].coordination;
    return at->failed.ns != 0 && at->failed_marks == node->missed.marks &&
           node->now.ns - at->failed.ns < node->config.failover_timeout.ns / 4;
}

enum gr_err gr_term_enter(struct gr_node *node, uint32_t partition,
    const struct gr_candidacy *candidacy, struct gr_strict_wait *wait)
{
    const struct gr_strict_partition *at = gr_strict_of(node, partition);
    struct gr_term *term = *slot_of(node, partition, candidacy->use);
    bool is_strict = candidacy->use == GR_USE_STRICT;
    if (candidacy->is_urgent && is_strict)
        gr_unverified_hurry(node, partition); // election-5
    if (term != NULL && term->stage == GR_TERM_SERVES) {
        if (is_strict && candidacy->is_urgent && !is_fit(node, term, GR_USE_STRICT) &&
            !gr_restart_want_exchange(node, term) && !gr_term_is_covered(node, term, NULL))
            gr_term_step_down(node, term); // The next election finds a better replica, or the loss.
        return GR_ERR_NOT_COORDINATOR;
    }
    if (!candidacy->is_urgent && !gr_election_is_fit(node, partition, candidacy->use,
                                     gr_strict_state_settled(&at->row.state)))
        return GR_ERR_NOT_COORDINATOR;
    if (term == NULL && candidacy->use == GR_USE_ORDINARY && has_just_failed(node, partition))
        return GR_ERR_STRICT_QUORUM;
    if (term == NULL)
        term = gr_term_begin(node, partition, candidacy, false);
    term->candidacy.use = GR_MIN(term->candidacy.use, candidacy->use);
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

uint64_t gr_term_settled(const struct gr_term *term)
{
    return term->settled;
}

gr_term_stamp gr_term_stamp_of(const struct gr_node *node, const struct gr_term *term)
{
    return node->partition[term->partition].stamp == term->stamp ? term->stamp : 0;
}

bool gr_term_is_confirmed_by(
    const struct gr_node *node, const struct gr_term *term, uint8_t count, bool are_acks)
{
    uint8_t voters = term->state.voters.count;
    return gr_term_stamp_of(node, term) != 0 && 2 * count > voters && (!are_acks || voters <= 3);
}

void gr_term_refresh(struct gr_node *node, struct gr_term *term)
{
    if (term->refreshed.ns != 0 && node->now.ns - term->refreshed.ns < gr_span_ms(REFRESH_MS).ns)
        return;
    term->refreshed = node->now;
    term->wants_proposal = true;
    gr_term_wake(node, term, 0);
}

bool gr_term_is_covered(
    const struct gr_node *node, const struct gr_term *term, const struct gr_clock *others)
{
    if (term->settled == 0)
        return true;
    struct gr_clock own = gr_agreed_dots(&node->partition[term->partition].clock);
    if (others == NULL)
        return gr_clock_base(&own, GR_STRICT_ACTOR) >= term->settled;
    struct gr_clock all = gr_clock_copy(others);
    gr_clock_join(&all, &own);
    bool has_all = gr_clock_base(&all, GR_STRICT_ACTOR) >= term->settled;
    gr_clock_deinit(&all);
    return has_all;
}

bool gr_strict_fits(const struct gr_node *node, size_t weight, size_t value_bytes)
{
    enum { FRAMING_BYTES = 64 << 10 }; // so that a value of the largest size fits
    return weight <= GR_STRICT_COMMIT_BYTES_MAX + FRAMING_BYTES ||
           (weight <= node->config.value_max + FRAMING_BYTES &&
               weight - value_bytes <= GR_STRICT_COMMIT_BYTES_MAX);
}

bool gr_term_has_room(const struct gr_term *term, size_t weight)
{
    size_t held = term->weight + term->prepared_weight;
    return held == 0 || held + weight <= GR_STRICT_PENDING_BYTES_MAX;
}

// `is_last`: of the writes that the proposal takes.
static struct gr_strict_write add_write(struct gr_node *node, struct gr_term *term,
    const struct gr_proposal *proposal, const struct gr_record *draft, bool is_last)
{
    struct gr_dot dot = {GR_STRICT_ACTOR, ++term->last};
    struct gr_strict_write write = {
        dot.counter, *proposal->key, gr_draft_seal(&node->scratch, draft, &dot, NULL, 0)};
    gr_delivery_add(node, term, &write, is_last ? proposal : NULL);
    if (!is_last)
        return write;
    const struct gr_sibling *text = gr_record_winner(draft);
    gr_node_emit(
        node, &(struct gr_effect){.type = GR_EFFECT_NAMED,
                  .named = &(struct gr_named){.key = write.key,
                      .dot = dot,
                      .id = proposal->id,
                      .touched = text != NULL && !gr_dot_is_provisional(&text->dot) ? draft : NULL,
                      .agreed = &write.delta}});
    return write;
}

// draft-2. Each further sibling of a copied string is a write of its own.
struct gr_strict_write gr_term_write(
    struct gr_node *node, struct gr_term *term, const struct gr_proposal *proposal)
{
    gr_assert(term->stage == GR_TERM_SERVES && term->use != GR_USE_SITE);
    gr_term_wake(node, term, 0);
    uint32_t further = proposal->draft->count > 1 ? gr_draft_further_siblings(proposal->draft) : 0;
    if (further == 0)
        return add_write(node, term, proposal, proposal->draft, true);
    struct gr_record rest = gr_record_borrow(&node->scratch, proposal->draft),
                     all = GR_RECORD_NOTHING;
    struct gr_sibling *first = (struct gr_sibling *)&rest.sibling[rest.count - 1 - further];
    for (uint32_t i = 0; i < further; i++) {
        struct gr_record one = {.sibling = &first[i],
            .count = 1,
            .context = gr_context_make(&node->scratch, NULL, 0, &first[i].dot, 1)};
        one = add_write(node, term, proposal, &one, false).delta;
        all = gr_record_merge(&node->scratch, &all, &one);
    }
    *first = first[further];
    rest.count -= further;
    struct gr_strict_write write = add_write(node, term, proposal, &rest, true);
    write.delta = gr_record_merge(&node->scratch, &all, &write.delta);
    return write;
}

void gr_term_hold(struct gr_term *term, struct gr_strict_wait *wait)
{
    start_wait(&term->holders, wait);
}

// term-3. A write's own round confirms its read.
void gr_term_await(
    struct gr_node *node, struct gr_term *term, struct gr_strict_wait *wait, bool writes)
{
    gr_assert(term->stage == GR_TERM_SERVES);
    wait->round = writes ? 0 : term->rounds + 1;
    wait->last = writes ? term->last : term->chosen;
    wait->sequence = 0;
    start_wait(writes ? &term->writers : &term->readers, wait);
    gr_term_wake(node, term, 0);
}

void gr_term_await_proposal(struct gr_node *node, struct gr_term *term, struct gr_strict_wait *wait)
{
    gr_term_await(node, term, wait, false);
    wait->last = term->last;
    wait->sequence = term->state.sequence + 1;
    term->wants_proposal = true;
}

struct gr_term *gr_term_of_holder(const struct gr_strict_wait *wait)
{
    return GR_CONTAINER(wait->list, struct gr_term, holders);
}
