// Handles peer requests to a replica: READ, MATCH, DELTA, REPAIR and DRAW (§4.5).
//
// A DELTA carries one write, and a DRAW asks for a dot. Each request becomes a key operation
// (struct gr_keyop) or is rejected.
//
// A DELTA from another site may list further replicas at this site. This node relays it to them
// first, whether or not it accepts the write itself. Each of them replies directly to the
// coordinator, as if the coordinator had sent the DELTA. A write that arrives twice takes effect
// once, because both copies have the same dot (sloppy_quorum-7).
//
// Owns: nothing. A key operation belongs to replica.c once it is submitted. Limits: 2 * calls_max
// key operations on the node, including its own.
#include "core/replica/replica.h"

static void refuse(
    struct gr_node *node, uint16_t peer, const struct gr_message *message, enum gr_err err)
{
    gr_assert(err != GR_OK);
    struct gr_message answer = {
        .type = message->type == GR_MSG_READ   ? GR_MSG_STATE
                : message->type == GR_MSG_DRAW ? GR_MSG_DRAWN
                                               : GR_MSG_ACK,
        .id = message->id,
        .status = err,
        .key = message->key,
    };
    if (message->type != GR_MSG_REPAIR)
        (void)gr_node_send(node, peer, &answer);
}

// Passes the write on to those that it names, and finds whom to answer: the place of that member,
// -1 if it is unknown.
static int relay(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    gr_assert(message->type == GR_MSG_DELTA);
    gr_assert(message->delta.owed_to == 0); // that would be a hint
    struct gr_message passed = *message;
    passed.delta.relay_count = 0;
    passed.delta.asked_by = node->ring->member[peer].id;
    for (uint32_t i = 0; i < message->delta.relay_count; i++) {
        int to = gr_ring_find(node->ring, message->delta.relay_list[i]);
        if (to >= 0 && to != peer && to != node->config.self &&
            gr_node_send(node, (uint16_t)to, &passed))
            gr_probe(&node->probes, GR_PROBE_RELAY_PASSED);
    }
    int asker =
        message->delta.asked_by == 0 ? peer : gr_ring_find(node->ring, message->delta.asked_by);
    return asker == node->config.self ? -1 : asker;
}

// `read` has only the scope's flags.
static void show(struct gr_node *node, uint16_t peer, uint64_t call, const struct gr_key *key,
    const struct gr_msg_read *read, enum gr_err status, const struct gr_record *filled,
    const struct gr_pages *pages)
{
    uint32_t partition = gr_ring_partition(node->ring, key->slot);
    const struct gr_partition *p = &node->partition[partition];
    struct gr_message answer = {.type = GR_MSG_STATE,
        .id = call,
        .status = status,
        .key = *key,
        .state = {.unverified = gr_unverified(node, partition),
            .marked = gr_node_may_have_missed(node, partition),
            .has_stamp = read->stamp != 0 && read->stamp == p->stamp,
            .has_recency = read->bounded,
            .is_ordered = read->is_ordered && status == GR_OK,
            .record = *filled}};
    if (answer.state.is_ordered)
        answer.state.age_us = gr_changes_age_us(node, key);
    struct gr_clock agreed;
    if (status == GR_OK && read->wants_agreed) {
        agreed = gr_agreed_dots(&p->clock);
        answer.state.agreed = &agreed;
    }
    if (status == GR_OK && (read->scope.flags & GR_SCOPE_CLOCK))
        answer.state.clock = &node->partition[partition].clock;
    if (status == GR_OK && pages != NULL)
        answer.state.page_digests = pages->digest;
    if (read->bounded) {
        answer.state.recency = gr_replica_recency(node, partition);
        node->serves_bounded = true;
    }
    (void)gr_node_send(node, peer, &answer);
}

static void on_shown(struct gr_node *node, const struct gr_keyop *op, enum gr_err status,
    const struct gr_record *filled)
{
    gr_assert(op->kind == GR_KEYOP_READ);
    struct gr_msg_read read = {.scope.flags = op->scope.flags,
        .bounded = op->bounded,
        .is_ordered = op->is_ordered,
        .stamp = op->stamp,
        .wants_agreed = op->wants_agreed};
    if (!gr_instant_reached(node->now, op->deadline)) // else the asker has given up
        show(node, op->peer, op->peer_call, &op->key, &read, status, filled, op->pages);
}

