// TIME, whose values follow the serial order of the transactions on a key.
//
//   redis_time-1  Each value is above all that this node has returned or received, unless those are more
//       than GR_TIME_SKEW_MS ahead of the cluster time.
//   redis_time-2  Before its first TIME, a script or block locks the keys that it declares. The grants bring
//       the latest value of the earlier transactions on those keys (transaction-9). A block does so
//       separately on each side of a SELECT or a WAIT.
//   redis_time-3  Those locks are a prefetch, so a missing read quorum is no error. A lock timeout is one.
//
// Owns: shared->time_us. Limits: KEYS_MAX keys are locked.
#include "redis/redis_inside.h"

enum { KEYS_MAX = 1024 };

// redis_time-1. The cluster time has milliseconds, so the monotonic clock supplies the last digits.
GR_REDIS_RUN(time)
{
    const struct gr_redis_host *host = &session->host;
    struct gr_wall wall = host->wall(host->host);
    int64_t clock_us = wall.ms * 1000 + host->now(host->host).ns / 1000 % 1000;
    int64_t us = host->shared->time_us =
        GR_MAX(clock_us, gr_time_if_near(host->shared->time_us, wall) + 1);
    if (cmd->inner)
        session->transaction.tag.time_us = us;
    char digits[GR_DECIMAL_BYTES];
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_array(&resp, 2);
    gr_resp_bulk(&resp, gr_bytes(digits, gr_decimal(us / 1000000, digits)));
    gr_resp_bulk(&resp, gr_bytes(digits, gr_decimal(us % 1000000, digits)));
}

static void take_time(struct gr_redis *session, struct gr_redis_command *cmd, uint32_t index,
    const struct gr_result *result)
{
    (void)cmd, (void)index;
    const struct gr_redis_host *host = &session->host;
    host->shared->time_us =
        GR_MAX(gr_time_if_near(host->shared->time_us, host->wall(host->host)), result->time_us);
}

// redis_time-2.
struct gr_redis_command *gr_redis_time_locks(
    struct gr_redis *session, const struct gr_redis_command *next)
{
    static const struct gr_redis_spec spec = {"time", 1, GR_REDIS_LOADING, .take = take_time};
    struct gr_redis_transaction *tx = &session->transaction;
    if (next->failed || next->spec->run != gr_redis_run_time || tx->unlocked == NULL)
        return NULL;
    uint32_t capacity = 0;
    for (const struct gr_list_node *at = tx->unlocked; at != NULL && capacity < KEYS_MAX;
        at = at->after)
        capacity =
            GR_MIN(capacity + ((const struct gr_redis_queued *)at)->count, (uint32_t)KEYS_MAX);
    struct gr_redis_command *locks = gr_redis_command_of(session, NULL, 0, false);
    locks->spec = &spec;
    locks->called = next->called;
    locks->mute = locks->barrier = locks->needs_locks = true;
    locks->ask = (struct gr_request){.op = GR_OP_UPDATE, .verb = GR_VERB_LOAD};
    locks->key = gr_arena_array(&locks->arena, struct gr_key, capacity);
    for (const struct gr_list_node *at = tx->unlocked; at != NULL && locks->total < capacity;
        at = at->after) {
        const struct gr_redis_queued *queued = (const struct gr_redis_queued *)at;
        if (gr_redis_ends_lookahead(queued))
            break;
        struct gr_redis_command *cmd =
            gr_redis_command_of(session, queued->word, queued->count, true);
        for (uint32_t i = 0; i < cmd->key_count && locks->total < capacity; i++)
            locks->key[locks->total++] = gr_key_copy(&locks->arena, &cmd->key[i]);
        gr_redis_command_free(session, cmd);
    }
    tx->unlocked = NULL;
    if (locks->total > 0)
        return locks;
    gr_redis_command_free(session, locks);
    return NULL;
}
