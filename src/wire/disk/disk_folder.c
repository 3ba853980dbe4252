// The disk rows of a collection ("folder" in the code). A small collection is
// entirely in its key's row (core/data/row_layout.c). Otherwise each element has a row, and the key's
// row holds a summary of the elements (the "census").
//
//      r slot hash 0 len bucket len key type name            -> format, sum, record    by name
//      r slot hash 0 len bucket len key 128+type place name  -> format, sum, record    by hash
//      r slot hash len bucket key                            -> format, sum, record, census, [pages]
//
// Unless the rows are of generation 0 (row_layout-5), the byte 224 and the generation come before the
// type, and the key's row ends with the generation. disk_garbage.c has the rows of old generations.
//
// `place` is a 52-bit hash of the name in 8 bytes. It is the same on all nodes. disk_section.c has the
// index rows of ordered collections.
//
// No bucket name has length 0, so element rows sort directly before the row of their key. A scan
// has therefore read all elements when it reaches that row. If several keys have the same hash, the
// elements of all of them come first.
//
//   disk_folder-1  A key is read completely or not at all. If one element were lost, the dot of
//       another would tell every clock that the lost element was deleted (folder-3). A key whose
//       elements do not match its summary is therefore unreadable, and so are elements without a
//       key row. Of a paged key the same holds for each page (pages-1).
//   disk_folder-2  A write modifies the rows of the changed elements and the key's own row. A write
//       that changes the layout replaces all element rows in the same batch.
//
// Owns: nothing. Results are in the caller's arena.
#include <stdlib.h>
#include <string.h>

#include "core/data/counter.h"
#include "core/data/row_layout.h"
#include "wire/disk/disk_inside.h"

enum { PLACE_BYTES = 1 + 2 + 8 }; // kind, slot, hash

// ---- keys ------------------------------------------------------------------------------------

// What the keys of all rows of that generation begin with, followed by room for `more` bytes.
static uint8_t *begin_key(struct gr_arena *arena, const struct gr_key *key, uint64_t generation,
    size_t more, struct gr_bytes *ret)
{
    size_t size = PLACE_BYTES + 2 + key->bucket.size + 2 + key->key.size +
                  (generation != 0 ? 1 + 8 : 0) + more;
    uint8_t *row = gr_arena_take(arena, size), *end = row;
    *end++ = GR_DISK_RECORD;
    end = mempcpy(end, &(uint16_t){htobe16(key->slot)}, 2);
    end = mempcpy(end, &(uint64_t){htobe64(key->hash)}, 8);
    end = mempcpy(end, &(uint16_t){htobe16((uint16_t)key->bucket.size)}, 2);
    end = mempcpy(end, key->bucket.data, key->bucket.size);
    end = mempcpy(end, &(uint16_t){htobe16((uint16_t)key->key.size)}, 2);
    end = mempcpy(end, key->key.data, key->key.size);
    if (generation != 0) {
        *end++ = GR_DISK_GENERATION;
        end = mempcpy(end, &(uint64_t){htobe64(generation)}, 8);
    }
    gr_assert(end + more == row + size && key->bucket.size <= GR_BUCKET_BYTES_MAX);
    *ret = gr_bytes(row, size);
    return end;
}

static struct gr_bytes tagged_key(
    struct gr_arena *arena, const struct gr_key *key, uint64_t generation, uint8_t tag)
{
    struct gr_bytes row;
    *begin_key(arena, key, generation, 1, &row) = tag;
    return row;
}

struct gr_bytes gr_disk_row_key(struct gr_arena *arena, const struct gr_key *key,
    uint64_t generation, enum gr_disk_rows rows, enum gr_type type, struct gr_position at)
{
    struct gr_bytes row;
    uint8_t *end = begin_key(
        arena, key, generation, 1 + (rows != GR_DISK_BY_NAME ? 8 : 0) + at.name.size, &row);
    *end++ = (uint8_t)(rows + type);
    if (rows != GR_DISK_BY_NAME)
        end = mempcpy(end, &(uint64_t){htobe64(at.rank)}, 8);
    if (at.name.size > 0)
        memcpy(end, at.name.data, at.name.size);
    return row;
}

