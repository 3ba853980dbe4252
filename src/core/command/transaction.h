// The state of a transaction at the node that received it. Private to core/command.
#ifndef GR_CORE_COMMAND_TRANSACTION_H
#define GR_CORE_COMMAND_TRANSACTION_H

#include "core/command/command.h"

// ---- working.c ------------------------------------------------------------------------------

// A record whose elements can be changed in place.
struct gr_table {
    struct gr_record record;
    uint32_t capacity; // of its array of elements
};

// working-9. One end of an ordered collection.
struct gr_working_end {
    uint8_t type; // GR_TYPE_NONE: neither end
    bool is_last;
};

// A transaction's copy of one key. Zeroed: nothing is loaded.
struct gr_working {
    struct gr_arena arena;
    struct gr_table state;     // the key as it was read, merged with the draft
    struct gr_table draft;     // the transaction's changes
    struct gr_census census;   // of the state
    struct gr_scope scope;     // the elements that were read, if the state is a part
    size_t state_bytes;        // at least those of the names and values in the state,
    size_t draft_bytes;        // and in the draft
    size_t compact_at;         // bytes of the arena
    uint64_t changes;          // provisional dots used so far,
    uint32_t shares;           // and those of shares
    uint32_t asked;            // names that were loaded one by one
    struct gr_working_end end; // at which the last section was read
    uint8_t paged_type;        // of a paged key as it is stored, or GR_TYPE_NONE
    bool loaded;
    bool is_outdated;  // the state must be loaded again, with the names that the draft has changed
    bool has_bare;     // some fields were loaded without their values,
    bool skips_values; // and the next load may do so (decide-6)
    bool counted;      // the census of a part is exact
    bool has_section;  // the state was just loaded for the section of the next command
    bool extends;      // the scope that is being loaded adds to the state (working-4)
};

// Replaces what was read, and keeps the changes.
void gr_working_load(struct gr_working *copy, struct gr_arena *scratch,
    const struct gr_record *read, const struct gr_scope *scope, bool counted);
// Adds the elements of `named` to a part. They are those of `read`, with its key context.
void gr_working_extend(struct gr_working *copy, struct gr_arena *scratch,
    const struct gr_record *read, const struct gr_record *named);
// The state that a command with this scope needs, in node->scratch. It is valid until the copy changes.
// False: *ret_scope must be loaded first.
bool gr_working_view(struct gr_node *node, struct gr_working *copy,
    const struct gr_request *request, struct gr_wall now, struct gr_record *ret,
    struct gr_scope *ret_scope);
// Applies a change that was made with the next provisional dots.
void gr_working_apply(
    struct gr_working *copy, struct gr_arena *scratch, const struct gr_record *delta, bool opens);
void gr_working_drop(struct gr_working *copy);

// ---- transaction.c --------------------------------------------------------------------------

// transaction_limits-3. A step has exceeded the size limit of a collection.
struct gr_excess {
    uint8_t type;          // enum gr_type; GR_TYPE_NONE: no step has
    uint32_t count, ahead; // elements before that step; names that its command has yet to send
    uint64_t bytes, bytes_ahead; // likewise
};

