// The keys that a transaction has used: their table, their memory and their changes (§4.5).
//
// Owns: each struct gr_used_key with its working copy and its scan.
#include "core/command/transaction.h"

#include <string.h>

void gr_transaction_account(
    struct gr_node *node, struct gr_transaction *tx, struct gr_used_key *key)
{
    size_t bytes =
        gr_used_key_bytes(&key->key) + key->copy.arena.bytes + gr_exceptions_bytes(key->exceptions);
    size_t weight = gr_transaction_weigh(&key->copy);
    node->memory += bytes - key->accounted;
    tx->weight += weight - key->weight;
    key->accounted = bytes;
    key->weight = weight;
}

void gr_transaction_drop_copy(
    struct gr_node *node, struct gr_transaction *tx, struct gr_used_key *key)
{
    if (key->in_dirty.in)
        gr_list_remove(&tx->dirty, &key->in_dirty);
    gr_working_drop(&key->copy);
    key->counts = key->is_degraded = key->is_cleared = false;
    key->excess = (struct gr_excess){0};
    key->counted.type = GR_TYPE_NONE;
    gr_transaction_account(node, tx, key);
}

struct gr_used_key *gr_transaction_find_key(
    const struct gr_transaction *tx, const struct gr_key *key)
{
    struct gr_map_node *link = gr_map_first(&tx->keys, key->hash);
    while (link != NULL && !gr_key_equal(&((struct gr_used_key *)link)->key, key))
        link = gr_map_again(link);
    return (struct gr_used_key *)link;
}

struct gr_used_key *gr_transaction_add_key(
    struct gr_node *node, struct gr_transaction *tx, const struct gr_request *first)
{
    const struct gr_key *key = &first->key;
    struct gr_used_key *used = gr_hook_memory(NULL, gr_used_key_bytes(key));
    *used = (struct gr_used_key){.key = *key,
        .index = tx->key_count,
        .r = first->r,
        .pr = first->pr,
        .w = first->w,
        .pw = first->pw,
        .dw = first->dw,
        .must_agree = first->must_agree || tx->tag.is_agreed};
    memcpy(used->bytes, key->key.data, key->key.size);
    memcpy(used->bytes + key->key.size, key->bucket.data, key->bucket.size);
    used->key.key.data = used->bytes;
    used->key.bucket.data = used->bytes + key->key.size;
    if (tx->key_count == tx->key_capacity) {
        tx->key_capacity = 2 * tx->key_capacity + 4;
        tx->key = gr_hook_memory(tx->key, tx->key_capacity * sizeof(struct gr_used_key *));
    }
    tx->key[tx->key_count++] = used;
    gr_map_insert(&tx->keys, &used->by_key, key->hash);
    gr_transaction_account(node, tx, used);
    return used;
}

void gr_transaction_forget_keys(struct gr_node *node, struct gr_transaction *tx)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < tx->key_count; i++) {
        struct gr_used_key *key = tx->key[i];
        gr_exceptions_free(key);
        gr_transaction_drop_copy(node, tx, key);
        key->locked = false;
        if (key->steps.count > 0 || (key->was_read && key->has_digest && !tx->ended)) {
            key->index = kept;
            tx->key[kept++] = key;
            continue;
        }
        if (key->in_ready.in)
            gr_list_remove(&tx->ready, &key->in_ready);
        gr_map_remove(&tx->keys, &key->by_key);
        node->memory -= key->accounted;
        gr_hook_memory(key, 0);
    }
    tx->key_count = kept;
    tx->locked = 0;
}

void gr_transaction_wake(struct gr_node *node, struct gr_transaction *tx)
{
    gr_timer_set(&node->timers, &tx->call.timer, node->now);
}

struct gr_command gr_transaction_command(
    const struct gr_transaction *tx, const struct gr_used_key *key, enum gr_command_kind kind)
{
    return (struct gr_command){.kind = kind,
        .request = {.key = key->key,
            .r = key->r,
            .pr = key->pr,
            .w = key->w,
            .pw = key->pw,
            .dw = key->dw,
            .must_agree = key->must_agree},
        .transaction = tx->call.id,
        .age = tx->tag.age,
        .mode = key->mode,
        .stamp = kind == GR_COMMAND_COMMIT ? key->term : 0,
        .local = key->locked && key->local,
        .refusal = key->locked ? key->refusal : GR_OK};
}

void gr_transaction_change(struct gr_node *node, struct gr_transaction *tx, struct gr_used_key *key,
    const struct gr_request *request, const struct gr_record *delta, bool opens)
{
    key->id = request->id;
    key->last = request->last;
    key->only_purges = false;
    key->counts |= request->verb == GR_VERB_ADD;
    gr_moves_note(node, tx, key, request);
    gr_working_apply(&key->copy, &node->scratch, delta, opens);
    if (key->in_dirty.in)
        gr_list_remove(&tx->dirty, &key->in_dirty);
    gr_list_append(&tx->dirty, &key->in_dirty);
    if (!GR_RULE(node, COMMIT_EACH))
        tx->wanted = GR_MAX(tx->wanted, GR_ROUND_KEEP);
}

bool gr_commit_is_sent(struct gr_node *node, uint64_t id)
{
    const struct gr_transaction *tx = gr_call_find(node, GR_CALL_TRANSACTION, id);
    return tx->round == GR_ROUND_RELEASE && !tx->has_scanned &&
           (tx->dirty.count == 0 || (tx->error.err != GR_OK && !tx->wrote));
}
