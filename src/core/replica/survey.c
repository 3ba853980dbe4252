// Collects the flush watermarks of named buckets once no member needs them (data/floor.c).
//
// A replica that has purged the rows below a watermark, and whose clock has those dots, shows them as deleted without
// it. The flush then has the effect and the guarantees of ordinary deletes, with one difference: it has no dot. A store
// that is restored from a copy could have the flushed rows and the same clock as the others. Anti-entropy would
// overlook the rows, or take their absence for data loss (absence-1). A pruning round after the purge prevents that,
// because every such copy then has a lower horizon. The round also delivers the hints and transfers of the flushed
// writes, and makes the members reject those that arrive later (horizon.c).
//
//   survey-1  A node does not need a watermark if a pruning round has completed that began after its purge, and
//       that has retired its actors. The node must have no hints for the partition. As an owner it must hold the
//       partition without damage, with that horizon and all dots of the watermark. Otherwise it must have no data of it.
//   survey-2  A watermark is collected only if every member has answered that it does not need it. A member that
//       lacks it records it first (floors-2), and so needs it until the next round.
//   survey-3  A member keeps its watermark if it has risen or is needed again when COLLECT arrives.
//   survey-4  No watermark is ever ignored. One that arrives after its collection is recorded and collected again.
//   survey-5  A watermark that was loaded from the store counts as purged only after a scan of this incarnation.
//   survey-6  Each member surveys once after each round, and waits longer the more members have a lower ID. It waits
//       again when another member surveys, because a late SURVEY would restore what that member has collected.
//
//   round complete -> wait -> SURVEY to all -all SURVEYED-> COLLECT to all -> the next partitions
//
// A survey that lacks an answer has no effect, and the next round replaces it.
//
// Owns: node->survey. Limits: whole partitions are added to a message until it has BATCH_FLOORS watermarks.
#include "core/replica/replica.h"

enum { BATCH_FLOORS = 2048, WAIT_MS = 2000, PAUSE_MS = 10 };

// ---- every member ------------------------------------------------------------------------------

// No round retires the strict actor. An actor of horizon-7 is retired only after a year, but its member has
// stopped using it when the round began. Neither is waited for.
static bool has_retired_actors(const struct gr_clock *below, uint64_t round)
{
    bool retired = true;
    for (uint32_t i = 0; i < below->count; i++) {
        uint64_t number = gr_actor_number(below->row[i].actor);
        retired &= number <= round || number - round > GR_HORIZON_YEAR_S / 2;
    }
    return retired;
}

// survey-1.
static bool is_needless(struct gr_node *node, struct gr_floor *own, uint64_t round)
{
    const struct gr_partition *p = &node->partition[own->partition];
    if (!gr_floor_is_named(own) || !own->swept || own->unwritten || own->purged_in >= round ||
        node->store != GR_OK || p->tray.count > 0 || !has_retired_actors(&own->below, round))
        return false;
    if (!gr_holder_owns(node, own->partition))
        return !gr_holder_has(node, own->partition) && node->horizon.closed >= round;
    return p->held && p->damage == NULL && p->staged.count == 0 &&
           gr_clock_horizon(&p->clock) >= round &&
           gr_floor_is_in_base(&(struct gr_floors){own, 1}, &p->clock);
}

static bool agrees(
    struct gr_node *node, struct gr_floor *own, const struct gr_floor *named, uint64_t round)
{
    return own != NULL && gr_clock_includes(&named->below, &own->below) &&
           is_needless(node, own, round);
}

// survey-3.
static void collect(struct gr_node *node, const struct gr_floors *floors, uint64_t round)
{
    struct gr_floors gone = {gr_arena_array(&node->scratch, struct gr_floor, floors->count), 0};
    for (uint32_t i = 0; i < floors->count; i++)
        if (agrees(node, gr_floors_find(node, &floors->floor[i]), &floors->floor[i], round))
            gone.floor[gone.count++] = floors->floor[i];
    if (gone.count > 0)
        gr_floors_remove(node, &gone);
}

// survey-6.
static void start_after_wait(struct gr_node *node)
{
    const struct gr_member *member = node->ring->member;
    int64_t turn = 1;
    for (uint16_t m = 0; m < node->ring->member_count; m++)
        turn += !member[m].gone && member[m].id < member[node->config.self].id;
    node->survey.end = node->survey.waiting = 0;
    gr_timer_set(&node->timers, &node->survey.timer,
        gr_instant_after(node->now, gr_span_ms(turn * WAIT_MS)));
}

