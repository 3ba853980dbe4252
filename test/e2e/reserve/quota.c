// Preloaded into a node: reports a user quota whose free space in bytes is read from $QUOTA_FILE.
#ifndef _GNU_SOURCE
#define _GNU_SOURCE // NOLINT(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
#endif
#include <dlfcn.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/quota.h>
#include <sys/syscall.h>

enum { ARGUMENTS = 6, LIMIT_BYTES = 1 << 30 };

long syscall(long number, ...);

long syscall(long number, ...)
{
    void *word[ARGUMENTS];
    va_list list;
    va_start(list, number);
    for (int i = 0; i < ARGUMENTS; i++)
        word[i] = va_arg(list, void *);
    va_end(list);
    const char *path = number == SYS_quotactl_fd ? getenv("QUOTA_FILE") : NULL;
    FILE *file = path == NULL ? NULL : fopen(path, "re");
    if (file == NULL) {
        long (*real)(long, ...) = NULL;
        *(void **)&real = dlsym(RTLD_NEXT, "syscall");
        return real(number, word[0], word[1], word[2], word[3], word[4], word[5]);
    }
    char line[32];
    if (fgets(line, sizeof line, file) == NULL || fclose(file) != 0)
        abort();
    *(struct dqblk *)word[3] = (struct dqblk){.dqb_bhardlimit = LIMIT_BYTES / QIF_DQBLKSIZE,
        .dqb_curspace = LIMIT_BYTES - strtoull(line, NULL, 10)};
    return 0;
}
