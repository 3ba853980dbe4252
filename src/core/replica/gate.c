// Orders plain reads and writes with the commands of their key, at its coordinator (§4.5).
//
// A plain write takes effect when it gets its dot here, and a read when it is answered here. The node that has received
// the write sends it afterwards, so the key is reserved in between.
//
//   gate-1  A dot reserves its key until the write arrives, for at most failover_timeout. Commands and reads wait for
//       that. Other dots do not (dots-2), unless the reservation is exclusive (run-1).
//   gate-2  A request for a dot waits for the key's lock, and for its agreed write.
//   gate-3  So does a read, unless the lock's transaction only reads. A former coordinator makes every read wait for
//       its reservations, because its successor does not know them.
//   gate-4  When the key becomes free, all waiting reads run, then all requests for a dot, and then one command. No kind
//       of request can therefore starve another.
//   gate-5  A waiting request gets NOTICES_PER_TIMEOUT notices per failover_timeout, and one for a dot gets the first at
//       once. That needs the lock of a live transaction, or a write of the key since the last notice. While a
//       member is cut off (missed-2) only the lock counts, and only for half of write_timeout.
//
// Owns: the reservations, and the waiting operations. Limits: those of key operations.
#include "core/replica/replica.h"

enum { NOTICES_PER_TIMEOUT = 4 };

struct reservation {
    struct gr_list_node in_node, in_latch;
    struct gr_latch *latch;
    struct gr_dot dot;
    struct gr_instant until;
    bool is_exclusive;
};

static struct gr_keyop *keyop_of(struct gr_list_node *link)
{
    return link == NULL ? NULL : GR_CONTAINER(link, struct gr_keyop, link);
}

static void wake_by(struct gr_node *node, struct gr_instant at)
{
    if (node->gate.timer.place == 0 || at.ns < node->gate.timer.at.ns)
        gr_timer_set(&node->timers, &node->gate.timer, at);
}

// ---- reservations (gate-1) -------------------------------------------------------------------

void gr_gate_reserve(struct gr_node *node, const struct gr_keyop *op, const struct gr_dot *dot)
{
    struct gr_latch *latch = op->latch;
    gr_assert(latch->holder == op && op->is_ordered);
    if (!GR_RULE(node, DOT_UNRESERVED))
        return;
    struct reservation *reservation = gr_hook_memory(NULL, sizeof *reservation);
    *reservation = (struct reservation){.latch = latch,
        .dot = *dot,
        .until = gr_instant_after(node->now, node->config.failover_timeout),
        .is_exclusive = op->draw.is_exclusive && GR_RULE(node, RUN_SHARES_KEYS)};
    gr_assert(!latch->is_exclusive);
    latch->is_exclusive = reservation->is_exclusive;
    gr_list_append(&latch->reservations, &reservation->in_latch);
    gr_list_append(&node->gate.reservations, &reservation->in_node);
    wake_by(node, reservation->until);
}

static struct gr_latch *release(struct gr_node *node, struct reservation *reservation)
{
    struct gr_latch *latch = reservation->latch;
    latch->is_exclusive &= !reservation->is_exclusive;
    gr_list_remove(&latch->reservations, &reservation->in_latch);
    gr_list_remove(&node->gate.reservations, &reservation->in_node);
    gr_hook_memory(reservation, 0);
    return latch;
}

void gr_gate_on_write(struct gr_node *node, const struct gr_keyop *op)
{
    for (struct gr_list_node *at = op->latch->reservations.first; at != NULL; at = at->after) {
        struct reservation *reservation = GR_CONTAINER(at, struct reservation, in_latch);
        if (gr_dot_equal(&reservation->dot, &op->dot)) {
            (void)release(node, reservation);
            return;
        }
    }
}

static struct reservation *oldest(const struct gr_node *node)
{
    struct gr_list_node *first = node->gate.reservations.first;
    return first == NULL ? NULL : GR_CONTAINER(first, struct reservation, in_node);
}

// The write may have arrived while this node did not run (node-6).
static struct gr_instant end_of(const struct gr_node *node, const struct reservation *reservation)
{
    int64_t grace_ns = node->config.failover_timeout.ns / NOTICES_PER_TIMEOUT;
    return (struct gr_instant){GR_MAX(reservation->until.ns, node->back.ns + grace_ns)};
}

struct gr_latch *gr_gate_expire(struct gr_node *node)
{
    struct reservation *first = oldest(node);
    if (first == NULL || !gr_instant_reached(node->now, end_of(node, first)))
        return NULL;
    gr_probe(&node->probes, GR_PROBE_RESERVATION_EXPIRED);
    return release(node, first);
}

// ---- waiting ---------------------------------------------------------------------------------

// gate-3. A commit releases its lock while it still has the latch.
static bool holds_read(const struct gr_node *node, const struct gr_latch *latch, bool is_ordered)
{
    if (!is_ordered)
        return latch->reservations.count > 0 &&
               !gr_coordinator_is_self(node, gr_ring_partition(node->ring, latch->key.slot));
    const struct gr_lock *lock = latch->lock;
    bool is_written = latch->is_agreeing ||
                      (lock != NULL && lock->exclusive && !lock->only_reads) ||
                      (latch->holder != NULL && latch->holder->kind == GR_KEYOP_PUT &&
                          (lock == NULL || !lock->only_reads));
    return latch->reservations.count > 0 || (is_written && GR_RULE(node, READ_UNLOCKED));
}

