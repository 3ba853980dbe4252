// Resolves the handlers that message_table.h and call_table.h name.
//
// Most rows name a function of the layer that does the work. The functions here serve the other rows:
// they choose between two layers, or take the arguments out of a message.
//
// Owns: nothing.
#include "core/handlers.h"

#include "core/command/command.h"
#include "core/handover/handover.h"
#include "core/replica/waiters.h"
#include "core/strict/strict.h"

// ---- calls -----------------------------------------------------------------------------------

static void on_put_answer(
    struct gr_node *node, struct gr_call *call, uint16_t peer, const struct gr_message *message)
{
    gr_sloppy_on_ack(node, (struct gr_put *)call, peer, message);
}

static void on_hint_answer(
    struct gr_node *node, struct gr_call *call, uint16_t peer, const struct gr_message *message)
{
    (void)peer;
    gr_hint_on_ack(node, call, message);
}

static void on_route_answer(
    struct gr_node *node, struct gr_call *call, uint16_t peer, const struct gr_message *message)
{
    gr_route_on_result(node, call, peer, message->result);
}

static void ignore(struct gr_node *node, struct gr_call *call, uint16_t peer)
{
    (void)node;
    (void)call;
    (void)peer;
}

static void no_timer(struct gr_node *node, struct gr_call *call)
{
    (void)node;
    (void)call;
    gr_unreachable("this kind of call sets no timer");
}

static_assert(GR_MSG_TYPE_COUNT <= 64, "each message type has a bit in `answers`");
#define ANSWER(symbol) ((uint64_t)1 << GR_MSG_##symbol)
#define CALL(symbol, flags, answers, answer, link_down, silence, timer)                            \
    [GR_CALL_##symbol] = {(answers), (answer), (link_down), (silence), (timer)},
const struct gr_call_handlers gr_call_handlers[] = {GR_CALL_TABLE(CALL)};

// ---- messages --------------------------------------------------------------------------------

// An exchange is not a call, but it also receives pages.
static void on_answer(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    struct gr_map_node *link = gr_map_first(&node->calls, message->id);
    if (link == NULL) {
        if (message->type == GR_MSG_STATE)
            (void)gr_expire_on_answer(node, peer, message);
        else if (message->type == GR_MSG_PAGE && !message->page.has_skipped)
            gr_exchange_on_message(node, peer, message);
        return;
    }
    struct gr_call *call = GR_CONTAINER(link, struct gr_call, by_id);
    gr_assert(call->id == message->id); // node-2
    const struct gr_call_handlers *handlers = &gr_call_handlers[call->kind];
    if (handlers->answers >> message->type & 1)
        handlers->answer(node, call, peer, message);
}

// durability-6.
static void on_ack(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    on_answer(node, peer, message);
    struct gr_message further = *message;
    for (uint32_t i = 0; i < message->ack.further_count; i++) {
        further.id = message->ack.further_list[i];
        on_answer(node, peer, &further);
    }
}

// The receiver is asked as an owner, or as a fallback node.
static void on_delta(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    (message->delta.owed_to != 0 ? gr_hint_on_message : gr_replica_on_message)(node, peer, message);
}

static void on_read(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    (message->read.owed_to != 0 ? gr_hint_on_message : gr_replica_on_message)(node, peer, message);
}

static void on_drawn(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    if (!gr_old_token_on_drawn(node, peer, message))
        gr_put_on_drawn(node, peer, message);
}

static void on_acked(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    (void)peer;
    gr_command_acked(
        node, message->id, message->acked.ticket, message->acked.acks, message->acked.durable_acks);
}

static void on_unlock(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    gr_locks_release_all(node, &(struct gr_lock_owner){.transaction = message->id, .member = peer});
}

static void on_covered(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    if (!gr_leave_on_covered(node, peer, message))
        gr_compare_on_message(node, peer, message);
}

static void on_match(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    if (message->match.is_for_expiry)
        gr_expire_on_question(node, peer, message);
    gr_replica_on_match(node, peer, message);
}

static void on_matched(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    if (!gr_expire_on_answer(node, peer, message))
        gr_get_batch_on_matched(node, peer, message);
}

static void on_verify(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    (void)peer;
    gr_replica_look_again(node, &message->key, gr_ring_find(node->ring, message->verify.member));
}

static void on_check(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    if (message->check.is_overdue) { // health-5
        gr_claim_give_up(node);
        gr_term_on_return(node, peer);
    }
    gr_health_on_message(node, peer, message);
}

#define MESSAGE(symbol, number, name, fields, prefix, handler, ...) [number] = (handler),
gr_message_handler *const gr_message_handlers[GR_MSG_TYPE_COUNT] = {GR_MESSAGE_TABLE(MESSAGE)};
