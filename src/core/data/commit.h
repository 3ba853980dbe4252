// A commit that spans partitions, as the voters store it (docs/internals/strict.md).
#ifndef GR_CORE_DATA_COMMIT_H
#define GR_CORE_DATA_COMMIT_H

#include "core/data/record.h"
#include "core/data/ring.h"

struct gr_commit_id {
    uint64_t run;   // of the node that has received the transaction
    gr_hybrid time; // It rises within that run.
};

static inline bool gr_commit_id_equal(struct gr_commit_id a, struct gr_commit_id b)
{
    return a.run == b.run && a.time == b.time;
}

struct gr_prepared_write {
    struct gr_key key;
    struct gr_record draft; // It is not empty, and opens no share.
    struct gr_request_id id;
    bool follows; // delivery-1
};

// With writes, it is prepared in a partition other than its primary. Without any, it is a commit record.
// All pointers are borrowed.
struct gr_commit {
    struct gr_commit_id id;
    uint64_t transaction; // It owns the locks.
    uint32_t primary;     // The record in this partition decides the outcome.
    uint32_t other_count, write_count;
    const uint32_t *other; // only of a record: the partitions that have prepared writes
    const struct gr_prepared_write *write;
    // Only in a voter's own row, and never stored: when it has accepted the commit, and when it may resolve it again.
    struct gr_instant accepted, retry_at;
};

struct gr_commit gr_commit_copy(struct gr_arena *arena, const struct gr_commit *commit);

// What a command does with a commit. The numbers are sent.
enum gr_commit_step {
    GR_STEP_PREPARE, // Agree on the parts as prepared writes.
    GR_STEP_RECORD,  // Agree on the parts as writes, and on the record.
    GR_STEP_APPLY,   // Write what is prepared.
    GR_STEP_DISCARD, // Drop what is prepared.
    GR_STEP_ASK,     // Reply with the outcome.
    GR_STEP_REVOKE,  // Likewise, after the transaction's locks are revoked.
};

// The reply to an inquiry. The numbers are sent.
enum gr_commit_outcome {
    GR_COMMIT_OPEN, // The transaction still has its locks.
    GR_COMMIT_DONE,
    GR_COMMIT_ABORTED,
    GR_COMMIT_FORGOTTEN, // It is aborted, or applied in all its partitions.
};

#endif
