// Reads, writes and merges HyperLogLog strings (§4.4).
//
// Source: the format is that of Redis, which its hyperloglog.c describes. A header of 16 bytes precedes the registers.
// The dense encoding has 6 bits for each, from the lowest bit on. The sparse one has runs of equal registers.
//
//   hll-1  A value is sparse while that takes at most SPARSE_BYTES_MAX, as in Redis. A dense value stays dense.
//   hll-2  If the visible sibling is a HyperLogLog, clients see it with the highest register of all live siblings that are
//       one too. The next write stores that merge, so additions on both sides of a network partition count.
//
// Owns: nothing.
#include "core/data/hll.h"

#include <string.h>

enum { HEADER_BYTES = 16, ENCODING_AT = 4, COUNT_AT = 8, COUNT_IS_STALE = 0x80 };
enum { DENSE, SPARSE };
enum { REGISTER_BITS = 6, DENSE_BYTES = HEADER_BYTES + (GR_HLL_REGISTERS * REGISTER_BITS / 8) };
enum { SPARSE_BYTES_MAX = 3000 };
// The opcodes of the sparse encoding. Each run is stored minus 1, and so is the value of a VAL.
enum { XZERO = 0x40, VAL = 0x80, ZERO_RUN_MAX = 64, VAL_RUN_MAX = 4, VAL_MAX = 32 };

static const uint8_t magic[] = {'H', 'Y', 'L', 'L'};

bool gr_hll_has_header(struct gr_bytes text)
{
    return text.size >= HEADER_BYTES && memcmp(text.data, magic, sizeof magic) == 0 &&
           (text.data[ENCODING_AT] == SPARSE ||
               (text.data[ENCODING_AT] == DENSE && text.size == DENSE_BYTES));
}

bool gr_hll_cached_count(struct gr_bytes text, uint64_t *ret)
{
    *ret = 0;
    for (int at = HEADER_BYTES - 1; at >= COUNT_AT; at--)
        *ret = *ret << 8 | text.data[at];
    return !(text.data[HEADER_BYTES - 1] & COUNT_IS_STALE);
}

// ---- the dense encoding --------------------------------------------------------------------------

// Four registers share three bytes.
static uint32_t load_four(const uint8_t *text, size_t index)
{
    const uint8_t *at = text + HEADER_BYTES + (index / 4 * 3);
    return at[0] | (uint32_t)at[1] << 8 | (uint32_t)at[2] << 16;
}

static uint8_t dense_get(const uint8_t *text, size_t index)
{
    return load_four(text, index) >> (index % 4 * REGISTER_BITS) & GR_HLL_REGISTER_MAX;
}

static void dense_set(uint8_t *text, size_t index, uint8_t value)
{
    uint32_t change = (uint32_t)(dense_get(text, index) ^ value) << (index % 4 * REGISTER_BITS);
    uint8_t *at = text + HEADER_BYTES + (index / 4 * 3);
    for (int i = 0; i < 3; i++)
        at[i] ^= (uint8_t)(change >> (8 * i));
}

// ---- the sparse encoding -------------------------------------------------------------------------

static bool merge_sparse(struct gr_hll *hll, struct gr_bytes text)
{
    size_t index = 0;
    for (size_t at = HEADER_BYTES; at < text.size; at++) {
        uint8_t code = text.data[at];
        size_t run = 1 + (code & ((code & VAL ? VAL_RUN_MAX : ZERO_RUN_MAX) - 1U));
        if (!(code & VAL) && (code & XZERO)) {
            if (++at == text.size)
                return false;
            run = 1 + ((run - 1) << 8 | text.data[at]);
        }
        if (index + run > GR_HLL_REGISTERS)
            return false;
        uint8_t value = (uint8_t)(1 + ((code - VAL) / VAL_RUN_MAX));
        for (size_t i = index; (code & VAL) && i < index + run; i++)
            hll->value[i] = GR_MAX(hll->value[i], value);
        index += run;
    }
    return index == GR_HLL_REGISTERS;
}

// hll-1. Returns the size of the string, or 0 if the registers do not fit.
static size_t encode_sparse(uint8_t *text, const struct gr_hll *hll)
{
    size_t size = HEADER_BYTES;
    for (size_t index = 0, run; index < GR_HLL_REGISTERS; index += run) {
        uint8_t value = hll->value[index];
        size_t run_max = GR_MIN(GR_HLL_REGISTERS - index, value == 0 ? SIZE_MAX : VAL_RUN_MAX);
        for (run = 1; run < run_max && hll->value[index + run] == value;)
            run++;
        if (value > VAL_MAX || size + 2 > SPARSE_BYTES_MAX)
            return 0;
        if (value == 0 && run > ZERO_RUN_MAX)
            text[size++] = (uint8_t)(XZERO | (run - 1) >> 8);
        text[size++] = (uint8_t)((value == 0 ? 0 : VAL + ((value - 1U) * VAL_RUN_MAX)) + run - 1);
    }
    return size;
}

