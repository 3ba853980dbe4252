// CLIENT KILL.
//
// Source: redis.io/commands/client-kill. Error texts match redis-server 7.0.
//
//   redis_kill-1  Users belong to the whole cluster, so a command with USER runs on all nodes. An ID or an address
//       names a connection of this node, and keeps the command here.
//   redis_kill-2  The reply is a count only if every member has confirmed. Otherwise it names one that has not.
//
// Owns nothing.
#include <inttypes.h>

#include "redis/redis_inside.h"

enum { TEXT_BYTES_MAX = 1024 };

// A text whose data is NULL, or a number that is 0, matches every client.
struct kill {
    struct gr_redis *own;
    int64_t id, age_s, killed;
    struct gr_bytes address, local, user, type;
    bool spares_own, matches_own;
};

static bool differs(struct gr_bytes filter, struct gr_bytes value)
{
    return filter.data != NULL && !gr_bytes_equal(filter, value);
}

static void kill_if_matching(void *arg, struct gr_redis *client)
{
    struct kill *kill = arg;
    const struct gr_redis_host *host = &kill->own->host;
    int64_t age_ms = host->wall(host->host).ms - client->born.ms;
    if ((kill->id != 0 && (uint64_t)kill->id != client->id) ||
        (kill->age_s != 0 && age_ms / 1000 < kill->age_s) ||
        differs(kill->address, gr_bytes_text(client->address)) ||
        differs(kill->local, gr_bytes_text(client->local)) ||
        differs(kill->user, client->user->name) || !gr_redis_client_has_type(client, kill->type) ||
        (client == kill->own && kill->spares_own))
        return;
    kill->killed++;
    if (client == kill->own)
        kill->matches_own = true; // It is closed after its reply.
    else
        host->kill(host->host, client);
}

static void read_filter(
    struct gr_redis_command *cmd, struct kill *kill, struct gr_bytes name, struct gr_bytes value)
{
    if (gr_redis_is(name, "id")) {
        if (!gr_decimal_read(value, &kill->id) || kill->id < 1)
            gr_redis_fail(cmd, "ERR client-id should be greater than 0");
    } else if (gr_redis_is(name, "maxage")) {
        (void)gr_redis_integer(cmd, value, &kill->age_s);
    } else if (gr_redis_is(name, "addr")) {
        kill->address = value;
    } else if (gr_redis_is(name, "laddr")) {
        kill->local = value;
    } else if (gr_redis_is(name, "user")) {
        kill->user = value;
        if (!kill->own->caller.active && // A peer may ask before this node knows the user.
            gr_users_find(&kill->own->host.shared->users, value) == NULL)
            gr_redis_fail(cmd, "ERR No such user '%.*s'", GR_TEXT_SHOWN(value));
    } else if (gr_redis_is(name, "type")) {
        kill->type = value;
        gr_redis_check_client_type(cmd, value);
    } else if (gr_redis_is(name, "skipme") &&
               (gr_redis_is(value, "yes") || gr_redis_is(value, "no"))) {
        kill->spares_own = gr_redis_is(value, "yes");
    } else {
        gr_redis_fail_syntax(cmd);
    }
}

static void reply_count(struct gr_redis *session, struct gr_redis_command *cmd)
{
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_integer(&resp, cmd->sum);
}

// redis_kill-1. False: the command applies to this node only.
static bool ask_peers(struct gr_redis *session, const struct kill *kill)
{
    if (kill->user.data == NULL || kill->id != 0 || kill->address.data != NULL ||
        kill->local.data != NULL || session->caller.active || session->host.kill_on_peers == NULL)
        return false;
    struct gr_writer filters;
    gr_writer_init(&filters, TEXT_BYTES_MAX);
    gr_text_add(&filters, "USER ");
    gr_write_bytes(&filters, kill->user);
    gr_text_print(&filters, " MAXAGE %" PRId64, kill->age_s);
    if (kill->type.data != NULL)
        gr_text_print(&filters, " TYPE %.*s", GR_TEXT_SHOWN(kill->type));
    gr_assert(!filters.bad); // The name is that of a user, and the type is a known one.
    session->host.kill_on_peers(session->host.host, session, gr_writer_bytes(&filters));
    gr_writer_deinit(&filters);
    return true;
}

// False: the member has not replied with a count.
static bool read_count(const struct gr_member_report *report, int64_t *ret)
{
    struct gr_bytes rest = report->reply, line = gr_text_cut(&rest, '\r');
    return report->error == NULL && gr_text_begins(line, ":") &&
           gr_decimal_read(gr_bytes(line.data + 1, line.size - 1), ret) && *ret >= 0 &&
           *ret <= UINT32_MAX;
}

// redis_kill-2.
void gr_redis_killed(
    struct gr_redis *session, const struct gr_member_report *report, uint32_t count)
{
    struct gr_redis_command *cmd = gr_redis_first(session);
    gr_assert(cmd != NULL && cmd->waiting && cmd->spec->run == gr_redis_run_client_kill);
    const char *first = NULL;
    uint32_t missing = 0;
    for (uint32_t i = 0; i < count; i++) {
        int64_t killed;
        if (read_count(&report[i], &killed))
            cmd->sum += killed;
        else if (missing++ == 0)
            first = report[i].name;
    }
    cmd->waiting = false;
    session->ending |= *GR_REDIS_STATE(cmd, bool);
    if (first == NULL) {
        reply_count(session, cmd);
        gr_redis_finish(session, cmd);
    } else {
        gr_redis_fail_as(cmd, GR_PREFIX_INCOMPLETE,
            "closed %" PRId64 " connections, but %s%s did not confirm; repeat the command when all "
            "nodes are reachable and upgraded",
            cmd->sum, first, missing > 1 ? " and other nodes" : "");
        gr_redis_finish_with_error(session, cmd);
    }
    gr_redis_pump(session);
}

// CLIENT KILL ip:port, or CLIENT KILL filter value [filter value ...]
GR_REDIS_RUN(client_kill)
{
    bool has_filters = cmd->arg_count > 3;
    struct kill kill = {.own = session, .spares_own = has_filters};
    if (!has_filters)
        kill.address = cmd->arg[2];
    else if (cmd->arg_count % 2 != 0)
        gr_redis_fail_syntax(cmd);
    for (uint32_t i = 2; has_filters && i < cmd->arg_count && !cmd->failed; i += 2)
        read_filter(cmd, &kill, cmd->arg[i], cmd->arg[i + 1]);
    if (cmd->failed)
        return;
    session->host.sessions(session->host.host, kill_if_matching, &kill);
    cmd->sum = kill.killed;
    cmd->waiting = ask_peers(session, &kill);
    if (cmd->waiting) {
        gr_redis_keep_words(cmd);
        *GR_REDIS_STATE(cmd, bool) = kill.matches_own;
        return;
    }
    session->ending |= kill.matches_own;
    if (has_filters)
        reply_count(session, cmd);
    else if (kill.killed == 0)
        gr_redis_fail(cmd, "ERR No such client");
    else
        gr_redis_run_ok(session, cmd);
}
