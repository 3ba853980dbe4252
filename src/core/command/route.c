// Takes a command from the node that received it to the key's coordinator (§4.5).
//
//   route-1  A command is offered to the voters of its key, in the order of coordinator-1.
//   route-2  A command goes to another node only if it was never sent, was refused, or writes
//       nothing. If a command that may write gets no reply, its outcome is INDETERMINATE.
//       A late grant for an earlier attempt is ignored.
//   route-3  A coordinator that is overloaded keeps its role: the command is sent to it again until
//       write_timeout has passed. One whose storage engine has stalled keeps it for failover_timeout.
//   route-4  If no owner takes the command, this node coordinates it without a replica, using only
//       quorum reads and writes (`local`). An increment is refused if an owner's store has failed,
//       because that error tells the operator what to do. So is any new data if this node and an
//       owner are out of disk space. Removals therefore work while all disks are full. A failed or full
//       store is no reason to refuse an increment if a later voter has only handed the partition over,
//       is starting, or is repairing its replica.
//   route-5  A request about a lock that a transaction already has goes to the node that has the
//       lock, and to no other.
//   route-6  With R = 2, an owner that has the key in its cache sends its state with the command.
//       That state and the coordinator's replica are a read quorum, which saves a round trip.
//       An unverified replica does not send its state (unverified.c).
//   route-7  A coordinator with slow links answers pings, but its reads time out. The command then
//       goes to the next owner, which gets the whole timeout. After write_timeout only the first
//       slow coordinator is replaced, because slow reads at several of them mean overload.
//   route-8  A read under a lock that the transaction already has is repeated after each two read
//       timeouts, because a lost one would keep the key locked. Each repetition after the first counts as a hedge (peer-3).
//       A request for a new lock may be queued, so it is repeated only when its own timeout is extended (call-1).
//   route-9  If all reachable owners are out of disk space, the first one still coordinates the commands
//       that add no data, so that they stay serializable. A transaction goes there only if this node
//       is full too, because fallback nodes could otherwise take its additions. A conditional command first waits
//       for an election, which an owner with space may win.
//   route-10  If a command times out in the queue of a demoted voter, the next voter gets the whole timeout. Only a
//       conditional command asks a demoted voter for the term after another one, once no election is under way or the
//       command insists.
//   route-11  A command first looks for the holder of its term (search.c). Only a merged one can then fall back to
//       the first voter that takes it without a term, or to route-4. Under claims, every command does that.
//   route-12  The lock request of a transaction that has failed gets no further time and no further coordinator. It
//       would delay other commands, and could cause an election. locks-1 covers a late grant.
//   route-13  If a commit has no reply at its timeout, and its transaction has nothing else to send, its locks are released.
//       The commit may be lost, and reads would wait for those locks as long as the route waits.
//
//   choose -> UNSENT -the peer has answered recently (reach-3)-> SENT -result-> answered
//     ^---------'-unreachable                 refused, or no reply to a read -'
//
// Owns: a copy of the command, in the call's arena. Limits: memory_max.
#include "core/command/command.h"

enum { RETRY_MS = 5 };

struct route {
    struct gr_call call;
    struct gr_command command;
    struct gr_list_node link; // in node->unsent
    enum { IDLE, UNSENT, SENT } state;
    bool pinned;         // route-5
    bool is_conditional; // wherever a majority agrees (classes-1)
    bool was_declined;   // claim-8
    bool was_slowed;     // route-7
    uint32_t partition;
    uint16_t target;
    struct gr_instant chosen;        // when `target` was
    struct gr_instant sent;          // to it
    struct gr_instant gives_up_from; // abandoned-3
    bool gives_up;                   // at that time, unless the result arrives
    uint16_t tried[GR_REPLICAS_MAX];
    uint8_t tried_count;
    gr_request_starter *if_paged;
    struct gr_search search;
};

static void send_to_target(struct gr_node *node, struct route *route);

// ---- choosing --------------------------------------------------------------------------------

static bool was_tried(const struct route *route, uint16_t member)
{
    for (uint8_t i = 0; i < route->tried_count; i++)
        if (route->tried[i] == member)
            return true;
    return false;
}

