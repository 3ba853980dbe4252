// What a client may ask of any node, and what it is answered (§5: get(key), put(key, context,
// object)). Faces translate their protocol into these; core knows no other requests.
#ifndef GR_CORE_REQUEST_H
#define GR_CORE_REQUEST_H

#include "base/error.h"
#include "core/data/bucket.h"
#include "core/data/listing.h"
#include "core/data/ring.h"
#include "core/data/value.h"

enum gr_op {
    GR_OP_GET,     // all siblings and a context
    GR_OP_PUT,     // value or delete with the client's context: replaces exactly what it saw
    GR_OP_UPDATE,  // the plain face: see enum gr_verb
    GR_OP_SCAN,    // one page of keys
    GR_OP_COUNT,   // how many keys, as one holder of each partition counts them
    GR_OP_FLUSH,   // all keys of a bucket go
    GR_OP_EXPLAIN, // what each replica of a key holds; answered as soon as all have answered
    GR_OP_COMMIT,  // ends `transaction` and writes its changes
    GR_OP_ABORT,   // ends `transaction` and discards the changes that are not written yet
    GR_OP_DUMP,    // one page of keys with their values, from `cursor` on (request/dump.c)
    GR_OP_MOVES,   // this node's log of moves, from the position `cursor` on (command/moves.c)
};

// The plain face: what Redis commands do to the one value that they see (the winner). SET without
// NX, XX, KEEPTTL and GET is written over whatever an owner holds. Every other verb is a command: it
// runs at the key's coordinator (command/command.h).
enum gr_verb {
    GR_VERB_SET,     // value, expires; options nx, xx, keep_ttl, want_old
    GR_VERB_DELETE,  // integer = 1 if there was a value
    GR_VERB_APPEND,  // value; integer = new length; keeps the expiry
    GR_VERB_PATCH,   // likewise, from byte `limit` on
    GR_VERB_EXPIRE,  // expires; `condition`; integer = 1 if it was set (0: no key, or condition)
    GR_VERB_PERSIST, // integer = 1 if an expiry was removed
    GR_VERB_GETEX,   // answers the value and sets expires, or removes it with `persist`
    GR_VERB_GETDEL,  // answers the value and deletes it
    GR_VERB_ADD,     // add, amount; what is added on two sides adds up; old_value = the sum,
                     // integer too. To the field or member that `scope` names, if it does;
    // `once`. Of a sorted set old_value is the rank, and the options of INSERT apply
    // Of a collection, as `scope` says:
    GR_VERB_INSERT, // its names, with `values`; integer = how many are new. nx: only if all are.
    // `limit` more names will follow. Of a sorted set nx, xx and `options` apply to each.
    // The names of a list are suffixes of unique ones. It grows at the end that the section
    // selects; xx: only if it exists;
    // integer = its length. Without a section, which only a transaction may omit, the names and ranks are final.
    GR_VERB_REMOVE, // its names; integer = how many were there
    GR_VERB_POP, // what its section selects, which with want_old are the result's items; integer =
                 // how many. `limit`, unless 0: at most so many, chosen at random if by place.
                 // xx: a key of another type counts as empty
    GR_VERB_PURGE,   // inside the core only: clears an expired paged key (decide-8)
    GR_VERB_RESTORE, // `restore`, with the fields of a SET or an INSERT; integer = enum gr_restored
    // These write nothing:
    GR_VERB_MARK, // integer = a digest that changes with every write of the key; even: no such key
    GR_VERB_LOCK, // only takes the key's lock for the request's transaction
    GR_VERB_LOAD, // likewise, and reads `scope` at quorum R for the transaction's later commands
    // Peer protocol 8 lacks the remaining verbs.
    GR_VERB_AWAIT, // writes nothing; integer = the length of the key if its type is `limit`, else 0 (waiters-1)
    GR_VERB_RAISE, // value: registers of a HyperLogLog (data/hll.h); integer = 1 if it is new, or one has risen
};

