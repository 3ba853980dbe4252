// Tests which node gets a term, and that rivals do not take it needlessly. Node A coordinates at first.
#include "test/trio_terms.h"

enum { STEADY_MS = 5000 };

static int64_t failover_ms(void)
{
    return trio_config(A)->failover_timeout.ns / 1'000'000;
}

// voter-1. C has polled before A's term began, and its request arrives late.
static void refuses_a_late_candidate(void)
{
    trio_expect(A, "GETDEL k", "nil");
    uint64_t term = voter_of(A, "k")->term->id;
    struct gr_epoch late = {voter_of(A, "k")->row.promised.number, UINT64_MAX};
    for (int node = A; node <= B; node++)
        receive_ballot(node, C, "k", (struct gr_ballot){.kind = GR_BALLOT_PREPARE, .epoch = late});
    trio_expect(A, "SET k a NX", "OK");
    const struct gr_term *after = voter_of(A, "k")->term;
    trio_check(after != NULL && after->id == term, "the term has gone on");
}

static bool delay_ballots_of_c_to_a(
    int from, int to, const struct gr_message *message, size_t /*bytes*/)
{
    return from == C && to == A && message->type == GR_MSG_BALLOT;
}

// election-2. A's term has ended. C polls, B takes the term, and only then does A get C's poll.
static void asks_a_new_coordinator_again(void)
{
    trio_expect(A, "GETDEL k", "nil");
    gr_term_step_down(mutable_node(A), voter_of(A, "k")->term);
    trio_pass(TRIO_DELAY_MS);
    trio_watch(delay_ballots_of_c_to_a);
    for (int node = C; node >= B; node--) {
        (void)gr_term_begin(mutable_node(node), partition_of("k"),
            &(struct gr_candidacy){.use = GR_USE_ORDINARY}, false);
        trio_pass(TRIO_DELAY_MS / 10);
    }
    struct gr_epoch epoch = voter_of(B, "k")->row.promised;
    trio_check(epoch.run == trio_config(B)->run, "B has the term");
    trio_pass(3 * (int64_t)TRIO_DELAY_MS);
    trio_check(voter_of(B, "k")->row.promised.number == epoch.number, "B is not deposed");
}

static bool delay_commit(
    int /*from*/, int /*to*/, const struct gr_message *message, size_t /*bytes*/)
{
    return message->type == GR_MSG_COMMAND && message->command->kind == GR_COMMAND_COMMIT;
}

// term-6. C has promised a candidate that gave up, so it refuses A's next proposal.
static void keeps_its_locks_beside_one_opponent(void)
{
    trio_expect(A, "SET k old NX", "OK");
    trio_watch(delay_commit);
    trio_expect(B, "MULTI", "OK");
    trio_expect(B, "GET k", "QUEUED");
    trio_expect(B, "APPEND k +", "QUEUED");
    trio_begin(B, "EXEC");
    trio_pass(1);
    struct gr_epoch abandoned = {voter_of(A, "k")->row.promised.number + 1, trio_config(B)->run};
    receive_ballot(C, B, "k", (struct gr_ballot){.kind = GR_BALLOT_PREPARE, .epoch = abandoned});
    trio_slow(B, (struct trio_slowness){.sync_ms = 5}); // C's vote arrives during the round.
    trio_expect(A, "SET {k}other a NX", "OK");
    trio_check(voter_of(A, "k")->term->is_opposed, "A has met C's promise");
    trio_expect(B, "", "[old 4]");
    trio_check(gr_node_stats(trio_node(B)).restarts == 0, "the block has kept its lock");
    trio_expect(C, "APPEND k +", "5");
}

static int insisting_commands;

static bool count_insisting(
    int /*from*/, int to, const struct gr_message *message, size_t /*bytes*/)
{
    insisting_commands += to == A && message->type == GR_MSG_COMMAND && message->command->insists;
    return false;
}

