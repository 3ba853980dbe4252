// Memory with one end; see arena.h.
#include "base/arena.h"

#include <string.h>

enum {
    // With its head 1 KiB: what the C library gives and takes back quickest.
    BLOCK_BYTES_MIN = 1024 - sizeof(struct gr_arena_block),
    BLOCK_BYTES_MAX = 65536,
};

static void free_from(struct gr_arena_block *block)
{
    while (block != NULL) {
        struct gr_arena_block *older = block->older;
        gr_hook_memory(block, 0);
        block = older;
    }
}

void gr_arena_deinit(struct gr_arena *arena)
{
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
    free_from(arena->block->older);
    arena->block->older = NULL;
    arena->used = 0;
    arena->bytes = arena->block->capacity;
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
    if (arena->block == NULL)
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
