// Decoding of disk rows. Each row is fully validated before any of it is used (disk-1 to disk-3).
//
// Owns nothing: results are in the caller's arena or borrowed from the row.
#include <string.h>

#include "core/data/row_layout.h"
#include "wire/ballot.h"
#include "wire/disk/disk_inside.h"
#include "wire/field.h"

enum { INTERVAL_BYTES_MIN = 2 };

// What follows the sum in a value whose sum is right, or empty bytes. No content is empty.
static struct gr_bytes content_of(struct gr_bytes row_key, struct gr_bytes value)
{
    const struct gr_bytes nothing = gr_bytes(NULL, 0);
    if (value.size <= VALUE_HEAD_BYTES)
        return nothing;
    struct gr_reader reader = gr_reader_of(value);
    uint8_t format = gr_read_u8(&reader);
    uint32_t sum = gr_read_u32(&reader);
    struct gr_bytes content = gr_read_bytes(&reader, gr_reader_left(&reader));
    bool is_record = row_key.size > 0 && row_key.data[0] == GR_DISK_RECORD;
    bool known =
        format == GR_DISK_FORMAT || (is_record && format >= GR_DISK_FORMAT_LAYOUT &&
                                        format <= GR_DISK_FORMAT_PAGED + GR_DISK_FORMAT_GENERATION);
    if (!known || sum != gr_disk_sum(row_key, format, content))
        return nothing;
    return content;
}

bool gr_disk_is_sound(struct gr_bytes row_key, struct gr_bytes value)
{
    return content_of(row_key, value).size > 0;
}

// A reader behind the kind of a row's key; bad when it is of another kind.
static struct gr_reader open_key(struct gr_bytes row_key, enum gr_disk_kind kind)
{
    struct gr_reader reader = gr_reader_of(row_key);
    if (gr_read_u8(&reader) != (uint8_t)kind)
        gr_reader_fail(&reader);
    return reader;
}

static uint32_t read_partition(struct gr_reader *reader)
{
    uint32_t partition = gr_read_u16_big(reader);
    if (partition >= GR_PARTITIONS_MAX)
        gr_reader_fail(reader);
    return partition;
}

// Slot, hash and names up to `behind` bytes before the end of the key; disk-2.
static struct gr_key read_tail_before(struct gr_reader *reader, size_t behind)
{
    uint16_t slot = gr_read_u16_big(reader);
    uint64_t hash = gr_read_u64_big(reader);
    uint8_t bucket_bytes = gr_read_u8(reader);
    struct gr_bytes bucket = gr_read_bytes(reader, bucket_bytes);
    size_t left = gr_reader_left(reader);
    if (reader->bad || bucket.size == 0 || left <= behind || left - behind > GR_KEY_BYTES_MAX) {
        gr_reader_fail(reader);
        return (struct gr_key){0};
    }
    struct gr_key key = gr_key_make(bucket, gr_read_bytes(reader, left - behind));
    if (key.slot != slot || key.hash != hash)
        gr_reader_fail(reader);
    return key;
}

static struct gr_key read_tail(struct gr_reader *reader)
{
    return read_tail_before(reader, 0);
}

enum gr_err gr_disk_read_record_key(struct gr_bytes row_key, struct gr_key *ret)
{
    struct gr_reader reader = open_key(row_key, GR_DISK_RECORD);
    struct gr_key key = read_tail(&reader);
    if (!gr_reader_done(&reader))
        return GR_ERR_CORRUPT;
    *ret = key;
    return GR_OK;
}

enum gr_err gr_disk_read_record(struct gr_bytes row_key, struct gr_bytes value, bool bare,
    struct gr_arena *arena, struct gr_record *ret)
{
    struct gr_key key;
    enum gr_err err = gr_disk_read_record_key(row_key, &key);
    return err != GR_OK ? err : gr_disk_take_record(row_key, value, bare, arena, ret);
}

