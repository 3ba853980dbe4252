// Ends a task: its write, the confirmation of its term, and its reply.
//
//   execute_reply-1  A task whose write may have been proposed has an unknown outcome, and never runs again.
//       Any other task that fails before its put is rejected, whatever it has read.
//   execute_reply-2  A proposal of new data is refused if this node or a majority of the voters is below the disk
//       reserve. Chosen writes ignore the reserve, because a gap would block deletes too.
//   execute_reply-3  A reply needs a confirmed term (term-3). A read confirms it only if all its answers had this
//       replica's state. A put that has met a later term is INDETERMINATE. A merged command replies without the
//       confirmation if no majority answers within failover_timeout.
//   execute_reply-4  If a majority of the owners does not meet the request's W, a settled write is also sent as a put.
//
// Owns: the task's result, in the call's arena.
#include "core/command/execute.h"

void gr_task_finish(struct gr_node *node, struct gr_task *task, struct gr_result *result)
{
    const struct gr_command *command = &task->command;
    gr_doubted_check(node, task->time_use, result);
    bool unlocks = command->kind == GR_COMMAND_LOCK
                       ? result->err != GR_OK && task->has_taken_lock && !command->has_lock
                       : (command->local || task->is_behind) && !command->keeps_lock;
    bool is_resent = command->kind == GR_COMMAND_COMMIT && result->err == GR_ERR_BUSY; // route-3
    gr_strict_wait_cancel(&task->wait);
    gr_pending_remove(node, &task->pending);
    enum gr_task_state state = task->state;
    gr_held_tell(node, &task->call.asker, result, task->time_use);
    if (task->coordination != NULL)
        gr_claim_leave(node, task, result);
    task->state = GR_TASK_REPLYING; // Its key operation, if any, is no longer wanted.
    if (unlocks && !is_resent && state != GR_TASK_STARTING)
        gr_locks_release(node, gr_task_key(task), &task->owner);
    node->executing--;
    gr_call_free(node, &task->call);
}

// search-4.
static bool has_met_handover(struct gr_node *node, const struct gr_task *task)
{
    return task->state == GR_TASK_QUEUED ||
           (task->command.insists &&
               gr_term_is_yielding(node, task->partition, gr_task_use(node, task)));
}

void gr_task_refuse(struct gr_node *node, struct gr_task *task, enum gr_err err)
{
    gr_task_finish(node, task,
        &(struct gr_result){.outcome = GR_REJECTED,
            .err = err,
            .reached = err == GR_ERR_NOT_COORDINATOR && has_met_handover(node, task),
            .now = node->wall});
}

void gr_task_keep_result(struct gr_node *node, struct gr_task *task, const struct gr_result *result)
{
    gr_result_copy(&task->call.arena, result, &task->result);
    gr_call_account(node, &task->call);
}

static void on_reply_due(struct gr_node *node, struct gr_pending *pending)
{
    struct gr_task *task = GR_CONTAINER(pending, struct gr_task, pending);
    gr_task_finish(node, task, &task->result);
}

void gr_task_reply(struct gr_node *node, struct gr_task *task)
{
    task->state = GR_TASK_REPLYING;
    if (task->pending.link.before != NULL)
        gr_task_set_timer(node, task, task->call.timeout);
    gr_pending_reply(node, &task->pending, on_reply_due);
}

// The task may be gone by now.
void gr_execute_acked(
    struct gr_node *node, const struct gr_asker *asker, uint8_t acks, uint8_t durable, bool settled)
{
    (void)settled;
    if (!asker->remote) {
        gr_command_acked(node, asker->transaction, asker->ticket, acks, durable);
        return;
    }
    struct gr_message message = {.type = GR_MSG_ACKED,
        .id = asker->transaction,
        .acked = {.ticket = asker->ticket, .acks = acks, .durable_acks = durable}};
    (void)gr_node_send(node, asker->peer, &message);
}

static void report_unknown(struct gr_node *node, struct gr_task *task)
{
    node->stats.indeterminate++;
    gr_task_finish(node, task,
        &(struct gr_result){
            .outcome = GR_INDETERMINATE, .err = GR_ERR_STRICT_UNKNOWN, .now = node->wall});
}

// ---- merged writes -----------------------------------------------------------------------------

// execute_reply-3. The term of a merged command has failed with that error.
static void end_unconfirmed(struct gr_node *node, struct gr_task *task, enum gr_err err)
{
    if (err != GR_ERR_NOT_COORDINATOR && !gr_node_has_just_resumed(node))
        gr_task_reply(node, task);
    else if (task->result.written)
        report_unknown(node, task);
    else
        gr_task_refuse(node, task, GR_ERR_NOT_COORDINATOR);
}

static void on_term_ended(struct gr_node *node, struct gr_strict_wait *wait, enum gr_err err)
{
    (void)node;
    GR_CONTAINER(wait, struct gr_task, wait)->term_end = err;
}

