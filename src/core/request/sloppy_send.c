// Sends a write for one seat of a sloppy quorum: to this node, to a peer, or through a relay at another site.
//
// Owns: nothing.
#include "core/request/sloppy_send.h"

#include "core/data/draft.h"

enum { COLD_BYTES_MIN = 4 << 10 }; // about a block of the store

static void on_kept_here(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    struct gr_put *put = gr_call_find(node, GR_CALL_PUT, op->call);
    if (put == NULL)
        return;
    if (put->inside) {
        put->refused = err;
        put->kept = err != GR_OK ? GR_COPY_ABSENT : durable ? GR_COPY_SYNCED : GR_COPY_STORED;
        return;
    }
    gr_sloppy_on_ack(node, put, node->config.self,
        &(struct gr_message){.type = GR_MSG_ACK, .status = err, .ack.durable = durable});
}

static const struct gr_keyop_to to_here = {.stored = on_kept_here};

bool gr_sloppy_give(
    struct gr_node *node, struct gr_put *put, uint16_t member, struct gr_message *message)
{
    if (member != node->config.self)
        return gr_node_send(node, member, message);
    put->inside = true;
    put->refused = GR_OK;
    enum gr_err err = message->delta.owed_to != 0
                          ? gr_hint_keep(node, message, &to_here, message->id)
                          : gr_replica_take(node, message, &to_here, message->id);
    put->inside = false;
    put->disk_full |= err == GR_ERR_NO_SPACE || put->refused == GR_ERR_NO_SPACE;
    return err == GR_OK && put->refused == GR_OK;
}

// sloppy_quorum-13, sloppy_quorum-14. Only a TTL update has a value that was written earlier.
static bool omits_values(const struct gr_put *put)
{
    const struct gr_record *draft = &put->write.draft;
    for (uint32_t i = 0; i < draft->count; i++) {
        const struct gr_sibling *at = &draft->sibling[i];
        if (!at->share && at->renewed && !gr_dot_is_provisional(&at->dot))
            return put->delta.folder == NULL &&
                   (!put->write.is_cold || at->value.size >= COLD_BYTES_MIN);
    }
    return false;
}

static bool send_delta(struct gr_node *node, struct gr_put *put, uint16_t member, uint8_t position,
    const uint64_t *relay, uint32_t relay_count, bool may_omit)
{
    gr_assert(!put->released);
    gr_assert(put->dot.counter > 0);
    gr_assert(position < put->list.n);
    uint16_t owner = put->list.member[position];
    bool of_list =
        member == owner || (member == put->list.voter[position] && !put->seat[position].voter_left);
    bool commit = node->config.durability == GR_DURABILITY_COMMIT; // durability-4
    bool buffered = node->config.durability == GR_DURABILITY_BUFFERED;
    struct gr_message message = {.type = GR_MSG_DELTA,
        .id = put->call.id,
        .deadline_ms = gr_node_remaining_ms(node, put->call.deadline),
        .key = put->key,
        .delta = {.record = put->delta,
            .dot = put->dot,
            // With buffered durability, one copy is synced: this node's, or else that of the first seat.
            .must_sync = put->write.dw > 0 || commit ||
                         (buffered && position == (gr_sloppy_has_own(put) ? put->own : 0) &&
                             GR_RULE(node, NOBODY_SYNCS)),
            .doubtful = node->partition[put->partition].doubtful, // absence-10
            .owed_to = of_list ? 0 : node->ring->member[owner].id,
            .degraded = put->write.degraded,
            .stamp = put->write.stamp,
            .relay_list = relay,
            .relay_count = relay_count}};
    message.delta.without_values =
        may_omit && omits_values(put) && of_list && member != node->config.self;
    if (message.delta.without_values)
        message.delta.record = gr_record_copy(&node->scratch, &put->delta, true);
    return gr_sloppy_give(node, put, member, &message);
}

bool gr_sloppy_send(struct gr_node *node, struct gr_put *put, uint16_t member, uint8_t position)
{
    return send_delta(node, put, member, position, NULL, 0, false);
}

static void note_asked(
    struct gr_node *node, struct gr_put *put, uint16_t member, uint8_t position, uint16_t via)
{
    gr_assert(put->asked_count < GR_ASKED_MAX);
    gr_assert(gr_sloppy_find(put, member) == NULL);               // sloppy_quorum-1
    gr_assert(via == member || gr_sloppy_find(put, via) != NULL); // sloppy_quorum-7
    put->seat[position].asked = put->asked_count;
    put->asked[put->asked_count++] = (struct gr_asked){
        .member = member, .via = via, .position = position, .asked_at = node->now};
}

