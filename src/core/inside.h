// The node's state, and what every chapter may ask of it. Private to core; the outside sees node.h.
//
// A folder is a chapter of the paper, and has one header with what it owns:
//
//   data/       clocks, records, rings, quorums, trees                            §4.2-4.4, §4.7
//   members/    who is there, and what all have agreed on                         §4.8
//   placement/  who should hold what, and who holds it                            §4.3, §4.9, §6.2
//   replica/    what a holder does with one key, and with its part of the store   §4.4, §5, §6.1
//   request/    what a client asks, from where it lands to the answer             §4.5, §4.6, §5
//   strict/     how a majority agrees on the writes of strict keys
//   command/    commands and transactions at a key's coordinator                  §4.5
//   repair/     how replicas become equal without anybody asking                  §4.7
//   handover/   how partitions change hands                                       §4.9
//
// Each may use those above it in this list, never those below: these are told through what they
// gave (struct gr_keyop_to, struct gr_asker), or are called for (gr_node_call_for). `tools/check`
// holds that.
#ifndef GR_CORE_INSIDE_H
#define GR_CORE_INSIDE_H

#include "base/list.h"
#include "base/map.h"
#include "base/random.h"
#include "base/timers.h"
#include "core/call.h"
#include "core/data/wide_write.h"
#include "core/moves.h"
#include "core/node.h"
#include "core/pace.h"
#include "core/peer.h"
#include "core/stamps.h"

// Which of a partition's stored keys have an entry in the record cache (cache-3).
enum gr_cached { GR_CACHED_SOME, GR_CACHED_FILLING, GR_CACHED_ALL };

// This node's work as a coordinator in one partition. `term_locks` and what follows serve terms, and
// the rest serves claims (command/claim.c).
struct gr_coordination {
    // Every request uses the fields of this paragraph.
    struct gr_instant marked_until; // coordinator-6
    struct gr_instant leads_until, declined_until;
    uint16_t leader;   // coordinator-2, until the former time
    uint16_t decliner; // claim-8, until the latter. It has declined a claim, and may be this node.
    bool has_promised_self; // coordinator-3

    struct gr_list tasks;
    uint32_t locks;
    struct gr_instant ended; // its latest task; 0: there was none
    bool is_claimed;         // its commands need no claim of their own
    bool is_partial;         // a rival was unreachable when it became so
    bool has_claimant;
    uint16_t claimant;   // the latest peer that has sent a claim
    uint32_t term_locks; // of `locks`
    // When an election last found no majority, and node->missed.marks at that time.
    struct gr_instant failed;
    uint32_t failed_marks;
    bool wants_bid, is_preferred; // coordinator-3, until node->bid_timer fires
    struct gr_instant bids_at;    // No bid begins earlier.
};

struct gr_partition {
    // Every read uses these, so they are prefetched together.
    struct gr_sum *leaf;      // its tree; NULL until it was passed over once in this run
    struct gr_damage *damage; // what is stored was not what was written: damage.c. NULL: it is
    enum gr_cached cached;
    bool unsure;           // it may name a write of any key that this node does not know (dots-3)
    bool held;             // all that its owners are to hold is here (holder.c)
    bool leaving;          // others vote, and this node is no owner: it takes no writes
    bool dropping;         // its records are going (drop.c)
    bool doubtful;         // so it was here once, or where its records came from: absence-1
    bool has_lost_records; // damage-8, until the end of the step
    bool unswept;          // some row may be below one
    struct gr_instant caught_up; // like `complete`, with only the reachable peers (missed-2)
    struct gr_coordination coordination;

