// Makes this node the coordinator of a partition: a poll, and then the first phase of Paxos.
//
// Safety depends only on election-1. The poll changes no row, so a node that cannot win disturbs nobody.
//
//   election-1  The candidate adopts the highest state among the promises, once a majority of that state's voters
//       has promised. It asks the owners, the voters that it learns of, and finally all members. Only a voter's copy of
//       a state has its commits, because no later proposal would remove them from another member.
//   election-2  A coordinator that the candidate reaches decides whether it yields (term-6). It is asked again if its
//       term has begun during the poll. The candidate waits until that coordinator's commands have ended. At the
//       switchover to terms, commands under claims count too.
//   election-3  If only another member reaches the coordinator, the candidate withdraws, unless its command
//       insists. One cut link would otherwise depose two nodes in turn.
//   election-4  A candidate that lacks a settled write leaves the term to the other owners. Pending writes do not
//       count, because after a crash all survivors can lack them.
//   election-5  Once a command has tried all owners, the candidate asks for an urgent exchange. It takes the term
//       for ordinary keys meanwhile (term-4).
//   election-6  A transaction that has other locks restarts instead of waiting for a busy coordinator. That
//       coordinator may be waiting for those locks.
//   election-7  The term of a site needs only a poll of the site's reachable owners, and agrees on nothing. Of two
//       candidates, the one with the lower id wins. An owner opposes a candidate that avoids a third owner that it
//       finds healthy. The term yields when a member of the site returns, because that may have a term too.
//
// Owns: nothing.
#include "core/strict/term.h"

enum { BUSY_MS = 2, LOOK_MS = 20, STARTED_MS = 3000, SWITCHOVER_MS = 30000 };

// term-4.
bool gr_election_is_fit(
    const struct gr_node *node, uint32_t partition, enum gr_term_use use, uint64_t settled)
{
    const struct gr_partition *p = &node->partition[partition];
    if (!gr_holder_shows(node, partition) || p->damage != NULL)
        return false;
    if (use != GR_USE_SITE && settled > 0 && gr_clock_base(&p->clock, GR_STRICT_ACTOR) < settled &&
        GR_RULE(node, STRICT_READS_BEHIND))
        return false;
    return use != GR_USE_STRICT ||
           (!gr_unverified(node, partition) &&
               gr_clock_horizon(&p->clock) >= gr_patterns_horizon(&node->patterns));
}

// election-2. Some members may not know of the switchover yet.
static bool may_meet_claims(const struct gr_node *node)
{
    return node->switched_at.ns != 0 &&
           node->now.ns - node->switched_at.ns < gr_span_ms(SWITCHOVER_MS).ns;
}

uint8_t gr_election_avoided(const struct gr_node *node, const struct gr_preference *list)
{
    unsigned avoided = 0;
    for (uint8_t i = 0; i < list->n; i++)
        if (gr_health_is_demoted(node, list->voter[i]) ||
            !gr_health_is_awaited(node, list->voter[i]))
            avoided |= 1U << i;
    return (uint8_t)avoided;
}

static uint8_t avoided_in(const struct gr_node *node, const struct gr_term *term)
{
    struct gr_preference list = gr_holder_list(node, term->partition);
    return gr_election_avoided(node, &list);
}

// election-2. Such a candidate does not replace a healthy coordinator. One that has just started may be in a crash loop.
static bool is_poor_choice(const struct gr_node *node, const struct gr_term *term)
{
    return avoided_in(node, term) != 0 ||
           node->now.ns - node->started_at.ns < gr_span_ms(STARTED_MS).ns;
}

static enum gr_bid bid_of(const struct gr_node *node, const struct gr_term *term, uint16_t member)
{
    const struct gr_candidacy *candidacy = &term->candidacy;
    if (term->is_upkeep || candidacy->insists)
        return GR_BID_NEEDED;
    if (is_poor_choice(node, term) &&
        (gr_health_rank(node, member) == 0 || gr_health_is_demoted(node, node->config.self)))
        return GR_BID_NONE;
    struct gr_preference list = gr_holder_list(node, term->partition);
    for (uint8_t i = 0; i < list.n; i++) // search-3
        if ((candidacy->avoided >> i & 1) && list.voter[i] == member)
            return GR_BID_NEEDED;
    return candidacy->is_preferred ? GR_BID_PREFERRED : GR_BID_NONE;
}

