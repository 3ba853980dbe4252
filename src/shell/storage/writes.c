// The write path from one incarnation of the node to its store.
//
// A commit offers the open batch to the store thread, which applies and syncs it. While that thread
// is busy with a sync, the next write withdraws the batch and extends it. All writes that arrive
// during one sync thus cost one apply and one sync (group commit, §4.1 of DeWitt et al. 1984).
//
// The engine throttles writes when its background work exceeds the disk's capacity. The thread then
// keeps its batch until the engine accepts it, and new writes form the next batch.
//
//      open <--> handed --> applied        on the store thread; one batch at a time, in order
//        '---------------------^           on the event loop (writes-8)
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
//   writes-8  What waits only for an apply does not wait for a sync, unless the engine is stalled.
//       The loop itself applies a batch that a read or scan needs, and the next few. It also does so
//       if a write lacks `sync`, unless the batch is large and the thread is free. After SLOW_SYNC_NS
//       it applies any batch, so that a slow sync is not taken for a stall.
//
// Limits: at most GROUPS_MAX commits wait for a sync under their own number; later ones share the
// last.
#include "shell/storage/writes.h"

#include <string.h>

#include "shell/os/log.h"
#include "shell/storage/batch_index.h"
#include "shell/storage/store_thread.h"
#include "wire/disk/disk.h"

enum {
    GROUPS_MAX = 1024,
    LARGE_BATCH_WRITES = 32, // applying fewer costs less than two wakeups
    NEEDED_BATCHES = 4,      // A hot key with element rows is read again after each of its writes.
    SLOW_SYNC_NS = 50 * 1000000,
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
    uint64_t last;         // the node's number of the last of them; 0: there is none
    uint64_t committed_ns; // uv_hrtime of its first commit; 0: none yet
    bool urgent, awaited;  // it has a write with `sync`; without
    bool throttled;        // by the engine, so it stays with the thread
    bool has_clear;        // of a range, which `index` does not show
    struct gr_batch_index index;
    uint8_t slots[GR_SLOTS / 8]; // of their keys
};

struct gr_writes {
    struct gr_store *store;
    struct gr_collections_cache *collections;
    struct gr_store_thread *thread;
    bool has_interval;
    struct gr_actor self;
    struct gr_disk_scratch scratch;

    struct load load[2];
    struct load *open, *handed; // handed: NULL if none waits
    uint32_t loop_batches;      // the next ones, which are not offered (writes-8)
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

    struct gr_writes_stats stats; // but for the syncs
};

static bool bit_of(const uint8_t *bits, uint32_t at)
{
    return (bits[at / 8] >> (at % 8) & 1) != 0;
}

// ---- beginning and ending --------------------------------------------------------------------

struct gr_writes *gr_writes_new(struct gr_store *store, struct gr_collections_cache *collections,
    struct gr_wakeup *wakeup, struct gr_span interval)
{
    struct gr_writes *writes = gr_hook_memory(NULL, sizeof(*writes));
    memset(writes, 0, sizeof(*writes));
    writes->store = store;
    writes->collections = collections;
    writes->thread = gr_store_thread_start(store, wakeup, interval);
    writes->has_interval = interval.ns > 0;
    for (size_t i = 0; i < GR_COUNT(writes->load); i++)
        writes->load[i].batch = gr_store_batch_new();
    writes->open = &writes->load[0];
    return writes;
}

void gr_writes_free(struct gr_writes *writes)
{
    gr_store_thread_stop(writes->thread);
    for (size_t i = 0; i < GR_COUNT(writes->load); i++) {
        gr_store_batch_free(writes->load[i].batch);
        gr_batch_index_reset(&writes->load[i].index);
    }
    gr_disk_scratch_deinit(&writes->scratch);
    gr_hook_memory(writes, 0);
}

void gr_writes_set_interval(struct gr_writes *writes, struct gr_span interval)
{
    gr_assert(interval.ns > 0 && writes->has_interval);
    gr_store_thread_set_interval(writes->thread, interval);
}

void gr_writes_begin(struct gr_writes *writes, struct gr_actor self)
{
    gr_assert(writes->self.store == 0 && writes->last == 0);
    writes->self = self;
}

void gr_writes_sign(struct gr_writes *writes, struct gr_actor self)
{
    gr_assert(writes->self.store == self.store);
    writes->self = self;
}

// ---- committing ------------------------------------------------------------------------------

static void batch_put(void *host, struct gr_bytes key, struct gr_bytes value)
{
    struct gr_writes *writes = host;
    gr_store_batch_put(writes->open->batch, key, value);
    gr_collections_note_row(writes->collections, key, &value);
}

