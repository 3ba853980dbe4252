// Property tests of scores, sections and page tables. Random sorted sets are stored on a disk, and what
// is read from their index in small steps is compared with a sorted array.
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "core/data/change.h"
#include "core/data/pages.h"
#include "core/data/row_layout.h"
#include "redis/data/redis_score.h"
#include "sim/world.h"

enum { SEEDS = 150, MEMBERS_MAX = 60, SCORES = 12 };

static struct gr_random dice;
static struct gr_arena arena;
static struct gr_key key;
static struct sim_disk disk;
static struct gr_record stored;

static uint32_t below(uint32_t bound)
{
    return (uint32_t)gr_random_below(&dice, bound);
}

// score-1.
static void ranks_have_the_order_of_scores(void **state)
{
    (void)state;
    static const double rising[] = {
        -INFINITY, -1.7e308, -2, -1, -5e-324, 0, 5e-324, 0.1, 1, 9007199254740992, INFINITY};
    for (size_t i = 0; i < GR_COUNT(rising); i++) {
        assert_true(gr_rank_score(gr_score_rank(rising[i])) == rising[i]);
        assert_true(i == 0 || gr_score_rank(rising[i - 1]) < gr_score_rank(rising[i]));
    }
    assert_true(gr_score_rank(-0.0) == GR_RANK_ZERO);
}

// score-2.
static void sums_are_those_of_the_processor(void **state)
{
    (void)state;
    gr_random_init(&dice, 1);
    for (int i = 0; i < 20000; i++) {
        gr_number number = (gr_number)(int64_t)gr_random_next(&dice) >> below(64);
        number *= (gr_number)(gr_random_next(&dice) >> (10 + below(54)));
        char text[GR_NUMBER_TEXT_BYTES + 1];
        text[gr_number_print(number, text)] = 0;
        double amount = strtod(text, NULL);
        uint64_t near = gr_score_rank(below(2) == 0 ? amount : -amount);
        uint64_t ranks[] = {GR_RANK_ZERO, GR_RANK_ZERO + below(9),
            gr_score_rank(INFINITY) - below(2), near + below(5) - 2,
            near + (uint64_t)((int64_t)gr_random_next(&dice) >> (4 + below(60)))};
        for (size_t k = 0; k < GR_COUNT(ranks); k++)
            if (ranks[k] != GR_RANK_ZERO - 1) // which would be negative zero
                assert_true(gr_rank_add(ranks[k], number) ==
                            gr_score_rank(gr_rank_score(ranks[k]) + amount));
    }
}

static struct gr_bytes some_name(void)
{
    char name[8];
    int size = snprintf(name, sizeof name, "%u", below(200));
    return gr_arena_copy(&arena, gr_bytes(name, (size_t)size));
}

static void store(const struct gr_record *after)
{
    struct gr_store_write write = {
        .number = disk.applied + 1, .key = key, .before = &stored, .record = after};
    sim_disk_write(&disk, &write, (struct gr_actor){1, 1});
    stored = *after;
}

// Replaces the stored set, so that index rows are added, moved and removed.
static void store_some_set(uint32_t scores)
{
    struct gr_bytes *name = gr_arena_array(&arena, struct gr_bytes, MEMBERS_MAX);
    struct gr_bytes *value = gr_arena_array(&arena, struct gr_bytes, MEMBERS_MAX);
    struct gr_scope names = {.type = GR_TYPE_ZSET, .name = name, .count = 1 + below(MEMBERS_MAX)};
    for (uint32_t i = 0; i < names.count; i++) {
        name[i] = some_name();
        value[i] = gr_rank_join(&arena, gr_score_rank(below(scores)), gr_bytes(NULL, 0));
    }
    names.count = gr_names_sort(name, names.count);
    struct gr_sibling like = {.dot = {{1, 1}, disk.applied + 1}, .origin.time = disk.applied + 1};
    struct gr_record set = gr_change_insert(&arena, &names, value, &like);
    set = below(2) == 0 ? gr_pages_make(&arena, &key, &set, 0)
                        : gr_row_layout_set(&arena, &set, GR_ROWS_BY_HASH);
    store(&set);
}

static void begin(uint64_t seed, uint32_t scores)
{
    gr_random_init(&dice, seed);
    key = gr_key_make(gr_bytes_text("b"), gr_bytes_text("k"));
    stored = GR_RECORD_NOTHING;
    sim_disk_init(&disk);
    store_some_set(scores);
    store_some_set(scores);
}

static void end(void)
{
    sim_disk_deinit(&disk);
    gr_arena_deinit(&arena);
}

static struct gr_section some_section(enum gr_order order)
{
    struct gr_section section = gr_section_all(order);
    section.limit = 1 + below(8);
    if (order == GR_ORDER_PLACE) {
        section.from.rank = gr_random_below(&dice, GR_PLACES);
        section.to.rank += below(2) == 0 ? section.from.rank : 0;
        return section;
    }
    section.reverse = below(2) == 0;
    section.inverts = below(4) == 0;
    section.start = below(2) == 0 ? 0 : below(MEMBERS_MAX / 2);
    section.stop = below(3) == 0 ? INT64_MAX : below(MEMBERS_MAX);
    if (below(3) == 0) {
        section.start -= below(MEMBERS_MAX);
        section.stop = -1 - (int64_t)below(10);
    } else if (order == GR_ORDER_NAME) {
        section.from.name = some_name();
        section.to = (struct gr_position){below(2), some_name()};
    } else {
        section.from = (struct gr_position){gr_score_rank(below(SCORES / 2)), some_name()};
        section.to.rank = gr_score_rank(below(SCORES + 2));
    }
    return section;
}

