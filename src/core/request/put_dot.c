// Obtains the dot of a put from an owner (replica/dots.c), and then has the write sent (§4.5).
//
// If this node assigns the dot, it writes its own copy in the same step. If no owner answers, it assigns the dot
// although it is none. The write then replaces only what the client has seen.
//
//   put_dot-1  A client's write takes its dot from the coordinator (gate-1). If that search ends without one
//       (coordinator-4), any owner will do, and the coordinator is asked last. The write then merges as a concurrent one.
//   put_dot-2  A plain SET reads the key before it takes a dot from any other owner, or from a marked coordinator
//       (missed-1). It also replaces what it has read. It proceeds if the read fails or takes failover_timeout.
//   put_dot-3  While all owners that were asked for the dot are silent, the other ways are tried again once per
//       failover_timeout. Nodes may have become reachable since. After each timeout those owners are asked again.
//   put_dot-4  A plain SET that meets a paged key becomes a command, which clears that key.
//   put_dot-5  If neither the owners nor this node have disk space for a value, the put is rejected
//       without asking fallback nodes. The client then learns the cause, and a certain outcome.
//   put_dot-6  A former owner that takes no more writes (holder-6) can still be a voter in its own list.
//       It then assigns the dot like any other node that is no owner.
//
//   (QUEUED ->) WAITING for the coordinator -- dot --> (HOLDING ->) SENT
//                  |  ^-- READING                          ^
//                  '-> (READING ->) WAITING for any owner -'
//
// Owns: nothing. The put belongs to put.c.
#include "core/request/coordinate.h"

static void ask_coordinator(struct gr_node *node, struct gr_put *put);
static void ask_next_owner(struct gr_node *node, struct gr_put *put, enum gr_err why);
static void on_refusal(struct gr_node *node, struct gr_put *put, uint8_t position, enum gr_err why);

static struct gr_put *find(struct gr_node *node, uint64_t id, enum gr_put_state state)
{
    struct gr_put *put = gr_call_find(node, GR_CALL_PUT, id);
    return put != NULL && put->state == state ? put : NULL;
}

static void wake_at(struct gr_node *node, struct gr_put *put, struct gr_instant at)
{
    at.ns = GR_MIN(at.ns, put->call.deadline.ns);
    gr_timer_set(&node->timers, &put->call.timer, at);
}

static void reject(struct gr_node *node, struct gr_put *put, enum gr_err err)
{
    gr_run_on_rejected(node, put, err);
    gr_put_reject(node, put, err);
}

// The answers to earlier questions are ignored from now on (put-4).
static void forget_questions(struct gr_node *node, struct gr_put *put)
{
    if (put->awaited != 0 || put->state == GR_PUT_READING)
        gr_call_rename(node, &put->call, gr_node_id(node));
    put->tried = put->awaited = 0;
    put->is_blocked = false;
}

// The time that it has waited for its run does not count.
static void resume(const struct gr_node *node, struct gr_put *put)
{
    struct gr_call *call = &put->call;
    put->state = GR_PUT_WAITING;
    call->begun = node->now;
    call->deadline = gr_instant_after(node->now, call->timeout);
}

// ---- with the dot ----------------------------------------------------------------------------

static void note_ordered(struct gr_node *node, struct gr_put *put)
{
    gr_run_leave(node, put);
    if (put->call.asker.kind == GR_ASKER_CLIENT)
        gr_node_emit(
            node, &(struct gr_effect){.type = GR_EFFECT_ORDERED, .ticket = put->call.asker.ticket});
    if (put->write.announces) // execute-11
        put->call.asker.later(node, &put->call.asker, 0, 0, false);
    if (put->seeks && put->seek.refused != 0)
        gr_coordinator_note(node, put->partition, put->target);
}

