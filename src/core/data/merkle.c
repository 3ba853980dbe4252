// Merkle trees: maps a key to its leaf, and computes the hash that a record adds to it (§4.7).
//
// The records of a partition are ordered by cursor, that is by (slot, key hash). The tree divides
// that order into leaves of equal width, so a leaf is one contiguous range of the store and one
// scan can read it. The value of a leaf is the sum of the hashes of its records. Every write of a
// record also updates its leaf.
//
//   merkle-1  Every cursor of a partition belongs to exactly one leaf, and leaves are in cursor
//       order.
//   merkle-2  Equal records have equal hashes on every node, regardless of how they were written.
//       If a value has had a TTL update (`touch`), its expiry is part of the hash: the same value
//       with another expiry is a different record.
//   merkle-3  Each element of a collection adds its own hash, so a write to one element need not
//       read the others.
//
// Source: §4.7. Owns: nothing. Limits: 2^18 leaves.
#include "core/data/merkle.h"

#include <endian.h>
#include <string.h>

#include "base/hash.h"
#include "core/data/counter.h"

enum { LEAVES_ALL = 1 << 18, DOT_BYTES = 24, REST_BYTES = 24 + GR_SHARE_BYTES };

static inline uint8_t *put_number(uint8_t *at, uint64_t number, int bytes)
{
    gr_assert(bytes == 8 || number >> (8 * bytes) == 0);
    uint64_t little = htole64(number);
    memcpy(at, &little, (size_t)bytes);
    return at + bytes;
}

static uint8_t *put_dots(uint8_t *at, const struct gr_dot *dot, uint32_t count)
{
    at = put_number(at, count, 4);
    for (uint32_t i = 0; i < count; i++) {
        gr_assert(dot[i].counter > 0); // merkle-2: it is in normal form
        gr_assert(i == 0 || gr_dot_compare(&dot[i - 1], &dot[i]) < 0);
        at = put_number(at, dot[i].actor.store, 8);
        at = put_number(at, dot[i].actor.run, 8);
        at = put_number(at, dot[i].counter, 8);
    }
    return at;
}

// Of the key's own row, or of one element's.
static struct gr_sum hash_row(struct gr_arena *arena, const struct gr_key *key,
    const struct gr_element *element, const struct gr_record *stored)
{
    if (stored->count == 0 && gr_context_empty(&stored->context))
        return (struct gr_sum){0};
    const struct gr_context *context = &stored->context;
    size_t dots = (size_t)stored->count + context->vv_count + context->cloud_count;
    size_t room = 1 + key->bucket.size + 2 + key->key.size + 12 + dots * DOT_BYTES +
                  stored->count * REST_BYTES + (element == NULL ? 0 : 1 + element->name.size);
    uint8_t *bytes = gr_arena_take(arena, room);
    uint8_t *at = put_number(bytes, key->bucket.size, 1);
    memcpy(at, key->bucket.data, key->bucket.size);
    at = put_number(at + key->bucket.size, key->key.size, 2);
    memcpy(at, key->key.data, key->key.size);
    at = put_number(at + key->key.size, stored->count, 4);
    for (uint32_t i = 0; i < stored->count; i++) {
        gr_assert(stored->sibling[i].dot.counter > 0);
        gr_assert(i == 0 || // merkle-2
                  gr_dot_compare(&stored->sibling[i - 1].dot, &stored->sibling[i].dot) < 0);
        at = put_number(at, stored->sibling[i].dot.actor.store, 8);
        at = put_number(at, stored->sibling[i].dot.actor.run, 8);
        at = put_number(at, stored->sibling[i].dot.counter, 8);
        if (!stored->sibling[i].renewed && !stored->sibling[i].share) // the dot says it all
            continue;
        at = put_number(at, stored->sibling[i].touch, 8);
        at = put_number(at, (uint64_t)stored->sibling[i].expires.ms, 8);
        if (!stored->sibling[i].share)
            continue;
        at = put_number(at, stored->sibling[i].origin.time, 8);
        memcpy(at, stored->sibling[i].value.data, GR_SHARE_BYTES);
        at += GR_SHARE_BYTES;
    }
    at = put_dots(at, context->vv, context->vv_count);
    at = put_dots(at, context->cloud, context->cloud_count);
    if (element != NULL) {
        at = put_number(at, element->type, 1);
        if (element->name.size > 0)
            memcpy(at, element->name.data, element->name.size);
        at += element->name.size;
    }
    gr_assert((size_t)(at - bytes) <= room);
    struct gr_hash128 hash = gr_hash128(gr_bytes(bytes, (size_t)(at - bytes)));
    return (struct gr_sum){hash.low, hash.high};
}

