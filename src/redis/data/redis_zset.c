// Redis commands that name members of a sorted set: ZADD, ZINCRBY, ZSCORE, ZMSCORE and ZRANK.
//
// redis_zrange.c has the commands on ranges. ZREM, ZCARD, ZSCAN and ZRANDMEMBER are those of
// redis_elements.c.
//
// Source: redis.io/commands, group "sorted-set". Error texts and the order of checks match redis-server
// 7.0.
//
//   redis_zset-1  A member that one ZADD names twice gets the score that Redis would leave. With CH each
//       change counts, so the repetitions are separate writes.
//   redis_zset-2  An increment is added to a share if a gr_number keeps its value within SHARE_ERROR_MAX. Otherwise a
//       transaction reads the score, and writes the sum as ZADD does.
//
// Owns nothing: see redis.c.
#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "redis/data/redis_collect.h"
#include "redis/data/redis_score.h"

bool gr_redis_read_double(struct gr_bytes text, double *ret, bool *ret_rounded)
{
    char copy[512], *end;
    if (text.size >= sizeof copy)
        return false;
    if (text.size > 0)
        memcpy(copy, text.data, text.size);
    copy[text.size] = 0;
    errno = 0;
    *ret = strtod(copy, &end);
    *ret_rounded = errno == ERANGE && (isinf(*ret) || fpclassify(*ret) == FP_ZERO);
    return end == copy + text.size && !isnan(*ret);
}

// False: failed.
static bool read_score(struct gr_redis_command *cmd, struct gr_bytes text, double *ret)
{
    bool rounded;
    if (text.size > 0 && !gr_redis_has_space(text) && gr_redis_read_double(text, ret, &rounded) &&
        !rounded)
        return !cmd->failed;
    gr_redis_fail(cmd, "ERR value is not a valid float");
    return false;
}

// ---- ZINCRBY, and ZADD with INCR -------------------------------------------------------------

// Every increment from 0.001 to the limit of a gr_number is within it.
static constexpr double SHARE_ERROR_MAX = 1e-14;

// redis_zset-2. False: the increment does not fit a share.
static bool read_share(struct gr_bytes text, double amount, gr_number *ret)
{
    return gr_number_read(text, ret) && gr_number_fits(*ret, false) &&
           fabs((double)*ret / (double)GR_NUMBER_ONE - amount) <= SHARE_ERROR_MAX * fabs(amount);
}

// The state of an increment that does not fit a share.
struct sum {
    struct gr_request write;
    struct gr_bytes rank;
    double score; // the increment, and after the read the sum
};

static void ask_increment(struct gr_redis_command *cmd, uint32_t at)
{
    double amount;
    gr_number share;
    if (!read_score(cmd, cmd->arg[at], &amount))
        return;
    bool is_share = read_share(cmd->arg[at], amount, &share);
    if (!is_share)
        gr_redis_keep_words(cmd);
    cmd->ask.scope = (struct gr_scope){.type = GR_TYPE_ZSET, .name = &cmd->arg[at + 1], .count = 1};
    if (!gr_redis_name_fits(cmd, cmd->arg[at + 1]) || !gr_redis_key(cmd))
        return;
    if (is_share) {
        cmd->ask.verb = GR_VERB_ADD;
        cmd->ask.add = GR_ADD_DECIMAL;
        cmd->ask.amount = share;
        return;
    }
    *GR_REDIS_STATE(cmd, struct sum) = (struct sum){.write = cmd->ask, .score = amount};
    cmd->ask = (struct gr_request){.op = GR_OP_GET, .scope = cmd->ask.scope};
    cmd->has_batches = true;
}

// redis_zset-2. The write tests the conditions of ZADD.
static void take_sum(
    struct gr_redis *session, struct gr_redis_command *cmd, const struct gr_result *result)
{
    struct sum *sum = cmd->state;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (result->op != GR_OP_GET) {
        if (result->written)
            gr_resp_double(&resp, sum->score);
        else
            gr_resp_null(&resp);
        return;
    }
    if (!gr_redis_typed(cmd, result))
        return;
    const struct gr_item *member = gr_redis_find_item(result, cmd->ask.scope.name);
    if (member != NULL && !sum->write.nx)
        sum->score += gr_rank_score(member->rank);
    if (isnan(sum->score)) {
        gr_redis_fail(cmd, "ERR resulting score is not a number (NaN)");
        return;
    }
    sum->rank = gr_rank_join(&cmd->arena, gr_score_rank(sum->score), gr_bytes(NULL, 0));
    sum->write.verb = GR_VERB_INSERT;
    sum->write.values = &sum->rank;
    sum->write.key = cmd->key[0];
    cmd->again = &sum->write;
}

