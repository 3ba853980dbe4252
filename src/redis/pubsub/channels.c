// The subscriptions of a node, indexed by name and by session.
//
// A topic is a channel, a pattern or a shard channel.
//
//   channels-1  A topic exists while it has a subscription on any linked node, or while a peer has
//       not been told of the end of its last one here.
//   channels-2  A session is in the list of subscribers exactly while it has a subscription.
//
// Owns: topics and subscriptions. Limits: a subscription is charged its name and OVERHEAD_BYTES. A
// session may have SESSION_BYTES_MAX, and all sessions together NODE_BYTES_MAX.
#include "redis/pubsub/channels.h"

#include "base/hash.h"

enum { OVERHEAD_BYTES = 200, SESSION_BYTES_MAX = 32 << 20, NODE_BYTES_MAX = 256 << 20 };

static_assert(sizeof(struct gr_topic) + sizeof(struct gr_subscription) <= OVERHEAD_BYTES,
    "a subscription is charged at least its memory");

struct gr_topic *gr_pubsub_topic(
    const struct gr_pubsub *pubsub, enum gr_topic_kind kind, struct gr_bytes name)
{
    struct gr_map_node *link = gr_map_first(&pubsub->by_name, gr_hash64(name, kind));
    for (; link != NULL; link = gr_map_again(link)) {
        struct gr_topic *topic = (struct gr_topic *)link;
        if (topic->kind == kind && gr_bytes_equal(topic->name, name))
            return topic;
    }
    return NULL;
}

static uint64_t pair_hash(const struct gr_redis *session, const struct gr_topic *topic)
{
    return gr_hash64(gr_bytes(&session->id, sizeof session->id), topic->by_name.hash);
}

struct gr_subscription *gr_pubsub_subscription(
    const struct gr_redis *session, enum gr_topic_kind kind, struct gr_bytes name)
{
    const struct gr_pubsub *pubsub = &session->host.shared->pubsub;
    const struct gr_topic *topic = gr_pubsub_topic(pubsub, kind, name);
    if (topic == NULL)
        return NULL;
    struct gr_map_node *link = gr_map_first(&pubsub->by_session, pair_hash(session, topic));
    for (; link != NULL; link = gr_map_again(link)) {
        struct gr_subscription *subscription = (struct gr_subscription *)link;
        if (subscription->topic == topic && subscription->session == session)
            return subscription;
    }
    return NULL;
}

bool gr_pubsub_has_room(
    const struct gr_redis *session, struct gr_redis_command *cmd, enum gr_topic_kind kind)
{
    size_t bytes = 0;
    for (uint32_t i = 1; i < cmd->arg_count; i++)
        if (gr_pubsub_subscription(session, kind, cmd->arg[i]) == NULL)
            bytes += cmd->arg[i].size + OVERHEAD_BYTES;
    if (session->subscriber.bytes + bytes > SESSION_BYTES_MAX)
        gr_redis_fail(cmd,
            "ERR the subscriptions of this connection would exceed the limit of %d MiB; "
            "unsubscribe from other channels, or use a pattern",
            SESSION_BYTES_MAX >> 20);
    else if (session->host.shared->pubsub.bytes + bytes > NODE_BYTES_MAX)
        gr_redis_fail(cmd,
            "ERR the subscriptions of this node would exceed the limit of %d MiB; "
            "connect to another node",
            NODE_BYTES_MAX >> 20);
    return !cmd->failed;
}

struct gr_topic *gr_pubsub_obtain(
    struct gr_pubsub *pubsub, enum gr_topic_kind kind, struct gr_bytes name)
{
    struct gr_topic *topic = gr_pubsub_topic(pubsub, kind, name);
    if (topic != NULL)
        return topic;
    topic = gr_hook_memory(NULL, sizeof *topic + name.size);
    *topic = (struct gr_topic){.kind = kind, .name = gr_bytes(topic + 1, name.size)};
    if (name.size > 0)
        memcpy(topic + 1, name.data, name.size);
    gr_map_insert(&pubsub->by_name, &topic->by_name, gr_hash64(name, kind));
    gr_list_append(&pubsub->topics[kind], &topic->link);
    return topic;
}

