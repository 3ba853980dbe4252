// Keeps a command whose sender has given up from replacing its client's later writes (§4.5).
//
// A coordinator cannot know whether the sender still waits. The command therefore carries the hybrid time
// at which it was sent.
//
//   abandoned-1  Its write has that timestamp, or one just above what it replaces (put-3). It therefore loses
//       to a later write that it has not seen.
//   abandoned-2  It is refused if the key has a timestamp more than half of failover_timeout after that time,
//       or if this node has resumed from a pause that much later. A sender that still waits runs it as a
//       transaction (solo.c), whose commit replaces only what it has read.
//   abandoned-3  The sender reports an unknown outcome no earlier than failover_timeout after that time. The
//       client's next write therefore falls under abandoned-2. A shorter timeout of the client replaces
//       failover_timeout in both rules.
//   abandoned-4  Increments, additions to sets and lists, and expiry replace nothing. They are never refused.
//
// Owns: nothing.
#include "core/command/command.h"

static gr_hybrid latest_time(const struct gr_record *seen)
{
    return GR_MAX(gr_record_time_max(seen), seen->folder != NULL ? seen->folder->rest.written : 0);
}

// abandoned-4.
static bool may_replace(const struct gr_request *request)
{
    enum gr_verb verb = request->verb;
    if (verb == GR_VERB_INSERT)
        return request->scope.type != GR_TYPE_SET && request->scope.type != GR_TYPE_LIST;
    return verb != GR_VERB_ADD && verb != GR_VERB_PURGE && verb != GR_VERB_RESTORE;
}

// abandoned-1.
gr_hybrid gr_abandoned_timestamp(struct gr_node *node, const struct gr_decision *d)
{
    gr_hybrid replaced = gr_record_time_max(d->seen), now = gr_node_hybrid(node, replaced);
    if (d->request->sent == 0)
        return now;
    gr_hybrid latest = latest_time(d->seen);
    gr_hybrid time = latest >= now ? now : GR_MIN(GR_MAX(d->request->sent, latest + 1), now);
    gr_assert(time > replaced || replaced == UINT64_MAX); // put-3
    return time;
}

// abandoned-2. A command with names replaces only those elements.
bool gr_abandoned_refuses(const struct gr_node *node, const struct gr_decision *d)
{
    const struct gr_request *request = d->request;
    if (request->sent == 0 || !d->result.written || !may_replace(request))
        return false;
    int64_t waits_ns = node->config.failover_timeout.ns;
    if (request->timeout.ns > 0)
        waits_ns = GR_MIN(waits_ns, request->timeout.ns);
    int64_t limit_ms = gr_hybrid_ms(request->sent) + waits_ns / gr_span_ms(2).ns;
    gr_hybrid latest =
        request->scope.count > 0 ? gr_record_time_max(d->seen) : latest_time(d->seen);
    bool has_paused = node->resumed.ms > limit_ms && node->resumed.ms <= node->wall.ms;
    return gr_hybrid_ms(latest) > limit_ms || has_paused;
}

// abandoned-3.
struct gr_instant gr_abandoned_from(const struct gr_node *node, const struct gr_request *request)
{
    bool waits = request->sent != 0 && may_replace(request);
    return waits ? gr_instant_after(node->now, node->config.failover_timeout) : node->now;
}
