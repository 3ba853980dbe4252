// Redis commands on a single hash or set, and those that sorted sets and lists have in common with them.
//
// The core treats all types as collections of named elements, with or without values
// (core/command/edit.c). A command requests the elements that it names, no elements if it only
// counts them, a section, or all elements. Whole hashes and sets are returned sorted by name.
//
// Source: redis.io/commands, groups "hash" and "set". Error texts and the order of checks match
// redis-server 7.0.
//
//   redis_elements-1  The cursor of HSCAN, SSCAN and ZSCAN is the place at which the next page begins
//       (section-3). A small key is one page, as in Redis.
//
// Owns nothing: see redis.c.
#include <stdlib.h>
#include <string.h>

#include "redis/data/redis_collect.h"
#include "redis/data/redis_score.h"

enum { BULK_BYTES = 8, SCORE_BYTES = 32, PAGE_DEFAULT = 10 };
enum { NAMES = GR_REDIS_NAMES, VALUES = GR_REDIS_VALUES, BOTH = NAMES | VALUES };

static bool is_hash(const struct gr_redis_command *cmd)
{
    return cmd->spec->flags & GR_REDIS_HASH;
}

// What the command's type shows of an element beside its name.
static unsigned beside_name(const struct gr_redis_command *cmd)
{
    return is_hash(cmd) ? VALUES : cmd->spec->flags & GR_REDIS_ZSET ? GR_REDIS_SCORES : 0;
}

bool gr_redis_items_fit(struct gr_redis *session, struct gr_redis_command *cmd,
    const struct gr_item *item, size_t count, unsigned shown)
{
    size_t bytes = shown & GR_REDIS_SCORES ? count * SCORE_BYTES : 0;
    for (size_t i = 0; i < count; i++)
        bytes += BULK_BYTES + (shown & NAMES ? item[i].name.size : 0) +
                 (shown & VALUES ? item[i].value.size : 0);
    return gr_redis_room(session, cmd, bytes);
}

void gr_redis_write_items(
    const struct gr_resp *resp, const struct gr_item *item, size_t count, unsigned shown)
{
    for (size_t i = 0; i < count; i++) {
        const struct gr_item *at = &item[shown & GR_REDIS_FLIPPED ? count - 1 - i : i];
        if (shown & GR_REDIS_PAIRS)
            gr_resp_array(resp, 2);
        if (shown & NAMES)
            gr_resp_bulk(resp, at->name);
        if (shown & VALUES)
            gr_resp_bulk(resp, at->value);
        if (shown & GR_REDIS_SCORES)
            gr_resp_double(resp, gr_rank_score(at->rank));
    }
}

void gr_redis_reply_items(struct gr_redis *session, struct gr_redis_command *cmd,
    const struct gr_item *item, size_t count, unsigned shown)
{
    if (!gr_redis_items_fit(session, cmd, item, count, shown))
        return;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    bool is_flat =
        (shown & NAMES) && (shown & (VALUES | GR_REDIS_SCORES)) && !(shown & GR_REDIS_PAIRS);
    gr_resp_array(&resp, is_flat ? 2 * count : count);
    gr_redis_write_items(&resp, item, count, shown);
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
    else if (!gr_redis_defers(cmd) && gr_redis_names(cmd, cmd->arg_count, 1 + is_hash(cmd)) &&
             gr_redis_key(cmd))
        gr_redis_split(cmd);
}

// HDEL, SREM, ZREM
GR_REDIS_PREPARE(remove)
{
    (void)session;
    cmd->ask.op = GR_OP_UPDATE;
    cmd->ask.verb = GR_VERB_REMOVE;
    if (!gr_redis_defers(cmd) && gr_redis_names(cmd, cmd->arg_count, 1) && gr_redis_key(cmd))
        gr_redis_split(cmd);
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

const struct gr_item *gr_redis_find_item(
    const struct gr_result *result, const struct gr_bytes *name)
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
        const struct gr_item *item = gr_redis_find_item(result, &cmd->arg[i]);
        bytes += item == NULL ? 0 : item->value.size;
    }
    if (!gr_redis_typed(cmd, result) || !gr_redis_room(session, cmd, bytes))
        return;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (cmd->spec->arity < 0)
        gr_resp_array(&resp, cmd->arg_count - 2);
    for (uint32_t i = 2; i < cmd->arg_count; i++) {
        const struct gr_item *item = gr_redis_find_item(result, &cmd->arg[i]);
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
        gr_resp_integer(&resp, gr_redis_find_item(result, &cmd->arg[i]) != NULL);
}

