// One node as a deterministic machine: one event in, effects out
// (docs/internals/architecture.md).
//
// The host (the shell, the simulator, a golden script) owns sockets, clock, disk and randomness. It
// calls gr_node_step with one event at a time, from one thread, and carries out every effect that
// the node emits, in order:
//
//   SEND    to a peer: encode now; the bytes may leave after this loop's writes are committed.
//   WRITE   one atomic batch. The host collects the writes of all steps of one loop, applies them
//           in order, and later tells GR_EVENT_SYNCED with the highest `number` that is durable;
//           unless durability is COMMIT also GR_EVENT_APPLIED with the highest that is applied.
//           (It may do so in COMMIT too.)
//   READ    a record: start it after the writes emitted so far are applied; answer once with
//           GR_EVENT_READ_DONE and the same ticket. SCAN likewise, from one snapshot.
//   REPLY   the result of a client request. Exactly one for each request.
//   ACKED   after REPLY of a put or an update: one more replica acknowledged, or made durable what
//           it had acknowledged before (for WAIT and WAITAOF).
//   LOG     a line for people.
//
// Everything an effect points to is valid only until its emit returns: consume or copy.
#ifndef GR_CORE_NODE_H
#define GR_CORE_NODE_H

#include "base/probe.h"
#include "core/canary.h"
#include "core/data/keyspace.h"
#include "core/data/merkle.h"
#include "core/data/patterns.h"
#include "core/message.h"
#include "core/progress.h"
#include "core/throttle.h"

struct gr_node;

// Whether this node coordinates new commands (command/execute.c).
enum gr_service {
    GR_SERVICE_READY,
    GR_SERVICE_STARTING, // not yet
    GR_SERVICE_DRAINING, // never again in this run: it is about to stop
};

struct gr_node_config {
    uint16_t self;              // this node's place in the ring
    struct gr_actor actor;      // of this run, durable before the first step
    uint64_t called;            // actors numbered up to this are over (GR_EVENT_CALLED)
    uint64_t run;               // names this start of this node to its peers; never twice the same
    uint64_t seed;              // for this node's own random numbers
    const struct gr_ring *ring; // the first one; outlives the node, or the next GR_EVENT_RING
    bool newcomer;              // only what is loaded is held; else all that the ring gives to whom
    bool blank;                 // its store was made just now: there is nothing to be read
    bool is_volatile;           // its store is in memory (restart-3)
    // What the cluster has agreed on, and may change (GR_EVENT_AGREED): R and W of requests that do
    // not say otherwise, and
    uint8_t r, w;
    uint8_t pr, pw;    // the least PR of all reads, and PW of all writes
    bool is_available; // conditional = available (degraded-3)
    enum gr_durability durability;
    uint32_t value_max, siblings_max; // of puts that this node coordinates: core/members/agreed.h
    uint8_t spoken; // every member reads frames of this version, and that stays so
    struct gr_span read_timeout, write_timeout;
    struct gr_span failover_timeout; // after which a silent peer is unreachable (reach.c)
    enum gr_service service;
    uint32_t calls_max;          // requests and peers' requests under way; over it: BUSY
    bool skips_terms;            // for tests of the paths that requests take without a term
    bool skips_first_read;       // for tests of the steps that follow that read (put_dot-2)
    bool groups_commands;        // solo-3; false where each command must have its own write
    bool skips_claims;           // for a host whose peers are scripted (command/claim.c)
    bool skips_checks;           // likewise (health.c)
    size_t memory_max;           // bytes that they may take; over it: BUSY
    uint32_t change_slots;       // a power of two (replica/changes.c)
    uint32_t latch_queue_max;    // writers waiting for one key; over it: BUSY
    size_t cache_bytes_max;      // of the record cache
    size_t cache_value_max;      // a record with more value bytes is cached without its values
    uint32_t cache_keys_percent; // of the cache, that a scrub may fill with keys (cache-3); 0: none
    size_t kept_value_min;       // of a string that a lock keeps (command/kept_value.c)
    size_t inline_bytes_max;     // of a collection that is stored in one row (data/row_layout.c)
    uint32_t page_rows;          // a collection with more rows is paged; likewise
    uint32_t batch_elements;     // of a key, that one batch writes or one read names
    uint32_t write_elements;     // of a key, that a transaction changes in one write
    uint32_t rank_block_rows;    // of a counted block (replica/ranks.c)
    uint32_t read_batch_max;     // reads that share a message, up to GR_MATCH_KEYS_MAX; 0: none do
    uint32_t index_page_rows;    // that background work reads from an index at once; at least 4
    size_t exchange_bytes;       // of the copies of one exchange, and of its keys
    size_t stage_bytes;          // copy-3
    size_t trim_bytes;           // trim-1
    uint64_t hint_bytes_max;     // of hints kept for others; over it this node does not stand in
    struct gr_span queue_wait_max; // a request that waited longer before its step: BUSY (node-5)
    struct gr_throttle_config background;
    // Anti-entropy (§4.7): how often a peer's clocks are compared with ours (0: none at all, and no
    // passes over the store), how long a difference may last before it is looked into, and how long
    // one round of re-reading and comparing everything takes.
    struct gr_span exchange_interval, exchange_grace, scrub_interval;
    struct gr_span lag_interval; // between polls (repair/lag.c); 0: the lag is not measured
    // A due value goes for good so long after its end: if all owners can be asked, and if only more
    // than half of them can (core/repair/expire.c).
    struct gr_span expire_rest, expire_patience;
    enum gr_canary canary;
};

