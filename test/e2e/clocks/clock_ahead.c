// Preloaded into a node to simulate clock skew. The file $CLOCK_AHEAD holds one int64_t: the number
// of seconds by which the clock is ahead. With $CLOCK_SUSPENDED, it is the time for which the machine
// was suspended. With $CLOCK_PAUSED, it is negative, and moves all clocks, as the pause of a virtual machine does.
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static const volatile int64_t *ahead;
static int suspended, paused;
static int (*real)(clockid_t, struct timespec *);

__attribute__((constructor)) static void begin(void)
{
    const char *path = getenv("CLOCK_AHEAD");
    int fd = path == NULL ? -1 : open(path, O_RDONLY | O_CLOEXEC);
    void *at = fd < 0 ? MAP_FAILED : mmap(NULL, sizeof *ahead, PROT_READ, MAP_SHARED, fd, 0);
    if (fd >= 0)
        close(fd);
    if (at != MAP_FAILED)
        ahead = at;
    suspended = getenv("CLOCK_SUSPENDED") != NULL;
    paused = getenv("CLOCK_PAUSED") != NULL;
}

int clock_gettime(clockid_t clock, struct timespec *now)
{
    if (real == NULL)
        *(void **)&real = dlsym(RTLD_NEXT, "clock_gettime");
    int failed = real(clock, now);
    int is_cpu = clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID;
    if (failed == 0 && ahead != NULL &&
        (clock == CLOCK_REALTIME || (paused && !is_cpu) || (suspended && clock == CLOCK_BOOTTIME)))
        now->tv_sec += *ahead;
    return failed;
}

int gettimeofday(struct timeval *restrict ret, void *restrict zone)
{
    struct timespec now;
    (void)zone;
    int failed = clock_gettime(CLOCK_REALTIME, &now);
    *ret = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
    return failed;
}

time_t time(time_t *ret)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    if (ret != NULL)
        *ret = now.tv_sec;
    return now.tv_sec;
}
