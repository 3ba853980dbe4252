// Tests the agreement on strict writes through faults. Node A coordinates at first.
#include "test/trio.h"

enum { HALF_DELAY_MS = TRIO_DELAY_MS / 2, PREFERRED_MS = 11000, ROUNDS = 50, PAUSE_MS = 100 };

static void begin(void)
{
    trio_strict("*");
    trio_expect(A, "SET k 1", "OK");
    trio_pass(PREFERRED_MS);
}

static uint64_t epochs(int node)
{
    return gr_node_stats(trio_node(node)).strict_epochs;
}

static uint32_t partition_of(const char *key)
{
    return gr_ring_partition(gr_node_config(trio_node(A))->ring, gr_key_slot(gr_bytes_text(key)));
}

// term-3, electors-1.
static void refuses_in_a_minority(void)
{
    begin();
    trio_mute(A, true);
    trio_expect(B, "GET k", "1");
    trio_expect(B, "SET k 2", "OK");
    trio_expect(A, "GET k", "-TRYAGAIN");
    trio_mute(A, false);
}

// voter-1.
static void refuses_an_old_epoch(void)
{
    begin();
    trio_mute(A, true);
    trio_expect(B, "GET k", "1");
    trio_expect(B, "SET k 2", "OK");
    trio_drop(GR_MSG_BEGIN, true);
    trio_mute(A, false);
    trio_expect(A, "GET k", "2");
}

// election-1, term-1, delivery-2. Only A and C have accepted the write, and only A has applied it.
static void completes_a_chosen_write(void)
{
    begin();
    trio_cut(B);
    trio_drop(GR_MSG_DELTA, true);
    trio_drop(GR_MSG_BEGIN, true);
    trio_expect(A, "SET k 2", "-INCOMPLETE");
    trio_cut(A);
    trio_drop(GR_MSG_DELTA, false);
    trio_link(B, C, true);
    trio_drop(GR_MSG_BALLOT, true);
    trio_expect(B, "GET k", "-TRYAGAIN");
    trio_drop(GR_MSG_BALLOT, false);
    trio_expect(B, "GET k", "2");
}

// voter-2, delivery-1.
static void waits_for_the_disks(void)
{
    begin();
    uint64_t writes = trio_sent(GR_MSG_DELTA);
    trio_hold_syncs(true);
    trio_begin(A, "SET k 2");
    trio_pass(HALF_DELAY_MS);
    trio_check(trio_sent(GR_MSG_DELTA) == writes, "no replica has the write yet");
    trio_expect(A, "", "OK");
    trio_hold_syncs(false);
}

// delivery-2. A replica that is only slow would queue every copy.
static void repeats_a_write_ever_less_often(void)
{
    begin();
    uint64_t writes = trio_sent(GR_MSG_DELTA);
    trio_drop(GR_MSG_ACK, true);
    trio_begin(A, "SET k 2");
    trio_pass(3000);
    trio_check(trio_sent(GR_MSG_DELTA) - writes <= 2 * 4, "each replica gets four copies at most");
    trio_drop(GR_MSG_ACK, false);
    trio_expect(A, "", "OK");
}

// term-9.
static void ends_a_term_that_settles_nothing(void)
{
    begin();
    trio_drop(GR_MSG_ACK, true);
    trio_begin(A, "SET k 2");
    trio_pass(1);
    trio_cut(A);
    int64_t began_ms = trio_ms();
    trio_expect(A, "", "-INCOMPLETE");
    trio_check(trio_ms() - began_ms < 4500, "it ends after two timeouts, between two repetitions");
    trio_drop(GR_MSG_ACK, false);
}

static bool delay_proposals(int from, int to, const struct gr_message *message, size_t bytes)
{
    (void)from, (void)to, (void)bytes;
    return message->type == GR_MSG_BALLOT && message->ballot.request->kind == GR_BALLOT_PROPOSE;
}

// term-1, term-2. Only A has accepted the increment.
static void chooses_again_what_it_adopts(void)
{
    begin();
    trio_drop(GR_MSG_BALLOT, true);
    trio_expect(A, "INCR k", "-INCOMPLETE");
    trio_drop(GR_MSG_BALLOT, false);
    uint64_t writes = trio_sent(GR_MSG_DELTA);
    trio_watch(delay_proposals);
    trio_begin(A, "GET k");
    trio_pass(HALF_DELAY_MS);
    trio_check(trio_sent(GR_MSG_DELTA) == writes, "no replica has the write yet");
    trio_expect(A, "", "2");
}

