// The row cache. See row_cache.h.
//
// Entries are in a hash table, a search tree and a sorted list. The keys between two neighbors are a gap.
//
//   row_cache-1  An entry has the row's value, or says that the row is absent, or is unknown. An unknown entry ends a
//       covered range, or stands for a row that is too large.
//   row_cache-2  A covered gap has no stored row. A write into it therefore always gets an entry, and an eviction
//       uncovers both gaps of its entry.
//   row_cache-3  An absent entry between two covered gaps says nothing, and is removed. A queue thus leaves no trail.
//
// Eviction uses the second-chance (CLOCK) algorithm in the order of keys, so it tends to remove whole ranges.
//
// Owns: the entries and their values. Limits: VALUE_BYTES_MAX for a row.
#include "shell/storage/row_cache.h"

#include <string.h>

#include "base/hash.h"

enum { VALUE_BYTES_MAX = 16 << 10, OVERHEAD_BYTES = 32 }; // of the map and the allocator
enum state : uint8_t { PRESENT, ABSENT, BOUNDARY, TOO_LARGE };

struct gr_cached_row {
    struct gr_cached_row *before, *after;
    uint8_t *value;
    uint32_t size;
    enum state state;
    bool covers; // the gap after it
    bool is_used;
    struct gr_tree_node node;
};

static struct gr_cached_row *row_of(struct gr_tree_node *node)
{
    return node == NULL ? NULL : GR_CONTAINER(node, struct gr_cached_row, node);
}

static struct gr_cached_row *find(const struct gr_row_cache *cache, struct gr_bytes key)
{
    return row_of(gr_tree_find(&cache->by_key, key, gr_hash64(key, 0)));
}

static struct gr_cached_row *below(const struct gr_row_cache *cache, struct gr_bytes key)
{
    return row_of(gr_tree_below(cache->root, key));
}

static bool covers(const struct gr_cached_row *row)
{
    return row != NULL && row->covers;
}

static int compare(const struct gr_cached_row *row, struct gr_bytes key)
{
    return gr_bytes_compare(gr_tree_key(&row->node), key);
}

// ---- entries ---------------------------------------------------------------------------------

static void set_value(struct gr_row_cache *cache, struct gr_cached_row *row, struct gr_bytes value)
{
    if (value.size != row->size)
        row->value = gr_hook_memory(row->value, value.size);
    if (value.size > 0)
        memcpy(row->value, value.data, value.size);
    cache->bytes += value.size - row->size;
    row->size = (uint32_t)value.size;
}

// `before` is the entry below the key. The new one knows what the cache knew of its key.
static struct gr_cached_row *add(
    struct gr_row_cache *cache, struct gr_cached_row *before, struct gr_bytes key)
{
    struct gr_cached_row *row = gr_hook_memory(NULL, sizeof *row + key.size);
    struct gr_cached_row **link = before != NULL ? &before->after : &cache->first;
    *row = (struct gr_cached_row){.before = before,
        .after = *link,
        .state = covers(before) ? ABSENT : BOUNDARY,
        .covers = covers(before)};
    *link = row;
    if (row->after != NULL)
        row->after->before = row;
    gr_tree_node_init(&row->node, &cache->by_key, key, gr_hash64(key, 0));
    gr_tree_insert(&cache->root, &row->node);
    cache->bytes += OVERHEAD_BYTES + sizeof *row + key.size;
    return row;
}

static void drop(struct gr_row_cache *cache, struct gr_cached_row *row)
{
    *(row->before != NULL ? &row->before->after : &cache->first) = row->after;
    if (row->after != NULL)
        row->after->before = row->before;
    if (cache->hand == row)
        cache->hand = row->after;
    gr_tree_remove(&cache->root, &row->node);
    gr_map_remove(&cache->by_key, &row->node.by_key);
    cache->bytes -= OVERHEAD_BYTES + sizeof *row + row->node.key_size + row->size;
    gr_hook_memory(row->value, 0);
    gr_hook_memory(row, 0);
}

// row_cache-3.
static void drop_if_needless(struct gr_row_cache *cache, struct gr_cached_row *row)
{
    if (row->state == ABSENT && row->covers && covers(row->before))
        drop(cache, row);
}

void gr_row_cache_trim(struct gr_row_cache *cache, size_t bytes_max)
{
    while (cache->bytes > bytes_max) {
        struct gr_cached_row *row = cache->hand != NULL ? cache->hand : cache->first;
        cache->hand = row->after;
        if (row->is_used) {
            row->is_used = false;
            continue;
        }
        if (row->before != NULL)
            row->before->covers = false; // row_cache-2
        drop(cache, row);
    }
}

void gr_row_cache_deinit(struct gr_row_cache *cache)
{
    for (struct gr_cached_row *row = cache->first, *after; row != NULL; row = after) {
        after = row->after;
        gr_hook_memory(row->value, 0);
        gr_hook_memory(row, 0);
    }
    gr_map_deinit(&cache->by_key);
    *cache = (struct gr_row_cache){};
}

// ---- learning --------------------------------------------------------------------------------

