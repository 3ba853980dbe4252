// Tests that transactions are whole and that one client's writes keep their order, on three nodes.
#include <stdlib.h>
#include <string.h>

#include "core/command/command.h"
#include "test/unit/large_keys.h"

// The commands are separated by line breaks. Ask "" for the reply of EXEC.
static void begin_block(int client, const char *commands)
{
    int count = 0;
    for (const char *at = commands; at != NULL; at = strchr(at + 1, '\n'))
        count++;
    trio_expect(client, "MULTI", "OK");
    trio_begin(client, commands);
    trio_check(strchr(trio_replies(client, count), '-') == NULL, "the commands are queued");
    trio_begin(client, "EXEC");
}

static void expect_block(int client, const char *commands, const char *reply)
{
    begin_block(client, commands);
    trio_expect(client, "", reply);
}

// transaction-6.
static void lock_timeout_fails_the_block(void)
{
    trio_expect(B, "MSET from 100 to 100", "OK");
    trio_hold_lock("from", true);
    expect_block(B, "DECRBY from 10\nINCRBY to 10", "-NOTDONE");
    expect_block(B, "INCRBY to 10\nDECRBY from 10", "-NOTDONE");
    trio_everywhere("GET to", "100");
    expect_block(B, "INCR to\nGR.GET to\nDECR from\nINCR to", "-INCOMPLETE");
    trio_hold_lock("from", false);
    trio_everywhere("MGET from to", "[100 101]");
    expect_block(B, "LPOP from\nINCR to", "[-WRONGTYPE 102]");
}

// redis_transaction-5. GR.GET does not use a working copy.
static void failed_barrier_fails_the_block(void)
{
    trio_cut(C);
    expect_block(B, "GR.GET k R 3\nINCR n", "-NOTDONE");
    trio_expect(B, "GET n", "nil");
    expect_block(B, "INCR n\nGR.GET k R 3", "-INCOMPLETE");
    trio_expect(B, "GET n", "1");
}

// degraded-7. One of the two owners is down, and C is the fallback node.
static void login_without_read_quorum(void)
{
    trio_anew_with(2);
    trio_expect(A, "HSET old stale 1", "1");
    trio_expect(A, "SET used 1", "OK");
    trio_cut(B);
    expect_block(A, "DEL new\nHSET new user 1\nEXPIRE new 600", "[0 1 1]");
    expect_block(A, "DEL old\nHSET old user 1", "[1 1]");
    expect_block(A, "DEL token\nINCR paid", "-NOTDONE");
    expect_block(A, "DEL token\nSELECT 1\nSET token 1", "-NOTDONE");
    expect_block(A, "DEL a b\nMSET a 1 b 2", "[0 OK]");
    expect_block(A, "DEL used\nEXPIRE used 9\nSET used 1 XX\nINCR paid", "-NOTDONE");
    expect_block(A, "INCR limit\nEXPIRE limit 600", "[1 1]");
    trio_mend();
    trio_everywhere("HGETALL old", "[user 1]");
    trio_everywhere("EXISTS new paid", "1");
}

// Of a reply that begins with that of TIME.
static int64_t time_us_of(const char *reply)
{
    char *end;
    int64_t seconds = strtoll(reply + strspn(reply, "["), &end, 10);
    trio_check(*end == ' ', reply);
    return seconds * 1000000 + strtoll(end, NULL, 10);
}

// redis_time-1, transaction-9. B has returned a value from a clock that is half a second ahead.
static void time_rises_on_one_key(void)
{
    struct gr_request earlier = {.op = GR_OP_ABORT,
        .transaction = {.number = 1000, .time_us = time_us_of(trio_ask(B, "TIME")) + 500000}};
    trio_event(B, (struct gr_event){.type = GR_EVENT_REQUEST, .request = &earlier});
    int64_t latest = 0;
    for (int i = 0; i < 3 * TRIO; i++) {
        begin_block(i % TRIO, i % 2 == 0 ? "TIME\nINCR n" : "TIME\nGET n");
        int64_t time = time_us_of(trio_ask(i % TRIO, "%s", ""));
        trio_check(time > latest, "TIME is above that of the block before");
        latest = time;
    }
}

