// The record cache, which lets most requests avoid a read of the store.
//
// An entry is the record as it was last written, in packed form (data/packed.c). The entry and its
// key are in one allocation, because the cost of a request here is the memory that it touches. A
// lookup returns a copy.
//
//   cache-1  If a key has a record in the cache, it equals the stored record, with either all its values
//       or none. It is updated in the step that emits the write of the record.
//   cache-2  Values and collections of more than SMALL_BYTES are evicted before metadata, because
//       the metadata alone saves the read before a write. They keep 1 / LARGE_SHARE of the cache.
//       Every TURNS-th eviction is an ordinary one, so unused metadata leaves too.
//   cache-3  While every stored key of a partition has an entry, a key without one is absent. New keys
//       then cost no read of the store. That holds in a new store, and after a scrub that has found
//       room for all keys in cache_keys_percent of the cache. It ends when one of the keys is evicted. A key whose record
//       is unknown or too large has a placeholder. In other partitions, absent keys have entries.
//   cache-4  A paged key is not cached. A write needs its page table, which an entry does not have.
//   cache-5  Eviction frees many entries at once. An allocator gives a block that was just freed to the next entry,
//       so with single evictions it could never empty a page. A shrinking size class would keep all its memory.
//   cache-6  The entry of an absent key keeps a small allocation until it is evicted. A dropped partition would otherwise
//       leave holes in all pages. Large entries cannot use those, and would add their size to the process.
//
// Both kinds of eviction use the second-chance (CLOCK) algorithm of Corbato, 1968. One walks the
// list of large entries, and the other the buckets of the hash map.
//
// Owns: node->cache. Limits: cache_bytes_max in total; cache_value_max for the values of an entry.
#include "core/data/packed.h"
#include "core/data/row_layout.h"
#include "core/replica/replica.h"

#include <string.h>

enum {
    SMALL_BYTES = 128,
    LARGE_SHARE = 8,
    TURNS = 8,
    EVICTED_SHARE = 256,           // cache-5: of the cache at once,
    EVICTED_BYTES_MAX = 256 << 10, // but at most so much
    MAP_BYTES = 8,                 // of the hash map, for each entry
    ALLOCATION_STEP_MIN = 16,
    RECORD_BYTES_MAX = 32 << 10, // packed; an allocation then stays below 64 KiB
};

struct entry {
    struct gr_map_node link;
    uint64_t fingerprint; // 0: not computed yet
    uint16_t bytes;       // of the allocation
    uint16_t slot, key_size;
    uint8_t bucket_size;
    bool placeholder : 1, absent : 1, bare : 1, large : 1;
    bool used : 1; // looked up since an eviction last passed it
    // If it is large, its link in cache->large. Then key, bucket and record.
    alignas(struct gr_list_node) uint8_t data[];
};

static size_t names_at(bool large)
{
    return large ? sizeof(struct gr_list_node) : 0;
}

static struct gr_list_node *link_of(struct entry *entry)
{
    gr_assert(entry->large);
    return (void *)entry->data;
}

static uint8_t *record_of(struct entry *entry)
{
    return entry->data + names_at(entry->large) + entry->key_size + entry->bucket_size;
}

static struct gr_key key_of(const struct entry *entry)
{
    const uint8_t *names = entry->data + names_at(entry->large);
    return (struct gr_key){.key = gr_bytes(names, entry->key_size),
        .bucket = gr_bytes(names + entry->key_size, entry->bucket_size),
        .slot = entry->slot,
        .hash = entry->link.hash};
}

static enum gr_cached *cached_of(struct gr_node *node, uint16_t slot)
{
    return &node->partition[gr_ring_partition(node->ring, slot)].cached;
}

static struct entry *find(struct gr_node *node, const struct gr_key *key)
{
    for (struct gr_map_node *link = gr_map_first(&node->cache.map, key->hash); link != NULL;
        link = gr_map_again(link)) {
        struct entry *entry = GR_CONTAINER(link, struct entry, link);
        struct gr_key own = key_of(entry);
        if (gr_bytes_equal(own.key, key->key) && gr_bytes_equal(own.bucket, key->bucket))
            return entry;
    }
    return NULL;
}

static void release(struct gr_cache *cache, struct entry *entry)
{
    gr_assert(cache->bytes >= MAP_BYTES + (size_t)entry->bytes);
    cache->bytes -= MAP_BYTES + entry->bytes;
    if (entry->large) {
        cache->large_bytes -= entry->bytes;
        gr_list_remove(&cache->large, link_of(entry));
    }
    gr_map_remove(&cache->map, &entry->link);
    gr_hook_memory(entry, 0);
}

