// Applies and syncs batches in the `rocksdb` engine. See rocksdb.c.
//
//      apply   the batch's rows enter the active buffer, and wait in `unsynced`
//      sync    those rows are written to the redo log
//      full    the buffer is frozen, and the next generation begins (rocksdb_checkpoint.c)
//
//   rocksdb_write-1  A batch enters the buffer and `unsynced` under one lock, where it gets its number.
//   rocksdb_write-2  An apply touches no file, unless it deletes a range. A disk that hangs thus holds up only the
//       syncs, until both buffers are full.
//   rocksdb_write-3  A batch belongs to one generation, which ends when its rows reach generation_bytes, or its buffer half as much again.
//       Both buffers together stay within twice that size. The next one begins only when the checkpoint before it is complete.
//   rocksdb_write-4  While level 0 has more tables than it should, batches pass at a rate that falls to 0 with that
//       number. RocksDB's own delays are off, because they would stop a checkpoint and then all writes at once.
//   rocksdb_write-5  A value with an unchanged body is logged and stored as its header alone (split.c).
//   rocksdb_write-6  Until the store has a redo log, a sync writes the rows to RocksDB and syncs RocksDB's log.
//       Release 0.5.0 can open such a store.
//
// Owns: rocks->writes. Limits: the range deletes of one batch expand to at most RANGE_BYTES_MAX.
#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "store/rocks.h"
#include "store/split.h"

enum {
    LOOP_BATCH_BYTES_MAX =
        1 << 20,              // A larger batch takes too long for a caller that does not wait.
    KEPT_BYTES_MAX = 1 << 20, // of a writer between two uses
    RANGE_BYTES_MAX = 64 << 20,
    PACED_BYTES_PER_S = 16 << 20,
    PATIENCE_NS = 100000000,
    RETRY_NS = 1000000,
    UNLOGGED_SHARE = 8, // Without a redo log, RocksDB's memtables have the rows too.
};

void gr_rocks_writes_init(struct gr_rocks *rocks)
{
    struct gr_rocks_writes *writes = &rocks->writes;
    struct gr_writer *writer[] = {
        &writes->rows, &writes->split, &writes->unsynced, &writes->ended, &writes->syncing};
    for (size_t i = 0; i < GR_COUNT(writer); i++)
        gr_writer_init(writer[i], SIZE_MAX);
    rocks->active = gr_write_buffer_new(&rocks->lock);
}

void gr_rocks_writes_deinit(struct gr_rocks *rocks)
{
    struct gr_rocks_writes *writes = &rocks->writes;
    struct gr_writer *writer[] = {
        &writes->rows, &writes->split, &writes->unsynced, &writes->ended, &writes->syncing};
    for (size_t i = 0; i < GR_COUNT(writer); i++)
        gr_writer_deinit(writer[i]);
    gr_write_buffer_free(rocks->active);
    if (rocks->frozen != NULL)
        gr_write_buffer_free(rocks->frozen);
}

static void reset(struct gr_writer *writer)
{
    if (writer->capacity > KEPT_BYTES_MAX)
        gr_writer_deinit(writer);
    gr_writer_clear(writer);
}

static void swap(struct gr_writer *a, struct gr_writer *b)
{
    struct gr_writer kept = *a;
    *a = *b;
    *b = kept;
}

// ---- from changes to rows --------------------------------------------------------------------

static void add_delete(struct gr_rocks_writes *writes, struct gr_bytes key)
{
    gr_row_write(&writes->rows, (struct gr_row){.kind = GR_ROW_DELETE, .key = key});
}

// rocksdb_write-5.
static void add_put(struct gr_rocks_writes *writes, const struct gr_store_change *put)
{
    struct gr_row row = {GR_ROW_PUT, put->key, put->value};
    if (put->body.size > 0 || gr_split_is(put->value)) {
        reset(&writes->split);
        gr_split_write(&writes->split, put->value, put->body);
        row.kind = put->body.is_unchanged ? GR_ROW_HEADER : GR_ROW_PUT;
        row.value = gr_writer_bytes(&writes->split);
    }
    gr_row_write(&writes->rows, row);
}

