// The node: takes one event, hands it to the chapter it belongs to, and lets effects out (§4).
//
// Everything a node is stands in struct gr_node; everything it learns comes in an event, and
// everything it does goes out as an effect. Time is what the last event said, randomness is a
// seeded generator, so the same events give the same effects, always.
//
//   node-1  Exactly one REPLY for each client request, whatever happens after.
//   node-2  A call is found by id only; an answer to a call that is gone, or of an earlier run, is
//       dropped: ids of two runs do not meet.
//   node-3  BUSY is said before memory is taken.
//   node-4  What was said to an earlier run of this node is dropped: a put would be coordinated by
//       both.
//   node-5  A request that waited longer than queue_wait_max to be begun is BUSY at once: it would
//       take from those that can still be answered, and perhaps be answered to nobody. The
//       cluster's timeouts say how long replicas may take, and count from the step. What a client
//       or a peer sets counts from the arrival at this host, and half of it is the most that may be
//       waited. A transaction that has begun is exempt: it would commit without the refused command.
//   node-6  A node that is late itself (it was not run for AWAY_NS) has not listened, and does not
//       say that others were silent. If its clocks have stopped too, only the time in its peers' messages
//       shows the pause. It then doubts its time (members/doubt.c), and no reply to a write, a command
//       or a transaction rests on a TTL that was computed or judged with the outdated time.
//
// Owns: the node owns all calls, keyops, latches and clocks. Bounds: gr_node_config.
#include "core/command/command.h"
#include "core/handlers.h"
#include "core/handover/handover.h"
#include "core/replica/waiters.h"
#include "core/strict/strict.h"

enum { AWAY_NS = 50 * 1000000 };

// ---- events --------------------------------------------------------------------------------

static bool is_write(const struct gr_request *request)
{
    return request->op == GR_OP_PUT || request->op == GR_OP_UPDATE;
}

// node-5: refuses a request that has waited too long. Cheap: overload is when this happens most.
static bool refuse_late(struct gr_node *node, const struct gr_request *request)
{
    int64_t waited_ns = node->now.ns - node->arrived.ns;
    struct gr_span timeout = request->timeout;
    if (timeout.ns <= 0)
        timeout = is_write(request) ? node->config.write_timeout : node->config.read_timeout;
    // One bound for all that have time enough, or only those that may wait longest would be served.
    int64_t most_ns = node->config.queue_wait_max.ns;
    if (request->timeout.ns > 0)
        most_ns = GR_MIN(most_ns, request->timeout.ns / 2);
    if (waited_ns <= most_ns || !GR_RULE(node, LATE_REQUEST))
        return false;
    gr_probe(&node->probes, GR_PROBE_REQUEST_LATE);
    node->stats.late++;
    struct gr_asker asker = gr_asker_client(node, request);
    struct gr_result busy = {.outcome = GR_REJECTED,
        .err = GR_ERR_BUSY,
        .aborted = request->transaction.number != 0, // transaction-6
        .timeout = timeout,
        .now = node->wall};
    gr_asker_tell(node, &asker, &busy, true);
    return true;
}

static void on_request(struct gr_node *node, const struct gr_request *asked)
{
    bool ends = asked->op == GR_OP_COMMIT || asked->op == GR_OP_ABORT; // they release locks
    if (!ends && !asked->run.continues && !gr_transaction_has_begun(node, asked) &&
        refuse_late(node, asked))
        return;
    struct gr_request request = *asked;
    request.r = request.r != 0 ? request.r : node->config.r;
    request.w = request.w != 0 ? request.w : node->config.w;
    if (node->config.pw > request.pw)
        request.pw = node->config.pw;
    if (node->config.pr > request.pr)
        request.pr = node->config.pr;
    gr_assert(request.r > 0 && request.w > 0); // or nobody would have to answer
    if (request.op == GR_OP_UPDATE || request.transaction.number != 0)
        request.must_agree = gr_class_agrees(node, &request);
    if (request.transaction.number == 0) {
        gr_request_start(node, &request);
        return;
    }
    struct gr_asker asker = gr_asker_client(node, &request);
    gr_request_count(node, &asker);
    gr_transaction_note_time(node, request.transaction.time_us);
    if (node->patterns.count > 0)
        gr_strict_adapt(node, &request);
    gr_group_request(node, &asker, &request);
}

