// Runs several transactions of this node's clients with one set of locks and one commit (§4.5).
//
// A group is one transaction of transaction.c, in which the attempts of the host take turns. An attempt
// has one unit, or several that a connection has pipelined. Coordinators see an ordinary transaction,
// so wait-die covers groups too. An attempt that waits for its turn has no lock of its own.
//
//   group-1  An attempt that declares its keys joins the group that waits for the hottest of them. It
//       starts a group if attempts have recently competed for that key, or if it has several units.
//   group-2  An attempt's steps run after the attempts before it have asked to commit. That is the serial order.
//   group-3  No commit is answered before the group's. Each unit gets its own outcome (commit-8), and all
//       get the later acknowledgements.
//   group-4  A group handles only the common case. It is dissolved without a write if an attempt aborts,
//       must commit early, or exceeds a size limit, and if a key lacks its read quorum or a
//       fit coordinator. Attempts that have had their turn restart alone.
//   group-5  Once it has had a lock, it is also dissolved if its other locks or one unit take read_timeout.
//       The same applies to the first lock of pipelined units, because those can be plain reads and writes.
//   group-6  No turn begins after a share of that time. The remaining attempts form the next group.
//
// Owns: the attempts and their waiting requests, in the call's arena. Limits: GR_GROUP_UNITS_MAX, memory_max.
#include "core/command/group.h"

enum { TURNS_SHARE = 8 };

struct waiting {
    struct gr_list_node link;
    struct gr_asker asker;
    struct gr_request request;
};

struct attempt {
    struct gr_list_node link;
    struct gr_map_node by_number;
    struct gr_tx_group *group;
    struct gr_transaction_tag tag;
    uint8_t first_unit, units;
    bool has_run;
    struct gr_list requests; // they wait for its turn; a commit waits for the group's
};

static struct attempt *find(const struct gr_node *node, uint64_t number)
{
    struct gr_map_node *link = gr_map_first(&node->grouped, number);
    return link == NULL ? NULL : GR_CONTAINER(link, struct attempt, by_number);
}

static struct waiting *first_request(const struct attempt *attempt)
{
    return (struct waiting *)attempt->requests.first;
}

// ---- leaving -----------------------------------------------------------------------------------

enum fate { REGROUPS, RESTARTS, RESTARTS_ALONE };

// The attempt continues outside the group. To restart, it becomes a transaction that has failed.
static void release(struct gr_node *node, struct attempt *attempt, enum fate fate)
{
    gr_assert(fate != REGROUPS || !attempt->has_run); // group-4
    gr_list_remove(&attempt->group->attempts, &attempt->link);
    gr_map_remove(&node->grouped, &attempt->by_number);
    if (fate != REGROUPS) {
        struct gr_transaction *tx = gr_transaction_begin(node, &attempt->tag);
        gr_transaction_restart_alone(node, tx);
        tx->failure.alone = fate == RESTARTS_ALONE;
    }
    for (struct waiting *next; (next = (struct waiting *)gr_list_take(&attempt->requests)) != NULL;)
        (fate == REGROUPS ? gr_group_request : gr_transaction_request)(
            node, &next->asker, &next->request);
}

// group-4. After a lost conflict or a long queue, the attempts may try another group.
static void dissolve(struct gr_node *node, struct gr_tx_group *group)
{
    struct gr_transaction *tx = gr_transaction_find(node, group->tag.number);
    bool is_queued =
        group->stage == GR_GROUP_GATHERS && group->conflicts == 0 && tx->failure.err == GR_OK;
    gr_transaction_restart_alone(node, tx);
    bool has_run = group->stage == GR_GROUP_EVALUATES;
    enum fate fate = tx->failure.alone && !is_queued ? RESTARTS_ALONE : RESTARTS;
    if (fate == RESTARTS_ALONE)
        gr_usage_note_group(node, group->contended, true);
    gr_group_abort(node, group);
    for (struct attempt *attempt; (attempt = (struct attempt *)group->attempts.first) != NULL;)
        release(node, attempt, has_run && !attempt->has_run ? REGROUPS : fate);
    gr_call_free(node, &group->call);
}

