// Hinted handoff: stores writes for an unreachable owner, and delivers them when it is back (§4.6).
//
// A hint is one write as it was sent: the new sibling, its dot, and the writer's context. A hint is
// immutable. A fallback node can therefore store it without reading anything, and the owner's
// acknowledgement refers to exactly that write.
//
//   hint-1  A hint is deleted in only two cases: its write is on the owner's disk (a durable ACK of
//       the delivery), or its target has stopped being an owner and it has been stored again for
//       all current owners (hint-7). A hint is never deleted because of its age.
//   hint-2  The causal history in a hint consists of the writer's context and single dots. The
//       fallback node never adds a range, because it has no clock for the partition. The owner
//       learns each dot together with the record that the dot identifies.
//   hint-3  A node rejects a new hint that would exceed hint_bytes_max. It never drops a stored
//       hint to free space.
//   hint-4  In a get, a fallback node votes in place of an owner only if it has a hint for the key.
//       Hints that follow from a degraded read are merged, but do not vote (degraded-5).
//   hint-5  At most one page of hints per owner is in flight, and each page starts only when the
//       throttle admits it (§6.5). A hint whose delivery fails is kept and retried.
//   hint-6  Release 0.1.0 could execute a put twice and leave two hints on one node, one of them
//       marked `stood_in`. They have the same dot but different contexts. They are separate hints,
//       and neither replaces the other.
//   hint-7  After a ring change every hint is examined once. If its target is not an owner of the
//       partition in the new ring, the hint is first stored for all current owners, and only then
//       deleted for that target.
//   hint-8  If this node owns the partition of a hint but does not hold it yet, it also stores the
//       hint for itself and applies it locally like any write. Once the node holds the partition,
//       no get asks it for hints.
//   hint-9  A node stores a hint even if its own ring names other owners, because the coordinator may
//       have no other node for its quorum. hint-7 then corrects the target.
//   hint-10  A node that returns has empty caches, and its reads queue behind the hints of all senders.
//       The first page on a link is therefore small. The size halves if a page takes half of the
//       throttle's target longer than the fastest one, or if this node is strained (throttle-13). Otherwise it grows
//       by PAGE_HINTS_STEP, because doubling would outrun the throttle's measurement. The credit that the writes of
//       the outage have earned (throttle-8) lapses, because all senders would spend it at once.
//
//   per owner:  idle --link up, hint stored--> timer, admitted -> page -> deltas -> acks -> page
//                ^                                                '-- all failed: RETRY_MS --'
//                +-- no hints left
//
// hint_read.c serves stored hints to gets.
//
// Owns: node->owed, and one call for each hint in flight. Limits: one page in flight per owner;
// hint_bytes_max bytes of stored hints.
#include "core/request/coordinate.h"

enum { PAGE_HINTS_MIN = 32, PAGE_HINTS_STEP = 8, RETRY_MS = 1000, SPREAD_MS = 200, ROW_BYTES = 64 };

// One hint on its way to its owner.
struct delivery {
    struct gr_call call;
    struct gr_hint hint; // without its record
    size_t bytes;
};

size_t gr_hint_bytes(const struct gr_hint *hint)
{
    size_t dots = hint->record.context.vv_count + hint->record.context.cloud_count;
    return ROW_BYTES * (1 + (size_t)gr_record_elements(&hint->record)) + hint->key.key.size +
           hint->key.bucket.size + gr_record_value_bytes(&hint->record) +
           dots * sizeof(struct gr_dot);
}

struct gr_owed *gr_hint_owed(struct gr_node *node, uint64_t owner)
{
    for (uint32_t i = 0; i < node->owed_count; i++)
        if (node->owed[i]->owner == owner)
            return node->owed[i];
    node->owed = gr_hook_memory(node->owed, (node->owed_count + 1) * sizeof(void *));
    struct gr_owed *owed = gr_hook_memory(NULL, sizeof *owed);
    *owed = (struct gr_owed){
        .owner = owner, .place = gr_ring_find(node->ring, owner), .timer.kind = GR_TIMER_HINTS};
    node->owed[node->owed_count++] = owed;
    return owed;
}