// The defaults of everything but self, actor, seed and ring.
struct gr_node_config gr_node_config_default(void);

// A write that an owner has not got, kept by a node that stands in for it until it has (§4.6). It
// never changes: owner, key and dot name it.
struct gr_hint {
    uint64_t owner; // id of the member that it is owed to
    struct gr_key key;
    struct gr_dot dot;       // of the write
    bool stood_in;           // kept by the node where the put landed, for want of an owner's run
    bool degraded;           // it does not vote (degraded-5); never together with `stood_in`
    struct gr_wall since;    // when it was kept
    struct gr_record record; // the delta: its context says what the writer saw, never a fill
};

// One slice of a pending write (replica/pending_write.c).
struct gr_pending_row {
    struct gr_key key;
    struct gr_dot dot;
    struct gr_record slice;
    uint16_t index;
    bool is_last;
};

// One page of the rows of old generations (repair/garbage.c). The keys are opaque to the core.
struct gr_garbage {
    const struct gr_bytes *row;
    uint32_t count; // 0: there are no more
    uint64_t bytes; // of keys and values
};

// What a member says of the actors that are over (core/replica/horizon.c).
struct gr_word {
    uint64_t life; // of its store: another one with each run, and after damage
    uint64_t view; // the ring and everybody's life, as it knows them
    uint64_t done; // nothing that was written by an actor numbered up to this is left to be said
    uint64_t has;  // its disk has all that the other owners of its partitions had of those up to
                   // this, when all were done
    // See strict/closing.c.
    uint64_t patterns; // the digest of those that it has saved; 0: there are none
    uint64_t cutoff;   // not 0: no actor above it that the member knows has written a closed key
    uint64_t risen;    // with a cutoff: its disk has this horizon in all partitions that it owns
};

