// The script cache, and the execution of each script as a coroutine that can yield to the event
// loop at any point.
//
// Redis blocks all other clients while a script runs. Here a script waits for quorums, so it has
// its own stack and its own Lua state. It can be suspended anywhere, including inside pcall or a
// sort, and it leaves no state behind for the next script.
//
//   script-1  A script runs for SLICE_NS and then pauses. Its first slice is longer, so a short
//       script never pauses. After work that could not be interrupted, it pauses REST times as long
//       as the overrun, which keeps that work out of other clients' p99 latency.
//   script-2  A script that exceeds a limit is not resumed, so pcall cannot catch the error.
//   script-3  Only source text is accepted, because Lua does not verify bytecode.
//
//   start -step-> running -call, pause-> waiting -step-> running ... -> done, failed
//   end: allowed in any state
//
// Owns: the cached scripts as bytecode; the stack and Lua state of each running script. Limits: the
// constants below.
#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <uv.h>

#include "base/hash.h"
#include "shell/lua/script_inside.h"

enum {
    SOURCE_BYTES_MAX = 256 << 10,
    KNOWN_BYTES_MAX = 32 << 20,    // over it those go that were not used for longest
    RUNNING_BYTES_MAX = 512 << 20, // of all that run
    STEPS_MAX = 20000000,
    SECONDS_MAX = 30,
    STACK_BYTES = 8 << 20, // of addresses, for Lua's deepest calls; a script touches a few pages
    GUARD_BYTES = 64 << 10,
    HOOK_STEPS = 500,
    LARGE_BYTES = 64 << 10, // after so much memory at once the time is looked at
    FIRST_SLICE_NS = 1000000,
    SLICE_NS = 50000,
    CALL_NS = 10000, // that a call counts for: some are answered without the loop turning
    REST = 200,
    REST_NS_MIN = 1000000,
    REST_NS_MAX = 1000000000,
};

// The address sanitizer's, where it is linked: it must know which stack is in use.
// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
__attribute__((weak, visibility("default"))) void __sanitizer_start_switch_fiber(
    void **fake, const void *bottom, size_t size);
__attribute__((weak, visibility("default"))) void __sanitizer_finish_switch_fiber(
    void *fake, const void **bottom, size_t *size);
__attribute__((weak, visibility("default"))) void __asan_unpoison_memory_region(
    const volatile void *from, size_t size);
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

// ---- what is known ---------------------------------------------------------------------------

struct known {
    struct gr_map_node by_name;
    struct gr_list_node link;
    char name[GR_SCRIPT_NAME_BYTES];
    struct gr_writer code;
};

void gr_script_sha1(struct gr_bytes bytes, char *ret)
{
    uint8_t digest[SHA_DIGEST_LENGTH];
    SHA1(bytes.data, bytes.size, digest);
    for (size_t i = 0; i < sizeof digest; i++)
        snprintf(ret + 2 * i, 3, "%02x", digest[i]);
}

static uint64_t hash_of(const char *name)
{
    return gr_hash64(gr_bytes(name, GR_SCRIPT_NAME_BYTES), 0);
}

static struct known *find(struct gr_scripts *scripts, const char *name)
{
    struct gr_map_node *link = gr_map_first(&scripts->by_name, hash_of(name));
    while (link != NULL && memcmp(((struct known *)link)->name, name, GR_SCRIPT_NAME_BYTES) != 0)
        link = gr_map_again(link);
    return (struct known *)link;
}

static bool has(void *host, const char *name)
{
    return find(host, name) != NULL;
}

static void forget_down_to(struct gr_scripts *scripts, size_t bytes)
{
    while (scripts->known_bytes > bytes) {
        struct known *known = GR_CONTAINER(gr_list_take(&scripts->known), struct known, link);
        scripts->known_bytes -= sizeof *known + known->code.capacity;
        gr_map_remove(&scripts->by_name, &known->by_name);
        gr_writer_deinit(&known->code);
        gr_hook_memory(known, 0);
    }
}

