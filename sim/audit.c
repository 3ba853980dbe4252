// The audit: what must be true of the nodes once everything is healed and quiet.
//
// Nothing acknowledged is missing from the replicas together; every node can read every key and
// reads what they hold; a walk over the keys meets those that are there and none that is not; what
// is due is gone from the disks; and a node that is idle holds no memory for requests.
#include <string.h>

#include "sim/world.h"

int sim_key_number(const struct sim *sim, const struct gr_key *key)
{
    for (int i = 0; i < sim->clients.keys; i++)
        if (gr_key_equal(key, &sim->clients.key[i]))
            return i;
    return -1;
}

void sim_audit_key(struct sim *sim, int n, int key)
{
    struct sim_node *host = &sim->node[n];
    const struct gr_key *at = &sim->clients.key[key];
    uint32_t partition = gr_ring_partition(&sim->ring, at->slot);
    if (gr_node_damaged(host->node, partition))
        sim->oracle.damaged_at[key] = sim_order(sim);
    // What is being dropped claims nothing.
    if (!gr_node_has(host->node, partition) || (gr_node_clock(host->node, partition)->count == 0 &&
                                                   !gr_node_damaged(host->node, partition)))
        return;
    struct gr_arena arena = {0};
    struct gr_record stored = GR_RECORD_NOTHING;
    enum gr_err err = sim_disk_read_visible(&host->disk, partition, at, &arena, &stored);
    bool damaged = err == GR_ERR_CORRUPT || host->suspect[key];
    gr_assert(damaged || err == GR_OK || err == GR_ERR_NOT_FOUND);
    struct gr_record filled = gr_record_fill(&arena, &stored, gr_node_clock(host->node, partition));
    if (damaged)
        sim_oracle_damaged_state(&sim->oracle, n, key, &filled);
    else
        sim_oracle_state(&sim->oracle, n, key, &filled);
    gr_arena_deinit(&arena);
}

// write-1.
void sim_audit_expiry_row(struct sim *sim, int n, const struct gr_key *key)
{
    struct sim_disk *disk = &sim->node[n].disk;
    struct gr_arena arena = {0};
    struct gr_record stored = GR_RECORD_NOTHING;
    if (key->key.size > 0)
        (void)sim_disk_read_part(disk, key, &(struct gr_scope){0}, &arena, &stored);
    struct gr_wall end = gr_record_first_end(&stored);
    if (end.ms != 0 && !sim_disk_indexes(disk, key, end))
        sim_oracle_fail(&sim->oracle, "node %d stores a TTL without an expiry row in time", n);
    gr_arena_deinit(&arena);
}

void sim_audit_reply(struct sim *sim, int node, const struct gr_result *result)
{
    if (result->ticket >= TYPED_TICKET) {
        sim_typed_result(sim, node, result);
        return;
    }
    sim->audit_done = true;
    sim->audit_err = result->err;
    sim->audit_record = gr_record_copy(&sim->audit_arena, &result->record, true);
    sim->audit_cursor = result->cursor;
    sim->audit_key_count = result->key_count;
    sim->audit_key = gr_arena_array(&sim->audit_arena, struct gr_key, result->key_count);
    for (uint32_t i = 0; i < result->key_count; i++)
        sim->audit_key[i] = gr_key_copy(&sim->audit_arena, &result->key[i]);
}

static bool ask(struct sim *sim, int n, struct gr_request *request)
{
    request->ticket = AUDIT_TICKET;
    sim->audit_done = false;
    gr_arena_clear(&sim->audit_arena);
    (void)sim_submit(sim, n, request);
    for (int ms = 0; ms < 4000 && !sim->audit_done && !sim->oracle.failed; ms++)
        sim_run_until(sim, sim->now + MS);
    return sim->audit_done && !sim->oracle.failed;
}

// What those replicas of a key whose bit is set in `which` hold together.
static struct gr_record merged_state(
    struct sim *sim, int key, unsigned which, struct gr_arena *arena)
{
    const struct gr_key *at = &sim->clients.key[key];
    uint32_t partition = gr_ring_partition(&sim->ring, at->slot);
    const uint16_t *owner = gr_ring_owners(&sim->ring, partition);
    struct gr_record merged = GR_RECORD_NOTHING;
    for (int i = 0; i < sim->ring.n; i++) {
        if (!(which >> i & 1))
            continue;
        struct sim_node *host = &sim->node[owner[i]];
        struct gr_record stored = GR_RECORD_NOTHING;
        (void)sim_disk_read_visible(&host->disk, partition, at, arena, &stored);
        struct gr_record filled =
            gr_record_fill(arena, &stored, gr_node_clock(host->node, partition));
        merged = gr_record_merge(arena, &merged, &filled);
    }
    return merged;
}

