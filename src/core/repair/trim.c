// Asks the peer of an exchange for its clocks, so that this node can drop the notes of its watch (watch-1).
//
//   trim-1  Either side sends TRIM when its notes have grown by trim_bytes. A lost one is made up for by the next.
//   trim-2  The notes that can invalidate a copy stay until that copy has been checked against them (copy-1).
//
// Owns: nothing.
#include "core/repair/repair.h"

static void ask(struct gr_node *node, uint16_t peer, struct gr_watch *watch)
{
    if (watch->wants_trim)
        (void)gr_node_send(
            node, peer, &(struct gr_message){.type = GR_MSG_TRIM, .id = watch->exchange});
    watch->wants_trim = false;
}

void gr_trim_timer(struct gr_node *node)
{
    for (struct gr_list_node *link = node->repair->exchanges.first; link != NULL;
        link = link->after) {
        struct gr_exchange *x = GR_CONTAINER(link, struct gr_exchange, link);
        ask(node, x->peer, &x->watch);
    }
    for (uint16_t peer = 0; peer < node->ring->member_count; peer++)
        for (struct gr_list_node *link = node->repair->partner[peer]->served.first; link != NULL;
            link = link->after)
            ask(node, peer, &GR_CONTAINER(link, struct gr_served, of_peer)->watch);
}

// trim-2.
static void trim_own(struct gr_node *node, struct gr_exchange *x, const struct gr_clock *seen)
{
    gr_copy_drop_overtaken(node, x);
    bool has_page = x->copies && (x->here.here || (x->range.link.in && x->range.page != NULL));
    x->noted =
        gr_watch_trim(node, &x->watch, &x->theirs, seen, has_page ? x->noted : x->watch.count);
    gr_flow_account(node, x);
}

void gr_trim_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    struct gr_exchange *x = gr_exchange_find(node, message->id);
    struct gr_served *served = gr_serve_find(node, peer, message->id);
    bool is_own = x != NULL && x->peer == peer;
    struct gr_watch *watch = is_own ? &x->watch : served != NULL ? &served->watch : NULL;
    if (watch == NULL || !watch->link.in)
        return;
    if (message->type == GR_MSG_TRIM) {
        uint32_t partition = is_own ? x->partition : served->partition;
        (void)gr_node_send(node, peer,
            &(struct gr_message){.type = GR_MSG_SEEN,
                .id = message->id,
                .seen = {.partition = partition,
                    .snapshot = &watch->clock,
                    .present = &node->partition[partition].clock}});
    } else if (is_own) {
        trim_own(node, x, message->seen.present);
    } else {
        (void)gr_watch_trim(
            node, watch, message->seen.snapshot, message->seen.present, watch->count);
    }
}
