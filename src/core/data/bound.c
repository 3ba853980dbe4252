// Bounds: a summary of all elements of a paged key, by which it is cleared without being read (§4.4).
//
// A clear is a write with a key context: DEL, expiry or an overwrite. That context removes the elements
// that it covers. The bound shows that it covers all of them. It is stored in the key's row, and is part
// of a replica's answer.
//
//   bound-1  The bound has each actor's highest counter in any element's siblings or stored context.
//       Every write raises it, also that of a repair. It never falls, but the pruning horizon replaces
//       the actors that it covers.
//   bound-2  The bound also says who holds the shares of the elements. A clear may remove a share by its
//       context only if the coordinator holds it. Nobody else can add to that share, and the key's
//       lock stops the coordinator. This is the exception to counter-2, counter-4 and spent-2.
//   bound-3  A key that release 0.3.0 has paged has no bound. Its bound is partial until all its pages
//       have been read, and a partial bound proves nothing.
//
// Owns: nothing.
#include "core/data/bound.h"

#include "core/data/folder.h"

static struct gr_bound *clone(struct gr_arena *arena, const struct gr_bound *bound)
{
    struct gr_bound *copy = gr_arena_array(arena, struct gr_bound, 1);
    *copy = *bound;
    return copy;
}

// bound-2.
static void add_holder(struct gr_bound *bound, uint64_t member, struct gr_actor actor)
{
    if (bound->holders == GR_HOLDERS_NONE) {
        bound->holders = GR_HOLDERS_ONE;
        bound->member = member;
        bound->latest = actor;
    }
    if (bound->member != member)
        bound->holders = GR_HOLDERS_MANY;
    if (bound->holders == GR_HOLDERS_MANY || gr_actor_compare(actor, bound->latest) == 0)
        return;
    uint64_t number = gr_actor_number(actor), latest = gr_actor_number(bound->latest);
    bound->earlier = GR_MAX(bound->earlier, GR_MIN(number, latest) + 1);
    bound->latest = number > latest ? actor : bound->latest;
}

// The highest dot of each actor so far.
struct highest {
    struct gr_dot *dot;
    uint32_t count, capacity;
};

static void add_dots(
    struct gr_arena *arena, struct highest *all, const struct gr_dot *dot, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        uint32_t at = 0;
        while (at < all->count && gr_actor_compare(all->dot[at].actor, dot[i].actor) != 0)
            at++;
        if (at == all->capacity) {
            all->capacity = 2 * all->capacity + 4;
            struct gr_dot *more = gr_arena_array(arena, struct gr_dot, all->capacity);
            for (uint32_t k = 0; k < all->count; k++)
                more[k] = all->dot[k];
            all->dot = more;
        }
        if (at == all->count)
            all->dot[all->count++] = dot[i];
        all->dot[at].counter = GR_MAX(all->dot[at].counter, dot[i].counter);
    }
}

const struct gr_bound *gr_bound_raise(struct gr_arena *arena, const struct gr_bound *bound,
    const struct gr_record *stored, uint64_t horizon)
{
    if (bound == NULL)
        return NULL;
    struct gr_bound *raised = clone(arena, bound);
    struct highest all = {0};
    add_dots(arena, &all, bound->dots.vv, bound->dots.vv_count);
    for (uint32_t i = 0; i < gr_record_elements(stored); i++) {
        const struct gr_record *row = &stored->folder->element[i].record;
        if (stored->folder->element[i].type == GR_TYPE_END) // every read returns it
            continue;
        for (uint32_t k = 0; k < row->count; k++) {
            const struct gr_sibling *sibling = &row->sibling[k];
            add_dots(arena, &all, &sibling->dot, 1);
            if (sibling->share)
                add_holder(raised, sibling->origin.id.run, sibling->dot.actor);
        }
        add_dots(arena, &all, row->context.vv, row->context.vv_count);
        add_dots(arena, &all, row->context.cloud, row->context.cloud_count);
    }
    bool shortens = false;
    for (uint32_t i = 0; i < all.count && horizon > 0; i++)
        shortens |=
            !gr_actor_is_horizon(all.dot[i].actor) && gr_actor_number(all.dot[i].actor) <= horizon;
    add_dots(arena, &all, &(struct gr_dot){GR_HORIZON, horizon}, shortens); // bound-1
    raised->dots = gr_context_make(arena, all.dot, all.count, NULL, 0);
    gr_assert(gr_context_includes(&raised->dots, &bound->dots)); // bound-1
    return raised;
}

const struct gr_bound *gr_bound_join(
    struct gr_arena *arena, const struct gr_bound *a, const struct gr_bound *b)
{
    if (!gr_bound_is_known(a) || !gr_bound_is_known(b))
        return NULL;
    struct gr_bound *both = clone(arena, a);
    both->dots = gr_context_join(arena, &a->dots, &b->dots);
    both->earlier = GR_MAX(a->earlier, b->earlier);
    if (b->holders == GR_HOLDERS_ONE)
        add_holder(both, b->member, b->latest);
    if (b->holders == GR_HOLDERS_MANY)
        both->holders = GR_HOLDERS_MANY;
    return both;
}

const struct gr_bound *gr_bound_copy(struct gr_arena *arena, const struct gr_bound *bound)
{
    if (bound == NULL)
        return NULL;
    struct gr_bound *copy = clone(arena, bound);
    copy->dots = gr_context_copy(arena, &bound->dots);
    return copy;
}

bool gr_bound_is_within(const struct gr_bound *bound, const struct gr_context *context)
{
    return gr_bound_is_known(bound) && gr_context_includes(context, &bound->dots);
}

bool gr_bound_is_held(const struct gr_bound *bound, const struct gr_pen *pen)
{
    if (!gr_bound_is_known(bound) || bound->holders != GR_HOLDERS_ONE)
        return gr_bound_is_known(bound) && bound->holders == GR_HOLDERS_NONE;
    if (pen == NULL)
        return false;
    uint64_t over = pen->over == 0 ? 0 : pen->over + 1; // counter-6
    return bound->member == pen->member && bound->earlier <= over &&
           (gr_actor_compare(bound->latest, pen->actor) == 0 ||
               gr_actor_number(bound->latest) < over);
}
