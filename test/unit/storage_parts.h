// A storage over an engine with faults on command, and a node's part played by hand. Include after
// cmocka.h.
#ifndef GR_TEST_STORAGE_PARTS_H
#define GR_TEST_STORAGE_PARTS_H

#include <stdatomic.h>
#include <uv.h>

#include "shell/storage/storage.h"
#include "test/hooks.h"

struct faulty {
    struct gr_store base;
    struct gr_store *inner;
};

static atomic_bool cold; // a cached read says WOULD_BLOCK
static _Atomic(enum gr_err) apply_fault, sync_fault, look_fault;
static atomic_bool slow;      // gr_store_look says so
static atomic_bool sync_held; // a sync does not return
static atomic_int syncs_waiting, thread_applies, loop_applies;
static bool disk_stays;       // what was applied outlives a close
static struct gr_store *disk; // meanwhile

static struct gr_store *inner_of(struct gr_store *store)
{
    return ((struct faulty *)store)->inner;
}

static const struct gr_store_engine engine;

static enum gr_err faulty_open(const char *dir, const struct gr_store_options *options,
    struct gr_store **ret_store, char *ret_why, size_t why_size)
{
    struct faulty *faulty = gr_hook_memory(NULL, sizeof(*faulty));
    faulty->base.engine = &engine;
    faulty->inner = disk;
    disk = NULL;
    if (faulty->inner == NULL)
        assert_int_equal(
            gr_store_open(&gr_store_memory, dir, options, &faulty->inner, ret_why, why_size),
            GR_OK);
    *ret_store = &faulty->base;
    return GR_OK;
}

static void faulty_close(struct gr_store *store)
{
    if (disk_stays)
        disk = inner_of(store);
    else
        gr_store_close(inner_of(store));
    gr_hook_memory(store, 0);
}

static enum gr_err faulty_get(struct gr_store *store, struct gr_bytes key, enum gr_store_read mode,
    struct gr_store_value *ret_value)
{
    if (mode == GR_STORE_READ_CACHED && cold)
        return GR_ERR_WOULD_BLOCK;
    return gr_store_get(inner_of(store), key, mode, ret_value);
}

static void faulty_value_done(struct gr_store *store, struct gr_store_value *value)
{
    gr_store_value_done(inner_of(store), value);
}

static enum gr_err faulty_apply(
    struct gr_store *store, const struct gr_store_batch *batch, bool patient, uint64_t *ret_number)
{
    enum gr_err fault = apply_fault;
    atomic_fetch_add(patient ? &thread_applies : &loop_applies, 1);
    if (patient && fault == GR_ERR_STALLED)
        uv_sleep(1);
    return fault != GR_OK ? fault : gr_store_apply(inner_of(store), batch, ret_number);
}

static enum gr_err faulty_sync(struct gr_store *store, uint64_t *ret_number)
{
    enum gr_err err = gr_store_sync(inner_of(store), ret_number);
    syncs_waiting++;
    while (sync_held)
        uv_sleep(1);
    syncs_waiting--;
    enum gr_err fault = sync_fault;
    return fault != GR_OK ? fault : err;
}

static enum gr_err faulty_look(struct gr_store *store)
{
    (void)store;
    enum gr_err fault = look_fault;
    return fault != GR_OK ? fault : slow ? GR_ERR_STALLED : GR_OK;
}

static struct gr_store_snapshot *faulty_snapshot_open(struct gr_store *store)
{
    return gr_store_snapshot_open(inner_of(store));
}

static void faulty_snapshot_close(struct gr_store *store, struct gr_store_snapshot *snapshot)
{
    gr_store_snapshot_close(inner_of(store), snapshot);
}

static enum gr_err faulty_snapshot_get(struct gr_store *store, struct gr_store_snapshot *snapshot,
    struct gr_bytes key, struct gr_store_value *ret_value)
{
    return gr_store_snapshot_get(inner_of(store), snapshot, key, ret_value);
}

static struct gr_store_scan *faulty_scan_open(struct gr_store *store,
    struct gr_store_snapshot *snapshot, struct gr_bytes from, struct gr_bytes to)
{
    return gr_store_memory.scan_open(inner_of(store), snapshot, from, to);
}

static enum gr_err faulty_scan_next(
    struct gr_store_scan *scan, struct gr_bytes *ret_key, struct gr_bytes *ret_value)
{
    return gr_store_memory.scan_next(scan, ret_key, ret_value);
}

static void faulty_scan_close(struct gr_store_scan *scan)
{
    gr_store_memory.scan_close(scan);
}

static const char *faulty_trouble(struct gr_store *store)
{
    (void)store;
    return "made up";
}

static const struct gr_store_engine engine = {
    .name = "faulty",
    .open = faulty_open,
    .close = faulty_close,
    .get = faulty_get,
    .value_done = faulty_value_done,
    .apply = faulty_apply,
    .sync = faulty_sync,
    .look = faulty_look,
    .snapshot_open = faulty_snapshot_open,
    .snapshot_close = faulty_snapshot_close,
    .snapshot_get = faulty_snapshot_get,
    .scan_open = faulty_scan_open,
    .scan_next = faulty_scan_next,
    .scan_close = faulty_scan_close,
    .trouble = faulty_trouble,
};

