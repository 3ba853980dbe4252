// Estimates the request rates of the busiest keys, and GR.HOTKEYS.
//
// Source: the Space-Saving algorithm of Metwally, Agrawal and El Abbadi (2005).
//
//   hot_keys-1  A key that is not in the table replaces the one with the lowest count in its group, and
//       inherits that count. Only what it gains afterwards is reported, so evenly spread requests show
//       no key. The hash of a key selects its group.
//   hot_keys-2  The counts and the time that they cover are halved every HALF_LIFE_MS.
//   hot_keys-3  The busier the node, the fewer requests are sampled. The gaps are random, because
//       clients repeat patterns.
//   hot_keys-4  A user sees only the keys that it may read.
//
// Owns: the table. Limits: KEYS_MAX keys.
#include "base/sort.h"
#include "redis/redis_inside.h"

enum { KEYS_MAX = 128, GROUP_KEYS = 4, SAMPLES = 256, HALF_LIFE_MS = 5000 };

struct entry {
    uint64_t count, gained; // requests
    struct gr_key key;
    uint8_t *names; // of `key`
};

struct gr_hot_table {
    struct gr_random random;
    int64_t began_ms;
    uint64_t total;
    struct entry entry[KEYS_MAX];
};

// hot_keys-2. Returns the milliseconds that the counts cover.
static int64_t age(struct gr_hot_table *table, struct gr_instant now)
{
    int64_t now_ms = now.ns / 1000000, halvings = (now_ms - table->began_ms) / HALF_LIFE_MS - 1;
    if (halvings > 0) {
        int shift = (int)GR_MIN(halvings, 63);
        table->began_ms += halvings * HALF_LIFE_MS;
        table->total >>= shift;
        for (size_t i = 0; i < KEYS_MAX; i++) {
            table->entry[i].count >>= shift;
            table->entry[i].gained >>= shift;
        }
    }
    if (table->total == 0)
        table->began_ms = now_ms;
    return now_ms - table->began_ms;
}

// hot_keys-1.
static void add(struct gr_hot_table *table, const struct gr_key *key, uint32_t requests)
{
    struct entry *group = table->entry + key->hash % KEYS_MAX / GROUP_KEYS * GROUP_KEYS,
                 *lowest = group;
    table->total += requests;
    for (struct entry *at = group; at < group + GROUP_KEYS; at++) {
        if (at->key.hash == key->hash && gr_key_equal(&at->key, key)) {
            at->count += requests;
            at->gained += requests;
            return;
        }
        lowest = at->count < lowest->count ? at : lowest;
    }
    uint8_t *names = gr_hook_memory(lowest->names, key->bucket.size + key->key.size);
    *lowest = (struct entry){.count = lowest->count + requests, .key = *key, .names = names};
    lowest->key.bucket.data = memcpy(names, key->bucket.data, key->bucket.size);
    lowest->key.key.data = memcpy(names + key->bucket.size, key->key.data, key->key.size);
}

void gr_hot_keys_sample(struct gr_hot_keys *hot, const struct gr_key *key, struct gr_instant now)
{
    if (hot->table == NULL) {
        hot->table = memset(gr_hook_memory(NULL, sizeof *hot->table), 0, sizeof *hot->table);
        gr_random_init(&hot->table->random, 1);
    }
    struct gr_hot_table *table = hot->table;
    (void)age(table, now);
    uint32_t gap_max = (uint32_t)(2 * table->total / SAMPLES); // hot_keys-3
    if (key->key.size > 0)
        add(table, key, 1 + GR_MIN(hot->skipped, gap_max));
    hot->skips = hot->skipped = (uint32_t)gr_random_below(&table->random, gap_max + 1);
}

void gr_hot_keys_deinit(struct gr_hot_keys *hot)
{
    for (size_t i = 0; hot->table != NULL && i < KEYS_MAX; i++)
        gr_hook_memory(hot->table->entry[i].names, 0);
    gr_hook_memory(hot->table, 0);
}

static int busiest_first(const void *a, const void *b)
{
    uint64_t first = ((const struct entry *)a)->gained, second = ((const struct entry *)b)->gained;
    return (first < second) - (first > second);
}

GR_REDIS_RUN(gr_hotkeys)
{
    struct gr_redis_shared *shared = session->host.shared;
    struct gr_hot_table *table = shared->stats.hot.table;
    int64_t covered_ms = table == NULL ? 0 : age(table, shared->now);
    uint64_t ms = (uint64_t)GR_MAX(covered_ms, 1000);
    shared->stats.hot.skips = shared->stats.hot.skipped = 0; // the gap may stem from a busier time
    struct entry shown[KEYS_MAX];
    size_t count = 0;
    for (size_t i = 0; table != NULL && i < KEYS_MAX; i++) {
        const struct entry *at = &table->entry[i];
        if (1000 * at->gained >= ms && 100 * at->gained >= table->total &&
            gr_redis_sees(session, cmd, &at->key)) // hot_keys-4
            shown[count++] = *at;
    }
    gr_sort(shown, count, sizeof *shown, busiest_first);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_array(&resp, count);
    for (size_t i = 0; i < count; i++) {
        gr_resp_array(&resp, 3);
        gr_resp_bulk(&resp, shown[i].key.bucket);
        gr_resp_bulk(&resp, shown[i].key.key);
        gr_resp_integer(&resp, (int64_t)(1000 * shown[i].gained / ms));
    }
}
