// Computes the reply and the change of one command from the state of its key (§5).
//
// The same code serves a single command at its coordinator and a command of a transaction on its
// working copy. The change is a delta with provisional dots (data/draft.c). edit.c handles the
// elements of collections.
//
//   decide-1  A command writes with the context of exactly what it read. A write that it did not
//       see survives as a sibling. Among siblings, clients see the one with the largest origin
//       (timestamp, then request id): last-write-wins.
//   decide-2  A TTL update (`touch`: EXPIRE, PERSIST, GETEX) writes every existing sibling, with its dot and origin. Those that have not expired get the new expiry time. It never revives a value that was replaced or
//       deleted, in whichever order the writes arrive.
//   decide-3  A command that acts on an existing value writes nothing if the value is absent or expired. A
//       delete also removes the live siblings that an expired value hides, and may write a marker (degraded-2).
//   decide-4  A command that only adds to a key stays available without a read quorum. It is applied
//       to whatever could be read, within the limits of degraded-4.
//   decide-5  Two coordinators of one key can both find a condition true. Neither write replaces the
//       other (decide-1). Such writes are marked (GR_ORIGIN_CONDITIONAL), and a replica counts a
//       conflict when one of them becomes a sibling of another value.
//   decide-6  A write to a paged hash needs no stored value, unless it increments that value.
//   decide-7  A removal that finds nothing still writes if the replicas that it has read differ. An
//       earlier attempt may have reached only one of them, and the reply promises W. So does a
//       PFADD that changes no register.
//   decide-8  A PURGE clears a collection only if the coordinator finds it expired. The key may have been
//       written again since the sender saw it.
//
// Owns: nothing.
#include <string.h>

#include "base/hash.h"
#include "core/command/command.h"
#include "core/data/hll.h"
#include "core/data/pages.h"
#include "core/members/time.h"

bool gr_decide_counts(const struct gr_request *request)
{
    if (gr_scope_selects(&request->scope))
        return true;
    return request->op == GR_OP_GET ? request->scope.count == 0 : request->verb == GR_VERB_MARK;
}

bool gr_decide_needs_total(const struct gr_request *request)
{
    return !gr_scope_selects(&request->scope) || gr_section_needs_total(request->scope.section) ||
           (request->op == GR_OP_UPDATE && request->verb == GR_VERB_INSERT);
}

bool gr_decide_only_adds(const struct gr_request *request)
{
    enum gr_verb verb = request->verb;
    return request->op == GR_OP_UPDATE && (((verb == GR_VERB_ADD || verb == GR_VERB_INSERT) &&
                                               !gr_update_has_condition(request)) ||
                                              verb == GR_VERB_LOCK || gr_update_is_plain(request) ||
                                              verb == GR_VERB_PURGE || verb == GR_VERB_RAISE);
}

bool gr_decide_skips_values(const struct gr_request *request)
{
    enum gr_verb verb = request->verb;
    return request->scope.type == GR_TYPE_HASH && request->scope.count > 1 &&
           request->op == GR_OP_UPDATE &&
           (verb == GR_VERB_INSERT || verb == GR_VERB_REMOVE || verb == GR_VERB_RESTORE);
}

bool gr_decide_removes(const struct gr_request *request)
{
    enum gr_verb verb = request->verb;
    return request->op == GR_OP_UPDATE &&
           (verb == GR_VERB_DELETE || verb == GR_VERB_GETDEL || verb == GR_VERB_REMOVE);
}

enum gr_err gr_decide_limit(struct gr_decision *d, enum gr_err err)
{
    if (!d->defers_limit || !gr_collection_is_limit(err))
        return err;
    d->excess = err;
    return GR_OK;
}

// ---- strings, and commands for keys of any type ----------------------------------------------

