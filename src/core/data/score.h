// Ranks: the numbers that order the elements of a sorted set or a list.
#ifndef GR_CORE_DATA_SCORE_H
#define GR_CORE_DATA_SCORE_H

#include "core/data/number.h"
#include "core/data/record.h"

enum { GR_RANK_BYTES = 8 };

// The rank of score 0, and of the first element that is pushed to a list.
#define GR_RANK_ZERO ((uint64_t)1 << 63)

// score-1. `bits` are those of a double that is not NaN.
static inline uint64_t gr_rank_of_bits(uint64_t bits)
{
    return bits > GR_RANK_ZERO ? ~bits : bits | GR_RANK_ZERO;
}

static inline uint64_t gr_rank_bits(uint64_t rank)
{
    return rank >= GR_RANK_ZERO ? rank - GR_RANK_ZERO : ~rank;
}

// score-2. The rank of the score plus the double that is nearest to `amount`.
uint64_t gr_rank_add(uint64_t rank, gr_number amount);

// The value of an element: its rank, followed by `payload`. In `arena`.
struct gr_bytes gr_rank_join(struct gr_arena *arena, uint64_t rank, struct gr_bytes payload);
// The reverse. The payload is borrowed.
uint64_t gr_rank_split(struct gr_bytes value, struct gr_bytes *ret_payload);

#endif
