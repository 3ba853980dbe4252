// Dropping: the records of a partition that this node has let go are removed (§4.9).
//
// The clock goes first, in the batch that takes the flag out: from then on nothing here claims to
// have seen anything of the partition, and what is left of its records says nothing to anybody.
// They go page by page, as the throttle admits it, and a restart goes on where it was.
//
//   drop-1  While a partition is being dropped it is not read, written, compared or given by
//       anybody, and if the ring gives it back meanwhile, that waits until nothing is left.
//   drop-2  The counter of dots stays: a dot that was given out is never given out again, whatever
//       was dropped.
//   drop-3  The strings of a page go into the record cache, so their removal needs no further read. That is
//       skipped if the range was written while the page was read.
//
//   held -(leave.c)-> dropping: page -> its keys -> page ... -> nothing left: forgotten
//
// Source: §4.9. Owns: nothing; cleanup.c drives the scan. Limits: GR_RANGE_PAGE_KEYS keys in a page.
#include "core/handover/handover.h"

void gr_drop_begin(struct gr_node *node, uint32_t partition)
{
    gr_assert(partition < node->ring->partitions);
    struct gr_partition *p = &node->partition[partition];
    gr_assert(!p->dropping);
    gr_assert(p->damage == NULL);
    gr_assert(p->leaf != NULL); // leave-3: it was compared
    gr_assert(!gr_holder_owns(node, partition));
    gr_probe(&node->probes, GR_PROBE_PARTITION_DROPPED);
    p->held = p->leaving = p->passed = p->slept = false;
    p->dropping = true;
    gr_source_forget(p);
    p->tried_at = (struct gr_instant){0};
    p->awaited_count = 0;
    gr_clock_deinit(&p->unlearned);
    p->strippable = p->hashed = false;
    const struct gr_clock_row *const *gone;
    uint32_t count = gr_clock_blank(&node->scratch, &p->clock, &gone);
    gr_clock_deinit(&p->clock);
    p->damages++; // an exchange that goes on was with what is going
    p->unsure = true;
    if (!GR_RULE(node, COUNTER_FORGOTTEN))
        p->counter = 0;
    gr_hook_memory(p->leaf, 0);
    p->leaf = NULL;
    gr_holder_write(node, partition, gone, count);
    if (p->staged.count > 0) { // staged_copy-4
        struct gr_store_write write = gr_holder_row(node, partition, NULL, 0);
        gr_staged_clear(p, &write);
        gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_WRITE, .write = &write});
    }
    gr_holder_count(node);
    gr_board_judge(node, partition);
    gr_cleanup_wake(node, GR_CLEANUP_DROP);
}

static void close_partition(struct gr_node *node, uint32_t partition, bool is_complete)
{
    if (!is_complete)
        return;
    struct gr_partition *p = &node->partition[partition];
    gr_assert(p->dropping);
    gr_assert(!p->held && !p->leaving); // drop-1
    p->dropping = false;
    p->count = 0;
    p->sum = (struct gr_sum){0};
    gr_holder_write(node, partition, NULL, 0);
    gr_holder_count(node);
    gr_scrub_soon(node);
    gr_transfer_soon(node); // the ring may have given it back
}

static bool open_partition(struct gr_node *node, uint32_t partition, struct gr_effect *ret_scan)
{
    if (!node->partition[partition].dropping)
        return false;
    *ret_scan = (struct gr_effect){.cursor = gr_merkle_first(node->ring, partition, 0),
        .cursor_end = gr_merkle_first(node->ring, partition, gr_merkle_leaves(node->ring)),
        .lenient = true,
        .no_fill = true,
        .limit = GR_RANGE_PAGE_KEYS};
    return true;
}

static bool on_page(struct gr_node *node, struct gr_cleanup *cleanup, const struct gr_event *page)
{
    const struct gr_partition *p = &node->partition[cleanup->scan.partition];
    gr_assert(p->dropping);
    for (uint32_t i = 0; i < page->entry_count; i++) {
        const struct gr_entry *entry = &page->entry[i];
        (void)gr_cleanup_select(cleanup, &entry->key);
        if (entry->unreadable)
            gr_cache_clear(node); // The cached record differs from the stored one.
        else if (p->written <= page->number && entry->record.folder == NULL)
            gr_cache_remember(node, &entry->key, &entry->record); // drop-3
    }
    return gr_cleanup_continues(node, cleanup, page);
}

const struct gr_cleanup_job gr_drop_job = {.work = GR_WORK_RECLAIM,
    .page_cost = GR_RECORD_COST,
    .operation = GR_KEYOP_DROP,
    .open = open_partition,
    .on_page = on_page,
    .close = close_partition};
