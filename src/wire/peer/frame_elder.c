// The write messages of release 0.1.0 (core/request/elder.c). A 0.1.0 node sends FORWARD and
// receives FORWARDED and ACKED in reply.
//
// Owns nothing.
#include "wire/peer/frame_inside.h"

enum { WRITE_REMOVE = 1, WRITE_PLAIN = 2 };

static void write_write(struct gr_field_out *out, const struct gr_write *write)
{
    gr_field_write_dot(out, &write->dot);
    gr_write_u64(out->writer, write->id.run);
    gr_write_varint(out->writer, write->id.number);
    gr_field_write_origin(out, &write->origin);
    gr_write_varint(out->writer, write->touch);
    gr_write_varint(out->writer, (uint64_t)write->expires.ms);
    gr_write_u8(out->writer,
        (uint8_t)((write->remove ? WRITE_REMOVE : 0) | (write->plain ? WRITE_PLAIN : 0)));
    gr_write_u8(out->writer, write->w);
    gr_write_u8(out->writer, write->pw);
    gr_write_u8(out->writer, write->dw);
    gr_assert(write->value.size <= GR_VALUE_BYTES_MAX);
    gr_write_block(out->writer, write->remove ? gr_bytes(NULL, 0) : write->value);
    gr_field_write_context(out, &write->context);
}

static struct gr_write read_write(struct gr_field_in *in)
{
    struct gr_write write = {.dot = gr_field_read_dot(in)};
    write.id.run = gr_read_u64(&in->reader);
    write.id.number = gr_read_varint(&in->reader);
    write.origin = gr_field_read_origin(in);
    write.touch = gr_read_varint(&in->reader);
    write.expires.ms = (int64_t)gr_read_varint(&in->reader);
    uint8_t flags = gr_field_read_u8(in, WRITE_REMOVE | WRITE_PLAIN);
    write.remove = flags & WRITE_REMOVE;
    write.plain = flags & WRITE_PLAIN;
    write.w = gr_read_u8(&in->reader);
    if (write.w > GR_REPLICAS_MAX && !gr_quorum_by_site(write.w))
        gr_reader_fail(&in->reader);
    write.pw = gr_field_read_u8(in, GR_REPLICAS_MAX);
    write.dw = gr_field_read_u8(in, GR_REPLICAS_MAX);
    write.value = gr_read_block(&in->reader, write.remove ? 0 : GR_VALUE_BYTES_MAX);
    write.context = gr_field_read_context(in);
    return write;
}

void gr_frame_write_elder(struct gr_field_out *out, const struct gr_message *m)
{
    struct gr_writer *w = out->writer;
    if (m->type == GR_MSG_FORWARD) {
        write_write(out, &m->write);
        return;
    }
    bool outcome = m->type == GR_MSG_FORWARDED;
    if (outcome)
        gr_write_u8(w, (uint8_t)m->outcome);
    gr_write_u8(w, m->acks);
    if (outcome) {
        gr_write_u8(w, m->reached);
        gr_write_u8(w, m->primaries);
    }
    gr_write_u8(w, m->durable_acks);
    gr_write_u8(w, m->settled);
    if (outcome) {
        gr_write_u64(w, m->above);
        gr_field_write_context(out, &m->record.context);
    }
}

void gr_frame_read_elder(struct gr_field_in *in, struct gr_message *m)
{
    if (m->type == GR_MSG_FORWARD) {
        m->write = read_write(in);
        return;
    }
    bool outcome = m->type == GR_MSG_FORWARDED;
    if (outcome)
        m->outcome = (enum gr_outcome)gr_field_read_u8(in, GR_INDETERMINATE);
    m->acks = gr_read_u8(&in->reader);
    if (outcome) {
        m->reached = gr_read_u8(&in->reader);
        m->primaries = gr_read_u8(&in->reader);
    }
    m->durable_acks = gr_read_u8(&in->reader);
    m->settled = gr_field_read_u8(in, 1);
    if (outcome) {
        m->above = gr_read_u64(&in->reader);
        m->record.context = gr_field_read_context(in);
    }
}
