// Bounded reads: one replica answers alone while it is provably recent enough.
//
// Such a get asks the partition's source first (get_source.c), which reports its replication lag with
// its state. If that state does not suffice, the get continues as an ordinary one.
//
//   get_bounded-1  The source answers alone only if it is complete up to the start of the get less
//       max_age, beyond the key's stamp, and beyond the stamp of the connection. Only a duration is
//       sent, so no two clocks are compared.
//   get_bounded-2  Otherwise R replicas are read, including the source. Across a network partition
//       that is available, but not bounded.
//   get_bounded-3  A strict read is instead within its bound or fails with GR_ERR_STALE. If the
//       source is not, all owners must answer under this ring, and be the only holders (lag-3).
//       Both need the source's answer, so the read waits for a slow source.
//   get_bounded-4  A read with a context asks the source, then R replicas, then all, until their
//       merged context includes it. It fails with GR_ERR_STALE if that has not happened and a replica
//       is silent. It is the client's own guarantee, so without max_age no stamp applies.
//
//   SOURCE -suffices-> answered
//     '-> QUORUM -suffices-> answered
//           '-> ALL -suffices-> answered, else GR_ERR_STALE
//
// Owns: nothing. The get belongs to get.c.
#include "core/request/get.h"

// ---- beginning -------------------------------------------------------------------------------

static bool is_in_bound(const struct gr_get_bound *bound, struct gr_instant complete)
{
    return bound->freshness == GR_FRESH_ANY || (complete.ns > 0 && complete.ns >= bound->oldest.ns);
}

// get_bounded-1.
bool gr_get_is_recent(const struct gr_get_bound *bound, struct gr_instant complete)
{
    return is_in_bound(bound, complete) &&
           (bound->freshness == GR_FRESH_ANY || complete.ns > bound->stamp.ns);
}

bool gr_get_is_covered(const struct gr_get_bound *bound, const struct gr_record *record)
{
    return gr_context_includes(&record->context, &bound->after);
}

// get_bounded-3. The voters are the owners, and nobody else holds the partition.
static bool is_settled(const struct gr_node *node, const struct gr_get *get)
{
    bool settled = gr_holder_unreported(node) < 0;
    for (uint16_t m = 0; m < node->ring->member_count && settled; m++)
        settled = gr_holder_says(node, m, get->partition) ==
                  (gr_ring_position(node->ring, get->partition, m) >= 0);
    return settled;
}

void gr_get_bounded_init(struct gr_node *node, struct gr_get *get)
{
    struct gr_get_bounded *bounded = gr_arena_new(&get->call.arena, struct gr_get_bounded);
    *bounded = (struct gr_get_bounded){.bound = *get->options.bound,
        .stage = GR_GET_SOURCE,
        .need = get->quorum.need,
        .begun = node->now};
    bounded->bound.after = gr_context_copy(&get->call.arena, &bounded->bound.after);
    uint16_t source = bounded->bound.source;
    bounded->position = source == GR_NO_SOURCE ? -1 : gr_preference_voted(&get->list, source);
    if (bounded->bound.freshness == GR_FRESH_STRICT && is_settled(node, get))
        bounded->ring = node->ring_digest;
    get->bounded = bounded;
    get->options.bound = &bounded->bound;
}

// ---- progress --------------------------------------------------------------------------------

void gr_get_bounded_on_state(struct gr_get *get, int position, const struct gr_recency *recency)
{
    struct gr_get_bounded *bounded = get->bounded;
    bool same = bounded->ring != 0 && recency->ring == bounded->ring;
    bounded->same_ring = (uint8_t)((bounded->same_ring & ~(1U << position)) | same << position);
    if (position == bounded->position)
        bounded->complete.ns = recency->known ? bounded->begun.ns - recency->lag.ns : 0;
}

static bool have_all_answered(const struct gr_get *get)
{
    return gr_need_bits(get->quorum.answered) == get->list.n;
}