// ---- ZADD ------------------------------------------------------------------------------------

struct pair {
    struct gr_bytes name;
    uint64_t rank;
    uint32_t order, repetition;
};

static int pair_compare(const void *a, const void *b)
{
    const struct pair *first = a, *second = b;
    if (first->repetition != second->repetition)
        return first->repetition < second->repetition ? -1 : 1;
    int order = gr_bytes_compare(first->name, second->name);
    return order != 0 ? order : (first->order > second->order) - (first->order < second->order);
}

// redis_zset-1. Sorts the pairs into batches, and returns how many are left.
static uint32_t arrange(const struct gr_request *ask, struct pair *pair, uint32_t count)
{
    qsort(pair, count, sizeof *pair, pair_compare);
    uint32_t kept = 1;
    for (uint32_t i = 1; i < count; i++) {
        struct pair *last = &pair[kept - 1];
        bool repeats = gr_bytes_equal(last->name, pair[i].name);
        pair[i].repetition = repeats ? last->repetition + 1 : 0;
        if (!repeats || (ask->options & GR_COUNT_CHANGED))
            pair[kept++] = pair[i];
        else if (ask->options & GR_ONLY_GREATER)
            last->rank = GR_MAX(last->rank, pair[i].rank);
        else if (ask->options & GR_ONLY_LESS)
            last->rank = GR_MIN(last->rank, pair[i].rank);
        else if (!ask->nx)
            last->rank = pair[i].rank;
    }
    if (ask->options & GR_COUNT_CHANGED)
        qsort(pair, kept, sizeof *pair, pair_compare);
    return kept;
}

static void ask_insert(struct gr_redis_command *cmd, uint32_t first)
{
    uint32_t count = (cmd->arg_count - first) / 2;
    if (gr_redis_defers(cmd))
        return;
    if (cmd->ask.options & GR_COUNT_CHANGED)
        gr_redis_keep_words(cmd);
    struct pair *pair = gr_arena_array(&cmd->arena, struct pair, count);
    for (uint32_t i = 0; i < count; i++) {
        double score;
        struct gr_bytes name = cmd->arg[first + 2 * i + 1];
        if (!read_score(cmd, cmd->arg[first + 2 * i], &score) || !gr_redis_name_fits(cmd, name))
            return;
        pair[i] = (struct pair){.name = name, .rank = gr_score_rank(score), .order = i};
    }
    count = arrange(&cmd->ask, pair, count);
    struct gr_bytes *name = gr_arena_array(&cmd->arena, struct gr_bytes, 2 * (size_t)count);
    for (uint32_t i = 0; i < count; i++) {
        name[i] = pair[i].name;
        name[count + i] = gr_rank_join(&cmd->arena, pair[i].rank, gr_bytes(NULL, 0));
    }
    cmd->ask.verb = GR_VERB_INSERT;
    cmd->ask.scope = (struct gr_scope){.type = GR_TYPE_ZSET, .name = name, .count = count};
    cmd->ask.values = name + count;
    gr_redis_split(cmd);
    (void)gr_redis_key(cmd);
}

// ZADD key [NX|XX] [GT|LT] [CH] [INCR] score member..., ZINCRBY key increment member
GR_REDIS_PREPARE(zadd)
{
    struct gr_request *ask = &cmd->ask;
    bool increments = strcmp(cmd->spec->name, "zincrby") == 0;
    uint32_t at = 2;
    for (; at < cmd->arg_count; at++) {
        struct gr_bytes word = cmd->arg[at];
        if (gr_redis_is(word, "nx"))
            ask->nx = true;
        else if (gr_redis_is(word, "xx"))
            ask->xx = true;
        else if (gr_redis_is(word, "gt") || gr_redis_is(word, "lt"))
            ask->options |= gr_redis_is(word, "gt") ? GR_ONLY_GREATER : GR_ONLY_LESS;
        else if (gr_redis_is(word, "ch"))
            ask->options |= GR_COUNT_CHANGED;
        else if (gr_redis_is(word, "incr"))
            increments = true;
        else
            break;
    }
    uint32_t words = cmd->arg_count - at;
    int limits = ask->nx + !!(ask->options & GR_ONLY_GREATER) + !!(ask->options & GR_ONLY_LESS);
    ask->op = GR_OP_UPDATE;
    if (words == 0 || words % 2 != 0)
        gr_redis_fail_syntax(cmd);
    else if (ask->nx && ask->xx)
        gr_redis_fail(cmd, "ERR XX and NX options at the same time are not compatible");
    else if (limits > 1)
        gr_redis_fail(cmd, "ERR GT, LT, and/or NX options at the same time are not compatible");
    else if (increments && words > 2)
        gr_redis_fail(cmd, "ERR INCR option supports a single increment-element pair");
    else if (!ask->nx || gr_redis_condition(session, cmd))
        (increments ? ask_increment : ask_insert)(cmd, at);
}

