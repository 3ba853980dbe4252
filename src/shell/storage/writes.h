// The write path from one incarnation of the node to its store: batches, syncs and write stalls.
//
// All functions are called on the event loop's thread, which never waits for the disk here.
#ifndef GR_SHELL_WRITES_H
#define GR_SHELL_WRITES_H

#include "core/node.h"
#include "shell/os/wakeup.h"
#include "shell/storage/collections.h"

struct gr_writes;

// `wakeup` is sent when there is news from the thread; all three outlive the writes. An interval of 0:
// every commit is synced at once, and APPLIED is not told.
struct gr_writes *gr_writes_new(struct gr_store *store, struct gr_collections_cache *collections,
    struct gr_wakeup *wakeup, struct gr_span interval);
// Waits for what the thread is doing. What was not applied is lost.
void gr_writes_free(struct gr_writes *writes);
void gr_writes_set_interval(struct gr_writes *writes, struct gr_span interval);
// `self` is the actor that the node writes as.
void gr_writes_begin(struct gr_writes *writes, struct gr_actor self);
void gr_writes_sign(struct gr_writes *writes, struct gr_actor self); // from now on it is this one

void gr_writes_add(struct gr_writes *writes, const struct gr_store_write *write);
// Passes on the writes since the last commit. `needed`: a read or scan waits until they are applied.
// If they are still pending on return, the loop is then woken as soon as another commit can proceed.
void gr_writes_commit(struct gr_writes *writes, bool needed);

// The number of the last write, if all are applied; else 0, and a snapshot would miss some.
bool gr_writes_all_applied(const struct gr_writes *writes, uint64_t *ret_number);
// A batch is pending or the engine is slow: commit again within 50 ms.
bool gr_writes_waiting(const struct gr_writes *writes);
// False if all writes to keys of this slot are applied.
bool gr_writes_pending_in(const struct gr_writes *writes, uint16_t slot);
// A pending batch deletes a range, which gr_writes_find does not know of.
bool gr_writes_has_clear(const struct gr_writes *writes);
// What a batch that waits holds of a row: GR_OK and its value until the next call;
// GR_ERR_NOT_FOUND: the row is removed; GR_ERR_WOULD_BLOCK: nothing, so the store knows.
enum gr_err gr_writes_find(
    struct gr_writes *writes, uint16_t slot, struct gr_bytes row_key, struct gr_bytes *ret_value);
// A write of this slot was lost: what the store knows of its keys is not to be told.
bool gr_writes_mute(const struct gr_writes *writes, uint16_t slot);

// APPLIED, SYNCED or STORE, if there is such news.
bool gr_writes_next(struct gr_writes *writes, struct gr_event *ret_event);

// Nothing more goes into the store in this run. Only the first failure counts.
void gr_writes_fail(struct gr_writes *writes, enum gr_err err, const char *what);
enum gr_err gr_writes_failed(const struct gr_writes *writes);
// The store has let nothing pass for a while; it may again.
bool gr_writes_stalled(const struct gr_writes *writes);
// While it is paused, the store counts as stalled. Writes that are already emitted are applied.
void gr_writes_pause(struct gr_writes *writes, bool paused);
// Everything is durable, and told.
bool gr_writes_quiet(const struct gr_writes *writes);
// Of the writes that are not in the store yet.
uint64_t gr_writes_pending_bytes(const struct gr_writes *writes);

struct gr_writes_stats {
    uint64_t bytes; // of the batches that have ended
    uint64_t syncs;
    uint64_t stalls; // batches that the engine would not take at once
};
struct gr_histogram;
void gr_writes_syncs(struct gr_writes *writes, struct gr_histogram *ret_us); // their durations
struct gr_writes_stats gr_writes_stats(const struct gr_writes *writes);

#endif
