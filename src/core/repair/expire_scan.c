// Finds expired keys in the expiry index, and passes them to expire.c in batches (§4.4).
//
// The index is ordered by minute and then by slot, so neighboring rows belong to one partition.
//
//   expire_scan-1  A pass starts `expire_rest` after the previous one has ended. It ends at the time
//       that was expired when it started. A row that stays is visited again by the next pass.
//   expire_scan-2  The next page is read while the keys of the previous one are in flight.
//   expire_scan-3  At most a quarter of a page is in flight. While writes have earned credit
//       (throttle-8), four pages are. Expiry then competes with pipelining clients on equal terms.
//   expire_scan-4  The first owner that is up takes a row (expire-2). The others skip it.
//   expire_scan-5  A row waits for `expire_patience` only if one of its own key's owners is down. A pass
//       that meets such rows continues shortly before the end of the previous pass, so its cost does
//       not grow with the outage.
//   expire_scan-6  A further owner takes a row only if the row was due in its previous pass, so it finishes
//       its own rows first. Otherwise all owners would repeat each other's work once they are a minute
//       behind. The credit of throttle-8 does not cover that, and the backlog would grow.
//   expire_scan-7  A pass starts at the first row that the previous pass found, or at an earlier row that
//       was written since. Deleted rows lie before it, and the store would step over each of them until
//       it has compacted them.
//
// Owns: one page of keys. Limits: index_page_rows keys in a page.
#include "core/repair/repair.h"

enum { MINUTE_MS = 60 * 1000 };

static struct gr_expire_scan *scan_of(const struct gr_node *node)
{
    return &node->repair->expiry;
}

static uint32_t partition_of(const struct gr_node *node, const struct gr_entry *entry)
{
    return gr_ring_partition(node->ring, entry->key.slot);
}

// expire-1, expire_scan-5.
static bool awaits_owner(const struct gr_node *node, const struct gr_entry *entry)
{
    struct gr_preference list = gr_holder_list(node, partition_of(node, entry));
    bool is_down = false;
    for (uint8_t i = 0; i < list.n; i++)
        is_down |= !gr_node_peer_up(node, list.voter[i]);
    return is_down && entry->due.ms > gr_wall_ago(node, node->config.expire_patience).ms;
}

// expire_scan-4. A node that does not vote comes last. It still removes its own early rows (write-2).
static bool is_own_turn(const struct gr_node *node, const struct gr_entry *entry)
{
    struct gr_preference list = gr_holder_list(node, partition_of(node, entry));
    int64_t rank = 0;
    uint8_t i = 0;
    for (; i < list.n && list.voter[i] != node->config.self; i++)
        rank += gr_node_peer_up(node, list.voter[i]);
    rank = i == list.n ? list.n : rank;
    if (rank == 0)
        return true;
    if (entry->due.ms > scan_of(node)->visited.ms)
        return false; // expire_scan-6
    return entry->due.ms + rank * MINUTE_MS <= gr_wall_ago(node, node->config.expire_rest).ms;
}

static void keep_page(struct gr_index_page *page, const struct gr_entry *entry, uint32_t count)
{
    gr_arena_clear(&page->arena);
    page->count = count;
    page->entry = gr_arena_array(&page->arena, struct gr_entry, count);
    for (uint32_t i = 0; i < count; i++)
        page->entry[i] =
            (struct gr_entry){.key = gr_key_copy(&page->arena, &entry[i].key), .due = entry[i].due};
}

static void on_page(struct gr_node *node, const struct gr_page *page, const struct gr_event *event)
{
    (void)page;
    struct gr_expire_scan *scan = scan_of(node);
    gr_assert(scan->is_reading && scan->next == scan->page.count);
    uint32_t count = event->status == GR_OK ? event->entry_count : 0;
    if (scan->page.count == 0) { // expire_scan-7
        int64_t first_ms = count > 0 ? event->entry[0].due.ms : scan->until.ms;
        bool is_known = event->status == GR_OK;
        node->expiry_from.ms = is_known ? GR_MIN(node->expiry_from.ms, first_ms) : 0;
    }
    if (scan->page.count == 0 && event->status == GR_OK) // the first page
        scan->oldest.ms =
            count > 0 ? event->entry[0].due.ms : GR_MAX(scan->oldest.ms, scan->until.ms);
    else if (count > 0 && node->stats.expired != scan->expired && !scan->has_waiting)
        scan->oldest = event->entry[0].due; // a long pass is making progress
    scan->expired = node->stats.expired;
    scan->is_reading = false;
    scan->has_more = count >= node->config.index_page_rows;
    scan->next = 0;
    keep_page(&scan->page, event->entry, count);
    gr_work_pay(node, GR_WORK_EXPIRY, (uint64_t)count * GR_SCAN_COST, 0);
    gr_timer_set(&node->timers, &scan->timer, node->now);
}

