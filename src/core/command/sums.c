// Adapts the write of an increment to a term (§4.4).
//
// decide.c adds every increment to the coordinator's share.
//
//   sums-1  An agreed write has the sum instead, and marks the shares as they were read. It can be applied after its
//       coordinator has continued that share. A merged write also has the other shares that it has counted, without
//       their marks. A later coordinator could otherwise return the same total.
//
// Owns: nothing. Results are in node->scratch.
#include "core/command/transaction.h"
#include "core/data/draft.h"
#include "core/data/score.h"

struct gr_counted_row gr_counted_row(struct gr_arena *arena, const struct gr_decision *d)
{
    const struct gr_scope *scope = &d->request->scope;
    const struct gr_record *seen = d->seen;
    if (scope->count > 0) {
        struct gr_counted_row row = {
            scope->type, scope->name[0], *gr_folder_find(seen, scope->type, scope->name[0])};
        row.read.context = gr_context_join(arena, &row.read.context, &seen->context);
        return row;
    }
    struct gr_counted_row row = {.type = GR_TYPE_STRING,
        .read = {.sibling = seen->sibling, .count = seen->count, .context = seen->context}};
    if (seen->folder != NULL) { // The key's context would also remove elements (change-3).
        row.read.context = GR_CONTEXT_NOTHING;
        for (uint32_t i = 0; i < seen->count; i++)
            row.read.context = gr_context_with(arena, &row.read.context, &seen->sibling[i].dot);
    }
    return row;
}

static struct gr_record row_of(const struct gr_record *draft, const struct gr_counted_row *row)
{
    struct gr_record found = *gr_folder_find(draft, row->type, row->name);
    found.folder = NULL;
    return found;
}

// The draft with `changed` in place of that row.
static struct gr_record replace_row(struct gr_arena *arena, const struct gr_record *draft,
    const struct gr_counted_row *row, const struct gr_record *changed)
{
    struct gr_record result = row->type == GR_TYPE_STRING ? *changed : *draft;
    result.folder = draft->folder;
    if (row->type == GR_TYPE_STRING)
        return result;
    uint32_t count = draft->folder->count;
    struct gr_element *element = gr_arena_array(arena, struct gr_element, count);
    for (uint32_t i = 0; i < count; i++) {
        element[i] = draft->folder->element[i];
        if (element[i].type == row->type && gr_bytes_equal(element[i].name, row->name))
            element[i].record = *changed;
    }
    result.folder = gr_folder_make(arena, element, count, NULL);
    return result;
}

// The value that a counter's row shows, without a dot and an origin.
static struct gr_sibling sum_of(
    struct gr_arena *arena, enum gr_type type, const struct gr_record *row)
{
    if (type == GR_TYPE_ZSET)
        return (struct gr_sibling){
            .value = gr_rank_join(arena, gr_score_after(row, 0), gr_bytes(NULL, 0))};
    const struct gr_sibling *shown = gr_value_shown(arena, row);
    return (struct gr_sibling){
        .value = shown->value, .expires = shown->expires, .is_default_ttl = shown->is_default_ttl};
}

// The shares of `after` that were read, each marked with the sum that it had then.
static struct gr_record marks_of(
    struct gr_arena *arena, const struct gr_record *read, const struct gr_record *after)
{
    struct gr_record marks = gr_counter_shares(arena, after);
    struct gr_sibling *share = (struct gr_sibling *)marks.sibling;
    uint32_t count = 0;
    for (uint32_t i = 0; i < marks.count; i++) {
        const struct gr_sibling *before = gr_record_find(read, &share[i].dot);
        if (before == NULL || gr_dot_is_provisional(&before->dot))
            continue;
        gr_number sum = gr_share_read(before).sum;
        share[count] = share[i];
        share[count].origin = before->origin;
        share[count++].value = gr_share_write(
            arena, &(struct gr_share){.sum = sum, .seen = sum, .seen_at = before->origin.time});
    }
    return (struct gr_record){.sibling = count > 0 ? share : NULL, .count = count};
}

