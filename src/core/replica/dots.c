// Assigns ("draws") the dot that identifies a write (§4.4).
//
// A context has an entry for every actor that assigned dots, so few nodes should assign them: the
// owners of the partition. The node that has received a write asks an owner for a dot, and then
// sends the write to all owners itself. An owner may therefore have assigned a dot whose write it
// has not received yet (struct gr_given), and its partition clock has a gap there.
//
// Dot counters are per partition, but a context applies to one key. The owner knows which key each
// outstanding dot is for, and it has seen every other dot that it assigned. So despite the gap it
// can state exactly what a new write replaces. That matters for a plain write: one without a client
// context, such as SET.
//
//   dots-1  A dot is assigned once, to one write. If that write never arrives, the dot remains a
//       gap until the pruning horizon covers it (horizon.c).
//   dots-2  A plain write replaces everything stored here for its key. It also replaces every write
//       of that key to which this node assigned a dot earlier, and everything that those writes
//       replace. The result is as if the writes had arrived in the order of their dots.
//   dots-3  A plain write thus replaces every write of its key that has a dot of this incarnation.
//       Its context states this as one range, up to the last dot assigned. The range is not used
//       (`unsure`) in three cases: the partition clock was reset since the first dot; this node
//       assigned a dot to a write without reading the key locally; or it has evicted the entry of
//       an outstanding dot.
//   dots-4  A replica whose partition is corrupt executes no increments, because the copy of its
//       own share that repair restores may not be the latest.
//
// Owns: node->given. Limits: GIVEN_MAX outstanding dots, apart from those of the last failover_timeout.
#include "core/replica/replica.h"

enum { GIVEN_MAX = 4096 };

struct gr_dot gr_dot_draw(struct gr_node *node, uint32_t partition)
{
    struct gr_partition *p = &node->partition[partition];
    struct gr_dot dot = {node->config.actor, ++p->counter};
    // Of a run that goes on from a copy of itself the others have seen later dots: it must end.
    gr_assert(!gr_clock_has(&p->clock, &dot));
    if (!GR_RULE(node, EARLY_DOT))
        (void)gr_clock_add(&p->clock, &dot);
    return dot;
}

struct gr_dot gr_dot_sign(struct gr_node *node, uint32_t partition)
{
    node->partition[partition].unsure = true; // dots-3
    return gr_dot_draw(node, partition);
}

struct gr_pen gr_dots_pen(const struct gr_node *node, uint32_t partition)
{
    uint64_t horizon = gr_clock_horizon(&node->partition[partition].clock);
    return (struct gr_pen){.actor = node->config.actor,
        .member = node->ring->member[node->config.self].id,
        .over = horizon >= node->horizon.first ? horizon : 0, // counter-6
        .canary = node->config.canary};
}

// ---- what was given ----------------------------------------------------------------------------

static void forget(struct gr_node *node, struct gr_given *given)
{
    gr_map_remove(&node->given, &given->by_key);
    gr_list_remove(&node->givens, &given->link);
    gr_arena_deinit(&given->arena);
    gr_hook_memory(given, 0);
}

struct gr_given *gr_dots_given(
    struct gr_node *node, const struct gr_key *key, const struct gr_dot *dot)
{
    struct gr_map_node *at = gr_map_first(&node->given, key->hash);
    while (at != NULL && !gr_dot_equal(&GR_CONTAINER(at, struct gr_given, by_key)->dot, dot))
        at = gr_map_again(at);
    return at == NULL ? NULL : GR_CONTAINER(at, struct gr_given, by_key);
}

void gr_dots_came(struct gr_node *node, const struct gr_key *key, const struct gr_dot *dot)
{
    if (node->givens.count == 0 || gr_actor_compare(dot->actor, node->config.actor) != 0)
        return;
    struct gr_given *given = gr_dots_given(node, key, dot);
    if (given != NULL)
        forget(node, given);
}

// An exchange may have brought it.
static bool has_come(const struct gr_node *node, const struct gr_given *given)
{
    return gr_clock_has(&node->partition[given->partition].clock, &given->dot);
}

static bool is_late(const struct gr_node *node, const struct gr_list_node *link)
{
    const struct gr_given *given = GR_CONTAINER(link, const struct gr_given, link);
    return node->now.ns - given->since.ns >= node->config.failover_timeout.ns;
}

static void make_room(struct gr_node *node)
{
    for (struct gr_list_node *at = node->givens.first, *after; at != NULL; at = after) {
        struct gr_given *given = GR_CONTAINER(at, struct gr_given, link);
        after = at->after;
        if (has_come(node, given))
            forget(node, given);
    }
    if (node->givens.count >= GIVEN_MAX) {
        struct gr_given *first = GR_CONTAINER(node->givens.first, struct gr_given, link);
        node->partition[first->partition].unsure = true; // dots-3
        forget(node, first);
    }
}

