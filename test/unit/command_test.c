// Tests of single rules of core/command on three nodes: lost locks, failed commits and round trips.
#include <string.h>

#include "core/command/transaction.h"
#include "test/script_stub.h"
#include "test/unit/large_keys.h"

enum { WAIT_MS = 2000, TRANSACTION = 1000, LARGE_FIELDS = 200 };

static struct gr_node *mutable_node(int node)
{
    return (struct gr_node *)trio_node(node);
}

static struct gr_node_stats stats(int node)
{
    return gr_node_stats(trio_node(node));
}

static struct gr_key key_of(const char *name)
{
    return gr_key_make(gr_bytes_text(GR_BUCKET_FIRST), gr_bytes_text(name));
}

// Sends one request of a transaction that stays open at node C.
static void send_at_c(struct gr_request request)
{
    request.transaction =
        (struct gr_transaction_tag){.number = TRANSACTION, .age = UINT64_MAX, .time = {trio_ms()}};
    trio_event(C, (struct gr_event){.type = GR_EVENT_REQUEST, .request = &request});
    trio_pass(1);
}

// GR_OP_UPDATE locks and loads the key, and GR_OP_ABORT ends the transaction.
static void step_at_c(enum gr_op op, const char *name)
{
    send_at_c((struct gr_request){
        .op = op, .verb = GR_VERB_LOAD, .key = key_of(name), .scope = GR_SCOPE_ALL});
}

// Waits until the key is locked at its coordinator A.
static struct gr_lock_owner await_lock(const char *name)
{
    struct gr_key key = key_of(name);
    for (int ms = 0; ms < WAIT_MS; ms++) {
        const struct gr_latch *latch = gr_latch_find(mutable_node(A), &key);
        if (latch != NULL && latch->lock != NULL)
            return latch->lock->owner;
        trio_pass(1);
    }
    trio_check(false, "the key is locked");
    return (struct gr_lock_owner){0};
}

static void revoke_lock(const char *name)
{
    struct gr_key key = key_of(name);
    struct gr_lock_owner owner = await_lock(name);
    gr_locks_release(mutable_node(A), &key, &owner);
}

// Node B starts a block of `command` for each of the keys a, b and c. Its messages arrive late.
static void begin_slow_block(const char *command)
{
    trio_expect(B, "DEL a b c", "0");
    trio_expect(B, "MULTI", "OK");
    for (int key = 'a'; key <= 'c'; key++)
        (void)trio_ask(B, "%s %c", command, key);
    trio_delay(B, true);
    trio_begin(B, "EXEC");
}

// ---- routing -----------------------------------------------------------------------------------

// dispatch-1.
static void only_commands_are_routed(void)
{
    trio_expect(B, "SET k a", "OK");
    trio_expect(B, "GET k", "a");
    trio_check(trio_sent(GR_MSG_COMMAND) == 0, "SET and GET run at the receiving node");
    trio_expect(B, "APPEND k b", "2");
    trio_check(trio_sent(GR_MSG_COMMAND) == 1, "APPEND goes to the coordinator");
}

// reach-7. The round trip between B and the coordinator is 2.5 times failover_timeout.
static void slow_link_is_silent_once(void)
{
    enum { TIMEOUT_MS = TRIO_DELAY_MS * 2 / 5, COMMANDS = 60 };
    trio_config(B)->failover_timeout = gr_span_ms(TIMEOUT_MS);
    trio_restart(B);
    trio_pass(10000);
    trio_delay(B, true);
    (void)trio_ask(B, "APPEND first a");
    trio_pass(2 * TRIO_DELAY_MS);
    uint64_t silences = trio_reached(B, GR_PROBE_PEER_SILENT);
    trio_check(silences > 0, "the delay is first taken for a failure");
    struct gr_random random;
    gr_random_init(&random, 1);
    for (int i = 0; i < COMMANDS; i++) {
        trio_check(trio_ask(B, "APPEND k a")[0] != '-', "no later command is interrupted");
        trio_pass((int64_t)gr_random_below(&random, UINT64_C(10) * TIMEOUT_MS));
    }
    trio_check(trio_reached(B, GR_PROBE_PEER_SILENT) == silences, "the coordinator keeps its role");
    trio_pass(10000);
    uint64_t pings = trio_sent(GR_MSG_PING);
    trio_pass(10000);
    trio_check(trio_sent(GR_MSG_PING) == pings, "an idle cluster sends no pings");
}

