// Contexts: the sets of dots that a record or a client has seen (clock-1, clock-3, clock-4; §4.4).
//
// Owns: nothing. Contexts live in the caller's arena.
#include "core/data/clock.h"

#include <string.h>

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
    if (gr_actor_is_below(dot->actor, gr_context_horizon(context)))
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
        if (gr_actor_is_below(actor, horizon)) {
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
                 !gr_actor_is_below(vv[i].actor, horizon);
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
        if (gr_actor_is_below(b->vv[i].actor, gr_context_horizon(a)))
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
