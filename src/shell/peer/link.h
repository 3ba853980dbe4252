// One connection to a peer: private declarations shared by this folder, security/admit.c and
// clients/subscriber_counts.c.
#ifndef GR_SHELL_LINK_H
#define GR_SHELL_LINK_H

#include "shell/inside.h"
#include "wire/peer/frame.h"

struct gr_conn {
    struct gr_stream stream; // first: callbacks get it
    struct gr_server *server;
    struct gr_list_node in_all, in_dirty;
    struct gr_peer_link *peer; // whom it was dialled for, or who has shown to be there; or NULL
    bool dialled, done;
    bool ended;           // by the other side
    bool joins, answered; // it asks to join: admit.c
    bool may_join;        // it has presented a certificate, and its first bytes are still to come
    bool visit;           // link-4
    bool said_quiet, heard_quiet; // quiet-1
    struct gr_handshake handshake;
    uint8_t renewal[GR_RENEWAL_BYTES]; // the peer's latest proof (renewal-1)
    struct gr_writer in, out;
    struct gr_frame_open frame; // in `out`
    uint64_t opened_ms, sent_ms, moved_ms;
    uint64_t heard_ms;      // 0: nothing was heard yet
    uint64_t published;     // the number in the latest PUBLISH frame in `out`
    size_t published_bytes; // an upper bound of such frames that are unsent
    struct gr_pubsub_peer subscriptions;
    size_t count_bytes; // an upper bound of the SUBSCRIBERS frames that are unsent
    uv_connect_t connect;
    char from[GR_ADDRESS_TEXT_BYTES]; // who dialled
};

// Its output is flushed in this turn.
static inline void gr_conn_mark_dirty(struct gr_conn *conn)
{
    if (!conn->in_dirty.in && !conn->stream.closing)
        gr_list_append(&conn->server->links.dirty, &conn->in_dirty);
}

// The version of its frames, once the handshake is done.
uint8_t gr_conn_version(const struct gr_conn *conn);
// `why` NULL: there is nothing to say of it.
void gr_conn_close(struct gr_conn *conn, const char *why);
// The first frame of one who is not known yet: his card (link-4).
void gr_conn_guest(struct gr_conn *conn, struct gr_bytes talk);

// Steps every whole frame; returns how much of the input they took.
size_t gr_frames_take(struct gr_conn *conn, struct gr_bytes input);
// Makes room in conn->in for the rest of a large frame, which doubling would copy twice.
void gr_frames_reserve(struct gr_conn *conn);
// Handles the contents of a PUBLISH frame (broadcast.c). False: they are malformed.
bool gr_broadcast_take(struct gr_conn *conn, struct gr_bytes bytes);
bool gr_broadcast_take_relay(
    struct gr_conn *conn, struct gr_bytes bytes); // likewise of a RELAY frame
// broadcast-5. This node has lost its link to the member.
void gr_broadcast_ask_relays(struct gr_server *server, uint16_t member);
// Sends a proof of this node's newest secret, if the link's protocol version has one (renewal.c).
void gr_renewal_send(struct gr_conn *conn);
// Handles the contents of a RENEWAL frame. May close the connection.
void gr_renewal_take(struct gr_conn *conn, struct gr_bytes proof);
// Handles a QUIET frame (quiet.c).
void gr_quiet_take(struct gr_conn *conn, bool is_quiet);

#endif
