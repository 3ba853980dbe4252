// The memory available to this process; see machine.h.
//
// A cgroup v2 limit applies to its group and all descendants, so the effective limit is the
// smallest one on the path to the root. Debian's libuv 1.44 reads only cgroup v1 limits.
#include "shell/os/machine.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <uv.h>

#include "base/base.h"

enum { PATH_BYTES = 4096 };

// The group of this process; "" if it has none.
static void group_of_self(const char *root, char ret[PATH_BYTES])
{
    char path[PATH_BYTES], line[PATH_BYTES];
    ret[0] = '\0';
    snprintf(path, sizeof path, "%s/proc/self/cgroup", root);
    FILE *file = fopen(path, "r");
    if (file == NULL)
        return;
    while (fgets(line, sizeof line, file) != NULL)
        if (strncmp(line, "0::", 3) == 0)
            snprintf(ret, PATH_BYTES, "%.*s", (int)strcspn(line + 3, "\n"), line + 3);
    fclose(file);
}

// UINT64_MAX: the group has none.
static uint64_t limit_of(const char *root, const char *group)
{
    char path[2 * PATH_BYTES];
    uint64_t limit = UINT64_MAX;
    snprintf(path, sizeof path, "%s/sys/fs/cgroup%s/memory.max", root, group);
    FILE *file = fopen(path, "r");
    if (file == NULL)
        return UINT64_MAX;
    if (fscanf(file, "%" SCNu64, &limit) !=
        1) // NOLINT(cert-err34-c): the kernel writes it, or "max"
        limit = UINT64_MAX;
    fclose(file);
    return limit;
}

uint64_t gr_machine_memory(const char *root)
{
    uint64_t memory = uv_get_total_memory(), allowed = uv_get_constrained_memory();
    if (allowed > 0)
        memory = GR_MIN(memory, allowed);
    char group[PATH_BYTES];
    group_of_self(root, group);
    for (;;) {
        uint64_t limit = limit_of(root, group);
        memory = GR_MIN(memory, limit);
        char *last = strrchr(group, '/');
        if (last == NULL)
            return memory;
        *last = '\0';
    }
}
