// The files of the redo log. See redo_log.h; redo_frames.c has the format.
//
// A file is filled with zeros ahead of its frames, and then overwritten with direct I/O. A sync thus allocates no
// block and changes no inode, which costs a third of the CPU time of an append. The last block is written again with
// the next frame. That relies on the disk to leave each sector either old or new when the power fails.
//
//   redo_log-1  A sync writes one frame, and only after the frame before it is durable. Only the last frame can
//       therefore be torn.
//   redo_log-2  A frame has the salt of its store and its generation. Neither an earlier generation in the file nor
//       a client's value can be taken for a frame.
//   redo_log-3  A bad frame before an intact one of its generation was durable, so it is corruption.
//   redo_log-4  An idle log gets a frame without rows, so that redo_log-3 also covers the last rows.
//   redo_log-5  A file is durably extended before a frame would enter its last block. Any other file is truncated.
//   redo_log-6  A file is prepared for a generation, with a frame without rows, before the previous generation ends.
//       The last frame of that one says that it ends. A missing, damaged or outdated file is therefore corruption.
//   redo_log-7  A file is prepared only after the checkpoint has passed the generation that it had.
//
// Owns: both files, and STAGING_BYTES. Opening reads one file at a time into memory.
#include "store/redo_log.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum {
    BLOCK = GR_REDO_BLOCK_BYTES,
    STAGING_BYTES = 256 << 10,
    FILE_BYTES_MIN = 4 * BLOCK,
    GROWTH_BYTES_MAX = 1 << 20, // A file doubles until then.
};

const char gr_redo_names[2][8] = {"REDO-0", "REDO-1"};

static uint64_t in_blocks(uint64_t bytes)
{
    return (bytes + BLOCK - 1) / BLOCK * BLOCK;
}

static uint8_t *new_blocks(uint64_t bytes)
{
    uint8_t *blocks = aligned_alloc(BLOCK, GR_MAX(in_blocks(bytes), (uint64_t)BLOCK));
    gr_assert(blocks != NULL);
    return blocks;
}

// Returns -1 and sets errno on failure.
static int open_file(const char *dir, int index, int flags)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%s", dir, gr_redo_names[index]);
    int file = open(path, flags | O_CLOEXEC, 0600);
    if (file >= 0) // A file system without direct I/O refuses this, and uses its cache.
        (void)fcntl(file, F_SETFL, O_DIRECT);
    return file;
}

// ---- writing ---------------------------------------------------------------------------------

static int write_all(int file, const uint8_t *blocks, uint64_t size, uint64_t offset)
{
    for (uint64_t done = 0; done < size;) {
        ssize_t written = pwrite(file, blocks + done, size - done, (off_t)(offset + done));
        if (written <= 0)
            return written < 0 ? errno : EIO;
        done += (uint64_t)written;
    }
    return 0;
}

static int sync_file(int file)
{
    return fdatasync(file) == 0 ? 0 : errno;
}

// redo_log-5.
static int extend(struct gr_redo_log *log, int index, uint64_t end)
{
    alignas(BLOCK) static uint8_t zeros[STAGING_BYTES]; // never written, so it takes no memory
    uint64_t size = log->size[index];
    if (end + BLOCK <= size)
        return 0;
    uint64_t wanted = in_blocks(end) + GR_MAX(GR_MIN(size, GROWTH_BYTES_MAX), FILE_BYTES_MIN);
    int error = 0;
    size = GR_MAX(size, end - end % BLOCK); // A large frame fills the hole itself.
    for (; size < wanted && error == 0; size += sizeof zeros)
        error = write_all(log->file[index], zeros, GR_MIN(wanted - size, sizeof zeros), size);
    log->size[index] = wanted;
    return error != 0 ? error : sync_file(log->file[index]);
}

static void put_first_frame(const struct gr_redo_log *log, uint64_t generation, uint8_t *block)
{
    gr_redo_frame_header(block, log->salt, 0, &(struct gr_redo_frame){.generation = generation});
}

