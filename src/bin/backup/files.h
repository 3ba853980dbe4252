// The files of backup, restore, import and export. A function that returns an int returns an exit code,
// and has printed the reason unless it is 0.
#ifndef GR_BIN_BACKUP_FILES_H
#define GR_BIN_BACKUP_FILES_H

#include <limits.h>
#include <stdio.h>

#include "wire/backup/archive.h"

// ---- input -----------------------------------------------------------------------------------

struct gr_infile {
    const char *name; // for messages
    FILE *file;
    uint64_t size; // 0 if it is not a regular file, which can be read only once
    uint64_t at;
    int error;
    struct gr_input input;
    void (*on_read)(void *host); // may be NULL
    void *host;
};

// "-" is standard input. The struct must not move.
int gr_infile_open(struct gr_infile *in, const char *path);
// An empty temporary file that has no name in the file system.
int gr_infile_temporary(struct gr_infile *in, const char *name);
int gr_infile_append(struct gr_infile *in, struct gr_bytes bytes);
// Stores the rest of a pipe in a temporary file, so that it can be read several times.
int gr_infile_spool(struct gr_infile *pipe, struct gr_infile *ret);
int gr_infile_rewind(struct gr_infile *in);
void gr_infile_close(struct gr_infile *in);
// For a reader that has failed for that reason, or because of a read error.
int gr_infile_refuse(const struct gr_infile *in, const char *why);
double gr_infile_share(const struct gr_infile *in); // for gr_progress

// ---- output ----------------------------------------------------------------------------------

// A regular file is written as PATH.part, and gets its name only when it is complete.
struct gr_outfile {
    const char *path;
    char part[PATH_MAX]; // empty for a pipe or a device
    int fd;
    uint64_t size;
};

// "-" is standard output. An existing PATH.part is kept until gr_outfile_truncate.
int gr_outfile_open(struct gr_outfile *out, const char *path, bool resumes);
int gr_outfile_truncate(struct gr_outfile *out, uint64_t size);
// Empties `bytes`.
int gr_outfile_write(struct gr_outfile *out, struct gr_writer *bytes);
int gr_outfile_sync(const struct gr_outfile *out);
// Syncs it, and renames it to its path followed by `suffix`.
int gr_outfile_commit(struct gr_outfile *out, const char *suffix);
// An empty PATH.part is removed.
void gr_outfile_close(struct gr_outfile *out);
// Where the summary goes.
FILE *gr_outfile_console(const struct gr_outfile *out);

// ---- checkpoints for --resume ----------------------------------------------------------------

enum { GR_CHECKPOINT_NUMBERS = 8, GR_CHECKPOINT_TEXT_BYTES = 48 };

struct gr_checkpoint {
    char path[PATH_MAX];
    int64_t saved_ms;
    bool has_failed;
    uint64_t number[GR_CHECKPOINT_NUMBERS];
    char text[GR_CHECKPOINT_TEXT_BYTES];
};

// The directory of all checkpoints, which is created if possible.
const char *gr_checkpoint_directory(void);
// `identity` is a hash of everything that a resumed run must share with the interrupted one.
// True: an earlier run has left numbers and text, and `resumes` has asked for them.
bool gr_checkpoint_open(
    struct gr_checkpoint *checkpoint, const char *kind, uint64_t identity, bool resumes);
// The latest one is old enough to be replaced.
bool gr_checkpoint_is_due(const struct gr_checkpoint *checkpoint);
// A failure is reported once, and stops nothing.
void gr_checkpoint_save(struct gr_checkpoint *checkpoint);
void gr_checkpoint_remove(const struct gr_checkpoint *checkpoint);

#endif
