// Delivers published messages to the subscribers of this node.
//
// The protocol can signal a lost message only by closing the connection. A subscriber therefore gets
// either every message or an end of file.
//
//   deliver-1  A session that is ending gets no further message, so no message follows a lost one.
//   deliver-2  A message never interrupts a reply. The only reply that is written in several steps is
//       that of a block in several parts (redis_transaction-3). Messages wait for its end.
//   deliver-3  Delivery never waits. A subscriber whose output would exceed output_max is
//       disconnected. If all subscribers together exceed backlog_max, those with more than the
//       average are disconnected. They therefore cannot exhaust the memory of other clients.
//   deliver-4  A subscriber is disconnected when its user loses access to one of its topics.
//
// Owns: the deferred messages of each subscriber.
#include <stdio.h>

#include "redis/pubsub/channels.h"

enum { FRAMING_BYTES = 64 }; // at least the RESP around the pattern, channel and payload

static struct gr_redis *session_at(struct gr_list_node *link)
{
    return GR_CONTAINER(link, struct gr_redis, subscriber.link);
}

// ---- disconnection ---------------------------------------------------------------------------

// The output that the session already has is still sent.
static void disconnect(struct gr_redis *session)
{
    gr_pubsub_remove_all(session);
    session->ending = true;
    if (session->waiting != NULL) // A WAIT without a timeout would keep the connection open.
        session->host.timer(session->host.host, session, (struct gr_span){1});
    session->host.wake(session->host.host, session);
}

uint32_t gr_pubsub_disconnect_all(struct gr_pubsub *pubsub)
{
    uint32_t count = pubsub->subscribers.count;
    while (pubsub->subscribers.first != NULL)
        disconnect(session_at(pubsub->subscribers.first));
    return count;
}

static bool may_receive(const struct gr_user *user, const struct gr_topic *topic)
{
    for (uint8_t i = 0; i < user->selector_count; i++)
        if (gr_selector_hears(&user->selector[i], topic->name, topic->kind == GR_TOPIC_PATTERN))
            return true;
    return false;
}

void gr_pubsub_check_user(struct gr_redis *session)
{
    for (int kind = 0; kind < GR_TOPIC_KINDS; kind++) {
        struct gr_list_node *at = session->subscriber.subscriptions[kind].first;
        for (; at != NULL; at = at->after) {
            const struct gr_topic *topic =
                GR_CONTAINER(at, struct gr_subscription, in_session)->topic;
            if (!may_receive(session->user, topic)) {
                disconnect(session);
                return;
            }
        }
    }
}

// ---- slow subscribers (deliver-3) ------------------------------------------------------------

static size_t backlog_of(const struct gr_redis *session)
{
    const struct gr_subscriber *subscriber = &session->subscriber;
    return subscriber->is_slow ? 0 : session->output.size + subscriber->deferred.size;
}

// A delivery is iterating over the subscriptions, so they stay until the session is freed.
static void drop_slow(struct gr_redis *session, const char *limit)
{
    char text[256];
    snprintf(text, sizeof text,
        "redis client %s: connection closed: slow subscriber with %zu bytes of unread messages "
        "exceeds the limit of %s",
        session->address, backlog_of(session), limit);
    if (session->host.warn != NULL)
        session->host.warn(session->host.host, text);
    session->host.shared->traffic.counters.slow_subscribers++;
    session->ending = session->subscriber.is_slow = true;
    session->host.kill(session->host.host, session);
}

// Makes pubsub->backlog exact. Returns the number of subscribers that have a backlog.
static uint32_t measure(struct gr_pubsub *pubsub)
{
    uint32_t behind = 0;
    pubsub->backlog = 0;
    for (struct gr_list_node *at = pubsub->subscribers.first; at != NULL; at = at->after) {
        pubsub->backlog += backlog_of(session_at(at));
        behind += backlog_of(session_at(at)) > 0;
    }
    return behind;
}

// Leaves a quarter of the limit free, so that the subscribers are measured only now and then.
static void shed(struct gr_pubsub *pubsub)
{
    size_t target = pubsub->backlog_max - pubsub->backlog_max / 4;
    for (uint32_t behind; (behind = measure(pubsub)) > 0 && pubsub->backlog > target;) {
        size_t average = pubsub->backlog / behind;
        struct gr_list_node *at = pubsub->subscribers.first;
        for (; at != NULL && pubsub->backlog > target; at = at->after) {
            size_t backlog = backlog_of(session_at(at));
            if (backlog < average)
                continue;
            pubsub->backlog -= backlog;
            drop_slow(session_at(at), "all subscribers together (half of client_memory)");
        }
    }
}