    struct gr_clock clock;
    struct gr_clock staged;      // staged_copy-1
    uint64_t counter;            // of this run's last dot here
    int64_t count;               // keys with siblings
    struct gr_sum sum;           // of the leaf hashes of all records
    struct gr_list ranges;       // open over it: every write is told to them,
    struct gr_list watches;      // and to these
    struct gr_keyspace keyspace; // valid while it has a tree
    bool urgent;                 // its first scrub is (unverified-3)
    bool is_behind;              // a peer has shown a newer clock before that scrub (scrub-4)
    uint32_t damages;            // how often its clock began anew in this run
    bool passed;                 // it may have missed writes so
    bool slept;                  // it was so when the last run ended, and is owned again (holder-5)
    bool was_held;               // until holder-5 cleared the flag in this run (holder-8)
    uint16_t *given;             // who gave all that they hold, while it was not held (source.c)
    uint16_t given_count;
    uint32_t ownership;         // changes whenever finished transfers stop counting (source-3)
    bool given_passed;          // by one whom writes may have gone past: other owners give too
    struct gr_instant tried_at; // an exchange for that began
    bool hashed;                // clock_hash is that of the clock
    uint64_t clock_hash;
    // What left-over contexts wait for: of each actor the least counter that the clock's base must
    // reach before one of them can go (sweep.c).
    struct gr_dot *awaited;
    uint32_t awaited_count, awaited_capacity;
    struct gr_floors floors;        // owned; whether this node has the partition or not
    uint64_t floor_hash;            // gr_floor_hash of them
    bool floor_rose;                // since its purge began (clear-1)
    uint64_t written;               // the number of the latest write of one of its records
    struct gr_clock unlearned;      // floors-4
    struct gr_clock tray;           // dots of the hints that were kept since there last was none
    bool strippable;                // it has, or what is awaited is not known
    struct gr_instant complete;     // repair/lag.c; 0: unknown
    uint32_t dumped_leaf;           // dump_page-2: it counts as verified
    struct gr_instant dumped_until; // until then
    const struct gr_clock *source;  // staged_copy-3: the exchange's copy of the source's clock,
    gr_cursor source_end;           // for the keys below this cursor
    gr_term_stamp stamp;            // of this node's voter row
};

enum gr_timer_kind {
    GR_TIMER_CALL,
    GR_TIMER_CLEANUP,
    GR_TIMER_EXPIRY,
    GR_TIMER_HINTS,
    GR_TIMER_SCRUB,
    GR_TIMER_COMPARE,
    GR_TIMER_EXCHANGE,
    GR_TIMER_SCHEDULE,
    GR_TIMER_RESUME,
    GR_TIMER_SERVE,
    GR_TIMER_TRIM,
    GR_TIMER_JOB,
    GR_TIMER_TRANSFER,
    GR_TIMER_LEAVE,
    GR_TIMER_REACH,
    GR_TIMER_LAG,
    GR_TIMER_PENDING,
    GR_TIMER_HEALTH,
    GR_TIMER_TERM,
    GR_TIMER_UPKEEP,
    GR_TIMER_SURVEY,
    GR_TIMER_HORIZON,
    GR_TIMER_BID,
    GR_TIMER_RESOLVE,
    GR_TIMER_WAITERS,
    GR_TIMER_GATE,
};

// The plain requests that wait at their coordinator, and the keys that are reserved (replica/gate.c).
struct gr_gate {
    struct gr_list reservations; // oldest first
    struct gr_list latches;      // that have such requests
    struct gr_timer timer;
    struct gr_instant notices_at;
};

// When the keys of this node have last changed (replica/changes.c).
struct gr_changes {
    struct gr_change_slot *slot; // NULL until it is needed
    int64_t latest_ns;
};

// What this node knows of the actors that are over (replica/horizon.c).
struct gr_horizon {
    uint32_t locks;  // that were granted under an earlier actor (locks-3)
    uint64_t first;  // the least number that this run has signed with
    uint64_t last;   // the highest number of its earlier actors
    uint64_t called; // it signs with none numbered up to this,
    uint64_t closed; // and takes in no write of one up to this, to keep it for others
    struct gr_instant called_at;
    uint64_t shut;     // all were done up to there once
    uint64_t oldest;   // the least number of an actor that a hint kept here names; UINT64_MAX: none
    uint64_t lives;    // of the store, in this run
    uint64_t view;     // the ring and all lives, as known here,
    uint64_t done;     // and up to where all are done in it
    uint64_t compared; // likewise, as a peer may have assumed in a comparison
    uint64_t has;      // as the next word says, once the write `has_at` is durable; 0: nothing
    uint64_t has_at;
    uint64_t patterns, cutoff; // as in struct gr_word
    uint64_t risen, risen_at;  // likewise, once the write of that number is synced
    struct gr_timer timer;
};

