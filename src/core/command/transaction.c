// Transactions: several commands that take effect as one, at the node that received them (§4.5).
//
// The host evaluates a MULTI/EXEC block or a script, and submits each command as a request with the
// transaction's tag. Such a request is a step. commit.c writes the changes.
//
//   transaction-1  The first use of a key, also by a read, locks it at its coordinator until the
//       commit. The coordinator replies with the key's state. All steps then run on a working copy
//       here, so a key costs two round trips however many commands use it.
//   transaction-2  All steps use the time at which the attempt began.
//   transaction-3  While the transaction has no lock, it has one lock request in flight at most.
//       That request may therefore wait for any other transaction (lock-2).
//   transaction-4  A transaction that has written nothing restarts if it loses a conflict or a lock:
//       all its steps fail with GR_ERR_RESTART, and the host evaluates it again. One that has written
//       commits, releases its locks and continues.
//   transaction-5  A request that cannot run on a working copy is a barrier: a scan, a count, a
//       flush, a read or write with a context or with its own quorums, or an increment that an owner
//       executes. The changes so far are committed first. The locks are kept, unless the request
//       writes a key and could wait for them. The quorums of a bucket make no barrier: its keys are
//       read and committed with them.
//   transaction-6  A step that is refused for the caller's error changes nothing, and the transaction
//       continues. Any other refusal fails the whole transaction, except that of a prefetch. A step that
//       needs a read quorum is refused without one, unless the transaction has changed the key.
//   transaction-7  A step that clears a paged key keeps the lock. If the key must be scanned for that
//       (exceptions.c), the step waits for the scan.
//   transaction-8  Repair and replicated writes ignore locks. A transaction therefore clears a key that it
//       has read only if every later load shows the same elements. Otherwise it restarts, or the step is
//       refused. A plain SET that has replaced all elements (put_dot-1) is no reason to refuse.
//   transaction-9  Commits and lock grants carry the latest value of TIME that their node knows. The host can
//       therefore return values that rise in the serial order of a key.
//   transaction-10  A key that was loaded without a read quorum is loaded again for a step that needs one. If that
//       fails, the next attempt needs the quorum from its first step, and is refused without it.
//   transaction-11  Before its first scan or count of a bucket, a transaction locks a reserved key of that bucket. It
//       keeps that lock until its writes have reached W. Transactions that scan therefore see each other's keys.
//
// Owns: nothing. Limits: transaction_limits.c, memory_max.
#include "core/command/transaction.h"

enum { SCANS_MAX = 4 }; // for one step

// ---- steps -----------------------------------------------------------------------------------

// transaction-4.
static void give_way(struct gr_node *node, struct gr_transaction *tx)
{
    if (tx->wrote && GR_RULE(node, RESTART_WRITTEN))
        tx->wanted = GR_ROUND_RELEASE;
    else if (tx->failure.err == GR_OK)
        tx->failure = (struct gr_result){.outcome = GR_REJECTED, .err = GR_ERR_RESTART};
}

// Ends the transaction with that refusal, unless it has failed already.
static void fail(struct gr_transaction *tx, const struct gr_result *refusal)
{
    if (tx->failure.err != GR_OK)
        return;
    tx->failure = *refusal; // only its numbers are used
    if (tx->wrote)
        tx->failure = (struct gr_result){.outcome = GR_INDETERMINATE, .err = GR_ERR_PARTIAL_COMMIT};
}

// degraded-6, classes-3.
static void restart_strictly(struct gr_transaction *tx)
{
    fail(tx, &(struct gr_result){.outcome = GR_REJECTED, .err = GR_ERR_RESTART, .degraded = true});
}

// transaction-6. The result of a step.
static void tell(struct gr_node *node, struct gr_transaction *tx, const struct gr_request *request,
    const struct gr_asker *asker, struct gr_result result)
{
    bool is_temporary = result.err != GR_OK && gr_err_info(result.err)->class != GR_CLASS_CALLER &&
                        request->verb != GR_VERB_LOAD && GR_RULE(node, STEP_FAILS_ALONE);
    if (is_temporary && tx->units > 0) // group-4
        gr_transaction_restart_alone(node, tx);
    if (is_temporary || (result.err != GR_OK && request->essential)) {
        fail(tx, &result);
        result = tx->failure;
        result.aborted = true;
    }
    gr_asker_tell(node, asker, &result, true);
}

