// EVAL and EVALSHA. The host runs the Lua interpreter (shell/lua/script.c).
//
// A script runs in a transaction (redis_transaction.c). Each command that it calls is an ordinary
// command, whose reply goes to the script instead of the client.
//
// Source: redis.io/docs (scripting). Error texts match redis-server 7.0.
//
//   redis_script-1  A script that raises an error keeps the writes that it has made, as in Redis.
//   redis_script-2  If a script has written, its error never has a prefix that makes client
//       libraries retry it (redis_calls-3).
//   redis_script-3  A script leaves the state of the connection unchanged.
//   redis_script-4  A script that exceeds a limit, or calls a command that is refused here, fails its transaction
//       (redis_transaction-6). If it catches that error, it may continue only outside a block, and only if it never
//       writes or publishes.
//
// Owns: the state of the session's running script (session->run).
#include <string.h>

#include "redis/redis_inside.h"

// EVAL, EVALSHA, EVAL_RO, EVALSHA_RO
GR_REDIS_PREPARE(eval)
{
    (void)session;
    int64_t keys;
    if (!gr_redis_integer(cmd, cmd->arg[2], &keys))
        return;
    if (keys > cmd->arg_count - 3)
        gr_redis_fail(cmd, "ERR Number of keys can't be greater than number of args");
    else if (keys < 0)
        gr_redis_fail(cmd, "ERR Number of keys can't be negative");
    else
        (void)gr_redis_keys(cmd, 3, 3 + (uint32_t)keys, 1, false);
    cmd->total = 0;
}

// It answers nothing yet.
GR_REDIS_RUN(eval)
{
    const struct gr_redis_scripts *scripts = session->host.scripts;
    char name[GR_SCRIPT_NAME_BYTES + 1] = "";
    if (!gr_redis_script_find(session, cmd, name))
        return;
    struct gr_script *script = scripts->start(scripts->host, name, cmd->arg + 3, cmd->key_count,
        cmd->arg_count - 3, session->resp3, session);
    if (script == NULL) {
        gr_redis_fail_as(cmd, GR_PREFIX_BUSY,
            "not enough script memory for this script and its arguments; nothing was done");
        return;
    }
    session->run = (struct gr_redis_run){.script = script,
        .reads_only = cmd->spec->key_use == 'r',
        .resp3 = session->resp3,
        .database = session->database};
    gr_writer_init(&session->run.reply, session->output.size_max);
    gr_redis_prefetch_list(&session->run.prefetch, cmd->arg + 3, cmd->key_count);
    session->transaction.paced = true;
    session->resp3 = false;
}

void gr_redis_script_end(struct gr_redis *session)
{
    struct gr_redis_run *run = &session->run;
    if (run->script == NULL)
        return;
    session->host.scripts->end(run->script);
    session->resp3 = run->resp3; // redis_script-3
    session->database = run->database;
    session->unselected[0] = 0;
    gr_writer_deinit(&run->reply);
    gr_arena_deinit(&run->prefetch.arena);
    *run = (struct gr_redis_run){0};
}

void gr_redis_script_answered(struct gr_redis *session, const struct gr_redis_command *cmd)
{
    struct gr_redis_run *run = &session->run;
    run->wrote |= cmd->wrote;
    if (!cmd->refused) {
        gr_write_bytes(&run->reply, gr_writer_bytes(&cmd->reply));
        return;
    }
    struct gr_writer text = gr_redis_error_text(cmd->prefix, cmd->error);
    gr_resp_error(&(struct gr_resp){.to = &run->reply}, gr_writer_bytes(&text));
    gr_writer_deinit(&text);
}

static bool is_callable(const struct gr_redis_command *cmd)
{
    static const struct gr_redis_group harmless = {
        .names = " ping echo select time info publish spublish pubsub "};
    return cmd->spec != NULL && ((cmd->spec->flags & (GR_REDIS_READ | GR_REDIS_WRITE)) ||
                                    gr_redis_group_has(&harmless, cmd->arg[0]));
}

static bool has_effect(const struct gr_redis_spec *spec)
{
    return (spec->flags & GR_REDIS_WRITE) || spec->run == gr_redis_run_publish ||
           spec->run == gr_redis_run_spublish;
}

// Why a script may not call that; NULL: it may.
static const char *forbidden(const struct gr_redis *session, const struct gr_redis_command *cmd)
{
    const struct gr_redis_spec *spec = cmd->spec;
    if (spec == NULL)
        return gr_redis_refusal(cmd->arg[0]) == NULL && cmd->top == NULL
                   ? "Unknown Redis command called from script"
                   : NULL;
    if (!gr_redis_arity_fits(spec, cmd->arg_count))
        return "Wrong number of args calling Redis command from script";
    if (!is_callable(cmd))
        return "This Redis command is not allowed from script";
    if (session->run.reads_only && has_effect(spec))
        return "Write commands are not allowed from read-only scripts.";
    return NULL;
}

