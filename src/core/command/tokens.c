// Idempotency tokens: GR.TICKET, and the increment that counts once for its token (§4.5).
//
// A token is a unique name with a timestamp. Issuing it stores nothing and sends no message. Its
// increment is a transaction that also creates a record of the token. The record is a key of the
// hidden bucket, in the slot of the counter.
//
//   tokens-1  The increment and the record are agreed in one commit. A request that finds the record
//       writes nothing, and replies with the total. That is 0 if the key is absent or no integer.
//   tokens-2  A token is refused after LIFETIME_MS, and its record expires MARGIN_MS later. The age is
//       checked again after the record was read.
//
//   READS -> RECORDS -new-> ADDS -> ENDS -> answered
//     ^         '-------known-------^ |
//     '------------restart------------'
//
// The counter is locked first. Requests therefore queue for a hot counter, and retries of one token
// cannot conflict on its record. A transaction must not be entered from its own result, so every
// request starts from the timer.
//
// Owns: the request and its result, in the call's arena. Limits: memory_max.
#include "core/command/command.h"

enum { LIFETIME_MS = 10 * 60 * 1000, MARGIN_MS = 5 * 60 * 1000, RESTART_MS = 5 };

struct increment {
    struct gr_call call;
    struct gr_request request; // the client's
    gr_request_starter *submit;
    struct gr_key record;
    struct gr_transaction_tag tag;
    enum { READS, RECORDS, ADDS, ENDS } step;
    bool is_waiting;         // for the result of that step
    bool is_answered;        // the client's timeout has passed
    struct gr_result result; // the reply, if the transaction ends without an error
};

static struct gr_dot issue(struct gr_node *node)
{
    uint64_t issuer = node->config.actor.store ^ node->config.actor.run;
    return (struct gr_dot){{GR_TOKEN_STORE, gr_node_hybrid(node, 0)}, 1 + issuer % INT64_MAX};
}

static int64_t end_ms(const struct gr_dot *token)
{
    return gr_hybrid_ms(token->actor.run) + LIFETIME_MS;
}

// tokens-2.
static bool is_too_old(const struct gr_node *node, const struct gr_dot *token)
{
    return token->actor.store != GR_TOKEN_STORE || node->wall.ms >= end_ms(token);
}

static struct gr_key record_of(struct gr_arena *arena, const struct gr_request *request)
{
    const uint64_t word[] = {request->once.actor.run, request->once.counter};
    char name[32];
    for (size_t i = 0; i < sizeof name; i++)
        name[i] = "0123456789abcdef"[word[i / 16] >> (60 - i % 16 * 4) & 15];
    return gr_key_in_slot(
        arena, gr_bytes_text(GR_BUCKET_HIDDEN), gr_bytes(name, sizeof name), request->key.slot);
}

// ---- the transaction -------------------------------------------------------------------------

static void begin_attempt(struct gr_node *node, struct increment *increment)
{
    increment->tag.number = gr_node_id(node) | (uint64_t)1
                                                   << 63; // The host numbers its own from 1.
    increment->step = READS;
    increment->result = (struct gr_result){};
}

static struct gr_request next_request(const struct gr_node *node, const struct increment *increment)
{
    const struct gr_request *asked = &increment->request;
    struct gr_request next = {.ticket = asked->ticket,
        .op = GR_OP_UPDATE,
        .verb = GR_VERB_SET,
        .id = asked->id,
        .key = asked->key,
        .r = asked->r,
        .pr = asked->pr,
        .w = asked->w,
        .pw = asked->pw,
        .dw = asked->dw};
    switch (increment->step) {
    case READS: // No state meets both conditions, so it only returns the value.
        next.nx = next.xx = next.want_old = true;
        break;
    case RECORDS:
        next.key = increment->record;
        next.nx = true;
        next.expires.ms = end_ms(&asked->once) + MARGIN_MS;
        break;
    case ADDS:
        next = *asked;
        next.once = (struct gr_dot){};
        next.timeout.ns = 0;
        break;
    case ENDS:
        next =
            (struct gr_request){.op = increment->result.err == GR_OK ? GR_OP_COMMIT : GR_OP_ABORT};
        break;
    }
    next.transaction = increment->tag;
    gr_strict_adapt(node, &next);
    return next;
}

static void refuse(struct increment *increment, enum gr_err err)
{
    increment->result = (struct gr_result){.outcome = GR_REJECTED, .err = err};
    increment->step = ENDS;
}

static void keep_total(struct increment *increment, struct gr_bytes text)
{
    gr_number total = 0;
    bool is_integer = gr_number_read_whole(text, &total);
    increment->result.integer = is_integer ? (int64_t)(total / GR_NUMBER_ONE) : 0;
    increment->result.old_value =
        is_integer ? gr_arena_copy(&increment->call.arena, text) : gr_bytes_text("0");
}

