// Flow control for the exchanges that this node has started (§4.7, §6.5).
//
// Bulk data shares a link with requests. Each peer therefore has a window of bytes in flight, which
// follows the queueing delay: the time of an answer, less the shortest round trip of the link.
//
//   flow-1  A page or a key is requested only while the peer's window has room. The window doubles
//       per round trip while it is full and the delay is below half of the throttle's target. At a
//       longer delay it halves.
//   flow-2  All exchanges share a quarter of memory_max. Beyond it only the oldest one reads further
//       pages, so one of them always ends and frees its memory.
//   flow-3  A partition is in one exchange of this node at a time. A peer is in several. Their
//       number grows with the round trip time.
//   flow-4  The throttle admits each exchange, page and key. Their class follows the number of copies
//       that the partition has left.
//   flow-5  A page of copies is charged when it is requested, with the cost of the peer's last one.
//       Otherwise all exchanges would be admitted at once at any rate, and their pages would arrive together.
//       Each copy costs at least as much as writing a record.
//
// Owns: the windows. Limits: GR_EXCHANGES_MAX exchanges, and GR_PEER_EXCHANGES_MAX with one peer.
#include "core/repair/repair.h"

enum {
    WINDOW_BYTES_MIN = GR_PAGE_BYTES,
    WINDOW_BYTES_MAX = 16 << 20,
    FIRST_ITEM_BYTES = 8 << 10,
    PREPAID_MAX = 4 * GR_PAGE_BYTES,
    NEAR_EXCHANGES = 6,
    NS_PER_EXCHANGE = 2000000, // of the round trip
    RECORD_OVERHEAD_BYTES = 48,
    RETRY_MS = 10,
};

struct gr_exchange *gr_exchange_find(const struct gr_node *node, uint64_t id)
{
    struct gr_map_node *link = gr_map_first(&node->repair->exchange_by_id, id);
    return link == NULL ? NULL : GR_CONTAINER(link, struct gr_exchange, by_id);
}

// ---- the throttle (flow-4) -------------------------------------------------------------------

enum gr_work gr_flow_work(const struct gr_node *node, uint32_t partition)
{
    struct gr_preference list = gr_holder_list(node, partition);
    bool is_corrupt = node->partition[partition].damage != NULL;
    bool moves = !gr_holder_owns(node, partition);
    uint8_t copies = 0;
    for (uint8_t i = 0; i < list.n; i++) {
        copies += (list.held >> i & 1) && gr_node_peer_up(node, list.voter[i]) &&
                  !(is_corrupt && list.voter[i] == node->config.self);
        moves |= list.voter[i] != list.member[i];
    }
    if (copies == list.n)
        return moves ? GR_WORK_REBALANCE : GR_WORK_REPAIR;
    return copies <= 1 ? GR_WORK_CRITICAL : GR_WORK_REPAIR;
}

static size_t bytes_of(const struct gr_key *key, const struct gr_record *record)
{
    return key->key.size + gr_record_value_bytes(record) +
           (1 + (size_t)gr_record_elements(record)) * RECORD_OVERHEAD_BYTES;
}

static size_t page_bytes(const struct gr_key_page *page)
{
    size_t bytes = RECORD_OVERHEAD_BYTES;
    for (uint32_t i = 0; i < page->entry_count; i++)
        bytes += bytes_of(&page->entry[i].key, &page->entry[i].record);
    return bytes;
}

size_t gr_flow_pay(struct gr_node *node, enum gr_work work, const struct gr_message *message)
{
    size_t bytes = message->type == GR_MSG_PAGE
                       ? page_bytes(&message->page.keys)
                       : bytes_of(&message->key, &gr_message_offer(message)->record);
    gr_work_pay(node, work, bytes, bytes);
    return bytes;
}

// flow-5.
void gr_flow_prepay_page(struct gr_node *node, struct gr_exchange *x)
{
    x->prepaid = x->copies ? gr_flow_of(node, x->peer)->page_cost : 0;
    gr_work_pay(node, x->work, x->prepaid, 0);
}

void gr_flow_pay_page(
    struct gr_node *node, const struct gr_exchange *x, const struct gr_key_page *page)
{
    size_t bytes = page_bytes(page), cost = bytes;
    if (x->copies) {
        cost = GR_MAX(bytes, (size_t)page->entry_count * GR_RECORD_COST);
        gr_flow_of(node, x->peer)->page_cost = (uint32_t)GR_MIN(cost, PREPAID_MAX);
    }
    gr_work_pay(node, x->work, cost - GR_MIN(cost, x->prepaid), bytes);
}

// ---- windows ---------------------------------------------------------------------------------