struct gr_disk_range gr_disk_range_generation(
    struct gr_arena *arena, const struct gr_key *key, uint64_t generation)
{
    struct gr_disk_range range = {.to = tagged_key(arena, key, generation, GR_DISK_GENERATION)};
    if (generation == 0)
        range.from = tagged_key(arena, key, 0, GR_DISK_FIRST_MARKER);
    else
        (void)begin_key(arena, key, generation, 0, &range.from);
    return range;
}

static enum gr_disk_rows rows_of(enum gr_row_layout layout)
{
    gr_assert(layout != GR_ROWS_INLINE);
    return layout == GR_ROWS_BY_NAME ? GR_DISK_BY_NAME : GR_DISK_BY_HASH;
}

static struct gr_bytes element_key(struct gr_arena *arena, const struct gr_key *key,
    uint64_t generation, enum gr_disk_rows rows, enum gr_type type, struct gr_bytes name)
{
    struct gr_position at = {rows == GR_DISK_BY_HASH ? gr_place_of(name) : 0, name};
    return gr_disk_row_key(arena, key, generation, rows, type, at);
}

struct gr_bytes gr_disk_element_key(struct gr_arena *arena, const struct gr_key *key,
    const struct gr_folder *stored, enum gr_type type, struct gr_bytes name)
{
    return element_key(arena, key, stored->generation, rows_of(stored->layout), type, name);
}

struct gr_bytes gr_disk_index_key(struct gr_arena *arena, const struct gr_key *key,
    uint64_t generation, const struct gr_element *element)
{
    struct gr_position at = {.name = element->name};
    if (!gr_collections[element->type].is_ordered || !gr_score_find(&element->record, &at.rank))
        return gr_bytes(NULL, 0);
    return gr_disk_row_key(arena, key, generation, GR_DISK_BY_RANK, element->type, at);
}

struct gr_disk_range gr_disk_range_elements(struct gr_arena *arena, const struct gr_key *key)
{
    return (struct gr_disk_range){
        tagged_key(arena, key, 0, 0), tagged_key(arena, key, 0, GR_DISK_GENERATION + 1)};
}

gr_cursor gr_disk_cursor(struct gr_bytes row_key)
{
    struct gr_reader reader = gr_reader_of(row_key);
    (void)gr_read_u8(&reader);
    uint16_t slot = gr_read_u16_big(&reader);
    uint64_t hash = gr_read_u64_big(&reader);
    return reader.bad || slot >= GR_SLOTS ? GR_CURSOR_END : gr_cursor_of(slot, hash);
}

bool gr_disk_parse_row(struct gr_disk_row *row)
{
    struct gr_reader reader = gr_reader_of(row->row_key);
    uint8_t kind = gr_read_u8(&reader);
    uint16_t slot = gr_read_u16_big(&reader);
    uint64_t hash = gr_read_u64_big(&reader);
    struct gr_bytes bucket = gr_read_bytes(&reader, gr_read_u16_big(&reader));
    struct gr_bytes key = gr_read_bytes(&reader, gr_read_u16_big(&reader));
    uint8_t tag = gr_read_u8(&reader);
    bool has_generation = tag == GR_DISK_GENERATION;
    row->generation = has_generation ? gr_read_u64_big(&reader) : 0;
    row->is_marker =
        gr_reader_left(&reader) == 0 && (has_generation || tag == GR_DISK_FIRST_MARKER);
    if (has_generation || row->is_marker) // a marker is parsed like the shortest row
        tag = row->is_marker ? GR_DISK_BY_NAME + GR_TYPE_END : gr_read_u8(&reader);
    row->rows = tag >= GR_DISK_BY_RANK   ? GR_DISK_BY_RANK
                : tag >= GR_DISK_BY_HASH ? GR_DISK_BY_HASH
                                         : GR_DISK_BY_NAME;
    unsigned type = tag - row->rows;
    row->at.rank = row->rows != GR_DISK_BY_NAME ? gr_read_u64_big(&reader) : 0;
    row->at.name = gr_read_bytes(&reader, gr_reader_left(&reader));
    if (reader.bad || kind != GR_DISK_RECORD || bucket.size == 0 ||
        bucket.size > GR_BUCKET_BYTES_MAX || key.size == 0 || key.size > GR_KEY_BYTES_MAX ||
        !gr_type_has_rows(type) || (has_generation && row->generation == 0) ||
        row->at.name.size > (type == GR_TYPE_END ? 0 : GR_ELEMENT_NAME_BYTES_MAX))
        return false;
    row->type = type;
    row->key = gr_key_make(bucket, key);
    return row->key.slot == slot && row->key.hash == hash && // disk-2
           (row->rows != GR_DISK_BY_HASH || row->at.rank == gr_place_of(row->at.name));
}

