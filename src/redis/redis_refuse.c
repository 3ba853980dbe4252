// The Redis face: what is not offered, and why.
//
// Redis keeps one copy of a key in one place at a time; Gramme keeps N and never refuses a write.
// So some of Redis' promises cannot be kept, and an answer that looks like success would be a lie.
// The error says in one sentence what would go wrong and what to do instead.
//
// Source: redis.io/commands (the list); Dynamo §2.3, §4.4 (why an always writable store cannot).
//
//   redis_refuse-1  A command that redis_table.c has is not here (asserted by the test).
//   redis_refuse-2  Clients send what relies on a word before they have read its answer. So where a database is refused, commands
//       on keys are refused too, until the client selects another; and where a WATCH is, its batch (redis_batch-1).
//       After any other word they mean the same as without it: ASKING chooses among nodes that all serve, HELLO
//       leaves the protocol as it was, AUTH the user, CLIENT REPLY whether there are replies, and
//       a refused SUBSCRIBE brings no messages.
//
// Owns nothing.
#include <stdio.h>

#include "redis/redis_inside.h"

const struct gr_redis_group gr_redis_refused[] = {
    {"a library of functions would have to be the same on all nodes; use EVAL",
        " fcall fcall_ro function "},
    {"a script holds up nobody and ends by itself at its bounds; redis.log shows what it does",
        " script|kill script|debug "},
    {"messages are not kept and a split network would drop them; use a broker",
        " subscribe unsubscribe psubscribe punsubscribe ssubscribe sunsubscribe publish spublish pubsub "},
    {"two sides of a split network would each have their own order of a list; use a hash or a set, or a broker for queues",
        " lpush rpush lpushx rpushx lpop rpop llen lrange lindex lset lrem ltrim linsert lpos lmove lmpop rpoplpush "},
    {"two sides of a split network would both hand out what is waited for; use a broker",
        " blpop brpop blmove blmpop brpoplpush bzpopmin bzpopmax bzmpop "},
    {"ranks need one order of all writes; keep scores in a hash (HSET, HINCRBY) and sort in the client",
        " zadd zrem zscore zmscore zincrby zcard zcount zrange zrangestore zrangebyscore zrevrangebyscore zrangebylex zrevrangebylex zrevrange zrank zrevrank zremrangebyrank zremrangebyscore zremrangebylex zlexcount zpopmin zpopmax zmpop zrandmember zunion zunionstore zinter zinterstore zintercard zdiff zdiffstore zscan geoadd geodist geohash geopos geosearch geosearchstore georadius georadius_ro georadiusbymember georadiusbymember_ro sort sort_ro "},
    {"a stream needs one order of all writes; use a broker or a log",
        " xadd xread xreadgroup xrange xrevrange xlen xdel xtrim xack xclaim xautoclaim xgroup xinfo xpending xsetid "},
    {"bits of a string that two sides change would not merge; use a set, or counters in a hash",
        " getbit setbit bitcount bitpos bitop bitfield bitfield_ro pfadd pfcount pfmerge pfdebug pfselftest "},
    {"two keys live on different nodes and cannot be read or changed together; read with one command and write with another",
        " copy move migrate smove sinterstore sunionstore sdiffstore lcs "},
    {"the keys of two databases live on all nodes and cannot change places at once; let clients SELECT the other one",
        " swapdb "},
    {"nobody notes when a key is read, and nothing is evicted; give keys an end with EXPIRE",
        " object|idletime object|freq "},
    {"a node sees only its own clients, and holds none of them up; end the client, or stop the node",
        " client|kill client|pause client|unpause client|unblock client|no-evict "},
    {"a record has siblings and a context that Redis' format cannot say; use GR.GET and GR.PUT",
        " dump restore restore-asking "},
    {"it belongs to the port for cluster clients, which this version does not have; "
     "any node serves any key, see GR.WHERE",
        " cluster asking "},
    {"a node's settings stand in its file and are read when it starts, see `gramme config show`; "
     "GR.CLUSTER SET changes those of the whole cluster",
        " config|set config|rewrite "},
    {"nobody would tell the client what others change, and what it keeps would stay old",
        " client|tracking client|caching client|getredir client|trackinginfo "},
    {"each node shows how it is in INFO, and `gramme status` all of them",
        " latency slowlog memory debug monitor role lolwut config|resetstat "},
    {"there is no file of users: every node keeps them as soon as they change",
        " acl|load acl|save "},
    {"a node ends when its process is told to, by SIGTERM; in a demo by `gramme demo stop`",
        " shutdown "},
    {"every node is alike and keeps its data itself; see `gramme help`",
        " save bgsave bgrewriteaof lastsave replicaof slaveof replconf sync "
        "psync failover module "},
    {"COMMAND GETKEYS names the keys, and COMMAND INFO how they are used",
        " command|getkeysandflags "},
    {NULL, NULL},
};

bool gr_redis_group_has(const struct gr_redis_group *group, struct gr_bytes word)
{
    char name[32] = " ";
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
    struct gr_bytes name = cmd->arg[1].size == 0 ? gr_bytes_text("''") : cmd->arg[1];
    if (!cmd->called)
        snprintf(session->unselected, sizeof session->unselected, "%.*s",
            (int)GR_MIN(name.size, sizeof session->unselected - 1),
            name.data[0] == 0 ? "?" : (const char *)name.data);
}

// redis_refuse-2.
void gr_redis_follow(struct gr_redis *session, struct gr_redis_command *cmd)
{
    if (session->unselected[0] != 0 && !cmd->failed &&
        (cmd->spec->flags & (GR_REDIS_READ | GR_REDIS_WRITE | GR_REDIS_CONDITION)))
        gr_redis_fail(cmd,
            "ERR this was not done: database %s was selected, which was refused; SELECT 0 goes on",
            session->unselected);
}
