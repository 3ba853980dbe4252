// The keys that this node's clients request most often (hot_keys.c).
#ifndef GR_REDIS_HOT_KEYS_H
#define GR_REDIS_HOT_KEYS_H

#include "core/request.h"

// Zeroed, it is empty.
struct gr_hot_keys {
    uint32_t skips;   // requests before the next sample
    uint32_t skipped; // as many as there were after the previous one
    struct gr_hot_table *table;
};

void gr_hot_keys_sample(struct gr_hot_keys *hot, const struct gr_key *key, struct gr_instant now);
void gr_hot_keys_deinit(struct gr_hot_keys *hot);

static inline void gr_hot_keys_count(
    struct gr_hot_keys *hot, const struct gr_key *key, struct gr_instant now)
{
    if (hot->skips-- == 0)
        gr_hot_keys_sample(hot, key, now);
}

#endif
