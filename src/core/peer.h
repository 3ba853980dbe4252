// Per-peer state: link status, response times and duplicate detection. Private to core.
#ifndef GR_CORE_PEER_H
#define GR_CORE_PEER_H

#include "core/message.h"

struct gr_node;

enum { GR_PEER_SAMPLES = 128, GR_PEER_WINDOW = 4096 };
// What a peer is asked, as far as it takes a different time.
enum gr_ask { GR_ASK_READ, GR_ASK_WRITE, GR_ASK_DRAW, GR_ASKS };

struct gr_latency {
    uint32_t sample_us[GR_PEER_SAMPLES]; // latest answer times
    uint32_t sample_count;
    struct gr_span hedge; // rolling p99, clamped
};

struct gr_peer {
    bool up;
    bool far;                             // it is at another site
    uint64_t sequence;                    // of the last message sent in this run
    uint64_t run;                         // of the peer, as the last link said
    uint64_t top;                         // highest sequence seen of that run
    uint64_t window[GR_PEER_WINDOW / 64]; // which of the last GR_PEER_WINDOW were seen
    struct gr_latency latency[GR_ASKS];
    struct gr_instant back;  // when a link came up after writes may have passed; 0: none has
    struct gr_instant heard; // when it last answered, or a part of a message moved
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
// A link was made with this run of the peer, over which that cannot be said.
void gr_peer_link(struct gr_peer *peer, uint64_t run);
// True the first time that a sequence of the run that is linked is seen.
bool gr_peer_accept(struct gr_peer *peer, uint64_t run, uint64_t sequence);

#endif
