// The `redis` library for scripts, and the conversion of values between Lua and RESP.
//
// Source: redis.io/docs (Lua API reference). Error texts follow redis-server 7.0.
//
//   integer <-> number     bulk <-> string     array <-> table     nil <-> false     true -> 1
//   status <-> {ok = ...}     error <-> {err = ...}
//   {double = ...}, {big_number = ...}, {map = ...}, {set = ...},
//   {verbatim_string = {format = ..., string = ...}} -> that type, or its RESP2 form
//
// Owns nothing. Limits: DEPTH_MAX nested tables in a result; LOGS_MAX log lines per execution.
#include <stdio.h>
#include <string.h>

#include "shell/lua/script_inside.h"
#include "shell/os/log.h"
#include "wire/resp.h"

enum { DEPTH_MAX = 64, LOGS_MAX = 100, TEXT_BYTES = 1024, REPL_ALL = 3 };

static struct gr_bytes bytes_at(lua_State *lua, int index)
{
    size_t size = 0;
    const char *data = lua_tolstring(lua, index, &size);
    return gr_bytes(data, size);
}

// One line of it, whatever it has.
static void line_of(struct gr_bytes text, char ret[TEXT_BYTES])
{
    size_t size = GR_MIN(text.size, (size_t)TEXT_BYTES - 1);
    for (size_t i = 0; i < size; i++)
        ret[i] = (char)(text.data[i] < ' ' ? ' ' : text.data[i]);
    ret[size] = 0;
}

// ---- from RESP -------------------------------------------------------------------------------

static int push_named(lua_State *lua, const char *name, struct gr_bytes text)
{
    lua_createtable(lua, 0, 1);
    lua_pushlstring(lua, (const char *)text.data, text.size);
    lua_setfield(lua, -2, name);
    return 1;
}

static void push_reply(lua_State *lua, const struct gr_reply *reply)
{
    gr_script_work(lua, 0); // script-5
    luaL_checkstack(lua, 3, "reply is nested too deeply");
    if (reply->type == GR_REPLY_SIMPLE || reply->type == GR_REPLY_ERROR)
        push_named(lua, reply->type == GR_REPLY_SIMPLE ? "ok" : "err", reply->text);
    else if (reply->type == GR_REPLY_INTEGER)
        lua_pushnumber(lua, (double)reply->integer);
    else if (reply->type == GR_REPLY_BULK)
        lua_pushlstring(lua, (const char *)reply->text.data, reply->text.size);
    else if (reply->type == GR_REPLY_ARRAY)
        lua_createtable(lua, (int)reply->count, 0);
    else
        lua_pushboolean(lua, false);
    for (uint32_t i = 0; i < reply->count; i++) {
        push_reply(lua, &reply->value[i]);
        lua_rawseti(lua, -2, (int)i + 1);
    }
}

static bool refuse(lua_State *lua, const char *text)
{
    return !push_named(lua, "err", gr_bytes_text(text));
}

static bool refuse_size(lua_State *lua, const char *text)
{
    gr_script_of(lua)->exceeded = text;
    return refuse(lua, text);
}

// Converts all arguments to the words of a command. False: an error is on the stack.
static bool read_words(lua_State *lua, struct gr_bytes **ret_word)
{
    struct gr_arena *arena = &gr_script_of(lua)->arena;
    int count = lua_gettop(lua);
    size_t bytes = 0;
    gr_arena_clear(arena);
    struct gr_bytes *word = gr_arena_array(arena, struct gr_bytes, count);
    if (count == 0)
        return refuse(lua, "ERR Please specify at least one argument for this redis lib call");
    for (int i = 0; i < count; i++) {
        char number[32];
        if (lua_type(lua, i + 1) == LUA_TNUMBER) {
            snprintf(number, sizeof number, "%.17g", lua_tonumber(lua, i + 1));
            word[i] = gr_arena_copy(arena, gr_bytes_text(number));
        } else if (lua_type(lua, i + 1) == LUA_TSTRING) {
            word[i] = bytes_at(lua, i + 1);
        } else {
            return refuse(lua, "ERR Lua redis lib command arguments must be strings or integers");
        }
        bytes += word[i].size;
        if (word[i].size > GR_VALUE_BYTES_MAX || bytes > GR_SCRIPT_BYTES_MAX)
            return refuse_size(lua,
                "ERR command is too large: the limits are 8 MiB per argument and 32 MiB per command");
    }
    *ret_word = word;
    return true;
}

