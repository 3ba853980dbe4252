// Executes a command, a lock request or a commit at the key's coordinator (§4.5).
//
//   execute-1  The coordinator reads the key at quorum R before it queues for the lock, so the reads
//       of a hot key overlap. Under the lock it merges the result with its own replica. The read has
//       every write that was acknowledged before the command began, and the replica has every
//       command that ran here earlier. The state that another owner has sent with the command
//       replaces the read (route-6), unless it has a value that this node lacks.
//   execute-2  A single command decides and writes its own copy without releasing the key's latch.
//       The next command does not wait for the replication of that write. Only its reply does
//       (lock-4).
//   execute-3  A node refuses to coordinate while it is starting or draining, cannot write its
//       replica, is below its disk reserve (but see route-9), or cannot reach W nodes. It still serves the locks that it has granted.
//   execute-4  A commit writes only while its lock is valid. If this node has handed the partition over
//       meanwhile, it writes like a coordinator without a replica.
//   execute-5  Without a replica (route-4) the order is reversed: lock, read at R, write, and unlock
//       when the write is answered.
//   execute-6  Of a paged key, and for a section, the read says whether this replica includes the others
//       (get_combine-4). If so, it alone is used. If not, the command takes the lock and reads again.
//       That state is merged with this replica's state of the same names and of the key's string value.
//   execute-7  A command that must scan a paged key, or pop in several steps, is refused with GR_ERR_PAGED.
//       The receiving node then runs it as a transaction (solo.c).
//   execute-8  When an uncontested claim is first repeated, the read begins early, to save a slow round trip.
//       It is used only if no rival coordinated between its start and that rival's grant (claim-7).
//       It must also end after the last grant, because a result that waits would miss plain writes.
//   execute-9  A queued command waits beyond its timeout while the lock's owner keeps working on the key, as a
//       clear of a paged key does (call-1). It is refused before its sender gives up, so its outcome is known.
//   execute-10  A coordinator without a replica is the last resort. Before it refuses a command because of a
//       degraded read or a read of hints alone, it reads once more and gives the owners failover_timeout to
//       answer. A silent one may have returned since its last ping, and a hint may have overtaken another.
//
//   with a replica:  (CLAIMING ->) READING -> QUEUED -> (WRITING ->) REPLYING
//   if it is behind: READING -> QUEUED -> READING -> QUEUED -> (WRITING ->) REPLYING
//   without:         QUEUED -> READING -> (WRITING ->) REPLYING
//
// Owns: a copy of the command and of the quorum read, in the call's arena. Limits: calls_max,
// memory_max.
#include "core/command/execute.h"
#include "core/data/pages.h"

enum extent { AS_NAMED, WHOLE, LARGE };

static void start_read(struct gr_node *node, struct gr_task *task, enum extent extent);
static void enqueue(struct gr_node *node, struct gr_task *task);

static struct gr_task *find(struct gr_node *node, uint64_t id)
{
    return gr_call_find(node, GR_CALL_EXECUTE, id);
}

static const struct gr_key *key_of(const struct gr_task *task)
{
    return &task->command.request.key;
}

// ---- replying --------------------------------------------------------------------------------

static void finish(struct gr_node *node, struct gr_task *task, struct gr_result *result)
{
    const struct gr_command *command = &task->command;
    bool unlocks = command->kind == GR_COMMAND_LOCK ? result->err != GR_OK && !command->has_lock
                                                    : !command->keeps_lock;
    gr_pending_remove(node, &task->pending);
    gr_asker_tell(node, &task->call.asker, result, true);
    bool resent = command->kind == GR_COMMAND_COMMIT && result->err == GR_ERR_BUSY; // route-3
    if ((command->local || task->is_behind) && unlocks && !resent)
        gr_locks_release(node, key_of(task), &task->owner);
    node->executing--;
    gr_list_remove(&task->coordination->tasks, &task->link);
    if (task->state != STARTING && !(task->state == CLAIMING && result->err == GR_ERR_UNREACHABLE))
        task->coordination->ended = node->now;
    gr_call_free(node, &task->call);
}

static void refuse(struct gr_node *node, struct gr_task *task, enum gr_err err)
{
    finish(node, task, &(struct gr_result){.outcome = GR_REJECTED, .err = err, .now = node->wall});
}

