// Tests core/data/counter.h against a reference model, with replicas that increment, set, delete and merge.
//
// The reference state of a replica is the set of commands that it knows. A set or delete cancels the
// commands that it had seen. The expected value is the last number that was set, plus the increments that
// no set or delete had seen.
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "core/data/counter.h"
#include "test/hooks.h"

enum { REPLICAS = 3, COMMANDS = 60, SEEDS = 3000 };

struct command {
    bool resets, sets;
    int64_t number; // that was set, or added
    gr_hybrid time;
    uint64_t seen; // the commands that it had seen
};

struct replica {
    struct gr_record record; // filled
    struct gr_dot last;      // that it drew
    uint64_t known;
};

struct world {
    struct gr_arena arena;
    struct gr_random random;
    struct replica replica[REPLICAS];
    struct command command[COMMANDS];
    int commands;
    gr_hybrid time;
};

static void merge(struct world *world, struct replica *replica, const struct gr_record *record)
{
    replica->record = gr_record_merge(&world->arena, &replica->record, record);
}

static void add(struct world *world, struct replica *replica, int64_t amount)
{
    struct gr_sibling *share = gr_arena_new(&world->arena, struct gr_sibling);
    struct gr_share sum = {0};
    replica->last.counter++;
    *share = (struct gr_sibling){.dot = replica->last, .share = true};
    for (uint32_t i = 0; i < replica->record.count; i++) {
        const struct gr_sibling *sibling = &replica->record.sibling[i];
        if (!sibling->share || gr_actor_compare(sibling->dot.actor, replica->last.actor) != 0)
            continue;
        *share = *sibling;
        sum = gr_share_read(sibling);
    }
    sum.sum += amount * GR_NUMBER_ONE;
    share->origin.time = world->time;
    share->value = gr_share_write(&world->arena, &sum);
    struct gr_dot dots[] = {share->dot, replica->last};
    merge(world, replica,
        &(struct gr_record){.sibling = share,
            .count = 1,
            .context = gr_context_make(&world->arena, NULL, 0, dots, 2)});
}

static void reset(struct world *world, struct replica *replica, const char *text)
{
    struct gr_sibling *sibling = gr_arena_new(&world->arena, struct gr_sibling);
    replica->last.counter++;
    *sibling = (struct gr_sibling){.dot = replica->last,
        .origin = {.time = world->time},
        .value = gr_arena_copy(&world->arena, gr_bytes_text(text != NULL ? text : ""))};
    struct gr_context own = gr_context_make(&world->arena, NULL, 0, &replica->last, 1);
    struct gr_record written = {.sibling = sibling,
        .count = text != NULL,
        .context = gr_context_join(&world->arena, &replica->record.context, &own)};
    struct gr_record shares = gr_counter_shares(&world->arena, &replica->record);
    shares = gr_counter_reset(&world->arena, &shares, world->time);
    written = gr_counter_with(&world->arena, &written, &shares);
    merge(world, replica, &written);
}

// What is true for who knows of these commands; "none" if there is no such key.
static void truth(const struct world *world, uint64_t known, char ret[GR_NUMBER_TEXT_BYTES + 1])
{
    uint64_t gone = 0;
    for (int i = 0; i < world->commands; i++)
        if ((known >> i & 1) && world->command[i].resets)
            gone |= world->command[i].seen;
    const struct command *set = NULL;
    gr_number number = 0;
    bool counts = false;
    for (int i = 0; i < world->commands; i++) {
        const struct command *command = &world->command[i];
        if (!(known >> i & 1) || (gone >> i & 1))
            continue;
        if (command->sets && (set == NULL || command->time > set->time))
            set = command;
        if (!command->resets) {
            number += command->number * GR_NUMBER_ONE;
            counts = true;
        }
    }
    number += set != NULL ? set->number * GR_NUMBER_ONE : 0;
    snprintf(ret, GR_NUMBER_TEXT_BYTES + 1, "none");
    if (counts || set != NULL)
        ret[gr_number_print(number, ret)] = 0;
}

static void check(struct world *world, const struct replica *replica, uint64_t seed)
{
    char want[GR_NUMBER_TEXT_BYTES + 1], is[GR_NUMBER_TEXT_BYTES + 1] = "none";
    bool counts;
    struct gr_record view = gr_counter_view(&world->arena, &replica->record, &counts);
    const struct gr_sibling *shown = gr_record_winner(&view);
    if (shown != NULL)
        snprintf(is, sizeof is, "%.*s", (int)shown->value.size, (const char *)shown->value.data);
    truth(world, replica->known, want);
    if (strcmp(is, want) != 0)
        fail_msg("seed %llu, after %d commands: %s is shown, and %s is true",
            (unsigned long long)seed, world->commands, is, want);
}

