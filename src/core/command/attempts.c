// The table of the attempts at transactions that run on this node (§4.5).
//
// Owns: node->transactions. transaction.c removes an attempt when it ends.
#include "core/command/transaction.h"

struct gr_transaction *gr_transaction_find(const struct gr_node *node, uint64_t number)
{
    struct gr_map_node *link = gr_map_first(&node->transactions, number);
    return link == NULL ? NULL : GR_CONTAINER(link, struct gr_transaction, by_number);
}

struct gr_transaction *gr_transaction_begin(
    struct gr_node *node, const struct gr_transaction_tag *tag)
{
    struct gr_transaction *tx = gr_call_new(
        node, GR_CALL_TRANSACTION, sizeof *tx, &(struct gr_asker){0}, node->config.write_timeout);
    tx->tag = *tag;
    tx->tag.declared = NULL;
    tx->w = node->config.w;
    tx->primaries = GR_REPLICAS_MAX;
    gr_map_insert(&node->transactions, &tx->by_number, tag->number);
    return tx;
}

bool gr_transaction_has_begun(struct gr_node *node, const struct gr_request *request)
{
    uint64_t number = request->transaction.number;
    return number != 0 && (gr_transaction_find(node, number) != NULL ||
                              gr_map_first(&node->grouped, number) != NULL);
}

bool gr_transaction_has_failed(struct gr_node *node, uint64_t id)
{
    const struct gr_transaction *tx = gr_call_find(node, GR_CALL_TRANSACTION, id);
    return tx == NULL || tx->failure.err != GR_OK;
}

bool gr_transaction_is_open(struct gr_node *node, uint64_t id)
{
    const struct gr_transaction *tx = gr_call_find(node, GR_CALL_TRANSACTION, id);
    return tx != NULL && !tx->ended;
}

void gr_transaction_restart_alone(struct gr_node *node, struct gr_transaction *tx)
{
    gr_assert(!tx->wrote && !tx->tag.is_alone); // group-4
    gr_probe(&node->probes, GR_PROBE_RESTART_ALONE);
    if (tx->failure.err == GR_OK)
        tx->failure =
            (struct gr_result){.outcome = GR_REJECTED, .err = GR_ERR_RESTART, .alone = true};
}

void gr_transaction_note_time(struct gr_node *node, int64_t time_us)
{
    if (time_us != 0)
        node->time_us = GR_MAX(
            gr_time_if_near(node->time_us, node->wall), gr_time_if_near(time_us, node->wall));
}

int64_t gr_transaction_time(const struct gr_node *node)
{
    return gr_time_if_near(node->time_us, node->wall);
}
