// Reads the numbers and strings of an RDB file, and computes its checksum.
//
// Owns: the scanner's buffer for compressed strings. Limits: GR_RDB_STRING_BYTES_MAX.
#include <inttypes.h>
#include <lzf.h>
#include <stdarg.h>
#include <stdio.h>

#include "wire/backup/rdb_inside.h"

enum { LENGTH_32 = 0x80, LENGTH_64 = 0x81, ENCODED = 0xc0, COMPRESSED = 0xc3, LZF_RATIO_MAX = 88 };

static void fill_table(uint64_t table[256])
{
    for (unsigned i = 0; i < 256; i++) {
        uint64_t value = i;
        for (int bit = 0; bit < 8; bit++)
            value = value >> 1 ^ (value & 1 ? UINT64_C(0x95ac9329ac4bc9b5) : 0);
        table[i] = value;
    }
}

uint64_t gr_rdb_checksum(uint64_t crc, struct gr_bytes bytes)
{
    static uint64_t table[256]; // only the tools use it, and they have one thread
    if (table[1] == 0)
        fill_table(table);
    for (size_t i = 0; i < bytes.size; i++)
        crc = table[(uint8_t)crc ^ bytes.data[i]] ^ crc >> 8;
    return crc;
}

void gr_rdb_sum(struct gr_rdb_scanner *in)
{
    struct gr_bytes more = gr_bytes(in->buffer + in->summed, in->at - in->summed);
    in->outcome->checksum = gr_rdb_checksum(in->outcome->checksum, more);
    in->summed = in->at;
}

void gr_rdb_fail(struct gr_rdb_scanner *in, const char *format, ...)
{
    if (in->failed)
        return;
    char *why = in->outcome->why;
    size_t size =
        (size_t)snprintf(why, GR_RDB_WHY_BYTES, "at byte %" PRIu64 ": ", in->outcome->size);
    va_list list;
    va_start(list, format);
    vsnprintf(why + size, GR_RDB_WHY_BYTES - size, format, list);
    va_end(list);
    in->failed = true;
}

void gr_rdb_take(struct gr_rdb_scanner *in, uint8_t *to, uint64_t size)
{
    while (size > 0 && !in->failed) {
        if (in->at == in->size) {
            gr_rdb_sum(in);
            in->at = in->summed = 0;
            in->size = in->input->read(in->input->host, in->buffer, sizeof in->buffer);
        }
        size_t piece = GR_MIN(size, in->size - in->at);
        if (piece == 0)
            gr_rdb_fail(in, "the file is truncated");
        if (to != NULL) {
            memcpy(to, in->buffer + in->at, piece);
            to += piece;
        }
        in->at += piece;
        in->outcome->size += piece;
        size -= piece;
    }
}

uint64_t gr_rdb_fixed(struct gr_rdb_scanner *in, size_t size)
{
    uint64_t value = 0;
    gr_assert(size <= sizeof value);
    gr_rdb_take(in, (uint8_t *)&value, size);
    return in->failed ? 0 : le64toh(value);
}

static uint64_t length_after(struct gr_rdb_scanner *in, uint64_t first)
{
    if (first < 0x40)
        return first;
    if (first < LENGTH_32)
        return (first & 0x3f) << 8 | gr_rdb_fixed(in, 1);
    if (first == LENGTH_32)
        return __builtin_bswap32((uint32_t)gr_rdb_fixed(in, 4));
    if (first == LENGTH_64)
        return __builtin_bswap64(gr_rdb_fixed(in, 8));
    gr_rdb_fail(in, "a length is corrupt");
    return 0;
}

uint64_t gr_rdb_length(struct gr_rdb_scanner *in)
{
    return length_after(in, gr_rdb_fixed(in, 1));
}

// The buffer grows as the bytes arrive, so a corrupt length takes no memory.
static void take_into(struct gr_rdb_scanner *in, struct gr_writer *to, uint64_t size)
{
    while (to->size < size && !in->failed) {
        size_t piece = GR_MIN(size - to->size, sizeof in->buffer);
        gr_rdb_take(in, gr_writer_reserve(to, piece), piece);
        to->size += piece;
    }
}

static void decompress(
    struct gr_rdb_scanner *in, struct gr_writer *to, uint64_t stored, uint64_t size)
{
    gr_writer_clear(&in->compressed);
    take_into(in, &in->compressed, stored);
    if (in->failed)
        return;
    if (size == 0 || size > stored * LZF_RATIO_MAX ||
        lzf_decompress(in->compressed.data, (unsigned)stored, gr_writer_reserve(to, size),
            (unsigned)size) != size)
        gr_rdb_fail(in, "a compressed string is corrupt");
    to->size = in->failed ? 0 : size;
}

struct gr_bytes gr_rdb_string(struct gr_rdb_scanner *in, struct gr_writer *to)
{
    uint64_t first = gr_rdb_fixed(in, 1);
    if (to != NULL)
        gr_writer_clear(to);
    if (first >= ENCODED && first < COMPRESSED) {
        char digits[GR_DECIMAL_BYTES];
        size_t size = (size_t)1 << (first - ENCODED);
        struct gr_bytes text = gr_rdb_decimal(gr_rdb_fixed(in, size), 8 * size, digits);
        if (to == NULL)
            return gr_bytes(NULL, 0);
        gr_write_bytes(to, text);
        return gr_writer_bytes(to);
    }
    uint64_t stored = first == COMPRESSED ? gr_rdb_length(in) : length_after(in, first);
    uint64_t size = first == COMPRESSED ? gr_rdb_length(in) : stored;
    if (to == NULL || GR_MAX(size, stored) > GR_RDB_STRING_BYTES_MAX) {
        in->passed_over |= to != NULL;
        gr_rdb_take(in, NULL, stored);
        return gr_bytes(NULL, 0);
    }
    if (first == COMPRESSED)
        decompress(in, to, stored, size);
    else
        take_into(in, to, size);
    return in->failed ? gr_bytes(NULL, 0) : gr_writer_bytes(to);
}
