// Builds the delta that a write to a collection or a counter consists of (§4.4).
//
// A delta ("change") is a small record. It has the siblings that the write adds, and contexts that
// cover the siblings that the write has seen and removes. A replica therefore applies it with the
// ordinary record merge, and it may arrive late or more than once. The same merge combines two
// deltas into one.
//
//   change-1  A write to an element (a field or member) replaces the siblings of that element that
//       the writer has seen. It carries the whole context in which the writer saw them: the
//       element's context joined with the key's. An add that a remove has not seen survives the
//       remove.
//   change-2  The first write to a key that does not exist removes the remnants of that key:
//       expired data, and an expiry time that applies to no element.
//   change-3  A write removes the data of the hidden types (value-1) that it has seen. Only the
//       key's context can remove a string, and that context also covers the elements (folder-2). A
//       write that removes a hidden string therefore carries all elements that must survive.
//   change-4  If a write has a key-level context, that context includes the write's own dot. A
//       replica can then tell the removal from data loss (absence-1).
//   change-5  A paged key is cleared by its key context, if that covers every element that was not read
//       (bound-1, bound-2). The coordinator states this by replacing the bound with an empty one.
//   change-6  Otherwise it is cleared only when no element with a value is left unread. That write names
//       the elements and has no key context, which would remove counter shares that were not read
//       (counter-4). Only a write that removes a string of that key has one (change-1, change-3).
//
// Owns: nothing. Results live in the caller's arena.
#include "core/data/change.h"

#include "core/data/bound.h"
#include "core/data/draft.h"
#include "core/data/pages.h"

// counter-2, counter-4.
static struct gr_record removed(struct gr_arena *arena, const struct gr_record *element)
{
    struct gr_record shares = gr_counter_shares(arena, element);
    shares.context = element->context;
    return shares.count == 0 ? shares : gr_counter_reset(arena, &shares, 0);
}

// All elements are removed but those of a collection that `stays`.
static const struct gr_folder *all_but(
    struct gr_arena *arena, const struct gr_record *seen, enum gr_type stays)
{
    if (seen->folder == NULL)
        return NULL;
    bool ends = gr_type_is_collection(stays);
    struct gr_element *element = gr_arena_array(arena, struct gr_element, seen->folder->count);
    for (uint32_t i = 0; i < seen->folder->count; i++) {
        element[i] = seen->folder->element[i];
        if (element[i].type != stays && !(ends && element[i].type == GR_TYPE_END))
            element[i].record = removed(arena, &element[i].record);
    }
    return gr_folder_make(arena, element, seen->folder->count, NULL);
}

struct gr_record gr_change_remains(struct gr_arena *arena, const struct gr_record *seen)
{
    gr_assert(!gr_record_is_part(seen) || seen->folder->rest.paged); // counter-4
    struct gr_record remains = gr_counter_shares(arena, seen);
    remains.folder = all_but(arena, seen, GR_TYPE_NONE);
    return remains;
}

static struct gr_record covered(
    struct gr_arena *arena, const struct gr_record *row, const struct gr_context *context)
{
    struct gr_sibling *share = gr_arena_array(arena, struct gr_sibling, row->count);
    uint32_t count = 0;
    for (uint32_t i = 0; i < row->count; i++)
        if (gr_context_covers(context, &row->sibling[i].dot))
            share[count++] = row->sibling[i];
    return (struct gr_record){.sibling = count > 0 ? share : NULL, .count = count};
}

struct gr_record gr_change_covered(
    struct gr_arena *arena, const struct gr_record *remains, const struct gr_context *context)
{
    struct gr_record shares = covered(arena, remains, context);
    uint32_t count = gr_record_elements(remains);
    struct gr_element *element = gr_arena_array(arena, struct gr_element, count);
    for (uint32_t i = 0; i < count; i++) {
        element[i] = remains->folder->element[i];
        element[i].record = covered(arena, &element[i].record, context);
    }
    shares.folder = gr_folder_make(arena, element, count, NULL);
    return shares;
}

struct gr_record gr_change_prove(
    struct gr_arena *arena, const struct gr_record *seen, const struct gr_pen *pen)
{
    if (!gr_record_is_paged(seen))
        return *seen;
    const struct gr_bound *bound = seen->folder->rest.bound;
    bool is_within = gr_bound_is_within(bound, &seen->context);
    bool is_held = gr_bound_is_held(bound, pen);
    return gr_change_with_proof(arena, seen, gr_bound_is_known(bound) && is_within && is_held);
}

