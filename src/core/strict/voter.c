// A voter: the acceptor of Paxos, with one row for each partition.
//
//   voter-1  It refuses ballots of an epoch below its promise, and keeps the state with the highest version.
//       It promises no other epoch with the number of that state. Such a candidate has polled before the present
//       term began, and would depose its coordinator unasked (election-2).
//   voter-2  It syncs its row before it answers a request for a promise or a proposal. It refuses if it has
//       promised a later epoch meanwhile.
//   voter-3  A vote belongs to the id of the row. A missing or corrupt row gets a new id, and so does each row of a
//       store that is an old copy of itself. The node then has no vote until the voters change (term-7).
//
// Owns: node->strict, the rows, and the answers that wait for the disk. Limits: GR_STRICT_PENDING_BYTES_MAX a row.
#include "base/hash.h"
#include "core/strict/term.h"

enum { UPKEEP_MS = 50 };

struct answer {
    struct gr_list_node link;
    gr_vote_taker *tell;
    uint64_t id, write;
    struct gr_epoch epoch;
    uint32_t partition;
    uint16_t member;
    enum gr_ballot_kind kind;
};

struct gr_strict_partition *gr_strict_of(struct gr_node *node, uint32_t partition)
{
    gr_assert(partition < node->ring->partitions);
    if (node->strict == NULL) {
        struct gr_strict *strict = node->strict = gr_hook_memory(NULL, sizeof *strict);
        *strict = (struct gr_strict){
            .timer.kind = GR_TIMER_UPKEEP, .resolve_timer.kind = GR_TIMER_RESOLVE};
        strict->partition =
            gr_hook_memory(NULL, node->ring->partitions * sizeof *strict->partition);
        for (uint32_t p = 0; p < node->ring->partitions; p++)
            strict->partition[p] = (struct gr_strict_partition){0};
    }
    return &node->strict->partition[partition];
}

uint64_t gr_strict_new_id(struct gr_node *node)
{
    uint64_t number = gr_node_id(node);
    return gr_hash64(gr_bytes(&number, sizeof number), node->config.run) | 1;
}

// ---- the row -----------------------------------------------------------------------------------

struct gr_strict_state gr_strict_state_copy(
    struct gr_arena *arena, const struct gr_strict_state *state)
{
    struct gr_strict_state copy = *state;
    struct gr_strict_write *write =
        state->pending_count == 0
            ? NULL
            : gr_arena_array(arena, struct gr_strict_write, state->pending_count);
    for (uint32_t i = 0; i < state->pending_count; i++)
        write[i] = (struct gr_strict_write){state->pending[i].number,
            gr_key_copy(arena, &state->pending[i].key),
            gr_record_copy(arena, &state->pending[i].delta, false)};
    copy.pending = write;
    struct gr_commit *commit = state->commit_count == 0
                                   ? NULL
                                   : gr_arena_array(arena, struct gr_commit, state->commit_count);
    for (uint32_t i = 0; i < state->commit_count; i++)
        commit[i] = gr_commit_copy(arena, &state->commit[i]);
    copy.commit = commit;
    return copy;
}

void gr_voter_watch_commit(struct gr_node *node, const struct gr_commit *commit)
{
    int64_t failover_ns = node->config.failover_timeout.ns;
    gr_strict_wake_at(node, &node->strict->resolve_timer,
        node->now.ns + (commit->write_count > 0 ? failover_ns / 4 : 2 * failover_ns));
}

// Both states have their commits in the same order.
static void carry_times(
    struct gr_node *node, const struct gr_strict_state *from, struct gr_strict_state *to)
{
    for (uint32_t i = 0, next = 0; i < to->commit_count; i++) {
        struct gr_commit *commit = (struct gr_commit *)&to->commit[i];
        uint32_t k = next;
        while (k < from->commit_count && !gr_commit_id_equal(from->commit[k].id, commit->id))
            k++;
        bool is_new = k == from->commit_count;
        commit->accepted = is_new ? node->now : from->commit[k].accepted;
        commit->retry_at.ns = is_new ? 0 : from->commit[k].retry_at.ns;
        next = is_new ? next : k + 1;
        gr_voter_watch_commit(node, commit);
    }
}

