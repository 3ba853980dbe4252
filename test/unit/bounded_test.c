// Tests of bounded reads and their stamps (core/request/get_bounded.c, core/stamps.c), on three nodes.
//
// A node that is low on disk space rejects new data. That is how a source misses a write here.
#include <stdio.h>
#include <string.h>

#include "test/trio.h"

enum { MAX_AGE_MS = 5000, POLL_MS = 1500, TOKEN_BYTES = 200 };

static uint64_t questions(void)
{
    return trio_sent(GR_MSG_READ) + trio_sent(GR_MSG_MATCH);
}

static uint64_t alone(int node)
{
    return gr_node_stats(trio_node(node)).reads_alone;
}

// Every node has begun stamping, has chosen its source for `k`, and is complete beyond all stamps.
static void begin_bounded(void)
{
    trio_set(GR_AGREED_MAX_AGE, MAX_AGE_MS);
    trio_set(GR_AGREED_READS, 1);
    trio_expect(A, "SET k old", "OK");
    trio_everywhere("GET k", "old");
    trio_pass(POLL_MS);
}

// The reply is a context, then these values.
static void expect_values(int node, const char *command, const char *values)
{
    const char *reply = trio_ask(node, "%s", command), *behind = strchr(reply, ' ');
    trio_check(strcmp(behind != NULL ? behind + 1 : reply, values) == 0, command);
}

static void one_replica_answers(void)
{
    begin_bounded();
    trio_expect(A, "HSET h f 1 g 2", "2");
    trio_expect(A, "INCRBY n 7", "7");
    trio_pass(POLL_MS);
    uint64_t asked = questions(), before = alone(B);
    trio_expect(B, "MGET k none n", "[old nil 7]");
    trio_expect(B, "HMGET h g none", "[2 nil]");
    trio_expect(B, "HLEN h", "2");
    trio_expect(B, "SET k new", "OK");
    trio_expect(B, "GET k", "new");
    trio_check(questions() == asked, "no peer is asked, even after a write of its own");
    trio_check(alone(B) == before + 6, "each read is counted");
}

static void uncached_key(void)
{
    trio_config(B)->cache_bytes_max = 0;
    trio_restart(B);
    trio_mend();
    begin_bounded();
    uint64_t asked = questions(), before = alone(B);
    trio_expect(B, "GET k", "old");
    trio_check(questions() == asked && alone(B) == before + 1,
        "the receiving node answers from its own store");
}

static void other_source(void)
{
    trio_anew_with(2);
    begin_bounded();
    uint64_t asked = questions();
    trio_expect(C, "GET k", "old");
    trio_check(questions() == asked + 1 && alone(C) == 1, "one owner is asked");
}

static void slow_source(void)
{
    trio_anew_with(2);
    begin_bounded();
    trio_delay(A, true);
    int64_t began = trio_ms();
    trio_expect(C, "GET k", "old");
    trio_check(trio_ms() - began < TRIO_DELAY_MS, "the other owner answers first");
    trio_check(alone(C) == 0, "the bounded read falls back to a quorum read");
}

// get_bounded-3.
static void slow_source_of_a_strict_read(void)
{
    trio_anew_with(2);
    begin_bounded();
    trio_delay(A, true);
    trio_link(B, C, false);
    expect_values(C, "GR.GET k MAXAGE 60000", "[old]]");
}

// Only B has the newest value, and messages to C are slow.
static void leave_newest_value_at_b(void)
{
    begin_bounded();
    trio_low_space(C, true);
    trio_expect(C, "SET k stamped", "OK");
    trio_low_space(A, true);
    trio_expect(B, "SET k new", "-INCOMPLETE");
    trio_delay(C, true);
}

// get-6. B is asked again for its value, and its link goes down before that value arrives.
static void lost_value_of_a_strict_read(void)
{
    leave_newest_value_at_b();
    trio_link(A, C, false);
    trio_begin(C, "GR.GET k MAXAGE 60000");
    trio_pass(1);
    trio_pass(TRIO_DELAY_MS + 10);
    trio_link(A, C, true);
    trio_link(B, C, false);
    expect_values(C, "", "[stamped]]");
}

// get-6, get_bounded-3. The read needs all owners, so it waits for B although the two others have answered.
static void slow_value_of_a_strict_read(void)
{
    leave_newest_value_at_b();
    uint64_t before = trio_reached(C, GR_PROBE_GET_ASKED_AGAIN);
    expect_values(C, "GR.GET k MAXAGE 0", "[new]]");
    trio_check(trio_reached(C, GR_PROBE_GET_ASKED_AGAIN) > before, "B is asked again");
}

// get_bounded-3. No other owner can replace the slow source.
static void source_of_a_strict_read_is_not_hedged(void)
{
    trio_anew_with(2);
    begin_bounded();
    trio_delay(A, true);
    uint64_t before = alone(C), asked = questions();
    expect_values(C, "GR.GET k MAXAGE 60000", "[old]]");
    trio_check(alone(C) == before + 1, "the source suffices");
    trio_check(questions() == asked + 1, "only the source is asked");
    trio_pass(MAX_AGE_MS);
    trio_check(gr_node_stats(trio_node(C)).memory == 0, "the call has ended");
}

