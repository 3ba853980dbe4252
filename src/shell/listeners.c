// Opens the node's listeners at startup: for other nodes, for Redis clients, for Redis Cluster clients
// and for HTTP. The last two are optional.
//
//   listeners-1  No listener opens before the guard has accepted the addresses of all (guard-2).
//   listeners-2  By default an optional listener has the address of the Redis port, with its own port.
//       In a demo, that port is at a fixed distance from the Redis port.
//   listeners-3  A default port is skipped with a warning if it cannot be opened, or if an address of
//       any member uses it. Nodes that share a host therefore still start. A configured port must open.
#include <netinet/in.h>
#include <stdio.h>
#include <strings.h>

#include "shell/inside.h"
#include "shell/os/log.h"
#include "shell/server.h"

enum { CLUSTER, HTTP, OPTIONAL };

static const struct optional {
    enum gr_setting setting;
    const char *name, *clients;
    int demo_distance;
} optional[OPTIONAL] = {
    [CLUSTER] = {GR_SETTING_RESP_CLUSTER, "The Redis Cluster port", "Redis Cluster", 1},
    [HTTP] = {GR_SETTING_HTTP, "HTTP", "HTTP", -9},
};

// An optional listener has no address here if that is the default, or off.
struct addresses {
    struct gr_addresses resp, peer, optional[OPTIONAL];
};

static bool is_set(const struct gr_server *server, enum gr_setting setting)
{
    return strcmp(gr_config_origin(server->config, setting), "default") != 0;
}

static bool is_off(const struct gr_server *server, enum gr_setting setting)
{
    return gr_config_is(server->config, setting, "off");
}

static struct gr_address parse(const char *text)
{
    struct gr_address address;
    gr_assert(gr_address_parse(text, &address));
    return address;
}

static int find_addresses(const struct gr_server *server, struct addresses *ret)
{
    const struct gr_card *card = &server->roster.card;
    int code = gr_prepare_address(server, GR_SETTING_RESP, card->resp, &ret->resp);
    if (code == GR_SERVER_OK)
        code = gr_prepare_address(server, GR_SETTING_PEER, card->peer, &ret->peer);
    for (int i = 0; i < OPTIONAL && code == GR_SERVER_OK; i++)
        if (is_set(server, optional[i].setting) && !is_off(server, optional[i].setting))
            code = gr_prepare_address(server, optional[i].setting, NULL, &ret->optional[i]);
    return code;
}

// The first address that other hosts can reach, in `text`; NULL if there is none.
static const char *find_exposed(const struct addresses *all, char text[GR_ADDRESS_TEXT_BYTES])
{
    const struct gr_addresses *const listener[] = {
        &all->resp, &all->peer, &all->optional[CLUSTER], &all->optional[HTTP]};
    for (size_t i = 0; i < GR_COUNT(listener); i++) {
        if (listener[i]->count > 0 && !gr_addresses_are_loopback(listener[i])) {
            gr_address_format((const struct sockaddr *)&listener[i]->at[0], text);
            return text;
        }
    }
    return NULL;
}

static int complain(const char *setting, const char *address, const char *failed)
{
    char why[GR_WHY_BYTES];
    snprintf(why, sizeof(why),
        "Cannot listen on %s: %s. Stop the process that uses this address, or set %s to an "
        "address of this host (0.0.0.0:PORT for all addresses).",
        address, failed, setting);
    return gr_prepare_complain(GR_SERVER_FAILED, why);
}

// ---- optional listeners ----------------------------------------------------------------------

static bool has_port(const char *text, uint16_t port)
{
    struct gr_address address;
    return gr_address_parse(text, &address) && address.port == port;
}

// listeners-3. The name of a member, or NULL.
static const char *find_user_of(const struct gr_server *server, uint16_t port)
{
    const struct gr_ring *ring = &server->roster.ring;
    for (const struct gr_member *at = ring->member; at < ring->member + ring->member_count; at++)
        if (!at->gone && (has_port(at->resp, port) || has_port(at->peer, port)))
            return at->name;
    for (uint16_t i = 0; i < server->cluster.member_count; i++) {
        const struct gr_card *card = &server->cluster.member[i];
        if (has_port(card->resp, port) || has_port(card->peer, port))
            return card->name;
    }
    return NULL;
}

// The port is at the same place in both kinds of address.
static in_port_t *port_in(struct sockaddr_storage *address)
{
    return &((struct sockaddr_in *)address)->sin_port;
}

// listeners-2.
static struct sockaddr_storage address_of(
    const struct gr_server *server, const struct addresses *all, int which)
{
    if (all->optional[which].count > 0)
        return all->optional[which].at[0];
    struct sockaddr_storage address = all->resp.at[0];
    int port = ntohs(*port_in(&address)) + optional[which].demo_distance;
    if (!is_set(server, GR_SETTING_DEMO_CONTROL) || port <= 0 || port > UINT16_MAX)
        port = parse(gr_setting_info(optional[which].setting)->initial).port;
    *port_in(&address) = htons((uint16_t)port);
    return address;
}

