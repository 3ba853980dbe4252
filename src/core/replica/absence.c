// Absence: may it be believed that a value is gone (§4.7)?
//
// A put travels as one write; a state says everything that a replica holds of a key, and with it
// what it does not hold. So it can take away. Nearly always the value was replaced, and whoever
// shows it is only behind. But a replica that has lost the record says just the same, and would
// take away what the others still have. So what a state takes away is weighed, and looked up again:
// nothing goes until the leaf of the tree that the key belongs to was read from the disk and is
// what was written.
//
//   absence-1  An absence is believed only from one that has seen a write which is not known here;
//       from one that has seen no more, it is a loss. That holds where nothing was lost before. A
//       replica that lost records knows writes again without knowing what they replaced, and so
//       does whoever gets them from it: from then on a partition is doubtful, and an absence is
//       believed because the leaf of who says it adds up, and for no other reason. So it is where
//       two go by different horizons: the later one may stand for a write that caused it.
//   absence-2  No clock learns a dot whose sibling came without its value and is not here.
//   absence-3  Nothing is taken away on the word of a replica that has not summed the key's leaf
//       after it has read the key: what is lost between the two is found, whichever comes first.
//   absence-4  A leaf that does not add up is damage (damage.c): nothing is taken away, and nothing
//       is merged, or the record would say from then on what the clock does not say any more.
//   absence-5  A repair is background work: what the throttle or the bound refuses is left to the
//       exchanges.
//   absence-6  What nobody has looked up again takes nothing from whom it comes to: by then he may
//       show what he did not show when it was found that it would take nothing. That goes for
//       offers and their outcomes, and for the merge that a get of an older release gives. An
//       exchange offers such a key once more, verified.
//   absence-7  A leaf that was summed anew after a loss was found says nothing of what was read before.
//   absence-8  absence-1 is not asked of elements. A key that has lost one cannot be read (disk_folder-1).
//
//   the key was read -> held -> its leaf is read -page, page, end-> adds up: sent, or merged
//                                                                \-> does not: damage
//
// Owns: node->lookups, and copies of what they hold. Bounds: LOOKUPS_MAX messages, memory_max.
#include "core/replica/replica.h"

static bool shows_more(const struct gr_record *held, const struct gr_record *shown)
{
    // What expires is left out: a replica whose clock runs ahead drops it before others find it
    // due, and whoever merged with that one has lost nothing.
    for (uint32_t i = 0; i < shown->count; i++) {
        const struct gr_sibling *sibling = &shown->sibling[i];
        if (sibling->expires.ms == 0 && gr_context_covers(&held->context, &sibling->dot) &&
            gr_record_find(held, &sibling->dot) == NULL)
            return gr_context_includes(&shown->context, &held->context);
    }
    return false;
}

// absence-1. What an exchange or a repair brings, looked at before it is merged. An absence that
// comes from one that has seen no more than is here is not taken: there is no write that could have
// caused it. False: this replica has lost a record.
static bool judge(struct gr_node *node, struct gr_keyop *op, const struct gr_record *filled,
    struct gr_record *incoming)
{
    gr_assert(
        op->kind == GR_KEYOP_REPAIR || op->kind == GR_KEYOP_OFFER || op->kind == GR_KEYOP_OFFERED);
    bool doubtful = node->partition[op->partition].doubtful && GR_RULE(node, DOUBT_IGNORED);
    const struct gr_record here = *filled;
    struct gr_record there = *incoming;
    // Whoever has the earlier horizon may have said this before the later one rose.
    doubtful |= gr_context_horizon(&here.context) != gr_context_horizon(&there.context);
    if (doubtful || !GR_RULE(node, LOSS_BELIEVED))
        return true;
    if (op->kind == GR_KEYOP_OFFER && shows_more(&there, &here)) {
        gr_probe(&node->probes, GR_PROBE_EXCHANGE_DISPUTED);
        *incoming = there = GR_RECORD_NOTHING;
    }
    if (!shows_more(&here, &there))
        return true;
    if (op->kind == GR_KEYOP_REPAIR)
        return false; // who sends it may be in doubt: an exchange says
    gr_probe(&node->probes, GR_PROBE_EXCHANGE_LOST);
    gr_damage_partition(node, op->partition, "a peer shows a value that was lost here");
    return false;
}

