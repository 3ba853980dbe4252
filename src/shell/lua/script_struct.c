// The Lua library `struct`: pack, unpack and size.
//
// Source: the Redis Lua API reference. test/e2e/lua/packing.py compares the results with Redis.
//
//   script_struct-1  Sizes, byte order and overflow are those of x86-64 on every node, because any node
//       can run a script.
//   script_struct-2  The script can pause before each character of a format.
//
// Owns nothing.
#include <ctype.h>
#include <string.h>

#include "shell/lua/script_inside.h"

enum { INTEGER_BYTES_MAX = 32, ALIGNMENT_DEFAULT = 8 };

// A format that is being read, and its current field.
struct format {
    lua_State *lua;
    const char *rest;
    bool is_big_endian;
    size_t alignment;
    char letter;
    size_t size; // 0 for a string whose data decides it
};

static struct format format_of(lua_State *lua)
{
    return (struct format){.lua = lua, .rest = luaL_checkstring(lua, 1), .alignment = 1};
}

// The limit prevents CVE-2020-14147, an integer overflow.
static size_t read_size(struct format *format, size_t otherwise, int most)
{
    size_t size = isdigit((uint8_t)*format->rest) ? 0 : otherwise;
    while (isdigit((uint8_t)*format->rest)) {
        gr_script_work(format->lua, 1);
        size = 10 * size + (size_t)(*format->rest++ - '0');
        if (size > (size_t)most)
            luaL_error(
                format->lua, "the size after '%c' exceeds the limit of %d", format->letter, most);
    }
    return size;
}

// False: the format has ended.
static bool next_field(struct format *format)
{
    static const char letters[] = "sxbBhHfdlLT";
    static const uint8_t sizes[] = {0, 1, 1, 1, 2, 2, 4, 8, 8, 8, 8};
    for (char letter; (letter = format->letter = *format->rest++) != 0;) {
        const char *fixed = strchr(letters, letter);
        gr_script_work(format->lua, 1);
        if (fixed != NULL || strchr("ciI", letter) != NULL) {
            format->size = fixed != NULL   ? sizes[fixed - letters]
                           : letter == 'c' ? read_size(format, 1, INT32_MAX)
                                           : read_size(format, 4, INTEGER_BYTES_MAX);
            return true;
        }
        if (letter == '<' || letter == '>')
            format->is_big_endian = letter == '>';
        else if (letter == '!')
            format->alignment = read_size(format, ALIGNMENT_DEFAULT, INT32_MAX);
        else if (letter != ' ')
            luaL_error(format->lua, "invalid format option '%c'", letter);
        if (__builtin_popcountll(format->alignment) != 1)
            luaL_error(format->lua, "alignment %d is not a power of 2", (int)format->alignment);
    }
    return false;
}

static bool is_string(const struct format *format)
{
    return format->letter == 'c' || format->letter == 's';
}

static bool is_float(const struct format *format)
{
    return format->letter == 'f' || format->letter == 'd';
}

// Before the current field. A size that is no power of 2 is padded as irregularly as in Redis.
static size_t padding_at(const struct format *format, size_t offset)
{
    size_t unit = is_string(format) ? 0 : GR_MIN(format->size, format->alignment), mask = unit - 1;
    return unit == 0 ? 0 : (unit - (offset & mask)) & mask;
}

// script_struct-1.
static uint64_t integer_bits(double number)
{
    if (number >= 0)
        return number < 0x1p64 ? (uint64_t)number : 0;
    return (uint64_t)(number > -0x1p63 ? (int64_t)number : INT64_MIN);
}

static void pack_field(struct gr_box_buffer *out, const struct format *format, int argument)
{
    if (!is_string(format)) {
        double number = luaL_checknumber(out->lua, argument);
        uint64_t bits =
            is_float(format) ? gr_box_float_bits(number, format->size) : integer_bits(number);
        gr_box_add_integer(out, bits, format->size, format->is_big_endian);
        return;
    }
    size_t size;
    const char *text = luaL_checklstring(out->lua, argument, &size); // a zero byte follows it
    luaL_argcheck(out->lua, size >= format->size, argument, "string too short");
    gr_box_add_bytes(out, text, format->size > 0 ? format->size : size + (format->letter == 's'));
}

static int pack(lua_State *lua)
{
    struct format format = format_of(lua);
    lua_pushnil(lua); // the first missing argument
    struct gr_box_buffer out = gr_box_buffer_push(lua);
    for (int argument = 2; next_field(&format);) {
        gr_box_add_integer(
            &out, 0, format.letter == 'x' ? 1 : padding_at(&format, out.size), false);
        if (format.letter != 'x')
            pack_field(&out, &format, argument++);
    }
    lua_pushlstring(lua, (const char *)out.data, out.size);
    return 1;
}

static void push_field(const struct format *format, const uint8_t *bytes)
{
    if (is_string(format)) {
        lua_pushlstring(format->lua, (const char *)bytes, format->size - (format->letter == 's'));
        return;
    }
    uint64_t bits = gr_box_read_integer(bytes, format->size, format->is_big_endian);
    lua_pushnumber(format->lua, is_float(format) ? gr_box_float(bits, format->size)
                                : islower(format->letter)
                                    ? (double)gr_box_signed(bits, format->size)
                                    : (double)bits);
}

// `c0` takes its size from the previous result, and replaces that result.
static size_t pop_size(lua_State *lua, int results)
{
    if (results == 0 || !lua_isnumber(lua, -1))
        luaL_error(lua, "format 'c0' needs a previous size");
    size_t size = integer_bits(lua_tonumber(lua, -1));
    lua_pop(lua, 1);
    return size;
}

static int unpack(lua_State *lua)
{
    struct format format = format_of(lua);
    size_t size;
    const char *data = luaL_checklstring(lua, 2, &size);
    double position = luaL_optnumber(lua, 3, 1);
    luaL_argcheck(lua, position >= 1, 3, "offset must be 1 or greater");
    size_t at = (size_t)GR_MIN(position, 0x1p53) - 1;
    int base = lua_gettop(lua);
    for (; next_field(&format); at += format.size) {
        at += padding_at(&format, at);
        luaL_argcheck(lua, at <= size, 2, "data string too short");
        if (format.letter == 's')
            format.size = strlen(data + at) + 1;
        else if (format.letter == 'c' && format.size == 0)
            format.size = pop_size(lua, lua_gettop(lua) - base);
        luaL_argcheck(lua, format.size <= size - at, 2, "data string too short");
        luaL_checkstack(lua, 4, "too many results");
        if (format.letter != 'x')
            push_field(&format, (const uint8_t *)data + at);
    }
    lua_pushnumber(lua, (double)at + 1);
    return lua_gettop(lua) - base;
}

static int packed_size(lua_State *lua)
{
    size_t size = 0;
    for (struct format format = format_of(lua); next_field(&format);) {
        luaL_argcheck(
            lua, format.size > 0 || !is_string(&format), 1, "'s' and 'c0' have no fixed size");
        size += padding_at(&format, size) + format.size;
    }
    lua_pushnumber(lua, (double)size);
    return 1;
}

void gr_box_push_struct(lua_State *lua)
{
    static const luaL_Reg functions[] = {
        {"pack", pack}, {"unpack", unpack}, {"size", packed_size}, {NULL, NULL}};
    lua_newtable(lua);
    luaL_register(lua, NULL, functions);
}
