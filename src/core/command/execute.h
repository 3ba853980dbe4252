// A command at its coordinator, which is called a task. Shared by the execute*.c files and claim.c.
#ifndef GR_CORE_COMMAND_EXECUTE_H
#define GR_CORE_COMMAND_EXECUTE_H

#include "core/command/command.h"
#include "core/data/draft.h"
#include "core/request/coordinate.h"
#include "core/strict/strict.h"

enum gr_task_state {
    GR_TASK_STARTING,
    GR_TASK_CLAIMING,   // until the switchover to terms
    GR_TASK_ELECTING,   // It waits for a term.
    GR_TASK_READING,    // at quorum R
    GR_TASK_CHECKING,   // term-8: it waits for a round, at most for failover_timeout
    GR_TASK_QUEUED,     // for the key's latch and lock
    GR_TASK_PAUSED,     // execute-12
    GR_TASK_GATHERING,  // A part of a commit waits for the others.
    GR_TASK_WRITING,    // Its put is in flight.
    GR_TASK_CONFIRMING, // It waits for a round, or for its agreed write.
    GR_TASK_REPLYING,   // lock-4
};

// What a task's last read says about the key.
struct gr_task_read {
    struct gr_record record;
    const struct gr_clock *agreed;  // term-4: the agreed writes of the other replicas, or NULL
    uint8_t owners;                 // that have answered
    uint8_t confirmations;          // term-3: the peers among them that have shown the stamp
    uint8_t combined;               // enum gr_combined
    bool is_carried;                // It is the state of the sender's replica (route-6).
    bool is_degraded, is_ownerless; // degraded.c
    bool lacks_owners;              // degraded-2
    bool has_majority;              // execute-1; known at the task's turn
    bool is_confirmed;              // execute_reply-3; likewise
};

struct gr_task {
    struct gr_call call;
    struct gr_command command;
    struct gr_lock_owner owner;
    uint32_t partition;
    enum gr_task_state state;
    bool blocked;         // QUEUED: behind a lock
    bool reads_whole;     // Its last read was for all of the key.
    bool needs_values;    // A read without values was not enough.
    bool is_behind;       // execute-6: it reads under the lock
    bool is_cold;         // sloppy_quorum-14
    bool replicas_differ; // decide-7
    bool awaits_owners;   // execute-10: `result` is the refusal
    bool has_taken_lock;  // which ends if the task fails
    bool waits_for_key;   // A strict read must delete its key (execute-8).
    bool has_passed;      // a prepared write (execute-12)
    struct gr_task_read read;
    struct gr_result result;     // the reply, if the write succeeds
    struct gr_time_use time_use; // of that reply
    struct gr_pending pending;
    struct gr_list_node link; // among the parts of a commit, or the tasks under claims

    // With a term.
    uint64_t term; // its id
    struct gr_strict_wait wait;
    enum gr_err term_end;                // why the term has ended during the task's put, or GR_OK
    uint8_t majority;                    // of the smallest N since it began to wait for a round
    bool is_agreed;                      // It has added a write to a proposal.
    const struct gr_strict_write *extra; // execute_reply-4: that write, or NULL
    struct gr_commit_parts *parts;       // GATHERING; in the arena of the first part

    // Under claims.
    struct gr_coordination *coordination; // of its partition; otherwise NULL
    struct gr_claim *claim;               // in the arena, once it is CLAIMING
    bool is_superseded;                   // claim-5: a rival has been granted its key
    struct gr_instant advanced;           // when it began, or last began to read or to write
};

static inline const struct gr_key *gr_task_key(const struct gr_task *task)
{
    return &task->command.request.key;
}

static inline bool gr_task_is_strict(const struct gr_task *task)
{
    return task->command.mode == GR_MODE_STRICT;
}

// A majority confirms or agrees on what the task does.
static inline bool gr_task_is_confirmed(const struct gr_task *task)
{
    return task->command.mode >= GR_MODE_AGREED;
}

// It is the part of a commit that writes a prepared key.
static inline bool gr_command_applies(const struct gr_command *command)
{
    return command->commit != NULL && command->step == GR_STEP_APPLY;
}

