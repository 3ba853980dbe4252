// Tests that plain reads and writes take effect at their coordinator, in the order of their pipeline, on three nodes.
#include <stdio.h>
#include <string.h>

#include "test/unit/large_keys.h"

// The messages of that type are delayed if they concern the key that is listed for their sender.
static struct {
    enum gr_message_type type;
    const char *key[TRIO];
} delayed;

static bool is_delayed(int from, int to, const struct gr_message *message, size_t frame_bytes)
{
    (void)to, (void)frame_bytes;
    if (message->type != delayed.type || delayed.key[from] == nullptr)
        return false;
    bool is_command = message->type == GR_MSG_COMMAND;
    const struct gr_key *key = is_command ? &message->command->request.key : &message->key;
    return gr_bytes_equal(key->key, gr_bytes_text(delayed.key[from])) &&
           (!is_command || message->command->kind == GR_COMMAND_COMMIT);
}

// A coordinates all keys.
static void delay(enum gr_message_type type, const char *from_b, const char *from_c)
{
    trio_expect(A, "DEL a b", "0");
    trio_pass(TRIO_DELAY_MS);
    delayed = (typeof(delayed)){type, {nullptr, from_b, from_c}};
    trio_watch(is_delayed);
}

static void expect_replies(int client, int count, const char *replies)
{
    const char *came = trio_replies(client, count);
    trio_check(strcmp(came, replies) == 0, came);
}

// gate-2, gate-5, coordinator-4.
static void set_waits_for_a_lock(void)
{
    trio_hold_lock("k", true);
    trio_begin(B, "SET k v");
    trio_pass(1000);
    trio_check(trio_stored(B, "k").count == 0, "the SET waits for longer than failover_timeout");
    trio_hold_lock("k", false);
    trio_expect(B, "", "OK");
}

// coordinator-3. B is its own first choice, but A has the term.
static void set_follows_the_term(void)
{
    trio_hold_lock("k", true);
    trio_ring("BCA", "B");
    trio_begin(B, "SET k v");
    trio_pass(TRIO_DELAY_MS);
    trio_check(trio_stored(B, "k").count == 0, "the SET waits for the lock at A");
    trio_hold_lock("k", false);
    trio_expect(B, "", "OK");
}

// gate-1, redis_order-1.
static void dot_reserves_its_key(void)
{
    delay(GR_MSG_DELTA, "a", nullptr);
    trio_begin(B, "SET a 1\nSET b 1");
    trio_pass(5);
    trio_expect(C, "GET b", "1");
    trio_expect(C, "GET a", "1");
    expect_replies(B, 2, "OK OK");
}

// gate-1.
static void reservation_ends_without_its_write(void)
{
    trio_expect(A, "SET k old", "OK");
    trio_drop(GR_MSG_DRAWN, true);
    trio_begin(B, "SET k new");
    trio_pass(1);
    trio_cut(B);
    int64_t began_ms = trio_ms();
    trio_expect(A, "APPEND k !", "4");
    trio_check(trio_ms() - began_ms <= 255, "the command waits for failover_timeout at most");
    trio_check(trio_reached(A, GR_PROBE_RESERVATION_EXPIRED) == 1, "the key was reserved");
    trio_drop(GR_MSG_DRAWN, false);
    (void)trio_ask(B, "%s", "");
}

// dots-3. B does not get its dots, so A must forget some of them.
static void outstanding_dots_are_limited(void)
{
    enum { KEYS = 900, COMMANDS = 5 };
    static char command[KEYS * 16];
    trio_expect(A, "DEL a b c d e f g h", "0");
    trio_drop(GR_MSG_DRAWN, true);
    for (int round = 0; round < COMMANDS; round++) {
        int size = snprintf(command, sizeof command, "MSET");
        for (int i = 0; i < KEYS; i++)
            size +=
                snprintf(command + size, sizeof command - (size_t)size, " k%d 1", round * KEYS + i);
        trio_begin(B, command);
        expect_replies(B, 1, "OK");
        trio_pass(1000); // B trusts A again.
    }
    uint32_t missing = gr_node_stats(trio_node(A)).given;
    trio_check(missing > 3 * KEYS && missing <= 4096, "A remembers no more dots than its limit");
    trio_drop(GR_MSG_DRAWN, false);
    trio_expect(C, "SET k0 2", "OK");
    trio_mend();
    trio_everywhere("GET k0", "2");
}

