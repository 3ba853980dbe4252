// The nodes whose clients wait for a key to get elements.
#ifndef GR_CORE_REPLICA_WAITERS_H
#define GR_CORE_REPLICA_WAITERS_H

#include "core/inside.h"

// waiters-1. The key has nothing to pop. The member may be this node.
void gr_waiters_add(struct gr_node *node, const struct gr_key *key, uint16_t member);
// waiters-2. This replica now has `after`, which may be a part.
void gr_waiters_on_write(
    struct gr_node *node, const struct gr_key *key, const struct gr_record *after);
void gr_waiters_on_wake(struct gr_node *node, uint16_t peer, const struct gr_message *message);
void gr_waiters_timer(struct gr_node *node);
void gr_waiters_deinit(struct gr_node *node);

#endif
