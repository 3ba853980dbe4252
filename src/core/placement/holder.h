// The holders, voters and fallback nodes of a partition, and the sources of its transfer.
#ifndef GR_CORE_PLACEMENT_HOLDER_H
#define GR_CORE_PLACEMENT_HOLDER_H

#include "core/data/quorum.h"
#include "core/inside.h"

// ---- holder.c -------------------------------------------------------------------------------

// Records which partitions a member has reported holding, and in which incarnation.
struct gr_holding {
    uint64_t run;
    uint64_t *bits;      // Owned. It is NULL until a report arrives.
    uint64_t bare_in;    // The last ring in which this incarnation held nothing, or 0.
    uint64_t ring;       // The digest of the ring that the report names, or 0.
    struct gr_word word; // The member's latest pruning report (horizon.c).
};

// Returns the partition's preference list, with the current voter of each position.
struct gr_preference gr_holder_list(const struct gr_node *node, uint32_t partition);
// Returns the preference list for a get. It differs from gr_holder_list only in a mutation test.
struct gr_preference gr_holder_readers(const struct gr_node *node, uint32_t partition);
// Returns the quorum that a read with quorum `r` needs of that list (holder-9).
uint8_t gr_holder_read_quorum(
    const struct gr_node *node, const struct gr_preference *list, uint8_t r);
// Returns true if a write with quorum `w` must reach a voter of that list (holder-9).
bool gr_holder_write_needs_voter(
    const struct gr_node *node, const struct gr_preference *list, uint8_t w);
// Returns true if the current ring assigns the partition to this node.
bool gr_holder_owns(const struct gr_node *node, uint32_t partition);
// Returns true if this node accepts writes for the partition.
bool gr_holder_takes(const struct gr_node *node, uint32_t partition);
// Returns true if this node serves reads of the partition.
bool gr_holder_shows(const struct gr_node *node, uint32_t partition);
// All owners hold the partition, and their links are up.
bool gr_holder_all_serve(const struct gr_node *node, uint32_t partition);
// Returns true if this node owns, holds or has data of the partition, and is not deleting it.
bool gr_holder_has(const struct gr_node *node, uint32_t partition);
// Returns true if the partition can take part in anti-entropy: this node has it, and a scrub has
// built its Merkle tree.
bool gr_holder_ready(const struct gr_node *node, uint32_t partition);
// Returns true if the member holds the partition, according to its latest report.
bool gr_holder_says(const struct gr_node *node, uint16_t member, uint32_t partition);
// Returns true if this node has the partition, and the member owns it or reports holding it.
bool gr_holder_shares(const struct gr_node *node, uint16_t member, uint32_t partition);
// Returns true if another member reports holding the partition.
bool gr_holder_any(const struct gr_node *node, uint32_t partition);
// Returns the ring digest for this node's reports (holder-7), or 0 if replication lag is not
// measured.
uint64_t gr_holder_ring(const struct gr_node *node);
// Returns true if the member's latest report names this node's ring. If replication lag is not
// measured, a report without a ring also counts.
bool gr_holder_is_current(const struct gr_node *node, uint16_t member);
// Returns another member whose report is not current, or -1.
int gr_holder_unreported(const struct gr_node *node);
// Reports which partitions this node holds, as soon as that state is durable.
void gr_holder_report(struct gr_node *node);
// Returns the partitions that this node holds or is deleting, in node->scratch.
const struct gr_holds *gr_holder_all(struct gr_node *node);
// Makes this node a holder of the partition. `given` means that other nodes transferred the data.
void gr_holder_hold(struct gr_node *node, uint32_t partition, bool given);
// Returns the counter of this actor's last dot for the partition's row, or 0 if the partition clock
// lacks that dot.
uint64_t gr_holder_counter(const struct gr_node *node, const struct gr_partition *p);
// Recounts the partitions for the statistics, after this node has gained or lost some.
void gr_holder_count(struct gr_node *node);
// Updates which partitions this node holds after the ring `before` has been replaced (holder-5).
void gr_holder_on_ring(struct gr_node *node, const struct gr_ring *before);
void gr_holder_on_holds(struct gr_node *node, const struct gr_event *event);
// Notes that a record was written, so this node stops reporting that it was empty (transfer-5).
void gr_holder_wrote(struct gr_node *node);
// Returns the next store write, with the partition's row and the given rows of its clock. The
// caller must emit it.
struct gr_store_write gr_holder_row(struct gr_node *node, uint32_t partition,
    const struct gr_clock_row *const *row, uint32_t row_count);
