// The write path from one incarnation of the node to its store.
//
// All writes of one event loop turn form one batch (commit), so a hundred puts that arrive together
// cost one apply. A thread syncs repeatedly for as long as applied writes are not yet durable. The
// next group accumulates while a sync is in flight (group commit, §4.1 of DeWitt et al. 1984).
//
// The engine throttles writes when its background work exceeds the disk's capacity. The sync thread
// then takes over the batch between two syncs and waits until the engine accepts it. The event loop
// continues, and the writes that arrive meanwhile form the next batch.
//
//      open --commit--> applied                    the engine accepts the batch immediately
//       |                  ^
//       '--> handed -------' on the thread         it does not; one batch at a time, in order
//
//   writes-1  A pending batch can be read (gr_writes_find). A caller that needs a snapshot waits
//       until the batch is applied.
//   writes-2  SYNCED reports n only after the return of a sync that started after the batch with
//       write n was applied.
//   writes-3  After a failed apply or sync, or any gr_writes_fail, nothing more is applied or
//       reported as durable.
//   writes-4  A slot with a lost batch is muted. The node's clock already counts that batch's dots
//       as seen, so a record without them would appear to have superseded them.
//   writes-5  A write with `sync` set is synced without delay. If there is a sync interval, any
//       other write is synced within that interval plus the duration of one sync.
//   writes-6  Effects that the node emitted together with a write may be sent before the write is
//       applied. Waiting would not make them safer: an applied write is only in memory, and only a
//       durable write survives a crash. An acknowledgement of a write follows APPLIED or SYNCED,
//       and those events follow the write.
//   writes-7  If a batch is pending for longer than TELL_NS, the node is told that its store is
//       stalled, until the batch is applied and the engine accepts writes again. Meanwhile the node
//       writes nothing and other nodes take its writes, which bounds the backlog behind the batch.
//
// Limits: at most GROUPS_MAX commits wait for a sync under their own number; later ones share the
// last.
#include "shell/storage/writes.h"

#include <sched.h>
#include <stdatomic.h>
#include <string.h>

#include "base/histogram.h"
#include "shell/os/log.h"
#include "wire/disk/disk.h"

enum {
    GROUPS_MAX = 1024,
    TELL_NS = 1500 * 1000000,      // a batch may wait so long before the node is told
    LOOK_NS = 10 * 1000000,        // between two looks at an engine that is written to,
    LOOK_IDLE_NS = 1000 * 1000000, // or is not
};

// All of a run's writes up to node_number are durable once batch store_number is.
struct group {
    uint64_t store_number, node_number;
};

// Writes on their way into the store.
struct load {
    struct gr_store_batch *batch;
    uint64_t last; // the node's number of the last of them; 0: there is none
    bool urgent;
    uint8_t slots[GR_SLOTS / 8]; // of their keys
};

struct gr_writes {
    struct gr_store *store;
    uv_async_t *wake;
    uint64_t interval_ns; // of syncs; 0: at once. Written by the loop alone, under sync_lock
    struct gr_actor self;
    struct gr_disk_scratch scratch;

    struct load load[2];
    struct load *open, *handed; // handed: NULL if none waits
    uint64_t handed_bytes;
    uint64_t handed_at;         // uv_hrtime
    uint64_t last;              // node's number of the last write collected
    uint64_t last_applied;      // of the last one that is in the store
    bool applied_news;          // APPLIED is to be told
    uint8_t mute[GR_SLOTS / 8]; // writes-4
    bool any_mute;
    enum gr_err failed;
    bool failed_told;
    bool slow, stopped;         // the engine would not take a batch at once; or none for a while
    bool stalled, stalled_told; // writes-7, and what the node was told of it
    bool paused;
    uint64_t looked; // uv_hrtime of the last look

    struct group group[GROUPS_MAX]; // a ring: group_first, group_count
    uint32_t group_first, group_count;

