// The turn of the loop: take what is ready, step each, commit once, flush each once.
//
// libuv calls this file twice around each wait: after it (check), when sockets, threads and timers
// have left their marks, and before it (prepare), because timers fire there. Bytes that arrive are
// stepped where they arrive; whatever those steps wrote lies in one batch when the turn begins.
//
//      +-> commit -> events of the store, ticks, deferred requests -> any? -+
//      |                                                                    |
//      +-------------------------- yes -------------------------------------+
//      |                           no: flush all, tell the sessions -> any new step? yes: again
//
//   turn-1  Nothing leaves for a peer or a client before the writes of every step so far are
//       committed (writes-6).
//   turn-2  A step is never begun inside a step: a request that a session submits while it takes a
//       result in is copied and stepped afterwards.
//   turn-3  No request is refused because many wait. They begin in the order that the scheduler gives
//       them (core/scheduler/), while what has begun leaves half of requests_max and memory_max to what
//       peers ask of this node. What waits counts as its clients' memory (client-4).
//   turn-4  Under overload work that is already paid for goes first: a request that comes when the
//       loop is late, or when others wait, waits too; peers' messages, which are stepped as they
//       are read, and what the store has done do not wait for it. How long it waited is told
//       (node-5 of core/node.c), counted from the earliest moment at which its bytes can have come.
//   turn-5  The requests of a transaction in progress go first and are not limited by turn-3, because
//       the requests that have begun may be waiting for its locks. Nor does turn-3 divide the writes of an MSET (run-5).
//   turn-6  A few small requests may begin until three quarters of memory_max are in use. The largest
//       single write takes more than half, and must not stop the requests for other keys.
//   turn-7  After a large request, those that wait go before the transactions of turn-5. The batches of
//       a large write would otherwise run back to back. Each of them also ends the turn.
//
// Bounds: ROUNDS_MAX rounds and about TURN_NS in one turn, so that a client with a long pipeline or
// large values does not keep the others from their sockets; client_memory for what waits.

#include "shell/inside.h"
#include "shell/os/log.h"
#include "shell/os/machine.h"

enum {
    ROUNDS_MAX = 16,
    TURN_NS = 10 * 1000000,
    EVENTS_MIN = 8,
    FEW_REQUESTS = 128,
    SMALL_BYTES = 16 << 10, // of a request
    MEASURE_MS = 250,
    SHORT_SYNC_PER_MILLE = 100,
    LOOP_TIME_NS = 1000000, // the grain of uv_now
};

struct deferred {
    struct gr_start start;
    struct gr_arena arena;
    struct gr_request request;
};

// How long the machine has been suspended, which the loop's clock leaves out.
static struct gr_span time_suspended(void)
{
    return (struct gr_span){gr_machine_now().ns - (int64_t)uv_hrtime()};
}

// ---- effects ---------------------------------------------------------------------------------

static void emit(void *host, const struct gr_effect *effect)
{
    struct gr_server *server = host;
    switch (effect->type) {
    case GR_EFFECT_SEND:
        gr_links_send(server, effect->peer, effect->message);
        return;
    case GR_EFFECT_WRITE:
        gr_storage_write(server->storage, effect->write);
        gr_reclaim_count(&server->space.reclaim, effect->write);
        server->space.wrote = true;
        return;
    case GR_EFFECT_READ:
        gr_storage_read(server->storage, effect->ticket, &effect->key, effect->scope, effect->bare);
        return;
    case GR_EFFECT_SCAN:
        gr_storage_scan(server->storage, effect);
        return;
    case GR_EFFECT_REPLY:
        gr_start_answered(&server->turn.scheduler, effect->result);
        gr_clients_result(server, effect->result);
        return;
    case GR_EFFECT_ACKED:
        gr_clients_acked(server, effect->ticket, effect->acks, effect->durable);
        return;
    case GR_EFFECT_ORDERED:
        gr_clients_ordered(server, effect->ticket);
        return;
    case GR_EFFECT_WAKE:
        gr_clients_offer(server, effect->ticket, effect->limit);
        return;
    case GR_EFFECT_HOLDS:
        gr_roster_holds(server, effect->holds);
        return;
    case GR_EFFECT_WORD:
        gr_called_word(server, effect->word);
        return;
    case GR_EFFECT_NAMED:
    case GR_EFFECT_SAW:
        return; // only the simulator looks on
    case GR_EFFECT_LOG:
        if (effect->partition == UINT32_MAX)
            gr_log(GR_LOG_WARN, "node: %s", effect->text);
        else
            gr_log(GR_LOG_WARN, "node: %s (partition %u)", effect->text, effect->partition);
        return;
    }
    gr_unreachable("type of effect");
}

