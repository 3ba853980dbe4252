// The sweep: a replica's background scan for expired values and leftover contexts (§4.4, §4.7).
//
// An expired ("due") value is hidden from the moment it expires. The sweep finds it through the
// expiry index, which is ordered by minute, and expire.c deletes it permanently.
//
// A record that was written while the partition clock had a gap keeps a leftover context, and a
// deleted key remains as a tombstone. Once the clock's base has advanced past the gap, the sweep
// strips the context and removes the tombstone. It scans a partition only when the base has reached
// a counter that one of those contexts waits for. This avoids useless scans: while a replica is
// being rebuilt, every key has a leftover context and none can be stripped yet.
//
//   sweep-1  One scan and its keys are processed at a time, each only when the throttle admits it
//       (throttle.c). Housekeeping never crowds out client requests.
//   sweep-2  Each page starts after the last entry of the previous page. An entry that must stay (a
//       value whose TTL was updated elsewhere, or a context beyond a gap) is revisited by the next
//       sweep, so the current sweep cannot loop on it.
//   sweep-3  The expiry index is read once per `expire_rest`, because its resolution is one minute.
//   sweep-4  Below the disk reserve no context is stripped, because that rewrites the record.
//
//   idle -timer-> expiry page -> keys -> (page was full: again) -> leftover page -> keys -> idle
//                 (before each page: -timer-> until the throttle admits it)
#include "core/repair/repair.h"

enum { PAGE = 128, INTERVAL_MS = 1000 };

static void rest(struct gr_node *node)
{
    gr_assert(node->sweep_pending == 0); // sweep-1
    node->sweep_phase = GR_SWEEP_IDLE;
    gr_timer_set(
        &node->timers, &node->sweep_timer, gr_instant_after(node->now, gr_span_ms(INTERVAL_MS)));
}

// The next page of this phase, as soon as it may be (sweep-2).
static void scan(struct gr_node *node)
{
    gr_assert(node->sweep_ticket == 0 && node->sweep_pending == 0); // sweep-1
    gr_assert(node->sweep_phase != GR_SWEEP_IDLE);
    if (!gr_work_begin(node, node->sweep_phase == GR_SWEEP_DUE ? GR_WORK_EXPIRY : GR_WORK_STRIP,
            &node->sweep_timer))
        return;
    struct gr_effect effect = {
        .type = GR_EFFECT_SCAN, .limit = PAGE, .wall = gr_expire_until(node)};
    if (node->sweep_full) {
        gr_assert(node->sweep_count > 0);
        effect.key = node->sweep_entry[node->sweep_count - 1].key;
        effect.due = node->sweep_entry[node->sweep_count - 1].due;
    }
    effect.ticket = node->sweep_ticket = gr_node_id(node);
    bool due = node->sweep_phase == GR_SWEEP_DUE;
    effect.scan = due ? GR_SCAN_DUE : GR_SCAN_LEFTOVER;
    effect.partition = due ? 0 : gr_leftover_present(node);
    gr_node_emit(node, &effect);
}

// The next partition in which left-over contexts may go.
static void next_leftover(struct gr_node *node)
{
    gr_assert(node->sweep_left <= node->ring->partitions);
    gr_assert(node->sweep_phase != GR_SWEEP_IDLE);
    node->sweep_full = false;
    for (; node->sweep_left > 0; node->sweep_left--) {
        uint32_t at = node->sweep_partition++ % node->ring->partitions;
        struct gr_partition *p = &node->partition[at];
        if (!p->strippable)
            continue;
        p->strippable = false;
        if (gr_clock_includes(&p->clock, &p->unlearned)) // floors-4
            gr_clock_deinit(&p->unlearned);
        p->awaited_count = 0; // whatever stays says again what it waits for
        node->sweep_left--;
        node->sweep_phase = GR_SWEEP_LEFTOVER;
        scan(node);
        return;
    }
    rest(node);
}

// What was being looked at was not looked at to its end.
static void look_again(struct gr_node *node)
{
    struct gr_partition *p = &node->partition[gr_leftover_present(node)];
    if (node->sweep_phase == GR_SWEEP_LEFTOVER)
        p->strippable = true;
}

static void keep_page(struct gr_node *node, const struct gr_event *event)
{
    gr_arena_clear(&node->sweep_arena);
    node->sweep_next = 0;
    node->sweep_count = event->entry_count;
    node->sweep_entry = gr_arena_array(&node->sweep_arena, struct gr_entry, event->entry_count);
    for (uint32_t i = 0; i < event->entry_count; i++)
        node->sweep_entry[i] =
            (struct gr_entry){.key = gr_key_copy(&node->sweep_arena, &event->entry[i].key),
                .due = event->entry[i].due};
}

