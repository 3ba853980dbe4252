// Decides whether an operation of a single writer may miss an earlier write of its key.
//
// Each excuse follows from the answers and acknowledgements of those two operations. None applies to a
// write that all owners had when the operation began, unless a disk or the ring changed meanwhile.
//
//   writers_excuses-1  Quorums did not overlap: no answer to the read had the write. In addition, fewer than W
//       owners acknowledged the write, fewer than R answered the read, or the ring was changing.
//   writers_excuses-2  That is no excuse if the read had time to wait for a reachable owner with the write,
//       and every owner without it had to mark its answer (missed-1, missed-3).
//   writers_excuses-3  A write that had time waits for W of the reachable owners (put_spread-2).
//   writers_excuses-4  A plain SET may miss a write if its dot came from an unmarked owner or from no owner, if its read
//       failed, or if N is 1 and only a hint had the write. That write may win only if the two used different nodes
//       or incarnations, within the difference of their clocks.
//       An increment that it has missed remains, like a concurrent one.
//   writers_excuses-5  A lost copy excuses the reads that begin before all owners have the write again.
#include "sim/world.h"

static unsigned owners_of(const struct sim *sim, const struct sim_writer_key *key)
{
    unsigned owners = 0;
    for (int i = 0; i < sim->ring.n; i++)
        owners |= 1U << gr_ring_owners(&sim->ring, key->partition)[i];
    return owners;
}

static unsigned holders_of(
    const struct sim *sim, const struct sim_writer_key *key, const struct sim_writer_op *op)
{
    unsigned holders = 0;
    for (int n = 0; n < sim->node_count && op->dot.counter != 0; n++)
        if (sim->node[n].node != NULL && !gr_node_damaged(sim->node[n].node, key->partition) &&
            sim_has_seen(sim, n, key->partition, &op->dot))
            holders |= 1U << n;
    return holders & owners_of(sim, key);
}

static int64_t failover_ns(const struct sim *sim)
{
    return sim->node[0].config.failover_timeout.ns;
}

static bool had_time(const struct sim *sim, const struct sim_writer_op *op)
{
    return op->ended_ns - op->began_ns < failover_ns(sim);
}

// Those that all these nodes could reach throughout. A silent node must first answer a ping (reach-1).
static unsigned reached_by(const struct sim *sim, const struct sim_writer_op *op, unsigned nodes)
{
    unsigned reached = ~0U;
    for (int n = 0; n < sim->node_count; n++)
        if (nodes >> n & 1)
            reached &= sim_reachable(sim, n, op->began_ns) & sim_trusted(sim, n, op->began_ns);
    return reached;
}

// ---- recording -------------------------------------------------------------------------------

void sim_writers_note_begin(struct sim *sim, struct sim_writer_key *key, struct sim_writer_op *op)
{
    op->life = sim->node[op->node].life;
    op->began_ns = sim->now;
    op->began_ms = sim_clocks_time(sim, op->node).ms;
    op->moves = sim->moves;
    op->losses = key->losses;
    op->is_settled = sim_settled(sim, key->partition);
    for (int i = 0; i < key->count - 1; i++)
        op->has[i] = holders_of(sim, key, &key->op[i]);
    sim_writers_note_answer(sim, key, op, op->node);
}

// missed-1. Its link to a member is down, and that member is still running for the others.
static bool has_cut_link(const struct sim *sim, int node)
{
    const struct sim_node *host = &sim->node[node];
    for (int m = 0; m < sim->node_count; m++)
        if (m != node && host->linked_run[m] == 0 && !(host->reported_down >> m & 1) &&
            sim->node[m].life == 0 && m != sim->transactions.draining && !sim->ring.member[m].gone)
            return true;
    return false;
}

void sim_writers_note_answer(
    const struct sim *sim, const struct sim_writer_key *key, struct sim_writer_op *op, int node)
{
    if (!gr_node_may_have_missed(sim->node[node].node, key->partition) && !has_cut_link(sim, node))
        op->unmarked |= 1U << node;
}

void sim_writers_note_end(struct sim *sim, struct sim_writer_key *key, struct sim_writer_op *op)
{
    op->ended_ns = sim->now;
    op->ended_ms = sim->latest_ms;
    op->is_settled &= op->moves == sim->moves;
    op->holders = holders_of(sim, key, op);
    if (!sim_writer_is_acknowledged(op) || !op->is_settled || !had_time(sim, op))
        return;
    int reached = __builtin_popcount(reached_by(sim, op, 1U << op->sender) & owners_of(sim, key));
    if (op->primaries < GR_MIN(op->quorum, reached)) // writers_excuses-3
        sim_oracle_fail(&sim->oracle, "%s.%d is acknowledged by %d of %d reachable owners",
            key->name, key->count - 1, op->primaries, reached);
}

// ---- excuses -----------------------------------------------------------------------------------

