// Bucket properties, their encoding in cluster metadata, and their effect on requests.
//
// A bucket exists as soon as a key is written to it. Only its properties are cluster metadata. The
// node that receives a request applies them, so the core needs no table of buckets.
//
//   bucket-1  A property that is not set follows the cluster's settings.
//   bucket-2  A quorum or a TTL of the request takes precedence over that of its bucket.
//   bucket-3  A quorum never exceeds the replication factor, which may have been lowered since.
//   bucket-4  A property that this release does not know is skipped.
//   bucket-5  Riak's clients expect to read the quorum "one" as that word. The spelling is stored like an
//       unknown property, so earlier releases skip it.
//   bucket-6  Each property is one field of a catalog, so concurrent changes of different properties all
//       apply. Of concurrent values of one property, the latest wins.
//
// Owns: the entries of a table. Limits: GR_BUCKETS_MAX.
#include "api/bucket.h"

#include "api/text.h"
#include "base/hash.h"
#include "wire/resp.h"

enum { FORMAT = 1, PROP_ONES = 255 };
static_assert(GR_PROP_COUNT <= 16, "struct gr_props has 16 bits for them");
#define TTL_S_MAX UINT32_C(3153600000) // 100 years

static const char *const names[GR_PROP_COUNT] = {"r", "w", "rw", "pr", "pw", "dw", "allow_mult",
    "last_write_wins", "basic_quorum", "notfound_ok", "ttl", "ttl_renew"};

// ---- one property ----------------------------------------------------------------------------

const char *gr_prop_name(enum gr_prop prop)
{
    gr_assert(prop < GR_PROP_COUNT);
    return names[prop];
}

enum gr_prop gr_prop_find(struct gr_bytes name)
{
    enum gr_prop prop = 0;
    while (prop < GR_PROP_COUNT && !gr_text_is(name, names[prop]))
        prop++;
    return prop;
}

static bool fits(enum gr_prop prop, int64_t value, uint8_t n)
{
    if (prop == GR_PROP_TTL)
        return value >= 0 && value <= TTL_S_MAX;
    if (prop > GR_PROP_DW)
        return value == 0 || value == 1;
    bool by_site = prop <= GR_PROP_RW;
    return (value >= by_site && value <= n) ||
           (value >= GR_QUORUM_MAJORITY && value <= (by_site ? GR_QUORUM_EACH : GR_QUORUM_ALL));
}

// A number of seconds, or a duration of whole seconds. -1: the text is neither.
static int64_t read_ttl(struct gr_bytes text)
{
    static const struct gr_param duration = {GR_PARAM_RANGE(DURATION, 0, INT64_MAX)};
    int64_t number = -1;
    if (gr_decimal_read(text, &number))
        return number;
    return gr_param_parse_bytes(&duration, text, &number) && number % 1000 == 0 ? number / 1000
                                                                                : -1;
}

// -1: the text is no value of that property.
static int64_t read_value(enum gr_prop prop, struct gr_bytes text)
{
    static const struct gr_param quorum = {GR_PARAM_RANGE(QUORUM, 0, GR_REPLICAS_MAX)};
    int64_t number = -1;
    if (prop == GR_PROP_TTL)
        return read_ttl(text);
    if (prop > GR_PROP_DW)
        return gr_text_is(text, "true") ? 1 : gr_text_is(text, "false") ? 0 : -1;
    return gr_param_parse_bytes(&quorum, text, &number) ? number : -1;
}

