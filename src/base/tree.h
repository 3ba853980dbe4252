// A search tree over byte strings whose links live inside its members: a treap (Seidel and Aragon, 1996).
//
// A node is usually in a hash table too. The hash of its key is its priority, so the shape depends only on the keys.
#ifndef GR_BASE_TREE_H
#define GR_BASE_TREE_H

#include "base/bytes.h"
#include "base/map.h"

// It is the last member of its struct.
struct gr_tree_node {
    struct gr_map_node by_key;
    struct gr_tree_node *child[2]; // the lower keys; the higher ones
    uint32_t key_size;
    uint8_t key[];
};

static inline struct gr_bytes gr_tree_key(const struct gr_tree_node *node)
{
    return gr_bytes(node->key, node->key_size);
}

// Copies the key behind the node, and enters the node in the map. It is in no tree yet.
void gr_tree_node_init(
    struct gr_tree_node *node, struct gr_map *map, struct gr_bytes key, uint64_t hash);
// The node with that key in the map, or NULL.
struct gr_tree_node *gr_tree_find(const struct gr_map *map, struct gr_bytes key, uint64_t hash);

// The tree must not have the node's key. NULL is the empty tree.
void gr_tree_insert(struct gr_tree_node **root, struct gr_tree_node *node);
void gr_tree_remove(struct gr_tree_node **root, const struct gr_tree_node *node);
// The node with the highest key below `key`, or NULL.
struct gr_tree_node *gr_tree_below(struct gr_tree_node *root, struct gr_bytes key);

#endif
