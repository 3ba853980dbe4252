// Steps and checks of a scenario that are built from the other functions of trio.h.
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/inside.h"
#include "store/store.h"
#include "test/trio.h"

static char wrong[1024]; // the first failure of the story, which outlasts trio_anew_with

void trio_check(bool good, const char *what)
{
    if (!good && wrong[0] == 0)
        (void)snprintf(wrong, sizeof wrong, ": not so: %s", what);
}

void trio_expect(int node, const char *command, const char *reply)
{
    const char *came = trio_ask(node, "%s", command);
    if (strcmp(came, reply) != 0 && wrong[0] == 0)
        (void)snprintf(wrong, sizeof wrong, ": %c answers %s with %s, not %s", 'A' + node, command,
            came, reply);
}

const char *trio_take_failure(void)
{
    static char taken[sizeof wrong];
    memcpy(taken, wrong, sizeof wrong);
    wrong[0] = 0;
    return taken;
}

// Whether to run a scenario with this mutation. test/mutations_test lists mutations in TRIO_MUTATIONS,
// with a space on both sides of each name. Only the first scenario of each is then selected.
static bool selects(enum gr_canary canary)
{
    static bool has_run[GR_CANARY_COUNT];
    const char *selected = getenv("TRIO_MUTATIONS");
    char word[64];
    (void)snprintf(word, sizeof word, " %s ", gr_canary_name(canary));
    bool runs = selected == NULL || (strstr(selected, word) != NULL && !has_run[canary]);
    has_run[canary] = true;
    return runs;
}

void trio_cut(int node)
{
    for (int i = 1; i < trio_nodes(); i++)
        trio_link(node, (node + i) % trio_nodes(), false);
}

void trio_heal(void)
{
    for (int distance = 1; distance <= trio_nodes() / 2; distance++)
        for (int n = 0; n < trio_nodes(); n++)
            trio_link(n, (n + distance) % trio_nodes(), true);
}

void trio_repair(int node)
{
    trio_event(
        node, (struct gr_event){.type = GR_EVENT_REPAIR, .repair = {GR_REPAIR_RUN, GR_REPAIR_ALL}});
}

void trio_low_space(int node, bool low)
{
    trio_event(
        node, (struct gr_event){.type = GR_EVENT_SPACE, .status = low ? GR_ERR_NO_SPACE : GR_OK});
}

void trio_strict(const char *glob)
{
    const struct gr_patterns *known = gr_node_patterns(trio_node(A));
    uint64_t version = known->count > 0 ? known->entry->version : 0;
    trio_pattern(glob, version + GR_PATTERN_CLOSED, gr_patterns_horizon(known), "ABC");
    trio_pass(1000);
    trio_check(gr_node_closing(trio_node(A)).cutoff > 0, "all nodes have closed the pattern");
    trio_horizon();
    struct gr_closing_view closing = gr_node_closing(trio_node(A));
    trio_check(closing.is_ready, "the pattern may become strict");
    trio_pattern(glob, version + GR_PATTERN_STRICT, closing.cutoff, "ABC");
    trio_check(gr_node_closing(trio_node(B)).is_known, "all nodes know that it is strict");
}

void trio_everywhere(const char *command, const char *reply)
{
    for (int n = A; n < TRIO; n++)
        trio_expect(n, command, reply);
}

void trio_nothing_is_left(const char *key)
{
    trio_mend();
    for (int n = A; n < trio_nodes(); n++) {
        struct gr_record stored = trio_stored(n, key);
        trio_check(gr_record_empty(&stored), "nothing is left");
    }
}

void trio_skip_terms(void)
{
    trio_config(A)->skips_terms = true;
    trio_anew_with(TRIO);
}

void trio_skip_claims(int node)
{
    trio_config(node)->skips_claims = true;
    trio_restart(node);
    trio_mend();
}

const char *trio_ask(int node, const char *format, ...)
{
    char command[512];
    va_list args;
    va_start(args, format);
    vsnprintf(command, sizeof command, format, args);
    va_end(args);
    trio_begin(node, command);
    return trio_replies(node, 1);
}

