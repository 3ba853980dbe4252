// The client listeners and their connections: bytes between sockets and sessions (api/protocol.h).
//
// Every connection has a command session (redis/redis.h), which knows its user and submits its
// requests. On the Redis port that is also the session of the protocol.
//
//   client-1  A session is freed only when its socket is gone, so no call into a session can free
//       it.
//   client-2  Replies leave only in a flush of the turn, after the writes behind them were committed.
//   client-3  While a session wants no input its socket is not read: the client's own send buffer
//       fills up, and that is all the memory it can take. The exception is a session that waits for
//       its client to read replies, because the client may send its whole pipeline first. That
//       socket is read until held_max is reached, and the client is not slow while it sends.
//   client-4  The memory of all clients together is bounded too: parts of commands, requests that
//       wait to begin (turn-3), and partial or unsent replies. Over held_max, only clients that
//       hold nothing are read, so that short commands continue, and one other, so that long
//       commands end one after the other. If commands alone exceed held_max by a quarter, only that
//       one is read. Received input is never dropped; a client that stalls while others wait for it
//       is closed. Reads in flight may reserve another quarter of held_max (redis/redis_budget.c).
//   client-5  A stranger has STRANGER_MS to log in. When there is no room, one who has had a second gives way.
//   client-6  Loopback has NEAR_MIN places, whatever others take. Who finds none is told so, if need be behind its
//       handshake, for which SPARE_MAX more are let in. The HTTP port has as many again, and answers
//       health checks and requests for metrics on them (http_guard-5).
//   client-7  Received writes run even if the client has closed or reset the connection. After a reset or a
//       failed write, reads stop (redis_calls-5), replies are discarded and the socket is read to its end, under client-3 and
//       client-4. A WAIT of such a client ends within a second, so the connection always ends.
//   client-8  Up to ended_max connections that their clients have closed do not count toward the limit. A pool
//       replaces a connection after its own timeout, while the request on the old one may still wait.
//
// A ticket is the connection's id in the high 32 bits and the session's number in the low 32; a
// result whose connection is gone is dropped.
//
// Bounds: clients->max and ended_max connections; a session's input and output (redis/redis.h, OUTPUT_BYTES_MAX);
// of all together held_max, a quarter, and what one may hold. slow_clients.c has the time limits.
#include <poll.h>
#include <string.h>

#include "redis/redis_wait.h"
#include "shell/clients/connection.h"
#include "shell/os/log.h"

enum {
    OUTPUT_BYTES_MAX = 32 << 20,
    STRANGER_MS = 10000,
    GIVES_WAY_MS = 1000,
    NEAR_MIN = 16,
    SPARE_MAX = 16,
    BACKLOG = 511,
    HANDLES = 2, // the socket and the timer
};

static void read_clock(struct gr_server *server)
{
    server->clients.shared.now = gr_machine_now();
}

// ---- the end ---------------------------------------------------------------------------------

static void release(struct gr_client *client)
{
    if (--client->handles > 0)
        return;
    struct gr_clients *clients = &client->server->clients;
    if (client->in_dirty.in)
        gr_list_remove(&clients->dirty, &client->in_dirty);
    account(client, 0, 0); // It may have been closed by its own command, and counted again.
    if (client->session != NULL) {
        clients->commands_gone += gr_redis_commands(client->commands);
        gr_list_remove(&clients->all, &client->in_all);
        clients->near -= client->stream.loopback && !client->spare;
        clients->spare -= client->spare;
        clients->ended -= client->ended && !client->spare;
        clients->plain -= client->stream.open && client->stream.tls == NULL;
        gr_map_remove(&clients->by_id, &client->by_id);
        client->protocol->free(client->session); // This can still submit an abort.
        gr_account_close(&client->server->turn.scheduler, &client->account);
    }
    gr_writer_deinit(&client->refusal);
    gr_writer_deinit(&client->withheld);
    gr_hook_memory(client, 0);
}

static void on_timer_closed(uv_handle_t *timer)
{
    release(timer->data);
}

static void on_closed(struct gr_stream *stream)
{
    release((struct gr_client *)stream);
}

void gr_client_close(struct gr_client *client)
{
    if (client->stream.closing)
        return;
    // Its memory goes when the socket has gone, which is in this turn of the loop.
    account(client, 0, 0);
    if (client->server->clients.favoured == client)
        client->server->clients.favoured = NULL;
    if (client->in_strangers.in)
        gr_list_remove(&client->server->clients.strangers, &client->in_strangers);
    gr_stream_close(&client->stream);
    uv_close((uv_handle_t *)&client->timer, on_timer_closed);
}