static inline void gr_task_set_timer(struct gr_node *node, struct gr_task *task, struct gr_span in)
{
    gr_timer_set(&node->timers, &task->call.timer, gr_instant_after(node->now, in));
}

// The requester of the task's write or read, without `told`.
static inline struct gr_asker gr_task_asker(const struct gr_node *node, const struct gr_task *task)
{
    return (struct gr_asker){.kind = GR_ASKER_HERE,
        .later = task->call.asker.group != 0 ? task->call.asker.later : gr_execute_acked,
        .group = task->call.asker.group,
        .call = task->call.id,
        .waits_until = gr_missed_waits_until(node, &task->command.request, task->call.begun),
        .ticket = task->command.request.ticket,
        .transaction = task->command.transaction,
        .peer = task->call.asker.peer,
        .remote = task->call.asker.remote,
        .timed = task->command.request.timeout.ns > 0};
}

// ---- execute_reply.c ---------------------------------------------------------------------------

// These send the reply and free the task.
void gr_task_finish(struct gr_node *node, struct gr_task *task, struct gr_result *result);
void gr_task_refuse(struct gr_node *node, struct gr_task *task, enum gr_err err);
// Copies the result into task->result.
void gr_task_keep_result(
    struct gr_node *node, struct gr_task *task, const struct gr_result *result);
// Writes a draft as a put, and then replies. `op` has the key's latch, or is NULL without a replica.
// `term` may be NULL. True: `op` writes the draft.
bool gr_task_merge(struct gr_node *node, struct gr_task *task, struct gr_term *term,
    struct gr_keyop *op, const struct gr_record *draft);
// GR_OK if drafts of that weight may be proposed. `adds`: one of them adds data.
[[nodiscard]] enum gr_err gr_task_may_propose(
    struct gr_node *node, struct gr_term *term, size_t weight, bool adds);
// Adds a draft to the next proposal. gr_task_confirm must follow in this step.
void gr_task_propose(struct gr_node *node, struct gr_task *task, struct gr_term *term,
    const struct gr_record *draft);
// Sends task->result after a round. `writes`: after the proposal of this step is settled.
void gr_task_confirm(struct gr_node *node, struct gr_task *task, struct gr_term *term, bool writes);
// Sends task->result when lock-4 allows it.
void gr_task_reply(struct gr_node *node, struct gr_task *task);
// The timer of a task that is CONFIRMING or REPLYING.
void gr_task_reply_timer(struct gr_node *node, struct gr_task *task);

// ---- execute_decide.c --------------------------------------------------------------------------

// The task has the state of its key. `op` has the latch, and is NULL without a replica. `term` may be NULL.
struct gr_task_turn {
    struct gr_keyop *op;
    struct gr_term *term;
    struct gr_record seen;
    struct gr_pen pen;
    bool has_expired; // execute-8: the key must be deleted
};

// execute-8.
bool gr_task_must_expire(
    struct gr_node *node, const struct gr_task *task, const struct gr_task_turn *turn);
// Decides a single command. True: turn->op writes. With *ret_reads_again the caller must do that (execute-10).
bool gr_task_run(struct gr_node *node, struct gr_task *task, const struct gr_task_turn *turn,
    bool *ret_reads_again);
// False: the task has been refused.
bool gr_task_take_lock(struct gr_node *node, struct gr_task *task, struct gr_keyop *op);
// Answers a lock request.
void gr_task_grant(struct gr_node *node, struct gr_task *task, const struct gr_task_turn *turn);

// ---- execute_commit.c --------------------------------------------------------------------------

void gr_task_gather(struct gr_node *node, struct gr_task *part);
// Refuses all parts that have arrived with this one.
void gr_task_refuse_parts(struct gr_node *node, struct gr_task *part, enum gr_err err);

// Executes a GR_COMMAND_RESOLVE.
void gr_task_resolve(struct gr_node *node, struct gr_task *task, struct gr_term *term);

// ---- claim.c -----------------------------------------------------------------------------------

