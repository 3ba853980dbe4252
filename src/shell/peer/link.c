// The links to the other members: one TCP connection for each pair, dialled by the member with the
// larger id: whatever their places in either's table, both say alike who that is.
//
//      dialler                                       acceptor
//      resting --retry timer--> looking up           listening
//        ^          |                                   |
//        |          v                                   v
//        |       connecting                          stranger
//        |          |                                   |
//        |          +----------> handshake <------------+
//        |                          | done
//        +---- any error <------ up: frames, LINK told
//
//   link-1  The node hears "up" only after the handshake, before the first frame of that
//       connection; and "down" before the next "up".
//   link-2  Every connection that is not up has a deadline; one that is up is closed when nothing
//       was heard for SILENCE_MS. Both sides send at least a keepalive each second.
//   link-3  What cannot be understood ends the connection: nothing behind it can be trusted
//       (frames.c).
//   link-4  Whoever proves the secret may say who he is: his card, the first frame of either side,
//       makes him a member, who owns nothing until a plan says otherwise. One who has no run yet,
//       and who dialled though the other should have (dial-3), only talks (a visit): the node hears
//       nothing of it.
//   link-5  A node that has a certificate dials with TLS. Only where the other side has none, and plain text is taken
//       from there (guard-1), it dials once without. Within TLS the secret is proven too, for that connection alone.
//
// Ownership: a gr_conn is in links->conns until its socket is gone; peer->conn and peer->dialled
// borrow it, and forget it when it begins to close.
//
// Bounds: per connection one frame (GR_FRAME_BYTES_MAX) and one read of input, memory_max (what
// requests may have under way), OUT_SPARE_BYTES and one frame of output; STRANGERS_MAX connections
// that have not shown who they are.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "shell/membership/switch.h"
#include "shell/os/address.h"
#include "shell/os/log.h"
#include "shell/peer/link.h"
#include "wire/peer/frame.h"

enum {
    HANDSHAKE_MS = 5000,
    SILENCE_MS = 5000,
    ALIVE_MS = 2500,    // after a keepalive at least that is one of this moment
    KEEPALIVE_MS = 900, // looked at once a second
    MOVES_MS = 20,
    STRANGERS_MAX = 64,
    OUT_SPARE_BYTES = 64 << 20,
    KEEP_BYTES_MAX = 1 << 20, // of an input buffer, for the next frame
};

// Trouble is logged when it is news: not again and again while the same thing goes wrong.
void gr_link_say(char said[GR_HANDSHAKE_REASON_BYTES], const char *who, const char *what)
{
    if (strncmp(said, what, GR_HANDSHAKE_REASON_BYTES - 1) == 0)
        return;
    snprintf(said, GR_HANDSHAKE_REASON_BYTES, "%.*s", GR_HANDSHAKE_REASON_BYTES - 1, what);
    gr_log(GR_LOG_WARN, "peer %s: %s", who, what);
}

// ---- the end of a connection -----------------------------------------------------------------

static void flush(struct gr_conn *conn)
{
    gr_frame_close(&conn->out, &conn->frame);
    gr_stream_flush(&conn->stream, &conn->out);
}

// Who connects and goes without a word only looked whether somebody listens.
static void say_stranger(struct gr_conn *conn, const char *why)
{
    bool looked = conn->heard_ms == 0 && conn->stream.tls == NULL && conn->ended;
    if (why != NULL && conn->dialled)
        gr_link_say(conn->server->links.said, conn->from, why);
    else if (why != NULL)
        gr_log(looked ? GR_LOG_DEBUG : GR_LOG_WARN, "peer %s: %s", conn->from, why);
    if (why != NULL && !conn->dialled &&
        (!conn->ended || (conn->stream.tls != NULL && why == conn->stream.tls->error)))
        gr_audit_refused(conn->server, conn->from, why);
}

