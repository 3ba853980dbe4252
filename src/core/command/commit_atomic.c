// Makes a commit all or nothing across partitions, and its outcome certain through a failover.
//
// commit.c sends the keys, strict/commits.c keeps what the partitions agree on, and resolve.c takes over after a failure.
//
//   commit_atomic-1  The first changed partition is the primary. The other changed ones agree on their drafts as prepared
//       writes, while those that were only read confirm their terms. The primary then agrees on its writes and a commit
//       record, which decides the outcome. Finally the others apply their drafts, and the record is dropped.
//   commit_atomic-2  Prepared keys stay locked until they are applied, so nobody sees half of a commit on a healthy cluster.
//       The reply follows all writes.
//   commit_atomic-3  If the primary has certainly not agreed, the commit is rejected. If it may have, it is asked
//       (resolve-2). The outcome is unknown only if a partition has no majority.
//
// Owns: tx->atomic. The list of partitions is in the arena of the transaction's call.
#include "core/command/transaction.h"
#include "core/strict/strict.h"

void gr_atomic_mark(
    const struct gr_transaction *tx, struct gr_used_key *key, struct gr_command *command)
{
    command->commit = &tx->atomic.commit;
    if (tx->phase == GR_PHASE_APPLIES) {
        command->step = GR_STEP_APPLY;
        key->is_prepared = false;
        return;
    }
    bool writes = !gr_record_empty(&command->draft);
    command->step = tx->phase == GR_PHASE_CONFIRMS ? GR_STEP_PREPARE : GR_STEP_RECORD;
    key->is_prepared = writes && command->step == GR_STEP_PREPARE;
    command->keeps_lock |= key->is_prepared; // commit_atomic-2
    if (writes)
        key->outcome = GR_INDETERMINATE;
}

// commit_atomic-3.
bool gr_atomic_takes_result(struct gr_transaction *tx, const struct gr_result *result)
{
    struct gr_atomic *atomic = &tx->atomic;
    bool prepares = tx->phase == GR_PHASE_CONFIRMS, is_refused = result->outcome == GR_REJECTED;
    if (result->err == GR_OK) {
        atomic->is_decided |= !prepares;
        return prepares;
    }
    if (!prepares && (!is_refused || tx->phase == GR_PHASE_APPLIES))
        atomic->is_unclear = true;
    else if (tx->error.err == GR_OK)
        tx->error = (struct gr_result){.outcome = GR_REJECTED,
            .err = is_refused && result->err != GR_ERR_TIMEOUT ? result->err : GR_ERR_RESTART};
    return true;
}

// A majority of the owners has the writes that no coordinator has reported.
static void note_majorities(struct gr_node *node, struct gr_transaction *tx)
{
    uint8_t majority = (node->ring->n / 2) + 1;
    tx->primaries = GR_MIN(tx->primaries, majority);
    for (uint32_t i = 0; i < tx->key_count; i++) {
        struct gr_used_key *key = tx->key[i];
        if (key->write == 0 || key->outcome != GR_INDETERMINATE)
            continue;
        struct gr_command command = gr_transaction_command(tx, key, GR_COMMAND_COMMIT);
        gr_commit_acked(node, tx->call.id, key->write, majority, majority);
        if (gr_majority_suffices(node, &command, majority))
            key->outcome = GR_DONE;
        else
            tx->error =
                (struct gr_result){.outcome = GR_INDETERMINATE, .err = GR_ERR_STRICT_UNKNOWN};
    }
}

static void on_resolved(
    struct gr_node *node, const struct gr_asker *asker, const struct gr_result *result, bool)
{
    struct gr_transaction *tx = gr_call_find(node, GR_CALL_TRANSACTION, asker->call);
    gr_assert(tx != nullptr && tx->in_flight == 1);
    tx->in_flight = 0;
    tx->atomic.is_on = false;
    tx->wrote |= result->integer != GR_COMMIT_ABORTED;
    if (result->integer == GR_COMMIT_DONE)
        note_majorities(node, tx);
    else if (result->integer == GR_COMMIT_ABORTED)
        tx->error = (struct gr_result){.outcome = GR_REJECTED, .err = GR_ERR_RESTART};
    else
        tx->error = (struct gr_result){.outcome = GR_INDETERMINATE, .err = GR_ERR_STRICT_UNKNOWN};
    for (uint32_t i = 0; i < tx->key_count && node->stamps != nullptr; i++)
        if (tx->key[i]->write != 0)
            gr_stamps_key(node, tx->key[i]->key.hash); // stamps-1
    if (tx->round == GR_ROUND_RELEASE) {
        gr_transaction_unlock_all(node, tx);
        for (uint32_t i = 0; i < tx->key_count; i++)
            tx->key[i]->locked = false;
    }
    gr_transaction_wake(node, tx);
}

// commit_atomic-1, commit_atomic-3.
bool gr_atomic_go_on(struct gr_node *node, struct gr_transaction *tx)
{
    struct gr_atomic *atomic = &tx->atomic;
    gr_assert(atomic->is_on && tx->in_flight == 0);
    bool has_failed = atomic->is_unclear || tx->error.err != GR_OK;
    atomic->is_on = !has_failed && tx->phase != GR_PHASE_APPLIES;
    if (!has_failed) {
        gr_assert(atomic->is_decided);
        if (!atomic->is_on)
            gr_resolve_forget(node, atomic->coordinator, &atomic->commit, true);
        tx->phase = atomic->is_on ? GR_PHASE_APPLIES : GR_PHASE_WRITES_LAST;
        tx->next_key = 0;
        return true;
    }
    if (!atomic->is_unclear && !atomic->is_decided) {
        gr_resolve_start(node, &(struct gr_asker){}, &atomic->commit, GR_COMMIT_ABORTED);
        return false;
    }
    tx->error = (struct gr_result){};
    tx->in_flight = 1;
    tx->phase = GR_PHASE_WRITES_LAST; // No key is sent meanwhile.
    atomic->is_on = true;
    struct gr_asker asker = {.kind = GR_ASKER_HERE, .told = on_resolved, .call = tx->call.id};
    gr_resolve_start(
        node, &asker, &atomic->commit, atomic->is_decided ? GR_COMMIT_DONE : GR_COMMIT_OPEN);
    return false;
}
