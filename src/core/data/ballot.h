// What the voters of a partition store and send to agree on strict writes (docs/internals/strict.md).
#ifndef GR_CORE_DATA_BALLOT_H
#define GR_CORE_DATA_BALLOT_H

#include "core/data/commit.h"

// Strict write number n of a partition has the dot (GR_STRICT_ACTOR, n). The horizon never reaches it.
#define GR_STRICT_ACTOR ((struct gr_actor){1, UINT64_MAX})

static inline bool gr_actor_is_strict(struct gr_actor actor)
{
    return actor.run == UINT64_MAX && actor.store == 1;
}

// The current sibling's key or element has an agreed value.
static inline bool gr_siblings_beside_agreed(const struct gr_siblings *all)
{
    const struct gr_record *row = all->in == NULL ? all->of : &all->in->record;
    for (uint32_t i = 0; i < row->count; i++)
        if (gr_actor_is_strict(row->sibling[i].dot.actor))
            return true;
    return false;
}

// The agreed writes that a clock has. The result borrows from it.
static inline struct gr_clock gr_agreed_dots(const struct gr_clock *clock)
{
    struct gr_clock_row *row = (struct gr_clock_row *)gr_clock_row(clock, GR_STRICT_ACTOR);
    return (struct gr_clock){row, row != NULL, row != NULL};
}

enum {
    GR_STRICT_COMMIT_BYTES_MAX = 2 << 20,  // that one command or commit changes in a partition
    GR_STRICT_PENDING_BYTES_MAX = 4 << 20, // above it, further writes wait
};

struct gr_epoch {
    uint64_t number;
    uint64_t run; // of the coordinator's node
};

// A salvaged store or a corrupt row has promised this number, which no election reaches otherwise (restart-2).
#define GR_EPOCH_SALVAGED (UINT64_C(1) << 32)

static inline int gr_epoch_compare(struct gr_epoch a, struct gr_epoch b)
{
    if (a.number != b.number)
        return a.number < b.number ? -1 : 1;
    return a.run < b.run ? -1 : a.run > b.run;
}

struct gr_voter_set {
    uint8_t count;
    struct gr_voter_id {
        uint64_t member; // its id
        uint64_t row;    // the id of its voter row
    } voter[GR_REPLICAS_MAX];
};

// Equal for a voter and a term if the voter's latest promise is that term's, under the same voters.
// It is 0 for a node without a vote, and during a change of voters.
typedef uint64_t gr_term_stamp;

struct gr_strict_write {
    uint64_t number;
    struct gr_key key;
    struct gr_record delta;
};

struct gr_strict_state {
    struct gr_epoch epoch; // with `sequence`, the version of the state
    uint64_t sequence;     // 0: there is no state
    struct gr_voter_set voters;
    struct gr_voter_set next; // not empty during a change of voters
    uint64_t ring;            // the version of the ring that the voters follow
    uint64_t last;            // the number of the latest write
    // The writes that a majority of the replicas may lack, by number. They are borrowed.
    const struct gr_strict_write *pending;
    uint32_t pending_count;
    // Prepared writes and commit records, in the order of their arrival. They are borrowed.
    const struct gr_commit *commit;
    uint32_t commit_count;
    gr_hybrid forgotten; // commits-4
    bool is_restarting;  // restart-6
};

static inline bool gr_strict_state_is_later(
    const struct gr_strict_state *a, const struct gr_strict_state *b)
{
    int order = gr_epoch_compare(a->epoch, b->epoch);
    return order != 0 ? order > 0 : a->sequence > b->sequence;
}

// A majority of the replicas has synced all writes up to this number.
static inline uint64_t gr_strict_state_settled(const struct gr_strict_state *state)
{
    if (state->is_restarting)
        return 0;
    return state->pending_count > 0 ? state->pending->number - 1 : state->last;
}

struct gr_voter_row {
    uint64_t id; // 0: there is no row
    struct gr_epoch promised;
    struct gr_strict_state state;
};

// The numbers of both are sent.
enum gr_ballot_kind {
    GR_BALLOT_POLL,        // Who coordinates, and who has the writes? It changes no row.
    GR_BALLOT_PREPARE,     // Promise `epoch`.
    GR_BALLOT_PROPOSE,     // Accept `state`.
    GR_BALLOT_CONFIRM,     // Is `epoch` still the latest? It changes no row.
    GR_BALLOT_ACCEPT_LOSS, // The operator's request for all partitions. It is not answered.
    GR_BALLOT_SITE_POLL,   // A poll for the term of one site (election-7).
};

// How much a node that polls wants to replace the coordinator.
enum gr_bid { GR_BID_NONE, GR_BID_PREFERRED, GR_BID_NEEDED };

struct gr_ballot {
    enum gr_ballot_kind kind;
    enum gr_bid bid;
    struct gr_epoch epoch;
    const struct gr_strict_state *state; // only of a proposal
    uint8_t avoided;  // only of a site poll: the positions that the candidate avoids, a bit each
    bool ends_claims; // only of a poll: the candidate has just switched to terms (election-2)
};

// What a node has of the partition's strict writes.
struct gr_replica_summary {
    bool exists;      // The node has data of the partition.
    bool is_lacking;  // A transfer, or the repair of corruption, is not finished.
    uint64_t base;    // It has all writes up to this number,
    uint64_t highest; // and none above this one.
    uint64_t digest;  // It is equal where the writes and the horizon are.
};

// The answer to a ballot.
struct gr_vote_reply {
    uint64_t row; // the id
    struct gr_epoch promised;
    uint64_t settled;                    // gr_strict_state_settled of its state
    bool reaches_coordinator;            // the node of the epoch `promised`
    bool is_low;                         // Its disk is below the reserve.
    bool is_volatile;                    // Its store is in memory.
    struct gr_replica_summary replica;   // only for a poll and a promise
    const struct gr_strict_state *state; // only of a promise, or NULL
};

#endif
