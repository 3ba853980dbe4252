// Intersection, union and difference of sets: SINTER, SINTERCARD, SUNION, SDIFF and their STORE forms.
//
// The sets are on different nodes. Each is read separately, and the result is computed here.
//
// Source: redis.io/commands, group "set". Error texts and the order of checks match redis-server
// 7.0.
//
// Owns: a copy of each set, in the command's page arena. Limits: the connection's limit on buffered
// results (redis-6).
#include <string.h>

#include "redis/data/redis_collect.h"

// Sorted.
struct gr_redis_members {
    struct gr_bytes *name;
    size_t count;
};

// Which members of two sets stay.
enum { OF_FIRST = 1, OF_SECOND = 2, OF_BOTH = 4, OF_ANY = 7 };

struct sets {
    struct gr_redis_members *members; // of call i
    uint32_t bytes;
    int64_t limit; // of SINTERCARD
};

static struct sets *sets_of(struct gr_redis_command *cmd)
{
    return GR_REDIS_STATE(cmd, struct sets);
}

static void ask_sets(struct gr_redis_command *cmd, uint32_t first, uint32_t end)
{
    cmd->ask.op = GR_OP_GET;
    cmd->ask.scope = GR_SCOPE_ALL;
    if (gr_redis_keys(cmd, first, end, 1, false))
        sets_of(cmd)->members = gr_arena_array(&cmd->arena, struct gr_redis_members, cmd->total);
}

// SINTER, SUNION, SDIFF
GR_REDIS_PREPARE(sets)
{
    (void)session;
    ask_sets(cmd, 1, cmd->arg_count);
}

// SINTERSTORE, SUNIONSTORE, SDIFFSTORE. The destination follows the sources in cmd->key.
GR_REDIS_PREPARE(store)
{
    (void)session;
    gr_redis_keep_words(cmd);
    ask_sets(cmd, 1, cmd->arg_count);
    if (cmd->failed)
        return;
    struct gr_key destination = cmd->key[0];
    memmove(cmd->key, cmd->key + 1, --cmd->total * sizeof *cmd->key);
    cmd->key[cmd->total] = destination;
}

// SINTERCARD numkeys key... [LIMIT n]
GR_REDIS_PREPARE(sintercard)
{
    (void)session;
    int64_t keys;
    if (!gr_decimal_read(cmd->arg[1], &keys) || keys < 1) {
        gr_redis_fail(cmd, "ERR numkeys should be greater than 0");
        return;
    }
    if (keys > cmd->arg_count - 2) {
        gr_redis_fail(cmd, "ERR Number of keys can't be greater than number of args");
        return;
    }
    uint32_t end = 2 + (uint32_t)keys;
    for (uint32_t i = end; i < cmd->arg_count && !cmd->failed; i += 2) {
        if (i + 1 == cmd->arg_count || !gr_redis_is(cmd->arg[i], "limit"))
            gr_redis_fail_syntax(cmd);
        else if (!gr_decimal_read(cmd->arg[i + 1], &sets_of(cmd)->limit) || sets_of(cmd)->limit < 0)
            gr_redis_fail(cmd, "ERR LIMIT can't be negative");
    }
    if (!cmd->failed)
        ask_sets(cmd, 2, end);
}

GR_REDIS_TAKE(sets)
{
    if (result->op != GR_OP_GET || !gr_redis_typed(cmd, result))
        return;
    const struct gr_result *step = result;
    if ((result = gr_redis_collect(session, cmd, index, step)) == NULL)
        return;
    struct gr_bytes *name = gr_arena_array(&cmd->page, struct gr_bytes, result->item_count);
    size_t bytes = result->item_count * sizeof *name;
    for (uint32_t i = 0; i < result->item_count; i++)
        bytes += result->item[i].name.size;
    for (uint32_t i = 0; i < result->item_count; i++)
        name[i] =
            result != step ? result->item[i].name : gr_arena_copy(&cmd->page, result->item[i].name);
    sets_of(cmd)->members[index] = (struct gr_redis_members){name, result->item_count};
    gr_redis_gather(session, cmd, cmd->page.bytes - cmd->gathered);
    cmd->answer_bytes = 0; // all that is kept so far is judged each time
    (void)gr_redis_room(session, cmd, sets_of(cmd)->bytes += (uint32_t)bytes);
}

static struct gr_redis_members combine(
    struct gr_arena *arena, struct gr_redis_members a, struct gr_redis_members b, unsigned stay)
{
    struct gr_redis_members both = {.name = a.name}; // in place, unless it grows
    if (stay & OF_SECOND)
        both.name = gr_arena_array(arena, struct gr_bytes, a.count + b.count);
    for (size_t i = 0, k = 0; i < a.count || k < b.count;) {
        int order = i == a.count ? 1 : k == b.count ? -1 : gr_bytes_compare(a.name[i], b.name[k]);
        if (stay & (order < 0 ? OF_FIRST : order > 0 ? OF_SECOND : OF_BOTH))
            both.name[both.count++] = order > 0 ? b.name[k] : a.name[i];
        i += order <= 0;
        k += order >= 0;
    }
    return both;
}

// Two by two, so that many small sets are not each held against one large one.
static struct gr_redis_members combine_all(
    struct gr_arena *arena, struct gr_redis_members *set, uint32_t count, unsigned stay)
{
    for (uint32_t step = 1; step < count; step *= 2)
        for (uint32_t i = 0; i + step < count; i += 2 * step)
            set[i] = combine(arena, set[i], set[i + step], stay);
    return count == 0 ? (struct gr_redis_members){0} : set[0];
}

GR_REDIS_CLOSE(sets)
{
    if (cmd->ask.op != GR_OP_GET) // redis_move.c has taken over the state
        return gr_redis_store_set(session, cmd, NULL, NULL, 0);
    bool less = strncmp(cmd->spec->name, "sdiff", 5) == 0;
    bool any = strncmp(cmd->spec->name, "sunion", 6) == 0;
    struct gr_redis_members all = combine_all(&cmd->page, sets_of(cmd)->members + less,
        cmd->total - less, less || any ? OF_ANY : OF_BOTH);
    if (less)
        all = combine(&cmd->page, sets_of(cmd)->members[0], all, OF_FIRST);
    if (cmd->writes)
        return gr_redis_store_set(session, cmd, &cmd->key[cmd->total], all.name, all.count);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (cmd->spec->counted > 0) {
        gr_resp_integer(&resp, sets_of(cmd)->limit > 0
                                   ? GR_MIN(sets_of(cmd)->limit, (int64_t)all.count)
                                   : (int64_t)all.count);
    } else {
        gr_resp_set(&resp, all.count);
        for (size_t i = 0; i < all.count; i++)
            gr_resp_bulk(&resp, all.name[i]);
    }
    gr_arena_deinit(&cmd->page);
    return true;
}
