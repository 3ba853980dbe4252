// Dots, contexts and partition clocks: the causality of §4.4, made exact.
//
// Every write in a partition gets a dot. A replica remembers which dots of the partition it has
// seen in one small clock, so a record need not carry its own past: it carries its siblings' dots,
// and whatever of its past the clock does not cover yet.
//
// A clock row of one actor is a run of dots without a gap, and some later dots alone. The context
// of a record may say "everything up to 7" only if the clock has no gap before 8.
//
//   clock-1  A context in normal form has one representation: equal sets of dots compare equal.
//   clock-2  A row's intervals are sorted, disjoint and do not touch each other or the base.
//   clock-3  Nothing here removes a dot from a clock or a context: both only grow.
//   clock-4  One number, the horizon, stands for all actors up to it. It is the entry of an actor
//       that comes before all others, so that joining takes the later one, as of any other.
//
// Owns: a clock owns its rows and intervals (gr_hook_memory). context.c has the contexts.
// Bounds: rows are bounded by the runs that wrote to the partition; intervals by the gaps in them.
#include "core/data/clock.h"

#include <string.h>

#include "base/hash.h"

void gr_clock_deinit(struct gr_clock *clock)
{
    gr_assert(clock->count <= clock->capacity); // or its rows are borrowed
    for (uint32_t i = 0; i < clock->count; i++)
        gr_hook_memory(clock->row[i].interval, 0);
    gr_hook_memory(clock->row, 0);
    *clock = (struct gr_clock){0};
}

uint64_t gr_clock_horizon(const struct gr_clock *clock)
{
    return clock->count > 0 && gr_actor_is_horizon(clock->row[0].actor) ? clock->row[0].base : 0;
}

