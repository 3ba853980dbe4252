// Intersection, union and difference of sorted sets: ZINTER, ZINTERCARD, ZUNION, ZDIFF and their STORE forms.
//
// Source: redis.io/commands, group "sorted-set". Error texts and the order of checks match redis-server 7.0.
//
//   redis_zsets-1  The scores of a member are aggregated from the smallest input to the largest, because
//       sums of doubles depend on their order.
//   redis_zsets-2  A member of a set has the score 1. A product or sum that is not a number counts as 0.
//   redis_zsets-3  An error in the options is reported only if all inputs have an acceptable type.
//
// Owns: the result, in the command's page arena.
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "redis/data/redis_score.h"
#include "redis/data/redis_set_inputs.h"

struct options {
    double *weight; // of each input
    enum { SUM, MIN, MAX } aggregate;
    bool with_scores;
    const char *error; // redis_zsets-3
};

static bool counts(const struct gr_redis_command *cmd)
{
    return strcmp(cmd->spec->name, "zintercard") == 0;
}

static const char *read_weights(const struct gr_bytes *word, uint32_t count, double *ret)
{
    bool rounded;
    for (uint32_t i = 0; i < count; i++)
        if (word[i].size == 0 || gr_redis_has_space(word[i]) ||
            !gr_redis_read_double(word[i], &ret[i], &rounded) || rounded)
            return "ERR weight value is not a float";
    return NULL;
}

static const char *read_aggregate(struct gr_bytes word, struct options *options)
{
    options->aggregate = gr_redis_is(word, "min") ? MIN : gr_redis_is(word, "max") ? MAX : SUM;
    return options->aggregate != SUM || gr_redis_is(word, "sum") ? NULL : "ERR syntax error";
}

static void read_options(struct gr_redis_command *cmd, uint32_t at, struct options *options)
{
    struct gr_set_inputs *inputs = gr_set_inputs_of(cmd);
    bool weighs = inputs->operation != GR_SETS_SUBTRACT && !counts(cmd);
    for (; at < cmd->arg_count && options->error == NULL; at++) {
        struct gr_bytes word = cmd->arg[at];
        uint32_t left = cmd->arg_count - at - 1;
        if (weighs && left >= cmd->total && gr_redis_is(word, "weights")) {
            options->error = read_weights(&cmd->arg[at + 1], cmd->total, options->weight);
            at += cmd->total;
        } else if (weighs && left > 0 && gr_redis_is(word, "aggregate")) {
            options->error = read_aggregate(cmd->arg[++at], options);
        } else if (!counts(cmd) && !(cmd->spec->flags & GR_REDIS_WRITE) &&
                   gr_redis_is(word, "withscores")) {
            options->with_scores = true;
        } else if (counts(cmd) && left > 0 && gr_redis_is(word, "limit")) {
            if (!gr_decimal_read(cmd->arg[++at], &inputs->limit) || inputs->limit < 0)
                options->error = "ERR LIMIT can't be negative";
        } else {
            options->error = "ERR syntax error";
        }
    }
}

// [destination] numkeys key... [options]
GR_REDIS_PREPARE(zsets)
{
    (void)session;
    uint32_t first = cmd->spec->counted + 1U;
    int64_t keys;
    if (!gr_redis_integer(cmd, cmd->arg[first - 1], &keys))
        return;
    if (keys < 1)
        gr_redis_fail(cmd, "ERR at least 1 input key is needed for '%s' command", cmd->spec->name);
    else if (keys > cmd->arg_count - first)
        gr_redis_fail_syntax(cmd);
    if (cmd->failed || !gr_set_inputs_ask(cmd, first, first + (uint32_t)keys))
        return;
    struct options *options = gr_set_inputs_of(cmd)->options =
        gr_arena_new(&cmd->arena, struct options);
    options->weight = gr_arena_array(&cmd->arena, double, cmd->total);
    for (uint32_t i = 0; i < cmd->total; i++)
        options->weight[i] = 1;
    read_options(cmd, first + cmd->total, options);
}

// ---- the result ------------------------------------------------------------------------------

// One member of one input.
struct entry {
    const struct gr_bytes *name;
    double score;
    uint32_t input_size, input;
};

// redis_zsets-1.
static int by_name_and_input(const void *a, const void *b)
{
    const struct entry *first = a, *second = b;
    int order = gr_bytes_compare(*first->name, *second->name);
    if (order != 0)
        return order;
    if (first->input_size != second->input_size)
        return first->input_size < second->input_size ? -1 : 1;
    return (first->input > second->input) - (first->input < second->input);
}

