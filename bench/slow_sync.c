// A preloaded library that makes each fdatasync take $SLOW_SYNC_MS milliseconds longer.
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

int fdatasync(int fildes)
{
    const char *ms = getenv("SLOW_SYNC_MS");
    if (ms == NULL)
        abort();
    (void)usleep((useconds_t)(1000 * strtol(ms, NULL, 10)));
    return (int)syscall(SYS_fdatasync, fildes);
}