// get_bounded-3.
static bool keeps_bound(const struct gr_node *node, const struct gr_get *get)
{
    const struct gr_get_bounded *bounded = get->bounded;
    bool all = have_all_answered(get) && bounded->same_ring == (1U << get->list.n) - 1;
    return bounded->bound.freshness != GR_FRESH_STRICT || all || !GR_RULE(node, STRICT_AT_QUORUM) ||
           (gr_get_has_answer(get, bounded->position) &&
               is_in_bound(&bounded->bound, bounded->complete));
}

static void ask_all(struct gr_get *get)
{
    get->bounded->stage = GR_GET_ALL;
    get->quorum.need = gr_need_any(get->list.n, get->list.n);
    get->quorum.need_owners = get->list.n;
}

void gr_get_bounded_widen(struct gr_node *node, struct gr_get *get)
{
    const struct gr_get_bounded *bounded = get->bounded;
    if (bounded->stage != GR_GET_SOURCE ||
        (bounded->bound.freshness == GR_FRESH_STRICT && bounded->position >= 0 &&
            (get->quorum.asked >> bounded->position & 1))) // get_bounded-3
        return;
    get->bounded->stage = GR_GET_QUORUM;
    get->quorum.need = bounded->need; // a source that sufficed may not have brought a value
    get->quorum.need_owners = get->options.pr;
    if (!keeps_bound(node, get))
        ask_all(get);
}

bool gr_get_bounded_needs_source(struct gr_node *node, struct gr_get *get)
{
    struct gr_get_bounded *bounded = get->bounded;
    if (bounded->stage != GR_GET_SOURCE)
        return false;
    int source = bounded->position;
    if (source >= 0 && ((get->quorum.unasked | get->quorum.asked) >> source & 1))
        return true;
    if (gr_get_has_answer(get, source) && !(get->unverified >> source & 1) &&
        gr_get_is_recent(&bounded->bound, bounded->complete) &&
        gr_get_is_covered(&bounded->bound, &get->record[source])) {
        get->quorum.need = gr_need_any(get->list.n, 1);
        get->quorum.need_owners = 0;
    } else {
        gr_get_bounded_widen(node, get);
    }
    return false;
}

bool gr_get_bounded_suffices(struct gr_node *node, struct gr_get *get)
{
    bool all = have_all_answered(get);
    if (keeps_bound(node, get) && (all || gr_get_is_covered(&get->bounded->bound, &get->merged)))
        return true;
    ask_all(get);
    return false;
}

enum gr_err gr_get_bounded_end(
    struct gr_node *node, const struct gr_get *get, enum gr_err err, bool *ret_alone)
{
    const struct gr_get_bound *bound = &get->bounded->bound;
    *ret_alone = err == GR_OK && get->bounded->stage == GR_GET_SOURCE;
    gr_assert(!*ret_alone || gr_get_is_recent(bound, get->bounded->complete)); // get_bounded-1
    gr_assert(err != GR_OK || keeps_bound(node, get));                         // get_bounded-3
    if (err == GR_OK) {
        gr_probe(&node->probes, *ret_alone ? GR_PROBE_GET_ALONE : GR_PROBE_GET_NOT_ALONE);
        ++*(*ret_alone ? &node->stats.reads_alone : &node->stats.reads_widened);
        return GR_OK;
    }
    if (get->bounded->stage != GR_GET_ALL && keeps_bound(node, get) &&
        gr_context_empty(&bound->after))
        return err;
    gr_probe(&node->probes, GR_PROBE_GET_STALE);
    node->stats.reads_stale++;
    return GR_ERR_STALE;
}

// ---- stamps-1 --------------------------------------------------------------------------------

static bool has_all_of(const struct gr_record *record, const struct gr_record *other)
{
    for (struct gr_siblings all = {.of = other}; gr_siblings_next(&all);)
        if (gr_sibling_lacks(gr_record_has(record, &all), all.at))
            return false;
    return true;
}

bool gr_get_source_has(const struct gr_node *node, const struct gr_get *get)
{
    uint16_t source = gr_stamps_source(node, get->partition);
    int position = source == GR_NO_SOURCE ? -1 : gr_preference_voted(&get->list, source);
    return gr_get_has_answer(get, position) && has_all_of(&get->record[position], &get->merged) &&
           has_all_of(&get->merged, &get->record[position]);
}
