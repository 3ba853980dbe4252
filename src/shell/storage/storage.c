// The node's interface to the store: it takes effects, returns events, and waits for the disk on
// other threads.
//
// Writes have their own path (writes.h). A read is first tried from memory on the event loop, and
// goes to a reader thread (crew.c) if it needs the disk. Scans run on a snapshot on a separate
// thread, so they never delay a read.
//
//   storage-1  A read sees every write that was emitted before it, whether the write is in the
//       store or in a pending batch. A scan starts when all those writes are applied, unless the
//       node knows that it is empty.
//   storage-2  After the engine itself reports corruption on a read, this incarnation writes
//       nothing more.
//   storage-3  Keys with a lost write are muted: reading them fails with GR_ERR_IO. Scans still
//       return results, because their causal context comes from rows of their own snapshot.
//   storage-4  The element rows of a collection are read as of one point in time: on the event loop
//       (collections-1), or from a snapshot that has all writes to the key.
//   storage-5  A try from memory that fails is wasted. While more than two in three fail, most reads go
//       directly to a reader thread.
//
// Ownership: a job owns its arena, its snapshot and its value. It is in one list at a time
// (waiting, ready, a thread's queue, finished), and in `delivered` while its event is being
// stepped.
//
// Limits: one job per read or scan that the node has in flight, which the node's calls_max bounds.
#include "shell/storage/storage.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "base/list.h"
#include "shell/os/log.h"
#include "shell/storage/crew.h"
#include "shell/storage/scan.h"
#include "shell/storage/writes.h"
#include "wire/disk/disk.h"

enum {
    SPARE_JOBS_MAX = 1024,
    FAILED_TRIES_MAX = 32,
    SAMPLED_READS = 8, // one of these is tried from memory in any case
    TURN_MS = 50,      // while something waits the loop turns so often at least
};

struct job {
    struct gr_list_node link;
    uint64_t ticket;
    bool is_scan, is_empty; // an empty scan is answered on the loop
    enum gr_err status;
    struct gr_key_read read; // A scan uses only its arena.
    struct gr_bytes row_key;
    struct gr_store_value value;
    bool has_value;
    bool needs_rows; // The key has element rows, or may have.
    // A scan.
    struct gr_scan_page page;
    struct gr_store_snapshot *snapshot;
};

struct gr_storage {
    struct gr_store *store;
    uint32_t partitions;
    struct gr_wakeup *wakeup;
    uv_timer_t timer;
    uint32_t timer_ms; // its period, or 0

    struct gr_writes *writes;
    struct gr_collections_cache collections;

    struct gr_list waiting, ready, spare;
    bool needs_apply; // a waiting job cannot start before the pending writes are applied
    uint32_t out;     // jobs with a crew, or finished and not delivered
    struct job *delivered;
    uint32_t failed_tries; // recent ones, less two for each success (storage-5)

    struct gr_crew *readers, *scanner;
    bool has_queued_reads; // that may still need a reader to be woken
    uv_mutex_t finished_lock;
    struct gr_list finished;
    atomic_bool finished_news;
    struct gr_storage_stats stats;
    struct gr_reclaim *reclaim;
};

// ---- jobs ------------------------------------------------------------------------------------

static struct job *job_new(struct gr_storage *storage, uint64_t ticket)
{
    struct gr_list_node *link = gr_list_take(&storage->spare);
    struct job *job = NULL;
    struct gr_arena arena = {0};
    if (link != NULL) {
        job = GR_CONTAINER(link, struct job, link);
        arena = job->read.arena;
    } else {
        job = gr_hook_memory(NULL, sizeof(*job));
    }
    *job = (struct job){.read.arena = arena, .ticket = ticket};
    return job;
}

static void job_end(struct gr_storage *storage, struct job *job)
{
    if (job->has_value)
        gr_store_value_done(storage->store, &job->value);
    if (job->snapshot != NULL)
        gr_store_snapshot_close(storage->store, job->snapshot);
    job->has_value = false;
    job->snapshot = NULL;
    if (storage->spare.count < SPARE_JOBS_MAX) {
        gr_arena_clear(&job->read.arena);
        gr_list_append(&storage->spare, &job->link);
        return;
    }
    gr_arena_deinit(&job->read.arena);
    gr_hook_memory(job, 0);
}

