// Compares the keys of a restore or an import with those that the cluster already has.
//
//   existing-1  Two keys are equal if they have the same type and values. TTLs and timestamps are ignored. Of a list
//       only the order of the values counts, because an import gives its elements new positions.
//   existing-2  A key that the cluster does not have is not different.
//
// Owns: the digests of the keys that have not been compared yet.
#include <stdlib.h>

#include "base/hash.h"
#include "bin/backup/transfer.h"

enum { SHOWN = 20, BATCH_KEYS = 256 };
enum side { IN_SOURCE, IN_CLUSTER };

struct element {
    uint64_t rank;
    uint8_t name[24]; // its beginning
    uint64_t digest;
};

static int by_position(const void *a, const void *b)
{
    const struct element *first = a, *second = b;
    if (first->rank != second->rank)
        return first->rank < second->rank ? -1 : 1;
    return memcmp(first->name, second->name, sizeof first->name);
}

static uint64_t digest_of_list(struct gr_existing *existing, const struct gr_backup_entry *part)
{
    struct gr_writer *list = &existing->list;
    uint64_t digest = 0;
    if (!part->continues)
        gr_writer_clear(list);
    for (const struct gr_item *item = part->item; item < part->item + part->count; item++) {
        struct element element = {.rank = item->rank, .digest = gr_hash64(item->value, 0)};
        if (item->name.size > 0)
            memcpy(element.name, item->name.data, GR_MIN(item->name.size, sizeof element.name));
        gr_write_bytes(list, gr_bytes(&element, sizeof element));
    }
    if (part->has_more || list->size == 0)
        return 0;
    const struct element *element = (const struct element *)list->data;
    qsort(list->data, list->size / sizeof *element, sizeof *element, by_position);
    for (size_t i = 0; i < list->size / sizeof *element; i++)
        digest = gr_hash64(gr_bytes(&element[i].digest, sizeof digest), digest);
    return digest;
}

// existing-1. The digests of all parts add up to that of the key.
static void add_digest(struct gr_existing *existing, struct gr_keyset_item *item, enum side side,
    const struct gr_backup_entry *part)
{
    uint64_t *sum = &item->number[side];
    struct gr_wall now = gr_target_now(existing->target);
    *sum = part->continues ? *sum : part->type;
    item->flags |= (uint8_t)(!part->has_more << side);
    if (part->type == GR_TYPE_LIST) {
        *sum += digest_of_list(existing, part);
        return;
    }
    for (uint32_t i = 0; i < part->count; i++) {
        if (part->type != GR_TYPE_STRING)
            *sum +=
                gr_hash64(part->item[i].value, gr_hash64(part->item[i].name, part->item[i].rank));
        else if (!gr_sibling_due(&part->sibling[i], now))
            *sum += gr_hash64(part->sibling[i].value, part->sibling[i].has_metadata);
    }
}

void gr_existing_init(struct gr_existing *existing, struct gr_target *target)
{
    *existing = (struct gr_existing){.target = target};
    gr_writer_init(&existing->list, SIZE_MAX / 2);
}

void gr_existing_deinit(struct gr_existing *existing)
{
    gr_keyset_clear(&existing->keys);
    gr_writer_deinit(&existing->list);
}

void gr_existing_add(struct gr_existing *existing, const struct gr_backup_entry *part)
{
    struct gr_keyset_item *item = gr_keyset_add(&existing->keys, part->bucket, part->key);
    item->flags = 0;
    add_digest(existing, item, IN_SOURCE, part);
    existing->is_inside_key = part->has_more;
}

static int on_entry(void *host, const struct gr_backup_entry *part)
{
    struct gr_existing *existing = host;
    struct gr_key key = gr_key_make(part->bucket, part->key);
    struct gr_keyset_item *item = gr_keyset_find(&existing->keys, &key);
    if (item != NULL)
        add_digest(existing, item, IN_CLUSTER, part);
    return GR_EXIT_OK;
}

int gr_existing_compare(struct gr_existing *existing, uint64_t *different)
{
    struct gr_walk walk = {.target = existing->target, .to = {on_entry, existing}};
    struct gr_keyset *keys = &existing->keys;
    int code = GR_EXIT_OK;
    if (existing->is_inside_key)
        return GR_EXIT_OK;
    for (struct gr_keyset_item *at = gr_keyset_next(keys, NULL);
        at != NULL && code == GR_EXIT_OK;) {
        struct gr_key key[BATCH_KEYS];
        uint32_t count = 0;
        for (; at != NULL && count < BATCH_KEYS; at = gr_keyset_next(keys, at))
            key[count++] = at->key;
        code = gr_walk_keys(&walk, key, count);
    }
    for (struct gr_keyset_item *at = NULL;
        code == GR_EXIT_OK && (at = gr_keyset_next(keys, at)) != NULL;) {
        bool is_in_both = at->flags == (1 << IN_SOURCE | 1 << IN_CLUSTER); // existing-2
        if (is_in_both && at->number[IN_SOURCE] != at->number[IN_CLUSTER] && ++*different <= SHOWN)
            gr_report(0, "the cluster has another value for the %s",
                gr_report_key(at->key.bucket, at->key.key));
    }
    gr_keyset_clear(keys);
    return code;
}
