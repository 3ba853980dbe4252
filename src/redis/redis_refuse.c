// Unsupported Redis commands and the reason for each.
//
// Redis keeps one authoritative copy of a key. Gramme keeps N replicas and is designed to stay
// writable, so it cannot provide some of Redis' guarantees, and a success reply would be
// misleading. Each error states what would go wrong and what to use instead.
//
// Source: redis.io/commands (the list); Dynamo §2.3, §4.4 (the limits of an always-writable store).
//
//   redis_refuse-1  No command in redis_table.c is listed here. The unit test asserts this.
//   redis_refuse-2  Clients pipeline commands that depend on an earlier command before they read
//       its reply. After a rejected SELECT or GR.BUCKET USE, commands on keys are therefore rejected too, until the
//       client selects another database. A rejected WATCH aborts its MULTI/EXEC block
//       (redis_batch-1). No other rejection changes the meaning of later commands: a rejected
//       HELLO, AUTH or CLIENT REPLY leaves the protocol, user or reply mode unchanged; and a rejected
//       SUBSCRIBE delivers no messages.
//   redis_refuse-3  `conditional = refuse` does not apply to a command whose keys are all strict.
//
// Owns nothing.
#include <stdio.h>

#include "redis/redis_inside.h"

const struct gr_redis_group gr_redis_refused[] = {
    {"function libraries would have to be identical on all nodes; use EVAL",
        " fcall fcall_ro function "},
    {"scripts do not block the node and are terminated at their resource limits; use "
     "redis.log for debugging",
        " script|kill script|debug "},
    {"use a sorted set with your own scores, or sort in the application",
        " geoadd geodist geohash geopos geosearch geosearchstore georadius georadius_ro georadiusbymember georadiusbymember_ro sort sort_ro "},
    {"streams need a total order of writes; use a message broker or a log service",
        " xadd xread xreadgroup xrange xrevrange xlen xdel xtrim xack xclaim xautoclaim xgroup xinfo xpending xsetid "},
    {"these commands test the internals of Redis; use PFCOUNT, or GET for the registers",
        " pfdebug pfselftest "},
    {"read the keys with GET or MGET, and process them in the application", " migrate lcs "},
    {"databases are spread over all nodes and cannot be swapped atomically; have clients "
     "SELECT the other database",
        " swapdb "},
    {"key accesses are not tracked and keys are never evicted; set a TTL with EXPIRE. `gramme top` lists the hot keys",
        " object|idletime object|freq "},
    {"a node does not pause its clients; use CLIENT KILL, or stop the client",
        " client|pause client|unpause client|no-evict "},
    {"Redis' serialization format cannot represent siblings and contexts; use GR.GET and "
     "GR.PUT, or `gramme import` and `gramme export`",
        " dump restore restore-asking "},
    {"membership and placement are managed with `gramme cluster`",
        " cluster|addslots cluster|addslotsrange cluster|delslots cluster|delslotsrange cluster|flushslots cluster|setslot cluster|meet cluster|forget cluster|replicate cluster|failover cluster|reset cluster|bumpepoch cluster|set-config-epoch cluster|saveconfig "},
    {"nodes have no roles and no cluster bus; use `gramme status`",
        " cluster|replicas cluster|slaves cluster|links cluster|count-failure-reports "},
    {"keys are not indexed by slot; use SCAN", " cluster|countkeysinslot cluster|getkeysinslot "},
    {"a node reads its configuration file at startup (see `gramme config show`); use "
     "GR.CLUSTER SET for cluster-wide settings",
        " config|set config|rewrite "},
    {"invalidation messages are not sent, so a client-side cache would become stale",
        " client|tracking client|caching client|getredir client|trackinginfo "},
    {"use INFO for the state and metrics of one node, or `gramme status` for the cluster",
        " latency|doctor latency|graph latency|histogram latency|history memory|doctor memory|malloc-stats memory|purge memory|stats debug monitor lolwut config|resetstat "},
    {"there is no ACL file; every node persists changes to users automatically",
        " acl|load acl|save "},
    {"send SIGTERM to the node's process, or use `gramme demo stop` in a demo cluster",
        " shutdown "},
    {"writes are persisted continuously; use `gramme backup`. See docs/backup.md",
        " save bgsave bgrewriteaof lastsave "},
    {"there are no primaries, and replication is automatic. See docs/membership.md",
        " replicaof slaveof replconf sync psync failover "},
    {"Gramme cannot load Redis modules", " module "},
    {"use COMMAND GETKEYS for the keys and COMMAND INFO for their flags",
        " command|getkeysandflags "},
    {NULL, NULL},
};

