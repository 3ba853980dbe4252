// Tests scans through shell/storage/storage.h: pages of records and indexes, and the state that a
// node loads at startup.
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "shell/os/log.h"
#include "shell/storage/storage.h"
#include "test/hooks.h"
#include "test/unit/storage_parts.h"
#include "wire/disk/disk.h"

static uint32_t fill_partition(uint32_t partition, uint32_t count)
{
    static char names[256][8];
    uint32_t made = 0;
    for (int i = 0; made < count && i < 100000; i++) {
        snprintf(names[made], sizeof(names[0]), "k%d", i);
        if (partition_of(names[made]) == partition)
            put(names[made++], "v");
    }
    return made;
}

static struct gr_event scan(struct gr_effect effect)
{
    effect.type = GR_EFFECT_SCAN;
    effect.ticket = 99;
    gr_storage_scan(storage, &effect);
    gr_storage_commit(storage);
    struct gr_event event = wait_event();
    while (event.type == GR_EVENT_SYNCED)
        event = wait_event();
    assert_int_equal(event.type, GR_EVENT_SCAN_DONE);
    assert_int_equal(event.status, GR_OK);
    assert_true(event.ticket == 99);
    return event;
}

static void test_pages_of_records(void **state)
{
    (void)state;
    uint32_t count = fill_partition(3, 100);
    fill_partition(2, 5);
    fill_partition(4, 5);
    gr_cursor cursor = 0, end = (gr_cursor)4 * (GR_SLOTS / PARTITIONS) << 38;
    uint32_t seen = 0, pages = 0;
    while (cursor < end) {
        struct gr_event page = scan((struct gr_effect){
            .scan = GR_SCAN_RECORDS, .partition = 3, .cursor = cursor, .limit = 7});
        assert_true(page.entry_count >= 7 || page.cursor == end);
        assert_true(page.cursor > cursor && page.cursor <= end);
        // The fill is the whole base of the clock, however short the page is.
        assert_int_equal(page.context.vv_count, 1);
        assert_true(page.context.vv[0].counter == count);
        for (uint32_t i = 0; i < page.entry_count; i++) {
            const struct gr_entry *entry = &page.entry[i];
            gr_cursor at = gr_cursor_of(entry->key.slot, entry->key.hash);
            assert_true(at >= cursor && at < page.cursor);
            assert_int_equal(entry->record.count, 1);
            assert_true(entry->record.sibling[0].bare);
        }
        seen += page.entry_count;
        cursor = page.cursor;
        pages++;
    }
    assert_int_equal(seen, count);
    assert_in_range(pages, 10, 16);
    struct gr_event empty =
        scan((struct gr_effect){.scan = GR_SCAN_RECORDS, .partition = 9, .limit = 7});
    assert_int_equal(empty.entry_count, 0);
    assert_true(empty.cursor == (gr_cursor)10 * (GR_SLOTS / PARTITIONS) << 38);
}

// A snapshot is taken at the commit: what comes later is not on the page.
static void test_a_page_is_one_moment(void **state)
{
    (void)state;
    uint32_t count = fill_partition(3, 20);
    struct gr_effect effect = {.type = GR_EFFECT_SCAN,
        .ticket = 99,
        .scan = GR_SCAN_RECORDS,
        .partition = 3,
        .limit = 1000};
    gr_storage_scan(storage, &effect);
    gr_storage_commit(storage);
    fill_partition(3, 40);
    gr_storage_commit(storage);
    struct gr_event event = wait_event();
    while (event.type == GR_EVENT_SYNCED)
        event = wait_event();
    assert_int_equal(event.entry_count, count);
    assert_true(event.context.vv[0].counter == count);
}

static void test_pages_of_indexes(void **state)
{
    (void)state;
    put_due("a", "1", 60000);
    put_due("b", "1", 120000);
    put_due("c", "1", 600000);
    struct gr_effect effect = {.scan = GR_SCAN_DUE, .wall = {180000}, .limit = 10};
    struct gr_event event = scan(effect);
    assert_int_equal(event.entry_count, 2);
    struct gr_key first = key_of("a"), second = key_of("b");
    assert_true(gr_key_equal(&event.entry[0].key, &first));
    assert_true(gr_key_equal(&event.entry[1].key, &second));
    effect.key = event.entry[0].key;
    effect.due = event.entry[0].due;
    event = scan(effect);
    assert_int_equal(event.entry_count, 1);
    assert_true(gr_key_equal(&event.entry[0].key, &second));
    effect.key = (struct gr_key){.slot = 0};
    effect.limit = 1;
    assert_int_equal(scan(effect).entry_count, 1);

    put("d", "leftover");
    event = scan(
        (struct gr_effect){.scan = GR_SCAN_LEFTOVER, .partition = partition_of("d"), .limit = 10});
    assert_int_equal(event.entry_count, 1);
    struct gr_key left = key_of("d");
    assert_true(gr_key_equal(&event.entry[0].key, &left));
}

// What a node is fed at the start is what was written.
static void test_load(void **state)
{
    (void)state;
    char why[512];
    fill_partition(3, 5);
    fill_partition(8, 2);
    gr_storage_commit(storage);
    struct gr_member member = {
        .name = "n1", .host = "h", .peer = "127.0.0.1:1", .resp = "127.0.0.1:2"};
    struct gr_ring ring;
    gr_ring_init(&ring, PARTITIONS, 1, &member, 1);
    struct gr_node_config config = gr_node_config_default();
    config.actor = (struct gr_actor){7, (uint64_t)2 << 32};
    config.ring = &ring;
    config.r = config.w = 1;
    struct gr_node *node = gr_node_new(&config);
    assert_int_equal(gr_storage_load(storage, node, why, sizeof(why)), GR_OK);
    assert_true(gr_clock_base(gr_node_clock(node, 3), self) == 5);
    assert_true(gr_clock_base(gr_node_clock(node, 8), self) == 2);
    assert_true(gr_clock_base(gr_node_clock(node, 4), self) == 0);
    assert_int_equal(gr_node_count(node, 3), 5);
    assert_int_equal(gr_node_count(node, 8), 2);
    gr_node_free(node);

    struct gr_store_batch *batch = gr_store_batch_new();
    gr_store_batch_put(batch, gr_disk_clock_key(&arena, 3, self), gr_bytes_text("damaged"));
    uint64_t number;
    assert_int_equal(gr_store_apply(gr_storage_store(storage), batch, &number), GR_OK);
    gr_store_batch_free(batch);
    node = gr_node_new(&config);
    assert_int_not_equal(gr_storage_load(storage, node, why, sizeof(why)), GR_OK);
    assert_non_null(strstr(why, "Cannot read a clock row of the store"));
    gr_node_free(node);
    gr_ring_deinit(&ring);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_pages_of_records, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_a_page_is_one_moment, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_pages_of_indexes, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_load, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
