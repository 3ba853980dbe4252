// The store's rows: one change of a node becomes a handful of rows in one batch.
//
//      r slot hash len bucket key           -> format, sum, record
//      r slot hash 0 ... type name          -> format, sum, record: an element (disk_folder.c)
//      c partition actor                    -> format, sum, base, intervals
//      h partition                          -> format, sum, count, sum of leaf hashes, last dot
//      x minute slot hash len bucket key    ->
//      o partition slot hash len bucket key ->
//      d partition                          -> format, sum, clock
//      f partition bucket                   -> format, sum, swept, clock
//      w                                    -> format, sum, what is held, what is being dropped
//      i owner slot hash len bucket key dot -> format, sum, since, delta
//      p index slot hash len bucket key     -> format, sum, dot, last, slice of a delta
//      g ...                                -> (disk_garbage.c)
//      v partition                          -> format, sum, id, promised epoch, strict state
//      m name                               -> the shell's
//
// Numbers in keys are big-endian, so that memcmp sorts them; numbers in values are varints.
//
//   disk-1  The sum of a row covers its key, its format and its value: a flipped bit is noticed,
//       and so is a row that stands under another row's key.
//   disk-2  A row without a value needs no sum: slot and hash are computed again from the names.
//   disk-3  A decoder (disk_read.c) gives all of a row or nothing of it.
//   disk-4  One write, one set of rows: the same change gives the same bytes.
//
// Owns: scratch memory for the length of a call. Bounds: a value is below 4 GiB, the engine's
// limit.
#include "wire/disk/disk.h"

#include <string.h>

#include "base/bytes.h"
#include "wire/ballot.h"
#include "wire/disk/disk_inside.h"
#include "wire/field.h"

enum {
    TAIL_BYTES = 2 + 8 + 1, // slot, hash, length of the bucket; then bucket and key
    META_NAME_BYTES_MAX = 255,
    SPLIT_BYTES_MIN = 256,
    EMPTY_CONTEXT_BYTES = 2,
    VALUE_BYTES_KEPT = 64 << 10, // a large value is rare
};

// ---- keys ------------------------------------------------------------------------------------

// A writer over `size` bytes of the arena, which it fills exactly.
static struct gr_writer key_begin(struct gr_arena *arena, enum gr_disk_kind kind, size_t size)
{
    struct gr_writer key = {
        .data = gr_arena_take(arena, 1 + size),
        .capacity = 1 + size,
        .size_max = 1 + size,
    };
    gr_write_u8(&key, (uint8_t)kind);
    return key;
}

static struct gr_bytes key_end(const struct gr_writer *key)
{
    gr_assert(!key->bad && key->size == key->size_max);
    return gr_writer_bytes(key);
}

static size_t tail_bytes(const struct gr_key *key)
{
    return TAIL_BYTES + key->bucket.size + key->key.size;
}

static void write_tail(struct gr_writer *out, const struct gr_key *key)
{
    gr_assert(key->bucket.size > 0 && key->bucket.size <= GR_BUCKET_BYTES_MAX);
    gr_assert(key->key.size > 0 && key->key.size <= GR_KEY_BYTES_MAX);
    gr_write_u16_big(out, key->slot);
    gr_write_u64_big(out, key->hash);
    gr_write_u8(out, (uint8_t)key->bucket.size);
    gr_write_bytes(out, key->bucket);
    gr_write_bytes(out, key->key);
}

struct gr_bytes gr_disk_record_key(struct gr_arena *arena, const struct gr_key *key)
{
    struct gr_writer row = key_begin(arena, GR_DISK_RECORD, tail_bytes(key));
    write_tail(&row, key);
    return key_end(&row);
}

// `number` may be one past the last partition: the end of a range.
static struct gr_bytes partition_key(
    struct gr_arena *arena, enum gr_disk_kind kind, uint32_t number)
{
    gr_assert(number <= GR_PARTITIONS_MAX);
    struct gr_writer row = key_begin(arena, kind, 2);
    gr_write_u16_big(&row, (uint16_t)number);
    return key_end(&row);
}

