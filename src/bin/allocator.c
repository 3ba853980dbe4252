// Configures jemalloc, the allocator of the `gramme` program (docs/decisions/0010-jemalloc.md).
//
// Sanitizer builds do not have this file, and use the sanitizer's allocator.
#include <jemalloc/jemalloc.h>
#include <sys/prctl.h>
#include <sys/types.h>

#include "shell/os/machine.h"

// jemalloc reads this before the first allocation. The environment variable MALLOC_CONF overrides it.
//   thp      cache entries and requests are spread over the heap, so huge pages save TLB misses
//   narenas  each arena takes at least one huge page, and few threads allocate much
__attribute__((visibility("default"))) const char *malloc_conf = "thp:always,narenas:2";

// Freed pages that jemalloc keeps, and the unused parts of huge pages, count toward a cgroup's limit.
// Under load they can take more than 100 MiB. Returning them at once doubles the CPU time of large values.
__attribute__((constructor)) static void fit_small_limit(void)
{
    uint64_t limit = gr_machine_memory("");
    ssize_t decay_ms = limit < (uint64_t)512 << 20 ? 0 : 1000;
    if (limit >= (uint64_t)1 << 30)
        return;
    (void)prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);
    // The first arena exists already. The second name sets the default of later ones.
    (void)mallctl("arena.0.dirty_decay_ms", NULL, NULL, &decay_ms, sizeof decay_ms);
    (void)mallctl("arenas.dirty_decay_ms", NULL, NULL, &decay_ms, sizeof decay_ms);
}

#define TEXT_OF(number) #number
#define PURGE(arena)    "arena." TEXT_OF(arena) ".purge"

void gr_machine_return_freed(void)
{
    (void)mallctl(PURGE(MALLCTL_ARENAS_ALL), NULL, NULL, NULL, 0);
}
