// Delivers the result of a call to its requester: a client, or another module of this node.
//
// The requester (struct gr_asker) is recorded on the call when the call starts, so the code that
// completes a call does not depend on the kind of requester. The arrival time of the request is
// recorded too. The latency that clients observe is the input of the throttle, which limits
// background work (§6.5).
//
//   asker-1  The throttle receives a sample for every client read or write of a key that was
//       attempted, and for every BUSY reply. A request that was rejected for another reason is not
//       sampled, because it says nothing about foreground latency.
//   asker-2  stats.busy counts the client requests that were answered BUSY, and nothing else.
//   asker-3  A replica also samples the requests that it serves for other nodes. The exception is a
//       write that waits for the disk although the durability mode does not require it. Such a
//       write either has DW set, and is then sampled as a client request (asker-1), or it delivers
//       a hint. Slow background work is no reason to throttle background work.
//
// Owns: nothing. A result is borrowed while it is delivered.
#include "core/inside.h"

struct gr_asker gr_asker_client(const struct gr_node *node, const struct gr_request *request)
{
    gr_assert(node->sink != NULL); // or `arrived` is of another step
    return (struct gr_asker){.kind = GR_ASKER_CLIENT,
        .op = request->op,
        .ticket = request->ticket,
        .since = node->arrived,
        .waits_until = gr_missed_waits_until(node, request, node->arrived),
        .key_hash = request->key.hash,
        .timed = request->timeout.ns > 0,
        .stamps = true};
}

uint16_t gr_asker_member(const struct gr_node *node, const struct gr_asker *asker)
{
    return asker->remote ? asker->peer : node->config.self;
}

void gr_asker_refuse(struct gr_node *node, const struct gr_asker *asker, enum gr_err err)
{
    struct gr_result refusal = {.outcome = GR_REJECTED, .err = err, .now = node->wall};
    gr_asker_tell(node, asker, &refusal, true);
}

// What says how the foreground fares: reads and writes of keys that were tried, and BUSY.
static void sample_client(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_result *result)
{
    gr_assert(asker->since.ns <= node->now.ns);
    bool timed = asker->op == GR_OP_GET || asker->op == GR_OP_PUT || asker->op == GR_OP_UPDATE;
    enum gr_err_class class = gr_err_info(result->err)->class;
    node->stats.busy += result->err == GR_ERR_BUSY; // asker-2
    if (result->err == GR_ERR_BUSY)
        gr_throttle_refused(&node->throttle, node->now);
    else if (timed && (class == GR_CLASS_NONE || class == GR_CLASS_UNKNOWN ||
                          result->err == GR_ERR_READ_QUORUM))
        gr_node_foreground(node, asker->since);
}

// stamps-1, stamps-2.
static void stamp(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_result *result)
{
    bool writes = asker->op == GR_OP_PUT || asker->op == GR_OP_UPDATE;
    if (asker->op == GR_OP_FLUSH)
        gr_stamps_all(node);
    else if (asker->stamps && (writes ? GR_RULE(node, WRITES_UNSTAMPED)
                                      : asker->op == GR_OP_GET && result->err == GR_OK))
        gr_stamps_key(node, asker->key_hash);
}

void gr_asker_tell(
    struct gr_node *node, const struct gr_asker *asker, struct gr_result *result, bool settled)
{
    gr_assert((result->err == GR_OK) == (result->outcome == GR_DONE));
    switch (asker->kind) {
    case GR_ASKER_CLIENT:
        result->ticket = asker->ticket;
        result->op = asker->op;
        result->limit = result->err == GR_ERR_LIMIT_VALUE      ? node->config.value_max
                        : result->err == GR_ERR_LIMIT_SIBLINGS ? node->config.siblings_max
                                                               : 0;
        sample_client(node, asker, result);
        if (node->stamps != NULL)
            stamp(node, asker, result);
        gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_REPLY, .result = result});
        break;
    case GR_ASKER_HERE:
        gr_assert(asker->told != NULL);
        asker->told(node, asker, result, settled);
        break;
    }
}

void gr_asker_acked(
    struct gr_node *node, const struct gr_asker *asker, uint8_t acks, uint8_t durable, bool settled)
{
    gr_assert(durable <= acks);
    if (asker->later != NULL) {
        asker->later(node, asker, acks, durable, settled);
        return;
    }
    gr_assert(asker->kind == GR_ASKER_HERE || asker->op == GR_OP_PUT || asker->op == GR_OP_UPDATE);
    // An update is gone by now, but its client may still wait for the replicas of its put.
    gr_node_emit(node,
        &(struct gr_effect){
            .type = GR_EFFECT_ACKED, .ticket = asker->ticket, .acks = acks, .durable = durable});
}