// gate-3.
static void read_waits_for_a_commit(void)
{
    delay(GR_MSG_COMMAND, "b", nullptr);
    trio_begin(B, "MULTI\nINCR a\nINCR b\nEXEC");
    trio_pass(5);
    trio_expect(C, "GET a", "1");
    trio_expect(C, "GET b", "1");
    expect_replies(B, 4, "OK QUEUED QUEUED [1 1]");
}

// route-13.
static void lost_commit_releases_its_lock(void)
{
    trio_expect(A, "SET k v", "OK");
    trio_delay(B, true);
    trio_begin(B, "MULTI\nAPPEND k !\nEXEC");
    for (int ms = 0; ms < 1000 && gr_node_stats(trio_node(A)).locks == 0; ms++)
        trio_pass(1);
    trio_drop(GR_MSG_COMMAND, true);
    trio_pass(2 * (int64_t)TRIO_DELAY_MS);
    trio_drop(GR_MSG_COMMAND, false);
    trio_begin(C, "GET k");
    for (int64_t end_ms = trio_ms() + 6000; trio_ms() < end_ms;) // B keeps hearing from A.
        trio_expect(B2, "SET other 1", "OK");
    trio_expect(C, "", "v");
    expect_replies(B, 3, "OK QUEUED -INCOMPLETE");
}

// run-1.
static void write_waits_for_earlier_dots(void)
{
    delay(GR_MSG_DRAW, "a", nullptr);
    trio_begin(B, "SET a 1\nSET b 1");
    trio_pass(5);
    trio_check(trio_stored(C, "b").count == 0, "the second write has not been sent");
    expect_replies(B, 2, "OK OK");
}

// execute-11, redis_order-1.
static void command_is_settled_before_its_sync(void)
{
    trio_expect(A, "DEL a b c s n h", "0"); // The elections sync too.
    trio_hold_syncs(true);
    for (int client = A; client <= B; client++) {
        int64_t began_ms = trio_ms();
        trio_begin(client, "SADD s x\nSET a 1\nINCR n\nSET b 1\nHSET h f v\nSET c 1");
        expect_replies(client, 6, client == A ? "1 OK 1 OK 1 OK" : "0 OK 2 OK 0 OK");
        trio_check(
            trio_ms() - began_ms < 2 * (int64_t)TRIO_DELAY_MS, "the writes share their syncs");
    }
}

// execute-11.
static void write_waits_for_an_earlier_command(void)
{
    trio_hold_lock("s", true);
    trio_begin(B, "SADD s x\nSET a 1");
    trio_pass(100);
    trio_expect(C, "GET a", "nil");
    trio_hold_lock("s", false);
    expect_replies(B, 2, "1 OK");
}

// run-1, run-2. Each command gets one of its dots first.
static void crossing_msets(void)
{
    delay(GR_MSG_DRAW, "b", "a");
    trio_begin(B, "MSET a B b B");
    trio_expect(C, "MSET a C b C", "OK");
    trio_expect(B, "", "OK");
    const char *reply = trio_ask(A, "MGET a b");
    trio_check(strcmp(reply, "[B B]") == 0 || strcmp(reply, "[C C]") == 0, reply);
    trio_check(trio_reached(B, GR_PROBE_RUN_RETRACTED) > 0, "the command has given way");
}

// run-2.
static void waiting_run_reserves_nothing(void)
{
    trio_hold_lock("b", true);
    trio_begin(B, "SET a 1\nSET b 1\nSET c 1");
    trio_begin(B2, "MSET b 2 d 2");
    trio_pass(5);
    trio_expect(C, "MGET a c d", "[1 nil nil]");
    trio_hold_lock("b", false);
    expect_replies(B, 3, "OK OK OK");
    trio_expect(B2, "", "OK");
    trio_everywhere("MGET c d", "[1 2]");
}

// run-2.
static void run_waits_for_its_first_busy_key(void)
{
    delay(GR_MSG_DRAW, "b", nullptr); // The later key is reported as busy first.
    trio_hold_lock("b", true);
    trio_hold_lock("c", true);
    trio_begin(B, "SET a 1\nSET b 1\nSET c 1");
    trio_pass(2 * (int64_t)TRIO_DELAY_MS);
    trio_check(trio_stored(C, "a").count == 1 && trio_stored(C, "c").count == 0, "only a is set");
    trio_hold_lock("b", false);
    expect_replies(B, 3, "OK OK OK");
}

