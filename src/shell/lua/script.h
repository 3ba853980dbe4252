// A node's script cache and the Lua runtime that executes the scripts (docs/decisions/0005-lua.md).
#ifndef GR_SHELL_SCRIPT_H
#define GR_SHELL_SCRIPT_H

#include <uv.h>

#include "base/list.h"
#include "base/random.h"
#include "redis/redis.h"

// What scripts need to know about the event loop to decide when to pause.
struct gr_scripts_host {
    void *host;
    const uv_loop_t *loop;
    const uint64_t *turns, *steps; // counters of the loop's turns and of the node's events
    const uint64_t *input;         // counts the reads from client connections
    bool (*others_wait)(void *host, const struct gr_redis *session);
};

struct gr_scripts {
    const struct gr_script *hurrying; // script-6, or NULL
    struct gr_redis_scripts face;     // what sessions are given
    struct gr_scripts_host host;
    struct gr_map by_name;
    struct gr_list known[GR_SCRIPT_ORIGINS]; // script-7; the one that was used last is last
    size_t known_bytes[GR_SCRIPT_ORIGINS], running_bytes;
    struct gr_list idle; // Lua states, the most recently used one last
    uint32_t unused;     // idle states that no script has needed since the last trim
    struct gr_random random;
};

void gr_scripts_init(struct gr_scripts *scripts, const struct gr_scripts_host *host);
// Frees the Lua states that no script has needed since the previous call.
void gr_scripts_trim(struct gr_scripts *scripts);
// False: the script is not cached. The source is borrowed until the cache changes.
bool gr_scripts_source(struct gr_scripts *scripts, const char *name, struct gr_bytes *ret_source);
// Caches a script that a peer has sent. False: `name` is not its SHA-1, or it does not compile.
bool gr_scripts_accept(struct gr_scripts *scripts, const char *name, struct gr_bytes source);
// None runs.
void gr_scripts_deinit(struct gr_scripts *scripts);

#endif