// ---- locking ---------------------------------------------------------------------------------

// transaction-8. The state replaces what the copy has.
static void note_digest(struct gr_used_key *key, const struct gr_record *state)
{
    if (!gr_record_is_part(state) && !key->has_digest)
        return;
    uint64_t digest = gr_folder_census(state).digest;
    key->has_changed |= key->was_read && key->has_digest && digest != key->digest;
    key->digest = digest;
    key->has_digest = true;
}

static void take_state(struct gr_node *node, struct gr_transaction *tx, struct gr_used_key *key,
    struct gr_tx_step *step, const struct gr_record *state)
{
    if (key->exceptions != NULL) {
        gr_exceptions_on_pages(node, tx, key, &step->request, state);
        return;
    }
    bool extends = key->copy.extends && gr_record_is_part(state), was_counted = key->copy.counted;
    if (!extends)
        note_digest(key, state);
    gr_working_load(
        &key->copy, &node->scratch, state, &step->scope, gr_decide_counts(&step->request));
    if (extends && was_counted && !key->copy.counted && !tx->wrote) // working-10
        give_way(node, tx); // a step has used the old totals
}

static void on_locked(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled)
{
    (void)settled;
    struct gr_transaction *tx = gr_call_find(node, GR_CALL_TRANSACTION, asker->call);
    gr_assert(tx != NULL && asker->ticket < tx->key_count);
    struct gr_used_key *key = tx->key[asker->ticket];
    struct gr_tx_step *step = gr_tx_step_first(&key->steps);
    const struct gr_lock_grant *grant = result->grant;
    gr_assert(key->loading && step != NULL);
    key->loading = false;
    tx->loading--;
    if (grant != NULL) {
        gr_transaction_note_time(node, result->time_us);
        if (grant->mode != GR_MODE_CLAIM)
            gr_parts_on_grant(node, tx, key, grant);
        if (grant->keeps_value || !key->locked)
            key->kept = grant->keeps_value ? grant->state.sibling->dot : (struct gr_dot){};
        tx->locked += !key->locked;
        key->locked = true;
        key->coordinator = grant->coordinator;
        key->local = grant->local;
        key->refusal = grant->refusal;
        key->is_degraded |= result->degraded;
        key->is_ownerless = grant->is_ownerless;
        key->lacks_owners = grant->lacks_owners;
        key->version = grant->version;
        key->replicas_differ |= result->replicas_differ;
        if (!key->in_dirty.in) // the draft may have shares of the earlier pen
            key->pen = grant->pen;
        take_state(node, tx, key, step, &grant->state);
        if (tx->units > 0 && (grant->local || grant->refusal != GR_OK)) // group-4
            gr_transaction_restart_alone(node, tx);
    } else if (result->err == GR_ERR_RESTART && key->was_too_weak && !tx->wrote) {
        restart_strictly(tx); // transaction-10
    } else if (result->err == GR_ERR_RESTART) {
        if (key->has_removed && key->locked && !key->in_dirty.in) { // exceptions-5
            key->locked = false; // Its term could not be confirmed.
            tx->locked--;
        }
        tx->conflict = key->key.hash;
        gr_usage_note_contention(node, gr_usage_find(node, &key->key));
        give_way(node, tx);
    } else if (tx->units > 0) { // group-4
        gr_transaction_restart_alone(node, tx);
    } else { // transaction-6
        gr_exceptions_free(key);
        key->scans = 0;
        tell(node, tx, &step->request, &step->asker, *result);
        gr_tx_step_free(node, &key->steps, step);
        tx->queued--;
    }
    gr_transaction_account(node, tx, key);
    gr_tx_step_make_ready(tx, key);
    gr_transaction_wake(node, tx);
}

