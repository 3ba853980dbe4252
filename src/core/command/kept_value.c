// Keeps a large string at its coordinator during a transaction, so that a TTL update sends no value (§4.5).
//
//   kept_value-1  An exclusive lock of another node's transaction keeps a copy of the first large string that it grants.
//       A replicated write may replace that string in the replica, but not in the lock.
//   kept_value-2  A grant omits the kept value if the step ignores it. A later step that needs it loads the key again.
//       That grant includes the kept string, unless a write has replaced it.
//   kept_value-3  A commit omits the kept value, and the coordinator puts it back into the draft.
//
// Owns: lock->kept, which is part of node->memory.
#include "core/command/transaction.h"

static bool is_one_string(const struct gr_record *record)
{
    return record->count == 1 && record->folder == NULL && !record->sibling->share;
}

// ---- at the coordinator ------------------------------------------------------------------------

void gr_kept_value_grant(struct gr_node *node, struct gr_lock *lock,
    const struct gr_command *command, struct gr_lock_grant *grant)
{
    if (lock->kept.count > 0 && grant->state.folder == NULL) { // kept_value-2
        grant->state = gr_record_merge(&node->scratch, &grant->state, &lock->kept);
    } else if (lock->kept.count == 0 && is_one_string(&grant->state) && // kept_value-1
               grant->state.sibling->value.size >= node->config.kept_value_min && lock->exclusive &&
               lock->owner.member != node->config.self &&
               node->config.spoken >= GR_SPOKEN_KEPT_VALUE) {
        lock->kept = gr_record_copy(&lock->arena, &grant->state, false);
        node->memory += lock->arena.bytes;
    }
    grant->keeps_value = lock->kept.count > 0 && is_one_string(&grant->state) &&
                         gr_dot_equal(&grant->state.sibling->dot, &lock->kept.sibling->dot);
    grant->kept_bytes = grant->keeps_value ? (uint32_t)lock->kept.sibling->value.size : 0;
    if (grant->keeps_value && command->ignores_string)
        grant->state = gr_record_copy(&node->scratch, &grant->state, true);
}

// kept_value-3.
bool gr_kept_value_restore(
    const struct gr_lock *lock, struct gr_arena *arena, struct gr_record *draft)
{
    for (uint32_t i = 0; i < draft->count && lock != NULL && lock->kept.count > 0; i++) {
        struct gr_sibling *sibling = (struct gr_sibling *)&draft->sibling[i];
        if (!sibling->bare || !gr_dot_equal(&sibling->dot, &lock->kept.sibling->dot))
            continue;
        sibling->bare = false;
        sibling->omitted = 0;
        sibling->has_metadata = lock->kept.sibling->has_metadata;
        sibling->value = gr_arena_copy(arena, lock->kept.sibling->value);
    }
    return gr_record_complete(draft);
}

// ---- at the transaction's node -----------------------------------------------------------------

// kept_value-3.
struct gr_record gr_kept_value_omit(
    struct gr_node *node, const struct gr_used_key *key, const struct gr_record *draft)
{
    if (!is_one_string(draft) || !gr_dot_equal(&draft->sibling->dot, &key->kept))
        return *draft;
    gr_probe(&node->probes, GR_PROBE_VALUE_KEPT);
    return gr_record_copy(&node->scratch, draft, true);
}
