// data/draft.h: sealing one draft of many commands equals writing each command on its own.
//
// Random commands run twice from one state: each with its own write, and all on a transaction's
// working copy. Their replies must be equal, and so must the key after the draft has been sealed.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "core/command/transaction.h"
#include "test/hooks.h"

enum { NOW_MS = 1000000, COMMANDS_MAX = 8 };

// A replica that has every write, and the actor that writes to it.
struct replica {
    struct gr_record state;
    struct gr_pen pen;
    uint64_t counter;
};

struct world {
    struct gr_random random;
    struct gr_arena arena;
    struct gr_node *node;
};

static uint32_t below(struct world *world, uint32_t limit)
{
    return (uint32_t)gr_random_below(&world->random, limit);
}

// POP is left out, because it picks at random. Most commands are for keys of the type `favored`.
static struct gr_request some_request(struct world *world, enum gr_type favored)
{
    static const struct gr_bytes word[] = {
        {(const uint8_t *)"1", 1}, {(const uint8_t *)"2", 1}, {(const uint8_t *)"x", 1}};
    static const enum gr_verb of_string[] = {GR_VERB_SET, GR_VERB_APPEND, GR_VERB_ADD, GR_VERB_ADD},
                              of_elements[] = {GR_VERB_INSERT, GR_VERB_INSERT, GR_VERB_REMOVE,
                                  GR_VERB_ADD},
                              of_any[] = {
                                  GR_VERB_DELETE, GR_VERB_EXPIRE, GR_VERB_EXPIRE, GR_VERB_PERSIST};
    uint32_t type = below(world, 5) > 0 ? favored : GR_TYPE_HASH + below(world, 3);
    struct gr_request request = {.op = GR_OP_UPDATE,
        .verb = (type == GR_TYPE_STRING ? of_string : of_elements)[below(world, 4)],
        .value = word[below(world, 3)],
        .add = GR_ADD_WHOLE,
        .amount = (1 + below(world, 9)) * GR_NUMBER_ONE};
    if (below(world, 4) == 0) {
        request.verb = of_any[below(world, 4)];
        if (request.verb == GR_VERB_EXPIRE) // a third of these times have passed
            request.expires.ms = NOW_MS - 1 + 1000 * below(world, 3);
    } else if (type != GR_TYPE_STRING) {
        bool adds = request.verb == GR_VERB_ADD;
        request.scope = (struct gr_scope){.type = (uint8_t)(adds ? GR_TYPE_HASH : type),
            .name = &word[below(world, 2)],
            .count = adds ? 1 : 1 + below(world, 2)};
        if (request.verb == GR_VERB_INSERT && type == GR_TYPE_HASH)
            request.values = &word[below(world, 2)];
    }
    return request;
}

static void check_not_provisional(const struct gr_record *record)
{
    for (struct gr_siblings all = {.of = record}; gr_siblings_next(&all);)
        assert_false(gr_dot_is_provisional(&all.at->dot));
    for (uint32_t i = 0; i <= gr_record_elements(record); i++) {
        const struct gr_record *row = i == 0 ? record : &record->folder->element[i - 1].record;
        for (uint32_t k = 0; k < row->context.vv_count; k++)
            assert_false(gr_dot_is_provisional(&row->context.vv[k]));
        for (uint32_t k = 0; k < row->context.cloud_count; k++)
            assert_false(gr_dot_is_provisional(&row->context.cloud[k]));
        for (uint32_t k = 1; k < row->count; k++) // record-1
            assert_true(gr_dot_compare(&row->sibling[k - 1].dot, &row->sibling[k].dot) < 0);
    }
}

// Seals the draft and merges it into the replica. Returns the write.
static struct gr_record write_draft(
    struct world *world, struct replica *replica, const struct gr_record *draft)
{
    struct gr_arena *arena = &world->arena;
    struct gr_dot dot = {replica->pen.actor, ++replica->counter}, share[COMMANDS_MAX];
    uint32_t shares = gr_draft_shares(draft);
    assert_in_range(shares, 0, COMMANDS_MAX);
    assert_true(gr_draft_is_sound(draft, dot.actor));
    assert_int_equal(gr_draft_is_sound(draft, (struct gr_actor){9, 9}), shares == 0);
    for (uint32_t i = 0; i < shares; i++)
        share[i] = (struct gr_dot){dot.actor, ++replica->counter};
    struct gr_record sealed = gr_draft_seal(arena, draft, &dot, share, shares);
    struct gr_record known = gr_draft_known(arena, draft);
    check_not_provisional(&sealed); // draft-4
    check_not_provisional(&known);
    for (uint32_t i = 0; i < shares; i++) { // draft-3
        uint32_t uses = 0;
        for (struct gr_siblings all = {.of = &sealed}; gr_siblings_next(&all);)
            uses += all.at->share && gr_dot_equal(&all.at->dot, &share[i]);
        assert_int_equal(uses, 1);
    }
    assert_true(gr_record_is_write(&sealed, &dot));
    assert_false(gr_record_lacks(&sealed, &known));
    sealed = gr_record_copy(arena, &sealed, false);
    struct gr_dot last = {dot.actor, replica->counter};
    struct gr_record clock = {.context = gr_context_make(arena, &last, 1, NULL, 0)};
    replica->state = gr_record_merge(arena, &replica->state, &sealed);
    replica->state.context = gr_context_join(arena, &replica->state.context, &clock.context);
    return sealed;
}

