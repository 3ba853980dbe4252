// Tests the judgment of slow members (core/health.c), and the requests that follow it. A is the first owner.
#include <stdio.h>
#include <stdlib.h>

#include "base/random.h"
#include "core/inside.h"
#include "test/trio.h"

enum { SLA_MS = 300, SETTLE_MS = 5000, RETURN_MS = 60000, KEYS = 16 };

static const struct trio_slowness slow_reads = {.read_ms = 400}, slow_syncs = {.sync_ms = 400},
                                  narrow_in = {.bytes_in_per_s = 5000},
                                  narrow_out = {.bytes_out_per_s = 500},
                                  starved = {.period_ms = 1000}, healthy = {0};

struct outcome {
    int missed;
    int undemoted,
        demoted; // looks at which B or C had not demoted A, and at which any node had demoted any
};

static struct gr_node *mutable_node(int node)
{
    return (struct gr_node *)trio_node(node);
}

static bool demotes_anybody(void)
{
    bool demotes = false;
    for (int node = A; node < TRIO; node++)
        for (int member = A; member < TRIO; member++)
            demotes |= gr_node_slowness(trio_node(node), (uint16_t)member) != GR_SLOW_NONE;
    return demotes;
}

static bool is_demoted_as(enum gr_slowness slowness)
{
    return gr_node_slowness(trio_node(B), A) == slowness &&
           gr_node_slowness(trio_node(C), A) == slowness;
}

// The clients of B and C take turns. `only_reads` sends GETs, and otherwise there are commands of all kinds.
static struct outcome load(int64_t ms, bool only_reads)
{
    struct outcome outcome = {0};
    for (int64_t turn = 0, end = trio_ms() + ms; trio_ms() < end; turn++) {
        int node = turn % 2 == 0 ? B : C, key = (int)(turn / 10 % KEYS);
        int64_t began = trio_ms(), kind = only_reads ? 0 : turn % 5;
        const char *reply = kind == 0   ? trio_ask(node, "GET page:%d", key)
                            : kind == 1 ? trio_ask(node, "SET page:%d %0400d", key, 0)
                            : kind == 2 ? trio_ask(node, "EXPIRE page:%d 3600", key)
                            : kind == 3 ? trio_ask(node, "INCR count:%d", key)
                                        : trio_ask(node, "SCAN 0 COUNT 2");
        outcome.missed += reply[0] == '-' || trio_ms() - began > SLA_MS;
        outcome.undemoted += gr_node_slowness(trio_node(node), A) == GR_SLOW_NONE;
        outcome.demoted += demotes_anybody();
        trio_pass(5);
    }
    return outcome;
}

static int coordinator_at(int node)
{
    struct gr_key key = gr_key_make(gr_bytes_text(GR_BUCKET_FIRST), gr_bytes_text("k"));
    return gr_route_coordinator(trio_node(node), &key);
}

// Without a record cache, every request of A needs its disk.
static void begin(struct trio_slowness slowness)
{
    trio_config(A)->cache_bytes_max = 0;
    trio_restart(A);
    trio_mend();
    trio_check(load(1000, false).missed == 0 && coordinator_at(B) == A, "A coordinates");
    trio_slow(A, slowness);
    load(SETTLE_MS, false);
    if (slowness.bytes_in_per_s != 0) // The clients wait for A's dots, so its link fills slowly.
        load(SETTLE_MS / 2, false);
}

// core/health-3, health-4, health-5, route-10.
static void is_masked(struct trio_slowness slowness, enum gr_slowness cause)
{
    begin(slowness);
    struct outcome outcome = load(12000, false);
    trio_check(outcome.missed == 0, "no request fails or is late");
    trio_check(
        outcome.undemoted == 0 && is_demoted_as(cause), "A stays demoted, for the right reason");
    trio_check(gr_node_is_outperformed(trio_node(A)) == (cause == GR_SLOW_DISK),
        "only a slow disk fails the readiness probe");
    trio_check(trio_queued_ms(B, A) < 5000, "the output for A stays bounded");
    trio_slow(A, healthy);
    for (int64_t end = trio_ms() + RETURN_MS; demotes_anybody() && trio_ms() < end;)
        trio_check(load(1000, false).missed == 0, "no request misses while A returns");
    trio_check(load(2000, false).missed == 0, "no request misses afterward"); // route-11
    trio_check(coordinator_at(B) == A && coordinator_at(C) == A, "A coordinates again");
    trio_mend();
    uint64_t checks = trio_sent(GR_MSG_CHECK);
    load(1000, false);
    trio_check(trio_sent(GR_MSG_CHECK) == checks, "a healthy cluster sends no checks");
}