// term-2. The votes for the increment are lost, and B takes over.
static void never_repeats_a_proposal(void)
{
    begin();
    trio_drop(GR_MSG_VOTE, true);
    trio_begin(A, "INCR k");
    trio_pass(1);
    trio_cut(A);
    trio_drop(GR_MSG_VOTE, false);
    trio_expect(B, "GET k", "2");
    trio_expect(A, "", "-INCOMPLETE");
    trio_heal();
    trio_everywhere("GET k", "2");
}

static int delayed_proposals;

static bool delay_first_proposal(int from, int to, const struct gr_message *message, size_t bytes)
{
    return to == B && delay_proposals(from, to, message, bytes) && delayed_proposals++ == 0;
}

// voter-1. B receives two proposals in the wrong order, and is then the only voter that knows the second.
static void keeps_the_highest_state(void)
{
    begin();
    delayed_proposals = 0;
    trio_watch(delay_first_proposal);
    trio_expect(A, "SET k 2", "OK");
    trio_cut(C);
    trio_expect(A, "SET k 3", "OK");
    trio_pass(TRIO_DELAY_MS);
    trio_cut(A);
    trio_link(B, C, true);
    trio_expect(C, "GET k", "3");
}

// election-4.
static void skips_a_replica_that_is_behind(void)
{
    begin();
    trio_restart(A);
    trio_mend();
    trio_cut(A);
    trio_expect(B, "SET k 2", "OK");
    trio_pass(PREFERRED_MS);
    trio_cut(B);
    trio_drop(GR_MSG_BEGIN, true);
    trio_link(A, C, true);
    trio_expect(A, "GET k", "2");
}

static void let_each_miss_a_write(void)
{
    enum { TRIMMED_MS = 2100 }; // A new coordinator would send a pending write again.
    begin();
    trio_drop(GR_MSG_BEGIN, true);
    for (int node = B; node <= C; node++) {
        trio_cut(node);
        trio_expect(A, "APPEND k x", node == B ? "2" : "3");
        trio_pass(TRIMMED_MS);
        trio_heal();
    }
}

// election-5.
static void exchanges_when_all_are_behind(void)
{
    let_each_miss_a_write();
    trio_cut(A);
    trio_drop(GR_MSG_BEGIN, false);
    trio_expect(C, "GET k", "1xx");
}

// exchange-12. Both survivors have begun an exchange that gets no answer.
static void ends_stalled_exchanges(void)
{
    let_each_miss_a_write();
    int64_t timeout_ms = trio_config(A)->write_timeout.ns / 1000000, began_ms = trio_ms();
    trio_repair(B);
    trio_repair(C);
    trio_pass(PAUSE_MS);
    trio_mute(A, true);
    trio_drop(GR_MSG_BEGIN, false);
    while (trio_ask(C, "GET k")[0] == '-' && trio_ms() - began_ms < 3 * timeout_ms)
        continue;
    trio_check(trio_ms() - began_ms < 3 * timeout_ms, "they do not wait for its timeout");
    trio_expect(C, "GET k", "1xx");
    trio_mute(A, false);
}

static bool has_insisted;

static bool note_insisting(int from, int to, const struct gr_message *message, size_t bytes)
{
    (void)from, (void)to, (void)bytes;
    has_insisted |= message->type == GR_MSG_COMMAND && message->command->insists;
    return false;
}

// search-4. B's command waits for a lock at its last choice C, while A takes over.
static void forgets_the_wait_for_a_key(void)
{
    enum { BEFORE_PREFERRED_MS = 9000, WAIT_MS = 1100 };
    begin();
    trio_low_space(A, true);
    trio_low_space(B, true);
    trio_expect(C, "GET k", "1");
    trio_check(epochs(C) > 0, "C coordinates");
    trio_low_space(A, false);
    trio_low_space(B, false);
    trio_pass(BEFORE_PREFERRED_MS + WAIT_MS / 2);
    trio_hold_lock("k", true);
    has_insisted = false;
    trio_watch(note_insisting);
    trio_begin(B, "INCR k");
    trio_pass(WAIT_MS / 2);
    trio_expect(A, "GET {k}other", "nil");
    trio_hold_lock("k", false);
    trio_expect(B, "", "2");
    trio_check(!has_insisted, "no command insists");
}