const char *gr_prop_read(struct gr_props *props, enum gr_prop prop, struct gr_bytes text, uint8_t n)
{
    gr_assert(prop < GR_PROP_COUNT);
    int64_t value = read_value(prop, text);
    if (gr_text_is(text, "default"))
        props->set &= ~(1u << prop);
    else if (fits(prop, value, n))
        gr_props_put(props, prop, (uint32_t)value);
    else if (prop == GR_PROP_TTL)
        return "a whole number of seconds, at most 100 years, or 0 for no TTL";
    else if (prop > GR_PROP_DW)
        return "true or false";
    else if (prop > GR_PROP_RW)
        return "a number from 0 to the replication factor, or one, quorum, all or default";
    else
        return "a number from 1 to the replication factor, or one, quorum, all, local, each or "
               "default";
    props->ones &= (uint16_t)~(1U << prop);
    props->ones |= (uint16_t)((unsigned)gr_text_is(text, "one") << prop);
    return NULL;
}

// bucket-3.
uint8_t gr_prop_replicas(uint32_t quorum, uint8_t n)
{
    return quorum == GR_QUORUM_MAJORITY ? n / 2 + 1 : gr_quorum_cut((uint8_t)quorum, n);
}

// ---- requests --------------------------------------------------------------------------------

struct gr_props gr_props_overlay(const struct gr_props *base, const struct gr_props *over)
{
    struct gr_props both = *base;
    for (enum gr_prop prop = 0; over->set != 0 && prop < GR_PROP_COUNT; prop++)
        if (gr_props_has(over, prop))
            gr_props_put(&both, prop, over->value[prop]);
    return both;
}

// bucket-1, bucket-2. A quorum of 0 in a request is the cluster's.
static void inherit(uint8_t *quorum, const struct gr_props *props, enum gr_prop prop, uint8_t n)
{
    if (*quorum == 0)
        *quorum = gr_prop_replicas(gr_props_get(props, prop, 0), n);
}

bool gr_props_apply(
    const struct gr_props *props, uint8_t n, struct gr_wall now, struct gr_request *request)
{
    bool updates = request->op == GR_OP_UPDATE;
    enum gr_verb verb = request->verb;
    request->inherited = (request->w | request->pw | request->dw) == 0 && request->timeout.ns == 0;
    if (updates ? verb == GR_VERB_DELETE : request->remove) {
        inherit(&request->r, props, GR_PROP_RW, n);
        inherit(&request->w, props, GR_PROP_RW, n);
    }
    inherit(&request->r, props, GR_PROP_R, n);
    inherit(&request->w, props, GR_PROP_W, n);
    inherit(&request->pr, props, GR_PROP_PR, n);
    inherit(&request->pw, props, GR_PROP_PW, n);
    inherit(&request->dw, props, GR_PROP_DW, n);
    int64_t ttl_s = gr_props_get(props, GR_PROP_TTL, 0);
    if (ttl_s == 0)
        return false;
    if (updates ? verb == GR_VERB_SET && !request->keep_ttl
                : request->op == GR_OP_PUT && !request->remove) {
        request->expires.ms =
            request->expires.ms != 0 ? request->expires.ms : now.ms + 1000 * ttl_s;
        return false;
    }
    return updates && gr_verb_may_create(verb);
}

const char *gr_bucket_check_name(struct gr_bytes name)
{
    if (name.size == 0 || name.size > GR_BUCKET_BYTES_MAX)
        return gr_err_info(GR_ERR_LIMIT_BUCKET)->text;
    if (gr_bytes_equal(name, gr_bytes_text("db0")))
        return "the bucket name db0 is reserved; Redis database 0 is the bucket 'default'";
    if (gr_bucket_is_hidden(name))
        return "the bucket name '" GR_BUCKET_HIDDEN "' is reserved";
    return NULL;
}

// ---- the table -------------------------------------------------------------------------------

struct entry {
    struct gr_map_node link; // first
    struct gr_props props;
    size_t name_size;
    uint8_t name[];
};

uint64_t gr_bucket_id(struct gr_bytes name)
{
    return gr_hash64(name, 0);
}

