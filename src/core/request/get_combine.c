// Combines the answers of a get when the replicas cannot be asked for the whole key (§4.5).
//
// That is the case for a paged key, and for a section. Two parts can be merged only if they cover the
// same names, because a missing element counts as removed. The totals of two parts cannot be merged
// at all. So one replica's answer is used if it is known to include the others.
//
//   get_combine-1  An answer includes another if both have the same elements, or if its partition clock
//       includes the other's clock. It includes hints if its clock has their dots. The replicas are
//       asked for their clocks, and asked once more if no clock includes all others. Writes in flight
//       cause that. An answer of the second round need only include the clocks of the first.
//   get_combine-2  Otherwise a key that is not paged is read whole, which also repairs it.
//   get_combine-3  Otherwise a paged key is counted (get_recount.c). A section that does not depend on
//       the count takes two rounds instead, if all answers show a key of one type. The first collects
//       the names that any replica has in it, up to the nearest position at which a replica stopped.
//       The second reads those names. Hints contribute elements and contexts, never totals.
//   get_combine-4  A coordinator only needs to know whether its own replica includes the others. If it
//       does not, the coordinator locks the key and reads again. That read awaits its own replica, so
//       the result has every command that ran there.
//   get_combine-5  In the first round of a client's scan, one replica reads the elements and the others send their
//       totals. If that replica does not include the others, all read them in the second round.
//
// Owns: the clocks and page checksums of the answers, in the get's arena.
#include "core/data/hll.h"
#include "core/data/pages.h"
#include "core/request/get.h"

void gr_combine_init(const struct gr_node *node, struct gr_get *get)
{
    struct gr_get_options *options = &get->options;
    struct gr_arena *arena = &get->call.arena;
    int own = gr_preference_voted(&get->list, node->config.self);
    if (options->is_behind && own >= 0) // get_combine-4
        options->awaits |= (uint8_t)(1U << own);
    if (options->round == GR_GET_RECOUNTS)
        return;
    if (options->selects != NULL)
        options->selects = gr_section_copy(arena, options->selects);
    else if (gr_scope_selects(&options->scope))
        options->selects = options->scope.section;
    if (options->required != NULL) {
        struct gr_clock *required = gr_arena_new(arena, struct gr_clock);
        *required = gr_clock_in_arena(arena, options->required, NULL);
        options->required = required;
    }
    if (options->round == GR_GET_RESOLVES)
        options->window.last.name = gr_arena_copy(arena, options->window.last.name);
    if (options->round == GR_GET_FIRST && (gr_scope_selects(&options->scope) || options->is_behind))
        options->round = GR_GET_WITH_CLOCKS;
    bool reads_own = options->coordinates && !options->is_behind;
    options->scope.flags = 0;
    if (options->round == GR_GET_WITH_CLOCKS || options->round == GR_GET_LAST_CLOCKS)
        options->scope.flags = GR_SCOPE_CLOCK | (reads_own ? GR_SCOPE_SUMMARY : 0);
    get->summarizes =
        options->round == GR_GET_WITH_CLOCKS && get->call.asker.kind == GR_ASKER_CLIENT &&
        gr_scope_selects(&options->scope) && options->scope.section->order == GR_ORDER_PLACE &&
        options->scope.count == 0 && !options->bare && !options->anyhow && options->bound == NULL &&
        options->sent.id == 0; // the peer of a batch has read no elements
    if (options->round == GR_GET_COLLECTS)
        options->scope.flags = GR_SCOPE_UNSKIPPED;
}

static struct gr_get_extras *extras_of(struct gr_get *get)
{
    if (get->extras == NULL)
        get->extras = gr_arena_new(&get->call.arena, struct gr_get_extras);
    return get->extras;
}

void gr_combine_on_clock(struct gr_get *get, uint8_t position, const struct gr_clock *clock)
{
    struct gr_get_extras *extras = extras_of(get);
    extras->clock[position] = gr_clock_in_arena(&get->call.arena, clock, NULL);
    extras->clocks |= (uint8_t)(1U << position);
}

void gr_combine_on_hint_dots(struct gr_get *get, const struct gr_clock *dots)
{
    struct gr_get_extras *extras = extras_of(get);
    extras->hinted = gr_clock_in_arena(&get->call.arena, dots, &extras->hinted);
    extras->hinted_count++;
}

void gr_combine_on_pages(struct gr_get *get, uint8_t position, const uint64_t *digest)
{
    uint64_t *kept = gr_arena_array(&get->call.arena, uint64_t, GR_PAGES);
    extras_of(get)->digest[position] = memcpy(kept, digest, GR_PAGES * sizeof *kept);
}

