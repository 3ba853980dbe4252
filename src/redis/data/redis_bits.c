// Commands on ranges of bits: BITCOUNT, BITPOS and BITOP. redis_bitfield.c has those on single bits and fields.
//
// Source: redis.io/commands, group "bitmap". Error texts and the order of checks match redis-server 7.0.
//
// Owns: the result of BITOP, in the command's arena.
#include "redis/data/redis_bits.h"

#include <string.h>

// ---- BITCOUNT key [start end [BYTE|BIT]], BITPOS key bit [start [end [BYTE|BIT]]] ------------------

// The bits with first <= offset < end.
struct range {
    uint64_t first, end;
};

// Redis looks at the range only if the key exists.
GR_REDIS_PREPARE(bit_range)
{
    int64_t bit;
    if (cmd->spec->take == gr_redis_take_bitpos && gr_redis_integer(cmd, cmd->arg[2], &bit) &&
        bit != 0 && bit != 1)
        gr_redis_fail(cmd, "ERR The bit argument must be 1 or 0.");
    gr_redis_keep_words(cmd);
    if (!cmd->failed)
        gr_redis_prepare_get(session, cmd);
}

// The bits in one unit of the range. 0: failed.
static int64_t read_unit(struct gr_redis_command *cmd, uint32_t at)
{
    if (at >= cmd->arg_count || gr_redis_is(cmd->arg[at], "byte"))
        return 8;
    if (gr_redis_is(cmd->arg[at], "bit"))
        return 1;
    gr_redis_fail_syntax(cmd);
    return 0;
}

static struct range range_of(struct gr_bytes text, int64_t start, int64_t stop, int64_t unit)
{
    int64_t length = (int64_t)text.size * 8 / unit;
    start = start < 0 ? GR_MAX(start + length, 0) : start;
    stop = GR_MIN(stop < 0 ? GR_MAX(stop + length, 0) : stop, length - 1);
    return start > stop ? (struct range){}
                        : (struct range){(uint64_t)(start * unit), (uint64_t)((stop + 1) * unit)};
}

static uint64_t word_at(struct gr_bytes text, uint64_t offset)
{
    uint64_t word;
    memcpy(&word, text.data + (offset / 8), sizeof word);
    return word;
}

static bool has_word(struct range range)
{
    return range.first % 8 == 0 && range.end - range.first >= 64;
}

static int64_t count_bits(struct gr_bytes text, struct range range)
{
    int64_t count = 0;
    for (; range.first < range.end; range.first += has_word(range) ? 64 : 1)
        count += has_word(range) ? __builtin_popcountll(word_at(text, range.first))
                                 : gr_bit_at(text, range.first);
    return count;
}

GR_REDIS_TAKE(bitcount)
{
    (void)index;
    struct gr_bytes text;
    int64_t start = 0, stop = -1, count = 0;
    if (!gr_redis_string(cmd, result, &text))
        return;
    bool has_range = result->value.type != GR_TYPE_NONE && cmd->arg_count > 2;
    if (has_range && (cmd->arg_count == 3 || cmd->arg_count > 5))
        gr_redis_fail_syntax(cmd);
    else if (has_range)
        (void)(gr_redis_integer(cmd, cmd->arg[2], &start) &&
               gr_redis_integer(cmd, cmd->arg[3], &stop));
    if (!cmd->failed && !(start < 0 && start > stop)) {
        int64_t unit = has_range ? read_unit(cmd, 4) : 8;
        count = unit == 0 ? 0 : count_bits(text, range_of(text, start, stop, unit));
    }
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (!cmd->failed)
        gr_resp_integer(&resp, count);
}

// Returns range.end if the range has no such bit.
static uint64_t find_bit(struct gr_bytes text, struct range range, bool bit)
{
    while (range.first < range.end && gr_bit_at(text, range.first) != bit)
        range.first +=
            has_word(range) && word_at(text, range.first) == (bit ? 0 : UINT64_MAX) ? 64 : 1;
    return range.first;
}

