// Moves full write buffers into RocksDB's tables on a thread of its own, and recovers them from the redo log.
//
//      frozen -> its batches are synced -> its rows enter the memtable in order, and then the checkpoint row
//             -> it is released -> the memtable is flushed -> its log file is prepared -> the next may be frozen
//
//   rocksdb_checkpoint-1  RocksDB gets only rows whose batches are durable in the redo log, and logs none of them.
//       It may thus flush at any time, as for a manual compaction.
//   rocksdb_checkpoint-2  The checkpoint row has the last generation whose rows all precede it. Opening replays the later
//       generations, which is harmless for the rows that the tables already have.
//   rocksdb_checkpoint-3  The redo log begins when the first checkpoint row is durable in RocksDB's log, behind all batches
//       before it.
//   rocksdb_checkpoint-4  Closing a store that has not failed moves all rows into tables, and shortens the log files.
//
// Owns: the thread, and the checkpoint row.
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>

#include "store/journal.h"
#include "store/rocks.h"

enum { BATCH_BYTES = 128 << 10, IDLE_S = 1, SPARE_LOG_BYTES = 2 << 20 };

static const char checkpoint_key[] = "\0checkpoint"; // -> salt:u64 generation:u64

bool gr_rocks_is_own_key(struct gr_bytes key)
{
    return key.size > 0 && key.data[0] == 0 &&
           (gr_journal_is_own(key) ||
               gr_bytes_equal(key, gr_bytes(checkpoint_key, sizeof checkpoint_key - 1)));
}

// ---- writing to RocksDB ----------------------------------------------------------------------

static enum gr_err result_of(struct gr_rocks *rocks, char *status)
{
    return status == NULL ? GR_OK
                          : gr_rocks_breaks(rocks, gr_rocks_failed(rocks, status, GR_ERR_IO));
}

static void add_row(rocksdb_writebatch_t *batch, const struct gr_row *row)
{
    const char *key = (const char *)row->key.data, *value = (const char *)row->value.data;
    if (row->kind == GR_ROW_DELETE)
        rocksdb_writebatch_delete(batch, key, row->key.size);
    else if (row->kind == GR_ROW_HEADER)
        rocksdb_writebatch_merge(batch, key, row->key.size, value, row->value.size);
    else
        rocksdb_writebatch_put(batch, key, row->key.size, value, row->value.size);
}

static void add_checkpoint(rocksdb_writebatch_t *batch, uint64_t salt, uint64_t generation)
{
    uint64_t value[] = {htole64(salt), htole64(generation)};
    rocksdb_writebatch_put(
        batch, checkpoint_key, sizeof checkpoint_key - 1, (const char *)value, sizeof value);
}

// Clears the batch.
static enum gr_err write_batch(
    struct gr_rocks *rocks, const rocksdb_writeoptions_t *options, rocksdb_writebatch_t *batch)
{
    char *status = NULL;
    enum gr_err err = (enum gr_err)atomic_load(&rocks->broken);
    if (err == GR_OK)
        rocksdb_write(rocks->db, options, batch, &status);
    rocksdb_writebatch_clear(batch);
    return err != GR_OK ? err : result_of(rocks, status);
}

enum gr_err gr_rocks_write_rows(struct gr_rocks *rocks, struct gr_bytes rows)
{
    rocksdb_writebatch_t *batch = rocksdb_writebatch_create();
    struct gr_row row;
    for (struct gr_reader in = gr_reader_of(rows); gr_row_read(&in, &row);)
        add_row(batch, &row);
    enum gr_err err = write_batch(rocks, rocks->write_synced, batch);
    rocksdb_writebatch_destroy(batch);
    return err;
}

