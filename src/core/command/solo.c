// Runs a single command as a transaction of its own, so that it keeps the key's lock between reads (§4.5).
//
// That is needed for a clear that must scan a paged key (exceptions.c), and for a pop that takes several
// steps. It also lets the commands of a hot key share a write. The client sees one ordinary result.
//
//   solo-1  The result is sent after the commit. If the commit fails, its outcome is the command's.
//   solo-2  An attempt that has lost its lock has written nothing, and is repeated ATTEMPTS_MAX times.
//   solo-3  An agreed write keeps its key for a whole round (delivery-3). Once three conditional commands on a key
//       overlap, the next ones therefore share a group. If that is dissolved, each goes to the coordinator alone.
//       A command dissolves it if its relative TTL is outdated by the wait (doubted.c).
//   solo-4  A pop that a majority agrees on is always a transaction. Its elements are then here before the commit, and
//       its record makes the outcome certain through a failover (commit_parts-7).
//
//   STEPS -a pop has more-> STEPS -> ENDS -> answered
//     ^-------------restart-----------'
//
// A transaction must not be entered from its own result, so every request starts from the timer.
//
// Owns: the request and its result, in the call's arena.
#include "core/command/transaction.h"

enum { ATTEMPTS_MAX = 3, OVERLAPS_MIN = 2 };

struct solo {
    struct gr_call call;
    struct gr_request command; // the client's
    struct gr_request next;    // of the transaction
    struct gr_result result;
    struct gr_item *item;
    uint32_t item_capacity;
    uint8_t attempts;
    bool has_result;
    bool is_grouped; // solo-3
};

static uint64_t start(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, bool is_grouped);

// solo-4. A transaction has no deadline.
bool gr_solo_is_needed(
    const struct gr_node *node, const struct gr_asker *asker, const struct gr_request *request)
{
    if (!gr_node_uses_terms(node)) // Its coordinator may not know the verb.
        return request->verb >= GR_VERB_AWAIT;
    return gr_request_takes_elements(request) && !asker->timed &&
           gr_node_has_room(node, gr_request_bytes(request)) &&
           gr_mode_of(node, &(struct gr_command){.request = *request}) >= GR_MODE_AGREED;
}

// Returns the id of its call.
static uint64_t route_alone(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_request *request)
{
    if (gr_solo_is_needed(node, asker, request))
        return start(node, asker, request, false);
    struct gr_command command = {.kind = GR_COMMAND_RUN, .request = *request};
    command.request.id = gr_node_request_id(node, request->id);
    return gr_route_start(node, asker, &command, GR_ROUTE_ANY, gr_solo_start);
}

static void begin_attempt(struct gr_node *node, struct solo *solo)
{
    gr_assert(solo->attempts < ATTEMPTS_MAX); // solo-2
    solo->next = solo->command;
    (void)gr_doubted_admits(node, &solo->next); // The transaction waits for the end of a doubt.
    static const struct gr_declaration one_unit = {.units = 1};
    // The host numbers its own transactions from 1.
    solo->next.transaction =
        (struct gr_transaction_tag){.number = gr_node_id(node) | (uint64_t)1 << 63,
            .age = gr_hybrid_from(node->wall),
            .time = node->wall,
            .declared = solo->is_grouped ? &one_unit : NULL};
    solo->has_result = false;
    solo->attempts++;
    gr_timer_set(&node->timers, &solo->call.timer, node->now);
}

static void keep_result(struct solo *solo, const struct gr_result *step)
{
    struct gr_arena *arena = &solo->call.arena;
    struct gr_result *all = &solo->result;
    if (!solo->has_result || step->err != GR_OK) {
        *all = *step;
        all->old_value = gr_arena_copy(arena, step->old_value);
        all->merged = NULL;
        all->integer = all->item_count = 0;
    }
    solo->has_result = true;
    if (all->item_count + step->item_count > solo->item_capacity) {
        solo->item_capacity = 2 * (all->item_count + step->item_count);
        struct gr_item *item = gr_arena_array(arena, struct gr_item, solo->item_capacity);
        for (uint32_t i = 0; i < all->item_count; i++)
            item[i] = solo->item[i];
        solo->item = item;
    }
    for (uint32_t i = 0; i < step->item_count; i++) {
        const struct gr_item *at = &step->item[i];
        solo->item[all->item_count++] = (struct gr_item){
            gr_arena_copy(arena, at->name), gr_arena_copy(arena, at->value), at->rank};
    }
    all->item = solo->item;
    all->more = NULL;
    all->integer += step->integer;
    all->written |= step->written;
}

