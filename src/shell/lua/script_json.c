// cjson.decode. The library's decoder cannot pause, and leaks its buffer if the script runs out of
// memory.
//
// Source: RFC 8259. Like lua-cjson 2.1.0, it also accepts control characters in strings and every
// number that strtod accepts. test/fuzz/lua_json_fuzz.c compares results and error texts.
//
//   script_json-1  The text ends at its first zero byte. Lua terminates every string with one.
//   script_json-2  The script can pause before each token. The only buffer is in the run's arena.
//
// Owns nothing. Limits: GR_SCRIPT_JSON_DEPTH_MAX.
#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "shell/lua/script_inside.h"

enum { CHECK_BYTES = 4096 }; // of a string with escapes, between two opportunities to pause

// The first six are in the order of `punctuation`.
enum token {
    OBJECT,
    OBJECT_END,
    ARRAY,
    ARRAY_END,
    COLON,
    COMMA,
    STRING,
    NUMBER,
    BOOLEAN,
    NONE,
    END,
    INVALID,
};

static const char punctuation[] = "{}[]:,";

struct decoder {
    lua_State *lua;
    const char *begin, *end, *at;
    char *buffer; // for a string with escapes; NULL until one occurs
    enum token token;
    const char *token_at; // For INVALID, the position of the problem.
    const char *problem;
};

static enum token invalid(struct decoder *decoder, const char *problem)
{
    decoder->token_at = decoder->at;
    decoder->problem = problem;
    return INVALID;
}

static void expect(const struct decoder *decoder, bool found, const char *expected)
{
    static const char *const names[] = {"T_OBJ_BEGIN", "T_OBJ_END", "T_ARR_BEGIN", "T_ARR_END",
        "T_COLON", "T_COMMA", "T_STRING", "T_NUMBER", "T_BOOLEAN", "T_NULL", "T_END"};
    if (!found)
        luaL_error(decoder->lua, "Expected %s but found %s at character %d", expected,
            decoder->token == INVALID ? decoder->problem : names[decoder->token],
            (int)(decoder->token_at - decoder->begin) + 1);
}

// ---- tokens ----------------------------------------------------------------------------------

// The value of \uXXXX, or -1.
static int32_t code_unit(const char *at)
{
    if (at[0] != '\\' || at[1] != 'u')
        return -1;
    int32_t unit = 0;
    for (int i = 2; i < 6; i++) {
        if (!isxdigit((uint8_t)at[i]))
            return -1;
        unit = unit * 16 + (at[i] <= '9' ? at[i] - '0' : (at[i] | ' ') - 'a' + 10);
    }
    return unit;
}

// Converts \uXXXX, or a surrogate pair, to UTF-8. Returns the size, or 0 if the escape is invalid.
static size_t read_unicode(struct decoder *decoder, char *to)
{
    static const uint8_t first_bits[] = {0, 0, 0xc0, 0xe0, 0xf0};
    int32_t code = code_unit(decoder->at);
    if (code < 0 || (code >= 0xdc00 && code <= 0xdfff))
        return 0;
    if (code >= 0xd800 && code <= 0xdbff) {
        int32_t low = code_unit(decoder->at + 6);
        if (low < 0xdc00 || low > 0xdfff)
            return 0;
        code = 0x10000 + (code - 0xd800) * 0x400 + (low - 0xdc00);
        decoder->at += 6;
    }
    decoder->at += 6;
    size_t size = 1U + (code >= 0x80) + (code >= 0x800) + (code >= 0x10000);
    for (size_t i = size - 1; i > 0; i--, code >>= 6)
        to[i] = (char)(0x80 | (code & 0x3f));
    to[0] = (char)(first_bits[size] | code);
    return size;
}

// No escape is shorter than its result, so the rest of the text bounds the size of any string.
static enum token read_escaped(struct decoder *decoder)
{
    static const char escapes[] = "\"\\/bfnrt", meanings[] = "\"\\/\b\f\n\r\t";
    if (decoder->buffer == NULL) {
        struct gr_arena *arena = &gr_script_of(decoder->lua)->arena;
        gr_arena_clear(arena);
        decoder->buffer = gr_arena_array(arena, char, decoder->end - decoder->at);
    }
    char *to = decoder->buffer;
    for (size_t count = 1; *decoder->at != '"'; count++) {
        const char *at = decoder->at;
        if (count % CHECK_BYTES == 0)
            gr_script_work(decoder->lua, 0);
        if (at[0] == 0)
            return invalid(decoder, "unexpected end of string");
        if (at[0] != '\\') {
            *to++ = *decoder->at++;
        } else if (at[1] == 'u') {
            size_t size = read_unicode(decoder, to);
            if (size == 0)
                return invalid(decoder, "invalid unicode escape code");
            to += size;
        } else {
            const char *escape = memchr(escapes, at[1], sizeof escapes - 1);
            if (escape == NULL)
                return invalid(decoder, "invalid escape code");
            *to++ = meanings[escape - escapes];
            decoder->at += 2;
        }
    }
    decoder->at++;
    lua_pushlstring(decoder->lua, decoder->buffer, (size_t)(to - decoder->buffer));
    return STRING;
}

