// Holds back the replies of a connection until the members have confirmed its change of the cluster
// metadata (spread-1). gr_clients_flush skips such a connection. Also wakes the connections whose input
// has waited for the node to catch up (spread-6).
#include "shell/clients/connection.h"

static void hold_replies(struct gr_server *server, uint64_t id, uint64_t round)
{
    struct gr_client *client = find(&server->clients, (uint32_t)id);
    if (client != NULL && round > server->spread.ended)
        client->round = round;
}

static void on_progress(struct gr_server *server)
{
    for (struct gr_list_node *at = server->clients.all.first; at != NULL; at = at->after) {
        struct gr_client *client = GR_CONTAINER(at, struct gr_client, in_all);
        if (client->round != 0 && client->round <= server->spread.ended) {
            client->round = 0;
            touch(client);
        }
        if (client->withheld.size > 0 && server->spread.is_caught_up)
            touch(client);
    }
}

void gr_confirmation_init(struct gr_server *server)
{
    server->guard_clients.hold_replies = hold_replies;
    server->spread.on_progress = on_progress;
}