enum gr_event_type {
    GR_EVENT_TICK,      // the deadline was reached
    GR_EVENT_REQUEST,   // a client asks
    GR_EVENT_MESSAGE,   // a peer says
    GR_EVENT_READ_DONE, // a READ is answered
    GR_EVENT_SCAN_DONE, // a SCAN is answered
    GR_EVENT_APPLIED,   // writes up to `number` are in the store; of no use in COMMIT
    GR_EVENT_SYNCED,    // writes up to `number` are durable
    GR_EVENT_LINK,      // the link to a peer came up or went down
    GR_EVENT_MOVES,     // a part of a long message to or from a peer has moved
    GR_EVENT_STORE,     // the store takes writes again, or does not (`status`)
    GR_EVENT_REPAIR,    // an operator asks for `repair`
    GR_EVENT_RING,      // `ring` takes the place of the one before, which is not used any more
    GR_EVENT_HOLDS,     // a member says what it holds: peer, run, holds
    GR_EVENT_AGREED,  // the cluster has agreed on r, w, pr, pw, durability, value_max, siblings_max
                      // and the background bandwidth, which is in `number`
    GR_EVENT_SPOKEN,  // every member reads frames of version `spoken`, for good
    GR_EVENT_WORD,    // a member says `word`: peer
    GR_EVENT_CALLED,  // actors numbered up to `number` are over, for good; this node goes on as
                      // `actor`
    GR_EVENT_SERVICE, // the node's `service` has changed
    GR_EVENT_SPACE,   // the disk is below its reserve (`status` GR_ERR_NO_SPACE), or not any more
    GR_EVENT_DETECTOR,    // the failure detector reports `peer` as down, or as `up`
    GR_EVENT_TIMEOUTS,    // the operator has changed this node's `timeouts`
    GR_EVENT_CACHE,       // the record cache may take `number` bytes from now on
    GR_EVENT_PATTERNS,    // the host has saved `patterns`, which replace all earlier ones
    GR_EVENT_OLD_COPY,    // the store has turned out to be an old copy of itself (voter-3)
    GR_EVENT_ACCEPT_LOSS, // the operator restarts the partitions that refuse, on all members
};

// The settings of a node that can change while it runs.
struct gr_timeouts {
    struct gr_span read, write, failover, queue_wait_max, background_target;
};

// Borrowed for the duration of the step.
struct gr_event {
    enum gr_event_type type;
    struct gr_instant now;       // never goes back, and continues while the machine is suspended
    struct gr_wall wall;         // may jump
    bool unsure;                 // of that time (time-6): nothing goes for good by it
    bool doubts_time;            // node-6: that time may be behind, and the host is checking it
    struct gr_wall trusted_from; // earlier times were read before the host has corrected the time
    // REQUEST, MESSAGE: how long it has waited at this host before this step. Deadlines count from
    // its arrival, and what comes too late is refused (a request) or dropped (a peer's question).
    struct gr_span waited;
    const struct gr_request *request;
    uint16_t peer;                    // MESSAGE, LINK, MOVES, HOLDS, WORD
    const struct gr_message *message; // MESSAGE
    bool up;                          // LINK
    uint64_t run; // LINK up: the peer's config.run, as its handshake proved; HOLDS: in which it
                  // said so
    // RING: outlives the node, or the next such event; the one before outlives this step, so it
    // stands elsewhere. Its members begin with those of the ring before, in the same places.
    const struct gr_ring *ring;
    const struct gr_holds *holds; // HOLDS: but for `dropping`
    uint8_t r, w, pr, pw;         // AGREED: as in a request, and fit for the ring
    bool is_available;            // AGREED
    bool refuses_rewrites;        // SPACE
    enum gr_durability durability;
    uint32_t value_max, siblings_max; // AGREED: with durability, all of them
    uint8_t spoken;                   // SPOKEN: no less than before
    enum gr_service service;          // SERVICE
    union {
        const struct gr_word *word;         // WORD
        const struct gr_timeouts *timeouts; // TIMEOUTS
        const struct gr_patterns *patterns; // PATTERNS
    };
    struct gr_actor actor;   // CALLED: numbered above that, and durable
    uint64_t ticket;         // READ_DONE, SCAN_DONE
    enum gr_err status;      // READ_DONE (GR_OK, GR_ERR_NOT_FOUND, GR_ERR_CORRUPT, GR_ERR_IO),
                             // SCAN_DONE, STORE, SPACE
    struct gr_record record; // READ_DONE: as stored
    struct gr_bytes remains; // READ_DONE: gr_disk_remains, if the key is corrupt or the scope asks
    struct gr_context context;    // SCAN_DONE of GR_SCAN_RECORDS: the snapshot clock's fill
    const struct gr_entry *entry; // SCAN_DONE
    uint32_t entry_count;
    uint32_t tombstones; // SCAN_DONE: the deleted rows that the store has stepped over
    gr_cursor cursor;    // SCAN_DONE of GR_SCAN_RECORDS, GR_SCAN_HINTS: where the next page begins
    union {
        const struct gr_hint *hint;       // SCAN_DONE of GR_SCAN_HINTS
        struct gr_skipped skipped;        // SCAN_DONE with a listing
        const struct gr_garbage *garbage; // SCAN_DONE of GR_SCAN_GARBAGE
    };
    uint32_t hint_count;
    struct gr_repair_ask repair; // REPAIR
    uint64_t
        number; // APPLIED, SYNCED, CALLED; SCAN_DONE: the last write of this run that the snapshot contains
};

