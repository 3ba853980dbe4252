// Encoding and decoding of the messages that measure replication lag. The rules of frame.c apply.
//
// Owns nothing.
#include "wire/peer/frame_inside.h"

GR_FRAME_WRITE(poll)
{
    gr_write_u64(out->writer, m->poll.ring);
    gr_write_u64(out->writer, m->poll.hash);
}

GR_FRAME_READ(poll)
{
    m->poll.ring = gr_read_u64(&in->reader);
    m->poll.hash = gr_read_u64(&in->reader);
}

GR_FRAME_WRITE(polled)
{
    gr_write_u8(out->writer, m->polled.is_equal);
    if (m->polled.is_equal)
        return;
    gr_frame_write_partitions(out, m->polled.partition_list, m->polled.partition_count);
    for (uint32_t i = 0; i < m->polled.partition_count; i++) {
        gr_field_write_clock(out, &m->polled.clock_list[i]);
        gr_write_varint(out->writer, m->polled.floor_hash_list[i]);
    }
}

GR_FRAME_READ(polled)
{
    m->polled.is_equal = gr_field_read_u8(in, 1);
    if (m->polled.is_equal)
        return;
    m->polled.partition_list = gr_frame_read_partitions(in, &m->polled.partition_count);
    struct gr_clock *clock = gr_arena_array(in->arena, struct gr_clock, m->polled.partition_count);
    uint64_t *hash = gr_arena_array(in->arena, uint64_t, m->polled.partition_count);
    for (uint32_t i = 0; i < m->polled.partition_count; i++) {
        clock[i] = gr_field_read_clock(in);
        hash[i] = gr_read_varint(&in->reader);
    }
    m->polled.clock_list = clock;
    m->polled.floor_hash_list = hash;
}

// The lag is sent as nanoseconds plus one. 0 means unknown.
void gr_frame_write_recency(struct gr_field_out *out, const struct gr_recency *recency)
{
    gr_assert(recency->lag.ns >= 0);
    gr_write_u64(out->writer, recency->ring);
    gr_write_varint(out->writer, recency->known ? (uint64_t)recency->lag.ns + 1 : 0);
}

struct gr_recency gr_frame_read_recency(struct gr_field_in *in)
{
    struct gr_recency recency = {.ring = gr_read_u64(&in->reader)};
    uint64_t lag = gr_field_read_varint(in, INT64_MAX);
    recency.known = lag > 0;
    recency.lag.ns = (int64_t)lag - recency.known;
    return recency;
}
