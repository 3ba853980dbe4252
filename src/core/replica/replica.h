// The replica module: operations on one key, and the state of this node's stored partitions.
#ifndef GR_CORE_REPLICA_REPLICA_H
#define GR_CORE_REPLICA_REPLICA_H

#include "core/data/bound.h"
#include "core/data/change.h"
#include "core/data/pages.h"
#include "core/placement/coordinator.h"
#include "core/replica/changes.h"
#include "core/replica/exchange.h"

// ---- latch.c --------------------------------------------------------------------------------

// Orders the operations in flight on one key.
struct gr_latch {
    struct gr_map_node link;
    struct gr_key key;              // The key points into `bytes`.
    struct gr_keyop *holder;        // This writer is between its read and its write.
    struct gr_list queue;           // These writers wait for the latch.
    uint32_t readers;               // This many reads are in flight.
    bool converts;                  // A GR_KEYOP_CONVERT has been submitted.
    const struct gr_keyop *bounder; // This pass, if any, may complete the bound (write-5).
    bool is_hidden;                 // A write is being applied in steps (pending_write-1).
    bool is_agreeing;               // An agreed write has not been applied yet (delivery-3).
    bool is_committing;             // That write is a transaction's (strict_request-2).
    const struct gr_prepared_write *prepared; // It has not been applied yet (commits-2), or NULL.
    struct gr_list waiting;                   // These readers wait while the key is hidden.
    uint64_t version;       // This counts writes, so a read can tell that its key changed.
    struct gr_lock *lock;   // This is NULL if the key is not locked.
    struct gr_list blocked; // These writers wait for the lock.
    struct gr_list pending; // This lists each gr_pending in the order of execution.
    // The remaining fields belong to gate.c.
    struct gr_list reservations;
    struct gr_list reads, dots;  // These plain reads and requests for a dot wait.
    struct gr_list_node in_gate; // The latch is in node->gate while they do.
    bool is_exclusive;           // A reservation excludes other dots.
    bool dots_have_turn;         // A command has run since the last dot.
    uint8_t bytes[];
};

// Returns the key's latch, or NULL.
struct gr_latch *gr_latch_find(struct gr_node *node, const struct gr_key *key);
// Returns the key's latch, and creates it if there is none.
struct gr_latch *gr_latch_of(struct gr_node *node, const struct gr_key *key);
// Frees the latch if nothing uses it.
void gr_latch_rest(struct gr_node *node, struct gr_latch *latch);
void gr_latch_free(struct gr_node *node, struct gr_latch *latch);
// Returns true if the requester still waits for the operation.
bool gr_keyop_is_wanted(struct gr_node *node, const struct gr_keyop *op);

// ---- lock.c ---------------------------------------------------------------------------------

// Identifies a transaction by its node and its id on that node.
struct gr_lock_owner {
    uint64_t transaction; // This is 0 for a single command.
    uint64_t age;
    uint16_t member;
};

// Represents a transaction's lock on one key. command/locks.c allocates and frees it.
struct gr_lock {
    struct gr_lock_owner owner;
    bool exclusive;  // Plain requests and share cleanup wait too, not only commands (lock-1).
    bool only_reads; // Its transaction writes nothing, so reads pass (gate-3).
    bool is_claimed; // It has made this node refuse a claim (claim-2).
    struct gr_latch *latch;
    struct gr_list_node link; // The lock is in its transaction's list.
    struct gr_actor actor;    // This node's actor when the lock was granted.
    uint32_t damages;         // The partition's corruption count at that time.
    struct gr_instant used;   // The owner's latest request under this lock, or 0 (execute-9).
    uint64_t term;            // The term that has granted it, or 0.
    uint64_t holder;          // The locks of a transaction that have the same value end together.
    struct gr_record kept;    // A large string that it has granted, or nothing (kept_value-1).
    struct gr_arena arena;    // This holds `kept`.
};

// Represents a write that has not reached W yet, or a reply that must follow such writes (lock-4).
struct gr_pending {
    struct gr_list_node link;
    struct gr_latch *latch;
    // This is called after all earlier entries and this one have been removed. It is NULL until the
    // reply is ready.
    void (*reply)(struct gr_node *node, struct gr_pending *pending);
};

// Returns the lock that this transaction has on the latch's key, or NULL.
struct gr_lock *gr_lock_of(const struct gr_latch *latch, const struct gr_lock_owner *owner);
// Removes the latch's next writer from its list and returns it, or returns NULL.
struct gr_keyop *gr_lock_next(struct gr_node *node, struct gr_latch *latch);
// Returns true if a transaction or an agreed write has the key.
static inline bool gr_latch_is_locked(const struct gr_latch *latch)
{
    return latch->lock != NULL || latch->is_agreeing;
}
// Returns true if some writers must wait for the key.
static inline bool gr_latch_is_taken(const struct gr_latch *latch)
{
    return gr_latch_is_locked(latch) || latch->reservations.count > 0;
}
// Checks a writer that holds the latch of such a key. Returns true if `op` now waits for the
// lock, or has been ended with an error.
bool gr_lock_blocks(struct gr_node *node, struct gr_keyop *op);

void gr_pending_add(struct gr_latch *latch, struct gr_pending *pending);
// Removes the entry. Does nothing if it was not added.
void gr_pending_remove(struct gr_node *node, struct gr_pending *pending);
// Sets `reply`, which may be called before this returns.
void gr_pending_reply(struct gr_node *node, struct gr_pending *pending,
    void (*reply)(struct gr_node *node, struct gr_pending *pending));

// ---- gate.c ---------------------------------------------------------------------------------

// Returns true if a read of the key must wait now. `is_ordered`: it asks this node as the coordinator.
bool gr_gate_holds_read(struct gr_node *node, const struct gr_key *key, bool is_ordered);
// Returns true if a request for a dot must wait, although it has the latch.
bool gr_gate_holds_dot(const struct gr_keyop *op);
// Makes a READ, or a PUT with `is_ordered`, wait in its latch.
void gr_gate_add(struct gr_node *node, struct gr_keyop *op);
// Remove the next waiting read or request for a dot that may run, and return it. They return NULL if there is none.
struct gr_keyop *gr_gate_next_read(struct gr_node *node, struct gr_latch *latch);
struct gr_keyop *gr_gate_next_dot(struct gr_node *node, struct gr_latch *latch);
// gate-1. The PUT has the latch, and its write will arrive as a DELTA.
void gr_gate_reserve(struct gr_node *node, const struct gr_keyop *op, const struct gr_dot *dot);
// The operation has the latch, and has brought the write with its dot.
void gr_gate_on_write(struct gr_node *node, const struct gr_keyop *op);
// Ends the oldest reservation if it is due, and returns its latch. Otherwise it returns NULL.
struct gr_latch *gr_gate_expire(struct gr_node *node);
// Sends the notices that are due, and sets the timer.
void gr_gate_send_notices(struct gr_node *node);
void gr_gate_deinit(struct gr_node *node);

