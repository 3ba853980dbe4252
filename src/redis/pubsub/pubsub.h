// Publish/subscribe, as the host of the sessions sees it. docs/pubsub.md has the guarantees.
//
//   channels.c   the subscriptions of a node
//   counts.c     the subscriber counts that nodes exchange
//   deliver.c    delivery to subscribers, and disconnection of those that would miss a message
//   publish.c    PUBLISH and SPUBLISH, also in transactions
//   subscribe.c  the commands that change or list subscriptions
#ifndef GR_REDIS_PUBSUB_H
#define GR_REDIS_PUBSUB_H

#include "base/list.h"
#include "base/map.h"
#include "wire/peer/publish.h"

// The subscriptions of all sessions of a node. It starts zeroed.
struct gr_pubsub {
    size_t backlog_max; // unsent bytes of all subscribers; set by the host, 0: no limit
    size_t remote_max;  // bytes for the counts of other nodes; set by the host

    struct gr_map by_name, by_session; // topics; subscriptions
    struct gr_list topics[GR_TOPIC_KINDS];
    uint32_t local_topics[GR_TOPIC_KINDS]; // those with a subscription on this node
    struct gr_list peers;                  // struct gr_pubsub_peer
    struct gr_list changes;                // counts-1
    size_t remote_bytes;                   // charged for the counts of other nodes
    struct gr_list subscribers;            // sessions with at least one subscription
    size_t bytes;                          // charged for the subscriptions
    size_t backlog; // an upper bound of the messages that subscribers have not been sent
};

// The subscriptions of one session.
struct gr_subscriber {
    struct gr_list_node link; // in `subscribers`, while it has a subscription
    struct gr_list subscriptions[GR_TOPIC_KINDS];
    size_t bytes;
    struct gr_writer deferred; // deliver-2
    bool is_slow;              // it has been disconnected for that
};

// One link to another node. It starts zeroed.
struct gr_pubsub_peer {
    struct gr_list_node link;  // in `peers`
    struct gr_list_node *next; // in `changes`: the first count that it has not been sent, or NULL
    struct gr_list counts;     // that it has reported
};

void gr_pubsub_add_peer(struct gr_pubsub *pubsub, struct gr_pubsub_peer *peer);
// Forgets its counts. Does nothing if it was not added.
void gr_pubsub_remove_peer(struct gr_pubsub *pubsub, struct gr_pubsub_peer *peer);
// Some peer has not been sent every count.
bool gr_pubsub_has_unsent(const struct gr_pubsub *pubsub);
// The count at peer->next. It is valid until gr_pubsub_count_sent, which moves on to the next one.
struct gr_topic_count gr_pubsub_next_count(const struct gr_pubsub_peer *peer);
void gr_pubsub_count_sent(struct gr_pubsub *pubsub, struct gr_pubsub_peer *peer);
// The peer has reported a count. False: it is ignored for lack of memory.
bool gr_pubsub_take_count(
    struct gr_pubsub *pubsub, struct gr_pubsub_peer *peer, const struct gr_topic_count *count);

// Delivers a message to this node's subscribers. Returns the number of matching subscriptions.
uint32_t gr_pubsub_deliver(struct gr_pubsub *pubsub, const struct gr_publication *publication);
// Messages were lost. Each subscriber is closed after the messages that it already has. Returns the
// number of these subscribers.
uint32_t gr_pubsub_disconnect_all(struct gr_pubsub *pubsub);

#endif
