// What is left of a RocksDB store that cannot be opened.
//
// RocksDB can make a store again from its tables and logs alone, without the files that say which
// of them are in use. It does so in place and moves away what it does not understand; so it is
// given a directory of its own, with links to the tables and logs of the damaged one. It reads
// those and writes new ones, and never changes a table or a log that is there.
//
//   rescue-1  The damaged directory is only read. A file that cannot be linked is copied.
//   rescue-2  A table with one bad block is left out whole, so this is the second choice: a store
//       that opens is read as it is.
//   rescue-3  RocksDB's repair turns a log into a table, sets an unreadable table aside and finds the key range of any
//       other. It gets small groups of tables. It can reject tables of several levels as corrupt, and then gets
//       them one at a time. The directory finally gets a manifest for all tables from manifest.c.
//   rescue-4  The repair also sets aside a table that it merely cannot open. A lack of file descriptors or of permission
//       therefore fails the rescue before each repair.
//
// Owns: the new directory, until it is handed over. Bounds: two keys for each table; a file is copied in
// pieces of 1 MiB.
#include "store/rescue.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <rocksdb/c.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/arena.h"
#include "store/dir.h"
#include "store/manifest.h"
#include "store/rocks.h"
#include "store/split.h"
#include "store/status.h"

enum { PIECE_BYTES = 1 << 20, PATH_BYTES = 4096 };
enum { GROUP_TABLES = 16, SPARE_FILES = 2 * GROUP_TABLES };

static enum gr_err refuse(
    int number, const char *what, const char *path, char *ret_why, size_t why_size)
{
    snprintf(ret_why, why_size, "Cannot %s %.300s: %s.", what, path, strerror(number));
    return number == ENOSPC || number == EDQUOT ? GR_ERR_NO_SPACE : GR_ERR_IO;
}

static bool has_suffix(const char *name, const char *suffix)
{
    size_t size = strlen(name), suffix_size = strlen(suffix);
    return size > suffix_size && strcmp(name + size - suffix_size, suffix) == 0;
}

// Until its end, or until it cannot be read any more: the rest is damaged. 0 or errno of the copy.
static int copy_pieces(int from, int to)
{
    int number = 0;
    uint8_t *piece = gr_hook_memory(NULL, PIECE_BYTES);
    ssize_t size;
    while (number == 0 && (size = read(from, piece, PIECE_BYTES)) > 0)
        for (ssize_t done = 0, part; number == 0 && done < size; done += part) {
            part = write(to, piece + done, (size_t)(size - done));
            if (part <= 0)
                number = part < 0 ? errno : EIO;
        }
    gr_hook_memory(piece, 0);
    return number;
}

static int copy_file(const char *from, const char *to)
{
    int in = open(from, O_RDONLY | O_CLOEXEC);
    if (in < 0)
        return errno;
    int out = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    int number = out < 0 ? errno : copy_pieces(in, out);
    if (out >= 0)
        close(out);
    close(in);
    return number;
}

// rescue-4. Returns 0 or an errno.
static int check_spare_files(const char *dir)
{
    int file[SPARE_FILES], count = 0;
    while (count < SPARE_FILES && (file[count] = open(dir, O_RDONLY | O_CLOEXEC)) >= 0)
        count++;
    int number = count < SPARE_FILES ? errno : 0;
    while (count > 0)
        close(file[--count]);
    return number;
}

struct rescue {
    const char *dir, *copy;
    rocksdb_options_t *options;
    struct gr_arena keys;
    struct gr_manifest_table *table; // numbered from 1
    size_t table_count, file_count;
    char *why;
    size_t why_size;
};

// Until all files are repaired, a table has a name that RocksDB ignores.
static void name_table(
    const struct rescue *rescue, uint64_t number, bool is_final, char ret[PATH_BYTES])
{
    snprintf(ret, PATH_BYTES, "%s/%06llu.%s", rescue->copy, (unsigned long long)number,
        is_final ? "sst" : "kept");
}

// Returns 0 or an errno.
static int keep_table(struct rescue *rescue, const rocksdb_livefiles_t *files, int index)
{
    char from[PATH_BYTES], to[PATH_BYTES];
    size_t first_size = 0, last_size = 0, count = ++rescue->table_count;
    const char *first = rocksdb_livefiles_smallestkey(files, index, &first_size);
    const char *last = rocksdb_livefiles_largestkey(files, index, &last_size);
    rescue->table = gr_hook_memory(rescue->table, count * sizeof *rescue->table);
    rescue->table[count - 1] = (struct gr_manifest_table){.number = count,
        .bytes = rocksdb_livefiles_size(files, index),
        .first = gr_arena_copy(&rescue->keys, gr_bytes(first, first_size)),
        .last = gr_arena_copy(&rescue->keys, gr_bytes(last, last_size))};
    snprintf(from, sizeof from, "%s/%s", rescue->copy, rocksdb_livefiles_name(files, index));
    name_table(rescue, count, false, to);
    return rename(from, to) == 0 ? 0 : errno;
}

