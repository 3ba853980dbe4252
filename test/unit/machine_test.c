// Tests the detection of the memory and CPU limits of a container or service.
#include <ftw.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

#include <cmocka.h>

#include "shell/os/machine.h"

static char root[] = "/tmp/gramme-machine-XXXXXX";

static void put(const char *path, const char *text)
{
    char at[256];
    snprintf(at, sizeof at, "%s%s", root, path);
    for (char *slash = at + sizeof root; *slash != '\0'; slash++) {
        if (*slash != '/')
            continue;
        *slash = '\0';
        (void)mkdir(at, 0700);
        *slash = '/';
    }
    FILE *file = fopen(at, "w");
    assert_non_null(file);
    fputs(text, file);
    fclose(file);
}

static void test_least_limit_counts(void **state)
{
    (void)state;
    uint64_t all = gr_machine_memory(root);
    assert_true(all > 0 && all <= uv_get_total_memory()); // there are no groups
    put("/proc/self/cgroup", "3:cpu:/other\n0::/a.slice/b.service\n");
    put("/sys/fs/cgroup/a.slice/b.service/memory.max", "max\n");
    assert_true(gr_machine_memory(root) == all);
    put("/sys/fs/cgroup/a.slice/memory.max", "67108864\n");
    assert_true(gr_machine_memory(root) == 64 << 20);
    put("/sys/fs/cgroup/a.slice/b.service/memory.max", "33554432\n");
    assert_true(gr_machine_memory(root) == 32 << 20);
    put("/proc/self/cgroup", "0::/\n"); // as a container sees itself
    assert_true(gr_machine_memory(root) == all);
    put("/sys/fs/cgroup/memory.max", "16777216\n");
    assert_true(gr_machine_memory(root) == 16 << 20);
    put("/sys/fs/cgroup/memory.high", "8388608\n");
    assert_true(gr_machine_memory(root) == 8 << 20);
    put("/proc/self/cgroup", "4:memory:/pods/one\n0::/\n"); // cgroup v1
    put("/sys/fs/cgroup/memory/pods/one/memory.limit_in_bytes", "9223372036854771712\n");
    put("/sys/fs/cgroup/memory/pods/memory.limit_in_bytes", "4194304\n");
    assert_true(gr_machine_memory(root) == 4 << 20);
}

static void test_cpu_quotas(void **state)
{
    (void)state;
    cpu_set_t allowed;
    assert_int_equal(sched_getaffinity(0, sizeof allowed, &allowed), 0);
    uint32_t all = (uint32_t)CPU_COUNT(&allowed);
    put("/proc/self/cgroup", "0::/a.slice/b.service\n");
    put("/sys/fs/cgroup/a.slice/b.service/cpu.max", "max 100000\n");
    assert_int_equal(gr_machine_cores(root), all);
    put("/sys/fs/cgroup/a.slice/cpu.max", "100000 50000\n");
    assert_int_equal(gr_machine_cores(root), GR_MIN(all, 2U));
    put("/sys/fs/cgroup/a.slice/cpu.max", "50000 100000\n");
    assert_int_equal(gr_machine_cores(root), 1);
    put("/proc/self/cgroup", "4:cpu,cpuacct:/pod\n0::/\n"); // cgroup v1
    put("/sys/fs/cgroup/cpu/pod/cpu.cfs_period_us", "100000\n");
    put("/sys/fs/cgroup/cpu/pod/cpu.cfs_quota_us", "-1\n");
    assert_int_equal(gr_machine_cores(root), all);
    put("/sys/fs/cgroup/cpu/pod/cpu.cfs_quota_us", "150000\n");
    assert_int_equal(gr_machine_cores(root), 1);
}

static void test_memtables(void **state)
{
    (void)state;
    static const uint64_t mib[][2] = {{256, 16}, {1024, 64}, {4096, 64}, {8192, 128}, {65536, 256}};
    for (size_t i = 0; i < sizeof mib / sizeof mib[0]; i++)
        assert_int_equal(gr_machine_memtables(mib[i][0] << 20), mib[i][1] << 20);
}

static void test_huge_pages_end_at_the_limit(void **state)
{
    (void)state;
    assert_int_equal(prctl(PR_SET_THP_DISABLE, 0, 0, 0, 0), 0);
    uint64_t resident = gr_machine_resident_bytes();
    assert_true(resident > 0);
    gr_machine_limit_huge_pages(resident + (1 << 30));
    assert_int_equal(prctl(PR_GET_THP_DISABLE, 0, 0, 0, 0), 0);
    gr_machine_limit_huge_pages(resident / 2);
    assert_int_equal(prctl(PR_GET_THP_DISABLE, 0, 0, 0, 0), 1);
}

static void test_cache_gives_way(void **state)
{
    (void)state;
    const uint64_t mib = 1 << 20, cache = 1024 * mib, limit = 1800 * mib;
    assert_int_equal(gr_machine_withhold(0, cache, limit, limit), 0);
    assert_int_equal(gr_machine_withhold(0, cache, limit + 10 * mib, limit), 5 * mib);
    assert_int_equal(gr_machine_withhold(mib, cache, 2 * limit, limit), 33 * mib);
    assert_int_equal(gr_machine_withhold(250 * mib, cache, 2 * limit, limit), cache / 4);
    assert_int_equal(gr_machine_withhold(50 * mib, cache, limit - 160 * mib, limit), 40 * mib);
    assert_int_equal(gr_machine_withhold(mib, cache, 0, limit), 0);
}

static int drop(const char *path, const struct stat *status, int type, struct FTW *at)
{
    (void)status;
    (void)type;
    (void)at;
    return remove(path);
}

int main(void)
{
    if (mkdtemp(root) == NULL)
        return 1;
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_least_limit_counts),
        cmocka_unit_test(test_cpu_quotas), cmocka_unit_test(test_memtables),
        cmocka_unit_test(test_huge_pages_end_at_the_limit), cmocka_unit_test(test_cache_gives_way)};
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return nftw(root, drop, 8, FTW_DEPTH | FTW_PHYS) != 0 || failed != 0;
}