// absence-6.
static bool is_hearsay(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *filled, const struct gr_record *incoming)
{
    if (!op->unverified || !gr_absence_takes(filled, incoming) || !GR_RULE(node, UNWITNESSED))
        return false;
    gr_probe(&node->probes, GR_PROBE_HEARSAY);
    return true;
}

// Every sibling that comes without its value is here, or replaced here.
static bool has_values(const struct gr_record *filled, const struct gr_record *incoming)
{
    for (struct gr_siblings all = {.of = incoming}; gr_siblings_next(&all);)
        if (all.at->bare && !gr_record_saw(filled, &all))
            return false;
    return true;
}

enum gr_err gr_absence_admit(struct gr_node *node, struct gr_keyop *op,
    const struct gr_record *filled, struct gr_record *incoming)
{
    bool state =
        op->kind == GR_KEYOP_OFFER || op->kind == GR_KEYOP_OFFERED || op->kind == GR_KEYOP_REPAIR;
    gr_assert(state || !op->unverified); // absence-6
    if (!gr_horizon_admits(node, op, incoming))
        return GR_ERR_BUSY;
    if (state && !judge(node, op, filled, incoming))
        return GR_ERR_CORRUPT;
    if (is_hearsay(node, op, filled, incoming))
        return GR_ERR_BUSY;
    return has_values(filled, incoming) ? GR_OK : GR_ERR_INVALID;
}

// True if merging changes nothing that is stored, nor the clock: then no value need be read.
bool gr_absence_is_known(struct gr_node *node, const struct gr_keyop *op,
    const struct gr_record *stored, const struct gr_record *merged)
{
    gr_assert(op->kind == GR_KEYOP_OFFERED);
    const struct gr_clock *clock = &node->partition[op->partition].clock;
    for (struct gr_siblings all = {.of = &op->incoming}; gr_siblings_next(&all);)
        if (!gr_clock_has(clock, &all.at->dot))
            return false;
    struct gr_record after = gr_record_strip(&node->scratch, merged, clock);
    return gr_record_equal(&after, stored);
}

// ---- looking again -----------------------------------------------------------------------------

enum { LOOKUPS_MAX = 256 };

struct lookup {
    struct gr_list_node link;
    struct gr_range range;
    uint32_t damages;     // of the partition, when the key was read
    gr_absence_told told; // with `ticket`: a writer waits; NULL: a message does
    uint64_t ticket;
    struct gr_arena arena; // of the message
    uint16_t member;       // that it goes to
    struct gr_message message;
};

static void on_page(
    struct gr_node *node, struct gr_range *range, const struct gr_event *event, enum gr_err err);

// NULL: it cannot be looked at now.
static struct lookup *lookup_new(struct gr_node *node, const struct gr_key *key)
{
    uint32_t p = gr_ring_partition(node->ring, key->slot);
    if (node->store != GR_OK || !gr_holder_ready(node, p) || node->lookups.count == LOOKUPS_MAX)
        return NULL;
    gr_probe(&node->probes, GR_PROBE_WITNESS);
    struct lookup *lookup = gr_hook_memory(NULL, sizeof *lookup);
    *lookup = (struct lookup){.damages = node->partition[p].damages};
    gr_list_append(&node->lookups, &lookup->link);
    uint32_t leaf = gr_merkle_leaf(node->ring, p, gr_cursor_of(key->slot, key->hash));
    gr_range_open(node, &lookup->range, on_page, p, gr_merkle_first(node->ring, p, leaf),
        gr_merkle_first(node->ring, p, leaf + 1), false);
    gr_range_ask(node, &lookup->range, GR_RANGE_PAGE_KEYS);
    return lookup;
}

