// Admission control for background work (§6.5).
//
// Four times per second the controller compares the p99 of recent requests with its target. The
// paper uses the p99 of the last minute, which reacts late and recovers even later.
//
//   throttle-1  The rate stays between slice_rate_min and slice_rate_max. A look ends after
//       GR_THROTTLE_LOOK_MS if it has LOOK_SAMPLES samples, and otherwise after LOOK_MS_MAX. A p99
//       above the target sets the rate to half of what was used. Any other p99 raises the rate, by
//       more if it is further below the target. Unused allowance never lowers the rate.
//   throttle-2  A class saves up at most a 128th of a second's rate, and at most BURST_SLICES_MAX
//       slices. That bounds the work of one turn. A larger piece leaves a debt.
//   throttle-3  Without a sample for IDLE_MS the rate is slice_rate_max. A request times out sooner,
//       so this silence is not a foreground that hangs.
//   throttle-4  Foreground work that is refused for want of room sets the rate to slice_rate_min at
//       once: background work is the first to stop.
//   throttle-5  A p99 that stays above the target at slice_rate_min has another cause, such as
//       wide-area quorums. It becomes a baseline, which is added to the target. The baseline follows
//       the p99 down, and ends when the p99 meets the configured target or a request is refused.
//   throttle-6  Integers only, and nothing but the arguments: the same calls give the same answers.
//   throttle-7  The classes that have spent allowance share the rate by their weights, so none
//       starves. They share the bandwidth limit in the same way.
//   throttle-8  Writes earn credit for the work that they cause. A class with credit is admitted at
//       any rate, so that work keeps pace with the clients. The bandwidth limit still applies.
//   throttle-9  A new ring starts transfers on all nodes at once, before any look has measured their
//       effect. Unless the node is idle, rebalancing therefore has a second limit. It starts at
//       SLOW_START_RATE and doubles about every three seconds. It affects no other class. A p99 above the
//       target lowers it with the rate. Full speed would otherwise return within a second, and meet the
//       flushes and compactions that the transfers have caused.
//   throttle-10  Scans yield to two kinds of work whose latency is not measured, but still read one page per gap.
//       A flush waits for every member, and test suites flush many times per second, so reclaiming yields to
//       it. Scrubs yield to a backlog of hints, because both at once would overload a cold node.
//   throttle-11  A class can rest after a page, for REST_MS_MAX at most. Continuous scans reduce the capacity of
//       the event loop, yet delay each request too little for throttle-1 to react.
//
// Limits: a sample costs O(1), and a look O(buckets).
#include "core/throttle.h"

#include "core/inside.h"

#include <string.h>