enum gr_effect_type {
    GR_EFFECT_SEND,
    GR_EFFECT_WRITE,
    GR_EFFECT_READ,
    GR_EFFECT_SCAN,
    GR_EFFECT_REPLY,
    GR_EFFECT_ACKED,
    GR_EFFECT_ORDERED, // the write of `ticket` has taken effect, although it has no reply yet
    GR_EFFECT_WAKE,    // the key whose hash is `ticket` has about `limit` elements (waiters-2)
    GR_EFFECT_LOG,     // text, about `partition`; UINT32_MAX if it concerns no partition
    GR_EFFECT_HOLDS,   // what this node holds is `holds` now, durably: the others are to know
    GR_EFFECT_WORD,    // likewise what it says of actors that are over: `word`
    GR_EFFECT_NAMED,   // `named`, for who looks on
    GR_EFFECT_SAW, // likewise: the update of that `ticket` has read `result`; `merged` may be NULL
};

enum { GR_PAGE_BYTES = 256 << 10 };

// Of each partition whether a store holds it completely, and whether it is being dropped: bit p %
// 64 of word p / 64. Never both.
enum { GR_HOLDS_WORDS_MAX = GR_PARTITIONS_MAX / 64 };
struct gr_holds {
    uint64_t bare_in; // the last ring in which, in this run, nothing was held, if nobody gave
                      // anything since; 0: none. Not stored
    uint64_t ring;    // gr_node_ring_digest when this was reported. Not stored
    uint32_t words;   // (Q + 63) / 64
    const uint64_t *held, *dropping;
    const uint64_t *parting; // held, and owned by others. Only in a store; NULL: it does not say
};

// One atomic change of the store. wire/disk says which rows it becomes.
struct gr_store_write {
    uint64_t number; // 1, 2, 3 ... in this run
    uint32_t partition;
    struct gr_key key;
    const struct gr_record *record; // as stored; NULL: the key's row is removed
    const struct gr_record *before; // as it was read: elements that are the same are not written
    bool anew;       // rows of the key may be there that could not be read: all go first
    bool switches;   // the generation of `before` becomes garbage, and its rows are not compared
    bool index_only; // only the expiry index changes; the key's record stays
    struct gr_bytes discard_until; // with index_only: the key's element rows before this one go
    const struct gr_entry *copy;   // instead: these records, where there were none
    uint32_t copy_count;
    const struct gr_clock_row *const *row; // clock rows that changed
    uint32_t row_count;
    uint64_t counter;  // of this run's last dot in the partition; 0 = it has drawn none
    int64_t count;     // keys with siblings in the partition, and
    struct gr_sum sum; // the sum of its records' leaf hashes, both after this write
    const struct gr_wall *due_add, *due_remove; // expiry index rows, by minute
    uint32_t due_add_count, due_remove_count;
    struct gr_floors floors; // that changed, of any partitions; one without dots is removed
    const struct gr_residue *residue; // NULL, or one for each of `floors`
    const struct gr_clock *owed; // with owed_changed: what the partition owes since it was damaged;
    bool owed_changed;           // NULL: nothing any more
    const struct gr_clock *staged; // staged_copy-1; empty: its row is deleted; NULL: as before
    const struct gr_holds *holds;  // what the store holds from now on; NULL: as before
    const struct gr_hint *hint;    // hints that are kept, or with hint_remove, are no longer
    uint32_t hint_count;
    bool hint_remove;
    bool pending_remove;                  // that row and those before it are deleted
    const struct gr_pending_row *pending; // or NULL
    const struct gr_garbage *garbage;     // these rows are deleted; or NULL
    const struct gr_voter_row *voter;     // the partition's new voter row, or NULL
    int leftover; // +1: enter the key in the index of left-over contexts, -1: remove, 0: neither
    bool sync;    // somebody waits for the disk: do not wait for the interval
};