static void send_write(struct gr_node *node, struct gr_put *put, const struct gr_drawn *drawn)
{
    struct gr_record delta = gr_compose(node, put, drawn);
    if (put->is_signed && !GR_RULE(node, HINT_FOLD)) {
        struct gr_context all = gr_context_make(&node->scratch, &drawn->dot, 1, NULL, 0);
        delta.context = gr_context_join(&node->scratch, &delta.context, &all);
    }
    if (put->is_signed)
        gr_ownerless_note(node, put, &drawn->dot, &delta);
    note_ordered(node, put);
    gr_put_spread(node, put, &drawn->dot, &delta);
}

static void hold(struct gr_node *node, struct gr_put *put, const struct gr_drawn *drawn)
{
    put->state = GR_PUT_HOLDING;
    put->awaited = 0;
    put->held = (struct gr_drawn){.dot = drawn->dot,
        .seen = gr_context_copy(&put->call.arena, &drawn->seen),
        .above = drawn->above,
        .shares = gr_record_copy(&put->call.arena, &drawn->shares, false)};
    gr_call_account(node, &put->call);
    gr_timer_stop(&node->timers, &put->call.timer);
    gr_run_on_dot(node, put);
}

void gr_put_release(struct gr_node *node, struct gr_put *put)
{
    gr_assert(put->state == GR_PUT_HOLDING);
    struct gr_drawn drawn = put->held;
    resume(node, put);
    send_write(node, put, &drawn);
}

void gr_put_retract(struct gr_node *node, struct gr_put *put)
{
    gr_assert(put->state <= GR_PUT_HOLDING);
    if (put->state == GR_PUT_HOLDING)
        gr_compose_send_unused(node, NULL, &put->key, &put->held.dot);
    forget_questions(node, put);
    put->is_signed = false;
    put->state = GR_PUT_QUEUED;
    gr_timer_stop(&node->timers, &put->call.timer);
}

// gate-5.
static void on_notice(struct gr_node *node, struct gr_put *put)
{
    struct gr_call *call = &put->call;
    gr_seek_restart(node, &put->seek);
    call->deadline.ns = GR_MIN(node->now.ns + call->timeout.ns, gr_call_end(call).ns);
    wake_at(node, put, put->seek.until);
    if (!put->is_blocked)
        gr_run_on_blocked(node, put);
    put->is_blocked = true;
}

// ---- this node as an owner -------------------------------------------------------------------

static bool is_wanted(struct gr_node *node, const struct gr_keyop *op)
{
    return find(node, op->call, GR_PUT_WAITING) != NULL;
}

static bool on_own_drawn(struct gr_node *node, struct gr_keyop *op, const struct gr_drawn *drawn,
    struct gr_record *ret, enum gr_err *ret_err)
{
    struct gr_put *put = find(node, op->call, GR_PUT_WAITING);
    (void)ret_err;
    if (gr_run_is_ready(node, put)) {
        op->dot = drawn->dot;
        *ret = gr_compose(node, put, drawn);
        return true;
    }
    gr_dots_give(node, op, drawn);
    if (op->is_ordered)
        gr_gate_reserve(node, op, &drawn->dot);
    hold(node, put, drawn);
    return false;
}

static void on_own_written(struct gr_node *node, struct gr_keyop *op, const struct gr_record *delta)
{
    struct gr_put *put = find(node, op->call, GR_PUT_WAITING);
    gr_assert(put != NULL);
    int own = gr_preference_position(&put->list, node->config.self);
    gr_assert(own >= 0);
    if (!put->adopted)
        gr_pending_add(op->latch, &put->pending); // lock-4
    note_ordered(node, put);
    gr_sloppy_start(node, put, (uint8_t)own, &op->dot, delta);
}

static void on_own_stored(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    struct gr_put *put = find(node, op->call, err == GR_OK ? GR_PUT_SENT : GR_PUT_WAITING);
    if (put != NULL && err != GR_OK)
        on_refusal(node, put, (uint8_t)gr_preference_position(&put->list, node->config.self), err);
    else if (put != NULL && op->dot.counter != 0)
        gr_sloppy_on_own_vote(node, put, durable);
}

