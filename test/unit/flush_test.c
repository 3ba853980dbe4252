// Tests of databases, flushes and conditional writes on three nodes, and of each rule they rely on.
#include <stdio.h>

#include "test/trio.h"

static void databases(void)
{
    trio_expect(A, "MSET k 0 only 0", "OK");
    trio_expect(B, "SELECT 1", "OK");
    trio_expect(B, "HSET k f 1", "1");
    trio_expect(B, "DBSIZE", "1");
    trio_expect(C, "DBSIZE", "2");
    trio_expect(A, "FLUSHDB", "OK");
    trio_expect(C, "KEYS *", "[]");
    trio_expect(C, "DBSIZE", "0");
    trio_nothing_is_left("k");
    trio_expect(B, "HGETALL k", "[f 1]");
    trio_expect(B, "SCAN 0", "[0 [k]]");
    trio_expect(A, "FLUSHALL", "OK");
    trio_expect(B, "EXISTS k", "0");
}

static void through_one_who_has_missed_it(void)
{
    trio_cut(C);
    trio_expect(A, "SET k 1", "OK");
    trio_heal();
    trio_expect(C, "FLUSHALL", "OK");
    trio_everywhere("GET k", "nil");
}

// The simulator's oracle relies on this: such a flush has neither sent nor stored anything when it replies.
static void indeterminate_flush_takes_effect_later(void)
{
    trio_expect(A, "SET k 1", "OK");
    trio_cut(A);
    trio_event(A, (struct gr_event){.type = GR_EVENT_STORE, .status = GR_ERR_STALLED});
    trio_expect(A, "FLUSHDB", "-INCOMPLETE");
    trio_expect(B, "GET k", "1");
    trio_event(A, (struct gr_event){.type = GR_EVENT_STORE, .status = GR_OK});
    trio_mend();
    trio_everywhere("GET k", "nil");
}

static void one_is_away(void)
{
    trio_expect(A, "SET k 1", "OK");
    trio_expect(A, "INCRBY n 5", "5");
    trio_cut(C);
    trio_expect(C, "FLUSHALL", "-TRYAGAIN");
    trio_expect(A, "GET k", "1");
    trio_expect(A, "FLUSHALL", "OK");
    trio_pass(10000);
    trio_heal();
    trio_expect(C, "GET k", "nil");
    trio_expect(C, "INCR n", "1");
    for (int n = A; n < TRIO; n++)
        trio_restart(n);
    trio_nothing_is_left("k");
    trio_everywhere("GET n", "1");
}

static void only_a_hint_has_it(void)
{
    trio_anew_with(2);
    trio_cut(B);
    trio_check(
        trio_ask(A, "GR.PUT k '' v W 2")[0] != '-', "C accepts the write as a fallback node");
    trio_cut(A);
    trio_link(B, C, true);
    trio_expect(B, "FLUSHALL", "OK");
    trio_nothing_is_left("k");
}

// B has the third write of A, and not the second.
static void gaps(void)
{
    trio_expect(A, "SADD k first", "1");
    trio_cut(A);
    trio_expect(A, "SADD k second", "1");
    trio_heal();
    trio_expect(A, "SADD k third", "1");
    trio_cut(A);
    trio_expect(B, "FLUSHALL", "OK");
    trio_mend();
    trio_everywhere("SMEMBERS k", "[second]");
}

// C has the floor, and is then sent what lies below it by one who has not.
static void late(void)
{
    trio_skip_claims(A); // C would otherwise coordinate
    trio_mend();
    trio_cut(C);
    trio_expect(A, "SET k old", "OK");
    trio_cut(A);
    trio_link(B, C, true);
    trio_expect(B, "FLUSHALL", "OK");
    trio_pass(100);
    trio_link(A, C, true);
    trio_expect(A, "EXPIRE k 1000", "1");
    trio_check(trio_stored(C, "k").count == 0, "a flushed value that arrives late is not stored");
    trio_nothing_is_left("k");
}

// Before the rows have gone.
static void at_once(void)
{
    for (int node = A; node < TRIO; node++) { // at full speed the purge would end first
        trio_config(node)->background.slice_rate_max = 128;
        trio_restart(node);
    }
    trio_mend();
    for (int i = 0; i < 20000; i++)
        trio_ask(A, "SET %d v", i);
    for (int i = 0; i < 8; i++)
        trio_ask(A, "HSET h%d a 1 b 2", i);
    trio_expect(A, "FLUSHALL", "OK");
    for (int i = 0; i < 8; i++) {
        trio_check(trio_ask(B, "HLEN h%d", i)[0] == '0', "a flushed hash is empty");
        trio_check(trio_ask(B, "HSET h%d a 3", i)[0] == '1', "the field is new");
        trio_check(trio_ask(C, "HLEN h%d", i)[0] == '1', "the hash has only the new field");
    }
    trio_check(gr_node_stats(trio_node(A)).uncleared > 0, "rows are left");
    trio_everywhere("DBSIZE", "8");
    trio_restart(A);
    trio_mend();
    trio_check(gr_node_stats(trio_node(A)).uncleared == 0, "a restart does not end the clearing");
    trio_everywhere("HGETALL h0", "[a 3]");
}

