// Tests of the row layouts of collections (core/data/row_layout.c, write-3), on three nodes.
#include "core/data/row_layout.h"
#include "store/store.h"
#include "test/trio.h"

enum { SMALL = 20, BETWEEN = 60, LARGE = 120 }; // members: below 2 KiB, below 4 KiB, above

static void resize(int from, int to)
{
    for (int i = from; i < to; i++)
        trio_check(trio_ask(i % TRIO, "SADD s m%d", i)[0] == '1', "a member is added");
    for (int i = to; i < from; i++)
        trio_check(trio_ask(i % TRIO, "SREM s m%d", i)[0] == '1', "a member is removed");
}

static void expect_layout(enum gr_row_layout layout, uint32_t members, const char *what)
{
    for (int node = A; node < TRIO; node++) {
        struct gr_record stored = trio_stored(node, "s");
        trio_check(gr_record_elements(&stored) == members && stored.folder->layout == layout, what);
        trio_check(trio_rows(node, GR_DISK_RECORD) == (layout == GR_ROWS_INLINE ? 1 : 1 + members),
            "no row of another layout is left");
    }
}

// row_layout-1, row_layout-2.
static void grows_and_shrinks(void)
{
    resize(0, BETWEEN);
    expect_layout(GR_ROWS_INLINE, BETWEEN, "a small set has one row");
    resize(BETWEEN, LARGE);
    expect_layout(GR_ROWS_BY_HASH, LARGE, "a large set has a row for each member");
    trio_everywhere("SMISMEMBER s m0 m119 m120", "[1 1 0]");
    resize(LARGE, BETWEEN);
    expect_layout(GR_ROWS_BY_HASH, BETWEEN, "a set keeps its element rows above half of the limit");
    resize(BETWEEN, SMALL);
    expect_layout(GR_ROWS_INLINE, SMALL, "a small set returns to one row");
    trio_everywhere("SCARD s", "20");
    trio_expect(A, "DEL s", "1");
    trio_nothing_is_left("s");
}

static void put_record_row(void *batch, struct gr_bytes key, struct gr_bytes value)
{
    if (key.data[0] == GR_DISK_RECORD)
        gr_store_batch_put(batch, key, value);
}

static void remove_row(void *batch, struct gr_bytes key)
{
    gr_store_batch_delete(batch, key);
}

// Rewrites the set's rows in the layout of data format 3, which a node reads but never chooses.
static void store_by_name(int node)
{
    struct gr_arena arena = {0};
    struct gr_record stored = trio_stored(node, "s");
    struct gr_entry entry = {.key = gr_key_make(gr_bytes_text("default"), gr_bytes_text("s")),
        .record = gr_row_layout_set(&arena, &stored, GR_ROWS_BY_NAME)};
    trio_lose(node, "s");
    struct gr_store_batch *batch = gr_store_batch_new();
    gr_disk_write(&(struct gr_store_write){.copy = &entry, .copy_count = 1},
        trio_config(node)->actor,
        &(struct gr_disk_sink){.put = put_record_row, .remove = remove_row, .host = batch});
    uint64_t number;
    trio_check(gr_store_apply(trio_store(node), batch, &number) == GR_OK, "the rows are stored");
    gr_store_batch_free(batch);
    gr_arena_deinit(&arena);
}

// row_layout-3, write-3.
static void upgrade(int members, enum gr_row_layout layout)
{
    resize(0, members);
    for (int node = A; node < TRIO; node++) {
        store_by_name(node);
        trio_restart(node);
        trio_mend();
    }
    expect_layout(GR_ROWS_BY_NAME, (uint32_t)members, "a restart keeps the old layout");
    struct gr_sum sum = trio_sum(A);
    trio_everywhere("SISMEMBER s m1", "1");
    expect_layout(layout, (uint32_t)members, "the first read rewrites the key");
    trio_check(gr_sum_equal(sum, trio_sum(A)), "the Merkle sum stays the same");
}

static void upgrade_small(void)
{
    upgrade(BETWEEN, GR_ROWS_INLINE);
}

static void upgrade_large(void)
{
    upgrade(LARGE, GR_ROWS_BY_HASH);
}

static void below_the_reserve(void)
{
    resize(0, LARGE);
    for (int node = A; node < TRIO; node++)
        trio_low_space(node, true);
    resize(LARGE, SMALL);
    expect_layout(GR_ROWS_BY_HASH, SMALL, "removals rewrite nothing");
}

// replica-10. A has one row, and the others have a row for each member.
static void replicas_differ(void)
{
    resize(0, BETWEEN);
    trio_cut(A);
    for (int i = BETWEEN; i < LARGE; i++)
        (void)trio_ask(B, "SADD s m%d", i);
    for (int i = BETWEEN + 1; i < LARGE; i++)
        (void)trio_ask(B, "SREM s m%d", i);
    trio_heal();
    trio_expect(A, "SCARD s", "61");
    trio_mend();
    trio_check(trio_stored(A, "s").folder->layout == GR_ROWS_INLINE &&
                   trio_stored(B, "s").folder->layout == GR_ROWS_BY_HASH,
        "the layouts differ");
    trio_check(gr_sum_equal(trio_sum(A), trio_sum(B)), "the Merkle sums are equal");
    trio_expect(C, "SREM s m0 none", "1");
    trio_everywhere("SCARD s", "60");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"a set grows and shrinks", grows_and_shrinks, 2, {0}},
        {"a small set of 0.2.0 is converted to one row", upgrade_small, 2, {0}},
        {"a large set of 0.2.0 is converted to rows by hash", upgrade_large, 2, {0}},
        {"no layout changes below the disk reserve", below_the_reserve, 2, {0}},
        {"replicas with different layouts have equal checksums", replicas_differ, 2, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
