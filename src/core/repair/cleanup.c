// Drives the background scans that remove what a replica does not need any more (§6.5).
//
// A job says which partitions need it, and selects keys from each page. This file reads the pages, asks the
// throttle, counts the key operations and retries. The jobs are sweep.c, clear.c, garbage.c and drop.c.
//
//   cleanup-1  A job has one page at a time. Each page and each selected key waits for the throttle.
//   cleanup-2  A pass visits each partition once, so one that fails or keeps changing delays no other.
//   cleanup-3  A partition is complete only if all its pages and keys have succeeded. A key whose operation
//       fails does not stop the keys after it.
//   cleanup-4  The next pass begins at once if the job was woken during this one. Otherwise it begins after
//       RETRY_MS if something has failed or the job is periodic, and else when the job is woken.
//
//   idle -timer-> open a partition -> page -> its keys -> page ... -> close it -> next partition ... -> idle
//
// Owns: the selected keys of one page for each job. Limits: IN_FLIGHT_MAX key operations for each job, and
// STRAINED_IN_FLIGHT_MAX on a strained node (throttle-13).
#include "core/repair/repair.h"

enum { IN_FLIGHT_MAX = 128, STRAINED_IN_FLIGHT_MAX = 16, RETRY_MS = 1000 };

static void wake(struct gr_node *node, struct gr_cleanup *cleanup, int64_t ms)
{
    gr_timer_set(&node->timers, &cleanup->timer, gr_instant_after(node->now, gr_span_ms(ms)));
}

static uint64_t index_of(const struct gr_node *node, const struct gr_cleanup *cleanup)
{
    return (uint64_t)(cleanup - node->cleanup);
}

// The rest of the partition waits for the next pass.
static void give_up(struct gr_cleanup *cleanup)
{
    cleanup->has_more = cleanup->is_complete = false;
    cleanup->next = cleanup->count;
}

// ---- pages -----------------------------------------------------------------------------------

const struct gr_key *gr_cleanup_select(struct gr_cleanup *cleanup, const struct gr_key *key)
{
    gr_assert(cleanup->count < cleanup->capacity);
    cleanup->key[cleanup->count] = gr_key_copy(&cleanup->arena, key);
    return &cleanup->key[cleanup->count++];
}

bool gr_cleanup_continues(
    const struct gr_node *node, struct gr_cleanup *cleanup, const struct gr_event *page)
{
    cleanup->scan.cursor = page->cursor;
    return page->cursor <
           gr_merkle_first(node->ring, cleanup->scan.partition, gr_merkle_leaves(node->ring));
}

static void on_page(struct gr_node *node, const struct gr_page *page, const struct gr_event *event)
{
    struct gr_cleanup *cleanup = &node->cleanup[page->call];
    gr_assert(cleanup->next == cleanup->count && cleanup->pending == 1); // cleanup-1
    gr_arena_clear(&cleanup->arena);
    cleanup->pending = cleanup->next = cleanup->count = 0;
    cleanup->capacity = event->entry_count;
    cleanup->key = gr_arena_array(&cleanup->arena, struct gr_key, cleanup->capacity);
    if (event->status == GR_OK && node->store == GR_OK)
        cleanup->has_more = cleanup->job->on_page(node, cleanup, event);
    else
        give_up(cleanup);
    uint64_t skipped = event->entry_count - cleanup->count;
    gr_work_pay(node, cleanup->job->work, skipped * GR_SCAN_COST, 0);
    wake(node, cleanup, 0);
}

static void read_page(struct gr_node *node, struct gr_cleanup *cleanup)
{
    const struct gr_cleanup_job *job = cleanup->job;
    if (!gr_work_begin_scan(node, job->work, job->pause, job->page_cost, &cleanup->timer))
        return;
    cleanup->pending = 1;
    struct gr_page page = {.on_read = on_page, .call = index_of(node, cleanup)};
    (void)gr_page_ask(node, &page, &cleanup->scan);
}

// ---- keys ------------------------------------------------------------------------------------