// transaction-1.
static void load(struct gr_node *node, struct gr_transaction *tx, struct gr_used_key *key,
    struct gr_tx_step *step, const struct gr_scope *scope)
{
    node->memory -= step->arena.bytes;
    step->scope = gr_scope_copy(&step->arena, scope);
    node->memory += step->arena.bytes;
    key->anyhow = tx->units == 0 && !tx->class.is_conditional && !tx->tag.is_strict &&
                  (gr_decide_only_adds(&step->request) || (key->anyhow && key->in_dirty.in));
    struct gr_command command = gr_transaction_command(tx, key, GR_COMMAND_LOCK);
    command.request.scope = step->scope;
    command.request.transaction.time = tx->tag.time; // execute-8
    command.has_lock = key->locked;
    command.has_others = tx->locked > 0;
    command.anyhow = key->anyhow;
    command.only_reads = tx->tag.only_reads && node->config.spoken >= GR_SPOKEN_ORDER;
    command.degraded = gr_transaction_may_degrade(node, tx, &step->request);
    // classes-3. A group is dissolved instead of waiting for a majority.
    command.is_conditional =
        key->locked
            ? key->mode == GR_MODE_STRICT ||
                  (key->mode == GR_MODE_AGREED && key->has_majority && tx->class.is_conditional)
            : tx->units == 0 && (tx->tag.is_strict || tx->class.is_conditional ||
                                    gr_class_is_conditional(&step->request));
    command.counted = gr_decide_counts(&step->request) && key->exceptions == NULL;
    command.bare = key->copy.skips_values && key->exceptions == NULL;
    command.ignores_string =
        node->config.spoken >= GR_SPOKEN_KEPT_VALUE && gr_request_ignores_string(&step->request);
    key->loading = true;
    tx->loading++;
    struct gr_asker asker = {
        .kind = GR_ASKER_HERE, .told = on_locked, .call = tx->call.id, .ticket = key->index};
    gr_route_start(node, &asker, &command, key->locked ? key->coordinator : GR_ROUTE_ANY, NULL);
}

// ---- running ---------------------------------------------------------------------------------

// transaction-6. False: *ret_refusal says why the key cannot be written.
static bool may_change(struct gr_node *node, const struct gr_used_key *key,
    const struct gr_decision *decision, const struct gr_asker *asker, struct gr_result *ret_refusal)
{
    if (gr_refusal_applies(node, key->refusal, decision)) {
        *ret_refusal = (struct gr_result){.outcome = GR_REJECTED, .err = key->refusal};
        return false;
    }
    if (key->mode != GR_MODE_STRICT && gr_dots_are_closed(node, &key->key)) {
        *ret_refusal = (struct gr_result){.outcome = GR_REJECTED, .err = GR_ERR_STRICT_CLOSED};
        return false;
    }
    if (key->in_dirty.in || key->mode == GR_MODE_STRICT)
        return true;
    uint32_t partition = gr_ring_partition(node->ring, key->key.slot);
    struct gr_preference list = gr_holder_list(node, partition);
    return gr_put_is_possible(node, asker, partition, &list,
        &(struct gr_write){.w = key->w, .pw = key->pw, .dw = key->dw}, ret_refusal);
}

enum progress {
    ANSWERED,
    LOADS, // a scope must be loaded first
    WAITS, // it runs again: after a round or a failure of the transaction, or with a scan
};

// transaction-7, transaction-8. The decision clears the key, or has found that it cannot yet.
// ANSWERED: decision->result is final.
static enum progress check_clear(struct gr_node *node, struct gr_transaction *tx,
    struct gr_used_key *key, struct gr_decision *decision)
{
    bool scans = decision->result.err == GR_ERR_PAGED;
    if (key->has_changed && !tx->wrote) {
        give_way(node, tx);
        return WAITS;
    }
    bool has_unread = key->has_changed && decision->read.value.type != GR_TYPE_STRING;
    if (has_unread || (scans && key->scans == SCANS_MAX)) {
        decision->result = (struct gr_result){.outcome = GR_REJECTED, .err = GR_ERR_DIVERGED};
        return ANSWERED;
    }
    if (!scans)
        return ANSWERED;
    key->scans++;
    gr_exceptions_free(key);
    gr_exceptions_begin(node, tx, key);
    return WAITS;
}

static bool clears(const struct gr_decision *decision)
{
    return decision->result.err == GR_ERR_PAGED ||
           (decision->seen->folder != NULL && !gr_context_empty(&decision->delta.context));
}

// group-4.
static bool suits_group(const struct gr_transaction *tx, const struct gr_used_key *key,
    const struct gr_decision *decision)
{
    return tx->units == 0 ||
           (decision->excess == GR_OK && decision->result.err != GR_ERR_PAGED &&
               (!decision->request->last || (key->has_majority && tx->class.is_conditional)));
}