static void flush(void *host)
{
    forget_down_to(host, 0);
}

static int keep_code(lua_State *lua, const void *piece, size_t size, void *code)
{
    (void)lua;
    gr_write_bytes(code, gr_bytes(piece, size));
    return 0;
}

static bool load(void *host, struct gr_bytes source, char *ret_name, char *why)
{
    struct gr_scripts *scripts = host;
    if (source.size > SOURCE_BYTES_MAX ||
        (source.size > 0 && source.data[0] == LUA_SIGNATURE[0])) { // script-3
        snprintf(why, GR_SCRIPT_WHY_BYTES,
            "ERR a script must be Lua source code (not bytecode) of at most %d KiB",
            SOURCE_BYTES_MAX >> 10);
        return false;
    }
    if (source.size > 1 && memcmp(source.data, "#!", 2) == 0) {
        snprintf(why, GR_SCRIPT_WHY_BYTES,
            "ERR a shebang line (#!) is not supported; use EVAL_RO to run a read-only script");
        return false;
    }
    gr_script_sha1(source, ret_name);
    if (has(scripts, ret_name))
        return true;
    lua_State *lua = luaL_newstate();
    gr_assert(lua != NULL);
    lua_gc(lua, LUA_GCSTOP, 0);
    bool good = luaL_loadbuffer(lua, (const char *)source.data, source.size, "@user_script") == 0;
    if (good) {
        forget_down_to(scripts, KNOWN_BYTES_MAX);
        struct known *known = memset(gr_hook_memory(NULL, sizeof *known), 0, sizeof *known);
        memcpy(known->name, ret_name, sizeof known->name);
        gr_writer_init(&known->code, KNOWN_BYTES_MAX);
        lua_dump(lua, keep_code, &known->code);
        gr_assert(!known->code.bad);
        gr_map_insert(&scripts->by_name, &known->by_name, hash_of(ret_name));
        gr_list_append(&scripts->known, &known->link);
        scripts->known_bytes += sizeof *known + known->code.capacity;
    } else {
        snprintf(why, GR_SCRIPT_WHY_BYTES, "ERR Error compiling script (new function): %s",
            lua_tostring(lua, -1));
    }
    lua_close(lua);
    return good;
}

// ---- on the script's stack -------------------------------------------------------------------

struct gr_script *gr_script_of(lua_State *lua)
{
    void *script;
    lua_getallocf(lua, &script);
    return script;
}

static void arrived(struct gr_script *script)
{
    if (__sanitizer_finish_switch_fiber != NULL)
        __sanitizer_finish_switch_fiber(NULL, &script->loop_stack, &script->loop_stack_bytes);
}

// With script->news; returns in the next step.
static void leave(struct gr_script *script)
{
    void *fake;
    if (__sanitizer_start_switch_fiber != NULL)
        __sanitizer_start_switch_fiber(&fake, script->loop_stack, script->loop_stack_bytes);
    swapcontext(&script->own, &script->loop);
    arrived(script);
}

// script-2.
static void check_bounds(struct gr_script *script, uint64_t now)
{
    char text[160];
    bool late = now - script->begun_ns > SECONDS_MAX * (uint64_t)1000000000;
    if (!script->starved && !late && script->steps <= STEPS_MAX)
        return;
    snprintf(text, sizeof text,
        "ERR script aborted: it exceeded the limit of %d %s; its writes are not rolled back",
        script->starved ? GR_SCRIPT_BYTES_MAX >> 20
        : late          ? SECONDS_MAX
                        : STEPS_MAX,
        script->starved ? "MiB of memory (less when many scripts run at once)"
        : late          ? "seconds"
                        : "steps");
    script->news = (struct gr_script_news){.what = GR_SCRIPT_FAILED, .text = gr_bytes_text(text)};
    leave(script);
    gr_unreachable("a script that has failed is ended");
}