static struct gr_decision decide(struct world *world, const struct gr_request *request,
    const struct gr_record *seen, const struct gr_pen *pen, const struct gr_working *copy)
{
    struct gr_decision decision = {.request = request,
        .seen = seen,
        .now = {NOW_MS},
        .pen = *pen,
        .dot = gr_draft_dot(copy->changes + 1),
        .share = gr_draft_share_dot(pen->actor, copy->shares + 1)};
    gr_decide(world->node, &decision);
    return decision;
}

static struct gr_result run_alone(
    struct world *world, struct replica *replica, const struct gr_request *request)
{
    struct gr_decision decision =
        decide(world, request, &replica->state, &replica->pen, &(struct gr_working){0});
    if (decision.result.written)
        (void)write_draft(world, replica, &decision.delta);
    return decision.result;
}

// Loads only the elements that the copy asks for, as a coordinator does.
static struct gr_result run_on_copy(struct world *world, const struct replica *replica,
    struct gr_working *copy, const struct gr_request *request)
{
    struct gr_arena *arena = &world->arena;
    struct gr_record seen;
    struct gr_scope scope;
    for (int loads = 0;
        !gr_working_view(world->node, copy, request, (struct gr_wall){NOW_MS}, &seen, &scope);
        loads++) {
        assert_true(loads < 2);
        struct gr_record read = gr_folder_part(arena, &replica->state, &scope);
        gr_working_load(copy, arena, &read, &scope, true);
    }
    struct gr_decision decision = decide(world, request, &seen, &replica->pen, copy);
    decision.result.old_value = gr_arena_copy(arena, decision.result.old_value);
    if (decision.result.written)
        gr_working_apply(copy, arena, &decision.delta, decision.opens);
    return decision.result;
}

static void check_same_to_clients(
    struct world *world, const struct gr_record *a, const struct gr_record *b)
{
    struct gr_result x = {.now = {NOW_MS}}, y = x;
    gr_get_show(world->node, a, &x);
    gr_get_show(world->node, b, &y);
    assert_int_equal(x.value.type, y.value.type);
    if (x.value.type == GR_TYPE_NONE)
        return;
    assert_int_equal(x.value.expires.ms, y.value.expires.ms);
    assert_int_equal(x.record.count, y.record.count);
    for (uint32_t i = 0; i < x.record.count; i++)
        assert_true(gr_bytes_equal(x.record.sibling[i].value, y.record.sibling[i].value));
    assert_int_equal(x.item_count, y.item_count);
    for (uint32_t i = 0; i < x.item_count; i++) {
        assert_true(gr_bytes_equal(x.item[i].name, y.item[i].name));
        assert_true(gr_bytes_equal(x.item[i].value, y.item[i].value));
    }
}

// Returns the number of changes in the draft.
static uint64_t check_transaction(struct world *world)
{
    enum gr_type favored = (enum gr_type)(GR_TYPE_HASH + below(world, 3));
    struct replica alone = {.pen = {.actor = {1, (uint64_t)1 << 32}, .member = 1}};
    for (uint32_t left = below(world, 5); left > 0; left--) {
        struct gr_request request = some_request(world, favored);
        (void)run_alone(world, &alone, &request);
    }
    if (below(world, 2) == 0) // another node has written the state
        alone = (struct replica){alone.state, {.actor = {2, (uint64_t)1 << 32}, .member = 2}, 0};
    struct replica together = alone;
    struct gr_working copy = {0};
    for (uint32_t left = 1 + below(world, COMMANDS_MAX); left > 0; left--) {
        struct gr_request request = some_request(world, favored);
        struct gr_result want = run_alone(world, &alone, &request);
        struct gr_result got = run_on_copy(world, &together, &copy, &request);
        assert_int_equal(got.err, want.err);
        assert_int_equal(got.existed, want.existed);
        assert_int_equal(got.written, want.written);
        assert_int_equal(got.integer, want.integer);
        assert_true(gr_bytes_equal(got.old_value, want.old_value));
    }
    uint64_t changes = copy.changes;
    if (changes > 0) {
        struct gr_record sealed = write_draft(world, &together, &copy.draft.record);
        struct gr_record twice = gr_record_merge(&world->arena, &together.state, &sealed);
        check_same_to_clients(world, &alone.state, &twice);
    }
    check_same_to_clients(world, &alone.state, &together.state);
    gr_working_drop(&copy);
    return changes;
}

