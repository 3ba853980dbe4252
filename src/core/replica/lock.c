// Key locks on a replica: which writers wait, in which order, and when a command may reply (§4.5).
//
// A latch lasts from one read to one write. A lock lasts for a transaction. command/locks.c grants
// and revokes locks, and this file keeps other writers away from a locked key.
//   lock-1  Commands wait for a lock, an agreed write and a reservation, in arrival order. If the lock's owner uses
//       this replica, increments that this node executes for a peer and share cleanup wait for the lock too, because the
//       transaction has a copy of this node's share. Expiry skips such a key. gate.c has the rules for plain reads and
//       writes. Replicated writes, repair and requests for an idempotency token never wait.
//   lock-2  Wait-die prevents deadlock. A transaction that has locks waits only if it is older than
//       the owner of the lock and than every transaction that waits for it. Otherwise it is told to
//       restart.
//   lock-3  A writer whose requester has stopped waiting is dropped when the queue grows.
//   lock-4  A command replies only after the writes of its key that this node executed earlier have
//       been answered. A quorum read that follows the reply then sees what the command saw.
//
// Owns: latch->pending, which lists the key's commands in the order in which they ran. replica.c keeps
// the queue. Limits: those of key operations (replica.c).
#include "core/replica/replica.h"

static bool is_owned(const struct gr_lock *lock, const struct gr_lock_owner *by)
{
    return lock->owner.transaction == by->transaction && lock->owner.member == by->member;
}

struct gr_lock *gr_lock_of(const struct gr_latch *latch, const struct gr_lock_owner *owner)
{
    return latch->lock != NULL && is_owned(latch->lock, owner) ? latch->lock : NULL;
}

static struct gr_keyop *keyop_of(struct gr_list_node *link)
{
    return link == NULL ? NULL : GR_CONTAINER(link, struct gr_keyop, link);
}

// gate-4.
struct gr_keyop *gr_lock_next(struct gr_node *node, struct gr_latch *latch)
{
    struct gr_keyop *dot = latch->dots.count > 0 ? gr_gate_next_dot(node, latch) : NULL;
    if (dot != NULL)
        return dot;
    bool is_free = latch->blocked.count > 0 && !gr_latch_is_taken(latch);
    latch->dots_have_turn |= is_free;
    return keyop_of(gr_list_take(is_free ? &latch->blocked : &latch->queue));
}

// lock-1.
static bool must_wait(const struct gr_node *node, const struct gr_keyop *op)
{
    const struct gr_latch *latch = op->latch;
    const struct gr_lock *lock = latch->lock;
    if (op->passes_locks) // strict_request-2
        return latch->is_committing || (latch->prepared != NULL && latch->is_agreeing) ||
               (lock != NULL && !lock->only_reads);
    bool is_written = latch->is_agreeing || latch->reservations.count > 0; // delivery-3, gate-1
    if (op->to != NULL && op->to->turn != NULL)
        return lock != NULL && is_owned(lock, &op->owner)
                   ? latch->is_agreeing
                   : is_written || op->owner.transaction != 0 || GR_RULE(node, LOCK_IGNORED);
    const struct gr_increment *count = op->draw.count;
    bool increments = op->kind == GR_KEYOP_PUT && count != NULL && count->add != GR_ADD_TICKET;
    bool is_held = latch->is_agreeing || (lock != NULL && lock->exclusive);
    return is_held && GR_RULE(node, WRITE_UNLOCKED) &&
           (increments || op->kind == GR_KEYOP_TIDY || op->kind == GR_KEYOP_EXPIRE);
}

static bool is_older(const struct gr_lock_owner *a, const struct gr_lock_owner *b)
{
    return a->age < b->age; // member numbers differ between nodes, so they cannot break a tie
}

