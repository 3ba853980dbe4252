// Tests of nodes that are below their disk reserve, on three nodes.
#include <stdio.h>
#include <string.h>

#include "core/progress.h"
#include "test/trio.h"

static void all_low(bool low)
{
    for (int node = A; node < TRIO; node++)
        trio_low_space(node, low);
}

static bool stores(int node, const char *key)
{
    struct gr_record stored = trio_stored(node, key);
    return stored.count > 0 || stored.folder != NULL;
}

static void one_is_low(void)
{
    trio_expect(A, "SET old v", "OK");
    trio_low_space(A, true);
    trio_expect(A, "SET plain v", "OK");
    trio_expect(A, "HSET hash f v", "1");
    trio_expect(B, "INCR counter", "1");
    trio_expect(A, "RENAME old new", "OK");
    trio_mend();
    trio_check(
        !stores(A, "plain") && !stores(A, "hash") && !stores(A, "counter") && !stores(A, "new"),
        "neither writes nor repair add data");
    trio_check(!stores(A, "old"), "the removal is stored");
    trio_everywhere("MGET plain counter old new", "[v 1 nil v]");
    trio_low_space(A, false);
    trio_mend();
    trio_check(stores(A, "plain") && stores(A, "hash") && stores(A, "counter") && stores(A, "new"),
        "the node catches up");
}

static void additions_are_refused(void)
{
    trio_expect(A, "MSET text v number 1", "OK");
    all_low(true);
    static const char *const commands[] = {"SET k v", "SET text w", "SETNX k v", "APPEND text w",
        "INCR number", "HSET k f v", "HINCRBY k f 1", "SADD k m", "RENAME text k", "COPY text k"};
    for (size_t i = 0; i < GR_COUNT(commands); i++)
        trio_everywhere(commands[i], "-OOM");
    all_low(false);
    trio_mend();
    trio_everywhere("MGET text number k", "[v 1 nil]");
    trio_expect(B, "SET k v", "OK");
}

static void removals_work(void)
{
    trio_expect(A, "MSET a v b v d v", "OK");
    trio_expect(A, "SET c v EX 10", "OK");
    trio_expect(A, "INCR n", "1");
    trio_expect(A, "HSET h f 1 g 2", "2");
    trio_expect(A, "HINCRBY h sum 5", "5");
    trio_expect(A, "SADD s x y", "2");
    all_low(true);
    trio_expect(A, "DEL a", "1");
    trio_expect(B, "GETDEL b", "v");
    trio_expect(C, "HDEL h f sum", "2");
    trio_expect(C, "SREM s x", "1");
    trio_expect(B, "EXPIRE n 10", "1");
    trio_expect(B, "EXPIRE h 10", "1");
    trio_expect(C, "MULTI", "OK");
    trio_expect(C, "SET k v", "QUEUED");
    trio_expect(C, "SPOP s", "QUEUED");
    trio_expect(C, "EXEC", "-OOM"); // transaction-6
    trio_expect(C, "MULTI", "OK");
    trio_expect(C, "SPOP s", "QUEUED");
    trio_expect(C, "EXEC", "[y]");
    trio_pass(600000);
    trio_check(!stores(A, "c") && !stores(B, "h") && !stores(C, "n"), "expired keys are deleted");
    trio_everywhere("KEYS *", "[d]");
    trio_expect(B, "FLUSHALL", "OK");
    trio_nothing_is_left("d");
}

static void ttl_updates_work(void)
{
    trio_expect(A, "SET login v EX 10", "OK");
    all_low(true);
    trio_expect(B, "GETEX login EX 50", "v");
    trio_everywhere("TTL login", "50");
    trio_expect(C, "PERSIST login", "1");
    trio_expect(A, "EXPIRE login 900", "1");
    trio_pass(60000);
    trio_everywhere("GET login", "v");
    for (int node = A; node < TRIO; node++)
        trio_event(
            node, (struct gr_event){
                      .type = GR_EVENT_SPACE, .status = GR_ERR_NO_SPACE, .refuses_rewrites = true});
    trio_everywhere("EXPIRE login 10", "-OOM");
    trio_expect(B, "DEL login", "1");
}

// route-9.
static void a_token_has_one_winner(void)
{
    trio_expect(A, "SET token v", "OK");
    all_low(true);
    int winners = 0;
    for (int node = A; node < TRIO; node++)
        trio_begin(node, "GETDEL token");
    for (int node = A; node < TRIO; node++)
        winners += trio_ask(node, "%s", "")[0] == 'v';
    trio_check(winners == 1, "one client gets the token");
    trio_check(trio_reached(C, GR_PROBE_COMMAND_OWNERLESS) == 0, "the first owner coordinates");
}

static bool is_in_sync(int node)
{
    struct gr_repair_view view;
    gr_repair_look(trio_node(node), (struct gr_instant){gr_span_ms(trio_ms()).ns}, &view);
    return view.whole == view.partitions;
}

// board-3. The refusal begins at each moment of a round of comparisons.
static void missed_writes_are_reported(void)
{
    for (int i = 0; i < 30; i++) {
        char key[16];
        snprintf(key, sizeof key, "k%d", i);
        trio_mend();
        trio_pass(370 * i);
        trio_check(is_in_sync(C), "the node is in sync before");
        trio_low_space(C, true);
        trio_check(strcmp(trio_ask(A, "SET %s v", key), "OK") == 0, "two nodes accept the write");
        trio_low_space(C, false);
        for (int step = 0; step < 600 && trio_stored(C, key).count == 0; step++) {
            trio_check(!is_in_sync(C), "the node is not in sync while it lacks the write");
            trio_pass(100);
        }
        trio_check(trio_stored(C, key).count == 1, "the node receives the write");
    }
}

static void a_removal_waits_for_stalled_replicas(void)
{
    trio_expect(A, "SET k v", "OK");
    for (int node = B; node < TRIO; node++)
        trio_event(node, (struct gr_event){.type = GR_EVENT_STORE, .status = GR_ERR_STALLED});
    trio_begin(A, "DEL k");
    trio_pass(500);
    trio_event(B, (struct gr_event){.type = GR_EVENT_STORE, .status = GR_OK});
    trio_expect(A, "", "1");
}

// Only A and B own keys. C can keep hints.
static void hints(void)
{
    trio_anew_with(2);
    trio_expect(A, "SET old v", "OK");
    trio_low_space(B, true);
    trio_expect(A, "SET k v", "OK");
    trio_check(gr_node_owed(trio_node(C), B).count == 1, "a fallback node takes the write");
    trio_low_space(C, true);
    trio_expect(A, "SET other v", "-INCOMPLETE");
    trio_low_space(A, true);
    trio_everywhere("SET third v", "-OOM");
    trio_everywhere("HSET third f v", "-OOM");
    trio_expect(C, "DEL old", "1");
    all_low(false);
    trio_mend();
    trio_check(stores(B, "k") && !stores(B, "third"), "the hint is delivered");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"a full node stores only removals, and catches up later", one_is_low, 2, {0}},
        {"additions are refused", additions_are_refused, 2, {0}},
        {"removals work", removals_work, 2, {0}},
        {"TTL updates work", ttl_updates_work, 2, {0}},
        {"a token has one winner", a_token_has_one_winner, 2, {0}},
        {"a removal waits for stalled replicas", a_removal_waits_for_stalled_replicas, 2, {0}},
        {"a node reports the writes that it has missed", missed_writes_are_reported, 2, {0}},
        {"a fallback node takes the writes of a full owner", hints, 2, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