// voter-3. Only A and B had the second write.
static void gives_a_new_disk_no_vote(void)
{
    begin();
    trio_cut(C);
    trio_expect(A, "SET k 2", "OK");
    trio_mute(A, true);
    trio_replace_disk(B);
    trio_cut(A);
    trio_expect(C, "GET k", "-TRYAGAIN");
    trio_mute(A, false);
    trio_mend();
    trio_check(gr_node_transfers(trio_node(B)).voting == 0, "the new disk has become a voter");
    trio_cut(A);
    trio_expect(C, "GET k", "2");
}

static void gives_an_old_copy_no_vote(void)
{
    begin();
    trio_cut(A);
    trio_event(B, (struct gr_event){.type = GR_EVENT_OLD_COPY});
    trio_expect(C, "GET k", "-TRYAGAIN");
    trio_heal();
    trio_everywhere("GET k", "1");
}

// strict_task-3. A transaction of C commits after two changes of the coordinator.
static void ends_a_lock_with_its_term(void)
{
    begin();
    struct gr_request request = {.op = GR_OP_UPDATE,
        .verb = GR_VERB_APPEND,
        .key = gr_key_make(gr_bytes_text("default"), gr_bytes_text("k")),
        .value = gr_bytes_text("x"),
        .transaction = {.number = UINT32_MAX, .time = {1}}};
    trio_event(C, (struct gr_event){.type = GR_EVENT_REQUEST, .request = &request});
    trio_link(A, B, false);
    trio_expect(B, "SET k 2", "OK");
    trio_mend();
    uint64_t before = epochs(A);
    trio_expect(A, "GET {k}other", "nil");
    trio_check(epochs(A) > before, "A coordinates again");
    request.op = GR_OP_COMMIT;
    trio_event(C, (struct gr_event){.type = GR_EVENT_REQUEST, .request = &request});
    trio_pass(PAUSE_MS);
    trio_check(trio_stored(A, "k").count == 1, "the commit has written nothing");
    trio_everywhere("GET k", "2");
}

// election-3, term-6.
static void survives_a_cut_link(void)
{
    begin();
    trio_link(A, B, false);
    uint64_t before = epochs(A) + epochs(B);
    for (int i = 0; i < ROUNDS; i++) {
        trio_check(trio_ask(i % TRIO, "INCR k")[0] != '-', "every increment succeeds");
        trio_pass(PAUSE_MS);
    }
    trio_check(epochs(A) + epochs(B) == before, "only the node that reaches both takes over");
}

// search-3. B coordinates. As a sender it avoids C, and its first choice is A.
static void keeps_a_usable_coordinator(void)
{
    begin();
    trio_low_space(A, true);
    trio_expect(B, "GET k", "1");
    trio_check(epochs(B) > 0, "B coordinates");
    trio_low_space(A, false);
    trio_pass(PREFERRED_MS / 3);
    trio_link(B, C, false);
    trio_pass(PAUSE_MS);
    uint64_t before = epochs(A);
    trio_expect(B, "INCR k", "2");
    trio_check(epochs(A) == before, "B remains the coordinator");
}

// election-2. A hears C first, and must still wait for the answer of the coordinator B.
static void asks_the_coordinator(void)
{
    begin();
    trio_cut(A);
    trio_expect(B, "GET k", "1");
    trio_heal();
    trio_pass(PREFERRED_MS);
    trio_restart(A);
    trio_pass(PREFERRED_MS); // A node that has just started leaves the term alone.
    trio_delay(B, true);
    trio_expect(A, "GET k", "1");
    trio_check(epochs(A) == 1, "the first owner has taken over");
}

// term-8.
static void confirms_after_an_absence(void)
{
    begin();
    trio_cut(A);
    trio_expect(B, "INCR k", "2");
    trio_heal();
    trio_expect(A, "INCR k", "3");
}

static void restarts_without_an_error(void)
{
    begin();
    for (int i = 0; i < ROUNDS; i++) {
        int node = i % TRIO, client = (i + 1) % TRIO;
        trio_event(
            node, (struct gr_event){.type = GR_EVENT_SERVICE, .service = GR_SERVICE_DRAINING});
        trio_check(trio_ask(client, "INCR k")[0] != '-', "it works while a node drains");
        trio_cut(node);
        trio_check(trio_ask(client, "INCR k")[0] != '-', "it works while that node is down");
        trio_restart(node);
        trio_check(trio_ask(node, "INCR k")[0] != '-', "it works at the restarted node");
    }
    trio_everywhere("GET k", "151");
}

