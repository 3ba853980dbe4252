// The data directory: whose it is, and that only one process uses it.
//
//     IDENTITY   flat text: format, cluster, name, store, engine, partitions
//     LOCK       held with flock while the process lives; empty after a clean shutdown
//     store/     the engine's files
//     FACTS      what this node knew of the cluster when it last ran; see facts.h
//     METADATA_LOST, ACCEPT_METADATA_LOSS    see recovery.c
//     ACCESS     users and the CA, until the node has taken them into FACTS; see guard.c
//     ca.pem     what clients are to trust, if the cluster has a CA of its own
//     cluster    the cluster file, unless the settings name another
//     audit-*    see audit.c
//     SALVAGE, SALVAGED, store.new, store.rescue, store.damaged-*    see salvage.h
#ifndef GR_SHELL_DATADIR_H
#define GR_SHELL_DATADIR_H

#include "core/data/clock.h"
#include "shell/config/cluster.h"
#include "store/store.h"

enum {
    GR_DATADIR_FORMAT = 7,      // goes with GR_SPOKEN_NEWEST: begins at the switchover (switch.c)
    GR_DATADIR_FORMAT_BASE = 6, // goes with GR_SPOKEN_OLDEST: a new directory has it (switch-6)
    GR_DATADIR_FORMAT_EARLY_ROWS = 4, // the first whose expiry rows may be early (write-1)
    GR_DATADIR_FORMAT_MIN = 2,        // the oldest that opens; it is raised before the first write
    GR_DATADIR_PATH_BYTES = 1200,
};

#define GR_FILE_ACCESS  "ACCESS"
#define GR_FILE_CA      "ca.pem"
#define GR_FILE_CLUSTER "cluster"

struct gr_datadir {
    uint64_t format;
    int lock;          // file descriptor
    uint64_t store_id; // random, made with the store; never 0
    bool created;      // this start made it
    char path[GR_DATADIR_PATH_BYTES];
    char store_path[GR_DATADIR_PATH_BYTES];
};

void gr_datadir_file(const char *dir, const char *name, char ret[GR_DATADIR_PATH_BYTES]);
// For files that come before a node's first start: it is a data directory, or is made to become one. Errors as below.
[[nodiscard]] enum gr_err gr_datadir_prepare(const char *path, char *ret_why, size_t why_size);
// Opens the directory for the member `name` of the cluster, or makes it (one level) when it is not
// there or empty. A store that forgets everything (engine "memory") gets a new store id each time.
// On failure nothing is held and ret_why holds one sentence that says what to do: GR_ERR_LOCKED
// (another process), GR_ERR_FORMAT (a newer format, another cluster, member or engine),
// GR_ERR_INVALID (not a data directory, or its IDENTITY is damaged), GR_ERR_NOT_FOUND, GR_ERR_IO,
// GR_ERR_NO_SPACE.
[[nodiscard]] enum gr_err gr_datadir_open(const char *path, const struct gr_cluster *cluster,
    const char *name, const char *engine, struct gr_datadir *ret, char *ret_why, size_t why_size);
// The store is another one from now on: writes a new store id into IDENTITY. Arguments as above.
[[nodiscard]] enum gr_err gr_datadir_new_store(struct gr_datadir *datadir,
    const struct gr_cluster *cluster, const char *name, const char *engine, char *ret_why,
    size_t why_size);
// Durable when this returns: the directory has `format`, which must not be below its current one.
// Needs no space on the disk. GR_ERR_INVALID (IDENTITY was changed by hand), or as of gr_file_read.
[[nodiscard]] enum gr_err gr_datadir_raise(
    struct gr_datadir *datadir, uint64_t format, char *ret_why, size_t why_size);
// What a directory says that it is.
struct gr_datadir_about {
    char cluster[2 * GR_CLUSTER_ID_BYTES + 1];
    char name[GR_NAME_BYTES_MAX + 1];
    char store[17];
    char engine[32];
    uint64_t partitions;
};
// Takes the lock of a data directory without changing anything in it, and reads what it is. Errors
// as of gr_datadir_open.
[[nodiscard]] enum gr_err gr_datadir_inspect(const char *path, struct gr_datadir *ret,
    struct gr_datadir_about *ret_about, char *ret_why, size_t why_size);
// Records that a node uses the open directory, or that it has shut down cleanly. Returns the previous
// state. The record is only for the log, so a failure to write it is ignored.
bool gr_datadir_set_in_use(const struct gr_datadir *datadir, bool in_use);
// Lets the directory go; the store must be closed.
void gr_datadir_close(struct gr_datadir *datadir);

// The number of the last run, 0 if there was none. GR_ERR_CORRUPT, or what reading gave; ret_why
// holds one sentence then.
[[nodiscard]] enum gr_err gr_datadir_last_run(
    struct gr_store *store, uint32_t *ret_number, char *ret_why, size_t why_size);
// Begins a run of an open store: the next run number and 32 random bits, durable in the store when
// this returns. On failure ret_why holds one sentence.
[[nodiscard]] enum gr_err gr_datadir_begin_run(
    struct gr_store *store, uint64_t *ret_run, char *ret_why, size_t why_size);

#endif
