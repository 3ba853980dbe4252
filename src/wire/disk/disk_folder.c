// The disk rows of a collection (a hash or set; "folder" in the code). A small collection is
// entirely in its key's row (core/data/row_layout.c). Otherwise each element has a row, and the key's
// row holds a summary of the elements (the "census").
//
//      r slot hash 0 len bucket len key type name            -> format, sum, record    by name
//      r slot hash 0 len bucket len key 128+type place name  -> format, sum, record    by hash
//      r slot hash len bucket key                            -> format, sum, record, census
//
// `place` is a 52-bit hash of the name in 8 bytes. It is the same on all nodes.
//
// No bucket name has length 0, so element rows sort directly before the row of their key. A scan
// has therefore read all elements when it reaches that row. If several keys have the same hash, the
// elements of all of them come first.
//
//   disk_folder-1  A key is read completely or not at all. If one element were lost, the dot of
//       another would tell every clock that the lost element was deleted (folder-3). A key whose
//       elements do not match its summary is therefore unreadable, and so are elements without a
//       key row.
//   disk_folder-2  A write modifies the rows of the changed elements and the key's own row. A write
//       that changes the layout replaces all element rows in the same batch.
//
// Owns: the arena of a gather, which holds the keys with one hash value. Limits: those of a key.
#include <stdlib.h>
#include <string.h>

#include "core/data/row_layout.h"
#include "wire/disk/disk_inside.h"

enum {
    PLACE_BYTES = 1 + 2 + 8, // kind, slot, hash
    BY_HASH = 128,           // added to the type
    NAME_HASH_BITS = 52,
};

// ---- keys ------------------------------------------------------------------------------------

static uint64_t place_of(struct gr_bytes name)
{
    return gr_hash64(name, 0) >> (64 - NAME_HASH_BITS);
}

struct gr_bytes gr_disk_element_key(struct gr_arena *arena, const struct gr_key *key,
    enum gr_row_layout layout, enum gr_type type, struct gr_bytes name)
{
    gr_assert(layout != GR_ROWS_INLINE);
    bool by_hash = layout == GR_ROWS_BY_HASH;
    size_t size =
        PLACE_BYTES + 2 + key->bucket.size + 2 + key->key.size + 1 + (by_hash ? 8 : 0) + name.size;
    struct gr_writer row = {.data = gr_arena_take(arena, size), .capacity = size, .size_max = size};
    gr_write_u8(&row, GR_DISK_RECORD);
    gr_write_u16_big(&row, key->slot);
    gr_write_u64_big(&row, key->hash);
    gr_write_u16_big(&row, (uint16_t)key->bucket.size);
    gr_write_bytes(&row, key->bucket);
    gr_write_u16_big(&row, (uint16_t)key->key.size);
    gr_write_bytes(&row, key->key);
    gr_write_u8(&row, (uint8_t)(type | (by_hash ? BY_HASH : 0)));
    if (by_hash)
        gr_write_u64_big(&row, place_of(name));
    gr_write_bytes(&row, name);
    gr_assert(!row.bad && row.size == size && key->bucket.size <= GR_BUCKET_BYTES_MAX);
    return gr_writer_bytes(&row);
}

// No element has either of these types.
static struct gr_disk_range range_of(
    struct gr_arena *arena, const struct gr_key *key, enum gr_row_layout layout)
{
    return (struct gr_disk_range){
        gr_disk_element_key(arena, key, layout, GR_TYPE_NONE, gr_bytes(NULL, 0)),
        gr_disk_element_key(arena, key, layout, GR_TYPE_STRING, gr_bytes(NULL, 0))};
}

gr_cursor gr_disk_cursor(struct gr_bytes row_key)
{
    struct gr_reader reader = gr_reader_of(row_key);
    (void)gr_read_u8(&reader);
    uint16_t slot = gr_read_u16_big(&reader);
    uint64_t hash = gr_read_u64_big(&reader);
    return reader.bad || slot >= GR_SLOTS ? GR_CURSOR_END : gr_cursor_of(slot, hash);
}

// Names are borrowed from row_key. False: it is not that of an element.
static bool read_key(struct gr_bytes row_key, struct gr_key *ret_key,
    enum gr_row_layout *ret_layout, struct gr_element *ret)
{
    struct gr_reader reader = gr_reader_of(row_key);
    uint8_t kind = gr_read_u8(&reader);
    uint16_t slot = gr_read_u16_big(&reader);
    uint64_t hash = gr_read_u64_big(&reader);
    struct gr_bytes bucket = gr_read_bytes(&reader, gr_read_u16_big(&reader));
    struct gr_bytes key = gr_read_bytes(&reader, gr_read_u16_big(&reader));
    uint8_t type = gr_read_u8(&reader);
    bool by_hash = type & BY_HASH;
    uint64_t place = by_hash ? gr_read_u64_big(&reader) : 0;
    type &= BY_HASH - 1;
    struct gr_bytes name = gr_read_bytes(&reader, gr_reader_left(&reader));
    if (reader.bad || kind != GR_DISK_RECORD || bucket.size == 0 ||
        bucket.size > GR_BUCKET_BYTES_MAX || key.size == 0 || key.size > GR_KEY_BYTES_MAX ||
        type == GR_TYPE_NONE || type >= GR_TYPE_STRING ||
        name.size > (type == GR_TYPE_END ? 0 : GR_ELEMENT_NAME_BYTES_MAX))
        return false;
    *ret_key = gr_key_make(bucket, key);
    *ret = (struct gr_element){.type = type, .name = name};
    *ret_layout = by_hash ? GR_ROWS_BY_HASH : GR_ROWS_BY_NAME;
    return ret_key->slot == slot && ret_key->hash == hash && // disk-2
           (!by_hash || place == place_of(name));
}

