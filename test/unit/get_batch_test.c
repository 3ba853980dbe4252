// Tests of batched reads (core/request/get_batch.c), on three nodes.
#include <string.h>

#include "test/trio.h"

static void one_message_for_many_keys(void)
{
    trio_expect(A, "MSET a 1 b 2 c 3", "OK");
    trio_expect(A, "HSET h f 1 g 2", "2");
    trio_expect(A, "INCRBY n 7", "7");
    trio_mend();
    uint64_t reads = trio_sent(GR_MSG_READ), matches = trio_sent(GR_MSG_MATCH);
    trio_expect(A, "MGET a b none c n h", "[1 2 nil 3 7 nil]");
    trio_check(trio_sent(GR_MSG_MATCH) == matches + 1, "the keys share one message");
    trio_expect(B, "HGETALL h", "[f 1 g 2]");
    trio_expect(B, "HMGET h g none", "[2 nil]");
    trio_expect(C, "HLEN h", "2");
    trio_check(trio_sent(GR_MSG_READ) == reads, "no key is read on its own");
}

static void more_keys_than_a_batch_holds(void)
{
    char command[512] = "EXISTS";
    trio_expect(A, "SET k v", "OK");
    trio_pass(1); // A later change would repeat the command.
    for (size_t i = 0; i < 2 * GR_MATCH_KEYS_MAX + 1; i++)
        memcpy(command + strlen("EXISTS") + 2 * i, " k", sizeof " k");
    trio_expect(B, command, "129");
    trio_check(trio_reached(B, GR_PROBE_GET_BATCHED) == 129, "all reads are batched");
}

// get_batch-1, get_batch-2. A misses one write of each kind.
static void stale_replica(void)
{
    trio_skip_terms();
    trio_config(A)->lag_interval.ns = 0; // A does not notice that it has missed writes (missed-1)
    trio_restart(A);
    trio_mend();
    trio_expect(A, "MSET same 1 changed 1 deleted 1 touched 1", "OK");
    trio_expect(A, "HSET h f 1 g 2", "2");
    trio_expect(B, "INCR n", "1");
    trio_cut(A);
    trio_expect(B, "MSET changed 2 added 2", "OK");
    trio_expect(B, "DEL deleted", "1");
    trio_expect(B, "PEXPIRE touched 1", "1");
    trio_expect(B, "HDEL h g", "1");
    trio_expect(B, "INCR n", "2");
    trio_heal();
    uint64_t reads = trio_sent(GR_MSG_READ);
    trio_expect(A, "MGET same deleted touched n", "[1 nil nil 2]");
    trio_expect(A, "HGETALL h", "[f 1]");
    trio_check(trio_sent(GR_MSG_READ) == reads, "a mismatch costs no further question");
    trio_expect(A, "MGET changed added", "[2 2]");
}

// get_batch-3.
static void late_peer(void)
{
    trio_expect(A, "MSET a 1 b 2", "OK");
    trio_pass(TRIO_DELAY_MS); // A later change would repeat the command.
    trio_delay(B, true);
    int64_t began = trio_ms();
    trio_expect(A, "MGET a b", "[1 2]");
    trio_check(trio_reached(A, GR_PROBE_GET_BATCH_LATE) == 1, "the batch went to the slow peer");
    trio_check(trio_ms() - began < TRIO_DELAY_MS, "the other owner answers first");
    trio_delay(C, true);
    began = trio_ms();
    trio_expect(A, "MGET a b", "[1 2]");
    trio_check(trio_ms() - began <= TRIO_DELAY_MS + 2, "the late reply counts");
}

static void link_is_lost(void)
{
    trio_expect(A, "SET k v", "OK");
    trio_delay(B, true);
    trio_begin(A, "GET k");
    trio_pass(1);
    trio_link(A, B, false);
    int64_t began = trio_ms();
    trio_expect(A, "", "v");
    trio_check(trio_ms() - began <= 1, "the read does not wait for the hedge delay");
}

// get_batch-1.
static void written_while_the_batch_is_out(void)
{
    trio_expect(A, "SET k old", "OK");
    trio_delay(B, true);
    trio_delay(C, true);
    trio_begin(A, "GET k");
    trio_pass(1);
    trio_expect(C, "SET k new", "OK");
    trio_expect(A, "", "new");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"many keys share one message", one_message_for_many_keys, 2, {0}},
        {"keys beyond one batch are still batched", more_keys_than_a_batch_holds, 2, {0}},
        {"a stale replica returns no old value", stale_replica, 2, {GR_CANARY_BATCH_BLIND}},
        {"a batch to a slow peer is hedged", late_peer, 2, {0}},
        {"a read goes to another owner when its link is lost", link_is_lost, 2, {0}},
        {"a read sees a write made while its batch is in flight", written_while_the_batch_is_out, 2,
            {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