// ---- strangers -------------------------------------------------------------------------------

static void say_refused(struct gr_client *client, const char *why)
{
    const char *address = gr_redis_address(client->commands);
    gr_log(GR_LOG_WARN, "%s client %s: refused: %s", client->protocol->name, address, why);
    gr_audit_refused(client->server, address, why);
}

static void send_away(struct gr_client *client, enum gr_refusal why)
{
    if (client->stream.first != 0 && !client->spare) // else it only looked whether somebody listens
        say_refused(client, strchr(gr_refusal_text(why), ' ') + 1);
    client->protocol->send_away(client->session, why);
    gr_stream_flush(&client->stream, output_of(client));
    gr_client_close(client);
}

static struct gr_client *oldest_stranger(const struct gr_server *server, uint64_t age_ms)
{
    struct gr_list_node *link = server->clients.strangers.first;
    struct gr_client *client =
        link == NULL ? NULL : GR_CONTAINER(link, struct gr_client, in_strangers);
    return client != NULL && uv_now(&server->loop) - client->stranger_ms >= age_ms ? client : NULL;
}

// client-5.
static void on_patience(uv_timer_t *timer)
{
    struct gr_server *server = timer->data;
    struct gr_client *client;
    while ((client = oldest_stranger(server, STRANGER_MS)) != NULL)
        send_away(client, client->spare ? GR_REFUSAL_FULL : GR_REFUSAL_NO_LOGIN);
    if ((client = oldest_stranger(server, 0)) != NULL)
        uv_timer_start(
            timer, on_patience, client->stranger_ms + STRANGER_MS - uv_now(&server->loop), 0);
}

static void note_stranger(struct gr_client *client)
{
    struct gr_clients *clients = &client->server->clients;
    bool is = client->spare || gr_redis_is_stranger(client->commands);
    if (is == client->in_strangers.in || client->stream.closing)
        return;
    if (!is) {
        gr_list_remove(&clients->strangers, &client->in_strangers);
        return;
    }
    client->stranger_ms = uv_now(&client->server->loop);
    gr_list_append(&clients->strangers, &client->in_strangers);
    if (clients->strangers.count == 1 && !client->server->stopping)
        uv_timer_start(&clients->patience, on_patience, STRANGER_MS, 0);
}

static bool is_open(const struct gr_server *server, uint64_t id)
{
    const struct gr_client *client = find(&server->clients, (uint32_t)id);
    return client != NULL && !client->stream.closing;
}

static void wake_session(struct gr_server *server, uint64_t id)
{
    if (is_open(server, id))
        gr_redis_script_wake(find(&server->clients, (uint32_t)id)->commands);
}

static void on_hashed(struct gr_server *server, uint64_t id, const struct gr_digest *hash)
{
    struct gr_client *client = find(&server->clients, (uint32_t)id);
    if (client == NULL || client->stream.closing)
        return;
    read_clock(server);
    gr_redis_hashed(client->commands, hash);
    note_stranger(client);
    touch(client);
}

static void on_users_changed(struct gr_server *server)
{
    for (struct gr_list_node *at = server->clients.all.first; at != NULL; at = at->after) {
        struct gr_client *client = GR_CONTAINER(at, struct gr_client, in_all);
        gr_redis_users_changed(client->commands);
        if (gr_redis_is_stranger(client->commands))
            touch(client);
    }
}

// ---- from the socket -------------------------------------------------------------------------

static void on_opened(struct gr_stream *stream)
{
    struct gr_client *client = (struct gr_client *)stream;
    client->server->clients.plain += stream->tls == NULL;
    if (client->spare && client->protocol != &gr_http_port.protocol)
        send_away(client, GR_REFUSAL_FULL);
    else if (stream->tls == NULL && stream->first == GR_TLS_FIRST_BYTE)
        send_away(client, GR_REFUSAL_NO_TLS);
    else if (stream->tls == NULL && !gr_guard_takes_plain(client->server, stream->loopback))
        send_away(client, GR_REFUSAL_PLAINTEXT);
}