void gr_cache_clear(struct gr_node *node)
{
    struct gr_cache *cache = &node->cache;
    for (uint32_t i = 0; i < cache->map.bucket_count; i++)
        while (cache->map.bucket[i] != NULL)
            release(cache, GR_CONTAINER(cache->map.bucket[i], struct entry, link));
    for (uint32_t p = 0; p < node->ring->partitions; p++)
        node->partition[p].cached = GR_CACHED_SOME;
    gr_assert(cache->bytes == 0 && cache->large_bytes == 0 && cache->map.count == 0);
}

// ---- looking up ------------------------------------------------------------------------------

// *ret is NULL if the key is absent (cache-3).
static bool look_up(
    struct gr_node *node, const struct gr_key *key, enum gr_cache_values values, struct entry **ret)
{
    struct entry *entry = *ret = find(node, key);
    if (entry == NULL)
        return *cached_of(node, key->slot) == GR_CACHED_ALL;
    if (entry->placeholder || (values == GR_CACHE_WHOLE && entry->bare))
        return false;
    entry->used = true;
    return true;
}

static struct gr_record unpack(struct gr_node *node, struct entry *entry, bool bare)
{
    if (entry == NULL)
        return GR_RECORD_NOTHING;
    const uint8_t *record = record_of(entry), *end = (const uint8_t *)entry + entry->bytes;
    return gr_packed_read(&node->scratch, gr_bytes(record, (size_t)(end - record)), bare);
}

bool gr_cache_find(struct gr_node *node, const struct gr_key *key, enum gr_cache_values values,
    struct gr_record *ret)
{
    struct entry *entry;
    if (!look_up(node, key, values, &entry))
        return false;
    *ret = unpack(node, entry, values == GR_CACHE_BARE);
    return true;
}

void gr_cache_prefetch(const struct gr_node *node, const struct gr_key *key, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        gr_map_fetch(&node->cache.map, key[i].hash, false);
        const struct gr_partition *p = &node->partition[gr_ring_partition(node->ring, key[i].slot)];
        __builtin_prefetch(p);
        __builtin_prefetch(&p->coordination.has_promised_self);
    }
    for (uint32_t i = 0; i < count; i++)
        gr_map_fetch(&node->cache.map, key[i].hash, true);
    for (uint32_t i = 0; i < count; i++)
        gr_map_fetch_second(&node->cache.map, key[i].hash);
}

uint64_t gr_cache_fingerprint(struct gr_node *node, const struct gr_key *key,
    enum gr_cache_values values, struct gr_record *ret)
{
    struct entry *entry;
    if (!look_up(node, key, values, &entry))
        return 0;
    if (ret != NULL)
        *ret = unpack(node, entry, false);
    if (entry == NULL)
        return gr_merkle_fingerprint(&GR_RECORD_NOTHING);
    if (entry->fingerprint == 0) {
        struct gr_record stored = unpack(node, entry, true);
        entry->fingerprint = gr_merkle_fingerprint(&stored);
    }
    return entry->fingerprint;
}

// ---- storing ---------------------------------------------------------------------------------

// Allocators have four size classes for each power of two. The cache counts what they really use.
static size_t allocation_of(size_t bytes)
{
    size_t step = GR_MAX((size_t)1 << (63 - __builtin_clzll(bytes) - 2), ALLOCATION_STEP_MIN);
    return (bytes + step - 1) & ~(step - 1);
}

static size_t entry_bytes(const struct gr_key *key, bool large, size_t record_bytes)
{
    return allocation_of(
        sizeof(struct entry) + names_at(large) + key->key.size + key->bucket.size + record_bytes);
}

// The new entry is a placeholder.
static struct entry *add(struct gr_cache *cache, const struct gr_key *key, size_t bytes, bool large)
{
    gr_assert(bytes <= UINT16_MAX);
    struct entry *entry = gr_hook_memory(NULL, bytes);
    *entry = (struct entry){.bytes = (uint16_t)bytes,
        .slot = key->slot,
        .key_size = (uint16_t)key->key.size,
        .bucket_size = (uint8_t)key->bucket.size,
        .placeholder = true,
        .large = large};
    uint8_t *names = entry->data + names_at(large);
    memcpy(names, key->key.data, key->key.size);
    memcpy(names + key->key.size, key->bucket.data, key->bucket.size);
    gr_map_insert(&cache->map, &entry->link, key->hash);
    cache->bytes += MAP_BYTES + bytes;
    if (large) {
        *link_of(entry) = (struct gr_list_node){0};
        gr_list_append(&cache->large, link_of(entry));
        cache->large_bytes += bytes;
    }
    return entry;
}