static bool condition_holds(
    enum gr_expire_condition condition, struct gr_wall old, struct gr_wall new)
{
    switch (condition) {
    case GR_EXPIRE_ALWAYS:
        return true;
    case GR_EXPIRE_NX:
        return old.ms == 0;
    case GR_EXPIRE_XX:
        return old.ms != 0;
    case GR_EXPIRE_GT:
        return old.ms != 0 && new.ms > old.ms;
    case GR_EXPIRE_LT:
        return old.ms == 0 || new.ms < old.ms;
    case GR_EXPIRE_XX_LT:
        return old.ms != 0 && new.ms < old.ms;
    }
    gr_unreachable("a condition is one of these");
}

// What a command does to the value that it sees.
struct effect {
    enum { NOTHING, REPLACE, REMOVE, TOUCH } action;
    bool marks; // with REMOVE (degraded-2)
    enum gr_err err;
    struct gr_bytes value;
    struct gr_wall expires;
    int64_t integer;
};

static struct effect append(
    struct gr_node *node, const struct gr_request *request, const struct gr_sibling *old)
{
    struct gr_bytes add = request->value;
    size_t old_size = old == NULL ? 0 : old->value.size;
    bool patch = request->verb == GR_VERB_PATCH;
    size_t at = patch ? request->limit : old_size, size = GR_MAX(old_size, at + add.size);
    if (patch && add.size == 0)
        return (struct effect){.integer = (int64_t)old_size};
    if (size > node->config.value_max)
        return (struct effect){.err = GR_ERR_LIMIT_VALUE};
    uint8_t *bytes = gr_arena_take_zero(&node->scratch, size);
    if (old_size > 0)
        memcpy(bytes, old->value.data, old_size);
    if (add.size > 0)
        memcpy(bytes + at, add.data, add.size);
    return (struct effect){.action = REPLACE,
        .value = gr_bytes(bytes, size),
        .expires.ms = old == NULL ? 0 : old->expires.ms,
        .integer = (int64_t)size};
}

// decide-7. `repeats`: the value is written even if no register rises.
static struct effect raise_registers(struct gr_node *node, const struct gr_request *request,
    const struct gr_sibling *old, bool repeats)
{
    struct gr_bytes text = old != NULL ? old->value : gr_bytes(NULL, 0), raised;
    if (old != NULL && !gr_hll_has_header(text))
        return (struct effect){.err = GR_ERR_NOT_HLL};
    if (!gr_hll_raise(&node->scratch, text, request->value, &raised))
        return (struct effect){.err = GR_ERR_BAD_HLL};
    if (raised.size > node->config.value_max)
        return (struct effect){.err = GR_ERR_LIMIT_VALUE};
    bool has_risen = raised.data != text.data;
    return (struct effect){.action = has_risen || repeats ? REPLACE : NOTHING,
        .value = raised,
        .expires.ms = old == NULL ? 0 : old->expires.ms,
        .integer = has_risen};
}

// `old` is the value that the command sees, or NULL (decide-3).
static struct effect compute(
    struct gr_node *node, const struct gr_request *request, const struct gr_sibling *old)
{
    gr_assert(old == NULL || !old->bare || gr_request_ignores_string(request));
    struct effect none = {0}, touch = {.action = TOUCH, .expires = request->expires, .integer = 1};
    switch (request->verb) {
    case GR_VERB_SET:
        if (old == NULL ? request->xx : request->nx)
            return none;
        if (gr_value_size(request->value, request->has_metadata) > node->config.value_max)
            return (struct effect){.err = GR_ERR_LIMIT_VALUE};
        return (struct effect){.action = REPLACE,
            .value = request->value,
            .expires = request->keep_ttl && old != NULL ? old->expires : request->expires};
    case GR_VERB_APPEND:
    case GR_VERB_PATCH:
        return append(node, request, old);
    case GR_VERB_DELETE:
    case GR_VERB_GETDEL:
        return old == NULL ? none : (struct effect){.action = REMOVE, .integer = 1};
    case GR_VERB_EXPIRE:
        return old != NULL && condition_holds(request->condition, old->expires, request->expires)
                   ? touch
                   : none;
    case GR_VERB_PERSIST:
    case GR_VERB_GETEX:
        if (request->verb == GR_VERB_PERSIST || request->persist)
            touch.expires.ms = 0;
        return old == NULL || (touch.expires.ms == 0 && old->expires.ms == 0) ? none : touch;
    default:
        gr_unreachable("the other verbs have their own functions");
    }
}

