// Idempotency tokens before the switchover, at the node that has the client.
//
// Only peer protocol 8 needs this file. replica/count.c is its counterpart at the owners.
//
// A token is a dot that an owner has assigned. Its increment follows a read at quorum R. The owners
// are then asked in turn, because only the issuer can execute the increment. This node replicates the
// write that an owner returns.
//
//   READS -> ASKS -> SENDS -> SETS_TTL -> answered
//     ^       |
//     '- PURGES (an expired paged key, once)
//
// Owns: the request, the read and the write, in the call's arena. Limits: memory_max.
#include "core/command/command.h"

struct old_token {
    struct gr_call call;
    struct gr_request request;
    gr_request_starter *if_paged;
    enum { READS, ASKS, PURGES, SENDS, SETS_TTL } step;
    struct gr_preference list;
    uint8_t tried, awaited; // These positions were asked; these may yet answer.
    enum gr_err refusal;    // The latest one.
    bool is_doubtful;       // An owner may have counted the token.
    bool has_purged;
    struct gr_record read, write;
    struct gr_dot dot;
    struct gr_result result;
};

static void ask_next(struct gr_node *node, struct old_token *token);
static void on_result(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled);

static bool counts(const struct old_token *token)
{
    return token->request.add != GR_ADD_TICKET;
}

static struct gr_write quorums_of(const struct gr_request *request)
{
    return (struct gr_write){.w = request->w, .pw = request->pw, .dw = request->dw};
}

static struct gr_asker inner(const struct old_token *token, uint64_t ticket)
{
    return (struct gr_asker){.kind = GR_ASKER_HERE,
        .told = on_result,
        .call = token->call.id,
        .ticket = ticket,
        .waits_until = token->call.asker.waits_until,
        .timed = token->call.asker.timed};
}

static void finish(struct gr_node *node, struct old_token *token, struct gr_result result)
{
    result.now = node->wall;
    gr_asker_tell(node, &token->call.asker, &result, true);
    gr_call_free(node, &token->call);
}

// Only the issuer gets as far as a caller's error, and it has then not counted the token.
static void fail(struct gr_node *node, struct old_token *token, enum gr_err err)
{
    bool is_unknown = counts(token) && (token->is_doubtful || token->awaited != 0) &&
                      gr_err_info(err)->class != GR_CLASS_CALLER;
    finish(node, token,
        (struct gr_result){.outcome = is_unknown ? GR_INDETERMINATE : GR_REJECTED,
            .err = is_unknown ? GR_ERR_NO_TICKET : err});
}

// ---- asking the owners -----------------------------------------------------------------------

static void begin_asking(struct gr_node *node, struct old_token *token)
{
    uint32_t partition = gr_ring_partition(node->ring, token->request.key.slot);
    struct gr_write quorums = quorums_of(&token->request);
    struct gr_result refusal;
    token->step = ASKS;
    token->list = gr_holder_list(node, partition);
    token->tried = token->awaited = 0;
    token->refusal = GR_ERR_UNREACHABLE;
    token->call.deadline = gr_instant_after(node->now, token->call.timeout);
    if (gr_put_is_possible(node, &token->call.asker, partition, &token->list, &quorums, &refusal))
        ask_next(node, token);
    else
        finish(node, token, refusal);
}

// The position of an owner whose answer is awaited, or -1.
static int awaited(const struct old_token *token, uint16_t member)
{
    if (token == nullptr || token->step != ASKS)
        return -1;
    int position = gr_preference_voted(&token->list, member);
    return position >= 0 && (token->awaited >> position & 1) ? position : -1;
}

// The owner at that position has answered, or never will. The request continues from the timer.
static void on_refusal(struct gr_node *node, struct old_token *token, int position, enum gr_err err)
{
    token->awaited &= (uint8_t)~(1U << position);
    token->is_doubtful |= err == GR_ERR_NO_TICKET;
    token->refusal = err;
    if (err == GR_ERR_PAGED && !token->has_purged)
        token->step = PURGES;
    if (gr_err_info(err)->class == GR_CLASS_CALLER || err == GR_ERR_KEY_LOCKED) {
        token->is_doubtful |= token->awaited != 0;
        token->tried = UINT8_MAX;
        token->awaited = 0;
    }
    gr_timer_set(&node->timers, &token->call.timer, node->now);
}

static void on_dot(struct gr_node *node, struct old_token *token, const struct gr_dot *dot,
    const struct gr_record *write, struct gr_bytes sum)
{
    token->step = SENDS;
    token->dot = *dot;
    token->write = gr_record_copy(&token->call.arena, write, false);
    token->result.old_value = gr_arena_copy(&token->call.arena, sum);
    gr_call_account(node, &token->call);
    gr_timer_set(&node->timers, &token->call.timer, node->now);
}

static bool is_wanted(struct gr_node *node, const struct gr_keyop *op)
{
    return awaited(gr_call_find(node, GR_CALL_OLD_TOKEN, op->call), node->config.self) >= 0;
}

