// Publish/subscribe, as the host of the sessions sees it. docs/pubsub.md has the guarantees.
//
//   channels.c   the subscriptions of a node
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

    struct gr_map by_name, by_session; // topics; subscriptions
    struct gr_list topics[GR_TOPIC_KINDS];
    struct gr_list subscribers; // sessions with at least one subscription
    size_t bytes;               // charged for the subscriptions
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

// Delivers a message to this node's subscribers. Returns the number of matching subscriptions.
uint32_t gr_pubsub_deliver(struct gr_pubsub *pubsub, const struct gr_publication *publication);
// Messages were lost. Each subscriber is closed after the messages that it already has. Returns the
// number of these subscribers.
uint32_t gr_pubsub_disconnect_all(struct gr_pubsub *pubsub);

#endif
