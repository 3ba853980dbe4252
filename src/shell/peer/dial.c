// Dialling: whom this node calls, where, and when again; see link.c for what comes of it.
//
// Of two members the one with the larger id dials the other: both say alike which of them that is.
// While no link is up at all, the addresses of the setting `join` are tried in turn.
//
//   dial-1  One member is dialled at one address at a time, and ever more slowly while that fails,
//       up to GR_DIAL_BACKOFF_MS_MAX.
//   dial-2  All addresses at which it may be have their turn: where it says that it is, then where
//       this node's cluster file has it, and of each all that the name stands for. The one where it
//       was found is the first again.
//   dial-3  Who should be called and is not calls itself, at its start and then from VISIT_MS on (a visit: link-4). The other one then knows where it is, and calls at once.
#include <stdio.h>
#include <string.h>

#include "shell/inside.h"
#include "shell/os/address.h"

enum { BACKOFF_MS_MIN = 50, VISIT_MS = 1000, SEEK_MS = 1000 };

bool gr_dial_is_ours(const struct gr_peer_link *peer)
{
    const struct gr_member *member = peer->server->roster.ring.member;
    return member[0].id > member[peer->member].id;
}

// `text` parses.
static int look_up(struct gr_server *server, uv_getaddrinfo_t *lookup, uv_getaddrinfo_cb on_found,
    const char *text)
{
    struct gr_address address;
    char port[8];
    gr_assert(gr_address_parse(text, &address));
    snprintf(port, sizeof(port), "%u", address.port);
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    return uv_getaddrinfo(&server->loop, lookup, on_found, address.host, port, &hints);
}

// Of all that was found, the one whose turn it is.
static const struct sockaddr *pick(const struct addrinfo *found, uint32_t turn)
{
    uint32_t count = 0;
    for (const struct addrinfo *at = found; at != NULL; at = at->ai_next)
        count++;
    for (turn %= count; turn > 0; turn--)
        found = found->ai_next;
    return found->ai_addr;
}

// ---- members ---------------------------------------------------------------------------------

static bool may_dial(const struct gr_peer_link *peer)
{
    const struct gr_server *server = peer->server;
    const char *where[GR_WHERE_MAX];
    bool met = gr_dial_is_ours(peer) ? gr_link_is_up(peer) : peer->conn != NULL; // dial-3
    return !met && !peer->cut && !server->roster.ring.member[peer->member].gone &&
           !peer->resolving && peer->dialled == NULL && gr_server_talks(server) &&
           !server->stopped && gr_roster_where(server, peer->member, where) > 0;
}

bool gr_dial_is_aside(const struct gr_peer_link *peer)
{
    const char *where[GR_WHERE_MAX];
    uint32_t count = gr_roster_where(peer->server, peer->member, where);
    return count > 1 && peer->turn % count != 0;
}

static void log_unresolved(char said[GR_HANDSHAKE_REASON_BYTES], const char *who, int status)
{
    char text[GR_HANDSHAKE_REASON_BYTES];
    snprintf(text, sizeof text, "cannot resolve its host name: %s", uv_strerror(status));
    gr_link_say(said, who, text);
}

static void not_found(struct gr_peer_link *peer, int status)
{
    if (!gr_dial_is_aside(peer))
        log_unresolved(peer->said, gr_link_name(peer), status);
    peer->turn++;
    peer->is_absent = peer->server->links.news = true;
    gr_dial_later(peer);
}

static void on_resolved(uv_getaddrinfo_t *lookup, int status, struct addrinfo *found)
{
    struct gr_peer_link *peer = lookup->data;
    const char *where[GR_WHERE_MAX];
    peer->resolving = false;
    if (may_dial(peer)) {
        uint32_t count = gr_roster_where(peer->server, peer->member, where);
        if (status == 0)
            gr_links_connect(peer->server, peer, pick(found, peer->turn / count));
        else
            not_found(peer, status);
    }
    uv_freeaddrinfo(found);
}

