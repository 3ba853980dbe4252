// The RocksDB options for a store; see rocksdb.c for the behavior that the engine relies on.
//
// A small reserve_bytes lowers the sizes of write buffers, tables and compactions.
#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/resource.h>
#include <unistd.h>

#include "store/manifest.h"
#include "store/rocks.h"
#include "store/split.h"

enum {
    CACHE_BYTES_DEFAULT = 64 << 20,
    CACHE_FIRST_SHARE = 8,
    CACHE_BYTES_PER_READ = 16 << 10,
    BUFFER_BYTES_DEFAULT = 64 << 20,
    BUFFER_BYTES_MIN = 256 << 10,
    BUFFER_PARTS = 2,         // one is filled while the other is written out
    BLOCK_BYTES = 4 << 10,    // an uncached read decompresses one
    METADATA_BYTES = 4 << 10, // a part of an index or a filter
    TABLE_SYNC_BYTES = 1 << 20,
    LOG_FILE_BYTES_MAX = 1 << 20,
    MANIFEST_BYTES_MAX = 16 << 20,
    LOG_LEVEL_HEADER = 5,
    RESERVE_BYTES_MIN = 16 << 20,
    TABLE_BYTES_MAX = 64 << 20, // RocksDB's default
    NEVER_TABLES = 1 << 20,
    COMPACTION_READ_BYTES = 256 << 10,
    COMPACTOR_NICE = 2, // two thirds of another thread's share of a busy CPU
    REPLAY_NICE = 5,    // a third of it
};

void gr_rocks_silence(rocksdb_options_t *options)
{
    rocksdb_options_set_info_log_level(options, LOG_LEVEL_HEADER);
}

// The options of all reads and iterators (rocksdb-4).
rocksdb_readoptions_t *gr_rocks_reading(void)
{
    rocksdb_readoptions_t *read = rocksdb_readoptions_create();
    rocksdb_readoptions_set_verify_checksums(read, 1);
    rocksdb_readoptions_set_ignore_range_deletions(read, 1);
    return read;
}

// RocksDB caches the index and the filter of every new table, and keeps them after it has deleted the table.
// Writes alone would thus fill the cache with useless blocks. It therefore starts small, and only reads enlarge it.
void gr_rocks_grow_cache(struct gr_rocks *rocks)
{
    if (atomic_load(&rocks->cache_bytes) >= rocks->cache_bytes_max)
        return;
    uint64_t bytes =
        atomic_fetch_add(&rocks->cache_bytes, CACHE_BYTES_PER_READ) + CACHE_BYTES_PER_READ;
    rocksdb_cache_set_capacity(rocks->cache, GR_MIN(bytes, rocks->cache_bytes_max));
    if (atomic_load(&rocks->cache_bytes) >=
        rocks->cache_bytes_max) // the last step may have overtaken this one
        rocksdb_cache_set_capacity(rocks->cache, rocks->cache_bytes_max);
}

static void set_table_options(struct gr_rocks *rocks, uint64_t cache_bytes)
{
    rocks->cache =
        rocksdb_cache_create_lru(cache_bytes); // this size determines the number of shards
    rocks->cache_bytes_max = cache_bytes;
    atomic_store(&rocks->cache_bytes, cache_bytes / CACHE_FIRST_SHARE);
    gr_rocks_grow_cache(rocks);
    rocks->table = rocksdb_block_based_options_create();
    rocksdb_block_based_options_set_block_cache(rocks->table, rocks->cache);
    rocksdb_block_based_options_set_block_size(rocks->table, BLOCK_BYTES);
    rocksdb_block_based_options_set_filter_policy(
        rocks->table, rocksdb_filterpolicy_create_bloom_full(10));
    rocksdb_block_based_options_set_whole_key_filtering(rocks->table, 1);
    rocksdb_block_based_options_set_format_version(rocks->table, 5);
    // Indexes and filters count against the cache: else memory grows with the data.
    rocksdb_block_based_options_set_cache_index_and_filter_blocks(rocks->table, 1);
    rocksdb_block_based_options_set_cache_index_and_filter_blocks_with_high_priority(
        rocks->table, 1);
    rocksdb_block_based_options_set_pin_l0_filter_and_index_blocks_in_cache(rocks->table, 1);
    // In parts, of which a read needs one: a large table's filter as a whole does not fit into a
    // shard of the cache, and would be read and summed again for every key.
    rocksdb_block_based_options_set_index_type(
        rocks->table, rocksdb_block_based_table_index_type_two_level_index_search);
    rocksdb_block_based_options_set_partition_filters(rocks->table, 1);
    rocksdb_block_based_options_set_metadata_block_size(rocks->table, METADATA_BYTES);
    rocksdb_block_based_options_set_pin_top_level_index_and_filter(rocks->table, 1);
    rocksdb_options_set_block_based_table_factory(rocks->options, rocks->table);
}

