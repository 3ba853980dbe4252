// Clients that wait in a blocking pop.
#ifndef GR_REDIS_DATA_REDIS_BLOCK_H
#define GR_REDIS_DATA_REDIS_BLOCK_H

#include "redis/redis_inside.h"

// The command would begin a transaction. Its first `key_count` keys are awaited, for cmd->sum milliseconds or
// without a limit. True: the session now has a waiter for it, and the command ends without a reply.
bool gr_redis_block_begin(struct gr_redis *session, struct gr_redis_command *cmd);
// The waiter takes one step, which may park a command. No transaction is running. False: it has to wait.
bool gr_redis_block_go_on(struct gr_redis *session);
// Does nothing unless the session has a waiter.
void gr_redis_block_end(struct gr_redis *session);

// For the attempt of a waiter. It has waited before, so it ignores keys of another type.
bool gr_redis_block_has_waited(const struct gr_redis *session);
// Says whether the present attempt has found all keys empty. Does nothing unless the session has a waiter.
void gr_redis_block_note_attempt(struct gr_redis *session, bool is_empty);
// The transaction that has just committed is such an attempt, so it has no reply.
bool gr_redis_block_continues(const struct gr_redis *session);

#endif
