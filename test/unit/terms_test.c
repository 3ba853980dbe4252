// Tests commands on ordinary keys under terms. Node A coordinates at first.
#include <stdio.h>
#include <string.h>

#include "test/trio.h"

enum { HALF_DELAY_MS = TRIO_DELAY_MS / 2, PREFERRED_MS = 11'000 };

static uint64_t agreed_writes(void)
{
    uint64_t count = 0;
    for (int node = A; node < TRIO; node++)
        count += gr_node_stats(trio_node(node)).strict_writes;
    return count;
}

static bool is_stored(int node, const char *key)
{
    struct gr_record stored = trio_stored(node, key);
    return !gr_record_empty(&stored);
}

// Runs a block at B, and returns how many of its writes were agreed. The commands end with NULL.
static uint64_t run_block(const char *const *command, const char *reply)
{
    uint64_t before = agreed_writes();
    trio_expect(B, "MULTI", "OK");
    for (; *command != NULL; command++)
        trio_expect(B, *command, "QUEUED");
    trio_expect(B, "EXEC", reply);
    return agreed_writes() - before;
}

#define RUN_BLOCK(reply, ...) run_block((const char *const[]){__VA_ARGS__, NULL}, reply)

// ---- without a majority ------------------------------------------------------------------------

// With two owners, B lacks a majority when A is cut off. It still has R and W nodes, because C stores hints.

// classes-1, search-2, route-11.
static void only_merged_commands_fall_back(void)
{
    trio_anew_with(2);
    trio_expect(A, "INCR number", "1");
    trio_expect(A, "SET old 1", "OK");
    trio_cut(A);
    trio_expect(B, "SET hinted 1", "OK");
    trio_expect(B, "SET lock b NX", "-TRYAGAIN");
    trio_expect(B, "SET hinted 2 NX", "-TRYAGAIN");
    trio_expect(B, "GETDEL hinted", "-TRYAGAIN");
    trio_check(trio_reached(B, GR_PROBE_COMMAND_WITHOUT_TERM) == 0, "none has fallen back");
    trio_expect(B, "INCR number", "2");
    trio_expect(B, "SADD set m", "1");
    trio_expect(B, "DEL old", "1");
    trio_check(trio_reached(B, GR_PROBE_COMMAND_WITHOUT_TERM) == 3, "all three have fallen back");
    trio_mend();
    trio_everywhere("MGET lock hinted number old", "[nil 1 2 nil]");
}

// classes-2.
static void extends_no_guard_in_a_minority(void)
{
    trio_anew_with(2);
    trio_expect(A, "SET lock a NX EX 1000", "OK");
    trio_expect(A, "SET plain a EX 1000", "OK");
    uint64_t before = agreed_writes();
    trio_expect(A, "EXPIRE plain 2000", "1");
    trio_expect(A, "EXPIRE lock 2000", "1");
    trio_check(agreed_writes() == before + 1, "only the extension of the guard is agreed");
    trio_cut(A);
    trio_expect(B, "EXPIRE lock 3000", "-TRYAGAIN");
    trio_expect(B, "PERSIST lock", "-TRYAGAIN");
    RUN_BLOCK("-NOTDONE", "EXPIRE lock 3000");
    trio_expect(B, "EXPIRE plain 3000", "1");
    trio_expect(B, "EXPIRE lock 500", "1");
}

// execute-1. A plain write bypasses the coordinator.
static void reads_a_majority(void)
{
    trio_expect(A, "GETDEL k", "nil");
    trio_low_space(A, true);
    trio_expect(B, "SET k plain", "OK");
    trio_low_space(A, false);
    trio_check(!is_stored(A, "k"), "the coordinator has missed the write");
    trio_expect(A, "SET k a NX", "nil");
}

// ---- a change of coordinator -------------------------------------------------------------------

// Only B and C see their links to A change.
static void show_links_to_a(bool up)
{
    for (int node = B; node <= C; node++)
        trio_event(
            node, (struct gr_event){
                      .type = GR_EVENT_LINK, .peer = A, .up = up, .run = trio_config(A)->run});
}

// B takes the term and runs `rival` while the answers to the read of `command` are on their way to A.
static void overtake(const char *command, const char *rival, const char *reply)
{
    trio_expect(A, "GETDEL k", "nil");
    trio_delay(A, true);
    trio_begin(A, command);
    trio_pass(1);
    trio_delay(A, false);
    show_links_to_a(false);
    trio_expect(B, rival, reply);
    show_links_to_a(true);
    trio_deliver_delayed();
}

// classes-1, term-2.
static void grants_a_lock_once(void)
{
    overtake("SET k a NX", "SET k b NX", "OK");
    trio_expect(A, "", "-INCOMPLETE");
    trio_mend();
    trio_everywhere("GET k", "b");
}

// execute_reply-3.
static void returns_a_total_once(void)
{
    overtake("INCR k", "INCR k", "1");
    trio_expect(A, "", "-INCOMPLETE");
}

// execute_reply-3. Only B has applied the delete. C has accepted it, and A knows nothing of their term.
static void confirms_a_reply_without_a_write(void)
{
    trio_expect(A, "SET k a NX", "OK");
    trio_pass(PREFERRED_MS);
    trio_drop(GR_MSG_BEGIN, true);
    show_links_to_a(false);
    trio_drop(GR_MSG_DELTA, true);
    trio_begin(B, "GETDEL k");
    trio_pass(1);
    trio_check(!is_stored(B, "k") && is_stored(C, "k"), "the delete is chosen, but not settled");
    trio_cut(B);
    trio_drop(GR_MSG_DELTA, false);
    trio_event(C, (struct gr_event){
                      .type = GR_EVENT_LINK, .peer = A, .up = true, .run = trio_config(A)->run});
    trio_drop(GR_MSG_VOTE, true);
    trio_check(trio_ask(A, "SET k again NX")[0] == '-', "A does not answer from its old state");
    trio_drop(GR_MSG_VOTE, false);
    trio_expect(A, "SET k again NX", "OK");
    trio_expect(B, "", "-INCOMPLETE");
}

// sums-1. Only A has the first increment, in a share that it does not continue after its restart.
static void sends_the_shares_that_it_counted(void)
{
    trio_drop(GR_MSG_BEGIN, true);
    trio_drop(GR_MSG_REPAIR, true);
    trio_drop(GR_MSG_DELTA, true);
    trio_expect(A, "INCR k", "-INCOMPLETE");
    trio_restart(A);
    trio_drop(GR_MSG_DELTA, false);
    trio_expect(A, "INCR k", "2");
    trio_cut(A);
    trio_expect(B, "INCR k", "3");
}

// tokens-1. B and C have accepted the increment, but A does not learn that.
static void counts_a_token_once(void)
{
    char command[200];
    (void)snprintf(command, sizeof command, "GR.INCR k BY 5 ID %s", trio_ask(A, "GR.TICKET k"));
    trio_expect(A, "GETDEL k", "nil");
    trio_drop(GR_MSG_VOTE, true);
    trio_begin(A, command);
    trio_pass(HALF_DELAY_MS);
    trio_cut(A);
    trio_drop(GR_MSG_VOTE, false);
    trio_check(trio_stored(B, "k").count == 0, "the increment has not been applied");
    trio_expect(B, "INCR k", "6");
    trio_expect(B, command, "6");
    trio_expect(A, "", "-INCOMPLETE");
    trio_mend();
    trio_everywhere(command, "6");
}

// ---- expiry ------------------------------------------------------------------------------------

// execute-8.
static void deletes_an_expired_guard(void)
{
    trio_expect(A, "SET lock a NX PX 100", "OK");
    trio_expect(A, "SET plain a PX 100", "OK");
    trio_pass(110);
    trio_expect(A, "SET lock b XX", "nil");
    trio_expect(A, "SET plain b XX", "nil");
    trio_check(is_stored(B, "plain"), "other values are left to background expiry");
    trio_skew(B, -50);
    trio_skew(C, -50);
    trio_cut(A);
    trio_expect(B, "GET lock", "nil");
    trio_check(!is_stored(B, "lock"), "a slower clock cannot revive the guard");
}

// execute-8, transaction-2. The guard expires while the lock request is on its way.
static void expires_at_the_time_of_a_transaction(void)
{
    trio_expect(A, "SET lock a NX PX 50", "OK");
    trio_delay(A, true);
    trio_check(RUN_BLOCK("[a a]", "GET lock", "GET lock") == 0, "the first block deletes nothing");
    trio_delay(A, false);
    trio_check(is_stored(A, "lock"), "the guard is still stored");
    trio_check(RUN_BLOCK("[nil nil]", "GET lock", "GET lock") == 1, "the second block deletes it");
    trio_check(!is_stored(A, "lock"), "the guard is deleted");
}

// expire-5. The lock is at B, and A is the first to expire keys.
static void expiry_skips_a_locked_key(void)
{
    enum { LOCKED_MS = 130'000, STEP_MS = 100 };
    for (int node = A; node < TRIO; node++) {
        trio_config(node)->expire_rest = trio_config(node)->expire_patience = gr_span_ms(100);
        trio_restart(node);
    }
    trio_mend();
    trio_expect(A, "SET {t}locked v PX 500", "OK");
    trio_expect(A, "SET {t}free v PX 500", "OK");
    trio_cut(A);
    trio_hold_lock("{t}locked", true);
    trio_heal();
    for (int ms = 0; ms < LOCKED_MS && is_stored(A, "{t}free"); ms += STEP_MS)
        trio_pass(STEP_MS);
    trio_check(!is_stored(A, "{t}free"), "the other key is deleted");
    trio_check(gr_node_stats(trio_node(B)).locks == 1, "B still has the lock");
    trio_check(is_stored(A, "{t}locked"), "the locked key stays");
    trio_hold_lock("{t}locked", false);
    trio_mend();
    trio_nothing_is_left("{t}locked");
}

// strict_flush-2.
static void flushes_agreed_writes(void)
{
    trio_expect(A, "SET lock a NX", "OK");
    trio_cut(C);
    trio_expect(A, "APPEND text a", "1");
    trio_heal();
    trio_expect(B, "FLUSHALL", "OK");
    trio_everywhere("MGET lock text", "[nil nil]");
    trio_expect(C, "SET lock c NX", "OK");
    trio_nothing_is_left("text");
    trio_everywhere("GET lock", "c");
}

// ---- transactions ------------------------------------------------------------------------------

// classes-3.
static void agrees_by_class(void)
{
    trio_check(RUN_BLOCK("[1 1]", "INCR limit", "EXPIRE limit 100") == 0, "a limiter is merged");
    trio_check(RUN_BLOCK("[2 OK]", "RPUSH log a b", "LTRIM log -1 -1") == 0, "so is a capped list");
    trio_check(RUN_BLOCK("[1 1]", "SADD set m", "SCARD set") == 0, "so is a read of its own key");
    trio_check(RUN_BLOCK("[1 1]", "INCR a", "INCR b") == 2, "changes of two keys are agreed");
    trio_check(RUN_BLOCK("[1 2]", "GET a", "INCR a") == 1, "so is a write after a read");
    trio_check(RUN_BLOCK("[OK 1]", "SET c 1 NX", "EXPIRE c 100") == 1, "so is a conditional step");
    uint64_t before = agreed_writes();
    trio_expect(B, "EVAL INCR 1 a", "1");
    trio_check(agreed_writes() == before, "a script with one change is merged");
    trio_expect(B, "EVAL INCR 2 a a", "2");
    trio_check(agreed_writes() == before + 1, "a script with two changes is agreed");
}

// classes-3.
static void refuses_conditional_transactions(void)
{
    trio_anew_with(2);
    trio_cut(A);
    trio_expect(B, "SET hinted 1", "OK");
    RUN_BLOCK("[1 1]", "INCR limit", "EXPIRE limit 100");
    RUN_BLOCK("[1 1]", "SADD a m", "SADD b m");
    RUN_BLOCK("[1 1]", "GET hinted", "EXISTS hinted");
    RUN_BLOCK("-NOTDONE", "GET hinted", "SET hinted 2");
    RUN_BLOCK("-NOTDONE", "SADD c m", "APPEND hinted x");
    trio_mend();
    trio_everywhere("GET hinted", "1");
    trio_everywhere("EXISTS a b c", "2");
}

// sums-1.
static void agrees_on_sums(void)
{
    trio_expect(A, "INCRBY k 10", "10");
    trio_check(RUN_BLOCK("[10 11]", "GET k", "INCR k") == 1, "the increment is agreed");
    struct gr_record stored = trio_stored(B, "k");
    uint32_t sums = 0;
    for (uint32_t i = 0; i < stored.count; i++)
        sums += !stored.sibling[i].share &&
                gr_bytes_equal(stored.sibling[i].value, gr_bytes_text("11"));
    trio_check(sums == 1, "it has written the sum");
    trio_expect(A, "INCR k", "12");
    trio_cut(A);
    trio_expect(B, "INCR k", "13");
    trio_mend();
    trio_everywhere("GET k", "13");
}

// sums-1.
static void sums_several_fields(void)
{
    trio_expect(A, "HINCRBY h a 10", "10");
    trio_expect(A, "HINCRBY h c 20", "20");
    trio_check(RUN_BLOCK("[11 21 22]", "HINCRBY h a 1", "HINCRBY h c 1", "HINCRBY h c 1") == 1,
        "the increments are agreed");
    RUN_BLOCK("[1 1 2]", "HINCRBY new a 1", "HINCRBY new c 1", "HINCRBY new c 1");
    trio_everywhere("HGETALL h", "[a 11 c 22]");
    trio_expect(A, "HINCRBY h c 1", "23");
    trio_cut(A);
    trio_expect(B, "HINCRBY h a 1", "12");
    trio_mend();
    trio_everywhere("HGETALL h", "[a 12 c 23]");
    trio_everywhere("HGETALL new", "[a 1 c 2]");
}

static int commit_parts;

static bool delay_third_part(int from, int to, const struct gr_message *message, size_t bytes)
{
    (void)from, (void)to, (void)bytes;
    return message->type == GR_MSG_COMMAND && message->command->kind == GR_COMMAND_COMMIT &&
           ++commit_parts == 3;
}

// commit_parts-1.
static void waits_for_all_parts(void)
{
    commit_parts = 0;
    trio_watch(delay_third_part);
    trio_begin(B, "MULTI\r\nSET {t}a 1 NX\r\nSET {t}b 2\r\nSET {t}c 3\r\nEXEC");
    trio_pass(HALF_DELAY_MS);
    trio_check(commit_parts == 3 && agreed_writes() == 0, "no part is proposed without the last");
    trio_check(
        strcmp(trio_replies(B, 5), "OK QUEUED QUEUED QUEUED [OK OK OK]") == 0, "the block commits");
}

// commit_parts-1. A fails after its first proposal has been accepted.
static void shares_a_proposal(void)
{
    trio_expect(A, "GETDEL {t}a", "nil");
    trio_drop(GR_MSG_VOTE, true);
    trio_begin(A, "MULTI\r\nSET {t}a 1 NX\r\nSET {t}b 2\r\nSET {t}c 3\r\nEXEC");
    trio_pass(HALF_DELAY_MS);
    trio_cut(A);
    trio_drop(GR_MSG_VOTE, false);
    trio_expect(B, "SET {t}a 0 NX", "nil");
    trio_expect(B, "MGET {t}a {t}b {t}c", "[1 2 3]");
    trio_check(strcmp(trio_replies(A, 5), "OK QUEUED QUEUED QUEUED -INCOMPLETE") == 0,
        "A does not know the outcome");
}

// Returns how many writes of a conditional block with that many large values were agreed.
static uint64_t commit_large_values(int count)
{
    static const char value[800'000];
    uint64_t before = agreed_writes();
    trio_expect(B, "MULTI", "OK");
    trio_expect(B, "EXISTS {t}absent", "QUEUED");
    for (int i = 0; i < count; i++) {
        char key[16];
        (void)snprintf(key, sizeof key, "{t}%d", i);
        struct gr_bytes word[] = {
            gr_bytes_text("SET"), gr_bytes_text(key), gr_bytes(value, sizeof value)};
        (void)trio_ask_raw(B, word, GR_COUNT(word));
    }
    trio_expect(B, "EXEC", count == 2 ? "[0 OK OK]" : "[0 OK OK OK]");
    return agreed_writes() - before;
}

// commit_parts-3.
static void writes_a_large_commit_by_key(void)
{
    trio_check(commit_large_values(2) == 2, "a commit below 2 MiB is agreed");
    trio_check(commit_large_values(3) == 0, "a larger one is not");
    trio_everywhere("STRLEN {t}2", "800000");
}

// ---- settings and upkeep -----------------------------------------------------------------------

// execute_reply-4.
static void meets_a_higher_w(void)
{
    trio_props("default", "w", "3");
    trio_expect(A, "SET first a NX", "OK");
    trio_check(agreed_writes() == 1 && is_stored(C, "first"), "all three have the agreed write");
    trio_mute(C, true);
    trio_expect(A, "SET second a NX", "-INCOMPLETE");
    trio_mute(C, false);
    trio_mend();
    trio_everywhere("GET second", "a");
}

static uint64_t far_messages;

static bool count_far_messages(int from, int to, const struct gr_message *message, size_t bytes)
{
    (void)bytes;
    far_messages += (from == A) != (to == A) &&
                    (message->type == GR_MSG_COMMAND || message->type == GR_MSG_BALLOT);
    return false;
}

// election-7. A is one site, and B and C are another.
static void keeps_a_term_in_each_site(void)
{
    trio_share_site(B, C);
    for (int node = A; node < TRIO; node++) {
        trio_config(node)->r = trio_config(node)->w = GR_QUORUM_LOCAL;
        trio_restart(node);
    }
    trio_mend();
    far_messages = 0;
    trio_watch(count_far_messages);
    trio_expect(C, "SET lock c NX", "OK");
    trio_check(far_messages == 0, "the other site is not asked");
    trio_cut(A);
    trio_expect(A, "SET k a NX", "OK");
    trio_begin(B, "SET k b NX");
    trio_begin(C, "SET k c NX");
    trio_expect(B, "", "OK");
    trio_expect(C, "", "nil");
    trio_check(agreed_writes() == 0, "nothing is agreed");
    for (int node = A; node < TRIO; node++)
        trio_check(trio_reached(node, GR_PROBE_COMMAND_WITHOUT_TERM) == 0, "each site has a term");
}

// search-1. A is one site, and B and C are another.
static void returns_to_its_site(void)
{
    trio_share_site(B, C);
    for (int node = A; node < TRIO; node++) {
        trio_config(node)->r = trio_config(node)->w = GR_QUORUM_LOCAL;
        trio_restart(node);
    }
    trio_mend();
    trio_low_space(A, true);
    trio_expect(A, "GETDEL n", "nil");
    trio_low_space(A, false);
    far_messages = 0;
    trio_watch(count_far_messages);
    trio_check(trio_ask(A, "INCR n")[0] != '-' && far_messages == 0, "the other site is not asked");
}

// restart-3.
static void restarts_by_itself(void)
{
    trio_expect(A, "SET lock a NX", "OK");
    trio_pass(PREFERRED_MS);
    trio_drop(GR_MSG_BALLOT, true);
    trio_replace_disk(A);
    trio_replace_disk(B);
    trio_drop(GR_MSG_BALLOT, false);
    trio_mend();
    trio_expect(B, "SET lock b NX", "nil");
    trio_expect(B, "GETDEL lock", "a");
    trio_nothing_is_left("lock");
}

// upkeep-1. Only all members together can create a first state.
static void creates_first_states(void)
{
    trio_check(trio_sent(GR_MSG_COMMAND) == 0, "no command has been sent");
    for (int node = A; node < TRIO; node++)
        trio_check(trio_rows(node, GR_DISK_VOTER) == 4, "each partition has a voter row");
    trio_cut(A);
    trio_expect(B, "SET lock b NX", "OK");
}

// solo-3. Three clients send two commands each.
static void groups_the_commands_of_a_hot_key(void)
{
    trio_expect(B, "APPEND k a", "1");
    uint64_t before = agreed_writes();
    unsigned clients = 0;
    for (int client = B; client < TRIO_CLIENTS; client += TRIO, clients++)
        trio_begin(client, "APPEND k a\r\nAPPEND k a");
    for (int client = B; client < TRIO_CLIENTS; client += TRIO)
        trio_check(strchr(trio_replies(client, 2), '-') == NULL, "both commands succeed");
    trio_expect(B, "STRLEN k", "7");
    trio_check(agreed_writes() - before < 2 * clients, "some commands share a write");
}

// solo-3. The first command waits in a group for longer than its TTL.
static void grants_no_expired_lock_in_a_group(void)
{
    for (int client = B; client < TRIO_CLIENTS; client += TRIO)
        trio_begin(client, "SET k z XX");
    for (int client = B; client < TRIO_CLIENTS; client += TRIO)
        trio_expect(client, "", "nil");
    trio_hold_lock("k", true);
    trio_begin(B2, "SET k first NX PX 400");
    trio_pass(500);
    trio_begin(B3, "SET k second NX PX 400");
    trio_pass(10);
    trio_hold_lock("k", false);
    int winners = strcmp(trio_replies(B2, 1), "OK") == 0;
    winners += strcmp(trio_replies(B3, 1), "OK") == 0;
    trio_check(winners == 1, "one client wins");
}

// commit_parts-3. Each block fits a proposal, but the group does not.
static void agrees_on_each_unit_of_a_large_group(void)
{
    uint64_t before = agreed_writes();
    for (const char *key = "abcd"; *key != 0; key++) {
        char block[80];
        snprintf(block, sizeof block, "MULTI\r\nSETRANGE {t}%c 900000 x\r\nEXEC", *key);
        trio_begin(B, block);
    }
    trio_check(strchr(trio_replies(B, 12), '-') == NULL, "all blocks succeed");
    trio_check(agreed_writes() == before + 4, "all blocks are agreed");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"only merged commands fall back", only_merged_commands_fall_back, 2, {0}},
        {"a minority extends no guard", extends_no_guard_in_a_minority, 2, {0}},
        {"the coordinator reads a majority", reads_a_majority, 2, {GR_CANARY_COMMAND_UNREAD}},
        {"a deposed coordinator grants no lock", grants_a_lock_once, 2,
            {GR_CANARY_CONDITIONAL_MERGED}},
        {"a deposed coordinator returns no total", returns_a_total_once, 2, {0}},
        {"a reply without a write is confirmed", confirms_a_reply_without_a_write, 2, {0}},
        {"an increment sends the shares that it counted", sends_the_shares_that_it_counted, 2, {0}},
        {"a token counts once across coordinators", counts_a_token_once, 2, {0}},
        {"an expired guard is deleted", deletes_an_expired_guard, 2,
            {GR_CANARY_STRICT_EXPIRY_UNWRITTEN}},
        {"a guard expires at the time of a transaction", expires_at_the_time_of_a_transaction, 2,
            {0}},
        {"background expiry skips a locked key", expiry_skips_a_locked_key, 2, {0}},
        {"a flush removes agreed writes", flushes_agreed_writes, 2, {0}},
        {"a transaction is agreed by its class", agrees_by_class, 2, {0}},
        {"a minority refuses conditional transactions", refuses_conditional_transactions, 2, {0}},
        {"an agreed increment writes the sum", agrees_on_sums, 2, {0}},
        {"a transaction sums several fields", sums_several_fields, 2, {0}},
        {"a proposal waits for all its parts", waits_for_all_parts, 2, {0}},
        {"the writes in one partition share a proposal", shares_a_proposal, 2, {0}},
        {"a large commit is written key by key", writes_a_large_commit_by_key, 2, {0}},
        {"an agreed write meets W = 3", meets_a_higher_w, 2, {0}},
        {"each site has a term under w local", keeps_a_term_in_each_site, 2, {0}},
        {"a command returns to its site", returns_to_its_site, 2, {0}},
        {"a partition restarts by itself", restarts_by_itself, 2, {0}},
        {"the commands of a hot key share a write", groups_the_commands_of_a_hot_key, 2, {0}},
        {"a large group is agreed unit by unit", agrees_on_each_unit_of_a_large_group, 2, {0}},
        {"a group grants no expired lock", grants_no_expired_lock_in_a_group, 2, {0}},
        {"first states need no command", creates_first_states, 2, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
