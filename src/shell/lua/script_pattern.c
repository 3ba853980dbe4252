// string.find, match, gmatch and gsub. Unlike the functions of the Lua library, they count their
// steps and let the script pause.
//
// Source: the Lua 5.1 reference manual, section 5.4.1. test/fuzz/lua_pattern_fuzz.c compares results
// and error texts with the library's.
//
//   script_pattern-1  A pattern ends at its first zero byte. A malformed item is an error only when
//       the match reaches it.
//   script_pattern-2  Only a repetition recurses, and it takes at least two bytes of the pattern.
//       PATTERN_BYTES_MAX therefore bounds the depth of the recursion and the cost of one step.
//
// Owns nothing. Limits: the constants below.
#include <ctype.h>
#include <string.h>

#include "shell/lua/script_inside.h"

enum {
    PATTERN_BYTES_MAX = 4096,
    STEPS_MAX = 100000000, // of one call
    CHECK_STEPS = 512,     // between two opportunities to pause
    STEP_BYTES = 64,       // Comparing or copying this many bytes is one step.
    CAPTURES_MAX = 32,
};

// Which captures exist at a point of the pattern. Backtracking restores it by value.
struct captures {
    int count;
    uint32_t open; // one bit for each capture
};

struct matcher {
    lua_State *lua;
    const char *begin, *end; // of the subject
    const char *pattern;
    bool anchored;
    size_t steps, checked_steps;
    const char *from, *to;    // the match
    struct captures captures; // of the match
    struct {
        const char *from, *to; // `to` is NULL for a position capture.
    } capture[CAPTURES_MAX];
};

static const char too_complex[] = "ERR pattern is too complex";

static void fail(const struct matcher *matcher, const char *text)
{
    luaL_error(matcher->lua, "%s", text);
    gr_unreachable("luaL_error does not return");
}

static void count_steps(struct matcher *matcher, size_t steps)
{
    matcher->steps += steps;
    if (matcher->steps - matcher->checked_steps < CHECK_STEPS)
        return;
    matcher->checked_steps = matcher->steps;
    gr_script_work(matcher->lua, 0);
    if (matcher->steps <= STEPS_MAX)
        return;
    gr_script_of(matcher->lua)->exceeded = too_complex;
    luaL_error(matcher->lua,
        "pattern is too complex: matching took more than %d steps; anchor it with ^ or use "
        "fewer repetitions",
        STEPS_MAX);
}

// ---- character classes -----------------------------------------------------------------------

// Whether `%name` matches the byte.
static bool escape_has(uint8_t name, uint8_t byte)
{
    static int (*const tests[UINT8_MAX + 1])(int) = {['a'] = isalpha,
        ['c'] = iscntrl,
        ['d'] = isdigit,
        ['l'] = islower,
        ['p'] = ispunct,
        ['s'] = isspace,
        ['u'] = isupper,
        ['w'] = isalnum,
        ['x'] = isxdigit};
    bool complement = name >= 'A' && name <= 'Z';
    int lower = complement ? name - 'A' + 'a' : name;
    if (lower == 'z')
        return (byte == 0) != complement;
    return tests[lower] == NULL ? name == byte : (tests[lower](byte) != 0) != complement;
}

// `close` is the set's closing bracket.
static bool set_has(const char *set, const char *close, uint8_t byte)
{
    bool complement = set[1] == '^', found = false;
    for (const char *at = set + 1 + complement; at < close && !found;) {
        if (at[0] == '%') {
            found = escape_has((uint8_t)at[1], byte);
            at += 2;
        } else if (close - at > 2 && at[1] == '-') {
            found = byte >= (uint8_t)at[0] && byte <= (uint8_t)at[2];
            at += 3;
        } else {
            found = byte == (uint8_t)*at++;
        }
    }
    return found != complement;
}

// The end of the character, escape or set that begins at `item`.
static const char *class_end(const struct matcher *matcher, const char *item)
{
    if (item[0] == '%' && item[1] == 0)
        fail(matcher, "malformed pattern (ends with '%')");
    if (item[0] != '[')
        return item + (item[0] == '%' ? 2 : 1);
    const char *first = item + (item[1] == '^' ? 2 : 1), *at = first;
    while (*at != 0 && (at == first || *at != ']'))
        at += at[0] == '%' && at[1] != 0 ? 2 : 1;
    if (*at == 0)
        fail(matcher, "malformed pattern (missing ']')");
    return at + 1;
}

