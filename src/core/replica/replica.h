// The replica module: operations on one key, and the state of this node's stored partitions.
#ifndef GR_CORE_REPLICA_REPLICA_H
#define GR_CORE_REPLICA_REPLICA_H

#include "core/data/change.h"
#include "core/data/paged/bound.h"
#include "core/data/paged/pages.h"
#include "core/placement/holder.h"

// ---- latch.c --------------------------------------------------------------------------------

// One key with something under way.
struct gr_latch {
    struct gr_map_node link;
    struct gr_key key;              // in `bytes`
    struct gr_keyop *holder;        // the one writer between its read and its write
    struct gr_list queue;           // writers that wait
    uint32_t readers;               // reads under way
    bool converts;                  // a GR_KEYOP_CONVERT has been submitted
    const struct gr_keyop *bounder; // the pass that may complete the bound (write-5), or NULL
    bool is_hidden;                 // the holder applies a write in steps (pending_write-1),
    struct gr_list waiting;         // and these readers wait for its end
    uint64_t version;               // counts writes, to tell a read that its key has changed
    struct gr_lock *lock;           // NULL: the key is not locked
    struct gr_list blocked;         // writers that wait for the lock
    struct gr_list pending;         // struct gr_pending, in the order of execution
    uint8_t bytes[];
};

struct gr_latch *gr_latch_find(struct gr_node *node, const struct gr_key *key); // or NULL
// The key's latch; made if there is none.
struct gr_latch *gr_latch_of(struct gr_node *node, const struct gr_key *key);
// If nothing is under way the latch goes.
void gr_latch_rest(struct gr_node *node, struct gr_latch *latch);
void gr_latch_free(struct gr_node *node, struct gr_latch *latch);
// Its requester still waits for it.
bool gr_keyop_is_wanted(struct gr_node *node, const struct gr_keyop *op);

// ---- lock.c ---------------------------------------------------------------------------------

// A transaction, identified by its node and its id there.
struct gr_lock_owner {
    uint64_t transaction; // 0: a single command
    uint64_t age;
    uint16_t member;
};

// Allocated and freed by command/locks.c.
struct gr_lock {
    struct gr_lock_owner owner;
    bool exclusive;                  // all writes that get their dot here wait, not only commands
    bool is_shared;                  // lock-5. Then these link it:
    struct gr_lock *next, *previous; // in the ring of its key's locks,
    struct gr_map_node by_owner;     // and in node->shared_locks
    struct gr_latch *latch;          // of the locked key
    struct gr_list_node link;        // among the locks of its owner
    struct gr_actor actor;           // of this node when the lock was granted,
    uint32_t damages;                // and of the partition
};

// A write that has not reached W yet, or a reply that must follow such writes (lock-4).
struct gr_pending {
    struct gr_list_node link;
    struct gr_latch *latch;
    // Called when all earlier entries are gone; this one has been removed. NULL: not ready.
    void (*reply)(struct gr_node *node, struct gr_pending *pending);
};

// Makes the lock one of lock->latch, or takes it from there.
void gr_lock_attach(struct gr_node *node, struct gr_lock *lock);
void gr_lock_detach(struct gr_node *node, struct gr_lock *lock);
// Returns the lock that this transaction has on the latch's key, or NULL.
struct gr_lock *gr_lock_of(
    const struct gr_node *node, const struct gr_latch *latch, const struct gr_lock_owner *owner);
// The next writer of the latch, removed from its list, or NULL.
struct gr_keyop *gr_lock_next(struct gr_latch *latch);
// For a writer that holds the latch of a locked key.
// True: `op` now waits for the key's lock, or it has been ended with an error.
bool gr_lock_blocks(struct gr_node *node, struct gr_keyop *op);

void gr_pending_add(struct gr_latch *latch, struct gr_pending *pending);
// Does nothing if it was not added.
void gr_pending_remove(struct gr_node *node, struct gr_pending *pending);
// Sets `reply`, which may be called before this returns.
void gr_pending_reply(struct gr_node *node, struct gr_pending *pending,
    void (*reply)(struct gr_node *node, struct gr_pending *pending));

// ---- cache.c --------------------------------------------------------------------------------

// Which values a lookup needs: none, all, or those that the cache has. Elements always have theirs.
enum gr_cache_values { GR_CACHE_BARE, GR_CACHE_WHOLE, GR_CACHE_ANY };
// The stored record after all writes emitted so far, in node->scratch. It is never partial. False:
// the key is not cached.
bool gr_cache_find(struct gr_node *node, const struct gr_key *key, enum gr_cache_values values,
    struct gr_record *ret);
// The same, but it returns the record's gr_merkle_fingerprint or 0, and `ret` may be NULL.
uint64_t gr_cache_fingerprint(struct gr_node *node, const struct gr_key *key,
    enum gr_cache_values values, struct gr_record *ret);
// Loads the entries of these keys into the CPU cache, so that their cache misses overlap.
void gr_cache_prefetch(const struct gr_node *node, const struct gr_key *key, uint32_t count);
// This is the stored record now. If it cannot be cached, the key is forgotten.
void gr_cache_remember(
    struct gr_node *node, const struct gr_key *key, const struct gr_record *stored);
// The key may be stored, and its record is not known any more.
void gr_cache_forget(struct gr_node *node, const struct gr_key *key);
// A scrub has found the key in the store (cache-3).
void gr_cache_note(struct gr_node *node, const struct gr_key *key);
// For a store that has failed, and may not hold what was last written.
void gr_cache_clear(struct gr_node *node);

// ---- replica.c ------------------------------------------------------------------------------

