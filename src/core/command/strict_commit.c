// Commits the strict keys of a transaction in one partition: all of them, or none.
//
//   strict_commit-1  Each key that the transaction has locked there is one part, also a key that it has only read.
//       The parts are sent together, whatever the order of the commit. The coordinator waits for all of them.
//   strict_commit-2  Their locks must all be from the present term. Their writes go into one proposal, and they
//       share its outcome.
//   strict_commit-3  A group of transactions shares a commit only if all its keys are in one proposal, or none is.
//   strict_commit-4  A commit that is too large for one partition is refused before any key is sent.
//   strict_commit-5  Only the coordinator expires a key (strict_task-2), so a transaction sees it as it was at the grant.
//       A group restarts instead, because some of its units may have begun after the expiry.
//   strict_commit-6  A partition that a transaction has only read confirms its term with a round, before any write is
//       sent. Its locks then still held after the last grant elsewhere. A transaction in one partition needs no round.
//
// Owns: node->strict_commits.
#include "core/command/strict_task.h"
#include "core/command/transaction.h"

// ---- at the transaction's node -----------------------------------------------------------------

void gr_strict_on_grant(struct gr_node *node, struct gr_transaction *tx, struct gr_used_key *key,
    const struct gr_lock_grant *grant, bool is_first)
{
    key->term = grant->term;
    tx->has_strict = true;
    if (grant->term != 0)
        key->anyhow = key->is_shared = false;
    if (is_first) {
        key->granted = grant->now;
        key->expires.ms = grant->term == 0
                              ? 0
                              : gr_value_of(&node->scratch, &grant->state, grant->now).expires.ms;
    }
    if (tx->units > 0 && tx->key[0]->term != key->term) // strict_commit-3
        gr_transaction_restart_alone(node, tx);
}

// strict_commit-5.
struct gr_wall gr_strict_time_of_due(
    struct gr_node *node, struct gr_transaction *tx, const struct gr_used_key *key)
{
    if (tx->units > 0)
        gr_transaction_restart_alone(node, tx);
    return key->granted;
}

// strict_commit-4, strict_commit-6.
static bool check_parts(const struct gr_transaction *tx, struct gr_used_key *first)
{
    size_t weight = 0;
    uint32_t count = 0;
    const struct gr_used_key *key = first;
    do {
        weight += key->in_dirty.in ? gr_strict_weight(&key->key, &key->copy.draft.record) : 0;
        count++;
        key = key->next_part;
    } while (key != first);
    first->confirms = weight == 0 && count < tx->key_count;
    return gr_strict_fits(weight);
}

enum gr_err gr_strict_link_parts(struct gr_node *node, struct gr_transaction *tx)
{
    struct gr_used_key **first =
        gr_arena_take_zero(&node->scratch, node->ring->partitions * sizeof(struct gr_used_key *));
    for (uint32_t i = 0; i < tx->key_count; i++) {
        struct gr_used_key *key = tx->key[i];
        struct gr_used_key **other = &first[gr_ring_partition(node->ring, key->key.slot)];
        key->next_part = NULL;
        key->confirms = false;
        if (!key->locked || key->term == 0)
            continue;
        *other = *other != NULL ? *other : key;
        if ((*other)->term != key->term) // strict_commit-2
            return GR_ERR_RESTART;
        key->next_part = *other == key ? key : (*other)->next_part;
        (*other)->next_part = key;
        (*other)->last |= key->last && key->in_dirty.in;
    }
    for (uint32_t i = 0; i < tx->key_count; i++) { // commit-6
        struct gr_used_key *key = tx->key[i];
        if (key->next_part == NULL)
            continue;
        struct gr_used_key *head = first[gr_ring_partition(node->ring, key->key.slot)];
        key->last = head->last;
        if (key == head && !check_parts(tx, head))
            return GR_ERR_LIMIT_STRICT;
    }
    return GR_OK;
}

// ---- at the coordinator ------------------------------------------------------------------------

static struct gr_strict_task *part_of(struct gr_list_node *link)
{
    return link == NULL ? NULL : GR_CONTAINER(link, struct gr_strict_task, task.link);
}

static uint64_t hash_of(const struct gr_strict_task *part)
{
    return part->task.owner.transaction + part->partition;
}