// ---- asking ------------------------------------------------------------------------------------

static void send_question(struct gr_node *node, struct gr_term *term, uint16_t member)
{
    struct gr_ballot ballot = {.kind = GR_BALLOT_PREPARE, .epoch = term->epoch};
    if (term->stage == GR_TERM_POLLS)
        ballot = (struct gr_ballot){.kind = GR_BALLOT_POLL,
            .bid = bid_of(node, term, member),
            .ends_claims = may_meet_claims(node)};
    if (term->candidacy.use == GR_USE_SITE) {
        ballot.kind = GR_BALLOT_SITE_POLL;
        ballot.avoided = term->candidacy.insists ? 0 : avoided_in(node, term);
    }
    gr_elector_of(node, term, member)->is_asked = true;
    gr_elector_ask(node, term, member, term->question, &ballot);
}

static void ask(struct gr_node *node, struct gr_term *term, int member)
{
    if (member < 0 || (term->candidacy.use == GR_USE_SITE &&
                          (member == node->config.self || node->peer[member].far)))
        return;
    if (!node->ring->member[member].gone && !gr_elector_of(node, term, (uint16_t)member)->is_asked)
        send_question(node, term, (uint16_t)member);
}

static void ask_voters(struct gr_node *node, struct gr_term *term, struct gr_strict_state state)
{
    for (uint8_t i = 0; i < state.voters.count; i++)
        ask(node, term, gr_ring_find(node->ring, state.voters.voter[i].member));
    for (uint8_t i = 0; i < state.next.count; i++)
        ask(node, term, gr_ring_find(node->ring, state.next.voter[i].member));
}

// election-1.
static void ask_all_voters(struct gr_node *node, struct gr_term *term)
{
    ask(node, term, node->config.self);
    ask_voters(node, term, gr_strict_of(node, term->partition)->row.state);
    ask_voters(node, term, term->state);
    for (uint16_t m = 0; m < node->ring->member_count && term->asks_all; m++)
        ask(node, term, m);
}

// Each promise carries the voter's pending writes. Questions at a fixed rate would overload a slow voter for good.
static struct gr_instant next_question(struct gr_node *node, const struct gr_term *term)
{
    int64_t pause_ns = gr_span_ms(GR_STRICT_RESEND_MS).ns;
    if (term->stage == GR_TERM_PREPARES) {
        const struct gr_strict_state *own = &gr_strict_of(node, term->partition)->row.state;
        pause_ns = GR_MAX(pause_ns, node->now.ns - term->began.ns);
        for (uint32_t i = 0; i < own->pending_count; i++)
            pause_ns += gr_node_write_work(node, &own->pending[i].delta).ns;
    }
    return gr_instant_after(node->now, (struct gr_span){pause_ns});
}

static void ask_more(struct gr_node *node, struct gr_term *term)
{
    struct gr_preference list = gr_holder_list(node, term->partition);
    const struct gr_ring *ring = node->ring;
    for (uint8_t i = 0; i < list.n; i++) {
        ask(node, term, list.member[i]);
        ask(node, term, list.voter[i]);
    }
    if (term->candidacy.use != GR_USE_SITE)
        ask_all_voters(node, term);
    else // A former owner may still have locks.
        for (uint8_t i = 0; ring->before != NULL && i < ring->before_n; i++)
            ask(node, term, ring->before[(size_t)term->partition * ring->before_n + i]);
    if (!gr_instant_reached(node->now, term->resend_at))
        return;
    term->resend_at = next_question(node, term);
    for (uint16_t m = 0; m < term->elector_count; m++)
        if (term->elector[m].is_asked && !term->elector[m].has_answered)
            send_question(node, term, m);
}

static bool is_awaited(struct gr_node *node, const struct gr_term *term, uint16_t member)
{
    const struct gr_elector *elector = &term->elector[member];
    if (!elector->is_asked || elector->has_answered || !gr_reach_is_reachable(node, member))
        return false;
    if (member != node->config.self && node->now.ns > term->began.ns + gr_span_ms(LOOK_MS / 2).ns)
        gr_reach_suspect(node, member);
    return true;
}

