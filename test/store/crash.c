// What engine `rocksdb` keeps when it is killed, cut, refused and damaged: store-2, store-3,
// store-5 and "damage is never reported as not found".
//
// The part that is killed, or whose writes fail, is this program again, started by exec (RocksDB's
// threads do not survive a fork); it reports each synced number through a pipe.
//
// GR_TEST_SEED picks other moments and places; GR_TEST_EVERY_BYTE=1 damages every byte of the
// table.
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "test/hooks.h"
#include "test/store/numbered.h"

enum { SMALL_BUFFER = 1 };

static uint64_t seed = 1978;

// ---- the part that is killed -----------------------------------------------------------------

struct writer {
    struct gr_store *store;
    uint64_t base; // number of the last batch before this run
    int report;
};

static void report(const struct writer *writer, uint64_t number)
{
    uint64_t n = writer->base + number;
    gr_assert(write(writer->report, &n, sizeof(n)) == sizeof(n));
}

static void *sync_for_ever(void *opaque)
{
    const struct writer *writer = opaque;
    for (uint64_t before = 0;;) {
        uint64_t number = 0;
        gr_assert(gr_store_sync(writer->store, &number) == GR_OK);
        if (number > before)
            report(writer, number);
        before = number;
    }
    return NULL;
}

static int write_for_ever(const char *dir, int to, uint64_t buffer_bytes)
{
    struct writer writer = {.store = test_open(&gr_store_rocksdb, dir, buffer_bytes), .report = to};
    writer.base = numbered_last(writer.store);
    report(&writer, 0);
    pthread_t thread;
    gr_assert(pthread_create(&thread, NULL, sync_for_ever, &writer) == 0);
    numbered_write(writer.store, writer.base + 1, UINT64_MAX);
    return 0;
}

// ---- the part whose writes fail --------------------------------------------------------------

// Who is the first to be refused: one that syncs after each batch, one that never syncs, so that
// a checkpoint fails, or two threads that apply and sync as fast as
// they can.
enum refused { REFUSED_SYNC, REFUSED_APPLY, REFUSED_EITHER };

// How it ended.
static void *sync_until_refused(void *opaque)
{
    const struct writer *writer = opaque;
    enum gr_err err = GR_OK;
    while (err == GR_OK) {
        uint64_t number = 0;
        err = gr_store_sync(writer->store, &number);
        if (err == GR_OK)
            report(writer, number);
    }
    gr_assert(err == GR_ERR_IO);
    return NULL;
}

static void write_all(struct writer *writer, struct gr_store_batch *batch, enum refused who)
{
    uint64_t number = 0, n = 50;
    enum gr_err err = GR_OK;
    while (err == GR_OK && n < 20000) {
        numbered_fill(batch, ++n);
        err = gr_store_apply_patiently(writer->store, batch, &number);
        while (err == GR_ERR_STALLED)
            err = gr_store_apply_patiently(writer->store, batch, &number);
        if (err != GR_OK || who != REFUSED_SYNC)
            continue;
        err = gr_store_sync(writer->store, &number);
        if (err == GR_OK)
            report(writer, number);
    }
    gr_assert(err == GR_ERR_IO);
}

