// Finds the last change of a row in a batch that is not in the store yet.
#ifndef GR_SHELL_BATCH_INDEX_H
#define GR_SHELL_BATCH_INDEX_H

#include "base/arena.h"
#include "base/map.h"
#include "store/store.h"

// A zeroed index is empty.
struct gr_batch_index {
    struct gr_map rows;
    struct gr_arena arena;
    size_t indexed_bytes;
};

// False if no change has this key. The batch may have grown since the last call, and *ret_change is
// valid until it changes again.
bool gr_batch_index_find(struct gr_batch_index *index, const struct gr_store_batch *batch,
    struct gr_bytes key, struct gr_store_change *ret_change);
// Frees its memory and leaves it empty. Call it when the batch is cleared.
void gr_batch_index_reset(struct gr_batch_index *index);

#endif
