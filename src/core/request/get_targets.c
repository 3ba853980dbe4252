// Chooses the nodes that a get asks, sends the questions, and tells when they are late (§4.5, §4.6).
//
// data/read_quorum.c says which owners are useful. A fallback node, which keeps the hints for an
// owner, is asked only when no useful owner is left.
//
//   get_targets-1  Of the useful owners, this node comes first, and then its site. A replica that is
//       complete comes before one that may lag, and a fast one before a slow one. A demoted member comes last.
//   get_targets-2  A fallback node is asked for one position at a time, because its answer does not name
//       the position. Those at the site of the position come first (site-4).
//   get_targets-3  A coordinator asks a slow replica for its values at once. Its own replica may lag
//       behind that link, and a second question (get-6) would take another round trip.
//
// Owns: nothing. The get belongs to get.c. Limits: GR_GET_FALLBACKS_MAX questions to fallback nodes.
#include "core/request/get.h"

// ---- lateness --------------------------------------------------------------------------------

struct gr_instant gr_get_hedge_at(
    const struct gr_node *node, const struct gr_get *get, uint8_t position)
{
    gr_assert(position < get->list.n);
    return gr_hedge_at(node, get->list.voter[position], GR_ASK_READ, get->asked_at[position],
        get->call.deadline, true);
}

bool gr_get_is_late(const struct gr_node *node, const struct gr_get *get, uint8_t position)
{
    return (get->quorum.asked >> position & 1) &&
           gr_instant_reached(node->now, gr_get_hedge_at(node, get, position));
}

// reach-5. Returns when a fallback node may be asked in place of the position's owner.
static struct gr_instant fallback_at(
    const struct gr_node *node, const struct gr_get *get, uint8_t position)
{
    struct gr_instant hedge = gr_get_hedge_at(node, get, position);
    return get->quorum.need.by_site ? hedge
                                    : gr_reach_fallback_at(node, get->list.voter[position],
                                          get->asked_at[position], hedge, get->call.deadline);
}

static struct gr_instant fallback_hedge_at(
    const struct gr_node *node, const struct gr_get *get, const struct gr_get_fallback *fallback)
{
    gr_assert(fallback->is_open);
    return gr_hedge_at(
        node, fallback->member, GR_ASK_READ, fallback->asked_at, get->call.deadline, true);
}

bool gr_get_awaits_fallback(const struct gr_node *node, const struct gr_get *get, uint8_t position)
{
    for (int i = 0; i < get->fallback_count; i++)
        if (get->fallback[i].is_open && get->fallback[i].position == position &&
            !gr_instant_reached(node->now, fallback_hedge_at(node, get, &get->fallback[i])))
            return true;
    return false;
}

struct gr_read_nodes gr_get_nodes(const struct gr_node *node, const struct gr_get *get)
{
    struct gr_read_nodes nodes = {};
    for (uint8_t i = 0; i < get->list.n; i++) {
        nodes.up |= (uint8_t)(gr_node_peer_up(node, get->list.voter[i]) << i);
        if (gr_get_is_late(node, get, i)) {
            nodes.late |= (uint8_t)(1U << i);
            nodes.overdue |=
                (uint8_t)(gr_instant_reached(node->now, fallback_at(node, get, i)) << i);
        }
        if ((get->quorum.covered >> i & 1) && !gr_get_awaits_fallback(node, get, i))
            nodes.late_fallbacks |= (uint8_t)(1U << i);
    }
    return nodes;
}

struct gr_instant gr_get_last_heard(const struct gr_node *node, const struct gr_get *get)
{
    struct gr_instant last = {0};
    for (uint8_t i = 0; i < get->list.n; i++) {
        uint16_t member = get->list.voter[i];
        bool self = member == node->config.self;
        if ((get->quorum.asked | get->disputed) >> i & 1)
            last.ns = GR_MAX(last.ns, self ? node->stored.ns : node->peer[member].heard.ns);
    }
    for (int i = 0; i < get->fallback_count; i++)
        if (get->fallback[i].is_open)
            last.ns = GR_MAX(last.ns, node->peer[get->fallback[i].member].heard.ns);
    return last;
}

