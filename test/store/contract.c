// One test of the storage contract for every engine: `contract memory`, `contract rocksdb`.
//
// The rules are store-1..store-5. store-2, store-3 and store-5 need a disk and a crash: see
// crash.c. The random test against a model is in model.c, the one with threads in threads.c.
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "test/hooks.h"
#include "test/store/support.h"

static const struct gr_store_engine *engine;
static struct gr_store *store;
static size_t blocks_before;

static bool on_disk(void)
{
    return engine == &gr_store_rocksdb;
}

static struct gr_bytes text(const char *chars)
{
    return gr_bytes_text(chars);
}

static int begin(void **state)
{
    (void)state;
    blocks_before = gr_test_blocks();
    test_dir_make();
    store = test_open(engine, test_dir("store"), 0);
    return 0;
}

static int end(void **state)
{
    (void)state;
    gr_store_close(store);
    store = NULL;
    test_dir_remove();
    assert_int_equal(gr_test_blocks(), blocks_before);
    return 0;
}

// ---- opening ---------------------------------------------------------------------------------

static void expect_open(const char *dir, bool create, enum gr_err expected)
{
    struct gr_store *untouched = (struct gr_store *)&engine, *opened = untouched;
    struct gr_store_options options = {.create = create};
    char why[512] = "";
    enum gr_err err = gr_store_open(engine, dir, &options, &opened, why, sizeof(why));
    assert_int_equal(err, expected);
    assert_ptr_equal(opened, untouched);
    assert_true(strlen(why) > 10);
    assert_int_equal(
        gr_store_open(engine, dir, &options, &opened, NULL, 0), expected); // nobody asks why
}

static void test_open_rules(void **state)
{
    (void)state;
    assert_ptr_equal(gr_store_engine_named(engine->name), engine);
    assert_null(gr_store_engine_named("leveldb"));
    expect_open(test_dir("missing"), false, GR_ERR_NOT_FOUND);
    assert_int_equal(mkdir(test_dir("empty"), 0755), 0);
    expect_open(test_dir("empty"), false, GR_ERR_NOT_FOUND);
    assert_int_equal(rmdir(test_dir("empty")), 0); // left as it was
    assert_string_equal(gr_store_trouble(store), "");
    if (!on_disk())
        return;
    expect_open(test_dir("store"), true, GR_ERR_LOCKED);
    expect_open(test_dir("one/two"), true, GR_ERR_IO); // one level only
}

static void test_lock_of_another_process(void **state)
{
    (void)state;
    // Through exec: RocksDB's threads do not survive a fork.
    pid_t child = fork();
    if (child == 0) {
        execl("/proc/self/exe", "contract", "rocksdb", "--try", test_dir("store"), NULL);
        _exit(100);
    }
    int status = 0;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), GR_ERR_LOCKED);
}

static int try_open(const char *dir)
{
    struct gr_store *opened = NULL;
    struct gr_store_options options = {.create = true};
    return (int)gr_store_open(engine, dir, &options, &opened, NULL, 0);
}

static void test_missing_current_is_damage(void **state)
{
    (void)state;
    test_put(store, "key", "value");
    test_sync(store);
    gr_store_close(store);
    assert_int_equal(unlink(test_dir("store/CURRENT")), 0);
    expect_open(test_dir("store"), true, GR_ERR_CORRUPT);
    expect_open(test_dir("store"), false, GR_ERR_CORRUPT);
    store = test_open(engine, test_dir("other"), 0);
}

// ---- batches ---------------------------------------------------------------------------------

