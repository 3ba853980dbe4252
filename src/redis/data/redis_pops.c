// Pops from the first of several keys that has elements, and moves between lists.
//
// Each command runs in a transaction. The blocking forms do not wait here: redis_block.c repeats them.
//
// Source: redis.io/commands. Error texts and the order of checks match redis-server 7.0.
//
//   redis_pops-1  A move pushes before it pops, and its source is committed last (commit-6). A wrong destination
//       therefore changes nothing, and a commit that no majority agrees on loses no element.
//
// Owns: the moved element, in the command's arena.
#include <math.h>
#include <string.h>

#include "redis/data/redis_block.h"
#include "redis/data/redis_collect.h"

// In cmd->sum, as milliseconds. False: failed.
static bool read_timeout(struct gr_redis_command *cmd, struct gr_bytes text)
{
    constexpr double SECONDS_MAX = 9.2e15; // as in Redis
    constexpr double KEPT_MS_MAX = 4e12;   // over a hundred years
    double seconds;
    bool rounded;
    if (text.size == 0 || gr_redis_has_space(text) ||
        !gr_redis_read_double(text, &seconds, &rounded))
        gr_redis_fail(cmd, "ERR timeout is not a float or out of range");
    else if (seconds < 0)
        gr_redis_fail(cmd, "ERR timeout is negative");
    else if (seconds > SECONDS_MAX)
        gr_redis_fail(cmd, "ERR timeout is out of range");
    else
        cmd->sum = (int64_t)ceil(fmin(seconds * 1000, KEPT_MS_MAX));
    return !cmd->failed;
}

// LEFT or RIGHT; of a sorted set MIN or MAX. False: failed.
static bool read_end(struct gr_redis_command *cmd, struct gr_bytes word, bool *ret_is_last)
{
    bool is_list = cmd->spec->flags & GR_REDIS_LIST;
    *ret_is_last = gr_redis_is(word, is_list ? "right" : "max");
    if (!*ret_is_last && !gr_redis_is(word, is_list ? "left" : "min"))
        gr_redis_fail_syntax(cmd);
    return !cmd->failed;
}

static struct gr_request pop_request(struct gr_redis_command *cmd, int64_t count, bool is_last)
{
    struct gr_section section = gr_section_first((uint64_t)count, is_last);
    return (struct gr_request){.op = GR_OP_UPDATE,
        .verb = GR_VERB_POP,
        .want_old = true,
        .scope = {.type = (uint8_t)gr_redis_type(cmd->spec),
            .section = gr_section_copy(&cmd->arena, &section)}};
}

// ---- BLPOP, BRPOP, BZPOPMIN, BZPOPMAX, LMPOP, BLMPOP, ZMPOP, BZMPOP -------------------------------

struct pops {
    uint32_t keys_left; // after the present one
    bool is_done;
};

// The keys are arg[first] to arg[end - 1]. Each is a round of one call.
static void ask_first(struct gr_redis *session, struct gr_redis_command *cmd, uint32_t first,
    uint32_t end, struct gr_request pop)
{
    gr_redis_keep_words(cmd);
    if (!gr_redis_keys(cmd, first, end, 1, true))
        return;
    *GR_REDIS_STATE(cmd, struct pops) = (struct pops){.keys_left = cmd->key_count - 1};
    cmd->total = 1;
    cmd->ask = pop;
    cmd->ask.xx = gr_redis_block_has_waited(session); // redis_block-5
}

// key... timeout
GR_REDIS_PREPARE(bpop)
{
    bool is_last =
        strcmp(cmd->spec->name, "brpop") == 0 || strcmp(cmd->spec->name, "bzpopmax") == 0;
    if (read_timeout(cmd, cmd->arg[cmd->arg_count - 1]))
        ask_first(session, cmd, 1, cmd->arg_count - 1, pop_request(cmd, 1, is_last));
}

// [timeout] numkeys key... (LEFT|RIGHT|MIN|MAX) [COUNT count]
GR_REDIS_PREPARE(mpop)
{
    uint32_t first = cmd->spec->counted + 1U;
    int64_t keys, count = 1;
    bool is_last;
    if (!gr_decimal_read(cmd->arg[first - 1], &keys) || keys < 1) {
        gr_redis_fail(cmd, "ERR numkeys should be greater than 0");
        return;
    }
    if (keys >= cmd->arg_count - first) {
        gr_redis_fail_syntax(cmd);
        return;
    }
    uint32_t end = first + (uint32_t)keys;
    (void)read_end(cmd, cmd->arg[end], &is_last);
    for (uint32_t i = end + 1; i < cmd->arg_count && !cmd->failed; i += 2) {
        if (i > end + 1 || i + 1 == cmd->arg_count || !gr_redis_is(cmd->arg[i], "count"))
            gr_redis_fail_syntax(cmd);
        else if (!gr_decimal_read(cmd->arg[i + 1], &count) || count < 1)
            gr_redis_fail(cmd, "ERR count should be greater than 0");
    }
    if (!cmd->failed && (!(cmd->spec->flags & GR_REDIS_BLOCKS) || read_timeout(cmd, cmd->arg[1])))
        ask_first(session, cmd, first, end, pop_request(cmd, count, is_last));
}

