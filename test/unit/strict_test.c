// Tests the commands on strict keys in a cluster without faults.
#include <stdio.h>
#include <string.h>

#include "core/placement/holder.h"
#include "test/trio.h"

enum { MEMBERS = 40, PAGE_ROWS = 8, SKEW_MS = 10000, TTL_MS = 5000, QUIET_MS = 20000 };

// Each command goes to another node.
static void expect_all(const char *const (*step)[2], size_t count)
{
    for (size_t i = 0; i < count; i++)
        trio_expect((int)(i % TRIO), step[i][0], step[i][1]);
}

static void serves_all_types(void)
{
    static const char *const steps[][2] = {{"GET s", "nil"}, {"SET s a NX", "OK"},
        {"SET s b NX", "nil"}, {"APPEND s c", "2"}, {"GETSET s d", "ac"}, {"EXPIRE s 100", "1"},
        {"TTL s", "100"}, {"INCR s", "-ERR"}, {"HGET s f", "-WRONGTYPE"}, {"GETDEL s", "d"},
        {"GETDEL s", "nil"}, {"INCR n", "1"}, {"EXPIRE n 100", "1"}, {"INCRBY n 41", "42"},
        {"INCRBYFLOAT n 0.5", "42.5"}, {"TTL n", "100"}, {"HSET h a 1 b 2", "2"},
        {"HINCRBY h a 4", "5"}, {"HINCRBY h c 1", "1"}, {"HDEL h b", "1"}, {"HLEN h", "2"},
        {"HMGET h a b c", "[5 nil 1]"}, {"SADD t x y", "2"}, {"SMOVE t u x", "1"},
        {"SMEMBERS u", "[x]"}, {"ZADD z 1 a 2 b", "2"}, {"ZINCRBY z 5 a", "6"},
        {"ZADD z NX INCR 1 a", "nil"}, {"ZRANGE z 0 -1 WITHSCORES", "[b 2 a 6]"},
        {"RPUSH l a b c", "3"}, {"LPOP l", "a"}, {"LRANGE l 0 -1", "[b c]"}, {"RENAME l m", "OK"},
        {"TYPE m", "list"}, {"EXISTS l m", "1"}, {"MSET a 1 b 2", "OK"}, {"MGET a b", "[1 2]"},
        {"COPY a c", "1"}, {"DEL a b c d", "3"}};
    trio_strict("*");
    expect_all(steps, GR_COUNT(steps));
    trio_check(trio_stored(B, "n").count == 1, "a counter has no shares");
}

static void keeps_existing_keys(void)
{
    trio_cut(C);
    trio_expect(A, "INCRBY n 5", "5");
    trio_expect(B, "HINCRBY h f 2", "2");
    trio_expect(A, "SET s old EX 1000", "OK");
    trio_heal();
    trio_strict("*");
    trio_expect(C, "INCR n", "6");
    trio_expect(C, "HINCRBY h f 1", "3");
    trio_expect(C, "PERSIST s", "1");
    trio_cut(A);
    trio_expect(C, "MGET n s", "[6 old]");
    trio_expect(C, "DEL n h s", "3");
    trio_nothing_is_left("n");
    trio_nothing_is_left("h");
}

static void leaves_other_keys_ordinary(void)
{
    trio_strict("lock:*");
    uint64_t ballots = trio_sent(GR_MSG_BALLOT);
    trio_expect(B, "SET session 1", "OK");
    trio_everywhere("GET session", "1");
    trio_check(trio_sent(GR_MSG_BALLOT) == ballots, "plain commands on them need no ballot");
    trio_expect(B, "SET lock:a 1 NX", "OK");
    trio_pass(QUIET_MS);
    ballots = trio_sent(GR_MSG_BALLOT);
    trio_mend();
    trio_check(trio_sent(GR_MSG_BALLOT) == ballots, "an idle cluster sends no ballot");
}

