// The conditions under which the transaction clients run: the cluster, drains and splits.
//
// Only SIM_SCENARIO_FAULTS keeps the seed's faults. The other scenarios have exact clocks, links that
// deliver in order, and delays well below failover_timeout. Of those, only SIM_SCENARIO_SITES has several sites.
#include <string.h>

#include "sim/world.h"

enum {
    RUN_MS = 4000, // ends before the first sweep for expired keys
    DRAIN_MS = 3000,
    START_MS = 300,  // after a stop, until the node runs again and has its links
    NOTICE_MS = 200, // after a split begins, until all nodes know that their links are down
    WIDE_MS = 100,   // from one site to the other
};

static int64_t ms_within(struct sim *sim, int64_t from, int64_t to)
{
    return sim_within(&sim->transactions.random, from * 1000, to * 1000);
}

static void remove_faults(struct sim *sim)
{
    struct sim_plan *plan = &sim->plan;
    struct gr_random *random = &sim->transactions.random;
    bool ownerless = sim->scenario == SIM_SCENARIO_OWNERLESS;
    *plan = (struct sim_plan){.seed = plan->seed,
        .nodes = ownerless ? 5 : GR_MAX(GR_MIN(plan->nodes, 5), 3),
        .replicas = 3,
        .clients = plan->clients,
        .keys = 1,
        .partitions = plan->partitions,
        .until_ms = GR_MIN(plan->until_ms, RUN_MS),
        .sites = 1,
        .delay_us_max = GR_MIN(plan->delay_us_max, 4000),
        .sync_us_max = GR_MIN(plan->sync_us_max, 5000),
        .link_events = true,
        .durability = plan->durability,
        .hasty = plan->hasty};
    sim->in_order = true;
    sim->stalls = plan->seed % 8 == 4 ? 60 : 0; // a third of the healthy runs
    uint32_t slow = (uint32_t)gr_random_below(random, 3) * 150;
    for (int a = 0; a < plan->nodes; a++)
        for (int b = 0; b < plan->nodes; b++)
            sim->lag_us[a][b] =
                gr_random_chance(random, slow) ? (int64_t)gr_random_below(random, 20000) : 0;
}

// A broken link exists from the start, because commands in flight would have unknown outcomes.
static void plan_handover(struct sim *sim)
{
    struct gr_random *random = &sim->transactions.random;
    int nodes = sim->plan.nodes, a = (int)gr_random_below(random, (uint64_t)nodes);
    int b = (a + 1 + (int)gr_random_below(random, (uint64_t)nodes - 1)) % nodes;
    if (gr_random_chance(random, 500)) {
        sim_push(sim, SCENARIO, -1, ms_within(sim, 200, 1000));
        return;
    }
    sim->going[0] = (struct sim_going){.on = true}; // the plan has no actions of its own
    sim->going[0].cut[a] = (uint16_t)(1U << b);
    sim->going[0].cut[b] = (uint16_t)(1U << a);
    sim->cut[a][b] = sim->cut[b][a] = true;
}

// Each site has two or three replicas, and perhaps one more node. With three, one of them can restart.
static void plan_sites(struct sim *sim)
{
    enum { CONNECTED, CUT, FLAPPING, KINDS };
    struct sim_plan *plan = &sim->plan;
    struct sim_transactions *all = &sim->transactions;
    uint64_t kind = gr_random_below(&all->random, KINDS);
    plan->replicas = gr_random_chance(&all->random, 650) ? 6 : 4;
    plan->nodes = plan->replicas + (gr_random_chance(&all->random, 400) ? 2 : 0);
    plan->sites = 2;
    plan->wide_us = WIDE_MS * 1000;
    memset(sim->lag_us, 0, sizeof sim->lag_us);
    for (int n = 0; n < plan->nodes; n++)
        plan->site[n] = (uint8_t)(n % 2);
    sim->going[0].on = kind == CUT; // the plan has no actions of its own
    for (int a = 0; a < plan->nodes && kind == CUT; a++)
        for (int b = 0; b < plan->nodes; b++) {
            sim->cut[a][b] = plan->site[a] != plan->site[b];
            sim->going[0].cut[a] |= (uint16_t)(sim->cut[a][b] << b);
        }
    all->is_local = true;
    all->has_drains =
        kind != FLAPPING && plan->replicas == 6 && gr_random_chance(&all->random, 700);
    if (all->has_drains || kind == FLAPPING)
        sim_push(sim, SCENARIO, -1, ms_within(sim, 200, 1000));
}

