// Scans a range of the store page by page, and keeps its checksums exact during writes (§4.7).
//
// The frontier is the position that the scan has reached. A write behind the frontier corrects the
// checksums at once. A write ahead of it is ignored, because a later page will include it. A write
// during the read of a page may or may not be in that page, so it is recorded as a note. When the
// page arrives, it shows which of the noted writes it includes. tally.c maintains the checksums.
//
//   range-1  The checksums cover exactly the records below the frontier, in their state after all
//       writes emitted so far.
//   range-2  A page reports which writes its snapshot contains. Writes that were noted while the
//       page was in flight, and that it does not contain, are applied when it arrives.
//   range-3  The frontier is always at the end of a page, never between records with the same
//       cursor value.
//
//   open -> request page -> page: frontier advances -> request ... -> frontier = end -> close
//
// Owns: the leaf checksums and notes of a range, until it is closed. Limits: GR_RANGE_NOTES_MAX
// notes, beyond which the page is read again; GR_RANGE_PAGE_KEYS keys per page.
#include "core/replica/replica.h"

#include <string.h>

// ---- pages -----------------------------------------------------------------------------------

struct gr_page *gr_page_ask(
    struct gr_node *node, const struct gr_page *want, const struct gr_effect *what)
{
    gr_assert(want->on_read != NULL);
    gr_assert(what->partition < node->ring->partitions);
    struct gr_page *page = gr_hook_memory(NULL, sizeof *page);
    *page = *want;
    struct gr_effect scan = *what;
    scan.type = GR_EFFECT_SCAN;
    scan.ticket = gr_node_id(node);
    gr_map_insert(&node->pages, &page->by_ticket, scan.ticket);
    gr_node_emit(node, &scan);
    return page;
}

bool gr_page_on_done(struct gr_node *node, const struct gr_event *event)
{
    struct gr_map_node *link = gr_map_first(&node->pages, event->ticket);
    if (link == NULL)
        return false;
    struct gr_page *kept = GR_CONTAINER(link, struct gr_page, by_ticket), page = *kept;
    gr_assert(page.range == NULL || page.range->page == kept);
    gr_map_remove(&node->pages, link);
    gr_hook_memory(kept, 0);
    page.on_read(node, &page, event);
    return true;
}

static void on_timed(struct gr_node *node, const struct gr_page *page, const struct gr_event *event)
{
    (void)page;
    gr_assert(event->ticket == node->health.read.id);
    gr_stopwatch_stop(node, &node->health.read);
}

void gr_page_time_store(struct gr_node *node)
{
    uint16_t slot = (uint16_t)gr_random_below(&node->random, GR_SLOTS);
    uint32_t partition = gr_ring_partition(node->ring, slot);
    if (node->health.read.id != 0 || !node->partition[partition].held)
        return;
    const struct gr_page *page = gr_page_ask(node, &(struct gr_page){.on_read = on_timed},
        &(struct gr_effect){
            .partition = partition, .cursor = gr_cursor_of(slot, 0), .limit = 1, .no_fill = true});
    gr_stopwatch_start(node, &node->health.read, page->by_ticket.hash);
}

void gr_pages_deinit(struct gr_node *node)
{
    for (uint32_t i = 0; i < node->pages.bucket_count; i++) {
        while (node->pages.bucket[i] != NULL) {
            struct gr_map_node *link = node->pages.bucket[i];
            gr_assert(
                GR_CONTAINER(link, struct gr_page, by_ticket)->range == NULL); // all are closed
            gr_map_remove(&node->pages, link);
            gr_hook_memory(GR_CONTAINER(link, struct gr_page, by_ticket), 0);
        }
    }
    gr_assert(node->pages.count == 0);
    gr_map_deinit(&node->pages);
}

// ---- ranges ----------------------------------------------------------------------------------

