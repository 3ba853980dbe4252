// wire/peer/agreed.h: values of settings as bytes and as words, of every key.
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "core/message.h"
#include "test/hooks.h"
#include "wire/peer/agreed.h"

static void check_bytes(enum gr_agreed_key key, struct gr_bytes bytes, enum gr_err wanted)
{
    struct gr_agreed agreed, blank;
    memset(&agreed, 0x5a, sizeof agreed);
    memcpy(&blank, &agreed, sizeof blank);
    assert_int_equal(gr_agreed_decode(key, bytes, &agreed), wanted);
    if (wanted != GR_OK) {
        assert_memory_equal(&agreed, &blank, sizeof blank);
        return;
    }
    struct gr_writer out;
    gr_writer_init(&out, 1000);
    gr_agreed_encode(&out, key, &agreed);
    assert_true(gr_bytes_equal(gr_writer_bytes(&out), bytes));
    gr_writer_deinit(&out);
}

static void test_bytes(void **state)
{
    (void)state;
    struct gr_random random;
    gr_random_init(&random, 1);
    for (int i = 0; i < 20000; i++) {
        enum gr_agreed_key key = 1 + (int)gr_random_below(&random, GR_AGREED_KEYS - 1);
        struct gr_agreed agreed = {.value = (uint32_t)gr_random_next(&random) >> i % 32,
            .at.ms = (int64_t)gr_random_next(&random),
            .version = 7};
        memset(agreed.by, 'n', gr_random_below(&random, GR_NAME_BYTES_MAX + 1));
        if (!gr_agreed_fits(key, agreed.value))
            continue;
        struct gr_writer out;
        gr_writer_init(&out, 1000);
        gr_agreed_encode(&out, key, &agreed);
        struct gr_agreed again;
        assert_int_equal(gr_agreed_decode(key, gr_writer_bytes(&out), &again), GR_OK);
        assert_true(again.value == agreed.value && again.at.ms == agreed.at.ms);
        assert_true(again.version == 0);
        assert_string_equal(again.by, agreed.by);
        for (size_t cut = 0; cut < out.size; cut++)
            check_bytes(key, gr_bytes(out.data, cut), GR_ERR_MALFORMED);
        out.data[gr_random_below(&random, out.size)] ^= (uint8_t)(1 << i % 8);
        check_bytes(key, gr_writer_bytes(&out),
            gr_agreed_decode(key, gr_writer_bytes(&out), &again)); // whatever it is, wire/agreed-1
        gr_writer_deinit(&out);
    }
}

// A fact that was stored before there were other settings than R and W.
static void test_old_bytes(void **state)
{
    (void)state;
    static const uint8_t two[] = {1, 2, 0, 0, 0, 0, 0, 0, 0, 9, 2, 'n', '1'};
    struct gr_agreed agreed;
    assert_int_equal(gr_agreed_decode(GR_AGREED_R, gr_bytes(two, sizeof two), &agreed), GR_OK);
    assert_int_equal(agreed.value, 2);
    assert_string_equal(agreed.by, "n1");
    check_bytes(GR_AGREED_SYNC_INTERVAL, gr_bytes(two, sizeof two), GR_ERR_MALFORMED);
}

static void test_malformed(void **state)
{
    (void)state;
    static const struct {
        enum gr_agreed_key key;
        uint8_t bytes[14];
        size_t size;
        enum gr_err err;
    } table[] = {
        {GR_AGREED_W, {1, 3, 0, 0, 0, 0, 0, 0, 0, 0, 0}, 11, GR_OK},
        {GR_AGREED_W, {2, 3, 0, 0, 0, 0, 0, 0, 0, 0, 0}, 11, GR_ERR_MALFORMED}, // a format
        {GR_AGREED_W, {1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0}, 11, GR_ERR_MALFORMED}, // W = 0
        {GR_AGREED_W, {1, 8, 0, 0, 0, 0, 0, 0, 0, 0, 0}, 11, GR_ERR_MALFORMED}, // W = 8
        {GR_AGREED_W, {1, 255, 0, 0, 0, 0, 0, 0, 0, 0, 0}, 11, GR_OK},          // each
        {GR_AGREED_W, {1, 3, 0, 0, 0, 0, 0, 0, 0, 0, 1, ' '}, 12, GR_ERR_MALFORMED},
        {GR_AGREED_W, {1, 3, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0}, 12, GR_ERR_MALFORMED}, // too long
        {GR_AGREED_DURABILITY, {1, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0}, 11, GR_OK},
        {GR_AGREED_DURABILITY, {1, 3, 0, 0, 0, 0, 0, 0, 0, 0, 0}, 11, GR_ERR_MALFORMED},
        {GR_AGREED_SYNC_INTERVAL, {1, 232, 3, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0}, 14, GR_OK},
        {GR_AGREED_SYNC_INTERVAL, {1, 233, 3, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0}, 14,
            GR_ERR_MALFORMED}, // 1001 ms
    };
    for (size_t i = 0; i < GR_COUNT(table); i++)
        check_bytes(table[i].key, gr_bytes(table[i].bytes, table[i].size), table[i].err);
}

