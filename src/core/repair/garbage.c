// Deletes the rows of old generations in the background (row_layout-5).
//
// No read returns these rows, so their deletion needs no latch, no dot and no message.
//
//   garbage-1  One page is deleted at a time, when the throttle admits it. That continues below the
//       disk reserve, because it frees space.
//   garbage-2  The job rests only after a scan has found nothing, and no key has switched meanwhile.
//   garbage-3  A pause precedes each page. The clear itself is answered first, and requests that take several
//       turns do not wait for a page in each of them.
//
// Owns: node->collector. Limits: a page has a 32nd of batch_elements rows.
#include "core/repair/repair.h"

enum { RETRY_MS = 1000, ROWS_PER_MS = 100 };

static uint32_t page_rows(const struct gr_node *node)
{
    return node->config.batch_elements / 32 + 1;
}

static void wake(struct gr_node *node, int64_t ms)
{
    gr_timer_set(
        &node->timers, &node->collector.timer, gr_instant_after(node->now, gr_span_ms(ms)));
}

void gr_garbage_soon(struct gr_node *node)
{
    node->collector.again = true; // garbage-2
    if (!node->collector.reads && node->collector.timer.place == 0 && GR_RULE(node, GARBAGE_KEPT))
        wake(node, page_rows(node) / ROWS_PER_MS); // garbage-3
}

static void on_page(struct gr_node *node, const struct gr_page *page, const struct gr_event *event)
{
    (void)page;
    struct gr_collector *job = &node->collector;
    gr_assert(job->reads); // garbage-1
    job->reads = false;
    if (event->status != GR_OK || node->store != GR_OK) {
        wake(node, RETRY_MS);
        return;
    }
    const struct gr_garbage *garbage = event->garbage;
    if (garbage->count > 0) {
        gr_probe(&node->probes, GR_PROBE_GARBAGE_DELETED);
        // A row is deleted without being decoded or merged.
        gr_work_pay(node, GR_WORK_RECLAIM, (uint64_t)garbage->count * GR_SCAN_COST, 0);
        gr_arena_clear(&job->arena);
        job->after = gr_arena_copy(&job->arena, garbage->row[garbage->count - 1]);
        struct gr_store_write write = {.number = ++node->writes, .garbage = garbage};
        gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_WRITE, .write = &write});
    }
    if (garbage->count > 0 || job->again)
        wake(node, page_rows(node) / ROWS_PER_MS); // garbage-3
}

void gr_garbage_timer(struct gr_node *node)
{
    struct gr_collector *job = &node->collector;
    gr_assert(!job->reads); // garbage-1
    if (node->store != GR_OK) {
        wake(node, RETRY_MS);
        return;
    }
    if (!gr_work_begin(node, GR_WORK_RECLAIM, &job->timer))
        return;
    job->reads = true;
    job->again = false;
    (void)gr_page_ask(node, &(struct gr_page){.on_read = on_page},
        &(struct gr_effect){
            .scan = GR_SCAN_GARBAGE, .after = &job->after, .limit = page_rows(node)});
}
