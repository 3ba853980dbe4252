// The transaction scenario: its clients (transactions.c), its events (scenario.c), and its oracles
// (transactions_oracle.c, serial.c). Each seed plays it after the run with the string clients.
#ifndef GR_SIM_TRANSACTIONS_H
#define GR_SIM_TRANSACTIONS_H

#include "sim/sim.h"

enum sim_scenario {
    SIM_SCENARIO_NONE,      // the run with the string clients
    SIM_SCENARIO_HEALTHY,   // no failures, but some links are slow
    SIM_SCENARIO_FAULTS,    // the seed's faults, and nodes that drain
    SIM_SCENARIO_ROLLING,   // one node after the other drains and restarts
    SIM_SCENARIO_OWNERLESS, // the owners of a counter are repeatedly cut off from two nodes
    SIM_SCENARIO_HANDOVER,  // one link is broken, or one node becomes slow but stays reachable
    SIM_SCENARIO_SITES,     // two sites with local quorums, which may be cut off or have restarts
};

// The history of each site must be strictly serializable.
static inline bool sim_scenario_is_serial(enum sim_scenario scenario)
{
    return scenario == SIM_SCENARIO_HEALTHY || scenario == SIM_SCENARIO_ROLLING ||
           scenario == SIM_SCENARIO_HANDOVER || scenario == SIM_SCENARIO_SITES;
}

enum sim_tx_key {
    SIM_TX_REGISTER, // strings that are never incremented
    SIM_TX_NUMBER,   // strings and counters
    SIM_TX_HASH,
    SIM_TX_MIXED,   // all types
    SIM_TX_LIMITER, // a counter that gets a TTL with its first increment
    SIM_TX_LEDGER,  // a counter and a hash that are only incremented: each increment has its own
    SIM_TX_LEDGERS, // digit in base 4
    SIM_TX_KEYS
};

enum {
    SIM_TX_OPS_MAX = 256,
    SIM_TX_STEPS_MAX = 8, // the ticket of a commit or abort has this step number
    SIM_TX_PIPELINE_MAX = 4,
    SIM_TX_NAMES = 3,
    SIM_TX_DIGITS = 31,
};

// A request whose reply is lost may wait for ten of its timeouts (call-1).
enum { SIM_OPEN_S_MAX = 45 };

// A key as clients see it. A string has its number under the first name.
struct sim_tx_value {
    int64_t type, names, expires, number[SIM_TX_NAMES];
};

// One request, and its reply in the latest attempt.
struct sim_tx_step {
    enum gr_op op;
    enum gr_verb verb;
    enum sim_tx_key key;
    enum gr_type type;
    int name;
    int64_t number, ttl_ms;
    bool nx, want_old, last, whole;
    bool trims; // a POP of a sorted set that leaves only the best member
    // How the step depends on the reply to the first step.
    enum { SIM_ALWAYS, SIM_IF_NEW, SIM_IF_STRING, SIM_IF_UNCHANGED } condition;
    enum { SIM_UNSENT, SIM_SENT, SIM_ANSWERED, SIM_SKIPPED } state;
    int64_t expires;
    enum gr_outcome outcome;
    enum gr_err err;
    bool existed, written;
    bool is_ordered;             // A plain write has taken effect.
    int64_t sent_ns, changed_ns; // See `changed_at` of the result.
    int64_t now;                 // A plain request has used this time for expiry.
    int64_t integer;
    int64_t stored; // of an increment of a ledger: the sum that all owners had when it was sent
    struct gr_dot follows;     // the key's latest write by a command when this step was decided
    struct sim_tx_value shown; // GET: the key; POP: the member; else the old string, if asked for
    int writes;              // dots that were assigned under this step's request id, in any attempt
    bool was_prepared;       // its commit had a prepared write at its latest proposal
    struct gr_dot dot;       // of its latest write
    enum sim_verdict excuse; // of an increment of a ledger, if a fault has destroyed it
};

