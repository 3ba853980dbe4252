// The sweep: a replica's background scan for leftover contexts (§4.4, §4.7).
//
// A record that was written while the partition clock had a gap keeps a leftover context, and a
// deleted key remains as a tombstone. Once the clock's base has advanced past the gap, the sweep
// strips the context and removes the tombstone. It scans a partition only when the base has reached
// a counter that one of those contexts waits for. This avoids useless scans: while a replica is
// being rebuilt, every key has a leftover context and none can be stripped yet.
//
//   sweep-1  Each page starts after the last entry of the previous page. A context beyond a gap must
//       stay. It is revisited by the next sweep, so the current sweep cannot loop on it.
//   sweep-2  Below the disk reserve no context is stripped, because that rewrites the record.
//
// Owns: nothing; cleanup.c drives the scan. Limits: index_page_rows keys in a page.
#include "core/repair/repair.h"

static bool open_partition(struct gr_node *node, uint32_t partition, struct gr_effect *ret_scan)
{
    struct gr_partition *p = &node->partition[partition];
    if (!p->strippable)
        return false;
    p->strippable = false;
    if (gr_clock_includes(&p->clock, &p->unlearned)) // floors-4
        gr_clock_deinit(&p->unlearned);
    p->awaited_count = 0; // whatever stays says again what it waits for
    *ret_scan = (struct gr_effect){.scan = GR_SCAN_LEFTOVER, .limit = node->config.index_page_rows};
    return true;
}

static bool on_page(struct gr_node *node, struct gr_cleanup *cleanup, const struct gr_event *page)
{
    for (uint32_t i = 0; i < page->entry_count; i++)
        cleanup->scan.key = *gr_cleanup_select(cleanup, &page->entry[i].key); // sweep-1
    return page->entry_count >= node->config.index_page_rows;
}

static void close_partition(struct gr_node *node, uint32_t partition, bool is_complete)
{
    node->partition[partition].strippable |= !is_complete;
}

const struct gr_cleanup_job gr_sweep_job = {.work = GR_WORK_STRIP,
    .page_cost = GR_SLICE_BYTES,
    .operation = GR_KEYOP_RESTRIP,
    .needs_space = true, // sweep-2
    .is_periodic = true,
    .open = open_partition,
    .on_page = on_page,
    .close = close_partition};