// Files may not grow beyond 256 KiB.
static int write_until_refused(const char *dir, int to, enum refused who)
{
    signal(SIGXFSZ, SIG_IGN);
    struct writer writer = {.store = test_open(&gr_store_rocksdb, dir, 1 << 20), .report = to};
    struct gr_store *store = writer.store;
    numbered_write(store, 1, 50);
    report(&writer, test_sync(store));
    const struct rlimit limit = {.rlim_cur = 256 << 10, .rlim_max = RLIM_INFINITY};
    gr_assert(setrlimit(RLIMIT_FSIZE, &limit) == 0);

    struct gr_store_batch *batch = gr_store_batch_new();
    pthread_t thread;
    if (who == REFUSED_EITHER)
        gr_assert(pthread_create(&thread, NULL, sync_until_refused, &writer) == 0);
    write_all(&writer, batch, who);
    if (who == REFUSED_EITHER)
        gr_assert(pthread_join(thread, NULL) == 0);
    gr_assert(strstr(gr_store_trouble(store), "too large") != NULL);

    // store-5: nothing is written any more, even if the world is well again; reads go on.
    const struct rlimit none = {.rlim_cur = RLIM_INFINITY, .rlim_max = RLIM_INFINITY};
    gr_assert(setrlimit(RLIMIT_FSIZE, &none) == 0);
    uint64_t number = 4711;
    for (int i = 0; i < 3; i++) {
        gr_assert(gr_store_sync(store, &number) == GR_ERR_IO);
        gr_assert(gr_store_apply(store, batch, &number) == GR_ERR_IO);
        gr_assert(number == 4711);
    }
    gr_assert(numbered_verify(store) >= 50);
    gr_store_batch_free(batch);
    gr_store_close(store);
    return 0;
}

// ---- parents ---------------------------------------------------------------------------------

static int begin(void **state)
{
    (void)state;
    test_dir_make();
    return 0;
}

static int end(void **state)
{
    (void)state;
    test_dir_remove();
    return 0;
}

static pid_t start(const char *mode, const char *dir, int *ret_from)
{
    int ends[2];
    assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
    pid_t child = fork();
    if (child == 0) {
        char to[16];
        int copy = dup(ends[1]); // survives exec
        snprintf(to, sizeof(to), "%d", copy);
        execl("/proc/self/exe", "crash", mode, dir, to, NULL);
        _exit(100);
    }
    close(ends[1]);
    *ret_from = ends[0];
    return child;
}

static void test_kill(void **state)
{
    (void)state;
    enum { ROUNDS = 16 };
    const char *dir = test_dir("killed");
    uint64_t random = seed, synced = 0, lost = 0, total = 0;
    for (int round = 0; round < ROUNDS; round++) {
        int from = -1;
        pid_t child = start(round % 2 == 0 ? "--write" : "--write-small", dir, &from);
        uint64_t n = 0;
        assert_int_equal(read(from, &n, sizeof(n)), sizeof(n)); // it is under way
        assert_int_equal(n, total);
        // Right after a report, when a promise that came too early is most likely not yet kept.
        for (uint64_t reports = test_random(&random) % 30; reports > 0; reports--)
            assert_int_equal(read(from, &n, sizeof(n)), sizeof(n));
        assert_int_equal(kill(child, SIGKILL), 0);
        do {
            assert_true(n >= synced);
            synced = n;
        } while (read(from, &n, sizeof(n)) == sizeof(n));
        close(from);
        int status = 0;
        assert_int_equal(waitpid(child, &status, 0), child);
        assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
        struct gr_store *store = test_open(&gr_store_rocksdb, dir, SMALL_BUFFER);
        total = numbered_verify(store);
        gr_store_close(store);
        assert_true(total >= synced);
        lost += total - synced;
    }
    assert_true(synced > 0);
    print_message("# %d kills, %llu batches kept, %llu of them beyond a sync\n", ROUNDS,
        (unsigned long long)total, (unsigned long long)lost);
}

static void refused(const char *mode)
{
    const char *dir = test_dir("refused");
    int from = -1, status = 0;
    pid_t child = start(mode, dir, &from);
    uint64_t n = 0, synced = 0;
    while (read(from, &n, sizeof(n)) == sizeof(n))
        synced = n;
    close(from);
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), 0);
    struct gr_store *store = test_open(&gr_store_rocksdb, dir, 0);
    uint64_t last = numbered_verify(store);
    assert_true(synced >= 50 && last >= synced);
    numbered_write(store, last + 1, last + 10); // the store is well again
    test_sync(store);
    gr_store_close(store);
}

static void test_refused_sync(void **state)
{
    (void)state;
    refused("--refused-sync");
}

static void test_refused_apply(void **state)
{
    (void)state;
    refused("--refused-apply");
}

