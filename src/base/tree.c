// A treap. See tree.h.
#include "base/tree.h"

#include <string.h>

void gr_tree_node_init(
    struct gr_tree_node *node, struct gr_map *map, struct gr_bytes key, uint64_t hash)
{
    node->child[0] = node->child[1] = NULL;
    node->key_size = (uint32_t)key.size;
    if (key.size > 0)
        memcpy(node->key, key.data, key.size);
    gr_map_insert(map, &node->by_key, hash);
}

struct gr_tree_node *gr_tree_find(const struct gr_map *map, struct gr_bytes key, uint64_t hash)
{
    struct gr_map_node *link = gr_map_first(map, hash);
    while (link != NULL && !gr_bytes_equal(gr_tree_key((struct gr_tree_node *)link), key))
        link = gr_map_again(link);
    return (struct gr_tree_node *)link;
}

static bool is_above(const struct gr_tree_node *node, const struct gr_tree_node *other)
{
    return gr_bytes_compare(gr_tree_key(node), gr_tree_key(other)) > 0;
}

// The node takes the place of the first one with a lower priority, whose subtree it splits.
void gr_tree_insert(struct gr_tree_node **root, struct gr_tree_node *node)
{
    while (*root != NULL && (*root)->by_key.hash >= node->by_key.hash)
        root = &(*root)->child[is_above(node, *root)];
    struct gr_tree_node **end[2] = {&node->child[0], &node->child[1]};
    for (struct gr_tree_node *rest = *root; rest != NULL;) {
        bool side = is_above(rest, node);
        *end[side] = rest;
        end[side] = &rest->child[!side];
        rest = *end[side];
    }
    *end[0] = *end[1] = NULL;
    *root = node;
}

// The node's two subtrees are joined in its place.
void gr_tree_remove(struct gr_tree_node **root, const struct gr_tree_node *node)
{
    while (*root != node)
        root = &(*root)->child[is_above(node, *root)];
    struct gr_tree_node *rest[2] = {node->child[0], node->child[1]};
    while (rest[0] != NULL && rest[1] != NULL) {
        bool side = rest[1]->by_key.hash > rest[0]->by_key.hash;
        *root = rest[side];
        root = &rest[side]->child[!side];
        rest[side] = *root;
    }
    *root = rest[rest[0] == NULL];
}

struct gr_tree_node *gr_tree_below(struct gr_tree_node *root, struct gr_bytes key)
{
    struct gr_tree_node *found = NULL;
    while (root != NULL) {
        bool is_below = gr_bytes_compare(gr_tree_key(root), key) < 0;
        found = is_below ? root : found;
        root = root->child[is_below];
    }
    return found;
}