// ---- writing ---------------------------------------------------------------------------------

static const struct gr_record nothing;

// The record, if its elements have rows.
static const struct gr_record *with_rows(const struct gr_record *record)
{
    bool has = record != NULL && record->folder != NULL && record->folder->layout != GR_ROWS_INLINE;
    return has ? record : &nothing;
}

static void write_index(struct gr_arena *arena, const struct gr_key *key, uint64_t generation,
    const struct gr_element *was, const struct gr_element *is, const struct gr_disk_sink *sink)
{
    const struct gr_bytes none = gr_bytes("", 0);
    struct gr_bytes old = was == NULL ? none : gr_disk_index_key(arena, key, generation, was);
    struct gr_bytes new = is == NULL ? none : gr_disk_index_key(arena, key, generation, is);
    if (gr_bytes_equal(old, new))
        return;
    if (old.size > 0)
        sink->remove(sink->host, old);
    if (new.size > 0)
        sink->put(sink->host, new, none);
}

// disk_folder-2. Both records have the same order and generation of rows, or one has no element rows.
static void write_changes(struct gr_writer *value, const struct gr_key *key,
    const struct gr_record *before, const struct gr_record *after, const struct gr_disk_sink *sink)
{
    if (before->folder == NULL && after->folder == NULL)
        return;
    const struct gr_folder *stored = (before->folder != NULL ? before : after)->folder;
    struct gr_arena arena = {0};
    for (struct gr_pairs both = {.of_a = before, .of_b = after}; gr_pairs_next(&both);) {
        const struct gr_element *was = both.a, *is = both.b, *any = is != NULL ? is : was;
        gr_assert(any != NULL);
        if (was != NULL && is != NULL && gr_record_equal(&was->record, &is->record))
            continue;
        gr_arena_clear(&arena);
        struct gr_bytes row_key = gr_disk_element_key(&arena, key, stored, any->type, any->name);
        if (is == NULL)
            sink->remove(sink->host, row_key);
        else
            gr_disk_put_record(value, row_key, &is->record, sink);
        write_index(&arena, key, stored->generation, was, is, sink);
    }
    gr_arena_deinit(&arena);
}

void gr_disk_write_elements(
    struct gr_writer *value, const struct gr_store_write *w, const struct gr_disk_sink *sink)
{
    const struct gr_record *before = with_rows(w->anew || w->switches ? NULL : w->before),
                           *after = with_rows(w->record);
    if (w->switches) {
        gr_assert(gr_record_is_paged(w->before) && !gr_record_is_part(after));
        gr_disk_write_garbage(&w->key, w->before->folder->generation, sink);
    }
    if (w->anew || w->discard_until.size > 0) {
        gr_assert(!gr_record_is_part(after));
        struct gr_arena arena = {0};
        struct gr_disk_range all = gr_disk_range_elements(&arena, &w->key);
        sink->clear(sink->host, all.from, w->anew ? all.to : w->discard_until);
        gr_arena_deinit(&arena);
    }
    if (before->folder != NULL &&
        (after->folder == NULL || after->folder->generation != before->folder->generation ||
            rows_of(after->folder->layout) != rows_of(before->folder->layout))) {
        gr_assert(!gr_record_is_part(before));
        write_changes(value, &w->key, before, &nothing, sink);
        before = &nothing;
    }
    write_changes(value, &w->key, before, after, sink);
}

