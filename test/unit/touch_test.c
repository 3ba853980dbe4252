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

// get-10. C has no replica.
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

// ---- in transactions (kept_value.c) ------------------------------------------------------------

static const char LONG_VALUE[] = "a-value-that-no-message-of-a-ttl-update-may-carry";
static int values_sent;

static bool count_values(int from, int to, const struct gr_message *message, size_t frame_bytes)
{
    (void)from, (void)to, (void)frame_bytes;
    const struct gr_record *record = NULL;
    if (message->type == GR_MSG_COMMAND)
        record = &message->command->draft;
    else if (message->type == GR_MSG_RESULT && message->result->grant != NULL)
        record = &message->result->grant->state;
    values_sent += record != NULL && gr_record_value_bytes(record) > 0;
    return false;
}

static void begin_block(void)
{
    for (int node = A; node < TRIO; node++)
        trio_config(node)->kept_value_min = sizeof LONG_VALUE - 1;
    restart_all();
    trio_check(trio_ask(A, "SET k %s", LONG_VALUE)[0] == 'O', "the value is written");
    values_sent = 0;
    trio_watch(count_values);
    trio_expect(B, "MULTI", "OK");
    queue(B, "EXPIRE k 100");
    queue(B, "EXPIRE k 200");
}

// kept_value-1, kept_value-3.
static void a_block_sends_no_value(void)
{
    begin_block();
    trio_expect(B, "EXEC", "[1 1]");
    trio_check(values_sent == 0, "neither the grant nor the commit has the value");
    for (int node = A; node < TRIO; node++)
        expect_stored(node, LONG_VALUE);
    trio_everywhere("TTL k", "200");
}

// kept_value-2.
static void a_later_step_loads_the_value(void)
{
    begin_block();
    queue(B, "GETRANGE k 0 6");
    trio_expect(B, "EXEC", "[1 1 a-value]");
    trio_check(values_sent == 1, "only one grant has the value");
    trio_everywhere("GET k", LONG_VALUE);
    trio_everywhere("TTL k", "200");
}

// kept_value-3.
static void a_block_with_two_keys_commits_both(void)
{
    begin_block();
    queue(B, "INCR other");
    trio_expect(B, "EXEC", "[1 1 1]");
    trio_everywhere("GET k", LONG_VALUE);
}

static void a_block_replaces_the_kept_value(void)
{
    begin_block();
    queue(B, "SET k other KEEPTTL");
    trio_expect(B, "EXEC", "[1 1 OK]");
    for (int node = A; node < TRIO; node++)
        expect_stored(node, "other");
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
        {"a block sends no value", a_block_sends_no_value, 2, {0}},
        {"a later step loads the value", a_later_step_loads_the_value, 2, {0}},
        {"a block replaces the kept value", a_block_replaces_the_kept_value, 2, {0}},
        {"a block with two keys commits both", a_block_with_two_keys_commits_both, 2, {0}},
    };
    return trio_tell(story, GR_COUNT(story));
}
