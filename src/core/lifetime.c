// Creates and frees a node.
//
// Owns: nothing. See node.c.
#include "core/command/command.h"
#include "core/handover/handover.h"
#include "core/replica/waiters.h"
#include "core/strict/strict.h"

struct gr_node_config gr_node_config_default(void)
{
    return (struct gr_node_config){
        .r = 2,
        .w = 2,
        .value_max = GR_VALUE_BYTES_MAX,
        .siblings_max = GR_SIBLINGS_MAX,
        .spoken = GR_SPOKEN_NEWEST,
        .read_timeout = gr_span_ms(500),
        .write_timeout = gr_span_ms(2000),
        .failover_timeout = gr_span_ms(250),
        .calls_max = 16384,
        .memory_max = 256u << 20,
        .latch_queue_max = 1024,
        .change_slots = 16384,
        .cache_bytes_max = (size_t)128 << 20,
        .cache_value_max = 4096,
        .cache_keys_percent = 50,
        .kept_value_min = 4096,
        .groups_commands = true,
        .inline_bytes_max = 4096,
        .page_rows = GR_BATCH_ELEMENTS + 1, // with the expiry time
        .batch_elements = GR_BATCH_ELEMENTS,
        .write_elements = GR_WRITE_ELEMENTS,
        .rank_block_rows = 64,
        .read_batch_max = GR_MATCH_KEYS_MAX,
        .index_page_rows = 2048,
        .exchange_bytes = 8 << 20,
        .stage_bytes = 2 << 20,
        .trim_bytes = 256 << 10,
        .exchange_interval = gr_span_ms(10000),
        .exchange_grace = gr_span_ms(10000),
        .lag_interval = gr_span_ms(1000),
        .scrub_interval = gr_span_ms(24 * 3600 * 1000),
        .expire_rest = gr_span_ms(10000),
        .expire_patience = gr_span_ms(3600 * 1000),
        .hint_bytes_max = 1u << 30,
        .queue_wait_max = gr_span_ms(5000),
        .background = gr_throttle_config_default(),
    };
}

// A partition that is empty for certain needs no scrub before it has a tree.
static void begin_trees(struct gr_node *node)
{
    bool skipped = !GR_RULE(node, PASS_SKIPPED);
    for (uint32_t p = 0; (skipped || node->config.blank) && p < node->ring->partitions; p++) {
        if (!skipped && !gr_holder_owns(node, p))
            continue;
        gr_assert(node->partition[p].leaf == NULL);
        size_t size = gr_merkle_leaves(node->ring) * sizeof(struct gr_sum);
        node->partition[p].leaf = gr_hook_memory(NULL, size);
        for (uint32_t i = 0; i < gr_merkle_leaves(node->ring); i++)
            node->partition[p].leaf[i] = (struct gr_sum){0};
    }
}

static bool may_start_for_strict(struct gr_node *node, uint16_t peer, uint32_t partition)
{
    gr_exchange_end_stalled(node, peer, partition);
    return gr_flow_may_start(node, peer, partition);
}

static bool next_strict_exchange(struct gr_node *node, uint16_t *ret_peer, uint32_t *ret_partition)
{
    return gr_upkeep_next_exchange(node, may_start_for_strict, ret_peer, ret_partition);
}