// ---- committing (group-3) ----------------------------------------------------------------------

static void tell_outcome(
    struct gr_node *node, const struct attempt *attempt, struct gr_result result)
{
    uint64_t all = UINT64_MAX >> (GR_GROUP_UNITS_MAX - attempt->units);
    struct gr_unit_outcomes own = {0};
    if (result.outcomes != NULL) {
        own = *result.outcomes;
        own.done = own.done >> attempt->first_unit & all;
        own.rejected = own.rejected >> attempt->first_unit & all;
        gr_assert((own.done & own.rejected) == 0); // commit-8
        result.outcomes = &own;
    }
    if ((own.done | own.rejected) != 0)
        gr_probe(&node->probes, GR_PROBE_GROUP_PARTIAL);
    if (own.done == all)
        result = (struct gr_result){.written = true, .acks = own.acks, .durable = own.durable};
    else if (own.rejected == all || result.outcome == GR_REJECTED)
        result = (struct gr_result){
            .outcome = GR_REJECTED, .err = GR_ERR_RESTART, .aborted = true, .alone = true};
    result.now = node->wall;
    gr_asker_tell(node, &first_request(attempt)->asker, &result, true);
}

static void on_committed(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled)
{
    (void)settled;
    struct gr_tx_group *group = gr_call_find(node, GR_CALL_GROUP, asker->call);
    gr_assert(group != NULL && group->stage == GR_GROUP_COMMITS); // group-3
    for (struct gr_list_node *at = group->attempts.first; at != NULL; at = at->after) {
        tell_outcome(node, (struct attempt *)at, *result);
        gr_map_remove(&node->grouped, &((struct attempt *)at)->by_number);
    }
    if (result->err == GR_OK && group->unit > 0) {
        node->stats.commits += group->unit; // the transaction has counted one
        node->stats.grouped += group->unit + 1U;
    }
    if (!result->written || result->durable >= node->ring->n) {
        gr_call_free(node, &group->call);
        return;
    }
    gr_timer_set(
        &node->timers, &group->call.timer, gr_instant_after(node->now, node->config.write_timeout));
    gr_call_late(node, &group->call);
}

static void on_acked(
    struct gr_node *node, const struct gr_asker *asker, uint8_t acks, uint8_t durable, bool settled)
{
    struct gr_tx_group *group = gr_call_find(node, GR_CALL_GROUP, asker->call);
    if (group == NULL)
        return;
    for (struct gr_list_node *at = group->attempts.first; at != NULL; at = at->after)
        gr_command_acked(node, 0, first_request((struct attempt *)at)->asker.ticket, acks, durable);
    if (settled)
        gr_call_free(node, &group->call);
}

static void commit(struct gr_node *node, struct gr_tx_group *group)
{
    group->stage = GR_GROUP_COMMITS;
    gr_usage_note_group(node, group->contended, false);
    gr_timer_stop(&node->timers, &group->call.timer);
    while (group->current != NULL) { // group-6
        struct attempt *late = (struct attempt *)group->current;
        group->current = group->current->after;
        release(node, late, REGROUPS);
    }
    struct gr_asker asker = {
        .kind = GR_ASKER_HERE, .told = on_committed, .later = on_acked, .call = group->call.id};
    gr_transaction_request(
        node, &asker, &(struct gr_request){.op = GR_OP_COMMIT, .transaction = group->tag});
}

// ---- taking turns (group-2) --------------------------------------------------------------------

static void run_step(struct gr_node *node, struct attempt *attempt, const struct gr_asker *asker,
    struct gr_request step)
{
    struct gr_tx_group *group = attempt->group;
    gr_assert(
        group->stage == GR_GROUP_EVALUATES && step.transaction.unit < attempt->units); // group-2
    step.transaction.number = group->tag.number;
    step.transaction.unit += attempt->first_unit;
    if (step.transaction.unit != group->unit) // group-5
        group->call.deadline = gr_instant_after(node->now, group->call.timeout);
    group->unit = step.transaction.unit;
    attempt->has_run = true;
    gr_transaction_request(node, asker, &step);
}

