// Decides whether a replica's claim that a value was removed can be trusted (§4.7).
//
// A put is sent as a single write. Repair instead sends a state: everything that a replica has for
// a key. A state whose context covers a dot but that lacks the sibling claims that the sibling was
// removed. This is an "absence", and merging it deletes the sibling at the receiver.
//
// Almost always the value really was replaced, and the replica that still has it is behind. But a
// replica that has lost the record makes the same claim, and would delete the surviving copies. An
// absence is therefore checked for plausibility and then verified. To verify it, the replica that
// makes the claim rereads the key's Merkle leaf from disk and compares the checksum with the one
// that its writes maintained. Nothing is deleted until they match.
//
//   absence-1  An absence is trusted only from a replica that has seen a write unknown to the
//       replica that has the value. If it has seen nothing more, no write can have removed the
//       value, and the absence is data loss. (Values with a TTL and fully reset shares are exempt.) This
//       test is valid only if no data was lost earlier. A replica that has lost records relearns
//       writes without learning what they replaced, and so does every replica that gets those
//       writes from it. From then on the partition is `doubtful`, and an absence is trusted solely
//       because the claimant's leaf checksum matches. A restart forgets that mark, because a record may
//       have been lost meanwhile. A peer can then report corruption needlessly. The same applies when the two replicas have
//       different pruning horizons (horizon.c), because the later horizon may cover the write that
//       removed the value.
//   absence-2  A partition clock never learns the dot of a sibling that arrived without its value
//       and is not stored here.
//   absence-3  A replica's claim deletes nothing unless that replica checksummed the key's leaf
//       after it read the key. In this order a lost record is detected whether it was lost before
//       or after the read.
//   absence-4  A leaf checksum mismatch is corruption (damage.c). Nothing is deleted. Nothing is
//       merged either, because the record would keep claiming dots that the reset partition clock
//       has stopped claiming.
//   absence-5  Repair is background work. A repair that the throttle or a limit rejects is left to
//       anti-entropy.
//   absence-6  An unverified state deletes nothing at its receiver. The sender skipped verification
//       because the state would delete nothing, but the receiver may have gained a value since
//       then. This applies to anti-entropy offers, to their replies, and to the merged state that
//       read repair sends in an older release. Anti-entropy offers such a key once more, verified.
//   absence-7  A leaf checksum that was recomputed after a loss was detected does not verify a key
//       that was read before.
//   absence-8  The test of absence-1 is not applied to the elements of a collection. A key that
//       has lost an element is unreadable as a whole (disk_folder-1, pages-1).
//   absence-9  Keys that are read while their leaf is being checksummed share the next scan of it. The
//       cost of repair then follows the leaves that differ, not their keys times their size.
//   absence-10  A new write can have the context of a doubtful replica. Its DRAWN and DELTA
//       therefore make the receiver's partition doubtful too.
//
//   key read -> state held back -> leaf read page by page -> checksum matches: sent, or merged
//                                                        '-> mismatch: corruption
//
// Owns: node->leaf_checks, and copies of the messages that they hold back. Limits: LOOKUPS_MAX
// messages, memory_max.
#include "core/replica/replica.h"