// The collection of flush watermarks (replica/survey.c).
struct gr_survey {
    uint64_t completed;  // the latest pruning round
    uint64_t id, round;  // of the latest SURVEY
    uint32_t first, end; // its partitions
    uint32_t count;      // its watermarks
    uint32_t waiting;    // members that have not answered it
    struct gr_timer timer;
};

enum gr_cleanup_kind {
    GR_CLEANUP_SWEEP,   // leftover contexts
    GR_CLEANUP_CLEAR,   // rows below a flush watermark
    GR_CLEANUP_GARBAGE, // old generations
    GR_CLEANUP_DROP,    // former partitions
    GR_CLEANUP_KINDS,
};

// The state of one background scan (repair/cleanup.c).
struct gr_cleanup {
    const struct gr_cleanup_job *job;
    struct gr_timer timer;
    struct gr_effect scan; // the next page
    struct gr_arena arena; // of `key`
    struct gr_key *key;    // selected from the current page
    uint32_t count, capacity, next;
    uint32_t pending;           // key operations in flight, or the read of the page
    bool is_open;               // A pass is running, and has reached scan.partition.
    bool has_more, is_complete; // of that partition
    bool is_woken, has_failed;  // during this pass
};

// The record cache (replica/cache.c).
struct gr_cache {
    struct gr_map map;
    struct gr_list large; // entries with large values, oldest first
    size_t bytes, large_bytes;
    uint32_t hand; // the bucket that the last eviction looked at
    uint32_t turn; // counts evictions
};

// The counted blocks of rank indexes (replica/ranks.c).
struct gr_ranks {
    struct gr_map by_key;
    struct gr_list by_use;
    size_t bytes;
};

// The deletion of old generations (repair/garbage.c).
struct gr_collector {
    struct gr_arena arena; // of `after`
    struct gr_bytes after; // the last row that was deleted
};

// Counters that this node increments while no owner is reachable (request/ownerless.c).
struct gr_ownerless {
    struct gr_map map;
    struct gr_list by_use; // least recently used first
    size_t bytes;
};

// replica/waiters.c
struct gr_waiters {
    struct gr_map by_hash;
    struct gr_list all, ready;
    struct gr_timer timer;
};

