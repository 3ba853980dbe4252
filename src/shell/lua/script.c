// The script cache, and the execution of each script as a coroutine that can yield to the event
// loop at any point.
//
// Redis blocks all other clients while a script runs. Here a script waits for quorums, so it has
// its own stack (fiber.c) and its own Lua state (script_state.c). It can be suspended anywhere,
// including inside pcall or a sort.
//
//   script-1  A short script does not pause. A longer one checks after each SLICE_NS whether other
//       work is waiting, and pauses if so. After work that could not be interrupted, it pauses REST
//       times as long as the overrun, which keeps that work out of other clients' p99 latency. The
//       pause ends early when the node becomes idle. On an idle node a script pauses only after
//       HOLD_NS, so that timers fire. Waiting for a call begins a new slice, unless clients have sent
//       commands in the meantime. The script's calls compete with those commands on all nodes, so
//       it then pauses at the end of the slice.
//   script-2  A script that exceeds a limit is not resumed, so pcall cannot catch the error.
//   script-3  Only source text is accepted, because Lua does not verify bytecode.
//   script-4  Only live data counts towards the memory limit. A script that is over the limit
//       collects all its garbage, and is aborted if it is still over the limit.
//   script-5  Lua 5.1 hashes at most 32 bytes of a string, so creating many similar strings takes
//       quadratic time. The script can therefore pause at each argument and reply element.
//   script-6  After PATIENT_SECONDS a script runs for as long as it pauses. Otherwise one busy client would make a
//       script of two seconds exceed SECONDS_MAX. Only one script at a time does so, because two would fill the loop.
//   script-7  A cached script is evicted only by scripts of the same origin. Clients of SCRIPT LOAD rely on the cache,
//       whereas EVAL can bring a new script each time. A peer does not say which origin its copy has.
//
//   start -step-> running -call, pause-> waiting -step-> running ... -> done, failed
//   end: allowed in any state
//
// Owns: the cached scripts as source and bytecode. Limits: the constants below.
#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <uv.h>

#include "base/hash.h"
#include "shell/lua/script_inside.h"
#include "wire/peer/talk.h"

enum {
    SOURCE_BYTES_MAX = GR_TALK_SCRIPT_BYTES_MAX,
    KNOWN_BYTES_MAX = 32 << 20, // for each origin; the least recently used scripts are evicted
    STEPS_MAX = 20000000,
    SECONDS_MAX = 30,
    PATIENT_SECONDS = 5,
    HOOK_STEPS = 500,
    SHORT_NS = 1000000,     // the running time of a short script
    SHORT_HELD_NS = 200000, // the same once the loop has not turned for HOLD_NS
    SLICE_NS = 50000,
    HOLD_NS = 8000000,
    CALL_NS = 10000,        // that a call counts for: some are answered without the loop turning
    REMOTE_CALL_NS = 20000, // and in addition, if it has waited for other nodes
    REST = 200,
    REST_NS_MIN = 1000000,
    REST_NS_MAX = 1000000000,
    REST_PART_NS = 5000000,
    BUSY_STEPS = 5, // A node with fewer events during REST_PART_NS is idle.
};

static_assert(
    (int)GR_SCRIPT_NAME_BYTES == (int)GR_TALK_SCRIPT_NAME_BYTES, "a SHA-1 in hexadecimal");

// ---- what is known ---------------------------------------------------------------------------

struct known {
    struct gr_map_node by_name;
    struct gr_list_node link;
    char name[GR_SCRIPT_NAME_BYTES];
    enum gr_script_origin origin;
    struct gr_writer code;
    size_t source_size;
    uint8_t source[]; // for peers that ask
};