static void becomes_ordinary_again(void)
{
    trio_strict("*");
    trio_expect(A, "INCR n", "1");
    uint64_t horizon = gr_patterns_horizon(gr_node_patterns(trio_node(A)));
    trio_pattern("*", GR_PATTERN_STATES, horizon, "ABC");
    trio_expect(B, "INCR n", "2");
    trio_strict("*");
    trio_expect(C, "INCR n", "3");
    trio_pattern("*", UINT64_C(2) * GR_PATTERN_STATES, horizon, "ABC");
    trio_expect(B, "FLUSHDB", "OK");
    trio_everywhere("GET n", "nil");
}

static void clears_paged_keys(void)
{
    for (int node = A; node < TRIO; node++) {
        trio_config(node)->page_rows = PAGE_ROWS;
        trio_config(node)->batch_elements = PAGE_ROWS / 2;
        trio_config(node)->inline_bytes_max = 0;
        trio_restart(node);
    }
    trio_mend();
    for (int i = 0; i < MEMBERS; i++) {
        if (i == MEMBERS / 2)
            trio_strict("*");
        trio_check(trio_ask(i % TRIO, "HINCRBY h f%d 1", i)[0] == '1', "a field is added");
        trio_check(trio_ask(i % TRIO, "ZADD z %d m%d", i, i)[0] == '1', "a member is added");
    }
    trio_expect(B, "HLEN h", "40");
    trio_expect(B, "HSET h a 1 b 1 c 1 d 1 e 1 f 1", "6");
    trio_expect(C, "ZPOPMIN z 6", "[m0 0 m1 1 m2 2 m3 3 m4 4 m5 5]");
    trio_expect(C, "ZRANK z m30", "24");
    trio_expect(B, "SET h text", "OK");
    trio_expect(B, "PEXPIRE z 1", "1");
    trio_pass(2);
    trio_everywhere("ZCARD z", "0");
    trio_expect(C, "GETDEL h", "text");
    trio_nothing_is_left("h");
    trio_nothing_is_left("z");
}

// delivery-3.
static void has_one_winner(void)
{
    trio_strict("*");
    trio_expect(B, "GET k", "nil");
    trio_hold_syncs(true);
    trio_begin(B, "SET k first NX");
    trio_begin(B2, "SET k second NX");
    trio_expect(B, "", "OK");
    trio_expect(B2, "", "nil");
    trio_hold_syncs(false);
}

static uint32_t first_proposal;

static bool note_first_proposal(int from, int to, const struct gr_message *message, size_t bytes)
{
    (void)from, (void)to, (void)bytes;
    if (message->type == GR_MSG_BALLOT && message->ballot.request->state != NULL &&
        first_proposal == 0)
        first_proposal = message->ballot.request->state->pending_count;
    return false;
}

// strict_commit-1.
static void proposes_a_block_at_once(void)
{
    trio_strict("*");
    first_proposal = 0;
    trio_watch(note_first_proposal);
    trio_begin(B, "MULTI\r\nGET {t}r\r\nINCR {t}a\r\nINCR {t}a\r\nHINCRBY {t}b f 3\r\nEXEC");
    trio_check(strcmp(trio_replies(B, 6), "OK QUEUED QUEUED QUEUED QUEUED [nil 1 2 3]") == 0,
        "the block succeeds");
    trio_check(first_proposal == 2, "both writes are in one proposal");
    trio_everywhere("GET {t}a", "2");
}

// execute-8.
static void deletes_what_has_expired(void)
{
    trio_strict("*");
    trio_check(trio_ask(B, "SET k v PX %d", TTL_MS)[0] == 'O', "the key is set");
    trio_skew(A, SKEW_MS);
    trio_expect(B, "GET k", "nil");
    trio_cut(A);
    trio_expect(B, "GET k", "nil");
}

static void expires_by_the_coordinators_clock(void)
{
    trio_strict("*");
    trio_check(trio_ask(A, "SET k v PX %d", TTL_MS)[0] == 'O', "the key is set");
    trio_skew(B, SKEW_MS);
    trio_expect(B, "GET k", "v");
    trio_begin(B, "MULTI\r\nGET k\r\nGET other\r\nEXEC");
    trio_check(strcmp(trio_replies(B, 4), "OK QUEUED QUEUED [v nil]") == 0, "a block sees the key");
}

