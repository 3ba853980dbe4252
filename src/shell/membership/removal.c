// Finds the data that a staged removal puts at risk.
//
//   removal-1  A removal can lose data if the node holds a partition that at most N - W remaining nodes hold. The W
//       nodes that have acknowledged a write may then all be gone. If the last change was a removal that lowered N,
//       the previous N counts, because the remaining holders may still lack writes from that time.
//   removal-2  Such a removal is staged and committed only if the operator has accepted the loss. The acceptance
//       covers the whole plan. The commit checks again, because plans merge and holders change.
//
// Owns: nothing.
#include <stdio.h>
#include <string.h>

#include "shell/inside.h"

// Partitions of the removed node, by the number of remaining holders.
struct risk {
    uint32_t alone, twice; // none; one
    uint32_t unsafe;       // removal-1
    bool has_reported, has_other_store;
};

static bool is_removed(const struct gr_staged *staged, uint64_t id)
{
    for (uint16_t i = 0; i < staged->member_count; i++)
        if (staged->member[i].id == id && staged->member[i].gone)
            return true;
    return false;
}

static bool holds(const struct gr_holdings *holdings, uint32_t partition)
{
    return (holdings->bits[partition / 64] >> (partition % 64) & 1) != 0;
}

const uint16_t *gr_removal_count_holders(
    const struct gr_server *server, const struct gr_staged *staged, struct gr_arena *arena)
{
    const struct gr_ring *ring = &server->roster.ring;
    uint16_t *count = gr_arena_take_zero(arena, ring->partitions * sizeof *count);
    for (uint16_t m = 0; m < ring->member_count; m++) {
        struct gr_holdings holdings;
        if (is_removed(staged, ring->member[m].id) ||
            !gr_roster_holdings(server, m, arena, &holdings) ||
            gr_roster_is_banned(server, holdings.store))
            continue;
        for (uint32_t p = 0; p < ring->partitions; p++)
            count[p] += holds(&holdings, p);
    }
    return count;
}

// removal-1.
static uint8_t n_of_writes(const struct gr_ring *ring)
{
    for (size_t i = 0; ring->before_n > ring->n && i < (size_t)ring->partitions * ring->before_n;
        i++)
        if (ring->member[ring->before[i]].gone)
            return ring->before_n;
    return ring->n;
}

static struct risk assess(const struct gr_server *server, const struct gr_staged *staged,
    const struct gr_layout_member *gone)
{
    struct gr_arena arena = {0};
    struct gr_holdings holdings;
    struct risk risk = {0};
    int place = gr_members_find(&server->talks.members, gone->id);
    risk.has_reported =
        place >= 0 && gr_roster_holdings(server, (uint16_t)place, &arena, &holdings);
    risk.has_other_store = risk.has_reported && gone->store != 0 && gone->store != holdings.store;
    if (risk.has_reported && !risk.has_other_store &&
        !gr_roster_is_banned(server, holdings.store)) {
        const uint16_t *remaining = gr_removal_count_holders(server, staged, &arena);
        uint8_t n = n_of_writes(&server->roster.ring);
        uint8_t w = gr_replication_copies(server, n);
        for (uint32_t p = 0; p < holdings.partitions; p++) {
            if (!holds(&holdings, p))
                continue;
            risk.alone += remaining[p] == 0;
            risk.twice += remaining[p] == 1;
            risk.unsafe += remaining[p] + w <= n;
        }
    }
    gr_arena_deinit(&arena);
    return risk;
}

static void describe_loss(const char *name, struct risk risk, char ret[GR_PLAN_WHY_BYTES])
{
    if (risk.alone > 0)
        snprintf(ret, GR_PLAN_WHY_BYTES,
            "REMOVING %s LOSES DATA: no other node holds %u of its partitions", name, risk.alone);
    else
        snprintf(ret, GR_PLAN_WHY_BYTES,
            "REMOVING %s CAN LOSE DATA: the remaining holders of %u of its partitions may lack "
            "acknowledged writes",
            name, risk.unsafe);
}

// removal-2.
bool gr_removal_is_refused(const struct gr_server *server, const struct gr_staged *staged,
    char ret_loss[GR_PLAN_WHY_BYTES])
{
    if (strstr(staged->what, GR_STAGE_ACCEPTS_LOSS) != NULL)
        return false;
    for (uint16_t i = 0; i < staged->member_count; i++) {
        const struct gr_layout_member *member = &staged->member[i];
        struct risk risk = member->gone ? assess(server, staged, member) : (struct risk){0};
        if (risk.unsafe > 0) {
            describe_loss(member->name, risk, ret_loss);
            return true;
        }
    }
    return false;
}

void gr_removal_note(struct gr_server *server, const struct gr_layout_member *gone)
{
    struct gr_plan *plan = &server->plan;
    struct risk risk = assess(server, plan->view.staged, gone);
    if (!risk.has_reported) {
        gr_plan_note(plan, "%s has never reported which partitions it holds", gone->name);
        return;
    }
    if (risk.has_other_store) {
        gr_plan_note(plan,
            "%s has started with another data directory since its removal was staged. Only its "
            "previous store is banned, and the node is decommissioned. To keep it in the ring, run "
            "`gramme cluster cancel`",
            gone->name);
        return;
    }
    if (risk.unsafe > 0) {
        char loss[GR_PLAN_WHY_BYTES];
        describe_loss(gone->name, risk, loss);
        gr_plan_note(plan,
            "%s. If it can be started, start it and decommission it with `gramme cluster leave`",
            loss);
    } else if (risk.twice > 0) {
        gr_plan_note(plan,
            "Only one other node holds %u of the partitions of %s. Writes that are missing on "
            "that node are lost, and a second node failure before rebalancing ends loses data",
            risk.twice, gone->name);
    } else {
        gr_plan_note(plan,
            "Writes that two nodes acknowledged are safe without %s; writes that only it "
            "stored are lost",
            gone->name);
    }
    int place = gr_members_find(&server->talks.members, gone->id);
    if (place == 0 || (place > 0 && gr_link_is_up(server->links.peer[place])))
        gr_plan_note(plan,
            "%s is up. Decommission it with `gramme cluster leave` to transfer its data first; "
            "a removed node stops immediately",
            gone->name);
}