// The row cache has no strings.
static struct gr_writer *batch_begin_string(void *host, struct gr_bytes key)
{
    struct gr_writes *writes = host;
    gr_row_cache_forget(&writes->collections->rows, key);
    return gr_store_batch_begin_parts(writes->open->batch, key);
}

static void batch_end_string(void *host, uint32_t at, uint32_t size, bool is_unchanged)
{
    struct gr_writes *writes = host;
    gr_store_batch_end_parts(writes->open->batch, (struct gr_store_body){at, size, is_unchanged});
}

static void batch_clear(void *host, struct gr_bytes from, struct gr_bytes to)
{
    struct gr_writes *writes = host;
    gr_store_batch_delete_range(writes->open->batch, from, to);
    gr_collections_note_clear(writes->collections);
    writes->open->has_clear = true;
}

static void batch_remove(void *host, struct gr_bytes key)
{
    struct gr_writes *writes = host;
    gr_store_batch_delete(writes->open->batch, key);
    gr_collections_note_row(writes->collections, key, NULL);
}

static void add_slot(struct load *load, uint16_t slot)
{
    load->slots[slot / 8] |= (uint8_t)(1u << (slot % 8));
}

// Makes the handed batch the open one again, unless the thread has taken it.
static void withdraw(struct gr_writes *writes)
{
    if (writes->handed == NULL || writes->handed->throttled || writes->open->last > 0 ||
        !gr_store_thread_withdraw(writes->thread))
        return;
    writes->open = writes->handed;
    writes->handed = NULL;
}

void gr_writes_add(struct gr_writes *writes, const struct gr_store_write *write)
{
    gr_assert(write->number == writes->last + 1);
    withdraw(writes);
    struct load *load = writes->open;
    struct gr_disk_sink sink = {batch_put, batch_remove, writes, &writes->scratch, batch_clear,
        batch_begin_string, batch_end_string};
    gr_collections_begin_write(writes->collections, write);
    gr_disk_write(write, writes->self, &sink);
    gr_collections_end_write(writes->collections);
    writes->last = load->last = write->number;
    load->urgent |= write->sync;
    load->awaited |= !write->sync;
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
    withdraw(writes); // writes-3
    gr_log(GR_LOG_ERROR, "store: %s failed: %s (%s)", what, gr_err_info(err)->text,
        gr_store_trouble(writes->store));
}

// What became of a batch: it is applied, or never will be (writes-3, writes-4).
static void end_load(
    struct gr_writes *writes, struct load *load, enum gr_err err, uint64_t store_number)
{
    if (err == GR_OK) {
        remember_group(writes, store_number, load->last);
        writes->last_applied = load->last;
        writes->applied_news = writes->has_interval;
    } else {
        gr_writes_fail(writes, err, "a write");
        for (size_t i = 0; i < sizeof(writes->mute); i++)
            writes->mute[i] |= load->slots[i];
        writes->any_mute = true;
    }
    writes->stats.bytes += gr_store_batch_size(load->batch);
    gr_store_batch_clear(load->batch);
    gr_batch_index_reset(&load->index);
    *load = (struct load){.batch = load->batch};
}

static bool hand_over(struct gr_writes *writes)
{
    struct load *load = writes->open;
    struct gr_store_offer offer = {.batch = load->batch,
        .urgent = load->urgent,
        .awaited = load->awaited || load->throttled,
        .unless_syncing = load->awaited && !load->throttled};
    if (!gr_store_thread_offer(writes->thread, offer))
        return false;
    writes->handed = load;
    writes->open = &writes->load[load == &writes->load[0]];
    return true;
}

// Takes back what the thread is done with.
static void take_back(struct gr_writes *writes, bool awaited)
{
    struct load *load = writes->handed;
    uint64_t number = 0;
    enum gr_err err = gr_store_thread_collect(writes->thread, awaited, &number);
    if (err == GR_ERR_WOULD_BLOCK)
        return;
    writes->handed = NULL;
    end_load(writes, load, err, number);
}

static bool has_waited(const struct load *load, uint64_t now, uint64_t span_ns)
{
    return load != NULL && now - load->committed_ns >= span_ns;
}

// writes-8.
static bool suits_thread(const struct gr_writes *writes, uint64_t now)
{
    const struct load *load = writes->open;
    return writes->loop_batches == 0 && !has_waited(load, now, SLOW_SYNC_NS) &&
           (!load->awaited || load->last - writes->last_applied >= LARGE_BATCH_WRITES);
}

