// Commands that find or change a place inside a list: LPOS, LINSERT and LSET.
//
// Source: redis.io/commands, group "list". Error texts and the order of checks match redis-server 7.0.
//
//   redis_list_places-1  A search reads the list in steps, each STEP_GROWTH times as long as the last. Its cost therefore
//       follows the distance from the end.
//   redis_list_places-2  An inserted element gets the rank of the one before it, and a name that sorts between its
//       neighbors (edit_ordered-2). No other element changes. The name is partly random, so that concurrent insertions
//       under `conditional = available` are both kept.
//
// Owns: the matches and the neighbor, in the command's arenas.
#include <endian.h>
#include <string.h>

#include "core/data/score.h"
#include "redis/data/redis_collect.h"

enum { FIRST_STEP = 128, STEP_GROWTH = 8 };

// redis_list_places-1. The whole list is selected in such a way that its length is exact.
static void ask_search(struct gr_redis_command *cmd, bool reverse)
{
    struct gr_section section = gr_section_all(GR_ORDER_SCORE);
    section.reverse = reverse;
    section.stop = reverse ? -1 : section.stop;
    section.limit = FIRST_STEP;
    gr_redis_keep_words(cmd);
    cmd->ask = (struct gr_request){.op = GR_OP_GET,
        .scope = {.type = GR_TYPE_LIST, .section = gr_section_copy(&cmd->arena, &section)}};
    (void)gr_redis_key(cmd);
}

// False: the list has no further elements.
static bool continue_search(struct gr_redis_command *cmd, const struct gr_result *step)
{
    if (step->more == nullptr)
        return false;
    struct gr_section more = *step->more;
    more.limit = (uint32_t)GR_MIN((uint64_t)more.limit * STEP_GROWTH, GR_BATCH_ELEMENTS);
    cmd->ask.scope.section = gr_section_copy(&cmd->arena, &more);
    cmd->ask.key = cmd->key[0];
    cmd->again = &cmd->ask;
    return true;
}

// ---- LPOS key element [RANK rank] [COUNT count] [MAXLEN length] ------------------------------------

struct lpos {
    int64_t rank, count, length_max; // A count of -1 was not given.
    int64_t compared, skipped, length;
    int64_t *match, matches;
};

static void read_lpos_option(
    struct gr_redis_command *cmd, struct lpos *lpos, const struct gr_bytes *word)
{
    if (gr_redis_is(word[0], "count")) {
        if (!gr_decimal_read(word[1], &lpos->count) || lpos->count < 0)
            gr_redis_fail(cmd, "ERR COUNT can't be negative");
    } else if (gr_redis_is(word[0], "maxlen")) {
        if (!gr_decimal_read(word[1], &lpos->length_max) || lpos->length_max < 0)
            gr_redis_fail(cmd, "ERR MAXLEN can't be negative");
    } else if (!gr_redis_is(word[0], "rank")) {
        gr_redis_fail_syntax(cmd);
    } else if (gr_redis_integer(cmd, word[1], &lpos->rank) && lpos->rank == INT64_MIN) {
        gr_redis_fail(cmd,
            "ERR value is out of range, value must between -9223372036854775807 and 9223372036854775807");
    } else if (lpos->rank == 0) {
        gr_redis_fail(cmd,
            "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start from the end of the list");
    }
}

GR_REDIS_PREPARE(lpos)
{
    (void)session;
    struct lpos *lpos = GR_REDIS_STATE(cmd, struct lpos);
    *lpos = (struct lpos){.rank = 1, .count = -1};
    for (uint32_t i = 3; i < cmd->arg_count && !cmd->failed; i += 2) {
        if (i + 1 == cmd->arg_count)
            gr_redis_fail_syntax(cmd);
        else
            read_lpos_option(cmd, lpos, &cmd->arg[i]);
    }
    if (!cmd->failed)
        ask_search(cmd, lpos->rank < 0);
}

// The array doubles whenever its count is a power of two.
static void add_match(struct gr_redis_command *cmd, struct lpos *lpos, int64_t index)
{
    size_t count = (size_t)lpos->matches++;
    if ((count & (count - 1)) == 0) {
        int64_t *match = gr_arena_array(&cmd->page, int64_t, GR_MAX(2 * count, 1U));
        for (size_t i = 0; i < count; i++)
            match[i] = lpos->match[i];
        lpos->match = match;
    }
    lpos->match[count] = index;
}

