// Tests when compactions pause (store/rocksdb_pace.c). This program replaces getrusage and nanosleep.
#include <sched.h>
#include <stdatomic.h>
#include <sys/resource.h>
#include <time.h>

#include "store/rocks.h"
#include "test/store/support.h"

enum { ROWS = 100, VALUE_BYTES = 4096, BEHIND_TABLES = 15 };

static atomic_bool is_contended;
static atomic_long preemptions, pauses;

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name)
int getrusage(__rusage_who_t who, struct rusage *usage)
{
    (void)who;
    *usage = (struct rusage){0};
    if (is_contended)
        preemptions++;
    usage->ru_nivcsw = preemptions;
    return 0;
}

int nanosleep(const struct timespec *span, struct timespec *left)
{
    (void)left;
    if (span->tv_nsec > 0)
        pauses++;
    return 0;
}
// NOLINTEND(readability-inconsistent-declaration-parameter-name)

static void add_table(struct gr_store *store)
{
    static const uint8_t value[VALUE_BYTES];
    struct gr_store_batch *batch = gr_store_batch_new();
    for (uint8_t row = 0; row < ROWS; row++)
        gr_store_batch_put(
            batch, gr_bytes((uint8_t[]){'k', row}, 2), gr_bytes(value, sizeof value));
    (void)test_apply(store, batch);
    gr_store_batch_free(batch);
    assert_int_equal(gr_rocks_drain((struct gr_rocks *)store), GR_OK);
}

static void await_reclaimer(struct gr_store *store)
{
    while (gr_store_is_reclaiming(store))
        sched_yield();
}

// The pauses of one compaction, which must keep every row.
static long pauses_with(unsigned tables, bool contended, bool is_narrow)
{
    test_dir_make();
    struct gr_store *store = test_open(&gr_store_rocksdb, test_dir("pace"), 0);
    rocksdb_t *db = ((struct gr_rocks *)store)->db;
    char *status = NULL;
    rocksdb_set_options(
        db, 1, (const char *[]){"disable_auto_compactions"}, (const char *[]){"true"}, &status);
    assert_null(status);
    gr_store_narrow(store, is_narrow);
    await_reclaimer(store);
    for (unsigned i = 0; i < tables; i++)
        add_table(store);
    assert_int_equal(gr_store_look(store), GR_OK);
    is_contended = contended;
    pauses = 0;
    gr_store_reclaim(store, gr_bytes_text("k"), gr_bytes_text("l"));
    await_reclaimer(store);
    long count = pauses;
    assert_int_equal(gr_store_look(store), GR_OK);
    assert_int_equal(((struct gr_rocks *)store)->first_tables, 0);
    assert_int_equal(gr_store_usage(store).rows, ROWS + 1); // with the checkpoint row
    gr_store_close(store);
    test_dir_remove();
    return count;
}

// rocksdb_pace-1.
static void test_only_a_preempted_compaction_pauses(void **state)
{
    (void)state;
    assert_int_equal(pauses_with(2, false, false), 0);
    assert_true(pauses_with(2, true, false) > 0);
}

// rocksdb_pace-2.
static void test_an_urgent_compaction_does_not_pause(void **state)
{
    (void)state;
    assert_true(pauses_with(BEHIND_TABLES - 1, true, false) > 0);
    assert_int_equal(pauses_with(BEHIND_TABLES, true, false), 0);
    assert_int_equal(pauses_with(2, true, true), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_only_a_preempted_compaction_pauses),
        cmocka_unit_test(test_an_urgent_compaction_does_not_pause)};
    return cmocka_run_group_tests_name("pace", tests, NULL, NULL);
}
