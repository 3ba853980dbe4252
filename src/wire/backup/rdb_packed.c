// Iterates over a zipmap, ziplist, intset or listpack: the encodings of small Redis collections.
//
// Owns nothing.
#include "wire/backup/rdb_inside.h"

enum { END = 0xff, LONG_SIZE = 0xfe };

static struct gr_bytes read_integer(
    struct gr_reader *in, size_t size, char digits[GR_DECIMAL_BYTES])
{
    uint64_t value = 0;
    for (size_t i = 0; i < size; i++)
        value |= (uint64_t)gr_read_u8(in) << 8 * i;
    return gr_rdb_decimal(value, 8 * size, digits);
}

static struct gr_bytes malformed(struct gr_reader *in)
{
    gr_reader_fail(in);
    return gr_bytes(NULL, 0);
}

// In these three functions, `first` is the first byte of the entry, which has been read.

static struct gr_bytes read_zipmap(struct gr_rdb_packed *packed, uint8_t first)
{
    struct gr_reader *in = &packed->in;
    size_t size = first == LONG_SIZE ? gr_read_u32(in) : first;
    size_t unused = packed->at_value ? gr_read_u8(in) : 0;
    struct gr_bytes text = gr_read_bytes(in, size);
    (void)gr_reader_take(in, unused);
    packed->at_value = !packed->at_value;
    return text;
}

static struct gr_bytes read_ziplist(
    struct gr_reader *in, uint8_t first, char digits[GR_DECIMAL_BYTES])
{
    if (first == LONG_SIZE) // of the previous entry
        (void)gr_read_u32(in);
    unsigned code = gr_read_u8(in);
    if (code < 0x40)
        return gr_read_bytes(in, code);
    if (code < 0x80)
        return gr_read_bytes(in, (code & 0x3f) << 8 | gr_read_u8(in));
    if (code < 0xc0)
        return gr_read_bytes(in, gr_read_u32_big(in));
    if (code == 0xc0 || code == 0xd0 || code == 0xe0)
        return read_integer(in, (size_t)2 << (code >> 4 & 3), digits);
    if (code == 0xf0 || code == 0xfe)
        return read_integer(in, code == 0xf0 ? 3 : 1, digits);
    return code > 0xf0 && code < 0xfe ? gr_rdb_decimal(code - 0xf1, 8, digits) : malformed(in);
}

static struct gr_bytes read_listpack(
    struct gr_reader *in, unsigned first, char digits[GR_DECIMAL_BYTES])
{
    const uint8_t *start = in->at - 1;
    struct gr_bytes text;
    if (first < 0x80)
        text = gr_rdb_decimal(first, 8, digits);
    else if (first < 0xc0)
        text = gr_read_bytes(in, first & 0x3f);
    else if (first < 0xe0)
        text = gr_rdb_decimal((first & 0x1f) << 8 | gr_read_u8(in), 13, digits);
    else if (first < 0xf0)
        text = gr_read_bytes(in, (first & 0xf) << 8 | gr_read_u8(in));
    else if (first == 0xf0)
        text = gr_read_bytes(in, gr_read_u32(in));
    else if (first <= 0xf4)
        text = read_integer(in, first == 0xf4 ? 8 : first - 0xef, digits);
    else
        return malformed(in);
    // The entry's size follows in groups of 7 bits. For the sizes 2^14 - 1 and 2^21 - 1 some versions
    // write a leading group of zero, which no other size has.
    size_t size = (size_t)(in->at - start);
    size_t groups = 1 + (size >= 1 << 7) + (size >= 1 << 14) + (size >= 1 << 21);
    groups += gr_reader_left(in) > 0 && *in->at == 0;
    (void)gr_reader_take(in, groups);
    return text;
}

struct gr_rdb_packed gr_rdb_packed_open(enum gr_rdb_packing packing, struct gr_bytes bytes)
{
    struct gr_rdb_packed packed = {.packing = packing, .in = gr_reader_of(bytes)};
    struct gr_reader *in = &packed.in;
    if (packing == GR_RDB_ZIPMAP) {
        (void)gr_read_u8(in);
    } else if (packing == GR_RDB_INTSET) {
        size_t width = packed.width = gr_read_u32(in), count = gr_read_u32(in);
        if ((width != 2 && width != 4 && width != 8) || count * width != gr_reader_left(in))
            gr_reader_fail(in);
    } else if (gr_read_u32(in) == bytes.size) {
        (void)gr_reader_take(in, packing == GR_RDB_ZIPLIST ? 6 : 2);
    } else {
        gr_reader_fail(in);
    }
    return packed;
}

bool gr_rdb_packed_next(
    struct gr_rdb_packed *packed, char digits[GR_DECIMAL_BYTES], struct gr_bytes *ret)
{
    struct gr_reader *in = &packed->in;
    if (packed->packing == GR_RDB_INTSET) {
        if (gr_reader_left(in) == 0)
            return false;
        *ret = read_integer(in, packed->width, digits);
        return true;
    }
    uint8_t first = gr_read_u8(in);
    if (first == END && gr_reader_left(in) > 0)
        gr_reader_fail(in);
    if (first == END || in->bad)
        return false;
    if (packed->packing == GR_RDB_ZIPMAP)
        *ret = read_zipmap(packed, first);
    else if (packed->packing == GR_RDB_ZIPLIST)
        *ret = read_ziplist(in, first, digits);
    else
        *ret = read_listpack(in, first, digits);
    return !in->bad;
}