// run-5.
static void refused_mset_writes_nothing(void)
{
    trio_hold_lock("a", true);
    trio_expect(B, "MSET a 1 b 1", "-BUSY");
    trio_hold_lock("a", false);
    trio_everywhere("MGET a b", "[nil nil]");
}

// run-5.
static void refused_mset_names_its_cause_once(void)
{
    trio_hold_lock("a", true);
    struct gr_bytes word[] = {gr_bytes_text("MSET"), gr_bytes_text("a"), gr_bytes_text("1"),
        gr_bytes_text("b"), gr_bytes_text("1")};
    struct gr_bytes reply = trio_ask_raw(B, word, GR_COUNT(word));
    char text[512];
    snprintf(text, sizeof text, "%.*s", (int)reply.size, (const char *)reply.data);
    const char *count = strstr(text, "0 of 2 keys were processed");
    trio_check(count != nullptr && strstr(count + 1, "0 of 2") == nullptr, text);
    trio_hold_lock("a", false);
}

// redis_order-6. The first dot is late, so only the writes of its run can have asked for theirs.
static void run_is_limited_in_size(void)
{
    enum { BYTES = 400 << 10 };
    static char value[BYTES + 1], pipeline[4 * BYTES];
    memset(value, 'v', BYTES);
    for (int key = 'a', size = 0; key <= 'c'; key++)
        size += snprintf(pipeline + size, sizeof pipeline - (size_t)size,
            "*3\r\n$3\r\nSET\r\n$1\r\n%c\r\n$%d\r\n%s\r\n", key, BYTES, value);
    trio_expect(A, "DEL c", "0");
    delay(GR_MSG_DRAW, "a", nullptr);
    uint64_t before = trio_sent(GR_MSG_DRAW);
    trio_begin(B, pipeline);
    trio_pass(5);
    trio_check(trio_sent(GR_MSG_DRAW) - before == 2, "the third write begins a new run");
    expect_replies(B, 3, "OK OK OK");
}

// run-3. A delays its answers.
static void window_grows_slowly_after_a_wait(void)
{
    enum { WRITES = 200 };
    static char pipeline[WRITES * 16];
    for (int i = 0, size = 0; i < WRITES; i++)
        size += snprintf(pipeline + size, sizeof pipeline - (size_t)size, "\nSET k%d 1", i);
    trio_expect(A, "DEL k0 k1 k2 k3 k4 k5 k6 k7 k8 k9", "0");
    trio_hold_lock("k0", true);
    trio_begin(B, pipeline + 1);
    trio_pass(5);
    trio_delay(B, true);
    trio_hold_lock("k0", false);
    uint64_t before = trio_sent(GR_MSG_DRAW);
    trio_pass(4 * (int64_t)TRIO_DELAY_MS + 10);
    uint64_t asked = trio_sent(GR_MSG_DRAW) - before;
    trio_check(asked >= 32 && asked < 48, "four windows of about eight writes have asked");
    trio_delay(B, false);
    trio_check(strstr(trio_replies(B, WRITES), "-") == nullptr, "all writes succeed");
}

// redis_combine-4.
static void nothing_is_grouped_during_an_upgrade(void)
{
    for (int upgrades = 0; upgrades < 2; upgrades++) {
        for (int node = A; node < TRIO && upgrades; node++)
            trio_config(node)->spoken = GR_SPOKEN_ORDER - 1;
        restart_all();
        trio_begin(B, "INCR a\nINCR b\nINCR c\nINCR d\nPING");
        expect_replies(B, 5, upgrades ? "2 2 2 2 PONG" : "1 1 1 1 PONG");
        trio_check(
            gr_node_stats(trio_node(B)).commits == (upgrades ? 0 : 4), "only a group commits");
    }
}

static void nodes_stop_while_requests_wait(void)
{
    trio_drop(GR_MSG_DELTA, true);
    trio_hold_lock("b", true);
    trio_begin(B, "SET a 1\nSET b 1");
    trio_begin(C, "GET b");
    trio_begin(B2, "MSET b 2 c 2");
    trio_pass(5);
    trio_restart(B);
    trio_restart(A);
    trio_drop(GR_MSG_DELTA, false);
    trio_check(trio_ask(C, "%s", "")[0] != '-', "the waiting read succeeds");
}