static bool is_complete(const struct lpos *lpos)
{
    return (lpos->count != 0 && lpos->matches == GR_MAX(lpos->count, 1)) ||
           (lpos->length_max != 0 && lpos->compared == lpos->length_max);
}

GR_REDIS_TAKE(lpos)
{
    (void)index;
    struct lpos *lpos = GR_REDIS_STATE(cmd, struct lpos);
    if (!gr_redis_typed(cmd, result))
        return;
    lpos->length = lpos->compared == 0 ? result->value.count : lpos->length;
    for (uint32_t i = 0; i < result->item_count && !is_complete(lpos); i++, lpos->compared++)
        if (gr_bytes_equal(result->item[i].value, cmd->arg[2]) &&
            ++lpos->skipped >= (lpos->rank < 0 ? -lpos->rank : lpos->rank))
            add_match(
                cmd, lpos, lpos->rank < 0 ? lpos->length - 1 - lpos->compared : lpos->compared);
    if ((!is_complete(lpos) && continue_search(cmd, result)) ||
        !gr_redis_room(session, cmd, (size_t)lpos->matches * sizeof *lpos->match))
        return;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (lpos->count >= 0)
        gr_resp_array(&resp, (size_t)lpos->matches);
    else if (lpos->matches == 0)
        gr_resp_null(&resp);
    for (int64_t i = 0; i < lpos->matches; i++)
        gr_resp_integer(&resp, lpos->match[i]);
}

// ---- names between two others (redis_list_places-2) ------------------------------------------------

// A name is extended by digits of eight bytes. That of a pushed or imported element has at most BASE_BYTES_MAX.
enum { DIGIT_BYTES = 8, BASE_BYTES_MAX = 18 };
constexpr uint64_t STRIDE = UINT64_C(1) << 40;
constexpr uint64_t JITTER = 1 << 16;

// The digit of `name` that follows `stem`. UINT64_MAX if the name does not begin with that.
static uint64_t digit_after(struct gr_bytes name, struct gr_bytes stem)
{
    uint64_t digit = 0;
    if (name.size <= stem.size || memcmp(name.data, stem.data, stem.size) != 0)
        return UINT64_MAX;
    memcpy(&digit, name.data + stem.size, GR_MIN(name.size - stem.size, sizeof digit));
    return be64toh(digit);
}

static struct gr_bytes with_digit(struct gr_arena *arena, struct gr_bytes stem, uint64_t digit)
{
    uint8_t *name = gr_arena_array(arena, uint8_t, stem.size + DIGIT_BYTES);
    digit = htobe64(digit);
    memcpy(name, stem.data, stem.size);
    memcpy(name + stem.size, &digit, DIGIT_BYTES);
    return gr_bytes(name, stem.size + DIGIT_BYTES);
}

// `next` is empty if any later name will do. A run of insertions in one direction moves by STRIDE, so only
// repeated insertions between the last two make a name longer.
static struct gr_bytes name_between(
    struct gr_arena *arena, struct gr_random *random, struct gr_bytes before, struct gr_bytes next)
{
    bool has_digit = before.size > BASE_BYTES_MAX;
    struct gr_bytes stem = gr_bytes(before.data, before.size - (has_digit ? DIGIT_BYTES : 0));
    uint64_t low = has_digit ? digit_after(before, stem) : 0, high;
    for (; (high = digit_after(next, stem)) - low < 4 * JITTER; low = 0)
        stem = with_digit(arena, stem, low);
    uint64_t half = (high - low) / 2, step = GR_MIN(half, STRIDE);
    uint64_t digit = low + half;
    if ((low == 0) != (high == UINT64_MAX))
        digit = low == 0 ? high - step : low + step;
    return with_digit(arena, stem, digit + gr_random_below(random, JITTER));
}

// ---- LINSERT key (BEFORE|AFTER) pivot element, LSET key index element ------------------------------

struct edit {
    struct gr_position before; // the latest element that was read, if its name is not NULL
    bool has_pivot;
    struct gr_bytes value;
};

