// Updates the key count, checksum and Merkle tree of a partition after each write (§4.7).
//
// A range that is being scanned (range.c) has its own totals. A write behind its frontier corrects
// them at once, and a write ahead of it is ignored. A write during the read of a page is noted
// until the page shows which writes it includes. In addition, an anti-entropy exchange has a watch
// (struct gr_watch), which lists the keys written since the exchange copied the partition clock.
//
//   tally-1  The totals of a range cover exactly the records below its frontier, in their state
//       after all writes emitted so far.
//
// Owns: notes and watches, until they are closed. Limits: GR_RANGE_NOTES_MAX notes per range, and
// GR_WATCH_BYTES_MAX bytes of keys per watch.
#include "core/replica/replica.h"

#include <string.h>

// ---- watches ---------------------------------------------------------------------------------

void gr_watch_open(
    struct gr_node *node, struct gr_watch *watch, uint32_t partition, uint64_t exchange)
{
    struct gr_partition *p = &node->partition[partition];
    gr_assert(!watch->link.in && p->leaf != NULL);
    gr_assert(gr_sum_equal(gr_merkle_sum(p->leaf, 0, gr_merkle_leaves(node->ring)), p->sum) ||
              !GR_RULE(node, PASS_SKIPPED));
    size_t bytes = gr_merkle_leaves(node->ring) * sizeof *watch->leaf;
    *watch = (struct gr_watch){
        .exchange = exchange,
        .clock = gr_clock_copy(&p->clock),
        .leaf = gr_hook_memory(NULL, bytes),
    };
    memcpy(watch->leaf, p->leaf, bytes);
    gr_list_append(&p->watches, &watch->link);
}

void gr_watch_close(struct gr_node *node, struct gr_watch *watch, uint32_t partition)
{
    if (!watch->link.in)
        return;
    gr_assert(watch->late <= watch->count);
    gr_list_remove(&node->partition[partition].watches, &watch->link);
    gr_clock_deinit(&watch->clock);
    gr_hook_memory(watch->leaf, 0);
    gr_arena_deinit(&watch->arena);
    watch->leaf = NULL;
    watch->count = watch->capacity = 0;
}

static void note_write(struct gr_watch *watch, const struct gr_key *key, const struct gr_dot *dot)
{
    watch->overflow |= watch->arena.bytes >= GR_WATCH_BYTES_MAX;
    if (watch->overflow)
        return;
    gr_assert(watch->count <= watch->capacity);
    struct gr_watch_note *note = (struct gr_watch_note *)watch->note;
    if (watch->count == watch->capacity) {
        watch->capacity = GR_MAX(watch->capacity * 2, 16);
        note = gr_arena_array(&watch->arena, struct gr_watch_note, watch->capacity);
        if (watch->count > 0)
            memcpy(note, watch->note, watch->count * sizeof *note);
        watch->note = note;
    }
    note[watch->count++] =
        (struct gr_watch_note){.key = gr_key_copy(&watch->arena, key), .dot = *dot};
}

void gr_watch_note(struct gr_watch *watch, const struct gr_key *key)
{
    note_write(watch, key, &(struct gr_dot){0});
}

static void watch_write(
    struct gr_watch *watch, const struct gr_keyop *op, const struct gr_record *record)
{
    gr_assert(watch->link.in);
    const struct gr_dot none = {0};
    // The peer has these as well, and their leaves have been compared already.
    if (op->kind == GR_KEYOP_OFFER ? op->peer_call == watch->exchange
                                   : (op->kind == GR_KEYOP_COPY || op->kind == GR_KEYOP_OFFERED) &&
                                         op->call == watch->exchange)
        return;
    const struct gr_dot *noted = &none;
    // Stripping a context brings no sibling. Those of a large key would overflow the watch.
    for (struct gr_siblings all = {.of = record};
         op->kind != GR_KEYOP_RESTRIP && gr_siblings_next(&all);) {
        if (gr_dot_equal(noted, &all.at->dot) || gr_clock_has(&watch->clock, &all.at->dot))
            continue;
        noted = &all.at->dot;
        note_write(watch, &op->key, noted);
    }
    if (noted == &none)
        note_write(watch, &op->key, &none);
}

void gr_watch_on_head(struct gr_node *node, const struct gr_keyop *op)
{
    uint64_t exchange = op->kind == GR_KEYOP_OFFER ? op->peer_call : op->call;
    for (struct gr_list_node *link = node->partition[op->partition].watches.first; link != NULL;
         link = link->after) {
        struct gr_watch *watch = GR_CONTAINER(link, struct gr_watch, link);
        struct gr_watch_note *note = (struct gr_watch_note *)watch->note;
        for (uint32_t i = 0; i < watch->count && watch->exchange == exchange && watch->late == 0;
             i++)
            note[i].covered |= note[i].dot.counter != 0 && gr_key_equal(&note[i].key, &op->key) &&
                               gr_context_covers(&op->incoming.context, &note[i].dot);
    }
}

const struct gr_key *gr_watch_late(
    struct gr_node *node, struct gr_watch *watch, const struct gr_clock *theirs)
{
    gr_assert(watch->late <= watch->count);
    while (watch->late < watch->count) {
        const struct gr_watch_note *note = &watch->note[watch->late++];
        if (note->dot.counter == 0 || !(note->covered || gr_clock_has(theirs, &note->dot)))
            continue;
        gr_probe(&node->probes, GR_PROBE_EXCHANGE_LATE);
        if (GR_RULE(node, LATE_UNOFFERED))
            return &note->key;
    }
    return NULL;
}

// ---- sums ------------------------------------------------------------------------------------

void gr_node_expect(const struct gr_node *node, const struct gr_key *key, bool again)
{
    uint32_t partition = gr_ring_partition(node->ring, key->slot);
    const struct gr_partition *p = &node->partition[partition];
    gr_map_fetch(&node->cache.map, key->hash, again);
    if (again && p->leaf != NULL) {
        gr_cursor cursor = gr_cursor_of(key->slot, key->hash);
        __builtin_prefetch(&p->leaf[gr_merkle_leaf(node->ring, partition, cursor)], 1);
    }
    __builtin_prefetch(again ? (const void *)p->clock.row : p);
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

void gr_tally_written(struct gr_node *node, const struct gr_keyop *op,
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
        if (GR_RULE(node, KEYSPACE_STALE))
            gr_keyspace_add(&p->keyspace, counted);
        struct gr_sum *leaf = &p->leaf[gr_merkle_leaf(node->ring, partition, cursor)];
        *leaf = gr_sum_add(gr_sum_subtract(*leaf, before), after);
    }
    for (struct gr_list_node *link = p->watches.first; link != NULL; link = link->after)
        watch_write(GR_CONTAINER(link, struct gr_watch, link), op, record);
    for (struct gr_list_node *link = p->ranges.first; link != NULL; link = link->after) {
        struct gr_range *range = GR_CONTAINER(link, struct gr_range, link);
        if (cursor >= range->first && cursor < range->frontier)
            gr_tally_add(node, range, cursor, before, after, counted);
        else if (cursor >= range->frontier && cursor < range->end && range->page != NULL)
            take_note(
                range, &(struct gr_range_note){node->writes, cursor, before, after, *counted});
    }
}