// route-1, route-10.
static int choose(
    const struct gr_node *node, const struct route *route, const struct gr_preference *list)
{
    uint8_t tried = 0;
    for (uint8_t i = 0; i < list->n && route->tried_count > 0; i++)
        tried |= (uint8_t)(was_tried(route, list->voter[i]) << i);
    int position = gr_coordinator_choose(node, route->partition, list, tried);
    return position < 0 ? GR_ROUTE_ANY : list->voter[position];
}

int gr_route_coordinator(const struct gr_node *node, const struct gr_key *key)
{
    uint32_t partition = gr_ring_partition(node->ring, key->slot);
    struct gr_preference list = gr_holder_list(node, partition);
    int position = gr_coordinator_choose(node, partition, &list, 0);
    return position < 0 ? GR_ROUTE_ANY : list.voter[position];
}

static void set_state(struct gr_node *node, struct route *route, unsigned state)
{
    if (route->state == UNSENT)
        gr_list_remove(&node->unsent, &route->link);
    if (state == UNSENT)
        gr_list_append(&node->unsent, &route->link);
    if ((route->state == IDLE) != (state == IDLE))
        gr_reach_watch(node, route->target, state != IDLE);
    route->state = state;
    route->gives_up = false;
}

static void finish(struct gr_node *node, struct route *route, const struct gr_result *result)
{
    struct gr_result answer = *result;
    if (answer.err == GR_ERR_PAGED && route->if_paged != NULL) {
        set_state(node, route, IDLE);
        route->if_paged(node, &route->call.asker, &route->command.request);
        gr_call_free(node, &route->call);
        return;
    }
    struct gr_lock_grant grant;
    answer.now = node->wall; // a RESULT message has no time
    if (result->grant != NULL) {
        grant = *result->grant;
        grant.pen.canary = node->config.canary;
        grant.coordinator = route->target;
        grant.mode = route->command.mode;
        grant.local = route->command.local;
        bool is_refused = route->command.local || route->command.accepts_full || route->pinned;
        grant.refusal = is_refused ? route->command.refusal : GR_OK;
        answer.grant = &grant;
    }
    if (route->command.is_put && answer.written && answer.integer > 0) // strict_request-4
        answer.record.context = gr_context_make(&node->scratch,
            &(struct gr_dot){GR_STRICT_ACTOR, (uint64_t)answer.integer}, 1, NULL, 0);
    set_state(node, route, IDLE);
    gr_asker_tell(node, &route->call.asker, &answer, true);
    gr_call_free(node, &route->call);
}

static void fail(
    struct gr_node *node, struct route *route, enum gr_outcome outcome, enum gr_err err)
{
    node->stats.indeterminate += outcome == GR_INDETERMINATE;
    finish(node, route, &(struct gr_result){.outcome = outcome, .err = err, .now = node->wall});
}

// route-9.
static bool suits_full_owner(const struct gr_node *node, const struct gr_command *command)
{
    return command->refusal == GR_ERR_NO_SPACE &&
           (command->is_conditional ||
               (command->kind == GR_COMMAND_LOCK ? node->low_space
                                                 : !gr_decide_only_adds(&command->request)));
}

// route-9, route-10.
static bool awaits_election(const struct route *route)
{
    return route->command.is_conditional && route->search.has_hope && !route->command.insists;
}

static bool seeks_term(const struct route *route)
{
    return route->command.mode >= GR_MODE_ORDERED;
}

// route-11. Patterns and the switchover can change while a command is repeated.
static void set_mode(const struct gr_node *node, struct route *route)
{
    struct gr_command *command = &route->command;
    command->mode = gr_mode_of(node, command);
    command->is_conditional = command->mode == GR_MODE_STRICT ||
                              (command->mode == GR_MODE_AGREED && route->is_conditional);
}

// GR_ROUTE_ANY: all voters have been tried.
static int choose_next(
    const struct gr_node *node, const struct route *route, const struct gr_preference *list)
{
    const struct gr_command *command = &route->command;
    if (route->tried_count == GR_REPLICAS_MAX)
        return GR_ROUTE_ANY;
    if (!seeks_term(route))
        return choose(node, route, list);
    if (route->tried_count > 0 && gr_search_is_overdue(node, &route->search, &route->call, command))
        return GR_ROUTE_ANY;
    int next = gr_search_hint(node, command);
    bool has_hint = next >= 0 && !was_tried(route, (uint16_t)next) &&
                    gr_coordinator_is_candidate(node, (uint16_t)next);
    next = has_hint ? next : choose(node, route, list);
    // Another site has a term of its own (election-7).
    bool leaves_site = next != GR_ROUTE_ANY && command->mode == GR_MODE_ORDERED &&
                       node->config.w == GR_QUORUM_LOCAL && node->peer[next].far;
    bool is_avoided = next != GR_ROUTE_ANY && route->tried_count > 0 && // route-10
                      gr_health_is_demoted(node, (uint16_t)next) &&
                      (!command->is_conditional || awaits_election(route));
    return (leaves_site && route->search.has_hope) || is_avoided ? GR_ROUTE_ANY : next;
}

