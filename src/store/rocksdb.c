// Engine `rocksdb`: the contract kept by Debian's librocksdb (7.8).
//
// One column family. The write-ahead log is flushed by hand: apply only copies a batch into the
// log's buffer and the memtable, and sync writes and syncs the log for all batches so far. Both may
// run at once, on two threads. RocksDB tells errors as text, which status.c alone reads.
//
//   rocksdb-1  `applied` is raised after the batch is in RocksDB, and sync reads it before the
//       flush begins, so the number that sync returns is covered by that flush (store-2).
//   rocksdb-2  Recovery is point-in-time: the log is replayed up to its first damage, never past it
//       (store-3). A log that ends early between two records is no damage to it, though a newer one
//       follows: wal.h finds that out before, and the store is damaged then.
//   rocksdb-3  `broken` is set once and never cleared: a log that failed is not trusted again,
//       because a kernel reports a lost write to one fsync only (store-5).
//   rocksdb-4  A write is refused with Incomplete before it touches the log, so STALLED left no
//       trace.
//   rocksdb-5  RocksDB never opens a directory that holds the remains of a store; see dir.h.
//   rocksdb-6  RocksDB never sees a range delete: it gets one delete for each key there is. Until
//       8.5.2 a scan or a compaction that passes a range delete can lose a checksum error and go on
//       as if the damaged keys were not there (facebook/rocksdb#11782, #11786). So apply reads the
//       keys of a range, and costs what it removes. A scan would lose errors even so, wherever a
//       table below level 0 begins with a damaged block: it stops between two tables to look for
//       range deletes, and does not ask how the next one began. Hence new_reading: nobody looks for
//       them.
//   rocksdb-7  The log's buffer is written to its file under `log_lock`, and whoever fails there
//       sets `broken` before it lets go. Debian's library has its assertions on: a thread that
//       appends to a log in which another has just failed ends the process
//       (facebook/rocksdb#12448), and a node whose disk is full is to be read from. The sync runs
//       without the lock and never writes the buffer. A failed sync triggers no assertion. A
//       write that finds the log failed by a sync is STALLED until that has said why.
//   rocksdb-8  An apply that does not wait touches no file, but for the one in two hundred that
//       begins a new log: what does not fit into the log's buffer any more is refused until that is
//       flushed. So a disk that hangs holds up who syncs, and nobody else.
//   rocksdb-9  What fails in the background is found out by who looks, not only by the next write.
//       A compaction that finds no room is a passing error for RocksDB: it goes on taking writes,
//       and fills what is left of the disk with tables that it cannot merge. Here the disk is full
//       from then on.
//   rocksdb-10  Each row costs a search of the memtable, however small. What gr_store_keep names goes
//       through a journal (journal.h); whoever opens the store puts it back in its place, or, where
//       nothing may be written, reads it from there.
//
// Bounds: cache_bytes for blocks, indexes and filters; buffer_bytes of recent
// writes; a log of twice that; table_files open tables; 2 background threads; rocksdb_batch.c.
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "store/dir.h"
#include "store/rescue.h"
#include "store/rocks.h"
#include "store/split.h"
#include "store/status.h"
#include "store/wal.h"

enum {
    LOG_BUFFER_BYTES = 1 << 20, // RocksDB's writable_file_max_buffer_size
    LOCK_WAIT_NS = 5000000,
    SECOND_NS = 1000000000,
    STOP_LOOK_US = 5000, // while writes are stopped
    STOPS_MAX = 20,
};

// ---- errors ----------------------------------------------------------------------------------

void gr_rocks_say(struct gr_rocks *rocks, const char *words)
{
    pthread_mutex_lock(&rocks->trouble_lock);
    snprintf(rocks->trouble, sizeof(rocks->trouble), "%s", words);
    pthread_mutex_unlock(&rocks->trouble_lock);
}

// Classes a status, keeps its words for `trouble`, and frees it.
enum gr_err gr_rocks_failed(struct gr_rocks *rocks, char *status, enum gr_err incomplete)
{
    enum gr_err err = gr_status_class(status, incomplete);
    if (err != GR_ERR_WOULD_BLOCK)
        gr_rocks_say(rocks, status);
    rocksdb_free(status);
    return err;
}

