// Commands and transactions, which run at the key's coordinator under the key's lock (§4.5).
//
// A command is an update whose reply or effect depends on the key's state. The coordinator of a key is the
// owner that holds the term of its partition (strict/strict.h). A majority agrees on conditional writes. Without a
// majority, the first reachable owner coordinates the merged commands, whose writes merge like any concurrent ones.
//
//   receiving node                                     coordinator
//   dispatch.c --single command--> route.c ----------> execute.c: read, lock, decide, write
//        '--> transaction.c --first use of a key-----> execute.c: read, lock, reply with the state
//                 | decide.c on a working copy
//             commit.c --one draft per key-----------> execute.c: write, unlock
#ifndef GR_CORE_COMMAND_COMMAND_H
#define GR_CORE_COMMAND_COMMAND_H

#include "core/data/draft.h"
#include "core/request/coordinate.h"

// ---- dispatch.c -----------------------------------------------------------------------------

static inline void gr_request_count(struct gr_node *node, const struct gr_asker *asker)
{
    node->requested = node->now;
    node->stats.load++;
    if (!asker->timed)
        node->counted = node->now; // node-5
}

// Starts a client request that names no transaction. Its R and W are filled in.
void gr_request_start(struct gr_node *node, const struct gr_request *request);
void gr_command_on_command(struct gr_node *node, uint16_t peer, const struct gr_message *message);
// Also releases the peer's locks of a transaction that has ended here.
void gr_command_on_ping(struct gr_node *node, uint16_t peer, const struct gr_message *message);
// A write of a client request or a transaction of this node has more acknowledgements. With none, it has only
// taken effect (execute-11).
void gr_command_acked(
    struct gr_node *node, uint64_t transaction, uint64_t ticket, uint8_t acks, uint8_t durable);

// ---- decide.c, edit.c -----------------------------------------------------------------------

// One command applied to one state of its key. The outputs are in node->scratch, and borrow from the
// inputs.
struct gr_decision {
    const struct gr_request *request;
    const struct gr_record *seen; // filled; whole, or a part that is sufficient (value-3)
    struct gr_wall now;           // for expiry
    struct gr_pen pen;
    struct gr_dot dot, share; // provisional: of the change, and of a share that it opens
    uint64_t version;         // only for a mark: as in struct gr_lock_grant
    bool conditional;         // the change follows from an earlier read of the key
    bool defers_limit;        // the size limit of a collection is left to the caller
    bool replicas_differ;     // only if gr_decide_repeats
    bool lacks_owners;        // fewer than R owners have answered the read
    bool is_ownerless;        // none has
    bool is_blind;            // none has, and no write in `seen` has replaced the whole key
    // Outputs.
    enum gr_err excess;      // the limit that was deferred, if the change exceeds it
    struct gr_result read;   // the client's view of `seen`
    struct gr_result result; // the reply, if the change is written
    struct gr_record delta;  // empty: nothing changes
    bool opens;              // the change uses `share`
};

// It needs the exact number of elements.
bool gr_decide_counts(const struct gr_request *request);
// Its reply or its effect depends on that number. A section needs only the order of the elements.
bool gr_decide_needs_total(const struct gr_request *request);
// decide-4. It proceeds without a read quorum.
bool gr_decide_only_adds(const struct gr_request *request);
// decide-6. It names many fields of a hash, and needs none of their values.
bool gr_decide_skips_values(const struct gr_request *request);
// decide-7. It deletes the key, or elements that it names.
bool gr_decide_removes(const struct gr_request *request);
// decide-7. It may write because replicas differ.
static inline bool gr_decide_repeats(const struct gr_request *request)
{
    return gr_decide_removes(request) ||
           (request->op == GR_OP_UPDATE && request->verb == GR_VERB_RAISE);
}
// For edit.c: the error of a command whose check of the collection's size has that result.
[[nodiscard]] enum gr_err gr_decide_limit(struct gr_decision *decision, enum gr_err err);
// The key exists, or an expired value hides a live sibling.
static inline bool gr_decide_has_value(const struct gr_decision *d)
{
    bool has_value = d->read.value.type != GR_TYPE_NONE;
    for (uint32_t i = 0; i < d->read.record.count; i++)
        has_value |= !gr_sibling_due(&d->read.record.sibling[i], d->now);
    return has_value;
}

