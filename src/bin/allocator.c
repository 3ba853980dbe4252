// Configures jemalloc, the allocator of the `gramme` program (docs/decisions/0010-jemalloc.md).
//
// Sanitizer builds do not have this file, and use the sanitizer's allocator.
#include <jemalloc/jemalloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/types.h>

#include "shell/os/machine.h"

// jemalloc reads this before the first allocation. The environment variable MALLOC_CONF overrides it.
//   thp      cache entries and requests are spread over the heap, so huge pages save TLB misses
//   narenas  each arena takes at least one huge page, and few threads allocate much
__attribute__((visibility("default"))) const char *malloc_conf = "thp:always,narenas:2";

// jemalloc has a separate arena for blocks of LARGE_BYTES or more.
enum { LARGE_BYTES = 8 << 20, LARGE_DECAY_MS = 300000 };
static unsigned large_arena;

static void set_arena(unsigned arena, const char *option, void *value, size_t size)
{
    char name[64];
    (void)snprintf(name, sizeof name, "arena.%u.%s", arena, option);
    (void)mallctl(name, NULL, NULL, value, size);
}

// By default that arena returns freed pages at once. A write of the largest value copies it several times, and
// the page faults would then block the event loop ten times as long as the copies.
static void keep_large_blocks(void)
{
    const char *own = getenv("MALLOC_CONF");
    if (own != NULL && (strstr(own, "decay") != NULL || strstr(own, "oversize") != NULL))
        return;
    void *block = mallocx(LARGE_BYTES, 0);
    size_t size = sizeof large_arena, never = SIZE_MAX;
    ssize_t decay_ms = LARGE_DECAY_MS;
    if (block == NULL)
        return;
    (void)mallctl("arenas.lookup", &large_arena, &size, &block, sizeof block);
    dallocx(block, 0);
    set_arena(large_arena, "dirty_decay_ms", &decay_ms, sizeof decay_ms);
    set_arena(large_arena, "oversize_threshold", &never, sizeof never);
}

// Freed pages that jemalloc keeps, and the unused parts of huge pages, count toward a cgroup's limit.
// Under load they can take more than 100 MiB. Returning them at once doubles the CPU time of large values.
__attribute__((constructor)) static void fit_limit(void)
{
    uint64_t limit = gr_machine_memory("");
    ssize_t decay_ms = limit < (uint64_t)512 << 20 ? 0 : 1000;
    if (limit >= (uint64_t)1 << 30) {
        keep_large_blocks();
        return;
    }
    (void)prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);
    // The first arena exists already. The second call sets the default of later ones.
    set_arena(0, "dirty_decay_ms", &decay_ms, sizeof decay_ms);
    (void)mallctl("arenas.dirty_decay_ms", NULL, NULL, &decay_ms, sizeof decay_ms);
}

// An arena otherwise ages its freed pages only while it is used.
void gr_machine_return_freed(bool all)
{
    set_arena(all ? MALLCTL_ARENAS_ALL : large_arena, all ? "purge" : "decay", NULL, 0);
}