static void begin_generation(struct gr_redo_log *log, uint64_t generation)
{
    log->generation = generation;
    log->end = GR_REDO_HEADER_BYTES;
    log->is_sealed = true;
    put_first_frame(log, generation, log->staging);
}

// Writes the staging area whenever it is full.
static int stage(struct gr_redo_log *log, struct gr_bytes bytes, uint64_t *begin)
{
    while (bytes.size > 0) {
        size_t used = log->end - *begin, size = GR_MIN(bytes.size, STAGING_BYTES - used);
        memcpy(log->staging + used, bytes.data, size);
        bytes = gr_bytes(bytes.data + size, bytes.size - size);
        log->end += size;
        if (used + size < STAGING_BYTES)
            continue;
        int error = write_all(log->file[log->generation % 2], log->staging, STAGING_BYTES, *begin);
        if (error != 0)
            return error;
        *begin = log->end;
    }
    return 0;
}

// redo_log-1.
int gr_redo_write(struct gr_redo_log *log, struct gr_bytes rows, bool ends)
{
    int index = (int)(log->generation % 2);
    uint8_t header[GR_REDO_HEADER_BYTES];
    gr_redo_frame_header(
        header, log->salt, log->end, &(struct gr_redo_frame){log->generation, ends, rows});
    uint64_t begin = log->end - log->end % BLOCK; // the offset of the staging area in the file
    int error = extend(log, index, log->end + sizeof header + rows.size);
    error = error != 0 ? error : stage(log, gr_bytes(header, sizeof header), &begin);
    error = error != 0 ? error : stage(log, rows, &begin);
    if (error != 0)
        return error;
    size_t used = log->end - begin, tail = used % BLOCK;
    memset(log->staging + used, 0, in_blocks(used) - used);
    error = write_all(log->file[index], log->staging, in_blocks(used), begin);
    memmove(log->staging, log->staging + used - tail, tail);
    log->is_sealed = rows.size == 0;
    if (ends)
        begin_generation(log, log->generation + 1);
    return error != 0 ? error : sync_file(log->file[index]);
}

// The caller syncs the file.
static int shorten(struct gr_redo_log *log, int index, uint64_t bytes_max)
{
    bytes_max = GR_MAX(in_blocks(bytes_max), (uint64_t)FILE_BYTES_MIN);
    if (log->size[index] <= bytes_max)
        return 0;
    log->size[index] = bytes_max;
    return ftruncate(log->file[index], (off_t)bytes_max) == 0 ? 0 : errno;
}

// redo_log-6.
int gr_redo_prepare(struct gr_redo_log *log, uint64_t generation, uint64_t bytes_max)
{
    int index = (int)(generation % 2);
    alignas(BLOCK) uint8_t block[BLOCK] = {};
    put_first_frame(log, generation, block);
    int error = extend(log, index, BLOCK);
    error = error != 0 ? error : write_all(log->file[index], block, BLOCK, 0);
    error = error != 0 ? error : shorten(log, index, bytes_max);
    return error != 0 ? error : sync_file(log->file[index]);
}

int gr_redo_shorten(struct gr_redo_log *log)
{
    int index = (int)(log->generation % 2);
    int error = shorten(log, index, log->end + FILE_BYTES_MIN); // redo_log-5
    error = error != 0 ? error : sync_file(log->file[index]);
    return error != 0 ? error : gr_redo_prepare(log, log->generation + 1, 0);
}

static void init(struct gr_redo_log *log, uint64_t salt)
{
    *log = (struct gr_redo_log){.salt = salt, .file = {-1, -1}};
    log->staging = new_blocks(STAGING_BYTES);
}