// `why` is NULL when it is our own wish.
void gr_conn_close(struct gr_conn *conn, const char *why)
{
    struct gr_links *links = &conn->server->links;
    struct gr_peer_link *peer = conn->peer;
    if (conn->stream.closing)
        return;
    gr_stream_close(&conn->stream);
    links->counts->on_link_closed(conn);
    if (conn->in_dirty.in)
        gr_list_remove(&links->dirty, &conn->in_dirty);
    if (!conn->dialled && peer == NULL)
        links->strangers--;
    if (links->sought == conn)
        links->sought = NULL;
    if (peer == NULL) {
        say_stranger(conn, why);
        return;
    }
    if (peer->conn == conn) {
        peer->conn = NULL;
        links->news = true;
        if (why != NULL && !conn->visit)
            gr_log(GR_LOG_WARN, "peer %s: link is down: %s", gr_link_name(peer), why);
        // One that never lasts is not dialled ever faster.
        if (uv_now(&conn->server->loop) - conn->opened_ms > HANDSHAKE_MS)
            peer->backoff_ms = 0;
    } else if (why != NULL && !(conn->dialled && (gr_link_is_up(peer) || gr_dial_is_aside(peer)))) {
        gr_link_say(peer->said, gr_link_name(peer), why);
    }
    if (peer->dialled == conn) {
        peer->is_absent |= !peer->plain;
        links->news = true;
        peer->dialled = NULL;
        peer->turn += !peer->plain; // it was not there: dial-2
    }
    gr_dial_later(peer);
}

static void on_closed(struct gr_stream *stream)
{
    struct gr_conn *conn = (struct gr_conn *)stream;
    gr_list_remove(&conn->server->links.conns, &conn->in_all);
    gr_writer_deinit(&conn->in);
    gr_writer_deinit(&conn->out);
    gr_hook_memory(conn, 0);
}

// link-5.
static bool *dials_plain(struct gr_conn *conn)
{
    return conn->peer != NULL ? &conn->peer->plain : &conn->server->links.plain;
}

static void on_end(struct gr_stream *stream, const char *why)
{
    struct gr_conn *conn = (struct gr_conn *)stream;
    conn->ended = true;
    if (stream->tls != NULL && stream->tls->plain) {
        bool again = *dials_plain(conn) = gr_guard_takes_plain(conn->server, stream->loopback);
        if (again && conn->peer != NULL)
            conn->peer->backoff_ms = 0;
        gr_conn_close(conn,
            again
                ? NULL
                : "the peer does not use TLS; set tls = optional on this node until all nodes have TLS");
        return;
    }
    if (why == NULL && conn->dialled && !(conn->peer != NULL && gr_link_is_up(conn->peer)))
        why = "connection closed by the peer; see its log";
    gr_conn_close(conn, why != NULL ? why : "connection closed by the peer");
}

// A part of a long message has moved, either way: whoever waits for that peer is told (call-1 of
// core/call.c), but not for each read and write.
static void say_moves(struct gr_conn *conn)
{
    uint64_t now = uv_now(&conn->server->loop);
    if (conn->peer == NULL || !conn->peer->told || now - conn->moved_ms < MOVES_MS)
        return;
    conn->moved_ms = now;
    struct gr_event event = {.type = GR_EVENT_MOVES, .peer = conn->peer->member};
    gr_turn_step(conn->server, &event);
}

static void on_drained(struct gr_stream *stream)
{
    gr_conn_mark_dirty((struct gr_conn *)stream);
    say_moves((struct gr_conn *)stream);
}

// ---- the handshake ---------------------------------------------------------------------------

static void on_refused(struct gr_conn *conn)
{
    const struct gr_handshake *h = &conn->handshake;
    char why[2 * GR_HANDSHAKE_REASON_BYTES];
    // The advice must not be cut off behind a long reason.
    snprintf(why, sizeof(why), "refused: %s; %s", h->reason, gr_identity_advice(h->refusal));
    flush(conn);
    gr_conn_close(conn, why);
}

static void tell(struct gr_peer_link *peer, bool up)
{
    struct gr_event event = {.type = GR_EVENT_LINK, .peer = peer->member, .up = up};
    if (up)
        event.run = peer->conn->handshake.peer.run;
    struct gr_server *server = peer->server;
    if (!up && server->roster.announced[peer->member].address[0] != '\0' &&
        gr_ring_same_site(&server->roster.ring, 0, peer->member))
        server->clients.shared.members_lost++; // slots-5
    peer->told = up;
    gr_turn_step(peer->server, &event);
    if (!up)
        gr_broadcast_ask_relays(server, peer->member);
}

