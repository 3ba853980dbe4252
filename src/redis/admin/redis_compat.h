// The Redis compatibility reference as Markdown (docs/reference/redis-compatibility.md).
#ifndef GR_WIRE_REDIS_COMPAT_H
#define GR_WIRE_REDIS_COMPAT_H

#include "base/bytes.h"

void gr_redis_compat(struct gr_writer *to);

#endif
