// Builds the state that a coordinator decides on, from its quorum read and its own replica (§4.5).
//
// execute-1 and execute-6 are the rules.
//
// Owns: nothing. Results live in node->scratch.
#include "core/command/execute.h"
#include "core/data/pages.h"

bool gr_task_is_counted(const struct gr_task *task)
{
    const struct gr_command *command = &task->command;
    return command->kind == GR_COMMAND_LOCK ? command->counted
                                            : gr_decide_counts(&command->request);
}

bool gr_task_parts_suffice(struct gr_node *node, const struct gr_task *task,
    const struct gr_record *read, const struct gr_record *own, const struct gr_record *seen)
{
    if (!gr_record_is_part(seen))
        return true;
    struct gr_value value = gr_value_of(&node->scratch, seen, node->wall);
    if (task->read.combined != GR_COMBINED_MERGED ||
        (!gr_record_is_part(read) && !gr_record_is_part(own)))
        return gr_value_suffices(seen, &value);
    const struct gr_scope *scope = &task->command.request.scope;
    if (gr_record_is_paged(seen) && scope->section != NULL && !gr_scope_selects(scope))
        return true; // a page
    return gr_record_is_part(read) && gr_record_is_part(own) && gr_value_tells(read, &value) &&
           gr_value_tells(own, &value) &&
           (!gr_task_is_counted(task) || read->folder->rest.digest == own->folder->rest.digest);
}

// execute-6.
static struct gr_record combine(struct gr_node *node, const struct gr_task *task,
    const struct gr_scope *scope, const struct gr_record *own, const struct gr_record *read)
{
    struct gr_arena *arena = &node->scratch;
    if (task->read.combined == GR_COMBINED_OWN)
        return *own;
    if (task->read.combined == GR_COMBINED_OTHER)
        return gr_change_overlay(arena, read, own, scope);
    struct gr_scope rows = {.section = scope->section, .type = scope->type};
    rows.all = !gr_record_is_part(own) && !gr_record_is_part(read);
    struct gr_record a = gr_folder_part(arena, own, &rows), b = gr_folder_part(arena, read, &rows);
    return gr_record_merge(arena, &a, &b);
}

// change-5. The totals of a merge are those of this replica, which has every command that ran here.
static struct gr_record prove(struct gr_node *node, const struct gr_task *task,
    const struct gr_keyop *op, const struct gr_record *own, struct gr_record seen)
{
    if (task->read.combined == GR_COMBINED_MERGED && gr_record_is_part(own) &&
        op->scope.section == NULL) {
        struct gr_census rest = own->folder->rest;
        rest.paged = true;
        rest.bound = seen.folder->rest.bound;
        seen = gr_folder_with_rest(&node->scratch, &seen, &rest);
    }
    struct gr_pen pen = gr_dots_pen(node, op->partition);
    return gr_change_prove(&node->scratch, &seen, &pen);
}

// decide-6. The command has named every field of a paged hash. Only a part may lack values.
static struct gr_record as_paged(struct gr_arena *arena, const struct gr_record *whole)
{
    struct gr_record part =
        gr_folder_with_rest(arena, whole, &(struct gr_census){.rows = 1, .paged = true});
    return gr_change_with_proof(arena, &part, true);
}

bool gr_task_skips_values(const struct gr_task *task)
{
    const struct gr_command *command = &task->command;
    return command->kind == GR_COMMAND_LOCK ? command->bare
                                            : gr_decide_skips_values(&command->request);
}

bool gr_task_has_values(const struct gr_task *task, const struct gr_record *seen)
{
    return gr_task_skips_values(task) ? gr_record_has_needed_values(seen)
                                      : gr_record_complete(seen);
}

bool gr_task_may_repeat(const struct gr_task *task)
{
    return task->command.kind == GR_COMMAND_LOCK || gr_decide_repeats(&task->command.request);
}

bool gr_task_is_cold(struct gr_node *node, const struct gr_task *task)
{
    const struct gr_request *request = &task->command.request;
    struct gr_record cached;
    return request->verb >= GR_VERB_EXPIRE && request->verb <= GR_VERB_GETEX &&
           !gr_cache_find(node, &request->key, GR_CACHE_WHOLE, &cached);
}

bool gr_task_only_adds(const struct gr_task *task)
{
    const struct gr_command *command = &task->command;
    return command->kind == GR_COMMAND_LOCK ? command->anyhow
                                            : gr_decide_only_adds(&command->request);
}