int sim_scenario_site(const struct sim *sim, int node)
{
    return sim->scenario == SIM_SCENARIO_SITES ? sim->plan.site[node] : 0;
}

int sim_scenario_node_for(const struct sim *sim, int client, int node)
{
    return sim->scenario == SIM_SCENARIO_SITES ? node / 2 * 2 + (client % 3 == 1) : node;
}

void sim_scenario_plan(struct sim *sim)
{
    static const enum sim_scenario scenarios[] = {SIM_SCENARIO_HEALTHY, SIM_SCENARIO_FAULTS,
        SIM_SCENARIO_HEALTHY, SIM_SCENARIO_FAULTS, SIM_SCENARIO_HEALTHY, SIM_SCENARIO_FAULTS,
        SIM_SCENARIO_ROLLING, SIM_SCENARIO_OWNERLESS};
    sim_stream_init(&sim->transactions.random, sim->plan.seed, SIM_STREAM_TRANSACTIONS, 0);
    sim->scenario = scenarios[sim->plan.seed % GR_COUNT(scenarios)];
    if (sim->plan.seed % 16 == 10)
        sim->scenario = SIM_SCENARIO_HANDOVER;
    if (sim->plan.seed % 16 == 8)
        sim->scenario = SIM_SCENARIO_SITES;
    sim->transactions.draining = -1;
    sim->transactions.has_drains =
        sim->scenario == SIM_SCENARIO_FAULTS || sim->scenario == SIM_SCENARIO_ROLLING;
    sim->transactions.is_local =
        sim->scenario == SIM_SCENARIO_FAULTS && sim->plan.sites > 1 && sim->plan.seed / 8 % 2 == 0;
    sim->plan.live_ms = 0;
    sim->plan.minutes = sim->plan.silent_loss = false;
    if (sim->scenario != SIM_SCENARIO_FAULTS)
        remove_faults(sim);
    if (sim->scenario == SIM_SCENARIO_HANDOVER)
        plan_handover(sim);
    else if (sim->scenario == SIM_SCENARIO_SITES)
        plan_sites(sim);
    else if (sim->scenario != SIM_SCENARIO_HEALTHY)
        sim_push(sim, SCENARIO, -1, ms_within(sim, 200, 1000));
    sim->transactions.uses_claims = sim->plan.seed % 32 == 26;
    sim->transactions.is_ordered = sim_scenario_is_serial(sim->scenario) &&
                                   !sim->transactions.uses_claims &&
                                   sim->scenario != SIM_SCENARIO_SITES && !sim->going[0].on;
}

// ---- drains ----------------------------------------------------------------------------------

static bool has_clients(const struct sim *sim, int node)
{
    for (int c = 0; c < sim->plan.clients; c++) {
        const struct sim_tx_op *op = sim->transactions.client[c].op;
        if (op != NULL && op->ended == 0 && op->node == node)
            return true;
    }
    return sim_writers_use(sim, node);
}

static bool is_draining(const struct sim *sim, int n)
{
    const struct gr_node *node = sim->node[n].node;
    return node != NULL && gr_node_config(node)->service == GR_SERVICE_DRAINING;
}

// Returns the time until the next look.
static int64_t drain(struct sim *sim)
{
    struct sim_transactions *all = &sim->transactions;
    int n = all->draining;
    if (n < 0) {
        n = (int)gr_random_below(&all->random, (uint64_t)sim->node_count);
        if (!sim_node_up(sim, n))
            return MS;
        sim_tell(sim, "node %d drains", n);
        all->draining = n;
        all->change_ns = sim->now;
        sim_step(
            sim, n, &(struct gr_event){.type = GR_EVENT_SERVICE, .service = GR_SERVICE_DRAINING});
        return 0;
    }
    struct sim_node *host = &sim->node[n];
    if (is_draining(sim, n)) {
        bool drained = gr_node_is_drained(host->node) && !has_clients(sim, n);
        if (!drained && sim->now - all->change_ns < DRAIN_MS * (int64_t)MS)
            return MS;
        if (!drained && sim_is_rolling(sim))
            sim_oracle_fail(&sim->oracle, "node %d has not drained in %d ms", n, DRAIN_MS);
        sim_crash(sim, n);
    }
    all->draining = -1;
    return ms_within(sim, 600, sim_is_rolling(sim) ? 700 : 4000);
}

