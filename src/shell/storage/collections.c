// Reads collections that have element rows, from the row cache or from a snapshot. See collections.h.
//
//   collections-1  The cache gets each change of a row when the node emits it, so it may be ahead of the store. A read on
//       the event loop therefore takes its other rows as of all writes so far.
//   collections-2  A read of a snapshot leaves a trace of its rows and ranges. The cache learns them only if the key's
//       slot has had no write since the read began.
//   collections-3  A new generation has no rows (row_layout-5), and an index has none beyond the bounds of its key
//       (disk_section-2). Both count as covered, so a push at the end of a list leaves no unknown gap.
//   collections-4  A read that checks pages or looks for damage does not use the cache.
//
// Owns: the cache. Limits: a read takes LOOP_ROWS_MAX rows or LOOP_BYTES_MAX on the event loop, and a trace as much.
#include "shell/storage/collections.h"

enum {
    LOOP_ROWS_MAX = 2048,
    LOOP_BYTES_MAX = 1 << 20,
    LOOKUPS_MAX = 64,       // of one read, for rows that the cache lacks
    ADMITTED_ELEMENTS = 64, // A wider write only updates what the cache has.
    READ_AHEAD_ROWS = 32,   // for the next pops
    DISCARDED_ROWS = 5000,  // of an unreadable key, in one batch
};

static bool has_rows(const struct gr_record *record)
{
    return record != NULL && record->folder != NULL && record->folder->layout != GR_ROWS_INLINE;
}

// ---- writes (collections-1) ------------------------------------------------------------------

void gr_collections_begin_write(
    struct gr_collections_cache *cache, const struct gr_store_write *write)
{
    cache->version[write->key.slot % GR_COLLECTION_VERSIONS]++;
    for (uint32_t i = 0; i < write->copy_count; i++)
        cache->version[write->copy[i].key.slot % GR_COLLECTION_VERSIONS]++;
    bool is_large = has_rows(write->record);
    cache->admits = is_large && write->record->folder->count <= ADMITTED_ELEMENTS;
    uint64_t generation = is_large ? write->record->folder->generation : 0;
    if (generation == 0 ||
        (has_rows(write->before) && write->before->folder->generation == generation))
        return;
    struct gr_arena arena = {};
    struct gr_disk_range rows = gr_disk_range_generation(&arena, &write->key, generation);
    gr_row_cache_cover(&cache->rows, rows.from, rows.to); // collections-3
    gr_arena_deinit(&arena);
}

void gr_collections_note_row(
    struct gr_collections_cache *cache, struct gr_bytes key, const struct gr_bytes *value)
{
    if (key.data[0] != GR_DISK_RECORD || (cache->rows.bytes == 0 && !cache->admits))
        return;
    if (cache->admits || gr_disk_is_element_key(key))
        gr_row_cache_set(&cache->rows, key, value, cache->admits);
    else
        gr_row_cache_forget(&cache->rows, key);
}

// Only the rows of an unreadable key are cleared.
void gr_collections_note_clear(struct gr_collections_cache *cache)
{
    gr_row_cache_deinit(&cache->rows);
}

void gr_collections_end_write(struct gr_collections_cache *cache)
{
    gr_row_cache_trim(&cache->rows, cache->bytes_max);
}

// ---- reads on the event loop -------------------------------------------------------------------

// collections-4.
static bool uses_cache(const struct gr_key_read *read)
{
    return !(read->scope.flags & (GR_SCOPE_REMAINS | GR_SCOPE_UNPAGED | GR_SCOPE_PAGES)) &&
           (read->scope.section == NULL || gr_scope_selects(&read->scope));
}

bool gr_collections_has(
    struct gr_collections_cache *cache, const struct gr_key_read *read, struct gr_bytes row_key)
{
    return uses_cache(read) && gr_row_cache_has(&cache->rows, row_key);
}

struct memory {
    struct gr_row_cache *rows;
    struct gr_key_read *read;
    struct gr_row_lookup lookup;
    struct gr_row_scan scan;
    size_t count, bytes, lookups;
};

