// Counts the acknowledgements of a transaction's writes, which WAIT and WAITAOF report (§4.5).
//
// This implements commit-5. Acknowledgements also arrive after the transaction's reply.
//
// Owns: the counts, in the arena of the transaction's call.
#include <string.h>

#include "core/command/transaction.h"

static uint8_t lowest(const uint32_t *writes)
{
    uint8_t count = 0;
    while (count < GR_REPLICAS_MAX && writes[count] == 0)
        count++;
    return count;
}

struct gr_acks gr_commit_acks(const struct gr_transaction *tx)
{
    return (struct gr_acks){lowest(tx->acked), lowest(tx->synced)};
}

bool gr_commit_is_settled(const struct gr_node *node, const struct gr_transaction *tx)
{
    return lowest(tx->synced) >= node->ring->n;
}

uint32_t gr_commit_add_write(struct gr_node *node, struct gr_transaction *tx)
{
    if (tx->write_count == tx->write_capacity) {
        tx->write_capacity = 2 * tx->write_capacity + 8;
        struct gr_acks *write = gr_arena_array(&tx->call.arena, struct gr_acks, tx->write_capacity);
        if (tx->write_count > 0)
            memcpy(write, tx->write, tx->write_count * sizeof *write);
        tx->write = write;
        gr_call_account(node, &tx->call);
    }
    tx->write[tx->write_count++] = (struct gr_acks){0};
    tx->acked[0]++;
    tx->synced[0]++;
    return tx->write_count;
}

static void raise_count(uint32_t *writes, uint8_t *count, uint8_t to)
{
    writes[*count]--;
    *count = GR_MAX(*count, GR_MIN(to, GR_REPLICAS_MAX));
    writes[*count]++;
}

void gr_commit_acked(
    struct gr_node *node, uint64_t transaction, uint64_t write, uint8_t acks, uint8_t durable)
{
    struct gr_transaction *tx = gr_call_find(node, GR_CALL_TRANSACTION, transaction);
    if (tx == NULL || write == 0 || write > tx->write_count)
        return;
    struct gr_acks before = gr_commit_acks(tx);
    raise_count(tx->acked, &tx->write[write - 1].acks, acks);
    raise_count(tx->synced, &tx->write[write - 1].durable, durable);
    struct gr_acks after = gr_commit_acks(tx);
    if (!tx->ended || (after.acks == before.acks && after.durable == before.durable))
        return;
    const struct gr_asker *asker = &tx->call.asker;
    if (asker->later != NULL)
        asker->later(node, asker, after.acks, after.durable, gr_commit_is_settled(node, tx));
    else
        gr_command_acked(node, 0, asker->ticket, after.acks, after.durable);
    if (gr_commit_is_settled(node, tx))
        gr_call_free(node, &tx->call);
}

void gr_command_acked(
    struct gr_node *node, uint64_t transaction, uint64_t ticket, uint8_t acks, uint8_t durable)
{
    if (transaction != 0)
        gr_commit_acked(node, transaction, ticket, acks, durable);
    else
        gr_node_emit(
            node, &(struct gr_effect){.type = acks == 0 ? GR_EFFECT_ORDERED : GR_EFFECT_ACKED,
                      .ticket = ticket,
                      .acks = acks,
                      .durable = durable});
}
