// Tests of counters, hashes and sets on three nodes: the results of concurrent commands, and each
// rule they rely on.
#include <stdio.h>

#include "test/trio.h"

// The table of docs/conflicts.md: before; at A; then at B, who is cut off from A; afterwards.
static void both_sides(void)
{
    static const char *const table[][5] = {
        {"INCR k", "INCRBY k 10", "INCRBY k 100", "GET k", "111"},
        {"INCR k", "INCRBY k 10", "SET k 100", "GET k", "110"},
        {"INCR k", "INCRBY k 10", "SET k abc", "GET k", "abc"},
        {"INCR k", "INCRBY k 10", "DEL k", "GET k", "10"},
        {"INCR k", "EXPIRE k 20", "INCR k", "GET k", "nil"},
        {"HINCRBY k f 1", "HINCRBY k f 10", "HINCRBY k f 100", "HGETALL k", "[f 111]"},
        {"HINCRBY k f 1", "HINCRBY k f 10", "HSET k f 5", "HGETALL k", "[f 15]"},
        {"HINCRBY k f 1", "HINCRBY k f 10", "HDEL k f", "HGETALL k", "[f 10]"},
        {"HINCRBY k f 1", "HINCRBY k f 10", "DEL k", "HGETALL k", "[f 10]"},
        {"HSET k f 1", "HSET k g 2", "HSET k h 3", "HGETALL k", "[f 1 g 2 h 3]"},
        {"HSET k f 1", "HSET k f 2", "HSET k f 3", "HGETALL k", "[f 3]"},
        {"HSET k f 1 g 1", "HSET k f 2", "HDEL k f", "HGETALL k", "[f 2 g 1]"},
        {"HSET k f 1 g 1", "HSET k f 2", "DEL k", "HGETALL k", "[f 2]"},
        {"HSET k f 1 g 1", "HDEL k f", "HDEL k g", "EXISTS k", "0"},
        {"SADD k m n", "SADD k m", "SREM k m", "SMEMBERS k", "[m n]"},
        {"SADD k m", "EXPIRE k 20", "SADD k n", "EXISTS k", "0"},
        {"SADD k m", "EXPIRE k 20", "SET k text", "GET k", "text"},
        {"SADD k m", "EXPIRE k 20", "EXPIREAT k 1800000000", "EXPIRETIME k", "1800000000"},
        {"SADD k m", "EXPIRE k 2000", "DEL k", "EXISTS k", "0"},
        {"PING", "HSET k f 1", "SADD k m", "TYPE k", "set"},
        {"PING", "HSET k f 1", "SET k text", "HGET k f", "-WRONGTYPE"},
        {"PING", "INCR k", "HSET k f 1", "GET k", "-WRONGTYPE"},
    };
    for (size_t i = 0; i < GR_COUNT(table); i++) {
        trio_ask(C, "%s", table[i][0]);
        trio_cut(A);
        trio_ask(A, "%s", table[i][1]);
        trio_ask(B, "%s", table[i][2]);
        trio_mend();
        trio_everywhere(table[i][3], table[i][4]);
        trio_ask(C, "DEL k");
    }
}

// edit-2.
static void no_tombstones(void)
{
    trio_expect(A, "HINCRBY k f 1", "1");
    trio_expect(B, "HSET k g 1", "1");
    trio_expect(B, "EXPIRE k 10000", "1");
    trio_expect(C, "HDEL k f g h", "2");
    trio_nothing_is_left("k");
    trio_expect(A, "HINCRBY k f 1", "1");
    trio_expect(B, "EXPIRE k 1", "1");
    trio_nothing_is_left("k");
    trio_everywhere("DBSIZE", "0");
}

static void after_the_end(void)
{
    trio_expect(A, "HSET k f 1 g 1", "2");
    trio_expect(A, "PEXPIRE k 10", "1");
    trio_pass(10);
    trio_expect(B, "HSET k f 2", "1");
    trio_everywhere("HGETALL k", "[f 2]");
    trio_everywhere("TTL k", "-1");
}

static void two_types(void)
{
    trio_cut(A);
    trio_expect(A, "SET k text", "OK");
    trio_expect(B, "SADD k m", "1");
    trio_mend();
    trio_check(gr_node_stats(trio_node(C)).type_conflicts == 1, "the type conflict is counted");
    trio_expect(A, "SADD k n", "1");
    trio_check(trio_stored(C, "k").count == 0, "the text is gone");
    trio_everywhere("SMEMBERS k", "[m n]");
}

// An unused dot leaves a gap before all dots: so what removes the hidden type has no context of the key.
static void two_types_behind_a_gap(void)
{
    trio_skip_terms();
    trio_leave_gap(A, "k");
    trio_link(A, B, false); // otherwise one coordinator orders the two commands
    trio_event(C, (struct gr_event){.type = GR_EVENT_SERVICE, .service = GR_SERVICE_STARTING});
    trio_begin(A, "ZINCRBY k 1 m");
    trio_expect(B, "SADD k a", "1");
    trio_expect(A, "", "1");
    trio_check(gr_node_stats(trio_node(C)).type_conflicts == 1, "the key has both types");
    trio_event(C, (struct gr_event){.type = GR_EVENT_SERVICE, .service = GR_SERVICE_READY});
    trio_heal();
    trio_expect(B, "SADD k b", "1");
    trio_everywhere("SMEMBERS k", "[a b]");
}