// ---- keeping -------------------------------------------------------------------------------

static bool is_up(const struct gr_node *node, const struct gr_owed *owed)
{
    return owed->place >= 0 && gr_node_peer_up(node, (uint16_t)owed->place);
}

// There is something to do for it: it is there, or what it is owed may be owed to others now.
static bool is_due(const struct gr_node *node, const struct gr_owed *owed)
{
    return owed->count > 0 && (is_up(node, owed) || owed->misaddressed);
}

static void deliver_soon(struct gr_node *node, struct gr_owed *owed, int64_t ms)
{
    gr_assert(owed->ticket == 0 || owed->sent == 0); // hint-5
    bool under_way = owed->ticket != 0 || owed->sent > 0 || owed->timer.place != 0;
    if (is_due(node, owed) && !under_way)
        gr_timer_set(&node->timers, &owed->timer, gr_instant_after(node->now, gr_span_ms(ms)));
}

static bool has_room(struct gr_node *node, size_t bytes)
{
    bool fits = node->hint_bytes + bytes <= node->config.hint_bytes_max;
    if (!fits) {
        gr_probe(&node->probes, GR_PROBE_HINT_FULL);
        node->stats.hints_refused++;
    }
    return fits;
}

// 0 is none.
static struct gr_wall earlier(struct gr_wall a, struct gr_wall b)
{
    return a.ms == 0 || b.ms < a.ms ? b : a;
}

// Whom it is owed to owns the partition.
static bool is_owed(const struct gr_node *node, const struct gr_owed *owed, uint32_t partition)
{
    return owed->place >= 0 && gr_ring_position(node->ring, partition, (uint16_t)owed->place) >= 0;
}

// hint-8.
static bool is_own_too(const struct gr_node *node, const struct gr_owed *owed, uint32_t partition)
{
    return owed->place != node->config.self && gr_holder_owns(node, partition) &&
           !node->partition[partition].held;
}

// What is kept now was sent by one who goes by another ring, or is of a partition that is to be
// held here: all that is owed there is looked at once more.
static void note_misaddressed(
    struct gr_node *node, struct gr_owed *owed, const struct gr_hint *hint)
{
    uint32_t partition = gr_ring_partition(node->ring, hint->key.slot);
    if (is_owed(node, owed, partition) && !is_own_too(node, owed, partition))
        return;
    owed->misaddressed = true;
    owed->whole = false;
}

// The least number of an actor that the hint names: a touch names that of the value too.
static uint64_t oldest_of(const struct gr_hint *hint)
{
    uint64_t oldest = gr_actor_number(hint->dot.actor);
    for (struct gr_siblings all = {.of = &hint->record}; gr_siblings_next(&all);)
        oldest = GR_MIN(oldest, gr_actor_number(all.at->dot.actor));
    return GR_MAX(oldest, 1);
}

void gr_hint_loaded(struct gr_node *node, const struct gr_hint *hint)
{
    gr_horizon_kept(node, oldest_of(hint));
    gr_floors_tray(node, hint);
    gr_hint_filter_add(node, &hint->key);
}

// All have gone: none names an actor any more.
static void note_gone(struct gr_node *node)
{
    uint64_t count = 0;
    for (uint32_t i = 0; i < node->owed_count; i++)
        count += node->owed[i]->count;
    if (count == 0)
        gr_hint_filter_clear(node);
    if (count > 0)
        return;
    node->horizon.oldest = UINT64_MAX;
    gr_floors_tray_empty(node);
}

static void count_kept(struct gr_node *node, const struct gr_hint *hint)
{
    gr_assert(node->store == GR_OK); // what is counted is written
    struct gr_owed *owed = gr_hint_owed(node, hint->owner);
    size_t bytes = gr_hint_bytes(hint);
    owed->count++;
    gr_hint_loaded(node, hint);
    note_misaddressed(node, owed, hint);
    owed->oldest = earlier(owed->oldest, hint->since);
    owed->walked = earlier(owed->walked, hint->since); // the walk may have passed its place
    owed->bytes += bytes;
    owed->fresh = true;
    node->hint_bytes += bytes;
    node->stats.hints_kept++;
    deliver_soon(node, owed, RETRY_MS); // it may only have been slow
}

