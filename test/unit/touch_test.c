// Tests of TTL updates that are sent without their values (sloppy_quorum-13), on three nodes.
#include "test/unit/large_keys.h"

static void expect_stored(int node, const char *value)
{
    struct gr_record stored = trio_stored(node, "k");
    trio_check(stored.count == 1 && stored.sibling->expires.ms != 0 &&
                   gr_bytes_equal(stored.sibling->value, gr_bytes_text(value)),
        "the replica has the value and its TTL");
}

static void replicas_keep_their_values(void)
{
    trio_expect(A, "SET k value", "OK");
    uint64_t deltas = trio_sent(GR_MSG_DELTA);
    trio_expect(B, "EXPIRE k 100", "1");
    trio_check(trio_sent(GR_MSG_DELTA) - deltas == 2, "each replica is sent one write");
    for (int node = A; node < TRIO; node++)
        expect_stored(node, "value");
}

static void replicas_read_their_values(void)
{
    trio_config(B)->cache_value_max = trio_config(C)->cache_value_max = 0;
    restart_all();
    replicas_keep_their_values();
}

// Only A has the value, and only B can complete the write quorum.
static void touch_beside_a_replica_that_is_behind(void)
{
    trio_drop(GR_MSG_PROBE, true);
    trio_drop(GR_MSG_REPAIR, true);
    trio_cut(B);
    trio_expect(A, "SET k new", "OK");
    trio_link(A, B, true);
    trio_cut(C);
    trio_expect(A, "EXPIRE k 100", "1");
    expect_stored(B, "new");
}

static void a_missing_value_is_sent(void)
{
    touch_beside_a_replica_that_is_behind();
    trio_check(trio_reached(B, GR_PROBE_TOUCH_UNKNOWN) == 1, "the replica asks for the value");
}

static void an_older_value_is_replaced(void)
{
    trio_expect(A, "SET k old", "OK");
    a_missing_value_is_sent();
}

static void a_paged_key_is_replaced(void)
{
    use_tiny_sizes(GR_WRITE_ELEMENTS);
    trio_expect(A, "SADD k a b c d e f g h i", "9");
    touch_beside_a_replica_that_is_behind();
}

// sloppy_quorum-14.
static void a_cold_value_is_sent(void)
{
    trio_config(A)->cache_value_max = 0;
    restart_all();
    touch_beside_a_replica_that_is_behind();
    trio_check(trio_reached(B, GR_PROBE_TOUCH_UNKNOWN) == 0, "the first write is complete");
}

// get-11. C has no replica.
static void describes_a_counter(void)
{
    trio_anew_with(2);
    trio_expect(A, "SET k 5 EX 100", "OK");
    trio_expect(C, "TTL k", "100");
    trio_expect(A, "INCR k", "6");
    trio_expect(A, "EXPIRE k 200", "1");
    trio_everywhere("TTL k", "200");
    trio_everywhere("TYPE k", "string");
    trio_everywhere("EXISTS k none", "1");
}

int main(void)
{
    static const struct trio_story story[] = {
        {"replicas keep their values", replicas_keep_their_values, 2, {0}},
        {"replicas read their values", replicas_read_their_values, 2, {0}},
        {"a missing value is sent", a_missing_value_is_sent, 2, {0}},
        {"an older value is replaced", an_older_value_is_replaced, 2, {0}},
        {"a cold value is sent", a_cold_value_is_sent, 2, {0}},
        {"a counter is described", describes_a_counter, 2, {0}},
        {"a paged key is replaced", a_paged_key_is_replaced, 2, {0}},
    };
    return trio_tell(story, GR_COUNT(story));
}
