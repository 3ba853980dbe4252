// MULTI, EXEC and WATCH. The code calls a MULTI/EXEC block a batch.
//
// Writes have no total order, so a block cannot be atomic or isolated. The other properties of a
// Redis transaction hold: commands are queued and validated, run in order, and answered together.
// Other clients may see a partly executed block.
//
//     WATCH ... -> MULTI -> commands are queued -> EXEC -watched keys are reread-> running -> ended
//                    '-> DISCARD; one was rejected: EXECABORT   '-one has changed: nil
//
// Source: redis.io/docs (transactions). Error texts match redis-server 7.0.
//
//   redis_batch-1  No command of a block is executed if one of its commands, or a preceding WATCH,
//       was rejected.
//   redis_batch-2  A watched key has changed if R owners return different writes for it than they
//       did at WATCH. The block holds the node-local locks on the watched keys from that check
//       until it ends (redis_condition-2).
//
// Owns: the queued arguments and watched keys of a session's block. Limits: BYTES_MAX in total.
#include "base/hash.h"
#include "redis/redis_inside.h"

enum { BYTES_MAX = 64 << 20 };

struct queued {
    struct gr_list_node link;
    uint32_t count;
    struct gr_bytes word[];
};

struct watched {
    struct gr_list_node link;
    struct gr_key key;
    uint64_t mark;
};

void gr_redis_batch_end(struct gr_redis *session)
{
    gr_redis_turn_leave(&session->batch.turn);
    gr_arena_deinit(&session->batch.arena);
    session->batch = (struct gr_redis_batch){0};
}

// False: failed.
static bool has_room(const struct gr_redis *session, struct gr_redis_command *cmd)
{
    if (session->batch.arena.bytes > BYTES_MAX)
        gr_redis_fail(cmd,
            "ERR MULTI/EXEC block exceeds the limit of %d MiB; split it into smaller blocks",
            BYTES_MAX >> 20);
    return !cmd->failed;
}

// redis_batch-1. A MULTI or WATCH inside is refused and no more.
void gr_redis_batch_failed(struct gr_redis *session, const struct gr_redis_command *cmd)
{
    struct gr_redis_batch *batch = &session->batch;
    const struct gr_redis_spec *spec = cmd->spec;
    if (cmd->inner)
        return;
    if (spec != NULL && spec->run == gr_redis_run_exec && batch->open)
        gr_redis_batch_end(session);
    else if (spec != NULL && spec->take == gr_redis_take_watch)
        batch->wrong |= cmd->denied || (!batch->open && cmd->arg_count > 1);
    else
        batch->wrong |= batch->open && (spec == NULL || spec->run != gr_redis_run_multi);
}

// ---- queueing --------------------------------------------------------------------------------

GR_REDIS_RUN(multi)
{
    if (session->batch.open)
        gr_redis_fail(cmd, "ERR MULTI calls can not be nested");
    else
        gr_redis_run_ok(session, cmd);
    session->batch.open = true;
}

GR_REDIS_RUN(discard)
{
    if (!session->batch.open)
        gr_redis_fail(cmd, "ERR DISCARD without MULTI");
    else
        gr_redis_run_unwatch(session, cmd);
}

static void queue(struct gr_redis *session, struct gr_redis_command *cmd)
{
    struct gr_redis_batch *batch = &session->batch;
    if (!has_room(session, cmd))
        return;
    struct queued *queued =
        gr_arena_take_zero(&batch->arena, sizeof *queued + cmd->arg_count * sizeof *queued->word);
    for (; queued->count < cmd->arg_count; queued->count++)
        queued->word[queued->count] = gr_arena_copy(&batch->arena, cmd->arg[queued->count]);
    gr_list_append(&batch->commands, &queued->link);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_simple(&resp, "QUEUED");
}

// What is wrong with its words is said when it runs, as in Redis.
void gr_redis_batch_queue(struct gr_redis_command *cmd)
{
    static const struct gr_redis_spec queues = {"multi", -1, GR_REDIS_LOADING, .run = queue};
    cmd->spec = &queues;
    cmd->failed = cmd->in_turn = cmd->takes = false;
    cmd->total = cmd->key_count = 0;
}