static void on_own_blocked(struct gr_node *node, const struct gr_keyop *op)
{
    struct gr_put *put = find(node, op->call, GR_PUT_WAITING);
    if (put != NULL)
        on_notice(node, put);
}

static const struct gr_keyop_to to_put = {.blocked = on_own_blocked,
    .is_wanted = is_wanted,
    .drawn = on_own_drawn,
    .written = on_own_written,
    .stored = on_own_stored};

// An owner that does not hold the partition yet knows too little of what a put replaces.
bool gr_put_may_draw(const struct gr_node *node, const struct gr_preference *list)
{
    int position = gr_preference_position(list, node->config.self);
    return position >= 0 && (list->held >> position & 1) &&
           list->voter[position] == node->config.self;
}

static struct gr_draw question_of(const struct gr_node *node, struct gr_put *put)
{
    struct gr_draw draw = gr_compose_draw(put);
    draw.is_ordered = put->seeks;
    draw.is_exclusive = put->seeks && !gr_run_is_ready(node, put);
    draw.may_read = draw.plain && put->seeks && !put->has_read &&
                    put->call.asker.waits_until.ns != 0; // missed-4
    return draw;
}

static void take_over(const struct gr_node *node, struct gr_put *put, struct gr_keyop *op)
{
    op->to = &to_put;
    op->call = put->call.id;
    op->durable = put->write.dw > 0;
    op->draw = question_of(node, put);
    op->is_ordered = put->seeks;
}

// With GR_OK, the put may have been answered and freed.
static enum gr_err ask_self(struct gr_node *node, struct gr_put *put)
{
    if (node->store != GR_OK)
        return node->store;
    if (!gr_put_may_draw(node, &put->list))
        return GR_ERR_NOT_OWNER;
    if (gr_replica_lacks_space(node, &put->write.draft, NULL))
        return GR_ERR_NO_SPACE;
    if (put->seeks && !gr_coordinator_accepts(node, put->partition))
        return GR_ERR_NOT_COORDINATOR;
    struct gr_keyop *op = gr_keyop_new(node, GR_KEYOP_PUT, &put->key, 0);
    if (op == NULL)
        return GR_ERR_BUSY;
    take_over(node, put, op);
    if (!gr_record_empty(&put->write.draft)) {
        struct gr_scope scope = gr_steps_scope(node, &op->arena, &put->write.draft); // folder-4
        op->scope = gr_scope_copy(&op->arena, &scope);
    }
    return gr_replica_submit(node, op);
}

// ---- asking ----------------------------------------------------------------------------------

// When another way is tried. Without a search, this node's own store is given as long as there is.
static struct gr_instant late_at(const struct gr_node *node, const struct gr_put *put)
{
    if (put->awaited == 0 || put->target == node->config.self)
        return put->seeks ? gr_seek_ends_at(node, &put->seek) : put->call.deadline;
    struct gr_instant hedge =
        gr_hedge_at(node, put->target, GR_ASK_DRAW, put->sent_at, put->call.deadline, true);
    if (!put->seeks)
        return hedge;
    struct gr_instant end = gr_seek_ends_at(node, &put->seek);
    return hedge.ns > node->now.ns && hedge.ns < end.ns ? hedge : end;
}

// The put may be freed.
static void ask(struct gr_node *node, struct gr_put *put, uint8_t position)
{
    gr_assert(put->state == GR_PUT_WAITING);
    put->tried |= (uint8_t)(1U << position);
    put->awaited |= (uint8_t)(1U << position);
    put->target = put->list.voter[position];
    put->sent_at = node->now;
    wake_at(node, put, late_at(node, put));
    enum gr_err err = GR_OK;
    if (put->target == node->config.self) {
        err = ask_self(node, put);
    } else {
        struct gr_message message = {.type = GR_MSG_DRAW,
            .id = put->call.id,
            .deadline_ms = gr_node_remaining_ms(
                node, put->seeks ? gr_call_end(&put->call) : put->call.deadline),
            .key = put->key,
            .draw = question_of(node, put)};
        gr_probe(&node->probes, GR_PROBE_PUT_ASKED);
        err = gr_node_send(node, put->target, &message) ? GR_OK : GR_ERR_UNREACHABLE;
    }
    if (err != GR_OK)
        on_refusal(node, put, position, err);
}