// A key that a transaction has used.
struct gr_used_key {
    struct gr_map_node by_key;
    struct gr_list_node in_dirty, in_ready;
    struct gr_key key;    // in `bytes`
    uint32_t index;       // in the transaction's array
    struct gr_list steps; // client requests that wait for it
    struct gr_working copy;
    struct gr_exceptions *exceptions; // the scan for its first step, or NULL
    struct gr_excess excess;
    struct gr_dot kept; // of the string that its lock keeps (kept_value-1)
    uint64_t digest;    // transaction-8: of the elements that it has read
    bool has_digest;
    bool has_changed;         // another writer has changed them since
    bool has_removed;         // exceptions-5
    bool only_purges;         // exceptions-6: its latest draft does
    uint8_t scans;            // that its first step has begun
    size_t accounted;         // bytes that node->memory counts for it
    size_t weight;            // its part of the transaction's
    uint8_t r, pr, w, pw, dw; // of its first step
    bool locked, loading;
    // From the grant.
    uint16_t coordinator;
    bool local;
    enum gr_err refusal;
    struct gr_pen pen;
    uint64_t version;
    bool replicas_differ; // decide-7
    bool anyhow;          // it was loaded for a command that needs no read quorum
    bool is_cleared;   // by a degraded delete, which may have found nothing to change (degraded-7)
    bool was_too_weak; // transaction-10
    bool is_degraded, is_ownerless; // a read of the copy was (degraded.c)
    bool lacks_owners;              // likewise (degraded-2)
    bool is_replaced;               // degraded-4: by a hint or a step, while no owner has answered
    bool has_own_total;             // degraded-4: a blind step has incremented it
    bool has_ttl;                   // after its last change
    bool was_read;                  // a command has replied from this copy (decide-5)
    bool counts;                    // the draft has increments
    bool last;                      // commit-6
    bool guards_scans;              // transaction-11
    uint8_t move_unit, move_roles;  // with which moves.c has last logged it
    struct gr_request_id id;        // of its last change
    uint32_t write; // number of its commit in flight, from 1; 0: that writes nothing
    size_t write_bytes;
    uint64_t units; // commit-8: those that have used it since its first change, a bit each,
    enum gr_outcome outcome; // and what became of its write
    // With terms (commit_parts.c).
    enum gr_command_mode mode;
    uint64_t term;                   // as in the grant
    uint32_t kept_bytes;             // likewise
    bool must_agree;                 // as in its first request
    bool wants_majority;             // A conditional step needs one.
    bool has_majority;               // All its loads had one.
    struct gr_wall granted, expires; // commit_parts-5: at the former, it had not expired yet
    struct gr_counted_row counted;   // sums.c: the row whose increments are still in a share
    // During a round.
    struct gr_used_key *next_part; // in a circle; NULL: the key is committed on its own
    struct gr_used_key *last_part; // NULL unless it is the first of the circle
    bool confirms;                 // commit_parts-4: for its partition
    bool only_confirms;            // The writes of that partition follow later.
    bool follows;                  // commit_parts-2
    bool prepares;                 // commit_atomic-1: it is the first of such a circle
    bool is_prepared;              // Its draft has been sent, and is yet to be applied.
    uint8_t bytes[];
};

// Acknowledgements of one write.
struct gr_acks {
    uint8_t acks, durable;
};

enum gr_round {
    GR_ROUND_NONE,
    GR_ROUND_KEEP,    // write the changed keys, and keep all locks
    GR_ROUND_RELEASE, // write the changed keys, and release all locks
};

enum gr_round_phase {
    GR_PHASE_CONFIRMS, // commit_parts-4
    GR_PHASE_WRITES,
    GR_PHASE_WRITES_LAST, // commit-6: the other keys are written
    GR_PHASE_APPLIES,     // commit_atomic-1
};

// The present round, if it has a commit record (commit_atomic.c).
struct gr_atomic {
    struct gr_commit commit;
    uint16_t coordinator; // of the primary
    bool is_on;
    bool is_decided; // The primary has agreed.
    bool is_unclear; // A write has failed, but may take effect.
    bool is_whole;   // Also without a record: all writes of the transaction share one outcome.
};

// What moves.c knows of a transaction.
struct gr_transaction_moves {
    struct gr_list keys; // of struct gr_moved_key, while the node logs moves
    size_t bytes;        // of those
    bool has_changes, has_overflowed;
    bool has_move;    // in an earlier unit
    bool had_several; // likewise
    bool is_writing;  // it counts in node->moves.writing
    // The current unit.
    uint8_t unit, roles;
    bool has_several;   // keys with a role
    uint32_t unit_keys; // at the end of `keys`
    uint64_t last_hash; // of a key with a role
};

// What classes.c knows of the current unit, and of the whole transaction.
struct gr_unit_class {
    uint8_t number;
    bool has_read;
    bool has_several, has_raised, has_lowered; // classes-4
    uint64_t term;                             // of its latest key
    uint32_t changes;                          // apart from TTL updates
    const struct gr_used_key *changed;         // the key of the latest change. It is only compared.
};

struct gr_transaction_class {
    struct gr_unit_class unit;
    bool is_conditional, is_agreed;
    bool lacks_majority; // A step has used such a key.
    bool spans;          // A unit has used several partitions.
    bool has_popped;     // A step has taken elements for its client.
};

