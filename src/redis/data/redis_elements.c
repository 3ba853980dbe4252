// Redis commands on a single hash or set.
//
// The core treats both types as collections of named elements, with or without values
// (core/request/edit.c). A command requests the elements that it names, no elements if it only
// counts them, or all elements. Fields and members are returned sorted by name.
//
// Source: redis.io/commands, groups "hash" and "set". Error texts and the order of checks match
// redis-server 7.0.
//
//   redis_elements-1  HSCAN and SSCAN return all elements in one page, as Redis does for small
//       keys, because each further page would read the whole key again.
//
// Owns nothing: see redis.c. Limits: ANY_MAX random elements when repeats are allowed.
#include <stdlib.h>
#include <string.h>

#include "redis/redis_inside.h"

enum { ANY_MAX = 1000000, BULK_BYTES = 8 };
enum shown { NAMES = 1, VALUES = 2, BOTH = NAMES | VALUES };

static bool is_hash(const struct gr_redis_command *cmd)
{
    return cmd->spec->flags & GR_REDIS_HASH;
}

// False: failed.
static bool has_room(struct gr_redis *session, struct gr_redis_command *cmd,
    const struct gr_item *item, size_t count, enum shown shown)
{
    size_t bytes = 0;
    for (size_t i = 0; i < count; i++)
        bytes += BULK_BYTES + (shown & NAMES ? item[i].name.size : 0) +
                 (shown & VALUES ? item[i].value.size : 0);
    return gr_redis_room(session, cmd, bytes);
}

static void reply_items(
    const struct gr_resp *resp, const struct gr_item *item, size_t count, enum shown shown)
{
    for (size_t i = 0; i < count; i++) {
        if (shown & NAMES)
            gr_resp_bulk(resp, item[i].name);
        if (shown & VALUES)
            gr_resp_bulk(resp, item[i].value);
    }
}

// ---- writing ---------------------------------------------------------------------------------

// HSET, HMSET, HSETNX, SADD
GR_REDIS_PREPARE(insert)
{
    (void)session;
    cmd->ask.op = GR_OP_UPDATE;
    cmd->ask.verb = GR_VERB_INSERT;
    cmd->ask.nx = cmd->spec->arity > 0;
    if (is_hash(cmd) && cmd->arg_count % 2 != 0)
        gr_redis_fail_arity(cmd);
    else
        (void)(gr_redis_names(cmd, cmd->arg_count, 1 + is_hash(cmd)) && gr_redis_key(cmd));
}

// HDEL, SREM
GR_REDIS_PREPARE(remove)
{
    (void)session;
    cmd->ask.op = GR_OP_UPDATE;
    cmd->ask.verb = GR_VERB_REMOVE;
    (void)(gr_redis_names(cmd, cmd->arg_count, 1) && gr_redis_key(cmd));
}

GR_REDIS_PREPARE(spop)
{
    (void)session;
    int64_t count = 1;
    if (cmd->arg_count > 3)
        gr_redis_fail_syntax(cmd);
    else if (cmd->arg_count == 3 && (!gr_decimal_read(cmd->arg[2], &count) || count < 0))
        gr_redis_fail(cmd, "ERR value is out of range, must be positive");
    else
        (void)gr_redis_key(cmd);
    cmd->ask.op = GR_OP_UPDATE;
    cmd->ask.verb = GR_VERB_POP;
    cmd->ask.scope.type = GR_TYPE_SET;
    cmd->ask.limit = (uint32_t)GR_MIN(count, (int64_t)UINT32_MAX);
}

GR_REDIS_TAKE(spop)
{
    (void)index;
    if (!has_room(session, cmd, result->item, result->item_count, NAMES))
        return;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (cmd->arg_count == 3)
        gr_resp_set(&resp, result->item_count);
    else if (result->item_count == 0)
        gr_resp_null(&resp);
    reply_items(&resp, result->item, result->item_count, NAMES);
}

// ---- by name ---------------------------------------------------------------------------------

GR_REDIS_PREPARE(named)
{
    (void)session;
    gr_redis_keep_words(cmd);
    cmd->ask.op = GR_OP_GET;
    (void)(gr_redis_names(cmd, cmd->arg_count, 1) && gr_redis_key(cmd));
}

static int name_compare(const void *name, const void *item)
{
    return gr_bytes_compare(*(const struct gr_bytes *)name, ((const struct gr_item *)item)->name);
}

static const struct gr_item *find(const struct gr_result *result, const struct gr_bytes *name)
{
    if (result->item_count == 0)
        return NULL;
    return bsearch(name, result->item, result->item_count, sizeof *result->item, name_compare);
}

// HGET, HMGET
GR_REDIS_TAKE(fields)
{
    (void)index;
    size_t bytes = 0;
    for (uint32_t i = 2; i < cmd->arg_count; i++) {
        const struct gr_item *item = find(result, &cmd->arg[i]);
        bytes += item == NULL ? 0 : item->value.size;
    }
    if (!gr_redis_typed(cmd, result) || !gr_redis_room(session, cmd, bytes))
        return;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (cmd->spec->arity < 0)
        gr_resp_array(&resp, cmd->arg_count - 2);
    for (uint32_t i = 2; i < cmd->arg_count; i++) {
        const struct gr_item *item = find(result, &cmd->arg[i]);
        if (item == NULL)
            gr_resp_null(&resp);
        else
            gr_resp_bulk(&resp, item->value);
    }
}

// HEXISTS, SISMEMBER, SMISMEMBER
GR_REDIS_TAKE(there)
{
    (void)index;
    if (!gr_redis_typed(cmd, result))
        return;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (cmd->spec->arity < 0)
        gr_resp_array(&resp, cmd->arg_count - 2);
    for (uint32_t i = 2; i < cmd->arg_count; i++)
        gr_resp_integer(&resp, find(result, &cmd->arg[i]) != NULL);
}

