// Ends a command on a strict key: its write, its wait for the voters, and its reply.
//
//   strict_reply-1  A command whose write may have been proposed has an unknown outcome, and never runs again.
//       Any other command that fails is rejected, whatever it has read.
//   strict_reply-2  New data is refused if this node or a majority of the voters is below the disk reserve. Chosen
//       writes ignore the reserve, because a gap would block deletes too.
//
// Owns: nothing.
#include "core/command/strict_task.h"

void gr_strict_task_finish(
    struct gr_node *node, struct gr_strict_task *strict, struct gr_result *result)
{
    struct gr_task *task = &strict->task;
    gr_strict_wait_cancel(&strict->wait);
    task->state = WRITING; // Its key operation, if any, is no longer wanted.
    if (result->err != GR_OK && strict->has_taken_lock)
        gr_locks_release(node, &task->command.request.key, &task->owner);
    node->stats.indeterminate += result->outcome == GR_INDETERMINATE;
    gr_asker_tell(node, &task->call.asker, result, true);
    node->executing--;
    gr_call_free(node, &task->call);
}

void gr_strict_task_refuse(struct gr_node *node, struct gr_strict_task *strict, enum gr_err err)
{
    gr_strict_task_finish(
        node, strict, &(struct gr_result){.outcome = GR_REJECTED, .err = err, .now = node->wall});
}

// strict_reply-1.
static void on_confirmed(struct gr_node *node, struct gr_strict_wait *wait, enum gr_err err)
{
    struct gr_strict_task *strict = GR_CONTAINER(wait, struct gr_strict_task, wait);
    struct gr_result *result = &strict->task.result;
    if (err == GR_ERR_STRICT_UNKNOWN && result->written) {
        gr_strict_task_finish(node, strict,
            &(struct gr_result){.outcome = GR_INDETERMINATE, .err = err, .now = node->wall});
        return;
    }
    struct gr_term *term =
        result->disk_full ? gr_term_serving(node, strict->partition, true) : NULL;
    if (term != NULL && !node->low_space && !gr_term_lacks_space(node, term))
        err = GR_ERR_NOT_COORDINATOR; // The round has shown free space, so it is sent again.
    if (err != GR_OK) {
        gr_strict_task_refuse(
            node, strict, err == GR_ERR_STRICT_UNKNOWN ? GR_ERR_STRICT_QUORUM : err);
        return;
    }
    uint8_t majority = node->ring->n / 2 + 1;
    result->primaries = result->needed = result->quorum = result->reached = majority;
    result->acks = result->durable = result->written ? majority : 0;
    gr_strict_task_finish(node, strict, result);
}

void gr_strict_task_give_up(struct gr_node *node, struct gr_strict_task *strict)
{
    on_confirmed(node, &strict->wait, GR_ERR_STRICT_UNKNOWN);
}

void gr_strict_task_reply(
    struct gr_node *node, struct gr_strict_task *strict, struct gr_term *term, bool writes)
{
    struct gr_call *call = &strict->task.call;
    strict->task.state = REPLYING;
    strict->wait.done = on_confirmed;
    bool is_timed = strict->task.command.request.timeout.ns > 0;
    gr_timer_set(&node->timers, &call->timer,
        gr_instant_after(node->now, is_timed ? call->timeout : gr_term_patience(node, term)));
    gr_term_await(node, term, &strict->wait, writes);
}

void gr_strict_task_write(struct gr_node *node, struct gr_strict_task *strict, struct gr_term *term,
    const struct gr_record *draft)
{
    struct gr_task *task = &strict->task;
    struct gr_asker later = gr_task_asker(node, task);
    uint64_t number = gr_term_write(
        node, term, &task->command.request.key, draft, task->result.written ? &later : NULL);
    if (task->command.is_put) // strict_request-4
        task->result.integer = (int64_t)number;
    struct gr_named named = {.key = task->command.request.key,
        .dot.actor = GR_STRICT_ACTOR,
        .id = task->command.request.id};
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_NAMED, .named = &named});
}

// strict_reply-2.
bool gr_strict_lacks_space(
    struct gr_node *node, struct gr_term *term, const struct gr_record *draft)
{
    return gr_replica_lacks_space(node, draft, NULL) ||
           (gr_change_adds(draft, NULL) && gr_term_lacks_space(node, term));
}

bool gr_strict_task_has_lock(
    struct gr_node *node, const struct gr_strict_task *strict, const struct gr_term *term)
{
    const struct gr_task *task = &strict->task;
    const struct gr_lock *lock = gr_locks_find(node, &task->command.request.key, &task->owner);
    return term != NULL && lock != NULL && lock->term == gr_term_id(term);
}
