// Tests of the handover of coordination (core/command/claim.c), and of the copies that a write waits for
// (core/request/put_spread.c).
#include <stdlib.h>

#include "test/trio.h"

static void begin_block(int node, const char *first, const char *second)
{
    trio_expect(node, "MULTI", "OK");
    trio_expect(node, first, "QUEUED");
    trio_expect(node, second, "QUEUED");
}

static void expect_one_winner(void)
{
    trio_begin(A, "SETNX k a");
    trio_begin(B, "SETNX k b");
    long winners = strtol(trio_ask(A, "%s", ""), NULL, 10);
    winners += strtol(trio_ask(B, "%s", ""), NULL, 10);
    trio_check(winners == 1, "one client wins");
}

static void rings_differ(void)
{
    trio_ring("BCA", "B");
    expect_one_winner();
}

// claim-1, claim-2.
static void rings_differ_under_claims(void)
{
    trio_skip_terms();
    trio_ring("BCA", "B");
    trio_delay(A, true);
    trio_delay(B, true);
    expect_one_winner();
}

// claim-3.
static void the_steady_state_needs_no_claim(void)
{
    trio_skip_terms();
    trio_expect(B, "APPEND k a", "1");
    uint64_t claims = trio_sent(GR_MSG_BID);
    trio_everywhere("PERSIST k", "0");
    trio_expect(C, "APPEND {k}other a", "1");
    trio_check(claims == 2 && trio_sent(GR_MSG_BID) == claims, "the partition is claimed once");
}

// claim-6. C cannot coordinate, so it grants the claims of both.
static void a_rival_returns(void)
{
    trio_skip_terms();
    trio_ring("BCA", "B");
    trio_event(C, (struct gr_event){.type = GR_EVENT_SERVICE, .service = GR_SERVICE_STARTING});
    trio_link(A, B, false);
    trio_expect(A, "DEL k", "0");
    trio_expect(B, "DEL k", "0");
    trio_heal();
    uint64_t claims = trio_sent(GR_MSG_BID);
    expect_one_winner();
    trio_check(trio_sent(GR_MSG_BID) > claims, "the key is claimed again");
}

// claim-5. The acknowledgments of A's first write are lost.
static void a_waiting_reply_refuses_no_claim(void)
{
    trio_skip_terms();
    trio_expect(A, "APPEND k a", "1");
    trio_drop(GR_MSG_ACK, true);
    trio_begin(A, "APPEND k b");
    trio_pass(1500);
    trio_drop(GR_MSG_ACK, false);
    trio_begin(C, "APPEND k c");
    trio_pass(1);
    trio_ring("BCA", "B");
    int64_t began = trio_ms();
    trio_expect(B, "APPEND k d", "4");
    trio_check(trio_ms() - began < 100, "the claim is granted at once");
    trio_expect(C, "", "3");
    (void)trio_ask(A, "%s", "");
}

// claim-5. The command at A has read the key at the other owners, and waits for its own disk.
static void a_stuck_command_follows_the_claimant(void)
{
    trio_skip_terms();
    trio_expect(A, "APPEND k a", "1");
    trio_config(A)->cache_bytes_max = 0;
    trio_restart(A);
    trio_mend();
    trio_slow(A, (struct trio_slowness){.read_ms = 1500});
    trio_begin(A, "APPEND k b");
    trio_pass(1200);
    trio_ring("BCA", "B");
    trio_expect(B, "APPEND k c", "2");
    trio_slow(A, (struct trio_slowness){0});
    trio_expect(A, "", "3");
    trio_expect(C, "GET k", "acb");
}

// claim-5, claim-8. Only the block's first key fails over. A is alive, and has a lock on the second.
static void a_block_claims_after_its_failover(void)
{
    trio_skip_terms();
    trio_hold_lock("y", true);
    begin_block(B, "APPEND x a", "APPEND y a");
    trio_mute_link(A, B, true);
    trio_begin(B, "EXEC");
    trio_pass(700);
    trio_check(trio_stored(C, "y").count == 0, "the block waits for the lock");
    trio_hold_lock("y", false);
    trio_expect(B, "", "[1 1]");
    trio_mute_link(A, B, false);
}

// claim-10.
static void a_claim_ends_with_its_sender(void)
{
    trio_skip_terms();
    trio_drop(GR_MSG_BID, true);
    trio_begin(C, "APPEND k a");
    trio_pass(10);
    trio_cut(C);
    trio_pass(100);
    trio_drop(GR_MSG_BID, false);
    trio_expect(C, "", "-INCOMPLETE");
    trio_expect(B, "APPEND k b", "1");
    trio_mend();
    trio_everywhere("GET k", "b");
}

// adopt-5. R and W are 3.
static void n_shrinks_during_a_claim(void)
{
    trio_skip_terms();
    trio_drop(GR_MSG_BID, true);
    trio_begin(A, "APPEND k a");
    trio_pass(10);
    trio_ring("AB", "ABC");
    trio_drop(GR_MSG_BID, false);
    trio_expect(A, "", "-TRYAGAIN");
    trio_expect(A, "APPEND k a", "1");
}

