// Tests terms whose messages, disks or ring change at a bad moment. Node A coordinates at first.
#include <string.h>

#include "core/request/coordinate.h"
#include "test/trio_terms.h"
#include "test/unit/large_keys.h"

enum { HALF_DELAY_MS = TRIO_DELAY_MS / 2, UPKEEP_MS = 5000 };

// Only `node` sees its link to `peer` break and return.
static void flap_link(int node, int peer)
{
    for (int up = 0; up < 2; up++)
        trio_event(node, (struct gr_event){.type = GR_EVENT_LINK,
                             .peer = (uint16_t)peer,
                             .up = up,
                             .run = trio_config(peer)->run});
}

// ---- lock requests -----------------------------------------------------------------------------

// The first two lock requests that A has been sent.
static struct gr_message lock_request[2];
static int lock_requests, commits;

static void note_lock_request(int to, const struct gr_message *message)
{
    if (to != A || message->type != GR_MSG_COMMAND || message->command->kind != GR_COMMAND_LOCK ||
        lock_requests == GR_COUNT(lock_request))
        return;
    struct gr_command *command = gr_arena_new(&trio.arena, struct gr_command);
    gr_command_copy(&trio.arena, message->command, command);
    struct gr_message *copy = &lock_request[lock_requests++];
    *copy = *message;
    copy->command = command;
    copy->key = command->request.key;
}

static bool delay_first_commit(
    int /*from*/, int to, const struct gr_message *message, size_t /*bytes*/)
{
    note_lock_request(to, message);
    return message->type == GR_MSG_COMMAND && message->command->kind == GR_COMMAND_COMMIT &&
           ++commits == 1;
}

static bool delay_results(int /*from*/, int to, const struct gr_message *message, size_t /*bytes*/)
{
    note_lock_request(to, message);
    return message->type == GR_MSG_RESULT && message->result->grant != NULL;
}

static void begin_block_at_b(trio_watcher *watcher)
{
    trio_expect(A, "SET k old NX", "OK");
    lock_requests = commits = 0;
    trio_watch(watcher);
    trio_expect(B, "MULTI", "OK");
    trio_expect(B, "GET k", "QUEUED");
    trio_expect(B, "APPEND k +", "QUEUED");
    trio_begin(B, "EXEC");
    trio_pass(1);
}

// locks-2.
static void notices_a_lock_that_was_taken_again(void)
{
    begin_block_at_b(delay_first_commit);
    flap_link(A, B);
    trio_expect(A, "SET k newer XX", "OK");
    receive(A, B, lock_request[0]);
    trio_expect(B, "", "[newer 6]");
    trio_everywhere("GET k", "newer+");
}

// route-2. The attempts can have different modes.
static void tells_its_attempts_apart(void)
{
    begin_block_at_b(delay_results);
    flap_link(B, A);
    trio_expect(B, "", "[old 4]");
    trio_check(lock_requests == 2, "B has asked A again");
    trio_check(lock_request[0].id != lock_request[1].id, "the first grant cannot answer that");
}

static bool delay_second_lock(
    int /*from*/, int to, const struct gr_message *message, size_t /*bytes*/)
{
    int before = lock_requests;
    note_lock_request(to, message);
    return before == 1 && lock_requests == 2;
}

// commit_parts-4. The block would otherwise overwrite the result of the next holder.
static void checks_a_lock_that_it_deletes(void)
{
    trio_check(partition_of("lock") != partition_of("k"), "the keys are in two partitions");
    trio_expect(A, "SET lock b NX", "OK");
    trio_expect(A, "GETDEL k", "nil");
    trio_expect(B, "WATCH lock", "OK");
    lock_requests = 0;
    trio_watch(delay_second_lock);
    trio_expect(B, "MULTI", "OK");
    trio_expect(B, "SET k b", "QUEUED");
    trio_expect(B, "DEL lock", "QUEUED");
    trio_begin(B, "EXEC");
    trio_pass(HALF_DELAY_MS);
    flap_link(A, B);
    trio_expect(A, "SET lock a XX", "OK");
    trio_expect(A, "SET k a NX", "OK");
    trio_expect(B, "", "nil");
    trio_everywhere("MGET lock k", "[a a]");
}

