// Gives a new cluster a ring that follows its sites, racks, hosts and weights (§4.6, §6.2).
//
// Ring 1 depends only on the order of the members, because a member with an empty disk computes it alone.
//
//   founding-1  If the labels call for it (gr_layout_improve), ring 2 is committed once every member has reported
//       that it has no data. No node serves requests before that.
//   founding-2  Every member computes the same bytes for ring 2, so concurrent commits do not conflict.
//   founding-3  Data is never moved without an operator. Any other cluster keeps ring 1, and reports it as
//       unplanned.
//   founding-4  Ring 2 also groups the partitions by their owners, which keeps the slot map small.
//   founding-5  The core learns what other members hold only after this decision. It would otherwise claim the
//       partitions of ring 1, and each would need a transfer under ring 2.
//
// Owns: nothing.
#include <stdio.h>
#include <string.h>

#include "shell/inside.h"
#include "wire/peer/layout.h"

enum age { NEW, UNKNOWN, OLD };

// transfer-5. A report of an earlier incarnation may be outdated.
static enum age age_of(const struct gr_server *server, uint16_t member)
{
    struct gr_arena arena = {0};
    struct gr_holdings holdings = {0};
    uint64_t run = member == 0 ? server->this_run : gr_node_serving_run(server->node, member);
    bool is_known = gr_roster_holdings(server, member, &arena, &holdings), has_data = false;
    for (uint32_t word = 0; is_known && word < (holdings.partitions + 63) / 64; word++)
        has_data |= holdings.bits[word] != 0 && holdings.bare_in != 1;
    gr_arena_deinit(&arena);
    if (has_data)
        return OLD;
    return is_known && holdings.run == run ? NEW : UNKNOWN;
}

// founding-2. False: the ring exceeds the size limit of the cluster metadata.
static bool commit(struct gr_server *server, struct gr_layout next)
{
    struct gr_layout_step step[] = {next.step[0], {.version = next.version}};
    snprintf(step[1].what, sizeof step[1].what, "%s",
        server->roster.planned.version != 0 ? "planned by labels" : "grouped by owner");
    gr_assert(next.step_count == GR_COUNT(step));
    next.step = step;
    struct gr_writer value;
    gr_writer_init(&value, GR_FACT_BYTES_MAX);
    gr_layout_encode(&value, &next);
    bool fits = !value.bad;
    struct gr_fact fact = gr_fact_make(GR_FACT_RING, 0, next.version, gr_writer_bytes(&value));
    if (fits)
        (void)gr_talks_say(server, &fact); // another member may have been first
    gr_writer_deinit(&value);
    return fits;
}

static bool must_wait(struct gr_server *server)
{
    const struct gr_ring *ring = &server->roster.ring;
    bool groups = gr_layout_is_scattered(&server->roster.layout); // founding-4
    enum age oldest = server->roster.planned.version == 0 && !groups ? OLD : NEW;
    for (uint16_t m = 0; m < ring->member_count && oldest != OLD; m++) {
        enum age age = ring->member[m].out ? NEW : age_of(server, m);
        oldest = GR_MAX(oldest, age);
    }
    if (oldest != NEW)
        return oldest == UNKNOWN;
    struct gr_arena arena = {0};
    struct gr_layout next = server->roster.planned;
    bool waits =
        (!groups || gr_layout_group(&arena, &server->roster.layout, &next)) && commit(server, next);
    gr_arena_deinit(&arena);
    return waits;
}

bool gr_founding_look(struct gr_server *server)
{
    struct gr_roster *roster = &server->roster;
    bool waits = must_wait(server);
    if (roster->is_founding && !waits) { // founding-5
        roster->is_founding = false;
        memset(roster->holds_news, true, roster->ring.member_count);
        roster->any_holds_news = true;
    }
    return waits;
}