struct gr_record gr_change_with_proof(
    struct gr_arena *arena, const struct gr_record *seen, bool is_covered)
{
    static const struct gr_bound empty;
    struct gr_census rest = seen->folder->rest;
    rest.bound = is_covered ? &empty : NULL;
    return gr_folder_with_rest(arena, seen, &rest);
}

bool gr_change_is_covered(const struct gr_record *seen)
{
    return !gr_record_is_part(seen) || gr_bound_is_empty(seen->folder->rest.bound);
}

bool gr_change_can_clear(const struct gr_record *seen)
{
    return gr_change_is_covered(seen) || seen->folder->rest.is_removed ||
           gr_census_live(&seen->folder->rest) == 0;
}

struct gr_record gr_change_narrow(struct gr_arena *arena, const struct gr_record *seen)
{
    if (gr_change_is_covered(seen))
        return *seen;
    gr_assert(seen->folder->rest.paged && gr_change_can_clear(seen)); // change-6
    if (gr_counter_written(seen) != 0)
        return *seen;
    struct gr_record narrow = gr_record_borrow(arena, seen);
    for (uint32_t i = 0; i < narrow.folder->count; i++) {
        struct gr_context *own = (struct gr_context *)&narrow.folder->element[i].record.context;
        *own = gr_context_join(arena, own, &seen->context);
    }
    return (struct gr_record){.folder = narrow.folder};
}

struct gr_record gr_change_clear(
    struct gr_arena *arena, const struct gr_record *seen, gr_hybrid time)
{
    struct gr_record narrow = gr_change_narrow(arena, seen);
    struct gr_record remains = gr_change_remains(arena, &narrow);
    remains.context = narrow.context;
    return gr_counter_reset(arena, &remains, time);
}

// change-3. The context has only the dots of the string, which no element shares.
static struct gr_record without_string(
    struct gr_arena *arena, const struct gr_record *seen, gr_hybrid time)
{
    if (gr_counter_written(seen) == 0)
        return GR_RECORD_NOTHING;
    struct gr_record shares = gr_counter_shares(arena, seen);
    struct gr_record change = gr_counter_reset(arena, &shares, time);
    change.context = GR_CONTEXT_NOTHING;
    for (uint32_t i = 0; i < seen->count; i++)
        change.context = gr_context_with(arena, &change.context, &seen->sibling[i].dot);
    return change;
}

struct gr_record gr_change_begin(struct gr_arena *arena, const struct gr_record *seen,
    const struct gr_value *value, gr_hybrid time, enum gr_canary canary)
{
    struct gr_siblings any = {.of = seen};
    if (value->type == GR_TYPE_NONE && gr_siblings_next(&any))
        return gr_change_clear(arena, seen, time); // change-2
    if (!value->mixed || !GR_RULE_OF(canary, HIDDEN_STAY))
        return GR_RECORD_NOTHING;
    if (gr_record_is_paged(seen)) // value-4, value-5
        return value->type == GR_TYPE_STRING ? GR_RECORD_NOTHING
                                             : without_string(arena, seen, time);
    gr_assert(!gr_record_is_part(seen)); // change-3
    struct gr_record change =
        value->type == GR_TYPE_STRING ? *seen : gr_change_clear(arena, seen, time);
    change.folder = all_but(arena, seen, value->type);
    return change;
}

struct gr_record gr_change_remove(struct gr_arena *arena, const struct gr_record *seen,
    const struct gr_scope *names, enum gr_canary canary)
{
    gr_assert(gr_type_has_rows(names->type));
    struct gr_element *element = gr_arena_array(arena, struct gr_element, names->count);
    for (uint32_t i = 0; i < names->count; i++) {
        const struct gr_record *had = gr_folder_find(seen, names->type, names->name[i]);
        struct gr_record left =
            GR_RULE_OF(canary, SHARES_TAKEN) ? removed(arena, had) : GR_RECORD_NOTHING;
        if (GR_RULE_OF(canary, THIN_WRITE))
            left.context = gr_context_join(arena, &had->context, &seen->context); // change-1
        for (uint32_t k = 0; k < had->count && !GR_RULE_OF(canary, THIN_WRITE); k++)
            left.context = gr_context_with(arena, &left.context, &had->sibling[k].dot);
        element[i] = (struct gr_element){names->type, names->name[i], left};
    }
    return (struct gr_record){.folder = gr_folder_make(arena, element, names->count, NULL)};
}