struct gr_bytes gr_disk_clock_key(struct gr_arena *arena, uint32_t partition, struct gr_actor actor)
{
    gr_assert(partition < GR_PARTITIONS_MAX);
    struct gr_writer row = key_begin(arena, GR_DISK_CLOCK, 2 + 16);
    gr_write_u16_big(&row, (uint16_t)partition);
    gr_write_u64_big(&row, actor.store);
    gr_write_u64_big(&row, actor.run);
    return key_end(&row);
}

struct gr_bytes gr_disk_partition_key(struct gr_arena *arena, uint32_t partition)
{
    return partition_key(arena, GR_DISK_PARTITION, partition);
}

struct gr_bytes gr_disk_meta_key(struct gr_arena *arena, const char *name)
{
    struct gr_bytes text = gr_bytes_text(name);
    gr_assert(text.size > 0 && text.size <= META_NAME_BYTES_MAX);
    struct gr_writer row = key_begin(arena, GR_DISK_META, text.size);
    gr_write_bytes(&row, text);
    return key_end(&row);
}

static uint32_t clamp_minute(int64_t minute)
{
    return (uint32_t)GR_MAX(GR_MIN(minute, (int64_t)UINT32_MAX), 0);
}

// The first whole minute at which `wall` has passed.
static uint32_t minute_of(struct gr_wall wall)
{
    return clamp_minute(wall.ms / MINUTE_MS + (wall.ms % MINUTE_MS > 0));
}

struct gr_bytes gr_disk_due_key(
    struct gr_arena *arena, struct gr_wall expires, const struct gr_key *key)
{
    struct gr_writer row = key_begin(arena, GR_DISK_DUE, 4 + tail_bytes(key));
    gr_write_u32_big(&row, minute_of(expires));
    write_tail(&row, key);
    return key_end(&row);
}

struct gr_bytes gr_disk_leftover_key(
    struct gr_arena *arena, uint32_t partition, const struct gr_key *key)
{
    gr_assert(partition < GR_PARTITIONS_MAX);
    struct gr_writer row = key_begin(arena, GR_DISK_LEFTOVER, 2 + tail_bytes(key));
    gr_write_u16_big(&row, (uint16_t)partition);
    write_tail(&row, key);
    return key_end(&row);
}

static void write_dot(struct gr_writer *out, const struct gr_dot *dot)
{
    gr_write_u64_big(out, dot->actor.store);
    gr_write_u64_big(out, dot->actor.run);
    gr_write_u64_big(out, dot->counter);
}

static struct gr_bytes hint_key(struct gr_arena *arena, const struct gr_hint *hint)
{
    gr_assert(hint->owner > 0 && hint->owner <= GR_MEMBER_ID_MAX);
    struct gr_writer row =
        key_begin(arena, GR_DISK_HINT, 8 + tail_bytes(&hint->key) + DOT_BYTES + 1);
    gr_write_u64_big(&row, hint->owner);
    write_tail(&row, &hint->key);
    write_dot(&row, &hint->dot);
    gr_write_u8(&row, hint->degraded ? GR_DISK_HINT_DEGRADED : hint->stood_in);
    return key_end(&row);
}

// ---- ranges ----------------------------------------------------------------------------------

struct gr_disk_range gr_disk_range_kind(struct gr_arena *arena, enum gr_disk_kind kind)
{
    struct gr_writer from = key_begin(arena, kind, 0);
    struct gr_writer to = key_begin(arena, (enum gr_disk_kind)(kind + 1), 0);
    return (struct gr_disk_range){key_end(&from), key_end(&to)};
}

// The first record at or after a cursor.
static struct gr_bytes cursor_key(struct gr_arena *arena, gr_cursor cursor)
{
    struct gr_writer row = key_begin(arena, GR_DISK_RECORD, 2 + 8);
    gr_write_u16_big(&row, (uint16_t)(cursor >> 38));
    gr_write_u64_big(&row, cursor << 26);
    return key_end(&row);
}

