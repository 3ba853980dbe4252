// Plans a commit under terms: which keys share a proposal, and which partitions are confirmed first.
//
//   commit_parts-1  Each key that an agreed transaction has locked in a partition is one part, also a key that it has
//       only read. The parts are sent together, and the coordinator waits for all of them. Their locks must all be from
//       the present term. Their writes go into one proposal, and share its outcome.
//   commit_parts-2  The replicas get the source of a move after the other writes of its proposal (delivery-1, commit-6).
//       A group shares a commit of strict keys only if they are all in one proposal.
//   commit_parts-3  Changes that are too large for one proposal are written key by key, after a round. With strict
//       keys the commit is refused before any key is sent. So is that of a group, whose units then run alone.
//   commit_parts-4  A partition that a transaction has only read confirms its term with a round, before any write is
//       sent. Its locks then still held after the last grant elsewhere. So does each partition of a conditional
//       transaction whose changes do not share one outcome, because it may have checked a key that it changes. A
//       transaction in one partition needs no round if its grants were confirmed.
//   commit_parts-5  Only the coordinator expires a strict key (execute-8), so a transaction sees it as it was at the
//       grant. A group restarts instead, because some of its units may have begun after the expiry.
//   commit_parts-6  A plain read need not follow the writes that it has seen (commit-4). One key confirms each of its
//       partitions, and one message releases all its locks at a coordinator. Their writers thus wait less.
//   commit_parts-7  If all changes are agreed, a commit record joins those of several partitions (commit_atomic-1). A
//       group needs none unless one unit spans two. A pop always has one, because its element is lost without a reply.
//
// Owns: nothing.
#include "core/command/transaction.h"
#include "core/data/draft.h"
#include "core/strict/strict.h"

void gr_parts_on_grant(struct gr_node *node, struct gr_transaction *tx, struct gr_used_key *key,
    const struct gr_lock_grant *grant)
{
    bool is_first = !key->locked, is_strict = grant->mode == GR_MODE_STRICT;
    key->mode = grant->mode;
    key->term = is_first ? grant->term : key->term; // locks-2
    key->wants_majority = gr_mode_wants_majority(node, grant->mode,
        &(struct gr_request){
            .r = key->r, .pr = key->pr, .w = key->w, .must_agree = key->must_agree});
    key->has_majority = grant->has_majority && (is_first || key->has_majority);
    key->anyhow &= !is_strict;
    if (grant->keeps_value)
        key->kept_bytes = grant->kept_bytes;
    tx->has_terms |= grant->term != 0;
    tx->has_strict |= is_strict;
    tx->is_unconfirmed |= !grant->is_confirmed;
    if (is_first) {
        key->granted = grant->now;
        key->expires.ms =
            is_strict ? gr_value_of(&node->scratch, &grant->state, grant->now).expires.ms : 0;
    }
    bool spans = tx->has_strict && tx->key[0]->term != key->term; // commit_parts-2
    if (tx->units > 0 && (spans || (key->wants_majority && !key->has_majority)))
        gr_transaction_restart_alone(node, tx);
}

// commit_parts-5.
struct gr_wall gr_parts_time_of_due(
    struct gr_node *node, struct gr_transaction *tx, const struct gr_used_key *key)
{
    if (tx->units > 0)
        gr_transaction_restart_alone(node, tx);
    return key->granted;
}

// What the transaction has in one partition.
struct locked_partition {
    struct gr_used_key *first; // NULL: the slot is free
    struct gr_used_key *parts; // the first one of its proposal
    uint32_t partition, keys, agreed;
    size_t weight, value_bytes;
    bool has_strict, has_changes;
};

struct plan {
    struct locked_partition *slot;
    uint32_t mask;
};

static struct locked_partition *find(
    const struct gr_node *node, const struct plan *plan, const struct gr_used_key *key)
{
    uint32_t partition = gr_ring_partition(node->ring, key->key.slot), at = partition & plan->mask;
    while (plan->slot[at].first != NULL && plan->slot[at].partition != partition)
        at = (at + 1) & plan->mask;
    plan->slot[at].partition = partition;
    return &plan->slot[at];
}

static bool has_term(const struct gr_used_key *key)
{
    return key->locked && key->term != 0;
}

static bool is_agreed(const struct gr_transaction *tx, const struct gr_used_key *key)
{
    return has_term(key) && key->in_dirty.in && key->has_majority &&
           (tx->class.is_agreed || key->mode == GR_MODE_STRICT);
}

// False: a lock has been lost (locks-2).
static bool add_key(
    struct locked_partition *locked, const struct gr_transaction *tx, struct gr_used_key *key)
{
    locked->first = locked->first != NULL ? locked->first : key;
    locked->keys++;
    locked->has_changes |= key->in_dirty.in;
    if (is_agreed(tx, key)) {
        const struct gr_record *draft = &key->copy.draft.record;
        size_t kept_bytes = gr_record_complete(draft) ? 0 : key->kept_bytes;
        locked->agreed++;
        locked->weight += gr_strict_weight(&key->key, draft) + kept_bytes;
        locked->value_bytes = gr_strict_value_bytes(draft) + kept_bytes;
        locked->has_strict |= key->mode == GR_MODE_STRICT;
    }
    return locked->first->term == key->term;
}

