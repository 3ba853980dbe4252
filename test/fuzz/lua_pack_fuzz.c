// The decoders of `cmsgpack` and `struct` survive any input, and what they return can be packed again.
// For `struct`, the input is a format, a zero byte and the data.
#include <lualib.h>
#include <stdio.h>

#include "shell/lua/script_inside.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char checks[] =
    "local cmsgpack, struct = ...\n"
    "return function(input)\n"
    "  local ok, offset, value = pcall(cmsgpack.unpack_one, input)\n"
    "  if ok then\n"
    "    assert(offset == -1 or (offset > 0 and offset < #input))\n"
    "    local packed = cmsgpack.pack(value)\n"
    "    assert(type(value) == 'table' or value ~= value or cmsgpack.unpack(packed) == value)\n"
    "  end\n"
    "  assert(ok or not pcall(cmsgpack.unpack, input))\n"
    "  local format, data = input:match('^(%Z*)%z?(.*)')\n"
    "  local results = {pcall(struct.unpack, format, data)}\n"
    "  if not results[1] or #results > 1000 then return end\n"
    "  local used = table.remove(results) - 1\n"
    "  assert(used <= #data)\n"
    "  local is_fixed, size = pcall(struct.size, format)\n"
    "  assert(not is_fixed or (size == used and #struct.pack(format, unpack(results, 2)) == used))\n"
    "end";

// Replaces the scheduler of scripts, which is then not linked.
void gr_script_work(lua_State *lua, uint64_t steps)
{
    (void)lua;
    (void)steps;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static lua_State *lua;
    if (lua == NULL) {
        lua = luaL_newstate();
        gr_assert(lua != NULL);
        luaL_openlibs(lua);
        gr_assert(luaL_loadstring(lua, checks) == 0);
        gr_box_push_msgpack(lua);
        gr_box_push_struct(lua);
        lua_call(lua, 2, 1);
    }
    lua_pushvalue(lua, -1);
    lua_pushlstring(lua, (const char *)data, size);
    if (lua_pcall(lua, 1, 0, 0) != 0) {
        fprintf(stderr, "%s\n", lua_tostring(lua, -1));
        gr_unreachable("a check has failed");
    }
    return 0;
}
