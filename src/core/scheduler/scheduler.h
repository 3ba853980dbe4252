// Decides when the requests of clients start, so that a heavy client or an overload delays few of them (§6.5).
//
// A node measures one queueing delay (delay.c). Each connection may spend an equal share of cost, which
// falls as that delay rises (share.c). Above its capacity, the node also limits the requests in flight,
// and prefers those that can still be answered in time (start_queue.c).
//
// The host owns the scheduler and passes in the time. The same calls give the same answers.
#ifndef GR_CORE_SCHEDULER_H
#define GR_CORE_SCHEDULER_H

#include "base/list.h"
#include "core/request.h"

// The sums fade with a time constant of GR_DELAY_WINDOW_US. They count in GR_DELAY_ONE.
enum { GR_DELAY_WINDOW_US = 100000, GR_DELAY_ONE = 1024 };
enum { GR_DELAY_KEYS = 8192 };

struct gr_delay {
    int64_t us; // the queueing delay
    int64_t sample_us, samples, answers, cost;
    int64_t base_us;
    int64_t
        round_trip_us[2]; // the shortest of this period and of the previous one; 0: none is known
    struct gr_instant period_ends;
    bool is_key_timed[GR_DELAY_KEYS]; // delay-5, by the hash of the key
};

// delay-1. The request of a connection whose latency is being measured.
struct gr_timing {
    bool is_running;
    uint32_t ticket;
    struct gr_instant since;
    bool *is_key_timed; // its entry in struct gr_delay, or NULL
};

// What one connection has spent. A zeroed account is a new one.
struct gr_account {
    bool must_wait; // The connection starts no request, except those of a running transaction.
    struct gr_list_node link; // It is in the scheduler's `waiting` while it has no credit.
    int64_t spent;            // on the scale of the scheduler's `allowed[divides]`
    bool divides;             // share-2. It divides a rate with the other slowed accounts.
    struct gr_in_flight {
        uint32_t count;
        int64_t cost;
    } in_flight[2];                       // of reads, and of writes
    int64_t read_cost;                    // of the latest read
    struct gr_instant began, heavy_until; // share-4
    struct gr_timing timing;
    // For operators.
    int64_t cost, second, cost_of_second[2]; // the total; that of `second` and of the one before it
    struct gr_instant slowed_at;             // when its latest wait began or ended
    struct gr_span slowed;                   // the sum of the waits that have ended
};

// A request that has not started. The host embeds it in its copy of the request.
struct gr_start {
    struct gr_list_node link;
    struct gr_list *queue;
    struct gr_instant arrived, queued;
    const struct gr_request *request;
};

struct gr_scheduler {
    // Set by the host. All other fields begin zeroed.
    struct gr_span queue_wait_max;
    bool peers_are_quiet; // share-4. No peer has a light connection.
    bool is_draining;     // share-5
    void *host;
    // The request's connection has nothing before or behind it.
    bool (*is_lone)(void *host, const struct gr_request *request);
    // The account's wait has ended.
    void (*resume)(void *host, struct gr_account *account);

    struct gr_instant now;
    struct gr_delay delay;

    // For one account, by its `divides`: the cost per second, and its sum since the start.
    int64_t rate[2], allowed[2];
    int64_t burst, window;                // share-2, share-3
    int64_t small_window, cost_in_flight; // share-3; the latter is that of all open accounts
    struct gr_list waiting;
    uint32_t slowed_count; // share-2. The recent peak of `waiting`.
    int64_t heaviest
        [2]; // share-4. The most that an account has spent in this second, and in the one before.
    const struct gr_account *latest_light;
    struct gr_instant light_until, others_light_until; // the latter leaves out `latest_light`

    struct gr_list urgent, fresh, overdue;
    uint32_t in_flight, starts;
};

// ---- delay.c -----------------------------------------------------------------------------------

// Call this a few times per second, with gr_node_round_trip and the time of a short sync.
void gr_delay_note_base(
    struct gr_delay *delay, struct gr_instant now, struct gr_span round_trip, struct gr_span sync);
// Starts a timing that is not running, if the request is suitable.
void gr_timing_start(struct gr_scheduler *scheduler, struct gr_timing *timing,
    const struct gr_request *request, struct gr_instant arrived);
void gr_timing_stop(struct gr_timing *timing);
void gr_delay_sample(struct gr_scheduler *scheduler, struct gr_span latency, int64_t cost);
void gr_delay_pass(struct gr_delay *delay, int64_t us);
// delay-3. An amount that suits one site, raised for the distance between these nodes.
int64_t gr_delay_scale(const struct gr_delay *delay, int64_t amount);

// ---- share.c -----------------------------------------------------------------------------------

// Call this before the first request, in every turn of the event loop, and at the deadline.
void gr_scheduler_advance(struct gr_scheduler *scheduler, struct gr_instant now);
struct gr_instant gr_scheduler_deadline(const struct gr_scheduler *scheduler);
bool gr_scheduler_has_light(const struct gr_scheduler *scheduler);
// The connection submits a request. Only the low 32 bits of its ticket count.
void gr_account_begin(struct gr_scheduler *scheduler, struct gr_account *account,
    const struct gr_request *request, struct gr_instant arrived);
// This can clear `must_wait` without a call of `resume`.
void gr_account_end(struct gr_scheduler *scheduler, struct gr_account *account,
    const struct gr_result *result, struct gr_instant now);
void gr_account_close(struct gr_scheduler *scheduler, struct gr_account *account);
// What it has spent in the previous whole second.
int64_t gr_account_rate(const struct gr_account *account, struct gr_instant now);
// It has lacked credit within the last second.
bool gr_account_is_slowed(const struct gr_account *account, struct gr_instant now);

// ---- start_queue.c -----------------------------------------------------------------------------

bool gr_scheduler_is_overloaded(const struct gr_scheduler *scheduler);
// A new request need not enter the queue.
bool gr_start_is_free(const struct gr_scheduler *scheduler);
void gr_start_add(struct gr_scheduler *scheduler, struct gr_start *start);
// The request that may start next, or NULL. It stays in the queue.
struct gr_start *gr_start_next(
    struct gr_scheduler *scheduler, struct gr_instant now, bool skips_urgent);
// Removes it. Returns the time from which its wait counts for node-5.
struct gr_instant gr_start_take(
    struct gr_scheduler *scheduler, struct gr_start *start, struct gr_instant now);

static inline uint32_t gr_start_count(const struct gr_scheduler *scheduler)
{
    return scheduler->urgent.count + scheduler->fresh.count + scheduler->overdue.count;
}

// The node has taken a request, from the queue or not.
static inline void gr_start_begun(struct gr_scheduler *scheduler)
{
    scheduler->in_flight++;
}

// It has answered one, whether or not the connection still exists.
static inline void gr_start_answered(struct gr_scheduler *scheduler, const struct gr_result *result)
{
    gr_assert(scheduler->in_flight > 0);
    scheduler->in_flight--;
    scheduler->delay.answers += result->err == GR_ERR_BUSY ? 0 : GR_DELAY_ONE;
}

#endif