int gr_redo_create(struct gr_redo_log *log, const char *dir, uint64_t salt, uint64_t generation)
{
    init(log, salt);
    int error = 0;
    for (uint64_t each = generation; each < generation + 2 && error == 0; each++) {
        log->file[each % 2] = open_file(dir, (int)(each % 2), O_RDWR | O_CREAT | O_TRUNC);
        error = log->file[each % 2] < 0 ? errno : gr_redo_prepare(log, each, UINT32_MAX);
    }
    int folder = error != 0 ? -1 : open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (error == 0 && (folder < 0 || fsync(folder) != 0))
        error = errno;
    if (folder >= 0)
        close(folder);
    begin_generation(log, generation);
    return error;
}

void gr_redo_close(struct gr_redo_log *log)
{
    for (int index = 0; index < 2 && log->staging != NULL; index++)
        if (log->file[index] >= 0)
            close(log->file[index]);
    free(log->staging);
    log->staging = NULL;
}

// ---- opening ---------------------------------------------------------------------------------

struct opening {
    struct gr_redo_log *log;
    const char *dir;
    struct gr_redo_replay replay;
    // Of the file that was read last.
    int index;
    struct gr_bytes file;
    const char *damage;
    int error; // that is no damage
};

// A block that cannot be read becomes zeros. False: there was one.
static bool read_blocks(int file, uint8_t *blocks, uint64_t size, uint64_t offset)
{
    if (pread(file, blocks, size, (off_t)offset) == (ssize_t)size)
        return true;
    for (uint64_t at = 0; at < size; at += BLOCK)
        if (pread(file, blocks + at, BLOCK, (off_t)(offset + at)) != BLOCK)
            memset(blocks + at, 0, BLOCK);
    return false;
}

// Reads the file of that generation in place of the previous one. False: it has failed.
static bool read_file(struct opening *o, uint64_t generation)
{
    struct stat about;
    free((void *)o->file.data);
    o->file = (struct gr_bytes){};
    o->index = (int)(generation % 2);
    int *file = &o->log->file[o->index];
    if (*file < 0)
        *file = open_file(o->dir, o->index, o->replay.read_only ? O_RDONLY : O_RDWR);
    if (*file < 0 || fstat(*file, &about) != 0) {
        o->damage = errno == ENOENT ? "is missing" : errno == EIO ? "cannot be read" : NULL;
        o->error = o->damage == NULL ? errno : 0;
        return false;
    }
    uint64_t size = o->log->size[o->index] = (uint64_t)about.st_size / BLOCK * BLOCK;
    uint8_t *blocks = new_blocks(size);
    o->file = gr_bytes(blocks, size);
    for (uint64_t at = 0; at < size; at += GROWTH_BYTES_MAX)
        if (!read_blocks(*file, blocks + at, GR_MIN(size - at, (uint64_t)GROWTH_BYTES_MAX), at))
            o->damage = "cannot be read";
    return o->damage == NULL;
}

// The log continues behind the last intact frame of the file that was read last.
static struct gr_redo_extent replay_file(struct opening *o, uint64_t generation)
{
    struct gr_redo_extent extent = gr_redo_file_replay(o->file, generation, &o->replay);
    o->damage = extent.damage;
    o->log->generation = generation;
    o->log->end = extent.end;
    o->log->is_sealed = extent.is_sealed;
    if (o->damage == NULL)
        memcpy(o->log->staging, o->file.data + extent.end - extent.end % BLOCK, extent.end % BLOCK);
    return extent;
}

static bool refuse_rows(void *host, struct gr_bytes rows)
{
    (void)host, (void)rows;
    return false;
}

// The file that was read last has rows, or damage, in a generation that has not begun.
static bool is_used(const struct opening *o, uint64_t salt, uint64_t generation)
{
    struct gr_redo_replay probe = {.take = refuse_rows, .salt = salt};
    struct gr_redo_extent extent = gr_redo_file_replay(o->file, generation, &probe);
    return extent.damage != NULL || extent.ends;
}

