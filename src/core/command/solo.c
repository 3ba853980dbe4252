// Runs a single command as a transaction of its own, so that it keeps the key's lock between reads (§4.5).
//
// That is needed for a clear that must scan a paged key (exceptions.c), and for a pop that takes several
// steps. The client sees one ordinary result.
//
//   solo-1  The result is sent after the commit. If the commit fails, its outcome is the command's.
//   solo-2  An attempt that has lost its lock has written nothing, and is repeated ATTEMPTS_MAX times.
//
//   STEPS -a pop has more-> STEPS -> ENDS -> answered, or the increment starts (update-3)
//     ^-------------restart-----------'
//
// A transaction must not be entered from its own result, so every request starts from the timer.
//
// Owns: the request and its result, in the call's arena.
#include "core/command/command.h"

enum { ATTEMPTS_MAX = 3 };

struct solo {
    struct gr_call call;
    struct gr_request command; // the client's
    bool clears_first;
    struct gr_record ttl;   // update-3: as the transaction has read it, if the key had not expired
    struct gr_request next; // of the transaction
    struct gr_result result;
    struct gr_item *item;
    uint32_t item_capacity;
    uint8_t attempts;
    bool has_result;
};

static void begin_attempt(struct gr_node *node, struct solo *solo)
{
    gr_assert(solo->attempts < ATTEMPTS_MAX); // solo-2
    const struct gr_request *command = &solo->command;
    solo->next = *command;
    if (solo->clears_first)
        solo->next = (struct gr_request){.ticket = command->ticket,
            .op = GR_OP_UPDATE,
            .verb = GR_VERB_PURGE,
            .key = command->key,
            .r = command->r,
            .w = command->w,
            .pw = command->pw,
            .dw = command->dw};
    // The host numbers its own transactions from 1.
    solo->next.transaction =
        (struct gr_transaction_tag){.number = gr_node_id(node) | (uint64_t)1 << 63,
            .age = gr_hybrid_from(node->wall),
            .time = node->wall};
    solo->has_result = false;
    solo->ttl = GR_RECORD_NOTHING;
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
    keep_result(solo, step);
    if (solo->clears_first && step->merged != NULL) {
        struct gr_record ttl =
            gr_change_restate(&node->scratch, step->merged, &(struct gr_scope){0});
        solo->ttl = gr_record_copy(&solo->call.arena, &ttl, false);
    }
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
    if (solo->clears_first && result.outcome == GR_INDETERMINATE) // only expired data was concerned
        result = (struct gr_result){.outcome = GR_REJECTED, .err = GR_ERR_PAGED, .now = node->wall};
    if (solo->clears_first && result.err == GR_OK)
        gr_update_again(node, &solo->call.asker, &solo->command, &solo->ttl);
    else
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

void gr_solo_timer(struct gr_node *node, struct gr_call *call)
{
    struct gr_asker asker = {
        .kind = GR_ASKER_HERE, .told = on_result, .call = call->id, .ticket = call->asker.ticket};
    gr_transaction_request(node, &asker, &((struct solo *)call)->next);
}

static void start(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, bool clears_first)
{
    gr_probe(&node->probes, GR_PROBE_COMMAND_SOLO);
    struct solo *solo =
        gr_call_new(node, GR_CALL_SOLO, sizeof *solo, asker, node->config.write_timeout);
    solo->command = gr_request_copy(&solo->call.arena, request);
    solo->clears_first = clears_first;
    gr_call_account(node, &solo->call);
    begin_attempt(node, solo);
}

void gr_solo_start(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_request *request)
{
    start(node, asker, request, false);
}

void gr_solo_clear_first(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_request *request)
{
    start(node, asker, request, true);
}