enum { PARTITIONS = 16 };
static const struct gr_actor self = {7, (uint64_t)1 << 32 | 99};

// ---- a node's part, played by hand -------------------------------------------------------------

static uv_loop_t loop;
static struct gr_storage *storage;
static struct gr_arena arena;
static uint64_t writes;
static uint64_t counters[PARTITIONS];
static size_t blocks;
static bool put_urgent;

static inline void open_storage(struct gr_span sync_interval)
{
    char why[512];
    struct gr_storage_config config = {.engine = &engine,
        .dir = "",
        .partitions = PARTITIONS,
        .loop = &loop,
        .sync_interval = sync_interval};
    assert_int_equal(gr_storage_open(&config, &storage, why, sizeof(why)), GR_OK);
    gr_storage_begin(storage, self);
    writes = 0;
}

static inline int set_up(void **state)
{
    (void)state;
    thread_applies = loop_applies = 0;
    cold = slow = sync_held = disk_stays = put_urgent = false;
    apply_fault = sync_fault = look_fault = GR_OK;
    writes = 0;
    memset(counters, 0, sizeof(counters));
    blocks = gr_test_blocks();
    assert_int_equal(uv_loop_init(&loop), 0);
    open_storage((struct gr_span){0});
    return 0;
}

static inline int tear_down(void **state)
{
    (void)state;
    sync_held = disk_stays = false;
    gr_storage_close(storage);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
    gr_arena_deinit(&arena);
    assert_int_equal(gr_test_blocks(), blocks);
    return 0;
}

static inline struct gr_key key_of(const char *name)
{
    return gr_key_make(gr_bytes_text("default"), gr_bytes_text(name));
}

static inline uint32_t partition_of(const char *name)
{
    return key_of(name).slot / (GR_SLOTS / PARTITIONS);
}

// One sibling, its dot the partition's next, the clock without a gap.
static inline void put_due(const char *name, const char *value, int64_t due_ms)
{
    struct gr_key key = key_of(name);
    uint32_t partition = partition_of(name);
    uint64_t counter = ++counters[partition];
    struct gr_sibling sibling = {
        .dot = {self, counter},
        .origin = {counter << 16, {1, counter}},
        .expires = {due_ms},
        .value = gr_bytes_text(value),
    };
    struct gr_record record = {.sibling = &sibling, .count = 1};
    struct gr_clock_row row = {.actor = self, .base = counter};
    const struct gr_clock_row *rows[] = {&row};
    struct gr_wall due = {due_ms};
    struct gr_store_write write = {
        .number = ++writes,
        .partition = partition,
        .key = key,
        .record = &record,
        .row = rows,
        .row_count = 1,
        .counter = counter,
        .count = (int64_t)counter,
        .due_add = &due,
        .due_add_count = due_ms != 0,
        .leftover = strcmp(value, "leftover") == 0,
        .sync = put_urgent,
    };
    gr_storage_write(storage, &write);
}

static inline void put(const char *name, const char *value)
{
    put_due(name, value, 0);
}

static inline void read_key(uint64_t ticket, const char *name)
{
    struct gr_key key = key_of(name);
    gr_storage_read(storage, ticket, &key, &GR_SCOPE_ALL, false);
}

// The next event, waiting for it; fails the test after 5 s.
static inline struct gr_event wait_event(void)
{
    struct gr_event event;
    for (int i = 0; i < 5000; i++) {
        if (gr_storage_next(storage, &event))
            return event;
        uv_run(&loop, UV_RUN_NOWAIT);
        uv_sleep(1);
    }
    fail_msg("no event within 5 s");
    return event;
}

static inline struct gr_event wait_type(enum gr_event_type type)
{
    struct gr_event event = wait_event();
    assert_int_equal(event.type, type);
    return event;
}

static inline void expect_nothing(void)
{
    struct gr_event event;
    for (int i = 0; i < 20; i++) {
        assert_false(gr_storage_next(storage, &event));
        uv_run(&loop, UV_RUN_NOWAIT);
        uv_sleep(1);
    }
}

static inline void expect_read(uint64_t ticket, const char *value)
{
    struct gr_event event = wait_type(GR_EVENT_READ_DONE);
    assert_true(event.ticket == ticket);
    assert_int_equal(event.status, GR_OK);
    assert_int_equal(event.record.count, 1);
    assert_true(gr_bytes_equal(event.record.sibling[0].value, gr_bytes_text(value)));
}

static inline void expect_no_read(uint64_t ticket, enum gr_err status)
{
    struct gr_event event = wait_type(GR_EVENT_READ_DONE);
    assert_true(event.ticket == ticket);
    assert_int_equal(event.status, status);
    assert_int_equal(event.record.count, 0);
}

// The next event that is no news of a sync, while the loop turns as a server's does.
static inline struct gr_event turn_until(enum gr_event_type type)
{
    struct gr_event event;
    for (int i = 0; i < 5000; i++) {
        gr_storage_commit(storage);
        while (gr_storage_next(storage, &event))
            if (event.type == type)
                return event;
        uv_run(&loop, UV_RUN_NOWAIT);
        uv_sleep(1);
    }
    fail_msg("no such event within 5 s");
    return event;
}

#endif