// A write has its dot, and is about to be written or sent.
struct gr_named {
    struct gr_key key;
    struct gr_dot dot;
    struct gr_request_id id;         // {0, 0}: a due value goes, or shares are reset
    struct gr_context seen;          // what it replaces
    const struct gr_record *touched; // the draft of a TTL update, or NULL
    // Of an agreed write, or NULL. It is reported when it is proposed, and by each term that sends it to
    // the replicas. Only the first report has `id`.
    const struct gr_record *agreed;
    bool is_chosen;
};

enum gr_scan_kind {
    GR_SCAN_RECORDS,  // a page of one partition: at least `limit` keys if there are, then on to the
                      // end of the last one's cursor value; records without values
    GR_SCAN_DUE,      // keys in the expiry index up to `wall`, at most `limit`, after the row of
                      // `key` and `due` or else from `due` on; entries have keys only
    GR_SCAN_LEFTOVER, // likewise of the index of left-over contexts of `partition`
    GR_SCAN_HINTS, // hints owed to member `owner`, with values: of `key`, or if that is empty from
                   // `cursor` on; at most `limit`, and no further one once there are
                   // GR_HINT_PAGE_BYTES
    GR_SCAN_GARBAGE, // about `limit` rows of one old generation, after the row `after` if it has that
};
enum { GR_HINT_PAGE_BYTES = 4 << 20 };

struct gr_effect {
    enum gr_effect_type type;
    uint16_t peer;                    // SEND
    uint64_t owner;                   // SCAN of GR_SCAN_HINTS: an id
    const struct gr_message *message; // SEND
    uint64_t ticket;                  // READ, SCAN, ACKED
    struct gr_key key;                // READ; SCAN of GR_SCAN_HINTS, and of an index
    struct gr_wall due;               // SCAN of GR_SCAN_DUE
    bool bare;                        // READ: values are not needed
    const struct gr_scope *scope;     // READ: which elements are
    const struct gr_store_write *write;
    enum gr_scan_kind scan;
    uint32_t partition;
    gr_cursor cursor;
    bool lenient;  // SCAN of GR_SCAN_RECORDS: a row that is not what was written is shown as
                   // unreadable, and does not fail the page
    bool whole;    // SCAN of GR_SCAN_RECORDS: with values; the page ends soon behind
                   // GR_PAGE_BYTES of them
    bool no_fill;  // SCAN of GR_SCAN_RECORDS: the answer needs no `context`
    bool is_empty; // SCAN of GR_SCAN_HINTS: `key` has none, so the host answers without the store
    gr_cursor cursor_end; // SCAN of GR_SCAN_RECORDS: nothing from here on; 0 = the partition's end
    uint32_t limit;
    struct gr_wall wall;
    const struct gr_result *result;   // REPLY
    uint8_t acks, durable;            // ACKED: replicas that have acknowledged so far; on disk
    const struct gr_holds *holds;     // HOLDS: but for `dropping`
    const struct gr_word *word;       // WORD
    const struct gr_named *named;     // NAMED
    const struct gr_command *command; // SAW
    union {
        const char *text;                 // LOG
        const struct gr_bytes *after;     // SCAN of GR_SCAN_GARBAGE
        const struct gr_listing *listing; // SCAN of GR_SCAN_RECORDS, or NULL
    };
};

// Where effects go. `emit` must not call back into the node.
struct gr_sink {
    void (*emit)(void *host, const struct gr_effect *effect);
    void *host;
};

// Takes a copy of *config. Never NULL.
struct gr_node *gr_node_new(const struct gr_node_config *config);
void gr_node_free(struct gr_node *node);

// Before the first step: what the store holds. A clock row, piece by piece; a partition's count and
// sum.
void gr_node_load_clock(
    struct gr_node *node, uint32_t partition, struct gr_actor actor, struct gr_interval interval);
void gr_node_load_partition(
    struct gr_node *node, uint32_t partition, int64_t count, struct gr_sum sum);
// The clock of the partition's staged copies (core/replica/staged_copy.c). It is borrowed.
void gr_node_load_staged(struct gr_node *node, uint32_t partition, const struct gr_clock *staged);
// staged_copy-1. `pending` is the dot of a write that is being applied to the record in steps, or NULL.
bool gr_staged_is_copy(const struct gr_record *stored, const struct gr_clock *clock,
    const struct gr_clock *staged, const struct gr_dot *pending);