// ---- cache.c --------------------------------------------------------------------------------

// Says which values a lookup needs: none, all, or those that are cached. Elements always have
// theirs.
enum gr_cache_values { GR_CACHE_BARE, GR_CACHE_WHOLE, GR_CACHE_ANY };
// Sets *ret to the stored record after all writes emitted so far, in node->scratch. The record is
// never partial. Returns false if the key is not cached.
bool gr_cache_find(struct gr_node *node, const struct gr_key *key, enum gr_cache_values values,
    struct gr_record *ret);
// Works like gr_cache_find, but returns the record's gr_merkle_fingerprint or 0. `ret` may be NULL.
uint64_t gr_cache_fingerprint(struct gr_node *node, const struct gr_key *key,
    enum gr_cache_values values, struct gr_record *ret);
// Loads the entries of these keys into the CPU cache, so that their cache misses overlap.
void gr_cache_prefetch(const struct gr_node *node, const struct gr_key *key, uint32_t count);
// Caches the key's stored record. If the record cannot be cached, the key is forgotten.
void gr_cache_remember(
    struct gr_node *node, const struct gr_key *key, const struct gr_record *stored);
// Discards the cached record of a key that may still be stored.
void gr_cache_forget(struct gr_node *node, const struct gr_key *key);
// Notes that a scrub has found the key in the store (cache-3).
void gr_cache_note(struct gr_node *node, const struct gr_key *key);
// Changes the limit of the cache, and evicts what no longer fits.
void gr_cache_resize(struct gr_node *node, size_t bytes_max);
// Empties the cache, because the store may not contain what was last written.
void gr_cache_clear(struct gr_node *node);

// ---- replica.c ------------------------------------------------------------------------------

enum gr_keyop_kind {
    GR_KEYOP_READ,    // It answers with the filled state.
    GR_KEYOP_PUT,     // It assigns a dot, and writes if this is the receiving node.
    GR_KEYOP_DELTA,   // It merges a write that has its dot.
    GR_KEYOP_REPAIR,  // It merges a state from read repair.
    GR_KEYOP_EXPIRE,  // It deletes expired values on all replicas (expire.c).
    GR_KEYOP_REINDEX, // It checks an expiry index row, and moves an early one (write-2).
    GR_KEYOP_CONVERT, // It rewrites a collection in another row layout (write-3).
    GR_KEYOP_RESTRIP, // It removes leftover contexts.
    GR_KEYOP_SHOW,    // It reads the filled state for an exchange that began here.
    GR_KEYOP_OFFER,   // It merges a state from a peer's exchange, and answers with the outcome.
    GR_KEYOP_OFFERED, // It merges the peer's answer to an offer.
    GR_KEYOP_COPY,    // It writes a record as a peer has shown it in an exchange (exchange-7).
    GR_KEYOP_DROP,    // It removes a record of a released partition (drop.c).
    GR_KEYOP_TIDY,    // It removes fully reset shares (spent.c).
    GR_KEYOP_CLEAR,   // It purges data below a flush watermark (repair/clear.c).
    GR_KEYOP_LOCK,    // It only waits until the key is unlocked, and does not use the replica.
    GR_KEYOP_COVERED, // It has no key, and answers a peer once all earlier writes are durable.
    // A hint never changes, so this kind needs no latch (hint.c).
    GR_KEYOP_HINT, // It stores a hint for an owner.
};

// Holds an assigned dot, and the state from which its write is composed.
struct gr_drawn {
    struct gr_dot dot;
    struct gr_context seen;  // A plain write replaces these versions.
    gr_hybrid above;         // The write's timestamp must exceed this.
    struct gr_record shares; // The shares that it resets, unless the client named them (counter-4).
    struct gr_record written; // The write of an increment.
    struct gr_bytes shown;    // The sum after an increment.
};

// Says which part of its key a writer works on (steps.c).
enum gr_step {
    GR_STEP_NONE,      // The writer works on its scope.
    GR_STEP_KEPT,      // The writer has kept its write, and reads the scope that the write needs.
    GR_STEP_PAGES,     // The writer works on `page`, and then on further pages.
    GR_STEP_SLICES,    // The writer works on the elements of its write from `index` on.
    GR_STEP_HEAD,      // The writer ends with the head, or all of a key that is no longer paged.
    GR_STEP_ONE_PAGE,  // An OFFER or OFFERED works only on `page`.
    GR_STEP_ONLY_HEAD, // An OFFER or OFFERED works only on the head.
};

enum gr_turn { GR_TURN_WRITES, GR_TURN_DONE, GR_TURN_NEEDS_VALUES };

struct gr_keyop;
// Holds the callbacks of a key operation. A callback that is not needed is NULL.
struct gr_keyop_to {
    // Runs when the PUT or LOCK of a command has the latch, and no other transaction has locked the
    // key. `filled` is NULL for LOCK. It returns GR_TURN_WRITES if a put has taken the operation
    // over.
    enum gr_turn (*turn)(struct gr_node *node, struct gr_keyop *op, const struct gr_record *filled);
    // Runs when a writer begins to wait for the key, and for each notice of gate-5.
    void (*blocked)(struct gr_node *node, const struct gr_keyop *op);
    // Runs when a PUT has its dot. If it returns true, *ret is the write, which is merged in the
    // same step. Otherwise the write is made elsewhere, or *ret_err says why it is refused.
    bool (*drawn)(struct gr_node *node, struct gr_keyop *op, const struct gr_drawn *drawn,
        struct gr_record *ret, enum gr_err *ret_err);
    // Receives the result of a READ or SHOW.
    void (*shown)(struct gr_node *node, const struct gr_keyop *op, enum gr_err err,
        const struct gr_record *filled);
    // Returns true if the operation is still needed. It is called for a reader whose key has
    // changed, and for a PUT that gets the latch. If it is NULL, the deadline decides.
    bool (*is_wanted)(struct gr_node *node, const struct gr_keyop *op);
    // Runs before the merge of one page is written. It returns true if it will store the changes itself.
    bool (*keeps)(struct gr_node *node, const struct gr_keyop *op, const struct gr_record *filled,
        const struct gr_record *merged);
    // Runs when the write has been emitted. `record` is the result of an OFFER, or else the merged
    // change.
    void (*written)(struct gr_node *node, struct gr_keyop *op, const struct gr_record *record);
    // Runs when the write is applied or durable, or has failed. If the write was not durable at
    // first, it runs again when it is.
    void (*stored)(struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable);
};

