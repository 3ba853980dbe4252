// The rules of the throttle (§6.5), in simulated time.
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "core/throttle.h"
#include "test/hooks.h"

enum { MS = 1000000, MIN = 128, ALL_CLASSES = (1 << GR_WORK_CLASSES) - 1 };
enum { REPAIR = 1 << GR_WORK_REPAIR, REBALANCE = 1 << GR_WORK_REBALANCE };
enum { MACHINE_SLICES = 20 }; // that a class can do per millisecond

static struct gr_throttle throttle;
static struct gr_instant now;
static uint64_t done[GR_WORK_CLASSES]; // slices in the last run

struct load {
    int64_t latency_ms; // of one request per millisecond; 0: there are none
    bool is_refused;
    unsigned classes;  // that take all they may, as bits
    uint64_t credit;   // for expiry, per millisecond
    int64_t ms_per_10; // added to the latency for ten slices in the last millisecond
    int more_requests; // per millisecond
};

static void begin(void)
{
    struct gr_throttle_config config = gr_throttle_config_default();
    gr_throttle_init(&throttle, &config);
    now.ns = 1234567890123;
}

// Returns the slices of all classes.
static uint64_t run(int ms, struct load load)
{
    uint64_t all = 0, last = 0;
    memset(done, 0, sizeof done);
    for (int i = 0; i < ms; i++) {
        now.ns += MS;
        struct gr_span latency = {load.latency_ms * MS + (int64_t)last * load.ms_per_10 * MS / 10};
        for (int k = 0; load.latency_ms > 0 && k <= load.more_requests; k++)
            gr_throttle_sample(&throttle, now, latency);
        if (load.is_refused)
            gr_throttle_refused(&throttle, now);
        gr_throttle_credit(&throttle, GR_WORK_EXPIRY, load.credit);
        last = 0;
        for (int work = 0; work < GR_WORK_CLASSES; work++)
            for (int k = 0; (load.classes >> work & 1) && k < MACHINE_SLICES &&
                            gr_throttle_admits(&throttle, now, work);
                k++, last++, done[work]++)
                gr_throttle_pay(&throttle, now, work, GR_SLICE_BYTES, GR_SLICE_BYTES);
        all += last;
    }
    return all;
}

// throttle-1, throttle-3, throttle-4.
static void test_reacts_quickly(void **state)
{
    (void)state;
    const struct load fast = {1, .classes = REPAIR}, slow = {80, .classes = REPAIR};
    begin();
    run(2500, fast);
    assert_int_equal(run(100, fast), 100 * MACHINE_SLICES);
    run(100, slow);
    assert_true(run(100, slow) <= 100 * MACHINE_SLICES / 8);
    run(800, slow);
    assert_in_range(gr_throttle_p99(&throttle).ns, 80 * MS, 91 * MS);
    run(1000, fast);
    gr_throttle_refused(&throttle, now);
    assert_int_equal(throttle.slice_rate, MIN);
    run(2500, fast);
    assert_int_equal(run(100, fast), 100 * MACHINE_SLICES);
    run(1000, slow);
    run(3000, (struct load){.classes = REPAIR});
    assert_int_equal(throttle.slice_rate, GR_THROTTLE_RATE_MAX);
    assert_int_equal(gr_throttle_p99(&throttle).ns, 0);
}

// The mean delay in microseconds, if each slice adds a millisecond to the requests that follow it.
static uint64_t settled_delay_us(int requests_per_ms)
{
    struct load load = {1, .ms_per_10 = 10, .more_requests = requests_per_ms - 1};
    run(10000, load);
    load.classes = REPAIR;
    run(20000, load);
    return run(10000, load) / 10;
}

// throttle-1, throttle-12.
static void test_delay_follows_the_target(void **state)
{
    (void)state;
    for (int64_t ms = 25; ms <= 400; ms *= 2) {
        begin();
        throttle.config.target = gr_span_ms(ms);
        assert_in_range(settled_delay_us(2), 25 * ms * 9 / 10, 25 * ms + 400);
    }
}

// throttle-5.
static bool delay_stays_small(void)
{
    return settled_delay_us(2) <= 1650;
}

