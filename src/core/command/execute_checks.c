// Decides whether a coordinator may begin or continue a task (§4.5). The rules are those of execute.c.
//
// Owns: nothing.
#include "core/command/execute.h"

bool gr_task_may_await_owners(const struct gr_node *node, const struct gr_task *task)
{
    struct gr_preference list = gr_holder_readers(node, task->partition);
    bool may_answer = false;
    for (uint8_t i = 0; i < list.n; i++) {
        const struct gr_peer *owner = &node->peer[list.voter[i]];
        may_answer |= owner->silent || (owner->up && task->read.is_ownerless);
    }
    return task->command.local && !task->awaits_owners && may_answer;
}

// holder-1. A former owner can still vote.
static bool votes(const struct gr_node *node, uint32_t partition)
{
    if (gr_holder_owns(node, partition))
        return node->partition[partition].held;
    struct gr_preference list = gr_holder_list(node, partition);
    return gr_put_may_draw(node, &list);
}

// execute-3.
static enum gr_err check_replica(const struct gr_node *node, uint32_t partition)
{
    if (node->store != GR_OK)
        return node->store;
    if (!votes(node, partition) || !gr_holder_shows(node, partition))
        return GR_ERR_NOT_OWNER;
    return node->partition[partition].damage != NULL ? GR_ERR_LOADING : GR_OK; // dots-4
}

bool gr_may_coordinate(const struct gr_node *node, const struct gr_key *key)
{
    return node->config.service == GR_SERVICE_READY && node->wall.ms > 0 && !node->low_space &&
           check_replica(node, gr_ring_partition(node->ring, key->slot)) == GR_OK;
}

enum gr_term_use gr_task_use(const struct gr_node *node, const struct gr_task *task)
{
    if (task->command.mode == GR_MODE_ORDERED && node->config.w == GR_QUORUM_LOCAL)
        return GR_USE_SITE;
    return gr_task_is_strict(task) ? GR_USE_STRICT : GR_USE_ORDINARY;
}

bool gr_task_continues(const struct gr_task *task)
{
    return task->command.has_lock || task->command.kind == GR_COMMAND_COMMIT;
}

struct gr_term *gr_task_term(struct gr_node *node, const struct gr_task *task)
{
    if (task->term == 0)
        return NULL;
    bool has_locks = gr_task_continues(task) || task->command.has_others || task->is_behind;
    struct gr_term *term =
        gr_term_serving(node, task->partition, gr_task_use(node, task), has_locks);
    return term != NULL && gr_term_id(term) == task->term ? term : NULL;
}

// locks-2.
bool gr_task_has_lost_lock(struct gr_node *node, const struct gr_task *task)
{
    if (!gr_task_continues(task) && !task->is_behind)
        return false;
    bool has_term = task->command.mode < GR_MODE_ORDERED || gr_task_term(node, task) != NULL;
    const struct gr_lock *lock = gr_locks_find(node, gr_task_key(task), &task->owner);
    uint64_t granted = task->command.kind == GR_COMMAND_COMMIT ? task->command.stamp : 0;
    bool has_lock = lock != NULL && (granted == 0 || granted == gr_task_grant_term(task, lock));
    return !has_term ||
           (!has_lock && (gr_task_is_confirmed(task) || GR_RULE(node, LOST_LOCK_USED)));
}

uint8_t gr_task_majority(const struct gr_node *node, const struct gr_task *task)
{
    uint8_t majority = node->ring->n / 2 + 1;
    if (node->ring->before_n == 0 || node->ring->before_n == node->ring->n)
        return majority;
    struct gr_preference list = gr_holder_readers(node, task->partition);
    return gr_holder_read_quorum(node, &list, majority); // holder-9
}

// The sender and this node differ on the key's pattern, or on the switchover to terms.
static enum gr_err check_mode(const struct gr_node *node, const struct gr_command *command)
{
    if (command->mode == GR_MODE_STRICT)
        return gr_mode_of(node, command) == GR_MODE_STRICT ? GR_OK : GR_ERR_NOT_COORDINATOR;
    return (command->mode != GR_MODE_CLAIM) == gr_node_uses_terms(node) ? GR_OK : GR_ERR_BUSY;
}

