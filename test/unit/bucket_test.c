// Tests of named buckets, their properties, sibling metadata and key counts, on three nodes.
#include <stdio.h>
#include <string.h>

#include "base/random.h"
#include "test/trio.h"

static void use(const char *bucket)
{
    for (int n = A; n < TRIO; n++)
        trio_check(
            strcmp(trio_ask(n, "GR.BUCKET USE %s", bucket), "OK") == 0, "the bucket is selected");
}

static void separate_keys(void)
{
    trio_expect(A, "SET k 0", "OK");
    trio_expect(B, "GR.BUCKET USE carts", "OK");
    trio_expect(B, "SET k named", "OK");
    trio_expect(C, "GR.BUCKET USE db3", "OK");
    trio_expect(C, "SET k 3", "OK");
    trio_expect(A, "GET k", "0");
    trio_expect(A, "GR.BUCKET LIST", "[carts db3 default]");
    trio_expect(A, "SELECT 3", "OK");
    trio_expect(A, "GET k", "3");
    trio_expect(B, "FLUSHALL", "OK");
    trio_expect(C, "GET k", "nil");
    trio_mend();
    trio_expect(B, "GET k", "named");
    trio_expect(A, "GR.BUCKET LIST", "[carts]");
    trio_expect(B, "FLUSHDB", "-ERR"); // redis_bucket-3
    trio_props("carts", "r", "2");
    trio_expect(B, "FLUSHDB", "OK");
    trio_expect(B, "GET k", "nil");
}

static void quorums(void)
{
    trio_props("default", "w", "all");
    trio_cut(C);
    trio_check(trio_ask(A, "SET k 1")[0] == '-', "a write needs the bucket's W");
    trio_check(trio_ask(A, "HSET h f 1")[0] == '-', "a write to a hash needs the bucket's W");
    trio_check(trio_ask(A, "GR.PUT p \"\" 1 W 2")[0] != '-', "the request's W has precedence");
    trio_expect(B, "SELECT 1", "OK");
    trio_expect(B, "SET k 1", "OK");
    trio_props("default", "r", "all");
    trio_expect(A, "GET k", "-TRYAGAIN");
    trio_expect(A, "KEYS *", "-TRYAGAIN");
    trio_props("default", "r", "one");
    trio_expect(C, "GET k", "nil");
}

static void scan_by_site(void)
{
    trio_expect(A, "SET k 1", "OK");
    trio_props("default", "r", "local");
    trio_everywhere("KEYS *", "[k]");
    trio_props("default", "r", "each");
    trio_cut(A);
    trio_expect(B, "SCAN 0", "[0 [k]]");
    trio_expect(A, "SCAN 0", "-TRYAGAIN");
}

static void transaction(void)
{
    trio_props("default", "w", "all");
    trio_expect(A, "MULTI", "OK");
    for (int i = 1; i <= 3; i++)
        trio_ask(A, "SET k %d", i);
    trio_expect(A, "EXEC", "[OK OK OK]");
    for (int n = A; n < TRIO; n++) {
        struct gr_record stored = trio_stored(n, "k");
        trio_check(stored.count == 1 && stored.sibling[0].dot.counter == 1,
            "the transaction writes the key once, to all replicas");
    }
    trio_cut(C);
    trio_expect(A, "MULTI", "OK");
    trio_ask(A, "SET k 4");
    trio_check(strchr(trio_ask(A, "EXEC"), '-') != NULL, "the commit needs the bucket's W");
}

static void default_ttl(void)
{
    static const char *const write[] = {"SET %s 1", "HSET %s f 1", "SADD %s m", "INCR %s",
        "APPEND %s x", "GR.PUT %s \"\" v", "MSET %s 1", "SETNX %s 1"};
    trio_props("sessions", "ttl", "100");
    use("sessions");
    for (size_t i = 0; i < GR_COUNT(write); i++) {
        char key[8], command[32];
        const char *name_end = strchr(write[i], '%');
        snprintf(key, sizeof key, "k%zu", i);
        snprintf(command, sizeof command, "%.*s%s%s", (int)(name_end - write[i]), write[i], key,
            name_end + 2);
        trio_check(trio_ask(A, "%s", command)[0] != '-', write[i]);
        trio_check(strcmp(trio_ask(B, "TTL %s", key), "100") == 0, write[i]);
    }
    trio_expect(A, "SET own 1 EX 500", "OK");
    trio_expect(A, "SET kept 1", "OK");
    trio_expect(A, "PERSIST kept", "1");
    trio_pass(60000);
    trio_expect(A, "HSET k1 g 2", "1");
    trio_expect(A, "TTL k1", "40");
    trio_pass(50000);
    trio_expect(B, "EXISTS k0 k1 k2 k3 k4 k5 k6 k7", "0");
    trio_expect(B, "EXISTS own kept", "2");
}

