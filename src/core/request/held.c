// Holds a write or its reply while the node doubts its time (node-6).
//
// If the doubt ends without a correction, the reply is sent unchanged. After a correction, a plain write is
// sent again with its TTL counted from the new time, and replaces its first version. A command cannot run
// twice, so its outcome is reported as unknown.
//
// Owns: the write and the reply, in the call's arena. Limits: write_timeout, calls_max.
#include "core/request/coordinate.h"

struct held {
    struct gr_call call;
    struct gr_time_use use;
    bool has_result, has_write;
    struct gr_result result;
    struct gr_key key;
    struct gr_write write;
    struct gr_span write_timeout;
    uint64_t first_put; // its call
};

static struct held *hold(struct gr_node *node, const struct gr_asker *asker, struct gr_time_use use)
{
    struct held *held =
        gr_call_new(node, GR_CALL_HELD, sizeof *held, asker, node->config.write_timeout);
    held->use = use;
    node->executing++;
    gr_timer_set(&node->timers, &held->call.timer, node->now);
    return held;
}

static void release(struct gr_node *node, struct held *held, struct gr_result result)
{
    gr_asker_tell(node, &held->call.asker, &result, true);
    node->executing--;
    gr_call_free(node, &held->call);
}

// An older peer does not know the error.
static struct gr_result unknown_outcome(struct gr_node *node)
{
    node->stats.indeterminate++;
    return (struct gr_result){.outcome = GR_INDETERMINATE,
        .err = node->config.spoken >= GR_SPOKEN_TERMS ? GR_ERR_TIME_CORRECTED : GR_ERR_NO_REPLY,
        .now = node->wall};
}

void gr_held_tell(struct gr_node *node, const struct gr_asker *asker, struct gr_result *result,
    struct gr_time_use use)
{
    if (!result->written || result->err != GR_OK || !gr_node_doubts_use(node, use)) {
        gr_asker_tell(node, asker, result, true);
        return;
    }
    struct held *held = hold(node, asker, use);
    held->has_result = true;
    gr_result_copy(&held->call.arena, result, &held->result);
    gr_call_account(node, &held->call);
}

static void hold_put_reply(
    struct gr_node *node, const struct gr_put *put, const struct gr_result *result)
{
    const struct gr_write *write = &put->write;
    struct held *held =
        hold(node, &put->call.asker, (struct gr_time_use){write->ttl_from, write->ttl_from});
    struct gr_arena *arena = &held->call.arena;
    held->has_result = held->has_write = true;
    held->key = gr_key_copy(arena, &put->key);
    held->write = gr_compose_copy(arena, write);
    held->write.context = gr_context_copy(arena, &put->context);
    held->write.id = held->write.origin.id = gr_node_request_id(node, (struct gr_request_id){0});
    held->write.is_repeat = true;
    held->write.run = (struct gr_run_tag){};
    held->write_timeout = put->timeout;
    held->first_put = put->call.id;
    gr_result_copy(arena, result, &held->result);
    held->result.record.context = held->write.context;
    gr_call_account(node, &held->call);
}

void gr_held_put_start(struct gr_node *node, const struct gr_asker *asker, const struct gr_key *key,
    struct gr_write *write, struct gr_span timeout)
{
    write->holds_reply = hold_put_reply;
    if (!gr_held_is_due(node, write)) {
        gr_put_start(node, asker, key, write, timeout);
        return;
    }
    if (!gr_node_has_room(node, write->value.size)) {
        gr_asker_refuse(node, asker, GR_ERR_BUSY);
        return;
    }
    struct held *held = hold(node, asker, (struct gr_time_use){write->ttl_from, write->ttl_from});
    held->has_write = true;
    held->key = gr_key_copy(&held->call.arena, key);
    held->write = gr_compose_copy(&held->call.arena, write);
    held->write_timeout = timeout;
    gr_call_account(node, &held->call);
}

// put-1. The first version has been written, so a refusal is not certain.
static void on_rewritten(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled)
{
    (void)settled;
    struct held *held = gr_call_find(node, GR_CALL_HELD, asker->call);
    gr_assert(held != NULL);
    release(node, held, result->outcome == GR_REJECTED ? unknown_outcome(node) : *result);
}

static void ignore_acks(
    struct gr_node *node, const struct gr_asker *asker, uint8_t acks, uint8_t durable, bool settled)
{
    (void)node, (void)asker, (void)acks, (void)durable, (void)settled;
}

// It may free `held`.
static void write_now(struct gr_node *node, struct held *held)
{
    struct gr_write *write = &held->write;
    const struct gr_asker *client = &held->call.asker;
    write->expires = gr_ttl_restart(write->expires, write->ttl_from, node->wall);
    write->ttl_from = node->wall;
    write->origin.time = gr_node_hybrid(node, write->origin.time);
    if (!held->has_result) {
        gr_put_start(node, client, &held->key, write, held->write_timeout);
        node->executing--;
        gr_call_free(node, &held->call);
        return;
    }
    struct gr_put *first = gr_call_find(node, GR_CALL_PUT, held->first_put);
    if (first != NULL) // WAIT must count the copies of the second version.
        first->call.asker.later = ignore_acks;
    struct gr_asker asker = {.kind = GR_ASKER_HERE,
        .told = on_rewritten,
        .call = held->call.id,
        .ticket = client->ticket,
        .timed = client->timed};
    gr_put_start(node, &asker, &held->key, write, held->write_timeout);
}

void gr_held_timer(struct gr_node *node, struct gr_call *call)
{
    struct held *held = (struct held *)call;
    if (node->doubts_time && !gr_instant_reached(node->now, call->deadline))
        gr_timer_set(&node->timers, &call->timer, gr_node_doubt_poll(node));
    else if (held->has_result && !gr_node_doubts_use(node, held->use))
        release(node, held, held->result);
    else if (held->has_write && !node->doubts_time)
        write_now(node, held);
    else if (held->has_result)
        release(node, held, unknown_outcome(node));
    else
        release(node, held,
            (struct gr_result){.outcome = GR_REJECTED, .err = GR_ERR_BUSY, .now = node->wall});
}
