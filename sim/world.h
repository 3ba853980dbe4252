// Inside the world: shared by world.c (events, nodes), network.c (links, messages), disk.c (stores
// that crash), clocks.c (what time it is), faults.c and ruin.c (what goes wrong), phases.c (one
// run), progress.c (what had to succeed) and audit.c (what must be true at the end).
#ifndef GR_SIM_WORLD_H
#define GR_SIM_WORLD_H

#include "core/members/time.h"
#include "sim/sim.h"
#include "sim/strict.h"
#include "sim/transactions.h"
#include "sim/typed.h"
#include "sim/writers.h"
#include "wire/disk/disk.h"

// ---- disks -----------------------------------------------------------------------------------

// A store of the memory engine, and what is needed to take back every batch that is not synced.
struct sim_undo {
    uint64_t number;            // of the node's write
    bool had;                   // there was a value before
    struct gr_bytes key, value; // owned
};

struct sim_disk {
    struct gr_store *store;
    struct gr_store_batch *batch;
    struct sim_undo *undo; // oldest first
    size_t undo_count, undo_capacity;
    uint64_t number;          // of the write being applied
    uint64_t applied, synced; // numbers of writes
};

void sim_disk_init(struct sim_disk *disk);
void sim_disk_deinit(struct sim_disk *disk);
void sim_disk_write(
    struct sim_disk *disk, const struct gr_store_write *write, struct gr_actor self);
void sim_disk_synced(struct sim_disk *disk, uint64_t number);
// Takes back every write after `number`, and forgets numbers: the next run counts anew.
void sim_disk_crash(struct sim_disk *disk, uint64_t number);
// Everything that would be there after a power cut now, as a list of rows; owned by the caller.
struct sim_image {
    struct gr_bytes *row;       // key, value, key, value ...
    size_t count;               // of pairs
    bool suspect[SIM_KEYS_MAX]; // as in struct sim_node, of what was durable
};
void sim_disk_image(struct sim_disk *disk, struct sim_image *ret);
void sim_image_deinit(struct sim_image *image);
// The store is replaced by an empty one, or by an image. After a crash only.
void sim_disk_replace(struct sim_disk *disk, const struct sim_image *image);
// What a store of a new cluster begins with.
void sim_disk_found(struct sim_disk *disk, const struct gr_holds *holds);
// bound-3. Rewrites a paged key of a stopped node as release 0.3.0 stored it: in generation 0, without a
// bound. False: the key is not paged, or the disk has rows that this release could not have left.
bool sim_disk_make_key_old(struct sim_disk *disk, const struct gr_key *key);
// The record row of a key vanishes, or gets a wrong byte, behind the node's back. False if there is
// none.
bool sim_disk_lose(struct sim_disk *disk, const struct gr_key *key, uint64_t draw);
bool sim_disk_rot(struct sim_disk *disk, const struct gr_key *key, uint64_t draw);
bool sim_disk_rot_voter(struct sim_disk *disk, uint32_t partition, uint64_t draw);
// True if the expiry index has a row of the key in or before that minute.
bool sim_disk_indexes(struct sim_disk *disk, const struct gr_key *key, struct gr_wall by);
// True if the clock that would be there after a power cut covers the dot.
bool sim_disk_covers(struct sim_disk *disk, uint32_t partition, const struct gr_dot *dot);
// True if that store would say of the dot that it was replaced.
bool sim_disk_replaced(
    struct sim_disk *disk, uint32_t partition, const struct gr_key *key, const struct gr_dot *dot);
// The record of a key as stored, in `arena`; GR_ERR_NOT_FOUND if there is none.
enum gr_err sim_disk_read_part(struct sim_disk *disk, const struct gr_key *key,
    const struct gr_scope *scope, struct gr_arena *arena, struct gr_record *ret);
// Sets the status, the record and the remains of a READ_DONE.
void sim_disk_answer(struct sim_disk *disk, const struct gr_effect *read, struct gr_arena *arena,
    struct gr_event *ret);
enum gr_err sim_disk_read(
    struct sim_disk *disk, const struct gr_key *key, struct gr_arena *arena, struct gr_record *ret);
