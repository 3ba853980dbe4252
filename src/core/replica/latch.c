// Allocates key operations and the per-key latches, which admit one writer at a time (replica-1; §4.5).
//
// A latch exists only while an operation on its key is in flight, or the key is locked (lock.c):
//
//   created by the first operation -> (writer, queue, readers) -> nothing in flight -> freed
//
// Owns: the latches and their keys. Limits: at most one latch per key operation, lock
// and unanswered write.
#include "core/replica/replica.h"

#include <string.h>

enum { ONE_SIBLING_BYTES = 384 }; // what a record with one takes beside its value, and a few dots

struct gr_keyop *gr_keyop_new(
    struct gr_node *node, enum gr_keyop_kind kind, const struct gr_key *key, size_t bytes)
{
    bool has_room = node->keyop_count < 2 * node->config.calls_max &&
                    node->memory + bytes <= node->config.memory_max;
    return has_room ? gr_keyop_force(node, kind, key, bytes) : NULL;
}

struct gr_keyop *gr_keyop_force(
    struct gr_node *node, enum gr_keyop_kind kind, const struct gr_key *key, size_t bytes)
{
    gr_assert((unsigned)kind <= GR_KEYOP_HINT);
    struct gr_keyop *op = gr_hook_memory(NULL, sizeof *op);
    *op = (struct gr_keyop){
        .kind = kind, .scope.all = true, .since = node->arrived, .deadline = GR_NEVER};
    gr_arena_reserve(&op->arena, bytes + key->key.size + key->bucket.size + ONE_SIBLING_BYTES);
    op->key = gr_key_copy(&op->arena, key);
    op->partition = gr_ring_partition(node->ring, key->slot);
    node->keyop_count++;
    return op;
}

void gr_keyop_free(struct gr_node *node, struct gr_keyop *op)
{
    gr_assert(op->ticket == 0 && !op->link.in && node->keyop_count > 0);
    gr_assert(node->memory >= op->arena.bytes);
    node->keyop_count--;
    node->memory -= op->arena.bytes + op->reserved;
    gr_arena_deinit(&op->arena);
    gr_hook_memory(op, 0);
}

void gr_latch_free(struct gr_node *node, struct gr_latch *latch)
{
    gr_assert(latch->queue.count == 0);
    gr_map_remove(&node->latches, &latch->link);
    gr_hook_memory(latch, 0);
}

static bool is_needed(const struct gr_latch *latch)
{
    return latch->holder != NULL || latch->queue.count > 0 || latch->readers > 0 ||
           gr_latch_is_taken(latch) || latch->blocked.count > 0 || latch->pending.count > 0 ||
           latch->in_gate.in || latch->prepared != NULL;
}

struct gr_latch *gr_latch_find(struct gr_node *node, const struct gr_key *key)
{
    for (struct gr_map_node *link = gr_map_first(&node->latches, key->hash); link != NULL;
        link = gr_map_again(link)) {
        struct gr_latch *latch = GR_CONTAINER(link, struct gr_latch, link);
        if (gr_key_equal(&latch->key, key)) {
            gr_assert(is_needed(latch));
            return latch;
        }
    }
    return NULL;
}

struct gr_latch *gr_latch_of(struct gr_node *node, const struct gr_key *key)
{
    struct gr_latch *latch = gr_latch_find(node, key);
    if (latch != NULL)
        return latch;
    latch = gr_hook_memory(NULL, sizeof *latch + key->key.size + key->bucket.size);
    *latch = (struct gr_latch){.key = *key};
    uint8_t *bytes = latch->bytes;
    memcpy(bytes, key->key.data, key->key.size);
    memcpy(bytes + key->key.size, key->bucket.data, key->bucket.size);
    latch->key.key = gr_bytes(bytes, key->key.size);
    latch->key.bucket = gr_bytes(bytes + key->key.size, key->bucket.size);
    gr_map_insert(&node->latches, &latch->link, key->hash);
    return latch;
}

void gr_latch_rest(struct gr_node *node, struct gr_latch *latch)
{
    if (!is_needed(latch))
        gr_latch_free(node, latch);
}

// Whoever asked still waits. A key that is written all the time must not keep a reader for ever.
bool gr_keyop_is_wanted(struct gr_node *node, const struct gr_keyop *op)
{
    return op->to->is_wanted != NULL ? op->to->is_wanted(node, op)
                                     : !gr_instant_reached(node->now, op->deadline);
}
