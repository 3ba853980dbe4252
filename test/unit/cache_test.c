// Tests of the record cache (core/replica/cache.c), on three nodes.
#include <string.h>

#include "test/trio.h"

enum { KEYS = 100, VALUE_BYTES = 1000, SMALL_CACHE_BYTES = 40000 };

static uint64_t store_reads(void)
{
    return gr_node_stats(trio_node(A)).replica_reads;
}

static void restart_with(size_t cache_bytes)
{
    trio_config(A)->cache_bytes_max = cache_bytes;
    trio_restart(A);
    trio_mend();
}

static void write_keys(void)
{
    for (int i = 0; i < KEYS; i++) {
        (void)trio_ask(A, "SET k%d x", i);
        (void)trio_ask(A, "SETRANGE k%d %d y", i, VALUE_BYTES - 1);
    }
}

static void value_limit(void)
{
    trio_expect(A, "SETRANGE fits 4095 x", "4096");
    trio_expect(A, "SETRANGE large 4096 x", "4097");
    trio_expect(A, "HSET h f 1 g 2", "2");
    trio_expect(A, "HINCRBY h f 1", "2");
    trio_expect(A, "STRLEN fits", "4096");
    trio_expect(A, "HGETALL h", "[f 2 g 2]");
    trio_check(store_reads() == 0, "values up to 4 KiB and small hashes are cached");
    trio_expect(A, "STRLEN large", "4097");
    trio_check(store_reads() == 1, "a larger value is read from the store");
    trio_expect(A, "SET large small", "OK");
    trio_check(store_reads() == 1, "replacing a large value needs no store read");
}

// cache-2.
static void values_leave_first(void)
{
    restart_with(SMALL_CACHE_BYTES);
    write_keys();
    trio_check(gr_node_stats(trio_node(A)).cache_bytes <= SMALL_CACHE_BYTES, "the limit holds");
    uint64_t before = store_reads();
    for (int i = 0; i < KEYS; i++)
        (void)trio_ask(A, "SET k%d z", i);
    trio_check(store_reads() - before <= KEYS / 5, "most metadata has stayed");
}

// cache-3.
static void absent_keys(void)
{
    trio_expect(A, "SET old v", "OK");
    trio_expect(A, "SET deleted v", "OK");
    trio_expect(A, "DEL deleted", "1");
    restart_with(1 << 20);
    size_t bytes = gr_node_stats(trio_node(A)).cache_bytes;
    trio_expect(A, "MGET none deleted", "[nil nil]");
    trio_check(gr_node_stats(trio_node(A)).cache_bytes == bytes, "absent keys take no memory");
    trio_expect(A, "INCR new", "1");
    trio_check(store_reads() == 0, "absent keys cost no read after the first scrub");
    trio_expect(A, "APPEND old w", "2");
    trio_check(store_reads() == 1, "a stored key is read once");
}

// cache-3. With R = 1, A answers from its own replica.
static void evicted_keys(void)
{
    restart_with(SMALL_CACHE_BYTES / 10);
    write_keys();
    for (int i = 0; i < KEYS; i++)
        trio_check(strcmp(trio_ask(A, "STRLEN k%d", i), "1000") == 0, "an evicted key is found");
    restart_with(SMALL_CACHE_BYTES / 10);
    for (int i = 0; i < KEYS; i++)
        trio_check(strcmp(trio_ask(A, "STRLEN k%d", i), "1000") == 0,
            "a key that did not fit into the cache at startup is found");
}

// cache-6.
static void removed_keys(void)
{
    trio_config(A)->cache_keys_percent = 0;
    restart_with(1 << 20);
    trio_expect(A, "SETRANGE small 99 x", "100");
    size_t bytes = gr_node_stats(trio_node(A)).cache_bytes;
    trio_expect(A, "SETRANGE large 999 x", "1000");
    trio_expect(A, "DEL large", "1");
    trio_check(gr_node_stats(trio_node(A)).cache_bytes < bytes + 100, "a large entry is freed");
    bytes = gr_node_stats(trio_node(A)).cache_bytes;
    trio_expect(A, "DEL small", "1");
    trio_check(gr_node_stats(trio_node(A)).cache_bytes == bytes, "a small one keeps its size");
    trio_expect(A, "GET small", "nil");
}

static void shrinks(void)
{
    write_keys();
    trio_check(
        gr_node_stats(trio_node(A)).cache_bytes > SMALL_CACHE_BYTES, "all values are cached");
    trio_event(A, (struct gr_event){.type = GR_EVENT_CACHE, .number = SMALL_CACHE_BYTES});
    trio_check(gr_node_stats(trio_node(A)).cache_bytes <= SMALL_CACHE_BYTES, "the cache shrinks");
    trio_expect(A, "STRLEN k0", "1000");
    trio_event(A, (struct gr_event){.type = GR_EVENT_CACHE, .number = 1 << 20});
    write_keys();
    trio_check(gr_node_stats(trio_node(A)).cache_bytes > SMALL_CACHE_BYTES, "it grows again");
}

int main(void)
{
    static const struct trio_story stories[] = {
        {"values over the limit are not cached", value_limit, 2, {0}},
        {"values are evicted before metadata", values_leave_first, 2, {0}},
        {"absent keys cost no memory and no read", absent_keys, 2, {0}},
        {"evicted keys are read from the store", evicted_keys, 1, {GR_CANARY_EVICTED_ABSENT}},
        {"removed keys leave no holes", removed_keys, 2, {0}},
        {"the host changes the limit", shrinks, 2, {0}},
    };
    return trio_tell(stories, GR_COUNT(stories));
}
