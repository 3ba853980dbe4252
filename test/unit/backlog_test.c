// The rate and the remaining time of a backlog.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "api/backlog.h"

static struct gr_backlog_history history;
static struct gr_backlog_sample now;

// In each second, all backlogs change by `change`, and 100 hints and 7 keys are processed.
static void pass(int seconds, int change)
{
    for (int second = 0; second < seconds; second++) {
        gr_backlog_record(&history, &now);
        now.at = gr_instant_after(now.at, gr_span_ms(1000));
        now.hints_delivered += 100;
        now.expired += 7;
        for (int kind = 0; kind < GR_BACKLOG_KINDS; kind++)
            now.left[kind] = (uint64_t)((int64_t)now.left[kind] + change);
    }
}

static void expect(enum gr_backlog_kind kind, int64_t per_minute, int64_t left_s)
{
    struct gr_backlog backlog = gr_backlog_estimate(&history, &now, kind);
    assert_int_equal(backlog.left, now.left[kind]);
    assert_int_equal(backlog.per_minute, per_minute);
    assert_int_equal(backlog.left_s, left_s);
}

static void test_estimates(void **state)
{
    (void)state;
    expect(GR_BACKLOG_HINTS, 0, 0);
    pass(100, 10); // growing
    expect(GR_BACKLOG_BEHIND, 0, GR_PACE_UNKNOWN);
    expect(GR_BACKLOG_HINTS, 6000, GR_PACE_UNKNOWN);
    expect(GR_BACKLOG_EXPIRY, 420, GR_PACE_UNKNOWN);
    pass(10, -20); // shrinking
    expect(GR_BACKLOG_BEHIND, 1200, 40);
    expect(GR_BACKLOG_HINTS, 6000, 40);
    pass(60, 0); // stalled
    expect(GR_BACKLOG_BEHIND, 0, GR_PACE_UNKNOWN);
    pass(1, -800);
    pass(2, 5); // a new backlog
    expect(GR_BACKLOG_BEHIND, 0, GR_PACE_UNKNOWN);
    now.hints_delivered = 0; // a reopened store
    expect(GR_BACKLOG_HINTS, 0, GR_PACE_UNKNOWN);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_estimates)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