// election-6. A drains between the first and the second lock of a block.
static void hands_over_during_a_block(void)
{
    begin();
    trio_expect(B, "SET {k}a 1", "OK");
    trio_expect(B, "MULTI", "OK");
    trio_expect(B, "INCR k", "QUEUED");
    trio_expect(B, "INCR {k}a", "QUEUED");
    int64_t began_ms = trio_ms();
    trio_delay(B, true);
    trio_begin(B, "EXEC");
    trio_pass(1);
    trio_delay(B, false);
    trio_event(A, (struct gr_event){.type = GR_EVENT_SERVICE, .service = GR_SERVICE_DRAINING});
    trio_expect(B, "", "[2 2]");
    trio_check(trio_ms() - began_ms < 3 * TRIO_DELAY_MS, "the election waits for no timeout");
}

static bool was_joint;

static bool note_joint(int from, int to, const struct gr_message *message, size_t bytes)
{
    was_joint |=
        delay_proposals(from, to, message, bytes) && message->ballot.request->state->next.count > 0;
    return false;
}

// term-7, upkeep-3.
static void follows_the_ring(void)
{
    trio_anew_with(1);
    begin();
    was_joint = false;
    trio_watch(note_joint);
    trio_drop(GR_MSG_BALLOT, true);
    trio_ring("B", "ABC");
    trio_mend();
    trio_check(gr_node_has(trio_node(A), partition_of("k")), "a voter keeps its replica");
    trio_drop(GR_MSG_BALLOT, false);
    trio_mend();
    trio_check(was_joint, "the old and the new voters decide together");
    for (int node = A; node < TRIO; node++)
        trio_check(gr_node_transfers(trio_node(node)).voting == 0, "the voters are the owners");
    trio_check(!gr_node_has(trio_node(A), partition_of("k")), "a former voter drops its replica");
    trio_cut(A);
    trio_expect(C, "INCR k", "2");
}

// term-7. A's term has a promise of B's first disk.
static void readmits_a_node(void)
{
    trio_anew_with(2);
    begin();
    trio_restart(A);
    trio_mend();
    trio_drop(GR_MSG_BALLOT, true);
    trio_ring("AC", "ABC");
    trio_begin(A, "INCR k");
    trio_pass(1);
    trio_drop(GR_MSG_BALLOT, false);
    trio_expect(A, "", "2");
    trio_mend();
    trio_drop(GR_MSG_BALLOT, true);
    trio_replace_disk(B);
    trio_drop(GR_MSG_BALLOT, false);
    trio_ring("AB", "ABC");
    trio_expect(A, "INCR k", "3");
    trio_mend();
    trio_expect(B, "INCR k", "4");
}

// term-9. The nodes answer everything but the write.
static void waits_for_slow_replicas(void)
{
    begin();
    trio_drop(GR_MSG_ACK, true);
    trio_begin(A, "INCR k");
    trio_pass(5 * trio_config(A)->write_timeout.ns / 2000000);
    trio_drop(GR_MSG_ACK, false);
    trio_expect(A, "", "2");
}

// restart-2.
static void founds_with_all_members(void)
{
    trio_skip_terms(); // The partitions would otherwise have their states already.
    trio_anew_with(2);
    for (int node = A; node < TRIO; node++) {
        trio_config(node)->skips_terms = false;
        trio_config(node)->spoken = GR_SPOKEN_OLDEST;
        trio_restart(node);
    }
    trio_cut(C);
    for (int node = A; node < TRIO; node++)
        trio_event(node, (struct gr_event){.type = GR_EVENT_SPOKEN, .spoken = GR_SPOKEN_TERMS});
    trio_expect(A, "SET k 1 NX", "-TRYAGAIN");
    trio_pass(PREFERRED_MS);
    trio_check(gr_node_transfers(trio_node(A)).voting > 0, "no partition has a state");
    trio_mend();
    trio_check(gr_node_transfers(trio_node(A)).voting == 0, "all partitions have one");
}

static void lose_two_disks(void)
{
    begin();
    trio_drop(GR_MSG_BALLOT, true);
    trio_replace_disk(A);
    trio_replace_disk(B);
    trio_drop(GR_MSG_BALLOT, false);
    trio_mend();
}

