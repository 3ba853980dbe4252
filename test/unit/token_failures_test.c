// Tests of rare failures on three nodes: of idempotency tokens, of writes during a doubt about the
// time (node-6), and of reads.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/data/keyspace.h"
#include "core/data/value.h"
#include "core/replica/replica.h"
#include "test/trio_inside.h"

enum { PAUSE_MS = 4000, FAILOVER_MS = 250, TIMEOUT_MS = 2000 };

// Returns an increment of `key` by 5, with a new token of that node.
static const char *increment(int issuer, const char *key)
{
    static char command[200];
    snprintf(command, sizeof command, "GR.INCR %s BY 5 ID %s", key,
        trio_ask(issuer, "GR.TICKET %s", key));
    return command;
}

static void begin_with(int node, const char *command, const char *options)
{
    char text[300];
    snprintf(text, sizeof text, "%s %s", command, options);
    trio_begin(node, text);
}

static void fill_memory(int node, bool fills)
{
    struct gr_node *full = trio.host[node].node;
    size_t ballast = full->config.memory_max + 1;
    full->memory = fills ? full->memory + ballast : full->memory - ballast;
}

static void set_store(int node, enum gr_err status)
{
    trio_event(node, (struct gr_event){.type = GR_EVENT_STORE, .status = status});
}

// A watcher can change the copy of a message that its receiver will get.
static struct gr_message *in_transit(void)
{
    return (struct gr_message *)GR_CONTAINER(trio.queue.last, struct waiting, link)->event.message;
}

static void page_all_collections(void)
{
    for (int node = A; node < TRIO; node++) {
        trio_config(node)->page_rows = 1;
        trio_config(node)->inline_bytes_max = 0;
    }
}

// ---- tokens ------------------------------------------------------------------------------------

static void restarts_after_a_pause(void)
{
    const char *command = increment(A, "k");
    trio_pause(B, PAUSE_MS);
    trio_expect(B, command, "5");
    trio_check(gr_node_stats(trio_node(B)).restarts == 1, "the transaction has restarted");
    trio_everywhere(command, "5");
}

static void has_no_time_to_restart(void)
{
    const char *command = increment(A, "k");
    trio_pause(B, PAUSE_MS);
    begin_with(B, command, "TIMEOUT 24");
    trio_expect(B, "", "-BUSY");
    trio_everywhere("GET k", "nil");
    trio_expect(B, command, "5");
}

static void needs_memory(void)
{
    const char *command = increment(A, "k");
    fill_memory(B, true);
    trio_expect(B, command, "-BUSY");
    fill_memory(B, false);
    trio_everywhere("GET k", "nil");
    trio_expect(B, command, "5");
}

// ---- tokens before the switchover --------------------------------------------------------------

static void before_switchover(void)
{
    for (int node = A; node < TRIO; node++)
        trio_config(node)->spoken = GR_SPOKEN_OLDEST;
    for (int node = A; node < TRIO; node++)
        trio_restart(node);
    trio_mend();
}

static bool delay_drawn(int, int, const struct gr_message *message, size_t)
{
    return message->type == GR_MSG_DRAWN;
}

static void old_needs_quorums(void)
{
    before_switchover();
    const char *command = increment(A, "k");
    trio_cut(A);
    trio_expect(A, "GR.TICKET k", "-TRYAGAIN");
    uint64_t draws = trio_sent(GR_MSG_DRAW);
    trio_heal();
    trio_cut(C);
    begin_with(B, command, "W 3");
    trio_expect(B, "", "-TRYAGAIN");
    trio_check(trio_sent(GR_MSG_DRAW) == draws, "no owner is asked");
    trio_mend();
    trio_everywhere("GET k", "nil");
}

static void old_has_no_room_to_read(void)
{
    before_switchover();
    const char *command = increment(A, "k");
    struct gr_node *node = trio.host[B].node;
    trio_pass(TIMEOUT_MS);
    node->config.memory_max = node->memory + 1;
    trio_expect(B, command, "-BUSY");
    node->config.memory_max = trio_config(B)->memory_max;
    trio_everywhere("GET k", "nil");
}

