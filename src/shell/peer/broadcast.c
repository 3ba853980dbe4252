// Carries published messages between nodes, and detects their loss.
//
// Each message is sent once to every linked member. Nothing is stored, acknowledged or sent again, so
// a message arrives at most once, and the messages of one sender arrive in order.
//
//   broadcast-1  A sender numbers its messages from 1 in each incarnation. A receiver that finds a gap
//       in the numbers reports a loss before it delivers a later message.
//   broadcast-2  A sender states its latest number when a link opens, and within a second after it has
//       dropped a message. A loss is therefore detected even if no message follows it.
//   broadcast-3  A link with QUEUED_BYTES_MAX of unsent messages drops further ones. A slow member
//       delays neither publishers nor other members.
//   broadcast-4  Nothing is sent before the first message of an incarnation.
//
// The last messages of an incarnation can be lost without a gap.
//
// Owns: server->links.broadcast, and the numbers of each link and peer.
#include "shell/os/log.h"
#include "shell/peer/link.h"

enum { QUEUED_BYTES_MAX = 8 << 20 };

// The numbering starts again with each incarnation.
static struct gr_broadcast *own_state(struct gr_server *server)
{
    struct gr_broadcast *broadcast = &server->links.broadcast;
    if (broadcast->run != server->this_run) {
        broadcast->run = server->this_run;
        broadcast->number = 0;
    }
    return broadcast;
}

static void send_frame(struct gr_conn *conn, const struct gr_publish *publish)
{
    gr_frame_close(&conn->out, &conn->frame);
    size_t before = conn->out.size;
    gr_frame_publish(&conn->out, gr_conn_version(conn), publish);
    if (conn->out.bad) { // The send queue is full.
        conn->out.bad = false;
        return;
    }
    conn->published = publish->number;
    conn->published_bytes += conn->out.size - before;
    gr_conn_mark_dirty(conn);
}

// broadcast-3. The link also carries requests. A large value alone must not make it drop messages.
static bool has_room(struct gr_conn *conn)
{
    conn->published_bytes =
        GR_MIN(conn->published_bytes, gr_stream_unsent(&conn->stream, &conn->out));
    return conn->published_bytes < QUEUED_BYTES_MAX;
}

// NULL if that member has no link.
static struct gr_conn *conn_to(const struct gr_server *server, uint16_t member)
{
    return gr_links_version(server, member) > 0 ? server->links.peer[member]->conn : NULL;
}

void gr_broadcast_send(struct gr_server *server, const struct gr_publication *publication)
{
    const struct gr_publish publish = {++own_state(server)->number, *publication};
    for (uint16_t member = 1; member < server->links.count; member++) {
        struct gr_conn *conn = conn_to(server, member);
        if (conn == NULL)
            continue;
        if (has_room(conn))
            send_frame(conn, &publish);
        server->clients.shared.traffic.counters.dropped += conn->published != publish.number;
    }
}

void gr_broadcast_greet(struct gr_server *server, uint16_t member)
{
    const struct gr_publish latest = {.number = own_state(server)->number};
    struct gr_conn *conn = conn_to(server, member);
    if (conn != NULL && conn->published != latest.number) // broadcast-2, broadcast-4
        send_frame(conn, &latest);
}

void gr_broadcast_look(struct gr_server *server)
{
    for (uint16_t member = 1; member < server->links.count; member++)
        gr_broadcast_greet(server, member);
}

static void report_loss(struct gr_peer_link *peer, uint64_t missed)
{
    struct gr_server *server = peer->server;
    uint32_t subscribers = server->links.broadcast.on_loss(server);
    server->clients.shared.traffic.counters.loss_subscribers += subscribers;
    if (subscribers > 0)
        gr_log(GR_LOG_WARN,
            "peer %s: %llu published messages did not arrive; disconnected %u subscribers",
            gr_link_name(peer), (unsigned long long)missed, subscribers);
}

bool gr_broadcast_take(struct gr_conn *conn, struct gr_bytes bytes)
{
    struct gr_peer_link *peer = conn->peer;
    struct gr_publish publish;
    if (gr_publish_decode(bytes, &publish) != GR_OK)
        return false;
    if (peer->heard_run != conn->handshake.peer.run) {
        peer->heard_run = conn->handshake.peer.run;
        peer->heard_number = 0;
    }
    if (publish.number <= peer->heard_number)
        return true;
    bool has_message = publish.publication.kind != GR_PUBLICATION_NONE;
    uint64_t missed = publish.number - peer->heard_number - has_message;
    peer->heard_number = publish.number;
    if (missed > 0) // broadcast-1
        report_loss(peer, missed);
    if (has_message)
        conn->server->links.broadcast.on_message(conn->server, &publish.publication);
    return true;
}
