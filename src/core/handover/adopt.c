// Applies a new ring, or new cluster-wide configuration, to a running node (§4.8.1, §6.2).
//
// A request in flight keeps the preference list that it started with. This file updates all state
// that outlives a request. State that is indexed by preference-list position is moved to the new
// positions, or discarded if it can be learned again.
//
//   adopt-1  Members keep their indexes: the member table of a new ring starts with the table of
//       the previous ring.
//   adopt-2  The result of an anti-entropy comparison with a peer is kept for as long as both nodes
//       own the partition.
//   adopt-3  The default R, W, PR and PW always fit the ring: a value above N is reduced to N.
//   adopt-4  A raised durability mode applies to every reply that this node sends afterward,
//       including replies to puts already in flight. Earlier replies keep the guarantee under which
//       they were sent.
//   adopt-5  For four write timeouts after N has fallen, a quorum above N gets a temporary error. The request may have
//       got it from the former defaults, and a block must then fail as a whole.
//
// Source: §4.8.1. Owns: nothing. Limits: GR_MEMBERS_MAX members.
#include "core/command/command.h"
#include "core/handover/handover.h"

void gr_adopt_members(struct gr_node *node, uint16_t count)
{
    gr_assert(count <= GR_MEMBERS_MAX);
    uint16_t had = node->member_capacity;
    if (count <= had)
        return;
    node->peer = gr_hook_memory(node->peer, count * sizeof *node->peer);
    node->holding = gr_hook_memory(node->holding, count * sizeof *node->holding);
    for (uint16_t m = had; m < count; m++) {
        gr_peer_init(&node->peer[m]);
        node->holding[m] = (struct gr_holding){.bits = NULL};
    }
    node->member_capacity = count;
    if (node->repair != NULL)
        gr_repair_members(node, had, count);
}

// holder-7, lag-4.
static void report_ring(struct gr_node *node)
{
    if (gr_holder_ring(node) == 0)
        return;
    gr_holder_report(node);
    gr_lag_restart(node);
}

void gr_adopt_ring(struct gr_node *node, const struct gr_ring *ring)
{
    const struct gr_ring *before = node->ring;
    gr_assert(ring != before);
    gr_assert(ring->partitions == before->partitions);
    gr_assert(ring->version >= before->version);
    gr_assert(ring->member_count >= before->member_count);
    for (uint16_t m = 0; m < before->member_count; m++)
        gr_assert(ring->member[m].id == before->member[m].id); // adopt-1
    gr_ring_check(ring);
    node->config.r = gr_quorum_cut(node->config.r, ring->n); // adopt-3
    node->config.w = gr_quorum_cut(node->config.w, ring->n);
    node->config.pw = GR_MIN(node->config.pw, ring->n);
    node->config.pr = GR_MIN(node->config.pr, ring->n);
    gr_assert(gr_quorum_fits(node->config.r, ring->n)); // adopt-3
    gr_assert(gr_quorum_fits(node->config.w, ring->n));
    gr_probe(&node->probes, GR_PROBE_RING_ADOPTED);
    if (ring->n != before->n)
        gr_probe(&node->probes, GR_PROBE_RING_OF_OTHER_N);
    if (ring->n < before->n) // adopt-5
        node->shrinks_until.ns = node->now.ns + 4 * node->config.write_timeout.ns;
    gr_adopt_members(node, ring->member_count);
    node->ring = node->config.ring = ring;
    if (ring->n < before->n)
        gr_execute_on_smaller_n(node);
    uint64_t digest = node->ring_digest;
    node->ring_digest = gr_ring_digest(ring) | 1;
    gr_holder_on_ring(node, before);
    if (node->ring_digest != digest)
        report_ring(node);
    gr_site_on_ring(node);
    gr_holder_count(node);
    gr_board_on_ring(node, before);
    gr_damage_on_holds(node);
    gr_leave_on_ring(node);
    gr_compare_on_ring(node);
    gr_hint_on_ring(node);
    gr_scrub_soon(node);
    gr_transfer_soon(node);
    gr_horizon_look(node);
}