static void expires_in_the_background(void)
{
    trio_strict("*");
    trio_expect(A, "SET k v EX 1", "OK");
    trio_mend();
    trio_nothing_is_left("k");
}

static uint64_t settled_before[GR_PARTITIONS_MAX];
static bool has_late_floor;

static bool note_floors(int from, int to, const struct gr_message *message, size_t bytes)
{
    (void)from, (void)to, (void)bytes;
    for (uint32_t i = 0; i < message->floors.count; i++)
        has_late_floor |= gr_clock_base(&message->floors.floor[i].below, GR_STRICT_ACTOR) >
                          settled_before[message->floors.floor[i].partition];
    return false;
}

// strict_flush-1, strict_flush-2, flush-5.
static void flushes_by_commands(void)
{
    trio_expect(A, "SET lock:old 1", "OK");
    trio_strict("lock:*");
    trio_expect(A, "MSET lock:new 1 session 1", "OK");
    trio_check(trio_ask(A, "SET lock:ttl v PX %d", TTL_MS)[0] == 'O', "the key is set");
    for (uint32_t p = 0; p < gr_node_config(trio_node(A))->ring->partitions; p++)
        settled_before[p] = gr_clock_base(gr_node_clock(trio_node(A), p), GR_STRICT_ACTOR);
    has_late_floor = false;
    trio_watch(note_floors);
    trio_skew(B, SKEW_MS);
    trio_expect(B, "FLUSHALL", "OK");
    trio_everywhere("MGET lock:old lock:new lock:ttl session", "[nil nil nil nil]");
    trio_check(!has_late_floor, "no watermark has a dot that was agreed during the flush");
}

// closing-1, closing-3, strict_flush-3, flush-5.
static void closes_keys(void)
{
    trio_expect(A, "SET k 1", "OK");
    trio_pattern("*", GR_PATTERN_CLOSED, 0, "AC");
    trio_pass(TTL_MS);
    struct gr_closing_view closing = gr_node_closing(trio_node(A));
    trio_check(closing.cutoff == 0 && !closing.is_known && closing.awaits == B, "A waits for B");
    trio_expect(A, "SET k 2", "-TRYAGAIN");
    trio_expect(B, "APPEND k 2", "-TRYAGAIN");
    trio_expect(A, "FLUSHDB", "-TRYAGAIN");
    trio_expect(A, "GET k", "1");
    trio_check(trio_ask(B, "FLUSHDB")[0] == '-', "nodes that have closed keys refuse the flush");
}

// Returns the next context.
static const char *put(int node, const char *context, const char *value)
{
    return trio_ask(node, "GR.PUT k \"%s\" %s", context, value);
}

// strict_decide-3.
static void refuses_an_outdated_context(void)
{
    const char *ordinary = put(A, "", "a");
    trio_strict("*");
    const char *first = put(B, ordinary, "b"), *second = put(C, first, "c");
    trio_check(first[0] != '-' && second[0] != '-', "a put returns the next context");
    trio_check(strcmp(put(A, ordinary, "x"), "-BADCONTEXT") == 0, "an ordinary context ages too");
    trio_check(strcmp(put(B, first, "x"), "-BADCONTEXT") == 0, "an outdated put is refused");
    trio_check(strcmp(trio_ask(C, "GR.DEL k %s", first), "-BADCONTEXT") == 0, "so is a delete");
    trio_expect(A, "GET k", "c");
    trio_check(trio_ask(C, "GR.DEL k %s", second)[0] != '-', "the present context deletes");
    trio_expect(A, "GET k", "nil");
}

// closing-1. The write of such an actor may still be in flight.
static void covers_earlier_actors(void)
{
    enum { HIGH = 1000000, LOW = 1000 };
    for (uint64_t number = HIGH; number >= LOW; number /= HIGH / LOW) {
        struct gr_actor actor = {trio_config(B)->actor.store, number << 32};
        trio_event(B, (struct gr_event){.type = GR_EVENT_CALLED, .actor = actor});
    }
    trio_pattern("*", GR_PATTERN_CLOSED, 0, "ABC");
    trio_pass(TTL_MS);
    trio_check(gr_node_closing(trio_node(A)).cutoff == HIGH, "the cutoff covers both actors");
}