static bool delay_read_after_commit(
    int /*from*/, int /*to*/, const struct gr_message *message, size_t /*bytes*/)
{
    if (message->type != GR_MSG_COMMAND)
        return false;
    commits += message->command->kind == GR_COMMAND_COMMIT;
    return message->command->kind == GR_COMMAND_LOCK && commits > 0 && ++lock_requests == 1;
}

// exceptions-5. Each member has a share of A, so the DEL takes several commits.
static void deletes_in_steps_despite_a_lost_lock(void)
{
    use_tiny_sizes(BATCH);
    add_members();
    for (int i = 0; i < MEMBERS; i++)
        (void)trio_ask(A, "ZINCRBY z 1 m%d", i);
    trio_mend();
    trio_cut(A);
    trio_expect(B, "GETDEL {z}other", "nil");
    lock_requests = commits = 0;
    trio_watch(delay_read_after_commit);
    trio_begin(C, "DEL z");
    trio_pass(HALF_DELAY_MS);
    trio_check(commits == 1, "a part is deleted");
    flap_link(B, C);
    trio_expect(C, "", "1");
    trio_expect(B, "EXISTS z", "0");
}

// ---- coordinators ------------------------------------------------------------------------------

// execute-3.
static void passes_a_command_on_when_its_disk_fills(void)
{
    trio_expect(A, "GETDEL k", "nil");
    trio_slow(A, (struct trio_slowness){.distance_ms = HALF_DELAY_MS / 2});
    trio_begin(A, "SET k a NX");
    trio_pass(1);
    trio_low_space(A, true);
    trio_expect(A, "", "OK");
}

// execute_reply-2.
static void commits_when_the_voters_have_space_again(void)
{
    for (int node = B; node <= C; node++)
        trio_low_space(node, true);
    trio_expect(A, "SET {t}a 1 NX", "-OOM");
    trio_expect(A, "MSETNX {t}a 1 {t}b 1", "-OOM");
    trio_pass(UPKEEP_MS);
    trio_low_space(C, false);
    trio_slow(C, (struct trio_slowness){.distance_ms = 1}); // B's vote ends each round.
    trio_expect(A, "MSETNX {t}a 1 {t}b 1", "1");
}

// term-6.
static void yields_despite_a_slow_put(void)
{
    trio_expect(A, "GETDEL k", "nil");
    trio_drop(GR_MSG_ACK, true);
    trio_begin(A, "INCR k");
    trio_pass(1);
    gr_term_step_down(mutable_node(A), voter_of(A, "k")->term);
    const struct gr_node_config *config = trio_config(A);
    trio_pass(
        (config->write_timeout.ns / 2 + config->failover_timeout.ns) / 1'000'000 + TRIO_DELAY_MS);
    trio_check(voter_of(A, "k")->term == NULL, "the term has ended");
    trio_expect(A, "", "-INCOMPLETE");
}

// delivery-2.
static void yields_despite_its_slow_replica(void)
{
    trio_expect(A, "GETDEL k", "nil");
    delay_votes_to_a();
    trio_begin(A, "SET k a NX");
    trio_pass(HALF_DELAY_MS);
    int64_t timeout_ms = trio_config(A)->write_timeout.ns / 1'000'000;
    gr_cache_clear(mutable_node(A));
    trio_slow(A, (struct trio_slowness){.read_ms = 2 * timeout_ms});
    gr_term_step_down(mutable_node(A), voter_of(A, "k")->term);
    trio_pass(timeout_ms / 2 + TRIO_DELAY_MS);
    trio_check(voter_of(A, "k")->term == NULL, "the term has ended");
    trio_expect(A, "", "OK");
}

static int reported_copies;

static bool note_copies(
    int /*from*/, int /*to*/, const struct gr_message *message, size_t /*bytes*/)
{
    if (message->type == GR_MSG_RESULT)
        reported_copies = message->result->acks;
    return false;
}

// execute_reply-4.
static void reports_its_copies_after_n_has_grown(void)
{
    trio_anew_with(1);
    trio_expect(B, "GETDEL k", "nil");
    trio_drop(GR_MSG_DELTA, true);
    trio_hold_syncs(true);
    trio_watch(note_copies);
    trio_begin(B, "SET k a NX");
    trio_pass(TRIO_DELAY_MS + HALF_DELAY_MS);
    trio_ring("ABC", "ABC");
    trio_expect(B, "", "OK");
    trio_check(reported_copies == 1, "only A has the write");
}

