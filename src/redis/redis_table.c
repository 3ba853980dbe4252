// The Redis face: the table of commands.
//
// One line for each command that is offered: how many words, what it does to which keys, and the
// functions that carry it out. COMMAND shows this table to clients; redis_refuse.c has the commands
// of Redis that are not offered, and why.
//
// Source: redis.io/commands.
//
//   redis_table-1  The table is sorted by name: it is searched by halves (asserted by its test).
//   redis_table-2  A line has `prepare` and `take`, or `run`; what may have more than one call has
//       `close`.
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
#define TAKES (GR_REDIS_TAKES)
#define CONN (GR_REDIS_CONNECTION | GR_REDIS_LOADING)
#define ADMIN (GR_REDIS_ADMIN | GR_REDIS_LOADING)
#define LOADING (GR_REDIS_LOADING)
#define OPEN (GR_REDIS_OPEN)
#define MULTI (GR_REDIS_TRANSACTION)
#define RISK (GR_REDIS_DANGEROUS)
#define WHOLE (GR_REDIS_WHOLE)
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
        HOW("[category]"), TEXT("6.0.0", "The categories, or the commands of one")},
    {"acl|deluser", -3, GR_REDIS_ADMIN | BARRIER, DO_RUN(acl_deluser),
        HOW("username..."), TEXT("6.0.0", "Delete users, and end their connections")},
    {"acl|dryrun", -4, ADMIN, DO_RUN(acl_dryrun),
        HOW("username command [arg...]"), TEXT("7.0.0", "Whether a user may run a command")},
    {"acl|genpass", -2, LOADING, DO_RUN(acl_genpass),
        HOW("[bits]"), TEXT("6.0.0", "A random password")},
    {"acl|getuser", 3, ADMIN, DO_RUN(acl_getuser),
        HOW("username"), TEXT("6.0.0", "The rules of a user")},
    {"acl|list", 2, ADMIN, DO_RUN(acl_list), TEXT("6.0.0", "All users and their rules")},
    {"acl|log", -2, ADMIN, DO_RUN(acl_log),
        HOW("[count|RESET]"), TEXT("6.0.0", "What was denied lately")},
    {"acl|setuser", -3, GR_REDIS_ADMIN | BARRIER, .prepare = gr_redis_prepare_acl_setuser,
        DO_RUN(acl_setuser), HOW("username [rule...]"), TEXT("6.0.0", "Make or change a user")},
    {"acl|users", 2, ADMIN, DO_RUN(acl_list), TEXT("6.0.0", "The names of all users")},
    {"acl|whoami", 2, LOADING, DO_RUN(acl_whoami), TEXT("6.0.0", "The connection's user")},
};

static const struct gr_redis_spec client_subs[] = {
    {"client|getname", 2, CONN, DO_RUN(client_getname), TEXT("2.6.9", "The connection's name")},
    {"client|id", 2, CONN, DO_RUN(client_id), TEXT("5.0.0", "The connection's number")},
    {"client|info", 2, CONN, DO_RUN(client_info), TEXT("6.2.0", "What is known of the connection")},
    {"client|list", -2, CONN | GR_REDIS_ADMIN | BARRIER, DO_RUN(client_list),
        HOW("[TYPE type|ID id...]"), TEXT("2.4.0", "What is known of all connections")},
    {"client|reply", 3, CONN, DO_RUN(client_reply),
        HOW("(ON|OFF|SKIP)"),
        TEXT("3.2.0", "Whether commands are answered")},
    {"client|setinfo", 4, CONN, DO_RUN(client_setinfo),
        HOW("(LIB-NAME name|LIB-VER version)"),
        TEXT("7.2.0", "Name the client's library and its version")},
    {"client|setname", 3, CONN, DO_RUN(client_setname),
        HOW("name"),
        TEXT("2.6.9", "Name the connection")},
};