// throttle-5, throttle-13. Credit pays for a slice per millisecond, which adds 10 ms to the latency.
static bool credit_leaves_the_baseline(void)
{
    run(10000, (struct load){1, .more_requests = 3});
    bool was_strained = throttle.is_strained;
    run(20000, (struct load){1, .classes = 1 << GR_WORK_EXPIRY, .credit = GR_SLICE_BYTES,
                   .ms_per_10 = 100, .more_requests = 3});
    return !was_strained && throttle.is_strained && throttle.slice_rate == MIN;
}

// throttle-12.
static bool light_load_tolerates_more(void)
{
    uint64_t us = settled_delay_us(1);
    return us >= 2250 && us <= 3000;
}

// throttle-12.
static bool heavy_load_tolerates_less(void)
{
    return settled_delay_us(8) <= 1000;
}

// throttle-5. A transfer that starts soon after a burst of requests does not inherit its baseline.
static void test_burst_is_forgotten(void **state)
{
    (void)state;
    begin();
    run(10000, (struct load){6, .more_requests = 3});
    run(2500, (struct load){2, .more_requests = 3});
    assert_in_range(throttle.baseline.ns, 19 * MS / 10, 22 * MS / 10);
}

// throttle-5. Two seconds of doubled latency at the minimum rate raise a low baseline by less than a third.
static void test_spike_raises_the_baseline_little(void **state)
{
    (void)state;
    begin();
    run(40000, (struct load){2, .more_requests = 3});
    run(2000, (struct load){4, .classes = REPAIR, .more_requests = 3});
    assert_in_range(throttle.baseline.ns, 2 * MS, 8 * MS / 3);
}

// throttle-5. Steady credit does not keep repair at its minimum when the latency has another cause.
static void test_baseline_rises_beside_credit(void **state)
{
    (void)state;
    const struct load load = {
        20, .classes = REPAIR | 1 << GR_WORK_EXPIRY, .credit = GR_SLICE_BYTES};
    begin();
    run(90000, load);
    assert_false(throttle.is_strained);
    assert_true(throttle.slice_rate > 2 * MIN);
}

// One slow request in a hundred is above the p99, and two are not.
static void test_percentile(void **state)
{
    (void)state;
    for (int slow = 0; slow <= 2; slow++) {
        begin();
        for (int i = 0; i <= 1000; i++) {
            now.ns += MS / 2;
            gr_throttle_sample(&throttle, now, gr_span_ms(i % 100 >= 100 - slow ? 1000 : 1));
        }
        assert_int_equal(gr_throttle_p99(&throttle).ns >= 1000 * (int64_t)MS, slow == 2);
    }
}

// throttle-1. Of few requests, a single slow one lowers the rate for a short time.
static void test_sparse(void **state)
{
    (void)state;
    const struct load repair = {.classes = REPAIR};
    begin();
    run(3000, repair);
    for (int s = 0; s < 6; s++) {
        gr_throttle_sample(&throttle, now, gr_span_ms(s == 3 ? 1000 : 5));
        assert_int_equal(run(500, repair) < 250 * MACHINE_SLICES, s == 3);
        run(1500, repair);
    }
}

// throttle-2.
static void test_burst_and_debt(void **state)
{
    (void)state;
    begin();
    run(3000, (struct load){.classes = REPAIR});
    for (int64_t silence_s = 1; silence_s <= 1000000; silence_s *= 10) {
        now.ns += silence_s * 1000 * MS;
        int burst = 0;
        for (; gr_throttle_admits(&throttle, now, GR_WORK_REPAIR); burst++)
            gr_throttle_pay(&throttle, now, GR_WORK_REPAIR, GR_SLICE_BYTES, 0);
        assert_int_equal(burst, 32);
    }
    const struct load refused = {.is_refused = true, .classes = REPAIR};
    run(100, refused);
    gr_throttle_pay(&throttle, now, GR_WORK_REPAIR, 3 * MIN * GR_SLICE_BYTES, 0);
    assert_int_equal(run(2990, refused), 0);
    assert_in_range(run(1010, refused), MIN - 1, MIN + 1);
}

// throttle-5.
static bool survives_slow_quorums(void)
{
    const struct load wide_area = {160, .classes = REPAIR};
    run(10000, wide_area);
    bool is_fast = run(1000, wide_area) == 1000 * MACHINE_SLICES;
    run(1000, (struct load){260, .classes = REPAIR});
    assert_true(throttle.slice_rate <= 1000 * MACHINE_SLICES / 8);
    run(15000, (struct load){5, .classes = REPAIR});
    assert_in_range(gr_throttle_target(&throttle).ns, 50 * MS, 56 * MS);
    return is_fast;
}

