// What backup, restore, import and export share: the cluster, and the entries that go to and from it.
// A function that returns an int returns an exit code, and has printed the reason unless it is 0.
#ifndef GR_BIN_BACKUP_TRANSFER_H
#define GR_BIN_BACKUP_TRANSFER_H

#include "bin/ask.h"
#include "bin/backup/files.h"
#include "bin/backup/keyset.h"
#include "bin/backup/pipe.h"
#include "bin/backup/report.h"
#include "core/data/bucket.h"
#include "core/data/patterns.h"
#include "core/members/agreed.h"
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
// Sets a bit for each kind that --skip names, by its position in `kinds`. That list ends with NULL.
int gr_filter_skips(const struct gr_options *options, const char *const *kinds, unsigned *ret);
// Prints that the filter selects no key of that source.
int gr_filter_refuse(const struct gr_filter *filter, const char *source);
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
    char client_name[48]; // of its connections, for the audit log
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
// Fails if the user may not run the command. Its arguments must be invalid, so that it changes nothing.
int gr_target_permits(struct gr_target *target, const struct gr_bytes *word, size_t count);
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
// The lists are those of a page of GR.DUMP. `skipped` is NULL if the node is 0.5.0.
void gr_absent_add_page(struct gr_absent *absent, const struct gr_target *target,
    const struct gr_reply *missing, const struct gr_reply *skipped);
// Call it before the walk.
void gr_absent_wait_for_hints(struct gr_absent *absent, struct gr_target *target);
// NULL, or a sentence that names the members if they can hide an acknowledged write.
const char *gr_absent_too_many(struct gr_absent *absent, const struct gr_target *target);

// ---- flushes.c: flushes during a walk ----------------------------------------------------------

// Before the walk. Adds a note for each member that answers, and returns a hash of the first one's digest.
uint64_t gr_flushes_note(
    const struct gr_target *target, const struct gr_filter *filter, struct gr_writer *notes);
// After it. NULL, or why a flush of the selected keys cannot be ruled out.
const char *gr_flushes_check(
    const struct gr_target *target, const struct gr_filter *filter, struct gr_bytes notes);

// ---- walk.c: all keys of a cluster, page by page ---------------------------------------------

struct gr_walk {
    struct gr_target *target;
    const struct gr_filter *filter;
    struct gr_visitor to;
    gr_cursor cursor;         // GR_CURSOR_END at the end
    struct gr_absent *absent; // gets each member whose replica is missing from a page; may be NULL
    int64_t replicas, bandwidth; // as the latest page has named them; 0 before the first
};

// Visits the entries of the next page, and moves the cursor past them.
int gr_walk_page(struct gr_walk *walk);
// Visits those of these keys that exist, in any order. Neither the cursor nor the filter is used.
int gr_walk_keys(struct gr_walk *walk, const struct gr_key *key, uint32_t count);

static inline double gr_cursor_share(gr_cursor cursor)
{
    return (double)cursor / (double)GR_CURSOR_END;
}

// ---- moves_reader.c: data that transactions move between keys during a walk --------------------------

#define GR_MOVES_START_AGAIN                                                                       \
    "transactions may have moved data between keys since the first run; starting from the beginning"

// It must not move.
struct gr_moves_reader {
    struct gr_target *target;
    const struct gr_filter *filter;
    struct gr_move_log *log; // of each member
    int count;
    int64_t began_ms, next_poll_ms;
    uint64_t round; // 0 during the walk
    struct gr_keyset keys;
    struct gr_writer marked;  // pointers to the keys that the next round reads
    struct gr_writer later;   // the moves that have followed the walk
    int64_t commits;          // on several keys, since the walk began
    const char *has_prepared; // moves_reader-6: the name of that member, or NULL
    bool has_overflowed;
    bool are_announced; // by all members to their peers (moves-4)
    char name[GR_NAME_BYTES_MAX + 1], why[600];
};

// Call it before the walk. It sets the target's `on_wait`.
void gr_moves_open(
    struct gr_moves_reader *moves, struct gr_target *target, const struct gr_filter *filter);
void gr_moves_close(struct gr_moves_reader *moves); // a zeroed one is allowed
// A move may have run since that time, so an interrupted walk cannot be continued.
bool gr_moves_ran_since(struct gr_moves_reader *moves, struct gr_wall time);
// Call it often during the walk. `host` is the struct.
void gr_moves_poll(void *host);
// After the last page. Returns the number of keys that must be read again.
size_t gr_moves_end_walk(struct gr_moves_reader *moves);
// Visits those keys, and the keys that their data has moved on to. A key can be visited several times.
int gr_moves_read_again(struct gr_moves_reader *moves, struct gr_walk *walk);
// NULL, or why moved data may be missing.
const char *gr_moves_why_incomplete(struct gr_moves_reader *moves);

// ---- reader.c: all entries of a backup file, chunk by chunk ----------------------------------

// It must not move.
struct gr_backup_reader {
    struct gr_infile *in, copy; // the latter of a pipe
    struct gr_archive archive;
    bool has_ended;
    // The keys of the amendments. Their numbers count those of the file, and those that were read.
    struct gr_keyset amended;
    bool drops_parts; // of the current key
};

