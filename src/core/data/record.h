// Records: the siblings of one key, the context of the writes they replaced (§4.4), and views.
#ifndef GR_CORE_DATA_RECORD_H
#define GR_CORE_DATA_RECORD_H

#include "core/data/clock.h"

// Hybrid logical time: milliseconds since 1970 in the high 48 bits, a counter in the low 16.
typedef uint64_t gr_hybrid;

// The first that is given, whatever the machine's clock says: what is less marks ends (wire/field.c).
enum { GR_HYBRID_FIRST = 4 };

static inline gr_hybrid gr_hybrid_from(struct gr_wall wall)
{
    return (gr_hybrid)wall.ms << 16;
}

static inline int64_t gr_hybrid_ms(gr_hybrid hybrid)
{
    return (int64_t)(hybrid >> 16);
}

// Names one client request: a random number of the node's run, and a count in that run.
struct gr_request_id {
    uint64_t run, number;
};

// Flags in the request number of an origin. The origin of a share has none.
#define GR_ORIGIN_CONDITIONAL ((uint64_t)1 << 62) // The write had a condition.
#define GR_ORIGIN_OWNERLESS ((uint64_t)1 << 60) // The element was added without an owner (value-1).
#define GR_ORIGIN_MARKER ((uint64_t)1 << 59) // The string is the marker of a delete (degraded-2).
#define GR_ORIGIN_FLAGS  (GR_ORIGIN_CONDITIONAL | GR_ORIGIN_OWNERLESS | GR_ORIGIN_MARKER)

// The put that made a value. Siblings of one origin are one value.
struct gr_origin {
    gr_hybrid time;
    struct gr_request_id id;
};

int gr_origin_compare(const struct gr_origin *a, const struct gr_origin *b);

// A value and its end. The value keeps its dot for life; its end is a register: of two sides that
// show one value, the end of the later touch counts, and of two touches at one time the later end.
struct gr_sibling {
    struct gr_dot dot;
    struct gr_origin origin;
    gr_hybrid touch;         // of the last EXPIRE or PERSIST; 0 = the put itself
    struct gr_wall expires;  // 0 = never
    bool renewed;            // touched since it was written. Not: the touch drew the dot itself, as
                             // in values that release 0.1.0 wrote
    bool bare;               // the value was not asked for: only the dot and the rest are here
    bool share;              // no value, but what one run has counted (counter.h); never bare
    bool is_default_ttl : 1; // `expires` comes from the default TTL of the bucket
    bool has_metadata : 1;   // `value` ends with metadata and its size (gr_metadata_split)
    uint32_t omitted;        // if bare: about the size of the value, or 0 if unknown; never sent
    struct gr_bytes value;   // borrowed
};

static inline bool gr_sibling_is_marker(const struct gr_sibling *sibling)
{
    return !sibling->share && (sibling->origin.id.number & GR_ORIGIN_MARKER);
}

// One key's state. Stored, `context` is what the partition clock's base does not cover; filled, it
// is everything that the siblings have replaced, and their own dots. Siblings are sorted by dot.
// No sibling and an empty context: there is no such key. Arrays and values are borrowed.
struct gr_record {
    const struct gr_sibling *sibling;
    uint32_t count;
    struct gr_context context;
    const struct gr_folder *folder; // the elements of a collection; NULL: there are none
};

// The numbers are stored and sent. collection.h has the properties of each type.
enum gr_type {
    GR_TYPE_NONE,
    GR_TYPE_END, // of no key: the one element, without a name, that says when a collection ends
    GR_TYPE_HASH,
    GR_TYPE_SET,
    GR_TYPE_STRING, // of no element: the siblings of the key itself
    GR_TYPE_ZSET,
    GR_TYPE_LIST,
    GR_TYPE_COUNT
};

// A field of a hash, a member of a set, or their end. It has seen what its own context covers, and
// what that of its key does (folder-2). Its record is not empty, and has no folder.
struct gr_element {
    enum gr_type type;
    struct gr_bytes name;
    struct gr_record record;
};

// Orders elements: by rank, then by name (section.h).
struct gr_position {
    uint64_t rank;
    struct gr_bytes name;
};

// What a replica has left out when it read a section (section-1).
struct gr_window {
    uint32_t passed; // rows of the range before those that it has returned
    bool more;       // there are rows after `last`
    struct gr_position last;
};

// What some elements add up to.
struct gr_census {
    uint32_t rows;                  // all of them,
    uint32_t contexts;              // those with a context of their own,
    uint32_t count[GR_TYPE_COUNT];  // and those of each collection type that have a value
    bool paged;                     // they belong to a key that is never read whole (pages.c)
    bool is_removed;                // a transaction has removed them by name; never stored or sent
    bool is_dated;                  // `written` includes every element of a paged key (value-5)
    gr_hybrid written;              // the latest timestamp of an element, also of a removed one
    uint64_t bytes;                 // of names and values
    uint64_t digest;                // equal where their siblings are
    uint64_t not_low, high;         // no rank of an ordered element is outside ~not_low .. high
    const struct gr_window *window; // of the rest of a section, or NULL; never stored
    const struct gr_bound *bound;   // of a paged key; NULL: it is not known
};