// One flush every 10 ms for half a second. The purge gets one page every 100 ms.
static void series(void)
{
    enum { KEYS = 5000, PAGE_KEYS = 128 };
    for (int i = 0; i < KEYS; i++)
        trio_ask(A, "SET %d v", i);
    trio_pass(10000); // the throttle of an idle node is at its highest rate
    for (int i = 0; i < 50; i++) {
        trio_expect(A, "FLUSHALL", "OK");
        trio_pass(10);
    }
    for (int n = A; n < TRIO; n++) {
        uint64_t purged = gr_node_stats(trio_node(n)).cleared;
        trio_check(purged <= 6 * PAGE_KEYS, "the purge pauses");
        trio_check(purged >= 3 * PAGE_KEYS, "the purge makes progress");
    }
    trio_pass(500);
    for (int n = A; n < TRIO; n++)
        trio_check(gr_node_stats(trio_node(n)).cleared == KEYS,
            "the purge resumes at full rate after the last flush");
}

// decide-5.
// Client A stays in the bucket.
static const char *flush_named(int number)
{
    char name[16];
    (void)snprintf(name, sizeof name, "b%d", number);
    trio_props(name, "r", "2");
    trio_ask(A, "GR.BUCKET USE %s", name);
    return trio_ask(A, "FLUSHDB");
}

static void limits_dropped_buckets(void)
{
    trio_expect(A, "SET k 1", "OK");
    trio_expect(A, "FLUSHALL", "OK");
    trio_expect(A, "FLUSHDB", "OK");
    for (int i = 0; i < GR_FLOOR_BUCKETS_MAX; i++)
        trio_check(flush_named(i)[0] == 'O', "a flush within the limit succeeds");
    trio_restart(B);
    trio_everywhere("GR.BUCKET DROP another", "-ERR");
    trio_check(flush_named(GR_FLOOR_BUCKETS_MAX)[0] == '-', "a further flush is refused");
    trio_check(flush_named(7)[0] == 'O', "a name can be reused");
    trio_expect(C, "SELECT 1", "OK");
    trio_expect(C, "FLUSHDB", "OK");
    trio_everywhere("FLUSHALL", "OK");
}

static void both_succeed(void)
{
    trio_cut(A);
    trio_expect(A, "SET lock a NX", "OK");
    trio_expect(B, "SETNX lock b", "1");
    trio_expect(C, "SETNX lock c", "0");
    trio_mend();
    trio_everywhere("GET lock", "b");
    trio_check(trio_stored(C, "lock").count == 2, "both conditional writes are kept as siblings");
    trio_check(gr_node_stats(trio_node(C)).conditional_conflicts == 1, "the conflict is counted");
}

static void both_watch(void)
{
    trio_skip_terms();
    trio_skip_claims(A); // C would otherwise coordinate for both
    trio_skip_claims(B);
    trio_mend();
    trio_expect(A, "SET k 0", "OK");
    trio_link(A, B, false); // each of the two is its own coordinator
    for (int n = A; n < TRIO; n++) {
        trio_expect(n, "WATCH k", "OK");
        trio_expect(n, "MULTI", "OK");
        if (n == B)
            trio_ask(n, "GET meanwhile");
        trio_ask(n, "SET k %d", n + 1);
    }
    trio_begin(A, "EXEC");
    trio_expect(B, "EXEC", "[nil OK]");
    trio_expect(A, "", "[OK]");
    trio_expect(C, "EXEC", "nil");
    trio_check(trio_stored(C, "k").count == 2, "the writes of both blocks are kept as siblings");
    trio_check(gr_node_stats(trio_node(C)).conditional_conflicts == 1, "the conflict is counted");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"an indeterminate flush can take effect later", indeterminate_flush_takes_effect_later, 1,
            {0}},
        {"FLUSHDB clears one database, and FLUSHALL all", databases, 2, {GR_CANARY_FLOOR_UNSWEPT}},
        {"a flush deletes a write that its node has missed", through_one_who_has_missed_it, 2,
            {GR_CANARY_ONE_BOOK}},
        {"a flush reaches a node that was unreachable", one_is_away, 2, {0}},
        {"a flush deletes a write that only a hint has", only_a_hint_has_it, 1, {0}},
        {"a write in a gap of the clock survives a flush", gaps, 1, {0}},
        {"a late write does not undo a flush", late, 1, {0}},
        {"a flush takes effect before its purge", at_once, 2, {0}},
        {"a series of flushes slows the purge without stopping it", series, 2, {0}},
        {"the number of dropped buckets is limited", limits_dropped_buckets, 2, {0}},
        {"SETNX succeeds on both sides of a network partition", both_succeed, 1, {GR_CANARY_NONE}},
        {"watched blocks commit at two coordinators", both_watch, 2, {GR_CANARY_NONE}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
