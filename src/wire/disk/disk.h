// The store's rows: what a node's changes look like on disk (docs/internals/disk-format.md).
//
// Knows bytes, not stores: changes go out through a sink, rows come in as key and value. Every key
// sorts by memcmp; every key and range returned here lives in the caller's arena. Records stand in
// the order of their slots, so the number of partitions can double without moving one; rows that
// belong to a partition carry its number.
#ifndef GR_WIRE_DISK_H
#define GR_WIRE_DISK_H

#include "base/arena.h"
#include "base/bytes.h"
#include "base/error.h"
#include "core/node.h"

enum {
    GR_DISK_FORMAT = 1,        // first byte of a value,
    GR_DISK_FORMAT_LAYOUT = 2, // but for the key's row of a collection that is not GR_ROWS_BY_NAME,
    GR_DISK_FORMAT_PAGED = 3,  // and for one that ends with a page table
    GR_DISK_FORMAT_GENERATION = 2, // is added to these two if the generation follows
    GR_DISK_KEY_BYTES_MAX = 1 + 8 + 2 + 8 + 1 + GR_BUCKET_BYTES_MAX + GR_KEY_BYTES_MAX + 24 +
                            9, // and an element's name
};

// The first byte of a row's key.
enum gr_disk_kind {
    GR_DISK_RECORD = 'r',    // slot, hash, bucket, key -> siblings and context
    GR_DISK_CLOCK = 'c',     // partition, actor -> base and intervals
    GR_DISK_PARTITION = 'h', // partition -> keys with siblings, sum of leaf hashes, last dot
    GR_DISK_DUE = 'x',       // minute, slot, hash, bucket, key -> nothing
    GR_DISK_LEFTOVER = 'o',  // partition, slot, hash, bucket, key -> nothing
    GR_DISK_OWED = 'd',      // partition -> the clock that it owes since it was damaged
    GR_DISK_STAGED = 'e',    // partition -> the clock of its staged copies
    GR_DISK_FLOOR = 'f',     // partition, bucket -> is it swept, the clock that is below it
    GR_DISK_RESIDUE = 'l',   // slot -> the hashes of collected flush watermarks
    GR_DISK_HINT = 'i',      // owner, slot, hash, bucket, key, dot, stood in -> since, the delta
    GR_DISK_PENDING = 'p',   // index, slot, hash, bucket, key -> dot, a slice of the delta
    GR_DISK_GARBAGE = 'g',   // the marker of an old generation -> nothing
    GR_DISK_HOLDS = 'w',     // (one row) -> of each partition: is it held, is it being dropped
    GR_DISK_VOTER = 'v',     // partition -> the voter row for strict keys
    GR_DISK_META = 'm',      // a name -> whatever the shell keeps there
};

// ---- writing -------------------------------------------------------------------------------

// Where changes go: all those of one gr_disk_write belong into one atomic batch, in this order.
// Key and value are borrowed until the callback returns.
struct gr_disk_sink {
    void (*put)(void *host, struct gr_bytes key, struct gr_bytes value);
    void (*remove)(void *host, struct gr_bytes key);
    void *host;
    struct gr_disk_scratch *scratch; // kept from one write to the next by who writes much, or NULL
    // All keys from <= k < to go. Only a write that is `anew` or discards rows needs it.
    void (*clear)(void *host, struct gr_bytes from, struct gr_bytes to);
    // Together like `put`, for a value that is appended to the returned writer. From `at` on, it has a string of that
    // size. With `is_unchanged`, the row has that string already, and as many bytes after it. Both may be NULL.
    struct gr_writer *(*begin_string)(void *host, struct gr_bytes key);
    void (*end_string)(void *host, uint32_t at, uint32_t size, bool is_unchanged);
};
struct gr_disk_scratch {
    struct gr_arena arena;
    struct gr_writer value;
};
static inline void gr_disk_scratch_deinit(struct gr_disk_scratch *scratch)
{
    gr_arena_deinit(&scratch->arena);
    gr_writer_deinit(&scratch->value);
}

// The rows of one write. `self` is the actor of this run, whose counter w->counter is. A record
// that is NULL or empty becomes a removal; with an empty w->key (a write of clocks alone) no row of
// a key is touched. Due rows are removed before others are added, so a minute may be in both lists.
// No sibling may be bare. The partition's row is written with every record, because the sum changes
// with each; a write of clocks alone leaves it as it is. A clock row that says nothing goes.
void gr_disk_write(
    const struct gr_store_write *w, struct gr_actor self, const struct gr_disk_sink *sink);

// ---- keys and ranges -----------------------------------------------------------------------

struct gr_bytes gr_disk_record_key(struct gr_arena *arena, const struct gr_key *key);
struct gr_bytes gr_disk_clock_key(
    struct gr_arena *arena, uint32_t partition, struct gr_actor actor);
struct gr_bytes gr_disk_partition_key(struct gr_arena *arena, uint32_t partition);
struct gr_bytes gr_disk_meta_key(struct gr_arena *arena, const char *name);
// The row of the expiry index for a sibling of `key` that expires then.
struct gr_bytes gr_disk_due_key(
    struct gr_arena *arena, struct gr_wall expires, const struct gr_key *key);
