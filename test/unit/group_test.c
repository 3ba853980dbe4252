// Tests of transactions that share locks and commits, through the Redis server on three nodes.
#include <stdio.h>
#include <string.h>

#include "core/command/command.h"
#include "test/trio.h"

// Sends the commands, which are separated by semicolons, in one piece. Returns their number.
static int send_all(int client, const char *commands)
{
    char text[4096];
    int count = 0;
    gr_assert(snprintf(text, sizeof text, "%s;", commands) < (int)sizeof text);
    for (char *at = text; (at = strchr(at, ';')) != NULL; count++)
        *at = '\n';
    trio_begin(client, text);
    return count;
}

static void expect_all(int client, int count, const char *replies)
{
    const char *came = trio_replies(client, count);
    trio_check(strcmp(came, replies) == 0, came);
}

static void pipeline(int client, const char *commands, const char *replies)
{
    expect_all(client, send_all(client, commands), replies);
}

static uint64_t grouped(void)
{
    return gr_node_stats(trio_node(B)).grouped;
}

static struct gr_key key_of(const char *name)
{
    return gr_key_make(gr_bytes_text(GR_BUCKET_FIRST), gr_bytes_text(name));
}

static void writes_of_one_key(void)
{
    uint64_t before = gr_node_stats(trio_node(A)).replica_writes;
    pipeline(
        B, "RPUSH l a;RPUSH l b;INCR l;LLEN l;RPUSH l c;LPOP l;WAIT 2 0", "1 2 -WRONGTYPE 2 3 a 2");
    trio_check(gr_node_stats(trio_node(A)).replica_writes == before + 1, "all are one write");
    trio_everywhere("LRANGE l 0 -1", "[b c]");
}

static void blocks_and_scripts(void)
{
    pipeline(B,
        "EVAL INCR 1 a;MULTI;INCR a;INCR b;EXEC;GET b;MULTI;EXEC;SET c 5 NX;EVAL INCR 2 b c;GET c",
        "1 OK QUEUED QUEUED [2 1] 1 OK [] OK 2 6");
    trio_check(grouped() == 6, "the last read is no unit");
}

static void without_replies(void)
{
    (void)send_all(B, "CLIENT REPLY OFF;INCR a;INCR b;INCR c;INCR a;CLIENT REPLY ON");
    expect_all(B, 1, "OK");
    trio_check(grouped() == 4, "the writes share a commit");
    trio_everywhere("MGET a b c", "[2 1 1]");
}

static void more_units_than_a_group(void)
{
    char commands[2000] = "DEL n", replies[2000] = "0";
    for (int i = 1; i <= 3 * GR_GROUP_UNITS_MAX; i++) {
        snprintf(commands + strlen(commands), 10, ";INCR n");
        snprintf(replies + strlen(replies), 10, " %d", i);
    }
    pipeline(B, commands, replies);
    trio_check(grouped() == (uint64_t)3 * GR_GROUP_UNITS_MAX, "each group follows the one before");
}

static void what_keeps_its_path(void)
{
    pipeline(B, "SET k 1;SET k 2;SET k 3;GET k", "OK OK OK 3");
    pipeline(B, "WATCH k;INCR k;INCR k;INCR k;MULTI;INCR k;EXEC", "OK 4 5 6 OK QUEUED nil");
    pipeline(B, "EVAL INCR 1 k;SELECT 1;EVAL INCR 1 k;MULTI;INCR k;NOSUCH;EXEC;GET k",
        "1 OK 1 OK QUEUED -ERR -EXECABORT 1");
    pipeline(B, "EVAL INCR 1 a;MSET s 1;EVAL INCR 1 b", "1 OK 1");
    trio_check(grouped() == 0, "nothing is combined");
}

// group-4. KEYS commits what precedes it.
static void barrier_dissolves(void)
{
    pipeline(B, "EVAL INCR 1 a;EVAL KEYS 1 a;EVAL INCR 1 a;GET a", "1 1 1 2");
    trio_check(
        grouped() == 0 && trio_reached(B, GR_PROBE_RESTART_ALONE) > 0, "the units run singly");
    pipeline(B, "EVAL INCR 1 a;EVAL INCR 1 a;GET a", "1 1 4");
    trio_check(grouped() == 2, "later units are combined again");
}