// The place of the first row whose actor is not below `actor`.
static uint32_t find_row(const struct gr_clock *clock, struct gr_actor actor)
{
    uint32_t low = 0, high = clock->count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (gr_actor_compare(clock->row[middle].actor, actor) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

const struct gr_clock_row *gr_clock_row(const struct gr_clock *clock, struct gr_actor actor)
{
    uint32_t at = find_row(clock, actor);
    if (at == clock->count || gr_actor_compare(clock->row[at].actor, actor) != 0)
        return NULL;
    return &clock->row[at];
}

static struct gr_clock_row *make_row(struct gr_clock *clock, struct gr_actor actor)
{
    uint32_t at = find_row(clock, actor);
    if (at < clock->count && gr_actor_compare(clock->row[at].actor, actor) == 0)
        return &clock->row[at];
    gr_assert(clock->count <= clock->capacity); // or its rows are borrowed
    if (clock->count == clock->capacity) {
        clock->capacity = GR_MAX(clock->capacity * 2, 4);
        clock->row = gr_hook_memory(clock->row, clock->capacity * sizeof *clock->row);
    }
    memmove(&clock->row[at + 1], &clock->row[at], (clock->count - at) * sizeof *clock->row);
    clock->row[at] = (struct gr_clock_row){.actor = actor};
    clock->count++;
    gr_assert(at == 0 || gr_actor_compare(clock->row[at - 1].actor, actor) < 0);
    gr_assert(at + 1 == clock->count || gr_actor_compare(actor, clock->row[at + 1].actor) < 0);
    return &clock->row[at];
}

bool gr_clock_has(const struct gr_clock *clock, const struct gr_dot *dot)
{
    gr_assert(dot->counter > 0); // any row of its actor would have it
    if (gr_actor_is_below(dot->actor, gr_clock_horizon(clock)))
        return true;
    const struct gr_clock_row *row = gr_clock_row(clock, dot->actor);
    if (row == NULL)
        return false;
    if (dot->counter <= row->base)
        return true;
    for (uint32_t i = 0; i < row->interval_count; i++)
        if (dot->counter >= row->interval[i].first && dot->counter <= row->interval[i].last)
            return true;
    return false;
}

static void remove_intervals(struct gr_clock_row *row, uint32_t at, uint32_t count)
{
    gr_assert(at + count <= row->interval_count);
    if (count == 0)
        return;
    memmove(&row->interval[at], &row->interval[at + count],
        (row->interval_count - at - count) * sizeof *row->interval);
    row->interval_count -= count;
}

// clock-2, as far as a change at `at` could break it.
static void check_interval(const struct gr_clock_row *row, uint32_t at)
{
    const struct gr_interval *here = &row->interval[at];
    gr_assert(here->first <= here->last);
    gr_assert(here->first > row->base + 1);
    gr_assert(at == 0 || here[-1].last + 1 < here->first);
    gr_assert(at + 1 == row->interval_count || here->last + 1 < here[1].first);
}

static void row_add(struct gr_clock_row *row, struct gr_interval add)
{
    if (add.last <= row->base)
        return;
    // Swallow every interval that overlaps or touches the new one.
    uint32_t at = 0;
    while (at < row->interval_count && row->interval[at].last + 1 < add.first)
        at++;
    uint32_t end = at;
    for (; end < row->interval_count && row->interval[end].first <= add.last + 1; end++) {
        add.first = GR_MIN(add.first, row->interval[end].first);
        add.last = GR_MAX(add.last, row->interval[end].last);
    }
    if (add.first <= row->base + 1) {
        // Nothing can stand before an interval that reaches down to the base (clock-2).
        gr_assert(at == 0);
        row->base = add.last;
        remove_intervals(row, 0, end);
        gr_assert(row->interval_count == 0 || row->interval[0].first > row->base + 1);
        return;
    }
    if (end > at) {
        row->interval[at] = add;
        remove_intervals(row, at + 1, end - at - 1);
        check_interval(row, at);
        return;
    }
    if (row->interval_count == row->interval_capacity) {
        row->interval_capacity = GR_MAX(row->interval_capacity * 2, 4);
        row->interval =
            gr_hook_memory(row->interval, row->interval_capacity * sizeof *row->interval);
    }
    gr_assert(row->interval_count < row->interval_capacity);
    memmove(&row->interval[at + 1], &row->interval[at],
        (row->interval_count - at) * sizeof *row->interval);
    row->interval[at] = add;
    row->interval_count++;
    check_interval(row, at);
}

bool gr_clock_add(struct gr_clock *clock, const struct gr_dot *dot)
{
    gr_assert(dot->counter > 0);
    if (gr_clock_has(clock, dot))
        return false;
    gr_clock_add_interval(clock, dot->actor, (struct gr_interval){dot->counter, dot->counter});
    return true;
}

// clock-4.
static void drop_rows_below(struct gr_clock *clock, uint64_t horizon)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < clock->count; i++) {
        if (gr_actor_is_below(clock->row[i].actor, horizon))
            gr_hook_memory(clock->row[i].interval, 0);
        else
            clock->row[kept++] = clock->row[i];
    }
    clock->count = kept;
    gr_assert(kept > 0 && gr_actor_is_horizon(clock->row[0].actor)); // clock-4
    gr_assert(clock->row[0].interval_count == 0);
}

void gr_clock_add_interval(
    struct gr_clock *clock, struct gr_actor actor, struct gr_interval interval)
{
    gr_assert(interval.first > 0 && interval.first <= interval.last);
    gr_assert(interval.last < UINT64_MAX);
    gr_assert(!gr_actor_is_horizon(actor) || interval.first == 1);
    if (gr_actor_is_below(actor, gr_clock_horizon(clock)))
        return;
    row_add(make_row(clock, actor), interval);
    if (gr_actor_is_horizon(actor)) {
        gr_assert(gr_clock_horizon(clock) >= interval.last); // clock-3
        drop_rows_below(clock, gr_clock_horizon(clock));
    }
}

uint64_t gr_clock_base(const struct gr_clock *clock, struct gr_actor actor)
{
    if (gr_actor_is_below(actor, gr_clock_horizon(clock)))
        return UINT64_MAX;
    const struct gr_clock_row *row = gr_clock_row(clock, actor);
    gr_assert(row == NULL || row->base < UINT64_MAX); // that says: below the horizon
    return row == NULL ? 0 : row->base;
}

