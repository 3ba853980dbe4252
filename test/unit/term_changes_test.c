// Tests how terms begin and move to another node after faults, and the claims that precede them.
#include <string.h>

#include "core/replica/replica.h"
#include "core/strict/term.h"
#include "test/trio.h"

enum { HALF_DELAY_MS = TRIO_DELAY_MS / 2, TRIMMED_MS = 3000 };

static struct gr_node *mutable_node(int node)
{
    return (struct gr_node *)trio_node(node);
}

static struct gr_key key_of(const char *name)
{
    return gr_key_make(gr_bytes_text("default"), gr_bytes_text(name));
}

static uint32_t partition_of(const char *name)
{
    return gr_ring_partition(trio_node(A)->ring, key_of(name).slot);
}

static uint64_t agreed_base(int node, const char *name)
{
    return gr_clock_base(gr_node_clock(trio_node(node), partition_of(name)), GR_STRICT_ACTOR);
}

static bool has_site_term(int node, const char *name)
{
    return gr_term_serving(mutable_node(node), partition_of(name), GR_USE_SITE, false) != NULL;
}

static void receive(int node, int from, struct gr_message message)
{
    message.to = trio_config(node)->run;
    message.run = trio_config(from)->run;
    message.sequence = ++mutable_node(from)->peer[node].sequence;
    trio_event(node,
        (struct gr_event){.type = GR_EVENT_MESSAGE, .peer = (uint16_t)from, .message = &message});
}

// ---- agreed writes -----------------------------------------------------------------------------

// draft-2.
static void numbers_each_copied_sibling(void)
{
    trio_check(trio_ask(A, "GR.PUT {t}k \"\" early")[0] != '-', "one sibling is written");
    trio_pass(1);
    trio_check(trio_ask(A, "GR.PUT {t}k \"\" late")[0] != '-', "another one is written");
    trio_expect(B, "COPY {t}k {t}copy", "1");
    trio_mend();
    for (int node = A; node < TRIO; node++) {
        trio_check(trio_stored(node, "{t}copy").count == 2, "the copy has both siblings");
        trio_check(agreed_base(node, "{t}copy") == 2, "each sibling has an agreed number");
    }
    trio_everywhere("GET {t}copy", "late");
}

// expire-5.
static void holds_the_key_of_a_pending_write(void)
{
    struct gr_key key = key_of("{t}k"), other = key_of("{t}other");
    trio_drop(GR_MSG_DELTA, true);
    trio_begin(A, "SET {t}k a NX");
    trio_pass(1);
    trio_check(gr_voter_holds_key(mutable_node(B), &key), "B holds the key until it has the write");
    trio_check(!gr_voter_holds_key(mutable_node(B), &other), "it holds no other key");
    trio_drop(GR_MSG_DELTA, false);
    trio_expect(A, "", "OK");
    trio_check(!gr_voter_holds_key(mutable_node(B), &key), "an applied write holds no key");
}

// horizon-6. C is complete up to the actor of a value that it has never received.
static void drops_a_lost_value_from_an_agreed_write(void)
{
    trio_cut(C);
    trio_expect(A, "SET k lost", "OK");
    struct gr_record write = trio_stored(A, "k");
    struct gr_node *node = mutable_node(C);
    struct gr_keyop op = {
        .kind = GR_KEYOP_DELTA, .key = key_of("k"), .partition = partition_of("k")};
    uint64_t shut = node->horizon.shut, has = node->horizon.has;
    node->horizon.shut = node->horizon.has = gr_actor_number(write.sibling->dot.actor);
    trio_check(!gr_horizon_admits(node, &op, &write), "an ordinary write is rejected");
    op.dot = (struct gr_dot){GR_STRICT_ACTOR, 1};
    trio_check(gr_horizon_admits(node, &op, &write), "an agreed write is admitted");
    trio_check(write.count == 0, "it has lost the value");
    node->horizon.shut = shut;
    node->horizon.has = has;
}

// ---- missing and lost writes -------------------------------------------------------------------

