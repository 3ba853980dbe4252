// Exact decimal numbers for counters: every node computes the same sum, in any order of addition.
#ifndef GR_CORE_DATA_NUMBER_H
#define GR_CORE_DATA_NUMBER_H

#include "base/arena.h"

// In units of 10^-17: any 64-bit integer, and 17 digits behind the point.
typedef __int128 gr_number;

#define GR_NUMBER_ONE ((gr_number)100000000000000000)

enum { GR_NUMBER_TEXT_BYTES = 48 };

// "-12", as gr_number_print writes it: no sign but that, no zeros before it, within 64 bits.
bool gr_number_read_whole(struct gr_bytes text, gr_number *ret);
// Also "1.50", "+3", "5.0e3". Digits beyond the 17th behind the point are left out.
bool gr_number_read(struct gr_bytes text, gr_number *ret);
// True if the text has the syntax that gr_number_read accepts, whatever its magnitude.
bool gr_number_is_decimal(struct gr_bytes text);
// It may be shown: what is added to it cannot pass what there is room for.
bool gr_number_fits(gr_number number, bool whole);
// The shortest way to write it; how many bytes.
size_t gr_number_print(gr_number number, char ret[GR_NUMBER_TEXT_BYTES]);

#endif