// Another run says that it is the same member, and the one that is linked is heard at this moment.
// One that was restarted has no old link by then: its machine has closed it.
static bool is_second(const struct gr_conn *conn, const struct gr_peer_link *peer)
{
    return gr_link_is_up(peer) && peer->conn->handshake.peer.run != conn->handshake.peer.run &&
           uv_now(&conn->server->loop) - peer->conn->heard_ms < ALIVE_MS;
}

static void refuse_second(struct gr_conn *conn, struct gr_peer_link *peer)
{
    char why[GR_HANDSHAKE_REASON_BYTES];
    snprintf(why, sizeof(why), "two nodes use the name %s; keeping the existing connection; %s",
        gr_link_name(peer), gr_identity_advice(GR_REFUSAL_SAME_MEMBER));
    gr_conn_close(conn, why);
}

// The link is up, or a visit begins, or it is not wanted.
static void attach(struct gr_conn *conn, struct gr_peer_link *peer)
{
    struct gr_server *server = conn->server;
    const struct gr_handshake_peer *other = &conn->handshake.peer;
    if (conn->stream.tls != NULL &&
        !gr_trust_names(conn->stream.tls, &server->roster.ring.member[peer->member])) {
        gr_conn_close(conn,
            "TLS: the remote certificate does not match the host name or address of the peer, "
            "or its node name");
        return;
    }
    conn->visit =
        conn->dialled != gr_dial_is_ours(peer) || other->run == 0 || server->this_run == 0;
    conn->peer = peer;
    if (!conn->dialled)
        server->links.strangers--;
    if (is_second(conn, peer)) {
        refuse_second(conn, peer);
        return;
    }
    if (peer->cut || (conn->visit && gr_link_is_up(peer))) {
        gr_conn_close(conn, NULL);
        return;
    }
    // The other side may have noticed sooner that the old connection is dead.
    if (peer->conn != NULL)
        gr_conn_close(peer->conn, NULL);
    if (peer->told)
        tell(peer, false);
    bool calls_back = conn->visit && !conn->dialled && other->run != 0 && server->this_run != 0;
    // An attempt that is still connecting may go to the peer's previous address, where nothing answers.
    if (calls_back && peer->dialled != NULL && peer->dialled->from[0] == '\0')
        gr_conn_close(peer->dialled, NULL);
    peer->conn = conn;
    if (conn->handshake.self.frame_version_min < gr_switch_spoken(server))
        gr_switch_announce(server, peer->member);
    gr_strictness_greet(server, peer->member);
    gr_spread_greet(server, peer->member);
    peer->secret = other->secret;
    peer->is_absent = false;
    if (!conn->visit || peer->dialled == conn)
        peer->dialled = NULL;
    if (calls_back)
        gr_dial_now(peer);
    if (!conn->visit) {
        peer->said[0] = '\0';
        gr_log(GR_LOG_INFO, "peer %s: link is up, peer protocol version %u%s", gr_link_name(peer),
            gr_conn_version(conn), conn->stream.tls != NULL ? ", TLS" : "");
        peer->last_run =
            other->store == peer->last_store ? GR_MAX(peer->last_run, other->run) : other->run;
        peer->last_store = other->store;
        server->links.counts->on_link_up(conn);
        gr_called_greeted(server, peer->member, other);
        tell(peer, true);
    }
    gr_talks_greet(server, peer->member);
    gr_broadcast_greet(server, peer->member);
    gr_server_look(server);
    gr_switch_look(server);
}

// It is told that it was removed, and nothing else.
static void refuse_removed(struct gr_conn *conn)
{
    char why[GR_HANDSHAKE_REASON_BYTES];
    gr_frame_close(&conn->out, &conn->frame);
    gr_roster_tell_banned(
        conn->server, conn->handshake.peer.store, gr_conn_version(conn), &conn->out);
    flush(conn);
    snprintf(why, sizeof(why), "%s was removed from the cluster and its store %016llx is banned",
        conn->handshake.peer.name, (unsigned long long)conn->handshake.peer.store);
    gr_conn_close(conn, why);
}

