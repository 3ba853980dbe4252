// The data directory: whose it is, and that only one process uses it; see datadir.h.
//
//   datadir-1  IDENTITY is durable before the store is made: a directory with a store and without
//       an IDENTITY is not ours, and is left alone.
//   datadir-2  Nothing in the directory but LOCK is read or written before the lock is held.
//   datadir-3  No two runs of one store have the same name: the number grows with each start of
//       this store, and where a copy or a roll-back repeats a number, 32 random bits differ.
//   datadir-4  The format never falls, and nothing of a newer one is written before IDENTITY
//       says so.
#include "shell/config/datadir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/random.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/bytes.h"
#include "base/hash.h"
#include "shell/os/file.h"
#include "wire/disk/disk.h"

enum { IDENTITY_BYTES_MAX = 4096, RUN_ROW_BYTES = 1 + 4 + 8 };

struct identity {
    uint64_t format;
    struct gr_datadir_about about;
};

void gr_datadir_file(const char *dir, const char *name, char ret[GR_DATADIR_PATH_BYTES])
{
    int size = snprintf(ret, GR_DATADIR_PATH_BYTES, "%s/%s", dir, name);
    gr_assert(size > 0 && size < GR_DATADIR_PATH_BYTES);
}

static uint64_t random_number(void)
{
    uint64_t number = 0;
    while (number == 0)
        gr_assert(getrandom(&number, sizeof(number), 0) == (ssize_t)sizeof(number));
    return number;
}

// ---- the lock --------------------------------------------------------------------------------

static enum gr_err take_lock(
    const char *dir, int flags, int *ret_lock, char *ret_why, size_t why_size)
{
    char path[GR_DATADIR_PATH_BYTES];
    gr_datadir_file(dir, "LOCK", path);
    int lock = open(path, flags | O_CLOEXEC, 0600);
    if (lock < 0) {
        snprintf(ret_why, why_size, "Cannot open %.300s: %s.", path, strerror(errno));
        return errno == ENOSPC || errno == EDQUOT ? GR_ERR_NO_SPACE : GR_ERR_IO;
    }
    if (flock(lock, LOCK_EX | LOCK_NB) == 0) {
        *ret_lock = lock;
        return GR_OK;
    }
    int number = errno;
    close(lock);
    if (number != EWOULDBLOCK) {
        snprintf(ret_why, why_size, "Cannot lock %.300s: %s.", path, strerror(number));
        return GR_ERR_IO;
    }
    snprintf(ret_why, why_size,
        "The data directory %.300s is locked by another process. Stop that process or use "
        "another directory.",
        dir);
    return GR_ERR_LOCKED;
}

// The state is the size of LOCK, which needs no disk space.
bool gr_datadir_set_in_use(const struct gr_datadir *datadir, bool in_use)
{
    bool was_in_use = lseek(datadir->lock, 0, SEEK_END) > 0;
    if (ftruncate(datadir->lock, in_use ? 1 : 0) == 0)
        (void)fsync(datadir->lock);
    return was_in_use;
}

// ---- IDENTITY --------------------------------------------------------------------------------

static bool is_known(uint64_t format)
{
    return format >= GR_DATADIR_FORMAT_MIN && format <= GR_DATADIR_FORMAT;
}

