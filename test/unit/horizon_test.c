// Tests the horizon against a minimal reference model: a number and a set of dots. All dots of actors up
// to that number count as seen (clock-4).
//
// Four actors, numbered 1 to 4, with counters 1 to 6 give a set of 24 bits. The results of the C code for
// contexts and clocks must match these bits after all bits that the horizon covers have been set.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/random.h"
#include "core/data/record.h"
#include "core/node.h"
#include "test/hooks.h"

enum { ACTORS = 4, COUNTERS = 6, ROUNDS = 4000 };

struct seen {
    uint64_t horizon;
    uint8_t of[ACTORS];
};

static struct gr_random rng;
static struct gr_arena arena;

static struct gr_dot dot_of(int a, uint64_t counter)
{
    return (struct gr_dot){{(uint64_t)a % 2 + 5, ((uint64_t)a + 1) << 32 | 77}, counter};
}

static bool has(const struct seen *seen, int a, uint64_t counter)
{
    return (uint64_t)a + 1 <= seen->horizon || (seen->of[a] >> (counter - 1) & 1);
}

static struct seen random_seen(void)
{
    struct seen seen = {.horizon = gr_random_below(&rng, ACTORS + 1)};
    if (gr_random_chance(&rng, 300))
        seen.horizon = 0;
    for (int a = 0; a < ACTORS; a++)
        for (int n = 0; n < COUNTERS; n++)
            seen.of[a] |= (uint8_t)(gr_random_chance(&rng, 250) << n);
    return seen;
}

static struct seen either(struct seen a, const struct seen *b)
{
    a.horizon = GR_MAX(a.horizon, b->horizon);
    for (int i = 0; i < ACTORS; i++)
        a.of[i] |= b->of[i];
    return a;
}

static bool is_within(const struct seen *a, const struct seen *b)
{
    bool within = a->horizon <= b->horizon;
    for (int i = 0; i < ACTORS; i++)
        for (uint64_t n = 1; n <= COUNTERS; n++)
            within = within && (!has(a, i, n) || has(b, i, n));
    return within;
}

static struct gr_context context_of(const struct seen *seen)
{
    struct gr_dot horizon = {GR_HORIZON, seen->horizon}, cloud[ACTORS * COUNTERS];
    uint32_t count = 0;
    for (int a = 0; a < ACTORS; a++)
        for (uint64_t n = 1; n <= COUNTERS; n++)
            if (seen->of[a] >> (n - 1) & 1)
                cloud[count++] = dot_of(a, n);
    return gr_context_make(&arena, &horizon, seen->horizon > 0, cloud, count);
}

static struct gr_clock clock_of(const struct seen *seen)
{
    struct gr_clock clock = {0};
    bool first = gr_random_chance(&rng, 500); // what comes first makes no difference
    for (int turn = 0; turn < 2; turn++) {
        if (first == (turn == 0) && seen->horizon > 0)
            gr_clock_add_interval(&clock, GR_HORIZON, (struct gr_interval){1, seen->horizon});
        for (int a = 0; a < ACTORS && turn == first; a++)
            for (uint64_t n = 1; n <= COUNTERS; n++) {
                struct gr_dot dot = dot_of(a, n);
                if (seen->of[a] >> (n - 1) & 1)
                    (void)gr_clock_add(&clock, &dot);
            }
    }
    return clock;
}

static void check_context(const struct gr_context *context, const struct seen *seen)
{
    for (int a = 0; a < ACTORS; a++)
        for (uint64_t n = 1; n <= COUNTERS; n++) {
            struct gr_dot dot = dot_of(a, n);
            assert_int_equal(gr_context_covers(context, &dot), has(seen, a, n));
        }
    for (uint32_t i = 0; i < context->vv_count; i++)
        assert_true(gr_actor_compare(context->vv[i].actor, GR_HORIZON) == 0 ||
                    gr_actor_number(context->vv[i].actor) > seen->horizon);
    for (uint32_t i = 0; i < context->cloud_count; i++)
        assert_true(gr_actor_number(context->cloud[i].actor) > seen->horizon);
}

