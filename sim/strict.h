// The strict workload: a cluster of its own whose keys must be linearizable (docs/internals/strict.md).
// With --conditional it has no pattern, and checks the conditional commands on ordinary keys.
//
//   strict_run.c      the plan and the phases
//   strict_host.c     what the shell does: patterns, closing, drains and the operator's acceptance of a loss
//   strict_ambush.c   faults that are aimed at the agreement
//   strict_clients.c  commands, blocks and flushes
//   strict_model.c    one server that runs them in sequence
//   strict_history.c  the search for such a sequence
//   strict_voters.c   what the voter rows and the replicas must show
//
//   strict_conditional.c  the operations of a run without a pattern
//   strict_shared.c       its keys that plain and merged commands use too, and their checks
#ifndef GR_SIM_STRICT_H
#define GR_SIM_STRICT_H

#include "sim/sim.h"

enum {
    SIM_STRICT_TAGS = 3,        // groups of keys, which share a hash tag in half of the runs
    SIM_STRICT_SHARED_TAGS = 6, // further ones, for strict_shared.c
    SIM_STRICT_KEYS = 3,        // of each tag
    SIM_STRICT_NAMES = 4,
    SIM_STRICT_ITEMS = 8, // the model does not follow a longer list
    SIM_STRICT_STEPS_MAX = 6,
    SIM_STRICT_UNITS_MAX = 3,
    SIM_STRICT_OPS = 240,          // of the clients while faults strike
    SIM_STRICT_OPS_MAX = 900,      // with those before and after
    SIM_STRICT_SHORT_TTL_MS = 300, // at most
    SIM_STRICT_LONG_TTL_MS = 1 << 30,
    SIM_STRICT_RESTARTS_MAX = 32,
    SIM_STRICT_PARTITIONS = 8,
    SIM_STRICT_FACTS_MAX = 1 << 12,
    SIM_STRICT_UNKNOWN = GR_TYPE_COUNT, // the type of a key that may hold anything
};

enum sim_strict_kind {
    SIM_STRICT_TEXT,   // a string that is appended to
    SIM_STRICT_NUMBER, // one that is incremented
    SIM_STRICT_HASH,
    SIM_STRICT_SET,
    SIM_STRICT_ZSET,
    SIM_STRICT_LIST,
    SIM_STRICT_MIXED, // any of these but text
    SIM_STRICT_KINDS
};

// A key as clients see it. All strings are decimal numbers, which are kept modulo 2^64 in the first item.
struct sim_strict_value {
    uint32_t type;
    uint32_t shape; // the length of a string or a list; else a bit for each name
    int64_t expires;
    uint64_t item[SIM_STRICT_ITEMS];
};

// One request and its reply.
struct sim_strict_step {
    enum gr_op op;
    enum gr_verb verb;
    enum gr_type type;
    int key, unit;
    uint32_t names; // a bit each; a GET without any reads the whole key
    uint32_t count; // that a POP takes
    uint64_t number;
    int64_t ttl_ms, expires;
    bool nx, xx, want_old, keep_ttl, reverse;
    enum { SIM_STRICT_UNSENT, SIM_STRICT_SENT, SIM_STRICT_ANSWERED } state;
    enum gr_err err;
    bool written;
    bool is_partial; // the reply has left out elements
    int primaries;   // the owners that have answered or acknowledged
    int64_t integer;
    struct sim_strict_value shown; // GET: the key; POP: the elements; else the old or new string
};