enum gr_keyop_kind {
    GR_KEYOP_READ,    // answer with the filled state
    GR_KEYOP_PUT,     // draw a dot; and write, if the put's client is here
    GR_KEYOP_DELTA,   // a write that has its dot
    GR_KEYOP_REPAIR,  // a state from read repair
    GR_KEYOP_EXPIRE,  // delete what was due wherever it is (expire.c)
    GR_KEYOP_REINDEX, // check a row of the expiry index, and move it if it is early (write-2)
    GR_KEYOP_CONVERT, // rewrite a collection in another row layout (write-3)
    GR_KEYOP_RESTRIP, // strip left-over context again
    GR_KEYOP_SHOW,    // read the filled state for an exchange that began here
    GR_KEYOP_OFFER,   // merge a state that a peer's exchange offers, and answer with the outcome
    GR_KEYOP_OFFERED, // merge that answer
    GR_KEYOP_COPY,    // write a record as a peer's exchange has shown it (exchange-7)
    GR_KEYOP_DROP,    // remove the record: the partition goes (drop.c)
    GR_KEYOP_TIDY,    // take away a share that nobody needs any more (spent.c)
    GR_KEYOP_CLEAR,   // take away what is below a floor (repair/clear.c)
    GR_KEYOP_LOCK,    // only wait until the key is unlocked; the replica is not used
    GR_KEYOP_COVERED, // of no key: tell a peer, once all that was written until now is durable
    // Without a latch, because a hint never changes: hint.c
    GR_KEYOP_HINT, // keep a write for an owner that does not answer
};

// A dot that was drawn, and what goes with it.
struct gr_drawn {
    struct gr_dot dot;
    struct gr_context seen;   // what a plain write replaces
    gr_hybrid above;          // its time has to exceed
    struct gr_record shares;  // that it replaces, unless its client has said (counter-4)
    struct gr_record written; // of an increment: the write,
    struct gr_bytes shown;    // and the sum
};

// How much of its key a writer works on (steps.c).
enum gr_step {
    GR_STEP_NONE,      // what its scope says
    GR_STEP_KEPT,      // likewise, after it has found out what its write needs
    GR_STEP_PAGES,     // `page`, and then further pages,
    GR_STEP_SLICES,    // the next elements that its write names, from `index` on,
    GR_STEP_HEAD,      // and last the head, or all of a key that is not paged any more
    GR_STEP_ONE_PAGE,  // OFFER, OFFERED: only `page`
    GR_STEP_ONLY_HEAD, // OFFER, OFFERED
};

enum gr_turn { GR_TURN_WRITES, GR_TURN_DONE, GR_TURN_NEEDS_VALUES };

struct gr_keyop;
// What whoever submits a keyop is asked and told. NULL: it has nothing to say.
struct gr_keyop_to {
    // PUT, LOCK of a command: it has the latch, and the key is not locked by another transaction.
    // `filled` is NULL for LOCK. GR_TURN_WRITES: the keyop has been turned into that of a put.
    enum gr_turn (*turn)(struct gr_node *node, struct gr_keyop *op, const struct gr_record *filled);
    // It begins to wait for the key's lock.
    void (*blocked)(struct gr_node *node, const struct gr_keyop *op);
    // PUT: the dot is drawn. GR_OK: *ret is the write, to be merged here in the same step. False: it
    // is written elsewhere, or *ret_err says why it is not written.
    bool (*drawn)(struct gr_node *node, struct gr_keyop *op, const struct gr_drawn *drawn,
        struct gr_record *ret, enum gr_err *ret_err);
    // READ, SHOW: the answer; and of these when the key has changed meanwhile, and of PUT when its
    // turn has come, whether it is still wanted (NULL: until its deadline).
    void (*shown)(struct gr_node *node, const struct gr_keyop *op, enum gr_err err,
        const struct gr_record *filled);
    bool (*is_wanted)(struct gr_node *node, const struct gr_keyop *op);
    // The write was emitted. OFFER: with that outcome; else what was merged into the record.
    void (*written)(
        struct gr_node *node, const struct gr_keyop *op, const struct gr_record *record);
    // It is applied, or durable (told twice if it was not durable at first); or why not.
    void (*stored)(struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable);
};

// One piece of work on one key at this holder. Owned by replica.c from submit to end.
struct gr_keyop {
    enum gr_keyop_kind kind;
    const struct gr_keyop_to *to; // NULL: nobody waits for it
    struct gr_map_node by_ticket;
    uint64_t ticket;          // of its READ effect, 0 = none under way
    struct gr_list_node link; // in latch->queue, in node->unsynced, or (OFFER) in served->offers
    struct gr_arena arena;
    struct gr_key key;
    uint32_t partition;
    struct gr_latch *latch;
    uint64_t version;      // of the latch when the read was emitted
    struct gr_scope scope; // what it reads of the key: all, unless who makes it says less
    bool bare;             // READ: values are not wanted
    bool bounded;          // READ: the peer wants to know how recent the state is
    bool repairs;          // READ: for read repair or expiry, not for a client
    bool durable;          // PUT, DELTA, HINT: acknowledged once it is durable, whatever the mode
    bool told;             // it was acknowledged when it was applied; its arena is empty
    struct gr_draw draw;   // PUT; what it points to is borrowed as long as it is wanted
    struct gr_lock_owner owner; // of a command,
    bool has_locks;             // and whether that transaction has locks on other keys
    bool shares, has_waited;    // lock-5: it asks for a shared lock; it has been in latch->blocked
    uint64_t call;              // id of the call here that wants it, or 0:
    uint16_t peer;              // the node that does,
    uint64_t peer_call;         // and its call
    struct gr_instant since;    // when what it is for arrived here
    struct gr_wall due;         // REINDEX: the minute of the index row,
    bool expired;               // and whether a value has expired by then
    bool again;                 // its READ has failed once
    bool unreadable;            // there is a row that says nothing: it is replaced, or goes
    bool verified;              // REPAIR, OFFER, TAKEN: may refuse what it is shown (absence.c)
    bool unverified;            // a state that no witness has sent: it takes nothing (absence-6)
    struct gr_record stored;    // what was read, while it waits for that
    struct gr_instant deadline;
    struct gr_record incoming; // DELTA, REPAIR
    struct gr_dot dot;         // PUT, DELTA: of the write
    uint32_t index;            // SHOW, OFFER, TAKEN: of the key in its exchange
    uint64_t write_number;     // of the WRITE that must be durable before it is acknowledged
    uint8_t step;              // enum gr_step
    uint16_t page;
    bool repages;          // it reads the whole key, to add or remove the page table
    bool waited;           // for the purge of flushed elements (steps-3)
    size_t reserved;       // large_read-2
    bool discards;         // steps-4
    bool switches;         // steps-5: its next batch drops the elements that it has not read
    bool bounds;           // RESTRIP: it also completes the bound (bound-3)
    bool uncovers;         // its write has made the bound partial (write-5)
    bool hides;            // it has hidden its key,
    bool is_torn;          // it was loaded, and rows are missing
    uint16_t pending_rows; // that it has stored,
    uint32_t pending_next; // and the first element that they lack
    bool is_pending;       // and its write has a pending row
    bool wants_pages;      // a reader: `pages` is set while it is told the state
    union {
        const struct gr_pages *pages;
        uint64_t floors; // CLEAR: gr_floor_key_hash when its steps began
    };
};

