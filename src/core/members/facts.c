// Facts: see facts.h.
//
//   facts-1  Of each kind and key the latest fact that was ever heard is known, whatever the order,
//       and however often: taking is a join, and what is known only grows.
//   facts-2  A bucket is the sum of what its facts' heads hash to: one addition and one subtraction
//       for each fact taken, and equal at two nodes only if they know the same.
//
// Source: §4.8.1. Owns: its facts and their bytes. Bounds: GR_FACTS_MAX, GR_FACT_BYTES_MAX each.
#include "core/members/facts.h"

#include <string.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "core/members/catalog.h"

static uint64_t hash_of(enum gr_fact_kind kind, uint64_t key)
{
    return key ^ (uint64_t)kind * 0x9e3779b97f4a7c15;
}

uint32_t gr_fact_bucket(enum gr_fact_kind kind, uint64_t key)
{
    uint64_t hash = hash_of(kind, key) * 0xbf58476d1ce4e5b9;
    return (uint32_t)(hash >> 32) % GR_FACT_BUCKETS;
}

// facts-2.
static uint64_t weight_of(const struct gr_fact *fact)
{
    gr_assert(fact->version > 0); // what is not known weighs nothing
    uint8_t bytes[25];
    uint64_t word[3] = {fact->key, fact->version, fact->hash};
    for (int i = 0; i < 24; i++)
        bytes[i] = (uint8_t)(word[i / 8] >> i % 8 * 8);
    bytes[24] = (uint8_t)fact->kind;
    return gr_hash64(gr_bytes(bytes, sizeof bytes), 0);
}

struct gr_fact gr_fact_make(
    enum gr_fact_kind kind, uint64_t key, uint64_t version, struct gr_bytes value)
{
    return (struct gr_fact){kind, key, version, gr_hash64(value, 0), value};
}

int gr_fact_compare(const struct gr_fact *a, const struct gr_fact *b)
{
    gr_assert(a->kind == b->kind && a->key == b->key);
    if (a->version != b->version)
        return a->version < b->version ? -1 : 1;
    return a->hash < b->hash ? -1 : a->hash > b->hash;
}

size_t gr_fact_bytes_max(enum gr_fact_kind kind)
{
    return kind == GR_FACT_CATALOG ? (size_t)GR_CATALOG_BYTES_MAX : (size_t)GR_FACT_BYTES_MAX;
}

bool gr_fact_may_add(const struct gr_fact *a, const struct gr_fact *b)
{
    if (a->kind == GR_FACT_CATALOG && a->version > 0 && b->version > 0)
        return a->hash != b->hash;
    return gr_fact_compare(a, b) > 0;
}

struct gr_fact gr_known_fact(const struct gr_known *known)
{
    gr_assert(known->kind > 0 && known->version > 0);
    return gr_fact_make((enum gr_fact_kind)known->kind, known->key, known->version,
        gr_bytes(known->value, known->size));
}

static struct gr_known *find(const struct gr_facts *facts, enum gr_fact_kind kind, uint64_t key)
{
    for (struct gr_map_node *link = gr_map_first(&facts->map, hash_of(kind, key)); link != NULL;
        link = gr_map_again(link)) {
        struct gr_known *known = GR_CONTAINER(link, struct gr_known, link);
        if (known->kind == kind && known->key == key)
            return known;
    }
    return NULL;
}

static struct gr_known *add(struct gr_facts *facts, const struct gr_fact *fact)
{
    gr_assert(facts->map.count < GR_FACTS_MAX);
    struct gr_known *known = gr_hook_memory(NULL, sizeof *known);
    *known = (struct gr_known){.kind = (uint8_t)fact->kind, .key = fact->key};
    gr_map_insert(&facts->map, &known->link, hash_of(fact->kind, fact->key));
    struct gr_known_list *list = &facts->kind[GR_MIN(fact->kind, GR_FACT_KINDS)];
    gr_assert((list->first == NULL) == (list->last == NULL));
    *(list->last == NULL ? &list->first : &list->last->next_of_kind) = known;
    list->last = known;
    return known;
}