static enum token read_string(struct decoder *decoder)
{
    size_t size = strcspn(decoder->at, "\"\\");
    if (decoder->at[size] != '"')
        return read_escaped(decoder);
    lua_pushlstring(decoder->lua, decoder->at, size);
    decoder->at += size + 1;
    return STRING;
}

static enum token read_number(struct decoder *decoder)
{
    char *end;
    double number = strtod(decoder->at, &end);
    if (end == decoder->at)
        return invalid(decoder, "invalid number");
    decoder->at = end;
    lua_pushnumber(decoder->lua, number);
    return NUMBER;
}

static bool skip_word(struct decoder *decoder, const char *word)
{
    bool found = strncmp(decoder->at, word, strlen(word)) == 0;
    decoder->at += found ? strlen(word) : 0;
    return found;
}

// Pushes the value of a string, number, boolean or null.
static enum token read_token(struct decoder *decoder)
{
    char first = *decoder->at;
    if (first == 0)
        return END; // script_json-1
    const char *mark = strchr(punctuation, first);
    if (mark != NULL || first == '"') {
        decoder->at++;
        return mark != NULL ? (enum token)(mark - punctuation) : read_string(decoder);
    }
    if (isdigit((uint8_t)first) || first == '-' || first == '+' ||
        strncasecmp(decoder->at, "inf", 3) == 0 || strncasecmp(decoder->at, "nan", 3) == 0)
        return read_number(decoder);
    if (skip_word(decoder, "true") || skip_word(decoder, "false")) {
        lua_pushboolean(decoder->lua, first == 't');
        return BOOLEAN;
    }
    if (!skip_word(decoder, "null"))
        return invalid(decoder, "invalid token");
    lua_pushlightuserdata(decoder->lua, NULL); // cjson.null
    return NONE;
}

static enum token advance(struct decoder *decoder)
{
    gr_script_work(decoder->lua, 0); // script_json-2
    decoder->at += strspn(decoder->at, " \t\n\r");
    decoder->token_at = decoder->at;
    decoder->token = read_token(decoder);
    return decoder->token;
}

// ---- values ----------------------------------------------------------------------------------

// Leaves the value that begins with the current token on the stack.
static void read_value(struct decoder *decoder, int depth)
{
    lua_State *lua = decoder->lua;
    if (decoder->token >= STRING && decoder->token <= NONE)
        return;
    bool is_object = decoder->token == OBJECT;
    expect(decoder, is_object || decoder->token == ARRAY, "value");
    if (depth > GR_SCRIPT_JSON_DEPTH_MAX || !lua_checkstack(lua, 3))
        luaL_error(lua, "Found too many nested data structures (%d) at character %d", depth,
            (int)(decoder->at - decoder->begin));
    lua_newtable(lua);
    enum token last = is_object ? OBJECT_END : ARRAY_END;
    if (advance(decoder) == last)
        return;
    for (int index = 1;; index++) {
        if (is_object) {
            expect(decoder, decoder->token == STRING, "object key string");
            expect(decoder, advance(decoder) == COLON, "colon");
            advance(decoder);
        }
        read_value(decoder, depth + 1);
        if (is_object)
            lua_rawset(lua, -3);
        else
            lua_rawseti(lua, -2, index);
        if (advance(decoder) == last)
            return;
        expect(decoder, decoder->token == COMMA,
            is_object ? "comma or object end" : "comma or array end");
        advance(decoder);
    }
}

int gr_box_decode_json(lua_State *lua)
{
    size_t size;
    luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
    const char *text = luaL_checklstring(lua, 1, &size);
    if (size >= 2 && (text[0] == 0 || text[1] == 0))
        return luaL_error(lua, "JSON parser does not support UTF-16 or UTF-32");
    struct decoder decoder = {.lua = lua, .begin = text, .end = text + size, .at = text};
    advance(&decoder);
    read_value(&decoder, 1);
    expect(&decoder, advance(&decoder) == END, "the end");
    return 1;
}