// closing-3.
static void awaits_the_disks(void)
{
    trio_pattern("*", GR_PATTERN_CLOSED, 0, "ABC");
    trio_pass(TTL_MS);
    trio_horizon();
    trio_check(gr_node_closing(trio_node(A)).is_ready, "all disks have the horizon");
    struct gr_word word = trio_node(A)->holding[B].word;
    word.risen = 0;
    trio_event(A, (struct gr_event){.type = GR_EVENT_WORD, .peer = B, .word = &word});
    struct gr_closing_view closing = gr_node_closing(trio_node(A));
    trio_check(!closing.is_ready && closing.awaits == B, "A waits for the disk of B");
}

// closing-4.
static void collects_watermarks(void)
{
    trio_anew_with(2);
    trio_expect(A, "SET k 1", "OK");
    trio_drop(GR_MSG_FLOOR, true);
    trio_check(trio_ask(C, "FLUSHDB")[0] == '-', "the flush reaches no owner");
    trio_strict("*");
    trio_drop(GR_MSG_FLOOR, false);
    trio_expect(A, "GET k", "nil");
}

// term-4.
static void needs_the_horizon(void)
{
    trio_strict("*");
    trio_pattern("*", GR_PATTERN_STRICT, UINT16_MAX, "ABC");
    trio_expect(A, "GET k", "-TRYAGAIN");
}

// execute_reply-2.
static void respects_the_disk_reserve(void)
{
    trio_strict("*");
    trio_expect(B, "SET a 1", "OK");
    trio_low_space(A, true);
    trio_expect(A, "SET a 2", "OK");
    trio_low_space(C, true);
    trio_expect(B, "GET a", "2");
    trio_everywhere("SET a 3", "-OOM");
    trio_low_space(B, true);
    trio_everywhere("SET a 3", "-OOM");
    trio_expect(C, "GETDEL a", "2");
    for (int node = A; node < TRIO; node++)
        trio_low_space(node, false);
    trio_everywhere("SET a 4", "OK");
}

// commit_parts-3.
static void limits_a_write(void)
{
    static uint8_t value[2 * GR_STRICT_COMMIT_BYTES_MAX];
    struct gr_bytes half = gr_bytes(value, GR_STRICT_COMMIT_BYTES_MAX);
    struct gr_bytes two[] = {
        gr_bytes_text("MSET"), gr_bytes_text("{k}a"), half, gr_bytes_text("{k}b"), half};
    struct gr_bytes one[] = {
        gr_bytes_text("SET"), gr_bytes_text("k"), gr_bytes(value, sizeof value)};
    trio_strict("*");
    trio_expect(B, "MULTI", "OK");
    (void)trio_ask_raw(B, two, GR_COUNT(two));
    trio_check(
        strstr((const char *)trio_ask_raw(B, (struct gr_bytes[]){gr_bytes_text("EXEC")}, 1).data,
            "2 MiB") != NULL,
        "the error names the limit");
    trio_expect(B, "EXISTS {k}a {k}b", "0");
    trio_check(trio_ask_raw(B, one, GR_COUNT(one)).data[0] == '+', "one value may have value_max");
}

// Removed members have no value, but their names are part of the write.
static void limits_a_removal(void)
{
    enum { JOBS = 300 };
    static uint8_t member[10000];
    struct gr_bytes word[] = {gr_bytes_text("ZADD"), gr_bytes_text("z"), gr_bytes_text("1"),
        gr_bytes(member, sizeof member)};
    trio_strict("*");
    for (uint32_t i = 0; i < JOBS; i++) {
        memcpy(member, &i, sizeof i);
        trio_check(trio_ask_raw(B, word, 4).data[0] == ':', "a member is added");
    }
    trio_expect(B, "ZREMRANGEBYRANK z 1 -1", "-ERR");
    trio_expect(B, "ZREMRANGEBYRANK z 0 99", "100");
}