// ---- both encodings ------------------------------------------------------------------------------

bool gr_hll_merge(struct gr_hll *hll, struct gr_bytes text)
{
    if (text.data[ENCODING_AT] == SPARSE)
        return merge_sparse(hll, text);
    hll->is_dense = true;
    for (size_t index = 0; index < GR_HLL_REGISTERS; index++)
        hll->value[index] = GR_MAX(hll->value[index], dense_get(text.data, index));
    return true;
}

struct gr_bytes gr_hll_encode(struct gr_arena *arena, const struct gr_hll *hll)
{
    uint8_t text[DENSE_BYTES] = {};
    size_t size = hll->is_dense ? 0 : encode_sparse(text, hll);
    memcpy(text, magic, sizeof magic);
    text[ENCODING_AT] = size == 0 ? DENSE : SPARSE;
    text[HEADER_BYTES - 1] = COUNT_IS_STALE;
    for (size_t index = 0; size == 0 && index < GR_HLL_REGISTERS; index++)
        dense_set(text, index, hll->value[index]);
    return gr_arena_copy(arena, gr_bytes(text, size == 0 ? DENSE_BYTES : size));
}

static size_t index_of(const uint8_t *raise)
{
    return (size_t)raise[0] << 8 | raise[1];
}

bool gr_hll_raises_are_valid(struct gr_bytes raises)
{
    bool is_valid = raises.size % GR_HLL_RAISE_BYTES == 0;
    for (size_t at = 0; is_valid && at < raises.size; at += GR_HLL_RAISE_BYTES)
        is_valid = index_of(raises.data + at) < GR_HLL_REGISTERS &&
                   raises.data[at + 2] <= GR_HLL_REGISTER_MAX;
    return is_valid;
}

// It reads only the named registers, and copies the string when the first one rises.
static struct gr_bytes raise_dense(
    struct gr_arena *arena, struct gr_bytes text, struct gr_bytes raises)
{
    struct gr_bytes result = text;
    for (size_t at = 0; at < raises.size; at += GR_HLL_RAISE_BYTES) {
        const uint8_t *raise = raises.data + at;
        if (dense_get(result.data, index_of(raise)) >= raise[2])
            continue;
        result = result.data == text.data ? gr_arena_copy(arena, text) : result;
        uint8_t *copy = (uint8_t *)result.data;
        copy[HEADER_BYTES - 1] |= COUNT_IS_STALE;
        dense_set(copy, index_of(raise), raise[2]);
    }
    return result;
}

bool gr_hll_raise(
    struct gr_arena *arena, struct gr_bytes text, struct gr_bytes raises, struct gr_bytes *ret)
{
    gr_assert(gr_hll_raises_are_valid(raises));
    if (text.size > 0 && text.data[ENCODING_AT] == DENSE) {
        *ret = raise_dense(arena, text, raises);
        return true;
    }
    struct gr_hll hll = {};
    bool has_changed = text.size == 0;
    if (text.size > 0 && !merge_sparse(&hll, text))
        return false;
    for (size_t at = 0; at < raises.size; at += GR_HLL_RAISE_BYTES) {
        uint8_t *value = &hll.value[index_of(raises.data + at)];
        has_changed |= *value < raises.data[at + 2];
        *value = GR_MAX(*value, raises.data[at + 2]);
    }
    *ret = has_changed ? gr_hll_encode(arena, &hll) : text;
    return true;
}

// ---- siblings (hll-2) ----------------------------------------------------------------------------

static bool is_mergeable(const struct gr_sibling *sibling, struct gr_wall now)
{
    return !sibling->bare && !gr_sibling_due(sibling, now) && gr_hll_has_header(sibling->value);
}

// With a corrupt sibling, all stay as they are.
static struct gr_record merge_siblings(struct gr_arena *arena, const struct gr_record *view,
    const struct gr_sibling *winner, struct gr_wall now)
{
    struct gr_hll hll = {};
    struct gr_sibling *kept = gr_arena_array(arena, struct gr_sibling, view->count),
                      *merged = nullptr;
    uint32_t count = 0;
    for (const struct gr_sibling *at = view->sibling; at < view->sibling + view->count; at++) {
        if (is_mergeable(at, now) && !gr_hll_merge(&hll, at->value))
            return *view;
        merged = at == winner ? &kept[count] : merged;
        if (at == winner || !is_mergeable(at, now))
            kept[count++] = *at;
    }
    gr_assert(merged != nullptr);
    if (count == view->count)
        return *view;
    merged->value = gr_hll_encode(arena, &hll);
    return (struct gr_record){.sibling = kept, .count = count, .context = view->context};
}

struct gr_record gr_hll_view(
    struct gr_arena *arena, const struct gr_record *view, struct gr_wall now)
{
    const struct gr_sibling *winner = view->count > 1 ? gr_record_winner(view) : nullptr;
    return winner != nullptr && is_mergeable(winner, now) ? merge_siblings(arena, view, winner, now)
                                                          : *view;
}