static void emit(struct gr_node *node, struct gr_store_write *write)
{
    gr_assert(node->store == GR_OK);
    write->number = ++node->writes;
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_WRITE, .write = write});
}

// Keeps hints, and acknowledges that as the cluster's mode says (durability.c).
static void emit_kept(struct gr_node *node, struct gr_keyop *op, struct gr_store_write *write)
{
    gr_assert(write->hint_count > 0 && !write->hint_remove);
    write->sync = gr_keyop_wants_sync(node, op);
    emit(node, write);
}

static void wait_for_store(struct gr_node *node, struct gr_keyop *op)
{
    gr_assert(op->kind == GR_KEYOP_HINT);
    node->memory += op->arena.bytes;
    op->write_number = node->writes;
    gr_keyop_wait(node, op);
}

static uint64_t owner_id(const struct gr_node *node, uint32_t partition, uint8_t position)
{
    gr_assert(position < node->ring->n);
    return node->ring->member[gr_ring_owners(node->ring, partition)[position]].id;
}

static const struct gr_keyop_to to_peer = {.stored = gr_keyop_tell_ack};

static enum gr_err keep(struct gr_node *node, const struct gr_message *message,
    const struct gr_keyop_to *to, uint16_t peer, uint64_t call)
{
    const struct gr_msg_delta *delta = &message->delta;
    gr_assert(delta->owed_to != node->ring->member[node->config.self].id);
    struct gr_hint hint = {
        .owner = delta->owed_to,
        .key = message->key,
        .dot = delta->dot,
        .since = node->wall,
        .degraded = delta->degraded,
        .record = delta->record,
    };
    if (node->store != GR_OK)
        return node->store;
    if (!gr_delta_is_sound(delta))
        return GR_ERR_INVALID;
    if (gr_replica_lacks_space(node, &delta->record, &GR_RECORD_NOTHING))
        return GR_ERR_NO_SPACE;
    if (!gr_horizon_takes(node, hint.dot.actor))
        return GR_ERR_BUSY;
    if (!has_room(node, gr_hint_bytes(&hint)))
        return GR_ERR_HINTS_FULL;
    struct gr_keyop *op = gr_keyop_new(node, GR_KEYOP_HINT, &message->key, 0);
    if (op == NULL)
        return GR_ERR_BUSY;
    op->to = to;
    op->peer = peer;
    op->peer_call = message->id;
    op->call = call;
    op->durable = delta->must_sync;
    count_kept(node, &hint);
    gr_assert(node->hint_bytes <= node->config.hint_bytes_max); // hint-3
    emit_kept(node, op,
        &(struct gr_store_write){.partition = op->partition, .hint = &hint, .hint_count = 1});
    wait_for_store(node, op);
    return GR_OK;
}

enum gr_err gr_hint_keep(struct gr_node *node, const struct gr_message *delta,
    const struct gr_keyop_to *to, uint64_t call)
{
    return keep(node, delta, to, node->config.self, call);
}

// ---- delivering ----------------------------------------------------------------------------

// A page has about GR_PAGE_BYTES, so that requests on the link do not wait long behind it. Its calls
// leave most of calls_max to clients.
static uint32_t page_hints(const struct gr_node *node, const struct gr_owed *owed)
{
    gr_assert(owed->count > 0);
    uint32_t free_calls = node->config.calls_max - GR_MIN(node->call_count, node->config.calls_max);
    uint32_t most = GR_MIN(node->config.index_page_rows / 4, free_calls / 32);
    if (is_up(node, owed))
        most = GR_MIN(most, owed->window);
    uint64_t fitting = GR_PAGE_BYTES / GR_MAX(owed->bytes / owed->count, ROW_BYTES) + 1;
    return (uint32_t)GR_MIN(fitting, GR_MAX(most, PAGE_HINTS_MIN));
}