// The peer sends the write itself.
static bool on_drawn(struct gr_node *node, struct gr_keyop *op, const struct gr_drawn *drawn,
    struct gr_record *ret, enum gr_err *ret_err)
{
    (void)ret_err;
    bool adds = op->draw.count != NULL && op->draw.count->add != GR_ADD_TICKET;
    struct gr_message answer = {.type = GR_MSG_DRAWN,
        .id = op->peer_call,
        .key = op->key,
        .drawn = {.dot = drawn->dot,
            .context = op->draw.plain ? drawn->seen : GR_CONTEXT_NOTHING,
            .above = drawn->above,
            .doubtful = node->partition[op->partition].doubtful, // absence-10
            .record = adds ? drawn->written : drawn->shares,
            .shown = drawn->shown}};
    if (!adds)
        gr_dots_give(node, op, drawn);
    if (op->is_ordered && gr_health_is_awaited(node, op->peer)) // health-5
        gr_gate_reserve(node, op, &drawn->dot);
    if (!gr_node_send(node, op->peer, &answer))
        gr_probe(&node->probes, GR_PROBE_DOT_UNUSED);
    if (adds) { // it is counted here at once: the next one adds to it
        op->dot = drawn->dot;
        *ret = drawn->written;
    }
    return adds;
}

static void on_stored(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    if (op->kind == GR_KEYOP_DELTA)
        gr_keyop_tell_ack(node, op, err, durable);
    if (op->kind != GR_KEYOP_PUT || err == GR_OK || err == GR_ERR_TIMEOUT)
        return; // it has its dot, or nobody waits for one
    struct gr_message refusal = {
        .type = GR_MSG_DRAWN, .id = op->peer_call, .key = op->key, .status = err};
    (void)gr_node_send(node, op->peer, &refusal);
}

// gate-5.
static void on_blocked(struct gr_node *node, const struct gr_keyop *op)
{
    struct gr_message notice = {.type = op->kind == GR_KEYOP_READ ? GR_MSG_STATE : GR_MSG_DRAWN,
        .id = op->peer_call,
        .key = op->key,
        .status = GR_ERR_KEY_LOCKED};
    (void)gr_node_send(node, op->peer, &notice);
}

static const struct gr_keyop_to to_peer = {
    .blocked = on_blocked, .drawn = on_drawn, .shown = on_shown, .stored = on_stored};

enum gr_err gr_replica_take(struct gr_node *node, const struct gr_message *message,
    const struct gr_keyop_to *to, uint64_t call)
{
    gr_assert(message->type == GR_MSG_DELTA && message->delta.owed_to == 0);
    if (node->store != GR_OK ||
        !gr_holder_takes(node, gr_ring_partition(node->ring, message->key.slot)))
        return node->store != GR_OK ? node->store : GR_ERR_NOT_OWNER;
    struct gr_keyop *op = gr_keyop_new(
        node, GR_KEYOP_DELTA, &message->key, gr_record_copy_bytes(&message->delta.record));
    if (op == NULL)
        return GR_ERR_BUSY;
    op->to = to;
    op->call = call;
    op->durable = message->delta.must_sync;
    op->dot = message->delta.dot;
    op->incoming = gr_record_copy(&op->arena, &message->delta.record, false);
    return gr_replica_submit(node, op);
}

void gr_replica_tell(
    struct gr_node *node, const struct gr_keyop *op, const struct gr_record *written)
{
    // The actor may have retired between the steps of the write (horizon-1).
    gr_assert(op->dot.actor.store == node->config.actor.store);
    struct gr_preference list = gr_holder_list(node, op->partition);
    for (uint16_t m = 0; m < node->ring->member_count; m++) {
        struct gr_message message = {.type = GR_MSG_DELTA,
            .id = gr_node_id(node), // no call's: the acknowledgement is not waited for
            .deadline_ms =
                gr_node_remaining_ms(node, gr_instant_after(node->now, node->config.write_timeout)),
            .key = op->key,
            .delta = {.record = *written, .dot = op->dot}};
        if (m != node->config.self && gr_preference_position(&list, m) >= 0)
            (void)gr_node_send(node, m, &message);
    }
}

// The record of a DELTA or a REPAIR. NULL for the other types.
static const struct gr_record *incoming_of(const struct gr_message *message)
{
    if (message->type == GR_MSG_DELTA)
        return &message->delta.record;
    return message->type == GR_MSG_REPAIR ? &message->repair.record : NULL;
}

