// Widens a read whose owners may all have missed writes (missed-3; §4.6).
//
// Owns: nothing. The get belongs to get.c.
#include "core/request/get.h"

void gr_get_note_mark(struct gr_get *get, uint16_t member, bool is_marked)
{
    int position = gr_preference_voted(&get->list, member);
    if (position >= 0 && !is_marked)
        get->unmarked |= (uint8_t)(1U << position);
}

bool gr_get_awaits_others(struct gr_node *node, struct gr_get *get)
{
    gr_assert(!get->answered && !get->awaits_others);
    struct gr_instant until = {GR_MIN(get->call.asker.waits_until.ns, get->call.deadline.ns)};
    if ((get->unmarked & gr_get_positions(get, GR_GET_ANSWERED)) != 0 || get->bounded != NULL ||
        gr_instant_reached(node->now, until) || !GR_RULE(node, MARKED_SUFFICE))
        return false;
    for (uint8_t i = 0; i < get->list.n; i++) {
        uint16_t owner = get->list.voter[i];
        if (!gr_reach_is_reachable(node, owner))
            continue;
        if (get->state[i] == GR_GET_UNASKED && owner != node->config.self) // get_targets-2
            (void)gr_get_ask_first(node, get, i);
        if (get->state[i] != GR_GET_ASKED)
            continue;
        get->awaits_others = true;
        if (gr_instant_reached(node->now, gr_get_hedge_at(node, get, i)))
            gr_reach_suspect(node, owner);
    }
    if (!get->awaits_others)
        return false;
    get->retry_at.ns = GR_MIN(until.ns, gr_get_next_check(node).ns);
    gr_get_set_timer(node, get);
    return true;
}
