// Tests of sorted sets, lists and paged keys on three nodes. Keys are paged from five rows on.
#include "core/data/pages.h"
#include "test/trio.h"

enum { MEMBERS = 40 };

static void use_pages(int node, uint32_t rows)
{
    trio_config(node)->page_rows = rows;
    trio_config(node)->inline_bytes_max = 0;
    trio_config(node)->cache_bytes_max = 0; // every read goes to the store
    trio_restart(node);
    trio_mend();
}

// The sorted set z has the members m0, m1, ... with the scores 0, 1, ...
static void fill(void)
{
    for (int node = A; node < TRIO; node++)
        use_pages(node, 4);
    for (int i = 0; i < MEMBERS; i++)
        trio_check(trio_ask(i % TRIO, "ZADD z %d m%d", i, i)[0] == '1', "a member is added");
    for (int node = A; node < TRIO; node++)
        trio_check(trio_stored(node, "z").folder->layout == GR_ROWS_PAGED, "the key is paged");
}

static void expect_stored(const char *key, uint32_t elements)
{
    trio_mend();
    for (int node = A; node < TRIO; node++) {
        struct gr_record stored = trio_stored(node, key);
        struct gr_census census = gr_folder_census(&stored);
        trio_check(gr_census_live(&census) == elements, "each replica has all elements");
        trio_check(gr_sum_equal(trio_sum(node), trio_sum(A)), "the Merkle sums are equal");
    }
}

// ---- concurrent commands (docs/conflicts.md) -------------------------------------------------

static void apart(const char *at_a, const char *reply_a, const char *at_c, const char *reply_c)
{
    trio_cut(C);
    trio_expect(A, at_a, reply_a);
    trio_expect(C, at_c, reply_c);
    trio_mend();
}

// edit_ordered-1.
static void concurrent_members(void)
{
    trio_expect(A, "ZADD z 4.5 m", "1");
    apart("ZADD z 1 m", "0", "ZADD z 2 m", "0");
    trio_everywhere("ZSCORE z m", "2");
    apart("ZADD z 3 m", "0", "ZREM z m", "1");
    trio_everywhere("ZSCORE z m", "3");
    apart("ZINCRBY z 1 m", "4", "ZINCRBY z 0.5 m", "3.5");
    trio_everywhere("ZRANGE z 4.5 4.5 BYSCORE", "[m]");
    apart("ZINCRBY z 2 m", "6.5", "ZREM z m", "1");
    trio_everywhere("ZSCORE z m", "2");
    apart("ZINCRBY z 1 m", "3", "ZADD z 1 m", "0");
    trio_everywhere("ZSCORE z m", "2");
    apart("ZADD z GT 9 m", "0", "ZADD z GT 5 m", "0");
    trio_everywhere("ZSCORE z m", "5");
    // redis_zset-2: 2^-60 is written as a score, and an increment of 0.001 or more is always a share.
    trio_expect(A, "ZINCRBY small 8.6736173798840355e-19 m", "8.6736173798840355e-19");
    apart("ZADD small GT INCR 0.00195312500000000999 n", "0.001953125",
        "ZINCRBY small 0.001953125 n", "0.001953125");
    trio_everywhere("ZSCORE small n", "0.00390625");
    apart("ZADD z 1 new", "1", "ZREMRANGEBYSCORE z 0 10", "1");
    trio_everywhere("ZRANGE z 0 -1", "[new]");
}

static void concurrent_paged_members(void)
{
    for (int node = A; node < TRIO; node++)
        use_pages(node, 0);
    concurrent_members();
}

