// Users and bucket properties as cluster metadata. See registry.h.
//
//   registry-1  The entries of a type are spread over catalogs by their ids. Each catalog is one fact,
//       so a change sends and merges only a small part of them.
//   registry-2  Before the switchover to peer protocol 9, and in the data of earlier releases, an entry is
//       one fact, and its latest version wins.
//   registry-3  Such a fact counts as a change of the catalog whose dot follows from its id and its
//       version. All nodes therefore derive the same cells from it, and nothing has to be migrated.
//   registry-4  A provisional entry is ignored if the catalog already has an entry with its id. The
//       deletion of such an id leaves an empty whole entry, which beats every provisional one.
//   registry-5  The first change of a preset entry begins with the same cells on every node, so concurrent
//       first changes merge like any others.
//
// Owns nothing. Limits: a change may grow a catalog to GROWTH_BYTES_MAX, which leaves room for merges.
#include "api/registry.h"

enum { GROWTH_BYTES_MAX = GR_CATALOG_BYTES_MAX / 4, TIE_BITS = 16 };

uint32_t gr_registry_shard(uint64_t id)
{
    return id % GR_REGISTRY_SHARDS;
}

static uint64_t key_of(const struct gr_registry_type *type, uint32_t shard)
{
    return (uint64_t)type->kind * GR_REGISTRY_SHARDS + shard;
}

int gr_registry_shard_of(const struct gr_registry_type *type, enum gr_fact_kind kind, uint64_t key)
{
    bool belongs =
        kind == GR_FACT_CATALOG ? key / GR_REGISTRY_SHARDS == type->kind : kind == type->kind;
    return belongs ? (int)gr_registry_shard(key) : -1;
}

// registry-3. The counter sorts like gr_fact_compare.
static struct gr_catalog convert(
    const struct gr_registry_type *type, struct gr_fact fact, struct gr_arena *arena)
{
    static const struct gr_catalog empty;
    uint64_t version = GR_MIN(fact.version, GR_FACT_VERSION_MAX >> TIE_BITS);
    struct gr_catalog_dot dot = {fact.key, version << TIE_BITS | fact.hash >> (64 - TIE_BITS)};
    struct gr_catalog_change cells = gr_catalog_begin(arena, &empty, fact.key, dot);
    type->write(
        &cells, &(struct gr_registry_change){
                    .id = fact.key, .value = fact.value, .stated = UINT32_MAX, .time_ms = version});
    return gr_catalog_end(&cells);
}

static struct gr_catalog catalog_of(const struct gr_registry_type *type,
    const struct gr_facts *facts, uint32_t shard, struct gr_arena *arena)
{
    struct gr_catalog catalog = {};
    const struct gr_known *known = gr_facts_find(facts, GR_FACT_CATALOG, key_of(type, shard));
    if (known != NULL) // gr_facts_take has checked it.
        gr_assert(gr_catalog_decode(gr_bytes(known->value, known->size), arena, &catalog));
    for (known = NULL; (known = gr_facts_next(facts, type->kind, known)) != NULL;) {
        if (gr_registry_shard(known->key) != shard)
            continue;
        if (known->version <= GR_REGISTRY_PROVISIONAL_MAX &&
            gr_catalog_entry(&catalog, known->key).count > 0)
            continue; // registry-4
        struct gr_catalog whole = convert(type, gr_known_fact(known), arena);
        catalog = gr_catalog_merge(arena, &catalog, &whole);
    }
    return catalog;
}

void gr_registry_visit(const struct gr_registry_type *type, const struct gr_facts *facts,
    uint32_t shard, void (*visit)(void *host, uint64_t id, struct gr_bytes value), void *host)
{
    struct gr_arena arena = {};
    struct gr_writer value;
    gr_writer_init(&value, GR_FACT_BYTES_MAX);
    struct gr_catalog catalog = catalog_of(type, facts, shard, &arena);
    for (uint32_t at = 0; at < catalog.cells.count;) {
        uint64_t id = catalog.cells.cell[at].id;
        struct gr_cells entry = gr_catalog_entry(&catalog, id);
        gr_writer_clear(&value);
        type->read(entry, &value);
        visit(host, id, gr_writer_bytes(&value));
        at += entry.count;
    }
    gr_writer_deinit(&value);
    gr_arena_deinit(&arena);
}

// registry-5.
static void add_preset(const struct gr_registry_type *type, uint64_t id, struct gr_catalog *catalog,
    struct gr_arena *arena)
{
    struct gr_writer value;
    gr_writer_init(&value, GR_FACT_BYTES_MAX);
    if (type->preset != NULL && gr_catalog_entry(catalog, id).count == 0)
        type->preset(id, &value);
    if (value.size > 0) {
        struct gr_catalog preset =
            convert(type, gr_fact_make(type->kind, id, 1, gr_writer_bytes(&value)), arena);
        *catalog = gr_catalog_merge(arena, catalog, &preset);
    }
    gr_writer_deinit(&value);
}

// registry-2.
static struct gr_fact whole_entry(const struct gr_registry_type *type, const struct gr_known *known,
    const struct gr_registry_change *change, struct gr_arena *arena)
{
    uint64_t version = GR_MAX(change->time_ms, known != NULL ? known->version + 1 : 1);
    return gr_fact_make(type->kind, change->id, GR_MIN(version, GR_FACT_VERSION_MAX),
        gr_arena_copy(arena, change->value));
}

struct gr_registry_facts gr_registry_change(const struct gr_registry_type *type,
    const struct gr_facts *facts, const struct gr_registry_change *change, struct gr_arena *arena)
{
    const struct gr_known *whole = gr_facts_find(facts, type->kind, change->id);
    if (change->actor == 0)
        return (struct gr_registry_facts){{whole_entry(type, whole, change, arena)}, 1};
    uint32_t shard = gr_registry_shard(change->id);
    struct gr_catalog catalog = catalog_of(type, facts, shard, arena);
    add_preset(type, change->id, &catalog, arena);
    struct gr_catalog_dot dot = {change->actor, gr_catalog_counter(&catalog, change->actor) + 1};
    struct gr_catalog_change cells = gr_catalog_begin(arena, &catalog, change->id, dot);
    type->write(&cells, change);
    struct gr_catalog changed = gr_catalog_end(&cells);
    struct gr_registry_facts made = {};
    struct gr_writer value;
    gr_writer_init(&value, change->value.size > 0 ? GROWTH_BYTES_MAX : GR_CATALOG_BYTES_MAX);
    gr_catalog_encode(&value, &changed);
    if (!value.bad)
        made.fact[made.count++] = gr_fact_make(
            GR_FACT_CATALOG, key_of(type, shard), 1, gr_arena_copy(arena, gr_writer_bytes(&value)));
    // The password hashes of a deleted user must not stay in the metadata.
    bool needs_marker = whole != NULL ? whole->size > 0
                                      : type->may_be_provisional != NULL &&
                                            type->may_be_provisional(change->id); // registry-4
    if (!value.bad && change->value.size == 0 && needs_marker)
        made.fact[made.count++] = whole_entry(type, whole, change, arena);
    gr_writer_deinit(&value);
    return made;
}