static void scan_page(struct gr_node *node, struct gr_owed *owed)
{
    gr_assert(owed->ticket == 0 && owed->sent == 0); // hint-5
    gr_assert(owed->cursor < GR_CURSOR_END);
    owed->fresh = false;
    owed->from = owed->cursor;
    owed->ticket = gr_node_id(node);
    gr_node_emit(node, &(struct gr_effect){
                           .type = GR_EFFECT_SCAN,
                           .scan = GR_SCAN_HINTS,
                           .ticket = owed->ticket,
                           .owner = owed->owner,
                           .cursor = owed->cursor,
                           .limit = page_hints(node, owed),
                       });
}

void gr_hint_timer(struct gr_node *node, struct gr_timer *timer)
{
    struct gr_owed *owed = GR_CONTAINER(timer, struct gr_owed, timer);
    gr_assert(owed->ticket == 0 && owed->sent == 0);
    if (!is_due(node, owed))
        return;
    if (node->store != GR_OK)
        deliver_soon(node, owed, RETRY_MS);
    else if (gr_work_begin_scan(node, GR_WORK_HINTS, GR_PAUSE_NONE, GR_SLICE_BYTES, timer))
        scan_page(node, owed);
}

// hint-10.
static void adapt_window(const struct gr_node *node, struct gr_owed *owed)
{
    int64_t ns = GR_MAX(node->now.ns - owed->sent_at.ns, 1);
    owed->fastest.ns = owed->fastest.ns == 0 ? ns : GR_MIN(owed->fastest.ns, ns);
    uint32_t window = GR_MAX(owed->window, PAGE_HINTS_MIN);
    bool is_slow =
        ns - owed->fastest.ns > node->throttle.config.target.ns / 2 || node->throttle.is_strained;
    owed->window =
        is_slow ? window / 2 : GR_MIN(window + PAGE_HINTS_STEP, node->config.index_page_rows / 4);
}

// All of a page have been answered.
static void page_done(struct gr_node *node, struct gr_owed *owed)
{
    gr_assert(owed->ticket == 0 && owed->sent == 0); // hint-5
    gr_assert(owed->cursor >= owed->from);
    bool stuck = (owed->failed > 0 || !is_up(node, owed)) && !owed->stored;
    bool failed = owed->failed > 0;
    if (owed->stored)
        adapt_window(node, owed);
    owed->failed = 0;
    owed->stored = false;
    if (stuck && owed->cursor == owed->from) {
        // One cursor value fills pages that fail: what is behind it must not wait for ever.
        owed->cursor++;
        owed->walked = earlier(owed->walked, owed->oldest);
    }
    if (owed->cursor >= GR_CURSOR_END) { // the walk has met all that were there when it began
        owed->cursor = 0;
        owed->oldest = owed->count == 0 ? (struct gr_wall){0} : owed->walked;
        owed->walked = (struct gr_wall){0};
        owed->misaddressed &= !owed->whole;
        owed->whole = owed->misaddressed; // the next walk is one over all of them
    }
    deliver_soon(node, owed, stuck && (failed || !owed->misaddressed) ? RETRY_MS : 0);
}

static void end_delivery(struct gr_node *node, struct delivery *delivery, bool failed)
{
    struct gr_owed *owed = gr_hint_owed(node, delivery->hint.owner);
    gr_assert(owed->sent > 0);
    gr_assert(owed->ticket == 0); // hint-5
    owed->sent--;
    owed->failed += failed;
    owed->stored |= !failed;
    if (failed) {
        gr_probe(&node->probes, GR_PROBE_HINT_FAILED);
        owed->walked = earlier(owed->walked, delivery->hint.since);
    }
    gr_call_free(node, &delivery->call);
    if (owed->sent == 0)
        page_done(node, owed);
}

// hint-1: the owner has it.
static void forget(struct gr_node *node, const struct delivery *delivery)
{
    struct gr_owed *owed = gr_hint_owed(node, delivery->hint.owner);
    gr_assert(owed->sent > 0);
    owed->count -= owed->count > 0;
    if (owed->count == 0)
        owed->oldest = (struct gr_wall){0};
    note_gone(node);
    owed->bytes -= GR_MIN(owed->bytes, delivery->bytes);
    node->hint_bytes -= GR_MIN(node->hint_bytes, delivery->bytes);
    node->stats.hints_delivered++;
    emit(node, &(struct gr_store_write){
                   .partition = gr_ring_partition(node->ring, delivery->hint.key.slot),
                   .hint = &delivery->hint,
                   .hint_count = 1,
                   .hint_remove = true,
                   .sync = node->config.durability == GR_DURABILITY_COMMIT,
               });
}

