// PFADD, PFCOUNT and PFMERGE. core/data/hll.c has the format, and merges siblings.
//
// Source: redis.io/commands, group "hyperloglog". The hash is Austin Appleby's MurmurHash64A with Redis' seed. The
// estimator is that of Otmar Ertl, "New cardinality estimation algorithms for HyperLogLog sketches" (2017), as in
// Redis. Both therefore give the same counts for the same elements.
//
// Owns: the registers of a command, in its arena.
#include <endian.h>
#include <math.h>
#include <string.h>

#include "core/data/hll.h"
#include "redis/data/redis_bits.h"

enum { RANK_BITS = 64 - GR_HLL_INDEX_BITS };

// ---- PFADD key [element...] ------------------------------------------------------------------------

static uint64_t murmur_hash(struct gr_bytes text)
{
    constexpr uint64_t SEED = 0xadc83b19;
    constexpr uint64_t FACTOR = 0xc6a4a7935bd1e995;
    enum { SHIFT = 47 };
    uint64_t hash = SEED ^ (text.size * FACTOR);
    for (size_t at = 0; at < text.size; at += sizeof hash) {
        uint64_t word = 0;
        size_t size = GR_MIN(text.size - at, sizeof word);
        memcpy(&word, text.data + at, size);
        word = le64toh(word);
        if (size == sizeof word) {
            word *= FACTOR;
            word = (word ^ word >> SHIFT) * FACTOR;
        }
        hash = (hash ^ word) * FACTOR;
    }
    hash = (hash ^ hash >> SHIFT) * FACTOR;
    return hash ^ hash >> SHIFT;
}

// With many elements, each register is named once.
GR_REDIS_PREPARE(pfadd)
{
    (void)session;
    size_t elements = cmd->arg_count - 2, count = 0;
    bool is_table = elements > GR_HLL_REGISTERS;
    size_t size = GR_MIN(elements, (size_t)GR_HLL_REGISTERS) * GR_HLL_RAISE_BYTES;
    uint8_t *raises = gr_arena_take_zero(&cmd->arena, size + 1);
    for (uint32_t i = 2; i < cmd->arg_count; i++) {
        uint64_t hash = murmur_hash(cmd->arg[i]);
        size_t index = hash % GR_HLL_REGISTERS;
        uint8_t rank =
            (uint8_t)(1 + __builtin_ctzll(hash >> GR_HLL_INDEX_BITS | UINT64_C(1) << RANK_BITS));
        uint8_t *raise = raises + ((is_table ? index : count++) * GR_HLL_RAISE_BYTES);
        raise[0] = (uint8_t)(index >> 8);
        raise[1] = (uint8_t)index;
        raise[2] = GR_MAX(raise[2], rank);
    }
    cmd->ask = (struct gr_request){
        .op = GR_OP_UPDATE, .verb = GR_VERB_RAISE, .value = gr_bytes(raises, size)};
    (void)gr_redis_key(cmd);
}

// ---- the estimate ----------------------------------------------------------------------------------

// Both series are summed until a term no longer changes them.
static double sigma(double x)
{
    double sum = x, before = -1;
    for (int k = 0; sum > before; k++) {
        before = sum;
        x *= x;
        sum += ldexp(x, k);
    }
    return sum;
}

static double tau(double x)
{
    double sum = 1 - x, before = 2;
    for (int k = 1; sum < before && x > 0; k++) {
        before = sum;
        x = sqrt(x);
        sum -= ldexp((1 - x) * (1 - x), -k);
    }
    return x > 0 ? sum / 3 : 0;
}

static int64_t estimate(const struct gr_hll *hll)
{
    constexpr double REGISTERS = GR_HLL_REGISTERS;
    constexpr double ALPHA = 0.721347520444481703680; // 1 / (2 ln 2)
    uint32_t histogram[GR_HLL_REGISTER_MAX + 1] = {};
    for (size_t i = 0; i < GR_HLL_REGISTERS; i++)
        histogram[hll->value[i]]++;
    if (histogram[0] == GR_HLL_REGISTERS)
        return 0;
    double sum = REGISTERS * tau((REGISTERS - histogram[RANK_BITS + 1]) / REGISTERS);
    for (int rank = RANK_BITS; rank >= 1; rank--)
        sum = (sum + histogram[rank]) / 2;
    sum += REGISTERS * sigma(histogram[0] / REGISTERS);
    double count = ALPHA * REGISTERS * REGISTERS / sum;
    return count < 0x1p63 ? llround(count) : INT64_MAX;
}

// ---- PFCOUNT key..., PFMERGE destination [source...] -----------------------------------------------

GR_REDIS_PREPARE(hll_union)
{
    (void)session;
    gr_redis_keep_words(cmd);
    cmd->ask.op = GR_OP_GET;
    (void)gr_redis_keys(cmd, 1, cmd->arg_count, 1, true);
}

// A cached count leaves the command without registers.
GR_REDIS_TAKE(hll_union)
{
    (void)session, (void)index;
    struct gr_bytes text;
    uint64_t cached;
    enum gr_err err = GR_OK;
    if (result->op != GR_OP_GET || !gr_redis_string(cmd, result, &text) ||
        result->value.type == GR_TYPE_NONE)
        return;
    if (!gr_hll_has_header(text))
        err = GR_ERR_NOT_HLL;
    else if (!cmd->writes && cmd->arg_count == 2 && gr_hll_cached_count(text, &cached))
        cmd->sum = (int64_t)cached;
    else if (!gr_hll_merge(GR_REDIS_STATE(cmd, struct gr_hll), text))
        err = GR_ERR_BAD_HLL;
    if (err != GR_OK)
        gr_redis_fail_code(cmd, err);
}

GR_REDIS_CLOSE(pfcount)
{
    if (cmd->state != nullptr)
        cmd->sum = estimate(cmd->state);
    return gr_redis_close_sum(session, cmd);
}

GR_REDIS_CLOSE(pfmerge)
{
    if (cmd->ask.op != GR_OP_GET)
        return gr_redis_close_ok(session, cmd);
    cmd->ask = (struct gr_request){.op = GR_OP_UPDATE,
        .verb = GR_VERB_SET,
        .keep_ttl = true,
        .value = gr_hll_encode(&cmd->arena, GR_REDIS_STATE(cmd, struct gr_hll))};
    gr_redis_more(session, cmd, 1, false);
    return false;
}
