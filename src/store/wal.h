// Checks the write-ahead logs of a RocksDB store for truncation before RocksDB replays them.
//
// RocksDB gives every change a sequence number, and a log record starts with the number of its
// first change. After a power failure, an older log can have lost its tail while a newer log
// exists. If the older log ends at a record boundary, RocksDB 7.8 considers both logs complete. The
// store then has an undetected gap, and claims to have seen the missing writes.
#ifndef GR_STORE_WAL_H
#define GR_STORE_WAL_H

#include "base/bytes.h"

enum { GR_WAL_BLOCK_BYTES = 32 << 10, GR_WAL_HEAD_BYTES = 64 };

// One file, fed block by block. Begins as zeros, but for `manifest`.
struct gr_wal {
    bool manifest;  // the list of the store's files, which is written as a log is
    uint64_t least; // a manifest: all that is in logs below this number is in tables
    uint64_t first,
        next;     // a log: the number of its first change, and the one behind its last, or 0
    bool damaged; // from here on; RocksDB finds that out itself
    bool inside;  // of a record, which begins with:
    uint8_t head[GR_WAL_HEAD_BYTES];
    size_t head_size;
};
// GR_WAL_BLOCK_BYTES; only the last may be shorter.
void gr_wal_feed(struct gr_wal *wal, struct gr_bytes block);

// The log of the store in `dir` that has lost its end though a newer one holds writes; 0: none has.
uint64_t gr_wal_cut_short(const char *dir);

#endif
