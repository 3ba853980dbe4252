// Engine `rocksdb`: the contract kept by Debian's librocksdb (7.8).
//
// A batch enters a write buffer in memory, and a sync appends it to a redo log (§6.1). RocksDB gets each full buffer
// in key order, as one table. It has one column family, and tells errors as text, which status.c alone reads.
//
//      rocksdb_write.c        batches and syncs            write_buffer.c   the rows in memory
//      rocksdb_read.c         reads, snapshots and scans   redo_log.c       the log's files
//      rocksdb_checkpoint.c   buffers into tables; recovery
//
//   rocksdb-1  RocksDB's own log, which a store has until its redo log begins, is replayed up to its first damage
//       (store-3). A log that ends early between two records is no damage to it, though a newer one
//       follows: wal.h finds that out before, and the store is damaged then.
//   rocksdb-2  `broken` is set once and never cleared: a log that failed is not trusted again,
//       because a kernel reports a lost write to one fsync only (store-5).
//   rocksdb-3  RocksDB never opens a directory that holds the remains of a store; see dir.h.
//   rocksdb-4  RocksDB never sees a range delete: it gets one delete for each key there is. Until
//       8.5.2 a scan or a compaction that passes a range delete can lose a checksum error and go on
//       as if the damaged keys were not there (facebook/rocksdb#11782, #11786). So apply reads the
//       keys of a range, and costs what it removes. A scan would lose errors even so, wherever a
//       table below level 0 begins with a damaged block: it stops between two tables to look for
//       range deletes, and does not ask how the next one began. gr_rocks_reading therefore makes
//       all reads ignore range deletes.
//   rocksdb-5  What fails in the background is found out by who looks, not only by the next write.
//       A compaction that finds no room is a passing error for RocksDB: it goes on taking writes,
//       and fills what is left of the disk with tables that it cannot merge. Here the disk is full
//       from then on.
//
// Limits: cache_bytes for blocks, indexes and filters; buffer_bytes for both write buffers, and as much for both log
// files; table_files open tables; 3 background threads.
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "store/dir.h"
#include "store/rescue.h"
#include "store/rocks.h"
#include "store/status.h"
#include "store/wal.h"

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
    gr_rocks_checkpoints_stop(rocks);
    gr_rocks_reclaim_stop(rocks);
    if (rocks->db != NULL)
        rocksdb_close(rocks->db);
    gr_redo_close(&rocks->log);
    gr_rocks_writes_deinit(rocks);
    gr_hook_memory(rocks->dir, 0);
    rocksdb_writeoptions_destroy(rocks->write_synced);
    rocksdb_writeoptions_destroy(rocks->write_unlogged);
    rocksdb_readoptions_destroy(rocks->read_cached);
    rocksdb_readoptions_destroy(rocks->read_any);
    rocksdb_options_destroy(rocks->options);
    rocksdb_compactionfilter_destroy(rocks->pace);
    rocksdb_block_based_options_destroy(rocks->table);
    rocksdb_cache_destroy(rocks->cache);
    rocksdb_env_destroy(rocks->env);
    pthread_mutex_destroy(&rocks->trouble_lock);
    pthread_mutex_destroy(&rocks->sync_lock);
    pthread_mutex_destroy(&rocks->lock);
    pthread_cond_destroy(&rocks->changed);
    gr_hook_memory(rocks, 0);
}

static enum gr_err open_failed(
    struct gr_rocks *rocks, enum gr_err err, const char *dir, char *ret_why, size_t why_size)
{
    const char *advice = "the storage engine reported an error";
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
                     : gr_rocks_open_writable(rocks, ret_status);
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
    gr_assert(pthread_mutex_init(&rocks->lock, NULL) == 0);
    gr_assert(pthread_cond_init(&rocks->changed, NULL) == 0);
    gr_assert(pthread_mutex_init(&rocks->trouble_lock, NULL) == 0);
    size_t dir_bytes = strlen(dir) + 1;
    rocks->dir = memcpy(gr_hook_memory(NULL, dir_bytes), dir, dir_bytes);
    gr_rocks_set_options(rocks, options);
    gr_rocks_writes_init(rocks);
    if (options->read_only)
        atomic_store(&rocks->broken, GR_ERR_INVALID);

    uint64_t cut = options->damaged ? 0 : gr_wal_cut_short(dir); // rocksdb-1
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
    err = status == NULL ? gr_rocks_recover(rocks, options)
                         : gr_rocks_failed(rocks, status, GR_ERR_IO);
    if (err != GR_OK)
        return open_failed(rocks, err, dir, ret_why, why_size);
    *ret_store = &rocks->base;
    return GR_OK;
}

static void rocks_close(struct gr_store *store)
{
    rocks_free((struct gr_rocks *)store);
}

// ---- failures in the background ----------------------------------------------------------------

// rocksdb-5: a write without any change is refused with what has gone wrong, if it is serious. If
// not, a compaction has found no room.
static enum gr_err look_behind(struct gr_rocks *rocks)
{
    char *status = NULL;
    rocksdb_writebatch_t *nothing = rocksdb_writebatch_create();
    rocksdb_writeoptions_t *options = rocksdb_writeoptions_create();
    rocksdb_writeoptions_disable_WAL(options, 1);
    rocksdb_writeoptions_set_no_slowdown(options, 1);
    rocksdb_write(rocks->db, options, nothing, &status);
    rocksdb_writeoptions_destroy(options);
    rocksdb_writebatch_destroy(nothing);
    if (status == NULL) {
        gr_rocks_say(rocks, "Disk full: not enough space for a compaction.");
        return gr_rocks_breaks(rocks, GR_ERR_NO_SPACE);
    }
    enum gr_err err = gr_rocks_failed(rocks, status, GR_ERR_STALLED);
    return err == GR_ERR_STALLED ? err : gr_rocks_breaks(rocks, err);
}

static enum gr_err rocks_look(struct gr_store *store)
{
    struct gr_rocks *rocks = (struct gr_rocks *)store;
    enum gr_err err = (enum gr_err)atomic_load(&rocks->broken);
    if (err != GR_OK)
        return err;
    uint64_t errors = 0;
    rocksdb_property_int(rocks->db, "rocksdb.background-errors", &errors);
    if (errors != rocks->errors) {
        err = look_behind(rocks);
        if (err != GR_ERR_STALLED) // else it is looked at again
            rocks->errors = errors;
        return err;
    }
    gr_rocks_pace_look(rocks);
    return gr_rocks_admission(rocks);
}

const struct gr_store_engine gr_store_rocksdb = {
    .name = "rocksdb",
    .open = rocks_open,
    .close = rocks_close,
    .get = gr_rocks_get,
    .value_done = gr_rocks_value_done,
    .apply = gr_rocks_apply,
    .sync = gr_rocks_sync,
    .look = rocks_look,
    .snapshot_open = gr_rocks_snapshot_open,
    .snapshot_close = gr_rocks_snapshot_close,
    .snapshot_get = gr_rocks_snapshot_get,
    .scan_open = gr_rocks_scan_open,
    .scan_next = gr_rocks_scan_next,
    .scan_close = gr_rocks_scan_close,
    .scan_skipped = gr_rocks_scan_skipped,
    .checkpoint = gr_rocks_copy,
    .begin_log = gr_rocks_begin_log,
    .usage = gr_rocks_usage,
    .reclaim = gr_rocks_reclaim,
    .narrow = gr_rocks_narrow,
    .is_reclaiming = gr_rocks_is_reclaiming,
    .rescue = gr_rescue_rocksdb,
    .trouble = rocks_trouble,
};
