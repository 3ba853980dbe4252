// The Redis face: GR.REPAIR, the operator's view of self-repair (§4.7).
//
//   GR.REPAIR STATUS             how far the node's repair is, and with whom
//   GR.REPAIR STATUS partition   what is known of one partition
//   GR.REPAIR RUN [partition]    exchanges with all other owners begin now
//   GR.REPAIR SCRUB [partition]  the disk is read again first
//   GR.REPAIR STRICT ACCEPT-LOSS restarts the partitions that refuse strict keys, on all members
//
// RUN and SCRUB are answered at once with a number; what was asked for is done when STATUS shows
// that number, or a later one, and is not busy. Names and numbers in the reply are for programs:
// the command `gramme repair` makes sentences of them.
//
//   redis_repair-1  What is not known is nil, never a number.
//
// Owns nothing: see redis.c. Bounds: DAMAGES_MAX damaged partitions are listed, all are counted.
#include <inttypes.h>
#include <stdio.h>

#include "redis/redis_inside.h"

enum { DAMAGES_MAX = 100, NAMES_BYTES = 512 };

static const struct gr_ring *ring_of(const struct gr_redis *session)
{
    return session->host.ring(session->host.host);
}

// ---- parts of replies --------------------------------------------------------------------------

static void flag(const struct gr_resp *resp, const char *name, bool value)
{
    gr_resp_text(resp, name);
    gr_resp_bool(resp, value);
}

static int64_t seconds(struct gr_span span)
{
    return span.ns / 1000000000;
}

static void node(const struct gr_redis *session, const struct gr_resp *resp, uint16_t member)
{
    const struct gr_member *node = &ring_of(session)->member[member];
    gr_resp_entry_text(resp, "node", node->name);
    gr_resp_entry_text(resp, "address", node->resp);
    gr_resp_entry_text(
        resp, "state", session->host.peer_up(session->host.host, member) ? "up" : "down");
}

// The names of the other owners, of those that have given or of those that have not.
static void owners(const struct gr_redis *session, const struct gr_resp *resp, const char *name,
    uint32_t partition, uint8_t given, bool have)
{
    const struct gr_ring *ring = ring_of(session);
    const uint16_t *owner = gr_ring_owners(ring, partition);
    uint16_t self = session->host.self(session->host.host);
    uint32_t count = 0;
    for (uint32_t i = 0; i < ring->n; i++)
        count += owner[i] != self && (given >> i & 1) == have;
    gr_resp_text(resp, name);
    gr_resp_array(resp, count);
    for (uint32_t i = 0; i < ring->n; i++)
        if (owner[i] != self && (given >> i & 1) == have)
            gr_resp_text(resp, ring->member[owner[i]].name);
}

static void damage(const struct gr_redis *session, const struct gr_resp *resp, uint32_t partition,
    const struct gr_repair_damage *is)
{
    int64_t now = session->host.wall(session->host.host).ms;
    gr_resp_map(resp, (is->damaged ? 6U : 4U) + (is->log != NULL));
    gr_resp_entry_integer(resp, "partition", partition);
    gr_resp_entry_text(resp, "found", is->how != NULL ? is->how : "damaged since an earlier run");
    gr_resp_entry_known(resp, "seconds", is->how != NULL, GR_MAX(now - is->at.ms, 0) / 1000);
    flag(resp, "damaged", is->damaged);
    if (is->damaged) {
        gr_resp_entry_integer(resp, "owes", is->owed);
        owners(session, resp, "waits-for", partition, is->given, false);
    }
    if (is->log != NULL)
        gr_resp_entry_text(resp, "log", is->log);
}

// ---- STATUS ------------------------------------------------------------------------------------

static bool is_listed(const struct gr_redis *session, const struct gr_node *of, uint32_t partition,
    struct gr_repair_damage *ret)
{
    uint16_t self = session->host.self(session->host.host);
    if (gr_ring_position(ring_of(session), partition, self) < 0)
        return false;
    *ret = gr_repair_look_damage(of, partition);
    return ret->damaged || ret->of_job;
}

