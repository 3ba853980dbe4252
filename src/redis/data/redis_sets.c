// Intersection, union and difference of sets: SINTER, SINTERCARD, SUNION, SDIFF and their STORE forms.
//
// The sets are on different nodes. Each is read separately, and the result is computed here.
//
// Source: redis.io/commands, group "set". Error texts and the order of checks match redis-server
// 7.0.
//
//   redis_sets-1  An intersection or a difference first reads up to FIRST_MEMBERS of each set, with its size.
//   redis_sets-2  Its base is the smallest set, or the first of a difference. The base is read whole.
//   redis_sets-3  Of a much larger set, only the members of the base are looked up. Others are read whole.
//       These reads follow each other, as continuations of the call that has ended last.
//
// Owns: a copy of each set, in the command's page arena. Limits: the connection's limit on buffered
// results (redis-6).
#include <stdlib.h>
#include <string.h>

#include "redis/data/redis_collect.h"

// Sorted.
struct gr_redis_members {
    struct gr_bytes *name;
    size_t count;
};

// Which members of two sets stay.
enum { OF_FIRST = 1, OF_SECOND = 2, OF_BOTH = 4, OF_ANY = 7 };

enum { FIRST_MEMBERS = 128, LARGER_FACTOR = 4, LOOKUP_MEMBERS = 1000, LOOKUP_BYTES = 1 << 20 };

struct sets {
    struct gr_redis_members *members; // of call i
    uint32_t *unread;                 // likewise: the size of a set that must be read again, or 0
    uint32_t begun;                   // sets whose first read has ended
    uint32_t base, current;           // redis_sets-2, redis_sets-3
    size_t looked_up;                 // members of the base, in the current set
    uint32_t bytes;
    int64_t limit; // of SINTERCARD
};

static struct sets *sets_of(struct gr_redis_command *cmd)
{
    return GR_REDIS_STATE(cmd, struct sets);
}

static bool is_difference(const struct gr_redis_command *cmd)
{
    return strncmp(cmd->spec->name, "sdiff", 5) == 0;
}

static bool is_union(const struct gr_redis_command *cmd)
{
    return strncmp(cmd->spec->name, "sunion", 6) == 0;
}