// Carries out a SCAN effect: entries and, of records, the fill of the clock and the page's end.
void sim_disk_scan(struct sim_disk *disk, uint32_t partitions, const struct gr_effect *effect,
    struct gr_arena *arena, struct gr_event *ret);
// How many hints for that member the store holds.
uint64_t sim_disk_hints(struct sim_disk *disk, uint64_t owner);
// Makes count and sum of a partition those of its records.
void sim_disk_forge(struct sim_disk *disk, const struct gr_ring *ring, uint32_t partition);
// What a partition's records add up to, leaf by leaf.
struct sim_sums {
    bool is_unreadable;  // The other fields are then incomplete.
    struct gr_sum *leaf; // GR_MERKLE_LEAVES_MAX of them; set to zero first
    int64_t count;       // keys with siblings
    uint32_t leftover;   // keys with left-over context
};
void sim_disk_sums(
    struct sim_disk *disk, const struct gr_ring *ring, uint32_t partition, struct sim_sums *sums);
// What can be read of it becomes another store; `lost` per mille of the rows cannot.
void sim_disk_salvage(struct sim_disk *disk, uint32_t partitions, struct gr_random *random,
    uint32_t lost, bool clocks);
// Walks a range of a snapshot; `row` returns false to stop.
void sim_disk_walk(struct sim_disk *disk, struct gr_disk_range range, struct gr_arena *arena,
    bool (*row)(void *host, struct gr_bytes key, struct gr_bytes value), void *host);
// Like sim_disk_read, but a staged copy is not found (staged_copy-2).
enum gr_err sim_disk_read_visible(struct sim_disk *disk, uint32_t partition,
    const struct gr_key *key, struct gr_arena *arena, struct gr_record *ret);
// False: the partition has no voter row that can be read, and *ret is unchanged.
bool sim_disk_read_voter(
    struct sim_disk *disk, uint32_t partition, struct gr_arena *arena, struct gr_voter_row *ret);
// Tells a new node what the store holds.
void sim_disk_load(struct sim_disk *disk, struct gr_node *node);

// ---- the world -------------------------------------------------------------------------------

enum { MS = 1000000 }; // nanoseconds in a millisecond

enum sim_event_kind {
    DELIVER,
    TICK,
    READ,
    READ_DONE,
    SCAN,
    SCAN_DONE,
    APPLIED,
    SYNC,
    CLIENT,
    FAULT,     // an action of the plan begins
    FAULT_END, // or ends
    START,
    LINK,
    RELINK,      // nodes try again to make links that are down
    ASK,         // a client's request, to a process that is stopped or slow
    NEWS,        // of a ring, or of what a node holds, comes to `peer` (rings.c)
    SPEAK,       // a node learns that all read the newest frames
    TRANSACT,    // the turn of transaction client `peer`
    WRITER_TURN, // that of client `peer` of writers.c
    SCENARIO,    // a drain or split of the transaction scenario continues
    STRICT_TURN, // strict operation `peer` continues; -1: new ones begin
    STRICT_HOST, // the hosts of the strict workload look at their nodes
};

struct sim_event {
    int64_t at;
    uint64_t order;
    enum sim_event_kind kind;
    int node, peer;
    uint64_t life;   // of the node that asked: a restarted node is not the one that asked
    uint64_t ticket; // READ, SCAN; APPLIED: number; SYNC: number, 0: one is due; FAULT: index of
                     // the action
    bool up;
    uint64_t linked_run; // LINK: the peer's run when the link changed
    int64_t waited;      // for a stopped or slow process
    bool slowed;         // has waited for its slow node
    enum gr_err status;
    struct gr_bytes frame;   // DELIVER: owned
    uint8_t version;         // of that
    struct gr_request asked; // ASK
    struct gr_effect effect; // READ, SCAN
    struct gr_arena arena;   // of everything else that it holds
    struct gr_event answer;  // READ_DONE, SCAN_DONE
};

enum { SIM_RINGS_MAX = 24, SIM_HOLD_WORDS = 1 };

// What a node has said last that it holds.
struct sim_said {
    uint64_t version, run, bare_in, ring, held[SIM_HOLD_WORDS];
    struct gr_word word;
    uint64_t called; // the highest number of actors that it knows to be over
};

