// A preloaded library that makes the disk of a process slow. Each read takes DELAY_US longer while the file
// $SLOW_DISK_DIR/PID.reads exists, and each sync while PID.syncs does.
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { DELAY_US = 400000 };

static void delay(const char *kind)
{
    char path[PATH_MAX];
    const char *dir = getenv("SLOW_DISK_DIR");
    if (dir != NULL && snprintf(path, sizeof path, "%s/%d.%s", dir, (int)getpid(), kind) > 0 &&
        access(path, F_OK) == 0)
        (void)usleep(DELAY_US);
}

int fsync(int fd)
{
    delay("syncs");
    return (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fildes)
{
    delay("syncs");
    return (int)syscall(SYS_fdatasync, fildes);
}

// RocksDB is built with large-file support, and calls this or pread64.
ssize_t pread(int fd, void *buf, size_t nbytes, off_t offset)
{
    delay("reads");
    return syscall(SYS_pread64, fd, buf, nbytes, offset);
}

ssize_t pread64(int fd, void *buf, size_t nbytes, off_t offset) __attribute__((alias("pread")));