static void on_retry(uv_timer_t *timer)
{
    struct gr_peer_link *peer = timer->data;
    struct gr_server *server = peer->server;
    const char *where[GR_WHERE_MAX];
    if (!may_dial(peer))
        return;
    uint32_t count = gr_roster_where(server, peer->member, where);
    int failed = look_up(server, &peer->lookup, on_resolved, where[peer->turn % count]);
    peer->resolving = failed == 0;
    if (failed != 0)
        not_found(peer, failed);
}

void gr_dial_later(struct gr_peer_link *peer)
{
    if (!may_dial(peer))
        return;
    uint32_t least = gr_dial_is_ours(peer) ? BACKOFF_MS_MIN : 2 * VISIT_MS;
    uint32_t most = GR_MAX(GR_MIN(peer->backoff_ms * 2, GR_DIAL_BACKOFF_MS_MAX), least);
    peer->backoff_ms = most;
    uint64_t wait = most / 2 + gr_random_below(&peer->server->random, most / 2 + 1);
    uv_timer_start(&peer->retry, on_retry, wait, 0);
}

void gr_dial_now(struct gr_peer_link *peer)
{
    peer->backoff_ms = 0;
    peer->turn = 0;
    uv_timer_start(&peer->retry, on_retry, 0, 0);
}

void gr_dial_moved(struct gr_peer_link *peer)
{
    peer->backoff_ms = 0;
    peer->turn = 0;
    gr_dial_later(peer);
}

// ---- a way in --------------------------------------------------------------------------------

static void on_sought(uv_getaddrinfo_t *lookup, int status, struct addrinfo *found)
{
    struct gr_server *server = lookup->data;
    struct gr_links *links = &server->links;
    char at[GR_CONFIG_TEXT_MAX];
    links->seeking = false;
    if (status != 0)
        log_unresolved(links->said, "at the join address", status);
    else if (gr_server_talks(server) && !server->stopped && links->sought == NULL)
        gr_links_connect(
            server, NULL, pick(found, links->turn / gr_roster_join(server->config, 0, at)));
    links->turn++;
    uv_freeaddrinfo(found);
}

static void on_seek(uv_timer_t *timer)
{
    struct gr_server *server = timer->data;
    struct gr_links *links = &server->links;
    char at[GR_CONFIG_TEXT_MAX];
    for (uint16_t i = 0; i < links->count; i++)
        if (links->peer[i]->conn != NULL)
            return;
    if (links->seeking || links->sought != NULL ||
        gr_roster_join(server->config, links->turn, at) == 0)
        return;
    links->seeking = look_up(server, &links->lookup, on_sought, at) == 0;
}

// ---- begin and end ---------------------------------------------------------------------------

void gr_dial_init(struct gr_server *server)
{
    struct gr_links *links = &server->links;
    gr_assert(uv_timer_init(&server->loop, &links->seek) == 0);
    links->seek.data = links->lookup.data = server;
}

void gr_dial_add(struct gr_peer_link *peer)
{
    peer->lookup.data = peer->retry.data = peer;
    gr_assert(uv_timer_init(&peer->server->loop, &peer->retry) == 0);
}

void gr_dial_begin(struct gr_server *server)
{
    for (uint16_t i = 1; i < server->links.count; i++) {
        struct gr_peer_link *peer = server->links.peer[i];
        peer->backoff_ms = 0;
        peer->is_absent = false;
        uv_timer_start(&peer->retry, on_retry, 0, 0);
    }
    uv_timer_start(&server->links.seek, on_seek, 0, SEEK_MS);
}

void gr_dial_end(struct gr_server *server)
{
    for (uint16_t i = 0; i < server->links.count; i++)
        uv_timer_stop(&server->links.peer[i]->retry);
    uv_timer_stop(&server->links.seek);
}

void gr_dial_close(struct gr_server *server)
{
    uv_close((uv_handle_t *)&server->links.seek, NULL);
    for (uint16_t i = 0; i < server->links.count; i++)
        uv_close((uv_handle_t *)&server->links.peer[i]->retry, NULL);
}
