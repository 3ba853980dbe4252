// The journal that releases up to 0.5.0 kept in RocksDB is replayed by every kind of opening (journal-1).
#include <rocksdb/c.h>
#include <string.h>

#include "store/journal.h"
#include "test/store/support.h"

static void put_raw(rocksdb_t *db, struct gr_bytes key, const char *value)
{
    char *status = NULL;
    rocksdb_writeoptions_t *options = rocksdb_writeoptions_create();
    rocksdb_put(db, options, (const char *)key.data, key.size, value, strlen(value), &status);
    assert_null(status);
    rocksdb_writeoptions_destroy(options);
}

// The journal is a ring, so its keys are not in the order of their numbers.
static void write_old_store(const char *dir, const char *last_row)
{
    char *status = NULL;
    rocksdb_options_t *options = rocksdb_options_create();
    rocksdb_options_set_create_if_missing(options, 1);
    rocksdb_t *db = rocksdb_open(options, dir, &status);
    assert_null(status);
    put_raw(db, gr_bytes_text("a"), "stale");
    put_raw(db, gr_bytes_text("b"), "deleted");
    put_raw(db, gr_bytes_text("c"), "plain");
    put_raw(db, gr_bytes(GR_JOURNAL_PREFIX "1", GR_JOURNAL_PREFIX_BYTES + 1), last_row);
    static const char first_row[] = "\1\5\0\1a\3new\0\1d\3old";
    rocksdb_writeoptions_t *writing = rocksdb_writeoptions_create();
    rocksdb_put(db, writing, GR_JOURNAL_PREFIX "2", GR_JOURNAL_PREFIX_BYTES + 1, first_row,
        sizeof first_row - 1, &status);
    assert_null(status);
    rocksdb_writeoptions_destroy(writing);
    rocksdb_close(db);
    rocksdb_options_destroy(options);
}

static void expect_rows(struct gr_store *store, const char *rows)
{
    struct gr_store_snapshot *snapshot = gr_store_snapshot_open(store);
    assert_string_equal(test_scan(store, snapshot, "", ""), rows);
    gr_store_snapshot_close(store, snapshot);
}

static void test_replay(void **state)
{
    (void)state;
    const char *dir = test_dir("journal");
    write_old_store(dir, "\1\6\1\1b\1\1d");
    struct gr_store *store = NULL;
    struct gr_store_options read_only = {.read_only = true};
    assert_int_equal(gr_store_open(&gr_store_rocksdb, dir, &read_only, &store, NULL, 0), GR_OK);
    expect_rows(store, "a=new c=plain");
    gr_store_close(store);
    store = test_open(&gr_store_rocksdb, dir, 0);
    expect_rows(store, "a=new c=plain");
    test_put(store, "a", "newer");
    gr_store_close(store);
    store = test_open(&gr_store_rocksdb, dir, 0); // The journal is not replayed again.
    expect_rows(store, "a=newer c=plain");
    gr_store_close(store);
}

static void test_damaged_row(void **state)
{
    (void)state;
    // Nothing; another format; no number; a change that is none; no key; half a key.
    static const char *const wrong[] = {"", "\2\1", "\1", "\1\5\2\1c", "\1\5\1", "\1\5\1\2c"};
    struct gr_writer rows;
    gr_writer_init(&rows, SIZE_MAX);
    for (size_t i = 0; i < GR_COUNT(wrong); i++) {
        struct gr_bytes value = gr_bytes_text(wrong[i]);
        assert_int_equal(gr_journal_replay(&value, 1, &rows), GR_ERR_CORRUPT);
    }
    assert_int_equal(rows.size, 0);
    gr_writer_deinit(&rows);

    struct gr_store *store = NULL;
    write_old_store(test_dir("damaged"), "\2\1");
    assert_int_equal(gr_store_open(&gr_store_rocksdb, test_dir("damaged"),
                         &(struct gr_store_options){}, &store, NULL, 0),
        GR_ERR_CORRUPT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_replay), cmocka_unit_test(test_damaged_row)};
    test_dir_make();
    int failed = cmocka_run_group_tests_name("store journal", tests, NULL, NULL);
    test_dir_remove();
    return failed;
}
