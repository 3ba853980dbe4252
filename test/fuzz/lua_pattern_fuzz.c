// The pattern functions of scripts return the same values and errors as those of the Lua library.
//
// An input is a pattern, a replacement and a subject, separated by newlines. It also seeds one
// random case. The sizes are small, because the library's matcher can take exponential time.
#include <lualib.h>
#include <stdio.h>

#include "base/hash.h"
#include "shell/lua/script_inside.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char compare[] =
    "local ours = ...\n"
    "local function show(...)\n"
    "  local all = {...}\n"
    "  for i = 1, select('#', ...) do all[i] = type(all[i]) .. ' ' .. tostring(all[i]) end\n"
    "  return table.concat(all, ', ')\n"
    "end\n"
    "local function results(library, p, r, s, n)\n"
    "  local all, step = {}, library.gmatch(s, p)\n"
    "  local function try(...) all[#all + 1] = show(pcall(...)) end\n"
    "  try(library.find, s, p) try(library.find, s, p, n) try(library.find, s, p, n, true)\n"
    "  try(library.match, s, p) try(library.match, s, p, n)\n"
    "  for _ = 1, 5 do try(step) end\n"
    "  try(library.gsub, s, p, r) try(library.gsub, s, p, 7, n) try(library.gsub, s, p, show)\n"
    "  try(library.gsub, s, p, {a = 'A', b = false, ['1'] = {}, 2}) try(library.gsub, s, p)\n"
    "  return table.concat(all, '\\n')\n"
    "end\n"
    "local function check(...)\n"
    "  local got, wanted = results(ours, ...), results(string, ...)\n"
    "  if got ~= wanted then error(show(...) .. '\\n' .. got .. '\\n\\n' .. wanted) end\n"
    "end\n"
    "local function words(text)\n"
    "  local all = {'\\0', '\\200', ' '}\n"
    "  for word in text:gmatch('%S+') do all[#all + 1] = word end\n"
    "  return function(most)\n"
    "    local drawn = ''\n"
    "    for _ = 1, math.random(0, most) do drawn = drawn .. all[math.random(#all)] end\n"
    "    return drawn\n"
    "  end\n"
    "end\n"
    "local pattern = words[=[a a b . . * * + - ? ( ) () (a*) (.-) (.) ^ $ % %1 %2 %0 [ ] [^ [ab]\n"
    "  [^a] [a-c] []-] [%d-] %a %A %c %d %l %p %s %S %u %w %x %z %Z %. %b() %baa %b %f[%w] %f]=]\n"
    "local replacement, subject = words'x % %% %0 %1 %2', words'a a a a b b c 1 F ( ) ] - ^ $ .'\n"
    "return function(input, seed)\n"
    "  local p, r, s = input:match('^([^\\n]*)\\n?([^\\n]*)\\n?(.*)')\n"
    "  local _, repetitions = p:gsub('[*+?-]', '')\n"
    "  math.randomseed(seed)\n"
    "  if repetitions <= 5 then check(p:sub(1, 80), r:sub(1, 20), s:sub(1, 24), 2) end\n"
    "  check(pattern(6), replacement(3), subject(10), math.random(-12, 12))\n"
    "end";

// These two replace the scheduler and the state pool of scripts, which are then not linked.
struct gr_script *gr_script_of(lua_State *lua)
{
    static struct gr_script script;
    (void)lua;
    return &script;
}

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
        gr_assert(luaL_loadstring(lua, compare) == 0);
        lua_newtable(lua);
        gr_box_patterns(lua);
        lua_call(lua, 1, 1);
    }
    lua_pushvalue(lua, -1);
    lua_pushlstring(lua, (const char *)data, size);
    lua_pushinteger(lua, (lua_Integer)(gr_hash64(gr_bytes(data, size), 0) % INT32_MAX));
    if (lua_pcall(lua, 2, 0, 0) != 0) {
        fwrite(lua_tostring(lua, -1), 1, lua_objlen(lua, -1), stderr);
        gr_unreachable("the results differ");
    }
    return 0;
}
