// Commands that write one key from others: RENAME, RENAMENX, COPY, MOVE, SMOVE and the set commands that store.
//
// Each runs in a transaction (redis_transaction.c). It reads its keys, and then makes a short list of
// writes, which are submitted one after the other.
//
// Source: redis.io/commands. Error texts and the order of checks match redis-server 7.0.
//
//   redis_move-1  Limits are checked before the first write, so a destination is not deleted for a
//       value that cannot be stored.
//   redis_move-2  The source of a move is changed last and committed last (commit-6), so a failure
//       loses no data. If any write after the first is refused, the transaction fails.
//   redis_move-3  The TTL follows the first batch of elements, so it is in the destination's first write.
//   redis_move-4  A string keeps its siblings, with their timestamps and TTLs. Each is a step (restore-3), and all are one write.
//
// Owns: the value that was read and the list of writes, in the command's arena.
#include <string.h>

#include "core/data/score.h"
#include "redis/data/redis_collect.h"

enum { SOURCE, DESTINATION, WRITES_MAX = 5 };

struct gr_redis_move {
    struct gr_request content; // that writes what the source holds
    struct gr_wall expires;
    enum gr_type type[2]; // of the source and the destination
    bool replaces, has_member, begun;
    struct gr_request write[WRITES_MAX];
    uint32_t count, next;
    struct gr_request *sibling; // redis_move-4: those that have yet to follow the first write
    uint32_t sibling_count;
};

// ---- the list of writes ----------------------------------------------------------------------

static void add_write(struct gr_redis_move *move, const struct gr_key *key, struct gr_request write)
{
    gr_assert(move->count < WRITES_MAX);
    write.op = GR_OP_UPDATE;
    write.key = *key;
    write.essential = move->count > 0; // redis_move-2
    move->write[move->count++] = write;
}

static struct gr_redis_move *move_of(const struct gr_redis_command *cmd)
{
    return cmd->state;
}

// redis_move-1.
static enum gr_err check_limits(const struct gr_redis *session, const struct gr_redis_command *cmd)
{
    const struct gr_request *content = &move_of(cmd)->content;
    size_t value_max = session->host.agreed(session->host.host, GR_AGREED_VALUE_MAX), bytes = 0;
    for (uint32_t i = 0; i < content->scope.count; i++) {
        size_t size = content->values == NULL ? 0 : content->values[i].size;
        if (size > value_max && content->scope.type != GR_TYPE_ZSET)
            return GR_ERR_LIMIT_VALUE;
        bytes += content->scope.name[i].size + size;
    }
    return content->scope.count == 0 || gr_redis_limits_result(session, cmd)
               ? GR_OK
               : gr_collection_fits(content->scope.type, content->scope.count, bytes);
}

// The key gets move->content and move->expires.
static void replace(
    struct gr_redis *session, struct gr_redis_command *cmd, const struct gr_key *key)
{
    struct gr_redis_move *move = move_of(cmd);
    enum gr_err err = check_limits(session, cmd);
    if (err != GR_OK)
        gr_redis_fail_with(cmd, &(struct gr_result){.outcome = GR_REJECTED, .err = err});
    bool string = move->content.verb != GR_VERB_INSERT;
    if (!string)
        add_write(move, key, (struct gr_request){.verb = GR_VERB_DELETE});
    if (!string && move->expires.ms != 0) { // redis_move-3
        add_write(move, key, gr_redis_next_batch(&move->content));
        add_write(move, key, (struct gr_request){.verb = GR_VERB_EXPIRE, .expires = move->expires});
    }
    if (string || move->content.scope.count > 0)
        add_write(move, key, move->content);
}

// For `close`. True: all are done, and the reply is written.
static bool write_next(struct gr_redis *session, struct gr_redis_command *cmd)
{
    struct gr_redis_move *move = move_of(cmd);
    if (cmd->failed)
        return false;
    if (move->begun && move->sibling_count > 0) {
        cmd->ask = move->sibling[--move->sibling_count];
        cmd->ask.key = move->write[0].key;
        gr_redis_more(session, cmd, 1, false);
        return false;
    }
    if (move->next == move->count)
        return strcmp(cmd->spec->name, "rename") == 0 ? gr_redis_close_ok(session, cmd)
                                                      : gr_redis_close_sum(session, cmd);
    struct gr_request *write = &move->write[move->next];
    bool is_insert = write->verb == GR_VERB_INSERT;
    uint32_t later = write->limit;
    cmd->ask = is_insert ? gr_redis_next_batch(write) : *write;
    cmd->ask.limit += is_insert ? later : 0;
    move->next += !is_insert || write->scope.count == 0;
    move->begun = true;
    cmd->key = NULL;
    gr_redis_more(session, cmd, 1, false);
    return false;
}

