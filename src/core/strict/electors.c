// Sends the ballots of a term, records the votes, and counts majorities.
//
// A vote only changes the term's records and wakes it. All decisions are made at its timer.
//
//   electors-1  A majority is one of each voter set. A vote counts only if it comes from the row that the set names.
//
// Owns: term->elector.
#include "core/strict/term.h"

struct gr_elector *gr_elector_of(const struct gr_node *node, struct gr_term *term, uint16_t member)
{
    gr_assert(member < node->ring->member_count);
    if (member >= term->elector_count) {
        uint16_t count = node->ring->member_count;
        term->elector = gr_hook_memory(term->elector, count * sizeof *term->elector);
        while (term->elector_count < count)
            term->elector[term->elector_count++] = (struct gr_elector){0};
    }
    return &term->elector[member];
}

void gr_elector_ask(struct gr_node *node, const struct gr_term *term, uint16_t member, uint64_t id,
    const struct gr_ballot *ballot)
{
    struct gr_message message = {.type = GR_MSG_BALLOT,
        .id = id,
        .ballot = {.partition = term->partition, .request = ballot}};
    if (member == node->config.self)
        gr_voter_vote(node, member, &message, GR_OK, gr_electors_on_vote);
    else
        (void)gr_node_send(node, member, &message);
}

// election-1.
static bool is_better(const struct gr_strict_state *a, const struct gr_strict_state *b)
{
    return gr_strict_state_is_later(a, b) ||
           (!gr_strict_state_is_later(b, a) && a->commit_count > b->commit_count);
}

static void take_promise(struct gr_node *node, struct gr_term *term, struct gr_elector *elector,
    const struct gr_strict_state *state)
{
    elector->has_promised = true;
    if (state == NULL || term->stage != GR_TERM_PREPARES || !is_better(state, &term->state) ||
        (term->state.sequence > 0 && !GR_RULE(node, STRICT_FIRST_ADOPTED)))
        return;
    gr_arena_clear(&term->arena);
    term->state = gr_strict_state_copy(&term->arena, state);
}

void gr_electors_on_vote(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    if (node->strict == NULL || message->vote.partition >= node->ring->partitions)
        return;
    struct gr_strict_partition *at = &node->strict->partition[message->vote.partition];
    struct gr_term *term =
        at->site_term != NULL && at->site_term->question == message->id ? at->site_term : at->term;
    if (term == NULL)
        return;
    struct gr_elector *elector = gr_elector_of(node, term, peer);
    const struct gr_vote_reply *vote = message->vote.reply;
    enum gr_err status = message->status;
    elector->vote.is_low = vote->is_low; // Most rounds end before their last vote.
    elector->voted = node->now;
    if (message->id == 0 || (message->id != term->question && message->id != term->round))
        return;
    if (peer != node->config.self)
        gr_reach_alive(node, peer);
    if (peer != node->config.self && term->stage > GR_TERM_PREPARES) // call-1
        node->peer[peer].heard = node->now;
    gr_term_wake(node, term, 0);
    at->highest_epoch = GR_MAX(at->highest_epoch, vote->promised.number);
    term->is_opposed |= status == GR_ERR_NOT_COORDINATOR;
    elector->is_busy = status == GR_ERR_KEY_LOCKED;
    if (status == GR_ERR_STALLED || elector->is_busy) // It is asked again.
        return;
    elector->has_refused = status != GR_OK;
    elector->has_promised &= vote->row == elector->vote.row;
    elector->vote = *vote;
    elector->vote.state = NULL;
    elector->has_answered |= message->id == term->question;
    if (status == GR_OK && message->id == term->round)
        elector->round = message->id;
    else if (status == GR_OK && term->stage != GR_TERM_POLLS)
        take_promise(node, term, elector, vote->state);
}

static bool has_majority(const struct gr_node *node, struct gr_term *term,
    const struct gr_voter_set *set, gr_elector_test *test)
{
    int count = 0;
    for (uint8_t i = 0; i < set->count && 2 * count <= set->count; i++) {
        int member = gr_ring_find(node->ring, set->voter[i].member);
        if (member < 0)
            continue;
        (void)gr_elector_of(node, term, (uint16_t)member);
        count += test(node, term, (uint16_t)member, &set->voter[i]);
    }
    return 2 * count > set->count || (count > 0 && !GR_RULE(node, STRICT_MINORITY));
}

// electors-1.
bool gr_electors_have_majority(const struct gr_node *node, struct gr_term *term,
    const struct gr_strict_state *state, gr_elector_test *test)
{
    return has_majority(node, term, &state->voters, test) &&
           (state->next.count == 0 || has_majority(node, term, &state->next, test));
}

const struct gr_voter_id *gr_strict_state_find(const struct gr_strict_state *state, uint64_t member)
{
    for (uint8_t i = 0; i < state->next.count; i++)
        if (state->next.voter[i].member == member)
            return &state->next.voter[i];
    for (uint8_t i = 0; i < state->voters.count; i++)
        if (state->voters.voter[i].member == member)
            return &state->voters.voter[i];
    return NULL;
}

bool gr_electors_owners(const struct gr_node *node, struct gr_term *term, struct gr_voter_set *ret)
{
    const uint16_t *owner = gr_ring_owners(node->ring, term->partition);
    *ret = (struct gr_voter_set){.count = node->ring->n};
    for (uint8_t i = 0; i < ret->count; i++) {
        const struct gr_elector *elector = gr_elector_of(node, term, owner[i]);
        if (!elector->has_promised)
            return false;
        ret->voter[i] = (struct gr_voter_id){node->ring->member[owner[i]].id, elector->vote.row};
    }
    return true;
}

static bool has_space(const struct gr_node *node, const struct gr_term *term, uint16_t member,
    const struct gr_voter_id *voter)
{
    (void)voter;
    return member == node->config.self ? !node->low_space : !term->elector[member].vote.is_low;
}

bool gr_term_lacks_space(const struct gr_node *node, struct gr_term *term)
{
    return !gr_electors_have_majority(node, term, &term->state, has_space);
}

static bool may_have_space(const struct gr_node *node, const struct gr_term *term, uint16_t member,
    const struct gr_voter_id *voter)
{
    bool is_outdated =
        node->now.ns - term->elector[member].voted.ns > node->config.failover_timeout.ns;
    return has_space(node, term, member, voter) ||
           (member != node->config.self && is_outdated && gr_health_is_awaited(node, member));
}

bool gr_term_may_have_space(const struct gr_node *node, struct gr_term *term)
{
    return gr_electors_have_majority(node, term, &term->state, may_have_space);
}