// get_targets-3. Only the other owners have the value.
static void slow_replica_is_read_once(void)
{
    trio_config(A)->failover_timeout = gr_span_ms(TRIO_DELAY_MS * 2 / 5);
    trio_restart(A);
    trio_pass(10000);
    trio_delay(B, true);
    trio_delay(C, true);
    (void)trio_ask(A, "APPEND {k}first a");
    trio_pass(TRIO_DELAY_MS);
    trio_expect(A, "SET k a", "OK");
    trio_drop(GR_MSG_DELTA, true);
    trio_begin(B, "SET k bb");
    trio_begin(C, "SET k cc");
    trio_pass(1);
    trio_drop(GR_MSG_DELTA, false);
    uint64_t fetches = trio_reached(A, GR_PROBE_GET_ASKED_AGAIN);
    trio_expect(A, "APPEND k a", "3");
    trio_check(trio_reached(A, GR_PROBE_GET_ASKED_AGAIN) == fetches, "no value is fetched later");
}

// claim-5.
static void failover_needs_no_claim(void)
{
    trio_skip_terms();
    trio_expect(C, "APPEND k a", "1");
    uint64_t claims = trio_sent(GR_MSG_BID);
    trio_event(A, (struct gr_event){.type = GR_EVENT_STORE, .status = GR_ERR_STALLED});
    trio_expect(C, "APPEND k b", "2");
    trio_check(trio_reached(C, GR_PROBE_COMMAND_FAILOVER) == 1, "the command fails over");
    trio_check(trio_sent(GR_MSG_BID) == claims, "the second owner sends no claim");
}

// ---- locks and commits -------------------------------------------------------------------------

// locks-2. gr_damage_partition increments this count when it resets the clock.
static void clock_reset_voids_a_lock(void)
{
    begin_slow_block("INCR");
    (void)await_lock("c");
    for (uint32_t p = 0; p < trio_node(A)->ring->partitions; p++)
        mutable_node(A)->partition[p].damages++;
    trio_expect(B, "", "[1 1 1]");
    trio_check(stats(B).restarts == 1, "the block restarts");
}

// locks-3.
static void lock_delays_pruning(void)
{
    step_at_c(GR_OP_UPDATE, "k");
    struct gr_key key = key_of("k");
    struct gr_lock_owner owner = await_lock("k");
    struct gr_actor actor = trio_node(A)->config.actor;
    uint64_t cutoff = gr_actor_number(actor);
    actor.run = (cutoff + 1) << 32;
    trio_event(A, (struct gr_event){.type = GR_EVENT_CALLED, .number = cutoff, .actor = actor});
    trio_mend();
    trio_check(gr_locks_find(mutable_node(A), &key, &owner) != NULL, "the lock stays valid");
    trio_check(trio_node(A)->holding[A].word.done < cutoff, "the actor is not done under the lock");
    step_at_c(GR_OP_ABORT, "k");
    trio_mend();
    trio_check(trio_node(A)->holding[A].word.done == cutoff, "the actor is done after the lock");
}

// commit-3. The reads slow the commit down, so the last key is sent after the failure.
static void commit_continues(void)
{
    trio_anew_with_partitions(256, TRIO); // The keys of one partition are sent together.
    trio_set(GR_AGREED_CONDITIONAL, GR_CONDITIONAL_AVAILABLE); // Otherwise all keys are.
    trio_begin(B, stub_eval("INCR", 200));
    trio_pass(1);
    revoke_lock("k60");
    for (int ms = 0; ms < 20; ms++)
        trio_expect(B2, "GET other", "nil");
    trio_expect(B, "", "-INCOMPLETE");
    trio_everywhere("MGET k0 k60 k199", "[1 nil 1]");
}

// commit-4.
static void reader_restarts(void)
{
    begin_slow_block("GET");
    revoke_lock("b");
    trio_expect(B, "", "[nil nil nil]");
    trio_check(stats(B).restarts == 1, "the block restarts");
}

