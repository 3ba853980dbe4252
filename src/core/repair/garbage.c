// Deletes the rows of old generations in the background (row_layout-5).
//
// No read returns these rows, so their deletion needs no latch, no dot and no message.
//
//   garbage-1  One page is deleted at a time, when the throttle admits it. That continues below the
//       disk reserve, because it frees space.
//   garbage-2  The job rests only after a scan has found nothing, and no key has switched meanwhile.
//   garbage-3  A pause precedes each page (throttle-11). The clear itself is answered first, and requests that
//       take several turns do not wait for a page in each of them.
//
// Owns: node->collector; cleanup.c drives the scan. Limits: a page has a 32nd of batch_elements rows.
#include "core/repair/repair.h"

enum { ROWS_PER_MS = 100 };

static uint32_t page_rows(const struct gr_node *node)
{
    return node->config.batch_elements / 32 + 1;
}

// garbage-3.
static void rest(struct gr_node *node)
{
    gr_throttle_rest(
        &node->throttle, node->now, GR_PAUSE_GARBAGE, gr_span_ms(page_rows(node) / ROWS_PER_MS));
}

// All partitions share one index of old generations.
static bool open_index(struct gr_node *node, uint32_t partition, struct gr_effect *ret_scan)
{
    if (partition != 0)
        return false;
    rest(node);
    *ret_scan = (struct gr_effect){
        .scan = GR_SCAN_GARBAGE, .after = &node->collector.after, .limit = page_rows(node)};
    return true;
}

static bool on_page(struct gr_node *node, struct gr_cleanup *cleanup, const struct gr_event *page)
{
    (void)cleanup;
    struct gr_collector *job = &node->collector;
    const struct gr_garbage *garbage = page->garbage;
    if (garbage->count == 0) // garbage-2
        return false;
    gr_probe(&node->probes, GR_PROBE_GARBAGE_DELETED);
    // A row is deleted without being decoded or merged.
    gr_work_pay(node, GR_WORK_RECLAIM, (uint64_t)garbage->count * GR_SCAN_COST, 0);
    gr_arena_clear(&job->arena);
    job->after = gr_arena_copy(&job->arena, garbage->row[garbage->count - 1]);
    struct gr_store_write write = {.number = ++node->writes, .garbage = garbage};
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_WRITE, .write = &write});
    rest(node);
    return true;
}

const struct gr_cleanup_job gr_garbage_job = {.work = GR_WORK_RECLAIM,
    .pause = GR_PAUSE_GARBAGE,
    .page_cost = GR_RECORD_COST,
    .open = open_index,
    .on_page = on_page};
