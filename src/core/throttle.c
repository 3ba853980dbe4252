// Admission control for background work (§6.5).
//
// Background work gets a share like a client connection (share-2), from the delay that it adds to requests. The
// samples include the requests that this node serves as a replica, so a node without clients yields too.
//
// The paper compares a p99 with its target. But a pool of connections falls behind as soon as the mean latency has
// risen by a few milliseconds, and its requests then wait in the client, where no node can measure them.
//
//   throttle-1  The delay is the recent mean latency less the baseline. At the tolerated delay, the rate is what
//       background work has recently used, and at least twice slice_rate_min. The rate falls with the square of
//       the delay, and stays between slice_rate_min and slice_rate_max.
//   throttle-2  A class saves up at most a 128th of a second's rate, and at most BURST_SLICES_MAX
//       slices. That bounds the work of one turn. A larger piece leaves a debt.
//   throttle-3  Without a sample for IDLE_MS the rate is slice_rate_max. A request times out sooner,
//       so this silence is not a foreground that hangs.
//   throttle-4  Foreground work that is refused for want of room sets the rate to slice_rate_min at
//       once: background work is the first to stop.
//   throttle-5  The baseline is the latency that has other causes, such as wide-area quorums. It follows the mean
//       down at any time, and up only while background work is near its minimum. Beside work that credit pays for
//       it rises very slowly, because that work may be the cause of the delay. A refusal resets the baseline.
//       It cannot fall while background work keeps the mean above it. It therefore falls quickly, and rises slowly
//       below LOW_BASELINE_MS, where a short spike would otherwise double the delay for the rest of a transfer.
//   throttle-6  Integers only, and nothing but the arguments: the same calls give the same answers.
//   throttle-7  The classes that have spent allowance share the rate by their weights, so none
//       starves. They share the bandwidth limit in the same way.
//   throttle-8  Writes earn credit for the work that they cause. A class with credit is admitted at
//       any rate, so that work keeps pace with the clients. The bandwidth limit still applies.
//   throttle-9  The rate is at most GROWTH_MAX times the recent use. A new ring or a returning node starts work on
//       all nodes at once, before any of them has measured its effect.
//   throttle-10  Scans yield to two kinds of work whose latency is not measured, but still read one page per gap.
//       A flush waits for every member, and test suites flush many times per second, so its purge yields to
//       it. Scrubs yield to a backlog of hints, because both at once would overload a cold node.
//   throttle-11  A scan can rest after a page, for REST_MS_MAX at most. Continuous scans reduce the capacity of
//       the event loop, yet delay each request too little for throttle-1 to react.
//   throttle-12  The tolerated delay is a part of the configured target plus a part of the baseline. The first part
//       is inversely proportional to the request rate, from 250 to 4,000 requests per second. The connections that
//       a delay occupies are proportional to that rate (Little's law).
//   throttle-13  While the delay exceeds the tolerated one, the node is strained. Jobs then keep little work in
//       flight, because a page that starts at once delays requests even at a low rate.
//
// Limits: a sample costs O(1), and a look O(buckets).
#include "core/throttle.h"

#include "core/inside.h"

#include <string.h>

enum {
    LOOK_SAMPLES = 100,
    LOOK_MS_MAX = 3 * GR_THROTTLE_LOOK_MS,
    ADJUST_MS = 20,
    // Time constants. The mean spans several pages of a transfer, each of which delays requests briefly.
    MEAN_MS = 300,
    USE_MS = 1000,
    BASELINE_FALL_MS = 500,
    BASELINE_RISE_MS = 2000,
    LOW_BASELINE_RISE_MS = 6000,
    LOW_BASELINE_MS = 4,
    CREDITED_RISE_MS = 30000,
    GROWTH_MAX = 3,
    TARGET_PART = 40,
    BASELINE_PART = 8,
    BUSY_SAMPLES = 2000 * MEAN_MS / 1000,
    LIGHT_LOAD_FACTOR = 8,
    HEAVY_LOAD_FACTOR = 2,
    ONE = 1024, // the unit of fractions
    FLUSH_MS = 20,
    FLUSH_GAP_MS = 100,
    HINTS_GAP_MS = 20,
    REST_MS_MAX = 1000,
    BURSTS = 128,
    BURST_SLICES_MAX = 32,
    IDLE_MS = 2500,
    JITTER_NS = 1000,
    EARNED_S_MAX = 100, // at once, so that the product cannot overflow
    SUB_BITS = 3,       // eight buckets for each doubling
    LATENCY_US_MAX = (1 << 26) - 1,
};

