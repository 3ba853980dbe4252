// The disk rows of a collection (a hash or set; "folder" in the code). Each element has a row, and
// the key's own row holds a summary of the elements (the "census").
//
//      r slot hash 0 len bucket len key type name -> format, sum, record
//      r slot hash len bucket key                 -> format, sum, record, census
//
// No bucket name has length 0, so element rows sort directly before the row of their key. A scan
// has therefore read all elements when it reaches that row. If several keys have the same hash, the
// elements of all of them come first.
//
//   disk_folder-1  A key is read completely or not at all. If one element were lost, the dot of
//       another would tell every clock that the lost element was deleted (folder-3). A key whose
//       elements do not match its summary is therefore unreadable, and so are elements without a
//       key row.
//   disk_folder-2  A write modifies the rows of the changed elements and the key's own row.
//
// Owns: the arena of a gather, which holds the keys with one hash value. Limits: those of a key.
#include <string.h>

#include "wire/disk/disk_inside.h"

enum { PLACE_BYTES = 1 + 2 + 8 }; // kind, slot, hash

// ---- keys ------------------------------------------------------------------------------------

struct gr_bytes gr_disk_element_key(
    struct gr_arena *arena, const struct gr_key *key, enum gr_type type, struct gr_bytes name)
{
    size_t size = PLACE_BYTES + 2 + key->bucket.size + 2 + key->key.size + 1 + name.size;
    struct gr_writer row = {.data = gr_arena_take(arena, size), .capacity = size, .size_max = size};
    gr_write_u8(&row, GR_DISK_RECORD);
    gr_write_u16_big(&row, key->slot);
    gr_write_u64_big(&row, key->hash);
    gr_write_u16_big(&row, (uint16_t)key->bucket.size);
    gr_write_bytes(&row, key->bucket);
    gr_write_u16_big(&row, (uint16_t)key->key.size);
    gr_write_bytes(&row, key->key);
    gr_write_u8(&row, (uint8_t)type);
    gr_write_bytes(&row, name);
    gr_assert(!row.bad && row.size == size && key->bucket.size <= GR_BUCKET_BYTES_MAX);
    return gr_writer_bytes(&row);
}

