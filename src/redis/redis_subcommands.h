// The subcommands in the command table. Only redis_table.c may include this file.
#ifndef GR_REDIS_REDIS_SUBCOMMANDS_H
#define GR_REDIS_REDIS_SUBCOMMANDS_H

#include "redis/redis_table_entry.h"

// clang-format off
// Users are changed only where they have been heard of: not while the node is loading.
static const struct gr_redis_spec acl_subs[] = {
    {"acl|cat", -2, LOADING, DO_RUN(acl_cat),
        HOW("[category]"), TEXT("6.0.0", "List ACL categories, or the commands in a category")},
    {"acl|deluser", -3, GR_REDIS_ADMIN | BARRIER, DO_RUN(acl_deluser),
        HOW("username..."), TEXT("6.0.0", "Delete users and close their connections")},
    {"acl|dryrun", -4, ADMIN, DO_RUN(acl_dryrun),
        HOW("username command [arg...]"), TEXT("7.0.0", "Check whether a user may run a command")},
    {"acl|genpass", -2, LOADING, DO_RUN(acl_genpass),
        HOW("[bits]"), TEXT("6.0.0", "Generate a random password")},
    {"acl|getuser", 3, ADMIN, DO_RUN(acl_getuser),
        HOW("username"), TEXT("6.0.0", "Get the ACL rules of a user")},
    {"acl|list", 2, ADMIN, DO_RUN(acl_list), TEXT("6.0.0", "List all users with their ACL rules")},
    {"acl|log", -2, ADMIN, DO_RUN(acl_log),
        HOW("[count|RESET]"), TEXT("6.0.0", "List recently denied commands and logins")},
    {"acl|setuser", -3, GR_REDIS_ADMIN | BARRIER, .prepare = gr_redis_prepare_acl_setuser,
        DO_RUN(acl_setuser), HOW("username [rule...]"), TEXT("6.0.0", "Create or modify a user")},
    {"acl|users", 2, ADMIN, DO_RUN(acl_list), TEXT("6.0.0", "List all usernames")},
    {"acl|whoami", 2, LOADING, DO_RUN(acl_whoami),
        TEXT("6.0.0", "Get the username of the connection")},
};

static const struct gr_redis_spec client_subs[] = {
    {"client|getname", 2, CONN, DO_RUN(client_getname), TEXT("2.6.9", "Get the connection name")},
    {"client|id", 2, CONN, DO_RUN(client_id), TEXT("5.0.0", "Get the connection ID")},
    {"client|info", 2, CONN, DO_RUN(client_info),
        TEXT("6.2.0", "Get information about the connection")},
    {"client|kill", -3, CONN | GR_REDIS_ADMIN | BARRIER, DO_RUN(client_kill),
        HOW("[ip:port] [ID id] [ADDR ip:port] [LADDR ip:port] [USER username] [TYPE type] [SKIPME yes/no] "
            "[MAXAGE seconds]"),
        TEXT("2.4.0", "Close client connections of this node")},
    {"client|list", -2, CONN | GR_REDIS_ADMIN | BARRIER, DO_RUN(client_list),
        HOW("[TYPE type|ID id...]"), TEXT("2.4.0", "List the client connections of this node")},
    {"client|reply", 3, CONN, DO_RUN(client_reply),
        HOW("(ON|OFF|SKIP)"),
        TEXT("3.2.0", "Turn replies on or off for the connection")},
    {"client|setinfo", 4, CONN, DO_RUN(client_setinfo),
        HOW("(LIB-NAME name|LIB-VER version)"),
        TEXT("7.2.0", "Set the client library name or version")},
    {"client|setname", 3, CONN, DO_RUN(client_setname),
        HOW("name"),
        TEXT("2.6.9", "Set the connection name")},
    {"client|unblock", -3, CONN | GR_REDIS_ADMIN | BARRIER, DO_RUN(client_unblock),
        HOW("client-id [TIMEOUT|ERROR]"), TEXT("5.0.0", "End the wait of a client of this node")},
};

static const struct gr_redis_spec cluster_subs[] = {
    {"cluster|info", 2, 0, DO_RUN(cluster_info), TEXT("3.0.0", "Get the state of the slot map")},
    {"cluster|keyslot", 3, LOADING, DO_RUN(cluster_keyslot), HOW("name"), TEXT("3.0.0", "Get the hash slot of a key")},
    {"cluster|myid", 2, LOADING, DO_RUN(cluster_myid), TEXT("3.0.0", "Get the ID of this node")},
    {"cluster|nodes", 2, 0, DO_RUN(cluster_nodes), TEXT("3.0.0", "Get the slot map as text, by node")},
    {"cluster|shards", 2, 0, DO_RUN(cluster_shards), TEXT("7.0.0", "Get the slot map, by node")},
    {"cluster|slots", 2, 0, DO_RUN(cluster_slots), TEXT("3.0.0", "Get the slot map, by slot range")},
};

