// Redis commands on ranges of a sorted set: the ZRANGE, ZRANGESTORE, ZCOUNT, ZREMRANGEBY and ZPOP families.
//
// Each is one section of the key (core/data/section.c), which is read, counted or popped.
//
// Source: redis.io/commands, group "sorted-set". Error texts and the order of checks match redis-server
// 7.0.
//
// Owns nothing: see redis.c.
#include <stdlib.h>
#include <string.h>

#include "redis/data/redis_collect.h"
#include "redis/data/redis_score.h"

enum kind { BY_INDEX, BY_SCORE, BY_NAME };

struct range {
    enum kind kind;
    bool reverse, with_scores;
    int64_t offset, count; // of LIMIT
    bool stores;           // a destination precedes the key
    bool is_flipped;       // set by read_range
};

// ---- bounds ----------------------------------------------------------------------------------

// "1.5" or "(1.5". An upper bound is the first position that is not in the range.
static bool read_score_bound(struct gr_bytes text, bool is_upper, struct gr_position *ret)
{
    bool exclusive = text.size > 0 && text.data[0] == '(', rounded;
    double score;
    if (!gr_redis_read_double(
            exclusive ? gr_bytes(text.data + 1, text.size - 1) : text, &score, &rounded))
        return false;
    *ret = (struct gr_position){.rank = gr_score_rank(score) + (exclusive != is_upper)};
    return true;
}

// "[a", "(a", "-" or "+".
static bool read_name_bound(
    struct gr_arena *arena, struct gr_bytes text, bool is_upper, struct gr_position *ret)
{
    uint8_t mark = text.size > 0 ? text.data[0] : 0;
    *ret = (struct gr_position){.rank = mark == '+'};
    if (mark == '+' || mark == '-')
        return text.size == 1;
    if (mark != '[' && mark != '(')
        return false;
    bool is_cut = text.size - 1 > GR_ELEMENT_NAME_BYTES_MAX; // then no member equals it
    ret->name = gr_bytes(text.data + 1, is_cut ? GR_ELEMENT_NAME_BYTES_MAX : text.size - 1);
    if (is_cut || (mark == '(') != is_upper)
        *ret = gr_position_next(arena, *ret);
    return true;
}

// The range is in the two words after the key. False: failed.
static bool read_range(struct gr_redis_command *cmd, struct range *range, struct gr_section *ret)
{
    const struct gr_bytes *bound = &cmd->arg[2 + range->stores];
    if (range->kind == BY_INDEX) {
        int64_t start, stop;
        if (!gr_redis_integer(cmd, bound[0], &start) || !gr_redis_integer(cmd, bound[1], &stop))
            return false;
        *ret = gr_redis_by_index(start, stop, range->reverse, &range->is_flipped);
        return true;
    }
    struct gr_bytes min = bound[range->reverse], max = bound[!range->reverse];
    *ret = gr_section_all(range->kind == BY_SCORE ? GR_ORDER_SCORE : GR_ORDER_NAME);
    ret->reverse = range->reverse;
    if (range->kind == BY_SCORE &&
        !(read_score_bound(min, false, &ret->from) && read_score_bound(max, true, &ret->to)))
        gr_redis_fail(cmd, "ERR min or max is not a float");
    if (range->kind == BY_NAME && !(read_name_bound(&cmd->arena, min, false, &ret->from) &&
                                      read_name_bound(&cmd->arena, max, true, &ret->to)))
        gr_redis_fail(cmd, "ERR min or max not valid string range item");
    if (range->offset < 0 || range->count == 0) {
        ret->to = ret->from;
    } else {
        ret->start = range->offset;
        if (range->count > 0 && range->count - 1 <= INT64_MAX - range->offset)
            ret->stop = range->offset + (range->count - 1);
    }
    return !cmd->failed;
}

// What the command's name says.
static struct range range_of(const struct gr_redis_command *cmd)
{
    const char *name = cmd->spec->name;
    bool by_score = strstr(name, "score") != NULL || strcmp(name, "zcount") == 0;
    return (struct range){.kind = strstr(name, "lex") != NULL ? BY_NAME
                                  : by_score                  ? BY_SCORE
                                                              : BY_INDEX,
        .reverse = strncmp(name, "zrev", 4) == 0,
        .count = -1};
}

// ---- ZRANGE, ZREVRANGE, ZRANGEBYSCORE, ZREVRANGEBYSCORE, ZRANGEBYLEX, ZREVRANGEBYLEX ---------

// False: failed.
static bool read_options(struct gr_redis_command *cmd, struct range *range)
{
    bool is_general = range->stores || strcmp(cmd->spec->name, "zrange") == 0;
    for (uint32_t i = 4 + range->stores; i < cmd->arg_count && !cmd->failed; i++) {
        struct gr_bytes word = cmd->arg[i];
        if (!range->stores && gr_redis_is(word, "withscores")) {
            range->with_scores = true;
        } else if (gr_redis_is(word, "limit") && i + 2 < cmd->arg_count) {
            (void)(gr_redis_integer(cmd, cmd->arg[i + 1], &range->offset) &&
                   gr_redis_integer(cmd, cmd->arg[i + 2], &range->count));
            i += 2;
        } else if (is_general && !range->reverse && gr_redis_is(word, "rev")) {
            range->reverse = true;
        } else if (is_general && range->kind == BY_INDEX &&
                   (gr_redis_is(word, "byscore") || gr_redis_is(word, "bylex"))) {
            range->kind = gr_redis_is(word, "bylex") ? BY_NAME : BY_SCORE;
        } else {
            gr_redis_fail_syntax(cmd);
        }
    }
    if (!cmd->failed && range->count != -1 && range->kind == BY_INDEX)
        gr_redis_fail(cmd, "ERR syntax error, LIMIT is only supported in combination with either "
                           "BYSCORE or BYLEX");
    if (!cmd->failed && range->with_scores && range->kind == BY_NAME)
        gr_redis_fail(cmd, "ERR syntax error, WITHSCORES not supported in combination with BYLEX");
    return !cmd->failed;
}

