// Looks at a directory before RocksDB does; see dir.h.
#include "store/dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "store/redo_log.h"

enum { ROOM_BYTES_MIN = 1 << 20 };

static enum gr_err refuse(int number, const char *dir, char *ret_why, size_t why_size)
{
    snprintf(ret_why, why_size, "Cannot use directory %s: %s.", dir, strerror(number));
    return number == ENOSPC || number == EDQUOT ? GR_ERR_NO_SPACE : GR_ERR_IO;
}

static bool ends_with(const char *name, const char *end)
{
    size_t size = strlen(name), end_size = strlen(end);
    return size >= end_size && strcmp(name + size - end_size, end) == 0;
}

enum gr_err gr_store_dir_make(const char *dir, char *ret_why, size_t why_size)
{
    if (mkdir(dir, 0750) != 0)
        return errno == EEXIST ? GR_OK : refuse(errno, dir, ret_why, why_size);
    int parent = -1, made = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (made >= 0)
        parent = openat(made, "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int number = parent < 0 || fsync(parent) != 0 ? errno : 0;
    if (parent >= 0)
        close(parent);
    if (made >= 0)
        close(made);
    return number == 0 ? GR_OK : refuse(number, dir, ret_why, why_size);
}

enum gr_err gr_store_dir_look(const char *dir, char *ret_why, size_t why_size)
{
    DIR *list = opendir(dir);
    if (list == NULL && errno == ENOENT) {
        snprintf(ret_why, why_size,
            "Directory %s does not exist. Create it or use another directory.", dir);
        return GR_ERR_NOT_FOUND;
    }
    if (list == NULL)
        return refuse(errno, dir, ret_why, why_size);
    bool current = false, data = false;
    const struct dirent *item;
    errno = 0;
    while ((item = readdir(list)) != NULL) {
        current |= strcmp(item->d_name, "CURRENT") == 0;
        data |= ends_with(item->d_name, ".sst") || ends_with(item->d_name, ".log") ||
                strcmp(item->d_name, gr_redo_names[0]) == 0 ||
                strcmp(item->d_name, gr_redo_names[1]) == 0;
        errno = 0;
    }
    int number = errno;
    closedir(list);
    if (number != 0)
        return refuse(number, dir, ret_why, why_size);
    if (current)
        return GR_OK;
    if (data) {
        snprintf(
            ret_why, why_size, "Directory %s contains data, but its CURRENT file is missing.", dir);
        return GR_ERR_CORRUPT;
    }
    snprintf(ret_why, why_size,
        "Directory %s contains no store. Create one or use another directory.", dir);
    return GR_ERR_NOT_FOUND;
}

bool gr_store_dir_has(const char *dir, uint64_t bytes)
{
    struct statvfs about;
    if (statvfs(dir, &about) == 0 && (uint64_t)about.f_bavail * about.f_frsize < bytes)
        return false;
    // A quota shows only to who takes room. The file has no name and is gone at once.
    int fd = open(dir, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    bool refused = fd < 0 || fallocate(fd, 0, 0, (off_t)bytes) != 0;
    refused = refused && (errno == ENOSPC || errno == EDQUOT);
    if (fd >= 0)
        close(fd);
    return !refused;
}

enum gr_err gr_store_dir_room(const char *dir, char *ret_why, size_t why_size)
{
    if (gr_store_dir_has(dir, ROOM_BYTES_MIN))
        return GR_OK;
    snprintf(ret_why, why_size,
        "Cannot open the store in %s: its disk is full; free some space (at least %d MiB).", dir,
        ROOM_BYTES_MIN >> 20);
    return GR_ERR_NO_SPACE;
}
