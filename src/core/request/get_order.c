// Makes a client's read take effect at the coordinator of its key (§4.5).
//
//   get_order-1  The read's quorum includes the coordinator, which answers when no write of the key is under way
//       (gate-3). If the search for it ends without one (coordinator-4), any quorum will do.
//   get_order-2  Another replica can show a write that is later than the coordinator's answer, and lack one in between.
//       If the merge differs from that answer, the coordinator is therefore asked once more.
//   get_order-3  The result says when the key has last changed (changes-2). That is now if the result differs from the
//       coordinator's answer. An expiry counts as a change.
//
// Owns: get->order.
#include "core/request/get.h"

void gr_get_order_init(const struct gr_node *node, struct gr_get *get)
{
    get->order.position = -1;
    get->order.is_active = get->options.is_ordered &&
                           gr_get_is_ordered(node, get->partition, &get->list, get->options.r);
    if (get->order.is_active)
        get->order.seek = gr_seek_make(node, get->call.timeout, node->now);
}

static void ask(struct gr_node *node, struct gr_get *get, uint8_t position)
{
    get->order.position = position;
    get->order.is_blocked = false;
    if (get->quorum.unasked >> position & 1)
        (void)gr_get_ask_best(node, get, 1U << position);
    else
        (void)gr_get_ask(node, get, position, get->options.bare && !get->options.describes);
}

// A coordinator that holds the read back may be needed for the quorum.
static void give_up(struct gr_node *node, struct gr_get *get)
{
    struct gr_get_order *order = &get->order;
    gr_probe(&node->probes, GR_PROBE_GET_BYPASSED);
    order->is_active = false;
    if (order->position >= 0 && !gr_read_quorum_is_met(&get->quorum))
        ask(node, get, (uint8_t)order->position);
}

bool gr_get_order_step(struct gr_node *node, struct gr_get *get)
{
    struct gr_get_order *order = &get->order;
    gr_assert(gr_get_awaits_coordinator(get));
    bool is_over = gr_instant_reached(node->now, gr_seek_ends_at(node, &order->seek));
    if (order->position >= 0 && !is_over) {
        uint8_t position = (uint8_t)order->position;
        uint16_t member = get->list.voter[position];
        if (gr_get_is_late(node, get, position))
            gr_reach_suspect(node, member);
        if ((get->quorum.asked >> position & 1) && gr_reach_is_reachable(node, member))
            return false;
        gr_seek_note_refusal(&order->seek, position, GR_ERR_UNREACHABLE);
        order->position = -1;
    }
    if (!is_over && !gr_instant_reached(node->now, order->resumes_at))
        return false;
    int own = gr_preference_voted(&get->list, node->config.self);
    int next = gr_seek_next(node, get->partition, &get->list, &order->seek);
    if (next == GR_SEEK_NONE)
        give_up(node, get);
    else if (next == GR_SEEK_PAUSE)
        order->resumes_at = gr_seek_resumes_at(node);
    else if (own >= 0 && own != next && (get->quorum.unasked >> own & 1) &&
             !gr_health_is_demoted(node, node->config.self))
        (void)gr_get_ask_best(node, get, 1U << own); // The values come from this replica.
    else
        ask(node, get, (uint8_t)next);
    return true;
}

bool gr_get_order_on_answer(struct gr_node *node, struct gr_get *get, uint8_t position,
    enum gr_err status, const struct gr_msg_state *state)
{
    struct gr_get_order *order = &get->order;
    if (!gr_get_asks_coordinator(get, position))
        return status != GR_ERR_KEY_LOCKED;
    if (status == GR_ERR_KEY_LOCKED) {
        struct gr_call *call = &get->call;
        order->is_blocked = true;
        gr_seek_restart(node, &order->seek);
        call->deadline.ns = GR_MIN(node->now.ns + call->timeout.ns, gr_call_end(call).ns);
        return false;
    }
    if (status == GR_OK && state->is_ordered) {
        order->changed_at = gr_changes_time(node, state->age_us);
        gr_seek_restart(node, &order->seek); // for a further question
    } else {
        gr_seek_note_refusal(
            &order->seek, position, status == GR_OK ? GR_ERR_NOT_COORDINATOR : status);
        order->position = -1;
    }
    return true;
}

static bool differs(const struct gr_get *get)
{
    return !gr_combine_is_same(&get->merged, &get->record[get->order.position]);
}

bool gr_get_order_asks_last(struct gr_node *node, struct gr_get *get)
{
    struct gr_get_order *order = &get->order;
    if (!order->is_active || order->has_asked_last || get->combined != GR_COMBINED_MERGED ||
        gr_record_is_part(&get->merged) || !differs(get))
        return false;
    order->has_asked_last = true;
    gr_seek_restart(node, &order->seek); // The other replicas may have taken long.
    ask(node, get, (uint8_t)order->position);
    return true;
}

struct gr_instant gr_get_order_end(struct gr_node *node, const struct gr_get *get)
{
    const struct gr_get_order *order = &get->order;
    if (!order->is_active || gr_get_awaits_coordinator(get))
        return (struct gr_instant){};
    if (order->seek.refused != 0)
        gr_coordinator_note(node, get->partition, get->list.voter[order->position]);
    return get->phase != GR_GET_STEADY && differs(get) ? node->now : order->changed_at;
}

void gr_get_order_describe(
    const struct gr_node *node, struct gr_instant changed_at, struct gr_result *result)
{
    if (changed_at.ns != 0 && result->value.due)
        changed_at.ns = GR_MAX(changed_at.ns, node->now.ns - gr_span_ms(result->value.due_ms).ns);
    result->changed_at = changed_at;
}
