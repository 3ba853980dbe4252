// core/placement/stage.h: what is staged, change by change, and through its bytes.
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "test/hooks.h"
#include "wire/peer/layout.h"

enum { FOUNDERS = 4 };

static struct gr_arena arena;
static struct gr_card card[FOUNDERS + 3];
static struct gr_layout layout;

static int set_up(void **state)
{
    (void)state;
    for (int i = 0; i < FOUNDERS + 3; i++) {
        card[i] = (struct gr_card){.weight = 1, .peer = "a:1", .resp = "a:2"};
        snprintf(card[i].name, sizeof card[i].name, "n%d", i + 1);
        snprintf(card[i].host, sizeof card[i].host, "h%d", i + 1);
    }
    layout = gr_layout_first(&arena, 64, 3, card, FOUNDERS);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    gr_arena_deinit(&arena);
    arena = (struct gr_arena){0};
    return gr_test_blocks() == 0 ? 0 : -1;
}

// Through bytes, as it goes from one node to another.
static struct gr_staged told(const struct gr_staged *staged)
{
    struct gr_writer out;
    struct gr_staged ret = {0};
    gr_writer_init(&out, GR_FACT_BYTES_MAX);
    gr_staged_encode(&out, staged);
    assert_false(out.bad);
    assert_int_equal(gr_staged_decode(gr_writer_bytes(&out), &arena, &ret), GR_OK);
    assert_true(ret.parent == staged->parent && ret.n == staged->n);
    assert_string_equal(ret.what, staged->what);
    assert_int_equal(ret.member_count, staged->member_count);
    for (size_t cut = 0; cut < out.size; cut++) {
        struct gr_staged none;
        assert_int_equal(
            gr_staged_decode(gr_bytes(out.data, cut), &arena, &none), GR_ERR_MALFORMED);
    }
    gr_writer_deinit(&out);
    return ret;
}

static enum gr_stage_fault change(struct gr_staged *staged, enum gr_change_op op, int who)
{
    struct gr_staged next = {0};
    enum gr_stage_fault fault = gr_stage_change(
        &arena, staged, &(struct gr_change){.op = op, .card = &card[who - 1]}, &next);
    if (fault == GR_STAGE_OK)
        *staged = told(&next);
    return fault;
}

static enum gr_stage_fault set_n(struct gr_staged *staged, uint8_t n)
{
    struct gr_staged next = {0};
    enum gr_stage_fault fault = gr_stage_n(staged, n, 0, 0, &next);
    if (fault == GR_STAGE_OK)
        *staged = told(&next);
    return fault;
}

// stage-3: others may join in the same plan, before.
static void test_n(void **state)
{
    (void)state;
    struct gr_staged staged = gr_stage_begin(&arena, &layout);
    assert_int_equal(staged.n, 3);
    assert_int_equal(gr_stage_owners(&staged), FOUNDERS);
    assert_int_equal(set_n(&staged, 3), GR_STAGE_UNCHANGED); // stage-2
    assert_int_equal(set_n(&staged, 5), GR_STAGE_TOO_FEW);
    assert_string_equal(staged.what, "");
    assert_int_equal(change(&staged, GR_CHANGE_JOIN, 5), GR_STAGE_OK);
    assert_int_equal(set_n(&staged, 5), GR_STAGE_OK);
    assert_int_equal(set_n(&staged, 5), GR_STAGE_UNCHANGED);
    assert_int_equal(set_n(&staged, 6), GR_STAGE_TOO_FEW);
    assert_string_equal(staged.what, "join n5, N to 5");
    assert_int_equal(set_n(&staged, 1), GR_STAGE_OK);
    assert_string_equal(staged.what, "join n5, N to 5, N to 1");
}

// They survive the encoding, and the merge of two plans in either order.
static void test_quorums_and_removed_store(void **state)
{
    (void)state;
    struct gr_staged begun = gr_stage_begin(&arena, &layout), quorums, removal;
    struct gr_change remove = {
        .op = GR_CHANGE_REMOVE, .card = &card[1], .store = 77, .accepts_loss = true};
    assert_int_equal(gr_stage_n(&begun, 2, 1, 2, &quorums), GR_STAGE_OK);
    assert_string_equal(quorums.what, "N to 2 and R to 1 and W to 2");
    assert_int_equal(gr_stage_n(&quorums, 2, 1, 2, &removal), GR_STAGE_UNCHANGED);
    assert_int_equal(gr_stage_change(&arena, &begun, &remove, &removal), GR_STAGE_OK);
    struct gr_sheet sheet[] = {{1, told(&quorums)}, {1, told(&removal)}}, both;
    for (int first = 0; first < 2; first++) {
        assert_int_equal(gr_stage_meet(&arena, &layout, &sheet[first], true, &sheet[!first], &both),
            GR_STAGE_OK);
        struct gr_staged merged = told(&both.staged);
        assert_true(merged.n == 2 && merged.r == 1 && merged.w == 2);
        assert_non_null(strstr(merged.what, "remove n2" GR_STAGE_ACCEPTS_LOSS));
        for (uint16_t i = 0; i < merged.member_count; i++)
            assert_int_equal(
                merged.member[i].store, strcmp(merged.member[i].name, "n2") == 0 ? 77 : 0);
    }
}