// Cuts the text into `key = value` lines; false when one is not understood.
static bool parse_identity(char *text, struct identity *ret)
{
    const struct {
        const char *key;
        char *value;
        size_t size;
    } fields[] = {
        {"cluster", ret->about.cluster, sizeof(ret->about.cluster)},
        {"name", ret->about.name, sizeof(ret->about.name)},
        {"store", ret->about.store, sizeof(ret->about.store)},
        {"engine", ret->about.engine, sizeof(ret->about.engine)},
    };
    size_t found = 0;
    for (char *rest = text; rest != NULL;) {
        char *line = gr_text_trim(strsep(&rest, "\n")), *equals = strchr(line, '=');
        if (line[0] == '\0' || line[0] == '#')
            continue;
        if (equals == NULL)
            return false;
        *equals = '\0';
        const char *key = gr_text_trim(line), *value = gr_text_trim(equals + 1);
        if (strcmp(key, "format") == 0 && !gr_text_parse_number(value, 1, UINT32_MAX, &ret->format))
            return false;
        if (strcmp(key, "partitions") == 0 &&
            !gr_text_parse_number(value, 1, GR_PARTITIONS_MAX, &ret->about.partitions))
            return false;
        for (size_t i = 0; i < GR_COUNT(fields); i++) {
            if (strcmp(key, fields[i].key) != 0)
                continue;
            if (strlen(value) >= fields[i].size || fields[i].value[0] != '\0')
                return false;
            memcpy(fields[i].value, value, strlen(value) + 1);
            found++;
        }
    }
    // What another format holds is not for us to judge.
    return (ret->format > 0 && !is_known(ret->format)) ||
           (ret->format > 0 && ret->about.partitions > 0 && found == GR_COUNT(fields));
}

static enum gr_err check_format(const char *dir, uint64_t format, char *ret_why, size_t why_size)
{
    if (is_known(format))
        return GR_OK;
    if (format > GR_DATADIR_FORMAT)
        snprintf(ret_why, why_size,
            "The data directory %.300s has format %" PRIu64 ", but this release supports formats "
            "up to %d. A downgrade is not possible: use the release that wrote it, or a newer "
            "one.",
            dir, format, GR_DATADIR_FORMAT);
    else
        snprintf(ret_why, why_size,
            "The data directory %.300s has the old format %" PRIu64 ", but this release supports "
            "only formats %d to %d. Use the release that wrote it, or an empty directory.",
            dir, format, GR_DATADIR_FORMAT_MIN, GR_DATADIR_FORMAT);
    return GR_ERR_FORMAT;
}

static enum gr_err check_identity(const char *dir, const struct identity *found,
    const struct identity *wanted, char *ret_why, size_t why_size)
{
    enum gr_err err = check_format(dir, found->format, ret_why, why_size);
    if (err != GR_OK)
        return err;
    if (strcmp(found->about.cluster, wanted->about.cluster) != 0)
        snprintf(ret_why, why_size,
            "The data directory %.300s belongs to cluster %s, not to %s. Use that cluster's "
            "file or another directory.",
            dir, found->about.cluster, wanted->about.cluster);
    else if (strcmp(found->about.name, wanted->about.name) != 0)
        snprintf(ret_why, why_size,
            "The data directory %.260s belongs to member %s, not to %s. Start the node under "
            "that name or use another directory.",
            dir, found->about.name, wanted->about.name);
    else if (strcmp(found->about.engine, wanted->about.engine) != 0)
        snprintf(ret_why, why_size,
            "The data directory %.300s was created with engine %s, not %s. Set engine = %s or "
            "use another directory.",
            dir, found->about.engine, wanted->about.engine, found->about.engine);
    else if (found->about.partitions != wanted->about.partitions)
        snprintf(ret_why, why_size,
            "The data directory %.300s was created for %" PRIu64 " partitions, but the cluster "
            "file specifies %" PRIu64 ". The partition count cannot be changed: restore the "
            "original value.",
            dir, found->about.partitions, wanted->about.partitions);
    else
        return GR_OK;
    return GR_ERR_FORMAT;
}

static enum gr_err write_identity(const char *path, const struct identity *identity,
    struct gr_datadir *datadir, char *ret_why, size_t why_size)
{
    char text[IDENTITY_BYTES_MAX];
    datadir->store_id = random_number();
    datadir->format = identity->format;
    snprintf(text, sizeof(text),
        "# Identity of this data directory. Gramme refuses to start if its settings do not "
        "match.\n"
        "format = %" PRIu64 "\n"
        "cluster = %s\n"
        "name = %s\n"
        "store = %016" PRIx64 "\n"
        "engine = %s\n"
        "partitions = %" PRIu64 "\n",
        identity->format, identity->about.cluster, identity->about.name, datadir->store_id,
        identity->about.engine, identity->about.partitions);
    return gr_file_write(path, text, 0600, ret_why, why_size);
}