// search-4. A yields to C, which B cannot reach.
static void does_not_insist_during_a_handover(void)
{
    trio_expect(A, "GETDEL k", "nil");
    trio_pass(failover_ms());
    trio_hold_lock("k", true);
    trio_link(B, C, false);
    receive_ballot(A, C, "k", (struct gr_ballot){.kind = GR_BALLOT_POLL, .bid = GR_BID_NEEDED});
    insisting_commands = 0;
    trio_watch(count_insisting);
    trio_begin(B, "SET {k}other b NX");
    trio_pass(3 * failover_ms());
    trio_check(insisting_commands == 1, "B has insisted only until it met the handover");
    trio_hold_lock("k", false);
    trio_expect(B, "", "OK");
}

static bool has_asked_c;

static bool delay_command_to_c(
    int /*from*/, int to, const struct gr_message *message, size_t /*bytes*/)
{
    bool asks_c = to == C && message->type == GR_MSG_COMMAND;
    has_asked_c |= asks_c;
    return asks_c;
}

static void lose_votes(int64_t ms)
{
    trio_drop(GR_MSG_VOTE, true);
    trio_pass(ms);
    trio_drop(GR_MSG_VOTE, false);
}

// search-2. B cannot reach A. The polls of B and C together take more than write_timeout, and both are opposed.
static void insists_after_a_slow_first_pass(void)
{
    int64_t poll_ms = trio_config(A)->write_timeout.ns / 2'000'000 + TRIO_DELAY_MS / 2;
    trio_expect(A, "GETDEL k", "nil");
    trio_restart(C);
    trio_link(A, B, false);
    has_asked_c = false;
    trio_watch(delay_command_to_c);
    trio_drop(GR_MSG_VOTE, true);
    trio_begin(B, "SET k b NX");
    lose_votes(poll_ms);
    for (int ms = 0; ms < STEADY_MS && !has_asked_c; ms++)
        trio_pass(1);
    lose_votes(poll_ms);
    trio_expect(B, "", "OK");
}

// route-9. A's disk fills during its election, which makes it oppose the others.
static void waits_for_an_owner_with_space(void)
{
    trio_expect(A, "GETDEL k", "nil");
    trio_restart(A);
    delay_votes_to_a();
    trio_begin(A, "GETDEL k");
    for (int ms = 0; ms < STEADY_MS && !prepares(A, "k"); ms++)
        trio_pass(1);
    trio_check(prepares(A, "k"), "A asks for promises");
    trio_low_space(A, true);
    trio_expect(B, "SET k b NX", "OK");
    (void)trio_ask(A, "%s", "");
}

// B has the term, and C cannot reach it. A has run for `uptime_ms`.
static int64_t time_command_beside_cut_link(int64_t uptime_ms)
{
    trio_cut(A);
    trio_expect(B, "GETDEL k", "nil");
    trio_heal();
    trio_restart(A);
    trio_expect(B, "SET {k}other b NX", "OK"); // A learns the epoch.
    trio_pass(uptime_ms);
    trio_link(B, C, false);
    int64_t began_ms = trio_ms();
    trio_expect(C, "SET k c NX", "OK");
    return trio_ms() - began_ms;
}

// election-2.
static void a_restarted_node_leaves_the_term(void)
{
    trio_check(time_command_beside_cut_link(failover_ms()) >= 2 * failover_ms(),
        "A bids only when the command insists");
}

static void a_steady_node_takes_the_term(void)
{
    trio_check(time_command_beside_cut_link(STEADY_MS) < failover_ms(), "A bids at once");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"a voter refuses a late candidate", refuses_a_late_candidate, 2, {0}},
        {"a candidate asks a new coordinator again", asks_a_new_coordinator_again, 2, {0}},
        {"a term keeps its locks beside one opponent", keeps_its_locks_beside_one_opponent, 2, {0}},
        {"a command does not insist during a handover", does_not_insist_during_a_handover, 2, {0}},
        {"a command insists after a slow first pass", insists_after_a_slow_first_pass, 2, {0}},
        {"a command waits for an owner with space", waits_for_an_owner_with_space, 2, {0}},
        {"a node that has just started leaves the term", a_restarted_node_leaves_the_term, 2, {0}},
        {"a steady node takes the term for a sender", a_steady_node_takes_the_term, 2, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
