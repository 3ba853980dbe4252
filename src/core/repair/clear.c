// Purges the rows that are below a flush watermark ("floor"), in the background (data/floor.c).
//
// A purge sends no messages and assigns no dots. Every replica either has the watermark already, or
// receives it with any message that shows a row as deleted (floors-2).
//
//   clear-1  A partition is purged (`swept`) after a complete scan during which none of its
//       watermarks rose.
//   clear-2  One page and its keys are processed at a time, when the throttle admits the page.
//
//   idle -watermark rises-> page -> its keys -> page ... -end-> purged -> next partition, or idle
//
// Owns: node->clear. Limits: one page of GR_RANGE_PAGE_KEYS keys.
#include "core/repair/repair.h"

enum { RETRY_MS = 1000 };

static void wake(struct gr_node *node, int64_t ms)
{
    gr_timer_set(&node->timers, &node->clear.timer, gr_instant_after(node->now, gr_span_ms(ms)));
}

static void one_done(struct gr_node *node, enum gr_err err)
{
    struct gr_clear *clear = &node->clear;
    gr_assert(clear->pending > 0);
    clear->open &= err == GR_OK;
    if (--clear->pending == 0)
        wake(node, clear->open ? 0 : RETRY_MS);
}

static void on_stored(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    gr_assert(op->kind == GR_KEYOP_CLEAR);
    (void)durable;
    gr_probe(&node->probes, GR_PROBE_FLOOR_CLEARED);
    node->stats.cleared += err == GR_OK;
    one_done(node, err);
}

static const struct gr_keyop_to to_clear = {.stored = on_stored};

static void on_page(struct gr_node *node, const struct gr_page *page, const struct gr_event *event)
{
    struct gr_clear *clear = &node->clear;
    gr_assert(clear->pending == 1 && page->partition == clear->partition); // clear-2
    clear->cursor = event->cursor;
    for (uint32_t i = 0; i < event->entry_count && event->status == GR_OK; i++) {
        const struct gr_entry *entry = &event->entry[i];
        if (!gr_floor_hits(
                &node->partition[clear->partition].floors, entry->key.bucket, &entry->record) &&
            !gr_steps_is_stale(node, clear->partition, &entry->key, &entry->record))
            continue;
        struct gr_keyop *op = gr_keyop_new(node, GR_KEYOP_CLEAR, &entry->key, 0);
        clear->pending++;
        if (op != NULL)
            op->to = &to_clear;
        if (op == NULL || gr_replica_submit(node, op) != GR_OK)
            one_done(node, GR_ERR_BUSY);
    }
    gr_work_pay(node, GR_WORK_RECLAIM, (uint64_t)event->entry_count * GR_RECORD_COST, 0);
    one_done(node, event->status);
}

void gr_clear_timer(struct gr_node *node)
{
    struct gr_clear *clear = &node->clear;
    if (clear->pending > 0 || !GR_RULE(node, FLOOR_UNSWEPT))
        return;
    if (node->store != GR_OK) {
        clear->open = false;
        wake(node, RETRY_MS);
        return;
    }
    if (clear->open && clear->cursor >= gr_merkle_first(node->ring, clear->partition,
                                            gr_merkle_leaves(node->ring))) {
        clear->open = false;
        if (!clear->again) // clear-1
            gr_floors_swept(node, clear->partition);
    }
    while (!clear->open && node->stats.uncleared > 0) {
        clear->partition = (clear->partition + 1) % node->ring->partitions;
        clear->open = node->partition[clear->partition].unswept;
        clear->again = false;
        clear->cursor = 0;
    }
    if (!clear->open)
        return;
    if (!gr_work_begin_scan(node, GR_WORK_RECLAIM, GR_RECORD_COST, &clear->timer))
        return;
    clear->pending = 1;
    (void)gr_page_ask(node, &(struct gr_page){.on_read = on_page, .partition = clear->partition},
        &(struct gr_effect){.partition = clear->partition,
            .cursor = clear->cursor,
            .lenient = true,
            .limit = GR_RANGE_PAGE_KEYS});
}
