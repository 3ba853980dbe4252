// Checks what the voter rows and the replicas of strict keys show.
//
//   strict_voters-1  A strict dot belongs to one key, and has one value for each of its rows.
//   strict_voters-2  A node refuses a partition only if faults have destroyed the rows of half of its voters, or
//       every copy of a write that was on a majority of the disks. A salvage before the first state counts as that.
//   strict_voters-3  The numbers of a partition's writes skip ahead only after a refusal that the operator has accepted.
//       Stores in memory need no operator. Nor does a cluster without a pattern, once half of the replicas are lost.
//   strict_voters-4  In a healthy cluster the voters become the owners, and no pending write, prepared write or commit record stays.
#include <string.h>

#include "base/hash.h"
#include "sim/world.h"

// ---- dots ------------------------------------------------------------------------------------

// False: the subject had another digest before.
static bool note_fact(struct sim_strict *strict, uint64_t subject, uint64_t digest)
{
    size_t at = (subject >> 1) % SIM_STRICT_FACTS_MAX;
    for (subject |= 1; strict->fact[at].subject != 0; at = (at + 1) % SIM_STRICT_FACTS_MAX)
        if (strict->fact[at].subject == subject)
            return strict->fact[at].digest == digest;
    if (strict->fact_count < SIM_STRICT_FACTS_MAX - 1) {
        strict->fact[at] = (struct sim_strict_fact){subject, digest};
        strict->fact_count++;
    }
    return true;
}

// strict_voters-1. `value` is NULL if only the key is known.
static void check_dot(struct sim *sim, const struct gr_key *key, const struct gr_dot *dot,
    const struct gr_siblings *value)
{
    if (!gr_actor_is_strict(dot->actor))
        return;
    uint32_t partition = gr_ring_partition(&sim->ring, key->slot);
    uint64_t subject = sim_draw(0, 0, partition, dot->counter);
    bool is_same = note_fact(&sim->strict, subject, key->hash);
    if (value != NULL && !value->at->bare && value->at->omitted == 0) {
        const struct gr_element *in = value->in;
        subject = in != NULL ? gr_hash64(in->name, subject + in->type) : ~subject;
        is_same &= note_fact(&sim->strict, subject, gr_hash64(value->at->value, 0));
    }
    if (!is_same)
        sim_oracle_fail(&sim->oracle, "two writes of partition %u have the strict dot %llu",
            partition, (unsigned long long)dot->counter);
}

static void check_record(struct sim *sim, const struct gr_key *key, const struct gr_record *record)
{
    for (struct gr_siblings all = {.of = record}; gr_siblings_next(&all);)
        check_dot(sim, key, &all.at->dot, &all);
}

void sim_strict_sent(struct sim *sim, const struct gr_message *message)
{
    sim->strict.ballots += message->type == GR_MSG_BALLOT;
    if (message->type == GR_MSG_DELTA)
        check_dot(sim, &message->key, &message->delta.dot, NULL);
}

// ---- voter rows ------------------------------------------------------------------------------

static int node_of(const struct sim *sim, uint64_t member)
{
    int n = 0;
    while (n < sim->node_count && sim->ring.member[n].id != member)
        n++;
    gr_assert(n < sim->node_count);
    return n;
}

static unsigned nodes_of(const struct sim *sim, const struct gr_voter_set *set)
{
    unsigned nodes = 0;
    for (int i = 0; i < set->count; i++)
        nodes |= 1U << node_of(sim, set->voter[i].member);
    return nodes;
}

bool sim_strict_has_lost_half(const struct sim *sim, unsigned harmed)
{
    return 2 * __builtin_popcount(harmed) >= sim_n_least(sim, 0);
}

// strict_voters-3. A run has far fewer writes than a range has numbers.
static void note_restart(struct sim *sim, uint32_t number, const struct gr_voter_row *row)
{
    uint64_t last = row->state.last;
    enum { RANGE_BITS = 20 };
    struct sim_strict_partition *partition = &sim->strict.partition[number];
    bool is_known = last >> RANGE_BITS == 0;
    for (int i = 0; i < partition->restarts; i++)
        is_known |= partition->range[i] == last >> RANGE_BITS;
    if (is_known)
        return;
    bool lacks_pattern = false;
    for (int n = 0; n < sim->node_count; n++)
        lacks_pattern |= sim->strict.saved[n] != GR_PATTERN_STRICT;
    bool is_justified =
        (partition->is_accepted && partition->was_refused) ||
        (lacks_pattern &&
            (sim_strict_has_lost_half(sim, partition->harmed) ||
                (!partition->has_served && row->promised.number >= GR_EPOCH_SALVAGED)));
    if (!sim->strict.is_volatile && !is_justified)
        sim_oracle_fail(&sim->oracle, "partition %u restarts by itself", number);
    gr_assert(partition->restarts < SIM_STRICT_RESTARTS_MAX);
    partition->range[partition->restarts] = last >> RANGE_BITS;
    partition->restarted_ns[partition->restarts++] = sim->now;
}

