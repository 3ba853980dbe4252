// Executes a command, a read or a lock request on a strict key at its coordinator (strict/strict.h).
//
//   strict_task-1  It reads only this node's replica, and replies when the term has confirmed that read. That
//       includes errors such as a wrong type.
//   strict_task-2  Whatever finds an expired key deletes it, also a read. A slower clock would otherwise revive it.
//   strict_task-3  A lock ends with its term.
//   strict_task-4  A plain read waits neither for locks nor for the writes of its key. Nobody has seen a write that
//       this replica lacks (term-1, term-3).
//   strict_task-5  Every value of a strict key has a strict dot, or one below the horizon of the patterns. Those
//       two entries are therefore the context of a write, and they clear a paged key without a scan.
//
//   STARTING -election-> QUEUED -the key's latch-> REPLYING -a round-> answered
//
// Owns: a copy of the command and its result, in the call's arena. Limits: calls_max, memory_max.
#include "core/command/strict_task.h"

#include "core/data/pages.h"

static void enqueue(struct gr_node *node, struct gr_strict_task *strict);

static struct gr_strict_task *find(struct gr_node *node, const struct gr_keyop *op)
{
    struct gr_strict_task *strict = gr_call_find(node, GR_CALL_STRICT, op->call);
    return strict != NULL && strict->task.state == QUEUED ? strict : NULL;
}

// ---- with the key's state ----------------------------------------------------------------------

// strict_task-5.
static struct gr_record with_context(
    struct gr_node *node, const struct gr_term *term, struct gr_record seen)
{
    struct gr_arena *arena = &node->scratch;
    struct gr_dot vv[2] = {
        {GR_HORIZON, gr_patterns_horizon(&node->patterns)}, gr_term_chosen(term)};
    struct gr_context context = gr_context_make(arena, vv, 1 + (vv[1].counter > 0), NULL, 0);
    bool covers = true;
    for (struct gr_siblings all = {.of = &seen}; covers && gr_siblings_next(&all);)
        covers = gr_context_covers(&context, &all.at->dot);
    seen.context = covers ? context : gr_context_join(arena, &context, &seen.context);
    return gr_record_is_paged(&seen) ? gr_change_with_proof(arena, &seen, true) : seen;
}

// strict_task-2.
static void delete_expired(struct gr_node *node, struct gr_strict_task *strict,
    struct gr_term *term, const struct gr_record *seen)
{
    struct gr_dot dot = gr_draft_dot(1);
    struct gr_record clear =
        gr_change_clear(&node->scratch, seen, gr_node_hybrid(node, gr_record_time_max(seen)));
    struct gr_record draft = gr_change_sign(&node->scratch, &clear, &GR_RECORD_NOTHING, &dot);
    node->stats.expired++;
    gr_strict_task_write(node, strict, term, &draft);
}

static void run(struct gr_node *node, struct gr_strict_task *strict, struct gr_term *term,
    const struct gr_record *seen, bool has_expired)
{
    struct gr_task *task = &strict->task;
    const struct gr_request *request = &task->command.request;
    struct gr_decision decision = {.request = request,
        .seen = seen,
        .now = node->wall,
        .pen = {.actor = GR_STRICT_ACTOR, .canary = node->config.canary},
        .dot = gr_draft_dot(1),
        .share = gr_draft_share_dot(GR_STRICT_ACTOR, 1)};
    gr_strict_decide(node, &decision);
    struct gr_result *result = &decision.result;
    enum gr_err err =
        result->err == GR_ERR_PAGED || (request->verb == GR_VERB_POP && result->more != NULL)
            ? GR_ERR_PAGED // execute-7
        : result->written || has_expired
            ? gr_term_admits(term, gr_strict_weight(&request->key, &decision.delta))
            : GR_OK;
    if (err == GR_ERR_PAGED || err == GR_ERR_BUSY) {
        gr_strict_task_refuse(node, strict, err);
        return;
    }
    if (result->written && err == GR_OK && gr_strict_lacks_space(node, term, &decision.delta))
        err = GR_ERR_NO_SPACE;
    if (err != GR_OK)
        *result = (struct gr_result){
            .outcome = GR_REJECTED, .err = err, .disk_full = err == GR_ERR_NO_SPACE};
    gr_task_keep_result(node, task, result);
    if (result->written)
        gr_strict_task_write(node, strict, term, &decision.delta);
    else if (has_expired)
        delete_expired(node, strict, term, seen);
    gr_strict_task_reply(node, strict, term, result->written || has_expired);
}

