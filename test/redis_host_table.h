// The state of the host in redis_host.h, and what requests do to its table of keys.
#ifndef GR_TEST_REDIS_HOST_TABLE_H
#define GR_TEST_REDIS_HOST_TABLE_H

#include <stdio.h>
#include <string.h>

#include "core/moves.h"
#include "redis/redis.h"
#include "test/hooks.h"

#ifndef HOST_KEYS_MAX
#define HOST_KEYS_MAX 4096
#endif
#ifndef HOST_ASKED_MAX
#define HOST_ASKED_MAX 16384
#endif

// One key of the table.
struct host_entry {
    char key[64], value[256];
    size_t key_size, value_size;
    int64_t expires;
    uint64_t counter;
    bool used, has_metadata;
};

// One request that is not answered yet; its bytes are in `arena`.
struct host_asked {
    struct gr_request request;
    struct gr_arena arena;
};

struct host {
    struct gr_redis *session;
    struct gr_ring ring;
    struct gr_redis_shared shared;
    bool refuses; // conditions
    struct gr_token_key token;
    struct gr_wall wall;
    bool loading, at_once, demo, peer_down;
    struct gr_span timer;
    uint64_t counter;
    struct host_asked *asked;
    uint32_t asked_first, asked_count; // asked[asked_first .. asked_count - 1]
    struct host_entry *entry;
    char linked[128];
    bool owes;
    const struct gr_node *node; // for GR.REPAIR; NULL: there is none
    struct gr_repair_ask repaired;
    bool slow, hashing; // passwords are hashed by host_hashed; one waits for that
    struct gr_digest hash;
    uint32_t killed, woken, broadcasts, warnings;
    char warning[640]; // the latest
};

static inline struct host_entry *host_find(struct host *host, struct gr_bytes key, bool make)
{
    struct host_entry *unused = NULL;
    for (size_t i = 0; i < HOST_KEYS_MAX; i++) {
        struct host_entry *entry = &host->entry[i];
        if (!entry->used) {
            unused = unused == NULL ? entry : unused;
            if (!make)
                continue;
            break;
        }
        if (gr_bytes_equal(gr_bytes(entry->key, entry->key_size), key))
            return entry;
    }
    if (!make || unused == NULL || key.size > sizeof unused->key)
        return NULL;
    *unused = (struct host_entry){.used = true, .key_size = key.size};
    memcpy(unused->key, key.data, key.size);
    return unused;
}

static inline void host_store(
    struct host *host, struct gr_bytes key, struct gr_bytes value, int64_t expires)
{
    struct host_entry *entry = host_find(host, key, true);
    if (entry == NULL)
        return;
    entry->value_size = GR_MIN(value.size, sizeof entry->value);
    gr_assert(value.data != NULL || entry->value_size == 0);
    if (entry->value_size > 0)
        memcpy(entry->value, value.data, entry->value_size);
    entry->expires = expires;
    entry->counter = ++host->counter;
    entry->has_metadata = false;
}

// A value that the table has cut loses its metadata.
static inline void host_store_value(
    struct host *host, const struct gr_request *request, int64_t expires)
{
    host_store(host, request->key.key, request->value, expires);
    struct host_entry *entry = host_find(host, request->key.key, false);
    if (entry != NULL)
        entry->has_metadata = request->has_metadata && entry->value_size == request->value.size;
}

static inline struct gr_actor host_actor(void)
{
    return (struct gr_actor){0xabc, (uint64_t)7 << 32 | 0x1234};
}

static inline void host_add(struct host *host, const struct gr_request *request, bool there,
    int64_t expires, struct gr_result *result, struct gr_arena *arena)
{
    char sum[GR_NUMBER_TEXT_BYTES];
    gr_number number = 0;
    bool whole = request->add == GR_ADD_WHOLE;
    bool reads = !there || (whole ? gr_number_read_whole(result->old_value, &number)
                                  : gr_number_read(result->old_value, &number));
    number += request->amount;
    if (!reads || !gr_number_fits(number, whole)) {
        result->outcome = GR_REJECTED;
        result->err = reads ? GR_ERR_OVERFLOW : whole ? GR_ERR_NO_INTEGER : GR_ERR_NO_FLOAT;
        return;
    }
    result->old_value = gr_arena_copy(arena, gr_bytes(sum, gr_number_print(number, sum)));
    result->integer = (int64_t)(number / GR_NUMBER_ONE);
    result->written = true;
    host_store(host, request->key.key, result->old_value, expires);
}