// Wide levels halve the bytes that compactions write, but one compaction needs about twice the free space.
// Both have one ratio. Another ratio would change the targets of all levels at once.
const struct gr_rocks_levels *gr_rocks_levels(const struct gr_rocks *rocks)
{
    static const struct gr_rocks_levels wide = {12, 28, 44, 4}, narrow = {2, 10, 18, 2};
    return atomic_load(&rocks->is_narrow) ? &narrow : &wide;
}

static void set_levels(struct gr_rocks *rocks)
{
    const struct gr_rocks_levels *levels = gr_rocks_levels(rocks);
    rocksdb_options_set_level0_file_num_compaction_trigger(rocks->options, levels->compact_tables);
    // rocksdb_write-4.
    rocksdb_options_set_level0_slowdown_writes_trigger(rocks->options, NEVER_TABLES);
    rocksdb_options_set_level0_stop_writes_trigger(rocks->options, NEVER_TABLES);
    rocksdb_options_set_soft_pending_compaction_bytes_limit(rocks->options, 0);
    rocksdb_options_set_hard_pending_compaction_bytes_limit(rocks->options, 0);
    rocksdb_options_set_max_bytes_for_level_base(
        rocks->options, levels->base_buffers * rocks->buffer_bytes);
    rocksdb_options_set_max_bytes_for_level_multiplier(rocks->options, GR_ROCKS_LEVEL_RATIO);
}

void gr_rocks_apply_levels(struct gr_rocks *rocks)
{
    const struct gr_rocks_levels *levels = gr_rocks_levels(rocks);
    char tables[24], bytes[24], *status = NULL;
    snprintf(tables, sizeof tables, "%u", levels->compact_tables);
    snprintf(bytes, sizeof bytes, "%" PRIu64, levels->base_buffers * rocks->buffer_bytes);
    const char *names[] = {"level0_file_num_compaction_trigger", "max_bytes_for_level_base"};
    rocksdb_set_options(
        rocks->db, GR_COUNT(names), names, (const char *[]){tables, bytes}, &status);
    rocksdb_free(status); // The options are in effect even if their file could not be written.
}

struct nice_call {
    int increment;
    void (*run)(void *argument);
    void *argument;
};

static void *run_nice_call(void *argument)
{
    const struct nice_call *call = argument;
    id_t self = (id_t)gettid();
    (void)setpriority(PRIO_PROCESS, self, getpriority(PRIO_PROCESS, self) + call->increment);
    call->run(call->argument);
    return NULL;
}

// A thread cannot raise its priority again, so the call gets its own. Threads that it starts inherit the priority.
static void call_at_low_priority(struct nice_call call)
{
    pthread_t thread;
    gr_assert(pthread_create(&thread, NULL, run_nice_call, &call) == 0);
    gr_assert(pthread_join(thread, NULL) == 0);
}

static void start_compactor(void *env)
{
    rocksdb_env_set_background_threads(env, 1);
}

// Clients come before compaction, but only by a little. On busy cores it would otherwise fall behind, and
// RocksDB would stop the writes. The flush thread starts here so that it does not inherit REPLAY_NICE.
static void start_threads(rocksdb_env_t *env)
{
    call_at_low_priority((struct nice_call){COMPACTOR_NICE, start_compactor, env});
    rocksdb_env_set_high_priority_background_threads(env, 1);
}

struct replay {
    const rocksdb_options_t *options;
    const char *dir;
    char **status;
    rocksdb_t *db;
};

static void replay_log(void *argument)
{
    struct replay *replay = argument;
    replay->db = rocksdb_open(replay->options, replay->dir, replay->status);
}

// The replay of RocksDB's own log can take seconds. Other nodes on this host serve this node's clients meanwhile.
// RocksDB's timer thread starts here and keeps the priority. It only flushes RocksDB's own diagnostic log.
rocksdb_t *gr_rocks_open_writable(const struct gr_rocks *rocks, char **ret_status)
{
    struct replay replay = {.options = rocks->options, .dir = rocks->dir};
    replay.status = ret_status;
    call_at_low_priority((struct nice_call){REPLAY_NICE, replay_log, &replay});
    return replay.db;
}

// The log, a flush and one compaction must fit into the reserve together. A manual compaction adds
// tables until it exceeds max_compaction_bytes, so it can reach twice that size. Returns the limit for
// the write buffers.
static uint64_t fit_reserve(rocksdb_options_t *options, uint64_t reserve)
{
    reserve = GR_MAX(reserve, RESERVE_BYTES_MIN);
    rocksdb_options_set_target_file_size_base(options, GR_MIN(reserve / 32, TABLE_BYTES_MAX));
    rocksdb_options_set_max_compaction_bytes(options, reserve / 6);
    return reserve / 8;
}

