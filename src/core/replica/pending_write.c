// Makes a write that takes several batches (steps.c) atomic for readers and across a crash (§4.5).
//
//   pending_write-1  From the first batch to the last the key is hidden. All its readers wait, also
//       those of repair. Other writers wait for the latch.
//   pending_write-2  The write is stored in pending rows before its first batch, and the rows are deleted after
//       the last. A node that starts with all its rows hides the key and repeats all steps. If rows are
//       missing, no step has begun, and the write is discarded.
//   pending_write-3  A pending write is not given up. If the store fails, it is tried again. Only the
//       removal of its partition ends it.
//   pending_write-4  An element is stored without the write's own dot in its context, as if the clock
//       had that dot already. Otherwise every row would be written a second time to strip it.
//   pending_write-5  A peer whose request waits for the key is told that the write makes progress, so that
//       the request continues after its timeout (call-1).
//
// Owns: node->paused.
#include "core/replica/replica.h"

enum { RETRY_MS = 100, REPORTS_PER_TIMEOUT = 4 };

static void hide(struct gr_node *node, struct gr_keyop *op)
{
    gr_assert(!op->hides);
    op->hides = true;
    if (op->latch->holder != op)
        return;
    op->latch->is_hidden = true;
    node->hidden++;
}

static void show(struct gr_node *node, struct gr_keyop *op)
{
    struct gr_latch *latch = op->latch;
    op->hides = false;
    if (latch->holder != op || !latch->is_hidden)
        return;
    latch->is_hidden = false;
    node->hidden--;
    for (struct gr_list_node *link; (link = gr_list_take(&latch->waiting)) != NULL;)
        gr_replica_read(node, GR_CONTAINER(link, struct gr_keyop, link));
}

static void remove_rows(struct gr_node *node, struct gr_keyop *op)
{
    struct gr_pending_row last = {.key = op->key, .index = op->pending_rows - 1};
    struct gr_store_write write = {.number = ++node->writes,
        .partition = op->partition,
        .pending = &last,
        .pending_remove = true,
        .sync = gr_keyop_wants_sync(node, op)};
    op->write_number = write.number;
    op->is_pending = false;
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_WRITE, .write = &write});
}

// pending_write-2.
bool gr_pending_write_store(struct gr_node *node, struct gr_keyop *op)
{
    uint32_t total = gr_record_elements(&op->incoming);
    bool has_rows = op->hides ? op->is_pending && op->pending_next < total
                              : (op->dot.counter != 0 || op->is_repair);
    if (!op->hides)
        hide(node, op);
    if (!has_rows)
        return true;
    gr_assert(node->store == GR_OK);
    gr_probe(&node->probes, GR_PROBE_WRITE_PENDING);
    struct gr_pending_row row = {.key = op->key,
        .dot = op->dot,
        .slice = gr_wide_write_slice(
            &node->scratch, &op->incoming, op->pending_next, node->config.batch_elements),
        .index = op->pending_rows++};
    op->pending_next += gr_record_elements(&row.slice);
    op->is_pending = true;
    row.is_last = op->pending_next == total;
    struct gr_store_write write = {
        .number = ++node->writes, .partition = op->partition, .pending = &row};
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_WRITE, .write = &write});
    return row.is_last;
}

static void pause_for(struct gr_node *node, struct gr_keyop *op, int64_t ms)
{
    gr_list_append(&node->paused, &op->link);
    if (node->pending_timer.place == 0)
        gr_timer_set(
            &node->timers, &node->pending_timer, gr_instant_after(node->now, gr_span_ms(ms)));
}

void gr_pending_write_pause(struct gr_node *node, struct gr_keyop *op)
{
    pause_for(node, op, GR_WIDE_WRITE_PAUSE_MS);
}

// A peer has requested the operation itself, or has forwarded the command that it belongs to.
static void report_to_requester(struct gr_node *node, const struct gr_keyop *op)
{
    struct gr_span interval = {node->config.read_timeout.ns / REPORTS_PER_TIMEOUT};
    struct gr_map_node *link = gr_map_first(&node->calls, op->call);
    const struct gr_call *call = link == NULL ? NULL : GR_CONTAINER(link, struct gr_call, by_id);
    if (op->peer_call != 0)
        gr_reach_report_progress(node, op->peer, interval);
    else if (call != NULL)
        gr_reach_report_progress(node, gr_asker_member(node, &call->asker), interval);
}

