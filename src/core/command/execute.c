// Executes a command, a lock request or a commit at the key's coordinator (§4.5). That is a task.
//
// This file takes a task from its arrival to its turn at the key. execute_decide.c continues from there.
//
//   execute-1  The coordinator has its term before it reads the key at quorum R. It then queues for the lock, so the
//       reads of a hot key overlap. Under the lock it merges the result with its own replica, which has every
//       command that ran here earlier. An agreed write needs the answers of a majority of the owners, because
//       a plain write can bypass a slow coordinator. A hint therefore replaces a reachable owner only after failover_timeout.
//       The state that another owner has sent replaces the read (route-6), unless it has a value that this node
//       lacks. A strict key needs only this replica (term-4).
//   execute-2  A merged command decides and writes its own copy without releasing the key's latch.
//       The next command does not wait for the replication of that write. Only its reply does
//       (lock-4).
//   execute-3  A node refuses to coordinate while it is starting or draining, cannot write its
//       replica, is below its disk reserve (but see route-9), or cannot reach W nodes. It still serves the locks that it has granted.
//   execute-4  A commit writes only while its lock is valid. If it has no term and this node has handed the
//       partition over meanwhile, it writes like a coordinator without a replica.
//   execute-5  Without a replica (route-4) the order is reversed: lock, read at R, write, and unlock
//       when the write is answered.
//   execute-6  Of a paged key, and for a section, the read says whether this replica includes the others
//       (get_combine-4). If so, it alone is used. If not, the command takes the lock and reads again.
//       That state is merged with this replica's state of the same names and of the key's string value.
//   execute-7  A command that must scan a paged key, pops in several steps or is too large to be agreed is refused
//       with GR_ERR_PAGED. The receiving node then runs it as a transaction (solo.c).
//   execute-8  Whatever finds an expired strict key deletes it by an agreed write, because a slower clock would
//       revive it. Conditional commands and transactions do the same with an expired guard (classes-2).
//   execute-9  A queued command waits beyond its timeout while the lock's owner keeps working on the key, as a
//       clear of a paged key does (call-1). It is refused before its sender gives up, so its outcome is known.
//   execute-10  A coordinator without a replica is the last resort. Before it refuses a command because of a
//       degraded read or a read of hints alone, it reads once more and gives the owners failover_timeout to
//       answer. A silent one may have returned since its last ping, and a hint may have overtaken another.
//   execute-11  A merged write takes effect when this replica has it, because reads include the coordinator. If its sender
//       asks, it is told so at once. The next command of a pipeline then need not wait for a sync.
//   execute-12  A command that needs a majority waits for a prepared write of its key, as for a lock.
//       Any other command passes it after failover_timeout, and then counts as one without a majority.
//
//   with a replica:  (ELECTING ->) READING -> (CHECKING ->) QUEUED -> (WRITING ->) (CONFIRMING ->) REPLYING
//   if it is behind: READING -> QUEUED -> READING -> QUEUED -> ...
//   without:         QUEUED -> READING -> (WRITING ->) REPLYING
//   agreed commit:   GATHERING -> CONFIRMING -> REPLYING
//
// Owns: a copy of the command and of the quorum read, in the call's arena. Limits: calls_max, memory_max.
#include "core/command/execute.h"

#include "core/data/pages.h"

enum extent { AS_NAMED, WHOLE, LARGE };

static void start_read(struct gr_node *node, struct gr_task *task, enum extent extent);
static void enqueue(struct gr_node *node, struct gr_task *task);

// NULL: the task no longer waits for that operation.
static struct gr_task *queued_task(struct gr_node *node, const struct gr_keyop *op)
{
    struct gr_task *task = gr_call_find(node, GR_CALL_EXECUTE, op->call);
    return task != NULL && task->state == GR_TASK_QUEUED ? task : NULL;
}

// ---- with the key's state --------------------------------------------------------------------

