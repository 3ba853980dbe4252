// The state of the agreement. Private to core/strict.
#ifndef GR_CORE_STRICT_TERM_H
#define GR_CORE_STRICT_TERM_H

#include "core/strict/strict.h"

enum { GR_STRICT_RESEND_MS = 100, GR_STRICT_TRIM_MS = 2000 };

struct gr_strict_partition {
    struct gr_voter_row row;
    struct gr_arena arena;      // of its pending writes
    uint64_t written;           // the number of the latest WRITE of the row
    struct gr_instant accepted; // when its state last changed
    struct gr_term *term;       // or NULL
    struct gr_term *site_term;  // election-7, or NULL
    struct gr_instant due;      // upkeep-2; 0: no term is wanted
    uint64_t highest_epoch;     // the number of the latest promise that any vote has shown
    bool is_corrupt;            // the row on the disk (voter-3)
    bool is_refusing;           // restart-1
    bool accepts_loss;          // restart-3
    bool wants_exchange;        // election-5,
    uint16_t source;            // with this member
};

// It exists once the node has met a pattern, a voter row or a ballot.
struct gr_strict {
    struct gr_strict_partition *partition;
    struct gr_list answers;        // that wait for the disk (voter-2)
    struct gr_timer timer;         // upkeep.c
    struct gr_timer resolve_timer; // resolve-3
    uint32_t upkeep_terms;         // that are open
    uint32_t exchanges;            // partitions that want one
    struct gr_arena arena;         // of node->patterns
    uint64_t cutoff, digest;       // closing-1, for the patterns with that digest
};

// What a term knows of one member.
struct gr_elector {
    bool is_asked, has_answered; // by the poll, and later by the request for promises
    bool is_busy, was_stale;     // election-2
    bool has_promised;
    bool has_refused;        // It has promised a later epoch, or its store has failed.
    bool is_told;            // term-7
    uint64_t round;          // the id of the latest one that it has accepted
    struct gr_instant voted; // last, in any round
    struct gr_vote_reply vote;
};

enum gr_term_stage { GR_TERM_POLLS, GR_TERM_PREPARES, GR_TERM_RECOVERS, GR_TERM_SERVES };

struct gr_term {
    struct gr_timer timer;
    uint64_t id;
    uint32_t partition;
    enum gr_term_stage stage;
    struct gr_candidacy candidacy;
    bool is_upkeep;              // It ends when it has nothing to do.
    enum gr_term_use use;        // the highest that a command has asked for
    struct gr_instant began;     // its stage
    struct gr_instant resend_at; // its ballot
    struct gr_elector *elector;  // by member
    uint16_t elector_count;
    uint64_t question;           // the id of the poll, and later of the request for promises
    bool is_opposed;             // A coordinator stays, or a voter has promised a later epoch.
    bool asks_all, lacks_writes; // restart-1
    bool has_gaps;               // restart-5
    struct gr_epoch epoch;
    uint64_t ring;                // the digest of the one under which it asked for promises
    struct gr_strict_state state; // the highest among the promises, then the latest proposal
    struct gr_arena arena;        // of its pending writes, until they are in `writes`
    struct gr_list entering;      // commands that wait for GR_TERM_SERVES
    // From GR_TERM_RECOVERS on.
    uint32_t damages;               // of the partition, when the term began to serve
    uint64_t last, chosen;          // numbers of writes
    uint64_t settled, trimmed;      // term-5; and that number in the latest proposal
    struct gr_list writes;          // delivery.c
    size_t weight, proposed_weight; // of those; of the latest proposal
    struct gr_span work;            // gr_node_write_work of those, and of the prepared ones
    struct gr_instant advanced;     // when a write last settled, or the first one was added
    uint64_t round;                 // the id of the one in flight, or 0
    uint64_t rounds, rounds_done;
    uint64_t chosen_sequence; // of the latest chosen state
    bool proposes;            // That round has a new state.
    struct gr_instant round_began;
    // term-8. node->missed.marks at that time, and when the latest successful round began.
    uint32_t round_marks, confirmed_marks;
    struct gr_list readers, writers, holders;
    gr_term_stamp stamp;         // of the latest proposal
    bool wants_proposal;         // gr_term_refresh,
    struct gr_instant refreshed; // and when that last had an effect
    bool yields;                 // term-6
    uint16_t successor;
    struct gr_instant yields_until;
    // commits.c
    struct gr_list commits;
    size_t prepared_weight;
    uint32_t records;
    bool has_dropped; // a record that the latest proposal has
};

