// Adds the default TTL of a bucket to the change of a command (§5).
//
//   default_ttl-1  The TTL is part of the command's own write, so no failure leaves the key without it.
//   default_ttl-2  It applies if the key has no TTL. With renews_ttl it also replaces a TTL that came
//       from the default. It never replaces one that the command has read and that a client has set.
//   default_ttl-3  EXPIRE NX replaces a TTL that writes renew. A rate limit would otherwise never end.
//
// Owns: nothing.
#include "core/command/command.h"

// default_ttl-2.
bool gr_default_ttl_applies(const struct gr_decision *d)
{
    gr_assert(d->request->default_ttl_s > 0);
    const struct gr_value *value = &d->read.value;
    return value->expires.ms == 0 || (d->request->renews_ttl && value->is_default_ttl);
}

// value-2. The element is put in by hand, because the key context of the change may cover its dot.
static void expire_collection(struct gr_arena *arena, struct gr_decision *d, gr_hybrid time)
{
    const struct gr_sibling *marker = gr_restore_marker(d->seen); // restore-5
    struct gr_sibling *end = gr_arena_new(arena, struct gr_sibling);
    *end = (struct gr_sibling){.dot = d->dot,
        .origin = {time, marker != NULL ? marker->origin.id : d->request->id},
        .expires = d->result.expires,
        .is_default_ttl = true};
    const struct gr_record *old = gr_folder_find(d->seen, GR_TYPE_END, gr_bytes(NULL, 0));
    struct gr_context seen = gr_context_join(arena, &old->context, &d->seen->context); // change-1
    const struct gr_folder *folder = d->delta.folder;
    gr_assert(folder != NULL);
    struct gr_element *element = gr_arena_array(arena, struct gr_element, folder->count + 1);
    uint32_t count = 1;
    element[0] = (struct gr_element){.type = GR_TYPE_END,
        .record = {.sibling = end, .count = 1, .context = gr_context_with(arena, &seen, &d->dot)}};
    for (uint32_t i = 0; i < folder->count; i++)
        if (folder->element[i].type != GR_TYPE_END)
            element[count++] = folder->element[i];
    d->delta.folder = gr_folder_make(arena, element, count, NULL);
}

// The new value gets the TTL. Of an increment, the shares get it (counter-5), and of an EXPIRE all that it
// has updated.
static void expire_string(struct gr_arena *arena, struct gr_decision *d, gr_hybrid time)
{
    enum gr_verb verb = d->request->verb;
    d->delta = gr_record_borrow(arena, &d->delta);
    for (uint32_t i = 0; i < d->delta.count; i++) {
        struct gr_sibling *sibling = (struct gr_sibling *)&d->delta.sibling[i];
        if (verb == GR_VERB_EXPIRE ? sibling->expires.ms != d->result.expires.ms
                                   : sibling->share != (verb == GR_VERB_ADD))
            continue;
        if (verb == GR_VERB_ADD)
            sibling->touch = time;
        sibling->expires = d->result.expires;
        sibling->is_default_ttl = true;
    }
}

void gr_default_ttl_add(struct gr_node *node, struct gr_decision *d)
{
    const struct gr_request *request = d->request;
    enum gr_verb verb = request->verb;
    bool is_given = verb == GR_VERB_EXPIRE || (verb == GR_VERB_SET && !request->keep_ttl);
    bool is_kept =
        !is_given && (request->expires.ms != 0 || !gr_default_ttl_applies(d)); // exceptions-5
    bool writes_value = verb == GR_VERB_SET || verb == GR_VERB_APPEND || verb == GR_VERB_PATCH ||
                        verb == GR_VERB_RAISE;
    if (is_kept && !(writes_value && d->read.value.is_default_ttl))
        return;
    if (!is_given && !is_kept)
        d->result.expires.ms = d->now.ms + 1000 * (int64_t)request->default_ttl_s;
    gr_hybrid time = gr_node_hybrid(node, 0); // later than the change, which may clear an old TTL
    bool is_collection = verb == GR_VERB_EXPIRE ? gr_type_is_collection(d->read.value.type)
                                                : request->scope.count > 0;
    (is_collection ? expire_collection : expire_string)(&node->scratch, d, time);
}