// True: turn->op writes.
static bool proceed(struct gr_node *node, struct gr_task *task, const struct gr_task_turn *turn)
{
    if (task->command.kind == GR_COMMAND_LOCK) {
        if (node->doubts_time && (turn->has_expired || gr_task_is_strict(task)))
            gr_task_refuse(node, task, GR_ERR_BUSY);
        else if (turn->op == NULL || task->command.peeks || gr_task_take_lock(node, task, turn->op))
            gr_task_grant(node, task, turn);
        return false;
    }
    // A single command keeps a lock of its own only until it has decided.
    struct gr_lock_owner owner = task->owner;
    bool unlocks = task->is_behind, reads_again;
    bool writes = gr_task_run(node, task, turn, &reads_again);
    if (reads_again) { // execute-10
        task->awaits_owners = true;
        start_read(node, task, AS_NAMED);
    } else if (unlocks) {
        gr_locks_release(node, &turn->op->key, &owner);
    }
    return writes;
}

// execute-4.
static bool commit(
    struct gr_node *node, struct gr_task *task, struct gr_term *term, struct gr_keyop *op)
{
    struct gr_lock_owner owner = task->owner;
    bool unlocks = !task->command.keeps_lock;
    gr_pending_add(op->latch, &task->pending);
    bool writes = gr_task_merge(node, task, term, op, &task->command.draft);
    if (writes && unlocks)
        gr_locks_release(node, &op->key, &owner); // The next writer waits for the latch.
    return writes;
}

// execute-4. The task cannot use this node's replica.
static void leave_replica(struct gr_node *node, struct gr_task *task, enum gr_err err)
{
    struct gr_command *command = &task->command;
    if (err != GR_ERR_NOT_OWNER || command->kind != GR_COMMAND_COMMIT || task->term != 0 ||
        gr_task_has_lost_lock(node, task)) {
        gr_task_refuse(node, task, err);
        return;
    }
    command->local = true;
    command->counts = gr_draft_shares(&command->draft) > 0;
    (void)gr_task_merge(node, task, NULL, NULL, &command->draft);
}

// execute-1, term-4. False: the task has been refused.
static bool judge_read(
    struct gr_node *node, struct gr_task *task, struct gr_term *term, const struct gr_record *own)
{
    struct gr_task_read *read = &task->read;
    bool is_covered =
        gr_term_is_covered(node, term, read->agreed) || !GR_RULE(node, STRICT_READS_BEHIND);
    bool has_owners = read->owners >= gr_task_majority(node, task);
    read->has_majority = has_owners && is_covered && !task->has_passed;
    read->is_confirmed = (task->command.kind == GR_COMMAND_LOCK || !gr_task_only_adds(task)) &&
                         read->has_majority && !task->replicas_differ &&
                         gr_term_is_confirmed_by(node, term, read->confirmations + 1, false) &&
                         !gr_folder_differs(own, &read->record);
    if (has_owners && !is_covered) // The next election finds a better replica, or the loss.
        gr_term_step_down(node, term);
    if (read->has_majority || !task->command.is_conditional)
        return true;
    gr_task_refuse(node, task, has_owners ? GR_ERR_NOT_COORDINATOR : GR_ERR_STRICT_QUORUM);
    return false;
}

static enum gr_turn take_ordinary_turn(struct gr_node *node, struct gr_task *task,
    struct gr_task_turn *turn, const struct gr_record *filled)
{
    struct gr_keyop *op = turn->op;
    const struct gr_record *read = GR_RULE(node, COMMAND_UNREAD) ? &task->read.record : filled;
    const struct gr_record *own = GR_RULE(node, OWN_REPLICA_IGNORED) ? filled : read;
    if (task->read.is_carried && gr_task_may_repeat(task))
        task->replicas_differ |= gr_folder_differs(own, read);
    turn->seen = gr_task_state(node, task, op, own, read);
    bool complete = gr_task_has_values(task, &turn->seen);
    if (!complete && !gr_task_has_values(task, filled))
        return GR_TURN_NEEDS_VALUES;
    task->needs_values |= !complete;
    turn->pen = gr_dots_pen(node, op->partition);
    if (!gr_horizon_signs(node, &turn->seen.context)) {
        gr_task_refuse(node, task, GR_ERR_LOADING);
    } else if (gr_unverified_refuses(node, op, own, read)) {
        gr_task_refuse(node, task, GR_ERR_BUSY); // unverified-2
    } else if (!complete || !gr_task_parts_suffice(node, task, read, own, &turn->seen)) {
        start_read(node, task, gr_record_is_paged(&turn->seen) ? LARGE : WHOLE);
    } else if (!gr_task_is_confirmed(task) || judge_read(node, task, turn->term, own)) {
        turn->has_expired = gr_task_must_expire(node, task, turn);
        return proceed(node, task, turn) ? GR_TURN_WRITES : GR_TURN_DONE;
    }
    return GR_TURN_DONE;
}