#define MILLION INT64_C(1000000)
#define SLICE   (GR_SLICE_BYTES * MILLION)

struct gr_throttle_config gr_throttle_config_default(void)
{
    return (struct gr_throttle_config){
        .target = gr_span_ms(50), .slice_rate_min = 128, .slice_rate_max = GR_THROTTLE_RATE_MAX};
}

static void set_rate(struct gr_throttle *throttle, uint64_t rate)
{
    const struct gr_throttle_config *config = &throttle->config;
    throttle->slice_rate =
        (uint32_t)GR_MIN(GR_MAX(rate, config->slice_rate_min), config->slice_rate_max);
}

void gr_throttle_init(struct gr_throttle *throttle, const struct gr_throttle_config *config)
{
    gr_assert(config->target.ns > 0 && config->slice_rate_min >= 1);
    gr_assert(config->slice_rate_min <= config->slice_rate_max);
    gr_assert(config->slice_rate_max <= GR_THROTTLE_RATE_MAX);
    memset(throttle, 0, sizeof *throttle);
    throttle->config = *config;
    set_rate(throttle, config->slice_rate_min);
    for (int work = 0; work < GR_WORK_CLASSES; work++)
        throttle->allowance[work] = throttle->traffic[work] = SLICE;
}

// ---- latencies -------------------------------------------------------------------------------

static uint32_t bucket_of(struct gr_span latency)
{
    uint32_t us = (uint32_t)GR_MIN(GR_MAX(latency.ns / 1000, 0), LATENCY_US_MAX);
    if (us < 1u << SUB_BITS)
        return us;
    uint32_t octave = 31u - (uint32_t)__builtin_clz(us);
    uint32_t sub = us >> (octave - SUB_BITS) & ((1u << SUB_BITS) - 1);
    return (octave - SUB_BITS + 1) << SUB_BITS | sub;
}

// The first microsecond that is above the bucket.
static int64_t bucket_end_us(uint32_t bucket)
{
    gr_assert(bucket < GR_THROTTLE_BUCKETS);
    if (bucket < 1u << SUB_BITS)
        return (int64_t)bucket + 1;
    uint32_t shift = (bucket >> SUB_BITS) - 1;
    return (int64_t)((1u << SUB_BITS) + (bucket & ((1u << SUB_BITS) - 1)) + 1) << shift;
}

// The p99 of a look: the upper end of the bucket above which at most one sample in a hundred lies.
static struct gr_span look_p99(const struct gr_look *look)
{
    gr_assert(look->samples > 0);
    uint64_t above = 0;
    uint32_t bucket = GR_THROTTLE_BUCKETS - 1;
    for (; bucket > 0; bucket--) {
        above += look->count[bucket];
        if (above * 100 > look->samples)
            break;
    }
    gr_assert(above <= look->samples);
    return (struct gr_span){bucket_end_us(bucket) * 1000};
}

struct gr_span gr_throttle_p99(const struct gr_throttle *throttle)
{
    return throttle->p99;
}

// ---- allowances ------------------------------------------------------------------------------

static int64_t weight_of(int work)
{
#define WEIGHT(symbol, name, weight) (weight),
    static const uint8_t weight[] = {GR_WORK_TABLE(WEIGHT)};
    return weight[work];
}

// throttle-2. `rate` is in units per second.
static int64_t burst_of(int64_t rate)
{
    return GR_MIN(GR_MAX(rate * MILLION / BURSTS, SLICE), BURST_SLICES_MAX * SLICE);
}

// The weights of the classes that have less than `full`.
static int64_t weights_below(const int64_t *has, int64_t full)
{
    int64_t weights = 0;
    for (int work = 0; work < GR_WORK_CLASSES; work++)
        weights += has[work] < full ? weight_of(work) : 0;
    return weights;
}

// throttle-7. What a full class cannot take goes to the others in the next pass.
static void distribute(int64_t *has, int64_t rate, int64_t us)
{
    int64_t full = burst_of(rate), left = rate * us, weights;
    for (int work = 0; work < GR_WORK_CLASSES; work++)
        has[work] = GR_MIN(has[work], full);
    while ((weights = weights_below(has, full)) > 0 && left >= weights) {
        int64_t part = left / weights;
        for (int work = 0; work < GR_WORK_CLASSES; work++) {
            if (has[work] == full)
                continue;
            int64_t taken = GR_MIN(part * weight_of(work), full - has[work]);
            has[work] += taken;
            left -= taken;
        }
    }
    gr_assert(left >= 0);
}