static void read_page(struct gr_node *node)
{
    struct gr_expire_scan *scan = scan_of(node);
    struct gr_effect effect = {
        .scan = GR_SCAN_DUE, .limit = node->config.index_page_rows, .wall = scan->until};
    if (scan->page.count > 0) {
        const struct gr_entry *last = &scan->page.entry[scan->page.count - 1];
        effect.key = last->key;
        effect.due = last->due;
        if (awaits_owner(node, last)) // expire_scan-5
            effect.due.ms = GR_MAX(effect.due.ms, (scan->visited.ms / MINUTE_MS - 1) * MINUTE_MS);
    } else { // expire_scan-7. Until the page arrives, only writes lower the start of the next pass.
        effect.due = node->expiry_from;
        node->expiry_from.ms = INT64_MAX;
    }
    scan->is_reading = true;
    (void)gr_page_ask(node, &(struct gr_page){.on_read = on_page}, &effect);
}

// expire_scan-3.
static bool has_room(const struct gr_node *node)
{
    uint32_t rows = node->config.index_page_rows, in_flight = scan_of(node)->in_flight;
    uint32_t window = node->throttle.credit[GR_WORK_EXPIRY] > 0 ? 4 * rows : rows / 4;
    return in_flight == 0 || (in_flight < GR_MIN(window, node->config.calls_max / 4) &&
                                 node->memory < node->config.memory_max / 2);
}

// The rows from the next one on that have its minute and its partition.
static uint32_t batch_size(const struct gr_node *node)
{
    const struct gr_expire_scan *scan = scan_of(node);
    const struct gr_entry *first = &scan->page.entry[scan->next];
    uint32_t count = 1, most = GR_MIN(scan->page.count - scan->next, GR_MATCH_KEYS_MAX);
    while (count < most && first[count].due.ms == first->due.ms &&
           partition_of(node, &first[count]) == partition_of(node, first))
        count++;
    return count;
}

// False: the rest of the page waits for the throttle, or for batches to end.
static bool start_batches(struct gr_node *node)
{
    struct gr_expire_scan *scan = scan_of(node);
    for (uint32_t count; scan->next < scan->page.count; scan->next += count) {
        const struct gr_entry *first = &scan->page.entry[scan->next];
        count = batch_size(node);
        bool waits = awaits_owner(node, first);
        scan->has_waiting |= waits;
        if (node->store != GR_OK || waits || !is_own_turn(node, first))
            continue;
        if (!has_room(node) || !gr_work_admits(node, GR_WORK_EXPIRY, &scan->timer))
            return false;
        gr_work_pay(node, GR_WORK_EXPIRY, (uint64_t)count * GR_RECORD_COST, 0);
        gr_expire_start(node, first, count);
    }
    return true;
}

void gr_expire_scan_timer(struct gr_node *node)
{
    struct gr_expire_scan *scan = scan_of(node);
    if (scan->is_reading)
        return;
    if (!scan->is_open) { // expire_scan-1
        scan->is_open = scan->has_more = true;
        scan->next = scan->page.count = 0;
        scan->has_waiting = false;
        scan->visited = scan->until;
        scan->until.ms =
            node->unsure ? 0 : gr_wall_ago(node, node->config.expire_rest).ms; // expire-1
        if (scan->oldest.ms == 0 && !node->unsure)
            scan->oldest = node->wall;
    }
    if (!start_batches(node))
        return;
    if (scan->has_more && node->store == GR_OK) {
        if (gr_work_begin(node, GR_WORK_EXPIRY, &scan->timer))
            read_page(node); // expire_scan-2
    } else if (scan->in_flight == 0) {
        scan->is_open = false;
        gr_timer_set(
            &node->timers, &scan->timer, gr_instant_after(node->now, node->config.expire_rest));
    }
}

struct gr_span gr_expire_scan_lag(const struct gr_node *node)
{
    int64_t oldest_ms = scan_of(node)->oldest.ms;
    int64_t lag_ms = gr_wall_ago(node, node->config.expire_rest).ms - oldest_ms;
    return gr_span_ms(oldest_ms == 0 ? 0 : GR_MAX(lag_ms, 0));
}

void gr_expire_scan_init(struct gr_node *node)
{
    struct gr_timer *timer = &scan_of(node)->timer;
    timer->kind = GR_TIMER_EXPIRY;
    // That time differs among the nodes.
    gr_timer_set(&node->timers, timer, node->cleanup[GR_CLEANUP_SWEEP].timer.at);
}
