// The Redis face: what is not offered, and why.
//
// Redis keeps one copy of a key in one place at a time; Gramme keeps N and never refuses a write.
// So some of Redis' promises cannot be kept, and an answer that looks like success would be a lie.
// The error says in one sentence what would go wrong and what to do instead.
//
// Source: redis.io/commands (the list); Dynamo §2.3, §4.4 (why an always writable store cannot).
//
//   redis_refuse-1  A command that redis_table.c has is not here (asserted by the test).
//   redis_refuse-2  Clients send what relies on a word before they have read its answer. So where
//       MULTI or a database is refused, what follows is refused too, until the client takes it
//       back. After any other word it means the same as without it: WATCH matters to EXEC only,
//       ASKING chooses among nodes that all serve, HELLO leaves the protocol as it was, AUTH the
//       one user that there is, CLIENT REPLY whether there are replies, and a refused SUBSCRIBE
//       brings no messages.
//   redis_refuse-3  go-redis reads no further when its MULTI is refused, and uses the connection
//       again unless more has come by then: the next who asks would be told what was meant for
//       others. So the refusal of MULTI leaves together with those of what was sent with it.
//
// Owns nothing.
#include "wire/redis_inside.h"

static const struct {
    const char *reason;
    const char *names; // as in redis_table.c, a space before and after each
} groups[] = {
    {"two sides of a split network could both succeed; use GR.PUT with a context",
        " setnx msetnx renamenx "},
    {"there is no order of all writes that a transaction could take a place in; "
     "use GR.PUT with a context to replace exactly what was read",
        " multi exec discard watch unwatch "},
    {"a script would run against one replica's view and could not be repeated at the others; "
     "read, compute in the client, and use GR.PUT with a context",
        " eval evalsha eval_ro evalsha_ro script fcall fcall_ro function "},
    {"messages are not kept and a split network would drop them; use a broker",
        " subscribe unsubscribe psubscribe punsubscribe ssubscribe sunsubscribe "
        "publish spublish pubsub "},
    {"two sides of a split network could change this structure in ways that do not merge; "
     "use a hash or a set, or keep it in a value and resolve siblings with GR.GET",
        " lpush rpush lpushx rpushx lpop rpop blpop brpop llen lrange lindex lset lrem ltrim "
        "linsert lpos lmove blmove lmpop blmpop rpoplpush brpoplpush "
        "zadd zrem zscore zmscore zincrby zcard "
        "zcount zrange zrangestore zrangebyscore zrevrangebyscore zrangebylex zrevrangebylex "
        "zrevrange zrank zrevrank zremrangebyrank zremrangebyscore zremrangebylex zlexcount "
        "zpopmin zpopmax bzpopmin bzpopmax zmpop bzmpop zrandmember zunion zunionstore zinter "
        "zinterstore zintercard zdiff zdiffstore zscan xadd xread xreadgroup xrange xrevrange xlen "
        "xdel xtrim xack xclaim xautoclaim xgroup xinfo xpending xsetid pfadd pfcount pfmerge "
        "pfdebug pfselftest geoadd geodist geohash geopos geosearch geosearchstore georadius "
        "georadius_ro georadiusbymember georadiusbymember_ro sort sort_ro "},
    {"values are read and written whole; use GET and SET",
        " getrange setrange substr getbit setbit bitcount bitpos bitop bitfield bitfield_ro lcs "},
    {"it is an old spelling; use SET with GET", " getset "},
    {"it would walk all keys of all nodes in one answer; use SCAN (redis-cli --scan)",
        " keys randomkey "},
    {"two keys live on different nodes and cannot change together; "
     "write the new key, then delete the old one",
        " rename copy move swapdb migrate smove sinterstore sunionstore sdiffstore "},
    {"a record has siblings and a context that Redis' format cannot say; use GR.GET and GR.PUT",
        " dump restore restore-asking object "},
    {"it belongs to the port for cluster clients, which this version does not have; "
     "any node serves any key, see GR.WHERE",
        " cluster asking "},
    {"a node's settings stand in its file and are read when it starts, see `gramme config show`; "
     "GR.CLUSTER SET changes those of the whole cluster",
        " config|set config|rewrite "},
    {"nobody would tell the client what others change, and what it keeps would stay old",
        " client|tracking client|caching "},
    {"each node shows how it is in INFO, and `gramme status` all of them",
        " latency slowlog memory debug monitor role "},
    {"there is one user, default, without a password", " acl "},
    {"a node ends when its process is told to, by SIGTERM; in a demo by `gramme demo stop`",
        " shutdown "},
    {"every node is alike and keeps its data itself; see `gramme help`",
        " save bgsave bgrewriteaof lastsave replicaof slaveof replconf sync "
        "psync failover module "},
};

// Whether `word` is one of the names, whatever its case.
static bool has_word(const char *names, struct gr_bytes word)
{
    char name[32];
    while (*names != 0) {
        size_t size = 0;
        for (names++; *names != ' ' && *names != 0; names++) {
            gr_assert(size < sizeof name - 1);
            name[size++] = *names;
        }
        name[size] = 0;
        if (size > 0 && gr_redis_is(word, name))
            return true;
    }
    return false;
}

const char *gr_redis_refusal(struct gr_bytes name)
{
    for (size_t i = 0; i < GR_COUNT(groups); i++) {
        if (has_word(groups[i].names, name))
            return groups[i].reason;
    }
    return NULL;
}

// ---- what follows a refused word -----------------------------------------------------------

// EXEC and DISCARD end what MULTI would have begun; QUIT and RESET do what they do in Redis.
static void follow_multi(struct gr_redis *session, struct gr_redis_command *cmd)
{
    static const struct gr_redis_spec discard = {"discard", 1, .run = gr_redis_run_ok};
    struct gr_bytes name = cmd->arg[0];
    if (gr_redis_is(name, "quit") || gr_redis_is(name, "reset"))
        return;
    if (gr_redis_is(name, "exec")) {
        session->multi = false;
        gr_redis_fail(cmd, "EXECABORT nothing was done: MULTI is not offered");
    } else if (gr_redis_is(name, "discard")) {
        session->multi = false;
        cmd->spec = &discard;
        cmd->failed = false;
    } else if (!cmd->failed) {
        gr_redis_fail(cmd, "ERR this was not done: the MULTI before it is not offered; "
                           "DISCARD ends what it began");
    }
}

void gr_redis_follow(struct gr_redis *session, struct gr_redis_command *cmd)
{
    if (cmd->arg_count == 0)
        return;
    if (session->multi) {
        follow_multi(session, cmd);
        return;
    }
    session->multi = cmd->spec == NULL && gr_redis_is(cmd->arg[0], "multi");
    if (session->database[0] != 0 && !cmd->failed &&
        (cmd->spec->flags & (GR_REDIS_READ | GR_REDIS_WRITE)))
        gr_redis_fail(cmd,
            "ERR this was not done: database %s was selected, "
            "and there is only database 0; SELECT 0 goes on",
            session->database);
}
