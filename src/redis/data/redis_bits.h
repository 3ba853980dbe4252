// What the commands on the bits of a string share.
#ifndef GR_REDIS_DATA_REDIS_BITS_H
#define GR_REDIS_DATA_REDIS_BITS_H

#include "redis/redis_inside.h"

// The string that a GET has read, which is empty if there is none. False: failed.
static inline bool gr_redis_string(
    struct gr_redis_command *cmd, const struct gr_result *read, struct gr_bytes *ret)
{
    const struct gr_sibling *text = gr_redis_visible(read);
    *ret = text != nullptr ? text->value : gr_bytes(nullptr, 0);
    return gr_redis_typed(cmd, read);
}

// Bit 0 is the highest bit of the first byte. Bits beyond the string are 0.
static inline bool gr_bit_at(struct gr_bytes text, uint64_t offset)
{
    return offset / 8 < text.size && (text.data[offset / 8] >> (7 - (offset % 8)) & 1);
}

#endif