struct gr_transaction {
    struct gr_call call; // its id identifies the transaction to coordinators
    struct gr_map_node by_number;
    struct gr_transaction_tag tag;
    uint8_t w; // the cluster's
    bool ended;
    bool wrote;          // something was written, or may have been
    bool has_strict;     // keys
    bool has_scanned;    // transaction-11
    bool has_terms;      // A grant has named one,
    bool is_unconfirmed; // and one has not confirmed it.
    struct gr_transaction_class class;
    uint8_t units;     // of its group; 0: it is no group's
    uint64_t conflict; // the hash of the key for which it has lost a conflict
    // degraded-6. A step has used a degraded read; and one that does not fall under degraded-1.
    bool is_degraded, has_stale_reply;
    struct gr_result failure; // `err` is GR_OK until the transaction has failed as a whole
    size_t weight;            // of the copies (transaction_limits-2)
    struct gr_map keys;
    struct gr_used_key **key;
    uint32_t key_count, key_capacity;
    struct gr_list dirty;             // keys with changes, in the order of their last change
    struct gr_list ready;             // keys whose steps can be looked at
    struct gr_list barriers;          // steps that wait until no other is in progress
    uint32_t locked, loading, queued; // keys, keys, and steps of keys
    enum gr_round wanted;             // before any further step
    struct gr_transaction_moves moves;
    // commit.c
    enum gr_round round; // in progress
    enum gr_round_phase phase;
    struct gr_atomic atomic;
    bool paced;
    bool lost;                    // a lock of an unchanged key was lost
    uint8_t primaries;            // the fewest owners that have acknowledged one of its writes
    struct gr_result error;       // of the round's first failed write
    uint32_t next_key, in_flight; // the first of these is an index
    size_t bytes_in_flight;
    uint32_t burst;             // commit-7: keys that may be sent
    struct gr_instant burst_at; // before this time
    struct gr_acks *write;      // in the call's arena
    uint32_t write_count, write_capacity;
    uint32_t acked[GR_REPLICAS_MAX + 1], synced[GR_REPLICAS_MAX + 1]; // writes by their count
};

static inline size_t gr_used_key_bytes(const struct gr_key *key)
{
    return sizeof(struct gr_used_key) + key->key.size + key->bucket.size;
}

// Returns the transaction of that attempt, or NULL.
struct gr_transaction *gr_transaction_find(const struct gr_node *node, uint64_t number);
// Begins an attempt that has had no request.
struct gr_transaction *gr_transaction_begin(
    struct gr_node *node, const struct gr_transaction_tag *tag);
// group-4. Makes the attempt fail, unless it has failed already.
void gr_transaction_restart_alone(struct gr_node *node, struct gr_transaction *tx);
// NULL if the transaction has not used the key.
struct gr_used_key *gr_transaction_find_key(
    const struct gr_transaction *tx, const struct gr_key *key);
// Adds the key of that request, with the request's quorums.
struct gr_used_key *gr_transaction_add_key(
    struct gr_node *node, struct gr_transaction *tx, const struct gr_request *first);
// Frees the keys that no step waits for, and that transaction-8 does not need. Their locks must be
// gone, with nothing in flight.
void gr_transaction_forget_keys(struct gr_node *node, struct gr_transaction *tx);
// Makes the transaction continue before this step ends.
void gr_transaction_wake(struct gr_node *node, struct gr_transaction *tx);
// Drops the key's working copy.
void gr_transaction_drop_copy(
    struct gr_node *node, struct gr_transaction *tx, struct gr_used_key *key);
// Counts the key's memory after its copy or its scan has changed.
void gr_transaction_account(
    struct gr_node *node, struct gr_transaction *tx, struct gr_used_key *key);
// Adds a change of that request to the key's draft.
void gr_transaction_change(struct gr_node *node, struct gr_transaction *tx, struct gr_used_key *key,
    const struct gr_request *request, const struct gr_record *delta, bool opens);
// A request to the key's coordinator, and the requester for its result.
struct gr_command gr_transaction_command(
    const struct gr_transaction *tx, const struct gr_used_key *key, enum gr_command_kind kind);

// ---- usage.c ----------------------------------------------------------------------------------

