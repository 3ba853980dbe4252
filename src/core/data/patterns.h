// The patterns that select strict keys (docs/internals/strict.md).
#ifndef GR_CORE_DATA_PATTERNS_H
#define GR_CORE_DATA_PATTERNS_H

#include "core/data/listing.h"

enum { GR_PATTERNS_MAX = 256 }; // of at most GR_PATTERN_BYTES_MAX each

// The remainder of a version divided by GR_PATTERN_STATES. A version rises through closed, strict and off.
enum gr_pattern_state { GR_PATTERN_OFF, GR_PATTERN_CLOSED, GR_PATTERN_STRICT, GR_PATTERN_STATES };

struct gr_pattern {
    struct gr_bytes bucket;
    struct gr_bytes glob; // "*" selects the whole bucket
    uint64_t version;     // not 0
    uint64_t horizon; // with which it last became strict, in any later state too; 0: it never did
};

// Entries are never removed. Their order has no meaning.
struct gr_patterns {
    const struct gr_pattern *entry;
    uint32_t count;
};

static inline enum gr_pattern_state gr_pattern_state(const struct gr_pattern *pattern)
{
    return (enum gr_pattern_state)(pattern->version % GR_PATTERN_STATES);
}

bool gr_pattern_selects(const struct gr_pattern *pattern, const struct gr_key *key);
// A flush of that bucket covers the pattern's keys. An empty name stands for all Redis databases.
bool gr_pattern_is_flushed(const struct gr_pattern *pattern, struct gr_bytes bucket);

enum gr_pattern_state gr_patterns_search(const struct gr_patterns *all, const struct gr_key *key);
// The highest state among the patterns that select the key.
static inline enum gr_pattern_state gr_patterns_state(
    const struct gr_patterns *all, const struct gr_key *key)
{
    return __builtin_expect(all->count == 0, 1) ? GR_PATTERN_OFF : gr_patterns_search(all, key);
}

// Some pattern is in that state. With `flushed`, only those count that a flush of that bucket covers.
bool gr_patterns_have(
    const struct gr_patterns *all, enum gr_pattern_state state, const struct gr_bytes *flushed);
// The highest of all entries.
uint64_t gr_patterns_horizon(const struct gr_patterns *all);
// Of all entries and their versions. It is 0 only if there are none.
uint64_t gr_patterns_digest(const struct gr_patterns *all);
// Of the patterns that are not off and that a flush of that bucket covers. It is 0 only if there are none.
uint64_t gr_patterns_flush_digest(const struct gr_patterns *all, struct gr_bytes bucket);
struct gr_patterns gr_patterns_copy(struct gr_arena *arena, const struct gr_patterns *all);

#endif
