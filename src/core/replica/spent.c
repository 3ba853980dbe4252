// Finds fully reset ("spent") shares, so that a deleted counter leaves no data (counter-3; §4.4).
//
// A write that replaces a counter only puts a reset mark on each share. The shares remain, with the
// value 0. A node that knows that no increment of a share can be in flight removes it with a write
// (repair/tidy.c).
//
//   spent-1  A fully reset share is removed by a write of the actor that holds it. If the share
//       belongs to a member that has stopped being a replica of the partition, any owner that
//       encounters it removes it, once the pruning horizon covers the actor that last added to it.
//   spent-2  A share is removed only once the write that replaced the counter is on this node's
//       disk, and only if nothing has been added to the share since. Otherwise a crash could bring
//       the counter back without the share.
//   spent-3  A share beside an agreed value waits for the pruning horizon. That value may be a sum which includes the
//       share (sums-1). A replica that recovers from corruption forgets removals, so it could count the share again.
//
// Owns: node->spent. Limits: KEYS_MAX queued keys. Further keys are found again by their next write
// or by a scrub.
#include "core/replica/replica.h"

enum { KEYS_MAX = 4096 };

struct spent {
    struct gr_list_node link;
    struct gr_arena arena;
    struct gr_key key;
    struct gr_record shares;
    uint64_t number; // of the WRITE that must be durable before
};

static void forget(struct gr_node *node, struct spent *spent)
{
    gr_list_remove(&node->spent, &spent->link);
    gr_arena_deinit(&spent->arena);
    gr_hook_memory(spent, 0);
}

// spent-1, spent-3.
static bool may_go(const struct gr_node *node, uint32_t partition, const struct gr_siblings *all)
{
    const struct gr_sibling *share = all->at;
    if (!share->share || gr_share_counts(share) || !GR_RULE(node, KEPT_SHARE))
        return false;
    uint64_t horizon = gr_clock_horizon(&node->partition[partition].clock);
    bool is_settled = horizon > 0 && share->origin.id.number <= horizon;
    if (!is_settled && gr_siblings_beside_agreed(all))
        return false;
    struct gr_pen pen = gr_dots_pen(node, partition);
    if (gr_pen_holds(&pen, share))
        return true;
    int holder = gr_ring_find(node->ring, share->origin.id.run);
    bool left = holder < 0 || node->ring->member[holder].gone ||
                (gr_ring_position(node->ring, partition, (uint16_t)holder) < 0 &&
                    !gr_holder_says(node, (uint16_t)holder, partition));
    return left && is_settled;
}

void gr_spent_look(struct gr_node *node, const struct gr_key *key, const struct gr_record *record)
{
    uint32_t partition = gr_ring_partition(node->ring, key->slot), count = 0;
    for (struct gr_siblings all = {.of = record}; gr_siblings_next(&all);)
        count += all.at->share && may_go(node, partition, &all);
    if (count == 0 || node->spent.count == KEYS_MAX)
        return;
    struct gr_dot *dot = gr_arena_array(&node->scratch, struct gr_dot, count), *next = dot;
    for (struct gr_siblings all = {.of = record}; gr_siblings_next(&all);)
        if (may_go(node, partition, &all))
            *next++ = all.at->dot;
    struct gr_context those = gr_context_make(&node->scratch, NULL, 0, dot, count); // draft-3
    struct gr_record shares = gr_change_covered(&node->scratch, record, &those);
    struct spent *spent = gr_hook_memory(NULL, sizeof *spent);
    *spent = (struct spent){.number = node->writes};
    spent->key = gr_key_copy(&spent->arena, key);
    spent->shares = gr_record_copy(&spent->arena, &shares, false);
    gr_list_append(&node->spent, &spent->link);
}

bool gr_spent_next(struct gr_node *node, struct gr_key *ret, struct gr_record *ret_shares)
{
    struct gr_list_node *first = node->spent.first;
    struct spent *spent = first == NULL ? NULL : GR_CONTAINER(first, struct spent, link);
    if (spent == NULL || spent->number > node->synced) // spent-2
        return false;
    *ret = gr_key_copy(&node->scratch, &spent->key);
    *ret_shares = gr_record_copy(&node->scratch, &spent->shares, false);
    forget(node, spent);
    return true;
}

// spent-2. Takes away those of the shares that are as they were.
static struct gr_record take(
    struct gr_arena *arena, const struct gr_record *shares, const struct gr_record *now)
{
    struct gr_record taken = GR_RECORD_NOTHING;
    for (uint32_t i = 0; i < shares->count; i++) {
        const struct gr_sibling *share = gr_record_find(now, &shares->sibling[i].dot);
        if (share != NULL && share->share && share->origin.time == shares->sibling[i].origin.time)
            taken.context = gr_context_with(arena, &taken.context, &share->dot);
    }
    return taken;
}

struct gr_record gr_spent_end(
    struct gr_node *node, struct gr_keyop *op, const struct gr_record *filled)
{
    gr_assert(op->kind == GR_KEYOP_TIDY && op->dot.counter == 0);
    struct gr_arena *arena = &node->scratch;
    struct gr_record taken = take(arena, &op->incoming, filled);
    uint32_t count = gr_record_elements(&op->incoming);
    struct gr_element *element = gr_arena_array(arena, struct gr_element, count);
    for (uint32_t i = 0; i < count; i++) {
        element[i] = op->incoming.folder->element[i];
        element[i].record = take(
            arena, &element[i].record, gr_folder_find(filled, element[i].type, element[i].name));
    }
    taken.folder = gr_folder_make(arena, element, count, NULL);
    if (gr_record_empty(&taken) || !gr_horizon_signs(node, &filled->context) ||
        node->partition[op->partition].damage != NULL) // dots-4
        return GR_RECORD_NOTHING;
    op->dot = gr_dot_draw(node, op->partition);
    return gr_change_sign(arena, &taken, &GR_RECORD_NOTHING, &op->dot);
}

void gr_spent_deinit(struct gr_node *node)
{
    while (node->spent.first != NULL)
        forget(node, GR_CONTAINER(node->spent.first, struct spent, link));
}
