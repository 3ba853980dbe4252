// Simulates the hosts' wall clocks and the cluster time that nodes derive from them
// (core/members/time.h).
//
// Correct clocks differ by at most one second. In some runs, a host's clock is temporarily wrong by
// hours. Time messages arrive without delay here; members_test.c tests delayed ones.
//
//   clocks-1  Regardless of the hosts' clocks, every node's time is as accurate as a correct clock.
//   clocks-2  A majority of the clocks that a node has heard in its current incarnation are correct,
//       and a node that starts while it can reach no other node has a correct clock. No algorithm
//       could work otherwise. The simulator corrects a clock just before it would violate this.
//   clocks-3  A starting node uses time 0 until a node that knows the time has sent it, or until it
//       has waited for some time without receiving it (shell/talk-2).
//   clocks-4  Only a restart resets the uptime that a node reports.
#include "sim/world.h"

enum { ALONE_MS = 1000, TELL_MS = 1 };

static struct gr_wall clock_of(const struct sim *sim, int n)
{
    return (struct gr_wall){sim_wall(sim).ms + sim->node[n].skew_ms + sim->node[n].wrong_ms};
}

static void put_right(struct sim *sim, int n)
{
    if (sim->node[n].wrong_ms != 0)
        sim_tell(sim, "the clock of node %d is put right", n);
    sim->node[n].wrong_ms = 0;
}

// clocks-2, when that node is about to hear what the clock of `by` says.
static void hear(struct sim *sim, int n, int by)
{
    struct sim_node *host = &sim->node[n];
    host->clocks |= 1u << by;
    host->clocks_wrong &= ~(1u << by);
    int count = __builtin_popcount(host->clocks);
    int wrong = __builtin_popcount(host->clocks_wrong) + (sim->node[by].wrong_ms != 0);
    if (wrong > (count > 2 ? (count - 1) / 2 : 1))
        put_right(sim, by);
    host->clocks_wrong |= sim->node[by].wrong_ms != 0 ? 1u << by : 0;
}

static void look(struct sim *sim, int n)
{
    hear(sim, n, n);
    gr_time_look(&sim->node[n].time, sim_now(sim), clock_of(sim, n));
}

void sim_clocks_greet(struct sim *sim, int n, int by)
{
    if (!sim_node_up(sim, n) || !sim_node_up(sim, by))
        return;
    hear(sim, n, by);
    struct gr_time_told told = gr_time_tell(&sim->node[by].time, sim_now(sim), clock_of(sim, by));
    gr_assert(told.ran_ms >= (sim->now - sim->node[by].clock_started_at) / MS); // clocks-4
    if (told.knows && !sim->node[n].time.was_told)
        sim->node[n].told_at = GR_MIN(sim->node[n].told_at, sim->now + TELL_MS * (int64_t)MS);
    gr_time_hear(&sim->node[n].time, &told, sim_now(sim), sim_now(sim));
    look(sim, n);
}

static void begin(struct sim *sim, int n)
{
    struct sim_node *host = &sim->node[n];
    host->clocks = host->clocks_wrong = 0;
    gr_time_deinit(&host->time);
    gr_time_init(&host->time, sim_now(sim), clock_of(sim, n), host->config.canary);
    host->time.machine = (uint64_t)n + 1;
}

// clocks-3. At the very first all know it.
void sim_clocks_start(struct sim *sim, int n)
{
    begin(sim, n);
    sim->node[n].clock_started_at = sim->now;
    sim->node[n].time.knows = sim->now == 0;
    sim->node[n].told_at = sim->now + ALONE_MS * (int64_t)MS;
}

bool sim_clocks_know(struct sim *sim, int n)
{
    struct sim_node *host = &sim->node[n];
    if (host->time.knows || sim->now < host->told_at)
        return host->time.knows;
    if (!host->time.was_told) { // clocks-2
        int64_t born_ms = host->time.born_ms;
        put_right(sim, n);
        begin(sim, n);
        host->time.born_ms = born_ms; // time-4 compares uptimes, and the node has not restarted
    }
    host->time.knows = true;
    return true;
}

void sim_clocks_call(struct sim *sim)
{
    for (int n = 0; n < sim->node_count; n++) {
        for (int m = 0; m < sim->node_count; m++)
            if (m != n && sim->node[n].linked_run[m] != 0 && !sim->cut[n][m] && !sim->cut[m][n])
                sim_clocks_greet(sim, n, m);
        if (sim_node_up(sim, n))
            look(sim, n);
    }
}

void sim_clocks_jump(struct sim *sim, int n, const struct sim_action *action)
{
    static const int64_t hours[] = {-86400000, -7200000, -300000, 300000, 7200000, 86400000};
    uint64_t much = action->draw[2];
    struct sim_node *host = &sim->node[n];
    host->wrong_ms = hours[much % GR_COUNT(hours)];
    sim_tell(sim, "the clock of node %d is %lld ms off", n, (long long)host->wrong_ms);
    look(sim, n);
}

void sim_clocks_mend(struct sim *sim, int n)
{
    put_right(sim, n);
}

struct gr_wall sim_clocks_time(struct sim *sim, int n)
{
    if (!sim_clocks_know(sim, n))
        return (struct gr_wall){0};
    struct gr_wall is = gr_time_at(&sim->node[n].time, sim_now(sim));
    int64_t off = is.ms - sim_wall(sim).ms;
    if (off > sim->skew_ms_max || off < -sim->skew_ms_max) // clocks-1
        sim_oracle_fail(
            &sim->oracle, "node %d goes by a time that is %lld ms off", n, (long long)off);
    return is;
}
