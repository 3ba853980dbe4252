// What backup, restore, import and export share: the cluster, and the entries that go to and from it.
// A function that returns an int returns an exit code, and has printed the reason unless it is 0.
#ifndef GR_BIN_BACKUP_TRANSFER_H
#define GR_BIN_BACKUP_TRANSFER_H

#include "bin/ask.h"
#include "bin/backup/files.h"
#include "bin/backup/pipe.h"
#include "bin/backup/report.h"
#include "core/data/bucket.h"
#include "core/data/patterns.h"
#include "wire/resp.h"

// It must not keep the entry.
struct gr_visitor {
    int (*visit)(void *host, const struct gr_backup_entry *entry);
    void *host;
};

// ---- filter.c: --db, --bucket, --match and --into-db -----------------------------------------

enum { GR_BUCKET_NAME_BYTES = 2 + GR_DECIMAL_BYTES + 1 };

// It must not move.
struct gr_filter {
    struct gr_bytes bucket, into; // empty: all; unchanged. A zero byte follows each.
    const char *match;            // NULL: all
    char room[2][GR_BUCKET_NAME_BYTES];
};

int gr_filter_init(struct gr_filter *filter, const struct gr_options *options);
bool gr_filter_accepts(const struct gr_filter *filter, struct gr_bytes bucket, struct gr_bytes key);
// The bucket that a key of this one goes to.
struct gr_bytes gr_filter_target(const struct gr_filter *filter, struct gr_bytes bucket);
uint64_t gr_filter_hash(const struct gr_filter *filter, uint64_t seed);
// The name may be in `room`.
struct gr_bytes gr_database_bucket(uint64_t database, char room[GR_BUCKET_NAME_BYTES]);

// ---- parts.c: a collection of any size as entries of bounded size ----------------------------

enum { GR_PART_ITEMS = 5000, GR_PART_BYTES = 1 << 20 };

// Zeroed except for `to` at first.
struct gr_parts {
    struct gr_visitor to;
    struct gr_backup_entry entry;
    struct gr_arena names, arena;
    struct gr_item *item;
    size_t bytes;
};

// Only the bucket, key, type, origin and expiry time of `head` are used.
void gr_parts_begin(struct gr_parts *parts, const struct gr_backup_entry *head);
int gr_parts_add(struct gr_parts *parts, const struct gr_item *item);
// A collection without items has no entry.
int gr_parts_end(struct gr_parts *parts);
void gr_parts_deinit(struct gr_parts *parts);

// ---- target.c: a cluster, through whichever node answers -------------------------------------

enum { GR_TARGET_LANES = 4 };

struct gr_target {
    const struct gr_options *options;
    struct gr_pipe lane[GR_TARGET_LANES]; // connections to one node
    struct gr_pipe pages;                 // one more, for the pages of a walk
    gr_cursor requested;                  // the page whose reply is unread, or GR_CURSOR_END
    enum { GR_WALK_NEEDS_R, GR_WALK_PREFERS_R, GR_WALK_NEEDS_ONE } quorum; // of a page
    struct gr_status_member *member;
    int member_count, next_member;
    char id[33];
    int64_t w, databases, value_max;
    int64_t pepper_id;           // equal in clusters whose password hashes are compatible
    int64_t load_elements;       // of one GR.LOAD with several parts
    struct gr_patterns strict;   // when it was opened
    struct gr_arena arena;       // of `strict`
    int64_t clock_ms;            // the cluster's time minus gr_report_now_ms
    int64_t patience_ms;         // for which a failing command is repeated
    int64_t failing_since_ms;    // 0: the latest command has succeeded
    int64_t next_read_us;        // when background_bandwidth allows the next read of a walk
    bool has_lowered_quorum;     // a page was read while one replica was enough
    bool has_lost_replies;       // so a command may still be executed later
    void (*on_wait)(void *host); // may be NULL
    void *host;
};

// gr_target_close must follow, also after a failure.
int gr_target_open(struct gr_target *target, const struct gr_options *options);
void gr_target_close(struct gr_target *target);
struct gr_wall gr_target_now(const struct gr_target *target);
// A command on that lane has failed. 0: it may be sent again, on new connections.
int gr_target_recover(struct gr_target *target, const struct gr_pipe *lane);
// A command that can be repeated. The reply is valid until the next command.
int gr_target_call(struct gr_target *target, const struct gr_bytes *word, size_t count,
    const struct gr_reply **ret);
