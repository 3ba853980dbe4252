// Engine `rocksdb` keeps store-2 and store-3 if the power fails, or the disk fills up, at any write or sync.
//
// A run opens a store, writes several generations of numbered batches, and closes it. The next run continues from one
// of its power failures, so its files have torn frames and stale generations. The first run begins the redo log halfway.
//
// GR_TEST_SEED selects other batches, syncs and torn sectors.
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "store/rocks.h"
#include "test/store/numbered.h"
#include "test/store/simulated_disk.h"

enum { RUNS = 4, BATCHES = 240, SMALL_BUFFER = 1, FAILURES_MAX = 4096 };

static uint64_t seed = 2027;
static _Atomic uint64_t acknowledged; // the last batch that a sync has covered
static uint64_t acknowledged_at[FAILURES_MAX], failures;
static char root[PATH_MAX / 2];

static const char *failure_dir(uint64_t number)
{
    static thread_local char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/failure-%llu", root, (unsigned long long)number);
    return path;
}

static void fail_power(void)
{
    gr_assert(failures < FAILURES_MAX);
    acknowledged_at[failures] = acknowledged;
    simulated_disk_fail(failure_dir(failures++));
}

// Returns the first error.
static enum gr_err write_batches(struct gr_store *store, uint64_t random)
{
    struct gr_store_batch *batch = gr_store_batch_new();
    uint64_t base = numbered_last(store), number = 0;
    enum gr_err err = GR_OK;
    for (uint64_t i = 1; i <= BATCHES && err == GR_OK; i++) {
        numbered_fill(batch, base + i);
        while ((err = gr_store_apply_patiently(store, batch, &number)) == GR_ERR_STALLED) {
        }
        if (i == BATCHES / 2)
            gr_store_begin_log(store);
        if (err != GR_OK || (test_random(&random) % 8 != 0 && i < BATCHES))
            continue;
        err = gr_store_sync(store, &number);
        if (err == GR_OK)
            acknowledged = base + number;
    }
    gr_store_batch_free(batch);
    return err;
}

// Both kinds of opening show the same batches, and the store then takes more.
static void expect_batches(const char *dir, uint64_t least)
{
    char why[512] = "";
    struct gr_store *store = NULL;
    struct gr_store_options read_only = {.read_only = true};
    if (gr_store_open(&gr_store_rocksdb, dir, &read_only, &store, why, sizeof why) != GR_OK)
        fail_msg("%s", why);
    uint64_t last = numbered_verify(store);
    gr_store_close(store);
    assert_in_range(last, least, UINT64_MAX);
    store = test_open(&gr_store_rocksdb, dir, SMALL_BUFFER);
    assert_int_equal(numbered_last(store), last);
    numbered_write(store, last + 1, last + 1);
    (void)test_sync(store);
    assert_int_equal(numbered_verify(store), last + 1);
    gr_store_close(store);
}

static int begin(void **state)
{
    (void)state;
    test_dir_make();
    snprintf(root, sizeof root, "%s", test_dir("disks"));
    assert_int_equal(mkdir(root, 0700), 0);
    test_has_log = false;
    gr_store_close(test_open(&gr_store_rocksdb, test_dir("first"), SMALL_BUFFER));
    return 0;
}

static int end(void **state)
{
    (void)state;
    test_dir_remove();
    return 0;
}

static void test_power_failures(void **state)
{
    (void)state;
    char dir[PATH_MAX];
    uint64_t random = seed, total = 0, generation = 0;
    snprintf(dir, sizeof dir, "%s", test_dir("first"));
    acknowledged = 0;
    for (int run = 0; run < RUNS; run++) {
        failures = 0;
        simulated_disk_watch((struct simulated_disk){dir, test_random(&random), fail_power, 0});
        struct gr_store *store = test_open(&gr_store_rocksdb, dir, SMALL_BUFFER);
        acknowledged = numbered_last(store); // A read may have shown them.
        assert_int_equal(write_batches(store, test_random(&random)), GR_OK);
        gr_rocks_shorten_log((struct gr_rocks *)store);
        assert_int_equal(gr_rocks_drain((struct gr_rocks *)store), GR_OK);
        generation = ((struct gr_rocks *)store)->log.generation;
        gr_store_close(store);
        total += simulated_disk_stop();

        uint64_t next = failures / 2 + test_random(&random) % (failures / 2);
        test_dir_copy(failure_dir(next), dir);
        acknowledged = acknowledged_at[next];
        for (uint64_t i = 0; i < failures; i++) {
            expect_batches(failure_dir(i), acknowledged_at[i]);
            test_dir_delete(failure_dir(i));
        }
    }
    assert_true(generation > 4); // Both files have been reused.
    print_message("# %llu power failures\n", (unsigned long long)total);
}

static void test_full_disk(void **state)
{
    (void)state;
    char dir[PATH_MAX];
    uint64_t refusals = 0;
    snprintf(dir, sizeof dir, "%s", test_dir("full"));
    for (uint64_t event = 1, events = 1; event <= events; event++) {
        test_dir_copy(test_dir("first"), dir);
        acknowledged = 0;
        struct gr_store *store = test_open(&gr_store_rocksdb, dir, SMALL_BUFFER);
        simulated_disk_watch((struct simulated_disk){.dir = dir, .full_from = event});
        enum gr_err err = write_batches(store, seed);
        assert_true(err == GR_OK || err == GR_ERR_NO_SPACE);
        assert_true(numbered_verify(store) >= acknowledged); // Reads continue.
        gr_store_close(store);
        events = simulated_disk_stop() + (err != GR_OK);
        refusals += err != GR_OK;
        expect_batches(dir, acknowledged);
    }
    assert_true(refusals > 50);
    print_message("# %llu full disks\n", (unsigned long long)refusals);
}

int main(void)
{
    if (getenv("GR_TEST_SEED") != NULL)
        seed = strtoull(getenv("GR_TEST_SEED"), NULL, 0);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_power_failures, begin, end),
        cmocka_unit_test_setup_teardown(test_full_disk, begin, end),
    };
    return cmocka_run_group_tests_name("power", tests, NULL, NULL);
}