// A new keyop with a copy of the key, or NULL if there is no room for `bytes` more (BUSY).
struct gr_keyop *gr_keyop_new(
    struct gr_node *node, enum gr_keyop_kind kind, const struct gr_key *key, size_t bytes);
// The same whatever the limits are.
struct gr_keyop *gr_keyop_force(
    struct gr_node *node, enum gr_keyop_kind kind, const struct gr_key *key, size_t bytes);
// Takes the keyop over. GR_ERR_BUSY: the key's queue is full, the keyop is freed, nobody is told.
GR_MUST_USE enum gr_err gr_replica_submit(struct gr_node *node, struct gr_keyop *op);
// The same at once, without a keyop, in node->scratch: what a reader is shown of a key that is
// remembered. False: submit one.
bool gr_replica_glance(struct gr_node *node, const struct gr_key *key, const struct gr_scope *scope,
    bool bare, struct gr_record *ret);
// gr_cache_fingerprint, if a reader would be shown exactly the cached siblings; else 0.
uint64_t gr_replica_fingerprint(struct gr_node *node, const struct gr_key *key,
    enum gr_cache_values values, struct gr_record *ret);
static inline bool gr_keyop_is_reader(const struct gr_keyop *op)
{
    return op->kind == GR_KEYOP_READ || op->kind == GR_KEYOP_SHOW;
}

// Reads the key from the store. A reader of a hidden key waits (pending_write-1).
void gr_replica_read(struct gr_node *node, struct gr_keyop *op);
// The part of a stored record that the scope names.
struct gr_record gr_replica_part(struct gr_node *node, uint32_t partition,
    const struct gr_record *stored, const struct gr_scope *scope);
// Completes a stored record with the partition clock.
GR_MUST_USE enum gr_err gr_replica_fill(struct gr_node *node, uint32_t partition,
    const struct gr_key *key, bool kept, bool reads, const struct gr_record *stored,
    struct gr_record *ret);
// Answers a reader.
void gr_replica_show(
    struct gr_node *node, struct gr_keyop *op, enum gr_err status, const struct gr_record *stored);
// Runs the writers that can run, and frees the latch if nothing needs it.
void gr_replica_run(struct gr_node *node, struct gr_latch *latch);
void gr_replica_on_read(struct gr_node *node, const struct gr_event *event);
// There is a row of that key, and it is not what was written: the partition is damaged, the row
// goes.
void gr_replica_unreadable(struct gr_node *node, const struct gr_key *key);
void gr_replica_deinit(struct gr_node *node);
// One that was not submitted goes.
void gr_keyop_free(struct gr_node *node, struct gr_keyop *op);

// replica-9. True: the change must be refused. `filled` as for gr_change_adds.
static inline bool gr_replica_lacks_space(
    struct gr_node *node, const struct gr_record *change, const struct gr_record *filled)
{
    if (!node->low_space ||
        !(gr_change_adds(change, filled) ||
            (node->refuses_rewrites && gr_change_rewrites(change, filled))) ||
        !GR_RULE(node, RESERVE_IGNORED))
        return false;
    gr_probe(&node->probes, GR_PROBE_SPACE_REFUSED);
    return true;
}

// ---- steps.c --------------------------------------------------------------------------------

// steps-3.
bool gr_steps_is_stale(const struct gr_node *node, uint32_t partition, const struct gr_key *key,
    const struct gr_record *stored);
// The same for a record that was read before its partition was purged.
bool gr_steps_predates_flush(const struct gr_node *node, uint32_t partition,
    const struct gr_key *key, const struct gr_record *stored);
// For housekeeping that has read its key. True: it needs steps, and must read again for the first.
bool gr_steps_begin(struct gr_node *node, struct gr_keyop *op, const struct gr_record *read);
// What a write reads first, in `arena`. It borrows names from the write.
struct gr_scope gr_steps_scope(
    const struct gr_node *node, struct gr_arena *arena, const struct gr_record *write);
// steps-5. The key's elements go without being read, whatever the operation brings.
bool gr_steps_drops_rows(
    const struct gr_node *node, const struct gr_keyop *op, const struct gr_record *read);