// Of the verbs that clients use.
static inline bool gr_verb_may_create(enum gr_verb verb)
{
    return verb == GR_VERB_SET || verb == GR_VERB_APPEND || verb == GR_VERB_PATCH ||
           verb == GR_VERB_INSERT || verb == GR_VERB_ADD || verb == GR_VERB_RAISE;
}

// Of the verbs that are single commands.
static inline bool gr_verb_only_reads(enum gr_verb verb)
{
    return verb == GR_VERB_MARK || verb == GR_VERB_AWAIT;
}

enum gr_option {
    GR_ONLY_GREATER = 1,  // INSERT, ADD: a member's score changes only if it rises,
    GR_ONLY_LESS = 2,     // or falls
    GR_COUNT_CHANGED = 4, // INSERT: members whose score has changed are counted too
    GR_ONLY_EQUAL = 8,    // POP: only elements that equal `value`
};

enum gr_add {
    GR_ADD_NOTHING,
    GR_ADD_WHOLE,   // to an integer
    GR_ADD_DECIMAL, // to any number
    GR_ADD_TICKET,  // nothing yet: the result has `once`
};

enum gr_expire_condition {
    GR_EXPIRE_ALWAYS,
    GR_EXPIRE_NX,    // only if there is no expiry
    GR_EXPIRE_XX,    // only if there is one
    GR_EXPIRE_GT,    // only if later than the one there is (none counts as infinitely late)
    GR_EXPIRE_LT,    // only if sooner than the one there is
    GR_EXPIRE_XX_LT, // likewise, and only if there is one
};

// How recent the answer to a GET must be (request/get_bounded.c).
enum gr_freshness {
    GR_FRESH_QUORUM,  // as R replicas have it
    GR_FRESH_BOUNDED, // one replica answers if it is within max_age, else R do
    GR_FRESH_STRICT,  // within max_age, or GR_ERR_STALE
    GR_FRESH_ANY,     // only `context` says how recent
};

enum { GR_GROUP_UNITS_MAX = 64 };

struct gr_declared_key {
    struct gr_key key;
    struct gr_scope scope; // the elements that are known to be needed; only names
    bool ignores_string;   // Its string value is probably not needed.
};

// What an attempt expects to use. It may use other keys too (command/group.c).
struct gr_declaration {
    const struct gr_declared_key *key; // a key may be repeated
    uint32_t count;
    uint8_t units; // its blocks, scripts and commands, which the host evaluates one after the other
};

// The units of an attempt that have a certain outcome although its commit has none, a bit each.
struct gr_unit_outcomes {
    uint64_t done, rejected;
    uint8_t acks, durable; // the lowest counts among the writes of those that are done
};

// Identifies one attempt at a transaction. The first request with a new number begins the attempt.
// The host must end it with GR_OP_COMMIT or GR_OP_ABORT. It must not have two requests for one key
// in flight if either of them writes.
struct gr_transaction_tag {
    uint64_t number;     // unique on this node; 0: the request is not part of a transaction
    uint64_t age;        // smaller is older; a restarted transaction keeps its age
    struct gr_wall time; // of the attempt's start; all its commands use it for expiry
    int64_t time_us;     // the latest value that TIME has returned to it, or 0 (transaction-9)
    bool continues;      // the attempt has had a result, so it may hold locks that others wait for
    bool is_strict;      // no read may be degraded: set after a restart that says `degraded`
    bool is_alone;       // it shares no lock and no commit: set after a restart that says `alone`
    bool only_reads;     // none of its requests writes, so its locks let reads pass
    bool is_plain_read;  // it repeats one (commit_parts-6)
    bool is_agreed;      // the commit is agreed by a majority, whatever the cluster's settings
    uint8_t unit;        // to which the request belongs, from 0
    const struct gr_declaration *declared; // or NULL; only the first request's counts
};

enum { GR_TIME_SKEW_MS = 1000 };

// That value of TIME, or 0 if it differs from the cluster time by more than GR_TIME_SKEW_MS.
static inline int64_t gr_time_if_near(int64_t time_us, struct gr_wall now)
{
    int64_t ahead_ms = time_us / 1000 - now.ms;
    return ahead_ms > GR_TIME_SKEW_MS || ahead_ms < -GR_TIME_SKEW_MS ? 0 : time_us;
}