// Represents one operation on one key of this replica. replica.c owns it from submission to its
// end.
struct gr_keyop {
    enum gr_keyop_kind kind;
    const struct gr_keyop_to *to; // This is NULL if no requester waits.
    struct gr_map_node by_ticket;
    uint64_t ticket;          // This identifies the READ effect in flight, or is 0.
    struct gr_list_node link; // The operation waits in one list of a latch, node or exchange.
    struct gr_arena arena;
    struct gr_key key;
    uint32_t partition;
    struct gr_latch *latch;
    uint64_t version;           // The latch had this version when the read was emitted.
    struct gr_scope scope;      // The part of the key that it reads. The default is the whole key.
    bool bare;                  // The operation needs no values.
    bool bounded;               // The peer that sent a READ wants to know the replication lag.
    bool repairs;               // A READ serves background work such as read repair, not a client.
    bool durable;               // The acknowledgement waits for the sync in every durability mode.
    bool told;                  // The write was acknowledged when applied, and the arena is empty.
    struct gr_draw draw;        // A PUT borrows what this points to for as long as it is wanted.
    struct gr_lock_owner owner; // A command belongs to this transaction.
    bool has_locks;             // The command's transaction has locks on other keys.
    bool is_ordered;            // A plain READ or PUT asks this node as the coordinator (gate.c).
    bool has_waited;            // It has had its place in that queue.
    bool passes_locks;          // It reads a strict key (strict_request-2).
    bool wants_agreed;          // as in struct gr_msg_read
    gr_term_stamp stamp;        // that a peer's READ or DELTA has, or 0
    uint64_t call;              // The id of the local call that requested it, or 0.
    uint16_t peer;              // Otherwise, the peer that requested it.
    uint64_t peer_call;         // The id of that peer's call.
    struct gr_instant since;    // The arrival time of the request.
    struct gr_wall due;         // A REINDEX checks the index row of this minute.
    bool expired;               // A REINDEX has found a value that expires by `due`.
    bool again;                 // The store read has failed once.
    bool unreadable;            // The stored row is corrupt, and is replaced or removed.
    uint32_t damages;           // See gr_keyop_limit_to.
    bool verified;              // The key's Merkle leaf has been verified (absence.c).
    bool unverified;            // The incoming state may remove no value (absence-6).
    struct gr_record stored;    // The record that was read, kept during verification.
    struct gr_instant deadline;
    struct gr_record incoming; // The operation merges this write or state.
    struct gr_dot dot;         // This identifies the operation's write.
    uint32_t index;            // This is a position in an exchange, expiry batch or sliced write.
    uint32_t item;         // The position in an exchange, if the operation can be a sliced write.
    uint64_t write_number; // The acknowledgement waits for this WRITE.
    uint8_t step;          // This is an enum gr_step.
    uint16_t page;
    bool repages;    // The whole key is read, to add or remove the page table.
    bool waited;     // The operation has waited for the purge of flushed elements (steps-3).
    size_t reserved; // This many bytes are reserved for values (large_read-2).
    bool discards;   // The rows of an unreadable key are being removed (steps-4).
    bool
        replaces_staged; // The stored row is a staged copy that counts as no record (staged_copy-2).
    bool switches;       // The next batch drops the elements that were not read (steps-5).
    bool bounds;         // A RESTRIP also completes the bound (bound-3).
    bool uncovers;       // The write has made the bound partial (write-5).
    bool is_touch;       // A DELTA is a TTL update without its values (sloppy_quorum-13).
    bool is_repair;      // A DELTA has the repaired elements of a key, and no dot (page_changes-2).
    bool hides;          // The operation has hidden its key.
    bool is_torn;        // The pending write was loaded with rows missing.
    uint16_t pending_rows; // This many pending rows have been stored.
    uint32_t pending_next; // This is the first element that the pending rows lack.
    bool is_pending;       // The write has a pending row.
    bool is_admitted; // It continues an operation that has had its turn, so a full queue takes it.
    bool wants_pages; // A reader needs `pages` to be set while it receives the state.
    union {
        const struct gr_pages *pages;
        uint64_t floors; // A CLEAR began its steps with this gr_floor_key_hash.
    };
};

// Returns a new key operation with a copy of the key, or NULL (BUSY) if `bytes` more would exceed
// the node's limits.
struct gr_keyop *gr_keyop_new(
    struct gr_node *node, enum gr_keyop_kind kind, const struct gr_key *key, size_t bytes);
// Works like gr_keyop_new, but ignores the limits.
struct gr_keyop *gr_keyop_force(
    struct gr_node *node, enum gr_keyop_kind kind, const struct gr_key *key, size_t bytes);
// Takes ownership of the operation. If the key's queue is full, it frees the operation without a
// callback and returns GR_ERR_BUSY.
[[nodiscard]] enum gr_err gr_replica_submit(struct gr_node *node, struct gr_keyop *op);
// Reads a key from the record cache into node->scratch. Returns false if the caller must submit a
// key operation instead.
bool gr_replica_glance(struct gr_node *node, const struct gr_key *key, const struct gr_scope *scope,
    bool bare, struct gr_record *ret);
// Returns gr_cache_fingerprint if a reader would get exactly the cached siblings, and 0 otherwise.
uint64_t gr_replica_fingerprint(struct gr_node *node, const struct gr_key *key,
    enum gr_cache_values values, struct gr_record *ret);
static inline bool gr_keyop_is_reader(const struct gr_keyop *op)
{
    return op->kind == GR_KEYOP_READ || op->kind == GR_KEYOP_SHOW;
}

// Reads the key from the store. A reader of a hidden key waits (pending_write-1).
void gr_replica_read(struct gr_node *node, struct gr_keyop *op);
// Returns the part of a stored record that the scope names.
struct gr_record gr_replica_part(struct gr_node *node, uint32_t partition,
    const struct gr_record *stored, const struct gr_scope *scope);
// Completes a stored record with the partition clock.
[[nodiscard]] enum gr_err gr_replica_fill(struct gr_node *node, uint32_t partition,
    const struct gr_key *key, bool kept, bool reads, const struct gr_record *stored,
    struct gr_record *ret);
// Answers a reader.
void gr_replica_show(
    struct gr_node *node, struct gr_keyop *op, enum gr_err status, const struct gr_record *stored);
// Runs the writers that can run, and frees the latch if nothing needs it.
void gr_replica_run(struct gr_node *node, struct gr_latch *latch);
void gr_replica_on_read(struct gr_node *node, const struct gr_event *event);
// Ends the reservations that are due, and sends notices (gate.c).
void gr_replica_gate_timer(struct gr_node *node);
// Handles a corrupt row: marks the partition as corrupt, and removes the key's record.
void gr_replica_unreadable(struct gr_node *node, const struct gr_key *key);
void gr_replica_deinit(struct gr_node *node);
// Frees an operation that was not submitted.
void gr_keyop_free(struct gr_node *node, struct gr_keyop *op);