// What the message says beside its key.
static void take_over(struct gr_keyop *op, const struct gr_message *message)
{
    if (message->type == GR_MSG_READ) {
        op->scope = gr_scope_copy(&op->arena, &message->read.scope);
        op->bare = message->read.without_values;
        op->bounded = message->read.bounded;
        op->stamp = message->read.stamp;
        op->wants_agreed = message->read.wants_agreed;
        op->wants_pages = message->read.scope.flags & GR_SCOPE_PAGES;
    } else if (message->type == GR_MSG_DRAW) {
        op->draw = message->draw;
        op->is_ordered = message->draw.is_ordered;
        op->draw.seen = gr_context_copy(&op->arena, &message->draw.seen);
        op->draw.shares = gr_record_copy(&op->arena, &message->draw.shares, false);
        op->draw.count = gr_count_copy(&op->arena, message->draw.count);
        op->scope = gr_dots_scope(&op->arena, &op->draw);
    } else if (message->type == GR_MSG_DELTA) {
        op->incoming = gr_record_copy(&op->arena, &message->delta.record, false);
        op->dot = message->delta.dot;
        op->is_touch = message->delta.without_values;
        op->stamp = message->delta.stamp;
        op->durable = message->delta.must_sync;
    } else {
        op->incoming = gr_record_copy(&op->arena, &message->repair.record, false);
        op->unverified = message->id != 0;
    }
}

// compare-6. A hint arrives as a durable write that is older than any write in flight.
static void note_hint(struct gr_node *node, const struct gr_record *write)
{
    enum { PAGE_GAP_MS = 1000 };
    int64_t recent_ms = node->wall.ms - node->config.write_timeout.ns / 1000000;
    bool is_old = false;
    for (struct gr_siblings all = {.of = write}; gr_siblings_next(&all);) {
        if (gr_hybrid_ms(GR_MAX(all.at->origin.time, all.at->touch)) >= recent_ms)
            return;
        // A share that a new removal has reset keeps its old timestamp.
        is_old |= !all.at->share || gr_share_counts(all.at);
    }
    if (!is_old)
        return;
    node->hints_arrive_until = gr_instant_after(node->now, gr_span_ms(PAGE_GAP_MS));
    gr_throttle_on_hints(&node->throttle, node->hints_arrive_until);
}

// Returns false if the READ needs a key operation. coordinator-3 refuses a read by answering it without an age.
static bool show_cached(
    struct gr_node *node, uint16_t peer, const struct gr_message *message, bool is_ordered)
{
    struct gr_msg_read read = message->read;
    struct gr_record shown;
    if ((read.scope.flags & GR_SCOPE_PAGES) ||
        gr_gate_holds_read(node, &message->key, is_ordered) ||
        !gr_replica_glance(node, &message->key, &read.scope, read.without_values, &shown))
        return false;
    read.is_ordered = is_ordered;
    gr_node_foreground(node, node->arrived);
    show(node, peer, message->id, &message->key, &read, GR_OK, &shown, NULL);
    return true;
}

void gr_replica_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    gr_assert(message->type == GR_MSG_READ || message->type == GR_MSG_DELTA ||
              message->type == GR_MSG_REPAIR || message->type == GR_MSG_DRAW);
    uint32_t partition = gr_ring_partition(node->ring, message->key.slot);
    bool reads = message->type == GR_MSG_READ, draws = message->type == GR_MSG_DRAW;
    if (message->type == GR_MSG_DELTA) {
        int asker = relay(node, peer, message);
        if (asker < 0)
            return;
        peer = (uint16_t)asker;
        if (message->delta.doubtful)
            node->partition[partition].doubtful = true; // absence-10
        if (message->delta.must_sync)
            note_hint(node, &message->delta.record);
    }
    gr_assert(peer != node->config.self);
    node->stats.load++;
    if (reads || draws ? !gr_holder_shows(node, partition) : !gr_holder_takes(node, partition)) {
        bool fills = gr_holder_owns(node, partition); // one day it will hold what it owns
        refuse(node, peer, message, fills ? GR_ERR_LOADING : GR_ERR_NOT_OWNER);
        return;
    }
    const struct gr_record *incoming = incoming_of(message);
    if (incoming != NULL && !(message->type == GR_MSG_DELTA ? gr_delta_is_sound(&message->delta)
                                                            : gr_record_is_sound(incoming))) {
        refuse(node, peer, message, GR_ERR_INVALID);
        return;
    }
    if (!reads && node->store != GR_OK) {
        refuse(node, peer, message, node->store);
        return;
    }
    struct gr_instant deadline = gr_instant_after(node->arrived, gr_span_ms(message->deadline_ms));
    // A write is taken however late it comes: its coordinator has it, and what is not taken now
    // would have to be repaired.
    if ((reads || draws) && gr_instant_reached(node->now, deadline)) {
        gr_probe(&node->probes, GR_PROBE_MESSAGE_LATE);
        return;
    }
    if (draws && message->draw.is_ordered && !gr_coordinator_accepts(node, partition)) {
        refuse(node, peer, message, GR_ERR_NOT_COORDINATOR);
        return;
    }
    bool is_ordered = reads && message->read.is_ordered && gr_coordinator_accepts(node, partition);
    if (reads && show_cached(node, peer, message, is_ordered))
        return;
    enum gr_keyop_kind kind = reads                           ? GR_KEYOP_READ
                              : draws                         ? GR_KEYOP_PUT
                              : message->type == GR_MSG_DELTA ? GR_KEYOP_DELTA
                                                              : GR_KEYOP_REPAIR;
    size_t bytes = incoming != NULL ? gr_record_copy_bytes(incoming) : 0;
    struct gr_keyop *op = gr_keyop_new(node, kind, &message->key, bytes);
    if (op == NULL) {
        refuse(node, peer, message, GR_ERR_BUSY);
        return;
    }
    op->to = &to_peer;
    op->peer = peer;
    op->peer_call = message->id;
    op->deadline = deadline;
    op->is_ordered = is_ordered;
    take_over(op, message);
    if (gr_replica_submit(node, op) != GR_OK)
        refuse(node, peer, message, GR_ERR_BUSY);
}