void gr_range_open(struct gr_node *node, struct gr_range *range, gr_range_on_page on_page,
    uint32_t partition, gr_cursor first, gr_cursor end, bool leaves)
{
    gr_assert(!range->link.in && first < end);
    gr_assert(partition < node->ring->partitions);
    *range = (struct gr_range){
        .on_page = on_page,
        .partition = partition,
        .first = first,
        .frontier = first,
        .end = end,
        .page_end = end,
    };
    if (leaves) {
        size_t bytes = gr_merkle_leaves(node->ring) * sizeof *range->leaf;
        range->leaf = gr_hook_memory(NULL, bytes);
        memset(range->leaf, 0, bytes);
    }
    gr_list_append(&node->partition[partition].ranges, &range->link);
}

void gr_range_close(struct gr_node *node, struct gr_range *range)
{
    if (!range->link.in)
        return;
    gr_assert(range->first <= range->frontier && range->frontier <= range->end);
    gr_list_remove(&node->partition[range->partition].ranges, &range->link);
    if (range->page != NULL) {
        gr_assert(range->page->range == range);
        range->page->range = NULL; // it is for nobody
    }
    gr_hook_memory(range->leaf, 0);
    gr_hook_memory(range->note, 0);
    gr_keyspace_deinit(&range->keyspace);
    range->page = NULL;
    range->leaf = NULL;
    range->note = NULL;
}

static void on_read(struct gr_node *node, const struct gr_page *page, const struct gr_event *event);

void gr_range_ask(struct gr_node *node, struct gr_range *range, uint32_t limit)
{
    gr_assert(range->link.in && range->page == NULL && range->frontier < range->page_end);
    gr_assert(limit > 0);
    range->limit = limit;
    range->note_count = 0;
    range->overflow = false;
    range->page = gr_page_ask(node, &(struct gr_page){.on_read = on_read, .range = range},
        &(struct gr_effect){.partition = range->partition,
            .cursor = range->frontier,
            .cursor_end = range->page_end,
            .whole = range->whole,
            .lenient = true,
            .no_fill = !range->needs_fill,
            .limit = limit});
}

static void add_page(struct gr_node *node, struct gr_range *range, const struct gr_event *event)
{
    const struct gr_sum none = {0};
    gr_cursor end = GR_MIN(event->cursor, range->page_end);
    gr_assert(end > range->frontier); // range-3
    for (uint32_t i = 0; i < event->entry_count; i++) {
        const struct gr_entry *entry = &event->entry[i];
        gr_cursor cursor = gr_cursor_of(entry->key.slot, entry->key.hash);
        gr_assert(cursor >= range->frontier && cursor < end);
        struct gr_key_count counted = gr_keyspace_change(
            &node->scratch, entry->key.bucket, &GR_RECORD_NOTHING, &entry->record);
        struct gr_sum hash = gr_tally_hash(node, &entry->key, &entry->record);
        gr_tally_add(
            node, range, cursor, none, gr_sum_add(hash, gr_pages_sum(&entry->record)), &counted);
    }
    for (uint32_t i = 0; i < range->note_count; i++) {
        const struct gr_range_note *note = &range->note[i];
        gr_assert(note->cursor >= range->frontier && note->cursor < range->end);
        bool later = note->number > event->number;
        gr_probe(&node->probes, later ? GR_PROBE_WALK_NOTED : GR_PROBE_WALK_SHOWN);
        if (later && note->cursor < end)
            gr_tally_add(node, range, note->cursor, note->before, note->after, &note->counted);
    }
    range->frontier = end;
}

static void on_read(struct gr_node *node, const struct gr_page *page, const struct gr_event *event)
{
    struct gr_range *range = page->range;
    if (range == NULL)
        return;
    gr_assert(range->link.in);
    range->page = NULL;
    enum gr_err err = event->status;
    if (err == GR_OK && range->overflow) {
        gr_range_ask(node, range, range->limit);
        return;
    }
    if (err == GR_OK && node->store != GR_OK)
        err = node->store; // what the store did not take is in the sums, and not in the page
    if (err == GR_OK)
        add_page(node, range, event);
    for (uint32_t i = 0; i < event->entry_count && err == GR_OK; i++) {
        if (!event->entry[i].unreadable)
            continue;
        gr_cache_clear(node); // what is cached of that row is not what is there
        gr_replica_unreadable(node, &event->entry[i].key);
    }
    range->on_page(node, range, event, err);
}
