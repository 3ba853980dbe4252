// What nodes say to each other. wire/peer/frame turns these into bytes and back.
#ifndef GR_CORE_MESSAGE_H
#define GR_CORE_MESSAGE_H

#include "core/data/ballot.h"
#include "core/data/floor.h"
#include "core/data/merkle.h"
#include "core/message_table.h"
#include "core/request.h"

enum { GR_MATCH_KEYS_MAX = 64 };

struct gr_node;
struct gr_put;

// What an owner is to count, and writes in the step that draws its dot (core/replica/count.c).
struct gr_increment {
    gr_number amount;
    struct gr_bytes field; // if `of_field`
    struct gr_dot once;    // its ticket; counter 0: none
    enum gr_add add;
    bool of_field;
    bool read; // the key was read at R: that comes in place of `shares`
    // Where its client is: an owner wants that. True: it is read, and another put begins.
    bool (*read_first)(struct gr_node *node, const struct gr_put *put);
};

// What an owner has to know of a write to draw its dot.
struct gr_draw {
    bool plain;    // it replaces whatever is there
    bool may_read; // a plain one that can still read the key first (update-4)
    bool remove;   // it has no value
    bool exact;    // it replaces what its client has named: that says nothing of sums
    const struct gr_increment *count; // or NULL
    uint64_t bytes;                   // of the value
    struct gr_context seen;           // by its client, or by the read before a plain one
    struct gr_record shares;          // that travel with that context (counter-4)
};

// Takes over the client of a put that an owner has refused, because its key is paged or must be read.
typedef void (*gr_as_command)(struct gr_node *node, const struct gr_put *put);

// A put, whoever draws its dot.
struct gr_write {
    struct gr_request_id id; // of this request
    struct gr_origin origin;
    struct gr_wall expires;
    uint32_t default_ttl_s;   // not 0: `expires` comes from it
    bool remove;              // a delete: no value
    bool plain;               // replaces whatever is there, and `context`
    gr_as_command read_first; // update-4; NULL: no read can precede it any more
    bool is_repeat;           // after that read; the statistics have already counted the write
    const struct gr_increment *count; // of no value: an increment; or NULL
    bool exact;                       // GR_OP_PUT
    struct gr_record shares;          // of an increment or a plain write: what R replicas show
    // Not empty: the whole write, with provisional dots (data/draft.h). Of the other fields only
    // `id`, `ownerless` and the quorums are used.
    struct gr_record draft;
    bool ownerless;    // the draft adds to shares of this node, which no owner knows (ownerless.c)
    bool has_metadata; // as in struct gr_sibling
    bool restores;     // the draft may exceed the limit for siblings (restore-6)
    bool is_cold;      // the coordinator did not have the value in its cache (sloppy_quorum-14)
    bool degraded;     // the draft follows from a degraded read (degraded-5)
    struct gr_bytes value;
    struct gr_context context; // what the client saw
    uint8_t w, pw, dw;         // w as in struct gr_request
    gr_as_command as_command;  // of a plain write or an increment, or NULL
};

enum gr_command_kind {
    GR_COMMAND_RUN,    // execute `request`
    GR_COMMAND_LOCK,   // lock the key, and reply with its state in `request.scope`
    GR_COMMAND_COMMIT, // write `draft`, if it is not empty, and unlock the key
};

// A request to a key's coordinator.
struct gr_command {
    enum gr_command_kind kind;
    struct gr_request request; // LOCK, COMMIT: only ticket, id, key, scope and the quorums
    uint64_t transaction, age; // LOCK, COMMIT: its id at the sender; its age
    bool has_lock;             // LOCK: the transaction has this lock, and needs more of the key
    bool has_others;           // LOCK: the transaction has other locks (lock-2)
    bool shares;               // LOCK: the transaction will not write the key (lock-5)
    bool anyhow;               // LOCK: any state will do if R replicas cannot be read
    bool counted;              // LOCK: the number of elements must be exact
    bool bare;                 // LOCK: the elements of a paged key need no values
    bool keeps_lock;           // COMMIT
    bool fails_over;   // RUN, LOCK: the sender has skipped an owner that has failed (claim-5)
    bool accepts_full; // RUN, LOCK: a coordinator below its disk reserve will do (route-9)
    bool insists;      // RUN, LOCK: no rival may decline the claim (route-11)
    bool degraded;     // LOCK: the read may be degraded; COMMIT: it was
    // The key is strict (strict/strict.h). The fields up to `parts` are only used then.
    bool linearizable;
    bool peeks : 1;         // LOCK: it only reads (strict_request-2)
    bool is_put : 1;        // RUN: strict_request-4
    bool is_urgent : 1;     // RUN, LOCK: election-5
    bool is_preferred : 1;  // RUN, LOCK: the receiver is the sender's first choice
    uint8_t avoided;        // RUN, LOCK: the positions of the voters that the sender avoids
    uint32_t parts;         // COMMIT: strict_commit-1
    int64_t time_us;        // COMMIT: the latest value of TIME, or 0 (transaction-10)
    struct gr_record draft; // COMMIT (data/draft.h)
    // RUN, LOCK: the sender's replica, filled and without values (route-6), or NULL. It is not copied.
    const struct gr_record *replica;
    // Never sent. The node that received the request coordinates it without its replica (route-4).
    bool local;
    bool counts; // COMMIT: the draft has increments
    // RUN: the tickets of other increments that `request` includes (increments.c); borrowed.
    const uint64_t *combined;
    uint32_t combined_count;
    enum gr_err refusal; // not GR_OK: an owner refused for this reason, so increments fail
};