// edit_ordered-2.
static void concurrent_lists(void)
{
    trio_expect(A, "RPUSH l a b", "2");
    apart("RPUSH l c", "3", "LPUSH l z", "3");
    trio_everywhere("LRANGE l 0 -1", "[z a b c]");
    apart("LPOP l", "z", "LPOP l", "z");
    trio_everywhere("LRANGE l 0 -1", "[a b c]");
    apart("RPUSH l d", "4", "RPUSH l d", "4");
    trio_everywhere("LRANGE l 0 -1", "[a b c d d]");
    apart("LTRIM l 1 0", "OK", "RPUSH l e", "6");
    trio_everywhere("LRANGE l 0 -1", "[e]");
}

// ---- repair ----------------------------------------------------------------------------------

// The node misses the command, and no hint is kept for it.
static void without(int node, const char *command, const char *reply)
{
    int writer = node == A ? B : A;
    trio_cut(node);
    trio_expect(writer, command, reply);
}

// pages-2, pages-3, pages-4. The two members are in the first and in the last page.
static void repair_two_pages(void)
{
    without(C, "ZADD z 50 c19 51 a9", "2");
    without(C, "ZREM z m3", "1");
    uint64_t parts = trio_sent(GR_MSG_PART);
    expect_stored("z", MEMBERS + 1);
    trio_check(
        trio_sent(GR_MSG_PART) - parts <= 2 * (3 + 2), "only the pages that differ are sent");
    trio_everywhere("ZRANGE z -2 -1", "[c19 a9]");
}

static void repairs_pages(void)
{
    fill();
    repair_two_pages();
}

static void repairs_stored_pages(void)
{
    fill();
    trio_short_of_memory(true);
    repair_two_pages();
    trio_short_of_memory(false);
}

static void repairs_other_layouts(void)
{
    fill();
    use_pages(C, 1000);
    without(C, "ZADD z 50 c19 51 a9", "2");
    trio_heal();
    without(A, "ZREM z m3", "1");
    expect_stored("z", MEMBERS + 1);
    trio_check(trio_stored(C, "z").folder->layout == GR_ROWS_BY_HASH, "one replica has no pages");
}

// pages-5. C gets one of two pages from A, and a read then repairs B from C.
static void passes_on_half_a_write(void)
{
    fill();
    use_pages(B, 1000);
    use_pages(C, 1000);
    trio_expect(A, "ZREM z m0", "1");
    trio_cut(A);
    trio_expect(A, "ZADD z 50 c19 51 a9", "2");
    trio_short_of_memory(true);
    trio_delay(C, true);
    trio_link(A, C, true);
    for (int ms = 0; ms < 90000 && trio_stored(C, "z").folder->count < MEMBERS; ms += 10)
        trio_pass(10);
    trio_link(A, C, false);
    trio_delay(C, false);
    trio_pass(2 * TRIO_DELAY_MS);
    (void)trio_ask(C, "GR.GET z R 2");
    trio_pass(1000);
    trio_check(trio_stored(B, "z").folder->count == MEMBERS, "B has one of the two members");
    expect_stored("z", MEMBERS + 1);
    trio_short_of_memory(false);
}

// pages-3. While flushes delay its sweep, C reads its unpaged key whole for each part of a repair.
static void repairs_beside_flushes(void)
{
    fill();
    use_pages(C, 1000);
    without(C, "ZADD z 50 c19", "1");
    trio_heal();
    trio_expect(C, "SELECT 1", "OK");
    uint64_t parts = trio_sent(GR_MSG_PART);
    for (int ms = 0; ms < 90000 && trio_sent(GR_MSG_PART) == parts; ms += 10) {
        trio_expect(C, "SET k v", "OK");
        trio_expect(C, "FLUSHDB", "OK");
        trio_pass(10);
    }
    trio_expect(C, "SELECT 0", "OK");
    expect_stored("z", MEMBERS + 1);
}