// Returns true if the change must be refused for lack of disk space (replica-9). `filled` has the
// same meaning as in gr_change_adds.
static inline bool gr_replica_lacks_space(
    struct gr_node *node, const struct gr_record *change, const struct gr_record *filled)
{
    if (!node->low_space || !(gr_change_adds(change, filled) ||
                                (node->refuses_rewrites && gr_change_rewrites(change, filled))))
        return false;
    gr_probe(&node->probes, GR_PROBE_SPACE_REFUSED);
    return true;
}

// ---- steps.c --------------------------------------------------------------------------------

// Returns true if the totals of a paged key may still count flushed elements (steps-3).
bool gr_steps_is_stale(const struct gr_node *node, uint32_t partition, const struct gr_key *key,
    const struct gr_record *stored);
// Works like gr_steps_is_stale, for a record that was read before its partition was purged.
bool gr_steps_predates_flush(const struct gr_node *node, uint32_t partition,
    const struct gr_key *key, const struct gr_record *stored);
// Returns true if a housekeeping operation that has read its key needs steps. It must then read
// again for the first step.
bool gr_steps_begin(struct gr_node *node, struct gr_keyop *op, const struct gr_record *read);
// Returns the scope of a write's first read, in `arena`. It borrows names from the write.
struct gr_scope gr_steps_scope(
    const struct gr_node *node, struct gr_arena *arena, const struct gr_record *write);
// Returns true if the key's elements are dropped unread, whatever the operation merges (steps-5).
bool gr_steps_drops_rows(
    const struct gr_node *node, const struct gr_keyop *op, const struct gr_record *read);
// Plans a write whose operation has read `read` and works on its part `filled`. Returns true if the
// operation keeps the write and must read again. Otherwise the write is merged now, as op->switches
// says.
bool gr_steps_plan(struct gr_node *node, struct gr_keyop *op, const struct gr_record *read,
    const struct gr_record *filled, const struct gr_record *write);
// Advances past a finished page or slice. The operation must then read again.
void gr_steps_next(struct gr_node *node, struct gr_keyop *op, const struct gr_record *read);
// Returns true if the operation lets other writers pass between its steps (steps-2).
bool gr_steps_yields(const struct gr_keyop *op);
// Returns the part of `incoming` that the current step merges.
struct gr_record gr_steps_change(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *filled, const struct gr_record *incoming);
// Returns the record that remains after the current step of a DROP.
struct gr_record gr_steps_dropped(
    struct gr_node *node, const struct gr_keyop *op, const struct gr_record *filled);
// Removes one batch of the rows of an unreadable key (steps-4). `until` is gr_event.remains.
void gr_steps_discard(struct gr_node *node, struct gr_keyop *op, struct gr_bytes until);
// Restricts an OFFER or OFFERED to one page, or to GR_PART_HEAD. `damages` is the partition's
// corruption count at the start of the exchange.
void gr_keyop_limit_to(struct gr_keyop *op, uint32_t part, uint32_t damages);

// Returns true if the current step adds its dots to the partition clock (pages-4, steps-1).
static inline bool gr_step_learns(const struct gr_keyop *op)
{
    if (op->is_repair || op->step == GR_STEP_ONE_PAGE) // pages-4
        return false;
    return op->step <= GR_STEP_KEPT || op->step == GR_STEP_HEAD;
}

// ---- ranks.c --------------------------------------------------------------------------------

// Returns the scope's section for a read that is emitted now. If a jump shortens the read, the
// section has one and is in node->scratch.
const struct gr_section *gr_ranks_plan(
    struct gr_node *node, const struct gr_key *key, const struct gr_scope *scope);
typedef enum gr_err gr_keyop_submitter(struct gr_node *node, struct gr_keyop *op);
// Refines the key's rank blocks after a read (ranks-2). The key must not have been written since.
// The reads that divide the blocks go to `submit`.
void gr_ranks_on_read(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *stored, gr_keyop_submitter *submit);
// Adjusts the key's rank blocks for the elements that a write changes (ranks-1).
void gr_ranks_written(struct gr_node *node, const struct gr_key *key,
    const struct gr_record *before, const struct gr_record *after);
void gr_ranks_forget(struct gr_node *node, const struct gr_key *key);
void gr_ranks_deinit(struct gr_node *node);

// ---- large_read.c ---------------------------------------------------------------------------

// Returns true if the operation's next read may omit values (large_read-1).
bool gr_large_read_is_capped(const struct gr_keyop *op);
// Returns true if a read that asked for values has omitted some (large_read-1).
static inline bool gr_large_read_lacks_values(const struct gr_record *record)
{
    return record->folder != NULL &&
           !gr_record_complete(&(struct gr_record){.folder = record->folder});
}
// Reserves memory for the values that a read has omitted. Returns false if they do not fit
// (large_read-2).
bool gr_large_read_reserve(
    struct gr_node *node, struct gr_keyop *op, const struct gr_record *stored);

// ---- pending_write.c ------------------------------------------------------------------------

// Stores op->incoming before it is applied in steps. Returns false if further slices must be
// stored.
bool gr_pending_write_store(struct gr_node *node, struct gr_keyop *op);
// Schedules the operation's next step after a pause (wide_write-2).
void gr_pending_write_pause(struct gr_node *node, struct gr_keyop *op);
// The write that hides the key has finished a step (pending_write-5).
void gr_pending_write_report(struct gr_node *node, const struct gr_latch *latch);
// Ends the operation's steps with `err`. Returns false if the write continues later.
bool gr_pending_write_end(struct gr_node *node, struct gr_keyop *op, enum gr_err err);
// Returns `after` in the form in which the current step stores it.
struct gr_record gr_pending_write_strip(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *stored, const struct gr_record *after);
void gr_pending_write_load(struct gr_node *node, const struct gr_pending_row *row);
// Frees a write whose rows are incomplete, and releases its latch.
void gr_pending_write_discard(struct gr_node *node, struct gr_keyop *op);
// Continues the pending writes whose pause has ended.
void gr_replica_resume_writes(struct gr_node *node);

static inline bool gr_key_is_hidden(struct gr_node *node, const struct gr_key *key)
{
    const struct gr_latch *latch = node->hidden == 0 ? NULL : gr_latch_find(node, key);
    return latch != NULL && latch->is_hidden;
}

// ---- write.c --------------------------------------------------------------------------------

// Adds the operation's dots to the partition clock (replica-2). Returns false if none was added.
bool gr_write_learn(
    struct gr_node *node, const struct gr_keyop *op, const struct gr_record *incoming);
// Emits one WRITE with the record and the resulting changes to the clock, checksums and indexes.
// `before` is the part of `stored`, or all of it, that the write has changed into `after`.
void gr_write_emit(struct gr_node *node, struct gr_keyop *op, const struct gr_record *stored,
    const struct gr_record *before, const struct gr_record *after,
    const struct gr_record *incoming);