static bool quorums_fit(const struct gr_request *request, uint8_t n)
{
    return gr_quorum_fits(request->r, n) && gr_quorum_fits(request->w, n) && request->pr <= n &&
           request->pw <= n && request->dw <= n;
}

bool gr_task_may_coordinate(
    struct gr_node *node, const struct gr_task *task, struct gr_result *ret_refusal)
{
    const struct gr_request *request = &task->command.request;
    bool serves = node->config.service == GR_SERVICE_READY && node->wall.ms > 0;
    uint32_t partition = task->partition;
    enum gr_err err = serves ? check_mode(node, &task->command) : GR_ERR_LOADING;
    if (err == GR_OK)
        err = gr_task_is_strict(task) ? node->store : check_replica(node, partition);
    if (node->low_space && (err == GR_OK || err == GR_ERR_STALLED) && !task->command.accepts_full)
        err = GR_ERR_NO_SPACE;
    if (err == GR_OK && task->call.asker.remote && !gr_task_is_strict(task) &&
        !quorums_fit(request, node->ring->n))
        err = GR_ERR_NOT_OWNER; // the sender's ring may have a larger N (adopt-3)
    if (err != GR_OK) {
        *ret_refusal = (struct gr_result){.outcome = GR_REJECTED, .err = err, .now = node->wall};
        return false;
    }
    uint8_t needed = GR_MAX(request->w, GR_MAX(request->pw, request->dw));
    if (gr_task_is_strict(task) ||
        (needed <= node->ring->n && gr_holder_all_serve(node, partition)))
        return true;
    struct gr_preference list = gr_holder_list(node, partition);
    struct gr_write quorums = {.w = request->w, .pw = request->pw, .dw = request->dw};
    return gr_put_is_possible(node, &task->call.asker, partition, &list, &quorums, ret_refusal);
}

// A single command has no transaction to restart, so it is sent again.
enum gr_err gr_task_check(
    struct gr_node *node, const struct gr_task *task, const struct gr_term *term)
{
    bool has_lost_lock = gr_task_has_lost_lock(node, task);
    if (has_lost_lock && task->command.kind != GR_COMMAND_RUN)
        return GR_ERR_RESTART;
    if (task->term != 0 && term == NULL)
        return GR_ERR_NOT_COORDINATOR;
    if (has_lost_lock)
        return GR_ERR_BUSY;
    if (gr_task_is_strict(task))
        return GR_OK;
    return task->is_superseded ? GR_ERR_UNREACHABLE : check_replica(node, task->partition);
}

bool gr_task_is_quorum_with_sender(const struct gr_node *node, const struct gr_task *task)
{
    const struct gr_request *request = &task->command.request;
    uint32_t partition = task->partition;
    if (gr_node_may_have_missed(node, partition)) // missed-3
        return false;
    struct gr_preference list = gr_holder_readers(node, partition);
    int own = gr_preference_voted(&list, node->config.self);
    int other = gr_preference_voted(&list, task->owner.member);
    return request->r == 2 && request->pr <= 2 && own >= 0 && other >= 0 && own != other &&
           (list.held >> own & 1) && (list.held >> other & 1);
}

bool gr_refusal_applies(
    struct gr_node *node, enum gr_err refusal, const struct gr_decision *decision)
{
    if (refusal == GR_OK || !decision->result.written)
        return false;
    const struct gr_request *request = decision->request;
    bool adds_sibling = request->verb == GR_VERB_RESTORE && request->transaction.number != 0 &&
                        request->restore.count > 1;
    return request->verb == GR_VERB_ADD || adds_sibling ||
           (refusal == GR_ERR_NO_SPACE && gr_replica_lacks_space(node, &decision->delta, NULL));
}
