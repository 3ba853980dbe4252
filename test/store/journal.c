// Compares rows that go through the engine's journal (gr_store_keep) with a plain array. The rows
// must be present after every open, including a read-only one, and in every range that was settled.
//
// Some rows change constantly, some change once in several cycles of the journal, and some are
// deleted and recreated. GR_TEST_SEED selects another random sequence.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "store/journal.h"
#include "test/store/support.h"

enum { KEYS = 48, ROUNDS = 12, BATCHES = GR_JOURNAL_ROWS / 3 };

static uint32_t model[KEYS]; // 0: it is not there
static uint64_t seed;

// A third of each: kept, kept, and not.
static struct gr_bytes key_of(int k, char *to)
{
    snprintf(to, 8, "%c%02d", "chr"[k % 3], k);
    return gr_bytes_text(to);
}

static void change(struct gr_store_batch *batch)
{
    char text[8];
    // The lower, the rarer.
    int k = (int)(test_random(&seed) % KEYS);
    if (k < KEYS / 2 && test_random(&seed) % 4096 != 0)
        k += KEYS / 2;
    model[k] = test_random(&seed) % 5 == 0 ? 0 : (uint32_t)test_random(&seed) | 1;
    if (model[k] == 0)
        gr_store_batch_delete(batch, key_of(k, text));
    else
        gr_store_batch_put(batch, key_of(k, text), gr_bytes(&model[k], sizeof model[k]));
}

// All rows of that kind, in order.
static void compare(struct gr_store *store, char kind)
{
    struct gr_store_snapshot *snapshot = gr_store_snapshot_open(store);
    char from[] = {kind, 0}, to[] = {(char)(kind + 1), 0}, text[8];
    struct gr_store_scan *scan =
        gr_store_scan_open(store, snapshot, gr_bytes_text(from), gr_bytes_text(to));
    struct gr_bytes key, value;
    for (int k = 0; k < KEYS; k++) {
        if ("chr"[k % 3] != kind || model[k] == 0)
            continue;
        assert_int_equal(gr_store_scan_next(scan, &key, &value), GR_OK);
        assert_true(gr_bytes_equal(key, key_of(k, text)));
        assert_true(gr_bytes_equal(value, gr_bytes(&model[k], sizeof model[k])));
    }
    assert_int_equal(gr_store_scan_next(scan, &key, &value), GR_ERR_NOT_FOUND);
    gr_store_scan_close(scan);
    gr_store_snapshot_close(store, snapshot);
}

static void compare_all(struct gr_store *store)
{
    char text[8];
    for (int i = 0; i < 3; i++)
        compare(store, "chr"[i]);
    for (int k = 0; k < KEYS; k++) {
        struct gr_store_value value;
        enum gr_err err = gr_store_get(store, key_of(k, text), GR_STORE_READ_ANY, &value);
        assert_int_equal(err, model[k] == 0 ? GR_ERR_NOT_FOUND : GR_OK);
        if (err != GR_OK)
            continue;
        assert_true(gr_bytes_equal(value.bytes, gr_bytes(&model[k], sizeof model[k])));
        gr_store_value_done(store, &value);
    }
}

static void settle_some(struct gr_store *store)
{
    char kind = "ch"[test_random(&seed) % 2];
    char from[] = {kind, 0}, to[] = {(char)(kind + 1), 0};
    enum gr_err err;
    while ((err = gr_store_settle(store, gr_bytes_text(from), gr_bytes_text(to))) == GR_ERR_STALLED)
        test_sync(store);
    assert_int_equal(err, GR_OK);
    compare(store, kind);
}

static void test_model(void **state)
{
    (void)state;
    const char *dir = test_dir("journal");
    struct gr_store_batch *batch = gr_store_batch_new();
    struct gr_store *store = test_open(&gr_store_rocksdb, dir, 0);
    for (int round = 0; round < ROUNDS; round++) {
        gr_store_keep(store, "ch");
        for (int i = 0; i < BATCHES; i++) {
            gr_store_batch_clear(batch);
            for (uint64_t more = test_random(&seed) % 4; more > 0; more--)
                change(batch);
            test_apply(store, batch);
            if (test_random(&seed) % 1000 == 0)
                settle_some(store);
        }
        test_sync(store);
        if (round % 3 != 0) // the journal lives on over several rounds
            continue;
        gr_store_close(store);
        struct gr_store_options read_only = {.read_only = true};
        assert_int_equal(gr_store_open(&gr_store_rocksdb, dir, &read_only, &store, NULL, 0), GR_OK);
        compare_all(store);
        gr_store_close(store);
        store = test_open(&gr_store_rocksdb, dir, 0);
        compare_all(store);
    }
    gr_store_close(store);
    gr_store_batch_free(batch);
}

static void test_damaged_row(void **state)
{
    (void)state;
    // Nothing; another format; no number; a change that is none; no key; half a key.
    static const char *const wrong[] = {"", "\2\1", "\1", "\1\5\2\1c", "\1\5\1", "\1\5\1\2c"};
    struct gr_journal_told told = {0};
    for (size_t i = 0; i < GR_COUNT(wrong); i++)
        assert_int_equal(gr_journal_read(&told, gr_bytes_text(wrong[i])), GR_ERR_CORRUPT);
    struct gr_journal_rows rows = gr_journal_end(&told);
    assert_int_equal(rows.count, 0);
    gr_journal_rows_deinit(&rows);
}

int main(void)
{
    const char *given = getenv("GR_TEST_SEED");
    seed = given != NULL ? strtoull(given, NULL, 10) : 1;
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_damaged_row),
        cmocka_unit_test(test_model),
    };
    test_dir_make();
    int failed = cmocka_run_group_tests_name("store journal", tests, NULL, NULL);
    test_dir_remove();
    return failed;
}
