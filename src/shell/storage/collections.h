// Reads collections that have element rows, and keeps the row cache equal to what the node has written.
#ifndef GR_SHELL_COLLECTIONS_H
#define GR_SHELL_COLLECTIONS_H

#include "shell/storage/row_cache.h"
#include "store/store.h"
#include "wire/disk/disk.h"

enum { GR_COLLECTION_VERSIONS = 1024 };

// Zeroed at first. Only the event loop uses it.
struct gr_collections_cache {
    struct gr_row_cache rows;
    size_t bytes_max;
    uint32_t version[GR_COLLECTION_VERSIONS]; // counts the writes, by slot
    bool admits;                              // the rows of the current write
};

// Call this before the rows of a write, and then one of the next two for each of its changes.
void gr_collections_begin_write(
    struct gr_collections_cache *cache, const struct gr_store_write *write);
// `value` is NULL for a removal.
void gr_collections_note_row(
    struct gr_collections_cache *cache, struct gr_bytes key, const struct gr_bytes *value);
void gr_collections_note_clear(struct gr_collections_cache *cache);
void gr_collections_end_write(struct gr_collections_cache *cache);

struct gr_row_trace;

// One read of a key. All that it points to is in `arena`.
struct gr_key_read {
    struct gr_arena arena;
    struct gr_key key;
    struct gr_scope scope;
    bool bare;
    // Results.
    struct gr_record record;
    bool engine_corrupt; // the engine said so, not the sum of a row
    uint64_t tombstones; // among the key's element rows
    struct gr_bytes remains;
    // Private.
    uint32_t version;
    struct gr_row_trace *trace;
};

// Returns true if the cache has the key's own row, and may answer this read.
bool gr_collections_has(
    struct gr_collections_cache *cache, const struct gr_key_read *read, struct gr_bytes row_key);

// Looks up a row that the cache does not know, as of all writes so far, without waiting for the disk.
struct gr_row_lookup {
    enum gr_err (*get)(
        void *host, struct gr_key_read *read, struct gr_bytes key, struct gr_bytes *ret_value);
    void *host;
};
// Reads on the event loop. GR_ERR_WOULD_BLOCK: the read needs gr_collections_read_disk.
enum gr_err gr_collections_read_memory(
    struct gr_collections_cache *cache, struct gr_key_read *read, struct gr_row_lookup lookup);

// The first of these is called on the event loop, when all writes to the key are applied. The second reads on any
// thread. The third then lets the cache learn from that read.
void gr_collections_prepare(const struct gr_collections_cache *cache, struct gr_key_read *read);
enum gr_err gr_collections_read_disk(struct gr_store *store, struct gr_key_read *read);
void gr_collections_learn(struct gr_collections_cache *cache, const struct gr_key_read *read);

#endif