// route-7, route-10, route-11.
static void extend(const struct gr_node *node, struct route *route)
{
    struct gr_call *call = &route->call;
    call->deadline.ns = GR_MIN(node->now.ns + call->timeout.ns, gr_call_end(call).ns);
}

// route-11. All voters have refused the term. True: the command falls back. Otherwise it pauses, or has failed.
static bool falls_back(struct gr_node *node, struct route *route)
{
    struct gr_command *command = &route->command;
    struct gr_instant at;
    enum gr_err err = gr_search_again(node, &route->search, &route->call, command, &at);
    route->tried_count = 0;
    route->target = node->config.self; // No peer concerns it during the pause.
    if (err == GR_OK) {
        gr_timer_set(&node->timers, &route->call.timer, at);
        return false;
    }
    if (command->is_conditional) {
        fail(node, route, GR_REJECTED, err);
        return false;
    }
    gr_probe(&node->probes, GR_PROBE_COMMAND_WITHOUT_TERM);
    command->mode = GR_MODE_FALLBACK;
    command->accepts_full = false;
    if (!route->call.asker.timed)
        extend(node, route);
    return true;
}

// route-12.
static bool is_needed(struct gr_node *node, const struct route *route)
{
    return route->command.kind != GR_COMMAND_LOCK || route->command.peeks ||
           !gr_transaction_has_failed(node, route->command.transaction);
}

// The target, if there was one, has certainly not executed the command.
static void next_target(struct gr_node *node, struct route *route)
{
    set_state(node, route, IDLE);
    if (route->pinned || !is_needed(node, route)) {
        fail(node, route, GR_REJECTED, GR_ERR_RESTART);
        return;
    }
    struct gr_preference list = gr_holder_list(node, route->partition);
    int next = choose_next(node, route, &list);
    if (route->tried_count > 0)
        gr_probe(&node->probes, GR_PROBE_COMMAND_FAILOVER);
    if (route->chosen.ns != 0 && route->command.kind == GR_COMMAND_LOCK) // route-2
        gr_call_rename(node, &route->call, gr_node_id(node));
    if (next == GR_ROUTE_ANY && route->was_declined && !route->command.insists) {
        route->command.insists = true; // claim-8
        route->tried_count = 0;
        next = choose_next(node, route, &list);
    }
    if (next == GR_ROUTE_ANY && !route->command.accepts_full && !awaits_election(route) &&
        suits_full_owner(node, &route->command)) {
        route->command.accepts_full = true;
        route->tried_count = 0;
        next = choose_next(node, route, &list);
    }
    if (next == GR_ROUTE_ANY && seeks_term(route)) {
        if (falls_back(node, route))
            next_target(node, route);
        return;
    }
    if (seeks_term(route))
        gr_search_aim(node, &route->search, &list, &route->command);
    if (next == GR_ROUTE_ANY) { // route-4
        gr_probe(&node->probes, GR_PROBE_COMMAND_OWNERLESS);
        route->command.local = true;
        route->target = node->config.self;
    } else {
        route->target = route->tried[route->tried_count++] = (uint16_t)next;
    }
    route->chosen = node->now;
    send_to_target(node, route);
}

// ---- sending ---------------------------------------------------------------------------------

static void on_own_result(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled)
{
    (void)settled;
    struct gr_call *call = gr_call_find(node, GR_CALL_ROUTE, asker->call);
    gr_assert(call != NULL); // it has no deadline while this node executes the command
    gr_route_on_result(node, call, node->config.self, result);
}

