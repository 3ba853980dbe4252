// Remembers when each key has last changed on this node, in a table indexed by the hash of the key (§4.5).
//
// A command that reads several keys is atomic if none of them has changed since it began. WATCH needs the table for
// changes that leave no trace in the record.
//
//   changes-1  A slot has the latest change of one key, and the latest change of all its other keys. The time of a
//       key can therefore be too late, but never too early.
//   changes-2  Only ages travel between nodes, so no clocks are compared. The receiver subtracts a little less than the
//       age from the time of arrival, because clocks run at different rates.
//   changes-3  A watched key takes its slot over. Its version then changes needlessly only after two other keys of the
//       slot have changed.
//
// Owns: node->changes. Limits: change_slots.
#include "core/replica/changes.h"

#include <string.h>

#include "base/hash.h"

struct gr_change_slot {
    uint64_t hash;
    int64_t own_ns, others_ns;
};

static size_t index_of(const struct gr_node *node, const struct gr_key *key)
{
    return key->hash & (node->config.change_slots - 1);
}

// The slot belongs to the key afterwards.
static struct gr_change_slot *take_slot(struct gr_node *node, const struct gr_key *key)
{
    size_t bytes = node->config.change_slots * sizeof *node->changes.slot;
    if (node->changes.slot == NULL)
        node->changes.slot = memset(gr_hook_memory(NULL, bytes), 0, bytes);
    struct gr_change_slot *slot = &node->changes.slot[index_of(node, key)];
    if (slot->hash != key->hash)
        *slot = (struct gr_change_slot){key->hash, slot->own_ns, slot->own_ns};
    return slot;
}

void gr_changes_expect(const struct gr_node *node, const struct gr_key *key)
{
    if (node->changes.slot != NULL)
        __builtin_prefetch(&node->changes.slot[index_of(node, key)]);
}

void gr_changes_note(struct gr_node *node, const struct gr_key *key)
{
    node->changes.latest_ns = GR_MAX(node->changes.latest_ns + 1, node->now.ns);
    take_slot(node, key)->own_ns = node->changes.latest_ns;
}

void gr_changes_watch(struct gr_node *node, const struct gr_key *key)
{
    (void)take_slot(node, key);
}

// 0: the key has not changed in this incarnation.
static int64_t changed_ns(const struct gr_node *node, const struct gr_key *key)
{
    if (node->changes.slot == NULL)
        return 0;
    const struct gr_change_slot *slot = &node->changes.slot[index_of(node, key)];
    return slot->hash == key->hash ? slot->own_ns : slot->others_ns;
}

uint32_t gr_changes_age_us(const struct gr_node *node, const struct gr_key *key)
{
    int64_t at_ns = GR_MAX(changed_ns(node, key), node->started_at.ns);
    return (uint32_t)GR_MIN(GR_MAX(node->now.ns - at_ns, 0) / 1000, (int64_t)UINT32_MAX);
}

uint64_t gr_changes_version(const struct gr_node *node, const struct gr_key *key)
{
    int64_t at_ns = changed_ns(node, key);
    return gr_hash64(gr_bytes(&at_ns, sizeof at_ns), node->config.run) | 1;
}

void gr_changes_deinit(struct gr_node *node)
{
    node->changes.slot = gr_hook_memory(node->changes.slot, 0);
}