struct gr_disk_range gr_disk_range_records(
    struct gr_arena *arena, uint32_t partitions, uint32_t partition, gr_cursor cursor)
{
    gr_assert(partitions > 0 && partitions <= GR_SLOTS && GR_SLOTS % partitions == 0);
    gr_assert(partition < partitions);
    uint32_t slots = GR_SLOTS / partitions;
    gr_cursor first = (gr_cursor)(partition * slots) << 38;
    gr_cursor end = (gr_cursor)((partition + 1) * slots) << 38;
    cursor = GR_MIN(GR_MAX(cursor, first), end);
    return (struct gr_disk_range){cursor_key(arena, cursor), cursor_key(arena, end)};
}

struct gr_disk_range gr_disk_range_cursors(struct gr_arena *arena, gr_cursor from, gr_cursor to)
{
    gr_assert(from <= to && to <= GR_CURSOR_END);
    return (struct gr_disk_range){cursor_key(arena, from), cursor_key(arena, to)};
}

static struct gr_disk_range partition_range(
    struct gr_arena *arena, enum gr_disk_kind kind, uint32_t partition)
{
    gr_assert(partition < GR_PARTITIONS_MAX);
    return (struct gr_disk_range){
        partition_key(arena, kind, partition),
        partition_key(arena, kind, partition + 1),
    };
}

struct gr_disk_range gr_disk_range_clock(struct gr_arena *arena, uint32_t partition)
{
    return partition_range(arena, GR_DISK_CLOCK, partition);
}

// The first row that may follow that one.
static struct gr_bytes behind(struct gr_arena *arena, struct gr_bytes row_key)
{
    uint8_t *next = gr_arena_take_zero(arena, row_key.size + 1);
    memcpy(next, row_key.data, row_key.size);
    return gr_bytes(next, row_key.size + 1);
}

struct gr_disk_range gr_disk_range_leftover(
    struct gr_arena *arena, uint32_t partition, const struct gr_key *after)
{
    struct gr_disk_range range = partition_range(arena, GR_DISK_LEFTOVER, partition);
    if (after != NULL)
        range.from = behind(arena, gr_disk_leftover_key(arena, partition, after));
    return range;
}

static struct gr_bytes hint_cursor_key(struct gr_arena *arena, uint64_t owner, gr_cursor cursor)
{
    gr_assert(owner <= GR_MEMBER_ID_MAX && cursor <= GR_CURSOR_END);
    struct gr_writer key = key_begin(arena, GR_DISK_HINT, 8 + 2 + 8);
    gr_write_u64_big(&key, owner);
    gr_write_u16_big(&key, (uint16_t)(cursor >> 38));
    gr_write_u64_big(&key, cursor << 26);
    return key_end(&key);
}

struct gr_disk_range gr_disk_range_hints(struct gr_arena *arena, uint64_t owner, gr_cursor cursor)
{
    struct gr_writer to = key_begin(arena, GR_DISK_HINT, 8);
    gr_write_u64_big(&to, owner + 1);
    return (struct gr_disk_range){hint_cursor_key(arena, owner, cursor), key_end(&to)};
}

struct gr_disk_range gr_disk_range_hints_at(
    struct gr_arena *arena, uint64_t owner, gr_cursor cursor)
{
    return (struct gr_disk_range){
        hint_cursor_key(arena, owner, cursor), hint_cursor_key(arena, owner, cursor + 1)};
}