void gr_survey_on_survey(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    const struct gr_floors *floors = &message->floors;
    struct gr_floors needed = {gr_arena_array(&node->scratch, struct gr_floor, floors->count), 0};
    for (const struct gr_floor *at = floors->floor; at < floors->floor + floors->count; at++)
        if (!agrees(node, gr_floors_find(node, at), at, message->survey.round))
            needed.floor[needed.count++] = *at;
    (void)gr_node_send(node, peer,
        &(struct gr_message){.type = GR_MSG_SURVEYED, .id = message->id, .floors = needed});
    if (node->survey.waiting > 0 || node->survey.timer.place != 0)
        start_after_wait(node);
}

void gr_survey_on_collect(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    (void)peer;
    collect(node, &message->floors, message->collect.round);
}

// ---- the member that surveys -------------------------------------------------------------------

// Those of the current partitions that no member has said it needs. They borrow from the node.
static struct gr_floors list_surveyed(struct gr_node *node)
{
    const struct gr_survey *survey = &node->survey;
    struct gr_floors list = {gr_arena_array(&node->scratch, struct gr_floor, survey->count), 0};
    for (uint32_t p = survey->first; p < survey->end; p++) {
        const struct gr_floors *floors = &node->partition[p].floors;
        for (struct gr_floor *own = floors->floor; own < floors->floor + floors->count; own++)
            if (own->is_surveyed && is_needless(node, own, survey->round))
                list.floor[list.count++] = *own;
    }
    gr_assert(list.count <= survey->count);
    return list;
}

// Returns the number of other members, including those that are unreachable.
static uint32_t send_to_all(struct gr_node *node, struct gr_message *message)
{
    uint32_t count = 0;
    for (uint16_t m = 0; m < node->ring->member_count; m++) {
        if (m == node->config.self || node->ring->member[m].gone)
            continue;
        (void)gr_node_send(node, m, message);
        count++;
    }
    return count;
}

// survey-2.
static void count_answer(struct gr_node *node)
{
    struct gr_survey *survey = &node->survey;
    gr_assert(survey->waiting > 0);
    if (--survey->waiting > 0)
        return;
    struct gr_message message = {
        .type = GR_MSG_COLLECT, .floors = list_surveyed(node), .collect.round = survey->round};
    if (message.floors.count > 0)
        (void)send_to_all(node, &message);
    collect(node, &message.floors, survey->round);
    if (survey->end < node->ring->partitions)
        gr_timer_set(
            &node->timers, &survey->timer, gr_instant_after(node->now, gr_span_ms(PAUSE_MS)));
}

void gr_survey_timer(struct gr_node *node)
{
    struct gr_survey *survey = &node->survey;
    gr_assert(survey->waiting == 0 && node->config.spoken >= GR_SPOKEN_SURVEY);
    survey->round = survey->completed;
    survey->first = survey->end;
    survey->count = 0;
    for (; survey->end < node->ring->partitions && survey->count < BATCH_FLOORS; survey->end++) {
        const struct gr_floors *floors = &node->partition[survey->end].floors;
        for (struct gr_floor *own = floors->floor; own < floors->floor + floors->count; own++) {
            own->is_surveyed = is_needless(node, own, survey->round);
            survey->count += own->is_surveyed;
        }
    }
    if (survey->count == 0)
        return;
    survey->id = gr_node_id(node);
    struct gr_message message = {.type = GR_MSG_SURVEY,
        .id = survey->id,
        .floors = list_surveyed(node),
        .survey.round = survey->round};
    survey->waiting = send_to_all(node, &message) + 1;
    count_answer(node); // this node's own
}

void gr_survey_on_surveyed(struct gr_node *node, uint16_t peer, const struct gr_message *message)
{
    (void)peer;
    if (node->survey.waiting == 0 || message->id != node->survey.id)
        return;
    for (uint32_t i = 0; i < message->floors.count; i++) {
        struct gr_floor *own = gr_floors_find(node, &message->floors.floor[i]);
        if (own != NULL)
            own->is_surveyed = false;
    }
    count_answer(node);
}

bool gr_survey_is_wanted(const struct gr_node *node)
{
    return node->stats.named_floors > 0 && node->config.spoken >= GR_SPOKEN_SURVEY;
}

void gr_survey_on_round(struct gr_node *node, uint64_t round)
{
    if (round <= node->survey.completed || !gr_survey_is_wanted(node))
        return;
    node->survey.completed = round;
    gr_floors_purge_loaded(node); // survey-5
    if (node->survey.timer.place == 0)
        start_after_wait(node);
}
