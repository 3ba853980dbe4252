// Collections ("folders"): the elements of a key, each a record under its key (§4.4).
#ifndef GR_CORE_DATA_FOLDER_H
#define GR_CORE_DATA_FOLDER_H

#include "core/data/section.h"

enum gr_scope_flag {
    GR_SCOPE_CLOCK = 1,     // the replica also sends its partition clock
    GR_SCOPE_SUMMARY = 2,   // the section is not read from an index
    GR_SCOPE_UNSKIPPED = 4, // every row of the section is returned, and none is only counted
    GR_SCOPE_PAGES = 128,   // the replica also sends the checksums of its pages
    // These are never sent.
    GR_SCOPE_BOUNDS = 8,   // a write follows, which may remove the first or last ordered element
    GR_SCOPE_UNPAGED = 16, // `all` applies to a paged key too
    GR_SCOPE_REMAINS = 32, // rows that no readable key owns are looked for (gr_disk_remains)
    GR_SCOPE_CAPPED = 256, // named fields of a paged hash beyond GR_BATCH_BYTES come without values
    GR_SCOPE_INDEX = 64,   // a page is also checked against the index of ranks
};

// Which elements of a key are read: its end, those of one type with these names, which are sorted and
// none twice, and those of the section. With `all` every element is, unless the key is paged. The key's
// own siblings always are. Names and section are borrowed.
struct gr_scope {
    const struct gr_bytes *name;
    const struct gr_section *section; // or NULL
    uint32_t count;
    uint8_t type; // enum gr_type
    bool all;
    uint16_t flags; // enum gr_scope_flag
};

#define GR_SCOPE_ALL ((struct gr_scope){.all = true})

static inline bool gr_scope_is_empty(const struct gr_scope *scope)
{
    return !scope->all && scope->count == 0 && scope->section == NULL && scope->flags == 0;
}

// The replicas may return different elements for it.
static inline bool gr_scope_selects(const struct gr_scope *scope)
{
    return scope->section != NULL && scope->section->order != GR_ORDER_ROWS;
}

// Sorts names for a scope and drops duplicates. Returns how many are left.
uint32_t gr_names_sort(struct gr_bytes *name, uint32_t count);
struct gr_scope gr_scope_copy_names(struct gr_arena *arena, const struct gr_scope *scope);
// Most scopes borrow nothing.
static inline struct gr_scope gr_scope_copy(struct gr_arena *arena, const struct gr_scope *scope)
{
    return scope->count == 0 && scope->section == NULL ? *scope : gr_scope_copy_names(arena, scope);
}

// What must have been read of a key for this write to be merged into it (folder-4).
struct gr_scope gr_scope_of(struct gr_arena *arena, const struct gr_record *write);

// By type, then name.
int gr_element_compare(const struct gr_element *a, const struct gr_element *b);
// Takes over sorted elements and leaves out the empty ones; `rest` may be NULL. NULL: nothing is left.
const struct gr_folder *gr_folder_make(struct gr_arena *arena, struct gr_element *element,
    uint32_t count, const struct gr_census *rest);
// The record of that element, which is empty if there is none; with GR_TYPE_STRING that of the key.
const struct gr_record *gr_folder_find(
    const struct gr_record *record, enum gr_type type, struct gr_bytes name);
// The names of the record's elements of that type.
struct gr_scope gr_scope_names(
    struct gr_arena *arena, const struct gr_record *record, uint8_t type);
// The names of both scopes; all elements if their types differ.
struct gr_scope gr_scope_join(
    struct gr_arena *arena, const struct gr_scope *a, const struct gr_scope *b);
// What a reader with that scope is shown of a whole record. A scope that selects shows all of it.
struct gr_record gr_folder_part(
    struct gr_arena *arena, const struct gr_record *whole, const struct gr_scope *scope);

// The complete record after a write has changed its part `before` into `after`.
struct gr_record gr_folder_splice(struct gr_arena *arena, const struct gr_record *whole,
    const struct gr_record *before, const struct gr_record *after);

// A walk over the elements of two records, name by name; NULL where one of them has none of that name.
struct gr_pairs {
    const struct gr_record *of_a, *of_b;
    const struct gr_element *a, *b;
    uint32_t next_a, next_b;
};
bool gr_pairs_next(struct gr_pairs *both);

// Of all its elements, those too that a part leaves out. Bare values have no bytes.
struct gr_census gr_folder_census(const struct gr_record *record);
// Two states of a key differ in a value, or in the elements that they leave out.
bool gr_folder_differs(const struct gr_record *a, const struct gr_record *b);
void gr_census_add(struct gr_census *census, const struct gr_element *element);
// Takes one out. False: it cannot have been counted there.
[[nodiscard]] bool gr_census_take(struct gr_census *census, const struct gr_element *element);
// How many of them have a value.
uint32_t gr_census_live(const struct gr_census *census);
// The record with another summary of what it leaves out.
struct gr_record gr_folder_with_rest(
    struct gr_arena *arena, const struct gr_record *record, const struct gr_census *rest);
// A part as if it left out nothing.
static inline struct gr_record gr_folder_without_rest(
    struct gr_arena *arena, const struct gr_record *record)
{
    return gr_folder_with_rest(arena, record, &(struct gr_census){0});
}
// The key, or one of its elements, is stored with a context.
bool gr_folder_has_context(const struct gr_record *stored);

// ---- for record.c: the folder of what its functions of these names return --------------------

const struct gr_folder *gr_folder_merge(
    struct gr_arena *arena, const struct gr_record *a, const struct gr_record *b);
const struct gr_folder *gr_folder_fill(struct gr_arena *arena, const struct gr_record *filled);
const struct gr_folder *gr_folder_strip(
    struct gr_arena *arena, const struct gr_record *filled, const struct gr_clock *clock);
const struct gr_folder *gr_folder_copy(
    struct gr_arena *arena, const struct gr_folder *folder, bool bare);
const struct gr_folder *gr_folder_borrow(struct gr_arena *arena, const struct gr_folder *folder);
bool gr_folder_equal(const struct gr_record *a, const struct gr_record *b);

#endif