static bool any_answer(const struct gr_get *get, bool (*is)(const struct gr_record *record))
{
    for (int i = 0; i < get->list.n; i++)
        if (gr_get_has_answer(get, i) && is(&get->record[i]))
            return true;
    return false;
}

bool gr_combine_applies(const struct gr_get *get)
{
    if (get->options.round >= GR_GET_COLLECTS || get->options.is_large)
        return true;
    return any_answer(get, get->options.selects != NULL ? gr_record_is_part : gr_record_is_paged);
}

// ---- one answer that includes the others (get_combine-1) -------------------------------------

bool gr_combine_is_same(const struct gr_record *a, const struct gr_record *b)
{
    bool same = a->count == b->count && gr_folder_census(a).digest == gr_folder_census(b).digest;
    for (uint32_t i = 0; i < a->count && same; i++)
        same = gr_sibling_same(&a->sibling[i], &b->sibling[i]);
    return same;
}

// NULL: it has sent none.
static const struct gr_clock *clock_of(const struct gr_get *get, int position)
{
    return get->extras != NULL && (get->extras->clocks >> position & 1)
               ? &get->extras->clock[position]
               : NULL;
}

// The dots of all hints. NULL: a fallback node has not sent its dots.
static const struct gr_clock *hinted_dots(const struct gr_get *get)
{
    static const struct gr_clock none;
    int spoke = 0;
    for (int i = 0; i < get->fallback_count; i++)
        spoke += get->fallback[i].has_hints;
    if (spoke == 0)
        return &none;
    return get->extras != NULL && get->extras->hinted_count == spoke ? &get->extras->hinted : NULL;
}

static bool includes_clock(const struct gr_clock *clock, const struct gr_clock *other)
{
    return clock != NULL && other != NULL && gr_clock_includes(clock, other);
}

// `record` and `clock` may be NULL.
static bool includes_all(
    const struct gr_get *get, const struct gr_record *record, const struct gr_clock *clock)
{
    if (includes_clock(clock, get->options.required))
        return true;
    bool includes = get->hinted == 0 || includes_clock(clock, hinted_dots(get));
    for (int i = 0; i < get->list.n && includes; i++)
        includes = !gr_get_has_answer(get, i) || record == &get->record[i] ||
                   (record != NULL && gr_combine_is_same(record, &get->record[i])) ||
                   includes_clock(clock, clock_of(get, i));
    return includes;
}

// The join of this round's clocks, in node->scratch. NULL: one is missing.
static const struct gr_clock *join_clocks(struct gr_node *node, const struct gr_get *get)
{
    const struct gr_clock *all = hinted_dots(get);
    for (int i = 0; i < get->list.n && all != NULL; i++) {
        if (!gr_get_has_answer(get, i))
            continue;
        if (clock_of(get, i) == NULL)
            return NULL;
        struct gr_clock *both = gr_arena_new(&node->scratch, struct gr_clock);
        *both = gr_clock_in_arena(&node->scratch, clock_of(get, i), all);
        all = both;
    }
    return all;
}

// Of two answers that include each other, one may have missed a flush, which has no dot.
static bool is_better(const struct gr_record *a, const struct gr_record *b)
{
    uint32_t a_rows = gr_folder_census(a).rows, b_rows = gr_folder_census(b).rows;
    return a_rows != b_rows ? a_rows < b_rows : gr_record_complete(a) && !gr_record_complete(b);
}

// -1: there is none.
static int find_leader(const struct gr_get *get)
{
    int leader = -1;
    for (int i = 0; i < get->list.n; i++)
        if (gr_get_has_answer(get, i) && includes_all(get, &get->record[i], clock_of(get, i)) &&
            (leader < 0 || is_better(&get->record[i], &get->record[leader])))
            leader = i;
    return leader;
}

// get_combine-5. An answer with fewer rows may know of a flush that the reader has missed.
static int find_reader(const struct gr_get *get)
{
    int leader = find_leader(get);
    for (int i = 0; i < get->list.n && leader >= 0; i++) {
        const struct gr_record *answer = &get->record[i];
        if (!gr_get_has_answer(get, i) || (get->summaries >> i & 1))
            continue;
        if (includes_all(get, answer, clock_of(get, i)) &&
            gr_folder_census(answer).rows == gr_folder_census(&get->record[leader]).rows)
            return i;
    }
    return -1;
}

// get_combine-4.
static bool own_includes_all(const struct gr_node *node, const struct gr_get *get)
{
    int own = gr_preference_voted(&get->list, node->config.self);
    return includes_all(get, gr_get_has_answer(get, own) ? &get->record[own] : NULL,
        &node->partition[get->partition].clock);
}

// ---- merging by name (get_combine-3) ---------------------------------------------------------

