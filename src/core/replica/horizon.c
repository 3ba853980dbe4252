// Version-vector pruning: replaces the entries of all retired actors with one number (§4.4).
//
// That number is the horizon. The idea is causal stability, as in pure operation-based CRDTs
// (Baquero et al. 2017). test/model/bounded_clock.py is the executable specification.
//
// Each incarnation (`run`) of a node assigns dots as a new actor, so clocks and contexts would grow
// without limit. But a retired actor writes nothing more. Actors are numbered by their creation
// time, and periodically the cluster retires all actors up to a cutoff (`called`). Each node
// switches to an actor above the cutoff. It reports that it is `done` once it has no write of a
// retired actor left to pass on. The owners of each partition then compare it pairwise. If no store
// starts a new epoch (`life`) meanwhile, each owner has everything that the retired actors ever
// wrote, and the cutoff can stand for all their dots. Members publish their progress in a status
// report (struct gr_word).
//
//   horizon-1  A node assigns no dots as an actor whose number is at or below the cutoff. Once it
//       has reported that it is done, it accepts no write of such an actor as a hint.
//   horizon-2  A node is done up to the cutoff when it has no data of partitions that it does not
//       own, and no hint that names a retired actor. If it has such hints, it is done only up to
//       the number below the oldest actor that they name. It is not done while it has a lock that it
//       granted as an earlier actor (locks-3).
//   horizon-3  Status reports and comparisons can be combined only if they belong to the same view:
//       the same ring, and the same store epoch of every member. An epoch ends with the
//       incarnation, and when corruption is detected.
//   horizon-4  Once all members have been done up to a number, an owner accepts an unknown dot of
//       an actor up to that number only through anti-entropy. A write or read repair that arrives
//       so late is rejected, because the other owners may never receive it. A share that is
//       fully reset (counter-3) is accepted, because it counts nothing wherever it is missing.
//       horizon-6 covers an old value in a new write.
//   horizon-5  A member is complete (`has`) up to a number when three conditions hold in one view.
//       All members were done up to that number. Since then, a comparison with every other owner of
//       each of its partitions has shown that the member has everything that owner had. And that
//       data is on the member's disk. When all members have reported this, each member raises its
//       horizon to the number as soon as it has their reports.
//   horizon-6  A write can carry a value whose dot is older than its own, as a TTL update does. A node
//       that stores such a hint after it has reported that it is done up to that value's actor starts
//       a new epoch. So does an owner that lacks the value, if all members are done in its view. That
//       voids the comparisons so far. An owner that is complete rejects it, because all copies were lost.
//       It never rejects an agreed write, and drops only that value from it.
//   horizon-7  A store may have been restored from an older copy, on a machine whose clock is
//       behind. Its new actor could then be below the horizon, and its writes would count as
//       already seen by all replicas. A node that does not know the current cutoff therefore adds
//       one year to its actor number. It knows the cutoff once it has contacted, since it started,
//       either a node that knows it or all members.
//
//   cutoff announced -> new actor -> done -all report done-> compared with each owner -> complete
//     -all report complete-> the horizon rises
//
// The host decides which node announces a cutoff, and keeps a store that was restored from an older
// copy from writing as a retired actor (shell/membership/called.c).
//
// Owns: node->horizon, and one status report per member. Limits: the size of those.
#include "core/replica/replica.h"

#include <string.h>

#include "base/hash.h"

enum { LOOK_MS = 200, CLOSED_WAIT_MS = 3000 };

uint64_t gr_actor_next(uint64_t called, uint64_t now, bool knows)
{
    uint64_t number = GR_MAX(called + 1, now) + (knows ? 0 : GR_HORIZON_YEAR_S);
    gr_assert(number > called); // horizon-1
    return number;
}

static uint64_t life_of(const struct gr_node *node)
{
    uint64_t life[] = {node->config.run, node->horizon.lives};
    return gr_hash64(gr_bytes(life, sizeof life), 0) | 1;
}