static void write_on_both_sides(const char *first, const char *second)
{
    trio_cut(C);
    trio_check(trio_ask(A, "%s", first)[0] != '-', first);
    trio_pass(10);
    trio_check(trio_ask(C, "%s", second)[0] != '-', second);
    trio_mend();
}

static void last_write_wins(void)
{
    trio_props("default", "last_write_wins", "true");
    write_on_both_sides("GR.PUT k \"\" early", "GR.PUT k \"\" late");
    const char *read = trio_ask(B, "GR.GET k");
    trio_check(strstr(read, "[late]") != NULL, "a read returns only the later value");
    trio_ask(A, "GR.PUT k \"\" last");
    trio_mend();
    trio_check(trio_stored(B, "k").count == 1, "a write without a context replaces both");
    trio_check(gr_node_stats(trio_node(A)).discards == 1, "the hidden value counts as discarded");
    write_on_both_sides("SET j early", "SET j late");
    trio_expect(A, "EXPIRE j 1000", "1");
    trio_check(trio_stored(A, "j").count == 2 && gr_node_stats(trio_node(A)).discards == 1,
        "a TTL update discards nothing");
}

static void metadata(void)
{
    write_on_both_sides("GR.PUT k \"\" one HEADER Content-Type text/plain", "GR.PUT k \"\" two");
    for (int n = A; n < TRIO; n++) {
        trio_restart(n);
        struct gr_record stored = trio_stored(n, "k");
        trio_check(
            stored.count == 2 && stored.sibling[0].has_metadata != stored.sibling[1].has_metadata,
            "metadata belongs to one sibling");
    }
    trio_mend();
    trio_ask(A, "GR.PUT j \"\" one HEADER Content-Type text/plain");
    trio_mend();
    trio_everywhere("GET j", "one");
    trio_everywhere("STRLEN j", "3");
    trio_check(strstr(trio_ask(B, "GR.GET j WITHHEADERS"), "text/plain") != NULL,
        "GR.GET returns the metadata");
    trio_expect(B, "EXPIRE j 100", "1");
    trio_expect(C, "COPY j i", "1");
    trio_expect(A, "MULTI", "OK");
    trio_ask(A, "RENAME i h");
    trio_ask(A, "RENAME h g");
    trio_ask(A, "GET g");
    trio_expect(A, "EXEC", "[OK OK one]");
    trio_mend();
    trio_check(strstr(trio_ask(B, "GR.GET g WITHHEADERS"), "text/plain") != NULL,
        "COPY and RENAME keep the metadata");
    trio_expect(B, "APPEND j !", "4");
    trio_everywhere("GET j", "one!");
}

// ---- key counts ------------------------------------------------------------------------------

enum { KEYS = 12 };
static const char *const buckets[] = {"default", "db5", "named"};

// With a type conflict, the TTL that is counted may be the hidden one. All nodes still agree on it.
static void check_counts(bool mixes_types)
{
    static const uint16_t database[] = {0, 5, GR_DATABASE_NAMED};
    static struct gr_key_count counted[TRIO][GR_DATABASE_NAMED + 1];
    trio_mend();
    memset(counted, 0, sizeof counted);
    for (int n = A; n < TRIO; n++)
        for (uint32_t p = 0; p < trio_config(A)->ring->partitions; p++)
            gr_node_keyspace(trio_node(n), p, counted[n]);
    for (size_t b = 0; b < GR_COUNT(buckets); b++) {
        int64_t keys = 0, expiring = 0;
        use(buckets[b]);
        for (int k = 0; k < KEYS; k++) {
            const char *ttl = trio_ask(A, "TTL k%d", k);
            keys += strcmp(ttl, "-2") != 0;
            expiring += ttl[0] != '-';
        }
        expiring = mixes_types ? counted[A][database[b]].expiring : expiring;
        for (int n = A; n < TRIO; n++)
            trio_check(counted[n][database[b]].keys == keys &&
                           counted[n][database[b]].expiring == expiring,
                "each node counts the keys and the TTLs that reads find");
    }
}