// restart-1, restart-3, restart-4.
static void restarts_when_asked(void)
{
    lose_two_disks();
    trio_everywhere("GET k", "-TRYAGAIN");
    trio_check(gr_node_is_refusing(trio_node(A), partition_of("k")), "the partition refuses");
    trio_event(C, (struct gr_event){.type = GR_EVENT_ACCEPT_LOSS});
    trio_mend();
    trio_expect(B, "INCR k", "2");
    for (int node = A; node < TRIO; node++) {
        const struct gr_clock *clock = gr_node_clock(trio_node(node), partition_of("k"));
        trio_check(gr_node_stats(trio_node(node)).strict_refusing == 0, "no partition refuses");
        trio_check(gr_clock_base(clock, GR_STRICT_ACTOR) > UINT32_MAX, "no number is used again");
    }
}

static void restarts_in_memory(void)
{
    for (int node = A; node < TRIO; node++) {
        trio_config(node)->is_volatile = true;
        trio_restart(node);
    }
    trio_mend();
    lose_two_disks();
    trio_expect(B, "INCR k", "2");
}

// The polls of the only owner do not ask B and C, which have promised many of its earlier epochs.
static void overtakes_old_promises(void)
{
    enum { REFUSING_MS = 200000, NOTICE_MS = 10000 };
    trio_anew_with(1);
    begin();
    trio_replace_disk(A);
    trio_pass(REFUSING_MS);
    trio_replace_disk(A);
    trio_pass(NOTICE_MS);
    trio_check(gr_node_is_refusing(trio_node(A), partition_of("k")), "the loss is noticed");
}

// execute-8. The merge of a TTL update and a delete has only the TTL.
static void purges_a_lone_ttl(void)
{
    enum { EXPIRY_MS = 1800000 };
    trio_expect(A, "HSET h a 1", "1");
    trio_mend();
    trio_cut(C);
    trio_expect(C, "EXPIRE h 300", "1");
    trio_expect(A, "DEL h", "1");
    trio_mend();
    trio_strict("*");
    struct gr_record stored = trio_stored(A, "h");
    trio_check(gr_record_elements(&stored) == 1, "the TTL is left");
    trio_pass(EXPIRY_MS);
    trio_nothing_is_left("h");
}

static bool has_proposed;

static bool delay_restart(int from, int to, const struct gr_message *message, size_t size)
{
    (void)from, (void)to, (void)size;
    bool proposes = message->type == GR_MSG_BALLOT &&
                    message->ballot.request->kind == GR_BALLOT_PROPOSE &&
                    message->ballot.partition == partition_of("k");
    has_proposed |= proposes;
    return proposes;
}

// restart-5.
static void restarts_only_when_chosen(void)
{
    lose_two_disks();
    has_proposed = false;
    trio_watch(delay_restart);
    trio_event(A, (struct gr_event){.type = GR_EVENT_ACCEPT_LOSS});
    for (int ms = 0; ms < PREFERRED_MS && !has_proposed; ms++)
        trio_pass(1);
    trio_check(has_proposed, "a new state is proposed");
    for (int node = A; node < TRIO; node++)
        trio_check(gr_clock_base(gr_node_clock(trio_node(node), partition_of("k")),
                       GR_STRICT_ACTOR) < UINT32_MAX,
            "no clock has its numbers yet");
    trio_watch(NULL);
    trio_mend();
}

// restart-6. All nodes lose their memory after they have accepted the new state, and before it is known to be chosen.
static void finishes_an_interrupted_restart(void)
{
    lose_two_disks();
    has_proposed = false;
    trio_watch(delay_restart);
    trio_event(A, (struct gr_event){.type = GR_EVENT_ACCEPT_LOSS});
    for (int ms = 0; ms < PREFERRED_MS && !has_proposed; ms++)
        trio_pass(1);
    trio_watch(NULL);
    trio_drop(GR_MSG_VOTE, true);
    trio_pass(TRIO_DELAY_MS + HALF_DELAY_MS);
    for (int node = A; node < TRIO; node++)
        trio_restart(node);
    trio_drop(GR_MSG_VOTE, false);
    trio_mend();
    trio_expect(B, "INCR k", "2");
}

static int candidate;

static bool delay_prepare(int from, int to, const struct gr_message *message, size_t size)
{
    (void)to, (void)size;
    bool prepares = message->type == GR_MSG_BALLOT &&
                    message->ballot.request->kind == GR_BALLOT_PREPARE &&
                    message->ballot.partition == partition_of("k");
    candidate = prepares && candidate < 0 ? from : candidate;
    return prepares;
}