    uv_thread_t syncer;
    uv_mutex_t sync_lock;
    uv_cond_t sync_wanted;
    uint64_t applied, synced;            // under sync_lock
    uint64_t urgent;                     // under sync_lock: the last batch that does not wait
    uint64_t sync_began;                 // uv_hrtime; 0: never yet
    struct gr_histogram sync_us;         // under sync_lock
    enum gr_err sync_failed;             // under sync_lock
    const struct gr_store_batch *wanted; // under sync_lock: to be applied by the thread, or NULL
    enum gr_err wanted_err;              // under sync_lock: what came of the last one,
    uint64_t wanted_number;              // and its number
    bool sync_stop;
    atomic_bool sync_news;
    struct gr_writes_stats stats; // but for the syncs
    atomic_uint_fast64_t syncs;
};

static bool bit_of(const uint8_t *bits, uint32_t at)
{
    return (bits[at / 8] >> (at % 8) & 1) != 0;
}

static void log_failure(struct gr_store *store, enum gr_err err, const char *what)
{
    gr_log(GR_LOG_ERROR, "store: %s failed: %s (%s)", what, gr_err_info(err)->text,
        gr_store_trouble(store));
}

// ---- the sync thread -------------------------------------------------------------------------

// Under sync_lock. How long the next sync may still wait, in nanoseconds.
static uint64_t sync_wait(const struct gr_writes *writes)
{
    uint64_t passed = uv_hrtime() - writes->sync_began;
    bool due =
        writes->urgent > writes->synced || writes->sync_began == 0 || passed >= writes->interval_ns;
    return due ? 0 : writes->interval_ns - passed;
}

// Under sync_lock, which is let go meanwhile.
static void sync_all(struct gr_writes *writes)
{
    writes->sync_began = uv_hrtime();
    uv_mutex_unlock(&writes->sync_lock);
    uint64_t number = 0;
    enum gr_err err = gr_store_sync(writes->store, &number);
    atomic_fetch_add(&writes->syncs, 1);
    // The loop may meet the broken store before it hears of this, and cannot tell what broke it.
    if (err != GR_OK)
        log_failure(writes->store, err, "a sync");
    uv_mutex_lock(&writes->sync_lock);
    gr_histogram_add(&writes->sync_us, (uv_hrtime() - writes->sync_began) / 1000);
    if (err == GR_OK)
        writes->synced = number;
    else
        writes->sync_failed = err;
}

// The same. False: the engine lets nothing pass as yet.
static bool apply_wanted(struct gr_writes *writes)
{
    const struct gr_store_batch *batch = writes->wanted;
    enum gr_err err = writes->sync_failed;
    uint64_t number = 0;
    if (err == GR_OK) {
        uv_mutex_unlock(&writes->sync_lock);
        err = gr_store_apply_patiently(writes->store, batch, &number);
        uv_mutex_lock(&writes->sync_lock);
    }
    if (err == GR_ERR_STALLED)
        return false;
    writes->wanted = NULL;
    writes->wanted_err = err;
    writes->wanted_number = number;
    return true;
}

// Under the default policy, waking this thread preempts the event loop that woke it. With all cores
// busy, each sync then covers only a few writes. Failing to set the policy costs only CPU time.
static void stop_preempting(void)
{
    if (sched_getscheduler(0) == SCHED_OTHER)
        (void)sched_setscheduler(0, SCHED_BATCH, &(struct sched_param){0});
}

static void sync_main(void *arg)
{
    struct gr_writes *writes = arg;
    stop_preempting();
    uv_mutex_lock(&writes->sync_lock);
    while (!writes->sync_stop) {
        bool behind = writes->applied != writes->synced && writes->sync_failed == GR_OK;
        uint64_t wait = behind ? sync_wait(writes) : 0;
        if (behind && wait == 0) {
            sync_all(writes);
        } else if (writes->wanted != NULL) {
            if (!apply_wanted(writes))
                continue;
        } else {
            if (behind)
                (void)uv_cond_timedwait(&writes->sync_wanted, &writes->sync_lock, wait);
            else
                uv_cond_wait(&writes->sync_wanted, &writes->sync_lock);
            continue;
        }
        atomic_store(&writes->sync_news, true);
        uv_async_send(writes->wake);
    }
    uv_mutex_unlock(&writes->sync_lock);
}

// While the thread waits for the interval to end it is left alone, unless a batch does not wait: to
// wake it for every batch costs as much as some of them.
static void sync_want(struct gr_writes *writes, uint64_t store_number, bool urgent)
{
    uv_mutex_lock(&writes->sync_lock);
    bool idle = writes->applied == writes->synced;
    writes->applied = store_number;
    if (urgent)
        writes->urgent = store_number;
    uv_mutex_unlock(&writes->sync_lock);
    if (idle || urgent)
        uv_cond_signal(&writes->sync_wanted);
}

