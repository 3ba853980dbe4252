// Tests store-5 on a disk whose syncs start to fail while another thread writes, whichever thread
// sees the failure first. Also tests the locking that keeps such a failure from aborting RocksDB.
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

#include "store/rocks.h"
#include "test/store/support.h"

enum { ROUNDS = 100, BEFORE_US = 1000 };

static _Atomic int refusing; // errno of each sync, 0: they succeed

// In place of libc's, for the library of the store too. No crash follows here: nothing is synced.
__attribute__((visibility("default"))) int fdatasync(int fd)
{
    (void)fd;
    errno = atomic_load(&refusing);
    return errno == 0 ? 0 : -1;
}

__attribute__((visibility("default"))) int fsync(int fd)
{
    (void)fd;
    return 0;
}

static pthread_mutex_t *watched_lock; // NULL: flushes are not counted.
static int flushes_locked, flushes_unlocked;

// Wraps RocksDB's function, which writes the log's buffer to its file.
void rocksdb_flush_wal(rocksdb_t *db, unsigned char sync, char **errptr)
{
    if (watched_lock != NULL && pthread_mutex_trylock(watched_lock) == 0) {
        flushes_unlocked++;
        pthread_mutex_unlock(watched_lock);
    } else if (watched_lock != NULL) {
        flushes_locked++;
    }
    void (*flush)(rocksdb_t *, unsigned char, char **) = dlsym(RTLD_NEXT, "rocksdb_flush_wal");
    gr_assert(flush != NULL);
    flush(db, sync, errptr);
}

// Applies until the store is broken, and answers how.
static void *write_on(void *store)
{
    static enum gr_err err;
    struct gr_store_batch *batch = gr_store_batch_new();
    gr_store_batch_put(batch, gr_bytes_text("key"), gr_bytes_text("value"));
    do {
        uint64_t number;
        err = gr_store_apply(store, batch, &number);
    } while (err == GR_OK || err == GR_ERR_STALLED);
    gr_store_batch_free(batch);
    return &err;
}

static void test_quota(void **state)
{
    (void)state;
    for (int i = 0; i < ROUNDS; i++) {
        test_dir_make();
        atomic_store(&refusing, 0);
        struct gr_store *store = test_open(&gr_store_rocksdb, test_dir("store"), 0);
        pthread_t writer;
        assert_int_equal(pthread_create(&writer, NULL, write_on, store), 0);
        usleep(BEFORE_US);
        atomic_store(&refusing, EDQUOT);
        enum gr_err err = GR_OK;
        for (uint64_t number; err == GR_OK;)
            err = gr_store_sync(store, &number);
        void *met;
        assert_int_equal(pthread_join(writer, &met), 0);
        assert_int_equal(err, GR_ERR_NO_SPACE);
        assert_int_equal(*(enum gr_err *)met, GR_ERR_NO_SPACE);
        gr_store_close(store);
        test_dir_remove();
    }
}

// rocksdb-7: a sync writes the log's buffer only while it excludes other writers.
static void test_sync_flushes_under_lock(void **state)
{
    (void)state;
    test_dir_make();
    atomic_store(&refusing, 0);
    struct gr_store *store = test_open(&gr_store_rocksdb, test_dir("store"), 0);
    struct gr_store_batch *batch = gr_store_batch_new();
    gr_store_batch_put(batch, gr_bytes_text("key"), gr_bytes_text("value"));
    uint64_t applied = 0, synced = 0;
    assert_int_equal(gr_store_apply_patiently(store, batch, &applied), GR_OK);
    watched_lock = &((struct gr_rocks *)store)->log_lock;
    assert_int_equal(gr_store_sync(store, &synced), GR_OK);
    watched_lock = NULL;
    assert_int_equal(synced, applied);
    assert_int_equal(flushes_locked, 1);
    assert_int_equal(flushes_unlocked, 0);
    gr_store_batch_free(batch);
    gr_store_close(store);
    test_dir_remove();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_quota), cmocka_unit_test(test_sync_flushes_under_lock)};
    return cmocka_run_group_tests_name("failing", tests, NULL, NULL);
}
