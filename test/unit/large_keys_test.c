// Tests that a paged key keeps the guarantees of a small one, on three nodes with tiny pages and batches.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/random.h"
#include "test/unit/large_keys.h"

enum { REPAIR_MS_MAX = 90000 };

static uint32_t stored_count(int node, const char *key)
{
    struct gr_record stored = trio_stored(node, key);
    struct gr_census census = gr_folder_census(&stored);
    return gr_census_live(&census);
}

// Repair brings the member "late" from one node to another, and is cut off before the clocks are joined.
static void repair_one_member(int from, int to)
{
    trio_cut(A + B + C - from - to);
    alone(from, "ZADD z 50 late", "1");
    trio_slow(to, (struct trio_slowness){.read_ms = 20}); // the head waits for the member's write
    uint64_t writes = trio_reached(to, GR_PROBE_PAGES_COLLECTED);
    trio_link(from, to, true);
    for (int ms = 0; ms < REPAIR_MS_MAX && trio_reached(to, GR_PROBE_PAGES_COLLECTED) == writes;
        ms += 10)
        trio_pass(10);
    trio_link(from, to, false);
    trio_slow(to, (struct trio_slowness){0});
    trio_pass(2 * TRIO_DELAY_MS);
    trio_check(stored_count(to, "z") == MEMBERS + 1, "the member has arrived");
}

// Every member gets a share of C, which no other coordinator holds.
static void increment_at_c(int members)
{
    trio_cut(C);
    for (int i = 0; i < members; i++)
        trio_check(atoi(trio_ask(C, "ZINCRBY z 1 m%d", i)) == i + 1, "a score is incremented");
    trio_mend();
}

// ---- counts ----------------------------------------------------------------------------------

// get_combine-3. B lacks the trim, and A lacks another write of the partition.
static void trims_twice(void)
{
    trio_skip_terms();
    fill();
    trio_cut(B);
    trio_expect(A, "ZREMRANGEBYRANK z 0 -11", "30");
    trio_heal();
    trio_cut(A);
    trio_expect(B, "SET {z}other 1", "OK");
    trio_cut(C);
    trio_link(A, B, true);
    trio_expect(B, "ZCARD z", "10");
    trio_expect(B, "ZREMRANGEBYRANK z 0 -11", "0");
    trio_check(trio_reached(B, GR_PROBE_PAGE_RECOUNTED) > 0, "the pages are counted");
}

// get_combine-1. Only a hint at C has the new member.
static void counts_hints(void)
{
    trio_anew_with(2);
    fill();
    alone(C, "ZADD z 50 late", "1");
    trio_cut(B);
    trio_props("default", "r", "2");
    trio_link(A, C, true);
    trio_expect(A, "ZCARD z", "41");
}

// get_combine-4.
static void pushes_at_a_coordinator_that_is_behind(void)
{
    use_tiny_sizes(GR_WRITE_ELEMENTS);
    trio_expect(A, "RPUSH l a b c d e f", "6");
    trio_cut(A);
    trio_expect(B, "RPUSH l g", "7");
    trio_heal();
    trio_link(A, C, false);
    trio_delay(B, true);
    trio_begin(A, "RPUSH l x");
    trio_begin(B, "RPUSH l y");
    int first = atoi(trio_ask(A, "%s", ""));
    trio_check(first + atoi(trio_ask(B, "%s", "")) == 8 + 9, "the lengths differ");
}

// ---- clears ----------------------------------------------------------------------------------

// steps-5, row_layout-5, garbage-1.
static void replaces_with_one_batch(void)
{
    fill();
    trio_expect(B, "MULTI", "OK");
    queue(B, "DEL z");
    queue(B, "ZADD z 1 a 2 b 3 c 4 d 5 e");
    trio_expect(B, "EXEC", "[1 5]");
    trio_check(trio_reached(A, GR_PROBE_WRITE_IN_PIECES) == 2, "DEL and ZADD are one write");
    trio_check(
        trio_reached(C, GR_PROBE_GENERATION_SWITCHED) == 1, "a replica drops its rows at once");
    trio_pass(10000);
    for (int node = A; node < TRIO; node++) {
        trio_check(trio_rows(node, GR_DISK_RECORD) == 1 + 2 * 5, "only the new rows are left");
        trio_check(trio_rows(node, GR_DISK_GARBAGE) == 0, "the old generation is gone");
    }
}

