// Tests which changes of the preference list make a recount begin again (get_recount-1).
#include <string.h>

#include "core/request/get.h"
#include "test/unit/large_keys.h"

enum { NEW_OWNER = 3 };

static int reads, replaced_position;
static enum gr_err outcome;

// A and B answer each read. The first read of an attempt finds that one voter has handed over (get-7).
static void answer_read(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_key *key, const struct gr_get_options *options)
{
    struct gr_get get = {.call.asker = *asker,
        .key = *key,
        .options = *options,
        .list = {.n = TRIO, .member = {A, B, C}, .voter = {A, B, C}},
        .quorum = {.answered = 1U << A | 1U << B, .failed = 1U << C}};
    if (options->awaits == 0)
        get.list.voter[replaced_position] = NEW_OWNER;
    reads++;
    struct gr_record merged = gr_recount_combine(node, &get);
    asker->told(node, asker, &(struct gr_result){.merged = &merged}, true);
}

static void on_result(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled)
{
    (void)node;
    (void)asker;
    (void)settled;
    outcome = result->err;
}

static enum gr_err recount_with_new_voter(int position)
{
    const struct gr_get get = {.call.asker = {.kind = GR_ASKER_HERE, .told = on_result},
        .key = gr_key_make(gr_bytes_text(GR_BUCKET_FIRST), gr_bytes_text("z")),
        .options = {.r = 2, .timeout = gr_span_ms(500)}};
    reads = 0;
    replaced_position = position;
    outcome = GR_ERR_TIMEOUT;
    gr_recount_start((struct gr_node *)trio_node(A), &get, answer_read);
    trio_check(reads > 1, "the recount takes several reads");
    return outcome;
}

static void unused_voter_changes(void)
{
    trio_check(recount_with_new_voter(C) == GR_OK, "the recount succeeds");
}

static void compared_voter_changes(void)
{
    trio_check(recount_with_new_voter(B) == GR_ERR_DIVERGED, "no attempt is used");
}

// get_combine-5. C has missed a write, and reads the elements for its own client.
static void scan_includes_the_summarized_replica(void)
{
    fill();
    trio_drop(GR_MSG_BEGIN, true);
    trio_cut(C);
    trio_expect(A, "ZADD z 99 late", "1");
    trio_heal();
    trio_check(strstr(trio_ask(C, "ZSCAN z 0 COUNT 100"), "late 99") != NULL,
        "the scan has the new member");
}

// get_combine-5. Only A has paged the key. It answers B's batch late, and before C, which B asks as a hedge.
static void late_batch_reads_the_elements(void)
{
    trio_config(A)->page_rows = 1;
    trio_config(A)->inline_bytes_max = 0;
    restart_all();
    trio_expect(A, "HSET h a 1 b 2 c 3", "3");
    trio_mend();
    trio_expect(B, "HSCAN h 0", "[0 [a 1 b 2 c 3]]");
    trio_slow(A, (struct trio_slowness){.distance_ms = 30});
    trio_slow(C, (struct trio_slowness){.distance_ms = 60});
    trio_expect(B, "HSCAN h 0", "[0 [a 1 b 2 c 3]]");
    trio_check(trio_reached(B, GR_PROBE_GET_BATCH_LATE) == 1, "the batch is late");
    trio_pass(1000);
}

// transaction-8. The coordinator A has missed a removal, so its first loads merge different parts.
static void block_clears_a_key_after_a_barrier(void)
{
    for (int node = A; node < TRIO; node++)
        trio_config(node)->inline_bytes_max = trio_config(node)->cache_bytes_max = 0;
    restart_all();
    trio_expect(A, "HSET h a 1 b 2 c 3", "3");
    trio_drop(GR_MSG_BEGIN, true);
    trio_drop(GR_MSG_REPAIR, true);
    trio_cut(A);
    trio_expect(B, "HDEL h c", "1");
    trio_heal();
    static const char *const steps[] = {"HINCRBY h a 1", "DBSIZE", "HGET h b", "DEL h"};
    trio_expect(B, "MULTI", "OK");
    for (size_t i = 0; i < GR_COUNT(steps); i++)
        trio_expect(B, steps[i], "QUEUED");
    trio_expect(B, "EXEC", "[2 1 2 1]");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"a voter that has not answered may change", unused_voter_changes, 2, {0}},
        {"a voter whose pages were compared must stay", compared_voter_changes, 2,
            {GR_CANARY_NONE}},
        {"a scan includes what only a summarized replica has", scan_includes_the_summarized_replica,
            2, {0}},
        {"a late batch reads the elements of a paged key", late_batch_reads_the_elements, 2,
            {GR_CANARY_NONE}},
        {"a block clears a key after a barrier", block_clears_a_key_after_a_barrier, 2,
            {GR_CANARY_NONE}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