// get_bounded-3, get_source-1.
static void silent_source_is_replaced(void)
{
    trio_anew_with(2);
    begin_bounded();
    trio_mute(A, true);
    trio_expect(C, "GR.GET k R 1 MAXAGE 60000", "-STALE");
    expect_values(C, "GR.GET k R 1 MAXAGE 60000", "[old]]");
}

// get_bounded-2. The slow source suffices, but the other owner has shown a newer value and is slow too.
static void slow_value_after_the_source(void)
{
    trio_anew_with(2);
    begin_bounded();
    trio_low_space(A, true);
    trio_expect(B, "SET k new", "OK");
    trio_link(A, B, false);
    trio_delay(A, true);
    trio_begin(C, "GET k");
    trio_pass(TRIO_DELAY_MS / 2);
    trio_delay(B, true);
    trio_expect(C, "", "new");
    trio_low_space(A, false);
}

// redis_bounded-1.
static void who_asks_for_it(void)
{
    begin_bounded();
    trio_set(GR_AGREED_READS, 0);
    trio_cut(B);
    trio_expect(B, "GET k", "-TRYAGAIN");
    trio_expect(B, "READONLY", "OK");
    trio_heal();
    trio_pass(POLL_MS);
    trio_cut(B);
    trio_expect(B, "GET k", "old");
    trio_expect(B, "GR.GET k R 2", "-TRYAGAIN");
    trio_heal();
    uint64_t before = alone(B);
    trio_expect(B, "WATCH other", "OK");
    trio_expect(B, "GET k", "old");
    trio_expect(B, "MULTI", "OK");
    trio_expect(B, "GET k", "QUEUED");
    trio_expect(B, "EXEC", "[old]");
    trio_set(GR_AGREED_READS, 1);
    trio_expect(B, "READWRITE", "OK");
    trio_expect(B, "GET k", "old");
    trio_expect(B, "RESET", "RESET");
    trio_props("default", "r", "2");
    trio_expect(B, "GET k", "old");
    trio_check(alone(B) == before, "none of these reads is bounded");
}

// get_bounded-1, get_bounded-2, get_bounded-3.
static void the_bound(void)
{
    begin_bounded();
    trio_cut(B);
    trio_expect(A, "SET k new", "OK");
    trio_pass(MAX_AGE_MS / 2);
    trio_expect(B, "GET k", "old");
    expect_values(B, "GR.GET k MAXAGE 5000", "[old]]");
    trio_expect(B, "GR.GET k MAXAGE 2000", "-STALE");
    trio_pass(MAX_AGE_MS / 2);
    trio_expect(B, "GET k", "-TRYAGAIN");
    trio_expect(A, "GET k", "new");
    trio_expect(A, "GR.GET k MAXAGE 5000", "-STALE");
    trio_heal();
    expect_values(B, "GR.GET k MAXAGE 0", "[new]]");
    trio_check(gr_node_stats(trio_node(B)).reads_stale == 1, "the failure is counted");
}

static void own_write(void)
{
    begin_bounded();
    trio_low_space(B, true);
    trio_expect(B, "APPEND k er", "5");
    trio_expect(B, "GET k", "older");
    trio_low_space(B, false);
}

// Polls are frequent, so that one falls between the commits of the two keys.
static void own_transaction(void)
{
    trio_config(B)->lag_interval = gr_span_ms(TRIO_DELAY_MS / 5);
    trio_restart(B);
    trio_mend();
    begin_bounded();
    trio_low_space(B, true);
    trio_delay(A, true);
    trio_expect(B, "MULTI", "OK");
    trio_expect(B, "SET other 1", "QUEUED");
    trio_expect(B, "SET k new", "QUEUED");
    trio_expect(B, "EXEC", "[OK OK]");
    trio_expect(B, "GET k", "new");
    trio_low_space(B, false);
}

// The source returns a count without the elements, to which no flush watermark can be applied.
static void own_flush(void)
{
    trio_anew_with(2);
    trio_expect(A, "HSET {k}h f 1 g 2", "2");
    begin_bounded();
    trio_link(A, C, false);
    trio_expect(C, "FLUSHALL", "OK");
    trio_heal();
    uint64_t before = alone(C);
    (void)trio_ask(C, "HLEN {k}h");
    trio_check(alone(C) == before, "the source does not answer alone");
}

static void monotonic_reads(void)
{
    begin_bounded();
    trio_low_space(B, true);
    trio_expect(A, "SET k new", "OK");
    trio_expect(B, "GET k", "old");
    expect_values(B, "GR.GET k R 2", "[new]]");
    trio_expect(B, "GET k", "new");
    trio_low_space(B, false);
}

