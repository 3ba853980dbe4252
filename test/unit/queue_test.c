// Tests blocking pops on three nodes. Node A coordinates at first.
#include <stdio.h>
#include <string.h>

#include "test/trio_inside.h"

enum { A2 = A + TRIO, PROMPT_MS = 30, PROBE_MS = 1300 };

static bool has_reply(int client)
{
    return gr_redis_output(trio.client[client].session)->size > 0;
}

static void block(int client, const char *command)
{
    trio_begin(client, command);
    trio_pass(PROMPT_MS);
    trio_check(!has_reply(client), "the client waits");
}

static void expect_within(int client, int64_t ms, const char *reply)
{
    trio_pass(ms);
    trio_check(has_reply(client), "the reply is in time");
    trio_expect(client, "", reply);
}

// waiters-1, waiters-2.
static void wakes_through_any_node(void)
{
    for (int waiter = A; waiter < TRIO; waiter++) {
        for (int pusher = A + TRIO; pusher < 2 * TRIO; pusher++) {
            block(waiter, "BLPOP other q 0");
            trio_expect(pusher, "RPUSH q job", "1");
            expect_within(waiter, PROMPT_MS, "[q job]");
        }
    }
    block(B, "BZPOPMIN z 0");
    trio_expect(C, "ZADD z 2 b 1 a", "2");
    expect_within(B, PROMPT_MS, "[z a 1]");
    block(B, "BLMOVE q taken LEFT RIGHT 0");
    trio_expect(C, "RPUSH new job", "1");
    trio_expect(C, "RENAME new q", "OK");
    expect_within(B, PROMPT_MS, "job");
    trio_everywhere("LRANGE taken 0 -1", "[job]");
}

// redis_block-1.
static void serves_in_order_of_arrival(void)
{
    block(B3, "BLPOP q 0");
    block(B, "BLPOP q 0");
    block(B2, "BLPOP q 0");
    trio_expect(C, "RPUSH q 1", "1");
    expect_within(B3, PROMPT_MS, "[q 1]");
    block(B3, "BLPOP q 0");
    trio_expect(C, "RPUSH q 2 3", "2");
    expect_within(B, PROMPT_MS, "[q 2]");
    expect_within(B2, 0, "[q 3]");
    trio_check(!has_reply(B3), "the last to arrive still waits");
}

// waiters-2. The coordinator's own client asks again at once.
static void lets_the_nodes_take_turns(void)
{
    int taken[TRIO] = {};
    for (int node = A; node < TRIO; node++)
        block(node, "BLPOP q 0");
    for (int job = 0; job < 30; job++) {
        trio_expect(A2, "RPUSH q job", "1");
        trio_pass(PROMPT_MS);
        for (int node = A; node < TRIO; node++) {
            if (!has_reply(node))
                continue;
            trio_expect(node, "", "[q job]");
            taken[node]++;
            block(node, "BLPOP q 0");
        }
    }
    trio_check(taken[A] + taken[B] + taken[C] == 30, "each job is taken once");
    trio_check(taken[A] >= 8 && taken[B] >= 8 && taken[C] >= 8, "no node starves");
}

// waiters-1, waiters-2.
static void wakes_the_next_node(void)
{
    block(B, "BLPOP q 0");
    block(C, "BLPOP q 0");
    trio_reconnect(B);
    trio_expect(A, "RPUSH q job", "1");
    expect_within(C, PROMPT_MS, "[q job]");
    block(B, "BLPOP q 1");
    block(C, "BLPOP other 2");
    trio_pass(10'000);
    uint64_t before = trio_sent(GR_MSG_WAKE);
    trio_expect(A, "RPUSH q job", "1");
    trio_check(trio_sent(GR_MSG_WAKE) == before, "a node that has stopped asking is forgotten");
}

// waiters-1, redis_block-2.
static void survives_a_lost_wake_up_and_a_failover(void)
{
    block(B, "BRPOP q 0");
    trio_drop(GR_MSG_WAKE, true);
    trio_expect(C, "RPUSH q 1", "1");
    expect_within(B, PROBE_MS, "[q 1]");
    trio_drop(GR_MSG_WAKE, false);
    block(B, "BRPOP q 0");
    trio_cut(A);
    trio_expect(C, "RPUSH q 2", "1");
    expect_within(B, 2 * PROBE_MS, "[q 2]");
}

static void times_out(void)
{
    block(B, "BLPOP q 0.2");
    trio_pass(160);
    trio_check(!has_reply(B), "the timeout has not passed");
    expect_within(B, 20, "nil");
    trio_expect(B, "BLPOP q -1", "-ERR");
    trio_expect(B, "MULTI", "OK");
    trio_expect(B, "BLPOP q 0", "QUEUED");
    trio_expect(B, "EXEC", "[nil]");
}

// redis_block-4.
static void pops_nothing_for_a_closed_connection(void)
{
    block(B, "BLPOP q 0");
    block(B2, "BLPOP q 0");
    trio_reconnect(B);
    trio_expect(C, "RPUSH q 1 2", "2");
    expect_within(B2, PROMPT_MS, "[q 1]");
    trio_pass(PROBE_MS);
    trio_expect(C, "LRANGE q 0 -1", "[2]");
}

// redis_block-5.
static void reports_errors(void)
{
    trio_expect(C, "SET text v", "OK");
    trio_expect(B, "BLPOP text 0", "-WRONGTYPE");
    block(B, "BLPOP q 0");
    trio_expect(C, "SET q v", "OK");
    trio_pass(PROBE_MS);
    trio_check(!has_reply(B), "a waiter ignores a key of another type");
    trio_cut(B);
    trio_check(trio_ask(B, "%s", "")[0] == '-', "a waiter on an isolated node gets an error");
}

// redis_block-2, redis_block-3.
static void shares_its_probes(void)
{
    block(B, "BLPOP q 0");
    block(B2, "BLPOP q 0");
    block(B3, "BLPOP q 0");
    uint64_t before = trio_sent(GR_MSG_COMMAND);
    trio_pass(10'000);
    trio_check(trio_sent(GR_MSG_COMMAND) - before <= 10, "the node sends one probe per second");
}

int main(void)
{
    static const struct trio_story story[] = {
        {"a push wakes a client of any node", wakes_through_any_node, 2, {}},
        {"waiters are served in the order of their arrival", serves_in_order_of_arrival, 2, {}},
        {"the nodes take turns", lets_the_nodes_take_turns, 2, {}},
        {"a waiter survives a lost wake-up and a failover", survives_a_lost_wake_up_and_a_failover,
            2, {}},
        {"the next node is woken if the first takes nothing", wakes_the_next_node, 2, {}},
        {"a waiter times out", times_out, 2, {}},
        {"a closed connection pops nothing", pops_nothing_for_a_closed_connection, 2, {}},
        {"a waiter gets errors", reports_errors, 2, {}},
        {"the waiters of a key share their probes", shares_its_probes, 2, {}},
    };
    return trio_tell(story, GR_COUNT(story));
}
