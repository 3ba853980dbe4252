// Tests the search tree against an array.
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/hash.h"
#include "base/random.h"
#include "base/tree.h"
#include "test/hooks.h"

enum { KEYS = 200, CHANGES = 5000, DEPTH_MAX = 30 };

static int depth_of(const struct gr_tree_node *node)
{
    if (node == NULL)
        return 0;
    int lower = depth_of(node->child[0]), higher = depth_of(node->child[1]);
    return 1 + GR_MAX(lower, higher);
}

static void test_random_changes(void **state)
{
    (void)state;
    struct gr_tree_node *member[KEYS] = {}, *root = NULL;
    struct gr_map map = {};
    struct gr_random random;
    gr_random_init(&random, 1);
    for (int change = 0; change < KEYS + CHANGES; change++) { // Sorted keys come first.
        uint8_t number =
            (uint8_t)(change < KEYS ? (uint64_t)change : gr_random_below(&random, KEYS));
        struct gr_bytes key = gr_bytes(&number, 1);
        struct gr_tree_node *node = member[number];
        assert_ptr_equal(gr_tree_find(&map, key, gr_hash64(key, 0)), node);
        if (node == NULL) {
            node = member[number] = gr_hook_memory(NULL, sizeof *node + key.size);
            gr_tree_node_init(node, &map, key, gr_hash64(key, 0));
            gr_tree_insert(&root, node);
        } else {
            gr_tree_remove(&root, node);
            gr_map_remove(&map, &node->by_key);
            member[number] = gr_hook_memory(node, 0);
        }
        const struct gr_tree_node *below = NULL;
        for (uint8_t at = 0; at < KEYS; at++) {
            assert_ptr_equal(gr_tree_below(root, gr_bytes(&at, 1)), below);
            below = member[at] != NULL ? member[at] : below;
        }
        assert_true(depth_of(root) <= DEPTH_MAX);
    }
    for (int number = 0; number < KEYS; number++)
        gr_hook_memory(member[number], 0);
    gr_map_deinit(&map);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_random_changes)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