// decide-2. The result has no shares.
static struct gr_record renew_values(
    struct gr_node *node, const struct gr_decision *d, struct gr_wall expires, gr_hybrid time)
{
    struct gr_sibling *sibling = gr_arena_array(&node->scratch, struct gr_sibling, d->seen->count);
    const struct gr_sibling *winner = gr_record_winner(d->seen);
    bool keeps_all = GR_RULE(node, TOUCH_DISCARDS) && GR_RULE(node, THIN_TOUCH);
    uint32_t count = 0;
    for (uint32_t i = 0; i < d->seen->count; i++) {
        const struct gr_sibling *old = &d->seen->sibling[i];
        if (old->share || (old != winner && !keeps_all))
            continue;
        struct gr_sibling *kept = &sibling[count++];
        *kept = *old;
        if ((old != winner && gr_sibling_due(old, d->now)) || gr_sibling_is_marker(old))
            continue;
        kept->touch = time;
        kept->expires = expires;
        kept->is_default_ttl = false;
        kept->renewed = true;
    }
    return (struct gr_record){.sibling = count > 0 ? sibling : NULL, .count = count};
}

// degraded-2. It has expired also for a node whose clock is somewhat behind.
static struct gr_record make_marker(
    struct gr_arena *arena, const struct gr_decision *d, const struct gr_origin *origin)
{
    int64_t ms = GR_MIN(gr_hybrid_ms(origin->time), d->now.ms) - GR_TIME_NEAR_MS;
    struct gr_sibling *marker = gr_arena_new(arena, struct gr_sibling);
    *marker = (struct gr_sibling){.dot = d->dot, .origin = *origin, .expires.ms = GR_MAX(ms, 1)};
    marker->origin.id.number |= GR_ORIGIN_MARKER;
    return (struct gr_record){.sibling = marker, .count = 1};
}

// decide-1, decide-2. Of a counter that was never SET, only the shares get the new expiry time.
static struct gr_record write_string(struct gr_node *node, const struct gr_decision *d,
    const struct effect *effect, const struct gr_origin *origin)
{
    struct gr_arena *arena = &node->scratch;
    struct gr_record delta = GR_RECORD_NOTHING;
    if (effect->action == TOUCH) {
        delta = renew_values(node, d, effect->expires, origin->time);
    } else if (effect->marks) {
        delta = make_marker(arena, d, origin);
    } else if (effect->action == REPLACE) {
        struct gr_sibling *sibling = gr_arena_array(arena, struct gr_sibling, 1);
        *sibling = (struct gr_sibling){.dot = d->dot,
            .origin = *origin,
            .expires = effect->expires,
            .has_metadata = d->request->has_metadata,
            .value = effect->value};
        delta = (struct gr_record){.sibling = sibling, .count = 1};
    }
    struct gr_record seen =
        gr_record_is_part(d->seen) ? gr_change_narrow(arena, d->seen) : *d->seen;
    struct gr_context context = seen.context;
    if (effect->action == TOUCH && delta.count > 0 && !GR_RULE(node, THIN_TOUCH))
        context = gr_context_make(arena, NULL, 0, &delta.sibling->dot, 1);
    delta.context = gr_context_with(arena, &context, &d->dot);
    struct gr_record shares = gr_change_remains(arena, &seen); // counter-4
    if (gr_record_empty(&shares) || !GR_RULE(node, SHARES_TAKEN))
        return delta;
    if (effect->marks && d->read.value.type == GR_TYPE_NONE) { // counter-8: it knows no TTL.
        shares = gr_counter_reset(arena, &shares, 0);
        return gr_counter_with(arena, &delta, &shares);
    }
    if (effect->action != TOUCH)
        shares = gr_counter_reset(arena, &shares, origin->time);
    if (effect->action == TOUCH)
        shares = gr_counter_touch(arena, &shares, origin->time, effect->expires);
    else if (effect->action == REMOVE && GR_RULE(node, TTL_DELETED)) // counter-8
        shares = gr_counter_touch(arena, &shares, origin->time, d->read.value.expires);
    return gr_counter_with(arena, &delta, &shares);
}

