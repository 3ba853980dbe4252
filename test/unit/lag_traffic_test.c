// Measures the traffic of lag tracking among simulated members: lag_traffic_test [MEMBERS PARTITIONS].
//
// The nodes are real cores on simulated disks. Owners are drawn at random, so a node has as many
// different peers as a ring can give it. Under load, every partition is written between each poll and
// its arrival, so every reply carries clocks. Frames are counted without TCP and TLS headers.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/random.h"
#include "test/trio.h"

enum { REPLICAS = 3, SETTLE_S = 3, MEASURED_S = 2, STEP_MS = 250, BYTES_PER_S_MAX = 50000 };

// Polls and their replies that a node has sent and received.
struct traffic {
    uint64_t bytes, frames;
};

static struct traffic traffic[GR_MEMBERS_MAX];
static struct gr_ring ring;
static uint64_t replies_with_clocks;
static bool has_delayed_polls;

static bool count_and_delay_polls(int from, int to, const struct gr_message *message, size_t size)
{
    if (message->type != GR_MSG_POLL && message->type != GR_MSG_POLLED)
        return false;
    replies_with_clocks += message->type == GR_MSG_POLLED && message->polled.partition_count > 0;
    traffic[from].bytes += size;
    traffic[to].bytes += size;
    traffic[from].frames++;
    traffic[to].frames++;
    has_delayed_polls |= message->type == GR_MSG_POLL;
    return message->type == GR_MSG_POLL;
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
        trio_event(gr_ring_owners(&ring, p)[round % REPLICAS],
            (struct gr_event){.type = GR_EVENT_REQUEST, .request = &put});
    }
}

static void pass(int seconds, bool loaded)
{
    for (int i = 0; i < seconds * 1000 / STEP_MS; i++) {
        trio_jump(STEP_MS);
        if (loaded && has_delayed_polls)
            write_partitions();
        has_delayed_polls = false;
        trio_deliver_delayed();
    }
}

static bool measure(const char *name, bool loaded)
{
    pass(SETTLE_S, loaded);
    memset(traffic, 0, sizeof traffic);
    replies_with_clocks = 0;
    pass(MEASURED_S, loaded);
    const struct traffic *busiest = traffic;
    struct gr_instant now = {(trio_ms() + 1) * 1000000};
    bool known = true;
    for (uint16_t m = 0; m < ring.member_count; m++) {
        struct gr_lag_view view = gr_node_lag(trio_node(m), now);
        known &= view.known > 0 && view.unknown == 0 && view.awaits == GR_AWAITS_NOBODY;
        busiest = traffic[m].bytes > busiest->bytes ? &traffic[m] : busiest;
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
    make_ring((uint16_t)asked, (uint32_t)partitions);
    trio_open(ring, gr_node_config_default(), count_and_delay_polls);
    bool good = measure("idle", false);
    good &= measure("under load", true);
    trio_close();
    const char *failure = trio_take_failure();
    printf("%s - the nodes end without corruption or locks%s\n1..3\n",
        failure[0] == 0 ? "ok" : "not ok", failure);
    return !good || failure[0] != 0;
}
