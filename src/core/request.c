// Copies of requests that must wait, either in the host's queue or for a preliminary read.
//
// Owns: nothing. Copies live in the caller's arena.
#include "core/request.h"

struct gr_request gr_request_copy(struct gr_arena *arena, const struct gr_request *request)
{
    struct gr_request copy = *request;
    copy.key = gr_key_copy(arena, &request->key);
    copy.value = gr_arena_copy(arena, request->value);
    copy.context = gr_context_copy(arena, &request->context);
    copy.scope = gr_scope_copy(arena, &request->scope);
    if (request->over != NULL) {
        struct gr_record *over = gr_arena_new(arena, struct gr_record);
        *over = gr_record_copy(arena, request->over, false);
        copy.over = over;
    }
    if (request->values == NULL)
        return copy;
    struct gr_bytes *values = gr_arena_array(arena, struct gr_bytes, request->scope.count);
    for (uint32_t i = 0; i < request->scope.count; i++)
        values[i] = gr_arena_copy(arena, request->values[i]);
    copy.values = values;
    return copy;
}

size_t gr_request_bytes(const struct gr_request *request)
{
    size_t bytes = request->value.size;
    for (uint32_t i = 0; i < request->scope.count; i++)
        bytes +=
            request->scope.name[i].size + (request->values == NULL ? 0 : request->values[i].size);
    return bytes;
}
