// Read-only accessors of node state, for the client protocols, status reports and audits.
#include "core/handover/handover.h"
#include "core/strict/strict.h"

enum { MISSING_MS = 60000 }; // from then on nobody waits for it

struct gr_probes *gr_node_probes(struct gr_node *node)
{
    return &node->probes;
}

const struct gr_node_config *gr_node_config(const struct gr_node *node)
{
    return &node->config;
}

const struct gr_clock *gr_node_clock(const struct gr_node *node, uint32_t partition)
{
    gr_assert(partition < node->ring->partitions);
    return &node->partition[partition].clock;
}

int64_t gr_node_count(const struct gr_node *node, uint32_t partition)
{
    gr_assert(partition < node->ring->partitions);
    return node->partition[partition].count;
}

void gr_node_keyspace(const struct gr_node *node, uint32_t partition, struct gr_key_count *ret)
{
    gr_assert(partition < node->ring->partitions);
    const struct gr_partition *p = &node->partition[partition];
    ret[0].keys += p->leaf == NULL ? p->count : 0;
    for (uint16_t i = 0; p->leaf != NULL && i < p->keyspace.size; i++) {
        const struct gr_key_count *count = &p->keyspace.count[i];
        ret[count->database].keys += count->keys;
        ret[count->database].expiring += count->expiring;
        ret[count->database].expiry_s += count->expiry_s;
    }
}

uint32_t gr_node_under_replicated(const struct gr_node *node)
{
    uint32_t count = 0;
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        struct gr_preference list = gr_holder_list(node, p);
        uint8_t replicas = 0;
        for (uint8_t i = 0; i < list.n; i++)
            replicas += (list.held >> i & 1) && gr_node_peer_up(node, list.voter[i]);
        count += replicas < list.n;
    }
    return count;
}

struct gr_preference gr_node_voters(const struct gr_node *node, uint32_t partition)
{
    return gr_holder_list(node, partition);
}

bool gr_node_is_draining(const struct gr_node *node, uint16_t peer)
{
    gr_assert(peer < node->ring->member_count && peer != node->config.self);
    return gr_reach_is_reachable(node, peer) && node->peer[peer].draining;
}

uint64_t gr_node_serving_run(const struct gr_node *node, uint16_t peer)
{
    gr_assert(peer < node->ring->member_count && peer != node->config.self);
    return gr_reach_is_reachable(node, peer) && !node->peer[peer].draining ? node->peer[peer].run
                                                                           : 0;
}

uint64_t gr_node_ring_digest(const struct gr_node *node)
{
    return gr_holder_ring(node);
}

struct gr_owed_view gr_node_owed(const struct gr_node *node, uint16_t member)
{
    gr_assert(member < node->ring->member_count);
    for (uint32_t i = 0; i < node->owed_count; i++) {
        const struct gr_owed *owed = node->owed[i];
        if (owed->owner == node->ring->member[member].id)
            return (struct gr_owed_view){owed->count, owed->bytes, owed->oldest};
    }
    return (struct gr_owed_view){.count = 0};
}

const struct gr_sum *gr_node_tree(const struct gr_node *node, uint32_t partition)
{
    gr_assert(partition < node->ring->partitions);
    return node->partition[partition].leaf;
}

struct gr_sum gr_node_sum(const struct gr_node *node, uint32_t partition)
{
    gr_assert(partition < node->ring->partitions);
    return node->partition[partition].sum;
}

bool gr_node_shows(const struct gr_node *node, uint32_t partition)
{
    return gr_holder_shows(node, partition);
}

bool gr_node_held(const struct gr_node *node, uint32_t partition)
{
    gr_assert(partition < node->ring->partitions);
    gr_assert(!node->partition[partition].held || !node->partition[partition].dropping);
    return node->partition[partition].held;
}

bool gr_node_has(const struct gr_node *node, uint32_t partition)
{
    gr_assert(partition < node->ring->partitions);
    return node->partition[partition].dropping || gr_holder_has(node, partition);
}

bool gr_node_is_doubtful(const struct gr_node *node, uint32_t partition)
{
    return node->partition[partition].doubtful;
}

bool gr_node_damaged(const struct gr_node *node, uint32_t partition)
{
    gr_assert(partition < node->ring->partitions);
    return node->partition[partition].damage != NULL;
}

size_t gr_node_memory(const struct gr_node *node)
{
    return node->memory;
}

bool gr_node_is_drained(const struct gr_node *node)
{
    return node->executing == 0 && node->stats.locks == 0 && gr_reach_all_told(node);
}

struct gr_node_stats gr_node_stats(const struct gr_node *node)
{
    struct gr_node_stats stats = node->stats;
    gr_assert(stats.damaged <= node->ring->partitions);
    stats.calls = node->call_count - node->tracked_count;
    stats.tracked = node->tracked_count;
    stats.memory = node->memory;
    stats.latches = node->latches.count + node->cache.map.count;
    stats.cache_bytes = node->cache.bytes;
    stats.given = gr_dots_missing(node, (struct gr_span){0});
    for (int work = 0; work < GR_WORK_CLASSES; work++) {
        stats.work_slices[work] = node->throttle.cost[work] / GR_SLICE_BYTES;
        stats.background_slices += stats.work_slices[work];
    }
    stats.expiry_lag = gr_expire_scan_lag(node);
    stats.exchanges_open = node->repair->exchanges.count;
    stats.background_bytes = node->throttle.bytes;
    stats.background_rate = node->throttle.slice_rate;
    stats.foreground_p99 = gr_throttle_p99(&node->throttle);
    stats.background_target = gr_throttle_target(&node->throttle);
    return stats;
}

