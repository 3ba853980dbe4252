// Runs one get: it asks R replicas, merges their answers, replies, and starts read repair (§4.5, §4.6, §5).
//
// A dot identifies a value, so one replica is asked for values and the others only for dots and context.
// data/read_quorum.c counts the answers. An event only records what it has learned (get_answer.c). The loop in
// gr_get_advance then asks nodes (get_targets.c) or replies (get_reply.c). The local replica can answer while it is
// being asked. That answer is only recorded too, so no question frees the get.
//
//   get-1  Each position of the preference list counts once. A fallback node votes for at most one position, and
//       only if it has hints (hint-4). It never counts toward PR, but a later answer of the owner does.
//       get_degraded.c has the exception.
//   get-2  The result is the merge of at least R filled states, and has all its values.
//   get-3  Read repair only adds siblings. A replica that has one is asked to read it again and to send it
//       (absence.c). The merge is never sent, because it also says which writes are gone. The replica that said so
//       may have lost them, while the one that has them did not answer.
//   get-4  Replicas show the requested part of a collection. That suffices if each part determines the key's type
//       (value-3), and, if elements are counted, all omit the same ones. Otherwise the get begins again for the
//       whole key. Only such a get repairs. get_combine.c handles paged keys and sections.
//   get-5  A disputed answer (unverified-2) counts as a failure, and its replica is asked again.
//   get-6  An answer that lacks a needed value does not count. Its replica is asked again, with values.
//   get-7  If a former holder refuses because it has handed the partition over, the owner of its position
//       votes instead. Several positions can be handed over during one get.
//   get-8  A get that continues after its timeout (call-1) repeats its open questions, because one may
//       be lost. Each repetition counts as a hedge (peer-3), unless the get keeps its key locked.
//   get-9  A hint for a collection or a counter has only a part of the value. Such hints make no quorum
//       without an owner, while a reachable owner is slow or busy. Otherwise they make one only beside a hint
//       that replaces the whole key, or with `conditional = available`. degraded-4 judges the reads of commands.
//   get-10  A get for the type or the TTL of a key needs no value, unless the key has increments. Those
//       count only if the value is a number, and then they can have the TTL.
//
//   STEADY -> ASKING <-> AWAITS_COORDINATOR, AWAITS_OWNER, AWAITS_OTHERS
//               '-- a quorum, too few nodes, or the deadline --> REPLIED -- no answer is due --> repairs, freed
//
// Owns: the get. The states of the replicas are copied into its arena.
#include "core/request/get.h"

// What gr_get_advance does after a step.
enum outcome { CONTINUES, WAITS, ENDS };

static enum outcome fail(struct gr_node *node, struct gr_get *get, enum gr_err err)
{
    gr_get_reply(node, get, err);
    return ENDS;
}

// ---- R answers have arrived ------------------------------------------------------------------

// get-9. Only repeated pings show that a slow owner has become unreachable.
static enum outcome await_owner(struct gr_node *node, struct gr_get *get)
{
    if (get->quorum.asked == 0) // The owners have refused, or are unreachable.
        return fail(node, get, GR_ERR_READ_QUORUM);
    get->phase = GR_GET_AWAITS_OWNER;
    get->retry_at = gr_get_next_check(node);
    return WAITS;
}

static enum outcome conclude(struct gr_node *node, struct gr_get *get)
{
    if (gr_get_awaits_coordinator(get)) {
        get->phase = GR_GET_AWAITS_COORDINATOR;
        return WAITS;
    }
    if (get->hinted != 0 && gr_get_needs_owner(node, get))
        return await_owner(node, get);
    if (gr_get_awaits_others(node, get)) {
        get->phase = GR_GET_AWAITS_OTHERS;
        return WAITS;
    }
    gr_get_merge(node, get, false);
    if (get->bounded != NULL && !gr_get_bounded_suffices(node, get))
        return gr_read_quorum_is_met(&get->quorum) ? fail(node, get, GR_ERR_READ_QUORUM)
                                                   : CONTINUES;
    if (gr_get_order_asks_last(node, get))
        return CONTINUES;
    if (!gr_get_has_values(get))
        return gr_get_ask_for_values(node, get) ? CONTINUES : fail(node, get, GR_ERR_READ_QUORUM);
    gr_get_reply(node, get, GR_OK);
    if (gr_read_quorum_is_open(&get->quorum)) {
        gr_call_late(node, &get->call);
        return WAITS;
    }
    gr_get_repair(node, get);
    return ENDS;
}

