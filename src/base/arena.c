// Memory with one end; see arena.h.
#include "base/arena.h"

#include <string.h>

enum {
    // With its head 1 KiB: what the C library gives and takes back quickest.
    BLOCK_BYTES_MIN = 1024 - sizeof(struct gr_arena_block),
    BLOCK_BYTES_MAX = 65536,
};

// A block without capacity is a reference, and has the address of a struct gr_shared.
__attribute__((noinline)) static void free_from(struct gr_arena_block *block)
{
    while (block != NULL) {
        struct gr_arena_block *older = block->older;
        if (block->capacity == 0)
            gr_shared_release(*(struct gr_shared **)block->data);
        gr_hook_memory(block, 0);
        block = older;
    }
}

void gr_arena_deinit(struct gr_arena *arena)
{
    if (arena->block != NULL)
        free_from(arena->block);
    *arena = (struct gr_arena){0};
}

void gr_arena_clear(struct gr_arena *arena)
{
    if (arena->block == NULL)
        return;
    if (arena->block->capacity > BLOCK_BYTES_MAX) {
        gr_arena_deinit(arena);
        return;
    }
    struct gr_arena_block *older = arena->block->older;
    arena->used = 0;
    arena->bytes = arena->block->capacity;
    if (older != NULL) {
        arena->block->older = NULL;
        free_from(older);
    }
}

static void add_block(struct gr_arena *arena, size_t capacity)
{
    struct gr_arena_block *block = gr_hook_memory(NULL, sizeof *block + capacity);
    block->older = arena->block;
    block->capacity = capacity;
    arena->block = block;
    arena->capacity = capacity;
    arena->used = 0;
    arena->bytes += capacity;
}

void gr_arena_reserve(struct gr_arena *arena, size_t bytes)
{
    if (arena->block == NULL && bytes > 0)
        add_block(arena, (bytes + GR_ARENA_ALIGN - 1) & ~(size_t)(GR_ARENA_ALIGN - 1));
}

void *gr_arena_take_more(struct gr_arena *arena, size_t size)
{
    size_t capacity = GR_MIN(GR_MAX(arena->capacity * 2, BLOCK_BYTES_MIN), BLOCK_BYTES_MAX);
    add_block(arena, GR_MAX(capacity, size));
    arena->used = size;
    return arena->block->data;
}

void *gr_arena_take_zero(struct gr_arena *arena, size_t bytes)
{
    return memset(gr_arena_take(arena, bytes), 0, bytes);
}

struct gr_shared *gr_shared_new(struct gr_arena *from)
{
    struct gr_shared *shared = gr_hook_memory(NULL, sizeof *shared);
    *shared = (struct gr_shared){.arena = *from, .references = 1};
    *from = (struct gr_arena){0};
    return shared;
}

void gr_shared_release(struct gr_shared *shared)
{
    gr_assert(shared->references > 0);
    if (--shared->references > 0)
        return;
    gr_arena_deinit(&shared->arena);
    gr_hook_memory(shared, 0);
}

void gr_arena_refer(struct gr_arena *arena, struct gr_shared *shared)
{
    if (arena->block == NULL) // a reference is never the newest block
        add_block(arena, BLOCK_BYTES_MIN);
    struct gr_arena_block *reference = gr_hook_memory(NULL, sizeof *reference + sizeof(void *));
    *reference = (struct gr_arena_block){.older = arena->block->older};
    *(struct gr_shared **)reference->data = shared;
    arena->block->older = reference;
    arena->bytes += shared->is_counted ? 0 : shared->arena.bytes;
    shared->is_counted = true;
    shared->references++;
}
