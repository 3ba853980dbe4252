// Declarations shared by the modules of the `rocksdb` engine (rocksdb.c). Private to the store.
#ifndef GR_STORE_ROCKS_H
#define GR_STORE_ROCKS_H

#include <pthread.h>
#include <rocksdb/c.h>

#include "base/arena.h"
#include "base/bytes.h"
#include "store/journal.h"
#include "store/store.h"

enum { GR_ROCKS_TROUBLE_BYTES = 512, GR_ROCKS_LEVELS = 7 };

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
    rocksdb_writeoptions_t *write_now, *write_patiently;
    rocksdb_writebatch_t *scratch; // of the thread that applies
    struct gr_rocks_row *row;      // the same
    uint32_t row_count, row_room;
    struct gr_writer split;      // the same
    struct gr_journal journal;   // the same
    char kept[8];                // first bytes of keys that go through it
    struct gr_journal_rows told; // where nothing may be written: what the journal says
    _Atomic uint64_t applied;
    _Atomic int broken; // enum gr_err of store-5, GR_OK while whole
    _Atomic bool syncs; // the log is being synced, and `broken` follows if that fails
    pthread_mutex_t sync_lock;
    uint64_t synced;          // under sync_lock
    pthread_mutex_t log_lock; // taken after sync_lock
    size_t log_buffered;      // under log_lock: what the log's buffer holds, or more
    uint64_t errors;          // of work in the background, as they were counted last
    uint64_t buffer_bytes;    // of all memtables
    _Atomic bool is_narrow;   // see gr_store_narrow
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
// With those options. If it sets *ret_status, the caller still closes a result that is not NULL.
rocksdb_t *gr_rocks_open_writable(const struct gr_rocks *rocks, const char *dir, char **ret_status);
struct gr_rocks_levels {
    uint8_t compact_tables, slow_tables, stop_tables; // in level 0
    uint8_t base_buffers;                             // the size of the base level, in buffer_bytes
    uint8_t ratio;                                    // of the sizes of two levels
};
const struct gr_rocks_levels *gr_rocks_levels(const struct gr_rocks *rocks);
void gr_rocks_apply_levels(struct gr_rocks *rocks); // to the open store; it waits for the disk
uint64_t gr_rocks_first_tables(rocksdb_t *db);      // in level 0

// rocksdb_pace.c. Compactions do not pause before the first look.
void gr_rocks_pace_init(struct gr_rocks *rocks);
void gr_rocks_pace_look(struct gr_rocks *rocks);

// rocksdb_batch.c: what is written next, in rocks->scratch.
void gr_rocks_batch_clear(struct gr_rocks *rocks);
[[nodiscard]] enum gr_err gr_rocks_batch_fill(
    struct gr_rocks *rocks, const struct gr_store_batch *batch);
void gr_rocks_put(void *host, struct gr_bytes key, struct gr_bytes value);
void gr_rocks_remove(void *host, struct gr_bytes key);

// store-5: only the first failure counts, and anything that is not known to be harmless breaks.
enum gr_err gr_rocks_breaks(struct gr_rocks *rocks, enum gr_err err);
void gr_rocks_say(struct gr_rocks *rocks, const char *words); // for `trouble`
// Classes a status, keeps its words for `trouble`, and frees it.
enum gr_err gr_rocks_failed(struct gr_rocks *rocks, char *status, enum gr_err incomplete);
// The first row that the journal tells of a key that is not below that one.
uint32_t gr_rocks_find_told(const struct gr_rocks *rocks, struct gr_bytes key);

// rocksdb_sync.c: syncs the part of the log that has been flushed. Returns NULL, or an error text
// in the form of the C API, which the caller frees.
char *gr_rocks_sync_log(rocksdb_t *db);

// rocksdb_scan.c, as in struct gr_store_engine.
rocksdb_readoptions_t *gr_rocks_reading_in(struct gr_store_snapshot *snapshot);
struct gr_store_snapshot *gr_rocks_snapshot_open(struct gr_store *store);
void gr_rocks_snapshot_close(struct gr_store *store, struct gr_store_snapshot *snapshot);
struct gr_store_scan *gr_rocks_scan_open(struct gr_store *store, struct gr_store_snapshot *snapshot,
    struct gr_bytes from, struct gr_bytes to);
enum gr_err gr_rocks_scan_next(
    struct gr_store_scan *base, struct gr_bytes *ret_key, struct gr_bytes *ret_value);
uint64_t gr_rocks_scan_skipped(struct gr_store_scan *base);
void gr_rocks_scan_close(struct gr_store_scan *base);

#endif