// datadir-1: only a directory without anything of others becomes a data directory.
static enum gr_err check_empty(const char *dir, char *ret_why, size_t why_size)
{
    DIR *list = opendir(dir);
    if (list == NULL) {
        snprintf(ret_why, why_size, "Cannot read directory %.300s: %s.", dir, strerror(errno));
        return GR_ERR_IO;
    }
    char other[256] = "";
    const struct dirent *item;
    while ((item = readdir(list)) != NULL) {
        static const char *const known[] = {".", "..", "LOCK", "IDENTITY.new", "lost+found",
            GR_FILE_ACCESS, GR_FILE_CA, GR_FILE_CLUSTER};
        bool is_known = false;
        for (size_t i = 0; i < GR_COUNT(known); i++)
            is_known |= strcmp(item->d_name, known[i]) == 0;
        if (!is_known)
            snprintf(other, sizeof(other), "%s", item->d_name);
    }
    closedir(list);
    if (other[0] == '\0')
        return GR_OK;
    snprintf(ret_why, why_size,
        "The directory %.300s contains %.80s but no IDENTITY file, so it is not a Gramme "
        "data directory. Use an empty or new directory.",
        dir, other);
    return GR_ERR_INVALID;
}

enum gr_err gr_datadir_prepare(const char *path, char *ret_why, size_t why_size)
{
    char identity[GR_DATADIR_PATH_BYTES];
    gr_datadir_file(path, "IDENTITY", identity);
    enum gr_err err = gr_file_make_dir(path, 0700, ret_why, why_size);
    return err != GR_OK || access(identity, F_OK) == 0 ? err : check_empty(path, ret_why, why_size);
}

static enum gr_err load_identity(const char *dir, struct identity *wanted,
    struct gr_datadir *datadir, char *ret_why, size_t why_size)
{
    char path[GR_DATADIR_PATH_BYTES], *text = NULL;
    gr_datadir_file(dir, "IDENTITY", path);
    enum gr_err err = gr_file_read(path, IDENTITY_BYTES_MAX, &text, ret_why, why_size);
    if (err == GR_ERR_NOT_FOUND) {
        datadir->created = true;
        err = check_empty(dir, ret_why, why_size);
        return err != GR_OK ? err : write_identity(path, wanted, datadir, ret_why, why_size);
    }
    if (err != GR_OK)
        return err;
    struct identity found = {0};
    uint8_t id[8];
    bool good = parse_identity(text, &found);
    gr_hook_memory(text, 0);
    if (good && is_known(found.format))
        good = gr_text_parse_hex(found.about.store, id, sizeof(id));
    if (!good) {
        snprintf(ret_why, why_size,
            "Corruption detected in %.300s. Restore the file from a backup or use another directory.",
            path);
        return GR_ERR_INVALID;
    }
    err = check_identity(dir, &found, wanted, ret_why, why_size);
    if (err != GR_OK)
        return err;
    datadir->format = wanted->format = found.format;
    // An engine that forgets is a new store each time.
    if (strcmp(found.about.engine, gr_store_memory.name) == 0)
        return write_identity(path, wanted, datadir, ret_why, why_size);
    for (size_t i = 0; i < sizeof(id); i++)
        datadir->store_id = datadir->store_id << 8 | id[i];
    return GR_OK;
}

static struct identity identity_of(
    uint64_t format, const struct gr_cluster *cluster, const char *name, const char *engine)
{
    struct identity wanted = {.format = format, .about.partitions = cluster->partitions};
    struct gr_datadir_about *about = &wanted.about;
    gr_assert(strlen(name) < sizeof(about->name) && strlen(engine) < sizeof(about->engine));
    gr_text_format_hex(cluster->id, sizeof(cluster->id), about->cluster);
    memcpy(about->name, name, strlen(name) + 1);
    memcpy(about->engine, engine, strlen(engine) + 1);
    return wanted;
}