static void on_bytes(struct gr_stream *stream, struct gr_bytes bytes)
{
    struct gr_client *client = (struct gr_client *)stream;
    if (client->session == NULL)
        return;
    if (gr_spread_is_resuming(client->server) || client->withheld.size > 0) {
        gr_write_bytes(&client->withheld, bytes);
        gr_stream_read(stream, false);
        return;
    }
    client->server->clients.reads++;
    read_clock(client->server);
    client->protocol->input(client->session, bytes);
    if (stream->writing && client->server->clients.pressure == 0) // client-3
        client->unsent_since_ms = uv_now(&client->server->loop);
    if (client->in_strangers.in)
        note_stranger(client);
    touch(client);
    struct gr_session_state state = state_of(client);
    account(client, state.held + gr_stream_held(stream), state.unread);
    gr_clients_press(client->server);
    if (!may_read(client, &state))
        gr_stream_read(stream, false);
}

static void end_input(struct gr_client *client)
{
    client->ended = true;
    client->server->clients.ended += !client->spare;
    client->protocol->input_end(client->session);
}

static void on_end(struct gr_stream *stream, const char *why)
{
    struct gr_client *client = (struct gr_client *)stream;
    if (stream->tls != NULL && why == stream->tls->error && !client->lost)
        say_refused(client, why);
    else if (stream->tls != NULL && !stream->open && !client->lost)
        say_refused(client,
            "TLS: the client disconnected during the handshake; check that it trusts the CA "
            "and that the certificate includes the host name it connects to");
    client->lost |= why != NULL;
    if (client->session == NULL || !stream->open) {
        gr_client_close(client);
        return;
    }
    if (stream->input_ended && !client->ended && client->withheld.size == 0)
        end_input(client);
    client->lost |= !state_of(client).closing && gr_stream_is_reset(stream);
    if (client->lost)
        gr_redis_lose(client->commands); // client-7
    touch(client);
}

static void on_drained(struct gr_stream *stream)
{
    touch((struct gr_client *)stream);
}

static const struct gr_stream_calls stream_calls = {.opened = on_opened,
    .bytes = on_bytes,
    .end = on_end,
    .drained = on_drained,
    .closed = on_closed,
    .limits_handshakes = true};

static void on_timer(uv_timer_t *timer)
{
    struct gr_client *client = timer->data;
    if (client->stream.closing)
        return;
    read_clock(client->server);
    gr_redis_timer(client->commands);
    touch(client);
}

void gr_face_timer(void *host, struct gr_redis *session, struct gr_span span)
{
    struct gr_server *server = host;
    struct gr_client *client = find(&server->clients, (uint32_t)gr_redis_id(session));
    if (client == NULL || client->stream.closing)
        return;
    if (span.ns <= 0)
        uv_timer_stop(&client->timer);
    else
        uv_timer_start(&client->timer, on_timer, (uint64_t)((span.ns + 999998) / 1000000), 0);
}

void gr_face_sessions(void *host, void (*visit)(void *arg, struct gr_redis *session), void *arg)
{
    struct gr_server *server = host;
    for (struct gr_list_node *at = server->clients.all.first; at != NULL; at = at->after) {
        struct gr_client *client = GR_CONTAINER(at, struct gr_client, in_all);
        if (!client->stream.closing)
            visit(arg, client->commands);
    }
}

void gr_face_kill(void *host, struct gr_redis *session)
{
    struct gr_server *server = host;
    gr_client_close(find(&server->clients, (uint32_t)gr_redis_id(session)));
}

void *gr_clients_wake(struct gr_server *server, uint64_t id)
{
    if (!is_open(server, id))
        return NULL;
    struct gr_client *client = find(&server->clients, (uint32_t)id);
    touch(client);
    return client->session;
}

// ---- new connections -------------------------------------------------------------------------

static struct gr_client *client_new(struct gr_server *server)
{
    struct gr_client *client = gr_hook_memory(NULL, sizeof(*client));
    memset(client, 0, sizeof(*client));
    client->server = server;
    client->handles = HANDLES;
    gr_writer_init(&client->withheld, SIZE_MAX);
    gr_stream_init(&client->stream, &server->loop, &server->pool, &stream_calls);
    gr_assert(uv_timer_init(&server->loop, &client->timer) == 0);
    client->timer.data = client;
    return client;
}