// ---- writing ---------------------------------------------------------------------------------

static const struct gr_record nothing;

// The record, if its elements have rows.
static const struct gr_record *with_rows(const struct gr_record *record)
{
    bool has = record != NULL && record->folder != NULL && record->folder->layout != GR_ROWS_INLINE;
    return has ? record : &nothing;
}

// disk_folder-2. Both records have the same layout, or one has no element rows.
static void write_changes(struct gr_writer *value, const struct gr_key *key,
    const struct gr_record *before, const struct gr_record *after, const struct gr_disk_sink *sink)
{
    if (before->folder == NULL && after->folder == NULL)
        return;
    enum gr_row_layout layout = (before->folder != NULL ? before : after)->folder->layout;
    struct gr_arena arena = {0};
    for (struct gr_pairs both = {.of_a = before, .of_b = after}; gr_pairs_next(&both);) {
        const struct gr_element *was = both.a, *is = both.b;
        gr_arena_clear(&arena);
        if (is == NULL)
            sink->remove(
                sink->host, gr_disk_element_key(&arena, key, layout, was->type, was->name));
        else if (was == NULL || !gr_record_equal(&was->record, &is->record))
            gr_disk_put_record(value, gr_disk_element_key(&arena, key, layout, is->type, is->name),
                &is->record, sink);
    }
    gr_arena_deinit(&arena);
}

void gr_disk_write_elements(
    struct gr_writer *value, const struct gr_store_write *w, const struct gr_disk_sink *sink)
{
    const struct gr_record *before = with_rows(w->anew ? NULL : w->before),
                           *after = with_rows(w->record);
    if (w->anew) {
        gr_assert(!gr_record_is_part(after));
        struct gr_arena arena = {0};
        sink->clear(sink->host, range_of(&arena, &w->key, GR_ROWS_BY_NAME).from,
            range_of(&arena, &w->key, GR_ROWS_BY_HASH).to);
        gr_arena_deinit(&arena);
    }
    if (before->folder != NULL &&
        (after->folder == NULL || after->folder->layout != before->folder->layout)) {
        gr_assert(!gr_record_is_part(before));
        write_changes(value, &w->key, before, &nothing, sink);
        before = &nothing;
    }
    write_changes(value, &w->key, before, after, sink);
}

// ---- reading ---------------------------------------------------------------------------------

// The elements of one key that were met so far.
struct gr_disk_heap {
    struct gr_disk_heap *next;
    struct gr_key key;
    struct gr_element *element;
    uint32_t count, capacity;
    enum gr_row_layout layout; // of the rows
    bool bad;
};

