// Hands the coordination of a key from one node to another, so that their commands never overlap (§4.5).
// Only protocol 8 needs this file. From the switchover on, terms replace claims.
//
// Nodes learn of a stop, a start or a ring change at different times. Until all have, commands for one key
// arrive at two nodes. A coordinator therefore first claims the key from its rivals, the other nodes that
// could coordinate it. This is the mutual exclusion of Ricart and Agrawala, with repeated requests in place
// of deferred replies. In the steady state one node has claimed the whole partition, and sends nothing.
//
//   claim-1  A command or lock request starts when every rival has granted its claim, apart from those that are
//       unreachable or overdue (health-5). With `w local`, only the nodes of one site are rivals.
//   claim-2  A node refuses a claim while it has a command or a lock on that key, or an older claim.
//   claim-3  If no rival has coordinated in the partition for failover_timeout, the claim extends to the
//       partition, until a rival sends one. After that pause, the state that a command carries
//       (route-6) is newer than the last write of a rival.
//   claim-4  A transaction that has other locks restarts when its claim is refused, so claims cannot deadlock.
//   claim-5  A failure does not delay a command twice. It needs no claim if its sender has already waited for
//       a failed owner. A command that is stuck for half of write_timeout refuses no claim, nor do those that only
//       wait to reply after it. If it has not written yet, it then goes to another coordinator, because its read is outdated.
//   claim-6  The claim of a partition ends when a rival that was unreachable may have returned.
//   claim-7  A grant says how long the rival has been idle in the partition. That is at most the age of the
//       link, because the rival may have restarted. No clocks are compared. Only 0.5.0 uses that time.
//   claim-8  A rival that can coordinate the key declines a claim if the claimant avoids a third rival that it finds
//       healthy. Two nodes without a good link between them thus leave the key to one that reaches both. The route
//       then tries another coordinator. For a while, both choose that rival first. If all voters have refused, they are
//       tried again with claims that no rival may decline.
//   claim-9  It also declines the claim of a node that it has demoted, unless that node reaches a voter that it does
//       not reach itself. A demoted rival may not decline for this reason, because its judgment is less reliable.
//   claim-10  A command gives up its claim when the link to its sender is down. Nobody awaits its result.
//       The command would only delay later ones.
//
// Owns: the claims, in the arenas of their tasks, and struct gr_coordination. Limits: RIVALS_MAX.
#include "core/command/execute.h"

enum {
    RIVALS_MAX = 3 * GR_REPLICAS_MAX + 1,
    RETRY_MS_MIN = 2,
    RETRY_MS_MAX = 50,
    PREFER_MS = 2000
};

struct gr_claim {
    gr_hybrid ticket; // smaller is older
    uint16_t awaited[RIVALS_MAX];
    uint8_t count;
    bool is_contested; // a rival is active in the partition
};

static bool is_recent(const struct gr_node *node, struct gr_instant at)
{
    return at.ns != 0 && node->now.ns - at.ns < node->config.failover_timeout.ns;
}

// claim-8. That member, which may be this node, has declined a claim in the partition.
static void prefer(
    const struct gr_node *node, struct gr_coordination *coordination, uint16_t decliner)
{
    coordination->decliner = decliner;
    coordination->declined_until = gr_instant_after(node->now, gr_span_ms(PREFER_MS));
}

// ---- claiming ----------------------------------------------------------------------------------

static void add_rival(const struct gr_node *node, struct gr_claim *claim, uint16_t member)
{
    if (member == node->config.self ||
        (node->config.w == GR_QUORUM_LOCAL && node->peer[member].far))
        return;
    for (uint8_t i = 0; i < claim->count; i++)
        if (claim->awaited[i] == member)
            return;
    gr_assert(claim->count < RIVALS_MAX);
    claim->awaited[claim->count++] = member;
}

// A former owner may still have locks. The latest claimant may use a ring that this node does not know.
static void begin(struct gr_node *node, struct gr_task *task)
{
    const struct gr_ring *ring = node->ring;
    uint32_t partition = gr_ring_partition(ring, task->command.request.key.slot);
    struct gr_preference list = gr_holder_list(node, partition);
    struct gr_claim *claim = task->claim = gr_arena_new(&task->call.arena, struct gr_claim);
    gr_call_account(node, &task->call);
    claim->ticket = gr_node_hybrid(node, 0);
    for (uint8_t i = 0; i < list.n; i++) {
        add_rival(node, claim, list.member[i]);
        add_rival(node, claim, list.voter[i]);
    }
    for (uint8_t i = 0; ring->before != NULL && i < ring->before_n; i++)
        add_rival(node, claim, ring->before[(size_t)partition * ring->before_n + i]);
    if (task->coordination->has_claimant)
        add_rival(node, claim, task->coordination->claimant);
    task->state = GR_TASK_CLAIMING;
}