static enum gr_turn take_strict_turn(struct gr_node *node, struct gr_task *task,
    struct gr_task_turn *turn, const struct gr_record *filled)
{
    struct gr_keyop *op = turn->op;
    const struct gr_record *seen = &turn->seen;
    turn->seen = gr_task_state(node, task, op, filled, filled);
    if (!gr_task_has_values(task, seen))
        return GR_TURN_NEEDS_VALUES;
    turn->pen = (struct gr_pen){.actor = GR_STRICT_ACTOR, .canary = node->config.canary};
    turn->has_expired = gr_task_must_expire(node, task, turn);
    bool needs_all = gr_record_is_part(seen) && !gr_record_is_paged(seen);
    if (needs_all && !turn->has_expired) {
        struct gr_value value = gr_value_of(&node->scratch, seen, node->wall);
        needs_all = !gr_value_suffices(seen, &value);
    }
    bool needs_key = turn->has_expired && op->passes_locks && gr_latch_is_locked(op->latch);
    task->reads_whole |= needs_all;
    task->waits_for_key |= needs_key;
    if (!op->passes_locks || turn->has_expired)
        turn->seen = gr_strict_with_context(node, gr_term_chosen(turn->term), turn->seen);
    if (needs_all || needs_key)
        enqueue(node, task);
    else
        (void)proceed(node, task, turn);
    return GR_TURN_DONE;
}

// execute-12, strict_flush-2. True: the task is queued again, or will be.
static bool awaits_prepared(struct gr_node *node, struct gr_task *task, const struct gr_keyop *op)
{
    enum { PAUSE_MS = 10 };
    const struct gr_command *command = &task->command;
    bool is_flush = command->peeks && command->kind == GR_COMMAND_RUN;
    const struct gr_term *term = is_flush ? gr_task_term(node, task) : NULL;
    if (term != NULL ? !gr_commits_were_prepared(term, task->call.begun)
                     : op->latch->prepared == NULL)
        return false;
    if (!command->is_conditional) {
        gr_probe(&node->probes, GR_PROBE_PREPARED_PASSED);
        task->has_passed = true;
    } else {
        task->state = GR_TASK_PAUSED;
        gr_task_set_timer(node, task, gr_span_ms(PAUSE_MS));
    }
    return command->is_conditional;
}

static enum gr_turn on_turn(
    struct gr_node *node, struct gr_keyop *op, const struct gr_record *filled)
{
    struct gr_task *task = queued_task(node, op);
    if (task == NULL)
        return GR_TURN_DONE;
    struct gr_task_turn turn = {.op = op, .term = gr_task_term(node, task)};
    enum gr_err err = gr_task_check(node, task, turn.term);
    if (err != GR_OK) {
        leave_replica(node, task, err);
        return GR_TURN_DONE;
    }
    if (task->command.kind == GR_COMMAND_COMMIT)
        return commit(node, task, turn.term, op) ? GR_TURN_WRITES : GR_TURN_DONE;
    if (awaits_prepared(node, task, op))
        return GR_TURN_DONE;
    return (gr_task_is_strict(task) ? take_strict_turn : take_ordinary_turn)(
        node, task, &turn, filled);
}

// execute-5, execute-6.
static enum gr_turn on_lock_turn(
    struct gr_node *node, struct gr_keyop *op, const struct gr_record *filled)
{
    (void)filled;
    struct gr_task *task = queued_task(node, op);
    if (task == NULL || awaits_prepared(node, task, op) || !gr_task_take_lock(node, task, op))
        return GR_TURN_DONE;
    task->is_behind = !task->command.local;
    start_read(node, task, task->is_behind ? LARGE : AS_NAMED);
    return GR_TURN_DONE;
}