// What is damaged, and what was found since the last RUN or SCRUB even if it is whole again.
static void reply_damages(
    const struct gr_redis *session, const struct gr_node *of, const struct gr_resp *resp)
{
    struct gr_repair_damage is;
    size_t count = 0, shown = 0;
    for (uint32_t p = 0; p < ring_of(session)->partitions; p++)
        count += is_listed(session, of, p, &is);
    gr_resp_text(resp, "damage");
    gr_resp_array(resp, GR_MIN(count, DAMAGES_MAX));
    for (uint32_t p = 0; p < ring_of(session)->partitions && shown < DAMAGES_MAX; p++) {
        if (!is_listed(session, of, p, &is))
            continue;
        damage(session, resp, p, &is);
        shown++;
    }
}

static void reply_peers(
    const struct gr_redis *session, const struct gr_node *of, const struct gr_resp *resp)
{
    struct gr_instant now = session->host.now(session->host.host);
    uint16_t members = ring_of(session)->member_count;
    struct gr_repair_peer peer;
    size_t count = 0;
    for (uint16_t m = 0; m < members; m++) {
        gr_repair_look_peer(of, m, now, &peer);
        count += peer.shared > 0;
    }
    gr_resp_text(resp, "peers");
    gr_resp_array(resp, count);
    uint16_t order[GR_MEMBERS_MAX];
    gr_ring_by_name(ring_of(session), order);
    for (uint16_t m = 0; m < members; m++) {
        gr_repair_look_peer(of, order[m], now, &peer);
        if (peer.shared == 0)
            continue;
        gr_resp_map(resp, 11);
        node(session, resp, order[m]);
        gr_resp_entry_integer(resp, "shared", peer.shared);
        gr_resp_entry_integer(resp, "whole", peer.whole);
        gr_resp_entry_integer(resp, "behind", peer.behind);
        gr_resp_entry_integer(resp, "peer-behind", peer.there);
        gr_resp_entry_integer(resp, "unknown", peer.unknown);
        gr_resp_entry_known(resp, "oldest-seconds", peer.whole > 0, seconds(peer.oldest));
        gr_resp_entry_integer(resp, "failed", peer.failed);
        gr_resp_text(resp, "why");
        if (peer.failed > 0)
            gr_resp_text(resp, gr_err_info(peer.why)->name);
        else
            gr_resp_null(resp);
    }
}

static void reply_exchanges(
    const struct gr_redis *session, const struct gr_repair_view *view, const struct gr_resp *resp)
{
    gr_resp_text(resp, "exchanges");
    gr_resp_array(resp, view->exchange_count);
    for (uint32_t i = 0; i < view->exchange_count; i++) {
        const struct gr_repair_exchange *x = &view->exchange[i];
        gr_resp_map(resp, 6);
        gr_resp_entry_text(resp, "node", ring_of(session)->member[x->peer].name);
        gr_resp_entry_integer(resp, "partition", x->partition);
        gr_resp_entry_text(resp, "begun", x->begun_here ? "here" : "there");
        gr_resp_entry_text(resp, "step", x->step);
        gr_resp_entry_integer(resp, "keys", x->keys);
        gr_resp_entry_integer(resp, "done", x->done);
    }
}

static void reply_job(const struct gr_repair_job *job, const struct gr_resp *resp)
{
    gr_resp_text(resp, "asked");
    gr_resp_map(resp, 10);
    gr_resp_entry_integer(resp, "number", job->number);
    flag(resp, "busy", job->busy);
    gr_resp_entry_integer(resp, "rounds", job->rounds);
    gr_resp_entry_integer(resp, "joined", job->joined);
    gr_resp_entry_integer(resp, "failed", job->failed);
    gr_resp_entry_integer(resp, "reads", job->reads);
    gr_resp_entry_integer(resp, "read", job->read);
    gr_resp_entry_integer(resp, "found", job->found);
    gr_resp_entry_integer(resp, "keys", job->keys);
    gr_resp_entry_integer(resp, "seconds", (uint64_t)seconds(job->took));
}