struct sim_ring {
    struct gr_ring ring;
    uint64_t draw;    // the higher one wins
    unsigned members; // that own something, a bit each
};

enum sim_impairment_kind {
    SIM_SLOW_READS,
    SIM_SLOW_SYNCS,
    SIM_NARROW_IN,
    SIM_NARROW_OUT,
    SIM_STARVED,
    SIM_IMPAIRMENTS
};
struct sim_impairment {
    enum sim_impairment_kind kind;
    int64_t since, until;
    int64_t delay_ns;  // of the store
    int64_t period_ns; // of which the node runs a tenth
    int64_t free_at;   // when the narrow link is
};

struct sim_node {
    struct gr_node *node; // NULL: down
    struct gr_node_config config;
    struct sim_disk disk;
    struct gr_random random; // of its reads, syncs and crashes
    uint64_t store, life;
    uint64_t reads;   // carried out, to draw errors by
    uint64_t misread; // keys whose read has failed, by hash: an error that passes comes but once
    bool sync_due;    // a SYNC that begins one is under way
    uint64_t urgent;  // number of the last write that does not wait for the interval
    bool syncing;     // a sync is under way, or has failed
    bool full;        // the disk refuses writes
    bool sync_failed; // the store refuses writes until the node has restarted
    int64_t down_ms;  // how long its next crash lasts
    int64_t started_at, paused_until;
    int64_t slow_until, slow_ns;
    struct sim_impairment impairment;
    bool was_removed;
    int64_t tick_at;
    int64_t skew_ms, wrong_ms; // of the machine's clock: what right ones differ by, and its error
    unsigned clocks, clocks_wrong; // that it heard in this run, bits; those that were wrong
    struct gr_time time;
    int64_t told_at;          // when it will know the time, after its start
    int64_t clock_started_at; // clocks-4
    bool knows; // what was called, in this run; and with whom it was linked: horizon.c
    unsigned met;
    bool behind;         // its clock shows the beginning of time until it knows
    int64_t alone_until; // no link comes up before
    int crash_after;     // effects until it crashes, in the middle of a step; -1: it does not
    bool crashing;
    uint64_t effects;                     // that its runs have put out
    uint64_t ticket[SIM_CLIENTS_MAX];     // + 1, of the request of each client that it serves
    int ring;                             // index of the one that it knows
    struct sim_said heard[SIM_NODES_MAX]; // what it knows of the others
    uint64_t linked_run[SIM_NODES_MAX];   // of each peer, as the node believes; 0: link down
    bool is_old;                          // it runs the previous release
    uint8_t spoken[SIM_NODES_MAX];        // over the link to each peer, once it was up
    bool low_space;                       // its disk is below the reserve
    bool suspect[SIM_KEYS_MAX];           // the record is not what the clock says
    uint64_t finding[SIM_KEYS_MAX];       // the write, not durable yet, that says so; or 0
    uint64_t found[SIM_KEYS_MAX];         // order of when that was last found out, or 0
    int64_t complete_ns[SIM_KEYS_MAX];    // of each key's partition, when that was last checked
    int64_t bad_at;                       // when something was last wrong with it
    uint64_t ruined_rows;                 // partitions that have lost a row here, a bit each
    uint64_t refusals, hints_refused;     // for lack of queue space or time, in this run,
    int64_t overloaded_at, hints_full_at; // and when the last of each was
    // Since when it has taken each peer for unreachable; 0: it does not.
    int64_t lost_at[SIM_NODES_MAX];
    int64_t found_at[SIM_NODES_MAX],
        linked_at[SIM_NODES_MAX]; // when that last ended; its link came up
    unsigned reported_down;       // by its failure detector, a bit each
};

// An action that goes on: what is needed to end it.
struct sim_going {
    bool on;
    int node;
    uint64_t life;
    uint16_t cut[SIM_NODES_MAX]; // bits: from here to there nothing comes through
    struct sim_image image;      // ROLLBACK; and up to where it knew then that actors are over
    uint64_t called;
    int key; // LOST_RECORD
};

