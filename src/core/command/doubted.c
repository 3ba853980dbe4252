// Keeps commands and transactions from using a time that a pause of the machine has outdated (node-6).
//
// A coordinator decides nothing while it doubts its time. A reply that depends on a TTL is checked again
// when it is due, because the answers of the voters may be the first sign of the pause. request/held.c
// keeps the reply of a write until the doubt has ended.
//
// Owns: nothing.
#include "core/command/transaction.h"

bool gr_doubted_admits(const struct gr_node *node, struct gr_request *request)
{
    if (node->doubts_time)
        return false;
    int64_t late_ms = request->ttl_from.ms == 0 ? 0 : node->wall.ms - request->ttl_from.ms;
    if (late_ms > node->config.failover_timeout.ns / gr_span_ms(1).ns) {
        request->expires = gr_ttl_restart(request->expires, request->ttl_from, node->wall);
        request->ttl_from = node->wall;
    }
    return true;
}

struct gr_time_use gr_doubted_use(const struct gr_decision *d)
{
    const struct gr_request *request = d->request;
    struct gr_wall old = d->read.value.expires, new = d->result.expires;
    bool is_relative = request->ttl_from.ms != 0 || request->default_ttl_s != 0;
    bool sets_ttl = d->result.written && is_relative && new.ms != 0 && new.ms != old.ms;
    return (struct gr_time_use){.read = d->now, .valid_until = sets_ttl ? d->now : old};
}

void gr_doubted_check(const struct gr_node *node, struct gr_time_use use, struct gr_result *result)
{
    bool is_answer = result->err == GR_OK || gr_err_info(result->err)->class == GR_CLASS_CALLER;
    if (is_answer && !result->written && gr_node_doubts_use(node, use)) // route-3
        *result = (struct gr_result){.outcome = GR_REJECTED, .err = GR_ERR_BUSY, .now = node->wall};
}

bool gr_doubted_holds(struct gr_node *node, struct gr_transaction *tx)
{
    if (gr_node_trusts_time(node, tx->tag.time) || tx->failure.err != GR_OK)
        return false;
    if (node->doubts_time) {
        gr_timer_set(&node->timers, &tx->call.timer, gr_node_doubt_poll(node));
        return true;
    }
    if (tx->wrote)
        tx->failure = (struct gr_result){.outcome = GR_INDETERMINATE, .err = GR_ERR_TIME_CORRECTED};
    else if (tx->units > 0) // group-4
        gr_transaction_restart_alone(node, tx);
    else
        tx->failure = (struct gr_result){.outcome = GR_REJECTED, .err = GR_ERR_RESTART};
    return false;
}