static void old_skips_a_failed_store(void)
{
    before_switchover();
    set_store(A, GR_ERR_NO_SPACE);
    const char *command = increment(A, "k");
    set_store(A, GR_OK);
    trio_cut(A);
    trio_expect(C, command, "5"); // A is not the issuer.
}

static void old_skips_itself_without_memory(void)
{
    before_switchover();
    trio_mute_link(A, B, true);
    trio_begin(B, "GR.TICKET k");
    trio_pass(1);
    fill_memory(B, true);
    const char *token = trio_replies(B, 1);
    fill_memory(B, false);
    trio_mute_link(A, B, false);
    trio_cut(B);
    trio_check(strcmp(trio_ask(A, "GR.INCR k ID %s", token), "1") == 0, "C is the issuer");
}

static void old_awaits_a_silent_issuer(void)
{
    before_switchover();
    const char *command = increment(A, "k");
    trio_drop(GR_MSG_DRAWN, true);
    int64_t began_ms = trio_ms();
    trio_expect(B, command, "-INCOMPLETE");
    trio_check(trio_ms() - began_ms >= TIMEOUT_MS, "it waits until the deadline");
    trio_drop(GR_MSG_DRAWN, false);
    trio_everywhere(command, "5");
}

static void old_loses_the_issuer(void)
{
    before_switchover();
    const char *command = increment(A, "k");
    trio_drop(GR_MSG_DRAWN, true);
    trio_begin(B, command);
    trio_pass(1);
    trio_drop(GR_MSG_DRAWN, false);
    int64_t began_ms = trio_ms();
    trio_link(A, B, false);
    trio_expect(B, "", "-INCOMPLETE");
    trio_check(trio_ms() - began_ms < FAILOVER_MS, "it does not wait for the issuer");
    trio_mend();
    trio_everywhere(command, "5");
}

static bool empty_drawn(int, int, const struct gr_message *message, size_t)
{
    if (message->type == GR_MSG_DRAWN)
        in_transit()->drawn.record = GR_RECORD_NOTHING;
    return false;
}

static void old_refuses_an_empty_write(void)
{
    before_switchover();
    const char *command = increment(A, "k");
    trio_watch(empty_drawn);
    trio_expect(B, command, "-INCOMPLETE");
    trio_watch(nullptr);
    trio_everywhere(command, "5");
}

// C goes away while the answer of the issuer is on its way.
static void lose_the_quorum(const char *command, const char *reply)
{
    trio_watch(delay_drawn);
    begin_with(B, command, "W 3");
    trio_pass(1);
    trio_watch(nullptr);
    trio_cut(C);
    trio_expect(B, "", reply);
    trio_mend();
}

static void old_cannot_replicate(void)
{
    before_switchover();
    const char *command = increment(A, "k");
    lose_the_quorum(command, "-INCOMPLETE");
    trio_everywhere("GET k", "5");
    trio_everywhere(command, "5");
}

static void old_cannot_purge(void)
{
    page_all_collections();
    before_switchover();
    trio_expect(A, "ZADD z 1 a 2 b 3 c", "3");
    for (int node = A; node < TRIO; node++)
        trio_restart_with_old_key(node, "z");
    trio_expect(A, "PEXPIRE z 10", "1");
    trio_pass(20);
    lose_the_quorum(increment(A, "z"), "-TRYAGAIN");
    trio_everywhere("GET z", "nil");
}

static void old_refuses_a_closed_key(void)
{
    before_switchover();
    const char *command = increment(A, "k");
    uint64_t draws = trio_sent(GR_MSG_DRAW);
    trio_pattern("k", GR_PATTERN_CLOSED, 0, "ABC");
    trio_expect(B, command, "-TRYAGAIN");
    trio_expect(B, "GR.TICKET k", "-TRYAGAIN");
    trio_check(trio_sent(GR_MSG_DRAW) == draws, "no owner is asked");
}