static void on_written(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_result *put, bool settled)
{
    (void)settled;
    struct gr_task *task = gr_call_find(node, GR_CALL_EXECUTE, asker->call);
    gr_assert(task != NULL && task->state == GR_TASK_WRITING);
    struct gr_result *result = &task->result;
    result->outcome = put->outcome;
    result->err = put->err;
    result->acks = put->acks;
    result->primaries = put->primaries;
    result->durable = put->durable;
    result->durable_needed = put->durable_needed;
    result->needed = put->needed;
    result->quorum = put->quorum;
    result->reached = put->reached;
    result->timeout = put->timeout;
    result->written = put->written;
    result->disk_full = put->disk_full;
    if (task->is_agreed && put->outcome == GR_REJECTED) { // A majority has the write.
        result->outcome = GR_INDETERMINATE;
        result->err = GR_ERR_WRITE_QUORUM;
    }
    struct gr_term *term = task->wait.link.in ? gr_term_of_holder(&task->wait) : NULL;
    gr_strict_wait_cancel(&task->wait);
    if (put->err != GR_OK || task->is_agreed || !gr_task_is_confirmed(task) ||
        (term != NULL && gr_term_is_confirmed_by(node, term, put->confirmations, true))) {
        gr_task_reply(node, task);
    } else if (term == NULL) {
        end_unconfirmed(node, task, task->term_end);
    } else {
        if (put->confirmations < put->primaries)
            gr_term_refresh(node, term);
        gr_task_confirm(node, task, term, false);
    }
}

static struct gr_asker begin_put(struct gr_node *node, struct gr_task *task)
{
    struct gr_asker asker = gr_task_asker(node, task);
    asker.told = on_written;
    task->state = GR_TASK_WRITING;
    task->advanced = node->now;
    gr_timer_stop(&node->timers, &task->call.timer); // The put has its own.
    return asker;
}

bool gr_task_merge(struct gr_node *node, struct gr_task *task, struct gr_term *term,
    struct gr_keyop *op, const struct gr_record *draft)
{
    const struct gr_command *command = &task->command;
    struct gr_asker asker = begin_put(node, task);
    struct gr_write write = gr_put_write(node, &command->request);
    write.draft = *draft;
    write.is_cold = task->is_cold;
    write.degraded = task->read.is_degraded || command->degraded;
    write.restores = command->request.verb == GR_VERB_RESTORE;
    write.announces = command->request.announces && op != NULL && term != NULL;
    task->term_end = GR_ERR_NOT_COORDINATOR;
    if (term != NULL) {
        write.stamp = gr_task_is_confirmed(task) ? gr_term_stamp_of(node, term) : 0;
        task->wait.done = on_term_ended;
        gr_term_hold(term, &task->wait);
    }
    if (op != NULL)
        return gr_put_adopt(node, &asker, op, &write, task->call.timeout);
    write.ownerless =
        command->kind == GR_COMMAND_RUN ? command->request.verb == GR_VERB_ADD : command->counts;
    write.ownerless |= gr_draft_further_siblings(draft) > 0; // An owner would assign only one dot.
    gr_put_start(node, &asker, gr_task_key(task), &write, task->call.timeout);
    return false;
}

// ---- agreed writes -----------------------------------------------------------------------------

// execute_reply-4, put_spread-1.
bool gr_majority_suffices(
    const struct gr_node *node, const struct gr_command *command, uint8_t majority)
{
    const struct gr_request *request = &command->request;
    const struct gr_ring *ring = node->ring;
    uint8_t hosts = 0;
    if (command->mode == GR_MODE_STRICT)
        return true;
    const uint16_t *owner = gr_ring_owners(ring, gr_ring_partition(ring, request->key.slot));
    for (uint8_t i = 0; i < ring->n && ring->shares_hosts; i++) {
        uint8_t k = 0;
        while (ring->member[owner[k]].host_head != ring->member[owner[i]].host_head)
            k++;
        hosts += k == i;
    }
    return GR_MAX(request->w, GR_MAX(request->pw, request->dw)) <= majority &&
           (hosts <= 1 || hosts == ring->n);
}

enum gr_err gr_task_may_propose(
    struct gr_node *node, struct gr_term *term, size_t weight, bool adds)
{
    if (!gr_term_has_room(term, weight))
        return GR_ERR_BUSY;
    return adds && (node->low_space || gr_term_lacks_space(node, term)) ? GR_ERR_NO_SPACE : GR_OK;
}