// rocksdb_checkpoint-2.
static enum gr_err write_buffer(
    struct gr_rocks *rocks, struct gr_write_buffer *buffer, uint64_t generation)
{
    rocksdb_writebatch_t *batch = rocksdb_writebatch_create();
    struct gr_buffer_cursor cursor = {.buffer = buffer, .number = UINT64_MAX};
    enum gr_err err = GR_OK;
    for (const struct gr_row *row; err == GR_OK && (row = gr_buffer_cursor_row(&cursor)) != NULL;
        gr_buffer_cursor_advance(&cursor)) {
        size_t bytes = 0;
        add_row(batch, row);
        (void)rocksdb_writebatch_data(batch, &bytes);
        if (bytes >= BATCH_BYTES)
            err = write_batch(rocks, rocks->write_unlogged, batch);
    }
    add_checkpoint(batch, rocks->log.salt, generation);
    err = err != GR_OK ? err : write_batch(rocks, rocks->write_unlogged, batch);
    rocksdb_writebatch_destroy(batch);
    return err;
}

static enum gr_err flush(struct gr_rocks *rocks)
{
    char *status = NULL;
    rocksdb_flushoptions_t *options = rocksdb_flushoptions_create();
    rocksdb_flushoptions_set_wait(options, 1);
    rocksdb_flush(rocks->db, options, &status);
    rocksdb_flushoptions_destroy(options);
    return result_of(rocks, status);
}

// ---- the thread's work, without the lock -------------------------------------------------------

static void release_frozen(struct gr_rocks *rocks)
{
    pthread_mutex_lock(&rocks->lock);
    struct gr_write_buffer *frozen = rocks->frozen;
    rocks->frozen = NULL;
    rocks->releases++;
    bool is_last = gr_write_buffer_release(frozen);
    pthread_mutex_unlock(&rocks->lock);
    if (is_last)
        gr_write_buffer_free(frozen);
}

static enum gr_err checkpoint(struct gr_rocks *rocks, struct gr_write_buffer *frozen)
{
    uint64_t number = 0, generation = rocks->checkpoint + 1;
    enum gr_err err = gr_rocks_sync(&rocks->base, &number); // rocksdb_checkpoint-1
    if (err == GR_OK && rocks->is_logged)
        err = write_buffer(rocks, frozen, generation);
    if (err != GR_OK)
        return err;
    release_frozen(rocks);
    if (!rocks->is_logged) // rocksdb_write-6
        return GR_OK;
    err = flush(rocks);
    gr_rocks_pace_look(rocks);
    rocks->checkpoint = generation;
    return err != GR_OK
               ? err
               : gr_rocks_log_result(rocks, gr_redo_prepare(&rocks->log, generation + 2,
                                                rocks->generation_bytes + SPARE_LOG_BYTES));
}

// rocksdb_checkpoint-3. No buffer is frozen.
static enum gr_err begin_log(struct gr_rocks *rocks)
{
    uint64_t salt = 0, number = 0;
    gr_assert(getrandom(&salt, sizeof salt, 0) == (ssize_t)sizeof salt);
    enum gr_err err =
        gr_rocks_log_result(rocks, gr_redo_create(&rocks->log, rocks->dir, salt | 1, 1));
    pthread_mutex_lock(&rocks->sync_lock);
    err = err != GR_OK ? err : gr_rocks_sync_locked(rocks, &number);
    rocksdb_writebatch_t *batch = rocksdb_writebatch_create();
    add_checkpoint(batch, rocks->log.salt, 0);
    err = err != GR_OK ? err : write_batch(rocks, rocks->write_synced, batch);
    rocksdb_writebatch_destroy(batch);
    pthread_mutex_lock(&rocks->lock);
    rocks->is_logged = err == GR_OK;
    pthread_mutex_unlock(&rocks->lock);
    pthread_mutex_unlock(&rocks->sync_lock);
    return err;
}

// redo_log-4. `end` is where the log ended at the previous call.
static void seal_if_idle(struct gr_rocks *rocks, uint64_t *end)
{
    if (!rocks->is_logged || pthread_mutex_trylock(&rocks->sync_lock) != 0)
        return;
    if (!rocks->log.is_sealed && rocks->log.end == *end && atomic_load(&rocks->broken) == GR_OK)
        (void)gr_rocks_log_result(rocks, gr_redo_write(&rocks->log, gr_bytes(NULL, 0), false));
    *end = rocks->log.end;
    pthread_mutex_unlock(&rocks->sync_lock);
}

