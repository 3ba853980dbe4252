// Commits a transaction: one write for each changed key, at that key's coordinator (§4.5).
//
// The agreed keys of one partition are written together (commit_parts.c), and a commit record joins several partitions
// (commit_atomic.c). Any other key is written on its own, so a failure can leave some of those written and others not.
// A round commits the changes so far. Most transactions have one round, at their end.
//
//   commit-1  A round begins only when all locks have been granted. No lock is released earlier.
//   commit-2  A round succeeds if all its writes reach W. If it fails and the transaction has certainly
//       written nothing, the transaction is rejected. Otherwise its outcome is INDETERMINATE.
//   commit-3  After a failure the other keys are still written, unless nothing has been written yet.
//   commit-4  A releasing round also visits the keys that did not change, so that the transaction's
//       reply follows the writes that it has read (lock-4). A transaction without writes restarts
//       if it has lost such a lock.
//   commit-5  The transaction's acknowledgement counts are the lowest among its writes.
//   commit-6  The source of a move (`last`) is written only after all other keys have reached W. A
//       failed commit can then leave the data under both keys, but never under neither.
//   commit-7  A large commit of a script yields to other clients. After FIRST_BURST keys it sends
//       BURST keys per PACE_NS, until no request has arrived at this node for IDLE_NS.
//   commit-8  In a group, a unit is done if all changes that it has made or seen are written. It is rejected
//       if none of them can be, and if the same holds for every other unit that has used them.
//
// Owns: nothing. Limits: WINDOW keys and WINDOW_BYTES in flight.
#include "core/command/transaction.h"
#include "core/data/draft.h"

enum {
    WINDOW = 256,
    WINDOW_BYTES = 8 << 20,
    FIRST_BURST = 32,
    BURST = 3,
    PACE_NS = 1000000,
    IDLE_NS = 2000000
};

// commit-6.
static void move_sources_last(struct gr_transaction *tx)
{
    struct gr_list_node *link = tx->dirty.first;
    for (uint32_t left = tx->dirty.count; link != NULL && left > 0; left--) {
        struct gr_used_key *key = GR_CONTAINER(link, struct gr_used_key, in_dirty);
        link = link->after;
        if (key->last) {
            gr_list_remove(&tx->dirty, &key->in_dirty);
            gr_list_append(&tx->dirty, &key->in_dirty);
        }
    }
}

// commit-6. All parts of a proposal are written last if one of them is.
static void delay_parts_of_sources(struct gr_transaction *tx)
{
    for (uint32_t i = 0; i < tx->key_count; i++) {
        struct gr_used_key *first = tx->key[i], *part = first;
        bool has_source = false;
        for (; first->last_part != NULL && (part = part->next_part) != first;)
            has_source |= part->last && part->in_dirty.in;
        for (; has_source && (part = part->next_part) != first;)
            part->last = first->last = true;
    }
    move_sources_last(tx);
}

enum gr_err gr_commit_begin(struct gr_node *node, struct gr_transaction *tx, enum gr_round round)
{
    gr_assert(tx->loading == 0 && tx->round == GR_ROUND_NONE && tx->in_flight == 0); // commit-1
    move_sources_last(tx);
    tx->atomic = (struct gr_atomic){0};
    enum gr_err err = tx->has_terms ? gr_parts_plan(node, tx) : GR_OK;
    if (err != GR_OK)
        return err;
    if (tx->has_terms && tx->dirty.count > 1)
        delay_parts_of_sources(tx);
    gr_moves_on_write(node, tx);
    tx->round = round;
    tx->phase = tx->has_terms ? GR_PHASE_CONFIRMS : GR_PHASE_WRITES;
    tx->next_key = 0;
    tx->burst = FIRST_BURST * GR_MAX(tx->units, 1U);
    node->executing++;
    return GR_OK;
}

