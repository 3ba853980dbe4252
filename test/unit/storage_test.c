// shell/storage/storage.h over the memory engine, and over an engine that stalls, fails and waits when
// told.
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "shell/os/log.h"
#include "shell/storage/batch_index.h"
#include "shell/storage/storage.h"
#include "test/hooks.h"
#include "test/unit/storage_parts.h"
#include "wire/disk/disk.h"

static void test_reads_see_what_was_written_before(void **state)
{
    (void)state;
    put("a", "1");
    read_key(10, "a");
    read_key(11, "nothing");
    sync_held = true;
    expect_nothing(); // Nothing begins before the commit.
    gr_storage_commit(storage);
    expect_read(10, "1");
    expect_no_read(11, GR_ERR_NOT_FOUND);
    put("a", "2");
    read_key(12, "a");
    gr_storage_commit(storage);
    expect_read(12, "2");
}

static void test_cold_reads_take_a_thread(void **state)
{
    (void)state;
    cold = sync_held = true;
    put("a", "1");
    for (uint64_t i = 0; i < 100; i++)
        read_key(i, "a");
    gr_storage_commit(storage);
    bool seen[100] = {false};
    for (int i = 0; i < 100; i++) {
        struct gr_event event = wait_type(GR_EVENT_READ_DONE);
        assert_true(event.ticket < 100 && !seen[event.ticket]);
        assert_int_equal(event.status, GR_OK);
        seen[event.ticket] = true;
    }
    assert_true(gr_storage_stats(storage).reads_waited == 100);
    // What nobody waits for any more is dropped by close.
    for (uint64_t i = 0; i < 100; i++)
        read_key(i, "a");
    gr_storage_commit(storage);
    read_key(0, "a");
}

static void test_synced_says_what_is_durable(void **state)
{
    (void)state;
    put("a", "1");
    put("b", "1");
    gr_storage_commit(storage);
    assert_true(wait_type(GR_EVENT_SYNCED).number == 2);
    sync_held = true;
    put("c", "1");
    gr_storage_commit(storage);
    while (syncs_waiting == 0)
        uv_sleep(1);
    // Applied while a sync is under way: the next sync's business, however many commits.
    put("d", "1");
    gr_storage_commit(storage);
    put("e", "1");
    gr_storage_commit(storage);
    expect_nothing();
    assert_false(gr_storage_quiet(storage));
    sync_held = false;
    uint64_t number = wait_type(GR_EVENT_SYNCED).number;
    if (number == 3)
        number = wait_type(GR_EVENT_SYNCED).number;
    assert_true(number == 5);
    expect_nothing();
    assert_true(gr_storage_quiet(storage));
}

// More commits than groups are kept: the last group is told late, never early.
static void test_many_commits_in_one_sync(void **state)
{
    (void)state;
    sync_held = true;
    for (int i = 0; i < 3000; i++) {
        put("a", "1");
        gr_storage_commit(storage);
    }
    sync_held = false;
    uint64_t number = 0;
    while (number < 3000) {
        uint64_t next = wait_type(GR_EVENT_SYNCED).number;
        assert_true(next > number);
        number = next;
    }
    assert_true(number == 3000);
}

static void ask_for_records(uint32_t partition)
{
    struct gr_effect effect = {.type = GR_EFFECT_SCAN,
        .ticket = 99,
        .scan = GR_SCAN_RECORDS,
        .partition = partition,
        .limit = 1000};
    gr_storage_scan(storage, &effect);
}

// writes-1: what waits for a slow engine is read from where it waits, the newest first; the rest
// from the store. Nobody is told that it is applied or durable, and a scan waits for it.
static void test_a_slow_engine(void **state)
{
    (void)state;
    put("a", "1");
    put("b", "1");
    gr_storage_commit(storage);
    assert_true(wait_type(GR_EVENT_SYNCED).number == 2);
    apply_fault = GR_ERR_STALLED;
    put("a", "2");
    read_key(1, "a");
    read_key(2, "b");
    gr_storage_commit(storage);
    expect_read(1, "2");
    expect_read(2, "1");
    put("a", "3");
    put("c", "1");
    read_key(3, "a");
    read_key(4, "c");
    read_key(5, "d");
    ask_for_records(partition_of("a"));
    gr_storage_commit(storage);
    expect_read(3, "3");
    expect_read(4, "1");
    expect_no_read(5, GR_ERR_NOT_FOUND);
    expect_nothing();
    assert_false(gr_storage_quiet(storage));
    apply_fault = GR_OK;
    struct gr_event event = turn_until(GR_EVENT_SCAN_DONE);
    assert_true(event.number == 5);
    assert_int_equal(event.status, GR_OK);
    while (!gr_storage_quiet(storage))
        (void)turn_until(GR_EVENT_SYNCED);
    read_key(6, "a");
    gr_storage_commit(storage);
    expect_read(6, "3");
    assert_int_equal(gr_storage_failed(storage), GR_OK);
}

