// Builds the messages of a put: the request for a dot, and the write for all owners (§4.5).
//
// put.c selects the nodes and counts their replies. This file combines a write and its dot into the
// one record that is sent to every replica (put-2). The record has the new sibling or the new
// elements, and the context of the data that they replace.
//
// Owns: nothing. Data that outlives the step is in the put's arena.
#include "core/data/draft.h"
#include "core/request/coordinate.h"

struct gr_write gr_compose_copy(struct gr_arena *arena, const struct gr_write *write)
{
    struct gr_write copy = *write;
    copy.value = gr_arena_copy(arena, write->value);
    copy.context = gr_context_copy(arena, &write->context);
    if (!gr_record_empty(&write->shares))
        copy.shares = gr_record_copy(arena, &write->shares, false);
    if (!gr_record_empty(&write->draft))
        copy.draft = gr_record_copy(arena, &write->draft, false);
    return copy;
}

// An owner that assigns a dot to a peer remembers the shares (dots-2). An adopted put has no peer.
static struct gr_draw draw_of_draft(struct gr_put *put)
{
    struct gr_arena *arena = &put->call.arena;
    const struct gr_record *draft = &put->write.draft;
    const struct gr_sibling *text = gr_record_winner(draft);
    struct gr_record context = {.context = draft->context};
    struct gr_record known = gr_draft_known(arena, put->adopted ? &context : draft);
    return (struct gr_draw){
        .remove = text == NULL || gr_sibling_is_marker(text) || put->write.restores,
        .bytes = text == NULL || !gr_dot_is_provisional(&text->dot)
                     ? 0
                     : gr_value_size(text->value, text->has_metadata), // put-6
        .is_decided = put->adopted,
        .seen = known.context,
        .shares = put->adopted || gr_context_empty(&known.context)
                      ? GR_RECORD_NOTHING
                      : gr_change_remains(arena, &known)};
}

struct gr_draw gr_compose_draw(struct gr_put *put)
{
    const struct gr_write *write = &put->write;
    if (!gr_record_empty(&write->draft))
        return draw_of_draft(put);
    return (struct gr_draw){.plain = write->plain,
        .remove = write->remove,
        .exact = write->exact,
        .bytes = gr_value_size(write->value, write->has_metadata),
        .seen = write->context,
        .shares = write->shares};
}

struct gr_request gr_compose_request(const struct gr_node *node, const struct gr_put *put)
{
    const struct gr_write *write = &put->write;
    return (struct gr_request){.ticket = put->call.asker.ticket,
        .op = GR_OP_UPDATE,
        .verb = GR_VERB_SET,
        .id = write->id,
        .key = put->key,
        .value = write->value,
        .has_metadata = write->has_metadata,
        .expires = write->expires,
        .ttl_from = write->ttl_from,
        .default_ttl_s = write->default_ttl_s,
        .r = node->config.r,
        .w = write->w,
        .pw = write->pw,
        .dw = write->dw,
        .timeout.ns = put->call.asker.timed ? put->timeout.ns : 0};
}

// counter-4. The shares that the owner saw when it assigned the dot. A plain write resets them, and an
// exact one leaves them as they are.
static struct gr_record with_shares(struct gr_node *node, struct gr_put *put,
    const struct gr_record *seen, const struct gr_record *delta)
{
    struct gr_arena *arena = &put->call.arena;
    if ((seen->count == 0 && seen->folder == NULL) || !GR_RULE(node, SHARES_TAKEN))
        return *delta;
    struct gr_record shares = gr_record_copy(arena, seen, false);
    if (!put->write.exact)
        shares = gr_counter_reset(arena, &shares, put->write.origin.time);
    return gr_counter_with(arena, delta, &shares);
}

// draft-2.
static struct gr_record name_siblings(struct gr_node *node, const struct gr_put *put)
{
    uint32_t count = put->write.draft.count > 1 ? gr_draft_further_siblings(&put->write.draft) : 0;
    if (count == 0)
        return put->write.draft;
    gr_assert(put->adopted || put->write.ownerless);
    struct gr_dot *dot = gr_arena_array(&node->scratch, struct gr_dot, count);
    for (uint32_t i = 0; i < count; i++)
        dot[i] = gr_dot_draw(node, put->partition);
    return gr_draft_name_siblings(&node->scratch, &put->write.draft, dot);
}