bool gr_gate_holds_read(struct gr_node *node, const struct gr_key *key, bool is_ordered)
{
    if (is_ordered ? node->latches.count == 0 : node->gate.reservations.count == 0)
        return false;
    const struct gr_latch *latch = gr_latch_find(node, key);
    return latch != NULL && holds_read(node, latch, is_ordered);
}

// gate-1, gate-2.
static bool excludes_dots(const struct gr_latch *latch)
{
    return latch->is_exclusive || latch->is_agreeing ||
           (latch->lock != NULL && latch->lock->exclusive);
}

bool gr_gate_holds_dot(const struct gr_keyop *op)
{
    const struct gr_latch *latch = op->latch;
    bool has_queue = latch->reads.count + latch->dots.count > 0 ||
                     (latch->blocked.count > 0 && latch->lock == NULL); // gate-4
    return excludes_dots(latch) || (has_queue && !op->has_waited);
}

static struct gr_span notice_interval(const struct gr_node *node)
{
    return (struct gr_span){node->config.failover_timeout.ns / NOTICES_PER_TIMEOUT + 1};
}

void gr_gate_add(struct gr_node *node, struct gr_keyop *op)
{
    struct gr_latch *latch = op->latch;
    bool reads = op->kind == GR_KEYOP_READ;
    gr_assert(reads || (op->kind == GR_KEYOP_PUT && op->is_ordered));
    gr_probe(&node->probes, reads ? GR_PROBE_READ_WAITED : GR_PROBE_DOT_WAITED);
    node->stats.lock_waits += gr_latch_is_locked(latch);
    op->has_waited = true;
    gr_list_append(reads ? &latch->reads : &latch->dots, &op->link);
    if (node->gate.latches.count == 0)
        node->gate.notices_at = gr_instant_after(node->now, notice_interval(node));
    if (!latch->in_gate.in)
        gr_list_append(&node->gate.latches, &latch->in_gate);
    wake_by(node, node->gate.notices_at);
    if (!reads)
        op->to->blocked(node, op); // gate-5
}

static struct gr_keyop *take(struct gr_node *node, struct gr_list *list, struct gr_keyop *op)
{
    gr_list_remove(list, &op->link);
    if (op->latch->reads.count + op->latch->dots.count == 0)
        gr_list_remove(&node->gate.latches, &op->latch->in_gate);
    return op;
}

struct gr_keyop *gr_gate_next_read(struct gr_node *node, struct gr_latch *latch)
{
    struct gr_keyop *first = keyop_of(latch->reads.first);
    return first == NULL || holds_read(node, latch, first->is_ordered)
               ? NULL
               : take(node, &latch->reads, first);
}

// gate-4.
struct gr_keyop *gr_gate_next_dot(struct gr_node *node, struct gr_latch *latch)
{
    struct gr_keyop *first = keyop_of(latch->dots.first);
    if (first == NULL || excludes_dots(latch) || latch->reads.count > 0 ||
        (latch->blocked.count > 0 && !latch->dots_have_turn))
        return NULL;
    latch->dots_have_turn = latch->dots.count > 1;
    return take(node, &latch->dots, first);
}

// ---- notices (gate-5) ------------------------------------------------------------------------

static bool deserves_notice(const struct gr_node *node, const struct gr_keyop *op)
{
    const struct gr_lock *lock = op->latch->lock;
    bool advances =
        lock != NULL ? gr_health_is_awaited(node, lock->owner.member)
                     : 1000 * (int64_t)gr_changes_age_us(node, &op->key) < notice_interval(node).ns;
    if (!op->is_ordered || !advances)
        return false;
    return !node->missed.has_cut_link ||
           (lock != NULL && node->now.ns - op->since.ns < node->config.write_timeout.ns / 2);
}

// A callback only sets timers and sends messages, so the list does not change.
static void send_notices(struct gr_node *node, struct gr_list *list)
{
    for (struct gr_list_node *at = list->first, *after; at != NULL; at = after) {
        struct gr_keyop *op = keyop_of(at);
        after = at->after;
        if (!gr_keyop_is_wanted(node, op))
            gr_keyop_free(node, take(node, list, op));
        else if (deserves_notice(node, op))
            op->to->blocked(node, op);
    }
}

void gr_gate_send_notices(struct gr_node *node)
{
    struct gr_gate *gate = &node->gate;
    if (gr_instant_reached(node->now, gate->notices_at)) {
        gate->notices_at = gr_instant_after(node->now, notice_interval(node));
        for (struct gr_list_node *at = gate->latches.first, *after; at != NULL; at = after) {
            struct gr_latch *latch = GR_CONTAINER(at, struct gr_latch, in_gate);
            after = at->after;
            send_notices(node, &latch->reads);
            send_notices(node, &latch->dots);
        }
    }
    if (gate->latches.count > 0)
        wake_by(node, gate->notices_at);
    if (oldest(node) != NULL)
        wake_by(node, end_of(node, oldest(node)));
}

void gr_gate_deinit(struct gr_node *node)
{
    while (oldest(node) != NULL)
        (void)release(node, oldest(node));
    while (node->gate.latches.first != NULL) {
        struct gr_latch *latch = GR_CONTAINER(node->gate.latches.first, struct gr_latch, in_gate);
        struct gr_list *list = latch->reads.count > 0 ? &latch->reads : &latch->dots;
        gr_keyop_free(node, take(node, list, keyop_of(list->first)));
    }
}
