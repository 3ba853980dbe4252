// The row cache: recently used rows of large collections, in the order of their keys.
//
// It also knows ranges of which it has every row, so that it can answer scans and reads of absent rows. Only the event
// loop uses it. GR_ERR_WOULD_BLOCK means that the cache does not know the answer.
#ifndef GR_SHELL_ROW_CACHE_H
#define GR_SHELL_ROW_CACHE_H

#include "base/error.h"
#include "base/tree.h"

struct gr_cached_row;

// A zeroed cache is empty.
struct gr_row_cache {
    struct gr_map by_key;
    struct gr_tree_node *root;
    struct gr_cached_row *first, *hand;
    size_t bytes;
};

// Evicts rows until the cache has at most that size. Nothing else evicts.
void gr_row_cache_trim(struct gr_row_cache *cache, size_t bytes_max);
void gr_row_cache_deinit(struct gr_row_cache *cache);

// The row now has that value; NULL: it does not exist. With `admits`, the cache keeps it even if it knew nothing of it.
void gr_row_cache_set(
    struct gr_row_cache *cache, struct gr_bytes key, const struct gr_bytes *value, bool admits);
// The cache no longer knows that row, which is in no covered range.
void gr_row_cache_forget(struct gr_row_cache *cache, struct gr_bytes key);
// The store has no row with from <= key < to, apart from those that were set since the last trim.
void gr_row_cache_cover(struct gr_row_cache *cache, struct gr_bytes from, struct gr_bytes to);

bool gr_row_cache_has(const struct gr_row_cache *cache, struct gr_bytes key); // with its value
// GR_OK, GR_ERR_NOT_FOUND or GR_ERR_WOULD_BLOCK. The value is valid until its row is set or evicted.
enum gr_err gr_row_cache_get(
    struct gr_row_cache *cache, struct gr_bytes key, struct gr_bytes *ret_value);

// A scan over from <= key < to. While it lasts, only rows that the cache does not know may be set.
struct gr_row_scan {
    struct gr_bytes from, to; // borrowed
    bool reverse;
    struct gr_cached_row *last; // private; NULL at first
};
// GR_OK, GR_ERR_NOT_FOUND at the end, or GR_ERR_WOULD_BLOCK.
enum gr_err gr_row_cache_next(struct gr_row_cache *cache, struct gr_row_scan *scan,
    struct gr_bytes *ret_key, struct gr_bytes *ret_value);

#endif
