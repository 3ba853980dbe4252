// The audit of replicas: once all is quiet, those of a partition are equal, byte for byte of what
// is compared between them, and each tree is what its store adds up to.
#include <stdio.h>
#include <string.h>

#include "sim/world.h"

// A dot may name nothing: then contexts beyond it stay until the horizon stands for it.
static bool has_gaps(const struct sim *sim)
{
    bool any = sim->lost_any;
    for (int n = 0; n < sim->node_count; n++)
        any |= sim->node[n].node != NULL && gr_node_stats(sim->node[n].node).given > 0;
    return any;
}

enum { LOOK_EVERY_MS = 500, LOOKS_MAX = 120, SYNCED_MS = 500, RISES_MS = 5000 };

static bool is_source(const struct sim *sim, int n, uint32_t partition)
{
    return gr_ring_position(&sim->ring, partition, (uint16_t)n) >= 0;
}

// Each tree, sum and count is that of the store, write by write.
static void audit_tree(struct sim *sim, int n, uint32_t partition)
{
    struct gr_sum leaf[GR_MERKLE_LEAVES_MAX];
    struct sim_node *host = &sim->node[n];
    struct sim_sums sums = {.leaf = leaf};
    sim_disk_sums(&host->disk, &sim->ring, partition, &sums);
    const struct gr_sum *tree = gr_node_tree(host->node, partition);
    uint32_t leaves = gr_merkle_leaves(&sim->ring);
    if (sums.is_unreadable)
        sim_oracle_fail(&sim->oracle, "node %d keeps a corrupt row in partition %u", n, partition);
    else if (tree == NULL)
        sim_oracle_fail(
            &sim->oracle, "node %d has never read its partition %u whole", n, partition);
    else if (memcmp(tree, leaf, leaves * sizeof *tree) != 0)
        sim_oracle_fail(
            &sim->oracle, "node %d: the tree of partition %u is not its store's", n, partition);
    if (sums.count != gr_node_count(host->node, partition) ||
        !gr_sum_equal(gr_merkle_sum(leaf, 0, leaves), gr_node_sum(host->node, partition)))
        sim_oracle_fail(&sim->oracle, "node %d: partition %u holds %lld keys and counts %lld", n,
            partition, (long long)sums.count, (long long)gr_node_count(host->node, partition));
    if (!has_gaps(sim) && sums.leftover > 0)
        sim_oracle_fail(&sim->oracle,
            "node %d: no write was lost, and %u keys of partition %u keep context", n,
            sums.leftover, partition);
}

// What differs between two owners, or NULL.
static const char *difference(struct sim *sim, int a, int b, uint32_t partition)
{
    if (gr_node_damaged(sim->node[a].node, partition) ||
        gr_node_damaged(sim->node[b].node, partition))
        return "are not both sound in";
    const struct gr_sum *x = gr_node_tree(sim->node[a].node, partition);
    const struct gr_sum *y = gr_node_tree(sim->node[b].node, partition);
    if (x == NULL || y == NULL)
        return "have not both read";
    if (!gr_clock_equal(gr_node_clock(sim->node[a].node, partition),
            gr_node_clock(sim->node[b].node, partition)))
        return "have unequal clocks of";
    if (memcmp(x, y, gr_merkle_leaves(&sim->ring) * sizeof *x) != 0)
        return "have unequal trees of";
    return NULL;
}

static const char *first_difference(
    struct sim *sim, int *ret_a, int *ret_b, uint32_t *ret_partition)
{
    for (uint32_t p = 0; p < sim->ring.partitions; p++)
        for (int b = 1; b < sim->node_count; b++)
            for (int a = 0; a < b; a++) {
                if (!is_source(sim, a, p) || !is_source(sim, b, p))
                    continue;
                const char *what = difference(sim, a, b, p);
                *ret_a = a, *ret_b = b, *ret_partition = p;
                if (what != NULL)
                    return what;
            }
    return NULL;
}

// A sweep or a scrub has work left. Equal trees show neither.
static bool needs_scan(struct sim *sim)
{
    struct gr_sum leaf[GR_MERKLE_LEAVES_MAX];
    for (int n = 0; n < sim->node_count; n++)
        for (uint32_t p = 0; p < sim->ring.partitions; p++) {
            struct sim_sums sums = {.leaf = leaf};
            if (is_source(sim, n, p))
                sim_disk_sums(&sim->node[n].disk, &sim->ring, p, &sums);
            if (sums.is_unreadable || (sums.leftover > 0 && !has_gaps(sim)))
                return true;
        }
    return false;
}

void sim_audit_replicas(struct sim *sim)
{
    int a = 0, b = 0;
    uint32_t partition = 0;
    const char *what = first_difference(sim, &a, &b, &partition);
    for (int look = 0; look < LOOKS_MAX && (what != NULL || needs_scan(sim)); look++) {
        sim_run_until(sim, sim->now + LOOK_EVERY_MS * (int64_t)MS);
        what = first_difference(sim, &a, &b, &partition);
    }
    if (what != NULL) {
        sim_describe_replica(sim, a, partition);
        sim_describe_replica(sim, b, partition);
        sim_oracle_fail(&sim->oracle, "all is quiet, and nodes %d and %d %s partition %u", a, b,
            what, partition);
    }
    for (int n = 0; n < sim->node_count; n++)
        for (uint32_t p = 0; p < sim->ring.partitions && !sim->oracle.failed; p++)
            if (is_source(sim, n, p))
                audit_tree(sim, n, p);
}

