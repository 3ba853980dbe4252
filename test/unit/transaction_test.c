// Tests of commands and transactions through the Redis server on three nodes, and of the rules they rely on.
#include <stdlib.h>
#include <string.h>

#include "test/script_stub.h"
#include "test/trio.h"

// Queues the commands, which are separated by semicolons. EXEC is left to the caller.
static void queue(int node, const char *commands)
{
    trio_expect(node, "MULTI", "OK");
    for (const char *at = commands; *at != 0;) {
        int size = (int)strcspn(at, ";");
        trio_check(
            strcmp(trio_ask(node, "%.*s", size, at), "QUEUED") == 0, "the command is queued");
        at += size + (at[size] == ';');
    }
}

static void one_winner(void)
{
    trio_begin(B, "SETNX lock b");
    trio_begin(C, "SETNX lock c");
    long winners = strtol(trio_ask(B, "%s", ""), NULL, 10);
    winners += strtol(trio_ask(C, "%s", ""), NULL, 10);
    trio_check(winners == 1, "one client wins");
}

static void one_winner_under_claims(void)
{
    trio_skip_terms();
    one_winner();
}

static void watch(void)
{
    trio_expect(A, "SET k 0", "OK");
    trio_expect(B, "WATCH k", "OK");
    trio_expect(C, "WATCH k", "OK");
    queue(B, "SET k b");
    queue(C, "SET k c");
    trio_begin(B, "EXEC");
    trio_expect(C, "EXEC", "nil");
    trio_expect(B, "", "[OK]");
    trio_everywhere("GET k", "b");
}

// Each block takes one key and then needs the other's.
static void deadlock(void)
{
    queue(B, "INCR a;INCR b");
    queue(C, "INCR b;INCR a");
    trio_begin(B, "EXEC");
    trio_begin(C, "EXEC");
    const char *b = trio_ask(B, "%s", "");
    trio_check(strcmp(b, "[1 1]") == 0 || strcmp(b, "[2 2]") == 0, b);
    trio_expect(C, "", strcmp(b, "[1 1]") == 0 ? "[2 2]" : "[1 1]");
    uint64_t restarts = gr_node_stats(trio_node(B)).restarts + gr_node_stats(trio_node(C)).restarts;
    trio_check(restarts > 0, "one of the two blocks restarts");
    trio_everywhere("MGET a b", "[2 2]");
}

static void disconnect(void)
{
    queue(B, "SET a 1;SET b 1");
    trio_begin(B, "EXEC");
    trio_reconnect(B);
    trio_everywhere("MGET a b", "[nil nil]");
    trio_expect(C, "INCR a", "1");
}

// transaction-5.
static void scan_sees_earlier_writes(void)
{
    queue(B, "SET a 1;KEYS *;INCR a;WAIT 0 0;GET a");
    trio_expect(B, "EXEC", "[OK [a] 2 2 2]");
}

static void moves(void)
{
    trio_expect(A, "SADD s a b c", "3");
    trio_expect(A, "EXPIRE s 1000", "1");
    trio_expect(B, "SMOVE s t a", "1");
    trio_expect(C, "SMOVE s t a", "0");
    trio_expect(C, "SUNIONSTORE u s t", "3");
    trio_expect(C, "SDIFFSTORE u u t", "2");
    trio_expect(C, "SINTERSTORE u u t", "0");
    trio_expect(B, "COPY s t", "0");
    trio_expect(B, "COPY s t REPLACE", "1");
    trio_expect(B, "RENAME t v", "OK");
    trio_everywhere("SMEMBERS v", "[b c]");
    trio_everywhere("TTL v", "1000");
    trio_everywhere("EXISTS t u", "0");
}

// commit-7.
static void large_commit_yields(void)
{
    trio_anew_with_partitions(256, TRIO); // The keys of one partition are sent together.
    trio_set(GR_AGREED_CONDITIONAL, GR_CONDITIONAL_AVAILABLE); // Otherwise all keys are.
    trio_begin(B, stub_eval("INCR", 200));
    trio_pass(1);
    trio_reconnect(B);
    for (int ms = 0; ms < 10; ms++)
        trio_expect(B, "GET other", "nil");
    uint64_t written = gr_node_stats(trio_node(A)).replica_writes;
    trio_check(written > 50 && written < 100, "the commit is slow while other requests arrive");
    trio_pass(3);
    trio_check(
        gr_node_stats(trio_node(A)).replica_writes == 200, "the commit is fast on an idle node");
    trio_everywhere("MGET k0 k100 k199", "[1 1 1]");
}