static void on_step(struct gr_node *node, struct solo *solo, const struct gr_result *step)
{
    struct gr_request *next = &solo->next;
    static const struct gr_result restart = {
        .outcome = GR_REJECTED, .err = GR_ERR_RESTART, .aborted = true};
    if (solo->is_grouped && next->ttl_from.ms != 0 &&
        gr_span_ms(node->wall.ms - next->ttl_from.ms).ns > node->config.failover_timeout.ns)
        step = &restart; // solo-3
    keep_result(solo, step);
    if (step->err == GR_OK && step->more != NULL) {
        next->scope.section = gr_section_copy(&solo->call.arena, step->more);
        next->limit -= next->limit > 0 ? (uint32_t)step->integer : 0;
        next->essential = true;
    } else {
        *next = (struct gr_request){
            .op = step->aborted ? GR_OP_ABORT : GR_OP_COMMIT, .transaction = next->transaction};
    }
    gr_call_account(node, &solo->call);
    gr_timer_set(&node->timers, &solo->call.timer, node->now);
}

// solo-1, solo-2.
static void on_end(struct gr_node *node, struct solo *solo, const struct gr_result *end)
{
    struct gr_result result = end->err != GR_OK ? *end : solo->result;
    if (result.err == GR_ERR_RESTART && solo->is_grouped) {
        (void)route_alone(node, &solo->call.asker, &solo->command);
        gr_call_free(node, &solo->call);
        return;
    }
    if (result.err == GR_ERR_RESTART && solo->attempts < ATTEMPTS_MAX) {
        begin_attempt(node, solo);
        return;
    }
    if (result.err == GR_OK) {
        result.acks = end->acks;
        result.primaries = end->primaries;
        result.durable = end->durable;
    }
    if (result.err == GR_ERR_PARTIAL_COMMIT)
        result.err = GR_ERR_PARTIAL_DELETE;
    result.aborted = false;
    gr_asker_tell(node, &solo->call.asker, &result, true);
    gr_call_free(node, &solo->call);
}

static void on_result(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled)
{
    (void)settled;
    struct solo *solo = gr_call_find(node, GR_CALL_SOLO, asker->call);
    gr_assert(solo != NULL);
    if (solo->next.op == GR_OP_UPDATE)
        on_step(node, solo, result);
    else
        on_end(node, solo, result);
}

const struct gr_request *gr_solo_next(const struct gr_call *call, struct gr_asker *ret_asker)
{
    *ret_asker = (struct gr_asker){
        .kind = GR_ASKER_HERE, .told = on_result, .call = call->id, .ticket = call->asker.ticket};
    return &((const struct solo *)call)->next;
}

static uint64_t start(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, bool is_grouped)
{
    struct solo *solo =
        gr_call_new(node, GR_CALL_SOLO, sizeof *solo, asker, node->config.write_timeout);
    solo->command = gr_request_copy(&solo->call.arena, request);
    solo->is_grouped = is_grouped;
    gr_call_account(node, &solo->call);
    begin_attempt(node, solo);
    return solo->call.id;
}

void gr_solo_start(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_request *request)
{
    gr_probe(&node->probes, GR_PROBE_COMMAND_SOLO);
    (void)start(node, asker, request, false);
}

// solo-3. A group has the bucket's quorums and no deadline.
static bool may_share(
    const struct gr_node *node, const struct gr_asker *asker, const struct gr_request *request)
{
    return gr_class_is_conditional(request) && request->verb != GR_VERB_MARK && !asker->timed &&
           node->config.groups_commands && request->r == node->config.r &&
           request->w == node->config.w && request->dw == 0 &&
           gr_node_has_room(node, gr_request_bytes(request)) &&
           gr_mode_of(node, &(struct gr_command){.request = *request}) == GR_MODE_AGREED;
}

void gr_solo_route(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_request *request)
{
    struct gr_key_usage *usage =
        may_share(node, asker, request) ? gr_usage_count(node, &request->key) : NULL;
    if (usage != NULL) {
        bool overlaps = gr_call_find(node, GR_CALL_ROUTE, usage->command) != NULL ||
                        gr_call_find(node, GR_CALL_SOLO, usage->command) != NULL;
        usage->overlaps = overlaps ? (uint8_t)GR_MIN(usage->overlaps + 1, OVERLAPS_MIN) : 0;
        if (usage->overlaps == OVERLAPS_MIN)
            gr_usage_note_contention(node, usage);
        if (!gr_instant_reached(node->now, usage->contended_until) &&
            gr_instant_reached(node->now, usage->groups_from)) {
            (void)start(node, asker, request, true);
            return;
        }
    }
    uint64_t call = route_alone(node, asker, request);
    if (usage != NULL)
        usage->command = call;
}