// Replaces `old`, which may be NULL and which `key` may borrow from. `stored` is NULL if it is not
// known. `value_bytes` is 0 if `bare`.
static void store(struct gr_node *node, struct entry *old, const struct gr_key *key,
    const struct gr_record *stored, bool bare, size_t value_bytes)
{
    enum gr_cached cached = *cached_of(node, key->slot);
    size_t room = stored == NULL ? 0 : gr_packed_room(stored, bare);
    bool known = room > 0 && room <= RECORD_BYTES_MAX, absent = known && gr_record_empty(stored);
    struct entry *entry = NULL;
    if (known ? !absent || cached != GR_CACHED_ALL : cached != GR_CACHED_SOME) { // cache-3
        uint8_t *packed = gr_arena_take(&node->scratch, known ? room : 0);
        size_t size = known ? gr_packed_write(packed, stored, bare) : 0;
        gr_assert(size <= room);
        bool large = known && value_bytes > SMALL_BYTES;
        size_t bytes = entry_bytes(key, large, size);
        bool fits = old != NULL && old->large == large &&
                    (old->bytes == bytes || (absent && old->bytes > bytes)); // cache-6
        entry = fits ? old : add(&node->cache, key, bytes, large);
        entry->fingerprint = 0;
        entry->placeholder = !known;
        entry->absent = absent;
        entry->bare = bare;
        entry->used = old != NULL; // a rewrite counts as a use, and a first write does not
        memcpy(record_of(entry), packed, size);
    }
    if (old != NULL && old != entry)
        release(&node->cache, old);
}

// cache-2.
static void evict_value(struct gr_node *node)
{
    struct gr_cache *cache = &node->cache;
    struct entry *entry = GR_CONTAINER((void *)cache->large.first, struct entry, data);
    if (entry->used) {
        entry->used = false;
        gr_list_remove(&cache->large, link_of(entry));
        gr_list_append(&cache->large, link_of(entry));
        return;
    }
    struct gr_key key = key_of(entry);
    struct gr_record stored = unpack(node, entry, true);
    store(node, entry, &key, &stored, true, 0);
}

static void evict_bucket(struct gr_node *node)
{
    struct gr_cache *cache = &node->cache;
    gr_assert(cache->map.count > 0);
    cache->hand = cache->hand + 1 < cache->map.bucket_count ? cache->hand + 1 : 0;
    for (struct gr_map_node *link = cache->map.bucket[cache->hand], *next; link != NULL;
        link = next) {
        next = link->next;
        struct entry *entry = GR_CONTAINER(link, struct entry, link);
        if (entry->used) {
            entry->used = false;
            continue;
        }
        if (!entry->absent && GR_RULE(node, EVICTED_ABSENT))
            *cached_of(node, entry->slot) = GR_CACHED_SOME; // cache-3
        release(cache, entry);
    }
}

static void make_room(struct gr_node *node)
{
    struct gr_cache *cache = &node->cache;
    size_t limit = node->config.cache_bytes_max;
    if (cache->bytes <= limit)
        return;
    size_t target = limit - GR_MIN(limit / EVICTED_SHARE, (size_t)EVICTED_BYTES_MAX);
    while (cache->bytes > target) {
        if (cache->large_bytes > limit / LARGE_SHARE && ++cache->turn % TURNS != 0)
            evict_value(node);
        else
            evict_bucket(node);
    }
}

void gr_cache_resize(struct gr_node *node, size_t bytes_max)
{
    node->config.cache_bytes_max = bytes_max;
    make_room(node);
}

void gr_cache_remember(
    struct gr_node *node, const struct gr_key *key, const struct gr_record *stored)
{
    if (stored->folder != NULL && stored->folder->layout == GR_ROWS_PAGED) {
        gr_cache_forget(node, key); // cache-4
        return;
    }
    size_t bytes = stored->folder == NULL      ? gr_record_value_bytes(stored)
                   : gr_record_is_part(stored) ? SIZE_MAX
                                               : gr_row_layout_bytes(stored);
    bool bare = bytes > node->config.cache_value_max || !gr_record_complete(stored);
    store(node, find(node, key), key, stored, bare, bare ? 0 : bytes);
    make_room(node);
}

void gr_cache_forget(struct gr_node *node, const struct gr_key *key)
{
    store(node, find(node, key), key, NULL, true, 0);
    make_room(node);
}

void gr_cache_note(struct gr_node *node, const struct gr_key *key)
{
    enum gr_cached *cached = cached_of(node, key->slot);
    if (*cached != GR_CACHED_FILLING || find(node, key) != NULL)
        return;
    size_t bytes = entry_bytes(key, false, 0);
    if (node->cache.bytes + MAP_BYTES + bytes >
        node->config.cache_bytes_max / 100 * node->config.cache_keys_percent)
        *cached = GR_CACHED_SOME;
    else
        (void)add(&node->cache, key, bytes, false);
}
