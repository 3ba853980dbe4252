// What a task does once it has the state of its key: it decides a command, or grants a lock.
//
// The rules are those of execute.c.
//
// Owns: nothing. A grant that must wait is in the task's arena.
#include "core/command/execute.h"
#include "core/data/pages.h"
#include "core/replica/waiters.h"

// ---- expiry (execute-8) ------------------------------------------------------------------------

bool gr_task_must_expire(
    struct gr_node *node, const struct gr_task *task, const struct gr_task_turn *turn)
{
    const struct gr_command *command = &task->command;
    const struct gr_record *seen = &turn->seen;
    if (!task->read.has_majority || command->has_lock || !GR_RULE(node, STRICT_EXPIRY_UNWRITTEN))
        return false;
    bool locks = command->kind == GR_COMMAND_LOCK;
    if (!gr_task_is_strict(task)) // transaction-2
        return command->request.verb != GR_VERB_MARK && (command->is_conditional || locks) &&
               gr_class_guards(seen) &&
               gr_sibling_due(
                   gr_record_winner(seen), locks ? command->request.transaction.time : node->wall);
    struct gr_value value = gr_value_of(&node->scratch, seen, node->wall);
    // A merge can leave a TTL without elements, which background expiry would send again for ever.
    return value.due || (command->request.verb == GR_VERB_PURGE && value.type == GR_TYPE_NONE &&
                            gr_value_elements_are_due(seen, node->wall));
}

static void delete_expired(
    struct gr_node *node, struct gr_task *task, const struct gr_task_turn *turn)
{
    struct gr_dot dot = gr_draft_dot(1);
    struct gr_record clear = gr_change_clear(
        &node->scratch, &turn->seen, gr_node_hybrid(node, gr_record_time_max(&turn->seen)));
    struct gr_record draft = gr_change_sign(&node->scratch, &clear, &GR_RECORD_NOTHING, &dot);
    node->stats.expired++;
    gr_task_propose(node, task, turn->term, &draft);
}

// ---- single commands ---------------------------------------------------------------------------

static void reject(struct gr_decision *decision, enum gr_err err)
{
    decision->delta = GR_RECORD_NOTHING;
    decision->result =
        (struct gr_result){.outcome = GR_REJECTED, .err = err, .disk_full = err == GR_ERR_NO_SPACE};
}

// GR_OK, or why the task must go elsewhere. An error for the client is put into the decision.
static enum gr_err check_agreed(struct gr_node *node, const struct gr_task *task,
    const struct gr_task_turn *turn, struct gr_decision *decision)
{
    const struct gr_record *delta = &decision->delta;
    bool is_strict = gr_task_is_strict(task);
    size_t weight = gr_strict_weight(gr_task_key(task), delta);
    if (!task->read.has_majority)
        return GR_ERR_STRICT_QUORUM;
    if (!is_strict && gr_dots_are_closed(node, gr_task_key(task)))
        return GR_ERR_STRICT_CLOSED;
    bool fits = gr_strict_fits(node, weight, gr_strict_value_bytes(delta));
    if (!fits && !is_strict)
        return GR_ERR_PAGED; // execute-7
    enum gr_err err = fits
                          ? gr_task_may_propose(node, turn->term, weight, gr_term_adds(node, delta))
                          : GR_ERR_LIMIT_STRICT;
    if (err == GR_ERR_BUSY ||
        (err == GR_ERR_NO_SPACE && node->low_space && !task->command.accepts_full))
        return err;
    if (err != GR_OK)
        reject(decision, err);
    return GR_OK;
}

static enum gr_err check_merged(struct gr_node *node, const struct gr_task *task,
    const struct gr_task_turn *turn, const struct gr_decision *decision)
{
    enum gr_err refusal = turn->op == NULL             ? task->command.refusal
                          : task->command.accepts_full ? GR_ERR_NO_SPACE
                                                       : GR_OK;
    return gr_refusal_applies(node, refusal, decision) ? refusal : GR_OK;
}

