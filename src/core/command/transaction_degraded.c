// Tracks what a transaction has learned from degraded reads, and what it may write after that (degraded-6).
//
// Owns: the flags of a transaction for its degraded reads.
#include "core/command/transaction.h"

// A transaction that has written cannot restart.
bool gr_transaction_may_degrade(
    const struct gr_node *node, const struct gr_transaction *tx, const struct gr_request *request)
{
    return !tx->tag.is_strict && gr_degraded_admits(node, request) &&
           (!tx->wrote || tx->is_degraded || node->config.is_available);
}

bool gr_transaction_bars_write(
    const struct gr_node *node, const struct gr_transaction *tx, const struct gr_request *request)
{
    return tx->is_degraded && !node->config.is_available &&
           (tx->has_stale_reply || !gr_degraded_is_safe(request));
}

bool gr_transaction_check_degraded(const struct gr_node *node, struct gr_transaction *tx,
    struct gr_used_key *key, struct gr_decision *decision)
{
    const struct gr_request *request = decision->request;
    if (request->is_rewritten && key->is_degraded && !key->is_ownerless &&
        !tx->is_degraded) { // degraded-7
        key->is_degraded = false;
        key->anyhow = key->is_cleared = true;
    }
    if ((key->is_degraded || key->is_ownerless) && !key->in_dirty.in)
        gr_degraded_check(node, decision, key->is_ownerless);
    if (decision->result.written && gr_transaction_bars_write(node, tx, request))
        return false;
    bool has_reply = request->op == GR_OP_GET ||
                     (request->verb != GR_VERB_LOAD && request->verb != GR_VERB_LOCK);
    if (!key->is_degraded || !has_reply || decision->result.err == GR_ERR_READ_QUORUM)
        return true;
    tx->is_degraded = decision->result.degraded = true;
    tx->has_stale_reply |= !gr_degraded_is_safe(request) || request->verb == GR_VERB_GETEX;
    return gr_degraded_admits(node, request);
}