void gr_task_propose(
    struct gr_node *node, struct gr_task *task, struct gr_term *term, const struct gr_record *draft)
{
    const struct gr_command *command = &task->command;
    struct gr_asker later = gr_task_asker(node, task);
    bool needs_put =
        task->result.written && !gr_majority_suffices(node, &task->command, node->ring->n / 2 + 1);
    struct gr_strict_write write = gr_term_write(node, term,
        &(struct gr_proposal){.key = gr_task_key(task),
            .draft = draft,
            .id = task->result.written ? command->request.id : (struct gr_request_id){0},
            .follows = command->follows,
            .is_part = command->kind == GR_COMMAND_COMMIT,
            .is_prepared = gr_command_applies(command),
            .later = task->result.written && !needs_put ? &later : NULL});
    task->is_agreed = true;
    if (command->is_put) // strict_request-4
        task->result.integer = (int64_t)write.number;
    if (!needs_put)
        return;
    struct gr_strict_write *extra = gr_arena_new(&task->call.arena, struct gr_strict_write);
    *extra = (struct gr_strict_write){
        .number = write.number, .delta = gr_record_copy(&task->call.arena, &write.delta, false)};
    task->extra = extra;
    gr_call_account(node, &task->call);
}

// ---- confirmations -----------------------------------------------------------------------------

// The task must not reply without a majority.
static bool needs_majority(const struct gr_task *task)
{
    return task->is_agreed || task->command.is_conditional || task->command.parts > 0;
}

// execute_reply-1.
static void on_failed(struct gr_node *node, struct gr_task *task, enum gr_err err)
{
    if (!needs_majority(task))
        end_unconfirmed(node, task, err);
    else if (err == GR_ERR_STRICT_UNKNOWN && task->result.written)
        report_unknown(node, task);
    else
        gr_task_refuse(node, task, err == GR_ERR_STRICT_UNKNOWN ? GR_ERR_STRICT_QUORUM : err);
}

static void on_confirmed(struct gr_node *node, struct gr_strict_wait *wait, enum gr_err err)
{
    struct gr_task *task = GR_CONTAINER(wait, struct gr_task, wait);
    struct gr_result *result = &task->result;
    struct gr_term *term =
        result->disk_full && result->err != GR_OK ? gr_task_term(node, task) : NULL;
    if (term != NULL && !node->low_space && gr_term_may_have_space(node, term))
        err = GR_ERR_NOT_COORDINATOR; // It is sent again.
    if (err != GR_OK) {
        on_failed(node, task, err);
        return;
    }
    if (task->extra != NULL) { // execute_reply-4
        struct gr_asker asker = begin_put(node, task);
        struct gr_write quorums = gr_put_write(node, &task->command.request);
        gr_put_send(node, &asker, gr_task_key(task), &quorums,
            &(struct gr_dot){GR_STRICT_ACTOR, task->extra->number}, &task->extra->delta,
            task->call.timeout);
        return;
    }
    if (task->is_agreed && result->written &&
        !gr_majority_suffices(node, &task->command, task->majority)) { // N has shrunk.
        report_unknown(node, task);
        return;
    }
    if (task->is_agreed || gr_task_is_strict(task)) {
        result->primaries = result->needed = result->quorum = result->reached = task->majority;
        result->acks = result->durable = result->written ? task->majority : 0;
    }
    gr_task_reply(node, task);
}

void gr_task_confirm(struct gr_node *node, struct gr_task *task, struct gr_term *term, bool writes)
{
    struct gr_span patience =
        task->command.request.timeout.ns > 0 ? task->call.timeout : gr_term_patience(node, term);
    if (!needs_majority(task)) // execute_reply-3
        patience.ns = GR_MIN(patience.ns, node->config.failover_timeout.ns);
    task->state = GR_TASK_CONFIRMING;
    task->majority = node->ring->n / 2 + 1;
    task->wait.done = on_confirmed;
    gr_task_set_timer(node, task, patience);
    if (task->command.commit != NULL && !writes)
        gr_term_await_proposal(node, term, &task->wait);
    else
        gr_term_await(node, term, &task->wait, writes);
}

// execute_reply-4. A write settles with a majority of the owners that it was sent to, even if N grows again.
void gr_execute_on_smaller_n(struct gr_node *node)
{
    for (uint32_t i = 0; i < node->calls.bucket_count; i++) {
        for (struct gr_map_node *link = node->calls.bucket[i]; link != NULL; link = link->next) {
            struct gr_call *call = GR_CONTAINER(link, struct gr_call, by_id);
            struct gr_task *task = (struct gr_task *)call;
            if (call->kind == GR_CALL_EXECUTE)
                task->majority = GR_MIN(task->majority, node->ring->n / 2 + 1);
        }
    }
}

void gr_task_reply_timer(struct gr_node *node, struct gr_task *task)
{
    if (task->state == GR_TASK_REPLYING) { // An earlier write is stuck, so a node has failed.
        gr_task_finish(node, task, &task->result);
    } else if (gr_node_has_just_resumed(node)) {
        gr_task_set_timer(node, task, node->config.failover_timeout);
    } else {
        gr_strict_wait_cancel(&task->wait);
        on_failed(node, task, GR_ERR_STRICT_UNKNOWN);
    }
}
