// Encoding and decoding of the messages of anti-entropy. The rules of frame.c apply.
//
// Owns nothing. Limits: GR_FRAME_ITEMS_MAX, GR_MERKLE_LEAVES_MAX sums.
#include "core/data/pages.h"
#include "wire/peer/frame_inside.h"

enum { HASH_BYTES = 8 };

// ---- lists -----------------------------------------------------------------------------------

static void write_length(struct gr_field_out *out, uint32_t count)
{
    gr_field_spend(out, count);
    gr_write_varint(out->writer, count);
}

void gr_frame_write_partitions(struct gr_field_out *out, const uint16_t *list, uint32_t count)
{
    write_length(out, count);
    for (uint32_t i = 0; i < count; i++)
        gr_write_varint(out->writer, list[i]);
}

const uint16_t *gr_frame_read_partitions(struct gr_field_in *in, uint32_t *ret_count)
{
    *ret_count = gr_field_read_count(in, 1);
    if (*ret_count == 0)
        return NULL;
    uint16_t *list = gr_arena_array(in->arena, uint16_t, *ret_count);
    for (uint32_t i = 0; i < *ret_count; i++)
        list[i] = (uint16_t)gr_field_read_varint(in, GR_PARTITIONS_MAX - 1);
    return list;
}

static void write_clocks(struct gr_field_out *out, const struct gr_clock *clock, uint32_t count)
{
    write_length(out, count);
    for (uint32_t i = 0; i < count && !out->writer->bad; i++)
        gr_field_write_clock(out, &clock[i]);
}

// The list must have from `least` to `most` clocks. NULL if it has none.
static const struct gr_clock *read_clocks(struct gr_field_in *in, uint32_t least, uint32_t most)
{
    uint32_t count = gr_field_read_count(in, 1);
    if (count < least || count > most)
        gr_reader_fail(&in->reader);
    if (count == 0 || in->reader.bad)
        return NULL;
    struct gr_clock *clock = gr_arena_array(in->arena, struct gr_clock, count);
    for (uint32_t i = 0; i < count && !in->reader.bad; i++)
        clock[i] = gr_field_read_clock(in);
    return clock;
}

static void write_hashes(struct gr_field_out *out, const uint64_t *hash, uint32_t count)
{
    for (uint32_t i = 0; i < count && !out->writer->bad; i++)
        gr_write_u64(out->writer, hash[i]);
}

static const uint64_t *read_hashes(struct gr_field_in *in, uint32_t count)
{
    if (count == 0 || in->reader.bad)
        return NULL;
    uint64_t *hash = gr_arena_array(in->arena, uint64_t, count);
    for (uint32_t i = 0; i < count; i++)
        hash[i] = gr_read_u64(&in->reader);
    return hash;
}

static void write_sums(struct gr_field_out *out, const struct gr_sum *sum, uint32_t count)
{
    write_length(out, count);
    for (uint32_t i = 0; i < count && !out->writer->bad; i++) {
        gr_write_u64(out->writer, sum[i].low);
        gr_write_u64(out->writer, sum[i].high);
    }
}

static const struct gr_sum *read_sums(struct gr_field_in *in, uint32_t *ret_count)
{
    *ret_count = gr_field_read_count(in, 2 * HASH_BYTES);
    if (*ret_count > GR_MERKLE_LEAVES_MAX)
        gr_reader_fail(&in->reader);
    if (*ret_count == 0 || in->reader.bad)
        return NULL;
    struct gr_sum *sum = gr_arena_array(in->arena, struct gr_sum, *ret_count);
    for (uint32_t i = 0; i < *ret_count; i++) {
        sum[i].low = gr_read_u64(&in->reader);
        sum[i].high = gr_read_u64(&in->reader);
    }
    return sum;
}

// ---- comparing clocks --------------------------------------------------------------------------

static void write_pruning(struct gr_field_out *out, struct gr_pruning pruning)
{
    gr_write_varint(out->writer, pruning.done);
    if (pruning.done != 0)
        gr_write_u64(out->writer, pruning.view);
}

static struct gr_pruning read_pruning(struct gr_field_in *in)
{
    uint64_t done = gr_field_read_varint(in, GR_COUNTER_MAX);
    return (struct gr_pruning){.view = done == 0 ? 0 : gr_read_u64(&in->reader), .done = done};
}