static void slow_reads_are_masked(void)
{
    is_masked(slow_reads, GR_SLOW_DISK);
}

static void slow_syncs_are_masked(void)
{
    is_masked(slow_syncs, GR_SLOW_DISK);
}

static void a_narrow_link_to_it_is_masked(void)
{
    is_masked(narrow_in, GR_SLOW_LINK);
}

static void a_narrow_link_from_it_is_masked(void)
{
    is_masked(narrow_out, GR_SLOW_LINK);
}

static void starvation_is_masked(void)
{
    is_masked(starved, GR_SLOW_LINK);
}

// A node that is slow only under load would otherwise get that load back at once.
static void a_short_recovery_ends_no_demotion(void)
{
    begin(slow_syncs);
    trio_slow(A, healthy);
    trio_check(load(6000, false).undemoted == 0, "A stays demoted");
}

// health-4. Nothing asks A for a read any more.
static void an_unused_disk_stays_demoted(void)
{
    begin(slow_reads);
    trio_check(load(20000, true).undemoted == 0, "A stays demoted");
}

// core/health-2. The distance exists from the start of the links.
static void distance_demotes_nobody(void)
{
    trio_slow(A, (struct trio_slowness){.distance_ms = 40});
    trio_cut(A);
    trio_heal();
    for (int node = A; node < TRIO; node++) // so that checks are sent
        trio_slow(node, (struct trio_slowness){.distance_ms = node == A ? 40 : 0, .sync_ms = 60});
    trio_check(load(10000, false).demoted == 0 && trio_sent(GR_MSG_CHECK) > 0, "nobody is demoted");
}

// core/health-2. The first answers on its links are already late.
static void a_link_that_starts_slow_is_demoted(void)
{
    trio_slow(A, (struct trio_slowness){.distance_ms = 400});
    trio_cut(A);
    trio_heal();
    load(2 * (int64_t)SETTLE_MS, false);
    trio_check(is_demoted_as(GR_SLOW_LINK), "A is demoted");
}

// core/health-2.
static void general_slowness_demotes_nobody(void)
{
    load(1000, false);
    for (int node = A; node < TRIO; node++)
        trio_slow(node, (struct trio_slowness){.sync_ms = 200, .distance_ms = 20});
    trio_check(load(10000, false).demoted == 0, "nobody is demoted");
}

// core/health-3.
static void one_pause_demotes_nobody(void)
{
    enum { PERIOD_MS = 4000 };
    trio_pass(PERIOD_MS - trio_ms() % PERIOD_MS);
    trio_slow(A, (struct trio_slowness){.period_ms = PERIOD_MS});
    int demoted = load(PERIOD_MS, false).demoted;
    trio_slow(A, healthy);
    trio_check(demoted + load(3000, false).demoted == 0, "nobody is demoted");
}

// How long B takes to find A silent, while a command waits for it.
static int64_t failover_ms(void)
{
    trio_ask(B, "INCR k");
    trio_mute(A, true);
    int64_t began = trio_ms();
    trio_begin(B, "INCR k");
    while (gr_reach_is_reachable(trio_node(B), A) && trio_ms() - began < SETTLE_MS)
        trio_pass(1);
    int64_t ms = trio_ms() - began;
    trio_ask(B, "%s", "");
    return ms;
}

