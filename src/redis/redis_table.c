// The table of supported Redis commands.
//
// Each entry gives a command's arity, its keys and how it uses them, and the functions that
// implement it. COMMAND exposes this table to clients. redis_refuse.c lists the unsupported
// commands with the reasons.
//
// Source: redis.io/commands.
//
//   redis_table-1  The table is sorted by name for binary search. The unit test asserts this.
//   redis_table-2  An entry has `prepare` and `take`, or `run`. A command that may make more than
//       one call also has `close`.
//
// Owns nothing.
#include <string.h>

#include "redis/redis_inside.h"

// clang-format off
#define READ (GR_REDIS_READ)
#define WRITE (GR_REDIS_WRITE)
#define FAST (GR_REDIS_FAST)
#define BARRIER (GR_REDIS_BARRIER)
#define KEYS (GR_REDIS_KEYSPACE)
#define HASH (GR_REDIS_HASH)
#define SET (GR_REDIS_SET)
#define IF (GR_REDIS_CONDITION)
#define BATCH (GR_REDIS_BATCH | GR_REDIS_BARRIER)
#define SCRIPT (GR_REDIS_SCRIPT | GR_REDIS_BARRIER)
#define ATOMIC (GR_REDIS_ATOMIC | GR_REDIS_BARRIER)
#define TAKES (GR_REDIS_TAKES)
#define CONN (GR_REDIS_CONNECTION | GR_REDIS_LOADING)
#define ADMIN (GR_REDIS_ADMIN | GR_REDIS_LOADING)
#define LOADING (GR_REDIS_LOADING)
#define OPEN (GR_REDIS_OPEN)
#define MULTI (GR_REDIS_TRANSACTION)
#define RISK (GR_REDIS_DANGEROUS)
#define WHOLE (GR_REDIS_WHOLE)
#define BUCKET (GR_REDIS_BUCKET)
#define PUBSUB (GR_REDIS_PUBSUB)
#define ANY_BUCKET (GR_REDIS_WHOLE | GR_REDIS_ANY_BUCKET)
#define ONE_KEY .first = 1, .last = 1, .step = 1
#define ALL_KEYS .first = 1, .last = -1, .step = 1
#define COUNTED_KEYS(at) .counted = at, .first = 0, .last = 0, .step = 0
#define KEYS_AT(from, to) .first = from, .last = to, .step = 1
#define DO_CALL(p, t) .prepare = gr_redis_prepare_##p, .take = gr_redis_take_##t
#define DO_CALLS(p, t, c) DO_CALL(p, t), .close = gr_redis_close_##c
#define DO_RUN(r) .run = gr_redis_run_##r
#define SUBS(array) .sub = array, .sub_count = GR_COUNT(array)
#define HOW(s) .syntax = s
#define TEXT(s, t) .since = s, .summary = t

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
    {"gr.cluster|set", 4, ADMIN, DO_RUN(gr_cluster_set),
        HOW("name value"), TEXT("0.1.0", "Change a cluster-wide setting")},
    {"gr.cluster|settings", 2, ADMIN, DO_RUN(gr_cluster_settings),
        TEXT("0.1.0", "Show cluster-wide settings and their origin")},
    {"gr.cluster|show", 2, ADMIN, DO_RUN(gr_cluster_show),
        TEXT("0.1.0", "Show members and partition ownership")},
    {"gr.cluster|stage", -4, ADMIN, DO_RUN(gr_cluster_stage),
        HOW("(JOIN|LEAVE|REMOVE|WEIGHT|MOVE) name [weight|site] [rack]"),
        TEXT("0.1.0", "Stage a membership change")},
    {"gr.cluster|transfers", 2, GR_REDIS_ADMIN, DO_RUN(gr_cluster_transfers),
        TEXT("0.1.0", "Show the rebalancing progress of this node")},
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

