// What is known of another node: how fast it answers, and which of its messages have been taken.
//
// Latency decides only when one more replica is asked (§5's hedge) and which owner coordinates. A
// wrong guess costs a message, never data.
//
//   peer-1  A message is taken at most once, however often it arrives, and only from the run of the
//       peer that the last link was made with: what an older run sent is too late.
//   peer-2  hedge is the p99 of the last 128 answers, clamped to 5..100 ms, or to another site,
//       where the way alone may take longer than that, to 5..250 ms; 20 ms until there are 100.
//       Reads, writes and dots that are asked for have one each.
//   peer-3  Another way is tried as soon as hedge is over only if the peer is silent, which is: it
//       has answered nothing since it was asked, and no part of a message has moved. One that does
//       answer is only slow: for whoever waits another way is tried once for every HEDGE_ANSWERS
//       answers that came from anybody, at most HEDGES_SAVED times in a row; else when half of the
//       time that was left is over. When everybody is late nodes are full, and whatever is done
//       twice makes them fuller: they would never recover.
#include "core/inside.h"

#include <string.h>

enum {
    SAMPLES_MIN = 100,
    RECOMPUTE_EVERY = 16,
    HEDGE_US_MIN = 5000,
    HEDGE_US_MAX = 100000,
    FAR_US_MAX = 250000,
    HEDGE_ANSWERS = 50,
    HEDGES_SAVED = 50
};

void gr_peer_init(struct gr_peer *peer)
{
    *peer = (struct gr_peer){0};
    for (int i = 0; i < GR_ASKS; i++)
        peer->latency[i].hedge = gr_span_ms(20);
}

void gr_peer_sample(struct gr_peer *peer, enum gr_ask ask, struct gr_span took)
{
    gr_assert((unsigned)ask < GR_ASKS);
    struct gr_latency *latency = &peer->latency[ask];
    int64_t us = GR_MIN(GR_MAX(took.ns / 1000, 0), 10 * HEDGE_US_MAX);
    latency->sample_us[latency->sample_count++ % GR_PEER_SAMPLES] = (uint32_t)us;
    if (latency->sample_count < SAMPLES_MIN ||
        (latency->sample_count > SAMPLES_MIN && latency->sample_count % RECOMPUTE_EVERY != 0))
        return;
    // The p99 of at most 128 samples is the second largest (128 - 128/100 rounds to the 127th).
    uint32_t count = GR_MIN(latency->sample_count, GR_PEER_SAMPLES), first = 0, second = 0;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t sample = latency->sample_us[i];
        if (sample <= second)
            continue;
        second = GR_MIN(sample, first);
        first = GR_MAX(sample, first);
    }
    int64_t most = peer->far ? FAR_US_MAX : HEDGE_US_MAX;
    int64_t clamped = GR_MIN(GR_MAX((int64_t)second, HEDGE_US_MIN), most);
    latency->hedge = (struct gr_span){clamped * 1000};
}

void gr_peer_answered(
    struct gr_node *node, uint16_t member, enum gr_ask ask, struct gr_instant since)
{
    gr_assert(since.ns <= node->now.ns);
    gr_assert(member < node->member_capacity);
    struct gr_peer *peer = &node->peer[member];
    gr_peer_sample(peer, ask, (struct gr_span){node->now.ns - since.ns});
    gr_health_note_answer(node, member, (struct gr_span){node->now.ns - since.ns});
    peer->latency[ask].sampled = node->now;
    peer->heard = node->now;
    gr_reach_alive(node, member);
    peer->was_slow = gr_reach_is_slow(node, member, since);
    node->hedge_credit = GR_MIN(node->hedge_credit + 1, HEDGES_SAVED * HEDGE_ANSWERS);
}

// 0: it has no recent sample.
static uint32_t shortest_us(const struct gr_node *node, const struct gr_latency *latency)
{
    enum { RECENT_MS = 5000 };
    if (node->now.ns - latency->sampled.ns > gr_span_ms(RECENT_MS).ns)
        return 0;
    uint32_t us = latency->sample_us[0];
    for (uint32_t i = 1; i < GR_MIN(latency->sample_count, GR_PEER_SAMPLES); i++)
        us = GR_MIN(us, latency->sample_us[i]);
    return us;
}