// core/health-8. The round trips of B grow by a random time, and then one to A exceeds failover_timeout.
static void a_busy_cluster_gives_up_no_command(void)
{
    struct gr_random random;
    gr_random_init(&random, 1);
    load(1000, false);
    for (int round = 0; round < 12; round++) {
        int64_t ms = 50 + (int64_t)gr_random_below(&random, 30);
        trio_slow(B, (struct trio_slowness){.distance_ms = ms});
        load(2000, false);
        trio_slow(B, (struct trio_slowness){.sync_ms = 60}); // Checks continue, and are punctual.
        load(10000, false);
        trio_ask(B, "INCR k");
        trio_slow(B, (struct trio_slowness){.distance_ms = 130 + ms / 2});
        trio_check(trio_ask(B, "INCR k")[0] != '-', "the command succeeds");
        trio_check(trio_reached(B, GR_PROBE_PEER_SILENT) == 0, "no peer is silent");
    }
    trio_slow(B, healthy);
    trio_pass(1000);
    trio_check(failover_ms() <= 800, "the wait for a frozen node stays bounded");
    trio_mute(A, false);
    load(RETURN_MS, false);
    trio_check(failover_ms() <= SLA_MS, "the usual limit returns");
}

// core/health-8.
static void a_pause_delays_no_later_failover(void)
{
    enum { PERIOD_MS = 2000 };
    trio_pass(PERIOD_MS - trio_ms() % PERIOD_MS);
    trio_slow(C, (struct trio_slowness){.period_ms = PERIOD_MS});
    while (trio_ms() % PERIOD_MS < PERIOD_MS - 100) {
        trio_ask(B, "SET k 1");
        trio_pass(20);
    }
    trio_pass(150);
    trio_slow(C, healthy);
    trio_check(trio_sent(GR_MSG_CHECK) > 0 && failover_ms() <= SLA_MS, "the failover is prompt");
}

static bool has_one_winner(int round)
{
    char command[32];
    (void)snprintf(command, sizeof command, "SETNX race:%d v", round);
    int winners = 0;
    for (int node = A; node < TRIO; node++)
        trio_begin(node, command);
    for (int node = A; node < TRIO; node++) {
        const char *reply = trio_ask(node, "%s", "");
        winners += reply[0] == '-' ? TRIO : (int)strtol(reply, NULL, 10);
    }
    return winners == 1;
}

// Random slowness begins and ends. It never makes A overdue.
static void demotion_keeps_one_winner(void)
{
    struct gr_random random;
    gr_random_init(&random, 1);
    int round = 0, demoted = 0;
    for (int spell = 0; spell < 6; spell++) {
        int64_t ms = 30 + (int64_t)gr_random_below(&random, 60);
        trio_slow(A, spell % 2 == 0 ? (struct trio_slowness){.distance_ms = ms}
                                    : (struct trio_slowness){.sync_ms = 4 * ms});
        for (int64_t end = trio_ms() + 4000; trio_ms() < end; demoted += demotes_anybody())
            trio_check(has_one_winner(round++), "one client wins");
        trio_slow(A, healthy);
        for (int64_t end = trio_ms() + RETURN_MS; demotes_anybody() && trio_ms() < end;
            trio_pass(100))
            trio_check(has_one_winner(round++), "one client wins while A returns");
    }
    trio_check(demoted > 0 && !demotes_anybody(), "A was demoted, and has returned");
}

// claim-1, claim-8.
static void claims_keep_one_winner(void)
{
    trio_skip_terms();
    demotion_keeps_one_winner();
}

// claim-8, health-5. Nothing waits for the grants of A, so it must not coordinate.
static void an_overdue_node_passes_its_commands_on(void)
{
    trio_skip_terms();
    load(1000, false);
    trio_expect(A, "APPEND k a", "1");
    trio_slow(A, (struct trio_slowness){.distance_ms = 160});
    for (int64_t end = trio_ms() + SETTLE_MS; trio_ms() < end; trio_pass(20))
        trio_expect(B, "SET other v", "OK");
    trio_check(is_demoted_as(GR_SLOW_LINK), "A is demoted");
    uint64_t declined = trio_reached(B, GR_PROBE_CLAIM_DECLINED);
    trio_expect(A, "APPEND k a", "2");
    trio_check(trio_reached(B, GR_PROBE_CLAIM_DECLINED) > declined, "B has declined its claim");
}