static void raise_quorums(int node)
{
    const struct gr_node_config *config = trio_config(node);
    trio_event(node, (struct gr_event){.type = GR_EVENT_AGREED,
                         .r = 2,
                         .w = 2,
                         .durability = config->durability,
                         .value_max = config->value_max,
                         .siblings_max = config->siblings_max,
                         .number = config->background.bandwidth});
}

// sloppy_quorum-10.
static void writes_before_new_owners_have_the_ring(void)
{
    trio_anew_with(1);
    trio_ring("ABC", "A");
    raise_quorums(A);
    trio_begin(A, "SET k a");
    trio_pass(HALF_DELAY_MS);
    for (int node = B; node <= C; node++)
        trio_event(node, (struct gr_event){.type = GR_EVENT_RING, .ring = &trio.later_ring[0]});
    trio_expect(A, "", "OK");
}

// classes-1. The command has the quorums of one replica.
static void agrees_after_n_has_grown(void)
{
    trio_anew_with(1);
    trio_expect(A, "SET {t}a 1 NX", "OK");
    lock_requests = 0;
    trio_watch(delay_results);
    trio_expect(B, "MULTI", "OK");
    trio_expect(B, "GET {t}a", "QUEUED");
    trio_expect(B, "SET {t}b 1", "QUEUED");
    trio_begin(B, "EXEC");
    trio_pass(1);
    trio_ring("ABC", "ABC");
    for (int node = A; node < TRIO; node++)
        raise_quorums(node);
    trio_expect(B, "", "[1 OK]");
    struct gr_record written = trio_stored(A, "{t}b");
    trio_check(written.count == 1 && gr_actor_is_strict(written.sibling->dot.actor),
        "the write is agreed");
}

// ---- elections and voters ----------------------------------------------------------------------

// election-1. The promises that it has collected are void.
static void withdraws_after_promising_a_rival(void)
{
    trio_expect(A, "GETDEL k", "nil");
    trio_restart(A);
    delay_votes_to_a();
    trio_begin(A, "SET k a NX");
    for (int ms = 0; ms < UPKEEP_MS && !prepares(A, "k"); ms++)
        trio_pass(1);
    trio_check(prepares(A, "k"), "A asks for promises");
    const struct gr_strict_partition *at = voter_of(A, "k");
    struct gr_ballot rival = {
        .kind = GR_BALLOT_PREPARE, .epoch = {at->row.promised.number + 1, trio_config(B)->run}};
    receive_ballot(A, B, "k", rival);
    trio_pass(HALF_DELAY_MS);
    trio_check(!prepares(A, "k"), "A has given that epoch up");
    trio_expect(A, "", "OK");
}

// election-2. C has promised a candidate that gave up, so the highest promise does not name A.
static void waits_for_a_busy_coordinator(void)
{
    trio_expect(A, "GETDEL k", "nil");
    struct gr_epoch epoch = voter_of(A, "k")->row.promised;
    struct gr_ballot abandoned = {
        .kind = GR_BALLOT_PREPARE, .epoch = {epoch.number + 1, trio_config(B)->run}};
    trio_hold_lock("k", true);
    receive_ballot(C, B, "k", abandoned);
    trio_pass(1);
    gr_term_step_down(mutable_node(A), voter_of(A, "k")->term);
    trio_begin(B, "SET {k}other b NX");
    trio_pass(HALF_DELAY_MS);
    trio_check(voter_of(A, "k")->row.promised.number == epoch.number, "A is not deposed");
    trio_hold_lock("k", false);
    trio_expect(B, "", "OK");
}

static bool is_voter(int node, const char *name)
{
    uint64_t member = trio_node(A)->ring->member[node].id;
    return gr_strict_state_find(&voter_of(A, name)->row.state, member) != NULL;
}

