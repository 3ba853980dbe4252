// Does for the strict workload what the shell and the operator do.
//
//   strict_host-1  The pattern is cluster metadata, which reaches each node after its own delay. A node with an
//       empty disk or an old copy has the newest version before it starts.
//   strict_host-2  A host retires actors up to the cutoff that its node names. The first host whose node is ready makes
//       the pattern strict.
//   strict_host-3  Some time after a node has begun to refuse a partition, the operator accepts the loss.
//       A cluster in memory or without a pattern has no operator.
#include "sim/world.h"

enum { TEND_MS = 20, NEWS_US_MAX = 1000000, SOON_US_MAX = 20000, ACCEPT_US_MAX = 1500000 };
enum { DRAIN_MS = 3000, START_MS = 300 };

// ---- the pattern -----------------------------------------------------------------------------

static void publish(struct sim *sim, uint64_t version, uint64_t horizon)
{
    struct sim_strict *strict = &sim->strict;
    strict->pattern = (struct gr_pattern){.bucket = strict->tag[0].key[0].bucket,
        .glob = gr_bytes_text(sim->plan.seed % 3 == 0 ? "*" : "s{*"),
        .version = version,
        .horizon = horizon};
    sim_tell(sim, "the pattern gets version %llu", (unsigned long long)version);
    for (int n = 0; n < sim->node_count; n++) {
        bool is_late = !strict->is_gentle && gr_random_chance(&strict->random, 200);
        strict->saves_ns[n] =
            sim->now + sim_within(&strict->random, 1, is_late ? NEWS_US_MAX : SOON_US_MAX);
    }
}

void sim_strict_close(struct sim *sim)
{
    publish(sim, GR_PATTERN_CLOSED, 0);
}

static struct gr_patterns saved_patterns(const struct sim *sim, int n, struct gr_pattern *entry)
{
    *entry = sim->strict.pattern;
    entry->version = sim->strict.saved[n];
    entry->horizon = entry->version == GR_PATTERN_STRICT ? entry->horizon : 0;
    return (struct gr_patterns){entry, entry->version != 0};
}

static void save(struct sim *sim, int n)
{
    struct sim_strict *strict = &sim->strict;
    strict->saved[n] = strict->pattern.version;
    bool is_known = true;
    for (int m = 0; m < sim->node_count; m++)
        is_known &= strict->saved[m] == GR_PATTERN_STRICT;
    if (is_known && strict->guaranteed_ns == 0)
        strict->guaranteed_ns = sim->now + 1;
}

// strict_host-1, strict_host-2.
static void tend_pattern(struct sim *sim, int n)
{
    struct sim_strict *strict = &sim->strict;
    struct sim_node *host = &sim->node[n];
    if (strict->saved[n] < strict->pattern.version && sim->now >= strict->saves_ns[n] &&
        !host->full) {
        save(sim, n);
        sim_tell(sim, "node %d saves the pattern's version %llu", n,
            (unsigned long long)strict->saved[n]);
        struct gr_pattern entry;
        struct gr_patterns patterns = saved_patterns(sim, n, &entry);
        sim_step(sim, n, &(struct gr_event){.type = GR_EVENT_PATTERNS, .patterns = &patterns});
    }
    if (strict->saved[n] == GR_PATTERN_STRICT) // The cutoff is part of the same metadata.
        sim_horizon_hears(sim, n, strict->pattern.horizon);
    if (host->node == NULL || strict->saved[n] != GR_PATTERN_CLOSED)
        return;
    struct gr_closing_view view = gr_node_closing(host->node);
    if (view.is_ready && strict->ready_ns == 0) {
        strict->ready_ns = sim->now;
        publish(sim, GR_PATTERN_STRICT, view.cutoff);
    }
    sim_horizon_hears(sim, n, view.cutoff);
}

void sim_strict_load(struct sim *sim, int n)
{
    struct gr_pattern entry;
    if (sim->strict.is_replaced[n])
        save(sim, n);
    sim->strict.is_replaced[n] = false;
    sim->strict.revealed[n] = UINT64_MAX;
    struct gr_patterns patterns = saved_patterns(sim, n, &entry);
    if (patterns.count > 0)
        gr_node_load_patterns(sim->node[n].node, &patterns);
}

// The revelation counts once the node has synced what it writes in return.
void sim_strict_started(struct sim *sim, int n)
{
    if (sim->strict.is_old_copy[n] && sim->node[n].node != NULL)
        sim_step(sim, n, &(struct gr_event){.type = GR_EVENT_OLD_COPY});
    sim->strict.revealed[n] = sim->node[n].disk.applied;
}

// ---- faults of disks -------------------------------------------------------------------------

void sim_strict_replaced(struct sim *sim, int n, bool is_old_copy)
{
    sim->strict.is_replaced[n] = true;
    sim->strict.is_old_copy[n] = is_old_copy;
    for (int p = 0; p < SIM_STRICT_PARTITIONS; p++)
        sim->strict.partition[p].harmed |= 1U << n;
}

