// Simulates the retirement of old actors for version-vector pruning. One node announces it, and each
// other node learns of it after its own delay (rings.c).
//
//   sim-horizon-1  Actor numbers count hundredths of a second here, so that one run can contain many
//       retirements.
#include "sim/world.h"

enum { ALONE_MS = 1000 };
#define TICK_NS (10 * MS)
#define MARGIN  ((uint64_t)50)

static uint64_t number_now(const struct sim *sim, int n)
{
    const struct sim_node *host = &sim->node[n];
    uint64_t now = host->behind ? 0 : (uint64_t)(sim->now / TICK_NS);
    return gr_actor_next(host->config.called, now, host->knows);
}

static struct gr_actor next_actor(const struct sim *sim, int n, uint64_t bits)
{
    const struct sim_node *host = &sim->node[n];
    if (host->config.actor.store == host->store && sim->options->canary == GR_CANARY_SAME_ACTOR)
        return host->config.actor;
    return (struct gr_actor){host->store, number_now(sim, n) << 32 | (bits & 0xffffffff)};
}

void sim_horizon_start(struct sim *sim, int n, uint64_t bits)
{
    struct sim_node *host = &sim->node[n];
    host->knows = sim->node_count == 1;
    host->met = 0;
    host->alone_until = host->behind ? sim->now + ALONE_MS * MS : 0;
    host->config.actor = next_actor(sim, n, bits);
}

static void sign_anew(struct sim *sim, int n)
{
    struct sim_node *host = &sim->node[n];
    host->config.actor = next_actor(sim, n, gr_random_next(&host->random));
    sim->lost_any |= gr_node_stats(host->node).given > 0; // it forgets them
    sim_step(sim, n,
        &(struct gr_event){
            .type = GR_EVENT_CALLED, .number = host->config.called, .actor = host->config.actor});
}

void sim_horizon_hears(struct sim *sim, int n, uint64_t called)
{
    struct sim_node *host = &sim->node[n];
    if (called <= host->config.called || host->node == NULL || host->alone_until > sim->now)
        return;
    host->config.called = sim->said[n].called = called;
    sim_tell(sim, "node %d calls in actors up to %llu", n, (unsigned long long)called);
    sign_anew(sim, n);
}

void sim_horizon_greet(struct sim *sim, int n, int peer)
{
    struct sim_node *host = &sim->node[n];
    const struct sim_node *other = &sim->node[peer];
    host->met |= 1u << peer;
    bool all = true;
    for (int m = 0; m < sim->node_count; m++)
        all &= m == n || (host->met >> m & 1);
    sim_horizon_hears(sim, n, other->config.called);
    if (host->node == NULL || host->knows || !(other->knows || all))
        return;
    host->knows = true;
    host->behind = false;
    sign_anew(sim, n);
}

void sim_horizon_call(struct sim *sim)
{
    int n = (int)gr_random_below(&sim->news, (uint64_t)sim->node_count);
    const struct sim_node *host = &sim->node[n];
    if (host->node == NULL || host->paused_until > sim->now || sim->calm || !host->knows)
        return;
    if (gr_node_horizon(host->node).done < host->config.called)
        return; // the last time is not over
    if (sim->typed.reset)
        return; // typed_oracle-5 checks only the shares of running incarnations
    uint64_t now = (uint64_t)(sim->now / TICK_NS);
    sim_horizon_hears(sim, n, GR_MAX(host->config.called + 1, now > MARGIN ? now - MARGIN : 1));
}