static void on_local_read(struct gr_node *node, struct gr_task *task, const struct gr_record *read)
{
    struct gr_record own;
    struct gr_task_turn turn = {.pen = gr_ownerless_pen(node, gr_task_key(task), &own)};
    task->needs_values |= !gr_task_has_values(task, read);
    if (!gr_task_has_values(task, read) ||
        (!gr_record_empty(&own) && gr_record_is_part(read) && !gr_record_is_paged(read))) {
        start_read(node, task, WHOLE);
        return;
    }
    struct gr_record seen = gr_task_ownerless_state(node, task, &own, read);
    gr_floors_cut(node, task->partition, gr_task_key(task), &seen);
    turn.seen = gr_change_prove(&node->scratch, &seen, NULL);
    (void)proceed(node, task, &turn);
}

// ---- reading and queueing --------------------------------------------------------------------

static void on_term_checked(struct gr_node *node, struct gr_strict_wait *wait, enum gr_err err)
{
    struct gr_task *task = GR_CONTAINER(wait, struct gr_task, wait);
    gr_strict_wait_cancel(wait);
    if (err == GR_OK)
        enqueue(node, task);
    else
        gr_task_refuse(node, task, err == GR_ERR_STRICT_UNKNOWN ? GR_ERR_STRICT_QUORUM : err);
}

// term-8. The owners have answered with another stamp, so a write might have an unknown outcome.
static void check_term_first(struct gr_node *node, struct gr_task *task, struct gr_term *term)
{
    task->state = GR_TASK_CHECKING;
    task->wait.done = on_term_checked;
    gr_task_set_timer(node, task, node->config.failover_timeout);
    gr_term_refresh(node, term);
    gr_term_await(node, term, &task->wait, false);
}

static void enqueue_after_read(
    struct gr_node *node, struct gr_task *task, const struct gr_record *read)
{
    task->read.record = gr_record_copy(&task->call.arena, read, false);
    gr_call_account(node, &task->call);
    bool has_other_stamps =
        gr_task_is_confirmed(task) && !gr_task_continues(task) && !task->is_behind &&
        task->read.confirmations + 1 < GR_MIN(task->read.owners, gr_task_majority(node, task));
    struct gr_term *term = has_other_stamps ? gr_task_term(node, task) : NULL;
    if (term != NULL && gr_term_stamp_of(node, term) != 0)
        check_term_first(node, task, term);
    else
        enqueue(node, task);
}

static void on_read(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_result *read, bool settled)
{
    (void)settled;
    struct gr_task *task = gr_call_find(node, GR_CALL_EXECUTE, asker->call);
    gr_assert(task != NULL && task->state == GR_TASK_READING);
    struct gr_result failed = *read;
    task->read.is_carried = false;
    task->read.owners = read->primaries;
    task->read.confirmations = read->confirmations;
    task->read.is_degraded = read->degraded && !gr_task_only_adds(task);
    task->read.is_ownerless = task->command.local && read->primaries == 0;
    task->read.lacks_owners = gr_degraded_lacks_owners(read);
    task->read.agreed = NULL;
    task->replicas_differ |= read->replicas_differ;
    if (read->agreed != NULL) {
        struct gr_clock *agreed = gr_arena_new(&task->call.arena, struct gr_clock);
        *agreed = gr_clock_in_arena(&task->call.arena, read->agreed, NULL);
        task->read.agreed = agreed;
    }
    if (read->err != GR_OK) {
        gr_task_finish(node, task, task->awaits_owners ? &task->result : &failed);
    } else if (task->command.local) {
        gr_ownerless_note_read(node, gr_task_key(task), read);
        on_local_read(node, task, read->merged);
    } else if (read->combined == GR_COMBINED_BEHIND && task->command.has_lock) {
        task->is_behind = true;
        start_read(node, task, LARGE);
    } else {
        task->read.combined = read->combined;
        enqueue_after_read(node, task, read->merged);
    }
}

static void start_read(struct gr_node *node, struct gr_task *task, enum extent extent)
{
    struct gr_asker asker = gr_task_asker(node, task);
    asker.told = on_read;
    struct gr_get_options options = gr_task_read_options(node, task);
    options.is_large = extent == LARGE;
    options.background = extent != AS_NAMED;
    options.scope.all |= extent == WHOLE;
    if (task->awaits_owners) { // execute-10
        options.pr = GR_MAX(options.pr, 1);
        options.timeout.ns = GR_MIN(options.timeout.ns, node->config.failover_timeout.ns);
    }
    task->reads_whole = extent == WHOLE;
    task->state = GR_TASK_READING;
    task->advanced = node->now;
    gr_timer_stop(&node->timers, &task->call.timer); // The get has its own.
    if (task->command.local && options.anyhow && gr_ownerless_skips_read(node, gr_task_key(task))) {
        task->read.is_ownerless = task->read.lacks_owners = true;
        on_local_read(node, task, &GR_RECORD_NOTHING);
    } else {
        gr_get_start(node, &asker, gr_task_key(task), &options);
    }
}