static void on_reply_due(struct gr_node *node, struct gr_pending *pending)
{
    struct gr_task *task = GR_CONTAINER(pending, struct gr_task, pending);
    finish(node, task, &task->result);
}

static void set_timer(struct gr_node *node, struct gr_task *task)
{
    gr_timer_set(&node->timers, &task->call.timer, gr_instant_after(node->now, task->call.timeout));
}

// Sends task->result when lock-4 allows it.
static void reply(struct gr_node *node, struct gr_task *task)
{
    task->state = REPLYING;
    if (task->pending.link.before != NULL)
        set_timer(node, task);
    gr_pending_reply(node, &task->pending, on_reply_due);
}

// ---- writing ---------------------------------------------------------------------------------

static void on_written(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_result *put, bool settled)
{
    (void)settled;
    struct gr_task *task = find(node, asker->call);
    gr_assert(task != NULL && task->state == WRITING);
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
    reply(node, task);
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

static struct gr_asker asker_of(const struct gr_node *node, const struct gr_task *task)
{
    struct gr_asker asker = gr_task_asker(node, task);
    asker.told = on_written;
    return asker;
}

// `op` has the key's latch; NULL: there is no replica. True: `op` writes the draft.
static bool write_draft(
    struct gr_node *node, struct gr_task *task, struct gr_keyop *op, const struct gr_record *draft)
{
    if (gr_record_empty(draft)) {
        reply(node, task);
        return false;
    }
    const struct gr_command *command = &task->command;
    struct gr_asker asker = asker_of(node, task);
    struct gr_write write = gr_update_write(node, &command->request);
    write.draft = *draft;
    write.is_cold = task->is_cold;
    write.degraded = task->is_degraded || command->degraded;
    write.restores = command->request.verb == GR_VERB_RESTORE;
    task->state = WRITING;
    task->advanced = node->now;
    gr_timer_stop(&node->timers, &task->call.timer);
    if (op != NULL)
        return gr_put_adopt(node, &asker, op, &write, task->call.timeout);
    write.ownerless =
        command->kind == GR_COMMAND_RUN ? command->request.verb == GR_VERB_ADD : command->counts;
    write.ownerless |= gr_draft_further_siblings(draft) > 0; // an owner would assign only one dot
    gr_put_start(node, &asker, key_of(task), &write, task->call.timeout);
    return false;
}

// ---- with the key's state --------------------------------------------------------------------

static bool run(struct gr_node *node, struct gr_task *task, struct gr_keyop *op,
    const struct gr_record *seen, const struct gr_pen *pen)
{
    const struct gr_request *request = &task->command.request;
    struct gr_decision decision = {.request = request,
        .seen = seen,
        .now = node->wall,
        .pen = *pen,
        .replicas_differ = task->replicas_differ,
        .dot = gr_draft_dot(1),
        .share = gr_draft_share_dot(pen->actor, 1)};
    gr_decide(node, &decision);
    if (task->is_degraded || task->is_ownerless)
        gr_degraded_check(node, &decision, task->is_ownerless);
    bool has_steps = request->verb == GR_VERB_POP && decision.result.more != NULL;
    if (has_steps || decision.result.err == GR_ERR_PAGED || // execute-7
        gr_abandoned_refuses(node, &decision)) {
        refuse(node, task, GR_ERR_PAGED);
        return false;
    }
    enum gr_err refusal = op == NULL                   ? task->command.refusal
                          : task->command.accepts_full ? GR_ERR_NO_SPACE
                                                       : GR_OK;
    if (refusal != GR_OK && gr_route_refuses(node, refusal, &decision)) {
        refuse(node, task, refusal);
        return false;
    }
    decision.read.primaries = task->read_owners;
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_SAW,
                           .ticket = request->ticket,
                           .result = &decision.read,
                           .command = &task->command});
    gr_task_keep_result(node, task, &decision.result);
    if (decision.result.err == GR_ERR_READ_QUORUM && gr_task_may_await_owners(node, task)) {
        task->awaits_owners = true;
        start_read(node, task, AS_NAMED);
        return false;
    }
    if (op != NULL)
        gr_pending_add(op->latch, &task->pending);
    return write_draft(node, task, op, &decision.delta);
}