// ---- the read (put_dot-2) --------------------------------------------------------------------

static void on_read(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled)
{
    (void)settled;
    struct gr_put *put = find(node, asker->call, GR_PUT_READING);
    if (put == NULL)
        return;
    struct gr_write *write = &put->write;
    const struct gr_record *read = result->err == GR_OK ? result->merged : &GR_RECORD_NOTHING;
    gr_node_emit_read(node, &(struct gr_command){.request = gr_compose_request(node, put)},
        &read->context, result->primaries);
    write->origin.time =
        gr_node_hybrid(node, GR_MAX(gr_record_time_max(read), gr_folder_census(read).written));
    if (!gr_record_is_part(read)) {
        struct gr_context seen = gr_context_join(&node->scratch, &write->context, &read->context);
        struct gr_record shares = gr_change_remains(&node->scratch, read);
        write->context = gr_context_copy(&put->call.arena, &seen);
        write->shares = gr_record_copy(&put->call.arena, &shares, false);
        gr_call_account(node, &put->call);
    }
    put->state = GR_PUT_WAITING;
    put->has_read = true;
    gr_seek_restart(node, &put->seek);
    if (put->seeks)
        ask_coordinator(node, put);
    else
        ask_next_owner(node, put, GR_ERR_UNREACHABLE);
}

// The read quorum is the smallest that overlaps the write's, and at most a majority.
static void read_first(struct gr_node *node, struct gr_put *put)
{
    uint8_t w = put->write.w, n = put->list.n;
    struct gr_get_options options = {
        .r = gr_quorum_by_site(w) ? GR_QUORUM_LOCAL : (uint8_t)(GR_MIN(n - w, n / 2) + 1),
        .scope = GR_SCOPE_ALL,
        .anyhow = true,
        .bare = true,
        .background = true,
        .timeout = put->seek.patience};
    struct gr_asker asker = {.kind = GR_ASKER_HERE,
        .told = on_read,
        .call = put->call.id,
        .waits_until = put->call.asker.waits_until,
        .timed = true};
    put->state = GR_PUT_READING;
    gr_timer_stop(&node->timers, &put->call.timer); // The get has its own.
    gr_get_start(node, &asker, &put->key, &options);
}

// ---- as a command (put_dot-4) ----------------------------------------------------------------

static void on_command_result(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled)
{
    struct gr_put *put = find(node, asker->call, GR_PUT_DELEGATED);
    gr_assert(put != NULL);
    struct gr_result reply = *result;
    gr_run_leave(node, put);
    gr_asker_tell(node, &put->call.asker, &reply, settled);
    gr_call_free(node, &put->call);
}

static void delegate(struct gr_node *node, struct gr_put *put)
{
    const struct gr_asker *client = &put->call.asker;
    struct gr_request request = gr_compose_request(node, put);
    struct gr_asker asker = {.kind = GR_ASKER_HERE,
        .told = on_command_result,
        .call = put->call.id,
        .ticket = client->ticket,
        .timed = client->timed};
    put->state = GR_PUT_DELEGATED;
    gr_timer_stop(&node->timers, &put->call.timer);
    put->write.as_command(node, &asker, &request);
}

static void on_paged(struct gr_node *node, struct gr_put *put)
{
    put->is_paged = true;
    gr_put_retract(node, put);
    if (put->run == NULL)
        delegate(node, put);
    else
        gr_run_on_blocked(node, put);
}

// ---- without the coordinator -----------------------------------------------------------------

