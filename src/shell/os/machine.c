// The memory and cores available to this process; see machine.h.
//
// A cgroup limit applies to its group and all descendants, so the effective limit is the smallest
// one on the path to the root. Debian's libuv 1.44 reads only the root of cgroup v1.
#include "shell/os/machine.h"

#include <inttypes.h>
#include <pthread.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <uv.h>

#include "base/base.h"

enum {
    PATH_BYTES = 4096,
    FULL_BUDGETS_MIB = 1024,
    SHARES = 64,
    MEMTABLE_BYTES = 64 << 20,
    MEMTABLE_BYTES_MAX = 256 << 20,
};

static const struct limit_file {
    const char *controller; // as /proc/self/cgroup names it, between two colons
    const char *mount, *name;
} limit_files[] = {
    {"::", "/sys/fs/cgroup", "memory.max"},
    {"::", "/sys/fs/cgroup", "memory.high"}, // above it, the kernel throttles the process
    {":memory:", "/sys/fs/cgroup/memory", "memory.limit_in_bytes"},
};

// The group of this process; "" if it has none.
static void group_of_self(const char *root, const char *controller, char ret[PATH_BYTES])
{
    char path[PATH_BYTES], line[PATH_BYTES];
    ret[0] = '\0';
    snprintf(path, sizeof path, "%s/proc/self/cgroup", root);
    FILE *file = fopen(path, "r");
    if (file == NULL)
        return;
    while (fgets(line, sizeof line, file) != NULL) {
        const char *rest = line + strspn(line, "0123456789");
        if (strncmp(rest, controller, strlen(controller)) != 0)
            continue;
        rest += strlen(controller);
        snprintf(ret, PATH_BYTES, "%.*s", (int)strcspn(rest, "\n"), rest);
    }
    fclose(file);
}

// UINT64_MAX: the group has none.
static uint64_t limit_of(const char *root, const struct limit_file *kind, const char *group)
{
    char path[2 * PATH_BYTES];
    uint64_t limit = UINT64_MAX;
    snprintf(path, sizeof path, "%s%s%s/%s", root, kind->mount, group, kind->name);
    FILE *file = fopen(path, "r");
    if (file == NULL)
        return UINT64_MAX;
    // NOLINTNEXTLINE(cert-err34-c): the kernel writes it, or "max"
    if (fscanf(file, "%" SCNu64, &limit) != 1)
        limit = UINT64_MAX;
    fclose(file);
    return limit;
}

uint64_t gr_machine_memory(const char *root)
{
    uint64_t memory = uv_get_total_memory(), allowed = uv_get_constrained_memory();
    if (allowed > 0)
        memory = GR_MIN(memory, allowed);
    for (size_t i = 0; i < GR_COUNT(limit_files); i++) {
        char group[PATH_BYTES];
        group_of_self(root, limit_files[i].controller, group);
        for (;;) {
            uint64_t limit = limit_of(root, &limit_files[i], group);
            memory = GR_MIN(memory, limit);
            char *last = strrchr(group, '/');
            if (last == NULL)
                break;
            *last = '\0';
        }
    }
    return memory;
}

uint64_t gr_machine_budget(uint64_t usual, uint64_t memory)
{
    return usual / FULL_BUDGETS_MIB * GR_MIN(memory >> 20, (uint64_t)FULL_BUDGETS_MIB);
}

uint64_t gr_machine_share(uint64_t usual, uint64_t memory)
{
    return GR_MAX(gr_machine_budget(usual, memory), memory / SHARES);
}

// Larger memtables would lengthen recovery and need a larger disk reserve.
uint64_t gr_machine_memtables(uint64_t memory)
{
    return GR_MIN(gr_machine_share(MEMTABLE_BYTES, memory), (uint64_t)MEMTABLE_BYTES_MAX);
}

// With all cores busy, a thread that preempts the loop gets its work in small batches. A failure here
// costs only CPU time.
void gr_machine_helper_thread(const char *name)
{
    (void)pthread_setname_np(pthread_self(), name);
    if (sched_getscheduler(0) == SCHED_OTHER)
        (void)sched_setscheduler(0, SCHED_BATCH, &(struct sched_param){0});
}

struct gr_instant gr_machine_now(void)
{
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    return (struct gr_instant){(int64_t)now.tv_sec * 1000000000 + now.tv_nsec};
}