// Whether the subject has a byte of the class at `at`.
static bool class_has(struct matcher *matcher, const char *item, const char *end, const char *at)
{
    count_steps(matcher, 1);
    if (at == matcher->end)
        return false;
    if (item[0] == '[')
        return set_has(item, end - 1, (uint8_t)*at);
    if (item[0] == '%')
        return escape_has((uint8_t)item[1], (uint8_t)*at);
    return item[0] == '.' || item[0] == *at;
}

// ---- items that match in at most one way -----------------------------------------------------
//
// Each advances *item, and returns the subject's next position, or NULL if it does not match.

static const char *match_balanced(struct matcher *matcher, const char **item, const char *at)
{
    const char *pair = *item + 2;
    if (pair[0] == 0 || pair[1] == 0)
        fail(matcher, "unbalanced pattern");
    *item += 4;
    if (at == matcher->end || *at != pair[0])
        return NULL;
    size_t depth = 1;
    for (at++; depth > 0 && at < matcher->end; at++) {
        count_steps(matcher, 1);
        depth = *at == pair[1] ? depth - 1 : depth + (*at == pair[0]);
    }
    return depth == 0 ? at : NULL;
}

// Both ends of the subject count as a zero byte.
static const char *match_frontier(struct matcher *matcher, const char **item, const char *at)
{
    const char *set = *item + 2;
    if (*set != '[')
        fail(matcher, "missing '[' after '%f' in pattern");
    *item = class_end(matcher, set);
    count_steps(matcher, 1);
    uint8_t before = at == matcher->begin ? 0 : (uint8_t)at[-1];
    return !set_has(set, *item - 1, before) && set_has(set, *item - 1, (uint8_t)*at) ? at : NULL;
}

static const char *match_reference(
    struct matcher *matcher, const char **item, const char *at, struct captures captures)
{
    int index = (*item)[1] - '1';
    if (index < 0 || index >= captures.count || (captures.open >> index & 1))
        fail(matcher, "invalid capture index");
    *item += 2;
    const char *from = matcher->capture[index].from, *to = matcher->capture[index].to;
    if (to == NULL || to - from > matcher->end - at)
        return NULL;
    size_t size = (size_t)(to - from);
    count_steps(matcher, size / STEP_BYTES);
    return memcmp(from, at, size) == 0 ? at + size : NULL;
}

// Opens or closes a capture. Returns the next item.
static const char *mark_capture(
    struct matcher *matcher, const char *item, const char *at, struct captures *captures)
{
    if (item[0] == ')') {
        if (captures->open == 0)
            fail(matcher, "invalid pattern capture");
        int innermost = CAPTURES_MAX - 1 - __builtin_clz(captures->open);
        captures->open ^= 1U << innermost;
        matcher->capture[innermost].to = at;
        return item + 1;
    }
    if (captures->count == CAPTURES_MAX)
        fail(matcher, "too many captures");
    int index = captures->count++;
    matcher->capture[index].from = at;
    matcher->capture[index].to = NULL;
    if (item[1] == ')')
        return item + 2;
    captures->open |= 1U << index;
    return item + 1;
}

// ---- matching --------------------------------------------------------------------------------

static bool match_rest(
    struct matcher *matcher, const char *item, const char *at, struct captures captures);

// Matches a repeated class and the rest of the pattern. `suffix` is its `*`, `+`, `-` or `?`.
static bool match_repeated(struct matcher *matcher, const char *item, const char *suffix,
    const char *at, struct captures captures)
{
    if (*suffix == '-') {
        for (; !match_rest(matcher, suffix + 1, at, captures); at++)
            if (!class_has(matcher, item, suffix, at))
                return false;
        return true;
    }
    ptrdiff_t count = 0, least = *suffix == '+', most = *suffix == '?' ? 1 : PTRDIFF_MAX;
    while (count < most && class_has(matcher, item, suffix, at + count))
        count++;
    for (; count >= least; count--)
        if (match_rest(matcher, suffix + 1, at + count, captures))
            return true;
    return false;
}

// Matches the pattern from `item` on. On success it sets matcher->to and matcher->captures.
static bool match_rest(
    struct matcher *matcher, const char *item, const char *at, struct captures captures)
{
    while (at != NULL && item[0] != 0) {
        if (item[0] == '(' || item[0] == ')') {
            item = mark_capture(matcher, item, at, &captures);
        } else if (item[0] == '$' && item[1] == 0) {
            count_steps(matcher, 1);
            at = at == matcher->end ? at : NULL;
            item++;
        } else if (item[0] == '%' && item[1] == 'b') {
            count_steps(matcher, 1);
            at = match_balanced(matcher, &item, at);
        } else if (item[0] == '%' && item[1] == 'f') {
            at = match_frontier(matcher, &item, at);
        } else if (item[0] == '%' && item[1] >= '0' && item[1] <= '9') {
            count_steps(matcher, 1);
            at = match_reference(matcher, &item, at, captures);
        } else {
            const char *end = class_end(matcher, item);
            if (*end == '*' || *end == '+' || *end == '-' || *end == '?')
                return match_repeated(matcher, item, end, at, captures); // script_pattern-2
            at = class_has(matcher, item, end, at) ? at + 1 : NULL;
            item = end;
        }
    }
    matcher->to = at;
    matcher->captures = captures;
    return at != NULL;
}

