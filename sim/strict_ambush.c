// Aims faults at the agreement on strict writes.
//
// Faults at random moments rarely meet a round in progress. In half of the runs, the write of a voter row
// therefore sometimes adds an action to the plan, which begins within about one sync or one message.
// A run without a pattern also strikes the first owner of a key while it has a command.
#include "sim/world.h"

enum { GAP_MS = 250, LASTS_MS_MAX = 900, RECOVERY_MS = 600 };

static uint64_t below(struct sim *sim, uint64_t bound)
{
    return gr_random_below(&sim->strict.random, bound);
}

// `whom` is a node, or for a split the nodes of one side minus 1 (faults.c).
// Returns how long the fault lasts, in ms.
static int64_t add(struct sim *sim, enum sim_fault fault, uint64_t whom, int64_t delay_ns)
{
    enum { AT_ONCE = 999 };
    struct sim_plan *plan = &sim->plan;
    if (plan->action_count == SIM_ACTIONS_MAX || (sim->options->edit.without >> fault & 1))
        return 0;
    plan->action[plan->action_count] = (struct sim_action){.fault = fault,
        .lasts_ms = 1 + (int64_t)below(sim, LASTS_MS_MAX),
        .draw = {
            whom, fault == SIM_CRASH ? AT_ONCE : below(sim, UINT32_MAX), below(sim, UINT32_MAX)}};
    sim_push(sim, FAULT, -1, delay_ns)->ticket = (uint64_t)plan->action_count++;
    return plan->action[plan->action_count - 1].lasts_ms;
}

void sim_strict_ambush(struct sim *sim, int node)
{
    struct sim_strict *strict = &sim->strict;
    if (strict->ambushes == 0 || strict->guaranteed_ns == 0 || sim->core != 0 ||
        sim->now < strict->ambush_ns || !gr_random_chance(&strict->random, strict->ambushes))
        return;
    strict->ambush_ns = sim->now + GAP_MS * (int64_t)MS;
    int64_t us_max = below(sim, 2) == 0 ? 50 : sim->plan.sync_us_max + sim->plan.delay_us_max;
    int64_t delay_ns = sim_within(&strict->random, 1, us_max);
    uint64_t dice = below(sim, 16), all = (1U << sim->node_count) - 1;
    if (dice < 8 && sim->node_count > 1)
        add(sim, dice < 6 ? SIM_SPLIT : SIM_ONE_WAY,
            dice % 6 == 0 ? below(sim, all - 1) : (1U << node) - 1, delay_ns);
    else if (dice < 10)
        add(sim, SIM_PAUSE, (uint64_t)node, delay_ns);
    else if (dice < 15)
        for (int n = 0; n < sim->node_count; n++) { // from 13 on, most nodes lose power together
            if (n == node || (dice >= 13 && below(sim, 4) > 0))
                add(sim, SIM_CRASH, (uint64_t)n, delay_ns);
        }
    else
        add(sim, below(sim, 2) == 0 ? SIM_DISK_LOSS : SIM_MEMBERS, (uint64_t)node, delay_ns);
}

// In a mild run, each fault ends well before the next one begins, so every node soon finds a majority.
void sim_strict_ambush_command(struct sim *sim, const struct sim_strict_op *op)
{
    struct sim_strict *strict = &sim->strict;
    if (!strict->is_conditional || (!strict->is_mild && strict->ambushes == 0) || sim->core != 0 ||
        sim->now < GR_MAX(strict->ambush_ns, RECOVERY_MS * (int64_t)MS) || below(sim, 4) > 0)
        return;
    uint16_t owner = gr_ring_owners(&sim->ring, strict->tag[op->tag].partition[op->step[0].key])[0];
    int64_t delay_ns = sim_within(&strict->random, 1, 2 * (int64_t)sim->plan.delay_us_max);
    int64_t lasts_ms = add(sim, below(sim, 4) == 0 ? SIM_CRASH : SIM_PAUSE, owner, delay_ns);
    strict->ambush_ns = sim->now + (lasts_ms + (strict->is_mild ? RECOVERY_MS : GAP_MS)) * MS;
}
