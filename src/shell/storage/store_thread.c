// The thread that applies batches to the store and syncs it; see store_thread.h.
//
//      NONE --offer--> OFFERED --> TAKEN --> DONE --collect--> NONE
//        ^--withdraw-----'
//
//   store_thread-1  An offered batch is applied before the next sync begins, so that sync covers it.
//   store_thread-2  A sync that is due follows each attempt to apply. Neither a stalled engine nor
//       a series of offers can postpone it further.
//   store_thread-3  The loop is woken after a sync, and after an apply only if that failed or is
//       awaited. A durable batch therefore costs one wakeup.
//   store_thread-4  After a failed sync, nothing is applied or synced.
//   store_thread-5  No thread is woken while the lock is held, because it would block on it.
//   store_thread-6  The thread yields its core between two batches. If all cores are busy, the next
//       batch grows meanwhile and more writes share its sync. On a free core there is no delay. A slow
//       yield means that another program has the core, so the next ones are skipped.
//
// Owns: the thread; batches are borrowed. Limits: one batch at a time.
#include "shell/storage/store_thread.h"

#include <sched.h>
#include <stdatomic.h>

#include "shell/os/log.h"
#include "shell/os/machine.h"

enum offer_state { NONE, OFFERED, TAKEN, DONE };
enum { SLOW_YIELD_NS = 2000000, YIELD_BACKOFF = 20 };

struct gr_store_thread {
    struct gr_store *store;
    struct gr_wakeup *wakeup;
    uv_thread_t id;
    uv_cond_t work;

    uv_mutex_t lock; // guards all that follows; the atomic fields may be read without it
    enum offer_state state;
    struct gr_store_offer offer;
    enum gr_err result;
    uint64_t applied, urgent; // the last batch, and the last that does not wait for the interval
    uint64_t interval_ns, sync_began_ns, next_yield_ns;
    bool syncing, stopping;
    bool has_backlog; // writes have arrived during a sync
    struct gr_histogram sync_us;
    _Atomic uint64_t synced, sync_count;
    _Atomic(enum gr_err) failure;
};

// ---- the thread, which holds the lock between these functions ----------------------------------

static void wake_loop(struct gr_store_thread *thread)
{
    uv_mutex_unlock(&thread->lock);
    gr_wakeup_send(thread->wakeup);
    uv_mutex_lock(&thread->lock);
}

static void note_applied(struct gr_store_thread *thread, uint64_t number, bool urgent)
{
    thread->applied = number;
    if (urgent)
        thread->urgent = number;
}

static bool has_batch(const struct gr_store_thread *thread)
{
    return thread->state == OFFERED || thread->state == TAKEN;
}

static void apply_batch(struct gr_store_thread *thread)
{
    const struct gr_store_batch *batch = thread->offer.batch;
    enum gr_err err = thread->failure;
    uint64_t number = 0;
    thread->state = TAKEN;
    uv_mutex_unlock(&thread->lock);
    if (err == GR_OK)
        err = gr_store_apply_patiently(thread->store, batch, &number);
    uv_mutex_lock(&thread->lock);
    if (err == GR_ERR_STALLED)
        return;
    thread->state = DONE;
    thread->result = err;
    if (err == GR_OK)
        note_applied(thread, number, thread->offer.urgent);
}

// Nanoseconds until the next sync is due; UINT64_MAX if none is needed.
static uint64_t sync_delay(const struct gr_store_thread *thread)
{
    if (thread->applied <= thread->synced || thread->failure != GR_OK)
        return UINT64_MAX;
    if (thread->urgent > thread->synced || thread->sync_began_ns == 0)
        return 0;
    uint64_t passed = uv_hrtime() - thread->sync_began_ns;
    return thread->interval_ns - GR_MIN(passed, thread->interval_ns);
}

static void sync_store(struct gr_store_thread *thread)
{
    thread->sync_began_ns = uv_hrtime();
    uv_mutex_unlock(&thread->lock);
    uint64_t number = 0;
    enum gr_err err = gr_store_sync(thread->store, &number);
    // The loop may find the store broken before it learns of this failure, so the cause is logged here.
    if (err != GR_OK)
        gr_log(GR_LOG_ERROR, "store: a sync failed: %s (%s)", gr_err_info(err)->text,
            gr_store_trouble(thread->store));
    uv_mutex_lock(&thread->lock);
    thread->syncing = false;
    thread->sync_count++;
    gr_histogram_add(&thread->sync_us, (uv_hrtime() - thread->sync_began_ns) / 1000);
    if (err == GR_OK)
        thread->synced = number;
    else
        thread->failure = err;
}

// store_thread-6.
static void yield_core(struct gr_store_thread *thread)
{
    uint64_t began_ns = uv_hrtime();
    if (!has_batch(thread) || began_ns < thread->next_yield_ns)
        return;
    uv_mutex_unlock(&thread->lock);
    (void)sched_yield();
    uv_mutex_lock(&thread->lock);
    uint64_t took_ns = uv_hrtime() - began_ns;
    if (took_ns > SLOW_YIELD_NS)
        thread->next_yield_ns = began_ns + YIELD_BACKOFF * took_ns;
}