static bool is_agreed(
    const struct gr_node *node, const struct gr_task *task, const struct gr_decision *decision)
{
    const struct gr_command *command = &task->command;
    if (!decision->result.written || !GR_RULE(node, CONDITIONAL_MERGED))
        return decision->result.written && gr_task_is_strict(task);
    return command->is_conditional ||
           (gr_class_extends_guard(decision) &&
               gr_mode_wants_majority(node, command->mode, &command->request));
}

// changes-3.
static uint64_t version_of(
    const struct gr_node *node, const struct gr_task *task, const struct gr_task_turn *turn)
{
    return turn->op != NULL && node->config.spoken >= GR_SPOKEN_ORDER
               ? gr_changes_version(node, gr_task_key(task))
               : 0;
}

static void decide(struct gr_node *node, const struct gr_task *task,
    const struct gr_task_turn *turn, struct gr_decision *ret)
{
    *ret = (struct gr_decision){.request = &task->command.request,
        .seen = &turn->seen,
        .now = node->wall,
        .pen = turn->pen,
        .replicas_differ = task->replicas_differ && gr_task_may_repeat(task),
        .lacks_owners = task->read.lacks_owners,
        .is_ownerless = task->read.is_ownerless,
        .is_blind = task->read.is_ownerless && !gr_record_replaces_key(&turn->seen),
        .dot = gr_draft_dot(1),
        .share = gr_draft_share_dot(turn->pen.actor, 1)};
    if (ret->request->verb == GR_VERB_RAISE && turn->op != NULL &&
        turn->op->latch->pending.count > 0)
        ret->replicas_differ = false; // The reply follows those writes (lock-4).
    if (ret->request->verb == GR_VERB_MARK && turn->op != NULL) {
        gr_changes_watch(node, gr_task_key(task));
        ret->version = version_of(node, task, turn);
    }
    (gr_task_is_strict(task) ? gr_strict_decide : gr_decide)(node, ret);
    if (task->read.is_degraded || task->read.is_ownerless)
        gr_degraded_check(node, ret);
    if (ret->request->verb == GR_VERB_AWAIT && ret->result.integer == 0 && turn->op != NULL)
        gr_waiters_add(node, gr_task_key(task), gr_asker_member(node, &task->call.asker));
    if (task->command.peeks) // strict_flush-2
        ret->result.integer = (int64_t)gr_term_settled(turn->term);
    if (ret->request->verb != GR_VERB_ADD || !ret->result.written || !gr_task_is_confirmed(task))
        return;
    struct gr_counted_row row = gr_counted_row(&node->scratch, ret);
    if (task->command.is_conditional)
        ret->delta = gr_sums_write(node, &row, &ret->delta, ret->dot, ret->request->id);
    else
        ret->delta = gr_sums_add_shares(node, &row, &ret->delta);
}

bool gr_task_run(struct gr_node *node, struct gr_task *task, const struct gr_task_turn *turn,
    bool *ret_reads_again)
{
    *ret_reads_again = false;
    if (!gr_doubted_admits(node, &task->command.request)) {
        gr_task_refuse(node, task, GR_ERR_BUSY);
        return false;
    }
    struct gr_decision decision;
    decide(node, task, turn, &decision);
    const struct gr_result *result = &decision.result;
    bool agrees = is_agreed(node, task, &decision);
    bool has_steps = decision.request->verb == GR_VERB_POP && result->more != NULL;
    enum gr_err err =
        has_steps || result->err == GR_ERR_PAGED || gr_abandoned_refuses(node, &decision)
            ? GR_ERR_PAGED // execute-7
        : agrees ? check_agreed(node, task, turn, &decision)
                 : check_merged(node, task, turn, &decision);
    if (err != GR_OK) {
        gr_task_refuse(node, task, err);
        return false;
    }
    decision.read.primaries = task->read.owners;
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_SAW,
                           .ticket = decision.request->ticket,
                           .result = &decision.read,
                           .command = &task->command});
    gr_task_keep_result(node, task, result);
    task->time_use = gr_doubted_use(&decision);
    *ret_reads_again = result->err == GR_ERR_READ_QUORUM && gr_task_may_await_owners(node, task);
    if (*ret_reads_again)
        return false;
    if (turn->op != NULL && !gr_task_is_strict(task))
        gr_pending_add(turn->op->latch, &task->pending);
    if (result->written && !agrees)
        return gr_task_merge(node, task, turn->term, turn->op, &decision.delta);
    if (result->written)
        gr_task_propose(node, task, turn->term, &decision.delta);
    else if (turn->has_expired)
        delete_expired(node, task, turn);
    if (gr_task_is_confirmed(task) &&
        (task->is_agreed || !task->read.is_confirmed || result->disk_full))
        gr_task_confirm(node, task, turn->term, task->is_agreed);
    else
        gr_task_reply(node, task);
    return false;
}

