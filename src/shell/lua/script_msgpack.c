// The Lua library `cmsgpack`: pack, unpack, unpack_one and unpack_limit.
//
// Source: the MessagePack specification. As in Redis, the types bin and ext are not supported.
// test/e2e/lua/packing.py compares the results with Redis.
//
//   script_msgpack-1  The script can pause before each value.
//   script_msgpack-2  No memory is reserved for a length that the input only claims.
//
// Owns nothing. Limits: PACK_DEPTH_MAX and UNPACK_DEPTH_MAX.
#include "shell/lua/script_inside.h"

enum {
    PACK_DEPTH_MAX = 16, // a deeper table is packed as nil, as in Redis
    UNPACK_DEPTH_MAX = 1000,
};

// First bytes. Each sized type is followed by its forms with twice, four and eight times as many bytes.
enum {
    FIXMAP = 0x80,
    FIXARRAY = 0x90,
    FIXSTR = 0xa0,
    NIL = 0xc0,
    BOOL_FALSE = 0xc2,
    BOOL_TRUE = 0xc3,
    FLOAT_32 = 0xca,
    UINT_8 = 0xcc,
    INT_8 = 0xd0,
    INT_64 = 0xd3,
    STR_8 = 0xd9,
    ARRAY_16 = 0xdc,
    MAP_16 = 0xde,
    NEGATIVE_FIXINT = 0xe0,
};

// ---- packing ---------------------------------------------------------------------------------

static void add_head(struct gr_box_buffer *out, uint64_t type, uint64_t bits, size_t size)
{
    gr_box_add_integer(out, type, 1, true);
    gr_box_add_integer(out, bits, size, true);
}

// Uses the smallest form in which `magnitude` fits. `type` is the form with `size` bytes.
static void add_smallest(
    struct gr_box_buffer *out, uint8_t type, size_t size, uint64_t bits, uint64_t magnitude)
{
    for (; size < 8 && magnitude >> (8 * size) != 0; size *= 2)
        type++;
    add_head(out, type, bits, size);
}

static void pack_number(struct gr_box_buffer *out, double number)
{
    if (!(number >= -0x1p63 && number < 0x1p63) || (double)(int64_t)number != number) {
        size_t size = (float)number == number ? 4 : 8;
        add_head(out, FLOAT_32 + (size == 8), gr_box_float_bits(number, size), size);
        return;
    }
    uint64_t bits = (uint64_t)(int64_t)number;
    if (number >= -32 && number < FIXMAP)
        add_head(out, bits, 0, 0);
    else
        add_smallest(out, number < 0 ? INT_8 : UINT_8, 1, bits, number < 0 ? ~bits << 1 : bits);
}

static void pack_string(struct gr_box_buffer *out)
{
    size_t size;
    const char *text = lua_tolstring(out->lua, -1, &size);
    if (size < NIL - FIXSTR)
        add_head(out, FIXSTR + size, 0, 0);
    else
        add_smallest(out, STR_8, 1, size, size);
    gr_box_add_bytes(out, text, size);
}

// Counts the entries of the table on top of the stack. True: its keys are 1, 2, 3 and so on.
static bool is_sequence(lua_State *lua, size_t *ret_count)
{
    double highest = 0;
    bool are_indexes = true;
    *ret_count = 0;
    for (lua_pushnil(lua); lua_next(lua, -2); lua_pop(lua, 1)) {
        gr_script_work(lua, 1);
        double key = lua_type(lua, -2) == LUA_TNUMBER ? lua_tonumber(lua, -2) : 0;
        are_indexes &= key >= 1 && key <= INT32_MAX && (double)(int32_t)key == key;
        highest = GR_MAX(highest, key);
        ++*ret_count;
    }
    return are_indexes && highest == (double)*ret_count;
}

static void pack_value(struct gr_box_buffer *out, int index, int depth);

static void pack_table(struct gr_box_buffer *out, int depth)
{
    lua_State *lua = out->lua;
    size_t count;
    bool is_array = is_sequence(lua, &count);
    if (count < FIXARRAY - FIXMAP)
        add_head(out, (is_array ? FIXARRAY : FIXMAP) + count, 0, 0);
    else
        add_smallest(out, is_array ? ARRAY_16 : MAP_16, 2, count, count);
    if (is_array) {
        for (int i = 1; i <= (int)count; i++) {
            lua_rawgeti(lua, -1, i);
            pack_value(out, -1, depth + 1);
            lua_pop(lua, 1);
        }
        return;
    }
    for (lua_pushnil(lua); lua_next(lua, -2); lua_pop(lua, 1)) {
        pack_value(out, -2, depth + 1);
        pack_value(out, -1, depth + 1);
    }
}

static void pack_value(struct gr_box_buffer *out, int index, int depth)
{
    lua_State *lua = out->lua;
    gr_script_work(lua, 1);
    luaL_checkstack(lua, 6, "too many arguments");
    lua_pushvalue(lua, index);
    int type = lua_type(lua, -1);
    if (type == LUA_TSTRING)
        pack_string(out);
    else if (type == LUA_TNUMBER)
        pack_number(out, lua_tonumber(lua, -1));
    else if (type == LUA_TTABLE && depth < PACK_DEPTH_MAX)
        pack_table(out, depth);
    else
        add_head(out,
            type != LUA_TBOOLEAN     ? NIL
            : lua_toboolean(lua, -1) ? BOOL_TRUE
                                     : BOOL_FALSE,
            0, 0);
    lua_pop(lua, 1);
}