// This node comes first, then the owners that answer fastest, and a coordinator that has failed last.
static bool prefers(const struct gr_node *node, const struct gr_put *put, int a, int b)
{
    uint16_t first = put->list.voter[a], second = put->list.voter[b];
    if ((put->avoided >> a | put->avoided >> b) & 1)
        return put->avoided >> b & 1;
    if (first == node->config.self || second == node->config.self)
        return first == node->config.self;
    return gr_site_nearer(node, GR_ASK_DRAW, first, second);
}

// Returns the position of the best owner that has not been asked, or -1.
static int best_owner(const struct gr_node *node, const struct gr_put *put)
{
    int best = -1;
    for (int i = 0; i < put->list.n; i++) {
        uint16_t voter = put->list.voter[i];
        bool may_ask =
            voter == node->config.self ? gr_put_may_draw(node, &put->list) : node->peer[voter].up;
        if (((put->list.held & ~put->tried) >> i & 1) && may_ask &&
            (best < 0 || prefers(node, put, i, best)))
            best = i;
    }
    return best;
}

// No owner assigns the dot. With an error, this node does not either.
static enum gr_err sign(struct gr_node *node, struct gr_put *put, enum gr_err why)
{
    if (why == GR_ERR_NO_SPACE && node->low_space && !put->write.remove &&
        gr_record_empty(&put->write.draft))
        return why; // put_dot-5
    if (gr_dots_are_closed(node, &put->key))
        return GR_ERR_STRICT_CLOSED;
    bool has_left = !gr_holder_takes(node, put->partition); // put_dot-6
    if (!put->write.ownerless && gr_put_may_draw(node, &put->list) && !has_left)
        return GR_ERR_UNREACHABLE; // An owner knows why it could not assign the dot.
    if (!gr_put_attendance(node, put->partition, &put->list, &put->write, &put->need).enough)
        return GR_ERR_QUORUM;
    if (!gr_horizon_signs(node, &put->write.context) ||
        !gr_horizon_signs(node, &put->write.draft.context))
        return GR_ERR_BUSY;
    if (gr_spread_waits_for_dot(node, put))
        return GR_ERR_UNREACHABLE;
    gr_probe(&node->probes, GR_PROBE_PUT_SIGNED);
    put->is_signed = true;
    struct gr_drawn drawn = {.dot = gr_dot_sign(node, put->partition),
        .seen = put->write.context,
        .shares = put->write.shares};
    (gr_run_is_ready(node, put) ? send_write : hold)(node, put, &drawn);
    return GR_OK;
}

// An owner that is busy is there, so no other node replaces it.
static bool is_absent(enum gr_err why)
{
    enum gr_err_class class = gr_err_info(why)->class;
    return why == GR_ERR_UNREACHABLE || why == GR_ERR_LOADING || why == GR_ERR_NOT_OWNER ||
           class == GR_CLASS_OURS || class == GR_CLASS_CORRUPTION;
}

// The owner that was asked last has not assigned a dot, for that reason.
static void ask_next_owner(struct gr_node *node, struct gr_put *put, enum gr_err why)
{
    gr_assert(put->state == GR_PUT_WAITING && !put->seeks && why != GR_OK);
    int next = best_owner(node, put);
    if (next >= 0) {
        ask(node, put, (uint8_t)next);
        return;
    }
    enum gr_err err = is_absent(why) ? sign(node, put, why) : why;
    if (err != GR_OK && put->awaited == 0)
        reject(node, put, err == GR_ERR_UNREACHABLE ? why : err);
}

static void ask_any_owner(struct gr_node *node, struct gr_put *put)
{
    bool has_owner = false;
    for (uint8_t i = 0; i < put->list.n; i++)
        has_owner |= (put->list.held >> i & 1) && gr_reach_is_reachable(node, put->list.voter[i]);
    put->seeks = false;
    if (put->write.plain && !put->has_read && has_owner && put->list.n > 1 &&
        !node->config.skips_first_read && GR_RULE(node, SET_MISSES))
        read_first(node, put);
    else
        ask_next_owner(node, put, GR_ERR_UNREACHABLE);
}

