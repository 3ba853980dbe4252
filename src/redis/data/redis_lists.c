// Redis commands on lists.
//
// A list is an ordered collection whose elements have hidden names (core/command/edit_ordered.c).
// Every command but LLEN works on a section of it.
//
// Source: redis.io/commands, group "list". Error texts and the order of checks match redis-server 7.0.
//
// Owns nothing: see redis.c.
#include "redis/data/redis_collect.h"

static bool is_right(const struct gr_redis_command *cmd)
{
    return cmd->spec->name[0] == 'r';
}

struct gr_request gr_redis_push(
    struct gr_arena *arena, const struct gr_bytes *value, uint32_t count, bool right)
{
    struct gr_bytes *name = gr_arena_array(arena, struct gr_bytes, count);
    uint8_t *digit = gr_arena_array(arena, uint8_t, 2 * (size_t)count);
    for (size_t i = 0; i < count; i++) { // a name need only be unique within its batch
        digit[2 * i] = (uint8_t)(i >> 8);
        digit[2 * i + 1] = (uint8_t)i;
        name[i] = gr_bytes(&digit[2 * i], 2);
    }
    struct gr_section edge = gr_section_first(1, right);
    return (struct gr_request){.op = GR_OP_UPDATE,
        .verb = GR_VERB_INSERT,
        .scope = {.type = GR_TYPE_LIST,
            .name = name,
            .count = count,
            .section = gr_section_copy(arena, &edge)},
        .values = value};
}

// LPUSH, RPUSH, LPUSHX, RPUSHX
GR_REDIS_PREPARE(push)
{
    if (cmd->arg_count > GR_REDIS_CALLS_MAX)
        gr_redis_keep_words(cmd);
    if (cmd->arg_count - 2 > gr_collections[GR_TYPE_LIST].elements_max &&
        !gr_redis_limits_result(session, cmd)) {
        gr_redis_fail_with(
            cmd, &(struct gr_result){.outcome = GR_REJECTED, .err = GR_ERR_LIMIT_PAGED});
        return;
    }
    cmd->ask = gr_redis_push(&cmd->arena, cmd->arg + 2, cmd->arg_count - 2, is_right(cmd));
    cmd->ask.xx = cmd->spec->name[5] == 'x';
    for (uint32_t i = 2; i < cmd->arg_count; i++)
        if (!gr_redis_value_fits(cmd, cmd->arg[i]))
            return;
    if (gr_redis_key(cmd))
        gr_redis_split(cmd);
}

// LPOP, RPOP
GR_REDIS_PREPARE(lpop)
{
    (void)session;
    int64_t count;
    if (cmd->arg_count > 3) {
        gr_redis_fail_arity(cmd);
    } else if (gr_redis_read_count(cmd, 2, &count)) {
        struct gr_section section = gr_section_first((uint64_t)count, is_right(cmd));
        (void)gr_redis_ask_section(cmd, &section);
    }
}

static void reply_one(
    struct gr_redis *session, struct gr_redis_command *cmd, const struct gr_result *result)
{
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (result->item_count == 0)
        gr_resp_null(&resp);
    else if (gr_redis_items_fit(session, cmd, result->item, 1, GR_REDIS_VALUES))
        gr_resp_bulk(&resp, result->item[0].value);
}

GR_REDIS_TAKE(lpop)
{
    result = gr_redis_collect(session, cmd, index, result);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (result == NULL)
        return;
    if (cmd->arg_count == 2)
        reply_one(session, cmd, result);
    else if (result->existed)
        gr_redis_reply_items(session, cmd, result->item, result->item_count, GR_REDIS_VALUES);
    else
        gr_resp_null_array(&resp);
}

// False: failed.
static bool read_indexes(struct gr_redis_command *cmd, int64_t *ret_start, int64_t *ret_stop)
{
    return gr_redis_integer(cmd, cmd->arg[2], ret_start) &&
           gr_redis_integer(cmd, cmd->arg[3], ret_stop);
}

GR_REDIS_PREPARE(lrange)
{
    (void)session;
    int64_t start, stop;
    if (!read_indexes(cmd, &start, &stop))
        return;
    bool flipped = false;
    struct gr_section section = gr_redis_by_index(start, stop, false, &flipped);
    GR_REDIS_STATE(cmd, struct gr_redis_items)->shown =
        GR_REDIS_VALUES | (flipped ? GR_REDIS_FLIPPED : 0);
    (void)gr_redis_ask_section(cmd, &section);
}

struct lindex {
    bool is_number;
};

static struct lindex *lindex_of(struct gr_redis_command *cmd)
{
    return GR_REDIS_STATE(cmd, struct lindex);
}

// Redis looks at the index only if the list exists.
GR_REDIS_PREPARE(lindex)
{
    (void)session;
    int64_t at = 0;
    bool flipped;
    lindex_of(cmd)->is_number = gr_decimal_read(cmd->arg[2], &at);
    struct gr_section section = gr_redis_by_index(at, at, false, &flipped);
    (void)gr_redis_ask_section(cmd, &section);
}

GR_REDIS_TAKE(lindex)
{
    if (!gr_redis_typed(cmd, result) ||
        (result = gr_redis_collect(session, cmd, index, result)) == NULL)
        return;
    if (!lindex_of(cmd)->is_number && result->value.type != GR_TYPE_NONE)
        gr_redis_fail_integer(cmd);
    else
        reply_one(session, cmd, result);
}

// If one end of the list stays, only the elements that go are read.
GR_REDIS_PREPARE(ltrim)
{
    (void)session;
    int64_t start, stop;
    if (!read_indexes(cmd, &start, &stop))
        return;
    struct gr_section section = gr_section_all(GR_ORDER_SCORE);
    if (start == 0 && stop < 0) {
        section = gr_section_first((uint64_t)-(stop + 1), true);
    } else if (start == 0) {
        section.start = stop + (stop < INT64_MAX);
    } else if (stop == -1 && start > 0) {
        section = gr_section_first((uint64_t)start, false);
    } else if (stop == -1) {
        section.reverse = true;
        section.start = -(start + (start == INT64_MIN));
    } else {
        section.inverts = true;
        section.start = start;
        section.stop = stop;
    }
    (void)gr_redis_ask_section(cmd, &section);
}

GR_REDIS_TAKE(ltrim)
{
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (gr_redis_collect(session, cmd, index, result) != NULL)
        gr_resp_simple(&resp, "OK");
}

// LREM key count element
GR_REDIS_PREPARE(lrem)
{
    enum { SPARE_ELEMENTS = 15 }; // of the first step
    (void)session;
    int64_t count;
    if (!gr_redis_integer(cmd, cmd->arg[2], &count) || !gr_redis_value_fits(cmd, cmd->arg[3]))
        return;
    struct gr_section section = gr_section_all(GR_ORDER_SCORE);
    section.reverse = count < 0;
    uint64_t most = count < 0 ? -(uint64_t)count : (uint64_t)count;
    if (most > 0) // edit-4
        section.limit = (uint32_t)GR_MIN(most + SPARE_ELEMENTS, (uint64_t)section.limit);
    if (!gr_redis_ask_section(cmd, &section))
        return;
    cmd->ask.limit = (uint32_t)GR_MIN(most, UINT32_MAX);
    cmd->ask.options = GR_ONLY_EQUAL;
    cmd->ask.value = cmd->arg[3];
}