void gr_pending_write_report(struct gr_node *node, const struct gr_latch *latch)
{
    gr_assert(latch->is_hidden && latch->holder != NULL);
    report_to_requester(node, latch->holder);
    const struct gr_list *lists[] = {&latch->waiting, &latch->queue, &latch->blocked};
    for (size_t i = 0; i < GR_COUNT(lists); i++)
        for (struct gr_list_node *link = lists[i]->first; link != NULL; link = link->after)
            report_to_requester(node, GR_CONTAINER(link, struct gr_keyop, link));
}

bool gr_pending_write_end(struct gr_node *node, struct gr_keyop *op, enum gr_err err)
{
    bool is_over = node->store == GR_OK && (err == GR_OK || !gr_holder_has(node, op->partition));
    if (op->is_pending && !is_over) { // pending_write-3
        pause_for(node, op, RETRY_MS);
        return false;
    }
    if (op->is_pending)
        remove_rows(node, op);
    show(node, op);
    return true;
}

// pending_write-4. A stored context might cover the dot, and would be needed if the step is repeated.
// Scans do not wait for the write, but they show no element of a paged key.
struct gr_record gr_pending_write_strip(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *stored, const struct gr_record *after)
{
    const struct gr_clock *clock = &node->partition[op->partition].clock;
    bool strips = op->is_pending && !op->is_repair && op->step == GR_STEP_SLICES &&
                  gr_record_is_paged(stored) && gr_record_is_paged(after);
    for (uint32_t i = 0; i < gr_record_elements(stored) && strips; i++)
        strips = !gr_context_covers(&stored->folder->element[i].record.context, &op->dot) ||
                 gr_record_find(&stored->folder->element[i].record, &op->dot) != NULL;
    struct gr_record stripped = gr_record_strip(&node->scratch, after, clock);
    if (!strips)
        return stripped;
    struct gr_clock later = gr_clock_copy(clock);
    (void)gr_clock_add(&later, &op->dot);
    stripped.folder = gr_folder_strip(&node->scratch, after, &later);
    gr_clock_deinit(&later);
    return stripped;
}

static void on_stored(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    (void)node, (void)op, (void)err, (void)durable;
}

static struct gr_keyop *begin_loading(struct gr_node *node, const struct gr_pending_row *row)
{
    static const struct gr_keyop_to to_nobody = {.stored = on_stored};
    struct gr_keyop *op = gr_keyop_force(node, GR_KEYOP_DELTA, &row->key, 0);
    op->to = &to_nobody;
    op->dot = row->dot;
    op->is_repair = row->dot.counter == 0;
    op->step = GR_STEP_KEPT;
    op->is_pending = op->is_torn = true;
    op->latch = gr_latch_of(node, &op->key);
    op->latch->holder = op;
    node->memory += op->arena.bytes;
    hide(node, op);
    pause_for(node, op, 0);
    return op;
}

void gr_pending_write_load(struct gr_node *node, const struct gr_pending_row *row)
{
    const struct gr_latch *latch = gr_latch_find(node, &row->key);
    struct gr_keyop *op = latch != NULL ? latch->holder : begin_loading(node, row);
    size_t before = op->arena.bytes;
    struct gr_wide_write whole = {op->incoming, op->index};
    bool follows =
        row->index == op->pending_rows && op->pending_next == gr_record_elements(&op->incoming) &&
        gr_dot_equal(&row->dot, &op->dot) && gr_wide_write_add(&op->arena, &whole, &row->slice, 0);
    op->incoming = whole.record;
    op->index = whole.capacity;
    op->pending_rows = row->index + 1;
    op->pending_next = follows ? gr_record_elements(&op->incoming) : UINT32_MAX;
    op->is_torn = !(follows && row->is_last);
    if (!op->is_torn)
        op->scope = gr_steps_scope(node, &op->arena, &op->incoming);
    node->memory += op->arena.bytes - before;
}

// pending_write-2.
void gr_pending_write_discard(struct gr_node *node, struct gr_keyop *op)
{
    struct gr_latch *latch = op->latch;
    if (node->store == GR_OK)
        remove_rows(node, op);
    show(node, op);
    gr_keyop_free(node, op);
    latch->holder = NULL;
}