static void reply_moved(const struct gr_repair_view *view, const struct gr_resp *resp)
{
    static const char *const name[] = {
        "keys-received", "keys-sent", "bytes-received", "bytes-sent"};
    for (size_t i = 0; i < GR_COUNT(name); i++) {
        char minute[32];
        snprintf(minute, sizeof minute, "%s-minute", name[i]);
        gr_resp_entry_integer(resp, name[i], view->total[i]);
        gr_resp_entry_integer(resp, minute, view->minute[i]);
    }
}

void gr_redis_reply_backlogs(
    const struct gr_redis *session, const struct gr_node *of, const struct gr_resp *resp)
{
    const struct gr_redis_host *host = &session->host;
    struct gr_backlog_sample now = gr_repair_look_backlogs(of, host->now(host->host));
    size_t count = 0;
    for (enum gr_backlog_kind kind = 0; kind < GR_BACKLOG_KINDS; kind++)
        count += now.left[kind] > 0;
    gr_resp_text(resp, "backlogs");
    gr_resp_array(resp, count);
    for (enum gr_backlog_kind kind = 0; kind < GR_BACKLOG_KINDS; kind++) {
        if (now.left[kind] == 0)
            continue;
        struct gr_backlog backlog = gr_backlog_estimate(&host->shared->backlogs, &now, kind);
        bool is_blocked = backlog.awaits[0] != '\0';
        gr_resp_map(resp, 6 + is_blocked);
        gr_resp_entry_text(resp, "name", gr_backlog_info[kind].name);
        gr_resp_entry_integer(resp, "left", backlog.left);
        gr_resp_entry_text(resp, "unit", gr_backlog_info[kind].unit);
        gr_resp_entry_integer(resp, "per-minute", backlog.per_minute);
        gr_resp_entry_text(resp, "rate-unit", gr_backlog_info[kind].rate_unit);
        gr_resp_entry_known(
            resp, "seconds-left", backlog.left_s != GR_PACE_UNKNOWN, backlog.left_s);
        if (is_blocked)
            gr_resp_entry_text(resp, "waits-for", backlog.awaits);
    }
}

static void reply_status(
    struct gr_redis *session, struct gr_redis_command *cmd, const struct gr_node *of)
{
    const struct gr_redis_host *host = &session->host;
    struct gr_repair_view view;
    gr_repair_look(of, host->now(host->host), &view);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_map(&resp, 27);
    gr_resp_entry_text(&resp, "node", ring_of(session)->member[host->self(host->host)].name);
    gr_resp_entry_integer(&resp, "run", view.run);
    gr_resp_entry_text(&resp, "store", view.store == GR_OK ? "ok" : gr_err_info(view.store)->name);
    gr_resp_entry_integer(&resp, "partitions", view.partitions);
    gr_resp_entry_integer(&resp, "read", view.read);
    gr_resp_entry_integer(&resp, "whole", view.whole);
    gr_resp_entry_integer(&resp, "behind", view.behind);
    gr_resp_entry_integer(&resp, "unknown", view.unknown);
    gr_resp_entry_integer(&resp, "damaged", view.damaged);
    gr_resp_entry_integer(&resp, "percent", gr_repair_percent(&view));
    gr_resp_entry_known(&resp, "behind-seconds", view.behind > 0, seconds(view.behind_for));
    gr_resp_entry_known(&resp, "keys-per-second", view.behind > 0, (int64_t)view.keys_per_second);
    gr_resp_entry_known(&resp, "seconds-left", view.left_s != GR_PACE_UNKNOWN, view.left_s);
    gr_resp_entry_known(&resp, "reading", view.reading != GR_REPAIR_ALL, view.reading);
    reply_moved(&view, &resp);
    reply_peers(session, of, &resp);
    reply_exchanges(session, &view, &resp);
    reply_damages(session, of, &resp);
    reply_job(&view.job, &resp);
    gr_redis_reply_backlogs(session, of, &resp);
}

