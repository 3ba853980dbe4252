// Directs client requests and the commands of peers to the code that handles them.
//
//   dispatch-1  The node that receives a plain write or a read sends it to the replicas itself. Every other
//       update is a command, or a transaction if it has an idempotency token.
//
// Owns: nothing.
#include "core/command/command.h"

// A PUT, or a SET without a condition.
static void start_put(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_request *request)
{
    struct gr_write write = gr_put_write(node, request);
    write.origin.time = gr_node_hybrid(node, 0);
    write.expires = request->expires;
    write.ttl_from = request->ttl_from;
    write.default_ttl_s = request->default_ttl_s;
    write.run = request->run;
    write.exact = request->op == GR_OP_PUT;
    write.plain = !write.exact;
    write.remove = write.exact && request->remove;
    write.as_command = write.plain ? gr_solo_route : NULL;
    write.value = request->value;
    write.has_metadata = request->has_metadata;
    write.context = write.exact ? request->context : GR_CONTEXT_NOTHING;
    gr_held_put_start(node, asker, &request->key, &write,
        asker->timed ? request->timeout : node->config.write_timeout);
}

static void start_get(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_request *request)
{
    struct gr_get_options options = {
        .r = request->r,
        .pr = request->pr,
        .explain = request->op == GR_OP_EXPLAIN,
        .is_strict = request->transaction.is_strict,
        .is_ordered = gr_request_is_ordered(request),
        .scope = request->scope,
        .counted = request->scope.count == 0,
        .bare = request->describes && request->freshness == GR_FRESH_QUORUM,
        .describes = request->describes,
        .totals = gr_decide_needs_total(request),
        .timeout = asker->timed ? request->timeout : node->config.read_timeout,
    };
    if (request->freshness != GR_FRESH_QUORUM)
        gr_get_bounded_start(node, asker, request, &options);
    else
        gr_get_start(node, asker, &request->key, &options);
}

void gr_request_start(struct gr_node *node, const struct gr_request *request)
{
    struct gr_asker asker = gr_asker_client(node, request);
    gr_request_count(node, &asker);
    if (gr_request_has_token(request)) {
        if (node->config.spoken < GR_SPOKEN_TERMS)
            gr_old_token_start(node, &asker, request, gr_solo_start);
        else
            gr_tokens_start(node, &asker, request, gr_transaction_request);
        return;
    }
    if (node->patterns.count > 0 && gr_strict_request_start(node, &asker, request, gr_solo_start))
        return;
    switch (request->op) {
    case GR_OP_GET:
        if (request->freshness != GR_FRESH_QUORUM || !gr_get_batch_add(node, request))
            start_get(node, &asker, request);
        break;
    case GR_OP_EXPLAIN:
        start_get(node, &asker, request);
        break;
    case GR_OP_PUT:
        start_put(node, &asker, request);
        break;
    case GR_OP_UPDATE:
        (gr_update_is_plain(request) ? start_put : gr_solo_route)(node, &asker, request);
        break;
    case GR_OP_SCAN:
        gr_keys_start(node, &asker, request);
        break;
    case GR_OP_DUMP:
        gr_dump_start(node, request);
        break;
    case GR_OP_MOVES:
        gr_moves_request(node, &asker, request);
        break;
    case GR_OP_FLUSH:
        gr_flush_start(node, &asker, request, NULL);
        break;
    case GR_OP_COUNT:
        gr_count_start(node, request);
        break;
    case GR_OP_COMMIT:
    case GR_OP_ABORT:
        gr_unreachable("these name a transaction");
    }
}

// ---- from peers ------------------------------------------------------------------------------

static void send_result(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled)
{
    (void)settled;
    struct gr_message message = {.type = GR_MSG_RESULT, .id = asker->call, .result = result};
    (void)gr_node_send(node, asker->peer, &message);
    if (node->config.service == GR_SERVICE_DRAINING)
        gr_reach_on_result_sent(node, asker->peer);
}

void gr_command_on_command(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    struct gr_instant deadline = gr_instant_after(node->arrived, gr_span_ms(message->deadline_ms));
    node->stats.load++;
    if (gr_instant_reached(node->now, deadline)) {
        gr_probe(&node->probes, GR_PROBE_MESSAGE_LATE);
        return;
    }
    struct gr_asker asker = {.kind = GR_ASKER_HERE,
        .told = send_result,
        .call = message->id,
        .peer = peer,
        .remote = true};
    gr_increments_start(node, &asker, message->command);
}

void gr_command_on_ping(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    gr_reach_on_message(node, peer, message);
    struct gr_message unlock = {.type = GR_MSG_UNLOCK, .id = message->id};
    if (message->id != 0 && !gr_transaction_is_open(node, message->id)) // locks-1
        (void)gr_node_send(node, peer, &unlock);
}
