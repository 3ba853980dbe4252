// Derives the votes of a write from the copies that nodes have stored (§4.6).
//
// An acknowledgement belongs to a node, and not to the seat for which that node was asked. The votes are
// computed again after each event, so a node that has the write never needs to be asked twice.
//
//   votes-1  Each copy is used for at most one seat.
//   votes-2  A seat takes its owner's copy, or else that of a fallback node that was asked for it. A new
//       owner counts like a fallback node, but only once the seat is late.
//   votes-3  A closed seat borrows an unused copy. That never counts toward PW.
//   votes-4  In a per-site quorum, a copy goes to a seat of its site before any other.
//   votes-5  A closed seat fails if it would stay empty even with all outstanding acknowledgements.
//
// Owns: nothing.
#include "core/data/votes.h"

// In this order the copies get their seats. A surplus copy can only make its seat's vote durable.
enum pass { OWNERS, ASKED_NEAR, LENT_NEAR, ASKED, LENT, SURPLUS };

static enum gr_copy_state state_of(const struct gr_copy *copy, bool is_best_case)
{
    return is_best_case && copy->is_awaited ? GR_COPY_SYNCED : copy->state;
}

// The seats that the copy may take in this pass.
static unsigned seats_for(const struct gr_quorum *quorum, const struct gr_seats *seats,
    const struct gr_copy *copy, bool is_synced, enum pass pass)
{
    unsigned asked = 1U << copy->position & (copy->role == GR_COPY_NEW_OWNER ? seats->late : ~0U);
    unsigned lent = seats->closed & (is_synced ? ~0U : ~(unsigned)seats->must_sync);
    unsigned near = quorum->need.by_site ? copy->near : ~0U;
    const unsigned fitting[] = {[OWNERS] = copy->role == GR_COPY_OWNER ? asked : 0,
        [ASKED_NEAR] = asked & near,
        [LENT_NEAR] = lent & near,
        [ASKED] = asked,
        [LENT] = lent,
        [SURPLUS] = asked};
    return fitting[pass];
}

// Casts the YES votes.
static struct gr_loans assign(struct gr_quorum *quorum, const struct gr_seats *seats,
    const struct gr_copy *copy, int count, bool is_best_case)
{
    uint64_t used = 0;
    unsigned taken = 0, copies = 0;
    struct gr_loans loans = {0};
    for (enum pass pass = OWNERS; pass <= SURPLUS; pass++) {
        for (int i = 0; i < count; i++) {
            enum gr_copy_state state = state_of(&copy[i], is_best_case);
            if (state == GR_COPY_ABSENT || (used >> i & 1)) // votes-1
                continue;
            unsigned open = seats_for(quorum, seats, &copy[i], state == GR_COPY_SYNCED, pass) &
                            (pass == SURPLUS ? taken : ~taken);
            if (open == 0)
                continue;
            uint8_t seat = (uint8_t)__builtin_ctz(open);
            enum gr_voter by = pass == OWNERS             ? GR_VOTER_OWNER
                               : copy[i].near >> seat & 1 ? GR_VOTER_NEAR
                                                          : GR_VOTER_AWAY;
            (void)gr_quorum_vote(quorum, seat, GR_VOTE_YES, by, state == GR_COPY_SYNCED);
            copies += !(used >> i & 1);
            used |= (uint64_t)1 << i;
            taken |= 1U << seat;
            if (seat != copy[i].position) {
                loans.seats |= (uint8_t)(1U << seat);
                loans.copy[seat] = (uint8_t)i;
            }
        }
    }
    gr_assert(quorum->yes <= copies);               // votes-1
    gr_assert((loans.seats & ~seats->closed) == 0); // votes-3
    return loans;
}

struct gr_loans gr_votes_derive(
    struct gr_quorum *quorum, const struct gr_seats *seats, const struct gr_copy *copy, int count)
{
    gr_assert(count <= GR_COPIES_MAX && seats->closed >> quorum->n == 0);
    struct gr_quorum best;
    gr_quorum_init(&best, quorum->n, &quorum->need, quorum->need_primary, quorum->need_durable);
    *quorum = best;
    struct gr_loans loans = assign(quorum, seats, copy, count, false);
    if (seats->closed == 0)
        return loans;
    (void)assign(&best, seats, copy, count, true);
    for (uint8_t i = 0; i < quorum->n; i++)
        if ((seats->closed >> i & 1) && best.vote[i] != GR_VOTE_YES) // votes-5
            (void)gr_quorum_vote(quorum, i, seats->doubtful >> i & 1 ? GR_VOTE_MUTE : GR_VOTE_NO,
                GR_VOTER_AWAY, false);
    return loans;
}