// tokens-1. A wrong type is an error only for a token that has not been counted.
static void on_step(struct gr_node *node, struct increment *increment, const struct gr_result *step)
{
    if (increment->is_answered) {
        refuse(increment, GR_ERR_TIMEOUT);
    } else if (step->err != GR_OK && (increment->step != READS || step->err != GR_ERR_WRONG_TYPE)) {
        increment->result = *step; // A refusal borrows nothing.
        increment->step = ENDS;
    } else if (increment->step == READS) {
        keep_total(increment, step->old_value);
        increment->step = RECORDS;
    } else if (increment->step == ADDS) {
        keep_total(increment, step->old_value);
        increment->result.expires = step->expires;
        increment->step = ENDS;
    } else if (is_too_old(node, &increment->request.once)) {
        refuse(increment, GR_ERR_OLD_TICKET);
    } else if (step->existed && GR_RULE(node, TICKET_AGAIN)) {
        gr_probe(&node->probes, GR_PROBE_TICKET_COUNTED);
        increment->step = ENDS;
    } else {
        increment->step = ADDS;
    }
    gr_call_account(node, &increment->call);
    gr_timer_set(&node->timers, &increment->call.timer, node->now);
}

static void on_end(struct gr_node *node, struct increment *increment, const struct gr_result *end)
{
    struct gr_call *call = &increment->call;
    struct gr_result result = end->err != GR_OK ? *end : increment->result;
    struct gr_instant again = gr_instant_after(node->now, gr_span_ms(RESTART_MS));
    if (result.err == GR_ERR_RESTART && again.ns < call->deadline.ns) {
        begin_attempt(node, increment);
        gr_timer_set(&node->timers, &call->timer, again);
        return;
    }
    if (result.err == GR_OK) {
        result.written = end->written;
        result.acks = end->acks;
        result.primaries = end->primaries;
        result.durable = end->durable;
    }
    if (result.err == GR_ERR_RESTART)
        result.err = GR_ERR_KEY_LOCKED;
    if (result.outcome == GR_INDETERMINATE)
        result.err = GR_ERR_NO_TICKET;
    result.aborted = false;
    result.now = node->wall;
    if (!increment->is_answered)
        gr_asker_tell(node, &call->asker, &result, true);
    gr_call_free(node, call);
}

static void on_result(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool /*settled*/)
{
    struct increment *increment = gr_call_find(node, GR_CALL_TOKEN, asker->call);
    gr_assert(increment != nullptr && increment->is_waiting);
    increment->is_waiting = false;
    (increment->step == ENDS ? on_end : on_step)(node, increment, result);
}

// The steps of a transaction have no timeout of their own, so the attempt ends after this reply.
static void time_out(struct gr_node *node, struct increment *increment)
{
    bool commits = increment->step == ENDS && increment->result.err == GR_OK;
    struct gr_result result = {.outcome = commits ? GR_INDETERMINATE : GR_REJECTED,
        .err = commits ? GR_ERR_NO_TICKET : GR_ERR_TIMEOUT,
        .now = node->wall};
    increment->is_answered = true;
    gr_asker_tell(node, &increment->call.asker, &result, true);
}

void gr_tokens_timer(struct gr_node *node, struct gr_call *call)
{
    struct increment *increment = (struct increment *)call;
    if (increment->is_waiting) {
        time_out(node, increment);
        return;
    }
    if (call->asker.timed && !increment->is_answered)
        gr_timer_set(&node->timers, &call->timer, call->deadline);
    if (increment->step == READS)
        increment->tag.time = node->wall;
    increment->is_waiting = true;
    struct gr_request request = next_request(node, increment);
    struct gr_asker asker = {
        .kind = GR_ASKER_HERE, .told = on_result, .call = call->id, .ticket = call->asker.ticket};
    increment->submit(node, &asker, &request);
}

static void start_increment(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, gr_request_starter *submit)
{
    struct increment *increment = gr_call_new(node, GR_CALL_TOKEN, sizeof *increment, asker,
        asker->timed ? request->timeout : node->config.write_timeout);
    increment->request = gr_request_copy(&increment->call.arena, request);
    increment->request.id = gr_node_request_id(node, request->id);
    increment->submit = submit;
    increment->record = record_of(&increment->call.arena, request);
    increment->tag = (struct gr_transaction_tag){
        .age = gr_hybrid_from(node->wall), .is_strict = true, .is_agreed = true};
    gr_call_account(node, &increment->call);
    begin_attempt(node, increment);
    gr_timer_set(&node->timers, &increment->call.timer, node->now);
}

void gr_tokens_start(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, gr_request_starter *submit)
{
    gr_assert(gr_request_has_token(request) && request->scope.count == 0);
    if (request->add == GR_ADD_TICKET) {
        gr_asker_tell(
            node, asker, &(struct gr_result){.once = issue(node), .now = node->wall}, true);
    } else if (is_too_old(node, &request->once)) {
        gr_asker_refuse(node, asker, GR_ERR_OLD_TICKET);
    } else if (!gr_node_has_room(node, gr_request_bytes(request))) {
        gr_asker_refuse(node, asker, GR_ERR_BUSY);
    } else {
        start_increment(node, asker, request, submit);
    }
}