static struct gr_position position_of(const struct gr_section *section, const struct gr_item *item)
{
    uint64_t place = gr_place_of(item->name);
    if (section->order == GR_ORDER_PLACE)
        return (struct gr_position){
            place + (place < section->from.rank ? GR_PLACES : 0), item->name};
    return (struct gr_position){section->order == GR_ORDER_SCORE ? item->rank : 0, item->name};
}

static int by_position(const void *a, const void *b)
{
    return gr_position_compare(a, b);
}

// What section.h says, without steps or an index.
static uint32_t expected(const struct gr_section *section, struct gr_bytes ret[MEMBERS_MAX])
{
    struct gr_item *item;
    int64_t total = gr_value_items(&arena, &stored, GR_TYPE_ZSET, &item), in_range = 0;
    struct gr_position at[MEMBERS_MAX];
    for (int64_t i = 0; i < total; i++) {
        at[in_range] = position_of(section, &item[i]);
        in_range += gr_position_compare(&at[in_range], &section->from) >= 0 &&
                    gr_position_compare(&at[in_range], &section->to) < 0;
    }
    qsort(at, (size_t)in_range, sizeof *at, by_position);
    int64_t start = section->start + (section->start < 0 ? total : 0);
    int64_t stop = section->stop + (section->stop < 0 ? total : 0);
    uint32_t count = 0;
    for (int64_t i = 0; i < in_range; i++)
        if ((i >= start && i <= stop) != section->inverts)
            ret[count++] = at[section->reverse ? in_range - 1 - i : i].name;
    return count;
}

// section-1, section-2, section-3. Each step also names some elements, as a transaction does.
static void check_steps(const struct gr_section *first)
{
    struct gr_bytes wanted[MEMBERS_MAX], name[3] = {some_name(), some_name(), some_name()};
    uint32_t count = expected(first, wanted), found = 0, steps = 0;
    struct gr_scope scope = {
        .type = GR_TYPE_ZSET, .name = name, .count = gr_names_sort(name, below(4))};
    for (scope.section = first; scope.section != NULL; steps++) {
        assert_true(steps <= MEMBERS_MAX);
        struct gr_record part;
        assert_int_equal(sim_disk_read_part(&disk, &key, &scope, &arena, &part), GR_OK);
        struct gr_item *item;
        uint32_t read = gr_value_items(&arena, &part, GR_TYPE_ZSET, &item);
        assert_true(read <= scope.section->limit + 4 * scope.count + 1);
        struct gr_selection step = gr_section_select(
            &arena, scope.section, item, read, part.folder->rest.window, stored.folder->count);
        for (uint32_t i = 0; i < step.count; i++, found++)
            assert_true(found < count && gr_bytes_equal(step.item[i].name, wanted[found]));
        scope.section = step.more;
    }
    assert_int_equal(found, count);
}

static void steps_select_what_a_sort_would(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        enum gr_order order = seed % GR_ORDER_ROWS;
        begin(seed, order == GR_ORDER_NAME ? 1 : SCORES);
        for (int i = 0; i < 30; i++) {
            struct gr_section section = some_section(order);
            check_steps(&section);
        }
        end();
    }
}

// pages-1, disk_section-1.
static void a_lost_row_is_found_with_its_page(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        begin(seed, SCORES);
        struct gr_record paged = gr_pages_make(&arena, &key, &stored, 0), read;
        store(&paged);
        const struct gr_element *lost = &paged.folder->element[below(paged.folder->count)];
        struct gr_store_batch *batch = gr_store_batch_new();
        gr_store_batch_delete(
            batch, seed % 2 == 0
                       ? gr_disk_index_key(&arena, &key, paged.folder->generation, lost)
                       : gr_disk_element_key(&arena, &key, paged.folder, lost->type, lost->name));
        uint64_t number;
        assert_int_equal(gr_store_apply(disk.store, batch, &number), GR_OK);
        gr_store_batch_free(batch);
        for (uint32_t page = 0; page < GR_PAGES && paged.folder->count > 2; page++) {
            struct gr_scope scope = gr_page_scope(&arena, page);
            scope.flags = GR_SCOPE_INDEX;
            assert_int_equal(sim_disk_read_part(&disk, &key, &scope, &arena, &read),
                page == gr_page_of(lost->name) ? GR_ERR_CORRUPT : GR_OK);
        }
        end();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ranks_have_the_order_of_scores),
        cmocka_unit_test(sums_are_those_of_the_processor),
        cmocka_unit_test(steps_select_what_a_sort_would),
        cmocka_unit_test(a_lost_row_is_found_with_its_page),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
