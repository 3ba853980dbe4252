// Collections: the elements of a key, each stored as a record under its key (§4.4).
//
// A collection (struct gr_folder) has one record for each field or member. Each is merged on its
// own like any other record, so writes to different elements never conflict. The key's context
// applies to every element. One small write can thus delete ten thousand fields and still spare a
// field that it has not seen.
//
// The key also has an element summary (struct gr_census) with totals over all elements. A request
// for one element therefore reads only the key's row and that element's row. The result of such a
// read is a partial record ("part"). test/model/merging.py is the executable specification.
//
//   folder-1  An element is a record, identified by type and name. Merge, strip and fill (record.c)
//       apply to it as to any record.
//   folder-2  The context of a key applies to all its elements. An element stores only the dots
//       that it has seen beyond that context.
//   folder-3  One dot identifies everything that its write did to a key, and a partition clock
//       learns dots from siblings. A replica that received only some elements would claim the whole
//       write. Replicas are therefore sent whole writes and whole keys, except as pages.c says.
//   folder-4  A write without a key-level context changes only the elements that it names. It may
//       be merged into a partial record that includes those elements.
//
// Owns: nothing. Results live in the caller's arena and borrow names and values from the inputs.
#include "core/data/folder.h"

#include <endian.h>
#include <string.h>

#include "base/hash.h"
#include "base/sort.h"
#include "core/data/bound.h"
#include "core/data/pages.h"

static const struct gr_record nothing;

// ---- names -----------------------------------------------------------------------------------

int gr_element_compare(const struct gr_element *a, const struct gr_element *b)
{
    if (a->type != b->type)
        return a->type < b->type ? -1 : 1;
    return gr_bytes_compare(a->name, b->name);
}

static struct gr_folder *make(struct gr_arena *arena, struct gr_element *element, uint32_t count,
    const struct gr_census *rest, enum gr_row_layout layout)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < count; i++) {
        gr_assert(element[i].record.folder == NULL); // folder-1
        gr_assert(kept == 0 || gr_element_compare(&element[kept - 1], &element[i]) < 0);
        if (gr_record_empty(&element[i].record))
            continue;
        if (kept != i)
            element[kept] = element[i];
        kept++;
    }
    bool part = rest != NULL && rest->rows > 0;
    if (kept == 0 && !part)
        return NULL;
    struct gr_folder *folder = gr_arena_array(arena, struct gr_folder, 1);
    folder->element = element;
    folder->count = kept;
    folder->rest = part ? *rest : (struct gr_census){0};
    folder->needs_expiry_row = false;
    folder->layout = layout;
    folder->pages = NULL;
    folder->generation = 0;
    folder->shared = NULL;
    return folder;
}

const struct gr_folder *gr_folder_make(struct gr_arena *arena, struct gr_element *element,
    uint32_t count, const struct gr_census *rest)
{
    return make(arena, element, count, rest, GR_ROWS_BY_NAME);
}

