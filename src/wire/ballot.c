// The encoding of a strict state (docs/internals/peer-protocol.md).
//
// Owns: nothing.
#include "wire/ballot.h"

#include "core/data/draft.h"

enum { WRITE_BYTES_MIN = 6, COMMIT_BYTES_MIN = 20 };
enum { IS_RESTARTING = 1 << 0, HAS_COMMITS = 1 << 1 };

static void require(struct gr_field_in *in, bool condition)
{
    if (!condition)
        gr_reader_fail(&in->reader);
}

void gr_field_write_epoch(struct gr_field_out *out, struct gr_epoch epoch)
{
    gr_write_varint(out->writer, epoch.number);
    gr_write_u64(out->writer, epoch.run);
}

struct gr_epoch gr_field_read_epoch(struct gr_field_in *in)
{
    struct gr_epoch epoch = {.number = gr_field_read_varint(in, GR_COUNTER_MAX)};
    epoch.run = gr_read_u64(&in->reader);
    return epoch;
}

static void write_voters(struct gr_writer *w, const struct gr_voter_set *set)
{
    gr_write_u8(w, set->count);
    for (uint8_t i = 0; i < set->count; i++) {
        gr_write_u64(w, set->voter[i].member);
        gr_write_u64(w, set->voter[i].row);
    }
}

static struct gr_voter_set read_voters(struct gr_field_in *in)
{
    struct gr_voter_set set = {.count = gr_field_read_u8(in, GR_REPLICAS_MAX)};
    for (uint8_t i = 0; i < set.count; i++) {
        set.voter[i].member = gr_read_u64(&in->reader);
        set.voter[i].row = gr_read_u64(&in->reader);
        require(in, set.voter[i].member != 0 && set.voter[i].row != 0);
        for (uint8_t k = 0; k < i; k++)
            require(in, set.voter[k].member != set.voter[i].member);
    }
    return set;
}

void gr_field_write_commit(struct gr_field_out *out, const struct gr_commit *commit)
{
    struct gr_writer *w = out->writer;
    gr_write_u64(w, commit->id.run);
    gr_write_u64(w, commit->id.time);
    gr_write_varint(w, commit->transaction);
    gr_write_varint(w, commit->primary);
    gr_field_spend(out, commit->other_count + commit->write_count);
    gr_write_varint(w, commit->other_count);
    for (uint32_t i = 0; i < commit->other_count; i++)
        gr_write_varint(w, commit->other[i]);
    gr_write_varint(w, commit->write_count);
    for (uint32_t i = 0; i < commit->write_count; i++) {
        const struct gr_prepared_write *write = &commit->write[i];
        gr_field_write_key(out, &write->key);
        gr_field_write_record(out, &write->draft, false);
        gr_write_u64(w, write->id.run);
        gr_write_varint(w, write->id.number);
        gr_write_u8(w, write->follows);
    }
}

struct gr_commit gr_field_read_commit(struct gr_field_in *in)
{
    struct gr_commit commit = {.id.run = gr_read_u64(&in->reader)};
    commit.id.time = gr_read_u64(&in->reader);
    commit.transaction = gr_read_varint(&in->reader);
    commit.primary = (uint32_t)gr_field_read_varint(in, GR_PARTITIONS_MAX - 1);
    commit.other_count = gr_field_read_count(in, 1);
    uint32_t *other = gr_arena_array(in->arena, uint32_t, commit.other_count);
    for (uint32_t i = 0; i < commit.other_count; i++)
        other[i] = (uint32_t)gr_field_read_varint(in, GR_PARTITIONS_MAX - 1);
    commit.write_count = gr_field_read_count(in, WRITE_BYTES_MIN);
    require(in, commit.transaction != 0 && (commit.other_count == 0 || commit.write_count == 0));
    struct gr_prepared_write *write =
        gr_arena_array(in->arena, struct gr_prepared_write, commit.write_count);
    for (uint32_t i = 0; i < commit.write_count && !in->reader.bad; i++) {
        write[i].key = gr_field_read_key(in);
        write[i].draft = gr_field_read_record(in, GR_FIELD_VALUES_ALL);
        write[i].id.run = gr_read_u64(&in->reader);
        write[i].id.number = gr_read_varint(&in->reader);
        write[i].follows = gr_field_read_u8(in, 1);
        require(in, !in->reader.bad && !gr_record_empty(&write[i].draft) &&
                        gr_draft_is_sound(&write[i].draft, GR_STRICT_ACTOR) &&
                        gr_draft_shares(&write[i].draft) == 0);
    }
    commit.other = other;
    commit.write = write;
    return commit;
}

