// A manifest for a RocksDB directory that has lost its own.
#ifndef GR_STORE_MANIFEST_H
#define GR_STORE_MANIFEST_H

#include "base/bytes.h"

// A store with such a manifest must be opened with this many levels.
enum { GR_MANIFEST_LEVELS = 64 };

struct gr_manifest_table {
    uint64_t number, bytes;
    struct gr_bytes first, last; // row keys, including those of deletions
};

// Makes these tables of `dir` a store that can be scanned read-only. Sorts the array. Returns 0 or an errno.
int gr_manifest_write(const char *dir, struct gr_manifest_table *table, size_t count);

#endif
