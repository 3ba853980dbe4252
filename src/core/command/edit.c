// Computes the effect of a command on a collection (§4.4). data/change.c builds the write.
//
// A command reads the key's expiry time and the elements that it names (get-4), and writes only those
// elements. Its cost is therefore independent of the size of the key. A pop reads a section instead.
//
//   edit-1  Adding an element that already exists writes it again. A concurrent remove has not seen
//       this add, so the element survives.
//   edit-2  A command that removes the last element removes the key, including its expiry time.
//   edit-3  Limits are checked against the data that was read, and reject only commands that make
//       the key grow. Concurrent writes can exceed a limit together, because a merge discards
//       nothing. A transaction checks its result instead (transaction_limits-3).
//   edit-4  A search for equal elements may begin with a short step. Each further step is STEP_GROWTH times as long, so
//       its cost follows the distance from the end. A key that was read whole needs only one step.
//
// Owns: nothing.
#include "core/command/command.h"
#include "core/data/score.h"

enum { STEP_GROWTH = 16 };

// Of some names those that are there, and the bytes that they count for.
struct found {
    struct gr_scope names;
    uint64_t bytes;
};

static struct found find(
    struct gr_node *node, const struct gr_result *read, const struct gr_scope *scope)
{
    struct gr_bytes *name = gr_arena_array(&node->scratch, struct gr_bytes, scope->count);
    struct found found = {.names = {.type = scope->type, .name = name}};
    for (uint32_t i = 0; i < scope->count && read->value.type != GR_TYPE_NONE; i++) {
        const struct gr_record *row = gr_folder_find(read->merged, scope->type, scope->name[i]);
        if (gr_counter_written(row) == 0)
            continue;
        name[found.names.count++] = scope->name[i];
        found.bytes += scope->name[i].size;
        for (uint32_t k = 0; k < row->count; k++)
            found.bytes +=
                row->sibling[k].share ? 0 : row->sibling[k].value.size + row->sibling[k].omitted;
    }
    return found;
}

static bool has_final_ranks(const struct gr_request *request)
{
    return request->scope.type == GR_TYPE_LIST && request->scope.section == NULL;
}

// edit-3. `insert` has the names and values that are written.
static enum gr_err check_limits(const struct gr_node *node, const struct gr_decision *d,
    const struct gr_request *insert, const struct found *found)
{
    const struct gr_request *request = d->request;
    int64_t bytes = (int64_t)gr_edit_bytes_ahead(request) - (int64_t)found->bytes;
    for (uint32_t i = 0; i < insert->scope.count; i++) {
        size_t size = insert->values == NULL ? 0 : insert->values[i].size;
        if (insert->scope.name[i].size > GR_ELEMENT_NAME_BYTES_MAX)
            return GR_ERR_INVALID;
        if (size > GR_VALUE_BYTES_MAX) // An element of a list is stored with its rank.
            return GR_ERR_LIMIT_VALUE;
        if (insert->scope.type != GR_TYPE_ZSET && size > 0 &&
            request->values[i].size >
                node->config.value_max + (has_final_ranks(request) ? GR_RANK_BYTES : 0))
            return GR_ERR_LIMIT_VALUE;
        bytes += (int64_t)(insert->scope.name[i].size + size);
    }
    uint64_t added = insert->scope.count - found->names.count;
    return gr_value_has_room(
        d->seen, &d->read.value, insert->scope.type, added > 0 ? added + request->limit : 0, bytes);
}

// The elements of the section that a POP removes. By place each is as likely as the others (Knuth's
// algorithm S).
static struct gr_scope pick(struct gr_node *node, struct gr_decision *d)
{
    const struct gr_request *request = d->request;
    const struct gr_result *read = &d->read;
    gr_assert(gr_scope_selects(&request->scope));
    uint32_t wanted = request->limit == 0 ? UINT32_MAX : request->limit, count = 0;
    bool at_random = request->scope.section->order == GR_ORDER_PLACE;
    struct gr_bytes *name = gr_arena_array(&node->scratch, struct gr_bytes, read->item_count);
    struct gr_item *item = gr_arena_array(&node->scratch, struct gr_item, read->item_count);
    for (uint32_t i = 0; i < read->item_count && count < wanted; i++) {
        if ((at_random && gr_random_below(&node->random, read->item_count - i) >= wanted - count) ||
            ((request->options & GR_ONLY_EQUAL) &&
                !gr_bytes_equal(read->item[i].value, request->value)))
            continue;
        name[count] = read->item[i].name;
        item[count++] = read->item[i];
    }
    d->result.item = item;
    d->result.item_count = request->want_old ? count : 0;
    if (count < wanted && read->more != NULL) { // edit-4
        struct gr_section *more = gr_arena_new(&node->scratch, struct gr_section);
        *more = *read->more;
        if (request->options & GR_ONLY_EQUAL)
            more->limit = (uint32_t)GR_MIN((uint64_t)more->limit * STEP_GROWTH, GR_BATCH_ELEMENTS);
        d->result.more = more;
    }
    return (struct gr_scope){
        .type = request->scope.type, .name = name, .count = gr_names_sort(name, count)};
}