// claim-1, claim-3.
static bool is_granted(struct gr_node *node, struct gr_task *task)
{
    struct gr_claim *claim = task->claim;
    for (uint8_t i = 0; i < claim->count; i++)
        if (gr_health_is_awaited(node, claim->awaited[i]))
            return false;
    for (uint8_t i = 0; i < claim->count; i++) {
        const struct gr_peer *peer = &node->peer[claim->awaited[i]];
        claim->is_contested |= peer->draining && is_recent(node, peer->alive);
    }
    if (!claim->is_contested) {
        task->coordination->is_claimed = true;
        task->coordination->is_partial = claim->count > 0;
    }
    return true;
}

// claim-8.
static void send_claims(struct gr_node *node, const struct gr_task *task)
{
    const struct gr_claim *claim = task->claim;
    uint64_t avoided[RIVALS_MAX];
    uint32_t count = 0;
    for (uint8_t i = 0; i < claim->count; i++)
        if (gr_health_rank(node, claim->awaited[i]) > 0)
            avoided[count++] = node->ring->member[claim->awaited[i]].id;
    for (uint8_t i = 0; i < claim->count; i++) {
        uint16_t rival = claim->awaited[i];
        bool bids = !task->command.insists;
        struct gr_message message = {.type = bids ? GR_MSG_BID : GR_MSG_CLAIM,
            .id = task->call.id,
            .key = task->command.request.key};
        if (bids)
            message.bid = (struct gr_msg_bid){claim->ticket, avoided, count};
        else
            message.claim.ticket = claim->ticket;
        if (gr_health_is_awaited(node, rival) && gr_node_send(node, rival, &message))
            gr_reach_suspect(node, rival);
    }
}

bool gr_claim_enter(struct gr_node *node, struct gr_task *task)
{
    task->coordination = &node->partition[task->partition].coordination;
    gr_list_append(&task->coordination->tasks, &task->link);
    task->advanced = node->now;
    return task->coordination->is_claimed || task->command.fails_over || // claim-3, claim-5
           node->config.skips_claims || !GR_RULE(node, UNCLAIMED) ||
           !GR_RULE(node, ANY_COORDINATOR);
}

void gr_claim_leave(struct gr_node *node, struct gr_task *task, const struct gr_result *result)
{
    gr_list_remove(&task->coordination->tasks, &task->link);
    if (task->state != GR_TASK_STARTING &&
        !(task->state == GR_TASK_CLAIMING && result->err == GR_ERR_UNREACHABLE))
        task->coordination->ended = node->now;
}

enum gr_err gr_claim_ask(struct gr_node *node, struct gr_task *task, bool *ret_is_granted)
{
    if (task->claim == NULL)
        begin(node, task);
    *ret_is_granted = is_granted(node, task);
    if (*ret_is_granted)
        return GR_OK;
    if (gr_node_uses_terms(node)) // The command is sent again, for a term.
        return GR_ERR_BUSY;
    if (gr_instant_reached(node->now, task->call.deadline))
        return GR_ERR_KEY_LOCKED;
    if (!gr_node_peer_up(node, task->owner.member)) // claim-10
        return GR_ERR_UNREACHABLE;
    send_claims(node, task);
    gr_task_set_timer(node, task, gr_span_ms(RETRY_MS_MAX));
    return GR_OK;
}

enum gr_err gr_claim_on_answer(struct gr_node *node, struct gr_task *task, uint16_t peer,
    const struct gr_message *message, bool *ret_is_granted)
{
    *ret_is_granted = false;
    struct gr_claim *claim = task->claim;
    uint8_t at = 0;
    while (at < claim->count && claim->awaited[at] != peer)
        at++;
    if (at == claim->count)
        return GR_OK;
    if (message->status == GR_ERR_UNREACHABLE) { // claim-8
        prefer(node, task->coordination, peer);
        return GR_ERR_UNREACHABLE;
    }
    claim->is_contested |= !message->claimed.is_idle;
    if (message->status == GR_OK) {
        claim->awaited[at] = claim->awaited[--claim->count];
        *ret_is_granted = is_granted(node, task);
        return GR_OK;
    }
    gr_probe(&node->probes, GR_PROBE_CLAIM_REFUSED);
    if (task->command.has_others) // claim-4
        return GR_ERR_RESTART;
    int64_t pause_ns = gr_span_ms(RETRY_MS_MIN).ns + (node->now.ns - task->call.begun.ns) / 4;
    gr_timer_set(&node->timers, &task->call.timer,
        (struct gr_instant){GR_MIN(node->now.ns + pause_ns, task->call.timer.at.ns)});
    return GR_OK;
}

void gr_claim_on_return(struct gr_node *node)
{
    for (uint32_t p = 0; p < node->ring->partitions; p++)
        node->partition[p].coordination.is_claimed &= !node->partition[p].coordination.is_partial;
}

void gr_claim_give_up(struct gr_node *node)
{
    for (uint32_t p = 0; p < node->ring->partitions; p++)
        node->partition[p].coordination.is_claimed = false;
}

