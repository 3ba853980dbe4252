// Pages: a large collection is compared, repaired and rewritten a 256th at a time (§4.4, §4.7).
//
// The first bits of an element's place choose its page. The string siblings, the expiry time and the
// key's context are the head. The key's row has a table with a checksum of each page. Paging is local
// to a replica: it moves no row and changes no Merkle sum. test/model/paging.py is the executable
// specification.
//
//   pages-1  The table equals the sums over the element rows. A page that is read whole is checked
//       against it, so a lost row is never passed on as a removal. The row of the expiry time is in no
//       page. A key's row that was written in data format 6 records whether that row exists.
//       Every read checks this.
//   pages-2  A page of another state is merged as a change without a key context. An element that
//       differs gets the other state's whole context. An element that the other state has removed
//       loses only the siblings that it has here.
//   pages-3  The head is merged after all pages. Only then may the key's context rise, because it
//       applies to every element (folder-2).
//   pages-4  A partition clock learns no dot from a page or a head that is repaired, because the same
//       write may have changed other pages (folder-3).
//   pages-5  A replica can thus have a part of a write, and pass it on in a whole state. A clock
//       therefore learns the dot of an element only if the key's context covers it, if it is the dot
//       of the write that is merged, or if it is a share.
//
// Owns: nothing. Results live in the caller's arena.
#include "core/data/pages.h"

enum { PAGE_SHIFT = GR_PLACE_BITS - GR_PAGE_BITS };

bool gr_record_has_needed_values(const struct gr_record *record)
{
    for (struct gr_siblings all = {.of = record}; gr_siblings_next(&all);)
        if (all.at->bare &&
            !(gr_record_is_paged(record) && all.in != NULL && all.in->type == GR_TYPE_HASH))
            return false;
    return true;
}

uint32_t gr_page_of(struct gr_bytes name)
{
    return (uint32_t)(gr_place_of(name) >> PAGE_SHIFT);
}

uint32_t gr_pages_per_read(const struct gr_census *all, uint32_t batch_elements)
{
    uint32_t reads = 1;
    while (reads < GR_PAGES &&
           (all->rows / reads > batch_elements / 2 || all->bytes / reads > GR_BATCH_BYTES / 2))
        reads *= 2;
    return GR_PAGES / reads;
}

struct gr_scope gr_pages_scope(struct gr_arena *arena, uint32_t first, uint32_t end)
{
    gr_assert(first < end && end <= GR_PAGES);
    struct gr_section section = gr_section_all(GR_ORDER_ROWS);
    section.from.rank = (uint64_t)first << PAGE_SHIFT;
    section.to.rank = (uint64_t)end << PAGE_SHIFT;
    return (struct gr_scope){.section = gr_section_copy(arena, &section)};
}

// ---- the table -------------------------------------------------------------------------------

static void count(
    struct gr_pages *pages, const struct gr_key *key, const struct gr_record *stored, bool adds)
{
    struct gr_arena arena = {0};
    for (uint32_t i = 0; i < gr_record_elements(stored); i++) {
        const struct gr_element *element = &stored->folder->element[i];
        if (element->type == GR_TYPE_END)
            continue;
        uint32_t page = gr_page_of(element->name);
        uint32_t has_context = !gr_context_empty(&element->record.context);
        struct gr_sum hash = gr_merkle_element(&arena, key, element);
        pages->sum = adds ? gr_sum_add(pages->sum, hash) : gr_sum_subtract(pages->sum, hash);
        pages->digest[page] += adds ? hash.low : -hash.low;
        pages->contexts[page] += adds ? has_context : -has_context;
        gr_arena_clear(&arena);
    }
    gr_arena_deinit(&arena);
}

void gr_pages_add(struct gr_pages *pages, const struct gr_key *key, const struct gr_record *stored)
{
    count(pages, key, stored, true);
}

void gr_pages_take(struct gr_pages *pages, const struct gr_key *key, const struct gr_record *stored)
{
    count(pages, key, stored, false);
}

const struct gr_pages *gr_pages_of(
    struct gr_arena *arena, const struct gr_key *key, const struct gr_record *stored)
{
    if (gr_record_is_part(stored)) {
        gr_assert(stored->folder->pages != NULL);
        return stored->folder->pages;
    }
    struct gr_pages *pages = gr_arena_new(arena, struct gr_pages);
    gr_pages_add(pages, key, stored);
    return pages;
}

struct gr_record gr_pages_make(struct gr_arena *arena, const struct gr_key *key,
    const struct gr_record *whole, uint64_t floors)
{
    gr_assert(whole->folder != NULL && !gr_record_is_part(whole));
    struct gr_pages *pages = gr_arena_new(arena, struct gr_pages);
    gr_pages_add(pages, key, whole);
    pages->floors = floors;
    struct gr_folder *folder = gr_arena_array(arena, struct gr_folder, 1);
    *folder = *whole->folder;
    folder->layout = GR_ROWS_PAGED;
    folder->pages = pages;
    struct gr_record paged = *whole;
    paged.folder = folder;
    return paged;
}