static const struct gr_redis_spec command_subs[] = {
    {"command|count", 2, CONN, DO_RUN(command_count), TEXT("2.8.13", "Get the number of commands")},
    {"command|docs", -2, CONN, DO_RUN(command_docs),
        HOW("[command...]"),
        TEXT("7.0.0", "Get the documentation of commands")},
    {"command|getkeys", -4, CONN, DO_RUN(command_getkeys),
        HOW("command [arg...]"),
        TEXT("2.8.13", "Extract the keys from a command")},
    {"command|info", -2, CONN, DO_RUN(command_info),
        HOW("[command...]"),
        TEXT("2.8.13", "Get the arity, flags and key positions of commands")},
    {"command|list", -2, CONN, DO_RUN(command_list),
        HOW("[FILTERBY PATTERN pattern]"),
        TEXT("7.0.0", "List command names")},
};

static const struct gr_redis_spec config_subs[] = {
    {"config|get", -3, ADMIN, DO_RUN(config_get),
        HOW("pattern..."),
        TEXT("2.0.0", "Get the values of configuration settings")},
};

// Properties are changed only where they have been heard of: not while the node is loading.
static const struct gr_redis_spec gr_bucket_subs[] = {
    {"gr.bucket|drop", 3, GR_REDIS_ADMIN | BARRIER | BUCKET | WHOLE, .key_use = 'd',
        DO_CALL(gr_bucket_drop, gr_bucket_drop),
        HOW("bucket"), TEXT("0.3.0", "Delete all keys and the properties of a bucket")},
    {"gr.bucket|get", -2, READ | FAST | KEYS | BUCKET, DO_RUN(gr_bucket_get),
        HOW("[bucket]"), TEXT("0.3.0", "Get the properties of a bucket")},
    {"gr.bucket|list", 2, READ | BARRIER | KEYS | BUCKET, DO_CALLS(gr_bucket_list, scan, gr_bucket_list),
        TEXT("0.3.0", "List the buckets that have keys")},
    {"gr.bucket|reset", 3, GR_REDIS_ADMIN | BARRIER | BUCKET, DO_RUN(gr_bucket_reset),
        HOW("bucket"), TEXT("0.3.0", "Reset the properties of a bucket")},
    {"gr.bucket|set", -3, GR_REDIS_ADMIN | BARRIER | BUCKET, DO_RUN(gr_bucket_set),
        HOW("bucket (property value)..."), TEXT("0.3.0", "Change properties of a bucket")},
    {"gr.bucket|use", 3, CONN | FAST | BARRIER, DO_RUN(gr_bucket_use),
        HOW("bucket"), TEXT("0.3.0", "Select a bucket by its name")},
};

static const struct gr_redis_spec gr_cluster_subs[] = {
    {"gr.cluster|cancel", 2, ADMIN, DO_RUN(gr_cluster_cancel),
        TEXT("0.1.0", "Discard the staged changes")},
    {"gr.cluster|commit", -2, ADMIN, DO_RUN(gr_cluster_commit),
        HOW("[plan]"), TEXT("0.1.0", "Commit the staged changes as a new ring version")},
    {"gr.cluster|history", 2, ADMIN, DO_RUN(gr_cluster_history),
        TEXT("0.1.0", "List recent ring versions")},
    {"gr.cluster|plan", 2, ADMIN, DO_RUN(gr_cluster_plan),
        TEXT("0.1.0", "Preview the effect of the staged changes")},
    {"gr.cluster|ring", 2, ADMIN, DO_RUN(gr_cluster_ring),
        TEXT("0.3.0", "Show the owners of every partition")},
    {"gr.cluster|set", -4, ADMIN, DO_RUN(gr_cluster_set),
        HOW("name value [R count] [W count]"), TEXT("0.1.0", "Change a cluster-wide setting")},
    {"gr.cluster|settings", 2, ADMIN, DO_RUN(gr_cluster_settings),
        TEXT("0.1.0", "Show cluster-wide settings and their origin")},
    {"gr.cluster|show", 2, ADMIN, DO_RUN(gr_cluster_show),
        TEXT("0.1.0", "Show members and partition ownership")},
    {"gr.cluster|stage", -4, ADMIN, DO_RUN(gr_cluster_stage),
        HOW("(JOIN|LEAVE|REMOVE|WEIGHT|MOVE) name [weight|site|ACCEPT-LOSS] [rack]"),
        TEXT("0.1.0", "Stage a membership change")},
    {"gr.cluster|transfers", 2, GR_REDIS_ADMIN, DO_RUN(gr_cluster_transfers),
        TEXT("0.1.0", "Show the rebalancing progress of this node")},
};