static void keep_state(
    struct gr_node *node, struct gr_strict_partition *at, const struct gr_strict_state *state)
{
    struct gr_arena arena = {0};
    struct gr_strict_state copy = gr_strict_state_copy(&arena, state);
    carry_times(node, &at->row.state, &copy);
    node->memory += arena.bytes - at->arena.bytes;
    gr_arena_deinit(&at->arena);
    at->arena = arena;
    at->row.state = copy;
    at->accepted = node->now;
}

void gr_voter_drop_commit(struct gr_node *node, uint32_t partition, uint32_t index)
{
    struct gr_strict_partition *at = gr_strict_of(node, partition);
    struct gr_strict_state state = at->row.state;
    gr_assert(index < state.commit_count);
    struct gr_commit *commit =
        gr_arena_array(&node->scratch, struct gr_commit, --state.commit_count);
    for (uint32_t i = 0; i < state.commit_count; i++)
        commit[i] = state.commit[i < index ? i : i + 1];
    state.commit = commit;
    keep_state(node, at, &state);
}

gr_term_stamp gr_voter_stamp(struct gr_epoch epoch, const struct gr_strict_state *state)
{
    const struct gr_voter_set *set = &state->voters;
    uint64_t seed = gr_hash64(gr_bytes(&epoch, sizeof epoch), 0);
    return state->next.count > 0
               ? 0
               : gr_hash64(gr_bytes(set->voter, set->count * sizeof *set->voter), seed) | 1;
}

static void update_stamp(struct gr_node *node, uint32_t partition)
{
    const struct gr_voter_row *row = &gr_strict_of(node, partition)->row;
    const struct gr_voter_id *own =
        gr_strict_state_find(&row->state, node->ring->member[node->config.self].id);
    node->partition[partition].stamp =
        own != NULL && own->row == row->id ? gr_voter_stamp(row->promised, &row->state) : 0;
}

bool gr_voter_holds_key(struct gr_node *node, const struct gr_key *key)
{
    uint32_t partition = gr_ring_partition(node->ring, key->slot);
    const struct gr_strict_state *state = &gr_strict_of(node, partition)->row.state;
    for (uint32_t i = 0; i < state->pending_count; i++)
        if (gr_key_equal(&state->pending[i].key, key) &&
            !gr_clock_has(&node->partition[partition].clock,
                &(struct gr_dot){GR_STRICT_ACTOR, state->pending[i].number}))
            return true;
    for (uint32_t i = 0; i < state->commit_count; i++)
        for (uint32_t k = 0; k < state->commit[i].write_count; k++)
            if (gr_key_equal(&state->commit[i].write[k].key, key))
                return true;
    const struct gr_latch *latch = gr_latch_find(node, key);
    return latch != NULL && gr_latch_is_taken(latch);
}

struct gr_voter_commits gr_voter_commits(const struct gr_node *node, uint32_t partition)
{
    if (node->strict == NULL)
        return (struct gr_voter_commits){0};
    const struct gr_strict_state *state = &node->strict->partition[partition].row.state;
    const struct gr_voter_id *own =
        state->commit_count == 0
            ? NULL
            : gr_strict_state_find(state, node->ring->member[node->config.self].id);
    if (own == NULL)
        return (struct gr_voter_commits){0};
    uint8_t position = 0;
    while (position < state->voters.count && state->voters.voter[position].member != own->member)
        position++;
    return (struct gr_voter_commits){
        (struct gr_commit *)state->commit, state->commit_count, position};
}

static void write_row(struct gr_node *node, uint32_t partition)
{
    struct gr_strict_partition *at = gr_strict_of(node, partition);
    if (at->row.id == 0) // voter-3
        at->row.id = gr_strict_new_id(node);
    at->is_corrupt = false;
    update_stamp(node, partition);
    at->written = ++node->writes;
    struct gr_store_write write = {
        .number = at->written, .partition = partition, .voter = &at->row, .sync = true};
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_WRITE, .write = &write});
}

void gr_node_load_voter(struct gr_node *node, uint32_t partition, const struct gr_voter_row *row)
{
    gr_assert(!node->begun);
    struct gr_strict_partition *at = gr_strict_of(node, partition);
    at->is_corrupt = row == NULL;
    if (row == NULL)
        return;
    at->row = (struct gr_voter_row){.id = row->id, .promised = row->promised};
    keep_state(node, at, &row->state);
    update_stamp(node, partition);
}

