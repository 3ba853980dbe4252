// Tests of key listings that the replicas filter and summarize, on three nodes.
#include <stdio.h>
#include <string.h>

#include "base/random.h"
#include "test/unit/large_keys.h"

static void use_rows(void)
{
    for (int node = A; node < TRIO; node++)
        trio_config(node)->inline_bytes_max = 0;
    restart_all();
}

// keys-7.
static void filters(void)
{
    trio_expect(A, "MSET {k}a:1 v {k}b:1 v", "OK");
    trio_expect(A, "SADD {k}b:2 x y", "2");
    trio_expect(B, "SELECT 1", "OK");
    trio_expect(B, "SADD {k}a:2 x y", "2");
    trio_expect(A, "KEYS *a:?", "[{k}a:1]");
    trio_expect(A, "KEYS *:2", "[{k}b:2]");
    trio_expect(B, "KEYS *", "[{k}a:2]");
    trio_expect(B, "DBSIZE", "1");
    trio_expect(A, "SCAN 0 MATCH *b:* TYPE set", "[0 [{k}b:2]]");
    trio_check(trio_reached(A, GR_PROBE_SCAN_ELEMENTS) == 0, "equal summaries are enough");
}

static void filters_rows(void)
{
    use_rows();
    filters();
}

// redis_scan-7.
static void a_rare_pattern_ends_its_page(void)
{
    for (int i = 0; i < 200; i++)
        trio_check(strcmp(trio_ask(A, "SET {k}%d v", i), "OK") == 0, "a key is written");
    const char *page = trio_ask(A, "SCAN 0 MATCH none COUNT 10");
    trio_check(strncmp(page, "[0 ", 3) != 0 && strstr(page, " []]") != NULL, "the page is empty");
    trio_expect(A, "SCAN 0 MATCH none COUNT 30", "[0 []]");
}

// Only A and B can answer, and they have not compared their replicas.
static void expect_keys(const char *keys)
{
    trio_props("default", "r", "2");
    trio_drop(GR_MSG_PROBE, true);
    trio_link(A, B, true);
    for (int node = A; node <= B; node++)
        trio_check(strcmp(trio_ask(node, "KEYS *"), keys) == 0, "the merged state is listed");
    trio_check(trio_reached(A, GR_PROBE_SCAN_ELEMENTS) > 0, "the elements are read");
}

static void write_alone(int node, const char *command)
{
    trio_cut(C);
    alone(node, command, "1");
}

// keys-8. Each replica has one member, and the merge has none.
static void two_removals_empty_a_set(void)
{
    use_rows();
    trio_expect(A, "SADD s x y", "2");
    trio_mend();
    write_alone(A, "SREM s x");
    write_alone(B, "SREM s y");
    expect_keys("[]");
}

// keys-8.
static void an_addition_survives_a_delete(void)
{
    use_rows();
    trio_expect(A, "SADD s x", "1");
    trio_mend();
    write_alone(A, "DEL s");
    write_alone(B, "SADD s y");
    expect_keys("[s]");
}

static void write_randomly(struct gr_random *random, int node, int key)
{
    static const char *const commands[][2] = {{"SADD", "x"}, {"SADD", "x y"}, {"SREM", "x"},
        {"SREM", "y"}, {"HSET", "f 1"}, {"HINCRBY", "f 1"}, {"HDEL", "f"}, {"ZADD", "1 m"},
        {"SET", "v"}, {"DEL", ""}, {"PEXPIRE", "50"}, {"PERSIST", ""}};
    for (uint64_t left = gr_random_below(random, 3); left > 0; left--) {
        const char *const *command = commands[gr_random_below(random, GR_COUNT(commands))];
        const char *reply =
            trio_ask(node, "%s k%d%s%s", command[0], key, command[1][0] ? " " : "", command[1]);
        trio_check(reply[0] != '-' || strcmp(reply, "-WRONGTYPE") == 0, "the command runs");
    }
}

// keys-8. Whatever two replicas have, a listing agrees with a read of both.
static void listings_agree_with_reads(void)
{
    enum { KEYS = 200 };
    struct gr_random random;
    gr_random_init(&random, 1);
    use_rows();
    for (int key = 0; key < KEYS; key++)
        write_randomly(&random, A, key);
    trio_cut(A);
    trio_cut(B);
    for (int key = 0; key < 2 * KEYS; key++)
        write_randomly(&random, key % 2, key / 2);
    trio_pass(100);
    trio_props("default", "r", "2");
    trio_drop(GR_MSG_PROBE, true);
    trio_drop(GR_MSG_DELTA, true);
    trio_link(A, B, true);
    for (int key = 0; key < KEYS; key++) {
        bool is_listed = strcmp(trio_ask(A, "KEYS k%d", key), "[]") != 0;
        trio_check(
            is_listed == (trio_ask(A, "EXISTS k%d", key)[0] == '1'), "KEYS agrees with EXISTS");
    }
    trio_check(trio_reached(A, GR_PROBE_SCAN_ELEMENTS) > KEYS / 10, "many summaries differ");
}