// One sibling of a string, or one part of a collection (command/restore.c).
struct gr_restore {
    const struct gr_origin *origin; // of all siblings in their order, or of the collection
    uint16_t count, at;
    bool continues; // it is not the first sibling or part
    bool has_more;  // it is not the last part
};

enum gr_restored {
    GR_RESTORE_PRESENT,
    GR_RESTORE_WRITTEN,
    GR_RESTORE_UNFINISHED, // the restore of another source has left the key incomplete
};

// Orders a plain write with the others of its connection (request/run.c).
struct gr_run_tag {
    uint64_t number; // The writes with the same number take effect in their order. 0: it is alone.
    uint16_t size;   // More than 1: that many writes, on different keys, take effect together.
    bool continues;  // It is not the first of those, so it must not wait for room.
};

// All bytes are borrowed for the duration of the step that takes the request in.
struct gr_request {
    uint64_t ticket; // the host's own word; comes back in the result
    enum gr_op op;
    struct gr_request_id id; // of a write; {0, 0}: the node gives it one
    struct gr_key key; // GET PUT UPDATE EXPLAIN; SCAN, FLUSH: only the bucket. Empty: a SCAN covers
                       // all buckets, and a FLUSH all Redis databases
    uint8_t r, pr;     // 0 = the cluster's R; 0 = none
    uint8_t w, pw, dw; // 0 = the cluster's W; 0 = none; 0 = none
                       // r and w may be GR_QUORUM_LOCAL or GR_QUORUM_EACH
    struct gr_span timeout; // 0 = the default
    struct gr_transaction_tag transaction;
    struct gr_run_tag run; // a plain SET or a PUT outside a transaction
    bool inherited;        // the quorums are those of the key's bucket (transaction-5)
    bool paced;            // the transaction's commit yields to other clients (commit-7)
    bool for_context; // GET: the result needs a context, so no working copy or batch can answer
    bool
        describes; // LOAD, or GET outside a transaction: only `value` of the result is needed (get-10)
    bool last;     // UPDATE: the source of a move; the transaction writes this key last
    bool essential;        // UPDATE: it continues a command, so its refusal fails the transaction
    bool is_rewritten;     // DELETE: a later command of its block writes the key again (degraded-7)
    bool lists_expired;    // SCAN, inside the core only (strict_flush-1)
    bool is_dumped;        // GET: it is for a backup (strict_request-5)
    bool must_agree : 1;   // inside the core only: whatever the settings say later (classes-1)
    bool is_unordered : 1; // GET, inside the core only: its own transaction may have the lock
    bool announces : 1;    // UPDATE outside a transaction: GR_EFFECT_ORDERED is wanted (execute-11)
    bool holds : 1, releases : 1; // MOVES: begins or ends a hold (moves-5)
    uint8_t freshness;            // GET outside a transaction: enum gr_freshness

    struct gr_scope scope; // GET, UPDATE: which elements; SCAN: only keys of its type

    // PUT and UPDATE
    struct gr_bytes value; // COUNT: the partitions to count, a bit each; empty: all.
    // SCAN: a pattern, or empty. The result can still have keys that do not match.
    struct gr_wall expires;  // 0 = never
    struct gr_wall ttl_from; // not 0: `expires` is this time plus a relative TTL
    struct gr_context
        context; // PUT: what the client saw; nothing = a blind write. GET with a `freshness`: what the answer must include
    bool remove; // PUT: a delete
    bool has_metadata; // PUT, and a SET without options: as in struct gr_sibling
    enum gr_verb verb; // UPDATE
    gr_hybrid sent;    // inside the core: when a peer has sent the command, or 0 (abandoned.c)
    enum gr_expire_condition condition;
    bool nx, xx, keep_ttl, want_old, persist;
    uint8_t options; // enum gr_option
    // The default TTL of the bucket (default_ttl.c). Of a PUT, a SET without keep_ttl and an EXPIRE: `expires` comes from it.
    bool renews_ttl;
    uint32_t default_ttl_s; // 0: none
    enum gr_add add;
    gr_number amount;
    struct gr_dot once;            // an idempotency token; counter 0: none
    const struct gr_bytes *values; // one for each name of `scope`; NULL of a set