static bool send_command(struct gr_node *node, struct route *route)
{
    struct gr_command *command = &route->command;
    struct gr_message message = {.type = GR_MSG_COMMAND,
        .id = route->call.id,
        .deadline_ms = gr_node_remaining_ms(node, gr_call_end(&route->call)),
        .key = command->request.key,
        .command = command};
    uint32_t partition = route->partition;
    struct gr_record own;
    struct gr_scope scope = gr_command_scope(command);
    if (command->kind < GR_COMMAND_COMMIT && command->request.r == 2 &&
        command->mode != GR_MODE_STRICT && !gr_unverified(node, partition) &&
        gr_replica_glance(node, &message.key, &scope, true, &own)) { // route-6
        command->replica = &own;
        command->stamp = command->mode == GR_MODE_AGREED ? node->partition[partition].stamp : 0;
    }
    if (command->kind == GR_COMMAND_RUN && command->mode != GR_MODE_STRICT)
        command->request.sent = gr_node_hybrid(node, 0);
    route->gives_up_from = gr_abandoned_from(node, &command->request);
    if (node->config.spoken < GR_SPOKEN_TERMS) {
        command->request.ttl_from.ms = 0;
        command->stamp = 0;
    }
    bool sent = gr_node_send(node, route->target, &message);
    command->request.sent = 0;
    command->replica = NULL;
    command->stamp = command->kind == GR_COMMAND_COMMIT ? command->stamp : 0;
    return sent;
}

static void set_timer(struct gr_node *node, struct route *route)
{
    struct gr_instant at = route->call.deadline;
    if (route->pinned && route->command.kind == GR_COMMAND_LOCK)
        at.ns = GR_MIN(at.ns, node->now.ns + 2 * node->config.read_timeout.ns); // route-8
    gr_timer_set(&node->timers, &route->call.timer, at);
}

static void send_to_target(struct gr_node *node, struct route *route)
{
    gr_assert(!route->pinned || route->tried_count == 0); // route-5
    if (route->target == node->config.self) {
        set_state(node, route, SENT);
        gr_timer_stop(&node->timers, &route->call.timer);
        struct gr_asker asker = {
            .kind = GR_ASKER_HERE, .told = on_own_result, .call = route->call.id};
        gr_increments_start(node, &asker, &route->command);
        return;
    }
    if (!gr_reach_is_reachable(node, route->target) ||
        (!route->pinned && node->peer[route->target].draining)) {
        next_target(node, route);
        return;
    }
    set_timer(node, route);
    route->sent = node->now;
    bool sent = gr_reach_is_fresh(node, route->target) && send_command(node, route);
    set_state(node, route, sent ? SENT : UNSENT);
}

void gr_route_resume(struct gr_node *node)
{
    for (uint32_t left = node->unsent.count; left > 0 && node->unsent.first != NULL; left--)
        send_to_target(node, GR_CONTAINER(node->unsent.first, struct route, link));
}

uint64_t gr_route_start(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_command *command, int at, gr_request_starter *if_paged)
{
    const struct gr_key *key = &command->request.key;
    enum gr_err err = GR_OK;
    if (key->bucket.size == 0 || key->bucket.size > GR_BUCKET_BYTES_MAX)
        err = GR_ERR_LIMIT_BUCKET;
    else if (key->key.size == 0 || key->key.size > GR_KEY_BYTES_MAX)
        err = GR_ERR_LIMIT_KEY;
    else if (command->kind < GR_COMMAND_COMMIT &&
             node->memory + gr_command_bytes(command) > node->config.memory_max)
        err = GR_ERR_BUSY;
    if (err != GR_OK) {
        gr_asker_refuse(node, asker, err);
        return 0;
    }
    // The coordinator may wait one timeout for the lock, and another for the write.
    struct gr_span timeout = {2 * node->config.write_timeout.ns + node->config.failover_timeout.ns};
    struct route *route = gr_call_new_in_arena(node, GR_CALL_ROUTE, sizeof *route,
        gr_command_copy_bytes(command), asker, asker->timed ? command->request.timeout : timeout);
    uint64_t id = route->call.id;
    route->if_paged = if_paged;
    route->partition = gr_ring_partition(node->ring, command->request.key.slot);
    gr_command_copy(&route->call.arena, command, &route->command);
    gr_call_account(node, &route->call);
    if (at == GR_ROUTE_ANY) {
        route->is_conditional =
            command->is_conditional ||
            (command->kind == GR_COMMAND_RUN && gr_class_is_conditional(&command->request));
        set_mode(node, route);
        next_target(node, route);
        return id;
    }
    route->pinned = true;
    route->target = (uint16_t)at;
    route->chosen = node->now;
    send_to_target(node, route);
    return id;
}

