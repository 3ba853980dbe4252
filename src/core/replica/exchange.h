// What a replica keeps for its anti-entropy exchanges. replica.h includes it.
#ifndef GR_CORE_REPLICA_EXCHANGE_H
#define GR_CORE_REPLICA_EXCHANGE_H

#include "core/inside.h"

struct gr_keyop;

// ---- watch.c --------------------------------------------------------------------------------

enum { GR_WATCH_BYTES_MAX = 4 << 20 };
// Holds a snapshot of a partition's clock and Merkle tree, and the keys written since. A clock may
// be joined only for the states that it describes: a record that is compared later may have lost a
// value to a write that the snapshot lacks.
struct gr_watch {
    struct gr_list_node link;   // An open watch is in its partition's list.
    uint64_t exchange;          // The id of the exchange that uses it.
    struct gr_clock clock;      // The snapshot of the clock. It is owned.
    struct gr_sum *leaf;        // The snapshot of the Merkle tree. It is owned.
    struct gr_arena arena;      // This holds the keys of the notes.
    struct gr_watch_note *note; // These record later writes, except the exchange's own.
    uint32_t count, capacity;
    uint32_t late;    // gr_watch_late has checked this many notes.
    bool overflow;    // The notes exceeded GR_WATCH_BYTES_MAX, so some writes are missing.
    bool has_checked; // gr_watch_late has checked a note.
    bool has_learned; // watch-3
    bool is_trimmed;  // watch-4
    bool wants_trim;
    size_t added_bytes;          // of notes, since `wants_trim` was last set
    struct gr_timer *trim_timer; // It is set with `wants_trim`.
    gr_cursor compared;          // The exchange is done with the keys below it.
    uint64_t written[64]; // A bit for the hash of each written key. The exchange may clear them.
};

struct gr_watch_note {
    struct gr_key key;
    struct gr_dot dot;   // This names a new sibling from outside the exchange, or has counter 0.
    struct gr_dot cause; // The dot of the write, or counter 0.
    bool is_late;        // The key must be offered before the join, whatever the peer's clock has.
};

// Marks the key as written since the snapshot.
void gr_watch_note(struct gr_watch *watch, const struct gr_key *key, bool is_late);
void gr_watch_on_write(struct gr_node *node, struct gr_watch *watch, const struct gr_keyop *op,
    const struct gr_record *before, const struct gr_record *after);
// The partition clock has joined another one.
void gr_watch_on_learned(struct gr_partition *p);
// False if the key has not been written since `written` was cleared.
bool gr_watch_may_have(const struct gr_watch *watch, const struct gr_key *key);
// Drops the needless ones among the first `count` notes, and returns how many of those are left. `theirs` is the
// peer's snapshot, and `seen` a later state of its clock.
uint32_t gr_watch_trim(struct gr_node *node, struct gr_watch *watch, const struct gr_clock *theirs,
    const struct gr_clock *seen, uint32_t count);
// Notes that the operation has merged the head of a paged key (exchange-8).
void gr_watch_on_head(struct gr_node *node, const struct gr_keyop *op);
void gr_watch_open(struct gr_node *node, struct gr_watch *watch, uint32_t partition,
    uint64_t exchange, struct gr_timer *trim_timer);
// Closes the watch. Does nothing if it is not open.
void gr_watch_close(struct gr_node *node, struct gr_watch *watch, uint32_t partition);
// Returns the next key that has received a value since the snapshot which the peer's clock `theirs`
// already covers, or NULL (exchange-6).
const struct gr_key *gr_watch_late(
    struct gr_node *node, struct gr_watch *watch, const struct gr_clock *theirs);

// ---- staged_copy.c --------------------------------------------------------------------------

// True if the source's record could be recognized as a staged copy here. `source` is its clock.
bool gr_staged_fits(
    const struct gr_node *node, const struct gr_record *record, const struct gr_clock *source);
// What a staged copy counts as. The result has the form of a stored record.
struct gr_record gr_staged_value(struct gr_node *node, const struct gr_partition *p,
    const struct gr_key *key, const struct gr_record *copy);
// The same for a writer, which is told if it replaces the copy. The result is in node->scratch.
const struct gr_record *gr_staged_replace(
    struct gr_node *node, struct gr_keyop *op, const struct gr_record *copy);
// These change p->staged, and add its row to the write.
void gr_staged_add(
    struct gr_partition *p, const struct gr_clock *source, struct gr_store_write *write);
void gr_staged_clear(struct gr_partition *p, struct gr_store_write *write);

static inline bool gr_staged_here(
    const struct gr_partition *p, const struct gr_record *stored, const struct gr_dot *pending)
{
    return p->staged.count > 0 && gr_staged_is_copy(stored, &p->clock, &p->staged, pending);
}

#endif