static struct gr_redis_command *call(struct gr_redis *session, const struct gr_script_news *news)
{
    gr_assert(news->count > 0);
    struct gr_redis_command *cmd = gr_redis_command_of(session, news->word, news->count, false);
    const char *why = forbidden(session, cmd);
    cmd->called = cmd->mute = true;
    if (why != NULL)
        gr_redis_fail(cmd, "ERR %s", why);
    if (cmd->failed && (!is_callable(cmd) || cmd->denied) && session->run.refusal == NULL) {
        struct gr_writer text = gr_redis_error_text(cmd->prefix, cmd->error); // redis_script-4
        gr_write_u8(&text, 0);
        session->run.refusal =
            (const char *)gr_arena_copy(&session->transaction.arena, gr_writer_bytes(&text)).data;
        gr_writer_deinit(&text);
    }
    return cmd;
}

// The call, or a prefetch that precedes it. The call's words stay valid until the script continues.
static struct gr_redis_command *call_or_prefetch(
    struct gr_redis *session, const struct gr_script_news *news)
{
    struct gr_redis_command *cmd = call(session, news), *batch = gr_redis_prefetch(session, cmd);
    if (batch == NULL)
        batch = gr_redis_time_locks(session, cmd);
    if (batch == NULL)
        return cmd;
    gr_redis_command_free(session, cmd);
    session->run.postponed = *news;
    return batch;
}

// redis_script-1, redis_script-2. A command that is nothing but its error.
static struct gr_redis_command *failure(struct gr_redis *session, struct gr_bytes text)
{
    struct gr_redis_command *cmd = gr_redis_command_of(session, NULL, 0, false);
    gr_redis_fail_foreign(cmd, text);
    bool is_retried = cmd->prefix == GR_PREFIX_TRYAGAIN || cmd->prefix == GR_PREFIX_BUSY ||
                      cmd->prefix == GR_PREFIX_LOADING || cmd->prefix == GR_PREFIX_NOREPLICAS;
    if (session->run.wrote && is_retried)
        gr_redis_fail_as(cmd, GR_PREFIX_INCOMPLETE, "the script failed after writing: %.*s",
            (int)cmd->error.size, (const char *)cmd->error.data);
    return cmd;
}

// redis_script-4.
static bool only_reads(const struct gr_redis *session, const struct gr_script_news *news)
{
    const struct gr_redis_spec *spec =
        news->what == GR_SCRIPT_CALLS ? gr_redis_find(news->word[0]) : NULL;
    return !session->transaction.block && !session->run.wrote &&
           session->transaction.published.size == 0 && (spec == NULL || !has_effect(spec));
}

struct gr_redis_command *gr_redis_script_next(struct gr_redis *session)
{
    struct gr_redis_run *run = &session->run;
    gr_assert(run->script != NULL && !session->rests && session->queue.count == 0); // redis-7
    struct gr_script_news news = run->postponed;
    if (news.count > 0) {
        run->postponed.count = 0;
        gr_writer_clear(&run->reply); // redis_prefetch-4
        return call(session, &news);
    }
    gr_redis_prefetch_reply(&run->prefetch, gr_writer_bytes(&run->reply));
    news = session->host.scripts->step(run->script, gr_writer_bytes(&run->reply));
    gr_writer_clear(&run->reply);
    if (news.exceeded == NULL)
        news.exceeded = run->refusal;
    if (news.exceeded != NULL && news.what != GR_SCRIPT_FAILED && !only_reads(session, &news)) {
        news.what = GR_SCRIPT_FAILED;
        news.text = gr_bytes_text(news.exceeded);
    }
    if (news.what == GR_SCRIPT_CALLS)
        return call_or_prefetch(session, &news);
    if (news.what == GR_SCRIPT_RESTS) {
        session->rests = true;
        session->host.timer(session->host.host, session, news.rest);
        return NULL;
    }
    struct gr_redis_command *cmd =
        news.what == GR_SCRIPT_FAILED ? failure(session, news.text) : NULL;
    if (cmd == NULL)
        gr_write_bytes(gr_redis_sink(session), news.text);
    else if (news.exceeded != NULL && !only_reads(session, &news))
        gr_redis_transaction_over_limit(session, cmd);
    gr_redis_script_end(session);
    return cmd;
}
