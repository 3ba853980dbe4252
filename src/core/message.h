// What nodes say to each other. wire/peer/frame turns these into bytes and back.
#ifndef GR_CORE_MESSAGE_H
#define GR_CORE_MESSAGE_H

#include "core/data/floor.h"
#include "core/message_fields.h"
#include "core/message_table.h"
#include "core/request.h"

struct gr_asker;
struct gr_node;
struct gr_put;

// An increment that an owner executes when it assigns the dot. Only peer protocol 8 needs it
// (core/replica/count.c).
struct gr_increment {
    gr_number amount;
    struct gr_bytes field; // if `of_field`
    struct gr_dot once;    // its ticket; counter 0: none
    enum gr_add add;
    bool of_field;
    bool read; // the key was read at R: that comes in place of `shares`
};

// What an owner has to know of a write to draw its dot.
struct gr_draw {
    bool plain;        // it replaces whatever is there
    bool may_read;     // a plain one that can still read the key first (put_dot-2)
    bool is_ordered;   // The owner is asked as the coordinator (gate-1),
    bool is_exclusive; // and its reservation excludes other dots.
    bool remove;       // it has no value
    bool exact;        // it replaces what its client has named: that says nothing of sums
    bool
        is_decided; // never sent: its coordinator has built it under the latch, so it needs no shares
    const struct gr_increment *count; // or NULL
    uint64_t bytes;                   // of the value
    struct gr_context seen;           // by its client, or by the read before a plain one
    struct gr_record shares;          // that travel with that context (counter-4)
};

// Runs a plain SET as a command, because its key is paged.
typedef void (*gr_as_command)(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_request *request);

// A put, whoever draws its dot.
struct gr_write {
    struct gr_request_id id; // of this request
    struct gr_origin origin;
    struct gr_wall expires;
    struct gr_wall ttl_from; // as in struct gr_request
    uint32_t default_ttl_s;  // not 0: `expires` comes from it
    bool remove;             // a delete: no value
    bool plain;              // replaces whatever is there, and `context`
    bool is_repeat;          // The statistics have already counted the write (held.c).
    struct gr_run_tag run;   // as in struct gr_request
    bool exact;              // GR_OP_PUT
    bool announces;          // of a draft: as in struct gr_request
    struct gr_record shares; // of a plain write: what R replicas show
    // Not empty: the whole write, with provisional dots (data/draft.h). Of the other fields only
    // `id`, `ownerless` and the quorums are used.
    struct gr_record draft;
    bool ownerless;    // the draft adds to shares of this node, which no owner knows (ownerless.c)
    bool has_metadata; // as in struct gr_sibling
    bool restores;     // the draft may exceed the limit for siblings (restore-6)
    bool is_cold;      // the coordinator did not have the value in its cache (sloppy_quorum-14)
    bool degraded;     // the draft follows from a degraded read (degraded-5)
    gr_term_stamp stamp; // not 0: the acknowledgements should confirm that term (term-3)
    struct gr_bytes value;
    struct gr_context context; // what the client saw
    uint8_t w, pw, dw;         // w as in struct gr_request
    // With `ttl_from`: takes over the client if the node does not trust that time at the reply.
    void (*holds_reply)(
        struct gr_node *node, const struct gr_put *put, const struct gr_result *result);
    gr_as_command as_command; // of a plain write, or NULL
};

enum gr_command_kind {
    GR_COMMAND_RUN,     // execute `request`
    GR_COMMAND_LOCK,    // lock the key, and reply with its state in `request.scope`
    GR_COMMAND_COMMIT,  // write `draft`, if it is not empty, and unlock the key
    GR_COMMAND_RESOLVE, // take `step` for `commit` in the key's partition
};

// What keeps other nodes from coordinating a command's key meanwhile (route-11).
enum gr_command_mode {
    GR_MODE_CLAIM,    // a claim; only until the switchover to terms
    GR_MODE_FALLBACK, // nothing, because no term could be had
    GR_MODE_ORDERED,  // a term, but the settings say that nothing is agreed
    GR_MODE_AGREED,   // a term that a majority confirms
    GR_MODE_STRICT,   // likewise, and the key is strict
};

