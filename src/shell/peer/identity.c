// The identity that this node presents in a peer handshake (wire/peer/handshake.h).
#include <stdio.h>
#include <string.h>

#include "shell/inside.h"
#include "shell/membership/switch.h"

// The highest peer protocol version that this node offers. A lower one postpones the switchover.
uint8_t gr_identity_version(const struct gr_server *server)
{
    return (uint8_t)gr_config_number(server->config, GR_SETTING_FRAME_VERSION);
}

// An incarnation that has run only briefly may have accepted writes before gossip announced it.
static uint64_t seen(void *host, uint64_t store)
{
    const struct gr_server *server = host;
    uint64_t run = gr_roster_run(server, store);
    for (uint16_t member = 1; member < server->links.count; member++)
        if (server->links.peer[member]->last_store == store)
            run = GR_MAX(run, server->links.peer[member]->last_run);
    return run;
}

void gr_identity_fill(
    struct gr_server *server, uint64_t expected, struct gr_handshake_identity *ret)
{
    struct gr_agreed durability;
    gr_roster_agreed(server, GR_AGREED_DURABILITY, &durability);
    *ret = (struct gr_handshake_identity){
        .partitions = server->cluster.partitions,
        .origin = server->roster.layout.version == 0 ? 0 : gr_layout_origin(&server->roster.layout),
        .durability = durability.version > 0 ? GR_HANDSHAKE_AGREED : (uint8_t)durability.value,
        .store = server->this_run == 0 ? 0 : server->datadir.store_id,
        .run = server->this_run,
        .called = gr_called_known(server),
        .seen = seen,
        .host = server,
        .frame_version_min = gr_switch_spoken(server),
        .frame_version_max = gr_identity_version(server),
        .expected = expected,
    };
    memcpy(ret->cluster, server->cluster.id, sizeof(ret->cluster));
    ret->secrets = &server->cluster.secrets;
    snprintf(ret->name, sizeof(ret->name), "%s", server->roster.ring.member[0].name);
}

// What to do about a refusal; indexed by enum gr_handshake_refusal.
static const char *const advice[GR_REFUSAL_COUNT] = {
    [GR_REFUSAL_NOT_A_PEER] = "check the addresses in the cluster file",
    [GR_REFUSAL_VERSION] =
        "upgrade the older node one release at a time, or remove its frame_version setting",
    [GR_REFUSAL_CLUSTER] = "use the same cluster file on both nodes",
    [GR_REFUSAL_PARTITIONS] = "use the same cluster file on both nodes",
    [GR_REFUSAL_ITSELF] = "check the peer addresses in the cluster file",
    [GR_REFUSAL_SAME_MEMBER] = "stop one of the two nodes, or give it a unique name",
    [GR_REFUSAL_WRONG_MEMBER] = "check the peer addresses in the cluster file",
    [GR_REFUSAL_SECRET] = "use the same cluster file on both nodes",
    [GR_REFUSAL_FOUNDERS] =
        "use the same cluster file on both nodes, and an empty data directory on one of them",
    [GR_REFUSAL_PLAIN] = "set tls = optional on that node until all nodes have TLS",
    [GR_REFUSAL_DURABILITY] = "run `gramme cluster set durability MODE` on one of the nodes",
};

const char *gr_identity_advice(enum gr_handshake_refusal refusal)
{
    return advice[refusal] != NULL ? advice[refusal] : "see the peer's log";
}