enum {
    LOOK_SAMPLES = 100,
    LOOK_MS_MAX = 3 * GR_THROTTLE_LOOK_MS,
    GROWTH_MAX = 4,
    FIRST_RATE = 8192,
    SLOW_START_RATE = 1024,
    SLOW_START_GROWTH = 16, // each look adds one such part of the rate
    FLUSH_MS = 20,
    FLUSH_GAP_MS = 100,
    HINTS_GAP_MS = 20,
    REST_MS_MAX = 1000,
    BURSTS = 128,
    BURST_SLICES_MAX = 32,
    IDLE_MS = 2500,
    BASELINE_LOOKS = 4,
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

void gr_throttle_init(
    struct gr_throttle *throttle, const struct gr_throttle_config *config, enum gr_canary canary)
{
    gr_assert(config->target.ns > 0 && config->slice_rate_min >= 1);
    gr_assert(config->slice_rate_min <= config->slice_rate_max);
    gr_assert(config->slice_rate_max <= GR_THROTTLE_RATE_MAX);
    memset(throttle, 0, sizeof *throttle);
    throttle->config = *config;
    throttle->canary = canary;
    set_rate(throttle, FIRST_RATE);
    throttle->slow_start.rate = GR_THROTTLE_RATE_MAX;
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

static int64_t weight_of(const struct gr_throttle *throttle, int work)
{
#define WEIGHT(symbol, name, weight) (weight),
    static const uint8_t weight[] = {GR_WORK_TABLE(WEIGHT)};
    return GR_RULE_OF(throttle->canary, EQUAL_WEIGHTS) ? weight[work] : 1;
}

// throttle-2. `rate` is in units per second.
static int64_t burst_of(int64_t rate)
{
    return GR_MIN(GR_MAX(rate * MILLION / BURSTS, SLICE), BURST_SLICES_MAX * SLICE);
}

// The weights of the classes that have less than `full`.
static int64_t weights_below(const struct gr_throttle *throttle, const int64_t *has, int64_t full)
{
    int64_t weights = 0;
    for (int work = 0; work < GR_WORK_CLASSES; work++)
        weights += has[work] < full ? weight_of(throttle, work) : 0;
    return weights;
}

// throttle-7. What a full class cannot take goes to the others in the next pass.
static void distribute(const struct gr_throttle *throttle, int64_t *has, int64_t rate, int64_t us)
{
    int64_t full = burst_of(rate), left = rate * us, weights;
    for (int work = 0; work < GR_WORK_CLASSES; work++)
        has[work] = GR_MIN(has[work], full);
    while ((weights = weights_below(throttle, has, full)) > 0 && left >= weights) {
        int64_t part = left / weights;
        for (int work = 0; work < GR_WORK_CLASSES; work++) {
            if (has[work] == full)
                continue;
            bool shares = GR_RULE_OF(throttle->canary, STRICT_PRIORITY);
            int64_t taken =
                GR_MIN(shares ? part * weight_of(throttle, work) : left, full - has[work]);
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
    return throttle->config.bandwidth > 0 && GR_RULE_OF(throttle->canary, BANDWIDTH_FREE);
}

static void earn(struct gr_throttle *throttle, struct gr_instant now)
{
    int64_t us = GR_MIN(now.ns / 1000 - throttle->paid_us, EARNED_S_MAX * MILLION);
    gr_assert(us >= 0);
    if (us == 0)
        return;
    throttle->paid_us = now.ns / 1000;
    distribute(throttle, throttle->allowance, cost_rate(throttle), us);
    if (is_capped(throttle))
        distribute(throttle, throttle->traffic, throttle->config.bandwidth, us);
}

static bool is_idle(const struct gr_throttle *throttle, struct gr_instant now)
{
    return now.ns - throttle->sampled.ns >= IDLE_MS * MILLION;
}

// ---- the slow start of rebalancing (throttle-9) ----------------------------------------------

void gr_throttle_on_ring(struct gr_throttle *throttle)
{
    if (GR_RULE_OF(throttle->canary, NO_SLOW_START))
        throttle->slow_start.rate = SLOW_START_RATE;
}

static bool starts_slowly(
    const struct gr_throttle *throttle, struct gr_instant now, enum gr_work work)
{
    return work == GR_WORK_REBALANCE && throttle->slow_start.rate < GR_THROTTLE_RATE_MAX &&
           !is_idle(throttle, now);
}

// The class saves up as much time as in throttle-2.
static void pay_slow_start(struct gr_slow_start *start, struct gr_instant now, uint64_t cost)
{
    const int64_t second_ns = 1000 * MILLION;
    gr_assert(start->rate >= SLOW_START_RATE);
    start->resumes.ns = GR_MAX(start->resumes.ns, now.ns - second_ns / BURSTS) +
                        (int64_t)cost * second_ns / GR_SLICE_BYTES / start->rate;
}

// ---- pauses between the pages of a scan (throttle-10, throttle-11) ---------------------------

static void yield(struct gr_scan_pause *pause, struct gr_instant until, int64_t gap_ms)
{
    pause->yields_until = until;
    pause->gap = gr_span_ms(gap_ms);
}

void gr_throttle_on_flush(struct gr_throttle *throttle, struct gr_instant now)
{
    if (GR_RULE_OF(throttle->canary, PURGE_UNPAUSED))
        yield(&throttle->pause[GR_WORK_RECLAIM], gr_instant_after(now, gr_span_ms(FLUSH_MS)),
            FLUSH_GAP_MS);
}

void gr_throttle_on_hints(struct gr_throttle *throttle, struct gr_instant until)
{
    if (!GR_RULE_OF(throttle->canary, HINTS_RACED))
        return;
    yield(&throttle->pause[GR_WORK_FIRST_SCRUB], until, HINTS_GAP_MS);
    yield(&throttle->pause[GR_WORK_SCRUB], until, HINTS_GAP_MS);
}

void gr_throttle_rest(
    struct gr_throttle *throttle, struct gr_instant now, enum gr_work work, struct gr_span rest)
{
    gr_assert(rest.ns >= 0);
    throttle->pause[work].rests_until.ns = now.ns + GR_MIN(rest.ns, REST_MS_MAX * MILLION);
}

struct gr_instant gr_throttle_scans_at(const struct gr_throttle *throttle, enum gr_work work)
{
    const struct gr_scan_pause *pause = &throttle->pause[work];
    int64_t yields_ns = pause->yields_until.ns;
    if (GR_RULE_OF(throttle->canary, PURGE_STARVED))
        yields_ns = GR_MIN(yields_ns, pause->began.ns + pause->gap.ns);
    return (struct gr_instant){GR_MAX(yields_ns, pause->rests_until.ns)};
}

// ---- looks -----------------------------------------------------------------------------------

struct gr_span gr_throttle_target(const struct gr_throttle *throttle)
{
    return (struct gr_span){throttle->config.target.ns + throttle->baseline.ns};
}

// throttle-5.
static void follow_baseline(struct gr_throttle *throttle)
{
    int64_t p99 = throttle->p99.ns;
    throttle->baseline.ns =
        p99 <= throttle->config.target.ns ? 0 : GR_MIN(throttle->baseline.ns, p99);
    bool is_slow = p99 > gr_throttle_target(throttle).ns &&
                   throttle->slice_rate == throttle->config.slice_rate_min;
    throttle->slow_looks = is_slow ? throttle->slow_looks + 1 : 0;
    if (throttle->slow_looks >= BASELINE_LOOKS && GR_RULE_OF(throttle->canary, NO_BASELINE))
        throttle->baseline.ns = p99;
}

// throttle-1.
static void judge(struct gr_throttle *throttle, int64_t lasted_ms)
{
    throttle->p99 = look_p99(&throttle->look);
    follow_baseline(throttle);
    uint64_t rate = throttle->slice_rate, target = (uint64_t)throttle->config.target.ns;
    uint64_t excess = (uint64_t)GR_MAX(throttle->p99.ns - throttle->baseline.ns, 1);
    uint64_t used = throttle->look.cost * 1000 / GR_SLICE_BYTES / (uint64_t)lasted_ms;
    if (excess <= target) {
        set_rate(throttle, GR_MIN(rate * target / excess + rate / 8 + 1, rate * GROWTH_MAX));
        return;
    }
    set_rate(throttle, GR_MIN(rate, used) / 2);
    if (GR_RULE_OF(throttle->canary, NO_SLOW_START)) // throttle-9
        throttle->slow_start.rate = GR_MAX(
            GR_MIN(throttle->slice_rate, throttle->slow_start.rate), (uint32_t)SLOW_START_RATE);
}

__attribute__((noinline)) static void end_look(struct gr_throttle *throttle, struct gr_instant now)
{
    struct gr_look *look = &throttle->look;
    if (look->ends.ns == 0) // the first call
        throttle->sampled = look->began = now;
    earn(throttle, now);
    look->ends = gr_instant_after(now, gr_span_ms(GR_THROTTLE_LOOK_MS));
    int64_t lasted_ms = (now.ns - look->began.ns) / MILLION;
    if (throttle->slow_start.rate < GR_THROTTLE_RATE_MAX) // throttle-9
        throttle->slow_start.rate += throttle->slow_start.rate / SLOW_START_GROWTH;
    if (is_idle(throttle, now)) { // throttle-3
        throttle->p99.ns = throttle->baseline.ns = 0;
        throttle->slice_rate = throttle->config.slice_rate_max;
    } else if (look->samples >= LOOK_SAMPLES || (look->samples > 0 && lasted_ms >= LOOK_MS_MAX)) {
        judge(throttle, lasted_ms);
    } else if (look->samples > 0) {
        return;
    }
    *look = (struct gr_look){.began = now, .ends = look->ends};
}

static void advance(struct gr_throttle *throttle, struct gr_instant now)
{
    if (gr_instant_reached(now, throttle->look.ends))
        end_look(throttle, now);
}

void gr_throttle_sample(struct gr_throttle *throttle, struct gr_instant now, struct gr_span latency)
{
    gr_assert(latency.ns >= 0);
    advance(throttle, now);
    uint32_t bucket = bucket_of(latency);
    gr_assert(bucket < GR_THROTTLE_BUCKETS);
    throttle->look.count[bucket]++;
    throttle->look.samples++;
    throttle->sampled = now;
}

void gr_throttle_refused(struct gr_throttle *throttle, struct gr_instant now)
{
    gr_throttle_sample(throttle, now, (struct gr_span){INT64_MAX});
    throttle->slice_rate = throttle->config.slice_rate_min;
    throttle->baseline.ns = 0;
    throttle->slow_looks = 0;
}

// ---- admission -------------------------------------------------------------------------------

bool gr_throttle_admits(struct gr_throttle *throttle, struct gr_instant now, enum gr_work work)
{
    if (!GR_RULE_OF(throttle->canary, NO_CREDIT))
        throttle->credit[work] = 0;
    advance(throttle, now);
    earn(throttle, now);
    gr_assert(throttle->allowance[work] <= BURST_SLICES_MAX * SLICE); // throttle-2
    if (!GR_RULE_OF(throttle->canary, STRIP_STARVED) && work == GR_WORK_STRIP)
        return false;
    if (starts_slowly(throttle, now, work) && now.ns < throttle->slow_start.resumes.ns)
        return false;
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
    throttle->look.cost += cost - credited;
    throttle->cost[work] += cost;
    throttle->bytes += traffic;
    if (starts_slowly(throttle, now, work))
        pay_slow_start(&throttle->slow_start, now, cost);
    if (is_capped(throttle))
        throttle->traffic[work] -= (int64_t)traffic * MILLION;
}

// The time until a class that has nothing has a whole slice.
static int64_t wait_us(
    const struct gr_throttle *throttle, const int64_t *has, int64_t rate, enum gr_work work)
{
    if (has[work] > 0)
        return 0;
    int64_t alone_us = GR_MIN((SLICE - has[work] + rate - 1) / rate, MILLION);
    return alone_us * weights_below(throttle, has, burst_of(rate)) / weight_of(throttle, (int)work);
}

struct gr_instant gr_throttle_next(
    const struct gr_throttle *throttle, struct gr_instant now, enum gr_work work)
{
    enum { CREDIT_US = 10000 }; // credit can arrive at any time
    int64_t us = wait_us(throttle, throttle->allowance, cost_rate(throttle), work);
    if (work == GR_WORK_HINTS || work == GR_WORK_EXPIRY || work == GR_WORK_STRIP)
        us = GR_MIN(us, CREDIT_US);
    if (is_capped(throttle))
        us = GR_MAX(us, wait_us(throttle, throttle->traffic, throttle->config.bandwidth, work));
    if (starts_slowly(throttle, now, work)) // rounded up, with room for the jitter of the timer
        us = GR_MAX(us, (throttle->slow_start.resumes.ns - now.ns + JITTER_NS) / 1000 + 1);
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

bool gr_work_begin_scan(
    struct gr_node *node, enum gr_work work, uint64_t cost, struct gr_timer *retry)
{
    struct gr_instant at = gr_throttle_scans_at(&node->throttle, work);
    if (!gr_instant_reached(node->now, at))
        return wait_until(node, retry, (struct gr_instant){at.ns + JITTER_NS});
    uint64_t credit = node->throttle.credit[work];
    node->throttle.credit[work] = 0;
    bool is_admitted = gr_work_admits(node, work, retry);
    if (is_admitted) {
        gr_work_pay(node, work, cost, 0);
        node->throttle.pause[work].began = node->now;
    }
    node->throttle.credit[work] = credit;
    return is_admitted;
}

void gr_work_pay(struct gr_node *node, enum gr_work work, uint64_t cost, uint64_t traffic)
{
    gr_throttle_pay(&node->throttle, node->now, work, cost, traffic);
}