// claim-8.
static void a_broken_link_keeps_one_winner(void)
{
    trio_check(has_one_winner(0), "one client wins");
    trio_link(A, B, false);
    for (int round = 1; round < 40; round++, trio_pass(100))
        trio_check(has_one_winner(round), "one client wins without that link");
    trio_heal();
    trio_pass(3000);
    trio_check(coordinator_at(A) == A && coordinator_at(C) == A, "A coordinates again");
}

// claim-8. A third owner that cannot coordinate grants both claims.
static void additions_succeed_without_a_relay(void)
{
    trio_link(A, B, false);
    trio_event(C, (struct gr_event){.type = GR_EVENT_SERVICE, .service = GR_SERVICE_STARTING});
    trio_expect(A, "SADD s a", "1");
    trio_expect(B, "SADD s b", "1");
    trio_check(trio_reached(C, GR_PROBE_CLAIM_DECLINED) == 0, "no claim is declined");
}

// route-11. C declines the claims of A and B, but is too slow for its commands to arrive.
static void a_declined_command_insists(void)
{
    trio_skip_terms();
    trio_link(A, B, false);
    trio_begin(A, "APPEND k a");
    trio_delay(A, true);
    trio_pass(1);
    trio_event(C, (struct gr_event){.type = GR_EVENT_SERVICE, .service = GR_SERVICE_STARTING});
    trio_expect(A, "", "1");
    trio_check(trio_reached(C, GR_PROBE_CLAIM_DECLINED) == 1 &&
                   trio_reached(A, GR_PROBE_COMMAND_OWNERLESS) == 0,
        "A coordinates with its replica after a decline");
}

static void expect_in_time(int node, const char *command, const char *reply)
{
    int64_t began = trio_ms();
    trio_expect(node, command, reply);
    trio_check(trio_ms() - began <= SLA_MS, "the reply is in time");
}

// locks-4. C's transaction has its lock at A.
static void lock_and_become_overdue(void)
{
    load(1000, false);
    trio_hold_lock("k", true);
    for (int64_t ms = 20; ms <= 160; ms += 20) { // gradually, so that C never seems silent
        trio_slow(C, (struct trio_slowness){.distance_ms = ms});
        for (int64_t end = trio_ms() + 400; trio_ms() < end; trio_pass(20))
            trio_expect(A, "SET other v", "OK");
    }
    trio_pass(1000);
    trio_check(gr_node_stats(trio_node(A)).locks == 1, "it keeps a lock that nobody waits for");
}

static void an_overdue_node_loses_its_locks(void)
{
    lock_and_become_overdue();
    expect_in_time(B, "APPEND k a", "1");
}

// B coordinates under its new ring, so only its claim reaches the lock.
static void a_claim_revokes_an_overdue_lock(void)
{
    lock_and_become_overdue();
    trio_ring("BCA", "B");
    expect_in_time(B, "APPEND k a", "1");
}

// The commands of one key queue at A before it is demoted.
static void queue_at_a_slow_node(const char *command)
{
    trio_config(A)->cache_bytes_max = 0;
    trio_restart(A);
    trio_mend();
    trio_slow(A, (struct trio_slowness){.read_ms = 1900});
    for (int client = B; client < TRIO_CLIENTS; client += TRIO)
        trio_begin(client, command);
    for (int turn = 0; turn < 100; turn++, trio_pass(10))
        trio_expect(C, "SET other v", "OK");
    for (int client = B; client < TRIO_CLIENTS; client += TRIO)
        trio_check(trio_ask(client, "%s", "")[0] != '-', "the command succeeds");
}

// route-10.
static void a_command_leaves_a_demoted_queue(void)
{
    queue_at_a_slow_node("INCR k");
    trio_expect(B, "GET k", "3");
    trio_skip_terms();
    queue_at_a_slow_node("APPEND k a");
    trio_expect(B, "GET k", "aaa");
}

