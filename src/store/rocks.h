// Declarations shared by the modules of the `rocksdb` engine (rocksdb.c). Private to the store.
#ifndef GR_STORE_ROCKS_H
#define GR_STORE_ROCKS_H

#include <pthread.h>
#include <rocksdb/c.h>

#include "base/arena.h"
#include "base/bytes.h"
#include "store/redo_log.h"
#include "store/store.h"
#include "store/write_buffer.h"

enum { GR_ROCKS_TROUBLE_BYTES = 512, GR_ROCKS_LEVELS = 7, GR_ROCKS_READ_TIER_CACHE = 1 };

// Lists of struct gr_row on their way to the redo log (rocksdb_write.c).
struct gr_rocks_writes {
    // Of the thread that applies.
    struct gr_writer rows, split;
    int64_t paced_until_ns;
    // Under `lock`.
    struct gr_writer unsynced;
    struct gr_writer ended; // what the frozen buffer's generation has not synced
    bool has_ended;         // The log does not say so yet.
    uint64_t logged_bytes;  // of the active buffer's generation
    // Under sync_lock.
    struct gr_writer syncing;
};

struct gr_rocks {
    struct gr_store base;
    rocksdb_t *db;
    rocksdb_options_t *options;
    rocksdb_block_based_table_options_t *table;
    rocksdb_cache_t *cache;
    uint64_t cache_bytes_max;
    _Atomic uint64_t cache_bytes; // its capacity so far
    rocksdb_env_t *env;
    rocksdb_readoptions_t *read_any, *read_cached;
    rocksdb_writeoptions_t *write_synced, *write_unlogged;
    char *dir;
    _Atomic int broken; // enum gr_err of store-5, GR_OK while whole
    uint64_t errors;    // of work in the background, as they were counted last

    pthread_mutex_t sync_lock; // taken first
    struct gr_redo_log log;
    struct gr_rocks_writes writes;

    pthread_mutex_t lock;
    pthread_cond_t changed;
    struct gr_write_buffer *active, *frozen; // `frozen` may be NULL
    uint64_t applied;                        // the number of the last batch
    _Atomic uint64_t releases;               // of frozen buffers
    uint64_t checkpoints;                    // that are complete
    bool may_freeze;                         // No checkpoint is under way.
    bool wants_log, is_logged;               // The latter changes under both locks.
    bool is_closing, has_stopped;            // the thread

    pthread_t checkpointer;
    bool has_thread;
    uint64_t checkpoint; // the last generation that the tables have; of that thread

    uint64_t buffer_bytes;         // of both buffers
    uint64_t generation_bytes;     // of one
    _Atomic uint64_t first_tables; // in level 0, at the last look
    _Atomic bool is_narrow;        // see gr_store_narrow
    rocksdb_compactionfilter_t *pace;
    _Atomic bool may_pause;
    _Atomic bool lacks_space; // is_narrow follows it when no reclaim is running
    uint64_t slack_bytes;     // free space for the log, flushes and the writes in flight
    struct gr_arena reclaim_keys;
    struct gr_bytes reclaim_from, reclaim_to;
    pthread_t reclaimer;
    bool reclaims; // that thread is yet to be joined
    pthread_mutex_t trouble_lock;
    char trouble[GR_ROCKS_TROUBLE_BYTES];
};

// rocksdb_reclaim.c
struct gr_store_usage gr_rocks_usage(struct gr_store *store);
void gr_rocks_reclaim(struct gr_store *store, struct gr_bytes from, struct gr_bytes to);
void gr_rocks_narrow(struct gr_store *store, bool is_narrow);
bool gr_rocks_is_reclaiming(struct gr_store *store);
void gr_rocks_reclaim_stop(struct gr_rocks *rocks);

// rocksdb_options.c: those of a store, in rocks->options and beside it; what every read and every
// iterator goes by.
void gr_rocks_set_options(struct gr_rocks *rocks, const struct gr_store_options *options);
rocksdb_readoptions_t *gr_rocks_reading(void);
// RocksDB then logs only while it opens. It aborts if it cannot write its log, as on a full disk.
void gr_rocks_silence(rocksdb_options_t *options);
void gr_rocks_grow_cache(
    struct gr_rocks *rocks); // before a read that may load blocks, on any thread
