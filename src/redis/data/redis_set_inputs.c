// Reads the inputs of an intersection, union or difference. Each key is read separately.
//
//   redis_set_inputs-1  An intersection or a difference first reads up to FIRST_MEMBERS of each input, with its size.
//   redis_set_inputs-2  Its base is the smallest input, or the first of a difference. The base is read whole.
//   redis_set_inputs-3  Of a much larger input, only the members of the base are looked up. Others are read whole.
//       These reads follow each other, as continuations of the call that has ended last.
//   redis_set_inputs-4  The commands on sorted sets also accept sets. Their first read has no members.
//
// Owns: the members, in the command's page arena. Limits: the connection's limit on buffered results (redis-6).
#include "redis/data/redis_set_inputs.h"

#include <stdlib.h>
#include <string.h>

enum { FIRST_MEMBERS = 128, LARGER_FACTOR = 4, LOOKUP_MEMBERS = 1000, LOOKUP_BYTES = 1 << 20 };

bool gr_set_inputs_ask(struct gr_redis_command *cmd, uint32_t first, uint32_t end)
{
    struct gr_set_inputs *inputs = gr_set_inputs_of(cmd);
    char letter = cmd->spec->name[1];
    inputs->operation = letter == 'i'   ? GR_SETS_INTERSECT
                        : letter == 'u' ? GR_SETS_UNITE
                                        : GR_SETS_SUBTRACT;
    gr_redis_keep_words(cmd);
    cmd->ask.op = GR_OP_GET;
    cmd->ask.scope = GR_SCOPE_ALL;
    if (inputs->operation != GR_SETS_UNITE) { // redis_set_inputs-1
        struct gr_section section = gr_section_all(GR_ORDER_PLACE);
        section.stop = FIRST_MEMBERS - 1;
        cmd->ask.scope = (struct gr_scope){.type = (uint8_t)gr_redis_type(cmd->spec),
            .section = gr_section_copy(&cmd->arena, &section)};
    }
    bool stores = cmd->spec->flags & GR_REDIS_WRITE;
    if (stores && !gr_redis_key(cmd))
        return false;
    const struct gr_key *destination = cmd->key;
    if (!gr_redis_keys(cmd, first, end, 1, false))
        return false;
    if (stores) {
        struct gr_key *key = gr_arena_array(&cmd->arena, struct gr_key, ++cmd->key_count);
        memcpy(key, cmd->key, cmd->total * sizeof *key);
        key[cmd->total] = *destination;
        cmd->key = key;
    }
    inputs->input = gr_arena_take_zero(&cmd->arena, cmd->total * sizeof *inputs->input);
    return true;
}

void gr_set_inputs_reply_count(struct gr_redis *session, struct gr_redis_command *cmd, size_t count)
{
    int64_t limit = gr_set_inputs_of(cmd)->limit;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_integer(&resp, limit > 0 ? GR_MIN(limit, (int64_t)count) : (int64_t)count);
}

// ---- results ---------------------------------------------------------------------------------

static void make_room(struct gr_redis_command *cmd, struct gr_set_input *input, size_t count)
{
    input->members = (struct gr_redis_members){
        .name = gr_arena_array(&cmd->page, struct gr_bytes, count),
        .rank = input->type == GR_TYPE_ZSET ? gr_arena_array(&cmd->page, uint64_t, count) : NULL};
}

static void add_member(struct gr_redis_members *members, struct gr_bytes name, uint64_t rank)
{
    if (members->rank != NULL)
        members->rank[members->count] = rank;
    members->name[members->count++] = name;
}

// False: the command keeps too much, and has failed.
static bool count_bytes(struct gr_redis *session, struct gr_redis_command *cmd, size_t bytes)
{
    gr_redis_gather(session, cmd, cmd->page.bytes - cmd->gathered);
    cmd->answer_bytes = 0; // all that is kept so far is judged each time
    return gr_redis_room(session, cmd, gr_set_inputs_of(cmd)->bytes += (uint32_t)bytes);
}

// The items are the whole input, sorted by name.
static void keep_all(struct gr_redis *session, struct gr_redis_command *cmd,
    struct gr_set_input *input, const struct gr_item *item, uint32_t count, bool copies)
{
    make_room(cmd, input, count);
    size_t bytes = count * sizeof(struct gr_bytes);
    for (uint32_t i = 0; i < count; i++) {
        bytes += item[i].name.size;
        add_member(&input->members, copies ? gr_arena_copy(&cmd->page, item[i].name) : item[i].name,
            item[i].rank);
    }
    input->size = count;
    input->is_unread = false;
    (void)count_bytes(session, cmd, bytes);
}

// The input stays unread while more steps follow.
static void take_whole(struct gr_redis *session, struct gr_redis_command *cmd, uint32_t index,
    struct gr_set_input *input, const struct gr_result *step)
{
    const struct gr_result *all = gr_redis_collect(session, cmd, index, step);
    if (all == NULL)
        return;
    input->type = all->value.type;
    keep_all(session, cmd, input, all->item, all->item_count, all == step);
}

