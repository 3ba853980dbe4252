// Tests of degraded reads, of the commands that use them, and of commands on siblings.
//
// In most stories A and B own all keys, C is their fallback node, and R = W = 2.
#include <string.h>

#include "test/trio.h"

static void lose_an_owner(void)
{
    trio_anew_with(2);
    trio_expect(A, "SET k v", "OK");
    trio_expect(A, "HSET hash f 1 g 2", "2");
    trio_expect(A, "ZADD ranks 1 a 2 b", "2");
    trio_mend();
    trio_cut(B);
}

static void expect_block(const char *first, const char *second, const char *reply)
{
    trio_expect(C, "MULTI", "OK");
    trio_expect(C, first, "QUEUED");
    trio_expect(C, second, "QUEUED");
    trio_expect(C, "EXEC", reply);
}

// ---- reads -------------------------------------------------------------------------------------

static void one_owner_suffices(void)
{
    lose_an_owner();
    trio_expect(A, "MGET k absent", "[v nil]");
    trio_expect(C, "HGETALL hash", "[f 1 g 2]");
    trio_check(gr_node_stats(trio_node(C)).reads_degraded == 1, "the read is counted");
    trio_expect(C, "GR.GET k PR 1", "-TRYAGAIN");
    trio_expect(C, "GR.GET k MAXAGE 0", "-STALE");
    trio_expect(C, "SCAN 0", "-TRYAGAIN");
    trio_set(GR_AGREED_PR, 1);
    trio_expect(C, "GET k", "-TRYAGAIN");
    trio_expect(C, "DEL k", "-TRYAGAIN");
}

static void a_slow_owner_is_awaited(void)
{
    trio_anew_with(2);
    trio_expect(A, "SET k v", "OK");
    trio_drop(GR_MSG_READ, true); // B answers pings, but not this read
    trio_begin(A, "GET k");
    trio_pass(1);
    trio_drop(GR_MSG_READ, false);
    trio_expect(A, "", "-TRYAGAIN");
}

static void a_lone_replica_is_verified(void)
{
    trio_anew_with(2);
    trio_expect(A, "SET k v", "OK");
    trio_mend();
    trio_restart_without(A, "k");
    trio_cut(B);
    trio_expect(C, "GET k", "-TRYAGAIN");
    trio_mend();
    trio_everywhere("GET k", "v");
}

// get_degraded-5. While the answer of A is set aside, the hint that C keeps for A takes its position.
static void a_lone_owner_is_asked_again(void)
{
    trio_anew_with(2);
    trio_cut(A);
    trio_expect(C, "SET k v", "OK");
    trio_drop(GR_MSG_DELTA, true);
    trio_restart_without(A, NULL);
    trio_cut(B);
    trio_link(A, C, true);
    trio_expect(C, "GET k", "v");
}

// R = W = 1, so that B can flush without A.
static void a_flush_is_not_undone(void)
{
    trio_anew_with(2);
    trio_expect(A, "SET k v", "OK");
    trio_mend();
    trio_cut(A);
    trio_expect(C, "FLUSHALL", "OK");
    trio_cut(B);
    trio_props("default", "r", "2");
    trio_link(A, C, true);
    trio_expect(A, "GET k", "nil");
}

// ---- commands ----------------------------------------------------------------------------------

// degraded-1.
static void removals_and_ttl_updates_work(void)
{
    lose_an_owner();
    trio_expect(C, "EXPIRE hash 1000", "1");
    trio_expect(C, "HDEL hash f", "1");
    trio_expect(C, "GETEX k EX 1000", "v");
    trio_expect(A, "PERSIST k", "1");
    trio_expect(C, "DEL k", "1");
    trio_expect(C, "GET k", "nil");
    trio_nothing_is_left("k");
    trio_everywhere("HGETALL hash", "[g 2]");
}

static void a_miss_is_refused(void)
{
    lose_an_owner();
    trio_expect(C, "EXPIRE absent 10", "-TRYAGAIN");
    trio_expect(C, "HDEL hash f absent", "-TRYAGAIN");
    trio_expect(C, "HLEN hash", "2");
}

// degraded-2.
static void a_newer_version_survives(void)
{
    lose_an_owner();
    trio_expect(C, "DEL k", "1");
    trio_pass(10);
    trio_check(trio_ask(B, "GR.PUT k \"\" newer W 1")[0] != '-', "the other owner takes a write");
    trio_mend();
    trio_everywhere("GET k", "newer");
}