static int64_t cost_rate(const struct gr_throttle *throttle)
{
    return (int64_t)throttle->slice_rate * GR_SLICE_BYTES;
}

static bool is_capped(const struct gr_throttle *throttle)
{
    return throttle->config.bandwidth > 0;
}

static void earn(struct gr_throttle *throttle, struct gr_instant now)
{
    int64_t us = GR_MIN(now.ns / 1000 - throttle->paid_us, EARNED_S_MAX * MILLION);
    gr_assert(us >= 0);
    if (us == 0)
        return;
    throttle->paid_us = now.ns / 1000;
    distribute(throttle->allowance, cost_rate(throttle), us);
    if (is_capped(throttle))
        distribute(throttle->traffic, throttle->config.bandwidth, us);
}

static bool is_idle(const struct gr_throttle *throttle, struct gr_instant now)
{
    return now.ns - throttle->sampled.ns >= IDLE_MS * MILLION;
}

// ---- pauses between the pages of a scan (throttle-10, throttle-11) ---------------------------

static void yield(struct gr_scan_pause *pause, struct gr_instant until, int64_t gap_ms)
{
    pause->yields_until = until;
    pause->gap = gr_span_ms(gap_ms);
}

void gr_throttle_on_flush(struct gr_throttle *throttle, struct gr_instant now)
{
    yield(&throttle->pause[GR_PAUSE_PURGE], gr_instant_after(now, gr_span_ms(FLUSH_MS)),
        FLUSH_GAP_MS);
}

void gr_throttle_on_hints(struct gr_throttle *throttle, struct gr_instant until)
{
    yield(&throttle->pause[GR_PAUSE_SCRUB], until, HINTS_GAP_MS);
}

void gr_throttle_rest(
    struct gr_throttle *throttle, struct gr_instant now, enum gr_pause kind, struct gr_span rest)
{
    gr_assert(rest.ns >= 0 && kind != GR_PAUSE_NONE);
    throttle->pause[kind].rests_until.ns = now.ns + GR_MIN(rest.ns, REST_MS_MAX * MILLION);
}

struct gr_instant gr_throttle_scans_at(const struct gr_throttle *throttle, enum gr_pause kind)
{
    const struct gr_scan_pause *pause = &throttle->pause[kind];
    int64_t yields_ns = pause->yields_until.ns;
    yields_ns = GR_MIN(yields_ns, pause->began.ns + pause->gap.ns);
    return (struct gr_instant){GR_MAX(yields_ns, pause->rests_until.ns)};
}

// ---- the rate --------------------------------------------------------------------------------

struct gr_span gr_throttle_target(const struct gr_throttle *throttle)
{
    return (struct gr_span){throttle->config.target.ns + throttle->baseline.ns};
}

static int64_t faded(int64_t sum, int64_t ms, int64_t time_constant_ms)
{
    return sum * time_constant_ms / (time_constant_ms + ms);
}

// throttle-1. One more sample at the baseline lets the delay fall while nothing is measured.
static int64_t delay_ns(const struct gr_throttle *throttle)
{
    int64_t excess_us =
        throttle->latency_us - throttle->baseline.ns / 1000 * throttle->samples / ONE;
    return excess_us * ONE / (throttle->samples + ONE) * 1000;
}

// throttle-12.
static int64_t tolerated_ns(const struct gr_throttle *throttle)
{
    int64_t samples = GR_MAX(throttle->samples / ONE, BUSY_SAMPLES / LIGHT_LOAD_FACTOR);
    samples = GR_MIN(samples, (int64_t)BUSY_SAMPLES * HEAVY_LOAD_FACTOR);
    return throttle->config.target.ns / TARGET_PART * BUSY_SAMPLES / samples +
           throttle->baseline.ns / BASELINE_PART;
}

// throttle-5. The time constant with which the baseline rises.
static int64_t rise_ms(const struct gr_throttle *throttle, int64_t unused_slices)
{
    int64_t credited = throttle->credited * 1000 / USE_MS / GR_SLICE_BYTES;
    if (credited > unused_slices)
        return CREDITED_RISE_MS;
    return throttle->baseline.ns < LOW_BASELINE_MS * MILLION ? LOW_BASELINE_RISE_MS
                                                             : BASELINE_RISE_MS;
}