struct gr_disk_range gr_disk_range_due(
    struct gr_arena *arena, struct gr_wall wall, struct gr_wall due, const struct gr_key *after)
{
    // A row stands under the minute at which it is due, so the minute that has just begun is in.
    // What was clamped to the last minute never comes: nobody knows when it is due.
    uint32_t end = wall.ms < 0 ? 0 : clamp_minute(wall.ms / MINUTE_MS + 1);
    struct gr_writer from = key_begin(arena, GR_DISK_DUE, 4);
    struct gr_writer to = key_begin(arena, GR_DISK_DUE, 4);
    gr_write_u32_big(&from, GR_MIN(clamp_minute(gr_wall_minute(due)), end));
    gr_write_u32_big(&to, end);
    struct gr_disk_range range = {key_end(&from), key_end(&to)};
    if (after != NULL)
        range.from = behind(arena, gr_disk_due_key(arena, due, after));
    return range;
}

// ---- writing ---------------------------------------------------------------------------------

static void write_head(struct gr_writer *value)
{
    gr_write_u8(value, GR_DISK_FORMAT);
    gr_write_u32(value, 0);
}

static void value_begin(struct gr_writer *value)
{
    gr_writer_clear(value);
    write_head(value);
}

// The value is the end of `out`, from `at` on.
static void value_seal(struct gr_writer *out, size_t at, struct gr_bytes row_key)
{
    gr_assert(!out->bad);
    uint8_t *value = out->data + at;
    uint32_t sum = gr_disk_sum(
        row_key, value[0], gr_bytes(value + VALUE_HEAD_BYTES, out->size - at - VALUE_HEAD_BYTES));
    for (int i = 0; i < 4; i++)
        value[1 + i] = (uint8_t)(sum >> (8 * i));
}

// Fills in the sum and hands the row over.
static void value_end(
    struct gr_writer *value, struct gr_bytes row_key, const struct gr_disk_sink *sink)
{
    value_seal(value, 0, row_key);
    sink->put(sink->host, row_key, gr_writer_bytes(value));
}

static void write_fields(struct gr_writer *value, const struct gr_record *record)
{
    gr_assert(gr_record_complete(record)); // or a value would be lost
    struct gr_field_out fields;
    gr_field_out_init(&fields, value, UINT32_MAX);
    gr_field_write_record(&fields, record, false);
    gr_field_out_deinit(&fields);
}

static void write_hint(struct gr_arena *arena, struct gr_writer *value, const struct gr_hint *hint,
    bool remove, const struct gr_disk_sink *sink)
{
    struct gr_bytes row_key = hint_key(arena, hint);
    if (remove) {
        sink->remove(sink->host, row_key);
        return;
    }
    value_begin(value);
    gr_write_varint(value, (uint64_t)GR_MAX(hint->since.ms, 0));
    write_fields(value, &hint->record);
    value_end(value, row_key, sink);
}

static struct gr_bytes pending_key(struct gr_arena *arena, const struct gr_key *key, uint16_t index)
{
    struct gr_writer row = key_begin(arena, GR_DISK_PENDING, 2 + tail_bytes(key));
    gr_write_u16_big(&row, index);
    write_tail(&row, key);
    return key_end(&row);
}

static void write_pending(struct gr_arena *arena, struct gr_writer *value,
    const struct gr_pending_row *row, bool remove, const struct gr_disk_sink *sink)
{
    for (uint32_t i = 0; i <= row->index && remove; i++)
        sink->remove(sink->host, pending_key(arena, &row->key, (uint16_t)i));
    if (remove)
        return;
    value_begin(value);
    write_dot(value, &row->dot);
    gr_write_u8(value, row->is_last);
    write_fields(value, &row->slice);
    value_end(value, pending_key(arena, &row->key, row->index), sink);
}

static void write_pages(struct gr_writer *value, const struct gr_pages *pages)
{
    struct gr_pages little = *pages;
    gr_disk_swap_pages(&little);
    value->data[0] = GR_DISK_FORMAT_PAGED;
    gr_write_bytes(value, gr_bytes(&little, sizeof little));
}

