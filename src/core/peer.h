// Per-peer state: link status, response times and duplicate detection. Private to core.
#ifndef GR_CORE_PEER_H
#define GR_CORE_PEER_H

#include "core/health.h"

struct gr_node;

enum { GR_PEER_SAMPLES = 128, GR_PEER_WINDOW = 4096 };
// What a peer is asked, as far as it takes a different time.
enum gr_ask { GR_ASK_READ, GR_ASK_WRITE, GR_ASK_DRAW, GR_ASKS };

struct gr_latency {
    uint32_t sample_us[GR_PEER_SAMPLES]; // latest answer times
    uint32_t sample_count;
    struct gr_instant sampled; // last
    struct gr_span hedge;      // rolling p99, clamped
};

struct gr_peer {
    bool up;
    bool far;                             // it is at another site
    uint64_t sequence;                    // of the last message sent in this run
    uint64_t run;                         // of the peer, as the last link said
    uint64_t top;                         // highest sequence seen of that run
    uint64_t window[GR_PEER_WINDOW / 64]; // which of the last GR_PEER_WINDOW were seen
    struct gr_latency latency[GR_ASKS];
    struct gr_instant heard; // when it last answered, or a part of a message moved
    bool was_slow;           // gr_reach_is_slow held for its latest answer
    struct gr_health health;
    struct gr_instant moved; // when it was last known to write a move (moves-4); 0: never
    // reach.c
    struct gr_instant linked;  // when its link last went up or down
    struct gr_instant alive;   // `heard`, a PONG or a new link, whichever was last
    struct gr_instant pinged;  // when the oldest unanswered ping was sent, if `pinging`
    struct gr_instant tell_at; // when it may get the next progress report
    uint32_t watchers;         // calls that depend on it
    struct gr_instant last_ping, probation_ends;
    bool pinging, silent;
    bool returned;        // it was silent, and has answered since the last gr_reach_look
    bool draining;        // it coordinates no new commands in this run
    bool is_down;         // according to the failure detector (missed-2)
    bool told;            // it knows that this node is draining
    uint64_t last_result; // the sequence of the last result that it was sent while this node drains
};

void gr_peer_init(struct gr_peer *peer);
// How long an answer took, or how long it has not come.
void gr_peer_sample(struct gr_peer *peer, enum gr_ask ask, struct gr_span took);
// It has answered what it was asked then.
void gr_peer_answered(
    struct gr_node *node, uint16_t member, enum gr_ask ask, struct gr_instant since);
// When another way is tried for what it was asked then; gr_hedge_spend when it is and somebody
// waits for it (peer-3).
struct gr_instant gr_hedge_at(const struct gr_node *node, uint16_t member, enum gr_ask ask,
    struct gr_instant asked, struct gr_instant deadline, bool awaited);
void gr_hedge_spend(struct gr_node *node);
// Spends one hedge. False: none is saved, so nothing may be done twice (peer-3).
bool gr_hedge_take(struct gr_node *node);
// A link was made with this run of the peer, over which that cannot be said.
void gr_peer_link(struct gr_peer *peer, uint64_t run);
// True the first time that a sequence of the run that is linked is seen.
bool gr_peer_accept(struct gr_peer *peer, uint64_t run, uint64_t sequence);

// ---- reach.c --------------------------------------------------------------------------------

// False: a command for this peer waits until it has answered a ping, which this call sends.
bool gr_reach_is_fresh(struct gr_node *node, uint16_t member);
// The peer is on probation, and a request from that time is as overdue as the ping of reach-1.
bool gr_reach_is_slow(const struct gr_node *node, uint16_t member, struct gr_instant asked);
// A call begins or ends to depend on the member, which may be this node.
void gr_reach_watch(struct gr_node *node, uint16_t member, bool watches);
// Finds out whether a peer that is late has failed.
void gr_reach_suspect(struct gr_node *node, uint16_t member);
// Tells a peer that its call waits for work that is advancing, at most once per interval (reach-6).
void gr_reach_report_progress(struct gr_node *node, uint16_t member, struct gr_span interval);
// The peer has answered something.
void gr_reach_alive(struct gr_node *node, uint16_t member);
// reach-5. When a fallback node may be asked in place of an owner whose hedge delay ends at `hedge`.
struct gr_instant gr_reach_fallback_at(const struct gr_node *node, uint16_t owner,
    struct gr_instant asked, struct gr_instant hedge, struct gr_instant deadline);
// Before the event changes the peer's run.
void gr_reach_on_link(struct gr_node *node, uint16_t member, bool up, uint64_t run);
void gr_reach_on_message(struct gr_node *node, uint16_t member, const struct gr_message *message);
// Makes the next timer run in this step.
void gr_reach_soon(struct gr_node *node);
enum gr_reach_change { GR_REACH_SAME, GR_REACH_SILENT, GR_REACH_BACK };
// For each peer when the timer fires: sends the ping that is due, and sets the timer again.
enum gr_reach_change gr_reach_look(struct gr_node *node, uint16_t member);
// This node is draining, and has just sent the result of a command.
void gr_reach_on_result_sent(struct gr_node *node, uint16_t member);
// reach-4. Every reachable peer knows that this node is draining.
bool gr_reach_all_told(const struct gr_node *node);

#endif