static enum gr_err count_row(struct memory *from, enum gr_err err, const struct gr_bytes *value)
{
    from->bytes += err == GR_OK ? value->size : 0;
    bool is_long = ++from->count > LOOP_ROWS_MAX || from->bytes > LOOP_BYTES_MAX;
    return is_long ? GR_ERR_WOULD_BLOCK : err;
}

static enum gr_err memory_get(
    void *host, struct gr_bytes key, struct gr_arena *arena, struct gr_bytes *ret_value)
{
    struct memory *from = host;
    enum gr_err err = gr_row_cache_get(from->rows, key, ret_value);
    if (err == GR_OK) {
        *ret_value = gr_arena_copy(arena, *ret_value);
    } else if (err == GR_ERR_WOULD_BLOCK && from->lookups++ < LOOKUPS_MAX) {
        err = from->lookup.get(from->lookup.host, from->read, key, ret_value);
        if (err == GR_OK || err == GR_ERR_NOT_FOUND)
            gr_row_cache_set(from->rows, key, err == GR_OK ? ret_value : NULL, true);
    }
    return count_row(from, err, ret_value);
}

static enum gr_err memory_seek(void *host, const struct gr_disk_range *range, bool reverse)
{
    ((struct memory *)host)->scan = (struct gr_row_scan){range->from, range->to, reverse, NULL};
    return GR_OK;
}

static enum gr_err memory_next(void *host, struct gr_bytes *ret_key, struct gr_bytes *ret_value)
{
    struct memory *from = host;
    return count_row(
        from, gr_row_cache_next(from->rows, &from->scan, ret_key, ret_value), ret_value);
}

enum gr_err gr_collections_read_memory(
    struct gr_collections_cache *cache, struct gr_key_read *read, struct gr_row_lookup lookup)
{
    if (!uses_cache(read) || read->scope.count > LOOP_ROWS_MAX)
        return GR_ERR_WOULD_BLOCK;
    struct memory from = {.rows = &cache->rows, .read = read, .lookup = lookup};
    struct gr_disk_source source = {memory_get, memory_seek, memory_next, &from};
    enum gr_err err =
        gr_disk_read(&source, &read->key, &read->scope, read->bare, &read->arena, &read->record);
    if (err == GR_ERR_CORRUPT) // The store decides.
        gr_row_cache_deinit(&cache->rows);
    gr_row_cache_trim(&cache->rows, cache->bytes_max);
    return err == GR_ERR_CORRUPT && !read->engine_corrupt ? GR_ERR_WOULD_BLOCK : err;
}

// ---- reads of a snapshot (collections-2) -------------------------------------------------------

// A range follows its rows.
struct gr_row_trace {
    struct gr_row_trace *next;
    enum { TRACE_ROW, TRACE_ABSENT, TRACE_RANGE } kind;
    struct gr_bytes key, value; // of a range: from, to
};

struct disk {
    struct gr_store *store;
    struct gr_key_read *read;
    struct gr_store_snapshot *snapshot;
    struct gr_store_scan *scan;
    struct gr_disk_range range;
    bool reverse, has_ended;
    struct gr_bytes last;       // the key of the scan's latest row
    struct gr_row_trace **tail; // NULL: the trace has ended
    size_t count, bytes;
};

// Returns the copy of the key.
static struct gr_bytes trace(
    struct disk *from, int kind, struct gr_bytes key, struct gr_bytes value)
{
    from->bytes += key.size + value.size;
    if (from->tail == NULL || ++from->count > LOOP_ROWS_MAX || from->bytes > LOOP_BYTES_MAX) {
        from->tail = NULL;
        return (struct gr_bytes){};
    }
    struct gr_arena *arena = &from->read->arena;
    struct gr_row_trace *step = *from->tail = gr_arena_new(arena, struct gr_row_trace);
    *step =
        (struct gr_row_trace){NULL, kind, gr_arena_copy(arena, key), gr_arena_copy(arena, value)};
    from->tail = &step->next;
    return step->key;
}

static enum gr_err disk_get(
    void *host, struct gr_bytes key, struct gr_arena *arena, struct gr_bytes *ret_value)
{
    struct disk *from = host;
    struct gr_store_value value;
    enum gr_err err = gr_store_snapshot_get(from->store, from->snapshot, key, &value);
    from->read->engine_corrupt |= err == GR_ERR_CORRUPT;
    if (err == GR_ERR_NOT_FOUND)
        (void)trace(from, TRACE_ABSENT, key, (struct gr_bytes){});
    if (err != GR_OK)
        return err;
    *ret_value = gr_arena_copy(arena, value.bytes);
    gr_store_value_done(from->store, &value);
    (void)trace(from, TRACE_ROW, key, *ret_value);
    return GR_OK;
}