static struct gr_instant loop_time(const struct gr_server *server)
{
    return (struct gr_instant){(int64_t)uv_now(&server->loop) * 1000000 + server->turn.slept.ns};
}

// The earliest moment at which what is being read can have come. After a wait it came just now.
// Without one, it may have come as soon as the sockets were last looked at.
static struct gr_instant arrival(const struct gr_server *server)
{
    const struct gr_turn_state *turn = &server->turn;
    struct gr_instant woken = loop_time(server);
    bool waited = woken.ns > turn->asleep.ns + LOOP_TIME_NS;
    return waited || turn->woken.ns == 0 ? woken : turn->woken;
}

static void step(struct gr_server *server, struct gr_event *event, struct gr_instant arrived,
    struct gr_instant now)
{
    struct gr_turn_state *turn = &server->turn;
    gr_assert(!turn->stepping);
    struct gr_sink sink = {emit, server};
    const struct gr_time *time = &server->talks.members.time;
    event->now = turn->now = now;
    // talk-2: by 0 nothing has ended yet.
    event->wall = time->knows ? gr_time_at(time, now) : (struct gr_wall){0};
    event->unsure = !time->sure;
    event->doubts_time = server->talks.members.doubt.is_open;
    event->trusted_from = server->talks.members.doubt.trusted_from;
    event->waited.ns = GR_MAX(event->now.ns - arrived.ns, 0);
    turn->stepping = true;
    gr_node_step(server->node, event, &sink);
    turn->stepping = false;
    turn->steps++;
}

void gr_turn_step(struct gr_server *server, struct gr_event *event)
{
    bool reads = event->type == GR_EVENT_MESSAGE;
    struct gr_instant now = gr_machine_now();
    if (reads) { // node-6
        struct gr_wall sent = {gr_hybrid_ms(event->message->hybrid)};
        if (gr_doubt_is_news(&server->talks.members.doubt, event->peer, sent, now))
            gr_talks_examine_time(server, event->peer, sent, now);
    }
    step(server, event, reads ? arrival(server) : GR_NEVER, now);
    if (server->space.wrote) // One turn can admit many large repairs.
        gr_space_check(server);
}

// ---- requests --------------------------------------------------------------------------------

static bool is_late(const struct gr_server *server, struct gr_instant now)
{
    struct gr_instant since = server->turn.inside ? server->turn.began : loop_time(server);
    return now.ns - since.ns > TURN_NS;
}

static void step_request(struct gr_server *server, const struct gr_request *request,
    struct gr_instant arrived, struct gr_instant now)
{
    struct gr_event event = {.type = GR_EVENT_REQUEST, .request = request};
    gr_start_begun(&server->turn.scheduler);
    step(server, &event, arrived, now);
}

static size_t bytes_of(const struct deferred *deferred)
{
    return sizeof(*deferred) + deferred->arena.bytes;
}

// turn-3, turn-6. One at least is under way, whatever peers have taken.
static bool may_begin(const struct gr_server *server, const struct gr_request *request)
{
    const struct gr_node_config *config = gr_node_config(server->node);
    uint32_t begun = server->turn.scheduler.in_flight;
    size_t bytes = gr_request_bytes(request);
    size_t quarters = begun < FEW_REQUESTS && bytes <= SMALL_BYTES ? 3 : 2;
    return begun == 0 || request->transaction.continues || request->run.continues ||
           (begun < config->calls_max / 2 &&
               gr_node_memory(server->node) + bytes <= config->memory_max / 4 * quarters);
}

// The one that may begin now, or NULL.
static struct deferred *next_deferred(struct gr_server *server, bool skips_urgent)
{
    struct gr_turn_state *turn = &server->turn;
    struct gr_start *next = gr_start_next(&turn->scheduler, turn->began, skips_urgent);
    return next != NULL && may_begin(server, next->request)
               ? GR_CONTAINER(next, struct deferred, start)
               : NULL;
}

void gr_turn_submit(
    struct gr_server *server, struct gr_account *account, const struct gr_request *request)
{
    gr_assert(server->node != NULL);
    struct gr_turn_state *turn = &server->turn;
    gr_node_expect(server->node, &request->key, false);
    // What comes of an answer is new; what is read from a socket may be old.
    struct gr_instant now = gr_machine_now();
    struct gr_instant arrived = turn->inside || turn->stepping ? now : arrival(server);
    gr_account_begin(&turn->scheduler, account, request, arrived);
    // What was deferred first is stepped first.
    if (!turn->stepping && gr_start_is_free(&turn->scheduler) && !is_late(server, now) &&
        may_begin(server, request)) {
        step_request(server, request, arrived, now);
        return;
    }
    struct deferred *deferred = gr_hook_memory(NULL, sizeof(*deferred));
    *deferred = (struct deferred){
        .start = {.arrived = arrived, .queued = now, .request = &deferred->request}};
    deferred->request = gr_request_copy(&deferred->arena, request);
    gr_start_add(&turn->scheduler, &deferred->start);
    turn->deferred_bytes += bytes_of(deferred);
}