static bool drop_rounds_of_commits(int from, int to, const struct gr_message *message, size_t bytes)
{
    (void)from, (void)to, (void)bytes;
    if (message->type == GR_MSG_COMMAND && message->command->kind == GR_COMMAND_COMMIT)
        trio_drop(GR_MSG_BALLOT, true);
    return false;
}

// Once the block has its locks, no coordinator can tell whether it has been deposed.
static bool succeeds_unconfirmed(const char *second)
{
    char block[100];
    trio_strict("{a}*");
    trio_expect(B, "MSET {a}lock mine {a}other 1 {b}result old", "OK");
    trio_watch(drop_rounds_of_commits);
    (void)snprintf(block, sizeof block, "MULTI\r\nGET {a}lock\r\n%s\r\nEXEC", second);
    trio_begin(B, block);
    bool succeeds = strstr(trio_replies(B, 4), "[mine ") != NULL;
    trio_watch(NULL);
    trio_drop(GR_MSG_BALLOT, false);
    return succeeds;
}

// commit_parts-4.
static void confirms_a_guard(void)
{
    trio_check(!succeeds_unconfirmed("SET {b}result new"), "the block fails");
    trio_expect(B, "GET {b}result", "old");
}

static void confirms_a_read_of_two_partitions(void)
{
    trio_check(!succeeds_unconfirmed("GET {b}result"), "the block fails");
}

static void reads_one_partition_without_a_round(void)
{
    trio_check(succeeds_unconfirmed("GET {a}other"), "the block succeeds");
}

#define BLOCK "MULTI\r\nSET k 2 XX KEEPTTL\r\nEXEC"

// strict_commit-5. The last block joins a group whose lock was granted before the expiry.
static void expires_for_a_group(void)
{
    enum { SHORT_MS = 5 };
    trio_strict("*");
    trio_begin(B, BLOCK); // Contention makes the later blocks form a group.
    trio_begin(B + TRIO, BLOCK);
    for (int client = B; client <= B + TRIO; client += TRIO)
        trio_check(strcmp(trio_replies(client, 3), "OK QUEUED [nil]") == 0, "there is no key");
    trio_expect(B, "SET k 1 PX 5", "OK");
    trio_delay(B, true);
    trio_begin(B, BLOCK);
    trio_pass(1);
    trio_pass(2 * (int64_t)SHORT_MS);
    trio_begin(B + TRIO, BLOCK);
    trio_pass(1);
    trio_delay(B, false);
    trio_deliver_delayed();
    trio_check(strncmp(trio_replies(B, 3), "OK QUEUED [", 11) == 0, "the first block succeeds");
    trio_check(strcmp(trio_replies(B + TRIO, 3), "OK QUEUED [nil]") == 0, "the key has expired");
}

// strict_commit-4.
static void limits_a_block(void)
{
    static uint8_t value[GR_STRICT_COMMIT_BYTES_MAX * 3 / 4];
    struct gr_bytes word[] = {
        gr_bytes_text("SET"), gr_bytes_text("s{a}1"), gr_bytes(value, sizeof value)};
    trio_strict("s*");
    trio_expect(B, "MULTI", "OK");
    trio_expect(B, "SET ordinary 1", "QUEUED");
    trio_check(trio_ask_raw(B, word, 3).data[0] == '+', "the first value is queued");
    word[1] = gr_bytes_text("s{a}2");
    trio_check(trio_ask_raw(B, word, 3).data[0] == '+', "the second value is queued");
    trio_expect(B, "EXEC", "-ERR");
    trio_expect(A, "EXISTS ordinary s{a}1 s{a}2", "0");
}

static void set_service(enum gr_service service)
{
    for (int node = A; node < TRIO; node++)
        trio_event(node, (struct gr_event){.type = GR_EVENT_SERVICE, .service = service});
    trio_pass(1);
}