// An id whose low half, which tickets carry, is not 0 and not in use.
static uint64_t new_id(struct gr_clients *clients)
{
    do
        clients->last_id++;
    while ((uint32_t)clients->last_id == 0 || find(clients, (uint32_t)clients->last_id) != NULL);
    return clients->last_id;
}

static void client_begin(struct gr_client *client, const struct gr_client_listener *listener)
{
    struct gr_clients *clients = &client->server->clients;
    char address[64];
    gr_stream_address(&client->stream, true, address, sizeof(address));
    clients->accepted += !client->spare;
    clients->near += client->stream.loopback && !client->spare;
    clients->spare += client->spare;
    client->id = new_id(clients);
    struct gr_redis_config config = {
        .id = client->id,
        .account = &client->account,
        .address = address,
        .local = listener->local,
        .output_max = OUTPUT_BYTES_MAX,
        .backlog_max = clients->held_max,
        .cluster = listener == &clients->cluster,
        .stateless = listener == &clients->http,
        .far = gr_guard_is_far(client->server, client->stream.loopback),
    };
    gr_list_append(&clients->all, &client->in_all);
    gr_map_insert(&clients->by_id, &client->by_id, (uint32_t)client->id);
    clients->shared.budget.reserved_max = clients->held_max / 4;
    client->commands = gr_redis_new(&clients->host, &config);
    client->session = listener->port->open(
        client->server, client->commands, client->stream.loopback, client->spare);
    note_stranger(client);
    gr_io_threads_answer(&clients->io, &client->stream, &client->server->trust.clients);
}

static void client_refuse(struct gr_client *client)
{
    gr_writer_init(&client->refusal, 256);
    client->protocol->write_refusal(&client->refusal, GR_REFUSAL_FULL);
    gr_stream_flush(&client->stream, &client->refusal);
    gr_client_close(client);
}

// client-5, client-6, client-8.
static bool find_room(struct gr_server *server, bool loopback)
{
    const struct gr_clients *clients = &server->clients;
    uint32_t uncounted = clients->spare + GR_MIN(clients->ended, clients->ended_max);
    if (clients->all.count - uncounted < clients->max ||
        (loopback && clients->near < GR_MIN(clients->max, NEAR_MIN)))
        return true;
    for (struct gr_client *stranger; (stranger = oldest_stranger(server, GIVES_WAY_MS)) != NULL;) {
        send_away(stranger, GR_REFUSAL_FULL);
        if (!stranger->spare)
            return true;
    }
    return false;
}

// client-6. The idle connections of a pool must not keep a probe out.
static void make_room_for_probe(struct gr_clients *clients)
{
    uint32_t count = 0;
    for (struct gr_list_node *at = clients->strangers.last; at != NULL; at = at->before) {
        struct gr_client *client = GR_CONTAINER(at, struct gr_client, in_strangers);
        if (client->spare && ++count == 2 * SPARE_MAX) {
            send_away(client, GR_REFUSAL_FULL);
            return;
        }
    }
}

static void on_connection(uv_stream_t *socket, int status)
{
    const struct gr_client_listener *listener = (struct gr_client_listener *)socket;
    struct gr_server *server = socket->data;
    if (status < 0) {
        gr_log(GR_LOG_WARN, "%s listener: %s", listener->port->protocol.name, uv_strerror(status));
        return;
    }
    struct gr_client *client = client_new(server);
    client->protocol = &listener->port->protocol;
    if (uv_accept(socket, (uv_stream_t *)&client->stream.tcp) != 0) {
        gr_client_close(client);
        return;
    }
    gr_stream_tune(&client->stream);
    client->spare = !find_room(server, client->stream.loopback);
    bool may_probe = listener == &server->clients.http;
    if (may_probe && client->spare && server->clients.spare >= 2 * SPARE_MAX)
        make_room_for_probe(&server->clients);
    bool is_refused = client->spare && !may_probe;
    server->clients.refused += is_refused;
    if (is_refused && (server->trust.clients == NULL || server->clients.spare >= SPARE_MAX))
        client_refuse(client);
    else
        client_begin(client, listener);
}

// True if the loop has input to read, requests to start or output to send to somebody else.
static bool others_wait(void *host, const struct gr_redis *session)
{
    struct gr_server *server = host;
    const struct gr_client *own = find(&server->clients, (uint32_t)gr_redis_id(session));
    uint32_t touched = server->clients.dirty.count + server->clients.flushed.count;
    if (own != NULL)
        touched -= own->in_dirty.in;
    struct pollfd events = {.fd = uv_backend_fd(&server->loop), .events = POLLIN};
    return server->turn.deferred_bytes > 0 || server->links.dirty.count > 0 || touched > 0 ||
           poll(&events, 1, 0) != 0;
}