// term-7.
static void makes_only_holders_voters(void)
{
    trio_anew_with(1);
    trio_expect(A, "SET k a NX", "OK");
    trio_drop(GR_MSG_BEGIN, true);
    trio_ring("B", "ABC");
    trio_expect(A, "APPEND k b", "2");
    trio_pass(UPKEEP_MS);
    trio_check(is_voter(A, "k") && !is_voter(B, "k"), "B has no vote before it has the partition");
    trio_drop(GR_MSG_BEGIN, false);
    trio_mend();
    trio_check(!is_voter(A, "k") && is_voter(B, "k"), "B has replaced A");
    trio_expect(B, "APPEND k c", "3");
}

// execute-3.
static void serves_before_any_owner_holds(void)
{
    trio_anew_with(1);
    trio_expect(A, "MSET {t}a 1 {t}n 1", "OK");
    trio_drop(GR_MSG_BEGIN, true);
    trio_ring("B", "ABC");
    trio_expect(C, "SET {t}a 2 NX", "nil");
    trio_expect(B, "GETSET {t}a 3", "1");
    static const char *const blocks[][3] = {{"GET {t}a", "APPEND {t}a 4", "[3 2]"},
        {"GETDEL {t}none", "GET {t}a", "[nil 34]"}, {"SET {t}n 5", "SET {t}n 6 NX", "[OK nil]"}};
    for (size_t i = 0; i < GR_COUNT(blocks); i++) {
        trio_expect(B, "MULTI", "OK");
        trio_expect(B, blocks[i][0], "QUEUED");
        trio_expect(B, blocks[i][1], "QUEUED");
        trio_expect(B, "EXEC", blocks[i][2]);
    }
    trio_expect(C, "INCR {t}n", "6");
    trio_drop(GR_MSG_BEGIN, false);
    trio_mend();
    trio_everywhere("MGET {t}a {t}n", "[34 6]");
}

// restart-2. B is a voter, although it reports no replica.
static void waits_for_a_voter_outside_the_ring(void)
{
    trio_anew_with(2);
    trio_expect(A, "SET k a NX", "OK");
    trio_drop(GR_MSG_BALLOT, true);
    trio_ring("AC", "ABC");
    trio_mend();
    trio_cut(B);
    trio.later_ring[0].member[B].out = true;
    for (int node = A; node <= C; node += C - A)
        *mutable_node(node)->holding[B].bits = 0;
    trio_check(gr_restart_has_left(trio_node(A), B, partition_of("k")), "B seems to have left");
    trio_drop(GR_MSG_BALLOT, false);
    trio_expect(A, "APPEND k b", "-TRYAGAIN");
    trio_check(voter_of(A, "k")->row.state.last == 1, "the partition has not restarted");
}

// restart-3.
static void expects_no_writes_at_a_former_owner(void)
{
    trio_anew_with(2);
    uint32_t partition = partition_of("k");
    struct gr_damage damage = {0};
    for (int node = B; node <= C; node++) {
        mutable_node(node)->partition[partition].damage = &damage;
        bool is_lacking = gr_voter_summarize(mutable_node(node), partition).is_lacking;
        mutable_node(node)->partition[partition].damage = NULL;
        trio_check(is_lacking == (node == B), "only the repair of an owner delays a restart");
    }
}

// restart-2.
static void makes_no_first_state_from_corrupt_rows(void)
{
    trio_expect(A, "GETDEL k", "nil");
    trio_drop(GR_MSG_BALLOT, true);
    for (int node = A; node < TRIO; node++) {
        trio_check(sim_disk_rot_voter(&trio.host[node].disk, partition_of("k"), 1), "it has a row");
        trio_restart(node);
    }
    trio_drop(GR_MSG_BALLOT, false);
    trio_mend();
    trio_expect(A, "SET k a NX", "OK");
    trio_check(voter_of(A, "k")->row.state.last > UINT32_MAX, "no number is used again");
}

// damage-8. The partition has had no agreed write whose loss it could notice.
static void refuses_after_losing_a_value_from_before_the_pattern(void)
{
    trio_anew_with(1);
    trio_expect(A, "SET k a", "OK");
    trio_strict("k");
    trio_expect(A, "GET k", "a");
    struct gr_key key = gr_key_make(gr_bytes_text(GR_BUCKET_FIRST), gr_bytes_text("k"));
    trio_check(sim_disk_rot(&trio.host[A].disk, &key, 1), "the record is corrupt");
    trio_restart(A);
    trio_mend();
    trio_expect(A, "GET k", "-TRYAGAIN");
    trio_event(A, (struct gr_event){.type = GR_EVENT_ACCEPT_LOSS});
    trio_mend();
    trio_expect(A, "GET k", "nil");
}