struct gr_record gr_combine_parts(struct gr_node *node, const struct gr_get *get)
{
    struct gr_scope scope = get->options.scope;
    scope.all = false;
    scope.section = gr_scope_selects(&scope) ? NULL : scope.section;
    struct gr_record merged = GR_RECORD_NOTHING;
    bool omits_hints = false;
    for (int i = 0; i < 2 * get->list.n; i++) {
        int at = i / 2;
        if (i % 2 == 0 ? !gr_get_has_answer(get, at) : !(get->hinted >> at & 1))
            continue;
        const struct gr_record *answer = i % 2 == 0 ? &get->record[at] : &get->hints[at];
        struct gr_record part = gr_folder_part(&node->scratch, answer, &scope);
        if (i % 2 == 1 && gr_record_is_part(&part)) { // get_combine-3
            part = gr_folder_without_rest(&node->scratch, &part);
            omits_hints = true;
        }
        merged = gr_record_merge(&node->scratch, &merged, &part);
    }
    if (!gr_record_is_part(&merged))
        return merged;
    struct gr_census rest = merged.folder->rest;
    rest.bound = omits_hints ? NULL : rest.bound;
    // Nothing more will be known (value-4).
    rest.paged |= get->options.round == GR_GET_RESOLVES || get->options.is_large;
    rest.window = get->options.round == GR_GET_RESOLVES ? &get->options.window : NULL;
    return gr_folder_with_rest(&node->scratch, &merged, &rest);
}

// The first round has ended: `next` reads the names that it has found.
static void collect(struct gr_node *node, const struct gr_get *get, struct gr_get_options *next)
{
    const struct gr_scope *scope = &get->options.scope;
    uint32_t count = scope->count;
    for (int i = 0; i < get->list.n; i++)
        count += gr_record_elements(&get->record[i]) + gr_record_elements(&get->hints[i]);
    struct gr_bytes *name = gr_arena_array(&node->scratch, struct gr_bytes, count);
    for (count = 0; count < scope->count; count++)
        name[count] = scope->name[count];
    for (int i = 0; i < 2 * get->list.n; i++) {
        const struct gr_record *answer = i % 2 == 0 ? &get->record[i / 2] : &get->hints[i / 2];
        for (uint32_t k = 0; k < gr_record_elements(answer); k++)
            if (answer->folder->element[k].type == scope->type)
                name[count++] = answer->folder->element[k].name;
        const struct gr_window *window =
            answer->folder == NULL ? NULL : answer->folder->rest.window;
        int order = window == NULL ? 0 : gr_position_compare(&window->last, &next->window.last);
        if (window != NULL && window->more &&
            (!next->window.more || (scope->section->reverse ? -order : order) < 0))
            next->window = (struct gr_window){.more = true, .last = window->last};
    }
    next->scope =
        (struct gr_scope){.type = scope->type, .name = name, .count = gr_names_sort(name, count)};
}

// value-3. Each answer shows that the key exists with that type, and no hint can change that.
static bool all_tell(struct gr_node *node, const struct gr_get *get, const struct gr_record *merged)
{
    struct gr_value value = gr_value_of(&node->scratch, merged, node->wall);
    for (int i = 0; i < get->list.n; i++) {
        const struct gr_record *answer = &get->record[i];
        if (gr_get_has_answer(get, i) &&
            !(gr_record_is_part(answer) && gr_value_tells(answer, &value)))
            return false;
        for (int k = 0; k < get->list.n && gr_get_has_answer(get, i); k++)
            if ((get->hinted >> k & 1) &&
                (!gr_context_includes(&answer->context, &get->hints[k].context) ||
                    gr_folder_census(&get->hints[k]).rows >=
                        answer->folder->rest.count[value.type]))
                return false;
    }
    return true;
}

// get-4. Named elements of a paged key rarely need more than the ordinary merge.
static bool parts_agree(
    struct gr_node *node, const struct gr_get *get, const struct gr_record *merged)
{
    const struct gr_get_options *options = &get->options;
    if (options->scope.section != NULL)
        return !gr_scope_selects(&options->scope);
    return !options->counted && !options->is_large && !options->scope.all &&
           all_tell(node, get, merged);
}

// ---- the decision ----------------------------------------------------------------------------

// No answer is known to include the others, or the coordinator's is not the one.
static enum gr_combined choose_round(
    struct gr_node *node, const struct gr_get *get, const struct gr_record *merged)
{
    const struct gr_get_options *options = &get->options;
    if (options->round < GR_GET_LAST_CLOCKS)
        return GR_COMBINED_AGAIN;
    if (!any_answer(get, gr_record_is_paged) && !options->scope.all && !options->is_large)
        return GR_COMBINED_WHOLE; // get_combine-2
    if (options->coordinates && !options->is_behind)
        return GR_COMBINED_BEHIND;
    gr_probe(&node->probes, GR_PROBE_PARTS_DIVERGED);
    bool counts = options->totals || !all_tell(node, get, merged);
    if (gr_scope_selects(&options->scope) && !counts)
        return GR_COMBINED_COLLECT;
    return GR_COMBINED_RECOUNT;
}