// bound-1. The DEL has not seen a member that C has from repair.
static void spares_a_repaired_member(void)
{
    fill();
    repair_one_member(B, C);
    trio_link(A, C, true);
    trio_expect(A, "DEL z", "1");
    trio_pass(10);
    trio_check(stored_count(C, "z") == 1, "the member that DEL has not seen stays");
}

// bound-1. C knows that a member was removed, although it never had that member.
static void keeps_an_unseen_removal(void)
{
    fill();
    trio_cut(A);
    alone(B, "ZADD z 50 late", "1");
    trio_link(B, C, true);
    trio_expect(B, "ZREM z late", "1");
    trio_cut(B);
    trio_link(A, C, true);
    trio_expect(A, "DEL z", "1");
    trio_pass(10);
    struct gr_record stored = trio_stored(C, "z");
    trio_check(gr_record_elements(&stored) == 1, "the row of that removal stays");
}

// exceptions-1. The key context of A does not cover a member that it has from repair.
static void deletes_a_repaired_member(void)
{
    fill();
    repair_one_member(B, A);
    trio_expect(A, "DEL z", "1");
    trio_expect(A, "ZCARD z", "0");
}

// floors-4.
static void flushes_a_repaired_member(void)
{
    fill();
    repair_one_member(B, A);
    trio_expect(A, "FLUSHDB", "OK");
    trio_expect(A, "ZCARD z", "0");
}

// bound-2, steps-5.
static void delete_beside_an_increment(void)
{
    trio_cut(C);
    trio_expect(A, "DEL z", "1");
    trio_expect(C, "ZINCRBY z 2 m0", "3");
    trio_mend();
    trio_everywhere("ZRANGE z 0 -1 WITHSCORES", "[m0 2]");
}

static void keeps_a_foreign_increment(void)
{
    fill();
    increment_at_c(1);
    delete_beside_an_increment();
}

// steps-5. A wide write with a DEL reaches C after the increment, and names its member.
static void merges_a_named_member(void)
{
    fill();
    increment_at_c(1);
    alone(C, "ZINCRBY z 2 m0", "3");
    trio_link(A, C, true);
    trio_expect(A, "MULTI", "OK");
    queue(A, "DEL z");
    queue(A, "ZADD z 5 a 6 b 7 c 8 d 9 e");
    trio_expect(A, "EXEC", "[1 5]");
    trio_pass(100);
    trio_check(trio_reached(C, GR_PROBE_GENERATION_SWITCHED) == 1, "C has dropped its other rows");
    trio_expect(C, "ZSCORE z m0", "2");
    trio_mend();
    trio_everywhere("ZRANGE z 0 -1", "[m0 a b c d e]");
}

// bound-3.
static void learns_the_bound_of_an_old_key(void)
{
    fill();
    increment_at_c(1);
    make_old();
    trio_everywhere("ZCARD z", "40");
    trio_mend();
    trio_horizon();
    increment_at_c(0);
    delete_beside_an_increment();
    trio_check(
        trio_reached(B, GR_PROBE_GENERATION_SWITCHED) == 1, "a replica drops its rows at once");
}

// exceptions-4, exceptions-5.
static void removes_many_exceptions_in_steps(void)
{
    use_tiny_sizes(BATCH);
    add_members();
    increment_at_c(MEMBERS);
    trio_expect(A, "EXPIRE z 1000", "1");
    trio_expect(B, "SET z text XX KEEPTTL", "OK");
    trio_check(trio_reached(B, GR_PROBE_CLEAR_IN_STEPS) == 1, "the clear takes several writes");
    trio_pass(100);
    trio_everywhere("GET z", "text");
    trio_check(atoi(trio_ask(C, "TTL z")) > 900, "the TTL stays");
}

// dots-3. A has assigned a dot to a write that C has yet to send, so the DEL has not seen that write.
static void spares_an_outstanding_write(void)
{
    trio_anew_with(2);
    use_tiny_sizes(GR_WRITE_ELEMENTS);
    trio_expect(C, "GET z", "nil"); // A becomes the coordinator.
    trio_delay(C, true);
    trio_begin(C, "GR.PUT z \"\" text");
    trio_pass(1);
    trio_cut(C);
    add_members();
    trio_check(gr_node_stats(trio_node(A)).given == 1, "the dot is outstanding");
    trio_expect(A, "DEL z", "1");
    trio_check(trio_stored(A, "z").context.vv_count == 0, "the DEL covers no range of dots");
    trio_expect(A, "ZCARD z", "0");
}

