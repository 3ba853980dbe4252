// The patterns of strict keys as cluster metadata, and as the bucket property `strict`.
#ifndef GR_API_PATTERN_H
#define GR_API_PATTERN_H

#include "base/bytes.h"
#include "core/data/patterns.h"
#include "core/members/facts.h"

enum {
    GR_PATTERN_GLOB_BYTES_MAX = 255,
    GR_PATTERN_CLOSED_MS_MAX = 30000, // after that, a closed pattern is turned off
    GR_PATTERN_REPLY_MS_MAX = GR_PATTERN_CLOSED_MS_MAX + 5000, // of GR.BUCKET SET
};

#define GR_PATTERN_ALL "*"

// NULL if there is no such entry.
const struct gr_pattern *gr_pattern_find(
    const struct gr_patterns *all, struct gr_bytes bucket, struct gr_bytes glob);
// The entries of that bucket that are in that state.
uint32_t gr_pattern_count(
    const struct gr_patterns *all, struct gr_bytes bucket, enum gr_pattern_state state);
// The entry with its next version that has that state.
struct gr_pattern gr_pattern_advance(const struct gr_pattern *pattern, enum gr_pattern_state state);

// Reads a value of the property. *ret_glob is empty for `false`, and otherwise borrowed.
// Returns NULL, or the allowed values in words.
const char *gr_pattern_read(struct gr_bytes text, struct gr_bytes *ret_glob);

// An entry as GR_FACT_PATTERN. Its value is in `arena`.
struct gr_fact gr_pattern_encode(struct gr_arena *arena, const struct gr_pattern *pattern);
// False: the fact is malformed. The bucket and the glob are borrowed from it.
bool gr_pattern_decode(const struct gr_fact *fact, struct gr_pattern *ret);

#endif