// The write settles without `absent`, and no exchange brings it.
static void write_without(int absent, const char *command)
{
    trio_drop(GR_MSG_BEGIN, true);
    trio_cut(absent);
    trio_expect(A, command, "OK");
    trio_pass(TRIMMED_MS);
    trio_heal();
}

// election-5, term-4.
static void serves_from_two_partial_replicas(void)
{
    write_without(C, "SET {t}first a NX");
    write_without(B, "SET {t}second a NX");
    trio_cut(A);
    trio_check(agreed_base(B, "{t}") == 1 && agreed_base(C, "{t}") == 0, "each lacks a write");
    trio_expect(B, "SET {t}second b NX", "nil");
    trio_expect(C, "SET {t}first c NX", "nil");
    trio_expect(C, "SET {t}third c NX", "OK");
    trio_drop(GR_MSG_BEGIN, false);
}

// restart-1, restart-3.
static void restarts_after_a_lost_write(void)
{
    write_without(C, "SET {t}lost a NX");
    trio_expect(A, "SET {t}kept a NX", "OK");
    trio_pass(TRIMMED_MS);
    trio_replace_disk(A);
    trio_replace_disk(B);
    trio_drop(GR_MSG_BEGIN, false);
    trio_mend();
    trio_expect(B, "SET {t}kept b NX", "nil");
    trio_expect(B, "SET {t}lost b NX", "OK");
    trio_check(agreed_base(B, "{t}") > UINT32_MAX, "no number is used again");
}

// restart-1, restart-4. The voters keep their rows, and no replica keeps the write.
static void restarts_with_intact_voters(void)
{
    write_without(C, "SET {t}lost a NX");
    trio_restart_without(A, "{t}lost");
    trio_restart_without(B, "{t}lost");
    trio_drop(GR_MSG_BEGIN, false);
    bool is_doubtful = false;
    for (int ms = 0; ms < 60000 && !is_doubtful; ms += 10) {
        trio_pass(10);
        is_doubtful = gr_node_is_doubtful(trio_node(C), partition_of("{t}"));
    }
    trio_mend();
    trio_check(is_doubtful, "C no longer infers deletions from its clock");
    trio_expect(B, "SET {t}lost b NX", "OK");
    trio_check(agreed_base(B, "{t}") > UINT32_MAX, "no number is used again");
}

// Returns the last number of the restarted partition.
static uint64_t restart_without_two_disks(void)
{
    trio_drop(GR_MSG_BALLOT, true);
    trio_replace_disk(A);
    trio_replace_disk(B);
    trio_drop(GR_MSG_BALLOT, false);
    trio_mend();
    trio_expect(C, "SET k b NX", "nil");
    return agreed_base(C, "k");
}

