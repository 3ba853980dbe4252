// The bucket property `strict`, for redis_bucket.c and redis_backup.c.
#ifndef GR_REDIS_DATA_REDIS_STRICT_H
#define GR_REDIS_DATA_REDIS_STRICT_H

#include "redis/redis_inside.h"

#define GR_PROP_STRICT "strict"

// The steps of GR.BUCKET SET, whose state belongs to these functions. Each may fail the command.
void gr_redis_strict_read(struct gr_redis_command *cmd, struct gr_bytes value);
// All properties are read, and nothing has been changed.
void gr_redis_strict_check(struct gr_redis *session, struct gr_redis_command *cmd);
// Replies with OK, or makes the command wait.
void gr_redis_strict_change(struct gr_redis *session, struct gr_redis_command *cmd);
// The command waits, and is run again.
void gr_redis_strict_continue(struct gr_redis *session, struct gr_redis_command *cmd);

// How many entries GR.BUCKET GET has for the patterns of that bucket, and those entries.
uint32_t gr_redis_strict_entries(const struct gr_patterns *all, struct gr_bytes bucket);
void gr_redis_strict_reply(
    const struct gr_resp *resp, const struct gr_patterns *all, struct gr_bytes bucket);

#endif