// get_batch-2.
void gr_replica_on_match(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    gr_assert(message->match.key_count <= GR_MATCH_KEYS_MAX);
    node->stats.load += message->match.key_count;
    if (gr_instant_reached(
            node->now, gr_instant_after(node->arrived, gr_span_ms(message->deadline_ms)))) {
        gr_probe(&node->probes, GR_PROBE_MESSAGE_LATE);
        return;
    }
    gr_cache_prefetch(node, message->match.key_list, message->match.key_count);
    for (uint32_t i = 0; i < message->match.key_count; i++)
        if (message->match.ordered >> i & 1)
            gr_changes_expect(node, &message->match.key_list[i]);
    uint32_t age_us[GR_MATCH_KEYS_MAX];
    struct gr_message reply = {
        .type = GR_MSG_MATCHED, .id = message->id, .matched.age_list = age_us};
    for (uint32_t i = 0; i < message->match.key_count; i++) {
        const struct gr_key *key = &message->match.key_list[i];
        uint32_t partition = gr_ring_partition(node->ring, key->slot);
        bool is_ordered = message->match.ordered >> i & 1;
        uint64_t own = gr_replica_fingerprint(node, key, GR_CACHE_BARE, NULL);
        if (own == 0 || (own != message->match.fingerprint_list[i] && GR_RULE(node, BATCH_BLIND)) ||
            (is_ordered && (!gr_coordinator_is_self(node, partition) ||
                               gr_node_may_have_missed(node, partition))) ||
            (node->latches.count > 0 && gr_gate_holds_read(node, key, is_ordered)))
            continue;
        reply.matched.bits |= UINT64_C(1) << i;
        if (is_ordered)
            age_us[reply.matched.age_count++] = gr_changes_age_us(node, key);
    }
    gr_node_foreground(node, node->arrived);
    (void)gr_node_send(node, peer, &reply);
    for (uint32_t i = 0; i < message->match.key_count; i++)
        if (!(reply.matched.bits >> i & 1))
            gr_replica_on_message(node, peer,
                &(struct gr_message){.type = GR_MSG_READ,
                    .id = message->id + 1 + i,
                    .deadline_ms = message->deadline_ms,
                    .key = message->match.key_list[i],
                    .read = {.without_values = true,
                        .is_ordered = message->match.ordered >> i & 1,
                        .scope = GR_SCOPE_ALL}});
}

static void on_looked(struct gr_node *node, const struct gr_keyop *op, enum gr_err status,
    const struct gr_record *filled)
{
    gr_assert(op->repairs && op->peer != node->config.self);
    struct gr_message state = {.type = GR_MSG_REPAIR, .key = op->key, .repair.record = *filled};
    if (status == GR_OK && !gr_record_is_part(filled) && !gr_absence_say(node, op->peer, &state))
        return; // an exchange finds it
}

static const struct gr_keyop_to to_one_behind = {.shown = on_looked};

void gr_replica_look_again(struct gr_node *node, const struct gr_key *key, int member)
{
    uint32_t p = gr_ring_partition(node->ring, key->slot);
    if (member == node->config.self)
        gr_unverified_hurry(node, p);
    if (member < 0 || !gr_holder_has(node, p) || member == node->config.self ||
        node->store != GR_OK || !gr_holder_ready(node, p) || node->partition[p].damage != NULL ||
        !gr_work_begin(node, GR_WORK_REPAIR, NULL))
        return;
    gr_assert(member < node->ring->member_count);
    struct gr_keyop *op = gr_keyop_new(node, GR_KEYOP_READ, key, 0);
    if (op == NULL)
        return;
    op->peer = (uint16_t)member;
    op->to = &to_one_behind;
    op->repairs = true;
    if (gr_replica_submit(node, op) != GR_OK)
        gr_unreachable("a reader waits for no turn");
}
