// Encoding and decoding of DELTA, READ and STATE, which write and read a replica. The rules of frame.c apply.
//
// Owns nothing.
#include "core/data/pages.h"
#include "wire/peer/frame_inside.h"

// ---- a write on its way to replicas ----------------------------------------------------------

static void write_relay(struct gr_field_out *out, const struct gr_msg_delta *delta)
{
    gr_write_varint(out->writer, delta->asked_by);
    gr_assert(delta->relay_count < GR_REPLICAS_MAX);
    gr_write_u8(out->writer, (uint8_t)delta->relay_count);
    for (uint32_t i = 0; i < delta->relay_count; i++)
        gr_write_varint(out->writer, delta->relay_list[i]);
}

static void read_relay(struct gr_field_in *in, struct gr_msg_delta *delta)
{
    delta->asked_by = gr_field_read_varint(in, GR_MEMBER_ID_MAX);
    delta->relay_count = gr_field_read_u8(in, GR_REPLICAS_MAX - 1);
    if ((delta->owed_to != 0) + (delta->asked_by != 0) + (delta->relay_count != 0) > 1)
        gr_reader_fail(&in->reader);
    uint64_t *list =
        delta->relay_count > 0 ? gr_arena_array(in->arena, uint64_t, delta->relay_count) : NULL;
    for (uint32_t i = 0; i < delta->relay_count; i++) {
        list[i] = gr_field_read_varint(in, GR_MEMBER_ID_MAX);
        if (list[i] == 0)
            gr_reader_fail(&in->reader);
    }
    delta->relay_list = list;
}

// It stands where a record would begin, and no record begins so.
enum { PIECE = (1 << 21) - 5 };

void gr_frame_write_piece(
    struct gr_field_out *out, const struct gr_message *m, const struct gr_record *write)
{
    if (m->piece_total > 0) {
        gr_write_varint(out->writer, PIECE);
        gr_write_varint(out->writer, m->piece_first);
        gr_write_varint(out->writer, m->piece_total);
    }
    gr_field_write_record(out, write, false);
}

struct gr_record gr_frame_read_piece(
    struct gr_field_in *in, struct gr_message *m, enum gr_field_values values)
{
    struct gr_reader ahead = in->reader;
    bool is_piece = gr_read_varint(&ahead) == PIECE;
    if (is_piece) {
        in->reader = ahead;
        m->piece_first = (uint32_t)gr_field_read_varint(in, GR_FRAME_ITEMS_MAX);
        m->piece_total = (uint32_t)gr_field_read_varint(in, GR_FRAME_ITEMS_MAX);
    }
    struct gr_record write = gr_field_read_record(in, values);
    uint32_t count = gr_record_elements(&write);
    if (is_piece && (count == 0 || m->piece_first + count > m->piece_total))
        gr_reader_fail(&in->reader);
    return write;
}

enum {
    DELTA_DURABLE = 1,
    DELTA_DOUBTFUL = 2,
    DELTA_DEGRADED = 4,
    DELTA_BARE = 8,
    DELTA_STAMP = 16
};

// A stamp that a flag has announced is not 0.
static gr_term_stamp read_stamp(struct gr_field_in *in, bool is_present)
{
    gr_term_stamp stamp = is_present ? gr_read_u64(&in->reader) : 0;
    in->reader.bad |= is_present && stamp == 0;
    return stamp;
}

GR_FRAME_WRITE(delta)
{
    const struct gr_msg_delta *delta = &m->delta;
    gr_write_varint(out->writer, delta->owed_to);
    gr_write_u8(out->writer,
        (delta->must_sync ? DELTA_DURABLE : 0) | (delta->doubtful ? DELTA_DOUBTFUL : 0) |
            (delta->degraded ? DELTA_DEGRADED : 0) | (delta->without_values ? DELTA_BARE : 0) |
            (delta->stamp != 0 ? DELTA_STAMP : 0));
    if (delta->stamp != 0)
        gr_write_u64(out->writer, delta->stamp);
    write_relay(out, delta);
    gr_field_write_dot(out, &delta->dot);
    gr_frame_write_piece(out, m, &delta->record);
}

GR_FRAME_READ(delta)
{
    struct gr_msg_delta *delta = &m->delta;
    delta->owed_to = gr_field_read_varint(in, GR_MEMBER_ID_MAX);
    uint8_t flags = gr_field_read_u8(in, 2 * DELTA_STAMP - 1);
    delta->stamp = read_stamp(in, flags & DELTA_STAMP);
    delta->without_values = flags & DELTA_BARE;
    delta->degraded = flags & DELTA_DEGRADED;
    delta->must_sync = flags & DELTA_DURABLE;
    delta->doubtful = flags & DELTA_DOUBTFUL;
    read_relay(in, delta);
    delta->dot = gr_field_read_dot(in);
    delta->record = delta->without_values ? gr_field_read_record(in, GR_FIELD_VALUES_ANY)
                                          : gr_frame_read_piece(in, m, GR_FIELD_VALUES_ALL);
    in->reader.bad |=
        delta->without_values && (delta->owed_to != 0 || delta->record.folder != NULL);
}