static void push_one_batch(void)
{
    static struct gr_bytes word[2 + GR_BATCH_ELEMENTS];
    for (size_t i = 0; i < GR_COUNT(word); i++)
        word[i] = gr_bytes_text(i == 0 ? "RPUSH" : "l");
    trio_check(trio_ask_raw(A, word, GR_COUNT(word)).data[0] == ':', "the elements are pushed");
}

// execute-7.
static void pops_with_one_write(void)
{
    push_one_batch();
    push_one_batch();
    trio_expect(B, "LTRIM l 0 9", "OK");
    trio_expect(B, "LLEN l", "10");
    trio_check(gr_node_stats(trio_node(A)).strict_writes == 1, "LTRIM is one write");
}

// ---- transactions ----------------------------------------------------------------------------

// The member "late" is added while B's block, which has read and deleted z, is in progress.
static void add_during_exec(void)
{
    trio_delay(B, true);
    trio_begin(B, "EXEC");
    for (int ms = 0; ms < 1000 && gr_node_stats(trio_node(A)).locks == 0; ms++)
        trio_pass(1);
    trio_begin(C, "ZADD z 50 late");
    const char *reply = trio_ask(B, "%s", "");
    trio_check(strncmp(reply, "[40 ", 4) == 0 && strchr(reply, '-') == NULL, "the block succeeds");
    trio_delay(B, false);
    if (trio_ask(C, "%s", "")[0] != '1') // it has waited too long for the lock
        trio_expect(C, "ZADD z 50 late", "1");
    trio_everywhere("ZRANGE z 0 -1", "[late]");
}

// transaction-7.
static void keeps_its_lock_for_a_scan(void)
{
    fill();
    increment_at_c(1);
    trio_expect(B, "MULTI", "OK");
    queue(B, "ZCARD z");
    queue(B, "DEL z");
    add_during_exec();
}

// transaction_limits-1.
static void keeps_its_locks_beyond_one_write(void)
{
    use_tiny_sizes(BATCH);
    add_members();
    trio_expect(B, "MULTI", "OK");
    queue(B, "ZCARD z");
    queue(B, "SADD copy a b c d");
    queue(B, "SADD copy e f g h");
    queue(B, "DEL z");
    add_during_exec();
    trio_check(trio_reached(B, GR_PROBE_WRITE_FULL) > 0, "the copy takes two writes");
}

// C adds a member alone. Returns shortly before repair brings it to A, with a block begun at B.
static void begin_block_before_repair(void)
{
    alone(C, "ZADD z 50 late", "1");
    trio_delay(C, true);
    trio_link(A, C, true);
    uint64_t parts = trio_sent(GR_MSG_PART);
    for (int ms = 0; ms < REPAIR_MS_MAX && trio_sent(GR_MSG_PART) == parts; ms++)
        trio_pass(1);
    trio_expect(B, "SADD other member", "1"); // B then needs no ping before its lock request
    trio_expect(B, "MULTI", "OK");
    trio_delay(B, true);
}

static void end_delays(void)
{
    trio_delay(B, false);
    trio_delay(C, false);
    trio_mend();
}

// exceptions-3, transaction-8. Repair brings a member after the block has read the key, and before its scan ends.
static void notices_a_repair(void)
{
    trio_skip_claims(A);
    fill();
    increment_at_c(1);
    begin_block_before_repair();
    queue(B, "ZCARD z");
    queue(B, "DEL z");
    trio_expect(B, "EXEC", "[41 1]");
    trio_check(gr_node_stats(trio_node(B)).restarts == 1, "the block has begun again");
    end_delays();
    trio_everywhere("ZCARD z", "0");
}

// exceptions-2. While B scans the expired key at A, repair brings the member with which C has revived it.
static void spares_a_revived_key(void)
{
    fill();
    increment_at_c(1);
    trio_expect(A, "PEXPIRE z 10", "1");
    trio_cut(C);
    trio_pass(20);
    begin_block_before_repair();
    queue(B, "ZADD z 60 next");
    trio_delay(C, false);
    trio_expect(B, "EXEC", "[1]");
    end_delays();
    trio_everywhere("ZRANGE z 0 -1", "[late next]");
}