void gr_decide(struct gr_node *node, struct gr_decision *decision);
// For a request with a default TTL (default_ttl.c). The latter changes the delta and the result.
bool gr_default_ttl_applies(const struct gr_decision *d);
void gr_default_ttl_add(struct gr_node *node, struct gr_decision *d);
// For decide.c: INSERT, REMOVE and POP; and EXPIRE and PERSIST of a collection.
[[nodiscard]] enum gr_err gr_edit(
    struct gr_node *node, struct gr_decision *decision, const struct gr_origin *origin);

// ---- degraded.c --------------------------------------------------------------------------------

// degraded-1. It deletes, removes named elements or updates a TTL, without a condition.
bool gr_degraded_is_safe(const struct gr_request *request);
// The request may be decided on a degraded read.
bool gr_degraded_admits(const struct gr_node *node, const struct gr_request *request);
// The command deletes its key, or gives it an expiry time in the past.
bool gr_degraded_deletes(const struct gr_decision *decision);
// degraded-2. The get has succeeded without R owners.
bool gr_degraded_lacks_owners(const struct gr_result *read);
// degraded-2. The command is a delete that writes a marker.
bool gr_degraded_marks(const struct gr_node *node, const struct gr_decision *decision);
// degraded-4. The command's reply does not depend on the data that a blind decision lacks.
bool gr_degraded_needs_no_owner(const struct gr_request *request);
// Turns the decision into a refusal for lack of a read quorum.
void gr_degraded_refuse(struct gr_decision *decision);
// degraded-2, degraded-4. May refuse the decision. The read was degraded, or had no owner.
void gr_degraded_check(const struct gr_node *node, struct gr_decision *decision);

// ---- edit_ordered.c -------------------------------------------------------------------------

// The names and values that an INSERT into a sorted set or a list writes. They set result.integer.
struct gr_request gr_edit_scores(struct gr_node *node, struct gr_decision *decision);
struct gr_request gr_edit_pushes(struct gr_node *node, struct gr_decision *decision);
// The size of the elements that the command of a push will add with its later batches.
uint64_t gr_edit_bytes_ahead(const struct gr_request *request);
// Checks an ADD to a sorted set, and sets result.old_value. *ret_allowed: its conditions hold.
[[nodiscard]] enum gr_err gr_edit_score_increment(
    struct gr_node *node, struct gr_decision *decision, bool *ret_allowed);

// ---- abandoned.c -----------------------------------------------------------------------------

// The timestamp of the decision's write.
gr_hybrid gr_abandoned_timestamp(struct gr_node *node, const struct gr_decision *d);
// True: a peer's command may have been abandoned, and must not write.
bool gr_abandoned_refuses(const struct gr_node *node, const struct gr_decision *d);
// The earliest time at which this node may give up on a command that it sends now.
struct gr_instant gr_abandoned_from(const struct gr_node *node, const struct gr_request *request);

// ---- execute_checks.c ------------------------------------------------------------------------

// route-4. The owners have refused to coordinate for this reason. True: the change is refused too.
bool gr_refusal_applies(
    struct gr_node *node, enum gr_err refusal, const struct gr_decision *decision);

// execute_reply-4. Any such majority of the owners meets the command's quorums, and is on enough hosts.
bool gr_majority_suffices(
    const struct gr_node *node, const struct gr_command *command, uint8_t majority);

// ---- resolve.c -------------------------------------------------------------------------------

// resolve-2. Copies the record of this node's commit. With GR_COMMIT_OPEN the primary is asked. If the requester has
// `told`, the integer of its result is the outcome. GR_COMMIT_DONE then means that all writes are settled.
void gr_resolve_start(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_commit *commit, enum gr_commit_outcome known);
// Lets that member drop the record, if it holds the primary's term.
void gr_resolve_forget(
    struct gr_node *node, uint16_t member, const struct gr_commit *commit, bool is_known);
void gr_resolve_timer(struct gr_node *node, struct gr_call *call);
// resolve-3. It also counts the prepared writes that wait.
void gr_resolve_look(struct gr_node *node);

