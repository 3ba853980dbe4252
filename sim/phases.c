// One run: a cluster is built from its plan, and goes through four phases.
//
//   safety    clients ask, everything goes wrong that the plan says
//   liveness  a random core of the nodes is healed and must serve; the rest stays broken and goes
//             on failing
//   quiet     everything heals, nobody asks, what is under way ends
//   audit     nothing may be missing, nothing may be back
#include "sim/world.h"
#include "wire/peer/frame.h"

#include <stdio.h>
#include <string.h>

enum {
    SETTLE_MS = 3000, // after which a healed core must serve: links are made, old calls are over
    QUIET_MS = 8000,
    QUIET_SLOW_MS = 40000, // four slices of background work a second
    DRAIN_MS = 60000,      // at most: into a small queue hints go one by one, a retry apart
    FIRST_MS = 30,         // the nodes' first links
    SMALL_HINT_BYTES = 2000,
};

// In half of the runs, a collection is paged from a few elements on. The limit differs by node.
static uint32_t draw_page_rows(const struct sim *sim, uint64_t turn)
{
    static const uint32_t tiny[] = {1, 2, 3, 2};
    bool may_page = sim->scenario == SIM_SCENARIO_NONE || sim->scenario == SIM_SCENARIO_HEALTHY;
    return may_page && sim->plan.seed / 16 % 2 == 1 ? tiny[turn % GR_COUNT(tiny)]
                                                    : gr_node_config_default().page_rows;
}

// Where keys are paged, batches and writes are tiny too.
static void draw_write_sizes(const struct sim *sim, struct gr_node_config *config)
{
    if (config->page_rows == gr_node_config_default().page_rows)
        return;
    // The pieces of a long list would take longer than a timeout, and no command may fail in such a run.
    if (!sim->strict.is_gentle)
        config->batch_elements = 1 + sim->plan.seed / 32 % 3;
    config->rank_block_rows = 1;
    if (sim->scenario == SIM_SCENARIO_HEALTHY)
        config->write_elements = sim->plan.seed / 96 % 4 == 3 ? 1 : SIM_TX_NAMES;
    else if (sim->plan.seed / 96 % 2 == 0)
        config->write_elements = config->batch_elements;
}

static void build_nodes(struct sim *sim)
{
    struct gr_random random;
    sim_stream_init(&random, sim->plan.seed, SIM_STREAM_NODE, 0);
    static const size_t caches[] = {0, 1000, 1 << 20}; // none, one or two keys, all
    static const size_t cached_values[] = {0, 128, 4096};
    static const size_t inline_bytes[] = {0, 140, 200, 300, 4096}; // an element takes 40 to 110
    int64_t skew = sim->plan.skew_ms_max;
    sim->skew_ms_max = skew;
    for (int i = 0; i < sim->node_count; i++) {
        struct sim_node *host = &sim->node[i];
        sim_stream_init(&host->random, sim->plan.seed, SIM_STREAM_DISK, (uint64_t)i);
        host->config = gr_node_config_default();
        host->config.self = (uint16_t)i;
        host->config.ring = &sim->rings[0].ring;
        host->config.newcomer = true;
        host->config.r = host->config.w =
            sim->transactions.is_local ? GR_QUORUM_LOCAL : (uint8_t)(sim->ring.n / 2 + 1);
        host->config.canary = sim->options->canary;
        // Claims order the commands until the switchover.
        host->config.skips_terms = sim->transactions.uses_claims;
        host->config.groups_commands =
            sim->strict.is_conditional; // The other oracles need a dot for each command.
        host->config.is_available = sim_is_available(sim);
        host->config.cache_bytes_max = caches[gr_random_below(&random, 3)];
        uint64_t turn = sim->plan.seed / 2 + (uint64_t)i;
        host->config.cache_value_max = cached_values[turn % GR_COUNT(cached_values)];
        host->config.inline_bytes_max = inline_bytes[turn % GR_COUNT(inline_bytes)];
        host->config.kept_value_min = turn % 4 != 0 ? 1 : host->config.kept_value_min;
        host->config.page_rows = draw_page_rows(sim, turn);
        draw_write_sizes(sim, &host->config);
        host->config.read_batch_max = turn % 2 == 0 ? 2 : GR_MATCH_KEYS_MAX;
        host->config.change_slots = turn % 3 == 1 ? 2 : 64;
        host->config.index_page_rows = turn % 3 == 0 ? 4 : 128;
        if (sim->plan.seed % 4 != 0) {
            host->config.stage_bytes = turn % 3 == 0 ? host->config.stage_bytes : 1;
            host->config.trim_bytes = 1 + turn % 4 * 150;
        }
        host->config.durability = sim->plan.durability;
        host->config.background.target = gr_span_ms(400); // the network's delays are no load
        if (sim->plan.slow && i % 2 == 0)
            host->config.background.slice_rate_min = host->config.background.slice_rate_max = 64;
        host->config.exchange_interval = gr_span_ms(sim->plan.hasty ? 40 : 300);
        host->config.exchange_grace = gr_span_ms(sim->plan.hasty ? 1 : 100);
        host->config.lag_interval = sim_staleness_interval(sim);
        host->config.expire_rest = gr_span_ms(5000);
        host->config.expire_patience = gr_span_ms(8000);
        host->config.scrub_interval = gr_span_ms(4000);
        bool small = gr_random_chance(&random, 500) && sim->plan.small_queues;
        host->config.latch_queue_max = small ? 1 : 1024;
        if (small)
            host->config.queue_wait_max = gr_span_ms(30); // a slow node is late by up to 80
        if (gr_random_chance(&random, 500) && sim->plan.small_queues)
            host->config.hint_bytes_max = SMALL_HINT_BYTES;
        host->skew_ms = (int64_t)gr_random_below(&random, 2 * (uint64_t)skew + 1) - skew;
        host->crash_after = -1;
        host->is_old = sim->plan.old >> i & 1;
        sim->spoken = !sim_plan_has(&sim->plan, SIM_VERSIONS);
        host->config.spoken = sim->spoken ? GR_FRAME_VERSION : GR_FRAME_VERSION_MIN;
        if (sim->strict.on)
            sim_strict_configure(sim, &host->config);
    }
}

