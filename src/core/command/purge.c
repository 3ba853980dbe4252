// Deletes a paged collection in steps, until the cluster has switched to peer protocol 7 (§4.5).
//
// The coordinator refuses a command that clears such a key with GR_ERR_PAGED. The receiving node then sends
// PURGE commands, and afterwards the command again (route.c). Each PURGE is an ordinary write that removes
// the elements of one range of places. After the switchover a clear is one write (change-5), and only the
// PURGE without a section remains.
//
//   purge-1  The steps end when the key is not paged any more or has no values left. The command itself
//       removes the rest, so it still takes effect at one moment. Readers see the key shrink before.
//   purge-2  A step for a command that only adds, or for expiry, removes nothing unless the key has
//       expired.
//   purge-3  The command behaves as if it had found the key that the first step found.
//   purge-4  After a step that may have written, any failure is INDETERMINATE.
//   purge-5  A step needs no read quorum if its command needs none. The step for a plain SET says so
//       with `xx`, which release 0.3.0 ignores.
//
// Owns: nothing. Limits: a step removes about STEP_ELEMENTS elements or STEP_BYTES; PASSES_MAX passes
// over the key.
#include "core/command/command.h"
#include "core/data/paged/pages.h"

enum { STEP_ELEMENTS = 1000, STEP_BYTES = 4 << 20, PASSES_MAX = 16 };

// ---- at the coordinator ----------------------------------------------------------------------

// The step after this one. The elements that are left are spread over the places after it.
static const struct gr_section *next_step(
    struct gr_arena *arena, const struct gr_section *step, const struct gr_census *rest)
{
    struct gr_section next = *step;
    next.from.rank = step->to.rank % GR_PLACES;
    uint64_t steps = GR_MAX(gr_census_live(rest) / STEP_ELEMENTS, rest->bytes / STEP_BYTES) + 1;
    uint64_t width = GR_MIN((GR_PLACES - next.from.rank) / steps + 1,
        2 * (step->to.rank - step->from.rank)); // those before it may have been added since
    next.to.rank = GR_MIN(next.from.rank + width, GR_PLACES);
    return gr_section_copy(arena, &next);
}

enum gr_err gr_purge_decide(struct gr_node *node, struct gr_decision *d, gr_hybrid time)
{
    struct gr_arena *arena = &node->scratch;
    const struct gr_scope step = {.section = d->request->scope.section};
    bool is_large = gr_record_is_paged(d->seen) && !gr_change_can_clear(d->seen);
    // A step that has read all remaining elements may see a later string, which the command does not (value-4).
    d->read.value.due |= step.section != NULL && gr_value_elements_are_due(d->seen, d->now);
    bool is_due = d->read.value.due || !GR_RULE(node, PURGE_UNEXPIRED); // purge-2
    if (step.section == NULL) {
        if (is_due && !is_large && gr_node_has_large_keys(node) && d->seen->folder != NULL)
            d->delta =
                gr_change_sign(arena, (struct gr_record[]){gr_change_clear(arena, d->seen, time)},
                    &GR_RECORD_NOTHING, &d->dot);
        return is_large && is_due ? GR_ERR_PAGED : GR_OK;
    }
    if (d->request->nx && !is_due)
        return GR_OK;
    struct gr_record part = gr_folder_part(arena, d->seen, &step);
    uint32_t count = gr_record_elements(&part);
    uint32_t keeps_end = count > 0 && part.folder->element[0].type == GR_TYPE_END;
    if (count > keeps_end) { // change-6: the write names the elements
        struct gr_folder elements = {.element = part.folder->element + keeps_end,
            .count = count - keeps_end,
            .rest = {.rows = 1, .paged = true}};
        d->delta = gr_change_clear(
            arena, &(struct gr_record){.context = part.context, .folder = &elements}, time);
    }
    if (is_large) // purge-1
        d->result.more = next_step(arena, step.section, &d->seen->folder->rest);
    return GR_OK;
}

// ---- at the receiving node -------------------------------------------------------------------

static bool send_step(
    struct gr_purge *purge, struct gr_request *request, uint64_t from, uint64_t to)
{
    const struct gr_request *command = &purge->command;
    bool replaces =
        ((command->verb == GR_VERB_SET || command->verb == GR_VERB_RESTORE) && !command->nx) ||
        command->verb == GR_VERB_DELETE;
    purge->step = gr_section_all(GR_ORDER_ROWS);
    purge->step.from.rank = from;
    purge->step.to.rank = to;
    *request = (struct gr_request){.op = GR_OP_UPDATE,
        .verb = GR_VERB_PURGE,
        .ticket = command->ticket,
        .id = command->id,
        .key = command->key,
        .r = command->r,
        .pr = command->pr,
        .w = command->w,
        .pw = command->pw,
        .dw = command->dw,
        .scope.section = &purge->step,
        .xx = gr_update_is_plain(command), // purge-5
        .nx = !replaces};                  // purge-2
    return true;
}

// purge-3.
static void remember_key(struct gr_purge *purge, const struct gr_result *first)
{
    purge->existed = true;
    purge->command.xx = false;
    if (purge->command.keep_ttl)
        purge->command.expires = first->expires;
}

bool gr_purge_goes_on(struct gr_purge *purge, struct gr_request *request, struct gr_result *result)
{
    bool is_step = request->scope.section == &purge->step, is_visible = is_step && !request->nx;
    purge->wrote |= is_visible && (result->written || result->outcome == GR_INDETERMINATE);
    if (!is_step && result->err == GR_ERR_PAGED && purge->passes++ < PASSES_MAX) {
        purge->command = *request;
        return send_step(purge, request, 0, GR_PLACES / GR_PAGES);
    }
    if (result->err != GR_OK) {
        if (purge->wrote) // purge-4
            *result = (struct gr_result){.outcome = GR_INDETERMINATE, .err = GR_ERR_PARTIAL_DELETE};
        return false;
    }
    if (!is_step) {
        result->integer |= purge->existed && request->verb == GR_VERB_DELETE;
        result->existed |= purge->existed;
        result->written |= purge->wrote;
        return false;
    }
    if (is_visible && result->existed && !purge->existed)
        remember_key(purge, result);
    const struct gr_section *more = result->more;
    if (more != NULL && (more->from.rank > 0 || purge->passes++ < PASSES_MAX))
        return send_step(purge, request, more->from.rank, more->to.rank);
    *request = purge->command;
    return true;
}
