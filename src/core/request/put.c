// Coordinates one put, from its arrival to the last acknowledgement (§4.5, §4.6, §5).
//
// A put needs a dot, which an owner assigns (replica/dots.c). If the coordinator is an owner, it
// assigns the dot and writes its own copy in the same step. Otherwise it asks an owner. The
// coordinator then sends the write to all owners (sloppy_quorum.c), and replies to the client after
// W acknowledgements. If no owner replies, the coordinator assigns the dot itself. The write then
// replaces only what the client has seen.
//
//   put-1  The outcome can be REJECTED only while the write has been neither sent to any node nor
//       written locally. After that it is OK or INDETERMINATE.
//   put-2  A write has one dot, and the same context in every copy. It therefore takes effect once,
//       however often it is delivered.
//   put-3  The timestamp of a write is later than that of everything it replaces.
//   put-4  A dot that arrives when it is not needed any more is sent to all owners as an empty
//       write, which closes the gap in their clocks.
//   put-5  The client receives exactly one reply. Later acknowledgements are reported separately.
//   put-6  Limits are checked by the coordinator and by the node that assigns the dot. A replica
//       accepts any write that has a dot, and a TTL update keeps the existing value, whatever the
//       limits are by then.
//   put-7  While all owners that were asked for the dot are silent, the other ways are tried again once per
//       failover_timeout. Nodes may have become reachable since. After each timeout those owners are asked again.
//   put-8  A put waits for the lock of its key on this node (lock-1) for at most failover_timeout.
//       It then takes its dot from another owner, and merges as a concurrent write. If none gives it one, it passes an
//       agreed write of the key here, which may lack its majority for a long time.
//   put-9  If neither the owners nor this node have disk space for a value, the put is rejected
//       without asking fallback nodes. The client then learns the cause, and a certain outcome.
//   put-10  A former owner that takes no more writes (holder-6) can still be a voter in its own list.
//       It then assigns the dot like any other node that is no owner.
//
//   start -> WAITING -- dot --> SENT -- W votes: OK; W impossible, or deadline: INDETERMINATE
//              |                 |      (then late: until all votes, the deadline, or eviction)
//              |               freed
//              | rejected, link down, hedge delay over: next owner; none left: dot assigned here
//              '- permanent error, or deadline: REJECTED
//
// Owns: copies of the key, value and context, in the call's arena. Limits: calls_max, memory_max.
#include "core/request/coordinate.h"

static void next_owner(struct gr_node *node, struct gr_put *put, enum gr_err why);
static struct gr_instant late_at(const struct gr_node *node, const struct gr_put *put);

static struct gr_put *find(struct gr_node *node, uint64_t id)
{
    return gr_call_find(node, GR_CALL_PUT, id);
}

// ---- answering -----------------------------------------------------------------------------

// Acknowledgements as they count toward W.
static uint8_t reached(const struct gr_put *put, uint8_t acks)
{
    uint8_t counted = gr_need_reached(&put->need, gr_quorum_counted(&put->quorum));
    return gr_quorum_by_site(put->write.w) ? counted : acks;
}

// stamps-1.
static bool source_has(const struct gr_node *node, const struct gr_put *put)
{
    uint16_t source = gr_stamps_source(node, put->partition);
    int at = source == GR_NO_SOURCE ? -1 : gr_preference_voted(&put->list, source);
    if (put->state != GR_PUT_SENT || at < 0)
        return false;
    return at == put->own ||
           (put->quorum.vote[at] == GR_VOTE_YES && put->quorum.by[at] == GR_VOTER_OWNER);
}