// What the partition owes (core/replica/damage.c). The clock is borrowed.
void gr_node_load_owed(struct gr_node *node, uint32_t partition, const struct gr_clock *owed);
void gr_node_load_floor(struct gr_node *node, const struct gr_floor *floor);
void gr_node_load_residue(struct gr_node *node, struct gr_residue residue);
void gr_node_load_leftover(struct gr_node *node, uint32_t partition);
void gr_node_load_holds(struct gr_node *node, const struct gr_holds *holds);
void gr_node_load_hint(struct gr_node *node, const struct gr_hint *hint);
// A write that was not finished (replica/pending_write.c). Its rows come in order.
void gr_node_load_pending(struct gr_node *node, const struct gr_pending_row *row);
// The store has rows of an old generation.
void gr_node_load_garbage(struct gr_node *node);
// Both are borrowed. `row` is NULL if it is corrupt.
void gr_node_load_voter(struct gr_node *node, uint32_t partition, const struct gr_voter_row *row);
void gr_node_load_patterns(struct gr_node *node, const struct gr_patterns *patterns);

void gr_node_step(struct gr_node *node, const struct gr_event *event, struct gr_sink *sink);
// The key of an event that follows soon: what is remembered of it is fetched from memory meanwhile, in
// two steps (gr_map_fetch). Changes nothing.
void gr_node_expect(const struct gr_node *node, const struct gr_key *key, bool again);
// When a GR_EVENT_TICK is wanted, or GR_NEVER. The node collects some requests until the next tick,
// so a host should first step the other events that are ready.
struct gr_instant gr_node_deadline(const struct gr_node *node);

// ---- looking: for faces, status pages and audits ---------------------------------------------

struct gr_probes *gr_node_probes(struct gr_node *node);
const struct gr_node_config *gr_node_config(const struct gr_node *node);
const struct gr_clock *gr_node_clock(const struct gr_node *node, uint32_t partition);
int64_t gr_node_count(const struct gr_node *node, uint32_t partition);
// Adds the partition's keys to ret[0 .. GR_DATABASE_NAMED]. Before its first scrub only their number
// is known, and they count as keys of database 0 without a TTL.
void gr_node_keyspace(const struct gr_node *node, uint32_t partition, struct gr_key_count *ret);
// It changes whenever this node learns of a flush.
// With a bucket that is not empty, only the flushes of that bucket change it, and rarely the
// collection of another bucket's watermarks (floors-6).
uint64_t gr_node_flush_digest(const struct gr_node *node, struct gr_bytes bucket);
// False: a flush of the bucket would exceed GR_FLOOR_BUCKETS_MAX (floors-5).
bool gr_node_may_flush(const struct gr_node *node, struct gr_bytes bucket);
// The fewest acknowledgements that any member needs for a write at the cluster's W.
uint8_t gr_node_least_w(const struct gr_node *node);
// Of all partitions, those of which fewer than N replicas are held by reachable members.
uint32_t gr_node_under_replicated(const struct gr_node *node);
// The partition's tree (gr_merkle_leaves sums), or NULL before its first scrub; and what all
// records add up to, as the writes say.
const struct gr_sum *gr_node_tree(const struct gr_node *node, uint32_t partition);
struct gr_sum gr_node_sum(const struct gr_node *node, uint32_t partition);
bool gr_node_damaged(const struct gr_node *node, uint32_t partition);
bool gr_node_is_doubtful(const struct gr_node *node, uint32_t partition); // absence-1
// It holds all that the partition's owners are to hold; it has some of it, or is dropping it.
bool gr_node_held(const struct gr_node *node, uint32_t partition);
bool gr_node_has(const struct gr_node *node, uint32_t partition);
// It holds the partition, and has not stopped serving it as a former owner (holder-6).
bool gr_node_shows(const struct gr_node *node, uint32_t partition);
// Identifies the group in which that attempt of a transaction runs; 0: it is in none.
uint64_t gr_node_group_of(const struct gr_node *node, uint64_t attempt);
// As far as it knows, of each partition R and W are held, where this node's clients ask for them;
// somebody holds anything at all. In a cluster that has just been made nobody does: there all must
// have said so first.
bool gr_node_has_voters(const struct gr_node *node);
// Every owner is linked and, as far as it knows, holds all that it owns.
bool gr_node_has_all_voters(const struct gr_node *node);
// How many elements of a key one write may change now.
uint32_t gr_node_write_elements(const struct gr_node *node);
bool gr_node_is_founded(const struct gr_node *node);
// What changes hands here (§4.9): partitions that it owns and does not hold yet, those that it owns
// and did not own before the last ring, and those that it has and does not own any more.
struct gr_transfer_view {
    uint32_t wanted, gained, leaving;
    uint32_t received; // since none was wanted
    uint32_t voting;   // partitions whose voters have yet to follow the ring
};
struct gr_transfer_view gr_node_transfers(const struct gr_node *node);
// The preference list of the partition, with its voters as this node knows them.
struct gr_preference gr_node_voters(const struct gr_node *node, uint32_t partition);
// The key's coordinator as this node sees it; -1 (GR_ROUTE_ANY) if no voter is reachable.
int gr_route_coordinator(const struct gr_node *node, const struct gr_key *key);
// The run of a peer that is reachable and not draining; else 0.
uint64_t gr_node_serving_run(const struct gr_node *node, uint16_t peer);
// The peer is stopping, and still reachable.
bool gr_node_is_draining(const struct gr_node *node, uint16_t peer);
bool gr_node_peer_up(const struct gr_node *node, uint16_t peer); // true for itself
// Why this node has demoted a member, which may be itself (health.c). A member that lacks CPU time has a slow link.
enum gr_slowness { GR_SLOW_NONE, GR_SLOW_DISK, GR_SLOW_LINK };
enum gr_slowness gr_node_slowness(const struct gr_node *node, uint16_t member);
bool gr_node_is_demoted_by(const struct gr_node *node, uint16_t peer);
// This node's store is slow, and its site has a healthy member.
bool gr_node_is_outperformed(const struct gr_node *node);
// A draining node can stop without failing a command: its peers send it no new ones, and it has no
// command, lock or commit in progress.
bool gr_node_is_drained(const struct gr_node *node);

