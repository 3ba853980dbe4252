// Generates the Redis compatibility reference that `gramme help redis` prints.
//
// The page is built from the command table, the differences below and the list of unsupported
// commands, so it lists exactly the commands that the server implements.
//
// Owns nothing.
#include "redis/admin/redis_compat.h"

#include <string.h>

#include "redis/redis_inside.h"

static const struct gr_redis_group differences[] = {
    {"With `NX`, this is a [conditional write](../transactions.md#conditional-writes).", " set "},
    {"Needs a [majority](../consistency.md#without-a-majority) of the key's owners.",
        " append setrange getset getdel spop zpopmin zpopmax lpop rpop "},
    {"[Without a majority](../consistency.md#without-a-majority), two clients can get the same reply.",
        " zincrby incr incrby decr decrby incrbyfloat hincrby hincrbyfloat "},
    {"Atomic on a healthy cluster, but [not during a failure](../transactions.md#commands-with-several-keys).",
        " mget mset del unlink exists touch sinter sunion sdiff sintercard zinter zunion zdiff zintercard "},
    {"A key is limited to 1,200,000 elements and 256 MiB.",
        " hset hmset sadd zadd lpush rpush lpushx rpushx "},
    {"A score of `-0` becomes `0`. With `INCR`, see `ZINCRBY`.", " zadd "},
    {"Increments are [decimal](../collections.md#differences-from-redis).", " zincrby "},
    {"In a large key, a draw takes [several requests](../collections.md#random-elements).",
        " spop srandmember hrandfield zrandmember "},
    {"The first lookup in a large key [costs more](requests.md#cost-of-commands-on-collections).",
        " zrank zrevrank zcount zlexcount "},
    {"Data that is added on the other side of a network partition is not removed.",
        " hdel srem zrem zremrangebyrank zremrangebyscore zremrangebylex lrem ltrim del unlink "},
    {"Results are sorted by field name.", " hgetall hkeys hvals "},
    {"The cursor is valid on every node.", " hscan sscan zscan "},
    {"A page has at most about 1,000 keys, and fewer if collecting them would take more "
     "than 200 ms.",
        " scan "},
    {"Scans all keys. Fails if the reply exceeds 64 MiB.", " keys "},
    {"The distribution is not uniform.", " randomkey "},
    {"[May scan all keys](../buckets.md#databases).", " dbsize "},
    {"Writes that no responding node has seen [survive the "
     "flush](../buckets.md#flushdb-and-flushall).",
        " flushall flushdb "},
    {"After a failed `SELECT`, commands on keys are rejected until a `SELECT` succeeds or "
     "the connection is reset.",
        " select "},
    {"Runs as a transaction, with the [limits](../transactions.md#limits) of transactions.",
        " multi exec eval evalsha eval_ro evalsha_ro rename renamenx msetnx copy smove sdiffstore sinterstore sunionstore zdiffstore zinterstore zunionstore "},
    {"Applies to this node only. Also shows the [cost](../monitoring.md#heavy-clients) of a connection.",
        " client|list "},
    {"With `USER`, and without an ID or address, it reaches [all nodes](../security.md#locking-a-user-out). "
     "Otherwise it applies to this node only.",
        " client|kill "},
    {"Applies to this node only.",
        " info acl|log slowlog|get slowlog|len slowlog|reset latency|latest latency|reset "},
    {"A node fetches an unknown [script](../transactions.md#lua-scripts) from the other reachable "
     "nodes.",
        " script|load script|exists evalsha evalsha_ro "},
    {"Reaches the subscribers of all nodes, [at most once](../pubsub.md#delivery-guarantees). The "
     "reply [counts](../pubsub.md#subscriber-counts) those of all reachable nodes. A message is limited to 1 MiB.",
        " publish spublish "},
    {"The connection is closed if [messages are lost](../pubsub.md#lost-messages).",
        " subscribe psubscribe ssubscribe "},
    {"[Covers](../pubsub.md#subscriber-counts) all reachable nodes, or one node on the Redis Cluster port.",
        " pubsub|channels pubsub|numpat pubsub|numsub pubsub|shardchannels pubsub|shardnumsub "},
    {"Applies to all reachable nodes.", " script|flush "},
    {"Counts the replicas of each key that have all of this connection's writes. See "
     "[WAIT and WAITAOF](gr-commands.md#wait-and-waitaof).",
        " wait waitaof "},
    {"Failed logins are [rate limited](../security.md#login-rate-limiting) per client "
     "address.",
        " auth "},
    {"Applies to the [whole cluster](../security.md#users-and-acls).", " acl|setuser acl|deluser "},
    {"Shows salted, slow password hashes. Command rules appear in the order in which they "
     "were given.",
        " acl|getuser acl|list "},
    {"Covers supported commands only.", " acl|cat acl|dryrun "},
    {"Only on the [Redis Cluster port](../clients.md#redis-cluster-clients).",
        " cluster|info cluster|keyslot cluster|myid cluster|nodes cluster|shards cluster|slots "},
    {"Has no effect: a node never replies with `ASK`.", " asking "},
    {"On the Redis Cluster port, covers only the node's slots.", " scan keys randomkey dbsize "},
    {"Omits keys that the user may not read.", " scan keys randomkey dbsize "},
    {"Requires write permission for all keys.", " flushall flushdb "},
    {"The keyspace section counts the keys that this node stores. See [Metrics](metrics.md).",
        " info "},
    {"Named buckets are not flushed.", " flushall "},
    {"The [slow log](../monitoring.md#slow-commands) shows no values. A command's time includes the "
     "wait for replicas.",
        " slowlog|get "},
    {"The only event is `command`, for the commands of the slow log.", " latency|latest "},
    {"Returns about the uncompressed size of one replica of the key. Keys are stored on disk.",
        " memory|usage "},
    {"Returns `master` while the node can serve requests, and otherwise `slave`.", " role "},
    {"Returns Gramme's settings and the Redis settings that client libraries query.",
        " config|get "},
    {"A collection is reported as `hashtable`, `skiplist` or `quicklist`, whatever its size.",
        " object|encoding "},
    {"Turns [bounded reads](../bounded-reads.md) on or off for the connection. Every node serves reads and writes.",
        " readonly readwrite "},
    {NULL, NULL},
};