static bool on_own_drawn(struct gr_node *node, struct gr_keyop *op, const struct gr_drawn *drawn,
    struct gr_record *ret, enum gr_err * /*ret_err*/)
{
    struct old_token *token = gr_call_find(node, GR_CALL_OLD_TOKEN, op->call);
    if (counts(token)) {
        op->dot = drawn->dot;
        *ret = drawn->written;
    } else {
        gr_dots_give(node, op, drawn);
    }
    on_dot(node, token, &drawn->dot, &drawn->written, drawn->shown);
    return counts(token);
}

static void on_own_stored(
    struct gr_node *node, const struct gr_keyop *op, enum gr_err err, bool /*durable*/)
{
    struct old_token *token = gr_call_find(node, GR_CALL_OLD_TOKEN, op->call);
    int position = awaited(token, node->config.self);
    if (err != GR_OK && position >= 0)
        on_refusal(node, token, position, err);
}

static enum gr_err ask_self(
    struct gr_node *node, struct old_token *token, const struct gr_draw *draw)
{
    static const struct gr_keyop_to to_token = {
        .is_wanted = is_wanted, .drawn = on_own_drawn, .stored = on_own_stored};
    if (node->store != GR_OK)
        return node->store;
    struct gr_keyop *op = gr_keyop_new(node, GR_KEYOP_PUT, &token->request.key, 0);
    if (op == nullptr)
        return GR_ERR_BUSY;
    op->to = &to_token;
    op->call = token->call.id;
    op->draw.count = gr_count_copy(&op->arena, draw->count);
    op->draw.shares = gr_record_copy(&op->arena, &draw->shares, false);
    op->scope = gr_dots_scope(&op->arena, &op->draw);
    return gr_replica_submit(node, op);
}

static enum gr_err ask(struct gr_node *node, struct old_token *token, uint16_t owner)
{
    const struct gr_request *request = &token->request;
    struct gr_increment count = {.add = request->add,
        .amount = request->amount,
        .once = request->once,
        .read = counts(token)};
    struct gr_message message = {.type = GR_MSG_DRAW,
        .id = token->call.id,
        .deadline_ms = gr_node_remaining_ms(node, token->call.deadline),
        .key = request->key,
        .draw = {.count = &count, .shares = token->read}};
    if (owner == node->config.self)
        return ask_self(node, token, &message.draw);
    return gr_node_send(node, owner, &message) ? GR_OK : GR_ERR_UNREACHABLE;
}

// An owner that does not answer delays the next one by failover_timeout.
static void ask_next(struct gr_node *node, struct old_token *token)
{
    struct gr_call *call = &token->call;
    bool is_late = gr_instant_reached(node->now, call->deadline);
    for (uint8_t i = 0; i < token->list.n && !is_late; i++) {
        uint16_t voter = token->list.voter[i];
        if ((token->tried >> i & 1) || !(token->list.held >> i & 1) ||
            !gr_reach_is_reachable(node, voter))
            continue;
        token->tried |= (uint8_t)(1U << i);
        token->awaited |= (uint8_t)(1U << i);
        gr_timer_set(&node->timers, &call->timer,
            (struct gr_instant){
                GR_MIN(node->now.ns + node->config.failover_timeout.ns, call->deadline.ns)});
        enum gr_err err = ask(node, token, voter);
        if (err != GR_OK)
            on_refusal(node, token, i, err);
        return;
    }
    if (token->awaited != 0 && !is_late)
        gr_timer_set(&node->timers, &call->timer, call->deadline);
    else
        fail(node, token, token->awaited != 0 ? GR_ERR_TIMEOUT : token->refusal);
}

bool gr_old_token_on_drawn(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    struct old_token *token = gr_call_find(node, GR_CALL_OLD_TOKEN, message->id);
    const struct gr_msg_drawn *drawn = &message->drawn;
    int position = awaited(token, peer);
    if (position < 0) // The dot of an increment is not unused (put-4): its owner has written it.
        return message->status == GR_OK && drawn->shown.size > 0;
    if (message->status != GR_OK)
        on_refusal(node, token, position, message->status);
    else if (counts(token) && !gr_record_is_write(&drawn->record, &drawn->dot))
        on_refusal(node, token, position, GR_ERR_NO_TICKET);
    else
        on_dot(node, token, &drawn->dot, &drawn->record, drawn->shown);
    return true;
}

void gr_old_token_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer)
{
    struct old_token *token = (struct old_token *)call;
    int position = awaited(token, peer);
    if (position >= 0)
        on_refusal(node, token, position, counts(token) ? GR_ERR_NO_TICKET : GR_ERR_UNREACHABLE);
}

// ---- the other steps -------------------------------------------------------------------------

static void start_read(struct gr_node *node, struct old_token *token)
{
    const struct gr_request *request = &token->request;
    struct gr_get_options options = {.r = request->r,
        .pr = request->pr,
        .scope = GR_SCOPE_ALL,
        .anyhow = true,
        .timeout = token->call.asker.timed ? request->timeout : node->config.read_timeout};
    struct gr_asker asker = inner(token, 0);
    token->step = READS;
    gr_get_start(node, &asker, &request->key, &options);
}