GR_REDIS_TAKE(pop_first)
{
    result = gr_redis_collect(session, cmd, index, result);
    if (result == nullptr || result->item_count == 0)
        return;
    bool is_list = cmd->spec->flags & GR_REDIS_LIST, is_array = cmd->spec->counted > 0;
    unsigned shown = is_list ? GR_REDIS_VALUES : GR_REDIS_NAMES | GR_REDIS_SCORES;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    GR_REDIS_STATE(cmd, struct pops)->is_done = true;
    (void)gr_redis_items_fit(
        session, cmd, result->item, result->item_count, shown); // It takes them.
    gr_resp_array(&resp, is_list || is_array ? 2 : 3);
    gr_resp_bulk(&resp, cmd->key->key);
    if (is_array)
        gr_resp_array(&resp, result->item_count);
    gr_redis_write_items(&resp, result->item, result->item_count,
        shown | (is_array && !is_list ? GR_REDIS_PAIRS : 0));
}

GR_REDIS_CLOSE(pop_first)
{
    struct pops *pops = GR_REDIS_STATE(cmd, struct pops);
    if (!pops->is_done && pops->keys_left > 0) {
        pops->keys_left--;
        cmd->key++;
        gr_redis_more(session, cmd, 1, false);
        return false;
    }
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (!pops->is_done)
        gr_resp_null_array(&resp);
    gr_redis_block_note_attempt(session, !pops->is_done);
    return true;
}

// ---- LMOVE, BLMOVE, RPOPLPUSH, BRPOPLPUSH ----------------------------------------------------------

struct move {
    bool from_right, to_right;
    struct gr_bytes element;
};

// source destination [(LEFT|RIGHT) (LEFT|RIGHT)] [timeout]
GR_REDIS_PREPARE(lmove)
{
    (void)session;
    struct move *move = GR_REDIS_STATE(cmd, struct move);
    *move = (struct move){.from_right = true};
    if (cmd->arg_count >= 5 && !(read_end(cmd, cmd->arg[3], &move->from_right) &&
                                   read_end(cmd, cmd->arg[4], &move->to_right)))
        return;
    if ((cmd->spec->flags & GR_REDIS_BLOCKS) && !read_timeout(cmd, cmd->arg[cmd->arg_count - 1]))
        return;
    gr_redis_keep_words(cmd);
    if (!gr_redis_keys(cmd, 1, 3, 1, false))
        return;
    cmd->total = 1;
    cmd->ask =
        (struct gr_request){.op = GR_OP_GET, .scope = pop_request(cmd, 1, move->from_right).scope};
}

static void take_source(
    struct gr_redis *session, struct gr_redis_command *cmd, const struct gr_result *read)
{
    struct move *move = GR_REDIS_STATE(cmd, struct move);
    bool is_list = read->value.type == GR_TYPE_LIST;
    if ((!gr_redis_block_has_waited(session) && !gr_redis_typed(cmd, read)) ||
        (is_list && (read = gr_redis_collect(session, cmd, 0, read)) == nullptr))
        return;
    if (!is_list || read->item_count == 0) {
        struct gr_resp resp = gr_redis_reply(session, cmd);
        gr_resp_null(&resp);
        gr_redis_block_note_attempt(session, true);
        return;
    }
    move->element = gr_arena_copy(&cmd->arena, read->item->value);
    cmd->ask = gr_redis_push(&cmd->arena, &move->element, 1, move->to_right);
    cmd->ask.key = cmd->key[1];
    cmd->again = &cmd->ask;
}

// redis_pops-1.
GR_REDIS_TAKE(lmove)
{
    struct move *move = GR_REDIS_STATE(cmd, struct move);
    if (cmd->ask.op == GR_OP_GET) {
        take_source(session, cmd, result);
    } else if (cmd->ask.verb == GR_VERB_INSERT) {
        cmd->ask = pop_request(cmd, 1, move->from_right);
        cmd->ask.key = cmd->key[0];
        cmd->ask.essential = cmd->ask.last = true;
        cmd->again = &cmd->ask;
    } else if (gr_redis_collect(session, cmd, index, result) != nullptr) {
        struct gr_resp resp = gr_redis_reply(session, cmd);
        (void)gr_redis_room(session, cmd, move->element.size); // It takes the element.
        gr_resp_bulk(&resp, move->element);
    }
}