// A single request, or a transaction with all its attempts.
struct sim_tx_op {
    struct sim_tx_op *combined; // the next increment that was last executed together with this one
    int client, node;
    uint64_t life; // of that node
    struct sim_tx_step step[SIM_TX_STEPS_MAX];
    int count;
    unsigned keys; // a bit for each
    bool block;    // a transaction
    // Several plain reads or writes: of one command, or of as many commands.
    enum { SIM_RUN_NONE, SIM_RUN_COMMAND, SIM_RUN_PIPELINE } run;
    bool parallel;  // its steps on different keys are sent together
    bool discards;  // it ends with GR_OP_ABORT
    bool early;     // it may commit before its end: it has a barrier
    bool was_split; // it has written a collection before its commit, because of the write size
    bool saw_loss;  // a fault has destroyed data since it began
    bool spans;     // it was open when a link of its node came up
    bool
        exclusive; // a plain SET that may bypass its coordinator: nothing else uses the key meanwhile
    bool must;     // succeed
    bool final;    // a read of all replicas at the end
    bool declares; // its keys, so that it can run in a group
    // It is one of `pipelined` consecutive operations that its client has sent together; 0: it is not.
    int pipelined, position;
    bool is_combined; // those are the units of one attempt
    struct gr_transaction_tag tag;
    int64_t now, mark; // the time that it used for expiry; the reply to its WATCH
    int64_t ended_ms;  // the time of its node when it ended
    uint64_t group;    // in which its latest step ran, or 0
    int in_flight;
    bool failed, ending, answered;
    enum gr_outcome outcome;
    enum gr_err err;
    uint64_t began, ended; // in the order of events; `ended` is 0 while it is open
    int64_t began_ns;
};

struct sim_tx_client {
    struct sim_tx_op *op;          // the latest, or NULL
    const struct sim_tx_op *watch; // a WATCH that awaits its EXEC, or NULL
    int64_t due_ns;                // of its next turn
};

// The latest write of the register that a node coordinated itself.
struct sim_tx_write {
    struct gr_dot dot;
    int op;
};

struct sim_transactions {
    struct gr_random random;
    struct gr_key key[SIM_TX_KEYS];
    struct sim_tx_op op[SIM_TX_OPS_MAX + SIM_TX_KEYS];
    int count;
    struct sim_tx_client client[SIM_CLIENTS_MAX];
    uint32_t kinds, hot, pace_us; // bits of the kinds of operations in use; share of the hot key
    enum sim_tx_key hot_key;
    uint32_t client_nodes; // clients prefer the first so many nodes
    uint32_t hot_reads;    // of 8 steps of blocks on the hot key
    bool sorted;           // the set is a sorted set
    bool paged;            // the collections are, so they are read as sections
    bool exceeds_write;    // one write cannot have all names of a key
    uint64_t attempts;
    int digits[1 + SIM_TX_NAMES];
    int64_t site_digits[2][1 + SIM_TX_NAMES]; // SIM_SCENARIO_SITES: the bits of each site's digits
    int64_t used_ns[SIM_TX_KEYS];             // when an operation on the key last ended
    struct gr_dot written[SIM_TX_KEYS];       // the latest write by a command or transaction
    struct sim_tx_write latest[SIM_NODES_MAX];
    // scenario.c
    int draining;         // a node, or -1
    int64_t change_ns;    // when the drain began, or the split last changed
    int splits, spanning; // the latter: operations that have `spans`
    bool split;
    bool has_drains, uses_claims;
    bool is_ordered; // Every plain request reaches its coordinator.
    bool is_local;   // the cluster's R and W are
};

// Or a run, whose writes are all plain.
static inline bool sim_tx_is_plain_set(const struct sim_tx_op *op)
{
    if (op->run != SIM_RUN_NONE)
        return true;
    const struct sim_tx_step *step = &op->step[0];
    return !op->block && step->op == GR_OP_UPDATE && step->verb == GR_VERB_SET && !step->nx &&
           !step->want_old;
}