// A log failure on one thread must not abort another thread that is in the middle of a
// write.
static void test_refused_either(void **state)
{
    (void)state;
    enum { ROUNDS = 40 };
    for (int round = 0; round < ROUNDS; round++) {
        refused("--refused-either");
        test_dir_remove();
        test_dir_make();
    }
}

// rocksdb-1. A power cut leaves any beginning of RocksDB's log, a bad disk any byte of it: what is recovered is a
// prefix, and what is written after that stays.
static void test_cut_log(void **state)
{
    (void)state;
    enum { CUTS = 30, BATCHES = 120 };
    char log[1024];
    test_has_log = false;
    struct gr_store *store = test_open(&gr_store_rocksdb, test_dir("whole"), 0);
    test_has_log = true;
    for (uint64_t n = 1; n <= BATCHES; n++) {
        numbered_write(store, n, n);
        assert_int_equal(test_sync(store), n);
    }
    gr_store_close(store);
    uint64_t random = seed;
    for (int cut = 0; cut < CUTS; cut++) {
        const char *dir = test_dir("cut");
        test_dir_copy(test_dir("whole"), dir);
        assert_true(test_file_find(dir, ".log", 0, log, sizeof(log)));
        struct stat about;
        assert_int_equal(stat(log, &about), 0);
        off_t at = (off_t)(test_random(&random) % (uint64_t)about.st_size);
        if (cut % 3 == 0) {
            test_flip_bit(log, at, cut % 8);
        } else {
            assert_int_equal(truncate(log, at), 0);
            if (cut % 3 == 1) // zeros where the rest was, as some file systems leave it
                assert_int_equal(truncate(log, about.st_size), 0);
        }
        store = test_open(&gr_store_rocksdb, dir, 0);
        uint64_t last = numbered_verify(store);
        assert_true(last < BATCHES);
        numbered_write(store, last + 1, last + 5);
        test_sync(store);
        gr_store_close(store);
        store = test_open(&gr_store_rocksdb, dir, 0);
        assert_int_equal(numbered_verify(store), last + 5);
        gr_store_close(store);
    }
}

// ---- damage ----------------------------------------------------------------------------------

enum { DAMAGE_BATCHES = 30, DAMAGE_FROM = 8, DAMAGE_TO = 14, TABLES = 2 };

static bool is_deleted(uint64_t n)
{
    return n >= DAMAGE_FROM && n < DAMAGE_TO;
}

// Two tables, one above the other: the lower has a stale value for every key, so that a read which
// passes over damage in the upper gives itself away. Closing moves the log into a table.
static void build_for_damage(const char *dir)
{
    char from[32], to[32];
    struct gr_store *store = test_open(&gr_store_rocksdb, dir, 0);
    struct gr_store_batch *batch = gr_store_batch_new();
    for (uint64_t n = 1; n <= DAMAGE_BATCHES; n++)
        for (int i = 0; i < KEYS_OF_BATCH; i++)
            gr_store_batch_put(batch, numbered_key(from, n, i), numbered_value(n + 1000, i));
    test_apply(store, batch);
    gr_store_close(store);
    store = test_open(&gr_store_rocksdb, dir, 0);
    numbered_write(store, 1, DAMAGE_BATCHES);
    gr_store_batch_clear(batch);
    gr_store_batch_delete_range(
        batch, numbered_key(from, DAMAGE_FROM, 0), numbered_key(to, DAMAGE_TO, 0));
    test_apply(store, batch);
    gr_store_batch_free(batch);
    gr_store_close(store);
    store = test_open(&gr_store_rocksdb, dir, 0);
    gr_store_close(store);
    char table[1024];
    assert_true(test_file_find(dir, ".sst", TABLES - 1, table, sizeof(table)));
    assert_false(test_file_find(dir, ".sst", TABLES, table, sizeof(table)));
}