static bool is_wanted(struct gr_node *node, const struct gr_keyop *op)
{
    return queued_task(node, op) != NULL;
}

static void on_blocked(struct gr_node *node, const struct gr_keyop *op)
{
    struct gr_task *task = queued_task(node, op);
    if (task != NULL)
        task->blocked = true;
}

// The keyop has ended without becoming a put's.
static void on_ended(struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    (void)durable;
    struct gr_task *task = err == GR_OK ? NULL : queued_task(node, op);
    if (task != NULL)
        leave_replica(node, task, err);
}

static const struct gr_keyop_to to_task = {
    .turn = on_turn, .blocked = on_blocked, .is_wanted = is_wanted, .stored = on_ended};
static const struct gr_keyop_to to_lock = {
    .turn = on_lock_turn, .blocked = on_blocked, .is_wanted = is_wanted, .stored = on_ended};

static void enqueue(struct gr_node *node, struct gr_task *task)
{
    const struct gr_command *command = &task->command;
    bool is_behind = task->read.combined == GR_COMBINED_BEHIND;
    bool only_locks = command->local || is_behind;
    struct gr_keyop *op =
        gr_keyop_new(node, only_locks ? GR_KEYOP_LOCK : GR_KEYOP_PUT, gr_task_key(task), 0);
    if (op == NULL) {
        gr_task_refuse(node, task, GR_ERR_BUSY);
        return;
    }
    if (is_behind)
        gr_probe(&node->probes, GR_PROBE_COORDINATOR_BEHIND);
    if (only_locks && command->kind == GR_COMMAND_RUN) // It never waits while it has the lock.
        task->owner = (struct gr_lock_owner){task->call.id, UINT64_MAX, node->config.self};
    struct gr_scope scope = gr_task_own_scope(node, task);
    op->scope = gr_scope_copy(&op->arena, &scope);
    op->to = only_locks ? &to_lock : &to_task;
    op->call = task->call.id;
    op->owner = task->owner;
    op->has_locks = command->has_others;
    if (gr_task_is_strict(task)) {
        op->passes_locks = command->peeks && !task->waits_for_key; // strict_request-2
        op->is_admitted = task->reads_whole || task->waits_for_key;
    }
    task->state = GR_TASK_QUEUED;
    task->blocked = false;
    gr_task_set_timer(node, task, task->call.timeout);
    if (gr_replica_submit(node, op) != GR_OK)
        gr_task_refuse(node, task, GR_ERR_BUSY);
}

// route-6. Under a term, the sender must have promised it before it took that state.
static bool may_use_sent(struct gr_node *node, const struct gr_task *task, struct gr_term *term)
{
    if (!gr_task_is_quorum_with_sender(node, task))
        return false;
    if (!gr_task_is_confirmed(task))
        return true;
    gr_term_stamp stamp = gr_term_stamp_of(node, term);
    if (stamp != task->command.stamp && task->call.begun.ns == node->now.ns)
        gr_term_refresh(node, term);
    return stamp != 0 && stamp == task->command.stamp && gr_task_majority(node, task) <= 2 &&
           gr_term_is_covered(node, term, NULL);
}

// `term` and `sent`, the state of the sender's replica, may be NULL.
static void start_reading(
    struct gr_node *node, struct gr_task *task, struct gr_term *term, const struct gr_record *sent)
{
    task->term = term != NULL ? gr_term_id(term) : 0;
    if (task->command.kind == GR_COMMAND_RESOLVE) {
        gr_task_resolve(node, task, term);
    } else if (gr_task_is_strict(task)) {
        task->read = (struct gr_task_read){.combined = GR_COMBINED_OWN, .has_majority = true};
        enqueue(node, task);
    } else if (sent != NULL && may_use_sent(node, task, term)) {
        gr_probe(&node->probes, GR_PROBE_COMMAND_CARRIED);
        task->read = (struct gr_task_read){.is_carried = true, .owners = 2, .confirmations = 1};
        enqueue_after_read(node, task, sent);
    } else {
        start_read(node, task, AS_NAMED);
    }
}