enum gr_err gr_disk_take_record(struct gr_bytes row_key, struct gr_bytes value, bool bare,
    struct gr_arena *arena, struct gr_record *ret)
{
    struct gr_bytes content = content_of(row_key, value);
    if (content.size == 0)
        return GR_ERR_CORRUPT;
    struct gr_field_in in;
    gr_field_in_init(&in, content, arena, UINT32_MAX);
    in.parts = true;
    bool has_generation = value.data[0] > GR_DISK_FORMAT_PAGED;
    int format = value.data[0] - (has_generation ? GR_DISK_FORMAT_GENERATION : 0);
    bool has_layout = format != GR_DISK_FORMAT, paged = format == GR_DISK_FORMAT_PAGED;
    struct gr_record record =
        gr_field_read_record(&in, bare && !has_layout ? GR_FIELD_VALUES_SKIP : GR_FIELD_VALUES_ALL);
    bool is_inline = gr_record_elements(&record) > 0;
    struct gr_bytes table = gr_read_bytes(&in.reader, paged ? sizeof(struct gr_pages) : 0);
    uint64_t generation = has_generation ? gr_read_u64(&in.reader) : 0;
    bool has_mark = paged && gr_reader_left(&in.reader) == 1;
    if ((has_mark && gr_read_u8(&in.reader) != GR_DISK_HAS_EXPIRY_ROW) ||
        !gr_reader_done(&in.reader) || gr_record_empty(&record) ||
        (has_generation && (generation == 0 || is_inline)) ||
        paged != gr_record_is_paged(&record) ||
        (record.folder != NULL && record.folder->rest.window != NULL) ||
        (has_layout ? record.folder == NULL : is_inline) ||
        (is_inline && gr_record_is_part(&record)))
        return GR_ERR_CORRUPT;
    *ret = has_layout
               ? gr_row_layout_set(arena, &record, is_inline ? GR_ROWS_INLINE : GR_ROWS_BY_HASH)
               : record;
    if (has_generation)
        ((struct gr_folder *)ret->folder)->generation = generation;
    if (paged) {
        struct gr_pages *pages = gr_arena_array(arena, struct gr_pages, 1);
        gr_assert(table.data != NULL); // the reader is not bad
        memcpy(pages, table.data, sizeof *pages);
        gr_disk_swap_pages(pages);
        ((struct gr_folder *)ret->folder)->layout = GR_ROWS_PAGED;
        ((struct gr_folder *)ret->folder)->pages = pages;
        ((struct gr_folder *)ret->folder)->needs_expiry_row = has_mark;
    }
    return GR_OK;
}

// The distance from `last` to the next interval, or its length: bad when that passes the largest
// counter.
static uint64_t read_step(struct gr_field_in *in, uint64_t last, uint64_t min)
{
    uint64_t step = gr_field_read_varint(in, GR_COUNTER_MAX - last);
    if (step < min)
        gr_reader_fail(&in->reader);
    return last + step;
}

enum gr_err gr_disk_read_clock(struct gr_bytes row_key, struct gr_bytes value,
    struct gr_arena *arena, uint32_t *ret_partition, struct gr_clock_row *ret_row)
{
    struct gr_reader key = open_key(row_key, GR_DISK_CLOCK);
    uint32_t partition = read_partition(&key);
    struct gr_clock_row row = {.actor.store = gr_read_u64_big(&key)};
    row.actor.run = gr_read_u64_big(&key);
    struct gr_bytes content = content_of(row_key, value);
    if (!gr_reader_done(&key) || content.size == 0)
        return GR_ERR_CORRUPT;
    struct gr_field_in in;
    gr_field_in_init(&in, content, arena, UINT32_MAX);
    uint64_t last = row.base = gr_field_read_varint(&in, GR_COUNTER_MAX);
    row.interval_count = gr_field_read_count(&in, INTERVAL_BYTES_MIN);
    if (row.interval_count > 0)
        row.interval = gr_arena_array(arena, struct gr_interval, row.interval_count);
    row.interval_capacity = row.interval_count;
    for (uint32_t i = 0; i < row.interval_count && !in.reader.bad; i++) {
        row.interval[i].first = read_step(&in, last, 2); // 1 would touch what went before
        row.interval[i].last = last = read_step(&in, row.interval[i].first, 0);
    }
    if (!gr_reader_done(&in.reader) || (gr_actor_is_horizon(row.actor) && row.interval_count > 0))
        return GR_ERR_CORRUPT;
    *ret_partition = partition;
    *ret_row = row;
    return GR_OK;
}

enum gr_err gr_disk_read_partition(struct gr_bytes row_key, struct gr_bytes value,
    uint32_t *ret_partition, struct gr_disk_partition *ret)
{
    struct gr_reader key = open_key(row_key, GR_DISK_PARTITION);
    uint32_t partition = read_partition(&key);
    struct gr_bytes content = content_of(row_key, value);
    if (!gr_reader_done(&key) || content.size == 0)
        return GR_ERR_CORRUPT;
    struct gr_reader reader = gr_reader_of(content);
    struct gr_disk_partition row = {.count = (int64_t)gr_read_u64(&reader)};
    row.sum.low = gr_read_u64(&reader);
    row.sum.high = gr_read_u64(&reader);
    row.last.actor.store = gr_read_u64(&reader);
    row.last.actor.run = gr_read_u64(&reader);
    row.last.counter = gr_read_varint(&reader);
    if (!gr_reader_done(&reader) || row.last.counter > GR_COUNTER_MAX)
        return GR_ERR_CORRUPT;
    *ret_partition = partition;
    *ret = row;
    return GR_OK;
}

