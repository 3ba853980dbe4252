// Random states, ballots and votes of strict keys, and comparisons that look at every field.
#ifndef GR_TEST_UNIT_BALLOT_PARTS_H
#define GR_TEST_UNIT_BALLOT_PARTS_H

#include "core/data/draft.h"
#include "test/unit/frame_command_parts.h"

static inline struct gr_epoch some_epoch(struct gr_random *random)
{
    struct gr_epoch epoch = {.number = some_counter(random)};
    epoch.run = gr_random_next(random);
    return epoch;
}

static inline struct gr_voter_set some_voters(struct gr_random *random, uint8_t count)
{
    struct gr_voter_set set = {.count = count};
    for (uint8_t i = 0; i < count; i++) {
        set.voter[i].member = gr_random_next(random) << 8 | (i + 1u);
        set.voter[i].row = gr_random_next(random) | 1;
    }
    return set;
}

static inline struct gr_commit some_prepared(struct gr_random *random, struct gr_arena *arena)
{
    struct gr_commit commit = some_commit(random, arena, false);
    struct gr_prepared_write *write = gr_arena_new(arena, struct gr_prepared_write);
    struct gr_dot dot = gr_draft_dot(1);
    write->key = some_key(random, arena);
    write->draft.context = gr_context_make(arena, NULL, 0, &dot, 1);
    write->id = some_origin(random).id;
    write->follows = some_flag(random);
    commit.write = write;
    commit.write_count = 1;
    return commit;
}

static inline const struct gr_strict_state *some_strict_state(
    struct gr_random *random, struct gr_arena *arena)
{
    struct gr_strict_state *state = gr_arena_new(arena, struct gr_strict_state);
    state->epoch = some_epoch(random);
    state->sequence = some_counter(random);
    state->voters = some_voters(random, 1 + gr_random_below(random, GR_REPLICAS_MAX));
    state->next = some_voters(random, some_replicas(random));
    state->ring = some_u64(random);
    state->is_restarting = some_flag(random);
    state->last = some_counter(random) / 4;
    state->pending_count = (uint32_t)gr_random_below(random, 4);
    struct gr_strict_write *write =
        gr_arena_array(arena, struct gr_strict_write, state->pending_count);
    for (uint32_t i = 0; i < state->pending_count; i++) {
        state->last += 1 + gr_random_below(random, 3);
        struct gr_dot dot = {GR_STRICT_ACTOR, state->last};
        struct gr_sibling *sibling = gr_arena_new(arena, struct gr_sibling);
        *sibling = (struct gr_sibling){.dot = dot, .value = some_bytes(random, arena, 0, 500)};
        write[i] = (struct gr_strict_write){.number = state->last, .key = some_key(random, arena)};
        write[i].delta.context = gr_context_make(arena, NULL, 0, &dot, 1);
        write[i].delta.count = some_flag(random);
        write[i].delta.sibling = write[i].delta.count > 0 ? sibling : NULL;
    }
    state->pending = write;
    state->forgotten = some_flag(random) ? some_u64(random) : 0;
    state->commit_count = (uint32_t)gr_random_below(random, 3);
    struct gr_commit *commit = gr_arena_array(arena, struct gr_commit, state->commit_count);
    for (uint32_t i = 0; i < state->commit_count; i++)
        commit[i] =
            some_flag(random) ? some_prepared(random, arena) : some_commit(random, arena, true);
    state->commit = commit;
    return state;
}

static inline const struct gr_ballot *some_ballot(struct gr_random *random, struct gr_arena *arena)
{
    struct gr_ballot *ballot = gr_arena_new(arena, struct gr_ballot);
    ballot->kind = (enum gr_ballot_kind)gr_random_below(random, GR_BALLOT_SITE_POLL + 1);
    ballot->bid = (enum gr_bid)gr_random_below(random, GR_BID_NEEDED + 1);
    ballot->ends_claims = some_flag(random);
    if (ballot->kind == GR_BALLOT_SITE_POLL)
        ballot->avoided = (uint8_t)gr_random_below(random, UINT8_MAX + 1);
    ballot->state = ballot->kind == GR_BALLOT_PROPOSE ? some_strict_state(random, arena) : NULL;
    ballot->epoch = ballot->state != NULL ? ballot->state->epoch : some_epoch(random);
    return ballot;
}