// The group may be freed.
static void take_turns(struct gr_node *node, struct gr_tx_group *group)
{
    for (;;) {
        struct attempt *attempt = (struct attempt *)group->current;
        struct waiting *next = first_request(attempt);
        if (next == NULL)
            return;
        enum gr_op op = next->request.op;
        if (op != GR_OP_COMMIT && op != GR_OP_ABORT) {
            gr_list_remove(&attempt->requests, &next->link);
            run_step(node, attempt, &next->asker, next->request);
            continue;
        }
        if (op == GR_OP_ABORT && GR_RULE(node, GROUP_KEEPS_ABORTED)) {
            dissolve(node, group);
            return;
        }
        group->current = group->current->after;
        if (group->current == NULL || gr_instant_reached(node->now, group->closes)) {
            commit(node, group);
            return;
        }
    }
}

void gr_group_timer(struct gr_node *node, struct gr_call *call)
{
    struct gr_tx_group *group = (struct gr_tx_group *)call;
    if (group->stage == GR_GROUP_COMMITS) {
        gr_assert(call->late.in);
        gr_call_free(node, call);
        return;
    }
    bool was_locking = group->stage != GR_GROUP_EVALUATES;
    if (group->attempts.count == 0 || !gr_group_lock_rest(node, group) ||
        gr_instant_reached(node->now, call->deadline)) {
        dissolve(node, group);
        return;
    }
    gr_timer_set(&node->timers, &call->timer, call->deadline);
    if (!was_locking || group->stage != GR_GROUP_EVALUATES)
        return;
    group->current = group->attempts.first;
    group->closes.ns = node->now.ns + call->timeout.ns / TURNS_SHARE;
    for (struct gr_list_node *at = group->current->after;
        at != NULL && !GR_RULE(node, GROUP_INTERLEAVES); at = at->after) {
        struct waiting *first = (struct waiting *)gr_list_take(&((struct attempt *)at)->requests);
        run_step(node, (struct attempt *)at, &first->asker, first->request);
    }
    take_turns(node, group);
}

static void add_request(struct gr_node *node, struct attempt *attempt, const struct gr_asker *asker,
    const struct gr_request *request)
{
    struct gr_tx_group *group = attempt->group;
    bool has_turn = group->current == &attempt->link;
    if (has_turn && request->op != GR_OP_COMMIT && request->op != GR_OP_ABORT) {
        run_step(node, attempt, asker, *request);
        return;
    }
    struct waiting *waiting = gr_arena_array(&group->call.arena, struct waiting, 1);
    *waiting =
        (struct waiting){.asker = *asker, .request = gr_request_copy(&group->call.arena, request)};
    gr_list_append(&attempt->requests, &waiting->link);
    gr_call_account(node, &group->call);
    if (has_turn)
        take_turns(node, group);
    else if (request->op == GR_OP_ABORT)
        release(node, attempt, RESTARTS);
}

// ---- joining (group-1) -------------------------------------------------------------------------

// Counts the use of all keys. NULL: none has a slot.
static struct gr_key_usage *find_hottest(struct gr_node *node, const struct gr_request *first)
{
    const struct gr_declaration *declared = first->transaction.declared;
    struct gr_key_usage *hottest = NULL;
    for (uint32_t i = 0; i < GR_MAX(declared->count, 1U); i++) {
        struct gr_key_usage *usage =
            gr_usage_count(node, declared->count > 0 ? &declared->key[i].key : &first->key);
        if (usage != NULL && (hottest == NULL || usage->heat > hottest->heat))
            hottest = usage;
    }
    return hottest;
}

