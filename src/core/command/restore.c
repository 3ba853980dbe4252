// Computes the effect of a RESTORE, which writes a key from a backup or an import as a new write (§4.4).
//
//   restore-1  With `nx`, only a key without a value is written. Otherwise the write replaces what was
//       read. Either way it can be repeated.
//   restore-2  The values and the expiry time are one write.
//   restore-3  Each sibling of a string is one request. It is added if the key has only siblings of the
//       same entry, which are known by the ids of their origins.
//   restore-4  A write keeps its timestamp, unless it must exceed what it replaces or an earlier sibling
//       (put-3). A client's concurrent write therefore stays the visible one.
//   restore-5  A large collection is written in parts. Until the last one, its expiry element is a marker
//       with the id of the source. A later part is written only under that marker, and replaces no
//       element. A repeated restore therefore completes the key, and never changes another. A TTL update
//       keeps the marker.
//   restore-6  The limits for elements and siblings do not apply, because merges may have exceeded them.
//
// Owns: nothing.
#include "core/command/command.h"

// restore-5. No request has these numbers.
#define LOADING ((uint64_t)1 << 61)
#define LOADED  (LOADING + 1)

static bool is_same_id(const struct gr_request_id *a, const struct gr_request_id *b)
{
    return a->run == b->run && a->number == b->number;
}

// restore-4. A timestamp from the future is not kept, because every later write would have to exceed it.
static struct gr_origin origin_above(
    struct gr_node *node, const struct gr_origin *stored, gr_hybrid above)
{
    gr_hybrid now = gr_node_hybrid(node, 0);
    gr_hybrid time = GR_MIN(stored->time, now);
    above += above < UINT64_MAX;
    return (struct gr_origin){GR_MAX(GR_MAX(time, above), GR_HYBRID_FIRST), stored->id};
}

// ---- strings ---------------------------------------------------------------------------------

// restore-3. True: the key has only other siblings of the entry. *ret_above: the latest timestamp of those
// that come before the requested one.
static bool lacks_sibling(const struct gr_decision *d, gr_hybrid *ret_above)
{
    const struct gr_restore *entry = &d->request->restore;
    bool has_any = false;
    *ret_above = 0;
    for (uint32_t i = 0; i < d->seen->count; i++) {
        const struct gr_sibling *held = &d->seen->sibling[i];
        if (held->share && !gr_share_counts(held))
            continue;
        uint16_t at = 0;
        while (at < entry->count && !is_same_id(&entry->origin[at].id, &held->origin.id))
            at++;
        if (held->share || at == entry->count || at == entry->at)
            return false;
        *ret_above = GR_MAX(*ret_above, at < entry->at ? held->origin.time : 0);
        has_any = true;
    }
    return has_any && !gr_type_is_collection(d->read.value.type);
}

static enum gr_err restore_string(struct gr_node *node, struct gr_decision *d, bool replaces)
{
    const struct gr_request *request = d->request;
    struct gr_arena *arena = &node->scratch;
    gr_hybrid above = gr_record_time_max(d->seen);
    if (!replaces && !lacks_sibling(d, &above))
        return GR_OK;
    struct gr_sibling *sibling = gr_arena_array(arena, struct gr_sibling, 1);
    *sibling = (struct gr_sibling){.dot = d->dot,
        .origin = origin_above(node, &request->restore.origin[request->restore.at], above),
        .expires = request->expires,
        .has_metadata = request->has_metadata,
        .value = request->value};
    struct gr_record cleared =
        replaces ? gr_change_clear(arena, d->seen, sibling->origin.time) : GR_RECORD_NOTHING;
    struct gr_record value = {.sibling = sibling,
        .count = 1,
        .context = gr_context_with(arena, &cleared.context, &d->dot)};
    d->delta = gr_counter_with(arena, &value, &cleared);
    d->result.integer = GR_RESTORE_WRITTEN;
    return GR_OK;
}

// ---- collections -----------------------------------------------------------------------------

