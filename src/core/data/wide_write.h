// Wide writes: those that are larger than one batch.
#ifndef GR_CORE_DATA_WIDE_WRITE_H
#define GR_CORE_DATA_WIDE_WRITE_H

#include "core/data/folder.h"

enum { GR_WIDE_WRITE_PAUSE_MS = 4 }; // wide_write-2

bool gr_wide_write_is(const struct gr_record *write, uint32_t batch_elements);
// wide_write-3. How much longer than for a small write a replica may take.
struct gr_span gr_wide_write_time(const struct gr_record *write, struct gr_span write_timeout);

static inline bool gr_wide_write_is_shared(const struct gr_record *write)
{
    return write->folder != NULL && write->folder->shared != NULL;
}

// wide_write-1. `arena` has all of the write, and is left empty. The caller must release the result.
struct gr_shared *gr_wide_write_share(struct gr_arena *arena, const struct gr_record *write);
// The bytes of names and values that a copy of any record takes.
static inline size_t gr_record_copy_bytes(const struct gr_record *record)
{
    return gr_wide_write_is_shared(record) ? 0 : gr_record_value_bytes(record);
}

// wide_write-2. The write with only its elements from `first` on, as far as they make one slice. It borrows
// from the write.
struct gr_record gr_wide_write_slice(
    struct gr_arena *arena, const struct gr_record *write, uint32_t first, uint32_t batch_elements);

// A write that is put together from its slices. Zeroed at first.
struct gr_wide_write {
    struct gr_record record;
    uint32_t capacity;
};
// Copies the next slice. `total` is the number of all elements, or 0 if it is not known. False: its elements
// do not follow the earlier ones.
bool gr_wide_write_add(struct gr_arena *arena, struct gr_wide_write *whole,
    const struct gr_record *slice, uint32_t total);

#endif
