// Point reads, snapshots and scans of the `rocksdb` engine. See rocksdb.c.
//
//   rocksdb_read-1  A row is looked up in the active buffer, then in the frozen one, and then in RocksDB.
//   rocksdb_read-2  A snapshot is a snapshot of RocksDB, and the buffers as of one later batch. They have all rows that
//       RocksDB's snapshot lacks, because no buffer was released in between.
//   rocksdb_read-3  A header in a buffer is joined with the value below it in one snapshot.
//
// Owns: a snapshot has a reference to each of its buffers. Scans never return the engine's own rows.
#include <string.h>

#include "store/rocks.h"
#include "store/split.h"

enum { BUFFERS = 2 };

struct rocks_snapshot {
    const rocksdb_snapshot_t *snapshot;
    struct gr_write_buffer *buffer[BUFFERS]; // the newer first; the other may be NULL
    uint64_t number;
    rocksdb_readoptions_t *read;
};

// ---- snapshots -------------------------------------------------------------------------------

// rocksdb_read-2.
struct gr_store_snapshot *gr_rocks_snapshot_open(struct gr_store *store)
{
    struct gr_rocks *rocks = (struct gr_rocks *)store;
    struct rocks_snapshot *snapshot = gr_hook_memory(NULL, sizeof *snapshot);
    for (;;) {
        uint64_t releases = rocks->releases;
        const rocksdb_snapshot_t *of_rocksdb = rocksdb_create_snapshot(rocks->db);
        pthread_mutex_lock(&rocks->lock);
        *snapshot = (struct rocks_snapshot){
            of_rocksdb, {rocks->active, rocks->frozen}, rocks->applied, NULL};
        if (releases == rocks->releases)
            break;
        pthread_mutex_unlock(&rocks->lock);
        rocksdb_release_snapshot(rocks->db, of_rocksdb);
    }
    gr_write_buffer_pin(rocks->active, rocks->applied);
    for (int i = 0; i < BUFFERS; i++)
        gr_write_buffer_refer(snapshot->buffer[i]);
    pthread_mutex_unlock(&rocks->lock);
    snapshot->read = gr_rocks_reading();
    rocksdb_readoptions_set_snapshot(snapshot->read, snapshot->snapshot);
    return (struct gr_store_snapshot *)snapshot;
}

void gr_rocks_snapshot_close(struct gr_store *store, struct gr_store_snapshot *opaque)
{
    struct gr_rocks *rocks = (struct gr_rocks *)store;
    struct rocks_snapshot *snapshot = (struct rocks_snapshot *)opaque;
    bool is_last[BUFFERS];
    pthread_mutex_lock(&rocks->lock);
    for (int i = 0; i < BUFFERS; i++)
        is_last[i] = gr_write_buffer_release(snapshot->buffer[i]);
    pthread_mutex_unlock(&rocks->lock);
    for (int i = 0; i < BUFFERS; i++)
        if (is_last[i])
            gr_write_buffer_free(snapshot->buffer[i]);
    rocksdb_readoptions_destroy(snapshot->read);
    rocksdb_release_snapshot(rocks->db, snapshot->snapshot);
    gr_hook_memory(snapshot, 0);
}

// ---- values ----------------------------------------------------------------------------------

// The value of a stored row under an optional header. `owner` is its bytes if they are owned, and else NULL.
static struct gr_store_value join(struct gr_bytes stored, const struct gr_row *header)
{
    if (header == NULL && !gr_split_is(stored))
        return (struct gr_store_value){.bytes = stored};
    struct gr_bytes bytes =
        header != NULL ? gr_split_read_merged(stored, header->value) : gr_split_read(stored);
    return (struct gr_store_value){bytes, (void *)bytes.data};
}

void gr_rocks_value_done(struct gr_store *store, struct gr_store_value *value)
{
    (void)store;
    if (value->owner == value->bytes.data)
        gr_hook_memory(value->owner, 0);
    else if (value->owner != NULL)
        rocksdb_pinnableslice_destroy(value->owner);
}