// route-13. While all voters are starting, a lock request pauses between its rounds.
static void drops_a_paused_lock_request(void)
{
    trio_strict("*");
    trio_expect(A, "SET k 1", "OK");
    for (int is_needed = 0; is_needed <= 1; is_needed++) {
        set_service(GR_SERVICE_STARTING);
        trio_hold_lock("k", true);
        uint64_t sent = trio_sent(GR_MSG_COMMAND);
        if (!is_needed)
            trio_hold_lock("k", false);
        set_service(GR_SERVICE_READY);
        trio_pass(TRIO_DELAY_MS);
        trio_check((trio_sent(GR_MSG_COMMAND) > sent) == is_needed,
            "only a running transaction asks again");
    }
    trio_hold_lock("k", false);
}

static void flushes_in_a_block(void)
{
    trio_strict("s*");
    trio_begin(B, "MULTI\r\nSET s 7\r\nSET b 7\r\nFLUSHDB\r\nINCR s\r\nEXEC");
    trio_check(strcmp(trio_replies(B, 6), "OK QUEUED QUEUED QUEUED QUEUED [OK OK OK 1]") == 0,
        "the block succeeds");
    trio_expect(A, "MGET s b", "[1 nil]");
}

static void serves_with_fewer_owners(void)
{
    for (uint8_t owners = 1; owners < TRIO; owners++) {
        trio_anew_with(owners);
        trio_strict("*");
        trio_expect(C, "INCR n", "1");
        trio_cut(owners - 1);
        trio_expect(owners == 1 ? C : A, "INCR n", "-TRYAGAIN");
        trio_heal();
        trio_everywhere("GET n", "1");
    }
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"all data types work", serves_all_types, 2, {GR_CANARY_NONE}},
        {"existing keys become strict", keeps_existing_keys, 2, {GR_CANARY_NONE}},
        {"other keys stay ordinary", leaves_other_keys_ordinary, 2, {GR_CANARY_NONE}},
        {"keys become ordinary and strict again", becomes_ordinary_again, 2, {GR_CANARY_NONE}},
        {"paged keys are cleared", clears_paged_keys, 2, {GR_CANARY_NONE}},
        {"SET NX has one winner", has_one_winner, 2, {GR_CANARY_STRICT_KEY_UNHELD}},
        {"a block is one proposal", proposes_a_block_at_once, 2, {0}},
        {"a read deletes an expired key", deletes_what_has_expired, 2,
            {GR_CANARY_STRICT_EXPIRY_UNWRITTEN}},
        {"only the coordinator's clock expires a key", expires_by_the_coordinators_clock, 2, {0}},
        {"a key expires for a group", expires_for_a_group, 2, {0}},
        {"an unread key expires", expires_in_the_background, 2, {GR_CANARY_NONE}},
        {"a flush deletes by commands", flushes_by_commands, 2,
            {GR_CANARY_STRICT_FLUSH_UNLISTED, GR_CANARY_STRICT_FLUSH_COVERS}},
        {"closed keys take no writes", closes_keys, 2, {0}},
        {"an outdated context is refused", refuses_an_outdated_context, 2, {0}},
        {"the cutoff covers earlier actors", covers_earlier_actors, 2, {0}},
        {"closing waits for the horizon on disk", awaits_the_disks, 2, {GR_CANARY_NONE}},
        {"owners receive all watermarks first", collects_watermarks, 2, {0}},
        {"a coordinator needs the horizon", needs_the_horizon, 2, {0}},
        {"full disks refuse only new data", respects_the_disk_reserve, 2, {GR_CANARY_NONE}},
        {"a write of several keys is limited to 2 MiB", limits_a_write, 2, {GR_CANARY_NONE}},
        {"a removal has that limit too", limits_a_removal, 2, {0}},
        {"a guard is confirmed before the write", confirms_a_guard, 2, {0}},
        {"a read of two partitions is confirmed", confirms_a_read_of_two_partitions, 2, {0}},
        {"a read of one partition needs no round", reads_one_partition_without_a_round, 2, {0}},
        {"a block over that limit writes nothing", limits_a_block, 2, {0}},
        {"a failed transaction asks no further voter", drops_a_paused_lock_request, 2,
            {GR_CANARY_NONE}},
        {"a block can flush its own keys", flushes_in_a_block, 2, {GR_CANARY_NONE}},
        {"below N = 3 every owner is needed", serves_with_fewer_owners, 1, {GR_CANARY_NONE}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
