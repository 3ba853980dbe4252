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
//   broadcast-5  A node without a link to a member that is not down asks up to RELAYS_ASKED of its peers to pass that
//       member's messages on. It repeats this every second. A relay answers with the latest number that it has seen.
//   broadcast-6  Each path keeps the order, so the numbers remove the duplicates. A slower path can still
//       bring messages of the previous incarnation, which are dropped.
//
// The last messages of an incarnation can be lost without a gap.
//
// Owns: server->links.broadcast, and the numbers of each link and peer.
#include "shell/os/log.h"
#include "shell/peer/link.h"

enum { QUEUED_BYTES_MAX = 8 << 20, RELAYS_ASKED = 3, RELAY_MS = 3000 };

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

// False: that member has no link with room for it.
static bool send_relay(struct gr_server *server, uint16_t member, const struct gr_relayed *relay)
{
    struct gr_conn *conn = conn_to(server, member);
    if (conn == NULL || !has_room(conn))
        return false;
    gr_frame_close(&conn->out, &conn->frame);
    size_t before = conn->out.size;
    gr_frame_relay(&conn->out, gr_conn_version(conn), relay);
    conn->out.bad = false;
    conn->published_bytes += conn->out.size - before;
    gr_conn_mark_dirty(conn);
    return true;
}

void gr_broadcast_ask_relays(struct gr_server *server, uint16_t member)
{
    const struct gr_member *origin = &server->roster.ring.member[member];
    if (conn_to(server, member) != NULL || origin->gone ||
        gr_talks_status(server, member) == GR_STATUS_DOWN)
        return;
    for (uint16_t i = 1, asked = 0; i < server->links.count && asked < RELAYS_ASKED; i++) {
        uint16_t relay = (uint16_t)((member + i) % server->links.count);
        asked +=
            relay != 0 && send_relay(server, relay, &(struct gr_relayed){.origin = origin->id});
    }
}

void gr_broadcast_look(struct gr_server *server)
{
    for (uint16_t member = 1; member < server->links.count; member++) {
        gr_broadcast_greet(server, member);
        gr_broadcast_ask_relays(server, member);
    }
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

// broadcast-1, broadcast-6.
static void deliver(struct gr_peer_link *origin, uint64_t run, const struct gr_publish *publish)
{
    if (origin->heard_run != run) {
        origin->heard_run_before = origin->heard_run;
        origin->heard_run = run;
        origin->heard_number = 0;
    }
    if (publish->number <= origin->heard_number)
        return;
    bool has_message = publish->publication.kind != GR_PUBLICATION_NONE;
    uint64_t missed = publish->number - origin->heard_number - has_message;
    origin->heard_number = publish->number;
    if (missed > 0)
        report_loss(origin, missed);
    if (has_message)
        origin->server->links.broadcast.on_message(origin->server, &publish->publication);
}

bool gr_broadcast_take(struct gr_conn *conn, struct gr_bytes bytes)
{
    struct gr_peer_link *origin = conn->peer;
    struct gr_server *server = conn->server;
    struct gr_relayed relay = {
        .origin = server->roster.ring.member[origin->member].id, .run = conn->handshake.peer.run};
    if (gr_publish_decode(bytes, &relay.publish) != GR_OK)
        return false;
    for (int i = 0; i < GR_RELAY_REQUESTS_MAX && relay.run != 0; i++) // broadcast-5
        if (origin->relays_to[i].until_ms > uv_now(&server->loop))
            (void)send_relay(server, origin->relays_to[i].member, &relay);
    deliver(origin, relay.run, &relay.publish);
    return true;
}

// broadcast-5. A new request replaces the one that ends first.
static void take_request(struct gr_peer_link *origin, uint16_t member)
{
    struct gr_server *server = origin->server;
    struct gr_relay_request *place = origin->relays_to;
    for (int i = 1; i < GR_RELAY_REQUESTS_MAX && place->member != member; i++)
        if (origin->relays_to[i].member == member ||
            origin->relays_to[i].until_ms < place->until_ms)
            place = &origin->relays_to[i];
    *place = (struct gr_relay_request){member, uv_now(&server->loop) + RELAY_MS};
    const struct gr_conn *conn = conn_to(server, origin->member);
    if (conn != NULL && conn->handshake.peer.run == origin->heard_run && origin->heard_number > 0)
        (void)send_relay(server, member,
            &(struct gr_relayed){server->roster.ring.member[origin->member].id, origin->heard_run,
                {.number = origin->heard_number}});
}

bool gr_broadcast_take_relay(struct gr_conn *conn, struct gr_bytes bytes)
{
    struct gr_server *server = conn->server;
    struct gr_relayed relay;
    if (gr_relayed_decode(bytes, &relay) != GR_OK)
        return false;
    int member = gr_ring_find(&server->roster.ring, relay.origin);
    if (member <= 0 || member >= server->links.count || member == conn->peer->member)
        return true;
    struct gr_peer_link *origin = server->links.peer[member];
    if (relay.run == 0)
        take_request(origin, conn->peer->member);
    else if (relay.run != origin->heard_run_before)
        deliver(origin, relay.run, &relay.publish);
    return true;
}