static struct gr_record seal(struct gr_node *node, struct gr_put *put, const struct gr_drawn *drawn)
{
    const struct gr_dot *dot = &drawn->dot;
    const struct gr_record *draft = &put->write.draft;
    const struct gr_sibling *text = gr_record_winner(draft);
    struct gr_record context = {.context = draft->context};
    struct gr_named named = {.key = put->key,
        .dot = *dot,
        .id = put->write.id,
        .seen = put->adopted ? drawn->seen : gr_draft_known(&node->scratch, &context).context,
        .touched = text != NULL && !gr_dot_is_provisional(&text->dot) ? draft : NULL};
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_NAMED, .named = &named});
    uint32_t count = gr_draft_shares(draft);
    struct gr_dot *share = gr_arena_array(&node->scratch, struct gr_dot, count);
    gr_assert(count == 0 || put->adopted || put->write.ownerless);
    for (uint32_t i = 0; i < count; i++) // draft-3
        share[i] = gr_dot_draw(node, put->partition);
    struct gr_record whole = name_siblings(node, put);
    return gr_draft_seal(&node->scratch, &whole, dot, share, count);
}

struct gr_record gr_compose(struct gr_node *node, struct gr_put *put, const struct gr_drawn *drawn)
{
    gr_assert(put->state == GR_PUT_WAITING && !put->answered); // put-1
    struct gr_write *write = &put->write;
    if (!gr_record_empty(&write->draft))
        return seal(node, put, drawn);
    if (write->origin.time <= drawn->above) {
        gr_probe(&node->probes, GR_PROBE_PUT_TIME_BEHIND);
        write->origin.time = gr_node_hybrid(node, drawn->above);
    }
    gr_assert(write->origin.time > drawn->above || drawn->above == UINT64_MAX); // put-3
    struct gr_sibling *sibling = gr_arena_new(&node->scratch, struct gr_sibling);
    *sibling = (struct gr_sibling){.dot = drawn->dot,
        .origin = write->origin,
        .expires = write->expires,
        .is_default_ttl = write->default_ttl_s != 0,
        .has_metadata = write->has_metadata,
        .value = write->value};
    bool all = write->plain || !GR_RULE(node, FILLED_DELTA);
    struct gr_named named = {.key = put->key,
        .dot = drawn->dot,
        .id = write->id,
        .seen = all ? drawn->seen : write->context};
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_NAMED, .named = &named});
    struct gr_record delta = {
        .sibling = write->remove ? NULL : sibling,
        .count = write->remove ? 0 : 1,
        .context = gr_context_with(&node->scratch, &named.seen, &drawn->dot),
    };
    return with_shares(node, put, &drawn->shares, &delta);
}

void gr_compose_send_unused(struct gr_node *node, const struct gr_put *put,
    const struct gr_key *key, const struct gr_dot *dot)
{
    gr_probe(&node->probes, GR_PROBE_DOT_UNUSED);
    struct gr_preference list = gr_holder_list(node, gr_ring_partition(node->ring, key->slot));
    struct gr_message nothing = {.type = GR_MSG_DELTA,
        .id = gr_node_id(node), // no call's: the acknowledgement is not waited for
        .key = *key,
        .delta = {
            .dot = *dot, .record = {.context = gr_context_make(&node->scratch, NULL, 0, dot, 1)}}};
    struct gr_sibling again = {.dot = *dot};
    if (!GR_RULE(node, RENAMED) && put != NULL && put->delta.count > 0) {
        again.value = put->delta.sibling[0].value;
        again.has_metadata = put->delta.sibling[0].has_metadata;
        again.origin = put->delta.sibling[0].origin;
        nothing.delta.record.sibling = &again;
        nothing.delta.record.count = 1;
    }
    for (uint8_t i = 0; i < 2 * list.n; i++) {
        uint16_t member = i < list.n ? list.voter[i] : list.member[i - list.n];
        if (i >= list.n && gr_preference_voted(&list, member) >= 0)
            continue;
        if (member != node->config.self)
            (void)gr_node_send(node, member, &nothing);
        else if (gr_replica_take(node, &nothing, NULL, nothing.id) != GR_OK)
            continue; // Anti-entropy closes the gap.
    }
}