// ---- beginning and ending --------------------------------------------------------------------

struct gr_writes *gr_writes_new(struct gr_store *store, uv_async_t *wake, struct gr_span interval)
{
    struct gr_writes *writes = gr_hook_memory(NULL, sizeof(*writes));
    memset(writes, 0, sizeof(*writes));
    writes->store = store;
    writes->wake = wake;
    writes->interval_ns = (uint64_t)interval.ns;
    for (size_t i = 0; i < GR_COUNT(writes->load); i++)
        writes->load[i].batch = gr_store_batch_new();
    writes->open = &writes->load[0];
    gr_assert(uv_mutex_init(&writes->sync_lock) == 0);
    gr_assert(uv_cond_init(&writes->sync_wanted) == 0);
    return writes;
}

void gr_writes_free(struct gr_writes *writes)
{
    if (writes->self.store != 0) {
        uv_mutex_lock(&writes->sync_lock);
        writes->sync_stop = true;
        uv_cond_signal(&writes->sync_wanted);
        uv_mutex_unlock(&writes->sync_lock);
        uv_thread_join(&writes->syncer);
    }
    for (size_t i = 0; i < GR_COUNT(writes->load); i++)
        gr_store_batch_free(writes->load[i].batch);
    gr_disk_scratch_deinit(&writes->scratch);
    uv_cond_destroy(&writes->sync_wanted);
    uv_mutex_destroy(&writes->sync_lock);
    gr_hook_memory(writes, 0);
}

void gr_writes_set_interval(struct gr_writes *writes, struct gr_span interval)
{
    gr_assert(interval.ns > 0 && writes->interval_ns > 0);
    uv_mutex_lock(&writes->sync_lock);
    writes->interval_ns = (uint64_t)interval.ns;
    uv_cond_signal(&writes->sync_wanted);
    uv_mutex_unlock(&writes->sync_lock);
}

void gr_writes_begin(struct gr_writes *writes, struct gr_actor self)
{
    gr_assert(writes->self.store == 0 && writes->last == 0);
    writes->self = self;
    // Whatever was applied before this run's first write is durable: the run row itself.
    gr_assert(uv_thread_create(&writes->syncer, sync_main, writes) == 0);
}

void gr_writes_sign(struct gr_writes *writes, struct gr_actor self)
{
    gr_assert(writes->self.store == self.store);
    writes->self = self;
}

// ---- committing ------------------------------------------------------------------------------

static void batch_put(void *host, struct gr_bytes key, struct gr_bytes value)
{
    gr_store_batch_put(host, key, value);
}

static void batch_clear(void *batch, struct gr_bytes from, struct gr_bytes to)
{
    gr_store_batch_delete_range(batch, from, to);
}

static void batch_remove(void *host, struct gr_bytes key)
{
    gr_store_batch_delete(host, key);
}

static void add_slot(struct load *load, uint16_t slot)
{
    load->slots[slot / 8] |= (uint8_t)(1u << (slot % 8));
}

void gr_writes_add(struct gr_writes *writes, const struct gr_store_write *write)
{
    gr_assert(write->number == writes->last + 1);
    struct load *load = writes->open;
    struct gr_disk_sink sink = {
        batch_put, batch_remove, load->batch, &writes->scratch, batch_clear};
    gr_disk_write(write, writes->self, &sink);
    writes->last = load->last = write->number;
    load->urgent |= write->sync;
    if (write->key.key.size > 0)
        add_slot(load, write->key.slot);
    for (uint32_t i = 0; i < write->copy_count; i++)
        add_slot(load, write->copy[i].key.slot);
}

static void remember_group(struct gr_writes *writes, uint64_t store_number, uint64_t last)
{
    if (writes->group_count < GROUPS_MAX)
        writes->group_count++;
    // Else the last group grows: its earlier writes are told with its later ones, never sooner.
    uint32_t at = (writes->group_first + writes->group_count - 1) % GROUPS_MAX;
    writes->group[at] = (struct group){store_number, last};
}