// Actors that are over (core/replica/horizon.c), as far as this node knows.
enum { GR_AWAITS_NOBODY = UINT16_MAX };
struct gr_horizon_view {
    uint64_t called;    // those numbered up to this; 0: none
    uint64_t done, has; // the least that any member says, as in struct gr_word
    uint16_t awaits;    // the place of one who does not have all that was called, or nobody
    uint32_t names;     // the most actors that the clock of a partition held here names
    uint32_t gaps;      // dots that this node drew for others, and whose writes do not come
    bool has_floors;    // flush watermarks wait for a round (replica/survey.c)
};
struct gr_horizon_view gr_node_horizon(const struct gr_node *node);
// The number of the actor that a node signs as from now on, at the time `now` in seconds; actors up
// to `called` are over, as far as it `knows` (horizon-7).
uint64_t gr_actor_next(uint64_t called, uint64_t now, bool knows);

// Strict keys (core/strict/). The result is valid until the next step.
const struct gr_patterns *gr_node_patterns(const struct gr_node *node);
// What the members have done about this node's patterns (closing.c).
struct gr_closing_view {
    bool is_known;   // Every member has saved them.
    uint64_t cutoff; // Not 0: the host must retire the actors up to this number.
    bool is_ready;   // The closed patterns may become strict, with `cutoff` as their horizon.
    uint16_t awaits; // The place of a member that is awaited for the next of these, or nobody.
};
struct gr_closing_view gr_node_closing(const struct gr_node *node);
// The partition has lost its majority or some writes for good, and needs GR_EVENT_ACCEPT_LOSS.
bool gr_node_is_refusing(const struct gr_node *node, uint32_t partition);
// This node owns a partition that it knows no voters of. The first ones need all members (restart-2).
bool gr_node_lacks_voters(const struct gr_node *node);

