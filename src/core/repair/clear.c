// Purges the rows that are below a flush watermark ("floor"), in the background (data/floor.c).
//
// A purge sends no messages and assigns no dots. Every replica either has the watermark already, or
// receives it with any message that shows a row as deleted (floors-2).
//
//   clear-1  A partition is purged (`swept`) after a complete scan during which none of its
//       watermarks rose.
//
// Owns: nothing; cleanup.c drives the scan. Limits: GR_RANGE_PAGE_KEYS keys in a page.
#include "core/repair/repair.h"

static bool open_partition(struct gr_node *node, uint32_t partition, struct gr_effect *ret_scan)
{
    if (!node->partition[partition].unswept || !GR_RULE(node, FLOOR_UNSWEPT))
        return false;
    node->partition[partition].floor_rose = false;
    *ret_scan = (struct gr_effect){.lenient = true, .limit = GR_RANGE_PAGE_KEYS};
    return true;
}

static bool on_page(struct gr_node *node, struct gr_cleanup *cleanup, const struct gr_event *page)
{
    uint32_t partition = cleanup->scan.partition;
    for (uint32_t i = 0; i < page->entry_count; i++) {
        const struct gr_entry *entry = &page->entry[i];
        if (gr_floor_hits(&node->partition[partition].floors, entry->key.bucket, &entry->record) ||
            gr_steps_is_stale(node, partition, &entry->key, &entry->record))
            (void)gr_cleanup_select(cleanup, &entry->key);
    }
    return gr_cleanup_continues(node, cleanup, page);
}

static void on_key_done(struct gr_node *node)
{
    gr_probe(&node->probes, GR_PROBE_FLOOR_CLEARED);
    node->stats.cleared++;
}

static void close_partition(struct gr_node *node, uint32_t partition, bool is_complete)
{
    if (is_complete && !node->partition[partition].floor_rose) // clear-1
        gr_floors_swept(node, partition);
}

const struct gr_cleanup_job gr_clear_job = {.work = GR_WORK_RECLAIM,
    .pause = GR_PAUSE_PURGE,
    .page_cost = GR_RECORD_COST,
    .operation = GR_KEYOP_CLEAR,
    .open = open_partition,
    .on_page = on_page,
    .on_key_done = on_key_done,
    .close = close_partition};