static void command(struct world *world, struct replica *replica)
{
    uint64_t kind = gr_random_below(&world->random, 10);
    int64_t number = (int64_t)gr_random_below(&world->random, 20) - 5;
    char text[32];
    snprintf(text, sizeof text, "%lld", (long long)number);
    world->time++;
    world->command[world->commands] = (struct command){.resets = kind >= 7,
        .sets = kind == 7 || kind == 8,
        .number = number,
        .time = world->time,
        .seen = replica->known};
    if (kind < 7)
        add(world, replica, number);
    else
        reset(world, replica, kind == 9 ? NULL : text);
    replica->known |= 1ull << world->commands++;
}

static void play(uint64_t seed)
{
    struct world world = {.time = 1};
    gr_random_init(&world.random, seed);
    for (int i = 0; i < REPLICAS; i++)
        world.replica[i].last.actor = (struct gr_actor){(uint64_t)i + 1, (uint64_t)1 << 32};
    while (world.commands < COMMANDS) {
        struct replica *one = &world.replica[gr_random_below(&world.random, REPLICAS)];
        struct replica *other = &world.replica[gr_random_below(&world.random, REPLICAS)];
        if (gr_random_chance(&world.random, 600)) {
            command(&world, one);
        } else {
            merge(&world, one, &other->record);
            one->known |= other->known;
        }
        check(&world, one, seed);
    }
    for (int i = 1; i < REPLICAS; i++) { // in one order and in the other
        merge(&world, &world.replica[0], &world.replica[i].record);
        world.replica[0].known |= world.replica[i].known;
    }
    for (int i = REPLICAS - 2; i >= 0; i--) {
        merge(&world, &world.replica[REPLICAS - 1], &world.replica[i].record);
        world.replica[REPLICAS - 1].known |= world.replica[i].known;
    }
    check(&world, &world.replica[0], seed);
    assert_true(gr_record_equal(&world.replica[0].record, &world.replica[REPLICAS - 1].record));
    gr_arena_deinit(&world.arena);
}

static void test_against_truth(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < SEEDS; seed++)
        play(seed);
    assert_int_equal(gr_test_blocks(), 0);
}

// counter-5: a SET decides, also while shares that it has cleared are counted on.
static void test_end(void **state)
{
    (void)state;
    struct gr_arena arena = {0};
    struct gr_share sum = {.sum = 5 * GR_NUMBER_ONE, .seen = 3 * GR_NUMBER_ONE, .seen_at = 5};
    struct gr_sibling sibling[] = {
        {.dot = {{1, 1}, 1},
            .share = true,
            .origin.time = 20,
            .touch = 10,
            .value = gr_share_write(&arena, &sum)},
        {.dot = {{1, 1}, 2}, .origin.time = 10, .expires.ms = 1000, .value = gr_bytes_text("40")},
    };
    struct gr_record record = {.sibling = sibling, .count = 2};
    for (int touched = 0; touched < 2; touched++) {
        bool counts;
        struct gr_record view = gr_counter_view(&arena, &record, &counts);
        assert_true(counts && view.count == 1);
        assert_memory_equal(view.sibling[0].value.data, "42", 2);
        assert_int_equal(view.sibling[0].expires.ms, touched ? 2000 : 1000);
        assert_int_equal(gr_record_due(&record, (struct gr_wall){1500}), !touched);
        sibling[0].touch = 30; // EXPIRE
        sibling[0].expires.ms = sibling[1].expires.ms = 2000;
    }
    gr_arena_deinit(&arena);
}

// counter-7. Incarnation 2 has emptied a share of incarnation 1, and a late reset has made it a debt.
// Incarnation 3 takes over that debt only once the horizon lets it take the amount too.
static void test_debt_moves_with_its_amount(void **state)
{
    (void)state;
    enum { MEMBER = 9 };
    struct gr_arena arena = {0};
    struct gr_sibling sibling[] = {
        {.dot = {{1, 1ULL << 32}, 1},
            .share = true,
            .origin = {20, {MEMBER, 2}},
            .touch = 15,
            .value = gr_share_write(
                &arena, &(struct gr_share){.seen = 5 * GR_NUMBER_ONE, .seen_at = 10})},
        {.dot = {{1, 2ULL << 32}, 1},
            .share = true,
            .origin = {20, {MEMBER, 2}},
            .value = gr_share_write(&arena, &(struct gr_share){.sum = 7 * GR_NUMBER_ONE})},
    };
    struct gr_record record = {.sibling = sibling, .count = 2};
    for (uint64_t horizon = 1; horizon <= 2; horizon++) {
        struct gr_pen pen = {.actor = {1, 3ULL << 32}, .member = MEMBER, .over = horizon};
        bool takes;
        struct gr_record written = gr_counter_add(
            &arena, &record, &pen, &(struct gr_dot){pen.actor, 1}, 30, GR_NUMBER_ONE, &takes);
        const struct gr_sibling *own = gr_counter_own(&written, &pen);
        assert_non_null(own);
        assert_int_equal(gr_share_read(own).sum / GR_NUMBER_ONE, horizon == 1 ? 1 : 1 + 7 - 5);
    }
    gr_arena_deinit(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_against_truth),
        cmocka_unit_test(test_end), cmocka_unit_test(test_debt_moves_with_its_amount)};
    return cmocka_run_group_tests_name("counter", tests, NULL, NULL);
}
