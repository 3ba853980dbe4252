// Tells the oracles about agreed writes.
//
// A proposal takes effect only if a majority chooses it, and another one can get its number instead. So a write
// counts as named when a coordinator first sends it to the replicas.
#include "sim/world.h"

struct sim_proposal {
    struct sim_proposal *earlier;
    struct gr_named write;
    struct gr_record record, touched;
    int node;
};

static void note_proposal(struct sim *sim, int node, const struct gr_named *write)
{
    struct gr_arena *arena = &sim->oracle.arena;
    struct sim_proposal *proposal = gr_arena_new(arena, struct sim_proposal);
    *proposal = (struct sim_proposal){.earlier = sim->proposals,
        .write = {.key = gr_key_copy(arena, &write->key), .dot = write->dot, .id = write->id},
        .record = gr_record_copy(arena, write->agreed, false),
        .node = node};
    proposal->write.agreed = &proposal->record;
    proposal->write.seen = proposal->record.context;
    if (write->touched != NULL) {
        proposal->touched = gr_record_copy(arena, write->touched, false);
        proposal->write.touched = &proposal->touched;
    }
    sim->proposals = proposal;
}

// Of equal proposals, the latest is taken.
static const struct gr_named *take_chosen(struct sim *sim, const struct gr_named *write, int *node)
{
    const struct sim_proposal *chosen = NULL;
    for (struct sim_proposal **link = &sim->proposals; *link != NULL;) {
        const struct sim_proposal *proposal = *link;
        if (proposal->write.dot.counter != write->dot.counter ||
            !gr_key_equal(&proposal->write.key, &write->key)) {
            link = &(*link)->earlier;
            continue;
        }
        if (chosen == NULL && gr_record_equal(&proposal->record, write->agreed))
            chosen = proposal;
        *link = proposal->earlier;
    }
    if (chosen == NULL)
        return NULL;
    *node = chosen->node;
    return &chosen->write;
}

const struct gr_named *sim_agreed_named(struct sim *sim, const struct gr_named *write, int *node)
{
    if (write->is_chosen)
        return take_chosen(sim, write, node);
    if (write->id.run == TRANSACTION_TICKET)
        sim_transactions_proposed(sim, write);
    if (write->id.run == STRICT_TICKET)
        sim_strict_named(sim, write);
    else
        note_proposal(sim, *node, write);
    return NULL;
}

// restart-4. The clocks then cover the lost writes, without what those have replaced.
void sim_agreed_restarting(struct sim *sim, uint32_t partition)
{
    for (int key = 0; key < sim->clients.keys; key++)
        if (sim_key_partition(sim, key) == partition)
            sim->oracle.damaged_at[key] = sim_order(sim);
}

static bool has_state(struct sim *sim, int node, uint32_t partition)
{
    struct gr_arena arena = {0};
    struct gr_voter_row row = {0};
    (void)sim_disk_read_voter(&sim->node[node].disk, partition, &arena, &row);
    gr_arena_deinit(&arena);
    return row.state.sequence > 0 || row.promised.number >= GR_EPOCH_SALVAGED;
}

bool sim_agreed_may_lose_disk(struct sim *sim, int node, enum sim_fault fault)
{
    if (fault != SIM_DISK_LOSS && fault != SIM_REMOVAL && fault != SIM_ROLLBACK)
        return true;
    for (uint32_t p = 0; p < sim->ring.partitions; p++) {
        bool is_last = has_state(sim, node, p);
        for (int n = 0; n < sim->node_count && is_last; n++)
            is_last = n == node || !has_state(sim, n, p);
        if (is_last)
            return false;
    }
    return true;
}
