// Whom a get asks, and whom next: owners first, then those who may stand in (§4.5, §4.6).
//
// The nearest and fastest owners are asked first, and no more of them than R needs; where one does
// not answer the next is asked, and only then a node that keeps hints for it.
//
//   get_targets-1  A position is asked only if it counts toward R, or for PR; one that R lacks
//       before others.
//   get_targets-2  This node itself is asked before others, its own site before other sites, who
//       has everything before who may not, and the fast before the slow. A demoted member comes last.
//   get_targets-3  Who stands in is asked for one position at a time, those at the position's site
//       first (site-4), and speaks for one at most (get-1).
//   get_targets-4  A coordinator asks a slow replica for its values at once. Its own replica may lag
//       behind that link, and fetching a missing value would take another round trip.
//
// Owns: nothing; the get is get.c's. Bounds: GR_GET_SUBSTITUTES_MAX nodes that may stand in.
#include "core/request/get.h"

uint8_t gr_get_count(const struct gr_get *get, uint8_t state)
{
    uint8_t count = 0;
    for (uint8_t i = 0; i < get->list.n; i++)
        count += get->state[i] == state;
    return count;
}

// Its owner has answered, or a node that stands in for it.
static bool is_answered(const struct gr_get *get, uint8_t position)
{
    gr_assert(position < get->list.n);
    return get->state[position] == GR_GET_ANSWERED || (get->voted | get->replaced) >> position & 1;
}

uint8_t gr_get_answers(const struct gr_get *get)
{
    uint8_t count = 0;
    for (uint8_t i = 0; i < get->list.n; i++)
        count += is_answered(get, i);
    return count;
}

// A node that stands in for the owner of the position was asked and may still answer.
static bool is_substituted(const struct gr_get *get, uint8_t position)
{
    for (int i = 0; i < get->substitute_count; i++)
        if (get->substitute[i].open && get->substitute[i].position == position)
            return true;
    return false;
}

// Positions from which an answer may still come.
uint8_t gr_get_outstanding(const struct gr_get *get)
{
    uint8_t count = 0;
    for (uint8_t i = 0; i < get->list.n; i++)
        count += get->state[i] == GR_GET_ASKED || is_substituted(get, i);
    return count;
}

// ---- asking --------------------------------------------------------------------------------

// What this node holds, or keeps for others.
static void on_own(struct gr_node *node, uint64_t id, enum gr_err status,
    const struct gr_record *filled, const struct gr_clock *clock)
{
    struct gr_call *call = gr_call_find(node, GR_CALL_GET, id);
    struct gr_get *get = (struct gr_get *)call;
    if (call == NULL)
        return;
    int position = get->bounded == NULL ? -1 : gr_preference_voted(&get->list, node->config.self);
    if (position >= 0) {
        struct gr_recency recency = gr_replica_recency(node, get->partition);
        gr_get_bounded_on_state(get, position, &recency);
    }
    if ((get->options.scope.flags & GR_SCOPE_CLOCK) && gr_hint_is_shown(status, filled))
        gr_combine_on_clock(get, node->config.self, clock);
    gr_get_note_mark(get, node->config.self, gr_node_may_have_missed(node, get->partition));
    gr_get_on_state(
        node, call, node->config.self, status, gr_unverified(node, get->partition), filled);
}

static void on_shown(struct gr_node *node, const struct gr_keyop *op, enum gr_err status,
    const struct gr_record *filled)
{
    struct gr_get *get = op->pages == NULL ? NULL : gr_call_find(node, GR_CALL_GET, op->call);
    if (get != NULL && status == GR_OK)
        gr_combine_on_pages(get, node->config.self, op->pages->digest);
    on_own(node, op->call, status, filled, &node->partition[op->partition].clock);
}

static bool is_wanted(struct gr_node *node, const struct gr_keyop *op)
{
    return gr_call_find(node, GR_CALL_GET, op->call) != NULL;
}

static const struct gr_keyop_to to_get = {.shown = on_shown, .is_wanted = is_wanted};

static bool send_read(struct gr_node *node, const struct gr_get *get, uint16_t member, bool bare)
{
    struct gr_message message = {.type = GR_MSG_READ,
        .id = get->call.id,
        .deadline_ms = gr_node_remaining_ms(node, gr_call_end(&get->call)),
        .key = get->key,
        .read = {.without_values = bare,
            .bounded = get->bounded != NULL,
            .stamp = get->options.stamp,
            .wants_agreed = get->options.wants_agreed,
            .scope = get->options.scope}};
    if (bare && get->summarizes) // get_combine-5
        message.read.scope.flags |= GR_SCOPE_SUMMARY;
    return gr_node_send(node, member, &message);
}