// ---- watching --------------------------------------------------------------------------------

// redis_batch-2. 0: the key is not there.
static uint64_t mark_of(const struct gr_result *read)
{
    uint64_t mark = gr_folder_census(read->merged).digest;
    for (uint32_t i = 0; i < read->record.count; i++) {
        const struct gr_sibling *at = &read->record.sibling[i];
        uint64_t write[] = {
            at->origin.time, at->origin.id.run, at->origin.id.number, (uint64_t)at->expires.ms};
        mark += gr_hash64(at->value, gr_hash64(gr_bytes(write, sizeof write), 0));
    }
    return read->value.type == GR_TYPE_NONE ? 0 : mark | 1;
}

GR_REDIS_PREPARE(watch)
{
    gr_redis_keep_words(cmd);
    cmd->ask.op = GR_OP_GET;
    cmd->in_turn = false;
    if (session->batch.open)
        gr_redis_fail(cmd, "ERR WATCH inside MULTI is not allowed");
    else
        (void)gr_redis_keys(cmd, 1, cmd->arg_count, 1, true);
}

GR_REDIS_TAKE(watch)
{
    struct gr_redis_batch *batch = &session->batch;
    if (!has_room(session, cmd))
        return;
    struct watched *watched = gr_arena_new(&batch->arena, struct watched);
    watched->key = gr_key_copy(&batch->arena, &cmd->key[index]);
    watched->mark = mark_of(result);
    gr_list_append(&batch->watched, &watched->link);
}

GR_REDIS_RUN(unwatch)
{
    if (!cmd->inner)
        gr_redis_batch_end(session);
    gr_redis_run_ok(session, cmd);
}

// ---- running ---------------------------------------------------------------------------------

// cmd->sum counts the watched keys that have changed.
GR_REDIS_PREPARE(exec)
{
    const struct gr_redis_batch *batch = &session->batch;
    if (!batch->open || batch->wrong || batch->watched.count == 0 ||
        !gr_redis_condition(session, cmd))
        return;
    cmd->ask.op = GR_OP_GET;
    cmd->notes = true;
    cmd->key = gr_arena_array(&cmd->arena, struct gr_key, batch->watched.count);
    cmd->marks = gr_arena_array(&cmd->arena, uint64_t, batch->watched.count);
    for (const struct gr_list_node *at = batch->watched.first; at != NULL; at = at->after) {
        cmd->key[cmd->total] = ((const struct watched *)at)->key;
        cmd->marks[cmd->total++] = ((const struct watched *)at)->mark;
    }
    cmd->key_count = cmd->total;
}

GR_REDIS_TAKE(exec)
{
    (void)session;
    cmd->sum += mark_of(result) != cmd->marks[index];
}

GR_REDIS_CLOSE(exec)
{
    gr_redis_run_exec(session, cmd);
    return !cmd->failed;
}

// Only the head of the reply: what follows is what the commands answer.
GR_REDIS_RUN(exec)
{
    struct gr_redis_batch *batch = &session->batch;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (!batch->open) {
        gr_redis_fail(cmd, "ERR EXEC without MULTI");
    } else if (batch->wrong) {
        gr_redis_fail(cmd, "EXECABORT Transaction discarded because of previous errors.");
    } else if (cmd->sum > 0) {
        gr_resp_null_array(&resp);
        gr_redis_batch_end(session);
    } else {
        gr_resp_array(&resp, batch->commands.count);
        batch->open = false;
        batch->running = true;
        batch->mute = cmd->mute;
        batch->turn = cmd->turn;
        cmd->turn = NULL;
    }
}

struct gr_redis_command *gr_redis_batch_next(struct gr_redis *session)
{
    gr_assert(session->batch.running && session->queue.count == 0); // redis-7
    const struct queued *next = (const struct queued *)gr_list_take(&session->batch.commands);
    if (next == NULL) {
        gr_redis_batch_end(session);
        return NULL;
    }
    struct gr_redis_command *cmd = gr_redis_command_of(session, next->word, next->count);
    cmd->mute = session->batch.mute;
    return cmd;
}
