// Tests of commands that no owner answers, and of deletes that too few owners answer (degraded.c).
#include <string.h>

#include "test/trio.h"

// The commands end with NULL.
static void expect_block(const char *const *command, const char *reply)
{
    trio_expect(C, "MULTI", "OK");
    for (; *command != NULL; command++)
        trio_expect(C, *command, "QUEUED");
    trio_expect(C, "EXEC", reply);
}

#define EXPECT_BLOCK(reply, ...) expect_block((const char *const[]){__VA_ARGS__, NULL}, reply)

// ---- no owner ----------------------------------------------------------------------------------

// A is the only owner, and R = W = 1.
static void lose_the_owner(void)
{
    trio_anew_with(1);
    trio_expect(A, "SET number 1000", "OK");
    trio_expect(A, "SET text document", "OK");
    trio_expect(A, "SET brief document EX 5", "OK");
    trio_expect(A, "SADD set old", "1");
    trio_expect(A, "HSET hash f 1", "1");
    trio_expect(A, "RPUSH list a b", "2");
    trio_pass(10);
    trio_cut(A);
}

static void totals_are_refused(void)
{
    lose_the_owner();
    trio_expect(C, "INCR number", "-TRYAGAIN");
    trio_expect(C, "HINCRBY hash f 1", "-TRYAGAIN");
    trio_expect(C, "ZINCRBY ranks 1 a", "-TRYAGAIN");
    trio_expect(C, "RPUSH list c", "-TRYAGAIN");
    EXPECT_BLOCK("-NOTDONE", "RPUSH list c", "EXPIRE list 1000");
    trio_mend();
    trio_everywhere("GET number", "1000");
    trio_everywhere("LLEN list", "2");
}

// get-9.
static void a_part_is_not_read(void)
{
    lose_the_owner();
    trio_expect(C, "SADD set new", "1");
    trio_expect(C, "SISMEMBER set old", "-TRYAGAIN");
    trio_expect(C, "SCARD set", "-TRYAGAIN");
    trio_expect(C, "SREM set old", "-TRYAGAIN");
    trio_expect(C, "SPOP set", "-TRYAGAIN");
    trio_expect(C, "PERSIST set", "-TRYAGAIN");
    EXPECT_BLOCK("-NOTDONE", "SCARD set", "SADD set other");
    EXPECT_BLOCK("-NOTDONE", "SADD set other", "SCARD set", "EXPIRE set 1000");
    trio_expect(C, "EXPIRE set 1000", "1");
    trio_mend();
    trio_everywhere("SMEMBERS set", "[new old]");
}

static void a_whole_hint_counts_as_an_owner(void)
{
    lose_the_owner();
    trio_expect(C, "SET number 5", "OK");
    trio_expect(C, "INCR number", "6");
    trio_expect(C, "GET number", "6");
    EXPECT_BLOCK("[OK 8 8]", "SET other 7", "INCR other", "GET other");
    trio_mend();
    trio_everywhere("GET number", "6");
}

static void limiters_and_sessions_work(void)
{
    lose_the_owner();
    EXPECT_BLOCK("[1 1]", "HSET session user ann", "EXPIRE session 1000");
    EXPECT_BLOCK("[1 1 1]", "INCR limit", "GET limit", "EXPIRE limit 1000");
    EXPECT_BLOCK("[2 0]", "INCR limit", "EXPIRE limit 1000 NX");
    trio_expect(C, "GET limit", "-TRYAGAIN");
    EXPECT_BLOCK("-NOTDONE", "INCR limit", "PERSIST limit");
    EXPECT_BLOCK("-NOTDONE", "SET text other", "INCR number");
    trio_mend();
    trio_everywhere("MGET limit number text", "[2 1000 document]");
}

// ownerless-4. Additions to a busy key skip their read.
static void a_busy_key_is_no_exception(void)
{
    lose_the_owner();
    for (int i = 0; i < 40; i++) {
        trio_expect(C, "MULTI", "OK");
        trio_expect(C, "INCR limit", "QUEUED");
        trio_expect(C, "EXPIRE limit 1000", "QUEUED");
        trio_check(trio_ask(C, "EXEC")[0] == '[', "the limiter counts");
    }
    trio_expect(C, "INCR limit", "-TRYAGAIN");
}