GR_FRAME_WRITE(probe)
{
    gr_write_u64(out->writer, m->probe.hash);
    write_pruning(out, m->probe.pruning);
}

GR_FRAME_READ(probe)
{
    m->probe.hash = gr_read_u64(&in->reader);
    m->probe.pruning = read_pruning(in);
}

GR_FRAME_WRITE(probed)
{
    const struct gr_msg_probed *probed = &m->probed;
    gr_frame_write_partitions(out, probed->partition_list, probed->partition_count);
    write_length(out, probed->partition_count);
    write_hashes(out, probed->hash_list, probed->partition_count);
    write_pruning(out, probed->pruning);
}

GR_FRAME_READ(probed)
{
    struct gr_msg_probed *probed = &m->probed;
    probed->partition_list = gr_frame_read_partitions(in, &probed->partition_count);
    if (gr_field_read_count(in, HASH_BYTES) != probed->partition_count)
        gr_reader_fail(&in->reader);
    probed->hash_list = read_hashes(in, probed->partition_count);
    probed->pruning = read_pruning(in);
}

GR_FRAME_WRITE(cover)
{
    const struct gr_msg_cover *cover = &m->cover;
    gr_write_u8(out->writer, cover->must_hold);
    gr_frame_write_partitions(out, cover->partition_list, cover->partition_count);
    write_clocks(out, cover->clock_list, cover->partition_count);
    write_pruning(out, cover->pruning);
}

GR_FRAME_READ(cover)
{
    struct gr_msg_cover *cover = &m->cover;
    cover->must_hold = gr_field_read_u8(in, 1);
    cover->partition_list = gr_frame_read_partitions(in, &cover->partition_count);
    cover->clock_list = read_clocks(in, cover->partition_count, cover->partition_count);
    cover->pruning = read_pruning(in);
}

GR_FRAME_WRITE(covered)
{
    gr_frame_write_partitions(out, m->covered.partition_list, m->covered.partition_count);
}

GR_FRAME_READ(covered)
{
    m->covered.partition_list = gr_frame_read_partitions(in, &m->covered.partition_count);
}

// ---- comparing trees ---------------------------------------------------------------------------

enum { DOUBTFUL = 1, LACKING = 2, PASSED = 4 };

static void write_history(struct gr_field_out *out, struct gr_partition_history history)
{
    gr_write_u8(out->writer, (uint8_t)(history.doubtful * DOUBTFUL | history.lacking * LACKING |
                                       history.passed * PASSED));
}

static struct gr_partition_history read_history(struct gr_field_in *in)
{
    uint8_t flags = gr_field_read_u8(in, DOUBTFUL | LACKING | PASSED);
    return (struct gr_partition_history){
        .doubtful = flags & DOUBTFUL, .lacking = flags & LACKING, .passed = flags & PASSED};
}

GR_FRAME_WRITE(begin)
{
    gr_write_varint(out->writer, m->begin.partition);
    write_history(out, m->begin.history);
    write_pruning(out, m->begin.pruning);
}

GR_FRAME_READ(begin)
{
    m->begin.partition = (uint32_t)gr_field_read_varint(in, GR_PARTITIONS_MAX - 1);
    m->begin.history = read_history(in);
    m->begin.pruning = read_pruning(in);
}

GR_FRAME_WRITE(begun)
{
    write_history(out, m->begun.history);
    write_clocks(out, m->begun.clock, m->begun.clock != NULL);
    write_sums(out, m->begun.sum_list, m->begun.sum_count);
    write_pruning(out, m->begun.pruning);
}

GR_FRAME_READ(begun)
{
    m->begun.history = read_history(in);
    m->begun.clock = read_clocks(in, 0, 1);
    m->begun.sum_list = read_sums(in, &m->begun.sum_count);
    m->begun.pruning = read_pruning(in);
}

GR_FRAME_WRITE(branch)
{
    gr_write_varint(out->writer, m->branch.branches);
}

GR_FRAME_READ(branch)
{
    m->branch.branches = (uint32_t)gr_field_read_varint(in, (1U << GR_MERKLE_BRANCHES) - 1);
}

GR_FRAME_WRITE(leaves)
{
    write_sums(out, m->leaves.sum_list, m->leaves.sum_count);
}

GR_FRAME_READ(leaves)
{
    m->leaves.sum_list = read_sums(in, &m->leaves.sum_count);
}