// rocksdb-4. Deletes the keys that the store has in the range, and those that the batch has put before it.
static enum gr_err add_range(
    struct gr_rocks *rocks, const struct gr_store_batch *batch, const struct gr_store_change *range)
{
    struct gr_store_change earlier;
    for (size_t offset = 0;
        gr_store_batch_next(batch, &offset, &earlier) && earlier.key.data != range->key.data;)
        if (earlier.kind == GR_STORE_PUT && gr_bytes_compare(range->key, earlier.key) <= 0 &&
            gr_bytes_compare(earlier.key, range->value) < 0)
            add_delete(&rocks->writes, earlier.key);
    struct gr_store_snapshot *snapshot = gr_store_snapshot_open(&rocks->base);
    struct gr_store_scan *scan =
        gr_store_scan_open(&rocks->base, snapshot, range->key, range->value);
    struct gr_bytes key, value;
    enum gr_err err = GR_OK;
    while (rocks->writes.rows.size <= RANGE_BYTES_MAX &&
           (err = gr_store_scan_next(scan, &key, &value)) == GR_OK)
        add_delete(&rocks->writes, key);
    gr_store_scan_close(scan);
    gr_store_snapshot_close(&rocks->base, snapshot);
    if (err != GR_OK)
        return err == GR_ERR_NOT_FOUND ? GR_OK : gr_rocks_breaks(rocks, err);
    gr_rocks_say(
        rocks, "The range delete covers too many keys for one batch. Delete smaller ranges.");
    return GR_ERR_INVALID;
}

static enum gr_err make_rows(struct gr_rocks *rocks, const struct gr_store_batch *batch)
{
    enum gr_err err = GR_OK;
    struct gr_store_change change;
    for (size_t offset = 0; err == GR_OK && gr_store_batch_next(batch, &offset, &change);) {
        if (change.kind == GR_STORE_PUT)
            add_put(&rocks->writes, &change);
        else if (change.kind == GR_STORE_DELETE)
            add_delete(&rocks->writes, change.key);
        else
            err = add_range(rocks, batch, &change);
    }
    gr_assert(!rocks->writes.rows.bad);
    return err;
}

// ---- admission -------------------------------------------------------------------------------

static int64_t now_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}

// With the lock.
static bool is_full(const struct gr_rocks *rocks)
{
    uint64_t limit = rocks->generation_bytes / (rocks->is_logged ? 1 : UNLOGGED_SHARE);
    uint64_t memory = limit / 2 * 3; // A small row takes much more memory than log.
    if (rocks->frozen != NULL)
        memory = GR_MIN(memory, 2 * limit - GR_MIN(gr_write_buffer_bytes(rocks->frozen), memory));
    return rocks->writes.logged_bytes >= limit || gr_write_buffer_bytes(rocks->active) >= memory;
}

void gr_rocks_freeze(struct gr_rocks *rocks)
{
    struct gr_rocks_writes *writes = &rocks->writes;
    gr_assert(rocks->may_freeze && rocks->frozen == NULL && !writes->has_ended);
    rocks->may_freeze = false;
    rocks->frozen = rocks->active;
    rocks->active = gr_write_buffer_new(&rocks->lock);
    swap(&writes->ended, &writes->unsynced);
    writes->has_ended = true;
    writes->logged_bytes = 0;
    pthread_cond_broadcast(&rocks->changed);
}

// rocksdb_write-3. False: both buffers are in use.
static bool has_room(struct gr_rocks *rocks)
{
    pthread_mutex_lock(&rocks->lock);
    if (is_full(rocks) && rocks->may_freeze)
        gr_rocks_freeze(rocks);
    bool has = !is_full(rocks);
    pthread_mutex_unlock(&rocks->lock);
    return has;
}

// rocksdb_write-4. Bytes per second; UINT64_MAX: there is no limit.
static uint64_t allowed_rate(const struct gr_rocks *rocks)
{
    const struct gr_rocks_levels *levels = gr_rocks_levels(rocks);
    uint64_t tables = atomic_load(&rocks->first_tables);
    if (tables < levels->slow_tables)
        return UINT64_MAX;
    return PACED_BYTES_PER_S * (levels->stop_tables - GR_MIN(tables, levels->stop_tables)) /
           (levels->stop_tables - levels->slow_tables);
}

static enum gr_err admit(struct gr_rocks *rocks, bool patient)
{
    for (int64_t began_ns = 0;;) {
        enum gr_err err = (enum gr_err)atomic_load(&rocks->broken);
        uint64_t rate = allowed_rate(rocks);
        bool is_due = rate == UINT64_MAX || (rate > 0 && now_ns() >= rocks->writes.paced_until_ns);
        if (err != GR_OK || (is_due && has_room(rocks)))
            return err;
        began_ns = began_ns != 0 ? began_ns : now_ns();
        if (!patient || now_ns() - began_ns >= PATIENCE_NS)
            return GR_ERR_STALLED;
        (void)nanosleep(&(struct timespec){.tv_nsec = RETRY_NS}, NULL);
        gr_rocks_pace_look(rocks);
    }
}

