// Estimates the rate and the remaining time of each backlog from its recent sizes.
//
//   backlog-1  The remaining time follows from the net decrease since the backlog's peak in the last
//       minute. A backlog that does not shrink has no estimate, however much work is done.
//   backlog-2  Clients keep adding hints and expired keys, so the rate of these two counts the work
//       done. Any other rate is the net decrease.
//   backlog-3  A transfer that needs an unreachable member names it, and has no estimate.
//
// Owns nothing. Limits: GR_PACE_SECONDS samples.
#include "api/backlog.h"

#include <stdio.h>

#define INFO(symbol, name, unit, rate_unit) {name, unit, rate_unit},
const struct gr_backlog_info gr_backlog_info[GR_BACKLOG_KINDS] = {GR_BACKLOG_TABLE(INFO)};

void gr_backlog_record(struct gr_backlog_history *history, const struct gr_backlog_sample *sample)
{
    history->sample[history->count++ % GR_PACE_SECONDS] = *sample;
}

static struct gr_span between(
    const struct gr_backlog_sample *from, const struct gr_backlog_sample *to)
{
    return (struct gr_span){to->at.ns - from->at.ns};
}

// backlog-2. The counters restart at 0 when the store is reopened.
static int64_t per_minute(const struct gr_backlog_sample *from, const struct gr_backlog_sample *to,
    enum gr_backlog_kind kind)
{
    uint64_t done = from->left[kind] - GR_MIN(from->left[kind], to->left[kind]);
    if (kind == GR_BACKLOG_HINTS)
        done = to->hints_delivered - GR_MIN(from->hints_delivered, to->hints_delivered);
    else if (kind == GR_BACKLOG_EXPIRY)
        done = to->expired - GR_MIN(from->expired, to->expired);
    struct gr_span span = {GR_MAX(between(from, to).ns, gr_span_ms(1000).ns)};
    return (int64_t)gr_pace_rate(done * 60, span);
}

struct gr_backlog gr_backlog_estimate(const struct gr_backlog_history *history,
    const struct gr_backlog_sample *now, enum gr_backlog_kind kind)
{
    uint64_t left = now->left[kind];
    if (left == 0)
        return (struct gr_backlog){0};
    const struct gr_backlog_sample *peak = now, *first = now;
    for (uint64_t age = 1; age <= GR_MIN(history->count, (uint64_t)GR_PACE_SECONDS); age++) {
        const struct gr_backlog_sample *sample =
            &history->sample[(history->count - age) % GR_PACE_SECONDS];
        if (sample->left[kind] == 0) // older samples belong to an earlier backlog
            break;
        first = sample;
        if (sample->left[kind] >= peak->left[kind])
            peak = sample;
    }
    uint64_t decrease = peak->left[kind] - left; // backlog-1
    struct gr_backlog backlog = {.left = (int64_t)left,
        .per_minute = per_minute(decrease > 0 ? peak : first, now, kind),
        .left_s = gr_pace_left_s(left, decrease, between(peak, now))};
    if (now->awaits[kind] != NULL) { // backlog-3
        backlog.left_s = GR_PACE_UNKNOWN;
        (void)snprintf(backlog.awaits, sizeof backlog.awaits, "%s", now->awaits[kind]);
    }
    return backlog;
}
