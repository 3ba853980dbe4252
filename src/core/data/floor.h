// Flush watermarks ("floors"): they delete everything that a bucket contained at one moment.
#ifndef GR_CORE_DATA_FLOOR_H
#define GR_CORE_DATA_FLOOR_H

#include "core/data/bucket.h"
#include "core/data/folder.h"

enum { GR_FLOOR_BUCKETS_MAX = 1000 }; // named buckets with a watermark (floors-5)

struct gr_floor {
    uint32_t partition;
    struct gr_bytes bucket; // empty: every Redis database
    struct gr_clock below;  // the writes that are gone
    bool swept;             // of a store's own: none of its rows is below it
    bool unwritten;         // of a node's own: its store took no writes when it came
    bool is_surveyed; // of a node's own: no member has answered the current survey that it needs it
    uint64_t
        purged_in; // of a node's own: the latest pruning round that had begun when it became `swept`
};

static inline bool gr_floor_is_named(const struct gr_floor *floor)
{
    return floor->bucket.size > 0 && gr_bucket_database(floor->bucket) == GR_DATABASE_NAMED;
}

// What collected watermarks still add to gr_node_flush_digest. Buckets share a slot by their hash.
enum { GR_RESIDUE_SLOTS = 4096 };
struct gr_residue {
    uint16_t slot;
    uint64_t sum;
};

// Borrowed, but for those of a node's partition.
struct gr_floors {
    struct gr_floor *floor;
    uint32_t count;
};

// Of floors of the record's partition: one of its siblings is below one.
bool gr_floor_hits(
    const struct gr_floors *floors, struct gr_bytes bucket, const struct gr_record *record);
// The record without those, in `arena`. Its contexts stay as they are.
struct gr_record gr_floor_cut(struct gr_arena *arena, const struct gr_floors *floors,
    struct gr_bytes bucket, const struct gr_record *record);
// One of the floors that apply to the bucket has all dots of these ranges.
bool gr_floor_covers(
    const struct gr_floors *floors, struct gr_bytes bucket, const struct gr_context *ranges);
// What is filled with that clock says all that the floors do.
bool gr_floor_is_in_base(const struct gr_floors *floors, const struct gr_clock *clock);
// The same on every node that has these floors: the sum of their hashes.
uint64_t gr_floor_hash(const struct gr_floors *floors);
// The same of those that apply to a key in that bucket.
uint64_t gr_floor_key_hash(const struct gr_floors *floors, struct gr_bytes bucket);

#endif