// Appends the key to the parts that begin with *first, or makes it the first.
static void link_part(struct gr_used_key **first, struct gr_used_key *key)
{
    *first = *first != NULL ? *first : key;
    key->next_part = *first;
    if (*first != key)
        (*first)->last_part->next_part = key;
    (*first)->last_part = key;
}

// commit_parts-2.
static void link_changes(
    const struct gr_node *node, struct gr_transaction *tx, const struct plan *plan)
{
    for (struct gr_list_node *at = tx->dirty.first; at != NULL; at = at->after) {
        struct gr_used_key *key = GR_CONTAINER(at, struct gr_used_key, in_dirty);
        struct locked_partition *locked = is_agreed(tx, key) ? find(node, plan, key) : NULL;
        if (locked != NULL && locked->agreed > 0) {
            const struct gr_used_key *previous =
                locked->parts != NULL ? locked->parts->last_part : NULL;
            key->follows = previous != NULL && key->last && !previous->last;
            link_part(&locked->parts, key);
        }
    }
}

// commit_parts-7. All changes are agreed and linked, and are in that many partitions.
static void plan_one_outcome(
    struct gr_node *node, struct gr_transaction *tx, const struct plan *plan, uint32_t changed)
{
    const struct gr_used_key *first = NULL;
    for (struct gr_list_node *at = tx->dirty.first; at != NULL && first == NULL; at = at->after)
        if (!gr_record_empty(&GR_CONTAINER(at, struct gr_used_key, in_dirty)->copy.draft.record))
            first = GR_CONTAINER(at, struct gr_used_key, in_dirty);
    bool spans = changed > 1 && (tx->units == 0 || tx->class.spans);
    struct gr_atomic *atomic = &tx->atomic;
    atomic->is_on =
        first != NULL && (spans || tx->class.has_popped) && GR_RULE(node, COMMITS_SEPARATE);
    if (changed > 1 && !atomic->is_on)
        return;
    atomic->is_whole = !tx->wrote;
    uint32_t *other = changed > 1 ? gr_arena_array(&tx->call.arena, uint32_t, changed - 1) : NULL;
    if (atomic->is_on) {
        gr_call_account(node, &tx->call);
        atomic->coordinator = first->coordinator;
        atomic->commit = (struct gr_commit){.id = {node->config.run, gr_node_hybrid(node, 0)},
            .transaction = tx->call.id,
            .primary = gr_ring_partition(node->ring, first->key.slot),
            .other = other};
    }
    for (struct locked_partition *locked = plan->slot; locked <= plan->slot + plan->mask;
        locked++) {
        if (!locked->has_changes)
            continue;
        locked->first->confirms = locked->first->only_confirms = false;
        if (other == NULL || locked->partition == atomic->commit.primary)
            continue;
        locked->parts->confirms = locked->parts->prepares = true;
        other[atomic->commit.other_count++] = locked->partition;
    }
}

enum gr_err gr_parts_plan(struct gr_node *node, struct gr_transaction *tx)
{
    uint32_t slots = 2;
    while (slots < 2 * GR_MIN(tx->key_count, node->ring->partitions))
        slots *= 2;
    struct plan plan = {gr_arena_take_zero(&node->scratch, slots * sizeof *plan.slot), slots - 1};
    for (uint32_t i = 0; i < tx->key_count; i++) {
        struct gr_used_key *key = tx->key[i];
        key->next_part = key->last_part = NULL;
        key->confirms = key->only_confirms = key->follows = key->prepares = false;
        if (has_term(key) && !add_key(find(node, &plan, key), tx, key))
            return GR_ERR_RESTART;
    }
    bool checks_first =
        (tx->class.is_conditional || tx->has_strict) && node->config.spoken >= GR_SPOKEN_TERMS;
    uint32_t agreed = 0, changed = 0;
    for (struct locked_partition *locked = plan.slot; locked < plan.slot + slots; locked++) {
        if (locked->first == NULL)
            continue;
        bool fits =
            gr_strict_fits(node, locked->weight, locked->agreed == 1 ? locked->value_bytes : 0);
        if (!fits && (locked->has_strict || tx->units > 1)) // commit_parts-3
            return GR_ERR_LIMIT_STRICT;
        locked->agreed = fits ? locked->agreed : 0;
        agreed += locked->agreed;
        changed += locked->has_changes;
        bool spans = locked->keys < tx->key_count;
        locked->first->confirms = // commit_parts-4
            !fits || (locked->has_changes ? spans && checks_first : spans || tx->is_unconfirmed);
        locked->first->only_confirms = locked->has_changes || tx->tag.is_plain_read;
    }
    link_changes(node, tx, &plan);
    if (agreed > 0 && agreed == tx->dirty.count && gr_node_uses_terms(node))
        plan_one_outcome(node, tx, &plan, changed);
    for (uint32_t i = 0; i < tx->key_count && !tx->tag.is_plain_read; i++) {
        struct gr_used_key *key = tx->key[i];
        struct locked_partition *locked =
            has_term(key) && !key->in_dirty.in ? find(node, &plan, key) : NULL;
        if (locked != NULL &&
            (locked->parts != NULL || (!locked->has_changes && locked->first->confirms)))
            link_part(&locked->parts, key);
    }
    return GR_OK;
}
