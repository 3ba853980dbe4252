// The CLUSTER command, from which Redis Cluster clients learn the slot map (slots.c).
//
// Source: redis.io/commands/cluster, and the cluster specification.
//
//   topology-1  Every slot is listed exactly once, in ascending ranges, and neighbours are merged.
//   topology-2  Every node is a primary. A node that is listed as a replica of some slots goes missing
//       from several clients' lists of primaries.
//   topology-3  A node's id is the same on all nodes and across restarts.
//   topology-4  CLUSTER NODES lists a member that is down, with the flag `fail`. Lettuce 6 refuses a
//       redirection to a node that it has not seen there.
//
// Owns nothing: a map lives in the arena of its command.
#include <inttypes.h>
#include <stdio.h>

#include "redis/cluster/slots.h"

enum { ID_BYTES = 41, TEXT_BYTES_MAX = 2 << 20 };

struct range {
    uint32_t first, last; // slots
    uint16_t member;
    struct range *next; // of the same member
};

struct shard {
    struct range *first, *last;
    uint32_t count;
    bool listed;
};

struct map {
    const struct gr_redis_host *host;
    const struct gr_ring *ring;
    struct range *range;
    uint32_t range_count;
    struct shard *shard; // by member
    uint32_t listed, with_slots;
};

static const uint16_t *members_by_slot(const struct gr_redis *session, struct gr_arena *arena)
{
    const struct gr_redis_host *host = &session->host;
    const struct gr_ring *ring = host->ring(host->host);
    uint16_t *by_slot = gr_arena_array(arena, uint16_t, GR_SLOTS);
    for (uint32_t p = 0, slot = 0; p < ring->partitions; p++) {
        uint16_t member = gr_slots_member(host, p);
        for (uint32_t end = gr_ring_first_slot(ring, p + 1); slot < end; slot++)
            by_slot[slot] = member;
    }
    for (uint16_t m = 0; m < ring->member_count; m++) {
        int kept = gr_slots_kept(session, m);
        if (kept >= 0)
            by_slot[kept] = m;
    }
    return by_slot;
}

// topology-1.
static struct map read_map(struct gr_redis *session, struct gr_redis_command *cmd)
{
    const struct gr_redis_host *host = &session->host;
    const struct gr_ring *ring = host->ring(host->host);
    struct map map = {.host = host,
        .ring = ring,
        .range =
            gr_arena_array(&cmd->arena, struct range, ring->partitions + 2U * ring->member_count),
        .shard = gr_arena_take_zero(&cmd->arena, ring->member_count * sizeof *map.shard)};
    struct range *last = NULL;
    const uint16_t *by_slot = members_by_slot(session, &cmd->arena);
    for (uint32_t slot = 0; slot < GR_SLOTS; slot++) {
        uint16_t member = by_slot[slot];
        struct shard *shard = &map.shard[member];
        if (last == NULL || last->member != member) {
            last = &map.range[map.range_count++];
            *last = (struct range){.first = slot, .member = member};
            *(shard->count++ == 0 ? &shard->first : &shard->last->next) = last;
            shard->last = last;
        }
        last->last = slot;
    }
    for (uint16_t m = 0; m < ring->member_count; m++) {
        map.shard[m].listed = map.shard[m].count > 0 || gr_slots_lists(host, m);
        map.listed += map.shard[m].listed;
        map.with_slots += map.shard[m].count > 0;
    }
    return map;
}

// topology-3.
static const char *id_of(const struct gr_ring *ring, uint16_t member, char text[ID_BYTES])
{
    snprintf(text, ID_BYTES, "%016" PRIx64 "%024d", ring->member[member].id, 0);
    return text;
}

GR_REDIS_RUN(cluster_slots)
{
    gr_slots_refresh(session, true);
    struct map map = read_map(session, cmd);
    char id[ID_BYTES];
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_array(&resp, map.range_count);
    for (const struct range *range = map.range; range < map.range + map.range_count; range++) {
        struct gr_endpoint at = gr_slots_endpoint(map.host, range->member);
        gr_resp_array(&resp, 3);
        gr_resp_integer(&resp, range->first);
        gr_resp_integer(&resp, range->last);
        gr_resp_array(&resp, 4);
        gr_resp_text(&resp, at.host);
        gr_resp_integer(&resp, at.port);
        gr_resp_text(&resp, id_of(map.ring, range->member, id));
        gr_resp_map(&resp, 0);
    }
}