// ---- the coordinator (put_dot-1) -------------------------------------------------------------

static void ask_coordinator(struct gr_node *node, struct gr_put *put)
{
    int next = gr_seek_next(node, put->partition, &put->list, &put->seek);
    if (next >= 0) {
        ask(node, put, (uint8_t)next);
    } else if (next == GR_SEEK_PAUSE) {
        wake_at(node, put, gr_seek_resumes_at(node));
    } else {
        gr_probe(&node->probes, GR_PROBE_PUT_BYPASSED);
        put->avoided = put->awaited;
        forget_questions(node, put);
        ask_any_owner(node, put);
    }
}

static void on_refusal(struct gr_node *node, struct gr_put *put, uint8_t position, enum gr_err why)
{
    put->awaited &= (uint8_t)~(1U << position);
    put->is_blocked = false;
    put->disk_full |= why == GR_ERR_NO_SPACE;
    if (why == GR_ERR_PAGED && put->write.as_command != NULL) {
        on_paged(node, put);
    } else if (why == GR_ERR_READ_FIRST && put->seeks) {
        read_first(node, put);
    } else if (put->adopted || gr_err_info(why)->class == GR_CLASS_CALLER ||
               why == GR_ERR_TIMEOUT) {
        reject(node, put, why);
    } else if (put->seeks) {
        gr_seek_note_refusal(&put->seek, position, why);
        ask_coordinator(node, put);
    } else {
        ask_next_owner(node, put, why);
    }
}

// ---- events ----------------------------------------------------------------------------------

// The position of that member if it may still assign the dot, or -1.
static int awaited(const struct gr_put *put, uint16_t member)
{
    int position = put->state == GR_PUT_WAITING ? gr_preference_voted(&put->list, member) : -1;
    return position >= 0 && (put->awaited >> position & 1) ? position : -1;
}

// Only a coordinator answers like that.
static bool is_about_order(enum gr_err status)
{
    return status == GR_ERR_NOT_COORDINATOR || status == GR_ERR_KEY_LOCKED ||
           status == GR_ERR_READ_FIRST;
}

void gr_put_on_drawn(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    struct gr_put *put = gr_call_find(node, GR_CALL_PUT, message->id);
    int position = put == NULL ? -1 : awaited(put, peer);
    if (position < 0) {
        if (message->status == GR_OK)
            gr_compose_send_unused(node, put, &message->key, &message->drawn.dot);
        return;
    }
    if (!put->seeks && is_about_order(message->status)) // It answers an earlier question.
        return;
    if (peer == put->target && !put->is_blocked)
        gr_peer_answered(node, peer, GR_ASK_DRAW, put->sent_at);
    if (message->status == GR_ERR_KEY_LOCKED) {
        gr_reach_alive(node, peer);
        on_notice(node, put);
    } else if (message->status != GR_OK) {
        on_refusal(node, put, (uint8_t)position, message->status);
    } else {
        node->partition[put->partition].doubtful |= message->drawn.doubtful; // absence-10
        struct gr_drawn drawn = {.dot = message->drawn.dot,
            .seen = message->drawn.context,
            .above = message->drawn.above,
            .shares = message->drawn.record};
        (gr_run_is_ready(node, put) ? send_write : hold)(node, put, &drawn);
    }
}

void gr_put_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer)
{
    gr_assert(call->kind == GR_CALL_PUT);
    struct gr_put *put = (struct gr_put *)call;
    int position = awaited(put, peer);
    if (put->state == GR_PUT_SENT)
        gr_sloppy_on_link_down(node, put, peer);
    else if (position >= 0)
        on_refusal(node, put, (uint8_t)position, GR_ERR_UNREACHABLE);
}

void gr_put_on_silence(struct gr_node *node, struct gr_call *call, uint16_t peer)
{
    struct gr_put *put = (struct gr_put *)call;
    if (put->seeks && awaited(put, peer) >= 0)
        gr_put_on_link_down(node, call, peer);
}

