// Settings of the cluster at this node: what is in force, and who goes by it
// (core/members/agreed.h).
//
//   agreed-1  What was set wins over the cluster file, and the same is in force wherever the same
//       facts are known: files say only what is in force until somebody sets it.
//   agreed-2  R, W, PR and PW fit the ring: of more than N all are asked.
//   agreed-3  What is in force is taken at once by whoever goes by it, without a restart: the node,
//       and the store's thread that syncs.
#include <string.h>

#include "shell/inside.h"
#include "shell/os/log.h"
#include "wire/peer/agreed.h"

void gr_roster_agreed(const struct gr_server *server, enum gr_agreed_key key, struct gr_agreed *ret)
{
    const struct gr_layout *layout = &server->roster.layout;
    const struct gr_known *known =
        gr_facts_find(&server->talks.members.facts, GR_FACT_SETTING, gr_agreed_info(key)->number);
    *ret = (struct gr_agreed){.value = server->cluster.setting[key]};
    if (known != NULL && gr_agreed_decode(key, gr_bytes(known->value, known->size), ret) == GR_OK)
        ret->version = known->version;
    ret->is_in_file = server->cluster.has_setting[key];
    uint8_t automatic = gr_replication_quorum(server, key);
    if (automatic != 0)
        ret->value = automatic;
    if (gr_agreed_is_quorum(key)) // agreed-2
        ret->value =
            gr_quorum_cut((uint8_t)ret->value, layout->version > 0 ? layout->n : server->cluster.n);
}

void gr_roster_learned_agreed(const struct gr_fact *fact)
{
    struct gr_agreed agreed;
    if (gr_agreed_is_retired(fact->key) || fact->key == GR_AGREED_CHOSEN_N)
        return;
    enum gr_agreed_key key = 1;
    while (key < GR_AGREED_KEYS && gr_agreed_info(key)->number != fact->key)
        key++;
    bool known = key < GR_AGREED_KEYS;
    if (!known || gr_agreed_decode(key, fact->value, &agreed) != GR_OK)
        gr_log(GR_LOG_ERROR,
            "cannot apply cluster-wide setting %llu%s%s, which other members use. Upgrade this "
            "node to the release that they run",
            (unsigned long long)fact->key, known ? ": " : "",
            known ? gr_agreed_param(key)->name : "");
}

static void say_changed(enum gr_agreed_key key, const struct gr_agreed *agreed)
{
    const struct gr_param *param = gr_agreed_param(key);
    gr_log(GR_LOG_INFO, "cluster-wide setting %s changed to %s%s%s", param->name,
        gr_param_format(param, agreed->value).text, agreed->version > 0 ? ", set on " : "",
        agreed->version > 0 ? agreed->by : "");
}

void gr_roster_take_agreed(struct gr_server *server)
{
    uint32_t *force = server->roster.agreed;
    bool first = force[GR_AGREED_R] == 0, changed = false;
    for (int key = 1; key < GR_AGREED_KEYS; key++) {
        struct gr_agreed agreed;
        gr_roster_agreed(server, (enum gr_agreed_key)key, &agreed);
        if (agreed.value == force[key])
            continue;
        force[key] = agreed.value;
        changed = true;
        if (!first)
            say_changed((enum gr_agreed_key)key, &agreed);
    }
    if (!changed || server->node == NULL)
        return;
    struct gr_event event = {.type = GR_EVENT_AGREED,
        .r = (uint8_t)force[GR_AGREED_R],
        .w = (uint8_t)force[GR_AGREED_W],
        .pr = (uint8_t)force[GR_AGREED_PR],
        .pw = (uint8_t)force[GR_AGREED_PW],
        .is_available = force[GR_AGREED_CONDITIONAL] == GR_CONDITIONAL_AVAILABLE,
        .durability = (enum gr_durability)force[GR_AGREED_DURABILITY],
        .value_max = force[GR_AGREED_VALUE_MAX],
        .siblings_max = force[GR_AGREED_SIBLINGS_MAX],
        .number = force[GR_AGREED_BACKGROUND_BANDWIDTH]};
    gr_turn_step(server, &event);
    gr_storage_set_interval(server->storage, gr_span_ms(force[GR_AGREED_SYNC_INTERVAL]));
}
