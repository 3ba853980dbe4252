// Read repair: after a get, a replica that lacks a sibling is sent it by one that has it (get-3; §5).
//
// Owns: nothing.
#include "core/request/get.h"

// Who has a sibling of the merge that this replica lacks, or a later end of one. -1: it lacks nothing,
// or only a hint has it, which is on its way.
static int who_gives(const struct gr_get *get, uint8_t position)
{
    gr_assert(position < get->list.n);
    for (struct gr_siblings all = {.of = &get->merged}; gr_siblings_next(&all);) {
        if (!gr_sibling_lacks(gr_record_has(&get->record[position], &all), all.at))
            continue;
        for (uint8_t i = 0; i < get->list.n; i++)
            if (get->state[i] == GR_GET_ANSWERED &&
                !gr_sibling_lacks(gr_record_has(&get->record[i], &all), all.at))
                return i;
    }
    return -1;
}

// get-3.
void gr_get_repair(struct gr_node *node, struct gr_get *get, uint8_t position)
{
    gr_assert(get->state[position] == GR_GET_ANSWERED);
    const uint16_t *owner = get->list.voter;
    uint16_t member = owner[position];
    gr_assert(member < node->ring->member_count); // adopt-1
    int gives = who_gives(get, position);
    if (gives < 0)
        return;
    gr_assert(gives != position);
    gr_probe(&node->probes, GR_PROBE_GET_REPAIRED);
    struct gr_message message = {.type = GR_MSG_VERIFY,
        .id = get->call.id,
        .key = get->key,
        .verify.member = node->ring->member[member].id};
    if (owner[gives] == node->config.self)
        gr_replica_look_again(node, &get->key, member);
    else
        (void)gr_node_send(node, owner[gives], &message);
}