enum gr_combined gr_combine(
    struct gr_node *node, const struct gr_get *get, bool anyhow, struct gr_record *ret)
{
    const struct gr_get_options *options = &get->options;
    if (options->round == GR_GET_RECOUNTS) {
        *ret = gr_recount_combine(node, get);
        return GR_COMBINED_OTHER;
    }
    if (get->summaries != 0) {
        gr_assert(get->summarizes && !anyhow);
        int reader = find_reader(get);
        *ret = reader < 0 ? GR_RECORD_NOTHING : get->record[reader];
        return reader < 0 ? GR_COMBINED_AGAIN : GR_COMBINED_OTHER;
    }
    *ret = gr_combine_parts(node, get);
    if (options->sent.id != 0) // the peer was not asked for the scope
        return GR_COMBINED_WHOLE;
    if (anyhow)
        return options->coordinates ? GR_COMBINED_OWN : GR_COMBINED_OTHER;
    if (options->round == GR_GET_RESOLVES)
        return GR_COMBINED_OTHER;
    if (options->round == GR_GET_COLLECTS)
        return GR_COMBINED_RESOLVE;
    if (parts_agree(node, get, ret))
        return GR_COMBINED_MERGED;
    if (options->coordinates && own_includes_all(node, get))
        return GR_COMBINED_OWN;
    int leader = find_leader(get);
    if (leader < 0 || (options->coordinates && !options->is_behind))
        return choose_round(node, get, ret);
    *ret = get->record[leader];
    return GR_COMBINED_OTHER;
}

struct gr_get_options gr_combine_next(
    struct gr_node *node, const struct gr_get *get, enum gr_combined verdict)
{
    struct gr_get_options next = get->options;
    next.background = true;
    next.sent.id = 0;
    next.required = NULL;
    if (verdict == GR_COMBINED_WHOLE) {
        next.scope.all = true;
        next.round = GR_GET_FIRST;
        next.is_large = false;
    } else if (verdict == GR_COMBINED_AGAIN) {
        next.round++;
        next.required = join_clocks(node, get);
    } else {
        next.round = verdict == GR_COMBINED_COLLECT ? GR_GET_COLLECTS : GR_GET_RESOLVES;
    }
    if (verdict == GR_COMBINED_RESOLVE) {
        gr_probe(&node->probes, GR_PROBE_SECTION_RESOLVED);
        collect(node, get, &next);
    }
    return next;
}

// ---- the client's view -----------------------------------------------------------------------

void gr_get_show(struct gr_node *node, const struct gr_record *merged, struct gr_result *result)
{
    bool counts;
    result->merged = merged;
    result->value = gr_value_of(&node->scratch, merged, result->now);
    if (merged->count == 1 && !merged->sibling->share && !merged->sibling->has_metadata)
        result->record = (struct gr_record){merged->sibling, 1, merged->context, NULL};
    else
        result->record = gr_counter_view(&node->scratch, merged, &counts);
    if (merged->count > 1)
        result->record = gr_hll_view(&node->scratch, &result->record, result->now);
    if (merged->folder == NULL)
        return;
    if (result->value.type != GR_TYPE_STRING)
        result->record = (struct gr_record){.context = merged->context};
    struct gr_item *item;
    result->item_count = gr_value_items(&node->scratch, merged, result->value.type, &item);
    result->item = item;
}

void gr_get_select(struct gr_node *node, const struct gr_scope *scope, struct gr_result *result)
{
    enum { SMALL = 128 }; // a key of this size is one page of a scan, as in Redis
    const struct gr_record *merged = result->merged;
    bool is_part = gr_record_is_part(merged);
    if (!gr_scope_selects(scope)) {
        struct gr_section all = gr_section_all(GR_ORDER_PLACE);
        if (scope->all && is_part && scope->count == 0 &&
            gr_type_is_collection(result->value.type)) {
            result->more = gr_section_copy(&node->scratch, &all);
            result->item_count = 0;
        }
        return;
    }
    if (result->value.type != scope->type)
        return;
    struct gr_section section = *scope->section;
    if (section.order == GR_ORDER_PLACE && section.from.rank < section.to.rank && !is_part &&
        result->item_count <= SMALL)
        section = gr_section_all(GR_ORDER_PLACE);
    struct gr_selection step = gr_section_select(&node->scratch, &section, result->item,
        result->item_count, is_part ? merged->folder->rest.window : NULL, result->value.count);
    result->item = step.item;
    result->item_count = step.count;
    result->integer = step.passed;
    result->more = step.more;
}