// cache-4. The write that makes the key paged has all of its elements.
static void grows_beside_the_cache(void)
{
    trio_config(A)->page_rows = 4;
    trio_config(A)->inline_bytes_max = 0;
    trio_restart(A);
    trio_mend();
    trio_expect(A, "SADD s a b c d e", "5");
    trio_expect(A, "SADD s f", "1");
    trio_expect(A, "SREM s a", "1");
    trio_check(trio_stored(A, "s").folder->layout == GR_ROWS_PAGED, "the key is paged");
    trio_check(trio_reached(A, GR_PROBE_PUT_CACHED) <= 1, "only the first write uses the cache");
    expect_stored("s", 5);
}

// The coordinator is behind, so it reads by name, which omits a member of another type. A pushed
// element has a new name, so its write takes steps.
static void pushes_beside_the_cache(void)
{
    size_t cache_bytes = trio_config(A)->cache_bytes_max;
    for (int node = A; node < TRIO; node++)
        use_pages(node, 4);
    trio_config(A)->cache_bytes_max = cache_bytes;
    trio_restart(A);
    trio_mend();
    apart("RPUSH l a b c d e", "5", "SADD l hidden", "1");
    without(A, "RPUSH l x", "6");
    trio_props("default", "r", "2");
    trio_heal();
    trio_expect(A, "RPUSH l y", "7");
    trio_mend();
    trio_everywhere("LRANGE l 0 -1", "[a b c d e x y]");
}

// execute-6. Spent shares of a node that is away keep a deleted key paged, and it becomes a counter. Its
// coordinator is behind, and both increments read before either writes.
static void counts_beside_spent_pages(void)
{
    for (int node = A; node < TRIO; node++)
        use_pages(node, 4);
    trio_cut(C);
    for (int i = 0; i < 6; i++)
        trio_check(trio_ask(C, "HINCRBY k f%d 1", i)[0] == '1', "a field is incremented");
    trio_mend();
    trio_cut(C);
    trio_expect(A, "DEL k", "1");
    trio_expect(A, "INCRBY k 10", "10");
    without(A, "INCRBY k 1", "11");
    trio_props("default", "r", "2");
    trio_link(A, B, true);
    trio_delay(B, true);
    trio_begin(A, "INCRBY k 100");
    trio_begin(B, "INCRBY k 1000");
    trio_check(trio_ask(A, "%s", "")[0] != '-' && trio_ask(B, "%s", "")[0] != '-',
        "both increments succeed");
    trio_delay(B, false);
    trio_mend();
    trio_everywhere("GET k", "1111");
}

// steps-1. The coordinator has no pages, so its DEL is one write with a key context. That context does not cover the bound of C, which has a further member.
static void deletes_page_by_page(void)
{
    fill();
    use_pages(A, 1000);
    use_pages(B, 1000);
    trio_expect(A, "ZREM z m0", "1");
    trio_cut(C);
    trio_expect(C, "ZADD z 50 late", "1");
    trio_heal();
    trio_expect(A, "DEL z", "1");
    trio_check(trio_reached(C, GR_PROBE_PAGE_STEP) > 0, "the paged replica takes steps");
    struct gr_record stored = trio_stored(C, "z");
    trio_check(gr_record_elements(&stored) == 1, "the paged replica has removed all other members");
}

// ---- reads -----------------------------------------------------------------------------------

// get_combine-1.
static void reads_from_the_newer_replica(void)
{
    fill();
    without(A, "ZADD z 10.5 late", "1");
    trio_heal();
    trio_link(A, C, false);
    trio_expect(A, "ZRANGE z 10 11 BYSCORE", "[m10 late m11]");
    trio_expect(A, "ZCARD z", "41");
    trio_expect(A, "ZREMRANGEBYSCORE z 10 11", "3");
    expect_stored("z", MEMBERS - 2);
}