// ---- steps -----------------------------------------------------------------------------------

static enum outcome seek_quorum(struct gr_node *node, struct gr_get *get)
{
    struct gr_read_nodes nodes = gr_get_nodes(node, get);
    enum gr_read_step next = gr_read_quorum_next(&get->quorum, &nodes);
    if (!GR_RULE(node, ONE_READ) && get->bounded == NULL &&
        gr_read_quorum_filled(&get->quorum) != 0)
        next = GR_READ_ENOUGH;
    if (!GR_RULE(node, NEEDLESS_REFUSAL) && next == GR_READ_ASK &&
        gr_need_bits(nodes.up) < get->list.n)
        next = GR_READ_LOST;
    if (next == GR_READ_ENOUGH)
        return conclude(node, get);
    if ((next == GR_READ_ASK || next == GR_READ_HEDGE) && gr_get_ask_next(node, get, &nodes)) {
        if (next == GR_READ_HEDGE) {
            gr_probe(&node->probes, GR_PROBE_GET_HEDGED);
            gr_hedge_spend(node);
        }
        return CONTINUES;
    }
    if (gr_get_degrade(node, get))
        return CONTINUES;
    if (get->disputed != 0 || (next != GR_READ_LOST && gr_read_quorum_is_open(&get->quorum)))
        return WAITS;
    return fail(node, get, GR_ERR_READ_QUORUM);
}

// get_bounded-3. A late source is pinged, so that later reads choose another if it is silent.
static enum outcome await_source(struct gr_node *node, struct gr_get *get)
{
    uint8_t source = (uint8_t)get->bounded->position;
    if (gr_get_ask_best(node, get, get->quorum.unasked & 1U << source))
        return CONTINUES;
    if (gr_get_is_late(node, get, source))
        gr_reach_suspect(node, get->list.voter[source]);
    return WAITS;
}

// Such a get asks every owner that is up, and no fallback node.
static enum outcome explain(struct gr_node *node, struct gr_get *get)
{
    if (gr_get_ask_best(node, get, get->quorum.unasked & gr_get_nodes(node, get).up))
        return CONTINUES;
    if (get->quorum.asked != 0)
        return WAITS;
    gr_get_reply(node, get, GR_OK);
    return ENDS;
}

// The answers that have arrived after the reply only serve read repair.
static void repair_late(struct gr_node *node, struct gr_get *get)
{
    gr_get_merge(node, get, false);
    gr_get_repair(node, get);
}

static enum outcome step(struct gr_node *node, struct gr_get *get)
{
    if (get->phase == GR_GET_REPLIED) {
        if (gr_read_quorum_is_open(&get->quorum))
            return WAITS;
        repair_late(node, get);
        return ENDS;
    }
    get->phase = GR_GET_ASKING;
    if (get->refusal != GR_OK)
        return fail(node, get, get->refusal);
    if (get->options.explain)
        return explain(node, get);
    if (get->unverified != 0)
        gr_get_check_unverified(node, get);
    if (get->bounded != NULL && gr_get_bounded_needs_source(node, get))
        return await_source(node, get);
    if (gr_get_awaits_coordinator(get) && gr_get_order_step(node, get))
        return CONTINUES;
    return seek_quorum(node, get);
}

void gr_get_advance(struct gr_node *node, struct gr_get *get)
{
    if (get->is_advancing) // The local replica has answered at once, and the next step sees that.
        return;
    get->is_advancing = true;
    enum outcome outcome = CONTINUES;
    while (outcome == CONTINUES)
        outcome = step(node, get);
    get->is_advancing = false;
    if (outcome == ENDS)
        gr_call_free(node, &get->call);
    else
        gr_timer_set(&node->timers, &get->call.timer, gr_get_due_at(node, get));
}

