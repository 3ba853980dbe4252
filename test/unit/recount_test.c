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
        .state = {GR_GET_ANSWERED, GR_GET_ANSWERED, GR_GET_FAILED}};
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

int main(void)
{
    static const struct trio_story stories[] = {
        {"a voter that has not answered may change", unused_voter_changes, 2,
            {GR_CANARY_RECOUNT_ALL_SEATS}},
        {"a voter whose pages were compared must stay", compared_voter_changes, 2,
            {GR_CANARY_NONE}},
        {"a scan includes what only a summarized replica has", scan_includes_the_summarized_replica,
            2, {GR_CANARY_SUMMARY_IGNORED}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