// Without an end, the string counts as padded with zeros.
GR_REDIS_TAKE(bitpos)
{
    (void)index;
    struct gr_bytes text;
    bool bit = gr_redis_is(cmd->arg[2], "1"), has_end = cmd->arg_count > 4;
    int64_t start = 0, stop = -1, unit;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    if (!gr_redis_string(cmd, result, &text))
        return;
    if (result->value.type == GR_TYPE_NONE) {
        gr_resp_integer(&resp, bit ? -1 : 0);
        return;
    }
    if (cmd->arg_count > 6)
        gr_redis_fail_syntax(cmd);
    if (cmd->failed || (cmd->arg_count > 3 && !gr_redis_integer(cmd, cmd->arg[3], &start)) ||
        (unit = read_unit(cmd, 5)) == 0 || (has_end && !gr_redis_integer(cmd, cmd->arg[4], &stop)))
        return;
    struct range range = range_of(text, start, stop, unit);
    uint64_t found = find_bit(text, range, bit);
    gr_resp_integer(
        &resp, found < range.end || (!bit && !has_end && range.end > 0) ? (int64_t)found : -1);
}

// ---- BITOP (AND|OR|XOR|NOT) destination key... -----------------------------------------------------

struct bitop {
    enum { AND, OR, XOR, NOT, OPERATIONS } operation;
    uint8_t *bytes;
    size_t size, capacity;
    uint32_t sources;
};

// The destination is read too, which locks it together with the sources.
GR_REDIS_PREPARE(bitop)
{
    (void)session;
    static const char *const names[] = {"and", "or", "xor", "not"};
    struct bitop *bitop = GR_REDIS_STATE(cmd, struct bitop);
    *bitop = (struct bitop){};
    while (bitop->operation < OPERATIONS && !gr_redis_is(cmd->arg[1], names[bitop->operation]))
        bitop->operation++;
    gr_redis_keep_words(cmd);
    cmd->ask.op = GR_OP_GET;
    if (bitop->operation == OPERATIONS)
        gr_redis_fail_syntax(cmd);
    else if (bitop->operation == NOT && cmd->arg_count != 4)
        gr_redis_fail(cmd, "ERR BITOP NOT must be called with a single source key.");
    else
        (void)gr_redis_keys(cmd, 2, cmd->arg_count, 1, false);
}

// The sources arrive in any order. A shorter one counts as padded with zeros.
GR_REDIS_TAKE(bitop)
{
    (void)session;
    struct bitop *bitop = GR_REDIS_STATE(cmd, struct bitop);
    struct gr_bytes text;
    if (index == 0 || !gr_redis_string(cmd, result, &text))
        return;
    if (text.size > bitop->capacity) {
        bitop->capacity = GR_MAX(text.size, 2 * bitop->capacity);
        uint8_t *bytes = gr_arena_take_zero(&cmd->arena, bitop->capacity);
        if (bitop->size > 0)
            memcpy(bytes, bitop->bytes, bitop->size);
        bitop->bytes = bytes;
    }
    bitop->size = GR_MAX(bitop->size, text.size);
    unsigned operation = bitop->operation == AND && bitop->sources++ == 0 ? OR : bitop->operation;
    uint8_t *bytes = bitop->bytes;
    for (size_t i = 0; i < text.size; i++)
        bytes[i] = (uint8_t)(operation == AND   ? bytes[i] & text.data[i]
                             : operation == OR  ? bytes[i] | text.data[i]
                             : operation == XOR ? bytes[i] ^ text.data[i]
                                                : ~text.data[i]);
    if (operation == AND && bitop->size > text.size)
        memset(bytes + text.size, 0, bitop->size - text.size);
}

GR_REDIS_CLOSE(bitop)
{
    const struct bitop *bitop = GR_REDIS_STATE(cmd, struct bitop);
    cmd->sum = (int64_t)bitop->size;
    if (cmd->ask.op != GR_OP_GET)
        return gr_redis_close_sum(session, cmd);
    cmd->ask = (struct gr_request){.op = GR_OP_UPDATE,
        .verb = bitop->size > 0 ? GR_VERB_SET : GR_VERB_DELETE,
        .value = gr_bytes(bitop->bytes, bitop->size)};
    gr_redis_more(session, cmd, 1, false);
    return false;
}
