// The page table of a large collection, and the steps in which such a key is merged.
#ifndef GR_CORE_DATA_PAGES_H
#define GR_CORE_DATA_PAGES_H

#include "core/data/folder.h"
#include "core/data/merkle.h"

enum { GR_PAGE_BITS = 8, GR_PAGES = 1 << GR_PAGE_BITS };
// The parts of a key that an exchange sends, after the numbers of its pages.
enum { GR_PART_TABLE = GR_PAGES, GR_PART_HEAD, GR_PART_WHOLE };

// What the elements of a paged key add up to, without its expiry time. It is stored in the key's row.
struct gr_pages {
    struct gr_sum sum;         // of their Merkle hashes
    uint64_t floors;           // the flush watermarks that no element is below (gr_floor_key_hash)
    uint64_t digest[GR_PAGES]; // the low half of each page's sum; 0: the page is empty
    uint32_t contexts[GR_PAGES]; // elements with a context of their own
};

static inline bool gr_record_is_paged(const struct gr_record *record)
{
    return record->folder != NULL && record->folder->rest.paged;
}

// It has all its values, except perhaps the field values of a paged hash, which a write does not need.
bool gr_record_has_needed_values(const struct gr_record *record);

// What the elements that a scan has left out add to the record's Merkle hash.
static inline struct gr_sum gr_pages_sum(const struct gr_record *entry)
{
    return gr_record_is_part(entry) ? entry->folder->pages->sum : (struct gr_sum){0};
}

uint32_t gr_page_of(struct gr_bytes name);
// How many pages of such a key make about half a batch: a power of two.
uint32_t gr_pages_per_read(const struct gr_census *all, uint32_t batch_elements);
// The scope of the pages from `first` to before `end`, or of one page. Its section is in `arena`.
struct gr_scope gr_pages_scope(struct gr_arena *arena, uint32_t first, uint32_t end);
static inline struct gr_scope gr_page_scope(struct gr_arena *arena, uint32_t page)
{
    return gr_pages_scope(arena, page, page + 1);
}

// Adds the elements that a stored record has to the table, or takes them out.
void gr_pages_add(struct gr_pages *pages, const struct gr_key *key, const struct gr_record *stored);
void gr_pages_take(
    struct gr_pages *pages, const struct gr_key *key, const struct gr_record *stored);
// The table of a paged record, or one that is computed from a whole record in `arena`.
const struct gr_pages *gr_pages_of(
    struct gr_arena *arena, const struct gr_key *key, const struct gr_record *stored);
// A whole record as a paged key with that table, which includes `floors`.
struct gr_record gr_pages_make(struct gr_arena *arena, const struct gr_key *key,
    const struct gr_record *whole, uint64_t floors);

// pages-2. The change that brings the elements of one page from `other` into `own`. Both are filled.
// Neither needs more than that page.
struct gr_record gr_pages_change(struct gr_arena *arena, const struct gr_record *own,
    const struct gr_record *other, uint32_t page);
// The change that removes from `own` what the key context of `write` covers, except in the elements
// that the write names.
struct gr_record gr_pages_sweep(
    struct gr_arena *arena, const struct gr_record *own, const struct gr_record *write);
// The elements of that page and the context of a filled record, without a summary of the rest.
struct gr_record gr_pages_page(
    struct gr_arena *arena, const struct gr_record *record, uint32_t page);
// The string siblings, the expiry time and the context of a record, without a summary of the rest.
struct gr_record gr_pages_head(struct gr_arena *arena, const struct gr_record *record);
// pages-3. The change that brings the head of `other` into `own`. It repeats the elements that `own`
// has, because a change with a key context would remove any that it omits.
struct gr_record gr_pages_head_change(
    struct gr_arena *arena, const struct gr_record *own, const struct gr_record *other);

#endif