// throttle-1, throttle-5, throttle-9. `ms` have passed since the last call.
static void follow_delay(struct gr_throttle *throttle, int64_t ms)
{
    int64_t delay = delay_ns(throttle), least = 2 * (int64_t)throttle->config.slice_rate_min;
    int64_t used = throttle->used * 1000 / USE_MS / GR_SLICE_BYTES;
    bool is_near_minimum = used <= least;
    if (delay < 0 || is_near_minimum)
        throttle->baseline.ns +=
            delay -
            faded(delay, ms, delay < 0 ? BASELINE_FALL_MS : rise_ms(throttle, least - used));
    gr_assert(throttle->baseline.ns >= 0);
    int64_t ratio = GR_MIN(tolerated_ns(throttle) * ONE / GR_MAX(delay, 1), (int64_t)ONE * ONE);
    int64_t factor = ratio * ratio / ONE;
    throttle->is_strained = ratio < ONE;
    factor = GR_MIN(factor, (int64_t)GROWTH_MAX * ONE);
    set_rate(throttle, (uint64_t)(GR_MAX(used, least) * factor / ONE));
}

// The p99 does not affect the rate.
static void end_look(struct gr_throttle *throttle, struct gr_instant now)
{
    struct gr_look *look = &throttle->look;
    int64_t lasted_ms = (now.ns - look->began.ns) / MILLION;
    if (lasted_ms < (look->samples >= LOOK_SAMPLES ? GR_THROTTLE_LOOK_MS : LOOK_MS_MAX))
        return;
    if (look->samples > 0)
        throttle->p99 = look_p99(look);
    *look = (struct gr_look){.began = now};
}

__attribute__((noinline)) static void adjust(struct gr_throttle *throttle, struct gr_instant now)
{
    if (throttle->adjusts_at.ns == 0) // the first call
        throttle->sampled = throttle->look.began = throttle->adjusts_at = now;
    earn(throttle, now);
    int64_t ms = ADJUST_MS + (now.ns - throttle->adjusts_at.ns) / MILLION;
    throttle->adjusts_at = gr_instant_after(now, gr_span_ms(ADJUST_MS));
    throttle->latency_us = faded(throttle->latency_us, ms, MEAN_MS);
    throttle->samples = faded(throttle->samples, ms, MEAN_MS);
    throttle->used = faded(throttle->used, ms, USE_MS);
    throttle->credited = faded(throttle->credited, ms, USE_MS);
    follow_delay(throttle, ms);
    end_look(throttle, now);
    if (is_idle(throttle, now)) { // throttle-3
        throttle->p99.ns = 0;
        throttle->is_strained = false;
        throttle->slice_rate = throttle->config.slice_rate_max;
    }
    if (!gr_instant_reached(now, throttle->refuses_until)) // throttle-4
        throttle->slice_rate = throttle->config.slice_rate_min;
}

static void advance(struct gr_throttle *throttle, struct gr_instant now)
{
    if (gr_instant_reached(now, throttle->adjusts_at))
        adjust(throttle, now);
}

void gr_throttle_sample(struct gr_throttle *throttle, struct gr_instant now, struct gr_span latency)
{
    gr_assert(latency.ns >= 0);
    advance(throttle, now);
    uint32_t bucket = bucket_of(latency);
    gr_assert(bucket < GR_THROTTLE_BUCKETS);
    throttle->look.count[bucket]++;
    throttle->look.samples++;
    // A few timeouts have little effect on the mean.
    throttle->latency_us += GR_MIN(latency.ns, 2 * gr_throttle_target(throttle).ns) / 1000;
    throttle->samples += ONE;
    throttle->sampled = now;
}

void gr_throttle_refused(struct gr_throttle *throttle, struct gr_instant now)
{
    gr_throttle_sample(throttle, now, (struct gr_span){INT64_MAX});
    throttle->slice_rate = throttle->config.slice_rate_min;
    throttle->refuses_until = gr_instant_after(now, gr_span_ms(GR_THROTTLE_LOOK_MS));
    throttle->baseline.ns = 0;
}

// ---- admission -------------------------------------------------------------------------------

bool gr_throttle_admits(struct gr_throttle *throttle, struct gr_instant now, enum gr_work work)
{
    advance(throttle, now);
    earn(throttle, now);
    gr_assert(throttle->allowance[work] <= BURST_SLICES_MAX * SLICE); // throttle-2
    return (throttle->allowance[work] > 0 || throttle->credit[work] > 0) &&
           (!is_capped(throttle) || throttle->traffic[work] > 0);
}

