// Partition transfer: how a new owner obtains the data that the ring assigns to it (§4.9).
//
// The new owner runs an anti-entropy exchange of the whole partition with the holder that it
// replaces, and votes only afterward. Meanwhile writes go to both. If that holder is gone or has
// missed writes, all holders of the partition send what they have. If the partition has never had a
// holder, every member must first confirm that.
//
// A transfer has no protocol of its own. It is a complete exchange (exchange.c) that this node
// starts. It therefore has one source and one clock copy, skips ranges whose Merkle trees already
// match when it resumes, and is throttled in favor of client requests. This file chooses the peer
// and decides when the node may set its `held` flag (placement/holder.c).
//
//   transfer-1  The flag is set only after a complete exchange with every source of the partition
//       (source-1). If the partition has no holder, every member of the ring must also have
//       reported, in its current incarnation, that it does not hold it (transfer-5).
//   transfer-2  An exchange counts only if the peer reported at its start that it holds the
//       partition and is not missing data itself (damage-3). source-2 has the exception.
//   transfer-3  Hints stored on this node for a partition that it owns are applied to its own store
//       before the flag is set, because a get never asks an owner for hints.
//   transfer-4  The flag is written after all the data that it vouches for, and is announced once
//       it is durable.
//   transfer-5  When the initial members form a cluster, one of them is the first to hear from all
//       the others, and becomes a holder. Its report that it holds the partition can overtake its
//       earlier report that it held nothing, so a third member may never see the earlier one. Each
//       report therefore includes the last ring version in which the node held nothing (`bare_in`).
//       A holder keeps a partition until all owners hold it (leave-3). So if a node held nothing in
//       the current ring, and has neither been transferred data nor written any since, it holds
//       only partitions that had no holder. This node may then claim such a partition on the same
//       grounds.
//   transfer-6  The flag is set only after a holder has reported under this node's ring (holder-7).
//       That holder no longer answers polls under an earlier ring, so an owner that does not know of
//       the new holder stops measuring its lag (lag-3).
//   transfer-7  Partitions that have one copy left are transferred first. So are those that one source
//       has given, because they vote only after the last source. A failed attempt ends that priority.
//
//   owner, not held -> exchange with its source -clocks joined-> (transfer-3) -> held -> announced
//                        ^-- failed: retry after AGAIN_MS --'
//
// Source: §4.9. Owns: p->given. Limits: those of repair/flow.c.
#include "core/handover/handover.h"

enum { LOOK_MS = 200, AGAIN_MS = 200 };

void gr_transfer_soon(struct gr_node *node)
{
    struct gr_transfer *transfer = &node->handover->transfer;
    if (node->config.exchange_interval.ns == 0)
        return;
    gr_timer_set(&node->timers, &transfer->timer, node->now);
    gr_leave_soon(node);
}

// transfer-1, transfer-5: every member has said, under this ring and in the run that this node is linked to, that it
// does not hold it. Who stands outside the ring is only waited for if it holds.
static bool is_nobodys(const struct gr_node *node, uint32_t partition)
{
    bool given = !GR_RULE(node, FOUND_GIVEN);
    for (uint16_t m = 0; m < node->ring->member_count; m++) {
        const struct gr_holding *holding = &node->holding[m];
        bool holds = gr_holder_says(node, m, partition);
        if (m == node->config.self || (node->ring->member[m].out && !holds))
            continue;
        if (!node->peer[m].up || holding->bits == NULL || holding->run != node->peer[m].run ||
            !gr_holder_is_current(node, m) ||
            (holds && holding->bare_in != node->ring->version && !given))
            return false;
    }
    return true;
}

// transfer-6.
static bool is_ring_known(const struct gr_node *node, uint32_t partition)
{
    for (uint16_t m = 0; m < node->ring->member_count; m++)
        if (m != node->config.self && gr_holder_says(node, m, partition) &&
            gr_holder_is_current(node, m))
            return true;
    return false;
}