// GR_ERR_WOULD_BLOCK only in cached mode.
static enum gr_err read_own_row(struct gr_store *store, struct job *job, enum gr_store_read mode)
{
    struct gr_key_read *read = &job->read;
    enum gr_err err = gr_store_get(store, job->row_key, mode, &job->value);
    read->engine_corrupt = err == GR_ERR_CORRUPT;
    if (err != GR_OK)
        return err;
    job->has_value = true;
    err = gr_disk_read_record(
        job->row_key, job->value.bytes, read->bare, &read->arena, &read->record);
    // A row of a later format is as unreadable as a damaged one; neither is "not found".
    job->needs_rows = err != GR_OK || gr_record_is_part(&read->record);
    return err;
}

static enum gr_err read_disk(struct gr_store *store, struct job *job)
{
    enum gr_err err = job->needs_rows ? GR_OK : read_own_row(store, job, GR_STORE_READ_ANY);
    return job->needs_rows ? gr_collections_read_disk(store, &job->read) : err;
}

static void job_run(struct gr_storage *storage, struct job *job)
{
    if (job->is_scan)
        job->status = gr_scan_run(
            storage->store, job->snapshot, storage->partitions, &job->read.arena, &job->page);
    else
        job->status = read_disk(storage->store, job);
}

// ---- the crews -------------------------------------------------------------------------------

static void run_on_thread(void *host, struct gr_list_node *link)
{
    struct gr_storage *storage = host;
    job_run(storage, GR_CONTAINER(link, struct job, link));
    uv_mutex_lock(&storage->finished_lock);
    gr_list_append(&storage->finished, link);
    uv_mutex_unlock(&storage->finished_lock);
    atomic_store(&storage->finished_news, true);
    gr_wakeup_send(storage->wakeup);
}

static void on_timer(uv_timer_t *timer);

// Wakes the readers that are needed, and keeps the loop turning while anything waits.
static void tend(struct gr_storage *storage)
{
    storage->has_queued_reads = storage->has_queued_reads && gr_crew_wake(storage->readers);
    uint32_t ms = storage->has_queued_reads            ? GR_CREW_STUCK_MS
                  : gr_writes_waiting(storage->writes) ? TURN_MS
                                                       : 0;
    if (ms != storage->timer_ms && ms > 0)
        uv_timer_start(&storage->timer, on_timer, ms, ms);
    else if (ms != storage->timer_ms)
        uv_timer_stop(&storage->timer);
    storage->timer_ms = ms;
}

static void on_timer(uv_timer_t *timer)
{
    tend(timer->data);
}

// ---- opening and closing ---------------------------------------------------------------------

enum gr_err gr_storage_open(const struct gr_storage_config *config, struct gr_storage **ret_storage,
    char *ret_why, size_t why_size)
{
    struct gr_store_options options = {.cache_bytes = config->cache_bytes,
        .buffer_bytes = config->buffer_bytes,
        .reserve_bytes = config->reserve_bytes,
        .is_narrow = config->is_narrow,
        .has_log = config->has_log,
        .table_files = config->table_files,
        .create = true};
    struct gr_store *store = NULL;
    enum gr_err err =
        gr_store_open(config->engine, config->dir, &options, &store, ret_why, why_size);
    if (err != GR_OK)
        return err;
    struct gr_wakeup *wakeup = gr_wakeup_new(config->loop, NULL, NULL);
    if (wakeup == NULL) {
        snprintf(
            ret_why, why_size, "Cannot open the store in %s: %s.", config->dir, strerror(errno));
        gr_store_close(store);
        return GR_ERR_IO;
    }
    struct gr_storage *storage = gr_hook_memory(NULL, sizeof(*storage));
    memset(storage, 0, sizeof(*storage));
    storage->store = store;
    storage->partitions = config->partitions;
    storage->reclaim = config->reclaim;
    storage->collections.bytes_max = config->row_cache_bytes;
    storage->wakeup = wakeup;
    gr_assert(uv_timer_init(config->loop, &storage->timer) == 0);
    storage->writes = gr_writes_new(store, &storage->collections, wakeup, config->sync_interval);
    gr_assert(uv_mutex_init(&storage->finished_lock) == 0);
    storage->timer.data = storage;
    storage->readers = gr_crew_new(GR_CREW_THREADS_MAX, run_on_thread, storage);
    storage->scanner = gr_crew_new(1, run_on_thread, storage);
    *ret_storage = storage;
    return GR_OK;
}

void gr_storage_set_interval(struct gr_storage *storage, struct gr_span interval)
{
    gr_writes_set_interval(storage->writes, interval);
}

size_t gr_storage_limit_rows(struct gr_storage *storage, size_t bytes_max)
{
    storage->collections.bytes_max = bytes_max;
    gr_row_cache_trim(&storage->collections.rows, bytes_max);
    return storage->collections.rows.bytes;
}

