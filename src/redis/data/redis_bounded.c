// Decides which reads are bounded (core/request/get_bounded.c): READONLY, MAXAGE and AFTER.
//
//   redis_bounded-1  The cluster's max_age applies to a read that only returns data. It does not
//       apply to transactions, to reads between WATCH and EXEC, to the reads that another protocol
//       makes for a write, or to a read whose request or bucket names a quorum.
//   redis_bounded-2  A connection has a stamp, which READONLY renews. One replica answers alone only
//       if it has everything that the client can have learned before, through any node. MAXAGE and
//       HTTP ask only for their bound, because their connections often carry a single request.
//
// Owns nothing.
#include "redis/redis_inside.h"

GR_REDIS_RUN(readonly)
{
    session->read_mode = GR_REDIS_READONLY;
    session->connected = session->host.now(session->host.host);
    gr_redis_run_ok(session, cmd);
}

GR_REDIS_RUN(readwrite)
{
    session->read_mode = GR_REDIS_READWRITE;
    gr_redis_run_ok(session, cmd);
}

bool gr_redis_read_max_age(struct gr_redis_command *cmd, struct gr_bytes ms)
{
    int64_t value;
    if (!gr_decimal_read(ms, &value) || value < 0 || value > GR_MAX_AGE_MS_MAX) {
        gr_redis_fail(cmd, "ERR MAXAGE must be from 0 to %d milliseconds", GR_MAX_AGE_MS_MAX);
        return false;
    }
    cmd->ask.freshness = GR_FRESH_STRICT;
    cmd->ask.max_age = gr_span_ms(value);
    return true;
}

bool gr_redis_read_after(
    const struct gr_redis *session, struct gr_redis_command *cmd, struct gr_bytes token)
{
    enum gr_err err = gr_token_decode(session->host.token_key(session->host.host), &cmd->key[0],
        token, &cmd->arena, &cmd->ask.context);
    if (err != GR_OK) {
        gr_redis_fail_with(cmd, &(struct gr_result){.outcome = GR_REJECTED, .err = err});
        return false;
    }
    if (cmd->ask.freshness == GR_FRESH_QUORUM && !gr_context_empty(&cmd->ask.context))
        cmd->ask.freshness = GR_FRESH_ANY;
    return true;
}

// redis_bounded-1.
void gr_redis_bound(
    const struct gr_redis *session, const struct gr_redis_command *cmd, struct gr_request *request)
{
    const struct gr_redis_host *host = &session->host;
    bool wanted = session->read_mode == GR_REDIS_READS_DEFAULT
                      ? host->agreed(host->host, GR_AGREED_READS) != 0
                      : session->read_mode == GR_REDIS_READONLY;
    if (!wanted || cmd->inner || cmd->writes || session->batch.watched.count > 0 ||
        session->caller.mode == GR_API_TRUSTED || request->r != 0 || request->pr != 0 ||
        request->freshness != GR_FRESH_QUORUM)
        return;
    request->freshness = GR_FRESH_BOUNDED;
    request->max_age = gr_span_ms(host->agreed(host->host, GR_AGREED_MAX_AGE));
    request->connected.ns = session->stateless ? 0 : session->connected.ns;
}
