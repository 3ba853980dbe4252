// Chooses how a replica stores a collection: in the key's row, or in one row per element.
//
// A collection in one row needs no iterator and leaves no tombstones, but each write rewrites all
// of it. The layout is local to a replica. Merkle sums do not depend on it, and it is never sent.
//
//   row_layout-1  A collection of at most `inline_max` bytes is stored in the key's row.
//   row_layout-2  A collection with element rows returns to the key's row only at half that size, so
//       a key near the limit is not converted by every write.
//   row_layout-3  New element rows are ordered by hash. Rows that are ordered by name stay readable.
//   row_layout-4  A collection with more than `page_rows` rows or twice GR_BATCH_BYTES is paged
//       (pages.c). It stays paged until it has half of both.
//   row_layout-5  Element rows belong to a generation, which is local to the replica and never reused.
//       Rows of release 0.3.0 are generation 0. A paged key drops all its rows by changing it.
//
// Owns: nothing.
#include "core/data/row_layout.h"

// What the encoding adds to names and values. An element summary does not count siblings, so
// SUMMARY_ROW_BYTES allows for a counter share in some elements.
enum { ELEMENT_BYTES = 6, SIBLING_BYTES = 30, DOT_BYTES = 4, SUMMARY_ROW_BYTES = 64 };

static size_t row_bytes(const struct gr_record *row)
{
    size_t bytes = ((size_t)row->context.vv_count + row->context.cloud_count) * DOT_BYTES;
    for (uint32_t i = 0; i < row->count; i++)
        bytes += SIBLING_BYTES + row->sibling[i].value.size;
    return bytes;
}

size_t gr_row_layout_bytes(const struct gr_record *whole)
{
    gr_assert(!gr_record_is_part(whole));
    size_t bytes = row_bytes(whole);
    for (uint32_t i = 0; i < gr_record_elements(whole); i++) {
        const struct gr_element *element = &whole->folder->element[i];
        bytes += ELEMENT_BYTES + element->name.size + row_bytes(&element->record);
    }
    return bytes;
}

// row_layout-2. It uses only the element summary, which a partial record has too.
static bool has_shrunk(const struct gr_record *record, size_t inline_max)
{
    size_t rows = (size_t)record->folder->count + record->folder->rest.rows;
    return rows * SUMMARY_ROW_BYTES <= inline_max / 2 &&
           rows * SUMMARY_ROW_BYTES + gr_folder_census(record).bytes <= inline_max / 2;
}

static bool has_element_rows(const struct gr_record *stored)
{
    return stored->folder != NULL && stored->folder->layout != GR_ROWS_INLINE;
}

// row_layout-4. The record may be partial.
static bool needs_pages(const struct gr_record *record, bool has_pages, struct gr_row_limits limits)
{
    const struct gr_folder *folder = record->folder;
    uint64_t bytes = folder->rest.bytes + gr_record_value_bytes(record);
    return folder->count + folder->rest.rows > limits.page_rows >> has_pages ||
           bytes > (uint64_t)2 * GR_BATCH_BYTES >> has_pages;
}

enum gr_row_layout gr_row_layout_choose(
    const struct gr_record *before, const struct gr_record *whole, struct gr_row_limits limits)
{
    gr_assert(whole->folder != NULL && !gr_record_is_part(before));
    enum gr_row_layout was = before->folder == NULL ? GR_ROWS_INLINE : before->folder->layout;
    bool stays =
        (was == GR_ROWS_BY_HASH || was == GR_ROWS_PAGED) && !has_shrunk(whole, limits.inline_bytes);
    if (!stays && gr_row_layout_bytes(whole) <= limits.inline_bytes)
        return GR_ROWS_INLINE;
    return needs_pages(whole, was == GR_ROWS_PAGED, limits) ? GR_ROWS_PAGED : GR_ROWS_BY_HASH;
}

bool gr_row_layout_repages(const struct gr_record *stored, struct gr_row_limits limits)
{
    if (!has_element_rows(stored))
        return false;
    bool paged = stored->folder->layout == GR_ROWS_PAGED;
    return paged != needs_pages(stored, paged, limits);
}

bool gr_row_layout_is_outdated(const struct gr_record *stored, struct gr_row_limits limits)
{
    return has_element_rows(stored) &&
           (stored->folder->layout == GR_ROWS_BY_NAME || has_shrunk(stored, limits.inline_bytes) ||
               gr_row_layout_repages(stored, limits));
}

struct gr_record gr_row_layout_set(
    struct gr_arena *arena, const struct gr_record *record, enum gr_row_layout layout)
{
    struct gr_record copy = *record;
    if (record->folder == NULL || record->folder->layout == layout)
        return copy;
    gr_assert(layout != GR_ROWS_INLINE || !gr_record_is_part(record));
    struct gr_folder *folder = gr_arena_array(arena, struct gr_folder, 1);
    *folder = *record->folder;
    folder->layout = layout;
    folder->pages = NULL;
    folder->generation = 0;
    folder->shared = NULL;
    copy.folder = folder;
    return copy;
}
