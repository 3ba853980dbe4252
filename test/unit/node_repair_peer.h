// Random messages of anti-entropy, which the peers in node_test.c send.
#ifndef GR_TEST_NODE_REPAIR_PEER_H
#define GR_TEST_NODE_REPAIR_PEER_H

#include "core/inside.h"
#include "test/unit/node_world.h"

static inline struct gr_clock some_clock(struct world *world)
{
    struct gr_clock clock = {
        .row = gr_arena_array(&world->arena, struct gr_clock_row, 1), .count = below(world, 2)};
    clock.row[0] = (struct gr_clock_row){.actor = {100, 1}, .base = 1 + below(world, 60)};
    return clock;
}

// This node's own sums, or something else.
static inline const struct gr_sum *some_sums(
    struct world *world, uint32_t partition, uint32_t branches, bool equal, uint32_t *ret_count)
{
    struct gr_sum *sum = gr_arena_array(&world->arena, struct gr_sum, GR_MERKLE_LEAVES_MAX);
    const struct gr_sum *tree = gr_node_tree(world->node, partition);
    uint32_t leaves = gr_merkle_leaves(&world->ring), width = leaves / GR_MERKLE_BRANCHES;
    *ret_count = 0;
    for (uint32_t i = 0; i < GR_MERKLE_BRANCHES; i++)
        for (uint32_t k = 0; k < (branches != 0 ? width : 1); k++) {
            uint32_t from = i * width + k, to = branches != 0 ? from + 1 : from + width;
            if (branches != 0 && !(branches >> i & 1))
                continue;
            sum[*ret_count] = tree == NULL ? (struct gr_sum){0} : gr_merkle_sum(tree, from, to);
            sum[(*ret_count)++].low += !equal && chance(world, 300);
        }
    return sum;
}

// What a replica says that has seen all that this node has: and holds what it holds, or more.
static inline struct gr_record knowing(struct world *world, uint32_t partition, int key, bool shows)
{
    struct gr_record record = some_record(world, true);
    struct gr_context fill = gr_clock_fill(&world->arena, gr_node_clock(world->node, partition));
    fill = gr_context_join(&world->arena, &fill, &world->stored[key].context);
    record.context = shows ? gr_context_join(&world->arena, &record.context, &fill) : fill;
    record.count = shows ? record.count : 0;
    return record;
}

static inline bool answer_entropy(struct world *world, struct pending *p, struct gr_message *m)
{
    struct gr_message answer = {.id = m->id, .status = m->status};
    static uint64_t hash[PARTITIONS];
    static uint16_t list[PARTITIONS];
    struct gr_entry *entry = gr_arena_array(&world->arena, struct gr_entry, KEYS);
    struct gr_clock *clock = gr_arena_array(&world->arena, struct gr_clock, 1);
    switch (p->message) {
    case GR_MSG_PROBE:
        answer.type = GR_MSG_PROBED;
        for (uint32_t i = 0; i < PARTITIONS; i++)
            if (gr_ring_position(&world->ring, i, 0) >= 0 &&
                gr_ring_position(&world->ring, i, p->peer) >= 0) {
                list[answer.probed.partition_count] = (uint16_t)i;
                hash[answer.probed.partition_count++] = below(world, 9);
            }
        answer.probed.partition_count *= !chance(world, 200);
        answer.probed.partition_list = list;
        answer.probed.hash_list = hash;
        break;
    case GR_MSG_COVER:
        answer.type = GR_MSG_COVERED;
        for (uint16_t i = 0; i < PARTITIONS && chance(world, 800); i++)
            list[answer.covered.partition_count++] = i;
        answer.covered.partition_list = list;
        break;
    case GR_MSG_BEGIN:
        answer.type = GR_MSG_BEGUN;
        *clock = some_clock(world);
        answer.begun.clock = clock;
        answer.begun.sum_list =
            some_sums(world, p->partition, 0, chance(world, 300), &answer.begun.sum_count);
        break;
    case GR_MSG_BRANCH:
        answer.type = GR_MSG_LEAVES;
        answer.leaves.sum_list =
            some_sums(world, p->partition, p->branches, false, &answer.leaves.sum_count);
        break;
    case GR_MSG_RANGE:
        answer.type = GR_MSG_PAGE;
        answer.page.keys.end = p->cursor_end;
        answer.page.keys.entry = entry;
        answer.page.keys.entry_count = some_page(world, p, false, entry);
        break;
    case GR_MSG_OFFER:
        answer.type = GR_MSG_OFFERED;
        answer.offered.offer.index = p->index;
        answer.offered.offer.record = chance(world, 300)
                                          ? some_record(world, false)
                                          : knowing(world, p->partition, p->key, true);
        break;
    case GR_MSG_CHECK:
        answer.type = GR_MSG_CHECKED;
        answer.checked.store_us = chance(world, 500) ? 0 : (uint32_t)below(world, 1000000);
        break;
    case GR_MSG_BID:
    case GR_MSG_CLAIM:
        answer.type = GR_MSG_CLAIMED;
        answer.claimed.idle_ms = (uint32_t)below(world, 1000);
        answer.claimed.is_idle = chance(world, 500);
        break;
    case GR_MSG_JOIN:
        answer.type = GR_MSG_JOINED;
        break;
    default:
        return false;
    }
    *m = answer;
    return true;
}

// An exchange that a peer began: its messages in any order.
static inline void peer_exchanges(struct world *world)
{
    static const enum gr_message_type type[] = {GR_MSG_PROBE, GR_MSG_COVER, GR_MSG_BEGIN,
        GR_MSG_BRANCH, GR_MSG_RANGE, GR_MSG_RANGE, GR_MSG_OFFER, GR_MSG_OFFER, GR_MSG_JOIN};
    int k = (int)below(world, KEYS);
    uint16_t list[] = {(uint16_t)below(world, PARTITIONS)};
    struct gr_clock clock = some_clock(world);
    struct gr_message m = {
        .type = type[below(world, GR_COUNT(type))], .id = 7, .key = world->key[k]};
    uint32_t partition = gr_ring_partition(&world->ring, m.key.slot);
    if (m.type == GR_MSG_PROBE) {
        m.probe.hash = below(world, 9);
    } else if (m.type == GR_MSG_COVER) {
        m.cover = (struct gr_msg_cover){
            .partition_list = list, .clock_list = &clock, .partition_count = 1};
    } else if (m.type == GR_MSG_BEGIN) {
        m.begin.partition = partition;
    } else if (m.type == GR_MSG_BRANCH) {
        m.branch.branches = below(world, 1 << GR_MERKLE_BRANCHES);
    } else if (m.type == GR_MSG_RANGE) {
        m.range.cursor = gr_merkle_first(&world->ring, partition, below(world, 2) * 100);
        m.range.end = gr_merkle_first(&world->ring, partition, 200);
        m.range.limit = 1 + below(world, 2000);
    } else if (m.type == GR_MSG_OFFER) {
        m.offer.record = knowing(world, partition, k, chance(world, 500));
    } else {
        m.join = (struct gr_msg_join){partition, &clock};
    }
    say(world, (uint16_t)(1 + below(world, 2)), &m);
}

#endif
