// Measures the traffic of lag tracking among simulated members: lag_traffic_test [MEMBERS PARTITIONS].
//
// The nodes are real cores on simulated disks. Owners are drawn at random, so a node has as many
// different peers as a ring can give it. Under load, every partition is written between each poll and
// its arrival, so every reply carries clocks. Frames are counted without TCP and TLS headers.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "base/random.h"
#include "sim/world.h"
#include "wire/peer/frame.h"

enum { REPLICAS = 3, SETTLE_S = 3, MEASURED_S = 2, STEP_MS = 250, BYTES_PER_S_MAX = 50000 };

struct host {
    struct gr_node *node;
    struct gr_node_config config;
    struct sim_disk disk;
    struct gr_holds holds;
    uint64_t held[GR_HOLDS_WORDS_MAX];
    bool unreported;
    uint64_t bytes, frames; // of polls and their replies, sent and received
};

struct waiting {
    struct gr_list_node link;
    struct gr_arena arena;
    struct gr_event event;
    uint16_t node;
};

static struct host *hosts;
static struct gr_ring ring;
static struct gr_list queue, polls;
static struct gr_instant now = {1};
static uint64_t replies_with_clocks;

static struct waiting *push(struct gr_list *list, uint16_t node, struct gr_event event)
{
    struct waiting *waiting = gr_hook_memory(NULL, sizeof *waiting);
    *waiting = (struct waiting){.event = event, .node = node};
    gr_list_append(list, &waiting->link);
    return waiting;
}

static void carry(uint16_t from, uint16_t to, const struct gr_message *message)
{
    struct waiting *next = push(message->type == GR_MSG_POLL ? &polls : &queue, to,
        (struct gr_event){.type = GR_EVENT_MESSAGE, .peer = from});
    struct gr_message *decoded = gr_arena_new(&next->arena, struct gr_message);
    struct gr_writer frame;
    struct gr_bytes body;
    size_t size;
    gr_writer_init(&frame, GR_FRAME_BYTES_MAX);
    gr_frame_encode(&frame, GR_FRAME_VERSION, message);
    struct gr_bytes bytes = gr_arena_copy(&next->arena, gr_writer_bytes(&frame));
    gr_writer_deinit(&frame);
    if (gr_frame_split(bytes, GR_FRAME_BYTES_MAX, &body, &size) != GR_OK ||
        gr_frame_decode(body, GR_FRAME_VERSION, &next->arena, decoded) != GR_OK)
        gr_unreachable("a frame is read as it was written");
    next->event.message = decoded;
    if (message->type != GR_MSG_POLL && message->type != GR_MSG_POLLED)
        return;
    replies_with_clocks += message->clock_count > 0;
    hosts[from].bytes += size;
    hosts[to].bytes += size;
    hosts[from].frames++;
    hosts[to].frames++;
}

static void emit(void *arg, const struct gr_effect *effect)
{
    struct host *host = arg;
    uint16_t self = host->config.self;
    struct gr_event done = {.ticket = effect->ticket};
    if (effect->type == GR_EFFECT_SEND) {
        carry(self, effect->peer, effect->message);
    } else if (effect->type == GR_EFFECT_WRITE) {
        sim_disk_write(&host->disk, effect->write, host->config.actor);
        sim_disk_synced(&host->disk, effect->write->number);
        push(&queue, self,
            (struct gr_event){.type = GR_EVENT_SYNCED, .number = effect->write->number});
    } else if (effect->type == GR_EFFECT_READ) {
        struct waiting *next = push(&queue, self, done);
        next->event.type = GR_EVENT_READ_DONE;
        next->event.status = sim_disk_read_part(
            &host->disk, &effect->key, effect->scope, &next->arena, &next->event.record);
    } else if (effect->type == GR_EFFECT_SCAN) {
        struct waiting *next = push(&queue, self, done);
        next->event.type = GR_EVENT_SCAN_DONE;
        sim_disk_scan(&host->disk, ring.partitions, effect, &next->arena, &next->event);
    } else if (effect->type == GR_EFFECT_HOLDS) {
        memcpy(host->held, effect->holds->held, effect->holds->words * sizeof *host->held);
        host->holds = (struct gr_holds){
            .ring = effect->holds->ring, .words = effect->holds->words, .held = host->held};
        host->unreported = true;
    }
}

static void step(uint16_t node, struct gr_event event)
{
    event.now = now;
    event.wall = (struct gr_wall){1700000000000 + now.ns / 1000000};
    gr_node_step(hosts[node].node, &event, &(struct gr_sink){emit, &hosts[node]});
}

static void deliver(struct gr_list *list)
{
    for (struct gr_list_node *link; (link = gr_list_take(list)) != NULL;) {
        struct waiting *next = GR_CONTAINER(link, struct waiting, link);
        step(next->node, next->event);
        gr_arena_deinit(&next->arena);
        gr_hook_memory(next, 0);
    }
}

static void report_holders(void)
{
    for (uint16_t m = 0; m < ring.member_count; m++) {
        for (uint16_t to = 0; to < ring.member_count && hosts[m].unreported; to++)
            if (to != m)
                step(to, (struct gr_event){.type = GR_EVENT_HOLDS,
                             .peer = m,
                             .run = hosts[m].config.run,
                             .holds = &hosts[m].holds});
        hosts[m].unreported = false;
    }
}