// Every answer is the truth or CORRUPT; answers how many were CORRUPT.
static int read_damaged(struct gr_store *store)
{
    char text[32];
    int corrupt = 0;
    for (uint64_t n = 1; n <= DAMAGE_BATCHES + 1; n++) {
        for (int i = 0; i < KEYS_OF_BATCH; i++) {
            struct gr_store_value value;
            struct gr_bytes key = numbered_key(text, n, i);
            bool there = n <= DAMAGE_BATCHES && !is_deleted(n);
            enum gr_err err = gr_store_get(store, key, GR_STORE_READ_ANY, &value);
            corrupt += err == GR_ERR_CORRUPT;
            if (err == GR_ERR_CORRUPT)
                continue;
            assert_int_equal(err, there ? GR_OK : GR_ERR_NOT_FOUND);
            if (err == GR_OK) {
                assert_true(gr_bytes_equal(value.bytes, numbered_value(n, i)));
                gr_store_value_done(store, &value);
            }
        }
    }
    struct gr_store_snapshot *snapshot = gr_store_snapshot_open(store);
    struct gr_store_scan *scan =
        gr_store_scan_open(store, snapshot, gr_bytes_text("n"), gr_bytes_text("o"));
    struct gr_bytes key, value;
    enum gr_err err = GR_OK;
    for (uint64_t n = 1; n <= DAMAGE_BATCHES && err == GR_OK; n++) {
        for (int i = 0; i < KEYS_OF_BATCH && err == GR_OK && !is_deleted(n); i++) {
            err = gr_store_scan_next(scan, &key, &value);
            if (err != GR_OK)
                break;
            assert_true(gr_bytes_equal(key, numbered_key(text, n, i)));
            assert_true(gr_bytes_equal(value, numbered_value(n, i)));
        }
    }
    if (err == GR_OK)
        assert_int_equal(gr_store_scan_next(scan, &key, &value), GR_ERR_NOT_FOUND);
    else
        assert_int_equal(err, GR_ERR_CORRUPT);
    if (err != GR_OK) // over is over
        assert_int_equal(gr_store_scan_next(scan, &key, &value), GR_ERR_CORRUPT);
    gr_store_scan_close(scan);
    gr_store_snapshot_close(store, snapshot);
    return corrupt + (err == GR_ERR_CORRUPT);
}

struct damage {
    int by_read, by_open, harmless; // bytes, by who noticed
};

static void damage_byte(
    const char *pristine, const char *dir, int nth, off_t at, int bit, struct damage *damage)
{
    char table[1024], why[512];
    test_dir_copy(pristine, dir);
    assert_true(test_file_find(dir, ".sst", nth, table, sizeof(table)));
    test_flip_bit(table, at, bit);
    struct gr_store_options options = {.create = false};
    struct gr_store *store = NULL;
    enum gr_err err = gr_store_open(&gr_store_rocksdb, dir, &options, &store, why, sizeof(why));
    if (err == GR_OK) {
        *(read_damaged(store) > 0 ? &damage->by_read : &damage->harmless) += 1;
        gr_store_close(store);
    } else {
        if (err != GR_ERR_CORRUPT)
            fail_msg("byte %lld: %s", (long long)at, why);
        damage->by_open++;
    }
}

static void test_damaged_table(void **state)
{
    (void)state;
    char table[1024], pristine[1024], dir[1024];
    snprintf(pristine, sizeof(pristine), "%s", test_dir("pristine"));
    snprintf(dir, sizeof(dir), "%s", test_dir("damaged"));
    build_for_damage(pristine);
    test_dir_copy(pristine, dir);
    struct gr_store *store = test_open(&gr_store_rocksdb, dir, 0);
    assert_int_equal(read_damaged(store), 0);
    gr_store_close(store);

    uint64_t random = seed;
    struct damage damage = {0};
    for (int nth = 0; nth < TABLES; nth++) {
        assert_true(test_file_find(pristine, ".sst", nth, table, sizeof(table)));
        struct stat about;
        assert_int_equal(stat(table, &about), 0);
        off_t at = 0;
        while (at < about.st_size) {
            int bit = (int)(test_random(&random) % 8);
            damage_byte(pristine, dir, nth, at, bit, &damage);
            // The tail (filter, index, properties, footer) is looked at more closely.
            off_t tail = about.st_size - 3000;
            uint64_t step = at < tail ? (uint64_t)tail / 15 : 150;
            off_t next = at + 1 + (off_t)(test_random(&random) % (2 * step));
            at = at < tail ? GR_MIN(next, tail) : next;
        }
    }
    print_message("# damaged bytes: %d seen by reads, %d by open, %d harmless\n", damage.by_read,
        damage.by_open, damage.harmless);
    assert_true(damage.by_read > 0);
}