// Finds the first match that begins at `offset` or later.
static bool search(struct matcher *matcher, size_t offset)
{
    for (; offset <= (size_t)(matcher->end - matcher->begin); offset++) {
        matcher->from = matcher->begin + offset;
        if (match_rest(matcher, matcher->pattern, matcher->from, (struct captures){0}))
            return true;
        if (matcher->anchored)
            break;
    }
    return false;
}

// Where the search continues after a match. An empty match must not be found again.
static size_t next_offset(const struct matcher *matcher)
{
    return (size_t)(matcher->to - matcher->begin) + (matcher->to == matcher->from);
}

// The subject and the pattern are at the stack indexes 1 and 2.
static void matcher_init(struct matcher *matcher, lua_State *lua, bool may_anchor)
{
    size_t size;
    matcher->lua = lua;
    matcher->begin = luaL_checklstring(lua, 1, &size);
    matcher->end = matcher->begin + size;
    const char *pattern = luaL_checklstring(lua, 2, &size);
    if (size > PATTERN_BYTES_MAX) {
        gr_script_of(lua)->exceeded = too_complex;
        luaL_error(lua, "pattern is too complex: it is longer than %d bytes", PATTERN_BYTES_MAX);
    }
    matcher->anchored = may_anchor && pattern[0] == '^';
    matcher->pattern = pattern + matcher->anchored;
    matcher->steps = matcher->checked_steps = 0;
    gr_script_work(lua, 0);
}

// ---- results ---------------------------------------------------------------------------------

// If the pattern has no captures, the whole match is the first one.
static void push_capture(struct matcher *matcher, int index)
{
    const char *from = matcher->from, *to = matcher->to;
    if (index < matcher->captures.count) {
        if (matcher->captures.open >> index & 1)
            fail(matcher, "unfinished capture");
        from = matcher->capture[index].from;
        to = matcher->capture[index].to;
    } else if (index > 0) {
        fail(matcher, "invalid capture index");
    }
    count_steps(matcher, 1 + (to == NULL ? 0 : (size_t)(to - from) / STEP_BYTES));
    if (to == NULL)
        lua_pushinteger(matcher->lua, from - matcher->begin + 1);
    else
        lua_pushlstring(matcher->lua, from, (size_t)(to - from));
}

static int push_captures(struct matcher *matcher, int least)
{
    int count = GR_MAX(matcher->captures.count, least);
    luaL_checkstack(matcher->lua, count, "too many captures");
    for (int i = 0; i < count; i++)
        push_capture(matcher, i);
    return count;
}

static int push_nil(lua_State *lua)
{
    lua_pushnil(lua);
    return 1;
}

// The argument `init`, as an offset into the subject.
static size_t start_offset(lua_State *lua)
{
    lua_Integer size = (lua_Integer)lua_objlen(lua, 1), init = luaL_optinteger(lua, 3, 1);
    lua_Integer offset = init < 0 ? size + init : init - 1;
    return (size_t)GR_MIN(GR_MAX(offset, 0), size);
}

// ---- the library -----------------------------------------------------------------------------

static int string_find(lua_State *lua)
{
    size_t size, wanted_size;
    const char *subject = luaL_checklstring(lua, 1, &size);
    const char *wanted = luaL_checklstring(lua, 2, &wanted_size);
    size_t offset = start_offset(lua);
    if (lua_toboolean(lua, 4) || wanted[strcspn(wanted, "%([.^$*+-?")] == 0) {
        const char *found = memmem(subject + offset, size - offset, wanted, wanted_size);
        gr_script_work(lua, 1);
        if (found == NULL)
            return push_nil(lua);
        lua_pushinteger(lua, found - subject + 1);
        lua_pushinteger(lua, found + wanted_size - subject);
        return 2;
    }
    struct matcher matcher;
    matcher_init(&matcher, lua, true);
    if (!search(&matcher, offset))
        return push_nil(lua);
    lua_pushinteger(lua, matcher.from - subject + 1);
    lua_pushinteger(lua, matcher.to - subject);
    return 2 + push_captures(&matcher, 0);
}