static void answer(struct gr_node *node, struct gr_put *put, enum gr_outcome outcome,
    enum gr_err err, uint8_t acks, bool settled)
{
    gr_assert(!put->answered && (outcome == GR_DONE) == (err == GR_OK));
    gr_assert(outcome != GR_REJECTED || put->state != GR_PUT_SENT); // put-1
    put->answered = true;
    put->acks_told = acks;
    put->durable_told = put->quorum.durable;
    if (outcome == GR_INDETERMINATE) {
        gr_probe(&node->probes, GR_PROBE_PUT_INDETERMINATE);
        node->stats.indeterminate++;
        if (!GR_RULE(node, REJECT_LATE))
            outcome = GR_REJECTED;
    }
    if (outcome == GR_REJECTED) {
        gr_probe(&node->probes, GR_PROBE_PUT_REJECTED);
        node->stats.rejected++;
    }
    struct gr_result result = {
        .outcome = outcome,
        .err = err,
        .acks = acks,
        .primaries = put->quorum.primary,
        .confirmations = put->is_unconfirmed ? 0 : put->quorum.primary,
        .needed = gr_need_total(&put->need),
        .quorum = put->write.w,
        .reached = reached(put, acks),
        .durable = put->durable_told,
        .durable_needed = put->write.dw,
        .disk_full = put->disk_full,
        .timeout = put->timeout,
        .written = outcome == GR_DONE,
        .record = {.context = put->context},
        .now = node->wall,
        .expires = put->write.expires,
    };
    if (node->stamps != NULL && source_has(node, put))
        put->call.asker.stamps = false;
    gr_put_tell(node, put, &result, settled);
    gr_pending_remove(node, &put->pending);
}

// Answers and forgets the put: nothing more can come of it.
static void finish(struct gr_node *node, struct gr_put *put, enum gr_outcome outcome,
    enum gr_err err, uint8_t acks)
{
    gr_assert(outcome != GR_DONE || gr_quorum_met(&put->quorum));
    answer(node, put, outcome, err, acks, true);
    gr_call_free(node, &put->call);
}

// Once it is answered and nobody else will be asked, only counts are still of interest: key, value
// and context are given back.
static void release(struct gr_node *node, struct gr_put *put)
{
    if (!put->answered || put->released || gr_sloppy_open(put) || gr_sloppy_awaits_report(put))
        return;
    gr_assert(put->state == GR_PUT_SENT); // its turn would need key and value
    gr_arena_deinit(&put->call.arena);
    gr_call_account(node, &put->call);
    put->released = true;
    put->key = (struct gr_key){.slot = 0};
    put->write.value = gr_bytes(NULL, 0);
    put->write.context = put->context = GR_CONTEXT_NOTHING;
    put->write.shares = put->write.draft = GR_RECORD_NOTHING;
    put->delta = GR_RECORD_NOTHING;
}

void gr_put_count_votes(struct gr_node *node, struct gr_put *put)
{
    gr_assert(put->state == GR_PUT_SENT);
    const struct gr_quorum *quorum = &put->quorum;
    bool settled = gr_quorum_settled(quorum) && !gr_sloppy_awaits_report(put);
    bool met = gr_quorum_met(quorum);
    if (put->answered) {
        if (quorum->yes > put->acks_told || quorum->durable > put->durable_told) {
            gr_probe(&node->probes, GR_PROBE_PUT_LATE_ACK);
            put->acks_told = GR_MAX(put->acks_told, quorum->yes);
            put->durable_told = GR_MAX(put->durable_told, quorum->durable);
            gr_asker_acked(node, &put->call.asker, put->acks_told, put->durable_told, settled);
        }
        release(node, put);
    } else if (met ? put->resets == 0 && !gr_spread_waits(node, put) : gr_quorum_lost(quorum)) {
        answer(node, put, met ? GR_DONE : GR_INDETERMINATE, met ? GR_OK : GR_ERR_WRITE_QUORUM,
            quorum->yes, settled);
        if (!settled) {
            release(node, put);
            gr_call_late(node, &put->call);
        }
    }
    if (settled && put->answered)
        gr_call_free(node, &put->call);
}

// ---- the dot: drawn here ---------------------------------------------------------------------

static bool is_wanted(struct gr_node *node, const struct gr_keyop *op)
{
    const struct gr_put *put = find(node, op->call);
    return put != NULL && put->state == GR_PUT_WAITING;
}

