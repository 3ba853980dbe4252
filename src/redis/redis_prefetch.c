// Locks and reads keys before a script uses them, when the script iterates over a list of keys.
//
// A script waits for each of its calls, and the first use of a key costs a round trip. Cache
// libraries read a list of thousands of keys and then delete them one by one.
//
//   redis_prefetch-1  The list is the script's KEYS, or its latest reply with NAMES_MIN or more
//       strings. The script iterates over it if the keys of its calls end with those strings, in
//       order. The beginning of such a key is taken as a prefix of the following keys.
//   redis_prefetch-2  A batch has at most as many keys as the script has used from the list. A script
//       that leaves its loop early has therefore locked at most twice the keys that it needed.
//   redis_prefetch-3  A key is prefetched only if the user may run the current command on it.
//   redis_prefetch-4  A prefetch changes nothing, and its errors are ignored.
//
// Owns: the list (session->run.prefetch). Limits: REPLY_BYTES_MAX.
#include <string.h>

#include "redis/redis_inside.h"
#include "wire/resp_reply.h"

enum { NAMES_MIN = 16, USED_MIN = 4, BATCH_MAX = 512, REPLY_BYTES_MAX = 4 << 20 };

void gr_redis_prefetch_list(
    struct gr_redis_prefetch *prefetch, const struct gr_bytes *name, uint32_t count)
{
    if (count < NAMES_MIN)
        return;
    gr_arena_deinit(&prefetch->arena);
    *prefetch = (struct gr_redis_prefetch){.count = count};
    prefetch->name = gr_arena_array(&prefetch->arena, struct gr_bytes, count);
    for (uint32_t i = 0; i < count; i++)
        prefetch->name[i] = gr_arena_copy(&prefetch->arena, name[i]);
}

// redis_prefetch-1.
void gr_redis_prefetch_reply(struct gr_redis_prefetch *prefetch, struct gr_bytes reply)
{
    if (reply.size < NAMES_MIN * sizeof "$1\r\nx\r" || reply.size > REPLY_BYTES_MAX ||
        reply.data[0] != '*')
        return;
    struct gr_arena arena = {0};
    struct gr_reply_parser parser;
    const struct gr_reply *list;
    size_t used;
    gr_reply_parser_init(&parser, &arena, REPLY_BYTES_MAX);
    if (gr_reply_parse(&parser, reply, &used, &list) == GR_REPLY_WHOLE) {
        if (list->count == 2) // a cursor and a page
            list = &list->value[1];
        struct gr_bytes *name = gr_arena_array(&arena, struct gr_bytes, list->count);
        for (uint32_t i = 0; i < list->count; i++)
            name[i] = list->value[i].text;
        gr_redis_prefetch_list(prefetch, name, list->count);
    }
    gr_reply_parser_deinit(&parser);
    gr_arena_deinit(&arena);
}

static bool ends_with(struct gr_bytes text, struct gr_bytes end)
{
    return end.size > 0 && text.size >= end.size &&
           memcmp(text.data + text.size - end.size, end.data, end.size) == 0;
}

// Adds the key `prefix` + `name` to the batch, unless `call` could not use it.
static void add_key(struct gr_redis *session, struct gr_redis_command *batch,
    const struct gr_redis_command *call, struct gr_bytes prefix, struct gr_bytes name)
{
    if (name.size == 0 || prefix.size + name.size > GR_KEY_BYTES_MAX)
        return;
    uint8_t *text = gr_arena_array(&batch->arena, uint8_t, prefix.size + name.size);
    memcpy(text, prefix.data, prefix.size);
    memcpy(text + prefix.size, name.data, name.size);
    struct gr_bytes key = gr_bytes(text, prefix.size + name.size), own = call->arg[1];
    call->arg[1] = key;
    bool allowed = gr_redis_script_permission(session, call->arg, call->arg_count) ==
                   GR_SCRIPT_ALLOWED; // redis_prefetch-3
    call->arg[1] = own;
    if (allowed)
        batch->key[batch->total++] = gr_key_make(gr_redis_bucket(batch), key);
}

struct gr_redis_command *gr_redis_prefetch(
    struct gr_redis *session, const struct gr_redis_command *call)
{
    static const struct gr_redis_spec spec = {"eval", 1, 0, .take = gr_redis_take_nothing};
    struct gr_redis_prefetch *list = &session->run.prefetch;
    uint32_t at = list->used;
    if (at == list->count || call->failed || call->key_count != 1 ||
        !gr_bytes_equal(call->key[0].key, call->arg[1]) || !ends_with(call->arg[1], list->name[at]))
        return NULL;
    list->used++;
    if (at < USED_MIN || at < list->fetched)
        return NULL;
    uint32_t count = GR_MIN(GR_MIN(at, list->count - at), (uint32_t)BATCH_MAX);
    list->fetched = at + count; // redis_prefetch-2
    struct gr_redis_command *batch = gr_redis_command_of(session, NULL, 0, false);
    struct gr_scope scope = gr_request_scope(&call->ask);
    batch->spec = &spec;
    batch->database = call->database;
    batch->mute = batch->called = true;
    batch->ask = (struct gr_request){
        .op = GR_OP_UPDATE, .verb = GR_VERB_LOAD, .scope = gr_scope_copy(&batch->arena, &scope)};
    batch->key = gr_arena_array(&batch->arena, struct gr_key, count);
    struct gr_bytes prefix = gr_bytes(call->arg[1].data, call->arg[1].size - list->name[at].size);
    for (uint32_t i = 0; i < count; i++)
        add_key(session, batch, call, prefix, list->name[at + i]);
    gr_assert(batch->total > 0); // the call's own key
    return batch;
}
