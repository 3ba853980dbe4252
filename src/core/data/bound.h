// The bound of a paged key: what a clear must cover to remove its elements without reading them.
#ifndef GR_CORE_DATA_BOUND_H
#define GR_CORE_DATA_BOUND_H

#include "core/data/counter.h"

enum gr_holders { GR_HOLDERS_NONE, GR_HOLDERS_ONE, GR_HOLDERS_MANY };

// Zeroed: there are no elements.
struct gr_bound {
    struct gr_context dots; // ranges only
    bool is_partial;        // bound-3
    // The holders of shares. With GR_HOLDERS_ONE, all shares belong to this member.
    uint8_t holders; // enum gr_holders
    uint64_t member;
    struct gr_actor latest; // its actor with the highest number
    uint64_t earlier;       // its other actors have numbers below this; 0: there is none
};

// Every function takes NULL for a bound that is not known. Results are in `arena`.

static inline bool gr_bound_is_known(const struct gr_bound *bound)
{
    return bound != NULL && !bound->is_partial;
}

// The bound after a write has stored these elements. `horizon` is that of the partition clock.
const struct gr_bound *gr_bound_raise(struct gr_arena *arena, const struct gr_bound *bound,
    const struct gr_record *stored, uint64_t horizon);
const struct gr_bound *gr_bound_join(
    struct gr_arena *arena, const struct gr_bound *a, const struct gr_bound *b);
const struct gr_bound *gr_bound_copy(struct gr_arena *arena, const struct gr_bound *bound);
// bound-1. A write with that key context removes every element that it does not name.
bool gr_bound_is_within(const struct gr_bound *bound, const struct gr_context *context);
// An element may have that dot as a sibling or in its context.
static inline bool gr_bound_may_have(const struct gr_bound *bound, const struct gr_dot *dot)
{
    return !gr_bound_is_known(bound) || gr_context_covers(&bound->dots, dot);
}
// No element is left for a clear to consider.
static inline bool gr_bound_is_empty(const struct gr_bound *bound)
{
    return gr_bound_is_known(bound) && gr_context_empty(&bound->dots);
}
// bound-2. That actor holds all shares. `pen` is NULL for a node that holds none.
bool gr_bound_is_held(const struct gr_bound *bound, const struct gr_pen *pen);

#endif