static int commits;

static bool mute_at_second_commit(int from, int to, const struct gr_message *message, size_t bytes)
{
    (void)from, (void)bytes;
    if (message->type == GR_MSG_COMMAND && message->command->kind == GR_COMMAND_COMMIT &&
        ++commits == 2)
        trio_mute(to, true);
    return false;
}

// exceptions-6.
static void repeats_a_command_after_a_purge(void)
{
    use_tiny_sizes(BATCH);
    add_members();
    increment_at_c(MEMBERS);
    trio_expect(A, "PEXPIRE z 10", "1");
    trio_pass(20);
    commits = 0;
    trio_watch(mute_at_second_commit);
    trio_expect(B, "INCR z", "1");
    trio_check(commits >= 2, "the coordinator has failed between two removals");
}

// change-6. The put has an empty context, so it covers no member and no share.
static void puts_beside_an_expired_key(void)
{
    fill();
    increment_at_c(1);
    trio_expect(A, "PEXPIRE z 10", "1");
    trio_pass(20);
    trio_check(trio_ask(A, "GR.PUT z \"\" v")[0] != '-', "the put is accepted");
    trio_everywhere("GET z", "v");
}

// working-7. With few changed names, and with many (working-5).
static void counts_after_a_wrong_type(void)
{
    static const char *const wrong[] = {
        "LINDEX z 0", "LPOP z", "RPUSH z a", "SPOP z", "SCARD z", "HGETALL z", "HGET z a"};
    fill();
    for (size_t i = 0; i < 2 * GR_COUNT(wrong); i++) {
        trio_expect(B, "MULTI", "OK");
        queue(B, i % 2 == 0 ? "ZADD z 1 m1" : "ZADD z 1 m1 2 m2 3 m3");
        queue(B, wrong[i / 2]);
        queue(B, "ZCARD z");
        queue(B, "ZREMRANGEBYRANK z 0 -41");
        trio_expect(B, "EXEC", "[0 -WRONGTYPE 40 0]");
    }
}

// The linker sends all checks of the size limit here. A list then holds only GR_WRITE_BYTES, and fills quickly.
// NOLINTBEGIN(bugprone-reserved-identifier, cert-dcl37-c, cert-dcl51-cpp, readability-identifier-naming)
typeof(gr_collection_fits) __real_gr_collection_fits, __wrap_gr_collection_fits;
enum gr_err __wrap_gr_collection_fits(enum gr_type type, uint64_t elements, uint64_t bytes)
{
    uint64_t factor = type == GR_TYPE_LIST ? GR_COLLECTION_BYTES_MAX / GR_WRITE_BYTES : 1;
    return __real_gr_collection_fits(type, elements, factor * bytes);
}
// NOLINTEND(bugprone-reserved-identifier, cert-dcl37-c, cert-dcl51-cpp, readability-identifier-naming)

static const char large_value[1 << 20];
// A list of such values exceeds its limit with this one, because the elements' names count too.
enum { TOO_MANY_VALUES = GR_WRITE_BYTES / sizeof large_value };

// `mark` is the first byte of the expected reply.
static void push_large_value(int node, uint8_t mark)
{
    struct gr_bytes word[] = {
        gr_bytes_text("RPUSH"), gr_bytes_text("l"), gr_bytes(large_value, sizeof large_value)};
    trio_check(
        trio_ask_raw(node, word, GR_COUNT(word)).data[0] == mark, "a large push has its reply");
}

// transaction_limits-3.
static void limits_the_result(void)
{
    trio_expect(A, "RPUSH l first", "1");
    for (int i = 1; i < TOO_MANY_VALUES; i++)
        push_large_value(A, ':');
    trio_expect(B, "MULTI", "OK");
    push_large_value(B, '+');
    queue(B, "LPUSH l new");
    queue(B, "LTRIM l 0 -2");
    trio_expect(B, "EXEC", "[33 34 OK]");
    trio_expect(B, "SET source item", "OK");
    trio_expect(B, "MULTI", "OK");
    queue(B, "DEL source");
    push_large_value(B, '+');
    trio_expect(B, "EXEC", "-OOM");
    trio_expect(C, "GET source", "item");
    trio_expect(C, "LINDEX l 0", "new");
    trio_expect(C, "LLEN l", "33");
}

