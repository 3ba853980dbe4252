// Decides which key ranges of the store are compacted to return the disk space of deleted data.
#ifndef GR_SHELL_STORAGE_RECLAIM_H
#define GR_SHELL_STORAGE_RECLAIM_H

#include "core/node.h"
#include "wire/disk/disk.h"

// The records are divided into ranges of slots. Hints and the expiry index have one range each.
enum {
    GR_RECLAIM_RECORD_RANGES = 64,
    GR_RECLAIM_HINTS = GR_RECLAIM_RECORD_RANGES,
    GR_RECLAIM_EXPIRY_INDEX,
    GR_RECLAIM_RANGES
};

// Zeroed: nothing was deleted.
struct gr_reclaim {
    struct gr_reclaim_range {
        uint64_t obsolete; // bytes that were deleted or overwritten since its last compaction
        uint64_t shrunk;   // the same, less the bytes that were written afterwards
    } range[GR_RECLAIM_RANGES];
    // reclaim-5: the key whose read has skipped the most tombstones, and how many; 0: there is none.
    gr_cursor littered;
    uint64_t tombstones;
    uint64_t gain, steady_ms;      // reclaim-6: the mean when it last grew, and the end of the wait
    uint64_t leaving, handover_ms; // likewise for the partitions to hand over
};

// For a store that was just opened. `shrunk`: much of it has been deleted.
void gr_reclaim_init(struct gr_reclaim *reclaim, bool shrunk);
void gr_reclaim_count(struct gr_reclaim *reclaim, const struct gr_store_write *write);
// A read of a collection has stepped over so many tombstones.
void gr_reclaim_skipped(struct gr_reclaim *reclaim, const struct gr_key *key, uint64_t tombstones);
// reclaim-5. Takes the rows of that key, in `arena`. False: no key has too many tombstones.
bool gr_reclaim_take_key(
    struct gr_reclaim *reclaim, struct gr_arena *arena, struct gr_disk_range *ret);
// reclaim-6, reclaim-7. It is asked about once per second. `leaving` counts the partitions that the
// node has yet to hand over.
bool gr_reclaim_is_due(
    struct gr_reclaim *reclaim, uint64_t store_bytes, uint32_t leaving, uint64_t now_ms);
// Takes the keys that should be compacted next, in `arena`. False: there are none.
bool gr_reclaim_take(struct gr_reclaim *reclaim, uint64_t store_bytes, bool low_space,
    struct gr_arena *arena, struct gr_disk_range *ret);

#endif