// Of this thread: a script does not pay for a machine that is busy with other things.
static int64_t worked_ns(void)
{
    struct timespec used;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
    return used.tv_sec * 1000000000 + used.tv_nsec;
}

void gr_script_work(lua_State *lua, uint64_t steps)
{
    struct gr_script *script = gr_script_of(lua);
    uint64_t now = uv_hrtime();
    script->steps += steps;
    int64_t over = (int64_t)(now - script->resumed_ns) - script->credit_ns;
    if (over >= 0)
        over = worked_ns() - script->worked_ns - script->credit_ns; // which costs more to ask
    if (over >= 0) {
        int64_t rest =
            GR_MIN(GR_MAX(REST * (over - SLICE_NS), REST_NS_MIN), REST_NS_MAX); // script-1
        script->news = (struct gr_script_news){.what = GR_SCRIPT_RESTS, .rest.ns = rest};
        leave(script);
        script->credit_ns = SLICE_NS;
    }
    check_bounds(script, now);
}

struct gr_bytes gr_script_call(lua_State *lua, const struct gr_bytes *word, uint32_t count)
{
    struct gr_script *script = gr_script_of(lua);
    gr_script_work(lua, count);
    script->credit_ns -= worked_ns() - script->worked_ns + CALL_NS;
    script->news = (struct gr_script_news){.what = GR_SCRIPT_CALLS, .word = word, .count = count};
    leave(script);
    return script->reply;
}

static void on_steps(lua_State *lua, lua_Debug *where)
{
    (void)where;
    int steps = lua_gethookcount(lua);
    lua_sethook(lua, on_steps, LUA_MASKCOUNT, HOOK_STEPS);
    gr_script_work(lua, (uint64_t)steps);
}

static void *on_memory(void *arg, void *block, size_t had, size_t bytes)
{
    struct gr_script *script = arg;
    size_t more = bytes > had ? bytes - had : 0;
    bool refused = more > GR_SCRIPT_BYTES_MAX - script->bytes ||
                   more > RUNNING_BYTES_MAX - script->scripts->running_bytes;
    script->starved |= refused;
    if ((refused || more >= LARGE_BYTES) && script->resumed_ns != 0)
        lua_sethook(script->lua, on_steps, LUA_MASKCOUNT, 1);
    if (refused)
        return NULL;
    script->bytes += bytes - had;
    script->scripts->running_bytes += bytes - had;
    return gr_hook_memory(block, bytes);
}

static struct gr_script *entering; // makecontext passes no pointer

static void enter(void)
{
    struct gr_script *script = entering;
    arrived(script);
    lua_sethook(script->lua, on_steps, LUA_MASKCOUNT, HOOK_STEPS);
    gr_box_run(script);
    if (script->starved)
        check_bounds(script, uv_hrtime());
    leave(script);
}

// ---- on the loop's ---------------------------------------------------------------------------

static struct gr_script_news step(struct gr_script *script, struct gr_bytes reply)
{
    gr_assert(script->news.what != GR_SCRIPT_DONE && script->news.what != GR_SCRIPT_FAILED);
    void *fake = NULL;
    script->reply = reply;
    script->resumed_ns = uv_hrtime();
    script->worked_ns = worked_ns();
    entering = script;
    if (__sanitizer_start_switch_fiber != NULL)
        __sanitizer_start_switch_fiber(&fake, script->stack, STACK_BYTES);
    swapcontext(&script->loop, &script->own);
    if (__sanitizer_finish_switch_fiber != NULL)
        __sanitizer_finish_switch_fiber(fake, NULL, NULL);
    script->resumed_ns = 0;
    return script->news;
}

static void end(struct gr_script *script)
{
    struct gr_scripts *scripts = script->scripts;
    if (script->lua != NULL)
        lua_close(script->lua);
    gr_assert(script->bytes == 0);
    if (script->stack != NULL && __asan_unpoison_memory_region != NULL)
        __asan_unpoison_memory_region(script->stack, STACK_BYTES); // calls that never returned
    if (script->stack != NULL && scripts->stacks < GR_SCRIPT_STACKS_KEPT)
        scripts->stack[scripts->stacks++] = script->stack;
    else if (script->stack != NULL)
        munmap(script->stack, STACK_BYTES);
    gr_arena_deinit(&script->arena);
    gr_writer_deinit(&script->result);
    gr_hook_memory(script, 0);
}

