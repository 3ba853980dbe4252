// The encoding of a strict state (docs/internals/peer-protocol.md).
//
// Owns: nothing.
#include "wire/ballot.h"

enum { WRITE_BYTES_MIN = 6 };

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
    gr_write_u8(w, state->is_restarting);
    gr_field_spend(out, state->pending_count);
    gr_write_varint(w, state->pending_count);
    for (uint32_t i = 0; i < state->pending_count; i++) {
        gr_write_varint(w, state->pending[i].number);
        gr_field_write_key(out, &state->pending[i].key);
        gr_field_write_record(out, &state->pending[i].delta, false);
    }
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
    state.is_restarting = gr_field_read_u8(in, 1);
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
    return state;
}