static void run(void *arg)
{
    struct gr_store_thread *thread = arg;
    struct gr_helper_thread helper = gr_machine_helper_thread("gramme-store");
    uv_mutex_lock(&thread->lock);
    while (!thread->stopping) {
        bool applies = has_batch(thread);
        if (applies)
            apply_batch(thread);
        uint64_t delay = sync_delay(thread);
        thread->syncing = delay == 0; // before the loop can make its next offer
        if (applies && thread->state == DONE && (thread->offer.awaited || thread->result != GR_OK))
            wake_loop(thread);
        if (thread->syncing) {
            sync_store(thread);
            gr_machine_helper_worked(&helper, thread->has_backlog);
            thread->has_backlog = false;
            wake_loop(thread);
            yield_core(thread);
        } else if (!applies && delay == UINT64_MAX) {
            uv_cond_wait(&thread->work, &thread->lock);
        } else if (!applies) {
            (void)uv_cond_timedwait(&thread->work, &thread->lock, delay);
        }
    }
    uv_mutex_unlock(&thread->lock);
}

// ---- the event loop ----------------------------------------------------------------------------

struct gr_store_thread *gr_store_thread_start(
    struct gr_store *store, struct gr_wakeup *wakeup, struct gr_span interval)
{
    struct gr_store_thread *thread = gr_hook_memory(NULL, sizeof *thread);
    *thread = (struct gr_store_thread){
        .store = store, .wakeup = wakeup, .interval_ns = (uint64_t)interval.ns};
    gr_assert(uv_mutex_init(&thread->lock) == 0 && uv_cond_init(&thread->work) == 0);
    gr_assert(uv_thread_create(&thread->id, run, thread) == 0);
    return thread;
}

void gr_store_thread_stop(struct gr_store_thread *thread)
{
    uv_mutex_lock(&thread->lock);
    thread->stopping = true;
    uv_mutex_unlock(&thread->lock);
    uv_cond_signal(&thread->work);
    gr_assert(uv_thread_join(&thread->id) == 0);
    uv_cond_destroy(&thread->work);
    uv_mutex_destroy(&thread->lock);
    gr_hook_memory(thread, 0);
}

void gr_store_thread_set_interval(struct gr_store_thread *thread, struct gr_span interval)
{
    uv_mutex_lock(&thread->lock);
    thread->interval_ns = (uint64_t)interval.ns;
    uv_mutex_unlock(&thread->lock);
    uv_cond_signal(&thread->work);
}

bool gr_store_thread_offer(struct gr_store_thread *thread, struct gr_store_offer offer)
{
    uv_mutex_lock(&thread->lock);
    gr_assert(thread->state == NONE);
    thread->has_backlog |= thread->syncing;
    bool accepted = !(offer.unless_syncing && thread->syncing);
    if (accepted) {
        thread->state = OFFERED;
        thread->offer = offer;
    }
    uv_mutex_unlock(&thread->lock);
    uv_cond_signal(&thread->work);
    return accepted;
}

bool gr_store_thread_withdraw(struct gr_store_thread *thread)
{
    uv_mutex_lock(&thread->lock);
    bool withdrawn = thread->state == OFFERED;
    if (withdrawn)
        thread->state = NONE;
    uv_mutex_unlock(&thread->lock);
    return withdrawn;
}

enum gr_err gr_store_thread_collect(
    struct gr_store_thread *thread, bool awaited, uint64_t *ret_number)
{
    enum gr_err err = GR_ERR_WOULD_BLOCK;
    uv_mutex_lock(&thread->lock);
    gr_assert(thread->state != NONE);
    thread->offer.awaited |= awaited;
    if (thread->state == DONE) {
        thread->state = NONE;
        err = thread->result;
        *ret_number = thread->applied;
    }
    uv_mutex_unlock(&thread->lock);
    return err;
}

// A thread that waits for the end of the interval is woken only for an urgent batch.
void gr_store_thread_applied(struct gr_store_thread *thread, uint64_t number, bool urgent)
{
    uv_mutex_lock(&thread->lock);
    gr_assert(thread->state == NONE);
    thread->has_backlog |= thread->syncing;
    bool idle = thread->applied <= thread->synced;
    note_applied(thread, number, urgent);
    uv_mutex_unlock(&thread->lock);
    if (idle || urgent)
        uv_cond_signal(&thread->work);
}

uint64_t gr_store_thread_synced(const struct gr_store_thread *thread)
{
    return thread->synced;
}

enum gr_err gr_store_thread_failure(const struct gr_store_thread *thread)
{
    return thread->failure;
}

uint64_t gr_store_thread_sync_count(const struct gr_store_thread *thread)
{
    return thread->sync_count;
}

void gr_store_thread_sync_times(struct gr_store_thread *thread, struct gr_histogram *ret_us)
{
    uv_mutex_lock(&thread->lock);
    *ret_us = thread->sync_us;
    uv_mutex_unlock(&thread->lock);
}