static void deferred_free(struct deferred *deferred)
{
    gr_arena_deinit(&deferred->arena);
    gr_hook_memory(deferred, 0);
}

// Some at least, then until it is late: the rest waits for the next turn, behind what comes
// meanwhile from peers and store. True if there was one.
static bool step_deferred(struct gr_server *server)
{
    struct gr_turn_state *turn = &server->turn;
    uint32_t count = gr_start_count(&turn->scheduler), i = 0;
    for (bool yields = false; i < count && (i < EVENTS_MIN || !is_late(server, turn->now)); i++) {
        struct deferred *deferred = next_deferred(server, yields);
        if (deferred == NULL)
            break;
        yields |= deferred->arena.bytes > SMALL_BYTES; // turn-7
        turn->has_had_batch |= yields && deferred->request.essential;
        struct gr_instant now = gr_machine_now();
        turn->deferred_bytes -= bytes_of(deferred);
        step_request(server, &deferred->request,
            gr_start_take(&turn->scheduler, &deferred->start, now), now);
        deferred_free(deferred);
    }
    return i > 0;
}

bool gr_turn_ask(struct gr_server *server, const struct gr_repair_ask *ask)
{
    struct gr_turn_state *turn = &server->turn;
    if (turn->ask_count == GR_TURN_ASKS_MAX)
        return false;
    turn->ask[turn->ask_count++] = *ask; // turn-2
    return true;
}

static bool step_asks(struct gr_server *server)
{
    struct gr_turn_state *turn = &server->turn;
    bool any = turn->ask_count > 0;
    for (uint32_t i = 0; i < turn->ask_count; i++) {
        struct gr_event event = {.type = GR_EVENT_REPAIR, .repair = turn->ask[i]};
        gr_turn_step(server, &event);
    }
    turn->ask_count = 0;
    return any;
}

void gr_turn_end(struct gr_server *server)
{
    server->turn.ask_count = 0;
    struct gr_scheduler *scheduler = &server->turn.scheduler;
    scheduler->in_flight = 0;
    scheduler->is_draining = false;
    for (struct gr_start *next; (next = gr_start_next(scheduler, scheduler->now, false)) != NULL;) {
        (void)gr_start_take(scheduler, next, scheduler->now);
        deferred_free(GR_CONTAINER(next, struct deferred, start));
    }
    server->turn.deferred_bytes = 0;
    server->turn.armed = GR_NEVER;
    uv_timer_stop(&server->turn.tick);
}

// ---- the turn --------------------------------------------------------------------------------

// Steps what is ready now, until it is late. True if anything was.
static bool step_ready(struct gr_server *server)
{
    bool any = gr_links_tell(server);
    any |= gr_roster_settle(server);
    struct gr_instant deadline = gr_node_deadline(server->node);
    if (deadline.ns != GR_NEVER.ns && gr_instant_reached(gr_machine_now(), deadline)) {
        struct gr_event tick = {.type = GR_EVENT_TICK};
        gr_turn_step(server, &tick);
        any = true;
    }
    struct gr_event event;
    // A few at least, however long the commit took: what must happen must not starve.
    for (int i = 0; (i < EVENTS_MIN || !is_late(server, server->turn.now)) &&
                    gr_storage_next(server->storage, &event);
        i++) {
        gr_turn_step(server, &event);
        any = true;
    }
    any |= step_asks(server);
    any |= step_deferred(server);
    if (gr_storage_failed(server->storage) != GR_OK && !server->run_ending)
        gr_server_run_failed(server);
    return any;
}

// Commits and steps until nothing is ready, for ROUNDS_MAX rounds, or until it is late; everything
// is committed then.
static void settle(struct gr_server *server, uint32_t *rounds)
{
    for (;;) {
        gr_space_check(server);
        gr_storage_commit(server->storage);
        if (*rounds >= ROUNDS_MAX ||
            (*rounds > 0 && (server->turn.has_had_batch || is_late(server, gr_machine_now())))) {
            uv_async_send(&server->turn.again);
            return;
        }
        server->turn.has_had_batch = false;
        if (!step_ready(server))
            return;
        ++*rounds;
    }
}

static void on_tick(uv_timer_t *timer)
{
    struct gr_server *server = timer->data;
    server->turn.armed = GR_NEVER; // The turn that follows ticks and sets it again.
}

