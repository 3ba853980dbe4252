// Tests the options of the rocksdb engine that change while a store is open.
#include <glob.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "store/rocks.h"
#include "test/store/support.h"

enum { CACHE_BYTES = 2 << 20, TABLES = 8, ROWS = 300, KEY_BYTES = 1000, VALUE_BYTES = 4096 };
enum { LEVEL0_TABLES = 12 }; // start a compaction

static atomic_bool holds_syncs, is_sync_held;

// These replace the functions of the C library, for RocksDB too. No test here needs a real sync.
__attribute__((visibility("default"))) int fsync(int fd)
{
    (void)fd;
    for (; holds_syncs; sched_yield())
        is_sync_held = true;
    return 0;
}

__attribute__((visibility("default"))) int fdatasync(int fd)
{
    return fsync(fd);
}

// Long keys with a common prefix make a large index.
static struct gr_bytes make_key(uint8_t *key, uint32_t number)
{
    memset(key, 'k', KEY_BYTES);
    memcpy(key + KEY_BYTES - sizeof number, &number, sizeof number);
    return gr_bytes(key, KEY_BYTES);
}

static void write_rows(struct gr_store *store)
{
    static const uint8_t value[VALUE_BYTES];
    uint8_t key[KEY_BYTES];
    struct gr_store_batch *batch = gr_store_batch_new();
    for (uint32_t row = 0; row < ROWS; row++)
        gr_store_batch_put(batch, make_key(key, row), gr_bytes(value, sizeof value));
    (void)test_apply(store, batch);
    gr_store_batch_free(batch);
}

static void test_cache_grows_with_reads(void **state)
{
    (void)state;
    test_dir_make();
    struct gr_store *store;
    struct gr_store_options options = {.cache_bytes = CACHE_BYTES, .create = true};
    assert_int_equal(
        gr_store_open(&gr_store_rocksdb, test_dir("cache"), &options, &store, NULL, 0), GR_OK);
    rocksdb_cache_t *cache = ((struct gr_rocks *)store)->cache;
    for (int table = 0; table < TABLES; table++) {
        write_rows(store);
        assert_int_equal(gr_rocks_drain((struct gr_rocks *)store), GR_OK);
        rocksdb_compact_range(((struct gr_rocks *)store)->db, NULL, 0, NULL, 0);
    }
    assert_in_range(rocksdb_cache_get_usage(cache), 1, CACHE_BYTES / 4);

    for (uint32_t row = 0; row < ROWS; row++) {
        uint8_t key[KEY_BYTES];
        struct gr_store_value value;
        assert_int_equal(gr_store_get(store, make_key(key, row), GR_STORE_READ_ANY, &value), GR_OK);
        gr_store_value_done(store, &value);
    }
    assert_in_range(rocksdb_cache_get_usage(cache), ROWS * VALUE_BYTES, CACHE_BYTES);
    assert_int_equal(rocksdb_cache_get_capacity(cache), CACHE_BYTES);
    gr_store_close(store);
    test_dir_remove();
}

static bool property_is(struct gr_store *store, const char *name, unsigned long number)
{
    char *text = rocksdb_property_value(((struct gr_rocks *)store)->db, name);
    assert_non_null(text);
    char *end = NULL;
    unsigned long found = strtoul(text, &end, 10);
    assert_true(end != text && *end == '\0');
    rocksdb_free(text);
    return found == number;
}

// A compaction is pending, then runs, and then has removed the tables. Reading in that order cannot miss it.
static bool keeps_tables(struct gr_store *store, unsigned tables)
{
    return property_is(store, "rocksdb.compaction-pending", 0) &&
           property_is(store, "rocksdb.num-running-compactions", 0) &&
           property_is(store, "rocksdb.num-files-at-level0", tables);
}

