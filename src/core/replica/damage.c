// Damage: what a replica does when its store is not what it wrote there (§4.7).
//
// A replica that lost a record and kept its clock would answer "seen, and gone", and make every
// other replica delete that record. So the clock is what goes: from the moment that anything is
// found wrong in a partition, the partition has seen what its records show, and nothing else.
// Exchanges then bring it what the others hold, as they would to an empty disk. Until it has again
// seen all that it had, or everyone who could give has given, it casts no vote for a get.
//
//   damage-1  A damaged partition claims no dot that no record of it shows or replaces: its clock
//       begins anew, in the batch that enters the damage, before anything else is said.
//   damage-2  What its clock was is kept durably, as owed. While anything is owed the partition's
//       keys are unknown to gets, never absent.
//   damage-3  What is owed is paid when the clock covers it, or when every other owner, and
//       everyone else who still holds the partition, has completed an exchange since that it began
//       whole, or with all given to it that others had. (One that is itself behind may be given
//       later what it could not give now. Were it waited for until it is whole, two that owe would
//       wait for each other for ever: so what counts is that all were heard, whatever they owed.
//       One that has yet to be given what it is to hold is behind as well.) Nobody waits for one
//       who holds it no longer. A restart forgets who has given, never what is owed.
//   damage-4  A row that cannot be read is removed once the damage is entered: the others' state of
//       that key takes its place.
//   damage-5  Count, sum and tree are made those of what is there by a scrub, before any exchange;
//       from then on a difference is a new damage, also while the old one is still owed for.
//   damage-6  The hash of an unreadable key is unknown, so its removal cannot correct a checksum. The removal
//       therefore counts as a new corruption, and only a scrub that begins afterwards provides the tree.
//       Otherwise the trees would be equal, and no exchange would restore the key.
//   damage-7  That scrub cannot detect the loss of a record that was written after the clock was reset.
//       The clock is therefore reset again when the scrub ends.
//   damage-8  The only replica of a partition gets its old clock back, because no exchange will refill it. The strict
//       dots stay out, so that the partition refuses strict keys (restart-1). Its voter row gets a new id for the same
//       reason, because a strict key can have an older value. Both are writes of one step, which the store applies
//       in one batch. A salvaged store needs nothing back, because its records have their own contexts.
//
//   sound --row unreadable, sums differ, a peer shows what was lost here--> owed, clock empty
//     ^                                                                 | scrub, exchanges
//     '----------- the clock covers what is owed, or all have given ----'
//
// Owns: p->damage. Bounds: one clock per damaged partition.
#include "core/replica/replica.h"

#include <string.h>

// `found` is a value in the reply of GR.REPAIR STATUS, so it must stay as it was released.
static const struct {
    const char *found, *log;
} causes[] = {
    [GR_DAMAGE_RECORD_UNREADABLE] = {"a record cannot be read",
        "corruption detected: a record is unreadable"},
    [GR_DAMAGE_PARTITION_UNREADABLE] = {"the store cannot read a partition",
        "corruption detected: the partition is unreadable"},
    [GR_DAMAGE_SCRUB_CHECKSUM] = {"the records of a partition do not add up",
        "corruption detected by a scrub: checksum mismatch"},
    [GR_DAMAGE_EXCHANGE_CHECKSUM] = {"the records of an exchange do not add up",
        "corruption detected by anti-entropy: checksum mismatch"},
    [GR_DAMAGE_LEAF_CHECKSUM] = {"a leaf that was asked for does not add up",
        "corruption detected: Merkle leaf checksum mismatch"},
    [GR_DAMAGE_VALUE_LOST] = {"a peer shows a value that was lost here",
        "corruption detected: this replica lost a value that a peer has"},
};

// Writes what is owed, or that nothing is; and `gone` clock rows, which are empty from now on.
static void emit(struct gr_node *node, uint32_t partition, const struct gr_clock_row *const *gone,
    uint32_t gone_count)
{
    const struct gr_damage *damage = node->partition[partition].damage;
    gr_assert(damage == NULL || node->partition[partition].doubtful); // absence-1
    struct gr_store_write write = gr_holder_row(node, partition, gone, gone_count);
    write.owed = damage != NULL ? &damage->owed : NULL; // damage-2
    write.owed_changed = true;
    if (damage != NULL)
        gr_staged_clear(&node->partition[partition], &write); // staged_copy-4
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_WRITE, .write = &write});
}

