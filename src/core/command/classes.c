// Tells conditional commands and transactions, which a majority must agree on, from merged ones.
//
//   classes-1  Additions, increments, restores and the commands of degraded-1 are merged. All other commands are
//       conditional. Nothing is agreed with a quorum below a majority, under `w local`, or with
//       `conditional = available`, except on strict keys and for idempotency tokens. A request that was agreed
//       when it arrived stays so, even if N rises.
//   classes-2  A string that was written on a condition is a guard, such as a lock. Extending its TTL is
//       conditional, because the majority may otherwise grant it again.
//   classes-3  A transaction is conditional if it writes after a read, or has a conditional step. A trim or a TTL
//       update of a key that it has changed is no such step. If one of its keys lacks a majority, it restarts, and then
//       needs one from its first step. A merged transaction is agreed where it has majorities, unless it changes one key
//       and, in a script, makes only one change besides the TTL.
//   classes-4  A transaction that changes several keys with both an increment and a decrement is a transfer. It is
//       conditional, because half of it would change the sum.
//
// Owns: the class of a transaction.
#include "core/command/transaction.h"

static bool is_majority(uint8_t quorum, uint8_t n)
{
    return quorum == GR_QUORUM_EACH || (quorum != GR_QUORUM_LOCAL && 2 * quorum > n);
}

// classes-1.
bool gr_class_agrees(const struct gr_node *node, const struct gr_request *request)
{
    uint8_t n = node->ring->n;
    if (request->must_agree)
        return true;
    return !node->config.is_available && node->config.w != GR_QUORUM_LOCAL &&
           is_majority(GR_MAX(request->r, request->pr), n) && is_majority(request->w, n);
}

enum gr_command_mode gr_mode_of(const struct gr_node *node, const struct gr_command *command)
{
    if (gr_patterns_state(&node->patterns, &command->request.key) == GR_PATTERN_STRICT &&
        !(command->peeks && command->kind == GR_COMMAND_RUN) && command->kind != GR_COMMAND_RESOLVE)
        return GR_MODE_STRICT;
    if (!gr_node_uses_terms(node))
        return GR_MODE_CLAIM;
    return gr_class_agrees(node, &command->request) ? GR_MODE_AGREED : GR_MODE_ORDERED;
}

bool gr_mode_wants_majority(
    const struct gr_node *node, enum gr_command_mode mode, const struct gr_request *request)
{
    return mode >= GR_MODE_AGREED || (mode == GR_MODE_FALLBACK && gr_class_agrees(node, request));
}

// classes-1.
bool gr_class_is_conditional(const struct gr_request *request)
{
    return request->op == GR_OP_UPDATE && !gr_decide_only_adds(request) &&
           !gr_degraded_is_safe(request) && request->verb != GR_VERB_RESTORE &&
           request->verb != GR_VERB_LOAD && request->verb != GR_VERB_AWAIT;
}

// classes-2. Increments make it a counter, such as that of a limiter.
bool gr_class_guards(const struct gr_record *seen)
{
    for (uint32_t i = 0; i < seen->count; i++)
        if (seen->sibling[i].share && gr_share_counts(&seen->sibling[i]))
            return false;
    const struct gr_sibling *winner = seen->folder == NULL ? gr_record_winner(seen) : NULL;
    return winner != NULL && (winner->origin.id.number & GR_ORIGIN_CONDITIONAL) &&
           !gr_dot_is_provisional(&winner->dot);
}

static bool updates_ttl(const struct gr_request *request)
{
    return request->verb >= GR_VERB_EXPIRE && request->verb <= GR_VERB_GETEX;
}

// classes-2.
bool gr_class_extends_guard(const struct gr_decision *d)
{
    int64_t before_ms = d->read.value.expires.ms, after_ms = d->result.expires.ms;
    return updates_ttl(d->request) && d->result.written && before_ms != 0 &&
           (after_ms == 0 || after_ms > before_ms) && gr_class_guards(d->seen);
}

// ---- transactions (classes-3) ------------------------------------------------------------------

static bool is_conditional_step(const struct gr_used_key *key, const struct gr_decision *d)
{
    const struct gr_request *request = d->request;
    bool trims = request->verb == GR_VERB_POP && !request->want_old;
    if (key->is_cleared) // degraded-7: the step depends on nothing that was read
        return false;
    if (key->in_dirty.in && (trims || updates_ttl(request)))
        return gr_class_extends_guard(d);
    return gr_class_is_conditional(request) || gr_class_extends_guard(d);
}

bool gr_class_note_step(
    struct gr_transaction *tx, const struct gr_used_key *key, const struct gr_decision *d)
{
    const struct gr_request *request = d->request;
    struct gr_transaction_class *class = &tx->class;
    bool updates = request->op == GR_OP_UPDATE;
    if (!key->wants_majority ||
        (updates && (request->verb == GR_VERB_LOAD || request->verb == GR_VERB_LOCK)))
        return true;
    if (class->unit.number != request->transaction.unit)
        class->unit = (struct gr_unit_class){.number = request->transaction.unit};
    struct gr_unit_class *unit = &class->unit;
    bool is_first_change = unit->changed == NULL, is_own = unit->changed == key;
    bool is_conditional = updates && is_conditional_step(key, d);
    class->lacks_majority |= !key->has_majority;
    class->spans |= unit->term != 0 && unit->term != key->term;
    class->has_popped |= d->result.written && gr_request_takes_elements(request);
    unit->term = key->term;
    if (d->result.written) {
        unit->changes += !updates_ttl(request);
        unit->changed = key;
        unit->has_several |= !is_first_change && !is_own;
        unit->has_raised |= request->verb == GR_VERB_ADD && request->amount > 0;
        unit->has_lowered |= request->verb == GR_VERB_ADD && request->amount < 0;
        class->is_conditional |= is_conditional || unit->has_read ||
                                 (unit->has_several && unit->has_raised && unit->has_lowered);
        class->is_agreed |=
            class->is_conditional || unit->has_several || (request->paced && unit->changes > 1);
    }
    unit->has_read |= is_conditional || (!updates && !is_own);
    return !class->lacks_majority || !(class->is_conditional || is_conditional);
}