// adopt-4. What others have acknowledged and not synced counts once it is: they say so again.
static void raise_puts(struct gr_node *node)
{
    for (uint32_t i = 0; i < node->calls.bucket_count; i++)
        for (struct gr_map_node *link = node->calls.bucket[i]; link != NULL; link = link->next) {
            struct gr_call *call = GR_CONTAINER(link, struct gr_call, by_id);
            struct gr_put *put = (struct gr_put *)call;
            if (call->kind != GR_CALL_PUT || put->answered)
                continue;
            put->quorum.need_durable = GR_MAX(put->quorum.need_durable, gr_need_total(&put->need));
            gr_assert(put->quorum.need_durable <= put->quorum.n);
        }
}

void gr_adopt_agreed(struct gr_node *node, const struct gr_event *event)
{
    gr_assert(gr_quorum_fits(event->r, node->ring->n) && event->pr <= node->ring->n);
    gr_assert(gr_quorum_fits(event->w, node->ring->n) && event->pw <= node->ring->n);
    gr_assert((unsigned)event->durability < GR_DURABILITY_COUNT);
    gr_assert(event->value_max > 0 && event->value_max <= GR_VALUE_BYTES_MAX);
    gr_assert(event->siblings_max > 0 && event->siblings_max <= GR_SIBLINGS_MAX);
    gr_assert(event->number <= UINT32_MAX);
    bool raised = event->durability == GR_DURABILITY_COMMIT &&
                  node->config.durability != GR_DURABILITY_COMMIT;
    node->config.r = event->r;
    node->config.w = event->w;
    node->config.pw = event->pw;
    node->config.pr = event->pr;
    node->config.is_available = event->is_available;
    node->config.durability = event->durability;
    node->config.value_max = event->value_max;
    node->config.siblings_max = event->siblings_max;
    node->config.background.bandwidth = node->throttle.config.bandwidth = (uint32_t)event->number;
    if (raised)
        raise_puts(node);
}

// A deadline that has been set stays as it is.
void gr_adopt_timeouts(struct gr_node *node, const struct gr_timeouts *timeouts)
{
    gr_assert(timeouts->read.ns > 0 && timeouts->write.ns > 0 && timeouts->failover.ns > 0);
    gr_assert(timeouts->background_target.ns > 0);
    node->config.read_timeout = timeouts->read;
    node->config.write_timeout = timeouts->write;
    node->config.failover_timeout = timeouts->failover;
    node->config.queue_wait_max = timeouts->queue_wait_max;
    node->config.background.target = node->throttle.config.target = timeouts->background_target;
}

void gr_adopt_spoken(struct gr_node *node, uint8_t spoken)
{
    gr_assert(spoken >= node->config.spoken);
    gr_assert(spoken <= GR_SPOKEN_NEWEST);
    node->config.spoken = spoken;
    gr_probe(&node->probes, GR_PROBE_ALL_SPEAK);
}

void gr_handover_init(struct gr_node *node)
{
    struct gr_handover *handover = node->handover = gr_hook_memory(NULL, sizeof *handover);
    *handover = (struct gr_handover){
        .transfer = {.timer.kind = GR_TIMER_TRANSFER}, .leave = {.timer.kind = GR_TIMER_LEAVE}};
    gr_cleanup_init(node, GR_CLEANUP_DROP, &gr_drop_job);
    gr_schedule_add_source(node, gr_leave_next);
    gr_schedule_add_source(node, gr_transfer_next);
}

void gr_handover_deinit(struct gr_node *node)
{
    gr_timer_stop(&node->timers, &node->handover->transfer.timer);
    gr_leave_deinit(node);
    gr_hook_memory(node->handover, 0);
    node->handover = NULL;
}