// Property: after any commands, partitions and restarts, the counts are those of the data.
static void run_random_commands(bool mixes_types)
{
    static const char *const command[][6][2] = {
        {{"SET", "1"}, {"SET", "1 EX 900000"}, {"INCR", ""}, {"GR.PUT", "\"\" 2"}, {"APPEND", "1"},
            {"DEL", ""}},
        {{"HSET", "f 1"}, {"HSET", "g 1"}, {"HDEL", "f"}, {"HDEL", "g"}, {"HINCRBY", "f 1"},
            {"DEL", ""}},
        {{"SADD", "m"}, {"SADD", "n"}, {"SREM", "m"}, {"SREM", "n"}, {"SADD", "m n"}, {"DEL", ""}},
        {{"EXPIRE", "900000"}, {"EXPIRE", "800000"}, {"EXPIRE", "700000 NX"}, {"PERSIST", ""},
            {"PERSIST", ""}, {"DEL", ""}}};
    struct gr_random random;
    gr_random_init(&random, 1);
    trio_props("named", "ttl", "0"); // allows FLUSHDB
    for (int round = 0; round < 60; round++) {
        use(buckets[gr_random_below(&random, GR_COUNT(buckets))]);
        if (gr_random_chance(&random, 500))
            trio_cut((int)gr_random_below(&random, TRIO));
        for (int i = 0; i < 20; i++) {
            int node = (int)gr_random_below(&random, TRIO),
                key = (int)gr_random_below(&random, KEYS);
            int type = mixes_types ? (int)gr_random_below(&random, 3) : key % 3;
            type = gr_random_chance(&random, 250) ? 3 : type;
            const char *const *words = command[type][gr_random_below(&random, 6)];
            trio_ask(node, "%s k%d %s", words[0], key, words[1]);
        }
        trio_heal();
        if (gr_random_chance(&random, 100))
            trio_expect(A, "FLUSHDB", "OK");
        if (gr_random_chance(&random, 200))
            trio_restart((int)gr_random_below(&random, TRIO));
        check_counts(mixes_types);
    }
}

static void key_counts(void)
{
    run_random_commands(false);
}

static void key_counts_with_type_conflicts(void)
{
    run_random_commands(true);
}

static void under_replicated(void)
{
    uint32_t partitions = trio_config(A)->ring->partitions;
    trio_check(gr_node_under_replicated(trio_node(A)) == 0, "all replicas are reachable");
    trio_cut(C);
    trio_check(
        gr_node_under_replicated(trio_node(A)) == partitions, "each partition lacks one replica");
    trio_mend();
    trio_check(gr_node_under_replicated(trio_node(A)) == 0, "all replicas are reachable again");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"buckets have separate keys, and FLUSHALL spares named ones", separate_keys, 2, {0}},
        {"requests use the bucket's quorums", quorums, 2, {GR_CANARY_NONE}},
        {"a scan honors a quorum by site", scan_by_site, 2, {GR_CANARY_NONE}},
        {"a transaction commits with the bucket's quorums", transaction, 2, {0}},
        {"keys expire after the default TTL", default_ttl, 2, {GR_CANARY_NONE}},
        {"last write wins", last_write_wins, 1, {GR_CANARY_NONE}},
        {"a value keeps its metadata", metadata, 1, {GR_CANARY_NONE}},
        {"key counts stay exact under random commands", key_counts, 1, {0}},
        {"key counts stay exact with type conflicts", key_counts_with_type_conflicts, 1,
            {GR_CANARY_NONE}},
        {"under-replicated partitions are counted", under_replicated, 2, {GR_CANARY_NONE}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