static void test_an_empty_scan_waits_for_no_write(void **state)
{
    (void)state;
    struct gr_effect effect = {
        .type = GR_EFFECT_SCAN, .ticket = 7, .scan = GR_SCAN_HINTS, .is_empty = true};
    apply_fault = GR_ERR_STALLED;
    put("a", "1");
    gr_storage_scan(storage, &effect);
    gr_storage_commit(storage);
    struct gr_event event = turn_until(GR_EVENT_SCAN_DONE);
    assert_true(event.ticket == 7 && event.status == GR_OK);
    assert_true(event.hint_count == 0 && event.cursor == GR_CURSOR_END);
    apply_fault = GR_OK;
}

// writes-7: the node is told when it lasts, and when it is over.
static void test_a_stall_that_lasts(void **state)
{
    (void)state;
    apply_fault = GR_ERR_STALLED;
    put("a", "1");
    assert_int_equal(turn_until(GR_EVENT_STORE).status, GR_ERR_STALLED);
    assert_int_equal(gr_storage_state(storage), GR_ERR_STALLED);
    apply_fault = GR_OK;
    assert_int_equal(turn_until(GR_EVENT_STORE).status, GR_OK);
    assert_int_equal(gr_storage_state(storage), GR_OK);
    assert_true(gr_storage_stats(storage).writes.stalls == 1);
    // An engine that says that it is slow is not tried in vain.
    slow = true;
    put("a", "2");
    while (gr_storage_stats(storage).writes.stalls == 1) {
        put("a", "2");
        gr_storage_commit(storage);
        uv_run(&loop, UV_RUN_NOWAIT);
        uv_sleep(1);
    }
    // The node need not know as long as nothing waits for long.
    assert_int_equal(gr_storage_state(storage), GR_OK);
}

// storage-1. The records of a transfer have no write of their own.
static void test_stalled_copies_are_read(void **state)
{
    (void)state;
    struct gr_sibling sibling = {
        .dot = {self, 1}, .origin = {1 << 16, {1, 1}}, .value = gr_bytes_text("1")};
    struct gr_entry copy = {.key = key_of("a"), .record = {.sibling = &sibling, .count = 1}};
    apply_fault = GR_ERR_STALLED;
    gr_storage_write(storage, &(struct gr_store_write){.number = ++writes,
                                  .partition = partition_of("a"),
                                  .copy = &copy,
                                  .copy_count = 1,
                                  .count = 1});
    read_key(1, "a");
    gr_storage_commit(storage);
    expect_read(1, "1");
    apply_fault = GR_OK;
    assert_true(turn_until(GR_EVENT_SYNCED).number == 1);
}

// What waited and is refused in the end is as if it had been refused at once.
static void test_a_stall_ends_badly(void **state)
{
    (void)state;
    put("a", "1");
    put("b", "1");
    gr_storage_commit(storage);
    apply_fault = GR_ERR_STALLED;
    put("a", "2");
    gr_storage_commit(storage);
    gr_log_level(GR_LOG_NOTHING);
    apply_fault = GR_ERR_IO;
    assert_int_equal(turn_until(GR_EVENT_STORE).status, GR_ERR_IO);
    gr_log_level(GR_LOG_INFO);
    read_key(1, "a");
    read_key(2, "b");
    gr_storage_commit(storage);
    expect_no_read(1, GR_ERR_IO);
    expect_read(2, "1");
}

// What an engine finds out by itself is not left to the next write.
static void test_trouble_behind(void **state)
{
    (void)state;
    gr_log_level(GR_LOG_NOTHING);
    look_fault = GR_ERR_NO_SPACE;
    assert_int_equal(turn_until(GR_EVENT_STORE).status, GR_ERR_NO_SPACE);
    gr_log_level(GR_LOG_INFO);
    assert_int_equal(gr_storage_failed(storage), GR_ERR_NO_SPACE);
}

