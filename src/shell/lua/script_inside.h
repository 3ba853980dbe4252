// Private declarations shared by the modules that run a script.
#ifndef GR_SHELL_SCRIPT_INSIDE_H
#define GR_SHELL_SCRIPT_INSIDE_H

#include <lauxlib.h>
#include <ucontext.h>

#include "shell/lua/script.h"

enum {
    GR_SCRIPT_BYTES_MAX = 32 << 20
}; // of its memory; and again of a command, a reply, its result

struct gr_script {
    struct gr_scripts *scripts;
    char name[GR_SCRIPT_NAME_BYTES + 1];
    lua_State *lua;
    size_t bytes;
    bool starved; // it has asked for more than it may have
    bool resp3;
    void *stack;
    ucontext_t own, loop;
    const void *loop_stack; // for the address sanitizer
    size_t loop_stack_bytes;
    uint64_t steps, logs;
    uint64_t begun_ns, resumed_ns;
    int64_t worked_ns; // by the thread, when it was resumed
    int64_t credit_ns; // that it may work from `resumed_ns` on, before it rests
    int line;          // where it has failed
    struct gr_script_news news;
    struct gr_bytes reply; // to its call
    struct gr_arena arena; // of that call
    struct gr_writer result;
};

// ---- script.c --------------------------------------------------------------------------------

struct gr_script *gr_script_of(lua_State *lua);
// So many steps were done. It may rest here; over a bound it never returns.
void gr_script_work(lua_State *lua, uint64_t steps);
// Returns with the reply, which is good until it works on.
struct gr_bytes gr_script_call(lua_State *lua, const struct gr_bytes *word, uint32_t count);
// GR_SCRIPT_NAME_BYTES and a zero.
void gr_script_sha1(struct gr_bytes bytes, char *ret);

// ---- script_box.c ----------------------------------------------------------------------------

// The libraries. From then on no global comes to be, or is read that is not there.
void gr_box_open(lua_State *lua);

// ---- script_redis.c --------------------------------------------------------------------------

// The library `redis`; takes the script, which is on the stack.
void gr_box_redis(lua_State *lua);
// Runs it, and sets script->news.
void gr_box_run(struct gr_script *script);

#endif