struct sim {
    const struct sim_options *options;
    struct sim_report *report;
    struct gr_random random; // of the clients' pace and of the audit
    struct sim_plan plan;
    struct sim_oracle oracle;
    struct sim_clients clients;
    struct sim_typed typed;
    enum sim_scenario scenario;
    struct sim_transactions transactions;
    struct sim_writers writers;
    struct sim_strict strict;
    struct sim_proposal *proposals; // that are not known to be chosen, the latest first
    int64_t latest_ms;              // the highest time that any node has had
    struct gr_ring ring;            // the latest; borrowed from `rings`
    struct sim_ring rings[SIM_RINGS_MAX];
    int ring_count, latest;
    struct sim_said said[SIM_NODES_MAX];
    uint64_t forgot_doubt; // partitions, a bit each: a node has stopped while doubtful (absence-1)
    uint64_t moves;        // counts news of who owns or holds what
    uint64_t settled_at[64 * SIM_HOLD_WORDS]; // order of when each partition was settled last
    uint64_t held_at[64 * SIM_HOLD_WORDS];    // and of when its holders, or news of them, changed
    struct gr_random news;                    // its delays
    int node_count;
    struct sim_node node[SIM_NODES_MAX];
    struct sim_going going[SIM_ACTIONS_MAX];
    bool cut[SIM_NODES_MAX][SIM_NODES_MAX];           // [from][to]
    uint64_t sent[SIM_NODES_MAX][SIM_NODES_MAX];      // messages, to draw their fate by
    int64_t link_bad[SIM_NODES_MAX][SIM_NODES_MAX];   // when something last went wrong there
    int64_t matched_at[SIM_NODES_MAX][SIM_NODES_MAX]; // when the last MATCHED arrives
    int64_t piece_at[SIM_NODES_MAX][SIM_NODES_MAX];   // likewise the last piece
    // Links that deliver in order, each with a constant extra delay.
    bool in_order;
    uint32_t stalls; // per mille of the messages that delay their link by STALL_US
    int64_t lag_us[SIM_NODES_MAX][SIM_NODES_MAX];
    int64_t arrives[SIM_NODES_MAX][SIM_NODES_MAX]; // when the latest message does
    struct sim_event **heap;
    size_t heap_count, heap_capacity;
    int64_t now;
    uint64_t order;
    int64_t skew_ms_max;
    bool spoken;        // every program reads the newest frames, and none older will be started
    bool live, quiet;   // the phase
    bool calm;          // no actors are called in any more
    unsigned core;      // bits of the nodes that are healed and must serve
    int64_t must_after; // when they have had time to find each other
    bool lost_any;      // a crash or a bad disk took a write: clocks may keep gaps
    bool ruined;        // a disk is not what was written there
    int lost_node;      // the audit let it lose a record without a trace, or -1
    uint32_t lost_partition;
    bool lost_found; // it has noticed
    // The answer of a request made by the audit itself.
    bool audit_done;
    enum gr_err audit_err;
    struct gr_arena audit_arena;
    struct gr_record audit_record;
    struct gr_key *audit_key;
    uint32_t audit_key_count;
    gr_cursor audit_cursor;
};

#define AUDIT_TICKET       ((uint64_t)SIM_CLIENTS_MAX << 32)
#define TYPED_TICKET       (AUDIT_TICKET << 1)
#define TRANSACTION_TICKET (AUDIT_TICKET << 2)
#define WRITER_TICKET      (AUDIT_TICKET << 3)
#define STRICT_TICKET      (AUDIT_TICKET << 4)

// Nodes restart in turn, and their links behave like real ones.
static inline bool sim_is_rolling(const struct sim *sim)
{
    return sim->scenario == SIM_SCENARIO_ROLLING || sim->scenario == SIM_SCENARIO_SITES ||
           sim->strict.is_gentle || sim->strict.is_mild;
}

// phases.c
unsigned sim_draw_core(const struct sim *sim); // the nodes that are healed first, a bit each
void sim_quiet(struct sim *sim);
enum { SIM_DELIVERY_MS = 2000 }; // for one new hint
bool sim_has_hints(const struct sim *sim);

