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
// Owns: a clock owns its rows and intervals (gr_hook_memory). Contexts live in the caller's arena.
// Bounds: rows are bounded by the runs that wrote to the partition; intervals by the gaps in them.
#include "core/data/clock.h"

#include <string.h>

#include "base/hash.h"

// ---- dots ----------------------------------------------------------------------------------

static bool is_sorted(const struct gr_dot *dot, uint32_t count)
{
    for (uint32_t i = 1; i < count; i++)
        if (gr_dot_compare(&dot[i - 1], &dot[i]) > 0)
            return false;
    return true;
}

// Bottom-up merge sort: stable, no recursion, no comparator pointers.
static void sort_dots(struct gr_arena *arena, struct gr_dot *dot, uint32_t count)
{
    if (is_sorted(dot, count))
        return;
    gr_assert(count <= UINT32_MAX / 4); // or a width would wrap, and the loops never end
    struct gr_dot *from = dot, *to = gr_arena_array(arena, struct gr_dot, count);
    for (uint32_t width = 1; width < count; width *= 2) {
        for (uint32_t start = 0; start < count; start += 2 * width) {
            uint32_t middle = GR_MIN(start + width, count);
            uint32_t end = GR_MIN(start + 2 * width, count);
            uint32_t a = start, b = middle;
            for (uint32_t k = start; k < end; k++) {
                bool left = a < middle && (b >= end || gr_dot_compare(&from[a], &from[b]) <= 0);
                to[k] = left ? from[a++] : from[b++];
            }
        }
        struct gr_dot *swap = from;
        from = to;
        to = swap;
    }
    if (from != dot)
        memcpy(dot, from, count * sizeof *dot);
    gr_assert(gr_dot_compare(&dot[0], &dot[count - 1]) <= 0);
}

// clock-4: one of those that the horizon stands for.
static bool is_below(struct gr_actor actor, uint64_t horizon)
{
    return horizon > 0 && gr_actor_number(actor) <= horizon && !gr_actor_is_horizon(actor);
}

// ---- contexts ------------------------------------------------------------------------------

uint64_t gr_context_horizon(const struct gr_context *context)
{
    gr_assert(context->vv_count == 0 || context->vv[0].counter > 0); // clock-1
    return context->vv_count > 0 && gr_actor_is_horizon(context->vv[0].actor)
               ? context->vv[0].counter
               : 0;
}

