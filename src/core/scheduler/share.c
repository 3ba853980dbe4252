// Slows each connection according to what it spends (§6.5). Waiting here never causes an error.
//
//   share-1  A request costs 1, plus 1 for each KiB, each listed key and every two elements. A write costs
//       WRITE_FACTOR times that. A read is charged like the connection's previous one, and corrected by its result.
//   share-2  At a delay of PAR_US, a connection may spend as fast as all of the node's connections together
//       have recently, and at least PAR_RATE. Its rate falls with the square of the delay, down to RATE_MIN.
//       It can save up a burst. Beside a light connection, all slowed ones together get twice that rate.
//       Their number does not affect a connection that stays within the rate.
//   share-3  A connection also waits while it has WINDOW_COST in flight. While all together have twice that, its
//       limit is SMALL_WINDOW_COST. Otherwise each further connection of a heavy client would lengthen the queues.
//   share-4  A connection is light if it has had at most LIGHT_COST in flight for a second. So is one that spends
//       less than LIGHT_RATE, or a small part of what the heaviest one does, because a delay raises what it has in flight. While no node has an active light
//       connection, nobody needs protection. The delay then counts less, and the window is larger.
//   share-5  No wait for credit lasts longer than WAIT_MS_MAX, so that it does not exceed a client's timeout.
//       A node that is about to stop has no limit on the rate, so that its commands end in time.
//
// Owns: the accounts' fields, and the list of those that wait. Limits: an advance costs O(waiting accounts).
#include "core/scheduler/scheduler.h"

enum {
    WRITE_FACTOR = 4,
    PAR_US = 3200,
    PAR_RATE = 50000,
    WHOLE_SHARES = 2, // More heavy connections than these divide their rates and windows.
    RATE_MIN = 1000,
    RATE_MAX = 100000000,
    BURST_COST = 1024,
    BURSTS_PER_S = 250, // A higher rate needs a larger burst to last until the next advance.
    RESUME_COST =
        64, // A connection resumes with this much credit, so that its requests form batches.
    WINDOW_COST = 2048,
    SMALL_WINDOW_COST = 128,
    LIGHT_COST = 32,
    LIGHT_RATE = RATE_MIN * 3 / 4, // A connection that is being slowed spends more.
    LIGHT_PARTS = 8,
    QUIET_FACTOR = 8,
    WAIT_MS_MAX = 1000,
    ADVANCE_US = 500,
    PEAK_NS = 100000000, // slowed_count falls by a quarter in this time
    UNIT = 16,           // of `allowed` and `spent`, for a cost of 1
    SECOND_US = 1000000,
    SECOND_NS = 1000000000,
};

// ---- cost (share-1) ----------------------------------------------------------------------------

static bool is_write(enum gr_op op)
{
    return op == GR_OP_PUT || op == GR_OP_UPDATE || op == GR_OP_COMMIT || op == GR_OP_ABORT;
}

static int64_t cost_of(size_t bytes, uint32_t elements, uint32_t keys)
{
    return 1 + (int64_t)((bytes + 512) / 1024) + elements / 2 + keys;
}

static int64_t cost_of_read(const struct gr_result *result)
{
    size_t bytes = 0;
    if (result->op == GR_OP_DUMP) {
        for (uint32_t i = 0; i < result->dump->count; i++)
            if (!result->dump->key[i].is_large)
                bytes += gr_record_value_bytes(&result->dump->key[i].record);
        return cost_of(bytes, 0, result->dump->count);
    }
    for (uint32_t i = 0; i < result->record.count; i++)
        bytes += result->record.sibling[i].value.size;
    for (uint32_t i = 0; i < result->item_count; i++)
        bytes += result->item[i].name.size + result->item[i].value.size;
    return cost_of(bytes, result->item_count,
        result->op == GR_OP_SCAN ? gr_listing_weight(result->key_count, result->skipped.keys) : 0);
}

// ---- accounts ----------------------------------------------------------------------------------

static int64_t cost_in_flight(const struct gr_account *account)
{
    return account->in_flight[0].cost + account->in_flight[1].cost;
}

// share-3.
static bool is_window_full(const struct gr_scheduler *scheduler, int64_t cost)
{
    if (cost < scheduler->small_window)
        return false;
    return cost >= scheduler->window ||
           scheduler->cost_in_flight >= WHOLE_SHARES * scheduler->window;
}

// share-2. The account keeps its credit, and earns at the other rate from now on.
static void choose_rate(const struct gr_scheduler *scheduler, struct gr_account *account)
{
    bool divides = gr_account_is_slowed(account, scheduler->now);
    account->spent += scheduler->allowed[divides] - scheduler->allowed[account->divides];
    account->divides = divides;
}

