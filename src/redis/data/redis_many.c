// Redis commands on multiple keys, and FLUSHDB and FLUSHALL.
//
// MGET is one GET per key and MSET is one SET per key. redis_order.c makes them atomic. After a failure, each
// key succeeds or fails on its own. The first error ends the command, and its text states how many keys were processed.
//
// MSETNX runs as a transaction. A flush is a single request.
//
// Source: redis.io/commands. Error texts and the order of checks match redis-server 7.0.
//
//   redis_many-1  DEL and MSET submit one request for a key that is listed twice, because the calls
//       of one command are not ordered.
//
// Owns nothing: see redis.c.
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "redis/redis_inside.h"

// ---- many keys -----------------------------------------------------------------------------

GR_REDIS_PREPARE(mget)
{
    (void)session;
    cmd->ask.op = GR_OP_GET;
    if (gr_redis_keys(cmd, 1, cmd->arg_count, 1, false))
        cmd->answer = gr_arena_take_zero(&cmd->arena, cmd->total * sizeof(struct gr_bytes));
}

GR_REDIS_TAKE(mget)
{
    const struct gr_sibling *seen = gr_redis_visible(result);
    if (seen != NULL)
        gr_redis_keep_answer(session, cmd, index, seen->value);
}

GR_REDIS_CLOSE(mget)
{
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_array(&resp, cmd->total);
    for (uint32_t i = 0; i < cmd->total; i++) {
        if (cmd->answer[i].data == NULL)
            gr_resp_null(&resp);
        else
            gr_resp_bulk(&resp, cmd->answer[i]);
    }
    return true;
}

GR_REDIS_PREPARE(mset)
{
    (void)session;
    cmd->ask.op = GR_OP_UPDATE;
    cmd->ask.verb = GR_VERB_SET;
    if (cmd->arg_count % 2 == 0) {
        gr_redis_fail_arity(cmd);
        return;
    }
    for (uint32_t i = 2; i < cmd->arg_count; i += 2) {
        if (!gr_redis_value_fits(cmd, cmd->arg[i]))
            return;
    }
    (void)gr_redis_keys(cmd, 1, cmd->arg_count, 2, true);
}

// All keys are read, and if none is there (cmd->sum), written.
GR_REDIS_PREPARE(msetnx)
{
    gr_redis_keep_words(cmd);
    gr_redis_prepare_mset(session, cmd);
    cmd->ask.op = GR_OP_GET;
}

GR_REDIS_CLOSE(msetnx)
{
    if (cmd->ask.op == GR_OP_GET && cmd->sum == 0) {
        cmd->ask.op = GR_OP_UPDATE;
        cmd->answered = 0;
        gr_redis_more(session, cmd, cmd->total, false);
        return false;
    }
    cmd->sum = cmd->ask.op == GR_OP_UPDATE;
    return gr_redis_close_sum(session, cmd);
}

GR_REDIS_TAKE(nothing)
{
    (void)session, (void)cmd, (void)index, (void)result;
}

GR_REDIS_CLOSE(ok)
{
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_simple(&resp, "OK");
    return true;
}

// EXISTS and TOUCH: a key that is named twice counts twice.
GR_REDIS_PREPARE(exists)
{
    (void)session;
    cmd->ask.op = GR_OP_GET;
    cmd->ask.describes = !cmd->inner;
    (void)gr_redis_keys(cmd, 1, cmd->arg_count, 1, false);
}

GR_REDIS_TAKE(exists)
{
    (void)session, (void)index;
    cmd->sum += result->value.type != GR_TYPE_NONE;
}

// DEL and UNLINK: a key that is named twice is deleted once.
GR_REDIS_PREPARE(del)
{
    (void)session;
    cmd->ask.op = GR_OP_UPDATE;
    cmd->ask.verb = GR_VERB_DELETE;
    (void)gr_redis_keys(cmd, 1, cmd->arg_count, 1, true);
}

GR_REDIS_TAKE(sum)
{
    (void)session, (void)index;
    cmd->sum += result->integer;
}

GR_REDIS_CLOSE(sum)
{
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_integer(&resp, cmd->sum);
    return true;
}

// ---- all keys ------------------------------------------------------------------------------

void gr_redis_ask_flush(
    struct gr_redis *session, struct gr_redis_command *cmd, struct gr_bytes bucket)
{
    const struct gr_node *node = session->host.node(session->host.host);
    if (node != NULL && !gr_node_may_flush(node, bucket)) {
        gr_redis_fail(cmd,
            "ERR bucket '%.*s' was not flushed: %d dropped or flushed buckets still have flush "
            "watermarks. Retry after version-vector pruning, which needs every member; see "
            "`gramme status`",
            GR_TEXT_SHOWN(bucket), GR_FLOOR_BUCKETS_MAX);
        return;
    }
    cmd->ask = (struct gr_request){.op = GR_OP_FLUSH, .key.bucket = bucket};
    cmd->total = 1;
}

// FLUSHALL and FLUSHDB [ASYNC|SYNC]: both wait until it is done.
GR_REDIS_PREPARE(flush)
{
    if (cmd->arg_count > 2 || (cmd->arg_count == 2 && !gr_redis_is(cmd->arg[1], "async") &&
                                  !gr_redis_is(cmd->arg[1], "sync"))) {
        gr_redis_fail_syntax(cmd);
        return;
    }
    bool is_all = strcmp(cmd->spec->name, "flushdb") != 0;
    gr_redis_ask_flush(session, cmd, is_all ? gr_bytes(NULL, 0) : gr_redis_bucket(cmd));
    if (cmd->ask.key.bucket.size > 0 && cmd->database == GR_DATABASE_NAMED && // redis_bucket-3
        gr_buckets_find(&session->host.shared->buckets, cmd->ask.key.bucket)->set == 0 &&
        !gr_patterns_have(&session->host.shared->patterns, GR_PATTERN_STRICT, &cmd->ask.key.bucket))
        gr_redis_fail(cmd,
            "ERR FLUSHDB is not allowed in a named bucket without properties; use GR.BUCKET DROP");
}
