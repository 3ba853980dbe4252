// The backlogs of a node's background work: what is left, the rate and the time remaining.
#ifndef GR_API_BACKLOG_H
#define GR_API_BACKLOG_H

#include "core/data/ring.h"
#include "core/progress.h"

struct gr_backlog_info {
    const char *name, *unit, *rate_unit;
};
extern const struct gr_backlog_info gr_backlog_info[GR_BACKLOG_KINDS];

// The samples of the last minute. It starts zeroed, and owns no other memory.
struct gr_backlog_history {
    struct gr_backlog_sample sample[GR_PACE_SECONDS];
    uint64_t count; // ever recorded
};

struct gr_backlog {
    int64_t left;                       // in the backlog's unit
    int64_t per_minute;                 // in its rate_unit
    int64_t left_s;                     // or GR_PACE_UNKNOWN
    char awaits[GR_NAME_BYTES_MAX + 1]; // backlog-3; or empty
};

// Call it once per second.
void gr_backlog_record(struct gr_backlog_history *history, const struct gr_backlog_sample *sample);
// `now` is not older than the recorded samples.
struct gr_backlog gr_backlog_estimate(const struct gr_backlog_history *history,
    const struct gr_backlog_sample *now, enum gr_backlog_kind kind);

#endif