enum gr_err gr_disk_read_due(
    struct gr_bytes row_key, struct gr_wall *ret_minute, struct gr_key *ret_key)
{
    struct gr_reader reader = open_key(row_key, GR_DISK_DUE);
    uint32_t minute = gr_read_u32_big(&reader);
    struct gr_key key = read_tail(&reader);
    if (!gr_reader_done(&reader))
        return GR_ERR_CORRUPT;
    *ret_minute = (struct gr_wall){(int64_t)minute * MINUTE_MS};
    *ret_key = key;
    return GR_OK;
}

enum gr_err gr_disk_read_leftover(
    struct gr_bytes row_key, uint32_t *ret_partition, struct gr_key *ret_key)
{
    struct gr_reader reader = open_key(row_key, GR_DISK_LEFTOVER);
    uint32_t partition = read_partition(&reader);
    struct gr_key key = read_tail(&reader);
    if (!gr_reader_done(&reader))
        return GR_ERR_CORRUPT;
    *ret_partition = partition;
    *ret_key = key;
    return GR_OK;
}

enum gr_err gr_disk_read_owed(struct gr_bytes row_key, struct gr_bytes value,
    struct gr_arena *arena, uint32_t *ret_partition, struct gr_clock *ret_owed)
{
    struct gr_reader key = open_key(row_key,
        row_key.size > 0 && row_key.data[0] == GR_DISK_STAGED ? GR_DISK_STAGED : GR_DISK_OWED);
    uint32_t partition = read_partition(&key);
    struct gr_bytes content = content_of(row_key, value);
    if (!gr_reader_done(&key) || content.size == 0)
        return GR_ERR_CORRUPT;
    struct gr_field_in in;
    gr_field_in_init(&in, content, arena, UINT32_MAX);
    struct gr_clock owed = gr_field_read_clock(&in);
    if (!gr_reader_done(&in.reader))
        return GR_ERR_CORRUPT;
    *ret_partition = partition;
    *ret_owed = owed;
    return GR_OK;
}

enum gr_err gr_disk_read_hint(
    struct gr_bytes row_key, struct gr_bytes value, struct gr_arena *arena, struct gr_hint *ret)
{
    struct gr_reader key = open_key(row_key, GR_DISK_HINT);
    struct gr_hint hint = {.owner = gr_read_u64_big(&key)};
    hint.key = read_tail_before(&key, DOT_BYTES + 1);
    hint.dot.actor.store = gr_read_u64_big(&key);
    hint.dot.actor.run = gr_read_u64_big(&key);
    hint.dot.counter = gr_read_u64_big(&key);
    uint8_t stood_in = gr_read_u8(&key);
    hint.stood_in = stood_in == 1;
    hint.degraded = stood_in == GR_DISK_HINT_DEGRADED;
    struct gr_bytes content = content_of(row_key, value);
    if (!gr_reader_done(&key) || content.size == 0 || hint.owner == 0 ||
        hint.owner > GR_MEMBER_ID_MAX || stood_in > GR_DISK_HINT_DEGRADED ||
        hint.dot.counter == 0 || hint.dot.counter > GR_COUNTER_MAX)
        return GR_ERR_CORRUPT;
    struct gr_field_in in;
    gr_field_in_init(&in, content, arena, UINT32_MAX);
    hint.since.ms = (int64_t)gr_field_read_varint(&in, INT64_MAX);
    hint.record = gr_field_read_record(&in, GR_FIELD_VALUES_ALL);
    if (!gr_reader_done(&in.reader) || !gr_record_is_write(&hint.record, &hint.dot))
        return GR_ERR_CORRUPT;
    *ret = hint;
    return GR_OK;
}

enum gr_err gr_disk_read_voter(struct gr_bytes row_key, struct gr_bytes value,
    struct gr_arena *arena, uint32_t *ret_partition, struct gr_voter_row *ret)
{
    struct gr_reader key = open_key(row_key, GR_DISK_VOTER);
    uint32_t partition = gr_read_u16_big(&key);
    struct gr_bytes content = content_of(row_key, value);
    *ret_partition = gr_reader_done(&key) ? partition : GR_PARTITIONS_MAX;
    if (*ret_partition >= GR_PARTITIONS_MAX || content.size == 0)
        return GR_ERR_CORRUPT;
    struct gr_field_in in;
    gr_field_in_init(&in, content, arena, UINT32_MAX);
    struct gr_voter_row row = {.id = gr_read_u64(&in.reader)};
    row.promised = gr_field_read_epoch(&in);
    row.state = gr_field_read_strict_state(&in);
    if (!gr_reader_done(&in.reader) || (row.id == 0 && row.promised.number != GR_EPOCH_SALVAGED))
        return GR_ERR_CORRUPT;
    *ret = row;
    return GR_OK;
}