static void build(struct sim *sim)
{
    const struct sim_plan *plan = &sim->plan;
    sim->node_count = plan->nodes;
    struct gr_member member[SIM_NODES_MAX] = {{.id = 0}};
    for (int i = 0; i < sim->node_count; i++) {
        snprintf(member[i].name, sizeof member[i].name, "n%d", i);
        if (plan->sites > 1)
            snprintf(member[i].site, sizeof member[i].site, "site%d", plan->site[i]);
        if (sim_shares_hosts(sim))
            snprintf(member[i].host, sizeof member[i].host, "host%d", i / 2);
    }
    sim_rings_init(sim, member);
    sim_clients_init(&sim->clients, sim, &sim->oracle);
    sim_typed_init(sim);
    build_nodes(sim);
    for (int i = 0; i < sim->node_count; i++)
        sim_start(sim, i);
    if (sim->strict.on) {
        sim_strict_clients_init(sim);
        sim_push(sim, RELINK, -1, FIRST_MS * MS);
        return;
    }
    if (sim->scenario != SIM_SCENARIO_NONE) {
        sim_transactions_init(sim);
        sim_writers_init(sim);
    }
    for (int c = 0; c < sim->clients.count && sim->scenario == SIM_SCENARIO_NONE; c++)
        sim_push(
            sim, CLIENT, -1, FIRST_MS * MS + sim_within(&sim->clients.client[c].random, 0, 20000))
            ->node = c;
    sim_push(sim, RELINK, -1, FIRST_MS * MS);
    sim_faults_schedule(sim, INT32_MAX);
}

// At least a majority, and not all of them.
unsigned sim_draw_core(const struct sim *sim)
{
    struct gr_random random;
    sim_stream_init(&random, sim->plan.seed, SIM_STREAM_LIVENESS, 0);
    int count = sim->node_count, least = count / 2 + 1;
    int size = least + (int)gr_random_below(&random, (uint64_t)GR_MAX(count - least, 1));
    unsigned core = 0;
    while (__builtin_popcount(core) < size)
        core |= 1u << gr_random_below(&random, (uint64_t)count);
    return core;
}

static void liveness(struct sim *sim)
{
    sim->live = true;
    sim_heal_core(sim, sim_draw_core(sim));
    sim_audit_begin_listings(sim);
    sim->must_after = sim->now + (int64_t)SETTLE_MS * MS;
    sim_run_until(sim, sim->must_after + sim->plan.live_ms * MS);
}

bool sim_has_hints(const struct sim *sim)
{
    uint64_t count = 0;
    for (int n = 0; n < sim->node_count; n++)
        for (int owner = 0; owner < sim->node_count && sim->node[n].node != NULL; owner++)
            count += gr_node_owed(sim->node[n].node, (uint16_t)owner).count;
    return count > 0;
}

