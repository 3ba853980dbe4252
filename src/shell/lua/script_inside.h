// Private declarations shared by the modules that run a script.
#ifndef GR_SHELL_SCRIPT_INSIDE_H
#define GR_SHELL_SCRIPT_INSIDE_H

#include <lauxlib.h>

#include "shell/lua/fiber.h"
#include "shell/lua/script.h"
#include "wire/resp_reply.h"

enum {
    GR_SCRIPT_BYTES_MAX = 32 << 20, // of its live data; and again of a command, a reply, its result
    GR_SCRIPT_JSON_DEPTH_MAX = 1000,
};

// One run of a script.
struct gr_script {
    struct gr_scripts *scripts;
    char name[GR_SCRIPT_NAME_BYTES + 1];
    const struct gr_redis *session;
    lua_State *lua;
    size_t bytes;
    const char *exceeded; // as in struct gr_script_news
    bool starved;         // it has asked for more than it may have
    bool resp3;
    bool has_json; // cjson is open, which holds memory that only lua_close frees
    struct gr_fiber *fiber;
    unsigned short random[3]; // the state of math.random
    uint64_t steps, logs;
    uint64_t begun_ns;
    uint64_t counted_ns; // The running time is counted up to here. 0: the script is suspended.
    uint64_t total_ns;   // running time
    uint64_t slice_ns;   // running time in this turn of the loop, since the last pause or check
    uint64_t turn;       // of the loop, when the script last ran
    uint64_t input;      // the host's counter at the end of the last slice
    int64_t cpu_ns;      // CPU time of the thread when the slice began; 0: not measured
    int line;            // where it has failed
    const struct gr_bytes *word; // KEYS and ARGV, in the arena; NULL once Lua has them
    uint32_t key_count, word_count;
    struct gr_script_news news;
    struct gr_reply_parser parser;
    struct gr_bytes reply; // to its call
    struct gr_arena arena; // of the arguments, that call, or cjson.decode
    struct gr_writer result;
};

// ---- script.c --------------------------------------------------------------------------------

// The function of a script's fiber.
void gr_script_main(void *arg);
// Makes a running script check its limits and its time before the next instruction.
void gr_script_interrupt(struct gr_script *script);
// Counts steps. It may pause or collect garbage. It never returns if a limit is exceeded.
void gr_script_work(lua_State *lua, uint64_t steps);
// Returns with the reply, which is good until it works on.
struct gr_bytes gr_script_call(lua_State *lua, const struct gr_bytes *word, uint32_t count);
// GR_SCRIPT_NAME_BYTES and a zero.
void gr_script_sha1(struct gr_bytes bytes, char *ret);

// ---- script_state.c --------------------------------------------------------------------------

// A new run, in a Lua state that has only the libraries. NULL: there is not enough memory.
struct gr_script *gr_script_take(struct gr_scripts *scripts);
void gr_script_release(struct gr_script *script);
struct gr_script *gr_script_of(lua_State *lua);

// ---- script_box.c ----------------------------------------------------------------------------

// The libraries. From then on no global comes to be, or is read that is not there.
void gr_box_open(lua_State *lua);

// ---- script_binary.c -------------------------------------------------------------------------

// A growing string. Its memory is a value on the Lua stack, so it counts toward the script's limit.
struct gr_box_buffer {
    lua_State *lua;
    int slot;
    uint8_t *data;
    size_t size, capacity;
};
struct gr_box_buffer gr_box_buffer_push(lua_State *lua);
void gr_box_add_bytes(struct gr_box_buffer *buffer, const void *bytes, size_t size);
// Integers of any size. Bytes above the lowest eight are written as 0, and are ignored when read.
void gr_box_add_integer(
    struct gr_box_buffer *buffer, uint64_t bits, size_t size, bool is_big_endian);
uint64_t gr_box_read_integer(const uint8_t *bytes, size_t size, bool is_big_endian);
int64_t gr_box_signed(uint64_t bits, size_t size);
// IEEE 754 numbers of 4 or 8 bytes.
uint64_t gr_box_float_bits(double number, size_t size);
double gr_box_float(uint64_t bits, size_t size);

// ---- script_msgpack.c, script_struct.c -------------------------------------------------------

// Each pushes the table of its library.
void gr_box_push_msgpack(lua_State *lua);
void gr_box_push_struct(lua_State *lua);

// ---- script_json.c ---------------------------------------------------------------------------

// The Lua function cjson.decode.
int gr_box_decode_json(lua_State *lua);

// ---- script_pattern.c ------------------------------------------------------------------------

// Sets find, match, gmatch and gsub in the table on top of the stack.
void gr_box_patterns(lua_State *lua);

// ---- script_redis.c --------------------------------------------------------------------------

// The library `redis`.
void gr_box_redis(lua_State *lua);
// Runs the function that the registry holds as "script", and sets script->news.
void gr_box_run(struct gr_script *script);

#endif