// NULL: there is none to be had.
static void *take_stack(struct gr_scripts *scripts)
{
    if (scripts->stacks > 0)
        return scripts->stack[--scripts->stacks];
    void *stack = mmap(NULL, STACK_BYTES, PROT_READ | PROT_WRITE,
        MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK | MAP_NORESERVE, -1, 0);
    if (stack == MAP_FAILED)
        return NULL;
    (void)madvise(stack, STACK_BYTES, MADV_NOHUGEPAGE);
    if (mprotect(stack, GUARD_BYTES, PROT_NONE) == 0)
        return stack;
    munmap(stack, STACK_BYTES);
    return NULL;
}

struct given {
    const struct known *known;
    const struct gr_bytes *word;
    uint32_t keys, count;
};

static void set_words(lua_State *lua, const char *name, const struct gr_bytes *word, uint32_t count)
{
    lua_createtable(lua, (int)count, 0);
    for (uint32_t i = 0; i < count; i++) {
        lua_pushlstring(lua, (const char *)word[i].data, word[i].size);
        lua_rawseti(lua, -2, (int)i + 1);
    }
    lua_setglobal(lua, name);
}

static int furnish(lua_State *lua)
{
    const struct given *given = lua_touserdata(lua, 1);
    const struct gr_writer *code = &given->known->code;
    lua_gc(lua, LUA_GCSTOP, 0); // nothing is garbage yet
    set_words(lua, "KEYS", given->word, given->keys);
    set_words(lua, "ARGV", given->word + given->keys, given->count - given->keys);
    if (luaL_loadbuffer(lua, (const char *)code->data, code->size, "") != 0)
        lua_error(lua);
    gr_box_redis(lua);
    gr_box_open(lua);
    lua_gc(lua, LUA_GCRESTART, 0);
    return 0;
}

static struct gr_script *start(void *host, const char *name, const struct gr_bytes *word,
    uint32_t keys, uint32_t count, bool resp3)
{
    struct gr_scripts *scripts = host;
    struct known *known = find(scripts, name);
    gr_assert(known != NULL && keys <= count);
    gr_list_remove(&scripts->known, &known->link);
    gr_list_append(&scripts->known, &known->link);
    struct gr_script *script = gr_hook_memory(NULL, sizeof *script);
    *script = (struct gr_script){.scripts = scripts,
        .resp3 = resp3,
        .stack = take_stack(scripts),
        .begun_ns = uv_hrtime(),
        .credit_ns = FIRST_SLICE_NS};
    memcpy(script->name, name, GR_SCRIPT_NAME_BYTES);
    gr_writer_init(&script->result, GR_SCRIPT_BYTES_MAX);
    script->lua = lua_newstate(on_memory, script);
    if (script->stack == NULL || script->lua == NULL ||
        lua_cpcall(script->lua, furnish, &(struct given){known, word, keys, count}) != 0) {
        end(script);
        return NULL;
    }
    getcontext(&script->own);
    script->own.uc_stack = (stack_t){.ss_sp = script->stack, .ss_size = STACK_BYTES};
    makecontext(&script->own, enter, 0);
    return script;
}

void gr_scripts_init(struct gr_scripts *scripts)
{
    *scripts = (struct gr_scripts){.face = {scripts, load, has, flush, start, step, end}};
}

void gr_scripts_deinit(struct gr_scripts *scripts)
{
    gr_assert(scripts->running_bytes == 0);
    flush(scripts);
    gr_map_deinit(&scripts->by_name);
    while (scripts->stacks > 0)
        munmap(scripts->stack[--scripts->stacks], STACK_BYTES);
}