struct gr_context gr_clock_fill(struct gr_arena *arena, const struct gr_clock *clock)
{
    if (clock->count == 0)
        return GR_CONTEXT_NOTHING;
    struct gr_dot *vv = gr_arena_array(arena, struct gr_dot, clock->count);
    uint32_t count = 0;
    for (uint32_t i = 0; i < clock->count; i++)
        if (clock->row[i].base > 0)
            vv[count++] = (struct gr_dot){clock->row[i].actor, clock->row[i].base};
    gr_assert(count < 2 || gr_actor_compare(vv[0].actor, vv[count - 1].actor) < 0); // clock-1
    return (struct gr_context){.vv = count > 0 ? vv : NULL, .vv_count = count};
}

void gr_clock_join(struct gr_clock *clock, const struct gr_clock *other)
{
    gr_assert(clock != other);
    for (uint32_t i = 0; i < other->count; i++) {
        const struct gr_clock_row *row = &other->row[i];
        if (row->base > 0)
            gr_clock_add_interval(clock, row->actor, (struct gr_interval){1, row->base});
        for (uint32_t k = 0; k < row->interval_count; k++)
            gr_clock_add_interval(clock, row->actor, row->interval[k]);
    }
    gr_assert(gr_clock_includes(clock, other));
}

bool gr_clock_equal(const struct gr_clock *a, const struct gr_clock *b)
{
    if (a->count != b->count)
        return false;
    for (uint32_t i = 0; i < a->count; i++) {
        const struct gr_clock_row *x = &a->row[i], *y = &b->row[i];
        if (gr_actor_compare(x->actor, y->actor) != 0 || x->base != y->base ||
            x->interval_count != y->interval_count)
            return false;
        for (uint32_t k = 0; k < x->interval_count; k++)
            if (x->interval[k].first != y->interval[k].first ||
                x->interval[k].last != y->interval[k].last)
                return false;
    }
    return true;
}

// True if the row has seen all of first..last: no gap of its own may lie between.
static bool row_has(const struct gr_clock_row *row, struct gr_interval want)
{
    gr_assert(want.first > 0 && want.first <= want.last);
    if (want.last <= row->base)
        return true;
    uint64_t first = GR_MAX(want.first, row->base + 1);
    for (uint32_t i = 0; i < row->interval_count; i++)
        if (first >= row->interval[i].first && want.last <= row->interval[i].last)
            return true;
    return false;
}

bool gr_clock_includes(const struct gr_clock *a, const struct gr_clock *b)
{
    for (uint32_t i = 0; i < b->count; i++) {
        const struct gr_clock_row *want = &b->row[i];
        const struct gr_clock_row *row = gr_clock_row(a, want->actor);
        if ((want->base == 0 && want->interval_count == 0) || // it says nothing
            gr_actor_is_below(want->actor, gr_clock_horizon(a)))
            continue;
        if (row == NULL || want->base > row->base)
            return false;
        for (uint32_t k = 0; k < want->interval_count; k++)
            if (!row_has(row, want->interval[k]))
                return false;
    }
    return true;
}

// How many of the dots a and b have in common.
static uint64_t overlap(struct gr_interval a, struct gr_interval b)
{
    uint64_t first = GR_MAX(a.first, b.first), last = GR_MIN(a.last, b.last);
    return first <= last ? last - first + 1 : 0;
}

static uint64_t row_lacks(const struct gr_clock_row *row, struct gr_interval want)
{
    gr_assert(want.first > 0 && want.first <= want.last);
    uint64_t lacks = want.last - want.first + 1;
    if (row == NULL)
        return lacks;
    lacks -= overlap(want, (struct gr_interval){1, row->base});
    for (uint32_t i = 0; i < row->interval_count; i++)
        lacks -= overlap(want, row->interval[i]);
    gr_assert(lacks <= want.last - want.first + 1); // clock-2: no dot was taken off twice
    return lacks;
}

