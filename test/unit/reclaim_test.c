// shell/storage/reclaim.h: which key ranges are compacted, and in which order.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "shell/storage/reclaim.h"
#include "test/hooks.h"

enum {
    SLOTS_PER_RANGE = GR_SLOTS / GR_RECLAIM_RECORD_RANGES,
    MIB = 1 << 20,
    STORE_BYTES = GR_RECLAIM_RECORD_RANGES * 10 * MIB, // A fifth of a range is 2 MiB.
};

// Counts a write that replaces a value of `before` bytes by one of `after` bytes. 0: no value.
static void count(struct gr_reclaim *reclaim, int range, uint32_t before, uint32_t after)
{
    struct gr_sibling old_value = {.omitted = before}, new_value = {.omitted = after};
    struct gr_record old_record = {.sibling = &old_value, .count = before > 0};
    struct gr_record new_record = {.sibling = &new_value, .count = after > 0};
    struct gr_store_write write = {.key = gr_key_make(gr_bytes_text("b"), gr_bytes_text("k")),
        .before = &old_record,
        .record = &new_record};
    write.key.slot = (uint16_t)(range * SLOTS_PER_RANGE);
    gr_reclaim_count(reclaim, &write);
}

// The ranges first..end-1 are compacted next. With first == end, nothing is.
static void expect(struct gr_reclaim *reclaim, bool low_space, int first, int end)
{
    struct gr_arena arena = {0};
    struct gr_disk_range taken;
    assert_int_equal(gr_reclaim_take(reclaim, STORE_BYTES, low_space, &arena, &taken), first < end);
    if (first < end) {
        struct gr_disk_range wanted = gr_disk_range_cursors(&arena,
            (gr_cursor)first * SLOTS_PER_RANGE << 38, (gr_cursor)end * SLOTS_PER_RANGE << 38);
        assert_true(gr_bytes_equal(taken.from, wanted.from));
        assert_true(gr_bytes_equal(taken.to, wanted.to));
    }
    gr_arena_deinit(&arena);
    assert_int_equal(gr_test_blocks(), 0);
}

// reclaim-1.
static void test_a_fifth(void **state)
{
    (void)state;
    struct gr_reclaim reclaim = {0};
    count(&reclaim, 7, MIB, 0);
    expect(&reclaim, false, 0, 0);
    count(&reclaim, 7, MIB, 0);
    expect(&reclaim, false, 7, 8);
    expect(&reclaim, false, 0, 0);
}

// reclaim-1, reclaim-2.
static void test_overwrites(void **state)
{
    (void)state;
    struct gr_reclaim reclaim = {0};
    count(&reclaim, 3, 5 * MIB, 5 * MIB);
    count(&reclaim, 3, 5 * MIB, 0);
    count(&reclaim, 3, 0, 5 * MIB);
    expect(&reclaim, false, 0, 0);
    expect(&reclaim, true, 3, 4);
    expect(&reclaim, true, 0, 0);
}

// reclaim-3.
static void test_order(void **state)
{
    (void)state;
    struct gr_reclaim reclaim = {0};
    count(&reclaim, 0, 4 * MIB, 0);
    count(&reclaim, 62, 3 * MIB, 0);
    count(&reclaim, 63, 9 * MIB, 0);
    expect(&reclaim, false, 62, 64);
    expect(&reclaim, false, 0, 1);
    expect(&reclaim, false, 0, 0);
}

// reclaim-3. A table file spans three of these ranges.
static void test_near_ranges(void **state)
{
    (void)state;
    struct gr_reclaim reclaim = {0};
    count(&reclaim, 6, 4 * MIB, 0);
    count(&reclaim, 10, 9 * MIB, 0);
    count(&reclaim, 14, 4 * MIB, 0);
    count(&reclaim, 19, 4 * MIB, 0);
    expect(&reclaim, false, 6, 15);
    expect(&reclaim, false, 19, 20);
}

