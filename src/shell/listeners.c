// Opens the node's listeners at startup: for other nodes, for Redis clients, and for HTTP.
//
//   listeners-1  No listener opens before the guard has accepted the addresses of all (guard-2).
#include <stdio.h>
#include <strings.h>

#include "shell/inside.h"
#include "shell/server.h"

// `http` has no address if that is the default, or off.
struct addresses {
    struct gr_addresses resp, peer, http;
};

static bool is_http_off(const struct gr_server *server)
{
    return strcasecmp(gr_config_text(server->config, GR_SETTING_HTTP), "off") == 0;
}

static int find_addresses(const struct gr_server *server, struct addresses *ret)
{
    const struct gr_card *card = &server->roster.card;
    int code = gr_prepare_address(server, GR_SETTING_RESP, card->resp, &ret->resp);
    if (code == GR_SERVER_OK)
        code = gr_prepare_address(server, GR_SETTING_PEER, card->peer, &ret->peer);
    if (code == GR_SERVER_OK && !is_http_off(server) &&
        strcmp(gr_config_origin(server->config, GR_SETTING_HTTP), "default") != 0)
        code = gr_prepare_address(server, GR_SETTING_HTTP, NULL, &ret->http);
    return code;
}

// The first address that other hosts can reach, in `text`; NULL if there is none.
static const char *find_exposed(const struct addresses *all, char text[GR_ADDRESS_TEXT_BYTES])
{
    const struct gr_addresses *const listener[] = {&all->resp, &all->peer, &all->http};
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

int gr_server_listen(struct gr_server *server)
{
    struct gr_clients *clients = &server->clients;
    char text[GR_ADDRESS_TEXT_BYTES];
    struct addresses all = {0};
    int code = find_addresses(server, &all);
    if (code != GR_SERVER_OK)
        return code;
    gr_address_format((const struct sockaddr *)&all.resp.at[0], clients->redis.local);
    gr_address_format((const struct sockaddr *)&all.peer.at[0], server->links.local);
    code = gr_guard_open(server, find_exposed(&all, text)); // listeners-1
    if (code != GR_SERVER_OK)
        return code;
    const char *failed = gr_links_listen(server, &all.peer, text);
    if (failed != NULL)
        return complain("peer", text, failed);
    failed = gr_clients_listen(server, (const struct sockaddr *)&all.resp.at[0]);
    if (failed != NULL)
        return complain("resp", clients->redis.local, failed);
    if (!is_http_off(server))
        failed = gr_clients_listen_http(
            server, &all.resp.at[0], all.http.count > 0 ? &all.http.at[0] : NULL);
    return failed != NULL ? complain("http", clients->http.local, failed) : GR_SERVER_OK;
}