// restore-2, restore-5. `end` is NULL if the expiry element stays as it is.
static void write_elements(struct gr_node *node, struct gr_decision *d, bool replaces,
    const struct gr_origin *origin, const struct gr_sibling *end)
{
    static const struct gr_bytes no_name;
    const struct gr_request *request = d->request;
    struct gr_arena *arena = &node->scratch;
    struct gr_scope names = request->scope;
    struct gr_bytes *name = gr_arena_array(arena, struct gr_bytes, names.count);
    struct gr_element *element = gr_arena_array(arena, struct gr_element, names.count + 1);
    struct gr_sibling *sibling = gr_arena_array(arena, struct gr_sibling, names.count);
    struct gr_record removes =
        replaces ? gr_change_clear(arena, d->seen, origin->time) : GR_RECORD_NOTHING;
    uint32_t count = 0;
    if (end != NULL) {
        struct gr_scope scope = {.type = GR_TYPE_END, .name = &no_name, .count = 1};
        struct gr_record old = gr_change_remove(arena, d->seen, &scope, node->config.canary);
        removes = gr_record_merge(arena, &removes, &old);
        element[count++] = (struct gr_element){GR_TYPE_END, no_name, {.sibling = end, .count = 1}};
    }
    names.name = name;
    names.count = 0;
    for (uint32_t i = 0; i < request->scope.count; i++) {
        struct gr_bytes next = request->scope.name[i];
        if (!replaces && gr_counter_written(gr_folder_find(d->seen, names.type, next)) != 0)
            continue;
        sibling[i] = (struct gr_sibling){
            .origin = *origin, .value = request->values == NULL ? no_name : request->values[i]};
        element[count++] =
            (struct gr_element){names.type, next, {.sibling = &sibling[i], .count = 1}};
        name[names.count++] = next;
    }
    if (count == 0)
        return;
    struct gr_record old = gr_change_remove(arena, d->seen, &names, node->config.canary);
    struct gr_record inserts = {.folder = gr_folder_make(arena, element, count, NULL)};
    removes = gr_record_merge(arena, &removes, &old);
    d->delta = gr_change_sign(arena, &removes, &inserts, &d->dot);
}

const struct gr_sibling *gr_restore_marker(const struct gr_record *seen)
{
    const struct gr_sibling *end =
        gr_record_winner(gr_folder_find(seen, GR_TYPE_END, gr_bytes(NULL, 0)));
    return end != NULL && end->origin.id.number == LOADING ? end : NULL;
}

// restore-5.
static enum gr_restored check_marker(const struct gr_decision *d, const struct gr_sibling *marker)
{
    const struct gr_request *request = d->request;
    if (marker == NULL || d->read.value.type != request->scope.type)
        return GR_RESTORE_PRESENT;
    bool is_own = marker->origin.id.run == request->restore.origin->id.run;
    if (marker->origin.id.number == LOADING)
        return is_own ? GR_RESTORE_WRITTEN : GR_RESTORE_UNFINISHED;
    bool is_repeated = is_own && marker->origin.id.number == LOADED && request->restore.continues;
    return is_repeated ? GR_RESTORE_WRITTEN : GR_RESTORE_PRESENT;
}

static enum gr_err restore_part(struct gr_node *node, struct gr_decision *d, bool replaces)
{
    const struct gr_restore *part = &d->request->restore;
    const struct gr_sibling *marker =
        gr_record_winner(gr_folder_find(d->seen, GR_TYPE_END, gr_bytes(NULL, 0)));
    d->result.integer = replaces ? GR_RESTORE_WRITTEN : check_marker(d, marker);
    if (!replaces &&
        (d->result.integer != GR_RESTORE_WRITTEN || marker->origin.id.number != LOADING))
        return GR_OK;
    struct gr_origin origin = origin_above(
        node, part->origin, replaces ? gr_record_time_max(d->seen) : marker->origin.time);
    struct gr_sibling *end = gr_arena_array(&node->scratch, struct gr_sibling, 1);
    *end = (struct gr_sibling){
        .origin = {origin.time, {origin.id.run, part->has_more ? LOADING : LOADED}},
        .expires = d->request->expires};
    bool writes_end = replaces ? part->has_more || end->expires.ms != 0 : !part->has_more;
    write_elements(node, d, replaces, &origin, writes_end ? end : NULL);
    return GR_OK;
}

enum gr_err gr_restore_decide(struct gr_node *node, struct gr_decision *d)
{
    const struct gr_request *request = d->request;
    gr_assert(request->verb == GR_VERB_RESTORE && request->restore.at < request->restore.count);
    bool is_string = request->scope.type == GR_TYPE_NONE;
    size_t largest = is_string ? gr_value_size(request->value, request->has_metadata) : 0;
    for (uint32_t i = 0; request->scope.type == GR_TYPE_HASH && i < request->scope.count; i++)
        largest = GR_MAX(largest, request->values[i].size);
    if (largest > node->config.value_max)
        return GR_ERR_LIMIT_VALUE;
    bool replaces = !request->restore.continues && // restore-1
                    (!request->nx || !gr_decide_has_value(d));
    if (replaces && !gr_change_can_clear(d->seen))
        return GR_ERR_PAGED;
    d->result.expires = request->expires;
    return is_string ? restore_string(node, d, replaces) : restore_part(node, d, replaces);
}