// ZADD, ZINCRBY
GR_REDIS_TAKE(zadd)
{
    if (cmd->ask.verb == GR_VERB_INSERT) {
        gr_redis_take_batch(session, cmd, index, result);
        return;
    }
    if (cmd->ask.op == GR_OP_GET) {
        take_sum(session, cmd, result);
        return;
    }
    struct gr_resp resp = gr_redis_reply(session, cmd);
    struct gr_bytes payload;
    if (result->written)
        gr_resp_double(&resp, gr_rank_score(gr_rank_split(result->old_value, &payload)));
    else
        gr_resp_null(&resp);
}

// ---- ZSCORE, ZMSCORE, ZRANK, ZREVRANK --------------------------------------------------------

GR_REDIS_TAKE(scores)
{
    (void)index;
    if (!gr_redis_typed(cmd, result))
        return;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (cmd->spec->arity < 0)
        gr_resp_array(&resp, cmd->arg_count - 2);
    for (uint32_t i = 2; i < cmd->arg_count; i++) {
        const struct gr_item *item = gr_redis_find_item(result, &cmd->arg[i]);
        if (item == NULL)
            gr_resp_null(&resp);
        else
            gr_resp_double(&resp, gr_rank_score(item->rank));
    }
}

// ZRANK key member [WITHSCORE]
GR_REDIS_PREPARE(zrank)
{
    (void)session;
    if (cmd->arg_count > 4)
        gr_redis_fail_arity(cmd);
    else if (cmd->arg_count == 4 && !gr_redis_is(cmd->arg[3], "withscore"))
        gr_redis_fail_syntax(cmd);
    if (cmd->failed)
        return;
    gr_redis_keep_words(cmd);
    cmd->ask.op = GR_OP_GET;
    (void)(gr_redis_names(cmd, 3, 1) && gr_redis_key(cmd));
}

// The second request counts the members before this one.
static void count_before(struct gr_redis_command *cmd, const struct gr_item *member)
{
    struct gr_section section = gr_section_all(GR_ORDER_SCORE);
    struct gr_position at = {member->rank, cmd->arg[2]};
    *GR_REDIS_STATE(cmd, uint64_t) = member->rank;
    section.start = INT64_MAX;
    if (strcmp(cmd->spec->name, "zrank") == 0)
        section.to = at;
    else
        section.from = gr_position_next(&cmd->arena, at);
    cmd->ask.key = cmd->key[0];
    cmd->ask.scope =
        (struct gr_scope){.type = GR_TYPE_ZSET, .section = gr_section_copy(&cmd->arena, &section)};
    cmd->again = &cmd->ask;
}

GR_REDIS_TAKE(zrank)
{
    if (!gr_redis_typed(cmd, result))
        return;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    bool with_score = cmd->arg_count == 4;
    if (cmd->ask.scope.section == NULL) {
        const struct gr_item *member = gr_redis_find_item(result, &cmd->arg[2]);
        if (member != NULL)
            count_before(cmd, member);
        else
            (with_score ? gr_resp_null_array : gr_resp_null)(&resp);
        return;
    }
    if ((result = gr_redis_collect(session, cmd, index, result)) == NULL)
        return;
    if (with_score)
        gr_resp_array(&resp, 2);
    gr_resp_integer(&resp, result->integer);
    if (with_score)
        gr_resp_double(&resp, gr_rank_score(*GR_REDIS_STATE(cmd, uint64_t)));
}
