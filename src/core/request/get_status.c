// Tells which answers of a get count, and which are late. It sends nothing and changes nothing.
//
// Owns: nothing. The get belongs to get.c.
#include "core/request/get.h"

// Positions whose answer counts toward R (quorum-4, get_degraded-1).
uint8_t gr_get_counted(const struct gr_get *get)
{
    gr_assert((get->near & ~get->voted) == 0 && (get->voted & ~get->stood_in) == 0);
    uint8_t owners = gr_get_positions(get, GR_GET_ANSWERED);
    uint8_t hinted = get->need.by_site ? get->near : get->voted;
    return owners | hinted | (owners != 0 ? get->replaced : 0);
}

struct gr_instant gr_get_hedge_at(
    const struct gr_node *node, const struct gr_get *get, uint8_t position)
{
    gr_assert(position < get->list.n);
    return gr_hedge_at(node, get->list.voter[position], GR_ASK_READ, get->asked_at[position],
        get->call.deadline, true);
}

struct gr_instant gr_get_fallback_hedge_at(const struct gr_node *node, const struct gr_get *get,
    const struct gr_get_substitute *substitute)
{
    return gr_hedge_at(
        node, substitute->member, GR_ASK_READ, substitute->asked_at, get->call.deadline, true);
}

bool gr_get_fallback_is_late(const struct gr_node *node, const struct gr_get *get,
    const struct gr_get_substitute *substitute)
{
    gr_assert(substitute->open);
    return gr_instant_reached(node->now, gr_get_fallback_hedge_at(node, get, substitute));
}

bool gr_get_awaits_fallback(const struct gr_node *node, const struct gr_get *get, uint8_t position)
{
    for (int i = 0; i < get->substitute_count; i++)
        if (get->substitute[i].open && get->substitute[i].position == position &&
            !gr_get_fallback_is_late(node, get, &get->substitute[i]))
            return true;
    return false;
}

bool gr_get_late(const struct gr_node *node, const struct gr_get *get)
{
    for (uint8_t i = 0; i < get->list.n; i++)
        if ((get->state[i] == GR_GET_ASKED || (get->fetching >> i & 1)) &&
            gr_instant_reached(node->now, gr_get_hedge_at(node, get, i)))
            return true;
    for (int i = 0; i < get->substitute_count; i++)
        if (get->substitute[i].open && gr_get_fallback_is_late(node, get, &get->substitute[i]))
            return true;
    return false;
}

bool gr_get_depends_on_late(const struct gr_node *node, const struct gr_get *get)
{
    gr_assert(!get->answered); // get-10
    if (!gr_get_late(node, get))
        return false;
    uint8_t owners = gr_get_positions(get, GR_GET_ANSWERED), others = gr_get_counted(get);
    bool has_spare_owner = false;
    for (uint8_t i = 0; i < get->list.n; i++) {
        if (get->state[i] == GR_GET_ASKED &&
            !gr_instant_reached(node->now, gr_get_hedge_at(node, get, i)))
            owners |= (uint8_t)(1U << i);
        if (gr_get_awaits_fallback(node, get, i))
            others |= (uint8_t)(1U << i);
        has_spare_owner |=
            get->state[i] == GR_GET_UNASKED && gr_node_peer_up(node, get->list.voter[i]);
    }
    return !gr_need_met(&get->need, owners | others) ||
           (has_spare_owner && gr_need_bits(owners) < get->options.pr);
}

void gr_get_explain(struct gr_node *node, struct gr_get *get, struct gr_result *result)
{
    gr_assert(get->options.explain);
    struct gr_replica_view *view =
        gr_arena_array(&node->scratch, struct gr_replica_view, get->list.n);
    for (uint8_t i = 0; i < get->list.n; i++) {
        enum gr_err err = get->state[i] == GR_GET_ANSWERED ? GR_OK
                          : get->state[i] == GR_GET_FAILED ? get->error[i]
                          : get->state[i] == GR_GET_ASKED  ? GR_ERR_TIMEOUT
                                                           : GR_ERR_UNREACHABLE;
        view[i] = (struct gr_replica_view){
            .member = get->list.voter[i], .err = err, .record = get->record[i]};
    }
    result->view = view;
    result->view_count = get->list.n;
}