// reclaim-6.
static void test_mass_deletion(void **state)
{
    (void)state;
    struct gr_reclaim reclaim = {0};
    uint64_t ms = 0;
    do
        count(&reclaim, 1, 4 * MIB, 0);
    while (!gr_reclaim_is_due(&reclaim, STORE_BYTES, 0, ms += 1000) && ms < 100000);
    assert_in_range(ms, 30000, 60000);
    expect(&reclaim, false, 1, 2);
    assert_false(gr_reclaim_is_due(&reclaim, STORE_BYTES, 0, ms));
    count(&reclaim, 1, 20 * MIB, 0);
    assert_false(gr_reclaim_is_due(&reclaim, STORE_BYTES, 0, ms));
    assert_true(gr_reclaim_is_due(&reclaim, STORE_BYTES, 0, ms + 3000));
}

// reclaim-6.
static void test_slow_handover(void **state)
{
    (void)state;
    struct gr_reclaim reclaim = {0};
    uint64_t ms = 0;
    count(&reclaim, 1, 20 * MIB, 0);
    for (uint32_t leaving = 9; leaving > 0; leaving--)
        assert_false(gr_reclaim_is_due(&reclaim, STORE_BYTES, leaving, ms += 10000));
    assert_true(gr_reclaim_is_due(&reclaim, STORE_BYTES, 1, ms += 30000)); // it is stuck
    assert_false(gr_reclaim_is_due(&reclaim, STORE_BYTES, 0, ms));
    assert_true(gr_reclaim_is_due(&reclaim, STORE_BYTES, 0, ms + 3000));
}

// reclaim-7.
static void test_small_gain(void **state)
{
    (void)state;
    struct gr_reclaim reclaim = {0};
    count(&reclaim, 1, 4 * MIB, 0);
    assert_false(gr_reclaim_is_due(&reclaim, STORE_BYTES, 0, 0));
    assert_false(gr_reclaim_is_due(&reclaim, STORE_BYTES, 0, 60000));
    assert_true(gr_reclaim_is_due(&reclaim, 32 * MIB, 0, 60000));
}

// reclaim-4.
static void test_restart(void **state)
{
    (void)state;
    struct gr_reclaim reclaim;
    gr_reclaim_init(&reclaim, false);
    expect(&reclaim, false, 0, 0);
    expect(&reclaim, true, 0, GR_RECLAIM_RECORD_RANGES);
    gr_reclaim_init(&reclaim, true);
    expect(&reclaim, false, 0, GR_RECLAIM_RECORD_RANGES);
}

// reclaim-5.
static void test_tombstones(void **state)
{
    (void)state;
    struct gr_reclaim reclaim = {0};
    struct gr_arena arena = {0};
    struct gr_disk_range taken;
    struct gr_key few = gr_key_make(gr_bytes_text("b"), gr_bytes_text("few"));
    struct gr_key many = gr_key_make(gr_bytes_text("b"), gr_bytes_text("many"));
    gr_reclaim_skipped(&reclaim, &few, 1000);
    assert_false(gr_reclaim_take_key(&reclaim, &arena, &taken));
    gr_reclaim_skipped(&reclaim, &many, 5000);
    gr_reclaim_skipped(&reclaim, &few, 1001);
    assert_true(gr_reclaim_take_key(&reclaim, &arena, &taken));
    struct gr_bytes row = gr_disk_element_key(&arena, &many,
        &(struct gr_folder){.layout = GR_ROWS_BY_HASH}, GR_TYPE_SET, gr_bytes_text("m"));
    assert_true(gr_bytes_compare(taken.from, row) <= 0 && gr_bytes_compare(row, taken.to) < 0);
    assert_false(gr_reclaim_take_key(&reclaim, &arena, &taken));
    gr_arena_deinit(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_fifth),
        cmocka_unit_test(test_near_ranges),
        cmocka_unit_test(test_mass_deletion),
        cmocka_unit_test(test_slow_handover),
        cmocka_unit_test(test_small_gain),
        cmocka_unit_test(test_overwrites),
        cmocka_unit_test(test_order),
        cmocka_unit_test(test_restart),
        cmocka_unit_test(test_tombstones),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