// The place of the first entry whose actor is not below `actor`.
static uint32_t find_actor(const struct gr_dot *vv, uint32_t count, struct gr_actor actor)
{
    uint32_t low = 0, high = count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (gr_actor_compare(vv[middle].actor, actor) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

bool gr_context_covers(const struct gr_context *context, const struct gr_dot *dot)
{
    gr_assert(dot->counter > 0); // any entry of its actor would cover it
    for (uint32_t i = 0; i < GR_MIN(context->vv_count, 4U); i++) // mostly these are all, and it is
        if (context->vv[i].actor.store == dot->actor.store &&
            context->vv[i].actor.run == dot->actor.run && dot->counter <= context->vv[i].counter)
            return true;
    if (is_below(dot->actor, gr_context_horizon(context)))
        return true;
    uint32_t at = find_actor(context->vv, context->vv_count, dot->actor);
    if (at < context->vv_count && gr_actor_compare(context->vv[at].actor, dot->actor) == 0 &&
        dot->counter <= context->vv[at].counter)
        return true;
    uint32_t low = 0, high = context->cloud_count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        int order = gr_dot_compare(&context->cloud[middle], dot);
        if (order == 0)
            return true;
        if (order < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return false;
}

// From sorted vv and cloud, both owned by the caller, to normal form, in place.
static struct gr_context normalise(
    struct gr_dot *vv, uint32_t vv_count, struct gr_dot *cloud, uint32_t cloud_count)
{
    // Per actor: the largest vv entry, then the cloud dots that continue it, then the rest. The
    // vv array has room for one entry per cloud dot beyond its own.
    struct gr_dot *rest = cloud;
    uint32_t out = 0, rest_count = 0, v = 0, c = 0;
    uint64_t horizon = 0;
    struct gr_dot *joined = vv + vv_count; // scratch: the result, moved down at the end
    while (v < vv_count || c < cloud_count) {
        struct gr_actor actor;
        if (c >= cloud_count ||
            (v < vv_count && gr_actor_compare(vv[v].actor, cloud[c].actor) <= 0))
            actor = vv[v].actor;
        else
            actor = cloud[c].actor;
        uint64_t top = 0;
        uint32_t first = rest_count; // of this actor
        for (; v < vv_count && gr_actor_compare(vv[v].actor, actor) == 0; v++)
            top = GR_MAX(top, vv[v].counter);
        for (; c < cloud_count && gr_actor_compare(cloud[c].actor, actor) == 0; c++) {
            struct gr_dot dot = cloud[c];
            if (dot.counter > top && dot.counter - top == 1)
                top++;
            else if (dot.counter > top &&
                     (rest_count == 0 || !gr_dot_equal(&rest[rest_count - 1], &dot))) {
                gr_assert(rest_count == 0 || gr_dot_compare(&rest[rest_count - 1], &dot) < 0);
                gr_assert(rest_count <= c); // `rest` is `cloud`: it takes only what was read
                rest[rest_count++] = dot;
            }
        }
        if (gr_actor_is_horizon(actor))
            horizon = top;
        if (is_below(actor, horizon)) {
            rest_count = first;
            continue;
        }
        gr_assert(out == 0 || gr_actor_compare(joined[out - 1].actor, actor) < 0); // clock-1
        gr_assert(first == rest_count || rest[first].counter > top + 1);
        if (top > 0) {
            gr_assert(out < vv_count + cloud_count); // what there is room for
            joined[out++] = (struct gr_dot){actor, top};
        }
    }
    return (struct gr_context){
        .vv = out > 0 ? joined : NULL,
        .vv_count = out,
        .cloud = rest_count > 0 ? rest : NULL,
        .cloud_count = rest_count,
    };
}

// As most contexts come: there is nothing to be done.
static bool is_normal(const struct gr_dot *vv, uint32_t count)
{
    gr_assert(count > 0);
    uint64_t horizon = gr_actor_is_horizon(vv[0].actor) ? vv[0].counter : 0;
    bool normal = vv[0].counter > 0;
    for (uint32_t i = 1; i < count && normal; i++)
        normal = gr_actor_compare(vv[i - 1].actor, vv[i].actor) < 0 && vv[i].counter > 0 &&
                 !is_below(vv[i].actor, horizon);
    return normal;
}

struct gr_context gr_context_make(struct gr_arena *arena, const struct gr_dot *vv,
    uint32_t vv_count, const struct gr_dot *cloud, uint32_t cloud_count)
{
    if (vv_count == 0 && cloud_count == 0)
        return GR_CONTEXT_NOTHING;
    if (vv_count == 0 && cloud_count == 1 && cloud->counter > 1) { // the context of most writes
        struct gr_dot *one = gr_arena_array(arena, struct gr_dot, 1);
        *one = *cloud;
        return (struct gr_context){.cloud = one, .cloud_count = 1};
    }
    gr_assert(vv_count <= UINT32_MAX - cloud_count); // or normalise would see too little room
    // Normalising needs the input and, behind it, room for one result per input dot.
    struct gr_dot *v = gr_arena_array(arena, struct gr_dot, 2 * (size_t)vv_count + cloud_count);
    struct gr_dot *c = gr_arena_array(arena, struct gr_dot, cloud_count);
    if (vv_count > 0)
        memcpy(v, vv, vv_count * sizeof *v);
    if (cloud_count > 0)
        memcpy(c, cloud, cloud_count * sizeof *c);
    if (cloud_count == 0 && is_normal(v, vv_count))
        return (struct gr_context){.vv = v, .vv_count = vv_count};
    sort_dots(arena, v, vv_count);
    sort_dots(arena, c, cloud_count);
    return normalise(v, vv_count, c, cloud_count);
}

// Two that are sorted become one that is.
static void merge_dots(struct gr_dot *to, const struct gr_dot *a, uint32_t a_count,
    const struct gr_dot *b, uint32_t b_count)
{
    while (a_count > 0 && b_count > 0) {
        bool first = gr_dot_compare(a, b) <= 0;
        *to++ = first ? *a++ : *b++;
        a_count -= first;
        b_count -= !first;
    }
    if (a_count > 0)
        memcpy(to, a, a_count * sizeof *to);
    if (b_count > 0)
        memcpy(to, b, b_count * sizeof *to);
}

struct gr_context gr_context_join(
    struct gr_arena *arena, const struct gr_context *a, const struct gr_context *b)
{
    if (gr_context_empty(a))
        return *b;
    if (gr_context_empty(b))
        return *a;
    if (gr_context_includes(b, a))
        return *b;
    if (gr_context_includes(a, b))
        return *a;
    uint32_t vv_count = a->vv_count + b->vv_count;
    uint32_t cloud_count = a->cloud_count + b->cloud_count;
    gr_assert(vv_count >= a->vv_count && cloud_count >= a->cloud_count); // it did not wrap
    struct gr_dot *v = gr_arena_array(arena, struct gr_dot, 2 * (size_t)vv_count + cloud_count);
    struct gr_dot *c = gr_arena_array(arena, struct gr_dot, cloud_count);
    merge_dots(v, a->vv, a->vv_count, b->vv, b->vv_count);
    merge_dots(c, a->cloud, a->cloud_count, b->cloud, b->cloud_count);
    struct gr_context joined = normalise(v, vv_count, c, cloud_count);
    gr_assert(gr_context_horizon(&joined) >=
              GR_MAX(gr_context_horizon(a), gr_context_horizon(b))); // clock-3
    gr_assert(!gr_context_empty(&joined));                           // clock-3
    return joined;
}

struct gr_context gr_context_with(
    struct gr_arena *arena, const struct gr_context *context, const struct gr_dot *dot)
{
    struct gr_context one = gr_context_make(arena, NULL, 0, dot, 1);
    return gr_context_join(arena, context, &one);
}

struct gr_context gr_context_beyond(
    struct gr_arena *arena, const struct gr_context *context, const struct gr_context *other)
{
    struct gr_context both = gr_context_join(arena, context, other);
    struct gr_dot *dot = gr_arena_array(arena, struct gr_dot, both.vv_count + both.cloud_count);
    uint32_t vv = 0, cloud = 0;
    for (uint32_t i = 0; i < both.vv_count; i++)
        if (!gr_context_includes(other, &(struct gr_context){.vv = &both.vv[i], .vv_count = 1}))
            dot[vv++] = both.vv[i];
    for (uint32_t i = 0; i < both.cloud_count; i++)
        if (!gr_context_covers(other, &both.cloud[i]))
            dot[vv + cloud++] = both.cloud[i];
    return (struct gr_context){vv > 0 ? dot : NULL, cloud > 0 ? dot + vv : NULL, vv, cloud};
}

struct gr_context gr_context_copy(struct gr_arena *arena, const struct gr_context *context)
{
    struct gr_context copy = *context;
    if (copy.vv_count > 0)
        copy.vv = (const void *)gr_arena_copy(
            arena, gr_bytes(context->vv, copy.vv_count * sizeof *copy.vv))
                      .data;
    if (copy.cloud_count > 0)
        copy.cloud = (const void *)gr_arena_copy(
            arena, gr_bytes(context->cloud, copy.cloud_count * sizeof *copy.cloud))
                         .data;
    return copy;
}

bool gr_context_equal(const struct gr_context *a, const struct gr_context *b)
{
    if (a->vv_count != b->vv_count || a->cloud_count != b->cloud_count)
        return false;
    for (uint32_t i = 0; i < a->vv_count; i++)
        if (!gr_dot_equal(&a->vv[i], &b->vv[i]))
            return false;
    for (uint32_t i = 0; i < a->cloud_count; i++)
        if (!gr_dot_equal(&a->cloud[i], &b->cloud[i]))
            return false;
    return true;
}

bool gr_context_includes(const struct gr_context *a, const struct gr_context *b)
{
    // A vv entry stands for a range from 1, which in normal form only a vv entry can cover, or the
    // horizon.
    for (uint32_t i = 0; i < b->vv_count; i++) {
        if (is_below(b->vv[i].actor, gr_context_horizon(a)))
            continue;
        uint32_t at = find_actor(a->vv, a->vv_count, b->vv[i].actor);
        if (at == a->vv_count || gr_actor_compare(a->vv[at].actor, b->vv[i].actor) != 0 ||
            a->vv[at].counter < b->vv[i].counter)
            return false;
    }
    for (uint32_t i = 0; i < b->cloud_count; i++)
        if (!gr_context_covers(a, &b->cloud[i]))
            return false;
    return true;
}

// ---- partition clocks ----------------------------------------------------------------------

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
    if (is_below(dot->actor, gr_clock_horizon(clock)))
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
        if (is_below(clock->row[i].actor, horizon))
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
    if (is_below(actor, gr_clock_horizon(clock)))
        return;
    row_add(make_row(clock, actor), interval);
    if (gr_actor_is_horizon(actor)) {
        gr_assert(gr_clock_horizon(clock) >= interval.last); // clock-3
        drop_rows_below(clock, gr_clock_horizon(clock));
    }
}

uint64_t gr_clock_base(const struct gr_clock *clock, struct gr_actor actor)
{
    if (is_below(actor, gr_clock_horizon(clock)))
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
            is_below(want->actor, gr_clock_horizon(a)))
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
        else if (is_below(want->actor, gr_clock_horizon(a)))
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
        if (!all && !is_below(clock->row[i].actor, number))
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