// restart-3. The candidate's store fails while it waits for the promises.
static void restarts_only_with_a_store(void)
{
    lose_two_disks();
    candidate = -1;
    trio_watch(delay_prepare);
    trio_event(A, (struct gr_event){.type = GR_EVENT_ACCEPT_LOSS});
    for (int ms = 0; ms < PREFERRED_MS && candidate < 0; ms++)
        trio_pass(1);
    trio_check(candidate == A, "the first owner asks for promises");
    trio_pass(HALF_DELAY_MS);
    trio_event(A, (struct gr_event){.type = GR_EVENT_STORE, .status = GR_ERR_IO});
    trio_pass(TRIO_DELAY_MS);
    trio_check(gr_node_is_refusing(trio_node(A), partition_of("k")), "it does not restart");
    trio_watch(NULL);
    trio_restart(A);
    trio_mend();
    trio_expect(B, "INCR k", "2");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"a minority refuses reads", refuses_in_a_minority, 2, {GR_CANARY_STRICT_MINORITY}},
        {"voters refuse an old epoch", refuses_an_old_epoch, 2, {GR_CANARY_STRICT_PROMISE_BROKEN}},
        {"a chosen write is completed", completes_a_chosen_write, 2,
            {GR_CANARY_STRICT_FIRST_ADOPTED, GR_CANARY_STRICT_PENDING_DROPPED,
                GR_CANARY_STRICT_SETTLED_EARLY}},
        {"a read finds a chosen write", completes_a_chosen_write, 2,
            {GR_CANARY_STRICT_READS_ORDINARY}},
        {"a write waits for the voters' disks", waits_for_the_disks, 2,
            {GR_CANARY_STRICT_VOTE_UNSYNCED, GR_CANARY_STRICT_APPLIED_EARLY}},
        {"a write is repeated ever less often", repeats_a_write_ever_less_often, 2, {0}},
        {"a term that settles nothing ends", ends_a_term_that_settles_nothing, 2, {0}},
        {"an adopted write is chosen again", chooses_again_what_it_adopts, 2, {0}},
        {"a proposed command never runs again", never_repeats_a_proposal, 2,
            {GR_CANARY_STRICT_PROPOSAL_REPEATED}},
        {"a voter keeps the highest state", keeps_the_highest_state, 2, {0}},
        {"a replica that is behind is not read", skips_a_replica_that_is_behind, 2,
            {GR_CANARY_STRICT_READS_BEHIND}},
        {"survivors exchange what they lack", exchanges_when_all_are_behind, 2, {GR_CANARY_NONE}},
        {"survivors end stalled exchanges", ends_stalled_exchanges, 2, {0}},
        {"a queued command deposes nobody", forgets_the_wait_for_a_key, 2, {0}},
        {"a new disk has no vote", gives_a_new_disk_no_vote, 2, {0}},
        {"an old copy has no vote", gives_an_old_copy_no_vote, 2, {0}},
        {"a lock ends with its term", ends_a_lock_with_its_term, 2, {0}},
        {"one cut link causes no error", survives_a_cut_link, 2, {0}},
        {"a sender deposes only a node that it avoids", keeps_a_usable_coordinator, 2, {0}},
        {"a candidate asks the coordinator", asks_the_coordinator, 2,
            {GR_CANARY_STRICT_UNANNOUNCED}},
        {"a returning coordinator confirms first", confirms_after_an_absence, 2, {0}},
        {"a rolling restart causes no error", restarts_without_an_error, 2, {GR_CANARY_NONE}},
        {"a block does not wait for its own lock", hands_over_during_a_block, 2, {0}},
        {"the voters follow the ring", follows_the_ring, 1, {0}},
        {"a node returns with a new disk", readmits_a_node, 2, {0}},
        {"slow replicas get more time", waits_for_slow_replicas, 2, {0}},
        {"the first state needs all members", founds_with_all_members, 2,
            {GR_CANARY_STRICT_FOUNDED_BY_FEW}},
        {"a restart changes no clock before it is chosen", restarts_only_when_chosen, 2, {0}},
        {"the operator restarts a partition", restarts_when_asked, 2,
            {GR_CANARY_STRICT_RESTARTS_UNASKED}},
        {"another term finishes a restart", finishes_an_interrupted_restart, 2, {0}},
        {"a failed store restarts nothing", restarts_only_with_a_store, 2, {GR_CANARY_NONE}},
        {"a new disk overtakes old promises", overtakes_old_promises, 1, {GR_CANARY_NONE}},
        {"a TTL without elements is purged", purges_a_lone_ttl, 1, {GR_CANARY_NONE}},
        {"stores in memory restart by themselves", restarts_in_memory, 2, {GR_CANARY_NONE}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
