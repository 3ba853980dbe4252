// Admission control for background work (§6.5).
//
// The throttle watches the latency of requests, derives a rate for all background work from it, and
// divides that rate among the classes of work. A job asks before it starts a piece of work, and pays
// for the piece when it knows its size.
#ifndef GR_CORE_THROTTLE_H
#define GR_CORE_THROTTLE_H

#include "base/base.h"

enum {
    GR_THROTTLE_LOOK_MS = 250, // the window of the p99
    GR_THROTTLE_BUCKETS = 192, // of latency: eight for each doubling, 1 us to 67 s
    GR_SLICE_RECORDS = 8,      // one slice of background work: so many records or
    GR_SLICE_BYTES = 8 << 10,  // so many bytes, whichever is reached first
    GR_RECORD_COST = GR_SLICE_BYTES / GR_SLICE_RECORDS, // of reading, merging and writing a record
    GR_SCAN_COST = GR_RECORD_COST / 16,                 // of reading one sequentially
    GR_THROTTLE_RATE_MAX = 1 << 20,                     // largest slice_rate_max: 8 GiB per second
};

// X(symbol, name, weight). The weights follow the risk of leaving the work undone.
#define GR_WORK_TABLE(X)                                                                           \
    X(CRITICAL, "critical", 64)       /* exchanges of partitions that have one copy left */        \
    X(REPAIR, "repair", 16)           /* other exchanges for missing writes, and read repair */    \
    X(HINTS, "hints", 16)             /* hint delivery */                                          \
    X(FIRST_SCRUB, "first_scrub", 16) /* which repair waits for */                                 \
    X(REBALANCE, "rebalance", 8)      /* exchanges of partitions that have all their copies */     \
    X(BACKUP, "backup", 4)                                                                         \
    X(EXPIRY, "expiry", 4)                                                                         \
    X(STRIP, "strip", 8)     /* leftover contexts, which the next exchange waits for */            \
    X(RECLAIM, "reclaim", 4) /* rows of flushes, deleted collections and former partitions */      \
    X(SCRUB, "scrub", 1)     /* periodic scrubs */

#define GR_WORK_CLASS(symbol, ...) GR_WORK_##symbol,
enum gr_work { GR_WORK_TABLE(GR_WORK_CLASS) GR_WORK_CLASSES };
#undef GR_WORK_CLASS

struct gr_throttle_config {
    struct gr_span target;   // scales the tolerated delay (throttle-12); more than 0
    uint32_t slice_rate_min; // slices per second, whatever the foreground suffers; at least 1
    uint32_t slice_rate_max; // slices per second when nothing speaks against it
    uint32_t bandwidth;      // bytes per second to and from peers; 0: no limit
};

// 50 ms (the paper's preset), at least 128 slices per second, and no other limit.
struct gr_throttle_config gr_throttle_config_default(void);

// The latencies from which the next p99 is taken.
struct gr_look {
    uint32_t count[GR_THROTTLE_BUCKETS];
    uint32_t samples; // of all buckets
    struct gr_instant began;
};

// The scans that pause between their pages. Several can belong to one class of work.
enum gr_pause { GR_PAUSE_NONE, GR_PAUSE_PURGE, GR_PAUSE_GARBAGE, GR_PAUSE_SCRUB, GR_PAUSE_KINDS };

// throttle-10, throttle-11. When a scan may read its next page.
struct gr_scan_pause {
    struct gr_instant began; // the previous page
    struct gr_instant rests_until;
    struct gr_instant yields_until; // or until `gap` after `began`
    struct gr_span gap;
};

// About 1 KB; owns no other memory.
struct gr_throttle {
    struct gr_throttle_config config;
    uint32_t slice_rate; // slices per second, now
    // What each class may spend, in millionths of a cost unit or of a byte. Below 0 it is a debt.
    int64_t allowance[GR_WORK_CLASSES], traffic[GR_WORK_CLASSES];
    int64_t paid_us;                  // up to when both have been earned
    uint64_t credit[GR_WORK_CLASSES]; // throttle-8, in cost units
    struct gr_instant sampled;        // the last sample, or the first call
    struct gr_look look;
    struct gr_instant adjusts_at;
    struct gr_instant refuses_until; // throttle-4
    // throttle-1. These sums fade with time. `used` leaves out the cost that credit has paid.
    int64_t latency_us, samples, used, credited;
    bool is_strained; // throttle-13
    struct gr_scan_pause pause[GR_PAUSE_KINDS];
    struct gr_span p99;             // of the last look, or 0
    struct gr_span baseline;        // throttle-5
    uint64_t cost[GR_WORK_CLASSES]; // paid since init
    uint64_t bytes;                 // of traffic since init
};

void gr_throttle_init(struct gr_throttle *throttle, const struct gr_throttle_config *config);
// A piece of foreground work took this long. `now` never goes back, here and below.
void gr_throttle_sample(
    struct gr_throttle *throttle, struct gr_instant now, struct gr_span latency);
// Foreground work was refused for want of room: background work is at its floor at once.
void gr_throttle_refused(struct gr_throttle *throttle, struct gr_instant now);
// throttle-10. A flush has reached this node; a backlog of hints is arriving until then.
void gr_throttle_on_flush(struct gr_throttle *throttle, struct gr_instant now);
void gr_throttle_on_hints(struct gr_throttle *throttle, struct gr_instant until);
// throttle-11.
void gr_throttle_rest(
    struct gr_throttle *throttle, struct gr_instant now, enum gr_pause kind, struct gr_span rest);
// The end of the pause between two pages of a scan. It may be in the past.
struct gr_instant gr_throttle_scans_at(const struct gr_throttle *throttle, enum gr_pause kind);
// True if the class may start a piece of work. Asking costs nothing.
bool gr_throttle_admits(struct gr_throttle *throttle, struct gr_instant now, enum gr_work work);
// Charges the class for work, and for bytes that it has sent to or received from peers. The unit of
// `cost` is the work for one byte of a value.
void gr_throttle_pay(struct gr_throttle *throttle, struct gr_instant now, enum gr_work work,
    uint64_t cost, uint64_t traffic);
// When a class that was not admitted should ask again: after `now`, and within GR_THROTTLE_LOOK_MS.
struct gr_instant gr_throttle_next(
    const struct gr_throttle *throttle, struct gr_instant now, enum gr_work work);
// The foreground's p99 in the last look: the upper end of its bucket, at most 13 % above it; 0 when
// there was none, or no sample for some seconds.
struct gr_span gr_throttle_p99(const struct gr_throttle *throttle);
// The configured target, plus the baseline of throttle-5.
struct gr_span gr_throttle_target(const struct gr_throttle *throttle);
// How many slices this much work is; at least 1.
uint32_t gr_throttle_slices(uint64_t records, uint64_t bytes);

// throttle-8. A client's write has earned the class this much.
static inline void gr_throttle_credit(
    struct gr_throttle *throttle, enum gr_work work, uint64_t cost)
{
    enum { CREDIT_MAX = 2048 * GR_RECORD_COST };
    throttle->credit[work] = GR_MIN(throttle->credit[work] + cost, CREDIT_MAX);
}

#endif
