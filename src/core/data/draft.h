// Drafts: writes that are complete except for their dots (§4.4).
#ifndef GR_CORE_DATA_DRAFT_H
#define GR_CORE_DATA_DRAFT_H

#include "core/data/record.h"

// The provisional dot of a draft's n-th change, from 1.
struct gr_dot gr_draft_dot(uint64_t n);
// The provisional dot of the n-th share that a draft opens for `actor`, from 1.
struct gr_dot gr_draft_share_dot(struct gr_actor actor, uint32_t n);
bool gr_dot_is_provisional(const struct gr_dot *dot);
// The number of shares that the draft opens.
uint32_t gr_draft_shares(const struct gr_record *draft);
// A draft from a peer can be sealed, and the result is a valid write. `actor` holds its new shares.
bool gr_draft_is_sound(const struct gr_record *draft, struct gr_actor actor);
// The write: `dot` replaces the provisional dots of all changes, and share[n - 1] that of the n-th
// share. It borrows names and values from the draft. A shared draft is changed, so it is sealed only once.
struct gr_record gr_draft_seal(struct gr_arena *arena, const struct gr_record *draft,
    const struct gr_dot *dot, const struct gr_dot *share, uint32_t share_count);
// The draft without anything that has a provisional dot.
struct gr_record gr_draft_known(struct gr_arena *arena, const struct gr_record *draft);

// draft-2. The new siblings of a string, less one.
uint32_t gr_draft_further_siblings(const struct gr_record *draft);
// Gives them those real dots. Only gr_draft_seal may use the result, whose siblings are not sorted.
struct gr_record gr_draft_name_siblings(
    struct gr_arena *arena, const struct gr_record *draft, const struct gr_dot *dot);

#endif