void gr_bucket_encode(struct gr_writer *out, struct gr_bytes name, const struct gr_props *props)
{
    gr_write_u8(out, FORMAT);
    gr_write_block(out, name);
    for (enum gr_prop prop = 0; prop < GR_PROP_COUNT; prop++) {
        if (gr_props_has(props, prop)) {
            gr_write_u8(out, (uint8_t)prop);
            gr_write_varint(out, props->value[prop]);
        }
    }
    if (props->ones != 0) {
        gr_write_u8(out, PROP_ONES);
        gr_write_varint(out, props->ones);
    }
}

// A value that cannot be decoded sets no property.
static struct gr_props decode(uint64_t id, struct gr_bytes value)
{
    struct gr_props props = {0};
    struct gr_reader in = gr_reader_of(value);
    bool good =
        gr_read_u8(&in) == FORMAT && gr_bucket_id(gr_read_block(&in, GR_BUCKET_BYTES_MAX)) == id;
    while (good && gr_reader_left(&in) > 0) {
        enum gr_prop prop = gr_read_u8(&in);
        uint64_t number = gr_read_varint(&in);
        if ((unsigned)prop == PROP_ONES)
            props.ones = (uint16_t)number;
        if (prop >= GR_PROP_COUNT) // bucket-4
            continue;
        good = number <= UINT32_MAX && fits(prop, (int64_t)number, GR_REPLICAS_MAX);
        gr_props_put(&props, prop, (uint32_t)number);
    }
    return good && gr_reader_done(&in) ? props : (struct gr_props){0};
}

// Of a value that decode accepts.
static struct gr_bytes name_of(struct gr_bytes value)
{
    struct gr_reader in = gr_reader_of(value);
    (void)gr_read_u8(&in);
    return gr_read_block(&in, GR_BUCKET_BYTES_MAX);
}

static void copy_prop(struct gr_props *to, const struct gr_props *from, enum gr_prop prop)
{
    uint16_t bit = (uint16_t)(1U << prop);
    to->set = (uint16_t)((to->set & ~bit) | (from->set & bit));
    to->ones = (uint16_t)((to->ones & ~bit) | (from->ones & bit));
    to->value[prop] = gr_props_get(from, prop, 0);
}

// bucket-6. A cell has the time of its change, and then a bucket with only that property.
static struct gr_props merge_cells(struct gr_cells cells, struct gr_bytes *ret_name)
{
    struct gr_props props = {};
    uint64_t latest_ms[GR_PROP_COUNT] = {};
    for (uint32_t i = 0; i < cells.count; i++) {
        enum gr_prop prop = cells.cell[i].field;
        struct gr_reader in = gr_reader_of(cells.cell[i].value);
        uint64_t time_ms = gr_read_varint(&in);
        struct gr_bytes value = gr_read_bytes(&in, gr_reader_left(&in));
        struct gr_props one = decode(cells.cell[i].id, value);
        if (prop >= GR_PROP_COUNT || !gr_props_has(&one, prop) || time_ms < latest_ms[prop])
            continue;
        latest_ms[prop] = time_ms;
        copy_prop(&props, &one, prop);
        *ret_name = name_of(value);
    }
    // Only concurrent changes can set both.
    if (gr_props_get(&props, GR_PROP_ALLOW_MULT, false) &&
        gr_props_get(&props, GR_PROP_LAST_WRITE_WINS, false))
        copy_prop(&props, &(struct gr_props){}, GR_PROP_LAST_WRITE_WINS);
    return props;
}

static void read_cells(struct gr_cells cells, struct gr_writer *out)
{
    struct gr_bytes name = {};
    struct gr_props props = merge_cells(cells, &name);
    gr_bucket_encode(out, name, &props);
}