// channels-1.
void gr_pubsub_release(struct gr_pubsub *pubsub, struct gr_topic *topic)
{
    if (topic->subscriptions.count > 0 || topic->unsent > 0)
        return;
    if (topic->in_changes.in)
        gr_list_remove(&pubsub->changes, &topic->in_changes);
    if (topic->remote != NULL)
        return;
    gr_map_remove(&pubsub->by_name, &topic->by_name);
    gr_list_remove(&pubsub->topics[topic->kind], &topic->link);
    gr_hook_memory(topic, 0);
}

void gr_pubsub_add(struct gr_redis *session, enum gr_topic_kind kind, struct gr_bytes name)
{
    struct gr_pubsub *pubsub = &session->host.shared->pubsub;
    struct gr_subscriber *subscriber = &session->subscriber;
    if (gr_pubsub_subscription(session, kind, name) != NULL)
        return;
    struct gr_topic *topic = gr_pubsub_obtain(pubsub, kind, name);
    struct gr_subscription *subscription = gr_hook_memory(NULL, sizeof *subscription);
    *subscription = (struct gr_subscription){.topic = topic, .session = session};
    gr_map_insert(&pubsub->by_session, &subscription->by_session, pair_hash(session, topic));
    gr_list_append(&topic->subscriptions, &subscription->in_topic);
    gr_list_append(&subscriber->subscriptions[kind], &subscription->in_session);
    subscriber->bytes += name.size + OVERHEAD_BYTES;
    pubsub->bytes += name.size + OVERHEAD_BYTES;
    pubsub->local_topics[kind] += topic->subscriptions.count == 1;
    gr_pubsub_count_changed(pubsub, topic);
    if (subscriber->link.in)
        return;
    gr_list_append(&pubsub->subscribers, &subscriber->link); // channels-2
    gr_writer_init(&subscriber->deferred, session->output.size_max);
}

void gr_pubsub_remove(struct gr_subscription *subscription)
{
    struct gr_pubsub *pubsub = &subscription->session->host.shared->pubsub;
    struct gr_subscriber *subscriber = &subscription->session->subscriber;
    struct gr_topic *topic = subscription->topic;
    gr_map_remove(&pubsub->by_session, &subscription->by_session);
    gr_list_remove(&topic->subscriptions, &subscription->in_topic);
    gr_list_remove(&subscriber->subscriptions[topic->kind], &subscription->in_session);
    gr_hook_memory(subscription, 0);
    subscriber->bytes -= topic->name.size + OVERHEAD_BYTES;
    pubsub->bytes -= topic->name.size + OVERHEAD_BYTES;
    if (subscriber->bytes == 0) { // channels-2
        gr_list_remove(&pubsub->subscribers, &subscriber->link);
        gr_writer_deinit(&subscriber->deferred);
    }
    pubsub->local_topics[topic->kind] -= topic->subscriptions.count == 0;
    gr_pubsub_count_changed(pubsub, topic);
}

void gr_pubsub_remove_all(struct gr_redis *session)
{
    for (int kind = 0; kind < GR_TOPIC_KINDS; kind++) {
        const struct gr_list *list = &session->subscriber.subscriptions[kind];
        while (list->first != NULL)
            gr_pubsub_remove(GR_CONTAINER(list->first, struct gr_subscription, in_session));
    }
}

void gr_pubsub_deinit(struct gr_pubsub *pubsub)
{
    gr_assert(pubsub->bytes == 0 && pubsub->by_name.count == 0);
    gr_map_deinit(&pubsub->by_name);
    gr_map_deinit(&pubsub->by_session);
}