// Checks the expiry index row of a GR_KEYOP_REINDEX. Moves or removes it unless a value has expired
// (write-2).
void gr_write_reindex(struct gr_node *node, struct gr_keyop *op, const struct gr_record *stored);
// Returns the row layout in which the complete collection `whole` replaces `stored` (write-3).
enum gr_row_layout gr_write_layout(
    const struct gr_node *node, const struct gr_record *stored, const struct gr_record *whole);
// Returns true if the record's row layout is outdated and there is disk space to convert it
// (write-3).
bool gr_write_wants_conversion(const struct gr_node *node, const struct gr_record *stored);
// Returns true if the bound of a paged key must still be computed (bound-3).
bool gr_write_wants_bound(const struct gr_record *stored);
// Returns true if the key must gain or lose its page table (write-4).
bool gr_write_repages(const struct gr_node *node, const struct gr_record *stored);
// Returns `whole` as it is stored in place of `stored`, in node->scratch (write-3).
struct gr_record gr_write_lay_out(struct gr_node *node, const struct gr_key *key,
    const struct gr_record *stored, const struct gr_record *whole);

// ---- answer.c -------------------------------------------------------------------------------

// Handles a peer's DELTA, READ, REPAIR or DRAW.
void gr_replica_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message);
void gr_replica_on_match(struct gr_node *node, uint16_t peer, const struct gr_message *message);
// Submits one of this node's own writes to its replica. The callbacks in `to` receive the result,
// with `call`. An error means that the write is certainly not stored.
[[nodiscard]] enum gr_err gr_replica_take(struct gr_node *node, const struct gr_message *delta,
    const struct gr_keyop_to *to, uint64_t call);
// Rereads a key after a get has found that `member` has a value which this replica has deleted, and
// repairs the member if that is confirmed. `member` is -1 for an unknown node.
void gr_replica_look_again(struct gr_node *node, const struct gr_key *key, int member);

// Sends the write of a background operation to the partition's other replicas. The partition clock
// of a replica that misses it reveals the loss.
void gr_replica_tell(
    struct gr_node *node, const struct gr_keyop *op, const struct gr_record *written);

// ---- count.c --------------------------------------------------------------------------------

// Assigns the dot of an increment that has the latch, and composes its write.
[[nodiscard]] enum gr_err gr_count_add(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *filled, struct gr_drawn *ret);
// Returns a deep copy of `count`, or NULL if it is NULL.
const struct gr_increment *gr_count_copy(struct gr_arena *arena, const struct gr_increment *count);

// ---- spent.c --------------------------------------------------------------------------------

// Queues the removable shares of a record that is now stored.
void gr_spent_look(struct gr_node *node, const struct gr_key *key, const struct gr_record *record);
// Takes the next queued key and its removable shares, in node->scratch. Returns false if there is
// none whose reset is durable.
bool gr_spent_next(struct gr_node *node, struct gr_key *ret, struct gr_record *ret_shares);
// Returns the write that removes the shares of a TIDY that has the latch, or an empty record.
struct gr_record gr_spent_end(
    struct gr_node *node, struct gr_keyop *op, const struct gr_record *filled);
void gr_spent_deinit(struct gr_node *node);

// ---- durability.c ---------------------------------------------------------------------------

void gr_replica_on_applied(struct gr_node *node, uint64_t number);
// Takes an operation that has emitted its last write. Acknowledges it as the durability mode
// requires, and then ends it.
void gr_keyop_wait(struct gr_node *node, struct gr_keyop *op);
// Reports the result to the requester, and frees the operation.
void gr_keyop_end(struct gr_node *node, struct gr_keyop *op, enum gr_err err);
void gr_replica_on_synced(struct gr_node *node, uint64_t number);
// Returns true if the operation is acknowledged only once its write is durable.
bool gr_keyop_waits_for_sync(const struct gr_node *node, const struct gr_keyop *op);
// Returns true if the operation waits for the store after it has emitted its write.
bool gr_keyop_waits(const struct gr_keyop *op);
// Returns true if the operation's write must be synced without waiting for the sync interval.
bool gr_keyop_wants_sync(const struct gr_node *node, const struct gr_keyop *op);
void gr_keyop_tell_ack(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err status, bool durable);
// Inserts the operation into node->unapplied or node->unsynced, in the order of the writes.
void gr_keyop_queue(struct gr_list *list, struct gr_keyop *op);
// Keeps an operation whose write is applied until that write is durable. Unless the operation waits
// for the sync, this acknowledges it now and frees its arena.
void gr_keyop_applied(struct gr_node *node, struct gr_keyop *op);

// ---- dots.c ---------------------------------------------------------------------------------

// Returns the write of an EXPIRE, and assigns its dot.
struct gr_record gr_dots_end_due(struct gr_node *node, struct gr_keyop *op);
// Records a dot that was assigned for another coordinator, until its write arrives.
struct gr_given {
    struct gr_map_node by_key; // The entry is in node->given, under the hash of the key.
    struct gr_list_node link;  // The entry is in node->givens, which has the oldest first.
    struct gr_arena arena;     // This holds the memory of `seen`.
    uint32_t partition;
    struct gr_dot dot;
    struct gr_record seen; // The write replaces these versions and resets these shares.
    struct gr_instant since;
};

// Returns true if the key is closed or strict, so that it takes no ordinary write (strict/closing.c).
static inline bool gr_dots_are_closed(const struct gr_node *node, const struct gr_key *key)
{
    return gr_patterns_state(&node->patterns, key) != GR_PATTERN_OFF;
}
// Assigns the next dot of this node's actor in the partition.
struct gr_dot gr_dot_draw(struct gr_node *node, uint32_t partition);
// Returns the actor under which this node adds to shares in the partition.
struct gr_pen gr_dots_pen(const struct gr_node *node, uint32_t partition);
// Works like gr_dot_draw, for a write whose key this node does not read.
struct gr_dot gr_dot_sign(struct gr_node *node, uint32_t partition);
// Assigns the dot of a PUT that has the latch. `filled` is this replica's state of the key. Sets
// *ret_lacks if the key must be read again with its values.
[[nodiscard]] enum gr_err gr_dots_name(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *filled, bool *ret_lacks, struct gr_drawn *ret);
// Returns the scope that gr_dots_name needs, in `arena`.
struct gr_scope gr_dots_scope(struct gr_arena *arena, const struct gr_draw *draw);
// Remembers a dot whose write another step will send, until that write arrives.
void gr_dots_give(struct gr_node *node, const struct gr_keyop *op, const struct gr_drawn *drawn);
// Returns the entry of a dot that was assigned for this key and whose write has not arrived, or
// NULL.
struct gr_given *gr_dots_given(
    struct gr_node *node, const struct gr_key *key, const struct gr_dot *dot);
// Returns `context` extended by the range of this incarnation's dots, unless a write to this key
// with one of them may still arrive (dots-3). The context must belong to a state that includes this
// replica's.
struct gr_context gr_dots_with_own(
    struct gr_node *node, const struct gr_keyop *op, const struct gr_context *context);
