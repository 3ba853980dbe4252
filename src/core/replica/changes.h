// When each key has last changed on this node.
#ifndef GR_CORE_REPLICA_CHANGES_H
#define GR_CORE_REPLICA_CHANGES_H

#include "core/inside.h"

// Prefetches the key's slot.
void gr_changes_expect(const struct gr_node *node, const struct gr_key *key);
// This replica's state of the key has changed.
void gr_changes_note(struct gr_node *node, const struct gr_key *key);
// changes-1. The key has not changed for at least that many microseconds.
uint32_t gr_changes_age_us(const struct gr_node *node, const struct gr_key *key);
// changes-2. Returns the latest time at which a key can have changed, from an age that arrives now.
static inline struct gr_instant gr_changes_time(const struct gr_node *node, uint32_t age_us)
{
    enum { DRIFT_PARTS = 64 };
    int64_t age_ns = 1000 * (int64_t)age_us;
    return (struct gr_instant){GR_MAX(node->now.ns - age_ns + age_ns / DRIFT_PARTS, 1)};
}

// changes-3. Returns a number that is not 0, and that differs after each change of the key.
uint64_t gr_changes_version(const struct gr_node *node, const struct gr_key *key);
// changes-3. A client begins to watch the key.
void gr_changes_watch(struct gr_node *node, const struct gr_key *key);
void gr_changes_deinit(struct gr_node *node);

#endif