static inline void gr_strict_wake_at(struct gr_node *node, struct gr_timer *timer, int64_t at_ns)
{
    if (timer->place == 0 || at_ns < timer->at.ns)
        gr_timer_set(&node->timers, timer, (struct gr_instant){at_ns});
}

static inline void gr_term_wake(struct gr_node *node, struct gr_term *term, int64_t in_ms)
{
    gr_strict_wake_at(node, &term->timer, node->now.ns + gr_span_ms(in_ms).ns);
}

// term-6. It yields, and takes no commands even from transactions that have locks.
static inline bool gr_term_is_over(const struct gr_node *node, const struct gr_term *term)
{
    return term->yields && gr_instant_reached(node->now, term->yields_until);
}

static inline void gr_upkeep_wake(struct gr_node *node, int64_t in_ms)
{
    gr_strict_wake_at(node, &node->strict->timer, node->now.ns + gr_span_ms(in_ms).ns);
}

// Ends the wait that is first in the list.
static inline void gr_strict_wait_end(struct gr_node *node, struct gr_list *list, enum gr_err err)
{
    struct gr_strict_wait *wait = GR_CONTAINER(gr_list_take(list), struct gr_strict_wait, link);
    wait->done(node, wait, err);
}

// ---- voter.c -----------------------------------------------------------------------------------

// Creates node->strict if there is none.
struct gr_strict_partition *gr_strict_of(struct gr_node *node, uint32_t partition);
// It is random, and not 0.
uint64_t gr_strict_new_id(struct gr_node *node);
typedef void gr_vote_taker(struct gr_node *node, uint16_t member, const struct gr_message *vote);
// Votes on a ballot of that member, which may be this node. A poll is answered with `status`.
void gr_voter_vote(struct gr_node *node, uint16_t member, const struct gr_message *ballot,
    enum gr_err status, gr_vote_taker *tell);
gr_term_stamp gr_voter_stamp(struct gr_epoch epoch, const struct gr_strict_state *state);
// voter-3.
void gr_voter_forget(struct gr_node *node, uint32_t partition);
// The member that leads that epoch, or -1 if it has restarted or has never been linked.
int gr_epoch_member(const struct gr_node *node, struct gr_epoch epoch);
struct gr_replica_summary gr_voter_summarize(struct gr_node *node, uint32_t partition);
struct gr_strict_state gr_strict_state_copy(
    struct gr_arena *arena, const struct gr_strict_state *state);
void gr_voter_deinit(struct gr_node *node);

// ---- electors.c --------------------------------------------------------------------------------

// The pointer is valid until the next call for a new member.
struct gr_elector *gr_elector_of(const struct gr_node *node, struct gr_term *term, uint16_t member);
void gr_elector_ask(struct gr_node *node, const struct gr_term *term, uint16_t member, uint64_t id,
    const struct gr_ballot *ballot);
typedef bool gr_elector_test(const struct gr_node *node, const struct gr_term *term,
    uint16_t member, const struct gr_voter_id *voter);
// The test holds for a majority of each voter set of the state. False if there is no state.
bool gr_electors_have_majority(const struct gr_node *node, struct gr_term *term,
    const struct gr_strict_state *state, gr_elector_test *test);
// The entry of that member in either set, or NULL.
const struct gr_voter_id *gr_strict_state_find(
    const struct gr_strict_state *state, uint64_t member);
// The owners, with the ids of their promises. False: one has not promised.
bool gr_electors_owners(const struct gr_node *node, struct gr_term *term, struct gr_voter_set *ret);

// ---- delivery.c --------------------------------------------------------------------------------

