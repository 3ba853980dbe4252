// Sends a write to the nodes that sloppy_quorum.c chooses. A function that returns false has certainly sent nothing.
#ifndef GR_CORE_REQUEST_SLOPPY_SEND_H
#define GR_CORE_REQUEST_SLOPPY_SEND_H

#include "core/request/coordinate.h"

static inline struct gr_asked *gr_sloppy_find(struct gr_put *put, uint16_t member)
{
    for (int i = 0; i < put->asked_count; i++)
        if (put->asked[i].member == member)
            return &put->asked[i];
    return NULL;
}

// This node's vote is that of the copy that it wrote with the dot (sloppy_quorum-1).
static inline bool gr_sloppy_has_own(const struct gr_put *put)
{
    return put->own < put->list.n;
}

// `member` may be this node.
bool gr_sloppy_give(
    struct gr_node *node, struct gr_put *put, uint16_t member, struct gr_message *message);
// Sends the write for one seat. `member` forwards it to the nodes in `relay`.
bool gr_sloppy_send(struct gr_node *node, struct gr_put *put, uint16_t member, uint8_t position);
// Sends the write to a node that has not been asked, and records that in the seat.
bool gr_sloppy_ask(struct gr_node *node, struct gr_put *put, uint16_t member, uint8_t position);
// Asks the voter of seat `first`. At a remote site, it forwards the write to that site's voters of later seats.
bool gr_sloppy_ask_voters(struct gr_node *node, struct gr_put *put, uint8_t first);
// Sends the write directly to a node that was asked through a relay and has not answered.
bool gr_sloppy_bypass(struct gr_node *node, struct gr_put *put, uint8_t position);
// sloppy_quorum-8. Sends a fallback node a hint for the owner of another seat, once.
void gr_sloppy_add_hint(
    struct gr_node *node, struct gr_put *put, struct gr_asked *keeper, uint8_t position);
// sloppy_quorum-12. The seat's voter counts as asked, and is sent the write at put->retry_at.
void gr_sloppy_defer(struct gr_node *node, struct gr_put *put, uint8_t position);

#endif
