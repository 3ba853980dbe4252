// Measures how much longer the requests of clients take than they would on an idle cluster (§6.5).
//
//   delay-1  Each connection has one request measured at a time. Its sample is its latency, less the base
//       latency and the time for its own size. The delay is the mean of the recent samples.
//   delay-2  The base latency is that of a short sync, or the shortest recent round trip if that is longer.
//       Load raises it only if no answer is quick for several seconds.
//   delay-3  Above NEAR_US, samples shrink in proportion to the base latency, and limits on the work in
//       flight grow. Requests differ by whole round trips, and that is no queueing.
//   delay-4  A sample counts with at most SAMPLE_US_MAX, so a few waits for a lock or a timeout have little effect.
//   delay-5  Of the requests that can wait for the lock of one key, only one is measured at a time. A hot key thus
//       counts like one connection. Slowing the other clients would not shorten its queue.
//
// Owns: struct gr_delay.
#include "core/scheduler/scheduler.h"

enum {
    NEAR_US = 4000,
    SAMPLE_US_MAX = 100000,
    US_PER_COST = 3,
    PERIOD_MS = 5000,
    FORGET_US = 1000000
};

// 0 is unknown.
static int64_t shorter(int64_t a, int64_t b)
{
    return a == 0 || b == 0 ? a + b : GR_MIN(a, b);
}

// delay-2.
void gr_delay_note_base(
    struct gr_delay *delay, struct gr_instant now, struct gr_span round_trip, struct gr_span sync)
{
    gr_assert(round_trip.ns >= 0 && sync.ns >= 0);
    int64_t *shortest = delay->round_trip_us;
    if (gr_instant_reached(now, delay->period_ends)) {
        delay->period_ends = gr_instant_after(now, gr_span_ms(PERIOD_MS));
        shortest[1] = shortest[0];
        shortest[0] = 0;
    }
    shortest[0] = shorter(shortest[0], round_trip.ns / 1000);
    delay->base_us = GR_MAX(shorter(shortest[0], shortest[1]), sync.ns / 1000);
}

int64_t gr_delay_scale(const struct gr_delay *delay, int64_t amount)
{
    return amount * GR_MAX(delay->base_us, NEAR_US) / NEAR_US;
}

// delay-1, delay-5. The later steps of a transaction mostly run on its working copies.
void gr_timing_start(struct gr_scheduler *scheduler, struct gr_timing *timing,
    const struct gr_request *request, struct gr_instant arrived)
{
    gr_assert(!timing->is_running && timing->is_key_timed == NULL);
    if (request->op > GR_OP_UPDATE || request->transaction.continues)
        return;
    bool *is_key_timed = NULL;
    if (request->op == GR_OP_UPDATE || request->transaction.number != 0) {
        is_key_timed = &scheduler->delay.is_key_timed[request->key.hash % GR_DELAY_KEYS];
        if (*is_key_timed)
            return;
        *is_key_timed = true;
    }
    *timing = (struct gr_timing){true, (uint32_t)request->ticket, arrived, is_key_timed};
}

void gr_timing_stop(struct gr_timing *timing)
{
    if (timing->is_key_timed != NULL)
        *timing->is_key_timed = false;
    timing->is_key_timed = NULL;
    timing->is_running = false;
}

// delay-1, delay-3, delay-4.
void gr_delay_sample(struct gr_scheduler *scheduler, struct gr_span latency, int64_t cost)
{
    struct gr_delay *delay = &scheduler->delay;
    int64_t us = GR_MAX(latency.ns / 1000 - delay->base_us - cost * US_PER_COST, 0);
    if (delay->base_us > NEAR_US)
        us = us * NEAR_US / delay->base_us;
    delay->sample_us += GR_MIN(us, SAMPLE_US_MAX) * GR_DELAY_ONE;
    delay->samples += GR_DELAY_ONE;
}

void gr_delay_pass(struct gr_delay *delay, int64_t us)
{
    enum { WHOLE = 1 << 14 };
    gr_assert(us > 0);
    int64_t kept =
        us >= FORGET_US ? 0 : (int64_t)WHOLE * GR_DELAY_WINDOW_US / (GR_DELAY_WINDOW_US + us);
    delay->sample_us = delay->sample_us * kept / WHOLE;
    delay->samples = delay->samples * kept / WHOLE;
    delay->answers = delay->answers * kept / WHOLE;
    delay->cost = delay->cost * kept / WHOLE;
    // One more sample of 0 lets the delay fall while nothing is measured.
    delay->us = delay->sample_us / (delay->samples + GR_DELAY_ONE);
    gr_assert(delay->us >= 0 && delay->us <= SAMPLE_US_MAX);
}
