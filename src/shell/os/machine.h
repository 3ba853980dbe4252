// The memory and cores available to this process, and the machine's monotonic clock.
#ifndef GR_SHELL_MACHINE_H
#define GR_SHELL_MACHINE_H

#include "base/base.h"

// Bytes of memory: the machine's, or less where a container or a service may have less. `root` is "",
// or what /proc and /sys stand under.
uint64_t gr_machine_memory(const char *root);
// Whole cores that the CPU affinity and the cgroup quotas allow, and at least 1.
uint32_t gr_machine_cores(const char *root);
// A default memory budget: `usual` bytes with at least 1 GiB of `memory`, and proportionally less below.
uint64_t gr_machine_budget(uint64_t usual, uint64_t memory);
// A budget that also grows: a 64th of `memory`, but at least gr_machine_budget(usual, memory).
uint64_t gr_machine_share(uint64_t usual, uint64_t memory);
// The memory of the storage engine's memtables.
uint64_t gr_machine_memtables(uint64_t memory);

// A thread that the event loop wakes.
struct gr_helper_thread {
    int score;
    bool may_switch, is_batch;
};
// Names the calling thread.
struct gr_helper_thread gr_machine_helper_thread(const char *name);
// It has done a piece of work. While more work keeps arriving meanwhile, it does not preempt the loop.
void gr_machine_helper_worked(struct gr_helper_thread *helper, bool has_backlog);

// Unlike the event loop's clock, it continues while the machine is suspended (lag-4).
struct gr_instant gr_machine_now(void);

// Of this process; 0 if the system does not say.
uint64_t gr_machine_resident_bytes(void);
// Once the resident size has reached `bytes`, the process gets no further huge pages. It keeps those that it has.
void gr_machine_limit_huge_pages(uint64_t bytes);
// Makes the allocator return freed pages to the system: all, or those that have long been unused.
// A program with jemalloc replaces it.
void gr_machine_return_freed(bool all);
// How much of a cache of `cache_bytes` is withheld next, so that the resident size approaches `limit`.
uint64_t gr_machine_withhold(
    uint64_t withheld, uint64_t cache_bytes, uint64_t resident, uint64_t limit);

// That this process has written to block devices.
uint64_t gr_machine_written_bytes(void);

#endif