static void *run(void *argument)
{
    struct gr_rocks *rocks = argument;
    uint64_t log_end = 0;
    (void)pthread_setname_np(pthread_self(), "gramme-flush");
    rocksdb_set_perf_level(rocksdb_disable);
    pthread_mutex_lock(&rocks->lock);
    while (!rocks->is_closing && atomic_load(&rocks->broken) == GR_OK) {
        struct gr_write_buffer *frozen = rocks->frozen;
        if (frozen != NULL || (rocks->wants_log && !rocks->is_logged && rocks->may_freeze)) {
            rocks->may_freeze = false;
            pthread_mutex_unlock(&rocks->lock);
            enum gr_err err = frozen != NULL ? checkpoint(rocks, frozen) : begin_log(rocks);
            pthread_mutex_lock(&rocks->lock);
            rocks->may_freeze = err == GR_OK;
            rocks->checkpoints += frozen != NULL && err == GR_OK;
            pthread_cond_broadcast(&rocks->changed);
            continue;
        }
        struct gr_write_buffer *active = rocks->active; // Only this thread would release it.
        if (gr_write_buffer_is_crowded(active)) {       // write_buffer-4
            pthread_mutex_unlock(&rocks->lock);
            gr_write_buffer_sort_crowded(active);
            pthread_mutex_lock(&rocks->lock);
            continue;
        }
        struct timespec until;
        clock_gettime(CLOCK_MONOTONIC, &until);
        until.tv_sec += IDLE_S;
        if (pthread_cond_clockwait(&rocks->changed, &rocks->lock, CLOCK_MONOTONIC, &until) == 0)
            continue;
        pthread_mutex_unlock(&rocks->lock);
        seal_if_idle(rocks, &log_end);
        pthread_mutex_lock(&rocks->lock);
    }
    rocks->has_stopped = true;
    pthread_cond_broadcast(&rocks->changed);
    pthread_mutex_unlock(&rocks->lock);
    return NULL;
}

// ---- for other threads -------------------------------------------------------------------------

// With the lock. False: the thread has stopped.
static bool await_idle(struct gr_rocks *rocks)
{
    while (!rocks->may_freeze && !rocks->has_stopped)
        pthread_cond_wait(&rocks->changed, &rocks->lock);
    return !rocks->has_stopped;
}

enum gr_err gr_rocks_drain(struct gr_rocks *rocks)
{
    pthread_mutex_lock(&rocks->lock);
    uint64_t wanted = rocks->checkpoints + 1 + (rocks->frozen != NULL || !rocks->may_freeze);
    bool is_empty = gr_write_buffer_bytes(rocks->active) == 0;
    if (await_idle(rocks) && !is_empty && rocks->checkpoints < wanted) {
        wanted = rocks->checkpoints + 1;
        gr_rocks_freeze(rocks);
        while (rocks->checkpoints < wanted && !rocks->has_stopped)
            pthread_cond_wait(&rocks->changed, &rocks->lock);
    }
    pthread_mutex_unlock(&rocks->lock);
    return (enum gr_err)atomic_load(&rocks->broken);
}

void gr_rocks_begin_log(struct gr_store *store)
{
    struct gr_rocks *rocks = (struct gr_rocks *)store;
    pthread_mutex_lock(&rocks->lock);
    rocks->wants_log = true;
    pthread_cond_broadcast(&rocks->changed);
    pthread_mutex_unlock(&rocks->lock);
}

// Waits for the present checkpoint, and prevents the next. False: the thread has stopped.
static bool pause_checkpoints(struct gr_rocks *rocks)
{
    pthread_mutex_lock(&rocks->lock);
    bool pauses = await_idle(rocks);
    rocks->may_freeze &= !pauses;
    pthread_mutex_unlock(&rocks->lock);
    return pauses;
}