// Who is there is proven now. Each says first what it is.
static void on_done(struct gr_conn *conn)
{
    struct gr_server *server = conn->server;
    const struct gr_handshake_peer *other = &conn->handshake.peer;
    int place = gr_ring_find(&server->roster.ring, other->member);
    conn->done = true;
    if (gr_roster_is_banned(server, other->store)) {
        refuse_removed(conn);
        return;
    }
    if (other->frame_version_min >= GR_FRAME_VERSION || gr_switch_is_due(server))
        gr_switch_told(server);
    if (gr_strictness_is_uninformed(server) || gr_conn_version(conn) < gr_switch_spoken(server))
        gr_links_part(server);
    if (conn->stream.closing)
        return;
    gr_roster_introduce(server, gr_conn_version(conn), &conn->out);
    gr_renewal_send(conn);
    gr_conn_mark_dirty(conn);
    if (place >= 0)
        attach(conn, server->links.peer[place]);
}

void gr_links_part(struct gr_server *server)
{
    for (uint16_t i = 1; i < server->links.count; i++) {
        struct gr_peer_link *peer = server->links.peer[i];
        if (peer->conn != NULL && gr_roster_is_banned(server, peer->conn->handshake.peer.store))
            refuse_removed(peer->conn);
    }
    // switch-3, switch-4.
    uint8_t spoken = gr_switch_spoken(server);
    bool due = gr_switch_is_due(server);
    for (struct gr_list_node *at = server->links.conns.first, *after; at != NULL; at = after) {
        after = at->after;
        struct gr_conn *conn = GR_CONTAINER(at, struct gr_conn, in_all);
        if (due)
            gr_conn_close(conn, "this node cannot record the disk format upgrade");
        else if (gr_strictness_is_uninformed(server))
            gr_conn_close(conn, "this node cannot save the patterns of strict keys");
        else if (conn->done && gr_conn_version(conn) < spoken)
            gr_conn_close(
                conn, "the peer protocol version is too old for this cluster; upgrade the peer");
    }
}

void gr_conn_guest(struct gr_conn *conn, struct gr_bytes talk)
{
    struct gr_server *server = conn->server;
    const struct gr_handshake_peer *other = &conn->handshake.peer;
    int place = -1;
    if (gr_talks_meet(server, other->member, talk))
        place = gr_ring_find(&server->roster.ring, other->member);
    if (place < 0) {
        gr_conn_close(conn, "the peer did not identify itself, or the member limit is reached");
        return;
    }
    char what[2 * GR_NAME_BYTES_MAX];
    snprintf(what, sizeof what, "%s became a member", other->name);
    if (!conn->dialled)
        gr_audit_change(server, &(struct gr_audit_event){
                                    "members", gr_bytes_text(""), conn->from, gr_bytes_text(what)});
    attach(conn, server->links.peer[place]);
}

static size_t take_handshake(struct gr_conn *conn, struct gr_bytes input)
{
    size_t consumed = 0;
    enum gr_handshake_state state =
        gr_handshake_feed(&conn->handshake, input, &consumed, &conn->out);
    gr_conn_mark_dirty(conn);
    if (state == GR_HANDSHAKE_REFUSED)
        on_refused(conn);
    else if (state == GR_HANDSHAKE_DONE)
        on_done(conn);
    return consumed;
}

// ---- bytes -----------------------------------------------------------------------------------

static void on_opened(struct gr_stream *stream)
{
    struct gr_conn *conn = (struct gr_conn *)stream;
    if (stream->tls != NULL) { // link-5
        uint8_t binding[GR_TLS_BINDING_BYTES];
        gr_tls_binding(stream->tls, binding);
        gr_handshake_bind(&conn->handshake, gr_bytes(binding, sizeof binding));
        conn->joins = !conn->dialled && !gr_trust_is_shown(stream->tls);
        conn->may_join = !conn->dialled && !conn->joins;
    } else if (!conn->dialled && !gr_guard_takes_plain(conn->server, stream->loopback)) {
        gr_handshake_refuse_plain(&conn->handshake, &conn->out);
        on_refused(conn);
    }
    if (conn->dialled)
        (void)take_handshake(conn, gr_bytes(NULL, 0)); // Our HELLO.
}