// For a write whose operation has read `read`, and works on its part `filled`. False: it is merged now,
// and op->switches is set. True: the operation keeps the write, and must read again.
bool gr_steps_plan(struct gr_node *node, struct gr_keyop *op, const struct gr_record *read,
    const struct gr_record *filled, const struct gr_record *write);
// A page or a slice is done. The operation must read again for its next step.
void gr_steps_next(struct gr_node *node, struct gr_keyop *op, const struct gr_record *read);
// steps-2.
bool gr_steps_yields(const struct gr_keyop *op);
// What the current step merges of `incoming`.
struct gr_record gr_steps_change(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *filled, const struct gr_record *incoming);
// What the current step of a DROP leaves.
struct gr_record gr_steps_dropped(
    struct gr_node *node, const struct gr_keyop *op, const struct gr_record *filled);
// steps-4. `until`: gr_event.remains.
void gr_steps_discard(struct gr_node *node, struct gr_keyop *op, struct gr_bytes until);
// The OFFER or OFFERED merges only that page, or GR_PART_HEAD.
void gr_keyop_limit_to(struct gr_keyop *op, uint32_t part);

// pages-4, steps-1.
static inline bool gr_step_learns(const struct gr_node *node, const struct gr_keyop *op)
{
    return op->step <= GR_STEP_KEPT || op->step == GR_STEP_HEAD ||
           (op->step == GR_STEP_ONE_PAGE && !GR_RULE(node, PAGE_LEARNS));
}

// ---- ranks.c --------------------------------------------------------------------------------

// The scope's section for a read that is emitted now: with a jump in node->scratch, if one helps.
const struct gr_section *gr_ranks_plan(
    struct gr_node *node, const struct gr_key *key, const struct gr_scope *scope);
typedef enum gr_err gr_keyop_submitter(struct gr_node *node, struct gr_keyop *op);
// ranks-2. The operation has read that part, and the key has not been written since. The reads that
// divide its blocks go to `submit`.
void gr_ranks_on_read(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *stored, gr_keyop_submitter *submit);
// ranks-1. A write changes those elements.
void gr_ranks_written(struct gr_node *node, const struct gr_key *key,
    const struct gr_record *before, const struct gr_record *after);
void gr_ranks_forget(struct gr_node *node, const struct gr_key *key);
void gr_ranks_deinit(struct gr_node *node);

// ---- large_read.c ---------------------------------------------------------------------------

// large_read-1. Its next read may leave values out.
bool gr_large_read_is_capped(const struct gr_node *node, const struct gr_keyop *op);
// large_read-1. Of a read that asked for values.
static inline bool gr_large_read_lacks_values(const struct gr_record *record)
{
    return record->folder != NULL &&
           !gr_record_complete(&(struct gr_record){.folder = record->folder});
}
// large_read-2. That read has left values out. False: there is no room for them.
bool gr_large_read_reserve(
    struct gr_node *node, struct gr_keyop *op, const struct gr_record *stored);

// ---- pending_write.c ------------------------------------------------------------------------

// The operation is about to apply op->incoming in steps. False: it has stored a slice, and there are more.
bool gr_pending_write_store(struct gr_node *node, struct gr_keyop *op);
// wide_write-2. Its next step follows after a pause.
void gr_pending_write_pause(struct gr_node *node, struct gr_keyop *op);
// Its steps have ended with `err`. False: it continues later.
bool gr_pending_write_end(struct gr_node *node, struct gr_keyop *op, enum gr_err err);
// `after` as it is stored by one of its steps.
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

// The clock learns the dots of what the keyop brings (replica-2). False: it knew them.
bool gr_write_learn(
    struct gr_node *node, const struct gr_keyop *op, const struct gr_record *incoming);
// One WRITE: the record, and what follows from it for clock, sums and indices. `before` is the part
// of `stored` that the write has changed into `after`, or all of it.
void gr_write_emit(struct gr_node *node, struct gr_keyop *op, const struct gr_record *stored,
    const struct gr_record *before, const struct gr_record *after,
    const struct gr_record *incoming);
// write-2, for a GR_KEYOP_REINDEX.
void gr_write_reindex(struct gr_node *node, struct gr_keyop *op, const struct gr_record *stored);
// write-3. The row layout in which `whole`, a complete collection, replaces `stored`.
enum gr_row_layout gr_write_layout(
    const struct gr_node *node, const struct gr_record *stored, const struct gr_record *whole);
// write-3.
bool gr_write_wants_conversion(const struct gr_node *node, const struct gr_record *stored);
// bound-3.
bool gr_write_wants_bound(const struct gr_node *node, const struct gr_record *stored);
// write-4.
bool gr_write_repages(const struct gr_node *node, const struct gr_record *stored);
// write-3. `whole` as it is stored in place of `stored`, in node->scratch.
struct gr_record gr_write_lay_out(struct gr_node *node, const struct gr_key *key,
    const struct gr_record *stored, const struct gr_record *whole);

// ---- answer.c -------------------------------------------------------------------------------

// A peer's DELTA, READ, REPAIR or DRAW.
void gr_replica_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message);
void gr_replica_on_match(struct gr_node *node, uint16_t peer, const struct gr_message *message);
// A write that this node sends itself: `to` is told with `call`. Not GR_OK: it certainly is not taken.
GR_MUST_USE enum gr_err gr_replica_take(struct gr_node *node, const struct gr_message *delta,
    const struct gr_keyop_to *to, uint64_t call);
// A get found that `member` (-1: one that is not known here) shows what this replica says is gone:
// if that is so, it is told.
void gr_replica_look_again(struct gr_node *node, const struct gr_key *key, int member);

// The write of this keyop, which nobody waits for, goes to all others that have its partition. Whoever
// misses it has a clock that shows it.
void gr_replica_tell(
    struct gr_node *node, const struct gr_keyop *op, const struct gr_record *written);

