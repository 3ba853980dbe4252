// Scores of sorted sets, and the ranks that order them (§4.4).
//
// A member of a sorted set merges like a field of a hash. ZADD writes its value, and ZINCRBY adds to
// a counter share (counter.c). A list element has a rank too, but no shares. The core uses no floating
// point, so this file adds IEEE 754 doubles with integers.
//
//   score-1  A rank is the bits of the score, with the sign bit inverted if the score is positive and
//       all bits inverted if it is negative. Ranks therefore have the order of their scores.
//       Negative zero becomes zero.
//   score-2  The score is the latest value, or 0, plus the sum of the shares. The shares are added
//       exactly, and their sum is rounded once. Every node thus computes the same score.
//
// Owns: nothing.
#include "core/data/score.h"

#include <endian.h>
#include <string.h>

enum { FRACTION_BITS = 52, EXPONENT_BIAS = 1023, EXPONENT_INFINITE = 2047, SPARE_BITS = 64 };

// size * 2^exponent.
struct real {
    unsigned __int128 size;
    int exponent;
    bool is_negative;
};

static int bits_of(unsigned __int128 size)
{
    gr_assert(size > 0);
    return size >> 64 != 0 ? 128 - __builtin_clzll((uint64_t)(size >> 64))
                           : 64 - __builtin_clzll((uint64_t)size);
}

// To the nearest double, or the even one. The result is neither subnormal nor infinite.
static uint64_t round_to_bits(struct real real)
{
    int excess = bits_of(real.size) - (FRACTION_BITS + 1);
    uint64_t kept = (uint64_t)(excess > 0 ? real.size >> excess : real.size << -excess);
    if (excess > 0) {
        unsigned __int128 rest = real.size - ((unsigned __int128)kept << excess);
        unsigned __int128 half = (unsigned __int128)1 << (excess - 1);
        kept += rest > half || (rest == half && kept % 2 == 1);
    }
    int exponent = real.exponent + excess + FRACTION_BITS + EXPONENT_BIAS;
    gr_assert(exponent > 0 && exponent < EXPONENT_INFINITE);
    // The leading bit of `kept`, and a carry out of it, add to the exponent.
    return (uint64_t)real.is_negative << 63 | (((uint64_t)(exponent - 1) << FRACTION_BITS) + kept);
}

static struct real real_of_bits(uint64_t bits)
{
    int exponent = (int)(bits >> FRACTION_BITS & EXPONENT_INFINITE);
    uint64_t size = bits % ((uint64_t)1 << FRACTION_BITS) | (uint64_t)(exponent > 0)
                                                                << FRACTION_BITS;
    return (struct real){(unsigned __int128)size << SPARE_BITS,
        GR_MAX(exponent, 1) - EXPONENT_BIAS - FRACTION_BITS - SPARE_BITS, bits >> 63};
}

// The quotient has over 70 bits. Its lowest one is set if there is a remainder.
static uint64_t bits_of_number(gr_number number)
{
    unsigned __int128 size = number < 0 ? -(unsigned __int128)number : (unsigned __int128)number;
    int shift = 128 - bits_of(size);
    size <<= shift;
    unsigned __int128 quotient = size / GR_NUMBER_ONE;
    bool is_exact = (uint64_t)quotient * (uint64_t)GR_NUMBER_ONE == (uint64_t)size;
    return round_to_bits((struct real){quotient | !is_exact, -shift, number < 0});
}

uint64_t gr_rank_add(uint64_t rank, gr_number amount)
{
    uint64_t score = gr_rank_bits(rank);
    if (amount == 0 || (score >> FRACTION_BITS & EXPONENT_INFINITE) == EXPONENT_INFINITE)
        return rank;
    uint64_t added = bits_of_number(amount);
    bool is_larger = score << 1 >= added << 1;
    struct real sum = real_of_bits(is_larger ? score : added);
    struct real smaller = real_of_bits(is_larger ? added : score);
    int gap = sum.exponent - smaller.exponent;
    unsigned __int128 part = gap > SPARE_BITS ? 0 : smaller.size >> gap; // or it changes nothing
    sum.size = sum.is_negative == smaller.is_negative ? sum.size + part : sum.size - part;
    return sum.size == 0 ? GR_RANK_ZERO : gr_rank_of_bits(round_to_bits(sum));
}

struct gr_bytes gr_rank_join(struct gr_arena *arena, uint64_t rank, struct gr_bytes payload)
{
    uint8_t *value = gr_arena_take(arena, GR_RANK_BYTES + payload.size);
    uint64_t big = htobe64(rank);
    memcpy(value, &big, GR_RANK_BYTES);
    if (payload.size > 0)
        memcpy(value + GR_RANK_BYTES, payload.data, payload.size);
    return gr_bytes(value, GR_RANK_BYTES + payload.size);
}

uint64_t gr_rank_split(struct gr_bytes value, struct gr_bytes *ret_payload)
{
    *ret_payload = gr_bytes(NULL, 0);
    if (value.size < GR_RANK_BYTES) // no node writes such a value
        return GR_RANK_ZERO;
    uint64_t big;
    memcpy(&big, value.data, GR_RANK_BYTES);
    *ret_payload = gr_bytes(value.data + GR_RANK_BYTES, value.size - GR_RANK_BYTES);
    return GR_MIN(be64toh(big), UINT64_MAX - 1);
}
