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
#include <sys/prctl.h>
#include <sys/resource.h>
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

struct limit_file {
    const char *controller; // as /proc/self/cgroup names it, between two colons
    const char *mount, *name;
    const char *period; // the file with the divisor of a quota, if that is a separate file
};

static const struct limit_file memory_files[] = {
    {"::", "/sys/fs/cgroup", "memory.max", NULL},
    {"::", "/sys/fs/cgroup", "memory.high", NULL}, // above it, the kernel throttles the process
    {":memory:", "/sys/fs/cgroup/memory", "memory.limit_in_bytes", NULL},
};

static const struct limit_file cpu_files[] = {
    {"::", "/sys/fs/cgroup", "cpu.max", NULL},
    {":cpu:", "/sys/fs/cgroup/cpu", "cpu.cfs_quota_us", "cpu.cfs_period_us"},
    {":cpu,cpuacct:", "/sys/fs/cgroup/cpu", "cpu.cfs_quota_us", "cpu.cfs_period_us"},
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

// The number in a file, divided by the second one if there are two. UINT64_MAX: there is no limit.
static uint64_t read_limit(const char *root, const char *mount, const char *group, const char *name)
{
    char path[2 * PATH_BYTES];
    uint64_t limit = UINT64_MAX, period = 1;
    snprintf(path, sizeof path, "%s%s%s/%s", root, mount, group, name);
    FILE *file = fopen(path, "r");
    if (file == NULL)
        return UINT64_MAX;
    // NOLINTNEXTLINE(cert-err34-c): the kernel writes numbers, "max" or -1
    if (fscanf(file, "%" SCNu64 " %" SCNu64, &limit, &period) < 1)
        limit = UINT64_MAX;
    fclose(file);
    return limit / GR_MAX(period, 1U);
}

static uint64_t lowest_limit(
    const char *root, const struct limit_file *files, size_t count, uint64_t lowest)
{
    for (const struct limit_file *kind = files; kind < files + count; kind++) {
        char group[PATH_BYTES];
        group_of_self(root, kind->controller, group);
        for (;;) {
            uint64_t limit = read_limit(root, kind->mount, group, kind->name);
            if (limit != UINT64_MAX && kind->period != NULL) {
                uint64_t period = read_limit(root, kind->mount, group, kind->period);
                limit /= GR_MAX(period, 1U);
            }
            lowest = GR_MIN(lowest, limit);
            char *last = strrchr(group, '/');
            if (last == NULL)
                break;
            *last = '\0';
        }
    }
    return lowest;
}

uint64_t gr_machine_memory(const char *root)
{
    uint64_t memory = uv_get_total_memory(), allowed = uv_get_constrained_memory();
    if (allowed > 0)
        memory = GR_MIN(memory, allowed);
    return lowest_limit(root, memory_files, GR_COUNT(memory_files), memory);
}

uint32_t gr_machine_cores(const char *root)
{
    cpu_set_t allowed;
    // It fails on a machine with more cores than the set can hold.
    int count =
        sched_getaffinity(0, sizeof allowed, &allowed) == 0 ? CPU_COUNT(&allowed) : CPU_SETSIZE;
    uint64_t cores = lowest_limit(root, cpu_files, GR_COUNT(cpu_files), (uint64_t)count);
    return (uint32_t)GR_MAX(cores, 1U);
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

struct gr_helper_thread gr_machine_helper_thread(const char *name)
{
    (void)pthread_setname_np(pthread_self(), name);
    return (struct gr_helper_thread){.may_switch = sched_getscheduler(0) == SCHED_OTHER};
}

// With all cores busy, a thread that preempts the loop gets its work in small batches. SCHED_BATCH prevents
// that, but also makes the thread wait for a tick beside any busy program. A failure costs only time.
void gr_machine_helper_worked(struct gr_helper_thread *helper, bool has_backlog)
{
    enum { SCORE_MAX = 32, BACKLOG_SCORE = 2 };
    helper->score = has_backlog ? GR_MIN(helper->score + BACKLOG_SCORE, SCORE_MAX)
                                : GR_MAX(helper->score - 1, 0);
    if (!helper->may_switch || helper->score != (helper->is_batch ? 0 : SCORE_MAX))
        return;
    helper->is_batch = !helper->is_batch;
    (void)sched_setscheduler(
        0, helper->is_batch ? SCHED_BATCH : SCHED_OTHER, &(struct sched_param){0});
}

struct gr_instant gr_machine_now(void)
{
    struct timespec now;
    clock_gettime(CLOCK_BOOTTIME, &now);
    return (struct gr_instant){(int64_t)now.tv_sec * 1000000000 + now.tv_nsec};
}

uint64_t gr_machine_resident_bytes(void)
{
    size_t bytes;
    return uv_resident_set_memory(&bytes) == 0 ? bytes : 0;
}

// The kernel joins small pages into huge ones, and thereby refills the gaps that the allocator has returned to it.
void gr_machine_limit_huge_pages(uint64_t bytes)
{
    if (prctl(PR_GET_THP_DISABLE, 0, 0, 0, 0) == 0 && gr_machine_resident_bytes() >= bytes)
        (void)prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);
}

uint64_t gr_machine_written_bytes(void)
{
    enum { BLOCK_BYTES = 512 };
    struct rusage usage;
    return getrusage(RUSAGE_SELF, &usage) == 0 ? (uint64_t)usage.ru_oublock * BLOCK_BYTES : 0;
}

__attribute__((weak)) void gr_machine_return_freed(bool all)
{
    (void)all;
}

// One step is small, because the eviction blocks the event loop.
uint64_t gr_machine_withhold(
    uint64_t withheld, uint64_t cache_bytes, uint64_t resident, uint64_t limit)
{
    enum { STEP_BYTES_MAX = 32 << 20, SHARE_MAX = 4, RELEASE_SHARE = 16 };
    if (resident > limit)
        return GR_MIN(withheld + GR_MIN((resident - limit) / 2, (uint64_t)STEP_BYTES_MAX),
            cache_bytes / SHARE_MAX);
    return withheld - GR_MIN(withheld, (limit - resident) / RELEASE_SHARE);
}