enum gr_err gr_datadir_open(const char *path, const struct gr_cluster *cluster, const char *name,
    const char *engine, struct gr_datadir *ret, char *ret_why, size_t why_size)
{
    struct identity wanted = identity_of(GR_DATADIR_FORMAT_BASE, cluster, name, engine);
    struct gr_datadir datadir = {.lock = -1};
    enum gr_err err = gr_file_make_dir(path, 0700, ret_why, why_size);
    if (err == GR_OK)
        err = take_lock(path, O_RDWR | O_CREAT, &datadir.lock, ret_why, why_size);
    if (err != GR_OK)
        return err;
    err = load_identity(path, &wanted, &datadir, ret_why, why_size);
    if (err != GR_OK) {
        gr_datadir_close(&datadir);
        return err;
    }
    gr_datadir_file(path, "store", datadir.store_path);
    snprintf(datadir.path, sizeof(datadir.path), "%s", path);
    *ret = datadir;
    return GR_OK;
}

enum gr_err gr_datadir_new_store(struct gr_datadir *datadir, const struct gr_cluster *cluster,
    const char *name, const char *engine, char *ret_why, size_t why_size)
{
    char path[GR_DATADIR_PATH_BYTES];
    struct identity wanted = identity_of(datadir->format, cluster, name, engine);
    gr_datadir_file(datadir->path, "IDENTITY", path);
    return write_identity(path, &wanted, datadir, ret_why, why_size);
}

// One byte of the file where it stands: there is no moment at which it is half written, and a full
// disk has room for it.
enum gr_err gr_datadir_raise(
    struct gr_datadir *datadir, uint64_t format, char *ret_why, size_t why_size)
{
    gr_assert(format >= datadir->format && is_known(format)); // datadir-4
    static const char line[] = "\nformat = ";
    char path[GR_DATADIR_PATH_BYTES], *text = NULL;
    gr_datadir_file(datadir->path, "IDENTITY", path);
    enum gr_err err = gr_file_read(path, IDENTITY_BYTES_MAX, &text, ret_why, why_size);
    if (err != GR_OK)
        return err;
    const char *found = strstr(text, line), digit = (char)('0' + format);
    off_t at = found == NULL ? -1 : found + strlen(line) - text;
    gr_hook_memory(text, 0);
    if (at < 0) {
        snprintf(ret_why, why_size,
            "%.300s was modified: the line \"format = \" is missing. Restore that line.", path);
        return GR_ERR_INVALID;
    }
    int file = open(path, O_WRONLY | O_CLOEXEC);
    if (file < 0 || pwrite(file, &digit, 1, at) != 1 || fdatasync(file) != 0) {
        snprintf(ret_why, why_size, "Cannot write %.300s: %s.", path, strerror(errno));
        err = GR_ERR_IO;
    }
    if (file >= 0)
        close(file);
    if (err == GR_OK)
        datadir->format = format;
    return err;
}

enum gr_err gr_datadir_inspect(const char *path, struct gr_datadir *ret,
    struct gr_datadir_about *ret_about, char *ret_why, size_t why_size)
{
    struct gr_datadir datadir = {.lock = -1};
    struct identity found = {0};
    char *text = NULL;
    char file[GR_DATADIR_PATH_BYTES];
    if (strlen(path) >= sizeof(file) - 64) {
        snprintf(ret_why, why_size, "The path %.60s... is too long.", path);
        return GR_ERR_INVALID;
    }
    gr_datadir_file(path, "IDENTITY", file);
    enum gr_err err = gr_file_read(file, IDENTITY_BYTES_MAX, &text, ret_why, why_size);
    if (err == GR_OK)
        err = take_lock(path, O_RDONLY, &datadir.lock, ret_why, why_size);
    if (err == GR_OK && !parse_identity(text, &found)) {
        snprintf(ret_why, why_size,
            "Corruption detected in %.300s. Restore the file from a backup.", file);
        err = GR_ERR_FORMAT;
    }
    gr_hook_memory(text, 0);
    if (err == GR_OK)
        err = check_format(path, found.format, ret_why, why_size);
    if (err != GR_OK) {
        gr_datadir_close(&datadir);
        return err;
    }
    gr_datadir_file(path, "store", datadir.store_path);
    gr_datadir_file(path, "", datadir.path);
    datadir.format = found.format;
    *ret = datadir;
    *ret_about = found.about;
    return GR_OK;
}