static void on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    gr_assert(peer < node->ring->member_count);
    gr_assert(peer != node->config.self);
    // node-4: the run that this was said to may have taken it already, and this one cannot know.
    if (message->to != node->config.run && GR_RULE(node, ANY_RUN)) {
        gr_probe(&node->probes, GR_PROBE_PEER_OTHER_RUN);
        return;
    }
    if (!gr_peer_accept(&node->peer[peer], message->run, message->sequence) &&
        GR_RULE(node, NO_DEDUPE))
        return;
    gr_node_adopt_hybrid(node, message->hybrid);
    if (message->is_moving) // moves-4
        node->peer[peer].moved = node->now;
    gr_node_count_given(node, message, false);
    if (message->floors.count > 0) // floors-2
        gr_flush_take_floors(node, message);
    if (message->piece_total > 0)
        gr_pieces_on_message(node, peer, message, gr_message_handlers[message->type]);
    else if (gr_message_since(message->type) <= node->config.spoken)
        gr_message_handlers[message->type](node, peer, message);
}

static void call_link_up(struct gr_node *node, struct gr_call *call, uint16_t peer)
{
    if (call->kind == GR_CALL_PUT)
        gr_sloppy_on_link_up(node, (struct gr_put *)call, peer);
}

static void call_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer)
{
    gr_assert(!node->peer[peer].up); // or the call would ask it again
    gr_call_handlers[call->kind].link_down(node, call, peer);
}

static void call_silence(struct gr_node *node, struct gr_call *call, uint16_t peer)
{
    gr_call_handlers[call->kind].silence(node, call, peer);
}

// Ids are collected first: answering changes the map.
static void tell_calls(struct gr_node *node, uint16_t peer,
    void (*tell)(struct gr_node *node, struct gr_call *call, uint16_t peer))
{
    uint64_t *id = gr_arena_array(&node->scratch, uint64_t, node->calls.count);
    uint32_t count = 0;
    for (uint32_t i = 0; i < node->calls.bucket_count; i++)
        for (struct gr_map_node *link = node->calls.bucket[i]; link != NULL; link = link->next)
            id[count++] = link->hash;
    gr_assert(count == node->calls.count);
    for (uint32_t i = 0; i < count; i++) {
        struct gr_map_node *link = gr_map_first(&node->calls, id[i]);
        if (link != NULL)
            tell(node, GR_CONTAINER(link, struct gr_call, by_id), peer);
    }
}

static void on_return(struct gr_node *node, uint16_t member)
{
    gr_ownerless_on_return(node, member);
    gr_claim_on_return(node);
    gr_term_on_return(node, member);
    gr_missed_mark(node);
    gr_upkeep_soon(node);
}

static void on_reach_timer(struct gr_node *node)
{
    for (uint16_t m = 0; m < node->ring->member_count; m++) {
        enum gr_reach_change change = gr_reach_look(node, m);
        if (change == GR_REACH_SILENT) {
            gr_missed_on_unreachable(node, m);
            tell_calls(node, m, call_silence);
        } else if (change == GR_REACH_BACK) {
            on_return(node, m);
        }
    }
    gr_route_resume(node);
}

static void on_health_timer(struct gr_node *node)
{
    if (gr_health_timer(node))
        gr_claim_on_return(node);
    if (node->peer[node->config.self].health.score.ns > 0) // its store has been late
        gr_page_time_store(node);
}

static void on_link(struct gr_node *node, uint16_t peer, bool up, uint64_t run)
{
    gr_assert(peer < node->ring->member_count);
    gr_assert(peer != node->config.self);
    node->peer[peer].up = up;
    gr_reach_on_link(node, peer, up, run);
    gr_health_on_link(node, peer);
    if (up && run != node->peer[peer].run)
        gr_board_anew(node, peer);
    if (up)
        gr_peer_link(&node->peer[peer], run);
    gr_repair_on_link(node, peer, up);
    if (up) {
        tell_calls(node, peer, call_link_up);
        gr_hint_on_link(node, peer);
        on_return(node, peer);
        gr_transfer_soon(node);
        return;
    }
    gr_missed_on_unreachable(node, peer);
    gr_leave_on_link_down(node, peer);
    tell_calls(node, peer, call_link_down); // they need not wait for their timers
}

