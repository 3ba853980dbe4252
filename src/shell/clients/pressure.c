// Backpressure: decides which clients are read while client buffers exceed client_memory (client-4).
#include "shell/clients/connection.h"
#include "shell/os/log.h"

// The longest unfinished command: it frees most when it ends. NULL if nobody has begun one.
static struct gr_client *find_longest(const struct gr_clients *clients)
{
    struct gr_client *longest = NULL;
    size_t most = 0;
    for (struct gr_list_node *at = clients->all.first; at != NULL; at = at->after) {
        struct gr_client *client = GR_CONTAINER(at, struct gr_client, in_all);
        if (client->stream.closing || client->ended || !state_of(client).awaits_input)
            continue;
        size_t unread = state_of(client).unread;
        if (unread > most) {
            most = unread;
            longest = client;
        }
    }
    return longest;
}

static void read_who_may(const struct gr_clients *clients)
{
    for (struct gr_list_node *at = clients->all.first; at != NULL; at = at->after) {
        struct gr_client *client = GR_CONTAINER(at, struct gr_client, in_all);
        if (!client->stream.closing)
            gr_stream_read(&client->stream, wants_input(client));
    }
}

void gr_clients_press(struct gr_server *server)
{
    struct gr_clients *clients = &server->clients;
    size_t max = clients->held_max;
    size_t held = clients->held + clients->io.parked_bytes + server->turn.deferred_bytes;
    int pressure = clients->pressure;
    size_t input = clients->input + server->turn.deferred_bytes;
    if (input >= max + max / 4)
        pressure = 2;
    else if (held < max - max / 4)
        pressure = 0;
    else if (input < max)
        pressure = GR_MIN(pressure, 1);
    if (held >= max)
        pressure = GR_MAX(pressure, 1);
    clients->shared.budget.pressed = pressure > 0;
    clients->shared.budget.exhausted = clients->held >= max + GR_MAX(max, clients->overrun_min);
    struct gr_client *favoured = pressure > 0 ? clients->favoured : NULL;
    bool goes_on = favoured != NULL && !favoured->stream.closing && !favoured->ended &&
                   state_of(favoured).awaits_input;
    if (pressure > 0 && !goes_on)
        favoured = find_longest(clients);
    if (favoured != NULL && favoured != clients->favoured)
        favoured->unread_since_ms = uv_now(&server->loop);
    if (pressure == clients->pressure && favoured == clients->favoured)
        return;
    if (pressure > 0 && clients->pressure == 0)
        gr_log(GR_LOG_WARN,
            "client buffers hold %zu bytes of commands and replies (client_memory is %zu): "
            "throttling reads from clients",
            held, max);
    clients->pressure = pressure;
    clients->favoured = favoured;
    read_who_may(clients);
}
