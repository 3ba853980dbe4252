// Transfers of partitions that exceed the buffers of an exchange (core/repair/copy.c, core/replica/staged_copy.c and
// watch.c). A and B own all keys at first. C then replaces B, which is its source.
#include <stdio.h>
#include <string.h>

#include "core/data/pages.h"
#include "core/repair/repair.h"
#include "test/trio.h"

enum { KEYS = 3000, STEP_MS = 10, WAIT_MS_MAX = 120000, STAGE_BYTES = 16 << 10 };

static int64_t keys_of(int node)
{
    int64_t keys = 0;
    for (uint32_t p = 0; p < trio_config(node)->ring->partitions; p++)
        keys += gr_node_count(trio_node(node), p);
    return keys;
}

static bool is_transferring(void)
{
    return gr_node_transfers(trio_node(C)).wanted > 0;
}

// With the prefix "{a}", all keys are in one Merkle leaf.
static void fill(const char *prefix)
{
    trio_anew_with_partitions(1, 2);
    trio_skip_claims(A);
    for (int key = 0; key < KEYS; key++)
        trio_check(
            trio_ask(A, "HSET %s%d old %0100d", prefix, key, 0)[0] == '1', "a key is written");
    for (int node = B; node <= C; node++) {
        trio_config(node)->stage_bytes = STAGE_BYTES;
        trio_config(node)->exchange_bytes = 384 << 10;
        trio_config(node)->trim_bytes = 1;
        trio_restart(node);
    }
    trio_pass(3000);
}

static void begin_transfer(void)
{
    trio_slow(C, (struct trio_slowness){.distance_ms = STEP_MS});
    trio_ring("AC", "ABC");
}

static void await_copies(int64_t count)
{
    for (int ms = 0; ms < WAIT_MS_MAX && keys_of(C) < count; ms++)
        trio_pass(1);
    trio_check(is_transferring() && keys_of(C) < KEYS, "the transfer is under way");
}

static void await_end(void)
{
    for (int ms = 0; ms < WAIT_MS_MAX && is_transferring(); ms++)
        trio_pass(1);
    trio_check(!is_transferring(), "the transfer ends");
}

static void expect_equal(void)
{
    trio_pass(10000);
    trio_check(gr_sum_equal(trio_sum(C), trio_sum(A)), "the new owner has the same records");
    trio_check(trio_rows(C, GR_DISK_STAGED) == 0, "the clock of the staged copies is deleted");
}

// Returns the first key from `from` on that C has stored, or that it lacks.
static int find_key(const char *prefix, int from, bool is_stored)
{
    for (int key = from; key < KEYS; key++) {
        char name[32];
        gr_assert(snprintf(name, sizeof name, "%s%d", prefix, key) > 0);
        if ((trio_stored(C, name).folder != NULL) == is_stored)
            return key;
    }
    trio_check(false, "there is such a key");
    return from;
}

static struct gr_record stored_at(int node, const char *prefix, int key)
{
    char name[32];
    gr_assert(snprintf(name, sizeof name, "%s%d", prefix, key) > 0);
    return trio_stored(node, name);
}

// copy-3. The copies do not fit into exchange_bytes.
static void streams(const char *prefix)
{
    fill(prefix);
    begin_transfer();
    await_end();
    trio_check(gr_node_stats(trio_node(C)).keys_offered == 0, "no key is offered");
    expect_equal();
}

static void a_partition_streams(void)
{
    streams("k");
}

static void one_leaf_streams(void)
{
    streams("{a}");
}

// staged_copy-1, copy-4.
static void a_restart_keeps_the_copies(void)
{
    fill("k");
    begin_transfer();
    await_copies(KEYS * 2 / 3);
    trio_cut(C);
    int deleted = find_key("k", 0, true), changed = find_key("k", deleted + 1, true);
    trio_check(trio_ask(A, "DEL k%d", deleted)[0] == '1', "a copied key is deleted");
    trio_check(trio_ask(A, "HSET k%d old new", changed)[0] == '0', "another one is changed");
    trio_restart(C);
    trio_heal();
    await_end();
    trio_check(
        gr_node_stats(trio_node(C)).replica_writes < KEYS / 2, "the copies are not repeated");
    expect_equal();
}

// staged_copy-2. A has missed the removal of a field, and meets C's copy before any record of B.
static void a_staged_copy_is_not_passed_on(void)
{
    fill("k");
    trio_props("default", "w", "1");
    trio_add_prop("default", "r", "1");
    trio_cut(A);
    trio_drop(GR_MSG_DELTA, true);
    trio_pass(1000);
    for (int key = 0; key < KEYS; key += 10)
        trio_check(trio_ask(B, "HSET k%d old new", key)[0] == '0', "B replaces a value");
    begin_transfer();
    await_copies(KEYS / 2);
    trio_cut(B);
    trio_link(A, C, true);
    trio_repair(C);
    trio_pass(10000);
    trio_check(trio_reached(C, GR_PROBE_STAGED_HIDDEN) > 0, "the copies were compared with A");
    for (int key = 0; key < KEYS; key += 10)
        trio_check(stored_at(A, "k", key).folder->element[0].record.count == 1,
            "A has no value beside the one that it has replaced");
}