// horizon-3. Everybody adds the same, in whatever order he knows them.
static uint64_t view_of(const struct gr_node *node)
{
    uint64_t view = gr_hash64(gr_bytes(&node->ring->version, sizeof node->ring->version), 0);
    for (uint16_t m = 0; m < node->ring->member_count; m++) {
        uint64_t said[] = {node->ring->member[m].id, node->holding[m].word.life};
        if (m == node->config.self)
            said[1] = life_of(node);
        if (!node->ring->member[m].gone)
            view += gr_hash64(gr_bytes(said, sizeof said), 1);
    }
    return view | 1; // 0: none
}

struct gr_horizon_view gr_horizon_see(const struct gr_node *node)
{
    struct gr_horizon_view least = {
        .called = node->horizon.called, .done = UINT64_MAX, .has = UINT64_MAX};
    uint16_t undone = GR_AWAITS_NOBODY, lacks = GR_AWAITS_NOBODY;
    for (uint16_t m = 0; m < node->ring->member_count; m++) {
        const struct gr_word *word = &node->holding[m].word;
        bool counts = word->view == node->horizon.view;
        uint64_t done = counts ? word->done : 0, has = counts ? word->has : 0;
        if (node->ring->member[m].gone)
            continue;
        undone = done < least.done ? m : undone;
        lacks = has < least.has ? m : lacks;
        least.done = GR_MIN(least.done, done);
        least.has = GR_MIN(least.has, has);
    }
    gr_assert(least.done < UINT64_MAX); // this node is a member
    least.awaits = least.done < least.called  ? undone
                   : least.has < least.called ? lacks
                                              : GR_AWAITS_NOBODY;
    return least;
}

// horizon-2.
static uint64_t done_here(const struct gr_node *node)
{
    const struct gr_horizon *horizon = &node->horizon;
    // What was signed before may still be on its way: it would only be refused (horizon-4).
    struct gr_instant at = gr_instant_after(horizon->called_at, node->config.write_timeout);
    if (horizon->cutoff != 0) // Closed keys wait meanwhile.
        at.ns = GR_MIN(at.ns, horizon->called_at.ns + gr_span_ms(CLOSED_WAIT_MS).ns);
    if (node->store != GR_OK || horizon->locks > 0 || !gr_instant_reached(node->now, at))
        return 0;
    for (uint32_t p = 0; p < node->ring->partitions; p++)
        if (gr_holder_has(node, p) && !gr_holder_owns(node, p))
            return 0;
    uint64_t oldest = GR_RULE(node, HORIZON_HINT_KEPT) ? horizon->oldest : UINT64_MAX;
    gr_assert(oldest > 0);
    return GR_MIN(horizon->called, oldest - 1);
}

// horizon-5.
static uint64_t has_here(struct gr_node *node)
{
    uint64_t has = node->horizon.done;
    for (uint32_t p = 0; p < node->ring->partitions && has > 0; p++) {
        if (!gr_holder_owns(node, p))
            continue;
        if (!node->partition[p].held || node->partition[p].damage != NULL)
            return 0;
        for (uint8_t i = 0; i < node->ring->n && GR_RULE(node, HORIZON_ALONE); i++) {
            uint16_t owner = gr_ring_owners(node->ring, p)[i];
            const struct gr_pair *pair = gr_board_pair(node, p, owner);
            if (owner != node->config.self)
                has = GR_MIN(has, pair->view == node->horizon.view ? pair->done : 0);
        }
    }
    return has;
}

static void fold(struct gr_node *node, uint32_t partition, uint64_t number)
{
    struct gr_partition *p = &node->partition[partition];
    if (number <= gr_clock_horizon(&p->clock) || !p->held || p->damage != NULL ||
        !gr_holder_owns(node, partition))
        return;
    const struct gr_clock_row **row;
    uint32_t count = gr_clock_below(&node->scratch, &p->clock, number, 1, &row);
    gr_clock_add_interval(&p->clock, GR_HORIZON, (struct gr_interval){1, number});
    row[count++] = gr_clock_row(&p->clock, GR_HORIZON);
    gr_assert(gr_clock_horizon(&p->clock) == number);
    p->hashed = false;
    gr_leftover_soon(node, p);
    gr_probe(&node->probes, GR_PROBE_HORIZON_ROSE);
    struct gr_store_write write = gr_holder_row(node, partition, row, count);
    gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_WRITE, .write = &write});
}