// get_order-3.
static void expiry_is_a_change(void)
{
    trio_config(B)->read_batch_max = 0;
    restart_all();
    delay(GR_MSG_READ, "b", nullptr);
    trio_drop(GR_MSG_MATCH, true); // The expired keys are not removed.
    trio_expect(C, "SET a 1 PX 50", "OK");
    trio_expect(C, "SET b 1 PX 50", "OK");
    trio_pass(10);
    trio_expect(B, "MGET a b", "[nil nil]");
}

// run-4, put_dot-4.
static void runs_replace_paged_keys(void)
{
    fill();
    trio_expect(B, "MSET a 1 z 1", "OK");
    trio_expect(B, "DEL z", "1");
    add_members();
    trio_begin(B, "SET a 2\nSET z 2\nSET a 3\nMGET a z");
    expect_replies(B, 4, "OK OK OK [3 2]");
}

// redis_order-3, changes-2.
static void torn_read_is_repeated(void)
{
    delay(GR_MSG_READ, "b", nullptr);
    trio_config(B)->read_batch_max = 0;
    trio_restart(B);
    trio_begin(B, "MGET a b");
    trio_pass(5);
    trio_expect(C, "MSET a 1 b 1", "OK");
    trio_expect(B, "", "[1 1]");
}

// redis_order-2.
static void overtaken_read_is_repeated(void)
{
    delay(GR_MSG_READ, "b", nullptr);
    trio_config(B)->read_batch_max = 0;
    trio_restart(B);
    trio_begin(B, "GET b\nGET a");
    trio_pass(5);
    trio_expect(C, "SET a 1", "OK");
    trio_expect(C, "SET b 1", "OK");
    expect_replies(B, 2, "1 1");
}

static bool is_read_of_a_at_b(
    int from, int to, const struct gr_message *message, size_t frame_bytes)
{
    return to == B && is_delayed(from, to, message, frame_bytes);
}

// get_order-2. B answers after failover_timeout, and A must then be asked again.
static void slow_replica_does_not_end_the_order(void)
{
    trio_anew_with(2);
    trio_config(C)->failover_timeout = gr_span_ms(TRIO_DELAY_MS - 10);
    restart_all();
    delay(GR_MSG_READ, nullptr, "a");
    trio_watch(is_read_of_a_at_b);
    trio_begin(C, "GET a\nGET b");
    trio_pass(5);
    trio_expect(B, "SET b 1", "OK");
    trio_expect(B, "SET a 1", "OK");
    expect_replies(C, 2, "1 1");
}

// redis_order-3. The keys change during every attempt.
static void reader_of_busy_keys_finishes(void)
{
    trio_expect(C, "MSET a 0 b 0", "OK");
    trio_delay(B, true);
    trio_begin(B, "MGET a b");
    int i = 0;
    while (i < 100 && gr_node_stats(trio_node(A)).lock_waits == 0) {
        (void)trio_ask(C, "MSET a %d b %d", i % 10, i % 10);
        trio_pass(TRIO_DELAY_MS / 4);
        i++;
    }
    const char *reply = trio_ask(B, "%s", "");
    trio_check(reply[0] == '[' && reply[1] == reply[3], reply);
    trio_check(i < 100, "the read has locked its keys");
}

// redis_order-7. A key changes all the time, so each read ends as a transaction.
static void locked_reads_leave_writers_a_pause(void)
{
    delay(GR_MSG_COMMAND, "a", nullptr);
    trio_expect(C, "MSET a 0 b 0", "OK");
    trio_slow(B, (struct trio_slowness){.distance_ms = 10});
    trio_begin(B, "MGET a b");
    int64_t locked_ms[2] = {}, free_ms = 0;
    int ms = 0;
    for (int reads = 0, was_locked = 0; ms < 5000 && locked_ms[1] == 0; ms++) {
        int is_locked = gr_node_stats(trio_node(A)).locks > 0;
        if (was_locked && !is_locked && reads++ == 0)
            trio_begin(B, "MGET a b");
        was_locked = is_locked;
        *(is_locked ? &locked_ms[reads] : &free_ms) += is_locked || reads > 0;

        trio_begin(C, "SET a 1");
        trio_pass(1);
    }

    trio_check(
        locked_ms[1] > 0 && free_ms >= locked_ms[0] / 2, "the writers get half of that time");
    (void)trio_replies(B, 2);
    (void)trio_replies(C, ms);
}

