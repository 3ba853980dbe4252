// Tests that owners which have missed a write do not outvote the owner that has it (missed.c).
#include "test/trio.h"

enum { POLLS_MS = 2500, FAILOVER_MS = 250 };

static bool is_marked(int node)
{
    return gr_node_may_have_missed(trio_node(node), 0);
}

static void report_down(int node, int peer)
{
    trio_event(node, (struct gr_event){.type = GR_EVENT_DETECTOR, .peer = (uint16_t)peer});
}

// Only C gets the new value, as if a fallback node had completed W. No repair follows.
static void write_at_c_alone(void)
{
    trio_expect(A, "SET k old", "OK");
    trio_drop(GR_MSG_BEGIN, true);
    trio_drop(GR_MSG_REPAIR, true);
    trio_cut(C);
    report_down(A, C);
    report_down(B, C);
    trio_props("default", "w", "1");
    trio_expect(C, "SET k new", "OK");
    trio_props("default", "w", "2");
    trio_pass(POLLS_MS);
    trio_check(!is_marked(A) && !is_marked(B), "the marks end while C is down");
    trio_heal();
}

// missed-1, missed-3.
static void read_waits_for_third_owner(void)
{
    write_at_c_alone();
    trio_delay(C, true);
    trio_expect(A, "GET k", "new");
}

// missed-2.
static void command_waits_for_third_owner(void)
{
    write_at_c_alone();
    trio_pass(POLLS_MS);
    trio_expect(B, "INCR {k}claims", "1");
    trio_expect(B, "GETDEL k", "new");
    trio_drop(GR_MSG_BEGIN, false);
    trio_mend();
    trio_everywhere("GET k", "nil");
    trio_check(!is_marked(A) && !is_marked(B) && !is_marked(C), "all marks end");
}

// missed-4. C has a link, but receives nothing in time.
static void wait_causes_no_refusal(void)
{
    write_at_c_alone();
    trio_delay(C, true);
    int64_t began = trio_ms();
    trio_check(trio_ask(A, "GR.GET k TIMEOUT 50")[0] == '[', "the read succeeds");
    trio_check(trio_ms() - began <= 50, "it keeps the client's timeout");
}

// missed-1, missed-2.
static void causes_of_a_mark(void)
{
    trio_pass(POLLS_MS);
    trio_check(!is_marked(A), "a healthy node is not marked");
    trio_link(A, B, false);
    trio_pass(POLLS_MS);
    trio_check(is_marked(A) && is_marked(B) && !is_marked(C), "a cut link marks both of its ends");
    trio_mend();
    trio_drop(GR_MSG_POLL, true);
    trio_event(C, (struct gr_event){.type = GR_EVENT_SERVICE, .service = GR_SERVICE_DRAINING});
    trio_pass(1);
    trio_cut(C);
    trio_check(!is_marked(A), "an orderly stop marks no peer");
    trio_jump((int64_t)3 * FAILOVER_MS);
    trio_check(is_marked(A), "a pause marks the node");
}

// missed-2. The restarts fall at different times between two regular polls.
static void mark_ends_soon_after_a_restart(void)
{
    for (int i = 0; i < 4; i++) {
        trio_pass(POLLS_MS + FAILOVER_MS);
        trio_restart(C);
        trio_pass(10);
        trio_check(!is_marked(A) && !is_marked(B), "the owners that have stayed are not marked");
    }
}

// missed-2. The pause ends before the next regular poll.
static void mark_ends_soon_after_a_pause(void)
{
    trio_pass(POLLS_MS);
    for (uint64_t polls = trio_sent(GR_MSG_POLL); trio_sent(GR_MSG_POLL) == polls;)
        trio_pass(1);
    trio_jump(2 * FAILOVER_MS + 50);
    trio_pass(10);
    trio_check(!is_marked(A) && !is_marked(B) && !is_marked(C), "no node is marked");
}

// put_dot-2. The first write reaches A and C, and the SET reaches B and C.
static void set_replaces_missed_write(void)
{
    trio_link(A, B, false);
    trio_expect(A, "SET text old", "OK");
    trio_expect(A, "HSET hash field old", "1");
    trio_expect(A, "INCR counter", "1");
    trio_expect(B, "MSET text 7 hash 7 counter 7", "OK");
    trio_mend();
    trio_everywhere("MGET text hash counter", "[7 7 7]");
    trio_check(trio_stored(A, "text").count == 1, "the old value is no sibling");
    trio_check(trio_stored(A, "hash").folder == NULL, "the old field is gone");
    uint64_t reads = trio_sent(GR_MSG_READ);
    trio_expect(B, "SET text 8", "OK");
    trio_check(trio_sent(GR_MSG_READ) == reads, "a SET on a healthy cluster reads nothing");
}

// lag-3. C has never seen the new ring.
static void ring_changes_during_an_outage(void)
{
    trio_cut(C);
    report_down(A, C);
    trio_ring("BA", "AB");
    trio_pass(POLLS_MS);
    trio_check(!is_marked(A), "the mark ends");
    trio_check(gr_node_complete(trio_node(A), 0).ns == 0, "the replication lag stays unknown");
}

// put_dot-2. A host begins as many requests as half of calls_max.
static void read_before_set_needs_no_room(void)
{
    trio_config(B)->calls_max = 8;
    trio_restart(B);
    trio_link(A, B, false);
    uint64_t puts = gr_node_stats(trio_node(B)).puts;
    trio_expect(B, "MSET a 1 b 2 c 3 d 4", "OK");
    trio_check(gr_node_stats(trio_node(B)).puts == puts + 4, "each SET counts as one write");
}

// delay-2.
static void round_trip_is_forgotten(void)
{
    trio_delay(C, true);
    trio_expect(A, "SET k 1", "OK");
    trio_pass((int64_t)2 * TRIO_DELAY_MS);
    trio_check(gr_node_round_trip(trio_node(A)).ns >= gr_span_ms(TRIO_DELAY_MS).ns,
        "the distant peer counts");
    trio_delay(C, false);
    trio_pass(6000);
    trio_check(gr_node_round_trip(trio_node(A)).ns == 0, "old answers do not count");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"a read waits for the third owner", read_waits_for_third_owner, 2, {0}},
        {"a command waits for the third owner", command_waits_for_third_owner, 2, {0}},
        {"the wait causes no refusal", wait_causes_no_refusal, 2, {GR_CANARY_NONE}},
        {"cut links and pauses mark a node", causes_of_a_mark, 2, {0}},
        {"the marks of the others end soon after a restart", mark_ends_soon_after_a_restart, 2,
            {0}},
        {"a mark ends soon after a pause", mark_ends_soon_after_a_pause, 2, {0}},
        {"a plain SET replaces a write that its owner has missed", set_replaces_missed_write, 2,
            {0}},
        {"a mark ends after a ring change during an outage", ring_changes_during_an_outage, 2, {0}},
        {"a SET that reads first counts as one request", read_before_set_needs_no_room, 2,
            {GR_CANARY_NONE}},
        {"the round trip to a peer that was slow is forgotten", round_trip_is_forgotten, 2,
            {GR_CANARY_NONE}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