static void apply_open(struct gr_writes *writes, uint64_t now)
{
    struct load *load = writes->open;
    uint64_t number = 0;
    enum gr_err err = writes->failed;
    if (load->committed_ns == 0)
        load->committed_ns = now;
    // What is refused and comes again would find the engine slower each time.
    if (err == GR_OK && writes->slow)
        err = GR_ERR_STALLED;
    if (err == GR_OK && suits_thread(writes, now) && hand_over(writes))
        return;
    writes->loop_batches -= writes->loop_batches > 0;
    if (err == GR_OK)
        err = gr_store_apply(writes->store, load->batch, &number);
    if (err == GR_ERR_STALLED) {
        writes->stats.stalls++;
        load->throttled = true;
        gr_assert(hand_over(writes));
        return;
    }
    if (err == GR_OK)
        gr_store_thread_applied(writes->thread, number, load->urgent);
    end_load(writes, load, err, number);
}

// Is the engine slow, has it met trouble of its own, does a batch wait for long?
static void look(struct gr_writes *writes, bool wrote, uint64_t now)
{
    if (writes->failed != GR_OK)
        return;
    bool busy = wrote || writes->slow || writes->handed != NULL;
    if (now - writes->looked >= (busy ? LOOK_NS : LOOK_IDLE_NS)) {
        writes->looked = now;
        enum gr_err err = gr_store_look(writes->store);
        writes->stopped = err == GR_ERR_STALLED;
        writes->slow = writes->stopped || err == GR_ERR_BUSY;
        if (err != GR_OK && !writes->slow)
            gr_writes_fail(writes, err, "the storage engine");
    }
    bool lasts = has_waited(writes->handed, now, TELL_NS);
    writes->stalled = lasts || (writes->stalled && writes->stopped);
}

void gr_writes_commit(struct gr_writes *writes, bool needed)
{
    uint64_t now = uv_hrtime();
    if (needed && (writes->handed != NULL || writes->open->last > 0))
        writes->loop_batches = NEEDED_BATCHES;
    if (needed || has_waited(writes->handed, now, SLOW_SYNC_NS))
        withdraw(writes);
    if (writes->handed != NULL)
        take_back(writes, needed || writes->open->awaited);
    bool wrote = writes->open->last > 0;
    if (wrote && writes->handed == NULL)
        apply_open(writes, now);
    look(writes, wrote, now);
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
    struct load *load, uint16_t slot, struct gr_bytes row_key, struct gr_bytes *ret_value)
{
    struct gr_store_change change;
    if (load == NULL || !bit_of(load->slots, slot) ||
        !gr_batch_index_find(&load->index, load->batch, row_key, &change))
        return GR_ERR_WOULD_BLOCK;
    *ret_value = change.value;
    return change.kind == GR_STORE_PUT ? GR_OK : GR_ERR_NOT_FOUND;
}

bool gr_writes_pending_in(const struct gr_writes *writes, uint16_t slot)
{
    return bit_of(writes->open->slots, slot) ||
           (writes->handed != NULL && bit_of(writes->handed->slots, slot));
}

bool gr_writes_has_clear(const struct gr_writes *writes)
{
    return writes->open->has_clear || (writes->handed != NULL && writes->handed->has_clear);
}

enum gr_err gr_writes_find(
    struct gr_writes *writes, uint16_t slot, struct gr_bytes row_key, struct gr_bytes *ret_value)
{
    enum gr_err err = find_in(writes->open, slot, row_key, ret_value);
    return err != GR_ERR_WOULD_BLOCK ? err : find_in(writes->handed, slot, row_key, ret_value);
}

// ---- what the node is told -------------------------------------------------------------------

// The highest write that has become durable since the last call, or 0.
static uint64_t take_synced(struct gr_writes *writes)
{
    if (writes->failed == GR_OK)
        writes->failed = gr_store_thread_failure(writes->thread);
    uint64_t synced = gr_store_thread_synced(writes->thread);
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
           (writes->handed == NULL ? 0 : gr_store_batch_size(writes->handed->batch));
}

void gr_writes_syncs(struct gr_writes *writes, struct gr_histogram *ret_us)
{
    gr_store_thread_sync_times(writes->thread, ret_us);
}

struct gr_writes_stats gr_writes_stats(const struct gr_writes *writes)
{
    struct gr_writes_stats stats = writes->stats;
    stats.syncs = gr_store_thread_sync_count(writes->thread);
    return stats;
}