// copies.c
// Fails the run if the node is about to remove a flush watermark that still hides one of its rows.
void sim_copies_check_collected(struct sim *sim, int n, const struct gr_floors *gone);
// What all disks together have of a key, less what a flush watermark covers.
struct sim_copies {
    struct gr_record replicas, all; // the latter includes hints
    bool unreadable;                // some replica is, and has been left out
    uint64_t digest;                // changes when any single copy does
};
// The result is in `arena`. `ruined` has a bit for each node where a row of the key was ruined.
struct sim_copies sim_copies_read(
    struct sim *sim, const struct gr_key *key, unsigned ruined, struct gr_arena *arena);
// A fault that may destroy data. It takes place between sim_loss_begin and sim_loss_end.
struct sim_loss {
    enum sim_verdict excuse; // of what it destroys
    bool watched;
    struct gr_arena arena;
    struct sim_copies before[SIM_TYPED_KEYS]; // or of the ledgers
};
void sim_loss_begin(struct sim *sim, enum sim_verdict excuse, struct sim_loss *ret);
void sim_loss_end(struct sim *sim, struct sim_loss *loss);

// horizon.c
void sim_horizon_start(struct sim *sim, int n, uint64_t bits); // as which actor
void sim_horizon_hears(struct sim *sim, int n, uint64_t called);
void sim_horizon_greet(struct sim *sim, int n, int peer); // the link is up
void sim_horizon_call(struct sim *sim);

// world.c
struct sim_event *sim_push(struct sim *sim, enum sim_event_kind kind, int node, int64_t delay);
// A delay between two numbers of microseconds, in nanoseconds.
int64_t sim_within(struct gr_random *random, int64_t from_us, int64_t to_us);
// Lets time pass until then, or until a promise is broken.
void sim_run_until(struct sim *sim, int64_t until);
void sim_start(struct sim *sim, int node);
void sim_crash(struct sim *sim, int node);
// The node steps aside from its store, or goes back to it.
void sim_tell_space(struct sim *sim, int n);
void sim_tell_store(struct sim *sim, int node, enum gr_err status);
void sim_step(struct sim *sim, int node, struct gr_event *event);
void sim_event_free(struct sim_event *event);
struct sim_event *sim_pop(struct sim *sim);
// The node continues now, with the events that have waited for it.
void sim_end_pause(struct sim *sim, int node);

// describe.c
void sim_describe_write(const struct sim *sim, int node, const struct gr_store_write *write);
void sim_describe_replica(struct sim *sim, int node, uint32_t partition);
void sim_describe_message(const struct sim *sim, const struct gr_message *message);

// network.c
void sim_network_send(struct sim *sim, int from, const struct gr_effect *effect);
void sim_network_deliver(struct sim *sim, struct sim_event *event);
void sim_network_link(struct sim *sim, struct sim_event *event);
// Both sides notice, at different moments.
void sim_link_changes(struct sim *sim, int a, int b, bool up, int64_t delay_us_max);
// One side notices.
void sim_link_noticed(struct sim *sim, int node, int peer, bool up, int64_t delay_us_max);
// The cuts are those of all actions that go on; `notice`: links break at new ones.
void sim_network_cut(struct sim *sim, bool notice);
// All links that could be up and are not are made anew.
void sim_network_relink(struct sim *sim);
// All nodes speak the newest version from now on, and links that spoke another are made anew.
void sim_network_upgrade(struct sim *sim);
// Every program reads the newest frames for good: each node learns it some time.
void sim_speak(struct sim *sim);
void sim_learn_spoken(struct sim *sim, int node);
// True if nothing has gone wrong between the two since then.
bool sim_network_good(const struct sim *sim, int a, int b, int64_t since);

// rings.c
void sim_rings_init(struct sim *sim, const struct gr_member *member);
void sim_rings_deinit(struct sim *sim);
void sim_rings_found(struct sim *sim, int node); // an empty disk of a new cluster
void sim_rings_start(struct sim *sim, int node); // a node runs: what it knew, and what it holds
void sim_rings_say(struct sim *sim, int node, const struct gr_effect *effect); // HOLDS, WORD
void sim_rings_news(struct sim *sim, struct sim_event *event);
// Something is about to change who owns or holds what.
void sim_rings_unsettle(struct sim *sim);
// False: it could not be made.
bool sim_rings_change(struct sim *sim, const struct sim_action *action);
// The same: a ring without that node, whose store holds nothing any more, whatever it has said.
bool sim_rings_remove(struct sim *sim, int node, const struct sim_action *action);
// Everybody knows who owns that partition, all of them hold it, and nobody else does.
bool sim_settled(const struct sim *sim, uint32_t partition);
// The running nodes that know the latest ring and the holders of that partition, a bit each.
unsigned sim_informed(const struct sim *sim, uint32_t partition);
// The node has a report from every other one that was made under its own ring (holder-7).
bool sim_has_all_reports(const struct sim *sim, int node);
void sim_audit_rings(struct sim *sim);

