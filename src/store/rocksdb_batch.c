// Converts a store batch into a RocksDB write batch; see rocksdb.c.
//
// A memtable is a skip list, and an insert searches for its position starting from the previous
// insert. Rows are therefore passed in key order. In a large batch the next position is then close,
// and the path to it is in the CPU cache.
//
//   rocksdb_batch-1  Rows are reordered only if no range delete lies between them, and of two rows
//       with the same key only the last is passed. The result is the same as if each row had been
//       written in its original order.
//   rocksdb_batch-2  A value with an unchanged body is written as its header alone (split.c), unless its batch has the key
//       twice. One of FULL_WRITES such values is written whole, because a read visits all headers since the last body.
//
// Owns: rocks->scratch and rocks->row, which belong to the thread that applies batches. Limits: the
// range deletes of one batch expand to at most 64 MiB of point deletes; 1 MiB and ROWS_KEPT rows
// stay allocated between batches.
#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "store/rocks.h"
#include "store/split.h"

enum {
    SCRATCH_BYTES_MAX = 1 << 20, // of the batch that is kept from one apply to the next
    RANGE_BYTES_MAX = 64 << 20,  // of a batch with the deletes that its ranges stand for
    ROWS_KEPT = 16384,
    FULL_WRITES = 64,
};

// A put or a delete that waits for its place.
struct gr_rocks_row {
    uint64_t head; // the key's first bytes, which tell nearly all of them apart
    struct gr_bytes key, value;
    struct gr_store_body body;
    bool removed;
};

static void put_parts(
    struct gr_rocks *rocks, struct gr_bytes key, struct gr_bytes value, struct gr_store_body body)
{
    struct gr_writer *stored = &rocks->split;
    gr_writer_clear(stored);
    gr_split_write(stored, value, body);
    (body.is_unchanged ? rocksdb_writebatch_merge : rocksdb_writebatch_put)(
        rocks->scratch, (const char *)key.data, key.size, (const char *)stored->data, stored->size);
    if (stored->capacity > SCRATCH_BYTES_MAX)
        gr_writer_deinit(stored);
}

void gr_rocks_put(void *host, struct gr_bytes key, struct gr_bytes value)
{
    if (gr_split_is(value) && !gr_journal_is_own(key))
        put_parts(host, key, value, (struct gr_store_body){0});
    else
        rocksdb_writebatch_put(((struct gr_rocks *)host)->scratch, (const char *)key.data, key.size,
            (const char *)value.data, value.size);
}

void gr_rocks_remove(void *host, struct gr_bytes key)
{
    rocksdb_writebatch_delete(((struct gr_rocks *)host)->scratch, (const char *)key.data, key.size);
}

void gr_rocks_batch_clear(struct gr_rocks *rocks)
{
    size_t before = 0;
    rocksdb_writebatch_data(rocks->scratch, &before);
    rocksdb_writebatch_clear(rocks->scratch);
    if (before > SCRATCH_BYTES_MAX) { // one rare big batch does not keep its memory for ever
        rocksdb_writebatch_destroy(rocks->scratch);
        rocks->scratch = rocksdb_writebatch_create();
    }
    if (rocks->row_room > ROWS_KEPT) {
        gr_hook_memory(rocks->row, 0);
        rocks->row = NULL;
        rocks->row_room = 0;
    }
}

// ---- rows ------------------------------------------------------------------------------------

static uint64_t head_of(struct gr_bytes key)
{
    uint8_t bytes[sizeof(uint64_t)] = {0};
    memcpy(bytes, key.data, GR_MIN(key.size, sizeof bytes));
    struct gr_reader reader = gr_reader_of(gr_bytes(bytes, sizeof bytes));
    return gr_read_u64_big(&reader);
}

static void add_row(struct gr_rocks *rocks, const struct gr_store_change *change)
{
    if (rocks->row_count == rocks->row_room) {
        rocks->row_room = GR_MAX(2 * rocks->row_room, 64u);
        rocks->row = gr_hook_memory(rocks->row, rocks->row_room * sizeof *rocks->row);
    }
    gr_assert(rocks->row != NULL && rocks->row_count < rocks->row_room);
    rocks->row[rocks->row_count++] = (struct gr_rocks_row){head_of(change->key), change->key,
        change->value, change->body, change->kind == GR_STORE_DELETE};
}

// By key; of one key in the order of the batch, in whose run of bytes they stand.
static int by_key(const void *a, const void *b)
{
    const struct gr_rocks_row *x = a, *y = b;
    if (x->head != y->head)
        return x->head < y->head ? -1 : 1;
    int order = gr_bytes_compare(x->key, y->key);
    if (order != 0)
        return order;
    return x->key.data < y->key.data ? -1 : x->key.data > y->key.data;
}