// A request to a key's coordinator.
struct gr_command {
    enum gr_command_kind kind;
    struct gr_request request; // LOCK, COMMIT: only ticket, id, key, scope and the quorums
    uint64_t transaction, age; // LOCK, COMMIT: its id at the sender; its age
    bool has_lock;             // LOCK: the transaction has this lock, and needs more of the key
    bool has_others;           // LOCK: the transaction has other locks (lock-2)
    bool anyhow;               // LOCK: any state will do if R replicas cannot be read
    bool counted;              // LOCK: the number of elements must be exact
    bool bare;                 // LOCK: the elements of a paged key need no values
    bool ignores_string;       // LOCK: the step needs no string value (kept_value-2)
    bool only_reads;           // LOCK: the transaction writes nothing (gate-3)
    bool keeps_lock;           // COMMIT
    bool confirms;             // COMMIT: a round follows even if no part writes (commit_parts-4)
    bool follows;              // COMMIT: replicas get this part after the earlier ones (delivery-1)
    bool fails_over;   // RUN, LOCK: the sender has skipped an owner that has failed (claim-5)
    bool accepts_full; // RUN, LOCK: a coordinator below its disk reserve will do (route-9)
    bool insists;      // RUN, LOCK: election-3, or no rival may decline the claim (claim-8)
    bool degraded;     // LOCK: the read may be degraded; COMMIT: it was
    enum gr_command_mode mode;
    // The fields up to `parts` are used only with a term.
    bool is_conditional : 1; // RUN, LOCK: it is refused without a majority
    bool peeks : 1;          // LOCK: it only reads (strict_request-2); RUN: strict_flush-2
    bool is_put : 1;         // RUN: strict_request-4
    bool is_urgent : 1;      // RUN, LOCK: election-5
    bool is_preferred : 1;   // RUN, LOCK: the receiver is the sender's first choice
    uint8_t avoided;         // RUN, LOCK: the positions of the voters that the sender avoids
    uint8_t step;            // with `commit`: enum gr_commit_step
    uint32_t parts;          // COMMIT: commit_parts-1; 0: the key is committed on its own
    int64_t time_us;         // COMMIT: the latest value of TIME, or 0 (transaction-9)
    struct gr_record draft;  // COMMIT (data/draft.h)
    // COMMIT, RESOLVE: commit_atomic.c, or NULL. It has no writes.
    const struct gr_commit *commit;
    // RUN, LOCK: the sender's replica, filled and without values (route-6), or NULL. It is not copied.
    const struct gr_record *replica;
    gr_term_stamp
        stamp; // with `replica`: that of the sender. COMMIT: the grant's `term`, or 0 (locks-2)
    // Never sent. The node that received the request coordinates it without its replica (route-4).
    bool local;
    bool counts; // COMMIT: the draft has increments
    // RUN: the tickets of other increments that `request` includes (increments.c); borrowed.
    const uint64_t *combined;
    uint32_t combined_count;
    enum gr_err refusal; // not GR_OK: an owner refused for this reason, so increments fail
};

// Like gr_request_copy and gr_request_bytes.
void gr_command_copy(
    struct gr_arena *arena, const struct gr_command *command, struct gr_command *ret);
size_t gr_command_bytes(const struct gr_command *command);
// The same with its key: about what gr_command_copy takes from the arena.
size_t gr_command_copy_bytes(const struct gr_command *command);
// The elements that the coordinator reads for a RUN or a LOCK.
struct gr_scope gr_command_scope(const struct gr_command *command);

// A lock that was granted.
struct gr_lock_grant {
    struct gr_record state; // filled, with values; may be a part
    struct gr_pen pen;      // with which the transaction increments this key
    uint64_t term;       // equal for a transaction's locks that end together; 0: there is no term
    struct gr_wall now;  // of a strict key: the time at which it had not expired
    bool keeps_value;    // the lock has the string of `state` (kept_value-1)
    uint32_t kept_bytes; // with `keeps_value` and `term`: the size of that string
    bool lacks_owners;   // fewer than R owners have answered the read (degraded-2)
    bool has_majority;   // `state` has every write that a majority has acknowledged
    bool is_confirmed;   // the read has confirmed the term (term-3)
    uint64_t version;    // of the key at the coordinator (changes-3), or 0
    uint32_t age_us;     // with `version`: as in a STATE
    // Never sent.
    enum gr_command_mode mode;
    uint16_t coordinator;
    bool local;
    bool is_ownerless;   // no owner has answered the read
    enum gr_err refusal; // as in struct gr_command
};

#define GR_MESSAGE_MEMBER(symbol, number, name, fields, ...) fields name;
union gr_message_fields {
    GR_MESSAGE_TABLE(GR_MESSAGE_MEMBER)
};

// Borrowed for the duration of the step or emission that it travels in.
struct gr_message {
    enum gr_message_type type;
    uint32_t deadline_ms; // how long the asker still waits
    uint64_t id;          // of the asking call; an answer echoes it
    uint64_t run;         // the sender's config.run: with `sequence`, taken at most once
    uint64_t to;          // the receiver's config.run, as the link said: a frame for another run of
                          // it is dropped
    uint64_t sequence;    // 1, 2, 3 ... per sender's run and receiver
    gr_hybrid hybrid;     // the sender's hybrid time
    struct gr_floors floors; // floors-2
    bool is_moving;          // moves-4: the sender is writing a move
    // DELTA, COMMAND: the write has `piece_total` elements, and these begin at `piece_first` (pieces.c).
    uint32_t piece_first, piece_total;

    // The prefix of the type says which of these are sent.
    enum gr_err status;
    struct gr_key key;

    // Only the member of `type` may be used.
    union {
        // An initializer that names no member, as for a refusal, thus clears them all.
        uint8_t cleared[sizeof(union gr_message_fields)];
        GR_MESSAGE_TABLE(GR_MESSAGE_MEMBER)
    };
};
#undef GR_MESSAGE_MEMBER

// The state that an OFFER, an OFFERED, a PART or a PARTED has. NULL for the other types.
static inline const struct gr_offer *gr_message_offer(const struct gr_message *message)
{
    switch (message->type) {
    case GR_MSG_OFFER:
        return &message->offer;
    case GR_MSG_OFFERED:
        return &message->offered.offer;
    case GR_MSG_PART:
        return &message->part.offer;
    case GR_MSG_PARTED:
        return &message->parted.offer;
    default:
        return NULL;
    }
}

// The write may be stored: its record is sound, and covers its dot.
bool gr_delta_is_sound(const struct gr_msg_delta *delta);

#endif
