// The fast path of a get: the key is cached here, and the nearest other owner agrees (§4.5).
//
// The fast path uses the states of an ordinary get and adds no rules. It skips the work of get.c
// and get_targets.c whose result is known in advance: the R = 2 replicas are this node and the
// coordinator or the nearest other owner, and the merge of two equal states is either of them. On any deviation, get.c
// continues from the current state.
//
//   start -> this node ANSWERED, one other ASKED -- same siblings --> answered, freed
//              | different siblings, an error, a late reply or a lost link: get.c
//
// Owns: nothing. The get belongs to get.c.
#include "core/request/get.h"

// The coordinator, or else the nearest of the other owners, if all of them can be asked.
int gr_get_steady_peer(const struct gr_node *node, uint32_t partition,
    const struct gr_preference *list, int coordinator)
{
    bool is_remote = coordinator >= 0 && list->voter[coordinator] != node->config.self;
    if (coordinator >= 0 && !is_remote && !gr_coordinator_is_self(node, partition))
        return -1;
    if (list->n <= 2 || gr_preference_voted(list, node->config.self) < 0)
        return -1;
    if (gr_node_may_have_missed(node, partition)) // missed-3
        return -1;
    int best = -1;
    for (int i = 0; i < list->n; i++) {
        uint16_t voter = list->voter[i];
        if (voter == node->config.self)
            continue;
        if (!node->peer[voter].up || !(list->held >> i & 1))
            return -1;
        if (!is_remote && (best < 0 || gr_get_prefers(node, partition, list, i, best)))
            best = i;
    }
    return is_remote ? coordinator : best;
}

void gr_get_steady_start(struct gr_node *node, struct gr_get *get)
{
    const struct gr_get_options *options = &get->options;
    int own = gr_preference_voted(&get->list, node->config.self);
    int coordinator = !get->order.is_active ? -1
                      : options->sent.is_ordered
                          ? gr_preference_voted(&get->list, options->sent.member)
                      : options->sent.id != 0 ? own
                                              : gr_seek_first(node, get->partition, &get->list);
    int other = gr_get_steady_peer(node, get->partition, &get->list, coordinator);
    if (other >= 0 && options->sent.id != 0)
        other = gr_preference_voted(&get->list, options->sent.member);
    bool is_coordinator = own >= 0 && coordinator == own;
    struct gr_record shown;
    if (options->explain || options->bound != NULL || options->r != 2 || options->pr > 0 ||
        options->awaits != 0 || options->round == GR_GET_RECOUNTS || other < 0 ||
        (get->order.is_active && coordinator < 0) ||
        gr_gate_holds_read(node, &get->key, is_coordinator) ||
        !gr_replica_glance(node, &get->key, &options->scope, false, &shown))
        return;
    get->record[own] = gr_record_copy(&get->call.arena, &shown, false);
    gr_read_quorum_set(&get->quorum, (uint8_t)own, GR_READ_ANSWERED);
    if (options->scope.flags & GR_SCOPE_CLOCK) // get_combine-1
        gr_combine_on_clock(get, (uint8_t)own, &node->partition[get->partition].clock);
    get->unverified = (uint8_t)(gr_unverified(node, get->partition) << own);
    get->unmarked = (uint8_t)(1U << own);
    get->asked_values = true;
    get->order.position = coordinator;
    if (is_coordinator)
        get->order.changed_at = gr_changes_time(node, gr_changes_age_us(node, &get->key));
    if (options->sent.id != 0) {
        gr_call_rename(node, &get->call, options->sent.id);
        gr_read_quorum_set(&get->quorum, (uint8_t)other, GR_READ_ASKED);
        get->asked_at[other] = options->sent.at;
    } else if (!gr_get_ask(node, get, (uint8_t)other, true)) {
        return;
    }
    get->phase = GR_GET_STEADY;
    struct gr_instant hedge = gr_get_hedge_at(node, get, (uint8_t)other), end = get->call.deadline;
    if (gr_get_awaits_coordinator(get))
        end = get->order.seek.until;
    gr_timer_set(&node->timers, &get->call.timer, hedge.ns < end.ns ? hedge : end);
}

bool gr_get_steady_end(struct gr_node *node, struct gr_get *get, const struct gr_record *other)
{
    int position = gr_preference_voted(&get->list, node->config.self);
    gr_assert(gr_get_has_answer(get, position));
    const struct gr_record *own = &get->record[position];
    bool same = own->count == other->count && own->folder == NULL && other->folder == NULL;
    for (uint32_t i = 0; i < own->count && same; i++)
        same = gr_sibling_same(&own->sibling[i], &other->sibling[i]);
    if (!same && GR_RULE(node, STEADY_BLIND))
        return false;
    gr_probe(&node->probes, GR_PROBE_GET_STEADY);
    get->merged = *own;
    if (GR_RULE(node, STEADY_PAST))
        get->merged.context = gr_context_join(&node->scratch, &own->context, &other->context);
    return true;
}
