// The commands that a simulated connection sends together: MSET, MGET and pipelines.
//
// The client follows the rules of src/redis/redis_order.c. Where a session would repeat a read, the read is dropped from
// the history.
#include "sim/world.h"

static bool is_read(const struct sim_tx_step *step)
{
    return step->op == GR_OP_GET;
}

static bool is_settled(const struct sim_tx_step *step)
{
    return step->state > SIM_SENT || step->is_ordered;
}

bool sim_run_is_command(const struct sim_tx_step *step)
{
    return !is_read(step) && (step->verb != GR_VERB_SET || step->nx || step->want_old);
}

// The first step of the reads or the plain writes to which that step belongs. Any other command is alone.
static int first_of_run(const struct sim_tx_op *op, int index)
{
    const struct sim_tx_step *step = op->step;
    while (index > 0 && is_read(&step[index - 1]) == is_read(&step[index]) &&
           !sim_run_is_command(&step[index - 1]) && !sim_run_is_command(&step[index]))
        index--;
    return index;
}

bool sim_run_admits(const struct sim_tx_op *op, int index)
{
    for (int i = first_of_run(op, index); i-- > 0;)
        if (!is_settled(&op->step[i]))
            return false;
    return true;
}

struct gr_run_tag sim_run_tag(const struct sim *sim, const struct sim_tx_op *op, int index)
{
    if (op->run == SIM_RUN_NONE || is_read(&op->step[index]) ||
        sim_run_is_command(&op->step[index]))
        return (struct gr_run_tag){};
    bool is_command = op->run == SIM_RUN_COMMAND;
    return (struct gr_run_tag){.number = (uint64_t)((op - sim->transactions.op) * SIM_TX_STEPS_MAX +
                                                    first_of_run(op, index) + 1),
        .size = is_command ? (uint16_t)op->count : 0,
        .continues = is_command && index > 0};
}

// redis_order-2, redis_order-3.
static void drop_outdated_reads(const struct sim *sim, struct sim_tx_op *op)
{
    int64_t floor_ns = 0;
    for (struct sim_tx_step *step = op->step; step < op->step + op->count; step++) {
        if (!is_read(step))
            floor_ns = 0;
        else if (step->sent_ns < floor_ns && op->run == SIM_RUN_PIPELINE)
            step->state = SIM_SKIPPED;
        if (step->state == SIM_ANSWERED)
            floor_ns = GR_MAX(floor_ns, step->changed_ns);
        if (step->state == SIM_SKIPPED)
            floor_ns = sim->now + 1;
    }
    for (int i = 0; i < op->count && op->run == SIM_RUN_COMMAND; i++)
        if (floor_ns > op->step[0].sent_ns)
            op->step[i].state = SIM_SKIPPED;
}

bool sim_run_end(const struct sim *sim, struct sim_tx_op *op)
{
    unsigned outcomes = 0;
    for (int i = 0; i < op->count; i++) {
        if (op->step[i].state != SIM_ANSWERED)
            return false;
        outcomes |= 1U << op->step[i].outcome;
    }
    op->outcome = outcomes == 1U << GR_DONE       ? GR_DONE
                  : outcomes == 1U << GR_REJECTED ? GR_REJECTED
                                                  : GR_INDETERMINATE;
    drop_outdated_reads(sim, op);
    return true;
}
