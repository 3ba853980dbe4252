// A command at its coordinator. Shared by the execute*.c files and claim.c.
#ifndef GR_CORE_COMMAND_EXECUTE_H
#define GR_CORE_COMMAND_EXECUTE_H

#include "core/command/command.h"

struct gr_task {
    struct gr_call call;
    struct gr_command command;
    struct gr_lock_owner owner;
    enum { STARTING, CLAIMING, READING, QUEUED, WRITING, REPLYING } state;
    bool blocked;                   // QUEUED: behind a lock
    bool reads_whole;               // its last read was for all of the key
    bool needs_values;              // a read without values was not enough
    bool is_behind;                 // execute-6: it reads under the lock
    bool is_cold;                   // sloppy_quorum-14
    bool was_carried;               // `read` is the state of the sender's replica (route-6)
    bool replicas_differ;           // decide-7
    bool is_degraded, is_ownerless; // its last read was (degraded.c)
    bool is_superseded;             // claim-5: a rival has been granted its key
    bool awaits_owners;             // execute-10: `result` is the refusal
    struct gr_record read;          // at quorum R
    uint8_t read_owners;            // that have answered it
    uint8_t combined;               // enum gr_combined
    struct gr_result result;        // the reply, if the write succeeds
    struct gr_pending pending;
    struct gr_coordination *coordination; // of its partition
    struct gr_list_node link;             // among those tasks
    struct gr_claim *claim;               // in the arena, once it is CLAIMING
    struct gr_instant early_read;         // execute-8: when it began; 0: there was none
    bool awaits_early_read;
    struct gr_instant advanced; // when it began, or last began to read or to write
};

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

// Copies the result into task->result.
static inline void gr_task_keep_result(
    struct gr_node *node, struct gr_task *task, const struct gr_result *result)
{
    struct gr_arena *arena = &task->call.arena;
    task->result = *result;
    task->result.old_value = gr_arena_copy(arena, result->old_value);
    struct gr_item *item = gr_arena_array(arena, struct gr_item, result->item_count);
    for (uint32_t i = 0; i < result->item_count; i++)
        item[i] = (struct gr_item){gr_arena_copy(arena, result->item[i].name),
            gr_arena_copy(arena, result->item[i].value), result->item[i].rank};
    task->result.item = item;
    if (result->more != NULL)
        task->result.more = gr_section_copy(arena, result->more);
    gr_call_account(node, &task->call);
}

// ---- claim.c -----------------------------------------------------------------------------------

enum gr_claim_verdict {
    GR_CLAIM_GRANTED,
    GR_CLAIM_WAITS,
    GR_CLAIM_RESTARTS,
    GR_CLAIM_EXPIRED,
    GR_CLAIM_DECLINED
};

// Begins the task's claim, or continues it at the task's timer. With GR_CLAIM_WAITS that timer is set.
enum gr_claim_verdict gr_claim_ask(struct gr_node *node, struct gr_task *task);
enum gr_claim_verdict gr_claim_on_answer(
    struct gr_node *node, struct gr_task *task, uint16_t peer, const struct gr_message *message);
bool gr_claim_is_contested(const struct gr_task *task);
// claim-7. Every rival has granted the claim, and had coordinated nothing in the partition after `since`.
bool gr_claim_was_idle_since(const struct gr_task *task, struct gr_instant since);

// ---- execute_checks.c --------------------------------------------------------------------------

// execute-3, as far as it does not depend on the command.
bool gr_may_coordinate(const struct gr_node *node, const struct gr_key *key);
// execute-3. False: *ret_refusal says why not.
bool gr_task_may_coordinate(
    struct gr_node *node, const struct gr_task *task, struct gr_result *ret_refusal);
// True if the task needs a lock that it should already have, and that lock is lost.
bool gr_task_has_lost_lock(struct gr_node *node, const struct gr_task *task);
// GR_OK if the task can use this node's replica now.
[[nodiscard]] enum gr_err gr_task_check(struct gr_node *node, const struct gr_task *task);
// route-6. The sender and this node are two replicas that a quorum read would count.
bool gr_task_is_quorum_with_sender(const struct gr_node *node, const struct gr_task *task);
// execute-10.
bool gr_task_may_await_owners(const struct gr_node *node, const struct gr_task *task);

// ---- execute_state.c ---------------------------------------------------------------------------

// decide-7. Any step of a transaction may be a removal.
bool gr_task_may_remove(const struct gr_task *task);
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