// ---- reading ---------------------------------------------------------------------------------

// `value` is in the arena; the name is copied there.
static void heap_append(
    struct gr_disk_heap *heap, struct gr_arena *arena, struct gr_element element)
{
    if (heap->count == heap->capacity) {
        heap->capacity = GR_MAX(2 * heap->capacity, 4);
        struct gr_element *more = gr_arena_array(arena, struct gr_element, heap->capacity);
        if (heap->count > 0)
            memcpy(more, heap->element, heap->count * sizeof *more);
        heap->element = more;
    }
    element.name = gr_arena_copy(arena, element.name);
    heap->element[heap->count++] = element;
}

static void heap_add(struct gr_disk_heap *heap, struct gr_arena *arena, enum gr_disk_rows rows,
    struct gr_element element, struct gr_bytes row_key, struct gr_bytes value)
{
    heap->bad |= gr_disk_take_record(row_key, value, false, arena, &element.record) != GR_OK ||
                 element.record.folder != NULL || (heap->count > 0 && heap->rows != rows);
    heap->rows = rows;
    if (!heap->bad)
        heap_append(heap, arena, element);
}

void gr_disk_heap_add(
    struct gr_disk_heap *heap, struct gr_arena *arena, const struct gr_disk_row *row)
{
    heap_add(heap, arena, row->rows, (struct gr_element){.type = row->type, .name = row->at.name},
        row->row_key, gr_arena_copy(arena, row->value));
}

enum gr_err gr_disk_heap_get(struct gr_disk_heap *heap, const struct gr_disk_source *source,
    struct gr_arena *arena, enum gr_type type, struct gr_bytes name)
{
    struct gr_bytes row_key =
                        element_key(arena, &heap->key, heap->generation, heap->rows, type, name),
                    value;
    enum gr_err err = source->get(source->host, row_key, arena, &value);
    if (err == GR_OK)
        heap_add(heap, arena, heap->rows, (struct gr_element){.type = type, .name = name}, row_key,
            value);
    return err == GR_ERR_NOT_FOUND ? GR_OK : err;
}

static int by_name(const void *a, const void *b)
{
    return gr_element_compare(a, b);
}

// pages-1. The record has the whole pages from `first` to `last`.
static bool matches_pages(
    const struct gr_key *key, const struct gr_record *record, uint32_t first, uint32_t last)
{
    const struct gr_pages *stored = record->folder->pages;
    struct gr_pages read = {0};
    gr_pages_add(&read, key, record);
    bool same = gr_record_is_part(record) || gr_sum_equal(read.sum, stored->sum);
    for (uint32_t page = first; page <= last; page++)
        same &= read.digest[page] == stored->digest[page] &&
                read.contexts[page] == stored->contexts[page];
    return same;
}