static const struct gr_redis_spec command_subs[] = {
    {"command|count", 2, CONN, DO_RUN(command_count), TEXT("2.8.13", "How many commands there are")},
    {"command|docs", -2, CONN, DO_RUN(command_docs),
        HOW("[command...]"),
        TEXT("7.0.0", "What commands do")},
    {"command|getkeys", -4, CONN, DO_RUN(command_getkeys),
        HOW("command [arg...]"),
        TEXT("2.8.13", "The keys in a command")},
    {"command|info", -2, CONN, DO_RUN(command_info),
        HOW("[command...]"),
        TEXT("2.8.13", "Arity, flags and key places")},
    {"command|list", -2, CONN, DO_RUN(command_list),
        HOW("[FILTERBY PATTERN pattern]"),
        TEXT("7.0.0", "Names of commands")},
};

static const struct gr_redis_spec config_subs[] = {
    {"config|get", -3, ADMIN, DO_RUN(config_get),
        HOW("pattern..."),
        TEXT("2.0.0", "Settings and their values")},
};

static const struct gr_redis_spec gr_cluster_subs[] = {
    {"gr.cluster|cancel", 2, ADMIN, DO_RUN(gr_cluster_cancel), TEXT("0.2.0", "Forget what is staged")},
    {"gr.cluster|commit", -2, ADMIN, DO_RUN(gr_cluster_commit),
        HOW("[plan]"), TEXT("0.2.0", "Make what is staged the next ring")},
    {"gr.cluster|history", 2, ADMIN, DO_RUN(gr_cluster_history), TEXT("0.2.0", "How the ring came about")},
    {"gr.cluster|plan", 2, ADMIN, DO_RUN(gr_cluster_plan),
        TEXT("0.2.0", "What would become of what is staged")},
    {"gr.cluster|set", 4, ADMIN, DO_RUN(gr_cluster_set),
        HOW("name value"), TEXT("0.2.0", "Change what the whole cluster goes by")},
    {"gr.cluster|settings", 2, ADMIN, DO_RUN(gr_cluster_settings),
        TEXT("0.2.0", "What the whole cluster goes by, and who has set it")},
    {"gr.cluster|show", 2, ADMIN, DO_RUN(gr_cluster_show), TEXT("0.2.0", "Members and what they own")},
    {"gr.cluster|stage", -4, ADMIN, DO_RUN(gr_cluster_stage),
        HOW("(JOIN|LEAVE|REMOVE|WEIGHT|MOVE) name [weight|site] [rack]"),
        TEXT("0.2.0", "Stage one change more of the members")},
    {"gr.cluster|transfers", 2, GR_REDIS_ADMIN, DO_RUN(gr_cluster_transfers),
        TEXT("0.2.0", "What this node has yet to take over, and to hand over")},
};

static const struct gr_redis_spec gr_tls_subs[] = {
    {"gr.tls|ca", 2, ADMIN, DO_RUN(gr_tls), TEXT("0.2.0", "The certificates that clients are to trust")},
    {"gr.tls|retire", 2, GR_REDIS_ADMIN, DO_RUN(gr_tls), TEXT("0.2.0", "Trust the former CA no longer")},
    {"gr.tls|rotate", 2, GR_REDIS_ADMIN, DO_RUN(gr_tls), TEXT("0.2.0", "Make a new CA")},
};

static const struct gr_redis_spec object_subs[] = {
    {"object|encoding", 3, READ | KEYS, KEYS_AT(2, 2), 'e', DO_CALL(object, object),
        HOW("key"), TEXT("2.2.3", "Redis' name for such a value")},
    {"object|refcount", 3, READ | KEYS, KEYS_AT(2, 2), 'e', DO_CALL(object, object),
        HOW("key"), TEXT("2.2.3", "1: no value is shared")},
};

static const struct gr_redis_spec script_subs[] = {
    {"script|exists", -3, SCRIPT, DO_RUN(script_exists),
        HOW("sha1..."), TEXT("2.6.0", "Which scripts this node knows")},
    {"script|flush", -2, SCRIPT, DO_RUN(script_flush),
        HOW("[ASYNC|SYNC]"), TEXT("2.6.0", "Let this node forget all scripts")},
    {"script|load", 3, SCRIPT | IF, DO_RUN(script_load),
        HOW("script"), TEXT("2.6.0", "Tell this node a script")},
};