void gr_hint_on_ack(struct gr_node *node, struct gr_call *call, const struct gr_message *message)
{
    gr_assert(call->kind == GR_CALL_HINT);
    struct delivery *delivery = (struct delivery *)call;
    bool stored = message->status == GR_OK;
    if (stored && !message->ack.durable)
        return; // another one follows when it is
    bool keeps = !stored || node->store != GR_OK;
    if (!keeps) {
        gr_probe(&node->probes, GR_PROBE_HINT_DELIVERED);
        if (GR_RULE(node, HINT_EARLY))
            forget(node, delivery);
    }
    end_delivery(node, delivery, keeps);
}

void gr_hint_failed(struct gr_node *node, struct gr_call *call)
{
    gr_assert(call->kind == GR_CALL_HINT);
    end_delivery(node, (struct delivery *)call, true);
}

void gr_hint_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer)
{
    gr_assert(call->kind == GR_CALL_HINT);
    if (((struct delivery *)call)->hint.owner == node->ring->member[peer].id)
        gr_hint_failed(node, call);
}

static void on_own_stored(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool durable)
{
    gr_assert(op->kind == GR_KEYOP_DELTA && op->durable); // hint-1
    struct gr_call *delivery = gr_call_find(node, GR_CALL_HINT, op->call);
    struct gr_message ack = {.type = GR_MSG_ACK, .status = err, .ack.durable = durable};
    if (delivery != NULL)
        gr_hint_on_ack(node, delivery, &ack);
}

static const struct gr_keyop_to to_self = {.stored = on_own_stored};

// A hint that is owed to this node, of a partition that it owns by now: it is an ordinary write.
static void apply_here(struct gr_node *node, struct delivery *delivery, const struct gr_hint *hint)
{
    gr_assert(gr_holder_owns(node, gr_ring_partition(node->ring, hint->key.slot)));
    struct gr_keyop *op =
        gr_keyop_new(node, GR_KEYOP_DELTA, &hint->key, gr_record_value_bytes(&hint->record));
    if (op == NULL) {
        gr_hint_failed(node, &delivery->call);
        return;
    }
    gr_probe(&node->probes, GR_PROBE_HINT_OWN);
    op->to = &to_self;
    op->call = delivery->call.id;
    op->durable = true;
    op->dot = hint->dot;
    op->incoming = gr_record_copy(&op->arena, &hint->record, false);
    if (gr_replica_submit(node, op) != GR_OK)
        gr_hint_failed(node, &delivery->call); // the queue of its key is full
}

// hint-7. In two writes, in this order: a crash between the two leaves one hint too many.
static void reroute(struct gr_node *node, struct gr_owed *owed, const struct gr_hint *hint)
{
    uint32_t partition = gr_ring_partition(node->ring, hint->key.slot);
    gr_assert(!is_owed(node, owed, partition)); // hint-7
    uint8_t n = node->ring->n;
    struct gr_hint *kept = gr_arena_array(&node->scratch, struct gr_hint, n);
    gr_probe(&node->probes, GR_PROBE_HINT_REROUTED);
    for (uint8_t i = 0; i < n; i++) {
        kept[i] = *hint;
        kept[i].owner = owner_id(node, partition, i);
        count_kept(node, &kept[i]);
    }
    bool sync = node->config.durability == GR_DURABILITY_COMMIT;
    emit(node, &(struct gr_store_write){
                   .partition = partition, .hint = kept, .hint_count = n, .sync = sync});
    size_t bytes = gr_hint_bytes(hint);
    owed->count -= owed->count > 0;
    note_gone(node);
    owed->bytes -= GR_MIN(owed->bytes, bytes);
    node->hint_bytes -= GR_MIN(node->hint_bytes, bytes);
    emit(node, &(struct gr_store_write){.partition = partition,
                   .hint = hint,
                   .hint_count = 1,
                   .hint_remove = true,
                   .sync = sync});
}

