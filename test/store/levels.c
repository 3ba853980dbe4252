// Tests the `rocksdb` engine with many tables below level 0, corrupting the first block of each
// table in turn. A scan must never skip unreadable data silently, and gr_rows_walk
// (shell/storage/rows.h) must return the remaining rows.
//
// A scan moves from table to table in those levels, and RocksDB 7.8 can lose the error of the next
// table's first block during that move (rocksdb-4).
#include <rocksdb/c.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "shell/storage/rows.h"
#include "test/hooks.h"
#include "test/store/support.h"

enum { KEYS = 8000, TABLES_MIN = 12, TABLE_BYTES = 64 << 10, KEY_BYTES = 11, VALUE_BYTES = 100 };

static struct gr_bytes key_of(uint32_t n, uint8_t ret[KEY_BYTES])
{
    uint64_t hash = (uint64_t)n * 0x9e3779b97f4a7c15u;
    ret[0] = 'r';
    ret[1] = (uint8_t)(n >> 8);
    ret[2] = (uint8_t)n;
    memcpy(ret + 3, &hash, 8);
    return gr_bytes(ret, KEY_BYTES);
}

static uint32_t number_of(struct gr_bytes key)
{
    return (uint32_t)key.data[1] << 8 | key.data[2];
}

enum compaction { MOVED = 0, REWRITTEN = 2 }; // RocksDB's numbers

// As a store looks that has grown: everything in level 1 or below, in the tables that there were or
// in small ones.
static void settle(const char *dir, enum compaction how)
{
    char *status = NULL;
    rocksdb_options_t *options = rocksdb_options_create();
    rocksdb_options_set_target_file_size_base(options, TABLE_BYTES);
    rocksdb_t *db = rocksdb_open(options, dir, &status);
    assert_null(status);
    rocksdb_compactoptions_t *all = rocksdb_compactoptions_create();
    rocksdb_compactoptions_set_bottommost_level_compaction(all, how);
    rocksdb_compact_range_opt(db, all, NULL, 0, NULL, 0);
    char *files = rocksdb_property_value(db, "rocksdb.num-files-at-level0");
    assert_string_equal(files, "0");
    rocksdb_free(files);
    rocksdb_compactoptions_destroy(all);
    rocksdb_close(db);
    rocksdb_options_destroy(options);
}

static void build(const char *dir)
{
    uint8_t key[KEY_BYTES];
    uint64_t random = 4711, value[VALUE_BYTES / 8];
    test_has_log = false; // A store whose checkpoint row is damaged would not open.
    struct gr_store *store = test_open(&gr_store_rocksdb, dir, 0);
    test_has_log = true;
    struct gr_store_batch *batch = gr_store_batch_new();
    for (uint32_t n = 0; n < KEYS; n++) {
        for (size_t i = 0; i < GR_COUNT(value); i++)
            value[i] = test_random(&random);
        gr_store_batch_put(batch, key_of(n, key), gr_bytes(value, sizeof(value)));
    }
    test_apply(store, batch);
    test_sync(store);
    gr_store_batch_free(batch);
    gr_store_close(store);
    settle(dir, REWRITTEN);
}

// Keys that a scan shows in their order, without one left out, until it says that it cannot go on.
static uint32_t scan(struct gr_store *store, enum gr_err *ret_end)
{
    struct gr_store_snapshot *snapshot = gr_store_snapshot_open(store);
    struct gr_store_scan *scan =
        gr_store_scan_open(store, snapshot, gr_bytes_text("r"), gr_bytes_text("s"));
    struct gr_bytes key, value;
    uint32_t count = 0;
    while ((*ret_end = gr_store_scan_next(scan, &key, &value)) == GR_OK)
        assert_int_equal(number_of(key), count++);
    gr_store_scan_close(scan);
    gr_store_snapshot_close(store, snapshot);
    return count;
}

struct walk {
    uint32_t rows, gaps;
};

static bool on_row(void *host, struct gr_bytes key, struct gr_bytes value)
{
    (void)key;
    assert_int_equal(value.size, VALUE_BYTES / 8 * 8);
    ((struct walk *)host)->rows++;
    return true;
}

static void on_gap(void *host, struct gr_bytes last, struct gr_bytes next)
{
    (void)last;
    (void)next;
    ((struct walk *)host)->gaps++;
}