// Something in the partition will end, or did just now: whoever deletes it has seen a write that the
// others have not, and is believed (absence-1).
static bool is_mortal(struct sim *sim, uint32_t partition)
{
    bool mortal = false;
    struct gr_arena arena = {0};
    for (int at = 0; at < sim->clients.keys * sim->ring.n; at++) {
        uint16_t n = gr_ring_owners(&sim->ring, partition)[at % sim->ring.n];
        struct gr_record stored = GR_RECORD_NOTHING;
        int key = at / sim->ring.n;
        if (sim_key_partition(sim, key) == partition)
            (void)sim_disk_read(&sim->node[n].disk, &sim->clients.key[key], &arena, &stored);
        for (uint32_t i = 0; i < stored.count; i++)
            mortal |= stored.sibling[i].expires.ms != 0;
    }
    gr_arena_deinit(&arena);
    return mortal;
}

// A scrub after the restart finds a fully reset share. Its removal is such a write too (spent-1).
static bool has_reset_share(struct sim *sim, uint32_t partition)
{
    bool is_found = false;
    struct gr_arena arena = {};
    for (int at = 0; sim->typed.on && at < SIM_TYPED_KEYS * sim->ring.n; at++) {
        uint16_t n = gr_ring_owners(&sim->ring, partition)[at % sim->ring.n];
        const struct gr_key *key = &sim->typed.key[at / sim->ring.n];
        struct gr_record stored = GR_RECORD_NOTHING;
        if (gr_ring_partition(&sim->ring, key->slot) == partition)
            (void)sim_disk_read(&sim->node[n].disk, key, &arena, &stored);
        for (struct gr_siblings all = {.of = &stored}; gr_siblings_next(&all);)
            is_found |= all.at->share && !gr_share_counts(all.at);
    }
    gr_arena_deinit(&arena);
    return is_found;
}

// All who run go by one horizon in every partition that they hold, and it is that of the last call.
static bool is_level(const struct sim *sim)
{
    bool level = true;
    for (int n = 0; n < sim->node_count; n++)
        for (uint32_t p = 0; p < sim->ring.partitions && sim->node[n].node != NULL; p++)
            level &=
                !gr_node_held(sim->node[n].node, p) ||
                gr_clock_horizon(gr_node_clock(sim->node[n].node, p)) == sim->node[n].config.called;
    return level;
}

// The oracle is not asked any more: this is about what one replica does to the others.
void sim_audit_silent_loss(struct sim *sim)
{
    // No horizon rises any more: the later one may stand for the write that took it away.
    sim->calm = true;
    for (int ms = 0; ms < RISES_MS && !is_level(sim); ms += SYNCED_MS)
        sim_run_until(sim, sim->now + SYNCED_MS * (int64_t)MS);
    // And what was due meanwhile is gone everywhere, for good.
    sim_audit_replicas(sim);
    sim_run_until(sim, sim->now + SYNCED_MS * (int64_t)MS);
    int key = (int)gr_random_below(&sim->random, (uint64_t)sim->clients.keys);
    uint32_t partition = sim_key_partition(sim, key);
    uint16_t n = gr_ring_owners(&sim->ring, partition)[0];
    struct sim_node *host = &sim->node[n];
    struct gr_arena arena = {0};
    struct gr_record stored;
    bool fits = sim->ring.n > 1 &&
                sim_disk_read(&host->disk, &sim->clients.key[key], &arena, &stored) == GR_OK &&
                stored.count > 0 && !is_mortal(sim, partition) && !has_reset_share(sim, partition);
    if (fits) {
        // All owners start again: a run that had known damage would believe what it is told.
        for (uint8_t i = 0; i < sim->ring.n; i++) {
            uint16_t m = gr_ring_owners(&sim->ring, partition)[i];
            sim->node[m].down_ms = 300; // the links go down meanwhile
            sim_crash(sim, m);
        }
        fits = !is_mortal(sim, partition); // the crash may have taken a deletion back
    }
    if (fits) {
        (void)sim_disk_lose(&host->disk, &sim->clients.key[key], 0);
        sim_disk_forge(&host->disk, &sim->ring, partition);
        sim->ruined = true;
        host->ruined_rows |= UINT64_C(1) << partition;
        sim->lost_node = n;
        sim->lost_partition = partition;
        sim->lost_found = false;
        host->suspect[key] = true;
        sim_run_until(sim, sim->now + 20000 * (int64_t)MS);
    }
    for (uint8_t i = 0; fits && i < sim->ring.n; i++) {
        uint16_t m = gr_ring_owners(&sim->ring, partition)[i];
        struct gr_record now = GR_RECORD_NOTHING;
        (void)sim_disk_read(&sim->node[m].disk, &sim->clients.key[key], &arena, &now);
        if (now.count != stored.count)
            sim_oracle_fail(&sim->oracle,
                m == n ? "node %u lost key %d, and nobody told it"
                       : "node %u gave up key %d to one that had lost it",
                m, key);
    }
    gr_arena_deinit(&arena);
}
