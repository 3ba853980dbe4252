// Adapts the decision of a command (decide.c) to a strict key, which has neither shares nor siblings.
//
//   strict_decide-1  Every value of a strict key has an agreed dot, or one below the horizon of the patterns. Those
//       two entries are therefore the context of a write, and they clear a paged key without a scan.
//   strict_decide-2  A restore or a copy of a string writes only the last sibling, which is the visible one.
//   strict_decide-3  A put is refused if its context is not empty and misses a value, which cannot stay as a sibling.
//
// Owns: nothing.
#include "core/command/command.h"
#include "core/data/pages.h"

// strict_decide-1.
struct gr_record gr_strict_with_context(
    struct gr_node *node, struct gr_dot chosen, struct gr_record seen)
{
    struct gr_arena *arena = &node->scratch;
    struct gr_dot vv[2] = {{GR_HORIZON, gr_patterns_horizon(&node->patterns)}, chosen};
    struct gr_context context = gr_context_make(arena, vv, 1 + (chosen.counter > 0), NULL, 0);
    bool covers = true;
    for (struct gr_siblings all = {.of = &seen}; covers && gr_siblings_next(&all);)
        covers = gr_context_covers(&context, &all.at->dot);
    seen.context = covers ? context : gr_context_join(arena, &context, &seen.context);
    return gr_record_is_paged(&seen) ? gr_change_with_proof(arena, &seen, true) : seen;
}

// strict_decide-2.
static void restore_visible(struct gr_node *node, struct gr_decision *d)
{
    const struct gr_request *asked = d->request;
    struct gr_request request = *asked;
    request.restore = (struct gr_restore){&asked->restore.origin[asked->restore.at], .count = 1};
    d->request = &request;
    gr_decide(node, d);
    d->request = asked;
    if (asked->restore.at + 1 == asked->restore.count)
        return;
    d->delta = GR_RECORD_NOTHING;
    d->result.written = false;
}

// strict_decide-3.
static bool is_outdated(const struct gr_decision *d)
{
    const struct gr_context *context = &d->request->context;
    for (uint32_t i = 0; i < d->seen->count && !gr_context_empty(context); i++)
        if (!gr_context_covers(context, &d->seen->sibling[i].dot) &&
            !gr_sibling_due(&d->seen->sibling[i], d->now))
            return true;
    return false;
}

void gr_strict_decide(struct gr_node *node, struct gr_decision *d)
{
    const struct gr_request *request = d->request;
    bool updates = request->op == GR_OP_UPDATE;
    if (updates && is_outdated(d)) {
        d->result = (struct gr_result){.outcome = GR_REJECTED, .err = GR_ERR_STRICT_CHANGED};
        return;
    }
    if (updates && request->verb == GR_VERB_RESTORE && request->scope.type == GR_TYPE_NONE) {
        restore_visible(node, d);
        return;
    }
    gr_decide(node, d);
    if (!updates) // The client may keep the context.
        d->result.record.context =
            gr_draft_known(&node->scratch, &(struct gr_record){.context = d->seen->context})
                .context;
}