struct gr_bytes gr_disk_leftover_key(
    struct gr_arena *arena, uint32_t partition, const struct gr_key *key);

// All keys k with from <= k < to.
struct gr_disk_range {
    struct gr_bytes from, to;
};

// All rows of a kind: every record, every clock row ...
struct gr_disk_range gr_disk_range_kind(struct gr_arena *arena, enum gr_disk_kind kind);
// The records of one of `partitions` (the ring's Q) partitions, from a cursor on: 0, or any cursor
// at or before the partition's first slot, means all of it; one behind its end gives an empty
// range.
struct gr_disk_range gr_disk_range_records(
    struct gr_arena *arena, uint32_t partitions, uint32_t partition, gr_cursor cursor);
// The records of the cursors from..to-1, across partitions.
struct gr_disk_range gr_disk_range_cursors(struct gr_arena *arena, gr_cursor from, gr_cursor to);
struct gr_disk_range gr_disk_range_clock(struct gr_arena *arena, uint32_t partition);
// After the row of that key, or with NULL from the first one on.
struct gr_disk_range gr_disk_range_leftover(
    struct gr_arena *arena, uint32_t partition, const struct gr_key *after);
// The hints owed to a member, from a cursor on: 0 means all of them.
struct gr_disk_range gr_disk_range_hints(struct gr_arena *arena, uint64_t owner, gr_cursor cursor);
// Only those at that cursor.
struct gr_disk_range gr_disk_range_hints_at(
    struct gr_arena *arena, uint64_t owner, gr_cursor cursor);
// The due rows of every minute that is over at `wall`: all that they name is due then.
// `after`, with the minute `due`, as above. Without `after`, the range starts at that minute.
struct gr_disk_range gr_disk_range_due(
    struct gr_arena *arena, struct gr_wall wall, struct gr_wall due, const struct gr_key *after);

// ---- reading -------------------------------------------------------------------------------
//
// Each returns GR_OK, or GR_ERR_CORRUPT when the row is not one that gr_disk_write could have
// written under that key; results are untouched then. Never a part of a row. A row of a later
// format is corrupt too: the store's own format is a meta row, to be looked at before any other is
// read.

// True if the row's format is known and its sum covers it: what can be said of a row with a value
// without knowing what it holds.
bool gr_disk_is_sound(struct gr_bytes row_key, struct gr_bytes value);
// A key's own row: its record as stored, or, if its elements have rows, the part without any. Values are borrowed from `value`, arrays are in `arena`; with `bare` the
// values of a row in GR_DISK_FORMAT are left out (the row is still checked whole). row_key may be borrowed from anywhere.
[[nodiscard]] enum gr_err gr_disk_read_record(struct gr_bytes row_key, struct gr_bytes value,
    bool bare, struct gr_arena *arena, struct gr_record *ret);
// The key of a record's row; bucket and key are borrowed from row_key.
[[nodiscard]] enum gr_err gr_disk_read_record_key(struct gr_bytes row_key, struct gr_key *ret);
// A clock row; intervals are in `arena`. Feed it to gr_node_load_clock as 1..base (if base > 0) and
// its intervals.
[[nodiscard]] enum gr_err gr_disk_read_clock(struct gr_bytes row_key, struct gr_bytes value,
    struct gr_arena *arena, uint32_t *ret_partition, struct gr_clock_row *ret_row);
// What a partition's records are when counted and added up, and the last dot that a run of
// this store drew there: counter 0 means that the run that wrote the row last had drawn none.
struct gr_disk_partition {
    int64_t count;
    struct gr_sum sum;
    struct gr_dot last;
};
[[nodiscard]] enum gr_err gr_disk_read_partition(struct gr_bytes row_key, struct gr_bytes value,
    uint32_t *ret_partition, struct gr_disk_partition *ret);
// *ret_minute: the instant, a whole minute, at which the key's sibling is surely due.
[[nodiscard]] enum gr_err gr_disk_read_due(
    struct gr_bytes row_key, struct gr_wall *ret_minute, struct gr_key *ret_key);
[[nodiscard]] enum gr_err gr_disk_read_leftover(
    struct gr_bytes row_key, uint32_t *ret_partition, struct gr_key *ret_key);
// Bucket, key and value are borrowed; arrays are in `arena`.
[[nodiscard]] enum gr_err gr_disk_read_hint(
    struct gr_bytes row_key, struct gr_bytes value, struct gr_arena *arena, struct gr_hint *ret);

[[nodiscard]] enum gr_err gr_disk_read_pending(struct gr_bytes row_key, struct gr_bytes value,
    struct gr_arena *arena, struct gr_pending_row *ret);

[[nodiscard]] enum gr_err gr_disk_read_holds(
    struct gr_bytes row_key, struct gr_bytes value, struct gr_arena *arena, struct gr_holds *ret);
// The bucket is borrowed from row_key; the clock's rows are in `arena`.
[[nodiscard]] enum gr_err gr_disk_read_floor(
    struct gr_bytes row_key, struct gr_bytes value, struct gr_arena *arena, struct gr_floor *ret);