// store-5: only the first failure counts, and anything that is not known to be harmless breaks.
enum gr_err gr_rocks_breaks(struct gr_rocks *rocks, enum gr_err err)
{
    if (err != GR_ERR_NO_SPACE && err != GR_ERR_CORRUPT)
        err = GR_ERR_IO;
    int whole = GR_OK;
    atomic_compare_exchange_strong(&rocks->broken, &whole, (int)err);
    return (enum gr_err)atomic_load(&rocks->broken);
}

// Valid on this thread until its next call, whatever others do meanwhile.
static const char *rocks_trouble(struct gr_store *store)
{
    static thread_local char shown[GR_ROCKS_TROUBLE_BYTES];
    struct gr_rocks *rocks = (struct gr_rocks *)store;
    pthread_mutex_lock(&rocks->trouble_lock);
    memcpy(shown, rocks->trouble, sizeof(shown));
    pthread_mutex_unlock(&rocks->trouble_lock);
    return shown;
}

// ---- opening ---------------------------------------------------------------------------------

static void rocks_free(struct gr_rocks *rocks)
{
    gr_rocks_reclaim_stop(rocks);
    if (rocks->db != NULL)
        rocksdb_close(rocks->db);
    gr_journal_deinit(&rocks->journal);
    gr_journal_rows_deinit(&rocks->told);
    rocksdb_writebatch_destroy(rocks->scratch);
    gr_hook_memory(rocks->row, 0);
    gr_writer_deinit(&rocks->split);
    rocksdb_writeoptions_destroy(rocks->write_now);
    rocksdb_writeoptions_destroy(rocks->write_patiently);
    rocksdb_readoptions_destroy(rocks->read_cached);
    rocksdb_readoptions_destroy(rocks->read_any);
    rocksdb_options_destroy(rocks->options);
    rocksdb_compactionfilter_destroy(rocks->pace);
    rocksdb_block_based_options_destroy(rocks->table);
    rocksdb_cache_destroy(rocks->cache);
    rocksdb_env_destroy(rocks->env);
    pthread_mutex_destroy(&rocks->trouble_lock);
    pthread_mutex_destroy(&rocks->sync_lock);
    pthread_mutex_destroy(&rocks->log_lock);
    gr_hook_memory(rocks, 0);
}

static enum gr_err open_failed(
    struct gr_rocks *rocks, char *status, const char *dir, char *ret_why, size_t why_size)
{
    enum gr_err err = gr_rocks_failed(rocks, status, GR_ERR_IO);
    const char *advice = "RocksDB reported an error";
    if (err == GR_ERR_LOCKED)
        advice = "it is locked by another process; stop that process or use another directory";
    else if (err == GR_ERR_NO_SPACE)
        advice = "disk full; free some space";
    else if (err == GR_ERR_CORRUPT)
        advice = "corruption detected in its files";
    snprintf(
        ret_why, why_size, "Cannot open the store in %s: %s (%s).", dir, advice, rocks->trouble);
    rocks_free(rocks);
    return err;
}

static rocksdb_t *open_files(
    const struct gr_rocks *rocks, const char *dir, bool read_only, char **ret_status)
{
    return read_only ? rocksdb_open_for_read_only(rocks->options, dir, 0, ret_status)
                     : gr_rocks_open_writable(rocks, dir, ret_status);
}

// What the journal says, and in the scratch batch that its rows go. *ret_status as RocksDB's.
static enum gr_err read_journal(
    struct gr_rocks *rocks, struct gr_journal_rows *ret_rows, char **ret_status)
{
    struct gr_journal_told told = {0};
    enum gr_err err = GR_OK;
    rocksdb_readoptions_t *read = gr_rocks_reading();
    rocksdb_readoptions_set_fill_cache(read, 0);
    rocksdb_iterator_t *iterator = rocksdb_create_iterator(rocks->db, read);
    rocksdb_iter_seek(iterator, GR_JOURNAL_PREFIX, GR_JOURNAL_PREFIX_BYTES);
    for (; rocksdb_iter_valid(iterator); rocksdb_iter_next(iterator)) {
        size_t key_size = 0, size = 0;
        const char *key = rocksdb_iter_key(iterator, &key_size);
        if (!gr_journal_is_own(gr_bytes(key, key_size)))
            break;
        const char *value = rocksdb_iter_value(iterator, &size);
        if (gr_journal_read(&told, gr_bytes(value, size)) != GR_OK)
            err = GR_ERR_CORRUPT;
        gr_rocks_remove(rocks, gr_bytes(key, key_size));
    }
    rocksdb_iter_get_error(iterator, ret_status);
    rocksdb_iter_destroy(iterator);
    rocksdb_readoptions_destroy(read);
    *ret_rows = gr_journal_end(&told);
    return err;
}