static bool on_own_drawn(struct gr_node *node, struct gr_keyop *op, const struct gr_drawn *drawn,
    struct gr_record *ret, enum gr_err *ret_err)
{
    struct gr_put *put = find(node, op->call);
    (void)ret_err;
    put->blocked = false;
    op->dot = drawn->dot;
    *ret = gr_compose(node, put, drawn);
    return true;
}

static void on_own_written(struct gr_node *node, struct gr_keyop *op, const struct gr_record *delta)
{
    struct gr_put *put = find(node, op->call);
    gr_assert(put != NULL && put->state == GR_PUT_WAITING);
    int own = gr_preference_position(&put->list, node->config.self);
    gr_assert(own >= 0);
    if (!put->adopted)
        gr_pending_add(op->latch, &put->pending); // lock-4
    gr_sloppy_start(node, put, (uint8_t)own, &op->dot, delta);
}

static void on_own_stored(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    struct gr_put *put = find(node, op->call);
    if (put == NULL || (err != GR_OK && put->state == GR_PUT_SENT)) // put-8: another dot was used
        return;
    if (err != GR_OK) {
        put->blocked = false;
        put->awaited &= (uint8_t)~(1u << gr_preference_position(&put->list, node->config.self));
        next_owner(node, put, err);
        return;
    }
    gr_assert(put->state == GR_PUT_SENT);
    gr_sloppy_on_own_vote(node, put, durable);
}

// put-8.
static void on_own_blocked(struct gr_node *node, const struct gr_keyop *op)
{
    struct gr_put *put = find(node, op->call);
    if (put == NULL || put->state != GR_PUT_WAITING || put->target != node->config.self)
        return;
    put->blocked = true;
    put->sent_at = node->now;
    gr_timer_set(&node->timers, &put->call.timer, late_at(node, put));
}

static const struct gr_keyop_to to_put = {.blocked = on_own_blocked,
    .is_wanted = is_wanted,
    .drawn = on_own_drawn,
    .written = on_own_written,
    .stored = on_own_stored};

// This node owns the key, and may draw dots for it: it holds the partition. One that does not yet
// knows too little of what a put replaces.
bool gr_put_may_draw(const struct gr_node *node, const struct gr_preference *list)
{
    int position = gr_preference_position(list, node->config.self);
    return position >= 0 && (list->held >> position & 1) &&
           list->voter[position] == node->config.self;
}

static void take_over(struct gr_put *put, struct gr_keyop *op)
{
    op->to = &to_put;
    op->call = put->call.id;
    op->durable = put->write.dw > 0;
    op->draw = gr_compose_draw(put);
}

static enum gr_err draw_here(struct gr_node *node, struct gr_put *put)
{
    if (node->store != GR_OK)
        return node->store;
    if (gr_replica_lacks_space(node, &put->write.draft, NULL))
        return GR_ERR_NO_SPACE;
    struct gr_keyop *op = gr_keyop_new(node, GR_KEYOP_PUT, &put->key, 0);
    if (op == NULL)
        return GR_ERR_BUSY;
    take_over(put, op);
    op->passes_agreement = put->passes_agreement;
    if (!gr_record_empty(&put->write.draft)) {
        struct gr_scope scope = gr_steps_scope(node, &op->arena, &put->write.draft); // folder-4
        op->scope = gr_scope_copy(&op->arena, &scope);
    }
    return gr_replica_submit(node, op); // may already have answered and freed the put
}

// ---- the dot: drawn by another ---------------------------------------------------------------

// The owner that can be asked, was not asked yet, and answers fastest, of this node's site if there
// is one; -1 if there is none.
static int best_owner(struct gr_node *node, const struct gr_put *put)
{
    const uint16_t *owner = put->list.voter;
    int best = -1;
    for (int i = 0; i < put->list.n; i++) {
        if ((put->tried >> i & 1) || !(put->list.held >> i & 1) || owner[i] == node->config.self ||
            !node->peer[owner[i]].up)
            continue;
        if (best < 0 || gr_site_nearer(node, GR_ASK_DRAW, owner[i], owner[best]))
            best = i;
    }
    return best;
}