// ---- count.c --------------------------------------------------------------------------------

// The turn of an increment has come: draws its dot, and makes the write.
GR_MUST_USE enum gr_err gr_count_add(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *filled, struct gr_drawn *ret);
// The number after the increment, given the key's state and the client's view of it.
GR_MUST_USE enum gr_err gr_count_sum(struct gr_node *node, const struct gr_increment *count,
    const struct gr_record *seen, const struct gr_value *value, gr_number *ret);
// GR_OK if the key may grow by so many elements of that type and so many bytes.
GR_MUST_USE enum gr_err gr_count_has_room(const struct gr_node *node, const struct gr_record *seen,
    const struct gr_value *value, enum gr_type type, uint64_t elements, int64_t bytes);
// This run, as one who counts in that partition.
struct gr_pen gr_count_pen(const struct gr_node *node, uint32_t partition);
// A deep copy; NULL of NULL.
const struct gr_increment *gr_count_copy(struct gr_arena *arena, const struct gr_increment *count);

// ---- spent.c --------------------------------------------------------------------------------

// That is stored of the key now.
void gr_spent_look(struct gr_node *node, const struct gr_key *key, const struct gr_record *record);
// The next key to be cleared up and its shares that go, if what replaced their counters is on the disk;
// in node->scratch.
bool gr_spent_next(struct gr_node *node, struct gr_key *ret, struct gr_record *ret_shares);
// The turn of a TIDY that has such shares has come: the write, or nothing.
struct gr_record gr_spent_end(
    struct gr_node *node, struct gr_keyop *op, const struct gr_record *filled);
void gr_spent_deinit(struct gr_node *node);

// ---- durability.c ---------------------------------------------------------------------------

void gr_replica_on_applied(struct gr_node *node, uint64_t number); // durability.c
// `op` has emitted its last write: it is acknowledged when that is durable, or sooner, and ends then.
void gr_keyop_wait(struct gr_node *node, struct gr_keyop *op);
// Tells whoever waits how it ended, and frees it.
void gr_keyop_end(struct gr_node *node, struct gr_keyop *op, enum gr_err err);
void gr_replica_on_synced(struct gr_node *node, uint64_t number);
// Whether the op is acknowledged only once its write is durable.
bool gr_keyop_waits_for_sync(const struct gr_node *node, const struct gr_keyop *op);
// Whether its write is not to wait for the interval.
bool gr_keyop_waits(const struct gr_keyop *op); // for the store, once it has written
bool gr_keyop_wants_sync(const struct gr_node *node, const struct gr_keyop *op);
void gr_keyop_tell_ack(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err status, bool durable);
// Behind those whose writes were emitted before: node->unapplied or node->unsynced.
void gr_keyop_queue(struct gr_list *list, struct gr_keyop *op);
// Takes the op over, whose write is applied in a mode that is not COMMIT, until it is durable. It
// is told now unless it waits for that; what is remembered of it then is small: whom to tell again.
void gr_keyop_applied(struct gr_node *node, struct gr_keyop *op);

// ---- dots.c ---------------------------------------------------------------------------------

// A dot of a write whose node has the client, until the write is here.
struct gr_given {
    struct gr_map_node by_key; // in node->given, by the hash of the key
    struct gr_list_node link;  // in node->givens, oldest first
    struct gr_arena arena;     // of `seen`
    uint32_t partition;
    struct gr_dot dot;
    struct gr_record seen; // what that write replaces, and the shares that go with it
    struct gr_instant since;
};

// The next dot of this run in that partition.
struct gr_dot gr_dot_draw(struct gr_node *node, uint32_t partition);
// The same for a write whose key is not looked at here.
struct gr_dot gr_dot_sign(struct gr_node *node, uint32_t partition);
// The turn of a PUT has come. `filled`: what is here of its key. *ret_lacks: the values are needed.
GR_MUST_USE enum gr_err gr_dots_name(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *filled, bool *ret_lacks, struct gr_drawn *ret);
// What has to be read for that, in `arena`.
struct gr_scope gr_dots_scope(struct gr_arena *arena, const struct gr_draw *draw);
// It is a peer's: remembered until that write comes.
void gr_dots_give(struct gr_node *node, const struct gr_keyop *op, const struct gr_drawn *drawn);
// That dot was given for this key, and its write has not come; else NULL.
struct gr_given *gr_dots_given(
    struct gr_node *node, const struct gr_key *key, const struct gr_dot *dot);
// A write of that key and dot was taken here.
// dots-3. For a state that includes this replica's: its context with the range of this incarnation's
// dots, unless the write of one of them to this key has yet to arrive.
struct gr_context gr_dots_with_own(
    struct gr_node *node, const struct gr_keyop *op, const struct gr_context *context);
void gr_dots_came(struct gr_node *node, const struct gr_key *key, const struct gr_dot *dot);
// Writes that were given their dots so long ago and have not come: each is a gap in the clocks of its
// partition.
uint32_t gr_dots_missing(const struct gr_node *node, struct gr_span age);
// This run signs otherwise from now on.
void gr_dots_forget(struct gr_node *node);
void gr_dots_deinit(struct gr_node *node);

// ---- floors.c --------------------------------------------------------------------------------

// This node's floors rise to these. `sync`: somebody waits for the disk.
void gr_floors_raise(struct gr_node *node, const struct gr_floors *floors, bool sync);
// No row of the partition is below its floors any more.
void gr_floors_swept(struct gr_node *node, uint32_t partition);
// A hint is kept; none is any more.
void gr_floors_tray(struct gr_node *node, const struct gr_hint *hint);
// floors-4.
void gr_floors_note_unlearned(struct gr_partition *p, const struct gr_record *stored);
void gr_floors_tray_empty(struct gr_node *node);
void gr_floors_deinit(struct gr_node *node);