// adopt-5. The read of the block needs three answers, and is repeated after its timeout.
static void n_shrinks_during_a_block(void)
{
    trio_expect(A, "APPEND k a", "1");
    trio_expect(A, "MULTI", "OK");
    trio_expect(A, "SET k b", "QUEUED");
    trio_drop(GR_MSG_STATE, true);
    trio_begin(A, "EXEC");
    trio_pass(10);
    trio_ring("AB", "ABC");
    trio_drop(GR_MSG_STATE, false);
    trio_expect(A, "", "-NOTDONE");
    trio_expect(A, "GET k", "a");
}

// claim-4.
static void claims_do_not_deadlock(void)
{
    trio_skip_terms();
    trio_ring("BCA", "B");
    trio_reconnect(B); // its backoff gets another seed
    begin_block(A, "APPEND x a", "APPEND y a");
    begin_block(B, "APPEND y b", "APPEND x b");
    int64_t begun = trio_ms();
    trio_begin(A, "EXEC");
    trio_begin(B, "EXEC");
    trio_check(
        trio_ask(A, "%s", "")[0] == '[' && trio_ask(B, "%s", "")[0] == '[', "both blocks commit");
    trio_check(trio_ms() - begun < TRIO_DELAY_MS, "neither block waits for a timeout");
    trio_expect(C, "STRLEN x", "2");
}

// claim-1. B was silent once, and its answers now take longer than failover_timeout.
static void a_slow_rival_is_awaited(void)
{
    trio_skip_terms();
    trio_config(A)->failover_timeout = gr_span_ms(TRIO_DELAY_MS / 4);
    trio_restart(A);
    trio_pass(10000);
    trio_ring("BCA", "B");
    trio_delay(B, true);
    trio_expect(A, "DEL k", "0");
    trio_pass(TRIO_DELAY_MS);
    trio_expect(B, "DEL k", "0");
    trio_pass(TRIO_DELAY_MS);
    int64_t begun = trio_ms();
    trio_expect(A, "APPEND k a", "1");
    trio_check(trio_ms() - begun >= TRIO_DELAY_MS, "the command waits for the rival's answer");
    trio_check(trio_reached(A, GR_PROBE_PEER_SILENT) == 1, "the rival is silent only once");
}

// A hands its partitions to B while C has locks there.
static void a_former_owner_commits(void)
{
    trio_skip_terms();
    trio_anew_with(1);
    begin_block(C, "APPEND x c", "APPEND y c");
    trio_delay(C, true);
    trio_begin(C, "EXEC");
    while (gr_node_stats(trio_node(A)).locks < 2)
        trio_pass(1);
    trio_delay(C, false);
    trio_ring("B", "ABC");
    trio_expect(C, "", "[1 1]");
    trio_check(gr_node_stats(trio_node(C)).restarts == 0, "the first attempt commits");
    trio_mend();
    trio_everywhere("MGET x y", "[c c]");
}

static void a_write_waits_for_two_hosts(void)
{
    trio_share_host(A, B);
    trio_delay(C, true);
    trio_expect(A, "SET k v", "OK");
    trio_check(trio_stored(C, "k").count == 1, "the second host has the write");
    trio_cut(C);
    int64_t begun = trio_ms();
    trio_expect(A, "SET k w", "OK");
    trio_check(trio_ms() - begun < TRIO_DELAY_MS, "an unreachable host is not awaited");
    trio_check(gr_node_stats(trio_node(A)).writes_on_few_hosts == 1,
        "a write on too few hosts is counted");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"SETNX has one winner while the rings differ", rings_differ, 2, {0}},
        {"claims give one winner while the rings differ", rings_differ_under_claims, 2,
            {GR_CANARY_UNCLAIMED}},
        {"the steady state needs no claim", the_steady_state_needs_no_claim, 2, {0}},
        {"SETNX has one winner after a rival returns", a_rival_returns, 2, {0}},
        {"a waiting reply refuses no claim", a_waiting_reply_refuses_no_claim, 2, {GR_CANARY_NONE}},
        {"a stuck command follows the claimant", a_stuck_command_follows_the_claimant, 2, {0}},
        {"a block claims a key after its failover", a_block_claims_after_its_failover, 2,
            {GR_CANARY_UNCLAIMED}},
        {"a claim ends with its sender", a_claim_ends_with_its_sender, 2, {0}},
        {"N shrinks during a claim", n_shrinks_during_a_claim, 3, {0}},
        {"N shrinks during a block", n_shrinks_during_a_block, 3, {0}},
        {"claims do not deadlock", claims_do_not_deadlock, 2, {0}},
        {"a slow rival is awaited", a_slow_rival_is_awaited, 2, {GR_CANARY_UNCLAIMED}},
        {"a former owner commits", a_former_owner_commits, 1, {0}},
        {"a write waits for two hosts", a_write_waits_for_two_hosts, 2, {GR_CANARY_ONE_HOST}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