// rocksdb-10.
static enum gr_err take_journal(
    struct gr_rocks *rocks, const struct gr_store_options *options, char **ret_status)
{
    struct gr_journal_rows rows;
    enum gr_err err = read_journal(rocks, &rows, ret_status);
    if (options->read_only) { // whoever scans what is damaged is told so
        if (*ret_status != NULL)
            rocksdb_free(*ret_status);
        *ret_status = NULL;
        rocks->told = rows;
        return options->damaged ? GR_OK : err;
    }
    for (uint32_t i = 0; i < rows.count; i++) {
        if (rows.row[i].removed)
            gr_rocks_remove(rocks, rows.row[i].key);
        else
            gr_rocks_put(rocks, rows.row[i].key, rows.row[i].value);
    }
    if (err == GR_OK && *ret_status == NULL && rows.count > 0)
        rocksdb_write(rocks->db, rocks->write_patiently, rocks->scratch, ret_status);
    gr_journal_rows_deinit(&rows);
    return err;
}

static enum gr_err rocks_open(const char *dir, const struct gr_store_options *options,
    struct gr_store **ret_store, char *ret_why, size_t why_size)
{
    gr_assert(!options->read_only || !options->create);
    enum gr_err err = options->create ? gr_store_dir_make(dir, ret_why, why_size) : GR_OK;
    if (err != GR_OK)
        return err;
    err = gr_store_dir_look(dir, ret_why, why_size);
    if (err == GR_OK || (err == GR_ERR_NOT_FOUND && options->create))
        err = gr_store_dir_room(dir, ret_why, why_size);
    if (err != GR_OK)
        return err;
    ret_why[0] = '\0';
    struct gr_rocks *rocks = gr_hook_memory(NULL, sizeof(*rocks));
    *rocks = (struct gr_rocks){.base.engine = &gr_store_rocksdb};
    gr_assert(pthread_mutex_init(&rocks->sync_lock, NULL) == 0);
    gr_assert(pthread_mutex_init(&rocks->log_lock, NULL) == 0);
    gr_assert(pthread_mutex_init(&rocks->trouble_lock, NULL) == 0);
    gr_rocks_set_options(rocks, options);
    if (options->read_only)
        atomic_store(&rocks->broken, GR_ERR_INVALID);

    uint64_t cut = options->damaged ? 0 : gr_wal_cut_short(dir); // rocksdb-2
    if (cut != 0) {
        snprintf(ret_why, why_size,
            "Cannot open the store in %s: corruption detected: write-ahead log %llu is "
            "truncated, but a newer log contains writes.",
            dir, (unsigned long long)cut);
        rocks_free(rocks);
        return GR_ERR_CORRUPT;
    }
    char *status = NULL;
    rocks->db = open_files(rocks, dir, options->read_only, &status);
    static const char no_lz4[] = "Invalid argument: Compression type";
    if (status != NULL && strncmp(status, no_lz4, strlen(no_lz4)) == 0) {
        rocksdb_free(status);
        status = NULL;
        rocksdb_options_set_compression(rocks->options, rocksdb_no_compression);
        rocks->db = open_files(rocks, dir, options->read_only, &status);
    }
    err = status == NULL ? take_journal(rocks, options, &status) : GR_OK;
    if (status != NULL)
        return open_failed(rocks, status, dir, ret_why, why_size);
    if (err != GR_OK) {
        snprintf(ret_why, why_size,
            "Cannot open the store in %s: corruption detected in a journal row.", dir);
        rocks_free(rocks);
        return err;
    }
    *ret_store = &rocks->base;
    return GR_OK;
}

static void rocks_close(struct gr_store *store)
{
    rocks_free((struct gr_rocks *)store);
}

// ---- reads -----------------------------------------------------------------------------------