static void on_stored(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    struct gr_cleanup *cleanup = &node->cleanup[op->call];
    gr_assert(cleanup->is_open && cleanup->pending > 0); // cleanup-1
    (void)durable;
    cleanup->pending--;
    cleanup->is_complete &= err == GR_OK; // cleanup-3
    if (err == GR_OK && cleanup->job->on_key_done != NULL)
        cleanup->job->on_key_done(node);
    wake(node, cleanup, 0);
}

static bool start_key(struct gr_node *node, struct gr_cleanup *cleanup, const struct gr_key *key)
{
    static const struct gr_keyop_to to_cleanup = {.stored = on_stored};
    const struct gr_cleanup_job *job = cleanup->job;
    if (job->needs_space && node->low_space)
        return false;
    struct gr_keyop *op = gr_keyop_new(node, job->operation, key, 0);
    if (op == NULL)
        return false;
    op->to = &to_cleanup;
    op->call = index_of(node, cleanup);
    op->bare = job->operation == GR_KEYOP_DROP;
    return gr_replica_submit(node, op) == GR_OK;
}

// cleanup-1. True: the page and all its keys are done.
static bool start_keys(struct gr_node *node, struct gr_cleanup *cleanup)
{
    uint32_t most = node->throttle.is_strained ? STRAINED_IN_FLIGHT_MAX : IN_FLIGHT_MAX;
    while (cleanup->next < cleanup->count) {
        if (cleanup->pending >= most || !gr_work_begin(node, cleanup->job->work, &cleanup->timer))
            return false;
        cleanup->pending++;
        if (!start_key(node, cleanup, &cleanup->key[cleanup->next++])) {
            cleanup->pending--;
            give_up(cleanup);
        }
    }
    return cleanup->pending == 0;
}

// ---- passes ----------------------------------------------------------------------------------

// cleanup-2. False: the pass has ended.
static bool open_next(struct gr_node *node, struct gr_cleanup *cleanup, uint32_t first)
{
    for (uint32_t p = first; p < node->ring->partitions && node->store == GR_OK; p++) {
        if (!cleanup->job->open(node, p, &cleanup->scan))
            continue;
        cleanup->scan.partition = p;
        cleanup->has_more = cleanup->is_complete = true;
        return true;
    }
    cleanup->has_failed |= node->store != GR_OK;
    return false;
}

void gr_cleanup_timer(struct gr_node *node, struct gr_timer *timer)
{
    struct gr_cleanup *cleanup = GR_CONTAINER(timer, struct gr_cleanup, timer);
    if (node->store != GR_OK)
        give_up(cleanup);
    if (!start_keys(node, cleanup))
        return;
    if (!cleanup->is_open) {
        cleanup->is_woken = cleanup->has_failed = false;
        cleanup->is_open = open_next(node, cleanup, 0);
    } else if (!cleanup->has_more) {
        cleanup->has_failed |= !cleanup->is_complete;
        if (cleanup->job->close != NULL)
            cleanup->job->close(node, cleanup->scan.partition, cleanup->is_complete);
        cleanup->is_open = open_next(node, cleanup, cleanup->scan.partition + 1);
    }
    if (cleanup->is_open)
        read_page(node, cleanup);
    else if (cleanup->is_woken) // cleanup-4
        wake(node, cleanup, 0);
    else if (cleanup->job->is_periodic || cleanup->has_failed)
        wake(node, cleanup, RETRY_MS);
}

void gr_cleanup_init(
    struct gr_node *node, enum gr_cleanup_kind kind, const struct gr_cleanup_job *job)
{
    struct gr_cleanup *cleanup = &node->cleanup[kind];
    *cleanup = (struct gr_cleanup){.job = job, .timer.kind = GR_TIMER_CLEANUP};
    if (job->is_periodic) // Nodes that start together do not scan together.
        wake(node, cleanup, (int64_t)gr_random_below(&node->random, RETRY_MS) + 1);
}

void gr_cleanup_deinit(struct gr_node *node)
{
    for (struct gr_cleanup *cleanup = node->cleanup; cleanup < node->cleanup + GR_CLEANUP_KINDS;
        cleanup++) {
        gr_timer_stop(&node->timers, &cleanup->timer);
        gr_arena_deinit(&cleanup->arena);
    }
}