bool gr_redis_store_set(struct gr_redis *session, struct gr_redis_command *cmd,
    const struct gr_key *key, const struct gr_bytes *member, const struct gr_bytes *score,
    size_t count)
{
    if (key != NULL) { // the first call
        cmd->state = gr_arena_new(&cmd->arena, struct gr_redis_move);
        move_of(cmd)->content = (struct gr_request){.verb = GR_VERB_INSERT,
            .scope = {.type = (uint8_t)gr_redis_type(cmd->spec),
                .name = member,
                .count = (uint32_t)count},
            .values = score};
        cmd->sum = (int64_t)count;
        replace(session, cmd, key);
    }
    return write_next(session, cmd);
}

// ---- RENAME, RENAMENX, COPY, MOVE ------------------------------------------------------------

// False: failed.
static bool read_both(struct gr_redis_command *cmd, bool replaces)
{
    gr_redis_keep_words(cmd);
    cmd->ask = (struct gr_request){.op = GR_OP_GET, .scope.all = true};
    cmd->state = gr_arena_new(&cmd->arena, struct gr_redis_move);
    move_of(cmd)->replaces = replaces;
    if (!gr_redis_keys(cmd, 1, 3, 1, false))
        return false;
    cmd->total = replaces ? 1 : 2;
    return true;
}

GR_REDIS_PREPARE(rename)
{
    (void)session;
    (void)read_both(cmd, !(cmd->spec->flags & GR_REDIS_CONDITION));
}

static void read_database(
    struct gr_redis *session, struct gr_redis_command *cmd, struct gr_bytes word, int64_t *ret)
{
    if (gr_redis_integer(cmd, word, ret) &&
        (*ret < 0 || *ret >= session->host.agreed(session->host.host, GR_AGREED_DATABASES)))
        gr_redis_fail(cmd, "ERR DB index is out of range");
}

static void set_destination(struct gr_redis_command *cmd, int64_t database, struct gr_bytes name)
{
    cmd->database = (uint32_t)database;
    cmd->key[DESTINATION] = gr_key_make(gr_redis_bucket(cmd), name);
    if (gr_key_equal(&cmd->key[SOURCE], &cmd->key[DESTINATION]))
        gr_redis_fail(cmd, "ERR source and destination objects are the same");
}

// MOVE key database
GR_REDIS_PREPARE(move)
{
    int64_t database;
    read_database(session, cmd, cmd->arg[2], &database);
    if (!cmd->failed && read_both(cmd, false))
        set_destination(cmd, database, cmd->arg[1]);
}

// COPY source destination [DB number] [REPLACE]
GR_REDIS_PREPARE(copy)
{
    int64_t database = cmd->database;
    bool replaces = false;
    for (uint32_t i = 3; i < cmd->arg_count && !cmd->failed; i++) {
        if (gr_redis_is(cmd->arg[i], "replace"))
            replaces = true;
        else if (!gr_redis_is(cmd->arg[i], "db") || ++i == cmd->arg_count)
            gr_redis_fail_syntax(cmd);
        else
            read_database(session, cmd, cmd->arg[i], &database);
    }
    if (!cmd->failed && (replaces || gr_redis_condition(session, cmd)) && read_both(cmd, replaces))
        set_destination(cmd, database, cmd->arg[2]);
}

// `text` is the value as it is shown, without its metadata.
static struct gr_request string_of(
    struct gr_arena *arena, const struct gr_result *read, const struct gr_sibling *text)
{
    const struct gr_sibling *stored = gr_record_find(read->merged, &text->dot);
    struct gr_bytes metadata = {0};
    if (stored != NULL && stored->has_metadata)
        (void)gr_metadata_split(stored->value, &metadata);
    return (struct gr_request){.verb = GR_VERB_SET,
        .value = metadata.size > 0 ? gr_metadata_join(arena, text->value, metadata)
                                   : gr_arena_copy(arena, text->value),
        .has_metadata = metadata.size > 0,
        .expires = text->expires};
}

// `is_kept`: the items last as long as the command.
static struct gr_request content_of(
    struct gr_arena *arena, const struct gr_result *read, bool is_kept)
{
    const struct gr_sibling *text = gr_redis_visible(read);
    if (text != NULL)
        return string_of(arena, read, text);
    struct gr_bytes *name = gr_arena_array(arena, struct gr_bytes, read->item_count);
    struct gr_bytes *value = gr_arena_array(arena, struct gr_bytes, read->item_count);
    enum gr_type type = read->value.type;
    const struct gr_item *item =
        type == GR_TYPE_LIST ? gr_redis_sorted_items(arena, read) : read->item;
    for (uint32_t i = 0; i < read->item_count; i++) {
        name[i] = is_kept ? item[i].name : gr_arena_copy(arena, item[i].name);
        value[i] = type == GR_TYPE_ZSET ? gr_rank_join(arena, item[i].rank, item[i].value)
                   : is_kept            ? item[i].value
                                        : gr_arena_copy(arena, item[i].value);
    }
    struct gr_request insert = {.verb = GR_VERB_INSERT,
        .scope = {.type = (uint8_t)type, .name = name, .count = read->item_count},
        .values = gr_collections[type].has_values ? value : NULL};
    return type == GR_TYPE_LIST ? gr_redis_push(arena, value, read->item_count, true) : insert;
}

