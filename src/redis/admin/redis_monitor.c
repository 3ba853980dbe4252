// Redis' monitoring commands: SLOWLOG, LATENCY, MEMORY USAGE and ROLE.
//
// Source: redis.io/commands. Reply shapes and error texts match redis-server 7.0.
//
//   redis_monitor-1  All but MEMORY USAGE describe, or act on, this node only.
//
// Owns nothing. redis_stats.c records what SLOWLOG and LATENCY show.
#include "redis/redis_inside.h"

static void reply_integer(struct gr_redis *session, struct gr_redis_command *cmd, int64_t number)
{
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_integer(&resp, number);
}

// ---- SLOWLOG and LATENCY ---------------------------------------------------------------------

static void reply_slow_words(const struct gr_resp *resp, const struct gr_redis_slow *slow)
{
    struct gr_bytes sub = gr_bytes_text(slow->command), top = gr_text_cut(&sub, '|');
    uint32_t shown = 1u + (sub.size > 0) + (slow->first_size > 0);
    gr_resp_array(resp, shown + (slow->words > shown));
    gr_resp_bulk(resp, top);
    if (sub.size > 0)
        gr_resp_bulk(resp, sub);
    struct gr_writer word;
    gr_writer_init(&word, 2 * sizeof slow->first);
    if (slow->first_size > 0) {
        gr_write_bytes(&word, gr_bytes(slow->first, GR_MIN(slow->first_size, sizeof slow->first)));
        if (slow->first_size > sizeof slow->first)
            gr_redis_print(&word, "... (%zu more bytes)", slow->first_size - sizeof slow->first);
        gr_resp_bulk(resp, gr_writer_bytes(&word));
    }
    if (slow->words > shown) {
        gr_writer_clear(&word);
        gr_redis_print(&word, "... (%u more arguments)", slow->words - shown);
        gr_resp_bulk(resp, gr_writer_bytes(&word));
    }
    gr_writer_deinit(&word);
}

GR_REDIS_RUN(slowlog_get)
{
    const struct gr_redis_shared *shared = session->host.shared;
    int64_t count = 10;
    if (!gr_redis_acl_has_one(cmd))
        return;
    if (cmd->arg_count == 3 && (!gr_decimal_read(cmd->arg[2], &count) || count < -1)) {
        gr_redis_fail(cmd, "ERR count should be greater than or equal to -1");
        return;
    }
    count = count < 0 ? shared->stats.slow_count : GR_MIN(count, (int64_t)shared->stats.slow_count);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_array(&resp, (size_t)count);
    for (uint64_t id = shared->traffic.counters.slow; count > 0; count--) {
        const struct gr_redis_slow *slow = &shared->stats.slow[--id % GR_REDIS_SLOWLOG_MAX];
        gr_resp_array(&resp, 6);
        gr_resp_integer(&resp, (int64_t)slow->id);
        gr_resp_integer(&resp, slow->at.ms / 1000);
        gr_resp_integer(&resp, (int64_t)slow->us);
        reply_slow_words(&resp, slow);
        gr_resp_text(&resp, slow->address);
        gr_resp_text(&resp, slow->name);
    }
}

GR_REDIS_RUN(slowlog_len)
{
    reply_integer(session, cmd, session->host.shared->stats.slow_count);
}

GR_REDIS_RUN(slowlog_reset)
{
    session->host.shared->stats.slow_count = 0;
    gr_redis_run_ok(session, cmd);
}

// The only event is "command": the commands of the slow log.
GR_REDIS_RUN(latency_latest)
{
    const struct gr_redis_stats *stats = &session->host.shared->stats;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_array(&resp, stats->slow_at.ms != 0);
    if (stats->slow_at.ms == 0)
        return;
    gr_resp_array(&resp, 4);
    gr_resp_text(&resp, "command");
    gr_resp_integer(&resp, stats->slow_at.ms / 1000);
    gr_resp_integer(&resp, (int64_t)stats->slow_latest_us / 1000);
    gr_resp_integer(&resp, (int64_t)stats->slow_max_us / 1000);
}

GR_REDIS_RUN(latency_reset)
{
    struct gr_redis_stats *stats = &session->host.shared->stats;
    bool resets = cmd->arg_count == 2;
    for (uint32_t i = 2; i < cmd->arg_count; i++)
        resets |= gr_redis_is(cmd->arg[i], "command");
    reply_integer(session, cmd, resets && stats->slow_at.ms != 0);
    if (resets) {
        stats->slow_at.ms = 0;
        stats->slow_max_us = 0;
    }
}

// ---- MEMORY USAGE ----------------------------------------------------------------------------

// MEMORY USAGE key [SAMPLES count]. The whole key is read, so there is no need to sample.
GR_REDIS_PREPARE(memory_usage)
{
    (void)session;
    int64_t samples = 0;
    bool has_option = cmd->arg_count == 5 && gr_redis_is(cmd->arg[3], "samples");
    if (has_option && !gr_redis_integer(cmd, cmd->arg[4], &samples))
        return;
    if (samples < 0 || (cmd->arg_count != 3 && !has_option)) {
        gr_redis_fail_syntax(cmd);
        return;
    }
    cmd->ask = (struct gr_request){.op = GR_OP_GET, .scope = GR_SCOPE_ALL};
    cmd->sum = (int64_t)cmd->arg[2].size;
    (void)gr_redis_keys(cmd, 2, 3, 1, false);
}

// The size of one replica of the key before compression: its name, values and versions.
GR_REDIS_TAKE(memory_usage)
{
    enum { SIBLING_BYTES = 24 }; // about the encoded size of a dot, an origin and an expiry time
    (void)index;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    int64_t bytes = cmd->sum + (int64_t)gr_record_value_bytes(result->merged);
    for (struct gr_siblings all = {.of = result->merged}; gr_siblings_next(&all);)
        bytes += SIBLING_BYTES;
    if (gr_record_is_part(result->merged)) {
        const struct gr_census *rest = &result->merged->folder->rest;
        bytes += (int64_t)rest->bytes + (int64_t)rest->rows * SIBLING_BYTES;
    }
    if (result->value.type == GR_TYPE_NONE)
        gr_resp_null(&resp);
    else
        gr_resp_integer(&resp, bytes);
}

// ---- ROLE ------------------------------------------------------------------------------------

// As `role` in INFO. A node that cannot serve looks like a replica without a primary.
GR_REDIS_RUN(role)
{
    struct gr_resp resp = gr_redis_reply(session, cmd);
    bool serves = gr_redis_host_serves(&session->host) || gr_redis_caches_role(session);
    gr_resp_array(&resp, serves ? 3 : 5);
    gr_resp_text(&resp, serves ? "master" : "slave");
    if (serves) {
        gr_resp_integer(&resp, 0);
        gr_resp_array(&resp, 0);
        return;
    }
    gr_resp_text(&resp, "");
    gr_resp_integer(&resp, 0);
    gr_resp_text(&resp, "connect");
    gr_resp_integer(&resp, -1);
}