static void a_summary_has_the_ttl(void)
{
    use_rows();
    trio_expect(A, "HSET h a 1 b 2", "2");
    trio_expect(A, "PEXPIRE h 100", "1");
    trio_everywhere("KEYS *", "[h]");
    trio_pass(101);
    trio_everywhere("KEYS *", "[]");
}

// keys-8. No replica has purged the key yet.
static void a_flushed_set_is_not_listed(void)
{
    use_rows();
    trio_expect(A, "SADD s x y", "2");
    for (int node = A; node < TRIO; node++)
        trio_restart_without(node, NULL); // the purge is slow
    trio_heal();
    trio_expect(A, "FLUSHDB", "OK");
    trio_check(trio_stored(A, "s").folder != NULL, "the key is still stored");
    trio_everywhere("KEYS *", "[]");
}

// keys-9.
static void equal_replicas_send_no_keys(void)
{
    trio_expect(A, "SET k v", "OK");
    trio_mend();
    trio_cut(C);
    trio_expect(A, "KEYS *", "[k]");
    uint64_t same = trio_reached(B, GR_PROBE_SCAN_SAME);
    trio_check(same > 0, "the checksums are compared");
    trio_props("default", "r", "1");
    trio_props("default", "w", "1");
    alone(B, "SET only-b v", "OK");
    trio_props("default", "r", "2");
    trio_drop(GR_MSG_PROBE, true);
    trio_drop(GR_MSG_DELTA, true);
    trio_link(A, B, true);
    trio_expect(A, "KEYS only*", "[only-b]");
    trio_check(trio_reached(B, GR_PROBE_SCAN_SAME) == 2 * same - 1, "one partition is read");
}

// keys-9. A has missed both writes, so its checksum is that of B. Only B's clock shows that C's value is deleted.
static void a_larger_quorum_reads_all_pages(void)
{
    trio_mend();
    trio_cut(A);
    trio_expect(B, "SET k v", "OK");
    alone(B, "DEL k", "1");
    trio_props("default", "r", "3");
    trio_drop(GR_MSG_PROBE, true);
    trio_drop(GR_MSG_DELTA, true);
    trio_heal();
    trio_expect(A, "KEYS *", "[]");
}

// keys-8. One page has strings that the other lacks, before the summary that they share.
static void summaries_are_compared_across_other_keys(void)
{
    use_rows();
    trio_expect(A, "SADD {k}s x y", "2");
    trio_mend();
    trio_cut(C);
    for (int key = 0; key < 8; key++) {
        char command[32];
        (void)snprintf(command, sizeof command, "SET {k}%d x", key);
        alone(key % 2, command, "OK");
    }
    trio_props("default", "r", "2");
    trio_drop(GR_MSG_PROBE, true);
    trio_drop(GR_MSG_DELTA, true);
    trio_link(A, B, true);
    trio_check(strlen(trio_ask(A, "KEYS *")) == 9 * sizeof "{k}s" + 1, "all nine keys are listed");
}

int main(void)
{
    static const struct trio_story story[] = {
        {"replicas filter small keys", filters, 2, {0}},
        {"replicas filter keys with element rows", filters_rows, 2, {0}},
        {"a rare pattern ends its page", a_rare_pattern_ends_its_page, 2, {0}},
        {"two removals empty a set", two_removals_empty_a_set, 1, {0}},
        {"an addition survives a delete", an_addition_survives_a_delete, 1, {0}},
        {"listings agree with reads", listings_agree_with_reads, 1, {0}},
        {"equal replicas send no keys", equal_replicas_send_no_keys, 2, {0}},
        {"a larger quorum reads all pages", a_larger_quorum_reads_all_pages, 1, {0}},
        {"summaries are compared across other keys", summaries_are_compared_across_other_keys, 1,
            {0}},
        {"a summary has the TTL", a_summary_has_the_ttl, 2, {0}},
        {"a flushed set is not listed", a_flushed_set_is_not_listed, 2, {0}},
    };
    return trio_tell(story, GR_COUNT(story));
}
