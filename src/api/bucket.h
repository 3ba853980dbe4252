// Bucket properties: quorums, conflict resolution and a default TTL.
#ifndef GR_API_BUCKET_H
#define GR_API_BUCKET_H

#include "api/registry.h"
#include "base/bytes.h"
#include "base/map.h"
#include "core/request.h"
#include "wire/param.h"

enum {
    GR_BUCKETS_MAX = 1000, // that have properties
    GR_BUCKET_FACT_BYTES = 512,
};

// The numbers are stored: append only.
enum gr_prop {
    GR_PROP_R,
    GR_PROP_W,
    GR_PROP_RW, // R and W of a delete
    GR_PROP_PR,
    GR_PROP_PW,
    GR_PROP_DW,
    GR_PROP_ALLOW_MULT,
    GR_PROP_LAST_WRITE_WINS,
    GR_PROP_BASIC_QUORUM,
    GR_PROP_NOTFOUND_OK,
    GR_PROP_TTL, // in seconds; 0: none
    GR_PROP_TTL_RENEW,
    GR_PROP_COUNT
};

// Zeroed, no property is set.
struct gr_props {
    uint16_t set;  // a bit for each enum gr_prop
    uint16_t ones; // likewise: the quorum was given as the word "one" (bucket-5)
    uint32_t value[GR_PROP_COUNT];
};

static inline bool gr_props_has(const struct gr_props *props, enum gr_prop prop)
{
    return props->set >> prop & 1;
}

static inline uint32_t gr_props_get(
    const struct gr_props *props, enum gr_prop prop, uint32_t otherwise)
{
    return gr_props_has(props, prop) ? props->value[prop] : otherwise;
}

static inline void gr_props_put(struct gr_props *props, enum gr_prop prop, uint32_t value)
{
    props->set |= (uint16_t)(1U << prop);
    props->value[prop] = value;
}

// Concurrent writes are resolved by their timestamps, and reads return one value.
static inline bool gr_props_keep_latest(const struct gr_props *props)
{
    return !gr_props_get(props, GR_PROP_ALLOW_MULT, true) ||
           gr_props_get(props, GR_PROP_LAST_WRITE_WINS, false);
}

const char *gr_prop_name(enum gr_prop prop);
enum gr_prop gr_prop_find(struct gr_bytes name); // GR_PROP_COUNT: there is none
// Sets a property from its text, or unsets it for "default". `n` is the replication factor.
// Returns NULL, or the allowed values in words; *props is untouched then.
const char *gr_prop_read(
    struct gr_props *props, enum gr_prop prop, struct gr_bytes text, uint8_t n);
// A quorum as a request has it.
uint8_t gr_prop_replicas(uint32_t quorum, uint8_t n);
// `base`, with the properties that `over` sets.
struct gr_props gr_props_overlay(const struct gr_props *base, const struct gr_props *over);
// Gives the request the quorums and the TTL that it does not have itself. True: it may create a key
// without a TTL although the bucket has one, because it cannot carry an expiry time.
bool gr_props_apply(
    const struct gr_props *props, uint8_t n, struct gr_wall now, struct gr_request *request);

// Returns NULL, or the reason why a bucket cannot have that name.
const char *gr_bucket_check_name(struct gr_bytes name);

// ---- all buckets that have properties ---------------------------------------------------------

// As an entry of the cluster metadata. `stated` of a change has a bit for each enum gr_prop.
extern const struct gr_registry_type gr_bucket_registry;
uint64_t gr_bucket_id(struct gr_bytes name);
void gr_bucket_encode(struct gr_writer *out, struct gr_bytes name, const struct gr_props *props);

// Zeroed, it is empty.
struct gr_buckets {
    struct gr_map by_id;
};
void gr_buckets_take(struct gr_buckets *buckets, uint64_t id, struct gr_bytes value);
void gr_buckets_reload(struct gr_buckets *buckets, const struct gr_facts *facts, uint32_t shard);
void gr_buckets_load(struct gr_buckets *buckets, const struct gr_facts *facts); // takes all
void gr_buckets_visit(const struct gr_buckets *buckets,
    void (*visit)(void *host, struct gr_bytes name, const struct gr_props *props), void *host);
void gr_buckets_deinit(struct gr_buckets *buckets);
// Never NULL. Valid until the next gr_buckets_take.
const struct gr_props *gr_buckets_find(const struct gr_buckets *buckets, struct gr_bytes name);

#endif
