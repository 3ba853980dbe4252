// One run of the strict workload: its plan and its phases.
//
//   closing   the keys may be written as ordinary keys, and faults may strike, until the pattern is strict;
//             a run without a pattern has no such phase
//   safety    clients ask, and everything goes wrong that the plan says
//   liveness  a majority of the nodes is healed, and the others go on failing
//   quiet     everything heals, the voters settle, and all keys are read
//
//   strict_run-1  Once all has healed, a closed pattern becomes strict within SETTLE_MS.
//   strict_run-2  A partition that a healed majority can serve takes a write within SERVE_MS. If the key is locked, that
//       time begins when the other clients have ended. A transaction whose message was lost waits long (call-1).
//   strict_run-3  Once all has healed, every key can be read, the replicas become equal, and no ballots are sent.
//   strict_run-4  A rolling restart gives no error.
//   strict_run-5  While one node at a time crashes or pauses, a pop has a certain outcome, unless its own node crashes.
#include <string.h>

#include "sim/world.h"

enum { NODES_MAX = 6, SERVE_MS = 8000, SETTLE_MS = 60000, IDLE_MS = 1500, LOOK_MS = 50 };
enum { PAST_OPS = 60, PATIENCE_MS = 2500 };

static uint32_t below(struct sim *sim, uint32_t bound)
{
    return (uint32_t)gr_random_below(&sim->strict.random, bound);
}

// ---- the plan --------------------------------------------------------------------------------

static void make_gentle(struct sim *sim)
{
    struct sim_plan *plan = &sim->plan;
    plan->on = 0;
    plan->action_count = plan->outside = 0;
    plan->sites = 1;
    plan->wide_us = 0;
    plan->delay_us_max = GR_MIN(plan->delay_us_max, 4000);
    plan->sync_us_max = GR_MIN(plan->sync_us_max, 5000);
    plan->live_ms = 0;
    plan->link_events = sim->in_order = true;
    plan->small_queues = plan->blank = false;
    sim->strict.has_drains = plan->replicas >= 3;
}

// Its only faults are those of sim_strict_ambush_command.
static void make_mild(struct sim *sim)
{
    make_gentle(sim);
    sim->strict.has_drains = false;
    sim->strict.ambushes = 0;
    sim->plan.durability = GR_DURABILITY_COMMIT;
}

// The history begins with the run. Nodes drain only after all of them have been up together.
static void make_conditional(struct sim *sim)
{
    struct sim_strict *strict = &sim->strict;
    strict->is_conditional = true;
    strict->is_mild = below(sim, 5) == 0 && !strict->is_gentle && sim->plan.replicas >= 3;
    if (strict->is_mild)
        make_mild(sim);
    strict->ready_ns = strict->guaranteed_ns = 1;
    strict->drain_ns = 600 * (int64_t)MS;
    strict->shared_tags = sim->plan.durability == GR_DURABILITY_COMMIT ? SIM_STRICT_SHARED_TAGS : 0;
    sim->plan.keys = 0;
    sim->calm = below(sim, 2) == 0;
}