// damage-1.
static void begin_clock_anew(struct gr_node *node, uint32_t partition)
{
    struct gr_partition *p = &node->partition[partition];
    gr_assert(p->damage != NULL); // damage-1
    struct gr_clock *clock = &p->clock;
    gr_clock_join(&p->damage->owed, clock);
    p->damages++;
    p->unsure = true;
    gr_horizon_lost(node);
    p->hashed = false;
    const struct gr_clock_row *const *gone = NULL;
    uint32_t count = 0;
    if (GR_RULE(node, DAMAGE_CLOCK_KEPT))
        count = gr_clock_blank(&node->scratch, clock, &gone);
    if (count > 0)
        gr_clock_deinit(clock);
    gr_assert(clock->count == 0 || !GR_RULE(node, DAMAGE_CLOCK_KEPT)); // damage-1
    emit(node, partition, gone, count);
}

static void log_line(struct gr_node *node, uint32_t partition, const char *text)
{
    gr_node_emit(
        node, &(struct gr_effect){.type = GR_EFFECT_LOG, .text = text, .partition = partition});
}

static struct gr_damage *damage_of(struct gr_node *node, struct gr_partition *p)
{
    gr_assert(!p->dropping); // drop-1
    p->doubtful = true;
    if (p->damage == NULL) {
        p->damage = gr_hook_memory(NULL, sizeof *p->damage);
        *p->damage = (struct gr_damage){.given = {0}};
        node->stats.damaged++;
    }
    return p->damage;
}

static void free_damage(struct gr_node *node, struct gr_partition *p)
{
    if (p->damage == NULL)
        return;
    gr_assert(node->stats.damaged > 0);
    gr_clock_deinit(&p->damage->owed);
    gr_hook_memory(p->damage, 0);
    p->damage = NULL;
    node->stats.damaged--;
}

void gr_damage_partition(struct gr_node *node, uint32_t partition, enum gr_damage_cause cause)
{
    gr_assert(partition < node->ring->partitions);
    struct gr_partition *p = &node->partition[partition];
    if (node->store != GR_OK || !gr_holder_has(node, partition))
        return; // it cannot be entered now, and the next scrub finds it again
    if (p->damage == NULL) {
        gr_probe(&node->probes, GR_PROBE_DAMAGE_FOUND);
        log_line(node, partition, causes[cause].log);
    }
    struct gr_damage *damage = damage_of(node, p);
    memset(damage->heard, 0, sizeof damage->heard);
    memset(damage->given, 0, sizeof damage->given);
    damage->unsummed = true;
    gr_board_damaged(node, partition, causes[cause].found);
    begin_clock_anew(node, partition);
    if (p->leaf != NULL) {
        gr_hook_memory(p->leaf, 0);
        p->leaf = NULL; // damage-5
        gr_holder_count(node);
    }
    gr_assert(!gr_holder_ready(node, partition));
    for (uint32_t other = 0; other < node->ring->partitions; other++)
        gr_unverified_hurry(node, other); // unverified-3
    gr_node_call_for(node, GR_TIMER_SCRUB);
    gr_node_call_for(node, GR_TIMER_COMPARE);
}

void gr_damage_unsummed(struct gr_node *node, uint32_t partition, enum gr_damage_cause cause)
{
    // The cache of headers knows what was written, not what is there: what is written next must be
    // counted against the store, or count and sum are wrong again at once.
    if (node->store == GR_OK)
        gr_cache_clear(node);
    gr_damage_partition(node, partition, cause);
}

static bool has(const uint64_t *members, uint16_t member)
{
    gr_assert(member < GR_MEMBERS_MAX);
    return members[member / 64] >> (member % 64) & 1;
}

// damage-3: another one has the partition, or is to have it.
static bool is_needed(const struct gr_node *node, uint32_t partition, uint16_t member)
{
    return member != node->config.self && (gr_ring_position(node->ring, partition, member) >= 0 ||
                                              gr_holder_says(node, member, partition));
}

// Everybody who is needed is among those.
static bool are_all(const struct gr_node *node, uint32_t partition, const uint64_t *members)
{
    for (uint16_t m = 0; m < node->ring->member_count; m++)
        if (is_needed(node, partition, m) && !has(members, m))
            return false;
    return true;
}

static bool are_any(const struct gr_node *node, uint32_t partition, const uint64_t *members)
{
    bool needed = false;
    for (uint16_t m = 0; m < node->ring->member_count; m++) {
        if (!is_needed(node, partition, m))
            continue;
        needed = true;
        if (has(members, m))
            return true;
    }
    return !needed;
}

// damage-8.
static void restore_clock(struct gr_node *node, uint32_t partition)
{
    struct gr_partition *p = &node->partition[partition];
    const struct gr_clock *all = &p->damage->owed;
    struct gr_clock owed = {.row = gr_arena_array(&node->scratch, struct gr_clock_row, all->count)};
    for (uint32_t i = 0; i < all->count; i++)
        if (!gr_actor_is_strict(all->row[i].actor))
            owed.row[owed.count++] = all->row[i];
    const struct gr_clock_row **row;
    uint32_t count =
        gr_clock_below(&node->scratch, &p->clock, gr_clock_horizon(&owed), owed.count, &row);
    gr_clock_join(&p->clock, &owed);
    for (uint32_t i = 0; i < owed.count; i++) {
        row[count] = gr_clock_row(&p->clock, owed.row[i].actor);
        count += row[count] != NULL;
    }
    emit(node, partition, row, count);
    if (p->awaited_count > 0)
        gr_leftover_soon(node, p);
}