// R + W > N: what was acknowledged counts, also through a node that has missed it.
static void one_is_behind(void)
{
    trio_expect(A, "SADD s a b c", "3");
    trio_expect(A, "HSET cart milk 1 eggs 6", "2");
    trio_expect(A, "EXPIRE cart 1", "1");
    trio_cut(A);
    trio_expect(B, "SREM s a b", "2");
    trio_expect(B, "SADD t a b", "2");
    trio_expect(B, "EXPIRE cart 1000", "1");
    trio_expect(B, "INCRBY n 5", "5");
    trio_pass(2000);
    trio_heal();
    trio_expect(A, "SCARD s", "1");
    trio_expect(A, "SREM t a", "1");
    trio_expect(C, "HINCRBY cart milk 1", "2");
    trio_expect(C, "INCR n", "6");
    trio_mend();
    trio_everywhere("HGETALL cart", "[eggs 6 milk 2]");
    trio_everywhere("SMEMBERS t", "[b]");
}

// A then coordinates as soon as it returns.
static void one_is_behind_under_claims(void)
{
    trio_skip_terms();
    one_is_behind();
}

// Without the record cache, reads are not batched, and replicas show parts (get-4).
static void one_is_behind_without_a_cache(void)
{
    trio_config(A)->cache_bytes_max = 0;
    trio_restart(A);
    trio_mend();
    one_is_behind();
}

// C misses the increment that removes what is due, and meets its share in the next one.
static void share_without_its_write(void)
{
    trio_expect(A, "HSET k old 1", "1");
    trio_expect(A, "PEXPIRE k 10", "1");
    trio_pass(10);
    trio_cut(C);
    trio_expect(A, "HINCRBY k f 1", "1");
    trio_heal();
    trio_drop(GR_MSG_REPAIR, true); // no read repair
    trio_expect(A, "HINCRBY k f 1", "2");
    trio_drop(GR_MSG_REPAIR, false);
    trio_mend();
    struct gr_record stored = trio_stored(C, "k");
    trio_check(gr_record_elements(&stored) == 1, "C is given what it missed");
}

static void restarts(void)
{
    trio_expect(A, "INCR k", "1");
    trio_expect(A, "EXPIREAT k 1800000000", "1");
    for (int i = 0; i < 10; i++) {
        trio_restart(A);
        trio_ask(B, "INCR k");
        trio_horizon();
        trio_ask(B, "INCR k");
    }
    trio_everywhere("GET k", "21");
    trio_everywhere("EXPIRETIME k", "1800000000");
    trio_check(trio_stored(C, "k").count == 3, "old shares go");
}

// While A moves what its old share is worth, the other side deletes the counter.
static void moved_and_deleted(void)
{
    trio_expect(A, "INCRBY k 10", "10");
    trio_restart(A);
    trio_horizon();
    trio_cut(A);
    trio_expect(C, "DEL k", "1");
    trio_expect(A, "INCR k", "11");
    trio_expect(A, "INCR k", "12");
    trio_mend();
    trio_everywhere("GET k", "2");
}

// Under `w local`, an increment is a command like any other. A has missed the hash, and has a set.
static void counts_under_w_local(void)
{
    trio_cut(A);
    trio_expect(A, "SADD k m", "1");
    for (int node = B; node < TRIO; node++) {
        trio_config(node)->r = trio_config(node)->w = GR_QUORUM_LOCAL;
        trio_config(node)->exchange_interval.ns = 0;
        trio_restart(node);
    }
    trio_cut(A);
    trio_expect(B, "HSET k f 1 g 2", "2");
    trio_heal();
    trio_expect(B, "HINCRBY k f 5", "6");
    trio_check(trio_sent(GR_MSG_DRAW) == 0, "no owner is asked for a dot");
}

static void contexts(void)
{
    trio_expect(A, "HSET k f 1", "1");
    trio_expect(B, "GR.GET k", "[nil [f 1] hash]");
    trio_expect(B, "GR.PUT k '' text", "-WRONGTYPE");
    trio_expect(C, "SCAN 0 TYPE hash", "[0 [k]]");
    trio_expect(C, "SCAN 0 TYPE set", "[0 []]");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"the writes of both sides of a network partition merge", both_sides, 1,
            {GR_CANARY_REMOVE_WINS, GR_CANARY_SHARES_TAKEN}},
        {"an emptied or expired hash leaves no row", no_tombstones, 2, {GR_CANARY_KEPT_SHARE}},
        {"a write to an expired hash starts a new key", after_the_end, 2, {0}},
        {"a write resolves a type conflict", two_types, 1, {GR_CANARY_HIDDEN_STAY}},
        {"a write resolves a type conflict despite a clock gap", two_types_behind_a_gap, 2,
            {GR_CANARY_NONE}},
        {"a node that is behind sees acknowledged writes", one_is_behind, 2, {0}},
        {"a coordinator that is behind sees acknowledged writes", one_is_behind_under_claims, 2,
            {GR_CANARY_COMMAND_UNREAD}},
        {"a node that is behind sees acknowledged writes without a cache",
            one_is_behind_without_a_cache, 2, {0}},
        {"a later share does not hide a missed write from repair", share_without_its_write, 2, {0}},
        {"the shares of earlier incarnations are consolidated", restarts, 2, {0}},
        {"DEL resets a share that is being consolidated", moved_and_deleted, 1, {0}},
        {"an increment under w local is a command", counts_under_w_local, 1, {GR_CANARY_NONE}},
        {"a hash has no context and refuses GR.PUT", contexts, 2, {GR_CANARY_NONE}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