// False: the record has no such element, and `ret_index` is where it would be inserted.
static bool locate(
    const struct gr_record *record, const struct gr_element *wanted, uint32_t *ret_index)
{
    uint32_t low = 0;
    for (uint32_t high = gr_record_elements(record); low < high;) {
        uint32_t middle = low + (high - low) / 2;
        int order = gr_element_compare(&record->folder->element[middle], wanted);
        if (order == 0) {
            *ret_index = middle;
            return true;
        }
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    *ret_index = low;
    return false;
}

const struct gr_record *gr_folder_find(
    const struct gr_record *record, enum gr_type type, struct gr_bytes name)
{
    if (type == GR_TYPE_STRING)
        return record;
    uint32_t index;
    return locate(record, &(struct gr_element){.type = type, .name = name}, &index)
               ? &record->folder->element[index].record
               : &nothing;
}

bool gr_pairs_next(struct gr_pairs *both)
{
    const struct gr_record *a = both->of_a, *b = both->of_b;
    both->a = both->next_a < gr_record_elements(a) ? &a->folder->element[both->next_a] : NULL;
    both->b = both->next_b < gr_record_elements(b) ? &b->folder->element[both->next_b] : NULL;
    int order = both->a == NULL || both->b == NULL ? 0 : gr_element_compare(both->a, both->b);
    both->a = order > 0 ? NULL : both->a;
    both->b = order < 0 ? NULL : both->b;
    both->next_a += both->a != NULL;
    both->next_b += both->b != NULL;
    return both->a != NULL || both->b != NULL;
}

// ---- the census ------------------------------------------------------------------------------

// What one element adds to a census.
struct weight {
    bool shown, has_context;
    uint64_t bytes, digest;
    gr_hybrid written;
};

static inline struct weight weigh(const struct gr_element *element)
{
    const struct gr_record *record = &element->record;
    gr_hybrid written = gr_counter_written(record);
    bool there = written != 0;
    struct weight one = {.shown = there && element->type != GR_TYPE_END,
        .written = element->type == GR_TYPE_END ? 0 : written,
        .has_context = !gr_context_empty(&record->context),
        .bytes = there ? element->name.size : 0};
    uint64_t seed = gr_hash64(element->name, element->type);
    for (uint32_t i = 0; i < record->count; i++) {
        const struct gr_sibling *sibling = &record->sibling[i];
        uint64_t word[] = {htole64(sibling->dot.actor.store), htole64(sibling->dot.actor.run),
            htole64(sibling->dot.counter), htole64(sibling->origin.time),
            htole64(sibling->share ? gr_share_read(sibling).seen_at : 0)};
        one.digest += gr_hash64(gr_bytes(word, sizeof word), seed);
        one.bytes += sibling->share ? 0 : sibling->value.size;
    }
    return one;
}

void gr_census_add(struct gr_census *census, const struct gr_element *element)
{
    struct weight one = weigh(element);
    census->rows++;
    census->count[element->type] += one.shown;
    census->contexts += one.has_context;
    census->bytes += one.bytes;
    census->digest += one.digest;
    census->written = GR_MAX(census->written, one.written);
    uint64_t rank;
    if (gr_collections[element->type].is_ordered && gr_score_find(&element->record, &rank)) {
        census->not_low = GR_MAX(census->not_low, ~rank);
        census->high = GR_MAX(census->high, rank);
    }
}

uint32_t gr_census_live(const struct gr_census *census)
{
    uint32_t live = 0;
    for (int type = 0; type < GR_TYPE_COUNT; type++)
        live += census->count[type];
    return live;
}

// The bounds of the ranks and of the timestamps stay, because they are still valid.
bool gr_census_take(struct gr_census *census, const struct gr_element *element)
{
    struct weight one = weigh(element);
    if (census->rows == 0 || census->count[element->type] < one.shown ||
        census->contexts < one.has_context || census->bytes < one.bytes)
        return false;
    census->rows--;
    census->count[element->type] -= one.shown;
    census->contexts -= one.has_context;
    census->bytes -= one.bytes;
    census->digest -= one.digest;
    return census->rows > 0 ||
           (gr_census_live(census) | census->contexts | census->bytes | census->digest) == 0;
}

struct gr_census gr_folder_census(const struct gr_record *record)
{
    struct gr_census census = record->folder == NULL ? (struct gr_census){0} : record->folder->rest;
    for (uint32_t i = 0; i < gr_record_elements(record); i++)
        gr_census_add(&census, &record->folder->element[i]);
    return census;
}

struct gr_record gr_folder_with_rest(
    struct gr_arena *arena, const struct gr_record *record, const struct gr_census *rest)
{
    struct gr_folder *folder = gr_arena_new(arena, struct gr_folder);
    if (record->folder != NULL)
        *folder = *record->folder;
    folder->rest = rest->rows > 0 ? *rest : (struct gr_census){0};
    struct gr_record changed = *record;
    changed.folder = folder->count > 0 || rest->rows > 0 ? folder : NULL;
    return changed;
}

bool gr_folder_has_context(const struct gr_record *stored)
{
    bool has = !gr_context_empty(&stored->context);
    for (uint32_t i = 0; i < gr_record_elements(stored) && !has; i++)
        has = !gr_context_empty(&stored->folder->element[i].record.context);
    return has || (stored->folder != NULL && stored->folder->rest.contexts > 0);
}

// ---- parts -----------------------------------------------------------------------------------

static int by_bytes(const void *a, const void *b)
{
    return gr_bytes_compare(*(const struct gr_bytes *)a, *(const struct gr_bytes *)b);
}

uint32_t gr_names_sort(struct gr_bytes *name, uint32_t count)
{
    gr_sort(name, count, sizeof *name, by_bytes);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < count; i++)
        if (kept == 0 || !gr_bytes_equal(name[kept - 1], name[i]))
            name[kept++] = name[i];
    return kept;
}