static void give_up_page(struct gr_node *node)
{
    node->sweep_full = false;
    node->sweep_next = node->sweep_count;
    look_again(node);
}

// All keys of a page are done.
static void next(struct gr_node *node)
{
    gr_assert(node->sweep_phase != GR_SWEEP_IDLE);
    gr_assert(node->sweep_next == node->sweep_count);
    if (node->store != GR_OK)
        rest(node);
    else if (node->sweep_full)
        scan(node);
    else if (node->sweep_phase == GR_SWEEP_DUE) {
        node->sweep_due_at = gr_instant_after(node->now, node->config.expire_rest); // sweep-3
        node->sweep_left = node->ring->partitions; // each once, however fast its base moves
        next_leftover(node);
    } else
        next_leftover(node);
}

static void on_restripped(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    gr_assert(node->sweep_phase == GR_SWEEP_LEFTOVER); // sweep-1
    (void)durable;
    node->partition[op->partition].strippable |= err != GR_OK;
    gr_sweep_on_keyop(node);
}

static const struct gr_keyop_to to_sweep = {.stored = on_restripped};

static bool restrip(struct gr_node *node, const struct gr_entry *entry)
{
    gr_assert(node->sweep_phase == GR_SWEEP_LEFTOVER);
    struct gr_keyop *op = gr_keyop_new(node, GR_KEYOP_RESTRIP, &entry->key, 0);
    if (op == NULL)
        return false;
    op->to = &to_sweep;
    return gr_replica_submit(node, op) == GR_OK;
}

// sweep-1. What is left of the page, as far as it is admitted.
static void go_on(struct gr_node *node)
{
    gr_assert(node->sweep_pending > 0);
    bool due = node->sweep_phase == GR_SWEEP_DUE;
    while (node->sweep_next < node->sweep_count) {
        uint32_t index = node->sweep_next;
        if (due && !gr_expire_is_ours(node, &node->sweep_entry[index])) {
            node->sweep_next++;
            continue;
        }
        if (!gr_work_begin(node, node->sweep_phase == GR_SWEEP_DUE ? GR_WORK_EXPIRY : GR_WORK_STRIP,
                &node->sweep_timer))
            return;
        node->sweep_next++;
        node->sweep_pending++;
        if (due) {
            gr_expire_start(node, index);
        } else if (node->low_space || !restrip(node, &node->sweep_entry[index])) { // sweep-4
            node->sweep_pending--;
            give_up_page(node); // overload: this work waits for the next round
        }
    }
    gr_sweep_on_keyop(node);
}

void gr_sweep_timer(struct gr_node *node)
{
    gr_assert(node->sweep_next <= node->sweep_count);
    gr_assert(node->sweep_ticket == 0); // sweep-1
    if (node->sweep_next < node->sweep_count) {
        if (node->store != GR_OK)
            give_up_page(node);
        go_on(node);
        return;
    }
    if (node->store != GR_OK) {
        look_again(node);
        rest(node);
        return;
    }
    if (node->sweep_phase == GR_SWEEP_IDLE) {
        node->sweep_full = false;
        node->sweep_phase = GR_SWEEP_DUE;
        if (!gr_instant_reached(node->now, node->sweep_due_at)) {
            node->sweep_left = node->ring->partitions;
            next_leftover(node);
            return;
        }
    }
    scan(node);
}

bool gr_sweep_on_done(struct gr_node *node, const struct gr_event *event)
{
    if (event->ticket != node->sweep_ticket)
        return false;
    gr_assert(node->sweep_next == node->sweep_count);
    gr_assert(node->sweep_pending == 0 && node->sweep_phase != GR_SWEEP_IDLE); // sweep-1
    node->sweep_ticket = 0;
    if (event->status != GR_OK) {
        look_again(node);
        rest(node);
        return true;
    }
    node->sweep_full = event->entry_count >= PAGE;
    node->sweep_pending = 1; // this page itself, so that its end is noticed once
    keep_page(node, event);
    go_on(node);
    return true;
}

void gr_sweep_on_keyop(struct gr_node *node)
{
    gr_assert(node->sweep_pending > 0);
    if (--node->sweep_pending == 0)
        next(node);
}

void gr_sweep_init(struct gr_node *node)
{
    // Nodes that start together do not sweep together.
    int64_t ms = (int64_t)gr_random_below(&node->random, INTERVAL_MS) + 1;
    gr_timer_set(&node->timers, &node->sweep_timer, gr_instant_after(node->now, gr_span_ms(ms)));
}
