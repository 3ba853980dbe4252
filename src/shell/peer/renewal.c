// Moves an open link to a new cluster secret without closing it (docs/security.md).
//
//   renewal-1  Each side sends a proof of its newest secret when the link opens, and when it gains a
//       secret. The other side keeps the latest proof, because it may load that secret later.
//   renewal-2  A link rests on this node's newest secret once the peer's proof of it is verified.
//   renewal-3  A link is closed if it rests on a secret that either side has removed or replaced.
#include <string.h>

#include "shell/peer/link.h"

static void make_proof(const struct gr_conn *conn, bool own, uint8_t ret[GR_RENEWAL_BYTES])
{
    uint8_t binding[GR_TLS_BINDING_BYTES] = {0};
    if (conn->stream.tls != NULL)
        gr_tls_binding(conn->stream.tls, binding);
    gr_handshake_renewal(&conn->handshake, gr_secrets_newest(&conn->server->cluster.secrets),
        gr_bytes(binding, sizeof binding), own, ret);
}

// renewal-2.
static bool verify(struct gr_conn *conn)
{
    uint8_t expected[GR_RENEWAL_BYTES];
    make_proof(conn, false, expected);
    if (!gr_mac_equal(expected, conn->renewal, sizeof expected))
        return false;
    conn->handshake.peer.secret = expected[0];
    if (conn->peer != NULL && conn->peer->conn == conn)
        conn->peer->secret = expected[0];
    return true;
}

void gr_renewal_send(struct gr_conn *conn)
{
    uint8_t proof[GR_RENEWAL_BYTES];
    make_proof(conn, true, proof);
    gr_frame_close(&conn->out, &conn->frame);
    gr_frame_renewal(&conn->out, gr_conn_version(conn), gr_bytes(proof, sizeof proof));
    gr_conn_mark_dirty(conn);
}

void gr_renewal_take(struct gr_conn *conn, struct gr_bytes proof)
{
    if (proof.size != sizeof conn->renewal) {
        gr_conn_close(conn, "received a malformed proof of the cluster secret");
        return;
    }
    memcpy(conn->renewal, proof.data, proof.size);
    uint8_t newest = gr_secrets_newest(&conn->server->cluster.secrets)->number;
    if (!verify(conn) && proof.data[0] == newest && conn->handshake.peer.secret == newest)
        gr_conn_close(conn, "the peer has replaced its cluster secret"); // renewal-3
}

void gr_links_on_secrets(struct gr_server *server, struct gr_secrets_change change)
{
    for (struct gr_list_node *at = server->links.conns.first; at != NULL; at = at->after) {
        struct gr_conn *conn = GR_CONTAINER(at, struct gr_conn, in_all);
        if (!conn->done && (change.removed_count > 0 || change.added)) {
            gr_conn_close(conn, NULL);
        } else if (memchr(change.removed, conn->handshake.peer.secret, change.removed_count)) {
            gr_conn_close(conn, "its cluster secret has been retired"); // renewal-3
        } else if (conn->done && !conn->stream.closing && change.added) {
            gr_renewal_send(conn);
            (void)verify(conn);
        }
    }
}
