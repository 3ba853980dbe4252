// Property tests of collections (hashes and sets): runs random histories on three replicas of one
// key and checks the invariants in every state.
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#include "core/data/change.h"
#include "core/data/packed.h"
#include "core/data/row_layout.h"
#include "sim/world.h"
#include "wire/disk/disk.h"
#include "wire/field.h"

enum { SEEDS = 150, STEPS = 40, REPLICAS = 3 };

static const struct gr_bytes names[] = {{(const uint8_t *)"", 0}, {(const uint8_t *)"\0", 1},
    {(const uint8_t *)"a", 1}, {(const uint8_t *)"ab", 2}, {(const uint8_t *)"\xff", 1}};

static struct gr_random dice;
static struct gr_arena arena;
static struct gr_key key;
static uint32_t packed; // records that look_packed could pack

static uint32_t below(uint32_t bound)
{
    return (uint32_t)gr_random_below(&dice, bound);
}

static struct gr_scope some_names(void)
{
    uint8_t type = below(8) == 0 ? GR_TYPE_END : below(8) == 0 ? GR_TYPE_SET : GR_TYPE_HASH;
    bool end = type == GR_TYPE_END;
    return (struct gr_scope){
        .type = type, .name = names + (end ? 0 : below(4)), .count = end ? 1 : 1 + below(2)};
}

static struct gr_record some_write(const struct gr_record *seen, struct gr_dot dot)
{
    struct gr_scope scope = some_names();
    struct gr_record removes = gr_change_remove(&arena, seen, &scope, GR_CANARY_NONE);
    struct gr_record inserts = gr_change_insert(
        &arena, &scope, names + 2, &(struct gr_sibling){.origin.time = dot.counter});
    uint32_t kind = below(10);
    if (kind == 0)
        removes = gr_change_clear(&arena, seen, dot.counter);
    if (kind < 7 || scope.type != GR_TYPE_HASH)
        return gr_change_sign(&arena, &removes, kind < 3 ? &GR_RECORD_NOTHING : &inserts, &dot);
    bool takes;
    struct gr_record added =
        gr_counter_add(&arena, gr_folder_find(seen, GR_TYPE_HASH, scope.name[0]),
            &(struct gr_pen){.actor = dot.actor, .member = dot.actor.store}, &dot, dot.counter,
            GR_NUMBER_ONE, &takes);
    return gr_change_at(&arena, GR_TYPE_HASH, scope.name[0], &added);
}

// As it is stored where the clock knows nothing.
static struct gr_record merge(struct gr_record a, struct gr_record b)
{
    struct gr_record both = gr_record_merge(&arena, &a, &b);
    return gr_record_strip(&arena, &both, &(struct gr_clock){0});
}

static void same(struct gr_record a, struct gr_record b)
{
    struct gr_census of_a = gr_folder_census(&a), of_b = gr_folder_census(&b);
    assert_true(gr_record_equal(&a, &b));
    assert_memory_equal(of_a.count, of_b.count, sizeof of_a.count);
    assert_true(of_a.rows == of_b.rows && of_a.contexts == of_b.contexts);
    assert_true(of_a.bytes == of_b.bytes && of_a.digest == of_b.digest);
}

// `look` is shown the replicas, and what the first of them is about to write.
static void histories(void (*look)(const struct gr_record *replica, struct gr_record write))
{
    key = gr_key_make(gr_bytes_text("default"), gr_bytes_text("k"));
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct gr_record replica[REPLICAS] = {{0}};
        gr_random_init(&dice, seed);
        for (uint64_t step = GR_HYBRID_FIRST; step < STEPS; step++) {
            uint32_t n = below(REPLICAS), other = below(REPLICAS);
            struct gr_record write = some_write(&replica[n], (struct gr_dot){{n + 1, 1}, step});
            look((struct gr_record[]){replica[n], replica[(n + 1) % 3], replica[(n + 2) % 3]},
                write);
            replica[n] = merge(replica[n], write);
            replica[other] = merge(replica[other], below(2) == 0 ? write : replica[n]);
        }
        gr_arena_deinit(&arena);
    }
}

// record-2.
static void look_lattice(const struct gr_record *r, struct gr_record write)
{
    assert_true(gr_record_is_sound(&write));
    same(merge(r[0], r[0]), r[0]);
    same(merge(r[1], write), merge(write, r[1]));
    same(merge(merge(r[0], r[1]), r[2]), merge(r[0], merge(r[1], r[2])));
}