// degraded-5.
static void conditions_stay_strict(void)
{
    static const char *const commands[] = {"SET other v NX", "GETDEL k", "APPEND k w", "WATCH k",
        "EXPIRE k 2000 GT", "ZPOPMIN ranks", "ZREMRANGEBYRANK ranks 0 0", "RENAME k other"};
    lose_an_owner();
    trio_expect(C, "EXPIRE k 1000", "1"); // its hint must not vote
    for (size_t i = 0; i < GR_COUNT(commands); i++)
        trio_expect(C, commands[i], "-TRYAGAIN");
}

// degraded-3.
static void conditions_can_be_available(void)
{
    lose_an_owner();
    trio_set(GR_AGREED_CONDITIONAL, GR_CONDITIONAL_AVAILABLE);
    trio_expect(C, "SET other v NX", "OK");
    trio_expect(A, "SET other w NX", "nil");
    trio_expect(C, "DEL absent", "0");
    expect_block("GET k", "APPEND k w", "[v 2]");
    trio_expect(C, "ZREMRANGEBYRANK ranks 0 0", "-TRYAGAIN");
}

// degraded-6, transaction-6.
static void transactions_do_not_write_what_is_stale(void)
{
    lose_an_owner();
    expect_block("GET k", "HLEN hash", "[v 2]");
    expect_block("GET k", "INCR count", "-NOTDONE");
    trio_expect(C, "GET count", "nil");
    expect_block("EXPIRE hash 1000", "DEL k", "[1 1]");
}

// degraded-4.
static void a_delete_needs_an_owner(void)
{
    trio_anew_with(1);
    trio_expect(A, "SET k old", "OK");
    trio_cut(A);
    trio_expect(C, "GET k", "-TRYAGAIN");
    trio_expect(C, "SET k new", "OK");
    trio_expect(C, "DEL k", "-TRYAGAIN");
    trio_expect(C, "GETDEL k", "-TRYAGAIN");
    trio_expect(C, "EXPIRE k -1", "-TRYAGAIN");
    expect_block("SET scratch v", "DEL scratch", "[OK 1]");
}

// ---- siblings ----------------------------------------------------------------------------------

static void write_siblings(const char *later)
{
    trio_cut(C);
    trio_expect(A, "SET k early", "OK");
    trio_pass(10);
    trio_expect(C, later, "OK");
    trio_mend();
}

static void expect_siblings(const char *key)
{
    trio_check(
        strstr(trio_ask(B, "GR.GET %s", key), "[early late]") != NULL, "both siblings are kept");
}

static void siblings_are_kept(void)
{
    write_siblings("SET k late");
    trio_expect(B, "EXPIRE k 1000", "1");
    trio_expect(B, "GETEX k PERSIST", "late");
    expect_siblings("k");
    trio_expect(B, "COPY k copy", "1");
    trio_expect(B, "RENAME k renamed", "OK");
    expect_siblings("copy");
    expect_siblings("renamed");
    trio_expect(B, "MGET k renamed", "[nil late]");
    trio_expect(B, "EXPIRE copy 1", "1");
    trio_nothing_is_left("copy");
}

static void copied_siblings_are_one_write(void)
{
    write_siblings("SET k late");
    uint64_t deltas = trio_sent(GR_MSG_DELTA);
    expect_block("COPY k copy", "EXPIRE copy 1000", "[1 1]");
    trio_check(trio_sent(GR_MSG_DELTA) == deltas + 2, "each other replica gets one write");
    expect_block("COPY k other", "APPEND other !", "[1 5]");
    trio_horizon(); // no dot is missing from a clock
    expect_siblings("copy");
    trio_check(trio_stored(B, "other").count == 1, "a later step replaces all of them");
}

static void siblings_are_copied_without_an_owner(void)
{
    trio_anew_with(1);
    trio_cut(A);
    trio_check(
        trio_ask(C, "GR.PUT k \"\" early")[0] != '-' && trio_ask(C, "GR.PUT k \"\" late")[0] != '-',
        "siblings are written");
    trio_expect(C, "SET copy old", "OK");
    trio_expect(C, "COPY k copy REPLACE", "-TRYAGAIN");
    trio_set(GR_AGREED_CONDITIONAL, GR_CONDITIONAL_AVAILABLE);
    trio_expect(C, "COPY k copy REPLACE", "1");
    trio_mend();
    expect_siblings("copy");
}

