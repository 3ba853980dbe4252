// Values with a body in the `rocksdb` engine (store/split.c): random writes are compared with a model, through
// compactions, restarts and a rescue.
#include <stdio.h>
#include <string.h>

#include "store/split.h"
#include "test/hooks.h"
#include "test/store/support.h"

enum { KEYS = 64, TURNS = 4000, BODY_BYTES_MAX = 12000, HEADER_BYTES_MAX = 20, TAIL_BYTES = 2 };

static struct {
    uint8_t value[HEADER_BYTES_MAX + BODY_BYTES_MAX + TAIL_BYTES];
    struct gr_store_body body; // size 0: the key is absent
} model[KEYS];

static struct gr_bytes value_of(uint8_t key)
{
    return gr_bytes(model[key].value, model[key].body.at + model[key].body.size + TAIL_BYTES);
}

static void put_parts(struct gr_store_batch *batch, struct gr_bytes key, struct gr_bytes value,
    struct gr_store_body body)
{
    gr_write_bytes(gr_store_batch_begin_parts(batch, key), value);
    gr_store_batch_end_parts(batch, body);
}

// A tenth of the values begin with the mark, and half of the bodies compress.
static void change(struct gr_store_batch *batch, uint8_t key, uint64_t *random)
{
    uint64_t choice = test_random(random) % 16;
    struct gr_store_body *body = &model[key].body;
    uint32_t at = 1 + (uint32_t)(test_random(random) % HEADER_BYTES_MAX);
    if (choice == 0) {
        body->size = 0;
        gr_store_batch_delete(batch, gr_bytes(&key, 1));
        return;
    }
    body->is_unchanged = choice > 5 && body->size > 0;
    if (body->is_unchanged) {
        memmove(model[key].value + at, model[key].value + body->at, body->size);
    } else {
        body->size = 1 + (uint32_t)(test_random(random) % BODY_BYTES_MAX);
        for (uint32_t i = 0; i < body->size; i++)
            model[key].value[at + i] =
                choice % 2 == 0 ? (uint8_t)test_random(random) : (uint8_t)(i / 9);
    }
    body->at = at;
    memset(model[key].value, (int)(test_random(random) % 10) + GR_SPLIT_MARK - 9, at);
    memset(model[key].value + at + body->size, (int)choice, TAIL_BYTES);
    if (choice <= 2 && model[key].value[0] != GR_SPLIT_MARK) // as before the switchover
        gr_store_batch_put(batch, gr_bytes(&key, 1), value_of(key));
    else
        put_parts(batch, gr_bytes(&key, 1), value_of(key), *body);
}

static void expect_scan(struct gr_store *store)
{
    struct gr_store_snapshot *snapshot = gr_store_snapshot_open(store);
    struct gr_store_scan *scan =
        gr_store_scan_open(store, snapshot, gr_bytes("", 0), gr_bytes("", 0));
    struct gr_bytes key, value;
    for (uint8_t wanted = 1; wanted < KEYS; wanted++) {
        if (model[wanted].body.size == 0)
            continue;
        assert_int_equal(gr_store_scan_next(scan, &key, &value), GR_OK);
        assert_true(
            gr_bytes_equal(key, gr_bytes(&wanted, 1)) && gr_bytes_equal(value, value_of(wanted)));
    }
    assert_int_equal(gr_store_scan_next(scan, &key, &value), GR_ERR_NOT_FOUND);
    gr_store_scan_close(scan);
    gr_store_snapshot_close(store, snapshot);
}

static void expect_read(struct gr_store *store, uint8_t key, struct gr_bytes wanted)
{
    struct gr_store_value value;
    assert_int_equal(gr_store_get(store, gr_bytes(&key, 1), GR_STORE_READ_ANY, &value), GR_OK);
    assert_true(gr_bytes_equal(value.bytes, wanted));
    gr_store_value_done(store, &value);
}

static void test_against_a_model(void **state)
{
    (void)state;
    uint64_t random = 1;
    struct gr_store *store = test_open(&gr_store_rocksdb, test_dir("model"), 1);
    struct gr_store_batch *batch = gr_store_batch_new();
    for (int turn = 1; turn <= TURNS; turn++) {
        uint8_t key = 0;
        for (int i = 0; i <= turn % 4; i++) {
            key = i % 2 == 1 ? key : (uint8_t)(1 + test_random(&random) % (KEYS - 1));
            change(batch, key, &random);
        }
        test_apply(store, batch);
        gr_store_batch_clear(batch);
        if (model[key].body.size > 0)
            expect_read(store, key, value_of(key));
        if (turn % 1000 != 500)
            continue;
        test_sync(store);
        gr_store_close(store);
        store = test_open(&gr_store_rocksdb, test_dir("model"), 1);
        expect_scan(store);
    }
    test_sync(store);
    gr_store_close(store);
    gr_store_batch_free(batch);
    char why[512];
    assert_int_equal(
        gr_store_rescue(&gr_store_rocksdb, test_dir("model"), test_dir("rescue"), why, sizeof why),
        GR_OK);
    assert_int_equal(gr_store_open(&gr_store_rocksdb, test_dir("rescue"),
                         &(struct gr_store_options){.read_only = true, .damaged = true}, &store,
                         why, sizeof why),
        GR_OK);
    expect_scan(store);
    gr_store_close(store);
}

// split-3. A value that begins with the mark is read as it was written.
static void test_a_missing_body(void **state)
{
    (void)state;
    struct gr_store *store = test_open(&gr_store_rocksdb, test_dir("missing"), 0);
    struct gr_store_batch *batch = gr_store_batch_new();
    put_parts(batch, gr_bytes_text("a"), gr_bytes_text("head-body-tail"),
        (struct gr_store_body){5, 4, true});
    gr_store_batch_put(batch, gr_bytes_text("b"), gr_bytes_text("\xfe plain"));
    test_apply(store, batch);
    expect_read(store, 'a', gr_bytes_text("head--tail"));
    expect_read(store, 'b', gr_bytes_text("\xfe plain"));
    gr_store_batch_free(batch);
    gr_store_close(store);
}

// split-3. The sanitizers check the reads of corrupt values.
static void test_corrupt_values(void **state)
{
    (void)state;
    static const uint8_t value[5000] = "header";
    uint64_t random = 1;
    struct gr_writer stored;
    gr_writer_init(&stored, SIZE_MAX);
    for (int turn = 0; turn < 20000; turn++) {
        gr_writer_clear(&stored);
        gr_split_write(&stored, gr_bytes(value, sizeof value),
            (struct gr_store_body){6, turn % 2 == 0 ? 4990 : 100, false});
        stored.data[test_random(&random) % 40] = (uint8_t)test_random(&random);
        size_t size = turn % 3 == 0 ? test_random(&random) % stored.size : stored.size;
        struct gr_bytes read = gr_split_read(gr_bytes(stored.data, size));
        assert_true(read.size <= 256 * size);
        gr_hook_memory((void *)read.data, 0);
    }
    gr_writer_deinit(&stored);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_against_a_model),
        cmocka_unit_test(test_a_missing_body), cmocka_unit_test(test_corrupt_values)};
    test_dir_make();
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    test_dir_remove();
    return failed;
}
