// Binary numbers and an output buffer, for the Lua libraries that pack values into strings.
//
// Owns nothing.
#include <string.h>

#include "shell/lua/script_inside.h"

enum { SPARE_BYTES = 64 };

struct gr_box_buffer gr_box_buffer_push(lua_State *lua)
{
    uint8_t *data = lua_newuserdata(lua, SPARE_BYTES);
    return (struct gr_box_buffer){lua, lua_gettop(lua), data, 0, SPARE_BYTES};
}

// Returns the added bytes.
static uint8_t *extend(struct gr_box_buffer *buffer, size_t size)
{
    if (size > buffer->capacity - buffer->size) {
        buffer->capacity = buffer->size + GR_MAX(size + SPARE_BYTES, buffer->size / 2);
        buffer->data =
            memcpy(lua_newuserdata(buffer->lua, buffer->capacity), buffer->data, buffer->size);
        lua_replace(buffer->lua, buffer->slot);
    }
    buffer->size += size;
    return buffer->data + buffer->size - size;
}

void gr_box_add_bytes(struct gr_box_buffer *buffer, const void *bytes, size_t size)
{
    memcpy(extend(buffer, size), bytes, size);
}

void gr_box_add_integer(
    struct gr_box_buffer *buffer, uint64_t bits, size_t size, bool is_big_endian)
{
    uint8_t *bytes = extend(buffer, size);
    for (size_t i = 0; i < size; i++, bits >>= 8)
        bytes[is_big_endian ? size - 1 - i : i] = (uint8_t)bits;
}

uint64_t gr_box_read_integer(const uint8_t *bytes, size_t size, bool is_big_endian)
{
    uint64_t bits = 0;
    for (size_t i = 0; i < size; i++)
        bits = bits << 8 | bytes[is_big_endian ? i : size - 1 - i];
    return bits;
}

int64_t gr_box_signed(uint64_t bits, size_t size)
{
    uint64_t sign = size == 0 || size >= 8 ? 0 : (uint64_t)1 << (8 * size - 1);
    return (int64_t)((bits ^ sign) - sign);
}

union number {
    float single;
    double full;
    uint32_t single_bits;
    uint64_t full_bits;
};

uint64_t gr_box_float_bits(double number, size_t size)
{
    return size == 4 ? (union number){.single = (float)number}.single_bits
                     : (union number){.full = number}.full_bits;
}

double gr_box_float(uint64_t bits, size_t size)
{
    return size == 4 ? (union number){.single_bits = (uint32_t)bits}.single
                     : (union number){.full_bits = bits}.full;
}
