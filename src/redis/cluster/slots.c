// Client-driven coordination (§6.4): tells Redis Cluster clients which node to send each key to.
//
// Every node serves every key, so the slot map only saves a network hop. It is computed when needed.
//
//   slots-1  A partition goes to the first voter of its preference list that is at this node's site
//       and accepts cluster clients. That is also where its commands run (route-1).
//   slots-2  If the site has no such voter, the partition goes to another node of the site. A client
//       refreshes its map from any node in it, so one node elsewhere would draw the client away.
//   slots-3  All nodes of a site rank the candidates alike, and a node ranks itself by what it knows
//       best. MOVED therefore points up the ranking, and cannot loop. While nodes may still use
//       different rings, for SETTLE_MS after a change, it is not sent.
//   slots-4  A command is redirected by its first key. Commands between WATCH and EXEC are redirected
//       only behind a MOVED for one of their slots that arrived with them. They would overtake that
//       command. Keys of different slots may be mixed.
//   slots-5  node-redis and go-redis wait for MOVED before they refresh their map, and a node that
//       fails sends none. After such a failure each of their connections gets one MOVED, even if it
//       names this node. It is the reply to a command that came alone, so that no pipeline fails and no
//       write is reordered. Other libraries do not get it: redis-py would take the node for a replica.
//   slots-6  A member that has left in the latest ring change keeps one slot while it runs. node-redis
//       fails the commands in flight to a node that drops out of its map, and one slot has few.
//   slots-7  A node that is about to stop gives all its slots to others, and redirects its clients. For node-redis it keeps one, as in slots-6.
//   slots-8  A client scans the nodes of its own map, which may be outdated. SCAN and KEYS therefore also cover the
//       slots that this node has had since the connection was opened, or fetched the map. SCAN may repeat keys, so
//       it goes back MAP_AGE_MS further for a connection that has not fetched it.
//   slots-9  KEYS and DBSIZE should count each key once. A connection that is older than the return of a node gets one CLUSTERDOWN for them.
//   slots-10  A program that scans one node expects to use the keys on the same connection. After a scan
//       has covered slots of other nodes, that connection is therefore not redirected for SCANNED_MS.
//   slots-11  A voter that this node has demoted comes after the healthy ones. This node gives a partition to the
//       next voter only if that one has demoted it. Otherwise they would redirect a client to each other.
//
// Owns: shared->served.
#include "redis/cluster/slots.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/hash.h"

enum { SETTLE_MS = 1000, START_MS = 5000, SCANNED_MS = 10000, MAP_AGE_MS = 3600 * 1000 };

static bool accepts(const struct gr_redis_host *host, uint16_t member)
{
    return host->cluster_address(host->host, member) != NULL &&
           !(host->shared->is_leaving && member == host->self(host->host));
}

static bool is_near(const struct gr_redis_host *host, uint16_t member)
{
    return gr_ring_same_site(host->ring(host->host), member, host->self(host->host));
}

// slots-2. -1: no member of the ring qualifies.
static int any_member(const struct gr_redis_host *host, uint32_t partition, bool near)
{
    const struct gr_ring *ring = host->ring(host->host);
    uint64_t best_rank = 0;
    int best = -1;
    for (uint16_t m = 0; m < ring->member_count; m++) {
        if (ring->member[m].out || (near && !is_near(host, m)) || !accepts(host, m))
            continue;
        uint64_t rank = gr_hash64(gr_bytes(&partition, sizeof partition), ring->member[m].id);
        if (best < 0 || rank > best_rank) {
            best = m;
            best_rank = rank;
        }
    }
    return best;
}

// slots-1, slots-11.
static int first_voter(
    const struct gr_redis_host *host, const struct gr_preference *list, bool near)
{
    const struct gr_node *node = host->node(host->host);
    int self = -1, demoted = -1;
    for (uint8_t i = 0; i < list->n; i++) {
        uint16_t voter = list->voter[i];
        if (!(list->held >> i & 1) || (near && !is_near(host, voter)) || !accepts(host, voter))
            continue;
        if (voter == host->self(host->host))
            self = voter;
        else if (gr_node_slowness(node, voter) == GR_SLOW_NONE)
            return self < 0 || gr_node_is_demoted_by(node, voter) ? voter : self;
        else if (demoted < 0)
            demoted = voter;
    }
    return self >= 0 ? self : demoted;
}

// Other sites are used only by a node outside the ring that is alone at its site.
uint16_t gr_slots_member(const struct gr_redis_host *host, uint32_t partition)
{
    struct gr_preference list = gr_node_voters(host->node(host->host), partition);
    for (int near = 1; near >= 0; near--) {
        int member = first_voter(host, &list, near);
        member = member >= 0 ? member : any_member(host, partition, near);
        if (member >= 0)
            return (uint16_t)member;
    }
    return host->self(host->host);
}