// get_combine-1. The newer answer comes from the asking node's record cache (get_steady.c). Either
// peer may be the one that is asked, so each misses the write once.
static void reads_from_the_newer_cache(void)
{
    size_t cache_bytes = trio_config(A)->cache_bytes_max;
    for (int behind = B; behind < TRIO; behind++) {
        fill();
        trio_config(A)->cache_bytes_max = cache_bytes;
        trio_restart(A);
        trio_mend();
        without(behind, "ZREMRANGEBYRANK z 0 -1", "40");
        trio_heal();
        trio_expect(A, "EXISTS z", "0");
        trio_expect(A, "ZCARD z", "0");
        trio_expect(A, "TYPE z", "none");
        expect_stored("z", 0);
    }
}

// get_combine-3. Each of the two replicas lacks a write, and one of these moves a member.
static void reads_from_diverged_replicas(void)
{
    fill();
    without(A, "ZINCRBY z -19.5 m30", "10.5");
    trio_heal();
    without(B, "ZREM z m11", "1");
    trio_link(A, B, true);
    trio_link(A, C, false);
    trio_expect(A, "ZRANGE z 10 12 BYSCORE", "[m10 m30 m12]");
    trio_expect(B, "ZRANGE z 29 31 BYSCORE", "[m29 m31]");
    trio_check(trio_reached(A, GR_PROBE_SECTION_RESOLVED) > 0, "the names are read again");
    trio_expect(A, "ZREMRANGEBYSCORE z 10 12", "3");
    expect_stored("z", MEMBERS - 4);
}

// ---- deletion --------------------------------------------------------------------------------

// dispatch-2.
static void deletes_and_overwrites(void)
{
    fill();
    trio_expect(B, "DEL z", "1");
    trio_nothing_is_left("z");
    fill();
    trio_expect(C, "SET z text", "OK");
    trio_everywhere("GET z", "text");
    expect_stored("z", 0);
    trio_expect(A, "DEL z", "1");
    fill();
    trio_expect(B, "EXPIRE z 1000", "1");
    trio_expect(B, "SET z other XX KEEPTTL", "OK");
    trio_everywhere("TTL z", "1000");
    trio_pass(1000); // garbage-3
    trio_check(trio_rows(A, GR_DISK_RECORD) == 1, "no element or index row is left");
}

static void keeps_a_concurrent_increment(void)
{
    fill();
    trio_expect(C, "ZINCRBY z 1 m5", "6");
    apart("DEL z", "1", "ZINCRBY z 2 m5", "8");
    trio_everywhere("ZRANGE z 0 -1 WITHSCORES", "[m5 2]");
}

// expire-4.
static void expires(void)
{
    fill();
    trio_expect(A, "PEXPIRE z 10", "1");
    trio_pass(20);
    trio_everywhere("ZCARD z", "0");
    trio_expect(B, "ZADD z 1 new", "1");
    trio_everywhere("ZRANGE z 0 -1", "[new]");
    trio_everywhere("TTL z", "-1");
    trio_expect(A, "DEL z", "1");
    fill();
    trio_expect(A, "PEXPIRE z 10", "1");
    trio_pass(5 * 60 * 1000);
    trio_nothing_is_left("z");
}

// Both commands find the key expired. The second is slower, and spares the member of the first.
static void clears_only_expired_keys(void)
{
    fill();
    trio_cut(B); // its share makes a clear at A scan the key
    trio_expect(B, "ZINCRBY z 1 m0", "1");
    trio_mend();
    trio_expect(A, "PEXPIRE z 10", "1");
    trio_pass(20);
    trio_delay(C, true);
    trio_begin(C, "ZADD z 2 second");
    for (uint64_t results = trio_sent(GR_MSG_RESULT); trio_sent(GR_MSG_RESULT) == results;)
        trio_pass(1);
    trio_expect(A, "ZADD z 1 c19", "1");
    trio_check(trio_reached(C, GR_PROBE_COMMAND_SOLO) == 0, "the refusal has not reached C yet");
    trio_expect(C, "", "1");
    trio_check(trio_reached(C, GR_PROBE_COMMAND_SOLO) == 1, "C has repeated its command");
    trio_delay(C, false);
    trio_everywhere("ZRANGE z 0 -1", "[c19 second]");
}