static enum gr_err read_with(struct gr_rocks *rocks, const rocksdb_readoptions_t *options,
    struct gr_bytes key, struct gr_store_value *ret_value)
{
    if (options != rocks->read_cached)
        gr_rocks_grow_cache(rocks);
    char *status = NULL;
    rocksdb_pinnableslice_t *slice =
        rocksdb_get_pinned(rocks->db, options, (const char *)key.data, key.size, &status);
    if (status != NULL)
        return gr_rocks_failed(rocks, status, GR_ERR_WOULD_BLOCK);
    if (slice == NULL)
        return GR_ERR_NOT_FOUND;
    size_t size = 0;
    const char *data = rocksdb_pinnableslice_value(slice, &size);
    ret_value->bytes = gr_bytes(data, size);
    ret_value->owner = slice;
    if (gr_split_is(ret_value->bytes)) {
        ret_value->bytes = gr_split_read(ret_value->bytes);
        ret_value->owner = (void *)ret_value->bytes.data;
        rocksdb_pinnableslice_destroy(slice);
    }
    return GR_OK;
}

static void rocks_value_done(struct gr_store *store, struct gr_store_value *value)
{
    (void)store;
    if (value->owner == value->bytes.data) // it was split
        gr_hook_memory(value->owner, 0);
    else if (value->owner != NULL) // else the journal has it
        rocksdb_pinnableslice_destroy(value->owner);
}

