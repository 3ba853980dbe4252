// Snapshots and scans of the `rocksdb` engine; see rocksdb.c.
//
// In a read-only store, a scan merges the store's rows with the rows whose latest value is in the
// journal (rocksdb-10). It never returns the journal's own rows.
#include <string.h>

#include "store/rocks.h"
#include "store/split.h"

struct rocks_snapshot {
    const rocksdb_snapshot_t *snapshot;
    rocksdb_readoptions_t *read;
};

struct rocks_scan {
    struct gr_store_scan base;
    struct gr_rocks *rocks;
    rocksdb_readoptions_t *read;
    rocksdb_iterator_t *iterator; // NULL before the first step
    enum { SCAN_NEW, SCAN_UNDER_WAY, SCAN_OVER } state;
    uint32_t told;           // the next row of rocks->told
    bool passed;             // the iterator's row was shown, or is outdated
    enum gr_err end;         // what every call answers once over
    uint64_t skipped_before; // skipped_here() when the scan began
    void *joined;            // owned: the value of the latest split row
    size_t from_size, to_size;
    char bounds[]; // from, then to
};

rocksdb_readoptions_t *gr_rocks_reading_in(struct gr_store_snapshot *snapshot)
{
    return ((struct rocks_snapshot *)snapshot)->read;
}

struct gr_store_snapshot *gr_rocks_snapshot_open(struct gr_store *store)
{
    struct gr_rocks *rocks = (struct gr_rocks *)store;
    struct rocks_snapshot *snapshot = gr_hook_memory(NULL, sizeof(*snapshot));
    snapshot->snapshot = rocksdb_create_snapshot(rocks->db);
    snapshot->read = gr_rocks_reading();
    rocksdb_readoptions_set_snapshot(snapshot->read, snapshot->snapshot);
    return (struct gr_store_snapshot *)snapshot;
}

void gr_rocks_snapshot_close(struct gr_store *store, struct gr_store_snapshot *opaque)
{
    struct rocks_snapshot *snapshot = (struct rocks_snapshot *)opaque;
    rocksdb_readoptions_destroy(snapshot->read);
    rocksdb_release_snapshot(((struct gr_rocks *)store)->db, snapshot->snapshot);
    gr_hook_memory(snapshot, 0);
}

struct gr_store_scan *gr_rocks_scan_open(struct gr_store *store, struct gr_store_snapshot *snapshot,
    struct gr_bytes from, struct gr_bytes to)
{
    struct rocks_scan *scan = gr_hook_memory(NULL, sizeof(*scan) + from.size + to.size);
    *scan = (struct rocks_scan){
        .rocks = (struct gr_rocks *)store,
        .end = GR_ERR_NOT_FOUND,
        .from_size = from.size,
        .to_size = to.size,
    };
    if (from.size > 0)
        memcpy(scan->bounds, from.data, from.size);
    if (to.size > 0)
        memcpy(scan->bounds + from.size, to.data, to.size);
    if (to.size > 0 && gr_bytes_compare(from, to) >= 0)
        scan->state = SCAN_OVER;
    scan->read = gr_rocks_reading();
    rocksdb_readoptions_set_snapshot(scan->read, ((struct rocks_snapshot *)snapshot)->snapshot);
    if (from.size > 0)
        rocksdb_readoptions_set_iterate_lower_bound(scan->read, scan->bounds, from.size);
    if (to.size > 0)
        rocksdb_readoptions_set_iterate_upper_bound(scan->read, scan->bounds + from.size, to.size);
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
    return scan->iterator == NULL ? 0 : skipped_here() - scan->skipped_before;
}

static void begin_scan(struct rocks_scan *scan)
{
    scan->skipped_before = skipped_here();
    // A background scan passes over much and comes back to nothing.
    rocksdb_readoptions_set_fill_cache(scan->read, scan->base.cached);
    if (scan->base.cached)
        gr_rocks_grow_cache(scan->rocks);
    scan->iterator = rocksdb_create_iterator(scan->rocks->db, scan->read);
    if (scan->base.reverse) {
        rocksdb_iter_seek_to_last(scan->iterator);
        scan->told = scan->rocks->told.count;
        return;
    }
    rocksdb_iter_seek(scan->iterator, scan->bounds, scan->from_size);
    scan->told = gr_rocks_find_told(scan->rocks, gr_bytes(scan->bounds, scan->from_size));
}

static bool has_failed(const rocksdb_iterator_t *iterator)
{
    char *status = NULL;
    rocksdb_iter_get_error(iterator, &status);
    if (status != NULL)
        rocksdb_free(status);
    return status != NULL;
}

// The next row of the store or, if that is not behind it, of what the journal tells (*ret_told).
// False: there is none, or the iterator has failed.
static bool next_row(struct rocks_scan *scan, const struct gr_journal_row **ret_told,
    struct gr_bytes *ret_key, struct gr_bytes *ret_value)
{
    const struct gr_journal_rows *rows = &scan->rocks->told;
    const struct gr_journal_row *told = scan->told < rows->count ? &rows->row[scan->told] : NULL;
    struct gr_bytes to = gr_bytes(scan->bounds + scan->from_size, scan->to_size);
    if (told != NULL && to.size > 0 && gr_bytes_compare(told->key, to) >= 0)
        told = NULL;
    do {
        if (scan->passed)
            (scan->base.reverse ? rocksdb_iter_prev : rocksdb_iter_next)(scan->iterator);
        scan->passed = rocksdb_iter_valid(scan->iterator);
        size_t size = 0;
        const char *bytes = scan->passed ? rocksdb_iter_key(scan->iterator, &size) : NULL;
        *ret_key = gr_bytes(bytes, size);
    } while (scan->passed && gr_journal_is_own(*ret_key));
    if (scan->passed) {
        size_t size = 0;
        const char *bytes = rocksdb_iter_value(scan->iterator, &size);
        *ret_value = gr_bytes(bytes, size);
        if (gr_split_is(*ret_value)) {
            gr_hook_memory(scan->joined, 0);
            *ret_value = gr_split_read(*ret_value);
            scan->joined = (void *)ret_value->data;
        }
    } else if (told != NULL && has_failed(scan->iterator))
        return false; // what lies before the journal's row is unknown
    int order = told == NULL ? -1 : scan->passed ? gr_bytes_compare(*ret_key, told->key) : 1;
    *ret_told = order < 0 ? NULL : told;
    if (order < 0)
        return scan->passed;
    scan->passed &= order == 0;
    scan->told++;
    *ret_key = told->key;
    *ret_value = told->value;
    return true;
}

enum gr_err gr_rocks_scan_next(
    struct gr_store_scan *base, struct gr_bytes *ret_key, struct gr_bytes *ret_value)
{
    struct rocks_scan *scan = (struct rocks_scan *)base;
    if (scan->state == SCAN_OVER)
        return scan->end;
    // Even making an iterator can open files, so it is not done in scan_open, which may be called
    // where nobody may wait.
    if (scan->state == SCAN_NEW)
        begin_scan(scan);
    scan->state = SCAN_UNDER_WAY;
    const struct gr_journal_row *told;
    while (next_row(scan, &told, ret_key, ret_value))
        if (told == NULL || !told->removed)
            return GR_OK;
    scan->state = SCAN_OVER;
    char *status = NULL;
    rocksdb_iter_get_error(scan->iterator, &status);
    if (status != NULL)
        scan->end = gr_rocks_failed(scan->rocks, status, GR_ERR_IO);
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
