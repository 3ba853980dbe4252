// Reports the disk usage of the `rocksdb` engine, and reclaims space with manual compactions.
//
// A manual compaction is a blocking call, so it runs on its own thread, as does a change of the levels.
// RocksDB divides it into
// steps of max_compaction_bytes. Its failures are detected by the periodic check for background
// errors (rocksdb-5).
//
// Owns: that thread and its key range.
#include <stdatomic.h>

#include "store/rocks.h"

static void *compact(void *arg)
{
    struct gr_rocks *rocks = arg;
    struct gr_bytes from = rocks->reclaim_from, to = rocks->reclaim_to;
    if (gr_rocks_drain(rocks) != GR_OK) // The deletes may be in the write buffer.
        return NULL;
    gr_rocks_shorten_log(rocks);
    rocksdb_compactoptions_t *options = rocksdb_compactoptions_create();
    rocksdb_compactoptions_set_exclusive_manual_compaction(options, 0);
    // With a compaction filter, the default would rewrite the last level a second time.
    rocksdb_compactoptions_set_bottommost_level_compaction(options, 0);
    rocksdb_compact_range_opt(
        rocks->db, options, (const char *)from.data, from.size, (const char *)to.data, to.size);
    rocksdb_compactoptions_destroy(options);
    return NULL;
}

bool gr_rocks_is_reclaiming(struct gr_store *store)
{
    struct gr_rocks *rocks = (struct gr_rocks *)store;
    rocks->reclaims = rocks->reclaims && pthread_tryjoin_np(rocks->reclaimer, NULL) != 0;
    return rocks->reclaims;
}

void gr_rocks_reclaim(struct gr_store *store, struct gr_bytes from, struct gr_bytes to)
{
    struct gr_rocks *rocks = (struct gr_rocks *)store;
    gr_assert(!rocks->reclaims && from.size > 0 && to.size > 0);
    gr_arena_clear(&rocks->reclaim_keys);
    rocks->reclaim_from = gr_arena_copy(&rocks->reclaim_keys, from);
    rocks->reclaim_to = gr_arena_copy(&rocks->reclaim_keys, to);
    rocks->reclaims = pthread_create(&rocks->reclaimer, NULL, compact, rocks) == 0;
}

static void *apply_levels(void *rocks)
{
    gr_rocks_apply_levels(rocks);
    return NULL;
}

void gr_rocks_narrow(struct gr_store *store, bool is_narrow)
{
    struct gr_rocks *rocks = (struct gr_rocks *)store;
    atomic_store(&rocks->lacks_space, is_narrow);
    if (atomic_load(&rocks->is_narrow) == is_narrow || gr_rocks_is_reclaiming(store))
        return;
    atomic_store(&rocks->is_narrow, is_narrow);
    rocks->reclaims = pthread_create(&rocks->reclaimer, NULL, apply_levels, rocks) == 0;
    if (!rocks->reclaims)
        atomic_store(&rocks->is_narrow, !is_narrow);
}

void gr_rocks_reclaim_stop(struct gr_rocks *rocks)
{
    if (rocks->reclaims) {
        // A manual compaction first waits until level 0 has room. Only a shutdown ends that wait.
        rocksdb_cancel_all_background_work(rocks->db, 0);
        rocksdb_disable_manual_compaction(rocks->db);
        pthread_join(rocks->reclaimer, NULL);
    }
    gr_arena_deinit(&rocks->reclaim_keys);
}

// Keys are spread evenly, so the tables of level 0 are merged with the whole base level. No option
// limits the size of that compaction. The base level is at worst the one that the size of the last
// level calls for, and all levels above it may have been merged into it by then.
static uint64_t largest_compaction(struct gr_rocks *rocks, const uint64_t *level_bytes)
{
    const struct gr_rocks_levels *levels = gr_rocks_levels(rocks);
    uint64_t base_max = levels->base_buffers * rocks->buffer_bytes, bytes = 0;
    int base = GR_ROCKS_LEVELS - 1;
    for (uint64_t size = level_bytes[base]; base > 1 && size > base_max; base--)
        size /= GR_ROCKS_LEVEL_RATIO;
    for (int level = 0; level <= base; level++)
        bytes += level_bytes[level];
    return bytes;
}

struct gr_store_usage gr_rocks_usage(struct gr_store *store)
{
    struct gr_rocks *rocks = (struct gr_rocks *)store;
    struct gr_store_usage usage = {0};
    uint64_t level_bytes[GR_ROCKS_LEVELS] = {0}, running = 0;
    const rocksdb_livefiles_t *files = rocksdb_livefiles(rocks->db);
    for (int i = 0; i < rocksdb_livefiles_count(files); i++) {
        int level = GR_MIN(rocksdb_livefiles_level(files, i), GR_ROCKS_LEVELS - 1);
        level_bytes[level] += rocksdb_livefiles_size(files, i);
        usage.bytes += rocksdb_livefiles_size(files, i);
        usage.rows += rocksdb_livefiles_entries(files, i);
        usage.tombstones += rocksdb_livefiles_deletions(files, i);
    }
    usage.tables = (uint32_t)rocksdb_livefiles_count(files);
    rocksdb_livefiles_destroy(files);
    rocksdb_property_int(
        rocks->db, "rocksdb.estimate-pending-compaction-bytes", &usage.backlog_bytes);
    // Twice, because a scan can keep the inputs of one compaction on disk during the next.
    usage.needed_bytes = 2 * largest_compaction(rocks, level_bytes) + rocks->slack_bytes;
    rocksdb_property_int(rocks->db, "rocksdb.num-running-compactions", &running);
    usage.compacting = running > 0;
    return usage;
}