struct gr_node {
    struct gr_node_config config;
    const struct gr_ring *ring;
    uint64_t ring_digest; // never 0
    struct gr_random random;
    struct gr_probes probes;
    struct gr_node_stats stats;
    struct gr_sink *sink; // of the step under way
    struct gr_instant now;
    struct gr_instant arrived;   // when what this step is about reached this host: `now` or before
    struct gr_instant counted;   // from when on timeouts of what it begins count: node-5
    struct gr_instant requested; // when the latest client request began
    struct gr_instant back;      // when it last went on after a break: node-6
    struct {
        struct gr_instant since; // the latest cause of a mark
        bool has_cut_link;       // to a member that is not reported as down
        uint32_t marks;          // counts them
    } missed;
    struct gr_instant stored; // when its store last answered
    struct gr_wall wall;
    bool unsure;      // of that
    bool doubts_time; // as in struct gr_event
    struct gr_wall trusted_from;
    gr_hybrid hybrid;
    int64_t time_us;                  // the latest value of TIME (transaction-9)
    struct gr_wall resumed;           // from its latest pause of failover_timeout
    struct gr_instant resumed_at;     // likewise; 0: there was none
    struct gr_instant switched_at;    // to terms; 0: before this incarnation
    uint64_t run;                     // random: names this run's requests
    enum gr_err store;                // GR_OK, or why the store takes no writes
    bool low_space;                   // the disk is below its reserve (replica-9)
    bool refuses_rewrites;            // and has no room for the old copies that TTL updates leave
    bool scrub_urgent;                // some partition may be `urgent`
    uint64_t ids;                     // last id of a call, ticket or request given out
    uint64_t requests;                // that this run has named
    uint64_t writes, applied, synced; // numbers of the last WRITE emitted, applied, and durable
    struct gr_arena scratch;          // cleared at each step
    struct gr_partition *partition;
    struct gr_peer *peer;       // by member
    struct gr_holding *holding; // likewise: what each has said that it holds; the own one is unused
    uint16_t member_capacity;   // of these two, and of repair->partner
    uint64_t bare_in;           // the last ring in which, in this run, nothing was held; 0: none
    uint64_t holds_number;      // of the last WRITE that changed what is held here, not told yet; 0
    struct gr_map calls, latches, keyops, pages, hint_reads;
    struct gr_map transactions, lock_holders; // command/transaction.c, command/locks.c
    struct gr_key_usage *usage;               // command/usage.c
    struct gr_map grouped;                    // attempts, by number (command/group.c)
    struct gr_list unsent;                    // commands that wait for a ping (command/route.c)
    struct gr_list open_batches;    // reads that wait for the next tick (request/get_batch.c)
    struct gr_list open_increments; // likewise (command/increments.c)
    uint32_t long_recounts;         // request/get_recount.c
    uint32_t executing;             // commands that this node coordinates, and commits
    uint32_t resolving;             // commits, as a voter (resolve-3)
    struct gr_timer reach_timer;
    struct gr_health_state health;
    struct gr_ownerless ownerless;
    struct gr_horizon horizon;
    struct gr_collector collector;
    struct gr_ranks ranks;
    struct gr_list receiving; // messages that are arriving in pieces
    uint64_t generations;     // that this run has begun (row_layout-5)
    uint32_t hidden;          // keys whose readers wait for a write (replica/pending_write.c)
    struct gr_list paused;    // pending writes that wait for the store
    struct gr_timer pending_timer;
    struct gr_survey survey;
    uint32_t floor_count;      // flush watermarks in all partitions
    uint64_t *residue;         // floors-6; NULL until a watermark is collected
    bool trayed;               // some partition has a tray
    uint8_t mixture;           // of all that was written or scrubbed in this run
    struct gr_map leaf_checks; // absence.c,
    uint32_t lookups;          // and the keys that wait for them
    struct gr_map given;       // dots of writes that have not come (dots.c),
    struct gr_list givens;     // the same, oldest first
    struct gr_list spent;      // keys to be cleared up (spent.c), in the order of their writes
    struct gr_instant shrinks_until; // adopt-5
    struct gr_owed **owed;           // one for each member that anything was owed to
    uint32_t owed_count;
    uint64_t hint_bytes;                  // of all what is owed
    uint8_t *hint_filter;                 // NULL while there are no hints (hint_read-1)
    struct gr_instant hints_arrive_until; // compare-6
    struct gr_list late;                  // calls that have answered
    struct gr_cache cache;
    struct gr_list unapplied;     // keyops whose write is not known to be applied, in order
    struct gr_list unsynced;      // likewise to be durable
    struct gr_due_acks *due_acks; // NULL, except while a sync is handled (durability-6)
    uint32_t call_count;          // calls that have not answered
    uint32_t tracked_count;       // of these, the ones that calls_max does not limit (call.c)
    uint32_t keyop_count;
    size_t memory;
    uint32_t hedge_credit; // answers that no hedge has been paid with yet (peer-3)
    struct gr_timers timers;
    uint32_t called; // chapters, by the kind of their timer, a bit each
    bool begun;      // what was loaded has been looked at
    struct gr_instant started_at;
    struct gr_throttle throttle;
    struct gr_cleanup cleanup[GR_CLEANUP_KINDS];
    struct gr_wall expiry_from; // expire_scan-7
    struct gr_pace pace;        // of what exchanges give and take
    struct gr_stamps *stamps;   // NULL until a client asks for a bounded read
    bool serves_bounded;        // a client or a peer has
    struct gr_board *board;
    struct gr_repair *repair;
    struct gr_handover *handover;
    struct gr_patterns patterns; // of strict keys
    struct gr_strict *strict;    // NULL until it is needed
    struct gr_map gathering;     // command/execute_commit.c
    struct gr_timer bid_timer;   // coordinator-3
    struct gr_gate gate;
    struct gr_changes changes;
    struct gr_waiters waiters;
    struct gr_map runs; // by the host's number (request/run.c)
    struct gr_moves moves;
};