static void available_lifts_the_refusals(void)
{
    lose_the_owner();
    trio_set(GR_AGREED_CONDITIONAL, GR_CONDITIONAL_AVAILABLE);
    trio_expect(C, "INCR number", "1");
    trio_expect(C, "GET number", "1");
    trio_expect(C, "RPUSH list c", "1");
    EXPECT_BLOCK("[2 2]", "INCR number", "GET number");
    trio_mend();
    trio_everywhere("GET number", "1002");
}

// value-1.
static void an_addition_loses_a_conflict_of_types(void)
{
    lose_the_owner();
    trio_expect(C, "SADD text member", "1");
    trio_expect(C, "HSET set f 1", "1");
    trio_expect(C, "HSET hash f 2", "1");
    EXPECT_BLOCK("[1 1]", "INCR list", "EXPIRE list 1000");
    trio_pass(6000);
    trio_expect(C, "SADD brief member", "1");
    trio_mend();
    trio_everywhere("GET text", "document");
    trio_everywhere("SMEMBERS set", "[old]");
    trio_everywhere("LRANGE list 0 -1", "[a b]");
    trio_everywhere("HGET hash f", "2");
    trio_everywhere("SMEMBERS brief", "[member]");
}

static void an_addition_outlasts_an_expired_collection(void)
{
    trio_anew_with(1);
    trio_expect(A, "HSET k f 1", "1");
    trio_expect(A, "EXPIRE k 1", "1");
    trio_cut(A);
    trio_pass(1100);
    EXPECT_BLOCK("[1 1]", "SADD k member", "EXPIRE k 1000");
    trio_mend();
    trio_everywhere("SMEMBERS k", "[member]");
}

static void a_transaction_deletes_what_it_has_replaced(void)
{
    lose_the_owner();
    EXPECT_BLOCK("[OK 1]", "SET text other", "DEL text");
    EXPECT_BLOCK("-NOTDONE", "SADD set new", "DEL set");
    trio_mend();
    trio_everywhere("GET text", "nil");
}

// ---- markers -----------------------------------------------------------------------------------

// A and B are the owners, and C is their fallback node. Writes need one node, and reads need two.
static void miss_writes(const char *const *command)
{
    trio_anew_with(2);
    trio_props("default", "r", "2");
    trio_cut(B);
    for (; *command != NULL; command++)
        trio_check(trio_ask(B, "%s", *command)[0] != '-', "the other owner takes a write");
    trio_pass(10);
}

#define MISS_WRITES(...) miss_writes((const char *const[]){__VA_ARGS__, NULL})

static void a_delete_hides_what_it_has_missed(void)
{
    MISS_WRITES("SET a v", "HSET b f v", "INCR c", "SET d v", "SET e v", "SET f v", "SADD g v");
    trio_expect(C, "DEL a", "0");
    trio_expect(A, "DEL b c", "0");
    trio_expect(C, "EXPIRE d -1", "0");
    trio_expect(A, "PEXPIREAT e 1", "0");
    EXPECT_BLOCK("[0 0]", "DEL f", "UNLINK g");
    trio_expect(C, "DEL a", "0");
    trio_mend();
    trio_everywhere("EXISTS a b c d e f g", "0");
    trio_everywhere("KEYS *", "[]");
    trio_check(strstr(trio_ask(A, "GR.GET a"), "[v]") != NULL, "GR.GET shows the hidden value");
    trio_nothing_is_left("b");
    trio_nothing_is_left("c");
    trio_expect(C, "SET a again NX", "OK");
    trio_everywhere("DBSIZE", "1");
}

// The hint of the second SET completes the read quorum of the deletes.
static void a_voting_hint_is_no_owner(void)
{
    MISS_WRITES("SET a missed", "SET b missed");
    trio_expect(C, "MSET a seen b seen", "OK");
    trio_expect(C, "DEL a", "1");
    EXPECT_BLOCK("[1]", "DEL b");
    trio_mend();
    trio_everywhere("MGET a b", "[nil nil]");
}

static void a_quorum_of_owners_writes_no_marker(void)
{
    trio_expect(A, "MSET a v b v", "OK");
    trio_cut(B);
    trio_expect(C, "DEL a absent", "1");
    EXPECT_BLOCK("[1]", "DEL b");
    trio_check(trio_stored(A, "a").count + trio_stored(A, "b").count == 0, "no sibling is stored");
    trio_check(trio_stored(A, "absent").count == 0, "nothing is stored for an absent key");
}