static void test_batch(void **state)
{
    (void)state;
    struct gr_store_batch *batch = gr_store_batch_new();
    size_t offset = 0;
    struct gr_store_change change;
    assert_false(gr_store_batch_next(batch, &offset, &change));
    char key[] = "key";
    gr_store_batch_put(batch, text(key), text("value"));
    key[0] = '?'; // copied in
    gr_store_batch_delete(batch, text(""));
    gr_store_batch_delete_range(batch, text("a"), text("b"));
    gr_store_batch_delete_range(batch, text("b"), text("b")); // holds no key
    gr_store_batch_delete_range(batch, text("b"), text(""));  // nor does this
    assert_int_equal(gr_store_batch_count(batch), 3);
    assert_true(gr_store_batch_bytes(batch) > 8);
    assert_true(gr_store_batch_next(batch, &offset, &change));
    assert_int_equal(change.kind, GR_STORE_PUT);
    assert_true(gr_bytes_equal(change.key, text("key")));
    assert_true(gr_bytes_equal(change.value, text("value")));
    assert_true(gr_store_batch_next(batch, &offset, &change));
    assert_int_equal(change.kind, GR_STORE_DELETE);
    assert_int_equal(change.key.size, 0);
    assert_int_equal(change.value.size, 0);
    assert_true(gr_store_batch_next(batch, &offset, &change));
    assert_int_equal(change.kind, GR_STORE_DELETE_RANGE);
    assert_true(gr_bytes_equal(change.value, text("b")));
    assert_false(gr_store_batch_next(batch, &offset, &change));
    gr_store_batch_clear(batch);
    offset = 0;
    assert_int_equal(gr_store_batch_count(batch), 0);
    assert_false(gr_store_batch_next(batch, &offset, &change));

    size_t big = 3 << 20;
    char *bytes = calloc(1, big);
    gr_store_batch_put(batch, text("big"), gr_bytes(bytes, big));
    assert_true(gr_store_batch_bytes(batch) > big);
    gr_store_batch_clear(batch);
    assert_true(gr_store_batch_bytes(batch) < big); // one big batch does not stay for ever
    free(bytes);
    gr_store_batch_free(batch);
}

// store-1 and store-2: numbers count up from 1, an empty batch has one too, changes act in their
// order.
static void test_apply_in_order(void **state)
{
    (void)state;
    struct gr_store_batch *batch = gr_store_batch_new();
    assert_int_equal(test_sync(store), 0);
    assert_int_equal(test_apply(store, batch), 1);
    gr_store_batch_put(batch, text("a"), text("1"));
    gr_store_batch_put(batch, text("b"), text("1"));
    gr_store_batch_put(batch, text("b"), text("2"));
    gr_store_batch_put(batch, text("c"), text("1"));
    gr_store_batch_delete(batch, text("c"));
    gr_store_batch_put(batch, text("d"), text("1"));
    gr_store_batch_delete_range(batch, text("d"), text("e"));
    gr_store_batch_put(batch, text("d2"), text("1"));
    gr_store_batch_delete(batch, text("never there"));
    assert_int_equal(test_apply(store, batch), 2);
    assert_int_equal(test_sync(store), 2);
    assert_int_equal(test_sync(store), 2);
    test_expect(store, text("a"), "1");
    test_expect(store, text("b"), "2");
    test_expect(store, text("c"), NULL);
    test_expect(store, text("d"), NULL);
    test_expect(store, text("d2"), "1");
    test_expect(store, text("d3"), NULL);
    gr_store_batch_free(batch);
}

static void test_delete_range(void **state)
{
    (void)state;
    struct gr_store_batch *batch = gr_store_batch_new();
    const char *keys[] = {"a", "b", "b\x01", "bz", "c", "ca"};
    for (size_t i = 0; i < GR_COUNT(keys); i++)
        test_put(store, keys[i], "old");
    gr_store_batch_put(batch, text("b0"), text("new")); // in the range, before it: gone
    gr_store_batch_put(batch, text("d"), text("new"));  // outside
    gr_store_batch_delete_range(batch, text("b"), text("c"));
    gr_store_batch_put(batch, text("bz"), text("new"));       // in the range, after it: stays
    gr_store_batch_delete_range(batch, text("x"), text("y")); // holds nothing
    test_apply(store, batch);
    struct gr_store_snapshot *snapshot = gr_store_snapshot_open(store);
    assert_string_equal(test_scan(store, snapshot, "", ""), "a=old bz=new c=old ca=old d=new");
    gr_store_snapshot_close(store, snapshot);
    gr_store_batch_clear(batch);
    gr_store_batch_delete_range(batch, text(""), text("\xff"));
    gr_store_batch_delete_range(batch, text(""), text("\xff"));
    test_apply(store, batch);
    snapshot = gr_store_snapshot_open(store);
    assert_string_equal(test_scan(store, snapshot, "", ""), "");
    gr_store_snapshot_close(store, snapshot);
    gr_store_batch_free(batch);
}

