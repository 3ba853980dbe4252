// Bounded reading and writing of bytes; see bytes.h for the one rule (bad stays bad).
#include "base/bytes.h"

#include <string.h>

int gr_bytes_compare(struct gr_bytes a, struct gr_bytes b)
{
    size_t common = GR_MIN(a.size, b.size);
    int order = common == 0 ? 0 : memcmp(a.data, b.data, common);
    if (order != 0)
        return order;
    return a.size < b.size ? -1 : a.size > b.size;
}

// ---- reader --------------------------------------------------------------------------------

static uint64_t read_big(struct gr_reader *reader, size_t size)
{
    struct gr_bytes bytes = gr_read_bytes(reader, size);
    uint64_t value = 0;
    for (size_t i = 0; i < bytes.size; i++)
        value = value << 8 | bytes.data[i];
    return value;
}

uint16_t gr_read_u16(struct gr_reader *reader)
{
    uint16_t low = gr_read_u8(reader);
    return (uint16_t)(low | gr_read_u8(reader) << 8);
}

uint16_t gr_read_u16_big(struct gr_reader *reader)
{
    return (uint16_t)read_big(reader, 2);
}

uint32_t gr_read_u32_big(struct gr_reader *reader)
{
    return (uint32_t)read_big(reader, 4);
}

uint64_t gr_read_u64_big(struct gr_reader *reader)
{
    return read_big(reader, 8);
}

uint64_t gr_read_long_varint(struct gr_reader *reader)
{
    uint64_t value = 0;
    const uint8_t *at = reader->at;
    size_t left = gr_reader_left(reader);
#pragma GCC unroll 10 // makes the shifts constant
    for (unsigned shift = 0; shift < 70; shift += 7) {
        if (left-- == 0)
            break;
        uint8_t byte = *at++;
        if (shift == 63 && byte > 1)
            break;
        value |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80) {
            reader->at = at;
            return reader->bad ? 0 : value;
        }
    }
    gr_reader_fail(reader);
    return 0;
}

// ---- writer --------------------------------------------------------------------------------

void gr_writer_init(struct gr_writer *writer, size_t size_max)
{
    *writer = (struct gr_writer){.size_max = size_max};
}

void gr_writer_deinit(struct gr_writer *writer)
{
    if (writer->data != NULL)
        gr_hook_memory(writer->data, 0);
    *writer = (struct gr_writer){.size_max = writer->size_max};
}

void gr_writer_clear(struct gr_writer *writer)
{
    writer->size = 0;
    writer->bad = false;
}

void gr_writer_consume(struct gr_writer *writer, size_t size)
{
    gr_assert(size <= writer->size);
    writer->size -= size;
    if (size > 0 && writer->size > 0)
        memmove(writer->data, writer->data + size, writer->size);
}

uint8_t *gr_writer_grow(struct gr_writer *writer, size_t size)
{
    if (writer->bad || size > writer->size_max - writer->size) {
        writer->bad = true;
        return NULL;
    }
    size_t need = writer->size + size;
    if (need > writer->capacity || writer->data == NULL) {
        // Never more than it may take: gr_writer_reserve looks at this alone.
        size_t capacity = GR_MIN(GR_MAX(writer->capacity * 2, 256), GR_MAX(writer->size_max, 1));
        // Small items usually follow a large value, and must not cause another copy of it.
        size_t spare = GR_MIN(need / 64, writer->size_max - need);
        writer->capacity = GR_MAX(capacity, need + spare);
        writer->data = gr_hook_memory(writer->data, writer->capacity);
    }
    return writer->data + writer->size;
}

void gr_write_long_varint(struct gr_writer *writer, uint64_t value)
{
    if (!writer->bad &&
        writer->size + 10 <= GR_MIN(writer->capacity, writer->size_max)) { // the longest fits
        uint8_t *at = writer->data + writer->size;
        for (; value >= 0x4000; value >>= 14) {
            *at++ = (uint8_t)(value | 0x80);
            *at++ = (uint8_t)(value >> 7 | 0x80);
        }
        if (value >= 0x80) {
            *at++ = (uint8_t)(value | 0x80);
            value >>= 7;
        }
        *at++ = (uint8_t)value;
        writer->size = (size_t)(at - writer->data);
        return;
    }
    for (; value >= 0x80; value >>= 7)
        gr_write_u8(writer, (uint8_t)(value | 0x80));
    gr_write_u8(writer, (uint8_t)value);
}