static void later_writes_survive_a_marker(void)
{
    MISS_WRITES("SET number 500", "SET session v EX 1000");
    trio_expect(C, "DEL text set number counter session", "0");
    trio_pass(10);
    trio_expect(B, "SET text later", "OK");
    trio_expect(B, "SADD set later", "1");
    trio_expect(B, "INCR number", "501");
    trio_expect(B, "INCRBY counter 7", "7");
    trio_mend();
    trio_pass(600000); // Expiry has seen the markers.
    trio_everywhere("MGET text number counter session", "[later 1 7 nil]");
    trio_everywhere("SMEMBERS set", "[later]");
    trio_everywhere("TTL counter", "-1");
    trio_expect(C, "EXPIRE counter 1000", "1");
    trio_expect(C, "INCR counter", "8");
    struct gr_record stored = trio_stored(A, "counter");
    const struct gr_sibling *marker = gr_record_winner(&stored);
    trio_check(marker != NULL && marker->touch == 0, "a TTL update leaves the marker expired");
    trio_expect(C, "RENAME counter renamed", "OK");
    trio_everywhere("GET renamed", "8");
}

// counter-8. The second delete finds only a reset share, so it knows no TTL to leave on that.
static void a_repeated_delete_keeps_the_ttl_of_a_counter(void)
{
    MISS_WRITES("INCR k");
    trio_mend();
    trio_cut(B);
    trio_expect(C, "DEL k", "1");
    trio_pass(10);
    trio_props("default", "r", "1");
    trio_expect(B, "EXPIRE k 100000", "1");
    trio_props("default", "r", "2");
    trio_pass(10);
    trio_expect(C, "DEL k", "0");
    trio_pass(10);
    trio_expect(B, "INCR k", "2");
    trio_mend();
    trio_expect(A, "GET k", "1");
    trio_check(trio_ask(A, "TTL k")[0] == '9', "the later increment still expires");
}

static void a_marker_that_hides_nothing_expires(void)
{
    MISS_WRITES("SET other v");
    trio_expect(C, "DEL k", "0");
    trio_check(trio_stored(A, "k").count == 1, "the marker is stored");
    trio_nothing_is_left("k");
    trio_everywhere("DBSIZE", "1");
}

static void a_marker_needs_no_disk_space(void)
{
    MISS_WRITES("SET k v");
    for (int node = A; node < TRIO; node++)
        trio_low_space(node, true);
    trio_expect(C, "DEL k", "0");
}

static void the_previous_release_gets_no_marker(void)
{
    MISS_WRITES("SET other v");
    trio_config(A)->spoken = GR_SPOKEN_TERMS - 1;
    trio_restart(A);
    trio_cut(B);
    trio_pass(1000);
    trio_expect(A, "DEL k", "-TRYAGAIN");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"totals are refused", totals_are_refused, 1, {0}},
        {"a part is not read", a_part_is_not_read, 1, {0}},
        {"a whole hint counts as an owner", a_whole_hint_counts_as_an_owner, 1, {0}},
        {"limiters and sessions work", limiters_and_sessions_work, 1, {0}},
        {"a busy key is no exception", a_busy_key_is_no_exception, 1, {0}},
        {"available lifts the refusals", available_lifts_the_refusals, 1, {0}},
        {"an addition loses a conflict of types", an_addition_loses_a_conflict_of_types, 1, {0}},
        {"an addition outlasts an expired collection", an_addition_outlasts_an_expired_collection,
            1, {0}},
        {"a transaction deletes what it has replaced", a_transaction_deletes_what_it_has_replaced,
            1, {0}},
        {"a delete hides what it has missed", a_delete_hides_what_it_has_missed, 1, {0}},
        {"a voting hint is no owner", a_voting_hint_is_no_owner, 1, {0}},
        {"a quorum of owners writes no marker", a_quorum_of_owners_writes_no_marker, 2, {0}},
        {"later writes survive a marker", later_writes_survive_a_marker, 1, {0}},
        {"a repeated delete keeps the TTL of a counter",
            a_repeated_delete_keeps_the_ttl_of_a_counter, 1, {0}},
        {"a marker that hides nothing expires", a_marker_that_hides_nothing_expires, 1, {0}},
        {"a marker needs no disk space", a_marker_needs_no_disk_space, 1, {0}},
        {"the previous release gets no marker", the_previous_release_gets_no_marker, 1, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