// ---- bytes -----------------------------------------------------------------------------------

static void test_odd_bytes(void **state)
{
    (void)state;
    struct gr_store_batch *batch = gr_store_batch_new();
    const struct gr_bytes zeros = gr_bytes("\0\0\0", 3), two = gr_bytes("\0\0", 2);
    const struct gr_bytes high = gr_bytes("\xff\xff", 2), none = gr_bytes(NULL, 0);
    gr_store_batch_put(batch, zeros, gr_bytes("a\0b", 3));
    gr_store_batch_put(batch, two, none);
    gr_store_batch_put(batch, high, text("high"));
    gr_store_batch_put(batch, none, text("empty key"));
    test_apply(store, batch);
    struct gr_store_value value;
    assert_int_equal(gr_store_get(store, zeros, GR_STORE_READ_ANY, &value), GR_OK);
    assert_int_equal(value.bytes.size, 3);
    assert_memory_equal(value.bytes.data, "a\0b", 3);
    gr_store_value_done(store, &value);
    test_expect(store, two, ""); // there, and empty
    test_expect(store, gr_bytes("\0", 1), NULL);
    test_expect(store, none, "empty key");

    struct gr_store_snapshot *snapshot = gr_store_snapshot_open(store);
    struct gr_store_scan *scan = gr_store_scan_open(store, snapshot, none, none);
    const struct gr_bytes order[] = {none, two, zeros, high};
    struct gr_bytes key, bytes;
    for (size_t i = 0; i < GR_COUNT(order); i++) {
        assert_int_equal(gr_store_scan_next(scan, &key, &bytes), GR_OK);
        assert_true(gr_bytes_equal(key, order[i]));
    }
    assert_int_equal(gr_store_scan_next(scan, &key, &bytes), GR_ERR_NOT_FOUND);
    gr_store_scan_close(scan);
    gr_store_snapshot_close(store, snapshot);
    gr_store_batch_free(batch);
}

static void test_big_values(void **state)
{
    (void)state;
    enum { BIG = 8 << 20 };
    uint8_t *bytes = malloc(BIG);
    uint64_t random = 1;
    for (size_t i = 0; i < BIG; i += 8) {
        uint64_t word = test_random(&random);
        memcpy(bytes + i, &word, 8);
    }
    struct gr_store_batch *batch = gr_store_batch_new();
    for (char name = 'a'; name < 'g'; name++) { // 48 MiB: more than one memtable
        bytes[0] = (uint8_t)name;
        gr_store_batch_clear(batch);
        gr_store_batch_put(batch, gr_bytes(&name, 1), gr_bytes(bytes, BIG));
        test_apply(store, batch);
    }
    test_sync(store);
    if (on_disk()) {
        gr_store_close(store);
        store = test_open(engine, test_dir("store"), 0);
    }
    for (char name = 'a'; name < 'g'; name++) {
        struct gr_store_value value;
        bytes[0] = (uint8_t)name;
        struct gr_bytes key = gr_bytes(&name, 1);
        assert_int_equal(gr_store_get(store, key, GR_STORE_READ_ANY, &value), GR_OK);
        assert_true(gr_bytes_equal(value.bytes, gr_bytes(bytes, BIG)));
        gr_store_value_done(store, &value);
    }
    gr_store_batch_free(batch);
    free(bytes);
}