// Sets the format of a collection's row, and appends what follows the record in that format.
static void write_layout(struct gr_writer *value, const struct gr_folder *folder)
{
    value->data[0] = GR_DISK_FORMAT_LAYOUT;
    if (folder->rest.paged)
        write_pages(value, folder->pages);
    if (folder->generation != 0) {
        gr_assert(folder->layout != GR_ROWS_INLINE);
        value->data[0] += GR_DISK_FORMAT_GENERATION;
        gr_write_u64(value, folder->generation);
    }
    if (folder->rest.paged && folder->needs_expiry_row)
        gr_write_u8(value, GR_DISK_HAS_EXPIRY_ROW);
}

void gr_disk_put_record(struct gr_writer *value, struct gr_bytes row_key,
    const struct gr_record *record, const struct gr_disk_sink *sink)
{
    value_begin(value);
    write_fields(value, record);
    if (record->folder != NULL && record->folder->layout != GR_ROWS_BY_NAME)
        write_layout(value, record->folder);
    else if (record->folder != NULL)
        gr_assert(record->folder->generation == 0);
    value_end(value, row_key, sink);
}

// The row of such a record ends with its value and an empty context.
static bool is_one_string(const struct gr_record *record)
{
    return record->count == 1 && record->folder == NULL && !record->sibling->share &&
           gr_context_empty(&record->context);
}

// A dot names one value.
static void write_string(
    struct gr_bytes row_key, const struct gr_store_write *w, const struct gr_disk_sink *sink)
{
    const struct gr_sibling *string = w->record->sibling;
    struct gr_writer *out = sink->begin_string(sink->host, row_key);
    size_t at = out->size;
    write_head(out);
    write_fields(out, w->record);
    value_seal(out, at, row_key);
    bool is_unchanged = !w->anew && w->before != NULL && is_one_string(w->before) &&
                        gr_dot_equal(&w->before->sibling->dot, &string->dot);
    sink->end_string(sink->host,
        (uint32_t)(out->size - at - EMPTY_CONTEXT_BYTES - string->value.size),
        (uint32_t)string->value.size, is_unchanged);
}

static void write_record(struct gr_arena *arena, struct gr_writer *value,
    const struct gr_store_write *w, const struct gr_disk_sink *sink)
{
    struct gr_bytes row_key = gr_disk_record_key(arena, &w->key);
    if (w->anew || (w->before != NULL && w->before->folder != NULL) ||
        (w->record != NULL && w->record->folder != NULL))
        gr_disk_write_elements(value, w, sink);
    if (w->record == NULL || gr_record_empty(w->record)) {
        sink->remove(sink->host, row_key);
        return;
    }
    if (w->record->count == 1 && w->record->sibling->value.size >= SPLIT_BYTES_MIN &&
        sink->begin_string != NULL && is_one_string(w->record)) {
        write_string(row_key, w, sink);
        return;
    }
    struct gr_record own = *w->record;
    struct gr_folder summary;
    if (own.folder != NULL && own.folder->layout != GR_ROWS_INLINE) {
        summary = (struct gr_folder){.rest = gr_folder_census(&own),
            .needs_expiry_row = own.folder->count > 0 && own.folder->element[0].type == GR_TYPE_END,
            .layout = own.folder->layout,
            .pages = own.folder->pages,
            .generation = own.folder->generation};
        summary.rest.paged = summary.layout == GR_ROWS_PAGED;
        summary.rest.window = NULL;
        own.folder = &summary;
    }
    gr_disk_put_record(value, row_key, &own, sink);
}

static void write_clock(struct gr_arena *arena, struct gr_writer *value, uint32_t partition,
    const struct gr_clock_row *row, const struct gr_disk_sink *sink)
{
    if (row->base == 0 && row->interval_count == 0) { // it has begun anew
        sink->remove(sink->host, gr_disk_clock_key(arena, partition, row->actor));
        return;
    }
    value_begin(value);
    gr_write_varint(value, row->base);
    gr_write_varint(value, row->interval_count);
    // Each interval as the distance from what went before, and its length: small numbers.
    uint64_t last = row->base;
    for (uint32_t i = 0; i < row->interval_count; i++) {
        const struct gr_interval *interval = &row->interval[i];
        gr_assert(interval->first > last + 1 && interval->last >= interval->first);
        gr_write_varint(value, interval->first - last);
        gr_write_varint(value, interval->last - interval->first);
        last = interval->last;
    }
    gr_assert(last <= GR_COUNTER_MAX);
    value_end(value, gr_disk_clock_key(arena, partition, row->actor), sink);
}