// get-8. Either answer may be taken for that of a fetch, so values are asked for. The time of the first
// question stays, because the first answer may still come (get_bounded-1).
void gr_get_ask_again(struct gr_node *node, const struct gr_get *get)
{
    for (uint8_t i = 0; i < get->list.n; i++) {
        uint16_t member = get->list.voter[i];
        bool is_awaited = get->state[i] == GR_GET_ASKED || (get->fetching >> i & 1);
        if (is_awaited && member != node->config.self &&
            (get->options.is_locked || gr_hedge_take(node)))
            (void)send_read(node, get, member, get->options.bare && !get->options.describes);
    }
}

// Sends the question; false if it certainly did not leave. May answer at once: the caller must not
// touch the get after a local question unless it finds it again.
bool gr_get_ask(struct gr_node *node, struct gr_get *get, uint8_t position, bool bare)
{
    gr_assert(get->state[position] == GR_GET_ASKED || (get->fetching >> position & 1));
    uint16_t member = get->list.voter[position];
    gr_assert(get->list.held >> position & 1); // holder-1
    get->asked_at[position] = node->now;
    if (get->options.coordinates && node->peer[member].was_slow) {
        gr_assert(member != node->config.self); // get_targets-4
        bare = bare && get->options.bare;
    }
    if (member != node->config.self) {
        get->summaries |= (uint8_t)((bare && get->summarizes) << position);
        return send_read(node, get, member, bare);
    }
    struct gr_keyop *op = gr_keyop_new(node, GR_KEYOP_READ, &get->key, 0);
    if (op == NULL)
        return false;
    op->to = &to_get;
    op->call = get->call.id;
    op->bare = bare;
    op->wants_pages = get->options.scope.flags & GR_SCOPE_PAGES;
    op->scope = gr_scope_copy(&op->arena, &get->options.scope);
    return gr_replica_submit(node, op) == GR_OK;
}

// get-7. The owner decides whether it serves reads (holder-2), and a position keeps its site (site-1).
bool gr_get_passes_to_owner(const struct gr_node *node, const struct gr_get *get, int position)
{
    uint16_t owner = get->list.member[position], voter = get->list.voter[position];
    bool is_source = get->bounded != NULL && get->bounded->position == position;
    if (owner == voter || is_source || get->options.explain)
        return false;
    return (owner != node->config.self || gr_holder_shows(node, get->partition)) &&
           (!gr_quorum_by_site(get->options.r) || gr_ring_same_site(node->ring, owner, voter));
}

// Positions that are worth a question: those that count toward R, and with PR any.
static uint8_t wanted(const struct gr_get *get)
{
    bool all = get->options.explain || get->options.pr > 0;
    return all ? (uint8_t)((1u << get->list.n) - 1) : gr_need_positions(&get->need);
}

// Positions that count toward R once everyone who was asked has answered. An asked one who stands
// in is taken for one at the position's site: those are asked first.
uint8_t gr_get_may_count(const struct gr_get *get)
{
    unsigned positions = gr_get_counted(get);
    for (uint8_t i = 0; i < get->list.n; i++)
        positions |= (unsigned)(get->state[i] == GR_GET_ASKED || is_substituted(get, i)) << i;
    gr_assert(positions >> get->list.n == 0);
    return (uint8_t)positions;
}