// The port accepts both plaintext and TLS, so it is given under both names.
static void reply_shard(const struct gr_resp *resp, const struct map *map, uint16_t member)
{
    char id[ID_BYTES];
    struct gr_endpoint at = gr_slots_endpoint(map->host, member);
    gr_resp_map(resp, 2);
    gr_resp_text(resp, "slots");
    gr_resp_array(resp, 2 * (size_t)map->shard[member].count);
    for (const struct range *range = map->shard[member].first; range != NULL; range = range->next) {
        gr_resp_integer(resp, range->first);
        gr_resp_integer(resp, range->last);
    }
    gr_resp_text(resp, "nodes");
    gr_resp_array(resp, 1);
    gr_resp_map(resp, 8);
    gr_resp_entry_text(resp, "id", id_of(map->ring, member, id));
    gr_resp_entry_integer(resp, "port", at.port);
    gr_resp_entry_integer(resp, "tls-port", at.port);
    gr_resp_entry_text(resp, "ip", at.host);
    gr_resp_entry_text(resp, "endpoint", at.host);
    gr_resp_entry_text(resp, "role", "master");
    gr_resp_entry_integer(resp, "replication-offset", 0);
    gr_resp_entry_text(resp, "health", "online");
}

GR_REDIS_RUN(cluster_shards)
{
    gr_slots_refresh(session, true);
    struct map map = read_map(session, cmd);
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_array(&resp, map.listed);
    for (uint16_t m = 0; m < map.ring->member_count; m++)
        if (map.shard[m].listed)
            reply_shard(&resp, &map, m);
}

// There is no cluster bus, so its port is 0.
static void print_node(struct gr_writer *to, const struct map *map, uint16_t member)
{
    char id[ID_BYTES];
    struct gr_endpoint at = gr_slots_endpoint(map->host, member);
    bool is_up = map->shard[member].listed;
    gr_redis_print(to, "%s %s:%u@0 %smaster%s - 0 0 %" PRIu64 " %s", id_of(map->ring, member, id),
        at.host, at.port, member == map->host->self(map->host->host) ? "myself," : "",
        is_up ? "" : ",fail", map->ring->version, is_up ? "connected" : "disconnected");
    for (const struct range *range = map->shard[member].first; range != NULL; range = range->next) {
        gr_redis_print(to, " %u", range->first);
        if (range->last != range->first)
            gr_redis_print(to, "-%u", range->last);
    }
    gr_write_u8(to, '\n');
}

static void reply_text(
    struct gr_redis *session, struct gr_redis_command *cmd, struct gr_writer *text)
{
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_assert(!text->bad);
    gr_resp_verbatim(&resp, gr_writer_bytes(text));
    gr_writer_deinit(text);
}

GR_REDIS_RUN(cluster_nodes)
{
    gr_slots_refresh(session, true);
    struct map map = read_map(session, cmd);
    struct gr_writer text;
    gr_writer_init(&text, TEXT_BYTES_MAX);
    for (uint16_t m = 0; m < map.ring->member_count; m++)
        if (map.shard[m].listed || gr_slots_is_down(map.host, m)) // topology-4
            print_node(&text, &map, m);
    reply_text(session, cmd, &text);
}

GR_REDIS_RUN(cluster_info)
{
    struct map map = read_map(session, cmd);
    struct gr_writer text;
    gr_writer_init(&text, TEXT_BYTES_MAX);
    gr_redis_print(&text,
        "cluster_state:%s\r\ncluster_slots_assigned:%d\r\ncluster_slots_ok:%d\r\n"
        "cluster_slots_pfail:0\r\ncluster_slots_fail:0\r\n",
        gr_redis_host_serves(map.host) || map.host->shared->is_leaving ? "ok" : "fail", GR_SLOTS,
        GR_SLOTS);
    gr_redis_print(&text,
        "cluster_known_nodes:%u\r\ncluster_size:%u\r\ncluster_current_epoch:%" PRIu64
        "\r\ncluster_my_epoch:%" PRIu64 "\r\n",
        map.listed, map.with_slots, map.ring->version, map.ring->version);
    reply_text(session, cmd, &text);
}

GR_REDIS_RUN(cluster_myid)
{
    char id[ID_BYTES];
    const struct gr_redis_host *host = &session->host;
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_text(&resp, id_of(host->ring(host->host), host->self(host->host), id));
}

GR_REDIS_RUN(cluster_keyslot)
{
    struct gr_resp resp = gr_redis_reply(session, cmd);
    gr_resp_integer(&resp, gr_key_slot(cmd->arg[2]));
}