static void send_grant(struct gr_node *node, struct gr_task *task, const struct gr_record *seen,
    const struct gr_pen *pen)
{
    struct gr_lock_grant grant = {.state = *seen, .pen = *pen, .is_ownerless = task->is_ownerless};
    struct gr_lock *lock = gr_locks_find(node, key_of(task), &task->owner);
    if (lock != NULL)
        gr_kept_value_grant(node, lock, &task->command, &grant);
    gr_node_emit_read(node, &task->command, &seen->context, task->read_owners);
    finish(node, task,
        &(struct gr_result){.grant = &grant,
            .replicas_differ = task->replicas_differ,
            .degraded = task->is_degraded,
            .time_us = gr_transaction_time(node),
            .now = node->wall});
}

// False: the task has been refused.
static bool take_lock(struct gr_node *node, struct gr_task *task, struct gr_keyop *op)
{
    if (!gr_reach_is_reachable(node, task->owner.member)) {
        refuse(node, task, GR_ERR_UNREACHABLE);
        return false;
    }
    if (!task->command.has_lock && !task->is_behind)
        gr_locks_release(node, key_of(task), &task->owner); // of a request that was given up
    if (gr_lock_of(node, op->latch, &task->owner) == NULL)
        gr_locks_grant(node, op->latch, &task->owner, !task->command.local, op->shares);
    return true;
}

// execute-4.
static bool commit(struct gr_node *node, struct gr_task *task, struct gr_keyop *op)
{
    const struct gr_command *command = &task->command;
    struct gr_lock_owner owner = task->owner;
    bool unlocks = !command->keeps_lock;
    gr_pending_add(op->latch, &task->pending);
    bool writes = write_draft(node, task, op, &command->draft);
    if (writes && unlocks)
        gr_locks_release(node, &op->key, &owner); // the next writer waits for the latch
    return writes;
}

// A single command keeps a lock of its own only until it has decided.
static bool run_and_unlock(struct gr_node *node, struct gr_task *task, struct gr_keyop *op,
    const struct gr_record *seen, const struct gr_pen *pen)
{
    struct gr_lock_owner owner = task->owner;
    bool unlocks = task->is_behind;
    bool writes = run(node, task, op, seen, pen);
    if (unlocks)
        gr_locks_release(node, &op->key, &owner);
    return writes;
}

// execute-4. The task cannot use this node's replica.
static void leave_replica(struct gr_node *node, struct gr_task *task, enum gr_err err)
{
    struct gr_command *command = &task->command;
    if (err != GR_ERR_NOT_OWNER || command->kind != GR_COMMAND_COMMIT ||
        gr_task_has_lost_lock(node, task)) {
        refuse(node, task, err);
        return;
    }
    command->local = true;
    command->counts = gr_draft_shares(&command->draft) > 0;
    (void)write_draft(node, task, NULL, &command->draft);
}

static enum gr_turn on_turn(
    struct gr_node *node, struct gr_keyop *op, const struct gr_record *filled)
{
    struct gr_task *task = find(node, op->call);
    if (task == NULL)
        return GR_TURN_DONE;
    gr_assert(task->state == QUEUED);
    enum gr_err err = gr_task_check(node, task);
    if (err != GR_OK) {
        leave_replica(node, task, err);
        return GR_TURN_DONE;
    }
    if (task->command.kind == GR_COMMAND_COMMIT)
        return commit(node, task, op) ? GR_TURN_WRITES : GR_TURN_DONE;
    const struct gr_record *read = GR_RULE(node, COMMAND_UNREAD) ? &task->read : filled;
    const struct gr_record *own = GR_RULE(node, OWN_REPLICA_IGNORED) ? filled : read;
    if (task->was_carried && gr_task_may_remove(task))
        task->replicas_differ |= gr_folder_differs(own, read);
    struct gr_record seen = gr_task_state(node, task, op, own, read);
    bool complete = gr_task_has_values(task, &seen);
    if (!complete && !gr_task_has_values(task, filled))
        return GR_TURN_NEEDS_VALUES;
    task->needs_values |= !complete;
    struct gr_pen pen = gr_count_pen(node, op->partition);
    if (!gr_horizon_signs(node, &seen.context))
        refuse(node, task, GR_ERR_LOADING);
    else if (gr_unverified_refuses(node, op, own, read))
        refuse(node, task, GR_ERR_BUSY); // unverified-2
    else if (!complete || !gr_task_parts_suffice(node, task, read, own, &seen))
        start_read(node, task, gr_record_is_paged(&seen) ? LARGE : WHOLE);
    else if (task->command.kind == GR_COMMAND_RUN)
        return run_and_unlock(node, task, op, &seen, &pen) ? GR_TURN_WRITES : GR_TURN_DONE;
    else if (take_lock(node, task, op))
        send_grant(node, task, &seen, &pen);
    return GR_TURN_DONE;
}