void gr_writes_fail(struct gr_writes *writes, enum gr_err err, const char *what)
{
    if (writes->failed != GR_OK)
        return;
    writes->failed = err;
    log_failure(writes->store, err, what);
}

// What became of a batch: it is applied, or never will be (writes-3, writes-4).
static void end_load(
    struct gr_writes *writes, struct load *load, enum gr_err err, uint64_t store_number)
{
    if (err == GR_OK) {
        remember_group(writes, store_number, load->last);
        writes->last_applied = load->last;
        sync_want(writes, store_number, load->urgent);
        writes->applied_news = writes->interval_ns > 0;
    } else {
        gr_writes_fail(writes, err, "a write");
        for (size_t i = 0; i < sizeof(writes->mute); i++)
            writes->mute[i] |= load->slots[i];
        writes->any_mute = true;
    }
    writes->stats.bytes += gr_store_batch_size(load->batch);
    gr_store_batch_clear(load->batch);
    memset(load->slots, 0, sizeof(load->slots));
    load->last = 0;
    load->urgent = false;
}

static void hand_over(struct gr_writes *writes)
{
    struct load *load = writes->open;
    writes->stats.stalls++;
    writes->handed = load;
    writes->open = &writes->load[load == &writes->load[0]];
    writes->handed_at = uv_hrtime();
    writes->handed_bytes = gr_store_batch_size(load->batch);
    uv_mutex_lock(&writes->sync_lock);
    writes->wanted = load->batch;
    uv_mutex_unlock(&writes->sync_lock);
    uv_cond_signal(&writes->sync_wanted);
}

// Takes back what the thread is done with.
static void take_back(struct gr_writes *writes)
{
    struct load *load = writes->handed;
    if (load == NULL)
        return;
    uv_mutex_lock(&writes->sync_lock);
    bool done = writes->wanted == NULL;
    enum gr_err err = writes->wanted_err;
    uint64_t number = writes->wanted_number;
    uv_mutex_unlock(&writes->sync_lock);
    if (!done)
        return;
    writes->handed = NULL;
    end_load(writes, load, err, number);
    // A sync may have covered it already, and been told of before it was known here.
    atomic_store(&writes->sync_news, true);
}

static void apply_open(struct gr_writes *writes)
{
    uint64_t number = 0;
    enum gr_err err = writes->failed;
    // What is refused and comes again would find the engine slower each time.
    if (err == GR_OK && writes->slow)
        err = GR_ERR_STALLED;
    if (err == GR_OK)
        err = gr_store_apply(writes->store, writes->open->batch, &number);
    if (err == GR_ERR_STALLED)
        hand_over(writes);
    else
        end_load(writes, writes->open, err, number);
}

// Is the engine slow, has it met trouble of its own, does a batch wait for long?
static void look(struct gr_writes *writes, bool wrote)
{
    if (writes->failed != GR_OK)
        return;
    uint64_t now = uv_hrtime();
    bool busy = wrote || writes->slow || writes->handed != NULL;
    if (now - writes->looked >= (busy ? LOOK_NS : LOOK_IDLE_NS)) {
        writes->looked = now;
        enum gr_err err = gr_store_look(writes->store);
        writes->stopped = err == GR_ERR_STALLED;
        writes->slow = writes->stopped || err == GR_ERR_BUSY;
        if (err != GR_OK && !writes->slow)
            gr_writes_fail(writes, err, "the storage engine");
    }
    bool lasts = writes->handed != NULL && now - writes->handed_at >= TELL_NS;
    writes->stalled = lasts || (writes->stalled && writes->stopped);
}

void gr_writes_commit(struct gr_writes *writes)
{
    take_back(writes);
    bool wrote = writes->open->last > 0;
    if (wrote && writes->handed == NULL)
        apply_open(writes);
    look(writes, wrote);
}

// ---- while a batch waits -----------------------------------------------------------------------

bool gr_writes_all_applied(const struct gr_writes *writes, uint64_t *ret_number)
{
    *ret_number = writes->last;
    return writes->handed == NULL && writes->open->last == 0;
}

bool gr_writes_waiting(const struct gr_writes *writes)
{
    return writes->handed != NULL || writes->slow;
}

bool gr_writes_mute(const struct gr_writes *writes, uint16_t slot)
{
    return writes->any_mute && bit_of(writes->mute, slot);
}

