// The script sandbox: the libraries that Redis provides, without the functions that could escape
// the sandbox or block the event loop.
//
//   script_box-1  A script has no access to files, clocks or other scripts, and cannot load code.
//   script_box-2  Lua does not count steps inside a C function. A C function that can run for a
//       long time on little memory therefore has its arguments bounded, is given a callback that
//       counts steps, or is replaced.
//
// Owns nothing. Limits: the constants below.
#include <lualib.h>
#include <stdlib.h>
#include <string.h>

#include "shell/lua/script_inside.h"

int luaopen_cjson(lua_State *lua);
int luaopen_bit(lua_State *lua);

enum { JSON_BYTES_MAX = 8 << 20, UNPACK_MAX = 8000 };

// Calls the function that this one stands before.
static int go_on(lua_State *lua)
{
    lua_pushvalue(lua, lua_upvalueindex(1));
    lua_insert(lua, 1);
    lua_call(lua, lua_gettop(lua) - 1, LUA_MULTRET);
    gr_script_work(lua, 1);
    return lua_gettop(lua);
}

// `before` takes the place of that function of the table on the stack.
static void guard(lua_State *lua, const char *name, lua_CFunction before)
{
    lua_getfield(lua, -1, name);
    lua_pushcclosure(lua, before, 1);
    lua_setfield(lua, -2, name);
}

// ---- script_box-2 ----------------------------------------------------------------------------

// All its memory at once, so that too much is refused at once.
static int repeat(lua_State *lua)
{
    size_t size;
    const char *piece = luaL_checklstring(lua, 1, &size);
    double times = luaL_checknumber(lua, 2);
    size_t all = times >= 1 ? size * (size_t)GR_MIN(times, (double)GR_SCRIPT_BYTES_MAX) : 0;
    char *text = lua_newuserdata(lua, all);
    memcpy(text, piece, GR_MIN(size, all));
    for (size_t done = size; done < all; done *= 2) {
        memcpy(text + done, text, GR_MIN(done, all - done));
        gr_script_work(lua, 1);
    }
    lua_pushlstring(lua, text, all);
    return 1;
}

static int less(lua_State *lua)
{
    if (!lua_isnil(lua, lua_upvalueindex(1)))
        return go_on(lua);
    gr_script_work(lua, 1);
    lua_pushboolean(lua, lua_lessthan(lua, 1, 2));
    return 1;
}

static int before_sort(lua_State *lua)
{
    lua_settop(lua, 2);
    lua_pushcclosure(lua, less, 1);
    return go_on(lua);
}

// A few entries can make a table seem that long.
static int before_shift(lua_State *lua)
{
    luaL_checktype(lua, 1, LUA_TTABLE);
    double at = lua_gettop(lua) > 2 ? luaL_checknumber(lua, 2) : 1;
    if (!(at >= 0 && at < GR_SCRIPT_BYTES_MAX) || lua_objlen(lua, 1) > GR_SCRIPT_BYTES_MAX / 16)
        return luaL_error(lua, "position out of bounds");
    return go_on(lua);
}

// Prevents CVE-2025-46817, an integer overflow in the number of results.
static int before_unpack(lua_State *lua)
{
    luaL_checktype(lua, 1, LUA_TTABLE);
    if ((int64_t)luaL_optint(lua, 3, (int)lua_objlen(lua, 1)) - luaL_optint(lua, 2, 1) >=
        UNPACK_MAX)
        return luaL_error(lua, "too many results to unpack");
    return go_on(lua);
}

// Prevents CVE-2024-31449, a stack buffer overflow for a digit count of -2^31.
static int before_hex(lua_State *lua)
{
    double digits = luaL_optnumber(lua, 2, 8);
    lua_settop(lua, 1);
    lua_pushnumber(lua, digits < -8 ? -8 : digits < 8 ? digits : 8);
    return go_on(lua);
}

// cjson writes into memory of its own, and a table that stands in many places is written as often.
// The size limit also prevents CVE-2022-24834, an integer overflow in the size of that memory. The
// decoder of cjson, which has the same flaw, is not used.
static void weigh(lua_State *lua, int depth, size_t *bytes)
{
    *bytes += 4 + (lua_type(lua, -1) == LUA_TSTRING ? lua_objlen(lua, -1) : 0);
    if (*bytes > JSON_BYTES_MAX)
        gr_script_of(lua)->exceeded = "ERR the data is too large for cjson.encode";
    if (*bytes > JSON_BYTES_MAX || depth > GR_SCRIPT_JSON_DEPTH_MAX || !lua_checkstack(lua, 3))
        luaL_error(
            lua, "Cannot serialise, larger than %d MiB or excessive nesting", JSON_BYTES_MAX >> 20);
    if (!lua_istable(lua, -1))
        return;
    for (lua_pushnil(lua); lua_next(lua, -2); weigh(lua, depth + 1, bytes)) {
        gr_script_work(lua, 1);
        weigh(lua, depth + 1, bytes);
        lua_pop(lua, 1);
    }
}

static int before_encode(lua_State *lua)
{
    size_t bytes = 0;
    luaL_checkany(lua, 1);
    weigh(lua, 0, &bytes);
    return go_on(lua);
}

// ---- random numbers --------------------------------------------------------------------------

