// The JSON decoder of scripts returns the same values and errors as that of lua-cjson, and can pause
// before each value.
#include <lualib.h>
#include <stdio.h>

#include "shell/lua/script_inside.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int luaopen_cjson(lua_State *lua);

// The function returns the number of values that it has compared.
static const char compare[] =
    "local decode, cjson = ...\n"
    "local function same(a, b)\n"
    "  if type(a) ~= 'table' or type(b) ~= 'table' then\n"
    "    if a == b or (a ~= a and b ~= b) then return 1 end\n"
    "    error(tostring(a) .. ' is not ' .. tostring(b))\n"
    "  end\n"
    "  local count = 1\n"
    "  for key, value in pairs(a) do count = count + same(value, b[key]) end\n"
    "  for key in pairs(b) do assert(a[key] ~= nil, key) end\n"
    "  return count\n"
    "end\n"
    "return function(text)\n"
    "  local ok, got = pcall(decode, text)\n"
    "  local wanted_ok, wanted = pcall(cjson.decode, text)\n"
    "  local count = same(got, wanted)\n"
    "  assert(ok == wanted_ok)\n"
    "  return ok and count or 0\n"
    "end";

static struct gr_script script;
static lua_Integer pauses;

// These two replace the scheduler and the state pool of scripts, which are then not linked.
void gr_script_work(lua_State *lua, uint64_t steps)
{
    (void)lua;
    (void)steps;
    pauses++;
}

struct gr_script *gr_script_of(lua_State *lua)
{
    (void)lua;
    return &script;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static lua_State *lua;
    if (lua == NULL) {
        lua = luaL_newstate();
        gr_assert(lua != NULL);
        luaL_openlibs(lua);
        gr_assert(luaL_loadstring(lua, compare) == 0);
        lua_pushcfunction(lua, gr_box_decode_json);
        lua_pushcfunction(lua, luaopen_cjson);
        lua_call(lua, 0, 1);
        lua_call(lua, 2, 1);
    }
    pauses = 0;
    lua_pushvalue(lua, -1);
    lua_pushlstring(lua, (const char *)data, size);
    if (lua_pcall(lua, 1, 1, 0) != 0) {
        fprintf(stderr, "%s\n", lua_tostring(lua, -1));
        gr_unreachable("the results differ");
    }
    gr_assert(pauses >= lua_tointeger(lua, -1));
    lua_pop(lua, 1);
    gr_arena_deinit(&script.arena);
    return 0;
}