// share-2. The correction of a read can be negative.
static void charge(struct gr_scheduler *scheduler, struct gr_account *account, int64_t cost)
{
    int64_t allowed = scheduler->allowed[account->divides];
    account->spent = GR_MAX(account->spent, allowed - scheduler->burst * UNIT) + cost * UNIT;
    if (account->spent > allowed && !account->link.in) {
        account->slowed_at = scheduler->now;
        gr_list_append(&scheduler->waiting, &account->link);
    }
    choose_rate(scheduler, account);
    account->must_wait = account->link.in || is_window_full(scheduler, cost_in_flight(account));
    // A result or an advance ends the wait.
    gr_assert(!account->must_wait || account->link.in || cost_in_flight(account) > 0);
}

// share-4.
static bool spends_little(const struct gr_scheduler *scheduler, const struct gr_account *account)
{
    int64_t age_ns = GR_MIN(scheduler->now.ns - account->began.ns, (int64_t)SECOND_NS);
    int64_t heaviest = GR_MAX(scheduler->heaviest[0], scheduler->heaviest[1]);
    int64_t most = GR_MAX(LIGHT_RATE, heaviest / LIGHT_PARTS) * age_ns / SECOND_NS;
    return account->cost_of_second[1] < most &&
           account->cost_of_second[0] + cost_in_flight(account) < most;
}

// share-4. A connection needs no protection from itself.
static void note_weight(struct gr_scheduler *scheduler, struct gr_account *account, int64_t cost)
{
    struct gr_instant until = {scheduler->now.ns + SECOND_NS};
    if (cost > LIGHT_COST && !spends_little(scheduler, account)) {
        account->heavy_until = until;
        if (scheduler->latest_light == account)
            scheduler->light_until = scheduler->others_light_until;
    } else if (gr_instant_reached(scheduler->now, account->heavy_until)) {
        if (scheduler->latest_light != account)
            scheduler->others_light_until = scheduler->light_until;
        scheduler->latest_light = account;
        scheduler->light_until = until;
    }
}

static void count_cost(struct gr_scheduler *scheduler, struct gr_account *account, int64_t cost)
{
    int64_t second = scheduler->now.ns / SECOND_NS;
    if (second != account->second) {
        account->cost_of_second[1] = gr_account_rate(account, scheduler->now);
        account->cost_of_second[0] = 0;
        account->second = second;
    }
    account->cost_of_second[0] += cost;
    scheduler->heaviest[0] = GR_MAX(scheduler->heaviest[0], account->cost_of_second[0]);
    account->cost += cost;
    scheduler->delay.cost += cost * GR_DELAY_ONE;
}

void gr_account_begin(struct gr_scheduler *scheduler, struct gr_account *account,
    const struct gr_request *request, struct gr_instant arrived)
{
    bool writes = is_write(request->op);
    int64_t cost = writes
                       ? WRITE_FACTOR * cost_of(gr_request_bytes(request), request->scope.count, 0)
                       : GR_MAX(account->read_cost, 1);
    if (account->began.ns == 0)
        account->began = arrived;
    account->in_flight[writes].count++;
    account->in_flight[writes].cost += cost;
    scheduler->cost_in_flight += cost;
    charge(scheduler, account, cost);
    if (!account->timing.is_running)
        gr_timing_start(scheduler, &account->timing, request, arrived);
}

// Requests are not tracked one by one, so each result takes the mean of those in flight.
void gr_account_end(struct gr_scheduler *scheduler, struct gr_account *account,
    const struct gr_result *result, struct gr_instant now)
{
    bool writes = is_write(result->op);
    struct gr_in_flight *in_flight = &account->in_flight[writes];
    gr_assert(in_flight->count > 0);
    int64_t charged = in_flight->cost / in_flight->count--, cost = charged;
    in_flight->cost -= charged;
    scheduler->cost_in_flight -= charged;
    if (!writes && result->err == GR_OK)
        cost = account->read_cost = cost_of_read(result);
    charge(scheduler, account, cost - charged);
    count_cost(scheduler, account, cost);
    note_weight(scheduler, account, cost + cost_in_flight(account));
    if (!account->timing.is_running || account->timing.ticket != (uint32_t)result->ticket)
        return;
    gr_timing_stop(&account->timing);
    if (result->err == GR_OK)
        gr_delay_sample(scheduler, (struct gr_span){now.ns - account->timing.since.ns}, cost);
}

void gr_account_close(struct gr_scheduler *scheduler, struct gr_account *account)
{
    gr_timing_stop(&account->timing);
    scheduler->cost_in_flight -= cost_in_flight(account);
    gr_assert(scheduler->cost_in_flight >= 0);
    if (account->link.in)
        gr_list_remove(&scheduler->waiting, &account->link);
    if (scheduler->latest_light == account)
        scheduler->latest_light = NULL;
}