static void finish_step(struct gr_node *node, struct gr_transaction *tx, struct gr_used_key *key,
    struct gr_decision *decision, const struct gr_asker *asker)
{
    const struct gr_request *request = decision->request;
    bool changes =
        decision->result.written && may_change(node, key, decision, asker, &decision->result);
    key->was_read |= request->op == GR_OP_GET || request->verb == GR_VERB_MARK;
    key->units |= (uint64_t)(changes || key->in_dirty.in) << request->transaction.unit;
    if (asker->kind != GR_ASKER_CLIENT && (tx->units == 0 || request->verb != GR_VERB_LOAD))
        gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_SAW,
                               .ticket = request->ticket,
                               .result = &decision->read,
                               .command = &(struct gr_command){.request = *request}});
    if (key->has_removed && decision->result.err == GR_OK) { // exceptions-5
        decision->result.existed = decision->result.written = true;
        decision->result.integer |= request->verb == GR_VERB_DELETE;
    }
    key->scans = 0;
    key->has_removed = false;
    tell(node, tx, request, asker, decision->result); // it borrows from the unchanged copy
    if (changes) {
        if (request->verb == GR_VERB_ADD && key->term != 0)
            gr_sums_note_increment(node, tx, key, decision);
        gr_transaction_note_excess(key, decision);
        gr_transaction_change(node, tx, key, request, &decision->delta, decision->opens);
    }
    key->copy.is_outdated |= key->exceptions != NULL && gr_record_is_part(&key->copy.state.record);
    gr_exceptions_free(key);
    gr_transaction_account(node, tx, key);
    gr_transaction_limit_memory(node, tx);
}

// Answers the request from the working copy, if it can.
static enum progress run(struct gr_node *node, struct gr_transaction *tx, struct gr_used_key *key,
    const struct gr_request *request, const struct gr_asker *asker, struct gr_scope *ret_scope)
{
    bool is_too_weak = key->anyhow
                           ? !gr_decide_only_adds(request)
                           : key->is_degraded && !gr_transaction_may_degrade(node, tx, request);
    if (is_too_weak && !key->in_dirty.in && !key->is_cleared) { // transaction-6
        key->was_too_weak = true;
        gr_transaction_drop_copy(node, tx, key);
    }
    struct gr_wall now = GR_RULE(node, MANY_TIMES) ? tx->tag.time : node->wall; // transaction-2
    if (key->expires.ms != 0 && now.ms >= key->expires.ms)
        now = gr_parts_time_of_due(node, tx, key);
    struct gr_record seen;
    if (key->exceptions != NULL
            ? !gr_exceptions_are_found(node, key, ret_scope)
            : !gr_working_view(node, &key->copy, request, now, &seen, ret_scope))
        return LOADS;
    gr_assert(key->locked);
    struct gr_decision decision = {.request = request,
        .seen = key->exceptions != NULL ? &key->copy.state.record : &seen,
        .now = now,
        .pen = key->pen,
        .dot = gr_draft_dot(key->copy.changes + 1),
        .share = gr_draft_share_dot(key->pen.actor, key->copy.shares + 1),
        .version = key->version,
        .conditional = key->was_read,
        .replicas_differ = key->replicas_differ && gr_decide_repeats(request),
        .defers_limit = true};
    gr_transaction_describe_read(key, &decision);
    (key->mode == GR_MODE_STRICT ? gr_strict_decide : gr_decide)(node, &decision);
    if (!gr_transaction_check_degraded(node, tx, key, &decision) ||
        !gr_class_note_step(tx, key, &decision)) {
        restart_strictly(tx);
        return WAITS;
    }
    if (!suits_group(tx, key, &decision)) {
        gr_transaction_restart_alone(node, tx);
        return WAITS;
    }
    if (clears(&decision) && check_clear(node, tx, key, &decision) == WAITS)
        return WAITS;
    if (key->in_dirty.in && decision.result.written && key->exceptions == NULL &&
        !gr_transaction_fits_draft(node, &key->copy, &decision.delta) &&
        !gr_transaction_defers_write(key, &decision)) { // transaction_limits-1
        gr_probe(&node->probes, GR_PROBE_WRITE_FULL);
        tx->wanted = GR_MAX(tx->wanted, GR_ROUND_KEEP);
        return WAITS;
    }
    finish_step(node, tx, key, &decision, asker);
    return ANSWERED;
}

static bool is_paused(const struct gr_transaction *tx)
{
    return tx->round != GR_ROUND_NONE || tx->wanted != GR_ROUND_NONE || tx->failure.err != GR_OK;
}