static const struct {
    enum gr_agreed_key key;
    const char *text;
    int64_t value;     // -1: that cannot be
    const char *shown; // NULL: as it was written
} words[] = {
    {GR_AGREED_R, "1", 1, NULL},
    {GR_AGREED_R, "7", 7, NULL},
    {GR_AGREED_R, "8", -1, NULL},
    {GR_AGREED_R, "0", -1, NULL},
    {GR_AGREED_R, "254", -1, NULL}, // which is how LOCAL is written down, not said
    {GR_AGREED_R, "02", 2, "2"},
    {GR_AGREED_R, "One", 1, "1"},
    {GR_AGREED_R, "ALL", GR_QUORUM_ALL, "all"},
    {GR_AGREED_PW, "quorum", GR_QUORUM_MAJORITY, NULL},
    {GR_AGREED_BACKGROUND_BANDWIDTH, "1 GiB", 1 << 30, "1gb"},
    {GR_AGREED_BACKGROUND_BANDWIDTH, "1kb", -1, NULL},
    {GR_AGREED_R, "2x", -1, NULL},
    {GR_AGREED_R, "", -1, NULL},
    {GR_AGREED_W, "LOCAL", GR_QUORUM_LOCAL, "local"},
    {GR_AGREED_W, "each", GR_QUORUM_EACH, NULL},
    {GR_AGREED_W, "eac", -1, NULL},
    {GR_AGREED_DURABILITY, "commit", GR_DURABILITY_COMMIT, NULL},
    {GR_AGREED_DURABILITY, "Interval", GR_DURABILITY_INTERVAL, "interval"},
    {GR_AGREED_DURABILITY, "buffered", GR_DURABILITY_BUFFERED, NULL},
    {GR_AGREED_DURABILITY, "always", -1, NULL},
    {GR_AGREED_DURABILITY, "1", -1, NULL},
    {GR_AGREED_SYNC_INTERVAL, "1ms", 1, NULL},
    {GR_AGREED_SYNC_INTERVAL, "250MS", 250, "250ms"},
    {GR_AGREED_SYNC_INTERVAL, "1000ms", 1000, "1s"},
    {GR_AGREED_SYNC_INTERVAL, "1s", 1000, NULL},
    {GR_AGREED_SYNC_INTERVAL, "2s", -1, NULL},
    {GR_AGREED_SYNC_INTERVAL, "0ms", -1, NULL},
    {GR_AGREED_SYNC_INTERVAL, "100", -1, NULL},
    {GR_AGREED_SYNC_INTERVAL, "4294967297ms", -1, NULL},
    {GR_AGREED_SYNC_INTERVAL, "99999999999999999999ms", -1, NULL},
    {GR_AGREED_VALUE_MAX, "8mb", 8 << 20, NULL},
    {GR_AGREED_VALUE_MAX, "8192KB", 8 << 20, "8mb"},
    {GR_AGREED_VALUE_MAX, "1025b", 1025, NULL},
    {GR_AGREED_VALUE_MAX, "1b", 1, NULL},
    {GR_AGREED_VALUE_MAX, "0b", -1, NULL},
    {GR_AGREED_VALUE_MAX, "9mb", -1, NULL},
    {GR_AGREED_VALUE_MAX, "8388609b", -1, NULL},
    {GR_AGREED_VALUE_MAX, "4096mb", -1, NULL}, // 2^32
    {GR_AGREED_VALUE_MAX, "8", -1, NULL},
    {GR_AGREED_SIBLINGS_MAX, "1", 1, NULL},
    {GR_AGREED_SIBLINGS_MAX, "100", 100, NULL},
    {GR_AGREED_SIBLINGS_MAX, "101", -1, NULL},
    {GR_AGREED_SIBLINGS_MAX, "0", -1, NULL},
    {GR_AGREED_SYNC_INTERVAL, "off", -1, NULL},
    {GR_AGREED_MAX_AGE, "off", 0, NULL},
    {GR_AGREED_MAX_AGE, "0", 0, "off"},
    {GR_AGREED_MAX_AGE, "1440m", 86400000, "24h"},
    {GR_AGREED_MAX_AGE, "25h", -1, NULL},
    {GR_AGREED_PW, "0", 0, NULL},
    {GR_AGREED_PW, "off", -1, NULL},
    {GR_AGREED_PW, "local", -1, NULL},
    {GR_AGREED_CONDITIONAL, "Refuse", 1, "refuse"},
    {GR_AGREED_CONDITIONAL, "available", 2, NULL},
    {GR_AGREED_CONDITIONAL, "1", -1, NULL},
    {GR_AGREED_CONDITIONAL, "sync", -1, NULL},
};