// rescue-3. Keeps what is readable of the files that have just been linked.
static enum gr_err repair(struct rescue *rescue)
{
    char *status = NULL;
    rocksdb_repair_db(rescue->options, rescue->copy, &status);
    rocksdb_t *db = status != NULL
                        ? NULL
                        : rocksdb_open_for_read_only(rescue->options, rescue->copy, 0, &status);
    if (db == NULL) {
        enum gr_err err = gr_status_class(status, GR_ERR_IO);
        snprintf(rescue->why, rescue->why_size, "Cannot recover the files in %.280s (%.180s).",
            rescue->dir, status);
        rocksdb_free(status);
        return err == GR_ERR_CORRUPT || err == GR_ERR_NO_SPACE ? err : GR_ERR_IO;
    }
    const rocksdb_livefiles_t *files = rocksdb_livefiles(db);
    rocksdb_close(db);
    int number = 0;
    for (int i = 0; number == 0 && i < rocksdb_livefiles_count(files); i++)
        number = keep_table(rescue, files, i);
    rocksdb_livefiles_destroy(files);
    return number == 0
               ? GR_OK
               : refuse(number, "rename a file in", rescue->copy, rescue->why, rescue->why_size);
}

static bool join(const char *dir, const char *name, char ret[PATH_BYTES])
{
    return (size_t)snprintf(ret, PATH_BYTES, "%s/%s", dir, name) < PATH_BYTES;
}

// Returns 0 or an errno. A file that the disk cannot deliver is lost (status-2).
static int link_file(const struct rescue *rescue, const char *name)
{
    char from[PATH_BYTES], to[PATH_BYTES];
    if (!join(rescue->dir, name, from) || !join(rescue->copy, name, to))
        return ENAMETOOLONG;
    if (access(from, R_OK) != 0) // rescue-4
        return errno == EIO ? 0 : errno;
    return link(from, to) == 0 ? 0 : copy_file(from, to);
}

static enum gr_err rescue_group(struct rescue *rescue, char (*name)[NAME_MAX + 1], size_t count)
{
    int number = check_spare_files(rescue->copy);
    for (size_t i = 0; i < count && number == 0; i++)
        number = link_file(rescue, name[i]);
    if (number != 0)
        return refuse(number, "recover the files in", rescue->dir, rescue->why, rescue->why_size);
    enum gr_err err = repair(rescue);
    char path[PATH_BYTES];
    for (size_t i = 0; i < count; i++)
        if (join(rescue->copy, name[i], path))
            (void)unlink(path); // Usually the repair has moved it.
    if (err != GR_ERR_CORRUPT)
        return err;
    err = GR_OK;
    for (size_t i = 0; count > 1 && i < count && err == GR_OK; i++) // rescue-3
        err = rescue_group(rescue, &name[i], 1);
    return err;
}

static enum gr_err rescue_files(struct rescue *rescue)
{
    DIR *list = opendir(rescue->dir);
    if (list == NULL)
        return refuse(errno, "read directory", rescue->dir, rescue->why, rescue->why_size);
    char name[GROUP_TABLES][NAME_MAX + 1];
    size_t count = 0;
    enum gr_err err = GR_OK;
    for (const struct dirent *item; err == GR_OK && (item = readdir(list)) != NULL;) {
        bool is_log = has_suffix(item->d_name, ".log");
        rescue->file_count += strcmp(item->d_name, gr_redo_names[0]) == 0 ||
                              strcmp(item->d_name, gr_redo_names[1]) == 0;
        if (!is_log && !has_suffix(item->d_name, ".sst"))
            continue;
        rescue->file_count++;
        snprintf(name[count], sizeof name[count], "%s", item->d_name);
        if (is_log) {
            err = rescue_group(rescue, &name[count], 1);
        } else if (++count == GROUP_TABLES) {
            err = rescue_group(rescue, name, count);
            count = 0;
        }
    }
    if (err == GR_OK && count > 0)
        err = rescue_group(rescue, name, count);
    closedir(list);
    if (err != GR_OK || rescue->file_count > 0)
        return err;
    snprintf(rescue->why, rescue->why_size,
        "Directory %.300s contains no SST files or write-ahead logs.", rescue->dir);
    return GR_ERR_NOT_FOUND;
}

static enum gr_err finish(struct rescue *rescue)
{
    char from[PATH_BYTES], to[PATH_BYTES];
    int number = 0;
    for (uint64_t table = 1; number == 0 && table <= rescue->table_count; table++) {
        name_table(rescue, table, false, from);
        name_table(rescue, table, true, to);
        number = rename(from, to) == 0 ? 0 : errno;
    }
    for (int i = 0; number == 0 && i < 2; i++) { // Whoever opens the copy replays the redo log.
        number = link_file(rescue, gr_redo_names[i]);
        number = number == ENOENT ? 0 : number;
    }
    if (number == 0)
        number = gr_manifest_write(rescue->copy, rescue->table, rescue->table_count);
    return number == 0
               ? GR_OK
               : refuse(number, "write a manifest in", rescue->copy, rescue->why, rescue->why_size);
}

enum gr_err gr_rescue_rocksdb(const char *dir, const char *copy, char *ret_why, size_t why_size)
{
    struct stat about;
    if (stat(copy, &about) == 0)
        return refuse(EEXIST, "create", copy, ret_why, why_size);
    enum gr_err err = gr_store_dir_make(copy, ret_why, why_size);
    if (err != GR_OK)
        return err;
    struct rescue rescue = {.dir = dir,
        .copy = copy,
        .options = rocksdb_options_create(),
        .why = ret_why,
        .why_size = why_size};
    rocksdb_options_set_compression(rescue.options, rocksdb_lz4_compression);
    rocksdb_options_set_max_open_files(
        rescue.options, SPARE_FILES); // Unlimited, it starts threads.
    gr_split_set_merge_operator(rescue.options);
    gr_rocks_silence(rescue.options);
    err = rescue_files(&rescue);
    if (err == GR_OK)
        err = finish(&rescue);
    rocksdb_options_destroy(rescue.options);
    gr_hook_memory(rescue.table, 0);
    gr_arena_deinit(&rescue.keys);
    return err;
}
