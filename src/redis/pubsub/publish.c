// PUBLISH and SPUBLISH: a message goes to this node's subscribers, and through the host to all other
// nodes.
//
// Source: redis.io/commands, group "pubsub".
//
//   publish-1  The commands are barriers (redis-2). A message is therefore sent after the earlier
//       writes of its connection have been answered.
//   publish-2  A transaction keeps its messages until it has committed. Those of an attempt that
//       fails or restarts are discarded, so each message is sent at most once.
//   publish-3  The reply counts the subscriptions that this node knows (counts.c). In a transaction
//       they are counted when the command runs.
//
// Owns: the messages of a session's transaction. Limits: KEPT_BYTES_MAX of them.
#include "redis/pubsub/channels.h"

enum { KEPT_BYTES_MAX = 4 << 20, FIELDS_BYTES = 8 };

static uint32_t send_everywhere(struct gr_redis *session, const struct gr_publication *publication)
{
    struct gr_redis_shared *shared = session->host.shared;
    shared->traffic.counters.published++;
    session->host.broadcast(session->host.host, publication);
    return gr_pubsub_receivers(session, publication, true);
}

// publish-2. False: failed.
static bool keep(struct gr_redis *session, struct gr_redis_command *cmd,
    const struct gr_publication *publication)
{
    struct gr_writer *kept = &session->transaction.published;
    if (kept->size + FIELDS_BYTES + publication->channel.size + publication->payload.size >
        KEPT_BYTES_MAX) {
        gr_redis_fail(cmd,
            "ERR the messages of this transaction exceed the limit of %d MiB; publish them outside "
            "of MULTI/EXEC blocks and scripts",
            KEPT_BYTES_MAX >> 20);
        gr_redis_combine_cancel(session);
        return false;
    }
    if (kept->data == NULL)
        gr_writer_init(kept, KEPT_BYTES_MAX);
    gr_publication_write(kept, publication);
    cmd->wrote = true; // A client that repeated the script would publish twice (redis_script-2).
    return true;
}

void gr_pubsub_commit(struct gr_redis *session)
{
    struct gr_writer *kept = &session->transaction.published;
    struct gr_reader in = gr_reader_of(gr_writer_bytes(kept));
    while (gr_reader_left(&in) > 0) {
        struct gr_publication publication = gr_publication_read(&in);
        gr_assert(!in.bad);
        (void)send_everywhere(session, &publication);
    }
    gr_writer_clear(kept);
}

static void publish(
    struct gr_redis *session, struct gr_redis_command *cmd, enum gr_publication_kind kind)
{
    const struct gr_publication publication = {kind, cmd->arg[1], cmd->arg[2]};
    if (publication.channel.size > GR_CHANNEL_BYTES_MAX)
        gr_redis_fail(cmd, "ERR channel name exceeds the limit of %d bytes", GR_CHANNEL_BYTES_MAX);
    else if (publication.payload.size > GR_PAYLOAD_BYTES_MAX)
        gr_redis_fail(cmd,
            "ERR message exceeds the limit of %d MiB; store it in a key and publish the key's name",
            GR_PAYLOAD_BYTES_MAX >> 20);
    if (cmd->failed || (cmd->inner && !keep(session, cmd, &publication)))
        return;
    uint32_t receivers = cmd->inner ? gr_pubsub_receivers(session, &publication, false)
                                    : send_everywhere(session, &publication);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_integer(&resp, receivers);
}

GR_REDIS_RUN(publish)
{
    publish(session, cmd, GR_PUBLICATION_PLAIN);
}

GR_REDIS_RUN(spublish)
{
    publish(session, cmd, GR_PUBLICATION_SHARDED);
}