static void call_timer(struct gr_node *node, struct gr_call *call)
{
    gr_assert(gr_call_find(node, call->kind, call->id) == call); // its timer has the right kind
    gr_call_handlers[call->kind].timer(node, call);
}

// What was loaded is known only at the first step, and of use once the store takes writes.
static void begin(struct gr_node *node)
{
    if (node->begun || node->store != GR_OK)
        return;
    node->begun = true;
    node->started_at = node->now;
    gr_holder_count(node);
    for (uint32_t p = 0; p < node->ring->partitions; p++)
        gr_board_judge(node, p);
    gr_cleanup_wake(node, GR_CLEANUP_DROP);
    gr_hint_on_ring(node);
    gr_transfer_soon(node);
    gr_horizon_look(node);
    gr_upkeep_soon(node);
}

static void on_scrub_timer(struct gr_node *node)
{
    begin(node);
    gr_scrub_timer(node);
}

// For the kinds of which a node has one timer.
static void (*const timer_handlers[])(struct gr_node *) = {
    [GR_TIMER_EXPIRY] = gr_expire_scan_timer,
    [GR_TIMER_SCRUB] = on_scrub_timer,
    [GR_TIMER_SCHEDULE] = gr_schedule_timer,
    [GR_TIMER_RESUME] = gr_schedule_resume,
    [GR_TIMER_TRIM] = gr_trim_timer,
    [GR_TIMER_SERVE] = gr_serve_timer,
    [GR_TIMER_JOB] = gr_job_timer,
    [GR_TIMER_TRANSFER] = gr_transfer_timer,
    [GR_TIMER_LEAVE] = gr_leave_timer,
    [GR_TIMER_REACH] = on_reach_timer,
    [GR_TIMER_LAG] = gr_lag_timer,
    [GR_TIMER_PENDING] = gr_replica_resume_writes,
    [GR_TIMER_HEALTH] = on_health_timer,
    [GR_TIMER_UPKEEP] = gr_upkeep_timer,
    [GR_TIMER_SURVEY] = gr_survey_timer,
    [GR_TIMER_HORIZON] = gr_horizon_look,
    [GR_TIMER_BID] = gr_upkeep_bid_timer,
    [GR_TIMER_RESOLVE] = gr_resolve_look,
    [GR_TIMER_WAITERS] = gr_waiters_timer,
    [GR_TIMER_GATE] = gr_replica_gate_timer,
};

static void on_timer(struct gr_node *node, struct gr_timer *timer)
{
    gr_assert((unsigned)timer->kind < GR_COUNT(timer_handlers));
    switch (timer->kind) {
    case GR_TIMER_CALL:
        call_timer(node, GR_CONTAINER(timer, struct gr_call, timer));
        break;
    case GR_TIMER_CLEANUP:
        gr_cleanup_timer(node, timer);
        break;
    case GR_TIMER_HINTS:
        gr_hint_timer(node, timer);
        break;
    case GR_TIMER_COMPARE:
        gr_compare_timer(node, GR_CONTAINER(timer, struct gr_compare, timer));
        break;
    case GR_TIMER_EXCHANGE:
        gr_exchange_timer(node, GR_CONTAINER(timer, struct gr_exchange, timer));
        break;
    case GR_TIMER_TERM:
        gr_term_timer(node, timer);
        break;
    default:
        timer_handlers[timer->kind](node);
    }
}

// Chapters that were called for by those below them (gr_node_call_for).
static void go_to(struct gr_node *node)
{
    uint32_t called = node->called;
    if (called == 0)
        return;
    node->called = 0;
    if (called >> GR_TIMER_LAG & 1)
        gr_lag_soon(node);
    if ((called >> GR_TIMER_SCRUB & 1) && node->stats.unread > 0)
        gr_scrub_soon(node);
    if (called >> GR_TIMER_COMPARE & 1)
        gr_compare_soon(node);
    if (called >> GR_TIMER_TRANSFER & 1)
        gr_transfer_soon(node);
    if (called >> GR_TIMER_UPKEEP & 1)
        gr_upkeep_on_loss(node);
    if (called >> GR_TIMER_SCHEDULE & 1)
        gr_schedule_at(node, node->now);
}

