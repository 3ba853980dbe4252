// Input files, output files that appear only when they are complete, and checkpoints.
#include "bin/backup/files.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <libgen.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "bin/backup/report.h"
#include "bin/verb.h"
#include "shell/os/file.h"

enum { CHECKPOINT_MS = 500 };

static int cannot(const char *verb, const char *name)
{
    return gr_report(GR_EXIT_ERROR, "cannot %s %s: %s", verb, name, strerror(errno));
}

// ---- input -----------------------------------------------------------------------------------

static size_t read_file(void *host, uint8_t *to, size_t room)
{
    struct gr_infile *in = host;
    size_t size = fread(to, 1, room, in->file);
    if (size < room && ferror(in->file))
        in->error = errno;
    in->at += size;
    if (in->on_read != NULL)
        in->on_read(in->host);
    return size;
}

int gr_infile_open(struct gr_infile *in, const char *path)
{
    bool is_standard = strcmp(path, "-") == 0;
    struct stat status;
    *in =
        (struct gr_infile){.name = is_standard ? "standard input" : path, .input = {read_file, in}};
    if (is_standard && isatty(STDIN_FILENO))
        return gr_report(GR_EXIT_USAGE, "standard input is a terminal; name a file or use a pipe");
    in->file = is_standard ? stdin : fopen(path, "rbe");
    if (in->file == NULL || fstat(fileno(in->file), &status) != 0)
        return cannot("read", in->name);
    if (S_ISREG(status.st_mode) && ftello(in->file) == 0)
        in->size = (uint64_t)status.st_size;
    return GR_EXIT_OK;
}

static const char *temporary_directory(void)
{
    const char *directory = getenv("TMPDIR");
    return directory != NULL && directory[0] != 0 ? directory : "/var/tmp";
}

static int cannot_spool(const struct gr_infile *in)
{
    return gr_report(GR_EXIT_ERROR, "cannot store %s in %s: %s; TMPDIR selects another directory",
        in->name, temporary_directory(), strerror(errno));
}

int gr_infile_temporary(struct gr_infile *in, const char *name)
{
    char path[PATH_MAX];
    *in = (struct gr_infile){.name = name, .input = {read_file, in}};
    snprintf(path, sizeof path, "%s/gramme-XXXXXX", temporary_directory());
    int fd = mkstemp(path);
    if (fd < 0)
        return cannot_spool(in);
    (void)unlink(path);
    in->file = fdopen(fd, "w+b");
    gr_assert(in->file != NULL);
    return GR_EXIT_OK;
}

int gr_infile_append(struct gr_infile *in, struct gr_bytes bytes)
{
    in->size += bytes.size;
    bool is_written = bytes.size == 0 || fwrite(bytes.data, 1, bytes.size, in->file) == bytes.size;
    return is_written ? GR_EXIT_OK : cannot_spool(in);
}

int gr_infile_spool(struct gr_infile *pipe, struct gr_infile *ret)
{
    uint8_t piece[64 << 10];
    int code = gr_infile_temporary(ret, pipe->name);
    for (size_t size;
        code == GR_EXIT_OK && (size = pipe->input.read(pipe, piece, sizeof piece)) > 0;)
        code = gr_infile_append(ret, gr_bytes(piece, size));
    return code == GR_EXIT_OK && pipe->error != 0 ? gr_infile_refuse(pipe, "") : code;
}

int gr_infile_rewind(struct gr_infile *in)
{
    in->at = 0;
    return fseeko(in->file, 0, SEEK_SET) == 0 ? GR_EXIT_OK : cannot_spool(in);
}

void gr_infile_close(struct gr_infile *in)
{
    if (in->file != NULL && in->file != stdin)
        (void)fclose(in->file);
    in->file = NULL;
}

int gr_infile_refuse(const struct gr_infile *in, const char *why)
{
    return gr_report(
        GR_EXIT_ERROR, "cannot read %s: %s", in->name, in->error != 0 ? strerror(in->error) : why);
}

double gr_infile_share(const struct gr_infile *in)
{
    return in->size == 0 ? -1 : (double)in->at / (double)in->size;
}

// ---- output ----------------------------------------------------------------------------------

static const char *name_of(const struct gr_outfile *out)
{
    return out->part[0] != 0 ? out->part : out->fd == STDOUT_FILENO ? "standard output" : out->path;
}