const struct gr_redis_spec gr_redis_table[] = {
    {"acl", -2, LOADING, SUBS(acl_subs), TEXT("6.0.0", "Manage users and access control lists")},
    {"append", 3, WRITE | FAST, ONE_KEY, 'u', DO_CALL(append, integer),
        HOW("key value"), TEXT("2.0.0", "Append to the value of a key")},
    {"asking", 1, CONN | FAST, DO_RUN(ok), TEXT("3.0.0", "No effect: a node never replies with ASK")},
    {"auth", -2, CONN | FAST | BARRIER | OPEN, DO_RUN(auth),
        HOW("[username] password"),
        TEXT("1.0.0", "Authenticate the connection")},
    {"client", -2, LOADING, SUBS(client_subs), TEXT("2.4.0", "Manage client connections")},
    {"cluster", -2, LOADING, SUBS(cluster_subs), TEXT("3.0.0", "Get the slot map for Redis Cluster clients")},
    {"command", -1, CONN, DO_RUN(command), SUBS(command_subs),
        TEXT("2.8.13", "Get information about commands")},
    {"config", -2, LOADING, SUBS(config_subs), TEXT("2.0.0", "Read the configuration")},
    {"copy", -3, WRITE | ATOMIC | KEYS, KEYS_AT(1, 2), 'w', DO_CALLS(copy, copy, copy),
        HOW("source destination [DB destination-db] [REPLACE]"), TEXT("6.2.0", "Copy a key")},
    {"dbsize", 1, READ | FAST | BARRIER | KEYS, DO_CALLS(dbsize, dbsize, dbsize),
        TEXT("1.0.0", "Get the number of keys in the database")},
    {"decr", 2, WRITE | FAST, ONE_KEY, 'w', DO_CALL(add, add),
        HOW("key"), TEXT("1.0.0", "Decrement a counter by one; concurrent changes are merged")},
    {"decrby", 3, WRITE | FAST, ONE_KEY, 'w', DO_CALL(add, add),
        HOW("key decrement"), TEXT("1.0.0", "Decrement a counter by an integer")},
    {"del", -2, WRITE | KEYS, ALL_KEYS, 'd', DO_CALLS(del, sum, sum),
        HOW("key..."),
        TEXT("1.0.0", "Delete keys")},
    {"discard", 1, BATCH | FAST | LOADING | MULTI, DO_RUN(discard),
        TEXT("2.0.0", "Discard the commands queued after MULTI")},
    {"echo", 2, CONN | FAST, DO_RUN(echo), HOW("message"),
        TEXT("1.0.0", "Return the given message")},
    {"eval", -3, SCRIPT | ATOMIC | IF, COUNTED_KEYS(2), 'w', .prepare = gr_redis_prepare_eval, DO_RUN(eval),
        HOW("script numkeys [key...] [arg...]"), TEXT("2.6.0", "Run a Lua script")},
    {"eval_ro", -3, SCRIPT | ATOMIC | IF, COUNTED_KEYS(2), 'r', .prepare = gr_redis_prepare_eval, DO_RUN(eval),
        HOW("script numkeys [key...] [arg...]"), TEXT("7.0.0", "Run a read-only Lua script")},
    {"evalsha", -3, SCRIPT | ATOMIC | IF, COUNTED_KEYS(2), 'w', .prepare = gr_redis_prepare_eval, DO_RUN(eval),
        HOW("sha1 numkeys [key...] [arg...]"),
        TEXT("2.6.0", "Run a cached Lua script")},
    {"evalsha_ro", -3, SCRIPT | ATOMIC | IF, COUNTED_KEYS(2), 'r', .prepare = gr_redis_prepare_eval, DO_RUN(eval),
        HOW("sha1 numkeys [key...] [arg...]"),
        TEXT("7.0.0", "Run a cached read-only Lua script")},
    {"exec", 1, BATCH | MULTI, DO_RUN(exec),
        TEXT("1.2.0", "Run the commands queued after MULTI as a transaction")},
    {"exists", -2, READ | FAST | KEYS, ALL_KEYS, 'e', DO_CALLS(exists, exists, sum),
        HOW("key..."), TEXT("1.0.0", "Count how many of the given keys exist")},
    {"expire", -3, WRITE | FAST | KEYS, ONE_KEY, 'u', DO_CALL(expire, integer),
        HOW("key seconds [NX|XX|GT|LT]"), TEXT("1.0.0", "Set the TTL of a key in seconds")},
    {"expireat", -3, WRITE | FAST | KEYS, ONE_KEY, 'u', DO_CALL(expire, integer),
        HOW("key unix-time-seconds [NX|XX|GT|LT]"),
        TEXT("1.2.0", "Set the expiry of a key as a Unix time in seconds")},
    {"expiretime", 2, READ | FAST | KEYS, ONE_KEY, 'r', DO_CALL(get, ttl),
        HOW("key"), TEXT("7.0.0", "Get the expiry of a key as a Unix time in seconds")},
    {"flushall", -1, WRITE | BARRIER | KEYS | RISK | ANY_BUCKET, DO_CALLS(flush, nothing, ok),
        HOW("[ASYNC|SYNC]"), TEXT("1.0.0", "Delete all keys in all databases")},
    {"flushdb", -1, WRITE | BARRIER | KEYS | RISK | WHOLE, DO_CALLS(flush, nothing, ok),
        HOW("[ASYNC|SYNC]"), TEXT("1.0.0", "Delete all keys in the current database")},
    {"get", 2, READ | FAST, ONE_KEY, 'r', DO_CALL(get, get),
        HOW("key"),
        TEXT("1.0.0", "Get the value of a key")},
    {"getdel", 2, WRITE | FAST | TAKES, ONE_KEY, 'd', DO_CALL(getdel, getex),
        HOW("key"), TEXT("6.2.0", "Get the value of a key and delete the key")},
    {"getex", -2, WRITE | FAST | TAKES, ONE_KEY, 'w', DO_CALL(getex, getex),
        HOW("key [EX seconds|PX milliseconds|EXAT unix-time-seconds|"
            "PXAT unix-time-milliseconds|PERSIST]"),
        TEXT("6.2.0", "Get the value of a key and optionally change its TTL")},
    {"getrange", 4, READ, ONE_KEY, 'r', DO_CALL(getrange, getrange),
        HOW("key start end"), TEXT("2.4.0", "Get a substring of the value of a key")},
    {"getset", 3, WRITE | FAST | TAKES, ONE_KEY, 'w', DO_CALL(setnx, set),
        HOW("key value"), TEXT("1.0.0", "Set the value of a key and return the previous value")},
    {"gr.audit", -1, ADMIN, DO_RUN(gr_audit),
        HOW("[count]"), TEXT("0.2.0", "List recent audit events of this node")},
    {"gr.bucket", -2, LOADING, SUBS(gr_bucket_subs), TEXT("0.3.0", "Manage buckets")},
    {"gr.cluster", -2, LOADING, SUBS(gr_cluster_subs),
        TEXT("0.1.0", "Manage cluster membership and settings")},
    {"gr.del", -3, WRITE, ONE_KEY, 'd', DO_CALL(gr_del, gr_put),
        HOW("key context [W n] [PW n] [DW n] [TIMEOUT ms] [WITHMETA]"),
        TEXT("0.1.0", "Delete the values that a context covers")},
    {"gr.explain", -2, READ, ONE_KEY, 'r', DO_CALL(gr_explain, gr_explain),
        HOW("key [TIMEOUT ms]"), TEXT("0.1.0", "Show the state of a key on each replica")},
    {"gr.get", -2, READ, ONE_KEY, 'r', DO_CALL(gr_get, gr_get),
        HOW("key [R n] [PR n] [MAXAGE ms] [AFTER context] [TIMEOUT ms] [WITHMETA] [WITHHEADERS]"),
        TEXT("0.1.0", "Get all siblings of a key and their context")},
    {"gr.hints", 1, READ | ANY_BUCKET, DO_RUN(gr_hints),
        TEXT("0.1.0", "Show the hints that this node stores for other nodes")},
    {"gr.incr", -2, WRITE, ONE_KEY, 'w', DO_CALL(gr_incr, add),
        HOW("key [BY increment] [ID ticket] [W n] [PW n] [DW n] [TIMEOUT ms]"),
        TEXT("0.2.0", "Increment a counter, at most once per idempotency token")},
    {"gr.link", -2, ADMIN, DO_RUN(gr_link),
        HOW("(CUT node...|HEAL)"),
        TEXT("0.1.0", "Simulate or heal a network partition in a demo cluster")},
    {"gr.put", -4, WRITE, ONE_KEY, 'o', DO_CALL(gr_put, gr_put),
        HOW("key context value [W n] [PW n] [DW n] [EX seconds|PX milliseconds|"
            "EXAT unix-time-seconds|PXAT unix-time-milliseconds] [TIMEOUT ms] [WITHMETA] "
            "[OVERWRITE] [HEADER header...]"),
        TEXT("0.1.0", "Write a value that replaces the values that a context covers")},
    {"gr.repair", -2, GR_REDIS_ADMIN, DO_RUN(gr_repair),
        HOW("(STATUS|RUN|SCRUB) [partition]"),
        TEXT("0.1.0", "Show repair status, or start a repair or scrub")},
    {"gr.ticket", 2, WRITE, ONE_KEY, 'w', DO_CALL(gr_ticket, gr_ticket),
        HOW("key"), TEXT("0.2.0", "Get an idempotency token for GR.INCR")},
    {"gr.tls", -2, LOADING, SUBS(gr_tls_subs), TEXT("0.2.0", "Manage the cluster CA")},
    {"gr.token", -1, ADMIN, DO_RUN(gr_token),
        HOW("[milliseconds]"), TEXT("0.2.0", "Create a join token for one node")},
    {"gr.where", 2, READ | LOADING, ONE_KEY, 'e', DO_RUN(gr_where),
        HOW("key"), TEXT("0.1.0", "Show the slot, partition and owners of a key")},
    {"hdel", -3, WRITE | FAST | HASH, ONE_KEY, 'u', DO_CALL(remove, integer),
        HOW("key field..."), TEXT("2.0.0", "Delete hash fields")},
    {"hello", -1, CONN | FAST | BARRIER | OPEN, DO_RUN(hello),
        HOW("[protover] [AUTH username password] [SETNAME clientname]"),
        TEXT("6.0.0", "Negotiate the protocol version and optionally authenticate")},
    {"hexists", 3, READ | FAST | HASH, ONE_KEY, 'e', DO_CALL(named, there),
        HOW("key field"), TEXT("2.0.0", "Check whether a hash field exists")},
    {"hget", 3, READ | FAST | HASH, ONE_KEY, 'r', DO_CALL(named, fields),
        HOW("key field"), TEXT("2.0.0", "Get the value of a hash field")},
    {"hgetall", 2, READ | HASH, ONE_KEY, 'r', DO_CALL(whole, whole),
        HOW("key"), TEXT("2.0.0", "Get all fields and values of a hash")},
    {"hincrby", 4, WRITE | FAST | HASH, ONE_KEY, 'w', DO_CALL(add, add),
        HOW("key field increment"), TEXT("2.0.0", "Increment a hash field by an integer")},
    {"hincrbyfloat", 4, WRITE | FAST | HASH, ONE_KEY, 'w', DO_CALL(add, add),
        HOW("key field increment"), TEXT("2.6.0", "Increment a hash field by a decimal number")},
    {"hkeys", 2, READ | HASH, ONE_KEY, 'r', DO_CALL(whole, whole),
        HOW("key"), TEXT("2.0.0", "Get all field names of a hash")},
    {"hlen", 2, READ | FAST | HASH, ONE_KEY, 'e', DO_CALL(get, count),
        HOW("key"), TEXT("2.0.0", "Get the number of fields in a hash")},
    {"hmget", -3, READ | FAST | HASH, ONE_KEY, 'r', DO_CALL(named, fields),
        HOW("key field..."), TEXT("2.0.0", "Get the values of several hash fields")},
    {"hmset", -4, WRITE | FAST | HASH, ONE_KEY, 'u', DO_CALL(insert, set),
        HOW("key (field value)..."), TEXT("2.0.0", "Set hash fields")},
    {"hrandfield", -2, READ | HASH, ONE_KEY, 'r', DO_CALL(any, any),
        HOW("key [count] [WITHVALUES]"), TEXT("6.2.0", "Get random fields of a hash")},
    {"hscan", -3, READ | HASH, ONE_KEY, 'r', DO_CALL(matching, matching),
        HOW("key cursor [MATCH pattern] [COUNT count]"),
        TEXT("2.8.0", "Get the matching fields and values of a hash in one page")},
    {"hset", -4, WRITE | FAST | HASH, ONE_KEY, 'u', DO_CALL(insert, integer),
        HOW("key (field value)..."), TEXT("2.0.0", "Set hash fields")},
    {"hsetnx", 4, WRITE | IF | FAST | HASH, ONE_KEY, 'u', DO_CALL(insert, integer),
        HOW("key field value"), TEXT("2.0.0", "Set a hash field if it does not exist")},
    {"hstrlen", 3, READ | FAST | HASH, ONE_KEY, 'e', DO_CALL(named, hstrlen),
        HOW("key field"), TEXT("3.2.0", "Get the length of the value of a hash field")},
    {"hvals", 2, READ | HASH, ONE_KEY, 'r', DO_CALL(whole, whole),
        HOW("key"), TEXT("2.0.0", "Get all values of a hash")},
    {"incr", 2, WRITE | FAST, ONE_KEY, 'w', DO_CALL(add, add),
        HOW("key"), TEXT("1.0.0", "Increment a counter by one; concurrent changes are merged")},
    {"incrby", 3, WRITE | FAST, ONE_KEY, 'w', DO_CALL(add, add),
        HOW("key increment"), TEXT("1.0.0", "Increment a counter by an integer")},
    {"incrbyfloat", 3, WRITE | FAST, ONE_KEY, 'w', DO_CALL(add, add),
        HOW("key increment"), TEXT("2.6.0", "Increment a counter by a decimal number")},
    {"info", -1, LOADING | RISK, DO_RUN(info),
        HOW("[section...]"),
        TEXT("1.0.0", "Get information and metrics about this node")},
    {"keys", 2, READ | BARRIER | KEYS | RISK, DO_CALLS(keys, scan, keys),
        HOW("pattern"), TEXT("1.0.0", "List all keys that match a pattern")},
    {"latency", -2, LOADING, SUBS(latency_subs), TEXT("2.8.13", "Report latency events")},
    {"memory", -2, LOADING, SUBS(memory_subs), TEXT("4.0.0", "Report the size of keys")},
    {"mget", -2, READ | FAST, ALL_KEYS, 'r', DO_CALLS(mget, mget, mget),
        HOW("key..."), TEXT("1.0.0", "Get the values of several keys, not atomically")},
    {"mset", -3, WRITE, .first = 1, .last = -1, .step = 2, 'o', DO_CALLS(mset, nothing, ok),
        HOW("(key value)..."), TEXT("1.0.1", "Set several keys, not atomically")},
    {"msetnx", -3, WRITE | ATOMIC | IF, .first = 1, .last = -1, .step = 2, 'o', DO_CALLS(msetnx, exists, msetnx),
        HOW("(key value)..."), TEXT("1.0.1", "Set several keys if none of them exists")},
    {"multi", 1, BATCH | FAST | LOADING | MULTI, DO_RUN(multi),
        TEXT("1.2.0", "Start a MULTI/EXEC block")},
    {"object", -2, LOADING, SUBS(object_subs),
        TEXT("2.2.3", "Inspect the value of a key")},
    {"persist", 2, WRITE | FAST | KEYS, ONE_KEY, 'u', DO_CALL(persist, integer),
        HOW("key"), TEXT("2.2.0", "Remove the TTL of a key")},
    {"pexpire", -3, WRITE | FAST | KEYS, ONE_KEY, 'u', DO_CALL(expire, integer),
        HOW("key milliseconds [NX|XX|GT|LT]"),
        TEXT("2.6.0", "Set the TTL of a key in milliseconds")},
    {"pexpireat", -3, WRITE | FAST | KEYS, ONE_KEY, 'u', DO_CALL(expire, integer),
        HOW("key unix-time-milliseconds [NX|XX|GT|LT]"),
        TEXT("2.6.0", "Set the expiry of a key as a Unix time in milliseconds")},
    {"pexpiretime", 2, READ | FAST | KEYS, ONE_KEY, 'r', DO_CALL(get, ttl),
        HOW("key"), TEXT("7.0.0", "Get the expiry of a key as a Unix time in milliseconds")},
    {"ping", -1, GR_REDIS_CONNECTION | FAST, DO_RUN(ping), HOW("[message]"),
        TEXT("1.0.0", "Check that the node responds")},
    {"psetex", 4, WRITE, ONE_KEY, 'o', DO_CALL(setex, set),
        HOW("key milliseconds value"),
        TEXT("2.6.0", "Set the value of a key with a TTL in milliseconds")},
    {"psubscribe", -2, PUBSUB | BARRIER, DO_RUN(subscribe),
        HOW("pattern..."), TEXT("2.0.0", "Subscribe to the channels that match patterns")},
    {"pttl", 2, READ | FAST | KEYS, ONE_KEY, 'r', DO_CALL(get, ttl),
        HOW("key"), TEXT("2.6.0", "Get the TTL of a key in milliseconds")},
    {"publish", 3, PUBSUB | BARRIER | FAST, DO_RUN(publish),
        HOW("channel message"), TEXT("2.0.0", "Send a message to the subscribers of a channel")},
    {"pubsub", -2, LOADING, SUBS(pubsub_subs), TEXT("2.8.0", "Inspect the subscriptions of this node")},
    {"punsubscribe", -1, PUBSUB | BARRIER | LOADING, DO_RUN(unsubscribe),
        HOW("[pattern...]"), TEXT("2.0.0", "Unsubscribe from patterns")},
    {"quit", -1, CONN | FAST | BATCH | OPEN, DO_RUN(quit), TEXT("1.0.0", "Close the connection")},
    {"randomkey", 1, READ | BARRIER | KEYS, DO_CALLS(randomkey, scan, randomkey),
        TEXT("1.0.0", "Get a random key")},
    {"readonly", 1, CONN | FAST, DO_RUN(readonly), TEXT("3.0.0", "Accept reads that are up to max_age stale")},
    {"readwrite", 1, CONN | FAST, DO_RUN(readwrite), TEXT("3.0.0", "Read at quorum R, whatever max_age is")},
    {"rename", 3, WRITE | ATOMIC | KEYS, KEYS_AT(1, 2), 'w', DO_CALLS(rename, copy, copy),
        HOW("key newkey"), TEXT("1.0.0", "Rename a key")},
    {"renamenx", 3, WRITE | ATOMIC | KEYS | IF | FAST, KEYS_AT(1, 2), 'w', DO_CALLS(rename, copy, copy),
        HOW("key newkey"), TEXT("1.0.0", "Rename a key if the new key does not exist")},
    {"reset", 1, CONN | FAST | BATCH | OPEN, DO_RUN(reset),
        TEXT("6.2.0", "Reset the connection to its initial state")},
    {"role", 1, ADMIN | FAST, DO_RUN(role), TEXT("2.8.12", "Get the role of this node")},
    {"sadd", -3, WRITE | FAST | SET, ONE_KEY, 'u', DO_CALL(insert, integer),
        HOW("key member..."), TEXT("1.0.0", "Add members to a set")},
    {"scan", -2, READ | BARRIER | KEYS, DO_CALLS(scan, scan, scan),
        HOW("cursor [MATCH pattern] [COUNT count] [TYPE type]"),
        TEXT("2.8.0", "Iterate over the keys of the database")},
    {"scard", 2, READ | FAST | SET, ONE_KEY, 'e', DO_CALL(get, count),
        HOW("key"), TEXT("1.0.0", "Get the number of members in a set")},
    {"script", -2, BARRIER, SUBS(script_subs),
        TEXT("2.6.0", "Manage the Lua script cache")},
    {"sdiff", -2, READ | SET, ALL_KEYS, 'r', DO_CALLS(sets, sets, sets),
        HOW("key..."),
        TEXT("1.0.0", "Get the members of the first set that are in no other given set")},
    {"sdiffstore", -3, WRITE | ATOMIC | SET, ALL_KEYS, 'w', DO_CALLS(store, sets, sets),
        HOW("destination key..."), TEXT("1.0.0", "Store the difference of sets in a key")},
    {"select", 2, CONN | FAST | BARRIER, DO_RUN(select),
        HOW("index"),
        TEXT("1.0.0", "Select a database")},
    {"set", -3, WRITE, ONE_KEY, 'w', DO_CALL(set, set),
        HOW("key value [NX|XX] [GET] [EX seconds|PX milliseconds|EXAT unix-time-seconds|"
            "PXAT unix-time-milliseconds|KEEPTTL]"),
        TEXT("1.0.0", "Set the value of a key")},
    {"setex", 4, WRITE, ONE_KEY, 'o', DO_CALL(setex, set),
        HOW("key seconds value"), TEXT("2.0.0", "Set the value of a key with a TTL in seconds")},
    {"setnx", 3, WRITE | FAST | IF, ONE_KEY, 'o', DO_CALL(setnx, setnx),
        HOW("key value"), TEXT("1.0.0", "Set the value of a key if the key does not exist")},
    {"setrange", 4, WRITE, ONE_KEY, 'u', DO_CALL(setrange, integer),
        HOW("key offset value"), TEXT("2.2.0", "Overwrite part of the value of a key")},
    {"sinter", -2, READ | SET, ALL_KEYS, 'r', DO_CALLS(sets, sets, sets),
        HOW("key..."), TEXT("1.0.0", "Get the intersection of sets")},
    {"sintercard", -3, READ | SET, COUNTED_KEYS(1), 'r', DO_CALLS(sintercard, sets, sets),
        HOW("numkeys key... [LIMIT limit]"),
        TEXT("7.0.0", "Get the size of the intersection of sets")},
    {"sinterstore", -3, WRITE | ATOMIC | SET, ALL_KEYS, 'w', DO_CALLS(store, sets, sets),
        HOW("destination key..."), TEXT("1.0.0", "Store the intersection of sets in a key")},
    {"sismember", 3, READ | FAST | SET, ONE_KEY, 'e', DO_CALL(named, there),
        HOW("key member"), TEXT("1.0.0", "Check whether a value is a member of a set")},
    {"slowlog", -2, LOADING, SUBS(slowlog_subs), TEXT("2.2.12", "Read the log of slow commands")},
    {"smembers", 2, READ | SET, ONE_KEY, 'r', DO_CALL(whole, whole),
        HOW("key"), TEXT("1.0.0", "Get all members of a set")},
    {"smismember", -3, READ | FAST | SET, ONE_KEY, 'r', DO_CALL(named, there),
        HOW("key member..."), TEXT("6.2.0", "Check which of several values are members of a set")},
    {"smove", 4, WRITE | ATOMIC | FAST | SET, KEYS_AT(1, 2), 'w', DO_CALLS(smove, smove, smove),
        HOW("source destination member"), TEXT("1.0.0", "Move a member from one set to another")},
    {"spop", -2, WRITE | FAST | SET | TAKES, ONE_KEY, 'w', DO_CALL(spop, spop),
        HOW("key [count]"),
        TEXT("1.0.0", "Remove and return random members of a set")},
    {"spublish", 3, PUBSUB | BARRIER | FAST, DO_RUN(spublish),
        HOW("shardchannel message"), TEXT("7.0.0", "Send a message to the subscribers of a shard channel")},
    {"srandmember", -2, READ | SET, ONE_KEY, 'r', DO_CALL(any, any),
        HOW("key [count]"), TEXT("1.0.0", "Get random members of a set")},
    {"srem", -3, WRITE | FAST | SET, ONE_KEY, 'u', DO_CALL(remove, integer),
        HOW("key member..."), TEXT("1.0.0", "Remove members from a set")},
    {"sscan", -3, READ | SET, ONE_KEY, 'r', DO_CALL(matching, matching),
        HOW("key cursor [MATCH pattern] [COUNT count]"),
        TEXT("2.8.0", "Get the matching members of a set in one page")},
    {"ssubscribe", -2, PUBSUB | BARRIER, DO_RUN(subscribe),
        HOW("shardchannel..."), TEXT("7.0.0", "Subscribe to shard channels")},
    {"strlen", 2, READ | FAST, ONE_KEY, 'e', DO_CALL(get, strlen),
        HOW("key"), TEXT("2.2.0", "Get the length of the value of a key")},
    {"subscribe", -2, PUBSUB | BARRIER, DO_RUN(subscribe),
        HOW("channel..."), TEXT("2.0.0", "Subscribe to channels")},
    {"substr", 4, READ, ONE_KEY, 'r', DO_CALL(getrange, getrange),
        HOW("key start end"), TEXT("1.0.0", "Get a substring of the value of a key")},
    {"sunion", -2, READ | SET, ALL_KEYS, 'r', DO_CALLS(sets, sets, sets),
        HOW("key..."), TEXT("1.0.0", "Get the union of sets")},
    {"sunionstore", -3, WRITE | ATOMIC | SET, ALL_KEYS, 'w', DO_CALLS(store, sets, sets),
        HOW("destination key..."), TEXT("1.0.0", "Store the union of sets in a key")},
    {"sunsubscribe", -1, PUBSUB | BARRIER | LOADING, DO_RUN(unsubscribe),
        HOW("[shardchannel...]"), TEXT("7.0.0", "Unsubscribe from shard channels")},
    {"time", 1, LOADING | FAST, DO_RUN(time),
        TEXT("2.6.0", "Get the cluster time as Unix seconds and microseconds")},
    {"touch", -2, READ | FAST | KEYS, ALL_KEYS, 'e', DO_CALLS(exists, exists, sum),
        HOW("key..."), TEXT("3.2.1", "Count how many of the given keys exist")},
    {"ttl", 2, READ | FAST | KEYS, ONE_KEY, 'r', DO_CALL(get, ttl),
        HOW("key"), TEXT("1.0.0", "Get the TTL of a key in seconds")},
    {"type", 2, READ | FAST | KEYS, ONE_KEY, 'e', DO_CALL(get, type),
        HOW("key"), TEXT("1.0.0", "Get the type of a key: string, hash, set or none")},
    {"unlink", -2, WRITE | FAST | KEYS, ALL_KEYS, 'd', DO_CALLS(del, sum, sum),
        HOW("key..."), TEXT("4.0.0", "Delete keys")},
    {"unsubscribe", -1, PUBSUB | BARRIER | LOADING, DO_RUN(unsubscribe),
        HOW("[channel...]"), TEXT("2.0.0", "Unsubscribe from channels")},
    {"unwatch", 1, BARRIER | FAST | LOADING | MULTI, DO_RUN(unwatch),
        TEXT("2.2.0", "Stop watching all keys")},
    {"wait", 3, BARRIER | GR_REDIS_BLOCKS | GR_REDIS_CONNECTION, .prepare = gr_redis_prepare_wait, DO_RUN(wait),
        HOW("numreplicas timeout"),
        TEXT("3.0.0", "Wait for replicas to acknowledge this connection's writes")},
    {"waitaof", 4, BARRIER | GR_REDIS_BLOCKS | GR_REDIS_CONNECTION, .prepare = gr_redis_prepare_waitaof,
        DO_RUN(waitaof),
        HOW("numlocal numreplicas timeout"),
        TEXT("7.2.0", "Wait for replicas to sync this connection's writes to disk")},
    {"watch", -2, BATCH | FAST | IF | MULTI, ALL_KEYS, 'e', DO_CALLS(watch, watch, ok),
        HOW("key..."),
        TEXT("2.2.0", "Abort the next EXEC if it finds that these keys have changed")},
};
// clang-format on