// damage-3.
static void try_to_pay(struct gr_node *node, uint32_t partition)
{
    struct gr_partition *p = &node->partition[partition];
    struct gr_damage *damage = p->damage;
    bool enough = are_all(node, partition, damage->given) || !GR_RULE(node, DAMAGE_ONE_PEER);
    if (node->store != GR_OK || p->leaf == NULL || !are_any(node, partition, damage->heard) ||
        !(enough || gr_clock_includes(&p->clock, &damage->owed)))
        return;
    gr_assert(!damage->unsummed); // damage-5
    bool is_alone = are_all(node, partition, (uint64_t[GR_COUNT(damage->heard)]){0}) &&
                    !gr_source_lacks(node, partition) &&
                    !gr_clock_includes(&p->clock, &damage->owed);
    bool is_salvaged = gr_clock_has(&damage->owed, &GR_SALVAGE_DOT);
    if (is_alone && !is_salvaged) {
        restore_clock(node, partition);
        p->has_lost_records = true;
        gr_node_call_for(node, GR_TIMER_UPKEEP);
    }
    free_damage(node, p);
    p->hashed = false;
    emit(node, partition, NULL, 0);
    gr_board_judge(node, partition);
    gr_probe(&node->probes, GR_PROBE_DAMAGE_HEALED);
    if (!is_alone)
        log_line(node, partition, "corruption repaired from the other replicas");
    else if (!is_salvaged) // The salvage has logged what it could not read.
        log_line(node, partition,
            "there is no other replica to repair from, so corrupt records are lost");
}

bool gr_damage_lacks(const struct gr_node *node, uint32_t partition)
{
    const struct gr_partition *p = &node->partition[partition];
    return gr_source_lacks(node, partition) ||
           (p->damage != NULL && !are_all(node, partition, p->damage->heard));
}

bool gr_damage_wants(const struct gr_node *node, uint32_t partition, uint16_t peer)
{
    gr_assert(partition < node->ring->partitions);
    const struct gr_damage *damage = node->partition[partition].damage;
    return damage != NULL && !has(damage->given, peer);
}

void gr_damage_gave(struct gr_node *node, uint32_t partition, uint16_t peer, bool lacking)
{
    gr_assert(peer != node->config.self);
    gr_assert(peer < node->ring->member_count);
    struct gr_damage *damage = node->partition[partition].damage;
    if (damage == NULL)
        return;
    damage->heard[peer / 64] |= 1ull << (peer % 64);
    if (!lacking)
        damage->given[peer / 64] |= 1ull << (peer % 64);
    gr_assert((damage->given[peer / 64] & ~damage->heard[peer / 64]) == 0);
    try_to_pay(node, partition);
}

void gr_damage_summed(struct gr_node *node, uint32_t partition)
{
    gr_assert(node->partition[partition].leaf != NULL); // damage-5
    struct gr_damage *damage = node->partition[partition].damage;
    if (damage == NULL || node->store != GR_OK)
        return;
    bool is_unchecked = damage->unsummed && node->partition[partition].clock.count > 0;
    damage->unsummed = false;
    if (is_unchecked) // damage-7
        begin_clock_anew(node, partition);
    else
        emit(node, partition, NULL, 0); // the partition's row says from now on what is there
    try_to_pay(node, partition);
}

void gr_damage_on_holds(struct gr_node *node)
{
    for (uint32_t p = 0; p < node->ring->partitions; p++)
        if (node->partition[p].damage != NULL)
            try_to_pay(node, p);
}

bool gr_damage_agrees(const struct gr_node *node, struct gr_sum a, struct gr_sum b)
{
    return gr_sum_equal(a, b) || !GR_RULE(node, SUM_IGNORED);
}

void gr_damage_load(struct gr_node *node, uint32_t partition, const struct gr_clock *owed)
{
    gr_assert(!node->begun);
    if (!gr_holder_has(node, partition))
        return; // what it was of went elsewhere, or never came
    gr_clock_join(&damage_of(node, &node->partition[partition])->owed, owed);
    gr_board_damaged(node, partition, NULL);
}

const char *gr_damage_log_text(const char *found)
{
    for (size_t i = 0; found != NULL && i < GR_COUNT(causes); i++)
        if (causes[i].found == found)
            return causes[i].log;
    return NULL;
}

void gr_damage_deinit(struct gr_node *node)
{
    for (uint32_t p = 0; p < node->ring->partitions; p++)
        free_damage(node, &node->partition[p]);
    gr_assert(node->stats.damaged == 0);
}