// Faults come twice as fast as in the other workloads, for half as long.
void sim_strict_plan(struct sim *sim)
{
    static const int replicas[] = {1, 2, 2, 3, 3, 3, 3, 3, 3, 3, 3, 3, 4, 4, 5, 5};
    struct sim_strict *strict = &sim->strict;
    struct sim_plan *plan = &sim->plan;
    struct sim_edit edit = sim->options->edit;
    *strict = (struct sim_strict){.on = true, .draining = -1};
    sim_stream_init(&strict->random, sim->options->seed, SIM_STREAM_STRICT, 0);
    int n = replicas[below(sim, GR_COUNT(replicas))], more = (int)below(sim, 4);
    edit.nodes = edit.nodes > 0 ? edit.nodes : GR_MIN(n + more, NODES_MAX);
    edit.until_ms *= 2;
    edit.without |= 1U << SIM_LOST_RECORD | 1U << SIM_VERSIONS;
    if (edit.nodes == 1)
        edit.without |= 1U << SIM_SPLIT | 1U << SIM_ONE_WAY;
    sim_plan_draw(sim->options->seed, &edit, plan);
    plan->replicas = GR_MIN(n, plan->nodes);
    plan->outside = GR_MIN(plan->outside, plan->nodes - plan->replicas);
    plan->partitions = SIM_STRICT_PARTITIONS;
    plan->until_ms /= 2;
    for (int i = 0; i < plan->action_count; i++)
        plan->action[i].at_ms /= 2;
    plan->minutes = plan->silent_loss = plan->slow = plan->hasty = false;
    if (below(sim, 3) == 0)
        plan->crash_at = below(sim, 2) == 0 ? GR_MSG_BALLOT : GR_MSG_VOTE;
    strict->is_gentle = below(sim, 16) == 0;
    strict->has_past = below(sim, 2) == 0;
    strict->has_drains = below(sim, 4) == 0;
    strict->is_volatile = plan->seed % 7 == 3;
    strict->ambushes = !strict->is_gentle && below(sim, 2) == 0 ? 20 + below(sim, 200) : 0;
    if (strict->is_gentle)
        make_gentle(sim);
    // The oracles of the ordinary clients do not know about drains.
    plan->keys = below(sim, 4) == 0 && !strict->has_drains ? GR_MIN(plan->keys, 2) : 0;
    if (edit.conditional)
        make_conditional(sim);
    if (plan->keys > 0 && plan->on == 1U << SIM_IMPAIRED) // impairments-2 allows no other fault
        strict->ambushes = 0;
    strict->fact = gr_hook_memory(NULL, SIM_STRICT_FACTS_MAX * sizeof *strict->fact);
    memset(strict->fact, 0, SIM_STRICT_FACTS_MAX * sizeof *strict->fact);
}

// A transaction that exceeds write_elements commits in steps, and is not atomic.
void sim_strict_configure(const struct sim *sim, struct gr_node_config *config)
{
    config->write_elements = gr_node_config_default().write_elements;
    config->lag_interval = gr_span_ms(1000);
    config->is_volatile = sim->strict.is_volatile;
    config->is_available &= !sim->strict.is_conditional;
    if (sim->plan.keys > 0)
        return;
    if (sim->plan.seed % 5 != 0) // Clients wait less, and so ask more.
        config->write_timeout = gr_span_ms(1000);
    config->expire_rest = gr_span_ms(2 * sim->plan.skew_ms_max + 100);
    config->expire_patience = gr_span_ms(2 * sim->plan.skew_ms_max + 500);
}

void sim_strict_deinit(struct sim_strict *strict)
{
    gr_hook_memory(strict->op, 0);
    gr_hook_memory(strict->fact, 0);
}

// ---- the phases ------------------------------------------------------------------------------

// False: the run has failed, or the deadline has passed.
static bool pass_time(struct sim *sim, int64_t deadline_ns, int64_t ms)
{
    sim_run_until(sim, sim->now + ms * MS);
    return !sim->oracle.failed && sim->now < deadline_ns;
}

static int64_t after_ms(const struct sim *sim, int64_t ms)
{
    return sim->now + ms * MS;
}

// strict_run-1.
static void closing(struct sim *sim)
{
    struct sim_strict *strict = &sim->strict;
    int64_t past_ms = strict->has_past ? 200 + below(sim, 800) : 0;
    int64_t faults_ms = below(sim, 2) == 0 ? past_ms + below(sim, 3000) : past_ms;
    strict->count_max = strict->has_past ? GR_MIN(sim->plan.ops, PAST_OPS) : 0;
    sim->calm = below(sim, 4) > 0;
    sim_faults_schedule(sim, faults_ms);
    sim_run_until(sim, past_ms * MS);
    sim_strict_close(sim);
    while (strict->ready_ns == 0 && pass_time(sim, faults_ms * MS, LOOK_MS))
        continue;
    sim_tell(sim, "all heals until the pattern is strict");
    sim_heal(sim);
    sim->calm = true;
    for (int64_t end_ns = after_ms(sim, SETTLE_MS); strict->ready_ns == 0;)
        if (!pass_time(sim, end_ns, 10))
            break;
    if (strict->ready_ns == 0)
        sim_oracle_fail(&sim->oracle, "all is healed, and the pattern stays closed");
    sim->quiet = false;
    sim->core = 0;
    sim->calm = below(sim, 2) == 0;
}

static int draw_node(struct sim *sim, unsigned nodes)
{
    int n = (int)below(sim, (uint32_t)sim->node_count);
    while (!(nodes >> n & 1))
        n = (n + 1) % sim->node_count;
    return n;
}