static bool ask(struct gr_node *node, struct gr_put *put, int position)
{
    gr_assert(put->state == GR_PUT_WAITING);
    put->tried |= (uint8_t)(1u << position);
    put->blocked = false;
    put->target = put->list.voter[position];
    put->sent_at = node->now;
    struct gr_message message = {.type = GR_MSG_DRAW,
        .id = put->call.id,
        .deadline_ms = gr_node_remaining_ms(node, put->call.deadline),
        .key = put->key,
        .draw = gr_compose_draw(put)};
    bool sent = gr_node_send(node, put->target, &message);
    put->awaited |= (uint8_t)(sent << position);
    return sent;
}

// No owner draws the dot. Not GR_OK: it is not drawn here either.
static enum gr_err sign(struct gr_node *node, struct gr_put *put, enum gr_err why)
{
    if (why == GR_ERR_NO_SPACE && node->low_space && !put->write.remove &&
        gr_record_empty(&put->write.draft))
        return why; // put-9
    if (gr_dots_are_closed(node, &put->key))
        return GR_ERR_STRICT_CLOSED;
    // put-10.
    bool has_left = !gr_holder_takes(node, put->partition);
    if (!put->write.ownerless && gr_put_may_draw(node, &put->list) && !has_left)
        return GR_ERR_UNREACHABLE; // an owner knows why it could not draw it
    if (!gr_put_attendance(node, put->partition, &put->list, &put->write, &put->need).enough)
        return GR_ERR_QUORUM;
    if (!gr_horizon_signs(node, &put->write.context) ||
        !gr_horizon_signs(node, &put->write.draft.context))
        return GR_ERR_BUSY;
    if (gr_spread_waits_for_dot(node, put))
        return GR_ERR_UNREACHABLE;
    gr_probe(&node->probes, GR_PROBE_PUT_SIGNED);
    struct gr_drawn drawn = {.dot = gr_dot_sign(node, put->partition),
        .seen = put->write.context,
        .shares = put->write.shares};
    struct gr_record delta = gr_compose(node, put, &drawn);
    if (!GR_RULE(node, HINT_FOLD)) {
        struct gr_context all = gr_context_make(&node->scratch, &drawn.dot, 1, NULL, 0);
        delta.context = gr_context_join(&node->scratch, &delta.context, &all);
    }
    gr_ownerless_note(node, put, &drawn.dot, &delta);
    gr_sloppy_start(node, put, put->list.n, &drawn.dot, &delta);
    return GR_OK;
}

// When another way is tried, or the put ends. This node's own store is given as long as there is.
static struct gr_instant late_at(const struct gr_node *node, const struct gr_put *put)
{
    if (put->awaited == 0 || (put->target == node->config.self && !put->blocked))
        return put->call.deadline;
    struct gr_instant hedge =
        put->blocked
            ? gr_instant_after(put->sent_at, node->config.failover_timeout)
            : gr_hedge_at(node, put->target, GR_ASK_DRAW, put->sent_at, put->call.deadline, true);
    return hedge.ns < put->call.deadline.ns ? hedge : put->call.deadline;
}

// An owner that is busy is there, so nobody stands in for it; one that cannot see W nodes is not
// where this node is, which may.
static bool is_absent(enum gr_err why)
{
    enum gr_err_class class = gr_err_info(why)->class;
    return why == GR_ERR_UNREACHABLE || why == GR_ERR_LOADING || why == GR_ERR_NOT_OWNER ||
           class == GR_CLASS_OURS || class == GR_CLASS_CORRUPTION;
}

// put-8. True: this node is asked once more, and the put may have been freed.
static bool pass_agreement(struct gr_node *node, struct gr_put *put)
{
    int own = gr_preference_position(&put->list, node->config.self);
    const struct gr_latch *latch = gr_latch_find(node, &put->key);
    if (own < 0 || !(put->awaited >> own & 1) || put->passes_agreement || latch == NULL ||
        !latch->is_agreeing || latch->lock != NULL)
        return false;
    put->passes_agreement = true;
    put->target = node->config.self;
    put->blocked = false;
    return draw_here(node, put) == GR_OK;
}