static void on_committed(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_result *result, bool settled)
{
    (void)settled;
    struct gr_transaction *tx = gr_call_find(node, GR_CALL_TRANSACTION, asker->call);
    gr_assert(tx != NULL && asker->ticket < tx->key_count && tx->in_flight > 0);
    struct gr_used_key *key = tx->key[asker->ticket];
    if (node->stamps != NULL && key->write != 0)
        gr_stamps_key(node, key->key.hash); // stamps-1
    tx->in_flight--;
    tx->bytes_in_flight -= key->write_bytes;
    if (result->err != GR_OK)
        key->locked = true; // it may be, so it is released at the end
    if (key->write == 0) {
        tx->lost |= result->err != GR_OK;
    } else if (tx->atomic.is_on && gr_atomic_takes_result(tx, result)) {
        // The outcome is that of the record.
    } else if (key->only_purges && result->err != GR_OK) { // exceptions-6
        bool persists = gr_err_info(result->err)->class == GR_CLASS_OURS;
        key->outcome = GR_REJECTED;
        if (tx->error.err == GR_OK)
            tx->error = (struct gr_result){
                .outcome = GR_REJECTED, .err = persists ? result->err : GR_ERR_RESTART};
    } else {
        tx->wrote |= result->outcome != GR_REJECTED && !key->only_purges;
        key->outcome = result->outcome;
        tx->primaries = GR_MIN(tx->primaries, result->primaries);
        gr_commit_acked(node, tx->call.id, key->write, result->acks, result->durable);
        if (result->err != GR_OK && tx->error.err == GR_OK)
            tx->error = (struct gr_result){.outcome = result->outcome,
                .err = result->err,
                .acks = result->acks,
                .needed = result->needed,
                .quorum = result->quorum,
                .reached = result->reached,
                .primaries = result->primaries};
    }
    gr_transaction_wake(node, tx);
}

// sums-1. The result is in node->scratch, unless it is wide.
static struct gr_record draft_of(struct gr_node *node, struct gr_used_key *key)
{
    struct gr_record draft = key->copy.draft.record;
    if (key->counted.type == GR_TYPE_NONE)
        return gr_kept_value_omit(node, key, &draft);
    if (key->next_part != NULL)
        draft = gr_sums_write(
            node, &key->counted, &draft, gr_draft_dot(key->copy.changes + 1), key->id);
    else
        draft = gr_sums_add_shares(node, &key->counted, &draft);
    return gr_node_is_wide(node, &draft) ? gr_record_copy(&key->copy.arena, &draft, false) : draft;
}

// commit_parts-3, commit_parts-4. The key's own commit follows.
static void confirm_only(struct gr_node *node, struct gr_transaction *tx, struct gr_used_key *key)
{
    struct gr_command command = gr_transaction_command(tx, key, GR_COMMAND_COMMIT);
    command.parts = 1;
    command.confirms = command.keeps_lock = true;
    key->write = key->write_bytes = 0;
    tx->in_flight++;
    struct gr_asker asker = {
        .kind = GR_ASKER_HERE, .told = on_committed, .call = tx->call.id, .ticket = key->index};
    gr_route_start(node, &asker, &command, key->coordinator, NULL);
}

static void send_part(struct gr_node *node, struct gr_transaction *tx, struct gr_used_key *key,
    uint32_t parts, bool is_preparing)
{
    struct gr_command command = gr_transaction_command(tx, key, GR_COMMAND_COMMIT);
    command.parts = parts;
    command.draft = draft_of(node, key);
    command.follows = key->follows && node->config.spoken >= GR_SPOKEN_TERMS;
    command.counts = key->counts;
    command.time_us = gr_transaction_time(node);
    command.degraded = key->is_degraded;
    command.keeps_lock = tx->round == GR_ROUND_KEEP || key->guards_scans;
    command.confirms = tx->phase == GR_PHASE_CONFIRMS && node->config.spoken >= GR_SPOKEN_TERMS;
    command.request.id = key->id;
    if (!key->is_prepared)
        key->write = key->in_dirty.in ? gr_commit_add_write(node, tx) : 0;
    command.request.ticket = key->write;
    if (tx->atomic.is_on && (tx->phase != GR_PHASE_CONFIRMS || is_preparing))
        gr_atomic_mark(tx, key, &command);
    key->write_bytes = gr_command_bytes(&command);
    struct gr_shared *shared = gr_node_is_wide(node, &command.draft)
                                   ? gr_wide_write_share(&key->copy.arena, &command.draft)
                                   : NULL;
    key->locked = command.keeps_lock;
    key->has_digest &= key->write == 0; // transaction-8
    tx->in_flight++;
    tx->bytes_in_flight += key->write_bytes;
    struct gr_asker asker = {
        .kind = GR_ASKER_HERE, .told = on_committed, .call = tx->call.id, .ticket = key->index};
    if (shared != NULL) // the route counts its memory now
        gr_transaction_account(node, tx, key);
    gr_route_start(node, &asker, &command, key->coordinator, NULL);
    gr_transaction_drop_copy(node, tx, key);
    if (shared != NULL)
        gr_shared_release(shared);
}

