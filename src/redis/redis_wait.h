// What the host of a Redis session needs to know about WAIT and WAITAOF.
#ifndef GR_REDIS_REDIS_WAIT_H
#define GR_REDIS_REDIS_WAIT_H

#include "base/base.h"

struct gr_redis;

// True while a WAIT or WAITAOF blocks the session. gr_redis_timer makes it reply at once.
bool gr_redis_awaits_replicas(const struct gr_redis *session);

#endif