uint64_t gr_clock_lacks(const struct gr_clock *a, const struct gr_clock *b)
{
    uint64_t lacks = 0;
    for (uint32_t i = 0; i < b->count; i++) {
        const struct gr_clock_row *want = &b->row[i];
        const struct gr_clock_row *row = gr_clock_row(a, want->actor);
        gr_assert(!gr_actor_is_horizon(want->actor) || want->interval_count == 0); // clock-4
        if (gr_actor_is_horizon(want->actor))
            lacks += want->base > gr_clock_horizon(a);
        else if (gr_actor_is_below(want->actor, gr_clock_horizon(a)))
            continue;
        else if (want->base > 0)
            lacks += row_lacks(row, (struct gr_interval){1, want->base});
        for (uint32_t k = 0; k < want->interval_count; k++)
            lacks += row_lacks(row, want->interval[k]);
    }
    return lacks;
}

struct gr_clock gr_clock_copy(const struct gr_clock *clock)
{
    struct gr_clock copy = {0};
    if (clock->count == 0)
        return copy;
    copy.row = gr_hook_memory(NULL, clock->count * sizeof *copy.row);
    copy.count = copy.capacity = clock->count;
    for (uint32_t i = 0; i < clock->count; i++) {
        copy.row[i] = clock->row[i];
        uint32_t count = copy.row[i].interval_capacity = clock->row[i].interval_count;
        copy.row[i].interval = NULL;
        if (count > 0) {
            copy.row[i].interval = gr_hook_memory(NULL, count * sizeof *copy.row[i].interval);
            memcpy(
                copy.row[i].interval, clock->row[i].interval, count * sizeof *copy.row[i].interval);
        }
    }
    gr_assert(gr_clock_equal(&copy, clock));
    return copy;
}

struct gr_clock gr_clock_in_arena(
    struct gr_arena *arena, const struct gr_clock *a, const struct gr_clock *b)
{
    struct gr_clock both = {0};
    if (b != NULL) {
        both = gr_clock_copy(a);
        gr_clock_join(&both, b);
        a = &both;
    }
    struct gr_clock kept = {
        gr_arena_array(arena, struct gr_clock_row, a->count), a->count, a->count};
    for (uint32_t i = 0; i < a->count; i++) {
        struct gr_clock_row *row = &kept.row[i];
        *row = a->row[i];
        row->interval = gr_arena_array(arena, struct gr_interval, row->interval_count);
        for (uint32_t k = 0; k < row->interval_count; k++)
            row->interval[k] = a->row[i].interval[k];
    }
    gr_clock_deinit(&both);
    return kept;
}

uint64_t gr_clock_hash(const struct gr_clock *clock)
{
    uint64_t hash = clock->count;
    for (uint32_t i = 0; i < clock->count; i++) {
        const struct gr_clock_row *row = &clock->row[i];
        uint64_t head[] = {row->actor.store, row->actor.run, row->base, row->interval_count};
        hash = gr_hash64(gr_bytes(head, sizeof head), hash);
        if (row->interval_count > 0)
            hash = gr_hash64(
                gr_bytes(row->interval, row->interval_count * sizeof *row->interval), hash);
    }
    return hash;
}

static uint32_t blank(struct gr_arena *arena, const struct gr_clock *clock, bool all,
    uint64_t number, uint32_t more, const struct gr_clock_row ***ret)
{
    struct gr_clock_row *none = gr_arena_array(arena, struct gr_clock_row, clock->count);
    const struct gr_clock_row **row =
        gr_arena_array(arena, const struct gr_clock_row *, clock->count + more);
    uint32_t count = 0;
    for (uint32_t i = 0; i < clock->count; i++) {
        if (!all && !gr_actor_is_below(clock->row[i].actor, number))
            continue;
        none[count] = (struct gr_clock_row){.actor = clock->row[i].actor};
        row[count] = &none[count];
        count++;
    }
    *ret = row;
    return count;
}

uint32_t gr_clock_blank(
    struct gr_arena *arena, const struct gr_clock *clock, const struct gr_clock_row *const **ret)
{
    const struct gr_clock_row **row;
    uint32_t count = blank(arena, clock, true, 0, 0, &row);
    *ret = row;
    return count;
}

uint32_t gr_clock_below(struct gr_arena *arena, const struct gr_clock *clock, uint64_t number,
    uint32_t more, const struct gr_clock_row ***ret)
{
    return blank(arena, clock, false, number, more, ret);
}