static void write_cells(struct gr_catalog_change *cells, const struct gr_registry_change *change)
{
    struct gr_bytes name;
    struct gr_props before = merge_cells(cells->before, &name);
    struct gr_props after = decode(change->id, change->value);
    struct gr_writer value;
    gr_writer_init(&value, 2 * (size_t)GR_BUCKET_FACT_BYTES);
    for (enum gr_prop prop = 0; prop < GR_PROP_COUNT; prop++) {
        struct gr_props was = {}, is = {};
        copy_prop(&was, &before, prop);
        copy_prop(&is, &after, prop);
        if (is.set != 0 && !(change->stated >> prop & 1) && memcmp(&was, &is, sizeof is) == 0)
            continue;
        gr_catalog_remove(cells, gr_cells_of_field(cells->before, prop));
        if (is.set == 0)
            continue;
        gr_writer_clear(&value);
        gr_write_varint(&value, change->time_ms);
        gr_bucket_encode(&value, name_of(change->value), &is);
        gr_assert(!value.bad);
        (void)gr_catalog_add(cells, prop, gr_writer_bytes(&value), NULL);
    }
    gr_writer_deinit(&value);
}

const struct gr_registry_type gr_bucket_registry = {
    .kind = GR_FACT_BUCKET, .read = read_cells, .write = write_cells};

void gr_buckets_take(struct gr_buckets *buckets, uint64_t id, struct gr_bytes value)
{
    struct gr_map_node *old = gr_map_first(&buckets->by_id, id);
    if (old != NULL) {
        gr_map_remove(&buckets->by_id, old);
        gr_hook_memory(old, 0);
    }
    struct gr_props props = decode(id, value);
    if (props.set == 0)
        return;
    struct gr_bytes name = name_of(value);
    struct entry *entry = gr_hook_memory(NULL, sizeof *entry + name.size);
    entry->props = props;
    entry->name_size = name.size;
    if (name.size > 0)
        memcpy(entry->name, name.data, name.size);
    gr_map_insert(&buckets->by_id, &entry->link, id);
}

static void take(void *buckets, uint64_t id, struct gr_bytes value)
{
    gr_buckets_take(buckets, id, value);
}

void gr_buckets_reload(struct gr_buckets *buckets, const struct gr_facts *facts, uint32_t shard)
{
    for (uint32_t i = 0; i < buckets->by_id.bucket_count; i++) {
        for (const struct gr_map_node *at = buckets->by_id.bucket[i], *next; at != NULL;
            at = next) {
            next = at->next;
            if (gr_registry_shard(at->hash) == shard)
                gr_buckets_take(buckets, at->hash, gr_bytes(NULL, 0));
        }
    }
    gr_registry_visit(&gr_bucket_registry, facts, shard, take, buckets);
}

void gr_buckets_load(struct gr_buckets *buckets, const struct gr_facts *facts)
{
    for (uint32_t shard = 0; shard < GR_REGISTRY_SHARDS; shard++)
        gr_buckets_reload(buckets, facts, shard);
}

void gr_buckets_visit(const struct gr_buckets *buckets,
    void (*visit)(void *host, struct gr_bytes name, const struct gr_props *props), void *host)
{
    for (uint32_t i = 0; i < buckets->by_id.bucket_count; i++) {
        for (const struct gr_map_node *at = buckets->by_id.bucket[i]; at != NULL; at = at->next) {
            const struct entry *entry = (const struct entry *)at;
            visit(host, gr_bytes(entry->name, entry->name_size), &entry->props);
        }
    }
}

void gr_buckets_deinit(struct gr_buckets *buckets)
{
    for (uint32_t i = 0; i < buckets->by_id.bucket_count; i++)
        while (buckets->by_id.bucket[i] != NULL)
            gr_buckets_take(buckets, buckets->by_id.bucket[i]->hash, gr_bytes(NULL, 0));
    gr_map_deinit(&buckets->by_id);
}

const struct gr_props *gr_buckets_find(const struct gr_buckets *buckets, struct gr_bytes name)
{
    static const struct gr_props none;
    const struct gr_map_node *link =
        buckets->by_id.count == 0 ? NULL : gr_map_first(&buckets->by_id, gr_bucket_id(name));
    return link == NULL ? &none : &((const struct entry *)link)->props;
}