// throttle-7.
static bool shares_by_risk(void)
{
    const struct load overload = {.is_refused = true, .classes = ALL_CLASSES};
    run(1000, overload);
    assert_in_range(run(20000, overload), 20 * MIN - GR_WORK_CLASSES, 20 * MIN + GR_WORK_CLASSES);
    bool good = true;
    for (int work = 0; work < GR_WORK_CLASSES; work++)
        good &= done[work] >= 15;
    static const enum gr_work order[] = {
        GR_WORK_CRITICAL, GR_WORK_REPAIR, GR_WORK_REBALANCE, GR_WORK_BACKUP, GR_WORK_SCRUB};
    for (size_t i = 1; i < GR_COUNT(order); i++)
        good &= 2 * done[order[i - 1]] > 3 * done[order[i]];
    const struct load alone = {.is_refused = true, .classes = 1 << GR_WORK_SCRUB};
    run(1000, alone);
    return good && run(1000, alone) >= MIN - 1;
}

// throttle-8.
static bool keeps_pace(void)
{
    const struct load writes = {
        .is_refused = true, .classes = 1 << GR_WORK_EXPIRY, .credit = 2 * GR_SLICE_BYTES};
    uint64_t slices = run(1000, writes);
    assert_true(slices <= 2000 + MIN + 32);
    return slices >= 2000;
}

static bool keeps_to_bandwidth(void)
{
    const struct load all = {.classes = ALL_CLASSES, .credit = GR_SLICE_BYTES};
    throttle.config.bandwidth = 500 * GR_SLICE_BYTES;
    run(1000, all);
    uint64_t slices = run(4000, all);
    bool good = slices >= 1990 && slices <= 2010 && done[GR_WORK_SCRUB] > 0;
    throttle.config.bandwidth = 0;
    return good && run(100, all) > 2000;
}

// throttle-9.
static bool starts_slowly(void)
{
    const struct load transfer = {5, .classes = REBALANCE};
    run(10000, (struct load){.latency_ms = 5});
    bool is_slow = run(500, transfer) <= 512;
    run(2000, transfer);
    assert_int_equal(run(1000, transfer), 1000 * MACHINE_SLICES);
    return is_slow;
}

// throttle-3.
static void test_slow_start_needs_clients(void **state)
{
    (void)state;
    begin();
    run(100, (struct load){.latency_ms = 5});
    run(3000, (struct load){.classes = REPAIR});
    assert_int_equal(run(100, (struct load){.classes = REBALANCE}), 100 * MACHINE_SLICES);
}

// throttle-9. Pieces of any size keep to the limit, and a job that waits is admitted when it wakes.
static void test_slow_start_with_random_pieces(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct gr_random random;
        gr_random_init(&random, seed);
        begin();
        run(2000, (struct load){.latency_ms = 1});
        for (int64_t end_ns = now.ns + gr_span_ms(500).ns; now.ns < end_ns;) {
            assert_true(gr_throttle_admits(&throttle, now, GR_WORK_REBALANCE));
            gr_throttle_pay(&throttle, now, GR_WORK_REBALANCE,
                1 + gr_random_below(&random, 2 * seed * GR_SLICE_BYTES), 0);
            now = gr_throttle_next(&throttle, now, GR_WORK_REBALANCE);
        }
        assert_in_range(throttle.cost[GR_WORK_REBALANCE] / GR_SLICE_BYTES, 320, 512);
    }
}

