// Starts the exchanges that other modules want, and resumes those that flow control has paused (§4.7).
//
//   schedule-1  The sources of exchanges take turns: comparisons, transfers, operators and the
//       replication lag. None of them waits for another to end, and none for `exchange_grace`.
//   schedule-2  Paused exchanges resume in the order of their start.
//   schedule-3  Within each scrub_interval, every partition is exchanged with each of its other owners,
//       whatever their clocks say.
//
// Owns: node->repair.
#include "core/repair/repair.h"

static void on_ended(struct gr_node *node, const struct gr_exchange *x, enum gr_err err)
{
    gr_compare_on_exchange(node, x, err);
    gr_job_ended(node, x->peer, x->partition, err);
    gr_schedule_at(node, node->now);
}

// schedule-3. False: the next pair has to wait for another exchange.
static bool start_periodic(struct gr_node *node)
{
    struct gr_schedule *schedule = &node->repair->schedule;
    uint32_t all = node->ring->partitions * node->ring->n;
    for (uint32_t i = 0; i < all && node->store == GR_OK; i++, schedule->pair++) {
        uint32_t at = schedule->pair % all, partition = at / node->ring->n;
        uint16_t peer = gr_ring_owners(node->ring, partition)[at % node->ring->n];
        if (peer == node->config.self || !node->peer[peer].up || !gr_holder_ready(node, partition))
            continue;
        if (!gr_flow_may_start(node, peer, partition))
            return false;
        schedule->pair++;
        gr_exchange_start(node, peer, partition, on_ended);
        break;
    }
    int64_t pairs = GR_MAX((int64_t)node->stats.partitions * (node->ring->n - 1), 1);
    schedule->periodic_at = gr_instant_after(
        node->now, (struct gr_span){GR_MAX(node->config.scrub_interval.ns / pairs, 1000000)});
    return true;
}

void gr_schedule_timer(struct gr_node *node)
{
    struct gr_schedule *schedule = &node->repair->schedule;
    if (!gr_instant_reached(node->now, schedule->periodic_at) || start_periodic(node))
        gr_schedule_at(node, schedule->periodic_at);
    uint32_t turn = schedule->turn, count = schedule->source_count;
    for (unsigned exhausted = 0; exhausted != (1U << count) - 1;) {
        uint16_t peer;
        uint32_t partition;
        turn = (turn + 1) % count;
        if ((exhausted >> turn & 1) || !schedule->source[turn](node, &peer, &partition)) {
            exhausted |= 1U << turn;
            continue;
        }
        schedule->turn = turn; // schedule-1
        gr_exchange_start(node, peer, partition, on_ended);
    }
}

void gr_schedule_resume(struct gr_node *node)
{
    node->repair->awaits_room = false;
    for (struct gr_list_node *link = node->repair->exchanges.first, *after; link != NULL;
        link = after) { // schedule-2
        struct gr_exchange *x = GR_CONTAINER(link, struct gr_exchange, link);
        after = link->after;
        if (x->paused)
            gr_exchange_resume(node, x);
    }
}

void gr_repair_members(struct gr_node *node, uint16_t from, uint16_t to)
{
    gr_assert(from < to);
    struct gr_repair *repair = node->repair;
    repair->partner = gr_hook_memory(repair->partner, to * sizeof(struct gr_partner *));
    for (uint16_t m = from; m < to; m++) {
        repair->partner[m] = gr_hook_memory(NULL, sizeof(struct gr_partner));
        *repair->partner[m] =
            (struct gr_partner){.round = {.peer = m, .timer.kind = GR_TIMER_COMPARE}};
    }
}

void gr_repair_on_link(struct gr_node *node, uint16_t peer, bool up)
{
    gr_exchange_on_link(node, peer, up);
    gr_serve_close_all(node, peer);
    gr_flow_on_link(gr_flow_of(node, peer));
    gr_compare_on_link(node, peer);
    gr_lag_on_link(node, peer);
}

void gr_repair_init(struct gr_node *node)
{
    gr_assert(node->repair == NULL);
    struct gr_repair *repair = node->repair = gr_hook_memory(NULL, sizeof *repair);
    *repair = (struct gr_repair){.schedule.timer.kind = GR_TIMER_SCHEDULE,
        .resume_timer.kind = GR_TIMER_RESUME,
        .serve_timer.kind = GR_TIMER_SERVE,
        .trim_timer.kind = GR_TIMER_TRIM};
    repair->partition = gr_hook_memory(NULL, node->ring->partitions * sizeof *repair->partition);
    for (uint32_t p = 0; p < node->ring->partitions; p++)
        repair->partition[p] = (struct gr_exchanged){0};
    gr_repair_members(node, 0, node->member_capacity);
    gr_scrub_init(node);
    gr_expire_scan_init(node);
    gr_schedule_add_source(node, gr_compare_next);
    if (node->config.exchange_interval.ns == 0)
        return;
    repair->schedule.pair =
        (uint32_t)gr_random_below(&node->random, (uint64_t)node->ring->partitions * node->ring->n);
    repair->schedule.periodic_at = gr_instant_after(node->now, node->config.scrub_interval);
    gr_schedule_at(node, repair->schedule.periodic_at);
}

void gr_repair_deinit(struct gr_node *node)
{
    struct gr_repair *repair = node->repair;
    gr_scrub_deinit(node);
    gr_exchange_deinit(node);
    for (uint16_t m = 0; m < node->member_capacity; m++) {
        gr_serve_close_all(node, m);
        gr_compare_stop(node, m);
        gr_hook_memory(repair->partner[m], 0);
    }
    gr_assert(node->keyop_count == 0 && node->stats.exchange_bytes == 0);
    gr_timer_stop(&node->timers, &repair->schedule.timer);
    gr_timer_stop(&node->timers, &repair->resume_timer);
    gr_timer_stop(&node->timers, &repair->serve_timer);
    gr_timer_stop(&node->timers, &repair->trim_timer);
    gr_timer_stop(&node->timers, &repair->expiry.timer);
    gr_arena_deinit(&repair->expiry.page.arena);
    gr_hook_memory(repair->partner, 0);
    gr_hook_memory(repair->partition, 0);
    node->repair = gr_hook_memory(repair, 0);
}
