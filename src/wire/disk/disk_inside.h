// Internal declarations shared by the disk row codecs (disk.c, disk_read.c and those of collections).
#ifndef GR_WIRE_DISK_INSIDE_H
#define GR_WIRE_DISK_INSIDE_H

#include <endian.h>

#include "base/hash.h"
#include "core/data/pages.h"
#include "wire/disk/disk.h"

enum {
    DOT_BYTES = 8 + 8 + 8,
    VALUE_HEAD_BYTES = 1 + 4, // format, sum
    MINUTE_MS = 60000,
};

enum { GR_DISK_HAS_EXPIRY_ROW = 1 }; // the last byte of the row of a paged key (pages-1)

// disk-1.
static inline uint32_t gr_disk_sum(struct gr_bytes row_key, uint8_t format, struct gr_bytes content)
{
    return (uint32_t)gr_hash64(content, gr_hash64(row_key, format));
}

// A page table is stored as its struct, little-endian. This converts in either direction.
static inline void gr_disk_swap_pages(struct gr_pages *pages)
{
    static_assert(sizeof *pages == 3 * 8 + GR_PAGES * (8 + 4), "there is no padding");
    pages->sum = (struct gr_sum){htole64(pages->sum.low), htole64(pages->sum.high)};
    pages->floors = htole64(pages->floors);
    for (uint32_t i = 0; i < GR_PAGES; i++) {
        pages->digest[i] = htole64(pages->digest[i]);
        pages->contexts[i] = htole32(pages->contexts[i]);
    }
}

// Hands over a row whose value is that record. `value` is room to write it in.
void gr_disk_put_record(struct gr_writer *value, struct gr_bytes row_key,
    const struct gr_record *record, const struct gr_disk_sink *sink);
// The value of such a row, whatever its key says. GR_ERR_CORRUPT: it is none.
[[nodiscard]] enum gr_err gr_disk_take_record(struct gr_bytes row_key, struct gr_bytes value,
    bool bare, struct gr_arena *arena, struct gr_record *ret);
// The rows of the elements that a write changes.
void gr_disk_write_elements(
    struct gr_writer *value, const struct gr_store_write *w, const struct gr_disk_sink *sink);

// ---- the rows of a collection (disk_folder.c) --------------------------------------------------

// Added to the type in a row's key.
enum gr_disk_rows { GR_DISK_BY_NAME = 0, GR_DISK_BY_HASH = 128, GR_DISK_BY_RANK = 192 };
// In place of the type: the marker of generation 0, and the byte before any other generation.
enum { GR_DISK_FIRST_MARKER = GR_DISK_BY_HASH - 1, GR_DISK_GENERATION = 224 };

// An element row or an index row.
struct gr_disk_row {
    struct gr_bytes row_key, value;
    // Parsed from row_key, and borrowed from it.
    struct gr_key key;
    uint64_t generation;
    bool is_marker; // the generation is garbage; the fields below are not set
    enum gr_disk_rows rows;
    enum gr_type type;
    struct gr_position at; // the rank is the place, unless it is an index row
};

// The elements of one key that were met so far.
struct gr_disk_heap {
    struct gr_disk_heap *next;
    struct gr_key key;
    struct gr_element *element;
    uint32_t count, capacity;
    enum gr_disk_rows rows; // of the elements
    uint64_t generation;    // likewise
    uint64_t garbage;       // the generation of the last marker, if `has_marker`
    bool has_marker, has_rows;
    uint64_t omitted;   // bytes of the values that were left out
    uint64_t index_sum; // of the hashes of the index rows that were met
    bool bad;
    bool skipped; // only its expiry time was read
};

struct gr_bytes gr_disk_row_key(struct gr_arena *arena, const struct gr_key *key,
    uint64_t generation, enum gr_disk_rows rows, enum gr_type type, struct gr_position at);
// All element rows and index rows of the key.
struct gr_disk_range gr_disk_range_elements(struct gr_arena *arena, const struct gr_key *key);
// False: row->row_key is not that of an element row or an index row.
bool gr_disk_parse_row(struct gr_disk_row *row);
// Copies an element row into `arena`.
void gr_disk_heap_add(
    struct gr_disk_heap *heap, struct gr_arena *arena, const struct gr_disk_row *row);
// Adds that element, if it has a row.
[[nodiscard]] enum gr_err gr_disk_heap_get(struct gr_disk_heap *heap,
    const struct gr_disk_source *source, struct gr_arena *arena, enum gr_type type,
    struct gr_bytes name);
// disk_folder-1. The elements go into the record of their key. `all`: there are no others.
[[nodiscard]] enum gr_err gr_disk_heap_close(
    struct gr_disk_heap *heap, struct gr_arena *arena, bool all, struct gr_record *record);
// Leaves out the values of a record that gr_disk_heap_close has made, except those that hold a rank.
void gr_disk_make_bare(struct gr_arena *arena, const struct gr_record *record);

// ---- disk_garbage.c ------------------------------------------------------------------------------

// Makes that generation of the key garbage.
void gr_disk_write_garbage(
    const struct gr_key *key, uint64_t generation, const struct gr_disk_sink *sink);

// ---- disk_section.c ------------------------------------------------------------------------------

// Adds the elements of the scope's section to the heap. `all`: the totals of the key.
[[nodiscard]] enum gr_err gr_disk_read_section(const struct gr_disk_source *source,
    const struct gr_scope *scope, const struct gr_census *all, struct gr_arena *arena,
    struct gr_disk_heap *heap, const struct gr_window **ret_window);
// disk_section-2. Narrows the bounds of what the part leaves out.
[[nodiscard]] enum gr_err gr_disk_tighten(const struct gr_disk_source *source,
    struct gr_arena *arena, struct gr_disk_heap *heap, struct gr_record *part);
// GR_ERR_CORRUPT if an element of the part lacks its index row.
[[nodiscard]] enum gr_err gr_disk_check_index(const struct gr_disk_source *source,
    struct gr_arena *arena, const struct gr_key *key, const struct gr_record *part);

enum { GR_DISK_HINT_DEGRADED = 2 }; // the last byte of such a hint's key, since data format 5

#endif
