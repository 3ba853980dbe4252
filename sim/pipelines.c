// Pipelined connections and groups of transactions, as the simulated clients see them.
//
// A client sends several blocks at once. They first run as the units of one attempt, and one after the
// other if the core asks for that. All begin at the same time, so only their lane in serial.c orders them.
#include "sim/world.h"

struct sim_tx_op *sim_pipeline_next(struct sim_tx_op *op)
{
    return op->position + 1 < op->pipelined ? op + 1 : NULL;
}

struct sim_tx_op *sim_pipeline_first(struct sim_tx_op *op)
{
    return op->is_combined ? op - op->position : op;
}

// Like a script, an operation leaves out some keys and some elements.
const struct gr_declaration *sim_pipeline_declare(
    const struct sim *sim, const struct sim_tx_op *op, struct gr_arena *arena)
{
    struct gr_declaration *declared = gr_arena_new(arena, struct gr_declaration);
    struct gr_declared_key *key = gr_arena_array(
        arena, struct gr_declared_key, (size_t)SIM_TX_PIPELINE_MAX * SIM_TX_STEPS_MAX);
    declared->key = key;
    declared->units = op->is_combined ? (uint8_t)op->pipelined : 1;
    for (const struct sim_tx_op *unit = op; unit < op + declared->units; unit++) {
        for (const struct sim_tx_step *step = unit->step; step < unit->step + unit->count; step++) {
            struct gr_bytes *name = gr_arena_new(arena, struct gr_bytes);
            *name = gr_bytes(&"abc"[step->name], 1);
            if (step->number % 11 != 3)
                key[declared->count++] = (struct gr_declared_key){sim->transactions.key[step->key],
                    {.name = name,
                        .count = step->type != GR_TYPE_STRING && step->number % 3 != 0,
                        .type = (uint8_t)step->type},
                    step->number % 2 == 0};
        }
    }
    return declared;
}

void sim_pipeline_settle(struct sim_tx_op *last, const struct gr_result *result)
{
    struct gr_unit_outcomes known =
        result->outcomes != NULL ? *result->outcomes : (struct gr_unit_outcomes){0};
    for (struct sim_tx_op *op = sim_pipeline_first(last); op <= last; op++) {
        bool is_done = known.done >> op->tag.unit & 1,
             is_rejected = known.rejected >> op->tag.unit & 1;
        op->err = is_done ? GR_OK : last->err;
        op->outcome = is_done ? GR_DONE : is_rejected ? GR_REJECTED : last->outcome;
    }
}

bool sim_pipeline_shares_commit(const struct sim_tx_op *a, const struct sim_tx_op *b)
{
    return a->group != 0 && a->group == b->group && a->node == b->node && a->life == b->life;
}