bool gr_sloppy_ask(struct gr_node *node, struct gr_put *put, uint16_t member, uint8_t position)
{
    if (put->asked_count == GR_ASKED_MAX || gr_sloppy_find(put, member) != NULL ||
        !gr_sloppy_send(node, put, member, position))
        return false;
    note_asked(node, put, member, position, member);
    return true;
}

void gr_sloppy_defer(struct gr_node *node, struct gr_put *put, uint8_t position)
{
    uint16_t voter = put->list.voter[position];
    int64_t wait_ns =
        GR_MIN(node->config.failover_timeout.ns, (put->call.deadline.ns - node->now.ns) / 4);
    gr_probe(&node->probes, GR_PROBE_PUT_DEFERRED);
    note_asked(node, put, voter, position, voter);
    put->asked[put->asked_count - 1].is_stalled = true;
    put->retry_at.ns = node->now.ns + wait_ns;
}

// sloppy_quorum-7. The seat's voter and the relay are at the same remote site.
static bool may_relay(struct gr_node *node, struct gr_put *put, uint16_t relay, uint8_t position)
{
    uint16_t voter = put->list.voter[position];
    return position != put->own && voter == put->list.member[position] &&
           voter != node->config.self && gr_node_peer_up(node, voter) &&
           !gr_health_is_demoted(node, voter) && gr_sloppy_find(put, voter) == NULL &&
           gr_ring_same_site(node->ring, voter, relay) &&
           !gr_ring_same_site(node->ring, voter, node->config.self);
}

bool gr_sloppy_ask_voters(struct gr_node *node, struct gr_put *put, uint8_t first)
{
    uint16_t relay = put->list.voter[first];
    uint64_t *passed = gr_arena_array(&node->scratch, uint64_t, put->list.n);
    uint32_t count = 0;
    uint8_t seat[GR_REPLICAS_MAX];
    for (uint8_t i = first + 1; i < put->list.n && may_relay(node, put, relay, first); i++) {
        if (!may_relay(node, put, relay, i))
            continue;
        seat[count] = i;
        passed[count++] = node->ring->member[put->list.voter[i]].id;
    }
    gr_assert(
        count == 0 || !gr_ring_same_site(node->ring, relay, node->config.self)); // sloppy_quorum-7
    if (!send_delta(node, put, relay, first, passed, count, true))
        return false;
    note_asked(node, put, relay, first, relay);
    for (uint32_t i = 0; i < count; i++)
        note_asked(node, put, put->list.voter[seat[i]], seat[i], relay);
    if (count > 0)
        gr_probe(&node->probes, GR_PROBE_PUT_RELAYED);
    return true;
}

bool gr_sloppy_bypass(struct gr_node *node, struct gr_put *put, uint8_t position)
{
    struct gr_seat *seat = &put->seat[position];
    gr_assert(seat->asked >= 0 && seat->asked < put->asked_count);
    struct gr_asked *asked = &put->asked[seat->asked];
    gr_assert(asked->position == position);
    bool relayed = asked->via != asked->member && !asked->answered && !put->released;
    asked->via = asked->member;
    seat->doubtful |= relayed; // what was passed on may still come, whatever it says to this one
    if (!relayed || !gr_sloppy_send(node, put, asked->member, position))
        return false;
    gr_probe(&node->probes, GR_PROBE_PUT_RELAY_BYPASSED);
    asked->asked_at = node->now;
    return true;
}

void gr_sloppy_add_hint(
    struct gr_node *node, struct gr_put *put, struct gr_asked *keeper, uint8_t position)
{
    if ((keeper->keeps >> position & 1) || keeper->member == put->list.member[position])
        return;
    keeper->keeps |= (uint8_t)(1U << position);
    struct gr_message message = {.type = GR_MSG_DELTA,
        .id = gr_node_id(node), // no call's: the acknowledgement is not waited for
        .deadline_ms = gr_node_remaining_ms(node, put->call.deadline),
        .key = put->key,
        .delta = {.record = put->delta,
            .dot = put->dot,
            .degraded = put->write.degraded,
            .owed_to = node->ring->member[put->list.member[position]].id}};
    if (gr_sloppy_give(node, put, keeper->member, &message))
        gr_probe(&node->probes, GR_PROBE_PUT_KEPT_TOO);
}
