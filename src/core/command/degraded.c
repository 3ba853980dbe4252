// Decides which commands may act on a degraded read (get_degraded.c), or on hints alone (§4.6).
//
//   degraded-1  Deletes, removals of named elements and unconditional TTL updates may. They write with the
//       context of what they have read, so they remove no version that only an unreachable owner has.
//   degraded-2  A logout must not be dropped because the owner has missed a write. An unconditional delete that
//       fewer than R owners have answered therefore writes a marker, even if it finds nothing. The marker is an
//       expired, empty string, and hides what is older. The other commands are refused if they do not find what they name.
//   degraded-3  `conditional = available` lifts that refusal, and admits every other command except the restore
//       of a backup and a removal by rank. Of degraded-4, only the refusal of deletes remains.
//   degraded-4  Without an owner's answer, no value or total is invented. Unless a hint replaces the whole key,
//       only a plain SET, an addition other than a push, and a TTL update proceed. A transaction may also
//       increment the key and then read it, if it leaves the key with a TTL. A limiter thus begins a new window.
//       A delete is refused, unless its transaction has replaced the key.
//   degraded-5  The hints of a write that follows a degraded read do not vote. Otherwise an EXPIRE would
//       give a GETDEL its quorum, and a used token could be taken again.
//   degraded-6  A transaction may read degraded. After that it may write only if all those steps fall under
//       degraded-1, or with degraded-3. Otherwise it restarts without degraded reads.
//   degraded-7  In a block, the delete of a key that is then written again counts as an addition, if an owner
//       has answered. Logins replace their session that way. A script could act on the delete's reply.
//
// Owns: nothing.
#include "core/command/command.h"

bool gr_degraded_is_safe(const struct gr_request *request)
{
    enum gr_verb verb = request->verb;
    return request->op == GR_OP_UPDATE &&
           (verb == GR_VERB_DELETE || verb == GR_VERB_REMOVE || verb == GR_VERB_PERSIST ||
               verb == GR_VERB_GETEX ||
               (verb == GR_VERB_EXPIRE && request->condition == GR_EXPIRE_ALWAYS));
}

// A pop returns what it removes, so a stale rank loses nothing.
static bool removes_by_rank(const struct gr_request *request)
{
    const struct gr_section *section = request->scope.section;
    return request->verb == GR_VERB_POP && !request->want_old &&
           (section->inverts || section->start != 0 || section->stop != INT64_MAX);
}

bool gr_degraded_admits(const struct gr_node *node, const struct gr_request *request)
{
    if (request->op == GR_OP_GET || request->verb == GR_VERB_LOAD ||
        request->verb == GR_VERB_AWAIT || gr_degraded_is_safe(request))
        return true;
    return node->config.is_available &&
           (request->verb != GR_VERB_RESTORE || request->transaction.number != 0) &&
           !removes_by_rank(request);
}

bool gr_degraded_deletes(const struct gr_decision *d)
{
    const struct gr_request *request = d->request;
    enum gr_verb verb = request->verb;
    bool expires = (verb == GR_VERB_EXPIRE || verb == GR_VERB_GETEX) && request->expires.ms != 0 &&
                   request->expires.ms <= d->now.ms;
    return request->op == GR_OP_UPDATE &&
           (verb == GR_VERB_DELETE || verb == GR_VERB_GETDEL || expires);
}

bool gr_degraded_lacks_owners(const struct gr_result *read)
{
    return read->degraded || read->primaries < read->needed;
}

// The previous release would let a marker hide later increments.
bool gr_degraded_marks(const struct gr_node *node, const struct gr_decision *d)
{
    return d->lacks_owners && d->request->op == GR_OP_UPDATE &&
           d->request->verb == GR_VERB_DELETE && !d->conditional && !d->request->is_rewritten &&
           node->config.spoken >= GR_SPOKEN_TERMS;
}

// degraded-2.
static bool misses(const struct gr_node *node, const struct gr_decision *d)
{
    const struct gr_request *request = d->request;
    if (!gr_degraded_is_safe(request) || d->result.err != GR_OK || gr_degraded_marks(node, d))
        return false;
    return request->verb == GR_VERB_REMOVE ? d->result.integer < request->scope.count
                                           : !d->result.existed && d->result.integer == 0;
}

bool gr_degraded_needs_no_owner(const struct gr_request *request)
{
    enum gr_verb verb = request->verb;
    bool adds = verb == GR_VERB_INSERT && !gr_update_has_condition(request) &&
                request->scope.type != GR_TYPE_LIST;
    bool has_no_reply = verb == GR_VERB_LOCK || verb == GR_VERB_LOAD || verb == GR_VERB_PURGE;
    return request->op == GR_OP_UPDATE &&
           (adds || verb == GR_VERB_RAISE || has_no_reply || gr_update_is_plain(request));
}

// degraded-4. A TTL update that changes nothing may have missed the key or its TTL.
static bool invents(const struct gr_decision *d)
{
    const struct gr_request *request = d->request;
    bool sets_ttl = request->op == GR_OP_UPDATE && d->result.written &&
                    (request->verb == GR_VERB_EXPIRE || request->verb == GR_VERB_PERSIST);
    return d->is_blind && !gr_degraded_needs_no_owner(request) && !sets_ttl;
}

void gr_degraded_refuse(struct gr_decision *d)
{
    d->delta = GR_RECORD_NOTHING;
    d->result =
        (struct gr_result){.outcome = GR_REJECTED, .err = GR_ERR_READ_QUORUM, .now = d->now};
}

void gr_degraded_check(const struct gr_node *node, struct gr_decision *d)
{
    if ((d->is_ownerless && gr_degraded_deletes(d)) ||
        (!node->config.is_available && (d->is_ownerless ? invents(d) : misses(node, d))))
        gr_degraded_refuse(d);
    d->result.degraded = !d->is_ownerless;
}
