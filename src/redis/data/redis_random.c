// Random elements of a collection: SRANDMEMBER, HRANDFIELD, ZRANDMEMBER and SPOP.
//
// A replica can read only neighbors in the order of places. A window is the elements in a range of places that
// begins at a random one. It has a fixed number of slots, which its elements fill from the first. A draw picks slots,
// and an empty one yields nothing.
//
// Source: redis.io/commands. Error texts and the order of checks match redis-server 7.0.
//
//   redis_random-1  A draw takes many independent windows, and a small share of each. Elements that
//       are neighbors are thus rarely drawn together.
//   redis_random-2  If the windows of a read would have as many elements as the key, it reads the key instead.
//   redis_random-3  With a negative count, the repetitions follow from the size of the key. Only the distinct
//       elements are then drawn.
//   redis_random-4  An SPOP of several members is a transaction, which draws them and then removes them by name. An SPOP
//       of one member pops a slot.
//   redis_random-5  Every element has the same chance: the range has a fixed width, so it includes each place equally
//       often. The width is chosen to fill two thirds of the slots. One element in 4,000 is beyond its window's last slot.
//   redis_random-6  The first request has an almost empty range. It returns the size of a large key. A small key
//       ignores the range (gr_get_select), so it needs no second request.
//   redis_random-7  After MISSES_MAX windows in a row without a new element, a window is the next elements at any distance.
//       Draws thus end even if the places are uneven, as after the removal of the first pages of a scan.
//   redis_random-8  The node remembers the sizes of large keys that SPOP has used. The next pops begin with a window, until
//       they could have changed the size by a HINT_PARTS-th, but for HINT_USES_MAX pops at most.
//
// Owns: the drawn elements, in the command's page arena. Limits: ANY_MAX elements when repeats are allowed.
#include "base/hash.h"
#include "redis/data/redis_collect.h"

enum { ANY_MAX = 1000000, WINDOWS = 16, WINDOW_MIN = 32, WINDOW_USUAL_MAX = 2048, SHARE = 16 };
enum { HINT_PARTS = 32, HINT_USES_MAX = 64 };
enum { SLOTS_MIN = 48, MISSES_MAX = 32 };

struct draw {
    int64_t count;   // as the client has given it
    uint32_t wanted; // distinct elements
    struct gr_item *item;
    uint32_t drawn, capacity;
    uint32_t *sequence; // redis_random-3: the item at each position of the reply, or NULL
    uint32_t
        *table; // a hash table of item numbers from 1; NULL: the size of the key is not known yet
    size_t table_size;
    enum { FIRST, SLOTS, NEIGHBORS, WHOLE, REMOVAL } step; // of the request in flight
    uint32_t size;                                         // of the key
    uint32_t slots, picks;                                 // of the window
    uint32_t misses;                                       // redis_random-7
    uint32_t popped;                                       // the first items, which need no removal
    struct gr_request removal;                             // its batches that are not sent yet
};

static struct draw *draw_of(struct gr_redis_command *cmd)
{
    return GR_REDIS_STATE(cmd, struct draw);
}

static uint64_t window_size(uint64_t picks)
{
    return GR_MAX(
        GR_MAX(GR_MIN(SHARE * picks, (uint64_t)WINDOW_USUAL_MAX), 2 * picks), (uint64_t)WINDOW_MIN);
}

static struct gr_section random_range(struct gr_redis *session, uint64_t width)
{
    struct gr_section section = gr_section_all(GR_ORDER_PLACE);
    section.from.rank = gr_random_below(&session->random, GR_PLACES);
    section.to.rank = section.from.rank + width;
    return section;
}