enum gr_err gr_rocks_apply(
    struct gr_store *store, const struct gr_store_batch *batch, bool patient, uint64_t *ret_number)
{
    struct gr_rocks *rocks = (struct gr_rocks *)store;
    struct gr_rocks_writes *writes = &rocks->writes;
    enum gr_err err = admit(rocks, patient);
    if (err == GR_OK && !patient && gr_store_batch_size(batch) > LOOP_BATCH_BYTES_MAX)
        err = GR_ERR_STALLED;
    if (err == GR_OK)
        err = make_rows(rocks, batch);
    if (err == GR_OK) {
        struct gr_bytes rows = gr_writer_bytes(&writes->rows);
        pthread_mutex_lock(&rocks->lock); // rocksdb_write-1
        *ret_number = ++rocks->applied;
        gr_assert(gr_write_buffer_add(rocks->active, rows, rocks->applied));
        if (gr_write_buffer_is_crowded(rocks->active))
            pthread_cond_broadcast(&rocks->changed);
        writes->logged_bytes += rows.size;
        if (writes->unsynced.size == 0)
            swap(&writes->unsynced, &writes->rows);
        else
            gr_write_bytes(&writes->unsynced, rows);
        pthread_mutex_unlock(&rocks->lock);
        uint64_t rate = allowed_rate(rocks);
        if (rate != UINT64_MAX && rate > 0)
            writes->paced_until_ns = now_ns() + (int64_t)(1e9 * (double)rows.size / (double)rate);
    }
    reset(&writes->rows);
    reset(&writes->split);
    return err;
}

enum gr_err gr_rocks_admission(struct gr_rocks *rocks)
{
    pthread_mutex_lock(&rocks->lock);
    bool waits = is_full(rocks) && !rocks->may_freeze;
    pthread_mutex_unlock(&rocks->lock);
    uint64_t rate = allowed_rate(rocks);
    return waits || rate == 0 ? GR_ERR_STALLED : rate != UINT64_MAX ? GR_ERR_BUSY : GR_OK;
}

// ---- syncing ---------------------------------------------------------------------------------

enum gr_err gr_rocks_log_result(struct gr_rocks *rocks, int error)
{
    if (error == 0)
        return GR_OK;
    char words[GR_ROCKS_TROUBLE_BYTES];
    snprintf(words, sizeof words, "IO error: cannot write the redo log: %s", strerror(error));
    gr_rocks_say(rocks, words);
    return gr_rocks_breaks(rocks, error == ENOSPC || error == EDQUOT ? GR_ERR_NO_SPACE : GR_ERR_IO);
}

static enum gr_err write_rows(struct gr_rocks *rocks, struct gr_bytes rows, bool ends)
{
    if (rocks->is_logged)
        return rows.size > 0 || ends
                   ? gr_rocks_log_result(rocks, gr_redo_write(&rocks->log, rows, ends))
                   : GR_OK;
    return rows.size > 0 ? gr_rocks_write_rows(rocks, rows) : GR_OK; // rocksdb_write-6
}

enum gr_err gr_rocks_sync_locked(struct gr_rocks *rocks, uint64_t *ret_number)
{
    struct gr_rocks_writes *writes = &rocks->writes;
    enum gr_err err = (enum gr_err)atomic_load(&rocks->broken);
    uint64_t number = 0;
    for (bool ends = true; ends && err == GR_OK;) {
        pthread_mutex_lock(&rocks->lock);
        ends = writes->has_ended;
        writes->has_ended = false;
        swap(&writes->syncing, ends ? &writes->ended : &writes->unsynced);
        writes->logged_bytes += !ends && writes->syncing.size > 0 ? GR_REDO_HEADER_BYTES : 0;
        number = rocks->applied;
        pthread_mutex_unlock(&rocks->lock);
        err = write_rows(rocks, gr_writer_bytes(&writes->syncing), ends);
        reset(&writes->syncing);
    }
    if (err == GR_OK)
        *ret_number = number;
    return err;
}

// One at a time: after a failure the next sync of the same file may well succeed (rocksdb-2).
enum gr_err gr_rocks_sync(struct gr_store *store, uint64_t *ret_number)
{
    struct gr_rocks *rocks = (struct gr_rocks *)store;
    pthread_mutex_lock(&rocks->sync_lock);
    enum gr_err err = gr_rocks_sync_locked(rocks, ret_number);
    pthread_mutex_unlock(&rocks->sync_lock);
    return err;
}
