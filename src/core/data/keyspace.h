// Key counts per Redis database, for INFO and the metrics.
#ifndef GR_CORE_DATA_KEYSPACE_H
#define GR_CORE_DATA_KEYSPACE_H

#include "core/data/bucket.h"
#include "core/data/record.h"

// The totals of one database, or a change of them.
struct gr_key_count {
    uint16_t database; // or GR_DATABASE_NAMED
    int64_t keys;
    int64_t expiring; // the keys that have a TTL
    int64_t expiry_s; // the sum of their expiry times, in seconds since 1970
};

// The totals of one partition. Zeroed, it is empty.
struct gr_keyspace {
    struct gr_key_count *count; // owned; one for each database that it has had a key of
    uint16_t size;
};

// keyspace-1.
bool gr_keyspace_has(struct gr_bytes bucket, const struct gr_record *record);
// The change when a record of that bucket goes from `before` to `after`. Both may be partial.
struct gr_key_count gr_keyspace_change(struct gr_arena *arena, struct gr_bytes bucket,
    const struct gr_record *before, const struct gr_record *after);
void gr_keyspace_add(struct gr_keyspace *keyspace, const struct gr_key_count *change);
void gr_keyspace_deinit(struct gr_keyspace *keyspace); // leaves it empty

#endif
