// Encoding and decoding of the request for a dot, and of its answer. The rules of frame.c apply.
//
// Owns nothing.
#include "wire/peer/frame_inside.h"

enum {
    DRAW_REMOVE = 1,
    DRAW_PLAIN = 2,
    DRAW_EXACT = 4,
    DRAW_ADDS = 8,     // how, and how much, follows
    DRAW_FIELD = 16,   // then its name,
    DRAW_ONCE = 32,    // or a ticket
    DRAW_ORDERED = 16, // These two are used only without DRAW_ADDS.
    DRAW_EXCLUSIVE = 32,
    DRAW_READ = 64,    // its record is what R replicas show; of a plain write: `may_read`
    DRAW_RECORD = 128, // one follows the context
};

GR_FRAME_WRITE(draw)
{
    const struct gr_draw *draw = &m->draw;
    const struct gr_increment *count = draw->count;
    unsigned flags = (draw->remove ? DRAW_REMOVE : 0) | (draw->plain ? DRAW_PLAIN : 0) |
                     (draw->exact ? DRAW_EXACT : 0) | (draw->may_read ? DRAW_READ : 0) |
                     (draw->is_ordered ? DRAW_ORDERED : 0) |
                     (draw->is_exclusive ? DRAW_EXCLUSIVE : 0) |
                     (gr_record_empty(&draw->shares) ? 0 : DRAW_RECORD);
    if (count != NULL)
        flags |= DRAW_ADDS | (count->of_field ? DRAW_FIELD : 0) |
                 (count->once.counter != 0 ? DRAW_ONCE : 0) | (count->read ? DRAW_READ : 0);
    gr_write_u8(out->writer, (uint8_t)flags);
    if (count != NULL) {
        gr_write_u8(out->writer, (uint8_t)count->add);
        gr_write_u64(out->writer, (uint64_t)count->amount);
        gr_write_u64(out->writer, (uint64_t)(count->amount >> 64));
        if (count->of_field)
            gr_write_block(out->writer, count->field);
        if (count->once.counter != 0)
            gr_field_write_dot(out, &count->once);
    }
    gr_write_varint(out->writer, draw->bytes);
    gr_field_write_context(out, &draw->seen);
    if (flags & DRAW_RECORD)
        gr_field_write_record(out, &draw->shares, false);
}

static const struct gr_increment *read_increment(struct gr_field_in *in, uint8_t flags)
{
    struct gr_increment *count = gr_arena_new(in->arena, struct gr_increment);
    count->add = (enum gr_add)gr_field_read_u8(in, GR_ADD_TICKET);
    uint64_t low = gr_read_u64(&in->reader), high = gr_read_u64(&in->reader);
    count->amount = (gr_number)((unsigned __int128)high << 64 | low);
    count->of_field = flags & DRAW_FIELD;
    count->read = flags & DRAW_READ;
    if (count->of_field)
        count->field = gr_read_block(&in->reader, GR_ELEMENT_NAME_BYTES_MAX);
    if (flags & DRAW_ONCE)
        count->once = gr_field_read_dot(in);
    if (count->add == GR_ADD_NOTHING || (count->of_field && (flags & DRAW_ONCE)) ||
        !gr_number_fits(count->amount, count->add == GR_ADD_WHOLE) ||
        ((flags & DRAW_RECORD) && !count->read))
        gr_reader_fail(&in->reader);
    in->parts = true; // of a field, or of a paged key
    return count;
}

GR_FRAME_READ(draw)
{
    uint8_t flags = gr_read_u8(&in->reader);
    struct gr_draw draw = {
        .remove = flags & DRAW_REMOVE, .plain = flags & DRAW_PLAIN, .exact = flags & DRAW_EXACT};
    if (flags & DRAW_ADDS)
        draw.count = read_increment(in, flags);
    else if (flags & ((flags & DRAW_ORDERED ? 0 : DRAW_EXCLUSIVE) | (draw.plain ? 0 : DRAW_READ)))
        gr_reader_fail(&in->reader);
    draw.is_ordered = (flags & (DRAW_ADDS | DRAW_ORDERED)) == DRAW_ORDERED;
    draw.is_exclusive = draw.is_ordered && (flags & DRAW_EXCLUSIVE);
    draw.may_read = (flags & (DRAW_ADDS | DRAW_READ)) == DRAW_READ;
    draw.bytes = gr_field_read_varint(in, GR_VALUE_BYTES_MAX);
    draw.seen = gr_field_read_context(in);
    if (flags & DRAW_RECORD)
        draw.shares = gr_field_read_record(in, GR_FIELD_VALUES_ALL);
    m->draw = draw;
}

GR_FRAME_WRITE(drawn)
{
    if (m->status != GR_OK)
        return;
    gr_field_write_dot(out, &m->drawn.dot);
    gr_write_u64(out->writer, m->drawn.above);
    gr_field_write_context(out, &m->drawn.context);
    gr_field_write_record(out, &m->drawn.record, false);
    gr_write_block(out->writer, m->drawn.shown);
}

GR_FRAME_READ(drawn)
{
    if (m->status != GR_OK)
        return;
    m->drawn.dot = gr_field_read_dot(in);
    m->drawn.above = gr_read_u64(&in->reader);
    m->drawn.context = gr_field_read_context(in);
    m->drawn.record = gr_field_read_record(in, GR_FIELD_VALUES_ALL);
    m->drawn.shown = gr_read_block(&in->reader, GR_NUMBER_TEXT_BYTES);
}
