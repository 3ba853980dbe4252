// Keeps the copies of a transfer invisible until the partition clock has their writes (§4.9).
//
// A stored record omits the context that its clock implies. A new owner stores the source's records as they are, long
// before it can join the source's clock (repair/copy.c). Until then such a record is a staged copy. It counts in
// the Merkle tree, so a later exchange finds it equal. test/model/transfer.py is the specification.
//
//   staged_copy-1  The join of the sources' clocks is stored with the copies. A staged copy is an inline record without a
//       context. That clock has one of its dots, and the partition clock does not.
//   staged_copy-2  A staged copy counts as no record. A write replaces it, and the key is then late (exchange-6).
//   staged_copy-3  While its exchange runs, a copy in a leaf that has been verified and compared counts as a record with the
//       source's context. Writes therefore cannot postpone the join.
//   staged_copy-4  The stored clock is deleted when the partition clock includes it, or is reset.
//
// Owns: p->staged.
#include "core/replica/replica.h"

bool gr_staged_is_copy(const struct gr_record *stored, const struct gr_clock *clock,
    const struct gr_clock *staged, const struct gr_dot *pending)
{
    if (staged->count == 0 ||
        (stored->folder != NULL && stored->folder->layout != GR_ROWS_INLINE) ||
        gr_folder_has_context(stored))
        return false;
    for (struct gr_siblings all = {.of = stored}; gr_siblings_next(&all);) {
        const struct gr_dot *dot = &all.at->dot;
        if (!gr_clock_has(clock, dot) && gr_clock_has(staged, dot) &&
            (pending == NULL || !gr_dot_equal(dot, pending))) // pending_write-4
            return true;
    }
    return false;
}

bool gr_staged_fits(
    const struct gr_node *node, const struct gr_record *record, const struct gr_clock *source)
{
    bool fits = !gr_folder_has_context(record), has_sibling = false;
    for (struct gr_siblings all = {.of = record}; fits && gr_siblings_next(&all);) {
        has_sibling = true;
        fits = gr_clock_base(source, all.at->dot.actor) >= all.at->dot.counter;
    }
    return fits && has_sibling &&
           (record->folder == NULL ||
               gr_write_layout(node, &GR_RECORD_NOTHING, record) == GR_ROWS_INLINE);
}

struct gr_record gr_staged_value(struct gr_node *node, const struct gr_partition *p,
    const struct gr_key *key, const struct gr_record *copy)
{
    bool is_compared = gr_cursor_of(key->slot, key->hash) < p->source_end;
    if (!is_compared || !gr_staged_fits(node, copy, p->source)) { // staged_copy-2
        gr_probe(&node->probes, GR_PROBE_STAGED_HIDDEN);
        return GR_RECORD_NOTHING;
    }
    gr_probe(&node->probes, GR_PROBE_STAGED_USED);
    struct gr_record record = *copy; // staged_copy-3
    record.context = gr_clock_fill(&node->scratch, p->source);
    return record;
}

const struct gr_record *gr_staged_replace(
    struct gr_node *node, struct gr_keyop *op, const struct gr_record *copy)
{
    struct gr_record *value = gr_arena_new(&node->scratch, struct gr_record);
    *value = gr_staged_value(node, &node->partition[op->partition], &op->key, copy);
    op->replaces_staged |= gr_record_empty(value);
    return value;
}

void gr_staged_add(
    struct gr_partition *p, const struct gr_clock *source, struct gr_store_write *write)
{
    if (p->staged.count > 0 && gr_clock_includes(&p->staged, source))
        return;
    gr_clock_join(&p->staged, source);
    write->staged = &p->staged;
}

void gr_staged_clear(struct gr_partition *p, struct gr_store_write *write)
{
    if (p->staged.count == 0)
        return;
    gr_clock_deinit(&p->staged);
    write->staged = &p->staged;
}
