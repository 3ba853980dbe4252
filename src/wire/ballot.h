// The encoding of a strict state, which ballots, votes and voter rows share.
#ifndef GR_WIRE_BALLOT_H
#define GR_WIRE_BALLOT_H

#include "core/data/ballot.h"
#include "wire/field.h"

void gr_field_write_epoch(struct gr_field_out *out, struct gr_epoch epoch);
struct gr_epoch gr_field_read_epoch(struct gr_field_in *in);
void gr_field_write_commit(struct gr_field_out *out, const struct gr_commit *commit);
// Its drafts are valid. Their keys and values are borrowed from the input.
struct gr_commit gr_field_read_commit(struct gr_field_in *in);
// The state may have the sequence number 0.
void gr_field_write_strict_state(struct gr_field_out *out, const struct gr_strict_state *state);
// The pending writes are valid and in order. Their keys and values are borrowed from the input.
struct gr_strict_state gr_field_read_strict_state(struct gr_field_in *in);

#endif
