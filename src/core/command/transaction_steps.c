// Keeps the requests of a transaction that wait for their key or for a barrier, and frees its state at the end.
//
// Owns: the waiting steps. Their memory counts toward memory_max.
#include "core/command/transaction.h"

struct gr_tx_step *gr_tx_step_first(const struct gr_list *steps)
{
    return steps->first == NULL ? NULL : GR_CONTAINER(steps->first, struct gr_tx_step, link);
}

void gr_tx_step_add(struct gr_node *node, struct gr_list *steps, const struct gr_asker *asker,
    const struct gr_request *request)
{
    struct gr_tx_step *step = gr_hook_memory(NULL, sizeof *step);
    *step = (struct gr_tx_step){.asker = *asker};
    step->request = gr_request_copy(&step->arena, request);
    node->memory += step->arena.bytes;
    gr_list_append(steps, &step->link);
}

void gr_tx_step_free(struct gr_node *node, struct gr_list *steps, struct gr_tx_step *step)
{
    gr_list_remove(steps, &step->link);
    node->memory -= step->arena.bytes;
    gr_arena_deinit(&step->arena);
    gr_hook_memory(step, 0);
}

void gr_tx_step_answer(struct gr_node *node, struct gr_list *steps, struct gr_tx_step *step,
    const struct gr_result *result)
{
    struct gr_result answer = *result;
    gr_asker_tell(node, &step->asker, &answer, true);
    gr_tx_step_free(node, steps, step);
}

void gr_tx_step_make_ready(struct gr_transaction *tx, struct gr_used_key *key)
{
    if (!key->in_ready.in && key->steps.count > 0)
        gr_list_append(&tx->ready, &key->in_ready);
}

void gr_transaction_unlock_all(struct gr_node *node, const struct gr_transaction *tx)
{
    uint64_t told[GR_MEMBERS_MAX / 64] = {0};
    for (uint32_t i = 0; i < tx->key_count; i++) {
        uint16_t member = tx->key[i]->coordinator;
        if (!tx->key[i]->locked || (told[member / 64] >> (member % 64) & 1))
            continue;
        told[member / 64] |= (uint64_t)1 << (member % 64);
        struct gr_message unlock = {.type = GR_MSG_UNLOCK, .id = tx->call.id};
        if (member != node->config.self)
            (void)gr_node_send(node, member, &unlock);
    }
    gr_locks_release_all(
        node, &(struct gr_lock_owner){.transaction = tx->call.id, .member = node->config.self});
}

void gr_transaction_free_state(struct gr_node *node, struct gr_transaction *tx)
{
    for (uint32_t i = 0; i < tx->key_count; i++)
        while (tx->key[i]->steps.count > 0)
            gr_tx_step_free(node, &tx->key[i]->steps, gr_tx_step_first(&tx->key[i]->steps));
    while (tx->barriers.count > 0)
        gr_tx_step_free(node, &tx->barriers, gr_tx_step_first(&tx->barriers));
    tx->ended = true;
    gr_moves_on_end(node, tx);
    gr_transaction_forget_keys(node, tx);
    gr_assert(tx->weight == 0);
    tx->key = gr_hook_memory(tx->key, 0);
    gr_map_deinit(&tx->keys);
    gr_map_remove(&node->transactions, &tx->by_number);
}

void gr_transactions_deinit(struct gr_node *node)
{
    struct gr_map *all = &node->transactions;
    for (uint32_t i = 0; i < all->bucket_count; i++)
        while (all->bucket[i] != NULL)
            gr_transaction_free_state(
                node, GR_CONTAINER(all->bucket[i], struct gr_transaction, by_number));
    gr_map_deinit(all);
    gr_hook_memory(node->usage, 0);
}