void sim_quiet(struct sim *sim)
{
    sim_tell(sim, "all heals");
    sim_heal(sim);
    if (sim_plan_has(&sim->plan, SIM_VERSIONS)) { // once the last request is over
        sim_run_until(sim, sim->now + (int64_t)SETTLE_MS * MS);
        sim_network_upgrade(sim);
        if (sim->plan.forward % 2 == 0)
            sim_speak(sim);
    }
    sim_typed_go_on(sim);
    int64_t end = sim->now + (int64_t)(sim->plan.slow ? QUIET_SLOW_MS : QUIET_MS) * MS;
    // Expiry writes without a client, so it can store a hint at the very end. That hint gets time
    // for its delivery, but only if all earlier hints were delivered before the deadline.
    sim_run_until(sim, end - (int64_t)SIM_DELIVERY_MS * MS);
    int drain_ms = sim_has_hints(sim) ? 0 : SIM_DELIVERY_MS;
    sim_run_until(sim, end);
    if (sim->plan.small_queues || sim->plan.slow)
        drain_ms = DRAIN_MS;
    for (int ms = 0; ms < drain_ms && sim_has_hints(sim); ms += 1000)
        sim_run_until(sim, sim->now + 1000 * (int64_t)MS);
}

static void tear_down(struct sim *sim)
{
    struct sim_event *event;
    while ((event = sim_pop(sim)) != NULL)
        sim_event_free(event);
    gr_hook_memory(sim->heap, 0);
    for (int i = 0; i < sim->plan.action_count; i++)
        sim_image_deinit(&sim->going[i].image);
    for (int i = 0; i < sim->node_count; i++) {
        gr_time_deinit(&sim->node[i].time);
        if (sim->node[i].node != NULL) {
            for (int p = 0; p < GR_PROBE_COUNT; p++)
                sim->report->probes.reached[p] += gr_node_probes(sim->node[i].node)->reached[p];
            gr_node_free(sim->node[i].node);
        }
        if (sim->node[i].store != 0)
            sim_disk_deinit(&sim->node[i].disk);
    }
    sim_strict_deinit(&sim->strict);
    sim_clients_deinit(&sim->clients);
    gr_arena_deinit(&sim->oracle.arena);
    gr_arena_deinit(&sim->audit_arena);
    sim_rings_deinit(sim);
}

// What the plan was. Told before anything happens, so that it is known whatever happens.
static void tell_plan(const struct sim *sim, struct sim_report *ret)
{
    ret->on = sim->plan.on;
    ret->nodes = sim->plan.nodes;
    ret->clients = sim->plan.clients;
    ret->keys = sim->plan.keys;
    ret->ops = sim->plan.ops;
    ret->until_ms = sim->plan.until_ms;
    ret->live_ms = sim->plan.live_ms;
}

static void play_phases(struct sim *sim)
{
    sim_run_until(sim, sim->plan.until_ms * MS);
    if (!sim->oracle.failed && sim->plan.live_ms > 0)
        liveness(sim);
    if (!sim->oracle.failed)
        sim_quiet(sim);
    if (!sim->oracle.failed)
        sim_audit(sim);
}

// Adds to the report.
static void run(const struct sim_options *options, bool transactions, struct sim_report *ret_report)
{
    struct sim *sim = gr_hook_memory(NULL, sizeof *sim);
    memset(sim, 0, sizeof *sim);
    sim->options = options;
    sim->report = ret_report;
    sim->oracle.sim = sim;
    sim->lost_node = -1;
    if (options->edit.strict)
        sim_strict_plan(sim);
    else
        sim_plan_draw(options->seed, &options->edit, &sim->plan);
    sim_stream_init(&sim->random, options->seed, SIM_STREAM_AUDIT, 0);
    if (transactions)
        sim_scenario_plan(sim);
    tell_plan(sim, ret_report);
    build(sim);
    (sim->strict.on ? sim_strict_run : play_phases)(sim);
    ret_report->failed = sim->oracle.failed;
    memcpy(ret_report->story, sim->oracle.story, sizeof ret_report->story);
    ret_report->virtual_ms += sim->now / MS;
    sim_note(sim, gr_random_next(&sim->random)); // one more random number proves determinism
    tear_down(sim);
    gr_hook_memory(sim, 0);
}

void sim_run(const struct sim_options *options, struct sim_report *ret_report)
{
    *ret_report = (struct sim_report){.digest = options->seed};
    if (!options->edit.transactions || options->edit.strict)
        run(options, false, ret_report);
    if (!ret_report->failed && !options->edit.strict &&
        (options->edit.transactions || options->workload == SIM_WORKLOAD_BOTH))
        run(options, true, ret_report);
}