static void look_wire(const struct gr_record *r, struct gr_record write)
{
    struct gr_scope scope = gr_scope_of(&arena, &write);
    struct gr_record part = gr_folder_part(&arena, &r[1], &scope);
    struct gr_writer bytes;
    struct gr_field_out out;
    gr_writer_init(&bytes, 1 << 20);
    gr_field_out_init(&out, &bytes, UINT32_MAX);
    gr_field_write_record(&out, &part, false);
    gr_field_out_deinit(&out);
    for (int turn = 0; turn < 8;
        turn++) { // as it is; where no part may be; with bits that are not as they were
        struct gr_field_in in;
        if (turn > 1)
            bytes.data[below((uint32_t)bytes.size)] ^= (uint8_t)(1U << below(8));
        gr_field_in_init(&in, gr_writer_bytes(&bytes), &arena, UINT32_MAX);
        in.parts = turn != 1;
        struct gr_record read = gr_field_read_record(&in, GR_FIELD_VALUES_ALL);
        if (turn == 0)
            same(read, part);
        if (turn == 1)
            assert_int_equal(in.reader.bad, gr_record_is_part(&part)); // folder-3
        assert_true(!in.reader.bad || gr_record_empty(&read));
    }
    gr_writer_deinit(&bytes);
}

static void store(struct sim_disk *disk, struct gr_record before, struct gr_record after, bool anew)
{
    struct gr_store_write write = {
        .number = disk->applied + 1, .key = key, .before = &before, .record = &after, .anew = anew};
    sim_disk_write(disk, &write, (struct gr_actor){1, 1});
}

static struct gr_entry walk(struct sim_disk *disk)
{
    struct gr_event page;
    sim_disk_scan(
        disk, 1, &(struct gr_effect){.limit = 1, .whole = true, .lenient = true}, &arena, &page);
    assert_true(page.entry_count <= 1);
    return page.entry_count == 0 ? (struct gr_entry){0} : page.entry[0];
}

static struct gr_sum growth(struct gr_record before, struct gr_record after)
{
    return gr_sum_subtract(
        gr_merkle_hash(&arena, &key, &after), gr_merkle_hash(&arena, &key, &before));
}

static struct gr_record some_layout(struct gr_record record)
{
    return gr_row_layout_set(&arena, &record, (enum gr_row_layout)below(GR_ROWS_INLINE + 1));
}

// folder-4, merkle-3, disk_folder-1, disk_folder-2.
static void look_disk(const struct gr_record *r, struct gr_record write)
{
    struct sim_disk disk;
    struct gr_scope scope = gr_scope_of(&arena, &write);
    struct gr_record part = GR_RECORD_NOTHING, whole = merge(r[1], write);
    sim_disk_init(&disk);
    enum gr_row_layout layout = below(2) == 0 ? GR_ROWS_BY_NAME : GR_ROWS_BY_HASH;
    store(&disk, GR_RECORD_NOTHING, gr_row_layout_set(&arena, &r[1], layout), false);
    assert_int_not_equal(sim_disk_read_part(&disk, &key, &scope, &arena, &part), GR_ERR_CORRUPT);
    same(part, gr_folder_part(&arena, &r[1], &scope));
    size_t rows = disk.undo_count;
    struct gr_record after = merge(part, write);
    store(&disk, part, gr_row_layout_set(&arena, &after, layout), false);
    assert_true(scope.all ||
                disk.undo_count - rows <= gr_record_elements(&write) + 2); // and the partition's
    same(walk(&disk).record, whole);
    assert_true(gr_sum_equal(growth(part, merge(part, write)), growth(r[1], whole)));
    if (whole.folder != NULL) {
        assert_true(
            (below(2) == 0 ? sim_disk_lose : sim_disk_rot)(&disk, &key, gr_random_next(&dice)));
        assert_true(walk(&disk).unreadable);
        assert_int_not_equal(sim_disk_read(&disk, &key, &arena, &part), GR_OK);
        store(&disk, GR_RECORD_NOTHING, some_layout(r[2]), true);
        assert_false(walk(&disk).unreadable);
        same(walk(&disk).record, r[2]);
    }
    sim_disk_deinit(&disk);
}

// disk_folder-2. Any layout can replace any other, and leaves no row behind.
static void look_layouts(const struct gr_record *r, struct gr_record write)
{
    struct sim_disk disk;
    struct gr_record before = some_layout(r[1]), after = some_layout(merge(r[1], write));
    sim_disk_init(&disk);
    store(&disk, GR_RECORD_NOTHING, before, false);
    store(&disk, before, after, false);
    struct gr_entry entry = walk(&disk);
    assert_false(entry.unreadable);
    same(entry.record, after);
    assert_true(after.folder == NULL || (entry.record.folder != NULL &&
                                            entry.record.folder->layout == after.folder->layout));
    store(&disk, after, GR_RECORD_NOTHING, false);
    assert_int_equal(walk(&disk).key.key.size, 0);
    sim_disk_deinit(&disk);
}