// Each restart adds one table.
static struct gr_store *open_after_restarts(unsigned restarts)
{
    struct gr_store *store = test_open(&gr_store_rocksdb, test_dir("restarts"), 0);
    for (unsigned tables = 0; tables < restarts; tables++) {
        assert_true(keeps_tables(store, tables));
        write_rows(store);
        (void)test_sync(store);
        gr_store_close(store);
        store = test_open(&gr_store_rocksdb, test_dir("restarts"), 0);
    }
    return store;
}

static void test_restarts_cannot_accumulate_tables(void **state)
{
    (void)state;
    test_dir_make();
    struct gr_store *store = open_after_restarts(LEVEL0_TABLES);
    assert_false(keeps_tables(store, LEVEL0_TABLES));
    gr_store_close(store);
    test_dir_remove();
}

static void test_a_narrow_store_compacts_early(void **state)
{
    (void)state;
    test_dir_make();
    struct gr_store *store = open_after_restarts(3);
    assert_true(keeps_tables(store, 3));
    gr_store_narrow(store, true);
    while (gr_store_is_reclaiming(store))
        sched_yield();
    assert_false(keeps_tables(store, 3));
    gr_store_close(store);
    test_dir_remove();
}

// RocksDB excludes all its writers while it syncs the file with its options. This test would then hang.
static void test_a_change_of_levels_blocks_no_write(void **state)
{
    (void)state;
    test_dir_make();
    struct gr_store *store = open_after_restarts(1);
    holds_syncs = true;
    gr_store_narrow(store, true);
    while (!is_sync_held)
        sched_yield();
    uint64_t number;
    struct gr_store_batch *batch = gr_store_batch_new();
    gr_store_batch_put(batch, gr_bytes_text("key"), gr_bytes_text("value"));
    assert_int_equal(gr_store_apply(store, batch, &number), GR_OK);
    holds_syncs = false;
    gr_store_batch_free(batch);
    gr_store_close(store);
    test_dir_remove();
}

// The number behind that name in RocksDB's latest options file.
static double saved_option(const char *name)
{
    char pattern[600], line[1000];
    glob_t files;
    double value = -1;
    (void)snprintf(pattern, sizeof pattern, "%s/OPTIONS-*[0-9]", test_dir("restarts"));
    assert_int_equal(glob(pattern, 0, NULL, &files), 0);
    FILE *file = fopen(files.gl_pathv[files.gl_pathc - 1], "r");
    assert_non_null(file);
    for (const char *at; fgets(line, sizeof line, file) != NULL;)
        if ((at = strstr(line, name)) != NULL)
            value = strtod(at + strlen(name), NULL);
    assert_int_equal(fclose(file), 0);
    globfree(&files);
    return value;
}

// Another ratio would turn most of a large store into a compaction backlog, at which RocksDB stops writes by default.
static void test_narrow_levels_cannot_stop_writes(void **state)
{
    (void)state;
    test_dir_make();
    struct gr_store *store = open_after_restarts(1);
    double base = saved_option("max_bytes_for_level_base=");
    gr_store_narrow(store, true);
    while (gr_store_is_reclaiming(store))
        sched_yield();
    assert_true(saved_option("max_bytes_for_level_base=") < base);
    assert_true(saved_option("max_bytes_for_level_multiplier=") == GR_ROCKS_LEVEL_RATIO);
    assert_true(saved_option("soft_pending_compaction_bytes_limit=") == 0);
    assert_true(saved_option("hard_pending_compaction_bytes_limit=") == 0);
    gr_store_close(store);
    test_dir_remove();
}

