// Tests of idempotency tokens on three nodes, before and after the switchover.
#include <stdio.h>
#include <string.h>

#include "test/trio.h"

enum { MINUTE_MS = 60'000 };

// Returns an increment of `key` by 5, with a new token of that node.
static const char *increment(int issuer, const char *key)
{
    static char command[4][200];
    static unsigned next;
    char *text = command[next++ % 4];
    snprintf(
        text, sizeof *command, "GR.INCR %s BY 5 ID %s", key, trio_ask(issuer, "GR.TICKET %s", key));
    return text;
}

static void restart_all(void)
{
    for (int node = A; node < TRIO; node++)
        trio_restart(node);
}

static void before_switchover(void)
{
    for (int node = A; node < TRIO; node++)
        trio_config(node)->spoken = GR_SPOKEN_OLDEST;
    restart_all();
}

static void switch_over(int node)
{
    trio_event(node, (struct gr_event){.type = GR_EVENT_SPOKEN, .spoken = GR_SPOKEN_TERMS});
}

// tokens-1.
static void counts_once(void)
{
    const char *first = increment(B, "k"), *second = increment(B, "k");
    trio_everywhere(first, "5");
    restart_all();
    trio_everywhere(first, "5");
    trio_everywhere(second, "10");
    trio_cut(A);
    trio_expect(B, first, "10");
    trio_mend();
    trio_expect(A, "DEL k", "1");
    trio_everywhere(first, "0");
    trio_expect(A, "SADD k m", "1");
    trio_everywhere(first, "0");
}

static void needs_a_majority_only_to_count(void)
{
    trio_cut(A);
    const char *command = increment(A, "k");
    trio_check(trio_ask(A, "%s", command)[0] == '-', "one node does not count");
    trio_expect(B, command, "5");
    trio_mend();
    trio_everywhere(command, "5");
}

static void counts_concurrent_retries_once(void)
{
    const char *command = increment(A, "k"), *other = increment(C, "k");
    trio_delay(A, true);
    trio_begin(B, command);
    trio_begin(C, command);
    trio_begin(B2, other);
    trio_begin(B3, command);
    const int clients[] = {B, C, B2, B3};
    for (size_t i = 0; i < GR_COUNT(clients); i++)
        trio_check(trio_replies(clients[i], 1)[0] != '-', "every request succeeds");
    trio_delay(A, false);
    trio_everywhere("GET k", "10");
}

static void belongs_to_its_key(void)
{
    trio_check(strcmp(trio_ask(A, "GR.INCR other ID %s", trio_ask(B, "GR.TICKET k")), "-ERR") == 0,
        "the token of another key is refused");
    trio_check(strcmp(trio_ask(A, "GR.INCR n ID %s", trio_ask(B, "GR.PUT n '' 1")), "-ERR") == 0,
        "a context is refused");
}

// tokens-2.
static void expires(void)
{
    const char *used = increment(A, "k"), *unused = increment(A, "k");
    trio_expect(B, used, "5");
    trio_jump(10 * MINUTE_MS - 5000);
    trio_pass(1000);
    trio_everywhere(used, "5");
    trio_pass(5000);
    trio_everywhere(used, "-ERR");
    trio_everywhere(unused, "-ERR");
    trio_check(trio_rows(C, GR_DISK_RECORD) == 2, "the record outlasts its token");
    trio_jump(5 * MINUTE_MS);
    trio_mend();
    trio_check(trio_rows(C, GR_DISK_RECORD) == 1, "the record is removed");
    trio_everywhere("GET k", "5");
}

// tokens-2.
static void expires_behind_a_lock(void)
{
    const char *command = increment(A, "k");
    trio_jump(10 * MINUTE_MS - 5000);
    trio_pass(4900);
    trio_hold_lock("k", true);
    trio_begin(B, command);
    trio_pass(200);
    trio_hold_lock("k", false);
    trio_expect(B, "", "-ERR");
    trio_everywhere("GET k", "nil");
}

static void keeps_a_refused_token(void)
{
    const char *command = increment(A, "k");
    trio_expect(A, "HSET k f 1", "1");
    trio_everywhere(command, "-WRONGTYPE");
    trio_expect(A, "SET k text", "OK");
    trio_everywhere(command, "-ERR");
    trio_expect(A, "SET k 1", "OK");
    trio_everywhere(command, "6");
}

static void honors_options(void)
{
    const char *command = increment(A, "k");
    trio_cut(C);
    trio_check(trio_ask(B, "%s W 3", command)[0] == '-', "W cannot be met");
    trio_mend();
    trio_hold_lock("k", true);
    int64_t began_ms = trio_ms();
    trio_check(trio_ask(B, "%s TIMEOUT 50", command)[0] == '-', "the timeout passes");
    trio_check(trio_ms() - began_ms < 200, "the reply does not wait for the lock");
    trio_hold_lock("k", false);
    trio_everywhere("GET k", "nil");
    trio_check(strcmp(trio_ask(B, "%s W 3 DW 3 TIMEOUT 500", command), "5") == 0, "it counts");
    trio_expect(B, "WAIT 2 100", "2");
}

static void counts_in_a_block(void)
{
    const char *command = increment(A, "k");
    trio_expect(B, "MULTI", "OK");
    trio_expect(B, "INCR k", "QUEUED");
    trio_expect(B, command, "QUEUED");
    trio_expect(B, command, "QUEUED");
    trio_expect(B, "INCR k", "QUEUED");
    trio_expect(B, "EXEC", "[1 6 6 7]");
}

static void counts_a_strict_key(void)
{
    trio_strict("*");
    trio_everywhere(increment(B, "k"), "5");
    trio_everywhere(increment(C, "k"), "10");
    trio_everywhere("GET k", "10");
}

static void sets_the_default_ttl(void)
{
    trio_props("default", "ttl", "100");
    trio_everywhere(increment(B, "k"), "5");
    trio_everywhere("TTL k", "100");
}

static void hides_its_records(void)
{
    trio_mend();
    trio_expect(A, increment(A, "k"), "5");
    uint64_t scans = trio_sent(GR_MSG_SCAN);
    trio_everywhere("DBSIZE", "1");
    trio_check(trio_sent(GR_MSG_SCAN) == scans, "DBSIZE lists no keys");
    trio_everywhere("KEYS *", "[k]");
    trio_everywhere("GR.BUCKET LIST", "[default]");
    restart_all();
    trio_mend();
    trio_everywhere("DBSIZE", "1");
    const struct gr_bytes use[] = {
        gr_bytes_text("GR.BUCKET"), gr_bytes_text("USE"), gr_bytes_text(GR_BUCKET_HIDDEN)};
    trio_check(trio_ask_raw(A, use, GR_COUNT(use)).data[0] == '-', "the bucket cannot be named");
}

// ---- before the switchover -------------------------------------------------------------------

static void old_counts_once(void)
{
    before_switchover();
    const char *first = increment(B, "k"), *second = increment(A, "k");
    trio_everywhere(first, "5");
    trio_cut(A);
    trio_expect(B, first, "5");
    trio_expect(B, second, "-INCOMPLETE");
    trio_expect(A, second, "10");
    trio_mend();
    trio_restart(A);
    trio_everywhere(second, "10");
    trio_horizon();
    trio_everywhere(second, "-ERR");
    trio_everywhere("GET k", "10");
}

// Whichever owner has issued the token, the others do not turn its refusal into INCOMPLETE.
static void old_meets_a_hash(void)
{
    before_switchover();
    trio_expect(A, "HSET k f 1", "1");
    for (int away = A; away <= C; away++) {
        trio_cut(away);
        const char *command = increment((away + 1) % TRIO, "k");
        trio_mend();
        trio_everywhere(command, "-WRONGTYPE");
    }
}

static void old_asks_another_owner(void)
{
    before_switchover();
    trio_drop(GR_MSG_DRAW, true);
    const char *command = increment(B, "k");
    trio_drop(GR_MSG_DRAW, false);
    trio_expect(C, command, "5");
    trio_everywhere("GET k", "5");
}

static void old_sets_the_default_ttl(void)
{
    before_switchover();
    sets_the_default_ttl();
}

static void old_clears_a_paged_key(void)
{
    for (int node = A; node < TRIO; node++) {
        trio_config(node)->page_rows = 1;
        trio_config(node)->inline_bytes_max = 0;
    }
    before_switchover();
    trio_expect(A, "ZADD z 1 a 2 b 3 c", "3");
    for (int node = A; node < TRIO; node++)
        trio_restart_with_old_key(node, "z");
    trio_expect(A, "PEXPIRE z 10", "1");
    trio_pass(20);
    trio_everywhere(increment(B, "z"), "5");
}

static void old_ends_at_the_switchover(void)
{
    before_switchover();
    const char *old = increment(B, "k");
    trio_expect(C, old, "5");
    switch_over(A);
    const char *new = increment(A, "k");
    trio_expect(A, old, "-ERR");
    trio_expect(B, old, "5");
    trio_expect(B, new, "-LOADING");
    switch_over(B);
    switch_over(C);
    trio_everywhere(old, "-ERR");
    trio_everywhere(new, "10");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"a token counts once through any node, also after restarts", counts_once, 2,
            {GR_CANARY_TICKET_AGAIN}},
        {"any node issues a token, and a majority counts it", needs_a_majority_only_to_count, 2,
            {}},
        {"concurrent retries count once", counts_concurrent_retries_once, 2, {}},
        {"a token is valid for one key", belongs_to_its_key, 2, {}},
        {"a token expires before its record", expires, 2, {}},
        {"a token that expires while it waits is refused", expires_behind_a_lock, 2, {}},
        {"a refused increment does not use up its token", keeps_a_refused_token, 2, {}},
        {"W, DW and TIMEOUT apply", honors_options, 2, {}},
        {"a token counts once in a block", counts_in_a_block, 2, {}},
        {"a token counts once on a strict key", counts_a_strict_key, 2, {}},
        {"the counter gets the default TTL", sets_the_default_ttl, 2, {}},
        {"clients do not see the records", hides_its_records, 2, {}},
        {"protocol 8: a token counts once", old_counts_once, 1, {}},
        {"protocol 8: a hash gets WRONGTYPE", old_meets_a_hash, 1, {}},
        {"protocol 8: a lost request for a token goes to another owner", old_asks_another_owner, 2,
            {}},
        {"protocol 8: the counter gets the default TTL", old_sets_the_default_ttl, 2, {}},
        {"protocol 8: an expired paged key is cleared", old_clears_a_paged_key, 2, {}},
        {"the switchover makes earlier tokens too old", old_ends_at_the_switchover, 2, {}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
