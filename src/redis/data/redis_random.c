// Random elements of a collection: SRANDMEMBER, HRANDFIELD, ZRANDMEMBER and SPOP.
//
// A replica can read only neighbors in the order of places. A window is the elements that follow a random place.
//
// Source: redis.io/commands. Error texts and the order of checks match redis-server 7.0.
//
//   redis_random-1  A draw takes up to WINDOWS independent windows, and a small share of each. Elements that
//       are neighbors are thus rarely drawn together. A key that fits one window is drawn from uniformly.
//   redis_random-2  If the windows of a read would have as many elements as the key, it reads the key instead.
//   redis_random-3  With a negative count, the repetitions follow from the size of the key. Only the distinct
//       elements are then drawn.
//   redis_random-4  The windows of an SPOP are the steps of one transaction.
//
// Owns: the drawn elements, in the command's page arena. Limits: ANY_MAX elements when repeats are allowed.
#include "base/hash.h"
#include "redis/data/redis_collect.h"

enum { ANY_MAX = 1000000, WINDOWS = 16, WINDOW_MIN = 32, WINDOW_USUAL_MAX = 2048, SHARE = 16 };

struct draw {
    int64_t count;         // as the client has given it
    uint32_t wanted, each; // distinct elements: in all, and of one window
    struct gr_item *item;
    uint32_t drawn, capacity;
    uint32_t *sequence; // redis_random-3: the item at each position of the reply, or NULL
    uint32_t *slot;     // a hash table of item numbers from 1
    size_t slots;
    bool has_begun;
};

static struct draw *draw_of(struct gr_redis_command *cmd)
{
    return GR_REDIS_STATE(cmd, struct draw);
}

static void plan(struct draw *draw, uint64_t wanted)
{
    draw->wanted = (uint32_t)GR_MIN(wanted, (uint64_t)INT32_MAX);
    draw->each = (draw->wanted + WINDOWS - 1) / WINDOWS;
}

static uint64_t window_size(const struct draw *draw)
{
    uint64_t each = draw->each;
    return GR_MAX(
        GR_MAX(GR_MIN(SHARE * each, (uint64_t)WINDOW_USUAL_MAX), 2 * each), (uint64_t)WINDOW_MIN);
}

static struct gr_section random_window(struct gr_redis *session, const struct draw *draw)
{
    struct gr_section section = gr_section_all(GR_ORDER_PLACE);
    section.from.rank = gr_random_below(&session->random, GR_PLACES);
    section.to.rank = section.from.rank + (draw->wanted > 0 ? GR_PLACES : 0);
    section.stop = (int64_t)window_size(draw) - 1;
    return section;
}

static void ask_again(struct gr_redis_command *cmd, struct gr_section section)
{
    cmd->ask.key = cmd->key[0];
    cmd->ask.scope.section = gr_section_copy(&cmd->page, &section);
    cmd->again = &cmd->ask;
}

static void keep(struct gr_redis_command *cmd, const struct gr_item *item)
{
    struct draw *draw = draw_of(cmd);
    if (draw->drawn == draw->capacity) {
        draw->capacity = 2 * draw->capacity + 1;
        struct gr_item *more = gr_arena_array(&cmd->page, struct gr_item, draw->capacity);
        for (uint32_t i = 0; i < draw->drawn; i++)
            more[i] = draw->item[i];
        draw->item = more;
    }
    draw->item[draw->drawn++] = (struct gr_item){
        gr_arena_copy(&cmd->page, item->name), gr_arena_copy(&cmd->page, item->value), item->rank};
}

// ---- SPOP ------------------------------------------------------------------------------------

GR_REDIS_PREPARE(spop)
{
    int64_t count;
    if (cmd->arg_count > 3) {
        gr_redis_fail_syntax(cmd);
    } else if (gr_redis_read_count(cmd, 2, &count)) {
        plan(draw_of(cmd), (uint64_t)count);
        struct gr_section section = random_window(session, draw_of(cmd));
        cmd->ask.limit = draw_of(cmd)->each;
        cmd->has_batches = gr_redis_ask_section(cmd, &section) && count > 1; // redis_random-4
    }
}

GR_REDIS_TAKE(spop)
{
    struct draw *draw = draw_of(cmd);
    if ((result = gr_redis_collect(session, cmd, index, result)) == NULL)
        return;
    for (uint32_t i = 0; i < result->item_count; i++)
        keep(cmd, &result->item[i]);
    if (result->item_count == cmd->ask.limit && draw->drawn < draw->wanted) {
        cmd->ask.limit = GR_MIN(draw->each, draw->wanted - draw->drawn);
        cmd->ask.essential = true; // redis_collect-3
        ask_again(cmd, random_window(session, draw));
        return;
    }
    if (!gr_redis_items_fit(session, cmd, draw->item, draw->drawn, GR_REDIS_NAMES))
        return;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (cmd->arg_count == 3)
        gr_resp_set(&resp, draw->drawn);
    else if (draw->drawn == 0)
        gr_resp_null(&resp);
    gr_redis_write_items(&resp, draw->item, draw->drawn, GR_REDIS_NAMES);
}

// ---- reads -----------------------------------------------------------------------------------