void gr_row_cache_set(
    struct gr_row_cache *cache, struct gr_bytes key, const struct gr_bytes *value, bool admits)
{
    struct gr_cached_row *row = find(cache, key);
    if (row == NULL) {
        struct gr_cached_row *before = below(cache, key);
        if (covers(before) ? value == NULL : !admits) // row_cache-2
            return;
        row = add(cache, before, key);
    }
    row->state = value == NULL ? ABSENT : value->size > VALUE_BYTES_MAX ? TOO_LARGE : PRESENT;
    row->is_used |= admits;
    set_value(cache, row, row->state == PRESENT ? *value : (struct gr_bytes){});
    drop_if_needless(cache, row);
}

void gr_row_cache_forget(struct gr_row_cache *cache, struct gr_bytes key)
{
    struct gr_cached_row *row = cache->bytes > 0 ? find(cache, key) : NULL;
    gr_assert(row == NULL || (!row->covers && !covers(row->before)));
    if (row != NULL)
        drop(cache, row);
}

static struct gr_cached_row *find_or_add(struct gr_row_cache *cache, struct gr_bytes key)
{
    struct gr_cached_row *row = find(cache, key);
    row = row != NULL ? row : add(cache, below(cache, key), key);
    row->is_used = true;
    return row;
}

void gr_row_cache_cover(struct gr_row_cache *cache, struct gr_bytes from, struct gr_bytes to)
{
    if (gr_bytes_compare(from, to) >= 0)
        return;
    struct gr_cached_row *end = find_or_add(cache, to);
    for (struct gr_cached_row *row = find_or_add(cache, from), *after; row != end; row = after) {
        after = row->after;
        row->covers = true;
        row->state = row->state == BOUNDARY ? ABSENT : row->state;
        drop_if_needless(cache, row);
    }
    drop_if_needless(cache, end);
}

// ---- reading ---------------------------------------------------------------------------------

static enum gr_err show(struct gr_cached_row *row, struct gr_bytes *ret_value)
{
    row->is_used = true;
    *ret_value = gr_bytes(row->value, row->size);
    return row->state == PRESENT  ? GR_OK
           : row->state == ABSENT ? GR_ERR_NOT_FOUND
                                  : GR_ERR_WOULD_BLOCK;
}

// The answer for the gap after that entry, which may be NULL. The gap stays covered only with both its entries.
static enum gr_err show_gap(struct gr_cached_row *before)
{
    if (!covers(before))
        return GR_ERR_WOULD_BLOCK;
    before->is_used = before->after->is_used = true;
    return GR_ERR_NOT_FOUND;
}

bool gr_row_cache_has(const struct gr_row_cache *cache, struct gr_bytes key)
{
    const struct gr_cached_row *row = cache->bytes > 0 ? find(cache, key) : NULL;
    return row != NULL && row->state == PRESENT;
}

enum gr_err gr_row_cache_get(
    struct gr_row_cache *cache, struct gr_bytes key, struct gr_bytes *ret_value)
{
    struct gr_cached_row *row = find(cache, key);
    return row != NULL ? show(row, ret_value) : show_gap(below(cache, key));
}

// Moves to the next entry of the range. GR_ERR_NOT_FOUND: there is none.
static enum gr_err step_up(struct gr_row_cache *cache, struct gr_row_scan *scan)
{
    struct gr_cached_row *before = scan->last;
    if (before == NULL && (scan->last = find(cache, scan->from)) != NULL)
        return GR_OK;
    before = before != NULL ? before : below(cache, scan->from);
    if (show_gap(before) == GR_ERR_WOULD_BLOCK)
        return GR_ERR_WOULD_BLOCK;
    if (compare(before->after, scan->to) >= 0)
        return GR_ERR_NOT_FOUND;
    scan->last = before->after;
    return GR_OK;
}

static enum gr_err step_down(struct gr_row_cache *cache, struct gr_row_scan *scan)
{
    struct gr_cached_row *before = scan->last != NULL ? scan->last->before : below(cache, scan->to);
    if (show_gap(before) == GR_ERR_WOULD_BLOCK)
        return scan->last != NULL && compare(scan->last, scan->from) == 0 ? GR_ERR_NOT_FOUND
                                                                          : GR_ERR_WOULD_BLOCK;
    if (compare(before, scan->from) < 0)
        return GR_ERR_NOT_FOUND;
    scan->last = before;
    return GR_OK;
}

enum gr_err gr_row_cache_next(struct gr_row_cache *cache, struct gr_row_scan *scan,
    struct gr_bytes *ret_key, struct gr_bytes *ret_value)
{
    if (scan->last == NULL && gr_bytes_compare(scan->from, scan->to) >= 0)
        return GR_ERR_NOT_FOUND;
    enum gr_err err;
    while ((err = (scan->reverse ? step_down : step_up)(cache, scan)) == GR_OK) {
        *ret_key = gr_tree_key(&scan->last->node);
        if ((err = show(scan->last, ret_value)) != GR_ERR_NOT_FOUND)
            break;
    }
    return err;
}