struct gr_scope gr_scope_copy_names(struct gr_arena *arena, const struct gr_scope *scope)
{
    struct gr_scope copy = *scope;
    if (scope->section != NULL)
        copy.section = gr_section_copy(arena, scope->section);
    if (scope->count == 0)
        return copy;
    struct gr_bytes *name = gr_arena_array(arena, struct gr_bytes, scope->count);
    for (uint32_t i = 0; i < scope->count; i++) {
        gr_assert(i == 0 || gr_bytes_compare(scope->name[i - 1], scope->name[i]) < 0);
        name[i] = gr_arena_copy(arena, scope->name[i]);
    }
    copy.name = name;
    return copy;
}

struct gr_scope gr_scope_of(struct gr_arena *arena, const struct gr_record *write)
{
    if (write->folder == NULL)
        return GR_SCOPE_ALL;
    struct gr_bytes *name = gr_arena_array(arena, struct gr_bytes, write->folder->count);
    struct gr_scope scope = {
        .name = name, .all = write->count > 0 || !gr_context_empty(&write->context)};
    for (uint32_t i = 0; i < write->folder->count; i++) {
        const struct gr_element *element = &write->folder->element[i];
        if (element->type == GR_TYPE_END)
            continue;
        if (scope.count > 0 && scope.type != element->type)
            return GR_SCOPE_ALL;
        scope.type = (uint8_t)element->type;
        name[scope.count++] = element->name;
    }
    return scope;
}

struct gr_scope gr_scope_names(struct gr_arena *arena, const struct gr_record *record, uint8_t type)
{
    struct gr_bytes *name = gr_arena_array(arena, struct gr_bytes, gr_record_elements(record));
    struct gr_scope names = {.name = name, .type = type};
    for (uint32_t i = 0; i < gr_record_elements(record) && type != GR_TYPE_NONE; i++)
        if (record->folder->element[i].type == type)
            name[names.count++] = record->folder->element[i].name;
    return names;
}

struct gr_scope gr_scope_join(
    struct gr_arena *arena, const struct gr_scope *a, const struct gr_scope *b)
{
    if (a->all || b->all || (a->count > 0 && b->count > 0 && a->type != b->type))
        return GR_SCOPE_ALL;
    struct gr_bytes *name = gr_arena_array(arena, struct gr_bytes, a->count + b->count);
    struct gr_scope both = {.name = name, .type = a->count > 0 ? a->type : b->type};
    for (uint32_t i = 0, k = 0; i < a->count || k < b->count;) {
        int order = k == b->count ? -1 : 1;
        if (i < a->count && k < b->count)
            order = gr_bytes_compare(a->name[i], b->name[k]);
        name[both.count++] = order <= 0 ? a->name[i] : b->name[k];
        i += order <= 0;
        k += order >= 0;
    }
    return both;
}

static bool has_place(const struct gr_section *section, const struct gr_element *element)
{
    uint64_t place = gr_place_of(element->name);
    return place >= section->from.rank && place < section->to.rank;
}