// A value stays what it was until it is given back, whatever becomes of its key.
static void test_value_outlives_its_key(void **state)
{
    (void)state;
    test_put(store, "key", "first");
    struct gr_store_value first, again;
    assert_int_equal(gr_store_get(store, text("key"), GR_STORE_READ_ANY, &first), GR_OK);
    assert_int_equal(gr_store_get(store, text("key"), GR_STORE_READ_ANY, &again), GR_OK);
    test_put(store, "key", "second");
    struct gr_store_batch *batch = gr_store_batch_new();
    gr_store_batch_delete(batch, text("key"));
    test_apply(store, batch);
    gr_store_batch_free(batch);
    gr_store_value_done(store, &again);
    assert_true(gr_bytes_equal(first.bytes, text("first")));
    gr_store_value_done(store, &first);
    test_expect(store, text("key"), NULL);
}

// A cached read says the truth or WOULD_BLOCK, and the truth once the disk has been asked.
static void test_cached_reads(void **state)
{
    (void)state;
    test_put(store, "key", "value");
    test_put(store, "empty", "");
    test_sync(store);
    struct gr_store_value value = {.owner = &value};
    if (on_disk()) {
        gr_store_close(store);
        store = test_open(engine, test_dir("store"), 0); // recovery has moved all into a table
        enum gr_err err = gr_store_get(store, text("key"), GR_STORE_READ_CACHED, &value);
        assert_int_equal(err, GR_ERR_WOULD_BLOCK);
        assert_ptr_equal(value.owner, &value); // untouched
        assert_string_equal(gr_store_trouble(store), "");
        test_expect(store, text("key"), "value");
    }
    assert_int_equal(gr_store_get(store, text("key"), GR_STORE_READ_CACHED, &value), GR_OK);
    assert_true(gr_bytes_equal(value.bytes, text("value")));
    gr_store_value_done(store, &value);
    enum gr_err err = gr_store_get(store, text("empty"), GR_STORE_READ_CACHED, &value);
    assert_true(err == GR_OK || err == GR_ERR_WOULD_BLOCK);
    if (err == GR_OK) {
        assert_int_equal(value.bytes.size, 0);
        gr_store_value_done(store, &value);
    }
    err = gr_store_get(store, text("nothing"), GR_STORE_READ_CACHED, &value);
    assert_int_equal(err, GR_ERR_NOT_FOUND);
}

// ---- scans and snapshots ---------------------------------------------------------------------

static void test_scan_bounds(void **state)
{
    (void)state;
    test_put(store, "b", "2");
    test_put(store, "a", "1");
    test_put(store, "bb", "4");
    test_put(store, "ba", "3");
    test_put(store, "c", "5");
    struct gr_store_snapshot *snapshot = gr_store_snapshot_open(store);
    assert_string_equal(test_scan(store, snapshot, "", ""), "a=1 b=2 ba=3 bb=4 c=5");
    assert_string_equal(test_scan(store, snapshot, "b", "c"), "b=2 ba=3 bb=4");
    assert_string_equal(test_scan(store, snapshot, "b0", ""), "ba=3 bb=4 c=5");
    assert_string_equal(test_scan(store, snapshot, "", "b"), "a=1");
    assert_string_equal(test_scan(store, snapshot, "d", ""), "");
    assert_string_equal(test_scan(store, snapshot, "b", "b"), "");
    assert_string_equal(test_scan(store, snapshot, "c", "a"), "");
    gr_store_snapshot_close(store, snapshot);
}