struct gr_sum gr_merkle_element(
    struct gr_arena *arena, const struct gr_key *key, const struct gr_element *element)
{
    return hash_row(arena, key, element, &element->record);
}

struct gr_sum gr_merkle_hash(
    struct gr_arena *arena, const struct gr_key *key, const struct gr_record *stored)
{
    struct gr_sum sum = hash_row(arena, key, NULL, stored);
    if (stored->folder == NULL)
        return sum;
    if (stored->folder->count == 1) // the usual write
        return gr_sum_add(sum, gr_merkle_element(arena, key, stored->folder->element));
    struct gr_arena own = {0}; // or a long key would be there once for each element
    for (uint32_t i = 0; i < stored->folder->count; i++) { // merkle-3
        const struct gr_element *element = &stored->folder->element[i];
        sum = gr_sum_add(sum, hash_row(&own, key, element, &element->record));
        gr_arena_clear(&own);
    }
    gr_arena_deinit(&own);
    return sum;
}

uint64_t gr_merkle_fingerprint(const struct gr_record *whole)
{
    gr_assert(!gr_record_is_part(whole));
    uint64_t hash = 0;
    for (struct gr_siblings all = {.of = whole}; gr_siblings_next(&all);) {
        const struct gr_sibling *at = all.at;
        uint64_t word[] = {htole64(at->dot.actor.store), htole64(at->dot.actor.run),
            htole64(at->dot.counter), htole64(at->origin.time), htole64(at->touch),
            htole64((uint64_t)at->expires.ms)};
        if (all.in != NULL)
            hash = gr_hash64(all.in->name, hash + all.in->type);
        hash = gr_hash64(gr_bytes(word, sizeof word), hash);
        if (at->share)
            hash = gr_hash64(at->value, hash);
    }
    return hash | 1;
}

// How many bits of a cursor count within a leaf.
static unsigned leaf_bits(const struct gr_ring *ring)
{
    gr_cursor width = (gr_cursor)(GR_SLOTS / ring->partitions) << 38;
    unsigned bits = (unsigned)__builtin_ctzll(width / gr_merkle_leaves(ring));
    gr_assert((gr_cursor)gr_merkle_leaves(ring) << bits == width); // merkle-1
    return bits;
}

static_assert(LEAVES_ALL / GR_PARTITIONS_MAX >= GR_MERKLE_BRANCHES, "each branch has a leaf");

uint32_t gr_merkle_leaves(const struct gr_ring *ring)
{
    gr_assert(ring->partitions > 0 && ring->partitions <= GR_PARTITIONS_MAX);
    return GR_MIN(LEAVES_ALL / ring->partitions, (uint32_t)GR_MERKLE_LEAVES_MAX);
}

uint32_t gr_merkle_leaf(const struct gr_ring *ring, uint32_t partition, gr_cursor cursor)
{
    gr_assert(partition < ring->partitions);
    gr_cursor first = (gr_cursor)gr_ring_first_slot(ring, partition) << 38;
    gr_assert(cursor >= first);
    gr_cursor leaf = (cursor - first) >> leaf_bits(ring);
    gr_assert(leaf < gr_merkle_leaves(ring));
    return (uint32_t)leaf;
}

gr_cursor gr_merkle_first(const struct gr_ring *ring, uint32_t partition, uint32_t leaf)
{
    gr_assert(partition < ring->partitions);
    gr_assert(leaf <= gr_merkle_leaves(ring));
    gr_cursor first = (gr_cursor)gr_ring_first_slot(ring, partition) << 38;
    return first + ((gr_cursor)leaf << leaf_bits(ring));
}

struct gr_sum gr_merkle_sum(const struct gr_sum *leaf, uint32_t from, uint32_t to)
{
    gr_assert(from <= to && to <= GR_MERKLE_LEAVES_MAX);
    struct gr_sum sum = {0};
    for (uint32_t i = from; i < to; i++)
        sum = gr_sum_add(sum, leaf[i]);
    return sum;
}