static void on_store(struct gr_node *node, enum gr_err status)
{
    if (node->store != GR_OK && node->store != GR_ERR_STALLED && status == GR_OK)
        gr_compare_on_writable(node);
    node->store = status;
    if (gr_err_info(status)->class == GR_CLASS_OURS ||
        gr_err_info(status)->class == GR_CLASS_CORRUPTION)
        gr_cache_clear(node);
}

static void on_space(struct gr_node *node, enum gr_err status, bool refuses_rewrites)
{
    gr_assert(status == GR_OK || status == GR_ERR_NO_SPACE);
    if (node->low_space && status == GR_OK)
        gr_compare_on_writable(node);
    node->low_space = status != GR_OK;
    node->refuses_rewrites = refuses_rewrites;
    if (!node->low_space)
        gr_transfer_soon(node);
}

static void on_service(struct gr_node *node, enum gr_service service)
{
    gr_assert(node->config.service != GR_SERVICE_DRAINING);
    node->config.service = service;
    gr_reach_soon(node);
}

static void on_spoken(struct gr_node *node, uint8_t spoken)
{
    bool used_terms = gr_node_uses_terms(node);
    gr_adopt_spoken(node, spoken);
    if (!used_terms && gr_node_uses_terms(node))
        gr_upkeep_on_switchover(node);
}

static void on_tick(struct gr_node *node)
{
    gr_get_batches_send(node);
    gr_increments_execute(node);
}

static void on_moves(struct gr_node *node, uint16_t peer)
{
    gr_assert(peer < node->ring->member_count && peer != node->config.self);
    node->peer[peer].heard = node->now;
    gr_reach_alive(node, peer);
}

static void on_holds(struct gr_node *node, const struct gr_event *event)
{
    gr_holder_on_holds(node, event);
    gr_transfer_soon(node);
    gr_damage_on_holds(node);
    gr_lag_on_holds(node);
    gr_compare_hurry(node, event->peer);
}

static void on_scan_done(struct gr_node *node, const struct gr_event *event)
{
    gr_assert(event->number <= node->writes);
    if (!gr_page_on_done(node, event) && !gr_hint_on_done(node, event))
        gr_unreachable("a scan's ticket is known until it is answered");
    gr_tidy(node); // the scrub finds spent shares, and an idle node does not sync
}

static void time_write(struct gr_node *node, struct gr_stopwatch *watch, uint64_t done)
{
    if (watch->id != 0 && watch->id <= done)
        gr_stopwatch_stop(node, watch);
}

static void note_stored(struct gr_node *node, uint64_t number)
{
    gr_assert(number <= node->writes);
    node->stored = node->now;
    time_write(node, &node->health.apply, number);
}

static void on_read_done(struct gr_node *node, const struct gr_event *event)
{
    node->stored = node->now;
    if (event->ticket == node->health.read.id)
        gr_stopwatch_stop(node, &node->health.read);
    gr_replica_on_read(node, event);
}

// The events that change what the node knows of itself and the cluster.
static void take_change(struct gr_node *node, const struct gr_event *event)
{
    switch (event->type) {
    case GR_EVENT_STORE:
        on_store(node, event->status);
        break;
    case GR_EVENT_REPAIR:
        gr_job_on_ask(node, &event->repair);
        break;
    case GR_EVENT_RING:
        gr_adopt_ring(node, event->ring);
        gr_upkeep_soon(node);
        break;
    case GR_EVENT_HOLDS:
        on_holds(node, event);
        break;
    case GR_EVENT_AGREED:
        gr_adopt_agreed(node, event);
        break;
    case GR_EVENT_TIMEOUTS:
        gr_adopt_timeouts(node, event->timeouts);
        break;
    case GR_EVENT_SPOKEN:
        on_spoken(node, event->spoken);
        break;
    case GR_EVENT_WORD:
        gr_horizon_on_word(node, event->peer, event->word);
        break;
    case GR_EVENT_CALLED:
        gr_horizon_on_called(node, event->number, event->actor);
        break;
    case GR_EVENT_SERVICE:
        on_service(node, event->service);
        break;
    case GR_EVENT_DETECTOR:
        gr_missed_on_detector(node, event->peer, !event->up);
        break;
    case GR_EVENT_CACHE:
        gr_cache_resize(node, (size_t)event->number);
        break;
    case GR_EVENT_PATTERNS:
        gr_node_load_patterns(node, event->patterns);
        break;
    case GR_EVENT_OLD_COPY:
        gr_upkeep_on_old_copy(node);
        break;
    case GR_EVENT_ACCEPT_LOSS:
        gr_upkeep_on_accept_loss(node);
        break;
    case GR_EVENT_SPACE:
        on_space(node, event->status, event->refuses_rewrites);
        break;
    default:
        gr_unreachable("take has the other events");
    }
}