static void old_replaces_a_string(void)
{
    before_switchover();
    trio_expect(A, "SET k 1 PX 10", "OK");
    trio_pass(20);
    trio_everywhere(increment(A, "k"), "5");
    trio_everywhere("TTL k", "-1");
}

static bool has_read;

// Makes the request of a node of protocol 8 for an HINCRBY under `w local`.
static bool count_a_field(int, int, const struct gr_message *message, size_t)
{
    if (message->type != GR_MSG_DRAW)
        return false;
    struct gr_increment *count = (struct gr_increment *)in_transit()->draw.count;
    count->of_field = true;
    count->field = gr_bytes_text("f");
    count->once = (struct gr_dot){};
    count->read = has_read;
    return false;
}

static void old_counts_a_field(void)
{
    before_switchover();
    trio_expect(A, "HSET k f 1", "1");
    const char *command = increment(A, "k");
    trio_watch(count_a_field);
    has_read = false;
    trio_check(trio_ask(B, "%s", command)[0] == '-', "the owner demands a read");
    trio_everywhere("HGET k f", "1");
    has_read = true;
    trio_expect(B, command, "6");
    trio_watch(nullptr);
    trio_everywhere("HGET k f", "6");
}

// ---- a doubt about the time --------------------------------------------------------------------

static void begin_doubt(int node, int64_t ms)
{
    trio.host[node].pause.doubts_until = gr_instant_after(trio.now, gr_span_ms(ms));
}

static void refuses_after_a_long_doubt(void)
{
    begin_doubt(B, TIMEOUT_MS + 100);
    int64_t began_ms = trio_ms();
    trio_expect(B, "SET k v EX 30", "-BUSY");
    trio_check(trio_ms() - began_ms >= TIMEOUT_MS, "the write has waited");
    trio_pass(200);
    trio_everywhere("GET k", "nil");
}

static void holds_no_write_without_memory(void)
{
    begin_doubt(B, TIMEOUT_MS);
    int64_t began_ms = trio_ms();
    fill_memory(B, true);
    trio_expect(B, "SET k v EX 30", "-BUSY");
    fill_memory(B, false);
    trio_check(trio_ms() - began_ms < TRIO_DOUBT_MS, "the write has not waited");
    trio_pass(TIMEOUT_MS);
    trio_everywhere("GET k", "nil");
}

static void waits_for_the_second_version(void)
{
    trio_delay(C, true);
    trio_pause(B, PAUSE_MS);
    int64_t began_ms = trio_ms();
    trio_expect(B, "SET k v EX 3", "OK");
    trio_expect(B, "WAIT 2 1000", "2");
    trio_check(trio_ms() - began_ms >= TRIO_DOUBT_MS + TRIO_DELAY_MS, "C has the second version");
}

static void cannot_restart_a_written_block(void)
{
    trio_expect(B, "MULTI", "OK");
    trio_expect(B, "FLUSHDB", "QUEUED");
    trio_expect(B, "SET k v EX 3", "QUEUED");
    trio_pause(B, PAUSE_MS);
    trio_expect(B, "EXEC", "-INCOMPLETE");
    trio_everywhere("GET k", "nil");
}

// group-4.
static void dissolves_a_group(void)
{
    trio_pause(B, PAUSE_MS);
    trio_begin(B, "MULTI\r\nINCR k\r\nEXPIRE k 3\r\nEXEC\r\nMULTI\r\nINCR k\r\nEXEC\r\n");
    trio_check(strcmp(trio_replies(B, 7), "OK QUEUED QUEUED [1 1] OK QUEUED [2]") == 0,
        "each block runs once");
    trio_check(atoi(trio_ask(C, "PTTL k")) > 2500, "the TTL is whole");
}

// ---- reads and repair --------------------------------------------------------------------------

static int matcher, agreed_lists;

static bool note_matcher(int from, int, const struct gr_message *message, size_t)
{
    if (message->type == GR_MSG_MATCHED)
        matcher = from;
    return false;
}