// redis_move-4. False: the source has no siblings.
static bool keep_siblings(struct gr_redis_command *cmd, const struct gr_result *read)
{
    struct gr_redis_move *move = move_of(cmd);
    const struct gr_sibling **live =
        gr_arena_array(&cmd->arena, const struct gr_sibling *, read->record.count);
    uint16_t count = (uint16_t)gr_record_values(&read->record, read->now, live);
    if (count < 2)
        return false;
    struct gr_origin *origin = gr_arena_array(&cmd->arena, struct gr_origin, count);
    move->sibling = gr_arena_array(&cmd->arena, struct gr_request, count);
    for (uint16_t i = 0; i < count; i++) {
        struct gr_request *write = &move->sibling[i];
        origin[i] = live[i]->origin;
        *write = string_of(&cmd->arena, read, live[i]);
        write->op = GR_OP_UPDATE;
        write->verb = GR_VERB_RESTORE;
        write->essential = true;
        write->restore = (struct gr_restore){
            .origin = origin, .count = count, .at = i, .continues = i < count - 1};
    }
    move->sibling_count = count - 1U;
    move->content = move->sibling[count - 1];
    return true;
}

GR_REDIS_TAKE(copy)
{
    if (result->op != GR_OP_GET ||
        (index == SOURCE && (result = gr_redis_collect(session, cmd, index, result)) == NULL))
        return;
    move_of(cmd)->type[index] = result->value.type;
    if (index == SOURCE && result->value.type != GR_TYPE_NONE && !keep_siblings(cmd, result)) {
        move_of(cmd)->content = content_of(&cmd->arena, result, cmd->steps != NULL);
        move_of(cmd)->expires = result->value.expires;
    }
}

GR_REDIS_CLOSE(copy)
{
    struct gr_redis_move *move = move_of(cmd);
    bool renames = cmd->spec->prepare == gr_redis_prepare_rename;
    bool moves = renames || cmd->spec->prepare == gr_redis_prepare_move;
    if (move->begun)
        return write_next(session, cmd);
    if (renames && move->type[SOURCE] == GR_TYPE_NONE)
        gr_redis_fail(cmd, "ERR no such key");
    cmd->sum = move->type[SOURCE] != GR_TYPE_NONE && move->type[DESTINATION] == GR_TYPE_NONE &&
               !gr_key_equal(&cmd->key[SOURCE], &cmd->key[DESTINATION]);
    if (cmd->sum > 0)
        replace(session, cmd, &cmd->key[DESTINATION]);
    if (cmd->sum > 0 && moves) // redis_move-2
        add_write(
            move, &cmd->key[SOURCE], (struct gr_request){.verb = GR_VERB_DELETE, .last = true});
    return write_next(session, cmd);
}

// ---- SMOVE source destination member ---------------------------------------------------------

GR_REDIS_PREPARE(smove)
{
    (void)session;
    if (!read_both(cmd, false))
        return;
    cmd->ask.scope = (struct gr_scope){.type = GR_TYPE_SET, .name = &cmd->arg[3], .count = 1};
    if (cmd->arg[3].size > GR_ELEMENT_NAME_BYTES_MAX) // no set has such a member
        cmd->ask.scope.count = 0;
}

GR_REDIS_TAKE(smove)
{
    (void)session;
    if (result->op != GR_OP_GET)
        return;
    move_of(cmd)->type[index] = result->value.type;
    for (uint32_t i = 0; index == SOURCE && i < result->item_count; i++)
        move_of(cmd)->has_member |= gr_bytes_equal(result->item[i].name, cmd->arg[3]);
}

GR_REDIS_CLOSE(smove)
{
    struct gr_redis_move *move = move_of(cmd);
    if (move->begun || move->type[SOURCE] == GR_TYPE_NONE)
        return write_next(session, cmd);
    if (move->type[SOURCE] != GR_TYPE_SET ||
        (move->type[DESTINATION] != GR_TYPE_SET && move->type[DESTINATION] != GR_TYPE_NONE))
        gr_redis_fail_with(
            cmd, &(struct gr_result){.outcome = GR_REJECTED, .err = GR_ERR_WRONG_TYPE});
    cmd->sum = move->has_member;
    if (move->has_member && !gr_key_equal(&cmd->key[SOURCE], &cmd->key[DESTINATION])) {
        struct gr_scope member = cmd->ask.scope;
        add_write(move, &cmd->key[DESTINATION],
            (struct gr_request){.verb = GR_VERB_INSERT, .scope = member});
        add_write(move, &cmd->key[SOURCE],
            (struct gr_request){.verb = GR_VERB_REMOVE, .scope = member, .last = true});
    }
    return write_next(session, cmd);
}