static void run_ready(struct gr_node *node, struct gr_transaction *tx)
{
    while (tx->ready.first != NULL && !is_paused(tx) && (tx->locked > 0 || tx->loading == 0)) {
        struct gr_used_key *key =
            GR_CONTAINER(gr_list_take(&tx->ready), struct gr_used_key, in_ready); // transaction-3
        struct gr_tx_step *step = gr_tx_step_first(&key->steps);
        struct gr_scope scope;
        if (key->loading || step == NULL)
            continue;
        enum progress progress = run(node, tx, key, &step->request, &step->asker, &scope);
        if (progress == LOADS) {
            load(node, tx, key, step, &scope);
            continue;
        }
        if (progress == ANSWERED) {
            gr_tx_step_free(node, &key->steps, step);
            tx->queued--;
        }
        gr_tx_step_make_ready(tx, key);
    }
}

// ---- ending ----------------------------------------------------------------------------------

static void end(struct gr_node *node, struct gr_transaction *tx, const struct gr_tx_step *step)
{
    gr_assert(tx->barriers.count == 1); // the host sends nothing after the end
    bool commits = step->request.op == GR_OP_COMMIT;
    struct gr_result result = commits || tx->wrote ? tx->failure : (struct gr_result){0};
    if (!commits && result.outcome == GR_REJECTED) // an abort does not undo the earlier rounds
        result = (struct gr_result){.outcome = GR_INDETERMINATE, .err = GR_ERR_PARTIAL_COMMIT};
    result.aborted = result.err != GR_OK;
    result.now = node->wall;
    if (!result.aborted && commits && tx->write_count > 0) {
        struct gr_acks least = gr_commit_acks(tx);
        result.written = true;
        result.acks = least.acks;
        result.primaries = tx->primaries;
        result.durable = least.durable;
    }
    struct gr_unit_outcomes outcomes;
    if (tx->units > 0 && result.outcome == GR_INDETERMINATE) {
        outcomes = gr_commit_outcomes(node, tx);
        result.outcomes = &outcomes;
    }
    node->stats.commits += commits && !result.aborted;
    node->stats.restarts += tx->failure.err == GR_ERR_RESTART;
    tx->call.asker = step->asker;
    gr_transaction_unlock_all(node, tx);
    gr_transaction_free_state(node, tx);
    gr_asker_tell(node, &tx->call.asker, &result, true);
    if (!result.written || gr_commit_is_settled(node, tx)) {
        gr_call_free(node, &tx->call);
        return;
    }
    gr_timer_set(
        &node->timers, &tx->call.timer, gr_instant_after(node->now, node->config.write_timeout));
    gr_call_late(node, &tx->call);
}

// Answers the steps that wait, except those whose lock request is in flight.
static void fail_steps(struct gr_node *node, struct gr_transaction *tx)
{
    struct gr_result result = tx->failure;
    result.aborted = true;
    result.now = node->wall;
    for (struct gr_list_node *link; (link = gr_list_take(&tx->ready)) != NULL;) {
        struct gr_used_key *key = GR_CONTAINER(link, struct gr_used_key, in_ready);
        for (; key->steps.count > 0 && !key->loading; tx->queued--)
            gr_tx_step_answer(node, &key->steps, gr_tx_step_first(&key->steps), &result);
    }
    for (struct gr_tx_step *step; (step = gr_tx_step_first(&tx->barriers)) != NULL &&
                                  step->request.op != GR_OP_COMMIT &&
                                  step->request.op != GR_OP_ABORT;)
        gr_tx_step_answer(node, &tx->barriers, step, &result);
}

// ---- barriers (transaction-5) ----------------------------------------------------------------

static bool is_barrier(
    const struct gr_node *node, const struct gr_transaction *tx, const struct gr_request *request)
{
    if (request->op == GR_OP_GET)
        return request->for_context;
    bool own = (request->w != tx->w && request->w != node->config.w) ||
               request->pw > node->config.pw || request->dw != 0 || request->timeout.ns > 0;
    if (request->op != GR_OP_UPDATE || (own && !request->inherited))
        return true;
    return request->verb == GR_VERB_ADD &&
           (request->add == GR_ADD_TICKET || request->once.counter != 0);
}

static bool writes_key(const struct gr_request *request)
{
    return request->op == GR_OP_PUT || request->op == GR_OP_UPDATE;
}

