// Users and bucket properties as cluster metadata: reading and changing an entry of either type.
//
// An entry has an id and an encoded value. An empty value means that the entry does not exist.
#ifndef GR_API_REGISTRY_H
#define GR_API_REGISTRY_H

#include "core/members/catalog.h"
#include "core/members/facts.h"

enum { GR_REGISTRY_SHARDS = 256 };

// The highest version of an entry that was created without knowledge of the cluster (registry-4).
#define GR_REGISTRY_PROVISIONAL_MAX ((uint64_t)1 << 36)

struct gr_registry_change {
    uint64_t id;
    struct gr_bytes value;
    // Parts that the command has named, even if they had that value already. Each type defines the bits.
    uint32_t stated;
    uint64_t time_ms;
    // Random, and used by one process only. 0: the change replaces the whole entry (registry-2).
    uint64_t actor;
};

struct gr_registry_type {
    enum gr_fact_kind kind; // of the facts that hold whole entries
    // Appends the value that these cells of one entry stand for.
    void (*read)(struct gr_cells cells, struct gr_writer *out);
    // Changes the cells so that they stand for change->value. The other cells keep their dots.
    void (*write)(struct gr_catalog_change *cells, const struct gr_registry_change *change);
    // Appends the value of an entry that exists before its first change, or nothing. May be NULL.
    void (*preset)(uint64_t id, struct gr_writer *out);
    // Returns true if a new node may bring a provisional entry with this id. May be NULL.
    bool (*may_be_provisional)(uint64_t id);
};

uint32_t gr_registry_shard(uint64_t id);
// The shard of this type that the fact belongs to, or -1.
int gr_registry_shard_of(const struct gr_registry_type *type, enum gr_fact_kind kind, uint64_t key);
// Calls `visit` for each entry of the shard. The value is borrowed for the call.
void gr_registry_visit(const struct gr_registry_type *type, const struct gr_facts *facts,
    uint32_t shard, void (*visit)(void *host, uint64_t id, struct gr_bytes value), void *host);

// The facts that make a change, with their values in an arena. None: the metadata is full.
struct gr_registry_facts {
    struct gr_fact fact[2];
    uint32_t count;
};
struct gr_registry_facts gr_registry_change(const struct gr_registry_type *type,
    const struct gr_facts *facts, const struct gr_registry_change *change, struct gr_arena *arena);

#endif