// restart-4. Numbers must not run ahead of the time, because a later restart may have only the time. They must
// also grow if the clocks are set back.
static void restarts_with_growing_numbers(void)
{
    enum { NUMBERS_PER_MS = 16'778, DAY_MS = 86'400'000 };
    trio_expect(A, "SET k a NX", "OK");
    trio_mend();
    uint64_t first = restart_without_two_disks();
    trio_check(first > UINT32_MAX, "the partition has restarted");
    trio_check(first / NUMBERS_PER_MS <= (uint64_t)trio_node(C)->wall.ms,
        "no number is ahead of the time");
    for (int node = A; node < TRIO; node++)
        trio_skew(node, -DAY_MS);
    trio_restart(C);
    trio_check(restart_without_two_disks() > first + UINT32_MAX, "the numbers still grow");
}

// restart-4. Only the voter row of C has the write.
static void restarts_with_a_pending_write(void)
{
    trio_drop(GR_MSG_BEGIN, true);
    trio_drop(GR_MSG_DELTA, true);
    trio_expect(A, "SET k a NX", "-INCOMPLETE");
    trio_check(agreed_base(C, "k") == 0, "C has not applied the write");
    trio_drop(GR_MSG_BALLOT, true);
    trio_replace_disk(A);
    trio_replace_disk(B);
    trio_drop(GR_MSG_BALLOT, false);
    trio_drop(GR_MSG_BEGIN, false);
    trio_drop(GR_MSG_DELTA, false);
    trio_mend();
    trio_everywhere("GET k", "a");
    trio_check(agreed_base(B, "k") > UINT32_MAX, "the partition has restarted");
}

// ---- the term of a site ------------------------------------------------------------------------

static void use_one_site(void)
{
    trio_share_site(A, B);
    trio_share_site(B, C);
    for (int node = A; node < TRIO; node++) {
        trio_config(node)->r = trio_config(node)->w = GR_QUORUM_LOCAL;
        trio_restart(node);
    }
    trio_mend();
}

// election-7.
static void opposes_a_candidate_with_a_cut_link(void)
{
    use_one_site();
    trio_link(A, B, false);
    trio_expect(B, "SET k b NX", "OK");
    trio_check(!has_site_term(B, "k"), "B does not get the term");
    trio_expect(A, "SET k a NX", "nil");
}

static bool delay_ballots(int from, int to, const struct gr_message *message, size_t bytes)
{
    (void)from, (void)to, (void)bytes;
    return message->type == GR_MSG_BALLOT;
}

// election-7. A and B each find themselves the first owner, and their polls cross.
static void elects_one_of_two_candidates(void)
{
    use_one_site();
    trio_ring("BAC", "B");
    trio_watch(delay_ballots);
    trio_begin(A, "SET k a NX");
    trio_begin(B, "SET k b NX");
    trio_pass(1);
    trio_watch(NULL);
    trio_deliver_delayed();
    trio_pass(1);
    trio_check(has_site_term(A, "k") != has_site_term(B, "k"), "one candidate has the term");
    int winners = strcmp(trio_replies(A, 1), "OK") == 0;
    winners += strcmp(trio_replies(B, 1), "OK") == 0;
    trio_check(winners == 1, "one client wins");
}

// ---- searching ---------------------------------------------------------------------------------

// search-2.
static void does_not_fall_back_after_a_pause(void)
{
    int64_t failover_ms = trio_config(B)->failover_timeout.ns / gr_span_ms(1).ns;
    trio_anew_with(2);
    trio_cut(A);
    trio_jump(3'600'000);
    trio_begin(B, "INCR k");
    trio_pass(failover_ms / 2);
    trio_check(trio_reached(B, GR_PROBE_COMMAND_WITHOUT_TERM) == 0, "B still searches");
    trio_expect(B, "", "1");
    trio_check(trio_reached(B, GR_PROBE_COMMAND_WITHOUT_TERM) == 1, "it falls back later");
}

static void ends_the_search_for_a_key_that_is_no_longer_strict(void)
{
    trio_strict("*");
    trio_cut(B);
    trio_begin(B, "SET k b NX");
    trio_pass(1);
    int64_t changed_ms = trio_ms();
    trio_pattern(
        "*", GR_PATTERN_STATES, gr_patterns_horizon(gr_node_patterns(trio_node(B))), "ABC");
    trio_expect(B, "", "-TRYAGAIN");
    trio_check(trio_ms() - changed_ms < HALF_DELAY_MS, "the search ends at its next attempt");
}

static void ignores_a_vote_for_an_unknown_partition(void)
{
    trio_expect(A, "SET k a NX", "OK");
    uint64_t epochs = gr_node_stats(trio_node(A)).strict_epochs;
    receive(A, B,
        (struct gr_message){.type = GR_MSG_VOTE,
            .status = GR_ERR_NOT_COORDINATOR,
            .vote = {trio_node(A)->ring->partitions, &(struct gr_vote_reply){0}}});
    trio_expect(A, "GETDEL k", "a");
    trio_check(gr_node_stats(trio_node(A)).strict_epochs == epochs, "the term continues");
}

// ---- before the switchover ---------------------------------------------------------------------

static void switch_over(int node)
{
    trio_event(node, (struct gr_event){.type = GR_EVENT_SPOKEN, .spoken = GR_SPOKEN_TERMS});
}

// election-2.
static void waits_for_members_that_use_claims(void)
{
    for (int node = A; node < TRIO; node++) {
        trio_config(node)->spoken = GR_SPOKEN_TERMS - 1;
        trio_restart(node);
    }
    trio_mend();
    switch_over(A);
    switch_over(B);
    trio_begin(A, "SET k a NX");
    trio_pass(HALF_DELAY_MS);
    trio_check(agreed_base(A, "k") == 0, "nothing is agreed while C uses claims");
    switch_over(C);
    trio_expect(A, "", "OK");
    trio_check(agreed_base(A, "k") == 1, "the write is agreed afterward");
}

// closing-2, upkeep-1.
static void closes_a_pattern_only_with_states(void)
{
    trio_skip_terms();
    trio_cut(C);
    trio_pattern("*", GR_PATTERN_CLOSED, 0, "ABC");
    trio_pass(TRIMMED_MS);
    trio_check(trio_node(A)->horizon.cutoff == 0, "A reports no cutoff without first states");
    trio_mend();
    trio_check(gr_node_closing(trio_node(A)).cutoff > 0, "all report one when they have states");
}

// A has demoted B. Returns whether A declines a bid of B that avoids that member, or none if it is -1.
static bool declines_bid(int avoided)
{
    struct gr_health *health = &mutable_node(A)->peer[B].health;
    uint64_t declined = trio_reached(A, GR_PROBE_CLAIM_DECLINED);
    uint64_t id = avoided < 0 ? 0 : trio_node(A)->ring->member[avoided].id;
    health->slowness = GR_SLOW_LINK;
    receive(A, B,
        (struct gr_message){.type = GR_MSG_BID, .key = key_of("k"), .bid = {1, &id, avoided >= 0}});
    health->slowness = GR_SLOW_NONE;
    return trio_reached(A, GR_PROBE_CLAIM_DECLINED) > declined;
}

// claim-9.
static void declines_a_demoted_claimant(void)
{
    trio_skip_terms();
    trio_check(declines_bid(-1), "A declines the claim of a slow node");
    trio_check(!declines_bid(A), "it does not if that node finds A slow");
    trio_link(A, C, false);
    trio_check(!declines_bid(-1), "it does not if only that node reaches C");
    trio_check(declines_bid(C), "it does if neither reaches C");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"each copied sibling gets an agreed number", numbers_each_copied_sibling, 2, {0}},
        {"a voter holds the key of a pending write", holds_the_key_of_a_pending_write, 2, {0}},
        {"an agreed write drops a lost value", drops_a_lost_value_from_an_agreed_write, 2, {0}},
        {"two partial replicas serve together", serves_from_two_partial_replicas, 2, {0}},
        {"a partition restarts after a lost write", restarts_after_a_lost_write, 2, {0}},
        {"intact voters restart after a lost write", restarts_with_intact_voters, 2, {0}},
        {"the numbers of restarts grow", restarts_with_growing_numbers, 2, {0}},
        {"a restart keeps a pending write", restarts_with_a_pending_write, 2, {0}},
        {"a site opposes a candidate with a cut link", opposes_a_candidate_with_a_cut_link, 2, {0}},
        {"a site elects one of two candidates", elects_one_of_two_candidates, 2, {0}},
        {"a command does not fall back after a pause", does_not_fall_back_after_a_pause, 2, {0}},
        {"a search ends when its key is no longer strict",
            ends_the_search_for_a_key_that_is_no_longer_strict, 2, {0}},
        {"a vote for an unknown partition is ignored", ignores_a_vote_for_an_unknown_partition, 2,
            {0}},
        {"an election waits for members that use claims", waits_for_members_that_use_claims, 2,
            {0}},
        {"a pattern closes only with states", closes_a_pattern_only_with_states, 2, {0}},
        {"a demoted claimant is declined", declines_a_demoted_claimant, 2, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