// Whoever was asked last draws no dot: `why`. What would only be refused again elsewhere ends here.
static void next_owner(struct gr_node *node, struct gr_put *put, enum gr_err why)
{
    gr_assert(put->state == GR_PUT_WAITING && !put->answered && why != GR_OK);
    put->disk_full |= why == GR_ERR_NO_SPACE;
    if (put->adopted) {
        finish(node, put, GR_REJECTED, why, 0);
        return;
    }
    gr_as_command takes_over = why == GR_ERR_PAGED        ? put->write.as_command
                               : why == GR_ERR_READ_FIRST ? put->write.read_first
                                                          : NULL;
    if (takes_over != NULL) {
        takes_over(node, put);
        gr_call_free(node, &put->call);
        return;
    }
    bool hopeless = gr_err_info(why)->class == GR_CLASS_CALLER || why == GR_ERR_TIMEOUT;
    for (int next; !hopeless && (next = best_owner(node, put)) >= 0;)
        if (ask(node, put, next)) {
            gr_probe(&node->probes, GR_PROBE_PUT_ASKED);
            gr_timer_set(&node->timers, &put->call.timer, late_at(node, put));
            return;
        }
    if (!hopeless && pass_agreement(node, put))
        return;
    enum gr_err err = hopeless || !is_absent(why) ? why : sign(node, put, why);
    if (err == GR_OK || (put->awaited != 0 && !hopeless))
        return;
    finish(node, put, GR_REJECTED, err == GR_ERR_UNREACHABLE ? why : err, 0);
}

// The position of one who may still draw the dot, or -1.
static int awaited(const struct gr_put *put, uint16_t member)
{
    for (int i = 0; i < put->list.n && put->state == GR_PUT_WAITING; i++)
        if ((put->awaited >> i & 1) && put->list.voter[i] == member)
            return i;
    return -1;
}

void gr_put_on_drawn(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    struct gr_put *put = find(node, message->id);
    int position = put == NULL ? -1 : awaited(put, peer);
    if (position < 0) {
        if (message->status == GR_OK)
            gr_compose_send_unused(node, put, &message->key, &message->drawn.dot);
        return;
    }
    put->awaited &= (uint8_t)~(1u << position);
    if (peer == put->target)
        gr_peer_answered(node, peer, GR_ASK_DRAW, put->sent_at);
    if (message->status != GR_OK) {
        next_owner(node, put, message->status);
        return;
    }
    node->partition[put->partition].doubtful |= message->drawn.doubtful; // absence-10
    struct gr_drawn drawn = {.dot = message->drawn.dot,
        .seen = message->drawn.context,
        .above = message->drawn.above,
        .shares = message->drawn.record};
    struct gr_record delta = gr_compose(node, put, &drawn);
    gr_sloppy_start(node, put, put->list.n, &drawn.dot, &delta);
}

void gr_put_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer)
{
    gr_assert(call->kind == GR_CALL_PUT);
    struct gr_put *put = (struct gr_put *)call;
    if (put->state == GR_PUT_SENT) {
        gr_sloppy_on_link_down(node, put, peer);
        return;
    }
    int position = awaited(put, peer);
    if (position < 0)
        return;
    put->awaited &= (uint8_t)~(1u << position);
    next_owner(node, put, GR_ERR_UNREACHABLE);
}

// ---- beginning and end ---------------------------------------------------------------------

// The one asked last has not answered in time: the next one is asked, or the dot is drawn here.
static void draw_is_late(struct gr_node *node, struct gr_put *put)
{
    struct gr_instant at = late_at(node, put);
    gr_timer_set(&node->timers, &put->call.timer, at);
    if (!gr_instant_reached(node->now, at))
        return;
    gr_hedge_spend(node);
    at = put->call.deadline;
    at.ns = GR_MIN(at.ns, node->now.ns + node->config.failover_timeout.ns); // put-7
    gr_timer_set(&node->timers, &put->call.timer, at);
    next_owner(node, put, GR_ERR_UNREACHABLE);
}

