// Cluster time: the time that a node uses, even if the wall clock of its machine is wrong.
//
// A monotonic clock never jumps but has no date. A wall clock has the date but can be wrong by any
// amount. A node therefore records the offset of each machine's wall clock from its own monotonic
// clock, and uses the median. A node that has just started takes the time from a node with a longer
// uptime.
//
//   time-1  A node keeps one offset (struct gr_time_vote) for each machine that it has heard from
//       since it started, including its own. A machine has one vote regardless of how many nodes it
//       runs, and keeps it while it is unreachable. A reply changes the recorded offset only if it
//       rules that offset out. A slow reply rules out little, because the delay may have been in
//       either direction.
//   time-2  The node's time is its monotonic clock plus the median offset. With an even number of
//       votes there are two middle values. The offset in use then stays unchanged if it lies
//       between them, and otherwise moves to the nearer one. A pause of the monotonic clock is added
//       to that offset, and to the votes of the machines that have not answered since (doubt.c).
//   time-3  A node that has heard from no other machine follows a jump of its own wall clock only
//       after the jump has persisted for HOLD_MS.
//   time-4  A node that has heard from no other machine yet adopts the time of the peer that
//       replies, if that peer has a longer uptime.
//   time-5  A starting node adopts the time of the first peer that knows the time (`knows`). The
//       host (the shell or the simulator) decides when the node knows the time itself, and lets
//       nothing expire before that.
//   time-6  The first clocks that a node hears from may be the skewed ones. A node is certain of
//       its time (`sure`) once the machines not yet heard from could not change it, or once it has
//       adopted the time of a peer that is certain. From then on, a machine that has not been heard
//       from counts as a vote for the node's current time.
//
// Source: test/model/expiry.py. Owns: the votes. Limits: GR_MEMBERS_MAX machines.
#include "core/members/time.h"

#include "core/data/ring.h"

enum { HOLD_MS = 600000 };

static int64_t ms_of(struct gr_instant at)
{
    return at.ns / 1000000;
}

// time-1. What the machine said before is forgotten; all others stay in order.
static void take(struct gr_time *time, uint64_t machine, int64_t ms)
{
    uint16_t at = 0;
    while (at < time->count && time->vote[at].machine != machine)
        at++;
    if (at == GR_MEMBERS_MAX)
        return;
    if (at == time->capacity) {
        time->capacity = (uint16_t)GR_MAX(2 * time->capacity, 4);
        time->vote = gr_hook_memory(time->vote, time->capacity * sizeof *time->vote);
    }
    time->count += at == time->count;
    gr_assert(time->count <= time->capacity);
    for (; at > 0 && time->vote[at - 1].ms > ms; at--)
        time->vote[at] = time->vote[at - 1];
    for (; at + 1 < time->count && time->vote[at + 1].ms < ms; at++)
        time->vote[at] = time->vote[at + 1];
    time->vote[at] = (struct gr_time_vote){machine, ms};
    gr_assert(at == 0 || time->vote[at - 1].ms <= ms);
    gr_assert(at + 1 == time->count || ms <= time->vote[at + 1].ms);
}

void gr_time_init(
    struct gr_time *time, struct gr_instant now, struct gr_wall clock, enum gr_canary canary)
{
    int64_t own = clock.ms - ms_of(now);
    *time = (struct gr_time){
        .canary = canary, .born_ms = ms_of(now), .stands_ms = own, .since = GR_NEVER};
    take(time, 0, own);
}

void gr_time_deinit(struct gr_time *time)
{
    gr_hook_memory(time->vote, 0);
    *time = (struct gr_time){0};
}

// What is known if it can be so, else the middle of what can. `ms` was shown between two moments.
static int64_t narrowed(int64_t known, int64_t ms, struct gr_instant asked, struct gr_instant heard)
{
    int64_t low = ms - ms_of(heard), high = ms - ms_of(asked);
    return known >= low && known <= high ? known : low + (high - low) / 2;
}

