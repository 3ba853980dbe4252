// Damage to the redo log of a crashed store is reported as corruption, and a salvage gets what is intact.
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "store/rocks.h"
#include "test/store/numbered.h"

enum { IN_TABLES = 20, BATCHES = 40, DAMAGE_STEP = 211 };

static char crashed[PATH_MAX], outdated[PATH_MAX], work[PATH_MAX], why[512];
static uint64_t log_end; // in REDO-0, which has the batches after IN_TABLES

static bool is_sealed(struct gr_rocks *rocks)
{
    pthread_mutex_lock(&rocks->sync_lock);
    bool is = rocks->log.is_sealed;
    log_end = rocks->log.end;
    pthread_mutex_unlock(&rocks->sync_lock);
    return is;
}

// A copy of an idle store has the same files as a crash.
static int begin(void **state)
{
    (void)state;
    test_dir_make();
    snprintf(crashed, sizeof crashed, "%s", test_dir("crashed"));
    snprintf(outdated, sizeof outdated, "%s", test_dir("outdated"));
    snprintf(work, sizeof work, "%s", test_dir("work"));
    struct gr_store *store = test_open(&gr_store_rocksdb, test_dir("store"), 0);
    test_dir_copy(test_dir("store"), outdated);
    numbered_write(store, 1, IN_TABLES);
    assert_int_equal(gr_rocks_drain((struct gr_rocks *)store), GR_OK);
    for (uint64_t n = IN_TABLES + 1; n <= BATCHES; n++) {
        numbered_write(store, n, n);
        (void)test_sync(store);
    }
    while (!is_sealed((struct gr_rocks *)store)) // redo_log-4
        sched_yield();
    test_dir_copy(test_dir("store"), crashed);
    gr_store_close(store);
    return 0;
}

static int end(void **state)
{
    (void)state;
    test_dir_remove();
    return 0;
}

static const char *path_of(const char *dir, int index)
{
    static char path[2][PATH_MAX + 16];
    static int turn;
    snprintf(path[++turn % 2], sizeof path[0], "%s/%s", dir, gr_redo_names[index]);
    return path[turn % 2];
}

// Returns the last batch, or 0 if the store is corrupt.
static uint64_t open_and_verify(const char *dir, bool read_only)
{
    struct gr_store *store = NULL;
    struct gr_store_options options = {.read_only = read_only};
    enum gr_err err = gr_store_open(&gr_store_rocksdb, dir, &options, &store, why, sizeof why);
    if (err != GR_OK) {
        assert_int_equal(err, GR_ERR_CORRUPT);
        return 0;
    }
    uint64_t last = numbered_verify(store);
    gr_store_close(store);
    return last;
}

static void expect_corruption(const char *words)
{
    for (int read_only = 1; read_only >= 0; read_only--) {
        assert_int_equal(open_and_verify(work, read_only), 0);
        if (strstr(why, words) == NULL)
            fail_msg("%s", why);
    }
}

static uint64_t count_salvaged_batches(const char *dir)
{
    struct gr_store *store = NULL;
    struct gr_store_options options = {.read_only = true, .damaged = true};
    assert_int_equal(
        gr_store_open(&gr_store_rocksdb, dir, &options, &store, why, sizeof why), GR_OK);
    uint64_t count = 0;
    for (uint64_t n = 1; n <= BATCHES; n++) {
        char key[32];
        struct gr_store_value value;
        if (gr_store_get(store, numbered_key(key, n, 0), GR_STORE_READ_ANY, &value) != GR_OK)
            continue;
        assert_true(gr_bytes_equal(value.bytes, numbered_value(n, 0)));
        gr_store_value_done(store, &value);
        count++;
    }
    gr_store_close(store);
    return count;
}

// redo_log-3, redo_log-4.
static void test_flipped_bits(void **state)
{
    (void)state;
    test_dir_copy(crashed, work);
    assert_int_equal(open_and_verify(work, true), BATCHES);
    uint64_t rows_end = log_end - GR_REDO_HEADER_BYTES;
    for (uint64_t at = (rows_end - 1) % DAMAGE_STEP; at < rows_end; at += DAMAGE_STEP) {
        test_flip_bit(path_of(work, 0), (off_t)at, (int)(at % 8));
        assert_int_equal(open_and_verify(work, true), 0);
        assert_in_range(count_salvaged_batches(work), BATCHES - 1, BATCHES);
        test_flip_bit(path_of(work, 0), (off_t)at, (int)(at % 8));
    }
    test_flip_bit(path_of(work, 0), (off_t)log_end + 1, 0); // behind the last frame
    assert_int_equal(open_and_verify(work, false), BATCHES);
}

// redo_log-5.
static void test_truncated_file(void **state)
{
    (void)state;
    for (uint64_t size = 0; size <= log_end; size += GR_REDO_BLOCK_BYTES / 2) {
        test_dir_copy(crashed, work);
        assert_int_equal(truncate(path_of(work, 0), (off_t)size), 0);
        expect_corruption("REDO-0");
    }
}

// redo_log-6.
static void test_missing_file(void **state)
{
    (void)state;
    for (int index = 0; index < 2; index++) {
        test_dir_copy(crashed, work);
        assert_int_equal(unlink(path_of(work, index)), 0);
        expect_corruption("is missing");
        assert_int_equal(count_salvaged_batches(work), index == 0 ? IN_TABLES : BATCHES);
    }
}

// redo_log-2.
static void test_file_of_another_store(void **state)
{
    (void)state;
    gr_store_close(test_open(&gr_store_rocksdb, test_dir("other"), 0));
    test_dir_copy(crashed, work);
    assert_int_equal(rename(path_of(test_dir("other"), 0), path_of(work, 0)), 0);
    expect_corruption("does not match");
}

// redo_log-7.
static void test_outdated_tables(void **state)
{
    (void)state;
    test_dir_copy(outdated, work);
    test_dir_copy(crashed, test_dir("logs"));
    for (int index = 0; index < 2; index++)
        assert_int_equal(rename(path_of(test_dir("logs"), index), path_of(work, index)), 0);
    expect_corruption("does not match");
}

static void test_rescue(void **state)
{
    (void)state;
    char current[PATH_MAX + 16];
    test_dir_copy(crashed, work);
    snprintf(current, sizeof current, "%s/CURRENT", work);
    assert_int_equal(unlink(current), 0);
    assert_int_equal(
        gr_store_rescue(&gr_store_rocksdb, work, test_dir("rescued"), why, sizeof why), GR_OK);
    assert_int_equal(count_salvaged_batches(test_dir("rescued")), BATCHES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_flipped_bits),
        cmocka_unit_test(test_truncated_file),
        cmocka_unit_test(test_missing_file),
        cmocka_unit_test(test_file_of_another_store),
        cmocka_unit_test(test_outdated_tables),
        cmocka_unit_test(test_rescue),
    };
    return cmocka_run_group_tests_name("redo", tests, begin, end);
}