// ---- claims and elections --------------------------------------------------------------------

static void follow_claim(
    struct gr_node *node, struct gr_task *task, enum gr_err err, bool is_granted)
{
    if (err != GR_OK)
        gr_task_refuse(node, task, err);
    else if (is_granted)
        start_read(node, task, AS_NAMED);
}

static void claim(struct gr_node *node, struct gr_task *task)
{
    bool is_granted;
    enum gr_err err = gr_claim_ask(node, task, &is_granted);
    follow_claim(node, task, err, is_granted);
}

void gr_execute_on_claimed(
    struct gr_node *node, struct gr_call *call, uint16_t peer, const struct gr_message *message)
{
    struct gr_task *task = (struct gr_task *)call;
    if (task->state != GR_TASK_CLAIMING)
        return;
    bool is_granted;
    enum gr_err err = gr_claim_on_answer(node, task, peer, message, &is_granted);
    follow_claim(node, task, err, is_granted);
}

static struct gr_term *serving_term(struct gr_node *node, const struct gr_task *task)
{
    bool has_begun = task->command.has_others || task->command.kind == GR_COMMAND_RESOLVE;
    return gr_term_serving(node, task->partition, gr_task_use(node, task), has_begun);
}

static void on_elected(struct gr_node *node, struct gr_strict_wait *wait, enum gr_err err)
{
    struct gr_task *task = GR_CONTAINER(wait, struct gr_task, wait);
    struct gr_term *term = err == GR_OK ? serving_term(node, task) : NULL;
    if (term != NULL)
        start_reading(node, task, term, NULL);
    else
        gr_task_refuse(node, task, err != GR_OK ? err : GR_ERR_NOT_COORDINATOR);
}

static void enter_term(struct gr_node *node, struct gr_task *task, const struct gr_record *sent)
{
    const struct gr_command *command = &task->command;
    struct gr_term *term = serving_term(node, task);
    if (term != NULL && (gr_task_is_strict(task) || gr_term_reaches_majority(node, term))) {
        start_reading(node, task, term, sent);
        return;
    }
    struct gr_candidacy candidacy = {.use = gr_task_use(node, task),
        .avoided = command->avoided,
        .is_preferred = command->is_preferred,
        .insists = command->insists,
        .is_urgent = command->is_urgent};
    task->state = GR_TASK_ELECTING;
    task->wait = (struct gr_strict_wait){.done = on_elected, .has_locks = command->has_others};
    enum gr_err err = term != NULL ? GR_ERR_STRICT_QUORUM
                                   : gr_term_enter(node, task->partition, &candidacy, &task->wait);
    struct gr_span patience = task->call.timeout;
    if (!command->is_conditional) // search-2
        patience.ns = GR_MIN(patience.ns, gr_search_merged_patience(node).ns);
    if (err != GR_OK)
        gr_task_refuse(node, task, err);
    else
        gr_task_set_timer(node, task, patience);
}

// ---- starting and waiting --------------------------------------------------------------------

static bool keeps_waiting(struct gr_node *node, struct gr_task *task)
{
    struct gr_call *call = &task->call;
    if (gr_key_is_hidden(node, gr_task_key(task))) // A wide write of the key is being applied.
        return gr_call_goes_on(node, call, node->stored);
    const struct gr_latch *latch = gr_latch_find(node, gr_task_key(task)); // execute-9
    return latch != NULL && latch->lock != NULL && latch->lock->used.ns != 0 &&
           node->now.ns + 3 * call->timeout.ns < gr_call_end(call).ns &&
           gr_call_goes_on(node, call, latch->lock->used);
}

