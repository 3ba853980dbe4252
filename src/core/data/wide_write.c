// Wide writes: a write of up to GR_WRITE_ELEMENTS elements, handled so that no step of the node is long (§4.4).
//
//   wide_write-1  A node has the elements of a wide write once. Copies of the record share them.
//   wide_write-2  Whatever reads every value does so one slice at a time: sending (pieces.c), storing the
//       pending write (replica/pending_write.c), and merging (replica/steps.c). Each slice has the key's own
//       siblings and context. A pause after each leaves the processor and the disk to other keys.
//   wide_write-3  A replica sends nothing while it applies a wide write, which can take seconds. The timeout
//       of such a write therefore grows with its size, and so does the wait before a fallback node is asked.
//
// Owns: nothing. Limits: a slice has an eighth of the elements of a batch, and about SLICE_BYTES.
#include "core/data/wide_write.h"

enum { SLICES = 8, SLICE_BYTES = 128 << 10 };

bool gr_wide_write_is(const struct gr_record *write, uint32_t batch_elements)
{
    uint32_t count = gr_record_elements(write);
    return count > 2 && (count > batch_elements + 1 || // with the expiry time
                            gr_record_value_bytes(write) > (size_t)2 * GR_BATCH_BYTES);
}

struct gr_span gr_wide_write_time(const struct gr_record *write, struct gr_span write_timeout)
{
    enum { ELEMENTS = 20000, BYTES = 4 << 20 }; // for each write_timeout
    size_t more =
        GR_MAX(gr_record_elements(write) / ELEMENTS, gr_record_value_bytes(write) / BYTES);
    return (struct gr_span){write_timeout.ns * (int64_t)more};
}

struct gr_shared *gr_wide_write_share(struct gr_arena *arena, const struct gr_record *write)
{
    gr_assert(write->folder != NULL && write->folder->shared == NULL && !gr_record_is_part(write));
    return ((struct gr_folder *)write->folder)->shared = gr_shared_new(arena);
}

struct gr_record gr_wide_write_slice(
    struct gr_arena *arena, const struct gr_record *write, uint32_t first, uint32_t batch_elements)
{
    uint32_t left = gr_record_elements(write) - first, count = 0;
    struct gr_record slice = *write;
    if (left == 0)
        return slice;
    const struct gr_element *element = &write->folder->element[first];
    for (size_t bytes = 0; count < GR_MIN(left, batch_elements / SLICES + 1) && bytes < SLICE_BYTES;
        count++)
        bytes += element[count].name.size + gr_record_value_bytes(&element[count].record);
    struct gr_folder *folder = gr_arena_array(arena, struct gr_folder, 1);
    *folder = (struct gr_folder){.element = element, .count = count};
    slice.folder = folder;
    return slice;
}

bool gr_wide_write_add(struct gr_arena *arena, struct gr_wide_write *whole,
    const struct gr_record *slice, uint32_t total)
{
    struct gr_folder *folder = (struct gr_folder *)whole->record.folder;
    uint32_t count = gr_record_elements(slice);
    if (folder != NULL && (count == 0 || gr_element_compare(&folder->element[folder->count - 1],
                                             slice->folder->element) >= 0))
        return false;
    if (folder == NULL) {
        struct gr_record head = *slice;
        head.folder = NULL;
        whole->record = gr_record_copy(arena, &head, false);
        whole->record.folder = folder = count == 0 ? NULL : gr_arena_new(arena, struct gr_folder);
    }
    if (count == 0)
        return true;
    struct gr_element *element = (struct gr_element *)folder->element;
    if (folder->count + count > whole->capacity) {
        whole->capacity = GR_MAX(total, folder->count + count) * (total == 0 ? 2 : 1);
        element = gr_arena_array(arena, struct gr_element, whole->capacity);
        for (uint32_t i = 0; i < folder->count; i++)
            element[i] = folder->element[i];
        folder->element = element;
    }
    for (const struct gr_element *at = slice->folder->element; at < slice->folder->element + count;
        at++)
        element[folder->count++] = (struct gr_element){
            at->type, gr_arena_copy(arena, at->name), gr_record_copy(arena, &at->record, false)};
    return true;
}