// ---- STATUS partition --------------------------------------------------------------------------

static void reply_pair(
    const struct gr_redis *session, const struct gr_repair_pair *pair, const struct gr_resp *resp)
{
    gr_resp_map(resp, 10);
    node(session, resp, pair->peer);
    gr_resp_entry_text(resp, "here", gr_repair_state_name(pair->here));
    gr_resp_entry_known(
        resp, "here-seconds", pair->here != GR_REPAIR_UNKNOWN, seconds(pair->here_age));
    gr_resp_entry_text(resp, "there", gr_repair_state_name(pair->there));
    gr_resp_entry_known(
        resp, "there-seconds", pair->there != GR_REPAIR_UNKNOWN, seconds(pair->there_age));
    gr_resp_text(resp, "exchange");
    if (pair->tried)
        gr_resp_text(resp, gr_err_info(pair->err)->name);
    else
        gr_resp_null(resp);
    gr_resp_entry_known(resp, "exchange-seconds", pair->tried, seconds(pair->tried_age));
    flag(resp, "asked", pair->waits);
}

static void reply_partition(struct gr_redis *session, struct gr_redis_command *cmd,
    const struct gr_node *of, uint32_t partition)
{
    const struct gr_redis_host *host = &session->host;
    struct gr_repair_partition view;
    char sum[33], clock[17];
    gr_repair_look_partition(of, partition, host->now(host->host), &view);
    snprintf(sum, sizeof sum, "%016" PRIx64 "%016" PRIx64, view.sum.high, view.sum.low);
    snprintf(clock, sizeof clock, "%016" PRIx64, view.clock_hash);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_map(&resp, 11);
    gr_resp_entry_text(&resp, "node", ring_of(session)->member[host->self(host->host)].name);
    gr_resp_entry_integer(&resp, "partition", partition);
    gr_resp_entry_text(&resp, "state", gr_repair_state_name(view.state));
    flag(&resp, "read", view.read);
    flag(&resp, "to-be-read", view.waits);
    gr_resp_entry_integer(&resp, "keys", (uint64_t)view.count);
    gr_resp_entry_text(&resp, "sum", sum);
    gr_resp_entry_text(&resp, "clock", clock);
    gr_resp_entry_integer(&resp, "clock-rows", view.clock_rows);
    gr_resp_text(&resp, "damage");
    if (view.damage.damaged || view.damage.how != NULL)
        damage(session, &resp, partition, &view.damage);
    else
        gr_resp_null(&resp);
    gr_resp_text(&resp, "peers");
    gr_resp_array(&resp, view.pair_count);
    for (uint32_t i = 0; i < view.pair_count; i++)
        reply_pair(session, &view.pair[i], &resp);
}

// ---- the command -------------------------------------------------------------------------------

// "n1, n2, n3": who owns it.
static void list_owners(const struct gr_redis *session, uint32_t partition, char *ret, size_t size)
{
    const struct gr_ring *ring = ring_of(session);
    size_t used = 0;
    for (uint32_t i = 0; i < ring->n && used < size; i++)
        used += (size_t)snprintf(ret + used, size - used, "%s%s", i == 0 ? "" : ", ",
            ring->member[gr_ring_owners(ring, partition)[i]].name);
}