static void on_bytes(struct gr_stream *stream, struct gr_bytes bytes)
{
    struct gr_conn *conn = (struct gr_conn *)stream;
    struct gr_bytes input = bytes;
    bool kept = conn->in.size > 0;
    conn->heard_ms = uv_now(&conn->server->loop);
    if (kept) {
        gr_write_bytes(&conn->in, bytes);
        input = gr_writer_bytes(&conn->in);
    }
    size_t taken = 0;
    if (conn->may_join && input.size >= GR_JOIN_MARK_BYTES) {
        conn->may_join = false;
        conn->joins = gr_join_is_request(input);
    }
    if (conn->joins) {
        conn->answered = conn->answered || gr_admit_take(conn, input);
        gr_stream_read(stream, !conn->answered);
        gr_conn_mark_dirty(conn);
    } else if (!conn->done && !conn->may_join)
        taken = take_handshake(conn, input);
    if (conn->done && !stream->closing)
        taken += gr_frames_take(conn, gr_bytes(input.data + taken, input.size - taken));
    if (stream->closing)
        return;
    if (kept)
        gr_writer_consume(&conn->in, taken);
    else
        gr_write_bytes(&conn->in, gr_bytes(input.data + taken, input.size - taken));
    if (conn->in.size > 0) {
        gr_frames_reserve(conn);
        say_moves(conn);
    }
    if (conn->in.bad)
        gr_conn_close(conn, "received a frame that exceeds the size limit");
    else if (conn->in.size == 0 && conn->in.capacity > KEEP_BYTES_MAX)
        gr_writer_deinit(&conn->in);
}

static const struct gr_stream_calls stream_calls = {.opened = on_opened,
    .bytes = on_bytes,
    .end = on_end,
    .drained = on_drained,
    .closed = on_closed};

// ---- new connections -------------------------------------------------------------------------

static size_t out_max(const struct gr_server *server)
{
    return (size_t)gr_config_number(server->config, GR_SETTING_MEMORY_MAX) + OUT_SPARE_BYTES;
}

static struct gr_conn *conn_new(struct gr_server *server, struct gr_peer_link *peer, bool dials)
{
    struct gr_conn *conn = gr_hook_memory(NULL, sizeof(*conn));
    memset(conn, 0, sizeof(*conn));
    conn->server = server;
    conn->peer = peer;
    conn->dialled = dials;
    conn->opened_ms = conn->sent_ms = uv_now(&server->loop);
    gr_writer_init(&conn->in, (size_t)GR_FRAME_BYTES_MAX + GR_STREAM_READ_BYTES);
    gr_writer_init(&conn->out, out_max(server) + GR_FRAME_BYTES_MAX);
    gr_stream_init(&conn->stream, &server->loop, &server->pool, &stream_calls);
    gr_list_append(&server->links.conns, &conn->in_all);

    struct gr_handshake_identity self;
    gr_identity_fill(server, peer != NULL ? server->roster.ring.member[peer->member].id : 0, &self);
    uint8_t nonce[GR_HANDSHAKE_NONCE_BYTES];
    gr_assert(getrandom(nonce, sizeof(nonce), 0) == (ssize_t)sizeof(nonce));
    gr_handshake_init(&conn->handshake, &self, conn->dialled, nonce);
    return conn;
}

static void conn_begin(struct gr_conn *conn)
{
    gr_stream_tune(&conn->stream);
    gr_stream_address(&conn->stream, true, conn->from, sizeof(conn->from));
    if (!conn->dialled) {
        gr_stream_answer(&conn->stream, &conn->server->trust.peers);
        return;
    }
    bool plain = *dials_plain(conn) && gr_guard_takes_plain(conn->server, conn->stream.loopback);
    *dials_plain(conn) = false;
    gr_stream_call(&conn->stream, plain ? NULL : conn->server->trust.peers);
}