static void bring_forward(const struct gr_node *node, struct gr_instant *due, struct gr_instant at)
{
    if (at.ns > node->now.ns && at.ns < due->ns)
        *due = at;
}

struct gr_instant gr_get_due_at(const struct gr_node *node, const struct gr_get *get)
{
    struct gr_instant due = get->call.deadline;
    if (get->phase == GR_GET_REPLIED)
        return due;
    bool can_replace = (get->quorum.unasked | get->quorum.owing) != 0 ||
                       node->ring->member_count > get->list.n || get->options.r == GR_QUORUM_LOCAL;
    for (uint8_t i = 0; i < get->list.n && can_replace; i++)
        if (get->quorum.asked >> i & 1)
            bring_forward(node, &due, fallback_at(node, get, i));
    for (int i = 0; i < get->fallback_count; i++)
        if (get->fallback[i].is_open)
            bring_forward(node, &due, fallback_hedge_at(node, get, &get->fallback[i]));
    if (get->disputed != 0 || get->phase == GR_GET_AWAITS_OWNER ||
        get->phase == GR_GET_AWAITS_OTHERS)
        due.ns = GR_MIN(due.ns, get->retry_at.ns);
    if (gr_get_awaits_coordinator(get)) {
        bring_forward(node, &due, gr_seek_ends_at(node, &get->order.seek));
        bring_forward(node, &due,
            get->order.position < 0 ? get->order.resumes_at
                                    : gr_get_hedge_at(node, get, (uint8_t)get->order.position));
    }
    return due;
}

// ---- owners ----------------------------------------------------------------------------------

static bool read_peer(struct gr_node *node, const struct gr_get *get, uint16_t member, bool bare)
{
    struct gr_message message = {.type = GR_MSG_READ,
        .id = get->call.id,
        .deadline_ms = gr_node_remaining_ms(node, gr_call_end(&get->call)),
        .key = get->key,
        .read = {.without_values = bare,
            .bounded = get->bounded != NULL,
            .is_ordered = gr_get_asks_coordinator(get, gr_preference_voted(&get->list, member)),
            .stamp = get->options.stamp,
            .wants_agreed = get->options.wants_agreed,
            .scope = get->options.scope}};
    if (bare && get->summarizes) // get_combine-5
        message.read.scope.flags |= GR_SCOPE_SUMMARY;
    return gr_node_send(node, member, &message);
}

static bool read_own_replica(
    struct gr_node *node, const struct gr_get *get, uint8_t position, bool bare)
{
    gr_assert(get->is_advancing); // A cached key is answered at once.
    struct gr_keyop *op = gr_keyop_new(node, GR_KEYOP_READ, &get->key, 0);
    if (op == NULL)
        return false;
    op->to = &get->local->replica;
    op->call = get->call.id;
    op->bare = bare;
    op->is_ordered =
        gr_get_asks_coordinator(get, position) && gr_coordinator_accepts(node, get->partition);
    op->wants_pages = get->options.scope.flags & GR_SCOPE_PAGES;
    op->scope = gr_scope_copy(&op->arena, &get->options.scope);
    return gr_replica_submit(node, op) == GR_OK;
}

bool gr_get_ask(struct gr_node *node, struct gr_get *get, uint8_t position, bool bare)
{
    uint16_t member = get->list.voter[position];
    gr_assert(get->list.held >> position & 1); // holder-1
    gr_read_quorum_set(&get->quorum, position, GR_READ_ASKED);
    get->disputed &= (uint8_t)~(1U << position);
    get->asked_at[position] = node->now;
    if (get->options.coordinates && node->peer[member].was_slow) {
        gr_assert(member != node->config.self); // get_targets-3
        bare = bare && get->options.bare;
    }
    bool self = member == node->config.self;
    get->summaries |= (uint8_t)((!self && bare && get->summarizes) << position);
    if (self ? read_own_replica(node, get, position, bare) : read_peer(node, get, member, bare))
        return true;
    gr_get_fail_position(get, position, GR_ERR_BUSY);
    get->asked_values &= bare;
    return false;
}