void gr_clients_init(struct gr_server *server)
{
    struct gr_clients *clients = &server->clients;
    server->guard_clients = (struct gr_guard_clients){
        .is_open = is_open, .hashed = on_hashed, .users_changed = on_users_changed};
    gr_confirmation_init(server);
    gr_scripts_init(
        &clients->scripts, &(struct gr_scripts_host){server, &server->loop, &server->turn.turns,
                               &server->turn.steps, &clients->reads, others_wait});
    gr_talk_scripts_init(server, wake_session);
    clients->host = gr_face_host(server);
    gr_shares_init(server);
    clients->shared.slow_us =
        1000 * (uint64_t)gr_config_number(server->config, GR_SETTING_SLOWLOG_THRESHOLD);
    gr_reports_init(server);
    gr_subscribers_init(server);
    gr_assert(uv_tcp_init(&server->loop, &clients->redis.tcp) == 0);
    gr_assert(uv_tcp_init(&server->loop, &clients->cluster.tcp) == 0);
    gr_assert(uv_tcp_init(&server->loop, &clients->http.tcp) == 0);
    gr_assert(uv_timer_init(&server->loop, &clients->patience) == 0);
    clients->redis.tcp.data = clients->cluster.tcp.data = clients->http.tcp.data =
        clients->patience.data = server;
}

const char *gr_clients_listen(
    struct gr_server *server, enum gr_setting setting, const struct sockaddr *address)
{
    struct gr_clients *clients = &server->clients;
    bool http = setting == GR_SETTING_HTTP;
    struct gr_client_listener *listener = http                         ? &clients->http
                                          : setting == GR_SETTING_RESP ? &clients->redis
                                                                       : &clients->cluster;
    int failed = uv_tcp_bind(&listener->tcp, address, 0);
    if (failed == 0)
        failed = uv_listen((uv_stream_t *)&listener->tcp, BACKLOG, on_connection);
    if (failed != 0)
        return uv_strerror(failed);
    gr_address_format(address, listener->local);
    listener->is_loopback = gr_address_is_loopback(address);
    listener->port = http ? &gr_http_port : &gr_redis_port;
    return NULL;
}

void gr_clients_stop_listening(struct gr_server *server)
{
    if (uv_is_closing((uv_handle_t *)&server->clients.redis.tcp))
        return;
    uv_close((uv_handle_t *)&server->clients.patience, NULL);
    uv_close((uv_handle_t *)&server->clients.redis.tcp, NULL);
    uv_close((uv_handle_t *)&server->clients.cluster.tcp, NULL);
    uv_close((uv_handle_t *)&server->clients.http.tcp, NULL);
}

void gr_clients_close(struct gr_server *server)
{
    gr_clients_stop_listening(server);
    gr_reports_close(server);
    gr_demo_close(server);
    gr_io_threads_stop(&server->clients.io);
}

void gr_clients_drain(struct gr_server *server)
{
    server->turn.scheduler.is_draining = true;
    for (struct gr_list_node *at = server->clients.all.first; at != NULL; at = at->after) {
        struct gr_client *client = GR_CONTAINER(at, struct gr_client, in_all);
        if (client->stream.closing || client->ended || gr_stream_end_after_input(&client->stream))
            continue;
        gr_stream_read(&client->stream, false);
        end_input(client);
        touch(client);
    }
}

void gr_clients_end(struct gr_server *server)
{
    for (struct gr_list_node *at = server->clients.all.first; at != NULL; at = at->after)
        gr_client_close(GR_CONTAINER(at, struct gr_client, in_all));
}

void gr_clients_deinit(struct gr_server *server)
{
    gr_assert(server->clients.all.count == 0);
    gr_map_deinit(&server->clients.by_id);
    gr_redis_shared_deinit(&server->clients.shared);
    gr_scripts_deinit(&server->clients.scripts);
}

// ---- from the turn ---------------------------------------------------------------------------