static bool same_dots(const struct gr_record *a, const struct gr_record *b)
{
    bool same = a->count == b->count;
    for (uint32_t i = 0; same && i < a->count; i++)
        same = gr_dot_equal(&a->sibling[i].dot, &b->sibling[i].dot);
    return same;
}

// What is due may be swept while the get is under way: it shows what the replicas held before it,
// or hold after it.
static void audit_get(struct sim *sim, int key, int n)
{
    struct gr_request request = {.op = GR_OP_GET, .key = sim->clients.key[key], .r = sim->ring.n};
    struct gr_arena arena = {0};
    unsigned all = (1u << sim->ring.n) - 1;
    struct gr_record before = merged_state(sim, key, all, &arena);
    if (!ask(sim, n, &request) || sim->audit_err != GR_OK) {
        sim_oracle_fail(&sim->oracle, "all is healed, and node %d cannot read key %d: %s", n, key,
            sim->audit_done ? gr_err_info(sim->audit_err)->name : "no answer");
    } else {
        struct gr_record after = merged_state(sim, key, all, &arena);
        if (!same_dots(&sim->audit_record, &before) && !same_dots(&sim->audit_record, &after))
            sim_oracle_fail(
                &sim->oracle, "node %d reads key %d otherwise than its replicas hold it", n, key);
    }
    gr_arena_deinit(&arena);
}

// A scan merges some R replicas: how many choices of R hold the key alive together, how many do
// not, and whether anything there can expire.
static void count_choices(struct sim *sim, int key, int *ret_alive, int *ret_dead, bool *ret_mortal)
{
    struct gr_arena arena = {0};
    int r = sim->ring.n / 2 + 1;
    *ret_alive = *ret_dead = 0;
    *ret_mortal = false;
    for (unsigned which = 1; which < 1u << sim->ring.n; which++) {
        if (__builtin_popcount(which) != r)
            continue;
        struct gr_record merged = merged_state(sim, key, which, &arena);
        *(merged.count > 0 ? ret_alive : ret_dead) += 1;
        for (uint32_t i = 0; i < merged.count; i++)
            *ret_mortal |= merged.sibling[i].expires.ms != 0;
    }
    gr_arena_deinit(&arena);
}

// A key that every choice of R holds alive must be met on a walk; one that none does must not.
static void audit_scan(struct sim *sim, int n)
{
    bool met[SIM_KEYS_MAX] = {false};
    struct gr_request request = {
        .op = GR_OP_SCAN, .key = {.bucket = gr_bytes_text("default")}, .limit = 2};
    for (request.cursor = 0; request.cursor < GR_CURSOR_END; request.cursor = sim->audit_cursor) {
        if (!ask(sim, n, &request) || sim->audit_err != GR_OK) {
            sim_oracle_fail(&sim->oracle, "all is healed, and node %d cannot scan", n);
            return;
        }
        for (uint32_t i = 0; i < sim->audit_key_count; i++)
            for (int key = 0; key < sim->clients.keys; key++)
                met[key] |= gr_key_equal(&sim->audit_key[i], &sim->clients.key[key]);
    }
    for (int key = 0; key < sim->clients.keys; key++) {
        int alive, dead;
        bool mortal;
        count_choices(sim, key, &alive, &dead, &mortal);
        if (!mortal && (met[key] ? alive == 0 : dead == 0))
            sim_oracle_fail(
                &sim->oracle, "a scan by node %d %s key %d", n, met[key] ? "shows" : "misses", key);
    }
}

void sim_audit_begin_listings(struct sim *sim)
{
    struct gr_request request = {.ticket = AUDIT_TICKET, .op = GR_OP_SCAN, .limit = 100};
    for (int n = 0; n < sim->node_count; n++)
        (void)sim_submit(sim, n, &request);
}

// Once every minute that an expiry fell into is over, nothing that is due takes room on any disk.
static void audit_expiry(struct sim *sim)
{
    sim_run_until(sim, sim->now + (2 * sim->skew_ms_max + 75000) * (int64_t)MS);
    struct gr_arena arena = {0};
    for (int n = 0; n < sim->node_count; n++)
        for (int key = 0; key < sim->clients.keys; key++) {
            struct gr_record stored = GR_RECORD_NOTHING;
            (void)sim_disk_read(&sim->node[n].disk, &sim->clients.key[key], &arena, &stored);
            bool shield = false;
            for (uint32_t i = 0; i < stored.count; i++)
                shield |= stored.sibling[i].expires.ms == 0;
            if (stored.count > 0 && !shield)
                sim_oracle_fail(&sim->oracle, "node %d still stores key %d, which is due", n, key);
        }
    gr_arena_deinit(&arena);
}