// redis_time-2, redis_time-3.
static void time_follows_the_lock(void)
{
    trio_hold_lock("n", true);
    expect_block(B, "TIME\nINCR n", "-NOTDONE");
    begin_block(B, "TIME\nSELECT 1\nINCR n\nSELECT 0\nTIME");
    trio_check(trio_ask(B, "%s", "")[0] == '[', "no key of another database is locked");
    begin_block(B, "TIME\nINCR n");
    trio_pass(TRIO_DELAY_MS);
    int64_t locked = time_us_of(trio_ask(B2, "TIME"));
    trio_hold_lock("n", false);
    trio_check(time_us_of(trio_ask(B, "%s", "")) > locked, "TIME is read after the wait");
}

// abandoned-2. The command arrives after a pause. Its sender still waits, so it runs as a transaction.
static void command_outlasts_a_pause(void)
{
    trio_expect(B, "APPEND k a", "1");
    trio_delay(A, true);
    trio_begin(B, "APPEND k b");
    trio_pass(1);
    trio_delay(A, false);
    trio_jump(1000);
    trio_expect(B, "", "2");
    trio_check(trio_reached(B, GR_PROBE_COMMAND_SOLO) == 1, "the coordinator has refused it");
    trio_everywhere("GET k", "ab");
}

// degraded-7.
static void deleted_key_needs_no_read_quorum(void)
{
    trio_anew_with(2);
    trio_cut(B);
    expect_block(A, "DEL a\nSET a 1 NX", "[0 OK]");
    expect_block(A, "DEL b\nGETSET b 1", "[0 nil]");
    expect_block(A, "DEL c\nZADD c 1 xx", "[0 1]");
    expect_block(A, "DEL d\nZADD d CH XX 1 m", "-NOTDONE");
}

// transaction-10.
static void missing_read_quorum_is_reported_at_once(void)
{
    trio_anew_with(2);
    trio_expect(A, "SET text a", "OK");
    trio_cut(B);
    expect_block(A, "GET k\nSET k 1 NX", "-NOTDONE");
    expect_block(A, "SADD text m\nGETDEL text", "-NOTDONE");
    trio_check(gr_node_stats(trio_node(A)).restarts == 2, "each block restarts once");
}

// transaction-8, put_dot-1. Each GR.GET waits for C, and the first commits the INCR.
static void delete_follows_a_concurrent_set(void)
{
    trio_skip_terms();
    use_tiny_sizes(GR_WRITE_ELEMENTS);
    trio_expect(A, "HSET h f1 1 f2 2", "2");
    trio_expect(C, "HINCRBY h f3 1", "1");
    trio_expect(A, "INCRBY n 0", "0");
    trio_delay(C, true);
#define SLOW_STEP "GR.GET o R 3\nSET o 1\n"
    begin_block(
        B, "INCR n\nHEXISTS h f1\n" SLOW_STEP SLOW_STEP SLOW_STEP SLOW_STEP SLOW_STEP "DEL h");
    trio_pass(TRIO_DELAY_MS);
    trio_expect(A, "SET h text", "OK");
    const char *reply = trio_ask(B, "%s", "");
    trio_check(strncmp(reply, "[1 1 ", 5) == 0, reply);
    trio_delay(C, false);
    trio_mend();
    trio_everywhere("MGET n h", "[1 nil]");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"a lock timeout fails the whole block", lock_timeout_fails_the_block, 2, {GR_CANARY_NONE}},
        {"a failed barrier fails the whole block", failed_barrier_fails_the_block, 2,
            {GR_CANARY_NONE}},
        {"a login needs no read quorum", login_without_read_quorum, 2, {0}},
        {"TIME rises in the order of a key", time_rises_on_one_key, 2, {0}},
        {"TIME waits for the locks", time_follows_the_lock, 2, {GR_CANARY_NONE}},
        {"a command from before a pause runs as a transaction", command_outlasts_a_pause, 2, {0}},
        {"a key that the block has deleted needs no read quorum", deleted_key_needs_no_read_quorum,
            2, {GR_CANARY_NONE}},
        {"a missing read quorum is reported at once", missing_read_quorum_is_reported_at_once, 2,
            {0}},
        {"a plain SET does not split a block that deletes its key", delete_follows_a_concurrent_set,
            2, {GR_CANARY_NONE}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