static enum gr_err update_value(
    struct gr_node *node, struct gr_decision *d, const struct gr_origin *origin)
{
    const struct gr_request *request = d->request;
    enum gr_verb verb = request->verb;
    bool folder = gr_type_is_collection(d->read.value.type);
    bool shows = request->want_old || verb == GR_VERB_GETEX || verb == GR_VERB_GETDEL;
    if (folder &&
        (shows || verb == GR_VERB_APPEND || verb == GR_VERB_PATCH || verb == GR_VERB_RAISE))
        return GR_ERR_WRONG_TYPE;
    const struct gr_sibling whole = {.expires = d->read.value.expires};
    const struct gr_sibling *old = folder ? &whole : NULL;
    if (d->read.value.type == GR_TYPE_STRING)
        old = gr_record_winner(&d->read.record);
    if (verb == GR_VERB_EXPIRE && request->default_ttl_s != 0 && !gr_default_ttl_applies(d))
        return GR_OK;
    bool yields = verb == GR_VERB_EXPIRE && request->renews_ttl &&
                  d->read.value.is_default_ttl; // default_ttl-3
    static const struct gr_sibling without_ttl;
    struct effect effect = verb == GR_VERB_RAISE
                               ? raise_registers(node, request, old, d->replicas_differ)
                               : compute(node, request, yields ? &without_ttl : old);
    gr_assert(old != NULL || effect.action <= REPLACE); // decide-3
    gr_assert(effect.err == GR_OK || effect.action == NOTHING);
    if (old == NULL && gr_decide_removes(request) && gr_decide_has_value(d)) // decide-3
        effect = (struct effect){.action = REMOVE, .integer = 1};
    if (gr_degraded_marks(node, d))
        effect = (struct effect){.action = REMOVE, .marks = true, .integer = effect.integer};
    d->result.integer = effect.integer;
    if (old != NULL && shows)
        d->result.old_value = old->value;
    if (effect.action == NOTHING)
        return effect.err;
    d->result.expires = effect.expires;
    if (folder && effect.action == TOUCH)
        return gr_edit(node, d, origin);
    if (gr_record_is_part(d->seen) && !gr_change_can_clear(d->seen))
        return GR_ERR_PAGED;
    if (effect.action == REPLACE && d->seen->count > 1)
        node->stats.discards += gr_record_conflicts(&node->scratch, d->seen, d->now);
    d->delta = write_string(node, d, &effect, origin);
    return GR_OK;
}

// ---- counters --------------------------------------------------------------------------------