// get_batch-3.
static void ignores_a_match_of_a_failed_peer(void)
{
    trio_expect(A, "SET k v", "OK");
    for (int i = 0; i < 100; i++) // B learns how soon its peers answer.
        trio_expect(B, "GET k", "v");
    matcher = -1;
    trio_watch(note_matcher);
    trio_delay(B, true);
    int64_t began_ms = trio_ms();
    trio_begin(B, "GET k");
    trio_pass(1);
    trio_pass(TRIO_DELAY_MS - 2);
    trio_check(trio_reached(B, GR_PROBE_GET_BATCH_LATE) == 1, "the batch is late");
    trio_link(matcher == A ? A : C, B, false);
    trio_heal();
    trio_expect(B, "", "v");
    trio_check(trio_ms() - began_ms > TRIO_DELAY_MS, "the answer of the third node is needed");
}

static bool count_agreed_lists(int, int, const struct gr_message *message, size_t)
{
    agreed_lists += message->type == GR_MSG_STATE && message->state.agreed != nullptr;
    return false;
}

// election-5, term-4. B and C each lack one of two agreed writes.
static void reads_what_the_coordinator_lacks(void)
{
    trio_drop(GR_MSG_BEGIN, true);
    trio_cut(C);
    trio_expect(A, "SET {k}1 a NX", "OK");
    trio_pass(10'000);
    trio_link(A, C, true);
    trio_cut(B);
    trio_expect(A, "SET {k}2 a NX", "OK");
    trio_pass(10'000);
    trio_cut(A);
    trio_link(B, C, true);
    trio_check(trio_stored(C, "{k}1").count == 0, "C lacks the first write");
    trio_check(trio_stored(B, "{k}2").count == 0, "B lacks the second write");
    agreed_lists = 0;
    trio_watch(count_agreed_lists);
    trio_expect(C, "SET {k}1 c NX", "nil");
    trio_expect(C, "SET {k}2 c NX", "nil");
    trio_check(agreed_lists > 0, "a replica has listed its agreed writes");
}

static bool turn_into_trim(int, int, const struct gr_message *message, size_t)
{
    if (message->type == GR_MSG_DELTA)
        in_transit()->type = GR_MSG_TRIM;
    return false;
}

static void ignores_a_trim_without_an_exchange(void)
{
    uint64_t seen = trio_sent(GR_MSG_SEEN);
    trio_watch(turn_into_trim);
    trio_check(trio_ask(A, "SET k v")[0] == '-', "the peers have got only TRIM");
    trio_check(trio_sent(GR_MSG_SEEN) == seen, "they do not answer");
}

// ranks-2.
static void counts_blocks_by_name(void)
{
    page_all_collections();
    for (int node = A; node < TRIO; node++) {
        trio_config(node)->rank_block_rows = 2;
        trio_restart(node);
    }
    trio_mend();
    for (int i = 10; i < 50; i++)
        trio_check(strcmp(trio_ask(A, "ZADD z 0 m%d", i), "1") == 0, "the member is added");
    trio_everywhere("ZRANGE z 20 20", "[m30]");
    trio_check(trio_node(A)->ranks.by_use.count == 1, "the key has blocks");
    trio_everywhere("ZLEXCOUNT z [m15 (m45", "30");
    trio_everywhere("ZRANGEBYLEX z [m15 + LIMIT 20 1", "[m35]");
}

// ---- records and results -----------------------------------------------------------------------

// keyspace-1.
static void counts_only_visible_keys(void)
{
    trio_expect(A, "SET k v", "OK");
    struct gr_record record = trio_stored(A, "k");
    struct gr_bytes bucket = gr_bytes_text(GR_BUCKET_FIRST);
    trio_check(gr_keyspace_has(bucket, &record), "a value counts");
    trio_check(!gr_keyspace_has(bucket, &GR_RECORD_NOTHING), "an empty record does not");
    trio_check(!gr_keyspace_has(gr_bytes_text(GR_BUCKET_HIDDEN), &record), "nor a hidden one");
}

// The type of a paged set after a string was written without an owner, at 2000 ms.
static enum gr_type type_after_ownerless_write(int64_t set_expires_ms)
{
    struct gr_sibling string = {.dot = {{1, 1}, 2},
        .origin = {
            .time = gr_hybrid_from((struct gr_wall){2000}), .id.number = GR_ORIGIN_OWNERLESS}};
    struct gr_sibling end = {.dot = {{1, 1}, 1}, .expires.ms = set_expires_ms};
    struct gr_folder folder = {.element = &(struct gr_element){.type = GR_TYPE_END,
                                   .record = {.sibling = &end, .count = 1}},
        .count = 1,
        .rest = {
            .rows = 3, .count[GR_TYPE_SET] = 3, .paged = true, .is_dated = true, .written = 1}};
    struct gr_record record = {.sibling = &string, .count = 1, .folder = &folder};
    return gr_value_of(&trio.arena, &record, (struct gr_wall){500}).type;
}

// value-1.
static void hides_only_an_expired_paged_key(void)
{
    trio_check(type_after_ownerless_write(1000) == GR_TYPE_STRING, "the set had expired");
    trio_check(type_after_ownerless_write(3000) == GR_TYPE_SET, "the set had not expired");
}

static void copies_the_next_section(void)
{
    char name[] = "m";
    struct gr_section more = gr_section_all(GR_ORDER_SCORE);
    more.from.name = gr_bytes_text(name);
    struct gr_result copy;
    gr_result_copy(&trio.arena, &(struct gr_result){.more = &more}, &copy);
    name[0] = 'x';
    trio_check(copy.more != &more && gr_bytes_equal(copy.more->from.name, gr_bytes_text("m")),
        "the copy borrows nothing");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"an increment restarts after a pause", restarts_after_a_pause, 2, {}},
        {"an increment without time to restart is refused", has_no_time_to_restart, 2, {}},
        {"an increment needs memory", needs_memory, 2, {}},
        {"protocol 8: tokens need their quorums", old_needs_quorums, 2, {}},
        {"protocol 8: the read is refused", old_has_no_room_to_read, 2, {}},
        {"protocol 8: a failed store issues no token", old_skips_a_failed_store, 2, {}},
        {"protocol 8: nor does a node without memory", old_skips_itself_without_memory, 2, {}},
        {"protocol 8: a silent issuer is awaited", old_awaits_a_silent_issuer, 2, {}},
        {"protocol 8: the link to the issuer fails", old_loses_the_issuer, 2, {}},
        {"protocol 8: an answer without a write is refused", old_refuses_an_empty_write, 2, {}},
        {"protocol 8: a counted token is not replicated", old_cannot_replicate, 2, {}},
        {"protocol 8: an expired paged key cannot be cleared", old_cannot_purge, 2, {}},
        {"protocol 8: a closed key takes no token", old_refuses_a_closed_key, 2, {}},
        {"protocol 8: an increment replaces an expired string", old_replaces_a_string, 2, {}},
        {"protocol 8: an owner increments a field", old_counts_a_field, 2, {}},
        {"a write is refused after a long doubt", refuses_after_a_long_doubt, 2, {}},
        {"a write is not held without memory", holds_no_write_without_memory, 2, {}},
        {"WAIT counts the copies of a repeated write", waits_for_the_second_version, 2, {}},
        {"a block that has written cannot restart", cannot_restart_a_written_block, 2, {}},
        {"a corrected time dissolves a group", dissolves_a_group, 2, {}},
        {"a late match of a failed peer is ignored", ignores_a_match_of_a_failed_peer, 2, {}},
        {"a coordinator reads the writes that it lacks", reads_what_the_coordinator_lacks, 2, {}},
        {"a TRIM without an exchange is ignored", ignores_a_trim_without_an_exchange, 2, {}},
        {"counted blocks serve a range by name", counts_blocks_by_name, 2, {}},
        {"only visible keys are counted", counts_only_visible_keys, 2, {}},
        {"a write without an owner hides only an expired paged key",
            hides_only_an_expired_paged_key, 2, {}},
        {"a copied result owns its next section", copies_the_next_section, 2, {}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