// commit_parts-1. The key is sent with its other parts. Protocol 8 expects every strict key as a part.
static void send_key(struct gr_node *node, struct gr_transaction *tx, struct gr_used_key *key)
{
    gr_assert(tx->error.err == GR_OK || tx->wrote); // commit-3
    gr_assert(key->in_dirty.in || key->confirms ||
              (key->locked && tx->round == GR_ROUND_RELEASE)); // commit-4
    if (tx->phase == GR_PHASE_CONFIRMS && (key->last_part == NULL || key->only_confirms)) {
        confirm_only(node, tx, key);
        return;
    }
    if (key->last_part == NULL) {
        send_part(node, tx, key, key->mode == GR_MODE_STRICT, false);
        return;
    }
    uint32_t parts = 1;
    for (const struct gr_used_key *other = key->next_part; other != key; other = other->next_part)
        parts++;
    key->last_part = NULL;
    bool is_preparing = key->prepares;
    for (uint32_t i = 0; i < parts; i++, key = key->next_part)
        send_part(node, tx, key, parts, is_preparing);
}

// commit_atomic-1. The prepared keys of that circle are the parts.
static void send_prepared(
    struct gr_node *node, struct gr_transaction *tx, struct gr_used_key *first)
{
    uint32_t parts = first->is_prepared;
    for (const struct gr_used_key *key = first->next_part; key != first; key = key->next_part)
        parts += key->is_prepared;
    struct gr_used_key *key = first;
    for (uint32_t left = parts; left > 0; key = key->next_part) {
        if (!key->is_prepared)
            continue;
        left--;
        send_part(node, tx, key, parts, false);
    }
}

// commit_parts-4. NULL: there is none for now. The phase ends when all have been answered.
static struct gr_used_key *next_to_confirm(struct gr_transaction *tx)
{
    while (tx->next_key < tx->key_count && !tx->lost) {
        struct gr_used_key *key = tx->key[tx->next_key++];
        if (key->confirms)
            return key;
    }
    if (tx->lost) {
        tx->error = (struct gr_result){.outcome = GR_REJECTED, .err = GR_ERR_RESTART};
    } else if (tx->in_flight == 0) {
        tx->phase = GR_PHASE_WRITES;
        tx->next_key = 0;
    }
    return NULL;
}

// NULL: there is none for now.
static struct gr_used_key *next_key(const struct gr_node *node, struct gr_transaction *tx)
{
    bool failed = tx->error.err != GR_OK;
    if (tx->in_flight >= WINDOW || tx->bytes_in_flight >= WINDOW_BYTES ||
        (failed && (!tx->wrote || tx->atomic.is_on))) // commit-3
        return NULL;
    struct gr_used_key *confirmed = tx->phase == GR_PHASE_CONFIRMS ? next_to_confirm(tx) : NULL;
    if (tx->phase == GR_PHASE_CONFIRMS)
        return confirmed;
    if (tx->dirty.first != NULL) {
        struct gr_used_key *key = GR_CONTAINER(tx->dirty.first, struct gr_used_key, in_dirty);
        bool waits =
            key->last && tx->phase == GR_PHASE_WRITES && GR_RULE(node, SOURCE_FIRST); // commit-6
        if (waits && (tx->in_flight > 0 || failed))
            return NULL;
        tx->phase = waits ? GR_PHASE_WRITES_LAST : tx->phase;
        return key;
    }
    while (tx->phase == GR_PHASE_APPLIES && tx->atomic.is_on && tx->next_key < tx->key_count)
        if (tx->key[tx->next_key++]->prepares)
            return tx->key[tx->next_key - 1];
    while (tx->round == GR_ROUND_RELEASE && !failed && !tx->atomic.is_on &&
           tx->next_key < tx->key_count) { // commit-4
        struct gr_used_key *key = tx->key[tx->next_key++];
        if (key->locked && !key->guards_scans && !(tx->tag.is_plain_read && key->term != 0))
            return key;
    }
    return NULL;
}