static void take(struct gr_node *node, const struct gr_event *event)
{
    switch (event->type) {
    case GR_EVENT_TICK:
        on_tick(node);
        break;
    case GR_EVENT_REQUEST:
        on_request(node, event->request);
        break;
    case GR_EVENT_MESSAGE:
        on_message(node, event->peer, event->message);
        break;
    case GR_EVENT_READ_DONE:
        on_read_done(node, event);
        break;
    case GR_EVENT_SCAN_DONE:
        on_scan_done(node, event);
        break;
    case GR_EVENT_APPLIED:
        note_stored(node, event->number);
        gr_replica_on_applied(node, event->number);
        break;
    case GR_EVENT_SYNCED:
        note_stored(node, event->number);
        time_write(node, &node->health.sync, event->number);
        gr_replica_on_synced(node, event->number);
        if (node->strict != NULL)
            gr_voter_on_synced(node);
        gr_tidy(node);
        break;
    case GR_EVENT_LINK:
        on_link(node, event->peer, event->up, event->run);
        break;
    case GR_EVENT_MOVES:
        on_moves(node, event->peer);
        break;
    default:
        take_change(node, event);
    }
}

void gr_node_step(struct gr_node *node, const struct gr_event *event, struct gr_sink *sink)
{
    gr_assert(node->sink == NULL); // no effect calls back
    gr_assert(event->now.ns >= node->now.ns);
    gr_assert(event->waited.ns >= 0);
    gr_assert(event->wall.ms >= 0);
    node->sink = sink;
    struct gr_instant deadline = gr_node_deadline(node);
    if (event->now.ns - AWAY_NS > deadline.ns)
        node->back = event->now;
    bool has_paused =
        event->now.ns - node->config.failover_timeout.ns > deadline.ns && node->now.ns != 0;
    node->now = event->now;
    if (has_paused) {
        node->resumed = event->wall;
        node->resumed_at = node->now;
        gr_missed_mark(node);
    }
    node->arrived = node->counted = (struct gr_instant){event->now.ns - event->waited.ns};
    node->wall = event->wall;
    node->unsure = event->unsure || event->doubts_time;
    node->doubts_time = event->doubts_time;
    node->trusted_from = event->trusted_from;
    if (node->moves.heard_since.ns == 0 && node->config.spoken >= GR_SPOKEN_MOVES) // moves-4
        node->moves.heard_since = node->now;
    gr_arena_clear(&node->scratch);
    take(node, event);
    node->arrived = node->counted = node->now;
    go_to(node);
    struct gr_timer *timer;
    while ((timer = gr_timers_take(&node->timers, node->now)) != NULL) {
        on_timer(node, timer);
        go_to(node);
    }
    gr_assert(node->called == 0); // nobody is forgotten until the next step
    gr_assert(node->unapplied.count + node->unsynced.count <= node->keyop_count);
    gr_assert(node->applied <= node->writes && node->synced <= node->applied);
    gr_assert(node->cache.bytes <= node->config.cache_bytes_max);
    gr_assert(node->call_count + node->late.count == node->calls.count);
    gr_assert(node->stats.unread <= node->stats.partitions);
    node->sink = NULL;
}

struct gr_instant gr_node_deadline(const struct gr_node *node)
{
    bool collects = node->open_batches.count > 0 || node->open_increments.count > 0;
    return collects ? node->now : gr_timers_next(&node->timers);
}