enum gr_err gr_disk_heap_close(
    struct gr_disk_heap *heap, struct gr_arena *arena, bool all, struct gr_record *record)
{
    if (heap->bad || !gr_record_is_part(record) || heap->generation != record->folder->generation ||
        (heap->count > 0 && heap->rows != rows_of(record->folder->layout)))
        return GR_ERR_CORRUPT;
    struct gr_folder *folder = gr_arena_array(arena, struct gr_folder, 1);
    *folder = *record->folder;
    bool sorted = true, fits = folder->rest.bytes >= heap->omitted;
    folder->rest.bytes -= heap->omitted;
    for (uint32_t i = 1; i < heap->count && sorted; i++)
        sorted = by_name(&heap->element[i - 1], &heap->element[i]) < 0;
    if (!sorted)
        qsort(heap->element, heap->count, sizeof *heap->element, by_name);
    for (uint32_t i = 0; i < heap->count && fits; i++)
        fits = (i == 0 || by_name(&heap->element[i - 1], &heap->element[i]) < 0) &&
               gr_census_take(&folder->rest, &heap->element[i]);
    if (folder->needs_expiry_row) // pages-1
        fits &= heap->count > 0 && heap->element[0].type == GR_TYPE_END;
    if (!fits || (all && folder->rest.rows > 0))
        return GR_ERR_CORRUPT;
    if (folder->rest.rows == 0)
        folder->rest = (struct gr_census){0};
    folder->element = heap->element;
    folder->count = heap->count;
    record->folder = folder;
    bool is_whole = folder->pages != NULL && folder->rest.rows == 0;
    return !is_whole || matches_pages(&heap->key, record, 0, GR_PAGES - 1) ? GR_OK : GR_ERR_CORRUPT;
}

void gr_disk_make_bare(struct gr_arena *arena, const struct gr_record *record)
{
    struct gr_element *element = (struct gr_element *)record->folder->element;
    for (uint32_t i = 0; i < record->folder->count; i++)
        if (!gr_collections[element[i].type].is_ordered) // a writer needs the rank of its index row
            element[i].record = gr_record_copy(arena, &element[i].record, true);
}

static enum gr_err read_all(
    const struct gr_disk_source *source, struct gr_arena *arena, struct gr_disk_heap *heap)
{
    struct gr_disk_range range = {
        tagged_key(arena, &heap->key, heap->generation, (uint8_t)heap->rows),
        tagged_key(arena, &heap->key, heap->generation, (uint8_t)(heap->rows + GR_TYPE_COUNT))};
    struct gr_disk_row row;
    enum gr_err err = source->seek(source->host, &range, false);
    while (err == GR_OK && (err = source->next(source->host, &row.row_key, &row.value)) == GR_OK) {
        if (!gr_disk_parse_row(&row))
            return GR_ERR_CORRUPT;
        gr_disk_heap_add(heap, arena, &row);
    }
    return err == GR_ERR_NOT_FOUND ? GR_OK : err;
}

// pages-1, disk_section-1.
static enum gr_err check_page(const struct gr_disk_source *source, const struct gr_scope *scope,
    struct gr_arena *arena, const struct gr_key *key, const struct gr_record *record)
{
    const uint64_t width = GR_PLACES / GR_PAGES, from = scope->section->from.rank;
    uint32_t page = (uint32_t)(from / width);
    if (record->folder->pages == NULL || page >= GR_PAGES || from % width != 0 ||
        scope->section->to.rank != from + width)
        return GR_OK;
    if (!matches_pages(key, record, page, page))
        return GR_ERR_CORRUPT;
    return scope->flags & GR_SCOPE_INDEX ? gr_disk_check_index(source, arena, key, record) : GR_OK;
}

// GR_SCOPE_CAPPED. The row passes through `spare`.
static enum gr_err get_bare(struct gr_disk_heap *heap, const struct gr_disk_source *source,
    struct gr_arena *arena, struct gr_arena *spare, struct gr_bytes name)
{
    struct gr_disk_heap one = {
        .key = heap->key, .rows = heap->rows, .generation = heap->generation};
    gr_arena_clear(spare);
    enum gr_err err = gr_disk_heap_get(&one, source, spare, GR_TYPE_HASH, name);
    heap->bad |= one.bad;
    if (err != GR_OK || one.count == 0)
        return err;
    struct gr_element element = one.element[0];
    element.record = gr_record_copy(arena, &element.record, true);
    heap->omitted +=
        gr_record_value_bytes(&one.element[0].record) - gr_record_value_bytes(&element.record);
    heap_append(heap, arena, element);
    return GR_OK;
}

