// The SUBSCRIBE and UNSUBSCRIBE commands of channels, patterns and shard channels, and PUBSUB.
//
// Source: redis.io/commands, group "pubsub". Replies and error texts match redis-server 7.0.
//
//   subscribe-1  In RESP2, a message looks like a reply. A subscriber may therefore only change its
//       subscriptions, or send PING, QUIT and RESET.
//   subscribe-2  The commands that change subscriptions are barriers, so a confirmation precedes the
//       messages of its subscription. In a block they run alone and are never repeated
//       (redis_transaction-3).
//   subscribe-3  A command adds all of its subscriptions or none.
//
// Owns nothing.
#include "redis/pubsub/channels.h"

enum { REPLY_FRAMING_BYTES = 16 }; // at least the RESP around one name

// The letter that distinguishes PSUBSCRIBE and SSUBSCRIBE from SUBSCRIBE, and likewise for UNSUBSCRIBE.
static enum gr_topic_kind kind_of(const struct gr_redis_command *cmd)
{
    const char *name = cmd->spec->name;
    if (name[0] == 'p')
        return GR_TOPIC_PATTERN;
    return strcmp(name, "ssubscribe") == 0 || strcmp(name, "sunsubscribe") == 0 ? GR_TOPIC_SHARD
                                                                                : GR_TOPIC_CHANNEL;
}

bool gr_pubsub_changes_subscriptions(const struct gr_redis_spec *spec)
{
    return spec->run == gr_redis_run_subscribe || spec->run == gr_redis_run_unsubscribe;
}

bool gr_pubsub_admits(const struct gr_redis *session, struct gr_redis_command *cmd)
{
    const struct gr_redis_spec *spec = cmd->spec;
    if (session->resp3 || cmd->inner || gr_pubsub_changes_subscriptions(spec) ||
        spec->run == gr_redis_run_ping || spec->run == gr_redis_run_quit ||
        spec->run == gr_redis_run_reset)
        return true;
    gr_redis_fail(cmd,
        "%s Can't execute '%s': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are "
        "allowed in this context",
        spec->run == gr_redis_run_exec ? "EXECABORT Transaction discarded because of:" : "ERR",
        spec->name);
    return false;
}

// ---- changing subscriptions ------------------------------------------------------------------

// The number in a confirmation. Channels and patterns are counted together.
static int64_t count_of(const struct gr_redis *session, enum gr_topic_kind kind)
{
    const struct gr_list *list = session->subscriber.subscriptions;
    return kind == GR_TOPIC_SHARD
               ? list[kind].count
               : (int64_t)list[GR_TOPIC_CHANNEL].count + list[GR_TOPIC_PATTERN].count;
}

// `name` NULL: there was no subscription to remove. As in Redis, CLIENT REPLY has no effect on this.
static void confirm(struct gr_redis *session, struct gr_redis_command *cmd,
    const struct gr_bytes *name, int64_t count)
{
    cmd->mute = false;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_push(&resp, 3);
    gr_resp_text(&resp, cmd->spec->name);
    if (name != NULL)
        gr_resp_bulk(&resp, *name);
    else
        gr_resp_null(&resp);
    gr_resp_integer(&resp, count);
}

GR_REDIS_RUN(subscribe)
{
    enum gr_topic_kind kind = kind_of(cmd);
    if (kind == GR_TOPIC_SHARD && cmd->inner)
        gr_redis_fail(cmd, "ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client");
    for (uint32_t i = 1; i < cmd->arg_count && !cmd->failed; i++)
        if (cmd->arg[i].size > GR_CHANNEL_BYTES_MAX)
            gr_redis_fail(cmd, "ERR %s exceeds the limit of %d bytes",
                kind == GR_TOPIC_PATTERN ? "pattern" : "channel name", GR_CHANNEL_BYTES_MAX);
    if (cmd->failed || !gr_pubsub_has_room(session, cmd, kind)) // subscribe-3
        return;
    for (uint32_t i = 1; i < cmd->arg_count; i++) {
        gr_redis_count_subscription(session, cmd->arg[i]);
        gr_pubsub_add(session, kind, cmd->arg[i]);
        confirm(session, cmd, &cmd->arg[i], count_of(session, kind));
    }
}