GR_REDIS_TAKE(hstrlen)
{
    (void)index;
    const struct gr_item *item = gr_redis_find_item(result, &cmd->arg[2]);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (gr_redis_typed(cmd, result))
        gr_resp_integer(&resp, item == NULL ? 0 : (int64_t)item->value.size);
}

// HLEN, SCARD, ZCARD, LLEN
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
    const char *name = cmd->spec->name;
    unsigned shown = strcmp(name, "hgetall") == 0 ? BOTH
                     : strcmp(name, "hvals") == 0 ? VALUES
                                                  : NAMES;
    if (!gr_redis_typed(cmd, result) ||
        (result = gr_redis_collect(session, cmd, index, result)) == NULL ||
        !gr_redis_items_fit(session, cmd, result->item, result->item_count, shown))
        return;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (shown == BOTH)
        gr_resp_map(&resp, result->item_count);
    else if (is_hash(cmd))
        gr_resp_array(&resp, result->item_count);
    else
        gr_resp_set(&resp, result->item_count);
    gr_redis_write_items(&resp, result->item, result->item_count, shown);
}

// ---- HSCAN, SSCAN, ZSCAN ---------------------------------------------------------------------

struct scan {
    uint32_t pattern;  // its position among the words, or 0
    const char *error; // of the options; it counts only if the key exists
};

static struct scan *scan_of(struct gr_redis_command *cmd)
{
    return GR_REDIS_STATE(cmd, struct scan);
}

// The error of the options, or NULL.
static const char *read_scan_options(struct gr_redis_command *cmd, int64_t *ret_count)
{
    *ret_count = PAGE_DEFAULT;
    for (uint32_t i = 3; i < cmd->arg_count; i += 2) {
        bool last = i + 1 == cmd->arg_count;
        if (!last && gr_redis_is(cmd->arg[i], "match"))
            scan_of(cmd)->pattern = i + 1;
        else if (!last && gr_redis_is(cmd->arg[i], "count") &&
                 !gr_decimal_read(cmd->arg[i + 1], ret_count))
            return "ERR value is not an integer or out of range";
        else if (last || !gr_redis_is(cmd->arg[i], "count") || *ret_count < 1)
            return "ERR syntax error";
    }
    return NULL;
}

// Redis looks at the options only if the key is there.
GR_REDIS_PREPARE(matching)
{
    (void)session;
    int64_t cursor, count;
    if (!gr_decimal_read(cmd->arg[2], &cursor)) {
        gr_redis_fail(cmd, "ERR invalid cursor");
        return;
    }
    const char *error = read_scan_options(cmd, &count);
    scan_of(cmd)->error = error;
    struct gr_section section = gr_section_all(GR_ORDER_PLACE);
    section.from.rank = (uint64_t)cursor % GR_PLACES; // redis_elements-1
    section.limit = error != NULL ? 1 : (uint32_t)GR_MIN(count, (int64_t)GR_BATCH_ELEMENTS);
    (void)gr_redis_ask_section(cmd, &section);
}

static int item_compare(const void *a, const void *b)
{
    return name_compare(&((const struct gr_item *)a)->name, b);
}

GR_REDIS_TAKE(matching)
{
    (void)index;
    if (gr_redis_typed(cmd, result) && scan_of(cmd)->error != NULL &&
        result->value.type != GR_TYPE_NONE)
        gr_redis_fail(cmd, "%s", scan_of(cmd)->error);
    struct gr_item *item = gr_arena_array(&cmd->page, struct gr_item, result->item_count);
    size_t count = 0;
    for (uint32_t i = 0; i < result->item_count && !cmd->failed; i++)
        if (scan_of(cmd)->pattern == 0 ||
            gr_glob(cmd->arg[scan_of(cmd)->pattern], result->item[i].name, false))
            item[count++] = result->item[i];
    unsigned shown = NAMES | beside_name(cmd);
    if (cmd->failed || !gr_redis_items_fit(session, cmd, item, count, shown))
        return;
    if (count > 1)
        qsort(item, count, sizeof *item, item_compare);
    char digits[GR_DECIMAL_BYTES];
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_array(&resp, 2);
    gr_resp_bulk(&resp,
        gr_bytes(digits,
            gr_decimal(result->more == NULL ? 0 : (int64_t)result->more->from.rank, digits)));
    gr_resp_array(&resp, shown == NAMES ? count : 2 * count);
    resp.resp3 = false; // a score is a string here
    gr_redis_write_items(&resp, item, count, shown);
}