// A compaction that meets damage breaks the store (store-5), and takes nothing away.
static void test_compaction_meets_damage(void **state)
{
    (void)state;
    enum { FLUSHES = 40 };
    char dir[1024], table[1024], name[32];
    snprintf(dir, sizeof(dir), "%s", test_dir("compacted"));
    build_for_damage(dir);
    assert_true(test_file_find(dir, ".sst", TABLES - 1, table, sizeof(table)));
    test_flip_bit(table, 20000, 3); // in the second of three data blocks
    struct gr_store *store = test_open(&gr_store_rocksdb, dir, 0);
    int corrupt = read_damaged(store);
    assert_true(corrupt > 0);
    struct gr_store_batch *batch = gr_store_batch_new();
    gr_store_batch_put(batch, gr_bytes_text("a"), gr_bytes_text("first in order"));
    gr_store_batch_put(batch, gr_bytes_text("z"), gr_bytes_text("last in order"));
    uint64_t number = 0;
    enum gr_err err = GR_OK;
    for (int i = 0; i < FLUSHES && err == GR_OK; i++) {
        err = gr_store_apply(store, batch, &number);
        snprintf(name, sizeof(name), "flush%d", i);
        if (err == GR_OK && gr_store_checkpoint(store, test_dir(name)) != GR_OK)
            usleep(10000);
    }
    assert_int_equal(err, GR_ERR_CORRUPT);
    assert_int_equal(gr_store_sync(store, &number), GR_ERR_CORRUPT);
    assert_int_equal(gr_store_apply(store, batch, &number), GR_ERR_CORRUPT);
    assert_int_equal(read_damaged(store), corrupt);
    gr_store_batch_free(batch);
    gr_store_close(store);
}

int main(int count, char **arguments)
{
    if (getenv("GR_TEST_SEED") != NULL)
        seed = strtoull(getenv("GR_TEST_SEED"), NULL, 0);
    if (count == 4 && strcmp(arguments[1], "--write") == 0)
        return write_for_ever(arguments[2], atoi(arguments[3]), 0);
    if (count == 4 && strcmp(arguments[1], "--write-small") == 0)
        return write_for_ever(arguments[2], atoi(arguments[3]), SMALL_BUFFER);
    if (count == 4 && strcmp(arguments[1], "--refused-sync") == 0)
        return write_until_refused(arguments[2], atoi(arguments[3]), REFUSED_SYNC);
    if (count == 4 && strcmp(arguments[1], "--refused-apply") == 0)
        return write_until_refused(arguments[2], atoi(arguments[3]), REFUSED_APPLY);
    if (count == 4 && strcmp(arguments[1], "--refused-either") == 0)
        return write_until_refused(arguments[2], atoi(arguments[3]), REFUSED_EITHER);
#define CASE(function) cmocka_unit_test_setup_teardown(function, begin, end)
    const struct CMUnitTest tests[] = {
        CASE(test_kill),
        CASE(test_refused_sync),
        CASE(test_refused_apply),
        CASE(test_refused_either),
        CASE(test_cut_log),
        CASE(test_damaged_table),
        CASE(test_compaction_meets_damage),
    };
    return cmocka_run_group_tests_name("crash", tests, NULL, NULL);
}