void gr_field_write_strict_state(struct gr_field_out *out, const struct gr_strict_state *state)
{
    struct gr_writer *w = out->writer;
    gr_write_varint(w, state->sequence);
    if (state->sequence == 0)
        return;
    gr_field_write_epoch(out, state->epoch);
    write_voters(w, &state->voters);
    write_voters(w, &state->next);
    gr_write_varint(w, state->ring);
    gr_write_varint(w, state->last);
    bool has_commits = state->commit_count > 0 || state->forgotten != 0;
    gr_write_u8(w, (uint8_t)(state->is_restarting * IS_RESTARTING | has_commits * HAS_COMMITS));
    gr_field_spend(out, state->pending_count);
    gr_write_varint(w, state->pending_count);
    for (uint32_t i = 0; i < state->pending_count; i++) {
        gr_write_varint(w, state->pending[i].number);
        gr_field_write_key(out, &state->pending[i].key);
        gr_field_write_record(out, &state->pending[i].delta, false);
    }
    if (!has_commits)
        return;
    gr_write_varint(w, state->forgotten);
    gr_field_spend(out, state->commit_count);
    gr_write_varint(w, state->commit_count);
    for (uint32_t i = 0; i < state->commit_count; i++)
        gr_field_write_commit(out, &state->commit[i]);
}

struct gr_strict_state gr_field_read_strict_state(struct gr_field_in *in)
{
    struct gr_strict_state state = {.sequence = gr_read_varint(&in->reader)};
    if (state.sequence == 0)
        return state;
    state.epoch = gr_field_read_epoch(in);
    state.voters = read_voters(in);
    state.next = read_voters(in);
    state.ring = gr_read_varint(&in->reader);
    state.last = gr_field_read_varint(in, GR_COUNTER_MAX / 2);
    uint8_t flags = gr_field_read_u8(in, IS_RESTARTING | HAS_COMMITS);
    state.is_restarting = flags & IS_RESTARTING;
    state.pending_count = gr_field_read_count(in, WRITE_BYTES_MIN);
    require(in, state.voters.count > 0);
    struct gr_strict_write *write =
        gr_arena_array(in->arena, struct gr_strict_write, state.pending_count);
    for (uint32_t i = 0; i < state.pending_count && !in->reader.bad; i++) {
        write[i].number = gr_field_read_varint(in, state.last);
        write[i].key = gr_field_read_key(in);
        write[i].delta = gr_field_read_record(in, GR_FIELD_VALUES_ALL);
        require(in, !in->reader.bad && write[i].number > (i == 0 ? 0 : write[i - 1].number) &&
                        gr_record_is_sound(&write[i].delta) &&
                        gr_record_is_write(
                            &write[i].delta, &(struct gr_dot){GR_STRICT_ACTOR, write[i].number}));
    }
    state.pending = write;
    if (!(flags & HAS_COMMITS))
        return state;
    state.forgotten = gr_read_varint(&in->reader);
    state.commit_count = gr_field_read_count(in, COMMIT_BYTES_MIN);
    require(in, state.commit_count > 0 || state.forgotten != 0);
    struct gr_commit *commit = gr_arena_array(in->arena, struct gr_commit, state.commit_count);
    for (uint32_t i = 0; i < state.commit_count && !in->reader.bad; i++)
        commit[i] = gr_field_read_commit(in);
    state.commit = commit;
    return state;
}