// The same push exceeds both one write and the limit of a list.
static void queue_too_long_a_list(void)
{
    trio_expect(A, "MULTI", "OK");
    queue(A, "DEL source");
    for (int i = 0; i <= TOO_MANY_VALUES; i++)
        push_large_value(A, '+');
}

// transaction_limits-4.
static void commits_nothing_before_an_excess(void)
{
    trio_expect(A, "SET source item", "OK");
    queue_too_long_a_list();
    trio_expect(A, "EXEC", "-OOM");
    trio_expect(B, "EXISTS l", "0");
    trio_expect(B, "GET source", "item");
}

static void trims_an_excess(void)
{
    queue_too_long_a_list();
    queue(A, "LTRIM l 1 -1");
    queue(A, "LTRIM l 0 1");
    trio_check(trio_ask(A, "EXEC")[0] == '[', "the block succeeds");
    trio_expect(B, "LLEN l", "2");
}

// ---- wide writes -----------------------------------------------------------------------------

static void send_wide_write(void)
{
    trio_expect(B, "MULTI", "OK");
    for (int i = 0; i < MEMBERS; i += 2)
        trio_check(trio_ask(B, "ZADD z 50 n%d 50 n%d", i, i + 1)[0] == 'Q', "ZADD is queued");
    trio_begin(B, "EXEC");
}

static void begin_wide_write(void)
{
    fill();
    send_wide_write();
}

// transaction_limits-1, pending_write-1.
static void shows_a_wide_write_at_once(void)
{
    begin_wide_write();
    int count = MEMBERS;
    for (int ms = 0; ms < 5000 && count == MEMBERS; ms++) {
        trio_pass(1);
        count = atoi(trio_ask(C, "ZCARD z"));
    }
    trio_check(count == 2 * MEMBERS, "no reader sees a part of the wide write");
    trio_check(trio_reached(A, GR_PROBE_WRITE_IN_PIECES) == 2, "the wide write is sent in pieces");
}

// pending_write-5. The replicas apply a wide write for several read timeouts.
static void reads_wait_for_a_wide_write(void)
{
    for (int timeout_ms = 20; timeout_ms <= 50; timeout_ms += 10) {
        trio_anew_with(TRIO);
        for (int node = A; node < TRIO; node++)
            trio_config(node)->read_timeout = gr_span_ms(timeout_ms);
        begin_wide_write();
        for (int ms = 0; ms < 5000 && stored_count(C, "z") == MEMBERS; ms++)
            trio_pass(1);
        int64_t began_ms = trio_ms();
        trio_expect(A, "ZCARD z", "80");
        trio_check(trio_ms() - began_ms > 2 * (int64_t)timeout_ms, "the read outlasts its timeout");
    }
}

// pending_write-5. B forwards the write to A, and C forwards a command that queues behind it.
static void commands_wait_for_a_wide_write(void)
{
    for (int node = A; node < TRIO; node++) {
        struct gr_node_config *config = trio_config(node);
        config->read_timeout = config->write_timeout = gr_span_ms(100);
        config->failover_timeout = gr_span_ms(20);
    }
    begin_wide_write();
    for (int ms = 0; ms < 5000 && stored_count(A, "z") == MEMBERS; ms++)
        trio_pass(1);
    trio_expect(C, "ZINCRBY z 1 n0", "51");
    trio_expect(B, "", "[2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2 2]");
}

// get-9. The only owner applies a wide write, and a fallback node has a hint with one member.
static void prefers_a_slow_owner_to_hints(void)
{
    trio_anew_with(1);
    for (int node = A; node < TRIO; node++)
        trio_config(node)->read_timeout = gr_span_ms(60);
    fill();
    trio_cut(A);
    trio_expect(B, "ZADD z 50 hinted", "1");
    trio_drop(GR_MSG_DELTA, true);
    trio_heal();
    send_wide_write();
    for (int ms = 0; ms < 5000 && stored_count(A, "z") == MEMBERS; ms++)
        trio_pass(1);
    trio_expect(C, "ZSCORE z m7", "7");
}

