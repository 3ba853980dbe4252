// Is a store what its node wrote? Fed with every row, in the order of keys, it says what is not.
//
// Pure: rows come in, findings go out, and where one row speaks of another the host is asked for
// it. `gramme verify` feeds it from a stopped node's store, the simulator from the disks of its
// nodes.
#ifndef GR_WIRE_VERIFY_H
#define GR_WIRE_VERIFY_H

#include "wire/disk/disk.h"

// symbol, name (stable, for programs), what is wrong, what follows from it and what to do
#define GR_VERIFY_FINDINGS(X)                                                                      \
    X(ENGINE, "unreadable-range", "the storage engine cannot read these rows",                     \
        "start the node: it salvages readable data into a new store and repairs the rest "         \
        "from other replicas")                                                                     \
    X(STRANGE, "strange-row", "the row type is unknown to this release",                           \
        "the row is ignored; a newer release may have written it")                                 \
    X(RECORD, "record", "a record is corrupt",                                                     \
        "this replica does not serve the key; other replicas do")                                  \
    X(CLOCK, "clock", "a clock row is corrupt",                                                    \
        "start the node: it salvages readable data into a new store and repairs the rest "         \
        "from other replicas")                                                                     \
    X(PARTITION, "partition", "a partition row is corrupt",                                        \
        "start the node: it salvages readable data into a new store and repairs the rest "         \
        "from other replicas")                                                                     \
    X(META, "meta", "a node metadata row is corrupt",                                              \
        "start the node: it salvages readable data into a new store and repairs the rest "         \
        "from other replicas")                                                                     \
    X(HINT, "hint", "a hint is corrupt",                                                           \
        "the target node receives the hinted write from other replicas")                           \
    X(INDEX, "index", "an index row cannot be read",                                               \
        "start the node: it salvages readable data into a new store and repairs the rest "         \
        "from other replicas")                                                                     \
    X(KEYS, "count", "the number of keys in the partition differs from the stored count",          \
        "a record was lost: the node excludes the partition from anti-entropy as soon as it "      \
        "has scanned it, so that the loss does not spread to other replicas")                      \
    X(SUM, "sum", "checksum mismatch in the records of the partition",                             \
        "a record was lost or changed: the node excludes the partition from anti-entropy as "      \
        "soon as it has scanned it, so that the loss does not spread to other replicas")           \
    X(UNSEEN, "clock-lacks", "a stored write is missing from both the clock and the context",      \
        "clock rows were lost: create an empty file named SALVAGE in the data directory and "      \
        "start the node; it salvages readable data into a new store and repairs the rest "         \
        "from other replicas")                                                                     \
    X(DUE_MISSING, "expiry-missing", "a value with a TTL is missing from the expiry index",        \
        "the value is hidden when it expires, but stays on disk until the key is written")         \
    X(DUE_EXTRA, "expiry-extra", "the expiry index refers to a value that does not exist",         \
        "this costs one extra lookup at expiry; if the record was lost, a count or sum "           \
        "finding reports it")                                                                      \
    X(LEFTOVER_MISSING, "context-missing",                                                         \
        "a record with a context is missing from the context index",                               \
        "the context stays on disk until the key is written")                                      \
    X(LEFTOVER_EXTRA, "context-extra", "the context index refers to a record without a context",   \
        "this costs one extra lookup; if the record was lost, a count or sum finding reports "     \
        "it")                                                                                      \
    X(VOTER, "voter", "a voter row for strict keys is corrupt",                                    \
        "start the node: it ignores the row, and votes again once the other owners have admitted it")

enum gr_verify_kind {
#define X(symbol, name, what, then) GR_VERIFY_##symbol,
    GR_VERIFY_FINDINGS(X)
#undef X
        GR_VERIFY_COUNT
};

struct gr_verify_text {
    const char *name, *what, *then;
};
const struct gr_verify_text *gr_verify_text(enum gr_verify_kind kind);

enum { GR_VERIFY_NOWHERE = UINT32_MAX };

// Borrowed until the callback returns.
struct gr_verify_finding {
    enum gr_verify_kind kind;
    uint32_t partition;      // or GR_VERIFY_NOWHERE
    struct gr_key key;       // of the record; empty when none is named
    struct gr_bytes row_key; // of the row at fault; ENGINE: what was read last, or nothing
    struct gr_bytes row_end; // ENGINE: where reading goes on, or nothing
};

struct gr_verify_host {
    // GR_OK and the value of a row of the same snapshot, in the arena; GR_ERR_NOT_FOUND; or
    // GR_ERR_CORRUPT: nothing is said about it then.
    enum gr_err (*get)(
        void *host, struct gr_bytes row_key, struct gr_arena *arena, struct gr_bytes *ret_value);
    void (*found)(void *host, const struct gr_verify_finding *finding);
    void *host;
    bool
        early_rows; // the store has data format 4, whose expiry rows may be early or unused (write-1)
};

// Rows looked at, and findings.
struct gr_verify_summary {
    uint64_t records, keys; // rows of records, and those among them that have a value
    uint64_t clocks, partitions, hints, due, leftover, meta;
    uint64_t bytes; // of keys and values
    uint64_t findings;
};

struct gr_verify;

// `partitions` is the ring's Q. *host is copied. Never NULL.
struct gr_verify *gr_verify_new(uint32_t partitions, const struct gr_verify_host *host);
// Rows of the whole store, in rising order of keys.
void gr_verify_row(struct gr_verify *verify, struct gr_bytes row_key, struct gr_bytes value);
// The rows after `last` (nothing: from the beginning) and before `next` (nothing: to the end) could
// not be read. Counts and sums of the partitions concerned are not looked at.
void gr_verify_gap(struct gr_verify *verify, struct gr_bytes last, struct gr_bytes next);
// Compares counts and sums; the rows are all there. Frees.
struct gr_verify_summary gr_verify_end(struct gr_verify *verify);

#endif
