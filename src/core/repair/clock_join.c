// Joins a peer's clock into the partition clock at the end of an exchange (exchange-1, exchange-3; §4.7).
//
// Owns: nothing.
#include "core/repair/repair.h"

void gr_clock_join_learn(
    struct gr_node *node, uint32_t partition, const struct gr_clock *seen, struct gr_exchange *x)
{
    gr_assert(partition < node->ring->partitions);
    struct gr_partition *p = &node->partition[partition];
    uint32_t copies = x != NULL ? x->copy_count : 0;
    if (copies == 0 && gr_clock_includes(&p->clock, seen)) {
        if (p->strippable) // the offers have closed the gaps
            gr_leftover_soon(node, p);
        return;
    }
    const struct gr_clock_row **row;
    uint32_t count =
        gr_clock_below(&node->scratch, &p->clock, gr_clock_horizon(seen), seen->count, &row);
    gr_clock_join(&p->clock, seen);
    gr_watch_on_learned(p);
    gr_assert(gr_clock_includes(&p->clock, seen));
    p->hashed = false;
    for (uint32_t i = 0; i < seen->count; i++) {
        row[count] = gr_clock_row(&p->clock, seen->row[i].actor);
        count += row[count] != NULL; // else the horizon stands for it
    }
    struct gr_store_write write = gr_holder_row(node, partition, row, count);
    if (copies > 0)
        gr_copy_bring(node, x, &write);
    if (p->awaited_count > 0) // The copies can have contexts too.
        gr_leftover_soon(node, p);
    if (gr_clock_includes(&p->clock, &p->staged))
        gr_staged_clear(p, &write); // staged_copy-4
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_WRITE, .write = &write});
}

void gr_clock_join_report(
    struct gr_node *node, uint32_t partition, uint16_t peer, const struct gr_past *past)
{
    gr_damage_gave(node, partition, peer, past->lacking);
    gr_board_joined(node, partition, peer);
    if (past->ownership == node->partition[partition].ownership)
        gr_source_gave(node, partition, peer, past->lacking, past->passed); // source-3
    gr_horizon_met(node, partition, peer, past->view, past->done);
}

void gr_exchange_learn(struct gr_node *node, uint32_t partition, uint16_t peer,
    const struct gr_clock *seen, const struct gr_past *past)
{
    gr_assert(node->store == GR_OK); // it will hold what is learned
    gr_clock_join_learn(node, partition, seen, NULL);
    gr_clock_join_report(node, partition, peer, past);
}
