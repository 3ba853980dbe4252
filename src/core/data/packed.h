// The compact form in which the record cache keeps a record in memory.
#ifndef GR_CORE_DATA_PACKED_H
#define GR_CORE_DATA_PACKED_H

#include "core/data/folder.h"

// An upper bound of the packed size, or 0 if the record cannot be packed (packed-2). `bare`: without
// its values.
size_t gr_packed_room(const struct gr_record *record, bool bare);
// Writes at most gr_packed_room bytes to `to`, and returns how many.
size_t gr_packed_write(uint8_t *to, const struct gr_record *record, bool bare);
// The record, in `arena`; it borrows nothing. `from` may be longer than what was written.
// `bare`: the values of a string are left out.
struct gr_record gr_packed_read(struct gr_arena *arena, struct gr_bytes from, bool bare);

#endif