struct gr_node *gr_node_new(const struct gr_node_config *config)
{
    const struct gr_ring *ring = config->ring;
    gr_assert(config->self < ring->member_count);
    gr_assert(config->latch_queue_max >= 1);
    gr_assert(config->calls_max >= 1);
    gr_assert(config->read_batch_max <= GR_MATCH_KEYS_MAX);
    gr_assert(config->failover_timeout.ns > 0);
    gr_assert(gr_quorum_fits(config->r, ring->n));
    gr_assert(gr_quorum_fits(config->w, ring->n) && config->pw <= ring->n);
    gr_assert((unsigned)config->durability < GR_DURABILITY_COUNT);
    gr_assert(config->value_max > 0 && config->value_max <= GR_VALUE_BYTES_MAX);
    gr_assert(config->siblings_max > 0 && config->siblings_max <= GR_SIBLINGS_MAX);
    gr_assert(config->spoken <= GR_SPOKEN_NEWEST);
    gr_ring_check(ring);
    struct gr_node *node = gr_hook_memory(NULL, sizeof *node);
    *node =
        (struct gr_node){.config = *config, .ring = ring, .ring_digest = gr_ring_digest(ring) | 1};
    gr_random_init(&node->random, config->seed);
    node->run = gr_random_next(&node->random);
    node->partition = gr_hook_memory(NULL, ring->partitions * sizeof *node->partition);
    for (uint32_t p = 0; p < ring->partitions; p++)
        node->partition[p] = (struct gr_partition){0};
    gr_adopt_members(node, ring->member_count);
    gr_holder_init(node);
    gr_site_on_ring(node);
    gr_throttle_init(&node->throttle, &config->background);
    node->reach_timer.kind = GR_TIMER_REACH;
    node->health.timer.kind = GR_TIMER_HEALTH;
    node->pending_timer.kind = GR_TIMER_PENDING;
    node->survey.timer.kind = GR_TIMER_SURVEY;
    node->bid_timer.kind = GR_TIMER_BID;
    node->gate.timer.kind = GR_TIMER_GATE;
    gr_cleanup_init(node, GR_CLEANUP_SWEEP, &gr_sweep_job);
    gr_cleanup_init(node, GR_CLEANUP_CLEAR, &gr_clear_job);
    gr_cleanup_init(node, GR_CLEANUP_GARBAGE, &gr_garbage_job);
    gr_horizon_init(node);
    gr_board_init(node);
    gr_repair_init(node);
    gr_handover_init(node);
    gr_schedule_add_source(node, gr_job_next);
    gr_lag_init(node);
    gr_schedule_add_source(node, next_strict_exchange);
    begin_trees(node);
    for (uint32_t p = 0; config->blank && config->cache_keys_percent > 0 && p < ring->partitions;
        p++)
        node->partition[p].cached = GR_CACHED_ALL; // cache-3
    gr_holder_count(node);
    // An answer to a call of the run before may come over the new link: its id must name no call.
    node->ids = gr_random_next(&node->random) >> 8;
    return node;
}

static void free_call(struct gr_node *node, struct gr_call *call)
{
    (call->kind == GR_CALL_DUMP_PAGE ? gr_dump_page_cancel : gr_call_free)(node, call);
}

void gr_node_free(struct gr_node *node)
{
    gr_assert(node->sink == NULL);
    gr_strict_deinit(node);
    gr_execute_deinit(node);
    gr_transactions_deinit(node);
    gr_moves_deinit(node);
    gr_groups_deinit(node);
    gr_runs_deinit(node);
    gr_gate_deinit(node);
    gr_changes_deinit(node);
    gr_waiters_deinit(node);
    gr_locks_deinit(node);
    gr_ownerless_deinit(node);
    for (uint32_t i = 0; i < node->calls.bucket_count; i++)
        while (node->calls.bucket[i] != NULL)
            free_call(node, GR_CONTAINER(node->calls.bucket[i], struct gr_call, by_id));
    gr_assert(node->call_count == 0 && node->late.count == 0);
    gr_replica_deinit(node);
    gr_damage_deinit(node);
    gr_absence_deinit(node);
    gr_handover_deinit(node);
    gr_lag_deinit(node);
    gr_repair_deinit(node);
    gr_board_deinit(node);
    gr_pages_deinit(node);
    gr_hint_deinit(node);
    gr_dots_deinit(node);
    gr_assert(node->unapplied.count + node->unsynced.count == 0);
    gr_assert(node->lookups == 0 && node->givens.count == 0);
    for (uint32_t p = 0; p < node->ring->partitions; p++) {
        gr_clock_deinit(&node->partition[p].clock);
        gr_clock_deinit(&node->partition[p].staged);
        gr_hook_memory(node->partition[p].leaf, 0);
        gr_keyspace_deinit(&node->partition[p].keyspace);
        gr_source_forget(&node->partition[p]);
        gr_hook_memory(node->partition[p].awaited, 0);
    }
    gr_map_deinit(&node->calls);
    gr_cleanup_deinit(node);
    gr_timers_deinit(&node->timers);
    gr_arena_deinit(&node->scratch);
    gr_arena_deinit(&node->collector.arena);
    gr_holder_deinit(node);
    gr_assert(node->memory == 0);
    gr_assert(node->keyop_count == 0);
    gr_hook_memory(node->partition, 0);
    gr_hook_memory(node->stamps, 0);
    gr_hook_memory(node->peer, 0);
    gr_hook_memory(node, 0);
}
