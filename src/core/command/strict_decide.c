// Adapts the decision of a command (decide.c) to a strict key, which has neither shares nor siblings.
//
//   strict_decide-1  An increment writes its sum.
//   strict_decide-2  A restore or a copy of a string writes only the last sibling, which is the visible one.
//   strict_decide-3  A put is refused if its context is not empty and misses a value, which cannot stay as a sibling.
//
// Owns: nothing.
#include "core/command/command.h"

// strict_decide-1. The decision has the reply.
static void write_sum(struct gr_node *node, struct gr_decision *d)
{
    struct gr_request request = *d->request;
    struct gr_bytes *sum = gr_arena_new(&node->scratch, struct gr_bytes);
    *sum = d->result.old_value;
    request.verb = request.scope.count > 0 ? GR_VERB_INSERT : GR_VERB_SET;
    request.value = request.scope.count > 0 ? gr_bytes(NULL, 0) : *sum;
    request.values = request.scope.count > 0 ? sum : NULL;
    request.keep_ttl = request.scope.count == 0;
    request.nx = request.xx = request.want_old = request.has_metadata = false;
    request.options = 0;
    request.limit = 0;
    request.expires.ms = 0;
    struct gr_decision write = *d;
    write.request = &request;
    write.delta = GR_RECORD_NOTHING;
    gr_decide(node, &write);
    d->delta = write.delta;
    d->excess = write.excess;
    d->opens = false;
    d->result.expires = write.result.expires;
    d->result.written = write.result.written;
    if (write.result.err != GR_OK)
        d->result = write.result;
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
    if (updates && request->verb == GR_VERB_ADD && d->result.written)
        write_sum(node, d);
    if (!updates) // The client may keep the context.
        d->result.record.context =
            gr_draft_known(&node->scratch, &(struct gr_record){.context = d->seen->context})
                .context;
}