// floors-1. What is left is in node->scratch.
static inline void gr_floors_cut(
    struct gr_node *node, uint32_t partition, const struct gr_key *key, struct gr_record *record)
{
    if (node->floored)
        *record = gr_floor_cut(&node->scratch, &node->partition[partition].floors,
            GR_RULE(node, FLUSHALL_NAMED) ? key->bucket : gr_bytes_text(GR_BUCKET_FIRST), record);
}

// ---- horizon.c -------------------------------------------------------------------------------

// The ring, a life, or what is kept here has changed.
void gr_horizon_look(struct gr_node *node);
// All are done, and this node has yet to be compared with.
bool gr_horizon_waits(const struct gr_node *node);
struct gr_horizon_view gr_horizon_see(const struct gr_node *node); // but for `names`
// A peer compares, and says up to where all were done before; returns the same of this node, which
// takes it that far too.
uint64_t gr_horizon_shut(struct gr_node *node, uint64_t view, uint64_t done);
// This node has seen all that the peer had when that was so.
void gr_horizon_met(
    struct gr_node *node, uint32_t partition, uint16_t peer, uint64_t view, uint64_t done);
// False: a message brings that too late (horizon-4).
bool gr_horizon_admits(
    const struct gr_node *node, const struct gr_keyop *op, const struct gr_record *incoming);
// False: a dot that is drawn now would be taken for one that is gone, by whoever has seen that.
bool gr_horizon_signs(const struct gr_node *node, const struct gr_context *seen);
// True: a write of that actor may be kept for others.
bool gr_horizon_takes(const struct gr_node *node, struct gr_actor actor);
// One is, or was when this run began; `oldest`: the least number of an actor that it names.
void gr_horizon_kept(struct gr_node *node, uint64_t oldest);
// Something of the store was lost.
void gr_horizon_lost(struct gr_node *node);
void gr_horizon_on_word(struct gr_node *node, uint16_t peer, const struct gr_word *word);
void gr_horizon_on_called(struct gr_node *node, uint64_t number, struct gr_actor actor);
void gr_horizon_init(struct gr_node *node);

// ---- leftover.c -----------------------------------------------------------------------------

// What was written to the partition may keep a context.
void gr_leftover_await(struct gr_partition *partition, const struct gr_record *stored);
// Left-over contexts of the partition may go, all at once.
void gr_leftover_soon(struct gr_node *node, struct gr_partition *partition);
// Left-over contexts of the partition are being looked through, or will be soon.
bool gr_leftover_strips(const struct gr_node *node, uint32_t partition);
// The base of that actor's dots may have moved.
void gr_leftover_moved(struct gr_partition *partition, struct gr_actor actor);

// ---- range.c --------------------------------------------------------------------------------

// A page of the store that was asked for, until it is answered: for a range, or for whoever asks
// for keys (request/keys.c).
struct gr_page {
    struct gr_map_node by_ticket;
    void (*on_read)(struct gr_node *node, const struct gr_page *page, const struct gr_event *event);
    struct gr_range *range; // NULL: it was closed, the page is for nobody
    uint32_t partition;
    uint64_t call;
    uint16_t peer;
    bool before_purge; // A flush had not been purged when the page was requested.
    uint64_t peer_call;
};

// `what`: partition, cursor, limit and so on of the SCAN.
struct gr_page *gr_page_ask(
    struct gr_node *node, const struct gr_page *want, const struct gr_effect *what);
// The host answers a SCAN; false if the ticket is not of this file.
bool gr_page_on_done(struct gr_node *node, const struct gr_event *event);
void gr_pages_deinit(struct gr_node *node);
enum { GR_RANGE_NOTES_MAX = 4096, GR_RANGE_PAGE_KEYS = 128 };
// A write at a place that a page under way may or may not show.
struct gr_range_note {
    uint64_t number;
    gr_cursor cursor;
    struct gr_sum before, after;
    struct gr_key_count counted;
};

// Told of each page that was added, or could not be read.
typedef void (*gr_range_on_page)(
    struct gr_node *node, struct gr_range *range, const struct gr_event *event, enum gr_err err);
// Everything from `first` to below `frontier` is in the sums, as it is now.
struct gr_range {
    struct gr_list_node link; // in the partition's list while it is open
    struct gr_page *page;     // under way, or NULL
    gr_range_on_page on_page;
    uint32_t partition, limit;
    bool whole;      // its pages have values
    bool needs_fill; // and the context of the clock
    gr_cursor first, frontier, end;
    struct gr_sum *leaf; // owned; one for each leaf of the partition, or NULL: not wanted
    struct gr_sum sum;
    int64_t count;
    struct gr_keyspace keyspace; // only with `leaf`
    struct gr_range_note *note;  // owned
    uint32_t note_count, note_capacity;
    bool overflow; // more notes than GR_RANGE_NOTES_MAX: the page is asked for again
};

// Opens a range over the cursors first..end-1 of a partition. The range is the caller's memory.
void gr_range_open(struct gr_node *node, struct gr_range *range, gr_range_on_page on_page,
    uint32_t partition, gr_cursor first, gr_cursor end, bool leaves);
// Nothing happens if it is not open.
void gr_range_close(struct gr_node *node, struct gr_range *range);
// Asks for the page at the frontier; its owner is told when it is there.
void gr_range_ask(struct gr_node *node, struct gr_range *range, uint32_t limit);

// ---- tally.c --------------------------------------------------------------------------------

// Something came (`before` nothing), went or changed in what the range has read.
void gr_tally_add(struct gr_node *node, struct gr_range *range, gr_cursor cursor,
    struct gr_sum before, struct gr_sum after, const struct gr_key_count *counted);
