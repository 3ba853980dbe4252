// Orders the writes of a group, so that its units become visible one after the other (§4.5).
//
// A changed key has one write. That write spans the units from the key's first change to its last use.
//
//   commit_order-1  A key is written only after all other keys with changes of earlier units have reached W.
//       Keys that span the same single unit are written together. Unchanged keys are released last.
//   commit_order-2  If two keys would wait for each other, the group cannot commit.
//   commit_order-3  After a failed write, only the units that have begun to commit are completed.
//   commit_order-4  No further unit begins after a lock was lost, or after half of read_timeout. The host
//       runs those units again. Otherwise one could be partly committed, or keep other clients waiting.
//
// Owns: nothing.
#include "core/command/transaction.h"

static uint8_t first_unit(const struct gr_used_key *key)
{
    gr_assert(key->units != 0);
    return (uint8_t)__builtin_ctzll(key->units);
}

static uint8_t last_unit(const struct gr_used_key *key)
{
    return (uint8_t)(GR_GROUP_UNITS_MAX - 1 - __builtin_clzll(key->units));
}

// Spans that share at most an end are ordered by the sum of their ends.
static uint8_t stage_of(const struct gr_used_key *key)
{
    return first_unit(key) + last_unit(key);
}

bool gr_commit_order_sort(const struct gr_node *node, struct gr_transaction *tx)
{
    gr_assert(tx->units > 1 && tx->round == GR_ROUND_NONE);
    struct gr_list stages[2 * GR_GROUP_UNITS_MAX] = {0};
    for (struct gr_list_node *link; (link = gr_list_take(&tx->dirty)) != NULL;)
        gr_list_append(&stages[stage_of(GR_CONTAINER(link, struct gr_used_key, in_dirty))], link);
    uint8_t reached = 0;
    tx->has_stages = true;
    tx->stages_end.ns = node->now.ns + node->config.read_timeout.ns / 2;
    for (size_t i = 0; i < GR_COUNT(stages); i++) {
        for (struct gr_list_node *link; (link = gr_list_take(&stages[i])) != NULL;) {
            const struct gr_used_key *key = GR_CONTAINER(link, struct gr_used_key, in_dirty);
            tx->has_stages &= reached <= first_unit(key); // commit_order-2
            reached = last_unit(key);
            gr_list_append(&tx->dirty, link);
        }
    }
    return tx->has_stages;
}

bool gr_commit_order_differs(const struct gr_used_key *a, const struct gr_used_key *b)
{
    return stage_of(a) != stage_of(b);
}

bool gr_commit_order_admits(
    const struct gr_node *node, struct gr_transaction *tx, const struct gr_used_key *key)
{
    uint8_t stage = key != NULL ? stage_of(key) : UINT8_MAX;
    gr_assert(tx->has_stages && stage >= tx->stage);
    uint8_t last = key != NULL ? last_unit(key) : 0;
    bool waits = stage != tx->stage;
    for (const struct gr_used_key *part = key != NULL ? key->next_part : NULL;
        part != NULL && part != key && part->in_dirty.in; part = part->next_part) {
        waits |= stage_of(part) != stage;
        last = last_unit(part);
    }
    if (waits && tx->in_flight > 0) // commit_order-1
        return false;
    if (tx->error.err == GR_OK && key != NULL && first_unit(key) > tx->sent_unit &&
        gr_instant_reached(node->now, tx->stages_end)) // commit_order-4
        tx->error = (struct gr_result){.outcome = GR_REJECTED, .err = GR_ERR_RESTART};
    if (tx->error.err != GR_OK && (key == NULL || first_unit(key) > tx->sent_unit))
        return false; // commit_order-3
    tx->stage = stage;
    if (key != NULL)
        tx->sent_unit = last;
    return true;
}