// How a replica stores the elements of a key (row_layout.c).
enum gr_row_layout {
    GR_ROWS_BY_NAME, // a row for each, ordered by name; the only layout before data format 4
    GR_ROWS_BY_HASH, // a row for each, ordered by a hash of the name
    GR_ROWS_INLINE,  // in the key's row
    GR_ROWS_PAGED,   // like GR_ROWS_BY_HASH, with a page table in the key's row
};

// Elements by type, then name. A record is a part if `rest` counts some that are left out.
struct gr_folder {
    const struct gr_element *element;
    uint32_t count;
    struct gr_census rest;
    bool needs_expiry_row;        // the row of a paged key says that one exists (pages-1)
    enum gr_row_layout layout;    // only of a stored record,
    const struct gr_pages *pages; // and only if that is GR_ROWS_PAGED
    struct gr_shared *shared; // of a wide write: the owner of its elements (wide_write-1); or NULL
    uint64_t generation;      // of its element rows (row_layout-5); only of a stored record
};

#define GR_RECORD_NOTHING ((struct gr_record){0})

enum {
    GR_BUCKET_BYTES_MAX = 255,
    GR_KEY_BYTES_MAX = 4096,
    GR_VALUE_BYTES_MAX = 8 << 20,
    GR_METADATA_BYTES_MAX = 16 << 10, // of a value, beyond GR_VALUE_BYTES_MAX
    GR_METADATA_SIZE_BYTES = 2,
    GR_SIBLINGS_MAX = 100,            // refused to client puts; merges never truncate
    GR_SIBLINGS_BYTES_MAX = 32 << 20, // of all values of a key, likewise
    GR_CONTEXT_BYTES_MAX = 64 << 10,
    GR_ELEMENTS_MAX = 1200000,           // of a key; likewise
    GR_COLLECTION_BYTES_MAX = 256 << 20, // of their names and values; likewise
    GR_BATCH_ELEMENTS = 10000,           // that one read or write handles,
    GR_BATCH_BYTES = GR_VALUE_BYTES_MAX, // and their bytes
    GR_WRITE_ELEMENTS = 120000, // that a command or transaction changes in one write of a key,
    GR_WRITE_BYTES = 32 << 20,  // and their bytes
    GR_ELEMENT_NAME_BYTES_MAX = 64 << 10,
};

// Metadata, such as a content type, is opaque to the core. It is stored and sent as the tail of its
// value, followed by its size in two bytes, little-endian. Only the client's view separates the two
// (gr_counter_view). Returns the value alone; *ret_metadata is borrowed from `stored`.
static inline struct gr_bytes gr_metadata_split(
    struct gr_bytes stored, struct gr_bytes *ret_metadata)
{
    gr_assert(stored.size >= GR_METADATA_SIZE_BYTES);
    size_t end = stored.size - GR_METADATA_SIZE_BYTES;
    size_t size = stored.data[end] | (size_t)stored.data[end + 1] << 8;
    gr_assert(size <= end);
    *ret_metadata = gr_bytes(stored.data + end - size, size);
    return gr_bytes(stored.data, end - size);
}

// The size that counts toward the limit for values.
static inline size_t gr_value_size(struct gr_bytes stored, bool has_metadata)
{
    struct gr_bytes metadata;
    return has_metadata ? gr_metadata_split(stored, &metadata).size : stored.size;
}

static inline bool gr_record_empty(const struct gr_record *record)
{
    return record->count == 0 && record->folder == NULL && gr_context_empty(&record->context);
}

static inline bool gr_record_is_part(const struct gr_record *record)
{
    return record->folder != NULL && record->folder->rest.rows > 0;
}

static inline uint32_t gr_record_elements(const struct gr_record *record)
{
    return record->folder == NULL ? 0 : record->folder->count;
}

// A walk over the siblings of a key, then over those of its elements:
//     for (struct gr_siblings all = {.of = record}; gr_siblings_next(&all);) ... all.at ...
struct gr_siblings {
    const struct gr_record *of;
    const struct gr_sibling *at;
    const struct gr_element *in; // NULL: the key itself
    uint32_t element, next;
};

static inline bool gr_siblings_next(struct gr_siblings *all)
{
    const struct gr_record *row = all->in == NULL ? all->of : &all->in->record;
    while (all->next == row->count) {
        if (all->element == gr_record_elements(all->of))
            return false;
        all->in = &all->of->folder->element[all->element++];
        all->next = 0;
        row = &all->in->record;
    }
    all->at = &row->sibling[all->next++];
    return true;
}