void gr_voter_forget(struct gr_node *node, uint32_t partition)
{
    struct gr_strict_partition *at = gr_strict_of(node, partition);
    if (at->row.id == 0 && !at->is_corrupt)
        return;
    at->row.id = 0;
    if (at->is_corrupt) // restart-2
        at->row.promised.number = GR_MAX(at->row.promised.number, GR_EPOCH_SALVAGED);
    write_row(node, partition);
}

// ---- answers -----------------------------------------------------------------------------------

int gr_node_member_of_run(const struct gr_node *node, uint64_t run)
{
    for (uint16_t m = 0; m < node->ring->member_count; m++)
        if (run == (m == node->config.self ? node->config.run : node->peer[m].run))
            return m;
    return -1;
}

int gr_epoch_member(const struct gr_node *node, struct gr_epoch epoch)
{
    return epoch.number > 0 ? gr_node_member_of_run(node, epoch.run) : -1;
}

static uint64_t highest_in(const struct gr_clock *clock)
{
    const struct gr_clock_row *row = gr_clock_row(clock, GR_STRICT_ACTOR);
    if (row == NULL)
        return 0;
    return row->interval_count > 0 ? row->interval[row->interval_count - 1].last : row->base;
}

// restart-2. Flush watermarks and hints can name writes of which no replica is left.
static uint64_t highest_named(const struct gr_partition *p)
{
    uint64_t highest = highest_in(&p->tray);
    for (uint32_t i = 0; i < p->floors.count; i++)
        highest = GR_MAX(highest, highest_in(&p->floors.floor[i].below));
    return highest;
}

// restart-3. The repair of a former owner can wait for another one, which stays until the restart has ended (upkeep-3).
static bool expects_writes(const struct gr_node *node, uint32_t partition)
{
    const struct gr_damage *damage = node->partition[partition].damage;
    return (damage != NULL && (damage->unsummed || gr_holder_owns(node, partition))) ||
           gr_source_is_wanted(node, partition);
}

struct gr_replica_summary gr_voter_summarize(struct gr_node *node, uint32_t partition)
{
    const struct gr_partition *p = &node->partition[partition];
    const struct gr_clock_row *row = gr_clock_row(&p->clock, GR_STRICT_ACTOR);
    struct gr_replica_summary summary = {.exists = gr_holder_has(node, partition),
        .is_lacking = expects_writes(node, partition),
        .highest = GR_MAX(highest_in(&p->clock), highest_named(p)),
        .digest = gr_clock_horizon(&p->clock) < gr_patterns_horizon(&node->patterns)};
    if (row == NULL)
        return summary;
    summary.base = row->base;
    summary.digest = gr_hash64(gr_bytes(row->interval, row->interval_count * sizeof *row->interval),
        2 * row->base + summary.digest);
    return summary;
}

// Another node asks because it suspects the coordinator.
static bool reaches_coordinator(struct gr_node *node, struct gr_epoch epoch)
{
    int member = gr_epoch_member(node, epoch);
    if (member < 0 || member == node->config.self || node->peer[member].draining)
        return false;
    gr_reach_suspect(node, (uint16_t)member);
    return gr_health_is_awaited(node, (uint16_t)member);
}

// voter-1.
static bool is_outdated(const struct gr_node *node, const struct answer *answer)
{
    const struct gr_voter_row *row = &node->strict->partition[answer->partition].row;
    bool has_lost_race = answer->kind == GR_BALLOT_PREPARE &&
                         answer->epoch.number == row->state.epoch.number &&
                         answer->epoch.run != row->state.epoch.run;
    return answer->kind != GR_BALLOT_POLL && answer->kind != GR_BALLOT_SITE_POLL &&
           (gr_epoch_compare(answer->epoch, row->promised) < 0 || has_lost_race) &&
           GR_RULE(node, STRICT_PROMISE_BROKEN);
}

