// Encoding and decoding of the messages that agree on strict writes. The rules of frame.c apply.
//
// Owns nothing.
#include "wire/ballot.h"
#include "wire/peer/frame_inside.h"

enum { ENDS_CLAIMS = 1 << 2 }; // added to the bid

enum {
    REACHES = 1 << 0,
    IS_LOW = 1 << 1,
    IS_VOLATILE = 1 << 2,
    EXISTS = 1 << 3,
    IS_LACKING = 1 << 4,
    HAS_STATE = 1 << 5,
};

static const struct gr_strict_state *read_state(struct gr_field_in *in)
{
    struct gr_strict_state *state = gr_arena_new(in->arena, struct gr_strict_state);
    *state = gr_field_read_strict_state(in);
    if (state->sequence == 0)
        gr_reader_fail(&in->reader);
    return state;
}

GR_FRAME_WRITE(ballot)
{
    const struct gr_ballot *ballot = m->ballot.request;
    gr_assert((ballot->kind == GR_BALLOT_PROPOSE) == (ballot->state != NULL));
    gr_write_varint(out->writer, m->ballot.partition);
    gr_write_u8(out->writer, (uint8_t)ballot->kind);
    gr_write_u8(out->writer, (uint8_t)(ballot->bid | ballot->ends_claims * ENDS_CLAIMS));
    if (ballot->kind == GR_BALLOT_SITE_POLL)
        gr_write_u8(out->writer, ballot->avoided);
    if (ballot->state != NULL)
        gr_field_write_strict_state(out, ballot->state);
    else
        gr_field_write_epoch(out, ballot->epoch);
}

GR_FRAME_READ(ballot)
{
    struct gr_ballot *ballot = gr_arena_new(in->arena, struct gr_ballot);
    m->ballot.request = ballot;
    m->ballot.partition = (uint32_t)gr_field_read_varint(in, GR_PARTITIONS_MAX - 1);
    ballot->kind = (enum gr_ballot_kind)gr_field_read_u8(in, GR_BALLOT_SITE_POLL);
    uint8_t bid = gr_field_read_u8(in, ENDS_CLAIMS | GR_BID_NEEDED);
    ballot->ends_claims = bid & ENDS_CLAIMS;
    ballot->bid = (enum gr_bid)(bid & ~ENDS_CLAIMS);
    in->reader.bad |= ballot->bid > GR_BID_NEEDED;
    if (ballot->kind == GR_BALLOT_SITE_POLL)
        ballot->avoided = gr_read_u8(&in->reader);
    ballot->state = ballot->kind == GR_BALLOT_PROPOSE ? read_state(in) : NULL;
    ballot->epoch = ballot->state != NULL ? ballot->state->epoch : gr_field_read_epoch(in);
}

GR_FRAME_WRITE(vote)
{
    const struct gr_vote_reply *vote = m->vote.reply;
    const struct gr_replica_summary *replica = &vote->replica;
    struct gr_writer *w = out->writer;
    gr_write_varint(w, m->vote.partition);
    gr_write_u8(w, (uint8_t)(vote->reaches_coordinator * REACHES | vote->is_low * IS_LOW |
                             vote->is_volatile * IS_VOLATILE | replica->exists * EXISTS |
                             replica->is_lacking * IS_LACKING | (vote->state != NULL) * HAS_STATE));
    gr_write_u64(w, vote->row);
    gr_field_write_epoch(out, vote->promised);
    gr_write_varint(w, vote->settled);
    gr_write_varint(w, replica->base);
    gr_write_varint(w, replica->highest);
    gr_write_varint(w, replica->digest);
    if (vote->state != NULL)
        gr_field_write_strict_state(out, vote->state);
}

GR_FRAME_READ(vote)
{
    struct gr_vote_reply *vote = gr_arena_new(in->arena, struct gr_vote_reply);
    m->vote.reply = vote;
    m->vote.partition = (uint32_t)gr_field_read_varint(in, GR_PARTITIONS_MAX - 1);
    uint8_t flags = gr_field_read_u8(in, 2 * HAS_STATE - 1);
    vote->reaches_coordinator = flags & REACHES;
    vote->is_low = flags & IS_LOW;
    vote->is_volatile = flags & IS_VOLATILE;
    vote->replica.exists = flags & EXISTS;
    vote->replica.is_lacking = flags & IS_LACKING;
    vote->row = gr_read_u64(&in->reader);
    vote->promised = gr_field_read_epoch(in);
    vote->settled = gr_field_read_varint(in, GR_COUNTER_MAX);
    vote->replica.base = gr_field_read_varint(in, GR_COUNTER_MAX);
    vote->replica.highest = gr_field_read_varint(in, GR_COUNTER_MAX);
    vote->replica.digest = gr_read_varint(&in->reader);
    vote->state = flags & HAS_STATE ? read_state(in) : NULL;
}

GR_FRAME_WRITE(floor_if)
{
    gr_write_u64(out->writer, m->floor_if.patterns);
}

GR_FRAME_READ(floor_if)
{
    m->floor_if.patterns = gr_read_u64(&in->reader);
}

GR_FRAME_WRITE(forget)
{
    gr_write_varint(out->writer, m->forget.partition);
    gr_write_u64(out->writer, m->forget.id.run);
    gr_write_u64(out->writer, m->forget.id.time);
    gr_write_u8(out->writer, m->forget.is_known);
}

GR_FRAME_READ(forget)
{
    m->forget.partition = (uint32_t)gr_field_read_varint(in, GR_PARTITIONS_MAX - 1);
    m->forget.id.run = gr_read_u64(&in->reader);
    m->forget.id.time = gr_read_u64(&in->reader);
    m->forget.is_known = gr_field_read_u8(in, 1);
}