bool gr_node_is_founded(const struct gr_node *node)
{
    for (uint32_t p = 0; p < node->ring->partitions; p++)
        if (node->partition[p].held || gr_holder_any(node, p))
            return true;
    return false;
}

static bool is_enough(const struct gr_node *node, const struct gr_preference *list, uint8_t asked)
{
    gr_assert(list->n == node->ring->n); // which R and W fit
    struct gr_need need = gr_site_need(node->ring, list, asked, node->config.self);
    return gr_need_met(&need, list->held);
}

bool gr_node_has_voters(const struct gr_node *node)
{
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        struct gr_preference list = gr_holder_list(node, p);
        if (!is_enough(node, &list, node->config.r) || !is_enough(node, &list, node->config.w))
            return false;
    }
    return true;
}

bool gr_node_has_all_voters(const struct gr_node *node)
{
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        struct gr_preference list = gr_ring_preference(node->ring, p);
        for (uint8_t i = 0; i < list.n; i++)
            if (!gr_node_peer_up(node, list.member[i]) || !gr_holder_says(node, list.member[i], p))
                return false;
    }
    return true;
}

struct gr_transfer_view gr_node_transfers(const struct gr_node *node)
{
    struct gr_transfer_view view = {
        .received = node->handover->transfer.received, .voting = gr_upkeep_count_changes(node)};
    const struct gr_ring *ring = node->ring;
    for (uint32_t p = 0; p < ring->partitions; p++) {
        bool owns = gr_holder_owns(node, p), had = false;
        for (uint8_t i = 0; ring->before != NULL && i < ring->before_n; i++)
            had |= ring->before[(size_t)p * ring->before_n + i] == node->config.self;
        view.wanted += gr_source_is_wanted(node, p);
        view.gained += owns && !had && ring->before != NULL;
        view.leaving += !owns && gr_holder_has(node, p);
    }
    gr_assert(view.wanted + view.leaving <= ring->partitions); // none is both
    return view;
}

// The name of an unreachable member that the transfer of the partition needs, or NULL (source-1, leave-3).
static const char *find_blocker(const struct gr_node *node, uint32_t partition)
{
    const struct gr_ring *ring = node->ring;
    if (gr_source_is_wanted(node, partition)) {
        for (int m = -1; (m = gr_source_next(node, partition, m)) >= 0;)
            if (m != node->config.self && !gr_reach_is_reachable(node, (uint16_t)m))
                return ring->member[m].name;
    } else if (!gr_holder_owns(node, partition) && gr_holder_has(node, partition)) {
        const uint16_t *owner = gr_ring_owners(ring, partition);
        for (uint8_t i = 0; i < ring->n; i++)
            if (!gr_reach_is_reachable(node, owner[i]))
                return ring->member[owner[i]].name;
    }
    return NULL;
}

struct gr_backlog_sample gr_repair_look_backlogs(const struct gr_node *node, struct gr_instant now)
{
    enum { NORMAL_LAG_S = 180 }; // the expiry index has one row per key and minute
    struct gr_transfer_view transfers = gr_node_transfers(node);
    int64_t lag_s = gr_expire_scan_lag(node).ns / gr_span_ms(1000).ns;
    struct gr_backlog_sample sample = {
        .at = now, .hints_delivered = node->stats.hints_delivered, .expired = node->stats.expired};
    uint64_t *left = sample.left;
    left[GR_BACKLOG_FIRST_SCRUB] = node->stats.unread;
    left[GR_BACKLOG_BEHIND] = node->board->behind;
    left[GR_BACKLOG_INCOMING] = transfers.wanted;
    left[GR_BACKLOG_OUTGOING] = transfers.leaving;
    left[GR_BACKLOG_EXPIRY] = (uint64_t)GR_MAX(lag_s - NORMAL_LAG_S, 0);
    left[GR_BACKLOG_PURGE] = node->stats.uncleared;
    for (uint32_t i = 0; i < node->owed_count; i++)
        left[GR_BACKLOG_HINTS] += node->owed[i]->count;
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        left[GR_BACKLOG_CONTEXTS] += node->partition[p].strippable || gr_leftover_strips(node, p);
        const char **awaits =
            &sample.awaits[gr_holder_owns(node, p) ? GR_BACKLOG_INCOMING : GR_BACKLOG_OUTGOING];
        *awaits = *awaits != NULL ? *awaits : find_blocker(node, p);
        left[GR_BACKLOG_DROP] += node->partition[p].dropping;
    }
    sample.awaits[GR_BACKLOG_BEHIND] =
        sample.awaits[GR_BACKLOG_INCOMING]; // It includes those partitions.
    return sample;
}

struct gr_horizon_view gr_node_horizon(const struct gr_node *node)
{
    struct gr_horizon_view view = gr_horizon_see(node);
    view.has_floors = gr_survey_is_wanted(node);
    view.gaps = gr_dots_missing(node, gr_span_ms(MISSING_MS));
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        const struct gr_clock *clock = &node->partition[p].clock;
        uint32_t names = clock->count - (gr_clock_horizon(clock) > 0) -
                         (gr_clock_row(clock, GR_STRICT_ACTOR) != NULL);
        if (node->partition[p].held)
            view.names = GR_MAX(view.names, names);
    }
    return view;
}

uint8_t gr_node_least_w(const struct gr_node *node)
{
    uint8_t least = node->ring->n;
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        struct gr_preference list = gr_holder_list(node, p);
        for (uint8_t i = 0; i < list.n; i++) {
            struct gr_need need = gr_site_need(node->ring, &list, node->config.w, list.voter[i]);
            least = GR_MIN(least, gr_need_total(&need));
        }
    }
    return least;
}