// B waits alone for the key `hot`. B2 and B3 wait in a group.
static void queue_up(const char *second, const char *third)
{
    trio_hold_lock("hot", true);
    (void)send_all(B, "MULTI;INCR hot;EXEC");
    (void)send_all(B2, second);
    (void)send_all(B3, third);
    trio_pass(1);
    trio_check(trio_reached(B, GR_PROBE_GROUP_JOINED) == 1, "the third block joins the second");
}

// group-2.
static void queued_blocks(void)
{
    queue_up("MULTI;INCR hot;INCR hot;EXEC;WAIT 2 0", "MULTI;INCR hot;INCR own;EXEC;WAIT 2 0");
    trio_hold_lock("hot", false);
    expect_all(B, 3, "OK QUEUED [1]");
    expect_all(B2, 5, "OK QUEUED QUEUED [2 3] 2");
    expect_all(B3, 5, "OK QUEUED QUEUED [4 1] 2");
    trio_check(grouped() == 2, "the queued blocks share a commit");
}

static void waiting_client_leaves(void)
{
    queue_up("MULTI;INCRBY hot 10;EXEC", "MULTI;INCR hot;EXEC");
    trio_reconnect(B2);
    trio_hold_lock("hot", false);
    expect_all(B3, 3, "OK QUEUED [2]");
}

// group-5.
static void slow_lock(void)
{
    trio_expect(B, "EVAL DEL 1 hot", "1");
    trio_hold_lock("slow", true);
    (void)send_all(B, "MULTI;INCR hot;EXEC;MULTI;INCR slow;EXEC");
    int64_t began = trio_ms();
    trio_pass(1);
    trio_check(
        trio_ask(C, "INCR hot")[0] != '-' && trio_ms() - began < 1000, "the other key is released");
    trio_hold_lock("slow", false);
    expect_all(B, 6, "OK QUEUED [2] OK QUEUED [1]");
}

// group-5, gate-3. The scripts do not use the locked key.
static void read_of_locked_key(void)
{
    trio_hold_lock("slow", true);
    int count = send_all(B, "EVAL INCR 1 a;GET slow;GET slow;EVAL INCR 1 b");
    trio_pass(1000);
    trio_expect(C, "MGET a b", "[1 nil]");
    trio_hold_lock("slow", false);
    expect_all(B, count, "1 nil nil 1");
}

// commit-8. The coordinator revokes the lock of `lost` while the commit is on its way.
static void lose_lock(const char *commands, const char *replies, const char *values)
{
    struct gr_node *coordinator = (struct gr_node *)trio_node(A);
    struct gr_key key = key_of("lost");
    trio_expect(B, "DEL a b lost", "0");
    trio_delay(A, true);
    int count = send_all(B, commands);
    while (gr_node_stats(coordinator).locks < 3)
        trio_pass(1);
    struct gr_lock_owner owner = gr_latch_find(coordinator, &key)->lock->owner;
    gr_locks_release(coordinator, &key, &owner);
    expect_all(B, count, replies);
    trio_mend();
    trio_delay(A, false);
    trio_pass(TRIO_DELAY_MS);
    trio_everywhere("MGET a b lost", values);
}

static void own_outcomes(void)
{
    lose_lock("EVAL INCR 1 a;EVAL INCR 1 lost;EVAL INCR 1 b", "1 -NOTDONE 1", "[1 1 nil]");
}

// A commit without a term writes each key on its own.
static void seen_change_is_not_rejected(void)
{
    trio_skip_terms();
    lose_lock("EVAL INCR 1 a;EVAL INCR 1 lost;GET lost;EVAL INCR 2 lost b",
        "1 -INCOMPLETE -NOTDONE -INCOMPLETE", "[1 1 nil]");
}

// redis_combine-2.
static void rejected_units_run_again(void)
{
    lose_lock("EVAL INCR 1 a;EVAL INCR 1 b;EVAL INCR 1 lost", "1 1 1", "[1 1 1]");
}

