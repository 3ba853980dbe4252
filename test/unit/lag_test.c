// Tests of the replication lag (core/repair/lag.c), on three nodes. sim/staleness.c has the oracle.
#include <string.h>

#include "test/trio.h"

enum { POLL_MS = 1500, TRANSFER_MS = 5000 };

static struct gr_lag_view lag_of(int node)
{
    return gr_node_lag(trio_node(node), (struct gr_instant){(trio_ms() + 1) * 1000000});
}

static bool is_normal(int node)
{
    struct gr_lag_view view = lag_of(node);
    return view.tracked && view.unknown == 0 && view.lag.ns <= gr_span_ms(POLL_MS).ns &&
           view.awaits == GR_AWAITS_NOBODY;
}

// `k` was changed from "old" more than two seconds ago.
static void expect_nothing_old(int node)
{
    trio_check(strstr(trio_ask(node, "GR.GET k MAXAGE 2000"), "[old]") == NULL, "the bound holds");
}

static void healthy(void)
{
    uint64_t polls = trio_sent(GR_MSG_POLL);
    trio_expect(A, "MSET a 1 b 2 c 3", "OK");
    trio_pass(10000);
    trio_check(is_normal(A) && is_normal(B) && is_normal(C), "the lag is about a second");
    trio_check(trio_sent(GR_MSG_POLL) - polls == 60, "each node polls each peer once a second");
}

static void dead_holder(void)
{
    trio_cut(C);
    trio_pass(10000);
    trio_check(lag_of(A).lag.ns >= gr_span_ms(10000).ns && lag_of(A).awaits == C, "A waits for C");
    trio_heal();
    trio_pass(POLL_MS);
    trio_check(is_normal(A) && is_normal(C), "the lag is normal after the links return");
}

static void single_owner(void)
{
    trio_anew_with(1);
    trio_cut(A);
    trio_pass(10000);
    trio_check(is_normal(A), "the only holder is complete");
    trio_check(lag_of(B).known + lag_of(B).unknown == 0, "a node without partitions has no lag");
}

// lag-2.
static void missed_flush(void)
{
    trio_expect(A, "SET k old", "OK");
    trio_cut(B);
    trio_expect(A, "FLUSHALL", "OK");
    trio_pass(2100);
    trio_drop(GR_MSG_PROBE, true); // or the new link would start a repair at once
    trio_heal();
    trio_pass(POLL_MS);
    trio_check(lag_of(B).lag.ns > gr_span_ms(2000).ns, "equal clocks are not enough");
}

// lag-3. B holds under a ring that A has not seen, and A does not know that.
static void unreported_holder(void)
{
    trio_anew_with(1);
    trio_expect(A, "SET k old", "OK");
    trio_withhold_reports(A);
    trio_ring("AB", "AB");
    trio_pass(TRANSFER_MS);
    trio_ring("A", "A");
    trio_cut(B);
    trio_expect(B, "SET k new", "OK");
    trio_pass(2 * POLL_MS);
    trio_check(lag_of(A).known == 0 && lag_of(A).awaits != GR_AWAITS_NOBODY, "A waits for reports");
    expect_nothing_old(A);
}

// lag-3, get_bounded-3. C has become a holder, and A still uses the old ring.
static void peer_under_another_ring(void)
{
    trio_anew_with(2);
    trio_expect(A, "SET k old", "OK");
    trio_withhold_reports(A);
    trio_ring("ABC", "BC");
    trio_pass(TRANSFER_MS);
    trio_low_space(B, true);
    trio_link(A, C, false);
    trio_expect(C, "SET k new", "OK");
    trio_pass(2 * POLL_MS);
    expect_nothing_old(A);
    trio_low_space(B, false);
}

// transfer-6.
static void source_under_another_ring(void)
{
    trio_anew_with(1);
    trio_expect(A, "SET k old", "OK");
    trio_withhold_reports(A);
    trio_ring("B", "B");
    trio_pass(TRANSFER_MS);
    trio_expect(B, "SET k new", "OK");
    trio_pass(2 * POLL_MS);
    expect_nothing_old(A);
}

