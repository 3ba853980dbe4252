// Grants key locks to transactions, and revokes them when their owner has failed (§4.5).
//
// replica/lock.c makes other writers wait for a lock. This file keeps one record, a holder, for each
// transaction that has locks on this node.
//
//   locks-1  A transaction of another node loses its locks when that node becomes unreachable. This
//       node also asks once per failover_timeout whether the transaction still exists, because an
//       UNLOCK can be lost, and a lock can be granted after its requester has given up.
//   locks-2  A lock ends with its term. A grant names the term and the holder, and the commit repeats them. A lost lock is
//       therefore noticed even if a late request has taken it again. A lock of a replica is also void once the
//       partition's clock has been reset. The transaction's copy of this node's share could not be continued safely (dots-4).
//   locks-3  A lock stays valid when this node's actor changes. Its commit may add to a share of the
//       earlier actor, so that actor is not reported as done before the lock ends (horizon-2).
//   locks-4  A transaction of an overdue node (health-5) loses its locks if a writer or a claim waits for one of them.
//
// Owns: the holders and their locks. Limits: memory_max.
#include "core/command/command.h"

struct holder {
    struct gr_call call;
    struct gr_map_node by_owner;
    struct gr_lock_owner owner;
    struct gr_list locks;
};

static uint64_t hash_of(const struct gr_lock_owner *owner)
{
    return owner->transaction;
}

static struct holder *find(struct gr_node *node, const struct gr_lock_owner *owner)
{
    for (struct gr_map_node *link = gr_map_first(&node->lock_holders, hash_of(owner)); link != NULL;
        link = gr_map_again(link)) {
        struct holder *holder = GR_CONTAINER(link, struct holder, by_owner);
        if (holder->owner.member == owner->member)
            return holder;
    }
    return NULL;
}

static size_t bytes_of(const struct gr_lock *lock)
{
    const struct gr_key *key = &lock->latch->key;
    return sizeof *lock + sizeof *lock->latch + key->key.size + key->bucket.size;
}

static struct gr_partition *partition_of(const struct gr_node *node, const struct gr_key *key)
{
    return &node->partition[gr_ring_partition(node->ring, key->slot)];
}

static void check_later(struct gr_node *node, struct holder *holder)
{
    if (holder->owner.member != node->config.self)
        gr_timer_set(&node->timers, &holder->call.timer,
            gr_instant_after(node->now, node->config.failover_timeout));
}

void gr_locks_grant(struct gr_node *node, struct gr_latch *latch, const struct gr_lock_owner *owner,
    bool exclusive, uint64_t term)
{
    gr_assert(latch->holder != NULL && latch->lock == NULL && owner->transaction != 0);
    struct holder *holder = find(node, owner);
    if (holder == NULL) {
        holder = gr_call_new(node, GR_CALL_LOCK_HOLDER, sizeof *holder, &(struct gr_asker){0},
            node->config.failover_timeout);
        holder->owner = *owner;
        gr_map_insert(&node->lock_holders, &holder->by_owner, hash_of(owner));
        gr_reach_watch(node, owner->member, true);
        check_later(node, holder);
    }
    struct gr_lock *lock = gr_hook_memory(NULL, sizeof *lock);
    *lock = (struct gr_lock){.owner = *owner,
        .exclusive = exclusive,
        .term = term,
        .holder = holder->call.id,
        .latch = latch,
        .actor = node->config.actor,
        .damages = partition_of(node, &latch->key)->damages};
    latch->lock = lock;
    gr_list_append(&holder->locks, &lock->link);
    node->memory += bytes_of(lock);
    node->stats.locks++;
    partition_of(node, &latch->key)->coordination.locks++;
    partition_of(node, &latch->key)->coordination.term_locks += term != 0;
}