static enum gr_err increment(struct gr_node *node, struct gr_decision *d, gr_hybrid time)
{
    struct gr_arena *arena = &node->scratch;
    const struct gr_request *request = d->request;
    bool of_field = request->scope.count == 1, is_whole = request->add == GR_ADD_WHOLE;
    gr_assert(request->scope.count <= 1 && request->once.counter == 0);
    gr_assert(is_whole || request->add == GR_ADD_DECIMAL);
    struct gr_bytes field = of_field ? request->scope.name[0] : gr_bytes(NULL, 0);
    enum gr_type type = of_field ? request->scope.type : GR_TYPE_STRING;
    // The read has already added up the shares of a string.
    const struct gr_record *source =
        of_field || d->read.record.count == 0 ? d->seen : &d->read.record;
    gr_number sum = 0;
    bool allowed = true;
    enum gr_err err =
        type == GR_TYPE_ZSET
            ? gr_edit_score_increment(node, d, &allowed)
            : gr_decide_limit(d, gr_value_sum(arena, source, &d->read.value,
                                     of_field ? &field : NULL, request->amount, is_whole, &sum));
    if (err != GR_OK || !allowed)
        return err;
    if (d->read.value.due && !gr_change_can_clear(d->seen))
        return GR_ERR_PAGED;
    struct gr_record first =
        gr_change_begin(arena, d->seen, &d->read.value, time, node->config.canary);
    struct gr_record then = gr_record_merge(arena, d->seen, &first);
    const struct gr_record *row = gr_folder_find(&then, type, field);
    bool takes;
    d->opens = gr_counter_own(row, &d->pen) == NULL;
    struct gr_record added =
        gr_counter_add(arena, row, &d->pen, &d->share, time, request->amount, &takes);
    if (added.count > 1)
        gr_probe(&node->probes, GR_PROBE_SHARE_FOLDED);
    added = gr_change_at(arena, type, field, &added);
    d->delta = gr_record_merge(arena, &first, &added);
    if (!gr_record_empty(&first) || (takes && !of_field)) // change-4
        d->delta.context = gr_context_with(arena, &d->delta.context, &d->dot);
    if (type == GR_TYPE_ZSET)
        return GR_OK;
    char digits[GR_NUMBER_TEXT_BYTES];
    d->result.old_value = gr_arena_copy(arena, gr_bytes(digits, gr_number_print(sum, digits)));
    d->result.integer = is_whole ? (int64_t)(sum / GR_NUMBER_ONE) : 0;
    return GR_OK;
}

// ---- expiry ----------------------------------------------------------------------------------

// decide-8.
static enum gr_err purge(struct gr_node *node, struct gr_decision *d, gr_hybrid time)
{
    if (d->seen->folder == NULL || !d->read.value.due)
        return GR_OK;
    if (gr_record_is_paged(d->seen) && !gr_change_can_clear(d->seen))
        return GR_ERR_PAGED;
    struct gr_record clear = gr_change_clear(&node->scratch, d->seen, time);
    d->delta = gr_change_sign(&node->scratch, &clear, &GR_RECORD_NOTHING, &d->dot);
    return GR_OK;
}

// ---- all verbs -------------------------------------------------------------------------------

// A string shows all its changes. Those of an absent key and of a collection can cancel out (changes-3).
static uint64_t mark_of(const struct gr_node *node, const struct gr_decision *d)
{
    const struct gr_result *read = &d->read;
    bool uses_version = read->value.type != GR_TYPE_STRING && GR_RULE(node, WATCH_FORGETS);
    uint64_t mark = uses_version ? d->version : 0;
    if (read->value.type == GR_TYPE_NONE)
        return mark & ~UINT64_C(1);
    mark += gr_folder_census(read->merged).digest;
    for (uint32_t i = 0; i < read->record.count; i++) {
        const struct gr_sibling *at = &read->record.sibling[i];
        uint64_t write[] = {
            at->origin.time, at->origin.id.run, at->origin.id.number, (uint64_t)at->expires.ms};
        mark += gr_hash64(at->value, gr_hash64(gr_bytes(write, sizeof write), 0));
    }
    for (uint32_t i = 0; i < read->merged->count && d->version != 0; i++) {
        const struct gr_sibling *at = &read->merged->sibling[i];
        if (!at->share || gr_share_counts(at))
            mark += 2 * GR_MAX(at->origin.time, at->touch);
    }
    return mark | 1;
}