static struct gr_redis_items *items_of(struct gr_redis_command *cmd)
{
    return GR_REDIS_STATE(cmd, struct gr_redis_items);
}

GR_REDIS_PREPARE(zrange)
{
    struct range range = range_of(cmd);
    struct gr_section section;
    if (!read_options(cmd, &range) || !read_range(cmd, &range, &section))
        return;
    items_of(cmd)->shown = GR_REDIS_NAMES | (range.is_flipped ? GR_REDIS_FLIPPED : 0);
    if (range.with_scores)
        items_of(cmd)->shown |= GR_REDIS_SCORES | (session->resp3 ? GR_REDIS_PAIRS : 0);
    (void)gr_redis_ask_section(cmd, &section);
}

// The ZRANGE and ZPOP families, and LRANGE.
GR_REDIS_TAKE(range)
{
    if (result->op == GR_OP_GET && !gr_redis_typed(cmd, result))
        return;
    result = gr_redis_collect(session, cmd, index, result);
    if (result != NULL)
        gr_redis_reply_items(session, cmd, result->item, result->item_count, items_of(cmd)->shown);
}

// ---- ZRANGESTORE destination source min max [BYSCORE|BYLEX] [REV] [LIMIT offset count] -------

struct range_store {
    struct gr_key destination;
    const struct gr_item *item; // by name
    uint32_t count;
};

GR_REDIS_PREPARE(zrangestore)
{
    (void)session;
    struct range range = {.count = -1, .stores = true};
    struct gr_section section;
    gr_redis_keep_words(cmd);
    if (!read_options(cmd, &range) || !read_range(cmd, &range, &section) ||
        !gr_redis_keys(cmd, 1, 3, 1, false))
        return;
    *GR_REDIS_STATE(cmd, struct range_store) = (struct range_store){.destination = cmd->key[0]};
    cmd->ask = (struct gr_request){.op = GR_OP_GET,
        .scope = {.type = GR_TYPE_ZSET, .section = gr_section_copy(&cmd->arena, &section)}};
    cmd->total = 1;
    cmd->key[0] = cmd->key[1];
}

static int by_name(const void *a, const void *b)
{
    return gr_bytes_compare(((const struct gr_item *)a)->name, ((const struct gr_item *)b)->name);
}

GR_REDIS_TAKE(zrangestore)
{
    if (result->op != GR_OP_GET || !gr_redis_typed(cmd, result) ||
        (result = gr_redis_collect(session, cmd, index, result)) == NULL)
        return;
    struct range_store *store = cmd->state;
    struct gr_item *item = gr_arena_array(&cmd->page, struct gr_item, result->item_count);
    for (uint32_t i = 0; i < result->item_count; i++)
        item[i] = (struct gr_item){gr_arena_copy(&cmd->page, result->item[i].name),
            gr_rank_join(&cmd->page, result->item[i].rank, gr_bytes(NULL, 0)), 0};
    if (result->item_count > 1)
        qsort(item, result->item_count, sizeof *item, by_name);
    store->item = item;
    store->count = result->item_count;
}

GR_REDIS_CLOSE(zrangestore)
{
    if (cmd->ask.op != GR_OP_GET) // redis_move.c has taken over the state
        return gr_redis_store_set(session, cmd, NULL, NULL, NULL, 0);
    const struct range_store *store = cmd->state;
    struct gr_bytes *name = gr_arena_array(&cmd->page, struct gr_bytes, store->count);
    struct gr_bytes *score = gr_arena_array(&cmd->page, struct gr_bytes, store->count);
    for (uint32_t i = 0; i < store->count; i++) {
        name[i] = store->item[i].name;
        score[i] = store->item[i].value;
    }
    return gr_redis_store_set(session, cmd, &store->destination, name, score, store->count);
}

// ---- ZCOUNT, ZLEXCOUNT, ZREMRANGEBYRANK, ZREMRANGEBYSCORE, ZREMRANGEBYLEX --------------------

GR_REDIS_PREPARE(zbetween)
{
    (void)session;
    struct range range = range_of(cmd);
    struct gr_section section;
    if (!read_range(cmd, &range, &section))
        return;
    if (!(cmd->spec->flags & GR_REDIS_WRITE)) // all elements are passed, and so counted
        section.start = INT64_MAX;
    (void)gr_redis_ask_section(cmd, &section);
}

// ---- ZPOPMIN, ZPOPMAX ------------------------------------------------------------------------

GR_REDIS_PREPARE(zpop)
{
    int64_t count;
    if (cmd->arg_count > 3) {
        gr_redis_fail_syntax(cmd);
        return;
    }
    if (!gr_redis_read_count(cmd, 2, &count))
        return;
    struct gr_section section =
        gr_section_first((uint64_t)count, strcmp(cmd->spec->name, "zpopmax") == 0);
    items_of(cmd)->shown = GR_REDIS_NAMES | GR_REDIS_SCORES |
                           (session->resp3 && cmd->arg_count == 3 ? GR_REDIS_PAIRS : 0);
    (void)gr_redis_ask_section(cmd, &section);
}
