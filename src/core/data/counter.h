// The counter CRDT: one share per actor, so that concurrent increments add up (§4.4).
#ifndef GR_CORE_DATA_COUNTER_H
#define GR_CORE_DATA_COUNTER_H

#include "core/canary.h"
#include "core/data/record.h"
#include "core/data/score.h"

// What a sibling that is a share says, beside its dot; `origin.time` is when the last increment was,
// `origin.id.run` the member that holds it, `origin.id.number` the number of the actor that added last.
struct gr_share {
    gr_number sum;     // of all its increments
    gr_number seen;    // the latest sum that somebody saw who replaced the counter,
    gr_hybrid seen_at; // and when its last increment was; 0: nobody has
};

enum { GR_SHARE_BYTES = 40 };

struct gr_share gr_share_read(const struct gr_sibling *sibling);
struct gr_bytes gr_share_write(struct gr_arena *arena, const struct gr_share *share);
gr_number gr_share_worth(const struct gr_share *share); // counter-2
// Both sides of a share: the later sum, and the later reset. `ret` has its end already.
void gr_share_join(struct gr_arena *arena, const struct gr_sibling *a, const struct gr_sibling *b,
    struct gr_sibling *ret);
// `share` has not seen an increment or a reset that the other has.
bool gr_share_lacks(const struct gr_sibling *share, const struct gr_sibling *other);
// There is an increment that nobody who replaced the counter had seen.
bool gr_share_counts(const struct gr_sibling *share);

// counter-8. The record has an increment that is later than this marker of a delete.
bool gr_counter_outlives(const struct gr_record *record, const struct gr_sibling *marker);

// When the last of its siblings that is shown was written or added to; 0: none is shown.
gr_hybrid gr_counter_written(const struct gr_record *record);

// The record as clients see it: without shares, but if one counts the only sibling is the number, with the
// dot of the text that was SET (none: counter 0) and the end of the key. *ret_counts: it is one.
struct gr_record gr_counter_view(
    struct gr_arena *arena, const struct gr_record *record, bool *ret_counts);
// The shares alone.
struct gr_record gr_counter_shares(struct gr_arena *arena, const struct gr_record *record);
// Shares as who replaces the counter at that time leaves them; 0 for a field, which has no end.
struct gr_record gr_counter_reset(
    struct gr_arena *arena, const struct gr_record *shares, gr_hybrid time);
// The same with another end.
struct gr_record gr_counter_touch(
    struct gr_arena *arena, const struct gr_record *shares, gr_hybrid time, struct gr_wall expires);
// `record` and beside its siblings the shares, none of which it has, with their folder.
struct gr_record gr_counter_with(
    struct gr_arena *arena, const struct gr_record *record, const struct gr_record *shares);

// Who counts.
struct gr_pen {
    struct gr_actor actor;
    uint64_t member; // the node id, or 0 if it is not acting as an owner (request/ownerless.c)
    uint64_t after;  // shares of `actor` with a dot counter up to this one are not continued
    uint64_t over;   // the horizon, once it stands for all his earlier runs; else 0
    enum gr_canary canary;
};

// The share that this run has opened there, or NULL.
const struct gr_sibling *gr_counter_own(const struct gr_record *record, const struct gr_pen *pen);
// Nobody else adds to that share, or takes it away (counter-6).
bool gr_pen_holds(const struct gr_pen *pen, const struct gr_sibling *share);
// An increment as it travels: the shares that the pen holds. `dot` opens one, if he has none.
// *ret_takes: its context takes an old one away.
struct gr_record gr_counter_add(struct gr_arena *arena, const struct gr_record *record,
    const struct gr_pen *pen, const struct gr_dot *dot, gr_hybrid time, gr_number amount,
    bool *ret_takes);

// score-2. False: the element is not shown, or its value was not read.
bool gr_score_find(const struct gr_record *element, uint64_t *ret_rank);
// The rank that the element has after an increment.
uint64_t gr_score_after(const struct gr_record *element, gr_number amount);
// The sum of the increments that count.
gr_number gr_score_increments(const struct gr_record *element);

#endif