// A command, a flush, or one attempt at a transaction.
struct sim_strict_op {
    int node, tag;
    struct sim_strict_step step[SIM_STRICT_STEPS_MAX];
    int count;
    int units;        // 0: it is no transaction
    bool is_parallel; // its steps on different keys are sent together
    bool declares, discards;
    struct gr_transaction_tag attempt;
    bool has_failed, is_ending, restarts;
    enum gr_outcome outcome;
    enum gr_err err;
    struct gr_unit_outcomes known;
    // Hints for the search: when a coordinator last proposed one of its writes, and that write's place
    // among all. 0: none did.
    int64_t proposed_ns;
    uint64_t proposed;
    uint64_t grouped; // solo-3: its place among the steps that wait for their group's write, or 0
    int64_t began_ns, ended_ns; // the latter is 0 while it is open
    bool had_old_voters;        // some node, when it ended
    bool is_probe;              // sim_strict_probe
    unsigned harmed;            // as in its partition, when it ended
};

static inline bool sim_strict_is_flush(const struct sim_strict_op *op)
{
    return op->step[0].op == GR_OP_FLUSH;
}

struct sim_strict_tag {
    struct gr_key key[SIM_STRICT_KEYS];
    enum sim_strict_kind kind[SIM_STRICT_KEYS];
    char name[SIM_STRICT_KEYS][16];
    uint32_t partition[SIM_STRICT_KEYS]; // They differ only if the run spreads its keys.
    unsigned locks; // the keys that get short TTLs in a run without a pattern, a bit each
};

struct sim_strict_partition {
    unsigned harmed;   // the nodes whose replica or voter row a fault has destroyed, a bit each
    unsigned refusing; // likewise
    bool has_served;   // A state with a write has been stored.
    bool was_refused, is_accepted;
    int64_t restarted_ns[SIM_STRICT_RESTARTS_MAX];
    uint64_t range[SIM_STRICT_RESTARTS_MAX]; // of the numbers after each restart
    int restarts;
};

struct sim_strict {
    bool on;
    bool is_conditional; // no key is strict
    bool is_mild;        // one node at a time crashes or pauses, and nothing else goes wrong
    bool is_gentle;      // nodes restart in turn, and nothing else goes wrong
    bool has_past;       // the keys are first written as ordinary keys
    bool spreads;        // the keys of a tag have different hash tags, except in strict_shared.c
    bool has_drains;
    bool is_volatile; // partitions restart by themselves, as with the memory engine
    struct gr_random random;
    // strict_clients.c
    struct sim_strict_tag tag[SIM_STRICT_TAGS + SIM_STRICT_SHARED_TAGS];
    int tags, keys;
    int shared_tags, shared_ops; // those tags follow the others
    struct sim_strict_op *op;    // owned
    int count, count_max;
    int open;
    uint64_t proposals;
    uint32_t pace_us, blocks, flushes, ttls; // the last three are per mille
    int home;                                // the node that most clients use, or -1
    // strict_host.c
    struct gr_pattern pattern;        // the newest; version 0: there is none
    uint64_t saved[SIM_NODES_MAX];    // the version that each node has
    int64_t saves_ns[SIM_NODES_MAX];  // when it learns of a newer one
    bool is_replaced[SIM_NODES_MAX];  // its store, since it last ran
    bool is_old_copy[SIM_NODES_MAX];  // each start reveals that,
    uint64_t revealed[SIM_NODES_MAX]; // until this write of the node is synced
    int64_t ready_ns, guaranteed_ns;  // when the first node, and the last, had the strict pattern
    int64_t accepts_ns, drain_ns;     // when the operator acts next
    int draining;                     // a node, or -1
    // strict_ambush.c
    uint32_t ambushes; // per mille of the writes of voter rows
    int64_t ambush_ns; // the next one comes no sooner
    // strict_voters.c
    struct sim_strict_partition partition[SIM_STRICT_PARTITIONS];
    struct sim_strict_fact {
        uint64_t subject, digest;
    } *fact; // owned
    int fact_count;
    uint64_t ballots;
};

// How many operations the clients begin while faults strike.
static inline int sim_strict_ops(const struct sim_strict *strict)
{
    return strict->shared_tags > 0 ? SIM_STRICT_OPS * 3 / 2 : SIM_STRICT_OPS;
}