static int string_match(lua_State *lua)
{
    struct matcher matcher;
    matcher_init(&matcher, lua, true);
    return search(&matcher, start_offset(lua)) ? push_captures(&matcher, 1) : push_nil(lua);
}

// Upvalues: the subject, the pattern and the offset.
static int next_match(lua_State *lua)
{
    struct matcher matcher;
    lua_settop(lua, 0);
    lua_pushvalue(lua, lua_upvalueindex(1));
    lua_pushvalue(lua, lua_upvalueindex(2));
    matcher_init(&matcher, lua, false);
    if (!search(&matcher, (size_t)lua_tointeger(lua, lua_upvalueindex(3))))
        return 0;
    lua_pushinteger(lua, (lua_Integer)next_offset(&matcher));
    lua_replace(lua, lua_upvalueindex(3));
    return push_captures(&matcher, 1);
}

static int string_gmatch(lua_State *lua)
{
    (void)luaL_checkstring(lua, 1);
    (void)luaL_checkstring(lua, 2);
    lua_settop(lua, 2);
    lua_pushinteger(lua, 0);
    lua_pushcclosure(lua, next_match, 3);
    return 1;
}

static void add_text(struct matcher *matcher, luaL_Buffer *result, const char *from, const char *to)
{
    enum { PIECE_BYTES = CHECK_STEPS * STEP_BYTES };
    for (size_t size; from < to; from += size) {
        size = GR_MIN((size_t)(to - from), (size_t)PIECE_BYTES);
        count_steps(matcher, size / STEP_BYTES);
        luaL_addlstring(result, from, size);
    }
}

// A `%` at the end of the replacement string escapes the string's terminating zero byte.
static void add_expanded(struct matcher *matcher, luaL_Buffer *result)
{
    size_t size;
    const char *at = lua_tolstring(matcher->lua, 3, &size), *end = at + size;
    while (at < end) {
        const char *escape = memchr(at, '%', (size_t)(end - at));
        add_text(matcher, result, at, escape == NULL ? end : escape);
        if (escape == NULL)
            return;
        count_steps(matcher, 1);
        if (escape[1] == '0') {
            add_text(matcher, result, matcher->from, matcher->to);
        } else if (escape[1] >= '1' && escape[1] <= '9') {
            push_capture(matcher, escape[1] - '1');
            luaL_addvalue(result);
        } else {
            luaL_addlstring(result, escape + 1, 1);
        }
        at = escape + 1 == end ? end : escape + 2;
    }
}

// The replacement is a function or a table. Its result false or nil keeps the match.
static void add_computed(struct matcher *matcher, luaL_Buffer *result)
{
    lua_State *lua = matcher->lua;
    if (lua_istable(lua, 3)) {
        push_capture(matcher, 0);
        lua_gettable(lua, 3);
    } else {
        lua_pushvalue(lua, 3);
        lua_call(lua, push_captures(matcher, 1), 1);
    }
    if (lua_isstring(lua, -1)) {
        luaL_addvalue(result);
    } else if (lua_toboolean(lua, -1)) {
        luaL_error(lua, "invalid replacement value (a %s)", luaL_typename(lua, -1));
    } else {
        lua_pop(lua, 1);
        add_text(matcher, result, matcher->from, matcher->to);
    }
}

static int string_gsub(lua_State *lua)
{
    struct matcher matcher;
    matcher_init(&matcher, lua, true);
    int count = 0, count_max = luaL_optint(lua, 4, INT32_MAX);
    bool is_text = lua_isstring(lua, 3);
    luaL_argcheck(lua, is_text || lua_istable(lua, 3) || lua_isfunction(lua, 3), 3,
        "string/function/table expected");
    if (matcher.anchored)
        count_max = GR_MIN(count_max, 1);
    luaL_Buffer result;
    luaL_buffinit(lua, &result);
    const char *copied = matcher.begin;
    for (size_t offset = 0; count < count_max && search(&matcher, offset); count++) {
        count_steps(&matcher, 1);
        add_text(&matcher, &result, copied, matcher.from);
        (is_text ? add_expanded : add_computed)(&matcher, &result);
        copied = matcher.to;
        offset = next_offset(&matcher);
    }
    add_text(&matcher, &result, copied, matcher.end);
    luaL_pushresult(&result);
    lua_pushinteger(lua, count);
    return 2;
}

void gr_box_patterns(lua_State *lua)
{
    static const luaL_Reg functions[] = {{"find", string_find}, {"match", string_match},
        {"gmatch", string_gmatch}, {"gsub", string_gsub}, {NULL, NULL}};
    luaL_register(lua, NULL, functions);
}