static void join(struct gr_node *node, struct gr_tx_group *group, const struct gr_asker *asker,
    const struct gr_request *first)
{
    struct attempt *attempt = gr_arena_array(&group->call.arena, struct attempt, 1);
    *attempt = (struct attempt){.group = group,
        .tag = first->transaction,
        .first_unit = group->units,
        .units = first->transaction.declared->units};
    group->units += attempt->units;
    group->tag.age = GR_MIN(group->tag.age, attempt->tag.age); // from its next conflict on
    gr_assert(attempt->units > 0 && group->units <= GR_GROUP_UNITS_MAX && !attempt->tag.is_alone);
    gr_list_append(&group->attempts, &attempt->link);
    gr_map_insert(&node->grouped, &attempt->by_number, attempt->tag.number);
    gr_group_declare(node, group, first);
    if (attempt->units > 1 && group->call.timer.place == 0) { // group-5
        group->call.deadline = gr_instant_after(node->now, group->call.timeout);
        gr_timer_set(&node->timers, &group->call.timer, group->call.deadline);
    }
    add_request(node, attempt, asker, first);
}

// The keys are read and written with the quorums of this request, so those must be the bucket's.
static bool may_group(const struct gr_node *node, const struct gr_request *first)
{
    return (first->op == GR_OP_UPDATE || (first->op == GR_OP_GET && !first->for_context)) &&
           first->key.key.size > 0 && first->key.bucket.size > 0 &&
           (first->inherited || (first->r == node->config.r && first->w == node->config.w)) &&
           node->memory < node->config.memory_max / 2;
}

// False: the attempt is in no group.
static bool place(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_request *first)
{
    const struct gr_transaction_tag *tag = &first->transaction;
    struct gr_key_usage *hottest = find_hottest(node, first);
    if (hottest != NULL && !gr_instant_reached(node->now, hottest->groups_from)) // usage-2
        return false;
    const struct attempt *rival = hottest != NULL ? find(node, hottest->attempt) : NULL;
    if (rival != NULL || (hottest != NULL && gr_transaction_find(node, hottest->attempt) != NULL))
        gr_usage_note_contention(node, hottest);
    if (rival != NULL && rival->group->stage == GR_GROUP_GATHERS &&
        rival->group->units + tag->declared->units <= GR_GROUP_UNITS_MAX) {
        gr_probe(&node->probes, GR_PROBE_GROUP_JOINED);
        join(node, rival->group, asker, first);
        return true;
    }
    bool is_contended = hottest != NULL && !gr_instant_reached(node->now, hottest->contended_until);
    if (hottest != NULL)
        hottest->attempt = tag->number;
    if (!is_contended && tag->declared->units == 1)
        return false;
    struct gr_tx_group *group = gr_call_new(
        node, GR_CALL_GROUP, sizeof *group, &(struct gr_asker){0}, node->config.read_timeout);
    group->call.deadline = GR_NEVER;
    group->contended = is_contended ? hottest->hash : 0;
    group->tag = (struct gr_transaction_tag){.age = tag->age, .time = tag->time, .is_strict = true};
    join(node, group, asker, first);
    gr_group_lock_first(node, group, hottest != NULL ? hottest->hash : first->key.hash);
    return true;
}

void gr_group_request(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_request *request)
{
    const struct gr_transaction_tag *tag = &request->transaction;
    struct attempt *attempt = find(node, tag->number);
    if (attempt != NULL) {
        add_request(node, attempt, asker, request);
        return;
    }
    bool declares = tag->declared != NULL && gr_transaction_find(node, tag->number) == NULL;
    if (declares && may_group(node, request) && place(node, asker, request))
        return;
    if (declares && tag->declared->units > 1)
        gr_transaction_restart_alone(node, gr_transaction_begin(node, tag));
    gr_transaction_request(node, asker, request);
}

void gr_solo_timer(struct gr_node *node, struct gr_call *call)
{
    struct gr_asker asker;
    const struct gr_request *next = gr_solo_next(call, &asker);
    gr_group_request(node, &asker, next);
}

uint64_t gr_node_group_of(const struct gr_node *node, uint64_t attempt)
{
    const struct attempt *found = find(node, attempt);
    return found != NULL ? found->group->call.id : 0;
}

void gr_groups_deinit(struct gr_node *node)
{
    gr_map_deinit(&node->grouped);
}
