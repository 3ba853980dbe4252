// Bounded reading and writing of bytes: no function here can run past an end.
//
// A reader that meets its end, or a writer that meets its limit, turns `bad` and stays so: a caller
// reads or writes a whole structure and looks once. Integers are little-endian; "varint" is LEB128
// (7 bits a byte, at most 10 bytes). Big-endian forms exist for keys that must sort.
//
// Each request goes through hundreds of these calls, so what is short stands here, with one look at
// the bounds.
#ifndef GR_BASE_BYTES_H
#define GR_BASE_BYTES_H

#include <endian.h>
#include <string.h>

#include "base/base.h"

struct gr_reader {
    const uint8_t *at, *end;
    bool bad; // something was asked for that is not there, or did not parse
};

static inline struct gr_reader gr_reader_of(struct gr_bytes bytes)
{
    // Nothing may be read from NULL, but even NULL + 0 is undefined.
    static const uint8_t nothing[1];
    const uint8_t *at = bytes.data != NULL ? bytes.data : nothing;
    return (struct gr_reader){.at = at, .end = at + bytes.size};
}

static inline size_t gr_reader_left(const struct gr_reader *reader)
{
    return (size_t)(reader->end - reader->at);
}

// True when all was read and nothing was bad.
static inline bool gr_reader_done(const struct gr_reader *reader)
{
    return !reader->bad && reader->at == reader->end;
}

// Marks the input as malformed: nothing is left of it.
static inline void gr_reader_fail(struct gr_reader *reader)
{
    reader->bad = true;
    reader->at = reader->end;
}

// The next `size` bytes, or NULL and bad.
static inline const uint8_t *gr_reader_take(struct gr_reader *reader, size_t size)
{
    const uint8_t *at = reader->at;
    if (size > gr_reader_left(reader)) {
        gr_reader_fail(reader);
        return NULL;
    }
    reader->at += size;
    return at;
}

// Each returns 0 (or empty bytes) once the reader is bad.
static inline uint8_t gr_read_u8(struct gr_reader *reader)
{
    const uint8_t *at = gr_reader_take(reader, 1);
    return at != NULL ? *at : 0;
}

static inline uint32_t gr_read_u32(struct gr_reader *reader)
{
    uint32_t value = 0;
    const uint8_t *at = gr_reader_take(reader, sizeof value);
    if (at != NULL)
        memcpy(&value, at, sizeof value);
    return le32toh(value);
}

static inline uint64_t gr_read_u64(struct gr_reader *reader)
{
    uint64_t value = 0;
    const uint8_t *at = gr_reader_take(reader, sizeof value);
    if (at != NULL)
        memcpy(&value, at, sizeof value);
    return le64toh(value);
}

uint64_t gr_read_long_varint(struct gr_reader *reader); // of more than one byte, or none
static inline uint64_t gr_read_varint(struct gr_reader *reader)
{
    return reader->at != reader->end && *reader->at < 0x80 ? *reader->at++
                                                           : gr_read_long_varint(reader);
}

uint16_t gr_read_u16(struct gr_reader *reader);
uint16_t gr_read_u16_big(struct gr_reader *reader);
uint32_t gr_read_u32_big(struct gr_reader *reader);
uint64_t gr_read_u64_big(struct gr_reader *reader);

// A borrowed view of the next `size` bytes.
static inline struct gr_bytes gr_read_bytes(struct gr_reader *reader, size_t size)
{
    const uint8_t *at = gr_reader_take(reader, size);
    return at != NULL && !reader->bad ? gr_bytes(at, size) : gr_bytes(NULL, 0);
}

// A varint length, then that many bytes; bad when the length is over `size_max`.
static inline struct gr_bytes gr_read_block(struct gr_reader *reader, size_t size_max)
{
    uint64_t size = gr_read_varint(reader);
    if (size > size_max) {
        gr_reader_fail(reader);
        return gr_bytes(NULL, 0);
    }
    return gr_read_bytes(reader, (size_t)size);
}