void gr_dots_give(struct gr_node *node, const struct gr_keyop *op, const struct gr_drawn *drawn)
{
    while (node->givens.count >= GIVEN_MAX && is_late(node, node->givens.first))
        make_room(node);
    struct gr_given *given = gr_hook_memory(NULL, sizeof *given);
    *given = (struct gr_given){.partition = op->partition, .dot = drawn->dot, .since = node->now};
    struct gr_record seen =
        op->draw.plain || gr_record_empty(&op->draw.shares) ? drawn->shares : op->draw.shares;
    seen.context = op->draw.plain ? drawn->seen : op->draw.seen;
    given->seen = gr_record_copy(&given->arena, &seen, false);
    gr_map_insert(&node->given, &given->by_key, op->key.hash);
    gr_list_append(&node->givens, &given->link);
}

uint32_t gr_dots_missing(const struct gr_node *node, struct gr_span age)
{
    uint32_t count = 0;
    for (struct gr_list_node *at = node->givens.first; at != NULL; at = at->after) {
        const struct gr_given *given = GR_CONTAINER(at, struct gr_given, link);
        if (!gr_instant_reached(node->now, gr_instant_after(given->since, age)))
            break; // the others are younger
        count += !has_come(node, given);
    }
    return count;
}

// dots-2, dots-3. What is here, as it will be when those have come, but for their values.
static struct gr_record all_named(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *filled, gr_hybrid *above)
{
    const struct gr_partition *p = &node->partition[op->partition];
    struct gr_record seen = *filled, read = op->draw.shares;
    read.context = op->draw.seen;
    if (!gr_record_empty(&read)) // put_dot-2
        seen = gr_record_merge(&node->scratch, &seen, &read);
    for (struct gr_map_node *at = gr_map_first(&node->given, op->key.hash); at != NULL;
        at = gr_map_again(at)) {
        const struct gr_given *given = GR_CONTAINER(at, struct gr_given, by_key);
        if (given->partition != op->partition || !GR_RULE(node, GIVEN_FORGOTTEN))
            continue;
        seen = gr_record_merge(&node->scratch, &seen, &given->seen);
        seen.context = gr_context_with(&node->scratch, &seen.context, &given->dot);
        *above = GR_MAX(
            node->hybrid, gr_record_time_max(&seen)); // its node had a time above when it asked
    }
    struct gr_dot last = {node->config.actor, p->counter};
    bool gap = p->counter > gr_clock_base(&p->clock, last.actor);
    if (gap && !p->unsure) {
        struct gr_context own = gr_context_make(&node->scratch, &last, 1, NULL, 0);
        seen.context = gr_context_join(&node->scratch, &seen.context, &own);
    }
    return seen;
}

struct gr_context gr_dots_with_own(
    struct gr_node *node, const struct gr_keyop *op, const struct gr_context *context)
{
    const struct gr_partition *p = &node->partition[op->partition];
    bool has_all = !p->unsure;
    for (struct gr_map_node *at = gr_map_first(&node->given, op->key.hash); at != NULL;
        at = gr_map_again(at))
        has_all &= has_come(node, GR_CONTAINER(at, struct gr_given, by_key));
    struct gr_dot last = {node->config.actor, p->counter};
    if (!has_all || p->counter <= gr_clock_base(&p->clock, last.actor))
        return *context;
    struct gr_context own = gr_context_make(&node->scratch, &last, 1, NULL, 0);
    return gr_context_join(&node->scratch, context, &own);
}

// ---- naming ------------------------------------------------------------------------------------

// What stays beside the new value, and the largest time of what does not.
struct judgement {
    uint32_t kept;
    bool lacks_values;
    size_t bytes;
    gr_hybrid above;
    bool shares; // of what does not
    bool counts; // there is a share that does
};

static struct judgement judge(const struct gr_record *filled, const struct gr_context *seen)
{
    struct judgement is = {0};
    for (uint32_t i = 0; i < filled->count; i++) {
        const struct gr_sibling *sibling = &filled->sibling[i];
        is.counts |= sibling->share && gr_share_counts(sibling);
        if (gr_context_covers(seen, &sibling->dot)) {
            is.above = GR_MAX(is.above, GR_MAX(sibling->origin.time, sibling->touch));
            is.shares |= sibling->share;
            continue;
        }
        if (sibling->share)
            continue;
        is.kept++;
        is.bytes += sibling->value.size;
        is.lacks_values |= sibling->bare;
    }
    return is;
}

