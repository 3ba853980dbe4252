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
// Source: §4.9. Owns: one range and the keys of its page. Bounds: a page of
// GR_RANGE_PAGE_KEYS keys.
#include "core/handover/handover.h"

enum { AGAIN_MS = 200 };

static void on_page(
    struct gr_node *node, struct gr_range *range, const struct gr_event *event, enum gr_err err);

static struct gr_drop *drop_of(struct gr_node *node)
{
    return &node->handover->drop;
}

void gr_drop_soon(struct gr_node *node)
{
    struct gr_drop *drop = drop_of(node);
    gr_assert(drop->pending == 0 || drop->range.link.in);
    if (!drop->range.link.in && drop->pending == 0)
        gr_timer_set(&node->timers, &drop->timer, node->now);
}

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
    p->damages += GR_RULE(node, DROP_UNNOTICED); // an exchange that goes on was with what is going
    p->unsure = true;
    if (!GR_RULE(node, COUNTER_FORGOTTEN))
        p->counter = 0;
    gr_hook_memory(p->leaf, 0);
    p->leaf = NULL;
    gr_holder_write(node, partition, gone, count);
    gr_holder_count(node);
    gr_board_judge(node, partition);
    gr_drop_soon(node);
}

// Nothing is left.
static void end(struct gr_node *node, uint32_t partition)
{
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

static void ask(struct gr_node *node)
{
    struct gr_drop *drop = drop_of(node);
    gr_assert(drop->range.link.in);
    gr_assert(drop->pending == 0);
    if (gr_work_begin(node, GR_WORK_RECLAIM, &drop->timer))
        gr_range_ask(node, &drop->range, GR_RANGE_PAGE_KEYS);
}

static void key_done(struct gr_node *node, enum gr_err err);

static void on_dropped(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    (void)op, (void)durable;
    key_done(node, err);
}

static const struct gr_keyop_to to_drop = {.stored = on_dropped};

// The keys of the page, as far as they are admitted.
static void go_on(struct gr_node *node)
{
    struct gr_drop *drop = drop_of(node);
    gr_assert(drop->pending > 0); // the page itself
    gr_assert(drop->next <= drop->count);
    while (drop->next < drop->count) {
        if (!gr_work_begin(node, GR_WORK_RECLAIM, &drop->timer))
            return;
        struct gr_keyop *op = gr_keyop_new(node, GR_KEYOP_DROP, &drop->key[drop->next++], 0);
        drop->failed |= op == NULL;
        if (op == NULL)
            continue;
        op->to = &to_drop;
        op->bare = true;
        drop->pending++;
        if (gr_replica_submit(node, op) != GR_OK) {
            drop->failed = true;
            drop->pending--;
        }
    }
    key_done(node, GR_OK); // the page itself
}

void gr_drop_timer(struct gr_node *node)
{
    struct gr_drop *drop = drop_of(node);
    if (node->store != GR_OK) {
        gr_timer_set(
            &node->timers, &drop->timer, gr_instant_after(node->now, gr_span_ms(AGAIN_MS)));
        return;
    }
    if (drop->pending > 0) {
        if (drop->next < drop->count)
            go_on(node);
        return;
    }
    if (drop->range.link.in) {
        if (drop->range.page == NULL)
            ask(node);
        return;
    }
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        if (!node->partition[p].dropping)
            continue;
        gr_assert(drop->next == 0 && drop->count == 0); // no key of another page is left
        drop->failed = false;
        gr_range_open(node, &drop->range, on_page, p, gr_merkle_first(node->ring, p, 0),
            gr_merkle_first(node->ring, p, gr_merkle_leaves(node->ring)), false);
        ask(node);
        return;
    }
}

static void on_page(
    struct gr_node *node, struct gr_range *range, const struct gr_event *event, enum gr_err err)
{
    struct gr_drop *drop = drop_of(node);
    gr_assert(range == &drop->range);
    gr_assert(drop->pending == 0);
    gr_assert(node->partition[range->partition].dropping);
    drop->failed |= err != GR_OK;
    drop->next = 0;
    drop->count = err == GR_OK ? event->entry_count : 0;
    drop->key = gr_arena_array(&drop->arena, struct gr_key, drop->count);
    for (uint32_t i = 0; i < drop->count; i++) {
        const struct gr_entry *entry = &event->entry[i];
        drop->key[i] = gr_key_copy(&drop->arena, &entry->key);
        if (range->note_count == 0 && entry->record.folder == NULL && !entry->unreadable)
            gr_cache_remember(node, &entry->key, &entry->record); // drop-3
    }
    drop->pending = 1; // the page itself, so that its end is noticed once
    go_on(node);
}

// All keys of a page are done.
static void next(struct gr_node *node)
{
    struct gr_drop *drop = drop_of(node);
    uint32_t partition = drop->range.partition;
    gr_assert(drop->next == drop->count);
    gr_assert(drop->range.link.in);
    gr_arena_clear(&drop->arena);
    drop->next = drop->count = 0;
    if (!drop->failed && drop->range.frontier < drop->range.end) {
        ask(node);
        return;
    }
    gr_range_close(node, &drop->range);
    if (!drop->failed && node->store == GR_OK)
        end(node, partition);
    struct gr_span rest = gr_span_ms(drop->failed || node->store != GR_OK ? AGAIN_MS : 0);
    gr_timer_set(&node->timers, &drop->timer, gr_instant_after(node->now, rest));
}

static void key_done(struct gr_node *node, enum gr_err err)
{
    struct gr_drop *drop = drop_of(node);
    gr_assert(drop->pending > 0);
    drop->failed |= err != GR_OK;
    if (--drop->pending == 0)
        next(node);
}

void gr_drop_deinit(struct gr_node *node)
{
    struct gr_drop *drop = drop_of(node);
    gr_timer_stop(&node->timers, &drop->timer);
    gr_range_close(node, &drop->range);
    gr_arena_deinit(&drop->arena);
}