// That is among the keys that this node counts.
void gr_tally_mix(struct gr_node *node, const struct gr_key *key, const struct gr_record *stored);
// The leaf hash of a record as it is stored here.
struct gr_sum gr_tally_hash(
    struct gr_node *node, const struct gr_key *key, const struct gr_record *stored);
// A write was emitted, after which the store holds `record`: for every range over its partition,
// its count, sum and tree.
void gr_tally_written(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *record, struct gr_sum before, struct gr_sum after,
    const struct gr_key_count *counted);
enum { GR_WATCH_BYTES_MAX = 4 << 20 };
// A partition as it was when its clock was copied, and the keys that were written since. A clock
// may be joined only for states that it is the clock of: what is compared later may have lost a
// value to a write that the copy does not know.
struct gr_watch {
    struct gr_list_node link;         // in the partition's list while it is open
    uint64_t exchange;                // that it is for
    struct gr_clock clock;            // owned: the clock as it was,
    struct gr_sum *leaf;              // owned: and the tree
    struct gr_arena arena;            // of the keys
    const struct gr_watch_note *note; // of every write since, but for those of the exchange
    uint32_t count, capacity;
    uint32_t late; // notes that gr_watch_late has been over
    bool overflow; // more than GR_WATCH_BYTES_MAX: not all are noted
};

struct gr_watch_note {
    struct gr_key key;
    struct gr_dot dot; // of a sibling that came since, and not by the exchange; counter 0: none
    bool covered;      // by the peer's head of a paged key
};

// The key counts as written.
void gr_watch_note(struct gr_watch *watch, const struct gr_key *key);
// exchange-8. The keyop has merged the head of a paged key.
void gr_watch_on_head(struct gr_node *node, const struct gr_keyop *op);
void gr_watch_open(
    struct gr_node *node, struct gr_watch *watch, uint32_t partition, uint64_t exchange);
// Nothing happens if it is not open.
void gr_watch_close(struct gr_node *node, struct gr_watch *watch, uint32_t partition);
// The next key to which a value came that the peer had seen when `theirs` was copied, and that this
// node had not; NULL: there is none (exchange-6).
const struct gr_key *gr_watch_late(
    struct gr_node *node, struct gr_watch *watch, const struct gr_clock *theirs);

// ---- absence.c ------------------------------------------------------------------------------

// True if one who shows `shown` would lose a value by merging `said`.
bool gr_absence_takes(const struct gr_record *shown, const struct gr_record *said);
// Sends a message that takes something away, once the leaf of its key adds up; what it says was
// read before. If the leaf does not, nothing is sent. False: it cannot be looked at now, and
// nothing is sent. Copies the message.
GR_MUST_USE bool gr_absence_say(
    struct gr_node *node, uint16_t member, const struct gr_message *message);
// The writer with that ticket is told whether the leaf of its key adds up. False: it cannot be
// looked at now.
typedef void (*gr_absence_told)(struct gr_node *node, uint64_t ticket, bool sound);
GR_MUST_USE bool gr_absence_wait(
    struct gr_node *node, const struct gr_key *key, gr_absence_told told, uint64_t ticket);
// What a keyop brings, before it is merged: GR_ERR_CORRUPT if it shows that this replica has lost a
// record (the partition is damaged then), GR_ERR_INVALID if a sibling came without its value and is
// neither here nor replaced here. What must not be believed is taken out of *incoming.
GR_MUST_USE enum gr_err gr_absence_admit(struct gr_node *node, struct gr_keyop *op,
    const struct gr_record *filled, struct gr_record *incoming);
// True if merging changes nothing that is stored, nor the clock: then no value need be read.
bool gr_absence_is_known(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *stored, const struct gr_record *merged);
void gr_absence_deinit(struct gr_node *node);

// ---- unverified.c ---------------------------------------------------------------------------

// The partition's records have not been compared with its checksum since this node started.
static inline bool gr_unverified(const struct gr_node *node, uint32_t partition)
{
    return node->partition[partition].leaf == NULL && node->config.exchange_interval.ns > 0;
}

// `state` is that of an unverified replica, and `other` that of another replica. Both are filled.
bool gr_unverified_is_disputed(
    const struct gr_node *node, const struct gr_record *state, const struct gr_record *other);
// Tells the member, which may be this node, that its state of the key is disputed.
void gr_unverified_report(struct gr_node *node, uint16_t member, const struct gr_key *key);
void gr_unverified_hurry(struct gr_node *node, uint32_t partition);
// For a writer that has its turn. True: a quorum read disputes this replica's state.
bool gr_unverified_refuses(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *filled, const struct gr_record *read);

// ---- replication lag, which repair/lag.c measures --------------------------------------------

// This node holds the partition, and its records are what its clock says (lag-4).
static inline bool gr_replica_is_sound(const struct gr_node *node, uint32_t partition)
{
    const struct gr_partition *p = &node->partition[partition];
    return p->held && (p->damage == NULL || !GR_RULE(node, LAG_WHILE_DAMAGED)) &&
           node->store == GR_OK &&
           (!gr_unverified(node, partition) || !GR_RULE(node, LAG_UNSCRUBBED));
}

// See gr_node_complete.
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

// What a partition owes since its store was found to be not what was written.
struct gr_damage {
    struct gr_clock owed;                // what its clock had seen
    uint64_t heard[GR_MEMBERS_MAX / 64]; // members, a bit each, that have given since, in this run
    uint64_t given[GR_MEMBERS_MAX / 64]; // those of them that lacked nothing (damage-3)
    bool unsummed; // since it was found, no scrub has counted and summed what is there
};

