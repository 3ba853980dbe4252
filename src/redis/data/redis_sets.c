// Intersection, union and difference of sets: SINTER, SINTERCARD, SUNION, SDIFF and their STORE forms.
//
// Source: redis.io/commands, group "set". Error texts and the order of checks match redis-server
// 7.0.
//
// Owns: the result, in the command's page arena.
#include "redis/data/redis_set_inputs.h"

// Which members of two sets stay.
enum { OF_FIRST = 1, OF_SECOND = 2, OF_BOTH = 4, OF_ANY = 7 };

// SINTER, SUNION, SDIFF
GR_REDIS_PREPARE(sets)
{
    (void)session;
    (void)gr_set_inputs_ask(cmd, 1, cmd->arg_count);
}

// SINTERSTORE, SUNIONSTORE, SDIFFSTORE
GR_REDIS_PREPARE(store)
{
    (void)session;
    (void)gr_set_inputs_ask(cmd, 2, cmd->arg_count);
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
        else if (!gr_decimal_read(cmd->arg[i + 1], &gr_set_inputs_of(cmd)->limit) ||
                 gr_set_inputs_of(cmd)->limit < 0)
            gr_redis_fail(cmd, "ERR LIMIT can't be negative");
    }
    if (!cmd->failed)
        (void)gr_set_inputs_ask(cmd, 2, end);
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
    struct gr_arena *arena, struct gr_set_input *set, uint32_t count, unsigned stay)
{
    for (uint32_t step = 1; step < count; step *= 2)
        for (uint32_t i = 0; i + step < count; i += 2 * step)
            set[i].members = combine(arena, set[i].members, set[i + step].members, stay);
    return count == 0 ? (struct gr_redis_members){0} : set[0].members;
}

GR_REDIS_CLOSE(sets)
{
    if (cmd->ask.op != GR_OP_GET) // redis_move.c has taken over the state
        return gr_redis_store_set(session, cmd, NULL, NULL, NULL, 0);
    struct gr_set_inputs *inputs = gr_set_inputs_of(cmd);
    bool less = inputs->operation == GR_SETS_SUBTRACT;
    struct gr_redis_members all = combine_all(&cmd->page, inputs->input + less, cmd->total - less,
        inputs->operation == GR_SETS_INTERSECT ? OF_BOTH : OF_ANY);
    if (less)
        all = combine(&cmd->page, inputs->input[0].members, all, OF_FIRST);
    if (cmd->writes)
        return gr_redis_store_set(session, cmd, &cmd->key[cmd->total], all.name, NULL, all.count);
    if (cmd->spec->counted > 0) {
        gr_set_inputs_reply_count(session, cmd, all.count);
    } else {
        struct gr_resp resp = gr_redis_reply(session, cmd);
        gr_resp_set(&resp, all.count);
        for (size_t i = 0; i < all.count; i++)
            gr_resp_bulk(&resp, all.name[i]);
    }
    gr_arena_deinit(&cmd->page);
    return true;
}