// closing-3.
static uint64_t risen_here(struct gr_node *node)
{
    struct gr_horizon *horizon = &node->horizon;
    uint64_t risen = horizon->cutoff != 0 ? horizon->called : 0;
    for (uint32_t p = 0; p < node->ring->partitions && risen > 0; p++)
        if (gr_holder_owns(node, p))
            risen = GR_MIN(risen, gr_clock_horizon(&node->partition[p].clock));
    if (risen != horizon->risen)
        horizon->risen_at = node->writes;
    horizon->risen = risen;
    return node->synced >= horizon->risen_at ? risen : 0;
}

void gr_horizon_look(struct gr_node *node)
{
    struct gr_horizon *horizon = &node->horizon;
    struct gr_word *said = &node->holding[node->config.self].word;
    if (horizon->called == 0 && horizon->patterns == 0)
        return; // there is nothing to be said
    uint64_t view = view_of(node);
    if (view != horizon->view)
        horizon->has = horizon->compared = 0;
    horizon->view = view;
    struct gr_word word = {life_of(node), view, done_here(node), 0, horizon->patterns,
        horizon->cutoff, risen_here(node)};
    if (said->view == view && said->done == word.done)
        word.has = said->has;
    if (horizon->has > word.has && node->synced >= horizon->has_at)
        word.has = horizon->has;
    horizon->closed = GR_MAX(horizon->closed, word.done);
    if (memcmp(&word, said, sizeof word) != 0) {
        *said = word;
        gr_node_emit(node, &(struct gr_effect){.type = GR_EFFECT_WORD, .word = &word});
    }
    struct gr_horizon_view least = gr_horizon_see(node);
    if (least.done > GR_MAX(horizon->done, horizon->has))
        gr_node_call_for(node, GR_TIMER_COMPARE);
    horizon->done = least.done;
    (void)gr_horizon_shut(node, view, horizon->done);
    uint64_t has = has_here(node);
    if (has > horizon->has) {
        horizon->has = has;
        horizon->has_at = node->writes;
    }
    for (uint32_t p = 0; p < node->ring->partitions && node->store == GR_OK; p++)
        fold(node, p, least.has);
    gr_survey_on_round(node, least.has);
    bool may_rise = horizon->cutoff != 0 && word.risen < horizon->called;
    if ((word.has < horizon->called || may_rise) && horizon->timer.place == 0)
        gr_timer_set(
            &node->timers, &horizon->timer, gr_instant_after(node->now, gr_span_ms(LOOK_MS)));
}

bool gr_horizon_waits(const struct gr_node *node)
{
    return node->horizon.done > node->horizon.has;
}

void gr_horizon_met(
    struct gr_node *node, uint32_t partition, uint16_t peer, uint64_t view, uint64_t done)
{
    struct gr_pair *pair = gr_board_pair(node, partition, peer);
    if (view != node->horizon.view || done == 0 || pair == NULL)
        return;
    pair->done = pair->view == view ? GR_MAX(pair->done, done) : done;
    pair->view = view;
}

uint64_t gr_horizon_shut(struct gr_node *node, uint64_t view, uint64_t done)
{
    if (view == node->horizon.view) {
        node->horizon.shut = GR_MAX(node->horizon.shut, done);
        node->horizon.compared = GR_MAX(node->horizon.compared, done);
    }
    return node->horizon.done;
}

static bool is_over(struct gr_actor actor, uint64_t number)
{
    return number > 0 && gr_actor_number(actor) <= number;
}

// horizon-4.
static bool is_late(const struct gr_node *node, uint32_t partition, const struct gr_dot *dot)
{
    return dot->counter != 0 && is_over(dot->actor, node->horizon.shut) &&
           !gr_clock_has(&node->partition[partition].clock, dot);
}