// Notes that the write with this key and dot has arrived.
void gr_dots_came(struct gr_node *node, const struct gr_key *key, const struct gr_dot *dot);
// Returns the number of dots that were assigned at least `age` ago and whose writes have not
// arrived. Each is a gap in the clocks of its partition.
uint32_t gr_dots_missing(const struct gr_node *node, struct gr_span age);
// Forgets the dots that were assigned for peers, because this node's actor changes.
void gr_dots_forget(struct gr_node *node);
void gr_dots_deinit(struct gr_node *node);

// ---- floors.c --------------------------------------------------------------------------------

// Raises this node's flush watermarks to `floors`. `sync` means that a requester waits until they
// are durable.
void gr_floors_raise(struct gr_node *node, const struct gr_floors *floors, bool sync);
// Records that all rows below the partition's flush watermarks have been purged.
void gr_floors_swept(struct gr_node *node, uint32_t partition);
// Returns this node's watermark of that partition and bucket, or NULL.
struct gr_floor *gr_floors_find(struct gr_node *node, const struct gr_floor *like);
// Purges the partitions again in which a named bucket has a watermark from the store (survey-5).
void gr_floors_purge_loaded(struct gr_node *node);
// Removes this node's watermarks of those partitions and buckets. `floors` may borrow from them.
void gr_floors_remove(struct gr_node *node, const struct gr_floors *floors);
// Records the dots of a stored hint, so that a flush covers them.
void gr_floors_tray(struct gr_node *node, const struct gr_hint *hint);
// Records the dots of stored elements that the partition clock lacks (floors-4).
void gr_floors_note_unlearned(struct gr_partition *p, const struct gr_record *stored);
// Forgets the dots of hints, once no hint is stored.
void gr_floors_tray_empty(struct gr_node *node);
void gr_floors_deinit(struct gr_node *node);

// Removes flushed versions from *record (floors-1). The remainder is in node->scratch.
static inline void gr_floors_cut(
    struct gr_node *node, uint32_t partition, const struct gr_key *key, struct gr_record *record)
{
    if (node->floor_count > 0)
        *record =
            gr_floor_cut(&node->scratch, &node->partition[partition].floors, key->bucket, record);
}

// ---- survey.c --------------------------------------------------------------------------------

// Returns true if this node has watermarks that a pruning round would help to collect.
bool gr_survey_is_wanted(const struct gr_node *node);
// All members are complete up to `round` (horizon-5).
void gr_survey_on_round(struct gr_node *node, uint64_t round);
void gr_survey_timer(struct gr_node *node);
void gr_survey_on_survey(struct gr_node *node, uint16_t peer, const struct gr_message *message);
void gr_survey_on_surveyed(struct gr_node *node, uint16_t peer, const struct gr_message *message);
void gr_survey_on_collect(struct gr_node *node, uint16_t peer, const struct gr_message *message);

// ---- horizon.c -------------------------------------------------------------------------------

#define GR_HORIZON_YEAR_S ((uint64_t)31536000) // horizon-7

// Updates the pruning state after a change of the ring, a store epoch or this node's data.
void gr_horizon_look(struct gr_node *node);
// Returns true if all members are done, but this node has not completed its comparisons yet.
bool gr_horizon_waits(const struct gr_node *node);
// Returns the progress of pruning. It does not set `names`.
struct gr_horizon_view gr_horizon_see(const struct gr_node *node);
// Accepts a comparing peer's report that all members are done up to `done`, if the views match.
// Returns this node's own such number.
uint64_t gr_horizon_shut(struct gr_node *node, uint64_t view, uint64_t done);
// Records that this replica has everything that the peer had when all members were done up to
// `done`.
void gr_horizon_met(
    struct gr_node *node, uint32_t partition, uint16_t peer, uint64_t view, uint64_t done);
// Returns false if a write or read repair brings a dot of a retired actor too late (horizon-4).
bool gr_horizon_admits(struct gr_node *node, const struct gr_keyop *op, struct gr_record *incoming);
// Returns false if `seen` already covers this actor's future dots, so a new write would count as
// deleted.
bool gr_horizon_signs(const struct gr_node *node, const struct gr_context *seen);
// Returns true if a write of the actor may be stored as a hint.
bool gr_horizon_takes(const struct gr_node *node, struct gr_actor actor);
// Registers a new hint, or one found at startup. `oldest` is the lowest actor number that it names.
void gr_horizon_kept(struct gr_node *node, uint64_t oldest);
// Starts a new store epoch, for example after data was lost.
void gr_horizon_lost(struct gr_node *node);
void gr_horizon_on_word(struct gr_node *node, uint16_t peer, const struct gr_word *word);
void gr_horizon_on_called(struct gr_node *node, uint64_t number, struct gr_actor actor);
void gr_horizon_init(struct gr_node *node);

// ---- leftover.c -----------------------------------------------------------------------------

// Notes the dots that the partition clock needs before the record's leftover contexts can be
// removed.
void gr_leftover_await(struct gr_partition *partition, const struct gr_record *stored);
// Schedules an immediate removal of the partition's leftover contexts.
void gr_leftover_soon(struct gr_node *node, struct gr_partition *partition);
void gr_leftover_note_context(struct gr_node *node, struct gr_partition *partition,
    const struct gr_record *before, const struct gr_record *after);
// Returns true if the partition's leftover contexts are being removed, or will be soon.
bool gr_leftover_strips(const struct gr_node *node, uint32_t partition);
// Checks whether the actor's gap-free prefix has grown enough to remove leftover contexts.
void gr_leftover_moved(struct gr_partition *partition, struct gr_actor actor);

// ---- range.c --------------------------------------------------------------------------------

// Represents a store scan in flight, for a range or for a key listing (request/keys.c).
struct gr_page {
    struct gr_map_node by_ticket;
    void (*on_read)(struct gr_node *node, const struct gr_page *page, const struct gr_event *event);
    struct gr_range *range; // This is NULL if the range has been closed.
    uint32_t partition;
    uint64_t call;
    uint16_t peer;
    bool before_purge; // A flush had not been purged when the page was requested.
    uint64_t peer_call;
};

// Requests a page from the store. `what` has the parameters of the SCAN.
struct gr_page *gr_page_ask(
    struct gr_node *node, const struct gr_page *want, const struct gr_effect *what);
// Handles the result of a SCAN. Returns false if the ticket belongs to another module.
bool gr_page_on_done(struct gr_node *node, const struct gr_event *event);
// Times a read at a random position. A node with a slow disk gets no other reads that could show its recovery.
void gr_page_time_store(struct gr_node *node);
void gr_pages_deinit(struct gr_node *node);
enum { GR_RANGE_NOTES_MAX = 4096, GR_RANGE_PAGE_KEYS = 128 };
// Records a write that the page in flight may or may not include.
struct gr_range_note {
    uint64_t number;
    gr_cursor cursor;
    struct gr_sum before, after;
    struct gr_key_count counted;
};

