// Syncs RocksDB's write-ahead log without writing its buffer to the file (rocksdb-7).
//
// The C API offers only a flush followed by a sync, so this file calls the exported C++ method
// SyncWAL through the platform's C++ ABI. If a RocksDB version drops the method, linking fails.
#include <stdio.h>

#include "store/rocks.h"

enum { SUBCODE_NO_SPACE = 4 };

// The layout of rocksdb::Status in <rocksdb/status.h>.
struct status {
    uint8_t code, subcode; // Code 0 means success.
    char *message;         // NULL, or allocated with new[].
    // C++ returns a Status in memory. C does the same only for a struct of more than 16 bytes.
    uint64_t padding;
};

struct status cxx_sync_wal(void *db) __asm__("_ZN7rocksdb6DBImpl7SyncWALEv");
void cxx_delete_array(void *array) __asm__("_ZdaPv");

char *gr_rocks_sync_log(rocksdb_t *db)
{
    // The C API's handle has one member, which is the pointer to the database object.
    struct status status = cxx_sync_wal(*(void **)db);
    if (status.code == 0)
        return NULL;
    char *text = NULL;
    int size = asprintf(&text, "IO error: %s%s",
        status.subcode == SUBCODE_NO_SPACE ? "No space left on device: " : "",
        status.message != NULL ? status.message : "the write-ahead log could not be synced");
    gr_assert(size >= 0);
    cxx_delete_array(status.message);
    return text;
}
