// Decides which commands may act on a degraded read (get_degraded.c), or on hints alone (§4.6).
//
//   degraded-1  Deletes, removals of named elements and unconditional TTL updates may. They write with the
//       context of what they have read, so a newer version on an unreachable owner survives.
//   degraded-2  Such a command is refused if it does not find what it names. The owner may have missed that
//       write, and a logout would be dropped.
//   degraded-3  `conditional = available` lifts that refusal, and admits every other command except the restore of a backup and a removal by rank.
//   degraded-4  A delete is refused without an owner's answer. It would remove only the hinted value, and
//       the older one would return. A transaction can still delete a key that it has changed.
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
    if (request->op == GR_OP_GET || request->verb == GR_VERB_LOAD || gr_degraded_is_safe(request))
        return true;
    return node->config.is_available &&
           (request->verb != GR_VERB_RESTORE || request->transaction.number != 0) &&
           !removes_by_rank(request);
}

static bool deletes(const struct gr_decision *d)
{
    const struct gr_request *request = d->request;
    enum gr_verb verb = request->verb;
    bool expires = (verb == GR_VERB_EXPIRE || verb == GR_VERB_GETEX) && request->expires.ms != 0 &&
                   request->expires.ms <= d->now.ms;
    return request->op == GR_OP_UPDATE &&
           (verb == GR_VERB_DELETE || verb == GR_VERB_GETDEL || expires);
}

// degraded-2.
static bool misses(const struct gr_decision *d)
{
    const struct gr_request *request = d->request;
    if (!gr_degraded_is_safe(request) || d->result.err != GR_OK)
        return false;
    return request->verb == GR_VERB_REMOVE ? d->result.integer < request->scope.count
                                           : !d->result.existed && d->result.integer == 0;
}

void gr_degraded_check(const struct gr_node *node, struct gr_decision *d, bool is_ownerless)
{
    bool refuses = is_ownerless ? deletes(d) : !node->config.is_available && misses(d);
    if (refuses) {
        d->delta = GR_RECORD_NOTHING;
        d->result =
            (struct gr_result){.outcome = GR_REJECTED, .err = GR_ERR_READ_QUORUM, .now = d->now};
    }
    d->result.degraded = !is_ownerless;
}
