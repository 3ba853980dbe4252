// A client that is the only writer of its keys (writers.c), and its oracle (writers_oracle.c,
// writers_excuses.c). It runs beside the transaction clients.
#ifndef GR_SIM_WRITERS_H
#define GR_SIM_WRITERS_H

#include "sim/sim.h"

enum {
    SIM_WRITER_KEYS = 24,
    SIM_WRITER_KEY_OPS = 8, // and a final read
    SIM_WRITER_OPS = 96,
    SIM_WRITER_CLIENTS = 4, // the writer, and those that read its key and extend the TTL
};

// The first four write a value. Operation i of a key adds 2^i, or sets 2^(i + SIM_WRITER_KEY_OPS).
// Every number therefore says which operations it includes.
enum sim_writer_verb {
    SIM_WRITER_SET,
    SIM_WRITER_GETSET,
    SIM_WRITER_INCR,
    SIM_WRITER_HSET,
    SIM_WRITER_HDEL,
    SIM_WRITER_DEL,
    SIM_WRITER_GET,
    SIM_WRITER_EXPIRE,
};

// Sets of nodes have a bit for each.
struct sim_writer_op {
    enum sim_writer_verb verb;
    bool is_block;
    int node;
    uint64_t life;
    int quorum; // R and W
    int64_t began_ns, ended_ns;
    int64_t began_ms, ended_ms; // the time of its node; the latest time of any node
    // The reply.
    enum gr_outcome outcome;
    bool lost_reply, aborted, wrong_type, existed, written;
    unsigned shown; // operations of the key, a bit each
    int primaries;
    // The cluster when it began.
    unsigned has[SIM_WRITER_KEY_OPS]; // the owners that had each earlier operation
    uint64_t moves, losses;
    bool is_settled; // the ring, until it ended
    // Its messages.
    unsigned readers;  // have read the key for it,
    int read_owners;   // with answers from at least so many owners
    unsigned answered; // earlier operations that an answer to each of those reads had
    unsigned unmarked; // have answered or assigned a dot without the mark of missed-1
    struct gr_dot dot;
    int sender;        // of its write
    unsigned covered;  // earlier operations in the context of that write
    unsigned may_miss; // those that a plain SET need not have seen (writers_excuses-4)
    unsigned spared;   // those that it may have left visible
    unsigned holders;  // the owners that had it at its reply
};

struct sim_writer_key {
    char name[8];
    struct gr_key key;
    uint32_t partition;
    struct sim_writer_op op[SIM_WRITER_KEY_OPS + 1];
    int count;
    enum sim_verdict excuse; // Not SIM_CHECKED: its state is not defined any more.
    uint64_t losses;         // faults that have changed one of its copies
    int unverified_sets;     // writers_oracle-4
    unsigned before_loss;
    uint64_t digest_before_loss;
};

struct sim_writer_client {
    enum { SIM_WRITER_IDLE, SIM_WRITER_ASKS, SIM_WRITER_WILL_END, SIM_WRITER_ENDS } state;
    int node;
    uint64_t life, group;
    struct gr_transaction_tag tag;
    int64_t due_ns;
};

struct sim_writers {
    struct gr_random random;
    struct sim_writer_key key[SIM_WRITER_KEYS];
    struct sim_writer_client client[SIM_WRITER_CLIENTS];
    int current, ops;
};

static inline bool sim_writer_has_value(const struct sim_writer_op *op)
{
    return op->verb <= SIM_WRITER_HSET;
}

static inline bool sim_writer_is_plain(const struct sim_writer_op *op)
{
    return op->verb == SIM_WRITER_SET && !op->is_block;
}

static inline bool sim_writer_is_acknowledged(const struct sim_writer_op *op)
{
    return op->outcome == GR_DONE && op->written;
}

// writers.c
void sim_writers_init(struct sim *sim);
void sim_writers_act(struct sim *sim, int client);
void sim_writers_result(struct sim *sim, const struct gr_result *result);
// Sees every effect of a node. True: it concerns only these clients.
bool sim_writers_effect(struct sim *sim, int node, const struct gr_effect *effect);
bool sim_writers_use(const struct sim *sim, int node);
// Reads every key from all its replicas.
void sim_writers_audit(struct sim *sim);

// writers_oracle.c
// The operations that a number or a key includes.
unsigned sim_writers_decode(struct gr_bytes number);
unsigned sim_writers_shown(struct sim *sim, const struct gr_record *merged);
// The key's latest operation has ended.
void sim_writers_check(struct sim *sim, struct sim_writer_key *key, bool is_final);
// A fault is about to strike a disk; it has struck.
void sim_writers_loss(struct sim *sim, bool has_struck);
// Likewise a write to a disk, which may delete a hint.
void sim_writers_write(struct sim *sim, const struct gr_store_write *write, bool has_struck);

// writers_excuses.c. `op` is the key's latest operation.
void sim_writers_note_begin(struct sim *sim, struct sim_writer_key *key, struct sim_writer_op *op);
void sim_writers_note_answer(
    const struct sim *sim, const struct sim_writer_key *key, struct sim_writer_op *op, int node);
void sim_writers_note_end(struct sim *sim, struct sim_writer_key *key, struct sim_writer_op *op);
// The earlier operations that a plain SET need not have seen, a bit each.
unsigned sim_writers_may_miss(
    const struct sim *sim, const struct sim_writer_key *key, const struct sim_writer_op *op);
// Why it may have missed the operations of *ret_missed, or SIM_CHECKED. `live` are those whose values may exist.
enum sim_verdict sim_writers_excuse(const struct sim *sim, const struct sim_writer_key *key,
    const struct sim_writer_op *op, unsigned live, unsigned *ret_missed);

#endif