// Reads the header. gr_backup_reader_close must follow, also after a failure.
int gr_backup_reader_open(struct gr_backup_reader *reader, struct gr_infile *in);
// Likewise, but verifies the whole file first, and finds its amendments. Only then may entries be visited.
int gr_backup_reader_index(struct gr_backup_reader *reader, struct gr_infile *in);
// Begins again after the header.
int gr_backup_reader_rewind(struct gr_backup_reader *reader);
void gr_backup_reader_close(struct gr_backup_reader *reader); // a zeroed one is allowed
// Visits the entries of the next chunk that the filter accepts and no amendment replaces, or reads the trailer.
// `to` may be NULL.
int gr_backup_reader_next(
    struct gr_backup_reader *reader, const struct gr_filter *filter, const struct gr_visitor *to);
// The second word of the first note with that name; its data is NULL if there is none.
struct gr_bytes gr_backup_note(const struct gr_archive *archive, const char *name);
// Prints why the backup is incomplete, if it is.
int gr_backup_verdict(const struct gr_archive *archive);

// ---- users.c: users and their password hashes --------------------------------------------------

// Adds the users of the cluster to the notes of a backup.
int gr_users_back_up(struct gr_target *target, struct gr_writer *notes);
// Fails if the user may not restore users.
int gr_users_check(struct gr_target *target);
// Creates those of a backup, and names whatever it does not apply. Adds the failures to *refused. A dry run only names them.
int gr_users_restore(struct gr_target *target, const struct gr_archive *archive, uint64_t *refused);

// ---- settings.c: cluster-wide settings ---------------------------------------------------------

struct gr_setting_change {
    enum gr_agreed_key key; // GR_AGREED_NONE for N, and for an unknown one
    struct gr_bytes name, saved, now;
    int64_t value;
    const char *why_kept; // or NULL
    bool rises, is_refused;
};

// Zeroed at first. Its owner frees the arena.
struct gr_settings {
    struct gr_target *target;
    struct gr_arena arena;
    struct gr_setting_change change[2 * GR_AGREED_KEYS];
    uint32_t count;
    bool has_other_n;
};

int gr_settings_back_up(struct gr_target *target, struct gr_writer *notes);
// Finds the settings that differ from the backup. The target gets the limits that --settings will raise.
int gr_settings_plan(
    struct gr_settings *settings, struct gr_target *target, const struct gr_archive *archive);
// Before the keys; after them. A dry run only names the changes.
int gr_settings_raise_limits(struct gr_settings *settings);
void gr_settings_apply(struct gr_settings *settings, uint64_t *refused);

// ---- buckets.c: bucket properties and the patterns of strict keys ------------------------------

// The caller sets the first three fields, zeroes the rest, and frees the arena.
struct gr_bucket_restore {
    struct gr_target *target;
    const struct gr_filter *filter;
    const struct gr_archive *archive;
    struct gr_arena arena;
    uint64_t refused;
};

bool gr_bucket_restore_has_any(struct gr_bucket_restore *restore);
// Before the keys; after them.
int gr_bucket_restore_properties(struct gr_bucket_restore *restore);
void gr_bucket_restore_patterns(struct gr_bucket_restore *restore);

// ---- existing.c: keys that the cluster already has ---------------------------------------------

struct gr_existing {
    struct gr_target *target;
    struct gr_keyset keys;
    struct gr_writer list; // the elements of the current key
    bool is_inside_key;    // its last part has not been added
};

void gr_existing_init(struct gr_existing *existing, struct gr_target *target);
void gr_existing_deinit(struct gr_existing *existing);
// An entry of the source. A key whose last part never comes is not compared.
void gr_existing_add(struct gr_existing *existing, const struct gr_backup_entry *part);
// No further part of the current key follows.
static inline void gr_existing_end_key(struct gr_existing *existing)
{
    existing->is_inside_key = false;
}
// Reads those keys from the cluster, unless a part is outstanding. Counts the different ones, and names the first few.
int gr_existing_compare(struct gr_existing *existing, uint64_t *different);

// ---- loader.c: entries into a cluster --------------------------------------------------------

struct gr_load_totals {
    uint64_t written, present, expired, refused, deleted;
    uint64_t different; // among the present ones
};

struct gr_loader {
    struct gr_target *target;
    struct gr_load_totals totals;
    struct gr_arena arena;
    struct gr_writer entries;
    struct gr_queued *queued;
    uint32_t count;
    bool drops_parts; // of the current key
    struct gr_existing existing;
    bool compares;       // keys that are present
    bool compares_parts; // of the current key
    bool is_dry;         // it compares all keys, and writes none
    bool mirrors;        // a key that cannot be replaced is deleted
};

void gr_loader_init(struct gr_loader *loader, struct gr_target *target);
// Takes --dry-run, --replace and --keep, and checks that the user can write. The target is open.
int gr_loader_prepare(struct gr_loader *loader);
// Fails if keys were refused, or differ from those of that source.
int gr_loader_verdict(const struct gr_loader *loader, const char *source);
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
