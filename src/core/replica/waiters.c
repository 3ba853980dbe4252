// Wakes the nodes whose clients wait in a blocking pop (redis/data/redis_block.c).
//
// A wake-up is only a hint. The node then pops like any other, so a lost or needless one affects no result.
//
//   waiters-1  A coordinator that finds an awaited key empty remembers the asking node, for KEPT_MS. That node asks
//       again once a second, which also covers a lost wake-up and a failover.
//   waiters-2  A write that leaves elements wakes the node that has waited longest, and forgets it. While elements
//       remain, the next node follows every TURN_MS. The nodes therefore take turns, whichever is nearest.
//
// Owns: node->waiters. Limits: memory_max.
#include "core/replica/waiters.h"

#include <string.h>

enum { KEPT_MS = 3000, TURN_MS = 10 };

struct awaited {
    struct gr_map_node by_hash;
    struct gr_list_node in_all, in_ready; // by `until`, and by `next_turn`
    struct gr_instant until, next_turn;
    uint32_t elements;
    uint16_t count;
    uint16_t *member; // in the order of their arrival
};

static struct awaited *find(const struct gr_node *node, const struct gr_key *key)
{
    return (struct awaited *)gr_map_first(&node->waiters.by_hash, key->hash);
}

static void wake_by(struct gr_node *node, struct gr_instant at)
{
    struct gr_timer *timer = &node->waiters.timer;
    timer->kind = GR_TIMER_WAITERS;
    if (timer->place == 0 || at.ns < timer->at.ns)
        gr_timer_set(&node->timers, timer, at);
}

static void end_turns(struct gr_node *node, struct awaited *awaited)
{
    if (awaited->in_ready.in)
        gr_list_remove(&node->waiters.ready, &awaited->in_ready);
}

static void forget(struct gr_node *node, struct awaited *awaited)
{
    end_turns(node, awaited);
    gr_list_remove(&node->waiters.all, &awaited->in_all);
    gr_map_remove(&node->waiters.by_hash, &awaited->by_hash);
    node->memory -= sizeof *awaited;
    gr_hook_memory(awaited->member, 0);
    gr_hook_memory(awaited, 0);
}

void gr_waiters_add(struct gr_node *node, const struct gr_key *key, uint16_t member)
{
    struct awaited *awaited = find(node, key);
    if (awaited == nullptr) {
        awaited = gr_hook_memory(nullptr, sizeof *awaited);
        *awaited = (struct awaited){};
        gr_map_insert(&node->waiters.by_hash, &awaited->by_hash, key->hash);
        node->memory += sizeof *awaited;
    } else {
        gr_list_remove(&node->waiters.all, &awaited->in_all);
        end_turns(node, awaited);
    }
    gr_list_append(&node->waiters.all, &awaited->in_all);
    awaited->until = gr_instant_after(node->now, gr_span_ms(KEPT_MS));
    wake_by(node, awaited->until);
    for (uint16_t i = 0; i < awaited->count; i++)
        if (awaited->member[i] == member)
            return;
    awaited->member = gr_hook_memory(awaited->member, (awaited->count + 1U) * sizeof member);
    awaited->member[awaited->count++] = member;
}

void gr_waiters_on_wake(struct gr_node *node, uint16_t, const struct gr_message *message)
{
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_WAKE,
                           .ticket = message->wake.key_hash,
                           .limit = message->wake.elements});
}

// waiters-2.
static void wake_first(struct gr_node *node, struct awaited *awaited)
{
    gr_assert(awaited->count > 0 && awaited->elements > 0);
    uint16_t member = awaited->member[0];
    struct gr_message wake = {
        .type = GR_MSG_WAKE, .wake = {awaited->by_hash.hash, awaited->elements}};
    memmove(awaited->member, awaited->member + 1, --awaited->count * sizeof member);
    end_turns(node, awaited);
    if (awaited->count == 0) {
        forget(node, awaited);
    } else {
        awaited->next_turn = gr_instant_after(node->now, gr_span_ms(TURN_MS));
        gr_list_append(&node->waiters.ready, &awaited->in_ready);
        wake_by(node, awaited->next_turn);
    }
    if (member == node->config.self)
        gr_waiters_on_wake(node, member, &wake);
    else
        (void)gr_node_send(node, member, &wake);
}

void gr_waiters_on_write(
    struct gr_node *node, const struct gr_key *key, const struct gr_record *after)
{
    struct awaited *awaited = find(node, key);
    if (awaited == nullptr)
        return;
    struct gr_census census = gr_folder_census(after);
    awaited->elements = census.count[GR_TYPE_LIST] + census.count[GR_TYPE_ZSET];
    if (awaited->elements > 0)
        wake_first(node, awaited);
    else
        end_turns(node, awaited);
}

void gr_waiters_timer(struct gr_node *node)
{
    struct gr_waiters *waiters = &node->waiters;
    while (waiters->ready.first != nullptr) {
        struct awaited *first = GR_CONTAINER(waiters->ready.first, struct awaited, in_ready);
        wake_by(node, (struct gr_instant){GR_MAX(first->next_turn.ns, node->now.ns + 1)});
        if (!gr_instant_reached(node->now, first->next_turn))
            break;
        wake_first(node, first);
    }
    while (waiters->all.first != nullptr) {
        struct awaited *first = GR_CONTAINER(waiters->all.first, struct awaited, in_all);
        if (!gr_instant_reached(node->now, first->until)) {
            wake_by(node, first->until);
            break;
        }
        forget(node, first);
    }
}

void gr_waiters_deinit(struct gr_node *node)
{
    while (node->waiters.all.first != nullptr)
        forget(node, GR_CONTAINER(node->waiters.all.first, struct awaited, in_all));
    gr_timer_stop(&node->timers, &node->waiters.timer);
    gr_map_deinit(&node->waiters.by_hash);
}