void gr_datadir_close(struct gr_datadir *datadir)
{
    if (datadir->lock >= 0)
        close(datadir->lock);
    datadir->lock = -1;
}

// ---- runs ------------------------------------------------------------------------------------

// The row `run`: format, the number of the last run, and a hash of both.
static enum gr_err read_run(
    struct gr_store *store, struct gr_bytes key, uint32_t *ret_number, char *ret_why, size_t why)
{
    struct gr_store_value value;
    enum gr_err err = gr_store_get(store, key, GR_STORE_READ_ANY, &value);
    if (err == GR_ERR_NOT_FOUND) {
        *ret_number = 0;
        return GR_OK;
    }
    if (err != GR_OK) {
        snprintf(ret_why, why, "Cannot read the incarnation number from the store: %.300s.",
            gr_store_trouble(store));
        return err;
    }
    struct gr_reader reader = gr_reader_of(value.bytes);
    uint8_t format = gr_read_u8(&reader);
    uint32_t number = gr_read_u32(&reader);
    uint64_t hash = gr_read_u64(&reader);
    bool whole = gr_reader_done(&reader) && format == GR_DISK_FORMAT &&
                 hash == gr_hash64(gr_bytes(value.bytes.data, 5), 0) && number < UINT32_MAX;
    gr_store_value_done(store, &value);
    if (!whole) {
        snprintf(ret_why, why,
            "The incarnation number in the store is corrupt (checksum mismatch or invalid format).");
        return GR_ERR_CORRUPT;
    }
    *ret_number = number;
    return GR_OK;
}

static enum gr_err write_run(struct gr_store *store, struct gr_bytes key, uint32_t number)
{
    struct gr_writer row;
    gr_writer_init(&row, RUN_ROW_BYTES);
    gr_write_u8(&row, GR_DISK_FORMAT);
    gr_write_u32(&row, number);
    gr_write_u64(&row, gr_hash64(gr_writer_bytes(&row), 0));
    struct gr_store_batch *batch = gr_store_batch_new();
    gr_store_batch_put(batch, key, gr_writer_bytes(&row));
    uint64_t applied = 0, synced = 0;
    enum gr_err err = GR_ERR_STALLED;
    // A stall at the start ends when the engine has caught up with what the last run left it.
    for (int try = 0; err == GR_ERR_STALLED && try < 100; try++)
        err = gr_store_apply_patiently(store, batch, &applied);
    if (err == GR_OK)
        err = gr_store_sync(store, &synced);
    gr_assert(err != GR_OK || synced >= applied);
    gr_store_batch_free(batch);
    gr_writer_deinit(&row);
    return err;
}

enum gr_err gr_datadir_last_run(
    struct gr_store *store, uint32_t *ret_number, char *ret_why, size_t why_size)
{
    struct gr_arena arena = {0};
    struct gr_bytes key = gr_disk_meta_key(&arena, "run");
    enum gr_err err = read_run(store, key, ret_number, ret_why, why_size);
    gr_arena_deinit(&arena);
    return err;
}

enum gr_err gr_datadir_begin_run(
    struct gr_store *store, uint64_t *ret_run, char *ret_why, size_t why_size)
{
    struct gr_arena arena = {0};
    struct gr_bytes key = gr_disk_meta_key(&arena, "run");
    uint32_t number = 0;
    enum gr_err err = read_run(store, key, &number, ret_why, why_size);
    if (err == GR_OK) {
        number++;
        err = write_run(store, key, number);
        if (err != GR_OK)
            snprintf(ret_why, why_size, "Cannot start incarnation %u: %s (%.300s).", number,
                gr_err_info(err)->text, gr_store_trouble(store));
    }
    gr_arena_deinit(&arena);
    if (err == GR_OK)
        *ret_run = (uint64_t)number << 32 | (random_number() & UINT32_MAX);
    return err;
}
