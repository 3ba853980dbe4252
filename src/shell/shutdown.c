// Orderly shutdown: the node stops taking work, and finishes what it has begun.
//
//   shutdown-1  Clients get STOP_MS for the replies to the commands that they have sent.
//   shutdown-2  The node drains: peers send it no new commands, and it finishes its commits and serves
//       the locks that it has granted. It waits DRAIN_MS for that at most.
//   shutdown-3  A node that has had Redis Cluster clients first redirects them (slots-7). It keeps its
//       connections open until it has sent no MOVED for QUIET_MS, and for REDIRECT_MS at most.
//
// Owns: server->stop, the timer that checks the progress.
#include <systemd/sd-daemon.h>

#include "shell/inside.h"

enum {
    STOP_MS = 2000,
    QUIET_MS = 500,
    REDIRECT_MS = 3000,
    DRAIN_MS = 30000, // for commits, and for transactions of other nodes that have locks here
};

static void set_service(struct gr_server *server, enum gr_service service)
{
    gr_turn_step(server, &(struct gr_event){.type = GR_EVENT_SERVICE, .service = service});
}

void gr_server_coordinate(struct gr_server *server)
{
    if (gr_node_config(server->node)->service == GR_SERVICE_STARTING)
        set_service(server, GR_SERVICE_READY);
}

// shutdown-2.
bool gr_server_drain(struct gr_server *server, uint64_t limit_ms)
{
    if (server->node == NULL)
        return true;
    if (gr_node_config(server->node)->service != GR_SERVICE_DRAINING) {
        server->drain_ms = uv_now(&server->loop);
        set_service(server, GR_SERVICE_DRAINING);
    }
    return gr_node_is_drained(server->node) || uv_now(&server->loop) - server->drain_ms > limit_ms;
}

static void on_stop_look(uv_timer_t *timer)
{
    struct gr_server *server = timer->data;
    gr_clients_drain(server); // again, for clients on I/O threads that keep sending
    uint64_t waited = uv_now(&server->loop) - server->stop_ms;
    if (waited > STOP_MS)
        gr_clients_end(server); // discards their transactions, unless these are committing
    if (!gr_server_drain(server, DRAIN_MS))
        return;
    bool quiet =
        server->clients.all.count == 0 &&
        (server->node == NULL || (gr_storage_quiet(server->storage) && gr_links_sent(server)));
    if (quiet || waited > STOP_MS)
        gr_server_finish(server);
}

static void stop_serving(struct gr_server *server)
{
    server->stop_ms = uv_now(&server->loop);
    gr_clients_stop_listening(server);
    gr_clients_drain(server);
    uv_timer_start(&server->stop, on_stop_look, 0, GR_DRAIN_LOOK_MS);
}

// shutdown-3.
static void on_redirect_look(uv_timer_t *timer)
{
    struct gr_server *server = timer->data;
    uint64_t moved = server->clients.shared.traffic.counters.cluster_moved;
    if (moved == server->moved || uv_now(&server->loop) - server->stop_ms >= REDIRECT_MS)
        stop_serving(server);
    server->moved = moved;
}

void gr_server_stop(struct gr_server *server)
{
    struct gr_redis_shared *shared = &server->clients.shared;
    const struct gr_counters *counters = &shared->traffic.counters;
    server->stopping = shared->is_leaving = true;
    (void)sd_notify(0, "STOPPING=1\nSTATUS=Draining");
    if (!server->serving || server->removed ||
        counters->cluster_direct + counters->cluster_indirect == 0) {
        stop_serving(server);
        return;
    }
    server->stop_ms = uv_now(&server->loop);
    server->moved = counters->cluster_moved;
    (void)gr_server_drain(server, DRAIN_MS);
    uv_timer_start(&server->stop, on_redirect_look, QUIET_MS, QUIET_MS);
}