GR_REDIS_RUN(unsubscribe)
{
    enum gr_topic_kind kind = kind_of(cmd);
    const struct gr_list *all = &session->subscriber.subscriptions[kind];
    if (cmd->arg_count == 1 && all->count == 0)
        confirm(session, cmd, NULL, count_of(session, kind));
    while (cmd->arg_count == 1 && all->count > 0) {
        struct gr_subscription *first =
            GR_CONTAINER(all->first, struct gr_subscription, in_session);
        confirm(session, cmd, &first->topic->name, count_of(session, kind) - 1);
        gr_pubsub_remove(first);
    }
    for (uint32_t i = 1; i < cmd->arg_count; i++) {
        struct gr_subscription *subscription = gr_pubsub_subscription(session, kind, cmd->arg[i]);
        if (subscription != NULL)
            gr_pubsub_remove(subscription);
        confirm(session, cmd, &cmd->arg[i], count_of(session, kind));
    }
}

// ---- PUBSUB ----------------------------------------------------------------------------------

static enum gr_topic_kind listed_kind(const struct gr_redis_command *cmd)
{
    return gr_text_begins(cmd->arg[1], "shard") ? GR_TOPIC_SHARD : GR_TOPIC_CHANNEL;
}

static uint32_t subscribers_of(const struct gr_redis *session, const struct gr_topic *topic)
{
    return topic == NULL ? 0 : topic->subscriptions.count + gr_pubsub_remote_count(session, topic);
}

// The name of the topic, or NULL if it has no subscriber or the command's pattern excludes it.
static const struct gr_bytes *listed_name(
    const struct gr_redis_command *cmd, const struct gr_list_node *link)
{
    const struct gr_topic *topic = GR_CONTAINER(link, struct gr_topic, link);
    const struct gr_bytes *name = &topic->name;
    if (subscribers_of(cmd->session, topic) == 0)
        return NULL;
    return cmd->arg_count == 2 || gr_glob(cmd->arg[2], *name, false) ? name : NULL;
}

// PUBSUB CHANNELS [pattern], PUBSUB SHARDCHANNELS [pattern]
GR_REDIS_RUN(pubsub_channels)
{
    const struct gr_list *topics = &session->host.shared->pubsub.topics[listed_kind(cmd)];
    const struct gr_bytes *name;
    size_t count = 0, bytes = 0;
    if (!gr_redis_acl_has_one(cmd))
        return;
    for (const struct gr_list_node *at = topics->first; at != NULL; at = at->after) {
        if ((name = listed_name(cmd, at)) != NULL) {
            count++;
            bytes += name->size + REPLY_FRAMING_BYTES;
        }
    }
    if (!gr_redis_room(session, cmd, bytes))
        return;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_array(&resp, count);
    for (const struct gr_list_node *at = topics->first; at != NULL; at = at->after)
        if ((name = listed_name(cmd, at)) != NULL)
            gr_resp_bulk(&resp, *name);
}

// PUBSUB NUMSUB [channel ...], PUBSUB SHARDNUMSUB [channel ...]. The reply is an array in RESP3 too.
GR_REDIS_RUN(pubsub_numsub)
{
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_array(&resp, 2 * (size_t)(cmd->arg_count - 2));
    for (uint32_t i = 2; i < cmd->arg_count; i++) {
        const struct gr_topic *topic =
            gr_pubsub_topic(&session->host.shared->pubsub, listed_kind(cmd), cmd->arg[i]);
        gr_resp_bulk(&resp, cmd->arg[i]);
        gr_resp_integer(&resp, subscribers_of(session, topic));
    }
}

GR_REDIS_RUN(pubsub_numpat)
{
    const struct gr_list_node *at = session->host.shared->pubsub.topics[GR_TOPIC_PATTERN].first;
    int64_t count = 0;
    for (; at != NULL; at = at->after)
        count += listed_name(cmd, at) != NULL;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_integer(&resp, count);
}
