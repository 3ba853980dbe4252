// The agreement on writes: Paxos on one row per partition (docs/internals/strict.md).
//
// A coordinator's time in office in one partition is a term. A command uses it in three steps:
//
//   gr_term_enter -> read the key -> (gr_term_write ->) gr_term_await -> reply
#ifndef GR_CORE_STRICT_STRICT_H
#define GR_CORE_STRICT_STRICT_H

#include "core/replica/replica.h"

// A command that waits for a term. Its owner sets `done`, which is called once, and never from the function
// that starts the wait. The error is GR_ERR_STRICT_UNKNOWN if the command's writes may still take effect.
struct gr_strict_wait {
    void (*done)(struct gr_node *node, struct gr_strict_wait *wait, enum gr_err err);
    struct gr_list_node link;
    struct gr_list *list;
    uint64_t round, last; // It waits for that round, and for the writes up to that number.
    uint64_t sequence;    // It also waits until a state with that number is chosen.
    bool has_locks;       // Its transaction has locked other keys (election-6).
};

// Does nothing unless it waits.
static inline void gr_strict_wait_cancel(struct gr_strict_wait *wait)
{
    if (wait->link.in)
        gr_list_remove(wait->list, &wait->link);
}

// What a command needs a term for. Each use needs more of this node's replica than the one before (term-4).
enum gr_term_use {
    GR_USE_SITE, // It orders the commands of one site, and is separate from the partition's term.
    GR_USE_ORDINARY,
    GR_USE_STRICT,
};

// What a command asks of an election.
struct gr_candidacy {
    enum gr_term_use use;
    uint8_t avoided;   // search-3: a bit for each position of the preference list
    bool is_preferred; // search-3
    bool insists;      // election-3
    bool is_urgent;    // election-5
};

struct gr_term;

// ---- term.c ------------------------------------------------------------------------------------

// The term in which a command may read this node's replica now, or NULL (term-4). `has_locks`: its transaction has.
struct gr_term *gr_term_serving(
    struct gr_node *node, uint32_t partition, enum gr_term_use use, bool has_locks);
// term-6. This node has the term, and waits for the commands that have begun.
bool gr_term_is_yielding(struct gr_node *node, uint32_t partition, enum gr_term_use use);
// No term serves the command. With GR_OK, `wait` waits for an election.
[[nodiscard]] enum gr_err gr_term_enter(struct gr_node *node, uint32_t partition,
    const struct gr_candidacy *candidacy, struct gr_strict_wait *wait);
// No other term has it, and it is not 0.
uint64_t gr_term_id(const struct gr_term *term);
// term-3. It is 0 while only a round can confirm the term.
gr_term_stamp gr_term_stamp_of(const struct gr_node *node, const struct gr_term *term);
// term-3. That many answers to a read, or acknowledgements of a write, have shown the stamp. They include this node.
bool gr_term_is_confirmed_by(
    const struct gr_node *node, const struct gr_term *term, uint8_t count, bool are_acks);
// A voter has shown another stamp. It has missed the election, or has promised a later one.
void gr_term_refresh(struct gr_node *node, struct gr_term *term);
// term-4. This node's replica and `others`, which may be NULL, together have all settled writes.
bool gr_term_is_covered(
    const struct gr_node *node, const struct gr_term *term, const struct gr_clock *others);
bool gr_term_reaches_majority(const struct gr_node *node, struct gr_term *term);
// term-6. It yields to no particular node.
void gr_term_step_down(struct gr_node *node, struct gr_term *term);
// A majority of the replicas has all writes up to this number.
uint64_t gr_term_settled(const struct gr_term *term);
// The dot of the latest chosen write. Its counter may be 0.
struct gr_dot gr_term_chosen(const struct gr_term *term);
// A majority of the voters is below the disk reserve.
bool gr_term_lacks_space(const struct gr_node *node, struct gr_term *term);
// After a round. A majority has space, or may show that in votes that are still on their way.
bool gr_term_may_have_space(const struct gr_node *node, struct gr_term *term);
// Writes of that gr_strict_weight may share a commit. If they change only one key, `value_bytes` are in its values.
bool gr_strict_fits(const struct gr_node *node, size_t weight, size_t value_bytes);
// Writes of that gr_strict_weight may be added in this step.
bool gr_term_has_room(const struct gr_term *term, size_t weight);

struct gr_proposal {
    const struct gr_key *key;
    const struct gr_record *draft; // It opens no share.
    struct gr_request_id id;
    bool follows;     // delivery-1
    bool is_part;     // of a transaction's commit
    bool is_prepared; // It is the prepared write of its key.
    const struct gr_asker
        *later; // It is told the acknowledgements beyond a majority. It may be NULL.
};

// Adds the draft to the next proposal. Commands of its key wait until this replica has it. The result is in
// node->scratch, and borrows from the draft.
struct gr_strict_write gr_term_write(
    struct gr_node *node, struct gr_term *term, const struct gr_proposal *proposal);
// term-9.
struct gr_span gr_term_patience(const struct gr_node *node, const struct gr_term *term);
// term-3. With `writes`, the command has added writes in this step.
void gr_term_await(
    struct gr_node *node, struct gr_term *term, struct gr_strict_wait *wait, bool writes);