// execute-5, execute-6.
static enum gr_turn on_lock_turn(
    struct gr_node *node, struct gr_keyop *op, const struct gr_record *filled)
{
    (void)filled;
    struct gr_task *task = find(node, op->call);
    if (task == NULL || !take_lock(node, task, op))
        return GR_TURN_DONE;
    task->is_behind = !task->command.local;
    start_read(node, task, task->is_behind ? LARGE : AS_NAMED);
    return GR_TURN_DONE;
}

static void on_local_read(struct gr_node *node, struct gr_task *task, const struct gr_record *read)
{
    struct gr_record own;
    struct gr_pen pen = gr_ownerless_pen(node, key_of(task), &own);
    task->needs_values |= !gr_task_has_values(task, read);
    if (!gr_task_has_values(task, read) ||
        (!gr_record_empty(&own) && gr_record_is_part(read) && !gr_record_is_paged(read))) {
        start_read(node, task, WHOLE);
        return;
    }
    struct gr_record seen = gr_task_ownerless_state(node, task, &own, read);
    gr_floors_cut(node, gr_ring_partition(node->ring, key_of(task)->slot), key_of(task), &seen);
    seen = gr_change_prove(&node->scratch, &seen, NULL);
    if (task->command.kind == GR_COMMAND_RUN)
        (void)run(node, task, NULL, &seen, &pen);
    else
        send_grant(node, task, &seen, &pen);
}

// ---- reading and queueing --------------------------------------------------------------------

static void enqueue_with(struct gr_node *node, struct gr_task *task, const struct gr_record *read)
{
    task->read = gr_record_copy(&task->call.arena, read, false);
    gr_call_account(node, &task->call);
    enqueue(node, task);
}

static void on_read(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_result *read, bool settled)
{
    (void)settled;
    struct gr_task *task = find(node, asker->call);
    gr_assert(task != NULL && task->state == READING);
    struct gr_result failed = *read;
    task->read_owners = read->primaries;
    task->replicas_differ |= read->replicas_differ;
    task->is_degraded = read->degraded && !gr_task_only_adds(task);
    task->is_ownerless = task->command.local && read->primaries == 0;
    if (read->err != GR_OK) {
        finish(node, task, task->awaits_owners ? &task->result : &failed);
    } else if (task->command.local) {
        gr_ownerless_note_read(node, key_of(task), read->merged);
        on_local_read(node, task, read->merged);
    } else if (read->combined == GR_COMBINED_BEHIND && task->command.has_lock) {
        task->is_behind = true;
        start_read(node, task, LARGE);
    } else {
        task->combined = read->combined;
        enqueue_with(node, task, read->merged);
    }
}

static void await_read(struct gr_node *node, struct gr_task *task)
{
    task->state = READING;
    task->advanced = node->now;
    gr_timer_stop(&node->timers, &task->call.timer); // the get has its own
}

static void start_read(struct gr_node *node, struct gr_task *task, enum extent extent)
{
    struct gr_asker asker = asker_of(node, task);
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
    await_read(node, task);
    if (task->command.local && options.anyhow && gr_ownerless_skips_read(node, key_of(task)))
        on_local_read(node, task, &GR_RECORD_NOTHING);
    else
        gr_get_start(node, &asker, key_of(task), &options);
}

static bool is_wanted(struct gr_node *node, const struct gr_keyop *op)
{
    return find(node, op->call) != NULL;
}

static void on_blocked(struct gr_node *node, const struct gr_keyop *op)
{
    struct gr_task *task = find(node, op->call);
    if (task != NULL)
        task->blocked = true;
}