// Until then, commands on ordinary keys run under claims.
static inline bool gr_node_uses_terms(const struct gr_node *node)
{
    return node->config.spoken >= GR_SPOKEN_TERMS && !node->config.skips_terms;
}

// node-6. The node cannot know yet whether its peers are reachable.
static inline bool gr_node_has_just_resumed(const struct gr_node *node)
{
    return node->resumed_at.ns != 0 &&
           node->now.ns - node->resumed_at.ns < node->config.failover_timeout.ns;
}

// cleanup-4. The job has new work.
static inline void gr_cleanup_wake(struct gr_node *node, enum gr_cleanup_kind kind)
{
    struct gr_cleanup *cleanup = &node->cleanup[kind];
    cleanup->is_woken = true;
    if (!cleanup->is_open)
        gr_timer_set(&node->timers, &cleanup->timer, node->now);
}

static inline bool gr_node_is_wide(const struct gr_node *node, const struct gr_record *write)
{
    return write->folder != NULL &&
           (write->folder->shared != NULL || gr_wide_write_is(write, node->config.batch_elements));
}

// adopt-5. The error for a quorum above N.
static inline enum gr_err gr_node_refuses_quorum(const struct gr_node *node, enum gr_err temporary)
{
    return gr_instant_reached(node->now, node->shrinks_until) ? GR_ERR_INVALID : temporary;
}

// wide_write-3. 0 for a write that is not wide.
static inline struct gr_span gr_node_write_work(
    const struct gr_node *node, const struct gr_record *write)
{
    return gr_node_is_wide(node, write) ? gr_wide_write_time(write, node->config.write_timeout)
                                        : (struct gr_span){0};
}

// ---- the node's trust in its time (node-6) --------------------------------------------------

// False during a doubt, and for a time that was read before a doubt has corrected the clock.
static inline bool gr_node_trusts_time(const struct gr_node *node, struct gr_wall read)
{
    return !node->doubts_time && read.ms >= node->trusted_from.ms;
}

// How a reply depends on the time.
struct gr_time_use {
    struct gr_wall read;
    struct gr_wall valid_until; // it is wrong if the true time was this or later; 0: never
};

static inline bool gr_node_doubts_use(const struct gr_node *node, struct gr_time_use use)
{
    return use.valid_until.ms != 0 && !gr_node_trusts_time(node, use.read) &&
           (node->doubts_time || use.valid_until.ms <= node->wall.ms);
}

// Whatever waits for the end of a doubt looks again at this time.
static inline struct gr_instant gr_node_doubt_poll(const struct gr_node *node)
{
    return gr_instant_after(node->now, gr_span_ms(5));
}

// ---- pieces.c -------------------------------------------------------------------------------

// True: the message has a wide write, and is sent in pieces from now on.
bool gr_pieces_send(struct gr_node *node, uint16_t peer, const struct gr_message *message);
// The message is a piece. `handle` gets the whole message with its last piece.
void gr_pieces_on_message(struct gr_node *node, uint16_t peer, const struct gr_message *piece,
    void (*handle)(struct gr_node *node, uint16_t peer, const struct gr_message *message));
void gr_pieces_on_link_down(struct gr_node *node, struct gr_call *call, uint16_t peer);
void gr_pieces_timer(struct gr_node *node, struct gr_call *call);

// ---- missed.c -------------------------------------------------------------------------------

// missed-1. Marks all partitions.
void gr_missed_mark(struct gr_node *node);
void gr_missed_on_unreachable(struct gr_node *node, uint16_t member);
void gr_missed_on_detector(struct gr_node *node, uint16_t member, bool is_down);
// missed-4. 0: the request does not wait.
struct gr_instant gr_missed_waits_until(
    const struct gr_node *node, const struct gr_request *request, struct gr_instant arrived);