// Repeats a read or a write through that node until it succeeds. Returns the last error, or
// GR_ERR_KEY_LOCKED if any attempt got that.
static enum gr_err insist(struct sim *sim, int node, int tag, int key, bool writes)
{
    enum gr_err err = GR_ERR_UNREACHABLE;
    for (int64_t end_ns = after_ms(sim, SERVE_MS); sim->now < end_ns && !sim->oracle.failed;) {
        const struct sim_strict_op *op =
            sim_strict_admits(sim, node) ? sim_strict_probe(sim, node, tag, key, writes) : NULL;
        int64_t gives_up_ns = after_ms(sim, PATIENCE_MS);
        while (op != NULL && op->ended_ns == 0 && pass_time(sim, gives_up_ns, 5))
            continue;
        if (op != NULL && op->ended_ns != 0 && (op->err == GR_OK || err != GR_ERR_KEY_LOCKED))
            err = op->err;
        if (err == GR_OK)
            break;
        (void)pass_time(sim, end_ns, 4 * (int64_t)LOOK_MS);
    }
    return err;
}

// An operation from before that time has been open during the last attempts.
static bool had_open_op(const struct sim *sim, int64_t before_ns)
{
    const struct sim_strict *strict = &sim->strict;
    for (const struct sim_strict_op *op = strict->op; op < strict->op + strict->count; op++)
        if (op->began_ns <= before_ns &&
            (op->ended_ns == 0 || op->ended_ns > after_ms(sim, -SERVE_MS)))
            return true;
    return false;
}

// A probe of that tag has succeeded within SERVE_MS of that time. `insist` may have stopped waiting for it.
static bool has_late_success(const struct sim *sim, int tag, int64_t from_ns)
{
    const struct sim_strict *strict = &sim->strict;
    for (const struct sim_strict_op *op = strict->op; op < strict->op + strict->count; op++)
        if (op->is_probe && op->tag == tag && op->began_ns >= from_ns && op->ended_ns != 0 &&
            op->err == GR_OK && op->ended_ns - from_ns <= SERVE_MS * (int64_t)MS)
            return true;
    return false;
}

// A key can wait for a commit in any partition of its tag.
static bool can_serve(struct sim *sim, int tag)
{
    bool can = true;
    for (int key = 0; key < sim->strict.keys; key++)
        can = can && sim_strict_can_serve(sim, sim->core, sim->strict.tag[tag].partition[key]);
    return can;
}

// strict_run-2.
static void liveness(struct sim *sim)
{
    struct sim_strict *strict = &sim->strict;
    sim->live = true;
    sim_heal_core(sim, sim_draw_core(sim));
    sim->must_after = after_ms(sim, SERVE_MS);
    sim_run_until(sim, after_ms(sim, 4 * (int64_t)LOOK_MS));
    for (int tag = 0; tag < strict->tags && !sim->oracle.failed; tag++) {
        uint32_t partition = strict->tag[tag].partition[0];
        int rings = sim->ring_count, node = draw_node(sim, sim->core);
        if (strict->guaranteed_ns == 0 || !can_serve(sim, tag))
            continue;
        int64_t began_ns = sim->now;
        enum gr_err err = insist(sim, node, tag, 0, true);
        int64_t stopped_ns = sim->now;
        bool is_locked = err == GR_ERR_KEY_LOCKED;
        if (is_locked) // The key may be overloaded, so the other clients stop.
            strict->count_max = 0;
        for (int64_t end_ns = after_ms(sim, SETTLE_MS);
            is_locked && err != GR_OK && had_open_op(sim, stopped_ns) && sim->now < end_ns;)
            err = insist(sim, node, tag, 0, true);
        sim->report->served += err == GR_OK;
        if (err != GR_OK && !has_late_success(sim, tag, began_ns) && rings == sim->ring_count &&
            can_serve(sim, tag))
            sim_oracle_fail(&sim->oracle,
                "a majority of partition %u is healthy, and node %d cannot write: %s", partition,
                node, gr_err_info(err)->name);
    }
}

