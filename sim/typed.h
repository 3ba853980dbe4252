// The clients for counters and collections (typed.c) and their oracle (typed_oracle.c).
#ifndef SIM_TYPED_H
#define SIM_TYPED_H

#include "sim/sim.h"

// Their keys. In some runs the hash is a sorted set, and the set is a list. The last key is written as
// all types, and ends soon when it is told to.
enum sim_typed_key { SIM_KEY_COUNTER, SIM_KEY_HASH, SIM_KEY_SET, SIM_KEY_MIXED, SIM_TYPED_KEYS };

enum {
    SIM_TYPED_OPS_MAX = 240,
    SIM_TYPED_NAMES = 5, // they begin with "a" to "e"; a string and a list have the first
    SIM_TYPED_DIGITS =
        36, // increments of one name: the n-th adds 3^n, so a sum says which are in it
};

// Some of the writes: of each command, the names under which it is included, a bit each.
struct sim_typed_set {
    uint8_t names[SIM_TYPED_OPS_MAX];
    bool unsound; // decoded from a sum that no increments make
};

// One command. Its number is that of its request, and stands in the origin of what it inserts.
struct sim_typed_op {
    enum sim_typed_key key;
    enum gr_type type;
    enum gr_verb verb;
    bool flush; // instead: of the bucket of all these keys
    bool heard; // by all members, of one ring
    bool nx;
    bool reads;               // instead: a section of the key is read
    gr_number sum;            // that its agreed write has (sums-1)
    int popped;               // POP of a list: the command whose element it has returned, plus 1
    uint8_t names;            // a bit each
    int digit;                // ADD
    struct gr_dot once;       // ADD: its ticket
    bool ticketed;            // ADD: it asks for one first, and is sent again
    bool has_old_token;       // ADD: it has asked for it before the switchover
    int sent, rejected;       // how often, not counting that
    bool done;                // it was written, and acknowledged
    int ended;                // how many commands there were when it was answered; 0: it was not
    int over;                 // likewise, or when its node crashed
    uint64_t began, answered; // in the order of all events
    int64_t expires_ms;       // EXPIRE
    int64_t began_ms;         // no timestamp of its write is earlier
    int64_t marked_ms;        // DELETE: the timestamp of its marker, or 0
    bool armed;               // a flush or a plain SET may have begun to remove writes
    bool counted;             // ADD with a ticket: an owner has executed it
    struct sim_op request;    // its latest request, for progress.c
    int in_flight;            // requests that are not answered
    // For each node: its unanswered requests, and when one of them began. An answer is taken to be for the oldest.
    uint8_t open[SIM_NODES_MAX];
    int64_t open_ns[SIM_NODES_MAX], latest_ns[SIM_NODES_MAX];
    struct sim_typed_set saw;         // the writes that it has read
    struct sim_typed_set attempt_saw; // the writes that its last attempt has read
    uint64_t attempt;                 // the transaction of that attempt, or 0
    struct gr_record state;           // its last read
    struct sim_typed_set last;        // the writes in its last read
    int winner;                       // the SET whose value its last read showed, if it showed one
    bool read;                        // it has,
    enum gr_type shown;               // and this is what the key was
    uint64_t present_at[SIM_TYPED_NAMES]; // when the disks were last found to have it
    uint8_t verified; // names that had to be on the disks just before a blind removal, and were
    // typed_losses.c
    uint8_t lost, misread;                  // names
    struct sim_typed_set undone;            // the writes whose removal by this command was lost
    enum sim_verdict excuse, undone_excuse; // of `lost` and `undone`
};

// The command writes something that can be found in the key.
static inline bool sim_typed_adds(const struct sim_typed_op *op)
{
    return op->verb == GR_VERB_ADD || op->verb == GR_VERB_INSERT || op->verb == GR_VERB_SET;
}

