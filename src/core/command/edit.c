// Computes the effect of a command on a hash or set (§4.4). data/change.c builds the write.
//
// A command reads the key's expiry time and the elements that it names (get-4), and writes only those
// elements. Its cost is therefore independent of the size of the key. SPOP is the exception: it
// reads the whole set.
//
//   edit-1  Adding an element that already exists writes it again. A concurrent remove has not seen
//       this add, so the element survives.
//   edit-2  A command that removes the last element removes the key, including its expiry time.
//   edit-3  Limits are checked against the data that was read, and reject only commands that make
//       the key grow. Concurrent writes can exceed a limit together, because a merge discards
//       nothing.
//
// Owns: nothing.
#include "core/command/command.h"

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
            found.bytes += row->sibling[k].share ? 0 : row->sibling[k].value.size;
    }
    return found;
}

// edit-3.
static enum gr_err check_limits(const struct gr_node *node, const struct gr_request *request,
    const struct gr_result *read, const struct found *found)
{
    uint64_t bytes = 0, added = request->scope.count - found->names.count;
    for (uint32_t i = 0; i < request->scope.count; i++) {
        size_t size = request->values == NULL ? 0 : request->values[i].size;
        if (size > node->config.value_max)
            return GR_ERR_LIMIT_VALUE;
        bytes += request->scope.name[i].size + size;
    }
    uint64_t had = read->value.type == GR_TYPE_NONE ? 0 : gr_folder_census(read->merged).bytes;
    gr_assert(had >= found->bytes);
    bool many = added > 0 && read->value.count + added > GR_ELEMENTS_MAX;
    bool large = bytes > found->bytes && had - found->bytes + bytes > GR_VALUE_BYTES_MAX;
    return many || large ? GR_ERR_LIMIT_ELEMENTS : GR_OK;
}

// Any so many of all, each as likely as the others, in their order (Knuth's algorithm S).
static struct gr_scope pick(
    struct gr_node *node, const struct gr_result *read, uint32_t wanted, struct gr_result *result)
{
    gr_assert(!gr_record_is_part(read->merged));
    wanted = GR_MIN(wanted, read->item_count);
    struct gr_bytes *name = gr_arena_array(&node->scratch, struct gr_bytes, wanted);
    struct gr_item *item = gr_arena_array(&node->scratch, struct gr_item, wanted);
    for (uint32_t i = 0, count = 0; count < wanted; i++) {
        if (gr_random_below(&node->random, read->item_count - i) >= wanted - count)
            continue;
        name[count] = read->item[i].name;
        item[count] = (struct gr_item){.name = name[count]};
        count++;
    }
    result->item = item;
    result->item_count = wanted;
    return (struct gr_scope){.type = (uint8_t)read->value.type, .name = name, .count = wanted};
}

// The names are removed, and inserted anew if the command has something for them.
static void replace(struct gr_node *node, struct gr_decision *d, const struct gr_scope *names,
    const struct gr_origin *origin)
{
    gr_assert(names->count > 0);
    struct gr_arena *arena = &node->scratch;
    const struct gr_request *request = d->request;
    enum gr_canary canary = node->config.canary;
    bool adds = request->verb == GR_VERB_INSERT || request->verb == GR_VERB_EXPIRE;
    bool last = !adds && names->type != GR_TYPE_END && names->count == d->read.value.count;
    struct gr_record first =
        last && GR_RULE(node, END_STAYS) // edit-2
            ? gr_change_clear(arena, d->seen, origin->time)
            : gr_change_begin(arena, d->seen, &d->read.value, origin->time, canary);
    struct gr_record removes = gr_change_remove(arena, d->seen, names, canary);
    struct gr_sibling like = {.origin = *origin, .expires = request->expires};
    struct gr_record inserts =
        adds ? gr_change_insert(arena, names, request->values, &like) : GR_RECORD_NOTHING;
    removes = gr_record_merge(arena, &first, &removes);
    d->delta = gr_change_sign(arena, &removes, &inserts, &d->dot);
}

enum gr_err gr_edit(struct gr_node *node, struct gr_decision *d, const struct gr_origin *origin)
{
    const struct gr_request *request = d->request;
    const struct gr_result *read = &d->read;
    struct gr_result *result = &d->result;
    if (request->verb == GR_VERB_EXPIRE || request->verb == GR_VERB_PERSIST) {
        static const struct gr_bytes none;
        struct gr_scope end = {.type = GR_TYPE_END, .name = &none, .count = 1}; // value-2
        replace(node, d, &end, origin);
        return GR_OK;
    }
    if (read->value.type != GR_TYPE_NONE && read->value.type != request->scope.type)
        return GR_ERR_WRONG_TYPE;
    struct found found = find(node, read, &request->scope);
    if (request->verb == GR_VERB_POP)
        found.names = pick(node, read, request->limit, result);
    if (request->verb != GR_VERB_INSERT) {
        result->integer = found.names.count;
        if (found.names.count > 0)
            replace(node, d, &found.names, origin);
        return GR_OK;
    }
    result->integer = request->scope.count - found.names.count;
    bool known = result->integer == 0 && request->values == NULL;
    if ((request->nx && found.names.count > 0) || (known && !GR_RULE(node, REMOVE_WINS))) // edit-1
        return GR_OK;
    enum gr_err err = check_limits(node, request, read, &found);
    if (err == GR_OK)
        replace(node, d, &request->scope, origin);
    return err;
}