static const struct gr_redis_spec gr_dump_subs[] = {
    {"gr.dump|info", -2, GR_REDIS_ADMIN | ANY_BUCKET, DO_RUN(gr_dump_info), HOW("[bucket]"),
        TEXT("0.3.0", "Get the cluster state that a backup records")},
    {"gr.dump|key", -5, GR_REDIS_ADMIN | ANY_BUCKET, DO_CALL(gr_dump_key, gr_dump_key),
        HOW("bucket name replicas [page]"), TEXT("0.3.0", "Read a large key for a backup")},
    {"gr.dump|moves", -3, GR_REDIS_ADMIN | ANY_BUCKET, DO_CALL(gr_dump_moves, gr_dump_moves),
        HOW("position [HOLD|RELEASE]"), TEXT("0.6.0", "List the keys between which transactions have moved data")},
    {"gr.dump|page", -3, GR_REDIS_ADMIN | BARRIER | ANY_BUCKET, DO_CALL(gr_dump_page, gr_dump_page),
        HOW("cursor [replicas]"), TEXT("0.3.0", "Read a page of keys and values for a backup")},
};

static const struct gr_redis_spec gr_tls_subs[] = {
    {"gr.tls|ca", 2, ADMIN, DO_RUN(gr_tls),
        TEXT("0.2.0", "Get the CA certificates that clients must trust")},
    {"gr.tls|retire", 2, GR_REDIS_ADMIN, DO_RUN(gr_tls),
        TEXT("0.2.0", "Stop trusting the previous CA")},
    {"gr.tls|rotate", 2, GR_REDIS_ADMIN, DO_RUN(gr_tls), TEXT("0.2.0", "Create a new cluster CA")},
};

static const struct gr_redis_spec latency_subs[] = {
    {"latency|latest", 2, ADMIN, DO_RUN(latency_latest),
        TEXT("2.8.13", "Get the latest and the highest latency of slow commands")},
    {"latency|reset", -2, ADMIN, DO_RUN(latency_reset),
        HOW("[event...]"), TEXT("2.8.13", "Reset the latency events")},
};

static const struct gr_redis_spec memory_subs[] = {
    {"memory|usage", -3, READ | GR_REDIS_ANY_TYPE, KEYS_AT(2, 2), 'e', DO_CALL(memory_usage, memory_usage),
        HOW("key [SAMPLES count]"), TEXT("4.0.0", "Get the size of a key")},
};

static const struct gr_redis_spec slowlog_subs[] = {
    {"slowlog|get", -2, ADMIN, DO_RUN(slowlog_get),
        HOW("[count]"), TEXT("2.2.12", "Get the newest entries of the slow log")},
    {"slowlog|len", 2, ADMIN, DO_RUN(slowlog_len),
        TEXT("2.2.12", "Get the number of entries in the slow log")},
    {"slowlog|reset", 2, ADMIN, DO_RUN(slowlog_reset), TEXT("2.2.12", "Empty the slow log")},
};

static const struct gr_redis_spec object_subs[] = {
    {"object|encoding", 3, READ | KEYS, KEYS_AT(2, 2), 'e', DO_CALL(object, object),
        HOW("key"), TEXT("2.2.3", "Get the Redis encoding name of a value")},
    {"object|refcount", 3, READ | KEYS, KEYS_AT(2, 2), 'e', DO_CALL(object, object),
        HOW("key"), TEXT("2.2.3", "Get the reference count of a value (always 1)")},
};

static const struct gr_redis_spec pubsub_subs[] = {
    {"pubsub|channels", -2, PUBSUB | LOADING, DO_RUN(pubsub_channels),
        HOW("[pattern]"), TEXT("2.8.0", "List the channels that have subscribers")},
    {"pubsub|numpat", 2, PUBSUB | LOADING, DO_RUN(pubsub_numpat),
        TEXT("2.8.0", "Count the patterns that have subscribers")},
    {"pubsub|numsub", -2, PUBSUB | LOADING, DO_RUN(pubsub_numsub),
        HOW("[channel...]"), TEXT("2.8.0", "Count the subscribers of channels")},
    {"pubsub|shardchannels", -2, PUBSUB | LOADING, DO_RUN(pubsub_channels),
        HOW("[pattern]"), TEXT("7.0.0", "List the shard channels that have subscribers")},
    {"pubsub|shardnumsub", -2, PUBSUB | LOADING, DO_RUN(pubsub_numsub),
        HOW("[shardchannel...]"), TEXT("7.0.0", "Count the subscribers of shard channels")},
};

static const struct gr_redis_spec script_subs[] = {
    {"script|exists", -3, SCRIPT, DO_RUN(script_exists),
        HOW("sha1..."), TEXT("2.6.0", "Check which scripts are cached")},
    {"script|flush", -2, SCRIPT, DO_RUN(script_flush),
        HOW("[ASYNC|SYNC]"), TEXT("2.6.0", "Clear the script cache")},
    {"script|load", 3, SCRIPT | ATOMIC | IF, DO_RUN(script_load),
        HOW("script"), TEXT("2.6.0", "Load a script into the cache")},
};

// clang-format on

#endif