// Copies the write to the end of term->writes. `proposal` is NULL for an adopted write. Commands of
// its key do not wait for that.
void gr_delivery_add(struct gr_node *node, struct gr_term *term,
    const struct gr_strict_write *write, const struct gr_proposal *proposal);
// Sends the chosen writes that are due, and raises term->settled.
void gr_delivery_go_on(struct gr_node *node, struct gr_term *term);
// Removes the settled writes, after their commands have replied.
void gr_delivery_retire(struct gr_node *node, struct gr_term *term);
// term->state with its pending writes, in node->scratch.
struct gr_strict_state gr_delivery_state(struct gr_node *node, const struct gr_term *term);
void gr_delivery_abandon(struct gr_node *node, struct gr_term *term);

// ---- commits.c ---------------------------------------------------------------------------------

// Copies the commits of term->state, and removes them from it.
void gr_commits_adopt(struct gr_node *node, struct gr_term *term);
// Gives the state the commits that belong to its writes, in node->scratch.
void gr_commits_list(
    struct gr_node *node, const struct gr_term *term, struct gr_strict_state *state);
// After gr_delivery_retire.
void gr_commits_go_on(struct gr_node *node, struct gr_term *term);
// After gr_delivery_abandon.
void gr_commits_abandon(struct gr_node *node, struct gr_term *term);

// ---- election.c, restart.c ---------------------------------------------------------------------

// term-4. This node's replica has all writes up to that number, and suits that use.
bool gr_election_is_fit(
    const struct gr_node *node, uint32_t partition, enum gr_term_use use, uint64_t settled);
// election-7. The status of the answer to a site poll, unless this node's own term decides it.
[[nodiscard]] enum gr_err gr_election_judge_site(
    struct gr_node *node, uint16_t peer, const struct gr_msg_ballot *poll);
// With GR_OK, either the timer is set, or the stage is GR_TERM_RECOVERS and term->state is adopted.
// The term of a site has no state, and its stage is then GR_TERM_SERVES.
[[nodiscard]] enum gr_err gr_election_go_on(struct gr_node *node, struct gr_term *term);
// restart-3. The operator is not needed.
bool gr_restart_is_automatic(const struct gr_node *node);
// The member is removed, or is outside the ring, unreachable and without a replica of the partition.
bool gr_restart_has_left(const struct gr_node *node, uint16_t member, uint32_t partition);
void gr_restart_set_refusing(struct gr_node *node, uint32_t partition, bool is_refusing);
// election-5. Asks for an exchange with a member whose writes differ. False: no answer shows one.
bool gr_restart_want_exchange(struct gr_node *node, struct gr_term *term);
// The highest number of a write that the members know that have promised.
uint64_t gr_restart_highest(const struct gr_term *term);
// restart-1. The answers to the poll show that no replica will ever have the writes up to that number.
bool gr_restart_are_lost(const struct gr_node *node, struct gr_term *term, uint64_t settled);
// restart-5. False: this replica can no longer do that.
bool gr_restart_finish(struct gr_node *node, struct gr_term *term, struct gr_strict_state state);
// restart-6. A majority of the marked term->state has promised. With GR_OK, it is adopted.
[[nodiscard]] enum gr_err gr_restart_continue(struct gr_node *node, struct gr_term *term);
// All members have promised, and their highest state cannot be adopted. With GR_OK, term->state replaces it.
[[nodiscard]] enum gr_err gr_restart_make_state(struct gr_node *node, struct gr_term *term);

// ---- term.c, upkeep.c, closing.c -------------------------------------------------------------------------

// The partition has no term.
struct gr_term *gr_term_begin(
    struct gr_node *node, uint32_t partition, const struct gr_candidacy *candidacy, bool is_upkeep);
void gr_term_end(struct gr_node *node, struct gr_term *term, enum gr_err err);
// term-7. All owners have reported that they hold the partition.
bool gr_upkeep_owners_hold(const struct gr_node *node, uint32_t partition);
// Reports this node's progress with its patterns.
void gr_closing_look(struct gr_node *node);

#endif
