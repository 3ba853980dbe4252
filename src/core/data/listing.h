// The filter of a key listing, which each replica applies while it reads a page (request/keys.c).
#ifndef GR_CORE_DATA_LISTING_H
#define GR_CORE_DATA_LISTING_H

#include "base/glob.h"
#include "core/data/bucket.h"
#include "core/data/record.h"
#include "core/data/ring.h"

enum {
    GR_PATTERN_BYTES_MAX = GR_KEY_BYTES_MAX, // a longer one is not sent
    GR_SKIPPED_PER_KEY = 8,                  // keys that cost as much as a listed one
};

// The bytes are borrowed.
struct gr_listing {
    struct gr_bytes bucket, pattern; // empty: any
    bool summarizes;                 // a collection has only its TTL and its element summary
};

// The keys that a filter has left out.
struct gr_skipped {
    uint32_t keys;
    uint32_t unmatched; // those of them that are in the bucket
};

static inline struct gr_listing gr_listing_copy(
    struct gr_arena *arena, const struct gr_listing *listing)
{
    return (struct gr_listing){gr_arena_copy(arena, listing->bucket),
        gr_arena_copy(arena, listing->pattern), listing->summarizes};
}

static inline bool gr_listing_has_bucket(const struct gr_listing *listing, struct gr_bytes bucket)
{
    return listing->bucket.size == 0 ? !gr_bucket_is_hidden(bucket)
                                     : gr_bytes_equal(bucket, listing->bucket);
}

// Returns false if the key is left out, and counts it.
static inline bool gr_listing_admits(
    const struct gr_listing *listing, const struct gr_key *key, struct gr_skipped *skipped)
{
    bool in_bucket = gr_listing_has_bucket(listing, key->bucket);
    if (in_bucket && (listing->pattern.size == 0 || gr_glob(listing->pattern, key->key, false)))
        return true;
    skipped->keys++;
    skipped->unmatched += in_bucket;
    return false;
}

// The number of keys that counts toward the limit of a page.
static inline uint32_t gr_listing_weight(uint32_t listed, uint32_t skipped)
{
    return listed + skipped / GR_SKIPPED_PER_KEY;
}

// The record is a summary of a collection that could also be sent whole.
static inline bool gr_listing_is_summary(const struct gr_record *record)
{
    return gr_record_is_part(record) && !record->folder->rest.paged;
}

#endif