const char gr_redis_cluster_refusal[] =
    "this is the port for standalone clients; connect Redis Cluster clients to the node's "
    "resp_cluster port, 7380 by default";

bool gr_redis_group_has(const struct gr_redis_group *group, struct gr_bytes word)
{
    char name[40] = " ";
    if (word.size > sizeof name - 3 || gr_redis_has_space(word))
        return false;
    for (size_t i = 0; i < word.size; i++)
        name[i + 1] = (char)(word.data[i] >= 'A' && word.data[i] <= 'Z' ? word.data[i] - 'A' + 'a'
                                                                        : word.data[i]);
    name[word.size + 1] = ' ';
    return strstr(group->names, name) != NULL;
}

const char *gr_redis_refusal(struct gr_bytes name)
{
    const struct gr_redis_group *group = gr_redis_refused;
    while (group->names != NULL && !gr_redis_group_has(group, name))
        group++;
    return group->text;
}

void gr_redis_unselect(struct gr_redis *session, const struct gr_redis_command *cmd)
{
    struct gr_bytes last = cmd->arg[cmd->arg_count - 1];
    struct gr_bytes name = last.size == 0 ? gr_bytes_text("''") : last;
    if (!cmd->called)
        snprintf(session->unselected, sizeof session->unselected, "%.*s",
            (int)GR_MIN(name.size, sizeof session->unselected - 1),
            name.data[0] == 0 ? "?" : (const char *)name.data);
}

// redis_refuse-3.
static bool has_only_strict_keys(const struct gr_redis *session, struct gr_redis_command *cmd)
{
    struct gr_redis_places places;
    if (!gr_redis_places(cmd->spec, cmd->arg, cmd->arg_count, &places) || places.count == 0 ||
        (cmd->spec->prepare == gr_redis_prepare_copy &&
            cmd->arg_count > 3)) // into another database
        return false;
    for (uint32_t i = 0; i < places.count; i++) {
        struct gr_key key = {
            .bucket = gr_redis_bucket(cmd), .key = cmd->arg[gr_redis_place(&places, i)]};
        if (gr_patterns_state(&session->host.shared->patterns, &key) != GR_PATTERN_STRICT)
            return false;
    }
    return true;
}

bool gr_redis_condition(struct gr_redis *session, struct gr_redis_command *cmd)
{
    cmd->denied =
        session->host.agreed(session->host.host, GR_AGREED_CONDITIONAL) == GR_CONDITIONAL_REFUSE &&
        !has_only_strict_keys(session, cmd);
    if (cmd->denied)
        gr_redis_fail(cmd,
            "ERR conditional writes and scripts are disabled (conditional = refuse), because two "
            "concurrent ones could both succeed; use GR.PUT with a context");
    return !cmd->denied;
}

// redis_refuse-2.
void gr_redis_follow(struct gr_redis *session, struct gr_redis_command *cmd)
{
    if (session->unselected[0] == 0 || cmd->failed ||
        !(cmd->spec->flags & (GR_REDIS_READ | GR_REDIS_WRITE | GR_REDIS_CONDITION)))
        return;
    gr_redis_fail(cmd,
        "ERR command not executed: the preceding SELECT %s failed; select a valid database, "
        "such as SELECT 0, to continue",
        session->unselected);
}
