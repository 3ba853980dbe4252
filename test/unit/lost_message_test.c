// Tests that a request with a reachable quorum survives one lost message on a link that stays up.
#include <stdio.h>
#include <string.h>

#include "core/command/command.h"
#include "test/trio_terms.h"
#include "test/unit/large_keys.h"

enum {
    ANSWERS = 60,
    FEW_MEMBERS = 12,
    ACTIVITY_MS = 400,
    SLOW_READ_MS = 2000,
    PREFERRED_MS = 11'000
};

// peer-3. Answers from peers allow that node to repeat a request.
static void earn_hedges(int node)
{
    for (int i = 0; i < ANSWERS; i++)
        trio_expect(node, "SET other 1", "OK");
}

// get-8. B answers other requests, so the get continues after its timeout.
static void repeats_a_read(void)
{
    trio_expect(A, "SADD k a b", "2");
    trio_cut(C);
    earn_hedges(A);
    trio_drop(GR_MSG_READ, true);
    trio_begin(A, "SCARD k");
    trio_pass(ACTIVITY_MS);
    trio_drop(GR_MSG_READ, false);
    trio_expect(B, "INCR n", "1");
    trio_expect(A, "", "2");
}

static bool lose_answers_under_a_lock(
    int from, int to, const struct gr_message *message, size_t frame_bytes)
{
    (void)to, (void)frame_bytes;
    if (from == A && message->type == GR_MSG_READ && gr_node_stats(trio_node(A)).locks > 0)
        trio_drop(GR_MSG_STATE, true);
    return false;
}

// A has missed a write, so its RPOP reads again under the lock. The answers are lost.
static void begin_a_read_under_the_lock(void)
{
    use_tiny_sizes(GR_WRITE_ELEMENTS);
    trio_expect(A, "RPUSH l a b c d e f", "6");
    trio_cut(A);
    trio_expect(B, "RPUSH l g", "7");
    trio_drop(GR_MSG_BEGIN, true);
    trio_heal();
    for (int i = 0; i < 2; i++) { // A learns that it has lost the term, and then takes it back.
        trio_pass(PREFERRED_MS);
        trio_expect(A, "GETDEL {l}other", "nil");
    }
    trio_cut(C);
    trio_watch(lose_answers_under_a_lock);
    trio_begin(A, "RPOP l");
    trio_pass(ACTIVITY_MS);
    trio_watch(NULL);
    trio_check(gr_node_stats(trio_node(A)).locks == 1, "the command waits under its lock");
}

// get-8. A has not earned a hedge.
static void repeats_the_read_of_a_coordinator(void)
{
    begin_a_read_under_the_lock();
    trio_drop(GR_MSG_STATE, false);
    trio_expect(B, "INCR n", "1");
    trio_expect(A, "", "g");
}

// locks-2, route-3.
static void repeats_a_command_whose_lock_is_lost(void)
{
    begin_a_read_under_the_lock();
    struct gr_node *node = mutable_node(A);
    struct gr_key key = gr_key_make(gr_bytes_text(GR_BUCKET_FIRST), gr_bytes_text("l"));
    gr_locks_release_all(node, &gr_latch_find(node, &key)->lock->owner);
    trio_drop(GR_MSG_STATE, false);
    trio_expect(B, "INCR n", "1");
    trio_expect(A, "", "g");
    trio_expect(A, "LLEN l", "6");
}

// search-4. The term ends during the read, which takes longer than write_timeout.
static void follows_the_term_after_a_slow_read(void)
{
    begin_a_read_under_the_lock();
    struct gr_node *node = mutable_node(A);
    gr_term_step_down(node, gr_term_serving(node, partition_of("l"), GR_USE_ORDINARY, false));
    for (int ms = 0; ms < SLOW_READ_MS; ms += ACTIVITY_MS) {
        node->peer[B].heard = node->now;
        trio_pass(ACTIVITY_MS);
    }
    node->peer[B].heard = node->now;
    trio_drop(GR_MSG_STATE, false);
    trio_expect(A, "", "g");
}

static void add_paged_set(void)
{
    for (int node = A; node < TRIO; node++) {
        trio_config(node)->page_rows = 4;
        trio_config(node)->inline_bytes_max = 0;
        trio_restart(node);
    }
    trio_mend();
    for (int i = 0; i < FEW_MEMBERS; i++)
        trio_check(trio_ask(A, "ZADD z %d m%d", i, i)[0] == '1', "a member is added");
}

static void queue_two_reads(int client)
{
    trio_expect(client, "MULTI", "OK");
    trio_expect(client, "ZSCORE z m1", "QUEUED");
    trio_expect(client, "ZSCORE z m2", "QUEUED");
}