// R would be nearer with it, if everyone who was asked answers.
static bool helps(const struct gr_get *get, uint8_t may, uint8_t position)
{
    uint8_t with = may | (uint8_t)(1u << position);
    return gr_need_reached(&get->need, with) > gr_need_reached(&get->need, may);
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

// The next position to ask: one that helps before one that does not, which is worth asking only
// where enough were asked and some are slow, or for PR; this node itself first, then its site, then
// the fastest that is up; -1 if none.
static int next_position(struct gr_node *node, const struct gr_get *get)
{
    const uint16_t *owner = get->list.voter;
    uint8_t may = gr_get_may_count(get), wants = wanted(get);
    bool any = gr_need_met(&get->need, may) || get->options.pr > 0 || get->options.explain;
    // get_degraded-1 needs the answer of an owner, even if a hint has filled its position meanwhile.
    any |= get->voted != 0 &&
           gr_get_count(get, GR_GET_ANSWERED) + gr_get_count(get, GR_GET_ASKED) == 0;
    int best = -1;
    bool best_helps = false;
    for (int i = 0; i < get->list.n; i++) {
        bool self = owner[i] == node->config.self;
        if (get->state[i] == GR_GET_UNASKED && (get->options.awaits >> i & 1))
            return i;
        if (get->state[i] != GR_GET_UNASKED || !(wants >> i & 1) ||
            (!self && !node->peer[owner[i]].up))
            continue;
        bool keeps_own = best >= 0 && owner[best] == node->config.self &&
                         !gr_health_is_demoted(node, node->config.self);
        if (keeps_own && best_helps && get->options.awaits == 0)
            break; // no other position can be better
        bool more = helps(get, may, (uint8_t)i);
        if (!more && !any)
            continue;
        bool nearer = best < 0 || (self && !gr_health_is_demoted(node, owner[i])) ||
                      (!keeps_own && gr_get_prefers(node, get->partition, &get->list, i, best));
        if (best < 0 || (more != best_helps ? more : nearer)) {
            best = i;
            best_helps = more;
        }
    }
    return best;
}

// When a fallback node may be asked in place of the position's owner (reach-5).
static struct gr_instant fallback_at(
    const struct gr_node *node, const struct gr_get *get, uint8_t position)
{
    struct gr_instant hedge = gr_get_hedge_at(node, get, position);
    return get->need.by_site ? hedge
                             : gr_reach_fallback_at(node, get->list.voter[position],
                                   get->asked_at[position], hedge, get->call.deadline);
}

// True if the position's owner will not answer, or not soon, and someone else might.
static bool wants_substitute(const struct gr_node *node, const struct gr_get *get, uint8_t i)
{
    if (get->options.explain || !(wanted(get) >> i & 1) || get->walk[i].ended ||
        is_answered(get, i))
        return false;
    if (get->state[i] == GR_GET_ASKED && !gr_instant_reached(node->now, fallback_at(node, get, i)))
        return false;
    return !gr_get_awaits_fallback(node, get, i);
}

static bool has_spoken(const struct gr_get *get, uint16_t member)
{
    for (int i = 0; i < get->substitute_count; i++)
        if (get->substitute[i].spoke && !get->substitute[i].is_empty &&
            get->substitute[i].member == member)
            return true;
    return false;
}

// Sends the question to one that may keep hints of this key for the owner.
static bool ask_one_for(struct gr_node *node, struct gr_get *get, uint64_t owner, uint16_t member)
{
    gr_assert(node->ring->member[member].id != owner); // get-1
    if (member == node->config.self)
        return gr_hint_read(node, owner, &get->key, false, on_own, get->call.id);
    struct gr_message read = {.type = GR_MSG_READ,
        .id = get->call.id,
        .deadline_ms = gr_node_remaining_ms(node, gr_call_end(&get->call)),
        .key = get->key,
        .read = {.owed_to = owner, .scope.flags = get->options.scope.flags & GR_SCOPE_CLOCK}};
    return gr_node_send(node, member, &read);
}

// Asks the next of the walk for that position. False if nobody can be asked, or not yet: whoever is
// asked for another position answers that first, unless it is late.
static bool ask_for(struct gr_node *node, struct gr_get *get, uint8_t i)
{
    gr_assert(!get->walk[i].ended);
    uint64_t owner = node->ring->member[get->list.member[i]].id;
    while (get->substitute_count < GR_GET_SUBSTITUTES_MAX) {
        struct gr_fallbacks walk = get->walk[i];
        int member = gr_site_next_fallback(node, get->partition, get->list.voter[i], &walk, true);
        if (member < 0)
            break;
        const struct gr_get_substitute *busy = gr_get_substitute(get, (uint16_t)member);
        if (busy != NULL && !gr_get_fallback_is_late(node, get, busy))
            return false;
        get->walk[i] = walk;
        if (busy != NULL || has_spoken(get, (uint16_t)member) ||
            gr_preference_position(&get->list, (uint16_t)member) >= 0 || // get-1
            !ask_one_for(node, get, owner, (uint16_t)member))
            continue;
        if (get->substitute == NULL)
            get->substitute =
                gr_arena_array(&get->call.arena, struct gr_get_substitute, GR_GET_SUBSTITUTES_MAX);
        get->substitute[get->substitute_count++] = (struct gr_get_substitute){
            .member = (uint16_t)member, .position = i, .open = true, .asked_at = node->now};
        return true;
    }
    get->walk[i].ended = true;
    return false;
}

bool gr_get_ask_substitute(struct gr_node *node, struct gr_get *get)
{
    gr_assert(!get->answered);
    // A late owner must be found silent before the deadline (reach-1), so each is pinged now.
    for (uint8_t i = 0; i < get->list.n; i++)
        if (get->state[i] == GR_GET_ASKED &&
            gr_instant_reached(node->now, gr_get_hedge_at(node, get, i)))
            gr_reach_suspect(node, get->list.voter[i]);
    for (uint8_t i = 0; i < get->list.n; i++)
        if (wants_substitute(node, get, i) && ask_for(node, get, i))
            return true;
    return false;
}

bool gr_get_ask_first(struct gr_node *node, struct gr_get *get, uint8_t position)
{
    uint64_t id = get->call.id;
    bool bare = get->asked_values || get->options.explain || get->options.bare;
    gr_assert(get->state[position] == GR_GET_UNASKED);
    get->state[position] = GR_GET_ASKED;
    get->asked_values = true;
    if (gr_get_ask(node, get, position, bare) || gr_call_find(node, GR_CALL_GET, id) == NULL)
        return true;
    gr_assert(get->state[position] == GR_GET_ASKED);
    get->state[position] = GR_GET_FAILED;
    get->error[position] = GR_ERR_BUSY;
    get->asked_values = bare && !get->options.explain;
    return false;
}

// Asks one more; false if nobody is left.
bool gr_get_ask_next(struct gr_node *node, struct gr_get *get)
{
    gr_assert(!get->answered);
    for (;;) {
        int position = next_position(node, get);
        if (position < 0)
            return gr_get_ask_substitute(node, get);
        if (gr_get_ask_first(node, get, (uint8_t)position))
            return true;
    }
}

bool gr_get_replace_late(struct gr_node *node, struct gr_get *get)
{
    uint64_t id = get->call.id;
    while (gr_get_depends_on_late(node, get) && gr_get_ask_next(node, get)) {
        gr_hedge_spend(node);
        get = gr_call_find(node, GR_CALL_GET, id);
        if (get == NULL || get->answered)
            return false;
    }
    return true;
}

struct gr_instant gr_get_last_heard(const struct gr_node *node, const struct gr_get *get)
{
    struct gr_instant last = {0};
    for (uint8_t i = 0; i < get->list.n; i++) {
        uint16_t member = get->list.voter[i];
        bool self = member == node->config.self;
        if (get->state[i] == GR_GET_ASKED || ((get->fetching | get->disputed) >> i & 1))
            last.ns = GR_MAX(last.ns, self ? node->stored.ns : node->peer[member].heard.ns);
    }
    for (int i = 0; i < get->substitute_count; i++)
        if (get->substitute[i].open)
            last.ns = GR_MAX(last.ns, node->peer[get->substitute[i].member].heard.ns);
    return last;
}

// When the first of those asked is due for a hedge, or the deadline.
void gr_get_set_timer(struct gr_node *node, struct gr_get *get)
{
    struct gr_instant at = get->call.deadline;
    bool more = next_position(node, get) >= 0 || node->ring->member_count > get->list.n ||
                get->options.r == GR_QUORUM_LOCAL;
    for (uint8_t i = 0; i < get->list.n && !get->answered; i++) {
        if ((get->state[i] != GR_GET_ASKED || !more) && !(get->fetching >> i & 1))
            continue;
        struct gr_instant hedge = fallback_at(node, get, i);
        if (hedge.ns > node->now.ns && hedge.ns < at.ns)
            at = hedge;
    }
    for (int i = 0; i < get->substitute_count && !get->answered; i++) {
        const struct gr_get_substitute *substitute = &get->substitute[i];
        struct gr_instant hedge = gr_get_fallback_hedge_at(node, get, substitute);
        if (substitute->open && hedge.ns > node->now.ns && hedge.ns < at.ns)
            at = hedge;
    }
    if (gr_get_will_retry(get) && get->retry_at.ns < at.ns)
        at = get->retry_at;
    gr_timer_set(&node->timers, &get->call.timer, at);
}

// ---- values that do not come -----------------------------------------------------------------

bool gr_get_fetch_in_time(const struct gr_node *node, const struct gr_get *get)
{
    gr_assert(get->fetching >> get->list.n == 0);
    for (uint8_t i = 0; i < get->list.n; i++)
        if ((get->fetching >> i & 1) &&
            !gr_instant_reached(node->now, gr_get_hedge_at(node, get, i)))
            return true;
    return false;
}

static bool shows_missing(const struct gr_get *get, uint8_t position)
{
    for (struct gr_siblings all = {.of = &get->merged}; gr_siblings_next(&all);) {
        const struct gr_sibling *shown =
            all.at->bare ? gr_record_has(&get->record[position], &all) : NULL;
        if (shown != NULL && shown->bare)
            return true;
    }
    return false;
}

bool gr_get_leave_out_silent(struct gr_node *node, struct gr_get *get)
{
    uint8_t silent = 0, owners = 0;
    for (uint8_t i = 0; i < get->list.n; i++) {
        bool answered = get->state[i] == GR_GET_ANSWERED;
        owners |= (uint8_t)(answered << i);
        silent |= (uint8_t)((answered && shows_missing(get, i)) << i);
    }
    // Hints do not replace an owner that may be merely slow (reach-5).
    uint8_t others = (get->fetching & silent ? owners : gr_get_counted(get)) & ~silent;
    // A strict read needs its source or all owners (get_bounded-3), so it waits for a value that may come.
    bool is_strict = get->bounded != NULL && get->bounded->bound.freshness == GR_FRESH_STRICT &&
                     (get->fetching & silent);
    if (silent == 0 || is_strict || get->replaced != 0 || !gr_need_met(&get->need, others) ||
        gr_need_bits(owners) - gr_need_bits(silent) < get->options.pr)
        return false;
    gr_probe(&node->probes, GR_PROBE_GET_LEFT_OUT);
    for (uint8_t i = 0; i < GR_REPLICAS_MAX; i++) {
        if (!(silent >> i & 1))
            continue;
        gr_assert(get->failed_fetch[i]); // it was asked for the value
        bool may_answer = get->fetching >> i & 1;
        get->state[i] = may_answer ? GR_GET_ASKED : GR_GET_FAILED;
        get->error[i] = GR_ERR_TIMEOUT;
    }
    get->fetching &= (uint8_t)~silent;
    return true;
}

// ---- owners that may have missed writes (missed-3) ---------------------------------------------

void gr_get_note_term(struct gr_get *get, uint16_t peer, const struct gr_message *message)
{
    int position = gr_preference_voted(&get->list, peer);
    if (position < 0 || message->status != GR_OK || get->state[position] != GR_GET_ASKED)
        return;
    get->confirmed_by |= (uint8_t)(message->state.has_stamp << position);
    if (message->state.agreed == NULL)
        return;
    if (get->agreed == NULL)
        get->agreed = gr_arena_take_zero(&get->call.arena, get->list.n * sizeof *get->agreed);
    get->agreed[position] = gr_clock_in_arena(&get->call.arena, message->state.agreed, NULL);
}

const struct gr_clock *gr_get_agreed(struct gr_node *node, const struct gr_get *get)
{
    const struct gr_clock *all = NULL;
    for (uint8_t i = 0; get->agreed != NULL && i < get->list.n; i++) {
        if (get->state[i] != GR_GET_ANSWERED || get->agreed[i].count == 0)
            continue;
        struct gr_clock *both = gr_arena_new(&node->scratch, struct gr_clock);
        *both =
            all == NULL ? get->agreed[i] : gr_clock_in_arena(&node->scratch, &get->agreed[i], all);
        all = both;
    }
    return all;
}

void gr_get_note_mark(struct gr_get *get, uint16_t member, bool is_marked)
{
    int position = gr_preference_voted(&get->list, member);
    if (position >= 0 && !is_marked)
        get->unmarked |= (uint8_t)(1U << position);
}

bool gr_get_awaits_others(struct gr_node *node, struct gr_get *get)
{
    gr_assert(!get->answered && !get->awaits_others);
    uint8_t owners = gr_get_positions(get, GR_GET_ANSWERED);
    struct gr_instant until = {(get->unmarked & owners) == 0 ? get->call.asker.waits_until.ns : 0};
    if (get->voted != 0 && gr_need_bits(owners) < get->options.majority) // execute-1
        until.ns = GR_MAX(until.ns, get->call.begun.ns + node->config.failover_timeout.ns);
    until.ns = GR_MIN(until.ns, get->call.deadline.ns);
    if (get->bounded != NULL || gr_instant_reached(node->now, until))
        return false;
    for (uint8_t i = 0; i < get->list.n; i++) {
        uint16_t owner = get->list.voter[i];
        if (!gr_health_is_awaited(node, owner))
            continue;
        if (get->state[i] == GR_GET_UNASKED && owner != node->config.self) // get_targets-2
            (void)gr_get_ask_first(node, get, i);
        if (get->state[i] != GR_GET_ASKED)
            continue;
        get->awaits_others = true;
        if (gr_instant_reached(node->now, gr_get_hedge_at(node, get, i)))
            gr_reach_suspect(node, owner);
    }
    if (!get->awaits_others)
        return false;
    get->retry_at.ns = GR_MIN(until.ns, gr_get_next_check(node).ns);
    gr_get_set_timer(node, get);
    return true;
}