static void resume_checkpoints(struct gr_rocks *rocks)
{
    pthread_mutex_lock(&rocks->lock);
    rocks->may_freeze = true;
    pthread_cond_broadcast(&rocks->changed);
    pthread_mutex_unlock(&rocks->lock);
}

void gr_rocks_shorten_log(struct gr_rocks *rocks)
{
    if (!pause_checkpoints(rocks))
        return;
    pthread_mutex_lock(&rocks->sync_lock);
    if (rocks->is_logged && atomic_load(&rocks->broken) == GR_OK)
        (void)gr_rocks_log_result(rocks, gr_redo_shorten(&rocks->log));
    pthread_mutex_unlock(&rocks->sync_lock);
    resume_checkpoints(rocks);
}

// The copy has the tables as of one checkpoint, and an empty log.
enum gr_err gr_rocks_copy(struct gr_store *store, const char *dir)
{
    struct gr_rocks *rocks = (struct gr_rocks *)store;
    enum gr_err err = gr_rocks_drain(rocks);
    if (err != GR_OK || !pause_checkpoints(rocks))
        return (enum gr_err)atomic_load(&rocks->broken);
    char *status = NULL;
    rocksdb_checkpoint_t *copy = rocksdb_checkpoint_object_create(rocks->db, &status);
    if (status == NULL) // Size 0: memtables are flushed first, so that no log has to be copied.
        rocksdb_checkpoint_create(copy, dir, 0, &status);
    rocksdb_checkpoint_object_destroy(copy);
    err = status == NULL ? GR_OK : gr_rocks_failed(rocks, status, GR_ERR_IO);
    struct gr_redo_log log = {};
    if (err == GR_OK && rocks->is_logged &&
        gr_redo_create(&log, dir, rocks->log.salt, rocks->checkpoint + 1) != 0) {
        gr_rocks_say(rocks, "IO error: cannot write the redo log of the copy");
        err = GR_ERR_IO;
    }
    gr_redo_close(&log);
    resume_checkpoints(rocks);
    return err;
}

// ---- opening and closing -----------------------------------------------------------------------

static bool take_rows(void *host, struct gr_bytes rows)
{
    struct gr_rocks *rocks = host;
    rocks->writes.logged_bytes += GR_REDO_HEADER_BYTES + rows.size;
    return gr_write_buffer_add(rocks->active, rows, 0);
}

static void end_generation(void *host)
{
    struct gr_rocks *rocks = host;
    rocks->frozen = rocks->active;
    rocks->active = gr_write_buffer_new(&rocks->lock);
    rocks->writes.logged_bytes = 0;
}

// journal-1. A writable store gets the rows in their places, and loses the journal.
static enum gr_err take_journal(struct gr_rocks *rocks, const struct gr_store_options *options,
    const rocksdb_readoptions_t *once)
{
    struct gr_arena arena = {};
    struct gr_writer rows;
    struct gr_bytes *value = NULL;
    size_t count = 0;
    gr_writer_init(&rows, SIZE_MAX);
    rocksdb_iterator_t *at = rocksdb_create_iterator(rocks->db, once);
    for (rocksdb_iter_seek(at, GR_JOURNAL_PREFIX, GR_JOURNAL_PREFIX_BYTES); rocksdb_iter_valid(at);
        rocksdb_iter_next(at)) {
        struct gr_bytes key, bytes;
        key.data = (const uint8_t *)rocksdb_iter_key(at, &key.size);
        if (!gr_journal_is_own(key))
            break;
        bytes.data = (const uint8_t *)rocksdb_iter_value(at, &bytes.size);
        value = gr_hook_memory(value, (count + 1) * sizeof *value);
        value[count++] = gr_arena_copy(&arena, bytes);
        gr_row_write(&rows, (struct gr_row){.kind = GR_ROW_DELETE, .key = key});
    }
    char *status = NULL;
    rocksdb_iter_get_error(at, &status);
    rocksdb_iter_destroy(at);
    enum gr_err failed = status == NULL ? GR_OK : gr_rocks_failed(rocks, status, GR_ERR_IO);
    enum gr_err err = gr_journal_replay(value, count, &rows);
    if (err != GR_OK)
        gr_rocks_say(rocks, "a journal row is malformed");
    if (options->read_only) // A scan of what is damaged is told so.
        gr_assert(gr_write_buffer_add(rocks->active, gr_writer_bytes(&rows), 0));
    else if (err == GR_OK)
        err = failed == GR_OK && count > 0 ? gr_rocks_write_rows(rocks, gr_writer_bytes(&rows))
                                           : failed;
    gr_writer_deinit(&rows);
    gr_hook_memory(value, 0);
    gr_arena_deinit(&arena);
    return options->damaged ? GR_OK : err;
}

