// The fields of frames of anti-entropy (core/message.h): clocks, sums, hashes, and lists of
// partitions. See frame.c, of which this is a part: its invariants are this file's.
//
// Owns: nothing. Bounds: GR_FRAME_ITEMS_MAX, GR_MERKLE_LEAVES_MAX sums.
#include "core/data/pages.h"
#include "wire/peer/frame_inside.h"

enum { HASH_BYTES = 8 };

GR_FRAME_WRITE(partitions)
{
    gr_field_spend(out, m->partition_count);
    gr_write_varint(out->writer, m->partition_count);
    for (uint32_t i = 0; i < m->partition_count; i++)
        gr_write_varint(out->writer, m->partition_list[i]);
}

GR_FRAME_READ(partitions)
{
    m->partition_count = gr_field_read_count(in, 1);
    if (m->partition_count == 0)
        return;
    uint16_t *list = gr_arena_array(in->arena, uint16_t, m->partition_count);
    for (uint32_t i = 0; i < m->partition_count; i++)
        list[i] = (uint16_t)gr_field_read_varint(in, GR_PARTITIONS_MAX - 1);
    m->partition_list = list;
}

static void write_clocks(struct gr_field_out *out, const struct gr_message *m)
{
    gr_field_spend(out, m->clock_count);
    gr_write_varint(out->writer, m->clock_count);
    for (uint32_t i = 0; i < m->clock_count && !out->writer->bad; i++)
        gr_field_write_clock(out, &m->clock_list[i]);
}

static void read_clocks(struct gr_field_in *in, struct gr_message *m)
{
    m->clock_count = gr_field_read_count(in, 1);
    if (m->clock_count == 0)
        return;
    struct gr_clock *clock = gr_arena_array(in->arena, struct gr_clock, m->clock_count);
    for (uint32_t i = 0; i < m->clock_count && !in->reader.bad; i++)
        clock[i] = gr_field_read_clock(in);
    m->clock_list = clock;
}

static void write_hashes(struct gr_field_out *out, const struct gr_message *m)
{
    gr_field_spend(out, m->hash_count);
    gr_write_varint(out->writer, m->hash_count);
    for (uint32_t i = 0; i < m->hash_count && !out->writer->bad; i++)
        gr_write_u64(out->writer, m->hash_list[i]);
}

static void read_hashes(struct gr_field_in *in, struct gr_message *m)
{
    m->hash_count = gr_field_read_count(in, HASH_BYTES);
    if (m->hash_count == 0)
        return;
    uint64_t *hash = gr_arena_array(in->arena, uint64_t, m->hash_count);
    for (uint32_t i = 0; i < m->hash_count; i++)
        hash[i] = gr_read_u64(&in->reader);
    m->hash_list = hash;
}

static void write_sums(struct gr_field_out *out, const struct gr_message *m)
{
    gr_field_spend(out, m->sum_count);
    gr_write_varint(out->writer, m->sum_count);
    for (uint32_t i = 0; i < m->sum_count && !out->writer->bad; i++) {
        gr_write_u64(out->writer, m->sum_list[i].low);
        gr_write_u64(out->writer, m->sum_list[i].high);
    }
}

static void read_sums(struct gr_field_in *in, struct gr_message *m)
{
    m->sum_count = gr_field_read_count(in, 2 * HASH_BYTES);
    if (m->sum_count > GR_MERKLE_LEAVES_MAX)
        gr_reader_fail(&in->reader);
    if (m->sum_count == 0 || in->reader.bad)
        return;
    struct gr_sum *sum = gr_arena_array(in->arena, struct gr_sum, m->sum_count);
    for (uint32_t i = 0; i < m->sum_count; i++) {
        sum[i].low = gr_read_u64(&in->reader);
        sum[i].high = gr_read_u64(&in->reader);
    }
    m->sum_list = sum;
}

// What the sender's partition has been through.
enum past { PAST_DOUBTFUL = 1, PAST_LACKING = 2, PAST_PASSED = 4 };

static void write_past(struct gr_field_out *out, const struct gr_message *m)
{
    int past = (m->doubtful ? PAST_DOUBTFUL : 0) | (m->lacking ? PAST_LACKING : 0) |
               (m->passed ? PAST_PASSED : 0);
    gr_write_u8(out->writer, (uint8_t)past);
}

static void read_past(struct gr_field_in *in, struct gr_message *m)
{
    uint8_t all = PAST_DOUBTFUL | PAST_LACKING | PAST_PASSED;
    uint8_t past = gr_field_read_u8(in, all);
    m->doubtful = past & PAST_DOUBTFUL;
    m->lacking = past & PAST_LACKING;
    m->passed = past & PAST_PASSED;
}

// Up to where all are done, and in which view: of no use to an older program.
static void write_done(struct gr_field_out *out, const struct gr_message *m)
{
    gr_write_varint(out->writer, m->done);
    if (m->done != 0)
        gr_write_u64(out->writer, m->view);
}

static void read_done(struct gr_field_in *in, struct gr_message *m)
{
    m->done = gr_field_read_varint(in, GR_COUNTER_MAX);
    m->view = m->done == 0 ? 0 : gr_read_u64(&in->reader);
}

static bool has_table(const struct gr_message *m)
{
    return m->type == GR_MSG_PARTED && m->status == GR_OK && m->part == GR_PART_TABLE;
}

