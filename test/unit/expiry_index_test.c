// Tests of early rows in the expiry index (write-1 and write-2), on three nodes.
#include "test/trio.h"

enum { MINUTE_MS = 60000 };

static void expect_rows(uint32_t count, const char *what)
{
    for (int node = A; node < TRIO; node++)
        trio_check(trio_rows(node, GR_DISK_DUE) == count, what);
}

static bool is_gone(const char *key)
{
    bool gone = true;
    for (int node = A; node < TRIO; node++) {
        struct gr_record stored = trio_stored(node, key);
        gone &= gr_record_empty(&stored);
    }
    return gone;
}

static void longer_ttl(void)
{
    trio_expect(A, "SET k v EX 60", "OK");
    trio_expect(A, "HSET h f v", "1");
    trio_expect(A, "EXPIRE h 60", "1");
    uint64_t written = trio_expiry_changes();
    trio_expect(B, "EXPIRE k 300", "1");
    trio_expect(C, "SET k w EX 600", "OK");
    trio_expect(B, "EXPIRE h 600", "1");
    trio_check(trio_expiry_changes() == written, "a longer TTL leaves the index alone");
    uint64_t reads = trio_sent(GR_MSG_READ);
    trio_pass(6 * MINUTE_MS);
    trio_check(trio_sent(GR_MSG_READ) == reads, "moving a row sends no message");
    expect_rows(2, "each key has one row");
    trio_everywhere("GET k", "w");
    trio_pass(6 * MINUTE_MS);
    trio_check(is_gone("k") && is_gone("h"), "the keys are removed when they expire");
    expect_rows(0, "no row is left");
}

static void shorter_ttl(void)
{
    trio_expect(A, "SET k v EX 86400", "OK");
    trio_expect(B, "EXPIRE k 1", "1");
    expect_rows(1, "the row is replaced");
    trio_pass(2 * MINUTE_MS);
    trio_check(is_gone("k"), "the key is removed when it expires");
}

static void unused_rows(void)
{
    trio_expect(A, "SET exact v EX 60", "OK");
    trio_expect(A, "DEL exact", "1");
    expect_rows(0, "an exact row is deleted with its key");
    trio_expect(A, "SET deleted v EX 60", "OK");
    trio_expect(A, "SET kept v EX 60", "OK");
    trio_expect(A, "EXPIRE deleted 600", "1");
    trio_expect(A, "EXPIRE kept 600", "1");
    trio_expect(A, "DEL deleted", "1");
    trio_expect(A, "PERSIST kept", "1");
    expect_rows(2, "early rows stay until their minute");
    trio_pass(5 * MINUTE_MS);
    expect_rows(0, "unused index rows are deleted after their minute");
    trio_everywhere("GET kept", "v");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"a longer TTL keeps one index row", longer_ttl, 2, {GR_CANARY_EXPIRY_ROW_DROPPED}},
        {"a shorter TTL replaces the index row", shorter_ttl, 2, {GR_CANARY_SHORTER_TTL_UNINDEXED}},
        {"unused index rows are deleted", unused_rows, 2, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