struct gr_record gr_folder_part(
    struct gr_arena *arena, const struct gr_record *whole, const struct gr_scope *scope)
{
    struct gr_record part = *whole;
    if (scope->all || whole->folder == NULL || gr_scope_selects(scope))
        return part;
    uint32_t room = scope->section != NULL ? whole->folder->count : scope->count + 1;
    struct gr_element *kept = gr_arena_array(arena, struct gr_element, room);
    struct gr_census rest = whole->folder->rest;
    uint32_t count = 0, at = 0;
    for (uint32_t i = 0; i < whole->folder->count; i++) {
        const struct gr_element *element = &whole->folder->element[i];
        int order = -1;
        while (element->type == scope->type && at < scope->count &&
               (order = gr_bytes_compare(scope->name[at], element->name)) < 0)
            at++;
        if (element->type == GR_TYPE_END || order == 0 ||
            (scope->section != NULL && has_place(scope->section, element)))
            kept[count++] = *element;
        else
            gr_census_add(&rest, element);
    }
    gr_assert(count <= room);
    part.folder = gr_folder_make(arena, kept, count, &rest);
    return part;
}

struct gr_record gr_folder_splice(struct gr_arena *arena, const struct gr_record *whole,
    const struct gr_record *before, const struct gr_record *after)
{
    gr_assert(!gr_record_is_part(whole) && gr_record_is_part(before) && gr_record_is_part(after));
    uint32_t count = 0, total = after->folder->rest.rows + after->folder->count;
    struct gr_element *element = gr_arena_array(arena, struct gr_element, total);
    struct gr_pairs changed = {.of_a = before, .of_b = after};
    for (uint32_t next = 0, more = 1; more;) {
        uint32_t index = whole->folder->count;
        more = gr_pairs_next(&changed);
        bool replaced = more && locate(whole, changed.a != NULL ? changed.a : changed.b, &index);
        gr_assert(count + (index - next) + (changed.b != NULL) <= total); // folder-4
        memcpy(&element[count], &whole->folder->element[next], (index - next) * sizeof *element);
        count += index - next;
        next = index + replaced;
        if (changed.b != NULL)
            element[count++] = *changed.b;
    }
    gr_assert(count == total);
    struct gr_folder *folder = gr_arena_array(arena, struct gr_folder, 1);
    *folder = (struct gr_folder){.element = element, .count = count};
    struct gr_record spliced = *after;
    spliced.folder = folder;
    return spliced;
}

// ---- the lattice -----------------------------------------------------------------------------

// The totals of two parts cannot be merged. The result has the larger ones, which say only that the
// key may exist. A count needs more (get_combine-3).
const struct gr_folder *gr_folder_merge(
    struct gr_arena *arena, const struct gr_record *a, const struct gr_record *b)
{
    gr_assert(a->folder != NULL || b->folder != NULL);
    struct gr_element *element =
        gr_arena_array(arena, struct gr_element, gr_record_elements(a) + gr_record_elements(b));
    uint32_t count = 0;
    for (struct gr_pairs both = {.of_a = a, .of_b = b}; gr_pairs_next(&both); count++) {
        element[count] = both.a != NULL ? *both.a : *both.b;
        element[count].record = // folder-2
            gr_record_merge_under(arena, both.a != NULL ? &both.a->record : &nothing, &a->context,
                both.b != NULL ? &both.b->record : &nothing, &b->context);
    }
    bool of_b = !gr_record_is_part(a) ||
                (gr_record_is_part(b) &&
                    gr_census_live(&b->folder->rest) > gr_census_live(&a->folder->rest));
    of_b &= b->folder != NULL;
    struct gr_folder *merged =
        make(arena, element, count, &(of_b ? b : a)->folder->rest, GR_ROWS_BY_NAME);
    if (gr_record_is_part(a) && gr_record_is_part(b)) {
        const struct gr_census *of = &a->folder->rest, *other = &b->folder->rest;
        merged->rest.paged = of->paged || other->paged;
        merged->rest.bound = gr_bound_join(arena, of->bound, other->bound);
        merged->rest.is_dated = of->paged == other->paged ? of->is_dated && other->is_dated
                                                          : of->is_dated || other->is_dated;
        merged->rest.written = GR_MAX(of->written, other->written);
    }
    return merged;
}

static struct gr_element *elements_of(struct gr_arena *arena, const struct gr_folder *folder)
{
    struct gr_element *element = gr_arena_array(arena, struct gr_element, folder->count);
    for (uint32_t i = 0; i < folder->count; i++)
        element[i] = folder->element[i];
    return element;
}