// ---- doubted.c -------------------------------------------------------------------------------

// Before a coordinator decides. False: it must refuse with GR_ERR_BUSY. Otherwise a relative TTL that was
// computed more than failover_timeout ago now counts from the present.
bool gr_doubted_admits(const struct gr_node *node, struct gr_request *request);
struct gr_time_use gr_doubted_use(const struct gr_decision *decision);
// Before a reply, which gr_held_tell then sends. One without a write becomes GR_ERR_BUSY if `use` is doubted.
void gr_doubted_check(const struct gr_node *node, struct gr_time_use use, struct gr_result *result);

// ---- solo.c ---------------------------------------------------------------------------------

// It is a pop whose reply is the only copy of the elements.
static inline bool gr_request_takes_elements(const struct gr_request *request)
{
    return request->op == GR_OP_UPDATE && request->verb == GR_VERB_POP && request->want_old;
}

// solo-4.
bool gr_solo_is_needed(
    const struct gr_node *node, const struct gr_asker *asker, const struct gr_request *request);
// Copies such a command, or one that its coordinator has refused with GR_ERR_PAGED, and runs it.
void gr_solo_start(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_request *request);
// Copies a single command and has it executed: by its coordinator, or in a group (solo-3).
void gr_solo_route(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_request *request);
// The request that is due at the timer of its call.
const struct gr_request *gr_solo_next(const struct gr_call *call, struct gr_asker *ret_asker);

// ---- restore.c ------------------------------------------------------------------------------

[[nodiscard]] enum gr_err gr_restore_decide(struct gr_node *node, struct gr_decision *decision);
// restore-5. The marker of an unfinished restore, or NULL.
const struct gr_sibling *gr_restore_marker(const struct gr_record *seen);

// ---- route.c --------------------------------------------------------------------------------

enum { GR_ROUTE_ANY = -1 };

typedef void gr_request_starter(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_request *request);

// Copies the command and has it executed: by member `at`, or by the key's coordinator.
// `if_paged`, which may be NULL, takes over a request that must clear a paged key.
// Returns the id of its call, which may have ended.
uint64_t gr_route_start(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_command *command, int at, gr_request_starter *if_paged);
void gr_route_on_result(
    struct gr_node *node, struct gr_call *call, uint16_t peer, const struct gr_result *result);
void gr_route_on_unreachable(struct gr_node *node, struct gr_call *call, uint16_t peer);
void gr_route_timer(struct gr_node *node, struct gr_call *call);
// Sends the commands whose coordinator has answered a ping.
void gr_route_resume(struct gr_node *node);

// ---- tokens.c, old_token.c ------------------------------------------------------------------

// A token has the form of a dot. Its actor has this store id, and a timestamp in place of a run.
constexpr uint64_t GR_TOKEN_STORE = UINT64_MAX;

// Copies and starts a request for which gr_request_has_token holds. `submit` takes the requests of
// its transaction.
void gr_tokens_start(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, gr_request_starter *submit);
void gr_tokens_timer(struct gr_node *node, struct gr_call *call);
// The same before the switchover. `if_paged` is as for gr_route_start.
void gr_old_token_start(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, gr_request_starter *if_paged);
void gr_old_token_timer(struct gr_node *node, struct gr_call *call);
void gr_old_token_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer);
// Handles a DRAWN. False: the message is for put.c.
bool gr_old_token_on_drawn(struct gr_node *node, uint16_t peer, const struct gr_message *message);

// ---- execute.c ------------------------------------------------------------------------------

// Copies the command and executes it here. `asker` says at which node its client is.
void gr_execute_start(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_command *command);
void gr_execute_deinit(struct gr_node *node);
void gr_execute_timer(struct gr_node *node, struct gr_call *call);
void gr_execute_on_claimed(
    struct gr_node *node, struct gr_call *call, uint16_t peer, const struct gr_message *message);
// The node has adopted a ring with a smaller N.
void gr_execute_on_smaller_n(struct gr_node *node);
// Reports more acknowledgements of a command's write to the node where its client is.
void gr_execute_acked(struct gr_node *node, const struct gr_asker *asker, uint8_t acks,
    uint8_t durable, bool settled);

