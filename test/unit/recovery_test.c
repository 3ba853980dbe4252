// Background work on three simulated nodes: it starts at once, stays within its limits, and no class
// of it starves.
#include <stdio.h>

#include "core/inside.h"
#include "test/trio.h"

enum { PARTITIONS = 4, SLOW_SLICES = 16, STEP_MS = 50, WAIT_MS_MAX = 120000 };

static struct gr_node_stats stats(int node)
{
    return gr_node_stats(trio_node(node));
}

static int64_t keys_of(int node)
{
    int64_t keys = 0;
    for (uint32_t p = 0; p < trio_config(node)->ring->partitions; p++)
        keys += gr_node_count(trio_node(node), p);
    return keys;
}

// `ttl_s` may be NULL.
static void fill(const char *prefix, int count, size_t bytes, const char *ttl_s)
{
    static const uint8_t value[16 << 10];
    for (int i = 0; i < count; i++) {
        char key[32];
        gr_assert(snprintf(key, sizeof key, "%s%d", prefix, i) > 0 && bytes <= sizeof value);
        const struct gr_bytes word[] = {gr_bytes_text("SET"), gr_bytes_text(key),
            gr_bytes(value, bytes), gr_bytes_text("EX"), gr_bytes_text(ttl_s == NULL ? "" : ttl_s)};
        trio_check(trio_ask_raw(A, word, ttl_s == NULL ? 3 : 5).data[0] == '+', "a key is written");
    }
}

static void slow_down(int node, uint32_t slices)
{
    trio_config(node)->background.slice_rate_min = slices;
    trio_config(node)->background.slice_rate_max = slices;
    trio_restart(node);
    trio_pass(10000);
}

static bool is_complete(int node)
{
    return gr_node_transfers(trio_node(node)).wanted == 0 &&
           gr_sum_equal(trio_sum(node), trio_sum(A));
}

struct recovery {
    int64_t ms;
    uint32_t exchanges; // the most that `busy` had open
    size_t bytes;       // the most memory that they took
};

// Waits until `node` has what A has.
static struct recovery recover(int node, int busy)
{
    struct recovery seen = {0};
    for (; !is_complete(node) && seen.ms < WAIT_MS_MAX; seen.ms += STEP_MS) {
        seen.exchanges = GR_MAX(seen.exchanges, stats(busy).exchanges_open);
        seen.bytes = GR_MAX(seen.bytes, stats(busy).exchange_bytes);
        trio_pass(STEP_MS);
    }
    trio_check(is_complete(node), "the replica catches up");
    return seen;
}

// ---- no class starves (throttle-7) -----------------------------------------------------------

// For 15 s, `busy` takes most of the node's allowance, and each of the other classes gets some.
static void check_shares(int node, enum gr_work busy, unsigned others)
{
    trio_pass(3000); // what was saved up is spent
    struct gr_node_stats before = stats(node);
    trio_pass(15000);
    struct gr_node_stats after = stats(node);
    for (int work = 0; work < GR_WORK_CLASSES; work++) {
        uint64_t slices = after.work_slices[work] - before.work_slices[work];
        trio_check(!(others >> work & 1) || slices >= 4, "each class makes progress");
        trio_check(work != (int)busy || slices >= 15 * SLOW_SLICES / 4, "the busy class is busy");
    }
    trio_check(!is_complete(C), "C is still being repaired");
}

static void cleanup_beside_repair(void)
{
    trio_config(B)->expire_rest = gr_span_ms(3600000); // only A expires keys
    trio_restart(B);
    trio_config(A)->scrub_interval = gr_span_ms(1000);
    fill("short:", 600, 1, "1");
    trio_expect(A, "SELECT 1", "OK");
    fill("flushed:", 600, 1, NULL);
    trio_cut(C);
    trio_expect(A, "SELECT 0", "OK");
    fill("missed:", 600, 8 << 10, NULL);
    trio_pass(80000);
    trio_drop(GR_MSG_PROBE, true); // only A repairs
    trio_config(A)->background.slice_rate_min = SLOW_SLICES;
    trio_config(A)->background.slice_rate_max = SLOW_SLICES;
    trio_restart(A);
    trio_repair(A);
    trio_expect(B, "SELECT 1", "OK");
    trio_expect(B, "FLUSHDB", "OK");
    check_shares(
        A, GR_WORK_REPAIR, 1U << GR_WORK_EXPIRY | 1U << GR_WORK_RECLAIM | 1U << GR_WORK_SCRUB);
}

