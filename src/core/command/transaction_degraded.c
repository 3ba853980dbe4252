// Tracks what a transaction has learned from degraded reads, and what it may write after that (degraded-6).
// It also applies degraded-4 to the keys that no owner has answered for.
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

// The context of a changed copy has provisional dots, which replace nothing (working-1).
void gr_transaction_describe_read(struct gr_used_key *key, struct gr_decision *d)
{
    if (key->is_ownerless)
        key->is_replaced |=
            key->in_dirty.in ? gr_record_winner(d->seen) != NULL : gr_record_replaces_key(d->seen);
    d->lacks_owners = key->lacks_owners;
    d->is_ownerless = key->is_ownerless;
    d->is_blind = key->is_ownerless && !key->is_replaced;
}

// degraded-4. A limiter may read the key that it has incremented.
static bool admits_blind_step(const struct gr_used_key *key, const struct gr_decision *d)
{
    const struct gr_request *request = d->request;
    if (request->op == GR_OP_GET)
        return key->has_own_total;
    if (request->verb == GR_VERB_EXPIRE || request->verb == GR_VERB_PERSIST)
        return !gr_degraded_deletes(d) && (key->in_dirty.in || d->result.written);
    return gr_degraded_needs_no_owner(request) ||
           (request->verb == GR_VERB_ADD && (d->result.written || d->result.err != GR_OK));
}

static void check_step(const struct gr_node *node, struct gr_used_key *key, struct gr_decision *d)
{
    if (d->is_blind && !node->config.is_available) {
        if (!admits_blind_step(key, d))
            gr_degraded_refuse(d);
        key->has_own_total |= d->result.written && d->request->verb == GR_VERB_ADD;
    } else if ((key->is_degraded || key->is_ownerless) && !key->in_dirty.in) {
        gr_degraded_check(node, d);
    }
    if (d->result.written)
        key->has_ttl = d->result.expires.ms != 0;
}

enum gr_err gr_transaction_check_totals(const struct gr_transaction *tx)
{
    for (struct gr_list_node *at = tx->dirty.first; at != NULL; at = at->after) {
        const struct gr_used_key *key = GR_CONTAINER(at, struct gr_used_key, in_dirty);
        if (key->has_own_total && !key->has_ttl)
            return GR_ERR_READ_QUORUM;
    }
    return GR_OK;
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
    check_step(node, key, decision);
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
