// MULTI, EXEC and WATCH. The code calls a MULTI/EXEC block a batch.
//
// Commands are queued and validated here. EXEC runs them as a transaction (redis_transaction.c).
//
//     WATCH ... -> MULTI -> commands are queued -> EXEC -watched keys are reread-> running -> ended
//                    '-> DISCARD; one was rejected: EXECABORT   '-one has changed: nil
//
// Source: redis.io/docs (transactions). Error texts match redis-server 7.0.
//
//   redis_batch-1  No command of a block is executed if one of its commands, or a preceding WATCH,
//       was rejected.
//   redis_batch-2  A watched key has changed if its coordinator returns another mark for it than it did
//       at WATCH. The transaction holds the key's lock from that check until it commits.
//
// Owns: the queued arguments and watched keys of a session's block. Limits: BYTES_MAX in total.
#include "redis/redis_inside.h"

enum { BYTES_MAX = 64 << 20 };

struct watched {
    struct gr_list_node link;
    struct gr_key key;
    uint64_t mark;
};

void gr_redis_batch_end(struct gr_redis *session)
{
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
        batch->wrong |= cmd->denied || batch->open == (cmd->arg_count == 1);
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

void gr_redis_keep_command(struct gr_arena *arena, struct gr_list *commands,
    const struct gr_redis_command *cmd, bool borrows)
{
    struct gr_redis_queued *queued =
        gr_arena_take_zero(arena, sizeof *queued + cmd->arg_count * sizeof *queued->word);
    for (; queued->count < cmd->arg_count; queued->count++)
        queued->word[queued->count] =
            borrows ? cmd->arg[queued->count] : gr_arena_copy(arena, cmd->arg[queued->count]);
    gr_list_append(commands, &queued->link);
}

static void queue(struct gr_redis *session, struct gr_redis_command *cmd)
{
    struct gr_redis_batch *batch = &session->batch;
    if (!has_room(session, cmd))
        return;
    gr_redis_transaction_note_queued(session, cmd->state);
    gr_redis_keep_command(&batch->arena, &batch->commands, cmd, false);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_simple(&resp, "QUEUED");
}

// What is wrong with its words is said when it runs, as in Redis.
void gr_redis_batch_queue(struct gr_redis_command *cmd)
{
    static const struct gr_redis_spec queues = {"multi", -1, GR_REDIS_LOADING, .run = queue};
    cmd->state = (void *)cmd->spec;
    cmd->spec = &queues;
    cmd->failed = cmd->takes = false;
    cmd->total = cmd->key_count = 0;
}

// ---- watching --------------------------------------------------------------------------------

GR_REDIS_PREPARE(watch)
{
    gr_redis_keep_words(cmd);
    cmd->ask = (struct gr_request){.op = GR_OP_UPDATE, .verb = GR_VERB_MARK};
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
    watched->mark = (uint64_t)result->integer; // redis_batch-2
    gr_list_append(&batch->watched, &watched->link);
}

GR_REDIS_RUN(unwatch)
{
    if (!cmd->inner)
        gr_redis_batch_end(session);
    gr_redis_run_ok(session, cmd);
}

// ---- running ---------------------------------------------------------------------------------

// redis_refuse-3.
static bool watches_ordinary_key(const struct gr_redis *session)
{
    for (const struct gr_list_node *at = session->batch.watched.first; at != NULL; at = at->after)
        if (gr_patterns_state(&session->host.shared->patterns,
                &((const struct watched *)at)->key) != GR_PATTERN_STRICT)
            return true;
    return false;
}

GR_REDIS_RUN(exec)
{
    struct gr_redis_batch *batch = &session->batch;
    struct gr_redis_transaction *tx = &session->transaction;
    if (!batch->open)
        gr_redis_fail(cmd, "ERR EXEC without MULTI");
    else if (batch->wrong)
        gr_redis_fail(cmd, "EXECABORT Transaction discarded because of previous errors.");
    else if (batch->is_split) // redis_transaction-3
        gr_redis_fail(cmd,
            "EXECABORT Transaction discarded because '%s' cannot run between its data commands; "
            "send it before MULTI or after EXEC",
            batch->separator->name);
    if (cmd->failed || (watches_ordinary_key(session) && !gr_redis_condition(session, cmd)))
        return;
    tx->key = gr_arena_array(&tx->arena, struct gr_key, batch->watched.count);
    tx->mark = gr_arena_array(&tx->arena, uint64_t, batch->watched.count);
    for (const struct gr_list_node *at = batch->watched.first; at != NULL; at = at->after) {
        tx->key[tx->key_count] = ((const struct watched *)at)->key;
        tx->mark[tx->key_count++] = ((const struct watched *)at)->mark;
    }
    batch->open = false;
    tx->block = true;
    gr_redis_transaction_begin(session, cmd, &batch->commands);
}