struct gr_store *gr_storage_store(struct gr_storage *storage)
{
    return storage->store;
}

void gr_storage_begin(struct gr_storage *storage, struct gr_actor self)
{
    gr_writes_begin(storage->writes, self);
}

void gr_storage_sign(struct gr_storage *storage, struct gr_actor self)
{
    gr_writes_sign(storage->writes, self);
}

static void end_all(struct gr_storage *storage, struct gr_list *list)
{
    for (struct gr_list_node *link; (link = gr_list_take(list)) != NULL;)
        job_end(storage, GR_CONTAINER(link, struct job, link));
}

static void on_closed(uv_handle_t *handle)
{
    gr_hook_memory(handle->data, 0);
}

void gr_storage_close(struct gr_storage *storage)
{
    gr_crew_free(storage->readers);
    gr_crew_free(storage->scanner);
    gr_writes_free(storage->writes);
    gr_row_cache_deinit(&storage->collections.rows);
    if (storage->delivered != NULL)
        job_end(storage, storage->delivered);
    end_all(storage, &storage->waiting);
    end_all(storage, &storage->ready);
    end_all(storage, &storage->finished);
    for (struct gr_list_node *link; (link = gr_list_take(&storage->spare)) != NULL;) {
        struct job *job = GR_CONTAINER(link, struct job, link);
        gr_arena_deinit(&job->read.arena);
        gr_hook_memory(job, 0);
    }
    gr_store_close(storage->store);
    uv_mutex_destroy(&storage->finished_lock);
    gr_wakeup_close(storage->wakeup);
    uv_close((uv_handle_t *)&storage->timer, on_closed);
}

enum gr_err gr_storage_load(
    struct gr_storage *storage, struct gr_node *node, char *ret_why, size_t why_size)
{
    return gr_scan_load(storage->store, storage->partitions, node, ret_why, why_size);
}

// ---- collecting ------------------------------------------------------------------------------

void gr_storage_write(struct gr_storage *storage, const struct gr_store_write *write)
{
    gr_assert(write->partition < storage->partitions);
    gr_writes_add(storage->writes, write);
}

void gr_storage_read(struct gr_storage *storage, uint64_t ticket, const struct gr_key *key,
    const struct gr_scope *scope, bool bare)
{
    struct job *job = job_new(storage, ticket);
    job->read.bare = bare;
    job->read.key = gr_key_copy(&job->read.arena, key);
    job->read.scope = gr_scope_copy(&job->read.arena, scope);
    job->row_key = gr_disk_record_key(&job->read.arena, key);
    job->needs_rows = scope->flags & GR_SCOPE_REMAINS;
    gr_list_append(&storage->waiting, &job->link);
}

void gr_storage_scan(struct gr_storage *storage, const struct gr_effect *effect)
{
    struct job *job = job_new(storage, effect->ticket);
    job->is_scan = true;
    job->is_empty = effect->is_empty;
    storage->needs_apply |= !job->is_empty;
    job->page = (struct gr_scan_page){
        .kind = effect->scan,
        .end = effect->is_empty ? GR_CURSOR_END : 0,
        .partition = effect->partition,
        .cursor = effect->cursor,
        .cursor_end = effect->cursor_end,
        .whole = effect->whole,
        .lenient = effect->lenient,
        .no_fill = effect->no_fill,
        .limit = effect->limit,
        .wall = effect->wall,
        .due = effect->due,
        .owner = effect->owner,
    };
    if (effect->scan == GR_SCAN_GARBAGE)
        job->page.after = gr_arena_copy(&job->read.arena, *effect->after);
    if (effect->scan == GR_SCAN_RECORDS && effect->listing != NULL) {
        struct gr_listing *listing = gr_arena_new(&job->read.arena, struct gr_listing);
        *listing = gr_listing_copy(&job->read.arena, effect->listing);
        job->page.listing = listing;
    }
    if (effect->key.key.size > 0)
        job->page.key = gr_key_copy(&job->read.arena, &effect->key);
    gr_list_append(&storage->waiting, &job->link);
}

// ---- committing ------------------------------------------------------------------------------