bool gr_get_prefers(
    const struct gr_node *node, uint32_t partition, const struct gr_preference *list, int a, int b)
{
    uint16_t first = list->voter[a], second = list->voter[b];
    if (gr_health_is_demoted(node, first) != gr_health_is_demoted(node, second))
        return gr_health_is_demoted(node, second);
    if (first == node->config.self || second == node->config.self)
        return first == node->config.self;
    int further =
        gr_board_lag(node, partition, (uint32_t)a) - gr_board_lag(node, partition, (uint32_t)b);
    if (further != 0 && gr_ring_same_site(node->ring, first, second))
        return further < 0;
    return gr_site_nearer(node, GR_ASK_READ, first, second);
}

bool gr_get_ask_best(struct gr_node *node, struct gr_get *get, unsigned positions)
{
    gr_assert((positions & ~get->quorum.unasked) == 0);
    int best = -1;
    for (int i = 0; i < get->list.n; i++)
        if ((positions >> i & 1) &&
            (best < 0 || gr_get_prefers(node, get->partition, &get->list, i, best)))
            best = i;
    if (best < 0)
        return false;
    bool bare = get->asked_values || get->options.explain || get->options.bare;
    get->asked_values = true;
    (void)gr_get_ask(node, get, (uint8_t)best, bare);
    return true;
}

bool gr_get_ask_for_values(struct gr_node *node, struct gr_get *get)
{
    for (struct gr_siblings all = {.of = &get->merged}; gr_siblings_next(&all);) {
        for (uint8_t i = 0; i < get->list.n && all.at->bare; i++) {
            const struct gr_sibling *shown =
                gr_get_has_answer(get, i) ? gr_record_has(&get->record[i], &all) : NULL;
            if (shown == NULL || !shown->bare)
                continue;
            gr_probe(&node->probes, GR_PROBE_GET_ASKED_AGAIN);
            gr_read_quorum_withdraw(&get->quorum, i);
            (void)gr_get_ask(node, get, i, false);
            return true;
        }
    }
    return false;
}

// Values are asked for, because the answer may be taken for that of a later question (get-6).
void gr_get_repeat_questions(struct gr_node *node, const struct gr_get *get)
{
    for (uint8_t i = 0; i < get->list.n; i++) {
        uint16_t member = get->list.voter[i];
        if ((get->quorum.asked >> i & 1) && member != node->config.self &&
            (get->options.is_locked || gr_hedge_take(node)))
            (void)read_peer(node, get, member, get->options.bare && !get->options.describes);
    }
}

bool gr_get_awaits_others(struct gr_node *node, struct gr_get *get)
{
    const struct gr_read_quorum *quorum = &get->quorum;
    int coordinator = get->options.coordinates ? gr_preference_voted(&get->list, node->config.self)
                      : get->order.is_active   ? get->order.position
                                               : -1;
    bool is_marked = (get->unmarked & quorum->answered) == 0 ||
                     (gr_get_has_answer(get, coordinator) && !(get->unmarked >> coordinator & 1));
    struct gr_instant until = {is_marked ? get->call.asker.waits_until.ns : 0};
    if (quorum->voted != 0 && gr_need_bits(quorum->answered) < get->options.majority) // execute-1
        until.ns = GR_MAX(until.ns, get->call.begun.ns + node->config.failover_timeout.ns);
    until.ns = GR_MIN(until.ns, get->call.deadline.ns);
    if (get->bounded != NULL || gr_instant_reached(node->now, until))
        return false;
    bool awaits = false;
    for (uint8_t i = 0; i < get->list.n; i++) {
        uint16_t owner = get->list.voter[i];
        if (!gr_health_is_awaited(node, owner))
            continue;
        if (owner != node->config.self) // It was asked first, unless it is demoted (get_targets-1).
            (void)gr_get_ask_best(node, get, quorum->unasked & 1U << i);
        awaits |= quorum->asked >> i & 1;
        if (gr_get_is_late(node, get, i))
            gr_reach_suspect(node, owner);
    }
    if (awaits)
        get->retry_at.ns = GR_MIN(until.ns, gr_get_next_check(node).ns);
    return awaits;
}