struct gr_span gr_node_round_trip(const struct gr_node *node)
{
    bool is_local = node->config.r == GR_QUORUM_LOCAL && node->config.w == GR_QUORUM_LOCAL;
    int64_t us = 0;
    for (const struct gr_peer *peer = node->peer; peer < node->peer + node->ring->member_count;
        peer++) {
        if (!peer->up || (peer->far && is_local))
            continue;
        uint32_t write_us = shortest_us(node, &peer->latency[GR_ASK_WRITE]);
        us = GR_MAX(us, write_us != 0 ? write_us : shortest_us(node, &peer->latency[GR_ASK_READ]));
    }
    return (struct gr_span){us * 1000};
}

struct gr_instant gr_hedge_at(const struct gr_node *node, uint16_t member, enum gr_ask ask,
    struct gr_instant asked, struct gr_instant deadline, bool awaited)
{
    gr_assert(asked.ns <= node->now.ns);
    gr_assert(member < node->member_capacity && (unsigned)ask < GR_ASKS);
    const struct gr_peer *peer = &node->peer[member];
    bool slow = peer->heard.ns > asked.ns && (!awaited || node->hedge_credit < HEDGE_ANSWERS) &&
                GR_RULE(node, HEDGE_UNBOUNDED);
    int64_t hedge = peer->latency[ask].hedge.ns, half = (deadline.ns - asked.ns) / 2;
    gr_assert(hedge > 0); // peer-2
    return gr_instant_after(asked, (struct gr_span){slow ? GR_MAX(hedge, half) : hedge});
}

void gr_hedge_spend(struct gr_node *node)
{
    gr_assert(node->hedge_credit <= HEDGES_SAVED * HEDGE_ANSWERS); // peer-3
    node->hedge_credit -= GR_MIN(node->hedge_credit, HEDGE_ANSWERS);
}

bool gr_hedge_take(struct gr_node *node)
{
    if (node->hedge_credit < HEDGE_ANSWERS)
        return false;
    gr_hedge_spend(node);
    return true;
}

void gr_peer_link(struct gr_peer *peer, uint64_t run)
{
    if (run == peer->run)
        return; // the same run over a new link: it goes on counting
    peer->run = run;
    peer->top = 0;
    memset(peer->window, 0, sizeof peer->window);
}

// sloppy_quorum-13.
static bool is_covered(const struct gr_record *touch)
{
    for (uint32_t i = 0; i < touch->count; i++)
        if (!gr_context_covers(&touch->context, &touch->sibling[i].dot))
            return false;
    return touch->folder == NULL;
}

bool gr_delta_is_sound(const struct gr_msg_delta *delta)
{
    const struct gr_record *record = &delta->record;
    return (delta->without_values ? is_covered(record) : gr_record_is_sound(record)) &&
           gr_record_is_write(record, &delta->dot);
}

bool gr_peer_accept(struct gr_peer *peer, uint64_t run, uint64_t sequence)
{
    if (run != peer->run)
        return false;
    if (sequence == 0 || sequence + GR_PEER_WINDOW <= peer->top)
        return false;
    if (sequence > peer->top) {
        if (sequence - peer->top >= GR_PEER_WINDOW)
            memset(peer->window, 0, sizeof peer->window);
        else
            for (uint64_t s = peer->top + 1; s < sequence; s++)
                peer->window[s % GR_PEER_WINDOW / 64] &= ~(1ull << (s % 64));
        peer->top = sequence;
    } else if (peer->window[sequence % GR_PEER_WINDOW / 64] >> (sequence % 64) & 1) {
        return false;
    }
    // peer-1: no other sequence that may still come has the same bit.
    gr_assert(sequence <= peer->top && peer->top - sequence < GR_PEER_WINDOW);
    peer->window[sequence % GR_PEER_WINDOW / 64] |= 1ull << (sequence % 64);
    return true;
}
