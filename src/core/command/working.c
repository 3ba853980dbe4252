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
//       changed (section-1). If those are many, the state keeps them instead, and the section is loaded
//       from its beginning.
//   working-6  A push needs no element once the totals are exact. They include the first and the last rank.
//   working-7  A scope has names of one type, and the totals are wrong unless the changed names are loaded.
//       A command for another type than that of a changed key therefore loads no elements of its own.
//   working-8  A draft that has removed all elements of a paged key may go on with another type. A load that
//       replaces the state still names the removed elements. Sections only extend the state.
//   working-9  The rows that were read at one end of a paged key serve further commands at that end. A read
//       has more rows the more names have changed (section-1), so a loop of pops needs few reads.
//   working-10  An element that extends a part leaves the totals of the rest. Whether it has a stored context
//       differs between replicas, and is ignored. If it still does not fit, the totals become unknown.
//
// Owns: the copy's arena, which is rebuilt when it has doubled.
#include <string.h>

#include "core/command/transaction.h"
#include "core/data/pages.h"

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
    copy->draft_bytes = gr_record_value_bytes(&copy->draft.record);
    copy->state_bytes = gr_record_value_bytes(&copy->state.record);
    copy->compact_at = 2 * arena.bytes + COMPACT_BYTES_MIN;
}

// ---- views -----------------------------------------------------------------------------------