// ---- events ----------------------------------------------------------------------------------

void gr_get_on_answer(struct gr_node *node, struct gr_get *get, uint16_t member, enum gr_err status,
    const struct gr_msg_state *state)
{
    enum gr_get_taken taken = gr_get_take_answer(node, get, member, status, state);
    if (taken == GR_GET_RECORDED)
        gr_get_advance(node, get);
    if (taken == GR_GET_MERGED) {
        gr_get_reply(node, get, GR_OK);
        gr_call_free(node, &get->call);
    }
}

void gr_get_on_message(
    struct gr_node *node, struct gr_call *call, uint16_t peer, const struct gr_message *message)
{
    gr_get_on_answer(node, (struct gr_get *)call, peer, message->status, &message->state);
}

void gr_get_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer)
{
    gr_get_on_answer(
        node, (struct gr_get *)call, peer, GR_ERR_UNREACHABLE, &(struct gr_msg_state){});
}

static void on_own_hints(struct gr_node *node, uint64_t id, enum gr_err status,
    const struct gr_record *hints, const struct gr_clock *dots)
{
    struct gr_get *get = gr_call_find(node, GR_CALL_GET, id);
    if (get == NULL)
        return;
    struct gr_msg_state state = {
        .record = *hints, .clock = get->options.scope.flags & GR_SCOPE_CLOCK ? dots : NULL};
    gr_get_on_answer(node, get, node->config.self, status, &state);
}

static void on_own_state(struct gr_node *node, const struct gr_keyop *op, enum gr_err status,
    const struct gr_record *filled)
{
    struct gr_get *get = gr_call_find(node, GR_CALL_GET, op->call);
    if (get == NULL)
        return;
    bool wants_clock = get->options.scope.flags & GR_SCOPE_CLOCK;
    struct gr_msg_state state = {.record = *filled,
        .clock = wants_clock ? &node->partition[op->partition].clock : NULL,
        .page_digests = op->pages == NULL ? NULL : op->pages->digest,
        .has_recency = get->bounded != NULL,
        .is_ordered = op->is_ordered,
        .age_us = op->is_ordered ? gr_changes_age_us(node, &op->key) : 0,
        .unverified = gr_unverified(node, op->partition),
        .marked = gr_node_may_have_missed(node, op->partition)};
    if (state.has_recency)
        state.recency = gr_replica_recency(node, op->partition);
    gr_get_on_answer(node, get, node->config.self, status, &state);
}

static bool is_wanted(struct gr_node *node, const struct gr_keyop *op)
{
    return gr_call_find(node, GR_CALL_GET, op->call) != NULL;
}

static void on_own_notice(struct gr_node *node, const struct gr_keyop *op)
{
    struct gr_get *get = gr_call_find(node, GR_CALL_GET, op->call);
    (void)gr_get_take_answer(
        node, get, node->config.self, GR_ERR_KEY_LOCKED, &(struct gr_msg_state){});
}

static const struct gr_get_local local = {
    .replica = {.blocked = on_own_notice, .shown = on_own_state, .is_wanted = is_wanted},
    .hints = on_own_hints};

void gr_get_on_silence(struct gr_node *node, struct gr_call *call, uint16_t peer)
{
    struct gr_get *get = (struct gr_get *)call;
    if (gr_preference_voted(&get->list, peer) >= 0)
        gr_get_advance(node, get);
}

static void time_out(struct gr_node *node, struct gr_get *get)
{
    for (uint8_t i = 0; i < get->list.n; i++)
        if ((get->quorum.asked >> i & 1) && get->list.voter[i] != node->config.self)
            gr_peer_sample(&node->peer[get->list.voter[i]], GR_ASK_READ,
                (struct gr_span){node->now.ns - get->asked_at[i].ns});
    if (get->phase == GR_GET_REPLIED)
        repair_late(node, get);
    else
        gr_get_reply(node, get,
            get->options.explain                                      ? GR_OK
            : gr_get_awaits_coordinator(get) && get->order.is_blocked ? GR_ERR_KEY_LOCKED
                                                                      : GR_ERR_READ_QUORUM);
    gr_call_free(node, &get->call);
}