// ---- outcomes --------------------------------------------------------------------------------

// route-3.
static bool may_retry(const struct gr_node *node, const struct route *route, enum gr_err err)
{
    bool stays =
        err == GR_ERR_BUSY || route->pinned || route->command.local || route->command.accepts_full;
    struct gr_span patience = stays ? node->config.write_timeout : node->config.failover_timeout;
    int64_t next = node->now.ns + gr_span_ms(RETRY_MS).ns;
    return (err == GR_ERR_BUSY || err == GR_ERR_STALLED) && next < route->call.deadline.ns &&
           next < route->chosen.ns + patience.ns;
}

// The refusal concerns that coordinator, so another node may do better.
static bool is_unfit(const struct gr_result *result)
{
    enum gr_err err = result->err;
    enum gr_err_class class = gr_err_info(err)->class;
    return err == GR_ERR_NOT_COORDINATOR || err == GR_ERR_LOADING || err == GR_ERR_NOT_OWNER ||
           err == GR_ERR_QUORUM || err == GR_ERR_STALLED || err == GR_ERR_UNREACHABLE ||
           (err == GR_ERR_READ_QUORUM && result->timeout.ns == 0) || class == GR_CLASS_OURS ||
           class == GR_CLASS_CORRUPTION;
}

// route-7. A shorter timeout than failover_timeout can pass on a healthy cluster.
static bool is_too_slow(
    const struct gr_node *node, const struct route *route, const struct gr_result *result)
{
    return result->err == GR_ERR_READ_QUORUM && route->target != node->config.self &&
           result->timeout.ns >= node->config.failover_timeout.ns && !route->call.asker.timed &&
           (!route->was_slowed ||
               node->now.ns < route->call.begun.ns + node->config.write_timeout.ns);
}

// route-10.
static bool is_stuck_at_demoted(
    const struct gr_node *node, const struct route *route, const struct gr_result *result)
{
    bool has_timed_out =
        result->err == GR_ERR_TIMEOUT || (result->err == GR_ERR_KEY_LOCKED && seeks_term(route));
    return has_timed_out && gr_health_is_demoted(node, route->target) && !route->pinned &&
           !route->call.asker.timed;
}

// route-4, route-9. An owner's full disk decides how this command runs, whatever later voters say.
static bool needs_refusal(const struct gr_node *node, const struct gr_command *command)
{
    return command->refusal == GR_ERR_NO_SPACE &&
           (node->low_space || command->request.verb != GR_VERB_ADD);
}

// The refusal leaves the command to another voter.
static bool is_passed_on(
    const struct gr_node *node, const struct route *route, const struct gr_result *result)
{
    const struct gr_command *command = &route->command;
    enum gr_err err = result->err;
    if (result->outcome != GR_REJECTED || command->local)
        return false;
    if (err == GR_ERR_NO_SPACE &&
        (route->pinned ? command->parts > 0 : command->is_conditional && result->disk_full))
        return false; // execute_reply-2
    return is_unfit(result) ||
           (seeks_term(route) && (err == GR_ERR_STRICT_QUORUM || err == GR_ERR_STRICT_LOST)) ||
           is_too_slow(node, route, result) || is_stuck_at_demoted(node, route, result);
}