struct sim_loss;

// transactions.c
void sim_transactions_init(struct sim *sim);
void sim_transactions_act(struct sim *sim, int client);
void sim_transactions_result(struct sim *sim, const struct gr_result *result);
void sim_transactions_ordered(struct sim *sim, uint64_t ticket);
// The coordinator of a single command has decided it.
void sim_transactions_saw(
    struct sim *sim, const struct gr_command *command, const struct gr_result *read);
// Waits for the operations that are open. Then reads
// every key from all its replicas. These reads are the last SIM_TX_KEYS operations.
void sim_transactions_read_all(struct sim *sim);

// runs.c
// The step of a run may be sent.
bool sim_run_admits(const struct sim_tx_op *op, int index);
struct gr_run_tag sim_run_tag(const struct sim *sim, const struct sim_tx_op *op, int index);
// It is neither a read nor a plain write.
bool sim_run_is_command(const struct sim_tx_step *step);
// Returns false while a step has no reply. Otherwise it sets the outcome.
bool sim_run_end(const struct sim *sim, struct sim_tx_op *op);

// pipelines.c
// Describes the keys of the attempt that begins with `op`. The result is in the arena.
const struct gr_declaration *sim_pipeline_declare(
    const struct sim *sim, const struct sim_tx_op *op, struct gr_arena *arena);
// The operation that its client has sent next in the same pipeline, or NULL.
struct sim_tx_op *sim_pipeline_next(struct sim_tx_op *op);
// The first unit of the operation's attempt.
struct sim_tx_op *sim_pipeline_first(struct sim_tx_op *op);
// The attempt has ended with this result during unit `last`. Gives each unit so far its outcome.
void sim_pipeline_settle(struct sim_tx_op *last, const struct gr_result *result);
// The two operations are being committed by one group.
bool sim_pipeline_shares_commit(const struct sim_tx_op *a, const struct sim_tx_op *b);

// scenario.c
// Chooses the seed's scenario, and adapts the plan to it.
void sim_scenario_plan(struct sim *sim);
void sim_scenario_act(struct sim *sim);
void sim_scenario_link_up(struct sim *sim, int node);
// The site of that node, or 0 unless the scenario is SIM_SCENARIO_SITES. Only site 0 uses all keys.
int sim_scenario_site(const struct sim *sim, int node);
// That node, or its counterpart at the client's site.
int sim_scenario_node_for(const struct sim *sim, int client, int node);
// The node takes requests from clients. *ret_must: they have to succeed.
bool sim_scenario_admits(const struct sim *sim, int node, bool *ret_must);

// transactions_oracle.c
// The number of the key's owners that have this write. All of them are running.
int sim_transactions_owners_with(
    const struct sim *sim, enum sim_tx_key key, const struct gr_dot *dot);
// Before a step is sent.
void sim_transactions_note_stored(struct sim *sim, struct sim_tx_step *step);
struct sim_tx_value sim_transactions_shown(struct sim *sim, const struct gr_result *result);
void sim_transactions_proposed(struct sim *sim, const struct gr_named *write);
void sim_transactions_named(struct sim *sim, int node, const struct gr_named *write);
void sim_transactions_check_step(struct sim *sim, const struct sim_tx_op *op,
    const struct sim_tx_step *step, const struct gr_result *result);
// An attempt has ended with op->outcome.
void sim_transactions_check_end(struct sim *sim, const struct sim_tx_op *op);
// A fault is about to strike a disk; it has struck (copies.c).
void sim_transactions_loss_begin(struct sim *sim, struct sim_loss *loss);
void sim_transactions_loss_end(struct sim *sim, struct sim_loss *loss);
void sim_transactions_audit(struct sim *sim);

// serial.c
void sim_serial_check(struct sim *sim);

#endif