static void test_a_failed_apply(void **state)
{
    (void)state;
    put("a", "1");
    put("b", "1");
    assert_true(partition_of("a") != partition_of("b"));
    gr_storage_commit(storage);
    assert_true(wait_type(GR_EVENT_SYNCED).number == 2);
    apply_fault = GR_ERR_IO;
    put("a", "2");
    read_key(1, "a");
    read_key(2, "b");
    gr_log_level(GR_LOG_NOTHING);
    gr_storage_commit(storage);
    gr_log_level(GR_LOG_INFO);
    assert_int_equal(wait_type(GR_EVENT_STORE).status, GR_ERR_IO);
    // writes-4: the key whose batch is missing is mute, the other speaks.
    expect_no_read(1, GR_ERR_IO);
    expect_read(2, "1");
    // writes-3: nothing is applied later, even when the engine would.
    apply_fault = GR_OK;
    put("b", "2");
    read_key(3, "b");
    gr_storage_commit(storage);
    expect_no_read(3, GR_ERR_IO);
    expect_nothing();
    assert_int_equal(gr_storage_failed(storage), GR_ERR_IO);
    assert_true(gr_storage_quiet(storage));
}

static void test_a_failed_sync(void **state)
{
    (void)state;
    sync_fault = GR_ERR_NO_SPACE;
    gr_log_level(GR_LOG_NOTHING);
    put("a", "1");
    gr_storage_commit(storage);
    assert_int_equal(wait_type(GR_EVENT_STORE).status, GR_ERR_NO_SPACE);
    gr_log_level(GR_LOG_INFO);
    sync_fault = GR_OK;
    expect_nothing();
    // What was applied can be read; what comes later is not applied.
    read_key(1, "a");
    gr_storage_commit(storage);
    expect_read(1, "1");
    put("a", "2");
    read_key(2, "a");
    gr_storage_commit(storage);
    expect_no_read(2, GR_ERR_IO);
}

// Closes and opens again, as the server does after a failure.
static void open_again(struct gr_span sync_interval)
{
    disk_stays = true;
    gr_storage_close(storage);
    uv_run(&loop, UV_RUN_NOWAIT);
    disk_stays = false;
    open_storage(sync_interval);
}

// A full disk: writes are refused, reads go on; once there is room and the store is opened again,
// what was durable is there, what was refused is not, and writes are taken.
static void test_space_comes_back(void **state)
{
    (void)state;
    put("a", "1");
    gr_storage_commit(storage);
    assert_true(wait_type(GR_EVENT_SYNCED).number == 1);
    apply_fault = GR_ERR_NO_SPACE;
    put("b", "1");
    read_key(1, "a");
    gr_log_level(GR_LOG_NOTHING);
    gr_storage_commit(storage);
    gr_log_level(GR_LOG_INFO);
    assert_int_equal(wait_type(GR_EVENT_STORE).status, GR_ERR_NO_SPACE);
    assert_int_equal(gr_storage_failed(storage), GR_ERR_NO_SPACE);
    expect_read(1, "1");
    apply_fault = GR_OK;
    open_again((struct gr_span){0});
    assert_int_equal(gr_storage_failed(storage), GR_OK);
    read_key(2, "a");
    read_key(3, "b");
    gr_storage_commit(storage);
    expect_read(2, "1");
    expect_no_read(3, GR_ERR_NOT_FOUND);
    put("b", "2");
    gr_storage_commit(storage);
    assert_true(wait_type(GR_EVENT_SYNCED).number == 1);
    read_key(4, "b");
    gr_storage_commit(storage);
    expect_read(4, "2");
}