static void write_partition(struct gr_arena *arena, struct gr_writer *value,
    const struct gr_store_write *w, struct gr_actor self, const struct gr_disk_sink *sink)
{
    value_begin(value);
    gr_write_u64(value, (uint64_t)w->count);
    gr_write_u64(value, w->sum.low);
    gr_write_u64(value, w->sum.high);
    gr_write_u64(value, self.store);
    gr_write_u64(value, self.run);
    gr_write_varint(value, w->counter);
    value_end(value, gr_disk_partition_key(arena, w->partition), sink);
}

// The index rows of a key have no value: that they stand there is what they say.
static void write_indices(
    struct gr_arena *arena, const struct gr_store_write *w, const struct gr_disk_sink *sink)
{
    for (uint32_t i = 0; i < w->due_remove_count; i++)
        sink->remove(sink->host, gr_disk_due_key(arena, w->due_remove[i], &w->key));
    for (uint32_t i = 0; i < w->due_add_count; i++)
        sink->put(sink->host, gr_disk_due_key(arena, w->due_add[i], &w->key), gr_bytes("", 0));
    if (w->leftover > 0)
        sink->put(sink->host, gr_disk_leftover_key(arena, w->partition, &w->key), gr_bytes("", 0));
    if (w->leftover < 0)
        sink->remove(sink->host, gr_disk_leftover_key(arena, w->partition, &w->key));
}

// Records where there were none, with the index rows that they need.
static void write_copies(struct gr_arena *arena, struct gr_writer *value,
    const struct gr_store_write *w, const struct gr_disk_sink *sink)
{
    for (uint32_t i = 0; i < w->copy_count; i++) {
        const struct gr_record *record = &w->copy[i].record;
        struct gr_wall *due;
        uint32_t due_count = gr_record_ends(arena, record, &due);
        struct gr_store_write one = {.partition = w->partition,
            .key = w->copy[i].key,
            .record = record,
            .due_add = due,
            .due_add_count = due_count,
            .leftover = gr_folder_has_context(record)};
        write_record(arena, value, &one, sink);
        write_indices(arena, &one, sink);
    }
}

static void write_whole_clock(struct gr_writer *value, struct gr_bytes row_key,
    const struct gr_clock *clock, const struct gr_disk_sink *sink)
{
    if (clock == NULL) {
        sink->remove(sink->host, row_key);
        return;
    }
    value_begin(value);
    struct gr_field_out fields;
    gr_field_out_init(&fields, value, UINT32_MAX);
    gr_field_write_clock(&fields, clock);
    gr_field_out_deinit(&fields);
    value_end(value, row_key, sink);
}

static void write_floor(struct gr_arena *arena, struct gr_writer *value,
    const struct gr_floor *floor, const struct gr_disk_sink *sink)
{
    struct gr_writer row = key_begin(arena, GR_DISK_FLOOR, 2 + floor->bucket.size);
    gr_write_u16_big(&row, (uint16_t)floor->partition);
    gr_write_bytes(&row, floor->bucket);
    if (floor->below.count == 0) {
        sink->remove(sink->host, key_end(&row));
        return;
    }
    value_begin(value);
    gr_write_u8(value, floor->swept);
    struct gr_field_out fields;
    gr_field_out_init(&fields, value, UINT32_MAX);
    gr_field_write_clock(&fields, &floor->below);
    gr_field_out_deinit(&fields);
    value_end(value, key_end(&row), sink);
}

