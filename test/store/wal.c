// Tests truncated write-ahead logs: a store with a gap in its writes is corrupt, but a store that
// lost only its last writes is not.
//
// The test store has unflushed memtables, so each memtable has a log. It is copied while open,
// which produces the same files as a crash.
#include <rocksdb/c.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "store/wal.h"
#include "test/hooks.h"
#include "test/store/support.h"

enum {
    WRITES = 600,
    IN_TABLES = 450,
    VALUE_BYTES = 1000,
    BUFFER_BYTES = 64 << 10,
    BUFFERS = 20,
    MERGED = 4
};

static char logs[64][512]; // in the copy, the oldest first
static int log_count;

static int by_name(const void *a, const void *b)
{
    return strcmp(a, b);
}

static void write_all(const char *dir, const char *copy)
{
    char *status = NULL, key[16], value[VALUE_BYTES] = {0};
    rocksdb_options_t *options = rocksdb_options_create();
    rocksdb_options_set_create_if_missing(options, 1);
    rocksdb_options_set_write_buffer_size(options, BUFFER_BYTES);
    rocksdb_options_set_max_write_buffer_number(options, BUFFERS);
    rocksdb_options_set_min_write_buffer_number_to_merge(options, MERGED);
    rocksdb_t *db = rocksdb_open(options, dir, &status);
    assert_null(status);
    rocksdb_disable_file_deletions(db, &status); // logs of which all is in tables stay for a while
    assert_null(status);
    rocksdb_writeoptions_t *plain = rocksdb_writeoptions_create();
    rocksdb_flushoptions_t *wait = rocksdb_flushoptions_create();
    for (int i = 0; i < WRITES; i++) {
        int size = snprintf(key, sizeof(key), "key%06d", i);
        rocksdb_put(db, plain, key, (size_t)size, value, sizeof(value), &status);
        assert_null(status);
        if (i == IN_TABLES)
            rocksdb_flush(db, wait, &status);
        assert_null(status);
    }
    test_dir_copy(dir, copy);
    rocksdb_flushoptions_destroy(wait);
    rocksdb_writeoptions_destroy(plain);
    rocksdb_close(db);
    rocksdb_options_destroy(options);
}

static int begin(void **state)
{
    (void)state;
    char copy[512];
    test_dir_make();
    snprintf(copy, sizeof(copy), "%s", test_dir("copy"));
    write_all(test_dir("store"), copy);
    while (test_file_find(copy, ".log", log_count, logs[log_count], sizeof(logs[0])))
        log_count++;
    qsort(logs, (size_t)log_count, sizeof(logs[0]), by_name);
    return 0;
}

static int end(void **state)
{
    (void)state;
    test_dir_remove();
    return 0;
}

// The copy, but its log `which` ends behind the first record, which is a write.
static enum gr_err open_with_cut(int which, char *ret_why, size_t why_size)
{
    char copy[512], path[1024];
    uint8_t head[7];
    struct gr_store *store = NULL;
    struct gr_store_options options = {.read_only = true};
    snprintf(copy, sizeof(copy), "%s", test_dir("copy"));
    const char *cut = test_dir("cut");
    test_dir_copy(copy, cut);
    if (which >= 0) {
        snprintf(path, sizeof(path), "%s%s", cut, strrchr(logs[which], '/'));
        FILE *file = fopen(path, "re");
        assert_non_null(file);
        assert_int_equal(fread(head, 1, sizeof(head), file), sizeof(head));
        fclose(file);
        assert_int_equal(truncate(path, (off_t)sizeof(head) + head[4] + 256 * head[5]), 0);
    }
    enum gr_err err = gr_store_open(&gr_store_rocksdb, cut, &options, &store, ret_why, why_size);
    if (err == GR_OK)
        gr_store_close(store);
    return err;
}

// The first write and the last are there, and one between them is not.
static void expect_hole(struct gr_store *store)
{
    struct gr_store_value value;
    int there = 0, changes = 0;
    bool before = false;
    for (int i = 0; i < WRITES; i++) {
        char key[16];
        snprintf(key, sizeof(key), "key%06d", i);
        enum gr_err err = gr_store_get(store, gr_bytes_text(key), GR_STORE_READ_ANY, &value);
        if (err == GR_OK)
            gr_store_value_done(store, &value);
        there += err == GR_OK;
        changes += (err == GR_OK) != before;
        before = err == GR_OK;
    }
    assert_in_range(there, IN_TABLES, WRITES - 1);
    assert_int_equal(changes, 3);
    assert_true(before);
}

static void test_holes(void **state)
{
    (void)state;
    char why[1024];
    assert_in_range(log_count, 3, 64);
    assert_int_equal(open_with_cut(-1, why, sizeof(why)), GR_OK);
    // All of it is in tables.
    assert_int_equal(open_with_cut(0, why, sizeof(why)), GR_OK);
    // The end is missing: a crash like any other.
    assert_int_equal(open_with_cut(log_count - 1, why, sizeof(why)), GR_OK);
    assert_int_equal(open_with_cut(log_count - 2, why, sizeof(why)), GR_ERR_CORRUPT);
    assert_non_null(strstr(why, "is truncated"));
    // What is there can be got at all the same.
    struct gr_store *store = NULL;
    struct gr_store_options options = {.read_only = true, .damaged = true};
    assert_int_equal(
        gr_store_open(&gr_store_rocksdb, test_dir("cut"), &options, &store, NULL, 0), GR_OK);
    expect_hole(store);
    gr_store_close(store);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_holes)};
    return cmocka_run_group_tests(tests, begin, end);
}
