// Assembles keys from their rows while a scan walks over the records (disk_folder.c).
//
//   disk_gather-1  The index rows of a key must be exactly those of its elements (disk_section-1).
//   disk_gather-2  A node's scans skip the element rows of a paged key. They also skip the rows of a
//       large key whose own row is missing or unreadable.
//   disk_gather-3  The rows after a marker are garbage, as far as they have its generation.
//   disk_gather-4  A listing decodes no row of a key that it leaves out. For a summary it skips the element
//       rows after the first, which has the TTL if there is one.
//
// Owns: the arena of a gather, which holds the keys with one hash value. Limits: those of a key.
#include "wire/disk/disk_inside.h"

// disk_folder-1: what still waits has no key.
static void leave_place(struct gr_disk_gather *gather)
{
    for (; gather->heaps != NULL; gather->heaps = gather->heaps->next)
        if (gather->heaps->has_rows)
            gather->found(
                gather->host, &(struct gr_entry){.key = gather->heaps->key, .unreadable = true});
    gr_arena_clear(&gather->arena);
}

static bool summarizes(const struct gr_disk_gather *gather)
{
    return gather->listing != NULL && gather->listing->summarizes;
}

// disk_gather-2, disk_gather-4.
static enum gr_err consider_skipping(struct gr_disk_gather *gather, struct gr_disk_heap *heap)
{
    struct gr_arena *arena = &gather->arena;
    struct gr_bytes row_key = gr_disk_record_key(arena, &heap->key), value;
    struct gr_record head;
    enum gr_err err = gather->source->get(gather->source->host, row_key, arena, &value);
    if (err != GR_OK && err != GR_ERR_NOT_FOUND)
        return err;
    heap->bad |= err != GR_OK || gr_disk_take_record(row_key, value, true, arena, &head) != GR_OK;
    if (!heap->bad && !gr_record_is_paged(&head) && !summarizes(gather))
        return GR_OK;
    heap->skipped = true;
    heap->count = heap->count > 0 && heap->element[0].type == GR_TYPE_END;
    gather->resume = gr_disk_range_elements(arena, &heap->key).to;
    return GR_OK;
}

static enum gr_err add_row(
    struct gr_disk_gather *gather, struct gr_disk_heap *heap, const struct gr_disk_row *row)
{
    if (row->is_marker) {
        heap->has_marker = true;
        heap->garbage = row->generation;
        gather->resume = gr_disk_range_generation(&gather->arena, &heap->key, row->generation).to;
    }
    if (heap->has_marker && row->generation == heap->garbage) // disk_gather-3
        return GR_OK;
    heap->bad |= heap->has_rows && heap->generation != row->generation;
    heap->has_rows = true;
    heap->generation = row->generation;
    if (row->rows == GR_DISK_BY_RANK) {
        heap->index_sum += gr_hash64(row->row_key, 0);
        return GR_OK;
    }
    gr_disk_heap_add(heap, &gather->arena, row);
    bool is_large = heap->bad || heap->count == gather->rows_max + 1 || summarizes(gather);
    return gather->source != NULL && is_large ? consider_skipping(gather, heap) : GR_OK;
}

// disk_gather-1.
static bool matches_index(const struct gr_disk_heap *heap)
{
    struct gr_arena arena = {0};
    uint64_t sum = 0;
    for (uint32_t i = 0; i < heap->count; i++) {
        struct gr_bytes row_key =
            gr_disk_index_key(&arena, &heap->key, heap->generation, &heap->element[i]);
        sum += row_key.size > 0 ? gr_hash64(row_key, 0) : 0;
        gr_arena_clear(&arena);
    }
    gr_arena_deinit(&arena);
    return sum == heap->index_sum;
}

// `heap` may be NULL.
static enum gr_err assemble(struct gr_disk_gather *gather, struct gr_disk_heap *heap,
    const struct gr_disk_row *own, struct gr_entry *entry)
{
    struct gr_arena *arena = &gather->arena;
    struct gr_disk_heap none = {.key = entry->key};
    enum gr_err err =
        gr_disk_take_record(own->row_key, own->value, gather->bare, arena, &entry->record);
    if (err == GR_OK && (heap != NULL || gr_record_is_part(&entry->record))) {
        heap = heap != NULL ? heap : &none;
        err = gr_disk_heap_close(heap, arena, !heap->skipped, &entry->record);
        if (err == GR_OK && !heap->skipped && !gather->ignores_index && !matches_index(heap))
            err = GR_ERR_CORRUPT;
    }
    // A paged key is a summary already, and keeps the header that tells if it predates a flush.
    if (err == GR_OK && summarizes(gather) && !gr_record_is_paged(&entry->record))
        entry->record = gr_folder_part(arena, &entry->record, &(struct gr_scope){0});
    if (err == GR_OK && gather->bare && entry->record.folder != NULL)
        entry->record = gr_record_copy(arena, &entry->record, true);
    return err;
}

enum gr_err gr_disk_gather_row(
    struct gr_disk_gather *gather, struct gr_bytes row_key, struct gr_bytes value)
{
    struct gr_disk_row row = {.row_key = row_key, .value = value};
    gather->resume = gr_bytes(NULL, 0);
    bool own = gr_disk_read_record_key(row_key, &row.key) == GR_OK;
    if (!own && !gr_disk_parse_row(&row))
        return GR_ERR_CORRUPT;
    if (gather->heaps == NULL || gather->heaps->key.hash != row.key.hash ||
        gather->heaps->key.slot != row.key.slot)
        leave_place(gather);
    if (gather->listing != NULL &&
        !gr_listing_admits(gather->listing, &row.key, &gather->skipped)) {
        if (!own) // disk_gather-4
            gather->resume = gr_disk_range_elements(&gather->arena, &row.key).to;
        return GR_OK;
    }
    struct gr_disk_heap **heap = &gather->heaps;
    while (*heap != NULL && !gr_key_equal(&(*heap)->key, &row.key))
        heap = &(*heap)->next;
    if (!own && *heap == NULL) {
        *heap = gr_arena_new(&gather->arena, struct gr_disk_heap);
        (*heap)->key = gr_key_copy(&gather->arena, &row.key);
    }
    if (!own)
        return add_row(gather, *heap, &row);
    struct gr_entry entry = {.key = row.key};
    if (assemble(gather, *heap != NULL && (*heap)->has_rows ? *heap : NULL, &row, &entry) != GR_OK)
        entry = (struct gr_entry){.key = row.key, .unreadable = true};
    if (*heap != NULL)
        *heap = (*heap)->next;
    gather->found(gather->host, &entry);
    return GR_OK;
}

void gr_disk_gather_end(struct gr_disk_gather *gather)
{
    leave_place(gather);
    gr_arena_deinit(&gather->arena);
}