// Runs for each page that was added to the range or could not be read.
typedef void (*gr_range_on_page)(
    struct gr_node *node, struct gr_range *range, const struct gr_event *event, enum gr_err err);
// Tracks a scan. Its checksums cover the current records from `first` up to, but excluding,
// `frontier`.
struct gr_range {
    struct gr_list_node link; // An open range is in its partition's list.
    struct gr_page *page;     // This is the page in flight, or NULL.
    gr_range_on_page on_page;
    uint32_t partition, limit;
    bool whole;      // The pages include values.
    bool needs_fill; // The records' contexts are filled from the partition clock.
    gr_cursor first, frontier, end;
    gr_cursor page_end;  // No page goes beyond it. It is `end` unless the user lowers it.
    struct gr_sum *leaf; // The range owns these checksums, one per Merkle leaf. This may be NULL.
    struct gr_sum sum;
    int64_t count;
    struct gr_keyspace keyspace; // This is counted only if `leaf` is set.
    struct gr_range_note *note;  // The range owns this array.
    uint32_t note_count, note_capacity;
    bool overflow; // The notes exceeded GR_RANGE_NOTES_MAX, so the page is requested again.
};

// Opens a range over the cursors first..end-1 of a partition. The range is the caller's memory.
void gr_range_open(struct gr_node *node, struct gr_range *range, gr_range_on_page on_page,
    uint32_t partition, gr_cursor first, gr_cursor end, bool leaves);
// Closes the range. Does nothing if it is not open.
void gr_range_close(struct gr_node *node, struct gr_range *range);
// Requests the page at the frontier. range->on_page receives it.
void gr_range_ask(struct gr_node *node, struct gr_range *range, uint32_t limit);

// ---- tally.c --------------------------------------------------------------------------------

// Updates the range's count and checksums for a record that was added, changed or removed.
void gr_tally_add(struct gr_node *node, struct gr_range *range, gr_cursor cursor,
    struct gr_sum before, struct gr_sum after, const struct gr_key_count *counted);
// Notes in node->mixture whether the key is outside database 0 or has a TTL.
void gr_tally_mix(struct gr_node *node, const struct gr_key *key, const struct gr_record *stored);
// Returns the hash that a stored record contributes to its Merkle leaf.
struct gr_sum gr_tally_hash(
    struct gr_node *node, const struct gr_key *key, const struct gr_record *stored);
// Updates the key count, checksum and Merkle tree of the partition and its open ranges, after a
// write that replaces `old` with `record`.
void gr_tally_written(struct gr_node *node, const struct gr_keyop *op, const struct gr_record *old,
    const struct gr_record *record, struct gr_sum before, struct gr_sum after,
    const struct gr_key_count *counted);

// ---- absence.c ------------------------------------------------------------------------------

// Returns true if a replica with the state `shown` would lose a value by merging `said`.
bool gr_absence_takes(const struct gr_record *shown, const struct gr_record *said);
// Sends a message that removes a value, after verifying the checksum of the key's Merkle leaf. Its
// state must have been read before. A mismatch sends nothing. Returns false, and sends nothing, if
// the verification cannot start. Copies the message.
[[nodiscard]] bool gr_absence_say(
    struct gr_node *node, uint16_t member, const struct gr_message *message);
// Tells the writer with that ticket whether the checksum of its key's Merkle leaf matches.
typedef void (*gr_absence_told)(struct gr_node *node, uint64_t ticket, bool sound);
// Verifies the key's Merkle leaf, and then calls `told`. Returns false if the verification cannot
// start.
[[nodiscard]] bool gr_absence_wait(
    struct gr_node *node, const struct gr_key *key, gr_absence_told told, uint64_t ticket);
// Validates *incoming before a merge, and removes the claims that cannot be trusted. Returns
// GR_ERR_CORRUPT, and marks the partition as corrupt, if this replica has lost a record. Returns
// GR_ERR_INVALID if a sibling came without its value and is neither stored nor replaced here.
[[nodiscard]] enum gr_err gr_absence_admit(struct gr_node *node, struct gr_keyop *op,
    const struct gr_record *filled, struct gr_record *incoming);
// Returns true if the merge changes neither the record nor the clock, so no value needs to be read.
bool gr_absence_is_known(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *stored, const struct gr_record *merged);
void gr_absence_deinit(struct gr_node *node);

// ---- unverified.c ---------------------------------------------------------------------------

// Returns true if the partition's records have not been compared with its checksum since this node
// started.
static inline bool gr_unverified(const struct gr_node *node, uint32_t partition)
{
    return node->partition[partition].leaf == NULL && node->config.exchange_interval.ns > 0;
}

// Returns true if another replica's state `other` disputes the `state` of an unverified replica.
// Both must be filled.
bool gr_unverified_is_disputed(const struct gr_record *state, const struct gr_record *other);
// Tells the member, which may be this node, that its state of the key is disputed.
void gr_unverified_report(struct gr_node *node, uint16_t member, const struct gr_key *key);
void gr_unverified_hurry(struct gr_node *node, uint32_t partition);
// Returns true if a quorum read disputes this replica's state. The writer must hold the latch.
bool gr_unverified_refuses(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *filled, const struct gr_record *read);

// ---- replication lag, which repair/lag.c measures --------------------------------------------

// Returns true if this node holds the partition and its records match its clock (lag-4).
static inline bool gr_replica_is_sound(const struct gr_node *node, uint32_t partition)
{
    const struct gr_partition *p = &node->partition[partition];
    return p->held && (p->damage == NULL || !GR_RULE(node, LAG_WHILE_DAMAGED)) &&
           node->store == GR_OK && !gr_unverified(node, partition);
}

// Returns the time up to which this replica is known to be complete, or 0. See gr_node_complete.
static inline struct gr_instant gr_replica_complete(const struct gr_node *node, uint32_t partition)
{
    return gr_replica_is_sound(node, partition) ? node->partition[partition].complete
                                                : (struct gr_instant){0};
}

static inline struct gr_recency gr_replica_recency(const struct gr_node *node, uint32_t partition)
{
    struct gr_instant complete = gr_replica_complete(node, partition);
    return (struct gr_recency){.ring = node->ring_digest,
        .known = complete.ns != 0,
        .lag.ns = complete.ns != 0 ? node->now.ns - complete.ns : 0};
}

// ---- damage.c -------------------------------------------------------------------------------

// Tracks the writes that a corrupt partition must recover.
struct gr_damage {
    struct gr_clock owed;                // The partition clock before the corruption.
    uint64_t heard[GR_MEMBERS_MAX / 64]; // A bit for each member that has completed an exchange.
    uint64_t given[GR_MEMBERS_MAX / 64]; // These members lacked nothing in an exchange (damage-3).
    bool unsummed;                       // No scrub has recomputed the count and checksum yet.
};

