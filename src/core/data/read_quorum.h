// Counts the answers of one read, and tells what the read needs next (§4.5). It is a pure value.
#ifndef GR_CORE_DATA_READ_QUORUM_H
#define GR_CORE_DATA_READ_QUORUM_H

#include "core/data/quorum.h"

// The state of the owner that serves a position of the preference list.
enum gr_read_state { GR_READ_UNASKED, GR_READ_ASKED, GR_READ_ANSWERED, GR_READ_FAILED };

// Each set of positions has one bit per position. The caller may change what is needed at any time.
struct gr_read_quorum {
    struct gr_need need;                      // The answers that R requires.
    uint8_t need_owners;                      // PR
    uint8_t required;                         // The owners of these positions must answer.
    uint8_t unasked, asked, answered, failed; // Each position is in one of these sets.
    uint8_t owing;    // These have answered without a needed value, and were asked again (get-6).
    uint8_t voted;    // A fallback node has voted for these positions (hint-4).
    uint8_t near;     // It did so at the site of the position.
    uint8_t replaced; // An empty fallback node counts for these (get_degraded-1).
    uint8_t covered;  // A fallback node was asked for these, and may still answer.
    uint8_t open_fallbacks[GR_POSITIONS_MAX]; // The number of such nodes.
};

// What the caller knows about the nodes at this moment, as sets of positions.
struct gr_read_nodes {
    uint8_t up;             // The owner can be asked.
    uint8_t late;           // The owner was asked, and its hedge delay has passed.
    uint8_t late_fallbacks; // The same is true for every fallback node that may still answer.
    uint8_t overdue;        // The owner is so late that a fallback node may replace it (reach-5).
};

enum gr_read_step {
    GR_READ_ENOUGH, // The answers make a quorum.
    GR_READ_ASK,    // They make none even if every open question is answered.
    GR_READ_HEDGE,  // They make none unless a late node answers.
    GR_READ_WAIT,   // No further question would help now.
    GR_READ_LOST,   // Too few owners can answer, and fallback nodes cannot make up for that.
};

// No owner of the `n` positions has been asked yet.
struct gr_read_quorum gr_read_quorum_make(
    uint8_t n, const struct gr_need *need, uint8_t need_owners, uint8_t required);
void gr_read_quorum_set(struct gr_read_quorum *quorum, uint8_t position, enum gr_read_state state);
// The owner's answer lacks a needed value. It no longer counts, and the owner is asked again.
void gr_read_quorum_withdraw(struct gr_read_quorum *quorum, uint8_t position);
void gr_read_quorum_ask_fallback(struct gr_read_quorum *quorum, uint8_t position);
// A fallback node that was asked has answered or failed. `by` matters only if it votes.
void gr_read_quorum_end_fallback(
    struct gr_read_quorum *quorum, uint8_t position, bool votes, enum gr_voter by);

enum gr_read_step gr_read_quorum_next(
    const struct gr_read_quorum *quorum, const struct gr_read_nodes *nodes);
// For GR_READ_ASK and GR_READ_HEDGE. Returns the positions whose owners are equally useful to ask
// next. If there are none, only a fallback node can help.
uint8_t gr_read_quorum_candidates(const struct gr_read_quorum *quorum, uint8_t up);
// Returns the positions for which a fallback node may be asked now.
uint8_t gr_read_quorum_vacant(
    const struct gr_read_quorum *quorum, const struct gr_read_nodes *nodes);
// Returns the positions whose answers count toward R.
uint8_t gr_read_quorum_counted(const struct gr_read_quorum *quorum);
bool gr_read_quorum_is_met(const struct gr_read_quorum *quorum);

// Returns the positions that an owner or a fallback node has answered for, at any site.
static inline uint8_t gr_read_quorum_filled(const struct gr_read_quorum *quorum)
{
    return quorum->answered | quorum->voted | quorum->replaced;
}

// Returns true if an answer may still arrive.
static inline bool gr_read_quorum_is_open(const struct gr_read_quorum *quorum)
{
    return (quorum->asked | quorum->covered) != 0;
}

#endif