// redis_order-7. The second read pauses for about 75 ms, and `b` expires meanwhile.
static void paused_read_uses_the_present_time(void)
{
    delay(GR_MSG_COMMAND, "a", nullptr);
    trio_slow(B, (struct trio_slowness){.distance_ms = 10});
    trio_begin(B, "MGET a b");
    int writes = 0;
    for (int is_locked = 1; is_locked >= 0; is_locked--)
        for (; (gr_node_stats(trio_node(A)).locks > 0) != is_locked; writes++) {
            trio_begin(C, "SET a 1");
            trio_pass(1);
        }
    expect_replies(B, 1, "[1 nil]");
    trio_expect(A, "SET b 1 PX 60", "OK");
    trio_begin(B, "MGET a b");
    for (; gr_node_stats(trio_node(A)).locks == 0; writes++) {
        trio_begin(C, "SET a 1");
        trio_pass(1);
    }
    expect_replies(B, 1, "[1 nil]");
    (void)trio_replies(C, writes);
}

// commit_parts-6. The keys are in one partition.
static void locked_read_confirms_with_one_key(void)
{
    trio_expect(C, "MSET {k}a 0 {k}b 0 {k}c 0", "OK");
    trio_slow(B, (struct trio_slowness){.distance_ms = 10});
    trio_begin(B, "MGET {k}a {k}b {k}c");
    uint64_t before = trio_sent(GR_MSG_COMMAND);
    for (int ms = 0; ms < 1000 && gr_node_stats(trio_node(A)).locks == 0; ms++)
        (void)trio_ask(C, "SET {k}a 1");
    trio_expect(B, "", "[1 0 0]");
    uint64_t sent = trio_sent(GR_MSG_COMMAND) - before;
    trio_check(sent == 3 || sent == 4, "three locks need at most one commit");
    trio_pass(20);
}

// gate-3.
static void read_passes_a_block_without_writes(void)
{
    trio_expect(A, "SET k v", "OK");
    trio_delay(B, true);
    trio_begin(B, "MULTI\nGET k\nEXEC");
    for (int ms = 0; ms < 1000 && gr_node_stats(trio_node(A)).locks == 0; ms++)
        trio_pass(1);
    trio_check(gr_node_stats(trio_node(A)).locks == 1, "the block has its lock");
    trio_expect(C, "GET k", "v");
    trio_check(trio_reached(A, GR_PROBE_READ_WAITED) == 0, "the read has not waited");
    expect_replies(B, 3, "OK QUEUED [v]");
}

// changes-3.
static void watch_sees_changes_that_cancel_out(void)
{
    trio_expect(B, "WATCH k", "OK");
    trio_expect(C, "SET k v", "OK");
    trio_expect(C, "DEL k", "1");
    trio_begin(B, "MULTI\nSET k mine\nEXEC");
    expect_replies(B, 3, "OK QUEUED nil");
    trio_expect(B, "WATCH k", "OK");
    trio_begin(B, "MULTI\nSET k mine\nEXEC");
    expect_replies(B, 3, "OK QUEUED [OK]");
}

// coordinator-4.
static void frozen_coordinator_is_bypassed(void)
{
    trio_expect(A, "SET k old", "OK");
    trio_mute(A, true);
    int64_t began_ms = trio_ms();
    trio_begin(B, "SET k new\nSET other new");
    trio_expect(C, "GET none", "nil");
    expect_replies(B, 2, "OK OK");
    trio_check(trio_ms() - began_ms < 300, "all requests end within 300 ms");
    trio_expect(C, "MGET k other", "[new new]");
}

// put_dot-2. C has missed the increment, and assigns the dot.
static void bypassing_set_reads_first(void)
{
    trio_cut(C);
    trio_expect(A, "INCR n", "1");
    trio_drop(GR_MSG_DRAW, true);
    trio_drop(GR_MSG_BEGIN, true);
    trio_heal();
    trio_expect(C, "SET n 7", "OK");
    trio_check(trio_reached(C, GR_PROBE_PUT_BYPASSED) > 0, "the coordinator has not answered");
    trio_drop(GR_MSG_DRAW, false);
    trio_drop(GR_MSG_BEGIN, false);
    trio_mend();
    trio_everywhere("GET n", "7");
}

static uint64_t bypassing_call;