// lock-2.
static bool may_wait(const struct gr_node *node, const struct gr_keyop *op)
{
    const struct gr_latch *latch = op->latch;
    if (!op->has_locks || !GR_RULE(node, ALWAYS_WAIT))
        return true;
    bool oldest = latch->lock == NULL || is_older(&op->owner, &latch->lock->owner);
    for (struct gr_list_node *at = latch->blocked.first;
        at != NULL && oldest && GR_RULE(node, WAITERS_IGNORED); at = at->after)
        oldest = keyop_of(at)->owner.transaction == 0 || is_older(&op->owner, &keyop_of(at)->owner);
    return oldest;
}

enum verdict { PASS, WAIT, REFUSE };

static enum verdict judge(const struct gr_node *node, const struct gr_keyop *op)
{
    gr_assert(op->latch->holder == op && gr_latch_is_taken(op->latch));
    if (!must_wait(node, op))
        return PASS;
    return op->kind != GR_KEYOP_EXPIRE && may_wait(node, op) ? WAIT : REFUSE;
}

// lock-3. The cost is constant per writer, because the queue has doubled since the last time.
static void purge(struct gr_node *node, struct gr_latch *latch)
{
    enum { PURGE_MIN = 16 };
    uint32_t count = latch->blocked.count;
    if (count < PURGE_MIN || (count & (count - 1)) != 0)
        return;
    for (struct gr_list_node *at = latch->blocked.first, *after; at != NULL; at = after) {
        struct gr_keyop *op = GR_CONTAINER(at, struct gr_keyop, link);
        after = at->after;
        if (!gr_keyop_is_wanted(node, op)) {
            gr_list_remove(&latch->blocked, at);
            gr_keyop_free(node, op);
        }
    }
}

bool gr_lock_blocks(struct gr_node *node, struct gr_keyop *op)
{
    if (op->is_ordered && op->kind == GR_KEYOP_PUT) {
        bool waits = gr_gate_holds_dot(op) &&
                     (!gr_latch_is_locked(op->latch) || GR_RULE(node, WRITE_UNLOCKED));
        if (waits)
            gr_gate_add(node, op);
        return waits;
    }
    enum verdict verdict = judge(node, op);
    if (verdict == REFUSE)
        gr_keyop_end(node, op, op->kind == GR_KEYOP_EXPIRE ? GR_ERR_BUSY : GR_ERR_RESTART);
    if (verdict != WAIT)
        return verdict == REFUSE;
    node->stats.lock_waits += gr_latch_is_locked(op->latch);
    purge(node, op->latch);
    gr_list_append(&op->latch->blocked, &op->link);
    if (op->to->blocked != NULL && op->to->turn != NULL)
        op->to->blocked(node, op);
    return true;
}

// ---- replies that wait (lock-4) --------------------------------------------------------------

void gr_pending_add(struct gr_latch *latch, struct gr_pending *pending)
{
    *pending = (struct gr_pending){.latch = latch};
    gr_list_append(&latch->pending, &pending->link);
}

static void send_replies(struct gr_node *node, struct gr_latch *latch)
{
    latch->readers++; // a reply may start and end other work on the key
    while (latch->pending.first != NULL) {
        struct gr_pending *first = GR_CONTAINER(latch->pending.first, struct gr_pending, link);
        if (first->reply == NULL)
            break;
        gr_list_remove(&latch->pending, &first->link);
        first->reply(node, first);
    }
    latch->readers--;
    gr_latch_rest(node, latch);
}

void gr_pending_remove(struct gr_node *node, struct gr_pending *pending)
{
    if (!pending->link.in)
        return;
    gr_list_remove(&pending->latch->pending, &pending->link);
    send_replies(node, pending->latch);
}

void gr_pending_reply(struct gr_node *node, struct gr_pending *pending,
    void (*reply)(struct gr_node *node, struct gr_pending *pending))
{
    if (pending->link.in && GR_RULE(node, REPLY_EARLY)) {
        pending->reply = reply;
        send_replies(node, pending->latch);
        return;
    }
    gr_pending_remove(node, pending);
    reply(node, pending);
}