// lock-1. A flush deletes strict keys by commands, which wait for locks.
static enum gr_round round_before(const struct gr_transaction *tx, const struct gr_request *request)
{
    bool waits = writes_key(request) || (request->op == GR_OP_FLUSH && tx->has_strict);
    return request->op == GR_OP_COMMIT || waits ? GR_ROUND_RELEASE : GR_ROUND_KEEP;
}

static void forget_state(struct gr_node *node, struct gr_transaction *tx, struct gr_used_key *key)
{
    key->has_digest = false; // transaction-8
    gr_transaction_drop_copy(node, tx, key);
}

// transaction_limits-3.
static void begin_round(struct gr_node *node, struct gr_transaction *tx, enum gr_round round)
{
    enum gr_err err = gr_moves_are_held(node, tx) ? GR_ERR_RESTART : gr_transaction_check_sizes(tx);
    if (err == GR_OK)
        err = gr_transaction_check_totals(tx);
    if (err == GR_OK)
        err = gr_commit_begin(node, tx, round);
    if (err != GR_OK)
        fail(tx, &(struct gr_result){.outcome = GR_REJECTED, .err = err});
}

// Starts the request outside the transaction. Its reply goes straight to the client.
static void start_alone(struct gr_node *node, struct gr_transaction *tx, struct gr_tx_step *step)
{
    struct gr_request *request = &step->request;
    struct gr_used_key *used =
        writes_key(request) ? gr_transaction_find_key(tx, &request->key) : NULL;
    if (writes_key(request)) {
        gr_moves_note(node, tx, used, request);
        gr_moves_on_write(node, tx);
    }
    if (used != NULL)
        forget_state(node, tx, used);
    for (uint32_t i = 0; request->op == GR_OP_FLUSH && i < tx->key_count; i++)
        forget_state(node, tx, tx->key[i]);
    tx->wrote |= writes_key(request) || request->op == GR_OP_FLUSH;
    request->transaction.number = 0;
    request->is_unordered = true;
    request->transaction.is_strict = !node->config.is_available; // degraded-6
    gr_request_start(node, request);
    gr_tx_step_free(node, &tx->barriers, step);
}

// Does everything that can be done now. It is never entered twice, because results only wake it.
static void go_on(struct gr_node *node, struct gr_transaction *tx)
{
    for (;;) {
        enum gr_round round = tx->round;
        if (round != GR_ROUND_NONE && !gr_commit_go_on(node, tx))
            return;
        bool failed = tx->failure.err != GR_OK;
        if (round == GR_ROUND_RELEASE && !failed && (tx->has_scanned || tx->tag.is_plain_read))
            gr_transaction_unlock_all(node, tx); // transaction-11, commit_parts-6
        if (round == GR_ROUND_RELEASE && !failed)
            gr_transaction_forget_keys(node, tx);
        if (gr_doubted_holds(node, tx))
            return;
        run_ready(node, tx);
        if (tx->failure.err != GR_OK)
            fail_steps(node, tx);
        failed = tx->failure.err != GR_OK;
        struct gr_tx_step *barrier = gr_tx_step_first(&tx->barriers);
        if (tx->loading > 0 && failed && tx->units > 0 && tx->locked > 0) { // group-5
            gr_transaction_unlock_all(node, tx);
            tx->locked = 0;
        }
        if (tx->loading > 0)
            return;
        bool is_early =
            tx->wanted != GR_ROUND_NONE || (barrier != NULL && barrier->request.op != GR_OP_COMMIT);
        if (is_early && tx->units > 0 && !failed) { // group-4
            gr_transaction_restart_alone(node, tx);
        } else if (tx->wanted != GR_ROUND_NONE && !failed) {
            begin_round(node, tx, tx->wanted);
            tx->wanted = GR_ROUND_NONE;
        } else if (barrier == NULL) {
            return;
        } else if (!failed &&
                   (writes_key(&barrier->request) || barrier->request.op == GR_OP_FLUSH) &&
                   gr_transaction_bars_write(node, tx, &barrier->request)) {
            restart_strictly(tx);
        } else if (!failed && !(barrier->committed && tx->dirty.count == 0)) {
            barrier->committed = true;
            begin_round(node, tx, round_before(tx, &barrier->request));
        } else if (failed || barrier->request.op == GR_OP_COMMIT) {
            gr_assert(tx->queued == 0);
            end(node, tx, barrier);
            return;
        } else {
            start_alone(node, tx, barrier);
        }
    }
}