static void ask_sets(struct gr_redis_command *cmd, uint32_t first, uint32_t end)
{
    cmd->ask.op = GR_OP_GET;
    cmd->ask.scope = GR_SCOPE_ALL;
    if (!is_union(cmd)) { // redis_sets-1
        gr_redis_keep_words(cmd);
        struct gr_section section = gr_section_all(GR_ORDER_PLACE);
        section.stop = FIRST_MEMBERS - 1;
        cmd->ask.scope = (struct gr_scope){
            .type = GR_TYPE_SET, .section = gr_section_copy(&cmd->arena, &section)};
    }
    if (!gr_redis_keys(cmd, first, end, 1, false))
        return;
    struct sets *sets = sets_of(cmd);
    sets->members = gr_arena_take_zero(&cmd->arena, cmd->total * sizeof *sets->members);
    sets->unread = gr_arena_take_zero(&cmd->arena, cmd->total * sizeof *sets->unread);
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

// ---- reading ---------------------------------------------------------------------------------

static int by_name(const void *a, const void *b)
{
    return gr_bytes_compare(*(const struct gr_bytes *)a, *(const struct gr_bytes *)b);
}

// False: the command keeps too much, and has failed.
static bool count_bytes(struct gr_redis *session, struct gr_redis_command *cmd, size_t bytes)
{
    gr_redis_gather(session, cmd, cmd->page.bytes - cmd->gathered);
    cmd->answer_bytes = 0; // all that is kept so far is judged each time
    return gr_redis_room(session, cmd, sets_of(cmd)->bytes += (uint32_t)bytes);
}

static void keep_members(struct gr_redis *session, struct gr_redis_command *cmd, uint32_t set,
    const struct gr_result *result, bool copies)
{
    struct gr_bytes *name = gr_arena_array(&cmd->page, struct gr_bytes, result->item_count);
    size_t bytes = result->item_count * sizeof *name;
    for (uint32_t i = 0; i < result->item_count; i++) {
        bytes += result->item[i].name.size;
        name[i] = copies ? gr_arena_copy(&cmd->page, result->item[i].name) : result->item[i].name;
    }
    sets_of(cmd)->members[set] = (struct gr_redis_members){name, result->item_count};
    (void)count_bytes(session, cmd, bytes);
}

// False: more steps follow, or the command has failed.
static bool take_whole(struct gr_redis *session, struct gr_redis_command *cmd, uint32_t index,
    uint32_t set, const struct gr_result *step)
{
    const struct gr_result *all = gr_redis_collect(session, cmd, index, step);
    if (all != NULL)
        keep_members(session, cmd, set, all, all == step);
    return all != NULL;
}

// redis_sets-1.
static void take_first(struct gr_redis *session, struct gr_redis_command *cmd, uint32_t set,
    const struct gr_result *result)
{
    if (result->more != NULL || result->item_count >= FIRST_MEMBERS) {
        sets_of(cmd)->unread[set] = GR_MAX(result->value.count, (uint32_t)FIRST_MEMBERS);
        return;
    }
    keep_members(session, cmd, set, result, true);
    if (result->item_count > 1)
        qsort(
            sets_of(cmd)->members[set].name, result->item_count, sizeof(struct gr_bytes), by_name);
}

// redis_sets-3. False: more members must be looked up.
static bool take_found(struct gr_redis_command *cmd, const struct gr_result *result)
{
    struct sets *sets = sets_of(cmd);
    struct gr_redis_members *found = &sets->members[sets->current];
    for (uint32_t i = 0; i < cmd->ask.scope.count; i++)
        if (gr_redis_find_item(result, &cmd->ask.scope.name[i]) != NULL)
            found->name[found->count++] = cmd->ask.scope.name[i];
    sets->looked_up += cmd->ask.scope.count;
    return sets->looked_up == sets->members[sets->base].count;
}

static size_t size_of(const struct sets *sets, uint32_t set)
{
    return sets->unread[set] + sets->members[set].count;
}

static void ask_again(struct gr_redis_command *cmd, struct gr_scope scope)
{
    cmd->ask.key = cmd->key[sets_of(cmd)->current];
    cmd->ask.scope = scope;
    cmd->again = &cmd->ask;
}

static void look_up(struct gr_redis_command *cmd)
{
    const struct sets *sets = sets_of(cmd);
    const struct gr_redis_members *base = &sets->members[sets->base];
    struct gr_scope scope = {.type = GR_TYPE_SET, .name = base->name + sets->looked_up};
    // A transaction holds locks, so it takes larger steps.
    size_t count =
        GR_MIN(base->count - sets->looked_up, cmd->inner ? GR_BATCH_ELEMENTS : LOOKUP_MEMBERS);
    for (size_t bytes = 0; scope.count < count && bytes < LOOKUP_BYTES; scope.count++)
        bytes += scope.name[scope.count].size;
    ask_again(cmd, scope);
}

// redis_sets-2, redis_sets-3. Does nothing if the result is known.
static void read_next_set(struct gr_redis *session, struct gr_redis_command *cmd)
{
    struct sets *sets = sets_of(cmd);
    size_t base_size = size_of(sets, sets->base);
    sets->current = sets->base;
    for (uint32_t i = 0; i < cmd->total && sets->unread[sets->current] == 0; i++)
        sets->current = i;
    if (sets->unread[sets->current] == 0 || base_size == 0)
        return;
    if (sets->unread[sets->current] <= LARGER_FACTOR * base_size) {
        ask_again(cmd, GR_SCOPE_ALL);
        return;
    }
    if (!count_bytes(session, cmd, base_size * sizeof(struct gr_bytes)))
        return;
    sets->members[sets->current].name = gr_arena_array(&cmd->page, struct gr_bytes, base_size);
    sets->looked_up = 0;
    look_up(cmd);
}

GR_REDIS_TAKE(sets)
{
    if (result->op != GR_OP_GET || !gr_redis_typed(cmd, result))
        return;
    struct sets *sets = sets_of(cmd);
    if (is_union(cmd)) {
        (void)take_whole(session, cmd, index, index, result);
        return;
    }
    if (sets->begun < cmd->total) {
        take_first(session, cmd, index, result);
        if (++sets->begun < cmd->total)
            return;
        for (uint32_t i = 1; i < cmd->total && !is_difference(cmd); i++)
            sets->base = size_of(sets, i) < size_of(sets, sets->base) ? i : sets->base;
    } else if (cmd->ask.scope.all ? take_whole(session, cmd, index, sets->current, result)
                                  : take_found(cmd, result)) {
        sets->unread[sets->current] = 0;
    } else {
        if (!cmd->ask.scope.all)
            look_up(cmd);
        return;
    }
    read_next_set(session, cmd);
}

// ---- the result ------------------------------------------------------------------------------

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
    bool less = is_difference(cmd), any = is_union(cmd);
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