// writes-5: a write that waits for the interval is applied and told so; one that does not wait
// takes it along. An interval that is over needs nobody.
static void test_the_interval(void **state)
{
    (void)state;
    open_again(gr_span_ms(3600000));
    put("a", "1");
    gr_storage_commit(storage);
    assert_true(wait_type(GR_EVENT_APPLIED).number == 1);
    assert_true(wait_type(GR_EVENT_SYNCED).number == 1); // there was none before it
    put("b", "1");
    put("c", "1");
    gr_storage_commit(storage);
    assert_true(wait_type(GR_EVENT_APPLIED).number == 3);
    expect_nothing();
    assert_false(gr_storage_quiet(storage));
    put_urgent = true;
    put("d", "1");
    put_urgent = false;
    gr_storage_commit(storage);
    assert_true(turn_until(GR_EVENT_APPLIED).number == 4);
    assert_true(wait_type(GR_EVENT_SYNCED).number == 4);
    assert_int_equal(gr_storage_stats(storage).writes.syncs, 2);
    assert_true(gr_storage_quiet(storage));
    open_again(gr_span_ms(30));
    for (uint64_t i = 1; i <= 3; i++) {
        put("a", "2");
        gr_storage_commit(storage);
        assert_true(wait_type(GR_EVENT_APPLIED).number == i);
        assert_true(wait_type(GR_EVENT_SYNCED).number == i);
    }
}

// A batch that a thread applies can be synced before the loop has heard that it is applied.
static void test_synced_before_it_was_told(void **state)
{
    (void)state;
    open_again(gr_span_ms(30));
    put("a", "1");
    gr_storage_commit(storage);
    assert_int_equal(turn_until(GR_EVENT_SYNCED).number, 1);
    put("b", "1");
    gr_storage_commit(storage); // and the sync is due in 30 ms
    apply_fault = GR_ERR_STALLED;
    put("c", "1");
    gr_storage_commit(storage);
    apply_fault = GR_OK;
    assert_int_equal(wait_type(GR_EVENT_APPLIED).number, 2);
    assert_int_equal(wait_type(GR_EVENT_SYNCED).number, 2);
    assert_int_equal(turn_until(GR_EVENT_SYNCED).number, 3);
}

// Another interval is that of what waits already.
static void test_another_interval(void **state)
{
    (void)state;
    open_again(gr_span_ms(3600000));
    for (uint64_t i = 1; i <= 2; i++) {
        put("a", "1");
        gr_storage_commit(storage);
        assert_true(wait_type(GR_EVENT_APPLIED).number == i);
        if (i == 1)
            assert_true(wait_type(GR_EVENT_SYNCED).number == 1);
    }
    expect_nothing();
    gr_storage_set_interval(storage, gr_span_ms(1));
    assert_true(wait_type(GR_EVENT_SYNCED).number == 2);
    gr_storage_set_interval(storage, gr_span_ms(3600000));
    put("a", "2");
    gr_storage_commit(storage);
    assert_true(wait_type(GR_EVENT_APPLIED).number == 3);
    expect_nothing();
}

// What the engine refused is never told as applied, nor what came after it.
static void test_refused_is_not_applied(void **state)
{
    (void)state;
    open_again(gr_span_ms(3600000));
    put("a", "1");
    gr_storage_commit(storage);
    assert_true(wait_type(GR_EVENT_APPLIED).number == 1);
    assert_true(wait_type(GR_EVENT_SYNCED).number == 1);
    apply_fault = GR_ERR_IO;
    put("a", "2");
    gr_log_level(GR_LOG_NOTHING);
    gr_storage_commit(storage);
    gr_log_level(GR_LOG_INFO);
    assert_int_equal(wait_type(GR_EVENT_STORE).status, GR_ERR_IO);
    apply_fault = GR_OK;
    put("b", "1");
    gr_storage_commit(storage);
    expect_nothing();
}

// Leaves the store thread in the sync of write 1, which it has applied itself.
static void hold_a_sync(void)
{
    open_again(gr_span_ms(3600000));
    sync_held = put_urgent = true;
    put("a", "1");
    assert_int_equal(turn_until(GR_EVENT_APPLIED).number, 1);
    while (syncs_waiting == 0)
        assert_int_equal(sched_yield(), 0);
    assert_int_equal(thread_applies, 1);
    assert_int_equal(loop_applies, 0);
}

// writes-1, store_thread-1.
static void test_writes_during_a_sync_form_one_batch(void **state)
{
    (void)state;
    hold_a_sync();
    put("a", "2");
    read_key(1, "a");
    gr_storage_commit(storage);
    put("b", "1"); // withdraws the batch, which stays readable
    expect_read(1, "2");
    put("a", "3");
    gr_storage_commit(storage);
    sync_held = false;
    while (turn_until(GR_EVENT_SYNCED).number < 4)
        continue;
    assert_int_equal(thread_applies + loop_applies, 2);
    assert_int_equal(gr_storage_stats(storage).writes.syncs, 2);
    assert_int_equal(gr_storage_stats(storage).writes.stalls, 0);
}

