// Puts in a cluster that has members of release 0.1.0.
//
// This file can be deleted once no release in use interoperates with 0.1.0.
//
// A 0.1.0 member ("elder") does not assign dots for other nodes. It gives a put a dot when it
// receives the request, and forwards the put to an owner for execution (FORWARD). If that owner is
// slow, the member also executes the put itself, as a hint. The two executions must amount to one
// write.
//
//   elder-1  A forwarded put is executed under the dot that it arrived with. If it is a plain write
//       (dots.c), the replacement of the existing values gets a second dot. The other execution
//       replaces nothing, and a replica that has only that one must not appear to have seen the
//       values that this one replaced.
//   elder-2  The timestamp of a forwarded put is fixed by the node that received the request. If it
//       is too early (put-3), the put is sent back for a later timestamp.
//   elder-3  A coordinator that needs a dot from a 0.1.0 member reads that member's record and
//       assigns the dot itself.
//
// Owns: nothing.
#include "core/request/coordinate.h"

// ---- asking them -----------------------------------------------------------------------------

bool gr_elder_ask(struct gr_node *node, const struct gr_put *put, uint16_t owner)
{
    struct gr_message read = {.type = GR_MSG_READ,
        .id = put->call.id,
        .deadline_ms = gr_node_remaining_ms(node, put->call.deadline),
        .key = put->key,
        .bare = true};
    return gr_node_send(node, owner, &read);
}

void gr_elder_on_state(
    struct gr_node *node, struct gr_put *put, uint16_t peer, const struct gr_message *state)
{
    if (put->state != GR_PUT_WAITING)
        return;
    const struct gr_write *write = &put->write;
    struct gr_context seen = write->plain ? state->record.context : write->context;
    struct gr_message drawn = {.type = GR_MSG_DRAWN,
        .id = put->call.id,
        .status = state->status,
        .key = put->key,
        .context = seen,
        .above = gr_record_time_max(&state->record)};
    uint32_t kept = 0;
    for (uint32_t i = 0; i < state->record.count; i++)
        kept += !gr_context_covers(&seen, &state->record.sibling[i].dot);
    if (drawn.status == GR_OK && !write->remove && kept >= node->config.siblings_max)
        drawn.status = GR_ERR_LIMIT_SIBLINGS;
    if (drawn.status == GR_OK && !gr_horizon_signs(node, &seen))
        drawn.status = GR_ERR_BUSY;
    if (drawn.status == GR_OK)
        drawn.dot = gr_dot_sign(node, put->partition);
    gr_put_on_drawn(node, peer, &drawn);
}

// ---- what they hand over ----------------------------------------------------------------------

static void tell(struct gr_node *node, const struct gr_asker *asker, const struct gr_result *result,
    bool settled)
{
    gr_assert(asker->peer != node->config.self);
    gr_assert(result->primaries <= result->acks && result->durable <= result->acks); // quorum-2
    struct gr_message message = {
        .type = GR_MSG_FORWARDED,
        .id = asker->call,
        .status = result->err,
        .outcome = result->outcome,
        .acks = result->acks,
        .reached = result->reached,
        .primaries = result->primaries,
        .durable_acks = result->durable,
        .settled = settled,
        .record = {.context = result->record.context},
        .above = result->hybrid_needed,
    };
    (void)gr_node_send(node, asker->peer, &message);
}

static void tell_later(
    struct gr_node *node, const struct gr_asker *asker, uint8_t acks, uint8_t durable, bool settled)
{
    struct gr_message message = {.type = GR_MSG_ACKED,
        .id = asker->call,
        .acks = acks,
        .durable_acks = durable,
        .settled = settled};
    (void)gr_node_send(node, asker->peer, &message);
}

void gr_elder_on_forward(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    struct gr_asker asker = {.kind = GR_ASKER_HERE,
        .told = tell,
        .later = tell_later,
        .peer = peer,
        .call = message->id};
    struct gr_span timeout = gr_span_ms(message->deadline_ms);
    if (gr_instant_reached(node->now, gr_instant_after(node->arrived, timeout))) {
        gr_probe(&node->probes, GR_PROBE_MESSAGE_LATE);
        return; // nobody waits any more
    }
    struct gr_write write = message->write;
    uint32_t partition = gr_ring_partition(node->ring, message->key.slot);
    if (gr_clock_has(&node->partition[partition].clock, &write.dot))
        write.plain = false; // the other run has come here: as this one it replaces nothing
    gr_put_start(node, &asker, &message->key, &write, timeout);
}

bool gr_elder_names(struct gr_node *node, struct gr_put *put, struct gr_keyop *op,
    struct gr_drawn *drawn, enum gr_err *ret_err)
{
    const struct gr_write *write = &put->write;
    gr_assert(write->dot.counter != 0);
    // The other run came while this one waited, or a write that saw it: nothing may look replaced by
    // this one that came since.
    bool came = gr_clock_has(&node->partition[op->partition].clock, &write->dot) ||
                gr_context_covers(&drawn->seen, &write->dot);
    if (write->plain && came) {
        gr_dot_take_back(node, op->partition, &drawn->dot);
        *ret_err = GR_ERR_BUSY;
        return false;
    }
    put->time_needed = drawn->above;
    bool early = (write->touch != 0 ? write->touch : write->origin.time) <= drawn->above;
    if (early || !write->plain)
        gr_dot_take_back(node, op->partition, &drawn->dot);
    if (early) // elder-2
        *ret_err = GR_ERR_TIME_BEHIND;
    if (!write->plain)
        drawn->dot = write->dot;
    return !early;
}