static struct gr_store_value owned(struct gr_store_value value)
{
    if (value.owner != NULL)
        return value;
    value.owner = gr_hook_memory(NULL, value.bytes.size + 1);
    if (value.bytes.size > 0)
        memcpy(value.owner, value.bytes.data, value.bytes.size);
    value.bytes.data = value.owner;
    return value;
}

// ---- point reads -----------------------------------------------------------------------------

static enum gr_err read_rocksdb(struct gr_rocks *rocks, const rocksdb_readoptions_t *options,
    enum gr_store_read mode, struct gr_bytes key, const struct gr_row *header,
    struct gr_store_value *ret_value)
{
    if (mode == GR_STORE_READ_ANY)
        gr_rocks_grow_cache(rocks);
    char *status = NULL;
    rocksdb_pinnableslice_t *slice =
        rocksdb_get_pinned(rocks->db, options, (const char *)key.data, key.size, &status);
    if (status != NULL)
        return gr_rocks_failed(rocks, status, GR_ERR_WOULD_BLOCK);
    if (slice == NULL && header == NULL)
        return GR_ERR_NOT_FOUND;
    struct gr_bytes stored = {};
    if (slice != NULL)
        stored.data = (const uint8_t *)rocksdb_pinnableslice_value(slice, &stored.size);
    // Until 9.1 RocksDB answers "found, empty" when the table's file is not open
    // (facebook/rocksdb#12443), so an empty answer is believed only when the disk was allowed.
    bool is_believed = mode == GR_STORE_READ_ANY || slice == NULL || stored.size > 0;
    if (is_believed)
        *ret_value = join(stored, header);
    if (is_believed && ret_value->owner == NULL)
        ret_value->owner = slice;
    else if (slice != NULL)
        rocksdb_pinnableslice_destroy(slice);
    return is_believed ? GR_OK : GR_ERR_WOULD_BLOCK;
}

// What the buffers have of a row. `row` has kind 0 if its value is in RocksDB.
struct buffered {
    struct gr_row row, header;
};

// rocksdb_read-1. The rows are given from the newest to the oldest.
static void add_layer(struct buffered *found, const struct gr_row *row)
{
    if (found->row.kind == 0 && row->kind != GR_ROW_HEADER)
        found->row = *row;
    else if (found->row.kind == 0 && found->header.kind == 0)
        found->header = *row;
}

static const struct gr_row *header_of(const struct buffered *found)
{
    return found->header.kind != 0 ? &found->header : NULL;
}

static bool is_deleted(const struct buffered *found)
{
    return found->row.kind == GR_ROW_DELETE && found->header.kind == 0;
}

// With the lock.
static struct buffered find(
    struct gr_write_buffer *const buffer[BUFFERS], struct gr_bytes key, uint64_t number)
{
    struct buffered found = {};
    struct gr_row row;
    for (int i = 0; i < BUFFERS && found.row.kind == 0; i++)
        if (gr_write_buffer_find(buffer[i], key, number, &row))
            add_layer(&found, &row);
    return found;
}

static enum gr_err read_snapshot(struct gr_rocks *rocks, struct rocks_snapshot *snapshot,
    enum gr_store_read mode, struct gr_bytes key, struct gr_store_value *ret_value)
{
    pthread_mutex_lock(&rocks->lock);
    struct buffered found = find(snapshot->buffer, key, snapshot->number);
    pthread_mutex_unlock(&rocks->lock);
    if (is_deleted(&found))
        return GR_ERR_NOT_FOUND;
    if (found.row.kind == 0)
        return read_rocksdb(rocks, snapshot->read, mode, key, header_of(&found), ret_value);
    *ret_value = owned(join(found.row.value, header_of(&found)));
    return GR_OK;
}

enum gr_err gr_rocks_snapshot_get(struct gr_store *store, struct gr_store_snapshot *snapshot,
    struct gr_bytes key, struct gr_store_value *ret_value)
{
    return read_snapshot((struct gr_rocks *)store, (struct rocks_snapshot *)snapshot,
        GR_STORE_READ_ANY, key, ret_value);
}

