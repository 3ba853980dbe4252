// Tests commands and commits whose term, lock or messages fail on the way. Node A coordinates at first.
#include <stdio.h>
#include <string.h>

#include "core/command/command.h"
#include "core/data/draft.h"
#include "test/trio_inside.h"

enum { A2 = A + TRIO, HALF_DELAY_MS = TRIO_DELAY_MS / 2, PREFERRED_MS = 11'000 };

static uint64_t agreed_writes(void)
{
    uint64_t count = 0;
    for (int node = A; node < TRIO; node++)
        count += gr_node_stats(trio_node(node)).strict_writes;
    return count;
}

static bool is_stored(int node, const char *key)
{
    struct gr_record stored = trio_stored(node, key);
    return !gr_record_empty(&stored);
}

static bool has_reply(int client)
{
    return gr_redis_output(trio.client[client].session)->size > 0;
}

static struct gr_key key_of(const char *name)
{
    return gr_key_make(gr_bytes_text("default"), gr_bytes_text(name));
}

// Sends a block from B up to its EXEC. The commands end with NULL.
static void begin_block(const char *const *command)
{
    trio_expect(B, "MULTI", "OK");
    for (; *command != NULL; command++)
        trio_expect(B, *command, "QUEUED");
    trio_begin(B, "EXEC");
}

#define BEGIN_BLOCK(...)      begin_block((const char *const[]){__VA_ARGS__, NULL})
#define RUN_BLOCK(reply, ...) (BEGIN_BLOCK(__VA_ARGS__), trio_expect(B, "", reply))

// Only `node` sees its link to `peer` change.
static void show_link(int node, int peer, bool up)
{
    trio_event(node, (struct gr_event){.type = GR_EVENT_LINK,
                         .peer = (uint16_t)peer,
                         .up = up,
                         .run = trio_config(peer)->run});
}

// B takes the term for that command, and A does not notice.
static void depose_a(const char *command, const char *reply)
{
    show_link(B, A, false);
    show_link(C, A, false);
    trio_expect(B, command, reply);
    show_link(B, A, true);
    show_link(C, A, true);
}

static enum gr_message_type delayed_type;

static bool delay_type_to_a(int from, int to, const struct gr_message *message, size_t bytes)
{
    (void)from, (void)bytes;
    return to == A && message->type == delayed_type;
}

static void delay_to_a(enum gr_message_type type)
{
    delayed_type = type;
    trio_watch(delay_type_to_a);
}

static bool is_command(const struct gr_message *message, enum gr_command_kind kind)
{
    return message->type == GR_MSG_COMMAND && message->command->kind == kind;
}

// ---- merged commands ---------------------------------------------------------------------------

// execute_reply-3.
static void loses_its_term_during_a_put(void)
{
    trio_expect(A, "GETDEL {t}k", "nil");
    delay_to_a(GR_MSG_ACK);
    trio_begin(A, "INCR {t}k");
    trio_pass(1);
    depose_a("SET {t}lock b NX", "OK");
    trio_expect(A2, "SET {t}lock a NX", "nil");
    trio_expect(A, "", "-INCOMPLETE");
    trio_everywhere("GET {t}k", "1");
}

// execute_reply-3. The round of another command fails while the put is in flight.
static void replies_without_a_majority(void)
{
    trio_expect(A, "GETDEL {t}k", "nil");
    trio_drop(GR_MSG_VOTE, true);
    trio_begin(A2, "SET {t}lock a NX");
    trio_pass(trio_config(A)->write_timeout.ns / 1'000'000 - HALF_DELAY_MS);
    delay_to_a(GR_MSG_ACK);
    trio_expect(A, "INCR {t}k", "1");
    trio_expect(A2, "", "-INCOMPLETE");
}

static bool delay_ballots_of_a(int from, int to, const struct gr_message *message, size_t bytes)
{
    (void)to, (void)bytes;
    return from == A && message->type == GR_MSG_BALLOT;
}

// execute_reply-1. A finds no number, but B has stored one meanwhile.
static void repeats_a_command_without_a_write(void)
{
    trio_expect(A, "SET k text NX", "OK");
    trio_watch(delay_ballots_of_a);
    trio_begin(A, "INCR k");
    trio_pass(1);
    trio_watch(NULL);
    depose_a("SET k 5 XX", "OK");
    trio_expect(A, "", "6");
}

// execute_reply-3. The pause is no sign that the majority is silent.
static void waits_again_after_a_pause(void)
{
    trio_expect(A, "SET k text NX", "OK");
    trio_drop(GR_MSG_VOTE, true);
    trio_begin(A, "INCR k");
    trio_pass(1);
    trio_jump(1000);
    trio_check(!has_reply(A), "the command still waits for its round");
    trio_drop(GR_MSG_VOTE, false);
    trio_expect(A, "", "-ERR");
}

// ---- agreed writes -----------------------------------------------------------------------------

static void begin_slow_proposal(void)
{
    trio_expect(A, "GETDEL k", "nil");
    delay_to_a(GR_MSG_VOTE);
    trio_begin(A, "SET k a NX");
    trio_pass(HALF_DELAY_MS);
}

// execute_reply-1, execute_reply-4.
static void cannot_reject_an_agreed_write(void)
{
    trio_props("default", "w", "3");
    begin_slow_proposal();
    trio_cut(C);
    trio_expect(A, "", "-INCOMPLETE");
    trio_check(is_stored(A, "k") && is_stored(B, "k"), "the majority has the write");
}

// execute_reply-4.
static void misses_w_after_n_has_shrunk(void)
{
    begin_slow_proposal();
    trio_ring("A", "ABC");
    trio_expect(A, "", "-INCOMPLETE");
    trio_check(is_stored(A, "k"), "the write has taken effect");
}

// execute_reply-4. The write is sent to the replicas while N is 1.
static void misses_w_after_n_has_returned(void)
{
    begin_slow_proposal();
    trio_ring("A", "ABC");
    trio_hold_syncs(true);
    trio_pass(TRIO_DELAY_MS);
    trio_check(!has_reply(A), "the write is not settled yet");
    trio_ring("ABC", "ABC");
    trio_expect(A, "", "-INCOMPLETE");
    trio_hold_syncs(false);
}

// execute_reply-4, put_spread-1.
static void waits_for_a_second_host(void)
{
    trio_share_host(A, B);
    trio_expect(A, "GETDEL k", "nil");
    trio_delay(C, true);
    trio_begin(A, "SET k a NX");
    trio_pass(HALF_DELAY_MS);
    trio_check(agreed_writes() == 1 && !has_reply(A), "a majority on one host is not enough");
    trio_expect(A, "", "OK");
    trio_check(is_stored(C, "k"), "the other host has the write");
}

// term-3. The request's own timeout limits the wait for its round.
static void confirms_within_the_timeout_of_a_request(void)
{
    trio_expect(A, "GETDEL k", "nil");
    trio_drop(GR_MSG_VOTE, true);
    struct gr_request request = {.op = GR_OP_UPDATE,
        .verb = GR_VERB_APPEND,
        .key = key_of("k"),
        .value = gr_bytes_text("a"),
        .timeout = gr_span_ms(100)};
    trio_event(A, (struct gr_event){.type = GR_EVENT_REQUEST, .request = &request});
    trio_pass(90);
    trio_check(gr_node_stats(trio_node(A)).indeterminate == 0, "it waits at first");
    trio_pass(20);
    trio_check(gr_node_stats(trio_node(A)).indeterminate == 1, "its outcome is then unknown");
}

// route-3. Together the two writes exceed GR_STRICT_PENDING_BYTES_MAX.
static void waits_for_room_in_a_term(void)
{
    trio_expect(A, "GETDEL {t}a", "nil");
    delay_to_a(GR_MSG_VOTE);
    trio_begin(A, "SETRANGE {t}a 2200000 x");
    trio_pass(1);
    trio_begin(B, "SETRANGE {t}b 2200000 x");
    uint64_t sent = trio_sent(GR_MSG_COMMAND);
    trio_expect(A, "", "2200001");
    trio_expect(B, "", "2200001");
    trio_check(trio_sent(GR_MSG_COMMAND) > sent + 1, "the second command is sent again");
    trio_check(agreed_writes() == 2, "both writes are agreed");
}

// execute-7, commit_parts-3.
static void runs_a_large_command_as_a_transaction(void)
{
    static const char value[800'000];
    struct gr_bytes large = gr_bytes(value, sizeof value);
    struct gr_bytes word[] = {
        gr_bytes_text("RPUSHX"), gr_bytes_text("list"), large, large, large, large};
    for (int node = A; node < TRIO; node++)
        trio_config(node)->value_max = 1 << 20;
    trio_set(GR_AGREED_PR, 0); // This also applies value_max.
    trio_expect(B, "RPUSH list first", "1");
    uint64_t agreed = agreed_writes(), commits = gr_node_stats(trio_node(B)).commits;
    trio_check(gr_bytes_equal(trio_ask_raw(B, word, GR_COUNT(word)), gr_bytes_text(":5\r\n")),
        "all elements are added");
    trio_check(gr_node_stats(trio_node(B)).commits == commits + 1, "it has run as a transaction");
    trio_check(agreed_writes() == agreed, "it is too large to be agreed");
}

// term-4. A takes the term back before repair has brought it the agreed write.
static void reads_settled_writes_from_others(void)
{
    trio_cut(A);
    trio_expect(B, "SET {t}lock b NX", "OK");
    trio_pass(PREFERRED_MS);
    trio_drop(GR_MSG_BEGIN, true);
    trio_drop(GR_MSG_REPAIR, true);
    trio_heal();
    trio_cut(B);
    trio_event(C, (struct gr_event){.type = GR_EVENT_SERVICE, .service = GR_SERVICE_DRAINING});
    uint64_t before = gr_node_stats(trio_node(A)).strict_writes;
    trio_expect(A, "SET {t}other a NX", "OK");
    trio_check(gr_node_stats(trio_node(A)).strict_writes == before + 1, "A coordinates");
    trio_check(!is_stored(A, "{t}lock"), "A lacks a settled write");
    trio_expect(A, "SET {t}lock a NX", "nil");
}

// ---- waiting for a key -------------------------------------------------------------------------

static void forgets_commands_that_gave_up(void)
{
    enum { COMMANDS = 20 };
    trio_hold_lock("k", true);
    for (int i = 0; i < COMMANDS; i++)
        trio_check(trio_ask(A, "SET k a NX")[0] == '-', "the command gives up");
    struct gr_key key = key_of("k");
    trio_check(gr_latch_find(trio.host[A].node, &key)->blocked.count < COMMANDS / 2,
        "the queue of the lock is purged");
    trio_hold_lock("k", false);
    trio_everywhere("GET k", "nil");
}

// execute-8, strict_request-2.
static void waits_to_delete_an_expired_strict_key(void)
{
    trio_strict("s*");
    trio_expect(A, "SET s v PX 100", "OK");
    trio_expect(A, "GET s", "v");
    trio_hold_lock("s", true);
    trio_pass(110);
    trio_begin(A, "GET s");
    trio_pass(10);
    trio_check(!has_reply(A), "the read waits for the lock");
    trio_hold_lock("s", false);
    trio_expect(A, "", "nil");
    trio_check(!is_stored(A, "s"), "the key is deleted");
}

// ---- commits -----------------------------------------------------------------------------------

static int seen_commands;

static bool delay_first_commit(int from, int to, const struct gr_message *message, size_t bytes)
{
    (void)from, (void)to, (void)bytes;
    return is_command(message, GR_COMMAND_COMMIT) && ++seen_commands == 1;
}

static bool delay_first_write(int from, int to, const struct gr_message *message, size_t bytes)
{
    return is_command(message, GR_COMMAND_COMMIT) && !message->command->confirms &&
           delay_first_commit(from, to, message, bytes);
}

static bool delay_second_lock(int from, int to, const struct gr_message *message, size_t bytes)
{
    (void)from, (void)to, (void)bytes;
    return is_command(message, GR_COMMAND_LOCK) && ++seen_commands == 2;
}

static void watch_commands(trio_watcher *watcher)
{
    seen_commands = 0;
    trio_watch(watcher);
}

// locks-1. B does not notice it, and another client changes the key.
static void revoke_lock_of_b(void)
{
    trio_pass(HALF_DELAY_MS);
    show_link(A, B, false);
    show_link(A, B, true);
    trio_expect(A, "SET {t}a new XX", "OK");
}

// commit-4.
static void restarts_a_read_that_lost_its_lock(void)
{
    trio_expect(A, "SET {t}a old NX", "OK");
    watch_commands(delay_first_commit);
    BEGIN_BLOCK("GET {t}a", "STRLEN {t}a");
    revoke_lock_of_b();
    trio_expect(B, "", "[new 3]");
}

// locks-2.
static void notices_a_lost_lock_at_the_next_grant(void)
{
    trio_expect(A, "SET {t}a old NX", "OK");
    watch_commands(delay_second_lock);
    BEGIN_BLOCK("GET {t}a", "SET {t}b 1");
    revoke_lock_of_b();
    trio_expect(B, "", "[new OK]");
}

// commit-6. The two keys of the move share a proposal, which waits for a key that no majority agrees on.
static void writes_the_proposal_of_a_move_last(void)
{
    trio_strict("{t}*");
    trio_set(GR_AGREED_CONDITIONAL, GR_CONDITIONAL_AVAILABLE);
    trio_expect(A, "SET {t}from v", "OK");
    watch_commands(delay_first_write);
    BEGIN_BLOCK("RENAME {t}from {t}to", "SET other 1");
    trio_pass(HALF_DELAY_MS);
    trio_check(seen_commands == 1, "only the other key has been sent");
    trio_expect(B, "", "[OK OK]");
    trio_everywhere("MGET {t}from {t}to other", "[nil v 1]");
}

// commit_parts-1. Some of these pairs of partitions share a slot in the plan.
static void plans_many_partitions(void)
{
    trio_anew_with_partitions(16, TRIO);
    for (int i = 0; i < 16; i++) {
        char command[32];
        (void)snprintf(command, sizeof command, "MSETNX a%d 1 b%d 2", i, 7 * i);
        uint64_t before = agreed_writes();
        trio_expect(B, command, "1");
        trio_check(agreed_writes() == before + 2, "both writes are agreed");
    }
}

// classes-3. Each block is judged alone.
static void dissolves_a_group_without_a_majority(void)
{
    trio_anew_with(2);
    trio_cut(A);
    trio_expect(B, "SET k 1", "OK");
    trio_begin(B, "MULTI\r\nSADD a m\r\nEXEC\r\nMULTI\r\nSADD b m\r\nEXEC\r\n"
                  "MULTI\r\nAPPEND k x\r\nEXEC");
    trio_check(strcmp(trio_replies(B, 9), "OK QUEUED [1] OK QUEUED [1] OK QUEUED -NOTDONE") == 0,
        "only the conditional block is refused");
}

// commit_parts-2.
static void dissolves_a_group_of_several_strict_partitions(void)
{
    trio_strict("s*");
    for (int i = 0; i < 4; i++) {
        char block[40];
        (void)snprintf(block, sizeof block, "MULTI\r\nINCR s%d\r\nEXEC", i);
        trio_begin(B, block);
    }
    uint64_t commits = gr_node_stats(trio_node(B)).commits;
    trio_check(strchr(trio_replies(B, 12), '-') == NULL, "all blocks succeed");
    trio_check(gr_node_stats(trio_node(B)).commits == commits + 4, "each has its own commit");
    trio_everywhere("MGET s0 s1 s2 s3", "[1 1 1 1]");
}

static bool lose_second_part(int from, int to, const struct gr_message *message, size_t bytes)
{
    (void)from, (void)to, (void)bytes;
    if (is_command(message, GR_COMMAND_COMMIT) && ++seen_commands == 1)
        trio_drop(GR_MSG_COMMAND, true);
    return false;
}

static void send_half_a_commit(void)
{
    watch_commands(lose_second_part);
    trio_begin(B, "MSETNX {t}a 1 {t}b 2");
    trio_pass(HALF_DELAY_MS);
    trio_drop(GR_MSG_COMMAND, false);
    trio_check(trio_node(A)->gathering.count == 1, "the first part waits");
}

// commit_parts-1.
static void gives_up_an_incomplete_commit(void)
{
    send_half_a_commit();
    trio_expect(B, "", "-INCOMPLETE");
    trio_check(trio_node(A)->gathering.count == 0, "the first part is refused");
    trio_everywhere("MGET {t}a {t}b", "[nil nil]");
}

// commit_parts-1.
static void stops_with_an_incomplete_commit(void)
{
    send_half_a_commit();
    trio_restart(A);
    trio_expect(B, "", "-INCOMPLETE");
    trio_everywhere("MGET {t}a {t}b", "[nil nil]");
}

// The receiver's copy of the draft loses its context, so that it does not cover its own sibling.
static bool damage_drafts(int from, int to, const struct gr_message *message, size_t bytes)
{
    (void)from, (void)to, (void)bytes;
    const struct waiting *copy = GR_CONTAINER(trio.queue.last, struct waiting, link);
    if (is_command(message, GR_COMMAND_COMMIT))
        ((struct gr_command *)copy->event.message->command)->draft.context = GR_CONTEXT_NOTHING;
    return false;
}

static void refuses_unsound_drafts(void)
{
    trio_watch(damage_drafts);
    RUN_BLOCK("-ERR", "SET agreed 1 NX");
    RUN_BLOCK("-ERR", "SET merged 1");
    trio_everywhere("MGET agreed merged", "[nil nil]");
}

// The coordinator refuses the commit. A sender that knows the pattern refuses the step.
static void commits_no_closed_key(void)
{
    trio_pattern("s*", GR_PATTERN_CLOSED, 0, "A");
    RUN_BLOCK("-NOTDONE", "SET s 1 NX");
    trio_pattern("s*", GR_PATTERN_CLOSED, 0, "BC");
    watch_commands(delay_first_commit);
    RUN_BLOCK("-NOTDONE", "SET s 1 NX");
    trio_check(seen_commands == 0, "no commit is sent");
    trio_check(!is_stored(A, "s"), "nothing is written");
}

// route-9. The copy of a string with siblings is a restore.
static void copies_no_siblings_to_full_disks(void)
{
    (void)trio_ask(A, "GR.PUT k \"\" one");
    (void)trio_ask(B, "GR.PUT k \"\" two");
    trio_check(trio_stored(A, "k").count == 2, "the key has siblings");
    for (int node = A; node < TRIO; node++)
        trio_low_space(node, true);
    trio_expect(B, "COPY k copy", "-OOM");
    trio_check(!is_stored(A, "copy"), "nothing is written");
}

// sums-1.
static void replaces_a_counter_after_an_increment(void)
{
    trio_expect(A, "INCRBY k 10", "10");
    RUN_BLOCK("[10 11 OK]", "GET k", "INCR k", "SET k text");
    trio_everywhere("GET k", "text");
    RUN_BLOCK("[nil 1 1]", "GET new", "INCR new", "DEL new");
    RUN_BLOCK("[nil 1 1]", "HGET h f", "HINCRBY h f 1", "DEL h");
    trio_everywhere("EXISTS new h", "0");
    trio_expect(A, "HINCRBY h f 10", "10");
    RUN_BLOCK("[10 11 0]", "HGET h f", "HINCRBY h f 1", "HSET h f text");
    trio_everywhere("HGET h f", "text");
}

// sums-1.
static void clears_a_paged_key_after_an_increment(void)
{
    for (int i = 0; i < 40; i++)
        trio_check(strcmp(trio_ask(A, "HSET h field%d %0200d", i, i), "1") == 0, "it is added");
    uint64_t before = agreed_writes();
    RUN_BLOCK("[nil 1 1]", "HGET h f", "HINCRBY h f 1", "DEL h");
    trio_check(agreed_writes() == before + 1, "the block is agreed");
    trio_everywhere("EXISTS h", "0");
    trio_expect(A, "HINCRBY h f 1", "1");
}

// sums-1. No known command leaves such a draft, so the function is called directly.
static void writes_no_sum_without_a_share(void)
{
    struct gr_dot dot = gr_draft_dot(1);
    struct gr_sibling value = {.dot = dot, .value = gr_bytes_text("text")};
    struct gr_record draft = {
        .sibling = &value, .count = 1, .context = {.vv = &dot, .vv_count = 1}};
    struct gr_record result =
        gr_sums_write(trio.host[A].node, &(struct gr_counted_row){.type = GR_TYPE_STRING}, &draft,
            gr_draft_dot(2), (struct gr_request_id){0});
    trio_check(result.count == 1 && result.sibling == &value, "the draft is unchanged");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"a node loses its term during a put", loses_its_term_during_a_put, 2, {0}},
        {"a node replies without a majority", replies_without_a_majority, 2, {0}},
        {"a node repeats a command without a write", repeats_a_command_without_a_write, 2, {0}},
        {"a node waits again after a pause", waits_again_after_a_pause, 2, {0}},
        {"a node cannot reject an agreed write", cannot_reject_an_agreed_write, 2, {0}},
        {"a node misses W after N has shrunk", misses_w_after_n_has_shrunk, 2, {0}},
        {"a node misses W after N has returned", misses_w_after_n_has_returned, 2, {0}},
        {"a node waits for a second host", waits_for_a_second_host, 2, {0}},
        {"a node confirms within the timeout of a request",
            confirms_within_the_timeout_of_a_request, 2, {0}},
        {"a node waits for room in a term", waits_for_room_in_a_term, 2, {0}},
        {"a node runs a large command as a transaction", runs_a_large_command_as_a_transaction, 2,
            {0}},
        {"a node reads settled writes from others", reads_settled_writes_from_others, 2, {0}},
        {"a node forgets commands that gave up", forgets_commands_that_gave_up, 2, {0}},
        {"a node waits to delete an expired strict key", waits_to_delete_an_expired_strict_key, 2,
            {0}},
        {"a node restarts a read that lost its lock", restarts_a_read_that_lost_its_lock, 2, {0}},
        {"a node notices a lost lock at the next grant", notices_a_lost_lock_at_the_next_grant, 2,
            {0}},
        {"a node writes the proposal of a move last", writes_the_proposal_of_a_move_last, 2, {0}},
        {"a node plans many partitions", plans_many_partitions, 2, {0}},
        {"a node dissolves a group without a majority", dissolves_a_group_without_a_majority, 2,
            {0}},
        {"a node dissolves a group of several strict partitions",
            dissolves_a_group_of_several_strict_partitions, 2, {0}},
        {"a node gives up an incomplete commit", gives_up_an_incomplete_commit, 2, {0}},
        {"a node stops with an incomplete commit", stops_with_an_incomplete_commit, 2, {0}},
        {"a node refuses unsound drafts", refuses_unsound_drafts, 2, {0}},
        {"a node commits no closed key", commits_no_closed_key, 2, {0}},
        {"a node copies no siblings to full disks", copies_no_siblings_to_full_disks, 2, {0}},
        {"a node replaces a counter after an increment", replaces_a_counter_after_an_increment, 2,
            {0}},
        {"a node clears a paged key after an increment", clears_a_paged_key_after_an_increment, 2,
            {0}},
        {"a node writes no sum without a share", writes_no_sum_without_a_share, 2, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