// The first row that the journal tells of a key that is not below that one.
uint32_t gr_rocks_find_told(const struct gr_rocks *rocks, struct gr_bytes key)
{
    uint32_t low = 0, high = rocks->told.count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (gr_bytes_compare(rocks->told.row[middle].key, key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

// False: the journal says nothing of it.
static bool read_told(struct gr_rocks *rocks, struct gr_bytes key, struct gr_store_value *ret_value,
    enum gr_err *ret_err)
{
    uint32_t at = rocks->told.count > 0 ? gr_rocks_find_told(rocks, key) : 0;
    if (at == rocks->told.count || !gr_bytes_equal(rocks->told.row[at].key, key))
        return false;
    *ret_err = rocks->told.row[at].removed ? GR_ERR_NOT_FOUND : GR_OK;
    if (*ret_err == GR_OK)
        *ret_value = (struct gr_store_value){.bytes = rocks->told.row[at].value};
    return true;
}

static enum gr_err rocks_get(struct gr_store *store, struct gr_bytes key, enum gr_store_read mode,
    struct gr_store_value *ret_value)
{
    struct gr_rocks *rocks = (struct gr_rocks *)store;
    enum gr_err told;
    if (read_told(rocks, key, ret_value, &told))
        return told;
    if (mode == GR_STORE_READ_ANY)
        return read_with(rocks, rocks->read_any, key, ret_value);
    struct gr_store_value value;
    enum gr_err err = read_with(rocks, rocks->read_cached, key, &value);
    if (err != GR_OK)
        return err;
    // Until 9.1 RocksDB answers "found, empty" when the table's file is not open
    // (facebook/rocksdb#12443), so an empty answer is believed only when the disk was allowed.
    if (value.bytes.size == 0) {
        rocks_value_done(store, &value);
        return GR_ERR_WOULD_BLOCK;
    }
    *ret_value = value;
    return GR_OK;
}

static enum gr_err rocks_snapshot_get(struct gr_store *store, struct gr_store_snapshot *snapshot,
    struct gr_bytes key, struct gr_store_value *ret_value)
{
    enum gr_err told;
    if (read_told((struct gr_rocks *)store, key, ret_value, &told))
        return told;
    return read_with((struct gr_rocks *)store, gr_rocks_reading_in(snapshot), key, ret_value);
}

// ---- writes ----------------------------------------------------------------------------------

static uint64_t number_of(struct gr_rocks *rocks, const char *property)
{
    uint64_t number = 0;
    rocksdb_property_int(rocks->db, property, &number);
    return number;
}

// Nothing may pass, however slowly, until RocksDB has caught up.
static bool is_stopped(struct gr_rocks *rocks)
{
    return number_of(rocks, "rocksdb.is-write-stopped") != 0;
}

// False: whoever writes the log's buffer out has it, and its disk takes long.
static bool lock_log(struct gr_rocks *rocks, bool patient)
{
    if (patient)
        return pthread_mutex_lock(&rocks->log_lock) == 0;
    struct timespec until;
    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_nsec += LOCK_WAIT_NS;
    until.tv_sec += until.tv_nsec / SECOND_NS;
    until.tv_nsec %= SECOND_NS;
    if (CLOCK_MONOTONIC == CLOCK_REALTIME)
        return pthread_mutex_timedlock(&rocks->log_lock, &until) == 0;
    return pthread_mutex_clocklock(&rocks->log_lock, CLOCK_MONOTONIC, &until) == 0;
}

// Classifies the result of a flush or a sync of the log. Any failure breaks the store.
static enum gr_err log_result(struct gr_rocks *rocks, char *status)
{
    return status == NULL ? GR_OK
                          : gr_rocks_breaks(rocks, gr_rocks_failed(rocks, status, GR_ERR_IO));
}

static enum gr_err flush_log(struct gr_rocks *rocks)
{
    char *status = NULL;
    rocksdb_flush_wal(rocks->db, false, &status);
    rocks->log_buffered = 0;
    return log_result(rocks, status);
}

// What has failed the log: the sync under way is about to say it.
static enum gr_err sync_says(struct gr_rocks *rocks)
{
    return atomic_load(&rocks->syncs) ? GR_ERR_STALLED : (enum gr_err)atomic_load(&rocks->broken);
}

// rocksdb-7, rocksdb-8.
static enum gr_err write_batch(struct gr_rocks *rocks, rocksdb_writebatch_t *batch, bool patient)
{
    char *status = NULL;
    size_t bytes = 0;
    rocksdb_writebatch_data(batch, &bytes);
    // What is stopped is not waited for here: that might last, and could not be ended.
    bool delays = patient && !is_stopped(rocks);
    for (int i = 0; patient && !delays && i < STOPS_MAX; i++) {
        usleep(STOP_LOOK_US);
        delays = !is_stopped(rocks);
    }
    if (!lock_log(rocks, patient))
        return GR_ERR_STALLED;
    enum gr_err err = (enum gr_err)atomic_load(&rocks->broken);
    if (err == GR_OK && rocks->log_buffered + bytes > LOG_BUFFER_BYTES)
        err = patient ? flush_log(rocks) : GR_ERR_STALLED;
    if (err == GR_OK) {
        rocksdb_write(
            rocks->db, delays ? rocks->write_patiently : rocks->write_now, batch, &status);
        rocks->log_buffered += status == NULL ? bytes : 0;
    }
    enum gr_err known = status != NULL && gr_status_is_echo(status) ? sync_says(rocks) : GR_OK;
    if (known != GR_OK) {
        rocksdb_free(status);
        err = known;
    } else if (status != NULL) {
        err = gr_rocks_failed(rocks, status, GR_ERR_STALLED);
        if (err != GR_ERR_STALLED)
            err = gr_rocks_breaks(rocks, err);
    }
    pthread_mutex_unlock(&rocks->log_lock);
    return err;
}

static enum gr_err rocks_apply(
    struct gr_store *store, const struct gr_store_batch *batch, bool patient, uint64_t *ret_number)
{
    struct gr_rocks *rocks = (struct gr_rocks *)store;
    enum gr_err err = (enum gr_err)atomic_load(&rocks->broken);
    if (patient) // Each thread counts every key comparison unless it opts out.
        rocksdb_set_perf_level(rocksdb_disable);
    // rocksdb-8 would refuse it after copying it twice.
    if (err == GR_OK && !patient && gr_store_batch_size(batch) > LOG_BUFFER_BYTES)
        return GR_ERR_STALLED;
    if (err == GR_OK)
        err = gr_rocks_batch_fill(rocks, batch);
    if (err == GR_OK && gr_store_batch_count(batch) > 0)
        err = write_batch(rocks, rocks->scratch, patient);
    if (err == GR_OK)
        gr_journal_applied(&rocks->journal);
    if (err == GR_OK)
        *ret_number = atomic_fetch_add(&rocks->applied, 1) + 1;
    return err;
}

static void rocks_keep(struct gr_store *store, const char *first)
{
    struct gr_rocks *rocks = (struct gr_rocks *)store;
    gr_assert(strlen(first) < sizeof rocks->kept);
    gr_assert(rocks->kept[0] == '\0' || strcmp(rocks->kept, first) == 0);
    snprintf(rocks->kept, sizeof rocks->kept, "%s", first);
}

static enum gr_err rocks_settle(struct gr_store *store, struct gr_bytes from, struct gr_bytes to)
{
    struct gr_rocks *rocks = (struct gr_rocks *)store;
    struct gr_journal_sink sink = {gr_rocks_put, gr_rocks_remove, rocks};
    gr_rocks_batch_clear(rocks);
    if (!gr_journal_settle(&rocks->journal, from, to, &sink))
        return GR_OK;
    enum gr_err err = write_batch(rocks, rocks->scratch, false);
    if (err == GR_OK)
        gr_journal_settled(&rocks->journal, from, to);
    return err;
}

static enum gr_err rocks_sync(struct gr_store *store, uint64_t *ret_number)
{
    struct gr_rocks *rocks = (struct gr_rocks *)store;
    // One at a time: after a failure the next fsync of the same file may well succeed (rocksdb-3).
    // Whoever waited here usually finds its batches synced.
    pthread_mutex_lock(&rocks->sync_lock);
    uint64_t number = atomic_load(&rocks->applied);
    bool wanted = number > rocks->synced;
    pthread_mutex_lock(&rocks->log_lock);
    enum gr_err err = (enum gr_err)atomic_load(&rocks->broken);
    if (err == GR_OK && wanted)
        err = flush_log(rocks);
    pthread_mutex_unlock(&rocks->log_lock);
    atomic_store(&rocks->syncs, true);
    if (err == GR_OK && wanted)
        err = log_result(rocks, gr_rocks_sync_log(rocks->db));
    atomic_store(&rocks->syncs, false);
    if (err == GR_OK)
        rocks->synced = number;
    pthread_mutex_unlock(&rocks->sync_lock);
    if (err == GR_OK)
        *ret_number = number;
    return err;
}

// rocksdb-9: a write without any change is refused with what has gone wrong, if it is serious. If
// not, a compaction has found no room.
static enum gr_err look_behind(struct gr_rocks *rocks)
{
    rocksdb_writebatch_t *nothing = rocksdb_writebatch_create();
    enum gr_err err = write_batch(rocks, nothing, false);
    rocksdb_writebatch_destroy(nothing);
    if (err != GR_OK)
        return err;
    gr_rocks_say(rocks, "Disk full: not enough space for a compaction.");
    return gr_rocks_breaks(rocks, GR_ERR_NO_SPACE);
}

static enum gr_err rocks_look(struct gr_store *store)
{
    struct gr_rocks *rocks = (struct gr_rocks *)store;
    enum gr_err err = (enum gr_err)atomic_load(&rocks->broken);
    if (err != GR_OK)
        return err;
    uint64_t errors = number_of(rocks, "rocksdb.background-errors");
    if (errors != rocks->errors) {
        err = look_behind(rocks);
        if (err != GR_ERR_STALLED) // else it is looked at again
            rocks->errors = errors;
        return err;
    }
    gr_rocks_pace_look(rocks);
    if (is_stopped(rocks))
        return GR_ERR_STALLED;
    return number_of(rocks, "rocksdb.actual-delayed-write-rate") != 0 ? GR_ERR_BUSY : GR_OK;
}

// ---- the rest --------------------------------------------------------------------------------

static enum gr_err rocks_checkpoint(struct gr_store *store, const char *dir)
{
    struct gr_rocks *rocks = (struct gr_rocks *)store;
    char *status = NULL;
    rocksdb_checkpoint_t *checkpoint = rocksdb_checkpoint_object_create(rocks->db, &status);
    // Size 0: memtables are written out first, so that no log has to be copied.
    if (status == NULL)
        rocksdb_checkpoint_create(checkpoint, dir, 0, &status);
    rocksdb_checkpoint_object_destroy(checkpoint);
    return status == NULL ? GR_OK : gr_rocks_failed(rocks, status, GR_ERR_IO);
}

const struct gr_store_engine gr_store_rocksdb = {
    .name = "rocksdb",
    .open = rocks_open,
    .close = rocks_close,
    .get = rocks_get,
    .value_done = rocks_value_done,
    .apply = rocks_apply,
    .sync = rocks_sync,
    .look = rocks_look,
    .snapshot_open = gr_rocks_snapshot_open,
    .snapshot_close = gr_rocks_snapshot_close,
    .snapshot_get = rocks_snapshot_get,
    .scan_open = gr_rocks_scan_open,
    .scan_next = gr_rocks_scan_next,
    .scan_close = gr_rocks_scan_close,
    .scan_skipped = gr_rocks_scan_skipped,
    .checkpoint = rocks_checkpoint,
    .keep = rocks_keep,
    .settle = rocks_settle,
    .usage = gr_rocks_usage,
    .reclaim = gr_rocks_reclaim,
    .narrow = gr_rocks_narrow,
    .is_reclaiming = gr_rocks_is_reclaiming,
    .rescue = gr_rescue_rocksdb,
    .trouble = rocks_trouble,
};
