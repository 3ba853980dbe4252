// Orders the requests that wait to start, and limits those in flight above the node's capacity (§6.5).
//
// A request is lone if its connection has nothing before or behind it. Its client probably has a deadline.
//
//   start_queue-1  Requests start in the order of their arrival. Those of a running transaction go first and
//       ignore all limits, because the requests in flight may be waiting for its locks.
//   start_queue-2  Above a delay of OVERLOAD_US, the node has in flight what it answers in twice that time, and
//       at least IN_FLIGHT_MIN requests.
//   start_queue-3  A lone request that has waited for OVERDUE_MS then moves to a second queue. That queue gets one
//       of OVERDUE_PART starts, and all unused ones. Otherwise every request would be late.
//   start_queue-4  After queue_wait_max a lone request starts at once, and node-5 refuses it. The time in this
//       queue does not count for other requests, unless their client has set a timeout.
//   start_queue-5  An abort never overtakes a request of its transaction. That request would keep its lock.
//
// Owns: the three queues. Their entries belong to the host.
#include "core/scheduler/scheduler.h"

enum { OVERLOAD_US = 25000, IN_FLIGHT_MIN = 256, OVERDUE_MS = 100, OVERDUE_PART = 8 };

bool gr_scheduler_is_overloaded(const struct gr_scheduler *scheduler)
{
    return scheduler->delay.us > OVERLOAD_US;
}

// start_queue-2, by Little's law.
static bool is_full(const struct gr_scheduler *scheduler)
{
    const struct gr_delay *delay = &scheduler->delay;
    if (scheduler->in_flight < IN_FLIGHT_MIN || !gr_scheduler_is_overloaded(scheduler))
        return false;
    int64_t latency_us = gr_delay_scale(delay, 2 * (int64_t)OVERLOAD_US);
    return scheduler->in_flight >= delay->answers / GR_DELAY_ONE * latency_us / GR_DELAY_WINDOW_US;
}

bool gr_start_is_free(const struct gr_scheduler *scheduler)
{
    return gr_start_count(scheduler) == 0 && !is_full(scheduler);
}

void gr_start_add(struct gr_scheduler *scheduler, struct gr_start *start)
{
    start->queue = start->request->transaction.continues ? &scheduler->urgent : &scheduler->fresh;
    gr_list_append(start->queue, &start->link);
}

static struct gr_start *first_of(const struct gr_list *queue)
{
    return queue->first == NULL ? NULL : GR_CONTAINER(queue->first, struct gr_start, link);
}

static bool has_overdue_request(const struct gr_scheduler *scheduler, uint64_t transaction)
{
    for (struct gr_list_node *at = scheduler->overdue.first; at != NULL; at = at->after)
        if (GR_CONTAINER(at, struct gr_start, link)->request->transaction.number == transaction)
            return true;
    return false;
}

// start_queue-3, start_queue-5.
static bool is_overdue(
    const struct gr_scheduler *scheduler, const struct gr_start *start, struct gr_instant now)
{
    if (start->request->op == GR_OP_ABORT)
        return has_overdue_request(scheduler, start->request->transaction.number);
    return now.ns - start->arrived.ns >= gr_span_ms(OVERDUE_MS).ns &&
           gr_scheduler_is_overloaded(scheduler) &&
           scheduler->is_lone(scheduler->host, start->request);
}

struct gr_start *gr_start_next(
    struct gr_scheduler *scheduler, struct gr_instant now, bool skips_urgent)
{
    if (scheduler->urgent.count > 0 && !skips_urgent) // start_queue-1
        return first_of(&scheduler->urgent);
    struct gr_start *fresh;
    while ((fresh = first_of(&scheduler->fresh)) != NULL && is_overdue(scheduler, fresh, now)) {
        fresh->queue = &scheduler->overdue;
        gr_list_append(fresh->queue, gr_list_take(&scheduler->fresh));
    }
    struct gr_start *overdue = first_of(&scheduler->overdue);
    if (overdue != NULL &&
        now.ns - overdue->arrived.ns > scheduler->queue_wait_max.ns) // start_queue-4
        return overdue;
    if (fresh != NULL && fresh->request->run.continues) // run-5
        return fresh;
    if (is_full(scheduler))
        return NULL;
    bool has_turn = scheduler->starts >= OVERDUE_PART - 1;
    return overdue != NULL && (fresh == NULL || has_turn) ? overdue : fresh;
}

struct gr_instant gr_start_take(
    struct gr_scheduler *scheduler, struct gr_start *start, struct gr_instant now)
{
    gr_assert(start == first_of(start->queue)); // start_queue-1
    gr_list_remove(start->queue, &start->link);
    bool has_expired = now.ns - start->arrived.ns > scheduler->queue_wait_max.ns;
    if (start->queue == &scheduler->fresh)
        scheduler->starts++;
    else if (start->queue == &scheduler->overdue && !has_expired)
        scheduler->starts = 0;
    bool is_exempt = has_expired && start->request->timeout.ns == 0 && // start_queue-4
                     !scheduler->is_lone(scheduler->host, start->request);
    return (struct gr_instant){start->arrived.ns + (is_exempt ? now.ns - start->queued.ns : 0)};
}