// Lua's own functions share the process's generator among all scripts (script_box-1). These use one
// for each run. It is the rand48 generator, as in Redis, so a seed gives the same numbers.
static int random_number(lua_State *lua)
{
    int count = lua_gettop(lua);
    double fraction = (double)(nrand48(gr_script_of(lua)->random) % INT32_MAX) / INT32_MAX;
    if (count > 2)
        return luaL_error(lua, "wrong number of arguments");
    if (count == 0) {
        lua_pushnumber(lua, fraction);
        return 1;
    }
    double low = count == 2 ? luaL_checkint(lua, 1) : 1, high = luaL_checkint(lua, count);
    luaL_argcheck(lua, low <= high, count, "interval is empty");
    lua_pushnumber(lua, (double)(int64_t)(fraction * (high - low + 1)) + low);
    return 1;
}

static int random_seed(lua_State *lua)
{
    uint32_t seed = (uint32_t)luaL_checkint(lua, 1);
    const unsigned short state[] = {0x330e, (unsigned short)seed, (unsigned short)(seed >> 16)};
    memcpy(gr_script_of(lua)->random, state, sizeof state);
    return 0;
}

// ---- globals ---------------------------------------------------------------------------------

// The setting changes no result, so it is only remembered. cjson would leak a buffer that it does
// not keep if the script ran out of memory.
static int keep_buffer(lua_State *lua)
{
    static const char *const options[] = {"off", "on", NULL};
    luaL_argcheck(lua, lua_gettop(lua) <= 1, 2, "found too many arguments");
    if (!lua_isnoneornil(lua, 1)) {
        lua_pushboolean(lua, lua_isboolean(lua, 1) ? lua_toboolean(lua, 1)
                                                   : luaL_checkoption(lua, 1, NULL, options));
        lua_replace(lua, lua_upvalueindex(1));
    }
    lua_pushvalue(lua, lua_upvalueindex(1));
    return 1;
}

// Without its settings, which would undo what `weigh` relies on.
static void push_json(lua_State *lua)
{
    static const char *const kept[] = {"encode", "null"};
    gr_script_of(lua)->has_json = true;
    lua_pushcfunction(lua, luaopen_cjson);
    lua_call(lua, 0, 1);
    lua_newtable(lua);
    for (size_t i = 0; i < GR_COUNT(kept); i++) {
        lua_getfield(lua, -2, kept[i]);
        lua_setfield(lua, -2, kept[i]);
    }
    guard(lua, "encode", before_encode);
    lua_pushcfunction(lua, gr_box_decode_json);
    lua_setfield(lua, -2, "decode");
    lua_pushboolean(lua, true);
    lua_pushcclosure(lua, keep_buffer, 1);
    lua_setfield(lua, -2, "encode_keep_buffer");
}

// These libraries are opened on first use, because few scripts need them.
static int on_unknown(lua_State *lua)
{
    const char *name = luaL_checkstring(lua, 2);
    if (strcmp(name, "cmsgpack") == 0)
        gr_box_push_msgpack(lua);
    else if (strcmp(name, "cjson") == 0)
        push_json(lua);
    else if (strcmp(name, "struct") == 0)
        gr_box_push_struct(lua);
    else
        return luaL_error(lua, "Script attempted to access nonexistent global variable '%s'", name);
    lua_pushvalue(lua, 2);
    lua_pushvalue(lua, -2);
    lua_rawset(lua, LUA_GLOBALSINDEX);
    return 1;
}

static int on_new(lua_State *lua)
{
    return luaL_error(lua, "Attempt to modify a readonly table");
}

// Leaves it on the stack, without the functions named.
static void open_library(lua_State *lua, lua_CFunction open, const char *const *without)
{
    lua_pushcfunction(lua, open);
    lua_call(lua, 0, 1);
    for (; without != NULL && *without != NULL; without++) {
        lua_pushnil(lua);
        lua_setfield(lua, -2, *without);
    }
}

// As in Redis, the error of a command that is caught is its text.
static int catch_error(lua_State *lua)
{
    int results = go_on(lua);
    if (lua_toboolean(lua, 1) || !lua_istable(lua, 2))
        return results;
    lua_getfield(lua, 2, "err");
    lua_remove(lua, lua_isstring(lua, 3) ? 2 : 3);
    return 2;
}

void gr_box_open(lua_State *lua)
{
    // Without the load functions, a script cannot reach the parser (CVE-2025-49844). Without
    // newproxy, it cannot define a finalizer, which would run in lua_close (CVE-2024-46981).
    open_library(lua, luaopen_base,
        (const char *[]){"dofile", "loadfile", "load", "loadstring", "print", "newproxy", "getfenv",
            "setfenv", "coroutine", NULL}); // script_box-1
    guard(lua, "unpack", before_unpack);
    guard(lua, "pcall", catch_error);
    guard(lua, "collectgarbage", go_on);
    open_library(lua, luaopen_string, (const char *[]){"dump", "gfind", NULL});
    gr_box_patterns(lua);
    guard(lua, "rep", repeat);
    open_library(lua, luaopen_table, (const char *[]){"foreach", "foreachi", NULL});
    guard(lua, "sort", before_sort);
    guard(lua, "insert", before_shift);
    guard(lua, "remove", before_shift);
    guard(lua, "concat", go_on);
    guard(lua, "maxn", go_on);
    open_library(lua, luaopen_math, NULL);
    guard(lua, "random", random_number);
    guard(lua, "randomseed", random_seed);
    open_library(lua, luaopen_bit, NULL);
    guard(lua, "tohex", before_hex);
    lua_newtable(lua);
    guard(lua, "__index", on_unknown);
    guard(lua, "__newindex", on_new);
    lua_setmetatable(lua, LUA_GLOBALSINDEX);
}