struct gr_key_usage {
    uint64_t hash;                     // of the key
    struct gr_instant contended_until; // group-1
    struct gr_instant groups_from;
    uint64_t attempt; // group-1: the latest one that has not joined a group
    uint64_t command; // solo-3: the call of the latest conditional command that ran alone
    uint8_t overlaps; // how many of those in a row began before the last had ended
    uint32_t heat;
    uint8_t dissolved; // usage-2
};

// These return NULL if the key has no slot. The pointer is valid until another key is counted.
struct gr_key_usage *gr_usage_find(const struct gr_node *node, const struct gr_key *key);
struct gr_key_usage *gr_usage_count(struct gr_node *node, const struct gr_key *key);
// Two transactions have wanted the key at the same time. `usage` may be NULL.
void gr_usage_note_contention(const struct gr_node *node, struct gr_key_usage *usage);
// usage-2. A group that has formed for the key with this hash has ended.
void gr_usage_note_group(struct gr_node *node, uint64_t hash, bool is_dissolved);

// ---- transaction_limits.c -------------------------------------------------------------------

// transaction_limits-1. That many elements and bytes may be one write.
bool gr_transaction_fits_write(const struct gr_node *node, size_t elements, size_t bytes);
// transaction_limits-1. False: the key's changes must be committed before this one is added.
bool gr_transaction_fits_draft(
    const struct gr_node *node, struct gr_working *copy, const struct gr_record *delta);
// transaction_limits-2. What the copy counts for.
size_t gr_transaction_weigh(const struct gr_working *copy);
// transaction_limits-2. After a step.
void gr_transaction_limit_memory(struct gr_node *node, struct gr_transaction *tx);
// transaction_limits-3. Before the decision's change is applied.
void gr_transaction_note_excess(struct gr_used_key *key, const struct gr_decision *decision);
// transaction_limits-4. The decision's change is added to the draft even if it does not fit.
bool gr_transaction_defers_write(const struct gr_used_key *key, const struct gr_decision *decision);
// transaction_limits-3. The error of a changed key that exceeds its size limit, or GR_OK.
[[nodiscard]] enum gr_err gr_transaction_check_sizes(const struct gr_transaction *tx);

// ---- transaction_degraded.c --------------------------------------------------------------------

// The step may use a degraded read.
bool gr_transaction_may_degrade(
    const struct gr_node *node, const struct gr_transaction *tx, const struct gr_request *request);
// degraded-6. The step must not write, because of the transaction's degraded reads.
bool gr_transaction_bars_write(
    const struct gr_node *node, const struct gr_transaction *tx, const struct gr_request *request);
// Before a step is decided. Sets the fields of the decision that say which owners have answered.
void gr_transaction_describe_read(struct gr_used_key *key, struct gr_decision *decision);
// degraded-4. Before a round. Fails if a key that was incremented without an owner has no TTL.
[[nodiscard]] enum gr_err gr_transaction_check_totals(const struct gr_transaction *tx);
// Applies the rules of degraded.c to a step's decision. False: the attempt cannot go on with it.
bool gr_transaction_check_degraded(const struct gr_node *node, struct gr_transaction *tx,
    struct gr_used_key *key, struct gr_decision *decision);

// ---- exceptions.c ---------------------------------------------------------------------------

// The key's first step must clear the paged key in its copy.
void gr_exceptions_begin(
    struct gr_node *node, const struct gr_transaction *tx, struct gr_used_key *key);
// False: *ret_scope must be loaded. True: the scan is over, and the step can run.
bool gr_exceptions_are_found(
    struct gr_node *node, struct gr_used_key *key, struct gr_scope *ret_scope);
// That scope has been loaded for `request`.
void gr_exceptions_on_pages(struct gr_node *node, struct gr_transaction *tx,
    struct gr_used_key *key, struct gr_request *request, const struct gr_record *read);
size_t gr_exceptions_bytes(const struct gr_exceptions *scan);
// Does nothing if the key has no scan.
void gr_exceptions_free(struct gr_used_key *key);

// ---- commit.c -------------------------------------------------------------------------------

// No lock request is in flight. The round has begun unless there is an error.
[[nodiscard]] enum gr_err gr_commit_begin(
    struct gr_node *node, struct gr_transaction *tx, enum gr_round round);
// True: the round has ended. If it failed, tx->failure says how.
bool gr_commit_go_on(struct gr_node *node, struct gr_transaction *tx);
// commit-8. The commit is indeterminate.
struct gr_unit_outcomes gr_commit_outcomes(
    const struct gr_node *node, const struct gr_transaction *tx);