// The one-letter keys of a range.
static const char *keys_of(
    struct gr_store_snapshot *snapshot, const char *from, const char *to, bool reverse)
{
    static char keys[8];
    struct gr_store_scan *scan =
        gr_store_range_open(store, snapshot, gr_bytes_text(from), gr_bytes_text(to), reverse);
    struct gr_bytes key, value;
    size_t count = 0;
    enum gr_err err;
    while ((err = gr_store_scan_next(scan, &key, &value)) == GR_OK && count < sizeof keys - 1)
        keys[count++] = (char)key.data[0];
    assert_int_equal(err, GR_ERR_NOT_FOUND);
    gr_store_scan_close(scan);
    keys[count] = 0;
    return keys;
}

static void test_reverse_ranges(void **state)
{
    (void)state;
    test_put(store, "b", "2");
    test_put(store, "d", "4");
    test_put(store, "f", "6");
    struct gr_store_snapshot *snapshot = gr_store_snapshot_open(store);
    test_put(store, "c", "later");
    assert_string_equal(keys_of(snapshot, "a", "g", false), "bdf");
    assert_string_equal(keys_of(snapshot, "a", "g", true), "fdb");
    assert_string_equal(keys_of(snapshot, "b", "f", true), "db");
    assert_string_equal(keys_of(snapshot, "c", "e", true), "d");
    assert_string_equal(keys_of(snapshot, "a", "b", true), "");
    assert_string_equal(keys_of(snapshot, "g", "h", true), "");
    assert_string_equal(keys_of(snapshot, "d", "d", true), "");
    gr_store_snapshot_close(store, snapshot);
}

// store-4, with changes of each kind between snapshots, and snapshots closed out of order.
static void test_snapshots(void **state)
{
    (void)state;
    struct gr_store_batch *batch = gr_store_batch_new();
    struct gr_store_snapshot *empty = gr_store_snapshot_open(store);
    test_put(store, "a", "1");
    test_put(store, "b", "1");
    test_put(store, "c", "1");
    struct gr_store_snapshot *first = gr_store_snapshot_open(store);
    struct gr_store_snapshot *same = gr_store_snapshot_open(store);
    struct gr_store_scan *scan = gr_store_scan_open(store, first, text("a"), text(""));
    struct gr_bytes key, value;
    assert_int_equal(gr_store_scan_next(scan, &key, &value), GR_OK);
    gr_store_batch_delete_range(batch, text("a"), text("c"));
    gr_store_batch_put(batch, text("bb"), text("2"));
    test_apply(store, batch);
    struct gr_store_snapshot *second = gr_store_snapshot_open(store);
    test_put(store, "a", "3");
    test_put(store, "c", "3");

    assert_true(gr_bytes_equal(key, text("a"))); // still valid
    assert_int_equal(gr_store_scan_next(scan, &key, &value), GR_OK);
    assert_true(gr_bytes_equal(key, text("b")) && gr_bytes_equal(value, text("1")));
    assert_int_equal(gr_store_scan_next(scan, &key, &value), GR_OK);
    assert_true(gr_bytes_equal(key, text("c")) && gr_bytes_equal(value, text("1")));
    assert_int_equal(gr_store_scan_next(scan, &key, &value), GR_ERR_NOT_FOUND);
    gr_store_scan_close(scan);

    gr_store_snapshot_close(store, same);
    assert_string_equal(test_scan(store, empty, "", ""), "");
    assert_string_equal(test_scan(store, first, "", ""), "a=1 b=1 c=1");
    assert_string_equal(test_scan(store, second, "", ""), "bb=2 c=1");
    test_expect_at(store, first, text("b"), "1");
    test_expect_at(store, second, text("b"), NULL);
    test_expect_at(store, second, text("c"), "1");
    gr_store_snapshot_close(store, second);
    gr_store_snapshot_close(store, empty);
    assert_string_equal(test_scan(store, first, "", ""), "a=1 b=1 c=1");
    gr_store_snapshot_close(store, first);
    test_expect(store, text("a"), "3");
    test_expect(store, text("b"), NULL);
    gr_store_batch_free(batch);
}