// ---- merging ---------------------------------------------------------------------------------

// Merging `theirs` would change neither the siblings of `mine` nor what the element has seen.
static bool is_known(struct gr_arena *arena, const struct gr_record *own,
    const struct gr_record *mine, const struct gr_record *theirs)
{
    if (mine->count != theirs->count)
        return false;
    for (uint32_t i = 0; i < mine->count; i++)
        if (!gr_sibling_same(&mine->sibling[i], &theirs->sibling[i]))
            return false;
    if (gr_context_empty(&theirs->context))
        return true;
    struct gr_context seen = gr_context_join(arena, &mine->context, &own->context);
    return gr_context_includes(&seen, &theirs->context);
}

// The dots of the element's siblings that `context` covers.
static struct gr_record removal(
    struct gr_arena *arena, const struct gr_record *element, const struct gr_context *context)
{
    struct gr_record removed = GR_RECORD_NOTHING;
    for (uint32_t i = 0; i < element->count; i++)
        if (gr_context_covers(context, &element->sibling[i].dot))
            removed.context = gr_context_with(arena, &removed.context, &element->sibling[i].dot);
    return removed;
}

struct gr_record gr_pages_change(struct gr_arena *arena, const struct gr_record *own,
    const struct gr_record *other, uint32_t page)
{
    struct gr_element *element = gr_arena_array(
        arena, struct gr_element, gr_record_elements(own) + gr_record_elements(other));
    uint32_t changed = 0;
    for (struct gr_pairs both = {.of_a = own, .of_b = other}; gr_pairs_next(&both);) {
        const struct gr_element *mine = both.a, *theirs = both.b;
        struct gr_element change = theirs != NULL ? *theirs : *mine;
        if (change.type == GR_TYPE_END || gr_page_of(change.name) != page ||
            (mine != NULL && theirs != NULL &&
                is_known(arena, own, &mine->record, &theirs->record)))
            continue;
        if (theirs == NULL)
            change.record = removal(arena, &mine->record, &other->context);
        else
            change.record.context = gr_context_join(arena, &change.record.context, &other->context);
        element[changed++] = change;
    }
    return (struct gr_record){.folder = gr_folder_make(arena, element, changed, NULL)};
}

struct gr_record gr_pages_sweep(
    struct gr_arena *arena, const struct gr_record *own, const struct gr_record *write)
{
    struct gr_element *element = gr_arena_array(arena, struct gr_element, gr_record_elements(own));
    uint32_t count = 0;
    for (uint32_t i = 0; i < gr_record_elements(own); i++) {
        const struct gr_element *mine = &own->folder->element[i];
        if (mine->type != GR_TYPE_END &&
            gr_record_empty(gr_folder_find(write, mine->type, mine->name)))
            element[count++] = (struct gr_element){
                mine->type, mine->name, removal(arena, &mine->record, &write->context)};
    }
    return (struct gr_record){.folder = gr_folder_make(arena, element, count, NULL)};
}

struct gr_record gr_pages_page(
    struct gr_arena *arena, const struct gr_record *record, uint32_t page)
{
    struct gr_element *element =
        gr_arena_array(arena, struct gr_element, gr_record_elements(record));
    uint32_t kept = 0;
    for (uint32_t i = 0; i < gr_record_elements(record); i++) {
        element[kept] = record->folder->element[i];
        kept += element[kept].type != GR_TYPE_END && gr_page_of(element[kept].name) == page;
    }
    return (struct gr_record){
        .context = record->context, .folder = gr_folder_make(arena, element, kept, NULL)};
}

struct gr_record gr_pages_head(struct gr_arena *arena, const struct gr_record *record)
{
    struct gr_record head = *record;
    struct gr_element *end = gr_arena_array(arena, struct gr_element, 1);
    *end = (struct gr_element){
        .type = GR_TYPE_END, .record = *gr_folder_find(record, GR_TYPE_END, gr_bytes(NULL, 0))};
    head.folder = gr_folder_make(arena, end, 1, NULL);
    return head;
}

struct gr_record gr_pages_head_change(
    struct gr_arena *arena, const struct gr_record *own, const struct gr_record *other)
{
    struct gr_record change = *other;
    uint32_t count = 1;
    struct gr_element *element =
        gr_arena_array(arena, struct gr_element, gr_record_elements(own) + 1);
    element[0] = (struct gr_element){
        .type = GR_TYPE_END, .record = *gr_folder_find(other, GR_TYPE_END, gr_bytes(NULL, 0))};
    for (uint32_t i = 0; i < gr_record_elements(own); i++)
        if (own->folder->element[i].type != GR_TYPE_END)
            element[count++] = own->folder->element[i];
    change.folder = gr_folder_make(arena, element, count, NULL);
    return change;
}