// horizon-6.
static void drop_lost_values(
    struct gr_node *node, const struct gr_keyop *op, struct gr_record *write)
{
    struct gr_floor lost = {.partition = op->partition, .bucket = op->key.bucket};
    for (struct gr_siblings all = {.of = write}; gr_siblings_next(&all);)
        if (is_late(node, op->partition, &all.at->dot) &&
            is_over(all.at->dot.actor, node->horizon.has))
            (void)gr_clock_add(&lost.below, &all.at->dot);
    if (lost.below.count > 0)
        *write = gr_floor_cut(&node->scratch, &(struct gr_floors){&lost, 1}, lost.bucket, write);
    gr_clock_deinit(&lost.below);
}

bool gr_horizon_admits(struct gr_node *node, const struct gr_keyop *op, struct gr_record *incoming)
{
    if ((op->kind != GR_KEYOP_DELTA && op->kind != GR_KEYOP_REPAIR) || op->unreadable ||
        op->is_repair)
        return true;
    bool is_write = op->kind == GR_KEYOP_DELTA;
    if (is_write && gr_actor_is_strict(op->dot.actor))
        drop_lost_values(node, op, incoming);
    bool late = is_late(node, op->partition, &op->dot), ends_epoch = false;
    for (struct gr_siblings all = {.of = incoming}; !late && gr_siblings_next(&all);) {
        bool is_reset = all.at->share && !gr_share_counts(all.at);
        if (is_reset || !is_late(node, op->partition, &all.at->dot))
            continue;
        late = !is_write || is_over(all.at->dot.actor, node->horizon.has); // horizon-6
        ends_epoch |= is_over(all.at->dot.actor, node->horizon.compared);
    }
    if (!late && ends_epoch)
        gr_horizon_lost(node);
    return !late;
}

bool gr_horizon_signs(const struct gr_node *node, const struct gr_context *seen)
{
    // This store was put back to what it once was.
    struct gr_dot next = {node->config.actor, UINT64_MAX};
    return gr_actor_number(next.actor) == 0 || !gr_context_covers(seen, &next);
}

bool gr_horizon_takes(const struct gr_node *node, struct gr_actor actor)
{
    return !is_over(actor, node->horizon.closed);
}

void gr_horizon_kept(struct gr_node *node, uint64_t oldest)
{
    gr_assert(oldest > 0);
    node->horizon.oldest = GR_MIN(node->horizon.oldest, oldest);
    if (oldest <= node->holding[node->config.self].word.done)
        gr_horizon_lost(node); // horizon-6
}

void gr_horizon_lost(struct gr_node *node)
{
    node->horizon.lives++;
    gr_horizon_look(node);
}

void gr_horizon_on_word(struct gr_node *node, uint16_t peer, const struct gr_word *word)
{
    gr_assert(peer != node->config.self && peer < node->ring->member_count);
    node->holding[peer].word = *word;
    gr_horizon_look(node);
}

void gr_horizon_on_called(struct gr_node *node, uint64_t number, struct gr_actor actor)
{
    gr_assert(actor.store == node->config.actor.store && number >= node->horizon.called);
    gr_assert(gr_actor_number(actor) > number); // horizon-1
    if (number > node->horizon.called)
        node->horizon.called_at = node->now;
    node->horizon.called = number;
    if (gr_actor_compare(actor, node->config.actor) != 0)
        node->horizon.locks = node->stats.locks;
    node->horizon.last = GR_MAX(node->horizon.last, gr_actor_number(node->config.actor));
    node->config.actor = actor;
    node->horizon.first = GR_MIN(node->horizon.first, gr_actor_number(actor)); // horizon-7
    gr_dots_forget(node);
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        node->partition[p].counter = 0;
        node->partition[p].unsure = false;
    }
    gr_horizon_look(node);
}

void gr_horizon_init(struct gr_node *node)
{
    uint64_t called = node->config.called;
    gr_assert(called == 0 || gr_actor_number(node->config.actor) > called); // horizon-1
    node->horizon = (struct gr_horizon){.called = called, .oldest = UINT64_MAX};
    node->horizon.first = gr_actor_number(node->config.actor);
    node->horizon.closed = called; // as far as it may have said before
    node->horizon.timer.kind = GR_TIMER_HORIZON;
}