// The small partitions are repaired first, and leave contexts behind.
static void stripping_beside_repair(void)
{
    slow_down(C, SLOW_SLICES);
    trio_cut(C);
    fill("{a}", 300, 16 << 10, NULL);
    fill("{b}", 60, 1, NULL);
    trio_heal();
    check_shares(C, GR_WORK_REPAIR, 1U << GR_WORK_STRIP);
}

static void hints_beside_transfer(void)
{
    trio_anew_with(2);
    slow_down(C, SLOW_SLICES);
    fill("old:", 600, 8 << 10, NULL);
    trio_cut(B);
    fill("hinted:", 300, 8 << 10, NULL);
    trio_heal();
    trio_ring("ABC", "ABC");
    check_shares(C, GR_WORK_REPAIR, 1U << GR_WORK_HINTS);
}

static void backup_beside_rebalancing(void)
{
    trio_anew_with(2);
    slow_down(B, 8 * SLOW_SLICES);
    fill("old:", 800, 16 << 10, NULL);
    trio_ring("AC", "ABC");
    const struct gr_bytes word[] = {
        gr_bytes_text("GR.DUMP"), gr_bytes_text("PAGE"), gr_bytes_text("0")};
    for (int page = 0; page < 10; page++)
        trio_check(trio_ask_raw(A, word, GR_COUNT(word)).data[0] == '*', "a page is dumped");
    trio_check(stats(B).work_slices[GR_WORK_BACKUP] >= 80, "the source serves the backup");
    trio_check(stats(B).work_slices[GR_WORK_REBALANCE] >= 80, "the source serves the transfer");
    trio_check(gr_node_transfers(trio_node(C)).wanted == PARTITIONS, "the transfer has not ended");
}

// throttle-9. The 25 MiB are 3,200 slices.
static void rebalancing_starts_slowly(void)
{
    trio_anew_with(2);
    fill("old:", 1600, 16 << 10, NULL);
    trio_ring("AC", "ABC");
    trio_pass(750);
    trio_check(stats(B).work_slices[GR_WORK_REBALANCE] <= 1050, "the source keeps to the limit");
    trio_check(recover(C, C).ms <= 3000, "the transfer ends soon");
}

// hint-10.
static void hints_start_slowly(void)
{
    trio_anew_with(2);
    trio_config(C)->index_page_rows = 512;
    slow_down(C, SLOW_SLICES);
    trio_cut(B);
    fill("k", 900, 1, NULL);
    trio_pass(3000);
    // In a larger cluster, the writes of its own partitions would have earned this.
    gr_throttle_credit(
        &((struct gr_node *)trio_node(C))->throttle, GR_WORK_HINTS, UINT64_C(900) * GR_RECORD_COST);
    trio_drop(GR_MSG_PROBE, true);
    trio_heal();
    trio_pass(1000);
    trio_check(keys_of(B) > 0 && keys_of(B) < 400, "the hints keep to the rate");
    trio_drop(GR_MSG_PROBE, false);
    (void)recover(B, B);
}

// throttle-8. The node's own allowance covers a tenth of this load.
static void expiry_keeps_pace(void)
{
    enum { PER_S = 40 };
    slow_down(A, 1);
    for (int s = 0; s < 200; s++) {
        char prefix[16];
        gr_assert(snprintf(prefix, sizeof prefix, "%d:", s) > 0);
        fill(prefix, PER_S, 1, "1");
        trio_pass(1000 - PER_S);
    }
    trio_check(stats(A).expired > UINT64_C(80) * PER_S, "the first owner keeps pace");
}

// expire_scan-6. Each of the two owners needs over four minutes for its half of the keys.
static void expiry_backlog_is_divided(void)
{
    enum { KEYS = 4000 };
    trio_anew_with(2);
    fill("k", KEYS, 1, "120");
    slow_down(A, 1);
    slow_down(B, 1);
    trio_ring("AB BA", "ABC");
    for (int s = 0; s < 1200 && keys_of(A) + keys_of(B) > 0; s++)
        trio_pass(1000);
    trio_check(keys_of(A) + keys_of(B) == 0, "the keys are removed");
    uint64_t slices = stats(A).work_slices[GR_WORK_EXPIRY] + stats(B).work_slices[GR_WORK_EXPIRY];
    trio_check(slices * GR_SLICE_RECORDS < KEYS * 5 / 4, "few keys are handled by both owners");
}