void gr_time_hear(struct gr_time *time, const struct gr_time_told *told, struct gr_instant asked,
    struct gr_instant heard)
{
    gr_assert(asked.ns <= heard.ns);
    gr_assert(told->machine != 0);                                       // that is this node's own
    gr_assert(time->count > 0 || !GR_RULE_OF(time->canary, HEARD_LAST)); // time-1
    bool is_older = time->count == 1 && told->ran_ms > ms_of(heard) - time->born_ms; // time-4
    bool is_first = told->knows && !time->was_told && !time->knows;                  // time-5
    bool takes = time->sure == told->sure ? is_older || is_first : told->sure;       // time-6
    if (takes && GR_RULE_OF(time->canary, OWN_START)) {
        time->stands_ms = narrowed(time->stands_ms, told->time.ms, asked, heard);
        time->sure = told->sure;
    }
    time->was_told |= told->knows;
    if (!GR_RULE_OF(time->canary, HEARD_LAST))
        time->count = 0;
    if (told->machine == time->machine)
        return;
    uint16_t at = 0;
    while (at < time->count && time->vote[at].machine != told->machine)
        at++;
    int64_t known = at < time->count ? time->vote[at].ms : INT64_MIN;
    take(time, told->machine, narrowed(known, told->clock.ms, asked, heard));
}

// time-2. Where the votes put the time, if `unheard` more say `theirs`.
static int64_t middle(const struct gr_time *time, int unheard, int64_t theirs)
{
    int all = time->count + unheard, place[2] = {(all - 1) / 2, all / 2};
    int64_t ms[2];
    gr_assert(unheard >= 0);
    for (int i = 0; i < 2; i++) {
        ms[i] = place[i] < time->count ? GR_MIN(theirs, time->vote[place[i]].ms) : theirs;
        if (place[i] >= unheard)
            ms[i] = GR_MAX(ms[i], time->vote[place[i] - unheard].ms);
    }
    gr_assert(ms[0] <= ms[1]);
    return GR_MIN(GR_MAX(time->stands_ms, ms[0]), ms[1]);
}

void gr_time_look(struct gr_time *time, struct gr_instant now, struct gr_wall clock)
{
    int64_t own = clock.ms - ms_of(now);
    take(time, 0, own);
    gr_assert(time->count > 0); // time-1
    int unheard = GR_MAX(time->machines - time->count, 0);
    int64_t to = middle(time, time->sure ? unheard : 0, time->stands_ms); // time-6
    if (!GR_RULE_OF(time->canary, MIDDLE_LOW))
        to = time->vote[(time->count - 1) / 2].ms;
    if (!GR_RULE_OF(time->canary, OWN_CLOCK))
        to = own;
    int64_t jump = GR_MAX(to - time->stands_ms, time->stands_ms - to);
    bool follows = time->count > 1 || jump <= GR_TIME_NEAR_MS;
    follows |= !GR_RULE_OF(time->canary, JUMP_AT_ONCE);
    follows |= !GR_RULE_OF(time->canary, OWN_CLOCK);
    if (!follows && time->since.ns == GR_NEVER.ns)
        time->since = now;
    gr_assert(follows || time->since.ns <= now.ns);
    if (!follows && ms_of(now) - ms_of(time->since) < HOLD_MS) // time-3
        return;
    time->stands_ms = to;
    time->since = GR_NEVER;
    time->sure |=
        time->machines > 0 && unheard < time->count && // time-6
        middle(time, unheard, INT64_MAX) - middle(time, unheard, INT64_MIN) <= GR_TIME_NEAR_MS;
}

void gr_time_advance_others(
    struct gr_time *time, const uint64_t *machine, uint16_t count, int64_t ms)
{
    gr_assert(ms > 0);
    for (uint16_t at = time->count; at-- > 0;) { // An advanced vote moves only past visited ones.
        struct gr_time_vote vote = time->vote[at];
        uint16_t i = 0;
        while (i < count && machine[i] != vote.machine)
            i++;
        if (i == count)
            take(time, vote.machine, vote.ms + ms);
    }
}

struct gr_wall gr_time_at(const struct gr_time *time, struct gr_instant now)
{
    return (struct gr_wall){ms_of(now) + time->stands_ms};
}

struct gr_time_told gr_time_tell(
    const struct gr_time *time, struct gr_instant now, struct gr_wall clock)
{
    gr_assert(ms_of(now) >= time->born_ms);
    gr_assert(time->machine != 0); // whoever hears that refuses the message
    return (struct gr_time_told){
        .machine = time->machine,
        .clock = clock,
        .time = gr_time_at(time, now),
        .ran_ms = ms_of(now) - time->born_ms,
        .knows = time->knows,
        .sure = time->sure,
    };
}

bool gr_time_ahead(const struct gr_time *time, uint64_t machine, int64_t *ret_ms)
{
    for (uint16_t i = 0; i < time->count; i++)
        if (time->vote[i].machine == (machine == time->machine ? 0 : machine)) {
            *ret_ms = time->vote[i].ms - time->stands_ms;
            return true;
        }
    return false;
}