// The keyop has ended without becoming a put's.
static void on_ended(struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    (void)durable;
    struct gr_task *task = err == GR_OK ? NULL : find(node, op->call);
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
    uint64_t id = task->call.id;
    bool only_locks = command->local || task->combined == GR_COMBINED_BEHIND;
    struct gr_keyop *op =
        gr_keyop_new(node, only_locks ? GR_KEYOP_LOCK : GR_KEYOP_PUT, key_of(task), 0);
    if (op == NULL) {
        refuse(node, task, GR_ERR_BUSY);
        return;
    }
    if (task->combined == GR_COMBINED_BEHIND)
        gr_probe(&node->probes, GR_PROBE_COORDINATOR_BEHIND);
    if (only_locks && command->kind == GR_COMMAND_RUN) // it never waits while it has the lock
        task->owner = (struct gr_lock_owner){id, UINT64_MAX, node->config.self};
    struct gr_scope scope = gr_task_own_scope(node, task);
    op->scope = gr_scope_copy(&op->arena, &scope);
    op->to = only_locks ? &to_lock : &to_task;
    op->call = id;
    op->owner = task->owner;
    op->has_locks = command->has_others;
    op->shares = command->shares && !command->local;
    task->state = QUEUED;
    task->blocked = false;
    set_timer(node, task);
    if (gr_replica_submit(node, op) != GR_OK)
        refuse(node, find(node, id), GR_ERR_BUSY);
}

// execute-8. The task may be gone by now.
static void on_early_read(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_result *read, bool settled)
{
    struct gr_task *task = find(node, asker->call);
    if (task == NULL || !task->awaits_early_read)
        return;
    gr_assert(task->state == CLAIMING || task->state == READING);
    task->awaits_early_read = false;
    if (task->state == CLAIMING)
        return;
    if (read->err == GR_OK && !read->degraded)
        on_read(node, asker, read, settled);
    else
        start_read(node, task, AS_NAMED);
}

// execute-8.
static void start_early_read(struct gr_node *node, struct gr_task *task)
{
    gr_assert(task->state == CLAIMING && !task->command.local);
    struct gr_asker asker = asker_of(node, task);
    if (task->early_read.ns != 0 || asker.timed || gr_claim_is_contested(task))
        return;
    task->early_read = node->now;
    task->awaits_early_read = true;
    asker.told = on_early_read;
    struct gr_get_options options = gr_task_read_options(node, task);
    options.timeout.ns *= 2; // it spans the claim and the read that it replaces
    gr_get_start(node, &asker, key_of(task), &options);
}

static void on_granted(struct gr_node *node, struct gr_task *task)
{
    if (!gr_claim_was_idle_since(task, task->early_read))
        task->awaits_early_read = false; // execute-8
    if (task->awaits_early_read)
        await_read(node, task);
    else
        start_read(node, task, AS_NAMED);
}

static void follow_claim(struct gr_node *node, struct gr_task *task, enum gr_claim_verdict verdict)
{
    if (verdict == GR_CLAIM_GRANTED)
        on_granted(node, task);
    else if (verdict == GR_CLAIM_DECLINED)
        refuse(node, task, GR_ERR_UNREACHABLE);
    else if (verdict != GR_CLAIM_WAITS)
        refuse(node, task, verdict == GR_CLAIM_RESTARTS ? GR_ERR_RESTART : GR_ERR_KEY_LOCKED);
}

void gr_execute_on_claimed(
    struct gr_node *node, struct gr_call *call, uint16_t peer, const struct gr_message *message)
{
    struct gr_task *task = (struct gr_task *)call;
    if (task->state == CLAIMING)
        follow_claim(node, task, gr_claim_on_answer(node, task, peer, message));
}

static bool keeps_waiting(struct gr_node *node, struct gr_task *task)
{
    struct gr_call *call = &task->call;
    if (gr_key_is_hidden(node, key_of(task))) // a wide write of the key is being applied
        return gr_call_goes_on(node, call, node->stored);
    const struct gr_latch *latch = gr_latch_find(node, key_of(task)); // execute-9
    return latch != NULL && latch->lock != NULL && latch->lock->used.ns != 0 &&
           node->now.ns + 3 * call->timeout.ns < gr_call_end(call).ns &&
           gr_call_goes_on(node, call, latch->lock->used);
}