static void on_connection(uv_stream_t *listener, int status)
{
    struct gr_server *server = listener->data;
    if (status < 0) {
        gr_link_say(server->links.said, "listener", uv_strerror(status));
        return;
    }
    struct gr_conn *conn = conn_new(server, NULL, false);
    server->links.strangers++;
    if (uv_accept(listener, (uv_stream_t *)&conn->stream.tcp) != 0)
        gr_conn_close(conn, NULL);
    else if (!gr_server_talks(server) || server->stopping)
        gr_conn_close(conn, NULL);
    else if (server->links.strangers > STRANGERS_MAX)
        gr_conn_close(conn, "too many unauthenticated connections are waiting for a handshake");
    else
        conn_begin(conn);
}

static void on_connect(uv_connect_t *connect, int status)
{
    struct gr_conn *conn = connect->data;
    if (conn->stream.closing)
        return;
    *dials_plain(conn) &= status == 0;
    if (status < 0)
        gr_conn_close(conn, uv_strerror(status));
    else
        conn_begin(conn);
}

void gr_links_connect(
    struct gr_server *server, struct gr_peer_link *peer, const struct sockaddr *address)
{
    struct gr_conn *conn = conn_new(server, peer, true);
    if (peer != NULL) {
        peer->dialled = conn;
    } else {
        server->links.sought = conn;
        snprintf(conn->from, sizeof(conn->from), "at the join address");
    }
    conn->connect.data = conn;
    int failed = uv_tcp_connect(&conn->connect, &conn->stream.tcp, address, on_connect);
    if (failed != 0)
        gr_conn_close(conn, uv_strerror(failed));
}

// ---- begin and end ---------------------------------------------------------------------------

void gr_links_init(struct gr_server *server)
{
    gr_dial_init(server);
}

void gr_links_grow(struct gr_server *server, const struct gr_ring *before)
{
    struct gr_links *links = &server->links;
    const struct gr_member *member = server->roster.ring.member;
    uint16_t count = server->roster.ring.member_count;
    links->peer = gr_hook_memory(links->peer, count * sizeof(*links->peer));
    for (; links->count < count; links->count++) {
        struct gr_peer_link *peer = gr_hook_memory(NULL, sizeof(*peer));
        memset(peer, 0, sizeof(*peer));
        peer->server = server;
        peer->member = links->count;
        gr_dial_add(peer);
        links->peer[links->count] = peer;
    }
    for (uint16_t i = 1; i < count; i++) {
        struct gr_peer_link *peer = links->peer[i];
        if (i < before->member_count && strcmp(before->member[i].peer, member[i].peer) != 0) {
            if (peer->dialled != NULL && peer->dialled->heard_ms == 0)
                gr_conn_close(peer->dialled, NULL); // nobody is there
            gr_dial_moved(peer);
        } else if (!uv_is_active((uv_handle_t *)&peer->retry)) {
            gr_dial_later(peer);
        }
    }
}

const char *gr_links_listen(struct gr_server *server, const struct gr_addresses *addresses,
    char ret_at[GR_ADDRESS_TEXT_BYTES])
{
    return gr_listener_open(
        &server->links.listener, &server->loop, addresses, on_connection, server, ret_at);
}

void gr_links_begin(struct gr_server *server)
{
    gr_dial_begin(server);
}

void gr_links_end(struct gr_server *server)
{
    struct gr_links *links = &server->links;
    for (struct gr_list_node *at = links->conns.first, *after; at != NULL; at = after) {
        after = at->after;
        gr_conn_close(GR_CONTAINER(at, struct gr_conn, in_all), NULL);
    }
    for (uint16_t i = 0; i < links->count; i++)
        links->peer[i]->told = false;
    gr_dial_end(server);
    links->news = false;
}

void gr_links_close(struct gr_server *server)
{
    gr_listener_close(&server->links.listener);
    gr_dial_close(server);
}

void gr_links_deinit(struct gr_server *server)
{
    gr_assert(server->links.conns.count == 0);
    gr_arena_deinit(&server->links.arena);
    for (uint16_t i = 0; i < server->links.count; i++)
        gr_hook_memory(server->links.peer[i], 0);
    gr_hook_memory(server->links.peer, 0);
}