enum gr_err gr_rocks_get(struct gr_store *store, struct gr_bytes key, enum gr_store_read mode,
    struct gr_store_value *ret_value)
{
    struct gr_rocks *rocks = (struct gr_rocks *)store;
    pthread_mutex_lock(&rocks->lock);
    struct buffered found =
        find((struct gr_write_buffer *[]){rocks->active, rocks->frozen}, key, UINT64_MAX);
    bool is_buffered = found.row.kind != 0;
    if (is_buffered && !is_deleted(&found))
        *ret_value = owned(join(found.row.value, header_of(&found)));
    pthread_mutex_unlock(&rocks->lock);
    if (is_buffered)
        return is_deleted(&found) ? GR_ERR_NOT_FOUND : GR_OK;
    if (header_of(&found) == NULL)
        return read_rocksdb(rocks, mode == GR_STORE_READ_ANY ? rocks->read_any : rocks->read_cached,
            mode, key, NULL, ret_value);
    struct gr_store_snapshot *opaque = gr_rocks_snapshot_open(store); // rocksdb_read-3
    struct rocks_snapshot *snapshot = (struct rocks_snapshot *)opaque;
    if (mode == GR_STORE_READ_CACHED)
        rocksdb_readoptions_set_read_tier(snapshot->read, GR_ROCKS_READ_TIER_CACHE);
    enum gr_err err = read_snapshot(rocks, snapshot, mode, key, ret_value);
    gr_rocks_snapshot_close(store, opaque);
    return err;
}

// ---- scans -----------------------------------------------------------------------------------

struct rocks_scan {
    struct gr_store_scan base;
    struct gr_rocks *rocks;
    rocksdb_readoptions_t *read;
    rocksdb_iterator_t *iterator; // NULL before the first step
    bool is_over;
    bool is_shown;           // The iterator's row was returned, or is outdated.
    enum gr_err end;         // what every call answers once it is over
    uint64_t skipped_before; // skipped_here() when the scan began
    uint64_t deleted;        // rows of the buffers
    void *joined;            // owned: the latest value, if it had to be joined
    struct gr_buffer_cursor cursor[BUFFERS];
    uint8_t bounds[]; // from, then to
};

struct gr_store_scan *gr_rocks_scan_open(struct gr_store *store, struct gr_store_snapshot *opaque,
    struct gr_bytes from, struct gr_bytes to)
{
    const struct rocks_snapshot *snapshot = (struct rocks_snapshot *)opaque;
    struct rocks_scan *scan = gr_hook_memory(NULL, sizeof *scan + from.size + to.size);
    *scan = (struct rocks_scan){.rocks = (struct gr_rocks *)store, .end = GR_ERR_NOT_FOUND};
    if (from.size > 0)
        memcpy(scan->bounds, from.data, from.size);
    if (to.size > 0)
        memcpy(scan->bounds + from.size, to.data, to.size);
    from.data = scan->bounds;
    to.data = scan->bounds + from.size;
    scan->is_over = to.size > 0 && gr_bytes_compare(from, to) >= 0;
    for (int i = 0; i < BUFFERS; i++) {
        scan->cursor[i].buffer = snapshot->buffer[i];
        scan->cursor[i].number = snapshot->number;
        scan->cursor[i].from = from;
        scan->cursor[i].to = to;
    }
    scan->read = gr_rocks_reading();
    rocksdb_readoptions_set_snapshot(scan->read, snapshot->snapshot);
    if (from.size > 0)
        rocksdb_readoptions_set_iterate_lower_bound(scan->read, (const char *)from.data, from.size);
    if (to.size > 0)
        rocksdb_readoptions_set_iterate_upper_bound(scan->read, (const char *)to.data, to.size);
    return &scan->base;
}

// The tombstones that all iterators of this thread have stepped over.
static uint64_t skipped_here(void)
{
    rocksdb_perfcontext_t *counters = rocksdb_perfcontext_create();
    uint64_t count = rocksdb_perfcontext_metric(counters, rocksdb_internal_delete_skipped_count);
    rocksdb_perfcontext_destroy(counters);
    return count;
}

uint64_t gr_rocks_scan_skipped(struct gr_store_scan *base)
{
    struct rocks_scan *scan = (struct rocks_scan *)base;
    return scan->iterator == NULL ? 0 : skipped_here() - scan->skipped_before + scan->deleted;
}