// transaction_limits-2. The working copies may take 1 MiB.
static void large_copies_are_committed(void)
{
    static const char value[400000];
    static const char *const names[] = {"a", "b", "c"};
    trio_config(C)->memory_max = 4 << 20;
    restart_all();
    for (size_t i = 0; i < GR_COUNT(names); i++) {
        trio_check(trio_stored(A, "a").count == 0, "nothing is committed below the limit");
        send_at_c((struct gr_request){.op = GR_OP_UPDATE,
            .verb = GR_VERB_SET,
            .key = key_of(names[i]),
            .value = gr_bytes(value, sizeof value)});
    }
    trio_check(trio_stored(A, "a").count == 1, "the changes are committed at the limit");
    trio_check(stats(A).locks == 3, "the committed keys stay locked");
    step_at_c(GR_OP_ABORT, "a");
}

// ---- clears of paged keys ----------------------------------------------------------------------

// A share of B makes a DEL scan the key, so the DEL runs as a transaction.
static void fill_with_foreign_share(void)
{
    fill();
    trio_cut(A);
    trio_expect(B, "ZINCRBY z 1 m0", "1");
    for (int i = 0; i < 2; i++) { // A learns that it has lost the term, and then takes it back.
        trio_mend();
        trio_expect(A, "PERSIST z", "0");
    }
}

// solo-1.
static void solo_reports_its_commit(void)
{
    fill_with_foreign_share();
    trio_drop(GR_MSG_ACK, true);
    trio_expect(B, "DEL z", "-INCOMPLETE");
    trio_check(trio_reached(B, GR_PROBE_COMMAND_SOLO) == 1, "DEL runs as a transaction");
}

// solo-2.
static void solo_is_repeated(void)
{
    fill_with_foreign_share();
    trio_delay(B, true);
    trio_begin(B, "DEL z");
    revoke_lock("z");
    trio_delay(B, false);
    trio_expect(B, "", "1");
    trio_everywhere("ZCARD z", "0");
}

static struct gr_result decide_purge(void)
{
    struct gr_record stored = trio_stored(A, "s");
    struct gr_node *node = (struct gr_node *)trio_node(A);
    struct gr_key key = gr_key_make(gr_bytes_text("default"), gr_bytes_text("s"));
    stored = gr_record_fill(
        &node->scratch, &stored, gr_node_clock(node, gr_ring_partition(node->ring, key.slot)));
    struct gr_request request = {.op = GR_OP_UPDATE, .verb = GR_VERB_PURGE};
    struct gr_decision decision = {
        .request = &request, .seen = &stored, .now = node->wall, .dot = gr_draft_dot(1)};
    gr_decide(node, &decision);
    return decision.result;
}

// decide-8.
static void purges_only_expired_keys(void)
{
    trio_expect(A, "SADD s a b", "2");
    trio_expect(A, "PEXPIRE s 10", "1");
    trio_check(!decide_purge().written, "a key that has not expired stays");
    trio_pass(20);
    trio_check(decide_purge().written, "an expired key is cleared");
}

// ---- working copies ----------------------------------------------------------------------------

// Both hashes have a row for each field, and neither is paged.
static void fill_hashes(void)
{
    for (int node = A; node < TRIO; node++)
        trio_config(node)->inline_bytes_max = trio_config(node)->cache_bytes_max = 0;
    restart_all();
    for (int i = 0; i < LARGE_FIELDS; i++) {
        (void)trio_ask(B, "HSET large f%d v", i);
        (void)trio_ask(B, "HSET small f%d v", i % 10);
    }
}

// Returns how often a block loads its key. Each command is `prefix` and a number below `names`.
static uint64_t loads_of(const char *prefix, int commands, int names)
{
    uint64_t before = trio_sent(GR_MSG_COMMAND);
    trio_expect(B, "MULTI", "OK");
    for (int i = 0; i < commands; i++)
        (void)trio_ask(B, "%s%d", prefix, i % names);
    trio_check(strchr(trio_ask(B, "EXEC"), '-') == NULL, "the block succeeds");
    return trio_sent(GR_MSG_COMMAND) - before - 1; // One message is the commit.
}