// replica-10.
static void look_splice(const struct gr_record *r, struct gr_record write)
{
    struct gr_scope scope = gr_scope_of(&arena, &write);
    struct gr_record part = gr_folder_part(&arena, &r[1], &scope), after = merge(part, write);
    same(gr_record_is_part(&part) ? gr_folder_splice(&arena, &r[1], &part, &after) : after,
        merge(r[1], write));
}

// packed-1, packed-2.
static void look_packed(const struct gr_record *r, struct gr_record write)
{
    struct gr_record record = some_layout(r[1]);
    struct gr_scope scope = gr_scope_of(&arena, &write);
    struct gr_record part = gr_folder_part(&arena, &record, &scope);
    assert_true(!gr_record_is_part(&part) || gr_packed_room(&part, false) == 0);
    size_t room = gr_packed_room(&record, false);
    if (room == 0) // a context is too large
        return;
    uint8_t *bytes = gr_arena_take(&arena, room);
    assert_true(gr_packed_write(bytes, &record, false) <= room);
    struct gr_record back = gr_packed_read(&arena, gr_bytes(bytes, room), false);
    same(back, record);
    assert_true(record.folder == NULL || back.folder->layout == record.folder->layout);
    for (struct gr_siblings all = {.of = &record}; gr_siblings_next(&all);) {
        const struct gr_sibling *read = gr_record_has(&back, &all);
        assert_true(gr_bytes_equal(read->value, all.at->value));
        assert_int_equal(gr_origin_compare(&read->origin, &all.at->origin), 0);
    }
    packed++;
}

// get_batch-1.
static void look_fingerprint(const struct gr_record *r, struct gr_record write)
{
    struct gr_record after = merge(r[1], write), bare = gr_record_copy(&arena, &after, true);
    bool equal = !gr_record_lacks(&r[1], &after) && !gr_record_lacks(&after, &r[1]);
    assert_int_equal(gr_merkle_fingerprint(&r[1]) == gr_merkle_fingerprint(&after), equal);
    assert_true(gr_merkle_fingerprint(&bare) == gr_merkle_fingerprint(&after));
}

// value-3.
static void look_value(const struct gr_record *r, struct gr_record write)
{
    struct gr_scope scope = gr_scope_of(&arena, &write);
    struct gr_record part = gr_folder_part(&arena, &r[1], &scope);
    struct gr_value said = gr_value_of(&arena, &part, (struct gr_wall){0});
    struct gr_value is = gr_value_of(&arena, &r[1], (struct gr_wall){0});
    assert_int_equal(gr_value_exists(&part), is.type != GR_TYPE_NONE);
    assert_true(!gr_value_tells(&part, &said) || (said.type == is.type && said.count == is.count));
}

#define TEST(name, look)                                                                           \
    static void name(void **state)                                                                 \
    {                                                                                              \
        (void)state;                                                                               \
        histories(look);                                                                           \
    }
TEST(merge_is_a_join, look_lattice)
TEST(what_is_sent_is_read, look_wire)
TEST(a_part_is_written_as_the_whole_would_be, look_disk)
TEST(a_part_that_tells_is_right, look_value)
TEST(layouts_replace_each_other, look_layouts)
TEST(a_spliced_part_is_the_whole, look_splice)
TEST(fingerprints_tell_siblings_apart, look_fingerprint)

static void what_is_packed_is_read(void **state)
{
    (void)state;
    histories(look_packed);
    assert_true(packed > SEEDS * STEPS / 2);
}

// Of a paged key, one replica's answer is the base. The string of another replica must not be lost.
static void an_overlay_merges_the_string(void **state)
{
    (void)state;
    struct gr_sibling text = {.dot = {{1, 1}, 1}, .value = gr_bytes_text("text")};
    struct gr_record other = {
        .sibling = &text, .count = 1, .context = gr_context_make(&arena, NULL, 0, &text.dot, 1)};
    struct gr_record both =
        gr_change_overlay(&arena, &GR_RECORD_NOTHING, &other, &(struct gr_scope){0});
    assert_int_equal(both.count, 1);
    assert_true(gr_context_covers(&both.context, &text.dot));
    gr_arena_deinit(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(merge_is_a_join),
        cmocka_unit_test(what_is_sent_is_read), cmocka_unit_test(an_overlay_merges_the_string),
        cmocka_unit_test(a_part_is_written_as_the_whole_would_be),
        cmocka_unit_test(layouts_replace_each_other), cmocka_unit_test(a_spliced_part_is_the_whole),
        cmocka_unit_test(fingerprints_tell_siblings_apart),
        cmocka_unit_test(what_is_packed_is_read), cmocka_unit_test(a_part_that_tells_is_right)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
