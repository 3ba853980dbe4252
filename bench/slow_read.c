// A preloaded library that makes each read of a file take a millisecond longer, as on a network volume.
// Compactions are not delayed, because the kernel would read ahead for them.
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { DELAY_US = 1000, THREAD_NAME_BYTES = 16 };

ssize_t pread(int fd, void *buf, size_t nbytes, off_t offset)
{
    char thread[THREAD_NAME_BYTES] = "";
    if (prctl(PR_GET_NAME, thread) != 0 || strncmp(thread, "rocksdb", strlen("rocksdb")) != 0)
        (void)usleep(DELAY_US);
    return syscall(SYS_pread64, fd, buf, nbytes, offset);
}

ssize_t pread64(int fd, void *buf, size_t nbytes, off_t offset) __attribute__((alias("pread")));