    union {
        struct {              // SCAN
            gr_cursor cursor; // where to go on; 0 = the beginning
            gr_cursor until;  // a page that comes as far ends there; 0 = the end
        };
        struct { // GET with a `freshness`
            struct gr_span max_age;
            struct gr_instant connected; // the stamp of the client's connection
        };
        struct gr_restore restore;
    };
    uint32_t limit; // SCAN: about how many keys a page has: it may have more, or none
    uint32_t
        bytes_ahead; // a push: of the `limit` names and values that its command has yet to send
};

// The expiry time of a relative TTL that counts from `now` instead of `from`. It is never earlier.
static inline struct gr_wall gr_ttl_restart(
    struct gr_wall expires, struct gr_wall from, struct gr_wall now)
{
    gr_assert(from.ms > 0 && now.ms >= 0);
    int64_t later_ms = GR_MAX(now.ms - from.ms, 0);
    return (struct gr_wall){GR_MIN(expires.ms, INT64_MAX - later_ms) + later_ms};
}

// Of an addition or an increment: its write depends on what the key has.
static inline bool gr_update_has_condition(const struct gr_request *request)
{
    return request->nx || request->xx || (request->options & (GR_ONLY_GREATER | GR_ONLY_LESS));
}

// A SET without options, which needs no coordinator.
static inline bool gr_update_is_plain(const struct gr_request *request)
{
    return request->verb == GR_VERB_SET &&
           !(request->nx || request->xx || request->keep_ttl || request->want_old);
}

// It needs no string value of its key (kept_value-2).
static inline bool gr_request_ignores_string(const struct gr_request *request)
{
    enum gr_verb verb = request->verb;
    return request->op == GR_OP_UPDATE &&
           (verb == GR_VERB_EXPIRE || verb == GR_VERB_PERSIST || verb == GR_VERB_LOCK ||
               (verb == GR_VERB_LOAD && request->describes) || gr_update_is_plain(request));
}

// It is a read that waits for the writes of its key, if its quorum allows that (coordinator-5).
static inline bool gr_request_is_ordered(const struct gr_request *request)
{
    return request->op == GR_OP_GET && request->freshness == GR_FRESH_QUORUM &&
           !request->is_dumped && !request->is_unordered;
}

// It asks for an idempotency token, or is an increment with one (command/tokens.c).
static inline bool gr_request_has_token(const struct gr_request *request)
{
    return request->op == GR_OP_UPDATE && request->verb == GR_VERB_ADD &&
           (request->add == GR_ADD_TICKET || request->once.counter != 0);
}

// `partitions` as in a COUNT.
static inline bool gr_partitions_have(struct gr_bytes partitions, uint32_t partition)
{
    return partitions.size == 0 || (partitions.data[partition / 8] >> partition % 8 & 1);
}

// A copy that borrows nothing; and the bytes of its value, or of its names and values.
struct gr_request gr_request_copy(struct gr_arena *arena, const struct gr_request *request);
size_t gr_request_bytes(const struct gr_request *request);
// The elements that a GET or a command needs.
struct gr_scope gr_request_scope(const struct gr_request *request);

enum gr_outcome {
    GR_DONE,          // it happened (or was read)
    GR_REJECTED,      // it did not happen and left no trace
    GR_INDETERMINATE, // some replicas have it; it may still become visible
};

// What may be among the keys that were counted, beside those of GR_BUCKET_FIRST that are there.
enum gr_mixture { GR_MIXED_BUCKETS = 1, GR_MIXED_FLUSHED = 2, GR_MIXED_DUE = 4 };

// What one replica holds of a key, for EXPLAIN.
struct gr_replica_view {
    uint16_t member;
    enum gr_err err;         // not GR_OK: it did not answer, or could not read
    struct gr_record record; // filled, without values
};

struct gr_dumped {
    struct gr_key key;
    struct gr_record record; // merged and filled
    bool is_large;           // dump-3: the record is not valid
};