_Static_assert(GR_COUNT(gr_redis_table) <= GR_REDIS_TABLE_MAX, "each command has statistics");
const uint32_t gr_redis_table_count = GR_COUNT(gr_redis_table);

enum { NAME_BYTES_MAX = 16 };

const struct gr_redis_spec *gr_redis_find(struct gr_bytes name)
{
    char word[NAME_BYTES_MAX + 1] = {0};
    if (name.size > NAME_BYTES_MAX)
        return NULL;
    for (size_t i = 0; i < name.size; i++) {
        char byte = (char)name.data[i];
        word[i] = byte >= 'A' && byte <= 'Z' ? (char)(byte + ('a' - 'A')) : byte;
    }
    uint32_t low = 0, high = gr_redis_table_count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        const char *other = gr_redis_table[middle].name;
        int order = word[0] != other[0] ? word[0] - other[0] : strcmp(word, other);
        if (order == 0) // a name with a zero byte in it is longer than what strcmp saw
            return strlen(word) == name.size ? &gr_redis_table[middle] : NULL;
        if (order < 0)
            high = middle;
        else
            low = middle + 1;
    }
    return NULL;
}

const struct gr_redis_spec *gr_redis_find_sub(
    const struct gr_redis_spec *spec, struct gr_bytes name)
{
    for (uint32_t i = 0; i < spec->sub_count; i++) {
        if (gr_redis_is(name, strchr(spec->sub[i].name, '|') + 1))
            return &spec->sub[i];
    }
    return NULL;
}

const struct gr_redis_spec *gr_redis_find_full(struct gr_bytes name)
{
    const uint8_t *bar = name.size == 0 ? NULL : memchr(name.data, '|', name.size);
    if (bar == NULL)
        return gr_redis_find(name);
    size_t before = (size_t)(bar - name.data);
    const struct gr_redis_spec *spec = gr_redis_find(gr_bytes(name.data, before));
    return spec == NULL ? NULL : gr_redis_find_sub(spec, gr_bytes(bar + 1, name.size - before - 1));
}
