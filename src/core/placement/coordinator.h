// The coordinator of a partition, as the node that has a request chooses it, and as that node sees itself.
#ifndef GR_CORE_PLACEMENT_COORDINATOR_H
#define GR_CORE_PLACEMENT_COORDINATOR_H

#include "core/placement/holder.h"

// The member is ready, reachable and not draining. It may be this node.
bool gr_coordinator_is_candidate(const struct gr_node *node, uint16_t member);
// coordinator-1. Returns a position of the list, or -1. `excluded` has a bit for each position.
int gr_coordinator_choose(const struct gr_node *node, uint32_t partition,
    const struct gr_preference *list, uint8_t excluded);
// coordinator-2. Returns the member that comes first, or -1.
int gr_coordinator_hint(const struct gr_node *node, uint32_t partition);
// coordinator-2. The member has taken a request that another one has refused.
void gr_coordinator_note(struct gr_node *node, uint32_t partition, uint16_t member);

// ---- plain reads and writes ------------------------------------------------------------------

// The search of one read or write for its coordinator.
struct gr_seek {
    struct gr_instant until; // coordinator-4
    struct gr_span patience;
    uint8_t refused; // These positions have refused in the current pass, a bit each.
    bool has_failed; // One had another reason than the term.
};

enum { GR_SEEK_NONE = -1, GR_SEEK_PAUSE = -2 };

// Returns the position that a search asks first, or GR_SEEK_NONE.
int gr_seek_first(const struct gr_node *node, uint32_t partition, const struct gr_preference *list);
// coordinator-5. A request with that quorum, which is its R or its W, goes to the coordinator.
static inline bool gr_seek_applies(const struct gr_node *node, uint32_t partition,
    const struct gr_preference *list, uint8_t quorum)
{
    if (quorum != GR_QUORUM_LOCAL)
        return gr_node_uses_terms(node);
    int first = gr_seek_first(node, partition, list);
    return first >= 0 && !node->peer[list->voter[first]].far;
}

// `timeout` is that of the request, and `since` is when it began.
struct gr_seek gr_seek_make(
    const struct gr_node *node, struct gr_span timeout, struct gr_instant since);
// Returns the position to ask next. After GR_SEEK_PAUSE, the search continues at gr_seek_resumes_at.
int gr_seek_next(const struct gr_node *node, uint32_t partition, const struct gr_preference *list,
    struct gr_seek *seek);
struct gr_instant gr_seek_resumes_at(const struct gr_node *node);
// The time at which the request proceeds without a coordinator.
struct gr_instant gr_seek_ends_at(const struct gr_node *node, const struct gr_seek *seek);

static inline void gr_seek_note_refusal(struct gr_seek *seek, uint8_t position, enum gr_err err)
{
    seek->refused |= (uint8_t)(1U << position);
    seek->has_failed |= err != GR_ERR_NOT_COORDINATOR;
}

// The coordinator has sent a notice, or is asked a further question.
static inline void gr_seek_restart(const struct gr_node *node, struct gr_seek *seek)
{
    seek->until = gr_instant_after(node->now, seek->patience);
}

// coordinator-3. This node orders the plain reads and writes of the partition.
bool gr_coordinator_is_self(const struct gr_node *node, uint32_t partition);
// The same for a request that has arrived. Without that role, this node may bid for it.
bool gr_coordinator_accepts(struct gr_node *node, uint32_t partition);
// coordinator-6. This node's voter has promised an epoch. Both are members, or -1 if they have restarted.
void gr_coordinator_on_promise(struct gr_node *node, uint32_t partition, int former, int leader);

#endif