static void keys_are_written_once(void)
{
    uint64_t before = gr_node_stats(trio_node(A)).replica_writes;
    pipeline(B, "EVAL INCR 1 a;EVAL INCR 1 a;EVAL INCR 1 b;EVAL INCR 1 a;EVAL INCR 1 b;MGET a b",
        "1 1 1 1 1 [3 2]");
    trio_check(gr_node_stats(trio_node(A)).replica_writes == before + 2, "each key has one write");
    trio_check(
        grouped() == 5 && gr_node_stats(trio_node(B)).restarts == 0, "no group is dissolved");
}

static void ttl_counts_from_its_unit(void)
{
    trio_hold_lock("slow", true);
    int count = send_all(B, "EVAL INCR 1 slow;SET lease b NX PX 50;EVAL INCR 1 a");
    trio_pass(100);
    trio_hold_lock("slow", false);
    expect_all(B, count, "1 OK 1");
    trio_expect(C, "SET lease c NX", "nil");
}

// usage-2.
static void groups_that_always_dissolve(void)
{
    queue_up("MULTI;INCR hot;EXEC", "MULTI;INCR hot;EXEC");
    trio_hold_lock("hot", false);
    expect_all(B, 3, "OK QUEUED [1]");
    trio_cut(B);
    for (int i = 0; i < 10; i++)
        trio_expect(B, "EVAL GET 1 hot", "-TRYAGAIN");
    trio_check(gr_node_stats(trio_node(B)).restarts == 6, "three groups and their scripts restart");
}

// group_keys-5. The SET is acknowledged by B and C, while the group's read waits at A.
static void late_member_sees_plain_write(void)
{
    trio_skip_terms();
    trio_hold_lock("hot", true);
    (void)send_all(B, "MULTI;GET hot;EXEC");
    (void)send_all(B2, "MULTI;GET hot;EXEC");
    trio_pass(1);
    trio_delay(A, true);
    trio_expect(B3, "SET hot new", "OK");
    trio_delay(A, false);
    (void)send_all(B3, "MULTI;GET hot;EXEC");
    trio_hold_lock("hot", false);
    expect_all(B3, 3, "OK QUEUED [new]");
    trio_check(grouped() == 2, "the block has joined the group");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"pipelined writes of one key are one write", writes_of_one_key, 2, {GR_CANARY_NONE}},
        {"pipelined blocks and scripts keep their order", blocks_and_scripts, 2, {GR_CANARY_NONE}},
        {"a pipeline without replies forms a group", without_replies, 2, {GR_CANARY_NONE}},
        {"a long pipeline forms full groups", more_units_than_a_group, 2, {GR_CANARY_NONE}},
        {"SET and WATCH are not combined", what_keeps_its_path, 2, {GR_CANARY_NONE}},
        {"a scan dissolves its group", barrier_dissolves, 2, {GR_CANARY_NONE}},
        {"blocks that wait for one key take turns", queued_blocks, 2,
            {GR_CANARY_GROUP_INTERLEAVES}},
        {"a closed session leaves its group", waiting_client_leaves, 2, {GR_CANARY_NONE}},
        {"a slow lock dissolves its group", slow_lock, 2, {0}},
        {"a pipelined read waits for a lock, and keeps no other", read_of_locked_key, 2, {0}},
        {"each unit has its own outcome", own_outcomes, 2, {0}},
        {"a change that a written unit has seen is indeterminate", seen_change_is_not_rejected, 2,
            {0}},
        {"rejected units at the end run again", rejected_units_run_again, 2, {GR_CANARY_NONE}},
        {"a group writes each key once", keys_are_written_once, 2, {GR_CANARY_NONE}},
        {"a TTL counts from its own unit", ttl_counts_from_its_unit, 2, {GR_CANARY_NONE}},
        {"a key whose groups dissolve gets no more of them", groups_that_always_dissolve, 2,
            {GR_CANARY_NONE}},
        {"a block sees a SET that precedes its joining", late_member_sees_plain_write, 2, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