// slots-6.
int gr_slots_kept(const struct gr_redis *session, uint16_t member)
{
    const struct gr_redis_host *host = &session->host;
    const struct gr_ring *ring = host->ring(host->host);
    bool is_stopping = member == host->self(host->host)
                           ? host->shared->is_leaving
                           : gr_node_is_draining(host->node(host->host), member);
    if (is_stopping && is_near(host, member) && gr_redis_uses_library(session, "node-redis") &&
        host->last_cluster_address(host->host, member) != NULL) // slots-7
        return (int)(ring->member[member].id % GR_SLOTS);
    if (!ring->member[member].out || ring->before == NULL || !is_near(host, member) ||
        !accepts(host, member))
        return -1;
    for (size_t i = 0; i < (size_t)ring->partitions * ring->before_n; i++)
        if (ring->before[i] == member)
            return (int)(ring->member[member].id % GR_SLOTS);
    return -1;
}

bool gr_slots_lists(const struct gr_redis_host *host, uint16_t member)
{
    return member == host->self(host->host) || (!host->ring(host->host)->member[member].out &&
                                                   is_near(host, member) && accepts(host, member));
}

bool gr_slots_is_down(const struct gr_redis_host *host, uint16_t member)
{
    return !host->ring(host->host)->member[member].out && is_near(host, member) &&
           host->cluster_address(host->host, member) == NULL &&
           host->last_cluster_address(host->host, member) != NULL;
}

struct gr_endpoint gr_slots_endpoint(const struct gr_redis_host *host, uint16_t member)
{
    const char *address = host->last_cluster_address(host->host, member);
    const char *colon = strrchr(address, ':');
    gr_assert(colon != NULL);
    int brackets = address[0] == '[';
    struct gr_endpoint endpoint = {.port = (unsigned)strtoul(colon + 1, NULL, 10)};
    snprintf(endpoint.host, sizeof endpoint.host, "%.*s", (int)(colon - address) - 2 * brackets,
        address + brackets);
    return endpoint;
}

static bool has_map(const struct gr_redis *session)
{
    return session->cluster && session->host.ready(session->host.host);
}

// slots-8. The nodes of a cluster become ready one after another, which no client has to follow.
static int64_t covers_since_ns(const struct gr_redis *session, const struct gr_redis_spec *spec)
{
    const struct gr_redis_shared *shared = session->host.shared;
    if (spec->close != gr_redis_close_scan && spec->close != gr_redis_close_keys)
        return INT64_MAX;
    if (spec->close == gr_redis_close_keys || session->has_fetched_map)
        return session->mapped.ns;
    int64_t first_ns =
        shared->first_served.ns + (shared->members_lost == 0 ? gr_span_ms(START_MS).ns : 0);
    return GR_MIN(
        session->mapped.ns, GR_MAX(session->mapped.ns - gr_span_ms(MAP_AGE_MS).ns, first_ns));
}

struct gr_bytes gr_slots_own(struct gr_redis *session, struct gr_redis_command *cmd)
{
    const struct gr_redis_host *host = &session->host;
    if (!has_map(session))
        return gr_bytes(NULL, 0);
    uint32_t partitions = host->ring(host->host)->partitions;
    const struct gr_instant *served = host->shared->served;
    int64_t since_ns = covers_since_ns(session, cmd->spec);
    uint8_t *bits = gr_arena_take_zero(&cmd->arena, (partitions + 7) / 8);
    for (uint32_t p = 0; p < partitions; p++) {
        if (gr_slots_member(host, p) != host->self(host->host)) {
            if (served == NULL || served[p].ns < since_ns)
                continue;
            session->unredirected_until =
                gr_instant_after(host->now(host->host), gr_span_ms(SCANNED_MS));
        }
        bits[p / 8] |= (uint8_t)(1U << p % 8);
    }
    return gr_bytes(bits, (partitions + 7) / 8);
}

void gr_redis_note_slots(const struct gr_redis_host *host)
{
    struct gr_redis_shared *shared = host->shared;
    if (!host->ready(host->host))
        return;
    uint32_t partitions = host->ring(host->host)->partitions;
    struct gr_instant now = host->now(host->host);
    if (shared->served == NULL) {
        shared->served =
            memset(gr_hook_memory(NULL, partitions * sizeof now), 0, partitions * sizeof now);
        shared->first_served = now;
    }
    bool has_slots[GR_MEMBERS_MAX] = {false}, has_grown = false;
    for (uint32_t p = 0; p < partitions; p++) {
        uint16_t member = gr_slots_member(host, p);
        has_slots[member] = true;
        has_grown |= !shared->has_slots[member];
        if (member == host->self(host->host))
            shared->served[p] = now;
    }
    memcpy(shared->has_slots, has_slots, sizeof has_slots);
    shared->map_version += has_grown;
    shared->members_noted = shared->members_lost;
}

