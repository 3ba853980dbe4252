// The sweep: a replica's background scan for leftover contexts (§4.4, §4.7).
//
// A record that was written while the partition clock had a gap keeps a leftover context, and a
// deleted key remains as a tombstone. Once the clock's base has advanced past the gap, the sweep
// strips the context and removes the tombstone. It scans a partition only when the base has reached
// a counter that one of those contexts waits for. This avoids useless scans: while a replica is
// being rebuilt, every key has a leftover context and none can be stripped yet.
//
//   sweep-1  One page is processed at a time, and each of its keys when the throttle admits it.
//   sweep-2  Each page starts after the last entry of the previous page. A context beyond a gap must
//       stay. It is revisited by the next sweep, so the current sweep cannot loop on it.
//   sweep-3  A sweep visits each partition once, however fast its base moves.
//   sweep-4  Below the disk reserve no context is stripped, because that rewrites the record.
//
//   idle -timer-> page -> keys -> (page was full: again) -> next partition ... -> idle
//
// Limits: index_page_rows keys in a page, of which IN_FLIGHT_MAX are in flight.
#include "core/repair/repair.h"

enum { IN_FLIGHT_MAX = 128, INTERVAL_MS = 1000 };

void gr_index_page_keep(struct gr_index_page *page, const struct gr_entry *entry, uint32_t count)
{
    gr_arena_clear(&page->arena);
    page->count = count;
    page->entry = gr_arena_array(&page->arena, struct gr_entry, count);
    for (uint32_t i = 0; i < count; i++)
        page->entry[i] =
            (struct gr_entry){.key = gr_key_copy(&page->arena, &entry[i].key), .due = entry[i].due};
}

// The next partition in which left-over contexts may go. False: the sweep is at its end.
static bool choose(struct gr_node *node)
{
    struct gr_sweep *sweep = &node->sweep;
    gr_assert(sweep->left <= node->ring->partitions); // sweep-3
    while (sweep->left > 0 && node->store == GR_OK) {
        sweep->left--;
        sweep->partition = (sweep->partition + 1) % node->ring->partitions;
        struct gr_partition *p = &node->partition[sweep->partition];
        if (!p->strippable)
            continue;
        p->strippable = false;
        if (gr_clock_includes(&p->clock, &p->unlearned)) // floors-4
            gr_clock_deinit(&p->unlearned);
        p->awaited_count = 0; // whatever stays says again what it waits for
        sweep->next = sweep->page.count = 0;
        return true;
    }
    return false;
}

// The rest of the partition waits for the next sweep.
static void give_up(struct gr_node *node)
{
    node->sweep.has_more = false;
    node->sweep.next = node->sweep.page.count;
    node->partition[node->sweep.partition].strippable = true;
}

static void on_page(struct gr_node *node, const struct gr_page *page, const struct gr_event *event)
{
    (void)page;
    struct gr_sweep *sweep = &node->sweep;
    gr_assert(sweep->next == sweep->page.count && sweep->pending == 1); // sweep-1
    sweep->pending = sweep->next = 0;
    sweep->has_more = event->entry_count >= node->config.index_page_rows;
    gr_index_page_keep(&sweep->page, event->entry, event->entry_count);
    if (event->status != GR_OK)
        give_up(node);
    gr_timer_set(&node->timers, &sweep->timer, node->now);
}

static void read_page(struct gr_node *node)
{
    struct gr_sweep *sweep = &node->sweep;
    struct gr_effect effect = {.scan = GR_SCAN_LEFTOVER,
        .partition = sweep->partition,
        .limit = node->config.index_page_rows};
    if (sweep->page.count > 0) // sweep-2
        effect.key = sweep->page.entry[sweep->page.count - 1].key;
    sweep->pending = 1;
    (void)gr_page_ask(node, &(struct gr_page){.on_read = on_page}, &effect);
}

static void on_restripped(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    gr_assert(node->sweep.is_open && node->sweep.pending > 0); // sweep-1
    (void)durable;
    node->partition[op->partition].strippable |= err != GR_OK;
    node->sweep.pending--;
    gr_timer_set(&node->timers, &node->sweep.timer, node->now);
}

static const struct gr_keyop_to to_sweep = {.stored = on_restripped};

static bool restrip(struct gr_node *node, const struct gr_entry *entry)
{
    struct gr_keyop *op = gr_keyop_new(node, GR_KEYOP_RESTRIP, &entry->key, 0);
    if (op == NULL)
        return false;
    op->to = &to_sweep;
    return gr_replica_submit(node, op) == GR_OK;
}

// sweep-1. True: all keys of the page are done.
static bool strip_page(struct gr_node *node)
{
    struct gr_sweep *sweep = &node->sweep;
    while (sweep->next < sweep->page.count) {
        if (sweep->pending == IN_FLIGHT_MAX || !gr_work_begin(node, GR_WORK_STRIP, &sweep->timer))
            return false;
        sweep->pending++;
        if (node->low_space || !restrip(node, &sweep->page.entry[sweep->next++])) { // sweep-4
            sweep->pending--;
            give_up(node);
        }
    }
    return sweep->pending == 0;
}

void gr_sweep_timer(struct gr_node *node)
{
    struct gr_sweep *sweep = &node->sweep;
    if (!sweep->is_open) {
        sweep->left = node->ring->partitions;
        sweep->is_wanted = false;
    } else if (node->store != GR_OK) {
        give_up(node);
    }
    if (!strip_page(node))
        return;
    sweep->is_open = sweep->has_more = sweep->has_more || choose(node);
    if (!sweep->is_open)
        gr_timer_set(&node->timers, &sweep->timer,
            gr_instant_after(node->now, gr_span_ms(sweep->is_wanted ? 0 : INTERVAL_MS)));
    else if (gr_work_begin_scan(node, GR_WORK_STRIP, GR_SLICE_BYTES, &sweep->timer))
        read_page(node);
}

void gr_sweep_init(struct gr_node *node)
{
    node->sweep.partition = node->ring->partitions - 1;
    // Nodes that start together do not sweep together.
    int64_t ms = (int64_t)gr_random_below(&node->random, INTERVAL_MS) + 1;
    gr_timer_set(&node->timers, &node->sweep.timer, gr_instant_after(node->now, gr_span_ms(ms)));
}