// expire_scan-7. Only A expires keys. It receives the key long after its TTL.
static void expiry_skips_finished_minutes(void)
{
    for (int node = B; node < TRIO; node++) {
        trio_config(node)->expire_rest = gr_span_ms(3600000);
        trio_restart(node);
    }
    trio_cut(A);
    trio_expect(B, "SET late v EX 1", "OK");
    trio_pass(300000);
    trio_check(trio_node(A)->expiry_from.ms > trio_node(A)->wall.ms - 60000,
        "a pass starts in the last minute");
    trio_heal();
    trio_pass(60000);
    trio_check(stats(A).expired == 1 && keys_of(B) == 0, "a row of an earlier minute is found");
}

// expire_scan-6, expire_scan-7. Whichever owner is the only one that expires keys, it removes all of them,
// after any sequence of writes, network partitions and restarts.
static void any_owner_expires_all(void)
{
    enum { SEEDS = 12, STEPS = 4 };
    for (int seed = 0; seed < SEEDS; seed++) {
        struct gr_random random;
        int owner = seed % TRIO, writer = (seed + 1) % TRIO;
        gr_random_init(&random, (uint64_t)seed);
        trio_anew_with(TRIO);
        struct gr_span rest = trio_config(owner)->expire_rest;
        for (int node = A; node < TRIO; node++) {
            trio_config(node)->expire_rest = node == owner ? rest : gr_span_ms(36000000);
            trio_restart(node);
        }
        for (int step = 0; step < STEPS; step++) {
            if (gr_random_chance(&random, 100))
                trio_restart(owner);
            if (gr_random_chance(&random, 600))
                trio_cut(owner);
            else
                trio_heal();
            int key = (int)gr_random_below(&random, STEPS);
            int ttl_s = 1 + (int)gr_random_below(&random, 90);
            trio_check(
                trio_ask(writer, "SET k%d v EX %d", key, ttl_s)[0] == 'O', "a key is written");
            trio_pass((int64_t)gr_random_below(&random, 300000));
        }
        trio_heal();
        trio_pass(360000);
        trio_check(keys_of(A) + keys_of(B) + keys_of(C) == 0, "all keys are removed");
        for (int node = A; node < TRIO; node++)
            trio_config(node)->expire_rest = rest;
    }
}

// expire_scan-7. Only C expires keys. It receives them in a transfer.
static void copied_keys_expire(void)
{
    trio_anew_with(2);
    for (int node = A; node <= B; node++) {
        trio_config(node)->expire_rest = gr_span_ms(3600000);
        trio_restart(node);
    }
    fill("k", 400, 1, "1");
    trio_pass(300000);
    trio_ring("CB", "ABC");
    trio_pass(60000);
    trio_check(trio_reached(C, GR_PROBE_EXCHANGE_COPIED) > 0, "the keys are copied");
    trio_check(stats(C).expired == 400, "the new owner removes them");
}

// expire_scan-5.
static void expiry_ignores_other_members(void)
{
    trio_anew_with(2);
    fill("k", 40, 1, "1");
    trio_cut(C);
    trio_pass(300000);
    trio_check(keys_of(A) + keys_of(B) == 0, "the keys are removed");
}

// expire_scan-5.
static void waiting_rows_are_skipped(void)
{
    enum { KEYS = 2000 };
    trio_config(A)->index_page_rows = 16;
    trio_restart(A);
    fill("k", KEYS, 1, "10");
    trio_cut(C);
    trio_pass(300000);
    uint64_t before = stats(A).work_slices[GR_WORK_EXPIRY];
    trio_pass(60000);
    trio_check(keys_of(A) == KEYS, "the keys wait for the owner");
    trio_check(stats(A).work_slices[GR_WORK_EXPIRY] - before < KEYS * GR_SCAN_COST / GR_SLICE_BYTES,
        "six passes cost less than reading the rows once");
    trio_mend();
    trio_check(keys_of(A) == 0, "expired keys are removed when the owner returns");
}

// ---- exchanges -------------------------------------------------------------------------------

