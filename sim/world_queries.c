// What the clients and the oracles ask of the simulated world, and what they report to it.
#include <stdarg.h>
#include <stdio.h>

#include "base/hash.h"
#include "sim/world.h"

const struct sim_plan *sim_plan_of(const struct sim *sim)
{
    return &sim->plan;
}

int sim_ops_max(const struct sim *sim)
{
    return sim->live ? SIM_OPS_MAX : sim->plan.ops;
}

int sim_node_count(const struct sim *sim)
{
    return sim->node_count;
}

int sim_replicas(const struct sim *sim)
{
    return sim->ring.n;
}

uint32_t sim_key_partition(const struct sim *sim, int key)
{
    return gr_ring_partition(&sim->ring, sim->clients.key[key].slot);
}

bool sim_node_up(const struct sim *sim, int node)
{
    return sim->node[node].node != NULL && sim->node[node].paused_until <= sim->now;
}

struct gr_instant sim_now(const struct sim *sim)
{
    return (struct gr_instant){sim->now};
}

struct gr_wall sim_wall(const struct sim *sim)
{
    // The expiry index has one-minute steps. The first step ends after 40, 20, 13 or 6 seconds.
    static const int64_t later[] = {0, 20000, 27000, 34000};
    return (struct gr_wall){1700000000000 + later[sim->plan.seed % 4] + sim->now / MS};
}

int64_t sim_skew_ms_max(const struct sim *sim)
{
    return sim->skew_ms_max;
}

uint64_t sim_order(const struct sim *sim)
{
    return sim->report->events;
}

bool sim_verbose(const struct sim *sim)
{
    return sim->options->verbose;
}

void sim_tell(const struct sim *sim, const char *format, ...)
{
    if (!sim->options->verbose)
        return;
    printf("%9.3f  ", (double)sim->now / MS);
    va_list args;
    va_start(args, format);
    vprintf(format, args);
    va_end(args);
    putchar('\n');
}

bool sim_holds(struct sim *sim, int n, const struct sim_op *op, const struct gr_dot *dot)
{
    struct sim_node *host = &sim->node[n];
    return !host->suspect[op->key] && sim_disk_covers(&host->disk, op->partition, dot);
}

bool sim_has_seen(const struct sim *sim, int n, uint32_t partition, const struct gr_dot *dot)
{
    return gr_clock_has(gr_node_clock(sim->node[n].node, partition), dot);
}

bool sim_has_reset(struct sim *sim, int n, uint32_t partition, const struct gr_dot *dot)
{
    return sim->node[n].node != NULL && !sim_has_seen(sim, n, partition, dot) &&
           sim_disk_covers(&sim->node[n].disk, partition, dot);
}

bool sim_was_suspect(const struct sim *sim, int key, uint64_t since)
{
    bool any = false;
    for (int n = 0; n < sim->node_count; n++)
        any |= sim->node[n].suspect[key] || sim->node[n].found[key] > since;
    return any;
}

enum gr_durability sim_durability(const struct sim *sim)
{
    return sim->plan.durability;
}

uint64_t sim_written(const struct sim *sim, int node)
{
    return sim->node[node].disk.applied;
}

void sim_count(struct sim *sim, enum sim_subject subject, enum sim_verdict verdict)
{
    sim->report->verdicts.count[subject][verdict]++;
}

void sim_note(struct sim *sim, uint64_t number)
{
    uint64_t pair[2] = {sim->report->digest, number};
    sim->report->digest = gr_hash64(gr_bytes(pair, sizeof pair), 0);
}
