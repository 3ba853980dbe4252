// Ruin: what is on a disk is destroyed or altered behind the node's back.
//
// A lost disk comes back empty under a new store id, and so does the machine of a member that was
// removed (rings.c); a rolled-back one is what it was at an earlier durable moment; a record row
// vanishes, or reads as corrupt from then on. Before each, the oracle asks which writes are still
// held for certain by another disk: those must survive, and only those.
#include <string.h>

#include "sim/world.h"
#include "wire/peer/frame.h"

bool sim_replaced(struct sim *sim, int n, const struct sim_op *op)
{
    return sim_disk_replaced(
        &sim->node[n].disk, op->partition, &sim->clients.key[op->key], &op->dot);
}

// The ruin is discovered by a node that starts on it.
static void restart_over(struct sim *sim, int n, int64_t down_ms)
{
    sim->node[n].down_ms = down_ms;
    sim_crash(sim, n);
}

static void replace_disk(struct sim *sim, int n, const struct sim_image *image)
{
    struct sim_loss loss;
    sim_loss_begin(sim, SIM_EXCUSED_DISK, &loss);
    sim_disk_replace(&sim->node[n].disk, image);
    sim_loss_end(sim, &loss);
    sim_strict_replaced(sim, n, image != NULL);
}

// False: the disk has no such record.
static bool ruin_key(struct sim *sim, const struct sim_action *action, int n, int key)
{
    struct sim_node *host = &sim->node[n];
    const struct gr_key *at = &sim->clients.key[key];
    struct gr_arena arena = {0};
    struct gr_record stored;
    bool there = sim_disk_read(&host->disk, at, &arena, &stored) == GR_OK;
    gr_arena_deinit(&arena);
    if (!there)
        return false;
    if (action->draw[2] & 1) // while the node is down, else under its eyes
        restart_over(sim, n, action->lasts_ms);
    sim_oracle_loses(&sim->oracle, n, key, action->fault == SIM_LOST_RECORD);
    host->suspect[key] = true;
    host->ruined_rows |= UINT64_C(1) << sim_key_partition(sim, key);
    sim_typed_ruin(sim, n, at, action);
    host->bad_at = GR_MAX(host->bad_at, sim->now);
    sim_tell(sim, "node %d: the record of key %d is %s", n, key,
        action->fault == SIM_BIT_ROT ? "corrupt" : "gone");
    return action->fault == SIM_BIT_ROT ? sim_disk_rot(&host->disk, at, action->draw[2])
                                        : sim_disk_lose(&host->disk, at, 0);
}

static bool ruin_record(struct sim *sim, const struct sim_action *action, struct sim_going *going)
{
    if (sim->strict.on)
        return sim_strict_rot(sim, going->node, action);
    int keys = sim->clients.keys;
    for (int i = 0; i < keys; i++) {
        going->key = (int)((action->draw[1] + (uint64_t)i) % (uint64_t)keys);
        if (ruin_key(sim, action, going->node, going->key))
            return true;
    }
    return false;
}