// throttle-10, throttle-11. Under any events a scan reads a page per longest pause, and keeps each pause.
static void test_pauses_with_random_events(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct gr_random random;
        gr_random_init(&random, seed);
        begin();
        struct gr_scan_pause *pause = &throttle.pause[GR_PAUSE_PURGE];
        int64_t flushed_ns = 0, rest_ms = 0;
        pause->began = now;
        for (int step = 0; step < 5000; step++) {
            now.ns += MS;
            if (gr_random_chance(&random, (uint32_t)seed * 10)) {
                gr_throttle_on_flush(&throttle, now);
                flushed_ns = now.ns;
            }
            int64_t waited_ms = (now.ns - pause->began.ns) / MS;
            bool is_due = waited_ms >= GR_MIN(rest_ms, 1000) &&
                          (waited_ms >= 100 || now.ns - flushed_ns >= 20 * (int64_t)MS);
            assert_int_equal(
                gr_instant_reached(now, gr_throttle_scans_at(&throttle, GR_PAUSE_PURGE)), is_due);
            assert_true(gr_instant_reached(now, gr_throttle_scans_at(&throttle, GR_PAUSE_GARBAGE)));
            if (!is_due)
                continue;
            pause->began = now;
            rest_ms = gr_random_chance(&random, 50) ? (int64_t)gr_random_below(&random, 1500) : 0;
            gr_throttle_rest(&throttle, now, GR_PAUSE_PURGE, gr_span_ms(rest_ms));
        }
    }
}

static void test_rules(void **state)
{
    (void)state;
    bool (*const rules[])(void) = {survives_slow_quorums, shares_by_risk, keeps_pace,
        keeps_to_bandwidth, starts_slowly, delay_stays_small, light_load_tolerates_more,
        heavy_load_tolerates_less, credit_leaves_the_baseline};
    for (size_t i = 0; i < GR_COUNT(rules); i++) {
        begin();
        if (!rules[i]())
            fail_msg("rules[%zu] does not hold", i);
    }
}

// Under random loads, the work stays between the configured rates. Returns a digest.
static uint64_t random_run(uint64_t seed)
{
    struct gr_random random;
    gr_random_init(&random, seed);
    struct gr_throttle_config config = {
        .target = gr_span_ms(1 + (int64_t)gr_random_below(&random, 80)),
        .slice_rate_min = 50 + (uint32_t)gr_random_below(&random, 200)};
    config.slice_rate_max = config.slice_rate_min + (uint32_t)gr_random_below(&random, 3000);
    begin();
    gr_throttle_init(&throttle, &config);
    uint64_t digest = 0, all = 0;
    for (uint64_t seconds = 1; seconds <= 20; seconds++) {
        struct load load = {(int64_t)gr_random_below(&random, 100), gr_random_chance(&random, 100),
            REPAIR | (unsigned)gr_random_below(&random, ALL_CLASSES), .credit = 0};
        uint64_t slices = run(1000, load);
        all += slices;
        assert_true(slices + 2 * GR_WORK_CLASSES >= config.slice_rate_min);
        assert_true(all <= seconds * config.slice_rate_max + 33 * GR_WORK_CLASSES);
        assert_in_range(throttle.slice_rate, config.slice_rate_min, config.slice_rate_max);
        assert_in_range(gr_throttle_next(&throttle, now, GR_WORK_REPAIR).ns - now.ns, 1,
            GR_THROTTLE_LOOK_MS * MS);
        digest = digest * 31 + slices;
    }
    return digest;
}

static void test_random(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 20; seed++)
        assert_int_equal(random_run(seed), random_run(seed)); // throttle-6
}

static void test_slices(void **state)
{
    (void)state;
    assert_int_equal(gr_throttle_slices(0, 0), 1);
    assert_int_equal(gr_throttle_slices(GR_SLICE_RECORDS, GR_SLICE_BYTES), 1);
    assert_int_equal(gr_throttle_slices(GR_SLICE_RECORDS + 1, 0), 2);
    assert_int_equal(gr_throttle_slices(1, 10 * GR_SLICE_BYTES), 10);
    assert_int_equal(gr_throttle_slices(UINT64_MAX, UINT64_MAX), UINT32_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_reacts_quickly),
        cmocka_unit_test(test_delay_follows_the_target),
        cmocka_unit_test(test_burst_is_forgotten),
        cmocka_unit_test(test_spike_raises_the_baseline_little),
        cmocka_unit_test(test_baseline_rises_beside_credit),
        cmocka_unit_test(test_sparse),
        cmocka_unit_test(test_percentile),
        cmocka_unit_test(test_burst_and_debt),
        cmocka_unit_test(test_rules),
        cmocka_unit_test(test_slow_start_needs_clients),
        cmocka_unit_test(test_slow_start_with_random_pieces),
        cmocka_unit_test(test_pauses_with_random_events),
        cmocka_unit_test(test_random),
        cmocka_unit_test(test_slices),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