// working-1.
static void changes_replace_earlier_ones(void)
{
    trio_expect(A, "HSET h old 1", "1");
    trio_expect(B, "MULTI", "OK");
    queue(B, "HSET h f 1");
    queue(B, "HSET h f 2");
    queue(B, "HGETALL h");
    queue(B, "DEL h");
    queue(B, "HSET h g 3");
    trio_expect(B, "EXEC", "[1 0 [f 2 old 1] 1 1]");
    trio_everywhere("HGETALL h", "[g 3]");

    struct gr_key key = key_of("h");
    struct gr_bytes name = gr_bytes_text("f");
    struct gr_dot first = gr_draft_dot(1);
    send_at_c((struct gr_request){.op = GR_OP_UPDATE,
        .verb = GR_VERB_INSERT,
        .key = key,
        .scope = {.type = GR_TYPE_HASH, .name = &name, .count = 1},
        .values = &name});
    const struct gr_working *copy =
        &gr_transaction_find_key(gr_transaction_find(trio_node(C), TRANSACTION), &key)->copy;
    trio_check(gr_context_covers(&copy->state.record.context, &first),
        "the copy's context covers the provisional dot");
    step_at_c(GR_OP_ABORT, "h");
}

// working-2.
static void names_are_loaded_on_demand(void)
{
    fill_hashes();
    trio_check(loads_of("HGET small f", 10, 10) == 2, "the second load reads a small key whole");
    trio_check(loads_of("HGET large f", 10, 5) == 5, "a large key is loaded once per name");
    trio_check(loads_of("HGET large f", 100, 100) < 40, "many names load a large key whole");
}

// working-3.
static void view_is_a_part(void)
{
    fill_hashes();
    step_at_c(GR_OP_UPDATE, "large");
    struct gr_node *node = mutable_node(C);
    struct gr_bytes name = gr_bytes_text("f7");
    struct gr_request request = {.op = GR_OP_GET,
        .key = key_of("large"),
        .scope = {.type = GR_TYPE_HASH, .name = &name, .count = 1}};
    struct gr_working *copy =
        &gr_transaction_find_key(gr_transaction_find(node, TRANSACTION), &request.key)->copy;
    struct gr_record view;
    struct gr_scope missing;
    trio_check(gr_record_elements(&copy->state.record) == LARGE_FIELDS, "the copy has all fields");
    trio_check(gr_working_view(node, copy, &request, node->wall, &view, &missing) &&
                   gr_record_elements(&view) == 1,
        "the view has only the named field");
    step_at_c(GR_OP_ABORT, "large");
}

// working-4.
static void paged_key_is_loaded_by_name(void)
{
    fill();
    trio_check(loads_of("ZSCORE z m", MEMBERS, MEMBERS) == MEMBERS, "each member takes a load");
    trio_check(loads_of("ZSCORE z absent", 10, 2) == 2, "an absent member is loaded once");
}

// working-6.
static void pushes_share_a_load(void)
{
    use_tiny_sizes(GR_WRITE_ELEMENTS);
    trio_expect(A, "RPUSH l a b c d e f", "6");
    trio_check(loads_of("RPUSH l ", 3, 3) == 1, "only the first push loads the list");
    trio_everywhere("LRANGE l -4 -1", "[f 0 1 2]");
}

// ---- groups ------------------------------------------------------------------------------------

// group-6. The ZRANGE needs a load during its turn, which takes more than the group's share of time.
static void late_attempt_is_regrouped(void)
{
    fill();
    step_at_c(GR_OP_UPDATE, "hot");
    trio_begin(B, "MULTI\nINCR hot\nEXEC\n");
    trio_begin(B2, "MULTI\nINCR hot\nZRANGE z 0 0\nEXEC\n");
    trio_begin(B3, "MULTI\nINCR hot\nEXEC\n");
    trio_pass(1);
    trio_check(trio_reached(B, GR_PROBE_GROUP_JOINED) == 1, "the third block joins the second");
    uint64_t puts = stats(A).puts;
    trio_delay(B, true);
    step_at_c(GR_OP_ABORT, "hot");
    trio_check(strcmp(trio_replies(B3, 3), "OK QUEUED [3]") == 0, "the third block runs last");
    trio_check(stats(A).puts == puts + 3, "each block has its own commit");
    trio_check(stats(B).restarts == 0, "no block restarts");
}