void gr_route_on_result(
    struct gr_node *node, struct gr_call *call, uint16_t peer, const struct gr_result *result)
{
    gr_assert(call->kind == GR_CALL_ROUTE);
    struct route *route = (struct route *)call;
    bool locks = route->command.kind == GR_COMMAND_LOCK && result->err == GR_OK;
    if (route->state != SENT || peer != route->target || locks != (result->grant != NULL))
        return;
    if (peer != node->config.self) {
        node->peer[peer].heard = node->now;
        gr_reach_alive(node, peer);
        gr_health_note_answer(node, peer, (struct gr_span){node->now.ns - route->sent.ns});
    }
    bool refused = result->outcome == GR_REJECTED;
    if (refused && may_retry(node, route, result->err)) {
        set_state(node, route, IDLE);
        gr_timer_set(
            &node->timers, &call->timer, gr_instant_after(node->now, gr_span_ms(RETRY_MS)));
    } else if (is_passed_on(node, route, result)) {
        if (seeks_term(route) && !route->pinned)
            gr_search_note_refusal(node, &route->search, &route->command, peer, result);
        if (gr_err_info(result->err)->class == GR_CLASS_OURS) // route-4
            route->command.refusal = result->err;
        else if ((result->err == GR_ERR_NOT_OWNER || result->err == GR_ERR_LOADING) &&
                 !needs_refusal(node, &route->command))
            route->command.refusal = GR_OK;
        route->was_declined |=
            route->command.mode == GR_MODE_CLAIM && result->err == GR_ERR_UNREACHABLE;
        bool is_slow = is_too_slow(node, route, result);
        if (is_slow || is_stuck_at_demoted(node, route, result))
            extend(node, route);
        route->was_slowed |= is_slow;
        route->command.fails_over |= is_slow || result->err == GR_ERR_STALLED; // claim-5
        next_target(node, route);
    } else {
        if (seeks_term(route))
            gr_search_note_result(node, &route->search, &route->command, peer, result);
        finish(node, route, result);
    }
}

// route-2.
static bool may_have_written(const struct route *route)
{
    const struct gr_command *command = &route->command;
    bool writes = command->kind == GR_COMMAND_RUN ? !gr_verb_only_reads(command->request.verb)
                                                  : !gr_record_empty(&command->draft);
    return route->state == SENT && writes;
}

void gr_route_on_unreachable(struct gr_node *node, struct gr_call *call, uint16_t peer)
{
    struct route *route = (struct route *)call;
    if (route->target != peer)
        return;
    if (node->peer[peer].silent)
        route->command.fails_over = true; // claim-5
    if (!may_have_written(route) || !GR_RULE(node, COMMAND_RESENT)) {
        next_target(node, route);
    } else if (gr_instant_reached(node->now, route->gives_up_from)) {
        fail(node, route, GR_INDETERMINATE, GR_ERR_NO_REPLY);
    } else {
        route->gives_up = true;
        gr_timer_set(&node->timers, &call->timer,
            (struct gr_instant){GR_MIN(route->gives_up_from.ns, call->deadline.ns)});
    }
}

static void send_unlock(struct gr_node *node, const struct route *route)
{
    struct gr_message unlock = {.type = GR_MSG_UNLOCK, .id = route->command.transaction};
    (void)gr_node_send(node, route->target, &unlock);
}

void gr_route_timer(struct gr_node *node, struct gr_call *call)
{
    struct route *route = (struct route *)call;
    if (route->state == IDLE) {
        bool is_paused = seeks_term(route) && !route->pinned && route->tried_count == 0;
        if (route->command.mode == GR_MODE_CLAIM && !route->pinned && !route->command.local)
            set_mode(node, route);
        (is_paused ? next_target : send_to_target)(node, route);
        return;
    }
    gr_assert(route->target != node->config.self);
    if (!route->gives_up && !gr_instant_reached(node->now, call->deadline)) { // route-8
        gr_assert(route->command.has_lock && !may_have_written(route));
        bool is_first = node->now.ns - call->begun.ns < 4 * node->config.read_timeout.ns;
        if (route->state == SENT && (is_first || gr_hedge_take(node)))
            (void)send_command(node, route);
        set_timer(node, route);
    } else if (!route->gives_up && is_needed(node, route) &&
               gr_call_goes_on(node, call, node->peer[route->target].heard)) {
        if (route->state == SENT && route->command.kind == GR_COMMAND_LOCK && !route->pinned)
            (void)send_command(node, route); // route-8
        else if (route->command.kind == GR_COMMAND_COMMIT &&
                 gr_commit_is_sent(node, route->command.transaction))
            send_unlock(node, route); // route-13
        set_timer(node, route);
    } else if (may_have_written(route)) {
        fail(node, route, GR_INDETERMINATE, GR_ERR_NO_REPLY);
    } else {
        const struct gr_command *command = &route->command;
        if (command->kind == GR_COMMAND_LOCK && !command->has_others) // Its grant may be lost.
            send_unlock(node, route);
        fail(node, route, GR_REJECTED, GR_ERR_TIMEOUT);
    }
}
