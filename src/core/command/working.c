// A transaction's working copy of one key: the state that it read, and its changes (§4.5).
//
//   working-1  The state is the merge of what was read and the draft. Its context covers all
//       provisional dots so far, so each change replaces the earlier ones that it overwrites.
//   working-2  Of a large collection only the elements that commands name are read. The copy is
//       loaded again when a command needs more: with the further names, or whole if there are more
//       than NAMES_MAX of them or the key is small.
//   working-3  A command on single elements costs the same however many elements the copy has. Its
//       view is a part (folder.c), and its change is applied in place.
//   working-4  A paged key is never loaded whole. Further names are added to the copy, and a name that
//       has no row gets an element with only a context.
//   working-5  A section of a part is loaded for each command, together with the names that the draft has
//       changed (section-1).
//
// Owns: the copy's arena, which is rebuilt when it has doubled.
#include <string.h>

#include "core/command/transaction.h"

enum { NAMES_MAX = 32, SMALL_ROWS = 128, COMPACT_BYTES_MIN = 64 << 10, RECORDS_BYTES = 640 };

void gr_working_drop(struct gr_working *copy)
{
    gr_arena_deinit(&copy->arena);
    *copy = (struct gr_working){0};
}

// Moves the copy to a new arena. The arguments may borrow from the old one.
static void rebuild(struct gr_working *copy, const struct gr_record *state,
    const struct gr_record *draft, const struct gr_scope *scope)
{
    struct gr_arena arena = {0};
    gr_arena_reserve(
        &arena, gr_record_value_bytes(state) + gr_record_value_bytes(draft) + RECORDS_BYTES);
    copy->state =
        (struct gr_table){gr_record_copy(&arena, state, false), gr_record_elements(state)};
    copy->draft =
        (struct gr_table){gr_record_copy(&arena, draft, false), gr_record_elements(draft)};
    copy->scope = gr_scope_copy(&arena, scope);
    gr_arena_deinit(&copy->arena);
    copy->arena = arena;
    copy->census = gr_folder_census(&copy->state.record);
    copy->compact_at = 2 * arena.bytes + COMPACT_BYTES_MIN;
}

// ---- views -----------------------------------------------------------------------------------