static inline const struct gr_vote_reply *some_vote(
    struct gr_random *random, struct gr_arena *arena)
{
    struct gr_vote_reply *vote = gr_arena_new(arena, struct gr_vote_reply);
    vote->row = some_u64(random);
    vote->promised = some_epoch(random);
    vote->settled = some_counter(random);
    vote->reaches_coordinator = some_flag(random);
    vote->is_low = some_flag(random);
    vote->is_volatile = some_flag(random);
    vote->replica.exists = some_flag(random);
    vote->replica.is_lacking = some_flag(random);
    vote->replica.base = some_counter(random);
    vote->replica.highest = some_counter(random);
    vote->replica.digest = some_u64(random);
    vote->state = some_flag(random) ? some_strict_state(random, arena) : NULL;
    return vote;
}

static inline void add_ballot(
    struct gr_random *random, struct gr_arena *arena, struct gr_message *m)
{
    uint32_t partition = (uint32_t)gr_random_below(random, GR_PARTITIONS_MAX);
    if (m->type == GR_MSG_BALLOT)
        m->ballot = (struct gr_msg_ballot){partition, some_ballot(random, arena)};
    if (m->type == GR_MSG_VOTE)
        m->vote = (struct gr_msg_vote){partition, some_vote(random, arena)};
    if (m->type == GR_MSG_SURVEY)
        m->survey.round = (uint32_t)gr_random_next(random);
    if (m->type == GR_MSG_COLLECT)
        m->collect.round = (uint32_t)gr_random_next(random);
    if (m->type == GR_MSG_FLOOR_IF)
        m->floor_if.patterns = gr_random_next(random);
    if (m->type == GR_MSG_FORGET) {
        m->forget = (struct gr_msg_forget){.partition = partition, .is_known = some_flag(random)};
        m->forget.id = some_commit(random, arena, false).id;
    }
    if (m->type == GR_MSG_WAKE)
        m->wake = (struct gr_msg_wake){gr_random_next(random), partition};
}

static inline bool same_voters(const struct gr_voter_set *a, const struct gr_voter_set *b)
{
    return a->count == b->count && memcmp(a->voter, b->voter, a->count * sizeof *a->voter) == 0;
}

static inline bool same_strict_state(
    const struct gr_strict_state *a, const struct gr_strict_state *b)
{
    if (a == NULL || b == NULL)
        return a == b;
    bool same = gr_epoch_compare(a->epoch, b->epoch) == 0 && a->sequence == b->sequence &&
                same_voters(&a->voters, &b->voters) && same_voters(&a->next, &b->next) &&
                a->ring == b->ring && a->last == b->last && a->is_restarting == b->is_restarting &&
                a->pending_count == b->pending_count && a->forgotten == b->forgotten &&
                a->commit_count == b->commit_count;
    for (uint32_t i = 0; same && i < a->commit_count; i++)
        same = same_commit(&a->commit[i], &b->commit[i]);
    for (uint32_t i = 0; same && i < a->pending_count; i++)
        same = a->pending[i].number == b->pending[i].number &&
               same_key(&a->pending[i].key, &b->pending[i].key) &&
               same_record(&a->pending[i].delta, &b->pending[i].delta);
    return same;
}

static inline bool same_ballot(const struct gr_ballot *a, const struct gr_ballot *b)
{
    return a->kind == b->kind && a->bid == b->bid && gr_epoch_compare(a->epoch, b->epoch) == 0 &&
           a->ends_claims == b->ends_claims && a->avoided == b->avoided &&
           same_strict_state(a->state, b->state);
}

static inline bool same_vote(const struct gr_vote_reply *a, const struct gr_vote_reply *b)
{
    return a->row == b->row && gr_epoch_compare(a->promised, b->promised) == 0 &&
           a->settled == b->settled && a->reaches_coordinator == b->reaches_coordinator &&
           a->is_low == b->is_low && a->is_volatile == b->is_volatile &&
           a->replica.exists == b->replica.exists &&
           a->replica.is_lacking == b->replica.is_lacking && a->replica.base == b->replica.base &&
           a->replica.highest == b->replica.highest && a->replica.digest == b->replica.digest &&
           same_strict_state(a->state, b->state);
}

#endif