// Even making an iterator can open files, so it is not done in scan_open, whose caller may not wait.
static void begin_scan(struct rocks_scan *scan)
{
    scan->skipped_before = skipped_here();
    // A background scan passes over much and comes back to nothing.
    rocksdb_readoptions_set_fill_cache(scan->read, scan->base.cached);
    if (scan->base.cached)
        gr_rocks_grow_cache(scan->rocks);
    scan->iterator = rocksdb_create_iterator(scan->rocks->db, scan->read);
    for (int i = 0; i < BUFFERS; i++)
        scan->cursor[i].reverse = scan->base.reverse;
    if (scan->base.reverse)
        rocksdb_iter_seek_to_last(scan->iterator);
    else
        rocksdb_iter_seek(scan->iterator, (const char *)scan->bounds, scan->cursor[0].from.size);
}

// The key of RocksDB's next row. False: there is none, or the scan has failed.
static bool next_stored(struct rocks_scan *scan, struct gr_bytes *ret_key)
{
    if (scan->is_shown)
        (scan->base.reverse ? rocksdb_iter_prev : rocksdb_iter_next)(scan->iterator);
    scan->is_shown = false;
    if (rocksdb_iter_valid(scan->iterator)) {
        ret_key->data = (const uint8_t *)rocksdb_iter_key(scan->iterator, &ret_key->size);
        return true;
    }
    char *status = NULL;
    rocksdb_iter_get_error(scan->iterator, &status);
    if (status != NULL) // What lies before the buffers' next row is unknown.
        scan->end = gr_rocks_failed(scan->rocks, status, GR_ERR_IO);
    return false;
}

// Takes the first key of the three sources from all that have it. False: there is none.
static bool next_key(struct rocks_scan *scan, struct gr_bytes *ret_key, struct buffered *ret_found)
{
    const struct gr_row *row[BUFFERS];
    bool has_key = scan->is_shown = next_stored(scan, ret_key);
    if (scan->end != GR_ERR_NOT_FOUND)
        return false;
    for (int i = 0; i < BUFFERS; i++) {
        row[i] = gr_buffer_cursor_row(&scan->cursor[i]);
        int order = row[i] == NULL || !has_key ? 0 : gr_bytes_compare(row[i]->key, *ret_key);
        if (row[i] != NULL && (!has_key || (scan->base.reverse ? order > 0 : order < 0))) {
            *ret_key = row[i]->key;
            has_key = true;
            scan->is_shown = false;
        }
    }
    *ret_found = (struct buffered){};
    for (int i = 0; i < BUFFERS; i++) {
        if (row[i] != NULL && gr_bytes_equal(row[i]->key, *ret_key)) {
            add_layer(ret_found, row[i]);
            gr_buffer_cursor_advance(&scan->cursor[i]);
        }
    }
    return has_key;
}

enum gr_err gr_rocks_scan_next(
    struct gr_store_scan *base, struct gr_bytes *ret_key, struct gr_bytes *ret_value)
{
    struct rocks_scan *scan = (struct rocks_scan *)base;
    if (!scan->is_over && scan->iterator == NULL)
        begin_scan(scan);
    struct buffered found;
    while (!scan->is_over && next_key(scan, ret_key, &found)) {
        scan->deleted += is_deleted(&found);
        if (is_deleted(&found) || gr_rocks_is_own_key(*ret_key))
            continue;
        struct gr_bytes stored = found.row.value;
        if (found.row.kind == 0 && scan->is_shown)
            stored.data = (const uint8_t *)rocksdb_iter_value(scan->iterator, &stored.size);
        struct gr_store_value value = join(stored, header_of(&found));
        if (value.owner != NULL) {
            gr_hook_memory(scan->joined, 0);
            scan->joined = value.owner;
        }
        *ret_value = value.bytes;
        return GR_OK;
    }
    scan->is_over = true;
    return scan->end;
}

void gr_rocks_scan_close(struct gr_store_scan *base)
{
    struct rocks_scan *scan = (struct rocks_scan *)base;
    if (scan->iterator != NULL)
        rocksdb_iter_destroy(scan->iterator);
    rocksdb_readoptions_destroy(scan->read);
    gr_hook_memory(scan->joined, 0);
    gr_hook_memory(scan, 0);
}