GR_FRAME_WRITE(part)
{
    gr_assert(m->hash_count == (has_table(m) ? GR_PAGES : 0));
    gr_write_varint(out->writer, m->index);
    gr_write_varint(out->writer, m->part);
    gr_write_u8(out->writer, m->verified);
    gr_field_write_record(out, &m->record, false);
    for (uint32_t i = 0; i < m->hash_count; i++)
        gr_write_u64(out->writer, m->hash_list[i]);
}

GR_FRAME_READ(part)
{
    m->index = (uint32_t)gr_field_read_varint(in, UINT32_MAX);
    m->part = (uint16_t)gr_field_read_varint(in, GR_PART_WHOLE);
    m->verified = gr_field_read_u8(in, 1);
    bool spared = m->type == GR_MSG_PARTED && m->part < GR_PAGES;
    m->record = gr_field_read_record(in, spared ? GR_FIELD_VALUES_ANY : GR_FIELD_VALUES_ALL);
    if (!has_table(m))
        return;
    uint64_t *digest = gr_arena_array(in->arena, uint64_t, GR_PAGES);
    for (uint32_t i = 0; i < GR_PAGES; i++)
        digest[i] = gr_read_u64(&in->reader);
    m->hash_list = digest;
    m->hash_count = GR_PAGES;
}

GR_FRAME_WRITE(probe)
{
    gr_write_u64(out->writer, m->hash);
    write_done(out, m);
}

GR_FRAME_READ(probe)
{
    m->hash = gr_read_u64(&in->reader);
    read_done(in, m);
}

GR_FRAME_WRITE(probed)
{
    gr_frame_write_partitions(out, m);
    write_hashes(out, m);
    write_done(out, m);
}

GR_FRAME_READ(probed)
{
    gr_frame_read_partitions(in, m);
    read_hashes(in, m);
    if (m->hash_count != m->partition_count)
        gr_reader_fail(&in->reader);
    read_done(in, m);
}

GR_FRAME_WRITE(cover)
{
    gr_write_u8(out->writer, m->durable);
    gr_frame_write_partitions(out, m);
    write_clocks(out, m);
    write_done(out, m);
}

GR_FRAME_READ(cover)
{
    m->durable = gr_field_read_u8(in, 1);
    gr_frame_read_partitions(in, m);
    read_clocks(in, m);
    if (m->clock_count != m->partition_count)
        gr_reader_fail(&in->reader);
    read_done(in, m);
}

GR_FRAME_WRITE(begin)
{
    gr_write_varint(out->writer, m->partition);
    write_past(out, m);
    write_done(out, m);
}

GR_FRAME_READ(begin)
{
    m->partition = (uint32_t)gr_field_read_varint(in, GR_PARTITIONS_MAX - 1);
    read_past(in, m);
    read_done(in, m);
}

GR_FRAME_WRITE(begun)
{
    write_past(out, m);
    write_clocks(out, m);
    write_sums(out, m);
    write_done(out, m);
}

GR_FRAME_READ(begun)
{
    read_past(in, m);
    read_clocks(in, m);
    read_sums(in, m);
    read_done(in, m);
}

GR_FRAME_WRITE(branch)
{
    gr_write_varint(out->writer, m->branches);
}

GR_FRAME_READ(branch)
{
    m->branches = (uint32_t)gr_field_read_varint(in, (1u << GR_MERKLE_BRANCHES) - 1);
}

GR_FRAME_WRITE(leaves)
{
    write_sums(out, m);
}

GR_FRAME_READ(leaves)
{
    read_sums(in, m);
}

GR_FRAME_WRITE(range)
{
    gr_write_varint(out->writer, m->cursor);
    gr_write_varint(out->writer, m->cursor_end);
    gr_write_varint(out->writer, m->limit);
    gr_write_u8(out->writer, m->whole);
}

GR_FRAME_READ(range)
{
    m->cursor = gr_field_read_varint(in, GR_CURSOR_END);
    m->cursor_end = gr_field_read_varint(in, GR_CURSOR_END);
    m->limit = (uint32_t)gr_field_read_varint(in, UINT32_MAX);
    m->whole = gr_field_read_u8(in, 1);
}

GR_FRAME_WRITE(offer)
{
    gr_write_varint(out->writer, m->index);
    gr_write_u8(out->writer, m->verified);
    gr_field_write_record(out, &m->record, false);
}

GR_FRAME_READ(offer)
{
    m->index = (uint32_t)gr_field_read_varint(in, UINT32_MAX);
    m->verified = gr_field_read_u8(in, 1);
    m->record = gr_field_read_record(
        in, m->type == GR_MSG_OFFER ? GR_FIELD_VALUES_ALL : GR_FIELD_VALUES_ANY);
}

GR_FRAME_WRITE(join)
{
    gr_write_varint(out->writer, m->partition);
    write_clocks(out, m);
}

GR_FRAME_READ(join)
{
    m->partition = (uint32_t)gr_field_read_varint(in, GR_PARTITIONS_MAX - 1);
    read_clocks(in, m);
}

GR_FRAME_WRITE(verify)
{
    gr_write_varint(out->writer, m->member);
}

GR_FRAME_READ(verify)
{
    m->member = gr_field_read_varint(in, GR_MEMBER_ID_MAX);
}