// hint-8.
static void keep_own(struct gr_node *node, const struct gr_hint *hint)
{
    struct gr_hint own = *hint;
    own.owner = node->ring->member[node->config.self].id;
    gr_assert(hint->owner != own.owner); // hint-8
    count_kept(node, &own);
    emit(node, &(struct gr_store_write){.partition = gr_ring_partition(node->ring, hint->key.slot),
                   .hint = &own,
                   .hint_count = 1});
}

static void send(struct gr_node *node, const struct gr_hint *hint)
{
    struct gr_owed *owed = gr_hint_owed(node, hint->owner);
    gr_assert(owed->place >= 0);
    struct gr_asker nobody = {.kind = GR_ASKER_CLIENT};
    struct delivery *delivery =
        gr_call_new(node, GR_CALL_HINT, sizeof *delivery, &nobody, node->config.write_timeout);
    delivery->hint = *hint;
    delivery->hint.key = gr_key_copy(&delivery->call.arena, &hint->key);
    delivery->hint.record = GR_RECORD_NOTHING;
    delivery->bytes = gr_hint_bytes(hint);
    gr_call_account(node, &delivery->call);
    gr_timer_set(&node->timers, &delivery->call.timer, delivery->call.deadline);
    struct gr_message message = {.type = GR_MSG_DELTA,
        .id = delivery->call.id,
        .deadline_ms = gr_node_remaining_ms(node, delivery->call.deadline),
        .key = hint->key,
        .delta = {
            .record = hint->record,
            .dot = hint->dot,
            .must_sync = true, // durability-2: the hint is forgotten for it
        }};
    owed->sent++;
    if (owed->place == node->config.self)
        apply_here(node, delivery, hint);
    else if (!gr_node_send(node, (uint16_t)owed->place, &message))
        gr_hint_failed(node, &delivery->call);
    else if (!GR_RULE(node, HINT_EARLY) && node->store == GR_OK)
        forget(node, delivery);
}

static void deal_with(struct gr_node *node, struct gr_owed *owed, const struct gr_hint *hint)
{
    gr_assert(owed->sent > 0);
    uint32_t partition = gr_ring_partition(node->ring, hint->key.slot);
    bool owns = is_owed(node, owed, partition);
    size_t bytes = gr_hint_bytes(hint);
    gr_work_pay(
        node, GR_WORK_HINTS, GR_MAX(bytes, GR_RECORD_COST), owns && is_up(node, owed) ? bytes : 0);
    owed->whole = owed->whole && node->store == GR_OK;
    if (!owns && node->store == GR_OK && GR_RULE(node, HINT_ASTRAY)) {
        reroute(node, owed, hint);
        return;
    }
    if (owed->misaddressed && is_own_too(node, owed, partition) && node->store == GR_OK)
        keep_own(node, hint);
    if (owns && is_up(node, owed))
        send(node, hint);
    else
        owed->walked = earlier(owed->walked, hint->since);
}

static void on_page(struct gr_node *node, struct gr_owed *owed, const struct gr_event *event)
{
    gr_assert(owed->sent == 0); // hint-5
    gr_assert(owed->failed == 0 && !owed->stored);
    owed->ticket = 0;
    if (event->status != GR_OK) {
        if (!owed->unreadable)
            gr_node_log(
                node, "hinted handoff will be retried: hints cannot be read from the store");
        owed->unreadable = true;
        deliver_soon(node, owed, RETRY_MS);
        return;
    }
    bool from_start = owed->cursor == 0;
    owed->unreadable = false;
    owed->cursor = event->cursor;
    if (from_start && event->hint_count == 0 && !owed->fresh) { // there is nothing, surely
        node->hint_bytes -= GR_MIN(node->hint_bytes, owed->bytes);
        *owed = (struct gr_owed){.owner = owed->owner,
            .place = owed->place,
            .timer.kind = GR_TIMER_HINTS}; // none misaddressed
        note_gone(node);                   // a hint that was stored twice was counted twice
        return;
    }
    owed->sent_at = node->now;
    owed->sent = 1; // this page itself, so that its end is noticed once
    for (uint32_t i = 0; i < event->hint_count; i++)
        deal_with(node, owed, &event->hint[i]);
    if (--owed->sent == 0)
        page_done(node, owed);
}