static bool note_bypass(int from, int to, const struct gr_message *message, size_t frame_bytes)
{
    (void)from, (void)to, (void)frame_bytes;
    if (message->type == GR_MSG_DRAW && !message->draw.is_ordered)
        bypassing_call = message->id;
    return false;
}

// put_dot-1. A is the only owner. It refuses the first question when it has been asked the second.
static void late_refusal_is_ignored(void)
{
    trio_anew_with(1);
    bypassing_call = 0;
    trio_watch(note_bypass);
    trio_drop(GR_MSG_DRAWN, true);
    trio_begin(B, "SET k v");
    for (int ms = 0; ms < 1000 && bypassing_call == 0; ms++)
        trio_pass(1);
    trio_check(bypassing_call != 0, "the write has given up its coordinator");
    struct gr_message refusal = {
        .type = GR_MSG_DRAWN, .id = bypassing_call, .status = GR_ERR_NOT_COORDINATOR};
    trio_event(B, (struct gr_event){.type = GR_EVENT_MESSAGE, .peer = A, .message = &refusal});
    trio_drop(GR_MSG_DRAWN, false);
    trio_expect(B, "", "OK");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"a SET waits for a lock", set_waits_for_a_lock, 2, {GR_CANARY_WRITE_UNLOCKED}},
        {"a SET follows the term", set_follows_the_term, 2, {GR_CANARY_TERM_UNFOLLOWED}},
        {"a dot reserves its key", dot_reserves_its_key, 2, {GR_CANARY_DOT_UNRESERVED}},
        {"a reservation ends without its write", reservation_ends_without_its_write, 2, {}},
        {"outstanding dots are limited", outstanding_dots_are_limited, 2, {}},
        {"a read waits for a commit", read_waits_for_a_commit, 2, {GR_CANARY_READ_UNLOCKED}},
        {"a command is settled before its sync", command_is_settled_before_its_sync, 2, {}},
        {"a write waits for an earlier command", write_waits_for_an_earlier_command, 2, {}},
        {"a lost commit releases its lock", lost_commit_releases_its_lock, 2, {}},
        {"a write waits for earlier dots", write_waits_for_earlier_dots, 2,
            {GR_CANARY_RUN_SENT_EARLY}},
        {"two MSETs leave no mixture", crossing_msets, 2, {GR_CANARY_RUN_SHARES_KEYS}},
        {"a waiting run reserves nothing", waiting_run_reserves_nothing, 2, {}},
        {"a run waits for its first busy key", run_waits_for_its_first_busy_key, 2, {}},
        {"a refused MSET writes nothing", refused_mset_writes_nothing, 2, {}},
        {"a refused MSET names its cause once", refused_mset_names_its_cause_once, 2, {}},
        {"a run is limited in size", run_is_limited_in_size, 2, {}},
        {"the window of a run grows slowly after a wait", window_grows_slowly_after_a_wait, 2, {}},
        {"nothing is grouped during an upgrade", nothing_is_grouped_during_an_upgrade, 2, {}},
        {"locked reads leave the writers a pause", locked_reads_leave_writers_a_pause, 2, {}},
        {"a locked read confirms with one key", locked_read_confirms_with_one_key, 2, {}},
        {"a read that has paused uses the present time", paused_read_uses_the_present_time, 2, {}},
        {"nodes stop while requests wait", nodes_stop_while_requests_wait, 2, {}},
        {"an expiry is a change", expiry_is_a_change, 2, {}},
        {"runs replace paged keys", runs_replace_paged_keys, 2, {}},
        {"a torn MGET is repeated", torn_read_is_repeated, 2, {}},
        {"a read that overtook an earlier one is repeated", overtaken_read_is_repeated, 2, {}},
        {"a slow replica does not end the order", slow_replica_does_not_end_the_order, 2, {}},
        {"the reader of busy keys finishes", reader_of_busy_keys_finishes, 2, {}},
        {"a read passes a block without writes", read_passes_a_block_without_writes, 2, {}},
        {"WATCH sees changes that cancel out", watch_sees_changes_that_cancel_out, 2,
            {GR_CANARY_WATCH_FORGETS}},
        {"a frozen coordinator is bypassed", frozen_coordinator_is_bypassed, 2, {}},
        {"a late refusal of the coordinator is ignored", late_refusal_is_ignored, 1, {}},
        {"a SET without its coordinator reads first", bypassing_set_reads_first, 2,
            {GR_CANARY_SET_MISSES}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
