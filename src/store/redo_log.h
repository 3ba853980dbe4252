// The redo log: two files that take turns, each with one generation of synced batches. Private to the store.
//
// One thread at a time writes. Another may prepare the file that is not being written.
#ifndef GR_STORE_REDO_LOG_H
#define GR_STORE_REDO_LOG_H

#include "base/bytes.h"
#include "base/error.h"

enum {
    GR_REDO_BLOCK_BYTES = 4096, // the unit of direct I/O
    GR_REDO_HEADER_BYTES = 36,  // of a frame
};

struct gr_redo_log {
    uint64_t salt;       // random, and not 0; the same in all frames of a store
    uint64_t generation; // that is being written, in file[generation % 2]
    uint64_t end;        // of its last frame
    int file[2];
    uint64_t size[2];
    uint8_t
        *staging; // begins with the last block, as far as it is filled. NULL: the log is not open.
    bool is_sealed; // The last frame has no rows (redo_log-4).
};

// These return 0 or an errno. After a failure, the log may only be closed.

// Makes both files in `dir`, for that generation and the next.
int gr_redo_create(struct gr_redo_log *log, const char *dir, uint64_t salt, uint64_t generation);
// Appends a frame and syncs it. With `ends`, the next generation begins, whose file must be prepared.
int gr_redo_write(struct gr_redo_log *log, struct gr_bytes rows, bool ends);
// Gives the file of generation - 2 to that generation, and shortens it to about `bytes_max`.
int gr_redo_prepare(struct gr_redo_log *log, uint64_t generation, uint64_t bytes_max);
// Returns the unused space of both files. The other file must be prepared.
int gr_redo_shorten(struct gr_redo_log *log);
void gr_redo_close(struct gr_redo_log *log);

struct gr_redo_replay {
    void *host;
    bool (*take)(void *host, struct gr_bytes rows); // False: they are malformed.
    void (*end_generation)(void *host);             // The rows that follow belong to the next.
    uint64_t salt;                                  // 0: the store has no checkpoint
    uint64_t checkpoint; // the last generation that the store's tables have completely
    bool read_only;
    bool damaged; // with read_only: whatever is intact is replayed
};

// Replays the generations after the checkpoint. With a checkpoint and without read_only, the log is then
// open. *ret_is_prepared: so is the other file. On failure, ret_why has the cause: GR_ERR_CORRUPT, GR_ERR_IO.
[[nodiscard]] enum gr_err gr_redo_open(struct gr_redo_log *log, const char *dir,
    const struct gr_redo_replay *replay, bool *ret_is_prepared, char *ret_why, size_t why_size);

// The names of the files.
extern const char gr_redo_names[2][8];

// ---- frames (redo_frames.c) --------------------------------------------------------------------

struct gr_redo_frame {
    uint64_t generation;
    bool ends; // its generation
    struct gr_bytes rows;
};

void gr_redo_frame_header(uint8_t ret[GR_REDO_HEADER_BYTES], uint64_t salt, uint64_t offset,
    const struct gr_redo_frame *frame);

// What one file has of one generation.
struct gr_redo_extent {
    uint64_t end; // of the last frame that was replayed
    bool ends, has_rows, is_sealed;
    const char *damage; // NULL, or what is wrong
};

// The generation of the file's first frame; 0: that is damaged. With `any`, the highest in the file.
uint64_t gr_redo_file_generation(struct gr_bytes file, uint64_t salt, bool any);
// The salt that the file's first frame has; 0: that is damaged.
uint64_t gr_redo_file_salt(struct gr_bytes file);
struct gr_redo_extent gr_redo_file_replay(
    struct gr_bytes file, uint64_t generation, const struct gr_redo_replay *replay);

#endif
