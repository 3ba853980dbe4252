// Key locks on a replica: which writers wait, in which order, and when a command may reply (§4.5).
//
// A latch lasts from one read to one write. A lock lasts for a transaction. command/locks.c grants
// and revokes locks, and this file keeps other writers away from a locked key.
//   lock-1  Commands wait for a lock in arrival order. If the lock's owner uses this replica, so do this node's own
//       puts, increments that it executes for a peer, and share cleanup, because the transaction
//       has a copy of this node's share. Expiry skips a locked key. Replicated writes, repair, reads,
//       requests for an idempotency token and a peer's request for a plain dot never wait.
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

struct gr_keyop *gr_lock_next(struct gr_latch *latch)
{
    bool unlocked = latch->blocked.count > 0 && !gr_latch_is_taken(latch);
    return keyop_of(gr_list_take(unlocked ? &latch->blocked : &latch->queue));
}

// lock-1.
static bool must_wait(const struct gr_node *node, const struct gr_keyop *op)
{
    const struct gr_lock *lock = op->latch->lock;
    if (op->passes_locks)
        return false;
    bool is_agreeing = op->latch->is_agreeing; // delivery-3
    if (op->to != NULL && op->to->turn != NULL)
        return is_agreeing || (!is_owned(lock, &op->owner) &&
                                  (op->owner.transaction != 0 || GR_RULE(node, LOCK_IGNORED)));
    const struct gr_increment *count = op->draw.count;
    bool writes_here =
        op->kind == GR_KEYOP_PUT && (count != NULL ? count->add != GR_ADD_TICKET : op->call != 0);
    bool is_held = (is_agreeing && !op->passes_agreement) || (lock != NULL && lock->exclusive);
    return is_held && GR_RULE(node, WRITE_UNLOCKED) &&
           (writes_here || op->kind == GR_KEYOP_TIDY || op->kind == GR_KEYOP_EXPIRE);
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
    enum verdict verdict = judge(node, op);
    if (verdict == REFUSE)
        gr_keyop_end(node, op, op->kind == GR_KEYOP_EXPIRE ? GR_ERR_BUSY : GR_ERR_RESTART);
    if (verdict != WAIT)
        return verdict == REFUSE;
    node->stats.lock_waits++;
    purge(node, op->latch);
    gr_list_append(&op->latch->blocked, &op->link);
    if (op->to->blocked != NULL)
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