// ---- effect.c -------------------------------------------------------------------------------

uint64_t gr_node_id(struct gr_node *node);
// The id that the client gave the request, or a new one.
struct gr_request_id gr_node_request_id(struct gr_node *node, struct gr_request_id given);
void gr_node_emit(struct gr_node *node, const struct gr_effect *effect);
// Tells the simulator what the read of a lock request or a plain SET has seen, and from how many owners.
void gr_node_emit_read(struct gr_node *node, const struct gr_command *command,
    const struct gr_context *seen, uint8_t owners);
// A line for people.
void gr_node_log(struct gr_node *node, const char *text);
// Stamps and sends; false if there is no link (the message certainly did not leave).
bool gr_node_send(struct gr_node *node, uint16_t peer, struct gr_message *message);
// A message of an exchange leaves, or has come.
void gr_node_count_given(struct gr_node *node, const struct gr_message *message, bool out);
// A time above every time seen, and above `floor`.
gr_hybrid gr_node_hybrid(struct gr_node *node, gr_hybrid floor);
void gr_node_adopt_hybrid(struct gr_node *node, gr_hybrid hybrid);
// Has a chapter look at its work before this step ends: for those below it, which do not know it.
void gr_node_call_for(struct gr_node *node, enum gr_timer_kind chapter);
// True if one more call and `bytes` more fit the node's bounds.
bool gr_node_has_room(const struct gr_node *node, size_t bytes);
uint32_t gr_node_remaining_ms(const struct gr_node *node, struct gr_instant deadline);
// Foreground work ended that had arrived at `since`.
void gr_node_foreground(struct gr_node *node, struct gr_instant since);

// ---- throttle.c -----------------------------------------------------------------------------

// Asked before each piece of background work. If the answer is false, `retry` is set to the time to ask
// again, unless it is NULL or is set earlier already.
[[nodiscard]] bool gr_work_admits(struct gr_node *node, enum gr_work work, struct gr_timer *retry);
// The same, and a piece that is admitted is charged as one record.
[[nodiscard]] bool gr_work_begin(struct gr_node *node, enum gr_work work, struct gr_timer *retry);
// The same for a page of a scan, which also waits for the pauses of its `kind`. It is charged `cost`.
// Credit does not pay for that, because the scan may find nothing.
[[nodiscard]] bool gr_work_begin_scan(struct gr_node *node, enum gr_work work, enum gr_pause kind,
    uint64_t cost, struct gr_timer *retry);
// See gr_throttle_pay.
void gr_work_pay(struct gr_node *node, enum gr_work work, uint64_t cost, uint64_t traffic);

// The link is up and the peer is not silent. True for this node.
static inline bool gr_reach_is_reachable(const struct gr_node *node, uint16_t member)
{
    gr_assert(member < node->ring->member_count);
    return (member == node->config.self || node->peer[member].up) && !node->peer[member].silent;
}

// It is reachable and not overdue. A request waits for such a member even if its quorum does not need it.
static inline bool gr_health_is_awaited(const struct gr_node *node, uint16_t member)
{
    return gr_reach_is_reachable(node, member) && !node->peer[member].health.is_overdue;
}

// health-3. Other members are preferred to it. It may be this node.
static inline bool gr_health_is_demoted(const struct gr_node *node, uint16_t member)
{
    return node->peer[member].health.slowness != GR_SLOW_NONE;
}

static inline void gr_stopwatch_start(struct gr_node *node, struct gr_stopwatch *watch, uint64_t id)
{
    if (watch->id != 0) {
        gr_stopwatch_check(node, watch);
        return;
    }
    watch->id = id;
    watch->began = node->now;
}

// The operation that it times has ended.
static inline void gr_stopwatch_stop(struct gr_node *node, struct gr_stopwatch *watch)
{
    enum { NEGLIGIBLE_NS = 50000 };
    if (node->now.ns - watch->began.ns >= NEGLIGIBLE_NS)
        gr_stopwatch_record(node, watch);
    watch->id = 0;
}

#endif
