// Reads a key of this replica from the cache or the store, and completes the record with the
// partition clock (replica-1, replica-7, replica-10; §4.5).
//
// Owns: nothing.
#include "core/replica/replica.h"

void gr_replica_read(struct gr_node *node, struct gr_keyop *op)
{
    gr_assert(op->ticket == 0 && !op->link.in);
    gr_assert(op->latch->holder == op || op->latch->readers > 0); // it keeps the latch
    if (op->latch->is_hidden && gr_keyop_is_reader(op)) {         // pending_write-1
        gr_list_append(&op->latch->waiting, &op->link);
        return;
    }
    op->ticket = gr_node_id(node);
    op->version = op->latch->version;
    gr_map_insert(&node->keyops, &op->by_ticket, op->ticket);
    node->stats.replica_reads++;
    struct gr_scope scope = op->repages ? GR_SCOPE_ALL : op->scope;
    if (scope.section != NULL)
        scope.section = gr_ranks_plan(node, &op->key, &scope);
    if (gr_large_read_is_capped(op))
        scope.flags |= GR_SCOPE_CAPPED;
    if (!gr_keyop_is_reader(op))
        scope.flags |= GR_SCOPE_BOUNDS | (op->repages ? GR_SCOPE_UNPAGED : 0) |
                       (op->unreadable ? GR_SCOPE_REMAINS : 0);
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_READ,
                           .ticket = op->ticket,
                           .key = op->key,
                           .bare = op->bare,
                           .scope = &scope});
}

// replica-10, floors-3.
struct gr_record gr_replica_part(struct gr_node *node, uint32_t partition,
    const struct gr_record *stored, const struct gr_scope *scope)
{
    bool all =
        stored->folder == NULL || gr_record_is_part(stored) || node->partition[partition].unswept;
    return all ? *stored : gr_folder_part(&node->scratch, stored, scope);
}

// The filled state of a record as it is stored now. `kept`: the partition may be shown (replica-7).
enum gr_err gr_replica_fill(struct gr_node *node, uint32_t partition, const struct gr_key *key,
    bool kept, bool reads, const struct gr_record *stored, struct gr_record *ret)
{
    const struct gr_partition *p = &node->partition[partition];
    if (!kept)
        return GR_ERR_NOT_OWNER;
    if (reads && p->damage != NULL && GR_RULE(node, DAMAGE_VOTES))
        return GR_ERR_CORRUPT; // unknown, never absent (damage-2)
    *ret = GR_RULE(node, NO_FILL) ? gr_record_fill(&node->scratch, stored, &p->clock) : *stored;
    gr_floors_cut(node, partition, key, ret);
    return GR_OK;
}

// Both the cache and an inline row return elements with their values.
static struct gr_record read_part(struct gr_node *node, uint32_t partition,
    const struct gr_record *stored, const struct gr_scope *scope, bool bare)
{
    struct gr_record part = gr_replica_part(node, partition, stored, scope);
    return bare && part.folder != NULL ? gr_record_copy(&node->scratch, &part, true) : part;
}

bool gr_replica_glance(struct gr_node *node, const struct gr_key *key, const struct gr_scope *scope,
    bool bare, struct gr_record *ret)
{
    uint32_t partition = gr_ring_partition(node->ring, key->slot);
    struct gr_record stored;
    if (gr_key_is_hidden(node, key) ||
        !gr_cache_find(node, key, bare ? GR_CACHE_BARE : GR_CACHE_WHOLE, &stored) ||
        gr_staged_here(&node->partition[partition], &stored, NULL))
        return false;
    stored = read_part(node, partition, &stored, scope, bare);
    return gr_replica_fill(
               node, partition, key, gr_holder_shows(node, partition), true, &stored, ret) == GR_OK;
}

uint64_t gr_replica_fingerprint(struct gr_node *node, const struct gr_key *key,
    enum gr_cache_values values, struct gr_record *ret)
{
    uint32_t partition = gr_ring_partition(node->ring, key->slot);
    const struct gr_partition *p = &node->partition[partition];
    bool shown = gr_holder_shows(node, partition) && p->damage == NULL && !p->unswept &&
                 p->staged.count == 0 && !gr_key_is_hidden(node, key);
    return shown ? gr_cache_fingerprint(node, key, values, ret) : 0;
}

void gr_replica_show(
    struct gr_node *node, struct gr_keyop *op, enum gr_err status, const struct gr_record *stored)
{
    gr_assert(gr_keyop_is_reader(op));
    struct gr_record filled = GR_RECORD_NOTHING;
    bool reads = op->kind == GR_KEYOP_READ;
    bool kept = reads && !op->repairs ? gr_holder_shows(node, op->partition)
                                      : gr_holder_has(node, op->partition);
    const struct gr_partition *p = &node->partition[op->partition];
    struct gr_record value;
    if (status == GR_OK && gr_staged_here(p, stored, NULL)) {
        value = gr_staged_value(node, p, &op->key, stored);
        stored = &value;
    }
    if (status == GR_OK) {
        struct gr_record part = read_part(node, op->partition, stored, &op->scope, op->bare);
        status = gr_replica_fill(node, op->partition, &op->key, kept, reads, &part, &filled);
        if (op->wants_pages && (!gr_record_is_part(stored) || gr_record_is_paged(stored)))
            op->pages = gr_pages_of(&node->scratch, &op->key, stored);
    }
    gr_assert(op->to->shown != NULL);
    op->to->shown(node, op, status, &filled);
}