void gr_storage_commit(struct gr_storage *storage)
{
    gr_writes_commit(storage->writes, storage->needs_apply);
    tend(storage);
    uint64_t number = 0;
    bool all_applied = gr_writes_all_applied(storage->writes, &number);
    struct gr_list later = {0};
    for (struct gr_list_node *link; (link = gr_list_take(&storage->waiting)) != NULL;) {
        struct job *job = GR_CONTAINER(link, struct job, link);
        if (!job->is_scan || job->is_empty) {
            gr_list_append(&storage->ready, link);
            continue;
        }
        if (!all_applied) { // storage-1
            gr_list_append(&later, link);
            continue;
        }
        job->snapshot = gr_store_snapshot_open(storage->store);
        job->page.number = number;
        storage->stats.scans++;
        storage->out++;
        gr_crew_add(storage->scanner, link);
        (void)gr_crew_wake(storage->scanner);
    }
    storage->waiting = later;
    storage->needs_apply = later.count > 0 || (storage->needs_apply && !all_applied);
}

// ---- delivering ------------------------------------------------------------------------------

static void deliver(struct gr_storage *storage, struct job *job, struct gr_event *ret_event)
{
    storage->delivered = job;
    // The store is to be replaced: nothing more goes into it. The answer is what it is.
    if (job->read.engine_corrupt || (job->is_scan && job->page.engine_corrupt))
        gr_writes_fail(storage->writes, GR_ERR_CORRUPT, job->is_scan ? "a scan" : "a read");
    ret_event->ticket = job->ticket;
    ret_event->status = job->status;
    if (job->is_scan) {
        ret_event->type = GR_EVENT_SCAN_DONE;
        ret_event->context = job->page.context;
        ret_event->entry = job->page.entry;
        ret_event->entry_count = job->page.entry_count;
        ret_event->tombstones = (uint32_t)GR_MIN(job->page.tombstones, UINT32_MAX);
        ret_event->cursor = job->page.end;
        ret_event->number = job->page.number;
        ret_event->hint = job->page.hint;
        ret_event->hint_count = job->page.hint_count;
        if (job->page.kind == GR_SCAN_GARBAGE)
            ret_event->garbage = &job->page.garbage;
        else if (job->page.listing != NULL)
            ret_event->skipped = job->page.skipped;
        return;
    }
    ret_event->type = GR_EVENT_READ_DONE;
    gr_collections_learn(&storage->collections, &job->read);
    if (job->read.tombstones > 0 && storage->reclaim != NULL)
        gr_reclaim_skipped(storage->reclaim, &job->read.key, job->read.tombstones);
    if (gr_writes_mute(storage->writes, job->read.key.slot)) // storage-3
        ret_event->status = GR_ERR_IO;
    ret_event->remains = job->read.remains;
    if (ret_event->status == GR_OK)
        ret_event->record = job->read.record;
}

static struct job *next_finished(struct gr_storage *storage)
{
    if (!atomic_load(&storage->finished_news))
        return NULL;
    uv_mutex_lock(&storage->finished_lock);
    struct gr_list_node *link = gr_list_take(&storage->finished);
    if (storage->finished.count == 0)
        atomic_store(&storage->finished_news, false);
    uv_mutex_unlock(&storage->finished_lock);
    if (link == NULL)
        return NULL;
    storage->out--;
    return GR_CONTAINER(link, struct job, link);
}

// storage-4. False if they are still pending.
static bool apply_writes_to(struct gr_storage *storage, uint16_t slot)
{
    if (gr_writes_pending_in(storage->writes, slot))
        gr_writes_commit(storage->writes, true);
    bool pending = gr_writes_pending_in(storage->writes, slot);
    storage->needs_apply |= pending;
    return !pending;
}

// storage-5.
static enum gr_err try_own_row(struct gr_storage *storage, struct job *job)
{
    if (storage->failed_tries > FAILED_TRIES_MAX / 2 &&
        storage->stats.reads_waited % SAMPLED_READS != 0)
        return GR_ERR_WOULD_BLOCK;
    enum gr_err err = read_own_row(storage->store, job, GR_STORE_READ_CACHED);
    if (err == GR_ERR_WOULD_BLOCK)
        storage->failed_tries += storage->failed_tries < FAILED_TRIES_MAX;
    else
        storage->failed_tries -= GR_MIN(storage->failed_tries, 2U);
    return err;
}

// storage-1. GR_ERR_WOULD_BLOCK: no pending batch has the row.
static enum gr_err find_pending(const struct gr_storage *storage, struct gr_key_read *read,
    struct gr_bytes key, struct gr_bytes *ret_value)
{
    enum gr_err err = gr_writes_find(storage->writes, read->key.slot, key, ret_value);
    if (err == GR_OK)
        *ret_value = gr_arena_copy(&read->arena, *ret_value);
    return err;
}

