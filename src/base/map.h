// A hash table whose links live inside its members; the caller compares keys.
//
// Deterministic: the order of members depends only on the order of insertions and removals, never
// on addresses. It grows by one or two buckets per insertion (linear hashing, Litwin 1980),
// so that nobody waits until all members have moved.
#ifndef GR_BASE_MAP_H
#define GR_BASE_MAP_H

#include "base/base.h"

struct gr_map_node {
    struct gr_map_node *next;
    uint64_t hash;
};

struct gr_map {
    struct gr_map_node **bucket;
    uint32_t bucket_count, room;
    uint32_t mask; // the least of all bits that number the buckets
    uint32_t count;
};

// The bucket for that hash, in a map that has buckets.
static inline struct gr_map_node **gr_map_home(const struct gr_map *map, uint64_t hash)
{
    uint32_t at = (uint32_t)hash & map->mask;
    return &map->bucket[at < map->bucket_count ? at : at & (map->mask >> 1)];
}

// A zeroed struct gr_map is an empty map.
void gr_map_deinit(struct gr_map *map);
void gr_map_insert(struct gr_map *map, struct gr_map_node *link, uint64_t hash);
void gr_map_remove(struct gr_map *map, struct gr_map_node *link);
// The first member with that hash, and the next one after `link` with the same hash; NULL at the
// end.
static inline struct gr_map_node *gr_map_first(const struct gr_map *map, uint64_t hash)
{
    struct gr_map_node *link = map->count == 0 ? NULL : *gr_map_home(map, hash);
    while (link != NULL && link->hash != hash)
        link = link->next;
    return link;
}
struct gr_map_node *gr_map_again(const struct gr_map_node *link);
// A member with that hash is wanted soon. The first call fetches where it hangs from memory, a second
// one, some time later, the member.
void gr_map_fetch(const struct gr_map *map, uint64_t hash, bool member);
// A third call, which prefetches the next member of the chain if the first has another hash.
void gr_map_fetch_second(const struct gr_map *map, uint64_t hash);

#endif