// write_buffer-4. This test would otherwise hang.
static void test_many_rows_of_one_range_are_sorted_unasked(void **state)
{
    (void)state;
    test_dir_make();
    struct gr_store *store = open_after_restarts(0);
    struct gr_rocks *rocks = (struct gr_rocks *)store;
    struct gr_store_batch *batch = gr_store_batch_new();
    uint8_t key[KEY_BYTES];
    for (uint32_t row = 0; row < 5000; row++)
        gr_store_batch_put(batch, make_key(key, row), gr_bytes(NULL, 0));
    (void)test_apply(store, batch);
    for (bool is_crowded = true; is_crowded; sched_yield()) {
        pthread_mutex_lock(&rocks->lock);
        is_crowded = gr_write_buffer_is_crowded(rocks->active);
        pthread_mutex_unlock(&rocks->lock);
    }
    struct gr_store_snapshot *snapshot = gr_store_snapshot_open(store);
    struct gr_store_scan *scan =
        gr_store_scan_open(store, snapshot, gr_bytes_text("k"), gr_bytes_text("l"));
    uint32_t count = 0;
    for (struct gr_bytes found, value; gr_store_scan_next(scan, &found, &value) == GR_OK;)
        count++;
    assert_int_equal(count, 5000);
    gr_store_scan_close(scan);
    gr_store_snapshot_close(store, snapshot);
    gr_store_batch_free(batch);
    gr_store_close(store);
    test_dir_remove();
}

static void test_reclaiming_shortens_the_log(void **state)
{
    (void)state;
    test_dir_make();
    struct gr_store *store = open_after_restarts(0);
    const uint64_t *size = ((struct gr_rocks *)store)->log.size;
    write_rows(store);
    (void)test_sync(store);
    assert_true(size[0] + size[1] > ROWS * VALUE_BYTES);
    gr_store_reclaim(store, gr_bytes_text("k"), gr_bytes_text("l"));
    while (gr_store_is_reclaiming(store))
        sched_yield();
    assert_true(size[0] + size[1] < ROWS * VALUE_BYTES / 10);
    gr_store_close(store);
    test_dir_remove();
}

// Returns the number of threads with that name.
static int check_priority(const char *name, int increment)
{
    glob_t threads;
    int count = 0, expected = GR_MIN(getpriority(PRIO_PROCESS, 0) + increment, 19);
    assert_int_equal(glob("/proc/self/task/*/comm", 0, NULL, &threads), 0);
    for (size_t i = 0; i < threads.gl_pathc; i++) {
        char found[32];
        FILE *file = fopen(threads.gl_pathv[i], "r");
        bool matches = file != NULL && fgets(found, sizeof found, file) && strcmp(found, name) == 0;
        if (file != NULL) // Otherwise the thread has ended.
            assert_int_equal(fclose(file), 0);
        if (!matches)
            continue;
        id_t id = (id_t)strtoul(threads.gl_pathv[i] + strlen("/proc/self/task/"), NULL, 10);
        assert_int_equal(getpriority(PRIO_PROCESS, id), expected);
        count++;
    }
    globfree(&threads);
    return count;
}

static void test_priority_of_the_replay_is_not_inherited(void **state)
{
    (void)state;
    int before = getpriority(PRIO_PROCESS, 0);
    test_dir_make();
    struct gr_store *store = open_after_restarts(1);
    assert_int_equal(getpriority(PRIO_PROCESS, 0), before);
    assert_int_equal(check_priority("rocksdb:high\n", 0), 1);
    assert_int_equal(check_priority("rocksdb:low\n", 2), 1);
    gr_store_close(store);
    test_dir_remove();
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_cache_grows_with_reads),
        cmocka_unit_test(test_restarts_cannot_accumulate_tables),
        cmocka_unit_test(test_a_narrow_store_compacts_early),
        cmocka_unit_test(test_a_change_of_levels_blocks_no_write),
        cmocka_unit_test(test_narrow_levels_cannot_stop_writes),
        cmocka_unit_test(test_many_rows_of_one_range_are_sorted_unasked),
        cmocka_unit_test(test_reclaiming_shortens_the_log),
        cmocka_unit_test(test_priority_of_the_replay_is_not_inherited)};
    return cmocka_run_group_tests_name("options", tests, NULL, NULL);
}