// steps-3.
static void flushes(void)
{
    fill();
    trio_expect(A, "FLUSHDB", "OK");
    trio_everywhere("ZCARD z", "0");
    trio_everywhere("KEYS *", "[]");
    trio_expect(B, "ZADD z 1 new", "1");
    trio_everywhere("ZRANGE z 0 -1", "[new]");
    expect_stored("z", 1);
}

// keys-5. The purge ends between the snapshot of a scan and its result.
static void scans_beside_a_purge(void)
{
    fill();
    static const char *const commands[] = {"SELECT 1", "FLUSHDB", "SELECT 0", "FLUSHDB"};
    for (size_t i = 0; i < GR_COUNT(commands); i++) {
        trio_expect(A, commands[i], "OK");
        trio_pass(1);
    }
    trio_check(gr_node_stats(trio_node(A)).cleared == 0,
        "the second flush delays the purge (throttle-10)");
    trio_hold_syncs(true);
    struct gr_key key = gr_key_make(gr_bytes_text(GR_BUCKET_FIRST), gr_bytes_text("z"));
    const char *reply =
        trio_ask(A, "SCAN %llu", (unsigned long long)gr_cursor_of(key.slot, key.hash));
    trio_check(strstr(reply, " []]") != NULL, reply);
}

// working-5, transaction-7.
static void transacts(void)
{
    fill();
    static const char *const commands[] = {
        "ZADD z -1 first", "ZREM z m0", "ZINCRBY z -38.5 m39", "ZRANGE z 0 2", "ZCARD z"};
    trio_expect(B, "MULTI", "OK");
    for (size_t i = 0; i < GR_COUNT(commands); i++)
        trio_expect(B, commands[i], "QUEUED");
    trio_expect(B, "EXEC", "[1 1 0.5 [first m39 m1] 40]");
    trio_expect(C, "RENAME z y", "OK");
    trio_everywhere("ZRANGE y 0 2", "[first m39 m1]");
    trio_nothing_is_left("z");
    expect_stored("y", MEMBERS);
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"concurrent commands on a member merge", concurrent_members, 1, {0}},
        {"concurrent commands on a member of a paged key merge", concurrent_paged_members, 1, {0}},
        {"concurrent commands on a list merge", concurrent_lists, 1, {0}},
        {"repair sends single pages", repairs_pages, 2, {0}},
        {"repair stores single pages", repairs_stored_pages, 2, {0}},
        {"half a write is passed on", passes_on_half_a_write, 1, {0}},
        {"replicas with different layouts are repaired", repairs_other_layouts, 2, {0}},
        {"repair completes during flushes", repairs_beside_flushes, 2, {0}},
        {"a cached coordinator that is behind loses no push", pushes_beside_the_cache, 1, {0}},
        {"a cached key becomes paged", grows_beside_the_cache, 1, {0}},
        {"a counter in a paged key loses no increment", counts_beside_spent_pages, 1, {0}},
        {"a key context is applied in steps", deletes_page_by_page, 1, {0}},
        {"the newer replica answers", reads_from_the_newer_replica, 2, {0}},
        {"the newer cached record answers", reads_from_the_newer_cache, 2, {0}},
        {"diverged replicas answer together", reads_from_diverged_replicas, 2, {0}},
        {"DEL and SET remove all rows of a paged key", deletes_and_overwrites, 2, {0}},
        {"an increment survives a concurrent DEL", keeps_a_concurrent_increment, 1, {0}},
        {"a paged key expires", expires, 2, {0}},
        {"a late clear keeps a new member", clears_only_expired_keys, 1, {0}},
        {"a scan omits a key that is purged meanwhile", scans_beside_a_purge, 2, {GR_CANARY_NONE}},
        {"a paged key is flushed", flushes, 2, {0}},
        {"a transaction reads its own changes of a paged key", transacts, 2, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