static void hidden_siblings_are_deleted(void)
{
    write_siblings("SET k late EX 100");
    trio_pass(10000);
    trio_expect(B, "GET k", "nil");
    trio_expect(B, "DEL k", "1");
    trio_nothing_is_left("k");
}

// ---- hints with a part of the value (get-9) ----------------------------------------------------

// A is the only owner. It has counted 100, and a hint has 5 more. Only `conditional = available` lets that
// hint answer alone.
static void hint_an_increment(int64_t read_timeout_ms)
{
    trio_anew_with(1);
    trio_config(B)->read_timeout = gr_span_ms(read_timeout_ms);
    trio_restart(B);
    trio_set(GR_AGREED_CONDITIONAL, GR_CONDITIONAL_AVAILABLE);
    trio_expect(B, "INCRBY n 100", "100");
    trio_cut(A);
    trio_expect(B, "INCRBY n 5", "5");
    trio_drop(GR_MSG_DELTA, true);
    trio_heal();
}

// Fallback nodes are asked after half of the timeout, which is before the delayed answer.
static void a_hint_is_not_the_whole_counter(void)
{
    trio_skip_terms();
    hint_an_increment(TRIO_DELAY_MS * 3 / 2);
    trio_delay(A, true);
    trio_expect(B, "GET n", "105");
}

static void hints_answer_once_the_owner_is_silent(void)
{
    trio_skip_terms();
    hint_an_increment(2000);
    trio_drop(GR_MSG_READ, true); // A answers pings, but not this read
    trio_begin(B, "GET n");
    trio_pass(1);
    trio_drop(GR_MSG_READ, false);
    trio_pass(1000);
    trio_drop(GR_MSG_PING, true);
    trio_expect(B, "", "5");
    trio_check(trio_reached(B, GR_PROBE_PEER_SILENT) > 0, "the read has waited for the owner");
}

static void a_busy_owner_is_not_replaced(void)
{
    hint_an_increment(2000);
    trio_config(A)->memory_max = 1;
    trio_restart(A);
    trio_hold_syncs(true);
    trio_begin(A, "SCAN 0"); // It waits for the store, and uses up the memory.
    trio_pass(1);
    int64_t began_ms = trio_ms();
    trio_expect(B, "GET n", "-TRYAGAIN");
    trio_check(trio_ms() - began_ms < 1000, "the refusal does not wait for the timeout");
    trio_hold_syncs(false);
    trio_pass(1000);
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"one owner suffices", one_owner_suffices, 2,
            {GR_CANARY_NEVER_DEGRADED, GR_CANARY_STRICT_DEGRADED}},
        {"a slow owner is awaited", a_slow_owner_is_awaited, 2, {0}},
        {"a hint is not the whole counter", a_hint_is_not_the_whole_counter, 1, {0}},
        {"hints answer once the owner is silent", hints_answer_once_the_owner_is_silent, 1, {0}},
        {"a busy owner is not replaced", a_busy_owner_is_not_replaced, 1, {0}},
        {"a lone replica is verified", a_lone_replica_is_verified, 2, {0}},
        {"a lone owner is asked again", a_lone_owner_is_asked_again, 2, {0}},
        {"a flush is not undone", a_flush_is_not_undone, 1, {0}},
        {"removals and TTL updates work", removals_and_ttl_updates_work, 2, {0}},
        {"a miss is refused", a_miss_is_refused, 2, {0}},
        {"a newer version survives", a_newer_version_survives, 2, {0}},
        {"conditions stay strict", conditions_stay_strict, 2, {0}},
        {"conditions can be available", conditions_can_be_available, 2, {0}},
        {"transactions do not write what is stale", transactions_do_not_write_what_is_stale, 2,
            {0}},
        {"a delete needs an owner", a_delete_needs_an_owner, 1, {0}},
        {"siblings are kept", siblings_are_kept, 1, {GR_CANARY_TOUCH_DISCARDS}},
        {"copied siblings are one write", copied_siblings_are_one_write, 1,
            {GR_CANARY_COMMIT_EACH}},
        {"siblings are copied without an owner", siblings_are_copied_without_an_owner, 1, {0}},
        {"hidden siblings are deleted", hidden_siblings_are_deleted, 1, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