// ---- from the turn ---------------------------------------------------------------------------

void gr_links_send(struct gr_server *server, uint16_t member, const struct gr_message *message)
{
    struct gr_peer_link *peer = server->links.peer[member];
    struct gr_conn *conn = peer->conn;
    if (!gr_link_is_up(peer))
        return;
    gr_frame_add(&conn->out, &conn->frame, gr_conn_version(conn), message);
    gr_conn_mark_dirty(conn);
    if (conn->out.bad) {
        conn->out.bad = false;
        gr_log(GR_LOG_WARN,
            "peer %s: dropped a message that is too large for peer protocol version %u",
            gr_link_name(peer), gr_conn_version(conn));
    } else if (conn->out.size > out_max(server)) {
        gr_conn_close(conn, "the peer is not reading: the send queue exceeds memory_max");
    }
}

bool gr_links_talk(struct gr_server *server, uint16_t member, const struct gr_talk *talk)
{
    struct gr_conn *conn = member < server->links.count ? server->links.peer[member]->conn : NULL;
    if (conn == NULL || conn->out.size > out_max(server))
        return false;
    gr_frame_close(&conn->out, &conn->frame);
    gr_frame_talk(&conn->out, gr_conn_version(conn), talk);
    conn->out.bad = false;
    gr_conn_mark_dirty(conn);
    return true;
}

bool gr_links_tell(struct gr_server *server)
{
    struct gr_links *links = &server->links;
    if (!links->news)
        return false;
    links->news = false;
    for (uint16_t i = 0; i < links->count; i++)
        if (links->peer[i]->told && !gr_link_is_up(links->peer[i]))
            tell(links->peer[i], false);
    gr_server_look(server);
    return true;
}

void gr_links_flush(struct gr_server *server)
{
    server->links.counts->before_flush(server);
    uint64_t now = uv_now(&server->loop);
    for (struct gr_list_node *at; (at = gr_list_take(&server->links.dirty)) != NULL;) {
        struct gr_conn *conn = GR_CONTAINER(at, struct gr_conn, in_dirty);
        if (conn->out.size > 0)
            conn->sent_ms = now;
        flush(conn);
        if (conn->answered && gr_stream_unsent(&conn->stream, &conn->out) == 0)
            gr_conn_close(conn, NULL);
    }
}

void gr_links_look(struct gr_server *server)
{
    uint64_t now = uv_now(&server->loop);
    for (struct gr_list_node *at = server->links.conns.first, *after; at != NULL; at = after) {
        after = at->after;
        struct gr_conn *conn = GR_CONTAINER(at, struct gr_conn, in_all);
        if (conn->stream.closing)
            continue;
        if (!conn->done || conn->peer == NULL) {
            if (now - conn->opened_ms > HANDSHAKE_MS)
                gr_conn_close(conn, "handshake timed out after 5 s");
            continue;
        }
        if (now - conn->heard_ms > SILENCE_MS) {
            gr_conn_close(conn, "timed out: no data received for 5 s");
        } else if (now - conn->sent_ms > KEEPALIVE_MS && conn->out.size == 0 &&
                   !conn->stream.writing) {
            gr_frame_keepalive(&conn->out);
            gr_conn_mark_dirty(conn);
        }
    }
}

void gr_links_cut(struct gr_server *server, uint16_t member, bool cut)
{
    struct gr_peer_link *peer = server->links.peer[member];
    if (peer->cut == cut)
        return;
    peer->cut = cut;
    gr_log(GR_LOG_INFO, "peer %s: link is %s", gr_link_name(peer),
        cut ? "cut (simulated network partition)" : "healed");
    if (!cut) {
        peer->backoff_ms = 0;
        gr_dial_later(peer);
        return;
    }
    uv_timer_stop(&peer->retry);
    if (peer->conn != NULL)
        gr_conn_close(peer->conn, NULL);
    if (peer->dialled != NULL)
        gr_conn_close(peer->dialled, NULL);
}