static enum gr_err disk_next(void *host, struct gr_bytes *ret_key, struct gr_bytes *ret_value)
{
    struct disk *from = host;
    enum gr_err err = gr_store_scan_next(from->scan, ret_key, ret_value);
    from->read->engine_corrupt |= err == GR_ERR_CORRUPT;
    from->has_ended = err == GR_ERR_NOT_FOUND;
    if (err == GR_OK)
        from->last = trace(from, TRACE_ROW, *ret_key, *ret_value);
    return err;
}

static void end_scan(struct disk *from)
{
    if (from->scan == NULL)
        return;
    struct gr_bytes key, value;
    for (int i = 0; i < READ_AHEAD_ROWS && from->tail != NULL && !from->has_ended; i++)
        if (disk_next(from, &key, &value) != GR_OK)
            break;
    if (!from->has_ended)
        *(from->reverse ? &from->range.from : &from->range.to) = from->last;
    if (from->has_ended || from->last.size > 0)
        (void)trace(from, TRACE_RANGE, from->range.from, from->range.to);
    from->read->tombstones += gr_store_scan_skipped(from->scan);
    gr_store_scan_close(from->scan);
    from->scan = NULL;
}

static enum gr_err disk_seek(void *host, const struct gr_disk_range *range, bool reverse)
{
    struct disk *from = host;
    end_scan(from);
    from->range = *range;
    from->reverse = reverse;
    from->has_ended = false;
    from->last = (struct gr_bytes){};
    from->scan =
        gr_scope_selects(&from->read->scope) || reverse
            ? gr_store_range_open(from->store, from->snapshot, range->from, range->to, reverse)
            : gr_store_scan_open(from->store, from->snapshot, range->from, range->to);
    return GR_OK;
}

void gr_collections_prepare(const struct gr_collections_cache *cache, struct gr_key_read *read)
{
    read->version = cache->version[read->key.slot % GR_COLLECTION_VERSIONS];
}

enum gr_err gr_collections_read_disk(struct gr_store *store, struct gr_key_read *read)
{
    struct disk from = {.store = store, .read = read, .snapshot = gr_store_snapshot_open(store)};
    from.tail = uses_cache(read) ? &read->trace : NULL;
    struct gr_disk_source source = {disk_get, disk_seek, disk_next, &from};
    enum gr_err err =
        gr_disk_read(&source, &read->key, &read->scope, read->bare, &read->arena, &read->record);
    if (err == GR_ERR_CORRUPT || read->scope.flags & GR_SCOPE_REMAINS)
        read->remains = gr_disk_remains(&source, &read->key, DISCARDED_ROWS, &read->arena);
    end_scan(&from);
    gr_store_snapshot_close(store, from.snapshot);
    if (err != GR_OK || from.tail == NULL || !has_rows(&read->record))
        read->trace = NULL;
    return err;
}

void gr_collections_learn(struct gr_collections_cache *cache, const struct gr_key_read *read)
{
    if (read->trace == NULL ||
        read->version != cache->version[read->key.slot % GR_COLLECTION_VERSIONS])
        return;
    for (const struct gr_row_trace *step = read->trace; step != NULL; step = step->next)
        if (step->kind == TRACE_RANGE)
            gr_row_cache_cover(&cache->rows, step->key, step->value);
        else
            gr_row_cache_set(
                &cache->rows, step->key, step->kind == TRACE_ROW ? &step->value : NULL, true);
    struct gr_arena arena = {};
    struct gr_disk_range empty[2];
    if (gr_disk_index_margins(&arena, &read->key, &read->record, empty)) // collections-3
        for (int side = 0; side < 2; side++)
            gr_row_cache_cover(&cache->rows, empty[side].from, empty[side].to);
    gr_arena_deinit(&arena);
    gr_row_cache_trim(&cache->rows, cache->bytes_max);
}