// The names are removed, and inserted anew if the command has something for them.
static void replace(struct gr_node *node, struct gr_decision *d, const struct gr_scope *names,
    const struct gr_bytes *values, const struct gr_origin *origin)
{
    gr_assert(names->count > 0);
    struct gr_arena *arena = &node->scratch;
    const struct gr_request *request = d->request;
    enum gr_canary canary = node->config.canary;
    const struct gr_sibling *marker =
        names->type == GR_TYPE_END ? gr_restore_marker(d->seen) : NULL;
    bool adds =
        request->verb == GR_VERB_INSERT || request->verb == GR_VERB_EXPIRE || marker != NULL;
    bool last = !adds && names->type != GR_TYPE_END && names->count == d->read.value.count;
    struct gr_record first =
        last && gr_change_can_clear(d->seen) // edit-2
            ? gr_change_clear(arena, d->seen, origin->time)
            : gr_change_begin(arena, d->seen, &d->read.value, origin->time, canary);
    struct gr_record removes = gr_change_remove(arena, d->seen, names, canary);
    struct gr_sibling like = {.origin = *origin, .expires = request->expires};
    if (marker != NULL) // restore-5
        like = (struct gr_sibling){
            .origin = {origin->time, marker->origin.id}, .expires = d->result.expires};
    struct gr_scope added = *names;
    added.count -= added.count > 1 && !GR_RULE(node, ELEMENT_LOST);
    struct gr_record inserts =
        adds ? gr_change_insert(arena, &added, values, &like) : GR_RECORD_NOTHING;
    removes = gr_record_merge(arena, &first, &removes);
    d->delta = gr_change_sign(arena, &removes, &inserts, &d->dot);
}

static enum gr_err insert(
    struct gr_node *node, struct gr_decision *d, const struct gr_origin *origin)
{
    const struct gr_request *request = d->request;
    struct gr_request ordered;
    if (gr_collections[request->scope.type].is_ordered && !has_final_ranks(request)) {
        ordered =
            request->scope.type == GR_TYPE_LIST ? gr_edit_pushes(node, d) : gr_edit_scores(node, d);
        request = &ordered;
    }
    struct found found = find(node, &d->read, &request->scope);
    if (request == d->request)
        d->result.integer = request->scope.count - found.names.count;
    bool known = d->result.integer == 0 && request->values == NULL;
    if (request->scope.count == 0 || (request->nx && found.names.count > 0) ||
        (known && !GR_RULE(node, REMOVE_WINS))) // edit-1
        return GR_OK;
    enum gr_err err = gr_decide_limit(d, check_limits(node, d, request, &found));
    if (err == GR_OK && d->read.value.due && !gr_change_can_clear(d->seen))
        return GR_ERR_PAGED;
    if (err == GR_OK)
        replace(node, d, &request->scope, request->values, origin);
    return err;
}

enum gr_err gr_edit(struct gr_node *node, struct gr_decision *d, const struct gr_origin *origin)
{
    const struct gr_request *request = d->request;
    const struct gr_result *read = &d->read;
    if (request->verb == GR_VERB_EXPIRE || request->verb == GR_VERB_PERSIST) {
        static const struct gr_bytes none;
        struct gr_scope end = {.type = GR_TYPE_END, .name = &none, .count = 1}; // value-2
        replace(node, d, &end, NULL, origin);
        return GR_OK;
    }
    if (read->value.type != GR_TYPE_NONE && read->value.type != request->scope.type)
        return request->verb == GR_VERB_POP && request->xx ? GR_OK : GR_ERR_WRONG_TYPE;
    if (request->verb == GR_VERB_INSERT)
        return insert(node, d, origin);
    struct gr_scope names =
        request->verb == GR_VERB_POP ? pick(node, d) : find(node, read, &request->scope).names;
    d->result.integer = names.count;
    if (names.count > 0)
        replace(node, d, &names, NULL, origin);
    return GR_OK;
}
