// Reclaims disk space in the `rocksdb` engine with a manual compaction.
//
// RocksDB compacts in response to writes. If the last writes were deletes, their tombstones and the
// data that they hide would stay on disk. A full compaction is a blocking call, so it runs on its
// own thread. Its failures are detected by the periodic check for background errors (rocksdb-9).
//
// Owns: that thread.
#include "store/rocks.h"

static void *merge_all(void *db)
{
    rocksdb_compactoptions_t *options = rocksdb_compactoptions_create();
    rocksdb_compactoptions_set_exclusive_manual_compaction(options, 0);
    rocksdb_compact_range_opt(db, options, NULL, 0, NULL, 0);
    rocksdb_compactoptions_destroy(options);
    return NULL;
}

bool gr_rocks_reclaim(struct gr_store *store)
{
    struct gr_rocks *rocks = (struct gr_rocks *)store;
    if (rocks->reclaims && pthread_tryjoin_np(rocks->reclaimer, NULL) != 0)
        return false;
    rocks->reclaims = pthread_create(&rocks->reclaimer, NULL, merge_all, rocks->db) == 0;
    return rocks->reclaims;
}

void gr_rocks_reclaim_stop(struct gr_rocks *rocks)
{
    if (!rocks->reclaims)
        return;
    rocksdb_disable_manual_compaction(rocks->db);
    pthread_join(rocks->reclaimer, NULL);
}