// staged_copy-2. The leaf is not verified yet, and the note of the write is dropped.
static void a_write_replaces_a_copy(void)
{
    fill("{a}");
    begin_transfer();
    await_copies(KEYS / 4);
    int key = find_key("{a}", 0, true);
    trio_check(trio_ask(A, "HSET {a}%d new 1", key)[0] == '1', "a field is added");
    trio_pass(4 * STEP_MS);
    trio_check(trio_ask(A, "HSET {a}%d newer 1", key)[0] == '1', "another one is added");
    await_end();
    struct gr_record stored = stored_at(C, "{a}", key);
    trio_check(gr_record_elements(&stored) == 3, "the new owner has all fields");
    expect_equal();
}

// staged_copy-3. In every round trip, a write reaches a key that nobody has written yet.
static void writes_do_not_postpone_the_join(void)
{
    fill("k");
    begin_transfer();
    int key = 0;
    for (; key < KEYS && is_transferring(); key++, trio_pass(STEP_MS))
        trio_check(trio_ask(A, "HSET k%d new 1", key)[0] == '1', "a field is added");
    trio_check(key < KEYS / 2, "the transfer ends during the writes");
    expect_equal();
}

// watch-1.
static void notes_are_dropped(void)
{
    static const uint8_t name[GR_KEY_BYTES_MAX] = "{a}";
    const struct gr_bytes set[] = {
        gr_bytes_text("SET"), gr_bytes(name, sizeof name), gr_bytes_text("v")};
    fill("{a}");
    trio_config(C)->background.slice_rate_min = trio_config(C)->background.slice_rate_max = 4;
    trio_restart(C);
    trio_pass(10000);
    begin_transfer();
    await_copies(1);
    for (int turn = 0; turn < 2 * GR_WATCH_BYTES_MAX / GR_KEY_BYTES_MAX; turn++)
        trio_check(trio_ask_raw(A, set, GR_COUNT(set)).data[0] == '+', "the hot key is written");
    trio_check(is_transferring(), "the transfer outlasts the writes");
    await_end();
    trio_check(gr_node_stats(trio_node(C)).exchanges_failed == 0, "no exchange fails");
}

// watch-1, exchange-1. C has missed the delete, so it must learn it before it claims to have seen the value.
static void a_missed_delete_is_offered(void)
{
    fill("{a}");
    begin_transfer();
    await_copies(KEYS / 8);
    int key = find_key("{a}", 0, false);
    trio_cut(A);
    trio_link(A, B, true);
    trio_check(trio_ask(A, "DEL {a}%d", key)[0] == '1', "a key is deleted");
    await_end();
    struct gr_record stored = stored_at(C, "{a}", key);
    trio_check(!gr_context_empty(&stored.context), "the new owner has the delete");
}

// ---- paged keys (page_changes.c) ---------------------------------------------------------------

enum { FIELDS = 40 };

// `node` misses a write of all fields.
static void miss_wide_write(int node)
{
    for (int each = A; each < TRIO; each++) {
        trio_config(each)->page_rows = trio_config(each)->batch_elements = 8;
        trio_config(each)->inline_bytes_max = trio_config(each)->cache_bytes_max = 0;
        trio_restart(each);
    }
    trio_mend();
    for (int value = 0; value < 2; value++) {
        char command[500] = "HSET h";
        for (int field = 0, at = (int)strlen(command); field < FIELDS; field++)
            at += snprintf(command + at, sizeof command - (size_t)at, " f%d %d", field, value);
        trio_expect(B, command, value == 0 ? "40" : "0");
        trio_pass(1000);
        trio_cut(node);
        trio_pass(1000);
    }
    trio_drop(GR_MSG_DELTA, true);
    trio_slow(node, (struct trio_slowness){.distance_ms = 2});
    trio_heal();
}

static int new_fields(int node)
{
    struct gr_record stored = trio_stored(node, "h");
    int count = 0;
    for (struct gr_siblings all = {.of = &stored}; gr_siblings_next(&all);)
        count += gr_bytes_equal(all.at->value, gr_bytes_text("1"));
    return count;
}

// While the rows of a pending write exist, the key is hidden.
static void expect_whole_repair(int node, bool restarts)
{
    miss_wide_write(node);
    for (int ms = 0; ms < WAIT_MS_MAX && new_fields(node) == 0; ms++)
        trio_pass(1);
    trio_check(new_fields(node) == FIELDS || trio_rows(node, GR_DISK_PENDING) > 0,
        "no part of the write is visible");
    if (restarts) {
        trio_check(new_fields(node) < FIELDS, "the repair is being stored");
        trio_cut(node);
        trio_restart(node);
    }
    trio_pass(10000);
    trio_check(
        new_fields(node) == FIELDS && trio_rows(node, GR_DISK_PENDING) == 0, "the write is whole");
    trio_mend();
    trio_check(gr_sum_equal(trio_sum(node), trio_sum(B)), "the replicas are equal");
}