// ---- reads and sums ----------------------------------------------------------------------------

static uint64_t read_id, agreed_base;
static uint16_t read_peer;
static bool has_read;

static void note_read(void * /*host*/, const struct gr_effect *effect)
{
    if (effect->type == GR_EFFECT_SEND && effect->message->type == GR_MSG_READ) {
        read_id = effect->message->id;
        read_peer = effect->peer;
    }
}

static void note_agreed(struct gr_node * /*node*/, const struct gr_asker * /*asker*/,
    const struct gr_result *result, bool /*settled*/)
{
    has_read = result->err == GR_OK && result->merged->count == 0;
    agreed_base = result->agreed == NULL ? 0 : gr_clock_base(result->agreed, GR_STRICT_ACTOR);
}

// term-4. One peer shows an agreed write, and fails before it sends the value. The other has lost that write.
static void counts_only_the_agreed_writes_that_it_has_read(void)
{
    trio_expect(A, "GET k", "nil");
    struct gr_node *node = mutable_node(A);
    struct gr_key key = gr_key_make(gr_bytes_text(GR_BUCKET_FIRST), gr_bytes_text("k"));
    node->sink = &(struct gr_sink){.emit = note_read};
    gr_get_start(node, &(struct gr_asker){.kind = GR_ASKER_HERE, .told = note_agreed}, &key,
        &(struct gr_get_options){
            .r = 2, .scope = GR_SCOPE_ALL, .wants_agreed = true, .timeout = gr_span_ms(500)});
    struct gr_call *get = gr_call_find(node, GR_CALL_GET, read_id);
    struct gr_sibling sibling = {.dot = {GR_STRICT_ACTOR, 1}, .origin.time = 1, .bare = true};
    struct gr_clock agreed = {0};
    (void)gr_clock_add(&agreed, &sibling.dot);
    struct gr_record shown = {
        .sibling = &sibling, .count = 1, .context = {&sibling.dot, .vv_count = 1}};
    gr_get_on_message(
        node, get, read_peer, &(struct gr_message){.state = {.record = shown, .agreed = &agreed}});
    gr_get_on_link_down(node, get, read_peer);
    gr_get_on_message(node, get, read_peer, &(struct gr_message){0});
    node->sink = NULL;
    gr_clock_deinit(&agreed);
    trio_check(has_read && agreed_base == 0, "the result does not claim the write that it lacks");
}

// execute-1. C has a hint for B, which answers late.
static void awaits_a_majority_beside_a_hint(void)
{
    trio_anew_with(2);
    trio_expect(A, "GETDEL k", "nil");
    trio_cut(B);
    trio_expect(A, "SET k 1", "OK");
    trio_drop(GR_MSG_DELTA, true);
    trio_heal();
    trio_expect(A, "GETDEL {k}absent", "nil");
    mutable_node(A)->config.read_timeout = gr_span_ms(3 * (int64_t)HALF_DELAY_MS);
    trio_delay(B, true);
    trio_expect(A, "MULTI", "OK");
    trio_expect(A, "INCR k", "QUEUED");
    trio_expect(A, "INCR {k}other", "QUEUED");
    trio_begin(A, "EXEC");
    trio_pass(TRIO_DELAY_MS + HALF_DELAY_MS);
    trio_delay(B, false);
    trio_drop(GR_MSG_DELTA, false);
    trio_expect(A, "", "[2 1]");
    struct gr_record stored = trio_stored(A, "k");
    trio_check(gr_actor_is_strict(gr_record_winner(&stored)->dot.actor), "the block is agreed");
}