rocksdb_t *gr_rocks_open_writable(const struct gr_rocks *rocks, char **ret_status);
struct gr_rocks_levels {
    uint8_t compact_tables, slow_tables, stop_tables; // in level 0
    uint8_t base_buffers;                             // the size of the base level, in buffer_bytes
};
enum { GR_ROCKS_LEVEL_RATIO = 5 }; // of the sizes of two levels
const struct gr_rocks_levels *gr_rocks_levels(const struct gr_rocks *rocks);
void gr_rocks_apply_levels(struct gr_rocks *rocks); // to the open store; it waits for the disk

// rocksdb_pace.c. Compactions do not pause before the first look.
void gr_rocks_pace_init(struct gr_rocks *rocks);
void gr_rocks_pace_look(struct gr_rocks *rocks);

// rocksdb_write.c
void gr_rocks_writes_init(struct gr_rocks *rocks);
void gr_rocks_writes_deinit(struct gr_rocks *rocks);
enum gr_err gr_rocks_apply(
    struct gr_store *store, const struct gr_store_batch *batch, bool patient, uint64_t *ret_number);
enum gr_err gr_rocks_sync(struct gr_store *store, uint64_t *ret_number);
enum gr_err gr_rocks_sync_locked(struct gr_rocks *rocks, uint64_t *ret_number); // with sync_lock
// Ends the generation. The caller has the lock, and may_freeze is set.
void gr_rocks_freeze(struct gr_rocks *rocks);
// GR_OK, GR_ERR_BUSY or GR_ERR_STALLED, as for gr_store_look.
enum gr_err gr_rocks_admission(struct gr_rocks *rocks);
// Takes the errno of a function of redo_log.h. A failure breaks the store.
enum gr_err gr_rocks_log_result(struct gr_rocks *rocks, int error);

// rocksdb_checkpoint.c
// Replays the journal and the redo log, and starts the thread. A failure is in `trouble`.
[[nodiscard]] enum gr_err gr_rocks_recover(
    struct gr_rocks *rocks, const struct gr_store_options *options);
void gr_rocks_checkpoints_stop(struct gr_rocks *rocks);
// Waits until RocksDB has all batches so far.
enum gr_err gr_rocks_drain(struct gr_rocks *rocks);
// Returns the unused space of the redo log. A failure breaks the store.
void gr_rocks_shorten_log(struct gr_rocks *rocks);
// Writes a list of struct gr_row to RocksDB and to its log, and syncs that.
enum gr_err gr_rocks_write_rows(struct gr_rocks *rocks, struct gr_bytes rows);
bool gr_rocks_is_own_key(struct gr_bytes key);
void gr_rocks_begin_log(struct gr_store *store);
enum gr_err gr_rocks_copy(struct gr_store *store, const char *dir);

// store-5: only the first failure counts, and anything that is not known to be harmless breaks.
enum gr_err gr_rocks_breaks(struct gr_rocks *rocks, enum gr_err err);
void gr_rocks_say(struct gr_rocks *rocks, const char *words); // for `trouble`
// Classes a status, keeps its words for `trouble`, and frees it.
enum gr_err gr_rocks_failed(struct gr_rocks *rocks, char *status, enum gr_err incomplete);

// rocksdb_read.c, as in struct gr_store_engine.
enum gr_err gr_rocks_get(struct gr_store *store, struct gr_bytes key, enum gr_store_read mode,
    struct gr_store_value *ret_value);
void gr_rocks_value_done(struct gr_store *store, struct gr_store_value *value);
enum gr_err gr_rocks_snapshot_get(struct gr_store *store, struct gr_store_snapshot *snapshot,
    struct gr_bytes key, struct gr_store_value *ret_value);
struct gr_store_snapshot *gr_rocks_snapshot_open(struct gr_store *store);
void gr_rocks_snapshot_close(struct gr_store *store, struct gr_store_snapshot *snapshot);
struct gr_store_scan *gr_rocks_scan_open(struct gr_store *store, struct gr_store_snapshot *snapshot,
    struct gr_bytes from, struct gr_bytes to);
enum gr_err gr_rocks_scan_next(
    struct gr_store_scan *base, struct gr_bytes *ret_key, struct gr_bytes *ret_value);
uint64_t gr_rocks_scan_skipped(struct gr_store_scan *base);
void gr_rocks_scan_close(struct gr_store_scan *base);

#endif