static enum gr_err read_names(const struct gr_disk_source *source, const struct gr_scope *scope,
    bool is_capped, struct gr_arena *arena, struct gr_disk_heap *heap)
{
    struct gr_arena spare = {0};
    size_t bytes = 0;
    enum gr_err err = GR_OK;
    for (uint32_t i = 0; i < scope->count && err == GR_OK; i++) {
        uint32_t count = heap->count;
        err = bytes > GR_BATCH_BYTES
                  ? get_bare(heap, source, arena, &spare, scope->name[i])
                  : gr_disk_heap_get(heap, source, arena, scope->type, scope->name[i]);
        if (is_capped && heap->count > count)
            bytes += gr_record_value_bytes(&heap->element[count].record);
    }
    gr_arena_deinit(&spare);
    return err;
}

static enum gr_err read_part(const struct gr_disk_source *source, const struct gr_scope *scope,
    struct gr_arena *arena, struct gr_disk_heap *heap, struct gr_record *record)
{
    const struct gr_window *window = NULL;
    bool is_capped = (scope->flags & GR_SCOPE_CAPPED) && gr_record_is_paged(record);
    const struct gr_census *all = &record->folder->rest;
    enum gr_err err =
        all->rows > gr_census_live(all) // Otherwise no row is left for an expiry time.
            ? gr_disk_heap_get(heap, source, arena, GR_TYPE_END, gr_bytes(NULL, 0))
            : GR_OK;
    err = err != GR_OK ? err : read_names(source, scope, is_capped, arena, heap);
    if (err == GR_OK && scope->section != NULL && !(scope->flags & GR_SCOPE_SUMMARY))
        err = gr_disk_read_section(source, scope, &record->folder->rest, arena, heap, &window);
    if (err == GR_OK)
        err = gr_disk_heap_close(heap, arena, false, record);
    if (err != GR_OK || !gr_record_is_part(record))
        return err;
    ((struct gr_folder *)record->folder)->rest.window = window;
    if (scope->section != NULL && !gr_scope_selects(scope))
        return check_page(source, scope, arena, &heap->key, record);
    return scope->flags & GR_SCOPE_BOUNDS ? gr_disk_tighten(source, arena, heap, record) : GR_OK;
}

enum gr_err gr_disk_read(const struct gr_disk_source *source, const struct gr_key *key,
    const struct gr_scope *scope, bool bare, struct gr_arena *arena, struct gr_record *ret)
{
    struct gr_bytes row_key = gr_disk_record_key(arena, key), value;
    struct gr_record record;
    enum gr_err err = source->get(source->host, row_key, arena, &value);
    if (err == GR_OK)
        err = gr_disk_take_record(row_key, value, bare, arena, &record);
    if (err == GR_OK && gr_record_is_part(&record)) {
        struct gr_disk_heap heap = {.key = *key,
            .rows = rows_of(record.folder->layout),
            .generation = record.folder->generation};
        bool all = gr_record_is_paged(&record)
                       ? scope->flags & GR_SCOPE_UNPAGED
                       : scope->all || (scope->section != NULL && heap.rows == GR_DISK_BY_NAME);
        err =
            all ? read_all(source, arena, &heap) : read_part(source, scope, arena, &heap, &record);
        if (err == GR_OK && all)
            err = gr_disk_heap_close(&heap, arena, true, &record);
        if (err == GR_OK && bare)
            gr_disk_make_bare(arena, &record);
    }
    if (err == GR_OK)
        *ret = record;
    return err;
}

struct gr_bytes gr_disk_remains(const struct gr_disk_source *source, const struct gr_key *key,
    uint32_t rows, struct gr_arena *arena)
{
    struct gr_disk_range range = gr_disk_range_elements(arena, key);
    struct gr_bytes row_key = {0}, value;
    enum gr_err err = source->seek(source->host, &range, false);
    for (uint32_t i = 0; i <= rows && err == GR_OK; i++)
        err = source->next(source->host, &row_key, &value);
    return err == GR_OK ? gr_arena_copy(arena, row_key) : gr_bytes(NULL, 0);
}
