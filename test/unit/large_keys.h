// What the tests of paged keys share: three nodes with tiny pages and batches, and one sorted set.
#ifndef GR_TEST_UNIT_LARGE_KEYS_H
#define GR_TEST_UNIT_LARGE_KEYS_H

#include "test/trio.h"

enum { MEMBERS = 40, BATCH = 4 };

static inline void restart_all(void)
{
    for (int node = A; node < TRIO; node++)
        trio_restart(node);
    trio_mend();
}

static inline void use_tiny_sizes(uint32_t write_elements)
{
    for (int node = A; node < TRIO; node++) {
        struct gr_node_config *config = trio_config(node);
        config->page_rows = config->batch_elements = BATCH;
        config->write_elements = write_elements;
        config->rank_block_rows = 2;
        config->inline_bytes_max = config->cache_bytes_max = 0;
    }
    restart_all();
}

// bound-3. All nodes store the sorted set z as release 0.3.0 did.
static inline void make_old(void)
{
    for (int node = A; node < TRIO; node++)
        trio_restart_with_old_key(node, "z");
    trio_mend();
    for (int node = A; node < TRIO; node++) {
        const struct gr_folder *stored = trio_stored(node, "z").folder;
        trio_check(stored != NULL && stored->generation == 0 && stored->rest.bound == NULL,
            "the key has generation 0 and no bound");
    }
}

// The sorted set z gets the members m0, m1, ... with the scores 0, 1, ...
static inline void add_members(void)
{
    for (int i = 0; i < MEMBERS; i++)
        trio_check(trio_ask(A, "ZADD z %d m%d", i, i)[0] == '1', "a member is added");
}

static inline void fill(void)
{
    use_tiny_sizes(GR_WRITE_ELEMENTS);
    add_members();
}

// Only that node gets the write, which it coordinates itself.
static inline void alone(int node, const char *command, const char *reply)
{
    trio_cut(node);
    trio_expect(node, command, reply);
}

static inline void queue(int node, const char *command)
{
    trio_expect(node, command, "QUEUED");
}

#endif