struct gr_record gr_change_restate(
    struct gr_arena *arena, const struct gr_record *seen, const struct gr_scope *names)
{
    struct gr_element *element = gr_arena_array(arena, struct gr_element, names->count + 1);
    for (uint32_t i = 0; i <= names->count; i++) {
        struct gr_element *at = &element[i];
        *at = i == 0 ? (struct gr_element){.type = GR_TYPE_END}
                     : (struct gr_element){.type = names->type, .name = names->name[i - 1]};
        at->record = *gr_folder_find(seen, at->type, at->name);
        at->record.context = gr_context_join(arena, &at->record.context, &seen->context);
    }
    return (struct gr_record){.folder = gr_folder_make(arena, element, names->count + 1, NULL)};
}

struct gr_record gr_change_overlay(struct gr_arena *arena, const struct gr_record *base,
    const struct gr_record *other, const struct gr_scope *names)
{
    struct gr_record named = gr_change_restate(arena, other, names);
    struct gr_record result = gr_record_merge(arena, base, &named);
    struct gr_record string = gr_record_merge_under(arena, base, NULL, other, NULL);
    result.sibling = string.sibling;
    result.count = string.count;
    for (uint32_t i = 0; i < string.count; i++)
        result.context = gr_context_with(arena, &result.context, &string.sibling[i].dot);
    return result;
}

struct gr_record gr_change_insert(struct gr_arena *arena, const struct gr_scope *names,
    const struct gr_bytes *value, const struct gr_sibling *like)
{
    gr_assert(gr_type_has_rows(names->type));
    struct gr_element *element = gr_arena_array(arena, struct gr_element, names->count);
    struct gr_sibling *sibling = gr_arena_array(arena, struct gr_sibling, names->count);
    for (uint32_t i = 0; i < names->count; i++) {
        sibling[i] = *like;
        sibling[i].value = value == NULL ? gr_bytes(NULL, 0) : value[i];
        element[i] =
            (struct gr_element){names->type, names->name[i], {.sibling = &sibling[i], .count = 1}};
    }
    return (struct gr_record){.folder = gr_folder_make(arena, element, names->count, NULL)};
}

struct gr_record gr_change_sign(struct gr_arena *arena, const struct gr_record *removes,
    const struct gr_record *inserts, const struct gr_dot *dot)
{
    gr_assert(inserts->count == 0 && dot->counter > 0);
    struct gr_context own = gr_context_make(arena, NULL, 0, dot, 1);
    struct gr_record added = gr_record_borrow(arena, inserts);
    for (struct gr_siblings all = {.of = &added}; gr_siblings_next(&all) && all.in != NULL;) {
        ((struct gr_sibling *)all.at)->dot = *dot;
        ((struct gr_element *)all.in)->record.context = own;
    }
    if (!gr_context_empty(&removes->context))
        added.context = own; // change-4
    return gr_record_merge(arena, removes, &added);
}

struct gr_record gr_change_at(
    struct gr_arena *arena, enum gr_type type, struct gr_bytes name, const struct gr_record *row)
{
    if (type == GR_TYPE_STRING)
        return *row;
    struct gr_element *element = gr_arena_array(arena, struct gr_element, 1);
    *element = (struct gr_element){type, name, *row};
    return (struct gr_record){.folder = gr_folder_make(arena, element, 1, NULL)};
}

bool gr_change_rewrites(const struct gr_record *change, const struct gr_record *filled)
{
    for (uint32_t i = 0; i < change->count; i++) {
        const struct gr_sibling *at = &change->sibling[i];
        const struct gr_sibling *stored = filled == NULL ? NULL : gr_record_find(filled, &at->dot);
        if (!at->share && at->renewed &&
            (filled == NULL || (stored != NULL && stored->touch < at->touch)))
            return true;
    }
    return false;
}

bool gr_change_adds(const struct gr_record *change, const struct gr_record *filled)
{
    for (struct gr_siblings all = {.of = change}; gr_siblings_next(&all);) {
        bool is_ttl = all.in != NULL && all.in->type == GR_TYPE_END;
        bool is_reset = all.at->share && !gr_share_counts(all.at);
        bool is_new =
            filled == NULL ? gr_dot_is_provisional(&all.at->dot) : !gr_record_saw(filled, &all);
        if (is_new && !is_ttl && !is_reset && !gr_sibling_is_marker(all.at))
            return true;
    }
    return false;
}