GR_REDIS_TAKE(hstrlen)
{
    (void)index;
    const struct gr_item *item = find(result, &cmd->arg[2]);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (gr_redis_typed(cmd, result))
        gr_resp_integer(&resp, item == NULL ? 0 : (int64_t)item->value.size);
}

// HLEN, SCARD
GR_REDIS_TAKE(count)
{
    (void)index;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (gr_redis_typed(cmd, result))
        gr_resp_integer(&resp, result->value.count);
}

// ---- all -------------------------------------------------------------------------------------

GR_REDIS_PREPARE(whole)
{
    (void)session;
    cmd->ask.op = GR_OP_GET;
    cmd->ask.scope = GR_SCOPE_ALL;
    (void)gr_redis_key(cmd);
}

// HGETALL, HKEYS, HVALS, SMEMBERS
GR_REDIS_TAKE(whole)
{
    (void)index;
    const char *name = cmd->spec->name;
    enum shown shown = strcmp(name, "hgetall") == 0 ? BOTH
                       : strcmp(name, "hvals") == 0 ? VALUES
                                                    : NAMES;
    if (!gr_redis_typed(cmd, result) ||
        !has_room(session, cmd, result->item, result->item_count, shown))
        return;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (shown == BOTH)
        gr_resp_map(&resp, result->item_count);
    else if (is_hash(cmd))
        gr_resp_array(&resp, result->item_count);
    else
        gr_resp_set(&resp, result->item_count);
    reply_items(&resp, result->item, result->item_count, shown);
}

// HSCAN, SSCAN
GR_REDIS_PREPARE(matching)
{
    int64_t cursor;
    gr_redis_keep_words(cmd);
    if (gr_decimal_read(cmd->arg[2], &cursor))
        gr_redis_prepare_whole(session, cmd);
    else
        gr_redis_fail(cmd, "ERR invalid cursor");
}

// Redis looks at the options only if the key is there.
GR_REDIS_TAKE(matching)
{
    (void)index;
    const struct gr_bytes *pattern = NULL;
    (void)gr_redis_typed(cmd, result);
    for (uint32_t i = 3; i < cmd->arg_count && result->item_count > 0 && !cmd->failed; i += 2) {
        int64_t wanted;
        bool last = i + 1 == cmd->arg_count;
        if (!last && gr_redis_is(cmd->arg[i], "match"))
            pattern = &cmd->arg[i + 1];
        else if (last || !gr_redis_is(cmd->arg[i], "count") ||
                 (gr_redis_integer(cmd, cmd->arg[i + 1], &wanted) && wanted < 1))
            gr_redis_fail_syntax(cmd);
    }
    struct gr_item *item = gr_arena_array(&cmd->page, struct gr_item, result->item_count);
    size_t count = 0;
    for (uint32_t i = 0; i < result->item_count; i++) // redis_elements-1
        if (pattern == NULL || gr_redis_glob(*pattern, result->item[i].name, false))
            item[count++] = result->item[i];
    enum shown shown = is_hash(cmd) ? BOTH : NAMES;
    if (cmd->failed || !has_room(session, cmd, item, count, shown))
        return;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_array(&resp, 2);
    gr_resp_text(&resp, "0");
    gr_resp_array(&resp, count * (1 + is_hash(cmd)));
    reply_items(&resp, item, count, shown);
}

// HRANDFIELD key [count [WITHVALUES]], SRANDMEMBER key [count]; cmd->sum is the count.
GR_REDIS_PREPARE(any)
{
    cmd->sum = 1;
    bool values = is_hash(cmd) && cmd->arg_count == 4 && gr_redis_is(cmd->arg[3], "withvalues");
    if (cmd->arg_count > 2 && (is_hash(cmd) || cmd->arg_count == 3) &&
        !gr_redis_integer(cmd, cmd->arg[2], &cmd->sum))
        return;
    if (cmd->arg_count > 3 && !values)
        gr_redis_fail_syntax(cmd);
    else if (cmd->sum < -ANY_MAX)
        gr_redis_fail(cmd,
            "ERR value is out of range: a negative count can return at most %d elements", ANY_MAX);
    else
        gr_redis_prepare_whole(session, cmd);
}

GR_REDIS_TAKE(any)
{
    (void)index;
    if (!gr_redis_typed(cmd, result))
        return;
    size_t all = result->item_count;
    size_t count = all == 0 ? 0 : cmd->sum < 0 ? (size_t)-cmd->sum : GR_MIN((size_t)cmd->sum, all);
    struct gr_item *item = gr_arena_array(&cmd->page, struct gr_item, count);
    for (size_t i = 0, at = 0; at < count; i++) {
        if (cmd->sum < 0)
            item[at++] = result->item[gr_random_below(&session->random, all)];
        else if (gr_random_below(&session->random, all - i) < count - at)
            item[at++] = result->item[i];
    }
    enum shown shown = cmd->arg_count == 4 ? BOTH : NAMES;
    if (has_room(session, cmd, item, count, shown)) {
        struct gr_resp resp = gr_redis_reply(session, cmd);
        bool pairs = shown == BOTH && session->resp3;
        if (cmd->arg_count > 2)
            gr_resp_array(&resp, shown == BOTH && !pairs ? 2 * count : count);
        else if (count == 0)
            gr_resp_null(&resp);
        for (size_t i = 0; i < count; i++) {
            if (pairs)
                gr_resp_array(&resp, 2);
            reply_items(&resp, &item[i], 1, shown);
        }
    }
    gr_arena_deinit(&cmd->page);
}
