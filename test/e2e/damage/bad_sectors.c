// Preloaded into programs to simulate bad sectors. Each line of the file $BAD_SECTORS has an inode
// and the start and end of an unreadable byte range. The range stays unreadable after a rename.
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <dlfcn.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static int is_bad(int fd, long long first, size_t size)
{
    const char *path = getenv("BAD_SECTORS");
    struct stat about;
    FILE *list = path == NULL || fstat(fd, &about) != 0 ? NULL : fopen(path, "re");
    unsigned long long inode = 0;
    long long from = 0, end = 0;
    int bad = 0;
    while (list != NULL && !bad && fscanf(list, "%llu %lld %lld", &inode, &from, &end) == 3)
        bad = inode == about.st_ino && first < end && first + (long long)size > from;
    if (list != NULL)
        fclose(list);
    return bad;
}

ssize_t pread(int fd, void *bytes, size_t size, off_t offset)
{
    static ssize_t (*real)(int, void *, size_t, off_t);
    if (real == NULL)
        *(void **)&real = dlsym(RTLD_NEXT, "pread");
    if (!is_bad(fd, offset, size))
        return real(fd, bytes, size, offset);
    errno = EIO;
    return -1;
}

ssize_t read(int fd, void *bytes, size_t size)
{
    static ssize_t (*real)(int, void *, size_t);
    if (real == NULL)
        *(void **)&real = dlsym(RTLD_NEXT, "read");
    off_t offset = lseek(fd, 0, SEEK_CUR);
    if (offset < 0 || !is_bad(fd, offset, size))
        return real(fd, bytes, size);
    errno = EIO;
    return -1;
}