// missed-2. Has an owner without the write rightly answered unmarked? One that has since been linked to
// a holder of the write stays marked until it has the write.
static bool has_unmarked(const struct sim *sim, const struct sim_writer_op *op,
    const struct sim_writer_op *write, unsigned lacking)
{
    unsigned unmarked = op->unmarked & lacking;
    for (int n = 0; n < sim->node_count; n++) {
        for (int holder = 0; holder < sim->node_count && (unmarked >> n & 1); holder++) {
            int64_t linked = sim->node[n].linked_at[holder];
            if ((write->holders & ~lacking) >> holder & 1 && linked > write->ended_ns &&
                linked < op->began_ns && (sim_trusted(sim, n, linked + 1) >> holder & 1) &&
                sim->node[holder].clock_started_at < write->began_ns)
                unmarked &= ~(1U << n);
        }
    }
    return unmarked != 0;
}

// writers_excuses-1, writers_excuses-2, writers_excuses-5.
static enum sim_verdict excuse_read(const struct sim *sim, const struct sim_writer_key *key,
    const struct sim_writer_op *op, int index)
{
    const struct sim_writer_op *write = &key->op[index];
    unsigned lacking = owners_of(sim, key) & ~op->has[index];
    if (op->answered >> index & 1)
        return SIM_CHECKED;
    if ((lacking != 0 ? write : op)->losses != key->losses)
        return SIM_EXCUSED_COPY;
    if (!op->is_settled || (lacking != 0 && (!write->is_settled || write->moves != op->moves)))
        return SIM_EXCUSED_OVERLAP;
    bool overlaps = write->primaries + op->read_owners > sim->ring.n ||
                    __builtin_popcount(lacking) < op->read_owners;
    bool had_to_wait = had_time(sim, op) &&
                       (reached_by(sim, op, op->readers | 1U << op->node) & op->has[index]) != 0 &&
                       !has_unmarked(sim, op, write, lacking);
    return overlaps || had_to_wait ? SIM_CHECKED : SIM_EXCUSED_OVERLAP;
}

// writers_excuses-4.
static bool may_miss(const struct sim *sim, const struct sim_writer_key *key,
    const struct sim_writer_op *op, int index)
{
    const struct sim_writer_op *write = &key->op[index];
    unsigned assigner = 0;
    for (int n = 0; n < sim->node_count; n++)
        assigner |= (unsigned)(sim->node[n].store == op->dot.actor.store) << n;
    if ((write->verb != SIM_WRITER_INCR && (op->covered >> index & 1)) ||
        ((assigner & op->has[index]) && op->losses == key->losses && op->is_settled))
        return false;
    return write->outcome != GR_DONE || !op->is_settled || write->losses != key->losses ||
           !had_time(sim, op) ||
           (op->readers != 0 ? excuse_read(sim, key, op, index) != SIM_CHECKED
                             : (sim->ring.n == 1 && write->primaries == 0) ||
                                   !(assigner & owners_of(sim, key)) ||
                                   has_unmarked(sim, op, write, assigner));
}

unsigned sim_writers_may_miss(
    const struct sim *sim, const struct sim_writer_key *key, const struct sim_writer_op *op)
{
    unsigned writes = 0;
    for (int i = 0; i < key->count - 1; i++)
        writes |= (unsigned)(sim_writer_has_value(&key->op[i]) && may_miss(sim, key, op, i)) << i;
    return writes;
}

// writers_excuses-4.
static enum sim_verdict excuse_set(const struct sim *sim, const struct sim_writer_key *key,
    const struct sim_writer_op *op, int index)
{
    const struct sim_writer_op *write = &key->op[index];
    bool may_win =
        (op->node != write->node || op->life != write->life) && op->began_ms <= write->ended_ms + 1;
    bool may_remain = write->verb == SIM_WRITER_INCR && write->outcome == GR_DONE;
    return may_miss(sim, key, op, index) && (may_win || may_remain) ? SIM_EXCUSED_UNSEEN
                                                                    : SIM_CHECKED;
}

enum sim_verdict sim_writers_excuse(const struct sim *sim, const struct sim_writer_key *key,
    const struct sim_writer_op *op, unsigned live, unsigned *ret_missed)
{
    enum sim_verdict first = SIM_CHECKED;
    *ret_missed = 0;
    for (int i = 0; i < key->count - 1; i++) {
        enum sim_verdict excuse = SIM_CHECKED;
        if (sim_writer_is_plain(op) && sim_writer_has_value(&key->op[i]))
            excuse = excuse_set(sim, key, op, i);
        else if (!sim_writer_is_plain(op) && sim_writer_is_acknowledged(&key->op[i]))
            excuse = excuse_read(sim, key, op, i);
        *ret_missed |= (unsigned)(excuse != SIM_CHECKED) << i;
        if (first == SIM_CHECKED && (!sim_writer_is_plain(op) || (live >> i & 1)))
            first = excuse;
    }
    return first;
}