bool gr_target_is_strict(const struct gr_target *target, const struct gr_backup_entry *entry);
// NULL, or the limit that keeps the entry out of this cluster.
const char *gr_target_refuses(const struct gr_target *target, const struct gr_backup_entry *entry);
// 0 if the map has no such number.
int64_t gr_reply_number(const struct gr_reply *map, const char *name);

// ---- absent.c: members that a walk has missed ------------------------------------------------

#define GR_ABSENT_TIMEOUT "hinted handoff did not finish in time"

// Zeroed at first. Its owner frees the arena.
struct gr_absent {
    struct gr_arena arena;
    struct gr_bytes name[GR_MEMBERS_MAX];
    uint32_t count;
    bool has_timed_out; // the wait for hints
};

void gr_absent_add(struct gr_absent *absent, struct gr_bytes name);
// Call it before the walk.
void gr_absent_wait_for_hints(struct gr_absent *absent, struct gr_target *target);
// NULL, or a sentence that names the members if they can hide an acknowledged write.
const char *gr_absent_too_many(struct gr_absent *absent, const struct gr_target *target);

// ---- walk.c: all keys of a cluster, page by page ---------------------------------------------

struct gr_walk {
    struct gr_target *target;
    const struct gr_filter *filter;
    struct gr_visitor to;
    gr_cursor cursor;         // GR_CURSOR_END at the end
    struct gr_absent *absent; // gets each member whose replica is missing from a page; may be NULL
};

// Visits the entries of the next page, and moves the cursor past them.
int gr_walk_page(struct gr_walk *walk);

static inline double gr_cursor_share(gr_cursor cursor)
{
    return (double)cursor / (double)GR_CURSOR_END;
}

// ---- reader.c: all entries of a backup file, chunk by chunk ----------------------------------

struct gr_backup_reader {
    struct gr_infile *in;
    struct gr_archive archive;
    bool has_ended;
};

// Reads the header. gr_archive_deinit must follow, also after a failure.
int gr_backup_reader_open(struct gr_backup_reader *reader, struct gr_infile *in);
// Visits the entries of the next chunk that the filter accepts, or reads the trailer. `to` may be NULL.
int gr_backup_reader_next(
    struct gr_backup_reader *reader, const struct gr_filter *filter, const struct gr_visitor *to);
// The second word of the first note with that name; its data is NULL if there is none.
struct gr_bytes gr_backup_note(const struct gr_archive *archive, const char *name);
// Prints why the backup is incomplete, if it is.
int gr_backup_verdict(const struct gr_archive *archive);

// ---- users.c: users and their password hashes --------------------------------------------------

// Adds the users of the cluster to the notes of a backup.
int gr_users_back_up(struct gr_target *target, struct gr_writer *notes);
// Creates those of a backup, and names whatever it does not apply. Adds the failures to *refused.
int gr_users_restore(struct gr_target *target, const struct gr_archive *archive, uint64_t *refused);

// ---- loader.c: entries into a cluster --------------------------------------------------------

struct gr_load_totals {
    uint64_t written, present, expired, refused, deleted;
};

struct gr_loader {
    struct gr_target *target;
    struct gr_load_totals totals;
    struct gr_arena arena;
    struct gr_writer entries;
    struct gr_queued *queued;
    uint32_t count;
    bool drops_parts; // of the current key
    bool mirrors;     // a key that cannot be replaced is deleted
};

void gr_loader_init(struct gr_loader *loader, struct gr_target *target);
void gr_loader_deinit(struct gr_loader *loader);
// The entry is copied, and may be sent later. No key may be added twice between two flushes.
int gr_loader_add(struct gr_loader *loader, const struct gr_backup_entry *entry, bool replaces);
// 0: all entries were acknowledged.
int gr_loader_flush(struct gr_loader *loader);
// Forgets the entries that were not sent.
void gr_loader_discard(struct gr_loader *loader);
// `keys` were handled completely. It flushes first.
int gr_loader_save(struct gr_loader *loader, struct gr_checkpoint *checkpoint, uint64_t keys);
// The reverse: returns `keys`.
uint64_t gr_loader_resume(struct gr_loader *loader, const struct gr_checkpoint *checkpoint);

#endif