// slots-9. True: the session may have missed a member.
static bool take_map_version(struct gr_redis *session)
{
    uint64_t known = session->map_version;
    gr_redis_note_slots(&session->host);
    session->map_version = session->host.shared->map_version;
    return known != session->map_version;
}

void gr_slots_refresh(struct gr_redis *session, bool fetches)
{
    if (!session->cluster)
        return;
    session->mapped = session->host.now(session->host.host);
    session->has_fetched_map = fetches;
    (void)take_map_version(session);
}

static bool counts_keys(const struct gr_redis_spec *spec)
{
    return spec->close == gr_redis_close_keys || spec->close == gr_redis_close_dbsize;
}

// slots-5.
static bool may_notify(const struct gr_redis *session)
{
    return session->members_lost != session->host.shared->members_lost &&
           (gr_redis_uses_library(session, "node-redis") ||
               gr_redis_uses_library(session, "go-redis")) &&
           session->queue.count == 1 && session->burst == 1 && !gr_redis_has_more(session);
}

// slots-4. The first key's slot that got MOVED in this pipeline, or -1.
static int find_moved(const struct gr_redis *session, const struct gr_redis_command *cmd)
{
    struct gr_redis_places places;
    if (session->moved == NULL || !gr_redis_places(cmd->top, cmd->arg, cmd->arg_count, &places))
        return -1;
    for (uint32_t i = 0; i < places.count; i++) {
        uint16_t slot = gr_key_slot(cmd->arg[gr_redis_place(&places, i)]);
        if (session->moved[slot / 8] >> slot % 8 & 1)
            return slot;
    }
    return -1;
}

static void note_moved(struct gr_redis *session, uint16_t slot)
{
    if (session->moved == NULL)
        session->moved = memset(gr_hook_memory(NULL, GR_SLOTS / 8), 0, GR_SLOTS / 8);
    session->moved[slot / 8] |= 1U << slot % 8;
}

// slots-10. slots-4, slots-5 and slots-7 take precedence.
static bool uses_scanned_keys(const struct gr_redis *session)
{
    const struct gr_redis_shared *shared = session->host.shared;
    return shared->now.ns < session->unredirected_until.ns && session->moved == NULL &&
           !may_notify(session) && !shared->is_leaving;
}

void gr_slots_redirect(struct gr_redis *session, struct gr_redis_command *cmd)
{
    const struct gr_redis_host *host = &session->host;
    struct gr_redis_shared *shared = host->shared;
    struct gr_redis_places places = {0};
    if (!cmd->failed && !cmd->inner && counts_keys(cmd->spec) && take_map_version(session))
        gr_redis_fail(cmd,
            "CLUSTERDOWN a node has been added to the slot map; fetch the map and repeat the command");
    if (cmd->failed || cmd->inner || !has_map(session))
        return;
    int moved = session->batch.open ? find_moved(session, cmd) : -1;
    if (moved < 0 &&
        (!gr_redis_places(cmd->spec, cmd->arg, cmd->arg_count, &places) || places.count == 0))
        return;
    uint16_t slot = moved >= 0 ? (uint16_t)moved : gr_key_slot(cmd->arg[places.first]);
    uint16_t member = gr_slots_member(host, gr_ring_partition(host->ring(host->host), slot));
    uint16_t self = host->self(host->host);
    bool here = member == self || gr_slots_kept(session, self) == slot;
    bool stays = (cmd->spec->flags & GR_REDIS_BATCH) || uses_scanned_keys(session) ||
                 (session->batch.watched.count > 0 && moved < 0) || // slots-4
                 cmd->mute || shared->now.ns - shared->ring_changed.ns < gr_span_ms(SETTLE_MS).ns;
    if (stays || (here && !may_notify(session))) {
        ++*(here ? &shared->traffic.counters.cluster_direct
                 : &shared->traffic.counters.cluster_indirect);
        return;
    }
    struct gr_endpoint to = gr_slots_endpoint(host, here ? self : member);
    session->members_lost = shared->members_lost;
    note_moved(session, slot);
    shared->traffic.counters.cluster_moved++;
    gr_redis_fail(cmd, "MOVED %u %s:%u", slot, to.host, to.port);
}

bool gr_slots_is_direct(const struct gr_redis *session, const struct gr_redis_command *cmd)
{
    const struct gr_redis_host *host = &session->host;
    struct gr_redis_places places;
    if (session->moved != NULL || !gr_redis_places(cmd->spec, cmd->arg, cmd->arg_count, &places))
        return false;
    uint16_t slot = places.count > 0 ? gr_key_slot(cmd->arg[places.first]) : 0;
    return places.count == 0 || gr_slots_member(host, gr_ring_partition(host->ring(host->host),
                                                          slot)) == host->self(host->host);
}
