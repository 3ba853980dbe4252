// Read-only queries about the links to the other members; see link.c.
//
// Owns nothing.
#include "shell/peer/link.h"

const char *gr_link_name(const struct gr_peer_link *peer)
{
    return peer->server->roster.ring.member[peer->member].name;
}

bool gr_link_is_up(const struct gr_peer_link *peer)
{
    return peer->conn != NULL && !peer->conn->visit;
}

bool gr_links_sent(const struct gr_server *server)
{
    for (const struct gr_list_node *at = server->links.conns.first; at != NULL; at = at->after) {
        const struct gr_conn *conn = GR_CONTAINER(at, struct gr_conn, in_all);
        if (!conn->stream.closing && gr_stream_unsent(&conn->stream, &conn->out) > 0)
            return false;
    }
    return true;
}

uint8_t gr_links_version(const struct gr_server *server, uint16_t member)
{
    const struct gr_peer_link *peer =
        member < server->links.count ? server->links.peer[member] : NULL;
    if (member == 0)
        return gr_identity_version(server);
    return peer != NULL && gr_link_is_up(peer) ? gr_conn_version(peer->conn) : 0;
}

int gr_links_missing(const struct gr_server *server)
{
    const struct gr_ring *ring = &server->roster.ring;
    int missing = 0;
    for (uint16_t m = 1; m < ring->member_count; m++)
        missing += !ring->member[m].out && gr_links_version(server, m) == 0;
    return missing;
}

bool gr_links_are_pending(const struct gr_server *server)
{
    for (uint16_t m = 1; m < server->links.count; m++) {
        const struct gr_peer_link *peer = server->links.peer[m];
        if (!server->roster.ring.member[m].out && !gr_link_is_up(peer) && !peer->is_absent &&
            !peer->cut)
            return true;
    }
    return false;
}

// Before a peer connects, it may wait a full backoff for each address that it knows for this node
// (dial-2).
bool gr_links_are_awaited(const struct gr_server *server)
{
    return uv_now(&server->loop) - server->run_started_ms <
           GR_WHERE_MAX * GR_DIAL_BACKOFF_MS_MAX + 1000;
}

uint16_t gr_links_plain(const struct gr_server *server)
{
    uint16_t plain = 0;
    for (uint16_t i = 0; i < server->links.count; i++)
        plain +=
            gr_link_is_up(server->links.peer[i]) && server->links.peer[i]->conn->stream.tls == NULL;
    return plain;
}