// put_dot-1. The votes of B are lost, and it gives no dots.
static void passes_a_write_that_lacks_its_majority(void)
{
    trio_anew_with(2);
    trio_expect(B, "GETDEL k", "nil");
    trio_drop(GR_MSG_VOTE, true);
    trio_drop(GR_MSG_DRAW, true);
    trio_begin(C, "SET k agreed NX");
    trio_pass(1);
    int64_t began_ms = trio_ms();
    trio_expect(A, "SET k plain", "OK");
    trio_check(
        trio_ms() - began_ms < 4 * (int64_t)TRIO_DELAY_MS, "it does not wait for the term to end");
    (void)trio_ask(C, "%s", "");
}

// spent-3. A replica whose clock is reset could otherwise pass the sum on without the mark.
static void keeps_the_marked_shares_beside_a_sum(void)
{
    trio_expect(A, "INCRBY n 5", "5");
    trio_expect(A, "MULTI", "OK");
    trio_expect(A, "GET n", "QUEUED");
    trio_expect(A, "INCR n", "QUEUED");
    trio_expect(A, "EXEC", "[5 6]");
    trio_mend();
    trio_check(trio_stored(A, "n").count == 2, "the share stays");
    trio_everywhere("GET n", "6");
    trio_expect(A, "DEL n", "1");
    trio_nothing_is_left("n");
}

// search-2. Each owner refuses because it lacks the other for PW.
static void names_the_missing_majority(void)
{
    trio_anew_with(2);
    trio_set(GR_AGREED_PW, 2);
    trio_link(A, B, false);
    const struct gr_bytes word[] = {gr_bytes_text("GETDEL"), gr_bytes_text("k")};
    struct gr_bytes reply = trio_ask_raw(C, word, GR_COUNT(word));
    const char wanted[] = "2 of 2 owners are needed";
    trio_check(memmem(reply.data, reply.size, wanted, strlen(wanted)) != NULL, wanted);
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"a commit notices a lock that was taken again", notices_a_lock_that_was_taken_again, 2,
            {0}},
        {"a lock request tells its attempts apart", tells_its_attempts_apart, 2, {0}},
        {"a block checks a lock that it deletes", checks_a_lock_that_it_deletes, 2, {0}},
        {"a DEL in steps goes on after a lost lock", deletes_in_steps_despite_a_lost_lock, 2, {0}},
        {"a coordinator passes a command on when its disk fills",
            passes_a_command_on_when_its_disk_fills, 2, {0}},
        {"a commit succeeds when the voters have space again",
            commits_when_the_voters_have_space_again, 2, {0}},
        {"a coordinator yields despite a slow put", yields_despite_a_slow_put, 2, {0}},
        {"a coordinator yields despite its slow replica", yields_despite_its_slow_replica, 2, {0}},
        {"a write reports its copies after N has grown", reports_its_copies_after_n_has_grown, 1,
            {0}},
        {"a write waits until new owners have the ring", writes_before_new_owners_have_the_ring, 1,
            {0}},
        {"a block is agreed after N has grown", agrees_after_n_has_grown, 1, {0}},
        {"a candidate withdraws after promising a rival", withdraws_after_promising_a_rival, 2,
            {0}},
        {"only holders become voters", makes_only_holders_voters, 1, {0}},
        {"a former owner serves before any owner holds", serves_before_any_owner_holds, 1, {0}},
        {"a restart waits for a voter outside the ring", waits_for_a_voter_outside_the_ring, 2,
            {0}},
        {"a former owner expects no writes", expects_no_writes_at_a_former_owner, 2, {0}},
        {"corrupt rows give no first state", makes_no_first_state_from_corrupt_rows, 2, {0}},
        {"a strict key is refused after the loss of its only copy",
            refuses_after_losing_a_value_from_before_the_pattern, 1, {0}},
        {"a read counts only the agreed writes that it has",
            counts_only_the_agreed_writes_that_it_has_read, 2, {0}},
        {"a read awaits a majority beside a hint", awaits_a_majority_beside_a_hint, 2, {0}},
        {"a plain write passes one that lacks its majority", passes_a_write_that_lacks_its_majority,
            2, {0}},
        {"a candidate waits for a busy coordinator", waits_for_a_busy_coordinator, 2, {0}},
        {"marked shares stay beside a sum", keeps_the_marked_shares_beside_a_sum, 2, {0}},
        {"a refusal names the missing majority", names_the_missing_majority, 2, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
