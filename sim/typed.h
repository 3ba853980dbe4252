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

// One command. Its number is that of its request, and stands in the origin of what it inserts.
struct sim_typed_op {
    enum sim_typed_key key;
    enum gr_type type;
    enum gr_verb verb;
    bool flush; // instead: of the bucket of all these keys
    bool heard; // by all members, of one ring
    bool nx;
    bool reads;         // instead: a section of the key is read
    int popped;         // POP of a list: the command whose element it has returned, plus 1
    uint8_t names;      // a bit each
    int digit;          // ADD
    struct gr_dot once; // ADD: its ticket
    bool ticketed;      // ADD: it asks for one first, and is sent again
    int sent, rejected; // how often, not counting that
    bool done;          // it was written, and acknowledged
    int ended;          // how many commands there were when it was answered; 0: it was not
    // Of each command the names under which this one has read it.
    uint8_t saw[SIM_TYPED_OPS_MAX];
    int winner;         // the SET whose value its last read showed, if it showed one
    bool paged;         // its last read was of a paged key, whose hidden types stay (value-4)
    bool read;          // it has,
    enum gr_type shown; // and this is what the key was
};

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
};

struct sim_action;

void sim_typed_init(struct sim *sim);
void sim_typed_act(struct sim *sim);
// All has healed, and horizons rise: some more, which meet the shares of runs that are over.
void sim_typed_go_on(struct sim *sim);
void sim_typed_result(struct sim *sim, const struct gr_result *result);
// A row of that key goes or rots at a node: so does one of each typed key in its partition.
void sim_typed_ruin(
    struct sim *sim, int node, const struct gr_key *beside, const struct sim_action *action);

// An update has read; of any client.
void sim_typed_saw(struct sim *sim, uint64_t ticket, const struct gr_result *read);
// That command has read a section.
void sim_typed_check_section(struct sim *sim, int number, const struct gr_result *result);
// All has healed.
void sim_typed_audit(struct sim *sim);

#endif