// param-1.
static void test_words(void **state)
{
    (void)state;
    for (size_t i = 0; i < GR_COUNT(words); i++) {
        const struct gr_param *param = gr_agreed_param(words[i].key);
        int64_t value = 123456;
        bool read = gr_param_parse_bytes(param, gr_bytes_text(words[i].text), &value);
        assert_int_equal(read, words[i].value >= 0);
        assert_int_equal(value, read ? words[i].value : 123456);
        if (!read)
            continue;
        struct gr_param_text shown = gr_param_format(param, value);
        assert_string_equal(shown.text, words[i].shown != NULL ? words[i].shown : words[i].text);
        assert_true(gr_param_parse(param, shown.text, &value));
        assert_int_equal(value, words[i].value);
    }
}

static void test_table(void **state)
{
    (void)state;
    unsigned number = 0;
    for (enum gr_agreed_key key = 1; key < GR_AGREED_KEYS; key++) {
        number += 1 + gr_agreed_is_retired(number + 1);
        assert_int_equal(gr_agreed_find(gr_bytes_text(gr_agreed_param(key)->name)), key);
        assert_true(key <= GR_AGREED_W || gr_agreed_fits(key, gr_agreed_default(key)));
        assert_int_equal(gr_agreed_info(key)->number, number);
        assert_in_range(gr_agreed_info(key)->since, GR_SPOKEN_OLDEST, GR_SPOKEN_NEWEST);
    }
    assert_int_equal(gr_agreed_default(GR_AGREED_VALUE_MAX), GR_VALUE_BYTES_MAX);
    assert_int_equal(gr_agreed_default(GR_AGREED_SIBLINGS_MAX), GR_SIBLINGS_MAX);
    // Peers know quorums only as numbers, `local` and `each`.
    assert_false(gr_agreed_fits(GR_AGREED_W, GR_QUORUM_ALL));
    assert_false(gr_agreed_fits(GR_AGREED_PW, GR_QUORUM_MAJORITY));
    assert_true(gr_agreed_fits(GR_AGREED_BACKGROUND_BANDWIDTH, 1024));
}

// Error messages quote these texts.
static void test_allowed_values(void **state)
{
    (void)state;
    static const char *const wanted[GR_AGREED_KEYS] = {
        [GR_AGREED_R] = "1 to N, local or each (or one, quorum, all)",
        [GR_AGREED_DURABILITY] = "commit, interval or buffered",
        [GR_AGREED_SYNC_INTERVAL] = "a duration from 1ms to 1s (units: ms, s, m, h, d)",
        [GR_AGREED_VALUE_MAX] = "a size from 1b to 8mb (units: b, kb, mb, gb, tb)",
        [GR_AGREED_SIBLINGS_MAX] = "a number from 1 to 100",
        [GR_AGREED_CONDITIONAL] = "best-effort, refuse or available",
        [GR_AGREED_PW] = "0 to N (or one, quorum, all)",
        [GR_AGREED_MAX_AGE] = "off, or a duration from 1ms to 24h (units: ms, s, m, h, d)",
    };
    for (enum gr_agreed_key key = 1; key < GR_AGREED_KEYS; key++) {
        struct gr_param_text allowed = gr_param_allowed(gr_agreed_param(key));
        assert_true(allowed.text[0] != 0);
        if (wanted[key] != NULL)
            assert_string_equal(allowed.text, wanted[key]);
    }
    const struct gr_param *durability = gr_agreed_param(GR_AGREED_DURABILITY);
    assert_false(gr_param_fits(durability, GR_DURABILITY_COUNT));
    for (enum gr_durability mode = 0; mode < GR_DURABILITY_COUNT; mode++)
        assert_string_equal(gr_param_format(durability, mode).text, gr_durability_name(mode));
}

static int nothing_is_left(void **state)
{
    (void)state;
    return gr_test_blocks() == 0 ? 0 : -1;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_bytes),
        cmocka_unit_test(test_old_bytes),
        cmocka_unit_test(test_malformed),
        cmocka_unit_test(test_words),
        cmocka_unit_test(test_table),
        cmocka_unit_test(test_allowed_values),
    };
    return cmocka_run_group_tests_name("agreed", tests, NULL, nothing_is_left);
}
