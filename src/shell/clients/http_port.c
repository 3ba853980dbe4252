// A connection of the HTTP port. It joins an HTTP session (http/http.h) to a command session.
#include <stdio.h>
#include <sys/random.h>

#include "http/http.h"
#include "shell/clients/clients.h"
#include "shell/os/log.h"

struct connection {
    struct gr_server *server;
    struct gr_redis *commands;
    struct gr_http *http;
};

// ---- the host of an HTTP session -------------------------------------------------------------

static struct gr_server *server_of(void *host)
{
    return ((struct connection *)host)->server;
}

static struct gr_wall wall(void *host)
{
    return gr_talks_time(server_of(host));
}

static struct gr_http_node node(void *host)
{
    struct gr_server *server = server_of(host);
    const struct gr_redis_host *commands = &server->clients.host;
    return (struct gr_http_node){.n = server->roster.ring.n,
        .r = (uint8_t)commands->agreed(server, GR_AGREED_R),
        .w = (uint8_t)commands->agreed(server, GR_AGREED_W),
        .is_riak = commands->agreed(server, GR_AGREED_HTTP_DIALECT) != 0,
        .token_key = commands->token_key(server),
        .users_version = server->clients.shared.users.version};
}

static const char *unready(void *host, bool complete)
{
    struct gr_server *server = server_of(host);
    if (server->stopping)
        return "the node is shutting down";
    if (!server->clients.host.ready(server))
        return "the node is starting";
    // Otherwise a rolling restart could stop the only peer that this node has.
    if (complete && gr_links_are_awaited(server) && gr_links_missing(server) > 0)
        return "the node is still connecting to its peers";
    if (complete && gr_node_transfers(server->node).wanted > 0)
        return "the node is still receiving partitions";
    if (!complete && gr_node_is_outperformed(server->node))
        return "the node's disk is slow, and its site has a healthy node";
    return gr_redis_host_serves(&server->clients.host)
               ? NULL
               : "the node reaches too few members for the cluster's R and W";
}

static void random_bytes(void *host, uint8_t *ret, size_t size)
{
    (void)host;
    gr_assert(getrandom(ret, size, 0) == (ssize_t)size);
}

static void call(void *host, const struct gr_api_call *command)
{
    gr_redis_call(((struct connection *)host)->commands, command);
}

static const struct gr_reply *reply(
    void *host, struct gr_arena *arena, struct gr_api_failure *ret_failure)
{
    return gr_redis_call_reply(((struct connection *)host)->commands, arena, ret_failure);
}

static const struct gr_reply *authorize(void *host, const struct gr_api_call *command,
    struct gr_arena *arena, struct gr_api_failure *ret_failure)
{
    return gr_redis_authorize(((struct connection *)host)->commands, command, arena, ret_failure);
}

static bool log_out(void *host)
{
    const struct connection *connection = host;
    gr_redis_log_out(connection->commands);
    return !gr_redis_is_stranger(connection->commands);
}

static bool needs_loopback(void *host)
{
    return gr_redis_needs_loopback(((const struct connection *)host)->commands);
}

static void on_reported(void *session, const struct gr_member_report *reports, uint32_t count)
{
    gr_http_reported(((struct connection *)session)->http, reports, count);
}

static void report(void *host, enum gr_report kind)
{
    const struct connection *connection = host;
    gr_reports_ask(connection->server, gr_redis_id(connection->commands), kind,
        gr_redis_user_name(connection->commands), on_reported);
}

static void on_demo_answered(void *session, struct gr_bytes answer)
{
    gr_http_demo_answered(((struct connection *)session)->http, answer);
}

static void demo(void *host, const char *line)
{
    const struct connection *connection = host;
    gr_demo_ask(connection->server, gr_redis_id(connection->commands), line, on_demo_answered);
}

static bool is_demo(const struct gr_server *server)
{
    return !gr_config_is(server->config, GR_SETTING_DEMO_CONTROL, "");
}

// ---- a connection ----------------------------------------------------------------------------

static void *open_session(
    struct gr_server *server, struct gr_redis *commands, bool loopback, bool is_spare)
{
    struct gr_clients *clients = &server->clients;
    struct connection *connection = gr_hook_memory(NULL, sizeof *connection);
    struct gr_http_host host = {connection, &clients->shared.buckets, &clients->shared.patterns,
        &clients->shared.traffic, &clients->shared.now, wall, node, unready, random_bytes, call,
        reply, authorize, log_out, needs_loopback, report, is_demo(server) ? demo : NULL};
    struct gr_http_config config = {.is_spare = is_spare,
        .own_host = clients->http_host,
        .own_names = gr_bytes_text(gr_config_text(server->config, GR_SETTING_TLS_NAMES)),
        .timeout_s = (uint32_t)(gr_config_number(server->config, GR_SETTING_HTTP_TIMEOUT) / 1000)};
    if (clients->http.is_loopback)
        config.hosts = GR_HTTP_HOSTS_LOCAL;
    else if (loopback && gr_guard_is_far(server, false))
        config.hosts = GR_HTTP_HOSTS_LOCAL_OR_LOGIN;
    *connection = (struct connection){server, commands, gr_http_new(&host, &config)};
    return connection;
}

static struct gr_http *http_of(const void *session)
{
    return ((const struct connection *)session)->http;
}

static void free_session(void *session)
{
    gr_redis_free(((struct connection *)session)->commands);
    server_of(session)->clients.refused += gr_http_is_refused(http_of(session));
    gr_http_free(http_of(session));
    gr_hook_memory(session, 0);
}

static void input(void *session, struct gr_bytes bytes)
{
    gr_http_input(http_of(session), bytes);
}

static void input_end(void *session)
{
    gr_http_input_end(http_of(session));
}

static void result(void *session, const struct gr_result *of_request)
{
    gr_redis_result(((struct connection *)session)->commands, of_request);
    gr_http_flushed(http_of(session));
}

static struct gr_writer *output(void *session)
{
    return gr_http_output(http_of(session));
}

static void flushed(void *session)
{
    gr_redis_flushed(((struct connection *)session)->commands);
    gr_http_flushed(http_of(session));
}

static void send_away(void *session, enum gr_refusal why)
{
    gr_http_send_away(http_of(session), why);
}

// The command session ends when its user is deleted.
static struct gr_session_state state(const void *session)
{
    const struct connection *connection = session;
    struct gr_session_state of_http = gr_http_state(connection->http);
    of_http.held += gr_redis_held(connection->commands);
    of_http.closing |= gr_redis_closing(connection->commands) && gr_http_is_idle(connection->http);
    return of_http;
}

static bool look(void *session, uint64_t stalled_ms, bool reading)
{
    return gr_http_look(http_of(session), stalled_ms, reading);
}

const struct gr_port gr_http_port = {{"http", free_session, input, input_end, result, output,
                                         flushed, gr_http_write_refusal, send_away, state, look},
    open_session};
