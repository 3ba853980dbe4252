// Carries subscriber counts (redis/pubsub/counts.c) over the peer links.
//
//   subscriber_counts-1  A count is sent before the confirmation of its SUBSCRIBE, unless the link has
//       QUEUED_BYTES_MAX of unsent counts. Many topics therefore do not delay requests.
//
// Owns: conn->subscriptions.
#include "shell/clients/clients.h"
#include "shell/peer/link.h"

enum { QUEUED_BYTES_MAX = 256 << 10 };

static struct gr_pubsub *pubsub_of(struct gr_server *server)
{
    return &server->clients.shared.pubsub;
}

static void on_link_up(struct gr_conn *conn)
{
    if (!conn->stream.closing)
        gr_pubsub_add_peer(pubsub_of(conn->server), &conn->subscriptions);
}

static void on_link_closed(struct gr_conn *conn)
{
    gr_pubsub_remove_peer(pubsub_of(conn->server), &conn->subscriptions);
}

static void send_counts(struct gr_conn *conn)
{
    struct gr_pubsub_peer *peer = &conn->subscriptions;
    conn->count_bytes = GR_MIN(conn->count_bytes, gr_stream_unsent(&conn->stream, &conn->out));
    while (peer->next != NULL && conn->count_bytes < QUEUED_BYTES_MAX) {
        struct gr_topic_count count = gr_pubsub_next_count(peer);
        gr_frame_close(&conn->out, &conn->frame);
        size_t before = conn->out.size;
        gr_frame_subscribers(&conn->out, gr_conn_version(conn), &count);
        if (conn->out.bad) { // The send queue is full.
            conn->out.bad = false;
            return;
        }
        conn->count_bytes += conn->out.size - before;
        gr_pubsub_count_sent(pubsub_of(conn->server), peer);
        gr_conn_mark_dirty(conn);
    }
    if (peer->next != NULL && !conn->stream.writing) // No callback follows a write that fits.
        uv_async_send(&conn->server->turn.again);
}

static void before_flush(struct gr_server *server)
{
    if (!gr_pubsub_has_unsent(pubsub_of(server)))
        return;
    for (struct gr_list_node *at = pubsub_of(server)->peers.first; at != NULL; at = at->after)
        send_counts(GR_CONTAINER(at, struct gr_conn, subscriptions.link));
}

static void on_count(struct gr_conn *conn, struct gr_bytes bytes)
{
    struct gr_topic_count count;
    if (gr_topic_count_decode(bytes, &count) != GR_OK)
        gr_conn_close(conn, "received a malformed subscriber count");
    else if (conn->subscriptions.link.in &&
             !gr_pubsub_take_count(pubsub_of(conn->server), &conn->subscriptions, &count))
        gr_link_say(conn->peer->said, gr_link_name(conn->peer),
            "the cluster has too many channels; PUBLISH and PUBSUB do not count all subscribers");
}

const struct gr_count_calls gr_subscriber_counts = {
    on_link_up, on_link_closed, before_flush, on_count};