// Says how corruption was detected.
enum gr_damage_cause {
    GR_DAMAGE_RECORD_UNREADABLE,
    GR_DAMAGE_PARTITION_UNREADABLE,
    GR_DAMAGE_SCRUB_CHECKSUM,
    GR_DAMAGE_EXCHANGE_CHECKSUM,
    GR_DAMAGE_LEAF_CHECKSUM,
    GR_DAMAGE_VALUE_LOST,
};

// Marks the partition as corrupt and resets its clock. It takes part in no exchange until it has
// been scrubbed.
void gr_damage_partition(struct gr_node *node, uint32_t partition, enum gr_damage_cause cause);
// Works like gr_damage_partition, for a scan that has found missing or altered rows. It also
// empties the record cache, so it must not be called during a key operation.
void gr_damage_unsummed(struct gr_node *node, uint32_t partition, enum gr_damage_cause cause);
// Returns true if this replica may have less than the owners have together: a transfer is pending,
// or it is corrupt and has not completed an exchange with every other owner (damage-3).
bool gr_damage_lacks(const struct gr_node *node, uint32_t partition);
// Returns true if the partition is corrupt and still needs the peer's data.
bool gr_damage_wants(const struct gr_node *node, uint32_t partition, uint16_t peer);
// Records a completed exchange with the peer. `lacking` is the flag that the peer sent when it
// began.
void gr_damage_gave(struct gr_node *node, uint32_t partition, uint16_t peer, bool lacking);
// Rechecks the corrupt partitions after the holders have changed, because an awaited source may be
// gone (damage-3).
void gr_damage_on_holds(struct gr_node *node);
// Records that a scrub has recomputed the key count, checksum and Merkle tree from the store.
void gr_damage_summed(struct gr_node *node, uint32_t partition);
void gr_damage_load(struct gr_node *node, uint32_t partition, const struct gr_clock *owed);
// Returns true if the two checksums match.
bool gr_damage_agrees(const struct gr_node *node, struct gr_sum a, struct gr_sum b);
// The log message for a `found` value; NULL for NULL.
const char *gr_damage_log_text(const char *found);
void gr_damage_deinit(struct gr_node *node);

// ---- board.c --------------------------------------------------------------------------------

// Holds the result of the latest comparison with another owner of a partition.
struct gr_pair {
    struct gr_instant here_at, there_at; // Each side was last found in sync, or first behind, then.
    struct gr_instant tried_at;          // The end of the last exchange that this node started.
    uint64_t lacked;                     // If behind, this replica lacks the clock with this hash.
    uint64_t view,
        done;            // The pruning progress at the last comparison (gr_horizon_met).
    uint8_t here, there; // Each is an enum gr_repair_state.
    uint8_t wish;        // This is an enum gr_wish.
    uint8_t tries;       // The attempts that a requested exchange has left.
    bool tried;
    enum gr_err err; // The last exchange ended with this result.
};

enum gr_wish { GR_WISH_NONE, GR_WISH_WAITS, GR_WISH_DONE, GR_WISH_FAILED };

struct gr_board_note {
    const char *how; // The latest corruption found in this incarnation, or NULL.
    struct gr_wall at;
    uint32_t job;
    uint8_t state; // This is an enum gr_repair_state.
    bool wanted;   // An operator has requested a scrub.
    bool before;   // The partition was already corrupt at startup.
};

// This rate follows GR_REPAIR_KEYS_IN and the others. It counts partitions that stopped being
// behind.
enum { GR_PACE_MENDED = 4 };
struct gr_board {
    struct gr_pair *pair;       // The index is partition * n + position. Own positions are unused.
    struct gr_board_note *note; // Each partition has one note.
    uint32_t whole, behind;     // These count the partitions that are in sync, and behind.
    struct gr_instant behind_since;
    uint64_t behind_total[GR_PACE_KINDS]; // These were the totals of node->pace at `behind_since`.
    // The remaining fields track the repair that an operator has requested.
    struct gr_timer timer;
    uint64_t asks;
    uint32_t job, job_rounds, job_joined, job_failed, job_reads, job_read, job_found;
    uint64_t job_keys;
    struct gr_instant job_since, job_ended;
    bool job_open;    // The repair has begun and has not ended.
    uint32_t waiting; // This many pairs are in GR_WISH_WAITS.
    uint32_t reading; // This many partitions await a requested scrub.
    uint32_t at;      // This is the index of the pair that was checked last.
};

// Returns the pair for the partition and the peer, or NULL unless both nodes own the partition.
struct gr_pair *gr_board_pair(struct gr_node *node, uint32_t partition, uint16_t peer);
// Returns 0 if the owner at this position is in sync, 2 if it is behind, and 1 if that is unknown.
int gr_board_lag(const struct gr_node *node, uint32_t partition, uint32_t position);
// Marks the peer's replicas as unknown, because its new incarnation may have lost data.
void gr_board_anew(struct gr_node *node, uint16_t peer);
// Marks this node's replicas as unknown, unless they are known to be behind (board-3).
void gr_board_forget(struct gr_node *node);
// Returns the hash by which partition clocks are compared (compare.c).
uint64_t gr_board_hash(struct gr_node *node, uint32_t partition);
// Records whether this replica has everything that the peer had. If not, `hash_of_peer` identifies
// the clock that it does not cover.
void gr_board_here(
    struct gr_node *node, uint32_t partition, uint16_t peer, bool whole, uint64_t hash_of_peer);
// Records whether the peer has everything that this replica had.
void gr_board_there(struct gr_node *node, uint32_t partition, uint16_t peer, bool whole);
void gr_board_equal(struct gr_node *node, uint32_t partition, uint16_t peer);
// Records that the two clocks differ. A replica with an empty clock is then known to be behind.
void gr_board_differs(
    struct gr_node *node, uint32_t partition, uint16_t peer, uint64_t hash_of_peer);
// Records that the partition clock was joined with the peer's. It may now equal a third owner's
// too.
void gr_board_joined(struct gr_node *node, uint32_t partition, uint16_t peer);
// Recomputes the partition's repair state, for example after a scrub or a repair.
void gr_board_judge(struct gr_node *node, uint32_t partition);
// Ends the operator's repair if none of its scrubs and exchanges is left.
void gr_board_end_job(struct gr_node *node);
// Records that the partition is corrupt. `how` is NULL if an earlier incarnation detected that.
void gr_board_damaged(struct gr_node *node, uint32_t partition, const char *how);
// Carries the repair state over from the ring `before` to the current ring.
void gr_board_on_ring(struct gr_node *node, const struct gr_ring *before);
void gr_board_init(struct gr_node *node);
void gr_board_deinit(struct gr_node *node);

#endif