// ---- locks -------------------------------------------------------------------------------------

bool gr_task_take_lock(struct gr_node *node, struct gr_task *task, struct gr_keyop *op)
{
    if (!gr_reach_is_reachable(node, task->owner.member)) {
        gr_task_refuse(node, task, GR_ERR_UNREACHABLE);
        return false;
    }
    if (!task->command.has_lock && !task->is_behind)
        gr_locks_release(node, &op->key, &task->owner); // of a request that was given up
    if (gr_lock_of(op->latch, &task->owner) == NULL)
        gr_locks_grant(node, op->latch, &task->owner, !task->command.local, task->term);
    op->latch->lock->only_reads = task->command.only_reads;
    task->has_taken_lock = true;
    return true;
}

void gr_task_grant(struct gr_node *node, struct gr_task *task, const struct gr_task_turn *turn)
{
    struct gr_lock *lock = gr_locks_find(node, gr_task_key(task), &task->owner);
    struct gr_lock_grant grant = {.state = turn->seen,
        .pen = turn->pen,
        .now = node->wall,
        .has_majority = task->read.has_majority,
        .is_confirmed = task->read.is_confirmed || gr_task_is_strict(task),
        .lacks_owners = task->read.lacks_owners,
        .is_ownerless = task->read.is_ownerless};
    grant.version = version_of(node, task, turn);
    if (grant.version != 0 && task->command.peeks && !gr_latch_is_locked(turn->op->latch))
        grant.age_us = gr_changes_age_us(node, gr_task_key(task)); // strict_request-2
    if (gr_task_is_confirmed(task))                                // locks-2
        grant.term = gr_task_grant_term(task, lock);
    struct gr_result result = {.grant = &grant,
        .replicas_differ = task->replicas_differ,
        .degraded = task->read.is_degraded,
        .time_us = gr_transaction_time(node),
        .now = node->wall};
    if (turn->has_expired) {
        delete_expired(node, task, turn);
        grant.state = (struct gr_record){.context = turn->seen.context};
    }
    if (gr_task_is_strict(task))
        task->time_use = (struct gr_time_use){
            node->wall, gr_value_of(&node->scratch, &grant.state, node->wall).expires};
    else if (lock != NULL)
        gr_kept_value_grant(node, lock, &task->command, &grant);
    gr_node_emit_read(node, &task->command, &turn->seen.context, task->read.owners);
    if (!gr_task_is_strict(task) && !turn->has_expired) { // The commit confirms the term.
        gr_task_finish(node, task, &result);
        return;
    }
    struct gr_lock_grant *kept = gr_arena_new(&task->call.arena, struct gr_lock_grant);
    *kept = grant;
    kept->state = gr_record_copy(&task->call.arena, &grant.state, false);
    task->result = result;
    task->result.grant = kept;
    gr_call_account(node, &task->call);
    gr_task_confirm(node, task, turn->term, turn->has_expired);
}