static void arm_tick(struct gr_server *server)
{
    struct gr_instant deadline = gr_node_deadline(server->node);
    deadline.ns = GR_MIN(deadline.ns, gr_scheduler_deadline(&server->turn.scheduler).ns);
    if (deadline.ns == server->turn.armed.ns)
        return;
    server->turn.armed = deadline;
    if (deadline.ns == GR_NEVER.ns) {
        uv_timer_stop(&server->turn.tick);
        return;
    }
    int64_t away = deadline.ns - gr_machine_now().ns;
    // Rounded up: a tick that comes too early would only come again.
    uint64_t ms = away > 0 ? (uint64_t)(away / 1000000) + 1 : 0;
    uv_timer_start(&server->turn.tick, on_tick, ms, 0);
}

static void measure_base(struct gr_server *server)
{
    struct gr_turn_state *turn = &server->turn;
    struct gr_histogram sync_us;
    gr_storage_syncs(server->storage, &sync_us);
    bool awaits_syncs = gr_node_config(server->node)->durability != GR_DURABILITY_INTERVAL;
    uint64_t us = awaits_syncs ? gr_histogram_at(&sync_us, SHORT_SYNC_PER_MILLE) : 0;
    gr_delay_note_base(&turn->scheduler.delay, turn->began, gr_node_round_trip(server->node),
        (struct gr_span){1000 * (int64_t)us});
    turn->measures_at = gr_instant_after(turn->began, gr_span_ms(MEASURE_MS));
}

static void advance_scheduler(struct gr_server *server)
{
    struct gr_turn_state *turn = &server->turn;
    gr_scheduler_advance(&turn->scheduler, turn->began);
    bool is_due = gr_instant_reached(turn->began, turn->measures_at);
    bool has_light = gr_scheduler_has_light(&turn->scheduler);
    if (is_due)
        measure_base(server);
    if (is_due || has_light != turn->had_light)
        gr_quiet_exchange(server);
    turn->had_light = has_light;
}

void gr_turn(struct gr_server *server)
{
    struct gr_turn_state *turn = &server->turn;
    if (turn->inside)
        return;
    turn->inside = true;
    if (server->node == NULL) {
        // Between two runs sessions answer what needs no node, and LOADING; before the first one
        // members may be talked to.
        (void)gr_roster_settle(server);
        gr_links_flush(server);
        for (int i = 0; i < ROUNDS_MAX && gr_clients_flush(server); i++)
            continue;
        turn->inside = false;
        return;
    }
    turn->turns++;
    turn->began = gr_machine_now();
    advance_scheduler(server);
    uint32_t rounds = 0;
    bool more = true;
    while (more) {
        settle(server, &rounds);
        uint64_t steps = turn->steps;
        gr_links_flush(server);
        more = gr_clients_flush(server);
        more |= turn->steps != steps || next_deferred(server, false) != NULL || turn->ask_count > 0;
        more |= server->links.dirty.count > 0; // A session has published without a reply.
        if (more && (++rounds >= ROUNDS_MAX || is_late(server, gr_machine_now()))) {
            uv_async_send(&turn->again);
            break;
        }
    }
    arm_tick(server);
    turn->inside = false;
}

static void on_prepare(uv_prepare_t *prepare)
{
    struct gr_server *server = prepare->data;
    gr_stream_pool_resume(&server->pool);
    gr_turn(server);
    server->turn.asleep = gr_machine_now();
}

static void on_check(uv_check_t *check)
{
    struct gr_server *server = check->data;
    server->turn.slept = time_suspended();
    server->turn.woken = loop_time(server);
    gr_turn(server);
}

static void on_again(uv_async_t *async)
{
    (void)async;
}

void gr_turn_init(struct gr_server *server)
{
    struct gr_turn_state *turn = &server->turn;
    gr_assert(uv_prepare_init(&server->loop, &turn->prepare) == 0);
    gr_assert(uv_check_init(&server->loop, &turn->check) == 0);
    gr_assert(uv_timer_init(&server->loop, &turn->tick) == 0);
    gr_assert(uv_async_init(&server->loop, &turn->again, on_again) == 0);
    turn->prepare.data = turn->check.data = turn->tick.data = server;
    turn->armed = GR_NEVER;
    turn->slept = time_suspended();
    uv_prepare_start(&turn->prepare, on_prepare);
    uv_check_start(&turn->check, on_check);
}

void gr_turn_close(struct gr_server *server)
{
    uv_close((uv_handle_t *)&server->turn.prepare, NULL);
    uv_close((uv_handle_t *)&server->turn.check, NULL);
    uv_close((uv_handle_t *)&server->turn.tick, NULL);
    uv_close((uv_handle_t *)&server->turn.again, NULL);
}