// The position of the element among the first `end`, or that at which it would be inserted.
static uint32_t position_of(
    const struct gr_record *record, uint32_t end, const struct gr_element *wanted)
{
    uint32_t low = 0, high = end;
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
    rest.bound = NULL; // change-5: a clear must name the other elements of the state
    rest.window = NULL;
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

// The type of the key, from its totals.
static uint8_t shown_type(
    const struct gr_working *copy, struct gr_arena *scratch, struct gr_wall now)
{
    struct gr_record head = part_of(copy, scratch, &(struct gr_scope){0});
    return (uint8_t)gr_value_of(scratch, &head, now).type;
}

// working-7. What the request needs of a key whose elements the draft has changed.
static struct gr_scope scope_of_changed(struct gr_node *node, const struct gr_working *copy,
    const struct gr_request *request, struct gr_wall now)
{
    struct gr_scope needed = gr_request_scope(request);
    if (!gr_type_is_collection(needed.type) || request->verb == GR_VERB_RESTORE)
        return needed;
    const struct gr_folder *changed = copy->draft.record.folder;
    uint8_t type = shown_type(copy, &node->scratch, now);
    if (type == GR_TYPE_NONE && needed.count == 0) // the draft may have removed every element
        type = (uint8_t)changed->element[changed->count - 1].type;
    if (type == needed.type || !gr_type_is_collection(type))
        return needed;
    return (struct gr_scope){.type = type, .all = needed.all};
}

// working-8.
static bool is_emptied(const struct gr_working *copy)
{
    return gr_type_is_collection(copy->paged_type) && copy->census.count[copy->paged_type] == 0;
}

// working-5. What must be loaded for a request that the part in the copy cannot be extended for.
static struct gr_scope with_changed(struct gr_node *node, const struct gr_working *copy,
    const struct gr_scope *needed, struct gr_wall now)
{
    struct gr_arena *scratch = &node->scratch;
    const struct gr_scope removed = {.type = copy->paged_type};
    if (is_emptied(copy))
        needed = &removed;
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
    for (uint32_t i = 0; i < needed->count; i++) {
        const struct gr_record *row =
            gr_folder_find(&copy->state.record, needed->type, needed->name[i]);
        if (gr_record_empty(row) || !(copy->skips_values || gr_record_complete(row)))
            name[scope.count++] = needed->name[i];
    }
    return scope;
}

// working-5. The draft's names of a paged key are too many, or too large, to be read with each section.
static bool is_heavy(const struct gr_node *node, const struct gr_working *copy)
{
    return copy->census.paged && (copy->has_bare || gr_record_elements(&copy->draft.record) >
                                                        node->config.batch_elements / 2);
}

// working-5. What a heavy copy loads for a section or a count.
static struct gr_scope heavy_scope(struct gr_node *node, struct gr_working *copy,
    const struct gr_scope *needed, struct gr_wall now)
{
    if (!copy->counted) {
        copy->skips_values = true;
        return with_changed(node, copy, &(struct gr_scope){.type = needed->type}, now);
    }
    struct gr_section section = *needed->section;
    if (!section.inverts) {
        section.start = 0;
        section.stop = INT64_MAX;
    }
    copy->extends = true;
    return (struct gr_scope){
        .type = needed->type, .section = gr_section_copy(&node->scratch, &section)};
}

// working-9. The end of an ordered collection at which the scope's section begins.
static struct gr_working_end end_of(const struct gr_scope *scope)
{
    const struct gr_section all = gr_section_all(GR_ORDER_SCORE), *section = scope->section;
    if (section == NULL || section->order != all.order || section->inverts || section->start != 0 ||
        gr_position_compare(&section->from, &all.from) != 0 ||
        gr_position_compare(&section->to, &all.to) != 0)
        return (struct gr_working_end){.type = GR_TYPE_NONE};
    return (struct gr_working_end){scope->type, section->reverse};
}

// working-9.
static bool has_rows_at_end(
    struct gr_node *node, const struct gr_working *copy, const struct gr_scope *needed)
{
    const struct gr_record *state = &copy->state.record;
    const struct gr_window *window = state->folder->rest.window;
    struct gr_working_end end = end_of(needed);
    if (end.type == GR_TYPE_NONE || end.type != copy->end.type ||
        end.is_last != copy->end.is_last || needed->count > 0 || window == NULL ||
        !copy->census.paged || copy->has_bare)
        return false;
    struct gr_item *item;
    uint32_t count = gr_value_items(&node->scratch, state, end.type, &item);
    struct gr_selection step = gr_section_select(
        &node->scratch, needed->section, item, count, window, copy->census.count[end.type]);
    return step.more == NULL;
}

// The state is a part. False: *ret_scope must be loaded.
static bool has_scope(struct gr_node *node, struct gr_working *copy, bool counts,
    struct gr_wall now, struct gr_scope *ret_scope)
{
    struct gr_arena *scratch = &node->scratch;
    struct gr_scope needed = *ret_scope;
    bool uncounted = counts && !copy->counted;
    if (gr_scope_selects(&needed) || (uncounted && copy->census.paged)) {
        copy->has_section = copy->has_section || has_rows_at_end(node, copy, &needed);
        if (!copy->has_section)
            *ret_scope = is_heavy(node, copy) || is_emptied(copy)
                             ? heavy_scope(node, copy, &needed, now)
                             : with_changed(node, copy, &needed, now);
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
        *ret_scope = with_changed(node, copy, &needed, now); // if the key is paged by now
        ret_scope->all = true;
    }
    return false;
}

bool gr_working_view(struct gr_node *node, struct gr_working *copy,
    const struct gr_request *request, struct gr_wall now, struct gr_record *ret,
    struct gr_scope *ret_scope)
{
    struct gr_arena *scratch = &node->scratch;
    struct gr_scope needed = *ret_scope = gr_request_scope(request);
    if ((gr_record_is_part(&copy->state.record) || copy->is_outdated) &&
        gr_record_elements(&copy->draft.record) > 0)
        needed = *ret_scope = scope_of_changed(node, copy, request, now);
    copy->extends = false;
    copy->skips_values = gr_decide_skips_values(request);
    if (copy->is_outdated) {
        *ret_scope = with_changed(node, copy, &needed, now);
        ret_scope->all = true;
    }
    if (!copy->loaded || copy->is_outdated)
        return false;
    *ret = copy->state.record;
    if (!gr_record_complete(&(struct gr_record){.sibling = ret->sibling, .count = ret->count}) &&
        !gr_request_ignores_string(request)) // kept_value-2
        return false;
    bool pushes = request->op == GR_OP_UPDATE && request->verb == GR_VERB_INSERT &&
                  needed.type == GR_TYPE_LIST && needed.section != NULL;
    if (pushes && (copy->counted || !gr_record_is_part(ret)) && ret->folder != NULL) { // working-6
        struct gr_record part = part_of(copy, scratch, &(struct gr_scope){0});
        if (gr_record_is_part(&part) && tells(scratch, &part, now)) {
            copy->has_section = false;
            *ret = part;
            return true;
        }
    }
    bool has =
        !gr_record_is_part(ret) || has_scope(node, copy, gr_decide_counts(request), now, ret_scope);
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
    *ret_scope = with_changed(node, copy, &needed, now);
    ret_scope->all = true;
    return false;
}

// ---- changes ---------------------------------------------------------------------------------

// Adds an empty element for each name that the table lacks, and moves every other element once.
// Returns how many it has added.
static uint32_t add_rows(
    struct gr_arena *arena, struct gr_table *table, const struct gr_folder *names)
{
    uint32_t added = 0;
    for (uint32_t i = 0; i < names->count; i++)
        added += gr_record_empty(
            gr_folder_find(&table->record, names->element[i].type, names->element[i].name));
    if (added == 0)
        return 0;
    struct gr_folder *folder = (struct gr_folder *)table->record.folder;
    if (folder == NULL)
        table->record.folder = folder = gr_arena_new(arena, struct gr_folder);
    struct gr_element *element = (struct gr_element *)folder->element;
    if (folder->count + added > table->capacity) {
        table->capacity = GR_MAX(2 * table->capacity + 2, folder->count + added);
        element = gr_arena_array(arena, struct gr_element, table->capacity);
        if (folder->count > 0)
            memcpy(element, folder->element, folder->count * sizeof *element);
        folder->element = element;
    }
    gr_assert(element != NULL);
    for (uint32_t i = names->count, end = folder->count, left = added; left > 0;) {
        const struct gr_element *name = &names->element[--i];
        uint32_t at = position_of(&table->record, end, name);
        if (at < end && gr_element_compare(&element[at], name) == 0)
            continue;
        memmove(&element[at + left], &element[at], (end - at) * sizeof *element);
        element[at + --left] = (struct gr_element){.type = name->type, .name = name->name};
        end = at;
    }
    folder->count += added;
    return added;
}

// folder-4. `census` may be NULL. Returns how many of the elements are new.
static uint32_t merge_elements(struct gr_arena *arena, struct gr_table *table,
    const struct gr_folder *change, struct gr_census *census)
{
    uint32_t added = add_rows(arena, table, change);
    const struct gr_folder *folder = table->record.folder;
    for (uint32_t i = 0, at = 0; i < change->count; i++, at++) {
        if (i == 0 || gr_element_compare(&folder->element[at], &change->element[i]) != 0)
            at = position_of(&table->record, folder->count, &change->element[i]);
        struct gr_element *row = (struct gr_element *)&folder->element[at];
        bool is_new = gr_record_empty(&row->record);
        bool taken = is_new || census == NULL || gr_census_take(census, row);
        gr_assert(taken);
        row->record = is_new && census == NULL && gr_context_empty(&table->record.context)
                          ? change->element[i].record
                          : gr_record_merge_under(arena, &row->record, &table->record.context,
                                &change->element[i].record, NULL);
        gr_assert(!gr_record_empty(&row->record));
        if (census != NULL)
            gr_census_add(census, row);
    }
    return added;
}

// working-3.
static void apply_in_place(struct gr_working *copy, const struct gr_record *delta)
{
    size_t before = copy->arena.bytes, bytes = gr_record_value_bytes(delta);
    struct gr_record kept = gr_record_copy(&copy->arena, delta, false);
    (void)merge_elements(&copy->arena, &copy->state, kept.folder, &copy->census);
    if (merge_elements(&copy->arena, &copy->draft, kept.folder, NULL) == kept.folder->count)
        copy->compact_at += copy->arena.bytes - before; // little of that is garbage
    copy->draft_bytes += bytes;
    copy->state_bytes += bytes;
}

void gr_working_apply(
    struct gr_working *copy, struct gr_arena *scratch, const struct gr_record *delta, bool opens)
{
    gr_assert(copy->loaded && !gr_record_empty(delta));
    struct gr_dot dot = gr_draft_dot(++copy->changes);
    copy->shares += opens;
    bool in_place = delta->count == 0 && gr_context_empty(&delta->context);
    if (in_place)
        apply_in_place(copy, delta);
    copy->is_outdated |= copy->census.is_removed;
    struct gr_record state = copy->state.record, draft = copy->draft.record;
    if (!in_place) {
        gr_assert(!gr_record_is_part(&state) || gr_record_is_paged(&state));
        bool clears = gr_record_is_part(&state) && gr_change_is_covered(&state) &&
                      gr_context_includes(&delta->context, &state.context);
        state = gr_record_merge(scratch, &state, delta);
        if (clears) // change-5
            state = gr_folder_without_rest(scratch, &state);
        draft = gr_record_merge(scratch, &draft, delta);
    }
    state.context = gr_context_with(in_place ? &copy->arena : scratch, &state.context, &dot);
    if (in_place && copy->arena.bytes < copy->compact_at)
        copy->state.record.context = state.context; // working-1
    else
        rebuild(copy, &state, &draft, &copy->scope);
}

// ---- loading ---------------------------------------------------------------------------------

// working-10. A part stays one, so that its elements may lack their values.
static void take_from_rest(struct gr_working *copy, const struct gr_element *stored)
{
    struct gr_folder *folder = (struct gr_folder *)copy->state.record.folder;
    struct gr_census rest = folder->rest, all = copy->census, own = {0};
    gr_census_add(&own, stored);
    if (rest.rows == 1) {
        rest.rows++;
        all.rows++;
    }
    if (rest.contexts == 0) {
        rest.contexts += own.contexts;
        all.contexts += own.contexts;
    }
    if (!gr_census_take(&rest, stored)) {
        copy->counted = false;
        return;
    }
    bool taken = gr_census_take(&all, stored);
    gr_assert(taken);
    folder->rest = rest;
    copy->census = all;
}

void gr_working_extend(struct gr_working *copy, struct gr_arena *scratch,
    const struct gr_record *read, const struct gr_record *named)
{
    struct gr_element *element =
        gr_arena_array(scratch, struct gr_element, gr_record_elements(named));
    uint32_t count = 0;
    for (uint32_t i = 0; i < gr_record_elements(named); i++) {
        struct gr_element stored = element[count] = named->folder->element[i];
        const struct gr_record *known =
            gr_folder_find(&copy->state.record, stored.type, stored.name);
        if (stored.type == GR_TYPE_END || (!gr_record_empty(known) && gr_record_complete(known)))
            continue;
        count++;
        stored.record = *gr_folder_find(read, stored.type, stored.name);
        if (gr_record_empty(known) && !gr_record_empty(&stored.record))
            take_from_rest(copy, &stored);
    }
    struct gr_record fresh = {.folder = gr_folder_make(scratch, element, count, NULL)};
    fresh = gr_record_copy(&copy->arena, &fresh, false);
    copy->state_bytes += gr_record_value_bytes(&fresh);
    copy->has_bare |= !gr_record_complete(&fresh);
    if (fresh.folder == NULL)
        return;
    struct gr_context context = copy->state.record.context;
    copy->state.record.context = GR_CONTEXT_NOTHING; // it was read without these elements
    (void)merge_elements(&copy->arena, &copy->state, fresh.folder, &copy->census);
    copy->state.record.context = context;
}

// working-5. The elements that were only read go back into the totals.
static void keep_changed(struct gr_working *copy)
{
    struct gr_folder *folder = (struct gr_folder *)copy->state.record.folder;
    struct gr_element *element = (struct gr_element *)folder->element;
    uint32_t kept = 0;
    struct gr_pairs both = {.of_a = &copy->state.record, .of_b = &copy->draft.record};
    while (gr_pairs_next(&both)) {
        if (both.a != NULL && (both.b != NULL || both.a->type == GR_TYPE_END)) {
            element[kept++] = *both.a;
        } else if (both.a != NULL) {
            gr_census_add(&folder->rest, both.a);
            copy->state_bytes -= GR_MIN(
                copy->state_bytes, both.a->name.size + gr_record_value_bytes(&both.a->record));
        }
    }
    folder->count = kept;
}

// working-4, working-5.
static void extend(struct gr_working *copy, struct gr_arena *scratch, const struct gr_record *read,
    const struct gr_scope *scope)
{
    struct gr_scope names =
        scope->section == NULL ? *scope : gr_scope_names(scratch, read, scope->type);
    struct gr_record named = gr_change_restate(scratch, read, &names);
    if (scope->section != NULL)
        keep_changed(copy);
    gr_working_extend(copy, scratch, read, &named);
    if (scope->section == NULL)
        return;
    struct gr_record state = copy->state.record, draft = copy->draft.record;
    struct gr_folder *folder = (struct gr_folder *)state.folder;
    folder->rest.window = NULL;
    if (copy->arena.bytes >= copy->compact_at)
        rebuild(copy, &state, &draft, &copy->scope);
    struct gr_folder window = {.rest = read->folder->rest};
    folder = (struct gr_folder *)copy->state.record.folder;
    folder->rest.window = gr_folder_copy(&copy->arena, &window, true)->rest.window;
    copy->has_section = true;
    copy->end = end_of(scope);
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
    copy->paged_type = GR_TYPE_NONE;
    if (gr_record_is_paged(read)) { // working-4
        copy->paged_type = (uint8_t)gr_value_of(scratch, read, (struct gr_wall){0}).type;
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
    copy->is_outdated = false;
    copy->has_bare = !gr_record_complete(read);
    copy->counted = counted;
    copy->has_section = scope->section != NULL;
    copy->end = end_of(scope);
}
