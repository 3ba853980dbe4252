// A node's script cache and the Lua runtime that executes the scripts (docs/decisions/0005-lua.md).
#ifndef GR_SHELL_SCRIPT_H
#define GR_SHELL_SCRIPT_H

#include "base/list.h"
#include "redis/redis.h"

enum { GR_SCRIPT_STACKS_KEPT = 16 };

struct gr_scripts {
    struct gr_redis_scripts face; // what sessions are given
    struct gr_map by_name;
    struct gr_list known; // the one that was used last is last
    size_t known_bytes, running_bytes;
    void *stack[GR_SCRIPT_STACKS_KEPT]; // of scripts that have ended
    uint32_t stacks;
};

void gr_scripts_init(struct gr_scripts *scripts);
// None runs.
void gr_scripts_deinit(struct gr_scripts *scripts);

#endif
