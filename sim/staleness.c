// The oracle for replication lag and bounded reads (core/repair/lag.c, core/request/get_bounded.c).
//
// It knows since when each holder has had each write. A copy that was lost does not count any more.
// All times are the simulator's own, which no clock jump affects.
//
//   staleness-1  A replica that is complete up to t has every write that a holder had before t.
//   staleness-2  The answer of one replica, and any answer to a strict read, covers every write that
//       a holder had max_age before the request.
//   staleness-3  The answer of one replica covers every write that its node had acknowledged or shown
//       before the request, and every write that any node had before the connection was opened.
//       That holds for writes that a holder had by then.
//   staleness-4  Once all has healed, every owner's lag is known and small.
#include "sim/world.h"

enum { BOUNDED_PERCENT = 50, AUDIT_INTERVALS = 3, AUDIT_MS = 30000 };

struct gr_span sim_staleness_interval(const struct sim *sim)
{
    static const int64_t ms[] = {100, 250, 250, 1000};
    uint64_t draw = sim_draw(sim->plan.seed, SIM_STREAM_STALENESS, 0, 0);
    return gr_span_ms(sim->scenario == SIM_SCENARIO_NONE ? ms[draw % GR_COUNT(ms)] : 1000);
}

void sim_staleness_ask(struct sim *sim, struct sim_op *op, struct gr_request *request)
{
    static const int64_t max_age_ms[] = {0, 150, 400, 400, 1000, 1000, 3000, 20000};
    struct gr_random random;
    sim_stream_init(&random, sim->plan.seed, SIM_STREAM_STALENESS, request->id.number);
    if (gr_random_below(&random, 100) >= BOUNDED_PERCENT)
        return;
    op->freshness = gr_random_chance(&random, 300) ? GR_FRESH_STRICT : GR_FRESH_BOUNDED;
    op->max_age_ns = max_age_ms[gr_random_below(&random, GR_COUNT(max_age_ms))] * MS;
    if (gr_random_chance(&random, 200))
        op->connected_ns = sim->now - sim_within(&random, 0, 200000);
    op->plain = false;
    request->freshness = (uint8_t)op->freshness;
    request->max_age.ns = op->max_age_ns;
    request->connected.ns = op->connected_ns;
}

// ---- who has what ------------------------------------------------------------------------------

void sim_staleness_written(struct sim *sim, int node)
{
    const struct sim_node *host = &sim->node[node];
    for (int i = 0; i < sim->oracle.write_count; i++) {
        struct sim_op *op = &sim->oracle.op[sim->oracle.write[i].op];
        if (op->held_ns[node] == 0 && (op->holds >> node & 1) && !host->suspect[op->key] &&
            gr_node_held(host->node, op->partition) &&
            sim_has_seen(sim, node, op->partition, &op->dot))
            op->held_ns[node] = sim->now;
    }
}

// A former holder has handed its copy to the owners, so the lost copy may have been that one.
void sim_staleness_lost(struct sim *sim, struct sim_op *op, int node)
{
    unsigned holders = sim_holders(sim, op->partition);
    for (int n = 0; n < sim->node_count; n++)
        if (n == node || !(holders >> n & 1))
            op->held_ns[n] = 0;
}

// A crash can take a dot out of a clock although a later write, which covers it, was durable.
// A node that clears a stored `held` flag while it starts (holder-5) has never been a holder in this run.
void sim_staleness_started(struct sim *sim, int node)
{
    for (int i = 0; i < sim->oracle.write_count; i++) {
        struct sim_op *op = &sim->oracle.op[sim->oracle.write[i].op];
        if (op->held_ns[node] == sim->now && !gr_node_held(sim->node[node].node, op->partition))
            op->held_ns[node] = 0;
        if (op->held_ns[node] != 0 && !sim_has_seen(sim, node, op->partition, &op->dot))
            sim_staleness_lost(sim, op, node);
    }
    sim_staleness_written(sim, node);
}

// The earliest of those times; INT64_MAX if there is none.
static int64_t earliest(const struct sim *sim, const int64_t *ns)
{
    int64_t first = INT64_MAX;
    for (int n = 0; n < sim->node_count; n++)
        first = ns[n] != 0 ? GR_MIN(first, ns[n]) : first;
    return first;
}

// ---- the lag -----------------------------------------------------------------------------------