struct sim_typed {
    bool on;
    struct gr_random random;
    struct gr_key key[SIM_TYPED_KEYS];
    enum gr_type type[SIM_KEY_MIXED];
    int digits[SIM_TYPED_KEYS][SIM_TYPED_NAMES];
    struct sim_typed_op op[SIM_TYPED_OPS_MAX];
    int count;
    int batch,
        batch_node; // so many commands follow each other there, each when the last is answered
    bool reset;     // the run ends with a SET of the counter
    bool late;      // what was kept for the time when all has healed may be used
    uint32_t pace, removes; // of a thousand turns, and commands
    // The number of commands when the mixed key was last removed as expired, and when an increment
    // with a ticket last removed its collections.
    int expired, retyped;
    // typed_losses.c. Nodes, a bit each, where a row of the key was ever ruined, and where a lost row is
    // not detected yet. The times are in the order of all events.
    unsigned ruined[SIM_TYPED_KEYS], undetected[SIM_TYPED_KEYS];
    uint64_t detected_at[SIM_TYPED_KEYS], unreadable_at[SIM_TYPED_KEYS];
    bool has_excuses[SIM_TYPED_KEYS];
};

struct sim_action;
struct sim_loss;

// typed.c
void sim_typed_init(struct sim *sim);
void sim_typed_act(struct sim *sim);
// All has healed, and horizons rise: some more, which meet the shares of runs that are over.
void sim_typed_go_on(struct sim *sim);
void sim_typed_result(struct sim *sim, int node, const struct gr_result *result);
// The commands that this node has received will not be answered.
void sim_typed_crashed(struct sim *sim, int node);

// typed_oracle.c
// The writes that a record of the key has.
struct sim_typed_set sim_typed_decode(
    const struct sim_typed *typed, enum sim_typed_key key, const struct gr_record *record);
// The newest command is about to be sent; a command is acknowledged.
void sim_typed_begins(struct sim *sim, int number);
void sim_typed_succeeds(struct sim *sim, int number);
// An update has read; of any client, or of a node itself.
void sim_typed_saw(struct sim *sim, const struct gr_request *request, const struct gr_result *read);
// A node is about to remove a key as expired, or to write to its disk. The key can be any.
void sim_typed_agreed(struct sim *sim, const struct gr_named *write);
void sim_typed_expires(struct sim *sim, const struct gr_key *key);
void sim_typed_writing(struct sim *sim, const struct gr_store_write *write);
// With --verbose, prints which writes a node's disk has of that key, if it is a typed key.
void sim_typed_trace(struct sim *sim, int node, const struct gr_key *key);
// Checks the disks for the last time before that flush may remove writes.
void sim_typed_arm_flush(struct sim *sim, struct sim_typed_op *flush);
// The node is about to send or store flush watermarks.
void sim_typed_spreads_floors(struct sim *sim, int node);
// That command has read a section.
void sim_typed_check_section(struct sim *sim, int number, const struct gr_result *result);
// Checks typed_oracle-3 on the disks. `before_removal`: the writes may be removed unread next.
void sim_typed_check(struct sim *sim, enum sim_typed_key key, bool before_removal);
// Checks the keys that have excused writes, which may have reached a replica again.
void sim_typed_review(struct sim *sim);
// All has healed.
void sim_typed_audit(struct sim *sim);

// typed_losses.c
// The writes that all disks together have. Ends the excuses of those that a replica has again.
struct sim_typed_set sim_typed_on_disks(struct sim *sim, enum sim_typed_key key);
void sim_typed_loss_begin(struct sim *sim, struct sim_loss *loss);
void sim_typed_loss_end(struct sim *sim, struct sim_loss *loss);
// Excuses that command if only corrupt replicas have acknowledged it.
void sim_typed_acknowledged(struct sim *sim, int number);
bool sim_runs_removed_node(const struct sim *sim, uint64_t member); // an id, or 0 for any
// A row of that key goes or rots at a node: so does one of each typed key in its partition.
void sim_typed_ruin(
    struct sim *sim, int node, const struct gr_key *beside, const struct sim_action *action);
// The node has found that the partition is corrupt.
void sim_typed_detected(struct sim *sim, int node, uint32_t partition);
// `by` has just read its key.
void sim_typed_note_misread(struct sim *sim, const struct sim_typed_op *by);

#endif