void gr_execute_timer(struct gr_node *node, struct gr_call *call)
{
    struct gr_task *task = (struct gr_task *)call;
    if (task->state == CLAIMING) {
        enum gr_claim_verdict verdict = gr_claim_ask(node, task);
        if (verdict == GR_CLAIM_WAITS)
            start_early_read(node, task);
        follow_claim(node, task, verdict);
        return;
    }
    gr_assert(task->state == QUEUED || task->state == REPLYING);
    if (task->state == QUEUED && gr_instant_reached(node->now, call->deadline) &&
        keeps_waiting(node, task))
        gr_timer_set(&node->timers, &call->timer, call->deadline);
    else if (task->state == REPLYING) // an earlier write is stuck, so a node has failed
        finish(node, task, &task->result);
    else
        refuse(node, task, task->blocked ? GR_ERR_KEY_LOCKED : GR_ERR_TIMEOUT);
}

// ---- starting --------------------------------------------------------------------------------

static void start_commit(struct gr_node *node, struct gr_task *task)
{
    const struct gr_command *command = &task->command;
    gr_transaction_note_time(node, command->time_us);
    if (command->local) {
        (void)write_draft(node, task, NULL, &command->draft);
    } else if (gr_record_empty(&command->draft)) {
        struct gr_latch *latch = gr_latch_of(node, key_of(task));
        gr_pending_add(latch, &task->pending);
        gr_locks_release(node, key_of(task), &task->owner);
        reply(node, task);
    } else if (!gr_draft_is_sound(&command->draft, node->config.actor)) {
        refuse(node, task, GR_ERR_INVALID);
    } else {
        enqueue(node, task);
    }
}

// claim-1, claim-3, claim-5.
static bool needs_claim(const struct gr_node *node, const struct gr_task *task)
{
    return !task->coordination->is_claimed && !task->command.has_lock &&
           !task->command.fails_over && !node->config.skips_claims && GR_RULE(node, UNCLAIMED) &&
           GR_RULE(node, ANY_COORDINATOR);
}

// `sent` is the state of the sender's replica, or NULL.
static void start_reading(struct gr_node *node, struct gr_task *task, const struct gr_record *sent)
{
    if (needs_claim(node, task)) {
        follow_claim(node, task, gr_claim_ask(node, task));
    } else if (sent != NULL && gr_task_is_quorum_with_sender(node, task)) {
        gr_probe(&node->probes, GR_PROBE_COMMAND_CARRIED);
        task->was_carried = true;
        task->read_owners = 2;
        enqueue_with(node, task, sent);
    } else {
        start_read(node, task, AS_NAMED);
    }
}

void gr_execute_start(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_command *command)
{
    const struct gr_request *request = &command->request;
    if (command->linearizable) {
        gr_strict_task_start(node, asker, command);
        return;
    }
    if (!gr_node_has_room(node, gr_command_bytes(command))) {
        gr_asker_refuse(node, asker, GR_ERR_BUSY);
        return;
    }
    struct gr_task *task = gr_call_new(node, GR_CALL_EXECUTE, sizeof *task, asker,
        request->timeout.ns > 0 ? request->timeout : node->config.write_timeout);
    gr_command_copy(&task->call.arena, command, &task->command);
    gr_call_account(node, &task->call);
    node->executing++;
    task->coordination =
        &node->partition[gr_ring_partition(node->ring, request->key.slot)].coordination;
    gr_list_append(&task->coordination->tasks, &task->link);
    task->advanced = node->now;
    task->is_cold = gr_task_is_cold(node, task);
    task->owner = (struct gr_lock_owner){.transaction = command->transaction,
        .age = command->age,
        .member = gr_asker_member(node, asker)};
    bool has_lock = command->has_lock || command->kind == GR_COMMAND_COMMIT;
    struct gr_lock *lock = has_lock ? gr_locks_find(node, key_of(task), &task->owner) : NULL;
    if (lock != NULL)
        lock->used = node->now;
    struct gr_result refusal;
    if (gr_task_has_lost_lock(node, task) ||
        (has_lock && !gr_kept_value_restore(lock, &task->call.arena, &task->command.draft)))
        refuse(node, task, GR_ERR_RESTART);
    else if (command->kind == GR_COMMAND_COMMIT)
        start_commit(node, task);
    else if (command->local && !command->has_lock) // execute-5
        enqueue(node, task);
    else if (command->has_lock || gr_task_may_coordinate(node, task, &refusal))
        start_reading(node, task, command->replica);
    else
        finish(node, task, &refusal);
}