static enum gr_err update(struct gr_node *node, struct gr_decision *d)
{
    const struct gr_request *request = d->request;
    struct gr_origin origin = {.time = gr_abandoned_timestamp(node, d), .id = request->id}; // put-3
    if (request->nx || d->conditional)
        origin.id.number |= GR_ORIGIN_CONDITIONAL; // decide-5
    if (request->verb == GR_VERB_INSERT && d->is_blind && node->config.spoken >= GR_SPOKEN_TERMS)
        origin.id.number |= GR_ORIGIN_OWNERLESS; // value-1
    switch (request->verb) {
    case GR_VERB_MARK:
        d->result.integer = (int64_t)mark_of(node, d);
        return GR_OK;
    case GR_VERB_AWAIT:
        d->result.integer =
            d->read.value.type == request->limit ? GR_MAX(d->read.value.count, 1U) : 0;
        return GR_OK;
    case GR_VERB_LOCK:
    case GR_VERB_LOAD:
        d->result.time_us = gr_time_if_near(node->time_us, node->wall); // transaction-9
        return GR_OK;
    case GR_VERB_ADD:
        return increment(node, d, origin.time);
    case GR_VERB_PURGE:
        return purge(node, d, origin.time);
    case GR_VERB_RESTORE:
        return gr_restore_decide(node, d);
    case GR_VERB_INSERT:
    case GR_VERB_REMOVE:
    case GR_VERB_POP:
        return gr_edit(node, d, &origin);
    default:
        return update_value(node, d, &origin);
    }
}

// decide-7.
static void repeat_removal(struct gr_node *node, struct gr_decision *d)
{
    struct gr_arena *arena = &node->scratch;
    gr_hybrid time = gr_abandoned_timestamp(node, d);
    struct gr_record removal;
    if (d->read.value.due) // an earlier attempt would have left nothing to expire
        return;
    if (d->request->verb == GR_VERB_REMOVE)
        removal = gr_change_remove(arena, d->seen, &d->request->scope, node->config.canary);
    else if (!d->result.existed && gr_counter_written(d->seen) == 0 && gr_change_can_clear(d->seen))
        removal = gr_change_clear(arena, d->seen, time);
    else
        return;
    if (removal.count > 0 && GR_RULE(node, TTL_DELETED)) // counter-8: they are reset already
        removal.sibling = gr_counter_shares(arena, d->seen).sibling;
    removal = gr_change_sign(arena, &removal, &GR_RECORD_NOTHING, &d->dot);
    d->delta = gr_record_merge(arena, &d->delta, &removal);
}

void gr_decide(struct gr_node *node, struct gr_decision *d)
{
    gr_assert(gr_record_has_needed_values(d->seen) || gr_request_ignores_string(d->request));
    gr_assert(gr_dot_is_provisional(&d->dot));
    d->read = (struct gr_result){.now = d->now};
    gr_get_show(node, d->seen, &d->read);
    gr_assert(gr_value_suffices(d->seen, &d->read.value)); // value-3
    if (d->seen->folder != NULL && (d->request->scope.section != NULL || d->request->scope.all)) {
        d->read.key = &d->request->key;
        struct gr_scope scope = d->request->scope;
        struct gr_section whole;
        if (d->request->options & GR_ONLY_EQUAL && scope.section != NULL &&
            !gr_record_is_part(d->seen)) { // edit-4
            whole = *scope.section;
            whole.limit = GR_BATCH_ELEMENTS;
            scope.section = &whole;
        }
        gr_get_select(node, &scope, &d->read);
    }
    if (d->request->op == GR_OP_GET) {
        d->result = d->read;
        return;
    }
    d->result = (struct gr_result){.existed = d->read.value.type != GR_TYPE_NONE,
        .expires = d->read.value.expires,
        .now = d->now};
    d->result.err = update(node, d);
    if (d->replicas_differ && gr_decide_removes(d->request) && d->result.err == GR_OK &&
        !gr_degraded_marks(node, d))
        repeat_removal(node, d);
    d->result.outcome = d->result.err == GR_OK ? GR_DONE : GR_REJECTED;
    d->result.written = !gr_record_empty(&d->delta);
    gr_assert(d->result.err == GR_OK || !d->result.written);
    if (d->request->default_ttl_s != 0 && d->result.written)
        gr_default_ttl_add(node, d);
}