// `value` is in the arena; the name is copied there.
static void heap_add(struct gr_disk_heap *heap, struct gr_arena *arena, enum gr_row_layout layout,
    struct gr_element element, struct gr_bytes row_key, struct gr_bytes value)
{
    heap->bad |= gr_disk_take_record(row_key, value, false, arena, &element.record) != GR_OK ||
                 element.record.folder != NULL || (heap->count > 0 && heap->layout != layout);
    heap->layout = layout;
    if (heap->bad)
        return;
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

static int by_name(const void *a, const void *b)
{
    return gr_element_compare(a, b);
}

// disk_folder-1. They go into the record of their key; `all`: there are no others.
static enum gr_err heap_close(const struct gr_disk_heap *heap, struct gr_arena *arena, bool all,
    bool bare, struct gr_record *record)
{
    struct gr_census rest = gr_folder_census(record);
    enum gr_row_layout layout = record->folder == NULL ? GR_ROWS_INLINE : record->folder->layout;
    bool fits = !heap->bad && (heap->count == 0 || heap->layout == layout);
    if (fits && all && heap->count > 1 && layout == GR_ROWS_BY_HASH)
        qsort(heap->element, heap->count, sizeof *heap->element, by_name);
    for (uint32_t i = 0; i < heap->count && fits; i++) {
        fits = (i == 0 || by_name(&heap->element[i - 1], &heap->element[i]) < 0) &&
               gr_census_take(&rest, &heap->element[i]);
        if (bare)
            heap->element[i].record = gr_record_copy(arena, &heap->element[i].record, true);
    }
    if (!fits || (all && rest.rows > 0))
        return GR_ERR_CORRUPT;
    record->folder = gr_folder_make(arena, heap->element, heap->count, &rest);
    *record = gr_row_layout_set(arena, record, layout);
    return GR_OK;
}

static enum gr_err read_all(
    const struct gr_disk_source *source, struct gr_arena *arena, struct gr_disk_heap *heap)
{
    struct gr_disk_range range = range_of(arena, &heap->key, heap->layout);
    struct gr_bytes row_key, value;
    enum gr_err err;
    while ((err = source->next(source->host, &range, &row_key, &value)) == GR_OK) {
        struct gr_key key;
        struct gr_element element;
        enum gr_row_layout layout;
        if (!read_key(row_key, &key, &layout, &element))
            return GR_ERR_CORRUPT;
        heap_add(heap, arena, layout, element, row_key, gr_arena_copy(arena, value));
    }
    return err == GR_ERR_NOT_FOUND ? GR_OK : err;
}

static enum gr_err read_named(const struct gr_disk_source *source, const struct gr_scope *scope,
    struct gr_arena *arena, struct gr_disk_heap *heap)
{
    struct gr_arena keys = {0};
    enum gr_err err = GR_OK;
    for (uint32_t i = 0; i <= scope->count && err == GR_OK; i++) {
        struct gr_element element = {.type = GR_TYPE_END};
        if (i > 0)
            element = (struct gr_element){.type = scope->type, .name = scope->name[i - 1]};
        gr_arena_clear(&keys);
        struct gr_bytes row_key =
            gr_disk_element_key(&keys, &heap->key, heap->layout, element.type, element.name);
        struct gr_bytes value;
        err = source->get(source->host, row_key, arena, &value);
        if (err == GR_OK)
            heap_add(heap, arena, heap->layout, element, row_key, value);
        err = err == GR_ERR_NOT_FOUND ? GR_OK : err;
    }
    gr_arena_deinit(&keys);
    return err;
}

enum gr_err gr_disk_read(const struct gr_disk_source *source, const struct gr_key *key,
    const struct gr_scope *scope, bool bare, struct gr_arena *arena, struct gr_record *ret)
{
    struct gr_bytes row_key = gr_disk_record_key(arena, key), value;
    struct gr_record record;
    struct gr_disk_heap heap = {.key = *key};
    enum gr_err err = source->get(source->host, row_key, arena, &value);
    if (err == GR_OK)
        err = gr_disk_take_record(row_key, value, bare, arena, &record);
    if (err == GR_OK && gr_record_is_part(&record)) {
        heap.layout = record.folder->layout;
        err = scope->all ? read_all(source, arena, &heap) : read_named(source, scope, arena, &heap);
        if (err == GR_OK)
            err = heap_close(&heap, arena, scope->all, bare, &record);
    }
    if (err == GR_OK)
        *ret = record;
    return err;
}

// ---- walking ---------------------------------------------------------------------------------

// disk_folder-1: what still waits has no key.
static void leave_place(struct gr_disk_gather *gather)
{
    for (; gather->heaps != NULL; gather->heaps = gather->heaps->next)
        gather->found(
            gather->host, &(struct gr_entry){.key = gather->heaps->key, .unreadable = true});
    gr_arena_clear(&gather->arena);
}

enum gr_err gr_disk_gather_row(
    struct gr_disk_gather *gather, struct gr_bytes row_key, struct gr_bytes value)
{
    struct gr_arena *arena = &gather->arena;
    struct gr_entry entry = {0};
    struct gr_element element;
    enum gr_row_layout layout;
    bool own = gr_disk_read_record_key(row_key, &entry.key) == GR_OK;
    if (!own && !read_key(row_key, &entry.key, &layout, &element))
        return GR_ERR_CORRUPT;
    if (gather->heaps == NULL || gather->heaps->key.hash != entry.key.hash ||
        gather->heaps->key.slot != entry.key.slot)
        leave_place(gather);
    struct gr_disk_heap **heap = &gather->heaps, none = {0};
    while (*heap != NULL && !gr_key_equal(&(*heap)->key, &entry.key))
        heap = &(*heap)->next;
    if (!own) {
        if (*heap == NULL) {
            *heap = gr_arena_new(arena, struct gr_disk_heap);
            (*heap)->key = gr_key_copy(arena, &entry.key);
        }
        heap_add(*heap, arena, layout, element, row_key, gr_arena_copy(arena, value));
        return GR_OK;
    }
    enum gr_err err = gr_disk_take_record(row_key, value, gather->bare, arena, &entry.record);
    if (err == GR_OK && (*heap != NULL || gr_record_is_part(&entry.record)))
        err = heap_close(*heap != NULL ? *heap : &none, arena, true, gather->bare, &entry.record);
    if (err == GR_OK && gather->bare && value.data[0] == GR_DISK_FORMAT_LAYOUT)
        entry.record = gr_record_copy(arena, &entry.record, true);
    if (*heap != NULL)
        *heap = (*heap)->next;
    if (err != GR_OK)
        entry = (struct gr_entry){.key = entry.key, .unreadable = true};
    gather->found(gather->host, &entry);
    return GR_OK;
}

void gr_disk_gather_end(struct gr_disk_gather *gather)
{
    leave_place(gather);
    gr_arena_deinit(&gather->arena);
}
