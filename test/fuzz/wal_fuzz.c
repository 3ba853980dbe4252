// Fuzzes the reader of RocksDB write-ahead logs and manifests with arbitrary contents, block by block.
#include "store/wal.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    // The first byte makes blocks smaller, so that short inputs have several.
    size_t block = size > 0 ? (size_t)data[0] + 1 : 1;
    struct gr_wal wal = {.manifest = size > 1 && data[1] % 2 == 1};
    for (size_t at = 2; at < size; at += block) {
        gr_wal_feed(&wal, gr_bytes(data + at, GR_MIN(block, size - at)));
        gr_assert(wal.head_size <= GR_WAL_HEAD_BYTES);
    }
    return 0;
}