static struct gr_disk_range range_of(struct gr_arena *arena, const struct gr_key *key)
{
    return (struct gr_disk_range){gr_disk_element_key(arena, key, GR_TYPE_NONE, gr_bytes(NULL, 0)),
        gr_disk_element_key(arena, key, GR_TYPE_STRING, gr_bytes(NULL, 0))};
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
static bool read_key(struct gr_bytes row_key, struct gr_key *ret_key, struct gr_element *ret)
{
    struct gr_reader reader = gr_reader_of(row_key);
    uint8_t kind = gr_read_u8(&reader);
    uint16_t slot = gr_read_u16_big(&reader);
    uint64_t hash = gr_read_u64_big(&reader);
    struct gr_bytes bucket = gr_read_bytes(&reader, gr_read_u16_big(&reader));
    struct gr_bytes key = gr_read_bytes(&reader, gr_read_u16_big(&reader));
    uint8_t type = gr_read_u8(&reader);
    struct gr_bytes name = gr_read_bytes(&reader, gr_reader_left(&reader));
    if (reader.bad || kind != GR_DISK_RECORD || bucket.size == 0 ||
        bucket.size > GR_BUCKET_BYTES_MAX || key.size == 0 || key.size > GR_KEY_BYTES_MAX ||
        type == GR_TYPE_NONE || type >= GR_TYPE_STRING ||
        name.size > (type == GR_TYPE_END ? 0 : GR_ELEMENT_NAME_BYTES_MAX))
        return false;
    *ret_key = gr_key_make(bucket, key);
    *ret = (struct gr_element){.type = type, .name = name};
    return ret_key->slot == slot && ret_key->hash == hash; // disk-2
}

// ---- writing ---------------------------------------------------------------------------------

void gr_disk_write_elements(
    struct gr_writer *value, const struct gr_store_write *w, const struct gr_disk_sink *sink)
{
    static const struct gr_record nothing;
    struct gr_pairs both = {.of_a = w->before == NULL || w->anew ? &nothing : w->before,
        .of_b = w->record == NULL ? &nothing : w->record};
    struct gr_arena arena = {0};
    if (w->anew) {
        gr_assert(!gr_record_is_part(both.of_b));
        struct gr_disk_range all = range_of(&arena, &w->key);
        sink->clear(sink->host, all.from, all.to);
    }
    while (gr_pairs_next(&both)) { // disk_folder-2
        const struct gr_element *was = both.a, *is = both.b;
        gr_arena_clear(&arena);
        if (is == NULL)
            sink->remove(sink->host, gr_disk_element_key(&arena, &w->key, was->type, was->name));
        else if (was == NULL || !gr_record_equal(&was->record, &is->record))
            gr_disk_put_record(
                value, gr_disk_element_key(&arena, &w->key, is->type, is->name), &is->record, sink);
    }
    gr_arena_deinit(&arena);
}

// ---- reading ---------------------------------------------------------------------------------

// The elements of one key that were met so far.
struct gr_disk_heap {
    struct gr_disk_heap *next;
    struct gr_key key;
    struct gr_element *element;
    uint32_t count, capacity;
    bool bad;
};

// `value` is in the arena; the name is copied there.
static void heap_add(struct gr_disk_heap *heap, struct gr_arena *arena, struct gr_element element,
    struct gr_bytes row_key, struct gr_bytes value)
{
    heap->bad |=
        gr_disk_take_record(row_key, value, false, arena, &element.record) != GR_OK ||
        element.record.folder != NULL ||
        (heap->count > 0 && gr_element_compare(&heap->element[heap->count - 1], &element) >= 0);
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

// disk_folder-1. They go into the record of their key; `all`: there are no others.
static enum gr_err heap_close(const struct gr_disk_heap *heap, struct gr_arena *arena, bool all,
    bool bare, struct gr_record *record)
{
    struct gr_census rest = gr_folder_census(record);
    bool fits = !heap->bad;
    for (uint32_t i = 0; i < heap->count && fits; i++) {
        fits = gr_census_take(&rest, &heap->element[i]);
        if (bare)
            heap->element[i].record = gr_record_copy(arena, &heap->element[i].record, true);
    }
    if (!fits || (all && rest.rows > 0))
        return GR_ERR_CORRUPT;
    record->folder = gr_folder_make(arena, heap->element, heap->count, &rest);
    return GR_OK;
}

static enum gr_err read_all(
    const struct gr_disk_source *source, struct gr_arena *arena, struct gr_disk_heap *heap)
{
    struct gr_disk_range range = range_of(arena, &heap->key);
    struct gr_bytes row_key, value;
    enum gr_err err;
    while ((err = source->next(source->host, &range, &row_key, &value)) == GR_OK) {
        struct gr_key key;
        struct gr_element element;
        if (!read_key(row_key, &key, &element))
            return GR_ERR_CORRUPT;
        heap_add(heap, arena, element, row_key, gr_arena_copy(arena, value));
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
            gr_disk_element_key(&keys, &heap->key, element.type, element.name);
        struct gr_bytes value;
        err = source->get(source->host, row_key, arena, &value);
        if (err == GR_OK)
            heap_add(heap, arena, element, row_key, value);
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
    if (err == GR_OK && record.folder != NULL) {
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
    bool own = gr_disk_read_record_key(row_key, &entry.key) == GR_OK;
    if (!own && !read_key(row_key, &entry.key, &element))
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
        heap_add(*heap, arena, element, row_key, gr_arena_copy(arena, value));
        return GR_OK;
    }
    enum gr_err err = gr_disk_take_record(row_key, value, gather->bare, arena, &entry.record);
    if (err == GR_OK && (*heap != NULL || entry.record.folder != NULL))
        err = heap_close(*heap != NULL ? *heap : &none, arena, true, gather->bare, &entry.record);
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
