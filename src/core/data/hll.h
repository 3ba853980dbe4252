// HyperLogLog strings in Redis' format.
#ifndef GR_CORE_DATA_HLL_H
#define GR_CORE_DATA_HLL_H

#include "core/data/record.h"

enum {
    GR_HLL_INDEX_BITS = 14,
    GR_HLL_REGISTERS = 1 << GR_HLL_INDEX_BITS,
    GR_HLL_REGISTER_MAX = 63,
    GR_HLL_RAISE_BYTES = 3, // a big-endian index, and the least value of that register
};

struct gr_hll {
    uint8_t value[GR_HLL_REGISTERS];
    bool is_dense; // It is encoded so, although it may fit the sparse encoding.
};

// The string has the header of a HyperLogLog. Its registers may still be corrupt.
bool gr_hll_has_header(struct gr_bytes text);
// Raises each register to that of the string, which has a header. False: it is corrupt.
bool gr_hll_merge(struct gr_hll *hll, struct gr_bytes text);
// The result is in the arena, and has no cached count.
struct gr_bytes gr_hll_encode(struct gr_arena *arena, const struct gr_hll *hll);
// False: the string, which has a header, has no cached count.
bool gr_hll_cached_count(struct gr_bytes text, uint64_t *ret);

bool gr_hll_raises_are_valid(struct gr_bytes raises);
// `text` has a header, or is empty for a new key. *ret is `text` if no register rises. False: it is corrupt.
bool gr_hll_raise(
    struct gr_arena *arena, struct gr_bytes text, struct gr_bytes raises, struct gr_bytes *ret);

// hll-2. `view` has no shares. The result borrows from it.
struct gr_record gr_hll_view(
    struct gr_arena *arena, const struct gr_record *view, struct gr_wall now);

#endif