static int pack(lua_State *lua)
{
    luaL_checkany(lua, 1);
    struct gr_box_buffer out = gr_box_buffer_push(lua);
    for (int i = 1; i < out.slot; i++)
        pack_value(&out, i, 0);
    lua_pushlstring(lua, (const char *)out.data, out.size);
    return 1;
}

// ---- unpacking -------------------------------------------------------------------------------

struct input {
    lua_State *lua;
    const char *data;
    size_t size, at;
};

static const char *take(struct input *in, size_t size)
{
    if (size > in->size - in->at)
        luaL_error(in->lua, "Missing bytes in input.");
    in->at += size;
    return in->data + in->at - size;
}

static uint64_t take_bits(struct input *in, size_t size)
{
    return gr_box_read_integer((const uint8_t *)take(in, size), size, true);
}

// As in Redis, an unsigned integer of 2^63 or more becomes negative.
static double take_number(struct input *in, uint8_t type)
{
    size_t size = (size_t)1 << (type & 3);
    uint64_t bits = take_bits(in, size);
    return type < UINT_8 ? gr_box_float(bits, size)
                         : (double)gr_box_signed(bits, type < INT_8 ? 8 : size);
}

static void push_string(struct input *in, size_t size)
{
    lua_pushlstring(in->lua, take(in, size), size);
}

static void push_value(struct input *in, int depth);

static void push_table(struct input *in, uint64_t count, bool is_map, int depth)
{
    if (depth == UNPACK_DEPTH_MAX)
        luaL_error(in->lua, "the input has more than %d nested tables", UNPACK_DEPTH_MAX);
    lua_newtable(in->lua); // script_msgpack-2
    for (uint64_t i = 1; i <= count; i++) {
        if (is_map)
            push_value(in, depth + 1);
        else
            lua_pushnumber(in->lua, (double)i);
        push_value(in, depth + 1);
        lua_rawset(in->lua, -3);
    }
}

static void push_value(struct input *in, int depth)
{
    lua_State *lua = in->lua;
    gr_script_work(lua, 1);
    luaL_checkstack(lua, 6, "too many results; use unpack_one or unpack_limit");
    uint8_t type = (uint8_t)take_bits(in, 1);
    if (type < FIXMAP || type >= NEGATIVE_FIXINT)
        lua_pushnumber(lua, (int8_t)type);
    else if (type < FIXSTR)
        push_table(in, type & 0x0f, type < FIXARRAY, depth);
    else if (type < NIL)
        push_string(in, type - FIXSTR);
    else if (type == NIL)
        lua_pushnil(lua);
    else if (type == BOOL_FALSE || type == BOOL_TRUE)
        lua_pushboolean(lua, type == BOOL_TRUE);
    else if (type >= FLOAT_32 && type <= INT_64)
        lua_pushnumber(lua, take_number(in, type));
    else if (type >= ARRAY_16)
        push_table(in, take_bits(in, (size_t)2 << (type & 1)), type >= MAP_16, depth);
    else if (type >= STR_8)
        push_string(in, take_bits(in, (size_t)1 << (type - STR_8)));
    else
        luaL_error(lua, "Bad data format in input.");
}

// Returns the next offset, or -1 at the end, and up to `limit` values. With two zeros: all values.
static int unpack_from(lua_State *lua, lua_Integer offset, lua_Integer limit)
{
    struct input in = {.lua = lua, .at = (size_t)offset};
    in.data = luaL_checklstring(lua, 1, &in.size);
    if (limit < 0 || in.at > in.size)
        return luaL_error(lua, "the limit is negative, or the offset is outside the input");
    bool takes_all = offset == 0 && limit == 0;
    lua_settop(lua, 1);
    while (in.at < in.size && (takes_all || lua_gettop(lua) <= limit))
        push_value(&in, 0);
    lua_pushnumber(lua, in.at == in.size ? -1 : (double)in.at);
    lua_replace(lua, 1);
    return lua_gettop(lua) - takes_all;
}

static int unpack(lua_State *lua)
{
    return unpack_from(lua, 0, 0);
}

static int unpack_one(lua_State *lua)
{
    return unpack_from(lua, luaL_optinteger(lua, 2, 0), 1);
}

static int unpack_limit(lua_State *lua)
{
    return unpack_from(lua, luaL_optinteger(lua, 3, 0), luaL_checkinteger(lua, 2));
}

void gr_box_push_msgpack(lua_State *lua)
{
    static const luaL_Reg functions[] = {{"pack", pack}, {"unpack", unpack},
        {"unpack_one", unpack_one}, {"unpack_limit", unpack_limit}, {NULL, NULL}};
    lua_newtable(lua);
    luaL_register(lua, NULL, functions);
}
