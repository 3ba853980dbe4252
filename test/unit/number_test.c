// Tests core/data/number.h: sums are exact, and parsing a printed number returns the same number.
#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "core/data/number.h"

static void check(const char *text, const char *want, bool whole)
{
    gr_number number = 0;
    char printed[GR_NUMBER_TEXT_BYTES + 1] = "refused";
    bool reads = gr_number_read(gr_bytes_text(text), &number);
    if (reads)
        printed[gr_number_print(number, printed)] = 0;
    if (strcmp(printed, want) != 0)
        fail_msg("%s is read as %s, not %s", text, printed, want);
    gr_number same = 0;
    assert_int_equal(gr_number_read_whole(gr_bytes_text(text), &same), whole);
    assert_true(!whole || same == number);
}

static void test_texts(void **state)
{
    (void)state;
    static const struct {
        const char *text, *want;
        bool whole;
    } texts[] = {
        {"0", "0", true},
        {"-1", "-1", true},
        {"9223372036854775807", "9223372036854775807", true},
        {"-9223372036854775808", "-9223372036854775808", true},
        {"9223372036854775808", "9223372036854775808", false},
        {"+1", "1", false},
        {"01", "1", false},
        {"-0", "0", false},
        {"1.0", "1", false},
        {"10.50", "10.5", false},
        {"-.5", "-0.5", false},
        {"5.0e3", "5000", false},
        {"25e-2", "0.25", false},
        {"0.00000000000000001", "0.00000000000000001", false},
        {"0.000000000000000019", "0.00000000000000001", false},
        {"1e-100000", "0", false},
        {"1e19", "10000000000000000000", false},
        {"1e21", "refused", false},
        {"1e99999999999", "refused", false},
        {"", "refused", false},
        {" 1", "refused", false},
        {"1 ", "refused", false},
        {"-", "refused", false},
        {".", "refused", false},
        {"1e", "refused", false},
        {"1.2.3", "refused", false},
        {"0x10", "refused", false},
        {"nan", "refused", false},
        {"inf", "refused", false},
    };
    for (size_t i = 0; i < GR_COUNT(texts); i++)
        check(texts[i].text, texts[i].want, texts[i].whole);
}

// number-1, and a sum does not depend on the order.
static void test_sums(void **state)
{
    (void)state;
    struct gr_random random;
    gr_random_init(&random, 1);
    for (int round = 0; round < 20000; round++) {
        gr_number a = (int64_t)gr_random_next(&random), b = (int64_t)gr_random_next(&random);
        a *= (int64_t)gr_random_below(&random, 1000000000);
        char text[GR_NUMBER_TEXT_BYTES];
        gr_number again;
        assert_true(gr_number_read(gr_bytes(text, gr_number_print(a, text)), &again));
        assert_true(again == a);
        char sum[GR_NUMBER_TEXT_BYTES], turned[GR_NUMBER_TEXT_BYTES];
        size_t size = gr_number_print(a + b - a, sum);
        assert_int_equal(gr_number_print(b, turned), size);
        assert_memory_equal(sum, turned, size);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_texts), cmocka_unit_test(test_sums)};
    return cmocka_run_group_tests_name("number", tests, NULL, NULL);
}