void gr_rocks_set_options(struct gr_rocks *rocks, const struct gr_store_options *options)
{
    uint64_t cache_bytes = options->cache_bytes != 0 ? options->cache_bytes : CACHE_BYTES_DEFAULT;
    uint64_t buffer_bytes = options->buffer_bytes;
    if (buffer_bytes == 0)
        buffer_bytes = BUFFER_BYTES_DEFAULT;
    buffer_bytes = GR_MAX(buffer_bytes, BUFFER_BYTES_MIN);

    rocksdb_set_perf_level(rocksdb_disable); // for this thread: nobody reads its counters
    rocksdb_options_t *fresh = rocksdb_options_create();
    rocks->options = rocksdb_options_create();
    // These have no setters of their own. A reader that lets go last leaves the deleting to another
    // thread; and the search for a row's place begins where the last row of its kind went, which
    // suits the sorted rows of a checkpoint. A compaction filter would turn on periodic compactions.
    static const char named[] = "avoid_unnecessary_blocking_io=true;periodic_compaction_seconds=0;"
                                "memtable_insert_with_hint_prefix_extractor=fixed:1";
    char *status = NULL;
    rocksdb_get_options_from_string(fresh, named, rocks->options, &status);
    gr_assert(status == NULL);
    rocksdb_options_destroy(fresh);

    if (options->reserve_bytes > 0) {
        uint64_t limit = fit_reserve(rocks->options, options->reserve_bytes);
        buffer_bytes = GR_MIN(buffer_bytes, limit);
    }
    rocks->buffer_bytes = buffer_bytes;
    rocks->generation_bytes = buffer_bytes / BUFFER_PARTS;
    rocks->slack_bytes = 5 * buffer_bytes;
    atomic_store(&rocks->is_narrow, options->is_narrow);
    atomic_store(&rocks->lacks_space, options->is_narrow);
    set_levels(rocks);
    rocksdb_options_compaction_readahead_size(rocks->options, COMPACTION_READ_BYTES);
    set_table_options(rocks, cache_bytes);
    gr_split_set_merge_operator(rocks->options);
    gr_rocks_pace_init(rocks);
    rocksdb_options_set_create_if_missing(rocks->options, options->create);
    rocksdb_options_set_wal_recovery_mode(rocks->options, rocksdb_point_in_time_recovery);
    rocksdb_options_set_paranoid_checks(rocks->options, !options->damaged);
    rocksdb_options_set_compression(rocks->options, rocksdb_lz4_compression);
    // A row takes less memory there than in a write buffer, so a generation becomes one table.
    rocksdb_options_set_write_buffer_size(rocks->options, rocks->generation_bytes / 4 * 5);
    rocksdb_options_set_max_write_buffer_number(rocks->options, BUFFER_PARTS);
    rocksdb_options_set_allow_concurrent_memtable_write(rocks->options, 0);
    rocksdb_options_set_max_total_wal_size(rocks->options, 2 * buffer_bytes);
    rocksdb_options_set_level_compaction_dynamic_level_bytes(rocks->options, 1);
    rocksdb_options_set_max_background_jobs(rocks->options, 2);
    rocks->env = rocksdb_create_default_env();
    start_threads(rocks->env);
    rocksdb_options_set_env(rocks->options, rocks->env);
    rocksdb_options_set_max_open_files(rocks->options,
        options->table_files > 0 ? (int)options->table_files : GR_STORE_TABLE_FILES);
    if (options->damaged)
        rocksdb_options_set_num_levels(rocks->options, GR_MANIFEST_LEVELS);
    // Else a table of many MiB reaches the disk at once, and a sync of the log waits behind it.
    rocksdb_options_set_bytes_per_sync(rocks->options, TABLE_SYNC_BYTES);
    rocksdb_options_set_max_manifest_file_size(rocks->options, MANIFEST_BYTES_MAX);
    gr_rocks_silence(rocks->options);
    rocksdb_options_set_max_log_file_size(rocks->options, LOG_FILE_BYTES_MAX);
    rocksdb_options_set_keep_log_file_num(rocks->options, 2);
    rocksdb_options_set_stats_dump_period_sec(rocks->options, 0);
    rocksdb_options_set_stats_persist_period_sec(rocks->options, 0);

    rocks->read_any = gr_rocks_reading();
    rocks->read_cached = gr_rocks_reading();
    rocksdb_readoptions_set_read_tier(rocks->read_cached, GR_ROCKS_READ_TIER_CACHE);
    rocks->write_synced = rocksdb_writeoptions_create();
    rocksdb_writeoptions_set_sync(rocks->write_synced, 1);
    rocks->write_unlogged = rocksdb_writeoptions_create();
    rocksdb_writeoptions_disable_WAL(rocks->write_unlogged, 1);
}