void gr_script_sha1(struct gr_bytes bytes, char *ret)
{
    uint8_t digest[SHA_DIGEST_LENGTH];
    SHA1(bytes.data, bytes.size, digest);
    for (size_t i = 0; i < GR_SCRIPT_NAME_BYTES; i++)
        ret[i] = "0123456789abcdef"[i % 2 == 0 ? digest[i / 2] >> 4 : digest[i / 2] & 15];
    ret[GR_SCRIPT_NAME_BYTES] = 0;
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

static size_t bytes_of(const struct known *known)
{
    return sizeof *known + known->source_size + known->code.capacity;
}

static void unlist(struct gr_scripts *scripts, struct known *known)
{
    gr_list_remove(&scripts->known[known->origin], &known->link);
    scripts->known_bytes[known->origin] -= bytes_of(known);
}

static void forget_down_to(struct gr_scripts *scripts, enum gr_script_origin origin, size_t bytes)
{
    while (scripts->known_bytes[origin] > bytes) {
        struct known *known = GR_CONTAINER(scripts->known[origin].first, struct known, link);
        unlist(scripts, known);
        gr_map_remove(&scripts->by_name, &known->by_name);
        gr_writer_deinit(&known->code);
        gr_hook_memory(known, 0);
    }
}

// script-7. It becomes the most recently used script of that origin.
static void enlist(struct gr_scripts *scripts, struct known *known, enum gr_script_origin origin)
{
    forget_down_to(scripts, origin, KNOWN_BYTES_MAX);
    known->origin = origin;
    gr_list_append(&scripts->known[origin], &known->link);
    scripts->known_bytes[origin] += bytes_of(known);
}

static void flush(void *host)
{
    for (enum gr_script_origin origin = 0; origin < GR_SCRIPT_ORIGINS; origin++)
        forget_down_to(host, origin, 0);
}

static int keep_code(lua_State *lua, const void *piece, size_t size, void *code)
{
    (void)lua;
    gr_write_bytes(code, gr_bytes(piece, size));
    return 0;
}

// Clients that use EVAL send the same few scripts all the time. Comparing is cheaper than SHA-1.
static void name_source(const struct gr_scripts *scripts, struct gr_bytes source, char *ret_name)
{
    enum { RECENT = 4 };
    for (enum gr_script_origin origin = 0; origin < GR_SCRIPT_ORIGINS; origin++) {
        const struct gr_list_node *link = scripts->known[origin].last;
        for (int i = 0; i < RECENT && link != NULL; i++, link = link->before) {
            const struct known *known = GR_CONTAINER(link, struct known, link);
            if (gr_bytes_equal(source, gr_bytes(known->source, known->source_size))) {
                memcpy(ret_name, known->name, sizeof known->name);
                ret_name[GR_SCRIPT_NAME_BYTES] = 0;
                return;
            }
        }
    }
    gr_script_sha1(source, ret_name);
}

static bool load(
    void *host, struct gr_bytes source, enum gr_script_origin origin, char *ret_name, char *why)
{
    struct gr_scripts *scripts = host;
    // The size limit also prevents CVE-2025-46819, an integer overflow in the lexer.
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
    name_source(scripts, source, ret_name);
    struct known *known = find(scripts, ret_name);
    if (known != NULL && origin >= known->origin && origin != GR_SCRIPT_EVALUATED) {
        unlist(scripts, known);
        enlist(scripts, known, origin);
    }
    if (known != NULL)
        return true;
    lua_State *lua = luaL_newstate();
    gr_assert(lua != NULL);
    // CVE-2025-49844: a collection during parsing can free a string that the parser still uses.
    lua_gc(lua, LUA_GCSTOP, 0);
    bool good = luaL_loadbuffer(lua, (const char *)source.data, source.size, "@user_script") == 0;
    if (good) {
        known = gr_hook_memory(NULL, sizeof *known + source.size);
        *known = (struct known){.source_size = source.size};
        if (source.size > 0)
            memcpy(known->source, source.data, source.size);
        memcpy(known->name, ret_name, sizeof known->name);
        gr_writer_init(&known->code, KNOWN_BYTES_MAX);
        lua_dump(lua, keep_code, &known->code);
        gr_assert(!known->code.bad);
        gr_map_insert(&scripts->by_name, &known->by_name, hash_of(ret_name));
        enlist(scripts, known, origin);
    } else {
        snprintf(why, GR_SCRIPT_WHY_BYTES, "ERR Error compiling script (new function): %s",
            lua_tostring(lua, -1));
    }
    lua_close(lua);
    return good;
}

bool gr_scripts_source(struct gr_scripts *scripts, const char *name, struct gr_bytes *ret_source)
{
    const struct known *known = find(scripts, name);
    if (known != NULL)
        *ret_source = gr_bytes(known->source, known->source_size);
    return known != NULL;
}

bool gr_scripts_accept(struct gr_scripts *scripts, const char *name, struct gr_bytes source)
{
    char actual[GR_SCRIPT_NAME_BYTES + 1], why[GR_SCRIPT_WHY_BYTES];
    gr_script_sha1(source, actual);
    return memcmp(actual, name, GR_SCRIPT_NAME_BYTES) == 0 &&
           load(scripts, source, GR_SCRIPT_FETCHED, actual, why);
}

// ---- on the script's stack -------------------------------------------------------------------

// Hands script->news to the session. Returns in the next step.
static void leave(struct gr_script *script)
{
    gr_fiber_yield(script->fiber);
}

// script-2.
static void check_bounds(struct gr_script *script, uint64_t now)
{
    char text[192];
    bool late = now - script->begun_ns > SECONDS_MAX * (uint64_t)1000000000;
    if (!script->starved && !late && script->steps <= STEPS_MAX)
        return;
    script->exceeded = "ERR script aborted";
    snprintf(text, sizeof text,
        "ERR script aborted: it exceeded the limit of %d %s; its uncommitted writes are rolled back",
        script->starved ? GR_SCRIPT_BYTES_MAX >> 20
        : late          ? SECONDS_MAX
                        : STEPS_MAX,
        script->starved ? "MiB of memory (less when many scripts run at once)"
        : late          ? "seconds"
                        : "steps");
    script->news = (struct gr_script_news){.what = GR_SCRIPT_FAILED, .text = gr_bytes_text(text)};
    if (script->starved && script->word != NULL)
        script->news.text = gr_bytes_text(
            "BUSY not enough script memory for this script and its arguments; nothing was done");
    leave(script);
    gr_unreachable("a script that has failed is ended");
}

// A script does not pay for the time in which the machine runs other processes.
static int64_t thread_cpu_ns(void)
{
    struct timespec used;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
    return used.tv_sec * 1000000000 + used.tv_nsec;
}

// script-1.
static void pause_for(struct gr_script *script, int64_t ns)
{
    const uint64_t *steps = script->scripts->host.steps;
    for (bool busy = true; busy && ns > 0; ns -= REST_PART_NS) {
        uint64_t before = *steps;
        script->news =
            (struct gr_script_news){.what = GR_SCRIPT_RESTS, .rest.ns = GR_MIN(ns, REST_PART_NS)};
        leave(script);
        busy = *steps - before >= BUSY_STEPS;
    }
}

// script-6.
static bool hurries(const struct gr_script *script, uint64_t now)
{
    struct gr_scripts *scripts = script->scripts;
    if (scripts->hurrying == NULL &&
        now - script->begun_ns >= PATIENT_SECONDS * (uint64_t)1000000000)
        scripts->hurrying = script;
    return scripts->hurrying == script;
}

// script-1.
static void end_slice(struct gr_script *script, uint64_t now)
{
    const struct gr_scripts_host *host = &script->scripts->host;
    bool held = now > uv_now(host->loop) * 1000000 + HOLD_NS;
    if (script->total_ns < (held ? SHORT_HELD_NS : SHORT_NS))
        return;
    int64_t began = script->cpu_ns;
    script->cpu_ns = thread_cpu_ns();
    int64_t overrun = began == 0 ? 0 : script->cpu_ns - began - 2 * (int64_t)SLICE_NS;
    int64_t rest = hurries(script, now) ? 1 : REST;
    script->slice_ns = 0;
    bool competes = *host->input != script->input;
    script->input = *host->input;
    if (competes || host->others_wait(host->host, script->session))
        pause_for(script, GR_MIN(GR_MAX(rest * overrun, REST_NS_MIN), REST_NS_MAX));
    else if (held)
        pause_for(script, REST_NS_MIN);
}

static void count_time(struct gr_script *script)
{
    uint64_t now = uv_hrtime();
    script->total_ns += now - script->counted_ns;
    script->slice_ns += now - script->counted_ns;
    script->counted_ns = now;
    if (script->slice_ns >= (hurries(script, now) ? REST_NS_MIN : SLICE_NS))
        end_slice(script, now);
    check_bounds(script, now);
}

// script-4. The cycle that is in progress keeps objects that it has already marked, so a second one
// follows. The steps are small, so that the script can pause.
static void collect_garbage(struct gr_script *script)
{
    for (int cycles = 0; cycles < 2; count_time(script))
        cycles += lua_gc(script->lua, LUA_GCSTEP, 0);
    script->starved |= script->bytes > GR_SCRIPT_BYTES_MAX;
}

void gr_script_work(lua_State *lua, uint64_t steps)
{
    struct gr_script *script = gr_script_of(lua);
    script->steps += steps;
    if (script->bytes > GR_SCRIPT_BYTES_MAX)
        collect_garbage(script);
    count_time(script);
}

struct gr_bytes gr_script_call(lua_State *lua, const struct gr_bytes *word, uint32_t count)
{
    struct gr_script *script = gr_script_of(lua);
    gr_script_work(lua, count);
    script->total_ns += CALL_NS;
    script->slice_ns += CALL_NS;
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

void gr_script_interrupt(struct gr_script *script)
{
    if (script->counted_ns != 0)
        lua_sethook(script->lua, on_steps, LUA_MASKCOUNT, 1);
}

void gr_script_main(void *arg)
{
    struct gr_script *script = arg;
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
    uint64_t turn = *script->scripts->host.turns;
    if (turn != script->turn && *script->scripts->host.input == script->input) // script-1
        script->slice_ns = 0;
    else if (turn != script->turn && script->news.what == GR_SCRIPT_CALLS)
        script->slice_ns += REMOTE_CALL_NS;
    script->turn = turn;
    script->reply = reply;
    script->counted_ns = uv_hrtime();
    if (script->cpu_ns != 0) // A short script is spared the system call.
        script->cpu_ns = thread_cpu_ns();
    gr_fiber_resume(script->fiber);
    script->counted_ns = 0;
    script->news.exceeded = script->exceeded;
    return script->news;
}

static void end(struct gr_script *script)
{
    if (script->scripts->hurrying == script)
        script->scripts->hurrying = NULL;
    gr_reply_parser_deinit(&script->parser);
    gr_arena_deinit(&script->arena);
    gr_writer_deinit(&script->result);
    gr_script_release(script);
}

static int push_code(lua_State *lua)
{
    const struct gr_writer *code = lua_touserdata(lua, 1);
    if (luaL_loadbuffer(lua, (const char *)code->data, code->size, "") != 0)
        lua_error(lua);
    lua_setfield(lua, LUA_REGISTRYINDEX, "script");
    return 0;
}

// The caller's words do not outlive a pause (script-5).
static void copy_words(struct gr_script *script, const struct gr_bytes *word, uint32_t count)
{
    struct gr_bytes *copy = gr_arena_array(&script->arena, struct gr_bytes, count);
    for (uint32_t i = 0; i < count; i++)
        copy[i] = gr_arena_copy(&script->arena, word[i]);
    script->word = copy;
    script->word_count = count;
}

static struct gr_script *start(void *host, const char *name, const struct gr_bytes *word,
    uint32_t keys, uint32_t count, bool resp3, const struct gr_redis *session)
{
    struct gr_scripts *scripts = host;
    struct known *known = find(scripts, name);
    gr_assert(known != NULL && keys <= count);
    gr_list_remove(&scripts->known[known->origin], &known->link);
    gr_list_append(&scripts->known[known->origin], &known->link);
    struct gr_script *script = gr_script_take(scripts);
    if (script == NULL)
        return NULL;
    uint64_t seed = gr_random_next(&scripts->random);
    memcpy(script->random, &seed, sizeof script->random);
    memcpy(script->name, name, GR_SCRIPT_NAME_BYTES);
    script->resp3 = resp3;
    script->session = session;
    script->input = *scripts->host.input;
    script->begun_ns = uv_hrtime();
    gr_writer_init(&script->result, GR_SCRIPT_BYTES_MAX);
    script->key_count = keys;
    copy_words(script, word, count);
    if (lua_cpcall(script->lua, push_code, &known->code) == 0)
        return script;
    end(script);
    return NULL;
}

void gr_scripts_init(struct gr_scripts *scripts, const struct gr_scripts_host *host)
{
    uint64_t seed;
    gr_assert(getrandom(&seed, sizeof seed, 0) == (ssize_t)sizeof seed);
    *scripts = (struct gr_scripts){.face = {.host = scripts,
                                       .load = load,
                                       .has = has,
                                       .flush = flush,
                                       .start = start,
                                       .step = step,
                                       .end = end},
        .host = *host};
    gr_random_init(&scripts->random, seed);
}

void gr_scripts_deinit(struct gr_scripts *scripts)
{
    gr_assert(scripts->running_bytes == 0);
    flush(scripts);
    gr_map_deinit(&scripts->by_name);
    scripts->unused = scripts->idle.count;
    gr_scripts_trim(scripts);
}
