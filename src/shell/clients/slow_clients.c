// Closes the connections of clients that stall (client-4).
//
// Limits: a client is closed if it leaves more than SLOW_BYTES unread for SLOW_MS, or HARD_BYTES_MAX at any time.
#include "redis/redis_wait.h"
#include "shell/clients/connection.h"
#include "shell/os/log.h"

enum {
    HARD_BYTES_MAX = 80 << 20, // twice OUTPUT_BYTES_MAX, and some
    SLOW_BYTES = 1 << 20,
    SLOW_MS = 30000,
    PRESSED_BYTES = 64 << 10, // the same under pressure (client-4)
    PRESSED_MS = 5000,
};

// The others wait for this one, it is read, and nothing comes.
static bool is_stuck(struct gr_client *client, uint64_t now)
{
    size_t unread = state_of(client).unread;
    if (unread != client->unread_last || !wants_input(client))
        client->unread_since_ms = now;
    client->unread_last = unread;
    return now - client->unread_since_ms > PRESSED_MS;
}

static void close_slow(struct gr_client *client, const char *why, size_t bytes)
{
    char address[64];
    gr_stream_address(&client->stream, true, address, sizeof(address));
    gr_log(GR_LOG_WARN, "%s client %s: connection closed: %s (%zu bytes)", client->protocol->name,
        address, why, bytes);
    gr_client_close(client);
}

// The timeouts of its protocol. False: it has read nothing for too long.
static bool is_in_time(struct gr_client *client, uint64_t now)
{
    if (client->protocol->look == NULL)
        return true;
    size_t size = output_of(client)->size;
    bool stays = client->protocol->look(client->session,
        client->lost ? UINT64_MAX : now - client->unsent_since_ms, client->stream.reading);
    if (output_of(client)->size != size || state_of(client).closing)
        touch(client);
    return stays || client->lost;
}

void gr_clients_look(struct gr_server *server)
{
    uint64_t now = uv_now(&server->loop);
    gr_face_look(server);
    for (struct gr_list_node *at = server->clients.all.first; at != NULL; at = at->after) {
        struct gr_client *client = GR_CONTAINER(at, struct gr_client, in_all);
        if (client->stream.closing)
            continue;
        if (gr_redis_awaits_replicas(client->commands) &&
            (client->ended || gr_stream_peer_closed(&client->stream))) { // client-7
            gr_redis_timer(client->commands);
            touch(client);
        }
        if (!client->stream.reading && gr_redis_is_blocked(client->commands) &&
            gr_stream_peer_closed(&client->stream)) { // redis_block-4
            gr_redis_lose(client->commands);
            touch(client);
        }
        size_t unsent = gr_stream_unsent(&client->stream, output_of(client));
        if (unsent != client->unsent_last && gr_stream_held(&client->stream) > 0)
            touch(
                client); // An I/O thread does not report partial progress, so count its bytes again.
        if (unsent != client->unsent_last || unsent == 0)
            client->unsent_since_ms = now;
        client->unsent_last = unsent;
        bool pressed = server->clients.pressure > 0;
        bool slow = unsent > (pressed ? PRESSED_BYTES : SLOW_BYTES) &&
                    now - client->unsent_since_ms > (pressed ? PRESSED_MS : SLOW_MS);
        if (slow || unsent > HARD_BYTES_MAX || !is_in_time(client, now))
            close_slow(client, "slow client with too many unread replies", unsent);
        else if (client == server->clients.favoured && is_stuck(client, now))
            close_slow(client, "incomplete command stalled while client_memory is full",
                client->unread_last);
    }
    gr_clients_press(server);
    gr_scripts_trim(&server->clients.scripts);
}