bool sim_strict_rot(struct sim *sim, int n, const struct sim_action *action)
{
    struct sim_strict *strict = &sim->strict;
    struct sim_node *host = &sim->node[n];
    const struct sim_strict_tag *tag =
        &strict->tag[action->draw[1] % (uint64_t)(strict->tags + strict->shared_tags)];
    int key = (int)((action->draw[1] >> 8) % (uint64_t)strict->keys);
    bool is_voter = (action->draw[1] >> 16) % 3 == 0;
    if (is_voter || (action->draw[2] & 1)) {
        host->down_ms = action->lasts_ms;
        sim_crash(sim, n);
    }
    if (!(is_voter ? sim_disk_rot_voter(&host->disk, tag->partition[key], action->draw[2])
                   : sim_disk_rot(&host->disk, &tag->key[key], action->draw[2])))
        return false;
    sim_tell(sim, "node %d: the %s of %s is corrupt", n, is_voter ? "voter row" : "record",
        tag->name[key]);
    host->ruined_rows |= (uint64_t)!is_voter << tag->partition[key];
    strict->partition[tag->partition[key]].harmed |= 1U << n;
    return true;
}

// ---- the operator ----------------------------------------------------------------------------

void sim_strict_stepped(struct sim *sim, int n)
{
    for (uint32_t p = 0; p < sim->ring.partitions; p++) {
        bool refuses = gr_node_is_refusing(sim->node[n].node, p);
        unsigned *refusing = &sim->strict.partition[p].refusing;
        if (refuses && !(*refusing >> n & 1))
            sim_strict_check_refusal(sim, n, p);
        *refusing = (*refusing & ~(1U << n)) | (unsigned)refuses << n;
    }
}

// strict_host-3.
static void tend_losses(struct sim *sim)
{
    struct sim_strict *strict = &sim->strict;
    unsigned refused = 0;
    for (int p = 0; p < SIM_STRICT_PARTITIONS; p++)
        refused |= strict->partition[p].refusing;
    if (refused == 0)
        strict->accepts_ns = 0;
    else if (strict->accepts_ns == 0)
        strict->accepts_ns = sim->now + sim_within(&strict->random, 1, ACCEPT_US_MAX);
    int n = (int)(sim_order(sim) % (uint64_t)sim->node_count);
    if (refused == 0 || strict->is_volatile || strict->is_conditional ||
        sim->now < strict->accepts_ns || !sim_node_up(sim, n))
        return;
    sim_tell(sim, "the operator accepts the loss at node %d", n);
    strict->accepts_ns = sim->now + 1000 * (int64_t)ACCEPT_US_MAX;
    for (int p = 0; p < SIM_STRICT_PARTITIONS; p++)
        strict->partition[p].is_accepted = true;
    sim_step(sim, n, &(struct gr_event){.type = GR_EVENT_ACCEPT_LOSS});
}

static bool is_draining(const struct sim *sim, int n)
{
    const struct gr_node *node = sim->node[n].node;
    return node != NULL && gr_node_config(node)->service == GR_SERVICE_DRAINING;
}

static bool has_clients(const struct sim_strict *strict, int n)
{
    for (const struct sim_strict_op *op = strict->op; op < strict->op + strict->count; op++)
        if (op->node == n && op->ended_ns == 0)
            return true;
    return false;
}

// One node after the other stops in an orderly way, and starts again.
static void tend_drain(struct sim *sim)
{
    struct sim_strict *strict = &sim->strict;
    int n = strict->draining;
    if (n < 0) {
        n = (int)gr_random_below(&strict->random, (uint64_t)sim->node_count);
        if (sim->now < strict->drain_ns || sim->quiet || sim->live || !sim_node_up(sim, n) ||
            strict->guaranteed_ns == 0)
            return;
        sim_tell(sim, "node %d drains", n);
        strict->draining = n;
        strict->drain_ns = sim->now + DRAIN_MS * (int64_t)MS;
        sim_step(
            sim, n, &(struct gr_event){.type = GR_EVENT_SERVICE, .service = GR_SERVICE_DRAINING});
        return;
    }
    if (is_draining(sim, n)) {
        bool is_drained = gr_node_is_drained(sim->node[n].node) && !has_clients(strict, n);
        if (!is_drained && sim->now < strict->drain_ns && !sim->live &&
            (strict->is_gentle || !sim->quiet))
            return;
        if (!is_drained && strict->is_gentle)
            sim_oracle_fail(&sim->oracle, "node %d has not drained in %d ms", n, DRAIN_MS);
        sim_crash(sim, n);
    }
    strict->draining = -1;
    strict->drain_ns =
        sim->now + sim_within(&strict->random, 600000, strict->is_gentle ? 700000 : 2000000);
}

bool sim_strict_admits(struct sim *sim, int n)
{
    const struct sim_node *host = &sim->node[n];
    int64_t since = sim->strict.is_mild ? host->started_at : host->bad_at;
    // A real node serves only after its first links, which also tell it of the switchover (switch-2).
    bool is_starting = ((sim_is_rolling(sim) || sim->strict.is_mild) && host->life > 0 &&
                           sim->now - since < START_MS * (int64_t)MS) ||
                       ((sim->strict.is_conditional || sim->strict.spreads) &&
                           host->config.spoken < GR_SPOKEN_TERMS);
    return sim_node_up(sim, n) && sim_clocks_know(sim, n) && !is_draining(sim, n) && !is_starting;
}

void sim_strict_tend(struct sim *sim)
{
    struct sim_strict *strict = &sim->strict;
    for (int n = 0; n < sim->node_count; n++) {
        if (!sim_node_up(sim, n))
            continue;
        tend_pattern(sim, n);
    }
    tend_losses(sim);
    if (strict->has_drains)
        tend_drain(sim);
    sim_push(sim, STRICT_HOST, -1, TEND_MS * MS);
}
