// Decides which keys are strict.
//
//   patterns-1  A key is strict if any strict pattern selects it. Otherwise it is closed if any closed one does.
//
// Owns: nothing.
#include "core/data/patterns.h"

#include "base/glob.h"
#include "base/hash.h"
#include "core/data/bucket.h"

bool gr_pattern_selects(const struct gr_pattern *pattern, const struct gr_key *key)
{
    return gr_bytes_equal(pattern->bucket, key->bucket) && gr_glob(pattern->glob, key->key, false);
}

bool gr_pattern_is_flushed(const struct gr_pattern *pattern, struct gr_bytes bucket)
{
    return bucket.size == 0 ? gr_bucket_database(pattern->bucket) != GR_DATABASE_NAMED
                            : gr_bytes_equal(pattern->bucket, bucket);
}

// patterns-1.
enum gr_pattern_state gr_patterns_search(const struct gr_patterns *all, const struct gr_key *key)
{
    enum gr_pattern_state state = GR_PATTERN_OFF;
    for (uint32_t i = 0; i < all->count; i++)
        if (gr_pattern_state(&all->entry[i]) > state && gr_pattern_selects(&all->entry[i], key))
            state = gr_pattern_state(&all->entry[i]);
    return state;
}

bool gr_patterns_have(
    const struct gr_patterns *all, enum gr_pattern_state state, const struct gr_bytes *flushed)
{
    for (uint32_t i = 0; i < all->count; i++)
        if (gr_pattern_state(&all->entry[i]) == state &&
            (flushed == NULL || gr_pattern_is_flushed(&all->entry[i], *flushed)))
            return true;
    return false;
}

uint64_t gr_patterns_horizon(const struct gr_patterns *all)
{
    uint64_t horizon = 0;
    for (uint32_t i = 0; i < all->count; i++)
        horizon = GR_MAX(horizon, all->entry[i].horizon);
    return horizon;
}

static uint64_t hash_of(const struct gr_pattern *pattern, uint64_t seed)
{
    return gr_hash64(pattern->glob, gr_hash64(pattern->bucket, seed));
}

uint64_t gr_patterns_digest(const struct gr_patterns *all)
{
    uint64_t digest = 0;
    for (uint32_t i = 0; i < all->count; i++)
        digest += hash_of(&all->entry[i], all->entry[i].version);
    return digest | (all->count > 0);
}

uint64_t gr_patterns_flush_digest(const struct gr_patterns *all, struct gr_bytes bucket)
{
    uint64_t digest = 0;
    bool has_any = false;
    for (uint32_t i = 0; i < all->count; i++) {
        const struct gr_pattern *pattern = &all->entry[i];
        if (gr_pattern_state(pattern) == GR_PATTERN_OFF || !gr_pattern_is_flushed(pattern, bucket))
            continue;
        digest += hash_of(pattern, pattern->version / GR_PATTERN_STATES);
        has_any = true;
    }
    return digest | has_any;
}

struct gr_patterns gr_patterns_copy(struct gr_arena *arena, const struct gr_patterns *all)
{
    struct gr_pattern *entry = gr_arena_array(arena, struct gr_pattern, all->count);
    for (uint32_t i = 0; i < all->count; i++) {
        entry[i] = all->entry[i];
        gr_assert(entry[i].version > 0);
        entry[i].bucket = gr_arena_copy(arena, entry[i].bucket);
        entry[i].glob = gr_arena_copy(arena, entry[i].glob);
    }
    return (struct gr_patterns){entry, all->count};
}
