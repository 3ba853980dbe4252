// Makes one node slow for many seconds, so that its peers demote it (core/health.c).
//
//   impairments-1  A narrow link queues the messages of all peers together, for at most QUEUE_MS.
//   impairments-2  In a run without other faults, a request must not fail because of that node from MASKED_MS
//       after the slowness began (progress-12).
#include "sim/world.h"

enum { STORE_MS = 400, BYTES_PER_S = 1000, QUEUE_MS = 1500, MASKED_MS = 5000 };

static const char *const names[SIM_IMPAIRMENTS] = {"slow reads", "slow syncs",
    "a narrow link to it", "a narrow link from it", "a tenth of the time to run"};

static bool has(const struct sim *sim, int node, enum sim_impairment_kind kind)
{
    const struct sim_impairment *impairment = &sim->node[node].impairment;
    return impairment->kind == kind && sim->now < impairment->until;
}

void sim_impair(struct sim *sim, int node, const struct sim_action *action)
{
    struct sim_node *host = &sim->node[node];
    host->impairment = (struct sim_impairment){.kind = action->draw[1] % SIM_IMPAIRMENTS,
        .since = sim->now,
        .until = sim->now + action->lasts_ms * MS,
        .delay_ns = STORE_MS * (int64_t)MS,
        .period_ns = (int64_t)(100 + action->draw[2] % 900) * MS};
    // What was delayed may arrive after the end.
    host->bad_at = GR_MAX(host->bad_at, host->impairment.until + QUEUE_MS * (int64_t)MS);
    sim_tell(sim, "node %d has %s", node, names[host->impairment.kind]);
}

void sim_end_impairment(struct sim *sim, int node)
{
    struct sim_node *host = &sim->node[node];
    host->impairment.until = GR_MIN(host->impairment.until, sim->now);
    if (host->impairment.since != 0)
        host->bad_at = GR_MAX(host->bad_at, host->impairment.until + QUEUE_MS * (int64_t)MS);
}

int64_t sim_impaired_store_ns(const struct sim *sim, int node, enum sim_impairment_kind kind)
{
    return has(sim, node, kind) ? sim->node[node].impairment.delay_ns : 0;
}

// impairments-1.
int64_t sim_impaired_link_ns(struct sim *sim, int from, int to, size_t bytes)
{
    if (!has(sim, from, SIM_NARROW_OUT) && !has(sim, to, SIM_NARROW_IN))
        return 0;
    int64_t *free_at = &sim->node[has(sim, from, SIM_NARROW_OUT) ? from : to].impairment.free_at;
    *free_at = GR_MAX(*free_at, sim->now) + (int64_t)bytes * 1000 * MS / BYTES_PER_S;
    *free_at = GR_MIN(*free_at, sim->now + QUEUE_MS * (int64_t)MS);
    return *free_at - sim->now;
}

int64_t sim_impaired_pause_ns(const struct sim *sim, int node)
{
    const struct sim_impairment *impairment = &sim->node[node].impairment;
    if (!has(sim, node, SIM_STARVED))
        return 0;
    int64_t phase = (sim->now - impairment->since) % impairment->period_ns;
    return phase < impairment->period_ns / 10 ? 0 : impairment->period_ns - phase;
}

// impairments-2.
bool sim_must_mask(const struct sim *sim, int64_t issued_ns)
{
    for (int n = 0; n < sim->node_count && sim->plan.on == 1U << SIM_IMPAIRED; n++) {
        const struct sim_impairment *impairment = &sim->node[n].impairment;
        if (issued_ns >= impairment->since + MASKED_MS * (int64_t)MS &&
            sim->now < impairment->until)
            return true;
    }
    return false;
}