void sim_strict_writing(struct sim *sim, int n, const struct gr_store_write *write)
{
    if (write->record != NULL)
        check_record(sim, &write->key, write->record);
    if (write->voter == NULL)
        return;
    const struct gr_strict_state *state = &write->voter->state;
    sim_tell(sim,
        "node %d: voter row %04x of partition %u promises %llu, has version %llu.%llu, voters %x and "
        "%x, ring %llu, last %llu, %u pending, %u commits",
        n, (unsigned)(write->voter->id & 0xffff), write->partition,
        (unsigned long long)write->voter->promised.number, (unsigned long long)state->epoch.number,
        (unsigned long long)state->sequence, nodes_of(sim, &state->voters),
        nodes_of(sim, &state->next), (unsigned long long)state->ring,
        (unsigned long long)state->last, state->pending_count, state->commit_count);
    note_restart(sim, write->partition, write->voter);
    sim->strict.partition[write->partition].has_served |= state->last > 0;
    sim_strict_ambush(sim, n);
}

// What the disks have of one partition.
struct rows {
    struct gr_voter_row of[SIM_NODES_MAX]; // without their pending writes
    uint64_t settled[SIM_NODES_MAX];
};

static struct rows read_rows(struct sim *sim, uint32_t partition)
{
    struct rows rows = {0};
    struct gr_arena arena = {0};
    for (int n = 0; n < sim->node_count; n++) {
        if (!sim->strict.is_old_copy[n] || sim->node[n].node != NULL)
            (void)sim_disk_read_voter(&sim->node[n].disk, partition, &arena, &rows.of[n]);
        rows.settled[n] = gr_strict_state_settled(&rows.of[n].state);
        rows.of[n].state.pending = NULL;
    }
    gr_arena_deinit(&arena);
    return rows;
}

// The voters that still have their rows, a bit each.
static unsigned valid_voters(
    const struct sim *sim, const struct rows *rows, const struct gr_voter_set *set)
{
    unsigned nodes = 0;
    for (int i = 0; i < set->count; i++) {
        int n = node_of(sim, set->voter[i].member);
        nodes |= (unsigned)(rows->of[n].id == set->voter[i].row) << n;
    }
    return nodes;
}

static bool is_majority(unsigned nodes, int count)
{
    return 2 * __builtin_popcount(nodes) > count;
}

// The node that has the latest state.
static int find_latest(const struct sim *sim, const struct rows *rows)
{
    int latest = 0;
    for (int n = 1; n < sim->node_count; n++)
        if (gr_strict_state_is_later(&rows->of[n].state, &rows->of[latest].state))
            latest = n;
    return latest;
}

// Those nodes together have all writes up to that number.
static bool have_writes(struct sim *sim, unsigned nodes, uint32_t partition, uint64_t number)
{
    struct gr_clock all = {0};
    for (int n = 0; n < sim->node_count; n++)
        if ((nodes >> n & 1) && sim->node[n].node != NULL &&
            gr_node_has(sim->node[n].node, partition))
            gr_clock_join(&all, gr_node_clock(sim->node[n].node, partition));
    bool has_all = gr_clock_base(&all, GR_STRICT_ACTOR) >= number;
    gr_clock_deinit(&all);
    return has_all;
}

static bool has_lost_half(
    const struct sim *sim, const struct rows *rows, const struct gr_voter_set *set, unsigned harmed)
{
    return set->count > 0 &&
           !is_majority(valid_voters(sim, rows, set) | (nodes_of(sim, set) & ~harmed), set->count);
}

