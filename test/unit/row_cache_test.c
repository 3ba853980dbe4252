// Tests the row cache against an array of rows: it gives the right answer or none.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/random.h"
#include "shell/storage/row_cache.h"
#include "test/hooks.h"

enum { KEYS = 60, STEPS = 100000, LARGE_BYTES = 20000 };

static uint8_t name[KEYS + 1], filler[LARGE_BYTES];
static size_t stored[KEYS]; // the size of each row; 0: it does not exist
static struct gr_row_cache cache;

static struct gr_bytes key_of(size_t number)
{
    name[number] = (uint8_t)number;
    return gr_bytes(&name[number], 1);
}

static void write_row(size_t number, size_t size, bool admits)
{
    struct gr_bytes value = gr_bytes(filler, stored[number] = size);
    gr_row_cache_set(&cache, key_of(number), size > 0 ? &value : NULL, admits);
}

static void learn(size_t from, size_t to)
{
    for (size_t number = from; number < to; number++)
        if (stored[number] > 0)
            write_row(number, stored[number], true);
    gr_row_cache_cover(&cache, key_of(from), key_of(to));
}

// Returns false if the cache does not know.
static bool checks_row(size_t number)
{
    struct gr_bytes value;
    enum gr_err err = gr_row_cache_get(&cache, key_of(number), &value);
    assert_int_equal(gr_row_cache_has(&cache, key_of(number)), err == GR_OK);
    if (err == GR_ERR_WOULD_BLOCK)
        return false;
    assert_int_equal(err, stored[number] > 0 ? GR_OK : GR_ERR_NOT_FOUND);
    assert_int_equal(err == GR_OK ? value.size : 0, stored[number]);
    return true;
}

static bool checks_scan(size_t from, size_t to, bool reverse)
{
    struct gr_row_scan scan = {key_of(from), key_of(to), reverse, NULL};
    struct gr_bytes key, value;
    for (size_t i = from; i < to; i++) {
        size_t number = reverse ? to - 1 - (i - from) : i;
        if (stored[number] == 0)
            continue;
        enum gr_err err = gr_row_cache_next(&cache, &scan, &key, &value);
        if (err == GR_ERR_WOULD_BLOCK)
            return false;
        assert_int_equal(err, GR_OK);
        assert_true(gr_bytes_equal(key, key_of(number)));
        assert_int_equal(value.size, stored[number]);
    }
    enum gr_err err = gr_row_cache_next(&cache, &scan, &key, &value);
    assert_int_not_equal(err, GR_OK);
    return err == GR_ERR_NOT_FOUND;
}

static int tear_down(void **state)
{
    (void)state;
    gr_row_cache_trim(&cache, 0);
    assert_null(cache.first);
    gr_row_cache_deinit(&cache);
    for (size_t number = 0; number < KEYS; number++)
        stored[number] = 0;
    return 0;
}

// row_cache-1, row_cache-2.
static void test_random_steps(void **state)
{
    (void)state;
    struct gr_random random;
    gr_random_init(&random, 1);
    int known = 0, unknown = 0;
    for (int step = 0; step < STEPS; step++) {
        size_t from = gr_random_below(&random, KEYS);
        size_t length = gr_random_below(&random, 12), to = GR_MIN(from + length, (size_t)KEYS);
        size_t size = gr_random_below(&random, 100), choice = gr_random_below(&random, 20);
        if (choice < 6)
            write_row(from, size == 0 ? LARGE_BYTES : size < 40 ? 0 : size, choice % 2 == 0);
        else if (choice < 9)
            learn(from, to);
        else if (choice == 9)
            gr_row_cache_trim(&cache, cache.bytes * (size + 100) / 200);
        else if (choice < 13 ? checks_row(from) : checks_scan(from, to, choice % 2 == 0))
            known++;
        else
            unknown++;
    }
    assert_true(known > STEPS / 10 && unknown > STEPS / 10);
}

static void test_a_learned_range_is_known(void **state)
{
    (void)state;
    stored[10] = stored[12] = stored[19] = stored[20] = 5;
    learn(10, 20);
    write_row(15, 7, false);
    write_row(12, 0, false);
    write_row(30, 7, false);
    assert_true(checks_scan(10, 20, false) && checks_scan(10, 20, true));
    assert_true(checks_row(12) && checks_row(13) && checks_row(15));
    assert_false(checks_row(9) || checks_row(20) || checks_row(30));
    assert_false(checks_scan(10, 21, false) || checks_scan(9, 20, true));
}

// row_cache-3.
static void test_a_queue_leaves_no_trail(void **state)
{
    (void)state;
    learn(0, KEYS);
    size_t empty_bytes = cache.bytes;
    for (size_t number = 1; number < KEYS; number++) {
        write_row(number, 10, true);
        write_row(number, 0, true);
        assert_int_equal(cache.bytes, empty_bytes);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(test_random_steps, tear_down),
        cmocka_unit_test_teardown(test_a_learned_range_is_known, tear_down),
        cmocka_unit_test_teardown(test_a_queue_leaves_no_trail, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