// pending_write-2.
static void finishes_a_wide_write_after_a_restart(void)
{
    begin_wide_write();
    for (int ms = 0; ms < 5000 && stored_count(C, "z") == MEMBERS; ms++)
        trio_pass(1);
    trio_check(stored_count(C, "z") < 2 * MEMBERS, "C has a part of the wide write");
    trio_cut(C);
    trio_restart(C);
    trio_cut(C);
    trio_expect(C, "ZCARD z", "80");
    trio_check(trio_rows(C, GR_DISK_PENDING) == 0, "the pending rows are gone");
}

// pending_write-2.
static void discards_a_torn_write(void)
{
    begin_wide_write();
    for (int ms = 0; ms < 5000 && trio_rows(C, GR_DISK_PENDING) < 2; ms++)
        trio_pass(1);
    trio_cut(C);
    trio_restart(C);
    trio_cut(C);
    trio_expect(C, "ZCARD z", "40");
    trio_check(trio_rows(C, GR_DISK_PENDING) == 0, "the pending rows are gone");
    trio_mend();
    trio_expect(C, "ZCARD z", "80");
}

// transaction_limits-1. The destination's clear, elements and TTL are one write.
static void moves_with_one_write(void)
{
    fill();
    trio_expect(A, "EXPIRE z 1000", "1");
    trio_expect(A, "SADD target a b c d e f", "6");
    uint64_t writes = gr_node_stats(trio_node(A)).strict_writes;
    trio_expect(B, "RENAME z target", "OK");
    trio_check(gr_node_stats(trio_node(A)).strict_writes == writes + 2, "each key is written once");
    trio_expect(C, "ZCARD target", "40");
    trio_check(atoi(trio_ask(C, "TTL target")) > 900, "the TTL has moved");
}

// large_read-1, large_read-2, decide-6.
static void counts_values_before_it_loads_them(void)
{
    enum { FIELDS = 12, VALUE_BYTES = 1 << 20 };
    static const char value[VALUE_BYTES];
    for (int node = A; node < TRIO; node++)
        trio_config(node)->memory_max = 2 * FIELDS * VALUE_BYTES;
    use_tiny_sizes(GR_WRITE_ELEMENTS);
    for (char name = 'a'; name < 'a' + FIELDS; name++) {
        struct gr_bytes word[] = {gr_bytes_text("HSET"), gr_bytes_text("h"), gr_bytes(&name, 1),
            gr_bytes(value, sizeof value)};
        trio_check(trio_ask_raw(A, word, GR_COUNT(word)).data[0] == ':', "a field is set");
    }
    struct gr_bytes read[1 + FIELDS] = {gr_bytes_text("HMGET"), gr_bytes_text("h")};
    for (int i = 2; i <= FIELDS; i++)
        read[i] = gr_bytes(&"abcdefghijk"[i - 2], 1);
    trio_check(
        memcmp(trio_ask_raw(B, read, GR_COUNT(read)).data, "-ERR", 4) == 0, "the read is refused");
    trio_expect(B, "HDEL h a b c d e f g h i j k", "11");
    trio_expect(B, "HSTRLEN h l", "1048576");
}

// ---- ranks -----------------------------------------------------------------------------------

static int rank_in_model(const int *score, int member)
{
    int rank = 0;
    for (int other = 0; other < MEMBERS; other++)
        rank += score[other] >= 0 && score[other] < score[member];
    return rank;
}