struct gr_record gr_sums_write(struct gr_node *node, const struct gr_counted_row *row,
    const struct gr_record *draft, struct gr_dot dot, struct gr_request_id id)
{
    struct gr_arena *arena = &node->scratch;
    struct gr_record changed = row_of(draft, row);
    if (gr_counter_shares(arena, &changed).count == 0)
        return *draft;
    changed.context = gr_context_join(arena, &changed.context, &draft->context);
    struct gr_record after = gr_record_merge(arena, &row->read, &changed);
    struct gr_record marks = marks_of(arena, &row->read, &after);
    struct gr_sibling *value = gr_arena_array(arena, struct gr_sibling, changed.count + 1);
    struct gr_record values = {.context = gr_context_with(arena, &after.context, &dot)};
    struct gr_record shares = gr_counter_shares(arena, &after);
    if (gr_counter_written(&shares) != 0) {
        gr_hybrid time = gr_node_hybrid(node, gr_record_time_max(&after));
        *value = sum_of(arena, row->type, &after);
        value->dot = dot;
        value->origin = (struct gr_origin){time, id};
        values.count = 1;
        marks = gr_counter_touch(
            arena, &marks, row->type == GR_TYPE_STRING ? time : 0, (struct gr_wall){0});
    } else { // A later step has replaced the counter.
        for (uint32_t i = 0; i < changed.count; i++)
            if (!changed.sibling[i].share)
                value[values.count++] = changed.sibling[i];
    }
    values.sibling = values.count > 0 ? value : NULL;
    changed = gr_counter_with(arena, &values, &marks);
    return replace_row(arena, draft, row, &changed);
}

struct gr_record gr_sums_add_shares(
    struct gr_node *node, const struct gr_counted_row *row, const struct gr_record *draft)
{
    struct gr_arena *arena = &node->scratch;
    if (row->read.count == 0)
        return *draft;
    struct gr_record changed = row_of(draft, row), others = GR_RECORD_NOTHING;
    struct gr_sibling *share = NULL;
    for (const struct gr_sibling *at = row->read.sibling; at < row->read.sibling + row->read.count;
        at++) {
        if (!at->share || gr_context_covers(&changed.context, &at->dot) ||
            gr_context_covers(&draft->context, &at->dot) || !gr_share_counts(at))
            continue;
        others.sibling = share =
            share != NULL ? share : gr_arena_array(arena, struct gr_sibling, row->read.count);
        share[others.count] = *at;
        share[others.count++].value =
            gr_share_write(arena, &(struct gr_share){.sum = gr_share_read(at).sum});
        changed.context = gr_context_with(arena, &changed.context, &at->dot);
    }
    if (others.count == 0 || changed.count == 0)
        return *draft;
    changed = gr_counter_with(arena, &changed, &others);
    return replace_row(arena, draft, row, &changed);
}

// ---- in a transaction --------------------------------------------------------------------------

// The first row that it increments keeps its share, because the transaction may still stay merged.
void gr_sums_note_increment(
    struct gr_node *node, struct gr_transaction *tx, struct gr_used_key *key, struct gr_decision *d)
{
    struct gr_counted_row row = gr_counted_row(&node->scratch, d);
    struct gr_counted_row *first = &key->counted;
    if (first->type == GR_TYPE_NONE) {
        struct gr_arena *arena = &tx->call.arena;
        *first = (struct gr_counted_row){
            row.type, gr_arena_copy(arena, row.name), gr_record_copy(arena, &row.read, false)};
        gr_call_account(node, &tx->call);
    } else if (key->has_majority &&
               (first->type != row.type || !gr_bytes_equal(first->name, row.name))) {
        d->delta = gr_sums_write(node, &row, &d->delta, d->dot, d->request->id);
        tx->class.is_agreed = true;
    }
}