// compare-4.
static void return_is_noticed(void)
{
    trio_cut(C);
    fill("k", 40, 1, NULL);
    trio_heal();
    fill("new", 40, 1, NULL);
    trio_check(recover(C, A).ms <= 1000, "repair does not wait for the grace period");
    trio_check(trio_sent(GR_MSG_OFFER) == 40, "only the missed keys are offered"); // exchange-10
    trio_pass(2000);
    uint64_t probes = trio_sent(GR_MSG_PROBE);
    trio_pass(60000);
    trio_check(trio_sent(GR_MSG_PROBE) - probes <= 72, "the rounds are regular again");
}

// compare-4.
static void failing_repair_backs_off(void)
{
    trio_low_space(C, true);
    fill("k", 40, 1, NULL);
    trio_pass(60000);
    uint64_t begins = trio_sent(GR_MSG_BEGIN);
    trio_pass(60000);
    trio_check(
        trio_sent(GR_MSG_BEGIN) - begins <= 56, "a failing repair is tried once per interval");
    trio_low_space(C, false);
    (void)recover(C, A);
}

// C has the hints for B, and takes some seconds to deliver them.
static void begin_hint_delivery(void)
{
    trio_anew_with(2);
    trio_config(C)->index_page_rows = 128;
    slow_down(C, SLOW_SLICES);
    trio_cut(B);
    fill("k", 300, 1, NULL);
    trio_pass(3000);
    trio_link(B, C, true);
    trio_pass(300);
}

// scrub-6. Each partition is one page.
static void scrub_yields_to_hints(void)
{
    begin_hint_delivery();
    uint64_t passes = stats(B).passes;
    trio_event(
        B, (struct gr_event){.type = GR_EVENT_REPAIR, .repair = {GR_REPAIR_SCRUB, GR_REPAIR_ALL}});
    trio_pass(30);
    trio_check(stats(B).passes - passes == 2, "the scrub pauses between pages");
    trio_pass(50);
    trio_check(stats(B).passes - passes == PARTITIONS, "the scrub does not wait for all hints");
}

// compare-6.
static void hints_go_first(void)
{
    begin_hint_delivery();
    uint64_t probes = trio_sent(GR_MSG_PROBE);
    trio_drop(GR_MSG_PROBED, true);
    trio_heal();
    trio_pass(1000);
    trio_check(keys_of(B) > 0 && keys_of(B) < 300, "the hints are being delivered");
    trio_check(trio_sent(GR_MSG_PROBE) - probes == 1, "only the node without hints compares");
    trio_drop(GR_MSG_PROBED, false);
    (void)recover(B, B);
}

// lag-5.
static void hints_go_before_fetches(void)
{
    trio_anew_with(2);
    (void)trio_ask(B, "GR.GET other MAXAGE 5000");
    trio_config(C)->index_page_rows = 128;
    slow_down(C, SLOW_SLICES);
    trio_cut(B);
    fill("k", 900, 1, NULL);
    trio_pass(3000);
    trio_drop(GR_MSG_PROBE, true);
    uint64_t begins = trio_sent(GR_MSG_BEGIN);
    trio_heal();
    trio_pass(4500);
    trio_check(trio_sent(GR_MSG_BEGIN) == begins, "no exchange fetches what the hints bring");
    trio_check(keys_of(B) > 0 && keys_of(B) < 900, "the hints are being delivered");
    trio_drop(GR_MSG_PROBE, false);
    (void)recover(B, B);
}

// compare-6. These writes carry the timestamps of older values.
static void updates_are_no_hints(void)
{
    enum { KEYS = 8 };
    static const char *const command[][2] = {{"SET s%d v", "EXPIRE s%d 1000"},
        {"INCR i%d", "INCR i%d"}, {"INCR d%d", "DEL d%d"}, {"HINCRBY h%d f 1", "HDEL h%d f"}};
    for (size_t kind = 0; kind < GR_COUNT(command); kind++) {
        for (int i = 0; i < KEYS; i++)
            trio_check(trio_ask(A, command[kind][0], i)[0] != '-', "a key is written");
        trio_cut(C);
        trio_pass(5000);
        trio_link(A, B, false);
        trio_link(A, B, true);
        uint64_t probes = trio_sent(GR_MSG_PROBE);
        trio_drop(GR_MSG_PROBED, true);
        for (int i = 0; i < KEYS; i++, trio_pass(STEP_MS))
            trio_check(trio_ask(A, command[kind][1], i)[0] != '-', "the key is updated");
        trio_check(trio_sent(GR_MSG_PROBE) - probes == 2, "both nodes compare at once");
        trio_drop(GR_MSG_PROBED, false);
    }
}