// Who is staged to leave, or is to own nothing, does not count.
static void test_owners(void **state)
{
    (void)state;
    struct gr_staged staged = gr_stage_begin(&arena, &layout);
    assert_int_equal(change(&staged, GR_CHANGE_LEAVE, 2), GR_STAGE_OK);
    assert_int_equal(gr_stage_owners(&staged), FOUNDERS - 1);
    assert_int_equal(set_n(&staged, 4), GR_STAGE_TOO_FEW);
    assert_int_equal(change(&staged, GR_CHANGE_JOIN, 2), GR_STAGE_OK);
    assert_int_equal(set_n(&staged, 4), GR_STAGE_OK);
    assert_int_equal(change(&staged, GR_CHANGE_REMOVE, 3), GR_STAGE_OK);
    struct gr_layout next;
    struct gr_placement placement;
    assert_int_equal(gr_layout_plan(&arena, &layout, staged.member, staged.member_count, staged.n,
                         &next, &placement),
        GR_ERR_INVALID);
    assert_int_equal(set_n(&staged, 2), GR_STAGE_OK);
    assert_int_equal(gr_layout_plan(&arena, &layout, staged.member, staged.member_count, staged.n,
                         &next, &placement),
        GR_OK);
    assert_int_equal(next.n, 2);
    assert_int_equal(next.before_n, 3);
    assert_int_equal(placement.moves, placement.ideal); // fewer replicas: others only for who left
}

// One replica more of each partition, and nobody gives one away.
static void test_more_replicas(void **state)
{
    (void)state;
    struct gr_staged staged = gr_stage_begin(&arena, &layout);
    struct gr_layout next;
    struct gr_placement placement;
    assert_int_equal(set_n(&staged, 4), GR_STAGE_OK);
    assert_int_equal(gr_layout_plan(&arena, &layout, staged.member, staged.member_count, staged.n,
                         &next, &placement),
        GR_OK);
    assert_int_equal(placement.moves, layout.partitions);
    assert_int_equal(placement.ideal, layout.partitions);
}

static void test_words(void **state)
{
    (void)state;
    static const struct {
        const char *what;
        bool says;
    } table[] = {{"", false}, {"founded", false}, {"N to 5", true}, {"join n5, N to 5", true},
        {"N to 4, leave n1", true}, {"weight N to 5", false}, {"join N,, N to 5", true},
        {"join N", false}, {"weight nN to 5", false}, {"join N, leave to", false}, {"N to", false}};
    for (size_t i = 0; i < GR_COUNT(table); i++)
        assert_int_equal(gr_stage_says_n(table[i].what), table[i].says);
}

// Words have an end: what is staged then is committed first.
static void test_too_long(void **state)
{
    (void)state;
    struct gr_staged staged = gr_stage_begin(&arena, &layout);
    enum gr_stage_fault fault = GR_STAGE_OK;
    for (int i = 0; i < 100 && fault == GR_STAGE_OK; i++)
        fault = set_n(&staged, (uint8_t)(1 + i % 2));
    assert_int_equal(fault, GR_STAGE_TOO_LONG);
    assert_true(strlen(staged.what) < GR_LAYOUT_WHAT_BYTES);
}

// ---- two at once -----------------------------------------------------------------------------

static bool are_equal(const struct gr_staged *a, const struct gr_staged *b, bool words_too)
{
    bool equal = a->n == b->n && a->member_count == b->member_count &&
                 (!words_too || strcmp(a->what, b->what) == 0);
    for (uint16_t i = 0; equal && i < a->member_count; i++) {
        const struct gr_layout_member *x = &a->member[i], *y = &b->member[i];
        equal = x->id == y->id && x->weight == y->weight && x->out == y->out &&
                x->gone == y->gone && strcmp(x->name, y->name) == 0 &&
                strcmp(x->host, y->host) == 0 && strcmp(x->site, y->site) == 0 &&
                strcmp(x->rack, y->rack) == 0;
    }
    return equal;
}

// A fact as a node has it: what is staged, and whether it answers for it (shell/membership/staged.c).
struct desk {
    struct gr_sheet sheet;
    bool answers;
};

static struct desk empty_desk(void)
{
    return (struct desk){.sheet = {.version = 0}};
}