// staleness-1.
void sim_staleness_check(struct sim *sim, int node)
{
    struct sim_node *host = &sim->node[node];
    for (int key = 0; key < sim->clients.keys; key++) {
        int64_t complete = gr_node_complete(host->node, sim_key_partition(sim, key)).ns;
        const struct sim_history *history = &sim->oracle.history[key];
        for (int i = 0; i < history->count && complete != host->complete_ns[key]; i++) {
            const struct sim_op *op = &sim->oracle.op[history->write[i]->op];
            if (op->held_ns[node] == 0 && earliest(sim, op->held_ns) < complete &&
                !sim_has_seen(sim, node, op->partition, &op->dot))
                sim_oracle_fail(&sim->oracle,
                    "node %d is complete up to %.3f ms, and lacks write %d, which a holder had at %.3f",
                    node, (double)complete / MS, history->write[i]->op,
                    (double)earliest(sim, op->held_ns) / MS);
        }
        host->complete_ns[key] = complete;
    }
}

static int find_lagging(const struct sim *sim)
{
    for (int n = 0; n < sim->node_count; n++) {
        struct gr_lag_view view = gr_node_lag(sim->node[n].node, sim_now(sim));
        if (view.unknown > 0 || view.lag.ns > AUDIT_INTERVALS * gr_span_ms(1000).ns)
            return n;
    }
    return -1;
}

// staleness-4.
void sim_staleness_audit(struct sim *sim)
{
    for (int ms = 0; ms < AUDIT_MS && find_lagging(sim) >= 0 && !sim->oracle.failed; ms += 500)
        sim_run_until(sim, sim->now + 500 * (int64_t)MS);
    int n = find_lagging(sim);
    if (n < 0)
        return;
    struct gr_lag_view view = gr_node_lag(sim->node[n].node, sim_now(sim));
    sim_oracle_fail(&sim->oracle, "all is quiet, and partition %u of node %d waits for node %u",
        view.partition, n, view.awaits);
}

// ---- reads -------------------------------------------------------------------------------------

// Why the answer must cover the write, or NULL.
static const char *find_duty(
    const struct sim *sim, const struct sim_op *get, const struct sim_op *write, bool alone)
{
    int64_t held = earliest(sim, write->held_ns), told = write->told_ns[get->node];
    if (held < get->issued_ns - get->max_age_ns) // staleness-2
        return "a holder had more than max_age before";
    if (alone && told != 0 && held <= told && told < get->issued_ns) // staleness-3
        return "its node had told a client";
    told = earliest(sim, write->told_ns);
    return alone && held <= told && told < get->connected_ns ? "a client knew before it connected"
                                                             : NULL;
}

// A context is filled from the clock only up to its first gap. Beyond that, only the record knows the
// write, so a replica that has silently lost the record cannot cover it.
static bool is_lost_beyond_gap(const struct sim *sim, const struct sim_op *write)
{
    for (int n = 0; n < sim->node_count; n++) {
        const struct sim_node *host = &sim->node[n];
        if (host->node != NULL && host->suspect[write->key] &&
            sim_has_seen(sim, n, write->partition, &write->dot) &&
            gr_clock_base(gr_node_clock(host->node, write->partition), write->dot.actor) <
                write->dot.counter)
            return true;
    }
    return false;
}

static void check_answer(struct sim *sim, const struct sim_op *get, const struct gr_result *result)
{
    const struct sim_history *history = &sim->oracle.history[get->key];
    sim->report->alone += result->alone;
    for (int i = 0; i < history->count; i++) {
        const struct sim_op *write = &sim->oracle.op[history->write[i]->op];
        const char *duty = find_duty(sim, get, write, result->alone);
        if (duty != NULL && !gr_context_covers(&result->record.context, &write->dot) &&
            !(result->acks == 1 && is_lost_beyond_gap(sim, write)))
            sim_oracle_fail(&sim->oracle, "bounded get %d (%u replicas) lacks write %d, which %s",
                (int)(get - sim->oracle.op), result->acks, history->write[i]->op, duty);
    }
}

static void note_told(const struct sim *sim, struct sim_op *write, int node)
{
    write->told_ns[node] = write->told_ns[node] != 0 ? write->told_ns[node] : sim->now;
}

void sim_staleness_result(struct sim *sim, struct sim_op *op, const struct gr_result *result)
{
    const struct sim_history *history = &sim->oracle.history[op->key];
    if (result->outcome != GR_DONE)
        return;
    if (result->alone || op->freshness == GR_FRESH_STRICT)
        check_answer(sim, op, result);
    if (result->alone) { // for the other oracles it is a read with R = 1
        op->r = 1;
        op->by_site = 0;
    }
    if (op->dot.counter != 0)
        note_told(sim, op, op->node);
    for (int i = 0; i < history->count && op->kind == SIM_GET; i++)
        if (gr_record_find(&result->record, &history->write[i]->dot) != NULL)
            note_told(sim, &sim->oracle.op[history->write[i]->op], op->node);
}