// ranks-1, ranks-3. Random writes, and every kind of query against a model.
static void ranks_match_a_model(void)
{
    fill();
    struct gr_random random;
    gr_random_init(&random, 1);
    int score[MEMBERS], count = MEMBERS;
    for (int i = 0; i < MEMBERS; i++)
        score[i] = i;
    for (int round = 1; round <= 400; round++) {
        int member = (int)gr_random_below(&random, MEMBERS), node = round % TRIO;
        bool removes = round > 100 && gr_random_below(&random, 4) == 0;
        count += (score[member] < 0) - removes;
        score[member] = removes ? -1 : (int)gr_random_below(&random, 100) * 1000 + MEMBERS + round;
        (void)(removes ? trio_ask(node, "ZREM z m%d", member)
                       : trio_ask(node, "ZADD z %d m%d", score[member], member));
        member = (int)gr_random_below(&random, MEMBERS);
        if (score[member] < 0)
            continue;
        int rank = rank_in_model(score, member);
        char name[16];
        (void)snprintf(name, sizeof name, "[m%d]", member);
        trio_check(atoi(trio_ask(node, "ZRANK z m%d", member)) == rank, "ZRANK matches the model");
        trio_check(atoi(trio_ask(node, "ZREVRANK z m%d", member)) == count - 1 - rank,
            "ZREVRANK matches the model");
        trio_check(atoi(trio_ask(node, "ZCOUNT z %d +inf", score[member])) == count - rank,
            "ZCOUNT matches the model");
        trio_check(strcmp(trio_ask(node, "ZRANGE z %d %d", rank, rank), name) == 0,
            "ZRANGE by index matches the model");
        trio_check(strcmp(trio_ask(node, "ZRANGE z %d %d", rank - count, rank - count), name) == 0,
            "ZRANGE by negative index matches the model");
        trio_check(strcmp(trio_ask(node, "ZRANGE z 0 +inf BYSCORE LIMIT %d 1", rank), name) == 0,
            "ZRANGE with LIMIT matches the model");
    }
    trio_check(trio_reached(A, GR_PROBE_RANKS_JUMPED) > 100, "the reads use the blocks");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"a trim by rank is repeated", trims_twice, 2, {0}},
        {"a hint is counted", counts_hints, 1, {0}},
        {"a coordinator that is behind orders its pushes", pushes_at_a_coordinator_that_is_behind,
            2, {0}},
        {"a key is replaced", replaces_with_one_batch, 2, {0}},
        {"DEL keeps a member that it has not seen", spares_a_repaired_member, 1, {0}},
        {"DEL keeps a removal that it has not seen", keeps_an_unseen_removal, 1, {0}},
        {"a repaired member is deleted", deletes_a_repaired_member, 1, {0}},
        {"a repaired member is flushed", flushes_a_repaired_member, 1, {0}},
        {"DEL keeps another node's concurrent increment", keeps_a_foreign_increment, 1, {0}},
        {"a wide write merges a member that it names", merges_a_named_member, 1, {0}},
        {"a key of release 0.3.0 gets a bound", learns_the_bound_of_an_old_key, 1, {0}},
        {"a clear with many exceptions takes steps", removes_many_exceptions_in_steps, 1, {0}},
        {"DEL does not cover an outstanding dot", spares_an_outstanding_write, 2, {0}},
        {"a pop in several steps is one write", pops_with_one_write, 2, {0}},
        {"a scan keeps the lock", keeps_its_lock_for_a_scan, 1, {0}},
        {"several writes keep the locks", keeps_its_locks_beyond_one_write, 1, {0}},
        {"a repair during a block restarts the block", notices_a_repair, 1, {0}},
        {"a scan of an expired key keeps a member that revives it", spares_a_revived_key, 1, {0}},
        {"a command is repeated after it has removed expired members",
            repeats_a_command_after_a_purge, 1, {0}},
        {"a put replaces an expired key", puts_beside_an_expired_key, 1, {0}},
        {"a command of another type leaves the count exact", counts_after_a_wrong_type, 2, {0}},
        {"the size limit applies to the result of a block", limits_the_result, 2, {0}},
        {"a wide block over the size limit commits nothing", commits_nothing_before_an_excess, 2,
            {0}},
        {"an excess is trimmed", trims_an_excess, 2, {0}},
        {"a wide write becomes visible at once", shows_a_wide_write_at_once, 1, {0}},
        {"a read waits for a wide write", reads_wait_for_a_wide_write, 2, {0}},
        {"commands wait for a wide write", commands_wait_for_a_wide_write, 2, {0}},
        {"hints do not answer for a slow owner", prefers_a_slow_owner_to_hints, 1, {0}},
        {"a wide write completes after a restart", finishes_a_wide_write_after_a_restart, 1, {0}},
        {"a partly stored wide write is discarded at a restart", discards_a_torn_write, 1, {0}},
        {"RENAME writes each key once", moves_with_one_write, 2, {0}},
        {"fields that are too large to read can be deleted", counts_values_before_it_loads_them, 2,
            {0}},
        {"queries by rank match a model", ranks_match_a_model, 2, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
