// Closing the `rocksdb` engine does not wait for its compaction backlog.
//
// All databases of a process share one compaction thread. A second database blocks that thread here,
// so a close that waits for the backlog never returns.
#include <glob.h>
#include <rocksdb/c.h>
#include <sched.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "test/store/support.h"

enum { BUFFER_BYTES = 256 << 10, HANG_S = 120 };
enum { SLOWDOWN_TABLES = 20 }; // More than start a compaction.

static sem_t blocked, released;

// A compaction filter factory that makes no filter.
static rocksdb_compactionfilter_t *block(void *state, rocksdb_compactionfiltercontext_t *context)
{
    (void)state, (void)context;
    gr_assert(sem_post(&blocked) == 0 && sem_wait(&released) == 0 && sem_post(&released) == 0);
    return NULL;
}

static const char *factory_name(void *state)
{
    (void)state;
    return "block";
}

static rocksdb_t *block_compactions(void)
{
    char *status = NULL;
    assert_true(sem_init(&blocked, 0, 0) == 0 && sem_init(&released, 0, 0) == 0);
    rocksdb_options_t *options = rocksdb_options_create();
    rocksdb_writeoptions_t *writing = rocksdb_writeoptions_create();
    rocksdb_flushoptions_t *flushing = rocksdb_flushoptions_create();
    rocksdb_options_set_create_if_missing(options, 1);
    rocksdb_options_set_compaction_filter_factory(
        options, rocksdb_compactionfilterfactory_create(NULL, free, block, factory_name));
    rocksdb_t *db = rocksdb_open(options, test_dir("other"), &status);
    assert_null(status);
    for (int i = 0; i < rocksdb_options_get_level0_file_num_compaction_trigger(options); i++) {
        rocksdb_put(db, writing, "a", 1, "v", 1, &status); // the tables must overlap
        rocksdb_put(db, writing, "z", 1, "v", 1, &status);
        rocksdb_flush(db, flushing, &status);
        assert_null(status);
    }
    assert_int_equal(sem_wait(&blocked), 0);
    rocksdb_flushoptions_destroy(flushing);
    rocksdb_writeoptions_destroy(writing);
    rocksdb_options_destroy(options);
    return db;
}

static void wait_until_other_threads_block(void)
{
    for (int running = 0; running != 1; (void)sched_yield()) {
        glob_t threads;
        assert_int_equal(glob("/proc/self/task/*/stat", 0, NULL, &threads), 0);
        running = 0;
        for (size_t i = 0; i < threads.gl_pathc; i++) {
            char line[128];
            FILE *file = fopen(threads.gl_pathv[i], "r");
            bool exists = file != NULL && fgets(line, sizeof line, file) != NULL;
            running += exists && strstr(line, ") S ") == NULL;
            assert_true(file == NULL || fclose(file) == 0);
        }
        globfree(&threads);
    }
}

static void test_close_while_reclaiming(void **state)
{
    (void)state;
    static char value[16 << 10];
    memset(value, 'v', sizeof value - 1);
    test_dir_make();
    struct gr_store *store = test_open(&gr_store_rocksdb, test_dir("store"), BUFFER_BYTES);
    rocksdb_t *other = block_compactions();
    char path[4096];
    while (!test_file_find(test_dir("store"), ".sst", SLOWDOWN_TABLES, path, sizeof path))
        test_put(store, "k", value);
    test_put(store, "k", "last");
    test_sync(store);
    gr_store_reclaim(store, gr_bytes_text("a"), gr_bytes_text("z"));
    wait_until_other_threads_block();
    assert_true(gr_store_is_reclaiming(store));
    gr_store_close(store);

    assert_int_equal(sem_post(&released), 0);
    rocksdb_close(other);
    store = test_open(&gr_store_rocksdb, test_dir("store"), BUFFER_BYTES);
    test_expect(store, gr_bytes_text("k"), "last");
    gr_store_close(store);
    test_dir_remove();
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_close_while_reclaiming)};
    alarm(HANG_S);
    return cmocka_run_group_tests_name("closing", tests, NULL, NULL);
}
