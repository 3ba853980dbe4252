// Finds and corrects a pause of this node's machine (time-2).
//
// A paused virtual machine stops all its clocks, so only the peers can show that time has passed. A
// timestamp that is ahead of the node's time opens a doubt. So does an uptime that has grown faster than
// the node's monotonic clock. The node then asks all members for the time. The doubt ends when a majority
// of the machines agrees with the node's time, when all have answered, or after a bounded wait.
//
// Votes are offsets from the monotonic clock, so a pause outdates those of unreachable machines. They are
// advanced by the pause. It is measured on the peers' uptimes, which a wrong wall clock cannot change.
//
// A peer whose timestamps stay ahead causes one doubt per link, because only a further lead causes another.
//
// Owns: one entry for each member. Limits: GR_MEMBERS_MAX members.
#include "core/members/members.h"

enum { MARGIN_MS = 250, WAIT_MARGINS = 4, WAIT_MS_MAX = 2000, REVIEW_MS = 10000 };

static int64_t ms_of(struct gr_instant at)
{
    return at.ns / 1000000;
}

void gr_doubt_init(struct gr_doubt *doubt)
{
    *doubt = (struct gr_doubt){.margin_ms = MARGIN_MS, .until = GR_NEVER};
}

void gr_doubt_add_member(struct gr_members *members)
{
    struct gr_doubt *doubt = &members->doubt;
    doubt->peer = gr_hook_memory(doubt->peer, members->count * sizeof *doubt->peer);
    doubt->peer[members->count - 1] = (struct gr_doubt_peer){
        .checked_ms = INT64_MIN, .highest_ms = INT64_MIN, .uptime_ms = INT64_MAX};
}

static void begin(struct gr_members *members)
{
    struct gr_doubt *doubt = &members->doubt;
    gr_assert(!doubt->is_open);
    doubt->is_open = true;
    if (!doubt->was_unanswered)
        doubt->since = members->now;
    doubt->until = gr_instant_after(
        members->now, gr_span_ms(GR_MIN(WAIT_MARGINS * doubt->margin_ms, WAIT_MS_MAX)));
    doubt->stood_ms = members->time.stands_ms;
    doubt->pause_ms = INT64_MAX;
    for (uint16_t m = 1; m < members->count; m++) {
        doubt->peer[m].machine = 0;
        doubt->peer[m].is_awaited = true;
    }
}

void gr_doubt_examine(struct gr_members *members, uint16_t member, struct gr_wall sent)
{
    gr_assert(member > 0 && member < members->count);
    struct gr_doubt *doubt = &members->doubt;
    struct gr_doubt_peer *peer = &doubt->peer[member];
    peer->highest_ms = sent.ms - ms_of(members->now);
    if (!members->time.knows ||
        peer->highest_ms - doubt->margin_ms <= GR_MAX(members->time.stands_ms, peer->checked_ms))
        return;
    peer->checked_ms = peer->highest_ms;
    if (!doubt->is_open)
        begin(members);
}

void gr_doubt_on_link(struct gr_doubt *doubt, uint16_t member)
{
    doubt->peer[member].checked_ms = doubt->peer[member].highest_ms = INT64_MIN;
}

void gr_doubt_hear(struct gr_members *members, uint16_t member, const struct gr_time_told *told,
    struct gr_instant asked)
{
    struct gr_doubt *doubt = &members->doubt;
    struct gr_doubt_peer *peer = &doubt->peer[member];
    // A node on this machine has paused too. One that has restarted, or has paused itself, has a lower uptime.
    bool is_witness = peer->uptime_ms != INT64_MAX && told->machine != members->time.machine;
    int64_t pause_ms = is_witness ? told->ran_ms - ms_of(members->now) - peer->uptime_ms : 0;
    int64_t uptime_ms = told->ran_ms - ms_of(asked);
    if (!doubt->is_open && pause_ms > doubt->margin_ms)
        begin(members);
    if (!doubt->is_open) {
        doubt->was_unanswered = false;
        peer->uptime_ms = uptime_ms;
    } else if (asked.ns >= doubt->since.ns) {
        peer->is_awaited = false;
        peer->machine = told->machine;
        peer->answer_ms = uptime_ms;
        if (is_witness && pause_ms >= -doubt->margin_ms - (ms_of(members->now) - ms_of(asked)))
            doubt->pause_ms = GR_MIN(doubt->pause_ms, pause_ms);
    }
}