// route-10. An agreed write keeps its key until the slow replica has it.
static void a_conditional_command_leaves_a_demoted_queue(void)
{
    queue_at_a_slow_node("APPEND k a");
    trio_expect(B, "GET k", "aaa");
}

// route-10. A is demoted while the increment waits there.
static void an_increment_leaves_a_locked_key_at_a_demoted_node(void)
{
    trio_hold_lock("k", true);
    trio_slow(A, slow_syncs);
    trio_expect(B, "SET other v", "OK");
    trio_pass(1000);
    trio_begin(B, "INCR k");
    for (int turn = 0; turn < 300; turn++, trio_pass(10))
        trio_expect(B2, "SET other v", "OK");
    trio_expect(B, "", "1");
    trio_hold_lock("k", false);
}

static int commands_to_a;

static bool count_commands_to_a(
    int /*from*/, int to, const struct gr_message *message, size_t /*bytes*/)
{
    commands_to_a += to == A && message->type == GR_MSG_COMMAND;
    return false;
}

// route-10. B lacks a majority without A, so it refuses the term.
static void an_increment_falls_back_at_a_healthy_node(void)
{
    trio_anew_with(2);
    mutable_node(C)->peer[A].health.slowness = GR_SLOW_LINK;
    mutable_node(C)->peer[A].health.score = gr_span_ms(SETTLE_MS);
    trio_link(A, B, false);
    commands_to_a = 0;
    trio_watch(count_commands_to_a);
    trio_check(trio_ask(C, "INCR k")[0] == '1' && commands_to_a == 0, "A gets no command");
}

// claim-9. From A, one of two equally slow links can seem to be the slower one.
static void a_demoted_rival_may_not_decline(void)
{
    begin((struct trio_slowness){.distance_ms = 30});
    mutable_node(A)->peer[B].health.slowness = GR_SLOW_LINK;
    mutable_node(A)->peer[B].health.score = gr_span_ms(SETTLE_MS);
    uint64_t declined = trio_reached(A, GR_PROBE_CLAIM_DECLINED);
    trio_expect(A, "APPEND k a", "1"); // its claim ends those of B
    trio_expect(B, "APPEND k b", "2");
    trio_expect(C, "APPEND k c", "3");
    trio_check(trio_reached(A, GR_PROBE_CLAIM_DECLINED) == declined, "A declines no claim");
}

// claim-8, claim-9.
static void a_slow_third_owner_keeps_one_winner(void)
{
    begin(slow_syncs);
    trio_link(B, C, false);
    for (int round = 0; round < 20; round++)
        trio_check(has_one_winner(round), "one client wins");
    trio_slow(A, healthy);
    for (int round = 20; round < 60; round++, trio_pass(100))
        trio_check(has_one_winner(round), "one client wins while A returns");
}

// health-7.
static void a_longer_route_becomes_distance(void)
{
    load(1000, false);
    mutable_node(B)->peer[A].far = mutable_node(C)->peer[A].far = true;
    trio_slow(A, (struct trio_slowness){.distance_ms = 30});
    trio_check(load(SETTLE_MS, false).demoted > 0, "A is demoted at first");
    load(RETURN_MS, false);
    trio_check(!demotes_anybody(), "it has returned");
}

static void freeze(int node)
{
    enum { PERIOD_MS = 20000 };
    trio_pass(PERIOD_MS - trio_ms() % PERIOD_MS + PERIOD_MS / 10);
    trio_slow(node, (struct trio_slowness){.period_ms = PERIOD_MS});
}

// keys-6.
static void a_scan_is_hedged(void)
{
    trio_expect(B, "SET k v", "OK");
    freeze(A);
    expect_in_time(B, "KEYS *", "[k]");
}

// key_count-2. C owns nothing.
static void a_count_is_hedged(void)
{
    trio_anew_with(2);
    trio_expect(C, "SET k v", "OK");
    freeze(A);
    expect_in_time(C, "DBSIZE", "1");
}

// flush-4.
static void a_flush_avoids_a_slow_member(void)
{
    begin(slow_syncs);
    expect_in_time(B, "FLUSHDB", "OK");
    trio_slow(A, healthy);
    trio_mend();
    trio_everywhere("GET page:0", "nil");
}

