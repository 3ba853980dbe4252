// Doubt: a node checks its cluster time when a peer's time shows that its own clocks may have stood still.
#ifndef GR_CORE_MEMBERS_DOUBT_H
#define GR_CORE_MEMBERS_DOUBT_H

#include "core/members/time.h"

// Offsets are milliseconds from this node's monotonic clock, as in a vote.
struct gr_doubt_peer {
    int64_t checked_ms; // the offset of its timestamps that a doubt has already examined
    int64_t highest_ms; // the highest such offset since the last review; INT64_MIN: none
    int64_t uptime_ms;  // the offset of its uptime was at most this; INT64_MAX: unknown
    int64_t answer_ms;  // the same from its answer to the open doubt
    uint64_t machine;   // of that answer; 0: it has not answered
    bool is_awaited;
};

struct gr_doubt {
    bool is_open;
    bool was_unanswered;         // the latest doubt was, so late answers to it count for the next
    struct gr_wall trusted_from; // earlier times were read before a correction
    int64_t margin_ms;           // a smaller lead raises no doubt; the host sets failover_timeout
    struct gr_instant since, until, review_at;
    int64_t stood_ms;           // the offset of the node's time when the doubt began
    int64_t pause_ms;           // the shortest pause that an answer has shown; INT64_MAX: none has
    struct gr_doubt_peer *peer; // one for each member
};

struct gr_members;

// For every message of a member, before the core handles it. `sent` is the time of its hybrid timestamp.
// True: gr_members_examine_time must be called.
static inline bool gr_doubt_is_news(
    const struct gr_doubt *doubt, uint16_t member, struct gr_wall sent, struct gr_instant now)
{
    return sent.ms - now.ns / 1000000 > doubt->peer[member].highest_ms;
}

// A new link to that member is up. The old one may have lost the question of a doubt.
void gr_doubt_on_link(struct gr_doubt *doubt, uint16_t member);

// ---- for members.c -----------------------------------------------------------------------------

void gr_doubt_init(struct gr_doubt *doubt);
// The table of members has a new last entry.
void gr_doubt_add_member(struct gr_members *members);
// This and gr_doubt_hear can open a doubt. The caller then asks all members for the time.
void gr_doubt_examine(struct gr_members *members, uint16_t member, struct gr_wall sent);
// A member has told its time. Call it before the vote is taken.
void gr_doubt_hear(struct gr_members *members, uint16_t member, const struct gr_time_told *told,
    struct gr_instant asked);
// After each gr_time_look. It may end the doubt.
void gr_doubt_look(struct gr_members *members);

#endif
