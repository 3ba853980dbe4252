// Decodes the frames received on a peer link. Each frame carries messages for the node, gossip, a
// published message, a subscriber count or a proof of a secret.
//
// A few messages are decoded ahead of their steps, so that the node's cached state for their keys
// can be prefetched from memory. Messages are stepped in arrival order, and before any other frame
// that follows them.
//
// Limits: AHEAD messages.
#include "shell/peer/link.h"
#include "wire/peer/frame.h"

enum { AHEAD = 8 };

// Messages that were read, and wait for their step while what they ask for comes from memory.
struct ahead {
    struct gr_message message[AHEAD];
    uint32_t count;
};

static void step_ahead(struct gr_conn *conn, struct ahead *ahead)
{
    struct gr_server *server = conn->server;
    for (uint32_t i = 0; i < ahead->count; i++)
        gr_node_expect(server->node, &ahead->message[i].key, true);
    for (uint32_t i = 0; i < ahead->count && !conn->stream.closing; i++) {
        struct gr_event event = {
            .type = GR_EVENT_MESSAGE, .peer = conn->peer->member, .message = &ahead->message[i]};
        gr_turn_step(server, &event);
    }
    ahead->count = 0;
    gr_arena_clear(&server->links.arena);
}

static void take_other(struct gr_conn *conn, bool is_talk, struct gr_bytes talk)
{
    struct gr_server *server = conn->server;
    if (conn->peer == NULL) {
        gr_conn_guest(conn, is_talk ? talk : gr_bytes(NULL, 0));
        return;
    }
    if (!gr_talks_take(server, conn->peer->member, talk))
        gr_conn_close(conn, "received a malformed gossip message");
}

// False: no more comes of it.
static bool take_message(struct gr_conn *conn, struct gr_frame_messages *from, struct ahead *ahead)
{
    struct gr_server *server = conn->server;
    struct gr_message *message = &ahead->message[ahead->count];
    enum gr_err err = gr_frame_next(from, &server->links.arena, message);
    if (err == GR_ERR_NOT_FOUND)
        return false;
    if (err == GR_ERR_FORMAT) { // a later program's: it is as if it had been lost
        gr_link_say(
            conn->peer->said, gr_link_name(conn->peer), "dropped a message of an unknown type");
        return false;
    }
    if (err != GR_OK) {
        step_ahead(conn, ahead);
        gr_conn_close(conn, "received a malformed message");
        return false;
    }
    if (conn->visit)
        return true;
    gr_node_expect(server->node, &message->key, false);
    if (++ahead->count == AHEAD)
        step_ahead(conn, ahead);
    return true;
}

static void take_frame(struct gr_conn *conn, struct gr_bytes body, struct ahead *ahead)
{
    if (body.size == 0)
        return; // A keepalive.
    struct gr_bytes talk = {0};
    bool is_talk = gr_frame_is_talk(body, gr_conn_version(conn), &talk);
    if (conn->peer == NULL || is_talk) {
        step_ahead(conn, ahead);
        if (!conn->stream.closing)
            take_other(conn, is_talk, talk);
        return;
    }
    struct gr_bytes publish;
    if (gr_frame_is_publish(body, gr_conn_version(conn), &publish)) {
        step_ahead(conn, ahead);
        if (!conn->stream.closing && !gr_broadcast_take(conn, publish))
            gr_conn_close(conn, "received a malformed published message");
        return;
    }
    if (gr_frame_is_relay(body, gr_conn_version(conn), &publish)) {
        step_ahead(conn, ahead);
        if (!conn->stream.closing && !gr_broadcast_take_relay(conn, publish))
            gr_conn_close(conn, "received a malformed published message");
        return;
    }
    struct gr_bytes count, proof;
    if (gr_frame_is_subscribers(body, gr_conn_version(conn), &count)) {
        conn->server->links.counts->on_count(conn, count);
        return;
    }
    if (gr_frame_is_renewal(body, gr_conn_version(conn), &proof)) {
        gr_renewal_take(conn, proof);
        return;
    }
    bool is_quiet;
    if (gr_frame_is_quiet(body, gr_conn_version(conn), &is_quiet)) {
        gr_quiet_take(conn, is_quiet);
        return;
    }
    struct gr_frame_messages from = {.left = body, .version = gr_conn_version(conn)};
    while (!conn->stream.closing && take_message(conn, &from, ahead))
        continue;
}

size_t gr_frames_take(struct gr_conn *conn, struct gr_bytes input)
{
    size_t taken = 0;
    struct ahead ahead;
    ahead.count = 0;
    while (!conn->stream.closing) {
        struct gr_bytes body;
        size_t size = 0;
        enum gr_err err = gr_frame_split(
            gr_bytes(input.data + taken, input.size - taken), GR_FRAME_BYTES_MAX, &body, &size);
        if (err == GR_ERR_NOT_FOUND)
            break;
        if (err != GR_OK) {
            step_ahead(conn, &ahead);
            gr_conn_close(conn, "received a corrupt frame (checksum mismatch or invalid length)");
            break;
        }
        take_frame(conn, body, &ahead);
        taken += size;
    }
    step_ahead(conn, &ahead);
    return taken;
}

void gr_frames_reserve(struct gr_conn *conn)
{
    enum { LARGE_BYTES = 1 << 20 };
    struct gr_bytes body;
    size_t size = 0;
    enum gr_err err = gr_frame_split(gr_writer_bytes(&conn->in), GR_FRAME_BYTES_MAX, &body, &size);
    // The last read can go beyond the frame.
    if (conn->done && err == GR_ERR_NOT_FOUND && size > LARGE_BYTES)
        (void)gr_writer_reserve(&conn->in, size + GR_STREAM_READ_BYTES - conn->in.size);
}

uint8_t gr_conn_version(const struct gr_conn *conn)
{
    gr_assert(conn->done);
    return conn->handshake.peer.frame_version;
}