// Waits for the voters and for the open operations.
static void settle(struct sim *sim, bool checks_voters)
{
    const char *what = NULL;
    int node = 0;
    uint32_t partition = 0;
    int64_t end_ns = after_ms(sim, SETTLE_MS);
    do
        what = sim_strict_unsettled(sim, &node, &partition);
    while ((what != NULL || sim->strict.open > 0 || sim->strict.guaranteed_ns == 0) &&
           pass_time(sim, end_ns, 4 * (int64_t)LOOK_MS));
    if (what != NULL && checks_voters)
        sim_oracle_fail(
            &sim->oracle, "all is quiet, and node %d %s partition %u", node, what, partition);
    for (int i = 0; i < sim->strict.count; i++)
        if (sim->strict.op[i].ended_ns == 0)
            sim_oracle_fail(&sim->oracle, "strict %d was never answered", i);
}

static void read_all(struct sim *sim)
{
    const struct sim_strict *strict = &sim->strict;
    int count = (strict->tags + strict->shared_tags) * SIM_STRICT_KEYS;
    for (int i = 0; i < count && !sim->oracle.failed; i++) {
        int tag = i / SIM_STRICT_KEYS, key = i % SIM_STRICT_KEYS;
        if (tag < strict->tags && key >= strict->keys)
            continue;
        int node = draw_node(sim, sim->core);
        enum gr_err err = insist(sim, node, tag, key, false);
        if (err != GR_OK)
            sim_oracle_fail(&sim->oracle, "all is healed, and node %d cannot read %s: %s", node,
                sim->strict.tag[tag].name[key], gr_err_info(err)->name);
    }
}

static bool is_idle(const struct sim *sim)
{
    for (int n = 0; n < sim->node_count; n++) {
        struct gr_node_stats stats = gr_node_stats(sim->node[n].node);
        if (stats.calls > 0 || stats.locks > 0 || stats.memory > 0)
            return false;
    }
    return true;
}

// Background expiry and late messages can cause some last ballots.
static void await_silence(struct sim *sim)
{
    int64_t end_ns = after_ms(sim, SETTLE_MS);
    uint64_t ballots;
    do
        ballots = sim->strict.ballots;
    while (pass_time(sim, end_ns, IDLE_MS) && (ballots != sim->strict.ballots || !is_idle(sim)));
    if (sim->now >= end_ns)
        sim_oracle_fail(&sim->oracle, "the cluster has no clients, and %s",
            is_idle(sim) ? "goes on sending ballots" : "keeps calls, locks or memory");
}

// strict_run-3.
static void quiet(struct sim *sim)
{
    sim_tell(sim, "all heals");
    sim->strict.count_max = 0;
    sim_heal(sim);
    sim->calm = true;
    while (sim->strict.draining >= 0 && pass_time(sim, INT64_MAX, LOOK_MS))
        continue;
    sim_heal(sim);
    sim_audit_rings(sim);
    settle(sim, !sim->strict.is_conditional); // A wrong reply says more than a missing voter.
    read_all(sim);
    sim_shared_check(sim);
    if (!sim->oracle.failed)
        sim_strict_check_history(sim);
    await_silence(sim);
    settle(sim, true);
    if (sim->oracle.failed)
        return;
    if (sim->plan.keys > 0) {
        sim_quiet(sim);
        sim_audit(sim);
        return;
    }
    sim_audit_replicas(sim);
    for (int n = 0; n < sim->node_count; n++)
        sim_audit_store(sim, n);
}

void sim_strict_run(struct sim *sim)
{
    struct sim_strict *strict = &sim->strict;
    int ops = GR_MIN(sim->plan.ops, sim_strict_ops(strict));
    sim_push(sim, STRICT_TURN, -1, 30 * MS)->peer = -1;
    sim_push(sim, STRICT_HOST, -1, 0);
    if (!strict->is_conditional)
        closing(sim);
    if (sim->oracle.failed)
        return;
    strict->count_max = strict->count + ops;
    sim_faults_schedule(sim, INT32_MAX);
    for (int c = 0; c < sim->clients.count && sim->plan.keys > 0; c++)
        sim_push(sim, CLIENT, -1, sim_within(&strict->random, 0, 20000))->node = c;
    sim_run_until(sim, after_ms(sim, sim->plan.until_ms));
    if (!sim->oracle.failed && sim->plan.live_ms > 0)
        liveness(sim);
    if (!sim->oracle.failed)
        quiet(sim);
}