// "`CONFIG GET`"
static void print_name(struct gr_writer *to, const char *name, size_t size)
{
    gr_write_u8(to, '`');
    for (size_t i = 0; i < size; i++)
        gr_write_u8(to, (uint8_t)(name[i] == '|'   ? ' '
                                  : name[i] >= 'a' ? name[i] - 'a' + 'A'
                                                   : name[i]));
    gr_redis_print(to, "` ");
}

// If it `differs`, as a row of a table; else by name.
static void print_spec(struct gr_writer *to, const struct gr_redis_spec *spec, bool differs)
{
    bool condition = spec->flags & GR_REDIS_CONDITION, any = condition;
    for (const struct gr_redis_group *group = differences; group->names != NULL; group++)
        any |= gr_redis_group_has(group, gr_bytes_text(spec->name));
    if (any != differs || strncmp(spec->name, "gr.", 3) == 0 ||
        (spec->run == NULL && spec->take == NULL))
        return;
    gr_redis_print(to, differs ? "| " : "- ");
    print_name(to, spec->name, strlen(spec->name));
    if (!differs) {
        gr_redis_print(to, "%s\n", spec->summary);
        return;
    }
    gr_redis_print(to, "| %s",
        condition
            ? "Subject to the [`conditional` setting](../transactions.md#conditional-writes). "
            : "");
    for (const struct gr_redis_group *group = differences; group->names != NULL; group++)
        if (gr_redis_group_has(group, gr_bytes_text(spec->name)))
            gr_redis_print(to, "%s ", group->text);
    gr_redis_print(to, "|\n");
}

static void print_table(struct gr_writer *to, bool differs)
{
    for (const struct gr_redis_spec *spec = gr_redis_table;
        spec < gr_redis_table + gr_redis_table_count; spec++) {
        print_spec(to, spec, differs);
        for (uint32_t i = 0; i < spec->sub_count; i++)
            print_spec(to, &spec->sub[i], differs);
    }
}

void gr_redis_compat(struct gr_writer *to)
{
    gr_redis_print(to,
        "# Redis compatibility\n\n"
        "This page lists every Redis 7 command and how Gramme supports it. It is generated by `gramme help redis`.\n\n"
        "A healthy cluster answers like one Redis server. During a failure, reads can be stale and writes can conflict. See\n"
        "[Consistency and durability guarantees](../consistency.md) and [Conflict resolution and CRDTs](../conflicts.md).\n\n"
        "Every supported command with subcommands also accepts `HELP`. Gramme's own commands are described in\n"
        "[GR commands](gr-commands.md).\n\n"
        "## Commands that work as in Redis\n\n");
    print_table(to, false);
    gr_redis_print(
        to, "\n## Commands that differ from Redis\n\n| Command | Difference |\n|---|---|\n");
    print_table(to, true);
    gr_redis_print(to,
        "\n## Unsupported commands\n\n"
        "Gramme rejects these commands and all their subcommands. The error states the reason, and nothing is executed.\n\n"
        "| Commands | Reason |\n|---|---|\n");
    for (const struct gr_redis_group *group = gr_redis_refused; group->names != NULL; group++) {
        gr_redis_print(to, "| ");
        for (const char *name = group->names + 1; *name != 0; name += strcspn(name, " ") + 1)
            print_name(to, name, strcspn(name, " "));
        gr_redis_print(to, "| %s |\n", group->text);
    }
}