// scrub-4. The key is in the last partition, and the first one takes several pages.
static void behind_is_scrubbed_first(void)
{
    fill("{b}", 2000, 1, NULL);
    trio_cut(C);
    fill("{a}", 1, 1, NULL);
    trio_restart_without(C, NULL);
    while (gr_node_tree(trio_node(C), PARTITIONS - 1) == NULL)
        trio_pass(STEP_MS);
    trio_check(stats(C).unread == 2, "the partitions that are in sync wait");
}

// C replaces B across a slow link.
static void begin_transfer(int keys, size_t bytes)
{
    fill("k", keys, bytes, NULL);
    trio_restart(C);
    trio_pass(3000); // The nodes become idle, so only the flow control limits the transfer.
    trio_delay(B, true);
    trio_ring("AC", "ABC");
}

// flow-1, flow-3.
static void exchanges_overlap(void)
{
    trio_anew_with(2);
    begin_transfer(400, 16 << 10);
    uint64_t pages = trio_sent(GR_MSG_RANGE);
    trio_pass(2 * TRIO_DELAY_MS + STEP_MS);
    trio_check(trio_sent(GR_MSG_RANGE) - pages == 1, "the window starts with one page");
    struct recovery seen = recover(C, C);
    trio_check(seen.exchanges == PARTITIONS, "all partitions are in flight");
    trio_check(seen.ms <= INT64_C(14) * TRIO_DELAY_MS, "26 pages take far fewer round trips");
}

// flow-5.
static void small_copies_cost_a_record(void)
{
    enum { KEYS = 2000 };
    trio_anew_with(2);
    begin_transfer(KEYS, 1);
    (void)recover(C, C);
    trio_check(
        stats(C).work_slices[GR_WORK_REBALANCE] >= KEYS / GR_SLICE_RECORDS, "each copy is charged");
}

// flow-2. A partition has 1.6 MiB, and the budget is 1 MiB.
static void memory_is_shared(void)
{
    trio_anew_with(2);
    trio_config(C)->memory_max = 4 << 20;
    begin_transfer(400, 16 << 10);
    trio_check(recover(C, C).bytes < 4 << 20, "only the oldest exchange exceeds the budget");
}

// flow-4.
static void last_copy_is_critical(void)
{
    trio_anew_with(2);
    fill("k", 100, 1000, NULL);
    trio_cut(B);
    trio_ring("ABC", "ABC");
    trio_pass(1000);
    trio_check(keys_of(C) == 100 && stats(A).work_slices[GR_WORK_CRITICAL] >= 12 &&
                   stats(C).work_slices[GR_WORK_CRITICAL] >= 12,
        "both nodes treat the transfer as critical");
}

static void bandwidth_is_limited(void)
{
    trio_anew_with(2);
    trio_config(B)->background.bandwidth = 64 << 10;
    trio_restart(B);
    trio_config(C)->background.bandwidth = 64 << 10;
    begin_transfer(200, 16 << 10);
    int64_t ms = recover(C, C).ms;
    trio_check(ms > 40000 && ms < 60000, "3,200 KiB take about 50 s");
}

// The exchanges that C has begun for a partition that it did not hold, and that have not succeeded. B keeps its
// replica until the voters change, and may be too busy for later comparisons.
static uint64_t open_transfer[PARTITIONS];
static int begun, ended; // transfers

static bool note_transfer(int from, int to, const struct gr_message *message, size_t /*bytes*/)
{
    if (from == C && message->type == GR_MSG_BEGIN &&
        !gr_node_held(trio_node(C), message->begin.partition)) {
        open_transfer[message->begin.partition] = message->id;
        begun++;
    }
    bool succeeds = to == C && message->type == GR_MSG_JOINED && message->status == GR_OK;
    for (int partition = 0; succeeds && partition < PARTITIONS; partition++)
        ended += open_transfer[partition] == message->id;
    return false;
}

