// Comparisons of a cluster with a live Redis that write nothing. A function that returns an int returns an
// exit code, and has printed the reason unless it is 0. A difference is no failure.
#ifndef GR_BIN_IMPORT_VERIFY_H
#define GR_BIN_IMPORT_VERIFY_H

#include "bin/import/import.h"

// ---- questions.c: does the source have what the cluster has? ------------------------------------

enum { GR_DIFFERENCES_MAX = 1000 }; // a comparison stops after about so many

// The caller sets the first three fields, and zeroes the rest.
struct gr_comparison {
    struct gr_source *source;
    FILE *list;       // gets a line for each difference
    bool only_losses; // keys that only the source has do not count
    uint64_t keys, missing, extra, different;
    uint64_t unread;   // paged keys of a sample, whose elements were not compared
    bool is_cut_short; // a sample has reached its limit in bytes
    struct gr_questions *questions;
};

static inline uint64_t gr_compare_differences(const struct gr_comparison *comparison)
{
    return comparison->missing + comparison->extra + comparison->different;
}

// An entry of the cluster. Its result may be counted later.
int gr_compare_add(struct gr_comparison *comparison, const struct gr_backup_entry *entry);
// Sends the questions so far, so that the source answers them while the cluster is read.
void gr_compare_send(const struct gr_comparison *comparison);
// Counts all results unless `code` is a failure, and frees the questions. More entries may follow.
int gr_compare_end(struct gr_comparison *comparison, int code);

// ---- verify.c: which keys are compared --------------------------------------------------------

// All keys of the source, and those of the cluster in the databases that the import is responsible for.
int gr_verify_all(struct gr_comparison *comparison);
// Some keys of each database of each shard.
int gr_verify_sample(struct gr_comparison *comparison);
// gramme import --verify. Here a difference is a failure.
int gr_verify(struct gr_source *source);

// ---- cutover.c: may the clients switch? -------------------------------------------------------

struct gr_cutover {
    struct gr_source *source;
    struct gr_health *before; // of each shard, in the source's arena
    int64_t began_ms;
    uint64_t writes; // source->writes, when the stream was drained
    bool has_writes;
    const char *failure;    // for the process that has asked
    struct gr_writer notes; // lines for it; the caller initializes and frees them
};

// Before the stream is drained.
int gr_cutover_begin(struct gr_cutover *cutover);
// When the cluster should have everything.
int gr_cutover_check(struct gr_cutover *cutover);

#endif
