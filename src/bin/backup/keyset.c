// A hash table and a list of copied keys.
#include "bin/backup/keyset.h"

static size_t size_of(const struct gr_key *key)
{
    return sizeof(struct gr_keyset_item) + key->bucket.size + key->key.size;
}

struct gr_keyset_item *gr_keyset_find(const struct gr_keyset *set, const struct gr_key *key)
{
    for (struct gr_map_node *at = gr_map_first(&set->map, key->hash); at != NULL;
        at = gr_map_again(at))
        if (gr_key_equal(&((struct gr_keyset_item *)at)->key, key))
            return (struct gr_keyset_item *)at;
    return NULL;
}

void gr_keyset_append(struct gr_keyset *set, struct gr_keyset_item *item, struct gr_bytes data)
{
    if (data.size == 0)
        return;
    gr_assert(data.size <= UINT32_MAX - item->data_size);
    item->data = gr_hook_memory(item->data, item->data_size + data.size);
    memcpy(item->data + item->data_size, data.data, data.size);
    item->data_size += (uint32_t)data.size;
    set->bytes += data.size;
}

struct gr_keyset_item *gr_keyset_add(
    struct gr_keyset *set, struct gr_bytes bucket, struct gr_bytes key)
{
    struct gr_key wanted = gr_key_make(bucket, key);
    struct gr_keyset_item *item = gr_keyset_find(set, &wanted);
    if (item != NULL)
        return item;
    item = gr_hook_memory(NULL, size_of(&wanted));
    *item = (struct gr_keyset_item){.key = wanted};
    item->key.bucket.data = memcpy(item->bytes, bucket.data, bucket.size);
    item->key.key.data = item->bytes + bucket.size;
    if (key.size > 0)
        memcpy(item->bytes + bucket.size, key.data, key.size);
    gr_map_insert(&set->map, &item->by_hash, wanted.hash);
    gr_list_append(&set->order, &item->link);
    set->bytes += size_of(&wanted);
    return item;
}

struct gr_keyset_item *gr_keyset_next(
    const struct gr_keyset *set, const struct gr_keyset_item *item)
{
    struct gr_list_node *link = item == NULL ? set->order.first : item->link.after;
    return link == NULL ? NULL : GR_CONTAINER(link, struct gr_keyset_item, link);
}

void gr_keyset_remove(struct gr_keyset *set, struct gr_keyset_item *item)
{
    set->bytes -= size_of(&item->key) + item->data_size;
    gr_hook_memory(item->data, 0);
    gr_map_remove(&set->map, &item->by_hash);
    gr_list_remove(&set->order, &item->link);
    gr_hook_memory(item, 0);
}

void gr_keyset_clear(struct gr_keyset *set)
{
    while (set->order.first != NULL)
        gr_keyset_remove(set, gr_keyset_next(set, NULL));
    gr_map_deinit(&set->map);
    *set = (struct gr_keyset){0};
}