static void write_residue(struct gr_arena *arena, struct gr_writer *value,
    struct gr_residue residue, const struct gr_disk_sink *sink)
{
    struct gr_writer row = key_begin(arena, GR_DISK_RESIDUE, 2);
    gr_write_u16_big(&row, residue.slot);
    value_begin(value);
    gr_write_u64(value, residue.sum);
    value_end(value, key_end(&row), sink);
}

static void write_holds(struct gr_arena *arena, struct gr_writer *value,
    const struct gr_holds *holds, const struct gr_disk_sink *sink)
{
    struct gr_writer row = key_begin(arena, GR_DISK_HOLDS, 0);
    value_begin(value);
    gr_write_varint(value, holds->words);
    for (uint32_t i = 0; i < holds->words; i++) {
        uint64_t parting = holds->parting == NULL ? 0 : holds->parting[i];
        gr_assert((holds->held[i] & holds->dropping[i]) == 0 && (parting & ~holds->held[i]) == 0);
        gr_write_u64(value, holds->held[i]);
        gr_write_u64(value, holds->dropping[i] | parting);
    }
    value_end(value, key_end(&row), sink);
}

static void write_voter(struct gr_arena *arena, struct gr_writer *value,
    const struct gr_store_write *w, const struct gr_disk_sink *sink)
{
    value_begin(value);
    gr_write_u64(value, w->voter->id);
    struct gr_field_out fields;
    gr_field_out_init(&fields, value, UINT32_MAX);
    gr_field_write_epoch(&fields, w->voter->promised);
    gr_field_write_strict_state(&fields, &w->voter->state);
    gr_field_out_deinit(&fields);
    value_end(value, partition_key(arena, GR_DISK_VOTER, w->partition), sink);
}

void gr_disk_write(
    const struct gr_store_write *w, struct gr_actor self, const struct gr_disk_sink *sink)
{
    struct gr_disk_scratch own = {0};
    struct gr_arena *arena = sink->scratch != NULL ? &sink->scratch->arena : &own.arena;
    struct gr_writer *value = sink->scratch != NULL ? &sink->scratch->value : &own.value;
    value->size_max = UINT32_MAX;
    bool has_record = w->key.key.size > 0 && !w->index_only;
    if (has_record)
        write_record(arena, value, w, sink);
    else if (w->discard_until.size > 0)
        gr_disk_write_elements(value, w, sink);
    if (w->key.key.size > 0)
        write_indices(arena, w, sink);
    write_copies(arena, value, w, sink);
    for (uint32_t i = 0; i < w->floors.count; i++)
        write_floor(arena, value, &w->floors.floor[i], sink);
    for (uint32_t i = 0; w->residue != NULL && i < w->floors.count; i++)
        write_residue(arena, value, w->residue[i], sink);
    if (w->owed_changed)
        write_whole_clock(value, partition_key(arena, GR_DISK_OWED, w->partition), w->owed, sink);
    if (w->staged != NULL)
        write_whole_clock(value, partition_key(arena, GR_DISK_STAGED, w->partition),
            w->staged->count > 0 ? w->staged : NULL, sink);
    for (uint32_t i = 0; i < w->hint_count; i++)
        write_hint(arena, value, &w->hint[i], w->hint_remove, sink);
    if (w->pending != NULL)
        write_pending(arena, value, w->pending, w->pending_remove, sink);
    for (uint32_t i = 0; w->garbage != NULL && i < w->garbage->count; i++)
        sink->remove(sink->host, w->garbage->row[i]);
    for (uint32_t i = 0; i < w->row_count; i++)
        write_clock(arena, value, w->partition, w->row[i], sink);
    if (w->voter != NULL)
        write_voter(arena, value, w, sink);
    if (w->holds != NULL)
        write_holds(arena, value, w->holds, sink);
    if (has_record || w->copy_count > 0 || w->owed_changed || w->holds != NULL)
        write_partition(arena, value, w, self, sink);
    if (value->capacity > VALUE_BYTES_KEPT || sink->scratch == NULL)
        gr_writer_deinit(value);
    gr_arena_clear(arena);
    gr_disk_scratch_deinit(&own);
}