static inline bool host_meets(const struct gr_request *request, int64_t before)
{
    if (request->condition == GR_EXPIRE_NX || request->condition == GR_EXPIRE_XX)
        return (before == 0) == (request->condition == GR_EXPIRE_NX);
    if (request->condition == GR_EXPIRE_GT)
        return before != 0 && request->expires.ms > before;
    if (request->condition == GR_EXPIRE_LT)
        return before == 0 || request->expires.ms < before;
    return request->condition != GR_EXPIRE_XX_LT || request->expires.ms < before;
}

// What a plain command does to the entry, which may be NULL.
static inline void host_update(struct host *host, const struct gr_request *request,
    struct host_entry *entry, struct gr_result *result, struct gr_arena *arena)
{
    bool there = entry != NULL;
    result->existed = there;
    if (there)
        result->old_value = gr_arena_copy(arena, gr_bytes(entry->value, entry->value_size));
    int64_t before = there ? entry->expires : 0;
    struct gr_bytes key = request->key.key;
    bool meets = there && host_meets(request, before);
    switch (request->verb) {
    case GR_VERB_SET:
        result->written = there ? !request->nx : !request->xx;
        if (result->written)
            host_store_value(
                host, request, request->keep_ttl && there ? before : request->expires.ms);
        break;
    case GR_VERB_DELETE:
    case GR_VERB_GETDEL:
        result->integer = result->written = there;
        if (there)
            entry->used = false;
        break;
    case GR_VERB_APPEND: {
        struct gr_writer joined;
        gr_writer_init(&joined, 1 << 24);
        gr_write_bytes(&joined, result->old_value);
        gr_write_bytes(&joined, request->value);
        host_store(host, key, gr_writer_bytes(&joined), before);
        result->integer = (int64_t)joined.size;
        result->written = true;
        gr_writer_deinit(&joined);
        break;
    }
    case GR_VERB_EXPIRE:
        if (meets)
            entry->expires = request->expires.ms;
        result->integer = result->written = meets;
        break;
    case GR_VERB_PERSIST:
        result->integer = result->written = before != 0;
        if (there)
            entry->expires = 0;
        break;
    case GR_VERB_ADD:
        result->once = (struct gr_dot){host_actor(), 1};
        host_add(host, request, there, before, result, arena);
        break;
    case GR_VERB_INSERT: // the table has strings only; test/trio.c has all
    case GR_VERB_REMOVE:
    case GR_VERB_POP:
    case GR_VERB_PURGE:
    case GR_VERB_RESTORE:
    case GR_VERB_PATCH:
        result->outcome = GR_REJECTED;
        result->err = GR_ERR_WRONG_TYPE;
        break;
    case GR_VERB_MARK:
        result->integer = there ? (int64_t)entry->counter + before : 0;
        break;
    case GR_VERB_LOCK:
    case GR_VERB_AWAIT:
    case GR_VERB_RAISE:
    case GR_VERB_LOAD:
        break;
    case GR_VERB_GETEX:
        result->written = there;
        if (there)
            entry->expires = request->persist ? 0 : request->expires.ms;
        break;
    }
}

static inline void host_scan(struct host *host, const struct gr_request *request,
    struct gr_result *result, struct gr_arena *arena)
{
    struct gr_key *key = gr_arena_array(arena, struct gr_key, HOST_KEYS_MAX);
    result->key = key;
    result->cursor = GR_CURSOR_END;
    result->dump = gr_arena_new(arena, struct gr_dump); // a dump finds nothing
    static const int64_t moved_ms[GR_MEMBERS_MAX];
    static const struct gr_moves_view no_moves = {.moved_ms = moved_ms};
    if (request->op == GR_OP_MOVES)
        result->moves = &no_moves;
    for (size_t i = request->cursor; i < HOST_KEYS_MAX; i++) {
        if (result->key_count >= request->limit) {
            result->cursor = i;
            break;
        }
        const struct host_entry *entry = &host->entry[i];
        if (entry->used && !gr_type_is_collection(request->scope.type))
            key[result->key_count++] =
                gr_key_make(gr_bytes_text("default"), gr_bytes(entry->key, entry->key_size));
    }
}

#endif