// Every owner is back: what others kept for it has been delivered.
static void audit_hints(struct sim *sim)
{
    for (int n = 0; n < sim->node_count; n++)
        for (int owner = 0; owner < sim->node_count; owner++) {
            struct gr_owed_view debt = gr_node_owed(sim->node[n].node, (uint16_t)owner);
            if (debt.count != 0 || debt.bytes != 0)
                sim_oracle_fail(&sim->oracle, "node %d still keeps %llu hints for node %d", n,
                    (unsigned long long)debt.count, owner);
            uint64_t rows = sim_disk_hints(&sim->node[n].disk, sim->ring.member[owner].id);
            if (rows != 0)
                sim_oracle_fail(&sim->oracle, "node %d stores %llu hints for node %d", n,
                    (unsigned long long)rows, owner);
        }
}

static bool is_idle(const struct gr_node_stats *stats)
{
    return stats->calls == 0 && stats->tracked == 0 && stats->locks == 0 && stats->memory == 0;
}

// A node is not idle while a request whose message was lost is within its time (call-1).
static bool has_open_request(const struct sim *sim, int node)
{
    for (const struct sim_typed_op *op = sim->typed.op; op < sim->typed.op + sim->typed.count; op++)
        if (op->open[node] > 0 &&
            sim->now - op->open_ns[node] < (int64_t)MS * 1000 * SIM_OPEN_S_MAX)
            return true;
    return false;
}

// Likewise, for a client of strings.
static bool is_waiting(const struct sim *sim, int client)
{
    int number = sim->clients.client[client].waits_for;
    return number >= 0 &&
           sim->now - sim->oracle.op[number].issued_ns < (int64_t)MS * 1000 * SIM_OPEN_S_MAX;
}

void sim_audit(struct sim *sim)
{
    bool had_hints = sim_has_hints(sim);
    for (int c = 0; c < sim->clients.count; c++)
        while (is_waiting(sim, c) && !sim->oracle.failed)
            sim_run_until(sim, sim->now + 1000 * (int64_t)MS);
    sim_audit_rings(sim);
    if (!had_hints && sim_has_hints(sim)) // A request has ended meanwhile.
        sim_run_until(sim, sim->now + (int64_t)SIM_DELIVERY_MS * MS);
    audit_hints(sim);
    if (sim->plan.minutes)
        audit_expiry(sim);
    for (int c = 0; c < sim->clients.count; c++)
        if (sim->clients.client[c].waits_for >= 0)
            sim_oracle_fail(
                &sim->oracle, "request %d was never answered", sim->clients.client[c].waits_for);
    sim_audit_replicas(sim);
    sim_staleness_audit(sim);
    sim_typed_audit(sim);
    if (sim->scenario != SIM_SCENARIO_NONE && !sim->oracle.failed)
        sim_transactions_audit(sim);
    for (int n = 0; n < sim->node_count && !sim->oracle.failed; n++)
        sim_audit_store(sim, n);
    for (int key = 0; key < sim->clients.keys && !sim->oracle.failed; key++) {
        struct gr_arena arena = {0};
        struct gr_record merged = merged_state(sim, key, (1u << sim->ring.n) - 1, &arena);
        sim_oracle_final(&sim->oracle, key, &merged);
        for (int n = 0; n < sim->node_count && !sim->oracle.failed; n++)
            audit_get(sim, key, n);
        gr_arena_deinit(&arena);
    }
    if (!sim->oracle.failed)
        audit_scan(sim, (int)gr_random_below(&sim->random, (uint64_t)sim->node_count));
    if (!sim->oracle.failed && sim->plan.silent_loss)
        sim_audit_silent_loss(sim);
    for (int n = 0; n < sim->node_count && !sim->oracle.failed; n++) {
        sim_run_until(sim, sim->now + 3000 * (int64_t)MS); // late calls end
        while (has_open_request(sim, n) && !sim->oracle.failed)
            sim_run_until(sim, sim->now + 1000 * (int64_t)MS);
        struct gr_node_stats stats = gr_node_stats(sim->node[n].node);
        // Expiry may be clearing a paged key, which takes several round trips and two syncs. A voter that has
        // missed a trim keeps its pending writes until it starts a term (upkeep-1).
        int most_ms = 20000 + 2 * (int)sim->plan.sync_us_max / 1000;
        for (int ms = 0; ms < most_ms && !is_idle(&stats); ms++) {
            sim_run_until(sim, sim->now + MS);
            stats = gr_node_stats(sim->node[n].node);
        }
        if (!is_idle(&stats))
            sim_oracle_fail(&sim->oracle, "node %d is idle and keeps %u calls, %u locks, %zu bytes",
                n, stats.calls + stats.tracked, stats.locks, stats.memory);
    }
}