int gr_outfile_open(struct gr_outfile *out, const char *path, bool resumes)
{
    struct stat status;
    *out = (struct gr_outfile){.path = path, .fd = -1};
    signal(SIGPIPE, SIG_IGN);
    signal(SIGXFSZ, SIG_IGN);
    bool is_standard = strcmp(path, "-") == 0 || strcmp(path, "/dev/stdout") == 0;
    if (is_standard || (stat(path, &status) == 0 && !S_ISREG(status.st_mode))) {
        if (resumes)
            return gr_report(GR_EXIT_USAGE, "--resume needs a regular file, not a pipe");
        out->fd = is_standard ? STDOUT_FILENO : open(path, O_WRONLY | O_CLOEXEC);
        if (out->fd >= 0 && isatty(out->fd))
            return gr_report(GR_EXIT_USAGE, "the output is a terminal; name a file or use a pipe");
        return out->fd < 0 ? cannot("write", path) : GR_EXIT_OK;
    }
    errno = ENAMETOOLONG;
    if (snprintf(out->part, sizeof out->part, "%s.part", path) < (int)sizeof out->part - 16)
        out->fd = open(out->part, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (out->fd < 0)
        return cannot("write", out->part);
    if (flock(out->fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        (void)close(out->fd);
        out->fd = -1;
        return gr_report(GR_EXIT_ERROR, "another process is writing %s", out->part);
    }
    (void)fchmod(out->fd, 0600); // some file systems have no modes
    if (fstat(out->fd, &status) != 0)
        return cannot("write", out->part);
    out->size = (uint64_t)status.st_size;
    return GR_EXIT_OK;
}

int gr_outfile_truncate(struct gr_outfile *out, uint64_t size)
{
    out->size = size;
    if (out->part[0] != 0 &&
        (ftruncate(out->fd, (off_t)size) != 0 || lseek(out->fd, (off_t)size, SEEK_SET) < 0))
        return cannot("write", out->part);
    return GR_EXIT_OK;
}

int gr_outfile_write(struct gr_outfile *out, struct gr_writer *bytes)
{
    gr_assert(!bytes->bad);
    for (size_t at = 0; at < bytes->size;) {
        ssize_t size = write(out->fd, bytes->data + at, bytes->size - at);
        if (size < 0 && errno != EINTR)
            return cannot("write", name_of(out));
        at += (size_t)GR_MAX(size, 0);
        out->size += (uint64_t)GR_MAX(size, 0);
    }
    gr_writer_clear(bytes);
    return GR_EXIT_OK;
}

int gr_outfile_sync(const struct gr_outfile *out)
{
    bool is_synced = fdatasync(out->fd) == 0 || errno == EINVAL || errno == EROFS; // a pipe
    return is_synced ? GR_EXIT_OK : cannot("write", name_of(out));
}

int gr_outfile_commit(struct gr_outfile *out, const char *suffix)
{
    char path[PATH_MAX];
    int code = gr_outfile_sync(out);
    if (code != GR_EXIT_OK || out->part[0] == 0)
        return code;
    snprintf(path, sizeof path, "%s%s", out->path, suffix);
    if (rename(out->part, path) != 0)
        return cannot("create", path);
    int directory = open(dirname(path), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory >= 0 && fsync(directory) != 0 && errno != EINVAL)
        code = cannot("sync the directory of", out->path);
    if (directory >= 0)
        (void)close(directory);
    return code;
}

void gr_outfile_close(struct gr_outfile *out)
{
    if (out->fd >= 0 && out->part[0] != 0 && out->size == 0)
        (void)unlink(out->part);
    if (out->fd > STDERR_FILENO)
        (void)close(out->fd);
    out->fd = -1;
}

FILE *gr_outfile_console(const struct gr_outfile *out)
{
    return out->fd == STDOUT_FILENO ? stderr : stdout;
}

// ---- checkpoints -----------------------------------------------------------------------------

const char *gr_checkpoint_directory(void)
{
    static char path[PATH_MAX - 64];
    const char *state = getenv("XDG_STATE_HOME"), *home = getenv("HOME");
    if (state != NULL && state[0] != 0)
        snprintf(path, sizeof path, "%s/gramme/", state);
    else
        snprintf(path, sizeof path, "%s/.local/state/gramme/", home != NULL ? home : ".");
    for (char *slash = path; (slash = strchr(slash + 1, '/')) != NULL; *slash = '/') {
        *slash = 0;
        (void)mkdir(path, 0700);
    }
    path[strlen(path) - 1] = 0;
    return path;
}

bool gr_checkpoint_open(
    struct gr_checkpoint *checkpoint, const char *kind, uint64_t identity, bool resumes)
{
    char why[PATH_MAX + 100];
    uint8_t *bytes = NULL;
    size_t size = 0;
    *checkpoint = (struct gr_checkpoint){.saved_ms = gr_report_now_ms()};
    snprintf(checkpoint->path, sizeof checkpoint->path, "%s/%s-%016" PRIx64,
        gr_checkpoint_directory(), kind, identity);
    if (!resumes)
        return false;
    bool exists =
        gr_file_read_bytes(checkpoint->path, 4096, &bytes, &size, why, sizeof why) == GR_OK;
    bool is_valid = exists && size == sizeof checkpoint->number + sizeof checkpoint->text;
    if (is_valid) {
        memcpy(checkpoint->number, bytes, sizeof checkpoint->number);
        memcpy(checkpoint->text, bytes + sizeof checkpoint->number, sizeof checkpoint->text - 1);
    } else {
        gr_report(
            0, "no interrupted %s with these options was found; starting from the beginning", kind);
    }
    gr_hook_memory(bytes, 0);
    return is_valid;
}

bool gr_checkpoint_is_due(const struct gr_checkpoint *checkpoint)
{
    return gr_report_now_ms() - checkpoint->saved_ms >= CHECKPOINT_MS;
}

void gr_checkpoint_save(struct gr_checkpoint *checkpoint)
{
    char why[PATH_MAX + 100];
    uint8_t bytes[sizeof checkpoint->number + sizeof checkpoint->text];
    memcpy(bytes, checkpoint->number, sizeof checkpoint->number);
    memcpy(bytes + sizeof checkpoint->number, checkpoint->text, sizeof checkpoint->text);
    enum gr_err err =
        gr_file_write_bytes(checkpoint->path, gr_bytes(bytes, sizeof bytes), 0600, why, sizeof why);
    if (err != GR_OK && !checkpoint->has_failed)
        gr_report(0, "warning: progress is not saved for --resume. %s", why);
    checkpoint->has_failed |= err != GR_OK;
    checkpoint->saved_ms = gr_report_now_ms();
}

void gr_checkpoint_remove(const struct gr_checkpoint *checkpoint)
{
    (void)unlink(checkpoint->path);
}