static size_t sort_entries(struct gr_redis_command *cmd, struct entry **ret)
{
    const struct gr_set_inputs *inputs = gr_set_inputs_of(cmd);
    const struct options *options = inputs->options;
    size_t count = 0;
    for (uint32_t i = 0; i < cmd->total; i++)
        count += inputs->input[i].members.count;
    struct entry *entry = *ret = gr_arena_array(&cmd->page, struct entry, count);
    for (uint32_t i = 0; i < cmd->total; i++) {
        const struct gr_redis_members *members = &inputs->input[i].members;
        for (size_t k = 0; k < members->count; k++) {
            double score =
                members->rank == NULL ? 1 : gr_rank_score(members->rank[k]); // redis_zsets-2
            *entry++ = (struct entry){
                &members->name[k], score * options->weight[i], inputs->input[i].size, i};
        }
    }
    qsort(*ret, count, sizeof **ret, by_name_and_input);
    return count;
}

static double number_or_zero(double score)
{
    return isnan(score) ? 0 : score;
}

// redis_zsets-2. In an intersection, Redis lets only the first product count as 0 by itself.
static double aggregate(const struct gr_set_inputs *inputs, const struct entry *entry, size_t count)
{
    const struct options *options = inputs->options;
    double total = number_or_zero(entry[0].score);
    for (size_t i = 1; i < count; i++) {
        double score =
            inputs->operation == GR_SETS_UNITE ? number_or_zero(entry[i].score) : entry[i].score;
        if (options->aggregate == SUM)
            total = number_or_zero(total + score);
        else if (options->aggregate == MIN ? score < total : score > total)
            total = score;
    }
    return total;
}

// The items are sorted by name.
static uint32_t combine(struct gr_redis_command *cmd, struct gr_item **ret)
{
    const struct gr_set_inputs *inputs = gr_set_inputs_of(cmd);
    struct entry *entry;
    size_t entries = sort_entries(cmd, &entry);
    struct gr_item *item = *ret = gr_arena_array(&cmd->page, struct gr_item, entries);
    uint32_t count = 0;
    for (size_t first = 0, end = 0; first < entries; first = end) {
        while (end < entries && gr_bytes_equal(*entry[end].name, *entry[first].name))
            end++;
        if (inputs->operation == GR_SETS_INTERSECT
                ? end - first < cmd->total
                : inputs->operation == GR_SETS_SUBTRACT &&
                      (end - first > 1 || entry[first].input != 0))
            continue;
        item[count++] = (struct gr_item){.name = *entry[first].name,
            .rank = gr_score_rank(aggregate(inputs, entry + first, end - first))};
    }
    return count;
}

static bool store(struct gr_redis *session, struct gr_redis_command *cmd,
    const struct gr_item *item, uint32_t count)
{
    struct gr_bytes *name = gr_arena_array(&cmd->page, struct gr_bytes, 2 * (size_t)count);
    for (uint32_t i = 0; i < count; i++) {
        name[i] = item[i].name;
        name[count + i] = gr_rank_join(&cmd->page, item[i].rank, gr_bytes(NULL, 0));
    }
    return gr_redis_store_set(session, cmd, &cmd->key[cmd->total], name, name + count, count);
}

GR_REDIS_CLOSE(zsets)
{
    if (cmd->ask.op != GR_OP_GET) // redis_move.c has taken over the state
        return gr_redis_store_set(session, cmd, NULL, NULL, NULL, 0);
    const struct options *options = gr_set_inputs_of(cmd)->options;
    if (options->error != NULL) {
        gr_redis_fail(cmd, "%s", options->error);
        return false;
    }
    struct gr_item *item;
    struct gr_result all = {.value.type = GR_TYPE_ZSET, .item_count = combine(cmd, &item)};
    all.item = item;
    if (cmd->writes)
        return store(session, cmd, item, all.item_count);
    unsigned shown = GR_REDIS_NAMES;
    if (options->with_scores)
        shown |= GR_REDIS_SCORES | (session->resp3 ? GR_REDIS_PAIRS : 0);
    cmd->answer_bytes = 0;
    if (counts(cmd))
        gr_set_inputs_reply_count(session, cmd, all.item_count);
    else
        gr_redis_reply_items(
            session, cmd, gr_redis_sorted_items(&cmd->page, &all), all.item_count, shown);
    return !cmd->failed;
}