bool sim_ruin_begin(struct sim *sim, const struct sim_action *action, struct sim_going *going)
{
    int n = going->node;
    struct sim_node *host = &sim->node[n];
    if (!sim_agreed_may_lose_disk(sim, n, action->fault))
        return false;
    if (action->fault == SIM_REMOVAL && !sim_rings_remove(sim, n, action))
        return false;
    host->bad_at = GR_MAX(host->bad_at, sim->now);
    sim->lost_any = sim->ruined = true;
    switch (action->fault) {
    case SIM_DISK_LOSS:
    case SIM_REMOVAL:
        sim_rings_unsettle(sim);
        restart_over(sim, n, action->lasts_ms);
        sim_oracle_loses(&sim->oracle, n, -1, false);      // an empty disk casts no vote
        host->was_removed &= action->fault != SIM_REMOVAL; // It has been a member again (copies-4).
        replace_disk(sim, n, NULL);
        host->was_removed |= action->fault == SIM_REMOVAL;
        host->config.spoken = GR_FRAME_VERSION_MIN; // that was written there too
        host->config.called = 0;
        host->store += 1000;
        for (int key = 0; key < SIM_KEYS_MAX; key++)
            host->suspect[key] = false;
        sim_tell(sim, "node %d %s", n,
            action->fault == SIM_REMOVAL ? "is removed" : "has lost its disk");
        return true;
    case SIM_SALVAGE: {
        static const uint32_t shares[] = {0, 20, 200, 800};
        sim_rings_unsettle(sim);
        restart_over(sim, n, action->lasts_ms);
        for (int key = 0; key < sim->clients.keys; key++)
            sim_oracle_loses(&sim->oracle, n, key, false);
        struct sim_loss loss;
        sim_loss_begin(sim, SIM_EXCUSED_DISK, &loss);
        sim_disk_salvage(&host->disk, sim->ring.partitions, &host->random,
            shares[action->draw[1] % GR_COUNT(shares)],
            sim->options->canary == GR_CANARY_CLOCK_SALVAGED);
        sim_loss_end(sim, &loss);
        sim_strict_replaced(sim, n, false);
        host->ruined_rows = UINT64_MAX;
        host->store += 1000;
        for (int key = 0; key < SIM_KEYS_MAX; key++)
            host->suspect[key] = false;
        sim_tell(sim, "node %d has salvaged its store", n);
        return true;
    }
    case SIM_ROLLBACK:
        sim_image_deinit(&going->image);
        sim_disk_image(&host->disk, &going->image);
        going->called = host->config.called;
        for (int key = 0; key < SIM_KEYS_MAX; key++)
            going->image.suspect[key] = host->suspect[key] || host->finding[key] != 0;
        return true;
    case SIM_LOST_RECORD:
    case SIM_BIT_ROT:
        return ruin_record(sim, action, going);
    default:
        gr_unreachable("not a fault of a disk");
    }
}

// What an old copy of a store and a slow clock have in common is that horizons have risen since.
static bool is_old(const struct sim_action *action)
{
    return action->fault == SIM_ROLLBACK && (action->draw[2] & 1);
}

int64_t sim_ruin_lasts(const struct sim_action *action)
{
    return action->lasts_ms * (is_old(action) ? 8 : 1);
}

void sim_ruin_end(struct sim *sim, const struct sim_action *action, struct sim_going *going)
{
    int n = going->node;
    struct sim_node *host = &sim->node[n];
    // Not in a healed core; and not over a disk that is another one by now.
    bool may = !(sim->core >> n & 1) && !sim->quiet && host->store < 1000;
    // What was brought back may be lost again, perhaps before all that was lost is back.
    if (may && action->fault == SIM_LOST_RECORD && action->draw[2] & 2)
        sim->report->fault[SIM_LOST_RECORD] += ruin_key(sim, action, n, going->key);
    if (action->fault != SIM_ROLLBACK)
        return;
    if (may) {
        restart_over(sim, n, action->lasts_ms);
        sim_oracle_loses(&sim->oracle, n, -1, true);
        replace_disk(sim, n, &going->image);
        host->config.called = going->called;
        host->behind = is_old(action);
        memcpy(host->suspect, going->image.suspect, sizeof host->suspect);
        sim->report->fault[SIM_ROLLBACK]++;
        sim_tell(sim, "node %d: the disk is rolled back by %lld ms", n,
            (long long)sim_ruin_lasts(action));
    }
    sim_image_deinit(&going->image);
}

void sim_ruin_found(struct sim *sim, int n, const struct gr_store_write *write)
{
    struct sim_node *host = &sim->node[n];
    if (!((host->ruined_rows | sim->forgot_doubt) >> write->partition & 1) && write->row_count > 0)
        sim_oracle_fail(&sim->oracle, "node %d finds a loss, and nothing was lost", n);
    host->bad_at = GR_MAX(host->bad_at, sim->now);
    sim->lost_any = true; // the clock begins anew, and its first dots are a gap
    sim->lost_found |= n == sim->lost_node && write->partition == sim->lost_partition;
    if (write->row_count > 0)
        sim_typed_detected(sim, n, write->partition);
    for (int key = 0; key < sim->clients.keys && write->row_count > 0; key++) {
        if (sim_key_partition(sim, key) != write->partition)
            continue;
        sim_oracle_loses(&sim->oracle, n, key, false);
        if (host->suspect[key]) {
            host->found[key] = sim_order(sim);
            host->finding[key] = write->number;
        }
        host->suspect[key] = false;
    }
}