static bool shows_more(const struct gr_record *held, const struct gr_record *shown)
{
    // What expires is left out: a replica whose clock runs ahead drops it before others find it
    // due, and whoever merged with that one has lost nothing.
    for (uint32_t i = 0; i < shown->count; i++) {
        const struct gr_sibling *sibling = &shown->sibling[i];
        bool is_reset = sibling->share && !gr_share_counts(sibling); // horizon-4
        if (sibling->expires.ms == 0 && !is_reset &&
            gr_context_covers(&held->context, &sibling->dot) &&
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
    bool doubtful = node->partition[op->partition].doubtful;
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
    gr_damage_partition(node, op->partition, GR_DAMAGE_VALUE_LOST);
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
    if (has_values(filled, incoming))
        return GR_OK;
    if (!op->is_touch)
        return GR_ERR_INVALID;
    gr_probe(&node->probes, GR_PROBE_TOUCH_UNKNOWN); // sloppy_quorum-13
    *incoming = GR_RECORD_NOTHING;
    return GR_ERR_NOT_FOUND;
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

enum { LOOKUPS_MAX = 8192 };

// The scans of one leaf.
struct check {
    struct gr_map_node by_leaf;
    struct gr_range range;
    struct gr_list lookups;
    uint32_t covered; // how many of them the current scan verifies: the first ones
};

struct lookup {
    struct gr_list_node link;
    uint32_t damages;     // of the partition, when the key was read
    gr_absence_told told; // with `ticket`: a writer waits; NULL: a message does
    uint64_t ticket;
    struct gr_arena arena; // of the message
    uint16_t member;       // that it goes to
    struct gr_message message;
};

static void on_page(
    struct gr_node *node, struct gr_range *range, const struct gr_event *event, enum gr_err err);

static void scan_leaf(struct gr_node *node, struct check *check, uint32_t partition, gr_cursor at)
{
    uint32_t leaf = gr_merkle_leaf(node->ring, partition, at);
    check->covered = check->lookups.count; // absence-3
    gr_range_open(node, &check->range, on_page, partition,
        gr_merkle_first(node->ring, partition, leaf),
        gr_merkle_first(node->ring, partition, leaf + 1), false);
    gr_range_ask(node, &check->range, GR_RANGE_PAGE_KEYS);
}

// NULL: it cannot be looked at now.
static struct lookup *lookup_new(struct gr_node *node, const struct gr_key *key)
{
    uint32_t p = gr_ring_partition(node->ring, key->slot);
    if (node->store != GR_OK || !gr_holder_ready(node, p) || node->lookups == LOOKUPS_MAX)
        return NULL;
    gr_probe(&node->probes, GR_PROBE_WITNESS);
    struct lookup *lookup = gr_hook_memory(NULL, sizeof *lookup);
    *lookup = (struct lookup){.damages = node->partition[p].damages};
    node->lookups++;
    gr_cursor at = gr_cursor_of(key->slot, key->hash);
    uint64_t id = (uint64_t)p * GR_MERKLE_LEAVES_MAX + gr_merkle_leaf(node->ring, p, at);
    struct gr_map_node *link = gr_map_first(&node->leaf_checks, id);
    if (link != NULL) { // absence-9
        gr_list_append(&GR_CONTAINER(link, struct check, by_leaf)->lookups, &lookup->link);
        return lookup;
    }
    struct check *check = gr_hook_memory(NULL, sizeof *check);
    *check = (struct check){0};
    gr_map_insert(&node->leaf_checks, &check->by_leaf, id);
    gr_list_append(&check->lookups, &lookup->link);
    scan_leaf(node, check, p, at);
    return lookup;
}

static void lookup_free(struct gr_node *node, struct lookup *lookup)
{
    node->lookups--;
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

// Marks the message as verified, and returns the state that it has. A REPAIR has no such flag.
static struct gr_record *mark_verified(struct gr_message *message)
{
    if (message->type == GR_MSG_REPAIR)
        return &message->repair.record;
    struct gr_offer *offer = (struct gr_offer *)gr_message_offer(message);
    offer->verified = true;
    return &offer->record;
}

bool gr_absence_say(struct gr_node *node, uint16_t member, const struct gr_message *message)
{
    gr_assert(member != node->config.self);
    gr_assert(message->type == GR_MSG_REPAIR || message->type == GR_MSG_OFFER ||
              message->type == GR_MSG_PART || message->type == GR_MSG_PARTED);
    struct gr_message verified = *message;
    struct gr_record *state = mark_verified(&verified);
    if (!GR_RULE(node, UNWITNESSED))
        return gr_node_send(node, member, &verified);
    if (!gr_node_has_room(node, gr_record_value_bytes(state)))
        return false;
    struct lookup *lookup = lookup_new(node, &message->key);
    if (lookup == NULL)
        return false;
    verified.key = gr_key_copy(&lookup->arena, &message->key);
    *state = gr_record_copy(&lookup->arena, state, false);
    lookup->member = member;
    lookup->message = verified;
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
        gr_damage_partition(node, range->partition, GR_DAMAGE_PARTITION_UNREADABLE);
    if (err != GR_OK || p->leaf == NULL)
        return false;
    uint32_t leaf = gr_merkle_leaf(node->ring, range->partition, range->first);
    bool same = gr_damage_agrees(node, range->sum, p->leaf[leaf]);
    if (!same)
        gr_damage_unsummed(node, range->partition, GR_DAMAGE_LEAF_CHECKSUM);
    return same;
}

static void lookup_end(struct gr_node *node, struct lookup *lookup, bool sound)
{
    gr_absence_told told = lookup->told;
    gr_assert(told != NULL || lookup->message.type == GR_MSG_REPAIR ||
              gr_message_offer(&lookup->message)->verified); // absence-3
    uint64_t ticket = lookup->ticket;
    if (sound && told == NULL)
        (void)gr_node_send(node, lookup->member, &lookup->message);
    lookup_free(node, lookup);
    if (told != NULL)
        told(node, ticket, sound);
}

static void check_free(struct gr_node *node, struct check *check)
{
    for (struct gr_list_node *link; (link = gr_list_take(&check->lookups)) != NULL;)
        lookup_free(node, GR_CONTAINER(link, struct lookup, link));
    gr_range_close(node, &check->range);
    gr_map_remove(&node->leaf_checks, &check->by_leaf);
    gr_hook_memory(check, 0);
}

static void on_page(
    struct gr_node *node, struct gr_range *range, const struct gr_event *event, enum gr_err err)
{
    struct check *check = GR_CONTAINER(range, struct check, range);
    gr_assert(check->covered > 0 && check->covered <= check->lookups.count);
    gr_work_pay(node, GR_WORK_REPAIR, GR_RECORD_COST + event->entry_count * GR_SCAN_COST, 0);
    if (err == GR_OK && range->frontier < range->end) {
        gr_range_ask(node, range, GR_RANGE_PAGE_KEYS);
        return;
    }
    bool sound = adds_up(node, range, err);
    gr_range_close(node, range);
    for (; check->covered > 0; check->covered--) {
        struct lookup *lookup = GR_CONTAINER(gr_list_take(&check->lookups), struct lookup, link);
        lookup_end(node, lookup, // absence-7
            sound && lookup->damages == node->partition[range->partition].damages);
    }
    if (check->lookups.count > 0)
        scan_leaf(node, check, range->partition, range->first);
    else
        check_free(node, check);
}

void gr_absence_deinit(struct gr_node *node)
{
    for (uint32_t i = 0; i < node->leaf_checks.bucket_count; i++)
        while (node->leaf_checks.bucket[i] != NULL)
            check_free(node, GR_CONTAINER(node->leaf_checks.bucket[i], struct check, by_leaf));
    gr_map_deinit(&node->leaf_checks);
}
