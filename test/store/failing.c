// Tests store-5 on a disk whose syncs start to fail while another thread writes, whichever thread
// sees the failure first.
#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <unistd.h>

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

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_quota)};
    return cmocka_run_group_tests_name("failing", tests, NULL, NULL);
}