// ---- strict_*.c -------------------------------------------------------------------------------

// Starts a client request like gr_request_start. False: it concerns only ordinary keys.
// `if_paged` is as for gr_route_start.
bool gr_strict_request_start(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, gr_request_starter *if_paged);
// The same for a flush.
bool gr_strict_flush_start(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, gr_request_starter *if_paged);
void gr_strict_flush_timer(struct gr_node *node, struct gr_call *call);
// strict_request-1. Does nothing unless the request's key is strict.
void gr_strict_adapt(const struct gr_node *node, struct gr_request *request);
// It replaces gr_decide.
void gr_strict_decide(struct gr_node *node, struct gr_decision *decision);
// strict_decide-1. `chosen` is the dot of the latest chosen write.
struct gr_record gr_strict_with_context(
    struct gr_node *node, struct gr_dot chosen, struct gr_record seen);

// ---- classes.c ---------------------------------------------------------------------------------

// The mode in which a command looks for its coordinator.
enum gr_command_mode gr_mode_of(const struct gr_node *node, const struct gr_command *command);
// A conditional request would need a majority, although it runs in that mode.
bool gr_mode_wants_majority(
    const struct gr_node *node, enum gr_command_mode mode, const struct gr_request *request);
// classes-1.
bool gr_class_is_conditional(const struct gr_request *request);
// classes-1. With those quorums and the present settings, a majority agrees on conditional commands.
bool gr_class_agrees(const struct gr_node *node, const struct gr_request *request);
// classes-2. The key is a guard; the decision extends the TTL of one.
bool gr_class_guards(const struct gr_record *seen);
bool gr_class_extends_guard(const struct gr_decision *decision);

// ---- sums.c ------------------------------------------------------------------------------------

// The string, field or member that an increment has changed.
struct gr_counted_row {
    enum gr_type type; // GR_TYPE_NONE: there is none
    struct gr_bytes name;
    struct gr_record read; // as it was before, with all that it had seen
};

// That of a decided increment. It borrows from the decision's state.
struct gr_counted_row gr_counted_row(struct gr_arena *arena, const struct gr_decision *decision);
// sums-1. These return the draft for an agreed write, whose sum has that provisional dot, and for a merged one.
struct gr_record gr_sums_write(struct gr_node *node, const struct gr_counted_row *row,
    const struct gr_record *draft, struct gr_dot dot, struct gr_request_id id);
struct gr_record gr_sums_add_shares(
    struct gr_node *node, const struct gr_counted_row *row, const struct gr_record *draft);

// ---- search.c ----------------------------------------------------------------------------------

// What a route has learned since it began to try the voters. Zeroed at first.
struct gr_search {
    uint8_t refusals;
    uint8_t failed; // search-3: positions, a bit each
    bool has_hope;  // A voter was in an election, or will soon be able to serve.
    enum gr_err reason;
    struct gr_instant dequeued; // search-4, or 0
};

// The member that comes first, or -1.
int gr_search_hint(const struct gr_node *node, const struct gr_command *command);
// Before the command is sent to the next voter.
void gr_search_aim(const struct gr_node *node, const struct gr_search *search,
    const struct gr_preference *list, struct gr_command *command);
// After that result of the member, the next voter is tried.
void gr_search_note_refusal(struct gr_node *node, struct gr_search *search,
    struct gr_command *command, uint16_t member, const struct gr_result *result);
// That result ends the search.
void gr_search_note_result(struct gr_node *node, const struct gr_search *search,
    const struct gr_command *command, uint16_t member, const struct gr_result *result);
// How long a merged command waits for elections, and whether that time has passed.
struct gr_span gr_search_merged_patience(const struct gr_node *node);
bool gr_search_is_overdue(const struct gr_node *node, const struct gr_search *search,
    const struct gr_call *route, const struct gr_command *command);
// No voter is left. With GR_OK, all are tried again at *ret_at.
[[nodiscard]] enum gr_err gr_search_again(struct gr_node *node, struct gr_search *search,
    const struct gr_call *route, struct gr_command *command, struct gr_instant *ret_at);