uint32_t trio_rows(int node, enum gr_disk_kind kind)
{
    struct gr_store *store = trio_store(node);
    struct gr_arena arena = {0};
    struct gr_disk_range range = gr_disk_range_kind(&arena, kind);
    struct gr_store_snapshot *snapshot = gr_store_snapshot_open(store);
    struct gr_store_scan *scan = gr_store_scan_open(store, snapshot, range.from, range.to);
    struct gr_bytes key, value;
    uint32_t count = 0;
    enum gr_err err;
    while ((err = gr_store_scan_next(scan, &key, &value)) == GR_OK)
        count++;
    trio_check(err == GR_ERR_NOT_FOUND, "the rows can be read");
    gr_store_scan_close(scan);
    gr_store_snapshot_close(store, snapshot);
    gr_arena_deinit(&arena);
    return count;
}

void trio_lose(int node, const char *lost)
{
    struct gr_arena arena = {0};
    struct gr_key key = gr_key_make(gr_bytes_text("default"), gr_bytes_text(lost));
    struct gr_record stored = trio_stored(node, lost);
    trio_check(!gr_record_empty(&stored), "the record was there");
    struct gr_store_batch *batch = gr_store_batch_new();
    gr_store_batch_delete(batch, gr_disk_record_key(&arena, &key));
    for (uint32_t i = 0; i < gr_record_elements(&stored); i++) {
        const struct gr_element *at = &stored.folder->element[i];
        if (stored.folder->layout != GR_ROWS_INLINE)
            gr_store_batch_delete(
                batch, gr_disk_element_key(&arena, &key, stored.folder, at->type, at->name));
    }
    uint64_t number;
    trio_check(gr_store_apply(trio_store(node), batch, &number) == GR_OK,
        "the rows of the lost key are removed");
    gr_store_batch_free(batch);
    gr_arena_deinit(&arena);
}

int trio_tell(const struct trio_story *story, size_t count)
{
    int cases = 0, failed = 0;
    for (const struct trio_story *at = story; at < story + count; at++) {
        for (size_t i = 0;
            i == 0 || (i <= GR_COUNT(at->notices) && at->notices[i - 1] != GR_CANARY_NONE); i++) {
            enum gr_canary canary = i == 0 ? GR_CANARY_NONE : at->notices[i - 1];
            if (!selects(canary))
                continue;
            trio_open_story(at->quorum, canary);
            at->tell();
            trio_close();
            const char *failure = trio_take_failure();
            bool good = (failure[0] == 0) == (i == 0);
            failed += !good;
            printf("%s %d - %s%s%s%s\n", good ? "ok" : "not ok", ++cases, at->name,
                i == 0 ? "" : " notices ", i == 0 ? "" : gr_canary_name(at->notices[i - 1]),
                failure);
        }
    }
    printf("1..%d\n", cases);
    return failed != 0;
}

void trio_hold_lock(const char *key, bool holds)
{
    struct gr_request request = {.op = holds ? GR_OP_UPDATE : GR_OP_ABORT,
        .verb = GR_VERB_LOCK,
        .key = gr_key_make(gr_bytes_text(GR_BUCKET_FIRST), gr_bytes_text(key)),
        .transaction = {.number = 1000, .age = UINT64_MAX, .time = {trio_ms()}}};
    trio_event(C, (struct gr_event){.type = GR_EVENT_REQUEST, .request = &request});
    trio_pass(1);
}

struct gr_sum trio_sum(int node)
{
    struct gr_sum sum = {0};
    for (uint32_t p = 0; p < trio_node(node)->ring->partitions; p++)
        sum = gr_sum_add(sum, gr_node_sum(trio_node(node), p));
    return sum;
}

void trio_short_of_memory(bool is_short)
{
    for (int n = A; n < TRIO; n++) {
        struct gr_node *node = (struct gr_node *)trio_node(n);
        size_t ballast = node->config.memory_max / 2 + 1;
        node->memory = is_short ? node->memory + ballast : node->memory - ballast;
    }
}