// faults.c
// Schedules the actions of the plan that begin before that time, counted from now.
void sim_faults_schedule(struct sim *sim, int64_t until_ms);
void sim_fault_begin(struct sim *sim, int action);
void sim_fault_end(struct sim *sim, int action);
// True if a fault of this class strikes the n-th thing at that place.
bool sim_strikes(struct sim *sim, enum sim_fault fault, uint64_t place, uint64_t n);
// These nodes are well from now on, and so are the links between them.
void sim_heal_core(struct sim *sim, unsigned core);
// No more faults: everything starts, every link is mended.
void sim_heal(struct sim *sim);

// impairments.c. The delays are 0 for a node that is not impaired in that way.
void sim_impair(struct sim *sim, int node, const struct sim_action *action);
void sim_end_impairment(struct sim *sim, int node);
int64_t sim_impaired_store_ns(const struct sim *sim, int node, enum sim_impairment_kind kind);
int64_t sim_impaired_link_ns(struct sim *sim, int from, int to, size_t bytes);
int64_t sim_impaired_pause_ns(const struct sim *sim, int node);
bool sim_must_mask(const struct sim *sim, int64_t issued_ns);

// clocks.c
void sim_clocks_start(struct sim *sim, int node);
// That node hears what time it is at another one.
void sim_clocks_greet(struct sim *sim, int node, int by);
void sim_clocks_call(struct sim *sim); // all hear it of all that they are linked to
void sim_clocks_jump(struct sim *sim, int node, const struct sim_action *action);
void sim_clocks_mend(struct sim *sim, int node);
// What the node goes by.
struct gr_wall sim_clocks_time(struct sim *sim, int node);

// ruin.c: what is on a disk, destroyed behind the node's back. False if there was nothing to do.
bool sim_ruin_begin(struct sim *sim, const struct sim_action *action, struct sim_going *going);
int64_t sim_ruin_lasts(const struct sim_action *action); // until then, in ms
void sim_ruin_end(struct sim *sim, const struct sim_action *action, struct sim_going *going);
// A node has found that a partition of its store is not what it wrote, and forgets what its clock
// had seen.
void sim_ruin_found(struct sim *sim, int n, const struct gr_store_write *write);

// replicas.c
void sim_audit_replicas(struct sim *sim);
// One row vanishes together with every trace in the sums: only the others can tell.
void sim_audit_silent_loss(struct sim *sim);

// salvage.c: what `gramme verify` would find in the store of a node.
void sim_audit_store(struct sim *sim, int node);

// agreed.c
// Takes the report of an agreed write. Once it is chosen, the result is its proposal, and *node that of the proposal.
const struct gr_named *sim_agreed_named(struct sim *sim, const struct gr_named *write, int *node);
// False: that fault would destroy the last trace of a partition's agreement. That is a new cluster, with new numbers.
bool sim_agreed_may_lose_disk(struct sim *sim, int node, enum sim_fault fault);
void sim_agreed_restarting(struct sim *sim, uint32_t partition);

// audit.c
void sim_audit_reply(struct sim *sim, int node, const struct gr_result *result);
void sim_audit(struct sim *sim);
// Every node lists all keys while the replicas differ. Only the assertions of the nodes check these listings.
void sim_audit_begin_listings(struct sim *sim);
// After a write, which may have no key: the key's TTL is in the expiry index.
void sim_audit_expiry_row(struct sim *sim, int n, const struct gr_key *key);
// What a replica holds of a key, told to the oracle.
void sim_audit_key(struct sim *sim, int node, int key);

#endif