// Runs a PURGE, or an EXPIRE with the default TTL of the bucket.
static void start_command(struct gr_node *node, struct old_token *token, enum gr_verb verb)
{
    const struct gr_request *request = &token->request;
    struct gr_command command = {.request = {.op = GR_OP_UPDATE,
                                     .verb = verb,
                                     .id = gr_node_request_id(node, (struct gr_request_id){}),
                                     .key = request->key,
                                     .r = request->r,
                                     .w = request->w,
                                     .pw = request->pw,
                                     .dw = request->dw,
                                     .timeout = request->timeout}};
    if (verb == GR_VERB_EXPIRE) {
        command.request.expires.ms = node->wall.ms + 1000 * (int64_t)request->default_ttl_s;
        command.request.default_ttl_s = request->default_ttl_s;
        command.request.renews_ttl = request->renews_ttl;
    }
    struct gr_asker asker = inner(token, 0);
    gr_route_start(node, &asker, &command, GR_ROUTE_ANY, token->if_paged);
}

static void on_sent(struct gr_node *node, struct old_token *token, const struct gr_result *sent)
{
    struct gr_bytes text = token->result.old_value;
    gr_number sum = 0;
    token->result = *sent;
    token->result.record = GR_RECORD_NOTHING;
    token->result.old_value = text;
    if (gr_number_read_whole(text, &sum))
        token->result.integer = (int64_t)(sum / GR_NUMBER_ONE);
    token->step = SETS_TTL;
    if (sent->err == GR_OK && token->request.default_ttl_s != 0)
        start_command(node, token, GR_VERB_EXPIRE);
    else
        finish(node, token, token->result);
}

static void on_result(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool /*settled*/)
{
    struct old_token *token = gr_call_find(node, GR_CALL_OLD_TOKEN, asker->call);
    gr_assert(token != nullptr && token->step != ASKS);
    if (token->step == SENDS && result->outcome != GR_REJECTED) {
        on_sent(node, token, result);
    } else if (result->err != GR_OK && token->step >= SENDS) { // An owner has counted it.
        finish(
            node, token, (struct gr_result){.outcome = GR_INDETERMINATE, .err = GR_ERR_NO_TICKET});
    } else if (token->step == SETS_TTL) {
        finish(node, token, token->result);
    } else if (result->err != GR_OK && token->step == PURGES) {
        fail(node, token, result->outcome == GR_REJECTED ? result->err : GR_ERR_PAGED);
    } else if (result->err != GR_OK) {
        finish(node, token, *result);
    } else if (token->step == PURGES) {
        start_read(node, token);
    } else {
        token->read = gr_record_copy(&token->call.arena, result->merged, false);
        gr_call_account(node, &token->call);
        begin_asking(node, token);
    }
}

void gr_old_token_timer(struct gr_node *node, struct gr_call *call)
{
    struct old_token *token = (struct old_token *)call;
    if (token->step == ASKS) {
        ask_next(node, token);
    } else if (token->step == PURGES) {
        token->has_purged = true;
        token->is_doubtful |= token->awaited != 0;
        gr_call_rename(node, call, gr_node_id(node)); // Earlier answers are ignored.
        start_command(node, token, GR_VERB_PURGE);
    } else if (counts(token)) {
        struct gr_write quorums = quorums_of(&token->request);
        struct gr_asker asker = inner(token, call->asker.ticket);
        gr_put_send(
            node, &asker, &token->request.key, &quorums, &token->dot, &token->write, call->timeout);
    } else {
        finish(node, token, (struct gr_result){.once = token->dot});
    }
}

static enum gr_err check(struct gr_node *node, const struct gr_request *request)
{
    enum gr_pattern_state state = gr_patterns_state(&node->patterns, &request->key);
    if (request->once.actor.store == GR_TOKEN_STORE) // Its issuer already knows of the switchover.
        return GR_ERR_LOADING;
    if (state != GR_PATTERN_OFF)
        return state == GR_PATTERN_STRICT ? GR_ERR_STRICT_TICKET : GR_ERR_STRICT_CLOSED;
    return gr_node_has_room(node, gr_request_bytes(request)) ? GR_OK : GR_ERR_BUSY;
}

void gr_old_token_start(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, gr_request_starter *if_paged)
{
    enum gr_err err = check(node, request);
    if (err != GR_OK) {
        gr_asker_refuse(node, asker, err);
        return;
    }
    struct old_token *token = gr_call_new(node, GR_CALL_OLD_TOKEN, sizeof *token, asker,
        asker->timed ? request->timeout : node->config.write_timeout);
    token->if_paged = if_paged;
    token->request = gr_request_copy(&token->call.arena, request);
    gr_call_account(node, &token->call);
    (counts(token) ? start_read : begin_asking)(node, token);
}
