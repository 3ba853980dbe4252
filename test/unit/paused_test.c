// Tests TTLs on a node whose machine was paused with all its clocks (node-6).
#include <stdlib.h>

#include "test/trio.h"

enum { PAUSE_MS = 4000, TTL_MS = 3000, SLACK_MS = 500 };

static void expect_whole_ttl(int node, const char *key)
{
    trio_check(atoi(trio_ask(node, "PTTL %s", key)) > TTL_MS - SLACK_MS, "the TTL is whole");
}

// The command is the first that the node sees after its pause.
static void expect_after_pause(int node, const char *command, const char *reply)
{
    trio_pause(node, PAUSE_MS);
    trio_expect(node, command, reply);
    trio_pass(TRIO_DOUBT_MS);
    expect_whole_ttl((node + 1) % TRIO, "k");
}

static void write_through(int node)
{
    static const char *const steps[][2] = {{"SET k v NX EX 3", "OK"}, {"SET k w EX 3", "OK"},
        {"EXPIRE k 3", "1"}, {"GETEX k PX 3000", "w"}};
    for (size_t i = 0; i < GR_COUNT(steps); i++)
        expect_after_pause(node, steps[i][0], steps[i][1]);
    trio_expect(node, "DEL k", "1");
}

static void block_through(int node)
{
    trio_expect(node, "MULTI", "OK");
    trio_expect(node, "INCR k", "QUEUED");
    trio_expect(node, "EXPIRE k 3", "QUEUED");
    expect_after_pause(node, "EXEC", "[1 1]");
    trio_expect(node, "DEL k", "1");
}

static void keeps_ttls(void)
{
    for (int node = A; node < TRIO; node++) {
        write_through(node);
        block_through(node);
    }
}

static void keeps_strict_ttls(void)
{
    trio_strict("*");
    write_through(B);
    block_through(B);
    block_through(A);
}

static void keeps_default_ttls(void)
{
    trio_props("default", "ttl", "3");
    for (int node = A; node < TRIO; node++) {
        expect_after_pause(node, "SET k v", "OK");
        trio_expect(node, "DEL k", "1");
        expect_after_pause(node, "SADD k v", "1");
        trio_expect(node, "DEL k", "1");
    }
}

static void keeps_absolute_times(void)
{
    trio_pause(B, PAUSE_MS);
    trio_expect(B, "SET k v NX EXAT 4102444800", "OK");
    trio_expect(C, "EXPIRETIME k", "4102444800");
}

static void replaces_first_put(void)
{
    trio_pause(B, PAUSE_MS);
    trio_check(trio_ask(B, "GR.PUT k \"\" v EX 30")[0] != '-', "the put succeeds");
    trio_check(trio_stored(C, "k").count == 1, "it has no sibling");
    trio_check(atoi(trio_ask(C, "TTL k")) == 30, "the TTL is whole");
}

// put_dot-2. The SET has read the shares of the counter.
static void replaces_counter_without_coordinator(void)
{
    trio_expect(C, "INCR k", "1");
    trio_drop(GR_MSG_DRAW, true);
    expect_after_pause(B, "SET k 7 EX 3", "OK");
    trio_everywhere("GET k", "7");
}

static void waits_to_write(void)
{
    trio_pause(B, PAUSE_MS);
    trio_expect(B, "GET k", "nil");
    uint64_t deltas = trio_sent(GR_MSG_DELTA);
    trio_expect(B, "SET k v EX 3", "OK");
    trio_check(trio_sent(GR_MSG_DELTA) == deltas + 2, "it is written once");
    expect_whole_ttl(C, "k");
}

// The coordinator of a strict key decides before it has any answer.
static void admits_a_short_lock(void)
{
    trio_strict("*");
    trio_expect(A, "SET other v", "OK");
    trio_expect(A, "GET k", "nil");
    trio_pause(A, PAUSE_MS);
    trio_expect(A, "SET k v NX EX 3", "-INCOMPLETE");
    trio_pause(A, PAUSE_MS);
    trio_expect(A, "SET k v NX", "OK");
}

static void judges_a_ttl_again(void)
{
    static const char *const steps[][2] = {{"GET k", "nil"}, {"SET k w NX", "OK"}};
    trio_strict("*");
    for (size_t i = 0; i < GR_COUNT(steps); i++) {
        trio_expect(A, "SET k v EX 3", "OK");
        trio_pass(TTL_MS);
        trio_pause(A, PAUSE_MS);
        trio_expect(A, steps[i][0], steps[i][1]);
    }
}

// A pause of 0 ms, and a peer whose time is ahead.
static void survives_a_false_doubt(void)
{
    trio_strict("lock");
    trio_expect(A, "GET lock", "nil");
    trio_skew(B, PAUSE_MS);
    trio_skew(C, PAUSE_MS);
    trio_pause(A, 0);
    int64_t began_ms = trio_ms();
    trio_expect(A, "SET lock v NX EX 30", "OK");
    trio_check(trio_ms() >= began_ms + TRIO_DOUBT_MS, "the reply has waited");
    trio_pause(A, 0);
    uint64_t deltas = trio_sent(GR_MSG_DELTA);
    trio_expect(A, "SET k v EX 30", "OK");
    trio_check(trio_sent(GR_MSG_DELTA) == deltas + 2, "a SET is written once");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"commands and blocks keep their TTL", keeps_ttls, 2, {0}},
        {"so they do on strict keys", keeps_strict_ttls, 2, {0}},
        {"a default TTL is kept", keeps_default_ttls, 2, {0}},
        {"an absolute time is unchanged", keeps_absolute_times, 2, {0}},
        {"a repeated put replaces its first version", replaces_first_put, 2, {0}},
        {"so does a SET that has read a counter", replaces_counter_without_coordinator, 2, {0}},
        {"a SET waits for the end of a doubt", waits_to_write, 2, {0}},
        {"a lock with an outdated TTL is not acknowledged", admits_a_short_lock, 2, {0}},
        {"an expired strict key is not shown", judges_a_ttl_again, 2, {0}},
        {"a false doubt causes no error", survives_a_false_doubt, 2, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
