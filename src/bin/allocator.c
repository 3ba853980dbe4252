// Configures jemalloc, the allocator of the `gramme` program (docs/decisions/0010-jemalloc.md).
//
// Sanitizer builds do not have this file, and use the sanitizer's allocator.
#include <jemalloc/jemalloc.h>

// jemalloc reads this before the first allocation. The environment variable MALLOC_CONF overrides it.
//   thp      cache entries and requests are spread over the heap, so huge pages save TLB misses
//   narenas  each arena takes at least one huge page, and few threads allocate much
__attribute__((visibility("default"))) const char *malloc_conf = "thp:always,narenas:2";
