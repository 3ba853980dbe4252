// Builds the messages of a put: the request for a dot, and the write for all owners (§4.5).
//
// put.c selects the nodes and counts their replies. This file combines a write and its dot into the
// one record that is sent to every replica (put-2). The record has the new sibling or the new
// elements, and the context of the data that they replace.
//
// Owns: nothing. Data that outlives the step is in the put's arena.
#include "core/request/coordinate.h"

struct gr_write gr_compose_copy(struct gr_arena *arena, const struct gr_write *write)
{
    struct gr_write copy = *write;
    copy.value = gr_arena_copy(arena, write->value);
    copy.context = gr_context_copy(arena, &write->context);
    copy.count = gr_count_copy(arena, write->count);
    if (!gr_record_empty(&write->shares))
        copy.shares = gr_record_copy(arena, &write->shares, false);
    if (write->inserts != NULL) {
        struct gr_record *inserts = gr_arena_new(arena, struct gr_record);
        *inserts = gr_record_copy(arena, write->inserts, false);
        copy.inserts = inserts;
    }
    return copy;
}

struct gr_draw gr_compose_draw(struct gr_put *put)
{
    const struct gr_write *write = &put->write;
    struct gr_draw draw = {.plain = write->plain,
        .remove = write->remove,
        .exact = write->exact,
        .count = write->count,
        .bytes = write->touch != 0 ? 0 : write->value.size, // put-6
        .seen = write->plain ? GR_CONTEXT_NOTHING : write->context,
        .shares = write->shares};
    if (write->inserts != NULL)
        draw.shares = gr_context_empty(&draw.seen)
                          ? GR_RECORD_NOTHING
                          : gr_change_remains(&put->call.arena, &write->shares);
    return draw;
}

struct gr_scope gr_compose_scope(
    struct gr_arena *arena, const struct gr_put *put, const struct gr_draw *draw)
{
    const struct gr_write *write = &put->write;
    if (write->inserts == NULL || !gr_context_empty(&write->context))
        return gr_dots_scope(arena, draw);
    struct gr_scope scope =
        gr_scope_of(arena, write->inserts->folder != NULL ? write->inserts : &write->shares);
    struct gr_record named = gr_folder_part(arena, &write->shares, &scope);
    return gr_record_is_part(&named) ? GR_SCOPE_ALL : gr_scope_copy(arena, &scope); // folder-4
}

// counter-4. What the client saw of the shares, or, of a plain write, the owner who drew its dot; an exact one
// leaves them as they are.
static struct gr_record with_shares(struct gr_node *node, struct gr_put *put,
    const struct gr_drawn *drawn, gr_hybrid time, const struct gr_record *delta)
{
    struct gr_arena *arena = &put->call.arena;
    const struct gr_write *write = &put->write;
    const struct gr_record *seen = write->plain || write->exact ? &drawn->shares : &write->shares;
    if ((seen->count == 0 && seen->folder == NULL) || !GR_RULE(node, SHARES_TAKEN))
        return *delta;
    struct gr_record shares = gr_record_copy(arena, seen, false);
    if (write->touch != 0)
        shares = gr_counter_touch(arena, &shares, write->touch, write->expires);
    else if (!write->exact)
        shares = gr_counter_reset(arena, &shares, time);
    return gr_counter_with(arena, delta, &shares);
}

struct gr_record gr_compose(struct gr_node *node, struct gr_put *put, const struct gr_drawn *drawn)
{
    gr_assert(put->state == GR_PUT_WAITING && !put->answered); // put-1
    struct gr_write *write = &put->write;
    if (write->inserts != NULL)
        return gr_change_sign(&node->scratch, &write->shares, write->inserts, &drawn->dot);
    gr_hybrid *time = write->touch != 0 ? &write->touch : &write->origin.time;
    if (*time <= drawn->above) {
        gr_probe(&node->probes, GR_PROBE_PUT_TIME_BEHIND);
        *time = gr_node_hybrid(node, drawn->above);
    }
    gr_assert(*time > drawn->above || drawn->above == UINT64_MAX); // put-3
    struct gr_sibling *sibling = gr_arena_new(&node->scratch, struct gr_sibling);
    *sibling = (struct gr_sibling){.dot = write->touched.counter != 0 ? write->touched
                                          : gr_put_is_handed(put)     ? write->dot
                                                                      : drawn->dot,
        .origin = write->origin,
        .touch = write->touch,
        .renewed = write->touched.counter != 0,
        .expires = write->expires,
        .value = write->value};
    bool all = write->plain || !GR_RULE(node, FILLED_DELTA);
    struct gr_named named = {.key = put->key,
        .dot = drawn->dot,
        .id = write->id,
        .seen = all ? drawn->seen : write->context,
        .touched = sibling->renewed ? sibling : NULL};
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_NAMED, .named = &named});
    struct gr_dot own[] = {drawn->dot, write->dot};
    struct gr_context both =
        gr_context_make(&node->scratch, NULL, 0, own, gr_put_is_handed(put) ? 2 : 1);
    struct gr_record delta = {
        .sibling = write->remove ? NULL : sibling,
        .count = write->remove ? 0 : 1,
        .context = gr_context_join(&node->scratch, &named.seen, &both),
    };
    return with_shares(node, put, drawn, *time, &delta);
}
