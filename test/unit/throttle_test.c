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
};

static void begin(enum gr_canary canary)
{
    struct gr_throttle_config config = gr_throttle_config_default();
    gr_throttle_init(&throttle, &config, canary);
    now.ns = 1234567890123;
}

// Returns the slices of all classes.
static uint64_t run(int ms, struct load load)
{
    uint64_t all = 0, last = 0;
    memset(done, 0, sizeof done);
    for (int i = 0; i < ms; i++) {
        now.ns += MS;
        if (load.latency_ms > 0)
            gr_throttle_sample(
                &throttle, now, gr_span_ms(load.latency_ms + (int64_t)last * load.ms_per_10 / 10));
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
static void test_reacts_within_a_second(void **state)
{
    (void)state;
    const struct load fast = {5, .classes = REPAIR}, slow = {80, .classes = REPAIR};
    begin(GR_CANARY_NONE);
    run(1000, fast);
    assert_int_equal(run(100, fast), 100 * MACHINE_SLICES);
    run(1000, slow);
    assert_true(run(100, slow) <= 100 * MACHINE_SLICES / 8);
    assert_in_range(gr_throttle_p99(&throttle).ns, 80 * MS, 91 * MS);
    run(1000, fast);
    gr_throttle_refused(&throttle, now);
    assert_int_equal(throttle.slice_rate, MIN);
    run(1000, fast);
    assert_int_equal(run(100, fast), 100 * MACHINE_SLICES);
    run(1000, slow);
    run(3000, (struct load){.classes = REPAIR});
    assert_int_equal(throttle.slice_rate, GR_THROTTLE_RATE_MAX);
    assert_int_equal(gr_throttle_p99(&throttle).ns, 0);
}

// throttle-1.
static void test_target_is_the_configured_one(void **state)
{
    (void)state;
    begin(GR_CANARY_NONE);
    run(60000, (struct load){.latency_ms = 1});
    assert_int_equal(gr_throttle_target(&throttle).ns, 50 * MS);
    assert_int_equal(run(5000, (struct load){40, .classes = REPAIR}), 5000 * MACHINE_SLICES);
    // Here the target is reached at five slices per millisecond.
    const struct load coupled = {1, .classes = REPAIR, .ms_per_10 = 100};
    run(2000, coupled);
    assert_in_range(run(10000, coupled), 25000, 55000);
}

// The p99, not the mean and not the worst: one slow request in a hundred is borne, two are not.
static void test_percentile(void **state)
{
    (void)state;
    for (int slow = 0; slow <= 2; slow++) {
        begin(GR_CANARY_NONE);
        for (int i = 0; i <= 1000; i++) {
            now.ns += MS / 2;
            gr_throttle_sample(&throttle, now, gr_span_ms(i % 100 >= 100 - slow ? 1000 : 1));
        }
        assert_int_equal(throttle.slice_rate == MIN, slow == 2);
        assert_int_equal(gr_throttle_p99(&throttle).ns >= 1000 * (int64_t)MS, slow == 2);
    }
}

// throttle-1: a few slow requests are enough, and they count only for their own look.
static void test_sparse(void **state)
{
    (void)state;
    begin(GR_CANARY_NONE);
    for (int s = 0; s < 6; s++) {
        gr_throttle_sample(&throttle, now, gr_span_ms(s == 3 ? 1000 : 5));
        run(1000, (struct load){.classes = REPAIR});
        assert_int_equal(throttle.slice_rate < 1000 * MACHINE_SLICES, s == 3);
    }
}

// throttle-2.
static void test_burst_and_debt(void **state)
{
    (void)state;
    begin(GR_CANARY_NONE);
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
    run(5000, wide_area);
    bool is_fast = run(1000, wide_area) == 1000 * MACHINE_SLICES;
    run(1000, (struct load){260, .classes = REPAIR});
    assert_true(throttle.slice_rate <= 1000 * MACHINE_SLICES / 8);
    run(600, (struct load){.latency_ms = 5});
    assert_int_equal(gr_throttle_target(&throttle).ns, 50 * MS);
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
static bool rebalancing_starts_slowly(void)
{
    const struct load both = {5, .classes = REPAIR | REBALANCE};
    run(5000, both);
    gr_throttle_on_ring(&throttle);
    bool good = true;
    for (uint64_t rate = 1024; rate <= 8192; rate *= 2) {
        run(1000, both);
        good &= done[GR_WORK_REBALANCE] >= rate && done[GR_WORK_REBALANCE] <= rate * 3 / 2;
        assert_int_equal(done[GR_WORK_REPAIR], 1000 * MACHINE_SLICES);
        run(2000, both);
    }
    run(1000, both);
    assert_int_equal(run(1000, both), 2000 * MACHINE_SLICES);
    return good;
}

// throttle-9.
static bool rebalancing_resumes_slowly(void)
{
    const struct load fast = {5, .classes = REPAIR | REBALANCE};
    run(5000, fast);
    assert_int_equal(run(1000, fast), 2000 * MACHINE_SLICES);
    run(2000, (struct load){80, .classes = REPAIR | REBALANCE});
    run(2000, fast);
    run(1000, fast);
    assert_int_equal(done[GR_WORK_REPAIR], 1000 * MACHINE_SLICES);
    bool good = done[GR_WORK_REBALANCE] >= 1024 && done[GR_WORK_REBALANCE] <= 2048;
    run(12000, fast);
    return good && run(1000, fast) == 2000 * MACHINE_SLICES;
}

// throttle-9.
static void test_slow_start_needs_clients(void **state)
{
    (void)state;
    begin(GR_CANARY_NONE);
    run(3000, (struct load){.classes = REPAIR});
    gr_throttle_on_ring(&throttle);
    assert_int_equal(run(100, (struct load){.classes = REBALANCE}), 100 * MACHINE_SLICES);
    // A joining node gets its first requests after the ring has changed.
    assert_in_range(run(100, (struct load){5, .classes = REBALANCE}), 100, 130);
}

// throttle-9. Pieces of any size keep to the limit, and a job that waits is admitted when it wakes.
static void test_slow_start_with_random_pieces(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct gr_random random;
        gr_random_init(&random, seed);
        begin(GR_CANARY_NONE);
        run(2000, (struct load){.latency_ms = 1});
        gr_throttle_on_ring(&throttle);
        for (int64_t end_ns = now.ns + gr_span_ms(1000).ns; now.ns < end_ns;) {
            assert_true(gr_throttle_admits(&throttle, now, GR_WORK_REBALANCE));
            gr_throttle_pay(&throttle, now, GR_WORK_REBALANCE,
                1 + gr_random_below(&random, 2 * seed * GR_SLICE_BYTES), 0);
            now = gr_throttle_next(&throttle, now, GR_WORK_REBALANCE);
        }
        assert_in_range(throttle.cost[GR_WORK_REBALANCE] / GR_SLICE_BYTES, 1024, 1300);
    }
}

// throttle-10, throttle-11. Under any events a scan reads a page per longest pause, and keeps each pause.
static void test_pauses_with_random_events(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct gr_random random;
        gr_random_init(&random, seed);
        begin(GR_CANARY_NONE);
        struct gr_scan_pause *pause = &throttle.pause[GR_WORK_RECLAIM];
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
                gr_instant_reached(now, gr_throttle_scans_at(&throttle, GR_WORK_RECLAIM)), is_due);
            assert_true(gr_instant_reached(now, gr_throttle_scans_at(&throttle, GR_WORK_SCRUB)));
            if (!is_due)
                continue;
            pause->began = now;
            rest_ms = gr_random_chance(&random, 50) ? (int64_t)gr_random_below(&random, 1500) : 0;
            gr_throttle_rest(&throttle, now, GR_WORK_RECLAIM, gr_span_ms(rest_ms));
        }
    }
}