// Returns the number of messages to the coordinator for two pipelined scripts.
static uint64_t messages_of(const char *scripts)
{
    uint64_t before = trio_sent(GR_MSG_COMMAND);
    trio_begin(B, scripts);
    trio_check(strcmp(trio_replies(B, 2), "1 1") == 0, "both scripts succeed");
    return trio_sent(GR_MSG_COMMAND) - before;
}

// group_keys-3. PERSIST needs no field, so only the group can cause the further load.
static void group_loads_a_small_key(void)
{
    fill_hashes();
    uint64_t large = messages_of("EVAL PERSIST 1 large\nEVAL PERSIST 1 large\n");
    trio_check(messages_of("EVAL PERSIST 1 small\nEVAL PERSIST 1 small\n") == large + 1,
        "only the small hash is loaded again");
}

// Returns how many of four keys a group has locked after its second round trip.
static uint64_t locks_after_two_loads(int value_bytes)
{
    for (int key = 'a'; key <= 'd'; key++)
        (void)trio_ask(B, "SETRANGE %c %d x", key, value_bytes - 1);
    trio_delay(B, true);
    trio_begin(B, "EVAL STRLEN 2 a b\nEVAL STRLEN 2 c d\n");
    for (int ms = 0; ms < WAIT_MS && stats(A).locks < 2; ms++)
        trio_pass(1);
    trio_pass(TRIO_DELAY_MS / 2);
    uint64_t locks = stats(A).locks;
    trio_delay(B, false);
    trio_check(strcmp(trio_replies(B, 2), "2 2") == 0, "both scripts succeed");
    return locks;
}

// group_keys-4.
static void group_loads_large_keys_singly(void)
{
    trio_check(locks_after_two_loads(1) == 4, "small keys are loaded together");
    trio_check(locks_after_two_loads(1 << 20) == 2, "large keys are loaded one by one");
}

// usage-1. The two hashes map to the same slot.
static void hot_key_keeps_its_slot(void)
{
    struct gr_node *node = mutable_node(A);
    const struct gr_key hot = {.hash = 1}, cold = {.hash = 1 + (1 << 20)};
    for (int i = 0; i < 8; i++)
        (void)gr_usage_count(node, &hot);
    for (int i = 0; i < 3; i++)
        trio_check(gr_usage_count(node, &cold) == NULL, "the hot key keeps the slot");
    trio_check(gr_usage_count(node, &cold) != NULL && gr_usage_find(node, &hot) == NULL,
        "a key without heat is replaced");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"only commands go to the coordinator", only_commands_are_routed, 2, {0}},
        {"a slow peer stays reachable", slow_link_is_silent_once, 2, {0}},
        {"a slow replica is read once", slow_replica_is_read_once, 2, {0}},
        {"a failover needs no claim", failover_needs_no_claim, 2, {0}},
        {"a clock reset voids a lock", clock_reset_voids_a_lock, 2, {0}},
        {"a lock delays the pruning of its actor", lock_delays_pruning, 2, {0}},
        {"a commit continues after a failed key", commit_continues, 2, {0}},
        {"a read-only block restarts after a lost lock", reader_restarts, 2, {0}},
        {"large working copies are committed early", large_copies_are_committed, 2, {0}},
        {"a scanning DEL reports its failed commit", solo_reports_its_commit, 2, {0}},
        {"a scanning DEL is repeated after a lost lock", solo_is_repeated, 2, {0}},
        {"a purge clears only an expired key", purges_only_expired_keys, 2, {0}},
        {"a change replaces earlier ones of its block", changes_replace_earlier_ones, 2, {0}},
        {"a working copy loads names on demand", names_are_loaded_on_demand, 2, {0}},
        {"a command on one field views only that field", view_is_a_part, 2, {0}},
        {"a paged key is never loaded whole", paged_key_is_loaded_by_name, 2, {0}},
        {"pushes share one load", pushes_share_a_load, 2, {0}},
        {"a late attempt moves to the next group", late_attempt_is_regrouped, 2, {0}},
        {"a group of scripts loads a small hash whole", group_loads_a_small_key, 2, {0}},
        {"a group loads large keys one by one", group_loads_large_keys_singly, 2, {0}},
        {"a hot key keeps its usage slot", hot_key_keeps_its_slot, 2, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