// strict_run.c
// Draws the plan of a strict run in place of sim_plan_draw.
void sim_strict_plan(struct sim *sim);
void sim_strict_configure(const struct sim *sim, struct gr_node_config *config);
// Plays all phases in a cluster that has started.
void sim_strict_run(struct sim *sim);
void sim_strict_deinit(struct sim_strict *strict);

// strict_host.c
void sim_strict_close(struct sim *sim);
// The hosts look at their nodes, and do so again a little later.
void sim_strict_tend(struct sim *sim);
// Before the first step of a node, and after it.
void sim_strict_load(struct sim *sim, int node);
void sim_strict_started(struct sim *sim, int node);
void sim_strict_stepped(struct sim *sim, int node);
// A fault has replaced the node's store by an empty one, a salvaged one or an old copy.
void sim_strict_replaced(struct sim *sim, int node, bool is_old_copy);
// Alters a row of a strict key, or a voter row. False: the node has no such row.
bool sim_strict_rot(struct sim *sim, int node, const struct sim_action *action);
bool sim_strict_admits(struct sim *sim, int node);

// strict_ambush.c
// The node is writing a voter row.
void sim_strict_ambush(struct sim *sim, int node);
// A client begins that operation.
void sim_strict_ambush_command(struct sim *sim, const struct sim_strict_op *op);

// strict_clients.c
void sim_strict_clients_init(struct sim *sim);
struct sim_strict_step sim_strict_draw_step(struct sim_strict *strict, int tag, bool is_block);
const char *sim_strict_outcome_name(enum gr_outcome outcome);
// Continues that operation. With -1, new ones begin, and do so again a little later.
void sim_strict_act(struct sim *sim, int op);
// Begins a read of the whole key, or a SET. Returns NULL if the run has had too many operations.
const struct sim_strict_op *sim_strict_probe(
    struct sim *sim, int node, int tag, int key, bool writes);
void sim_strict_result(struct sim *sim, const struct gr_result *result);
void sim_strict_saw(struct sim *sim, const struct gr_request *request);
void sim_strict_named(struct sim *sim, const struct gr_named *write);
void sim_strict_crashed(struct sim *sim, int node);

// strict_conditional.c
// Adapts the keys and the mix of operations that the clients have drawn.
void sim_conditional_init(struct sim *sim);
struct sim_strict_op sim_conditional_draw(struct sim_strict *strict, int node, int tag);

// strict_shared.c
bool sim_shared_has_room(const struct sim_strict *strict); // for another operation
struct sim_strict_op sim_shared_draw(struct sim_strict *strict, int node);
// The last operation on each key must be a successful read of all replicas.
void sim_shared_check(struct sim *sim);

// strict_model.c
// Applies the step. False: `is_answered`, and one server would have replied differently. An SPOP without
// an answer takes the name `choice`.
bool sim_strict_apply(const struct sim_strict_step *step, bool is_answered, uint32_t choice,
    struct sim_strict_value *value);
// Its reply shows that it has changed nothing.
bool sim_strict_is_pure(const struct sim_strict_step *step);

// strict_history.c
void sim_strict_check_history(struct sim *sim);

// strict_voters.c
void sim_strict_writing(struct sim *sim, int node, const struct gr_store_write *write);
void sim_strict_sent(struct sim *sim, const struct gr_message *message);
// Those nodes can be half of a partition's replicas.
bool sim_strict_has_lost_half(const struct sim *sim, unsigned harmed);
// Fails the run unless faults explain why the node refuses the partition.
void sim_strict_check_refusal(struct sim *sim, int node, uint32_t partition);
// Those nodes are a majority of the partition's voters and owners, and have all its writes.
bool sim_strict_can_serve(struct sim *sim, unsigned nodes, uint32_t partition);
// What the voters have yet to do in a healthy cluster, or NULL.
const char *sim_strict_unsettled(struct sim *sim, int *ret_node, uint32_t *ret_partition);

#endif