static bool may_hold(const struct gr_node *node, uint32_t partition)
{
    gr_assert(!node->partition[partition].held); // transfer-1
    if (!gr_holder_ready(node, partition) || node->partition[partition].damage != NULL ||
        node->store != GR_OK || gr_hint_own_pending(node)) // transfer-3
        return false;
    bool given = is_ring_known(node, partition) && gr_source_next(node, partition, -1) < 0;
    return given || (is_nobodys(node, partition) && !gr_source_is_left(node, partition));
}

// transfer-4.
static void hold(struct gr_node *node, uint32_t partition)
{
    struct gr_partition *p = &node->partition[partition];
    bool empty = p->count == 0 && p->clock.count == 0; // what was given was nobody's
    gr_holder_hold(node, partition, !empty);
    gr_source_forget(p);
    node->handover->transfer.received++;
    gr_probe(&node->probes, GR_PROBE_TRANSFER_HELD);
    gr_holder_write(node, partition, NULL, 0);
    gr_board_judge(node, partition);
    gr_assert(gr_holder_shows(node, partition)); // holder-1
}

// transfer-7.
static bool goes_first(const struct gr_node *node, uint32_t partition)
{
    const struct gr_partition *p = &node->partition[partition];
    return p->tried_at.ns == 0 &&
           (p->given_count > 0 || (node->handover->transfer.has_critical &&
                                      gr_flow_work(node, partition) == GR_WORK_CRITICAL));
}

// The next exchange that can begin now.
static bool find_next(
    struct gr_node *node, bool only_first, uint16_t *ret_peer, uint32_t *ret_partition)
{
    const struct gr_transfer *transfer = &node->handover->transfer;
    uint32_t partitions = node->ring->partitions;
    if (node->store != GR_OK || node->low_space) // replica-9
        return false;
    for (uint32_t i = 0; i < partitions; i++) {
        uint32_t at = (transfer->at + 1 + i) % partitions;
        const struct gr_partition *p = &node->partition[at];
        gr_assert(p->tried_at.ns <= node->now.ns);
        struct gr_instant again = gr_instant_after(p->tried_at, gr_span_ms(AGAIN_MS));
        if (!gr_source_is_wanted(node, at) || !gr_holder_ready(node, at) ||
            gr_exchange_of(node, at) != NULL || (only_first && !goes_first(node, at)) ||
            (p->tried_at.ns != 0 && !gr_instant_reached(node->now, again)))
            continue;
        int source = gr_source_next(node, at, -1);
        while (source >= 0 && !gr_flow_may_start(node, (uint16_t)source, at))
            source = gr_source_next(node, at, source);
        if (source < 0)
            continue;
        gr_assert(source != node->config.self);
        *ret_peer = (uint16_t)source;
        *ret_partition = at;
        return true;
    }
    return false;
}

bool gr_transfer_next(struct gr_node *node, uint16_t *ret_peer, uint32_t *ret_partition)
{
    if (!node->handover->transfer.waits)
        return false;
    if (!find_next(node, true, ret_peer, ret_partition)) {
        if (!find_next(node, false, ret_peer, ret_partition))
            return false;
        node->handover->transfer.at = *ret_partition;
    }
    node->partition[*ret_partition].tried_at = node->now;
    return true;
}

void gr_transfer_timer(struct gr_node *node)
{
    struct gr_transfer *transfer = &node->handover->transfer;
    transfer->waits = transfer->has_critical = false;
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        if (gr_source_is_wanted(node, p) && may_hold(node, p))
            hold(node, p);
        if (!gr_source_is_wanted(node, p))
            continue;
        transfer->waits = true;
        transfer->has_critical =
            transfer->has_critical || gr_flow_work(node, p) == GR_WORK_CRITICAL;
    }
    if (!transfer->waits) {
        transfer->received = 0;
        return;
    }
    gr_timer_set(&node->timers, &transfer->timer, gr_instant_after(node->now, gr_span_ms(LOOK_MS)));
    gr_schedule_at(node, node->now);
}