// exchange-9. Neither the copies nor the keys of a partition fit.
static void transfer_large_partitions(int deletes)
{
    trio_anew_with(2);
    trio_skip_claims(A);
    trio_config(C)->index_page_rows = 512;
    trio_config(C)->exchange_bytes = 384 << 10;
    begun = ended = 0;
    trio_watch(note_transfer);
    begin_transfer(8000, 200);
    for (int i = 0; i < deletes; i++) {
        trio_check(trio_ask(A, "DEL k%d", i)[0] == '1', "a key is deleted");
        trio_pass(10);
    }
    for (int ms = 0; ms < 30000 && gr_node_transfers(trio_node(C)).wanted > 0; ms += STEP_MS)
        trio_pass(STEP_MS);
    trio_check(gr_node_transfers(trio_node(C)).wanted == 0 && keys_of(C) == 8000 - deletes,
        "all keys arrive");
    trio_check(trio_reached(C, GR_PROBE_EXCHANGE_COPIED) >= PARTITIONS, "the copies are kept");
    trio_check(stats(C).keys_offered < 8000, "no key is offered twice");
    trio_check(begun >= PARTITIONS && ended == begun, "no exchange of a transfer fails");
}

static void large_partitions_complete(void)
{
    transfer_large_partitions(0);
}

static void deletes_overtake_copies(void)
{
    transfer_large_partitions(100);
}

// exchange-11.
static void update_during_join(void)
{
    trio_anew_with(2);
    fill("{a}", 100, 1, NULL);
    begin_transfer(0, 0);
    uint64_t joins = trio_sent(GR_MSG_JOIN);
    for (int ms = 0; ms < WAIT_MS_MAX && trio_sent(GR_MSG_JOIN) == joins; ms++)
        trio_pass(1);
    trio_props("default", "w", "1"); // R + W <= N, so no read delays the SET (put_dot-2)
    trio_add_prop("default", "r", "1");
    trio_expect(A, "SET {a}0 new", "OK");
    (void)recover(C, C);
    trio_check(stats(C).exchanges_failed == 0, "the partition is transferred once");
}

// copy-2. Replication delivers most keys before the transfer begins.
static void known_values_stay(void)
{
    trio_anew_with(2);
    fill("{a}old", 100, 1, NULL);
    trio_drop(GR_MSG_BEGIN, true);
    trio_ring("AC", "ABC");
    fill("{a}new", 400, 8 << 10, NULL);
    trio_drop(GR_MSG_BEGIN, false);
    (void)recover(C, C);
    trio_check(
        stats(C).work_slices[GR_WORK_REBALANCE] < 100, "the large values are not sent again");
}

// The source notices that its rows differ from its Merkle tree, and repairs itself from the other owner.
static void transfer_finds_a_lost_record(void)
{
    enum { KEYS = 40 };
    trio_anew_with(2);
    fill("{a}k", KEYS, 1, NULL);
    trio_lose(A, "{a}k1");
    trio_lose(B, "{a}k2");
    trio_ring("ABC", "ABC");
    trio_mend();
    trio_check(trio_stored(C, "{a}k1").count == 1 && trio_stored(C, "{a}k2").count == 1,
        "the new owner has the records that either source has lost");
}

// transfer-7. Each partition has two sources.
static void begun_goes_first(void)
{
    enum { KEYS = 400 };
    trio_anew_with_partitions(64, 2); // more than can be exchanged at once
    fill("k", KEYS, 4 << 10, NULL);
    slow_down(C, SLOW_SLICES);
    trio_ring("ABC", "ABC");
    uint32_t partitions = gr_node_transfers(trio_node(C)).wanted;
    for (int ms = 0; ms < WAIT_MS_MAX && keys_of(C) < KEYS * 2 / 3; ms += STEP_MS)
        trio_pass(STEP_MS);
    trio_check(gr_node_transfers(trio_node(C)).wanted <= partitions * 3 / 4,
        "partitions vote before all others have been copied");
}

// Waits for the next page of hints, and returns its size.
static uint64_t next_page(void)
{
    uint64_t before = trio_sent(GR_MSG_DELTA);
    for (int ms = 0; ms < WAIT_MS_MAX && trio_sent(GR_MSG_DELTA) == before; ms++)
        trio_pass(1);
    return trio_sent(GR_MSG_DELTA) - before;
}