static void check_owed(const struct gr_node *node)
{
    uint64_t bytes = 0;
    for (uint32_t i = 0; i < node->owed_count; i++) {
        const struct gr_owed *owed = node->owed[i];
        gr_assert(owed->count > 0 || owed->bytes == 0);
        gr_assert(owed->ticket == 0 || owed->sent == 0); // hint-5
        gr_assert(owed->failed == 0 || owed->sent > 0);
        bytes += owed->bytes;
    }
    gr_assert(bytes == node->hint_bytes);
}

void gr_hint_on_ring(struct gr_node *node)
{
    check_owed(node);
    for (uint32_t i = 0; i < node->owed_count; i++) {
        struct gr_owed *owed = node->owed[i];
        owed->place = gr_ring_find(node->ring, owed->owner);
        owed->misaddressed = true;
        owed->whole = owed->cursor == 0 && owed->ticket == 0 && owed->sent == 0;
        deliver_soon(node, owed, 0);
    }
}

bool gr_hint_own_pending(const struct gr_node *node)
{
    uint64_t own = node->ring->member[node->config.self].id;
    for (uint32_t i = 0; i < node->owed_count; i++) {
        const struct gr_owed *owed = node->owed[i];
        if (owed->count > 0 && (owed->misaddressed || owed->owner == own))
            return true;
    }
    return false;
}

void gr_hint_on_link(struct gr_node *node, uint16_t peer)
{
    gr_assert(node->peer[peer].up);
    // Those who stood in for a node that is back do not all begin at once.
    struct gr_owed *owed = gr_hint_owed(node, node->ring->member[peer].id);
    owed->window = 0; // hint-10
    owed->fastest.ns = 0;
    if (owed->count > 0)
        node->throttle.credit[GR_WORK_HINTS] = 0;
    deliver_soon(node, owed, (int64_t)gr_random_below(&node->random, SPREAD_MS));
}

// ---- events --------------------------------------------------------------------------------

bool gr_hint_on_done(struct gr_node *node, const struct gr_event *event)
{
    gr_assert(event->ticket != 0); // or it would be of all who wait for none
    if (gr_hint_read_on_done(node, event))
        return true;
    for (uint32_t i = 0; i < node->owed_count; i++) {
        if (node->owed[i]->ticket != event->ticket)
            continue;
        on_page(node, node->owed[i], event);
        return true;
    }
    return false;
}

void gr_hint_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    bool reads = message->type == GR_MSG_READ;
    uint64_t owed_to = reads ? message->read.owed_to : message->delta.owed_to;
    gr_assert(owed_to != 0);
    uint32_t partition = gr_ring_partition(node->ring, message->key.slot);
    int owner = gr_ring_find(node->ring, owed_to);
    bool owes = owner >= 0 && owner != node->config.self;
    if (reads) // hint-9
        owes = owes && gr_ring_position(node->ring, partition, (uint16_t)owner) >= 0 &&
               !gr_holder_owns(node, partition);
    enum gr_err err = owes ? GR_OK : GR_ERR_NOT_OWNER;
    if (owes)
        err = reads ? gr_hint_show(node, peer, message) : keep(node, message, &to_peer, peer, 0);
    if (err == GR_OK)
        return;
    struct gr_message refusal = {
        .type = reads ? GR_MSG_STATE : GR_MSG_ACK, .id = message->id, .status = err};
    (void)gr_node_send(node, peer, &refusal);
}

// ---- beginning and end ---------------------------------------------------------------------

void gr_hint_deinit(struct gr_node *node)
{
    gr_hint_reads_deinit(node);
    for (uint32_t i = 0; i < node->owed_count; i++) {
        gr_timer_stop(&node->timers, &node->owed[i]->timer);
        gr_hook_memory(node->owed[i], 0);
    }
    gr_hook_memory(node->owed, 0);
}