static int by_name(const void *a, const void *b)
{
    return gr_bytes_compare(((const struct gr_item *)a)->name, ((const struct gr_item *)b)->name);
}

// redis_set_inputs-1, redis_set_inputs-4.
static void take_first(struct gr_redis *session, struct gr_redis_command *cmd,
    struct gr_set_input *input, const struct gr_result *result)
{
    input->type = result->value.type;
    input->size = GR_MAX(result->value.count, 1U);
    input->is_unread = result->more != NULL || result->item_count >= FIRST_MEMBERS ||
                       (input->type != GR_TYPE_NONE && input->type != cmd->ask.scope.type);
    if (input->is_unread)
        return;
    struct gr_item item[FIRST_MEMBERS];
    for (uint32_t i = 0; i < result->item_count; i++)
        item[i] = result->item[i];
    qsort(item, result->item_count, sizeof *item, by_name);
    keep_all(session, cmd, input, item, result->item_count, true);
}

// ---- further reads ---------------------------------------------------------------------------

static void ask_again(struct gr_redis_command *cmd, struct gr_scope scope)
{
    cmd->ask.key = cmd->key[gr_set_inputs_of(cmd)->current];
    cmd->ask.scope = scope;
    cmd->again = &cmd->ask;
}

static void look_up(struct gr_redis_command *cmd)
{
    const struct gr_set_inputs *inputs = gr_set_inputs_of(cmd);
    const struct gr_redis_members *base = &inputs->input[inputs->base].members;
    struct gr_scope scope = {.type = (uint8_t)inputs->input[inputs->current].type,
        .name = base->name + inputs->looked_up};
    // A transaction holds locks, so it takes larger steps.
    size_t count =
        GR_MIN(base->count - inputs->looked_up, cmd->inner ? GR_BATCH_ELEMENTS : LOOKUP_MEMBERS);
    for (size_t bytes = 0; scope.count < count && bytes < LOOKUP_BYTES; scope.count++)
        bytes += scope.name[scope.count].size;
    ask_again(cmd, scope);
}

// redis_set_inputs-3. The input stays unread while more members must be looked up.
static void take_found(
    struct gr_redis_command *cmd, struct gr_set_input *input, const struct gr_result *result)
{
    struct gr_set_inputs *inputs = gr_set_inputs_of(cmd);
    for (uint32_t i = 0; i < cmd->ask.scope.count && result->value.type == input->type; i++) {
        const struct gr_item *item = gr_redis_find_item(result, &cmd->ask.scope.name[i]);
        if (item != NULL)
            add_member(&input->members, cmd->ask.scope.name[i], item->rank);
    }
    inputs->looked_up += cmd->ask.scope.count;
    input->is_unread = inputs->looked_up < inputs->input[inputs->base].members.count;
    if (input->is_unread)
        look_up(cmd);
}

// redis_set_inputs-2, redis_set_inputs-3. Does nothing if the result is known.
static void read_next(struct gr_redis *session, struct gr_redis_command *cmd)
{
    struct gr_set_inputs *inputs = gr_set_inputs_of(cmd);
    size_t base_size = inputs->input[inputs->base].size;
    inputs->current = inputs->base;
    for (uint32_t i = 0; i < cmd->total && !inputs->input[inputs->current].is_unread; i++)
        inputs->current = i;
    struct gr_set_input *input = &inputs->input[inputs->current];
    if (!input->is_unread || base_size == 0)
        return;
    if (input->size <= LARGER_FACTOR * base_size) {
        ask_again(cmd, GR_SCOPE_ALL);
        return;
    }
    if (!count_bytes(session, cmd, base_size * sizeof(struct gr_bytes)))
        return;
    make_room(cmd, input, base_size);
    inputs->looked_up = 0;
    look_up(cmd);
}

GR_REDIS_TAKE(set_inputs)
{
    if (result->op != GR_OP_GET ||
        (result->value.type != GR_TYPE_SET && !gr_redis_typed(cmd, result)))
        return;
    struct gr_set_inputs *inputs = gr_set_inputs_of(cmd);
    struct gr_set_input *input = inputs->input;
    if (inputs->operation == GR_SETS_UNITE) {
        take_whole(session, cmd, index, &input[index], result);
        return;
    }
    if (inputs->begun == cmd->total) {
        input += inputs->current;
        if (cmd->ask.scope.all)
            take_whole(session, cmd, index, input, result);
        else
            take_found(cmd, input, result);
        if (!input->is_unread)
            read_next(session, cmd);
        return;
    }
    take_first(session, cmd, &input[index], result);
    if (++inputs->begun < cmd->total)
        return;
    for (uint32_t i = 1; i < cmd->total && inputs->operation == GR_SETS_INTERSECT; i++)
        inputs->base = input[i].size < input[inputs->base].size ? i : inputs->base;
    read_next(session, cmd);
}