static enum gr_err read_checkpoint(
    struct gr_rocks *rocks, const rocksdb_readoptions_t *once, struct gr_redo_replay *ret)
{
    char *status = NULL;
    size_t size = 0;
    char *value =
        rocksdb_get(rocks->db, once, checkpoint_key, sizeof checkpoint_key - 1, &size, &status);
    struct gr_reader in = gr_reader_of(gr_bytes(value, size));
    ret->salt = gr_read_u64(&in);
    ret->checkpoint = gr_read_u64(&in);
    rocksdb_free(value);
    return status == NULL ? GR_OK : gr_rocks_failed(rocks, status, GR_ERR_IO);
}

enum gr_err gr_rocks_recover(struct gr_rocks *rocks, const struct gr_store_options *options)
{
    struct gr_redo_replay replay = {.host = rocks,
        .take = take_rows,
        .end_generation = end_generation,
        .read_only = options->read_only,
        .damaged = options->damaged};
    char why[GR_ROCKS_TROUBLE_BYTES];
    bool is_prepared = false;
    rocksdb_readoptions_t *once = gr_rocks_reading();
    rocksdb_readoptions_set_fill_cache(once, 0);
    enum gr_err err = take_journal(rocks, options, once);
    err = err != GR_OK ? err : read_checkpoint(rocks, once, &replay);
    rocksdb_readoptions_destroy(once);
    if (err != GR_OK && !(options->damaged && err == GR_ERR_CORRUPT))
        return err;
    err = gr_redo_open(&rocks->log, rocks->dir, &replay, &is_prepared, why, sizeof why);
    if (err != GR_OK)
        gr_rocks_say(rocks, why);
    if (err != GR_OK || options->read_only)
        return err;
    rocks->checkpoint = replay.checkpoint;
    rocks->is_logged = replay.salt != 0;
    rocks->may_freeze = rocks->frozen == NULL;
    if (rocks->is_logged && rocks->frozen == NULL && !is_prepared)
        err = gr_rocks_log_result(rocks, gr_redo_prepare(&rocks->log, replay.checkpoint + 2, 0));
    else if (!rocks->is_logged && options->has_log)
        err = begin_log(rocks);
    rocks->has_thread = err == GR_OK;
    gr_assert(err != GR_OK || pthread_create(&rocks->checkpointer, NULL, run, rocks) == 0);
    return err;
}

// rocksdb_checkpoint-4.
void gr_rocks_checkpoints_stop(struct gr_rocks *rocks)
{
    if (!rocks->has_thread)
        return;
    pthread_mutex_lock(&rocks->lock);
    bool is_logged = rocks->is_logged;
    pthread_mutex_unlock(&rocks->lock);
    uint64_t number = 0;
    enum gr_err err = is_logged ? gr_rocks_drain(rocks) : gr_rocks_sync(&rocks->base, &number);
    pthread_mutex_lock(&rocks->lock);
    rocks->is_closing = true;
    pthread_cond_broadcast(&rocks->changed);
    pthread_mutex_unlock(&rocks->lock);
    pthread_join(rocks->checkpointer, NULL);
    rocks->has_thread = false;
    for (uint64_t next = 1; next <= 2 && is_logged && err == GR_OK; next++)
        err = gr_rocks_log_result(rocks, gr_redo_prepare(&rocks->log, rocks->checkpoint + next, 0));
}