// ---- a key that is asked for -------------------------------------------------------------------

enum {
    READ_BARE = 1,
    READ_SCOPE = 2, // follows
    READ_BOUNDED = 4,
    READ_STAMP = 8, // follows
    READ_AGREED = 16,
    READ_ORDERED = 32,
};

GR_FRAME_WRITE(read)
{
    bool scope = !gr_scope_is_empty(&m->read.scope);
    gr_write_u8(out->writer,
        (uint8_t)((m->read.without_values ? READ_BARE : 0) | (scope ? READ_SCOPE : 0) |
                  (m->read.bounded ? READ_BOUNDED : 0) | (m->read.stamp != 0 ? READ_STAMP : 0) |
                  (m->read.wants_agreed ? READ_AGREED : 0) |
                  (m->read.is_ordered ? READ_ORDERED : 0)));
    if (m->read.stamp != 0)
        gr_write_u64(out->writer, m->read.stamp);
    gr_write_varint(out->writer, m->read.owed_to);
    if (scope)
        gr_field_write_scope(out, &m->read.scope);
}

GR_FRAME_READ(read)
{
    uint8_t flags = gr_field_read_u8(in, 2 * READ_ORDERED - 1);
    m->read.is_ordered = flags & READ_ORDERED;
    m->read.stamp = read_stamp(in, flags & READ_STAMP);
    m->read.wants_agreed = flags & READ_AGREED;
    m->read.bounded = flags & READ_BOUNDED;
    m->read.without_values = flags & READ_BARE;
    m->read.owed_to = gr_field_read_varint(in, GR_MEMBER_ID_MAX);
    if (flags & READ_SCOPE)
        m->read.scope = gr_field_read_scope(in);
}

// It stands where a record would begin, and no record begins so.
enum {
    STATE_CLOCK = (1 << 21) - 3,
    STATE_PAGES = STATE_CLOCK - 1,
    STATE_MARKED = STATE_CLOCK - 3,
    STATE_STAMP = STATE_CLOCK - 4,
    STATE_AGREED = STATE_CLOCK - 5,
    STATE_AGE = STATE_CLOCK - 6
};

// True: the next field begins with that mark, which has been read.
static bool read_mark(struct gr_field_in *in, uint64_t mark)
{
    struct gr_reader ahead = in->reader;
    if (gr_read_varint(&ahead) != mark)
        return false;
    in->reader = ahead;
    return true;
}

static const struct gr_clock *read_clock(struct gr_field_in *in)
{
    struct gr_clock *clock = gr_arena_array(in->arena, struct gr_clock, 1);
    *clock = gr_field_read_clock(in);
    return clock;
}

GR_FRAME_WRITE(state)
{
    if (m->state.is_ordered) {
        gr_write_varint(out->writer, STATE_AGE);
        gr_write_varint(out->writer, m->state.age_us);
    }
    if (m->state.marked)
        gr_write_varint(out->writer, STATE_MARKED);
    if (m->state.has_stamp)
        gr_write_varint(out->writer, STATE_STAMP);
    if (m->state.agreed != NULL) {
        gr_write_varint(out->writer, STATE_AGREED);
        gr_field_write_clock(out, m->state.agreed);
    }
    if (m->state.clock != NULL) {
        gr_write_varint(out->writer, STATE_CLOCK);
        gr_field_write_clock(out, m->state.clock);
    } else if (m->state.page_digests != NULL) {
        gr_write_varint(out->writer, STATE_PAGES);
        for (uint32_t page = 0; page < GR_PAGES; page++)
            gr_write_u64(out->writer, m->state.page_digests[page]);
    }
    gr_field_write_record(out, &m->state.record, false);
}

static void read_state_marks(struct gr_field_in *in, struct gr_msg_state *state)
{
    state->is_ordered = read_mark(in, STATE_AGE);
    state->age_us = state->is_ordered ? (uint32_t)gr_field_read_varint(in, UINT32_MAX) : 0;
    state->marked = read_mark(in, STATE_MARKED);
    state->has_stamp = read_mark(in, STATE_STAMP);
    state->agreed = read_mark(in, STATE_AGREED) ? read_clock(in) : NULL;
    if (read_mark(in, STATE_PAGES)) {
        uint64_t *digest = gr_arena_array(in->arena, uint64_t, GR_PAGES);
        for (uint32_t page = 0; page < GR_PAGES; page++)
            digest[page] = gr_read_u64(&in->reader);
        state->page_digests = digest;
    } else if (read_mark(in, STATE_CLOCK)) {
        state->clock = read_clock(in);
    }
}

GR_FRAME_READ(state)
{
    struct gr_reader ahead = in->reader;
    if (gr_read_varint(&ahead) >= STATE_AGE)
        read_state_marks(in, &m->state);
    in->parts = true;
    m->state.record = gr_field_read_record(in, GR_FIELD_VALUES_ANY);
}