// Lists the machines that have answered, after 0 for this one.
static uint16_t list_answered(const struct gr_members *members, uint64_t *ret_machine)
{
    uint16_t count = 1;
    ret_machine[0] = 0;
    for (uint16_t m = 1; m < members->count; m++) {
        uint64_t machine = members->doubt.peer[m].machine;
        uint16_t at = 0;
        while (at < count && ret_machine[at] != machine)
            at++;
        if (at == count && machine != members->time.machine)
            ret_machine[count++] = machine;
    }
    return count;
}

static bool is_settled(const struct gr_members *members, const uint64_t *machine, uint16_t count)
{
    const struct gr_doubt *doubt = &members->doubt;
    uint16_t agreeing = 0;
    for (uint16_t i = 0; i < count; i++) {
        int64_t ms;
        agreeing += gr_time_ahead(&members->time, machine[i], &ms) && ms <= doubt->margin_ms &&
                    ms >= -doubt->margin_ms;
    }
    bool awaits = false;
    for (uint16_t m = 1; m < members->count; m++)
        awaits |= doubt->peer[m].is_awaited;
    return !awaits || gr_instant_reached(members->now, doubt->until) ||
           (count > 1 && 2 * agreeing > GR_MAX(members->time.machines, members->time.count));
}

static void end(struct gr_members *members, const uint64_t *machine, uint16_t count)
{
    struct gr_doubt *doubt = &members->doubt;
    struct gr_time *time = &members->time;
    bool has_paused = doubt->pause_ms != INT64_MAX && doubt->pause_ms > doubt->margin_ms;
    if (has_paused) {
        time->stands_ms = doubt->stood_ms + doubt->pause_ms;
        gr_time_advance_others(time, machine, count, doubt->pause_ms);
        gr_time_look(time, members->now, members->host.clock(members->host.host));
    }
    for (uint16_t m = 1; m < members->count; m++) {
        struct gr_doubt_peer *peer = &doubt->peer[m];
        if (peer->machine != 0)
            peer->uptime_ms = peer->answer_ms;
        else if (has_paused && peer->uptime_ms != INT64_MAX)
            peer->uptime_ms += doubt->pause_ms;
    }
    if (time->stands_ms - doubt->stood_ms > doubt->margin_ms / 2)
        doubt->trusted_from = gr_time_at(time, members->now);
    doubt->is_open = false;
    doubt->was_unanswered = count == 1;
    doubt->until = GR_NEVER;
}

// A lead that has gone must not hide a later pause.
static void review(struct gr_members *members)
{
    struct gr_doubt *doubt = &members->doubt;
    doubt->review_at = gr_instant_after(members->now, gr_span_ms(REVIEW_MS));
    for (uint16_t m = 1; m < members->count; m++) {
        struct gr_doubt_peer *peer = &doubt->peer[m];
        if (peer->highest_ms != INT64_MIN)
            peer->checked_ms = GR_MIN(peer->checked_ms, peer->highest_ms);
        peer->highest_ms = INT64_MIN;
    }
}

void gr_doubt_look(struct gr_members *members)
{
    struct gr_doubt *doubt = &members->doubt;
    if (gr_instant_reached(members->now, doubt->review_at))
        review(members);
    // The cluster time can go backward.
    doubt->trusted_from.ms =
        GR_MIN(doubt->trusted_from.ms, gr_time_at(&members->time, members->now).ms);
    if (!doubt->is_open)
        return;
    uint64_t machine[GR_MEMBERS_MAX];
    uint16_t count = list_answered(members, machine);
    if (is_settled(members, machine, count))
        end(members, machine, count);
}
