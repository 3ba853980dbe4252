// GR.TLS, GR.TOKEN, GR.AUDIT and GR.LOG, and the audit events of commands. The host's security
// module (struct gr_redis_guard) does the work.
//
//   redis_guard-1  The audit log never contains a password or a token.
//   redis_guard-2  A flush, a dump and a load are recorded before they run, because the client may not wait for the result.
//   redis_guard-3  A connection's dump or load is recorded once for each user and client name. A tool has several
//       connections, so the same event from the same host is not repeated within REPEAT_MS.
//
// Owns nothing. Limits: WORDS_BYTES_MAX per audited command.
#include "base/hash.h"
#include "redis/redis_inside.h"
#include "wire/peer/join.h"

enum { WORDS_BYTES_MAX = 128 << 10, REPEAT_MS = 60000, EVENTS = 100 };

void gr_redis_audit(struct gr_redis *session, const struct gr_redis_command *cmd, const char *event,
    const char *more)
{
    struct gr_writer text;
    gr_writer_init(&text, WORDS_BYTES_MAX);
    for (uint32_t i = 0; i < cmd->arg_count; i++) {
        if (i > 0)
            gr_write_u8(&text, ' ');
        if (i > 2 && cmd->spec->run == gr_redis_run_acl_setuser &&
            gr_redis_is_password(cmd->arg[i]))
            gr_redis_print(&text, "%c***", cmd->arg[i].data[0]); // redis_guard-1
        else
            gr_write_bytes(&text, cmd->arg[i]);
    }
    if (more[0] != 0)
        gr_redis_print(&text, ": %s", more);
    session->host.guard->record(
        session->host.host, &(struct gr_audit_event){event, session->user->name, session->address,
                                gr_writer_bytes(&text)});
    gr_writer_deinit(&text);
}

// redis_guard-3.
static bool is_recorded(struct gr_redis *session, enum gr_redis_transfer kind)
{
    uint64_t client = gr_hash64(gr_bytes_text(session->name), gr_hash64(session->user->name, 0));
    if (session->audited[kind] == client)
        return true;
    session->audited[kind] = client;
    const char *port = strrchr(session->address, ':');
    client = gr_hash64(
        gr_bytes(session->address, port != NULL ? (size_t)(port - session->address) : 0), client);
    struct gr_wall now = session->host.wall(session->host.host);
    auto latest = &session->host.shared->audited[kind];
    if (latest->client == client && now.ms - latest->at.ms < REPEAT_MS)
        return true;
    latest->client = client;
    latest->at = now;
    return false;
}

// redis_guard-2.
void gr_redis_audit_data(
    struct gr_redis *session, const struct gr_redis_command *cmd, const struct gr_request *request)
{
    static const char *const command[GR_REDIS_TRANSFERS] = {
        "GR.DUMP", "GR.LOAD NEW", "GR.LOAD REPLACE"};
    bool flushes = request->op == GR_OP_FLUSH, loads = cmd->spec->take == gr_redis_take_gr_load;
    enum gr_redis_transfer kind = !loads        ? GR_REDIS_DUMP
                                  : request->nx ? GR_REDIS_LOAD_NEW
                                                : GR_REDIS_LOAD_REPLACE;
    if (!flushes &&
        (!(loads || request->op == GR_OP_DUMP || request->is_dumped) || is_recorded(session, kind)))
        return;
    struct gr_writer text;
    gr_writer_init(&text, WORDS_BYTES_MAX);
    if (!flushes)
        gr_redis_print(
            &text, "%s%s%s", command[kind], session->name[0] != 0 ? ": " : "", session->name);
    else if (request->key.bucket.size == 0)
        gr_text_add(&text, "FLUSHALL");
    else
        gr_text_add(&text, cmd->spec->flags & GR_REDIS_BUCKET ? "GR.BUCKET DROP " : "FLUSHDB: ");
    if (flushes)
        gr_write_bytes(&text, request->key.bucket);
    const char *event = flushes ? "flush" : loads ? "load" : "dump";
    session->host.guard->record(
        session->host.host, &(struct gr_audit_event){event, session->user->name, session->address,
                                gr_writer_bytes(&text)});
    gr_writer_deinit(&text);
}

// `event` NULL: it changes nothing.
static void ask(struct gr_redis *session, struct gr_redis_command *cmd, enum gr_guard_ask what,
    int64_t number, const char *event)
{
    char why[GR_GUARD_WHY_BYTES];
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (!session->host.guard->ask(session->host.host, what, number, &resp, why))
        gr_redis_fail_foreign(cmd, gr_bytes_text(why));
    if (event != NULL && (!cmd->failed || cmd->prefix != GR_PREFIX_ERR))
        gr_redis_audit(session, cmd, event, "");
}

// The only argument, if there is one. False: failed.
static bool read_number(struct gr_redis_command *cmd, int64_t most, int64_t *number)
{
    if (cmd->arg_count > 2)
        gr_redis_fail_arity(cmd);
    else if (cmd->arg_count == 2 && gr_redis_integer(cmd, cmd->arg[1], number) &&
             (*number < 1 || *number > most))
        gr_redis_fail(
            cmd, "ERR value is out of range, must be between 1 and %lld", (long long)most);
    return !cmd->failed;
}

GR_REDIS_RUN(gr_audit)
{
    int64_t count = EVENTS;
    if (read_number(cmd, INT32_MAX, &count))
        ask(session, cmd, GR_GUARD_AUDIT, count, NULL);
}

GR_REDIS_RUN(gr_log)
{
    int64_t count = INT32_MAX;
    if (read_number(cmd, INT32_MAX, &count))
        ask(session, cmd, GR_GUARD_LOG, count, NULL);
}

GR_REDIS_RUN(gr_token)
{
    int64_t ms = GR_JOIN_TOKEN_MS;
    if (read_number(cmd, GR_JOIN_TOKEN_MS_MAX, &ms))
        ask(session, cmd, GR_GUARD_TOKEN, ms, "members");
}

GR_REDIS_RUN(gr_tls)
{
    if (gr_redis_is(cmd->arg[1], "ca"))
        ask(session, cmd, GR_GUARD_CA, 0, NULL);
    else
        ask(session, cmd, gr_redis_is(cmd->arg[1], "rotate") ? GR_GUARD_ROTATE : GR_GUARD_RETIRE, 0,
            "tls");
    gr_redis_confirm(session);
}