// ---- splits ----------------------------------------------------------------------------------

static bool owns_ledgers(const struct sim *sim, int node)
{
    uint32_t partition = gr_ring_partition(&sim->ring, sim->transactions.key[SIM_TX_LEDGERS].slot);
    return gr_ring_position(&sim->ring, partition, (uint16_t)node) >= 0;
}

static int side_of(const struct sim *sim, int node)
{
    return sim->scenario == SIM_SCENARIO_SITES ? sim->plan.site[node] : owns_ledgers(sim, node);
}

// Begins or ends the split. Returns the time until the next change.
static int64_t toggle_split(struct sim *sim)
{
    struct sim_transactions *all = &sim->transactions;
    struct sim_going *going = &sim->going[0]; // the plan has no actions of its own
    all->split = going->on = !all->split;
    all->splits += all->split;
    all->change_ns = sim->now;
    for (int a = 0; a < sim->node_count; a++)
        for (int b = 0; b < sim->node_count; b++)
            going->cut[a] |= (uint16_t)((side_of(sim, a) != side_of(sim, b)) << b);
    sim_tell(sim, "the split %s", all->split ? "begins" : "ends");
    sim_network_cut(sim, true);
    bool is_short = !all->split && sim->scenario == SIM_SCENARIO_OWNERLESS;
    return is_short ? ms_within(sim, 10, 60) : ms_within(sim, 300, 1500);
}

void sim_scenario_link_up(struct sim *sim, int node)
{
    for (int c = 0; c < sim->plan.clients && sim->transactions.splits > 0; c++) {
        struct sim_tx_op *op = sim->transactions.client[c].op;
        if (op == NULL || op->ended != 0 || op->node != node || op->spans)
            continue;
        op->spans = true;
        sim->transactions.spanning++;
    }
}

// The delays are enough for a demotion, and stay below failover_timeout.
static void slow_down(struct sim *sim)
{
    int node = (int)gr_random_below(&sim->transactions.random, (uint64_t)sim->node_count);
    uint64_t kind = gr_random_below(&sim->transactions.random, 3);
    sim_tell(sim, "node %d becomes slow", node);
    for (int peer = 0; peer < sim->node_count && kind == 2; peer++)
        sim->lag_us[node][peer] += 100000;
    if (kind < 2)
        sim->node[node].impairment =
            (struct sim_impairment){.kind = kind == 0 ? SIM_SLOW_READS : SIM_SLOW_SYNCS,
                .until = INT64_MAX,
                .delay_ns = 100 * (int64_t)MS};
}

void sim_scenario_act(struct sim *sim)
{
    struct sim_transactions *all = &sim->transactions;
    if (sim->scenario == SIM_SCENARIO_HANDOVER) {
        slow_down(sim);
        return;
    }
    if (sim->quiet && all->draining < 0 && !all->split)
        return;
    int64_t delay = all->has_drains ? drain(sim) : toggle_split(sim);
    sim_push(sim, SCENARIO, -1, delay);
}

bool sim_scenario_admits(const struct sim *sim, int node, bool *ret_must)
{
    const struct sim_transactions *all = &sim->transactions;
    *ret_must = sim->scenario != SIM_SCENARIO_FAULTS;
    if (sim->scenario == SIM_SCENARIO_OWNERLESS)
        *ret_must = all->split && sim->now - all->change_ns > NOTICE_MS * (int64_t)MS;
    bool starting =
        sim_is_rolling(sim) && sim->now - sim->node[node].bad_at < START_MS * (int64_t)MS;
    // The digits are for the side without owners.
    bool spared = sim->scenario == SIM_SCENARIO_OWNERLESS && all->split && owns_ledgers(sim, node);
    return !is_draining(sim, node) && !starting && !spared;
}