// hint-10. C has the hints for B.
static void hint_pages_adapt(void)
{
    trio_anew_with(2);
    trio_cut(B);
    fill("k", 900, 1, NULL);
    trio_pass(3000);
    trio_delay(B, true);
    trio_link(B, C, true);
    for (uint64_t hints = 32; hints <= 72; hints += 8)
        trio_check(next_page() == hints, "pages grow while the round trip is constant");
    trio_delay(C, true);
    trio_check(next_page() == 36, "pages shrink when the answers take longer");
    trio_delay(C, false);
    struct gr_node *sender = (struct gr_node *)trio_node(C);
    for (int page = 0; page < 4; page++) {
        for (int ms = 0; ms < TRIO_DELAY_MS / 2; ms++) { // throttle-13
            gr_throttle_sample(&sender->throttle, sender->now, gr_span_ms(50));
            trio_pass(1);
        }
        trio_check(next_page() == 32, "pages stay small while requests are delayed");
    }
}

// flow-5. A page takes the allowance of two seconds.
static void pages_are_spaced(void)
{
    trio_anew_with(2);
    slow_down(C, SLOW_SLICES);
    begin_transfer(400, 16 << 10);
    trio_pass(3000);
    uint64_t first = trio_sent(GR_MSG_RANGE);
    for (int second = 0; second < 12; second++) {
        uint64_t pages = trio_sent(GR_MSG_RANGE);
        trio_pass(1000);
        trio_check(trio_sent(GR_MSG_RANGE) - pages <= 1, "pages are requested one by one");
    }
    trio_check(trio_sent(GR_MSG_RANGE) - first >= 5, "no page is charged twice");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"expiry, purge and scrub progress during repair", cleanup_beside_repair, 2, {0}},
        {"leftover contexts are removed during repair", stripping_beside_repair, 2, {0}},
        {"a partition that has begun is finished first", begun_goes_first, 2, {0}},
        {"hints are delivered during a transfer", hints_beside_transfer, 2, {0}},
        {"a backup progresses during rebalancing", backup_beside_rebalancing, 2, {0}},
        {"rebalancing starts slowly", rebalancing_starts_slowly, 2, {0}},
        {"hints start slowly", hints_start_slowly, 2, {0}},
        {"expiry keeps pace with writes", expiry_keeps_pace, 2, {0}},
        {"the owners divide an expiry backlog", expiry_backlog_is_divided, 2, {0}},
        {"expiry skips finished minutes", expiry_skips_finished_minutes, 2, {0}},
        {"any owner expires all keys", any_owner_expires_all, 2, {0}},
        {"copied keys expire", copied_keys_expire, 2, {0}},
        {"expiry ignores other members", expiry_ignores_other_members, 2, {0}},
        {"rows that wait are skipped", waiting_rows_are_skipped, 2, {0}},
        {"a node that returns is repaired at once", return_is_noticed, 2, {0}},
        {"pages of hints follow the delay", hint_pages_adapt, 2, {0}},
        {"pages of copies are evenly spaced", pages_are_spaced, 2, {0}},
        {"a scrub yields to hints", scrub_yields_to_hints, 2, {0}},
        {"hints go before fetches", hints_go_before_fetches, 2, {0}},
        {"hints go before comparisons", hints_go_first, 2, {0}},
        {"updates of old keys are no hints", updates_are_no_hints, 2, {0}},
        {"a repair that fails backs off", failing_repair_backs_off, 2, {0}},
        {"a partition that is behind is scrubbed first", behind_is_scrubbed_first, 2, {0}},
        {"exchanges overlap", exchanges_overlap, 2, {0}},
        {"small copies cost a record", small_copies_cost_a_record, 2, {0}},
        {"exchanges share their memory", memory_is_shared, 2, {0}},
        {"the last copy is critical", last_copy_is_critical, 2, {0}},
        {"the bandwidth is limited", bandwidth_is_limited, 2, {0}},
        {"large partitions are transferred", large_partitions_complete, 2, {0}},
        {"deletes overtake the copies of large partitions", deletes_overtake_copies, 2, {0}},
        {"an update during the join keeps the copies", update_during_join, 2, {0}},
        {"a transfer finds a lost record", transfer_finds_a_lost_record, 2, {0}},
        {"a transfer leaves out known values", known_values_stay, 2, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