// What gr_fact_compare goes by: versions, and of two alike anything that is the same everywhere.
static bool wins(const struct gr_sheet *a, const struct gr_sheet *b)
{
    return a->version != b->version ? a->version > b->version
                                    : memcmp(a->staged.what, b->staged.what, 160) > 0;
}

// Somebody stages, or cancels all (what == NULL), and is told OK.
static void say(struct desk *desk, const struct gr_staged *what)
{
    desk->sheet.version++;
    desk->sheet.staged = what != NULL ? *what : (struct gr_staged){.n = 0};
    desk->answers = true;
}

static struct gr_staged begun(const struct desk *desk)
{
    return desk->sheet.staged.what[0] != '\0' ? desk->sheet.staged
                                              : gr_stage_begin(&arena, &layout);
}

static void do_change(struct desk *desk, enum gr_change_op op, int who)
{
    struct gr_staged staged = begun(desk);
    assert_int_equal(change(&staged, op, who), GR_STAGE_OK);
    say(desk, &staged);
}

// One hears what the other knows.
static void hear(struct desk *own, const struct desk *other)
{
    struct gr_sheet both, was = own->sheet;
    if (!wins(&other->sheet, &was))
        return;
    own->sheet = other->sheet;
    enum gr_stage_fault fault =
        gr_stage_meet(&arena, &layout, &was, own->answers, &own->sheet, &both);
    assert_true(fault == GR_STAGE_OK || fault == GR_STAGE_UNCHANGED);
    if (fault == GR_STAGE_OK) {
        assert_true(both.version > was.version && both.version > own->sheet.version);
        both.staged = told(&both.staged);
        own->sheet = both;
    }
    own->answers = fault == GR_STAGE_OK || (own->answers && own->sheet.staged.what[0] != '\0');
}

// Until nobody says anything new.
static void meet_all(struct desk *desk, int count)
{
    for (int round = 0; round < 10; round++)
        for (int i = 0; i < count * count; i++)
            hear(&desk[i / count], &desk[i % count]);
    for (int i = 1; i < count; i++)
        assert_true(desk[i].sheet.version == desk[0].sheet.version &&
                    are_equal(&desk[i].sheet.staged, &desk[0].sheet.staged, true));
}

static void expect(struct desk *desk, int count, const char *what)
{
    meet_all(desk, count);
    assert_string_equal(desk[0].sheet.staged.what, what);
}

static void test_two_at_once(void **state)
{
    (void)state;
    struct desk desk[2] = {empty_desk(), empty_desk()};
    do_change(&desk[0], GR_CHANGE_JOIN, 5);
    meet_all(desk, 2);
    do_change(&desk[0], GR_CHANGE_JOIN, 6);
    do_change(&desk[0], GR_CHANGE_LEAVE, 1);
    do_change(&desk[1], GR_CHANGE_JOIN, 7);
    do_change(&desk[1], GR_CHANGE_REMOVE, 2);
    struct gr_staged two = begun(&desk[1]);
    assert_int_equal(set_n(&two, 2), GR_STAGE_OK);
    say(&desk[1], &two);
    expect(desk, 2, "join n5, join n6, leave n1, join n7, remove n2, N to 2");
    assert_int_equal(desk[0].sheet.staged.n, 2);
    assert_int_equal(gr_stage_owners(&desk[0].sheet.staged), FOUNDERS + 3 - 2);
}

// A cancel takes away what was known where it was given, and no more.
static void test_cancel_at_once(void **state)
{
    (void)state;
    struct desk desk[3] = {empty_desk(), empty_desk(), empty_desk()};
    do_change(&desk[0], GR_CHANGE_JOIN, 5);
    meet_all(desk, 3);
    say(&desk[0], NULL);
    expect(desk, 3, "");
    do_change(&desk[2], GR_CHANGE_JOIN, 5);
    meet_all(desk, 3);
    say(&desk[0], NULL); // while another one joins
    do_change(&desk[1], GR_CHANGE_JOIN, 6);
    expect(desk, 3, "join n6");
    say(&desk[0], NULL); // and something else is staged before that is heard
    do_change(&desk[0], GR_CHANGE_LEAVE, 1);
    do_change(&desk[1], GR_CHANGE_JOIN, 7);
    do_change(&desk[1], GR_CHANGE_LEAVE, 2);
    expect(desk, 3, "leave n1, join n7, leave n2");
    say(&desk[2], NULL);
    expect(desk, 3, "");
    // One that was away has old news only.
    struct desk away = desk[1];
    do_change(&desk[0], GR_CHANGE_JOIN, 5);
    meet_all(desk, 2);
    desk[2] = desk[0];
    say(&desk[1], NULL);
    do_change(&desk[1], GR_CHANGE_JOIN, 6);
    meet_all(desk, 2);
    expect(desk, 3, "join n6");
    hear(&away, &desk[0]);
    assert_string_equal(away.sheet.staged.what, "join n6");
}