// Each owner takes its turn as the coordinator, so that clocks have a row for each.
static void write_partitions(void)
{
    static uint32_t round, number;
    bool written[GR_PARTITIONS_MAX] = {false};
    round++;
    for (uint32_t left = ring.partitions; left > 0; number++) {
        struct gr_request put = {.op = GR_OP_PUT,
            .key = gr_key_make(gr_bytes_text("default"), gr_bytes(&number, sizeof number)),
            .value = gr_bytes_text("v")};
        uint32_t p = gr_ring_partition(&ring, put.key.slot);
        if (written[p])
            continue;
        written[p] = true;
        left--;
        step(gr_ring_owners(&ring, p)[round % REPLICAS],
            (struct gr_event){.type = GR_EVENT_REQUEST, .request = &put});
    }
    deliver(&queue);
}

static void pass(int seconds, bool loaded)
{
    for (int i = 0; i < seconds * 1000 / STEP_MS; i++) {
        now = gr_instant_after(now, gr_span_ms(STEP_MS));
        for (uint16_t m = 0; m < ring.member_count; m++)
            step(m, (struct gr_event){.type = GR_EVENT_TICK});
        if (loaded && polls.count > 0)
            write_partitions();
        deliver(&polls);
        deliver(&queue);
        report_holders();
    }
}

static bool measure(const char *name, bool loaded)
{
    pass(SETTLE_S, loaded);
    for (uint16_t m = 0; m < ring.member_count; m++)
        hosts[m].bytes = hosts[m].frames = 0;
    replies_with_clocks = 0;
    pass(MEASURED_S, loaded);
    const struct host *busiest = hosts;
    bool known = true;
    for (uint16_t m = 0; m < ring.member_count; m++) {
        struct gr_lag_view view = gr_node_lag(hosts[m].node, now);
        known &= view.known > 0 && view.unknown == 0 && view.awaits == GR_AWAITS_NOBODY;
        busiest = hosts[m].bytes > busiest->bytes ? &hosts[m] : busiest;
    }
    bool good = known && busiest->bytes / MEASURED_S < BYTES_PER_S_MAX &&
                (replies_with_clocks > 0) == loaded;
    printf("%s - %u members, %u partitions, %s: the lag is %s, and the busiest node sends and "
           "receives %llu bytes in %llu frames per second\n",
        good ? "ok" : "not ok", ring.member_count, ring.partitions, name,
        known ? "known" : "unknown", (unsigned long long)busiest->bytes / MEASURED_S,
        (unsigned long long)busiest->frames / MEASURED_S);
    return good;
}

static void make_ring(uint16_t members, uint32_t partitions)
{
    struct gr_member *member = gr_hook_memory(NULL, members * sizeof *member);
    for (uint16_t m = 0; m < members; m++) {
        member[m] = (struct gr_member){.id = m + 1U};
        snprintf(member[m].name, sizeof member[m].name, "n%u", m);
    }
    gr_ring_init(&ring, partitions, REPLICAS, member, members);
    gr_hook_memory(member, 0);
    struct gr_random random;
    gr_random_init(&random, 1);
    for (uint32_t p = 0, shift = 0; p < partitions; p++) {
        if (p % members == 0) // each lap around the members gives them other peers
            shift = (uint32_t)gr_random_below(&random, (uint64_t)members * members);
        uint32_t second = 1 + shift % (members / 2U - 1), third = 1 + shift / members / 2;
        uint16_t *owner = &ring.owner[(size_t)p * REPLICAS];
        owner[0] = (uint16_t)(p % members);
        owner[1] = (uint16_t)((p + second) % members);
        owner[2] = (uint16_t)((p + second + third) % members);
    }
}

int main(int count, char **word)
{
    unsigned long asked = count > 2 ? strtoul(word[1], NULL, 10) : 20;
    unsigned long partitions = count > 2 ? strtoul(word[2], NULL, 10) : 64;
    if (asked < 4 || asked > GR_MEMBERS_MAX || partitions < asked ||
        partitions > GR_PARTITIONS_MAX || (partitions & (partitions - 1)) != 0) {
        (void)fprintf(stderr,
            "MEMBERS is 4 to %d, and PARTITIONS a power of two from MEMBERS to %d\n",
            GR_MEMBERS_MAX, GR_PARTITIONS_MAX);
        return 2;
    }
    uint16_t members = (uint16_t)asked;
    make_ring(members, (uint32_t)partitions);
    hosts = gr_hook_memory(NULL, members * sizeof *hosts);
    for (uint16_t m = 0; m < members; m++) {
        struct host *host = &hosts[m];
        *host = (struct host){.config = gr_node_config_default()};
        host->config.self = m;
        host->config.seed = host->config.run = m + 1U;
        host->config.actor = (struct gr_actor){.store = ~(uint64_t)m, .run = (m + 1ULL) << 32};
        host->config.ring = &ring;
        host->config.blank = true;
        host->config.spoken = GR_SPOKEN_NEWEST;
        sim_disk_init(&host->disk);
        host->node = gr_node_new(&host->config);
        sim_disk_load(&host->disk, host->node);
    }
    for (uint16_t m = 0; m < members; m++)
        for (uint16_t peer = 0; peer < members; peer++)
            if (peer != m)
                step(m, (struct gr_event){
                            .type = GR_EVENT_LINK, .peer = peer, .up = true, .run = peer + 1U});
    bool good = measure("idle", false);
    good &= measure("under load", true);
    printf("1..2\n");
    for (uint16_t m = 0; m < members; m++) {
        gr_node_free(hosts[m].node);
        sim_disk_deinit(&hosts[m].disk);
    }
    gr_hook_memory(hosts, 0);
    gr_ring_deinit(&ring);
    return !good;
}