// The result belongs to the caller.
static struct gr_list take_parts(struct gr_node *node, struct gr_strict_task *first)
{
    gr_map_remove(&node->strict_commits, &first->by_transaction);
    return first->parts;
}

void gr_strict_commit_refuse(struct gr_node *node, struct gr_strict_task *part, enum gr_err err)
{
    struct gr_list parts = take_parts(node, part->first);
    while ((part = part_of(gr_list_take(&parts))) != NULL)
        gr_strict_task_refuse(node, part, err);
}

// strict_commit-2. *ret_weight is 0 if no part writes.
static enum gr_err check(
    struct gr_node *node, const struct gr_list *parts, struct gr_term *term, size_t *ret_weight)
{
    enum gr_err err = GR_OK;
    *ret_weight = 0;
    for (struct gr_strict_task *part = part_of(parts->first); part != NULL;
        part = part_of(part->task.link.after)) {
        const struct gr_key *key = &part->task.command.request.key;
        const struct gr_record *draft = &part->task.command.draft;
        if (!gr_strict_task_has_lock(node, part, term) || gr_latch_find(node, key)->is_agreeing)
            return GR_ERR_RESTART;
        if (gr_record_empty(draft))
            continue;
        if (!gr_draft_is_sound(draft, GR_STRICT_ACTOR) || gr_draft_shares(draft) > 0 ||
            gr_draft_further_siblings(draft) > 0)
            return GR_ERR_INVALID;
        err = gr_strict_lacks_space(node, term, draft) ? GR_ERR_NO_SPACE : err;
        *ret_weight += gr_strict_weight(key, draft);
    }
    return err != GR_OK || *ret_weight == 0 ? err : gr_term_admits(term, *ret_weight);
}

static void commit(struct gr_node *node, struct gr_strict_task *first)
{
    struct gr_term *term = gr_term_serving(node, first->partition, true);
    size_t weight;
    enum gr_err err = check(node, &first->parts, term, &weight);
    if (err != GR_OK) {
        gr_strict_commit_refuse(node, first, err);
        return;
    }
    struct gr_list parts = take_parts(node, first);
    struct gr_strict_task *part;
    for (part = part_of(parts.first); part != NULL; part = part_of(part->task.link.after)) {
        const struct gr_record *draft = &part->task.command.draft;
        part->task.result =
            (struct gr_result){.written = !gr_record_empty(draft), .now = node->wall};
        if (part->task.result.written)
            gr_strict_task_write(node, part, term, draft);
    }
    bool has_round = weight > 0 || first->task.command.confirms; // strict_commit-6
    for (part = part_of(parts.first); part != NULL && has_round;
        part = part_of(part->task.link.after))
        gr_strict_task_reply(node, part, term, weight > 0);
    while ((part = part_of(gr_list_take(&parts))) != NULL) {
        if (!part->task.command.keeps_lock) // Other commands may run now.
            gr_locks_release(node, &part->task.command.request.key, &part->task.owner);
        if (!has_round)
            gr_strict_task_finish(node, part, &part->task.result);
    }
}

// strict_commit-1.
void gr_strict_commit_add(struct gr_node *node, struct gr_strict_task *part)
{
    struct gr_strict_task *first = part;
    for (struct gr_map_node *link = gr_map_first(&node->strict_commits, hash_of(part));
        link != NULL; link = gr_map_again(link)) {
        struct gr_strict_task *other = GR_CONTAINER(link, struct gr_strict_task, by_transaction);
        if (other->partition == part->partition &&
            other->task.owner.member == part->task.owner.member)
            first = other;
    }
    if (first == part)
        gr_map_insert(&node->strict_commits, &part->by_transaction, hash_of(part));
    gr_transaction_note_time(node, part->task.command.time_us);
    part->first = first;
    part->task.state = CLAIMING;
    gr_list_append(&first->parts, &part->task.link);
    if (first->parts.count >= first->task.command.parts)
        commit(node, first);
}

void gr_strict_commits_deinit(struct gr_node *node)
{
    struct gr_map *all = &node->strict_commits;
    for (uint32_t i = 0; i < all->bucket_count; i++)
        while (all->bucket[i] != NULL)
            gr_map_remove(all, all->bucket[i]);
    gr_map_deinit(all);
}