// A growable buffer with a maximum. gr_writer_deinit frees; gr_writer_clear keeps the memory.
struct gr_writer {
    uint8_t *data;
    size_t size, capacity, size_max;
    bool bad; // a write was refused because it would have passed size_max
};

void gr_writer_init(struct gr_writer *writer, size_t size_max);
void gr_writer_deinit(struct gr_writer *writer);
void gr_writer_clear(struct gr_writer *writer);
static inline struct gr_bytes gr_writer_bytes(const struct gr_writer *writer)
{
    gr_assert(writer->data != NULL || writer->size == 0);
    return gr_bytes(writer->data, writer->size);
}
// Drops the first `size` bytes, moving the rest to the front.
void gr_writer_consume(struct gr_writer *writer, size_t size);

uint8_t *gr_writer_grow(struct gr_writer *writer, size_t size); // gr_writer_reserve, without room
// Room for `size` more bytes, or NULL (and bad). The caller then adds to writer->size.
static inline uint8_t *gr_writer_reserve(struct gr_writer *writer, size_t size)
{
    // Less, not at most: of nothing no room is given.
    if (size >= writer->capacity - writer->size || writer->bad)
        return gr_writer_grow(writer, size);
    uint8_t *to = writer->data + writer->size;
    if (to == NULL) // lets the compiler drop the caller's test
        unreachable();
    return to;
}

static inline void gr_write_u8(struct gr_writer *writer, uint8_t value)
{
    uint8_t *to = gr_writer_reserve(writer, 1);
    if (to == NULL)
        return;
    writer->size++; // first, because the byte could alias it
    *to = value;
}

static inline void gr_write_u32(struct gr_writer *writer, uint32_t value)
{
    uint8_t *to = gr_writer_reserve(writer, sizeof value);
    if (to == NULL)
        return;
    value = htole32(value);
    memcpy(to, &value, sizeof value);
    writer->size += sizeof value;
}

static inline void gr_write_u64(struct gr_writer *writer, uint64_t value)
{
    uint8_t *to = gr_writer_reserve(writer, sizeof value);
    if (to == NULL)
        return;
    value = htole64(value);
    memcpy(to, &value, sizeof value);
    writer->size += sizeof value;
}

void gr_write_long_varint(struct gr_writer *writer, uint64_t value); // of more than one byte
static inline void gr_write_varint(struct gr_writer *writer, uint64_t value)
{
    if (value < 0x80)
        gr_write_u8(writer, (uint8_t)value);
    else
        gr_write_long_varint(writer, value);
}

static inline void gr_write_bytes(struct gr_writer *writer, struct gr_bytes bytes)
{
    uint8_t *to = gr_writer_reserve(writer, bytes.size);
    if (to == NULL || bytes.size == 0)
        return;
    memcpy(to, bytes.data, bytes.size);
    writer->size += bytes.size;
}

static inline void gr_write_block(struct gr_writer *writer, struct gr_bytes bytes)
{
    gr_write_varint(writer, bytes.size);
    gr_write_bytes(writer, bytes);
}

static inline void gr_write_u16(struct gr_writer *writer, uint16_t value)
{
    value = htole16(value);
    gr_write_bytes(writer, gr_bytes(&value, sizeof value));
}

static inline void gr_write_u16_big(struct gr_writer *writer, uint16_t value)
{
    value = htobe16(value);
    gr_write_bytes(writer, gr_bytes(&value, sizeof value));
}

static inline void gr_write_u32_big(struct gr_writer *writer, uint32_t value)
{
    value = htobe32(value);
    gr_write_bytes(writer, gr_bytes(&value, sizeof value));
}

static inline void gr_write_u64_big(struct gr_writer *writer, uint64_t value)
{
    value = htobe64(value);
    gr_write_bytes(writer, gr_bytes(&value, sizeof value));
}

#endif
