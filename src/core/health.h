// The health of each member, as this node judges it (health.c). Private to core.
#ifndef GR_CORE_HEALTH_H
#define GR_CORE_HEALTH_H

#include "core/node.h"

// Of one member. This node has an entry too, in which only its store is judged.
struct gr_health {
    enum gr_slowness slowness; // not GR_SLOW_NONE: it is demoted
    bool is_overdue;           // health-5
    bool demotes_us;           // according to its latest check
    uint8_t relapses;
    int8_t store_votes; // above 0: its store was late more often than its link
    struct gr_span score;
    struct gr_instant suspected_until, overdue_until, returned;
    struct gr_instant checked;  // when the latest check was sent
    struct gr_instant awaited;  // when the oldest unanswered one was; 0: there is none
    struct gr_instant answered; // when the latest answer came
    struct gr_span round_trip;  // of that answer
    struct gr_span store;       // that it has reported there
    struct gr_span shortest;    // of all answers on this link; 0: none has come
    struct gr_instant window;   // health-7: when the current period began; 0: there is none
    struct gr_span window_shortest;
    // health-8: the most by which a round trip has exceeded the shortest one, in this period and the previous one.
    struct gr_span peak, earlier_peak;
    struct gr_instant peak_period; // when it began
    struct gr_instant resumed;     // when a check was last answered after a pause
};

// Times one operation of the store at a time.
struct gr_stopwatch {
    uint64_t id; // a ticket, or the number of a write; 0: it is not running
    struct gr_instant began, ended;
    struct gr_span took; // the longest time of those that ended recently
};

struct gr_health_state {
    struct gr_timer timer;
    struct gr_instant round; // the latest one
    struct gr_stopwatch read, apply, sync;
};

// health-8. How much longer than usual the peer may leave a ping unanswered.
struct gr_span gr_health_grace(const struct gr_node *node, uint16_t member);
// health-6. A write for this peer is sent only if its quorum needs it.
bool gr_health_is_backlogged(const struct gr_node *node, uint16_t member);
// Of two members, the lower rank is asked first.
int gr_health_rank(const struct gr_node *node, uint16_t member);

// A peer has answered a question after that time.
void gr_health_note_answer(struct gr_node *node, uint16_t member, struct gr_span took);
void gr_health_on_link(struct gr_node *node, uint16_t member);
void gr_health_on_message(struct gr_node *node, uint16_t member, const struct gr_message *message);
// True: a peer has stopped being overdue.
bool gr_health_timer(struct gr_node *node);

// ---- suspicion.c -------------------------------------------------------------------------------

enum { GR_STORE_FLOOR_MS = 50 }; // A store that takes less is never late.

// Something that the member was asked is late.
void gr_health_suspect(struct gr_node *node, uint16_t member);
// The time of the running operation, or of a recent one that took longer.
struct gr_span gr_stopwatch_read(const struct gr_node *node, const struct gr_stopwatch *watch);
// For gr_stopwatch_start and gr_stopwatch_stop (inside.h): the operation is still running, or has ended.
void gr_stopwatch_check(struct gr_node *node, const struct gr_stopwatch *watch);
void gr_stopwatch_record(struct gr_node *node, struct gr_stopwatch *watch);

#endif