static enum gr_err look_up_row(
    void *host, struct gr_key_read *read, struct gr_bytes key, struct gr_bytes *ret_value)
{
    struct gr_storage *storage = host;
    struct gr_store_value value;
    enum gr_err err = find_pending(storage, read, key, ret_value);
    if (err != GR_ERR_WOULD_BLOCK)
        return err;
    err = gr_store_get(storage->store, key, GR_STORE_READ_CACHED, &value);
    read->engine_corrupt |= err == GR_ERR_CORRUPT;
    if (err != GR_OK)
        return err;
    *ret_value = gr_arena_copy(&read->arena, value.bytes);
    gr_store_value_done(storage->store, &value);
    return GR_OK;
}

static enum gr_err read_memory(struct gr_storage *storage, struct job *job)
{
    struct gr_key_read *read = &job->read;
    struct gr_bytes value = {};
    job->needs_rows |= gr_collections_has(&storage->collections, read, job->row_key);
    enum gr_err err = job->needs_rows ? GR_OK : find_pending(storage, read, job->row_key, &value);
    if (err == GR_ERR_WOULD_BLOCK) {
        err = try_own_row(storage, job);
    } else if (err == GR_OK && !job->needs_rows) {
        err = gr_disk_read_record(job->row_key, value, read->bare, &read->arena, &read->record);
        job->needs_rows = err == GR_OK && gr_record_is_part(&read->record);
    }
    if (!job->needs_rows)
        return err;
    return gr_writes_has_clear(storage->writes)
               ? GR_ERR_WOULD_BLOCK
               : gr_collections_read_memory(
                     &storage->collections, read, (struct gr_row_lookup){look_up_row, storage});
}

// The next read that memory can answer; those that it cannot are handed on.
static struct job *next_cached(struct gr_storage *storage)
{
    for (struct gr_list_node *link; (link = gr_list_take(&storage->ready)) != NULL;) {
        struct job *job = GR_CONTAINER(link, struct job, link);
        if (job->is_empty)
            return job;
        job->status = read_memory(storage, job);
        if (job->status != GR_ERR_WOULD_BLOCK) {
            storage->stats.reads_cached++;
            return job;
        }
        if (job->needs_rows && !apply_writes_to(storage, job->read.key.slot)) {
            gr_list_append(&storage->waiting, link);
            continue;
        }
        gr_collections_prepare(&storage->collections, &job->read);
        storage->stats.reads_waited++;
        storage->out++;
        storage->has_queued_reads = true;
        gr_crew_add(storage->readers, link);
    }
    if (storage->has_queued_reads)
        tend(storage);
    return NULL;
}

bool gr_storage_next(struct gr_storage *storage, struct gr_event *ret_event)
{
    if (storage->delivered != NULL)
        job_end(storage, storage->delivered);
    storage->delivered = NULL;
    if (gr_writes_next(storage->writes, ret_event))
        return true;
    *ret_event = (struct gr_event){0};
    struct job *job = next_finished(storage);
    if (job == NULL)
        job = next_cached(storage);
    if (job == NULL)
        return false;
    deliver(storage, job, ret_event);
    return true;
}

enum gr_err gr_storage_failed(const struct gr_storage *storage)
{
    return gr_writes_failed(storage->writes);
}

enum gr_err gr_storage_state(const struct gr_storage *storage)
{
    enum gr_err err = gr_writes_failed(storage->writes);
    return err == GR_OK && gr_writes_stalled(storage->writes) ? GR_ERR_STALLED : err;
}

void gr_storage_pause(struct gr_storage *storage, bool paused)
{
    gr_writes_pause(storage->writes, paused);
}

uint64_t gr_storage_written(const struct gr_storage *storage)
{
    return gr_writes_stats(storage->writes).bytes + gr_storage_pending(storage);
}

uint64_t gr_storage_pending(const struct gr_storage *storage)
{
    return gr_writes_pending_bytes(storage->writes);
}

bool gr_storage_quiet(const struct gr_storage *storage)
{
    if (gr_writes_failed(storage->writes) != GR_OK)
        return true;
    return gr_writes_quiet(storage->writes) && storage->waiting.count == 0 &&
           storage->ready.count == 0 && storage->out == 0;
}

void gr_storage_syncs(struct gr_storage *storage, struct gr_histogram *ret_us)
{
    gr_writes_syncs(storage->writes, ret_us);
}

struct gr_storage_stats gr_storage_stats(const struct gr_storage *storage)
{
    struct gr_storage_stats stats = storage->stats;
    stats.writes = gr_writes_stats(storage->writes);
    stats.reads_queued = gr_crew_queued(storage->readers);
    return stats;
}