static struct walk walk(struct gr_store *store)
{
    struct walk walk = {0};
    struct gr_store_snapshot *snapshot = gr_store_snapshot_open(store);
    struct gr_rows_visitor visitor = {.row = on_row, .gap = on_gap, .host = &walk};
    assert_int_equal(gr_rows_walk(store, snapshot, &visitor), GR_OK);
    gr_store_snapshot_close(store, snapshot);
    return walk;
}

static int begin(void **state)
{
    (void)state;
    test_dir_make();
    return 0;
}

static int end(void **state)
{
    (void)state;
    test_dir_remove();
    return 0;
}

static void test_first_blocks(void **state)
{
    (void)state;
    enum { BLOCK_KEYS_MAX = 75 }; // 4 KiB
    char dir[512], table[1024];
    enum gr_err err;
    int tables = 0;
    snprintf(dir, sizeof(dir), "%s", test_dir("store"));
    build(dir);
    for (; test_file_find(dir, ".sst", tables, table, sizeof(table)); tables++) {
        test_flip_bit(table, 100, 3);
        struct gr_store *store = NULL;
        struct gr_store_options options = {.read_only = true};
        assert_int_equal(gr_store_open(&gr_store_rocksdb, dir, &options, &store, NULL, 0), GR_OK);
        assert_true(scan(store, &err) < KEYS);
        assert_int_equal(err, GR_ERR_CORRUPT);
        struct walk found = walk(store);
        assert_int_equal(found.gaps, 1);
        assert_in_range(found.rows, KEYS - BLOCK_KEYS_MAX, KEYS - 1);
        gr_store_close(store);
        test_flip_bit(table, 100, 3);
    }
    assert_true(tables >= TABLES_MIN);
    struct gr_store *store = test_open(&gr_store_rocksdb, dir, 0);
    assert_int_equal(scan(store, &err), KEYS);
    assert_int_equal(err, GR_ERR_NOT_FOUND);
    gr_store_close(store);
}

// Bytes that this process has read, from whatever cache.
static uint64_t bytes_read(void)
{
    char line[64];
    unsigned long long bytes = 0;
    FILE *file = fopen("/proc/self/io", "r");
    assert_non_null(file);
    assert_non_null(fgets(line, sizeof(line), file));
    assert_int_equal(sscanf(line, "rchar: %llu", &bytes), 1);
    fclose(file);
    return bytes;
}

// A read takes the part of the filter that it needs: of a large table all of it does not fit into
// the cache, and would be read again for every key.
static void test_large_filter(void **state)
{
    (void)state;
    enum { MANY = 100000, BATCH = 1000, READS = 500, READ_BYTES_MAX = 64 << 10 };
    struct gr_store_options options = {
        .create = true, .cache_bytes = 64 << 10, .buffer_bytes = 512 << 20};
    struct gr_store *store = NULL;
    const char *dir = test_dir("large");
    assert_int_equal(gr_store_open(&gr_store_rocksdb, dir, &options, &store, NULL, 0), GR_OK);
    struct gr_store_batch *batch = gr_store_batch_new();
    for (uint64_t n = 0; n < MANY; n++) {
        gr_store_batch_put(batch, gr_bytes(&n, sizeof(n)), gr_bytes_text("value"));
        if (n % BATCH != BATCH - 1)
            continue;
        test_apply(store, batch);
        gr_store_batch_clear(batch);
    }
    gr_store_batch_free(batch);
    test_sync(store);
    gr_store_close(store);
    store = test_open(&gr_store_rocksdb, dir, options.buffer_bytes); // The log becomes a table.
    gr_store_close(store);
    settle(dir, MOVED);
    assert_int_equal(gr_store_open(&gr_store_rocksdb, dir, &options, &store, NULL, 0), GR_OK);
    uint64_t random = 7, before = bytes_read();
    for (int i = 0; i < READS; i++) {
        uint64_t n = test_random(&random) % MANY;
        test_expect(store, gr_bytes(&n, sizeof(n)), "value");
    }
    assert_in_range((bytes_read() - before) / READS, 1, READ_BYTES_MAX);
    gr_store_close(store);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_first_blocks, begin, end),
        cmocka_unit_test_setup_teardown(test_large_filter, begin, end),
    };
    return cmocka_run_group_tests_name("levels", tests, NULL, NULL);
}