// listeners-3.
static int open_optional(struct gr_server *server, const struct addresses *all, int which)
{
    const struct optional *listener = &optional[which];
    const char *setting = gr_setting_info(listener->setting)->name;
    if (is_off(server, listener->setting))
        return GR_SERVER_OK;
    char text[GR_ADDRESS_TEXT_BYTES];
    struct sockaddr_storage address = address_of(server, all, which);
    gr_address_format((const struct sockaddr *)&address, text);
    bool configured = all->optional[which].count > 0;
    const char *member = configured ? NULL : find_user_of(server, ntohs(*port_in(&address)));
    const char *failed =
        member != NULL ? "its port belongs to the member "
                       : gr_clients_listen(server, listener->setting, (struct sockaddr *)&address);
    if (failed == NULL)
        gr_log(GR_LOG_INFO, "listening for %s clients on %s", listener->clients, text);
    else if (configured)
        return complain(setting, text, failed);
    else
        gr_log(GR_LOG_WARN,
            "%s is disabled, because the default address %s cannot be used: %s%s. Set %s to "
            "another address, or to off",
            listener->name, text, failed, member != NULL ? member : "", setting);
    return GR_SERVER_OK;
}

// The name by which HTTP clients may address this node.
static void name_http_host(struct gr_server *server, const struct addresses *all)
{
    struct gr_address named =
        parse(all->optional[HTTP].count > 0     ? gr_config_text(server->config, GR_SETTING_HTTP)
              : is_set(server, GR_SETTING_RESP) ? gr_config_text(server->config, GR_SETTING_RESP)
                                                : server->roster.card.resp);
    memcpy(server->clients.http_host, named.host, sizeof named.host);
}

// The address of this node in slot maps. The node's certificate names its host.
static int announce_cluster(struct gr_server *server, const struct addresses *all)
{
    char text[GR_CONFIG_TEXT_MAX], why[GR_WHY_BYTES];
    if (is_off(server, GR_SETTING_RESP_CLUSTER))
        return GR_SERVER_OK;
    struct sockaddr_storage listens = address_of(server, all, CLUSTER);
    bool names_host = all->optional[CLUSTER].count > 0 &&
                      !gr_address_is_any((const struct sockaddr *)&listens) &&
                      !is_set(server, GR_SETTING_ANNOUNCE_RESP);
    const char *like = names_host ? gr_config_text(server->config, GR_SETTING_RESP_CLUSTER)
                                  : server->roster.card.resp;
    snprintf(text, sizeof text, "%.*s:%u", (int)(strrchr(like, ':') - like), like,
        ntohs(*port_in(&listens)));
    const char *address = is_set(server, GR_SETTING_ANNOUNCE_RESP_CLUSTER)
                              ? gr_config_text(server->config, GR_SETTING_ANNOUNCE_RESP_CLUSTER)
                              : text;
    if (gr_config_check_address(GR_SETTING_ANNOUNCE_RESP_CLUSTER, address, why, sizeof why) !=
        GR_OK)
        return gr_prepare_complain(GR_SERVER_USAGE, why);
    memcpy(server->roster.announced[0].address, address, strlen(address) + 1);
    return GR_SERVER_OK;
}

int gr_server_listen(struct gr_server *server)
{
    struct gr_clients *clients = &server->clients;
    char text[GR_ADDRESS_TEXT_BYTES];
    struct addresses all = {0};
    int code = find_addresses(server, &all);
    if (code == GR_SERVER_OK)
        code = announce_cluster(server, &all);
    if (code != GR_SERVER_OK)
        return code;
    name_http_host(server, &all);
    gr_address_format((const struct sockaddr *)&all.resp.at[0], clients->redis.local);
    gr_address_format((const struct sockaddr *)&all.peer.at[0], server->links.local);
    code = gr_guard_open(server, find_exposed(&all, text)); // listeners-1
    if (code != GR_SERVER_OK)
        return code;
    const char *failed = gr_links_listen(server, &all.peer, text);
    if (failed != NULL)
        return complain("peer", text, failed);
    failed = gr_clients_listen(server, GR_SETTING_RESP, (const struct sockaddr *)&all.resp.at[0]);
    if (failed != NULL)
        return complain("resp", clients->redis.local, failed);
    for (int i = 0; i < OPTIONAL && code == GR_SERVER_OK; i++)
        code = open_optional(server, &all, i);
    if (clients->cluster.port == NULL)
        server->roster.announced[0].address[0] = '\0';
    return code;
}
