// Sections: the elements of a collection between two positions, in the order of hashes or of scores.
#ifndef GR_CORE_DATA_SECTION_H
#define GR_CORE_DATA_SECTION_H

#include "core/data/collection.h"

// A place is a hash of an element's name. It is the same on all nodes.
enum { GR_PLACE_BITS = 52 };
#define GR_PLACES ((uint64_t)1 << GR_PLACE_BITS)
uint64_t gr_place_of(struct gr_bytes name);

// The numbers are sent.
enum gr_order {
    GR_ORDER_PLACE, // the rank is the place, plus GR_PLACES if that is below `from`
    GR_ORDER_SCORE, // the rank is that of score.h
    GR_ORDER_NAME,  // the rank is 0; only for elements that all have the same score
    GR_ORDER_ROWS,  // all elements of all types whose place is in the range; nothing is selected
};

// A replica has counted `rows` rows of its rank index with from <= position < to, when it had `total`.
struct gr_jump {
    struct gr_position from, to;
    uint32_t rows, total;
};

// The elements with from <= position < to, numbered from 0 in their order, or against it if `reverse`.
// Those from `start` to `stop` are selected. A negative number counts from the end, which is valid
// only if the range includes all elements.
struct gr_section {
    struct gr_position from, to;
    const struct gr_jump *jump; // of a replica's own read, or NULL; never sent
    int64_t start, stop;
    uint32_t limit; // of one step; not 0
    uint8_t order;  // enum gr_order
    bool reverse;   // only by score or by name
    bool inverts;   // the elements that are not between start and stop are selected
};

// An element as clients see it.
struct gr_item {
    struct gr_bytes name, value;
    uint64_t rank; // of an ordered type
};

// One step of a section.
struct gr_selection {
    const struct gr_item *item;
    uint32_t count;
    int64_t passed;                // elements of the range that were before `start`
    const struct gr_section *more; // selects what this step has left out; NULL: there is nothing
};

// Selects all elements in that order.
struct gr_section gr_section_all(enum gr_order order);
// Selects the first or last elements by score; none if `count` is 0.
struct gr_section gr_section_first(uint64_t count, bool reverse);
const struct gr_section *gr_section_copy(struct gr_arena *arena, const struct gr_section *section);
// What it selects depends on the number of elements.
static inline bool gr_section_needs_total(const struct gr_section *section)
{
    return section->start < 0 || section->stop < 0;
}
int gr_position_compare(const struct gr_position *a, const struct gr_position *b);
// The first position after that one. Its name is in `arena`.
struct gr_position gr_position_next(struct gr_arena *arena, struct gr_position position);
// The rank of a place in a section of GR_ORDER_PLACE.
uint64_t gr_section_place(const struct gr_section *section, uint64_t place);

// section-1. Of the rows that are not named, how many a replica passes and how many it then returns.
struct gr_section_rows {
    uint64_t skip, take;
};
struct gr_section_rows gr_section_rows(
    const struct gr_section *section, uint32_t total, uint32_t names, bool may_skip);

// section-2. `item` has all elements that were read. `window` says what was not read,
// and may be NULL. `total`: the elements of the key. The result is in `arena`.
struct gr_selection gr_section_select(struct gr_arena *arena, const struct gr_section *section,
    const struct gr_item *item, uint32_t count, const struct gr_window *window, uint32_t total);

#endif
