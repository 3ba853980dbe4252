// Holds back the reply of a command until the earlier writes of its key have been answered (§4.5).
//
// This implements lock-4. A latch lists its key's commands in the order in which they ran.
//
// Owns: latch->pending. The entries belong to their commands.
#include "core/replica/replica.h"

void gr_pending_add(struct gr_latch *latch, struct gr_pending *pending)
{
    *pending = (struct gr_pending){.latch = latch};
    gr_list_append(&latch->pending, &pending->link);
}

static void send_replies(struct gr_node *node, struct gr_latch *latch)
{
    latch->readers++; // a reply may start and end other work on the key
    while (latch->pending.first != NULL) {
        struct gr_pending *first = GR_CONTAINER(latch->pending.first, struct gr_pending, link);
        if (first->reply == NULL)
            break;
        gr_list_remove(&latch->pending, &first->link);
        first->reply(node, first);
    }
    latch->readers--;
    gr_latch_rest(node, latch);
}

void gr_pending_remove(struct gr_node *node, struct gr_pending *pending)
{
    if (!pending->link.in)
        return;
    gr_list_remove(&pending->latch->pending, &pending->link);
    send_replies(node, pending->latch);
}

void gr_pending_reply(struct gr_node *node, struct gr_pending *pending,
    void (*reply)(struct gr_node *node, struct gr_pending *pending))
{
    if (pending->link.in && GR_RULE(node, REPLY_EARLY)) {
        pending->reply = reply;
        send_replies(node, pending->latch);
        return;
    }
    gr_pending_remove(node, pending);
    reply(node, pending);
}