// dump-4.
static void a_dump_avoids_a_slow_holder(void)
{
    begin(slow_reads);
    trio_event(B, (struct gr_event){
                      .type = GR_EVENT_REQUEST, .request = &(struct gr_request){.op = GR_OP_DUMP}});
    trio_check(trio_sent(GR_MSG_DUMP) == 1, "only C is asked");
    trio_pass(1000);
}

// health-6, sloppy_quorum-12.
static void a_quorum_still_uses_a_backlogged_owner(void)
{
    begin((struct trio_slowness){.distance_ms = 200});
    trio_check(trio_reached(B, GR_PROBE_PUT_DEFERRED) > 0, "writes are held back");
    trio_link(B, C, false);
    trio_expect(B, "SET k v", "OK");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"slow reads are masked", slow_reads_are_masked, 2, {0}},
        {"slow syncs are masked", slow_syncs_are_masked, 2, {0}},
        {"a narrow link to a node is masked", a_narrow_link_to_it_is_masked, 2, {0}},
        {"a short recovery ends no demotion", a_short_recovery_ends_no_demotion, 2, {0}},
        {"a narrow link from a node is masked", a_narrow_link_from_it_is_masked, 2, {0}},
        {"a node that runs a tenth of the time is masked", starvation_is_masked, 2, {0}},
        {"an unused disk stays demoted", an_unused_disk_stays_demoted, 2, {0}},
        {"distance demotes nobody", distance_demotes_nobody, 2, {0}},
        {"a link that starts slow is demoted", a_link_that_starts_slow_is_demoted, 2, {0}},
        {"general slowness demotes nobody", general_slowness_demotes_nobody, 2, {0}},
        {"one pause demotes nobody", one_pause_demotes_nobody, 2, {0}},
        {"a busy cluster gives up no command", a_busy_cluster_gives_up_no_command, 2, {0}},
        {"a pause delays no later failover", a_pause_delays_no_later_failover, 2, {0}},
        {"demotion keeps one winner", demotion_keeps_one_winner, 2, {0}},
        {"demotion keeps one winner under claims", claims_keep_one_winner, 2,
            {GR_CANARY_UNCLAIMED}},
        {"an overdue node passes its commands on", an_overdue_node_passes_its_commands_on, 2, {0}},
        {"a broken link keeps one winner", a_broken_link_keeps_one_winner, 2, {0}},
        {"additions succeed without a relay", additions_succeed_without_a_relay, 2, {0}},
        {"a declined command insists", a_declined_command_insists, 2, {0}},
        {"an overdue node loses its locks", an_overdue_node_loses_its_locks, 2, {0}},
        {"a claim revokes an overdue lock", a_claim_revokes_an_overdue_lock, 2, {0}},
        {"an increment leaves a locked key at a demoted node",
            an_increment_leaves_a_locked_key_at_a_demoted_node, 2, {0}},
        {"an increment falls back at a healthy node", an_increment_falls_back_at_a_healthy_node, 2,
            {0}},
        {"a command leaves a demoted queue", a_command_leaves_a_demoted_queue, 2, {0}},
        {"a conditional command leaves a demoted queue",
            a_conditional_command_leaves_a_demoted_queue, 2, {0}},
        {"a demoted rival may not decline", a_demoted_rival_may_not_decline, 2, {0}},
        {"a slow third owner keeps one winner", a_slow_third_owner_keeps_one_winner, 2, {0}},
        {"a longer route becomes distance", a_longer_route_becomes_distance, 2, {0}},
        {"a scan is hedged", a_scan_is_hedged, 2, {0}},
        {"a count is hedged", a_count_is_hedged, 2, {0}},
        {"a flush avoids a slow member", a_flush_avoids_a_slow_member, 2, {0}},
        {"a dump avoids a slow holder", a_dump_avoids_a_slow_holder, 2, {0}},
        {"a quorum still uses a backlogged owner", a_quorum_still_uses_a_backlogged_owner, 2, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
