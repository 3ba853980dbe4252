// Tests shell/storage/writes.h: a failed sync is logged as a sync failure, whichever thread sees
// the failed store first.
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "shell/storage/writes.h"

// A store that its first sync breaks. That sync returns when the test says so.
struct fragile {
    struct gr_store store;
    atomic_bool broken;
    uv_sem_t has_broken, may_return;
};

static enum gr_err fragile_look(struct gr_store *store)
{
    return atomic_load(&((struct fragile *)store)->broken) ? GR_ERR_IO : GR_OK;
}

static enum gr_err fragile_apply(
    struct gr_store *store, const struct gr_store_batch *batch, bool patient, uint64_t *ret_number)
{
    (void)batch;
    (void)patient;
    *ret_number = 1;
    return fragile_look(store);
}

static enum gr_err fragile_sync(struct gr_store *store, uint64_t *ret_number)
{
    struct fragile *fragile = (struct fragile *)store;
    *ret_number = 0;
    atomic_store(&fragile->broken, true);
    uv_sem_post(&fragile->has_broken);
    uv_sem_wait(&fragile->may_return);
    return GR_ERR_IO;
}

static const char *fragile_trouble(struct gr_store *store)
{
    (void)store;
    return "the disk is gone";
}

static void on_wake(void *loop)
{
    uv_stop(loop);
}

// Commits so many writes, all but the first while the sync is failing. Returns the first event that
// the node is told after that sync.
static struct gr_event fail_a_sync(uint64_t write_count)
{
    static const struct gr_store_engine engine = {.apply = fragile_apply,
        .sync = fragile_sync,
        .look = fragile_look,
        .trouble = fragile_trouble};
    struct fragile fragile = {.store = {&engine}};
    uv_loop_t loop;
    assert_int_equal(uv_sem_init(&fragile.has_broken, 0), 0);
    assert_int_equal(uv_sem_init(&fragile.may_return, 0), 0);
    assert_int_equal(uv_loop_init(&loop), 0);
    struct gr_wakeup *wakeup = gr_wakeup_new(&loop, on_wake, &loop);
    assert_non_null(wakeup);
    static struct gr_collections_cache collections;
    struct gr_writes *writes =
        gr_writes_new(&fragile.store, &collections, wakeup, (struct gr_span){0});
    gr_writes_begin(writes, (struct gr_actor){.store = 1});

    for (uint64_t number = 1; number <= write_count; number++) {
        gr_writes_add(writes, &(struct gr_store_write){.number = number});
        gr_writes_commit(writes, false);
        if (number == 1)
            uv_sem_wait(&fragile.has_broken);
    }
    uv_sem_post(&fragile.may_return);
    uv_run(&loop, UV_RUN_DEFAULT);
    struct gr_event event;
    assert_true(gr_writes_next(writes, &event));

    gr_writes_free(writes);
    gr_wakeup_close(wakeup);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
    uv_sem_destroy(&fragile.has_broken);
    uv_sem_destroy(&fragile.may_return);
    return event;
}

static void assert_logged_once(uint64_t write_count)
{
    FILE *log = tmpfile();
    assert_non_null(log);
    int real_stderr = dup(STDERR_FILENO);
    assert_int_equal(dup2(fileno(log), STDERR_FILENO), STDERR_FILENO);
    struct gr_event event = fail_a_sync(write_count);
    assert_int_equal(dup2(real_stderr, STDERR_FILENO), STDERR_FILENO);
    close(real_stderr);
    assert_int_equal(event.type, GR_EVENT_STORE);
    assert_int_equal(event.status, GR_ERR_IO);

    int lines = 0;
    assert_int_equal(fseek(log, 0, SEEK_SET), 0);
    for (char line[500]; fgets(line, sizeof line, log) != NULL;)
        lines += strstr(line, "a sync failed") != NULL && strstr(line, "the disk is gone") != NULL;
    assert_int_equal(fclose(log), 0);
    assert_int_equal(lines, 1);
}

static void test_a_sync_fails(void **state)
{
    (void)state;
    assert_logged_once(1);
}

static void test_a_write_is_refused_before_the_sync_returns(void **state)
{
    (void)state;
    assert_logged_once(2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_sync_fails),
        cmocka_unit_test(test_a_write_is_refused_before_the_sync_returns),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