// What another record says of the sibling where a walk stands: it has it (else NULL); it has seen it.
const struct gr_sibling *gr_record_has(
    const struct gr_record *record, const struct gr_siblings *all);
bool gr_record_saw(const struct gr_record *record, const struct gr_siblings *all);
// Bytes of all values, and of the names of elements.
size_t gr_record_value_bytes(const struct gr_record *record);
// Some sibling of `other` is not in `record`, or has a later end there; every sibling has its
// value.
bool gr_record_lacks(const struct gr_record *record, const struct gr_record *other);
bool gr_record_complete(const struct gr_record *record);
// It is no part; every sibling has its value, and is covered by the context that it came with.
bool gr_record_is_sound(const struct gr_record *record);
// For a state that consists of hints (get-9). True if one of its writes has replaced the whole key, so that
// the owners cannot have more of the value.
bool gr_record_replaces_key(const struct gr_record *hinted);
// It may be the write of that dot. One that counts, or changes elements, need not name its dot: a
// context that kept each of those would grow for as long as the clock has a gap.
bool gr_record_is_write(const struct gr_record *record, const struct gr_dot *dot);

// Joins two filled states: associative, commutative, idempotent. A sibling stays if both have it,
// with the later end, or if the other's context does not cover it. Result in `arena`; values are
// borrowed from a and b.
struct gr_record gr_record_merge(
    struct gr_arena *arena, const struct gr_record *a, const struct gr_record *b);
// The same of one element's two records, each under the context of its key.
struct gr_record gr_record_merge_under(struct gr_arena *arena, const struct gr_record *a,
    const struct gr_context *over_a, const struct gr_record *b, const struct gr_context *over_b);
// A stored record as its replica answers it: with the clock's base joined to its context. The clock
// must be the clock of the very state that the record was read from.
struct gr_record gr_record_fill(
    struct gr_arena *arena, const struct gr_record *stored, const struct gr_clock *clock);
// What is stored of a filled record: its context less what the clock's base covers.
struct gr_record gr_record_strip(
    struct gr_arena *arena, const struct gr_record *filled, const struct gr_clock *clock);
// A deep copy that shares nothing with `record`; with `bare`, values are left out.
struct gr_record gr_record_copy(struct gr_arena *arena, const struct gr_record *record, bool bare);
// The same, but values stay borrowed from `record`.
struct gr_record gr_record_borrow(struct gr_arena *arena, const struct gr_record *record);
// The same, and bare where `other` has the sibling.
struct gr_record gr_record_spare(
    struct gr_arena *arena, const struct gr_record *record, const struct gr_record *other);
// The same value with the same end.
bool gr_sibling_same(const struct gr_sibling *a, const struct gr_sibling *b);
// It is NULL, or the other, of the same dot, has a later end, sum or note.
bool gr_sibling_lacks(const struct gr_sibling *sibling, const struct gr_sibling *other);
const struct gr_sibling *gr_record_find(const struct gr_record *record, const struct gr_dot *dot);
// Same dots and ends in the same order, and equal contexts.
bool gr_record_equal(const struct gr_record *a, const struct gr_record *b);

// The value followed by its metadata, in `arena`. The metadata is not empty.
struct gr_bytes gr_metadata_join(
    struct gr_arena *arena, struct gr_bytes value, struct gr_bytes metadata);

// ---- views: taken at the coordinator, they remove nothing ------------------------------------

bool gr_sibling_due(const struct gr_sibling *sibling, struct gr_wall now);
// The sibling that the plain face shows: the largest origin, and of that origin the latest touch;
// NULL if there is none. Chosen before expiry is looked at: a due winner hides the key.
const struct gr_sibling *gr_record_winner(const struct gr_record *record);
// The distinct values that are not due, one sibling per origin (its latest touch), in order of
// origin; writes up to record->count pointers to ret and returns how many.
uint32_t gr_record_values(
    const struct gr_record *record, struct gr_wall now, const struct gr_sibling **ret);
// How many live values a read under last-write-wins does not show.
uint32_t gr_record_conflicts(
    struct gr_arena *arena, const struct gr_record *record, struct gr_wall now);
// The largest origin time or touch among the siblings, 0 if none: what a new write must exceed.
gr_hybrid gr_record_time_max(const struct gr_record *record);
// When its values end, of those that do, in `arena`; how many.
uint32_t gr_record_ends(
    struct gr_arena *arena, const struct gr_record *record, struct gr_wall **ret);
// The earliest of those times; 0 if no value expires.
struct gr_wall gr_record_first_end(const struct gr_record *record);
// Whose end is that of the key, if there are shares: whichever was set last. NULL: nobody's.
const struct gr_sibling *gr_record_end(const struct gr_record *record);
// There are siblings, and all are due; with shares, the key is.
bool gr_record_due(const struct gr_record *record, struct gr_wall now);

#endif