struct gr_scope gr_dots_scope(struct gr_arena *arena, const struct gr_draw *draw)
{
    const struct gr_increment *count = draw->count;
    if (count == NULL)
        return (struct gr_scope){
            .all = draw->plain || draw->exact || !gr_context_empty(&draw->seen)};
    if (!count->of_field)
        return GR_SCOPE_ALL;
    struct gr_scope field = {.type = GR_TYPE_HASH,
        .name = &count->field,
        .count = 1,
        .all = count->read && !gr_record_is_part(&draw->shares)};
    return gr_scope_copy(arena, &field);
}

// A context names dots: it says nothing of sums, nor of what elements have seen.
static bool is_typed(struct gr_node *node, const struct gr_record *filled, bool counts)
{
    if (!counts && filled->folder == NULL)
        return false;
    enum gr_type type = gr_value_of(&node->scratch, filled, node->wall).type;
    return counts || gr_type_is_collection(type);
}

enum gr_err gr_dots_name(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *filled, bool *ret_lacks, struct gr_drawn *ret)
{
    gr_assert(op->kind == GR_KEYOP_PUT);
    const struct gr_draw *draw = &op->draw;
    *ret = (struct gr_drawn){.seen = draw->seen};
    bool adds = draw->count != NULL || (!draw->remove && (draw->plain || draw->exact));
    if (adds && node->low_space) // replica-9
        return GR_ERR_NO_SPACE;
    if (draw->count != NULL) {
        *ret_lacks = !gr_record_complete(filled);
        return *ret_lacks ? GR_OK : gr_count_add(node, op, filled, ret);
    }
    if (draw->plain) {
        if (gr_record_is_part(filled))
            return GR_ERR_PAGED;
        if (draw->may_read && gr_node_may_have_missed(node, op->partition)) // put_dot-2
            return GR_ERR_READ_FIRST;
        struct gr_record seen = all_named(node, op, filled, &ret->above);
        ret->seen = seen.context;
        ret->shares = gr_change_remains(&node->scratch, &seen);
    }
    struct judgement is = judge(filled, &ret->seen);
    ret->above = GR_MAX(ret->above, is.above);
    if (!draw->remove && is.kept >= node->config.siblings_max)
        return GR_ERR_LIMIT_SIBLINGS;
    if (draw->exact && is_typed(node, filled, is.counts))
        return GR_ERR_WRONG_TYPE;
    if (!draw->plain && !draw->is_decided &&
        (is.shares || (draw->exact && filled->folder !=
                                          NULL))) { // what it had not seen is none of its business
        struct gr_record read = *filled;
        if (gr_record_is_part(filled)) // change-6
            read = gr_folder_without_rest(&node->scratch, filled);
        struct gr_record remains = gr_change_remains(&node->scratch, &read);
        ret->shares = gr_change_covered(&node->scratch, &remains, &ret->seen);
    }
    if (filled->folder != NULL) // value-1
        ret->above = GR_MAX(ret->above, gr_record_time_max(filled));
    *ret_lacks = is.lacks_values;
    if (is.lacks_values)
        return GR_OK;
    // All values of a key must fit into one frame.
    if (!draw->remove && draw->bytes + is.bytes > GR_SIBLINGS_BYTES_MAX)
        return GR_ERR_LIMIT_SIBLINGS;
    if (!gr_horizon_signs(node, &ret->seen))
        return GR_ERR_BUSY;
    ret->dot = gr_dot_draw(node, op->partition);
    if (draw->plain && filled->count > 1)
        node->stats.discards += gr_record_conflicts(&node->scratch, filled, node->wall);
    if (!GR_RULE(node, FILLED_DELTA))
        ret->seen = filled->context;
    return GR_OK;
}

void gr_dots_forget(struct gr_node *node)
{
    while (node->givens.first != NULL)
        forget(node, GR_CONTAINER(node->givens.first, struct gr_given, link));
}

void gr_dots_deinit(struct gr_node *node)
{
    gr_dots_forget(node);
    gr_map_deinit(&node->given);
}

// What was due at all owners goes as a client's delete does (expire.c).
struct gr_record gr_dots_end_due(struct gr_node *node, struct gr_keyop *op)
{
    if (gr_context_empty(&op->incoming.context))
        return GR_RECORD_NOTHING;
    struct gr_record ended = gr_counter_reset(&node->scratch, &op->incoming,
        gr_node_hybrid(node, gr_record_time_max(&op->incoming))); // counter-2
    ended.context = op->incoming.context;
    if (!GR_RULE(node, REAP_SILENT))
        return ended;
    gr_assert(op->dot.counter == 0); // one is drawn once
    op->dot = gr_dot_draw(node, op->partition);
    struct gr_named named = {.key = op->key, .dot = op->dot, .seen = op->incoming.context};
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_NAMED, .named = &named});
    struct gr_context own = gr_context_make(&node->scratch, NULL, 0, &op->dot, 1);
    ended.context = gr_context_join(&node->scratch, &op->incoming.context, &own);
    return ended;
}