static void test_contexts(void **state)
{
    (void)state;
    uint32_t included = 0;
    for (int round = 0; round < ROUNDS; round++) {
        struct seen x = random_seen(), y = random_seen();
        if (round % 2 == 0)
            y = either(y, &x);
        struct seen both = either(x, &y);
        struct gr_context a = context_of(&x), b = context_of(&y), want = context_of(&both);
        struct gr_context joined = gr_context_join(&arena, &a, &b);
        check_context(&a, &x);
        check_context(&joined, &both);
        assert_true(gr_context_equal(&joined, &want)); // clock-1
        assert_int_equal(gr_context_includes(&b, &a), is_within(&x, &y));
        included += is_within(&x, &y);
        gr_arena_deinit(&arena);
    }
    assert_true(included > ROUNDS / 2 && included < ROUNDS);
}

static void test_clocks(void **state)
{
    (void)state;
    for (int round = 0; round < ROUNDS; round++) {
        struct seen x = random_seen(), y = random_seen();
        if (round % 2 == 0)
            y = either(y, &x);
        struct seen both = either(x, &y);
        struct gr_clock a = clock_of(&x), b = clock_of(&y), want = clock_of(&both);
        assert_true(gr_clock_horizon(&a) == x.horizon);
        assert_int_equal(gr_clock_includes(&b, &a), is_within(&x, &y));
        assert_int_equal(gr_clock_lacks(&b, &a) == 0, is_within(&x, &y));
        gr_clock_join(&a, &b);
        assert_true(gr_clock_equal(&a, &want));
        assert_true(gr_clock_hash(&a) == gr_clock_hash(&want));
        for (int i = 0; i < ACTORS; i++)
            for (uint64_t n = 1; n <= COUNTERS; n++) {
                struct gr_dot dot = dot_of(i, n);
                assert_int_equal(gr_clock_has(&a, &dot), has(&both, i, n));
            }
        struct gr_context fill = gr_clock_fill(&arena, &a);
        assert_true(fill.vv_count == 0 || gr_clock_base(&a, fill.vv[0].actor) > 0);
        gr_clock_deinit(&a);
        gr_clock_deinit(&b);
        gr_clock_deinit(&want);
        gr_arena_deinit(&arena);
    }
}

// What is stored less what the clock covers is answered with the same context again.
static void test_records(void **state)
{
    (void)state;
    uint32_t nothing = 0;
    for (int round = 0; round < ROUNDS; round++) {
        struct seen x = random_seen(), y = random_seen();
        struct gr_clock clock = clock_of(&y);
        struct gr_record shown = {.context = context_of(&x)};
        struct gr_record stored = gr_record_strip(&arena, &shown, &clock);
        struct gr_record filled = gr_record_fill(&arena, &stored, &clock);
        struct gr_record direct = gr_record_fill(&arena, &shown, &clock);
        assert_true(gr_record_equal(&filled, &direct));
        nothing += gr_record_empty(&stored);
        gr_clock_deinit(&clock);
        gr_arena_deinit(&arena);
    }
    assert_true(nothing > 0 && nothing < ROUNDS);
}

static int nothing_is_left(void **state)
{
    (void)state;
    return gr_test_blocks() == 0 ? 0 : -1;
}

static int seed(void **state)
{
    (void)state;
    gr_random_init(&rng, 2012);
    return 0;
}

// horizon-7. A store is put back to a copy of less than a year, and its clock shows any time before
// now: what it signs is above everything that was called meanwhile, unless it believes that it
// knows.
static void test_actors(void **state)
{
    (void)state;
    int below = 0;
    for (int round = 0; round < ROUNDS; round++) {
        const uint64_t year = 31536000, now = 1800000000 + gr_random_below(&rng, 10 * year);
        uint64_t copied = now - gr_random_below(&rng, year), called = copied;
        while (gr_random_chance(&rng, 900))
            called = GR_MAX(called + 1, copied + gr_random_below(&rng, now - copied + 1));
        uint64_t clock = gr_random_below(&rng, now + 1);
        assert_true(gr_actor_next(copied, clock, false) > called);
        below += gr_actor_next(copied, clock, true) <= called;
        assert_true(gr_actor_next(called, clock, true) > called);
        assert_true(gr_actor_next(called, now, true) <= GR_MAX(now, called + 1));
    }
    assert_true(below > ROUNDS / 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_actors, seed),
        cmocka_unit_test_setup(test_contexts, seed),
        cmocka_unit_test_setup(test_clocks, seed),
        cmocka_unit_test_setup(test_records, seed),
    };
    return cmocka_run_group_tests_name("horizon", tests, NULL, nothing_is_left);
}