// The row's last change there. GR_ERR_WOULD_BLOCK: it has none.
static enum gr_err find_in(
    const struct load *load, uint16_t slot, struct gr_bytes row_key, struct gr_bytes *ret_value)
{
    enum gr_err err = GR_ERR_WOULD_BLOCK;
    if (!bit_of(load->slots, slot))
        return err;
    struct gr_store_change change;
    for (size_t offset = 0; gr_store_batch_next(load->batch, &offset, &change);)
        if (gr_bytes_equal(change.key, row_key)) {
            err = change.kind == GR_STORE_PUT ? GR_OK : GR_ERR_NOT_FOUND;
            *ret_value = change.value;
        }
    return err;
}

enum gr_err gr_writes_find(const struct gr_writes *writes, uint16_t slot, struct gr_bytes row_key,
    struct gr_bytes *ret_value)
{
    if (writes->handed == NULL)
        return GR_ERR_WOULD_BLOCK;
    enum gr_err err = find_in(writes->open, slot, row_key, ret_value);
    return err != GR_ERR_WOULD_BLOCK ? err : find_in(writes->handed, slot, row_key, ret_value);
}

// ---- what the node is told -------------------------------------------------------------------

// The highest write that has become durable since the last call, or 0.
static uint64_t take_synced(struct gr_writes *writes)
{
    if (!atomic_exchange(&writes->sync_news, false))
        return 0;
    uv_mutex_lock(&writes->sync_lock);
    uint64_t synced = writes->synced;
    enum gr_err err = writes->sync_failed;
    uv_mutex_unlock(&writes->sync_lock);
    if (writes->failed == GR_OK)
        writes->failed = err;
    uint64_t number = 0;
    while (writes->group_count > 0 && writes->group[writes->group_first].store_number <= synced) {
        number = writes->group[writes->group_first].node_number;
        writes->group_first = (writes->group_first + 1) % GROUPS_MAX;
        writes->group_count--;
    }
    return number;
}

static bool next_trouble(struct gr_writes *writes, struct gr_event *ret_event)
{
    ret_event->type = GR_EVENT_STORE;
    if (writes->failed != GR_OK) {
        ret_event->status = writes->failed;
        bool news = !writes->failed_told;
        writes->failed_told = true;
        return news;
    }
    bool stalled = gr_writes_stalled(writes), news = stalled != writes->stalled_told;
    ret_event->status = stalled ? GR_ERR_STALLED : GR_OK;
    writes->stalled_told = stalled;
    return news;
}

bool gr_writes_next(struct gr_writes *writes, struct gr_event *ret_event)
{
    *ret_event = (struct gr_event){0};
    if (writes->applied_news) {
        writes->applied_news = false;
        ret_event->type = GR_EVENT_APPLIED;
        ret_event->number = writes->last_applied;
        return true;
    }
    uint64_t number = take_synced(writes);
    if (number > 0) {
        ret_event->type = GR_EVENT_SYNCED;
        ret_event->number = number;
        return true;
    }
    return next_trouble(writes, ret_event);
}

enum gr_err gr_writes_failed(const struct gr_writes *writes)
{
    return writes->failed;
}

bool gr_writes_stalled(const struct gr_writes *writes)
{
    return writes->stalled || writes->paused;
}

void gr_writes_pause(struct gr_writes *writes, bool paused)
{
    writes->paused = paused;
}

bool gr_writes_quiet(const struct gr_writes *writes)
{
    return writes->open->last == 0 && writes->handed == NULL && writes->group_count == 0 &&
           !writes->applied_news;
}

uint64_t gr_writes_pending_bytes(const struct gr_writes *writes)
{
    return gr_store_batch_size(writes->open->batch) +
           (writes->handed == NULL ? 0 : writes->handed_bytes);
}

void gr_writes_syncs(struct gr_writes *writes, struct gr_histogram *ret_us)
{
    uv_mutex_lock(&writes->sync_lock);
    *ret_us = writes->sync_us;
    uv_mutex_unlock(&writes->sync_lock);
}

struct gr_writes_stats gr_writes_stats(const struct gr_writes *writes)
{
    struct gr_writes_stats stats = writes->stats;
    stats.syncs = atomic_load(&writes->syncs);
    return stats;
}