// ---- fallback nodes --------------------------------------------------------------------------

struct gr_get_fallback *gr_get_open_fallback(struct gr_get *get, uint16_t member)
{
    for (int i = 0; i < get->fallback_count; i++)
        if (get->fallback[i].is_open && get->fallback[i].member == member)
            return &get->fallback[i];
    return NULL;
}

static bool has_voted(const struct gr_get *get, uint16_t member)
{
    for (int i = 0; i < get->fallback_count; i++)
        if (get->fallback[i].has_hints && !get->fallback[i].is_empty &&
            get->fallback[i].member == member)
            return true;
    return false;
}

// Asks the member for its hints for that owner. The answer is always asynchronous.
static bool read_hints(
    struct gr_node *node, const struct gr_get *get, uint64_t owner, uint16_t member)
{
    gr_assert(node->ring->member[member].id != owner); // get-1
    if (member == node->config.self)
        return gr_hint_read(node, owner, &get->key, false, get->local->hints, get->call.id);
    struct gr_message read = {.type = GR_MSG_READ,
        .id = get->call.id,
        .deadline_ms = gr_node_remaining_ms(node, gr_call_end(&get->call)),
        .key = get->key,
        .read = {.owed_to = owner, .scope.flags = get->options.scope.flags & GR_SCOPE_CLOCK}};
    return gr_node_send(node, member, &read);
}

// Asks the position's next fallback node. Returns false if none is left, or if that node must first
// answer for another position and is not late yet (get_targets-2).
static bool ask_fallback_for(struct gr_node *node, struct gr_get *get, uint8_t position)
{
    uint64_t owner = node->ring->member[get->list.member[position]].id;
    while (get->fallback_count < GR_GET_FALLBACKS_MAX) {
        struct gr_fallbacks walk = get->walk[position];
        int next =
            gr_site_next_fallback(node, get->partition, get->list.voter[position], &walk, true);
        if (next < 0)
            break;
        uint16_t member = (uint16_t)next;
        const struct gr_get_fallback *busy = gr_get_open_fallback(get, member);
        if (busy != NULL && !gr_instant_reached(node->now, fallback_hedge_at(node, get, busy)))
            return false;
        get->walk[position] = walk;
        if (busy != NULL || has_voted(get, member) ||
            gr_preference_position(&get->list, member) >= 0 || // get-1
            !read_hints(node, get, owner, member))
            continue;
        if (get->fallback == NULL)
            get->fallback =
                gr_arena_array(&get->call.arena, struct gr_get_fallback, GR_GET_FALLBACKS_MAX);
        get->fallback[get->fallback_count++] = (struct gr_get_fallback){
            .member = member, .position = position, .is_open = true, .asked_at = node->now};
        gr_read_quorum_ask_fallback(&get->quorum, position);
        return true;
    }
    get->walk[position].ended = true;
    return false;
}

static bool ask_fallback(
    struct gr_node *node, struct gr_get *get, const struct gr_read_nodes *nodes)
{
    // A late owner must be found silent before the deadline (reach-1), so each is pinged now.
    for (uint8_t i = 0; i < get->list.n; i++)
        if (nodes->late >> i & 1)
            gr_reach_suspect(node, get->list.voter[i]);
    uint8_t vacant = gr_read_quorum_vacant(&get->quorum, nodes);
    for (uint8_t i = 0; i < get->list.n; i++)
        if ((vacant >> i & 1) && !get->walk[i].ended && ask_fallback_for(node, get, i))
            return true;
    return false;
}

bool gr_get_ask_next(struct gr_node *node, struct gr_get *get, const struct gr_read_nodes *nodes)
{
    gr_assert(get->phase == GR_GET_ASKING);
    return gr_get_ask_best(node, get, gr_read_quorum_candidates(&get->quorum, nodes->up)) ||
           ask_fallback(node, get, nodes);
}
