// Deltas ("changes"): a write to a collection or a counter, as a record to be merged.
//
// In these functions, `seen` is the filled record that the writer has read, `value` is the client's
// view of that record, and `time` is later than every timestamp in it. Results are allocated in
// `arena` and borrow names and values.
#ifndef GR_CORE_DATA_CHANGE_H
#define GR_CORE_DATA_CHANGE_H

#include "core/data/value.h"

// What must travel with the context of a whole key: its shares as they are; those of its elements with
// their notes, and what these have seen beyond the key. Without that context.
struct gr_record gr_change_remains(struct gr_arena *arena, const struct gr_record *seen);
// Of such remains the siblings that a context covers, and nothing else.
struct gr_record gr_change_covered(
    struct gr_arena *arena, const struct gr_record *remains, const struct gr_context *context);
// change-5. A paged `seen` with an empty bound if that holder can clear it by its context, and otherwise
// without a bound. `pen` is NULL for a node that holds no shares.
struct gr_record gr_change_prove(
    struct gr_arena *arena, const struct gr_record *seen, const struct gr_pen *pen);
// The same for a caller that has examined the elements itself.
struct gr_record gr_change_with_proof(
    struct gr_arena *arena, const struct gr_record *seen, bool is_covered);
// change-5. Its key context removes every element that it leaves out.
bool gr_change_is_covered(const struct gr_record *seen);
// change-5, change-6. False: the key is paged, and its pages must be scanned first.
bool gr_change_can_clear(const struct gr_record *seen);
// change-6. `seen` with the contexts that a write may use to replace all of it.
struct gr_record gr_change_narrow(struct gr_arena *arena, const struct gr_record *seen);
// Removes all that was seen.
struct gr_record gr_change_clear(
    struct gr_arena *arena, const struct gr_record *seen, gr_hybrid time);
// What any write that adds to a key does first (change-2, change-3); mostly nothing.
struct gr_record gr_change_begin(struct gr_arena *arena, const struct gr_record *seen,
    const struct gr_value *value, gr_hybrid time, enum gr_canary canary);
// Removes what was seen of the elements that `names` has.
struct gr_record gr_change_remove(struct gr_arena *arena, const struct gr_record *seen,
    const struct gr_scope *names, enum gr_canary canary);
// The state of the expiry time and of the elements that `names` has, as a change.
struct gr_record gr_change_restate(
    struct gr_arena *arena, const struct gr_record *seen, const struct gr_scope *names);
// `base` merged with the string, the expiry time and the named elements of `other`. Both have those
// names. The totals and the key context stay those of `base`, which may be a part with further elements.
struct gr_record gr_change_overlay(struct gr_arena *arena, const struct gr_record *base,
    const struct gr_record *other, const struct gr_scope *names);
// An element for each name, with one sibling: `like`, and the value of that name if `value` is not NULL.
// They have yet to be signed.
struct gr_record gr_change_insert(struct gr_arena *arena, const struct gr_scope *names,
    const struct gr_bytes *value, const struct gr_sibling *like);
// The whole write of that dot: what it removes, and what it inserts.
struct gr_record gr_change_sign(struct gr_arena *arena, const struct gr_record *removes,
    const struct gr_record *inserts, const struct gr_dot *dot);
// A record with `row` as that element; with GR_TYPE_STRING `row` itself.
struct gr_record gr_change_at(
    struct gr_arena *arena, enum gr_type type, struct gr_bytes name, const struct gr_record *row);

// It has a value or a counter share that `filled` has not seen. Removals and TTL updates add nothing.
// If `filled` is NULL, the change is a draft (draft.h).
bool gr_change_adds(const struct gr_record *change, const struct gr_record *filled);
// Likewise, it has a new TTL for a string. A string and its TTL are one row, so the value is written again.
bool gr_change_rewrites(const struct gr_record *change, const struct gr_record *filled);

#endif