// ---- delivery --------------------------------------------------------------------------------

static void write_message(const struct gr_resp *resp, const struct gr_topic *topic,
    const struct gr_publication *publication)
{
    static const char *const name[GR_TOPIC_KINDS] = {"message", "pmessage", "smessage"};
    gr_resp_push(resp, topic->kind == GR_TOPIC_PATTERN ? 4 : 3);
    gr_resp_text(resp, name[topic->kind]);
    if (topic->kind == GR_TOPIC_PATTERN)
        gr_resp_bulk(resp, topic->name);
    gr_resp_bulk(resp, publication->channel);
    gr_resp_bulk(resp, publication->payload);
}

static void send_message(struct gr_redis *session, const struct gr_topic *topic,
    const struct gr_publication *publication)
{
    struct gr_redis_shared *shared = session->host.shared;
    struct gr_pubsub *pubsub = &shared->pubsub;
    size_t bytes =
        FRAMING_BYTES + topic->name.size + publication->channel.size + publication->payload.size;
    if (backlog_of(session) + bytes > session->output_max) {
        drop_slow(session, "one connection");
        return;
    }
    const struct gr_resp resp = {.to = session->transaction.answered
                                           ? &session->subscriber.deferred // deliver-2
                                           : &session->output,
        .resp3 = session->run.script != NULL ? session->run.resp3 : session->resp3};
    write_message(&resp, topic, publication);
    shared->traffic.counters.delivered++;
    session->host.wake(session->host.host, session);
    pubsub->backlog += bytes;
    if (pubsub->backlog_max > 0 && pubsub->backlog > pubsub->backlog_max)
        shed(pubsub);
}

// `publisher` NULL: the message is from another node.
static uint32_t visit_topic(const struct gr_topic *topic, const struct gr_redis *publisher,
    const struct gr_publication *publication, bool sends)
{
    uint32_t count = publisher == NULL ? 0 : gr_pubsub_remote_count(publisher, topic);
    for (struct gr_list_node *at = topic->subscriptions.first; at != NULL; at = at->after) {
        struct gr_redis *session = GR_CONTAINER(at, struct gr_subscription, in_topic)->session;
        if (sends && !session->ending) // deliver-1
            send_message(session, topic, publication);
        count += !session->ending;
    }
    return count;
}

// As in Redis, patterns do not match shard channels.
static uint32_t visit(struct gr_pubsub *pubsub, const struct gr_redis *publisher,
    const struct gr_publication *publication, bool sends)
{
    bool sharded = publication->kind == GR_PUBLICATION_SHARDED;
    const struct gr_topic *topic =
        gr_pubsub_topic(pubsub, sharded ? GR_TOPIC_SHARD : GR_TOPIC_CHANNEL, publication->channel);
    uint32_t count = topic == NULL ? 0 : visit_topic(topic, publisher, publication, sends);
    struct gr_list_node *at = sharded ? NULL : pubsub->topics[GR_TOPIC_PATTERN].first;
    for (; at != NULL; at = at->after) {
        topic = GR_CONTAINER(at, struct gr_topic, link);
        if ((topic->subscriptions.count > 0 || publisher != NULL) &&
            gr_glob(topic->name, publication->channel, false))
            count += visit_topic(topic, publisher, publication, sends);
    }
    return count;
}

uint32_t gr_pubsub_deliver(struct gr_pubsub *pubsub, const struct gr_publication *publication)
{
    return visit(pubsub, NULL, publication, true);
}

uint32_t gr_pubsub_receivers(
    const struct gr_redis *publisher, const struct gr_publication *publication, bool sends)
{
    return visit(&publisher->host.shared->pubsub, publisher, publication, sends);
}

void gr_pubsub_resume(struct gr_redis *session)
{
    struct gr_writer *deferred = &session->subscriber.deferred;
    if (deferred->size == 0)
        return;
    gr_write_bytes(&session->output, gr_writer_bytes(deferred));
    gr_writer_deinit(deferred);
}