static bool store(struct gr_facts *facts, const struct gr_fact *fact, bool fresh)
{
    struct gr_known *known = find(facts, fact->kind, fact->key);
    struct gr_fact before = {.kind = fact->kind, .key = fact->key};
    if (known != NULL)
        before = gr_known_fact(known);
    if (!gr_fact_may_add(fact, &before))
        return false;
    if (fact->value.size > gr_fact_bytes_max(fact->kind) ||
        (known == NULL && facts->map.count >= GR_FACTS_MAX)) {
        facts->refused++;
        return false;
    }
    uint64_t *bucket = &facts->bucket[gr_fact_bucket(fact->kind, fact->key)];
    if (known == NULL)
        known = add(facts, fact);
    else
        *bucket -= weight_of(&before);
    *bucket += weight_of(fact);
    uint8_t *value = NULL;
    if (fact->value.size > 0) {
        value = gr_hook_memory(NULL, fact->value.size);
        memcpy(value, fact->value.data, fact->value.size);
    }
    gr_hook_memory(known->value, 0);
    gr_assert(facts->bytes >= known->size);
    facts->bytes += fact->value.size - known->size;
    known->version = fact->version;
    known->value = value;
    known->size = (uint32_t)fact->value.size;
    if (fresh && !known->is_fresh) {
        struct gr_known_list *list = &facts->fresh;
        gr_assert((list->first == NULL) == (list->last == NULL));
        gr_assert(list->last == NULL || list->last->is_fresh);
        *(list->last == NULL ? &list->first : &list->last->next_fresh) = known;
        list->last = known;
        known->next_fresh = NULL;
        known->is_fresh = true;
    }
    return true;
}

// A value that is not a catalog is ignored.
static bool merge(struct gr_facts *facts, const struct gr_fact *fact, bool fresh)
{
    const struct gr_known *known = find(facts, fact->kind, fact->key);
    struct gr_arena arena = {};
    struct gr_catalog own = {}, other;
    struct gr_writer value;
    gr_writer_init(&value, 2 * (size_t)GR_CATALOG_BYTES_MAX);
    if (known != NULL)
        gr_assert(gr_catalog_decode(gr_bytes(known->value, known->size), &arena, &own));
    bool is_taken = gr_catalog_decode(fact->value, &arena, &other);
    if (is_taken) {
        struct gr_catalog both = gr_catalog_merge(&arena, &own, &other);
        gr_catalog_encode(&value, &both);
        gr_assert(!value.bad);
        struct gr_fact merged = gr_fact_make(fact->kind, fact->key, 1, gr_writer_bytes(&value));
        is_taken = store(facts, &merged, fresh);
    }
    gr_writer_deinit(&value);
    gr_arena_deinit(&arena);
    return is_taken;
}

bool gr_facts_take(struct gr_facts *facts, const struct gr_fact *fact, bool fresh)
{
    gr_assert(fact->kind > 0);
    gr_assert((int)fact->kind <= GR_FACT_KIND_MAX);
    gr_assert(fact->version > 0);
    gr_assert(fact->version <= GR_FACT_VERSION_MAX);
    return fact->kind == GR_FACT_CATALOG ? merge(facts, fact, fresh) : store(facts, fact, fresh);
}

const struct gr_known *gr_facts_find(
    const struct gr_facts *facts, enum gr_fact_kind kind, uint64_t key)
{
    return find(facts, kind, key);
}

const struct gr_known *gr_facts_next(
    const struct gr_facts *facts, enum gr_fact_kind kind, const struct gr_known *after)
{
    gr_assert(kind > 0 && kind <= GR_FACT_KINDS);
    gr_assert(after == NULL || GR_MIN(after->kind, GR_FACT_KINDS) == kind);
    return after == NULL ? facts->kind[kind].first : after->next_of_kind;
}

uint32_t gr_facts_fresh(
    struct gr_facts *facts, const struct gr_known **ret, uint32_t max, size_t bytes)
{
    uint32_t count = 0;
    size_t sum = 0;
    struct gr_known *known;
    while ((known = facts->fresh.first) != NULL && count < max && (count == 0 || sum < bytes)) {
        gr_assert(known->is_fresh);
        facts->fresh.first = known->next_fresh;
        if (facts->fresh.first == NULL)
            facts->fresh.last = NULL;
        known->is_fresh = false;
        ret[count++] = known;
        sum += known->size;
    }
    return count;
}

uint64_t gr_facts_digest(const struct gr_facts *facts)
{
    uint64_t digest = 0;
    for (uint32_t i = 0; i < GR_FACT_BUCKETS; i++)
        digest = digest * 0x100000001b3 + facts->bucket[i];
    return digest;
}

void gr_facts_deinit(struct gr_facts *facts)
{
    uint32_t count = 0;
    size_t bytes = 0;
    for (int kind = 1; kind <= GR_FACT_KINDS; kind++)
        for (struct gr_known *known = facts->kind[kind].first, *next; known != NULL; known = next) {
            count++;
            bytes += known->size;
            next = known->next_of_kind;
            gr_hook_memory(known->value, 0);
            gr_hook_memory(known, 0);
        }
    gr_assert(count == facts->map.count); // each hangs in the list of its kind
    gr_assert(bytes == facts->bytes);
    gr_map_deinit(&facts->map);
    *facts = (struct gr_facts){0};
}