// The script can pause between the pieces of a large reply. NULL: the reply is too large.
static const struct gr_reply *parse_reply(lua_State *lua, struct gr_bytes rest)
{
    enum { PIECE_BYTES = 16 << 10 };
    struct gr_script *script = gr_script_of(lua);
    const struct gr_reply *reply = NULL;
    if (rest.size > GR_SCRIPT_BYTES_MAX)
        return NULL;
    if (rest.size > PIECE_BYTES) // The session's buffer does not outlive a pause.
        rest = gr_arena_copy(&script->arena, rest);
    gr_reply_parser_init(&script->parser, &script->arena, GR_SCRIPT_BYTES_MAX);
    for (size_t used = 0;; rest = gr_bytes(rest.data + used, rest.size - used)) {
        struct gr_bytes piece = gr_bytes(rest.data, GR_MIN(rest.size, (size_t)PIECE_BYTES));
        if (gr_reply_parse(&script->parser, piece, &used, &reply) != GR_REPLY_MORE ||
            used == rest.size)
            break;
        gr_script_work(lua, 0);
    }
    gr_reply_parser_deinit(&script->parser);
    return reply;
}

// Leaves the reply on the stack. False: it is an error.
static bool ask(lua_State *lua)
{
    struct gr_bytes *word = NULL;
    if (!read_words(lua, &word))
        return false;
    const struct gr_reply *reply =
        parse_reply(lua, gr_script_call(lua, word, (uint32_t)lua_gettop(lua)));
    lua_settop(lua, 0); // The arguments may fill the stack.
    if (reply == NULL)
        return refuse_size(lua, "ERR the reply is too large for a script");
    push_reply(lua, reply);
    return reply->type != GR_REPLY_ERROR;
}

// ---- the library -----------------------------------------------------------------------------

static int call(lua_State *lua)
{
    return ask(lua) ? 1 : lua_error(lua);
}

static int call_protected(lua_State *lua)
{
    (void)ask(lua);
    return 1;
}

static int status_reply(lua_State *lua)
{
    if (lua_gettop(lua) != 1 || lua_type(lua, 1) != LUA_TSTRING)
        return push_named(lua, "err", gr_bytes_text("ERR wrong number or type of arguments"));
    return push_named(lua, "ok", bytes_at(lua, 1));
}

// An error has a first word for programs.
static int error_reply(lua_State *lua)
{
    if (lua_gettop(lua) != 1 || lua_type(lua, 1) != LUA_TSTRING)
        return status_reply(lua);
    const char *text = lua_tostring(lua, 1);
    lua_pushfstring(lua, "%s%s", strchr(text, ' ') == NULL ? "ERR " : "", text + (text[0] == '-'));
    return push_named(lua, "err", bytes_at(lua, -1));
}

static int sha1hex(lua_State *lua)
{
    char name[GR_SCRIPT_NAME_BYTES + 1];
    if (lua_gettop(lua) != 1) {
        refuse(lua, "ERR wrong number of arguments");
        return lua_error(lua);
    }
    gr_script_sha1(bytes_at(lua, 1), name);
    gr_script_work(lua, 1);
    lua_pushstring(lua, name);
    return 1;
}

