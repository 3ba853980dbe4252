// Begins a bounded read (get_bounded.c): chooses the replica that may answer alone, and answers at
// once if that is this node and the key is cached.
//
//   get_source-1  The source is this node if it is a sound replica, else the nearest owner that
//       holds the partition. Another node stays the source until it is down or demoted, or is at another site
//       while one of this site is up.
//   get_source-2  A connection that outlives SETTLED_NS and is held back by its stamp brings the
//       next poll forward.
//
// Owns nothing.
#include "core/request/get.h"

enum { SETTLED_NS = 20 * 1000000 };

// ---- the source ------------------------------------------------------------------------------

static bool may_be_source(const struct gr_node *node, uint32_t partition, uint16_t member)
{
    return gr_ring_position(node->ring, partition, member) >= 0 &&
           (member == node->config.self ? gr_replica_is_sound(node, partition)
                                        : gr_holder_says(node, member, partition) &&
                                              gr_reach_is_reachable(node, member));
}

// get_source-1. GR_NO_SOURCE: no owner that holds the partition can be asked.
static uint16_t choose_source(struct gr_node *node, uint32_t partition)
{
    uint16_t self = node->config.self, last = gr_stamps_source(node, partition);
    uint16_t best = may_be_source(node, partition, self) ? self : GR_NO_SOURCE;
    const uint16_t *owner = gr_ring_owners(node->ring, partition);
    for (uint8_t i = 0; i < node->ring->n && best != self; i++)
        if (may_be_source(node, partition, owner[i]) &&
            (best == GR_NO_SOURCE || gr_site_nearer(node, GR_ASK_READ, owner[i], best)))
            best = owner[i];
    if (best == last || best == GR_NO_SOURCE)
        return best;
    if (best != self && last != GR_NO_SOURCE && may_be_source(node, partition, last) &&
        node->peer[last].far == node->peer[best].far &&
        gr_health_rank(node, last) <= gr_health_rank(node, best))
        return last;
    gr_stamps_set_source(node, partition, best);
    return best;
}

// ---- beginning -------------------------------------------------------------------------------

// get_bounded-1, get_source-2.
static void set_times(struct gr_node *node, const struct gr_request *request, uint32_t partition,
    struct gr_get_bound *bound)
{
    struct gr_instant connected = {GR_RULE(node, CONNECTION_UNSTAMPED) ? request->connected.ns : 0};
    bound->oldest.ns = GR_RULE(node, AGE_IGNORED) ? node->now.ns - request->max_age.ns : 0;
    bound->stamp.ns = GR_MAX(gr_stamps_of(node, partition, request->key.hash).ns, connected.ns);
    int64_t opened = GR_MAX(connected.ns, node->stamps->all.ns);
    if (bound->source == node->config.self && opened >= node->partition[partition].complete.ns &&
        node->now.ns - opened >= SETTLED_NS && node->now.ns - opened < node->config.lag_interval.ns)
        gr_node_call_for(node, GR_TIMER_LAG);
}

// This node is the source and has the key in its cache, so the read needs no call.
static bool answer_at_once(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, uint32_t partition, const struct gr_get_bound *bound)
{
    struct gr_record record;
    if (bound->source != node->config.self ||
        !gr_get_is_recent(bound, node->partition[partition].complete) ||
        !gr_replica_glance(node, &request->key, &GR_SCOPE_ALL, false, &record) ||
        !gr_get_is_covered(bound, &record))
        return false;
    struct gr_result result = {.acks = 1,
        .primaries = 1,
        .needed = 1,
        .quorum = 1,
        .reached = 1,
        .alone = true,
        .now = node->wall};
    struct gr_asker reader = *asker;
    reader.stamps = false;
    gr_probe(&node->probes, GR_PROBE_GET_ALONE_HERE);
    node->stats.gets++;
    node->stats.reads_alone++;
    gr_get_show(node, &record, &result);
    result.key = &request->key;
    gr_get_select(node, &request->scope, &result);
    gr_asker_tell(node, &reader, &result, true);
    return true;
}

void gr_get_bounded_start(struct gr_node *node, const struct gr_asker *asker,
    const struct gr_request *request, struct gr_get_options *options)
{
    gr_assert(request->op == GR_OP_GET && request->freshness != GR_FRESH_QUORUM);
    uint32_t partition = gr_ring_partition(node->ring, request->key.slot);
    gr_stamps_begin(node);
    node->serves_bounded = true;
    struct gr_get_bound bound = {.freshness = request->freshness,
        .source = choose_source(node, partition),
        .after = request->context};
    set_times(node, request, partition, &bound);
    if (answer_at_once(node, asker, request, partition, &bound))
        return;
    options->bound = &bound;
    gr_get_start(node, asker, &request->key, options);
}
