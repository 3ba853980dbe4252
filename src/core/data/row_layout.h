// Chooses how a replica stores a collection: in the key's row, or in one row per element.
#ifndef GR_CORE_DATA_ROW_LAYOUT_H
#define GR_CORE_DATA_ROW_LAYOUT_H

#include "core/data/folder.h"

// About the size of a complete record in one row.
size_t gr_row_layout_bytes(const struct gr_record *whole);
// The sizes at which the layout of a collection changes.
struct gr_row_limits {
    size_t inline_bytes;
    uint32_t page_rows;
};

// The layout for a complete collection that replaces the stored record `before`.
enum gr_row_layout gr_row_layout_choose(
    const struct gr_record *before, const struct gr_record *whole, struct gr_row_limits limits);
// A rewrite would probably give the stored record another layout. It may be partial.
bool gr_row_layout_is_outdated(const struct gr_record *stored, struct gr_row_limits limits);
// row_layout-4. That rewrite would add or remove the page table.
bool gr_row_layout_repages(const struct gr_record *stored, struct gr_row_limits limits);
// The record with that layout, if it has elements. It borrows everything from `record`.
struct gr_record gr_row_layout_set(
    struct gr_arena *arena, const struct gr_record *record, enum gr_row_layout layout);

#endif