static bool awaits_any(struct gr_node *node, const struct gr_term *term)
{
    bool awaits = false;
    for (uint16_t m = 0; m < term->elector_count; m++)
        awaits |= is_awaited(node, term, m);
    return awaits;
}

static void begin_stage(struct gr_node *node, struct gr_term *term, enum gr_term_stage stage)
{
    term->stage = stage;
    term->began = node->now;
    term->resend_at = next_question(node, term);
    term->question = gr_node_id(node);
    term->ring = node->ring_digest;
    for (uint16_t m = 0; m < term->elector_count; m++)
        term->elector[m] = (struct gr_elector){0};
}

// ---- the poll ----------------------------------------------------------------------------------

struct poll {
    struct gr_epoch promised; // the highest
    bool is_reached;          // its coordinator, by a member that has answered
    bool has_busy;
    uint64_t settled;
};

static struct poll sum_up(const struct gr_term *term)
{
    struct poll poll = {0};
    for (const struct gr_elector *at = term->elector; at < term->elector + term->elector_count;
        at++) {
        int order = gr_epoch_compare(at->vote.promised, poll.promised);
        poll.is_reached =
            (order <= 0 && poll.is_reached) || (order >= 0 && at->vote.reaches_coordinator);
        poll.promised = order > 0 ? at->vote.promised : poll.promised;
        poll.settled = GR_MAX(poll.settled, at->vote.settled);
        poll.has_busy |= at->is_busy;
    }
    return poll;
}

static bool has_answered(const struct gr_node *node, const struct gr_term *term, uint16_t member,
    const struct gr_voter_id *voter)
{
    (void)node, (void)voter;
    return term->elector[member].has_answered && !term->elector[member].has_refused;
}

// This node's state may be outdated, and the voters may not have followed the ring yet.
static bool may_win(struct gr_node *node, struct gr_term *term)
{
    const uint16_t *owner = gr_ring_owners(node->ring, term->partition);
    int owners = 0;
    for (uint8_t i = 0; i < node->ring->n; i++)
        owners += has_answered(node, term, owner[i], NULL);
    return 2 * owners > node->ring->n ||
           gr_electors_have_majority(
               node, term, &gr_strict_of(node, term->partition)->row.state, has_answered);
}

// election-4, election-5. All answers have arrived.
static enum gr_err check_replica(struct gr_node *node, struct gr_term *term, uint64_t settled)
{
    const struct gr_strict_partition *at = gr_strict_of(node, term->partition);
    term->lacks_writes = term->asks_all = gr_restart_are_lost(node, term, settled);
    if (term->lacks_writes) {
        gr_restart_set_refusing(node, term->partition, true);
        return at->accepts_loss || gr_restart_is_automatic(node) ? GR_OK : GR_ERR_STRICT_LOST;
    }
    if (term->candidacy.is_urgent || at->is_refusing)
        (void)gr_restart_want_exchange(node, term);
    bool may_lack = term->candidacy.use == GR_USE_ORDINARY && term->candidacy.is_urgent &&
                    gr_election_is_fit(node, term->partition, GR_USE_ORDINARY, 0);
    return term->is_upkeep || may_lack ? GR_OK : GR_ERR_NOT_COORDINATOR;
}

// election-6.
static void restart_transactions(struct gr_node *node, struct gr_term *term)
{
    for (uint32_t left = term->entering.count; left > 0 && term->entering.first != NULL; left--) {
        if (GR_CONTAINER(term->entering.first, struct gr_strict_wait, link)->has_locks)
            gr_strict_wait_end(node, &term->entering, GR_ERR_RESTART);
        else
            gr_list_append(&term->entering, gr_list_take(&term->entering));
    }
}

// election-2.
static void await_busy(struct gr_node *node, struct gr_term *term)
{
    restart_transactions(node, term);
    term->resend_at.ns = GR_MIN(term->resend_at.ns, node->now.ns + gr_span_ms(BUSY_MS).ns);
    gr_strict_wake_at(node, &term->timer, term->resend_at.ns);
}