// decide-7. The first removal reaches only A. Its repetition finds nothing, but must reach W replicas.
static void repeat_removal(const char *add, const char *removal, const char *read, const char *none)
{
    for (int turn = 0; turn < 4; turn++) {
        int client = turn % 2 == 0 ? A : B; // B sends its state with the command (route-6)
        trio_heal();
        trio_check(trio_ask(A, "%s", add)[0] != '-', "the key is written");
        trio_mend();
        trio_delay(B, true);
        trio_delay(C, true);
        uint64_t deltas = trio_sent(GR_MSG_DELTA);
        trio_begin(A, removal);
        for (int ms = 0; ms < 1000 && trio_sent(GR_MSG_DELTA) == deltas; ms++)
            trio_pass(1);
        trio_cut(A);
        trio_check(trio_ask(A, "%s", "")[0] == '-', "the removal is not acknowledged");
        trio_delay(B, false);
        trio_delay(C, false);
        trio_pass(TRIO_DELAY_MS);
        trio_link(A, B, true);
        bool in_block = turn >= 2;
        if (in_block)
            queue(client, removal);
        trio_expect(client, in_block ? "EXEC" : removal, in_block ? "[0]" : "0");
        trio_cut(A);
        trio_expect(C, read, none);
    }
}

static void repeated_removals(void)
{
    repeat_removal("SET s v", "DEL s", "GET s", "nil");
    repeat_removal("INCR n", "DEL n", "GET n", "nil");
    repeat_removal("SADD e a b", "DEL e", "SMEMBERS e", "[]");
    repeat_removal("HSET h a 1 b 2", "HDEL h a", "HKEYS h", "[b]");
    trio_mend();
    uint64_t deltas = trio_sent(GR_MSG_DELTA);
    trio_expect(B, "DEL s", "0");
    trio_expect(B, "HDEL h a", "0");
    trio_check(trio_sent(GR_MSG_DELTA) == deltas, "nothing is written if the replicas agree");
}

// counter-8. C increments the old value beside a DEL, and A repeats that DEL.
static void repeated_removal_keeps_the_ttl(void)
{
    trio_cut(C);
    trio_expect(C, "INCR n", "1");
    trio_mend();
    trio_expect(A, "EXPIRE n 100000", "1");
    trio_cut(A);
    trio_expect(A, "DEL n", "1");
    trio_cut(C);
    trio_expect(C, "INCR n", "2");
    trio_link(A, B, true);
    trio_props("default", "r", "2");
    uint64_t deltas = trio_sent(GR_MSG_DELTA);
    trio_expect(A, "DEL n", "0");
    trio_check(trio_sent(GR_MSG_DELTA) > deltas, "the removal is repeated");
    trio_mend();
    trio_everywhere("GET n", "1");
    trio_check(trio_ask(B, "TTL n")[0] != '-', "the surviving increment expires");
}

static void increment_behind_a_lock(void)
{
    const char *token = trio_ask(A, "GR.TICKET k");
    trio_hold_lock("k", true);
    const char *reply = trio_ask(B, "GR.INCR k BY 5 ID %s", token);
    trio_check(strcmp(reply, "-BUSY") == 0, reply);
    trio_hold_lock("k", false);
    trio_everywhere("GET k", "nil");
    trio_check(strcmp(trio_ask(B, "GR.INCR k BY 5 ID %s", token), "5") == 0, "a retry counts");
}

// Adds a write to the transaction of trio_hold_lock.
static void write_under_lock(const char *key)
{
    struct gr_request request = {.op = GR_OP_UPDATE,
        .verb = GR_VERB_SET,
        .key = gr_key_make(gr_bytes_text(GR_BUCKET_FIRST), gr_bytes_text(key)),
        .value = gr_bytes_text("1"),
        .transaction = {.number = 1000, .age = UINT64_MAX, .time = {trio_ms()}}};
    trio_event(C, (struct gr_event){.type = GR_EVENT_REQUEST, .request = &request});
    trio_pass(1);
}

static void survives_a_change_of_w(void)
{
    trio_hold_lock("a", true);
    write_under_lock("a");
    trio_set(GR_AGREED_W, TRIO);
    write_under_lock("b");
    trio_hold_lock("a", false);
    trio_expect(A, "EXISTS a b", "0");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"concurrent SETNX has one winner", one_winner, 2, {GR_CANARY_OWN_REPLICA_IGNORED}},
        {"concurrent SETNX has one winner under claims", one_winner_under_claims, 2,
            {GR_CANARY_ANY_COORDINATOR, GR_CANARY_OWN_REPLICA_IGNORED}},
        {"an increment behind a lock on another node is refused", increment_behind_a_lock, 2, {0}},
        {"only one of two watched blocks commits", watch, 2, {GR_CANARY_NONE}},
        {"blocks with opposite lock orders both commit", deadlock, 2, {GR_CANARY_ALWAYS_WAIT}},
        {"a disconnect aborts a block and releases its locks", disconnect, 2, {GR_CANARY_NONE}},
        {"a scan sees earlier writes", scan_sees_earlier_writes, 2, {GR_CANARY_NONE}},
        {"commands on several sets move members and TTLs", moves, 2, {GR_CANARY_NONE}},
        {"a removal is repeated", repeated_removals, 2, {0}},
        {"a repeated removal keeps the TTL", repeated_removal_keeps_the_ttl, 1,
            {GR_CANARY_TTL_DELETED}},
        {"a change of W commits nothing", survives_a_change_of_w, 2, {GR_CANARY_NONE}},
        {"a large commit yields", large_commit_yields, 2, {GR_CANARY_NONE}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