int64_t gr_account_rate(const struct gr_account *account, struct gr_instant now)
{
    int64_t age = now.ns / SECOND_NS - account->second;
    return age > 1 ? 0 : account->cost_of_second[age < 1];
}

bool gr_account_is_slowed(const struct gr_account *account, struct gr_instant now)
{
    return account->link.in ||
           (account->slowed.ns > 0 && now.ns - account->slowed_at.ns < SECOND_NS);
}

// ---- the rate ----------------------------------------------------------------------------------

bool gr_scheduler_has_light(const struct gr_scheduler *scheduler)
{
    return !gr_instant_reached(scheduler->now, scheduler->light_until);
}

static int64_t within_limits(const struct gr_scheduler *scheduler, int64_t rate)
{
    return scheduler->is_draining ? RATE_MAX : GR_MIN(GR_MAX(rate, RATE_MIN), RATE_MAX);
}

// share-2, share-3, share-4.
static void set_limits(struct gr_scheduler *scheduler)
{
    const struct gr_delay *delay = &scheduler->delay;
    bool is_quiet = !gr_scheduler_has_light(scheduler) && scheduler->peers_are_quiet;
    int64_t factor = is_quiet ? QUIET_FACTOR : 1, us = GR_MAX(delay->us / factor, 1);
    int64_t spent = delay->cost / GR_DELAY_ONE * (SECOND_US / GR_DELAY_WINDOW_US);
    int64_t rate = GR_MAX(spent, PAR_RATE) * PAR_US * PAR_US / (us * us);
    scheduler->rate[false] = within_limits(scheduler, rate);
    if (!is_quiet)
        rate = rate * WHOLE_SHARES / GR_MAX(scheduler->slowed_count, (uint32_t)WHOLE_SHARES);
    scheduler->rate[true] = within_limits(scheduler, rate);
    scheduler->burst =
        GR_MAX(gr_delay_scale(delay, BURST_COST), scheduler->rate[true] / BURSTS_PER_S);
    scheduler->window = gr_delay_scale(delay, WINDOW_COST * factor);
    scheduler->small_window = gr_delay_scale(delay, SMALL_WINDOW_COST);
}

static void resume_accounts(struct gr_scheduler *scheduler)
{
    int64_t resumes_at = scheduler->allowed[true] - (int64_t)RESUME_COST * UNIT;
    for (uint32_t left = scheduler->waiting.count; left > 0; left--) {
        struct gr_account *account =
            GR_CONTAINER(gr_list_take(&scheduler->waiting), struct gr_account, link);
        int64_t waited_ns = scheduler->now.ns - account->slowed_at.ns;
        if (waited_ns >= gr_span_ms(WAIT_MS_MAX).ns) // share-5
            account->spent = GR_MIN(account->spent, resumes_at);
        if (account->spent > resumes_at) {
            gr_list_append(&scheduler->waiting, &account->link);
            continue;
        }
        account->slowed.ns += waited_ns;
        account->slowed_at = scheduler->now;
        charge(scheduler, account, 0);
        if (!account->must_wait)
            scheduler->resume(scheduler->host, account);
    }
}

void gr_scheduler_advance(struct gr_scheduler *scheduler, struct gr_instant now)
{
    int64_t us = (now.ns - scheduler->now.ns) / 1000;
    if (us < ADVANCE_US && scheduler->burst != 0)
        return;
    int64_t seconds = now.ns / SECOND_NS - scheduler->now.ns / SECOND_NS;
    if (seconds > 0) {
        scheduler->heaviest[1] = seconds == 1 ? scheduler->heaviest[0] : 0;
        scheduler->heaviest[0] = 0;
    }
    if (now.ns / PEAK_NS != scheduler->now.ns / PEAK_NS)
        scheduler->slowed_count = us < SECOND_US ? scheduler->slowed_count * 3 / 4 : 0;
    scheduler->slowed_count = GR_MAX(scheduler->slowed_count, scheduler->waiting.count);
    scheduler->now = now;
    gr_delay_pass(&scheduler->delay, GR_MAX(us, 1));
    set_limits(scheduler);
    for (int divides = 0; divides < 2; divides++)
        scheduler->allowed[divides] +=
            scheduler->rate[divides] * GR_MIN(us, SECOND_US) * UNIT / SECOND_US;
    resume_accounts(scheduler);
}

// The rate and the limit on requests in flight change with every advance.
struct gr_instant gr_scheduler_deadline(const struct gr_scheduler *scheduler)
{
    bool is_awaited = scheduler->waiting.count > 0 ||
                      (gr_start_count(scheduler) > 0 && gr_scheduler_is_overloaded(scheduler));
    return is_awaited ? gr_instant_after(scheduler->now, gr_span_ms(1)) : GR_NEVER;
}