// How corruption was detected.
enum gr_damage_cause {
    GR_DAMAGE_RECORD_UNREADABLE,
    GR_DAMAGE_PARTITION_UNREADABLE,
    GR_DAMAGE_SCRUB_CHECKSUM,
    GR_DAMAGE_EXCHANGE_CHECKSUM,
    GR_DAMAGE_LEAF_CHECKSUM,
    GR_DAMAGE_VALUE_LOST,
};

// The store of a partition is not what was written there: it is no party to any exchange from now
// on.
void gr_damage_partition(struct gr_node *node, uint32_t partition, enum gr_damage_cause cause);
// The same, found by a range over it: rows are not there, or are others than were written. Not to
// be called while a key is being worked on.
void gr_damage_unsummed(struct gr_node *node, uint32_t partition, enum gr_damage_cause cause);
// Some other one has yet to give what it holds, or it is damaged and some other owner has not given
// what it has: whoever is given this may be given less than the owners have together (damage-3).
bool gr_damage_lacks(const struct gr_node *node, uint32_t partition);
// It is damaged, and that peer has not given yet what it has.
bool gr_damage_wants(const struct gr_node *node, uint32_t partition, uint16_t peer);
// An exchange with that peer is complete; `lacking`: as the peer said when it began.
void gr_damage_gave(struct gr_node *node, uint32_t partition, uint16_t peer, bool lacking);
// Others hold otherwise than before: what was waited for may not come any more (damage-3).
void gr_damage_on_holds(struct gr_node *node);
// A scrub has made count, sum and tree those of what is stored.
void gr_damage_summed(struct gr_node *node, uint32_t partition);
void gr_damage_load(struct gr_node *node, uint32_t partition, const struct gr_clock *owed);
// Two sums that must be equal.
bool gr_damage_agrees(const struct gr_node *node, struct gr_sum a, struct gr_sum b);
void gr_damage_deinit(struct gr_node *node);

// ---- board.c --------------------------------------------------------------------------------

// Another owner of a partition, and what comparing with it showed last.
struct gr_pair {
    struct gr_instant here_at, there_at; // WHOLE: looked at last; BEHIND: found first
    struct gr_instant tried_at;          // an exchange that began here ended
    uint64_t lacked;                     // here BEHIND: hash of the clock that was not covered
    uint64_t view,
        done; // what was here compared with all that he had, when all were done up to that
    uint8_t here, there; // enum gr_repair_state
    uint8_t wish;        // enum gr_wish
    uint8_t tries;       // that an exchange which was asked for has left
    bool tried;
    enum gr_err err; // of the exchange that ended
};

enum gr_wish { GR_WISH_NONE, GR_WISH_WAITS, GR_WISH_DONE, GR_WISH_FAILED };

struct gr_board_note {
    const char *how; // what was found last in this run, or NULL
    struct gr_wall at;
    uint32_t job;
    uint8_t state; // enum gr_repair_state
    bool wanted;   // it is to be read again
    bool before;   // it was damaged when this run began
};

enum { GR_PACE_MENDED = 4 }; // beside GR_REPAIR_KEYS_IN ...: partitions behind that became whole
struct gr_board {
    struct gr_pair *pair;       // [partition * n + position]; the own ones are not used
    struct gr_board_note *note; // [partition]
    uint32_t whole, behind;     // partitions in that state
    struct gr_instant behind_since;
    uint64_t behind_total[GR_PACE_KINDS]; // of node->pace then
    // What was asked for.
    struct gr_timer timer;
    uint64_t asks;
    uint32_t job, job_rounds, job_joined, job_failed, job_reads, job_read, job_found;
    uint64_t job_keys;
    struct gr_instant job_since, job_ended;
    bool job_open;    // begun, and not ended
    uint32_t waiting; // pairs in GR_WISH_WAITS
    uint32_t reading; // partitions with note->wanted
    uint32_t at;      // the pair that was looked at last
};

// The pair of a partition held here and one of its other owners, or NULL.
struct gr_pair *gr_board_pair(struct gr_node *node, uint32_t partition, uint16_t peer);
// How far from it the owner at this position is to have everything: 0 when that was seen, 2 when it was
// seen to lack something; between them it has just begun.
int gr_board_lag(const struct gr_node *node, uint32_t partition, uint32_t position);
// A run of that peer has begun: what it has may be less than what the one before had.
void gr_board_anew(struct gr_node *node, uint16_t peer);
// The hash that clocks are compared by (compare.c).
uint64_t gr_board_hash(struct gr_node *node, uint32_t partition);
// Comparing clocks with a peer showed that this node has all that the peer had, or the other way
// round; or that it lacks some of the clock with that hash.
void gr_board_here(
    struct gr_node *node, uint32_t partition, uint16_t peer, bool whole, uint64_t hash_of_peer);
void gr_board_there(struct gr_node *node, uint32_t partition, uint16_t peer, bool whole);
void gr_board_equal(struct gr_node *node, uint32_t partition, uint16_t peer);
// Their clocks are not equal, and the peer's has that hash.
void gr_board_differs(
    struct gr_node *node, uint32_t partition, uint16_t peer, uint64_t hash_of_peer);
// The clock of a partition was joined with a peer's: it may be equal to another's now.
void gr_board_joined(struct gr_node *node, uint32_t partition, uint16_t peer);
// The partition was read, or is whole again.
void gr_board_judge(struct gr_node *node, uint32_t partition);
// What was asked for has ended if nothing of it is left.
void gr_board_end_job(struct gr_node *node);
// `how` NULL: that was found in an earlier run.
void gr_board_damaged(struct gr_node *node, uint32_t partition, const char *how);
// The ring took the place of `before`: what is known is carried over.
void gr_board_on_ring(struct gr_node *node, const struct gr_ring *before);
void gr_board_init(struct gr_node *node);
void gr_board_deinit(struct gr_node *node);

#endif