// redo_log-6, redo_log-7. Returns true if the file that is not being written is prepared.
static bool replay_intact(struct opening *o)
{
    static const char mismatch[] = "is damaged, or does not match the store's tables";
    uint64_t first = o->replay.checkpoint + 1, salt = o->replay.salt;
    if (!read_file(o, first))
        return false;
    if (gr_redo_file_generation(o->file, salt, false) != first) {
        o->damage = mismatch;
        return false;
    }
    bool ends = replay_file(o, first).ends;
    if (o->damage != NULL || !read_file(o, first + 1))
        return false;
    uint64_t other = gr_redo_file_generation(o->file, salt, false);
    if (other != first + 1 && (ends || other == 0 || other != first - 1)) {
        o->damage = mismatch;
    } else if (ends) {
        o->replay.end_generation(o->replay.host);
        if (replay_file(o, first + 1).ends)
            o->damage = mismatch;
    } else if (other == first + 1 && is_used(o, salt, other)) {
        o->damage = "continues a log whose end is lost";
    }
    return !ends && other == first + 1;
}

// A crash can leave new files before the first checkpoint. Files with rows mean that the checkpoint is lost.
static void expect_no_rows(struct opening *o)
{
    for (uint64_t generation = 1; generation <= 2 && o->error == 0; generation++) {
        bool exists = read_file(o, generation);
        uint64_t salt = gr_redo_file_salt(o->file);
        o->damage = NULL;
        if (exists && salt != 0 &&
            (gr_redo_file_generation(o->file, salt, false) != generation ||
                is_used(o, salt, generation))) {
            o->damage = "has rows, but the store's tables have no checkpoint";
            return;
        }
    }
}

static void replay_damaged(struct opening *o)
{
    uint64_t generation[2] = {};
    for (uint64_t index = 0; index < 2 && o->replay.salt == 0 && o->error == 0; index++) {
        (void)read_file(o, index);
        o->replay.salt = gr_redo_file_salt(o->file);
    }
    for (uint64_t index = 0; index < 2 && o->replay.salt != 0 && o->error == 0; index++) {
        (void)read_file(o, index);
        generation[index] = gr_redo_file_generation(o->file, o->replay.salt, true);
    }
    uint64_t older = generation[1] < generation[0];
    for (uint64_t index = older; index < older + 2 && o->error == 0; index++) {
        if (generation[index % 2] <= o->replay.checkpoint)
            continue;
        (void)read_file(o, index);
        (void)gr_redo_file_replay(o->file, generation[index % 2], &o->replay);
    }
    o->damage = NULL;
}

enum gr_err gr_redo_open(struct gr_redo_log *log, const char *dir,
    const struct gr_redo_replay *replay, bool *ret_is_prepared, char *ret_why, size_t why_size)
{
    struct opening o = {.log = log, .dir = dir, .replay = *replay};
    init(log, replay->salt);
    *ret_is_prepared = false;
    if (replay->damaged)
        replay_damaged(&o);
    else if (replay->salt == 0)
        expect_no_rows(&o);
    else
        *ret_is_prepared = replay_intact(&o);
    free((void *)o.file.data);
    bool stays_open = o.damage == NULL && o.error == 0 && replay->salt != 0 && !replay->read_only;
    // A process that was killed may not have synced its last frame, which now counts as durable.
    for (int index = 0; index < 2 && stays_open && o.error == 0; index++)
        o.error = sync_file(log->file[o.index = index]);
    if (!stays_open || o.error != 0)
        gr_redo_close(log);
    if (o.error != 0)
        snprintf(ret_why, why_size, "IO error: %s: %s", gr_redo_names[o.index], strerror(o.error));
    else if (o.damage != NULL)
        snprintf(ret_why, why_size, "the redo log %s %s", gr_redo_names[o.index], o.damage);
    return o.error != 0 ? GR_ERR_IO : o.damage != NULL ? GR_ERR_CORRUPT : GR_OK;
}
