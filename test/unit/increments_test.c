// Tests of increments that are combined into one write (core/command/increments.c), on three nodes.
#include "test/trio.h"

static uint64_t writes(void)
{
    return gr_node_stats(trio_node(A)).replica_writes;
}

// The coordinator A has an unanswered write when the commands of B and C arrive.
static void queue_behind(const char *first, const char *second, const char *third)
{
    trio_begin(A, first);
    trio_hold_syncs(true);
    trio_pass(1);
    trio_begin(B, second);
    trio_begin(C, third);
    trio_pass(1);
    trio_hold_syncs(false);
}

// Commands wait for a ping unless their coordinator has answered recently.
static void warm_up(const char *command)
{
    (void)trio_ask(B, "%s", command);
    (void)trio_ask(C, "%s", command);
}

// increments-1, increments-2, increments-3.
static void one_write(void)
{
    warm_up("INCR n");
    uint64_t before = writes(), reads = trio_sent(GR_MSG_READ);
    queue_behind("INCRBY n 100", "INCRBY n 10", "INCRBY n 1000");
    trio_expect(A, "", "102");
    trio_expect(B, "", "112");
    trio_expect(C, "", "1112");
    trio_check(writes() == before + 2, "two increments share a write");
    trio_check(trio_sent(GR_MSG_READ) == reads + 2, "the group makes its own quorum read");
    trio_expect(B, "WAIT 2 1000", "2");
    trio_expect(C, "WAIT 2 1000", "2");
    trio_everywhere("GET n", "1112");
}

static void fields(void)
{
    warm_up("HINCRBY h f -1");
    queue_behind("HINCRBY h f -1", "HINCRBY h f -10", "HINCRBY h f -100");
    trio_expect(A, "", "-3");
    trio_expect(B, "", "-13");
    trio_expect(C, "", "-113");
    trio_check(trio_reached(A, GR_PROBE_INCREMENTS_COMBINED) == 1, "one field is combined");
    queue_behind("HINCRBY h f 0", "HINCRBY h f 1", "HINCRBY h g 5");
    trio_expect(A, "", "-113");
    trio_expect(B, "", "-112");
    trio_expect(C, "", "5");
}

// increments-1. The total is in range, but the first sum is not.
static void opposite_signs(void)
{
    trio_expect(A, "SET n 9223372036854775800", "OK");
    warm_up("INCR n");
    queue_behind("INCR n", "INCRBY n 10", "DECRBY n 10");
    trio_expect(A, "", "9223372036854775803");
    trio_expect(B, "", "-ERR");
    trio_expect(C, "", "9223372036854775793");
}

// increments-3.
static void total_overflows(void)
{
    trio_expect(A, "SET n 9223372036854775800", "OK");
    warm_up("INCR n");
    queue_behind("INCR n", "INCRBY n 3", "INCRBY n 3");
    trio_expect(A, "", "9223372036854775803");
    trio_expect(B, "", "9223372036854775806");
    trio_expect(C, "", "-ERR");
    trio_check(
        trio_reached(A, GR_PROBE_INCREMENTS_COMBINED) == 1, "the increments were first combined");
    trio_everywhere("GET n", "9223372036854775806");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"queued increments share one write", one_write, 2, {0}},
        {"only increments of one field are combined", fields, 2, {0}},
        {"opposite signs are not combined", opposite_signs, 2, {0}},
        {"a total that overflows is executed one by one", total_overflows, 2, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
