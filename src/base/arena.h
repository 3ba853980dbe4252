// Memory with one end: many small takings, freed all at once.
//
// A record, a request or a step takes what it needs from an arena and never frees a piece. Blocks
// start at 1 KiB and double up to 64 KiB; a larger taking gets a block of its own.
#ifndef GR_BASE_ARENA_H
#define GR_BASE_ARENA_H

#include <string.h>

#include "base/base.h"

enum { GR_ARENA_ALIGN = 16 };
struct gr_arena_block {
    struct gr_arena_block *older;
    size_t capacity;
    alignas(GR_ARENA_ALIGN) uint8_t data[];
};

struct gr_arena {
    struct gr_arena_block *block; // the newest; older ones hang behind it
    size_t used, capacity;        // of the newest block
    size_t bytes;                 // of all blocks: what this arena takes from the node's budget
};

// An arena that other arenas keep alive. It is freed with its last reference.
struct gr_shared {
    struct gr_arena arena;
    uint32_t references;
    bool is_counted; // the first arena that referred to it has its bytes
};

// Takes over the memory of `from`, which is left empty. The caller has the first reference.
struct gr_shared *gr_shared_new(struct gr_arena *from);
void gr_shared_release(struct gr_shared *shared);
// The arena has a reference until it is cleared.
void gr_arena_refer(struct gr_arena *arena, struct gr_shared *shared);

// A zeroed struct gr_arena is an empty arena.
void gr_arena_deinit(struct gr_arena *arena);
// Forgets everything taken; keeps one block for the next use when it is at most 64 KiB.
void gr_arena_clear(struct gr_arena *arena);
// Makes sure that an empty arena's first `bytes` bytes come from one block of about that size.
void gr_arena_reserve(struct gr_arena *arena, size_t bytes);
void *gr_arena_take_more(struct gr_arena *arena, size_t size); // from a new block
// `bytes` bytes, not cleared, aligned to 16. Never NULL.
static inline void *gr_arena_take(struct gr_arena *arena, size_t bytes)
{
    size_t size = (bytes + GR_ARENA_ALIGN - 1) & ~(size_t)(GR_ARENA_ALIGN - 1);
    gr_assert(size >= bytes);
    if (arena->block == NULL || size > arena->capacity - arena->used)
        return gr_arena_take_more(arena, size);
    void *taken = arena->block->data + arena->used;
    arena->used += size;
    return taken;
}
// The same, cleared.
void *gr_arena_take_zero(struct gr_arena *arena, size_t bytes);
static inline struct gr_bytes gr_arena_copy(struct gr_arena *arena, struct gr_bytes bytes)
{
    uint8_t *to = gr_arena_take(arena, bytes.size);
    if (bytes.size > 0)
        memcpy(to, bytes.data, bytes.size);
    return gr_bytes(to, bytes.size);
}

#define gr_arena_array(arena, type, count)                                                         \
    ((type *)gr_arena_take((arena), GR_MAX((size_t)(count), 1) * sizeof(type)))
#define gr_arena_new(arena, type) ((type *)gr_arena_take_zero((arena), sizeof(type)))

#endif
