// Cluster time: the time that a node uses despite clock skew (time-1 to time-6).
#ifndef GR_CORE_MEMBERS_TIME_H
#define GR_CORE_MEMBERS_TIME_H

#include "base/base.h"
#include "core/canary.h"

enum { GR_TIME_NEAR_MS = 2000 }; // a clock that is further off than this is wrong

// What a node says of the time when it is asked.
struct gr_time_told {
    uint64_t machine;     // that it runs on; not 0
    struct gr_wall clock; // of that machine
    struct gr_wall time;  // that the node goes by
    int64_t ran_ms;       // how long it has run
    bool knows;           // it was told the time itself, or has found it with all the others
    bool sure;            // time-6
};

// How far the clock of a machine is from the steady one of this node.
struct gr_time_vote {
    uint64_t machine; // 0: this node's own
    int64_t ms;
};

// Instants are those of one steady clock; it should go on while the machine sleeps.
struct gr_time {
    uint64_t machine; // what others call this node's own
    enum gr_canary canary;
    struct gr_time_vote *vote; // in the order of what they say
    uint16_t count, capacity;
    int64_t born_ms;
    int64_t stands_ms;       // the node's time, as in a vote
    struct gr_instant since; // when a jump of its own was seen that is not followed yet
    bool was_told;           // by one who knows the time
    bool knows;              // the host says so, and lets nothing end before
    uint16_t machines;       // that the cluster has, as the host says; 0: it does not say
    bool sure;               // time-6: before that the host lets nothing go for good
};

void gr_time_init(
    struct gr_time *time, struct gr_instant now, struct gr_wall clock, enum gr_canary canary);
void gr_time_deinit(struct gr_time *time);
// Another node said so, some time after it was asked and before it was heard.
void gr_time_hear(struct gr_time *time, const struct gr_time_told *told, struct gr_instant asked,
    struct gr_instant heard);
// Once a second and whenever something was heard: goes by what is known, and by `clock`, which this
// node's own machine shows.
void gr_time_look(struct gr_time *time, struct gr_instant now, struct gr_wall clock);
// time-2. Adds a pause of `ms` to the votes of all machines but those listed.
void gr_time_advance_others(
    struct gr_time *time, const uint64_t *machine, uint16_t count, int64_t ms);
struct gr_wall gr_time_at(const struct gr_time *time, struct gr_instant now);
// What this node says when it is asked.
struct gr_time_told gr_time_tell(
    const struct gr_time *time, struct gr_instant now, struct gr_wall clock);
// How far the clock of a machine, 0: its own, is ahead of this node's time. False: it was not
// heard.
bool gr_time_ahead(const struct gr_time *time, uint64_t machine, int64_t *ret_ms);

#endif
