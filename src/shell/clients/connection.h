// A client connection, for the files of this folder. The rules are those of client.c.
#ifndef GR_SHELL_CONNECTION_H
#define GR_SHELL_CONNECTION_H

#include "shell/clients/clients.h"

struct gr_client {
    struct gr_stream stream; // first: callbacks get it
    struct gr_server *server;
    struct gr_list_node in_all, in_dirty, in_strangers;
    uint64_t stranger_ms; // since when
    bool spare;           // client-6
    struct gr_map_node by_id;
    uint64_t id;
    const struct gr_protocol *protocol;
    void *session; // of the protocol. NULL: refused, only the words why are sent
    struct gr_redis *commands;
    struct gr_account account;
    struct gr_writer refusal;
    struct gr_writer withheld; // input that arrived while the node was resuming (spread-6)
    uv_timer_t timer;
    int handles;
    bool ended;               // the other side will send no more
    bool lost;                // replies cannot be delivered (client-7)
    uint64_t round;           // of confirmation, for which its replies wait (spread-1)
    size_t held, input;       // as clients->held and clients->input count them
    size_t unsent_last;       // at the last look
    uint64_t unsent_since_ms; // when it last changed
    size_t unread_last;
    uint64_t unread_since_ms;
};

void gr_client_close(struct gr_client *client);

static inline struct gr_writer *output_of(const struct gr_client *client)
{
    return client->protocol->output(client->session);
}

static inline struct gr_session_state state_of(const struct gr_client *client)
{
    return client->protocol->state(client->session);
}

static inline bool may_read(const struct gr_client *client, const struct gr_session_state *state)
{
    const struct gr_clients *clients = &client->server->clients;
    if (client->ended || client->withheld.size > 0)
        return false;
    if (!state->wants_input) // client-3
        return clients->pressure == 0 && state->awaits_reader;
    return clients->pressure == 0 || client == clients->favoured ||
           (clients->pressure == 1 && client->held == 0);
}

static inline bool wants_input(const struct gr_client *client)
{
    struct gr_session_state state = state_of(client);
    return may_read(client, &state);
}

static inline void account(struct gr_client *client, size_t held, size_t input)
{
    client->server->clients.held += held - client->held;
    client->held = held;
    client->server->clients.input += input - client->input;
    client->input = input;
}

// Decides which clients are read. Call it after account().
void gr_clients_press(struct gr_server *server);

static inline void touch(struct gr_client *client)
{
    if (!client->in_dirty.in)
        gr_list_append(&client->server->clients.dirty, &client->in_dirty);
}

static inline struct gr_client *find(const struct gr_clients *clients, uint32_t id)
{
    struct gr_map_node *link = gr_map_first(&clients->by_id, id);
    return link == NULL ? NULL : GR_CONTAINER(link, struct gr_client, by_id);
}

void gr_confirmation_init(struct gr_server *server); // confirmation.c

#endif