// One change, drawn: of a member, its weight or its site.
static void draw(struct gr_random *random, struct desk *desk, int least, int count)
{
    static const char *const site[] = {"east", "west", "north"};
    int who = least + (int)gr_random_below(random, (uint64_t)count);
    struct gr_change drawn = {.op = (enum gr_change_op)gr_random_below(random, GR_CHANGE_MOVE + 1),
        .card = &card[who],
        .weight = 1 + (uint32_t)gr_random_below(random, 3),
        .site = site[gr_random_below(random, GR_COUNT(site))],
        .rack = ""};
    struct gr_staged staged = begun(desk), next = {0};
    if (gr_stage_change(&arena, &staged, &drawn, &next) == GR_STAGE_OK)
        say(desk, &next);
}

// Whatever two do to different members is done, as if one had come after the other.
static void test_apart(void **state)
{
    for (uint64_t seed = 0; seed < 500; seed++) {
        struct gr_random random;
        gr_random_init(&random, seed);
        struct desk desk[2] = {empty_desk(), empty_desk()};
        draw(&random, &desk[0], 0, FOUNDERS + 3);
        meet_all(desk, 2);
        draw(&random, &desk[0], 0, 3);
        draw(&random, &desk[0], 0, 3);
        struct desk after = desk[0];
        struct gr_random again = random;
        for (int i = 0; i < 2; i++) {
            draw(&random, &desk[1], 3, 4);
            draw(&again, &after, 3, 4);
        }
        meet_all(desk, 2);
        if (!are_equal(&desk[0].sheet.staged, &after.sheet.staged, false))
            fail_msg("seed %d: \"%s\" for \"%s\"", (int)seed, desk[0].sheet.staged.what,
                after.sheet.staged.what);
        (void)tear_down(state);
        (void)set_up(state);
    }
}

// Four who change anything, and cancel, and hear of each other in any order, end with one sheet;
// and what was staged after the last cancel that anybody gave is on it.
static void test_four_meet(void **state)
{
    for (uint64_t seed = 0; seed < 500; seed++) {
        struct gr_random random;
        gr_random_init(&random, seed);
        struct desk desk[4] = {empty_desk(), empty_desk(), empty_desk(), empty_desk()};
        for (int i = 0; i < 12; i++) {
            int who = (int)gr_random_below(&random, 4);
            hear(&desk[who], &desk[gr_random_below(&random, 4)]);
            if (gr_random_below(&random, 8) == 0 && desk[who].sheet.staged.what[0] != '\0')
                say(&desk[who], NULL);
            else if (gr_random_below(&random, 3) == 0)
                draw(&random, &desk[who], 0, FOUNDERS + 3);
        }
        meet_all(desk, 4);
        for (int i = 0; i < 4; i++)
            draw(&random, &desk[i], i, 1);
        char want[4][GR_LAYOUT_WHAT_BYTES];
        for (int i = 0; i < 4; i++)
            memcpy(want[i], desk[i].sheet.staged.what, sizeof want[i]);
        meet_all(desk, 4);
        for (int i = 0; i < 4; i++) {
            const char *last = strrchr(want[i], ',');
            if (strstr(desk[0].sheet.staged.what, last != NULL ? last + 2 : want[i]) == NULL)
                fail_msg("seed %d: \"%s\" is not in \"%s\"", (int)seed, want[i],
                    desk[0].sheet.staged.what);
        }
        (void)tear_down(state);
        (void)set_up(state);
    }
}

static void test_meet_too_long(void **state)
{
    (void)state;
    struct desk one = empty_desk(), two = one;
    struct gr_sheet both = {.version = 7};
    for (int i = 0; i < 15; i++) {
        struct gr_staged staged = begun(&one);
        assert_int_equal(set_n(&staged, (uint8_t)(1 + i % 2)), GR_STAGE_OK);
        say(&one, &staged);
        do_change(&two, i % 2 ? GR_CHANGE_JOIN : GR_CHANGE_LEAVE, 1);
    }
    assert_int_equal(
        gr_stage_meet(&arena, &layout, &one.sheet, true, &two.sheet, &both), GR_STAGE_TOO_LONG);
    assert_int_equal(both.version, 7);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_n, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_quorums_and_removed_store, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_owners, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_more_replicas, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_words, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_too_long, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_two_at_once, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_cancel_at_once, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_apart, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_four_meet, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_meet_too_long, set_up, tear_down),
    };
    return cmocka_run_group_tests_name("stage", tests, NULL, NULL);
}
