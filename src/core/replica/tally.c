// Updates the key count, checksum and Merkle tree of a partition after each write (§4.7).
//
// A range that is being scanned (range.c) has its own totals. A write behind its frontier corrects
// them at once, and a write ahead of it is ignored. A write during the read of a page is noted
// until the page shows which writes it includes. Each watch is told too (watch.c).
//
//   tally-1  The totals of a range cover exactly the records below its frontier, in their state
//       after all writes emitted so far.
//
// Owns: the notes of a range, until it is closed. Limits: GR_RANGE_NOTES_MAX notes per range.
#include "core/replica/replica.h"

void gr_node_expect(const struct gr_node *node, const struct gr_key *key, bool again)
{
    uint32_t partition = gr_ring_partition(node->ring, key->slot);
    const struct gr_partition *p = &node->partition[partition];
    gr_map_fetch(&node->cache.map, key->hash, again);
    if (again)
        gr_changes_expect(node, key);
    if (again && p->leaf != NULL) {
        gr_cursor cursor = gr_cursor_of(key->slot, key->hash);
        __builtin_prefetch(&p->leaf[gr_merkle_leaf(node->ring, partition, cursor)], 1);
    }
    __builtin_prefetch(again ? (const void *)p->clock.row : p);
    __builtin_prefetch(&p->coordination.has_promised_self);
    for (size_t at = 64; again && at < sizeof *p; at += 64) // a write uses most of it
        __builtin_prefetch((const uint8_t *)p + at);
}

void gr_tally_add(struct gr_node *node, struct gr_range *range, gr_cursor cursor,
    struct gr_sum before, struct gr_sum after, const struct gr_key_count *counted)
{
    gr_assert(cursor >= range->first && cursor < range->end); // tally-1
    range->sum = gr_sum_add(gr_sum_subtract(range->sum, before), after);
    range->count += counted->keys;
    if (range->leaf == NULL)
        return;
    gr_keyspace_add(&range->keyspace, counted);
    struct gr_sum *leaf = &range->leaf[gr_merkle_leaf(node->ring, range->partition, cursor)];
    *leaf = gr_sum_add(gr_sum_subtract(*leaf, before), after);
}

struct gr_sum gr_tally_hash(
    struct gr_node *node, const struct gr_key *key, const struct gr_record *stored)
{
    struct gr_record hashed = *stored;
    if (!GR_RULE(node, LEAF_WITHOUT_CONTEXT))
        hashed.context = GR_CONTEXT_NOTHING;
    if (!GR_RULE(node, LEAF_WITHOUT_END)) {
        struct gr_sibling *plain = gr_arena_array(&node->scratch, struct gr_sibling, stored->count);
        for (uint32_t i = 0; i < stored->count; i++) {
            plain[i] = stored->sibling[i];
            plain[i].renewed = false;
        }
        hashed.sibling = plain;
    }
    return gr_merkle_hash(&node->scratch, key, &hashed);
}

void gr_tally_mix(struct gr_node *node, const struct gr_key *key, const struct gr_record *stored)
{
    if (gr_bucket_is_hidden(key->bucket))
        return;
    if (gr_bucket_database(key->bucket) != 0)
        node->mixture |= GR_MIXED_BUCKETS;
    for (struct gr_siblings all = {.of = stored}; gr_siblings_next(&all);)
        node->mixture |= all.at->expires.ms != 0 ? GR_MIXED_DUE : 0;
}

static void take_note(struct gr_range *range, const struct gr_range_note *note)
{
    gr_assert(range->note_count == 0 || range->note[range->note_count - 1].number <= note->number);
    if (range->note_count == GR_RANGE_NOTES_MAX) {
        range->overflow = true;
        return;
    }
    gr_assert(range->note_count <= range->note_capacity);
    if (range->note_count == range->note_capacity) {
        range->note_capacity = GR_MAX(range->note_capacity * 2, 64);
        range->note = gr_hook_memory(range->note, range->note_capacity * sizeof *range->note);
    }
    range->note[range->note_count++] = *note;
}

void gr_tally_written(struct gr_node *node, const struct gr_keyop *op, const struct gr_record *old,
    const struct gr_record *record, struct gr_sum before, struct gr_sum after,
    const struct gr_key_count *counted)
{
    gr_assert(counted->keys >= -1 && counted->keys <= 1);
    uint32_t partition = op->partition;
    const struct gr_key *key = &op->key;
    struct gr_partition *p = &node->partition[partition];
    gr_assert(!p->dropping || counted->keys <= 0); // drop-1
    gr_cursor cursor = gr_cursor_of(key->slot, key->hash);
    p->written = node->writes;
    p->count += counted->keys;
    p->sum = gr_sum_add(gr_sum_subtract(p->sum, before), after);
    if (p->leaf != NULL) {
        gr_keyspace_add(&p->keyspace, counted);
        struct gr_sum *leaf = &p->leaf[gr_merkle_leaf(node->ring, partition, cursor)];
        *leaf = gr_sum_add(gr_sum_subtract(*leaf, before), after);
    }
    for (struct gr_list_node *link = p->watches.first; link != NULL; link = link->after)
        gr_watch_on_write(node, GR_CONTAINER(link, struct gr_watch, link), op, old, record);
    for (struct gr_list_node *link = p->ranges.first; link != NULL; link = link->after) {
        struct gr_range *range = GR_CONTAINER(link, struct gr_range, link);
        if (cursor >= range->first && cursor < range->frontier)
            gr_tally_add(node, range, cursor, before, after, counted);
        else if (cursor >= range->frontier && cursor < range->end && range->page != NULL)
            take_note(
                range, &(struct gr_range_note){node->writes, cursor, before, after, *counted});
    }
}
