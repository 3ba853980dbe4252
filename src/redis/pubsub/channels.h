// Declarations that the files of this folder share with each other and with the session.
#ifndef GR_REDIS_CHANNELS_H
#define GR_REDIS_CHANNELS_H

#include "redis/redis_inside.h"

// A channel, a pattern or a shard channel (channels-1).
struct gr_topic {
    struct gr_map_node by_name; // first
    struct gr_list_node link;   // in pubsub->topics[kind]
    struct gr_list subscriptions;
    struct gr_list_node in_changes;
    struct gr_remote_count *remote; // a chain with one entry for each peer that has subscribers
    uint32_t unsent;                // peers that have not been sent its current count
    enum gr_topic_kind kind;
    struct gr_bytes name; // points behind this struct
};

struct gr_subscription {
    struct gr_map_node by_session; // first
    struct gr_list_node in_topic, in_session;
    struct gr_topic *topic;
    struct gr_redis *session;
};

static inline bool gr_pubsub_is_subscriber(const struct gr_redis *session)
{
    return session->subscriber.link.in;
}

// ---- channels.c ------------------------------------------------------------------------------

// NULL if there is none.
struct gr_topic *gr_pubsub_topic(
    const struct gr_pubsub *pubsub, enum gr_topic_kind kind, struct gr_bytes name);
struct gr_subscription *gr_pubsub_subscription(
    const struct gr_redis *session, enum gr_topic_kind kind, struct gr_bytes name);
// Finds or creates the topic. gr_pubsub_release frees it if nothing refers to it.
struct gr_topic *gr_pubsub_obtain(
    struct gr_pubsub *pubsub, enum gr_topic_kind kind, struct gr_bytes name);
void gr_pubsub_release(struct gr_pubsub *pubsub, struct gr_topic *topic);
// True if the session may add subscriptions to all names in arg[1...]. False: the command has failed.
bool gr_pubsub_has_room(
    const struct gr_redis *session, struct gr_redis_command *cmd, enum gr_topic_kind kind);
// Does nothing if the session has that subscription. The name is copied.
void gr_pubsub_add(struct gr_redis *session, enum gr_topic_kind kind, struct gr_bytes name);
void gr_pubsub_remove(struct gr_subscription *subscription);
// Removes all subscriptions of the session, without a reply.
void gr_pubsub_remove_all(struct gr_redis *session);
// When all sessions are freed.
void gr_pubsub_deinit(struct gr_pubsub *pubsub);

// ---- counts.c --------------------------------------------------------------------------------

// The topic has gained or lost a subscription on this node. It may be freed.
void gr_pubsub_count_changed(struct gr_pubsub *pubsub, struct gr_topic *topic);
// The subscriptions on other nodes that the session is shown (counts-3).
uint32_t gr_pubsub_remote_count(const struct gr_redis *session, const struct gr_topic *topic);

// ---- deliver.c -------------------------------------------------------------------------------

// The reply to that session's PUBLISH. With `sends`, the message is also delivered on this node.
uint32_t gr_pubsub_receivers(
    const struct gr_redis *publisher, const struct gr_publication *publication, bool sends);
// The subscriber's transaction has ended (deliver-2).
void gr_pubsub_resume(struct gr_redis *session);
// The subscriber's user has changed (deliver-4).
void gr_pubsub_check_user(struct gr_redis *session);

// ---- publish.c, subscribe.c ------------------------------------------------------------------

// Sends the messages of the attempt that has committed.
void gr_pubsub_commit(struct gr_redis *session);
// True for the commands that add or remove subscriptions.
bool gr_pubsub_changes_subscriptions(const struct gr_redis_spec *spec);
// For a command of a subscriber (subscribe-1). False: it has failed.
bool gr_pubsub_admits(const struct gr_redis *session, struct gr_redis_command *cmd);

#endif