// strict_voters-2.
void sim_strict_check_refusal(struct sim *sim, int node, uint32_t partition)
{
    struct rows rows = read_rows(sim, partition);
    int latest = find_latest(sim, &rows), n_least = sim_n_least(sim, 0);
    const struct gr_strict_state *state = &rows.of[latest].state;
    unsigned harmed = sim->strict.partition[partition].harmed;
    for (int n = 0; n < sim->node_count; n++) { // restart-2
        if (!sim->ring.member[n].gone &&
            (!sim->ring.member[n].out || rows.of[n].state.sequence > 0))
            continue;
        rows.of[n].id = 0;
        harmed |= 1U << n;
    }
    bool has_lost_rows =
        has_lost_half(sim, &rows, &state->voters, harmed) ||
        has_lost_half(sim, &rows, &state->next, harmed) ||
        (state->sequence == 0 && (sim_strict_has_lost_half(sim, harmed) ||
                                     rows.of[node].promised.number >= GR_EPOCH_SALVAGED));
    bool has_lost_writes = is_majority(harmed, n_least) &&
                           !have_writes(sim, UINT32_MAX, partition, rows.settled[latest]);
    sim_tell(sim, "node %d refuses partition %u", node, partition);
    sim->strict.partition[partition].was_refused = true;
    sim->report->refusals++;
    const struct sim_strict_partition *at = &sim->strict.partition[partition];
    bool is_outdated =
        at->restarts > 0 && // The promises may be from before the restart.
        sim->now - at->restarted_ns[at->restarts - 1] < 2 * sim->node[node].config.write_timeout.ns;
    if (!has_lost_rows && !has_lost_writes && !is_outdated)
        sim_oracle_fail(&sim->oracle,
            "node %d refuses partition %u, which has lost neither its majority nor a write", node,
            partition);
}

static unsigned owners_of(const struct sim *sim, uint32_t partition)
{
    unsigned owners = 0;
    for (int i = 0; i < sim->ring.n; i++)
        owners |= 1U << gr_ring_owners(&sim->ring, partition)[i];
    return owners;
}

bool sim_strict_can_serve(struct sim *sim, unsigned nodes, uint32_t partition)
{
    struct rows rows = read_rows(sim, partition);
    int latest = find_latest(sim, &rows);
    const struct gr_strict_state *state = &rows.of[latest].state;
    unsigned owners = owners_of(sim, partition), sound = 0;
    for (int n = 0; n < sim->node_count; n++) {
        const struct sim_node *host = &sim->node[n];
        if (!(nodes >> n & 1))
            continue;
        const struct gr_strict_state *own = &rows.of[n].state;
        if (host->node == NULL || host->ring != sim->latest || own->next.count > 0 ||
            ((owners >> n & 1) && nodes_of(sim, &own->voters) != owners))
            return false;
        if (gr_node_held(host->node, partition) && !gr_node_damaged(host->node, partition) &&
            !(host->ruined_rows >> partition & 1))
            sound |= owners & 1U << n;
    }
    return !state->is_restarting && state->next.count == 0 &&
           nodes_of(sim, &state->voters) == owners &&
           is_majority(valid_voters(sim, &rows, &state->voters) & sound, sim->ring.n) &&
           have_writes(sim, sound, partition, rows.settled[latest]);
}

// strict_voters-4.
const char *sim_strict_unsettled(struct sim *sim, int *ret_node, uint32_t *ret_partition)
{
    for (uint32_t p = 0; p < sim->ring.partitions; p++) {
        struct rows rows = read_rows(sim, p);
        unsigned owners = owners_of(sim, p);
        *ret_partition = p;
        for (int n = 0; n < sim->node_count; n++) {
            const struct gr_strict_state *state = &rows.of[n].state;
            *ret_node = n;
            if (sim->node[n].node == NULL)
                return "is down, with";
            if (gr_node_is_refusing(sim->node[n].node, p))
                return "still refuses";
            if (!(owners >> n & 1))
                continue;
            if (gr_node_tree(sim->node[n].node, p) == NULL)
                return "has not read";
            if (state->next.count > 0 || nodes_of(sim, &state->voters) != owners ||
                valid_voters(sim, &rows, &rows.of[find_latest(sim, &rows)].state.voters) != owners)
                return "has other voters than the owners of";
            if (state->is_restarting)
                return "still restarts";
            if (state->pending_count > 0)
                return "has pending writes of";
            if (state->commit_count > 0)
                return "has prepared writes or commit records of";
        }
    }
    for (*ret_node = 0; *ret_node < sim->node_count; ++*ret_node)
        if (gr_node_transfers(sim->node[*ret_node].node).voting > 0)
            return "waits for the voters of some partition up to";
    return NULL;
}