// rocksdb_batch-1.
static void give_rows(struct gr_rocks *rocks)
{
    struct gr_rocks_row *row = rocks->row;
    uint32_t count = rocks->row_count;
    if (count == 0)
        return;
    gr_assert(row != NULL);
    uint32_t sorted = 1; // a partition that is copied comes in order
    while (sorted < count && by_key(&row[sorted - 1], &row[sorted]) < 0)
        sorted++;
    if (sorted < count)
        qsort(row, count, sizeof *row, by_key);
    for (uint32_t i = 0; i < count; i++) {
        if (i + 1 < count && gr_bytes_equal(row[i].key, row[i + 1].key))
            continue;
        if (row[i].body.is_unchanged) // rocksdb_batch-2
            row[i].body.is_unchanged =
                (i == 0 || !gr_bytes_equal(row[i].key, row[i - 1].key)) &&
                gr_hash64(gr_bytes(row[i].value.data, row[i].body.at), 0) % FULL_WRITES != 0;
        if (row[i].removed)
            gr_rocks_remove(rocks, row[i].key);
        else if (row[i].body.size > 0)
            put_parts(rocks, row[i].key, row[i].value, row[i].body);
        else
            gr_rocks_put(rocks, row[i].key, row[i].value);
    }
    rocks->row_count = 0;
}

// ---- ranges ----------------------------------------------------------------------------------

static enum gr_err add_delete(struct gr_rocks *rocks, struct gr_bytes key)
{
    rocksdb_writebatch_delete(rocks->scratch, (const char *)key.data, key.size);
    size_t bytes = 0;
    rocksdb_writebatch_data(rocks->scratch, &bytes);
    if (bytes <= RANGE_BYTES_MAX)
        return GR_OK;
    gr_rocks_say(
        rocks, "The range delete covers too many keys for one batch. Delete smaller ranges.");
    return GR_ERR_INVALID;
}

// Adds a delete for every key in the range of `range`, a change of `batch`: keys in the store, and
// keys that the batch itself has put so far (rocksdb-6).
static enum gr_err add_delete_range(
    struct gr_rocks *rocks, const struct gr_store_batch *batch, const struct gr_store_change *range)
{
    enum gr_err err = GR_OK;
    struct gr_store_change earlier;
    for (size_t offset = 0; err == GR_OK && gr_store_batch_next(batch, &offset, &earlier);) {
        if (earlier.key.data == range->key.data)
            break;
        if (earlier.kind == GR_STORE_PUT && gr_bytes_compare(range->key, earlier.key) <= 0 &&
            gr_bytes_compare(earlier.key, range->value) < 0)
            err = add_delete(rocks, earlier.key);
    }
    rocksdb_readoptions_t *read = gr_rocks_reading();
    rocksdb_readoptions_set_fill_cache(read, 0);
    rocksdb_readoptions_set_iterate_upper_bound(
        read, (const char *)range->value.data, range->value.size);
    rocksdb_iterator_t *iterator = rocksdb_create_iterator(rocks->db, read);
    rocksdb_iter_seek(iterator, (const char *)range->key.data, range->key.size);
    for (; err == GR_OK && rocksdb_iter_valid(iterator); rocksdb_iter_next(iterator)) {
        size_t size = 0;
        const char *key = rocksdb_iter_key(iterator, &size);
        err = add_delete(rocks, gr_bytes(key, size));
    }
    char *status = NULL;
    rocksdb_iter_get_error(iterator, &status);
    if (status != NULL)
        err = gr_rocks_breaks(rocks, gr_rocks_failed(rocks, status, GR_ERR_IO));
    rocksdb_iter_destroy(iterator);
    rocksdb_readoptions_destroy(read);
    return err;
}

// ---- a batch ---------------------------------------------------------------------------------

static bool is_kept(const struct gr_rocks *rocks, struct gr_bytes key)
{
    return rocks->kept[0] != '\0' && key.size > 0 && key.data[0] != '\0' &&
           strchr(rocks->kept, key.data[0]) != NULL;
}

enum gr_err gr_rocks_batch_fill(struct gr_rocks *rocks, const struct gr_store_batch *batch)
{
    gr_rocks_batch_clear(rocks);
    enum gr_err err = GR_OK;
    struct gr_store_change change;
    for (size_t offset = 0; err == GR_OK && gr_store_batch_next(batch, &offset, &change);) {
        if (is_kept(rocks, change.key)) {
            gr_assert(change.kind != GR_STORE_DELETE_RANGE);
            gr_journal_note(
                &rocks->journal, change.key, change.value, change.kind == GR_STORE_DELETE);
        } else if (change.kind == GR_STORE_DELETE_RANGE) {
            give_rows(rocks);
            err = add_delete_range(rocks, batch, &change);
        } else {
            add_row(rocks, &change);
        }
    }
    give_rows(rocks);
    struct gr_journal_sink sink = {gr_rocks_put, gr_rocks_remove, rocks};
    if (err == GR_OK && rocks->kept[0] != '\0')
        gr_journal_seal(&rocks->journal, &sink);
    return err;
}