// ---- granting ----------------------------------------------------------------------------------

// claim-2, claim-5.
static bool goes_first(
    const struct gr_node *node, const struct gr_task *task, uint16_t peer, gr_hybrid ticket)
{
    const struct gr_member *member = node->ring->member;
    if (task->state == GR_TASK_REPLYING) // it only waits for an earlier command, which decides
        return false;
    if (task->state != GR_TASK_CLAIMING)
        return node->now.ns - task->advanced.ns < node->config.write_timeout.ns / 2;
    return task->claim->ticket != ticket ? task->claim->ticket < ticket
                                         : member[node->config.self].id < member[peer].id;
}

// claim-5.
static void supersede(const struct gr_coordination *own, const struct gr_key *key)
{
    for (struct gr_list_node *at = own->tasks.first; at != NULL; at = at->after) {
        struct gr_task *task = GR_CONTAINER(at, struct gr_task, link);
        task->is_superseded |= (task->state == GR_TASK_READING || task->state == GR_TASK_QUEUED) &&
                               gr_key_equal(&task->command.request.key, key);
    }
}

static bool avoids(const struct gr_node *node, const struct gr_msg_bid *bid, uint16_t member)
{
    for (uint32_t i = 0; i < bid->avoided_count; i++)
        if (bid->avoided_list[i] == node->ring->member[member].id)
            return true;
    return false;
}

// claim-9.
static bool is_faster(const struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    const struct gr_msg_bid *bid = &message->bid;
    uint16_t self = node->config.self;
    if (!gr_health_is_demoted(node, peer) || gr_health_is_demoted(node, self) ||
        avoids(node, bid, self))
        return false;
    struct gr_preference list =
        gr_holder_list(node, gr_ring_partition(node->ring, message->key.slot));
    for (uint8_t i = 0; i < list.n; i++) {
        uint16_t voter = list.voter[i];
        if (voter != peer && !gr_reach_is_reachable(node, voter) && !avoids(node, bid, voter) &&
            !(node->config.w == GR_QUORUM_LOCAL && node->peer[voter].far))
            return false;
    }
    return true;
}

// claim-8, claim-9.
static bool declines(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    bool is_better = is_faster(node, peer, message);
    for (uint32_t i = 0; i < message->bid.avoided_count; i++) {
        int avoided = gr_ring_find(node->ring, message->bid.avoided_list[i]);
        if (avoided < 0 || avoided == node->config.self ||
            gr_health_rank(node, (uint16_t)avoided) > 0 || node->peer[avoided].draining)
            continue;
        gr_health_suspect(node, (uint16_t)avoided);
        is_better = true;
    }
    return is_better && gr_may_coordinate(node, &message->key);
}

void gr_claim_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    struct gr_coordination *own =
        &node->partition[gr_ring_partition(node->ring, message->key.slot)].coordination;
    if (message->type == GR_MSG_BID && declines(node, peer, message)) {
        gr_probe(&node->probes, GR_PROBE_CLAIM_DECLINED);
        prefer(node, own, node->config.self);
        (void)gr_node_send(node, peer,
            &(struct gr_message){
                .type = GR_MSG_CLAIMED, .id = message->id, .status = GR_ERR_UNREACHABLE});
        return;
    }
    uint64_t ticket = message->type == GR_MSG_BID ? message->bid.ticket : message->claim.ticket;
    const struct gr_latch *latch = gr_latch_find(node, &message->key);
    bool is_taken = latch != NULL && latch->lock != NULL && latch->lock->exclusive;
    if (is_taken)
        latch->lock->is_claimed = true;   // locks-4
    is_taken |= gr_node_uses_terms(node); // The peer switches over soon.
    own->is_claimed = false;
    own->has_claimant = true;
    own->claimant = peer;
    for (struct gr_list_node *at = own->tasks.first; at != NULL; at = at->after) {
        struct gr_task *task = GR_CONTAINER(at, struct gr_task, link);
        if (task->state == GR_TASK_CLAIMING)
            task->claim->is_contested = true;
        is_taken = is_taken || (gr_key_equal(&task->command.request.key, &message->key) &&
                                   goes_first(node, task, peer, ticket));
    }
    if (!is_taken)
        supersede(own, &message->key);
    bool is_idle = own->tasks.count == 0 && own->locks == 0;
    int64_t idle_ns = node->now.ns - GR_MAX(own->ended.ns, node->peer[peer].linked.ns); // claim-7
    gr_assert(idle_ns >= 0);
    struct gr_message answer = {.type = GR_MSG_CLAIMED,
        .id = message->id,
        .status = is_taken ? GR_ERR_KEY_LOCKED : GR_OK,
        .claimed = {.is_idle = is_idle && !is_recent(node, own->ended),
            .idle_ms = is_idle ? (uint32_t)GR_MIN(idle_ns / gr_span_ms(1).ns, UINT32_MAX) : 0}};
    (void)gr_node_send(node, peer, &answer);
}