// The owner that was asked last has not answered in time.
static void on_late(struct gr_node *node, struct gr_put *put)
{
    if (put->seeks && put->awaited != 0)
        gr_reach_suspect(node, put->target);
    struct gr_instant at = late_at(node, put);
    if (put->seeks && (put->awaited == 0 || gr_instant_reached(node->now, at))) {
        ask_coordinator(node, put);
    } else if (!gr_instant_reached(node->now, at)) {
        wake_at(node, put, at);
    } else {
        gr_hedge_spend(node);
        wake_at(node, put, gr_instant_after(node->now, node->config.failover_timeout)); // put_dot-3
        ask_next_owner(node, put, GR_ERR_UNREACHABLE);
    }
}

// When an owner that is waited for was last heard.
static struct gr_instant last_heard(const struct gr_node *node, const struct gr_put *put)
{
    struct gr_instant last = {put->target == node->config.self ? node->stored.ns : 0};
    for (int i = 0; i < put->list.n; i++)
        if (put->awaited >> i & 1)
            last.ns = GR_MAX(last.ns, node->peer[put->list.voter[i]].heard.ns);
    return last;
}

void gr_put_timer(struct gr_node *node, struct gr_call *call)
{
    gr_assert(call->kind == GR_CALL_PUT);
    struct gr_put *put = (struct gr_put *)call;
    bool is_due = gr_instant_reached(node->now, call->deadline);
    if (put->state == GR_PUT_SENT) {
        (is_due ? gr_put_time_out : gr_sloppy_timer)(node, put);
    } else if (!is_due) {
        on_late(node, put);
    } else if (gr_call_goes_on(node, call, last_heard(node, put))) {
        put->tried &= (uint8_t)~put->awaited; // put_dot-3
        on_late(node, put);
    } else {
        reject(node, put, put->is_blocked ? GR_ERR_KEY_LOCKED : GR_ERR_TIMEOUT);
    }
}

// ---- beginning -------------------------------------------------------------------------------

static void begin(struct gr_node *node, struct gr_put *put)
{
    const struct gr_write *write = &put->write;
    put->seek = gr_seek_make(node, put->timeout, node->now);
    put->seeks = (write->plain || write->exact) &&
                 gr_seek_applies(node, put->partition, &put->list, write->w);
    if (write->ownerless)
        put->tried = UINT8_MAX; // Only this node can assign the dots of its shares.
    if (put->seeks)
        ask_coordinator(node, put);
    else
        ask_any_owner(node, put);
}

void gr_put_ask(struct gr_node *node, struct gr_put *put)
{
    gr_assert(put->state == GR_PUT_QUEUED);
    resume(node, put);
    (put->is_paged ? delegate : begin)(node, put);
}

void gr_put_start(struct gr_node *node, const struct gr_asker *asker, const struct gr_key *key,
    const struct gr_write *write, struct gr_span timeout)
{
    gr_node_expect(node, key, true);
    struct gr_put *put = gr_put_new(node, asker, key, write, timeout);
    if (put == NULL)
        return;
    put->state = write->run.number != 0 ? GR_PUT_QUEUED : GR_PUT_WAITING;
    (write->run.number != 0 ? gr_run_join : begin)(node, put);
}

bool gr_put_adopt(struct gr_node *node, const struct gr_asker *asker, struct gr_keyop *op,
    const struct gr_write *write, struct gr_span timeout)
{
    gr_assert(op->kind == GR_KEYOP_PUT && !gr_record_empty(&write->draft));
    struct gr_put *put = gr_put_new(node, asker, &op->key, write, timeout);
    if (put == NULL)
        return false;
    gr_assert(gr_put_may_draw(node, &put->list));
    put->adopted = true;
    put->target = node->config.self;
    put->tried = put->awaited = (uint8_t)(1U << gr_preference_position(&put->list, put->target));
    wake_at(node, put, put->call.deadline);
    take_over(node, put, op);
    return true;
}