// A member that may have commands has not answered, and is not overdue (health-5).
static bool awaits_rival(struct gr_node *node, const struct gr_term *term)
{
    bool awaits = false;
    for (uint16_t m = 0; m < term->elector_count; m++)
        awaits |= is_awaited(node, term, m) && gr_health_is_awaited(node, m);
    return awaits;
}

// election-7.
static void go_on_at_site(struct gr_node *node, struct gr_term *term)
{
    if (sum_up(term).has_busy)
        await_busy(node, term);
    if (!awaits_rival(node, term) || !GR_RULE(node, STRICT_UNANNOUNCED))
        begin_stage(node, term, GR_TERM_SERVES);
}

enum gr_err gr_election_judge_site(
    struct gr_node *node, uint16_t peer, const struct gr_msg_ballot *poll)
{
    struct gr_preference list = gr_holder_list(node, poll->partition);
    bool is_better = false;
    for (uint8_t i = 0; i < list.n; i++) {
        uint16_t voter = list.voter[i];
        if (!(poll->request->avoided >> i & 1) || voter == node->config.self || voter == peer ||
            node->peer[voter].far || node->peer[voter].draining || gr_health_rank(node, voter) > 0)
            continue;
        gr_reach_suspect(node, voter);
        is_better = node->config.service == GR_SERVICE_READY &&
                    gr_election_is_fit(node, poll->partition, GR_USE_SITE, 0);
    }
    struct gr_term *own = gr_strict_of(node, poll->partition)->site_term;
    if (!is_better && own != NULL && own->stage == GR_TERM_POLLS) {
        is_better = node->ring->member[node->config.self].id < node->ring->member[peer].id;
        own->is_opposed |= !is_better;
        gr_term_wake(node, own, 0);
    }
    return is_better ? GR_ERR_NOT_COORDINATOR : GR_OK;
}

// election-2. The coordinator has answered before its term began.
static void ask_again_if_stale(
    struct gr_node *node, struct gr_term *term, uint16_t coordinator, struct gr_epoch epoch)
{
    struct gr_elector *elector = gr_elector_of(node, term, coordinator);
    if (!elector->has_answered || elector->was_stale ||
        gr_epoch_compare(elector->vote.promised, epoch) >= 0 ||
        gr_epoch_compare(gr_strict_of(node, term->partition)->row.state.epoch, epoch) != 0)
        return;
    elector->has_answered = false;
    elector->was_stale = true;
    send_question(node, term, coordinator);
}

static enum gr_err go_on_polling(struct gr_node *node, struct gr_term *term)
{
    struct poll poll = sum_up(term);
    if (gr_strict_of(node, term->partition)->row.state.is_restarting)
        poll.settled = 0; // A row from before the restart can name lost writes.
    int coordinator = gr_epoch_member(node, poll.promised);
    ask(node, term, coordinator);
    if (coordinator >= 0)
        ask_again_if_stale(node, term, (uint16_t)coordinator, poll.promised);
    if (poll.has_busy)
        await_busy(node, term);
    if (may_meet_claims(node) && awaits_rival(node, term))
        return GR_OK;
    for (uint16_t m = 0; m < term->elector_count && GR_RULE(node, STRICT_UNANNOUNCED); m++)
        if (term->elector[m].is_busy && is_awaited(node, term, m) && gr_health_is_awaited(node, m))
            return GR_OK; // The highest promise may be that of a candidate which has given up.
    bool is_heard = coordinator >= 0 && term->elector[coordinator].has_answered;
    if (coordinator >= 0 && is_awaited(node, term, (uint16_t)coordinator) &&
        gr_health_is_awaited(node, (uint16_t)coordinator) && GR_RULE(node, STRICT_UNANNOUNCED))
        return GR_OK;
    if (!is_heard && poll.is_reached && !term->candidacy.insists) // election-3
        return GR_ERR_NOT_COORDINATOR;
    bool is_fit = gr_election_is_fit(node, term->partition, term->candidacy.use, poll.settled);
    if ((!is_fit || !may_win(node, term)) && awaits_any(node, term))
        return GR_OK;
    if (!may_win(node, term))
        return GR_ERR_STRICT_QUORUM;
    if (!is_fit && !term->asks_all && gr_restart_are_lost(node, term, poll.settled)) {
        term->asks_all = true; // This node may not have heard that a former owner has a replica.
        gr_term_wake(node, term, 0);
        return GR_OK;
    }
    enum gr_err err = is_fit ? GR_OK : check_replica(node, term, poll.settled);
    if (err != GR_OK)
        return err;
    // An earlier attempt may have met a member that the poll does not ask.
    uint64_t highest = gr_strict_of(node, term->partition)->highest_epoch;
    term->epoch = (struct gr_epoch){GR_MAX(poll.promised.number, highest) + 1, node->config.run};
    begin_stage(node, term, GR_TERM_PREPARES);
    gr_term_wake(node, term, 0);
    return GR_OK;
}

