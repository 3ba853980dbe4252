// A set of keys in the order of their insertion, each with a few numbers.
#ifndef GR_BIN_BACKUP_KEYSET_H
#define GR_BIN_BACKUP_KEYSET_H

#include "base/list.h"
#include "base/map.h"
#include "core/data/ring.h"

struct gr_keyset_item {
    struct gr_map_node by_hash;
    struct gr_list_node link;
    struct gr_key key;
    uint64_t number[2]; // zero at first
    uint8_t *data;      // what was appended
    uint32_t data_size;
    uint8_t flags; // likewise
    uint8_t bytes[];
};

// Zeroed, it is empty.
struct gr_keyset {
    struct gr_map map;
    struct gr_list order;
    size_t bytes;
};

// Finds the key, or adds a copy of it.
struct gr_keyset_item *gr_keyset_add(
    struct gr_keyset *set, struct gr_bytes bucket, struct gr_bytes key);
struct gr_keyset_item *gr_keyset_find(
    const struct gr_keyset *set, const struct gr_key *key); // or NULL
void gr_keyset_append(struct gr_keyset *set, struct gr_keyset_item *item, struct gr_bytes data);
// The item after `item`, or the first one for NULL. NULL at the end.
struct gr_keyset_item *gr_keyset_next(
    const struct gr_keyset *set, const struct gr_keyset_item *item);
void gr_keyset_remove(struct gr_keyset *set, struct gr_keyset_item *item);
void gr_keyset_clear(struct gr_keyset *set); // frees everything

#endif
