// A hash table whose links live inside its members; see map.h.
#include "base/map.h"

// Each member of a chain is a cache miss. A map has two buckets for each member while they take little memory.
enum { BUCKETS_MIN = 16, SPARSE_BUCKETS_MAX = 1 << 19 };

static void put(struct gr_map_node **home, struct gr_map_node *link)
{
    link->next = *home;
    *home = link;
}

// One more bucket takes its share from the one that had it.
static void add_bucket(struct gr_map *map)
{
    uint32_t at = map->bucket_count;
    if (at == map->room) {
        map->room = GR_MAX(map->room * 2, BUCKETS_MIN);
        map->bucket = gr_hook_memory(map->bucket, map->room * sizeof(struct gr_map_node *));
    }
    map->bucket[at] = NULL;
    map->bucket_count++;
    if (at == 0)
        return;
    if (at > map->mask)
        map->mask = 2 * map->mask + 1;
    struct gr_map_node **from = &map->bucket[at & (map->mask >> 1)];
    while (*from != NULL) {
        struct gr_map_node *link = *from;
        if (((uint32_t)link->hash & map->mask) == at) {
            *from = link->next;
            put(&map->bucket[at], link);
        } else {
            from = &link->next;
        }
    }
}

void gr_map_deinit(struct gr_map *map)
{
    gr_hook_memory(map->bucket, 0);
    *map = (struct gr_map){0};
}

void gr_map_insert(struct gr_map *map, struct gr_map_node *link, uint64_t hash)
{
    while (2 * (uint64_t)map->count >= map->bucket_count &&
           map->bucket_count <= GR_MAX(map->count, SPARSE_BUCKETS_MAX - 1U))
        add_bucket(map);
    link->hash = hash;
    put(gr_map_home(map, hash), link);
    map->count++;
}

void gr_map_remove(struct gr_map *map, struct gr_map_node *link)
{
    gr_assert(map->count > 0);
    struct gr_map_node **at = gr_map_home(map, link->hash);
    while (*at != link) {
        gr_assert(*at != NULL);
        at = &(*at)->next;
    }
    *at = link->next;
    link->next = NULL;
    map->count--;
}

static void fetch_member(const struct gr_map_node *link)
{
    enum { LINE = 64 };
    __builtin_prefetch(link);
    __builtin_prefetch((const uint8_t *)link + LINE);
    __builtin_prefetch((const uint8_t *)link + 2 * LINE);
}

void gr_map_fetch_second(const struct gr_map *map, uint64_t hash)
{
    const struct gr_map_node *first = map->bucket_count == 0 ? NULL : *gr_map_home(map, hash);
    if (first != NULL && first->hash != hash && first->next != NULL)
        fetch_member(first->next);
}

void gr_map_fetch(const struct gr_map *map, uint64_t hash, bool member)
{
    if (map->bucket_count == 0)
        return;
    struct gr_map_node **home = gr_map_home(map, hash);
    if (!member) {
        __builtin_prefetch(home);
    } else if (*home != NULL) {
        fetch_member(*home);
    }
}

struct gr_map_node *gr_map_again(const struct gr_map_node *link)
{
    struct gr_map_node *next = link->next;
    while (next != NULL && next->hash != link->hash)
        next = next->next;
    return next;
}