// strict_task-3. False: the task has been refused.
static bool take_lock(struct gr_node *node, struct gr_strict_task *strict,
    const struct gr_term *term, struct gr_keyop *op)
{
    struct gr_task *task = &strict->task;
    if (!gr_reach_is_reachable(node, task->owner.member)) {
        gr_strict_task_refuse(node, strict, GR_ERR_UNREACHABLE);
        return false;
    }
    gr_locks_release(node, &op->key, &task->owner); // of a request that was given up
    gr_locks_grant(node, op->latch, &task->owner, true, false);
    op->latch->lock->term = gr_term_id(term);
    node->partition[strict->partition].coordination.strict_locks++;
    strict->has_taken_lock = true;
    return true;
}

static void grant(struct gr_node *node, struct gr_strict_task *strict, struct gr_term *term,
    struct gr_keyop *op, struct gr_record seen, bool has_expired)
{
    struct gr_task *task = &strict->task;
    if (!task->command.peeks && !task->command.has_lock && !take_lock(node, strict, term, op))
        return;
    task->result = (struct gr_result){
        .grant = &strict->grant, .time_us = gr_transaction_time(node), .now = node->wall};
    if (has_expired) {
        delete_expired(node, strict, term, &seen);
        seen = (struct gr_record){.context = seen.context};
    }
    strict->grant = (struct gr_lock_grant){.state = gr_record_copy(&task->call.arena, &seen, false),
        .pen.actor = GR_STRICT_ACTOR,
        .term = gr_term_id(term),
        .now = node->wall};
    gr_call_account(node, &task->call);
    gr_strict_task_reply(node, strict, term, has_expired);
}

// NULL: the task has been refused.
static struct gr_term *term_of(struct gr_node *node, struct gr_strict_task *strict)
{
    const struct gr_command *command = &strict->task.command;
    struct gr_term *term =
        gr_term_serving(node, strict->partition, command->has_lock || command->has_others);
    if (command->has_lock ? gr_strict_task_has_lock(node, strict, term) : term != NULL)
        return term;
    gr_strict_task_finish(node, strict,
        &(struct gr_result){.outcome = GR_REJECTED,
            .err = command->has_lock ? GR_ERR_RESTART : GR_ERR_NOT_COORDINATOR,
            .reached = strict->task.state == QUEUED, // strict_search-4
            .now = node->wall});
    return NULL;
}

static enum gr_turn on_turn(
    struct gr_node *node, struct gr_keyop *op, const struct gr_record *filled)
{
    struct gr_strict_task *strict = find(node, op);
    struct gr_term *term = strict == NULL ? NULL : term_of(node, strict);
    if (term == NULL)
        return GR_TURN_DONE;
    struct gr_task *task = &strict->task;
    struct gr_record seen = gr_task_state(node, task, op, filled, filled);
    if (!gr_task_has_values(task, &seen))
        return GR_TURN_NEEDS_VALUES;
    struct gr_value value = gr_value_of(&node->scratch, &seen, node->wall);
    // A merge can leave a TTL without elements, which background expiry would send again for ever.
    bool is_spent = task->command.request.verb == GR_VERB_PURGE && value.type == GR_TYPE_NONE &&
                    gr_value_elements_are_due(&seen, node->wall);
    bool has_expired = (value.due || is_spent) && !task->command.has_lock &&
                       GR_RULE(node, STRICT_EXPIRY_UNWRITTEN);
    bool needs_all = gr_record_is_part(&seen) && !gr_record_is_paged(&seen) &&
                     (has_expired || !gr_value_suffices(&seen, &value));
    bool needs_key =
        has_expired && op->passes_locks && (op->latch->lock != NULL || op->latch->is_agreeing);
    task->reads_whole |= needs_all;
    strict->waits_for_key |= needs_key;
    if (!op->passes_locks || has_expired)
        seen = with_context(node, term, seen);
    if (needs_all || needs_key)
        enqueue(node, strict);
    else if (task->command.kind == GR_COMMAND_RUN)
        run(node, strict, term, &seen, has_expired);
    else
        grant(node, strict, term, op, seen, has_expired);
    return GR_TURN_DONE;
}

// ---- queueing ----------------------------------------------------------------------------------

static bool is_wanted(struct gr_node *node, const struct gr_keyop *op)
{
    return find(node, op) != NULL;
}

static void on_ended(struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    (void)durable;
    struct gr_strict_task *strict = err == GR_OK ? NULL : find(node, op);
    if (strict != NULL)
        gr_strict_task_refuse(node, strict, err);
}