// When one of those that are waited for was heard last.
static struct gr_instant heard(const struct gr_node *node, const struct gr_put *put)
{
    bool sent = put->state == GR_PUT_SENT;
    bool own = sent ? put->own < put->list.n && put->quorum.vote[put->own] == GR_VOTE_NONE
                    : put->target == node->config.self;
    struct gr_instant last = {own ? node->stored.ns : 0};
    for (int i = 0; !sent && i < put->list.n; i++)
        if (put->awaited >> i & 1)
            last.ns = GR_MAX(last.ns, node->peer[put->list.voter[i]].heard.ns);
    for (int i = 0; sent && i < put->asked_count; i++)
        if (!put->asked[i].answered)
            last.ns = GR_MAX(last.ns, node->peer[put->asked[i].member].heard.ns);
    return last;
}

void gr_put_timer(struct gr_node *node, struct gr_call *call)
{
    gr_assert(call->kind == GR_CALL_PUT);
    struct gr_put *put = (struct gr_put *)call;
    if (!gr_instant_reached(node->now, call->deadline)) {
        if (put->state == GR_PUT_SENT)
            gr_sloppy_timer(node, put);
        else
            draw_is_late(node, put);
        return;
    }
    if (put->answered) {
        gr_call_free(node, call);
        return;
    }
    if (put->spread_until.ns == 0 && gr_call_goes_on(node, call, heard(node, put))) {
        gr_timer_set(&node->timers, &call->timer, call->deadline);
        if (put->state == GR_PUT_WAITING) { // put-7
            put->tried &= (uint8_t)~put->awaited;
            draw_is_late(node, put);
        }
        return;
    }
    if (put->state == GR_PUT_SENT && gr_quorum_met(&put->quorum)) // reset-3, put_spread-3
        finish(node, put, GR_DONE, GR_OK, put->quorum.yes);
    else if (put->state == GR_PUT_SENT)
        finish(node, put, GR_INDETERMINATE, GR_ERR_WRITE_QUORUM, put->quorum.yes);
    else
        finish(node, put, GR_REJECTED, put->blocked ? GR_ERR_KEY_LOCKED : GR_ERR_TIMEOUT, 0);
}

// put-6.
static enum gr_err check_limits(
    const struct gr_node *node, const struct gr_key *key, const struct gr_write *write)
{
    if (key->bucket.size == 0 || key->bucket.size > GR_BUCKET_BYTES_MAX)
        return GR_ERR_LIMIT_BUCKET;
    if (key->key.size == 0 || key->key.size > GR_KEY_BYTES_MAX)
        return GR_ERR_LIMIT_KEY;
    if (gr_value_size(write->value, write->has_metadata) > node->config.value_max)
        return GR_ERR_LIMIT_VALUE;
    return GR_OK;
}

static void reject(struct gr_node *node, const struct gr_asker *asker, enum gr_err err,
    uint8_t need, struct gr_attendance there, struct gr_span timeout)
{
    gr_assert(err != GR_OK);
    gr_probe(&node->probes, GR_PROBE_PUT_REJECTED);
    node->stats.rejected++;
    struct gr_result result = {.outcome = GR_REJECTED,
        .err = err,
        .acks = there.up,
        .primaries = there.owners,
        .needed = need,
        .timeout = timeout,
        .now = node->wall};
    gr_asker_tell(node, asker, &result, true);
}

