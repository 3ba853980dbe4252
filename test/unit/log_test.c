// Tests the rate limit of shell/os/log.h: repeated messages neither fill the disk nor hide other
// messages.
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/base.h"
#include "shell/os/log.h"

static const uint64_t minute = 60000;

static bool may(struct gr_log_bound *bound, const char *text, uint64_t now_ms)
{
    uint64_t left_out = 0;
    bool last = false;
    return gr_log_may(bound, text, now_ms, &left_out, &last);
}

// Once a second for a day, beside a fault that comes once.
static void test_looks_of_a_day(void **state)
{
    (void)state;
    static const char *const look[] = {"peer 10.0.0.%u:%u: connection closed by the peer",
        "peer 10.0.0.%u:%u: refused: not a Gramme peer"};
    struct gr_log_bound bound = {0};
    uint64_t written = 0, left_out_sum = 0;
    for (uint32_t second = 0; second < 86400; second++) {
        char text[100];
        uint64_t left_out = 0, now_ms = 5000 + second * UINT64_C(1000);
        bool last = false;
        snprintf(text, sizeof text, look[second % 2], second % 7, 30000 + second % 9999);
        if (gr_log_may(&bound, text, now_ms, &left_out, &last)) {
            written++;
            left_out_sum += left_out;
            assert_true(last == (written > 18));
        }
        if (second == 40000)
            assert_true(may(&bound, "peer 10.0.0.9:1: refused: another cluster's secret", now_ms));
    }
    assert_in_range(written, 2 * 144, 2 * (144 + 10));
    assert_in_range(left_out_sum, 86400 - written - 1200, 86400 - written);
}

static void test_kinds(void **state)
{
    (void)state;
    struct gr_log_bound bound = {0};
    for (int i = 0; i < GR_LOG_AT_ONCE; i++)
        assert_true(may(&bound, "peer n1: link is down", minute));
    assert_false(may(&bound, "peer n1: link is down", minute));
    assert_true(may(&bound, "peer n2: link is down", minute)); // a number in a name
    assert_true(may(&bound, "peer node-1: link is down", minute));
    assert_true(may(&bound, "peer n1: link is up", minute));
    assert_false(may(&bound, "peer n1: link is down", 10 * minute));
    assert_true(may(&bound, "peer n1: link is down", 11 * minute));
    assert_false(may(&bound, "peer n1: link is down", 11 * minute));
}

// More kinds than there is room for: those that have none are bounded together.
static void test_many_kinds(void **state)
{
    (void)state;
    struct gr_log_bound bound = {0};
    int written = 0;
    for (int i = 0; i < 1000; i++) {
        char text[20];
        snprintf(text, sizeof text, "n%d", i);
        written += may(&bound, text, minute);
    }
    assert_int_equal(written, GR_LOG_KINDS - 1 + GR_LOG_AT_ONCE);
    assert_true(may(&bound, "a new one", 12 * minute)); // what came once is forgotten
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_looks_of_a_day),
        cmocka_unit_test(test_kinds),
        cmocka_unit_test(test_many_kinds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
