// Tests how the simulator judges a seed that is listed as a known failure.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "sim/known.h"

static const struct sim_known known = {.count = 1, .seed = {7}, .story = {"a write is lost"}};

// known-1.
static void test_listed_failure(void **state)
{
    (void)state;
    static struct sim_report report = {.failed = true, .story = "a write is lost"};
    assert_false(sim_known_judge(&known, 8, &report));
    assert_true(report.failed);
    assert_true(sim_known_judge(&known, 7, &report));
    assert_false(report.failed);
}

// known-2.
static void test_other_failure(void **state)
{
    (void)state;
    static struct sim_report report = {.failed = true, .story = "a read is stale"};
    assert_false(sim_known_judge(&known, 7, &report));
    assert_true(report.failed);
    assert_non_null(strstr(report.story, "fails in another way: a read is stale"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_listed_failure), cmocka_unit_test(test_other_failure)};
    return cmocka_run_group_tests_name("known", tests, NULL, NULL);
}