static void send_answer(struct gr_node *node, const struct answer *answer, enum gr_err status)
{
    const struct gr_voter_row *row = &gr_strict_of(node, answer->partition)->row;
    struct gr_vote_reply vote = {.row = row->id,
        .promised = row->promised,
        .settled = gr_strict_state_settled(&row->state),
        .is_low = node->low_space,
        .is_volatile = node->config.is_volatile};
    if (status == GR_OK && is_outdated(node, answer))
        status = GR_ERR_NOT_COORDINATOR;
    if (answer->kind == GR_BALLOT_POLL)
        vote.reaches_coordinator = reaches_coordinator(node, row->promised);
    if (answer->kind <= GR_BALLOT_PREPARE)
        vote.replica = gr_voter_summarize(node, answer->partition);
    if (answer->kind == GR_BALLOT_PREPARE && status == GR_OK && row->state.sequence > 0)
        vote.state = &row->state;
    answer->tell(node, answer->member,
        &(struct gr_message){.type = GR_MSG_VOTE,
            .id = answer->id,
            .status = status,
            .vote = {.partition = answer->partition, .reply = &vote}});
}

// voter-2.
void gr_voter_on_synced(struct gr_node *node)
{
    while (node->strict->answers.first != NULL) {
        struct answer *answer = GR_CONTAINER(node->strict->answers.first, struct answer, link);
        if (answer->write > node->synced)
            return;
        gr_list_remove(&node->strict->answers, &answer->link);
        send_answer(node, answer, GR_OK);
        gr_hook_memory(answer, 0);
    }
}

// voter-1.
static void take(struct gr_node *node, uint32_t partition, const struct gr_ballot *ballot)
{
    struct gr_strict_partition *at = gr_strict_of(node, partition);
    bool promises = gr_epoch_compare(ballot->epoch, at->row.promised) > 0;
    bool accepts = ballot->state != NULL && gr_strict_state_is_later(ballot->state, &at->row.state);
    if (promises) {
        gr_coordinator_on_promise(node, partition, gr_epoch_member(node, at->row.promised),
            gr_epoch_member(node, ballot->epoch));
        at->row.promised = ballot->epoch;
    }
    if (accepts) {
        keep_state(node, at, ballot->state);
        gr_upkeep_wake(node, UPKEEP_MS);
    }
    if (promises || accepts)
        write_row(node, partition);
}

void gr_voter_vote(struct gr_node *node, uint16_t member, const struct gr_message *message,
    enum gr_err status, gr_vote_taker *tell)
{
    const struct gr_ballot *ballot = message->ballot.request;
    const struct gr_strict_partition *at = gr_strict_of(node, message->ballot.partition);
    struct answer answer = {.tell = tell,
        .id = message->id,
        .epoch = ballot->epoch,
        .partition = message->ballot.partition,
        .member = member,
        .kind = ballot->kind};
    bool changes = ballot->kind == GR_BALLOT_PREPARE || ballot->kind == GR_BALLOT_PROPOSE;
    if (status == GR_OK && ballot->kind != GR_BALLOT_CONFIRM && ballot->kind != GR_BALLOT_SITE_POLL)
        status = node->store;
    if (status != GR_OK || !changes || is_outdated(node, &answer)) {
        send_answer(node, &answer, status);
        return;
    }
    take(node, message->ballot.partition, ballot);
    answer.write = at->written;
    if (answer.write <= node->synced || !GR_RULE(node, STRICT_VOTE_UNSYNCED)) {
        send_answer(node, &answer, GR_OK);
        return;
    }
    struct answer *waiting = gr_hook_memory(NULL, sizeof *waiting);
    *waiting = answer;
    gr_list_append(&node->strict->answers, &waiting->link);
}

void gr_voter_deinit(struct gr_node *node)
{
    struct gr_strict *strict = node->strict;
    for (struct gr_list_node *link; (link = gr_list_take(&strict->answers)) != NULL;)
        gr_hook_memory(GR_CONTAINER(link, struct answer, link), 0);
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        node->memory -= strict->partition[p].arena.bytes;
        gr_arena_deinit(&strict->partition[p].arena);
    }
    gr_timer_stop(&node->timers, &strict->timer);
    gr_timer_stop(&node->timers, &strict->resolve_timer);
    gr_arena_deinit(&strict->arena);
    gr_hook_memory(strict->partition, 0);
    node->strict = gr_hook_memory(strict, 0);
}
