// The holders, voters and fallback nodes of a partition, and the sources of its transfer.
#ifndef GR_CORE_PLACEMENT_HOLDER_H
#define GR_CORE_PLACEMENT_HOLDER_H

#include "core/data/quorum.h"
#include "core/inside.h"

// ---- holder.c -------------------------------------------------------------------------------

// What a member has said that it holds, and in which of its runs.
struct gr_holding {
    uint64_t run;
    uint64_t *bits;      // owned; NULL: nothing was heard
    uint64_t bare_in;    // the last ring in which, in this run, it held nothing; 0: none
    uint64_t ring;       // the digest of the ring under which it said so; 0: it did not say
    struct gr_word word; // horizon.c. Of this node: what it has said itself
};

// The preference list of a partition, with who votes for each position now.
struct gr_preference gr_holder_list(const struct gr_node *node, uint32_t partition);
// The same for a get (they differ for a canary alone).
struct gr_preference gr_holder_readers(const struct gr_node *node, uint32_t partition);
// The current ring gives it to this node.
bool gr_holder_owns(const struct gr_node *node, uint32_t partition);
// This node takes writes of it; shows it to gets; has anything of it to compare with others.
bool gr_holder_takes(const struct gr_node *node, uint32_t partition);
bool gr_holder_shows(const struct gr_node *node, uint32_t partition);
bool gr_holder_has(const struct gr_node *node, uint32_t partition);
// True if the partition may be compared, exchanged or counted as covering: it was passed over in
// this run and is what was written.
bool gr_holder_ready(const struct gr_node *node, uint32_t partition);
// As far as that member has said.
bool gr_holder_says(const struct gr_node *node, uint16_t member, uint32_t partition);
// Both have it, as far as is known here.
bool gr_holder_shares(const struct gr_node *node, uint16_t member, uint32_t partition);
// Some member but this one holds it.
bool gr_holder_any(const struct gr_node *node, uint32_t partition);
// The ring that this node names in its reports (holder-7); 0 while the lag is not measured.
uint64_t gr_holder_ring(const struct gr_node *node);
// The member has reported what it holds under this node's ring, or is too old to say.
bool gr_holder_is_current(const struct gr_node *node, uint16_t member);
// A member that has not, or -1.
int gr_holder_unreported(const struct gr_node *node);
// Reports what this node holds, as soon as that is durable.
void gr_holder_report(struct gr_node *node);
// What this node holds, to be written or told; in scratch memory.
const struct gr_holds *gr_holder_all(struct gr_node *node);
// From now on this node holds the partition; `given`: others gave it.
void gr_holder_hold(struct gr_node *node, uint32_t partition, bool given);
// What the partition's row says of this run's last dot: 0 if its clock does not know that (any
// more).
uint64_t gr_holder_counter(const struct gr_node *node, const struct gr_partition *p);
// Partitions are held, owned, dropped otherwise than before: counts them anew.
void gr_holder_count(struct gr_node *node);
// The ring `before` was given way to this one (holder-5).
void gr_holder_on_ring(struct gr_node *node, const struct gr_ring *before);
void gr_holder_on_holds(struct gr_node *node, const struct gr_event *event);
// A record was written: what is held here is nobody's no more (transfer-5).
void gr_holder_wrote(struct gr_node *node);
// The next write: of the partition's own row, and of these of its clock.
struct gr_store_write gr_holder_row(struct gr_node *node, uint32_t partition,
    const struct gr_clock_row *const *row, uint32_t row_count);
// Writes what is held here, with rows of that partition's clock that are gone.
void gr_holder_write(struct gr_node *node, uint32_t partition,
    const struct gr_clock_row *const *gone, uint32_t gone_count);
// Tells the host what is held here, if that has changed and is durable.
void gr_holder_on_synced(struct gr_node *node);
void gr_holder_init(struct gr_node *node);
void gr_holder_deinit(struct gr_node *node);

// ---- source.c -------------------------------------------------------------------------------

// It is to be held here, and is not.
bool gr_source_is_wanted(const struct gr_node *node, uint32_t partition);
// source-1: a member that has yet to give, from `after` on (-1: from the first); -1 if there is
// none.
int gr_source_next(const struct gr_node *node, uint32_t partition, int after);
// Another owner, who does not hold it, may have some of it and has not given it yet.
bool gr_source_is_left(const struct gr_node *node, uint32_t partition);
// It is to be held here, and someone who holds it has not given it yet.
bool gr_source_lacks(const struct gr_node *node, uint32_t partition);
// It is to be held here, and others than that peer, one of whom is up, are to give it first.
bool gr_source_is_anothers(const struct gr_node *node, uint32_t partition, uint16_t peer);
// Clocks were joined with a peer; `lacking`, `passed`: as it said when that exchange began.
void gr_source_gave(
    struct gr_node *node, uint32_t partition, uint16_t peer, bool lacking, bool passed);
void gr_source_forget(struct gr_partition *p);

// ---- site.c ---------------------------------------------------------------------------------

// What R or W comes to for that list; `client`: the node where the request landed.
struct gr_need gr_site_need(
    const struct gr_ring *ring, const struct gr_preference *list, uint8_t asked, uint16_t client);
// As whom a member votes for that position.
enum gr_voter gr_site_voter(const struct gr_node *node, const struct gr_preference *list,
    uint8_t position, uint16_t member);
// Who is at another site, by the ring as it is now.
void gr_site_on_ring(struct gr_node *node);
// Of two peers, the one at this node's site, or if they are alike in that, the faster.
bool gr_site_nearer(const struct gr_node *node, enum gr_ask ask, uint16_t a, uint16_t b);
// How much of the need could be reached by those who are known to be up now: its total, or less.
uint8_t gr_site_up(struct gr_node *node, uint32_t partition, const struct gr_preference *list,
    const struct gr_need *need);
// The next node that may stand in for owners of the partition, is up, and comes after `after` (-1:
// the first) in the order that all nodes share; -1 if there is none. This node itself only if
// `self`.
int gr_node_next_fallback(struct gr_node *node, uint32_t partition, int after, bool self);
// A walk over those who may stand in for a position; zero: not begun.
struct gr_fallbacks {
    bool begun, away, ended; // away: those at its site were met, now the others are
    uint16_t last;
};

// The next one for the position of that voter, or -1. Only nodes that are up; this one if `self`.
int gr_site_next_fallback(
    struct gr_node *node, uint32_t partition, uint16_t voter, struct gr_fallbacks *walk, bool self);

#endif