// commit-2, commit-4.
static void judge(const struct gr_node *node, struct gr_transaction *tx)
{
    bool wrote = tx->wrote && GR_RULE(node, RESTART_WRITTEN);
    if (tx->error.err != GR_OK && tx->wrote && !wrote)
        tx->error = (struct gr_result){.outcome = GR_REJECTED, .err = GR_ERR_RESTART};
    if (tx->error.err != GR_OK && wrote &&
        (tx->error.outcome == GR_REJECTED || (tx->write_count > 1 && !tx->atomic.is_whole)))
        tx->failure = (struct gr_result){.outcome = GR_INDETERMINATE, .err = GR_ERR_PARTIAL_COMMIT};
    else if (tx->error.err != GR_OK)
        tx->failure = tx->error;
    else if (tx->lost && !tx->wrote)
        tx->failure = (struct gr_result){.outcome = GR_REJECTED, .err = GR_ERR_RESTART};
}

// commit-7. True: the transaction's timer is set.
static bool pauses(struct gr_node *node, struct gr_transaction *tx)
{
    if (tx->burst > 0 || !tx->paced || node->now.ns - node->requested.ns >= IDLE_NS)
        return false;
    if (!gr_instant_reached(node->now, tx->burst_at)) {
        gr_timer_set(&node->timers, &tx->call.timer, tx->burst_at);
        return true;
    }
    tx->burst = BURST;
    tx->burst_at = gr_instant_after(node->now, (struct gr_span){PACE_NS});
    return false;
}

bool gr_commit_go_on(struct gr_node *node, struct gr_transaction *tx)
{
    gr_assert(tx->round != GR_ROUND_NONE);
    for (;;) {
        if (pauses(node, tx))
            return false;
        struct gr_used_key *key = next_key(node, tx);
        if (key == NULL && !(tx->atomic.is_on && tx->in_flight == 0 && gr_atomic_go_on(node, tx)))
            break;
        if (key == NULL)
            continue;
        tx->burst -= tx->burst > 0;
        (tx->phase == GR_PHASE_APPLIES ? send_prepared : send_key)(node, tx, key);
    }
    if (tx->in_flight > 0)
        return false;
    judge(node, tx);
    tx->round = GR_ROUND_NONE;
    node->executing--;
    return true;
}

static bool is_unwritten(const struct gr_used_key *key)
{
    return key->in_dirty.in || (key->write != 0 && key->outcome == GR_REJECTED);
}

struct gr_unit_outcomes gr_commit_outcomes(
    const struct gr_node *node, const struct gr_transaction *tx)
{
    gr_assert(tx->units > 0 && tx->in_flight == 0 && tx->wrote); // commit-8
    uint64_t failed = 0, visible = 0;
    struct gr_acks least = {node->ring->n, node->ring->n};
    for (uint32_t i = 0; i < tx->key_count; i++) {
        const struct gr_used_key *key = tx->key[i];
        if (is_unwritten(key) || key->outcome != GR_DONE) {
            failed |= key->units;
        } else if (key->write != 0) {
            least.acks = GR_MIN(least.acks, tx->write[key->write - 1].acks);
            least.durable = GR_MIN(least.durable, tx->write[key->write - 1].durable);
        }
        if (key->write != 0 && !is_unwritten(key))
            visible |= key->units;
    }
    for (uint64_t known = 0; known != visible;) {
        known = visible;
        for (uint32_t i = 0; i < tx->key_count; i++)
            if (is_unwritten(tx->key[i]) && (tx->key[i]->units & visible) != 0)
                visible |= tx->key[i]->units;
    }
    return (struct gr_unit_outcomes){~failed, failed & ~visible, least.acks, least.durable};
}