// The base is in the context of the key. A clock that began anew may not know the siblings' own dots.
const struct gr_folder *gr_folder_fill(struct gr_arena *arena, const struct gr_record *filled)
{
    const struct gr_folder *folder = filled->folder;
    struct gr_element *element = NULL;
    for (struct gr_siblings all = {.of = filled}; gr_siblings_next(&all);) {
        if (all.in == NULL || gr_record_saw(filled, &all))
            continue;
        element = element == NULL ? elements_of(arena, folder) : element;
        struct gr_context *context = &element[all.in - folder->element].record.context;
        *context = gr_context_with(arena, context, &all.at->dot);
    }
    return element == NULL ? folder : gr_folder_make(arena, element, folder->count, &folder->rest);
}

const struct gr_folder *gr_folder_strip(
    struct gr_arena *arena, const struct gr_record *filled, const struct gr_clock *clock)
{
    struct gr_element *element = elements_of(arena, filled->folder);
    for (uint32_t i = 0; i < filled->folder->count; i++) {
        struct gr_record *record = &element[i].record;
        if (gr_context_empty(&record->context))
            continue;
        record->context = gr_context_beyond(arena, &record->context, &filled->context); // folder-2
        *record = gr_record_strip(arena, record, clock);
    }
    return gr_folder_make(arena, element, filled->folder->count, &filled->folder->rest);
}

static inline void keep_rest(struct gr_arena *arena, struct gr_folder *folder)
{
    if (folder != NULL && folder->rest.bound != NULL)
        folder->rest.bound = gr_bound_copy(arena, folder->rest.bound);
    if (folder == NULL || folder->rest.window == NULL)
        return;
    struct gr_window *window = gr_arena_array(arena, struct gr_window, 1);
    *window = *folder->rest.window;
    window->last.name = gr_arena_copy(arena, window->last.name);
    folder->rest.window = window;
}

const struct gr_folder *gr_folder_copy(
    struct gr_arena *arena, const struct gr_folder *folder, bool bare)
{
    if (folder->shared != NULL && !bare) { // wide_write-1
        gr_arena_refer(arena, folder->shared);
        return memcpy(gr_arena_array(arena, struct gr_folder, 1), folder, sizeof *folder);
    }
    struct gr_element *element = elements_of(arena, folder);
    for (uint32_t i = 0; i < folder->count; i++) {
        element[i].name = gr_arena_copy(arena, element[i].name);
        element[i].record = gr_record_copy(arena, &element[i].record, bare);
    }
    struct gr_folder *copy = make(arena, element, folder->count, &folder->rest, folder->layout);
    if (folder->generation != 0)
        copy->generation = folder->generation;
    if (folder->pages != NULL) {
        struct gr_pages *pages = gr_arena_array(arena, struct gr_pages, 1);
        *pages = *folder->pages;
        copy->pages = pages;
    }
    keep_rest(arena, copy);
    return copy;
}

const struct gr_folder *gr_folder_borrow(struct gr_arena *arena, const struct gr_folder *folder)
{
    struct gr_element *element = elements_of(arena, folder);
    for (uint32_t i = 0; i < folder->count; i++)
        element[i].record = gr_record_borrow(arena, &element[i].record);
    struct gr_folder *copy = make(arena, element, folder->count, &folder->rest, GR_ROWS_BY_NAME);
    keep_rest(arena, copy);
    return copy;
}

bool gr_folder_equal(const struct gr_record *a, const struct gr_record *b)
{
    for (struct gr_pairs both = {.of_a = a, .of_b = b}; gr_pairs_next(&both);)
        if (both.a == NULL || both.b == NULL || !gr_record_equal(&both.a->record, &both.b->record))
            return false;
    return gr_record_is_part(a) == gr_record_is_part(b);
}

bool gr_folder_differs(const struct gr_record *a, const struct gr_record *b)
{
    return gr_record_lacks(a, b) || gr_record_lacks(b, a) ||
           ((gr_record_is_part(a) || gr_record_is_part(b)) &&
               gr_folder_census(a).digest != gr_folder_census(b).digest);
}