// The position of the element, or that at which it would be inserted.
static uint32_t position_of(const struct gr_record *record, const struct gr_element *wanted)
{
    uint32_t low = 0, high = gr_record_elements(record);
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (gr_element_compare(&record->folder->element[middle], wanted) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

// working-3.
static struct gr_record part_of(
    const struct gr_working *copy, struct gr_arena *scratch, const struct gr_scope *scope)
{
    struct gr_record part = copy->state.record;
    struct gr_element *element = gr_arena_array(scratch, struct gr_element, scope->count + 1);
    struct gr_census rest = copy->census;
    uint32_t count = 0;
    for (uint32_t i = 0; i <= scope->count; i++) {
        struct gr_element *at = &element[count];
        *at = i == 0 ? (struct gr_element){.type = GR_TYPE_END}
                     : (struct gr_element){.type = scope->type, .name = scope->name[i - 1]};
        at->record = *gr_folder_find(&copy->state.record, at->type, at->name);
        if (gr_record_empty(&at->record))
            continue;
        bool taken = gr_census_take(&rest, at);
        gr_assert(taken);
        count++;
    }
    part.folder = gr_folder_make(scratch, element, count, &rest);
    return part;
}

static bool tells(struct gr_arena *scratch, const struct gr_record *record, struct gr_wall now)
{
    if (!gr_record_is_part(record))
        return true;
    struct gr_value value = gr_value_of(scratch, record, now);
    return gr_value_tells(record, &value);
}

// working-5. What must be loaded for a request that the part in the copy cannot be extended for.
static struct gr_scope with_changed(struct gr_working *copy, struct gr_arena *scratch,
    const struct gr_scope *needed, struct gr_wall now)
{
    struct gr_scope named = {.name = needed->name, .count = needed->count, .type = needed->type};
    if (!gr_type_is_collection(named.type))
        named.type = (uint8_t)gr_value_of(scratch, &copy->state.record, now).type;
    struct gr_scope changed = gr_scope_names(scratch, &copy->draft.record, named.type);
    struct gr_scope scope = gr_scope_join(scratch, &named, &changed);
    scope.type = named.type;
    scope.section = needed->section;
    scope.all = changed.count > NAMES_MAX || copy->census.rows <= SMALL_ROWS;
    return scope;
}

// working-4.
static struct gr_scope missing(
    const struct gr_working *copy, struct gr_arena *scratch, const struct gr_scope *needed)
{
    struct gr_bytes *name = gr_arena_array(scratch, struct gr_bytes, needed->count);
    struct gr_scope scope = {.name = name, .type = needed->type};
    for (uint32_t i = 0; i < needed->count; i++)
        if (gr_record_empty(gr_folder_find(&copy->state.record, needed->type, needed->name[i])))
            name[scope.count++] = needed->name[i];
    return scope;
}

// The state is a part. False: *ret_scope must be loaded.
static bool has_scope(struct gr_working *copy, struct gr_arena *scratch,
    const struct gr_request *request, struct gr_wall now, struct gr_scope *ret_scope)
{
    struct gr_scope needed = *ret_scope;
    bool uncounted = gr_decide_counts(request) && !copy->counted;
    if (gr_scope_selects(&needed) || (uncounted && copy->census.paged)) {
        *ret_scope = with_changed(copy, scratch, &needed, now);
        return copy->has_section;
    }
    if (copy->census.paged) {
        *ret_scope = missing(copy, scratch, &needed);
        copy->extends = ret_scope->count > 0;
        return !copy->extends;
    }
    *ret_scope = gr_scope_join(scratch, &copy->scope, &needed); // working-2
    if (!ret_scope->all && ret_scope->count == copy->scope.count && !uncounted)
        return true;
    copy->asked += ret_scope->all ? 0 : ret_scope->count - copy->scope.count;
    if (ret_scope->all || copy->asked > NAMES_MAX || copy->census.rows <= SMALL_ROWS) {
        *ret_scope = with_changed(copy, scratch, &needed, now); // if the key is paged by now
        ret_scope->all = true;
    }
    return false;
}

bool gr_working_view(struct gr_working *copy, struct gr_arena *scratch,
    const struct gr_request *request, struct gr_wall now, struct gr_record *ret,
    struct gr_scope *ret_scope)
{
    struct gr_scope needed = *ret_scope = gr_request_scope(request);
    copy->extends = false;
    if (!copy->loaded)
        return false;
    *ret = copy->state.record;
    bool has = !gr_record_is_part(ret) || has_scope(copy, scratch, request, now, ret_scope);
    copy->has_section = false;
    if (!has)
        return false;
    if (!needed.all && needed.section == NULL && ret->folder != NULL) {
        struct gr_record part = part_of(copy, scratch, &needed);
        if (tells(scratch, &part, now)) {
            *ret = part;
            return true;
        }
    }
    if (tells(scratch, ret, now) || gr_record_is_paged(ret))
        return true;
    *ret_scope = with_changed(copy, scratch, &needed, now);
    ret_scope->all = true;
    return false;
}

// ---- changes ---------------------------------------------------------------------------------

static struct gr_element *insert(
    struct gr_arena *arena, struct gr_table *table, uint32_t at, const struct gr_element *like)
{
    struct gr_folder *folder = (struct gr_folder *)table->record.folder;
    if (folder == NULL)
        table->record.folder = folder = gr_arena_new(arena, struct gr_folder);
    struct gr_element *element = (struct gr_element *)folder->element;
    if (folder->count == table->capacity) {
        table->capacity = 2 * table->capacity + 2;
        element = gr_arena_array(arena, struct gr_element, table->capacity);
        gr_assert(folder->element != NULL || folder->count == 0);
        if (folder->count > 0)
            memcpy(element, folder->element, folder->count * sizeof *element);
        folder->element = element;
    }
    memmove(&element[at + 1], &element[at], (folder->count++ - at) * sizeof *element);
    element[at] = (struct gr_element){.type = like->type, .name = like->name};
    return &element[at];
}

// folder-4. `census` may be NULL.
static void merge_element(struct gr_arena *arena, struct gr_table *table,
    const struct gr_element *change, struct gr_census *census)
{
    uint32_t at = position_of(&table->record, change);
    struct gr_element *row = NULL;
    if (at < gr_record_elements(&table->record) &&
        gr_element_compare(&table->record.folder->element[at], change) == 0)
        row = (struct gr_element *)&table->record.folder->element[at];
    bool taken = row == NULL || census == NULL || gr_census_take(census, row);
    gr_assert(taken);
    if (row == NULL)
        row = insert(arena, table, at, change);
    row->record =
        gr_record_merge_under(arena, &row->record, &table->record.context, &change->record, NULL);
    gr_assert(!gr_record_empty(&row->record));
    if (census != NULL)
        gr_census_add(census, row);
}

void gr_working_apply(
    struct gr_working *copy, struct gr_arena *scratch, const struct gr_record *delta, bool opens)
{
    gr_assert(copy->loaded && !gr_record_empty(delta));
    struct gr_dot dot = gr_draft_dot(++copy->changes);
    copy->shares += opens;
    bool in_place = delta->count == 0 && gr_context_empty(&delta->context);
    if (in_place) { // working-3
        struct gr_record kept = gr_record_copy(&copy->arena, delta, false);
        for (uint32_t i = 0; i < kept.folder->count; i++) {
            merge_element(&copy->arena, &copy->state, &kept.folder->element[i], &copy->census);
            merge_element(&copy->arena, &copy->draft, &kept.folder->element[i], NULL);
        }
    }
    struct gr_record state = copy->state.record, draft = copy->draft.record;
    if (!in_place) {
        gr_assert(!gr_record_is_part(&state) || gr_record_is_paged(&state)); // change-5
        state = gr_record_merge(scratch, &state, delta);
        draft = gr_record_merge(scratch, &draft, delta);
    }
    state.context = gr_context_with(in_place ? &copy->arena : scratch, &state.context, &dot);
    if (in_place && copy->arena.bytes < copy->compact_at)
        copy->state.record.context = state.context; // working-1
    else
        rebuild(copy, &state, &draft, &copy->scope);
}

// ---- loading ---------------------------------------------------------------------------------

// working-4. The totals count an element already, unless it was written since they were read.
static void extend(struct gr_working *copy, struct gr_arena *scratch, const struct gr_record *read,
    const struct gr_scope *scope)
{
    struct gr_record named = gr_change_restate(scratch, read, scope);
    named = gr_record_copy(&copy->arena, &named, false);
    for (uint32_t i = 0; i < gr_record_elements(&named); i++) {
        const struct gr_element *element = &named.folder->element[i];
        if (element->type == GR_TYPE_END)
            continue;
        struct gr_element stored = *element;
        stored.record = *gr_folder_find(read, element->type, element->name);
        struct gr_folder *folder = (struct gr_folder *)copy->state.record.folder;
        struct gr_census rest = folder->rest;
        if (!gr_record_empty(&stored.record) && gr_census_take(&rest, &stored)) {
            folder->rest = rest.rows > 0 ? rest : (struct gr_census){0};
            bool taken = gr_census_take(&copy->census, &stored) || copy->census.rows == 0;
            gr_assert(taken);
        }
        uint32_t at = position_of(&copy->state.record, element);
        insert(&copy->arena, &copy->state, at, element)->record = element->record;
        gr_census_add(&copy->census, element);
    }
}

void gr_working_load(struct gr_working *copy, struct gr_arena *scratch,
    const struct gr_record *read, const struct gr_scope *scope, bool counted)
{
    if (copy->extends && copy->loaded && gr_record_is_part(read)) {
        extend(copy, scratch, read, scope);
        return;
    }
    struct gr_record state = gr_record_merge(scratch, read, &copy->draft.record);
    struct gr_scope known = GR_SCOPE_ALL;
    if (gr_record_is_part(read)) {
        known = (struct gr_scope){.name = scope->name, .count = scope->count, .type = scope->type};
        struct gr_scope selected =
            gr_scope_names(scratch, read, scope->section == NULL ? GR_TYPE_NONE : scope->type);
        known = gr_scope_join(scratch, &known, &selected);
    }
    if (gr_record_is_paged(read)) { // working-4
        struct gr_record named = gr_change_restate(scratch, &state, &known);
        state = gr_record_merge(scratch, &state, &named);
    }
    if (copy->changes > 0) { // working-1
        struct gr_dot last = gr_draft_dot(copy->changes);
        struct gr_context all = gr_context_make(scratch, &last, 1, NULL, 0);
        state.context = gr_context_join(scratch, &state.context, &all);
    }
    struct gr_record draft = copy->draft.record;
    rebuild(copy, &state, &draft, &known);
    copy->asked = copy->loaded ? copy->asked : scope->count;
    copy->loaded = true;
    copy->counted = counted;
    copy->has_section = scope->section != NULL;
}