// Like gr_request_copy and gr_request_bytes.
struct gr_command gr_command_copy(struct gr_arena *arena, const struct gr_command *command);
size_t gr_command_bytes(const struct gr_command *command);
// The elements that the coordinator reads for a RUN or a LOCK.
struct gr_scope gr_command_scope(const struct gr_command *command);

// A lock that was granted.
struct gr_lock_grant {
    struct gr_record state; // filled, with values; may be a part
    struct gr_pen pen;      // with which the transaction increments this key
    uint64_t term;          // of a strict key: gr_term_id; otherwise 0
    struct gr_wall now;     // of a strict key: the time at which it had not expired
    // Never sent.
    uint16_t coordinator;
    bool local;
    bool is_ownerless;   // no owner has answered the read
    enum gr_err refusal; // as in struct gr_command
};

// One key of a page: the record as stored (not filled), without values.
struct gr_entry {
    struct gr_key key;
    struct gr_record record;
    struct gr_wall due; // only of an expiry index: the minute that the row stands under
    bool unreadable;    // only from a store: there is a row, and it is not what was written
};

// How recent a replica's state is, for a bounded read.
struct gr_recency {
    uint64_t ring; // the digest of the replica's
    bool known;
    struct gr_span lag;
};

// health.c.
struct gr_check {
    uint32_t store_us;           // CHECKED: the time that the sender's store currently takes
    bool is_demoted, is_overdue; // CHECK: the receiver is, at the sender
};

// Borrowed for the duration of the step or emission that it travels in. Only the fields named at
// its type in message_table.h are used.
struct gr_message {
    enum gr_message_type type;
    uint64_t id;          // of the asking call; an answer echoes it
    uint64_t run;         // the sender's config.run: with `sequence`, taken at most once
    uint64_t to;          // the receiver's config.run, as the link said: a frame for another run of
                          // it is dropped
    uint64_t sequence;    // 1, 2, 3 ... per sender's run and receiver
    gr_hybrid hybrid;     // the sender's hybrid time
    uint32_t deadline_ms; // how long the asker still waits

    enum gr_err status;
    uint8_t acks;
    uint8_t durable_acks; // of them, those whose disk has it
    bool durable;
    bool draining;
    bool degraded; // DELTA for a fallback node: its hint does not vote
    bool bare;
    bool unverified; // the sender has not scrubbed the partition since it started
    bool marked;     // STATE: the sender may have missed writes (missed-1)
    bool bounded;
    struct gr_key key;
    union {
        struct gr_recency recency;
        uint64_t ring; // a digest
        const struct gr_command *command;
        const struct gr_result *result;
        const struct gr_ballot *ballot;
        const struct gr_vote_reply *vote;
        uint64_t ticket;
        uint32_t idle_ms; // claim-7
        struct gr_check check;
        struct gr_draw draw;
        struct gr_scope scope;
        struct gr_listing listing;     // SCAN
        struct gr_skipped skipped;     // PAGE, if `bare`
        const struct gr_key *key_list; // hash_count of them
    };
    struct gr_record record;
    struct gr_dot dot;
    // DELTA, COMMAND: the write has `piece_total` elements, and these begin at `piece_first` (pieces.c).
    uint32_t piece_first, piece_total;
    uint64_t owed_to; // 0: the receiver is asked as an owner; else as one that stands in for the
                      // member of that id, and keeps a hint for it (§4.6)
    uint64_t member;  // an id
    // Of members that the receiver, who is at their site, is to pass the write on to; and the one
    // whose call it is and who is told, 0: the sender. Never both, nor with owed_to.
    const uint64_t *relay_list;
    uint32_t relay_count;
    uint64_t asked_by;
    struct gr_context context;
    gr_hybrid above; // the write's time has to exceed
    struct gr_bytes shown;
    uint32_t partition;
    bool doubtful; // something of it was lost once, here or where it came from (absence.c)
    bool lacking;  // some of that others have yet to give (gr_damage_lacks)
    bool passed;   // writes of it went past the sender, who does not own it (holder-6)
    uint64_t view; // PROBE, PROBED, COVER, BEGIN, BEGUN: the sender's, and up to where all are
    uint64_t done; // done in it (horizon.c)
    gr_cursor cursor;
    uint32_t limit;
    bool whole; // RANGE: with values
    const struct gr_entry *entry;
    uint32_t entry_count;
    const uint16_t *partition_list;
    uint32_t partition_count;
    int64_t count;
    uint8_t mixture;         // enum gr_mixture
    struct gr_floors floors; // with any type (floors-2)
    uint64_t hash;
    const uint64_t *hash_list;
    uint32_t hash_count;
    const struct gr_clock *clock_list; // never changed, never freed: rows are borrowed too
    uint32_t clock_count;
    const struct gr_sum *sum_list;
    uint32_t sum_count;
    uint32_t branches; // bit i: branch i
    gr_cursor cursor_end;
    uint32_t index;
    uint16_t part; // a page, GR_PART_TABLE, GR_PART_HEAD or GR_PART_WHOLE
    bool verified; // the sender has summed the key's leaf after it read the key
                   // (core/replica/witness.c)
};

// A DELTA or REPAIR may be taken: its record is sound, and covers its dot.
bool gr_message_is_sound(const struct gr_message *m);

#endif
