// Copies of requests that must wait, either in the host's queue or for a preliminary read.
//
// Owns: nothing. Copies live in the caller's arena.
#include "core/data/wide_write.h"
#include "core/message.h"

static const struct gr_origin *copy_origins(
    struct gr_arena *arena, const struct gr_restore *restore)
{
    struct gr_origin *origin = gr_arena_array(arena, struct gr_origin, restore->count);
    memcpy(origin, restore->origin, restore->count * sizeof *origin);
    return origin;
}

static const struct gr_declaration *copy_declaration(
    struct gr_arena *arena, const struct gr_declaration *declared)
{
    struct gr_declaration *copy = gr_arena_array(arena, struct gr_declaration, 1);
    struct gr_declared_key *key = gr_arena_array(arena, struct gr_declared_key, declared->count);
    for (uint32_t i = 0; i < declared->count; i++)
        key[i] = (struct gr_declared_key){gr_key_copy(arena, &declared->key[i].key),
            gr_scope_copy(arena, &declared->key[i].scope), declared->key[i].ignores_string};
    *copy = *declared;
    copy->key = key;
    return copy;
}

// Replaces all that the request borrows by copies.
static void copy_contents(struct gr_arena *arena, struct gr_request *request)
{
    request->key = gr_key_copy(arena, &request->key);
    request->value = gr_arena_copy(arena, request->value);
    request->context = gr_context_copy(arena, &request->context);
    request->scope = gr_scope_copy(arena, &request->scope);
    if (request->verb == GR_VERB_RESTORE)
        request->restore.origin = copy_origins(arena, &request->restore);
    if (request->transaction.declared != NULL)
        request->transaction.declared = copy_declaration(arena, request->transaction.declared);
    if (request->values == NULL)
        return;
    struct gr_bytes *values = gr_arena_array(arena, struct gr_bytes, request->scope.count);
    for (uint32_t i = 0; i < request->scope.count; i++)
        values[i] = gr_arena_copy(arena, request->values[i]);
    request->values = values;
}

struct gr_request gr_request_copy(struct gr_arena *arena, const struct gr_request *request)
{
    struct gr_request copy = *request;
    copy_contents(arena, &copy);
    return copy;
}

void gr_command_copy(
    struct gr_arena *arena, const struct gr_command *command, struct gr_command *ret)
{
    *ret = *command;
    copy_contents(arena, &ret->request);
    if (command->kind == GR_COMMAND_COMMIT)
        ret->draft = gr_record_copy(arena, &command->draft, false);
    ret->replica = NULL;
    if (command->commit == NULL)
        return;
    struct gr_commit *commit = gr_arena_new(arena, struct gr_commit);
    *commit = gr_commit_copy(arena, command->commit);
    ret->commit = commit;
}

size_t gr_command_copy_bytes(const struct gr_command *command)
{
    const struct gr_key *key = &command->request.key;
    return gr_command_bytes(command) + key->key.size + key->bucket.size + 4 * GR_ARENA_ALIGN;
}

size_t gr_command_bytes(const struct gr_command *command)
{
    return gr_request_bytes(&command->request) + gr_record_copy_bytes(&command->draft);
}

struct gr_scope gr_request_scope(const struct gr_request *request)
{
    enum gr_verb verb = request->verb;
    bool replaces = verb == GR_VERB_SET || verb == GR_VERB_DELETE;
    if (verb != GR_VERB_RESTORE)
        return request->op == GR_OP_UPDATE && replaces ? GR_SCOPE_ALL : request->scope;
    struct gr_scope scope = request->scope;
    scope.all = scope.count == 0 || !request->restore.continues;
    return scope;
}

size_t gr_request_bytes(const struct gr_request *request)
{
    size_t bytes = request->value.size;
    for (uint32_t i = 0; i < request->scope.count; i++)
        bytes +=
            request->scope.name[i].size + (request->values == NULL ? 0 : request->values[i].size);
    return bytes;
}

struct gr_scope gr_command_scope(const struct gr_command *command)
{
    return command->kind == GR_COMMAND_LOCK ? command->request.scope
                                            : gr_request_scope(&command->request);
}

void gr_result_copy(struct gr_arena *arena, const struct gr_result *result, struct gr_result *ret)
{
    gr_assert(result != ret);
    *ret = *result;
    ret->old_value = gr_arena_copy(arena, result->old_value);
    struct gr_item *item = gr_arena_array(arena, struct gr_item, result->item_count);
    for (uint32_t i = 0; i < result->item_count; i++)
        item[i] = (struct gr_item){gr_arena_copy(arena, result->item[i].name),
            gr_arena_copy(arena, result->item[i].value), result->item[i].rank};
    ret->item = item;
    if (result->more != NULL)
        ret->more = gr_section_copy(arena, result->more);
}