struct gr_dump {
    const struct gr_dumped *key;
    uint32_t count;
    uint16_t absent[GR_REPLICAS_MAX], skipped[GR_REPLICAS_MAX]; // dump-2: members
    uint8_t absent_count, skipped_count;
};

struct gr_lock_grant;
struct gr_moves_view;

// Borrowed for the duration of the emission. `err` is GR_OK exactly when outcome is GR_DONE.
struct gr_result {
    uint64_t ticket;
    enum gr_op op;
    enum gr_outcome outcome;
    enum gr_err err;
    uint8_t acks, needed;   // answers or acknowledgements counted, and how many were asked for
    uint8_t quorum;         // R or W as it was asked for; GR_QUORUM_LOCAL, GR_QUORUM_EACH: then
    uint8_t reached;        // of `needed`, how many there are at the sites where they count
    uint8_t primaries;      // of `acks`: those of the key's owners, not of nodes that stand in
    uint8_t durable;        // writes: of those acknowledgements, how many were durable
    uint8_t durable_needed; // writes: how many had to be (DW)
    bool disk_full;         // writes: a node has refused its copy for that reason
    uint32_t limit;         // LIMIT_VALUE, LIMIT_SIBLINGS: what the cluster allows; 0: not known
    struct gr_span timeout; // of a read: the one that is over; 0: none is, nobody else can be asked

    // GET: the merged siblings with values, and the context to hand back. PUT: the new context.
    struct gr_record record;
    const struct gr_record *merged; // GET: all that was read, with shares and elements
    struct gr_value value;          // GET; if names were asked for, `count` is one replica's
    const struct gr_item *item;     // GET: elements by name: those of the scope, or more; or those
    uint32_t item_count;            // that its section selects, and then `integer` are before them
    const struct gr_section
        *more;          // GET, POP: not NULL: the request must be repeated with this section;
                        // a GET then has its `key`
    struct gr_wall now; // the time at which expiry was looked at
    // GET outside a transaction: the key had this state from then until some time after the request. 0: no coordinator
    // has answered, so nothing is promised.
    struct gr_instant changed_at;
    bool
        alone; // GET: one replica has answered, within the request's `freshness`. GR_ERR_RESTART: see the tag
    bool degraded;         // it rests on a degraded read, or was refused because of one
    bool aborted;          // the request's transaction has failed as a whole, with this outcome
    uint8_t combined;      // inside the core only: enum gr_combined,
    bool replicas_differ;  // whether the answers of a get were not all the same,
    uint8_t confirmations; // the replicas that have shown the stamp of a get or a put,
    const struct gr_clock *agreed;     // the agreed writes of those that a get has read, or NULL,
    const struct gr_lock_grant *grant; // and the result of a lock request

    // UPDATE
    bool existed;              // there was a value that was not due
    bool written;              // something was written
    int64_t integer;           // see enum gr_verb
    struct gr_bytes old_value; // want_old, GETEX, GETDEL: the value before, if `existed`
    struct gr_wall expires;    // after the command
    struct gr_dot once;        // GR_ADD_TICKET
    int64_t time_us; // LOAD, and a lock grant: the latest value of TIME, or 0 (transaction-9)

    // SCAN: keys of this page, and where to go on; GR_CURSOR_END when all were shown.
    const struct gr_key *key;
    uint32_t key_count;
    gr_cursor cursor;

    int64_t count;    // COUNT; FLUSH: of the partitions, how many are not done
    uint8_t mixture;  // COUNT
    uint16_t unheard; // FLUSH: members that did not answer

    union {
        const struct gr_replica_view *view;      // EXPLAIN, in preference-list order
        struct gr_skipped skipped;               // SCAN
        const struct gr_dump *dump;              // DUMP, which also has `cursor`
        const struct gr_moves_view *moves;       // MOVES
        const struct gr_unit_outcomes *outcomes; // an indeterminate COMMIT, or NULL
    };
    uint32_t view_count;
};

// A copy of the result of an UPDATE that borrows nothing.
void gr_result_copy(struct gr_arena *arena, const struct gr_result *result, struct gr_result *ret);

#endif
