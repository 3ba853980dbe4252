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

uint16_t gr_links_up(const struct gr_server *server)
{
    uint16_t up = 0;
    for (uint16_t i = 0; i < server->links.count; i++)
        up += gr_link_is_up(server->links.peer[i]) && !server->roster.ring.member[i].out;
    return up;
}

uint16_t gr_links_plain(const struct gr_server *server)
{
    uint16_t plain = 0;
    for (uint16_t i = 0; i < server->links.count; i++)
        plain +=
            gr_link_is_up(server->links.peer[i]) && server->links.peer[i]->conn->stream.tls == NULL;
    return plain;
}