struct gr_get_options gr_task_read_options(struct gr_node *node, const struct gr_task *task)
{
    const struct gr_command *command = &task->command;
    const struct gr_request *request = &command->request;
    struct gr_get_options options = {.r = request->r,
        .pr = request->pr,
        .scope = gr_command_scope(command),
        .coordinates = !command->local,
        .takes_part = command->local,
        .compares = gr_task_may_repeat(task),
        .needs_digest = command->kind == GR_COMMAND_LOCK && command->has_lock,
        .is_behind = task->is_behind,
        .is_locked = task->is_behind || command->has_lock || command->local,
        .bare = gr_task_skips_values(task) && !task->needs_values,
        .counted = gr_task_is_counted(task),
        .totals = command->kind == GR_COMMAND_LOCK || gr_decide_needs_total(request),
        .anyhow = gr_task_only_adds(task),
        .timeout = request->timeout.ns > 0 ? request->timeout : node->config.read_timeout};
    options.is_strict =
        !options.anyhow &&
        !(command->kind == GR_COMMAND_LOCK ? command->degraded : gr_degraded_admits(node, request));
    const struct gr_term *term = gr_task_is_confirmed(task) ? gr_task_term(node, task) : NULL;
    if (term == NULL)
        return options;
    options.majority = gr_task_majority(node, task);
    options.stamp = gr_term_stamp_of(node, term);
    options.wants_agreed = !gr_term_is_covered(node, term, NULL);
    options.compares |= !options.anyhow; // execute_reply-3
    if (command->is_conditional)         // execute-1
        options.pr = GR_MAX(options.pr, gr_task_majority(node, task));
    return options;
}

struct gr_scope gr_task_own_scope(struct gr_node *node, const struct gr_task *task)
{
    struct gr_arena *arena = &node->scratch;
    if (task->command.kind == GR_COMMAND_COMMIT)
        return gr_steps_scope(node, arena, &task->command.draft); // folder-4
    struct gr_scope scope = gr_command_scope(&task->command);
    scope.flags = 0;
    if (task->read.combined != GR_COMBINED_OTHER) {
        scope.all |=
            task->read.combined == GR_COMBINED_MERGED && !gr_record_is_part(&task->read.record);
        scope.all |= task->reads_whole;
        return scope;
    }
    // execute-6. Its own section could have other elements.
    struct gr_scope asked = {.name = scope.name, .count = scope.count, .type = scope.type};
    uint32_t count = gr_record_elements(&task->read.record);
    if (scope.count == 0 && scope.section == NULL && count > 0)
        asked.type = (uint8_t)task->read.record.folder->element[count - 1].type;
    struct gr_scope read = gr_scope_names(
        arena, &task->read.record, gr_type_is_collection(asked.type) ? asked.type : GR_TYPE_NONE);
    return gr_scope_join(arena, &asked, &read);
}

// A merge would take an element that a part has left out for a removed one, or for one with a single share.
struct gr_record gr_task_ownerless_state(struct gr_node *node, const struct gr_task *task,
    const struct gr_record *own, const struct gr_record *read)
{
    struct gr_arena *arena = &node->scratch;
    struct gr_record kept = gr_record_copy(arena, own, false); // the write replaces the entry
    if (!gr_record_is_part(read) || kept.folder == NULL)
        return gr_record_merge(arena, read, &kept);
    struct gr_scope scope = gr_command_scope(&task->command);
    bool is_complete = !scope.all && !gr_scope_selects(&scope); // The read has all of the scope.
    struct gr_record asked = gr_folder_part(arena, &kept, &scope);
    struct gr_element *element = gr_arena_array(arena, struct gr_element, kept.folder->count);
    uint32_t count = 0;
    for (uint32_t i = 0; i < kept.folder->count; i++) {
        const struct gr_element *at = &kept.folder->element[i];
        bool is_asked = is_complete && !gr_record_empty(gr_folder_find(&asked, at->type, at->name));
        if (is_asked || at->type == GR_TYPE_END ||
            !gr_record_empty(gr_folder_find(read, at->type, at->name)))
            element[count++] = *at;
    }
    kept.folder = gr_folder_make(arena, element, count, NULL);
    return gr_record_merge(arena, read, &kept);
}

struct gr_record gr_task_state(struct gr_node *node, const struct gr_task *task,
    const struct gr_keyop *op, const struct gr_record *own, const struct gr_record *read)
{
    struct gr_record seen = task->read.combined == GR_COMBINED_MERGED && op->scope.section == NULL
                                ? gr_record_merge(&node->scratch, own, read) // execute-1
                                : combine(node, task, &op->scope, own, read);
    gr_floors_cut(node, op->partition, &op->key, &seen);
    // exceptions-2. A read of some pages needs the same context, even if those are the whole key.
    bool reads_pages = op->scope.section != NULL && op->scope.type == GR_TYPE_NONE;
    if ((gr_record_is_paged(&seen) || reads_pages) && task->read.combined != GR_COMBINED_OTHER)
        seen.context = gr_dots_with_own(node, op, &seen.context);
    if (gr_record_is_paged(&seen))
        seen = prove(node, task, op, own, seen);
    else if (gr_task_skips_values(task) && !gr_record_is_part(&seen) &&
             gr_large_read_lacks_values(own))
        seen = as_paged(&node->scratch, &seen);
    return seen;
}
