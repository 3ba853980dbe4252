// Makes existing keys strict: all their ordinary writes must have reached every owner first.
//
// While a pattern is closed, no member assigns a dot to a write of its keys. A pruning round (replica/horizon.c)
// then retires every actor that can have written them. The host changes the versions of the patterns.
//
//   closing-1  A member that has saved a closed pattern reports a cutoff. It is the highest number of the actors
//       of this incarnation and of those in its clocks and hints. A later actor can have a lower one (horizon-7).
//   closing-2  It reports the cutoff only when each partition that it owns has a state (restart-2).
//   closing-3  The patterns may become strict when all members have reported on the same patterns, and are complete
//       up to the highest cutoff (horizon-5). Their disks must have that horizon too. After a crash, a partition could
//       otherwise have no replica that may be read (term-4) until all members complete another round.
//   closing-4  Before it reports, a member sends the flush watermarks of the partitions that it does not own to their
//       owners. It would otherwise pass them on when the keys are strict (floors-2).
//
// Owns: node->patterns.
#include "core/strict/term.h"

static uint64_t newest_in(const struct gr_clock *clock, uint64_t newest)
{
    for (uint32_t i = 0; i < clock->count; i++)
        if (!gr_actor_is_strict(clock->row[i].actor))
            newest = GR_MAX(newest, gr_actor_number(clock->row[i].actor));
    return newest;
}

// closing-1.
static uint64_t find_cutoff(const struct gr_node *node)
{
    uint64_t cutoff = GR_MAX(gr_actor_number(node->config.actor), 1U);
    cutoff = GR_MAX(cutoff, node->horizon.last);
    for (uint32_t p = 0; p < node->ring->partitions; p++)
        cutoff = newest_in(&node->partition[p].tray, newest_in(&node->partition[p].clock, cutoff));
    return cutoff;
}

// closing-4. The ballot only carries the watermarks.
static void send_floors(struct gr_node *node)
{
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        if (node->partition[p].floors.count == 0 || gr_holder_owns(node, p))
            continue;
        for (uint8_t i = 0; i < node->ring->n; i++)
            (void)gr_node_send(node, gr_ring_owners(node->ring, p)[i],
                &(struct gr_message){.type = GR_MSG_BALLOT,
                    .floors = node->partition[p].floors,
                    .ballot = {.partition = p,
                        .request = &(struct gr_ballot){.kind = GR_BALLOT_CONFIRM}}});
    }
}

// closing-2.
static bool has_states(const struct gr_node *node)
{
    for (uint32_t p = 0; p < node->ring->partitions; p++)
        if (gr_holder_owns(node, p) && node->strict->partition[p].row.state.sequence == 0)
            return false;
    return true;
}

void gr_closing_look(struct gr_node *node)
{
    struct gr_strict *strict = node->strict;
    uint64_t digest = gr_patterns_digest(&node->patterns);
    if (digest != strict->digest)
        strict->cutoff =
            gr_patterns_have(&node->patterns, GR_PATTERN_CLOSED, NULL) ? find_cutoff(node) : 0;
    strict->digest = digest;
    uint64_t cutoff = strict->cutoff != 0 && has_states(node) ? strict->cutoff : 0;
    if (digest == node->horizon.patterns && cutoff == node->horizon.cutoff)
        return;
    if (cutoff != 0)
        send_floors(node);
    node->horizon.patterns = digest;
    node->horizon.cutoff = cutoff;
    gr_horizon_look(node);
}

void gr_node_load_patterns(struct gr_node *node, const struct gr_patterns *patterns)
{
    if (patterns->count == 0 && node->strict == NULL)
        return;
    (void)gr_strict_of(node, 0);
    struct gr_arena before = node->strict->arena; // `patterns` may borrow from it
    node->strict->arena = (struct gr_arena){0};
    node->patterns = gr_patterns_copy(&node->strict->arena, patterns);
    gr_arena_deinit(&before);
    gr_upkeep_wake(node, 0);
}

const struct gr_patterns *gr_node_patterns(const struct gr_node *node)
{
    return &node->patterns;
}

// closing-3.
struct gr_closing_view gr_node_closing(const struct gr_node *node)
{
    struct gr_closing_view view = {.is_known = true, .awaits = GR_AWAITS_NOBODY};
    uint64_t digest = gr_patterns_digest(&node->patterns);
    bool is_closed = gr_patterns_have(&node->patterns, GR_PATTERN_CLOSED, NULL);
    for (uint16_t m = 0; m < node->ring->member_count; m++) {
        const struct gr_word *word = &node->holding[m].word;
        if (node->ring->member[m].gone)
            continue;
        if (view.is_known && (word->patterns != digest || (is_closed && word->cutoff == 0)))
            view.awaits = m;
        view.is_known &= word->patterns == digest;
        view.cutoff = GR_MAX(view.cutoff, word->cutoff);
    }
    if (!is_closed || view.awaits != GR_AWAITS_NOBODY)
        return (struct gr_closing_view){.is_known = view.is_known, .awaits = view.awaits};
    struct gr_horizon_view horizon = gr_horizon_see(node);
    view.is_ready = horizon.has >= view.cutoff;
    view.awaits = view.is_ready ? GR_AWAITS_NOBODY : horizon.awaits;
    for (uint16_t m = 0; m < node->ring->member_count && view.is_ready; m++) {
        view.is_ready = node->ring->member[m].gone || node->holding[m].word.risen >= view.cutoff;
        view.awaits = view.is_ready ? GR_AWAITS_NOBODY : m;
    }
    return view;
}
