// The form in which the `rocksdb` engine stores a value that has a body (struct gr_store_body). Private to the store.
#ifndef GR_STORE_SPLIT_H
#define GR_STORE_SPLIT_H

#include <rocksdb/c.h>

#include "base/bytes.h"
#include "store/store.h"

enum { GR_SPLIT_MARK = 0xfe };

// A value that begins like this must be stored with gr_split_write, even without a body.
static inline bool gr_split_is(struct gr_bytes stored)
{
    return stored.size > 0 && stored.data[0] == GR_SPLIT_MARK;
}

// With body.is_unchanged, the result is a merge operand.
void gr_split_write(struct gr_writer *out, struct gr_bytes value, struct gr_store_body body);
// Returns the value in memory that the caller frees with gr_hook_memory.
struct gr_bytes gr_split_read(struct gr_bytes stored);
// Likewise, with the header of a merge operand.
struct gr_bytes gr_split_read_merged(struct gr_bytes stored, struct gr_bytes operand);
// Likewise, but the result is in the stored form.
struct gr_bytes gr_split_merge(struct gr_bytes stored, struct gr_bytes operand);
void gr_split_set_merge_operator(rocksdb_options_t *options);

#endif