// Replication lag (core/repair/lag.c), of the partitions that this node owns.
struct gr_lag_view {
    bool tracked;            // false: lag_interval is 0
    struct gr_span lag;      // the worst of those that are known
    uint32_t known, unknown; // partitions
    uint32_t partition;      // the worst; an unknown one if there is one
    uint16_t awaits;         // the member that it waits for; GR_AWAITS_NOBODY if the lag is normal
};
struct gr_lag_view gr_node_lag(const struct gr_node *node, struct gr_instant now);
// This replica has everything that any holder had at that time; 0: no such time is known.
struct gr_instant gr_node_complete(const struct gr_node *node, uint32_t partition);
// missed-1. The node marks its answers for that partition.
bool gr_node_may_have_missed(const struct gr_node *node, uint32_t partition);
// Names its ring in a report of what it holds; 0 if the replication lag is not measured.
uint64_t gr_node_ring_digest(const struct gr_node *node);

// What this node keeps for a member until that has it (§4.6).
struct gr_owed_view {
    uint64_t count, bytes;
    struct gr_wall oldest; // 0 if there is none
};
struct gr_owed_view gr_node_owed(const struct gr_node *node, uint16_t member);

struct gr_node_stats {
    uint32_t calls;     // requests and peers' requests under way
    size_t memory;      // bytes that they take
    uint32_t given;     // dots of others' writes that have not come
    uint32_t latches;   // keys with something under way or remembered, and
    size_t cache_bytes; // of the record cache
    uint64_t gets, puts, busy, rejected, indeterminate;
    uint32_t tracked; // transactions, lock holders and routed commands; not included in `calls`
    uint32_t locks;   // keys that are locked here
    uint64_t commits, restarts, lock_waits; // of transactions that began here; of any request here
    uint64_t grouped; // blocks, scripts and commands that have shared a commit
    // Bounded reads: answered by one replica; by more; with GR_ERR_STALE.
    uint64_t reads_alone, reads_widened, reads_stale;
    uint64_t reads_degraded, writes_on_few_hosts;
    uint64_t replica_reads, replica_writes;
    uint64_t load;                  // requests for keys, from clients and from peers (§6.2)
    uint64_t discards;              // siblings that a write under last-write-wins replaced unread
    uint64_t conditional_conflicts; // writes that met another here, one of them with a condition
    uint64_t cleared;               // keys that were below a floor
    uint32_t named_floors;          // flush watermarks of named buckets, in all partitions
    uint32_t uncleared;             // partitions that may have rows below a floor
    uint64_t type_conflicts;        // keys that came to have two types here
    // Strict keys. The writes that this node has had chosen, the epochs that it has begun, and the
    // partitions for which gr_node_is_refusing holds.
    uint64_t strict_writes, strict_epochs;
    uint32_t strict_refusing;
    uint32_t prepared_waiting; // writes in this node's voter rows, for over failover_timeout
    // Anti-entropy. Partitions: held here, not yet read once in this run, not what was written, and
    // found behind in the last round with any peer.
    uint32_t partitions, unread, damaged, behind;
    uint64_t exchanges, exchanges_failed;
    uint32_t exchanges_open;           // that this node has started
    size_t exchange_bytes;             // of memory that they take
    uint64_t keys_offered, keys_taken; // by this node as the one that began, and as the other
    uint64_t passes;                   // partitions read whole
    uint64_t hints_kept, hints_delivered, hints_refused;
    uint64_t expired;           // keys whose deletion this node has issued
    struct gr_span expiry_lag;  // how long the oldest row of the expiry index has been due
    uint64_t late;              // requests refused because they had waited too long
    uint64_t background_slices; // of background work that were begun
    uint64_t work_slices[GR_WORK_CLASSES]; // the same, by class
    uint64_t background_bytes;             // that count against the bandwidth limit
    uint32_t background_rate;              // slices per second that may begin now
    struct gr_span foreground_p99;         // of the last look; 0 = there was nothing
    struct gr_span background_target;      // gr_throttle_target
};
struct gr_node_stats gr_node_stats(const struct gr_node *node);
// stats.memory alone.
size_t gr_node_memory(const struct gr_node *node);
// The shortest recent time for an answer from the most distant peer that a request can need, or 0.
struct gr_span gr_node_round_trip(const struct gr_node *node);

#endif