// Waits until a new proposal is chosen, and all writes so far are settled.
void gr_term_await_proposal(
    struct gr_node *node, struct gr_term *term, struct gr_strict_wait *wait);

// term-6. The term does not yield until the wait is cancelled. `done` is called only if it ends otherwise.
void gr_term_hold(struct gr_term *term, struct gr_strict_wait *wait);
// The term that `wait` is holding.
struct gr_term *gr_term_of_holder(const struct gr_strict_wait *wait);
// election-7. That member is reachable again, or has not waited for this node.
void gr_term_on_return(struct gr_node *node, uint16_t member);
void gr_term_timer(struct gr_node *node, struct gr_timer *timer);
void gr_term_on_ballot(struct gr_node *node, uint16_t peer, const struct gr_message *message);

// ---- election.c, electors.c, delivery.c, voter.c -----------------------------------------------

// A bit for each position whose voter this node cannot reach, or has demoted.
uint8_t gr_election_avoided(const struct gr_node *node, const struct gr_preference *list);
void gr_electors_on_vote(struct gr_node *node, uint16_t peer, const struct gr_message *message);
// What a write counts for in the limits of ballot.h.
size_t gr_strict_weight(const struct gr_key *key, const struct gr_record *write);
// The part of that weight which is in values.
size_t gr_strict_value_bytes(const struct gr_record *write);
// execute_reply-2. It needs disk space.
bool gr_term_adds(struct gr_node *node, const struct gr_record *write);
void gr_delivery_on_ack(
    struct gr_node *node, struct gr_call *call, uint16_t peer, const struct gr_message *message);
void gr_voter_on_synced(struct gr_node *node);
// The key is locked here, or this voter knows a write of it that its replica lacks.
bool gr_voter_holds_key(struct gr_node *node, const struct gr_key *key);

// The member with that run, or -1 if it has restarted or has never been linked.
int gr_node_member_of_run(const struct gr_node *node, uint64_t run);
// The commits in this node's row. There are none unless it is a voter.
struct gr_voter_commits {
    struct gr_commit *commit;
    uint32_t count;
    uint8_t position; // among the voters
};
struct gr_voter_commits gr_voter_commits(const struct gr_node *node, uint32_t partition);
// A later state without that commit has been chosen.
void gr_voter_drop_commit(struct gr_node *node, uint32_t partition, uint32_t index);
// resolve-3. gr_resolve_look is called soon enough for that commit.
void gr_voter_watch_commit(struct gr_node *node, const struct gr_commit *commit);

// ---- commits.c ---------------------------------------------------------------------------------

// Copies the prepared writes. gr_term_await_proposal must follow.
void gr_commits_prepare(struct gr_node *node, struct gr_term *term, const struct gr_commit *commit);
// Another record may be added.
bool gr_commits_have_room(const struct gr_term *term);
// Copies the record. The writes of its commit have been added in this step.
void gr_commits_record(struct gr_node *node, struct gr_term *term, const struct gr_commit *commit);
// NULL unless that commit has writes that still wait here.
const struct gr_commit *gr_commits_prepared(const struct gr_term *term, struct gr_commit_id id);
// All those writes have been added in this step.
void gr_commits_note_applied(struct gr_term *term, struct gr_commit_id id);
// Does nothing unless the commit has such writes.
void gr_commits_discard(struct gr_node *node, struct gr_term *term, struct gr_commit_id id);
// It is valid after gr_term_await_proposal. `has_locks`: the transaction has some on this node.
enum gr_commit_outcome gr_commits_outcome(
    const struct gr_term *term, struct gr_commit_id id, bool has_locks);
// Writes that were prepared by that time are not settled yet.
bool gr_commits_were_prepared(const struct gr_term *term, struct gr_instant by);
void gr_commits_on_forget(struct gr_node *node, uint16_t peer, const struct gr_message *message);

// ---- upkeep.c ----------------------------------------------------------------------------------

void gr_upkeep_timer(struct gr_node *node);
void gr_upkeep_bid_timer(struct gr_node *node);
// The ring has changed, or the node has loaded its store.
void gr_upkeep_soon(struct gr_node *node);
void gr_upkeep_on_ballot(struct gr_node *node, uint16_t peer, const struct gr_message *message);
void gr_upkeep_on_switchover(struct gr_node *node);
void gr_upkeep_on_old_copy(struct gr_node *node);
// damage-8. The only replica of some partition has lost records.
void gr_upkeep_on_loss(struct gr_node *node);
void gr_upkeep_on_accept_loss(struct gr_node *node);
// upkeep-3. This node must keep its replica, so that it stays in the cluster.
bool gr_upkeep_needs_member(const struct gr_node *node, uint32_t partition);
// gr_transfer_view.voting.
uint32_t gr_upkeep_count_changes(const struct gr_node *node);
// Takes the next exchange that an election has asked for and that `may_start` admits. False: there is none.
bool gr_upkeep_next_exchange(struct gr_node *node,
    bool (*may_start)(struct gr_node *node, uint16_t peer, uint32_t partition), uint16_t *ret_peer,
    uint32_t *ret_partition);
// Before the calls of the node are freed.
void gr_strict_deinit(struct gr_node *node);

#endif
