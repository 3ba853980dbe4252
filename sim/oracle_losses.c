// Tracks which nodes still have each write after syncs, crashes, corruption and partition moves.
// oracle.c has the rules that use this.
#include "sim/sim.h"

void sim_oracle_synced(struct sim_oracle *oracle, int node, uint64_t number)
{
    unsigned bit = 1u << node;
    for (int i = 0; i < oracle->count; i++) {
        struct sim_op *op = &oracle->op[i];
        if ((op->holds & bit) && op->held_at[node] <= number)
            op->safe |= bit;
        if ((op->came & bit) && op->came_at[node] <= number)
            op->was_safe |= bit;
    }
}

// The crashed node may have been the only one that had learned of a replacement again.
void sim_oracle_forget_again(struct sim_oracle *oracle)
{
    for (struct sim_op *op = oracle->op; op < oracle->op + oracle->count; op++) {
        bool is_forgotten = op->was_forgotten;
        for (int node = 0; node < sim_node_count(oracle->sim) && is_forgotten; node++)
            is_forgotten = !sim_replaced(oracle->sim, node, op);
        op->forgotten |= is_forgotten;
    }
}

void sim_oracle_crashed(struct sim_oracle *oracle, int node, uint64_t number)
{
    sim_oracle_synced(oracle, node, number);
    unsigned bit = 1u << node;
    for (int i = 0; i < oracle->count; i++) {
        struct sim_op *op = &oracle->op[i];
        if (!(op->was_safe & bit))
            op->came &= ~bit;
        if ((op->holds & bit) && !(op->safe & bit)) {
            sim_staleness_lost(oracle->sim, op, node);
            op->holds &= ~bit;
            op->keeps &= ~bit;
        }
    }
}

void sim_oracle_loses(struct sim_oracle *oracle, int node, int key, bool votes)
{
    for (int i = 0; i < oracle->count; i++) {
        struct sim_op *op = &oracle->op[i];
        if (key >= 0 && op->key != key)
            continue;
        bool lost = op->dot.counter != 0 && sim_holds(oracle->sim, node, op, &op->dot);
        op->lost_copy |= op->held >> node & 1;
        op->false_vote |= votes && (op->held >> node & 1);
        sim_staleness_lost(oracle->sim, op, node);
        op->holds &= ~(1u << node);
        op->safe &= ~(1u << node);
        op->keeps &= ~(1u << node);
        if (key < 0)
            op->lost_with[node] = 0; // nothing is left that it could owe
        for (int m = 0; m < sim_node_count(oracle->sim); m++)
            op->lost_with[m] &= ~(1u << node); // what it has again later, it did not keep
        if (op->dot.counter == 0)
            continue;
        unsigned held = 0;
        bool given = false, known = false;
        for (int m = 0; m < sim_node_count(oracle->sim); m++) {
            bool holder = m != node && sim_holds(oracle->sim, m, op, &op->dot);
            held |= (unsigned)holder << m;
            // An empty disk is filled only by the nodes that hold the partition (transfer-1).
            bool is_source =
                key >= 0 || votes || (sim_holders(oracle->sim, op->partition) >> m & 1);
            given |= holder && is_source && sim_gives(oracle->sim, node, m, op->partition) &&
                     !sim_has_reset(oracle->sim, m, op->partition, &op->dot);
            // A node that has reset its clock may not have synced that yet.
            known |= holder && (op->holds >> m & 1) && sim_replaced(oracle->sim, m, op);
        }
        op->forgotten |= !known && sim_replaced(oracle->sim, node, op);
        op->was_forgotten |= op->forgotten;
        if (op->excused)
            continue;
        op->unmet |= !given;
        op->excused =
            held == 0 || (key >= 0 && !given && sim_replicas(oracle->sim) == 1); // oracle-7
        // Who has handed a partition over owes nothing of it: if it comes back, it begins anew.
        if (lost && key >= 0 && sim_keeps(oracle->sim, node, op->partition))
            op->lost_with[node] |= held;
    }
}

void sim_oracle_stops_holding(struct sim_oracle *oracle, int node, uint32_t partition)
{
    unsigned others = sim_holders(oracle->sim, partition) & ~(1u << node);
    for (int i = 0; i < oracle->count; i++) {
        struct sim_op *op = &oracle->op[i];
        if (op->partition == partition)
            sim_staleness_lost(oracle->sim, op, node);
        if (op->partition != partition || op->dot.counter == 0 ||
            !sim_holds(oracle->sim, node, op, &op->dot))
            continue;
        bool elsewhere = false;
        for (int m = 0; m < sim_node_count(oracle->sim); m++)
            elsewhere |= (others >> m & 1) && sim_holds(oracle->sim, m, op, &op->dot);
        op->unmet |= !elsewhere; // oracle-3
    }
}

// oracle-3. After a disk fault, the write's last copies are on nodes that neither hold its partition
// nor own it in that node's ring.
static bool is_stranded(struct sim_oracle *oracle, int node, const struct sim_op *op)
{
    unsigned copies = 0, sources = sim_holders(oracle->sim, op->partition);
    for (int m = 0; m < sim_node_count(oracle->sim); m++) {
        copies |= (unsigned)sim_holds(oracle->sim, m, op, &op->dot) << m;
        sources |= (unsigned)sim_gives(oracle->sim, node, m, op->partition) << m;
    }
    return copies != 0 && (copies & sources) == 0;
}

void sim_oracle_ring_adopted(struct sim_oracle *oracle, int node)
{
    for (struct sim_op *op = oracle->op; op < oracle->op + oracle->count; op++) {
        if (op->lost_with[node] != 0 && !sim_keeps(oracle->sim, node, op->partition))
            op->lost_with[node] = 0;
        op->unmet |= op->lost_copy && op->dot.counter != 0 && is_stranded(oracle, node, op);
    }
}

void sim_oracle_whole(struct sim_oracle *oracle, int node, uint32_t partition)
{
    for (int i = 0; i < oracle->count; i++) {
        struct sim_op *op = &oracle->op[i];
        if (op->partition != partition)
            continue;
        oracle->damaged_at[op->key] = sim_order(oracle->sim);
        for (int m = 0; m < sim_node_count(oracle->sim); m++)
            if ((op->lost_with[node] >> m & 1) && sim_gives(oracle->sim, node, m, partition) &&
                sim_holds(oracle->sim, m, op, &op->dot) &&
                !sim_has_seen(oracle->sim, node, partition, &op->dot))
                sim_oracle_fail(oracle,
                    "node %d says that it is whole, and lacks write %d, "
                    "which it had and node %d has",
                    node, i, m);
        op->lost_with[node] = 0;
    }
}
