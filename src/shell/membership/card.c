// Determines this node's card: its name, labels, addresses and weight.
//
// Each field comes from the node's settings, from its line in the cluster file, or from its previous card, in that order.
//
// Owns: nothing.
#include <string.h>
#include <unistd.h>

#include "shell/inside.h"
#include "wire/peer/layout.h"

static bool is_set(const struct gr_config *config, enum gr_setting setting)
{
    return strcmp(gr_config_origin(config, setting), "default") != 0;
}

// The first of these that says something.
static void choose(char ret[GR_NAME_BYTES_MAX + 1], const char *setting, const char *line,
    const char *known, const char *otherwise)
{
    const char *text = setting[0] != '\0' ? setting
                       : line[0] != '\0'  ? line
                       : known[0] != '\0' ? known
                                          : otherwise;
    memset(ret, 0, GR_NAME_BYTES_MAX + 1);
    memcpy(ret, text, strnlen(text, GR_NAME_BYTES_MAX));
}

static const char *set_text(const struct gr_config *config, enum gr_setting setting)
{
    return is_set(config, setting) ? gr_config_text(config, setting) : "";
}

enum gr_err gr_card_make(struct gr_server *server, char *ret_why, size_t why_size)
{
    const struct gr_config *config = server->config;
    const char *name = gr_config_text(config, GR_SETTING_NAME);
    const struct gr_known *known = gr_facts_find(
        &server->talks.members.facts, GR_FACT_MEMBER, server->talks.members.member[0]);
    int at = gr_cluster_find(&server->cluster, name);
    const struct gr_card none = {.weight = 0},
                         *line = at >= 0 ? &server->cluster.member[at] : &none;
    struct gr_card said = none, *card = &server->roster.card;
    if (known == NULL || gr_card_decode(gr_bytes(known->value, known->size), &said) != GR_OK)
        said = none;
    char machine[GR_NAME_BYTES_MAX + 1] = "";
    (void)gethostname(machine, sizeof machine - 1);
    *card = none;
    choose(card->name, name, "", "", "");
    choose(card->host, set_text(config, GR_SETTING_HOST), line->host, said.host, machine);
    choose(card->rack, set_text(config, GR_SETTING_RACK), line->rack, said.rack, "");
    choose(card->site, set_text(config, GR_SETTING_SITE), line->site, said.site, "");
    const char *peer =
        is_set(config, GR_SETTING_PEER) ? gr_config_text(config, GR_SETTING_PEER) : said.peer;
    choose(card->peer, set_text(config, GR_SETTING_ANNOUNCE_PEER), line->peer, peer,
        gr_config_text(config, GR_SETTING_PEER));
    const char *resp =
        is_set(config, GR_SETTING_RESP) ? gr_config_text(config, GR_SETTING_RESP) : said.resp;
    choose(card->resp, set_text(config, GR_SETTING_ANNOUNCE_RESP), line->resp, resp,
        gr_config_text(config, GR_SETTING_RESP));
    uint32_t weight = (uint32_t)gr_config_number(config, GR_SETTING_WEIGHT);
    card->weight = is_set(config, GR_SETTING_WEIGHT) ? weight
                   : line->weight > 0                ? line->weight
                   : said.weight > 0                 ? said.weight
                                                     : weight;
    enum gr_err err =
        gr_config_check_address(GR_SETTING_ANNOUNCE_PEER, card->peer, ret_why, why_size);
    if (err == GR_OK)
        err = gr_config_check_address(GR_SETTING_ANNOUNCE_RESP, card->resp, ret_why, why_size);
    return err;
}