const struct gr_redis_spec gr_redis_table[] = {
    {"acl", -2, LOADING, SUBS(acl_subs), TEXT("6.0.0", "About users")},
    {"append", 3, WRITE | FAST, ONE_KEY, 'u', DO_CALL(append, integer),
        HOW("key value"), TEXT("2.0.0", "Append to the value of a key")},
    {"auth", -2, CONN | FAST | BARRIER | OPEN, DO_RUN(auth),
        HOW("[username] password"),
        TEXT("1.0.0", "Say who you are")},
    {"client", -2, LOADING, SUBS(client_subs), TEXT("2.4.0", "About connections")},
    {"command", -1, CONN, DO_RUN(command), SUBS(command_subs), TEXT("2.8.13", "About commands")},
    {"config", -2, LOADING, SUBS(config_subs), TEXT("2.0.0", "About settings")},
    {"dbsize", 1, READ | FAST | BARRIER | KEYS, DO_CALLS(dbsize, dbsize, dbsize),
        TEXT("1.0.0", "How many keys the database has")},
    {"decr", 2, WRITE | FAST, ONE_KEY, 'w', DO_CALL(add, add),
        HOW("key"), TEXT("1.0.0", "Subtract one; what is counted apart adds up")},
    {"decrby", 3, WRITE | FAST, ONE_KEY, 'w', DO_CALL(add, add),
        HOW("key decrement"), TEXT("1.0.0", "Subtract an integer")},
    {"del", -2, WRITE | KEYS, ALL_KEYS, 'd', DO_CALLS(del, sum, sum),
        HOW("key..."),
        TEXT("1.0.0", "Delete keys")},
    {"discard", 1, BATCH | FAST | LOADING | MULTI, DO_RUN(discard),
        TEXT("2.0.0", "Forget what is queued")},
    {"echo", 2, CONN | FAST, DO_RUN(echo), HOW("message"), TEXT("1.0.0", "Say the same")},
    {"eval", -3, SCRIPT | IF, COUNTED_KEYS(2), 'w', .prepare = gr_redis_prepare_eval, DO_RUN(eval),
        HOW("script numkeys [key...] [arg...]"), TEXT("2.6.0", "Run a Lua script")},
    {"eval_ro", -3, SCRIPT | IF, COUNTED_KEYS(2), 'r', .prepare = gr_redis_prepare_eval, DO_RUN(eval),
        HOW("script numkeys [key...] [arg...]"), TEXT("7.0.0", "Run a script that only reads")},
    {"evalsha", -3, SCRIPT | IF, COUNTED_KEYS(2), 'w', .prepare = gr_redis_prepare_eval, DO_RUN(eval),
        HOW("sha1 numkeys [key...] [arg...]"), TEXT("2.6.0", "Run a script that this node knows")},
    {"evalsha_ro", -3, SCRIPT | IF, COUNTED_KEYS(2), 'r', .prepare = gr_redis_prepare_eval, DO_RUN(eval),
        HOW("sha1 numkeys [key...] [arg...]"),
        TEXT("7.0.0", "Run a known script that only reads")},
    {"exec", 1, BATCH | MULTI, DO_CALLS(exec, exec, exec), DO_RUN(exec),
        TEXT("1.2.0", "Run what is queued, one after the other")},
    {"exists", -2, READ | FAST | KEYS, ALL_KEYS, 'e', DO_CALLS(exists, exists, sum),
        HOW("key..."), TEXT("1.0.0", "How many of the keys there are")},
    {"expire", -3, WRITE | FAST | KEYS, ONE_KEY, 'u', DO_CALL(expire, integer),
        HOW("key seconds [NX|XX|GT|LT]"), TEXT("1.0.0", "Let a key expire in some seconds")},
    {"expireat", -3, WRITE | FAST | KEYS, ONE_KEY, 'u', DO_CALL(expire, integer),
        HOW("key unix-time-seconds [NX|XX|GT|LT]"),
        TEXT("1.2.0", "Let a key expire at a time in seconds")},
    {"expiretime", 2, READ | FAST | KEYS, ONE_KEY, 'r', DO_CALL(get, ttl),
        HOW("key"), TEXT("7.0.0", "When a key expires, in seconds")},
    {"flushall", -1, WRITE | BARRIER | KEYS | RISK | WHOLE, DO_CALLS(flush, flush, flush),
        HOW("[ASYNC|SYNC]"), TEXT("1.0.0", "Delete all keys of all databases")},
    {"flushdb", -1, WRITE | BARRIER | KEYS | RISK | WHOLE, DO_CALLS(flush, flush, flush),
        HOW("[ASYNC|SYNC]"), TEXT("1.0.0", "Delete all keys of the database")},
    {"get", 2, READ | FAST, ONE_KEY, 'r', DO_CALL(get, get),
        HOW("key"),
        TEXT("1.0.0", "The value of a key")},
    {"getdel", 2, WRITE | FAST | TAKES, ONE_KEY, 'd', DO_CALL(getdel, getex),
        HOW("key"), TEXT("6.2.0", "The value of a key, which is deleted")},
    {"getex", -2, WRITE | FAST | TAKES, ONE_KEY, 'w', DO_CALL(getex, getex),
        HOW("key [EX seconds|PX milliseconds|EXAT unix-time-seconds|"
            "PXAT unix-time-milliseconds|PERSIST]"),
        TEXT("6.2.0", "The value of a key, and when it shall expire")},
    {"getrange", 4, READ, ONE_KEY, 'r', DO_CALL(getrange, getrange),
        HOW("key start end"), TEXT("2.4.0", "A part of the value")},
    {"getset", 3, WRITE | FAST | TAKES, ONE_KEY, 'w', DO_CALL(setnx, set),
        HOW("key value"), TEXT("1.0.0", "Set a key, and show what it was")},
    {"gr.audit", -1, ADMIN, DO_RUN(gr_audit),
        HOW("[count]"), TEXT("0.2.0", "The last logins and changes at this node")},
    {"gr.cluster", -2, LOADING, SUBS(gr_cluster_subs), TEXT("0.2.0", "About members and the ring")},
    {"gr.del", -3, WRITE, ONE_KEY, 'd', DO_CALL(gr_del, gr_put),
        HOW("key context [W n] [PW n] [DW n] [TIMEOUT ms] [WITHMETA]"),
        TEXT("0.1.0", "Delete what a context has seen")},
    {"gr.explain", -2, READ, ONE_KEY, 'r', DO_CALL(gr_explain, gr_explain),
        HOW("key [TIMEOUT ms]"), TEXT("0.1.0", "What each replica holds of a key")},
    {"gr.get", -2, READ, ONE_KEY, 'r', DO_CALL(gr_get, gr_get),
        HOW("key [R n] [PR n] [TIMEOUT ms] [WITHMETA]"),
        TEXT("0.1.0", "All values and their context")},
    {"gr.hints", 1, READ | WHOLE, DO_RUN(gr_hints),
        TEXT("0.2.0", "What this node keeps for others until they are back")},
    {"gr.incr", -2, WRITE, ONE_KEY, 'w', DO_CALL(gr_incr, add),
        HOW("key [BY increment] [ID ticket] [W n] [PW n] [DW n] [TIMEOUT ms]"),
        TEXT("0.2.0", "Add an integer; with a ticket once, however often it is sent")},
    {"gr.link", -2, ADMIN, DO_RUN(gr_link),
        HOW("(CUT node...|HEAL)"),
        TEXT("0.1.0", "Cut this node of a demo off from others, or no longer")},
    {"gr.put", -4, WRITE, ONE_KEY, 'o', DO_CALL(gr_put, gr_put),
        HOW("key context value [W n] [PW n] [DW n] [EX seconds|PX milliseconds|"
            "EXAT unix-time-seconds|PXAT unix-time-milliseconds] [TIMEOUT ms] [WITHMETA]"),
        TEXT("0.1.0", "Replace what a context has seen")},
    {"gr.repair", -2, GR_REDIS_ADMIN, DO_RUN(gr_repair),
        HOW("(STATUS|RUN|SCRUB) [partition]"),
        TEXT("0.2.0", "How self-repair is, or begin it now")},
    {"gr.ticket", 2, WRITE, ONE_KEY, 'w', DO_CALL(gr_ticket, gr_ticket),
        HOW("key"), TEXT("0.2.0", "A ticket, with which an increment counts once")},
    {"gr.tls", -2, LOADING, SUBS(gr_tls_subs), TEXT("0.2.0", "About the cluster's own CA")},
    {"gr.token", -1, ADMIN, DO_RUN(gr_token),
        HOW("[milliseconds]"), TEXT("0.2.0", "A token that lets one node in")},
    {"gr.where", 2, READ | LOADING, ONE_KEY, 'e', DO_RUN(gr_where),
        HOW("key"), TEXT("0.1.0", "Slot, partition and nodes of a key")},
    {"hdel", -3, WRITE | FAST | HASH, ONE_KEY, 'u', DO_CALL(remove, integer),
        HOW("key field..."), TEXT("2.0.0", "Delete fields")},
    {"hello", -1, CONN | FAST | BARRIER | OPEN, DO_RUN(hello),
        HOW("[protover] [AUTH username password] [SETNAME clientname]"),
        TEXT("6.0.0", "Choose the protocol")},
    {"hexists", 3, READ | FAST | HASH, ONE_KEY, 'e', DO_CALL(named, there),
        HOW("key field"), TEXT("2.0.0", "Whether a field is there")},
    {"hget", 3, READ | FAST | HASH, ONE_KEY, 'r', DO_CALL(named, fields),
        HOW("key field"), TEXT("2.0.0", "The value of a field")},
    {"hgetall", 2, READ | HASH, ONE_KEY, 'r', DO_CALL(whole, whole),
        HOW("key"), TEXT("2.0.0", "All fields and their values")},
    {"hincrby", 4, WRITE | FAST | HASH, ONE_KEY, 'w', DO_CALL(add, add),
        HOW("key field increment"), TEXT("2.0.0", "Add an integer to a field")},
    {"hincrbyfloat", 4, WRITE | FAST | HASH, ONE_KEY, 'w', DO_CALL(add, add),
        HOW("key field increment"), TEXT("2.6.0", "Add a number to a field")},
    {"hkeys", 2, READ | HASH, ONE_KEY, 'r', DO_CALL(whole, whole),
        HOW("key"), TEXT("2.0.0", "All fields of a hash")},
    {"hlen", 2, READ | FAST | HASH, ONE_KEY, 'e', DO_CALL(get, count),
        HOW("key"), TEXT("2.0.0", "How many fields a hash has")},
    {"hmget", -3, READ | FAST | HASH, ONE_KEY, 'r', DO_CALL(named, fields),
        HOW("key field..."), TEXT("2.0.0", "The values of fields")},
    {"hmset", -4, WRITE | FAST | HASH, ONE_KEY, 'u', DO_CALL(insert, set),
        HOW("key (field value)..."), TEXT("2.0.0", "Set fields of a hash")},
    {"hrandfield", -2, READ | HASH, ONE_KEY, 'r', DO_CALL(any, any),
        HOW("key [count] [WITHVALUES]"), TEXT("6.2.0", "Any fields of a hash")},
    {"hscan", -3, READ | HASH, ONE_KEY, 'r', DO_CALL(matching, matching),
        HOW("key cursor [MATCH pattern] [COUNT count]"),
        TEXT("2.8.0", "Fields and their values, in one page")},
    {"hset", -4, WRITE | FAST | HASH, ONE_KEY, 'u', DO_CALL(insert, integer),
        HOW("key (field value)..."), TEXT("2.0.0", "Set fields of a hash")},
    {"hsetnx", 4, WRITE | IF | FAST | HASH, ONE_KEY, 'u', DO_CALL(insert, integer),
        HOW("key field value"), TEXT("2.0.0", "Set a field that is not there")},
    {"hstrlen", 3, READ | FAST | HASH, ONE_KEY, 'e', DO_CALL(named, hstrlen),
        HOW("key field"), TEXT("3.2.0", "How many bytes a field's value has")},
    {"hvals", 2, READ | HASH, ONE_KEY, 'r', DO_CALL(whole, whole),
        HOW("key"), TEXT("2.0.0", "All values of a hash")},
    {"incr", 2, WRITE | FAST, ONE_KEY, 'w', DO_CALL(add, add),
        HOW("key"), TEXT("1.0.0", "Add one; what is counted apart adds up")},
    {"incrby", 3, WRITE | FAST, ONE_KEY, 'w', DO_CALL(add, add),
        HOW("key increment"), TEXT("1.0.0", "Add an integer")},
    {"incrbyfloat", 3, WRITE | FAST, ONE_KEY, 'w', DO_CALL(add, add),
        HOW("key increment"), TEXT("2.6.0", "Add a number")},
    {"info", -1, LOADING | RISK, DO_RUN(info),
        HOW("[section...]"),
        TEXT("1.0.0", "What is known of the server")},
    {"keys", 2, READ | BARRIER | KEYS | RISK, DO_CALLS(keys, scan, keys),
        HOW("pattern"), TEXT("1.0.0", "All keys that match")},
    {"mget", -2, READ | FAST, ALL_KEYS, 'r', DO_CALLS(mget, mget, mget),
        HOW("key..."), TEXT("1.0.0", "The values of keys, each read by itself")},
    {"mset", -3, WRITE, .first = 1, .last = -1, .step = 2, 'o', DO_CALLS(mset, nothing, ok),
        HOW("(key value)..."), TEXT("1.0.1", "Set keys, each by itself")},
    {"msetnx", -3, WRITE | BARRIER | IF, .first = 1, .last = -1, .step = 2, 'o', DO_CALLS(msetnx, exists, msetnx),
        HOW("(key value)..."), TEXT("1.0.1", "Set keys if none of them is there")},
    {"multi", 1, BATCH | FAST | LOADING | MULTI, DO_RUN(multi),
        TEXT("1.2.0", "Queue the commands that follow")},
    {"object", -2, LOADING, SUBS(object_subs),
        TEXT("2.2.3", "About values")},
    {"persist", 2, WRITE | FAST | KEYS, ONE_KEY, 'u', DO_CALL(persist, integer),
        HOW("key"), TEXT("2.2.0", "Let a key not expire")},
    {"pexpire", -3, WRITE | FAST | KEYS, ONE_KEY, 'u', DO_CALL(expire, integer),
        HOW("key milliseconds [NX|XX|GT|LT]"),
        TEXT("2.6.0", "Let a key expire in some milliseconds")},
    {"pexpireat", -3, WRITE | FAST | KEYS, ONE_KEY, 'u', DO_CALL(expire, integer),
        HOW("key unix-time-milliseconds [NX|XX|GT|LT]"),
        TEXT("2.6.0", "Let a key expire at a time in milliseconds")},
    {"pexpiretime", 2, READ | FAST | KEYS, ONE_KEY, 'r', DO_CALL(get, ttl),
        HOW("key"), TEXT("7.0.0", "When a key expires, in milliseconds")},
    {"ping", -1, GR_REDIS_CONNECTION | FAST, DO_RUN(ping), HOW("[message]"), TEXT("1.0.0", "Answer")},
    {"psetex", 4, WRITE, ONE_KEY, 'o', DO_CALL(setex, set),
        HOW("key milliseconds value"),
        TEXT("2.6.0", "Set a key that expires in some milliseconds")},
    {"pttl", 2, READ | FAST | KEYS, ONE_KEY, 'r', DO_CALL(get, ttl),
        HOW("key"), TEXT("2.6.0", "In how many milliseconds a key expires")},
    {"quit", -1, CONN | FAST | BATCH | OPEN, DO_RUN(quit), TEXT("1.0.0", "Close the connection")},
    {"randomkey", 1, READ | BARRIER | KEYS, DO_CALLS(randomkey, scan, randomkey),
        TEXT("1.0.0", "Any key")},
    {"readonly", 1, CONN | FAST, DO_RUN(ok), TEXT("3.0.0", "Accepted: any node serves reads")},
    {"readwrite", 1, CONN | FAST, DO_RUN(ok), TEXT("3.0.0", "Accepted: any node serves writes")},
    {"rename", 3, WRITE | BARRIER | KEYS, KEYS_AT(1, 2), 'w', DO_CALLS(rename, rename, rename),
        HOW("key newkey"), TEXT("1.0.0", "Copy a key, then delete it")},
    {"renamenx", 3, WRITE | BARRIER | KEYS | IF | FAST, KEYS_AT(1, 2), 'w', DO_CALLS(rename, rename, rename),
        HOW("key newkey"), TEXT("1.0.0", "Rename a key to one that is not there")},
    {"reset", 1, CONN | FAST | BATCH | OPEN, DO_RUN(reset), TEXT("6.2.0", "As if just connected")},
    {"sadd", -3, WRITE | FAST | SET, ONE_KEY, 'u', DO_CALL(insert, integer),
        HOW("key member..."), TEXT("1.0.0", "Add members to a set")},
    {"scan", -2, READ | BARRIER | KEYS, DO_CALLS(scan, scan, scan),
        HOW("cursor [MATCH pattern] [COUNT count] [TYPE type]"),
        TEXT("2.8.0", "A page of the keys")},
    {"scard", 2, READ | FAST | SET, ONE_KEY, 'e', DO_CALL(get, count),
        HOW("key"), TEXT("1.0.0", "How many members a set has")},
    {"script", -2, BARRIER, SUBS(script_subs),
        TEXT("2.6.0", "About scripts")},
    {"sdiff", -2, READ | SET, ALL_KEYS, 'r', DO_CALLS(sets, sets, sets),
        HOW("key..."), TEXT("1.0.0", "The members that only the first set has")},
    {"select", 2, CONN | FAST | BARRIER, DO_RUN(select),
        HOW("index"),
        TEXT("1.0.0", "Choose a database")},
    {"set", -3, WRITE, ONE_KEY, 'w', DO_CALL(set, set),
        HOW("key value [NX|XX] [GET] [EX seconds|PX milliseconds|EXAT unix-time-seconds|"
            "PXAT unix-time-milliseconds|KEEPTTL]"),
        TEXT("1.0.0", "Set the value of a key")},
    {"setex", 4, WRITE, ONE_KEY, 'o', DO_CALL(setex, set),
        HOW("key seconds value"), TEXT("2.0.0", "Set a key that expires in some seconds")},
    {"setnx", 3, WRITE | FAST | IF, ONE_KEY, 'o', DO_CALL(setnx, setnx),
        HOW("key value"), TEXT("1.0.0", "Set a key that is not there")},
    {"setrange", 4, WRITE, ONE_KEY, 'u', DO_CALL(setrange, integer),
        HOW("key offset value"), TEXT("2.2.0", "Replace a part of the value")},
    {"sinter", -2, READ | SET, ALL_KEYS, 'r', DO_CALLS(sets, sets, sets),
        HOW("key..."), TEXT("1.0.0", "The members that all sets have")},
    {"sintercard", -3, READ | SET, COUNTED_KEYS(1), 'r', DO_CALLS(sintercard, sets, sets),
        HOW("numkeys key... [LIMIT limit]"), TEXT("7.0.0", "How many members all sets have")},
    {"sismember", 3, READ | FAST | SET, ONE_KEY, 'e', DO_CALL(named, there),
        HOW("key member"), TEXT("1.0.0", "Whether it is a member")},
    {"smembers", 2, READ | SET, ONE_KEY, 'r', DO_CALL(whole, whole),
        HOW("key"), TEXT("1.0.0", "All members of a set")},
    {"smismember", -3, READ | FAST | SET, ONE_KEY, 'r', DO_CALL(named, there),
        HOW("key member..."), TEXT("6.2.0", "Which of these are members")},
    {"spop", -2, WRITE | FAST | SET | TAKES, ONE_KEY, 'w', DO_CALL(spop, spop),
        HOW("key [count]"), TEXT("1.0.0", "Remove any members; two at once may get the same")},
    {"srandmember", -2, READ | SET, ONE_KEY, 'r', DO_CALL(any, any),
        HOW("key [count]"), TEXT("1.0.0", "Any members of a set")},
    {"srem", -3, WRITE | FAST | SET, ONE_KEY, 'u', DO_CALL(remove, integer),
        HOW("key member..."), TEXT("1.0.0", "Remove members")},
    {"sscan", -3, READ | SET, ONE_KEY, 'r', DO_CALL(matching, matching),
        HOW("key cursor [MATCH pattern] [COUNT count]"), TEXT("2.8.0", "Members, in one page")},
    {"strlen", 2, READ | FAST, ONE_KEY, 'e', DO_CALL(get, strlen),
        HOW("key"), TEXT("2.2.0", "How many bytes the value has")},
    {"substr", 4, READ, ONE_KEY, 'r', DO_CALL(getrange, getrange),
        HOW("key start end"), TEXT("1.0.0", "A part of the value")},
    {"sunion", -2, READ | SET, ALL_KEYS, 'r', DO_CALLS(sets, sets, sets),
        HOW("key..."), TEXT("1.0.0", "The members that any set has")},
    {"time", 1, LOADING | FAST, DO_RUN(time),
        TEXT("2.6.0", "Seconds since 1970, and microseconds")},
    {"touch", -2, READ | FAST | KEYS, ALL_KEYS, 'e', DO_CALLS(exists, exists, sum),
        HOW("key..."), TEXT("3.2.1", "How many of the keys there are")},
    {"ttl", 2, READ | FAST | KEYS, ONE_KEY, 'r', DO_CALL(get, ttl),
        HOW("key"), TEXT("1.0.0", "In how many seconds a key expires")},
    {"type", 2, READ | FAST | KEYS, ONE_KEY, 'e', DO_CALL(get, type),
        HOW("key"), TEXT("1.0.0", "string, hash, set, or none")},
    {"unlink", -2, WRITE | FAST | KEYS, ALL_KEYS, 'd', DO_CALLS(del, sum, sum),
        HOW("key..."), TEXT("4.0.0", "Delete keys")},
    {"unwatch", 1, BARRIER | FAST | LOADING | MULTI, DO_RUN(unwatch),
        TEXT("2.2.0", "Watch no keys")},
    {"wait", 3, BARRIER | GR_REDIS_CONNECTION, .prepare = gr_redis_prepare_wait, DO_RUN(wait),
        HOW("numreplicas timeout"),
        TEXT("3.0.0", "Wait until more replicas have this connection's writes")},
    {"waitaof", 4, BARRIER | GR_REDIS_CONNECTION, .prepare = gr_redis_prepare_waitaof,
        DO_RUN(waitaof),
        HOW("numlocal numreplicas timeout"),
        TEXT("7.2.0", "Wait until more disks have this connection's writes")},
    {"watch", -2, BATCH | FAST | IF | MULTI, ALL_KEYS, 'e', DO_CALLS(watch, watch, ok),
        HOW("key..."),
        TEXT("2.2.0", "Let EXEC do nothing if it sees that these keys have changed")},
};
// clang-format on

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
