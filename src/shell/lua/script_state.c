// The pool of Lua states.
//
// Opening the libraries costs more than running a small script. Each state is therefore built once,
// inside a fixed heap, and the bytes of that heap are saved as an image. Copying the image back
// resets the state. A run allocates from the rest of the heap first and then from malloc.
//
//   script_state-1  Every run starts from the image, which was taken before any script or argument
//       was loaded. Nothing that a run changes reaches another run, however it ended. This prevents
//       CVE-2025-46818, in which a script changes metatables that another user's script uses.
//   script_state-2  A state that holds memory outside its heap is closed before it is reset.
//   script_state-3  `bytes` counts what Lua holds, including the libraries. An idle state does not
//       count towards RUNNING_BYTES_MAX.
//   script_state-4  Lua 5.1 cannot collect garbage during an allocation. An allocation may therefore
//       exceed GR_SCRIPT_BYTES_MAX, and the script is interrupted to check its live data (script-4).
//
// Owns: the heap, image and fiber of each state. Limits: the constants below.
#include <string.h>

#include "shell/lua/script_inside.h"

enum {
    RUNNING_BYTES_MAX = 512 << 20, // of all running scripts
    // What a script holds, plus the buffer and the result of one concatenation.
    PEAK_BYTES_MAX = 3 * GR_SCRIPT_BYTES_MAX,
    HEAP_BYTES = 48 << 10,
    LARGE_BYTES = 64 << 10, // The time is checked after an allocation of this size.
    IDLE_MAX = 256,
    ALIGN = 8, // what Lua 5.1 requires
};

struct gr_script_state {
    struct gr_list_node link; // first; in scripts->idle
    struct gr_script script;  // the current run
    lua_State *lua;
    struct gr_fiber *fiber;
    void *image;
    size_t image_size, image_bytes; // `used` and script.bytes when the image was taken
    size_t used;                    // bytes of `heap`
    size_t outside;                 // blocks from malloc
    alignas(ALIGN) uint8_t heap[];
};

static bool is_in_heap(const struct gr_script_state *state, const void *block)
{
    return (uintptr_t)block - (uintptr_t)state->heap < HEAP_BYTES;
}

// Space in the heap is not reused within a run.
static void *reallocate(struct gr_script_state *state, void *block, size_t had, size_t bytes)
{
    if (block != NULL && !is_in_heap(state, block)) {
        state->outside -= bytes == 0;
        return gr_hook_memory(block, bytes);
    }
    if (bytes <= had)
        return bytes == 0 ? NULL : block;
    void *moved = state->heap + state->used;
    if (bytes <= HEAP_BYTES - state->used) {
        state->used += (bytes + ALIGN - 1) / ALIGN * ALIGN;
    } else {
        moved = gr_hook_memory(NULL, bytes);
        state->outside++;
    }
    return block == NULL ? moved : memcpy(moved, block, had);
}

static void *on_memory(void *arg, void *block, size_t had, size_t bytes)
{
    struct gr_script_state *state = arg;
    struct gr_script *script = &state->script;
    size_t more = bytes > had ? bytes - had : 0;
    bool refused = more > GR_SCRIPT_BYTES_MAX || more > PEAK_BYTES_MAX - script->bytes ||
                   more > RUNNING_BYTES_MAX - script->scripts->running_bytes;
    script->starved |= refused;
    bool over = more > 0 && script->bytes + more > GR_SCRIPT_BYTES_MAX; // script_state-4
    if (refused || over || more >= LARGE_BYTES)
        gr_script_interrupt(script);
    if (refused)
        return NULL;
    script->bytes += bytes - had;
    script->scripts->running_bytes += bytes - had;
    return reallocate(state, block, had, bytes);
}

struct gr_script *gr_script_of(lua_State *lua)
{
    void *state;
    lua_getallocf(lua, &state);
    return &((struct gr_script_state *)state)->script;
}

static int open_libraries(lua_State *lua)
{
    gr_box_redis(lua);
    gr_box_open(lua);
    return 0;
}

static void state_free(struct gr_script_state *state)
{
    gr_fiber_free(state->fiber);
    gr_hook_memory(state->image, 0);
    gr_hook_memory(state, 0);
}

// The caller has made sure that HEAP_BYTES are available, so Lua cannot run out of memory here.
static struct gr_script_state *state_new(struct gr_scripts *scripts)
{
    struct gr_script_state *state = gr_hook_memory(NULL, sizeof *state + HEAP_BYTES);
    *state = (struct gr_script_state){
        .script.scripts = scripts, .fiber = gr_fiber_new(gr_script_main, &state->script)};
    if (state->fiber == NULL)
        return gr_hook_memory(state, 0);
    state->lua = lua_newstate(on_memory, state);
    gr_assert(state->lua != NULL && lua_cpcall(state->lua, open_libraries, NULL) == 0);
    lua_gc(state->lua, LUA_GCCOLLECT, 0); // A small script then ends before the next collection.
    gr_assert(state->outside == 0);
    state->image = memcpy(gr_hook_memory(NULL, state->used), state->heap, state->used);
    state->image_size = state->used;
    state->image_bytes = state->script.bytes;
    scripts->running_bytes -= state->image_bytes;
    return state;
}

struct gr_script *gr_script_take(struct gr_scripts *scripts)
{
    if (RUNNING_BYTES_MAX - scripts->running_bytes < HEAP_BYTES)
        return NULL;
    struct gr_script_state *state = (struct gr_script_state *)scripts->idle.last;
    if (state != NULL)
        gr_list_remove(&scripts->idle, &state->link);
    else if ((state = state_new(scripts)) == NULL)
        return NULL;
    scripts->unused = GR_MIN(scripts->unused, scripts->idle.count);
    memcpy(state->heap, state->image, state->image_size); // script_state-1
    state->used = state->image_size;
    gr_fiber_reset(state->fiber);
    state->script = (struct gr_script){
        .scripts = scripts, .lua = state->lua, .fiber = state->fiber, .bytes = state->image_bytes};
    scripts->running_bytes += state->image_bytes;
    return &state->script;
}

void gr_script_release(struct gr_script *script)
{
    struct gr_scripts *scripts = script->scripts;
    struct gr_script_state *state = GR_CONTAINER(script, struct gr_script_state, script);
    if (state->outside > 0 || script->has_json) { // script_state-2
        lua_close(state->lua);
        gr_assert(state->outside == 0 && script->bytes == 0);
    }
    scripts->running_bytes -= script->bytes;
    if (scripts->idle.count < IDLE_MAX)
        gr_list_append(&scripts->idle, &state->link);
    else
        state_free(state);
}

void gr_scripts_trim(struct gr_scripts *scripts)
{
    for (; scripts->unused > 0; scripts->unused--)
        state_free((struct gr_script_state *)gr_list_take(&scripts->idle));
    scripts->unused = scripts->idle.count;
}