static void change_of_source(void)
{
    trio_anew_with(2);
    begin_bounded();
    trio_low_space(B, true);
    trio_expect(A, "SET k new", "OK");
    trio_expect(C, "GET k", "new");
    trio_link(A, C, false);
    trio_set(GR_AGREED_PR, 1); // the quorum read that follows must not be degraded
    trio_expect(C, "GET k", "-TRYAGAIN");
    trio_low_space(B, false);
}

static void first_bounded_read(void)
{
    trio_expect(A, "SET k old", "OK");
    trio_low_space(B, true);
    trio_expect(B, "APPEND k er", "5");
    expect_values(B, "GR.GET k MAXAGE 5000", "[older]]");
    trio_low_space(B, false);
}

// redis_bounded-2.
static void new_connection(void)
{
    begin_bounded();
    trio_low_space(B, true);
    trio_low_space(C, true);
    (void)trio_ask(A, "GR.PUT k \"\" new OVERWRITE W 1");
    trio_everywhere("EXISTS k", "1");
    trio_reconnect(B);
    trio_expect(B, "GET k", "new");
    trio_expect(C, "GET k", "old");
    trio_expect(C, "READONLY", "OK");
    trio_link(B, C, false);
    trio_expect(C, "GET k", "new");
    trio_low_space(B, false);
    trio_low_space(C, false);
}

// get_source-2.
static void early_poll(void)
{
    begin_bounded();
    for (int i = 0; i < 3; i++) {
        trio_reconnect(B);
        uint64_t before = alone(B);
        for (int ms = 0; ms < 50; ms++)
            trio_expect(B, "GET k", "old");
        trio_check(alone(B) >= before + 20, "a busy connection does not wait for the next poll");
        trio_pass(600);
    }
}

// get_bounded-4.
static void after_a_context(void)
{
    char command[TOKEN_BYTES + 32];
    begin_bounded();
    trio_low_space(B, true);
    snprintf(
        command, sizeof command, "GR.GET k AFTER %s", trio_ask(A, "GR.PUT k \"\" new OVERWRITE"));
    uint64_t asked = questions();
    expect_values(C, command, "[new]]");
    trio_check(questions() == asked, "a source that has the write answers alone");
    expect_values(B, command, "[new]]");
    trio_cut(B);
    trio_expect(B, command, "-STALE");
    trio_expect(A, "GR.GET k AFTER nonsense", "-BADCONTEXT");
    trio_low_space(B, false);
}

static void owners_must_acknowledge(void)
{
    trio_anew_with(1);
    trio_cut(A);
    trio_expect(C, "SET k 1", "OK");
    trio_set(GR_AGREED_PW, 1);
    trio_expect(C, "SET k 2", "-TRYAGAIN");
    trio_expect(C, "INCR n", "-TRYAGAIN");
    trio_heal();
    trio_expect(C, "MULTI", "OK");
    trio_expect(C, "SET k 3", "QUEUED");
    trio_expect(C, "EXEC", "[OK]");
    trio_check(gr_node_stats(trio_node(C)).commits == 1, "the transaction commits");
}

int main(void)
{
    static const struct trio_story story[] = {
        {"one replica answers alone", one_replica_answers, 2, {0}},
        {"one replica answers for an uncached key", uncached_key, 2, {0}},
        {"a node that is no owner asks one", other_source, 2, {0}},
        {"a slow source is hedged", slow_source, 1, {0}},
        {"a strict read waits for its source", slow_source_of_a_strict_read, 1, {0}},
        {"a strict read replaces a silent source", silent_source_is_replaced, 2, {0}},
        {"a widened read needs its quorum", slow_value_after_the_source, 2, {0}},
        {"a strict read waits for a slow value", slow_value_of_a_strict_read, 2, {0}},
        {"a strict read asks only its slow source", source_of_a_strict_read_is_not_hedged, 2, {0}},
        {"a strict read survives the loss of a replica", lost_value_of_a_strict_read, 2, {0}},
        {"a read is bounded only on request", who_asks_for_it, 2, {0}},
        {"no replica answers alone beyond the bound", the_bound, 2,
            {GR_CANARY_AGE_IGNORED, GR_CANARY_STRICT_AT_QUORUM}},
        {"a client reads its write", own_write, 2, {GR_CANARY_WRITES_UNSTAMPED}},
        {"a client reads its transaction", own_transaction, 2, {0}},
        {"a client reads its flush", own_flush, 1, {0}},
        {"reads are monotonic", monotonic_reads, 2, {0}},
        {"a new source returns no older value", change_of_source, 2, {0}},
        {"a node's first bounded read sees its earlier writes", first_bounded_read, 2, {0}},
        {"a new connection reads no older value", new_connection, 2,
            {GR_CANARY_CONNECTION_UNSTAMPED}},
        {"a poll is brought forward", early_poll, 2, {0}},
        {"a read with AFTER returns the write or STALE", after_a_context, 2, {0}},
        {"the cluster's pw applies to every write", owners_must_acknowledge, 1, {0}},
    };
    return trio_tell(story, GR_COUNT(story));
}