[[nodiscard]] enum gr_err gr_disk_read_residue(
    struct gr_bytes row_key, struct gr_bytes value, struct gr_residue *ret);
// The clock's rows are in `arena`.
// Also for a row of GR_DISK_STAGED.
[[nodiscard]] enum gr_err gr_disk_read_owed(struct gr_bytes row_key, struct gr_bytes value,
    struct gr_arena *arena, uint32_t *ret_partition, struct gr_clock *ret_owed);

// Keys and values are borrowed; arrays are in `arena`. *ret_partition is set for a corrupt value too.
[[nodiscard]] enum gr_err gr_disk_read_voter(struct gr_bytes row_key, struct gr_bytes value,
    struct gr_arena *arena, uint32_t *ret_partition, struct gr_voter_row *ret);

// ---- collections (disk_folder.c, disk_gather.c, disk_section.c) ----------------------------------

// `stored` has the layout and the generation of a collection with element rows.
struct gr_bytes gr_disk_element_key(struct gr_arena *arena, const struct gr_key *key,
    const struct gr_folder *stored, enum gr_type type, struct gr_bytes name);

// The element's row in the index of ranks. Empty: it has none.
struct gr_bytes gr_disk_index_key(struct gr_arena *arena, const struct gr_key *key,
    uint64_t generation, const struct gr_element *element);

// The row's key is of the kind GR_DISK_RECORD. Returns false for a key's own row.
static inline bool gr_disk_is_element_key(struct gr_bytes row_key)
{
    return row_key.data[1 + 2 + 8] == 0; // no bucket has this length
}
// The rows of a collection in that generation. `from` is the key of its marker.
struct gr_disk_range gr_disk_range_generation(
    struct gr_arena *arena, const struct gr_key *key, uint64_t generation);
// The two parts of the record's index that are beyond its bounds. False: it has no index.
bool gr_disk_index_margins(struct gr_arena *arena, const struct gr_key *key,
    const struct gr_record *record, struct gr_disk_range ret[2]);

// The rows of one moment of a store. Each gives GR_OK, GR_ERR_NOT_FOUND, or why it cannot.
struct gr_disk_source {
    // The value of a row, in `arena`.
    enum gr_err (*get)(
        void *host, struct gr_bytes row_key, struct gr_arena *arena, struct gr_bytes *ret_value);
    // Begins a scan, and ends the previous one. A scope that only names elements needs none.
    enum gr_err (*seek)(void *host, const struct gr_disk_range *range, bool reverse);
    // The next row of that scan; borrowed until the next call.
    enum gr_err (*next)(void *host, struct gr_bytes *ret_key, struct gr_bytes *ret_value);
    void *host;
};

// A key with the elements of that scope, all in `arena`. An inline collection is returned complete and
// with its values, whatever was asked for. Errors: those of the source; GR_ERR_CORRUPT.
[[nodiscard]] enum gr_err gr_disk_read(const struct gr_disk_source *source,
    const struct gr_key *key, const struct gr_scope *scope, bool bare, struct gr_arena *arena,
    struct gr_record *ret);

// steps-4. If the key has more than `rows` element and index rows, the key of the next one, in `arena`.
// Otherwise, or if they cannot be read, nothing.
struct gr_bytes gr_disk_remains(const struct gr_disk_source *source, const struct gr_key *key,
    uint32_t rows, struct gr_arena *arena);

// Answers a GR_SCAN_GARBAGE, in `arena`. Errors: those of the source.
[[nodiscard]] enum gr_err gr_disk_garbage(const struct gr_disk_source *source,
    struct gr_bytes after, uint32_t limit, struct gr_arena *arena, struct gr_garbage *ret);
// It is a valid row of the kind GR_DISK_GARBAGE.
bool gr_disk_is_garbage_index(struct gr_arena *arena, struct gr_bytes row_key);

// Makes whole keys of the rows of records, as a walk meets them. Zeroed but for the fields up to `host`.
struct gr_disk_gather {
    bool bare;
    bool ignores_index; // its rows are not checked
    // Not NULL: a paged key with more than `rows_max` rows is found as its head alone.
    const struct gr_disk_source *source;
    uint32_t rows_max;
    const struct gr_listing *listing; // or NULL; it needs a source
    struct gr_skipped skipped;
    // A key, borrowed until it returns. It is `unreadable` if one of its rows is, or is missing.
    void (*found)(void *host, const struct gr_entry *entry);
    void *host;
    struct gr_bytes resume; // after a row, not empty: the walk must continue at this key
    struct gr_arena arena;
    struct gr_disk_heap *heaps; // elements that wait for the rows of their keys
};
// GR_ERR_CORRUPT: the row names no key.
[[nodiscard]] enum gr_err gr_disk_gather_row(
    struct gr_disk_gather *gather, struct gr_bytes row_key, struct gr_bytes value);
// The walk ends, between two cursors. Frees; it may be used again.
void gr_disk_gather_end(struct gr_disk_gather *gather);
// Where a row of records stands; GR_CURSOR_END if its key does not say.
gr_cursor gr_disk_cursor(struct gr_bytes row_key);

#endif