// The section of the next request. It sets the step.
static struct gr_section next_window(struct gr_redis *session, struct draw *draw)
{
    uint32_t each = (draw->wanted + WINDOWS - 1) / WINDOWS,
             windows = (draw->wanted + each - 1) / each;
    if (windows > 1 && draw->size <= windows * window_size(each)) { // redis_random-2
        draw->step = WHOLE;
        return gr_section_all(GR_ORDER_PLACE);
    }
    draw->picks = GR_MIN(each, draw->wanted - draw->drawn);
    uint32_t slots = (uint32_t)GR_MAX(window_size(draw->picks), (uint64_t)SLOTS_MIN);
    if (draw->misses >= MISSES_MAX || draw->size == 0) { // redis_random-7
        struct gr_section section = random_range(session, GR_PLACES);
        section.stop = (int64_t)window_size(draw->picks) - 1;
        draw->step = NEIGHBORS;
        return section;
    }
    struct gr_section section = random_range( // redis_random-5
        session, draw->size <= slots ? GR_PLACES : GR_PLACES / draw->size * (slots * 2 / 3));
    draw->step = SLOTS;
    draw->slots = GR_MIN(slots, draw->size);
    section.stop = draw->slots - 1;
    if (draw->picks == 1) { // Only that slot is returned.
        section.start = section.stop = (int64_t)gr_random_below(&session->random, draw->slots);
        draw->slots = 1;
    }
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

// ---- drawing ---------------------------------------------------------------------------------

// redis_random-3.
static void begin(struct gr_redis *session, struct gr_redis_command *cmd)
{
    struct draw *draw = draw_of(cmd);
    uint64_t wanted = GR_MIN((uint64_t)GR_MAX(draw->count, 0), (uint64_t)draw->drawn + draw->size);
    if (draw->count < 0 && draw->size > 0) {
        draw->sequence = gr_arena_array(&cmd->page, uint32_t, (size_t)-draw->count);
        for (int64_t i = 0; i < -draw->count; i++) {
            uint64_t number = gr_random_below(&session->random, draw->size);
            draw->sequence[i] = (uint32_t)(number < wanted ? number : wanted++);
        }
    }
    draw->wanted = (uint32_t)wanted;
    draw->table_size = 2 * wanted + 1;
    draw->table = gr_arena_take_zero(&cmd->page, draw->table_size * sizeof *draw->table);
}

static void keep_if_new(struct gr_redis_command *cmd, const struct gr_item *item)
{
    struct draw *draw = draw_of(cmd);
    size_t at = gr_hash64(item->name, 1) % draw->table_size;
    for (; draw->table[at] != 0; at = (at + 1) % draw->table_size)
        if (gr_bytes_equal(draw->item[draw->table[at] - 1].name, item->name))
            return;
    keep(cmd, item);
    draw->table[at] = draw->drawn;
}

// Picks distinct slots in a random order, until the draw is complete.
static void draw_from(struct gr_redis *session, struct gr_redis_command *cmd,
    const struct gr_result *window, uint32_t slots, uint32_t picks)
{
    const struct draw *draw = draw_of(cmd);
    uint32_t *left = gr_arena_array(&cmd->page, uint32_t, slots);
    for (uint32_t i = 0; i < slots; i++)
        left[i] = i;
    for (; slots > 0 && picks > 0 && draw->drawn < draw->wanted; slots--, picks--) {
        uint64_t chosen = gr_random_below(&session->random, slots);
        if (left[chosen] < window->item_count)
            keep_if_new(cmd, &window->item[left[chosen]]);
        left[chosen] = left[slots - 1];
    }
}

// Takes the result of a read. True: the draw is complete. False: it has failed, or asks again.
static bool take_window(struct gr_redis *session, struct gr_redis_command *cmd, uint32_t index,
    const struct gr_result *result)
{
    struct draw *draw = draw_of(cmd);
    if (!gr_redis_typed(cmd, result) ||
        (result = gr_redis_collect(session, cmd, index, result)) == NULL || cmd->failed)
        return false;
    uint32_t count = result->item_count, before = draw->drawn;
    bool is_all = draw->step == WHOLE || result->value.type == GR_TYPE_NONE ||
                  (count > 0 && count >= result->value.count) ||
                  (draw->step == NEIGHBORS && count <= cmd->ask.scope.section->stop);
    draw->size = is_all ? count : result->value.count;
    if (draw->table == NULL)
        begin(session, cmd);
    if (is_all)
        draw_from(session, cmd, result, count, count);
    else if (draw->step != FIRST)
        draw_from(session, cmd, result, draw->step == SLOTS ? draw->slots : count, draw->picks);
    if (is_all || draw->drawn == draw->wanted)
        return true;
    if (draw->step == SLOTS)
        draw->misses = draw->drawn > before ? 0 : draw->misses + 1;
    ask_again(cmd, next_window(session, draw));
    return false;
}

// ---- SPOP ------------------------------------------------------------------------------------

static struct gr_redis_size_hint *hint_of(struct gr_redis *session, const struct gr_key *key)
{
    return &session->host.shared->size_hint[key->hash % GR_REDIS_SIZE_HINTS];
}

// redis_random-8.
static void begin_with_hint(struct gr_redis *session, struct gr_redis_command *cmd)
{
    struct gr_redis_size_hint *hint = hint_of(session, &cmd->key[0]);
    struct draw *draw = draw_of(cmd);
    if (hint->key_hash != cmd->key[0].hash || hint->uses == 0)
        return;
    hint->uses--;
    draw->size = hint->size;
    draw->wanted = 1;
    struct gr_section section = next_window(session, draw);
    cmd->ask.scope.section = gr_section_copy(&cmd->arena, &section);
}

GR_REDIS_PREPARE(spop)
{
    struct draw *draw = draw_of(cmd);
    if (cmd->arg_count > 3) {
        gr_redis_fail_syntax(cmd);
    } else if (gr_redis_read_count(cmd, 2, &draw->count)) {
        struct gr_section section = random_range(session, draw->count != 0); // redis_random-6
        cmd->ask.limit = (uint32_t)GR_MIN(draw->count, (int64_t)GR_BATCH_ELEMENTS);
        bool is_valid = gr_redis_ask_section(cmd, &section);
        cmd->has_batches = is_valid && draw->count > 1; // redis_random-4
        if (is_valid && draw->count == 1)
            begin_with_hint(session, cmd);
    }
}

static void set_pops(struct gr_request *request, bool pops)
{
    request->op = pops ? GR_OP_UPDATE : GR_OP_GET;
    request->verb = pops ? GR_VERB_POP : GR_VERB_SET;
    request->want_old = pops;
    request->limit = pops;
}

// True: the command has all its members. The result of a pop lacks the size of the key, so a read follows the first.
static bool take_pop(struct gr_redis *session, struct gr_redis_command *cmd, uint32_t index,
    const struct gr_result *result)
{
    struct draw *draw = draw_of(cmd);
    if ((result = gr_redis_collect(session, cmd, index, result)) == NULL)
        return false;
    for (uint32_t i = 0; i < result->item_count; i++)
        keep(cmd, &result->item[i]);
    draw->popped = draw->drawn;
    if (draw->drawn == draw->count || !result->existed || draw->step == NEIGHBORS)
        return true;
    if (draw->step == FIRST) {
        set_pops(&cmd->ask, false);
        ask_again(cmd, random_range(session, 1));
    } else {
        draw->misses++;
        ask_again(cmd, next_window(session, draw));
    }
    return false;
}

// redis_random-4. True: all members that were drawn are removed.
static bool remove_drawn(struct gr_redis_command *cmd)
{
    struct draw *draw = draw_of(cmd);
    if (draw->step != REMOVAL) {
        uint32_t count = draw->drawn - draw->popped;
        struct gr_bytes *name = gr_arena_array(&cmd->page, struct gr_bytes, count);
        for (uint32_t i = 0; i < count; i++)
            name[i] = draw->item[draw->popped + i].name;
        draw->removal = (struct gr_request){.op = GR_OP_UPDATE,
            .verb = GR_VERB_REMOVE,
            .key = cmd->key[0],
            .essential = true, // redis_collect-3
            .scope = {.type = GR_TYPE_SET, .name = name, .count = gr_names_sort(name, count)}};
        draw->step = REMOVAL;
    }
    if (draw->removal.scope.count == 0)
        return true;
    cmd->ask = gr_redis_next_batch(&draw->removal);
    cmd->again = &cmd->ask;
    return false;
}

GR_REDIS_TAKE(spop)
{
    struct draw *draw = draw_of(cmd);
    bool is_done = false;
    if (cmd->ask.verb == GR_VERB_POP) {
        is_done = take_pop(session, cmd, index, result);
    } else if (draw->count > 1) {
        is_done = (draw->step == REMOVAL || take_window(session, cmd, index, result)) &&
                  remove_drawn(cmd);
    } else { // It is only an estimate, because the key is not locked.
        draw->size = result->value.count;
        draw->wanted = 1;
        *hint_of(session, &cmd->key[0]) = (struct gr_redis_size_hint){
            cmd->key[0].hash, draw->size, GR_MIN(draw->size / HINT_PARTS, (uint32_t)HINT_USES_MAX)};
        set_pops(&cmd->ask, true);
        ask_again(cmd, next_window(session, draw));
    }
    if (!is_done || !gr_redis_items_fit(session, cmd, draw->item, draw->drawn, GR_REDIS_NAMES))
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
        struct gr_section section = random_range(session, draw->count != 0); // redis_random-6
        (void)gr_redis_ask_section(cmd, &section);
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
    if (take_window(session, cmd, index, result))
        reply_draw(session, cmd);
}