// ---- commit_atomic.c --------------------------------------------------------------------------

// Adds the present step to the command for a part.
void gr_atomic_mark(
    const struct gr_transaction *tx, struct gr_used_key *key, struct gr_command *command);
// The result of a changed key. False: its write has succeeded.
bool gr_atomic_takes_result(struct gr_transaction *tx, const struct gr_result *result);
// Nothing is in flight, and the present step has no further keys. True: another step follows at once.
bool gr_atomic_go_on(struct gr_node *node, struct gr_transaction *tx);

// ---- doubted.c --------------------------------------------------------------------------------

// Between rounds. True: the transaction waits for the end of a doubt, and its timer is set. It fails if its
// time was read before a correction.
bool gr_doubted_holds(struct gr_node *node, struct gr_transaction *tx);

// ---- classes.c, sums.c, commit_parts.c --------------------------------------------------------

// classes-3. False: the attempt cannot go on with that step.
bool gr_class_note_step(
    struct gr_transaction *tx, const struct gr_used_key *key, const struct gr_decision *decision);
// Before the decision's increment of a key with a term is applied. It may change the decision.
void gr_sums_note_increment(struct gr_node *node, struct gr_transaction *tx,
    struct gr_used_key *key, struct gr_decision *decision);
// The time at which a step sees a strict key whose TTL has passed.
struct gr_wall gr_parts_time_of_due(
    struct gr_node *node, struct gr_transaction *tx, const struct gr_used_key *key);
// Before the key is marked as locked.
void gr_parts_on_grant(struct gr_node *node, struct gr_transaction *tx, struct gr_used_key *key,
    const struct gr_lock_grant *grant);
// Before a round, with the changed keys in their order. Sets the fields of all keys for that round.
[[nodiscard]] enum gr_err gr_parts_plan(struct gr_node *node, struct gr_transaction *tx);

// ---- moves.c --------------------------------------------------------------------------------

// The request changes its key. `used` is NULL if the transaction has no copy of it.
void gr_moves_note(struct gr_node *node, struct gr_transaction *tx, struct gr_used_key *used,
    const struct gr_request *request);
// The transaction must restart instead of beginning a round.
bool gr_moves_are_held(const struct gr_node *node, const struct gr_transaction *tx);
// Before the changes so far are written.
void gr_moves_on_write(struct gr_node *node, struct gr_transaction *tx);
void gr_moves_on_end(struct gr_node *node, struct gr_transaction *tx);

// ---- acks.c ---------------------------------------------------------------------------------

// Returns the number of the new write, from 1.
uint32_t gr_commit_add_write(struct gr_node *node, struct gr_transaction *tx);
// The lowest acknowledgement counts among the transaction's writes.
struct gr_acks gr_commit_acks(const struct gr_transaction *tx);
// No further acknowledgement can change them.
bool gr_commit_is_settled(const struct gr_node *node, const struct gr_transaction *tx);

// ---- kept_value.c ------------------------------------------------------------------------------

// The draft as a commit sends it, in node->scratch.
struct gr_record gr_kept_value_omit(
    struct gr_node *node, const struct gr_used_key *key, const struct gr_record *draft);

// ---- transaction_steps.c ---------------------------------------------------------------------

struct gr_tx_step {
    struct gr_list_node link;
    struct gr_arena arena;
    struct gr_request request;
    struct gr_asker asker;
    struct gr_scope scope; // that is being loaded for it
    bool committed;        // a barrier whose round has begun
};

struct gr_tx_step *gr_tx_step_first(const struct gr_list *steps);
void gr_tx_step_add(struct gr_node *node, struct gr_list *steps, const struct gr_asker *asker,
    const struct gr_request *request);
void gr_tx_step_free(struct gr_node *node, struct gr_list *steps, struct gr_tx_step *step);
void gr_tx_step_answer(struct gr_node *node, struct gr_list *steps, struct gr_tx_step *step,
    const struct gr_result *result);
void gr_tx_step_make_ready(struct gr_transaction *tx, struct gr_used_key *key);
void gr_transaction_unlock_all(struct gr_node *node, const struct gr_transaction *tx);
void gr_transaction_free_state(struct gr_node *node, struct gr_transaction *tx);

#endif
