// The subscriber counts that nodes exchange, so that the Redis port can answer like one server.
//
// Counts are pushed to every peer. PUBLISH and PUBSUB therefore never wait for another node.
//
//   counts-1  `changes` has this node's topics in the order of their latest change. Each peer has a
//       position in that list. A slow peer gets only the latest count of a topic, and misses none.
//   counts-2  A peer's counts end with its link, and a new link begins with all counts.
//   counts-3  The Redis Cluster port shows only this node's subscribers, because its clients add up
//       the nodes.
//
// Owns: the counts of other nodes. Limits: each is charged its name and OVERHEAD_BYTES, and all
// together may have pubsub->remote_max.
#include "redis/pubsub/channels.h"

enum { OVERHEAD_BYTES = 200 };

struct gr_remote_count {
    struct gr_list_node in_peer;
    struct gr_remote_count *next; // of the same topic
    struct gr_pubsub_peer *peer;
    struct gr_topic *topic;
    uint32_t count;
};

static_assert(sizeof(struct gr_topic) + sizeof(struct gr_remote_count) <= OVERHEAD_BYTES,
    "a count is charged at least its memory");

// ---- this node's counts (counts-1) -----------------------------------------------------------

static struct gr_topic *topic_at(struct gr_list_node *change)
{
    return GR_CONTAINER(change, struct gr_topic, in_changes);
}

void gr_pubsub_count_changed(struct gr_pubsub *pubsub, struct gr_topic *topic)
{
    struct gr_list_node *change = &topic->in_changes;
    for (struct gr_list_node *at = pubsub->peers.first; at != NULL; at = at->after) {
        struct gr_pubsub_peer *peer = GR_CONTAINER(at, struct gr_pubsub_peer, link);
        if (peer->next == change)
            peer->next = change->after;
        if (peer->next == NULL)
            peer->next = change;
    }
    if (change->in)
        gr_list_remove(&pubsub->changes, change);
    gr_list_append(&pubsub->changes, change);
    topic->unsent = pubsub->peers.count;
    gr_pubsub_release(pubsub, topic);
}

bool gr_pubsub_has_unsent(const struct gr_pubsub *pubsub)
{
    return pubsub->changes.last != NULL && topic_at(pubsub->changes.last)->unsent > 0;
}

struct gr_topic_count gr_pubsub_next_count(const struct gr_pubsub_peer *peer)
{
    const struct gr_topic *topic = topic_at(peer->next);
    return (struct gr_topic_count){topic->kind, topic->name, topic->subscriptions.count};
}

void gr_pubsub_count_sent(struct gr_pubsub *pubsub, struct gr_pubsub_peer *peer)
{
    struct gr_topic *topic = topic_at(peer->next);
    gr_assert(topic->unsent > 0);
    peer->next = peer->next->after;
    topic->unsent--;
    gr_pubsub_release(pubsub, topic);
}

// ---- the counts of other nodes ---------------------------------------------------------------

// The pointer to that peer's entry, or to the NULL at the end of the chain.
static struct gr_remote_count **find_entry(
    struct gr_topic *topic, const struct gr_pubsub_peer *peer)
{
    struct gr_remote_count **place = &topic->remote;
    while (*place != NULL && (*place)->peer != peer)
        place = &(*place)->next;
    return place;
}

static void remove_entry(struct gr_pubsub *pubsub, struct gr_remote_count *entry)
{
    struct gr_topic *topic = entry->topic;
    *find_entry(topic, entry->peer) = entry->next;
    gr_list_remove(&entry->peer->counts, &entry->in_peer);
    gr_hook_memory(entry, 0);
    pubsub->remote_bytes -= topic->name.size + OVERHEAD_BYTES;
    gr_pubsub_release(pubsub, topic);
}

bool gr_pubsub_take_count(
    struct gr_pubsub *pubsub, struct gr_pubsub_peer *peer, const struct gr_topic_count *count)
{
    gr_assert(peer->link.in);
    struct gr_topic *topic = gr_pubsub_obtain(pubsub, count->kind, count->name);
    struct gr_remote_count **place = find_entry(topic, peer);
    size_t bytes = topic->name.size + OVERHEAD_BYTES;
    if (*place == NULL && pubsub->remote_bytes + bytes > pubsub->remote_max) {
        gr_pubsub_release(pubsub, topic);
        return count->count == 0;
    }
    if (*place == NULL) {
        *place = gr_hook_memory(NULL, sizeof **place);
        **place = (struct gr_remote_count){.peer = peer, .topic = topic};
        gr_list_append(&peer->counts, &(*place)->in_peer);
        pubsub->remote_bytes += bytes;
    }
    (*place)->count = count->count;
    if (count->count == 0)
        remove_entry(pubsub, *place);
    return true;
}

uint32_t gr_pubsub_remote_count(const struct gr_redis *session, const struct gr_topic *topic)
{
    uint32_t count = 0;
    if (session->cluster) // counts-3
        return 0;
    for (const struct gr_remote_count *entry = topic->remote; entry != NULL; entry = entry->next)
        count += entry->count;
    return count;
}

// ---- links (counts-2) ------------------------------------------------------------------------

void gr_pubsub_add_peer(struct gr_pubsub *pubsub, struct gr_pubsub_peer *peer)
{
    gr_list_append(&pubsub->peers, &peer->link);
    peer->next = pubsub->changes.first;
    for (struct gr_list_node *at = peer->next; at != NULL; at = at->after)
        topic_at(at)->unsent++;
}

void gr_pubsub_remove_peer(struct gr_pubsub *pubsub, struct gr_pubsub_peer *peer)
{
    if (!peer->link.in)
        return;
    while (peer->next != NULL)
        gr_pubsub_count_sent(pubsub, peer);
    while (peer->counts.first != NULL)
        remove_entry(pubsub, GR_CONTAINER(peer->counts.first, struct gr_remote_count, in_peer));
    gr_list_remove(&pubsub->peers, &peer->link);
}