// key [count [WITHVALUES|WITHSCORES]]
GR_REDIS_PREPARE(any)
{
    struct draw *draw = draw_of(cmd);
    draw->count = 1;
    bool has_more = !(cmd->spec->flags & GR_REDIS_SET);
    bool values =
        has_more && cmd->arg_count == 4 &&
        gr_redis_is(cmd->arg[3], cmd->spec->flags & GR_REDIS_HASH ? "withvalues" : "withscores");
    if (cmd->arg_count > 2 && (has_more || cmd->arg_count == 3) &&
        !gr_redis_integer(cmd, cmd->arg[2], &draw->count))
        return;
    if (cmd->arg_count > 3 && !values) {
        gr_redis_fail_syntax(cmd);
    } else if (draw->count < -ANY_MAX) {
        gr_redis_fail(cmd,
            "ERR value is out of range: a negative count can return at most %d elements", ANY_MAX);
    } else {
        plan(draw, GR_MIN((uint64_t)(draw->count < 0 ? -draw->count : draw->count),
                       (uint64_t)WINDOW_USUAL_MAX));
        struct gr_section section = random_window(session, draw);
        (void)gr_redis_ask_section(cmd, &section);
    }
}

// redis_random-3. The key has `size` elements.
static void begin(struct gr_redis *session, struct gr_redis_command *cmd, uint32_t size)
{
    struct draw *draw = draw_of(cmd);
    uint64_t wanted = GR_MIN((uint64_t)GR_MAX(draw->count, 0), (uint64_t)size);
    if (draw->count < 0 && size > 0) {
        draw->sequence = gr_arena_array(&cmd->page, uint32_t, (size_t)-draw->count);
        for (int64_t i = 0; i < -draw->count; i++) {
            uint64_t number = gr_random_below(&session->random, size);
            draw->sequence[i] = (uint32_t)(number < wanted ? number : wanted++);
        }
    }
    plan(draw, wanted);
    draw->slots = 2 * wanted + 1;
    draw->slot = gr_arena_take_zero(&cmd->page, draw->slots * sizeof *draw->slot);
    draw->has_begun = true;
}

static void keep_if_new(struct gr_redis_command *cmd, const struct gr_item *item)
{
    struct draw *draw = draw_of(cmd);
    size_t at = gr_hash64(item->name, 1) % draw->slots;
    for (; draw->slot[at] != 0; at = (at + 1) % draw->slots)
        if (gr_bytes_equal(draw->item[draw->slot[at] - 1].name, item->name))
            return;
    keep(cmd, item);
    draw->slot[at] = draw->drawn;
}

// Tries the items in a random order, until `until` are drawn.
static void draw_from(struct gr_redis *session, struct gr_redis_command *cmd,
    const struct gr_result *window, uint32_t until)
{
    uint32_t *left = gr_arena_array(&cmd->page, uint32_t, window->item_count);
    for (uint32_t i = 0; i < window->item_count; i++)
        left[i] = i;
    for (uint32_t count = window->item_count; count > 0 && draw_of(cmd)->drawn < until; count--) {
        uint64_t chosen = gr_random_below(&session->random, count);
        keep_if_new(cmd, &window->item[left[chosen]]);
        left[chosen] = left[count - 1];
    }
}

static void reply_draw(struct gr_redis *session, struct gr_redis_command *cmd)
{
    const struct draw *draw = draw_of(cmd);
    struct gr_item *item = draw->item;
    size_t count = draw->drawn;
    if (draw->sequence != NULL && count > 0) {
        count = (size_t)-draw->count;
        item = gr_arena_array(&cmd->page, struct gr_item, count);
        for (size_t i = 0; i < count; i++) // the key may have shrunk
            item[i] = draw->item[draw->sequence[i] % draw->drawn];
    }
    unsigned shown = GR_REDIS_NAMES;
    if (cmd->arg_count == 4)
        shown |= (cmd->spec->flags & GR_REDIS_HASH ? GR_REDIS_VALUES : GR_REDIS_SCORES) |
                 (session->resp3 ? GR_REDIS_PAIRS : 0);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (cmd->arg_count > 2)
        gr_redis_reply_items(session, cmd, item, count, shown);
    else if (count == 0)
        gr_resp_null(&resp);
    else if (gr_redis_items_fit(session, cmd, item, 1, shown))
        gr_resp_bulk(&resp, item[0].name);
    gr_arena_deinit(&cmd->page);
}

GR_REDIS_TAKE(any)
{
    struct draw *draw = draw_of(cmd);
    if (!gr_redis_typed(cmd, result) ||
        (result = gr_redis_collect(session, cmd, index, result)) == NULL)
        return;
    // A small key can arrive whole, whatever the window.
    int64_t stop = cmd->ask.scope.section->stop;
    bool is_all = result->item_count <= stop || result->item_count > (uint64_t)stop + 1;
    uint32_t size = is_all ? result->item_count : GR_MAX(result->value.count, result->item_count);
    if (!draw->has_begun)
        begin(session, cmd, size);
    uint64_t windows = draw->each == 0 ? 0 : (draw->wanted + draw->each - 1) / draw->each;
    if (!is_all && windows > 1 && size <= windows * window_size(draw)) { // redis_random-2
        ask_again(cmd, gr_section_all(GR_ORDER_PLACE));
        return;
    }
    uint32_t share = GR_MIN(draw->each, GR_MAX(result->item_count / 2, 1U));
    draw_from(
        session, cmd, result, is_all ? draw->wanted : GR_MIN(draw->drawn + share, draw->wanted));
    if (is_all || draw->drawn == draw->wanted)
        reply_draw(session, cmd);
    else
        ask_again(cmd, random_window(session, draw));
}
