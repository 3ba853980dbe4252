// The HTTP port: its listener, and its connections, each of which joins an HTTP session
// (http/http.h) to a command session.
//
//   http_port-1  By default the listener has the address of the Redis port, with port 7370. In a demo it
//       has the Redis port minus 9.
//   http_port-2  A default port is skipped with a warning if it cannot be opened, or if an address of any
//       member uses it. Nodes that share a host therefore still start. A configured port must open.
#include <netinet/in.h>
#include <stdio.h>
#include <sys/random.h>

#include "http/http.h"
#include "shell/clients/clients.h"
#include "shell/os/log.h"

enum { DEMO_PORT_DISTANCE = 9 };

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
        .token_key = commands->token_key(server),
        .users_version = server->clients.shared.users.version};
}

static const char *unready(void *host)
{
    struct gr_server *server = server_of(host);
    if (server->stopping)
        return "the node is shutting down";
    if (!server->clients.host.ready(server))
        return "the node is starting";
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

static bool log_out(void *host)
{
    const struct connection *connection = host;
    gr_redis_log_out(connection->commands);
    return !gr_redis_is_stranger(connection->commands);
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

static void *open_session(struct gr_server *server, struct gr_redis *commands, bool loopback)
{
    struct gr_clients *clients = &server->clients;
    struct connection *connection = gr_hook_memory(NULL, sizeof *connection);
    struct gr_http_host host = {connection, &clients->shared.buckets, &clients->shared.traffic,
        &clients->shared.now, wall, node, unready, random_bytes, call, reply, log_out, report,
        is_demo(server) ? demo : NULL};
    struct gr_http_config config = {.own_host = clients->http_host,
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

static const struct gr_port http_port = {
    {"http", free_session, input, input_end, result, output, flushed, gr_http_write_refusal,
        send_away, state, look},
    open_session};

// ---- the listener ----------------------------------------------------------------------------

static bool uses_port(const struct gr_card *card, uint16_t port)
{
    struct gr_address resp, peer;
    return (gr_address_parse(card->resp, &resp) && resp.port == port) ||
           (gr_address_parse(card->peer, &peer) && peer.port == port);
}

// http_port-2. The name of a member, or NULL.
static const char *find_user_of(const struct gr_server *server, uint16_t port)
{
    const struct gr_ring *ring = &server->roster.ring;
    for (uint16_t i = 0; i < ring->member_count; i++) {
        struct gr_card card;
        memcpy(card.resp, ring->member[i].resp, sizeof card.resp);
        memcpy(card.peer, ring->member[i].peer, sizeof card.peer);
        if (!ring->member[i].gone && uses_port(&card, port))
            return ring->member[i].name;
    }
    for (uint16_t i = 0; i < server->cluster.member_count; i++)
        if (uses_port(&server->cluster.member[i], port))
            return server->cluster.member[i].name;
    return NULL;
}

// The port is at the same place in both kinds of address.
static in_port_t *port_in(struct sockaddr_storage *address)
{
    return &((struct sockaddr_in *)address)->sin_port;
}

// http_port-1, http_port-2.
static void listen_by_default(struct gr_server *server, struct sockaddr_storage address)
{
    struct gr_address usual;
    char text[GR_ADDRESS_TEXT_BYTES];
    gr_assert(gr_address_parse(gr_setting_info(GR_SETTING_HTTP)->initial, &usual));
    uint16_t resp = ntohs(*port_in(&address));
    uint16_t port =
        is_demo(server) && resp > DEMO_PORT_DISTANCE ? resp - DEMO_PORT_DISTANCE : usual.port;
    *port_in(&address) = htons(port);
    gr_address_format((const struct sockaddr *)&address, text);
    const char *member = find_user_of(server, port);
    int failed = member != NULL ? 0
                                : gr_clients_open_listener(&server->clients.http, &http_port,
                                      (const struct sockaddr *)&address);
    if (member != NULL || failed != 0)
        gr_log(GR_LOG_WARN,
            "HTTP is disabled, because the default address %s cannot be used: %s%s. Set http to "
            "another address, or to off",
            text, member != NULL ? "its port belongs to the member " : uv_strerror(failed),
            member != NULL ? member : "");
}

const char *gr_clients_listen_http(struct gr_server *server, const struct sockaddr_storage *resp,
    const struct sockaddr_storage *configured)
{
    struct gr_clients *clients = &server->clients;
    struct gr_address named;
    bool has_resp = strcmp(gr_config_origin(server->config, GR_SETTING_RESP), "default") != 0;
    if (gr_address_parse(configured != NULL ? gr_config_text(server->config, GR_SETTING_HTTP)
                         : has_resp         ? gr_config_text(server->config, GR_SETTING_RESP)
                                            : server->roster.card.resp,
            &named))
        memcpy(clients->http_host, named.host, sizeof named.host);
    int failed = 0;
    if (configured != NULL)
        failed = gr_clients_open_listener(
            &clients->http, &http_port, (const struct sockaddr *)configured);
    else
        listen_by_default(server, *resp);
    if (clients->http.port != NULL)
        gr_log(GR_LOG_INFO, "listening for HTTP clients on %s", clients->http.local);
    return failed == 0 ? NULL : uv_strerror(failed);
}