void gr_execute_timer(struct gr_node *node, struct gr_call *call)
{
    struct gr_task *task = (struct gr_task *)call;
    if (task->state == GR_TASK_CLAIMING)
        claim(node, task);
    else if (task->state == GR_TASK_CHECKING)
        on_term_checked(node, &task->wait, GR_OK);
    else if (task->state == GR_TASK_ELECTING)
        gr_task_refuse(node, task, GR_ERR_STRICT_QUORUM);
    else if (task->state == GR_TASK_GATHERING)
        gr_task_refuse_parts(node, task, GR_ERR_RESTART);
    else if (task->state == GR_TASK_PAUSED && gr_instant_reached(node->now, call->deadline))
        gr_task_refuse(node, task, GR_ERR_KEY_LOCKED);
    else if (task->state == GR_TASK_PAUSED)
        enqueue(node, task);
    else if (task->state != GR_TASK_QUEUED)
        gr_task_reply_timer(node, task);
    else if (gr_instant_reached(node->now, call->deadline) && keeps_waiting(node, task))
        gr_timer_set(&node->timers, &call->timer, call->deadline);
    else
        gr_task_refuse(node, task, task->blocked ? GR_ERR_KEY_LOCKED : GR_ERR_TIMEOUT);
}

// A commit of one key that is not agreed.
static void start_commit(struct gr_node *node, struct gr_task *task)
{
    const struct gr_command *command = &task->command;
    if (gr_record_empty(&command->draft)) {
        if (!command->local) {
            gr_pending_add(gr_latch_of(node, gr_task_key(task)), &task->pending);
            gr_locks_release(node, gr_task_key(task), &task->owner);
        }
        gr_task_reply(node, task);
    } else if (command->local) {
        (void)gr_task_merge(node, task, NULL, NULL, &command->draft);
    } else if (!gr_draft_is_sound(&command->draft, node->config.actor)) {
        gr_task_refuse(node, task, GR_ERR_INVALID);
    } else {
        enqueue(node, task);
    }
}

// The task's transaction has had the key's lock.
static void continue_locked(
    struct gr_node *node, struct gr_task *task, const struct gr_record *sent)
{
    struct gr_command *command = &task->command;
    struct gr_lock *lock = gr_locks_find(node, gr_task_key(task), &task->owner);
    if (lock != NULL) {
        lock->used = node->now;
        task->term = lock->term;
    }
    gr_transaction_note_time(node, command->time_us);
    if (command->parts > 0)
        gr_task_gather(node, task);
    else if (gr_task_has_lost_lock(node, task) ||
             !gr_kept_value_restore(lock, &task->call.arena, &command->draft))
        gr_task_refuse(node, task, GR_ERR_RESTART);
    else if (command->kind == GR_COMMAND_COMMIT)
        start_commit(node, task);
    else
        start_reading(node, task, gr_task_term(node, task), sent);
}

// The parts of a commit are never refused for the number of calls, because they must all wait together.
void gr_execute_start(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_command *command)
{
    const struct gr_request *request = &command->request;
    enum { READ_BYTES = 512 }; // a small record and a result
    size_t bytes = gr_command_copy_bytes(command);
    if (command->parts == 0 && !gr_node_has_room(node, bytes)) {
        gr_asker_refuse(node, asker, GR_ERR_BUSY);
        return;
    }
    struct gr_task *task =
        gr_call_new_in_arena(node, GR_CALL_EXECUTE, sizeof *task, bytes + READ_BYTES, asker,
            request->timeout.ns > 0 ? request->timeout : node->config.write_timeout);
    gr_command_copy(&task->call.arena, command, &task->command);
    gr_call_account(node, &task->call);
    node->executing++;
    task->partition = gr_ring_partition(node->ring, request->key.slot);
    task->is_cold = gr_task_is_cold(node, task);
    task->owner = (struct gr_lock_owner){.transaction = command->peeks ? 0 : command->transaction,
        .age = command->age,
        .member = gr_asker_member(node, asker)};
    bool needs_claim = command->mode == GR_MODE_CLAIM && !gr_claim_enter(node, task);
    struct gr_result refusal;
    if (gr_task_continues(task))
        continue_locked(node, task, command->replica);
    else if (command->local) // execute-5
        enqueue(node, task);
    else if (!gr_task_may_coordinate(node, task, &refusal))
        gr_task_finish(node, task, &refusal);
    else if (command->mode >= GR_MODE_ORDERED)
        enter_term(node, task, command->replica);
    else if (needs_claim)
        claim(node, task);
    else
        start_reading(node, task, NULL, command->replica);
}
