// Keeps a replica that may have lost records from hiding them or deleting them elsewhere (§4.7).
//
// A delete leaves no tombstone. A replica that has lost a record therefore answers as if the record
// had been deleted, and that answer wins a merge. The loss shows as a checksum mismatch, but the
// Merkle tree exists only after the partition's first scrub (scrub.c). Until then the replica is
// unverified, and it says so in its answers.
//
//   unverified-1  The state of an unverified replica is disputed if it lacks a value that it has
//       seen and that another replica has, unless it shows a newer write that replaces that value.
//   unverified-2  A disputed state is not used. A get or a scan asks the other replicas instead,
//       and asks this one again if they are too few. A command is refused with BUSY, so its
//       receiving node sends it again (route-3).
//   unverified-3  A dispute makes the partition's first scrub urgent. So does corruption in any
//       other partition. An urgent scrub is not throttled.
//
// Owns: the `urgent` flags of the partitions.
#include "core/replica/replica.h"

// The row of `state` where the walk stands has a write that `other` has not seen. A counter share
// replaces only shares of its own node.
static bool has_replacement(
    const struct gr_record *state, const struct gr_record *other, const struct gr_siblings *at)
{
    const struct gr_record *row =
        at->in == NULL ? state : gr_folder_find(state, at->in->type, at->in->name);
    struct gr_siblings newer = *at;
    for (uint32_t i = 0; i < row->count; i++) {
        newer.at = &row->sibling[i];
        bool same_node = at->at->share && newer.at->origin.id.run == at->at->origin.id.run;
        if ((!newer.at->share || same_node) && !gr_record_saw(other, &newer))
            return true;
    }
    return false;
}

// unverified-1.
bool gr_unverified_is_disputed(const struct gr_record *state, const struct gr_record *other)
{
    for (struct gr_siblings all = {.of = other}; gr_siblings_next(&all);)
        if (gr_record_saw(state, &all) && gr_record_has(state, &all) == NULL &&
            !has_replacement(state, other, &all))
            return true;
    return false;
}

// unverified-3.
void gr_unverified_hurry(struct gr_node *node, uint32_t partition)
{
    gr_assert(partition < node->ring->partitions);
    struct gr_partition *p = &node->partition[partition];
    if (p->urgent || !gr_unverified(node, partition) || !gr_holder_has(node, partition))
        return;
    p->urgent = node->scrub_urgent = true;
    gr_node_call_for(node, GR_TIMER_SCRUB);
}

void gr_unverified_report(struct gr_node *node, uint16_t member, const struct gr_key *key)
{
    gr_probe(&node->probes, GR_PROBE_UNVERIFIED_DISPUTED);
    struct gr_message message = {
        .type = GR_MSG_VERIFY, .key = *key, .verify.member = node->ring->member[member].id};
    if (member == node->config.self)
        gr_unverified_hurry(node, gr_ring_partition(node->ring, key->slot));
    else
        (void)gr_node_send(node, member, &message);
}

bool gr_unverified_refuses(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *filled, const struct gr_record *read)
{
    if (!gr_unverified(node, op->partition))
        return false;
    struct gr_record other = *read;
    gr_floors_cut(node, op->partition, &op->key, &other);
    if (!gr_unverified_is_disputed(filled, &other))
        return false;
    gr_unverified_report(node, node->config.self, &op->key);
    return true;
}
