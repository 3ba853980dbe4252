// See simulated_disk.h. A sync does not reach the real disk.
#include "test/store/simulated_disk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "test/store/support.h"

#define REPLACES_LIBC [[gnu::visibility("default")]]

enum { SECTOR_BYTES = 512, FILES_MAX = 256 };

struct contents {
    uint8_t *data;
    size_t size;
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct simulated_disk disk; // `dir` is NULL while nothing is watched
static uint64_t events;
static thread_local bool is_inside;
static struct durable_file {
    char name[NAME_MAX + 1]; // empty: the entry is free
    struct contents contents;
    bool is_listed; // The directory has been synced with it.
} files[FILES_MAX];

// ---- what is durable ---------------------------------------------------------------------------

static struct contents read_contents(const char *name)
{
    char path[PATH_MAX];
    struct stat about;
    snprintf(path, sizeof path, "%s/%s", disk.dir, name);
    int file = open(path, O_RDONLY | O_CLOEXEC);
    gr_assert(file >= 0 && fstat(file, &about) == 0);
    struct contents contents = {malloc((size_t)about.st_size + 1), (size_t)about.st_size};
    gr_assert(read(file, contents.data, contents.size) == about.st_size && close(file) == 0);
    return contents;
}

static struct durable_file *find(const char *name)
{
    struct durable_file *unused = NULL;
    for (struct durable_file *file = files; file < files + FILES_MAX; file++) {
        if (strcmp(file->name, name) == 0)
            return file;
        unused = file->name[0] == 0 ? file : unused;
    }
    gr_assert(unused != NULL);
    snprintf(unused->name, sizeof unused->name, "%s", name);
    return unused;
}

static void forget(struct durable_file *file)
{
    free(file->contents.data);
    *file = (struct durable_file){};
}

static void make_durable(const char *name)
{
    struct durable_file *file = find(name);
    free(file->contents.data);
    file->contents = read_contents(name);
}

static void each_file(void (*visit)(const char *name))
{
    DIR *list = opendir(disk.dir);
    for (const struct dirent *item; list != NULL && (item = readdir(list)) != NULL;)
        if (item->d_type == DT_REG && strncmp(item->d_name, "LOG", 3) != 0)
            visit(item->d_name);
    gr_assert(list == NULL || closedir(list) == 0);
}

static void make_listed(const char *name)
{
    find(name)->is_listed = true;
}

void simulated_disk_watch(struct simulated_disk config)
{
    pthread_mutex_lock(&lock);
    disk = config;
    events = 0;
    each_file(make_durable);
    each_file(make_listed);
    pthread_mutex_unlock(&lock);
}

uint64_t simulated_disk_stop(void)
{
    pthread_mutex_lock(&lock);
    disk.dir = NULL;
    for (size_t i = 0; i < FILES_MAX; i++)
        forget(&files[i]);
    pthread_mutex_unlock(&lock);
    return events;
}

// ---- a power failure ---------------------------------------------------------------------------

static const char *copy_dir;

// Half of the results are one of the two ends.
static size_t random_between(size_t a, size_t b)
{
    size_t low = GR_MIN(a, b), high = GR_MAX(a, b);
    uint64_t choice = test_random(&disk.seed) % 4;
    return choice == 0   ? low
           : choice == 1 ? high
                         : low + test_random(&disk.seed) % (high - low + 1);
}

static void copy_torn(const char *name)
{
    const struct durable_file *file = find(name);
    bool is_log = strncmp(name, "REDO", 4) == 0;
    if (is_log && !file->is_listed && test_random(&disk.seed) % 2 == 0)
        return;
    struct contents old = file->contents, now = read_contents(name);
    size_t size = random_between(old.size, now.size), lost_share = random_between(0, 4);
    uint8_t *data = calloc(GR_MAX(old.size, now.size) + 1, 1);
    if (old.size > 0)
        memcpy(data, old.data, old.size);
    for (size_t at = 0; at < now.size; at += SECTOR_BYTES)
        if (!is_log || test_random(&disk.seed) % 4 >= lost_share)
            memcpy(data + at, now.data + at, GR_MIN(now.size - at, (size_t)SECTOR_BYTES));
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", copy_dir, name);
    int copy = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    gr_assert(copy >= 0 && write(copy, data, size) == (ssize_t)size && close(copy) == 0);
    free(data);
    free(now.data);
}

void simulated_disk_fail(const char *copy)
{
    gr_assert(is_inside && mkdir(copy, 0700) == 0);
    copy_dir = copy;
    each_file(copy_torn);
}

// ---- libc --------------------------------------------------------------------------------------

// Returns the name within the watched directory, or "" for the directory. The caller must then call end_event.
// NULL: the path is not watched.
static const char *begin_event(const char *path)
{
    if (is_inside)
        return NULL;
    pthread_mutex_lock(&lock);
    size_t size = disk.dir != NULL ? strlen(disk.dir) : 0;
    if (size == 0 || strncmp(path, disk.dir, size) != 0 || (path[size] != '/' && path[size] != 0)) {
        pthread_mutex_unlock(&lock);
        return NULL;
    }
    is_inside = true;
    events++;
    if (disk.on_event != NULL)
        disk.on_event();
    return path + size + (path[size] == '/');
}

static const char *begin_file_event(int file)
{
    static thread_local char path[PATH_MAX];
    char link[64];
    if (is_inside)
        return NULL;
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    ssize_t size = readlink(link, path, sizeof path - 1);
    path[GR_MAX(size, 0)] = 0;
    return strstr(path, "(deleted)") == NULL ? begin_event(path) : NULL;
}

static long end_event(const char *name, long result)
{
    if (name != NULL) {
        is_inside = false;
        pthread_mutex_unlock(&lock);
    }
    return result;
}

static bool is_full(const char *name)
{
    if (name == NULL || disk.full_from == 0 || events < disk.full_from)
        return false;
    errno = ENOSPC;
    return true;
}

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name)
REPLACES_LIBC ssize_t write(int file, const void *data, size_t size)
{
    const char *name = begin_file_event(file);
    return end_event(name, is_full(name) ? -1 : syscall(SYS_write, file, data, size));
}

REPLACES_LIBC ssize_t pwrite(int file, const void *data, size_t size, off_t offset)
{
    const char *name = begin_file_event(file);
    return end_event(name, is_full(name) ? -1 : syscall(SYS_pwrite64, file, data, size, offset));
}

REPLACES_LIBC int ftruncate(int file, off_t size)
{
    const char *name = begin_file_event(file);
    return (int)end_event(name, syscall(SYS_ftruncate, file, size));
}

REPLACES_LIBC int fsync(int file)
{
    const char *name = begin_file_event(file);
    if (name == NULL || is_full(name))
        return (int)end_event(name, name == NULL ? 0 : -1);
    if (name[0] == 0)
        each_file(make_listed);
    else
        make_durable(name);
    return (int)end_event(name, 0);
}

REPLACES_LIBC int fdatasync(int file)
{
    return fsync(file);
}

REPLACES_LIBC int unlink(const char *path)
{
    const char *name = begin_event(path);
    if (name != NULL)
        forget(find(name));
    return (int)end_event(name, unlinkat(AT_FDCWD, path, 0));
}

REPLACES_LIBC int rename(const char *from, const char *to)
{
    const char *name = begin_event(from);
    if (name != NULL) {
        forget(find(strrchr(to, '/') + 1));
        snprintf(find(name)->name, NAME_MAX + 1, "%s", strrchr(to, '/') + 1);
    }
    return (int)end_event(name, renameat(AT_FDCWD, from, AT_FDCWD, to));
}
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
