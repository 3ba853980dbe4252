// Counts the memory of a read that names large fields of a paged hash, before it loads them.
//
//   large_read-1  The first read returns GR_BATCH_BYTES of values, and the sizes of the others. That is enough
//       for a write that removes or replaces those fields.
//   large_read-2  Any other operation reserves memory for the values and reads again. If they do not fit,
//       a read is refused with GR_ERR_LIMIT_READ, and a write with GR_ERR_BUSY.
//
// Owns: op->reserved, which is part of node->memory. Limits: BYTES_MAX.
#include "core/replica/replica.h"

// A reply has at most BYTES_MAX. The values exist COPIES times: as they are read, merged and sent.
enum { BYTES_MAX = 64 << 20, COPIES = 3 };

bool gr_large_read_is_capped(const struct gr_keyop *op)
{
    return op->scope.count > 1 && op->scope.type == GR_TYPE_HASH && op->reserved == 0;
}

bool gr_large_read_reserve(
    struct gr_node *node, struct gr_keyop *op, const struct gr_record *stored)
{
    gr_assert(op->reserved == 0 && gr_large_read_lacks_values(stored));
    size_t bytes = 0;
    for (struct gr_siblings all = {.of = stored}; gr_siblings_next(&all);)
        bytes += all.at->value.size + all.at->omitted;
    bool fits = bytes <= BYTES_MAX && node->memory + COPIES * bytes <= node->config.memory_max;
    if (!fits && !op->hides) // pending_write-3
        return false;
    op->reserved = COPIES * bytes + 1;
    node->memory += op->reserved;
    return true;
}
