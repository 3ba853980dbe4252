// Connects the publish/subscribe of the sessions (redis/pubsub/pubsub.h) to the links to other nodes.
//
// Owns nothing.
#include "shell/clients/clients.h"

static void on_message(struct gr_server *server, const struct gr_publication *publication)
{
    (void)gr_pubsub_deliver(&server->clients.shared.pubsub, publication);
}

static uint32_t on_loss(struct gr_server *server)
{
    return gr_pubsub_disconnect_all(&server->clients.shared.pubsub);
}

static void broadcast(void *host, const struct gr_publication *publication)
{
    gr_broadcast_send(host, publication);
}

static void wake(void *host, struct gr_redis *session)
{
    (void)gr_clients_wake(host, gr_redis_id(session));
}

void gr_subscribers_init(struct gr_server *server)
{
    struct gr_clients *clients = &server->clients;
    server->links.broadcast.on_message = on_message;
    server->links.broadcast.on_loss = on_loss;
    server->links.counts = &gr_subscriber_counts;
    clients->host.broadcast = broadcast;
    clients->host.wake = wake;
    clients->shared.pubsub.remote_max = gr_machine_memory("") / 16;
    clients->shared.pubsub.backlog_max =
        (size_t)gr_config_number(server->config, GR_SETTING_CLIENT_MEMORY) / 2;
}