// ---- the promises ------------------------------------------------------------------------------

static bool has_promised(const struct gr_node *node, const struct gr_term *term, uint16_t member,
    const struct gr_voter_id *voter)
{
    (void)node;
    return term->elector[member].has_promised && term->elector[member].vote.row == voter->row;
}

// restart-2. A voter of the state still has its row, so the state is probably the latest one.
static bool has_surviving_voter(const struct gr_node *node, struct gr_term *term)
{
    for (uint16_t m = 0; m < term->elector_count; m++) {
        const struct gr_voter_id *voter =
            gr_strict_state_find(&term->state, node->ring->member[m].id);
        if (voter != NULL && has_promised(node, term, m, voter))
            return true;
    }
    return false;
}

static bool have_all_promised(const struct gr_node *node, struct gr_term *term)
{
    bool awaits_voters = has_surviving_voter(node, term);
    for (uint16_t m = 0; m < node->ring->member_count; m++) {
        const struct gr_member *member = &node->ring->member[m];
        bool is_voter = awaits_voters && !member->gone &&
                        gr_strict_state_find(&term->state, member->id) != NULL;
        if ((is_voter || !gr_restart_has_left(node, m, term->partition)) &&
            !gr_elector_of(node, term, m)->has_promised)
            return false;
    }
    return true;
}

// election-1. A term that may change the voters needs the promises of all owners.
static enum gr_err go_on_preparing(struct gr_node *node, struct gr_term *term)
{
    bool wins = gr_electors_have_majority(node, term, &term->state, has_promised) &&
                !term->lacks_writes && gr_restart_highest(term) <= term->state.last; // restart-1
    bool needs_all = !wins || term->state.is_restarting;
    if ((needs_all || term->is_upkeep) && awaits_any(node, term))
        return GR_OK;
    if (needs_all && !term->asks_all) {
        term->asks_all = true;
        gr_term_wake(node, term, 0);
        return GR_OK;
    }
    if (!wins && !have_all_promised(node, term) && GR_RULE(node, STRICT_FOUNDED_BY_FEW))
        return GR_ERR_STRICT_QUORUM;
    enum gr_err err = !wins                       ? gr_restart_make_state(node, term)
                      : term->state.is_restarting ? gr_restart_continue(node, term)
                                                  : GR_OK;
    if (err == GR_OK)
        term->stage = GR_TERM_RECOVERS;
    return err;
}

enum gr_err gr_election_go_on(struct gr_node *node, struct gr_term *term)
{
    gr_assert(term->stage <= GR_TERM_PREPARES);
    if (term->question == 0)
        begin_stage(node, term, GR_TERM_POLLS);
    struct gr_epoch promised = gr_strict_of(node, term->partition)->row.promised;
    if (term->is_opposed ||
        (term->stage == GR_TERM_PREPARES && gr_epoch_compare(promised, term->epoch) > 0))
        return GR_ERR_NOT_COORDINATOR;
    if (node->now.ns - GR_MAX(term->began.ns, node->resumed_at.ns) >= node->config.write_timeout.ns)
        return GR_ERR_STRICT_QUORUM;
    gr_term_wake(node, term, LOOK_MS);
    ask_more(node, term);
    if (term->candidacy.use == GR_USE_SITE) {
        go_on_at_site(node, term);
        return GR_OK;
    }
    return term->stage == GR_TERM_POLLS ? go_on_polling(node, term) : go_on_preparing(node, term);
}