// Writes and syncs the set of held partitions, and removes the rows `gone` of the partition clock.
void gr_holder_write(struct gr_node *node, uint32_t partition,
    const struct gr_clock_row *const *gone, uint32_t gone_count);
// Reports the held partitions if a change to them has become durable.
void gr_holder_on_synced(struct gr_node *node);
void gr_holder_init(struct gr_node *node);
void gr_holder_deinit(struct gr_node *node);

// ---- source.c -------------------------------------------------------------------------------

// Returns true if this node owns the partition, but neither holds it nor is deleting it.
bool gr_source_is_wanted(const struct gr_node *node, uint32_t partition);
// Returns the next member after `after` that must still transfer the partition to this node, or -1
// (source-1). Pass -1 to get the first.
int gr_source_next(const struct gr_node *node, uint32_t partition, int after);
// Returns true if another owner that is not a holder may have data that it has not transferred yet.
bool gr_source_is_left(const struct gr_node *node, uint32_t partition);
// Returns true if the partition is wanted and a source must still transfer it.
bool gr_source_lacks(const struct gr_node *node, uint32_t partition);
// Returns true if the partition is wanted, the peer is not among its pending sources, and one of
// those sources is a holder that is up.
bool gr_source_is_anothers(const struct gr_node *node, uint32_t partition, uint16_t peer);
// Records a completed exchange with the peer. `lacking` and `passed` are the flags that the peer
// sent when the exchange began.
void gr_source_gave(
    struct gr_node *node, uint32_t partition, uint16_t peer, bool lacking, bool passed);
void gr_source_forget(struct gr_partition *p);

// ---- site.c ---------------------------------------------------------------------------------

// Returns the votes that the quorum `asked` requires from the list. `client` is the receiving node.
struct gr_need gr_site_need(
    const struct gr_ring *ring, const struct gr_preference *list, uint8_t asked, uint16_t client);
// Returns how the member's vote counts: as the position's voter, or as a fallback node in the same
// or another site.
enum gr_voter gr_site_voter(const struct gr_node *node, const struct gr_preference *list,
    uint8_t position, uint16_t member);
// Marks the peers that the current ring places in another site.
void gr_site_on_ring(struct gr_node *node);
// Returns true if `a` is nearer than `b`. A peer in this node's site is nearer, and latency breaks
// a tie.
bool gr_site_nearer(const struct gr_node *node, enum gr_ask ask, uint16_t a, uint16_t b);
// Returns how many of the required votes the nodes that are up could provide.
uint8_t gr_site_up(struct gr_node *node, uint32_t partition, const struct gr_preference *list,
    const struct gr_need *need);
// Returns the partition's next fallback node that is up, or -1. All nodes use the same order. Pass
// -1 as `after` to get the first. This node is included only if `self` is set.
int gr_node_next_fallback(struct gr_node *node, uint32_t partition, int after, bool self);
// Iterates over the fallback nodes of one position. A zeroed iterator is at the start.
struct gr_fallbacks {
    bool begun, away, ended; // `away` is set after the last node in the voter's site.
    uint16_t last;
};

// Returns the next fallback node for the voter that is up, or -1. Nodes in the voter's site come
// first. This node is included only if `self` is set.
int gr_site_next_fallback(
    struct gr_node *node, uint32_t partition, uint16_t voter, struct gr_fallbacks *walk, bool self);

#endif