// ---- events ----------------------------------------------------------------------------------

static void add_key_step(struct gr_node *node, struct gr_transaction *tx,
    const struct gr_request *request, const struct gr_asker *asker)
{
    const struct gr_key *name = &request->key;
    struct gr_used_key *key = gr_transaction_find_key(tx, name);
    struct gr_scope scope;
    if (key != NULL && key->steps.count == 0 && !is_paused(tx) &&
        run(node, tx, key, request, asker, &scope) == ANSWERED)
        return;
    if (name->key.size == 0 || name->bucket.size == 0) {
        gr_asker_refuse(node, asker, name->key.size == 0 ? GR_ERR_LIMIT_KEY : GR_ERR_LIMIT_BUCKET);
        return;
    }
    if (node->memory + gr_request_bytes(request) + gr_used_key_bytes(name) >
        node->config.memory_max) {
        struct gr_result busy = {.outcome = GR_REJECTED, .err = GR_ERR_BUSY, .now = node->wall};
        tell(node, tx, request, asker, busy);
        return;
    }
    key = key != NULL ? key : gr_transaction_add_key(node, tx, request);
    gr_tx_step_add(node, &key->steps, asker, request);
    tx->queued++;
    gr_tx_step_make_ready(tx, key);
}

// A failure has ended the transaction.
static void on_scans_locked(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled)
{
    (void)node, (void)asker, (void)result, (void)settled;
}

// transaction-11.
static void lock_scans(
    struct gr_node *node, struct gr_transaction *tx, const struct gr_request *scan)
{
    static const uint8_t name[] = "\0gramme:scans";
    struct gr_bytes bucket =
        scan->key.bucket.size > 0 ? scan->key.bucket : gr_bytes_text(GR_BUCKET_FIRST);
    struct gr_request lock = {.op = GR_OP_UPDATE,
        .verb = GR_VERB_LOCK,
        .key = gr_key_make(bucket, gr_bytes(name, sizeof name - 1)),
        .transaction = scan->transaction,
        .r = scan->r,
        .w = scan->w,
        .must_agree = scan->must_agree};
    add_key_step(
        node, tx, &lock, &(struct gr_asker){.kind = GR_ASKER_HERE, .told = on_scans_locked});
    struct gr_used_key *key = gr_transaction_find_key(tx, &lock.key);
    if (key != NULL)
        key->guards_scans = tx->has_scanned = true;
}

void gr_transaction_request(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_request *asked)
{
    struct gr_request request = *asked;
    struct gr_transaction *tx = gr_transaction_find(node, request.transaction.number);
    tx = tx != NULL ? tx : gr_transaction_begin(node, &request.transaction);
    request.transaction.declared = NULL;
    tx->tag.time = request.transaction.time; // each unit of a group has its own
    tx->paced |= request.paced;
    request.id = gr_node_request_id(node, request.id);
    if (request.op == GR_OP_ABORT && tx->failure.err == GR_OK)
        tx->failure = (struct gr_result){.outcome = GR_REJECTED, .err = GR_ERR_REFUSED};
    if ((request.op == GR_OP_SCAN || request.op == GR_OP_COUNT) && tx->failure.err == GR_OK)
        lock_scans(node, tx, &request);
    if (asker->kind == GR_ASKER_HERE ? request.op != GR_OP_UPDATE : is_barrier(node, tx, &request))
        gr_tx_step_add(node, &tx->barriers, asker, &request);
    else
        add_key_step(node, tx, &request, asker);
    go_on(node, tx);
}

// transaction-4. A restart now is better than a commit that fails for some keys.
void gr_transaction_on_unreachable(struct gr_node *node, struct gr_call *call, uint16_t peer)
{
    struct gr_transaction *tx = (struct gr_transaction *)call;
    bool lost = false;
    for (uint32_t i = 0; i < tx->key_count; i++)
        lost |= tx->key[i]->locked && tx->key[i]->coordinator == peer;
    if (lost && !tx->wrote && tx->round == GR_ROUND_NONE && GR_RULE(node, LOST_LOCK_USED)) {
        give_way(node, tx);
        gr_transaction_wake(node, tx);
    }
}

void gr_transaction_timer(struct gr_node *node, struct gr_call *call)
{
    struct gr_transaction *tx = (struct gr_transaction *)call;
    if (tx->ended)
        gr_call_free(node, call);
    else
        go_on(node, tx);
}