static void the_first_owner_is_repaired_at_once(void)
{
    expect_whole_repair(A, false);
}

static void the_last_owner_is_repaired_at_once(void)
{
    expect_whole_repair(C, false);
}

static void a_restart_completes_the_repair(void)
{
    expect_whole_repair(C, true);
}

// The link breaks while the node reads a page.
static void an_abandoned_repair_keeps_nothing(void)
{
    miss_wide_write(C);
    trio_slow(C, (struct trio_slowness){.read_ms = 20});
    for (int ms = 0; ms < WAIT_MS_MAX && trio_sent(GR_MSG_PARTED) < 8; ms++)
        trio_pass(1);
    trio_pass(10);
    trio_cut(C);
    trio_pass(1000);
    trio_check(new_fields(C) == 0 && gr_node_stats(trio_node(C)).memory == 0,
        "the collected pages are dropped");
}

// These act as the items of an exchange of C, which lacks the hashes that A has.
enum { EXCHANGE = 7 };

static struct gr_key key_named(const char *name)
{
    return gr_key_make(gr_bytes_text(GR_BUCKET_FIRST), gr_bytes_text(name));
}

static void collect(uint32_t index, const char *name, const char *field)
{
    struct gr_keyop op = {.kind = GR_KEYOP_OFFERED,
        .key = key_named(name),
        .call = EXCHANGE,
        .index = index,
        .page = (uint16_t)gr_page_of(gr_bytes_text(field))};
    struct gr_arena arena = {0};
    struct gr_record stored = trio_stored(A, name);
    op.partition = gr_ring_partition(trio_node(A)->ring, op.key.slot);
    struct gr_record merged =
        gr_record_fill(&arena, &stored, gr_node_clock(trio_node(A), op.partition));
    trio_check(
        gr_page_changes_keep((struct gr_node *)trio_node(C), &op, &GR_RECORD_NOTHING, &merged),
        "the page is kept");
    gr_arena_deinit(&arena);
}

// True if the head causes a write of only that field. The latch is busy, so that write is queued and can be inspected.
static bool head_writes(uint32_t index, const char *name, const char *field)
{
    struct gr_node *node = (struct gr_node *)trio_node(C);
    struct gr_key key = key_named(name);
    struct gr_keyop *head = gr_keyop_force(node, GR_KEYOP_OFFERED, &key, 0), holder = {0};
    head->call = EXCHANGE;
    head->index = index;
    gr_keyop_limit_to(head, GR_PART_HEAD, 0);
    struct gr_latch *latch = gr_latch_of(node, &key);
    latch->holder = &holder;
    bool writes = gr_page_changes_submit(node, head) == GR_OK;
    if (writes) {
        struct gr_keyop *write = GR_CONTAINER(gr_list_take(&latch->queue), struct gr_keyop, link);
        writes = gr_record_elements(&write->incoming) == 1 &&
                 gr_bytes_equal(write->incoming.folder->element->name, gr_bytes_text(field));
        gr_page_changes_forget(node, EXCHANGE);
        gr_keyop_free(node, write);
    }
    gr_latch_free(node, latch);
    return writes;
}

// page_changes-4, page_changes-5.
static void items_keep_their_own_pages(void)
{
    struct gr_node *node = (struct gr_node *)trio_node(C);
    trio_cut(C);
    trio_expect(A, "HSET failed f 1", "1");
    trio_expect(A, "HSET repeated r 1", "1");
    trio_expect(A, "HSET other o 1", "1");
    collect(0, "failed", "f");
    gr_page_changes_begin(node, EXCHANGE, 0);
    collect(0, "repeated", "r");
    collect(0, "repeated", "r");
    trio_check(head_writes(0, "repeated", "r"), "a key gets its own page, once");
    collect(1, "failed", "f");
    collect(2, "other", "o");
    node->config.latch_queue_max = 0;
    trio_check(!head_writes(1, "failed", "f"), "a full queue refuses one key");
    node->config.latch_queue_max = 10;
    trio_check(head_writes(2, "other", "o"), "another key keeps its pages");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"a partition streams", a_partition_streams, 2, {0}},
        {"one leaf streams", one_leaf_streams, 2, {0}},
        {"a restart keeps the copies", a_restart_keeps_the_copies, 2, {0}},
        {"a staged copy is not passed on", a_staged_copy_is_not_passed_on, 2, {0}},
        {"a write replaces a copy", a_write_replaces_a_copy, 2, {0}},
        {"writes do not postpone the join", writes_do_not_postpone_the_join, 2, {0}},
        {"notes are dropped", notes_are_dropped, 2, {0}},
        {"a missed delete is offered", a_missed_delete_is_offered, 2, {0}},
        {"the first owner is repaired at once", the_first_owner_is_repaired_at_once, 2, {0}},
        {"the last owner is repaired at once", the_last_owner_is_repaired_at_once, 2, {0}},
        {"a restart completes the repair", a_restart_completes_the_repair, 2, {0}},
        {"an abandoned repair keeps nothing", an_abandoned_repair_keeps_nothing, 2, {0}},
        {"items keep their own pages", items_keep_their_own_pages, 2, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