// writes-8.
static void test_applies_do_not_wait_for_a_sync(void **state)
{
    (void)state;
    hold_a_sync();
    put("a", "2");
    gr_storage_commit(storage);
    assert_int_equal(loop_applies, 0);
    assert_int_equal(turn_until(GR_EVENT_APPLIED).number, 2); // the sync is slow

    put_urgent = false;
    for (int i = 0; i < 100; i++)
        put("a", "3");
    gr_storage_commit(storage);
    assert_int_equal(wait_type(GR_EVENT_APPLIED).number, 102);

    put_urgent = true;
    put("a", "4");
    gr_storage_commit(storage);
    ask_for_records(partition_of("a"));
    gr_storage_commit(storage);
    assert_int_equal(wait_type(GR_EVENT_APPLIED).number, 103);
    assert_int_equal(wait_type(GR_EVENT_SCAN_DONE).number, 103);
    assert_int_equal(loop_applies, 3);
}

// writes-3, writes-4, store_thread-4.
static void test_a_batch_behind_a_failed_sync_is_dropped(void **state)
{
    (void)state;
    hold_a_sync();
    put("b", "1");
    gr_storage_commit(storage);
    gr_log_level(GR_LOG_NOTHING);
    sync_fault = GR_ERR_IO;
    sync_held = false;
    assert_int_equal(wait_type(GR_EVENT_STORE).status, GR_ERR_IO);
    while (gr_storage_pending(storage) > 0)
        gr_storage_commit(storage);
    gr_log_level(GR_LOG_INFO);
    read_key(1, "b");
    gr_storage_commit(storage);
    expect_no_read(1, GR_ERR_IO);
    assert_int_equal(thread_applies + loop_applies, 1);
}

// batch_index-1, batch_index-2.
static void test_the_index_follows_a_growing_batch(void **state)
{
    (void)state;
    struct gr_store_batch *batch = gr_store_batch_new();
    struct gr_batch_index index = {0};
    struct gr_store_change change;
    for (uint32_t i = 0; i < 1000; i++) {
        uint32_t name = i % 300;
        struct gr_bytes key = gr_bytes(&name, sizeof name), value = gr_bytes(&i, sizeof i);
        assert_int_equal(gr_batch_index_find(&index, batch, key, &change), i >= 300);
        assert_true(i < 300 || change.kind == GR_STORE_DELETE);
        gr_store_batch_put(batch, key, value);
        assert_true(gr_batch_index_find(&index, batch, key, &change));
        assert_true(gr_bytes_equal(change.value, value));
        gr_store_batch_delete(batch, key);
    }
    gr_batch_index_reset(&index);
    gr_store_batch_free(batch);
}

static void test_a_damaged_row(void **state)
{
    (void)state;
    struct gr_key key = key_of("a");
    struct gr_store_batch *batch = gr_store_batch_new();
    gr_store_batch_put(batch, gr_disk_record_key(&arena, &key), gr_bytes_text("\1no record"));
    uint64_t number;
    assert_int_equal(gr_store_apply(gr_storage_store(storage), batch, &number), GR_OK);
    gr_store_batch_free(batch);
    read_key(1, "a");
    gr_storage_commit(storage);
    expect_no_read(1, GR_ERR_CORRUPT);
}

// Keys of partition 0 are found by trying names.
int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_reads_see_what_was_written_before, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_cold_reads_take_a_thread, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_synced_says_what_is_durable, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_many_commits_in_one_sync, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_slow_engine, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_an_empty_scan_waits_for_no_write, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_stall_that_lasts, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_stalled_copies_are_read, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_stall_ends_badly, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_trouble_behind, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_failed_apply, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_failed_sync, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_space_comes_back, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_the_interval, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_synced_before_it_was_told, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_another_interval, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_refused_is_not_applied, set_up, tear_down),
        cmocka_unit_test_setup_teardown(
            test_writes_during_a_sync_form_one_batch, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_applies_do_not_wait_for_a_sync, set_up, tear_down),
        cmocka_unit_test_setup_teardown(
            test_a_batch_behind_a_failed_sync_is_dropped, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_the_index_follows_a_growing_batch, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_damaged_row, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