static void lookup_free(struct gr_node *node, struct lookup *lookup)
{
    gr_range_close(node, &lookup->range);
    gr_list_remove(&node->lookups, &lookup->link);
    gr_assert(node->memory >= lookup->arena.bytes);
    node->memory -= lookup->arena.bytes;
    gr_arena_deinit(&lookup->arena);
    gr_hook_memory(lookup, 0);
}

bool gr_absence_takes(const struct gr_record *shown, const struct gr_record *said)
{
    for (struct gr_siblings all = {.of = shown}; gr_siblings_next(&all);)
        if (gr_record_saw(said, &all) && gr_record_has(said, &all) == NULL)
            return true;
    return false;
}

bool gr_absence_say(struct gr_node *node, uint16_t member, const struct gr_message *message)
{
    gr_assert(member != node->config.self);
    gr_assert(message->type == GR_MSG_REPAIR || message->type == GR_MSG_OFFER);
    if (!GR_RULE(node, UNWITNESSED)) {
        struct gr_message now = *message;
        now.verified = true;
        return gr_node_send(node, member, &now);
    }
    if (!gr_node_has_room(node, gr_record_value_bytes(&message->record)))
        return false;
    struct lookup *lookup = lookup_new(node, &message->key);
    if (lookup == NULL)
        return false;
    lookup->member = member;
    lookup->message = *message;
    lookup->message.verified = true;
    lookup->message.key = gr_key_copy(&lookup->arena, &message->key);
    lookup->message.record = gr_record_copy(&lookup->arena, &message->record, false);
    node->memory += lookup->arena.bytes;
    return true;
}

bool gr_absence_wait(
    struct gr_node *node, const struct gr_key *key, gr_absence_told told, uint64_t ticket)
{
    gr_assert(told != NULL);
    gr_assert(ticket != 0);
    struct lookup *lookup = lookup_new(node, key);
    if (lookup == NULL)
        return false;
    lookup->told = told;
    lookup->ticket = ticket;
    return true;
}

// True: the leaf is what was written here.
static bool adds_up(struct gr_node *node, const struct gr_range *range, enum gr_err err)
{
    gr_assert(err != GR_OK || range->frontier == range->end); // absence-3
    const struct gr_partition *p = &node->partition[range->partition];
    if (err == GR_ERR_CORRUPT)
        gr_damage_partition(node, range->partition, "the store cannot read a partition");
    if (err != GR_OK || p->leaf == NULL)
        return false;
    uint32_t leaf = gr_merkle_leaf(node->ring, range->partition, range->first);
    bool same = gr_damage_agrees(node, range->sum, p->leaf[leaf]);
    if (!same)
        gr_damage_unsummed(node, range->partition, "a leaf that was asked for does not add up");
    return same;
}

static void on_page(
    struct gr_node *node, struct gr_range *range, const struct gr_event *event, enum gr_err err)
{
    struct lookup *lookup = GR_CONTAINER(range, struct lookup, range);
    gr_assert(lookup->link.in);
    gr_slice_keys(node, event->entry_count + 1);
    if (err == GR_OK && range->frontier < range->end) {
        gr_range_ask(node, range, GR_RANGE_PAGE_KEYS);
        return;
    }
    bool sound = adds_up(node, range, err) && // absence-7
                 lookup->damages == node->partition[range->partition].damages;
    gr_absence_told told = lookup->told;
    gr_assert(told != NULL || lookup->message.verified); // absence-3
    uint64_t ticket = lookup->ticket;
    if (sound && told == NULL)
        (void)gr_node_send(node, lookup->member, &lookup->message);
    lookup_free(node, lookup);
    if (told != NULL)
        told(node, ticket, sound);
}

void gr_absence_deinit(struct gr_node *node)
{
    while (node->lookups.first != NULL)
        lookup_free(node, GR_CONTAINER(node->lookups.first, struct lookup, link));
}