// False: failed.
static bool may(struct gr_redis *session, struct gr_redis_command *cmd, const struct gr_node *of,
    uint32_t partition, bool changes)
{
    enum gr_err err = gr_repair_refusal(of, partition);
    char names[NAMES_BYTES] = "";
    switch (err) {
    case GR_OK:
        return true;
    case GR_ERR_NOT_FOUND:
        gr_redis_fail(cmd,
            "ERR invalid partition: valid partitions are 0 to %u; GR.WHERE shows the partition "
            "of a key",
            ring_of(session)->partitions - 1);
        return false;
    case GR_ERR_NOT_OWNER:
        list_owners(session, partition, names, sizeof names);
        gr_redis_fail(cmd, "ERR partition %u is not held by this node; use one of its owners: %s",
            partition, names);
        return false;
    case GR_ERR_INVALID:
        gr_redis_fail(cmd, "ERR anti-entropy is disabled on this node");
        return false;
    default:
        if (!changes)
            return true;
        gr_redis_fail_as(cmd, gr_err_info(err)->prefix,
            "cannot repair while the store rejects writes: %s", gr_err_info(err)->text);
        return false;
    }
}

static void ask(struct gr_redis *session, struct gr_redis_command *cmd, const struct gr_node *of,
    struct gr_repair_ask what)
{
    const struct gr_redis_host *host = &session->host;
    uint64_t asked = host->repair(host->host, &what);
    if (asked == 0) {
        gr_redis_fail_as(cmd, GR_PREFIX_BUSY, "too many repair requests are pending; try again");
        return;
    }
    struct gr_repair_view view;
    gr_repair_look(of, host->now(host->host), &view);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_map(&resp, 3);
    gr_resp_entry_integer(&resp, "number", asked);
    gr_resp_entry_integer(&resp, "run", view.run);
    gr_resp_entry_integer(
        &resp, "partitions", what.partition == GR_REPAIR_ALL ? view.partitions : 1);
}

static void accept_loss(struct gr_redis *session, struct gr_redis_command *cmd)
{
    const struct gr_redis_host *host = &session->host;
    bool has_patterns = host->shared->patterns.count > 0;
    char why[GR_GUARD_WHY_BYTES];
    if (cmd->arg_count != 3 || !gr_redis_is(cmd->arg[2], "accept-loss"))
        gr_redis_fail(cmd, "ERR GR.REPAIR STRICT requires ACCEPT-LOSS, because it can undo "
                           "acknowledged writes of strict keys");
    else if (has_patterns && !host->strict->admits(host->host, GR_STRICT_ACCEPT_LOSS, why))
        gr_redis_fail_foreign(cmd, gr_bytes_text(why));
    if (cmd->failed)
        return;
    if (has_patterns) {
        host->strict->accept_loss(host->host);
        gr_redis_audit(session, cmd, "buckets", "");
    }
    gr_redis_run_ok(session, cmd);
}

GR_REDIS_RUN(gr_repair)
{
    if (gr_redis_is(cmd->arg[1], "strict")) {
        accept_loss(session, cmd);
        return;
    }
    const struct gr_node *of = session->host.node(session->host.host);
    bool status = gr_redis_is(cmd->arg[1], "status");
    bool run = gr_redis_is(cmd->arg[1], "run"), scrub = gr_redis_is(cmd->arg[1], "scrub");
    int64_t given = 0;
    if ((!status && !run && !scrub) || cmd->arg_count > 3) {
        gr_redis_fail_syntax(cmd);
        return;
    }
    if (of == NULL) {
        gr_redis_fail_code(cmd, GR_ERR_LOADING);
        return;
    }
    uint32_t partition = GR_REPAIR_ALL;
    if (cmd->arg_count == 3) {
        bool good = gr_decimal_read(cmd->arg[2], &given) && given >= 0 &&
                    given < ring_of(session)->partitions;
        partition = good ? (uint32_t)given : ring_of(session)->partitions;
    }
    if (!may(session, cmd, of, partition, !status))
        return;
    if (!status)
        ask(session, cmd, of,
            (struct gr_repair_ask){run ? GR_REPAIR_RUN : GR_REPAIR_SCRUB, partition});
    else if (partition != GR_REPAIR_ALL)
        reply_partition(session, cmd, of, partition);
    else
        reply_status(session, cmd, of);
}