static int log_line(lua_State *lua)
{
    static const enum gr_log_level levels[] = {
        GR_LOG_DEBUG, GR_LOG_DEBUG, GR_LOG_INFO, GR_LOG_WARN};
    struct gr_script *script = gr_script_of(lua);
    int level = luaL_checkint(lua, 1), count = lua_gettop(lua);
    if (level < 0 || level >= (int)GR_COUNT(levels) || count < 2)
        return luaL_error(lua, "redis.log() requires a valid log level and a message");
    lua_pushliteral(lua, "");
    for (int i = 2; i <= count; i++) {
        lua_pushfstring(lua, " %s", lua_isstring(lua, i) ? lua_tostring(lua, i) : "");
        lua_concat(lua, 2);
    }
    char line[TEXT_BYTES];
    line_of(bytes_at(lua, -1), line);
    if (script->logs++ < LOGS_MAX)
        gr_log_private(levels[level], "script %.8s:%s", script->name, line);
    return 0;
}

// What is replicated is always what a script writes.
static int replicate_commands(lua_State *lua)
{
    lua_pushboolean(lua, true);
    return 1;
}

static int throw_error(lua_State *lua, const char *text)
{
    refuse(lua, text);
    return lua_error(lua);
}

// Only validates its argument, because every write is replicated.
static int set_repl(lua_State *lua)
{
    if (lua_gettop(lua) != 1) // The text is that of Redis 7.0, which also takes one argument.
        return throw_error(lua, "ERR redis.set_repl() requires two arguments.");
    double flags = lua_tonumber(lua, 1);
    if (!(flags > -1 && flags < REPL_ALL + 1))
        return throw_error(lua,
            "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
    return 0;
}

static int acl_check_cmd(lua_State *lua)
{
    struct gr_bytes *word = NULL;
    uint32_t count = (uint32_t)lua_gettop(lua);
    if (!read_words(lua, &word))
        return lua_error(lua);
    enum gr_script_permission permission =
        gr_redis_script_permission(gr_script_of(lua)->session, word, count);
    gr_script_work(lua, count);
    if (permission == GR_SCRIPT_NO_SUCH_COMMAND)
        return throw_error(lua, "ERR Invalid command passed to redis.acl_check_cmd()");
    lua_pushboolean(lua, permission == GR_SCRIPT_ALLOWED);
    return 1;
}

static int setresp(lua_State *lua)
{
    if (luaL_checkint(lua, 1) == 2)
        return 0;
    gr_script_of(lua)->exceeded = "ERR only RESP2 is supported in scripts";
    return luaL_error(lua, "only RESP2 is supported in scripts");
}

void gr_box_redis(lua_State *lua)
{
    static const luaL_Reg functions[] = {{"call", call}, {"pcall", call_protected},
        {"error_reply", error_reply}, {"status_reply", status_reply}, {"sha1hex", sha1hex},
        {"log", log_line}, {"replicate_commands", replicate_commands}, {"setresp", setresp},
        {"set_repl", set_repl}, {"acl_check_cmd", acl_check_cmd}, {NULL, NULL}};
    static const struct {
        const char *name;
        int value;
    } constants[] = {{"LOG_DEBUG", 0}, {"LOG_VERBOSE", 1}, {"LOG_NOTICE", 2}, {"LOG_WARNING", 3},
        {"REPL_NONE", 0}, {"REPL_AOF", 1}, {"REPL_SLAVE", 2}, {"REPL_REPLICA", 2},
        {"REPL_ALL", REPL_ALL}, {"REDIS_VERSION_NUM", GR_REDIS_VERSION_NUMBER}};
    luaL_register(lua, "redis", functions);
    for (size_t i = 0; i < GR_COUNT(constants); i++) {
        lua_pushinteger(lua, constants[i].value);
        lua_setfield(lua, -2, constants[i].name);
    }
    lua_pushliteral(lua, GR_REDIS_VERSION);
    lua_setfield(lua, -2, "REDIS_VERSION");
    lua_pushvalue(lua, -1);
    lua_setglobal(lua, "server"); // Valkey's name
}

// ---- to RESP ---------------------------------------------------------------------------------

// Pushes the field if the value on top of the stack is a table that has it with this type.
static bool push_field(lua_State *lua, const char *name, int type)
{
    if (!lua_istable(lua, -1))
        return false;
    lua_pushstring(lua, name);
    lua_rawget(lua, -2);
    bool has = lua_type(lua, -1) == type;
    if (!has)
        lua_pop(lua, 1);
    return has;
}

// What is on the stack is a table with a text of that name.
static bool has_text(lua_State *lua, const char *name, char ret[TEXT_BYTES])
{
    if (!push_field(lua, name, LUA_TSTRING))
        return false;
    line_of(bytes_at(lua, -1), ret);
    lua_pop(lua, 1);
    return true;
}

// Up to the first nil.
static int length_of(lua_State *lua)
{
    int count = 0;
    for (lua_rawgeti(lua, -1, 1); !lua_isnil(lua, -1); lua_rawgeti(lua, -1, ++count + 1))
        lua_pop(lua, 1);
    lua_pop(lua, 1);
    return count;
}

// As in Redis, the digits are not validated, and line ends become spaces.
static void write_big_number(const struct gr_resp *resp, struct gr_bytes digits)
{
    if (resp->resp3) {
        gr_write_u8(resp->to, '(');
        gr_write_bytes(resp->to, digits);
        gr_write_bytes(resp->to, gr_bytes_text("\r\n"));
    } else {
        gr_resp_bulk(resp, digits);
    }
    if (resp->to->bad)
        return;
    uint8_t *end = resp->to->data + resp->to->size - 2;
    for (uint8_t *at = end - digits.size; at < end; at++)
        *at = *at == '\r' || *at == '\n' ? ' ' : *at;
}

// False: the value on top of the stack is not a table with a complete verbatim string.
static bool write_verbatim(lua_State *lua, const struct gr_resp *resp)
{
    int top = lua_gettop(lua);
    char format[TEXT_BYTES];
    bool is_verbatim = push_field(lua, "verbatim_string", LUA_TTABLE) &&
                       has_text(lua, "format", format) && push_field(lua, "string", LUA_TSTRING);
    if (is_verbatim)
        gr_resp_verbatim_as(resp, format, bytes_at(lua, -1));
    lua_settop(lua, top);
    return is_verbatim;
}

static void write_value(lua_State *lua, const struct gr_resp *resp, int depth);

// Writes the table on top of the stack as a map, or its keys as a set.
static void write_entries(lua_State *lua, const struct gr_resp *resp, int depth, bool is_map)
{
    size_t count = 0;
    for (lua_pushnil(lua); lua_next(lua, -2); lua_pop(lua, 1), count++)
        gr_script_work(lua, 0);
    (is_map ? gr_resp_map : gr_resp_set)(resp, count);
    for (lua_pushnil(lua); lua_next(lua, -2); lua_pop(lua, 1)) {
        lua_pushvalue(lua, -2);
        write_value(lua, resp, depth + 1);
        lua_pop(lua, 1);
        if (is_map)
            write_value(lua, resp, depth + 1);
    }
}

// False: the value on top of the stack is not a table that names a RESP3 type.
static bool write_typed(lua_State *lua, const struct gr_resp *resp, int depth)
{
    if (push_field(lua, "double", LUA_TNUMBER))
        gr_resp_double(resp, lua_tonumber(lua, -1));
    else if (push_field(lua, "big_number", LUA_TSTRING))
        write_big_number(resp, bytes_at(lua, -1));
    else if (push_field(lua, "map", LUA_TTABLE))
        write_entries(lua, resp, depth, true);
    else if (push_field(lua, "set", LUA_TTABLE))
        write_entries(lua, resp, depth, false);
    else
        return false;
    lua_pop(lua, 1);
    return true;
}

static void write_array(lua_State *lua, const struct gr_resp *resp, int depth)
{
    int count = length_of(lua);
    gr_resp_array(resp, (size_t)count);
    for (int i = 1; i <= count; i++) {
        lua_rawgeti(lua, -1, i);
        write_value(lua, resp, depth + 1);
        lua_pop(lua, 1);
    }
}

static void write_value(lua_State *lua, const struct gr_resp *resp, int depth)
{
    char text[TEXT_BYTES];
    gr_script_work(lua, 1);
    if (depth > DEPTH_MAX || !lua_checkstack(lua, 4)) {
        gr_script_of(lua)->exceeded = "ERR the script's result is nested too deeply";
        luaL_error(lua, "the script's result is nested more than %d tables deep", DEPTH_MAX);
    }
    if (lua_type(lua, -1) == LUA_TSTRING) {
        gr_resp_bulk(resp, bytes_at(lua, -1));
    } else if (lua_type(lua, -1) == LUA_TNUMBER) {
        double number = lua_tonumber(lua, -1);
        gr_resp_integer(resp, number > -0x1p63 && number < 0x1p63 ? (int64_t)number : INT64_MIN);
    } else if (has_text(lua, "err", text)) {
        gr_resp_error(resp, gr_bytes_text(text));
    } else if (has_text(lua, "ok", text)) {
        gr_resp_simple(resp, text);
    } else if (lua_istable(lua, -1)) {
        if (!write_typed(lua, resp, depth) && !write_verbatim(lua, resp))
            write_array(lua, resp, depth);
    } else if (lua_isboolean(lua, -1) && lua_toboolean(lua, -1)) {
        gr_resp_integer(resp, 1);
    } else {
        gr_resp_null(resp);
    }
    if (resp->to->bad) {
        gr_script_of(lua)->exceeded = "ERR the script's result is too large";
        luaL_error(lua, "the script's result exceeds %d MiB", GR_SCRIPT_BYTES_MAX >> 20);
    }
}

static int note_line(lua_State *lua)
{
    lua_Debug where = {.currentline = 0};
    for (int level = 1; where.currentline <= 0 && lua_getstack(lua, level, &where); level++)
        lua_getinfo(lua, "l", &where);
    gr_script_of(lua)->line = where.currentline;
    return 1;
}

__attribute__((format(printf, 2, 3))) static void fail(
    struct gr_script *script, const char *format, ...)
{
    char text[2 * TEXT_BYTES];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    script->news = (struct gr_script_news){
        .what = GR_SCRIPT_FAILED, .text = gr_arena_copy(&script->arena, gr_bytes_text(text))};
}

static void set_words(lua_State *lua, const char *name, const struct gr_bytes *word, uint32_t count)
{
    lua_pushstring(lua, name);
    lua_createtable(lua, (int)count, 0);
    for (uint32_t i = 0; i < count; i++) {
        lua_pushlstring(lua, (const char *)word[i].data, word[i].size);
        lua_rawseti(lua, -2, (int)i + 1);
        gr_script_work(lua, 0); // script-5
    }
    lua_rawset(lua, LUA_GLOBALSINDEX);
}

static int run(lua_State *lua)
{
    struct gr_script *script = gr_script_of(lua);
    char text[TEXT_BYTES] = "unknown error";
    set_words(lua, "KEYS", script->word, script->key_count);
    set_words(
        lua, "ARGV", script->word + script->key_count, script->word_count - script->key_count);
    script->word = NULL;
    gr_arena_clear(&script->arena);
    lua_pushcfunction(lua, note_line);
    lua_getfield(lua, LUA_REGISTRYINDEX, "script");
    bool thrown = lua_pcall(lua, 0, 1, -2) != 0, worded = has_text(lua, "err", text);
    if (thrown && lua_isstring(lua, -1))
        line_of(bytes_at(lua, -1), text);
    if (thrown) {
        fail(script, "%s%s script: %s, on @user_script:%d.", worded ? "" : "ERR ", text,
            script->name, script->line);
    } else if (worded) {
        fail(script, "%s", text);
    } else {
        write_value(lua, &(struct gr_resp){&script->result, script->resp3}, 0);
        script->news = (struct gr_script_news){
            .what = GR_SCRIPT_DONE, .text = gr_writer_bytes(&script->result)};
    }
    return 0;
}

void gr_box_run(struct gr_script *script)
{
    if (lua_cpcall(script->lua, run, NULL) != 0)
        fail(script, "ERR %s", lua_tostring(script->lua, -1));
}
