// Runs the commands of another protocol on a session; see api/commands.h.
//
// A call is encoded as a Redis client would send it, and its reply is parsed from the session's
// output. It therefore takes exactly the path of any other command.
//
//   redis_caller-1  A call inherits nothing from the previous one but the user, unless it continues it.
//
// Owns: session->caller.
#include "redis/redis_inside.h"

static void begin_call(struct gr_redis *session, const struct gr_api_call *call)
{
    struct gr_redis_caller *caller = &session->caller;
    *caller = (struct gr_redis_caller){.active = true,
        .is_consistent = call->is_consistent,
        .mode = call->mode,
        .props = call->props,
        .timeout = call->timeout};
    if (!call->continues) // redis_caller-1
        gr_redis_batch_end(session);
    session->resp3 = true;
    gr_redis_use_bucket(
        session, call->bucket.size > 0 ? call->bucket : gr_bytes_text(GR_BUCKET_FIRST));
}

const struct gr_reply *gr_redis_authorize(struct gr_redis *session, const struct gr_api_call *call,
    struct gr_arena *arena, struct gr_api_failure *ret_failure)
{
    struct gr_reply *denial = NULL;
    gr_assert(call->mode == GR_API_RUN);
    if (session->user->unlimited)
        return NULL;
    begin_call(session, call);
    struct gr_redis_command *cmd = gr_redis_command_of(session, call->word, call->count, true);
    gr_assert(cmd->spec != NULL && gr_redis_arity_fits(cmd->spec, call->count));
    if (cmd->denial.why != GR_DENIED_NOT) {
        if (!gr_redis_is_stranger(session))
            gr_redis_note_denial(session, &cmd->denial, session->user->name);
        struct gr_writer text = gr_redis_error_text(cmd->prefix, cmd->error);
        denial = gr_arena_new(arena, struct gr_reply);
        *denial = (struct gr_reply){
            .type = GR_REPLY_ERROR, .text = gr_arena_copy(arena, gr_writer_bytes(&text))};
        *ret_failure = (struct gr_api_failure){.prefix = cmd->prefix};
        gr_writer_deinit(&text);
    }
    gr_redis_command_free(session, cmd);
    return denial;
}

void gr_redis_call(struct gr_redis *session, const struct gr_api_call *call)
{
    begin_call(session, call);
    struct gr_writer text;
    gr_writer_init(&text, session->input.size_max);
    const struct gr_resp resp = {.to = &text};
    gr_resp_array(&resp, call->count);
    for (uint32_t i = 0; i < call->count; i++)
        gr_resp_bulk(&resp, call->word[i]);
    gr_assert(!text.bad);
    gr_redis_input(session, gr_writer_bytes(&text));
    gr_writer_deinit(&text);
}

static const struct gr_reply *error_reply(struct gr_arena *arena, const char *text)
{
    struct gr_reply *reply = gr_arena_new(arena, struct gr_reply);
    *reply = (struct gr_reply){.type = GR_REPLY_ERROR, .text = gr_bytes_text(text)};
    return reply;
}

const struct gr_reply *gr_redis_call_reply(
    struct gr_redis *session, struct gr_arena *arena, struct gr_api_failure *ret_failure)
{
    if (session->queue.count > 0 || gr_redis_in_transaction(session) ||
        (session->output.size == 0 && !session->ending))
        return NULL;
    *ret_failure = session->caller.failure;
    if (session->output.size == 0) {
        ret_failure->prefix = GR_PREFIX_NOAUTH;
        return error_reply(arena, "NOAUTH the user was deleted");
    }
    const struct gr_reply *reply = NULL;
    struct gr_reply_parser parser;
    size_t used = 0;
    gr_reply_parser_init(&parser, arena, session->output.size_max);
    if (gr_reply_parse(&parser, gr_writer_bytes(&session->output), &used, &reply) != GR_REPLY_WHOLE)
        reply = error_reply(arena, "ERR the reply has too many elements");
    gr_reply_parser_deinit(&parser);
    gr_writer_clear(&session->output);
    return reply;
}

void gr_redis_call_failed(struct gr_redis *session, const struct gr_result *result)
{
    struct gr_api_failure *failure = &session->caller.failure;
    *failure = (struct gr_api_failure){
        .err = result->err, .indeterminate = result->outcome == GR_INDETERMINATE};
    if (result->err != GR_ERR_QUORUM && result->err != GR_ERR_READ_QUORUM &&
        result->err != GR_ERR_WRITE_QUORUM)
        return;
    failure->got = gr_quorum_by_site(result->quorum) ? result->reached : result->acks;
    failure->wanted = result->needed;
    if (failure->got < failure->wanted)
        return;
    if (result->durable < result->durable_needed) {
        failure->got = result->durable;
        failure->wanted = result->durable_needed;
        return;
    }
    struct gr_props props =
        gr_redis_props(session, gr_bytes(session->bucket, session->bucket_size));
    failure->got = result->primaries;
    const struct gr_redis_host *host = &session->host;
    bool reads = result->err == GR_ERR_READ_QUORUM || result->op == GR_OP_GET;
    uint32_t own = gr_prop_replicas(
        gr_props_get(&props, reads ? GR_PROP_PR : GR_PROP_PW, 0), host->ring(host->host)->n);
    uint32_t least = host->agreed(host->host, reads ? GR_AGREED_PR : GR_AGREED_PW);
    failure->wanted = (uint8_t)GR_MAX(own, least);
}
