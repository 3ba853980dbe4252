// Lets a story look at the terms of the three nodes, and send them messages of its own.
#ifndef GR_TEST_TRIO_TERMS_H
#define GR_TEST_TRIO_TERMS_H

#include "core/strict/term.h"
#include "test/trio_inside.h"

static inline struct gr_node *mutable_node(int node)
{
    return (struct gr_node *)trio_node(node);
}

static inline uint32_t partition_of(const char *name)
{
    return gr_ring_partition(trio_node(A)->ring, gr_key_slot(gr_bytes_text(name)));
}

static inline struct gr_strict_partition *voter_of(int node, const char *name)
{
    return gr_strict_of(mutable_node(node), partition_of(name));
}

static inline bool prepares(int node, const char *name)
{
    const struct gr_term *term = voter_of(node, name)->term;
    return term != NULL && term->stage == GR_TERM_PREPARES;
}

static inline void receive(int node, int from, struct gr_message message)
{
    message.to = trio_config(node)->run;
    message.run = trio_config(from)->run;
    message.sequence = ++mutable_node(from)->peer[node].sequence;
    trio_event(node,
        (struct gr_event){.type = GR_EVENT_MESSAGE, .peer = (uint16_t)from, .message = &message});
}

// The ballot is for the partition of that key. No term awaits the vote.
static inline void receive_ballot(int node, int from, const char *name, struct gr_ballot ballot)
{
    receive(node, from,
        (struct gr_message){.type = GR_MSG_BALLOT,
            .id = 1,
            .ballot = {.partition = partition_of(name), .request = &ballot}});
}

static inline bool is_vote_to_a(
    int /*from*/, int to, const struct gr_message *message, size_t /*bytes*/)
{
    return to == A && message->type == GR_MSG_VOTE;
}

static inline void delay_votes_to_a(void)
{
    trio_watch(is_vote_to_a);
}

#endif
