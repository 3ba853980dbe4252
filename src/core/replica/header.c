// The record cache, which lets most requests avoid a read of the store.
//
// An entry ("header") is the record as it was last written: its dots, expiry times and context, and
// also its values if they are small. The entry and its key are in one allocation, because the cost
// of a request here is the memory that it touches. A lookup returns a copy.
//
//   header-1  If a key has an entry, the entry equals the stored record, with either all its values
//       or none. The entry is updated in the step that emits the write of the record.
//
// Eviction uses the second-chance (CLOCK) algorithm of Corbato, 1968. The hand moves over the
// buckets of the hash map:
//
//   cached -> used: survives one pass of the hand -> not used since, and space is needed: evicted
//
// Owns: node->headers. Limits: header_bytes_max in total. An entry has at most SIBLINGS_MAX
// siblings and DOTS_MAX context dots. Hashes and sets are not cached.
#include "core/replica/replica.h"

#include <string.h>

enum {
    SIBLINGS_MAX = 16, // a header larger than this is not worth remembering
    DOTS_MAX = 16,
    VALUE_BYTES_MAX = UINT16_MAX,
    OMITTED_UNIT = 256, // of value_size in a bare header
    MAP_BYTES = 16,     // of the map and the allocator, for each
};

#define EXPIRES_MS_MAX ((INT64_C(1) << 46) - 1)

// A sibling, without what follows from its place.
struct small {
    struct gr_dot dot;
    struct gr_origin origin;
    uint64_t expires_ms : 46, renewed : 1, share : 1, value_size : 16;
};

struct header {
    struct gr_map_node link;
    uint16_t key_size;
    uint8_t bucket_size, siblings, vv, cloud;
    bool bare;
    bool touched : 1, used : 1; // asked for since the hand came by
    // The siblings; their touches, if there are any; dots of the context; key, bucket and values.
    _Alignas(8) uint8_t bytes[];
};

static struct gr_headers *headers_of(struct gr_node *node)
{
    return &node->headers;
}

static size_t touches_at(const struct header *header)
{
    return header->siblings * sizeof(struct small);
}

static size_t dots_at(const struct header *header)
{
    return touches_at(header) + header->touched * header->siblings * sizeof(gr_hybrid);
}

static size_t key_at(const struct header *header)
{
    return dots_at(header) + ((size_t)header->vv + header->cloud) * sizeof(struct gr_dot);
}

static size_t values_at(const struct header *header)
{
    return key_at(header) + header->key_size + header->bucket_size;
}

static size_t bytes_of(const struct header *header)
{
    size_t bytes = MAP_BYTES + sizeof *header + values_at(header);
    const struct small *small = (const void *)header->bytes;
    for (uint8_t i = 0; i < header->siblings && !header->bare; i++)
        bytes += small[i].value_size;
    return bytes;
}

static bool is_of(const struct header *header, const struct gr_key *key)
{
    const uint8_t *names = header->bytes + key_at(header);
    return header->key_size == key->key.size && header->bucket_size == key->bucket.size &&
           memcmp(names, key->key.data, key->key.size) == 0 &&
           memcmp(names + key->key.size, key->bucket.data, key->bucket.size) == 0;
}

static struct header *find(struct gr_node *node, const struct gr_key *key)
{
    for (struct gr_map_node *link = gr_map_first(&headers_of(node)->map, key->hash); link != NULL;
         link = gr_map_again(link))
        if (is_of(GR_CONTAINER(link, struct header, link), key))
            return GR_CONTAINER(link, struct header, link);
    return NULL;
}

static void forget(struct gr_node *node, struct header *header)
{
    struct gr_headers *headers = headers_of(node);
    gr_assert(headers->bytes >= bytes_of(header));
    headers->bytes -= bytes_of(header);
    gr_map_remove(&headers->map, &header->link);
    gr_hook_memory(header, 0);
}

void gr_header_forget(struct gr_node *node, const struct gr_key *key)
{
    struct header *header = find(node, key);
    if (header != NULL)
        forget(node, header);
}

void gr_headers_forget(struct gr_node *node)
{
    struct gr_headers *headers = headers_of(node);
    for (uint32_t i = 0; i < headers->map.bucket_count; i++)
        while (headers->map.bucket[i] != NULL)
            forget(node, GR_CONTAINER(headers->map.bucket[i], struct header, link));
    gr_assert(headers->bytes == 0 && headers->map.count == 0);
}

// ---- asking ----------------------------------------------------------------------------------

bool gr_header_find(struct gr_node *node, const struct gr_key *key, enum gr_header_values values,
    struct gr_record *ret)
{
    struct header *header = find(node, key);
    if (header == NULL || (values == GR_HEADER_WHOLE && header->bare))
        return false;
    bool bare = header->bare || values == GR_HEADER_BARE;
    header->used = true;
    // One copy of all but the names, which the siblings' values are taken from.
    const struct small *small = (const void *)header->bytes;
    struct gr_dot *dot = gr_arena_array(&node->scratch, struct gr_dot, header->vv + header->cloud);
    memcpy(dot, header->bytes + dots_at(header), key_at(header) - dots_at(header));
    struct gr_sibling *sibling =
        gr_arena_array(&node->scratch, struct gr_sibling, header->siblings);
    const uint8_t *value = header->bytes + values_at(header);
    const gr_hybrid *touch = (const void *)(header->bytes + touches_at(header));
    for (uint8_t i = 0; i < header->siblings; i++) {
        sibling[i] = (struct gr_sibling){.dot = small[i].dot,
            .origin = small[i].origin,
            .touch = header->touched ? touch[i] : 0,
            .expires.ms = small[i].expires_ms,
            .renewed = small[i].renewed,
            .share = small[i].share,
            .bare = bare && !small[i].share};
        if (!sibling[i].bare)
            sibling[i].value = gr_arena_copy(&node->scratch, gr_bytes(value, small[i].value_size));
        else
            sibling[i].omitted = (uint32_t)small[i].value_size * (header->bare ? OMITTED_UNIT : 1);
        value += header->bare ? 0 : small[i].value_size;
    }
    *ret = (struct gr_record){.sibling = header->siblings > 0 ? sibling : NULL,
        .count = header->siblings,
        .context = {.vv = header->vv > 0 ? dot : NULL,
            .cloud = header->cloud > 0 ? dot + header->vv : NULL,
            .vv_count = header->vv,
            .cloud_count = header->cloud}};
    return true;
}