static void enqueue(struct gr_node *node, struct gr_strict_task *strict)
{
    static const struct gr_keyop_to to_task = {
        .turn = on_turn, .is_wanted = is_wanted, .stored = on_ended};
    struct gr_task *task = &strict->task;
    struct gr_keyop *op = gr_keyop_new(node, GR_KEYOP_PUT, &task->command.request.key, 0);
    if (op == NULL) {
        gr_strict_task_refuse(node, strict, GR_ERR_BUSY);
        return;
    }
    struct gr_scope scope = gr_task_own_scope(node, task);
    op->scope = gr_scope_copy(&op->arena, &scope);
    op->to = &to_task;
    op->call = task->call.id;
    op->owner = task->owner;
    op->has_locks = task->command.has_others;
    op->passes_locks = task->command.peeks && !strict->waits_for_key; // strict_task-4
    op->is_admitted = task->reads_whole || strict->waits_for_key;
    task->state = QUEUED;
    if (gr_replica_submit(node, op) != GR_OK)
        gr_strict_task_refuse(node, strict, GR_ERR_BUSY);
}

static void on_elected(struct gr_node *node, struct gr_strict_wait *wait, enum gr_err err)
{
    struct gr_strict_task *strict = GR_CONTAINER(wait, struct gr_strict_task, wait);
    if (err != GR_OK)
        gr_strict_task_refuse(node, strict, err);
    else if (term_of(node, strict) != NULL)
        enqueue(node, strict);
}

// ---- starting ----------------------------------------------------------------------------------

// This node may begin a new command.
static enum gr_err check_node(const struct gr_node *node, const struct gr_command *command)
{
    if (node->config.service != GR_SERVICE_READY || node->wall.ms == 0)
        return GR_ERR_LOADING;
    if (gr_patterns_state(&node->patterns, &command->request.key) != GR_PATTERN_STRICT)
        return GR_ERR_NOT_COORDINATOR;
    return node->low_space && !command->accepts_full ? GR_ERR_NO_SPACE : node->store;
}

static void begin(struct gr_node *node, struct gr_strict_task *strict)
{
    const struct gr_command *command = &strict->task.command;
    if (command->has_lock) {
        on_elected(node, &strict->wait, GR_OK);
        return;
    }
    enum gr_err err = check_node(node, command);
    if (err == GR_OK && gr_term_serving(node, strict->partition, command->has_others) != NULL) {
        enqueue(node, strict);
        return;
    }
    struct gr_candidacy candidacy = {
        command->avoided, command->is_preferred, command->insists, command->is_urgent};
    strict->wait.done = on_elected;
    strict->wait.has_locks = command->has_others;
    if (err == GR_OK)
        err = gr_term_enter(node, strict->partition, &candidacy, &strict->wait);
    if (err != GR_OK)
        gr_strict_task_refuse(node, strict, err);
}

// A commit is never refused for the number of calls, because all its parts must wait together.
void gr_strict_task_start(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_command *command)
{
    const struct gr_request *request = &command->request;
    bool commits = command->kind == GR_COMMAND_COMMIT;
    if (!commits && !gr_node_has_room(node, gr_command_bytes(command))) {
        gr_asker_refuse(node, asker, GR_ERR_BUSY);
        return;
    }
    struct gr_strict_task *strict = gr_call_new(node, GR_CALL_STRICT, sizeof *strict, asker,
        request->timeout.ns > 0 ? request->timeout : node->config.write_timeout);
    struct gr_task *task = &strict->task;
    gr_command_copy(&task->call.arena, command, &task->command);
    task->combined = GR_COMBINED_OWN;
    task->owner = (struct gr_lock_owner){.transaction = command->peeks ? 0 : command->transaction,
        .age = command->age,
        .member = gr_asker_member(node, asker)};
    strict->partition = gr_ring_partition(node->ring, request->key.slot);
    gr_call_account(node, &task->call);
    gr_timer_set(&node->timers, &task->call.timer, gr_instant_after(node->now, task->call.timeout));
    node->executing++;
    (commits ? gr_strict_commit_add : begin)(node, strict);
}

// A task that is still queued waits for its key, because a term without a majority would have released that.
void gr_strict_task_timer(struct gr_node *node, struct gr_call *call)
{
    struct gr_strict_task *strict = (struct gr_strict_task *)call;
    if (strict->task.state == CLAIMING)
        gr_strict_commit_refuse(node, strict, GR_ERR_RESTART);
    else if (strict->task.state == REPLYING)
        gr_strict_task_give_up(node, strict);
    else
        gr_strict_task_refuse(
            node, strict, strict->task.state == QUEUED ? GR_ERR_KEY_LOCKED : GR_ERR_STRICT_QUORUM);
}