void gr_throttle_pay(struct gr_throttle *throttle, struct gr_instant now, enum gr_work work,
    uint64_t cost, uint64_t traffic)
{
    gr_assert(cost <= UINT32_MAX && traffic <= UINT32_MAX);
    earn(throttle, now);
    uint64_t credited = GR_MIN(cost, throttle->credit[work]); // throttle-8
    throttle->credit[work] -= credited;
    throttle->allowance[work] -= (int64_t)(cost - credited) * MILLION;
    throttle->used += (int64_t)(cost - credited);
    throttle->credited += (int64_t)credited;
    throttle->cost[work] += cost;
    throttle->bytes += traffic;
    if (is_capped(throttle))
        throttle->traffic[work] -= (int64_t)traffic * MILLION;
}

// The time until a class that has nothing has a whole slice.
static int64_t wait_us(const int64_t *has, int64_t rate, enum gr_work work)
{
    if (has[work] > 0)
        return 0;
    int64_t alone_us = GR_MIN((SLICE - has[work] + rate - 1) / rate, MILLION);
    return alone_us * weights_below(has, burst_of(rate)) / weight_of((int)work);
}

struct gr_instant gr_throttle_next(
    const struct gr_throttle *throttle, struct gr_instant now, enum gr_work work)
{
    enum { CREDIT_US = 10000 }; // credit can arrive at any time
    int64_t us = wait_us(throttle->allowance, cost_rate(throttle), work);
    if (work == GR_WORK_REPAIR || work == GR_WORK_HINTS || work == GR_WORK_EXPIRY ||
        work == GR_WORK_STRIP)
        us = GR_MIN(us, CREDIT_US);
    if (is_capped(throttle))
        us = GR_MAX(us, wait_us(throttle->traffic, throttle->config.bandwidth, work));
    us = GR_MIN(GR_MAX(us, 1), GR_THROTTLE_LOOK_MS * INT64_C(1000));
    return (struct gr_instant){now.ns + us * 1000};
}

uint32_t gr_throttle_slices(uint64_t records, uint64_t bytes)
{
    uint64_t by_records = records / GR_SLICE_RECORDS + (records % GR_SLICE_RECORDS > 0);
    uint64_t by_bytes = bytes / GR_SLICE_BYTES + (bytes % GR_SLICE_BYTES > 0);
    return (uint32_t)GR_MIN(GR_MAX(GR_MAX(by_records, by_bytes), 1), UINT32_MAX);
}

// ---- the node's throttle ---------------------------------------------------------------------

// Jobs of one class wake in a random order. Otherwise the first would take everything.
static bool wait_until(struct gr_node *node, struct gr_timer *retry, struct gr_instant at)
{
    at.ns -= (int64_t)gr_random_below(&node->random, JITTER_NS);
    if (retry->place == 0 || at.ns < retry->at.ns)
        gr_timer_set(&node->timers, retry, at);
    return false;
}

bool gr_work_admits(struct gr_node *node, enum gr_work work, struct gr_timer *retry)
{
    if (gr_throttle_admits(&node->throttle, node->now, work) || !GR_RULE(node, BACKGROUND_FREE))
        return true;
    gr_probe(&node->probes, GR_PROBE_BACKGROUND_WAITED);
    return retry != NULL &&
           wait_until(node, retry, gr_throttle_next(&node->throttle, node->now, work));
}

bool gr_work_begin(struct gr_node *node, enum gr_work work, struct gr_timer *retry)
{
    bool is_admitted = gr_work_admits(node, work, retry);
    if (is_admitted)
        gr_work_pay(node, work, GR_RECORD_COST, 0);
    return is_admitted;
}

bool gr_work_begin_scan(struct gr_node *node, enum gr_work work, enum gr_pause kind, uint64_t cost,
    struct gr_timer *retry)
{
    struct gr_instant at = gr_throttle_scans_at(&node->throttle, kind);
    if (!gr_instant_reached(node->now, at))
        return wait_until(node, retry, (struct gr_instant){at.ns + JITTER_NS});
    uint64_t credit = node->throttle.credit[work];
    node->throttle.credit[work] = 0;
    bool is_admitted = gr_work_admits(node, work, retry);
    if (is_admitted) {
        gr_work_pay(node, work, cost, 0);
        node->throttle.pause[kind].began = node->now;
    }
    node->throttle.credit[work] = credit;
    return is_admitted;
}

void gr_work_pay(struct gr_node *node, enum gr_work work, uint64_t cost, uint64_t traffic)
{
    gr_throttle_pay(&node->throttle, node->now, work, cost, traffic);
}
