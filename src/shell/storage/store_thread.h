// The thread that applies batches to the store and syncs it. All functions run on the event loop.
#ifndef GR_SHELL_STORE_THREAD_H
#define GR_SHELL_STORE_THREAD_H

#include "base/histogram.h"
#include "shell/os/wakeup.h"
#include "store/store.h"

struct gr_store_thread;

// `store` and `wakeup` outlive the thread. With an interval of 0, every batch is synced at once.
struct gr_store_thread *gr_store_thread_start(
    struct gr_store *store, struct gr_wakeup *wakeup, struct gr_span interval);
// Waits for the current apply or sync, and frees the thread. An offered batch is not applied.
void gr_store_thread_stop(struct gr_store_thread *thread);
void gr_store_thread_set_interval(struct gr_store_thread *thread, struct gr_span interval);

struct gr_store_offer {
    const struct gr_store_batch *batch; // must not change until it is withdrawn or collected
    bool urgent;                        // sync it without waiting for the interval
    bool awaited;                       // wake the loop when it is applied
    bool unless_syncing;
};
// False if the offer is declined because of `unless_syncing`.
bool gr_store_thread_offer(struct gr_store_thread *thread, struct gr_store_offer offer);
// False if the thread has already taken the batch.
bool gr_store_thread_withdraw(struct gr_store_thread *thread);
// The result of applying the offered batch, and its number in the store. GR_ERR_WOULD_BLOCK if there
// is no result yet; `awaited` then asks for a wakeup.
enum gr_err gr_store_thread_collect(
    struct gr_store_thread *thread, bool awaited, uint64_t *ret_number);

// Schedules the sync of a batch that the caller has applied itself.
void gr_store_thread_applied(struct gr_store_thread *thread, uint64_t number, bool urgent);
// The number of the last durable batch.
uint64_t gr_store_thread_synced(const struct gr_store_thread *thread);
// The error of a failed sync, or GR_OK.
enum gr_err gr_store_thread_failure(const struct gr_store_thread *thread);
uint64_t gr_store_thread_sync_count(const struct gr_store_thread *thread);
void gr_store_thread_sync_times(struct gr_store_thread *thread, struct gr_histogram *ret_us);

#endif