// ---- remembering -----------------------------------------------------------------------------

// The hand goes on until there is room.
static void make_room(struct gr_node *node)
{
    struct gr_headers *headers = headers_of(node);
    while (headers->bytes > node->config.header_bytes_max) {
        gr_assert(headers->map.count > 0);
        headers->hand = headers->hand + 1 < headers->map.bucket_count ? headers->hand + 1 : 0;
        struct gr_map_node *link = headers->map.bucket[headers->hand], *next;
        for (; link != NULL; link = next) {
            next = link->next;
            struct header *header = GR_CONTAINER(link, struct header, link);
            if (header->used)
                header->used = false;
            else
                forget(node, header);
        }
    }
}

// Not too much, and what there is has a place in a header.
static bool is_small(const struct gr_record *stored, bool bare)
{
    const struct gr_context *context = &stored->context;
    if (stored->folder != NULL || stored->count > SIBLINGS_MAX ||
        context->vv_count + context->cloud_count > DOTS_MAX)
        return false;
    for (uint32_t i = 0; i < stored->count; i++) {
        int64_t expires = stored->sibling[i].expires.ms;
        if (expires < 0 || expires > EXPIRES_MS_MAX || (bare && stored->sibling[i].share))
            return false;
    }
    return true;
}

static void write_head(
    struct header *ret, const struct gr_key *key, const struct gr_record *stored, bool bare)
{
    bool touched = false;
    for (uint32_t i = 0; i < stored->count; i++)
        touched |= stored->sibling[i].touch != 0;
    *ret = (struct header){.key_size = (uint16_t)key->key.size,
        .touched = touched,
        .bucket_size = (uint8_t)key->bucket.size,
        .siblings = (uint8_t)stored->count,
        .vv = (uint8_t)stored->context.vv_count,
        .cloud = (uint8_t)stored->context.cloud_count,
        .bare = bare};
}

// What is behind the head.
static void pack(struct header *header, const struct gr_key *key, const struct gr_record *stored)
{
    const struct gr_context *context = &stored->context;
    bool bare = header->bare;
    struct small *small = (void *)header->bytes;
    gr_hybrid *touch = (void *)(header->bytes + touches_at(header));
    uint8_t *value = header->bytes + values_at(header);
    for (uint32_t i = 0; i < stored->count; i++) {
        const struct gr_sibling *sibling = &stored->sibling[i];
        small[i] = (struct small){.dot = sibling->dot,
            .origin = sibling->origin,
            .expires_ms = (uint64_t)sibling->expires.ms,
            .value_size = (uint16_t)(bare ? (sibling->value.size + sibling->omitted) / OMITTED_UNIT
                                          : sibling->value.size),
            .renewed = sibling->renewed,
            .share = sibling->share};
        if (header->touched)
            touch[i] = sibling->touch;
        if (bare || small[i].value_size == 0)
            continue;
        memcpy(value, sibling->value.data, sibling->value.size);
        value += small[i].value_size;
    }
    uint8_t *dots = header->bytes + dots_at(header);
    if (context->vv_count > 0)
        memcpy(dots, context->vv, context->vv_count * sizeof *context->vv);
    dots += context->vv_count * sizeof *context->vv;
    if (context->cloud_count > 0)
        memcpy(dots, context->cloud, context->cloud_count * sizeof *context->cloud);
    uint8_t *names = header->bytes + key_at(header);
    memcpy(names, key->key.data, key->key.size);
    memcpy(names + key->key.size, key->bucket.data, key->bucket.size);
}

void gr_header_remember(
    struct gr_node *node, const struct gr_key *key, const struct gr_record *stored)
{
    struct gr_headers *headers = headers_of(node);
    struct header *header = find(node, key);
    size_t value_max = GR_MIN(node->config.header_value_max, (size_t)VALUE_BYTES_MAX);
    bool bare = !gr_record_complete(stored) || gr_record_value_bytes(stored) > value_max;
    bool small = is_small(stored, bare);
    struct header head;
    write_head(&head, key, stored, bare);
    size_t held = sizeof head + values_at(&head) + (bare ? 0 : gr_record_value_bytes(stored));
    size_t bytes = MAP_BYTES + held;
    if (header != NULL && (!small || bytes_of(header) != bytes)) {
        forget(node, header);
        header = NULL;
    }
    if (!small)
        return;
    // What is written again counts as asked for; what is new has yet to be.
    bool new = header == NULL;
    head.used = !new;
    if (new)
        header = gr_hook_memory(NULL, held);
    head.link = new ? head.link : header->link;
    *header = head;
    pack(header, key, stored);
    if (!new)
        return;
    gr_map_insert(&headers->map, &header->link, key->hash);
    headers->bytes += bytes;
    make_room(node);
}