// get-8. The block has the lock of z when its coordinator reads a second member. A has not earned a hedge.
static void repeats_the_read_of_a_block(void)
{
    add_paged_set();
    trio_restart(A);
    trio_mend();
    trio_cut(C);
    queue_two_reads(A);
    trio_watch(lose_answers_under_a_lock);
    trio_begin(A, "EXEC");
    trio_pass(ACTIVITY_MS);
    trio_watch(NULL);
    trio_check(gr_node_stats(trio_node(A)).locks == 1, "the block waits under its lock");
    trio_drop(GR_MSG_STATE, false);
    trio_expect(B, "INCR n", "1");
    trio_pass(ACTIVITY_MS);
    trio_check(gr_node_stats(trio_node(A)).locks == 0, "the lock ends after one timeout");
    trio_expect(A, "", "[1 2]");
}

// route-8. The block has the lock of z when it asks for a second member.
static void lose_a_read_under_a_lock(bool has_hedges)
{
    add_paged_set();
    if (has_hedges)
        earn_hedges(B);
    queue_two_reads(B);
    trio_delay(B, true);
    trio_begin(B, "EXEC");
    for (int ms = 0; ms < 1000 && gr_node_stats(trio_node(A)).locks == 0; ms++)
        trio_pass(1);
    trio_drop(GR_MSG_COMMAND, true);
    trio_delay(B, false);
    trio_pass((int64_t)2 * TRIO_DELAY_MS);
    trio_drop(GR_MSG_COMMAND, false);
    trio_expect(A, "ZADD z 50 late", "1");
    trio_expect(B, "", "[1 2]");
}

static void repeats_a_read_under_a_lock(void)
{
    lose_a_read_under_a_lock(true);
}

static void repeats_it_without_hedges(void)
{
    lose_a_read_under_a_lock(false);
}

// pieces-3.
static void restarts_a_cut_commit(void)
{
    for (int node = A; node < TRIO; node++) {
        trio_config(node)->batch_elements = 4;
        trio_restart(node);
    }
    trio_mend();
    trio_expect(B, "MULTI", "OK");
    for (int i = 0; i < FEW_MEMBERS; i++)
        trio_check(trio_ask(B, "SADD s m%d", i)[0] == 'Q', "SADD is queued");
    trio_begin(B, "EXEC");
    for (int ms = 0; ms < 1000 && trio_reached(B, GR_PROBE_WRITE_IN_PIECES) == 0; ms++)
        trio_pass(1);
    trio_drop(GR_MSG_COMMAND, true);
    trio_pass(ACTIVITY_MS);
    trio_drop(GR_MSG_COMMAND, false);
    trio_expect(A, "SADD s late", "1");
    trio_check(trio_ask(B, "%s", "")[0] == '[', "the block succeeds");
    trio_everywhere("SCARD s", "13");
}

static void releases_the_lock_of_a_lost_grant(void)
{
    trio_drop(GR_MSG_RESULT, true);
    trio_expect(B, "MULTI", "OK");
    trio_expect(B, "GETDEL k", "QUEUED");
    trio_expect(B, "EXEC", "-NOTDONE");
    trio_check(gr_node_stats(trio_node(A)).locks == 0, "the lock ends with its transaction");
    trio_drop(GR_MSG_RESULT, false);
}

// route-8. A answers other requests, so B keeps waiting for the grant after its timeout.
static void repeats_the_request_of_a_lost_grant(void)
{
    trio_expect(A, "SET k v", "OK");
    trio_drop(GR_MSG_RESULT, true);
    trio_expect(B, "MULTI", "OK");
    trio_expect(B, "GETDEL k", "QUEUED");
    trio_begin(B, "EXEC");
    trio_pass(ACTIVITY_MS);
    trio_drop(GR_MSG_RESULT, false);
    trio_expect(B2, "INCR n", "1");
    trio_expect(B, "", "[v]");
    trio_everywhere("GET k", "nil");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"a lost read is repeated", repeats_a_read, 2, {0}},
        {"a coordinator repeats its read without a hedge", repeats_the_read_of_a_coordinator, 2,
            {0}},
        {"so does the coordinator of a block", repeats_the_read_of_a_block, 2, {0}},
        {"a command follows the term after a slow read", follows_the_term_after_a_slow_read, 2,
            {0}},
        {"a command that has lost its lock is repeated", repeats_a_command_whose_lock_is_lost, 2,
            {0}},
        {"a lost read under a lock is repeated", repeats_a_read_under_a_lock, 2, {0}},
        {"its first repetition needs no hedge", repeats_it_without_hedges, 2, {0}},
        {"the lock of a lost grant is released", releases_the_lock_of_a_lost_grant, 2, {0}},
        {"the request of a lost grant is repeated", repeats_the_request_of_a_lost_grant, 2, {0}},
        {"a commit without its last pieces restarts", restarts_a_cut_commit, 2, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