// ---- claim.c -----------------------------------------------------------------------------------

// A peer's CLAIM or BID.
void gr_claim_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message);
// claim-6. A member is reachable again.
void gr_claim_on_return(struct gr_node *node);
// health-5. A rival coordinates without waiting for this node, so its claims of partitions end.
void gr_claim_give_up(struct gr_node *node);

// ---- increments.c ---------------------------------------------------------------------------

// Like gr_execute_start, but an increment of a hot key may wait for the next tick.
void gr_increments_start(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_command *command);
// Executes all that wait.
void gr_increments_execute(struct gr_node *node);

// ---- locks.c --------------------------------------------------------------------------------

// The latch is held by a keyop of the owner, and the key is not locked.
void gr_locks_grant(struct gr_node *node, struct gr_latch *latch, const struct gr_lock_owner *owner,
    bool exclusive, uint64_t term);
// The owner's lock on that key; NULL if it has none, or if the lock is not valid any more (locks-2).
struct gr_lock *gr_locks_find(
    struct gr_node *node, const struct gr_key *key, const struct gr_lock_owner *owner);
// Does nothing unless the owner has the lock.
void gr_locks_release(
    struct gr_node *node, const struct gr_key *key, const struct gr_lock_owner *owner);
void gr_locks_release_all(struct gr_node *node, const struct gr_lock_owner *owner);
// The transaction with that id, of any node, has locks here.
bool gr_locks_exist(const struct gr_node *node, uint64_t transaction);
void gr_locks_on_unreachable(struct gr_node *node, struct gr_call *call, uint16_t peer);
void gr_locks_timer(struct gr_node *node, struct gr_call *call);
void gr_locks_deinit(struct gr_node *node);

// ---- group.c ----------------------------------------------------------------------------------

// A client's request that names a transaction. It goes to a group, or to gr_transaction_request.
void gr_group_request(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_request *request);
// Submits the next request of a single command (solo.c).
void gr_solo_timer(struct gr_node *node, struct gr_call *call);
void gr_group_timer(struct gr_node *node, struct gr_call *call);
void gr_groups_deinit(struct gr_node *node);

// ---- transaction.c, commit.c ----------------------------------------------------------------

// A request that names a transaction: of a client, solo.c or tokens.c.
void gr_transaction_request(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_request *request);
// The request belongs to a transaction that has had earlier requests.
bool gr_transaction_has_begun(struct gr_node *node, const struct gr_request *request);
// The transaction with this id has not ended.
bool gr_transaction_is_open(struct gr_node *node, uint64_t id);
// transaction-9. Takes a value of TIME, or 0; returns the one for a message.
void gr_transaction_note_time(struct gr_node *node, int64_t time_us);
int64_t gr_transaction_time(const struct gr_node *node);
bool gr_transaction_has_failed(struct gr_node *node, uint64_t id);
// The transaction is in a round that releases its locks, and sends no further write in it.
bool gr_commit_is_sent(struct gr_node *node, uint64_t id);
void gr_transaction_on_unreachable(struct gr_node *node, struct gr_call *call, uint16_t peer);
void gr_transaction_timer(struct gr_node *node, struct gr_call *call);
void gr_transactions_deinit(struct gr_node *node);
// Answers a GR_OP_MOVES (moves.c).
void gr_moves_request(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_request *request);
void gr_moves_deinit(struct gr_node *node); // after all transactions have ended
// The transaction's write with this number has more acknowledgements.
void gr_commit_acked(
    struct gr_node *node, uint64_t transaction, uint64_t write, uint8_t acks, uint8_t durable);

// ---- kept_value.c ------------------------------------------------------------------------------

// Completes a grant of that lock. Its state may then be in node->scratch.
void gr_kept_value_grant(struct gr_node *node, struct gr_lock *lock,
    const struct gr_command *command, struct gr_lock_grant *grant);
// Puts the lock's value into a draft that is in `arena`. `lock` may be NULL. False: the draft still lacks a value.
bool gr_kept_value_restore(
    const struct gr_lock *lock, struct gr_arena *arena, struct gr_record *draft);

#endif