void gr_flow_on_link(struct gr_flow *flow)
{
    flow->window = WINDOW_BYTES_MIN;
    flow->item_bytes = FIRST_ITEM_BYTES;
    flow->page_cost = GR_PAGE_BYTES / 2;
    flow->round_trip.ns = 0;
}

void gr_flow_on_answer(struct gr_node *node, uint16_t peer, struct gr_instant asked)
{
    struct gr_span *shortest = &gr_flow_of(node, peer)->round_trip;
    int64_t ns = GR_MAX(node->now.ns - asked.ns, 1);
    shortest->ns = shortest->ns == 0 ? ns : GR_MIN(shortest->ns, ns);
}

void gr_flow_account(struct gr_node *node, struct gr_exchange *x)
{
    size_t bytes = x->arena.bytes + x->copy_arena.bytes + x->here.arena.bytes +
                   x->there.arena.bytes + x->watch.arena.bytes + x->in_flight;
    gr_assert(node->stats.exchange_bytes >= x->accounted);
    node->stats.exchange_bytes += bytes - x->accounted;
    x->accounted = bytes;
}

// flow-2.
static bool has_memory(const struct gr_node *node, size_t share)
{
    return node->stats.exchange_bytes < node->config.memory_max / share;
}

bool gr_flow_reserve(struct gr_node *node, struct gr_exchange *x, size_t bytes)
{
    struct gr_repair *repair = node->repair;
    struct gr_flow *flow = gr_flow_of(node, x->peer);
    bool fits = has_memory(node, 4) || repair->exchanges.first == &x->link;
    if (x->state == GR_EXCHANGE_OFFER) // each key may need a key operation and a lookup
        fits = x->in_flight == 0 || (fits && repair->requests < node->config.calls_max / 8);
    bool has_room = flow->in_flight < flow->window; // flow-1
    if (!has_room)
        flow->filled = node->now;
    x->paused = !fits || !has_room || !gr_work_begin(node, x->work, &repair->resume_timer);
    repair->awaits_room |= !fits || !has_room;
    if (x->paused)
        return false;
    if (x->requests == 0)
        gr_exchange_expect(node, x);
    flow->in_flight += bytes;
    x->in_flight += bytes;
    x->requests++;
    repair->requests++;
    gr_flow_account(node, x);
    return true;
}

static void release(struct gr_node *node, struct gr_exchange *x, size_t bytes, uint32_t requests)
{
    struct gr_repair *repair = node->repair;
    struct gr_flow *flow = gr_flow_of(node, x->peer);
    gr_assert(bytes <= x->in_flight && x->in_flight <= flow->in_flight);
    gr_assert(requests <= x->requests && x->requests <= repair->requests);
    flow->in_flight -= bytes;
    x->in_flight -= bytes;
    x->requests -= requests;
    repair->requests -= requests;
    gr_flow_account(node, x);
    if (repair->awaits_room)
        gr_timer_set(&node->timers, &repair->resume_timer, node->now);
}

void gr_flow_release(
    struct gr_node *node, struct gr_exchange *x, size_t bytes, struct gr_instant asked)
{
    struct gr_flow *flow = gr_flow_of(node, x->peer);
    int64_t delay_ns = node->now.ns - asked.ns - flow->round_trip.ns;
    if (delay_ns > node->throttle.config.target.ns / 2) // flow-1
        flow->window = GR_MAX(flow->window - GR_MIN(bytes, flow->window) / 2, WINDOW_BYTES_MIN);
    else if (flow->filled.ns >= asked.ns)
        flow->window = GR_MIN(flow->window + bytes, WINDOW_BYTES_MAX);
    release(node, x, bytes, 1);
}

void gr_flow_release_all(struct gr_node *node, struct gr_exchange *x)
{
    release(node, x, x->in_flight, x->requests);
}

// ---- starting (flow-3) -----------------------------------------------------------------------

bool gr_flow_has_slot(const struct gr_node *node, uint16_t peer)
{
    const struct gr_flow *flow = gr_flow_of(node, peer);
    int64_t most =
        GR_MIN(NEAR_EXCHANGES + flow->round_trip.ns / NS_PER_EXCHANGE, GR_PEER_EXCHANGES_MAX);
    return node->peer[peer].up && flow->exchanges < most &&
           node->repair->exchanges.count < GR_EXCHANGES_MAX && has_memory(node, 8);
}

bool gr_flow_may_start(struct gr_node *node, uint16_t peer, uint32_t partition)
{
    if (gr_exchange_of(node, partition) != NULL || !gr_flow_has_slot(node, peer))
        return false;
    if (gr_work_admits(node, gr_flow_work(node, partition), NULL))
        return true;
    gr_schedule_at(node, gr_instant_after(node->now, gr_span_ms(RETRY_MS)));
    return false;
}