// get-5.
static void retry_disputed(struct gr_get *get)
{
    gr_assert((get->disputed & ~get->quorum.failed) == 0);
    for (uint8_t i = 0; i < get->list.n; i++)
        if (get->disputed >> i & 1)
            gr_read_quorum_set(&get->quorum, i, GR_READ_UNASKED);
    get->disputed = 0;
}

void gr_get_timer(struct gr_node *node, struct gr_call *call)
{
    gr_assert(call->kind == GR_CALL_GET);
    struct gr_get *get = (struct gr_get *)call;
    bool has_replied = get->phase == GR_GET_REPLIED;
    if (get->bounded != NULL && !has_replied)
        gr_get_bounded_widen(node, get);
    bool is_due = gr_instant_reached(node->now, call->deadline);
    if (is_due && !has_replied && get->quorum.owing != 0 && gr_read_quorum_is_met(&get->quorum)) {
        get->quorum.owing = 0; // read_quorum-3
    } else if (is_due && get->phase != GR_GET_AWAITS_OTHERS) {
        if (has_replied || get->options.explain ||
            !gr_call_goes_on(node, call, gr_get_last_heard(node, get))) {
            time_out(node, get);
            return;
        }
        gr_get_repeat_questions(node, get);
    }
    if (gr_instant_reached(node->now, get->retry_at))
        retry_disputed(get);
    gr_get_advance(node, get);
}

// ---- starting --------------------------------------------------------------------------------

static enum gr_err check_request(struct gr_node *node, const struct gr_key *key, uint8_t need)
{
    if (key->bucket.size == 0 || key->bucket.size > GR_BUCKET_BYTES_MAX)
        return GR_ERR_LIMIT_BUCKET;
    if (key->key.size == 0 || key->key.size > GR_KEY_BYTES_MAX)
        return GR_ERR_LIMIT_KEY;
    if (need > node->ring->n)
        return gr_node_refuses_quorum(node, GR_ERR_READ_QUORUM);
    return gr_node_has_room(node, 0) ? GR_OK : GR_ERR_BUSY;
}

void gr_get_start(struct gr_node *node, const struct gr_asker *asker, const struct gr_key *key,
    const struct gr_get_options *options)
{
    gr_assert(options->r > 0 || options->explain);
    uint8_t least = gr_quorum_by_site(options->r) ? options->pr : GR_MAX(options->r, options->pr);
    enum gr_err err = check_request(node, key, least);
    if (err != GR_OK) {
        struct gr_result result = {
            .outcome = GR_REJECTED, .err = err, .needed = least, .now = node->wall};
        gr_asker_tell(node, asker, &result, true);
        return;
    }
    node->stats.gets += !options->background;
    struct gr_get *get = gr_call_new(node, GR_CALL_GET, sizeof *get, asker, options->timeout);
    get->local = &local;
    get->key = gr_key_copy(&get->call.arena, key);
    get->partition = gr_ring_partition(node->ring, key->slot);
    get->list = gr_holder_readers(node, get->partition);
    get->options = *options;
    get->options.r = gr_holder_read_quorum(node, &get->list, options->r);
    get->options.scope =
        options->explain ? GR_SCOPE_ALL : gr_scope_copy(&get->call.arena, &options->scope);
    if (options->round > 0 || options->scope.section != NULL || options->scope.all ||
        options->is_behind)
        gr_combine_init(node, get);
    struct gr_need need =
        gr_site_need(node->ring, &get->list, get->options.r, gr_asker_member(node, asker));
    uint8_t required = get->options.awaits & (uint8_t)((1U << get->list.n) - 1);
    get->quorum = gr_read_quorum_make(get->list.n, &need, options->pr, required);
    for (uint8_t i = 0; i < get->list.n; i++)
        if (!(get->list.held >> i & 1))
            gr_get_fail_position(get, i, GR_ERR_LOADING);
    if (options->bound != NULL)
        gr_get_bounded_init(node, get);
    gr_get_order_init(node, get);
    gr_get_steady_start(node, get);
    gr_call_account(node, &get->call);
    if (get->phase != GR_GET_STEADY)
        gr_get_advance(node, get);
}