void gr_clients_result(struct gr_server *server, const struct gr_result *result)
{
    struct gr_client *client = find(&server->clients, (uint32_t)(result->ticket >> 32));
    if (client == NULL || client->stream.closing)
        return;
    server->clients.shared.now.ns = GR_MAX(server->clients.shared.now.ns, server->turn.now.ns);
    gr_account_end(&server->turn.scheduler, &client->account, result, server->turn.now);
    client->protocol->result(client->session, result);
    touch(client);
}

void gr_clients_acked(struct gr_server *server, uint64_t ticket, uint8_t acks, uint8_t durable)
{
    struct gr_client *client = find(&server->clients, (uint32_t)(ticket >> 32));
    if (client == NULL || client->stream.closing)
        return;
    gr_redis_acked(client->commands, ticket & UINT32_MAX, acks, durable);
    touch(client);
}

void gr_clients_ordered(struct gr_server *server, uint64_t ticket)
{
    struct gr_client *client = find(&server->clients, (uint32_t)(ticket >> 32));
    if (client != NULL && !client->stream.closing &&
        gr_redis_ordered(client->commands, ticket & UINT32_MAX))
        touch(client);
}

void gr_clients_offer(struct gr_server *server, uint64_t key_hash, uint32_t elements)
{
    gr_redis_wake(&server->clients.shared, key_hash, elements);
}

static void take_withheld(struct gr_client *client)
{
    struct gr_writer input = client->withheld;
    gr_writer_init(&client->withheld, SIZE_MAX);
    on_bytes(&client->stream, gr_writer_bytes(&input));
    gr_writer_deinit(&input);
    if (client->stream.input_ended && client->withheld.size == 0 && !client->stream.closing)
        end_input(client);
}

// What was sent made room: held-back commands go on, and the socket is read again or closed.
static void settle(struct gr_client *client)
{
    struct gr_stream *stream = &client->stream;
    struct gr_writer *out = output_of(client);
    client->protocol->flushed(client->session);
    if (client->lost && gr_redis_awaits_replicas(client->commands)) { // client-7
        gr_redis_timer(client->commands);
        touch(client);
    }
    note_stranger(client);
    struct gr_session_state state = state_of(client);
    account(client, state.held + gr_stream_held(stream), state.unread);
    if (out->size > 0 && !stream->writing)
        touch(client); // Answers that needed no step: the next round sends them.
    if (state.closing && (client->lost || gr_stream_await_sent(stream, out)))
        gr_client_close(client);
    else
        gr_stream_read(stream, may_read(client, &state));
}

static void resume(void *host, struct gr_redis *session)
{
    struct gr_server *server = host;
    struct gr_client *client = find(&server->clients, (uint32_t)gr_redis_id(session));
    if (client->stream.closing)
        return;
    client->protocol->flushed(client->session);
    touch(client);
}

bool gr_clients_flush(struct gr_server *server)
{
    struct gr_clients *clients = &server->clients;
    for (struct gr_list_node *at; (at = gr_list_take(&clients->dirty)) != NULL;) {
        struct gr_client *client = GR_CONTAINER(at, struct gr_client, in_dirty);
        if (client->stream.closing || client->session == NULL)
            continue;
        if (client->round != 0) {
            gr_stream_read(&client->stream, false);
            continue;
        }
        gr_list_append(&clients->flushed, at);
        struct gr_writer *out = output_of(client);
        if (client->lost)
            out->size = client->stream.taken = 0;
        else
            gr_stream_flush(&client->stream, out);
    }
    gr_io_threads_flush(&clients->io);
    if (clients->flushed.count > 0)
        read_clock(server);
    // Only when all have been sent: from here on sessions may step the node again (turn-1).
    for (struct gr_list_node *at; (at = gr_list_take(&clients->flushed)) != NULL;) {
        struct gr_client *client = GR_CONTAINER(at, struct gr_client, in_dirty);
        if (!client->stream.closing && !client->ended && client->withheld.size > 0)
            take_withheld(client);
        if (!client->stream.closing)
            settle(client);
    }
    gr_clients_press(server);
    gr_redis_budget_resume(&clients->shared.budget, resume);
    gr_io_threads_flush(&clients->io);
    return clients->dirty.count > 0;
}

uint64_t gr_clients_commands(const struct gr_server *server)
{
    uint64_t commands = server->clients.commands_gone;
    for (const struct gr_list_node *at = server->clients.all.first; at != NULL; at = at->after)
        commands += gr_redis_commands(GR_CONTAINER(at, struct gr_client, in_all)->commands);
    return commands;
}