static void test_rules_and_their_mutations(void **state)
{
    (void)state;
    static const struct {
        bool (*holds)(void);
        enum gr_canary canary;
    } rules[] = {{survives_slow_quorums, GR_CANARY_NO_BASELINE},
        {shares_by_risk, GR_CANARY_EQUAL_WEIGHTS}, {shares_by_risk, GR_CANARY_STRICT_PRIORITY},
        {keeps_pace, GR_CANARY_NO_CREDIT}, {keeps_to_bandwidth, GR_CANARY_BANDWIDTH_FREE},
        {rebalancing_starts_slowly, GR_CANARY_NO_SLOW_START},
        {rebalancing_resumes_slowly, GR_CANARY_NO_SLOW_START}};
    for (size_t i = 0; i < GR_COUNT(rules); i++) {
        begin(GR_CANARY_NONE);
        if (!rules[i].holds())
            fail_msg("the rule of %s does not hold", gr_canary_name(rules[i].canary));
        begin(rules[i].canary);
        if (rules[i].holds())
            fail_msg("%s is not noticed", gr_canary_name(rules[i].canary));
        print_message("# notices %s\n", gr_canary_name(rules[i].canary));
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
    begin(GR_CANARY_NONE);
    gr_throttle_init(&throttle, &config, GR_CANARY_NONE);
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
        cmocka_unit_test(test_reacts_within_a_second),
        cmocka_unit_test(test_target_is_the_configured_one),
        cmocka_unit_test(test_sparse),
        cmocka_unit_test(test_percentile),
        cmocka_unit_test(test_burst_and_debt),
        cmocka_unit_test(test_rules_and_their_mutations),
        cmocka_unit_test(test_slow_start_needs_clients),
        cmocka_unit_test(test_slow_start_with_random_pieces),
        cmocka_unit_test(test_pauses_with_random_events),
        cmocka_unit_test(test_random),
        cmocka_unit_test(test_slices),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