static void after_rebalancing(void)
{
    trio_anew_with(2);
    trio_expect(A, "SET k v", "OK");
    trio_ring("CB", "ABC");
    trio_check(lag_of(B).known == 0, "a new ring makes the lag unknown");
    trio_pass(TRANSFER_MS);
    trio_check(is_normal(B) && is_normal(C), "the new owners know their lag");
}

// lag-4.
static void restart(void)
{
    trio_config(B)->lag_interval = gr_span_ms(TRIO_SCRUB_PAGE_MS / 10);
    trio_restart_without(B, NULL);
    trio_pass(TRIO_SCRUB_PAGE_MS / 2);
    trio_check(lag_of(B).known == 0 && lag_of(B).awaits == B,
        "a restarted node's lag is unknown until its first scrub");
    trio_pass(TRANSFER_MS);
    trio_check(is_normal(B), "the lag is known after the first scrub");
}

// lag-5.
static void peer_loses_a_write(void)
{
    trio_cut(A);
    trio_expect(A, "SET k lost", "OK");
    trio_drop(GR_MSG_PROBE, true); // or the new link would start a repair at once
    trio_heal();
    trio_pass(2 * POLL_MS);
    trio_check(lag_of(B).awaits == A, "B waits for the write");
    trio_drop(GR_MSG_PROBE, false);
    trio_restart_without(A, "k");
    trio_mend();
    trio_check(is_normal(B), "B stops waiting for the lost write");
}

// lag-5. Ordinary anti-entropy waits ten seconds.
static void missed_write_is_fetched(void)
{
    (void)trio_ask(B, "GR.GET other MAXAGE 5000");
    trio_cut(B);
    trio_expect(A, "SET k v", "OK");
    trio_drop(GR_MSG_PROBE, true); // or the new link would start a repair at once
    trio_heal();
    trio_pass(4500);
    trio_check(trio_stored(B, "k").count == 1 && is_normal(B), "B has caught up");
}

// holder-8. B misses a ring, and then loses the partition before any exchange.
static void former_holder_without_its_flag(void)
{
    trio_anew_with(2);
    trio_expect(A, "SET k old", "OK");
    trio_drop(GR_MSG_BEGIN, true);
    trio_cut(B);
    trio_expect(B, "SET k new", "OK");
    trio_ring("A", "AC");
    trio_heal();
    trio_ring("AB", "ABC");
    trio_ring("A", "ABC");
    trio_pass(2 * POLL_MS);
    expect_nothing_old(A);
    trio_drop(GR_MSG_BEGIN, false);
    trio_mend();
    trio_expect(A, "GET k", "new");
    trio_check(is_normal(A), "the lag is known after the handover");
}

int main(void)
{
    static const struct trio_story story[] = {
        {"a healthy cluster lags by about a second", healthy, 2, {0}},
        {"an unreachable holder increases the lag", dead_holder, 2, {GR_CANARY_LAG_QUORUM}},
        {"a single holder is always complete", single_owner, 1, {0}},
        {"a missed flush counts as lag", missed_flush, 2, {0}},
        {"the lag is unknown until all holders report", unreported_holder, 1, {0}},
        {"a peer under another ring causes no stale read", peer_under_another_ring, 1, {0}},
        {"a source under another ring serves no stale read", source_under_another_ring, 1, {0}},
        {"the lag is known again after rebalancing", after_rebalancing, 2, {0}},
        {"the lag is known again after a restart", restart, 2, {0}},
        {"the lag recovers when a peer loses a write", peer_loses_a_write, 1, {0}},
        {"a missed write is fetched", missed_write_is_fetched, 2, {0}},
        {"a former holder without its flag causes no stale read", former_holder_without_its_flag, 1,
            {0}},
    };
    return trio_tell(story, GR_COUNT(story));
}