static void test_threads(void **state)
{
    (void)state;
    gr_store_close(store);
    store = test_open(engine, test_dir("threads"), 1 << 18);
    test_from_threads(store);
}

static void *count_skipped(void *ret_count)
{
    struct gr_store_snapshot *snapshot = gr_store_snapshot_open(store);
    struct gr_store_scan *scan = gr_store_scan_open(store, snapshot, text("b"), text("c"));
    struct gr_bytes key, value;
    gr_assert(gr_store_scan_next(scan, &key, &value) == GR_OK && gr_bytes_equal(key, text("bz")));
    gr_assert(gr_store_scan_next(scan, &key, &value) == GR_ERR_NOT_FOUND);
    *(uint64_t *)ret_count = gr_store_scan_skipped(scan);
    gr_store_scan_close(scan);
    gr_store_snapshot_close(store, snapshot);
    return NULL;
}

// A scan steps over the tombstones in its own range, and over none of its neighbors.
static void test_skipped_tombstones(void **state)
{
    (void)state;
    enum { TOMBSTONES = 50 };
    struct gr_store_batch *batch = gr_store_batch_new();
    for (int i = 0; i < 3 * TOMBSTONES; i++) {
        const char key[] = {(char)('a' + i / TOMBSTONES), (char)('0' + i % TOMBSTONES)};
        gr_store_batch_delete(batch, gr_bytes(key, sizeof key));
    }
    gr_store_batch_put(batch, text("bz"), text("stays"));
    test_apply(store, batch);
    gr_store_batch_free(batch);
    uint64_t skipped = UINT64_MAX;
    pthread_t thread;
    assert_int_equal(pthread_create(&thread, NULL, count_skipped, &skipped), 0);
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_int_equal(skipped, on_disk() ? TOMBSTONES : 0);
}

// A stall leaves no trace: no number is used up and no key appears.
static void test_stall(void **state)
{
    (void)state;
    gr_store_close(store);
    store = test_open(engine, test_dir("small"), 1);
    enum { SIZE = 60000, TRIES = 20000 };
    char *bytes = malloc(SIZE);
    uint64_t random = 7, number = 0;
    for (size_t i = 0; i < SIZE; i++)
        bytes[i] = (char)test_random(&random);
    struct gr_store_batch *batch = gr_store_batch_new();
    bool was_stalled = false, said_so = false;
    for (uint64_t i = 1; i <= TRIES && !(was_stalled && said_so); i++) {
        char key[16];
        snprintf(key, sizeof(key), "%08d", (int)i);
        gr_store_batch_clear(batch);
        gr_store_batch_put(batch, text(key), gr_bytes(bytes, SIZE));
        enum gr_err err = gr_store_apply(store, batch, &number);
        said_so |= gr_store_look(store) == GR_ERR_STALLED;
        if (err == GR_ERR_STALLED) {
            was_stalled = true;
            test_expect(store, text(key), NULL);
            number = test_apply(store, batch);
        } else {
            assert_int_equal(err, GR_OK);
        }
        assert_int_equal(number, i);
    }
    assert_true(was_stalled);
    assert_true(said_so);
    assert_int_equal(test_sync(store), number);
    gr_store_batch_free(batch);
    free(bytes);
}