// NULL: the put was rejected.
static struct gr_put *begin(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_key *key, const struct gr_write *write, struct gr_span timeout)
{
    uint32_t partition = gr_ring_partition(node->ring, key->slot);
    struct gr_preference list = gr_holder_list(node, partition);
    struct gr_need need = gr_site_need(node->ring, &list, write->w, gr_asker_member(node, asker));
    struct gr_attendance there = gr_put_attendance(node, partition, &list, write, &need);
    size_t bytes = write->value.size + gr_record_copy_bytes(&write->draft);
    enum gr_err err = check_limits(node, key, write);
    if (err == GR_OK && gr_put_needed(write, &need) > list.n)
        err = gr_node_refuses_quorum(node, GR_ERR_QUORUM);
    if (err == GR_OK && !there.enough)
        err = GR_ERR_QUORUM;
    if (err == GR_OK && !gr_node_has_room(node, bytes))
        err = GR_ERR_BUSY;
    if (err != GR_OK) {
        reject(node, asker, err, gr_put_needed(write, &need), there, timeout);
        return NULL;
    }
    node->stats.puts += !write->is_repeat;
    struct gr_span work = gr_node_write_work(node, &write->draft);
    timeout.ns += asker->timed ? 0 : work.ns;
    struct gr_put *put = gr_call_new(node, GR_CALL_PUT, sizeof *put, asker, timeout);
    gr_arena_reserve(&put->call.arena, bytes + key->key.size + key->bucket.size + 512);
    put->key = gr_key_copy(&put->call.arena, key);
    put->write = gr_compose_copy(&put->call.arena, write);
    put->partition = partition;
    put->list = list;
    put->timeout = timeout;
    put->work = work;
    put->need = need;
    if (!GR_RULE(node, EARLY_OK) && need.group[0].least > 1)
        need.group[0].least--;
    need.by_site &= GR_RULE(node, AWAY_COUNTS);
    uint8_t pw = write->pw > 0 ? write->pw : gr_holder_write_needs_voter(node, &list, write->w);
    gr_quorum_init(&put->quorum, list.n, &need, pw, write->dw);
    gr_call_account(node, &put->call);
    gr_timer_set(&node->timers, &put->call.timer, put->call.deadline);
    return put;
}

static void await_self(const struct gr_node *node, struct gr_put *put)
{
    put->target = node->config.self;
    put->tried = put->awaited = (uint8_t)(1u << gr_preference_position(&put->list, put->target));
}

void gr_put_start(struct gr_node *node, const struct gr_asker *asker, const struct gr_key *key,
    const struct gr_write *write, struct gr_span timeout)
{
    gr_node_expect(node, key, true);
    struct gr_put *put = begin(node, asker, key, write, timeout);
    if (put == NULL)
        return;
    enum gr_err err = GR_ERR_UNREACHABLE;
    if (write->ownerless) {
        put->tried = UINT8_MAX; // only this node can assign the dots of its shares
    } else if (gr_put_may_draw(node, &put->list)) {
        await_self(node, put);
        err = draw_here(node, put);
        if (err != GR_OK)
            put->awaited = 0;
    }
    if (err != GR_OK)
        next_owner(node, put, err);
}

void gr_put_send(struct gr_node *node, const struct gr_asker *asker, const struct gr_key *key,
    const struct gr_write *quorums, const struct gr_dot *dot, const struct gr_record *delta,
    struct gr_span timeout)
{
    struct gr_put *put = begin(node, asker, key, quorums, timeout);
    if (put == NULL)
        return;
    struct gr_record copy = gr_record_copy(&put->call.arena, delta, false);
    gr_sloppy_start(node, put, put->list.n, dot, &copy);
    if (put->kept != GR_COPY_ABSENT)
        gr_sloppy_on_ack(node, put, node->config.self,
            &(struct gr_message){.type = GR_MSG_ACK, .ack.durable = put->kept == GR_COPY_SYNCED});
}

bool gr_put_adopt(struct gr_node *node, const struct gr_asker *asker, struct gr_keyop *op,
    const struct gr_write *write, struct gr_span timeout)
{
    gr_assert(op->kind == GR_KEYOP_PUT && !gr_record_empty(&write->draft));
    struct gr_put *put = begin(node, asker, &op->key, write, timeout);
    if (put == NULL)
        return false;
    gr_assert(gr_put_may_draw(node, &put->list));
    put->adopted = true;
    await_self(node, put);
    take_over(put, op);
    return true;
}