enum gr_err gr_disk_read_pending(struct gr_bytes row_key, struct gr_bytes value,
    struct gr_arena *arena, struct gr_pending_row *ret)
{
    struct gr_reader key = open_key(row_key, GR_DISK_PENDING);
    struct gr_pending_row row = {.index = gr_read_u16_big(&key)};
    row.key = read_tail(&key);
    struct gr_bytes content = content_of(row_key, value);
    if (!gr_reader_done(&key) || content.size == 0 || row.index == UINT16_MAX)
        return GR_ERR_CORRUPT;
    struct gr_field_in in;
    gr_field_in_init(&in, content, arena, UINT32_MAX);
    row.dot.actor.store = gr_read_u64_big(&in.reader);
    row.dot.actor.run = gr_read_u64_big(&in.reader);
    row.dot.counter = gr_read_u64_big(&in.reader);
    row.is_last = gr_field_read_u8(&in, 1);
    row.slice = gr_field_read_record(&in, GR_FIELD_VALUES_ALL);
    bool is_sound = row.dot.counter == 0 // page_changes-2, whole_state-1
                        ? gr_record_is_sound(&row.slice)
                        : row.dot.counter <= GR_COUNTER_MAX &&
                              !gr_actor_is_horizon(row.dot.actor) &&
                              gr_record_is_write(&row.slice, &row.dot);
    if (!gr_reader_done(&in.reader) || !is_sound)
        return GR_ERR_CORRUPT;
    *ret = row;
    return GR_OK;
}

enum gr_err gr_disk_read_holds(
    struct gr_bytes row_key, struct gr_bytes value, struct gr_arena *arena, struct gr_holds *ret)
{
    struct gr_reader key = open_key(row_key, GR_DISK_HOLDS);
    struct gr_bytes content = content_of(row_key, value);
    if (!gr_reader_done(&key) || content.size == 0)
        return GR_ERR_CORRUPT;
    struct gr_field_in in;
    gr_field_in_init(&in, content, arena, UINT32_MAX);
    uint32_t words = (uint32_t)gr_field_read_varint(&in, GR_HOLDS_WORDS_MAX);
    uint64_t *held = gr_arena_array(arena, uint64_t, words);
    uint64_t *dropping = gr_arena_array(arena, uint64_t, words);
    uint64_t *parting = gr_arena_array(arena, uint64_t, words);
    for (uint32_t i = 0; i < words; i++) {
        held[i] = gr_read_u64(&in.reader);
        dropping[i] = gr_read_u64(&in.reader);
        parting[i] = held[i] & dropping[i];
        dropping[i] &= ~held[i];
    }
    if (!gr_reader_done(&in.reader) || words == 0)
        return GR_ERR_CORRUPT;
    *ret =
        (struct gr_holds){.words = words, .held = held, .dropping = dropping, .parting = parting};
    return GR_OK;
}

enum gr_err gr_disk_read_residue(
    struct gr_bytes row_key, struct gr_bytes value, struct gr_residue *ret)
{
    struct gr_reader key = open_key(row_key, GR_DISK_RESIDUE);
    struct gr_reader content = gr_reader_of(content_of(row_key, value));
    struct gr_residue residue = {gr_read_u16_big(&key), gr_read_u64(&content)};
    if (!gr_reader_done(&key) || !gr_reader_done(&content) || residue.slot >= GR_RESIDUE_SLOTS)
        return GR_ERR_CORRUPT;
    *ret = residue;
    return GR_OK;
}

enum gr_err gr_disk_read_floor(
    struct gr_bytes row_key, struct gr_bytes value, struct gr_arena *arena, struct gr_floor *ret)
{
    struct gr_reader key = open_key(row_key, GR_DISK_FLOOR);
    struct gr_floor floor = {.partition = read_partition(&key)};
    floor.bucket = gr_read_bytes(&key, GR_MIN(gr_reader_left(&key), (size_t)GR_BUCKET_BYTES_MAX));
    struct gr_bytes content = content_of(row_key, value);
    if (!gr_reader_done(&key) || content.size == 0)
        return GR_ERR_CORRUPT;
    struct gr_field_in in;
    gr_field_in_init(&in, content, arena, UINT32_MAX);
    floor.swept = gr_field_read_u8(&in, 1);
    floor.below = gr_field_read_clock(&in);
    if (!gr_reader_done(&in.reader) || floor.below.count == 0)
        return GR_ERR_CORRUPT;
    *ret = floor;
    return GR_OK;
}
