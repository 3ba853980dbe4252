// A catalog is a set of cells that any member may change, and whose copies merge. Users and bucket
// properties are stored in catalogs (api/registry.h).
//
// Everything here lives in the caller's arena. Values are borrowed from the decoded bytes.
#ifndef GR_CORE_MEMBERS_CATALOG_H
#define GR_CORE_MEMBERS_CATALOG_H

#include "base/arena.h"
#include "base/bytes.h"

enum {
    GR_CATALOG_BYTES_MAX = 4 << 20, // encoded
    GR_CATALOG_ADDITIONS_MAX = 64,  // cells that one change adds
};

// One change. An actor numbers its changes of a catalog in ascending order, beginning above 0.
struct gr_catalog_dot {
    uint64_t actor, counter;
};

// One value of one field of an entry. Concurrent changes can leave several cells for a field.
struct gr_cell {
    uint64_t id; // of the entry
    struct gr_catalog_dot dot;
    struct gr_bytes value;
    struct gr_catalog_dot
        parent; // The cell exists only as long as its parent does. Counter 0: none.
    uint8_t field, parent_field; // The field of a parent is the lower one.
};

// Sorted by id, field, dot and value.
struct gr_cells {
    struct gr_cell *cell;
    uint32_t count;
};

// Zeroed, it is empty.
struct gr_catalog {
    struct gr_catalog_dot *clock; // the latest change of each actor, sorted by actor
    uint32_t actor_count;
    struct gr_cells cells;
};

void gr_catalog_encode(struct gr_writer *out, const struct gr_catalog *catalog);
// False: gr_catalog_encode does not produce these bytes. *ret is then untouched.
[[nodiscard]] bool gr_catalog_decode(
    struct gr_bytes bytes, struct gr_arena *arena, struct gr_catalog *ret);
struct gr_catalog gr_catalog_merge(
    struct gr_arena *arena, const struct gr_catalog *a, const struct gr_catalog *b);

// The cells of one entry, and those of them that have one field.
struct gr_cells gr_catalog_entry(const struct gr_catalog *catalog, uint64_t id);
struct gr_cells gr_cells_of_field(struct gr_cells entry, uint8_t field);
bool gr_cells_are_related(const struct gr_cell *child, const struct gr_cell *parent);
// The counter of the actor's latest change; 0 if there is none.
uint64_t gr_catalog_counter(const struct gr_catalog *catalog, uint64_t actor);

// A change of one entry. The catalog that it begins with is not modified.
struct gr_catalog_change {
    struct gr_arena *arena;
    struct gr_cells before; // of the entry
    // Private.
    const struct gr_catalog *catalog;
    uint64_t id;
    struct gr_catalog_dot dot;
    bool *is_removed; // for each cell of `before`
    struct gr_cells added;
};

// No other change may ever have `dot`, and its counter exceeds gr_catalog_counter.
struct gr_catalog_change gr_catalog_begin(struct gr_arena *arena, const struct gr_catalog *catalog,
    uint64_t id, struct gr_catalog_dot dot);
// `cells` are a part of change->before.
void gr_catalog_remove(struct gr_catalog_change *change, struct gr_cells cells);
// Copies the value, and returns the new cell. `parent` may be NULL.
const struct gr_cell *gr_catalog_add(struct gr_catalog_change *change, uint8_t field,
    struct gr_bytes value, const struct gr_cell *parent);
struct gr_catalog gr_catalog_end(struct gr_catalog_change *change);

#endif