// Takes the lock from its holder. The holder is freed with its last lock.
static void detach(struct gr_node *node, struct holder *holder, struct gr_lock *lock)
{
    lock->latch->lock = NULL;
    gr_list_remove(&holder->locks, &lock->link);
    node->memory -= bytes_of(lock) + lock->arena.bytes;
    gr_arena_deinit(&lock->arena);
    node->stats.locks--;
    struct gr_coordination *coordination = &partition_of(node, &lock->latch->key)->coordination;
    coordination->locks--;
    coordination->term_locks -= lock->term != 0;
    if (gr_actor_compare(lock->actor, node->config.actor) != 0) {
        gr_assert(node->horizon.locks > 0); // locks-3
        node->horizon.locks--;
        node->horizon.called_at = node->now;
    }
    if (holder->locks.count > 0)
        return;
    gr_map_remove(&node->lock_holders, &holder->by_owner);
    gr_reach_watch(node, holder->owner.member, false);
    gr_call_free(node, &holder->call);
}

static void release(struct gr_node *node, struct gr_lock *lock)
{
    detach(node, find(node, &lock->owner), lock);
    gr_replica_run(node, lock->latch);
    gr_hook_memory(lock, 0);
}

static struct gr_lock *owned(
    struct gr_node *node, const struct gr_key *key, const struct gr_lock_owner *owner)
{
    const struct gr_latch *latch = gr_latch_find(node, key);
    return latch != NULL ? gr_lock_of(latch, owner) : NULL;
}

struct gr_lock *gr_locks_find(
    struct gr_node *node, const struct gr_key *key, const struct gr_lock_owner *owner)
{
    struct gr_lock *lock = owned(node, key, owner);
    bool valid = lock != NULL &&
                 (!lock->exclusive || lock->damages == partition_of(node, key)->damages); // locks-2
    return valid ? lock : NULL;
}

void gr_locks_release(
    struct gr_node *node, const struct gr_key *key, const struct gr_lock_owner *owner)
{
    struct gr_lock *lock = owned(node, key, owner);
    if (lock != NULL)
        release(node, lock);
}

void gr_locks_release_all(struct gr_node *node, const struct gr_lock_owner *owner)
{
    const struct gr_lock_owner ended = *owner; // it may belong to the holder
    for (const struct holder *holder; (holder = find(node, &ended)) != NULL;)
        release(node, GR_CONTAINER(holder->locks.first, struct gr_lock, link));
}

bool gr_locks_exist(const struct gr_node *node, uint64_t transaction)
{
    return gr_map_first(&node->lock_holders,
               hash_of(&(struct gr_lock_owner){.transaction = transaction})) != NULL;
}

void gr_locks_on_unreachable(struct gr_node *node, struct gr_call *call, uint16_t peer)
{
    const struct holder *holder = (const struct holder *)call;
    if (holder->owner.member == peer && GR_RULE(node, LOCK_KEPT)) // locks-1
        gr_locks_release_all(node, &holder->owner);
}

static bool blocks_others(const struct holder *holder)
{
    for (const struct gr_list_node *link = holder->locks.first; link != NULL; link = link->after) {
        const struct gr_lock *lock = GR_CONTAINER(link, const struct gr_lock, link);
        if (lock->is_claimed || lock->latch->blocked.count > 0 || lock->latch->in_gate.in)
            return true;
    }
    return false;
}

// locks-1, locks-4.
void gr_locks_timer(struct gr_node *node, struct gr_call *call)
{
    struct holder *holder = (struct holder *)call;
    gr_health_suspect(node, holder->owner.member); // nothing else may wait for that node
    if (!gr_health_is_awaited(node, holder->owner.member) && blocks_others(holder) &&
        GR_RULE(node, LOCK_KEPT)) {
        gr_locks_release_all(node, &holder->owner);
        return;
    }
    struct gr_message ping = {.type = GR_MSG_PING, .id = holder->owner.transaction};
    if (GR_RULE(node, LOCK_KEPT))
        (void)gr_node_send(node, holder->owner.member, &ping);
    check_later(node, holder);
}

void gr_locks_deinit(struct gr_node *node)
{
    struct gr_map *holders = &node->lock_holders;
    for (uint32_t i = 0; i < holders->bucket_count; i++) {
        while (holders->bucket[i] != NULL) {
            struct holder *holder = GR_CONTAINER(holders->bucket[i], struct holder, by_owner);
            struct gr_lock *lock = GR_CONTAINER(holder->locks.first, struct gr_lock, link);
            detach(node, holder, lock);
            gr_hook_memory(lock, 0);
        }
    }
    gr_assert(node->stats.locks == 0);
    gr_map_deinit(holders);
}