static void test_one_write_equals_many(void **state)
{
    (void)state;
    static const struct gr_member member[1];
    struct gr_ring ring;
    gr_ring_init(&ring, 8, 1, member, 1);
    struct gr_node_config config = gr_node_config_default();
    config.actor = (struct gr_actor){1, 1};
    config.run = config.r = config.w = 1;
    config.ring = &ring;
    struct world world = {.node = gr_node_new(&config)};
    uint32_t merged = 0;
    for (uint64_t seed = 0; seed < 5000; seed++) {
        gr_random_init(&world.random, seed);
        merged += check_transaction(&world) > 2;
        gr_arena_clear(&world.arena);
        gr_arena_clear(&world.node->scratch);
    }
    assert_true(merged > 1000);
    gr_arena_deinit(&world.arena);
    gr_node_free(world.node);
    gr_ring_deinit(&ring);
    assert_int_equal(gr_test_blocks(), 0);
}

// Drafts that only a faulty peer sends.
static void test_unsound(void **state)
{
    (void)state;
    struct gr_actor actor = {1, 1};
    struct gr_dot second = gr_draft_dot(2), share = gr_draft_share_dot(actor, 1);
    struct gr_sibling sibling[] = {{.dot = gr_draft_dot(1)}, {.dot = second}};
    struct gr_record draft = {
        .sibling = sibling, .count = 1, .context = {.vv = &second, .vv_count = 1}};
    assert_true(gr_draft_is_sound(&draft, actor));
    draft.count = 2; // draft-2. A copied string may have two changes, but an element may not.
    assert_true(gr_draft_is_sound(&draft, actor));
    struct gr_element element = {GR_TYPE_HASH, gr_bytes_text("field"), draft};
    struct gr_record hash = {.folder = &(struct gr_folder){.element = &element, .count = 1}};
    assert_false(gr_draft_is_sound(&hash, actor));
    element.record.count = 1;
    assert_true(gr_draft_is_sound(&hash, actor));
    draft.count = 1;
    draft.context = (struct gr_context){0}; // it does not cover its sibling
    assert_false(gr_draft_is_sound(&draft, actor));
    draft = (struct gr_record){.context = {.vv = &(struct gr_dot){actor, 5}, .vv_count = 1}};
    assert_false(gr_draft_is_sound(&draft, actor)); // a delete that lacks its own dot
    static const uint8_t sums[GR_SHARE_BYTES];
    sibling[0] = (struct gr_sibling){.dot = share, .share = true, .value = {sums, sizeof sums}};
    draft = (struct gr_record){
        .sibling = sibling, .count = 1, .context = {.cloud = &share, .cloud_count = 1}};
    assert_true(gr_draft_is_sound(&draft, actor));
    sibling[0].share = false; // draft-3
    assert_false(gr_draft_is_sound(&draft, actor));
    sibling[0].share = true;
    sibling[0].dot = share = gr_draft_share_dot(actor, 2); // there is no first share
    assert_false(gr_draft_is_sound(&draft, actor));
}

// working-10. The totals come from a replica that stores no context with its elements.
static void test_element_with_a_context_counts_once(void **state)
{
    (void)state;
    struct gr_arena arena = {0};
    struct gr_sibling sibling = {.dot = {{1, 1}, 7}};
    struct gr_element member = {.type = GR_TYPE_SET,
        .name = gr_bytes_text("m"),
        .record = {.sibling = &sibling,
            .count = 1,
            .context = gr_context_make(&arena, NULL, 0, &sibling.dot, 1)}};
    struct gr_census totals = {
        .rows = 100, .count[GR_TYPE_SET] = 100, .bytes = 1000, .paged = true};
    struct gr_record head = {.folder = gr_folder_make(&arena, NULL, 0, &totals)};
    struct gr_record read = {.folder = gr_folder_make(&arena, &member, 1, NULL)};
    struct gr_working copy = {0};
    gr_working_load(&copy, &arena, &head, &(struct gr_scope){0}, true);
    gr_working_extend(&copy, &arena, &read, &read);
    assert_int_equal(copy.census.count[GR_TYPE_SET], 100);
    assert_true(copy.counted);
    member.type = GR_TYPE_HASH; // the totals have no such element
    read.folder = gr_folder_make(&arena, &member, 1, NULL);
    gr_working_extend(&copy, &arena, &read, &read);
    assert_false(copy.counted);
    gr_working_drop(&copy);
    gr_arena_deinit(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_one_write_equals_many),
        cmocka_unit_test(test_unsound),
        cmocka_unit_test(test_element_with_a_context_counts_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
