// Turns the requests of clients for strict keys into commands.
//
//   strict_request-1  Every read and write is a command at the coordinator. Quorums and freshness are ignored.
//       A put acts like a SET or a delete of a string.
//   strict_request-2  A read asks for the key's state like a lock request, and takes no lock. It shows that state at
//       the coordinator's time (execute-8). It does not wait for the write of a single command, because nobody has seen
//       a write that the coordinator's replica lacks (term-1, term-3). It waits for a transaction that may write, whose
//       place in the order its other partitions may already show.
//   strict_request-3  Writes of closed keys are refused.
//   strict_request-4  A put keeps its context (strict_decide-3). The integer of its result is the number of its write,
//       which makes the next context.
//   strict_request-5  A backup that asks for fewer replicas than a majority gets an ordinary read, like its pages.
//
// Owns: the request of a read, in the call's arena.
#include "core/command/command.h"

struct read {
    struct gr_call call;
    struct gr_request request;
};

static bool names_key(const struct gr_request *request)
{
    return request->op == GR_OP_GET || request->op == GR_OP_PUT || request->op == GR_OP_UPDATE;
}

// strict_request-1. The old value is asked for because that refuses a collection, as a put does.
void gr_strict_adapt(const struct gr_node *node, struct gr_request *request)
{
    if (!names_key(request) ||
        gr_patterns_state(&node->patterns, &request->key) != GR_PATTERN_STRICT)
        return;
    if (request->op == GR_OP_PUT) {
        request->op = GR_OP_UPDATE;
        request->verb = request->remove ? GR_VERB_GETDEL : GR_VERB_SET;
        request->want_old = !request->remove;
        request->has_metadata &= !request->remove;
        request->default_ttl_s = request->remove ? 0 : request->default_ttl_s;
        request->scope = (struct gr_scope){0};
    } else {
        request->context = GR_CONTEXT_NOTHING;
    }
    request->r = node->config.r;
    request->w = node->config.w;
    request->pr = request->pw = request->dw = 0;
    request->freshness = GR_FRESH_QUORUM;
    request->for_context = false;
    if (request->transaction.number == 0)
        return;
    request->timeout.ns = 0;   // transaction-5
    request->inherited = true; // The cluster's W can change while a step waits in a group.
}

// strict_request-2.
static void on_read(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled)
{
    (void)settled;
    struct read *read = gr_call_find(node, GR_CALL_STRICT_READ, asker->call);
    gr_assert(read != NULL);
    struct gr_decision decision = {
        .request = &read->request, .dot = gr_draft_dot(1), .result = *result};
    if (result->grant != NULL) {
        decision.seen = &result->grant->state;
        decision.now = result->grant->now;
        gr_decide(node, &decision);
        decision.result.acks = decision.result.primaries = decision.result.needed =
            node->ring->n / 2 + 1;
        if (result->grant->version != 0)
            decision.result.changed_at = gr_changes_time(node, result->grant->age_us);
    }
    gr_asker_tell(node, &read->call.asker, &decision.result, true);
    gr_call_free(node, &read->call);
}

static void start_read(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_request *request)
{
    struct read *read =
        gr_call_new(node, GR_CALL_STRICT_READ, sizeof *read, asker, node->config.read_timeout);
    read->request = gr_request_copy(&read->call.arena, request);
    gr_call_account(node, &read->call);
    node->stats.gets++;
    struct gr_command command = {.kind = GR_COMMAND_LOCK,
        .request = {.key = request->key,
            .scope = request->scope,
            .r = request->r,
            .w = request->w,
            .timeout = request->timeout},
        .transaction = read->call.id,
        .peeks = true};
    struct gr_asker inner = {
        .kind = GR_ASKER_HERE, .told = on_read, .call = read->call.id, .timed = asker->timed};
    gr_route_start(node, &inner, &command, GR_ROUTE_ANY, NULL);
}

bool gr_strict_request_start(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *asked, gr_request_starter *if_paged)
{
    if (asked->op == GR_OP_FLUSH)
        return gr_strict_flush_start(node, asker, asked, if_paged);
    enum gr_pattern_state state =
        names_key(asked) ? gr_patterns_state(&node->patterns, &asked->key) : GR_PATTERN_OFF;
    if (state == GR_PATTERN_OFF || (state == GR_PATTERN_CLOSED && asked->op == GR_OP_GET) ||
        (asked->is_dumped && 2 * asked->r <= node->ring->n) || // strict_request-5
        (asked->op == GR_OP_GET && !GR_RULE(node, STRICT_READS_ORDINARY)))
        return false;
    struct gr_command command = {
        .kind = GR_COMMAND_RUN, .request = *asked, .is_put = asked->op == GR_OP_PUT};
    struct gr_request *request = &command.request;
    gr_strict_adapt(node, request);
    if (state == GR_PATTERN_CLOSED) { // strict_request-3
        if (request->op == GR_OP_UPDATE && gr_verb_only_reads(request->verb))
            return false;
        gr_asker_refuse(node, asker, GR_ERR_STRICT_CLOSED);
    } else if (request->run.size > 1) { // run-4
        gr_asker_refuse(node, asker, GR_ERR_RESTART);
    } else if (request->op == GR_OP_GET) {
        start_read(node, asker, request);
    } else {
        request->id = gr_node_request_id(node, request->id);
        node->stats.puts++;
        if (gr_solo_is_needed(node, asker, request))
            if_paged(node, asker, request);
        else
            gr_route_start(node, asker, &command, GR_ROUTE_ANY, if_paged);
    }
    return true;
}