// A range whose deletes are more than one batch may hold is refused, whole and without damage.
static void test_too_long_range(void **state)
{
    (void)state;
    enum { KEYS = 18000, KEY_BYTES = 4000 };
    char *key = calloc(1, KEY_BYTES);
    struct gr_store_batch *batch = gr_store_batch_new();
    uint64_t number = 0;
    for (int i = 0; i < KEYS; i++) {
        snprintf(key, KEY_BYTES, "%08d", i);
        gr_store_batch_put(batch, gr_bytes(key, KEY_BYTES), text(""));
        if (i % 100 == 99) {
            number = test_apply(store, batch);
            gr_store_batch_clear(batch);
        }
    }
    gr_store_batch_delete_range(batch, text("0"), text("1"));
    uint64_t untouched = 4711;
    assert_int_equal(gr_store_apply(store, batch, &untouched), GR_ERR_INVALID);
    assert_int_equal(untouched, 4711);
    assert_non_null(strstr(gr_store_trouble(store), "Delete smaller ranges"));
    gr_store_batch_clear(batch);
    gr_store_batch_delete_range(batch, text("0"), text("00009000"));
    assert_int_equal(test_apply(store, batch), number + 1);
    snprintf(key, KEY_BYTES, "%08d", 8999);
    test_expect(store, gr_bytes(key, KEY_BYTES), NULL);
    snprintf(key, KEY_BYTES, "%08d", 9000);
    test_expect(store, gr_bytes(key, KEY_BYTES), "");
    gr_store_batch_free(batch);
    free(key);
}

// ---- checkpoint ------------------------------------------------------------------------------

static void test_checkpoint(void **state)
{
    (void)state;
    test_put(store, "a", "1");
    test_put(store, "b", "1");
    const char *copy = test_dir("copy");
    if (!on_disk()) {
        assert_int_equal(gr_store_checkpoint(store, copy), GR_ERR_INVALID);
        assert_non_null(strstr(gr_store_trouble(store), "does not support checkpoints"));
        return;
    }
    assert_int_equal(gr_store_checkpoint(store, copy), GR_OK); // nothing was synced before
    test_put(store, "a", "2");
    test_put(store, "c", "2");
    assert_int_equal(gr_store_checkpoint(store, copy), GR_ERR_INVALID); // exists
    assert_true(strlen(gr_store_trouble(store)) > 0);
    assert_int_equal(gr_store_checkpoint(store, test_dir("no/where")), GR_ERR_IO);
    struct gr_store *other = test_open(engine, copy, 0);
    struct gr_store_snapshot *snapshot = gr_store_snapshot_open(other);
    assert_string_equal(test_scan(other, snapshot, "", ""), "a=1 b=1");
    gr_store_snapshot_close(other, snapshot);
    test_put(other, "d", "3"); // the two live apart
    gr_store_close(other);
    test_expect(store, text("d"), NULL);
    test_expect(store, text("a"), "2");
}

static void test_model(void **state)
{
    (void)state;
    test_against_model(&store, test_dir("store"), on_disk());
}

int main(int count, char **arguments)
{
    engine = count > 1 ? gr_store_engine_named(arguments[1]) : NULL;
    if (engine == NULL) {
        fprintf(stderr, "usage: contract memory|rocksdb [--no-log]\n");
        return 2;
    }
    test_has_log = count != 3 || strcmp(arguments[2], "--no-log") != 0;
    if (count == 4 && strcmp(arguments[2], "--try") == 0)
        return try_open(arguments[3]);
#define CASE(function) cmocka_unit_test_setup_teardown(function, begin, end)
    const struct CMUnitTest tests[] = {
        CASE(test_open_rules),
        CASE(test_batch),
        CASE(test_apply_in_order),
        CASE(test_delete_range),
        CASE(test_odd_bytes),
        CASE(test_big_values),
        CASE(test_value_outlives_its_key),
        CASE(test_cached_reads),
        CASE(test_scan_bounds),
        CASE(test_reverse_ranges),
        CASE(test_snapshots),
        CASE(test_threads),
        CASE(test_skipped_tombstones),
        CASE(test_checkpoint),
        CASE(test_model),
        // On disk only; cmocka's TAP calls a skipped case failed, so they are left out instead.
        CASE(test_lock_of_another_process),
        CASE(test_missing_current_is_damage),
        CASE(test_stall),
        CASE(test_too_long_range),
    };
    enum { DISK_ONLY = 4 };
    size_t run = GR_COUNT(tests) - (on_disk() ? 0 : DISK_ONLY);
    return _cmocka_run_group_tests(engine->name, tests, run, NULL, NULL);
}