GR_FRAME_WRITE(range)
{
    gr_write_varint(out->writer, m->range.cursor);
    gr_write_varint(out->writer, m->range.end);
    gr_write_varint(out->writer, m->range.limit);
    gr_write_u8(out->writer, m->range.with_values);
}

GR_FRAME_READ(range)
{
    m->range.cursor = gr_field_read_varint(in, GR_CURSOR_END);
    m->range.end = gr_field_read_varint(in, GR_CURSOR_END);
    m->range.limit = (uint32_t)gr_field_read_varint(in, UINT32_MAX);
    m->range.with_values = gr_field_read_u8(in, 1);
}

// ---- exchanging keys ---------------------------------------------------------------------------

// `number` is that of a part, or NULL.
static void write_offer(
    struct gr_field_out *out, const struct gr_offer *offer, const uint16_t *number)
{
    gr_write_varint(out->writer, offer->index);
    if (number != NULL)
        gr_write_varint(out->writer, *number);
    gr_write_u8(out->writer, offer->verified);
    gr_field_write_record(out, &offer->record, false);
}

// Reads the fields before the record.
static void read_offer_head(struct gr_field_in *in, struct gr_offer *ret, uint16_t *ret_number)
{
    ret->index = (uint32_t)gr_field_read_varint(in, UINT32_MAX);
    if (ret_number != NULL)
        *ret_number = (uint16_t)gr_field_read_varint(in, GR_PART_WHOLE);
    ret->verified = gr_field_read_u8(in, 1);
}

GR_FRAME_WRITE(offer)
{
    write_offer(out, &m->offer, NULL);
}

GR_FRAME_READ(offer)
{
    read_offer_head(in, &m->offer, NULL);
    m->offer.record = gr_field_read_record(in, GR_FIELD_VALUES_ALL);
}

GR_FRAME_WRITE(offered)
{
    write_offer(out, &m->offered.offer, NULL);
}

GR_FRAME_READ(offered)
{
    read_offer_head(in, &m->offered.offer, NULL);
    m->offered.offer.record = gr_field_read_record(in, GR_FIELD_VALUES_ANY);
}

GR_FRAME_WRITE(part)
{
    write_offer(out, &m->part.offer, &m->part.number);
}

GR_FRAME_READ(part)
{
    read_offer_head(in, &m->part.offer, &m->part.number);
    m->part.offer.record = gr_field_read_record(in, GR_FIELD_VALUES_ALL);
}

static uint32_t digest_count(const struct gr_message *m)
{
    return m->status == GR_OK && m->parted.number == GR_PART_TABLE ? GR_PAGES : 0;
}

GR_FRAME_WRITE(parted)
{
    gr_assert((m->parted.page_digests != NULL) == (digest_count(m) > 0));
    write_offer(out, &m->parted.offer, &m->parted.number);
    write_hashes(out, m->parted.page_digests, digest_count(m));
}

GR_FRAME_READ(parted)
{
    struct gr_msg_parted *parted = &m->parted;
    read_offer_head(in, &parted->offer, &parted->number);
    parted->offer.record = gr_field_read_record(
        in, parted->number < GR_PAGES ? GR_FIELD_VALUES_ANY : GR_FIELD_VALUES_ALL);
    parted->page_digests = read_hashes(in, digest_count(m));
}

GR_FRAME_WRITE(join)
{
    gr_write_varint(out->writer, m->join.partition);
    write_clocks(out, m->join.clock, 1);
}

GR_FRAME_READ(join)
{
    m->join.partition = (uint32_t)gr_field_read_varint(in, GR_PARTITIONS_MAX - 1);
    m->join.clock = read_clocks(in, 1, 1);
}

GR_FRAME_WRITE(seen)
{
    gr_write_varint(out->writer, m->seen.partition);
    write_clocks(out, (const struct gr_clock[]){*m->seen.snapshot, *m->seen.present}, 2);
}

GR_FRAME_READ(seen)
{
    m->seen.partition = (uint32_t)gr_field_read_varint(in, GR_PARTITIONS_MAX - 1);
    m->seen.snapshot = read_clocks(in, 2, 2);
    m->seen.present = m->seen.snapshot != NULL ? m->seen.snapshot + 1 : NULL;
}

GR_FRAME_WRITE(verify)
{
    gr_write_varint(out->writer, m->verify.member);
}

GR_FRAME_READ(verify)
{
    m->verify.member = gr_field_read_varint(in, GR_MEMBER_ID_MAX);
}