// claim-1. The task runs under claims from now on. True: it needs none of its own.
bool gr_claim_enter(struct gr_node *node, struct gr_task *task);
void gr_claim_leave(struct gr_node *node, struct gr_task *task, const struct gr_result *result);
// Begins the task's claim, or continues it at the task's timer. With GR_OK the claim is granted if
// *ret_is_granted, and otherwise that timer is set.
[[nodiscard]] enum gr_err gr_claim_ask(
    struct gr_node *node, struct gr_task *task, bool *ret_is_granted);
[[nodiscard]] enum gr_err gr_claim_on_answer(struct gr_node *node, struct gr_task *task,
    uint16_t peer, const struct gr_message *message, bool *ret_is_granted);

// ---- execute_checks.c --------------------------------------------------------------------------

// execute-3, as far as it does not depend on the command.
bool gr_may_coordinate(const struct gr_node *node, const struct gr_key *key);
// execute-3. False: *ret_refusal says why not.
bool gr_task_may_coordinate(
    struct gr_node *node, const struct gr_task *task, struct gr_result *ret_refusal);
enum gr_term_use gr_task_use(const struct gr_node *node, const struct gr_task *task);
// The task's term, if that still serves it. Otherwise NULL.
struct gr_term *gr_task_term(struct gr_node *node, const struct gr_task *task);
// The task's transaction has locked the key before.
bool gr_task_continues(const struct gr_task *task);
// locks-2. The `term` of a grant. `lock` may be NULL.
static inline uint64_t gr_task_grant_term(const struct gr_task *task, const struct gr_lock *lock)
{
    return (task->term + 2 * (lock != NULL ? lock->holder : 0)) | 1;
}
// True if the task needs a lock that it should already have, and that lock is lost.
bool gr_task_has_lost_lock(struct gr_node *node, const struct gr_task *task);
// GR_OK if the task can use this node's replica now. `term` is gr_task_term.
[[nodiscard]] enum gr_err gr_task_check(
    struct gr_node *node, const struct gr_task *task, const struct gr_term *term);
// route-6. The sender and this node are two replicas that a quorum read would count.
bool gr_task_is_quorum_with_sender(const struct gr_node *node, const struct gr_task *task);
// execute-10.
bool gr_task_may_await_owners(const struct gr_node *node, const struct gr_task *task);
// execute-1. The owners that must answer a read for an agreed write.
uint8_t gr_task_majority(const struct gr_node *node, const struct gr_task *task);

// ---- execute_state.c ---------------------------------------------------------------------------

// decide-7. Any step of a transaction may be a removal.
bool gr_task_may_repeat(const struct gr_task *task);
// decide-4.
// It is a TTL update, and the value is not in the cache.
bool gr_task_is_cold(struct gr_node *node, const struct gr_task *task);
bool gr_task_only_adds(const struct gr_task *task);
// For a quorum read of what the command names.
struct gr_get_options gr_task_read_options(struct gr_node *node, const struct gr_task *task);
// It needs the exact number of elements.
bool gr_task_is_counted(const struct gr_task *task);
// decide-6. It needs no stored values of a paged hash.
bool gr_task_skips_values(const struct gr_task *task);
// `seen` has the values that the task needs.
bool gr_task_has_values(const struct gr_task *task, const struct gr_record *seen);
// What the coordinator reads of its own replica.
struct gr_scope gr_task_own_scope(struct gr_node *node, const struct gr_task *task);
// The state to decide on. `op` has the key's latch, and has read `own`.
struct gr_record gr_task_state(struct gr_node *node, const struct gr_task *task,
    const struct gr_keyop *op, const struct gr_record *own, const struct gr_record *read);
// execute-5. Merges the read with `own`, the writes that this node remembers (ownerless.c), as far as it covers them.
struct gr_record gr_task_ownerless_state(struct gr_node *node, const struct gr_task *task,
    const struct gr_record *own, const struct gr_record *read);
// get-4, for the quorum read and this node's replica.
bool gr_task_parts_suffice(struct gr_node *node, const struct gr_task *task,
    const struct gr_record *read, const struct gr_record *own, const struct gr_record *seen);

#endif