// Writes the last word at that position.
static void write_element(struct gr_redis_command *cmd, struct gr_position at)
{
    struct edit *edit = GR_REDIS_STATE(cmd, struct edit);
    edit->before = at;
    edit->value = gr_rank_join(&cmd->arena, at.rank, cmd->arg[cmd->arg_count - 1]);
    cmd->ask = (struct gr_request){.op = GR_OP_UPDATE,
        .verb = GR_VERB_INSERT,
        .key = cmd->key[0],
        .scope = {.type = GR_TYPE_LIST, .name = &edit->before.name, .count = 1},
        .values = &edit->value};
    cmd->again = &cmd->ask;
}

static struct gr_position position_of(struct gr_redis_command *cmd, const struct gr_item *item)
{
    return (struct gr_position){item->rank, gr_arena_copy(&cmd->arena, item->name)};
}

GR_REDIS_PREPARE(linsert)
{
    (void)session;
    *GR_REDIS_STATE(cmd, struct edit) = (struct edit){};
    if (!gr_redis_is(cmd->arg[2], "before") && !gr_redis_is(cmd->arg[2], "after"))
        gr_redis_fail_syntax(cmd);
    else if (gr_redis_value_fits(cmd, cmd->arg[4]))
        ask_search(cmd, false);
}

// `next` is NULL at the end of the list.
static void insert_before(
    struct gr_redis *session, struct gr_redis_command *cmd, const struct gr_item *next)
{
    struct gr_position at = GR_REDIS_STATE(cmd, struct edit)->before;
    if (next == nullptr || at.name.data == nullptr) {
        cmd->ask = gr_redis_push(&cmd->arena, &cmd->arg[4], 1, next == nullptr);
        cmd->ask.key = cmd->key[0];
        cmd->again = &cmd->ask;
        return;
    }
    at.name = name_between(&cmd->arena, &session->random, at.name,
        next->rank == at.rank ? next->name : gr_bytes(nullptr, 0));
    if (at.name.size > GR_ELEMENT_NAME_BYTES_MAX)
        gr_redis_fail(cmd,
            "ERR too many elements were inserted at this place; RENAME the list to renumber them");
    else
        write_element(cmd, at);
}

GR_REDIS_TAKE(linsert)
{
    (void)index;
    struct edit *edit = GR_REDIS_STATE(cmd, struct edit);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (result->op != GR_OP_GET) {
        gr_resp_integer(&resp, cmd->sum + 1);
        return;
    }
    if (!gr_redis_typed(cmd, result))
        return;
    bool is_after = gr_redis_is(cmd->arg[2], "after");
    uint32_t at = 0; // becomes the index of the element that follows the new one
    while (at < result->item_count && !edit->has_pivot) {
        edit->has_pivot = gr_bytes_equal(result->item[at].value, cmd->arg[3]);
        at += is_after || !edit->has_pivot;
    }
    cmd->sum = result->value.count;
    if (at > 0)
        edit->before = position_of(cmd, &result->item[at - 1]);
    if (at < result->item_count)
        insert_before(session, cmd, &result->item[at]);
    else if (continue_search(cmd, result))
        return;
    else if (edit->has_pivot)
        insert_before(session, cmd, nullptr);
    else
        gr_resp_integer(&resp, result->value.type == GR_TYPE_NONE ? 0 : -1);
}

// Redis looks at the index only if the list exists.
GR_REDIS_PREPARE(lset)
{
    (void)session;
    int64_t at = 0;
    bool flipped;
    (void)gr_decimal_read(cmd->arg[2], &at);
    struct gr_section section = gr_redis_by_index(at, at, false, &flipped);
    if (gr_redis_value_fits(cmd, cmd->arg[3]) && gr_redis_ask_section(cmd, &section))
        cmd->ask = (struct gr_request){.op = GR_OP_GET, .scope = cmd->ask.scope};
}

GR_REDIS_TAKE(lset)
{
    int64_t at;
    if (result->op != GR_OP_GET) {
        (void)gr_redis_close_ok(session, cmd);
        return;
    }
    if (!gr_redis_typed(cmd, result) ||
        (result = gr_redis_collect(session, cmd, index, result)) == nullptr)
        return;
    if (result->value.type == GR_TYPE_NONE)
        gr_redis_fail(cmd, "ERR no such key");
    else if (!gr_decimal_read(cmd->arg[2], &at))
        gr_redis_fail_integer(cmd);
    else if (result->item_count == 0)
        gr_redis_fail(cmd, "ERR index out of range");
    else
        write_element(cmd, position_of(cmd, result->item));
}
