// Tests commits across partitions that are interrupted at each step. Node B receives them, and node A coordinates.
#include <stdio.h>
#include <string.h>

#include "core/command/command.h"
#include "core/strict/strict.h"
#include "test/trio_inside.h"

enum { HALF_DELAY_MS = TRIO_DELAY_MS / 2, RESOLVED_MS = 5000, FORGOTTEN_MS = 30'000 };

static enum gr_commit_step delayed_step;
static bool is_step_sent;

static bool has_reply(int client)
{
    return gr_redis_output(trio.client[client].session)->size > 0;
}

static bool delay_step(int, int, const struct gr_message *message, size_t)
{
    bool is_step = message->type == GR_MSG_COMMAND && message->command->commit != nullptr &&
                   message->command->step == delayed_step && !is_step_sent;
    is_step_sent |= is_step;
    return is_step;
}

// Prepared writes and records, in all voter rows of that node.
static uint32_t commits_at(int node)
{
    uint32_t count = 0;
    for (uint32_t partition = 0; partition < trio.ring.partitions; partition++)
        count += gr_voter_commits((struct gr_node *)trio_node(node), partition).count;
    return count;
}

static void expect_no_commits(void)
{
    trio_check(commits_at(A) + commits_at(B) + commits_at(C) == 0, "the voters keep no commit");
}

// Stops while that step of the command is on its way to A.
static void begin_until(const char *command, enum gr_commit_step step)
{
    delayed_step = step;
    is_step_sent = false;
    trio_watch(delay_step);
    trio_begin(B, command);
    for (int ms = 0; ms < TRIO_DELAY_MS && !is_step_sent; ms++)
        trio_pass(1);
    trio_check(is_step_sent, "the commit has reached that step");
}

static void begin_transfer(enum gr_commit_step step)
{
    trio_anew_with_partitions(16, TRIO);
    trio_expect(B, "MSETNX from 10 to 10", "1");
    begin_until("MULTI\r\nDECRBY from 3\r\nINCRBY to 3\r\nGET to\r\nEXEC", step);
}

// It loses the delayed step, and stays unreachable.
static void crash(int node)
{
    trio_cut(node);
    trio_deliver_delayed();
    trio_restart(node);
    trio_cut(node);
    if (node == B)
        trio_reconnect(B);
}

static void expect_transfer(const char *reply)
{
    char all[64];
    (void)snprintf(all, sizeof all, "OK QUEUED QUEUED QUEUED %s", reply);
    const char *got = trio_replies(B, 5);
    trio_check(strcmp(got, all) == 0, got);
}

// commit_atomic-1, commit_atomic-2.
static void hides_half_of_a_commit(void)
{
    begin_transfer(GR_STEP_APPLY);
    trio_check(commits_at(C) == 2, "a voter has the record and the prepared write");
    trio_begin(C, "MGET from to");
    trio_pass(HALF_DELAY_MS);
    trio_check(!has_reply(C), "the read waits for the prepared key");
    trio_expect(C, "", "[7 13]");
    expect_transfer("[7 13 13]");
    trio_pass(RESOLVED_MS);
    expect_no_commits();
}

// resolve-1, resolve-3, commits-3.
static void discards_without_a_record(void)
{
    begin_transfer(GR_STEP_RECORD);
    trio_cut(B);
    trio_pass(RESOLVED_MS);
    trio_expect(C, "MGET from to", "[10 10]");
    trio_check(commits_at(A) + commits_at(C) == 0, "the prepared write is dropped");
    trio_mend();
    trio_pass(FORGOTTEN_MS);
    const char *sums = trio_ask(C, "MGET from to");
    trio_check(strcmp(sums, "[10 10]") == 0 || strcmp(sums, "[7 13]") == 0, sums);
    expect_no_commits();
}

// resolve-1, resolve-3, commits-4.
static void applies_after_its_receiver_has_failed(void)
{
    begin_transfer(GR_STEP_APPLY);
    crash(B);
    trio_expect(C, "MGET from to", "[7 13]");
    trio_mend();
    trio_pass(FORGOTTEN_MS);
    trio_everywhere("MGET from to", "[7 13]");
    expect_no_commits();
}

// commits-1, resolve-2.
static void survives_its_coordinator(enum gr_commit_step step)
{
    begin_transfer(step);
    crash(A);
    expect_transfer("[7 13 13]");
    trio_mend();
    trio_pass(FORGOTTEN_MS);
    trio_everywhere("MGET from to", "[7 13]");
    expect_no_commits();
}

static void survives_a_failover_at_each_step(void)
{
    for (enum gr_commit_step step = GR_STEP_PREPARE; step <= GR_STEP_APPLY; step++)
        survives_its_coordinator(step);
}

// commits-1. The voter rows are all that remains.
static void survives_a_restart_of_all_nodes(void)
{
    begin_transfer(GR_STEP_APPLY);
    trio_cut(A);
    trio_cut(B);
    trio_deliver_delayed();
    for (int node = A; node < TRIO; node++)
        trio_restart(node);
    trio_reconnect(B);
    trio_mend();
    trio_everywhere("MGET from to", "[7 13]");
}

static bool delay_results(int, int to, const struct gr_message *message, size_t)
{
    return to == B && message->type == GR_MSG_RESULT;
}

// solo-4, commit_atomic-3.
static void reports_a_pop_whose_reply_was_lost(void)
{
    trio_expect(B, "RPUSH jobs first second", "2");
    begin_until("LPOP jobs", GR_STEP_RECORD);
    trio_watch(delay_results);
    trio_pass(TRIO_DELAY_MS + HALF_DELAY_MS);
    trio_check(
        commits_at(C) == 1 && !has_reply(B), "the pop is agreed, and its reply is on the way");
    trio_watch(nullptr);
    crash(A);
    trio_expect(B, "", "first");
    trio_check(
        trio_reached(B, GR_PROBE_COMMIT_RESOLVED) == 1, "the node has asked for the outcome");
    trio_expect(C, "LRANGE jobs 0 -1", "[second]");
}

// commits-2, resolve-3. No round succeeds meanwhile.
static void lets_plain_commands_pass_a_prepared_key(void)
{
    begin_transfer(GR_STEP_APPLY);
    trio_drop(GR_MSG_BALLOT, true);
    crash(B);
    trio_pass(RESOLVED_MS);
    trio_check(gr_node_stats(trio_node(C)).prepared_waiting == 1, "the metric shows the write");
    trio_check(strstr(trio_ask(C, "GR.DUMP MOVES 0"), "prepared-ms 50") != nullptr,
        "a backup sees its age");
    trio_expect(C, "SET other 1", "OK");
    trio_check(trio_ask(C, "GET to")[0] != '-', "a plain read is answered");
    trio_check(trio_ask(C, "PERSIST to")[0] != '-', "a merged command is answered");
    trio_check(trio_ask(C, "SETNX to 1")[0] == '-', "a conditional write fails");
    trio_drop(GR_MSG_BALLOT, false);
    trio_mend();
    trio_pass(FORGOTTEN_MS);
    trio_everywhere("MGET from to", "[7 13]");
    trio_check(gr_node_stats(trio_node(C)).prepared_waiting == 0, "no write waits any more");
    trio_check(strstr(trio_ask(C, "GR.DUMP MOVES 0"), "prepared-ms -1") != nullptr,
        "a backup need not wait");
}

// strict_request-2.
static void makes_a_strict_read_wait(void)
{
    trio_anew_with_partitions(16, TRIO);
    trio_strict("*");
    trio_expect(B, "MSET from 10 to 10", "OK");
    begin_until("MSET from 7 to 13", GR_STEP_PREPARE);
    trio_begin(C, "GET from");
    trio_pass(HALF_DELAY_MS);
    trio_check(!has_reply(C), "the read waits for the transaction");
    trio_expect(C, "", "7");
    trio_expect(B, "", "OK");
}

// resolve-3. C misses the end of the commit.
static void drops_an_outdated_copy(void)
{
    begin_transfer(GR_STEP_APPLY);
    trio_cut(C);
    expect_transfer("[7 13 13]");
    trio_expect(B, "INCR to", "14");
    trio_pass(RESOLVED_MS);
    trio_check(commits_at(C) == 2, "the voter still has its copies");
    trio_mend();
    trio_pass(FORGOTTEN_MS);
    trio_everywhere("MGET from to", "[7 14]");
    expect_no_commits();
}

// strict_flush-2.
static void flushes_after_a_prepared_write(void)
{
    trio_anew_with_partitions(16, TRIO);
    trio_strict("*");
    begin_until("MSET from 7 to 13", GR_STEP_APPLY);
    trio_expect(C, "FLUSHALL", "OK");
    trio_expect(B, "", "OK");
    trio_everywhere("MGET from to", "[nil nil]");
}

// classes-4.
static void refuses_a_transfer_without_a_majority(void)
{
    trio_anew_with(2);
    trio_cut(A);
    trio_begin(B, "MULTI\r\nINCR views\r\nINCR clicks\r\nEXEC");
    trio_check(
        strcmp(trio_replies(B, 4), "OK QUEUED QUEUED [1 1]") == 0, "two increments are merged");
    trio_begin(B, "MULTI\r\nDECR from\r\nINCR to\r\nEXEC");
    const char *replies = trio_replies(B, 4);
    trio_check(strcmp(replies, "OK QUEUED QUEUED -NOTDONE") == 0, replies);
    trio_mend();
    trio_everywhere("MGET from to", "[nil nil]");
}

// A node that uses no terms has no voter rows.
static void lists_no_commits_without_terms(void)
{
    trio_skip_terms();
    trio_check(
        strstr(trio_ask(B, "GR.DUMP MOVES 0"), "prepared-ms -1") != nullptr, "nothing is prepared");
}

int main(void)
{
    static const struct trio_story story[] = {
        {"a reader sees no half of a commit", hides_half_of_a_commit, 2,
            {GR_CANARY_COMMITS_SEPARATE}},
        {"a prepared write without a record is discarded", discards_without_a_record, 2, {}},
        {"voters finish the commit of a failed node", applies_after_its_receiver_has_failed, 2, {}},
        {"a commit survives a failover at each step", survives_a_failover_at_each_step, 2,
            {GR_CANARY_PREPARED_DROPPED}},
        {"a commit survives a restart of all nodes", survives_a_restart_of_all_nodes, 2, {}},
        {"a pop whose reply was lost returns its element", reports_a_pop_whose_reply_was_lost, 2,
            {}},
        {"plain commands pass a prepared key", lets_plain_commands_pass_a_prepared_key, 2, {}},
        {"a strict read waits for a transaction", makes_a_strict_read_wait, 2, {}},
        {"a voter drops its outdated copy of a commit", drops_an_outdated_copy, 2, {}},
        {"a flush follows a prepared write", flushes_after_a_prepared_write, 2, {}},
        {"a transfer needs a majority", refuses_a_transfer_without_a_majority, 2, {}},
        {"a node without terms has no commits", lists_no_commits_without_terms, 2, {}},
    };
    return trio_tell(story, GR_COUNT(story));
}
